//! The text of a lesson, as a tree that a view walks: no markup is left in it, and no HTML ever was.

use super::claim::Claim;
use super::files::Image;
use super::formula::Formula;
use serde::Serialize;

/// A part of a text that stands by itself.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Text {
    /// Below the lesson's title: level 2 to 4.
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
    /// Cells of its head, and of each row as many.
    Table {
        head: Vec<Vec<Inline>>,
        rows: Vec<Vec<Vec<Inline>>>,
    },
}

/// A part of a line.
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
    /// A word that the glossary explains; `term` is its entry.
    Term {
        text: Vec<Inline>,
        term: String,
        line: usize,
    },
    /// Words in the colour of a thing of the figures.
    Coloured {
        text: Vec<Inline>,
        colour: Colour,
    },
    /// Something that is true of a run.
    Claim(Claim),
    Image(Image),
    Formula(Formula),
}

/// A thing that has a colour in figures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Colour {
    /// A client of a script and the values that it writes, from 0.
    Client(u8),
    /// A design of a scenario, from 0.
    Design(u8),
    /// The values that the rows have at the start.
    Initial,
}

impl Colour {
    /// Of what a link leads to: `client-1` to `client-4`, `design-1` to `design-4`, or `initial`.
    pub fn named(name: &str) -> Option<Colour> {
        let numbered = |thing: &str| {
            name.strip_prefix(thing)?.parse::<u8>().ok()?.checked_sub(1).filter(|index| *index < 4)
        };
        let (client, design) =
            (numbered("client-").map(Colour::Client), numbered("design-").map(Colour::Design));
        client.or(design).or((name == "initial").then_some(Colour::Initial))
    }
}

/// Where a link leads.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Address {
    /// Begins with `https://`.
    Web(String),
    /// A page of this site, from its `#/` on.
    Page(String),
    /// Another lesson, by name.
    Lesson(String),
}

impl Address {
    /// The name of the scenario that it opens, if it opens one.
    pub fn scenario(&self) -> Option<&str> {
        let Address::Page(page) = self else { return None };
        page.strip_prefix("#/s/")
    }
}

/// The words of a line without what marks them.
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

/// Shows every line of a text, in order.
pub fn lines<'a>(text: &'a [Text], see: &mut impl FnMut(&'a [Inline])) {
    for part in text {
        match part {
            Text::Heading { text, .. } | Text::Paragraph(text) => see(text),
            Text::List { entries, .. } => entries.iter().for_each(|entry| lines(entry, see)),
            Text::Quote(inner) => lines(inner, see),
            Text::Code(_) => {}
            Text::Table { head, rows } => {
                head.iter().chain(rows.iter().flatten()).for_each(|cell| see(cell));
            }
        }
    }
}

/// Lets every claim of a line be changed.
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

/// Shows every part of a line, with what it holds.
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
