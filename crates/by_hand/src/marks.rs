//! Describes a scene as SVG, with the classes of `static/by_hand.css`: a card for each server with its values and the locks
//! on them, a figure for each client, and the links between them.

use crate::fitting::{CHIP_GAP, LOCK_WIDTH, chip_width, text_width};
use crate::geometry::{Curve, HEAD, PERSON, Point, ROW, Rect};
use crate::playback::{Chip, Node, Played, Row, Shown};
use faultline_markup::{self as markup, Element, element};
use faultline_picture::marks::{ICON, part_icon, path, rounded, text_at};
use faultline_picture::{CROWN, PADLOCK, TEXT_INSET, TITLE_BASELINE, TITLE_INSET};
use faultline_scenario::kind::Kind;
use faultline_words::titles::capitalised;

const INSET: f64 = TEXT_INSET as f64;

/// Returns the class that gives an element a client's colour, or that of an initial value.
pub fn hue(hue: Option<u8>) -> &'static str {
    hue.map_or("initial", |hue| ["client-1", "client-2", "client-3", "client-4"][usize::from(hue) % 4])
}

fn narrow((x, y): Point) -> (f32, f32) {
    (x as f32, y as f32)
}

/// Returns the path data of a curve.
pub fn curve_path(Curve { from, control, to }: &Curve) -> String {
    format!("M{:.1} {:.1}Q{:.1} {:.1} {:.1} {:.1}", from.0, from.1, control.0, control.1, to.0, to.1)
}

/// Draws the link between two nodes, with a cross if a partition cuts it.
pub fn link(curve: &Curve, is_cut: bool) -> Element {
    let cross = is_cut.then(|| path("cross", "M-7 -7L7 7M7 -7L-7 7").at(narrow(curve.at(0.5))));
    element("g")
        .class("hand-line")
        .class_if(is_cut, "is-cut")
        .child(path("", &curve_path(curve)))
        .children(cross)
}

/// Draws a text. One that is wider than `room` is cut with an ellipsis, and gets a tooltip.
fn words(class: &str, text: &str, at: Point, room: f64) -> Element {
    if text_width(text) <= room + 1.0 {
        return text_at(text, narrow(at)).class(class);
    }
    let mut kept = text.to_string();
    while text_width(&kept) + 12.0 > room && kept.pop().is_some() {}
    text_at(&(kept + "…"), narrow(at)).class(class).child(element("title").child(text))
}

pub fn chip(chip: &Chip, centre: Point, is_outline: bool) -> Element {
    let width = chip_width(&chip.text) as f32;
    element("g")
        .class("hand-chip")
        .class(hue(chip.hue))
        .class_if(chip.is_outline || is_outline, "outline")
        .at(narrow(centre))
        .child(rounded(faultline_picture::Rect { x: -width / 2.0, y: -12.0, width, height: 24.0 }, 7.0))
        .child(text_at(&chip.text, (0.0, 4.5)))
}

/// Draws a value with its key and note, starting at `left`.
fn row(row: &Row, (left, y): Point, width: f64) -> Element {
    if row.chip.text.is_empty() {
        return words("note", &row.note, (left, y), width);
    }
    let (chip_width, has_note) = (chip_width(&row.chip.text), !row.note.is_empty());
    let (x, room) = (left + chip_width + CHIP_GAP, width - chip_width - CHIP_GAP);
    element("g")
        .class("hand-row")
        .child(chip(&row.chip, (left + chip_width / 2.0, y), false))
        .child(words("key", &row.key, (x, y + if has_note { -2.0 } else { 4.0 }), room))
        .children(has_note.then(|| words("note", &row.note, (x, y + 11.5), room)))
}

/// Draws a lock as a padlock with its client's colour and initial. A shared lock is hollow.
fn lock(design: &Played, lock: &Row, centre: Point) -> Element {
    let client = lock.chip.hue.and_then(|client| design.nodes.get(usize::from(client)));
    let initial = client.and_then(|client| client.title.rsplit(' ').next()?.chars().next());
    element("g")
        .class("hand-lock")
        .class(hue(lock.chip.hue))
        .class_if(lock.lock.is_some_and(|lock| !lock.is_exclusive), "shared")
        .at(narrow(centre))
        .child(element("title").child(lock.note.as_str()))
        .child(path("", PADLOCK))
        .child(text_at(&String::from_iter(initial), (7.0, 5.0)))
}

/// Draws a server's card in its own coordinates.
pub fn server(design: &Played, node: &Node, shown: &Shown, rect: Rect, shows_values: bool) -> markup::Node {
    let (title, part) = node.names();
    let second =
        Vec::from_iter([part, &shown.state].into_iter().filter(|words| !words.is_empty())).join(" · ");
    let (values, room) = (Vec::from_iter(shown.values().filter(|_| shows_values)), rect.width - 2.0 * INSET);
    let icon =
        if shown.is_primary { Some(path("crown", CROWN)) } else { Kind::of(&node.kind).map(part_icon) };
    let (width, height) = narrow((rect.width, rect.height));
    let mut marks = vec![
        rounded(faultline_picture::Rect { x: 0.0, y: 0.0, width, height }, 8.0).class("box"),
        element("g").at(ICON).children(icon),
        words(
            "title",
            &capitalised(title),
            (TITLE_INSET.into(), TITLE_BASELINE.into()),
            rect.width - f64::from(TITLE_INSET),
        ),
        words("state", &second, (INSET, 34.0), room),
    ];
    for (index, own) in values.iter().enumerate() {
        let y = HEAD + ROW * (index as f64 + 0.5);
        marks.push(row(own, (INSET, y), room));
        // Locks are drawn beside the first value of their key.
        let is_first = values[..index].iter().all(|earlier| earlier.key != own.key);
        for (number, held) in (1_u8..).zip(shown.locks_on(&own.key).filter(|_| is_first)) {
            let x = rect.width + 3.0 - LOCK_WIDTH * f64::from(number);
            marks.push(lock(design, held, (x, y - if own.note.is_empty() { 1.0 } else { 7.0 })));
        }
    }
    marks.into_iter().collect()
}

/// Draws a client at its place, with its latest answer.
pub fn person(node: &Node, shown: &Shown, rect: Rect) -> Element {
    let y = PERSON + ROW / 2.0;
    let answer = |own: &Row| {
        let width = chip_width(&own.chip.text) + CHIP_GAP + text_width(&own.key).max(text_width(&own.note));
        match own.chip.text.as_str() {
            "" => words("answer", &own.note, (0.0, y + 2.0), rect.width),
            _ => row(own, (-width.min(rect.width) / 2.0, y), rect.width),
        }
    };
    element("g")
        .class("hand-person")
        .class(hue(node.hue))
        .attribute("data-node", &node.name)
        .at(narrow((rect.centre.0, rect.top())))
        .child(element("circle").pixels(&[("cy", 10.0), ("r", 8.0)]))
        .child(path("", "M-15 36q0 -16 15 -16t15 16z"))
        .child(words("title", &node.title, (0.0, 50.0), rect.width))
        .children(shown.rows.iter().map(answer))
}
