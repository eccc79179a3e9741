//! Parses Markdown into a [`text`](super::text) tree: CommonMark with tables and formulas. Unsupported markup
//! is reported as a mistake rather than dropped: raw HTML, horizontal rules, and links to anything but https
//! or this site.

use super::claim::Claim;
use super::files::Image;
use super::formula::{Formula, with_prices_escaped};
use super::lesson::{BLOCK_KINDS, NESTING_MAX};
use super::markup_lints;
use super::mistake::{Mistake, Problem};
use super::notation::Notation;
use super::text::{Address, Colour, Inline, Text, words};
use faultline_report::expression::Expression;
use faultline_scenario::error::UnknownName;
use faultline_scenario::typos::CURLY_QUOTES;
use pulldown_cmark::{CodeBlockKind, Event, HeadingLevel, OffsetIter, Options, Parser, Tag, TagEnd};
use std::iter::Peekable;
use std::ops::Range;

/// Maximum nesting depth of emphasis, links and images.
const MARKS_MAX: usize = 32;

/// A top-level element of a Markdown document.
pub(super) enum Piece {
    Text(Text),
    /// A fenced block of a kind that is special to lessons, with the line on which its content begins.
    Block {
        kind: &'static str,
        content: String,
        line: usize,
    },
}

/// Parses Markdown that starts at line `first_line` of the lesson.
pub(super) fn read(
    text: &str,
    first_line: usize,
    notation: Notation,
    mistakes: &mut Vec<Mistake>,
) -> Vec<Piece> {
    let (text, options) = &with_prices_escaped(text, Options::ENABLE_TABLES);
    let events = Parser::new_ext(text, *options).into_offset_iter().peekable();
    let line_ends = text.match_indices('\n').map(|(at, _)| at).collect();
    let mut reader = Reader {
        text,
        first_line,
        line_ends,
        notation,
        events,
        mistakes,
        line: first_line,
        place: 0..0,
        marks: 0,
    };
    let mut pieces = Vec::new();
    while reader.events.peek().is_some() {
        pieces.extend(reader.piece(0));
    }
    pieces
}

/// Parses the Markdown in a TOML field, which must be a single paragraph.
pub(super) fn read_line(
    text: &str,
    line: usize,
    notation: Notation,
    mistakes: &mut Vec<Mistake>,
) -> Vec<Inline> {
    mistakes.extend(markup_lints::in_field(text).map(|flaw| Problem::Flaw(flaw).at(line)));
    let mut pieces = read(text.trim(), line, notation, mistakes);
    match (pieces.pop(), pieces.is_empty()) {
        (Some(Piece::Text(Text::Paragraph(line))), true) => line,
        _ => {
            let problem = format!("`{}` must be one paragraph, without lists and headings", text.trim());
            mistakes.push(Problem::Fields(problem).at(line));
            Vec::new()
        }
    }
}

struct Reader<'a, 'm> {
    text: &'a str,
    first_line: usize,
    line_ends: Vec<usize>,
    notation: Notation,
    events: Peekable<OffsetIter<'a>>,
    mistakes: &'m mut Vec<Mistake>,
    /// The line number of the last Markdown event read. The next field is that event's byte range.
    line: usize,
    place: Range<usize>,
    /// The current nesting depth of emphasis, links and images.
    marks: usize,
}

impl<'a> Reader<'a, '_> {
    fn next(&mut self) -> Option<Event<'a>> {
        let (event, place) = self.events.next()?;
        self.line = self.first_line + self.line_ends.partition_point(|end| *end < place.start);
        self.place = place;
        Some(event)
    }

    fn wrong(&mut self, problem: Problem) {
        self.mistakes.push(problem.at(self.line));
    }

    /// Records a non-fatal problem in a lesson, unless its line already has a mistake of any kind: one typo
    /// often causes several.
    fn flaw(&mut self, flaw: Option<String>) {
        if let Some(flaw) = flaw.filter(|_| self.mistakes.last().is_none_or(|last| last.line != self.line)) {
            self.wrong(Problem::Flaw(flaw));
        }
    }

    fn formula(&self, tex: &str, is_displayed: bool) -> Inline {
        Inline::Formula(Formula { tex: tex.to_string(), is_displayed, line: self.line })
    }

    fn not_shown(&mut self, what: &'static str, instead: &'static str) {
        self.wrong(Problem::NotShown { what, instead });
    }

    /// Parses the next block, nested `depth` levels deep in lists and quotes. Returns `None` for unsupported
    /// markup.
    fn piece(&mut self, depth: usize) -> Option<Piece> {
        if matches!(self.events.peek(), Some((event, _)) if is_of_line(event)) {
            // Items of a tight list have no paragraph around their text.
            return Some(Piece::Text(Text::Paragraph(self.line_of_text())));
        }
        let text = match self.next()? {
            Event::Start(Tag::Paragraph) => Text::Paragraph(self.line_until_end()),
            Event::Start(Tag::Heading { level, .. }) => {
                let text = self.line_until_end();
                if level == HeadingLevel::H1 {
                    self.wrong(Problem::Fields(
                        "the title stands in the front matter; headings begin with ##".into(),
                    ));
                }
                Text::Heading { level: (level as u8).clamp(2, 4), text }
            }
            Event::Start(Tag::CodeBlock(kind)) => return self.code(kind, depth),
            Event::Start(Tag::BlockQuote(_)) => Text::Quote(self.inner(depth)),
            Event::Start(Tag::List(first)) => {
                let mut entries = Vec::new();
                while matches!(self.events.peek(), Some((Event::Start(Tag::Item), _))) {
                    self.next();
                    entries.push(self.inner(depth));
                }
                self.next();
                Text::List { numbered: first.is_some(), entries }
            }
            Event::Start(Tag::Table(_)) => self.table(),
            Event::Start(Tag::HtmlBlock) | Event::Html(_) => {
                self.not_shown("HTML", "write markdown");
                self.skip_html();
                return None;
            }
            Event::Rule => {
                self.not_shown("a rule", "begin a part with ## and a heading");
                return None;
            }
            _ => return None,
        };
        Some(Piece::Text(text))
    }

    /// Parses the blocks inside the current list item or quote, through its end tag.
    fn inner(&mut self, depth: usize) -> Vec<Text> {
        let mut inner = Vec::new();
        if depth >= NESTING_MAX {
            self.wrong(Problem::TooDeep);
            self.skip();
            return inner;
        }
        while let Some((event, _)) = self.events.peek() {
            if matches!(event, Event::End(_)) {
                self.next();
                break;
            }
            if let Some(Piece::Text(text)) = self.piece(depth + 1) {
                inner.push(text);
            }
        }
        inner
    }

    /// Skips all events through the end tag of the current element.
    fn skip(&mut self) {
        let mut open = 1;
        while open > 0 {
            match self.events.next() {
                Some((Event::Start(_), _)) => open += 1,
                Some((Event::End(_), _)) => open -= 1,
                None => return,
                _ => {}
            }
        }
    }

    fn skip_html(&mut self) {
        while let Some((Event::Html(_) | Event::End(TagEnd::HtmlBlock), _)) = self.events.peek() {
            self.events.next();
        }
    }

    fn code(&mut self, kind: CodeBlockKind, depth: usize) -> Option<Piece> {
        let fence = self.line;
        let mut content = String::new();
        while let Some(Event::Text(text)) = self.next() {
            content.push_str(&text);
        }
        self.line = fence;
        let named = match &kind {
            CodeBlockKind::Fenced(info) => info.split_whitespace().next().unwrap_or_default(),
            CodeBlockKind::Indented => "",
        };
        let source = self.text[self.place.clone()].trim();
        let opening = &source[..source.len() - source.trim_start_matches(['`', '~']).len()];
        if kind.is_fenced()
            && (!source.ends_with(opening) || content.lines().any(|line| line.starts_with(opening)))
        {
            self.flaw(Some(format!("this block is never closed; end it with a line {opening}")));
        }
        match BLOCK_KINDS.iter().find(|kind| **kind == named) {
            Some(kind) if depth == 0 => return Some(Piece::Block { kind, content, line: fence + 1 }),
            Some(kind) => self.wrong(Problem::Inside(kind)),
            None if named == "math" => {
                return Some(Piece::Text(Text::Paragraph(vec![self.formula(&content, true)])));
            }
            None if markup_lints::is_language(named) => {}
            None => {
                let unknown =
                    UnknownName::new("block", named, BLOCK_KINDS.into_iter().map(String::from).collect());
                if unknown.nearest.is_some() {
                    self.wrong(Problem::Unknown(Box::new(unknown)));
                }
                self.flaw(markup_lints::in_code(named, &content));
            }
        }
        Some(Piece::Text(Text::Code(content)))
    }

    fn table(&mut self) -> Text {
        let (mut head, mut rows, mut row) = (Vec::new(), Vec::new(), Vec::new());
        while let Some(event) = self.next() {
            match event {
                Event::Start(Tag::TableCell) => row.push(self.line_until_end()),
                Event::End(TagEnd::TableHead) => head = std::mem::take(&mut row),
                Event::End(TagEnd::TableRow) => rows.push(std::mem::take(&mut row)),
                Event::End(TagEnd::Table) => break,
                _ => {}
            }
        }
        Text::Table { head, rows }
    }

    /// Parses inline elements, and consumes the end tag of the enclosing element.
    fn line_until_end(&mut self) -> Vec<Inline> {
        if self.marks >= MARKS_MAX {
            self.not_shown("too much nested emphasis", "write fewer * and _");
            self.skip();
            return Vec::new();
        }
        self.marks += 1;
        let line = self.line_of_text();
        self.marks -= 1;
        self.next();
        line
    }

    /// Parses inline elements until the next event that is not inline.
    fn line_of_text(&mut self) -> Vec<Inline> {
        let mut line = Vec::new();
        while matches!(self.events.peek(), Some((event, _)) if is_of_line(event)) {
            let Some(event) = self.next() else { break };
            let part = match event {
                Event::Text(text) => {
                    // A malformed link arrives as text, split after its closing bracket.
                    let is_behind =
                        matches!(line.last(), Some(Inline::Plain(before)) if before.ends_with(']'));
                    let target = text
                        .strip_prefix('(')
                        .filter(|to| is_behind && (to.starts_with('#') || to.starts_with("glossary")));
                    let title = target.and_then(|target| target.split_once(' ')?.1.chars().next());
                    if let Some(quote) = title.filter(|quote| CURLY_QUOTES.contains(quote)) {
                        // The bracket before it was noted as a flaw.
                        self.mistakes.pop_if(|last| {
                            last.line == self.line && matches!(last.problem, Problem::Flaw(_))
                        });
                        self.wrong(Problem::CurlyQuote(quote));
                    }
                    let (before, source) = self.text.split_at(self.place.start);
                    self.flaw(markup_lints::in_text(&text, source, before.ends_with('\\')));
                    Inline::Plain(text.to_string())
                }
                Event::SoftBreak => Inline::Plain(" ".to_string()),
                Event::HardBreak => Inline::Break,
                Event::Code(text) => Inline::Code(text.to_string()),
                Event::Start(Tag::Emphasis) => Inline::Emphasis(self.line_until_end()),
                Event::Start(Tag::Strong) => Inline::Strong(self.line_until_end()),
                Event::Start(Tag::Link { dest_url, title, .. }) => {
                    let begin = self.line;
                    let text = self.line_until_end();
                    self.line = begin;
                    match self.link(text, &dest_url, &title) {
                        Some(link) => link,
                        None => continue,
                    }
                }
                Event::InlineMath(tex) => self.formula(&tex, false),
                Event::DisplayMath(tex) => self.formula(&tex, true),
                Event::Start(Tag::Image { dest_url, title, .. }) => {
                    match Image::new(&dest_url, words(&self.line_until_end()), &title, self.line) {
                        Ok(image) => Inline::Image(image),
                        Err(problem) => {
                            self.wrong(problem);
                            continue;
                        }
                    }
                }
                _ => {
                    self.not_shown("HTML", "write markdown");
                    continue;
                }
            };
            match (line.last_mut(), part) {
                // Merges adjacent plain text.
                (Some(Inline::Plain(before)), Inline::Plain(text)) => before.push_str(&text),
                (_, part) => line.push(part),
            }
        }
        line
    }

    fn link(&mut self, text: Vec<Inline>, to: &str, title: &str) -> Option<Inline> {
        let to = to.trim();
        if to.eq_ignore_ascii_case("glossary") {
            let term = if title.is_empty() { words(&text) } else { title.to_string() };
            return Some(Inline::Term { text, term, line: self.line });
        }
        if let Some(colour) = Colour::named(to) {
            return Some(Inline::Coloured { text, colour });
        }
        let address = match to.strip_prefix('#') {
            Some(page) if page.starts_with('/') => Address::Page(to.to_string()),
            Some(of) => return self.claim(words(&text), of, title),
            None if to.starts_with("https://") => Address::Web(to.to_string()),
            None => match to.strip_suffix(".md") {
                Some(lesson) if is_name(lesson) => Address::Lesson(lesson.to_string()),
                _ => {
                    self.wrong(Problem::Link(to.to_string()));
                    return None;
                }
            },
        };
        Some(Inline::Link { text, to: address, line: self.line })
    }

    fn claim(&mut self, text: String, of: &str, expression: &str) -> Option<Inline> {
        if expression.trim().is_empty() {
            self.wrong(Problem::ClaimWithoutExpression(text));
            return None;
        }
        if let Err(error) = Expression::parse(expression) {
            self.wrong(error.into());
        }
        let line = self.line;
        Some(Inline::Claim(Claim {
            text,
            of: of.to_string(),
            expression: expression.to_string(),
            line,
            notation: self.notation,
        }))
    }
}

/// Returns whether an event is inline rather than block-level.
fn is_of_line(event: &Event) -> bool {
    match event {
        Event::Start(tag) => {
            matches!(tag, Tag::Emphasis | Tag::Strong | Tag::Link { .. } | Tag::Image { .. })
        }
        Event::Text(_) | Event::Code(_) | Event::SoftBreak | Event::HardBreak | Event::InlineHtml(_) => true,
        Event::InlineMath(_) | Event::DisplayMath(_) => true,
        _ => false,
    }
}

/// Returns whether `text` is a valid name for a lesson, figure or task: lower-case letters, digits and
/// hyphens.
pub(super) fn is_name(text: &str) -> bool {
    !text.is_empty()
        && text.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
}
