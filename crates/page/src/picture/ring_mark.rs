//! Draws a hash ring: each node's ranges in its colour, the ranges being moved, and sample keys with their
//! owners.

use super::card_mark::colour_class;
use faultline_picture::{Ring, RingKey, RingRange, TRACK_WIDTH};
use faultline_texts::text;
use yew::prelude::*;

/// How far outside the hash ring's centre line the key ranges being moved are drawn, in pixels.
const MOVING_DISTANCE: f32 = TRACK_WIDTH / 2.0 + 3.5;

/// Renders a hash ring, highlighting the selected node's ranges.
pub fn ring_mark(ring: &Ring, selected: Option<u16>) -> Html {
    let is_other = |range: &RingRange| {
        selected.is_some_and(|node| node != range.node && ring.ranges.iter().any(|range| range.node == node))
    };
    let range = |range: &RingRange| {
        html! {
            <g class={classes!(colour_class(range.colour), is_other(range).then_some("other"))}>
                <path class="owned" stroke-width={TRACK_WIDTH.to_string()} d={ring.arcs(ring.radius, &range.owned)} />
                if !range.moving.is_empty() {
                    <path class="moving" d={ring.arcs(ring.radius + MOVING_DISTANCE, &range.moving)} />
                }
            </g>
        }
    };
    html! { <g class="ring">{ for ring.ranges.iter().map(range) }{ for ring.keys.iter().map(key) }</g> }
}

fn key(RingKey { at, label, lines: [name, owner], .. }: &RingKey) -> Html {
    let (x, y) = label.centre();
    let edge = (at.0.clamp(label.x, label.right()), at.1.clamp(label.y, label.bottom()));
    html! {
        <g class="key" role="img" aria-label={text!("picture.key", key = name, owner)}>
            <path d={format!("M{:.1} {:.1}L{:.1} {:.1}", at.0, at.1, edge.0, edge.1)} />
            <circle cx={at.0.to_string()} cy={at.1.to_string()} r="4" />
            <text class="card-title" x={x.to_string()} y={(y - 2.5).to_string()}>{ name.clone() }</text>
            <text x={x.to_string()} y={(y + 11.0).to_string()}>{ owner.clone() }</text>
        </g>
    }
}
