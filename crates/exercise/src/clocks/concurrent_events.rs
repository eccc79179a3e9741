//! Which events are concurrent with a given one?
//!
//! Level 1 has two processes. From level 2 on, a chain of two messages orders some event. Level 3 also shows Lamport timestamps,
//! which suggest an order between concurrent events.

use super::execution::Execution;
use super::space_time;
use crate::answer::Choice;
use crate::diagram::Tone;
use crate::notation::{joined, list};
use crate::{Dice, Exercise, Field, Kind, Level};
use faultline_texts::text;
use serde_json::json;
use std::cmp::Reverse;

pub const KIND: Kind = Kind {
    name: "concurrent-events",
    lesson: "lamport-clocks",
    minutes: 3,
    title: || text!("exercise.concurrent.title"),
    rule: || text!("exercise.concurrent.rule"),
    generate,
};

struct Case {
    execution: Execution,
    chosen: usize,
    concurrent: Vec<usize>,
    /// For each event of another process that is causally related to the event in question, a happens-before
    /// chain between the two.
    chains: Vec<Vec<usize>>,
    stamps: Vec<u32>,
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let case = dice.search(|dice| draw_case(level, dice));
    let Case { execution, chosen, concurrent, stamps, .. } = &case;
    let (name, event) = (|event: &usize| execution.name(*event), execution.name(*chosen));
    let mut diagram = space_time::draw(
        execution,
        |event| if event == *chosen { Tone::Series(0) } else { Tone::Plain },
        "events",
        |event| event != *chosen,
    );
    let tone = |event| match event {
        _ if event == *chosen => Tone::Series(0),
        _ if concurrent.contains(&event) => Tone::Good,
        _ => Tone::Faint,
    };
    let mut solved = space_time::draw(execution, tone, "", |_| false);
    let mut situation = String::from(text!("exercise.concurrent.situation"));
    if level == Level::Hard {
        for diagram in [&mut diagram, &mut solved] {
            space_time::stamp(diagram, execution, |event| stamps[event].to_string(), Tone::Plain);
        }
        situation = format!("{situation} {}", text!("exercise.concurrent.stamps"));
    }
    let options =
        Choice::named(execution.by_process().filter(|event| event != chosen).map(|event| name(&event)));
    let mut data = execution.to_json();
    data["event"] = json!(event);
    Exercise {
        question: format!("{situation}\n\n{}", text!("exercise.concurrent.question", event)),
        diagram: Some(diagram),
        fields: vec![Field::many("events", "", options, concurrent.iter().map(name))],
        explanation: explain(&case, level),
        solved: Some(solved),
        case: data,
        run: None,
    }
}

fn draw_case(level: Level, dice: &mut Dice) -> Option<Case> {
    let (events, messages) = (level.select([7, 9, 10]) + dice.below(2), level.select([2, 3, 4]));
    let execution = Execution::draw(dice, level.select([2, 3, 3]), events, messages)?;
    let chosen = dice.below(events);
    let (mut concurrent, mut chains) = (Vec::new(), Vec::new());
    for event in execution
        .by_process()
        .filter(|event| execution.events[*event].process != execution.events[chosen].process)
    {
        // The index order respects happens-before, so only one direction is possible.
        let (first, second) = (event.min(chosen), event.max(chosen));
        if execution.happens_before(first, second) {
            chains.push(execution.chain(first, second))
        } else {
            concurrent.push(event)
        }
    }
    let hops = |chain: &Vec<usize>| {
        chain.windows(2).filter(|pair| execution.events[pair[1]].source == Some(pair[0])).count()
    };
    let stamps = execution.lamport(&[0; 3]);
    let is_wanted = chains.iter().any(|chain| hops(chain) >= level.select([1, 2, 2]))
        && concurrent.iter().any(|event| stamps[*event] != stamps[chosen]);
    is_wanted.then_some(Case { execution, chosen, concurrent, chains, stamps })
}

/// Returns the happens-before chains, longest first, each without the segment that it shares with an earlier
/// chain.
fn branches(chosen: usize, chains: &[Vec<usize>]) -> Vec<&[usize]> {
    let mut chains: Vec<&[usize]> = chains.iter().map(Vec::as_slice).collect();
    chains.sort_by_key(|chain| Reverse(chain.len()));
    let mut branches: Vec<&[usize]> = Vec::new();
    for chain in chains {
        let is_shown =
            |event: &usize| *event == chosen || branches.iter().any(|branch| branch.contains(event));
        let branch = if chain[0] == chosen {
            &chain[chain.iter().rposition(is_shown).unwrap_or(0)..]
        } else {
            &chain[..=chain.iter().position(is_shown).unwrap_or(0)]
        };
        if branch.len() > 1 {
            branches.push(branch);
        }
    }
    branches
}

fn explain(case: &Case, level: Level) -> Vec<String> {
    let Case { execution, chosen, concurrent, chains, stamps } = case;
    let (name, event) = (|event: &usize| execution.name(*event), execution.name(*chosen));
    let paths =
        joined(branches(*chosen, chains).iter().map(|path| joined(path.iter().map(name), " → ")), "; ");
    let mut steps = vec![
        text!("exercise.concurrent.ordered", event, paths),
        text!("exercise.concurrent.result", event, events = list(concurrent.iter().map(name))),
    ];
    if let Some(other) =
        concurrent.iter().find(|other| stamps[**other] != stamps[*chosen]).filter(|_| level == Level::Hard)
    {
        steps.push(text!(
            "exercise.concurrent.lamport",
            other = name(other),
            other_stamp = stamps[*other],
            event,
            stamp = stamps[*chosen]
        ));
    }
    steps
}
