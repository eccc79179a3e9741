//! Which versions stay as siblings, and which version vector does their merge get?
//!
//! The versions come from clients that read at one server and then write through it. The levels have 4, 5 and 7 versions, on
//! two servers at level 1 and three servers otherwise.

use super::entries;
use crate::answer::Choice;
use crate::diagram::Tone;
use crate::notation::{SERVERS, list, servers, vector};
use crate::script::RingScript;
use crate::{Diagram, Dice, Exercise, Field, Kind, Level};
use faultline_ring::siblings::Siblings;
use faultline_texts::text;
use faultline_workload::operation::{Cell, Versioned};
use faultline_workload::version_vector::VersionVector;
use serde_json::{Value, json};

pub const KIND: Kind = Kind {
    name: "merge-siblings",
    lesson: "vector-clocks-and-counters",
    minutes: 3,
    title: || text!("exercise.siblings.title"),
    rule: || text!("exercise.siblings.rule"),
    generate,
};

struct Version {
    /// The version's value, which is also its name. Values say nothing about the order of the writes.
    value: usize,
    clock: VersionVector,
    /// The servers that the write reaches. The first one coordinates it.
    reached: Vec<usize>,
}

struct Case {
    servers: usize,
    /// All versions, in the order in which they were written.
    versions: Vec<Version>,
    /// The values that survive as siblings, ascending.
    kept: Vec<usize>,
    seen: VersionVector,
}

impl Case {
    fn by_value(&self) -> impl Iterator<Item = &Version> {
        (1..=self.versions.len())
            .filter_map(|value| self.versions.iter().find(|version| version.value == value))
    }

    fn describe(&self, version: &Version) -> String {
        format!("{} {}", name(version.value), vector(&entries(&version.clock, self.servers)))
    }

    /// Returns a surviving sibling that supersedes the version `old`, if any.
    fn replacement(&self, old: &Version) -> Option<&Version> {
        self.by_value().find(|new| {
            new.value != old.value && self.kept.contains(&new.value) && new.clock.covers_all(&old.clock)
        })
    }
}

fn name(value: usize) -> String {
    format!("v{value}")
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let wanted = dice.pick(level.select([&[1, 2, 2, 2], &[1, 2, 2, 3], &[2, 2, 3, 3]]));
    let case = dice.search(|dice| Some(play(level, dice)).filter(|case| case.kept.len() == wanted));
    let writer = dice.below(case.servers);
    let mut next = entries(&case.seen, case.servers);
    next[writer] += 1;
    let server = SERVERS[writer];
    let mut explanation: Vec<String> = case
        .by_value()
        .filter_map(|old| {
            Some(text!(
                "exercise.siblings.replaced",
                new = case.describe(case.replacement(old)?),
                old = case.describe(old)
            ))
        })
        .collect();
    let kept = list(
        case.by_value()
            .filter(|version| case.kept.contains(&version.value))
            .map(|version| case.describe(version)),
    );
    explanation.push(match wanted {
        1 => text!("exercise.siblings.single", kept),
        _ => text!("exercise.siblings.concurrent", kept),
    });
    explanation.push(text!(
        "exercise.siblings.next",
        seen = vector(&entries(&case.seen, case.servers)),
        server,
        next = vector(&next)
    ));
    let versions: Vec<Value> = case
        .by_value()
        .map(|version| json!({"name": name(version.value), "vector": entries(&version.clock, case.servers)}))
        .collect();
    Exercise {
        question: text!("exercise.siblings.question", order = list(&SERVERS[..case.servers]), server),
        diagram: Some(draw(&case, false)),
        fields: vec![
            Field::many(
                "kept",
                text!("exercise.siblings.kept"),
                Choice::named((1..=case.versions.len()).map(name)),
                case.kept.iter().map(|value| name(*value)),
            ),
            Field::vector("next", text!("exercise.siblings.vector"), next),
        ],
        explanation,
        solved: Some(draw(&case, true).without_choices()),
        case: json!({"versions": versions, "server": server}),
        run: Some(run(&case)),
    }
}

fn play(level: Level, dice: &mut Dice) -> Case {
    let (servers, count) = (level.select([2, 3, 3]), level.select([4, 5, 7]));
    let (mut rows, mut merged) = (vec![Siblings::default(); servers], Siblings::default());
    let mut versions = Vec::new();
    for value in dice.distinct(count, count).into_iter().map(|index| index + 1) {
        let reach = dice.between(1, 2);
        let reached = dice.distinct(reach, servers);
        let (mut row, actor) = (rows[reached[0]].clone(), reached[0] as u64);
        let context = row.seen().clone();
        let cell = Cell { content: Versioned::of(value as u64, 1), ..Cell::default() };
        row.put((actor, context.seen(actor) + 1), &context, cell);
        reached.iter().for_each(|server| rows[*server].merge(&row));
        merged.merge(&row);
        versions.push(Version { value, clock: row.seen().clone(), reached });
    }
    let mut kept: Vec<usize> =
        merged.versions().iter().map(|sibling| sibling.cell.content.value as usize).collect();
    kept.sort_unstable();
    Case { servers, versions, kept, seen: merged.seen().clone() }
}

fn draw(case: &Case, is_solved: bool) -> Diagram {
    let mut diagram = Diagram::new(340.0, 6.0 + 40.0 * case.versions.len().div_ceil(2) as f32);
    for (index, version) in case.by_value().enumerate() {
        let centre = (88.0 + 164.0 * (index % 2) as f32, 23.0 + 40.0 * (index / 2) as f32);
        let (label, tone) = match case.replacement(version) {
            _ if !is_solved => (case.describe(version), Tone::Plain),
            Some(new) => (format!("{} < {}", case.describe(version), name(new.value)), Tone::Faint),
            None => (case.describe(version), Tone::Good),
        };
        diagram.cell(centre, (148.0, 30.0), &label, tone).choosing("kept", name(version.value));
        diagram.text.push(label);
    }
    diagram
}

/// Returns a scenario that replays the writes. One extra server only receives them, so it ends up holding
/// the siblings.
fn run(case: &Case) -> Value {
    let (mut script, collector) = (RingScript::new(case.servers + 1), case.servers);
    for version in &case.versions {
        let reached = [&version.reached[..], &[collector]].concat();
        script.request(1, &reached[..1], json!(["bob", "read", "x"]));
        let say = text!(
            "exercise.siblings.say-write",
            server = SERVERS[reached[0]],
            value = version.value,
            version = case.describe(version),
            reached = list(servers(&reached))
        );
        script.request(1, &reached, json!({"send": ["bob", "write", "x", version.value], "say": say}));
    }
    let expect =
        if let [value] = case.kept[..] { json!({"value": value}) } else { json!({"siblings": case.kept}) };
    let say = text!("exercise.siblings.say-read", server = SERVERS[collector], values = list(&case.kept));
    script.request(0, &[collector], json!({"send": ["ada", "read", "x"], "expect": expect, "say": say}));
    script.finish((KIND.title)(), "siblings", (1, 1), json!([["x", 0]]))
}
