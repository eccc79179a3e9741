//! The wires of a design: each with its arrowhead, its label and a width by its traffic, and the requests that wait at their ends.

use super::board_scene::{Plan, Wire};
use super::curve::Point;
use super::scene::Scene;
use crate::number;
use crate::shared::Shared;
use crate::view::View;
use faultline_board::layout::{Pair, Placed};
use faultline_board::routes::label_place;
use faultline_picture::lettering::{LABEL_SIZE, width_of};
use faultline_scenario::meaning::Meaning;
use faultline_session::conditions::rounded;
use faultline_session::frame::{ClusterLayout, Layout, PartFrame, WireFrame};
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

/// A wire is this much wider for each tenfold of its traffic, in pixels.
const WIDTH_OF_TENFOLD: f32 = 3.4;
/// How far signs and numbers stand out from a box.
const SIGNS: f32 = 9.0;
const LINE: f32 = 13.0;
const LABEL_CHARS: usize = 10;
/// Room that a rate is given, whatever it is now: a label must not jump when its number changes.
const RATE: &str = "0,000/s";
/// The dots of a queue: from one to the next, and how many columns and rows there are at most.
const DOTS_APART: f32 = 7.5;
const DOTS: (u32, u32) = (6, 3);

#[derive(PartialEq)]
pub struct WireMarks {
    pub layout: Shared<Layout>,
    pub cluster: u8,
    pub scene: Shared<Scene>,
    pub wires: Rc<Vec<WireFrame>>,
    pub parts: Rc<Vec<PartFrame>>,
}

impl View for WireMarks {
    fn view(&self) -> Html {
        let Some(cluster) = self.layout.clusters.get(usize::from(self.cluster)) else {
            return Html::default();
        };
        let (plan, frame) = (&self.scene.plan, (self.scene.width, self.scene.height));
        let mut taken = plan.boxes.clone();
        let queues: Html =
            (0..plan.boxes.len()).filter_map(|part| self.queue(cluster, plan, part, &mut taken)).collect();
        // Labels also keep off the signs round a box, and off other wires.
        taken.extend(plan.boxes.iter().map(|place| Placed {
            size: (place.size.0 + 2.0 * SIGNS, place.size.1 + 2.0 * SIGNS),
            ..*place
        }));
        let along = |wire: &Wire| {
            (1..12_u8)
                .map(|step| Placed { at: wire.curve.at(f32::from(step) / 12.0).into(), size: (10.0, 6.0) })
                .collect::<Vec<_>>()
        };
        taken.extend(plan.wires.iter().flat_map(along));
        let wires: Html =
            (0..plan.wires.len()).map(|wire| self.wire(cluster, wire, &mut taken, frame)).collect();
        html! { <g class="wires">{ wires }{ queues }</g> }
    }
}

impl WireMarks {
    fn wire(&self, cluster: &ClusterLayout, number: usize, taken: &mut Vec<Placed>, frame: Pair) -> Html {
        let (Wire { curve, .. }, (from, to)) = (&self.scene.plan.wires[number], cluster.wires[number]);
        let (from, to) = (&cluster.parts[usize::from(from)], &cluster.parts[usize::from(to)]);
        let now = self.wires.iter().find(|wire| wire.from == from.key && wire.to == to.key);
        let per_second = now.map_or(0.0, |wire| wire.per_second);
        let does = cluster.wire_meanings[number];
        let meaning = match (cluster.wire_data[number].as_str(), does, from.kind.as_str(), to.kind.as_str()) {
            ("", _, "event_log" | "queue", _) => text!("wire.delivers"),
            ("", None, "workers", "event_log" | "queue") => "",
            ("", None, _, "event_log") => text!("wire.publishes"),
            ("", None, "workers", _) => text!("wire.writes"),
            ("", Some(does), ..) if does != Meaning::Asks => does.words().0,
            (data, ..) => data,
        };
        let rate = now.map(|_| text!("board.a-second", count = rounded(per_second)));
        // A long label would lie under the boxes on both sides.
        let (first, second) =
            meaning.rsplit_once(' ').filter(|_| meaning.len() > LABEL_CHARS).unwrap_or((meaning, ""));
        let scope = cluster.wire_scopes[number].as_str();
        let lines: Vec<&str> = [first, second, scope]
            .into_iter()
            .chain(rate.as_deref())
            .filter(|line| !line.is_empty())
            .collect();
        let widest = [first, second, scope, RATE]
            .map(|line| width_of(line, LABEL_SIZE))
            .into_iter()
            .fold(0.0, f32::max);
        let size = (widest * 0.85, LINE * lines.len() as f32);
        let place = label_place(curve.points(), size, taken, frame);
        taken.push(place);
        let line = |(row, line): (usize, &&str)| {
            let y = place.at.1 - size.1 / 2.0 + LINE * (row as f32 + 0.78);
            html! { <text x={place.at.0.to_string()} y={y.to_string()}>{ line.to_string() }</text> }
        };
        let (tip, before) = (curve.at(1.0), curve.at((1.0 - 4.0 / curve.length().max(4.0)).max(0.0)));
        let way = before.towards(tip);
        let class = classes!(
            "wire",
            now.is_some_and(|wire| wire.is_troubled).then_some("troubled"),
            // Nobody waits for what goes this way.
            (["workers", "cache", "database", "event_log", "queue"].contains(&from.kind.as_str())
                && does != Some(Meaning::ReadsThrough))
            .then_some("later"),
        );
        html! {
            <g {class}>
                <path class="traffic" d={curve.path()} stroke-width={(WIDTH_OF_TENFOLD * libm::log10f(per_second + 1.0)).round().to_string()} />
                <path class="line" d={curve.path()} />
                <path class="arrow" d="M0 0L-10 -4.5V4.5Z" transform={format!("matrix({0:.3},{1:.3},{2:.3},{0:.3},{3:.1},{4:.1})", way.x, way.y, -way.y, tip.x, tip.y)} />
                { for lines.iter().enumerate().map(line) }
            </g>
        }
    }

    /// The requests that have piled up for a part, beside the last wire that leads there: one more dot for each half as many again.
    fn queue(
        &self,
        cluster: &ClusterLayout,
        plan: &Plan,
        part: usize,
        taken: &mut Vec<Placed>,
    ) -> Option<Html> {
        let waiting = self.parts.iter().find(|frame| frame.key == cluster.parts[part].key)?.waiting;
        let wire = plan.wires.iter().find(|wire| usize::from(wire.ends.1) == part).filter(|_| waiting > 0)?;
        let words = text!("part.waiting", count = number::count(waiting.into()));
        let size =
            (width_of(&words, LABEL_SIZE).max(DOTS_APART * DOTS.0 as f32), DOTS_APART * DOTS.1 as f32 + LINE);
        let (port, Placed { at, size: own }) = (wire.curve.at(1.0), plan.boxes[part]);
        // Before the part where there is room, else above or below it.
        let before = port.plus(-size.0 / 2.0 - 12.0, -size.1 / 2.0 - 9.0);
        let beside = |down: f32| {
            Point::new(
                at.0 - own.0 / 2.0 + size.0 / 2.0 + 14.0,
                at.1 + down * (own.1 / 2.0 + size.1 / 2.0 + 10.0),
            )
        };
        let is_free = |at: &Point| {
            let is_apart = |other: &Placed| {
                (at.x - other.at.0).abs() * 2.0 >= size.0 + other.size.0
                    || (at.y - other.at.1).abs() * 2.0 >= size.1 + other.size.1
            };
            at.y >= size.1 / 2.0 && taken.iter().all(is_apart)
        };
        let middle = [before, beside(-1.0), beside(1.0)].into_iter().find(is_free).unwrap_or(before);
        taken.push(Placed { at: middle.into(), size });
        let dots = ((libm::logf(waiting as f32) / libm::logf(1.5)) as u32).min(DOTS.0 * DOTS.1);
        let dot = |dot: u32| {
            let x = middle.x + DOTS_APART * (DOTS.0 as f32 / 2.0 - 0.5 - (dot / DOTS.1) as f32);
            let y = middle.y + size.1 / 2.0 - DOTS_APART * (0.5 + (dot % DOTS.1) as f32);
            html! { <circle cx={x.to_string()} cy={y.to_string()} r="2.9" /> }
        };
        Some(html! {
            <g class="queue">
                <text x={middle.x.to_string()} y={(middle.y - size.1 / 2.0 + 9.0).to_string()}>{ words }</text>
                { for (0..dots).map(dot) }
            </g>
        })
    }
}
