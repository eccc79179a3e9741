//! Which session guarantees does a history break? (Terry et al., 1994)
//!
//! Each key has one writer, who writes 1, 2, and so on. A read returns all keys, so its result is a version vector, and the
//! guarantees are comparisons of such vectors, as in the paper. Level 1 has one key and two guarantees. Level 2 has two keys
//! and breaks at most one of the four. Level 3 has three keys, and often breaks two.

use super::replay::{self, Request};
use crate::answer::Choice;
use crate::diagram::{Anchor, Tone};
use crate::notation::{CLIENTS, KEYS, joined};
use crate::{Diagram, Dice, Exercise, Field, Kind, Level};
use faultline_texts::text;
use serde_json::{Value, json};

pub const KIND: Kind = Kind {
    name: "session-guarantees",
    lesson: "consistency-models",
    minutes: 4,
    title: || text!("exercise.sessions.title"),
    rule: || text!("exercise.sessions.rule"),
    generate,
};

#[derive(Clone, Copy, PartialEq)]
enum Guarantee {
    ReadYourWrites,
    MonotonicReads,
    MonotonicWrites,
    WritesFollowReads,
}

use Guarantee::{MonotonicReads, MonotonicWrites, ReadYourWrites, WritesFollowReads};

const GUARANTEES: [Guarantee; 4] = [ReadYourWrites, MonotonicReads, MonotonicWrites, WritesFollowReads];

impl Guarantee {
    fn choice(self) -> Choice {
        match self {
            ReadYourWrites => Choice::new("read-your-writes", text!("exercise.sessions.read-your-writes")),
            MonotonicReads => Choice::new("monotonic-reads", text!("exercise.sessions.monotonic-reads")),
            MonotonicWrites => Choice::new("monotonic-writes", text!("exercise.sessions.monotonic-writes")),
            WritesFollowReads => {
                Choice::new("writes-follow-reads", text!("exercise.sessions.writes-follow-reads"))
            }
        }
    }
}

/// A violated session guarantee: a read that lacks a value which an earlier step obliges it to include. Steps
/// are given by index.
struct Violation {
    guarantee: Guarantee,
    earlier: usize,
    /// A write that the read returned, and that the client of step `earlier` made after that step. It obliges
    /// the read to include the step's value, even if another client reads.
    via: Option<usize>,
    read: usize,
    key: usize,
    missed: usize,
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let (keys, asked) = (level.select([1, 2, 3]), &GUARANTEES[..level.select([2, 4, 4])]);
    let count = dice.pick(level.select([&[0, 1, 1, 2], &[0, 1, 1, 1, 1], &[1, 1, 2, 2, 2]]));
    let wanted: Vec<Guarantee> = dice.subset(count, asked.len()).iter().map(|index| asked[*index]).collect();
    let (steps, violations) = dice.search(|dice| {
        let steps = draw_steps(level, keys, &wanted, dice)?;
        let all = find_violations(&steps);
        let first =
            |guarantee: &Guarantee| all.iter().position(|violation| violation.guarantee == *guarantee);
        let firsts: Vec<usize> = wanted.iter().map(first).collect::<Option<_>>()?;
        // Definitions differ on whether a read of one's own write counts for "writes follow reads".
        let is_disputed = |violation: &Violation| {
            violation.guarantee == WritesFollowReads
                && writer(&steps, violation.key) == Some(steps[violation.earlier].client)
        };
        if all.iter().any(is_disputed) || stale_read(&steps).is_none() {
            return None;
        }
        let violations: Vec<Violation> = all
            .into_iter()
            .enumerate()
            .filter(|(index, _)| firsts.contains(index))
            .map(|(_, one)| one)
            .collect();
        Some((steps, violations))
    });
    let step = |step: &Request| {
        let values: serde_json::Map<String, Value> =
            step.values.iter().map(|(key, value)| (KEYS[*key].into(), json!(value))).collect();
        json!({"client": CLIENTS[step.client], "kind": if step.is_write { "write" } else { "read" }, "values": values})
    };
    let options = asked.iter().map(|guarantee| guarantee.choice()).collect();
    Exercise {
        question: text!("exercise.sessions.question").into(),
        diagram: Some(draw(&steps, None)),
        fields: vec![Field::many(
            "broken",
            "",
            options,
            violations.iter().map(|violation| violation.guarantee.choice().id),
        )],
        explanation: explain(&steps, &violations, asked),
        solved: Some(draw(&steps, Some(&violations))),
        case: json!({"steps": steps.iter().map(step).collect::<Vec<_>>()}),
        run: Some(replay::run((KIND.title)(), keys, &steps)),
    }
}

/// Generates random requests that break no session guarantee other than those in `allowed`.
fn draw_steps(level: Level, keys: usize, allowed: &[Guarantee], dice: &mut Dice) -> Option<Vec<Request>> {
    let (clients, length) = (level.select([2, 3, 3]), level.select([6, 6, 8]));
    let writers: Vec<usize> = (0..keys).map(|_| dice.below(clients)).collect();
    let (mut latest, mut steps) = (vec![0; keys], Vec::new());
    for index in 0..length {
        if index == 0 || index + 1 < length && dice.percent(40) {
            let key = dice.below(keys);
            latest[key] += 1;
            steps.push(Request { client: writers[key], is_write: true, values: vec![(key, latest[key])] });
            continue;
        }
        let is_valid = (0..4).any(|_| {
            steps.truncate(index);
            let values = latest
                .iter()
                .enumerate()
                .map(|(key, latest)| (key, dice.between(0, *latest + 1).min(*latest)))
                .collect();
            steps.push(Request { client: dice.below(clients), is_write: false, values });
            violations_at(&steps, index).iter().all(|violation| allowed.contains(&violation.guarantee))
        });
        if !is_valid {
            return None;
        }
    }
    let is_complete =
        !latest.contains(&0) && (0..clients).all(|client| steps.iter().any(|step| step.client == client));
    is_complete.then_some(steps)
}

fn writer(steps: &[Request], key: usize) -> Option<usize> {
    steps.iter().find(|step| step.is_write && step.values[0].0 == key).map(|step| step.client)
}

fn find_violations(steps: &[Request]) -> Vec<Violation> {
    (0..steps.len())
        .filter(|read| !steps[*read].is_write)
        .flat_map(|read| violations_at(steps, read))
        .collect()
}

fn violations_at(steps: &[Request], read: usize) -> Vec<Violation> {
    let (result, mut found) = (&steps[read].values, Vec::new());
    for (earlier, step) in steps[..read].iter().enumerate() {
        let Some(&(key, missed)) = step.values.iter().find(|(key, value)| result[*key].1 < *value) else {
            continue;
        };
        if step.client == steps[read].client {
            let guarantee = if step.is_write { ReadYourWrites } else { MonotonicReads };
            found.push(Violation { guarantee, earlier, via: None, read, key, missed });
        }
        let is_shown = |write: &Request| {
            write.is_write && write.client == step.client && result.contains(&write.values[0])
        };
        if let Some(via) = (earlier + 1..read).find(|via| is_shown(&steps[*via])) {
            let guarantee = if step.is_write { MonotonicWrites } else { WritesFollowReads };
            found.push(Violation { guarantee, earlier, via: Some(via), read, key, missed });
        }
    }
    found
}

/// Returns the index of a read that misses an earlier write, yet breaks no session guarantee.
fn stale_read(steps: &[Request]) -> Option<usize> {
    (0..steps.len()).find(|read| {
        let is_missed =
            |write: &Request| write.is_write && steps[*read].values[write.values[0].0].1 < write.values[0].1;
        !steps[*read].is_write
            && steps[..*read].iter().any(is_missed)
            && violations_at(steps, *read).is_empty()
    })
}

fn values(step: &Request) -> String {
    joined(step.values.iter().map(|(key, value)| format!("{}={value}", KEYS[*key])), " ")
}

fn explain(steps: &[Request], violations: &[Violation], asked: &[Guarantee]) -> Vec<String> {
    let broken = |violation: &Violation| {
        let (client, reader) =
            (CLIENTS[steps[violation.earlier].client], CLIENTS[steps[violation.read].client]);
        let (earlier, read, key) = (violation.earlier + 1, violation.read + 1, KEYS[violation.key]);
        let (new, old) = (
            format!("{key}={}", violation.missed),
            format!("{key}={}", steps[violation.read].values[violation.key].1),
        );
        let shown = violation.via.map(|via| values(&steps[via])).unwrap_or_default();
        match violation.guarantee {
            ReadYourWrites => text!("exercise.sessions.broken-ryw", client, new, earlier, old, read),
            MonotonicReads => text!("exercise.sessions.broken-mr", client, new, earlier, old, read),
            MonotonicWrites => {
                text!("exercise.sessions.broken-mw", client, new, earlier, shown, read, reader, old)
            }
            WritesFollowReads => {
                text!("exercise.sessions.broken-wfr", client, new, earlier, shown, read, reader, old)
            }
        }
    };
    let kept = |guarantee: &Guarantee| match guarantee {
        ReadYourWrites => text!("exercise.sessions.kept-ryw"),
        MonotonicReads => text!("exercise.sessions.kept-mr"),
        MonotonicWrites => text!("exercise.sessions.kept-mw"),
        WritesFollowReads => text!("exercise.sessions.kept-wfr"),
    };
    let mut paragraphs: Vec<String> = violations.iter().map(broken).collect();
    paragraphs.push(joined(
        asked.iter().filter(|guarantee| violations.iter().all(|one| one.guarantee != **guarantee)).map(kept),
        " ",
    ));
    paragraphs.retain(|paragraph| !paragraph.is_empty());
    paragraphs.extend(
        stale_read(steps).map(|read| {
            text!("exercise.sessions.stale", client = CLIENTS[steps[read].client], step = read + 1)
        }),
    );
    paragraphs
}

fn draw(steps: &[Request], violations: Option<&[Violation]>) -> Diagram {
    let mut diagram = Diagram::new(340.0, 30.0 + 32.0 * steps.len() as f32);
    let clients = steps.iter().map(|step| step.client + 1).max().unwrap_or(1);
    let x = |client: usize| 19.0 + 320.0 * (client as f32 + 0.5) / clients as f32;
    for (client, name) in CLIENTS[..clients].iter().enumerate() {
        diagram.heading((x(client), 10.0), name, Anchor::Middle);
        diagram.line((x(client), 22.0), (x(client), diagram.height - 2.0), Tone::Faint);
    }
    for (index, step) in steps.iter().enumerate() {
        let (y, label) = (
            42.0 + 32.0 * index as f32,
            format!("{} {}", if step.is_write { "W" } else { "R" }, values(step)),
        );
        let tone = match violations {
            None => Tone::Series(step.client as u8),
            Some(all) if all.iter().any(|one| one.read == index) => Tone::Bad,
            Some(all) if all.iter().any(|one| one.earlier == index || one.via == Some(index)) => {
                Tone::Series(0)
            }
            Some(_) => Tone::Faint,
        };
        diagram.label((8.0, y), index + 1, Tone::Plain);
        diagram.cell((x(step.client), y), (104.0, 26.0), &label, tone);
        diagram.text.push(format!("{}. {}: {label}", index + 1, CLIENTS[step.client]));
    }
    diagram
}
