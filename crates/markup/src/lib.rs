//! A tree of HTML or SVG elements without behaviour.
//!
//! What both the live page and the plain pages show is described once, as a [`Node`]. `faultline-page` turns it into Yew's
//! virtual DOM, and `faultline-plain` into text. Where they differ, the description has a slot that each fills itself.

mod text;

pub use text::{Align, columns, escape};

use std::convert::Infallible;
use std::fmt::Display;

/// A piece of markup with slots of type `S`. Texts and the values of attributes are never markup: renderers escape them.
#[derive(Clone, Debug, PartialEq)]
pub enum Node<S = Infallible> {
    Element(Element<S>),
    Text(String),
    List(Vec<Node<S>>),
    Slot(S),
}

#[derive(Clone, Debug, PartialEq)]
pub struct Element<S = Infallible> {
    pub tag: &'static str,
    pub attributes: Vec<(&'static str, String)>,
    pub children: Vec<Node<S>>,
}

/// Begins an element without attributes or children.
pub fn element<S>(tag: &'static str) -> Element<S> {
    Element { tag, attributes: Vec::new(), children: Vec::new() }
}

impl<S> Element<S> {
    pub fn attribute(mut self, name: &'static str, value: impl Display) -> Self {
        self.attributes.push((name, value.to_string()));
        self
    }

    /// Adds attributes that are lengths, rounded to a tenth of a pixel.
    pub fn pixels(self, lengths: &[(&'static str, f32)]) -> Self {
        lengths
            .iter()
            .fold(self, |element, (name, length)| element.attribute(name, (length * 10.0).round() / 10.0))
    }

    /// Adds a class to those that the element has. An empty name adds none.
    pub fn class(mut self, class: &str) -> Self {
        match self.attributes.iter_mut().find(|(name, _)| *name == "class") {
            _ if class.is_empty() => {}
            Some((_, classes)) => classes.extend([" ", class]),
            None => self.attributes.push(("class", class.to_string())),
        }
        self
    }

    pub fn class_if(self, is_on: bool, class: &str) -> Self {
        self.class(if is_on { class } else { "" })
    }

    /// Moves an SVG element.
    pub fn at(self, (x, y): (f32, f32)) -> Self {
        self.attribute("transform", format_args!("translate({x:.1} {y:.1})"))
    }

    pub fn child(mut self, child: impl Into<Node<S>>) -> Self {
        self.children.push(child.into());
        self
    }

    pub fn children(mut self, children: impl IntoIterator<Item: Into<Node<S>>>) -> Self {
        self.children.extend(children.into_iter().map(Into::into));
        self
    }
}

impl<S> From<Element<S>> for Node<S> {
    fn from(element: Element<S>) -> Self {
        Node::Element(element)
    }
}

impl<S> From<&str> for Node<S> {
    fn from(text: &str) -> Self {
        Node::Text(text.to_string())
    }
}

impl<S> From<String> for Node<S> {
    fn from(text: String) -> Self {
        Node::Text(text)
    }
}

impl<S, N: Into<Node<S>>> FromIterator<N> for Node<S> {
    fn from_iter<I: IntoIterator<Item = N>>(nodes: I) -> Self {
        Node::List(nodes.into_iter().map(Into::into).collect())
    }
}
