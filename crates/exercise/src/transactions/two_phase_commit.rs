//! Nodes crash during two-phase commit. Who is blocked, and what is the outcome?
//!
//! At level 1 one node crashes. At level 2 a participant often crashes together with the coordinator. Level 3 adds
//! cooperative termination.

use super::commit_protocol::{Commit, Participant};
use super::commit_run;
use crate::answer::Choice;
use crate::diagram::{Anchor, Tone};
use crate::notation::{SERVERS, list, servers};
use crate::{Diagram, Dice, Exercise, Field, Kind, Level};
use faultline_texts::text;
use serde_json::{Value, json};

pub const KIND: Kind = Kind {
    name: "two-phase-commit",
    lesson: "blocking-in-two-phase-commit",
    minutes: 3,
    title: || text!("exercise.commit.title"),
    rule: || text!("exercise.commit.rule"),
    generate,
};

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let (commits, blocks) = (dice.percent(50), dice.percent(level.select([85, 85, 55])));
    let commit = dice.search(|dice| {
        Some(Commit::draw(level, dice))
            .filter(|commit| commit.commits() == commits && commit.blocked().is_empty() != blocks)
    });
    let situation = text!("exercise.commit.situation");
    let termination = if commit.is_cooperative {
        text!("exercise.commit.cooperative")
    } else {
        text!("exercise.commit.plain")
    };
    let task = text!("exercise.commit.question");
    let outcomes = vec![
        Choice::new("commit", text!("exercise.commit.commit")),
        Choice::new("abort", text!("exercise.commit.abort")),
    ];
    let participant = |(one, name): (&Participant, &str)| json!({"name": name, "vote": one.vote.map(|is_yes| if is_yes { "yes" } else { "no" }), "got_decision": one.is_told, "crashes": one.crashes});
    let participants: Vec<Value> = commit.participants.iter().zip(SERVERS).map(participant).collect();
    Exercise {
        question: format!("{situation} {termination}\n\n{task}"),
        diagram: Some(draw(&commit, false)),
        fields: vec![
            Field::many(
                "blocked",
                text!("exercise.commit.blocked"),
                Choice::named(servers(&commit.those(|one| !one.crashes))),
                servers(&commit.blocked()),
            ),
            Field::one(
                "outcome",
                text!("exercise.commit.outcome"),
                outcomes,
                if commits { "commit" } else { "abort" },
            ),
        ],
        explanation: explain(&commit),
        solved: Some(draw(&commit, true).without_choices()),
        case: json!({"participants": participants, "decision_logged": commit.is_decided, "coordinator_crashes": commit.coordinator_crashes, "cooperative": commit.is_cooperative}),
        run: commit_run::run((KIND.title)(), &commit),
    }
}

fn explain(commit: &Commit) -> Vec<String> {
    let mut steps = vec![match (commit.is_decided, commit.is_unanimous()) {
        (true, true) => text!("exercise.commit.commits").into(),
        (false, true) => text!("exercise.commit.presumed").into(),
        _ => text!(
            "exercise.commit.aborts",
            names = list(servers(&commit.those(|one| one.vote != Some(true))))
        ),
    }];
    let group = |members: Vec<usize>| (!members.is_empty()).then(|| (list(servers(&members)), members.len()));
    if let Some((names, count)) = group(commit.those(|one| !one.crashes && one.is_told)) {
        steps.push(text!("exercise.commit.told", names, count));
    }
    if let Some((names, count)) = group(commit.those(|one| !one.crashes && one.vote != Some(true))) {
        steps.push(text!("exercise.commit.free", names, count));
    }
    let is_blocked = !commit.blocked().is_empty();
    steps.push(match group(commit.those(|one| !one.crashes && one.is_uncertain())) {
        None => text!("exercise.commit.nobody").into(),
        Some((names, count)) if !is_blocked => text!("exercise.commit.informed", names, count),
        Some((names, _)) if commit.is_cooperative => text!("exercise.commit.all-uncertain", names),
        Some((names, count)) => text!("exercise.commit.uncertain", names, count),
    });
    steps
}

const COORDINATOR_X: f32 = 96.0;

fn draw(commit: &Commit, is_solved: bool) -> Diagram {
    let (mut diagram, count) = (Diagram::new(340.0, 0.0), commit.participants.len());
    let x = |index: usize| COORDINATOR_X + 26.0 + 200.0 * (index + 1) as f32 / count as f32;
    let mut y = draw_messages(&mut diagram, commit, x);
    y += 8.0;
    let messages = std::mem::take(&mut diagram.items);
    diagram.height = y + 16.0;
    let lifeline = |diagram: &mut Diagram, x: f32, crashes: bool| {
        diagram.line((x, 30.0), (x, if crashes { y - 8.0 } else { y + 12.0 }), Tone::Faint);
        if crashes {
            diagram.label((x, y), "✕", Tone::Bad);
        }
    };
    lifeline(&mut diagram, COORDINATOR_X, commit.coordinator_crashes);
    diagram.cell((COORDINATOR_X, 16.0), (96.0, 28.0), text!("exercise.commit.coordinator"), Tone::Plain);
    for (index, participant) in commit.participants.iter().enumerate() {
        lifeline(&mut diagram, x(index), participant.crashes);
        let tone = match (participant.crashes, is_solved) {
            (true, _) => Tone::Faint,
            (_, false) => Tone::Plain,
            _ if commit.blocked().contains(&index) => Tone::Bad,
            _ => Tone::Good,
        };
        let item = diagram.circle((x(index), 16.0), 14.0, SERVERS[index], tone);
        if !participant.crashes {
            item.choosing("blocked", SERVERS[index]);
        }
    }
    diagram.items.extend(messages);
    let names = |members: Vec<usize>| list(servers(&members));
    diagram.text = vec![
        text!("exercise.commit.participants-text", names = list(&SERVERS[..count])),
        text!(
            "exercise.commit.votes-text",
            asked = names(commit.those(|one| one.vote.is_some())),
            yes = names(commit.those(|one| one.vote == Some(true))),
            no = names(commit.those(|one| one.vote == Some(false)))
        ),
        if commit.is_decided {
            text!("exercise.commit.decision-text", names = names(commit.those(|one| one.is_told)))
        } else {
            text!("exercise.commit.undecided-text").into()
        },
        text!(
            "exercise.commit.crashes-text",
            crashes = commit.coordinator_crashes,
            names = names(commit.those(|one| one.crashes))
        ),
    ];
    diagram
}

/// Draws the protocol's messages, and returns the y coordinate at which they end.
fn draw_messages(diagram: &mut Diagram, commit: &Commit, x: impl Fn(usize) -> f32) -> f32 {
    let mut y = 46.0;
    let broadcast = |diagram: &mut Diagram, y: &mut f32, label: &str, receivers: Vec<usize>| {
        if !receivers.is_empty() {
            diagram.aligned((COORDINATOR_X - 8.0, *y), label, Anchor::End, Tone::Plain);
        }
        for receiver in receivers {
            diagram.arrow((COORDINATOR_X, *y), (x(receiver), *y), Tone::Series(0));
            *y += 9.0;
        }
    };
    broadcast(diagram, &mut y, "PREPARE", commit.those(|one| one.vote.is_some()));
    for (index, is_yes) in
        commit.participants.iter().enumerate().filter_map(|(index, one)| Some((index, one.vote?)))
    {
        y += 18.0;
        diagram.arrow((x(index), y), (COORDINATOR_X, y), Tone::Plain);
        let vote = if is_yes { text!("exercise.commit.yes") } else { text!("exercise.commit.no") };
        diagram.aligned((x(index) - 4.0, y - 9.0), vote, Anchor::End, Tone::Plain);
    }
    y += 12.0;
    if commit.is_decided {
        diagram.cell(
            (COORDINATOR_X, y + 12.0),
            (120.0, 22.0),
            text!("exercise.commit.logs"),
            Tone::Series(0),
        );
        y += 38.0;
        broadcast(diagram, &mut y, text!("exercise.commit.decision"), commit.those(|one| one.is_told));
    }
    y
}
