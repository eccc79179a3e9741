//! Draws the wires between cards. A wire of a drawn design has a label, and a width that shows its traffic.

use super::curve::{Curve, Point};
use super::cut::Cut;
use crate::markup::render;
use crate::shared::Shared;
use crate::view::View;
use faultline_picture::marks::wire_label;
use faultline_picture::{Cards, Wire, WireUse};
use faultline_session::conditions::rounded;
use faultline_session::frame::{ClusterLayout, Layout, WireFrame};
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

/// Extra width of a wire per tenfold increase in traffic, in pixels.
const WIDTH_OF_TENFOLD: f32 = 3.0;

#[derive(PartialEq)]
pub struct WireMarks {
    pub layout: Shared<Layout>,
    pub cluster: u8,
    pub picture: Shared<Cards>,
    pub cuts: Rc<Vec<Cut>>,
    /// The traffic on each connection between components. Empty unless the diagram shows components rather
    /// than individual nodes.
    pub wires: Rc<Vec<WireFrame>>,
}

impl View for WireMarks {
    fn view(&self) -> Html {
        let Some(cluster) = self.layout.clusters.get(usize::from(self.cluster)) else {
            return Html::default();
        };
        let wires = self.picture.wires.iter().enumerate();
        html! { <g class="wires">{ for wires.map(|(number, wire)| self.wire(cluster, number, wire)) }</g> }
    }
}

impl WireMarks {
    fn wire(&self, cluster: &ClusterLayout, number: usize, wire: &Wire) -> Html {
        let curve = Curve::through(wire.path.iter().copied());
        let severed = self.cuts.iter().any(|cut| cut.marks.severed.contains(&number)).then_some("severed");
        let line = html! { <path class="line" d={curve.path()} /> };
        let is_later = match wire.use_for {
            WireUse::Drawn { is_later } => is_later,
            WireUse::Calls => {
                return html! { <g class={classes!("card-wire", severed)}>{ line }{ arrow(&curve, 0.7) }</g> };
            }
            WireUse::Replication => {
                return html! { <g class={classes!("card-wire", "later", severed)}>{ line }</g> };
            }
            WireUse::Gossip => {
                return html! { <g class={classes!("card-wire", "gossip", severed)}>{ line }</g> };
            }
        };
        let (from, to) = (&cluster.parts[wire.ends.0], &cluster.parts[wire.ends.1]);
        let now = self.wires.iter().find(|wire| wire.from == from.key && wire.to == to.key);
        let rate = now.map(|now| text!("board.a-second", count = brief(now.per_second)));
        let width = WIDTH_OF_TENFOLD * libm::log10f(now.map_or(0.0, |now| now.per_second) + 1.0);
        let label = wire.label.iter().map(|label| render(wire_label(label, rate.as_ref())));
        let troubled = now.is_some_and(|wire| wire.is_troubled).then_some("troubled");
        html! {
            <g class={classes!("wire", troubled, is_later.then_some("later"), severed)}>
                <path class="traffic" d={curve.path()} stroke-width={width.round().to_string()} />
                { line }{ arrow(&curve, 1.0) }{ for label }
            </g>
        }
    }
}

fn arrow(curve: &Curve, scale: f32) -> Html {
    let (tip, before) = (curve.at(1.0), curve.at((1.0 - 4.0 / curve.length().max(4.0)).max(0.0)));
    let Point { x, y } = before.towards(tip);
    let (x, y) = (x * scale, y * scale);
    let transform = format!("matrix({x:.3},{y:.3},{:.3},{x:.3},{:.1},{:.1})", -y, tip.x, tip.y);
    html! { <path class="arrow" d="M0 0L-9 -4.5V4.5Z" {transform} /> }
}

/// Formats a rate in at most four characters, which is the space that the layout reserves.
fn brief(rate: f32) -> String {
    if rate < 9_950.0 { rounded(rate) } else { format!("{}k", rounded(rate / 1e3)) }
}
