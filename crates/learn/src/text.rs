//! The syntax tree of a lesson's text, which views render. It contains no markup and no HTML.

use super::claim::Claim;
use super::files::Image;
use super::formula::Formula;
use super::program::ProgramFigure;
use serde::Serialize;

/// A block-level element of a lesson's text.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Text {
    /// A heading of level 2 to 4. Level 1 is the lesson's title.
    Heading {
        level: u8,
        text: Vec<Inline>,
    },
    Paragraph(Vec<Inline>),
    List {
        numbered: bool,
        entries: Vec<Vec<Text>>,
    },
    Quote(Vec<Text>),
    Code(String),
    Program(Box<ProgramFigure>),
    /// A table. Every row has as many cells as the header.
    Table {
        head: Vec<Vec<Inline>>,
        rows: Vec<Vec<Vec<Inline>>>,
    },
}

/// An inline element of a lesson's text.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Inline {
    Plain(String),
    Emphasis(Vec<Inline>),
    Strong(Vec<Inline>),
    Code(String),
    Break,
    Link {
        text: Vec<Inline>,
        to: Address,
        line: usize,
    },
    /// A link to the glossary entry `term`.
    Term {
        text: Vec<Inline>,
        term: String,
        line: usize,
    },
    /// Text in the colour that figures use for a client, a design or the initial values.
    Coloured {
        text: Vec<Inline>,
        colour: Colour,
    },
    /// A statement that is checked against a run.
    Claim(Claim),
    Image(Image),
    Formula(Formula),
}

/// An entity that has its own colour in live figures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Colour {
    /// A script's client, by zero-based index, and the values that it writes.
    Client(u8),
    /// A scenario's design, by zero-based index.
    Design(u8),
    /// The initial values of the rows.
    Initial,
}

impl Colour {
    /// Parses a link target that names a colour: `client-1` to `client-4`, `design-1` to `design-4`, or
    /// `initial`.
    pub fn named(name: &str) -> Option<Colour> {
        let numbered = |thing: &str| {
            name.strip_prefix(thing)?.parse::<u8>().ok()?.checked_sub(1).filter(|index| *index < 4)
        };
        let (client, design) =
            (numbered("client-").map(Colour::Client), numbered("design-").map(Colour::Design));
        client.or(design).or((name == "initial").then_some(Colour::Initial))
    }
}

/// The target of a link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Address {
    /// An external URL, starting with `https://`.
    Web(String),
    /// A page of this site, as a URL fragment starting with `#/`.
    Page(String),
    /// Another lesson, by name.
    Lesson(String),
}

impl Address {
    /// Returns the name of the scenario that the link opens, or `None` for any other link.
    pub fn scenario(&self) -> Option<&str> {
        let Address::Page(page) = self else { return None };
        page.strip_prefix("#/s/").or(page.strip_prefix("#/outage/"))
    }
}

/// Returns the plain text of a line, without formatting.
pub fn words(line: &[Inline]) -> String {
    let mut text = String::new();
    add_words(line, &mut text);
    text
}

fn add_words(line: &[Inline], text: &mut String) {
    for part in line {
        match part {
            Inline::Plain(words) | Inline::Code(words) => text.push_str(words),
            Inline::Emphasis(inner) | Inline::Strong(inner) => add_words(inner, text),
            Inline::Link { text: inner, .. }
            | Inline::Term { text: inner, .. }
            | Inline::Coloured { text: inner, .. } => add_words(inner, text),
            Inline::Claim(claim) => text.push_str(&claim.text),
            Inline::Image(image) => text.push_str(&image.alt),
            Inline::Formula(formula) => text.push_str(&formula.tex),
            Inline::Break => text.push(' '),
        }
    }
}

/// Calls `see` for every line of a text, in order.
pub fn lines<'a>(text: &'a [Text], see: &mut impl FnMut(&'a [Inline])) {
    for part in text {
        match part {
            Text::Heading { text, .. } | Text::Paragraph(text) => see(text),
            Text::List { entries, .. } => entries.iter().for_each(|entry| lines(entry, see)),
            Text::Quote(inner) => lines(inner, see),
            Text::Code(_) | Text::Program(_) => {}
            Text::Table { head, rows } => {
                head.iter().chain(rows.iter().flatten()).for_each(|cell| see(cell));
            }
        }
    }
}

/// Calls `change` for every number or statement in a line that is verified against a run.
pub fn change_claims(line: &mut [Inline], change: &mut impl FnMut(&mut Claim)) {
    for part in line {
        match part {
            Inline::Claim(claim) => change(claim),
            Inline::Emphasis(inner) | Inline::Strong(inner) => change_claims(inner, change),
            Inline::Link { text, .. } | Inline::Term { text, .. } | Inline::Coloured { text, .. } => {
                change_claims(text, change)
            }
            Inline::Plain(_) | Inline::Code(_) | Inline::Image(_) | Inline::Formula(_) | Inline::Break => {}
        }
    }
}

/// Calls `see` for every inline element of a line, including nested elements.
pub fn parts<'a>(line: &'a [Inline], see: &mut impl FnMut(&'a Inline)) {
    for part in line {
        see(part);
        match part {
            Inline::Emphasis(inner) | Inline::Strong(inner) => parts(inner, see),
            Inline::Link { text, .. } | Inline::Term { text, .. } | Inline::Coloured { text, .. } => {
                parts(text, see)
            }
            Inline::Plain(_)
            | Inline::Code(_)
            | Inline::Image(_)
            | Inline::Formula(_)
            | Inline::Break
            | Inline::Claim(_) => {}
        }
    }
}
