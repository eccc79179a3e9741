//! A part of a design in the picture: its box with icon, name, state and number of nodes, and the sign of its trouble.

use super::board_scene::{NAME_LINE, NAME_MARGINS, TITLE, is_open, name_lines, size};
use super::signs::sign_of;
use crate::number;
use crate::view::View;
use faultline_board::Kind;
use faultline_board::layout::{Pair, Placed};
use faultline_session::frame::{ClusterLayout, Condition, PartFrame, PartLayout};
use faultline_session::titles::part_title;
use faultline_texts::text;
use yew::prelude::*;

/// The load is shown in steps, so that a part is drawn anew only when it looks different.
const LOAD_STEPS: f32 = 20.0;
/// Boxes that are seen behind a part with several nodes, at most, and how far each is shifted.
const BEHIND_MAX: usize = 2;
const SHIFT: f32 = 4.0;
/// From the edge of a box to the words in it.
const INSET: f32 = 12.0;
/// For the number of nodes, before the bar of the load.
const COUNT_WIDTH: f32 = 56.0;

/// It is there to be looked at. Where a design can be changed, something to hold it by lies above it.
#[derive(PartialEq)]
pub struct PartMark {
    place: Placed,
    /// Its size where there is room. A smaller box is drawn to scale, so that its name stays whole.
    natural: Pair,
    kind: Option<Kind>,
    name: Vec<String>,
    is_open: bool,
    nodes: usize,
    now: PartFrame,
    description: String,
}

/// The state of a part in a frame. One that the run does not have yet says so.
fn state_of(part: &PartLayout, frames: &[PartFrame]) -> PartFrame {
    let frame = frames.iter().find(|frame| frame.key == part.key).filter(|_| !part.nodes.is_empty());
    match frame {
        None => PartFrame { words: text!("board.not-running").to_string(), ..PartFrame::default() },
        Some(frame) if !part.why_idle.is_empty() && sign_of(frame.condition).is_none() => {
            PartFrame { words: text!("part.no-work").to_string(), ..frame.clone() }
        }
        Some(frame) => frame.clone(),
    }
}

/// Users are people, and have no machines here.
fn count(part: &PartLayout) -> usize {
    if part.kind == "users" { 0 } else { part.nodes.len() - part.assistants }
}

/// All that the picture shows of a part, in words.
pub fn describe(part: &PartLayout, frames: &[PartFrame]) -> String {
    let now = state_of(part, frames);
    let nodes = (count(part) > 0).then(|| text!("part.nodes", count = count(part)));
    let waiting = (now.waiting > 0).then(|| text!("part.waiting", count = number::count(now.waiting.into())));
    let cause = now.is_cause.then(|| text!("part.cause").to_string());
    [Some(part_title(part)), nodes, Some(now.words), waiting, cause]
        .into_iter()
        .flatten()
        .collect::<Vec<_>>()
        .join(", ")
}

impl PartMark {
    pub fn new(cluster: &ClusterLayout, part: &PartLayout, place: Placed, frames: &[PartFrame]) -> PartMark {
        let now = state_of(part, frames);
        PartMark {
            place,
            natural: size(cluster, part),
            kind: Kind::of(&part.kind),
            name: if is_open(part) { vec![part_title(part)] } else { name_lines(part) },
            is_open: is_open(part),
            nodes: count(part),
            now: PartFrame { load: (now.load.clamp(0.0, 1.0) * LOAD_STEPS).round() / LOAD_STEPS, ..now },
            description: describe(part, frames),
        }
    }

    /// Its state below its name, then its nodes and how busy the busiest is.
    fn lower_lines(&self) -> Html {
        let (width, height) = self.natural;
        let bar = |class: &'static str, share: f32| {
            let length = (width - 2.0 * INSET - COUNT_WIDTH) * share;
            html! { <rect {class} x={(INSET + COUNT_WIDTH).to_string()} y={(height - 15.0).to_string()} width={length.to_string()} height="5" rx="2.5" /> }
        };
        html! {
            <>
                <text class="part-state" x={INSET.to_string()} y={(height - 27.0).to_string()}>{ self.now.words.clone() }</text>
                if self.nodes > 0 {
                    <text class="part-count" x={INSET.to_string()} y={(height - 9.0).to_string()}>{ text!("part.nodes", count = self.nodes) }</text>
                    { bar("room", 1.0) }
                    { bar("load", if self.now.condition == Condition::Full { 1.0 } else { self.now.load }) }
                }
            </>
        }
    }
}

impl View for PartMark {
    fn view(&self) -> Html {
        let ((width, height), Placed { at, size }) = (self.natural, self.place);
        let sign = sign_of(self.now.condition);
        let class = classes!(
            "part",
            self.is_open.then_some("open"),
            sign.as_ref().map(|sign| classes!("troubled", sign.class)),
            self.now.is_grave.then_some("grave"),
            self.now.is_cause.then_some("cause"),
        );
        let transform = format!(
            "translate({:.1},{:.1})scale({:.3})",
            at.0 - size.0 / 2.0,
            at.1 - size.1 / 2.0,
            size.0 / width
        );
        let shape = |class: &'static str, shift: f32| {
            html! { <rect {class} x={shift.to_string()} y={(-shift).to_string()} width={width.to_string()} height={height.to_string()} rx="12" /> }
        };
        let behind = if self.is_open { 0 } else { self.nodes.saturating_sub(1).min(BEHIND_MAX) };
        let first = if self.is_open { TITLE - 9.0 } else { 25.0 };
        let line = |(number, line): (usize, &String)| {
            html! { <text class="part-name" x={NAME_MARGINS.0.to_string()} y={(first + NAME_LINE * number as f32).to_string()}>{ line.clone() }</text> }
        };
        html! {
            <g {class} role="img" {transform}>
                <title>{ self.description.clone() }</title>
                { for (1..=behind).rev().map(|step| shape("behind", SHIFT * step as f32)) }
                { shape("body", 0.0) }{ shape("tint", 0.0) }{ shape("rim", 0.0) }
                if self.now.condition == Condition::Refusing {
                    <rect class="rim inner" x="4" y="4" width={(width - 8.0).to_string()} height={(height - 8.0).to_string()} rx="8" />
                }
                <path class="part-icon" transform={format!("translate(7,{:.0})scale(0.9)", first - 16.0)} d={self.kind.map(|kind| kind.spec().icon)} />
                { for self.name.iter().enumerate().map(line) }
                if self.is_open {
                    <text class="part-state" text-anchor="end" x={(width - INSET).to_string()} y={first.to_string()}>{ self.now.words.clone() }</text>
                } else {
                    { self.lower_lines() }
                }
                { for sign.map(|sign| sign.badge((width - 2.0, 2.0), 1.35)) }
            </g>
        }
    }
}
