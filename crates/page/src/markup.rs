//! Renders the descriptions of `faultline_markup`, which the plain pages share.

use faultline_markup::Node;
use yew::Html;
use yew::virtual_dom::VTag;

pub fn render(node: impl Into<Node>) -> Html {
    render_with(node.into(), &|slot| match slot {})
}

/// Renders a description, with `fill` for its slots.
pub fn render_with<S>(node: Node<S>, fill: &dyn Fn(S) -> Html) -> Html {
    match node {
        Node::Element(element) => {
            let mut tag = VTag::new(element.tag);
            for (name, value) in element.attributes {
                tag.add_attribute(name, value);
            }
            tag.add_children(element.children.into_iter().map(|child| render_with(child, fill)));
            tag.into()
        }
        Node::Text(text) => text.into(),
        Node::List(nodes) => nodes.into_iter().map(|node| render_with(node, fill)).collect(),
        Node::Slot(slot) => fill(slot),
    }
}
