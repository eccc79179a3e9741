//! Lays out the cards of a design's nodes, in a horizontal lane for each zone or region if the lanes fit.

use crate::folding::{self, Fold};
use crate::store::{Detail, Store, note_height};
use crate::{Cards, TEXT_SIZE, grid, lettering, rows, shows_nodes, wires};
use faultline_board::layout::Pair;
use faultline_scenario::kind::Kind;
use faultline_scenario::names::{CLIENT, RING_NODE};
use faultline_texts::text;
use faultline_words::frame::{ClusterLayout, Layout};
use faultline_words::titles::capitalised;

/// Lays out a diagram of one design's individual nodes. Either all designs of a run get horizontal bands for
/// zones, of the same heights, or none does.
pub(crate) fn picture(layout: &Layout, own: &ClusterLayout, size: Pair, focus: &[u16]) -> Cards {
    let all = || layout.clusters.iter().filter(|other| shows_nodes(layout, other));
    let mut places = places(layout);
    places.retain(|(_, zones)| {
        all().any(|cluster| cluster.nodes.iter().any(|node| zones.contains(&node.zone)))
    });
    let (names, zones): (Vec<String>, Vec<Vec<u8>>) = places.into_iter().unzip();
    let has_note = all().any(|cluster| Store::of(cluster, &[]).is_some_and(|store| store.has_note()));
    let lanes = Lanes {
        zones: &zones,
        are_needed: layout.is_about_zones,
        note: if has_note { note_height(size.0) } else { 0.0 },
    };
    // Lanes justify a taller picture only if the run is about zones. Nor do they say much of rings alone.
    let is_ring = |cluster: &ClusterLayout| {
        cluster.nodes.iter().all(|node| [CLIENT, RING_NODE].contains(&node.role.as_str()))
    };
    let growths = if layout.is_about_zones { GROWTHS_MAX + 1 } else { u8::from(!all().all(is_ring)) };
    let mut sizes = (0..growths).map(|growths| (size.0, size.1 + GROWTH * f32::from(growths)));
    let fitting =
        sizes.find(|size| zones.len() > 1 && all().all(|cluster| lanes.place(cluster, *size, &[]).is_some()));
    let mut picture = fitting
        .and_then(|size| lanes.place(own, size, focus))
        .or_else(|| around_store(&Store::of(own, focus)?, size))
        .unwrap_or_else(|| without_store(own, size));
    let room = picture.lanes.first().map_or(0.0, |lane| lane.label.width - BADGE_RADIUS);
    // Two zones may differ only at the end of their names, so the word “Zone” gives way first.
    let are_bare =
        layout.regions.len() < 2 && names.iter().any(|name| lettering::width_of(name, TEXT_SIZE) > room);
    for ((lane, name), zones) in picture.lanes.iter_mut().zip(&names).zip(&zones) {
        let name = if are_bare { &layout.zones[usize::from(zones[0])] } else { name };
        lane.name = lettering::shortened(name, room, TEXT_SIZE);
        lane.label.width = lettering::width_of(&lane.name, TEXT_SIZE);
    }
    picture.wires = wires::wires(&picture, own);
    picture
}

struct Lanes<'z> {
    /// The zones of each lane.
    zones: &'z [Vec<u8>],
    /// Whether the run is about zones. Otherwise nothing is given up for lanes.
    are_needed: bool,
    /// The height that stays free below the lanes, for the sentence about the followed key.
    note: f32,
}

impl Lanes<'_> {
    fn place(&self, cluster: &ClusterLayout, size: Pair, focus: &[u16]) -> Option<Cards> {
        let (folds, details) =
            if self.are_needed { (&Fold::ALL[..], &DETAILS[..]) } else { (&Fold::ALL[..1], &DETAILS[..1]) };
        let store = Store::of(cluster, focus);
        let around = store.as_ref().and_then(|store| {
            let stores = [*store].into_iter().chain(store.with_uneven_lanes().filter(|_| self.are_needed));
            details.iter().find_map(|detail| {
                stores.clone().find_map(|store| store.place(self.zones, folds, *detail, size, self.note))
            })
        });
        match store {
            Some(store) if around.is_some() || store.is_plain() => {
                around.filter(|picture| self.are_needed || has_primaries_on_top(picture, cluster))
            }
            _ => {
                let room = (size.0, size.1 - self.note);
                let in_grid = |fold: &Fold| {
                    grid::place(&folding::fold(cluster, *fold, self.zones), self.zones.len(), room)
                };
                folds.iter().find_map(in_grid).map(|picture| Cards { size, ..picture })
            }
        }
    }
}

/// Whether each shard's first primary stands above its replicas.
fn has_primaries_on_top(picture: &Cards, cluster: &ClusterLayout) -> bool {
    let servers = || picture.cards.iter().filter(|card| card.is_in_shard && card.icon == Kind::Database);
    let mut primaries = servers().filter(|card| cluster.nodes[usize::from(card.nodes[0])].ordinal == 0);
    primaries.all(|primary| {
        servers().all(|other| other.column != primary.column || other.rect.y >= primary.rect.y)
    })
}

/// Lays out a design around its store, without lanes. Only a design that has nothing but its store grows for that.
fn around_store(store: &Store, (width, height): Pair) -> Option<Cards> {
    let note = if store.has_note() { note_height(width) } else { 0.0 };
    let at = |detail: Detail, growths: u8| {
        store.place(&[], &Fold::ALL, detail, (width, height + GROWTH / 2.0 * f32::from(growths)), note)
    };
    let growing = |detail: Detail, most: u8| {
        (0..=most).filter(|_| store.is_plain()).find_map(|growths| at(detail, growths))
    };
    at(Detail::Cards, 0)
        // A low picture is that of a lesson, whose page scrolls anyway.
        .or_else(|| growing(Detail::Cards, if height < LOW { 6 } else { 0 }))
        .or_else(|| at(Detail::Ticks, 0))
        .or_else(|| growing(Detail::Ticks, 60))
}

const DETAILS: [Detail; 2] = [Detail::Cards, Detail::Ticks];
/// Below this height in pixels, a picture rather grows than shows ticks.
const LOW: f32 = 400.0;
/// How many pixels taller a diagram becomes per attempt to fit the bands for zones, and the maximum number of
/// attempts.
const GROWTH: f32 = 50.0;
const GROWTHS_MAX: u8 = 8;
/// The radius of a card's badge in pixels. A zone's label leaves this much space for the badge of the card
/// below it.
const BADGE_RADIUS: f32 = 9.0;

/// Returns the name and the zones of each region or zone that could be drawn as a horizontal band.
fn places(layout: &Layout) -> Vec<(String, Vec<u8>)> {
    let region =
        |(name, zones): &(String, Vec<u8>)| (capitalised(faultline_texts::name(name)), zones.clone());
    let zone = |(index, zone): (u8, &String)| (text!("picture.zone", zone), vec![index]);
    match layout.regions.len() {
        0 | 1 => (0..).zip(&layout.zones).map(zone).collect(),
        _ => layout.regions.iter().map(region).collect(),
    }
}

/// Lays out a design's nodes in a grid, without bands for zones. If not even one card for each part fits, the diagram
/// becomes taller than requested.
fn without_store(cluster: &ClusterLayout, (width, height): Pair) -> Cards {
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
