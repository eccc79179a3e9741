//! The nodes of a scene: a card for each server with the values that it holds and the locks on them, and a figure for each client.

use super::picture::{at, hue, px};
use crate::picture::signs::{CROWN, PADLOCK};
use faultline_by_hand::fitting::{CHIP_GAP, LOCK_WIDTH, chip_width, text_width};
use faultline_by_hand::geometry::{HEAD, PERSON, Point, ROW, Rect};
use faultline_by_hand::playback::{Chip, Node, Played, Row, Shown};
use faultline_picture::{TEXT_INSET, TITLE_BASELINE, TITLE_INSET};
use faultline_scenario::kind::Kind;
use yew::prelude::*;

const INSET: f64 = TEXT_INSET as f64;

/// Renders SVG text. Text wider than `room` is cut with an ellipsis and gets a tooltip.
fn words(class: &'static str, text: &str, (x, y): Point, room: f64) -> Html {
    let mut kept = text.to_string();
    let is_too_wide = text_width(text) > room + 1.0;
    while is_too_wide && text_width(&kept) + 12.0 > room && kept.pop().is_some() {}
    html! {
        <text {class} x={px(x)} y={px(y)}>{ kept }if is_too_wide { { "…" }<title>{ text.to_string() }</title> }</text>
    }
}

pub(super) fn chip(chip: &Chip, centre: Point, is_outline: bool) -> Html {
    let width = chip_width(&chip.text);
    html! {
        <g class={classes!("hand-chip", hue(chip.hue), (chip.is_outline || is_outline).then_some("outline"))} transform={at(centre)}>
            <rect x={px(-width / 2.0)} y="-12" width={px(width)} height="24" rx="7" />
            <text y="4.5">{ chip.text.clone() }</text>
        </g>
    }
}

/// Renders a value with its key and note, starting at `left`.
fn row(row: &Row, (left, y): Point, width: f64) -> Html {
    if row.chip.text.is_empty() {
        return words("note", &row.note, (left, y), width);
    }
    let (chip_width, has_note) = (chip_width(&row.chip.text), !row.note.is_empty());
    let (x, room) = (left + chip_width + CHIP_GAP, width - chip_width - CHIP_GAP);
    html! {
        <g class="hand-row">
            { chip(&row.chip, (left + chip_width / 2.0, y), false) }
            { words("key", &row.key, (x, y + if has_note { -2.0 } else { 4.0 }), room) }
            if has_note { { words("note", &row.note, (x, y + 11.5), room) } }
        </g>
    }
}

/// Renders a lock as a padlock with its client's colour and initial. A shared lock is hollow.
fn lock(design: &Played, lock: &Row, centre: Point) -> Html {
    let client = lock.chip.hue.and_then(|client| design.nodes.get(usize::from(client)));
    let initial = client.and_then(|client| client.title.rsplit(' ').next()?.chars().next());
    let is_shared = lock.lock.is_some_and(|lock| !lock.is_exclusive);
    html! {
        <g class={classes!("hand-lock", hue(lock.chip.hue), is_shared.then_some("shared"))} transform={at(centre)}>
            <title>{ lock.note.clone() }</title>
            <path d={PADLOCK} /><text x="7" y="5">{ initial.map(String::from) }</text>
        </g>
    }
}

pub(super) fn server(design: &Played, node: &Node, shown: &Shown, rect: Rect, shows_values: bool) -> Html {
    let (title, part) = node.names();
    let second =
        Vec::from_iter([part, &shown.state].into_iter().filter(|words| !words.is_empty())).join(" · ");
    let (values, room) = (Vec::from_iter(shown.values().filter(|_| shows_values)), rect.width - 2.0 * INSET);
    let value = |(index, own): (usize, &&Row)| {
        let y = HEAD + ROW * (index as f64 + 0.5);
        // Locks are drawn beside the first value of their key.
        let is_first = values[..index].iter().all(|earlier| earlier.key != own.key);
        let locks = (1..).zip(shown.locks_on(&own.key).filter(|_| is_first));
        let place = |number: u8| {
            (
                rect.width + 3.0 - LOCK_WIDTH * f64::from(number),
                y - if own.note.is_empty() { 1.0 } else { 7.0 },
            )
        };
        html! { <>{ row(own, (INSET, y), room) }{ for locks.map(|(number, own)| lock(design, own, place(number))) }</> }
    };
    html! {
        <>
            <rect class="box" width={px(rect.width)} height={px(rect.height)} rx="8" />
            if shown.is_primary {
                <path class="crown" transform="translate(15,13.5)" d={CROWN} />
            } else {
                <path class="part-icon" transform="translate(15,13.5)scale(0.62)translate(-15,-12)" d={Kind::of(&node.kind).map(|kind| kind.spec().icon)} />
            }
            { words("title", title, (TITLE_INSET.into(), TITLE_BASELINE.into()), rect.width - f64::from(TITLE_INSET)) }
            { words("state", &second, (INSET, 34.0), room) }
            { for values.iter().enumerate().map(value) }
        </>
    }
}

pub(super) fn person(node: &Node, shown: &Shown, rect: Rect) -> Html {
    let y = PERSON + ROW / 2.0;
    let answer = |own: &Row| {
        let width = chip_width(&own.chip.text) + CHIP_GAP + text_width(&own.key).max(text_width(&own.note));
        match own.chip.text.as_str() {
            "" => words("answer", &own.note, (0.0, y + 2.0), rect.width),
            _ => row(own, (-width.min(rect.width) / 2.0, y), rect.width),
        }
    };
    html! {
        <g class={classes!("hand-person", hue(node.hue))} data-node={node.name.clone()} transform={at((rect.centre.0, rect.top()))}>
            <circle cy="10" r="8" />
            <path d="M-15 36q0 -16 15 -16t15 16z" />
            { words("title", &node.title, (0.0, 50.0), rect.width) }
            { for shown.rows.iter().map(answer) }
        </g>
    }
}
