//! Renders the descriptions of `faultline_markup`, which the live page shares.

use faultline_markup::Node;
use maud::{Markup, PreEscaped, html};

/// The elements of HTML in use that have no end tag.
const VOID: [&str; 2] = ["br", "img"];

pub fn render(node: impl Into<Node>) -> Markup {
    render_with(node.into(), &|slot| match slot {})
}

/// Renders a description, with `fill` for its slots.
pub fn render_with<S>(node: Node<S>, fill: &dyn Fn(S) -> Markup) -> Markup {
    match node {
        Node::Element(element) => html! {
            (PreEscaped(format!("<{}", element.tag)))
            @for (name, value) in element.attributes { " " (name) (PreEscaped("=\"")) (value) (PreEscaped("\"")) }
            (PreEscaped(">"))
            (render_with(Node::List(element.children), fill))
            @if !VOID.contains(&element.tag) { (PreEscaped(format!("</{}>", element.tag))) }
        },
        Node::Text(text) => html! { (text) },
        Node::List(nodes) => html! { @for node in nodes { (render_with(node, fill)) } },
        Node::Slot(slot) => fill(slot),
    }
}
