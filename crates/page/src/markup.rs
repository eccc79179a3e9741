//! Renders the descriptions of `faultline_markup`, which the plain pages share.

use faultline_markup::Node;
use std::cell::RefCell;
use yew::Html;
use yew::virtual_dom::{AttributeOrProperty, Attributes, VTag};

pub fn render(node: impl Into<Node>) -> Html {
    render_with(node.into(), &|slot| match slot {})
}

/// Renders a description whose slots hold finished HTML.
pub fn render_around(node: impl Into<Node<Html>>) -> Html {
    render_with(node.into(), &|html| html)
}

/// Renders a description, with `fill` for its slots.
pub fn render_with<S>(node: Node<S>, fill: &dyn Fn(S) -> Html) -> Html {
    match node {
        Node::Element(element) => {
            let mut tag = VTag::new(element.tag);
            tag.set_attributes(attributes(element.attributes));
            tag.add_children(element.children.into_iter().map(|child| render_with(child, fill)));
            tag.into()
        }
        Node::Text(text) => text.into(),
        Node::List(nodes) => nodes.into_iter().map(|node| render_with(node, fill)).collect(),
        Node::Slot(slot) => fill(slot),
    }
}

/// Converts attributes into the form that `html!` makes. Yew compares that by position, where a map would be hashed in every frame.
fn attributes(attributes: Vec<(&'static str, String)>) -> Attributes {
    thread_local! {
        /// Each list of names that has occurred. The descriptions have a few dozen.
        static NAMES: RefCell<Vec<&'static [&'static str]>> = RefCell::default();
    }
    let names = || attributes.iter().map(|(name, _)| *name);
    let keys = NAMES.with_borrow_mut(|known| {
        let found = known.iter().copied().find(|keys| keys.iter().copied().eq(names()));
        found.unwrap_or_else(|| *known.push_mut(names().collect::<Vec<_>>().leak()))
    });
    let values = attributes.into_iter().map(|(_, value)| Some(AttributeOrProperty::Attribute(value.into())));
    Attributes::Dynamic { keys, values: values.collect() }
}
