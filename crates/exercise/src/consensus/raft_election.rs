//! Given these Raft logs, which servers can win the next election?
//!
//! Level 1 has three servers, and level 2 has five. At level 3 one of five is down, and the votes for one candidate are asked
//! for too. In most cases, comparing only the lengths of the logs gives a wrong answer.

use super::raft_cluster::Cluster;
use super::raft_diagram;
use crate::answer::Choice;
use crate::diagram::{Anchor, Tone};
use crate::notation::{SERVERS, list, servers};
use crate::{Diagram, Dice, Exercise, Field, Kind, Level};
use faultline_texts::text;
use serde_json::json;

pub const KIND: Kind = Kind {
    name: "raft-election",
    lesson: "electing-a-leader",
    minutes: 3,
    title: || text!("exercise.election.title"),
    rule: || text!("exercise.election.rule"),
    generate,
};

struct Case {
    cluster: Cluster,
    running: Vec<usize>,
}

impl Case {
    fn votes(&self, candidate: usize) -> Vec<usize> {
        self.cluster.voters(candidate).into_iter().filter(|voter| self.running.contains(voter)).collect()
    }

    fn winners(&self) -> Vec<usize> {
        self.running
            .iter()
            .copied()
            .filter(|server| self.votes(*server).len() >= self.cluster.majority())
            .collect()
    }

    /// Returns the servers that could win the election if logs were compared by `rank` alone.
    fn winners_by(&self, rank: impl Fn((u32, u64)) -> u64) -> Vec<usize> {
        let rank = |server: usize| rank(self.cluster.last(server));
        let wins = |server: &usize| {
            self.running.iter().filter(|voter| rank(**voter) <= rank(*server)).count()
                >= self.cluster.majority()
        };
        self.running.iter().copied().filter(wins).collect()
    }
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let count = level.select([3, 5, 5]);
    let (length_misleads, term_misleads) = (dice.percent(80), dice.percent(70));
    let case = dice.search(|dice| {
        let leaders = dice.between(3, level.select([4, 4, 5]));
        let cluster = Cluster::play(dice, count, leaders);
        let running = (0..count).filter(|server| level != Level::Hard || *server != cluster.leader).collect();
        let case = Case { cluster, running };
        let winners = case.winners();
        let is_wanted = winners.len() < case.running.len()
            && (!length_misleads || case.winners_by(|(_, index)| index) != winners)
            && (length_misleads && (!term_misleads || count == 3)
                || case.winners_by(|(term, _)| term.into()) != winners);
        is_wanted.then_some(case)
    });
    let options = || Choice::named(servers(&case.running));
    let mut fields =
        vec![Field::many("winners", text!("exercise.election.winners"), options(), servers(&case.winners()))];
    let mut data = json!({"logs": case.cluster.logs_json(), "running": servers(&case.running)});
    let logs = text!("exercise.raft.logs");
    let task = if level == Level::Hard {
        let candidate = dice.pick(&case.running);
        data["candidate"] = json!(SERVERS[candidate]);
        fields.push(Field::many(
            "voters",
            text!("exercise.election.voters", candidate = SERVERS[candidate]),
            options(),
            servers(&case.votes(candidate)),
        ));
        text!(
            "exercise.election.ask-down",
            leader = SERVERS[case.cluster.leader],
            candidate = SERVERS[candidate]
        )
    } else {
        text!("exercise.election.ask").into()
    };
    Exercise {
        question: format!("{logs} {task}"),
        diagram: Some(draw(&case, false)),
        fields,
        explanation: explain(&case),
        solved: Some(draw(&case, true).without_choices()),
        case: data,
        run: None,
    }
}

fn explain(case: &Case) -> Vec<String> {
    let (cluster, winners) = (&case.cluster, case.winners());
    let mut steps =
        vec![text!("exercise.election.majority", majority = cluster.majority(), count = cluster.logs.len())];
    for candidate in &case.running {
        let (term, index) = cluster.last(*candidate);
        steps.push(text!(
            "exercise.election.candidate",
            candidate = SERVERS[*candidate],
            term,
            index,
            voters = list(servers(&case.votes(*candidate))),
            wins = winners.contains(candidate)
        ));
    }
    let longer_but_older = case.running.iter().find_map(|long| {
        let is_newer = |short: &&usize| {
            cluster.last(**short).0 > cluster.last(*long).0 && cluster.last(**short).1 < cluster.last(*long).1
        };
        Some((SERVERS[*long], SERVERS[*case.running.iter().find(is_newer)?]))
    });
    steps.extend(longer_but_older.map(|(long, short)| text!("exercise.election.longer", long, short)));
    steps
}

fn draw(case: &Case, is_solved: bool) -> Diagram {
    let winners = case.winners();
    let tone = |server: usize| if winners.contains(&server) { Tone::Good } else { Tone::Bad };
    let mut diagram = raft_diagram::draw(&case.cluster, |server, index, item| {
        if !case.running.contains(&server) {
            item.dashed(true).tone = Tone::Faint;
        } else if index == 0 {
            item.choosing("winners", SERVERS[server]).tone =
                if is_solved { tone(server) } else { Tone::Plain };
        }
    });
    for server in 0..case.cluster.logs.len() {
        let at = raft_diagram::margin(&case.cluster, server);
        if !case.running.contains(&server) {
            diagram.aligned(at, text!("exercise.election.down"), Anchor::Start, Tone::Plain);
        } else if is_solved {
            diagram.aligned(
                at,
                text!("exercise.election.votes", votes = case.votes(server).len()),
                Anchor::Start,
                tone(server),
            );
        }
    }
    diagram
}
