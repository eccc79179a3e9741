//! Lays out a database as one column for each shard, in the order of their key ranges: the range at the top, then the
//! shard's proxy, its first primary and its replicas.
//!
//! Where the columns do not all fit, those without a node in focus become narrow, and their nodes become ticks.

use crate::folding::Group;
use crate::lettering::width_of;
use crate::store::{Detail, Room, Store, card};
use crate::{CARD_HEIGHT, Card, Cards, Form, LINE_HEIGHT, Rect, TEXT_INSET, TEXT_SIZE, TITLE_INSET};
use faultline_board::layout::{Pair, Placed};
use faultline_engine::order::places_by;
use faultline_scenario::kind::Kind;
use faultline_scenario::names::SHARD_PROXY;
use faultline_texts::{text, title_separator};
use faultline_words::frame::NodeLayout;
use faultline_words::titles::capitalised;

/// The least width of a card, the width at which it has room for a key, its value and a remark, and the greatest width, in
/// pixels.
const WIDTH_MIN: f32 = 100.0;
const WIDTH_GOOD: f32 = 138.0;
const WIDTH_MAX: f32 = 176.0;
/// The room around the cards of a column, both sides together, in pixels. Wires pass through it.
const GUTTER: f32 = 20.0;
/// The least width of a narrow column, the width at which it has room for its number, and the greatest width.
const NARROW_MIN: f32 = 11.0;
const NARROW_GOOD: f32 = 26.0;
const NARROW_MAX: f32 = 60.0;
const TICK_MAX: f32 = 16.0;
/// The least and the greatest gap between two cards of a column, in pixels.
const GAP: Pair = (9.0, 26.0);
/// The height of a column's title, and of the room above all columns in which wires reach them.
const TITLE_HEIGHT: f32 = 22.0;
const BUS_HEIGHT: f32 = 20.0;

/// The column of one shard.
#[derive(Clone, PartialEq, Debug)]
pub struct ShardColumn {
    pub part: usize,
    pub shard: u8,
    /// The shard's number and key range, as far as they fit.
    pub title: String,
    pub label: Rect,
    pub frame: Rect,
    /// Whether the shard has no keys yet, or none any more.
    pub is_spare: bool,
    /// The column's index among the picture's grid columns.
    pub(crate) column: usize,
    /// The height at which wires run above the columns. `None` in lanes, where wires stay in their lanes.
    pub(crate) bus: Option<f32>,
}

struct Shard {
    index: u8,
    range: String,
    is_spare: bool,
    /// The shard's cards, from the top of each lane.
    groups: Vec<Group>,
}

/// Returns the shards in the order of their key ranges, and then the spare ones.
fn shards(store: &Store, lane_of: &dyn Fn(&NodeLayout) -> usize) -> Vec<Shard> {
    let count = store.members().filter_map(|(_, node)| node.shard).max().unwrap_or(0);
    let shard = |index: u8| {
        let (proxies, servers): (Vec<_>, Vec<_>) = store
            .members()
            .filter(|(_, node)| node.shard == Some(index))
            .partition(|(_, node)| node.role == SHARD_PROXY);
        let range = servers.first()?.1.label.clone();
        let mut groups: Vec<Group> = Vec::new();
        for (id, node) in proxies.into_iter().chain(servers) {
            let (lane, is_proxy) = (lane_of(node), node.role == SHARD_PROXY);
            match groups.iter_mut().find(|group| is_proxy && group.lane == lane) {
                Some(group) => {
                    *group = group_of(
                        [&group.nodes[..], &[id]].concat(),
                        text!("picture.proxies").to_string(),
                        true,
                        lane,
                    )
                }
                None => groups.push(group_of(vec![id], title(node), is_proxy, lane)),
            }
        }
        Some(Shard { index, is_spare: range == text!("said.state.spare"), range, groups })
    };
    let mut all = Vec::from_iter((0..=count).map(shard));
    let order = places_by(all.len(), |at| all[at].as_ref().map_or(0, order));
    order.into_iter().filter_map(|at| all[at as usize].take()).collect()
}

/// Returns a key that sorts shards by the beginning of their range, which has at most four characters.
fn order(shard: &Shard) -> u64 {
    let start = shard.range.split('–').next().unwrap_or_default().bytes().chain([0; 4]).take(4);
    start.fold(u64::from(shard.is_spare), |key, byte| key << 8 | u64::from(byte))
}

/// Returns a node's title without its shard, which the column names.
fn title(node: &NodeLayout) -> String {
    let shard = text!("title.shard", number = node.shard.map_or(0, u16::from) + 1);
    let own = node
        .caption
        .strip_prefix(&shard)
        .map_or(&node.caption[..], |rest| rest.trim_start_matches(title_separator()));
    capitalised(if own.is_empty() { text!("title.copy") } else { own })
}

fn group_of(nodes: Vec<u16>, title: String, is_proxy: bool, lane: usize) -> Group {
    let width_min = WIDTH_MIN.max(TITLE_INSET + width_of(&title, TEXT_SIZE) + TEXT_INSET);
    Group {
        nodes,
        title,
        icon: if is_proxy { Kind::LoadBalancer } else { Kind::Database },
        lane,
        tier: 0,
        width_min,
    }
}

fn width_min(shards: &[Shard]) -> f32 {
    shards.iter().flat_map(|shard| &shard.groups).map(|group| group.width_min).fold(WIDTH_MIN, f32::max)
}

/// Returns the widths that the columns would like together, the largest first.
pub(crate) fn widths(store: &Store, detail: Detail) -> Vec<f32> {
    let shards = shards(store, &|_| 0);
    let wide =
        if detail == Detail::Cards { shards.iter().filter(|shard| !shard.is_spare).count() } else { 1 };
    let (least, narrow) = (width_min(&shards), (shards.len() - wide) as f32);
    let with = |card: f32, pitch: f32| wide as f32 * (card.max(least) + GUTTER) + narrow * pitch + 6.0;
    vec![
        with(WIDTH_GOOD + 14.0, NARROW_MAX),
        with(WIDTH_GOOD, NARROW_GOOD),
        with(least, NARROW_GOOD),
        with(least, NARROW_MIN),
    ]
}

/// Returns the width of each shard's column, and whether its nodes have cards.
fn divide(shards: &[Shard], store: &Store, room: &Room) -> Option<Vec<(f32, bool)>> {
    let (least, serving) = (width_min(shards), shards.iter().filter(|shard| !shard.is_spare).count());
    let fits = |wide: usize, card: f32, pitch: f32| {
        wide as f32 * (card.max(least) + GUTTER) + (shards.len() - wide) as f32 * pitch <= room.area.width
    };
    let (mut wanted, has) =
        (Vec::new(), |shard: &Shard, node: &u16| shard.groups.iter().any(|group| group.nodes.contains(node)));
    let in_focus = store.focus.iter().filter_map(|node| shards.iter().position(|shard| has(shard, node)));
    let needed = if room.detail == Detail::Cards { serving } else { 1 };
    for shard in (0..serving).filter(|_| room.detail == Detail::Cards).chain(in_focus) {
        wanted.extend((!wanted.contains(&shard)).then_some(shard));
    }
    if !fits(needed, least, NARROW_MIN) {
        return None;
    }
    wanted.truncate((needed..=wanted.len()).rev().find(|wide| fits(*wide, least, NARROW_MIN)).unwrap_or(0));
    // Other shards get cards only where that crowds nothing.
    for shard in 0..serving {
        if !wanted.contains(&shard) && (wanted.is_empty() || fits(wanted.len() + 1, WIDTH_GOOD, NARROW_GOOD))
        {
            wanted.push(shard);
        }
    }
    let (wide, narrow) = (wanted.len() as f32, (shards.len() - wanted.len()) as f32);
    let left_by = |card: f32| (room.area.width - wide * (card.max(least) + GUTTER)) / narrow.max(1.0);
    let pitch = left_by(WIDTH_GOOD).max(left_by(least).min(NARROW_GOOD)).min(NARROW_MAX);
    let width = ((room.area.width - narrow * pitch) / wide).min(WIDTH_MAX.max(least) + GUTTER);
    Some(
        (0..shards.len())
            .map(|shard| if wanted.contains(&shard) { (width, true) } else { (pitch, false) })
            .collect(),
    )
}

fn height(group: &Group, lines: usize) -> f32 {
    CARD_HEIGHT + if group.icon == Kind::Database { LINE_HEIGHT * (lines - 1) as f32 } else { 0.0 }
}

/// Returns the height that each lane needs for the cards of a shard, with the gap to the next lane. Each has room for two.
pub(crate) fn lane_heights(store: &Store, zones: &[Vec<u8>]) -> Vec<f32> {
    let shards = shards(store, &|node| zones.iter().position(|own| own.contains(&node.zone)).unwrap_or(0));
    let height = |lane: usize| {
        let cards = shards.iter().map(|shard| shard.groups.iter().filter(|group| group.lane == lane).count());
        cards.fold(2, usize::max) as f32 * (CARD_HEIGHT + GAP.0) + 14.0 + if lane == 0 { 14.0 } else { 0.0 }
    };
    (0..zones.len()).map(height).collect()
}

/// Adds the columns and their cards to a picture. `None` if they do not fit.
pub(crate) fn place(store: &Store, room: &Room, picture: &mut Cards) -> Option<()> {
    let shards = shards(store, &|node| room.lane_of(node));
    let widths = divide(&shards, store, room)?;
    let has_bus = room.zones.is_empty() && room.first_column > 0;
    let head = TITLE_HEIGHT + if has_bus { BUS_HEIGHT } else { 0.0 };
    let in_lane = |shard: &Shard, lane: usize| {
        Vec::from_iter((0..shard.groups.len()).filter(|at| shard.groups[*at].lane == lane))
    };
    let stack = |shard: &Shard, lane: usize, lines: usize, gap: f32| {
        in_lane(shard, lane).iter().map(|at| height(&shard.groups[*at], lines) + gap).sum::<f32>() - gap
    };
    let free = |lane: usize| room.bands[lane].height - if lane == 0 { head + 2.0 } else { 10.0 };
    let fits = |lines: usize, gap: f32| {
        shards
            .iter()
            .all(|shard| (0..room.bands.len()).all(|lane| stack(shard, lane, lines, gap) <= free(lane)))
    };
    let lines = [2, 1].into_iter().find(|lines| fits(*lines, GAP.0))?;
    let gap =
        (GAP.0 as u8..=GAP.1 as u8).rev().map(f32::from).find(|gap| fits(lines, *gap + 4.0)).unwrap_or(GAP.0);
    // Without lanes, the columns end with their cards, and stand in the middle of the room.
    let tallest = shards.iter().map(|shard| stack(shard, 0, lines, gap)).fold(0.0, f32::max);
    let slack = if room.zones.is_empty() { (free(0) - tallest).max(0.0) } else { 0.0 };
    let is_below_front = room.area.y > 0.0;
    let top =
        room.bands[0].y + head - TITLE_HEIGHT + (slack / 2.0).min(if is_below_front { 8.0 } else { slack });
    let bottom = match room.bands.last() {
        Some(last) if !room.zones.is_empty() => last.bottom(),
        _ => top + TITLE_HEIGHT + tallest + 2.0 + (slack / 2.0).min(6.0),
    };
    let mut x = room.area.x + (room.area.width - widths.iter().map(|(width, _)| width).sum::<f32>()) / 2.0;
    for ((shard, (width, has_cards)), column) in shards.iter().zip(widths).zip(room.first_column..) {
        let inset = if has_cards { GUTTER / 4.0 } else { (width / 10.0).min(3.0) };
        let frame = Rect { x: x + inset, y: top, width: width - 2.0 * inset, height: bottom - top };
        for (lane, band) in room.bands.iter().enumerate() {
            let centred = band.centre().1 - stack(shard, lane, lines, gap) / 2.0;
            let mut y = match lane {
                _ if room.zones.is_empty() => top + TITLE_HEIGHT,
                0 => centred.max(top + TITLE_HEIGHT),
                _ => centred,
            };
            for group in in_lane(shard, lane).into_iter().map(|at| &shard.groups[at]) {
                let rect =
                    Rect { x: x + GUTTER / 2.0, y, width: width - GUTTER, height: height(group, lines) };
                let own = if has_cards {
                    card(group, rect, if group.icon == Kind::Database { lines } else { 1 })
                } else {
                    let size = (frame.width - 2.0).min(TICK_MAX);
                    let rect = Placed { at: (frame.centre().0, rect.centre().1), size: (size, size) }.into();
                    Card {
                        lane,
                        ..Card::new(
                            Form::Disc { is_twin: false },
                            group.nodes.clone(),
                            Vec::new(),
                            group.icon,
                            rect,
                            0,
                        )
                    }
                };
                picture.cards.push(Card { column: Some(column), is_in_shard: true, ..own });
                y += rect.height + gap;
            }
        }
        let title = column_title(shard, shards.len(), frame.width - if has_cards { 6.0 } else { 1.0 });
        let label =
            Placed { at: (frame.centre().0, top + 8.5), size: (width_of(&title, TEXT_SIZE), 13.0) }.into();
        let (part, is_spare, bus) =
            (store.part, shard.is_spare, has_bus.then_some(top - BUS_HEIGHT / 2.0 - 2.0));
        picture.columns.push(ShardColumn {
            part,
            shard: shard.index,
            title,
            label,
            frame,
            is_spare,
            column,
            bus,
        });
        x += width;
    }
    Some(())
}

/// Returns the longest title of a column that fits into `width`.
fn column_title(shard: &Shard, shards: usize, width: f32) -> String {
    let (number, range) = (u16::from(shard.index) + 1, &shard.range);
    let name = capitalised(&text!("title.shard", number));
    let titles = match shards {
        1 => vec![text!("picture.all-keys").to_string()],
        _ if shard.is_spare => vec![format!("{name}: {range}"), range.clone(), number.to_string()],
        _ => {
            vec![format!("{name}: {range}"), format!("{number}: {range}"), range.clone(), number.to_string()]
        }
    };
    titles.into_iter().find(|title| width_of(title, TEXT_SIZE) <= width).unwrap_or_default()
}
