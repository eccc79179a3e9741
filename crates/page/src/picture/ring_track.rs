//! The ring: who owns how much of the keys, and within it where the tokens of each owner lie.

use super::curve::sine_and_cosine;
use super::ring_scene::share;
use super::scene::{Mark, Scene, Track};
use faultline_session::frame::ClusterLayout;
use std::f32::consts::TAU;
use std::fmt::Write;
use yew::prelude::*;

/// Shades that tell neighbours on the ring apart.
const SHADES: usize = 6;
/// Arcs shorter than this, in pixels, are not drawn one by one.
const ARC_LENGTH_MIN: f32 = 1.2;
/// From one owner's arc to the next, in pixels.
const APART: f32 = 5.0;
/// From the track to the ring of tokens within it, in pixels.
const TOKENS_INSET: f32 = 11.0;

/// Each node's arc in its shade, with its share in the node; the tokens of the selected node stand out.
pub fn ring_track(scene: &Scene, cluster: &ClusterLayout, selected: Option<u16>) -> Html {
    let Some(track) = scene.track else { return Html::default() };
    let inner = Track { radius: track.radius - TOKENS_INSET, ..track };
    let owners = || {
        scene
            .marks
            .iter()
            .filter_map(|mark| Some((mark, cluster.nodes.get(usize::from(*mark.nodes.first()?))?)))
    };
    let middle =
        |mark: &Mark| libm::atan2f(mark.at.y - track.centre.y, mark.at.x - track.centre.x) / TAU + 0.25;
    let arcs = owners().filter(|(_, node)| !node.arcs.is_empty()).enumerate().map(|(place, (mark, node))| {
        let length = share(node) - APART / (TAU * track.radius);
        let class = classes!(
            format!("shade-{}", place % SHADES),
            (selected == mark.nodes.first().copied()).then_some("own")
        );
        html! {
            <g {class}>
                <path class="arcs" d={arcs_path(track, &[(middle(mark) - length / 2.0, length)])} />
                <path class="tokens" d={arcs_path(inner, &node.arcs)} />
            </g>
        }
    });
    html! { <g class="track">{ for arcs }</g> }
}

fn arcs_path(track: Track, arcs: &[(f32, f32)]) -> String {
    let mut path = String::new();
    let point = |share: f32| {
        let (sine, cosine) = sine_and_cosine(TAU * (share - 0.25));
        (track.centre.x + track.radius * cosine, track.centre.y + track.radius * sine)
    };
    for (start, length) in arcs {
        if length * TAU * track.radius < ARC_LENGTH_MIN {
            continue;
        }
        // A whole circle has no two ends to draw between.
        let length = length.min(0.9999);
        let ((x1, y1), (x2, y2)) = (point(*start), point(start + length));
        // Writing to a string can't fail.
        let _ = write!(
            path,
            "M{x1:.1} {y1:.1}A{r:.1} {r:.1} 0 {} 1 {x2:.1} {y2:.1}",
            u8::from(length > 0.5),
            r = track.radius
        );
    }
    path
}
