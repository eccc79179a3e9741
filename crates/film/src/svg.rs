//! Writes markup as an SVG document that needs nothing else.

use faultline_markup::{Element, Node, element};

/// The light theme of `static/picture.css`, without the features of CSS that resvg lacks.
const STYLE: &str = include_str!("picture.css");

/// Returns a document of this size in pixels, with `content` on the page's background.
pub fn document(content: Node, (width, height): (u16, u16)) -> String {
    let sized = |tag: &'static str| element(tag).attribute("width", width).attribute("height", height);
    let svg = sized("svg")
        .attribute("xmlns", "http://www.w3.org/2000/svg")
        .child(element("style").child(STYLE))
        .child(sized("rect").class("ground"))
        .child(content);
    let mut text = String::new();
    write(&svg.into(), &mut text);
    text
}

fn write(node: &Node, out: &mut String) {
    match node {
        Node::Element(Element { tag, attributes, children, .. }) => {
            out.extend(["<", tag]);
            for (name, value) in attributes {
                out.extend([" ", name, "=\""]);
                escape(value, out);
                out.push('"');
            }
            out.push('>');
            children.iter().for_each(|child| write(child, out));
            out.extend(["</", tag, ">"]);
        }
        Node::Text(text) => escape(text, out),
        Node::List(nodes) => nodes.iter().for_each(|node| write(node, out)),
        Node::Slot(never) => match *never {},
    }
}

fn escape(text: &str, out: &mut String) {
    // XML has no way to write these.
    let text = text.replace(|sign| matches!(sign, '\0'..='\u{1f}' | '\u{fffe}' | '\u{ffff}'), " ");
    out.push_str(&faultline_markup::escape(&text));
}
