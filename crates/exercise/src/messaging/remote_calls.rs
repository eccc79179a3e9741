//! A client retries a remote call. What does the server end with, and what can the client know?
//!
//! At level 1 the server executes every request. Level 2 adds a table of request ids in memory, and crashes. At level 3 an
//! assignment comes first, and one request of either call arrives after everything else.

use crate::answer::Choice;
use crate::diagram::{Anchor, Tone};
use crate::notation::list;
use crate::{Diagram, Dice, Exercise, Field, Kind, Level};
use faultline_texts::text;
use serde_json::json;

pub const KIND: Kind = Kind {
    name: "remote-calls",
    lesson: "remote-calls",
    minutes: 3,
    title: || text!("exercise.calls.title"),
    rule: || text!("exercise.calls.rule"),
    generate,
};

#[derive(Clone, Copy, PartialEq)]
enum Delivery {
    RequestLost,
    ReplyLost,
    /// The server executes the request, and restarts before it replies.
    Crash,
    /// The request arrives after all others.
    Late,
    Answered,
}

#[derive(Clone, Copy)]
struct Attempt {
    is_add: bool,
    fate: Delivery,
}

/// Where a server keeps the ids of the calls that it has executed.
#[derive(Clone, Copy, PartialEq)]
enum Table {
    None,
    Memory,
    Disk,
}

struct Case {
    initial: usize,
    assigned: usize,
    added: usize,
    attempts: Vec<Attempt>,
}

impl Case {
    /// Returns the final value, and the numbers of the attempts that were executed, in order.
    fn serve(&self, table: Table) -> (usize, Vec<usize>) {
        let mut arrivals =
            Vec::from_iter((1..).zip(&self.attempts).filter(|(_, one)| one.fate != Delivery::RequestLost));
        arrivals.sort_by_key(|(_, one)| one.fate == Delivery::Late);
        let (mut value, mut executed, mut seen) = (self.initial, Vec::new(), Vec::new());
        for (number, attempt) in arrivals {
            if table == Table::None || !seen.contains(&attempt.is_add) {
                value = if attempt.is_add { value + self.added } else { self.assigned };
                executed.push(number);
                seen.push(attempt.is_add);
            }
            if attempt.fate == Delivery::Crash && table == Table::Memory {
                seen.clear();
            }
        }
        (value, executed)
    }

    fn call(&self, attempt: &Attempt) -> String {
        if attempt.is_add { format!("add({})", self.added) } else { format!("set({})", self.assigned) }
    }
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let tables = &[Table::None, Table::Memory, Table::Disk][..level.select([1, 3, 3])];
    let case = dice.search(|dice| {
        let mut fates = Vec::new();
        if level == Level::Hard {
            let first = dice.pick(&[
                Delivery::Late,
                Delivery::Late,
                Delivery::ReplyLost,
                Delivery::RequestLost,
                Delivery::Crash,
            ]);
            fates.extend([first, Delivery::Answered].map(|fate| Attempt { is_add: false, fate }));
        }
        let failures =
            &[Delivery::RequestLost, Delivery::ReplyLost, Delivery::Crash][..level.select([2, 3, 3])];
        let count = dice.between(2, level.select([5, 5, 4]));
        fates.extend((0..count).map(|_| Attempt { is_add: true, fate: dice.pick(failures) }));
        if level == Level::Hard && fates[0].fate != Delivery::Late {
            fates[2 + dice.below(count - 1)].fate = Delivery::Late;
        }
        fates
            .last_mut()
            .filter(|_| dice.percent(50))
            .into_iter()
            .for_each(|last| last.fate = Delivery::Answered);
        let is_hidden = |one: &Attempt| [Delivery::ReplyLost, Delivery::Crash].contains(&one.fate);
        let case = Case {
            initial: 10 * dice.between(1, 20),
            assigned: 10 * dice.between(30, 50),
            added: dice.between(2, 9),
            attempts: fates,
        };
        case.attempts.iter().any(is_hidden).then_some(case)
    });
    let (mut fields, mut explanation) = (Vec::new(), Vec::new());
    for table in tables {
        let (value, executed) = case.serve(*table);
        let executed = list(executed);
        let (id, label, step) = match table {
            Table::None => {
                ("plain", text!("exercise.calls.plain"), text!("exercise.calls.why-plain", executed, value))
            }
            Table::Memory => (
                "memory",
                text!("exercise.calls.memory"),
                text!("exercise.calls.why-memory", executed, value),
            ),
            Table::Disk => {
                ("disk", text!("exercise.calls.disk"), text!("exercise.calls.why-disk", executed, value))
            }
        };
        fields.push(Field::whole(id, label, value as u32));
        explanation.push(step);
    }
    let adds = Vec::from_iter(case.attempts.iter().filter(|one| one.is_add));
    let (least, most) = (adds.iter().filter(|one| one.fate == Delivery::Answered).count(), adds.len());
    fields.push(Field::many(
        "possible",
        text!("exercise.calls.possible"),
        Choice::named(0..=5),
        least..=most,
    ));
    explanation.push(text!("exercise.calls.why-possible", is_answered = least == 1, least, most));
    let name = |fate: Delivery| ["request_lost", "reply_lost", "crash", "late", "answered"][fate as usize];
    let attempts = Vec::from_iter(
        case.attempts
            .iter()
            .map(|one| json!({"call": if one.is_add { "add" } else { "set" }, "fate": name(one.fate)})),
    );
    let mut situation = text!("exercise.calls.situation", initial = case.initial, added = case.added);
    if level > Level::Easy {
        situation = format!("{situation} {}", text!("exercise.calls.ids", has_set = level == Level::Hard));
    }
    Exercise {
        question: format!("{situation}\n\n{}", text!("exercise.calls.question")),
        diagram: Some(draw(&case)),
        fields,
        explanation,
        solved: Some(draw(&case)),
        case: json!({"initial": case.initial, "set": case.assigned, "add": case.added, "attempts": attempts}),
        run: None,
    }
}

fn draw(case: &Case) -> Diagram {
    const CLIENT: f32 = 92.0;
    const SERVER: f32 = 310.0;
    let mut diagram = Diagram::new(340.0, 30.0 + 46.0 * case.attempts.len() as f32);
    for (x, name) in [(CLIENT, text!("exercise.calls.client")), (SERVER, text!("exercise.calls.server"))] {
        diagram.heading((x, 10.0), name, Anchor::Middle);
        diagram.line((x, 22.0), (x, diagram.height), Tone::Faint);
    }
    for (row, attempt) in case.attempts.iter().enumerate() {
        let (y, middle) = (34.0 + 46.0 * row as f32, (CLIENT + SERVER) / 2.0);
        let call = format!("{}. {}", row + 1, case.call(attempt));
        let (fate, reply_x) = match attempt.fate {
            Delivery::RequestLost => (text!("exercise.calls.request-lost"), None),
            Delivery::ReplyLost => (text!("exercise.calls.reply-lost"), Some(middle)),
            Delivery::Crash => (text!("exercise.calls.crash"), None),
            Delivery::Late => (text!("exercise.calls.late"), None),
            Delivery::Answered => (text!("exercise.calls.answered"), Some(CLIENT)),
        };
        let tone = if attempt.fate == Delivery::Answered { Tone::Good } else { Tone::Bad };
        let arrives = ![Delivery::RequestLost, Delivery::Late].contains(&attempt.fate);
        diagram.aligned((2.0, y), &call, Anchor::Start, Tone::Plain);
        diagram
            .arrow((CLIENT, y), (if arrives { SERVER } else { middle }, y), Tone::Plain)
            .dashed(attempt.fate == Delivery::Late);
        diagram.label((middle, y + 12.0), fate, tone);
        reply_x.into_iter().for_each(|x| _ = diagram.arrow((SERVER, y + 24.0), (x, y + 24.0), tone));
        diagram.text.push(format!("{call}: {fate}"));
    }
    diagram
}
