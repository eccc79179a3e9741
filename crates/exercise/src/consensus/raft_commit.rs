//! How far can a Raft leader commit, and which of its entries can still be lost?
//!
//! Level 1 has three servers, and counting replicas is enough. Levels 2 and 3 have five servers, and often the case of the
//! paper's figure 8. Level 3 also has entries that are not committed, and yet can no longer be lost.

use super::raft_cluster::Cluster;
use super::raft_diagram;
use crate::answer::Choice;
use crate::diagram::{Anchor, Tone};
use crate::notation::{SERVERS, list, servers};
use crate::{Diagram, Dice, Exercise, Field, Kind, Level};
use faultline_texts::text;
use serde_json::json;

pub const KIND: Kind = Kind {
    name: "raft-commit",
    lesson: "when-an-entry-is-committed",
    minutes: 5,
    title: || text!("exercise.raft-commit.title"),
    rule: || text!("exercise.raft-commit.rule"),
    generate,
};

/// Which case of Raft's commit rule an exercise illustrates, for the log entries that a majority stores.
#[derive(Clone, Copy, PartialEq)]
enum Situation {
    /// All replicated entries are committed, and no older-term entry was committed indirectly.
    Direct,
    /// An entry of the current term commits older entries.
    Indirect,
    /// An older-term entry is on a majority, but can still be overwritten (figure 8 of the Raft paper).
    Figure8,
    /// An older-term entry is not committed, but every possible leader has it.
    SafeUncommitted,
}

use Situation::{Direct, Figure8, Indirect, SafeUncommitted};

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let wanted = dice.pick(level.select::<&[Situation]>([
        &[Direct, Direct, Indirect],
        &[Figure8, Figure8, Indirect, Direct],
        &[Figure8, Figure8, SafeUncommitted, Indirect, Indirect],
    ]));
    let must_advance = dice.percent(75);
    let needs_loss = matches!(wanted, Direct | Indirect) && dice.percent(65);
    // Level 1 would otherwise favour the answer 3.
    let avoided = (level == Level::Easy && dice.percent(30)).then_some(3);
    let (cluster, safe) = dice.search(|dice| {
        let leaders = dice.between(level.select([2, 3, 3]), level.select([3, 4, 5]));
        let cluster = Cluster::play(dice, level.select([3, 5, 5]), leaders);
        let safe = safe_prefix(&cluster).filter(|_| avoided != Some(cluster.commit_index()))?;
        let is_idle = wanted == Direct
            && must_advance
            && cluster.commit_index() == cluster.commit_indexes[cluster.leader];
        let length = cluster.logs[cluster.leader].len();
        (situation(&cluster, safe) == wanted && !is_idle && length >= 3 && (!needs_loss || safe < length))
            .then_some((cluster, safe))
    });
    let (leader, length, known) =
        (SERVERS[cluster.leader], cluster.logs[cluster.leader].len(), cluster.commit_indexes[cluster.leader]);
    let task = text!("exercise.raft-commit.question", leader, term = cluster.term, known);
    Exercise {
        question: format!("{} {task}", text!("exercise.raft.logs")),
        diagram: Some(draw(&cluster, None)),
        fields: vec![
            Field::one(
                "commit-index",
                text!("exercise.raft-commit.commit-index"),
                Choice::named(1..=length),
                cluster.commit_index(),
            ),
            Field::many(
                "can-be-lost",
                text!("exercise.raft-commit.can-be-lost"),
                Choice::named(1..=length),
                safe + 1..=length,
            ),
        ],
        explanation: explain(&cluster, safe),
        solved: Some(draw(&cluster, Some(safe)).without_choices()),
        case: json!({"logs": cluster.logs_json(), "leader": leader, "term": cluster.term, "commit_index_at_election": known}),
        run: None,
    }
}

/// Returns the server with the most up-to-date log among those that lack the leader's entry at an index.
fn rival(cluster: &Cluster, index: usize) -> Option<usize> {
    (0..cluster.logs.len())
        .filter(|server| cluster.matching(*server) < index)
        .max_by_key(|server| cluster.last(*server))
}

/// The number of the leader's entries that no future leader can lack.
///
/// Returns `None` if the next election alone does not decide this. A server that has an entry and refuses a rival only because
/// of a conflicting suffix can lose that suffix, and then vote for the rival.
fn safe_prefix(cluster: &Cluster) -> Option<usize> {
    let log = &cluster.logs[cluster.leader];
    let safe = (1..=log.len())
        .take_while(|index| rival(cluster, *index).is_none_or(|rival| !cluster.can_win(rival)))
        .count();
    let is_unstable = |index: usize| {
        rival(cluster, index).is_some_and(|rival| cluster.last(rival).0 > log[index - 1])
            && cluster
                .holders(index)
                .iter()
                .any(|holder| cluster.matching(*holder) < cluster.logs[*holder].len())
    };
    (!(cluster.commit_index() + 1..=safe).any(is_unstable)).then_some(safe)
}

fn situation(cluster: &Cluster, safe: usize) -> Situation {
    let (known, committed) = (cluster.commit_indexes[cluster.leader], cluster.commit_index());
    if safe < cluster.replicated() {
        Figure8
    } else if committed < safe {
        SafeUncommitted
    } else if committed > known && cluster.logs[cluster.leader][known] < cluster.term {
        Indirect
    } else {
        Direct
    }
}

fn explain(cluster: &Cluster, safe: usize) -> Vec<String> {
    let (log, known) = (&cluster.logs[cluster.leader], cluster.commit_indexes[cluster.leader]);
    let (index, committed) = (cluster.replicated(), cluster.commit_index());
    let mut steps = vec![text!(
        "exercise.raft-commit.replicated",
        index,
        term = log[index - 1],
        holders = list(servers(&cluster.holders(index)))
    )];
    steps.push(if index == known {
        text!("exercise.raft-commit.unchanged", known)
    } else if committed == index {
        text!("exercise.raft-commit.own-term", index)
    } else {
        text!("exercise.raft-commit.old-term", term = cluster.term, known)
    });
    if committed < safe {
        steps.push(text!(
            "exercise.raft-commit.safe",
            safe,
            winners = list(servers(
                &(0..cluster.logs.len()).filter(|server| cluster.can_win(*server)).collect::<Vec<_>>()
            ))
        ));
    }
    match rival(cluster, safe + 1).filter(|_| safe < log.len()) {
        Some(rival) => steps.push(text!(
            "exercise.raft-commit.lost",
            rival = SERVERS[rival],
            first = safe + 1,
            voters = list(servers(&cluster.voters(rival))),
            lost = list(safe + 1..=log.len())
        )),
        None => steps.push(text!("exercise.raft-commit.none-lost").into()),
    }
    if safe < index {
        steps.push(text!("exercise.raft-commit.figure-8", index));
    }
    steps
}

fn draw(cluster: &Cluster, safe: Option<usize>) -> Diagram {
    let mut diagram = raft_diagram::draw(cluster, |server, index, item| {
        if server == cluster.leader && index > 0 {
            item.choosing("can-be-lost", index);
        }
        if let Some(safe) = safe.filter(|_| index > 0) {
            item.tone = match index {
                _ if index > cluster.matching(server) => Tone::Faint,
                _ if index <= cluster.commit_index() => Tone::Good,
                _ if index <= safe => Tone::Plain,
                _ => Tone::Bad,
            };
            item.dashed(item.tone == Tone::Bad);
        }
    });
    diagram.heading(
        raft_diagram::margin(cluster, cluster.leader),
        text!("exercise.raft-commit.leader"),
        Anchor::Start,
    );
    if safe.is_some() {
        let x = raft_diagram::centre(0, cluster.commit_index()).0 + 16.5;
        diagram.line((x, 12.0), (x, diagram.height - 2.0), Tone::Good);
    }
    diagram
}
