//! Lays out the cards of a design's nodes, in a horizontal lane for each zone or region if the lanes fit.

use crate::folding::{self, Fold};
use crate::{Cards, TEXT_SIZE, grid, lettering, rows, shows_nodes, wires};
use faultline_board::layout::Pair;
use faultline_session::frame::{ClusterLayout, Layout};
use faultline_texts::text;

/// Lays out a diagram of one design's individual nodes. Either all designs of a run get horizontal bands for
/// zones, of the same heights, or none does.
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
    // Lanes also justify a taller picture.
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

/// How many pixels taller a diagram becomes per attempt to fit the bands for zones, and the maximum number of
/// attempts.
const GROWTH: f32 = 50.0;
const GROWTHS_MAX: u8 = 8;
/// The radius of a card's badge in pixels. A zone's label leaves this much space for the badge of the card
/// below it.
const BADGE_RADIUS: f32 = 9.0;

/// Returns the name and the zones of each region or zone that could be drawn as a horizontal band.
fn places(layout: &Layout) -> Vec<(String, Vec<u8>)> {
    let region = |(name, zones): &(String, Vec<u8>)| {
        (folding::capitalised(faultline_texts::name(name)), zones.clone())
    };
    let zone = |(index, zone): (u8, &String)| (text!("picture.zone", zone), vec![index]);
    match layout.regions.len() {
        0 | 1 => (0..).zip(&layout.zones).map(zone).collect(),
        _ => layout.regions.iter().map(region).collect(),
    }
}

/// Lays out a design's nodes without bands for zones. If not even one card for each part fits, the diagram
/// becomes taller than requested.
fn without_lanes(cluster: &ClusterLayout, (width, height): Pair) -> Cards {
    let fitting = Fold::ALL.iter().find_map(|fold| {
        let groups = folding::fold(cluster, *fold, &[]);
        let sideways = grid::place(&groups, 1, (width, height));
        // Where several tiers share columns, their wires merge.
        let tiers = groups.chunk_by(|one, other| one.tier == other.tier).count();
        let columns = sideways.iter().flat_map(|picture| &picture.cards).filter_map(|card| card.column).max();
        let is_tangled = columns.unwrap_or(0) + 2 < tiers;
        // Rows justify a slightly taller picture, if this much would be shown anyway.
        let heights = [height].into_iter().chain(sideways.as_ref().map(|_| height + GROWTH));
        heights
            .filter(|_| is_tangled)
            .find_map(|height| rows::place(cluster, &groups, (width, height)))
            .or(sideways)
    });
    fitting.unwrap_or_else(|| grid::stack(&folding::fold(cluster, Fold::Parts, &[]), (width, height)))
}
