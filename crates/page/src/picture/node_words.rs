//! Describes a node's card in text, for its tooltip and for screen readers.

use faultline_picture::signs::sign_of;
use faultline_picture::{Card, CardState};
use faultline_scenario::kind::Kind;
use faultline_scenario::names::RING_NODE;
use faultline_texts::{separator, text};
use faultline_words::frame::{ArcKind, ClusterLayout, Condition, NodeFrame, NodeLayout};

pub fn describe(
    card: &Card,
    state: &CardState,
    cluster: &ClusterLayout,
    frames: &[NodeFrame],
    zones: &[String],
) -> String {
    let first = usize::from(card.nodes[0]);
    let (fixed, zone) = (&cluster.nodes[first], |node: u16| cluster.nodes[usize::from(node)].zone);
    let is_in_one_zone = card.nodes.iter().all(|node| zone(*node) == fixed.zone);
    let zone =
        zones.get(usize::from(fixed.zone)).filter(|_| is_in_one_zone).map(|zone| text!("faults.zone", zone));
    let (name, words) = match (card.nodes.len(), frames.get(first)) {
        (count, _) if card.icon == Kind::Users => (text!("picture.count", count), vec![state.words.clone()]),
        (1, Some(now)) => (fixed.title.clone(), of_node(fixed, now)),
        (1, None) => (fixed.title.clone(), Vec::new()),
        _ => (card.title.join(" "), vec![state.words.clone()]),
    };
    Vec::from_iter(
        [name]
            .into_iter()
            .chain(zone)
            .chain(words)
            .chain(state.value.clone())
            .filter(|clause| !clause.is_empty()),
    )
    .join(separator())
}

fn of_node(fixed: &NodeLayout, now: &NodeFrame) -> Vec<String> {
    let words_if = |is_so: bool, words: &str| is_so.then(|| words.to_string());
    let tens = |share: f32| (share.clamp(0.0, 1.0) * 10.0).round() * 10.0;
    let (load, queue) = (tens(now.load), tens(now.queue as f32 / now.queue_limit.max(1) as f32));
    let clauses = [
        words_if(!now.up && now.state.is_empty(), text!("picture.down")),
        words_if(now.paused, text!("picture.paused")),
        words_if(now.slow, text!("picture.slow")),
        now.skew().map(|skew| text!("picture.skew", skew)),
        Some(now.state.clone()),
        now.lease.map(|(token, is_over)| text!("picture.lease", token, is_over)),
        (fixed.role == RING_NODE).then(|| faultline_picture::ring_share(fixed)),
        sign_of(now.condition)
            .and_then(|sign| words_if(now.up && now.condition != Condition::Stalled, sign.words)),
        words_if(now.is_cause, text!("part.cause")),
        words_if(now.conflict, text!("picture.conflict")),
        (load > 0.0).then(|| text!("picture.load", percent = load)),
        (queue > 10.0).then(|| text!("picture.queue", percent = queue)),
        now.arc.and_then(|(share, kind)| match kind {
            ArcKind::HealthCheck => words_if(true, text!("picture.misses")),
            ArcKind::Suspicion => words_if(share > 1.0 / 3.0, text!("picture.suspected")),
            ArcKind::Checkpoint => None,
        }),
    ];
    clauses.into_iter().flatten().collect()
}
