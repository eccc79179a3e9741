//! What do the reads of a transaction return at an isolation level?
//!
//! Level 1 has one writer, and three isolation levels with three different answers. Level 2 has two rows and two writers, of
//! which one may roll back. At level 3 the reader also updates a row that another transaction has changed.

use super::schedule::{self, Action, Step};
use super::server::Server;
use crate::diagram::Tone;
use crate::notation::{KEYS, TRANSACTIONS, list};
use crate::{Dice, Exercise, Field, Kind, Level};
use Action::{Add, Commit, Read, Rollback, Write};
use Isolation::{ReadCommitted, ReadUncommitted, RepeatableRead};
use faultline_texts::text;
use faultline_transaction::{Engine, Isolation};
use serde_json::json;

pub const KIND: Kind = Kind {
    name: "isolation-read",
    lesson: "lost-updates-and-isolation",
    minutes: 3,
    title: || text!("exercise.isolation.title"),
    rule: || text!("exercise.isolation.rule"),
    generate,
};

const LEVELS: [Isolation; 3] = [ReadUncommitted, ReadCommitted, RepeatableRead];

fn level_name(isolation: Isolation) -> &'static str {
    match isolation {
        ReadUncommitted => text!("exercise.isolation.read-uncommitted"),
        ReadCommitted => text!("exercise.isolation.read-committed"),
        _ => text!("exercise.isolation.repeatable-read"),
    }
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let isolation = dice.pick(&LEVELS);
    // PostgreSQL has no read uncommitted, and at repeatable read it would refuse the update of level 3.
    let fits_postgresql = isolation == ReadCommitted || isolation == RepeatableRead && level != Level::Hard;
    let server = Server {
        engine: if fits_postgresql && dice.percent(50) { Engine::PostgreSql } else { Engine::MySql },
        isolation,
    };
    let (steps, initial, by_level) = dice.search(|dice| {
        let mut steps = draw_steps(level, dice)?;
        let initial = schedule::assign_values(dice, &mut steps, level.select([1, 2, 2]));
        let by_level = LEVELS.map(|isolation| Server::mysql(isolation).play(&initial, &steps).results);
        let differ = by_level[0] != by_level[1] && by_level[1] != by_level[2] && by_level[0] != by_level[2];
        differ.then_some((steps, initial, by_level))
    });
    let results = server.play(&initial, &steps).results;
    let reads: Vec<(usize, i32)> =
        results.iter().enumerate().filter_map(|(index, result)| Some((index, (*result)?))).collect();
    let mut explanation: Vec<String> =
        reads.iter().map(|(index, value)| explain_read(&steps, isolation, *index, *value)).collect();
    for (other, results) in LEVELS.iter().zip(&by_level).filter(|(other, _)| **other != isolation) {
        explanation.push(text!(
            "exercise.isolation.other-level",
            level = level_name(*other),
            values = list(results.iter().flatten())
        ));
    }
    let field = |(index, value): &(usize, i32)| {
        Field::whole(
            &format!("step-{}", index + 1),
            text!("exercise.isolation.field", step = index + 1, key = KEYS[steps[*index].key]),
            *value,
        )
    };
    let engine = if server.engine == Engine::MySql { "MySQL" } else { "PostgreSQL" };
    let mut situation = text!(
        "exercise.isolation.situation",
        engine,
        level = level_name(isolation),
        initial = schedule::initial_values(&initial)
    );
    if let Some(add) = steps.iter().find(|step| step.action == Add) {
        situation = format!(
            "{situation} {}",
            text!("exercise.isolation.update", key = KEYS[add.key], amount = add.value)
        );
    }
    let ending = text!(
        "exercise.isolation.say-end",
        level = level_name(isolation),
        values = list(results.iter().flatten())
    );
    Exercise {
        question: format!("{situation}\n\n{}", text!("exercise.isolation.question")),
        diagram: Some(schedule::table(&steps, &[], |index| Tone::Series(steps[index].transaction as u8))),
        fields: reads.iter().map(field).collect(),
        explanation,
        solved: Some(schedule::table(&steps, &results, |index| {
            if steps[index].action == Read { Tone::Good } else { Tone::Plain }
        })),
        case: json!({"engine": server.ids().0, "isolation": server.ids().1, "initial": initial, "steps": schedule::to_json(&steps)}),
        run: Some(server.run_reads((KIND.title)(), &initial, &steps, &results, &ending)),
    }
}

fn draw_steps(level: Level, dice: &mut Dice) -> Option<Vec<Step>> {
    let keys = level.select([1, 2, 2]);
    let mut reader: Vec<Step> =
        (0..level.select([3, 4, 3])).map(|_| Step::new(0, Read, dice.below(keys))).collect();
    let mut writer: Vec<Step> =
        (0..dice.between(1, 2)).map(|_| Step::new(1, Write, dice.below(keys))).collect();
    if level == Level::Hard {
        reader.insert(2, Step { value: dice.between(1, 9) as i32, ..Step::new(0, Add, writer[0].key) });
        reader.insert(3, Step::new(0, Read, writer[0].key));
    }
    writer.push(Step::new(1, Commit, 0));
    let mut programs = vec![reader, writer];
    if level != Level::Easy {
        programs.push(vec![
            Step::new(2, Write, dice.below(keys)),
            Step::new(2, dice.pick(&[Commit, Rollback]), 0),
        ]);
    }
    let mut steps = schedule::interleave(dice, &programs);
    steps.push(Step::new(0, Commit, 0));
    // The levels can differ only if a read meets an open write, and T2 commits between two reads.
    let is_read = |step: &Step| step.action == Read;
    let (before, after) = steps.split_at(schedule::end_of(&steps, 1)?);
    let is_promising = before.iter().any(is_read)
        && after.iter().any(is_read)
        && (0..steps.len()).any(|index| schedule::meets_open_write(&steps, index));
    (is_promising && !schedule::has_blocked_write(&steps)).then_some(steps)
}

fn explain_read(steps: &[Step], isolation: Isolation, index: usize, value: i32) -> String {
    let (step, key) = (index + 1, KEYS[steps[index].key]);
    let is_write = |write: &Step| write.writes() && write.key == steps[index].key;
    if let Some(add) = steps[..index].iter().find(|write| is_write(write) && write.transaction == 0) {
        return text!("exercise.isolation.own", step, value, base = value - add.value);
    }
    let snapshot = steps.iter().position(|step| step.transaction == 0).unwrap_or(0) + 1;
    let source =
        steps.iter().find(|write| is_write(write) && write.value == value).map(|write| write.transaction);
    match (isolation, source) {
        (RepeatableRead, _) => text!("exercise.isolation.snapshot", step, value, snapshot, key),
        (ReadUncommitted, Some(writer)) if !schedule::has_ended(steps, writer, Commit, index) => {
            text!("exercise.isolation.dirty", step, value, writer = TRANSACTIONS[writer])
        }
        (_, Some(writer)) => {
            text!("exercise.isolation.committed", step, value, writer = TRANSACTIONS[writer], key)
        }
        (_, None) => text!("exercise.isolation.initial", step, value, key),
    }
}
