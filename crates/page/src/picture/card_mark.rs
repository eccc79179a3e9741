//! A named card: an icon or a crown, a title, its state, and a bar for its load.

use super::node_mark::{CROWN, LOAD_STEPS, NodeView, arc};
use super::signs::sign_of;
use crate::run::ClusterNow;
use faultline_picture::{Card, CardState, LINE_HEIGHT, TEXT_INSET, TITLE_BASELINE, TITLE_INSET, Tone};
use faultline_scenario::kind::Kind;
use faultline_session::frame::ClusterLayout;
use yew::prelude::*;

const CORNER: f32 = 8.0;
const BAR_HEIGHT: f32 = 3.0;
/// The middle of the icon, from the card's upper left corner.
const ICON: (f32, f32) = (15.0, 13.5);

#[derive(PartialEq)]
pub struct CardMark {
    card: Card,
    state: CardState,
    /// The lag of each partition that its brokers lead, from 0 to 1. These bars replace that of the load.
    partitions: Vec<f32>,
}

impl CardMark {
    pub fn new(card: &Card, cluster: &ClusterLayout, now: &ClusterNow, cut_off: &[u16]) -> CardMark {
        CardMark {
            state: CardState::of(card, cluster, &now.nodes, cut_off),
            partitions: now.partitions.iter().filter_map(|partition| partition.lag_at(&card.nodes)).collect(),
            card: card.clone(),
        }
    }

    pub fn class(&self) -> &'static str {
        match self.state.tone {
            Tone::Calm => "named",
            Tone::Watch => "named tone-watch",
            Tone::Bad => "named tone-bad",
        }
    }

    /// A card of several nodes is described by its own words, and not by those of its first node.
    pub fn describe(&self, view: &mut NodeView) {
        if self.card.icon == Kind::Users && !self.state.words.is_empty() {
            view.description = format!("{}, {}", view.description, self.state.words);
        } else if self.card.icon != Kind::Users && self.card.nodes.len() > 1 {
            view.description = format!("{}, {}", self.card.title, self.state.words);
            view.arc_steps = None;
        }
    }

    /// The origin is the card's middle.
    pub fn draw(&self, view: &NodeView) -> Html {
        let CardMark { card, state, .. } = self;
        let (width, height) = (card.rect.width, card.rect.height);
        let shape = |class: &'static str, (x, y): (f32, f32), grown: f32| {
            html! {
                <rect {class} x={(x - grown).to_string()} y={(y - grown).to_string()} rx={(CORNER + grown).to_string()}
                    width={(width + 2.0 * grown).to_string()} height={(height + 2.0 * grown).to_string()} />
            }
        };
        let line = |(number, line): (usize, &String)| {
            let y = TITLE_BASELINE + 1.0 + LINE_HEIGHT * (number + 1) as f32;
            html! { <text class="card-state" x={TEXT_INSET.to_string()} y={y.to_string()}>{ line.clone() }</text> }
        };
        html! {
            <g transform={format!("translate({:.1},{:.1})", -width / 2.0, -height / 2.0)}>
                if card.nodes.len() > 1 && card.icon != Kind::Users { { shape("behind", (3.0, -3.0), 0.0) } }
                { shape("body", (0.0, 0.0), 0.0) }{ shape("tint", (0.0, 0.0), 0.0) }
                { shape("rim", (0.0, 0.0), 0.0) }{ shape("halo", (0.0, 0.0), 3.0) }
                <g transform={format!("translate({},{})", ICON.0, ICON.1)}>
                    if state.has_crown {
                        <path class="crown" d={CROWN} />
                    } else {
                        <path class="part-icon" transform="scale(0.62)translate(-15,-12)" d={card.icon.spec().icon} />
                    }
                    { arc(view, 3.5) }
                    if view.is_doubted { <path class="doubt" d="M-9 -9L9 9M-9 9L9 -9" /> }
                </g>
                <text class="card-title" x={TITLE_INSET.to_string()} y={TITLE_BASELINE.to_string()}>{ card.title.clone() }</text>
                { for state.lines.iter().enumerate().map(line) }
                { self.bars(view) }
                { for sign_of(state.condition).map(|sign| sign.badge((width - 1.0, 1.0), 0.9)) }
            </g>
        }
    }

    fn bars(&self, view: &NodeView) -> Html {
        let load = [f32::from(view.load_steps) / LOAD_STEPS];
        let shares = match self.partitions.as_slice() {
            [] if view.load_steps > 0 && view.is_up => &load,
            partitions => partitions,
        };
        let step = (self.card.rect.width - 2.0 * TEXT_INSET + 2.0) / shares.len().max(1) as f32;
        let y = self.card.rect.height - BAR_HEIGHT - 2.5;
        let bar = |class: &'static str, number: usize, share: f32| {
            let (x, width) = (TEXT_INSET + step * number as f32, (step - 2.0).max(0.5) * share);
            html! { <rect {class} x={x.to_string()} y={y.to_string()} width={width.to_string()} height={BAR_HEIGHT.to_string()} rx="1.5" /> }
        };
        shares
            .iter()
            .enumerate()
            .flat_map(|(number, share)| [bar("room", number, 1.0), bar("load", number, *share)])
            .collect()
    }
}
