//! Which anomaly does this schedule show?
//!
//! The programs have the same form for all answers, so only their keys and their interleaving tell the anomaly. A case has at
//! most one anomaly, and reads an uncommitted value only if it is rolled back, so that the ANSI and Adya definitions agree.
//! Level 1 has anomalies of one row. Level 2 adds those of two rows, and phantoms. Level 3 adds a third transaction as a
//! distraction, except in the cases of [`phantom`].

use super::phantom::{self, Change};
use super::schedule::{self, Action, Step};
use super::server::Server;
use crate::answer::Choice;
use crate::diagram::Tone;
use crate::notation::{KEYS, TRANSACTIONS, list};
use crate::{Dice, Exercise, Field, Kind, Level};
use Action::{Commit, Read, Rollback, Write};
use faultline_check::dependencies::{Anomaly, Pattern};
use faultline_texts::text;
use faultline_transaction::Isolation;
use serde_json::json;

pub const KIND: Kind = Kind {
    name: "anomaly",
    lesson: "lost-updates-and-isolation",
    minutes: 3,
    title: || text!("exercise.anomaly.title"),
    rule: || text!("exercise.anomaly.rule"),
    generate,
};

const PATTERNS: [Pattern; 5] = [
    Pattern::DirtyRead,
    Pattern::NonRepeatableRead,
    Pattern::LostUpdate,
    Pattern::ReadSkew,
    Pattern::WriteSkew,
];
const SERVER: Server = Server::mysql(Isolation::ReadUncommitted);

fn choice(pattern: Option<Pattern>) -> Choice {
    match pattern {
        Some(Pattern::DirtyRead) => Choice::new("dirty-read", text!("exercise.anomaly.dirty-read")),
        Some(Pattern::NonRepeatableRead) => {
            Choice::new("non-repeatable-read", text!("exercise.anomaly.non-repeatable-read"))
        }
        Some(Pattern::LostUpdate) => Choice::new("lost-update", text!("exercise.anomaly.lost-update")),
        Some(Pattern::ReadSkew) => Choice::new("read-skew", text!("exercise.anomaly.read-skew")),
        Some(_) => Choice::new("write-skew", text!("exercise.anomaly.write-skew")),
        None => Choice::new("none", text!("exercise.anomaly.none")),
    }
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let (patterns, keys) = (&PATTERNS[..level.select([3, 5, 5])], level.select([2, 3, 4]));
    let mut options: Vec<Choice> = patterns.iter().copied().map(Some).map(choice).collect();
    options.extend((level != Level::Easy).then(|| Choice::new("phantom", text!("exercise.anomaly.phantom"))));
    options.push(choice(None));
    let answer = dice.below(options.len());
    let (wanted, id) = (patterns.get(answer).copied(), options[answer].id.clone());
    // Half of the schedules with a count have no phantom.
    let change = match wanted {
        _ if level == Level::Easy => None,
        None if id == "phantom" => Some(Change::Count),
        None => dice.percent(50).then_some(Change::Nothing),
        Some(Pattern::NonRepeatableRead) => dice.percent(50).then_some(Change::Row),
        Some(_) => None,
    };
    let field = Field::one("anomaly", "", options, id);
    if let Some(change) = change {
        return phantom::generate(change, field, dice);
    }
    let rolls_back = wanted == Some(Pattern::DirtyRead) || wanted.is_none() && dice.percent(50);
    let (mut steps, anomaly) = dice.search(|dice| {
        let steps =
            draw_steps(level, rolls_back, dice).filter(|steps| is_unambiguous(steps, wanted.is_some()))?;
        let mut anomalies = schedule::check(&steps).anomalies;
        let is_wanted = anomalies.iter().all(|anomaly| Some(anomaly.pattern) == wanted)
            && anomalies.is_empty() == wanted.is_none();
        is_wanted.then(|| (steps, anomalies.pop()))
    });
    let initial = schedule::assign_values(dice, &mut steps, keys);
    let results = SERVER.play(&initial, &steps).results;
    let (explanation, marked) = match &anomaly {
        Some(anomaly) => explain(&steps, anomaly),
        None => (explain_none(&steps), Vec::new()),
    };
    let tone = |index| {
        if marked.contains(&index) {
            Tone::Bad
        } else if marked.is_empty() {
            Tone::Good
        } else {
            Tone::Faint
        }
    };
    let mut case = json!({"initial": initial, "steps": schedule::to_json(&steps)});
    for (index, result) in results.iter().enumerate().filter(|(_, result)| result.is_some()) {
        case["steps"][index]["value"] = json!(result);
    }
    Exercise {
        question: text!("exercise.anomaly.question", initial = schedule::initial_values(&initial)),
        diagram: Some(schedule::table(&steps, &results, |index| {
            Tone::Series(steps[index].transaction as u8)
        })),
        fields: vec![field],
        solved: Some(schedule::table(&steps, &results, tone)),
        case,
        run: Some(SERVER.run_reads((KIND.title)(), &initial, &steps, &results, &choice(wanted).label)),
        explanation,
    }
}

/// Generates a transaction that reads twice and writes once, and one that reads once and writes once or
/// twice. With `rolls_back`, the second one rolls back. At difficulty 3, the first one also reads the row of
/// a third transaction.
fn draw_steps(level: Level, rolls_back: bool, dice: &mut Dice) -> Option<Vec<Step>> {
    let (count, keys) = (level.select([2, 2, 3]), level.select([2, 3, 4]));
    let (names, rows) = (dice.distinct(count, count), dice.distinct(keys, keys));
    let (shared, spare) = (&rows[..level.select([2, 3, 3])], rows[keys - 1]);
    let actions: &[Action] = if level == Level::Easy { &[Read, Write] } else { &[Read, Write, Write] };
    let mut program = |name: usize, actions: &[Action], end: Action| -> Vec<Step> {
        let accesses = actions.iter().map(|action| Step::new(name, *action, dice.pick(shared)));
        accesses.chain([Step::new(name, end, 0)]).collect()
    };
    let mut first = program(names[0], &[Read, Read, Write], Commit);
    let mut second = program(names[1], actions, if rolls_back { Rollback } else { Commit });
    if second[2].writes() && second[1].key == second[2].key {
        second.remove(2);
    }
    if level == Level::Hard {
        first.insert(dice.below(3), Step::new(names[0], Read, spare));
    }
    // A uniform interleaving seldom puts a whole transaction between two reads, which two of the anomalies need.
    let mut steps = if dice.percent(50) {
        let cut = dice.between(1, first.len() - 1);
        [&first[..cut], &second, &first[cut..]].concat()
    } else {
        schedule::interleave(dice, &[first, second])
    };
    if level == Level::Hard {
        let end = if !rolls_back && dice.percent(60) { Rollback } else { Commit };
        let third = [Read, Write, end].map(|action| Step::new(names[2], action, spare));
        steps = schedule::interleave(dice, &[steps, third.into()]);
    }
    let is_disputed = |index: usize| {
        let commits =
            |write: usize| schedule::has_ended(&steps, steps[write].transaction, Commit, steps.len());
        schedule::meets_open_write(&steps, index)
            && (steps[index].writes() || schedule::latest_write(&steps, index).is_some_and(commits))
    };
    let begins_before_end = |one: usize, other: usize| {
        steps.iter().position(|step| step.transaction == one) < schedule::end_of(&steps, other)
    };
    let overlap = begins_before_end(names[0], names[1]) && begins_before_end(names[1], names[0]);
    (overlap && !(0..steps.len()).any(is_disputed)).then_some(steps)
}

/// Returns whether a schedule makes a fair question: at most one anomaly name fits it, and it has conflicts
/// to examine even if it has no anomaly.
fn is_unambiguous(steps: &[Step], has_anomaly: bool) -> bool {
    let does =
        |transaction: usize, action: Action, key: usize| steps.contains(&Step::new(transaction, action, key));
    let rolls_back = |transaction: usize| schedule::has_ended(steps, transaction, Rollback, steps.len());
    // Each read of a key that another transaction writes: the read, the writer, and whether the read returns that write.
    let mut contacts = Vec::new();
    for (index, read) in steps.iter().enumerate().filter(|(_, step)| step.action == Read) {
        for (at, write) in steps.iter().enumerate() {
            if write.writes() && write.key == read.key && write.transaction != read.transaction {
                contacts.push((*read, write.transaction, schedule::latest_write(steps, index) == Some(at)));
            }
        }
    }
    // A blind overwrite is a lost update in some textbooks only.
    let overwrites_blindly = steps.iter().any(|write| {
        let is_rival =
            |other: &Step| other.writes() && other.key == write.key && other.transaction != write.transaction;
        write.writes() && steps.iter().any(is_rival) && !does(write.transaction, Read, write.key)
    });
    // The checker ignores what a transaction reads before it rolls back, but a student does not.
    if overwrites_blindly || contacts.iter().any(|(read, _, sees)| *sees && rolls_back(read.transaction)) {
        return false;
    }
    if !has_anomaly {
        return contacts.len() >= 2;
    }
    // A dirty read is one read. Every other anomaly is two reads between two transactions, and a third could form another.
    contacts.iter().all(|(read, writer, _)| {
        let pair = [read.transaction, *writer];
        let between = contacts.iter().filter(|(read, writer, _)| {
            pair.contains(&read.transaction) && pair.contains(writer) && !rolls_back(read.transaction)
        });
        between.count() <= if rolls_back(*writer) { 1 } else { 2 }
    })
}

/// Returns the explanation of an anomaly, and the indices of the steps that it mentions.
fn explain(steps: &[Step], anomaly: &Anomaly) -> (Vec<String>, Vec<usize>) {
    // The first edge is the rw edge of a cycle, or the wr edge of a dirty read.
    let (edge, back) = (anomaly.cycle[0], anomaly.cycle[anomaly.cycle.len() - 1]);
    let (from, to) = (edge.from as usize, edge.to as usize);
    let (one, other, key, second_key) =
        (TRANSACTIONS[from], TRANSACTIONS[to], KEYS[edge.key as usize], KEYS[back.key as usize]);
    let all = |transaction, action, key: u32| {
        (0..steps.len()).filter(move |index| {
            steps[*index]
                == Step { value: steps[*index].value, ..Step::new(transaction, action, key as usize) }
        })
    };
    let step = |transaction, action, key| all(transaction, action, key).next().map_or(0, |index| index + 1);
    let (read, write) = (step(from, Read, edge.key), step(to, Write, edge.key));
    let (text, contrast, numbers) = match anomaly.pattern {
        Pattern::DirtyRead => {
            let (write, read, end) = (
                step(from, Write, edge.key),
                step(to, Read, edge.key),
                schedule::end_of(steps, from).map_or(0, |end| end + 1),
            );
            (
                text!("exercise.anomaly.is-dirty-read", one, key, write, other, read, end),
                text!("exercise.anomaly.not-lost"),
                vec![write, read, end],
            )
        }
        Pattern::NonRepeatableRead => {
            let again = all(from, Read, edge.key).next_back().map_or(0, |index| index + 1);
            (
                text!("exercise.anomaly.is-non-repeatable", one, key, read, again, other, write),
                text!("exercise.anomaly.not-dirty"),
                vec![read, write, again],
            )
        }
        Pattern::LostUpdate => {
            let last = step(from, Write, edge.key);
            (
                text!("exercise.anomaly.is-lost-update", one, key, read, other, write, last),
                text!("exercise.anomaly.not-write-skew"),
                vec![read, write, last],
            )
        }
        Pattern::ReadSkew => {
            let late = step(from, Read, back.key);
            (
                text!("exercise.anomaly.is-read-skew", other, key, second_key, one, read, late),
                text!("exercise.anomaly.not-non-repeatable"),
                vec![read, write, step(to, Write, back.key), late],
            )
        }
        _ => {
            let (second_read, second_write) = (step(to, Read, back.key), step(from, Write, back.key));
            (
                text!(
                    "exercise.anomaly.is-write-skew",
                    one,
                    key,
                    read,
                    other,
                    write,
                    second_key,
                    second_read,
                    second_write
                ),
                text!("exercise.anomaly.not-same-row"),
                vec![read, write, second_read, second_write],
            )
        }
    };
    (vec![text, contrast.into()], numbers.iter().map(|number| number - 1).collect())
}

fn explain_none(steps: &[Step]) -> Vec<String> {
    let (committed, undone): (Vec<usize>, Vec<usize>) = (0..schedule::transactions(steps))
        .partition(|id| schedule::has_ended(steps, *id, Commit, steps.len()));
    let order = list(schedule::serial_order(steps, committed));
    let mut paragraphs = vec![text!("exercise.anomaly.is-none", order)];
    paragraphs.extend(
        undone.iter().map(|id| text!("exercise.anomaly.unread-rollback", transaction = TRANSACTIONS[*id])),
    );
    paragraphs
}
