//! The partitions of the event log: a bar for each in the card of its leader, with its worker.
//!
//! It is as full as it lags: dark is not counted yet; light is counted and in no checkpoint, so that it is fetched again
//! if the worker dies.

use super::scene::{Mark, Scene, Shape};
use faultline_session::frame::{ClusterLayout, PartitionFrame};
use yew::prelude::*;

/// Steps in which a bar fills: a tenth of a second's lag hardly shows, a minute's fills it.
const LAG_STEPS: u8 = 12;
/// With more partitions lines to their workers would be a mesh.
const LINES_MAX: usize = 24;
/// For the name of the broker.
const NAME_HEIGHT: f32 = 17.0;
const ROW_HEIGHT_MAX: f32 = 13.0;
/// Rows lower than this have no words, or stand side by side.
const WORDS_HEIGHT_MIN: f32 = 9.0;
const ROW_HEIGHT_MIN: f32 = 4.0;
/// For the number of a partition, and for the name of its worker.
const WORDS_WIDTH: (f32, f32) = (13.0, 20.0);

/// A partition as it is drawn: anew only when it looks different.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct PartitionView {
    leader: Option<u16>,
    worker: Option<u16>,
    lag_steps: u8,
    at_risk_steps: u8,
}

impl PartitionView {
    /// How full its bar is, from 0 to 1, if one of these brokers leads it.
    pub(super) fn lag_at(&self, brokers: &[u16]) -> Option<f32> {
        let is_there = self.leader.is_some_and(|leader| brokers.contains(&leader));
        is_there.then(|| f32::from(self.lag_steps) / f32::from(LAG_STEPS))
    }

    pub fn new(partition: &PartitionFrame) -> PartitionView {
        let PartitionFrame { leader, worker, lag, at_risk, .. } = *partition;
        PartitionView { leader, worker, lag_steps: steps(lag), at_risk_steps: steps(at_risk) }
    }
}

/// Views on a logarithmic scale: one step for each doubling from 64 on.
fn steps(views: u64) -> u8 {
    let doublings = 64 - (views / 64).leading_zeros();
    (doublings as u8).min(LAG_STEPS)
}

/// Every partition in its broker's card. One without a leader stays where it was dealt out to at first.
pub fn partition_strip(scene: &Scene, cluster: &ClusterLayout, partitions: &[PartitionView]) -> Html {
    let cards: Vec<&Mark> =
        scene.marks.iter().filter(|mark| matches!(mark.shape, Shape::Card { .. })).collect();
    if cards.is_empty() {
        return Html::default();
    }
    let home = |number: usize| match partitions[number].leader {
        Some(leader) => leader,
        None => cards[number % cards.len()].nodes[0],
    };
    let of_card = |card: &&Mark| {
        let own = (0..partitions.len()).filter(|number| card.nodes[0] == home(*number));
        bars(scene, cluster, card, &own.collect::<Vec<_>>(), partitions)
    };
    html! { <g class="strip">{ for cards.iter().map(of_card) }</g> }
}

fn bars(
    scene: &Scene,
    cluster: &ClusterLayout,
    card: &Mark,
    own: &[usize],
    partitions: &[PartitionView],
) -> Html {
    let half = card.half_width() - 5.0;
    let (left, top) = (card.at.x - half, card.at.y - card.radius + NAME_HEIGHT);
    let room = card.radius * 2.0 - NAME_HEIGHT - 4.0;
    if room <= 0.0 {
        return Html::default();
    }
    let mut columns = 1;
    while columns < 4 && room / (own.len().div_ceil(columns) as f32) < ROW_HEIGHT_MIN {
        columns += 1;
    }
    let rows = own.len().div_ceil(columns).max(1);
    let step = (room / rows as f32).min(ROW_HEIGHT_MAX);
    let across = half * 2.0 / columns as f32;
    let has_words = step >= WORDS_HEIGHT_MIN && across > 60.0;
    let (before, after) = if has_words { WORDS_WIDTH } else { (0.0, 0.0) };
    let width = across - before - after - 3.0;
    let height = step * 0.72;
    let bar = |(place, number): (usize, &usize)| {
        let PartitionView { leader, worker, lag_steps, at_risk_steps } = partitions[*number];
        let x = left + across * (place / rows) as f32 + before;
        let middle = top + step * ((place % rows) as f32 + 0.5);
        let y = (middle - height / 2.0).to_string();
        let filled = |steps: u8| (width * f32::from(steps) / f32::from(LAG_STEPS)).to_string();
        let owner = worker.and_then(|worker| cluster.nodes.get(usize::from(worker)));
        let class = classes!("partition", (leader.is_none() || worker.is_none()).then_some("orphan"));
        let word = |x: f32, anchor: &'static str, text: String| {
            html! { <text text-anchor={anchor} x={x.to_string()} y={(middle + 3.2).to_string()}>{ text }</text> }
        };
        // From card to worker, where workers stand to the right.
        let way = worker.and_then(|worker| scene.marks.get(usize::from(scene.mark_of(worker)?)));
        let from = card.at.x + half + 5.0;
        let way = way.filter(|worker| partitions.len() <= LINES_MAX && worker.at.x - worker.radius > from);
        html! {
            <g {class}>
                { for way.map(|worker| {
                    let (to, bend) = (worker.at.x - worker.radius, (worker.at.x - from) * 0.5);
                    html! { <path class="link query" d={format!("M{from:.0} {middle:.0}c{bend:.0} 0 {:.0} {:.0} {:.0} {:.0}",
                        to - from - bend, worker.at.y - middle, to - from, worker.at.y - middle)} /> }
                }) }
                <rect class="bar" x={x.to_string()} y={y.clone()} width={width.to_string()} height={height.to_string()} rx="2" />
                <rect class="at-risk" x={x.to_string()} y={y.clone()} width={filled(at_risk_steps)} height={height.to_string()} rx="2" />
                <rect class="lag" x={x.to_string()} {y} width={filled(lag_steps)} height={height.to_string()} rx="2" />
                if has_words {
                    { word(x - 4.0, "end", number.to_string()) }
                    { word(x + width + 4.0, "start", owner.map_or("–".to_string(), |owner| owner.label.clone())) }
                }
            </g>
        }
    };
    own.iter().enumerate().map(bar).collect()
}
