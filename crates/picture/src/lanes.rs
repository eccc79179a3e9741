//! The cards of a design's nodes, in a lane for each zone or region where those fit.

use crate::folding::{self, Fold};
use crate::{Cards, TEXT_SIZE, grid, lettering, shows_nodes, wires};
use faultline_board::layout::Pair;
use faultline_session::frame::{ClusterLayout, Layout};
use faultline_texts::text;

/// The designs of a run have lanes together or not at all, and their lanes have the same heights.
pub(crate) fn picture(layout: &Layout, own: &ClusterLayout, size: Pair) -> Cards {
    let all = || layout.clusters.iter().filter(|other| shows_nodes(layout, other));
    let mut places = places(layout);
    places.retain(|(_, zones)| {
        all().any(|cluster| cluster.nodes.iter().any(|node| zones.contains(&node.zone)))
    });
    let (names, zones): (Vec<String>, Vec<Vec<u8>>) = places.into_iter().unzip();
    // Lanes are worth folding for only if the run is about zones.
    let folds = if layout.is_about_zones { &Fold::ALL[..] } else { &Fold::ALL[..1] };
    let in_lanes = |cluster: &ClusterLayout, size: Pair| {
        folds.iter().find_map(|fold| grid::place(&folding::fold(cluster, *fold, &zones), zones.len(), size))
    };
    // They are worth some more height too.
    let growths = if layout.is_about_zones { 0..=GROWTHS_MAX } else { 0..=0 };
    let mut sizes = growths.map(|growths| (size.0, size.1 + GROWTH * f32::from(growths)));
    let fitting =
        sizes.find(|size| zones.len() > 1 && all().all(|cluster| in_lanes(cluster, *size).is_some()));
    let mut picture =
        fitting.and_then(|size| in_lanes(own, size)).unwrap_or_else(|| without_lanes(own, size));
    for (lane, name) in picture.lanes.iter_mut().zip(names) {
        lane.name = lettering::shortened(&name, lane.label.width - BADGE_RADIUS, TEXT_SIZE);
        lane.label.width = lettering::width_of(&lane.name, TEXT_SIZE);
    }
    picture.wires = wires::wires(&picture, own);
    picture
}

/// The steps in which a picture grows so that lanes fit, and their number.
const GROWTH: f32 = 50.0;
const GROWTHS_MAX: u8 = 8;
/// The name of a lane leaves room for the badge of the card below it.
const BADGE_RADIUS: f32 = 9.0;

/// The name and the zones of each possible lane.
fn places(layout: &Layout) -> Vec<(String, Vec<u8>)> {
    let region = |(name, zones): &(String, Vec<u8>)| (folding::capitalised(name), zones.clone());
    let zone = |(index, zone): (u8, &String)| (text!("picture.zone", zone), vec![index]);
    match layout.regions.len() {
        0 | 1 => (0..).zip(&layout.zones).map(zone).collect(),
        _ => layout.regions.iter().map(region).collect(),
    }
}

/// If not even one card for each part fits, the picture is made higher than was asked for.
fn without_lanes(cluster: &ClusterLayout, (width, height): Pair) -> Cards {
    let fitting = Fold::ALL
        .iter()
        .find_map(|fold| grid::place(&folding::fold(cluster, *fold, &[]), 1, (width, height)));
    fitting.unwrap_or_else(|| grid::stack(&folding::fold(cluster, Fold::Parts, &[]), (width, height)))
}
