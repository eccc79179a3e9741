//! The frame of each region, round the parts that stand in it.

use faultline_board::layout::{Pair, Placed};
use faultline_session::frame::ClusterLayout;
use faultline_texts::text;
use yew::prelude::*;

/// From a box to its frame, and more above it for the name.
const MARGIN: f32 = 6.0;
const NAME: f32 = 12.0;

pub fn region_marks(cluster: &ClusterLayout, boxes: &[Placed]) -> Html {
    let corners = |Placed { at, size }: &Placed| {
        ((at.0 - size.0 / 2.0, at.1 - size.1 / 2.0), (at.0 + size.0 / 2.0, at.1 + size.1 / 2.0))
    };
    let join = |one: (Pair, Pair), other: (Pair, Pair)| {
        ((one.0.0.min(other.0.0), one.0.1.min(other.0.1)), (one.1.0.max(other.1.0), one.1.1.max(other.1.1)))
    };
    let region = |(number, (name, parts)): (usize, &(String, Vec<u8>))| {
        let own: Vec<(Pair, Pair)> =
            parts.iter().filter_map(|part| boxes.get(usize::from(*part))).map(corners).collect();
        let Some(all) = own.iter().copied().reduce(join) else { return Html::default() };
        let is_within = |at: Pair| (all.0.0..all.1.0).contains(&at.0) && (all.0.1..all.1.1).contains(&at.1);
        // One frame would claim a part of another region, so each part gets its own.
        let has_stranger =
            (0..).zip(boxes).any(|(part, place)| !parts.contains(&part) && is_within(place.at));
        let frame = |((left, top), (right, bottom)): (Pair, Pair)| {
            let (x, y) = (left - MARGIN, (top - MARGIN - NAME).max(0.0));
            html! {
                <>
                    <rect x={x.to_string()} y={y.to_string()} width={(right + MARGIN - x).to_string()} height={(bottom + MARGIN - y).to_string()} rx="14" />
                    <text x={(x + 10.0 + 70.0 * (number % 2 * usize::from(has_stranger)) as f32).to_string()} y={(y + NAME - 1.0).to_string()}>{ text!("said.fault.region", region = name) }</text>
                </>
            }
        };
        html! { <g class="region">{ for if has_stranger { own } else { vec![all] }.into_iter().map(frame) }</g> }
    };
    cluster.regions.iter().enumerate().map(region).collect()
}
