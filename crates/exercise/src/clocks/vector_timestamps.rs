//! Give the vector timestamps of events.
//!
//! Level 1 has two processes, and level 2 has three. At level 3 a process learns of another one through the third.

use super::execution::Execution;
use super::space_time;
use crate::diagram::Tone;
use crate::notation::{SERVERS, list, vector};
use crate::{Dice, Exercise, Field, Kind, Level};
use faultline_texts::text;

pub const KIND: Kind = Kind {
    name: "vector-timestamps",
    lesson: "vector-clocks-and-counters",
    minutes: 4,
    title: || text!("exercise.vector.title"),
    rule: || text!("exercise.vector.rule"),
    generate,
};

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let processes = level.select([2, 3, 3]);

    let execution = dice.search(|dice| {
        let events = level.select([6, 7, 10]) + dice.below(level.select([3, 2, 2]));
        let messages = level.select([dice.between(2, 3), 3, 4]);
        let execution = Execution::draw(dice, processes, events, messages)?;
        let is_indirect = execution.messages().any(|message| relayed(&execution, message).is_some());
        (is_indirect || level != Level::Hard).then_some(execution)
    });
    let asked = execution.asked();
    let mut solved = space_time::draw(&execution, |_| Tone::Plain, "", |_| false);
    space_time::stamp(&mut solved, &execution, |event| vector(&execution.vector(event)), Tone::Good);
    let field = |event: &usize| {
        Field::vector(&execution.name(*event), execution.name(*event), execution.vector(*event))
    };
    Exercise {
        question: text!(
            "exercise.vector.question",
            order = list(&SERVERS[..processes]),
            events = list(asked.iter().map(|event| execution.name(*event)))
        ),
        diagram: Some(space_time::with_entries(&execution, &asked, 66.0)),
        fields: asked.iter().map(field).collect(),
        explanation: explain(&execution),
        solved: Some(solved),
        case: execution.to_json(),
        run: None,
    }
}

fn vector_before(execution: &Execution, event: usize) -> Vec<i64> {
    execution.events[event]
        .previous
        .map_or(vec![0; execution.processes], |previous| execution.vector(previous))
}

/// Returns a process, other than sender and receiver, whose entry in the receiver's vector clock the message
/// advances.
fn relayed(execution: &Execution, (send, receive): (usize, usize)) -> Option<usize> {
    let (sent, own) = (execution.vector(send), vector_before(execution, receive));
    (0..execution.processes)
        .find(|process| *process != execution.events[send].process && sent[*process] > own[*process])
}

fn explain(execution: &Execution) -> Vec<String> {
    let mut steps = Vec::new();
    for (send, receive) in execution.messages() {
        let process = SERVERS[execution.events[receive].process];
        steps.push(text!(
            "exercise.vector.receive",
            receive = execution.name(receive),
            sent = vector(&execution.vector(send)),
            send = execution.name(send),
            process,
            own = vector(&vector_before(execution, receive)),
            stamp = vector(&execution.vector(receive))
        ));
        if let Some(third) = relayed(execution, (send, receive)) {
            steps.push(text!("exercise.vector.relayed", third = SERVERS[third]));
        }
    }
    let all = list(
        execution
            .by_process()
            .map(|event| format!("{} = {}", execution.name(event), vector(&execution.vector(event)))),
    );
    steps.push(text!("exercise.vector.others", all));
    steps
}
