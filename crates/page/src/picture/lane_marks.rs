//! What lies behind and between named cards: lanes, wires and cuts.

use super::curve::{Curve, Point};
use super::cut::Cut;
use super::scene::Scene;
use crate::shared::Shared;
use crate::view::View;
use faultline_picture::{CutMarks, Lane, MARK_RADIUS, Rect, Wire, WireUse};
use std::rc::Rc;
use yew::prelude::*;

/// The width of one tooth of a cut's line.
const TOOTH: f32 = 16.0;

#[derive(PartialEq)]
pub struct LaneMarks {
    pub scene: Shared<Scene>,
    pub cuts: Rc<Vec<Cut>>,
}

impl View for LaneMarks {
    fn view(&self) -> Html {
        let Some(picture) = &self.scene.cards else { return Html::default() };
        let is_severed = |wire: usize| {
            self.cuts.iter().flat_map(|cut| &cut.marks).any(|marks| marks.severed.contains(&wire))
        };
        html! {
            <g aria-hidden="true">
                { for picture.lanes.iter().map(lane) }
                { for picture.wires.iter().enumerate().map(|(index, own)| wire(own, is_severed(index))) }
            </g>
        }
    }
}

fn rounded(rect: Rect, corner: f32) -> Html {
    html! {
        <rect x={rect.x.to_string()} y={rect.y.to_string()} width={rect.width.to_string()} height={rect.height.to_string()} rx={corner.to_string()} />
    }
}

fn lane(lane: &Lane) -> Html {
    html! {
        <g class="lane">
            { rounded(lane.rect, 10.0) }
            <text x={lane.label.x.to_string()} y={(lane.label.bottom() - 2.0).to_string()}>{ lane.name.clone() }</text>
        </g>
    }
}

fn wire(wire: &Wire, is_severed: bool) -> Html {
    let kind = match wire.use_for {
        WireUse::Calls => None,
        WireUse::Replication => Some("replication"),
        WireUse::Gossip => Some("gossip"),
    };
    let arrow = wire.path.last_chunk().filter(|_| kind.is_none()).map(|[before, end]| {
        // A wire meets a card at a right angle.
        let way = if before.0 == end.0 {
            (0.0, (end.1 - before.1).signum())
        } else {
            ((end.0 - before.0).signum(), 0.0)
        };
        let base = Point::from(*end).plus(-6.0 * way.0, -6.0 * way.1);
        let [left, right] = [3.5, -3.5].map(|by| base.plus(by * way.1, by * way.0));
        html! { <path class="arrow" d={Curve::through([*end, left.into(), right.into()]).path()} /> }
    });
    html! {
        <g class={classes!("card-wire", kind, is_severed.then_some("severed"))}>
            <path d={Curve::through(wire.path.iter().copied()).path()} />{ arrow }
        </g>
    }
}

pub fn cut_among_cards(marks: &CutMarks, width: f32) -> Html {
    let border = |y: &f32| {
        let teeth = format!("l{0} -6l{0} 6", TOOTH / 2.0).repeat(((width - 8.0) / TOOTH) as usize);
        html! { <path class="border" d={format!("M4 {:.1}{teeth}", y + 3.0)} /> }
    };
    let cross = |(x, y): &(f32, f32)| {
        html! {
            <g class="cross" transform={format!("translate({x:.1},{y:.1})")}>
                <circle r={MARK_RADIUS.to_string()} /><path d="M-2.6 -2.6L2.6 2.6M2.6 -2.6L-2.6 2.6" />
            </g>
        }
    };
    html! {
        <g class="cut" aria-hidden="true">
            { for marks.lines.iter().map(border) }
            { for marks.crosses.iter().map(cross) }
            if let Some((rect, name)) = marks.label {
                { rounded(rect, rect.height / 2.0) }
                <text class="cut-name" x={rect.centre().0.to_string()} y={(rect.centre().1 + 4.0).to_string()}>{ name }</text>
            }
        </g>
    }
}
