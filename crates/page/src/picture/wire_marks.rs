//! Draws the wires between cards. A wire of a drawn design has a label, and a width that shows its traffic.

use super::cut::Cut;
use crate::markup::render;
use crate::view::View;
use faultline_page_state::shared::Shared;
use faultline_picture::{Cards, Wire, WireUse, marks};
use faultline_texts::text;
use faultline_words::conditions::rounded;
use faultline_words::frame::{ClusterLayout, Layout, WireFrame};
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
        let is_severed = self.cuts.iter().any(|cut| cut.marks.severed.contains(&number));
        if !matches!(wire.use_for, WireUse::Drawn { .. }) {
            return render(marks::wire(wire, None, None).class_if(is_severed, "severed"));
        }
        let (from, to) = (&cluster.parts[wire.ends.0], &cluster.parts[wire.ends.1]);
        let now = self.wires.iter().find(|wire| wire.from == from.key && wire.to == to.key);
        let rate = now.map(|now| text!("board.a-second", count = brief(now.per_second)));
        let width = WIDTH_OF_TENFOLD * libm::log10f(now.map_or(0.0, |now| now.per_second) + 1.0);
        let drawn = marks::wire(wire, Some(width.round()), rate.as_ref());
        render(
            drawn
                .class_if(now.is_some_and(|now| now.is_troubled), "troubled")
                .class_if(is_severed, "severed"),
        )
    }
}

/// Formats a rate in at most four characters, which is the space that the layout reserves.
fn brief(rate: f32) -> String {
    if rate < 9_950.0 { rounded(rate) } else { format!("{}k", rounded(rate / 1e3)) }
}
