//! The card of a node or part: an icon or crown, a title, a status, and a bar for the resource that the
//! status names.

use super::curve::sine_and_cosine;
use super::node_words::describe;
use crate::markup::render;
use crate::view::View;
use faultline_page_state::run::ClusterNow;
use faultline_picture::marks::ICON;
use faultline_picture::{Card, CardState, Form, TEXT_INSET, describe_part};
use faultline_words::frame::{ArcKind, ClusterLayout, NodeFrame};
use std::f32::consts::TAU;
use web_sys::{KeyboardEvent, MouseEvent};
use yew::prelude::*;

const BAR_HEIGHT: f32 = 3.0;
/// Number of steps in the arc that shows a node's timer. Quantising avoids re-rendering a node that would
/// look the same.
const ARC_STEPS: f32 = 24.0;
/// Spacing of the dots that show a queue, in pixels.
const DOTS_APART: f32 = 6.0;

/// The properties that make a node's box in the diagram an interactive button.
#[derive(PartialEq)]
pub struct CardButton {
    pub id: AttrValue,
    /// Whether this is the picture's single tab stop. The arrow keys move on from there.
    pub is_tab_stop: bool,
    pub on_open: Callback<()>,
    pub on_key: Callback<KeyboardEvent>,
}

#[derive(PartialEq)]
pub struct CardMark {
    card: Card,
    state: CardState,
    description: String,
    /// The progress, from 0 to 1, of a health check, suspicion or checkpoint timer.
    timer: Option<(f32, ArcKind)>,
    /// The consumer lag, from 0 to 1, of each log partition led by the brokers in this box.
    partitions: Vec<f32>,
    pub is_selected: bool,
    /// Whether the node being inspected believes that this node is dead.
    pub is_doubted: bool,
    pub opening: Option<CardButton>,
}

impl CardMark {
    pub fn new(
        card: &Card,
        cluster: &ClusterLayout,
        zones: &[String],
        now: &ClusterNow,
        cut_off: &[u16],
    ) -> CardMark {
        let part = card.part.filter(|_| matches!(card.form, Form::Part | Form::OpenPart));
        let state =
            CardState::of_any(card, cluster, &now.parts, &now.nodes, cut_off).with_key(card, &now.key);
        let frames = || card.nodes.iter().filter_map(|node| now.nodes.get(usize::from(*node)));
        let only: Option<&NodeFrame> = frames().next().filter(|_| card.nodes.len() == 1 && part.is_none());
        let timer = only
            .and_then(|node| node.arc)
            .map(|(share, kind)| ((share.min(1.0) * ARC_STEPS).round() / ARC_STEPS, kind));
        let lags = now.partitions.iter().filter_map(|partition| partition.lag_at(&card.nodes));
        CardMark {
            description: match part {
                Some(part) => describe_part(cluster, &cluster.parts[part], &now.parts),
                None => describe(card, &state, cluster, &now.nodes, zones),
            },
            timer: timer.filter(|(share, _)| *share > 0.0),
            partitions: lags.filter(|_| card.form == Form::Nodes).collect(),
            card: card.clone(),
            state,
            is_selected: false,
            is_doubted: false,
            opening: None,
        }
    }

    /// Renders what only a running card has: its timer, its load and its badge.
    fn live_marks(&self) -> Html {
        let is_disc = matches!(self.card.form, Form::Disc { .. });
        let half = self.card.rect.width / 2.0;
        let ((x, y), radius) = if is_disc { ((half, half), half + 2.5) } else { (ICON, 9.0) };
        html! {
            <>
                <g transform={format!("translate({x:.1},{y:.1})")}>{ self.timer(radius) }</g>
                if !is_disc { { self.foot() } }
                { for self.card.badge(&self.state).map(render) }
            </>
        }
    }

    /// Renders a node's timer as an arc. A full circle means that the node is declared dead, or that a worker
    /// checkpoints.
    fn timer(&self, radius: f32) -> Html {
        let arc = self.timer.map(|(share, kind)| {
            let (sine, cosine) = sine_and_cosine(share.min(0.999) * TAU);
            let (is_long, x, y) = (u8::from(share > 0.5), radius * sine, -radius * cosine);
            let is_far = share > 0.6 && kind != ArcKind::Checkpoint;
            let class = classes!("arc", (kind == ArcKind::HealthCheck).then_some("health"), is_far.then_some("far"));
            html! { <path {class} d={format!("M0 {:.1}A{radius} {radius} 0 {is_long} 1 {x:.1} {y:.1}", -radius)} /> }
        });
        html! { <>{ arc }if self.is_doubted { <path class="doubt" d="M-9 -9L9 9M-9 9L9 -9" /> }</> }
    }

    /// Renders the bottom of a node's box: its backlog as dots on a log scale (base 1.5), or else its load
    /// bars.
    fn foot(&self) -> Html {
        let head = self.card.head();
        let (room, y) = (head.width - 2.0 * TEXT_INSET + 2.0, head.height - BAR_HEIGHT - 2.5);
        if self.state.waiting > 0 {
            let dots =
                (libm::logf(self.state.waiting as f32) / libm::logf(1.5)).min(room / DOTS_APART) as u16;
            let dot = |dot: u16| {
                let x = TEXT_INSET + 2.0 + DOTS_APART * f32::from(dot);
                html! { <circle cx={x.to_string()} cy={(y + 1.0).to_string()} r="2.2" /> }
            };
            return html! { <g class="queue">{ for (0..dots).map(dot) }</g> };
        }
        let shares = if self.partitions.is_empty() { self.state.bar.as_slice() } else { &self.partitions };
        let step = room / shares.len().max(1) as f32;
        let bar = |class: &'static str, number: usize, share: f32| {
            let (x, width) = (TEXT_INSET + step * number as f32, (step - 2.0).max(0.5) * share);
            html! { <rect {class} x={x.to_string()} y={y.to_string()} width={width.to_string()} height={BAR_HEIGHT.to_string()} rx="1.5" /> }
        };
        let bars = shares
            .iter()
            .enumerate()
            .flat_map(|(number, share)| [bar("room", number, 1.0), bar("load", number, *share)]);
        html! { <g class={(!self.partitions.is_empty()).then_some("partitions")}>{ for bars }</g> }
    }
}

impl View for CardMark {
    fn view(&self) -> Html {
        let (card, is_twin) = (&self.card, self.card.form == Form::Disc { is_twin: true });
        let onclick = self.opening.as_ref().map(|opening| {
            opening.on_open.reform(|event: MouseEvent| {
                event.stop_propagation();
                event.prevent_default();
            })
        });
        // A twin disc is not a button, since its node has its own card.
        let button = self.opening.as_ref().filter(|_| !is_twin);
        html! {
            <g id={self.opening.as_ref().map(|opening| opening.id.clone())} class={classes!(card.classes(&self.state), self.is_selected.then_some("selected"))}
                role={if button.is_some() { "button" } else { "img" }} aria-hidden={is_twin.then_some("true")}
                tabindex={button.map(|button| if button.is_tab_stop { "0" } else { "-1" })} aria-haspopup={button.map(|_| "dialog")}
                transform={format!("translate({:.1},{:.1})", card.rect.x, card.rect.y)}
                onclick={onclick.clone()} oncontextmenu={onclick} onkeydown={button.map(|button| button.on_key.clone())}>
                <title>{ self.description.clone() }</title>
                { render(card.surface()) }
                if self.opening.is_some() { { render(card.outline("halo", 3.0)) } }
                { render(card.face(&self.state)) }
                { self.live_marks() }
            </g>
        }
    }
}
