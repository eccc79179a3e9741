//! Describes a lesson's text and the glossary as HTML, for the live page and the plain pages.

use crate::claim::Claim;
use crate::formula::Formula;
use crate::glossary::Entry;
use crate::program::ProgramFigure;
use crate::text::{Address, Colour, Inline, Text};
use faultline_markup::{Element, Node, element};
use faultline_texts::text;

/// What each renderer draws in its own way, because it leads somewhere, can be pressed, or is loaded on demand.
pub enum Slot<'t> {
    /// Each of its parts is described by [`inline`].
    Line(&'t [Inline]),
    Link {
        text: &'t [Inline],
        to: &'t Address,
    },
    Term {
        text: &'t [Inline],
        term: &'t str,
    },
    Claim(&'t Claim),
    /// The `img` element of a file beside the lesson.
    Image {
        file: &'t str,
        alt: &'t str,
    },
    Formula(&'t Formula),
    Program(Box<ProgramFigure>),
}

fn around<'t>(tag: &'static str, line: &'t [Inline]) -> Element<Slot<'t>> {
    element(tag).child(Node::Slot(Slot::Line(line)))
}

/// Describes a heading, paragraph, list, quotation, table or piece of code.
pub fn block(text: &Text) -> Node<Slot<'_>> {
    let block = match text {
        Text::Program(figure) => return Node::Slot(Slot::Program(figure.clone())),
        Text::Heading { level, text } => {
            around(["h2", "h3", "h4", "h5", "h6"][usize::from(*level).clamp(2, 6) - 2], text)
        }
        Text::Paragraph(line) => around("p", line),
        Text::List { numbered, entries } => {
            let entries = entries.iter().map(|entry| element("li").children(entry.iter().map(block)));
            element(if *numbered { "ol" } else { "ul" }).children(entries)
        }
        Text::Quote(inner) => element("blockquote").children(inner.iter().map(block)),
        Text::Code(code) => element("pre").child(element("code").child(code.as_str())),
        Text::Table { head, rows } => {
            let head = head.iter().map(|cell| around("th", cell).attribute("scope", "col"));
            let rows =
                rows.iter().map(|row| element("tr").children(row.iter().map(|cell| around("td", cell))));
            let table = element("table")
                .child(element("thead").child(element("tr").children(head)))
                .child(element("tbody").children(rows));
            // A region that scrolls has to be reachable by keyboard.
            element("div").class("scroll").attribute("tabindex", 0).child(table)
        }
    };
    block.into()
}

/// Describes one part of a line.
pub fn inline(part: &Inline) -> Node<Slot<'_>> {
    match part {
        Inline::Plain(words) => words.as_str().into(),
        Inline::Emphasis(inner) => around("em", inner).into(),
        Inline::Strong(inner) => around("strong", inner).into(),
        Inline::Code(code) => element("code").child(code.as_str()).into(),
        Inline::Break => element("br").into(),
        Inline::Link { text, to, .. } => Node::Slot(Slot::Link { text, to }),
        Inline::Term { text, term, .. } => Node::Slot(Slot::Term { text, term }),
        Inline::Claim(claim) => Node::Slot(Slot::Claim(claim)),
        Inline::Coloured { text, colour } => {
            let class = match colour {
                Colour::Client(index) => format!("client-{}", index + 1),
                Colour::Design(index) => format!("k{index}"),
                Colour::Initial => "initial".to_string(),
            };
            around("b", text).class("coloured").class(&class).into()
        }
        Inline::Image(image) => element("span")
            .class("image")
            .child(Node::Slot(Slot::Image { file: &image.file, alt: &image.alt }))
            .children((!image.caption.is_empty()).then(|| element("small").child(image.caption.as_str())))
            .into(),
        Inline::Formula(formula) => element("span")
            .class("formula")
            .class_if(formula.is_displayed, "displayed")
            .attribute("data-tex", formula.written())
            .child(Node::Slot(Slot::Formula(formula)))
            .into(),
    }
}

/// Describes the list of all terms with their meanings.
pub fn glossary(entries: &[Entry]) -> Element {
    let entry = |entry: &Entry| {
        let english = entry
            .english_term()
            .map(|term| element("small").attribute("lang", "en").child(format!(" ({term})")));
        element("div")
            .child(element("dt").child(entry.term.as_str()).children(english))
            .child(element("dd").child(meaning(entry)))
    };
    element("dl").class("glossary").children(entries.iter().map(entry))
}

/// Describes a term's definition, and its names in real products.
pub fn meaning(entry: &Entry) -> Node {
    let product = |(product, called): (&str, &str)| {
        element("li").attribute("lang", "en").child(element("b").child(product)).child(format!(" {called}"))
    };
    let products = (!entry.products.is_empty()).then(|| {
        let list = element("ul").class("products").attribute("aria-label", text!("learn.products"));
        list.children(entry.product_names().map(product))
    });
    [element("p").child(entry.means.as_str())].into_iter().chain(products).collect()
}
