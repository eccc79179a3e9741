//! Computes the status that the card of a whole part shows.

use crate::state::fitted;
use crate::{Card, CardState, Tone};
use faultline_measure::written::whole;
use faultline_scenario::kind::Kind;
use faultline_scenario::names::MYSQL;
use faultline_texts::{separator, text, title_separator};
use faultline_words::frame::{ClusterLayout, Condition, NodeFrame, PartFrame, PartLayout};
use faultline_words::titles::part_title;

/// Finds a part's state in a snapshot of the run. Returns a "not running" state if the run does not have the
/// part yet.
fn frame_of(part: &PartLayout, frames: &[PartFrame]) -> PartFrame {
    match frames.iter().find(|frame| frame.key == part.key).filter(|_| !part.nodes.is_empty()) {
        None => PartFrame { words: text!("board.not-running").to_string(), ..PartFrame::default() },
        Some(frame) if !part.why_idle.is_empty() && frame.condition == Condition::Calm => {
            PartFrame { words: text!("part.no-work").to_string(), bar: None, ..frame.clone() }
        }
        Some(frame) => frame.clone(),
    }
}

/// Says how large a part is: a database by its shards and replicas, and any other by its nodes. `None` for users, who
/// have no machines here, and for a part without nodes.
fn count(cluster: &ClusterLayout, part: &PartLayout) -> Option<String> {
    let nodes = part.nodes.iter().map(|node| &cluster.nodes[usize::from(*node)]);
    let servers = nodes.filter(|node| node.role == MYSQL && node.label != text!("said.state.spare"));
    let shards = servers.clone().filter(|server| server.ordinal == 0).count();
    Some(match (shards, (servers.count() - shards) / shards.max(1)) {
        _ if Kind::of(&part.kind) == Some(Kind::Users) || part.nodes.is_empty() => return None,
        (0 | 1, 0) => text!("part.nodes", count = part.nodes.len() - part.assistants),
        (1, count) => text!("part.replicas", count),
        (count, 0) => text!("part.shards", count),
        (shards, count) => {
            [text!("part.shards", count = shards), text!("part.replicas-each", count)].join(separator())
        }
    })
}

fn waiting(now: &PartFrame) -> Option<String> {
    (now.waiting > 0).then(|| text!("part.waiting", count = whole(now.waiting.into())))
}

/// Describes in one line of text everything that the picture shows of a part.
pub fn describe_part(cluster: &ClusterLayout, part: &PartLayout, frames: &[PartFrame]) -> String {
    let now = frame_of(part, frames);
    let cause = now.is_cause.then(|| text!("part.cause").to_string());
    let clauses =
        [Some(part_title(part)), count(cluster, part), Some(now.words.clone()), waiting(&now), cause];
    Vec::from_iter(clauses.into_iter().flatten()).join(separator())
}

impl CardState {
    /// Computes the status of a part's card. `cut_off` lists the nodes on the smaller side of a network
    /// partition.
    pub fn of_part(
        card: &Card,
        cluster: &ClusterLayout,
        parts: &[PartFrame],
        nodes: &[NodeFrame],
        cut_off: &[u16],
    ) -> CardState {
        let index = card.part.unwrap_or_default();
        let part = &cluster.parts[index];
        let now = frame_of(part, parts);
        let is_alike =
            |node: &&u16| nodes.get(usize::from(**node)).is_some_and(|node| node.condition == now.condition);
        let mut alike = Vec::from_iter(part.nodes.iter().filter(is_alike));
        if now.condition == Condition::CutOff && alike.iter().any(|node| cut_off.contains(node)) {
            alike.retain(|node| cut_off.contains(node));
        }
        // "server 2 down" says more than "1 of 3 down".
        let words = match (alike.as_slice(), now.condition) {
            ([only], Condition::Down | Condition::CutOff) if part.nodes.len() > 1 => {
                let state =
                    if now.condition == Condition::Down { text!("part.down") } else { text!("part.cut-off") };
                format!(
                    "{} {state}",
                    cluster.nodes[usize::from(**only)].caption.replace(title_separator(), " ")
                )
                .trim()
                .to_string()
            }
            _ => now.words.clone(),
        };
        let regions = cluster.regions.iter().filter(|(_, parts)| parts.contains(&(index as u8)));
        // A list could be cut off after its first name.
        let regions = match Vec::from_iter(regions)[..] {
            [] => None,
            [(name, _)] => Some(faultline_texts::name(name).to_string()),
            ref all => Some(text!("part.regions", count = all.len())),
        };
        let words = Vec::from_iter(
            [words].into_iter().chain(waiting(&now)).chain(count(cluster, part)).chain(regions),
        )
        .join(separator());
        CardState {
            tone: match now.condition {
                Condition::Calm => Tone::Calm,
                _ if now.is_grave => Tone::Bad,
                _ => Tone::Watch,
            },
            condition: now.condition,
            is_cause: now.is_cause,
            lines: fitted(&words, card),
            words,
            bar: now.bar.map(CardState::in_steps),
            waiting: now.waiting,
            ..CardState::default()
        }
    }
}
