//! The parts that can be put on a board, and the way back. There is one palette for all designs: it adds to the one that was
//! touched last, and has its colour.

use super::BoardEditor;
use super::hand::Held;
use super::state::{Act, Editor};
use crate::icon::icon;
use faultline_board::Kind;
use faultline_texts::text;
use web_sys::{MouseEvent, PointerEvent};
use yew::prelude::*;

impl Editor {
    pub(super) fn palette(&self, props: &BoardEditor) -> Html {
        let part = |kind: Kind| {
            let name = if kind.counts_views() { text!("board.counting-service") } else { kind.title() };
            let press = self.act.reform(move |event: PointerEvent| Act::Press(Held::New(kind), event));
            let add = self.act.reform(move |_: MouseEvent| Act::Add(kind));
            html! {
                <button title={about(kind)} onpointerdown={press} onclick={add}>{ sign(kind) }<span>{ name }</span></button>
            }
        };
        let tool = |sign: &str, words: &'static str, disabled: bool, act: fn() -> Act| {
            let onclick = self.act.reform(move |_: MouseEvent| act());
            html! { <button class="plain" aria-label={words} title={words} {disabled} {onclick}>{ icon(sign) }</button> }
        };
        // Collectors stand for all of the counting service, and come last.
        let offered = Kind::ALL.into_iter().filter(|kind| !kind.counts_views()).chain([Kind::Collectors]);
        html! {
            <div class="board-adds">
                if props.layout.clusters.len() > 1 {
                    <p class="board-adds-to">{ text!("board.adds-to", design = self.name(props.cluster)) }</p>
                }
                <div class="board-palette" role="group" aria-label={text!("board.palette")}>{ for offered.map(part) }</div>
                <div class="board-tools">
                    { tool("undo", text!("board.undo"), !self.history.can_undo(), || Act::Undo) }
                    { tool("redo", text!("board.redo"), !self.history.can_redo(), || Act::Redo) }
                </div>
            </div>
        }
    }
}

/// What a part is for, in a sentence.
fn about(kind: Kind) -> &'static str {
    match kind {
        Kind::Users => text!("board.about-users"),
        Kind::LoadBalancer => text!("board.about-load-balancer"),
        Kind::Service => text!("board.about-service"),
        Kind::Cache => text!("board.about-cache"),
        Kind::Database => text!("board.about-database"),
        Kind::Ring => text!("board.about-ring"),
        Kind::EventLog => text!("board.about-event-log"),
        Kind::Workers => text!("board.about-workers"),
        Kind::ObjectStore => text!("board.about-object-store"),
        Kind::Collectors | Kind::Readers => text!("board.about-counting"),
    }
}

fn sign(kind: Kind) -> Html {
    let path = match kind {
        Kind::Users => {
            "M11 4a4 4 0 1 0 0 8a4 4 0 1 0 0 -8M4 21q0 -8 7 -8t7 8M20 5a4 4 0 0 1 0 7M22 14q5 1 5 7"
        }
        Kind::LoadBalancer => "M3 12H25M11 12L25 4M11 12L25 20M11 8.5a3.5 3.5 0 1 0 0 7a3.5 3.5 0 1 0 0 -7",
        Kind::Service => "M9 3H21Q25 3 25 7V17Q25 21 21 21H9Q5 21 5 17V7Q5 3 9 3ZM10 9H20M10 14H16",
        Kind::Cache => "M17 2L8 13H15L13 22L22 10H15Z",
        Kind::Database => "M6 5V19C6 21 10 22 15 22S24 21 24 19V5M6 5C6 1 24 1 24 5S6 9 6 5",
        Kind::Ring => {
            "M15 3.5a8.5 8.5 0 1 0 0 17a8.5 8.5 0 1 0 0 -17M15 1.5V5.5M21 15.5L24 17.5M9 15.5L6 17.5"
        }
        Kind::EventLog => "M3 7H27V17H3ZM9 7V17M15 7V17M21 7V17",
        Kind::Workers => "M4 8H15L11 4M15 8L11 12M26 16H15L19 12M15 16L19 20",
        Kind::ObjectStore => "M5 5H25L22 21H8ZM5 5Q15 10 25 5",
        Kind::Collectors | Kind::Readers => "M5 21V13H10V21M13 21V8H18V21M21 21V3H26V21",
    };
    html! { <svg viewBox="0 0 30 24" width="30" height="24" aria-hidden="true"><path d={path} /></svg> }
}
