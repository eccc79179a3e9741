//! Give the Lamport timestamps of events.
//!
//! Level 1 has two processes. Level 2 has three. At level 3 the clocks start at different values. Every case has a receive
//! at which the message is ahead, and most have one at which the receiver is ahead.

use super::execution::Execution;
use super::space_time;
use crate::diagram::Tone;
use crate::notation::{SERVERS, list};
use crate::{Dice, Exercise, Field, Kind, Level};
use faultline_texts::text;
use serde_json::json;

pub const KIND: Kind = Kind {
    name: "lamport-timestamps",
    lesson: "lamport-clocks",
    minutes: 3,
    title: || text!("exercise.lamport.title"),
    rule: || text!("exercise.lamport.rule"),
    generate,
};

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let processes = level.select([2, 3, 3]);
    let initial: Vec<u32> = if level == Level::Hard {
        dice.distinct(3, 7).iter().map(|clock| *clock as u32).collect()
    } else {
        vec![0; processes]
    };

    let needs_late_message = dice.percent(level.select([50, 100, 100]));
    let (execution, stamps) = dice.search(|dice| {
        let events = level.select([6, 8, 10]) + dice.below(level.select([3, 2, 2]));
        let messages = level.select([dice.between(2, 4), 3, 4]);
        let execution = Execution::draw(dice, processes, events, messages)?;
        let stamps = execution.lamport(&initial);
        let leads: Vec<_> = execution
            .messages()
            .map(|(send, receive)| stamps[send].cmp(&clock_before(&execution, &stamps, &initial, receive)))
            .collect();
        (leads.iter().any(|lead| lead.is_gt())
            && (!needs_late_message || leads.iter().any(|lead| lead.is_lt())))
        .then_some((execution, stamps))
    });
    let asked = execution.asked();
    let mut solved = space_time::draw(&execution, |_| Tone::Plain, "", |_| false);
    space_time::stamp(&mut solved, &execution, |event| stamps[event].to_string(), Tone::Good);
    let mut case = execution.to_json();
    case["initial"] = json!(initial);
    let clocks = list(initial.iter().zip(SERVERS).map(|(clock, name)| format!("{name} = {clock}")));
    Exercise {
        question: text!(
            "exercise.lamport.question",
            clocks,
            events = list(asked.iter().map(|event| execution.name(*event)))
        ),
        diagram: Some(space_time::with_entries(&execution, &asked, 40.0)),
        fields: asked
            .iter()
            .map(|event| Field::whole(&execution.name(*event), execution.name(*event), stamps[*event]))
            .collect(),
        explanation: explain(&execution, &stamps, &initial),
        solved: Some(solved),
        case,
        run: None,
    }
}

fn clock_before(execution: &Execution, stamps: &[u32], initial: &[u32], event: usize) -> u32 {
    let event = &execution.events[event];
    event.previous.map_or(initial[event.process], |previous| stamps[previous])
}

fn explain(execution: &Execution, stamps: &[u32], initial: &[u32]) -> Vec<String> {
    let step = |(send, receive): (usize, usize)| {
        let (own, sent) = (clock_before(execution, stamps, initial, receive), stamps[send]);
        let step = text!(
            "exercise.lamport.receive",
            receive = execution.name(receive),
            sent,
            send = execution.name(send),
            own,
            stamp = stamps[receive]
        );
        match sent.cmp(&own) {
            std::cmp::Ordering::Less => format!("{step} {}", text!("exercise.lamport.own-wins")),
            std::cmp::Ordering::Equal => step,
            std::cmp::Ordering::Greater => format!("{step} {}", text!("exercise.lamport.message-wins")),
        }
    };
    let mut steps: Vec<String> = execution.messages().map(step).collect();
    let all =
        list(execution.by_process().map(|event| format!("{} = {}", execution.name(event), stamps[event])));
    steps.push(text!("exercise.lamport.others", all));
    steps
}
