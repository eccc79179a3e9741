//! Runs one request for two callers who want the same rows, and compares what they leave behind.
//!
//! The second caller reads as early as locks allow: it runs up to its first write or lasting lock, waits for the first
//! caller, and then goes on.

use super::local::{Caller, Local};
use super::{Dataset, mix};
use faultline_rows::value::{Row, Value};
use faultline_tables::database::Database;
use faultline_tables::outline::{Operand, Verb};
use faultline_tables::request::Invocation;
use faultline_tables::schema::ColumnId;
use faultline_tables::trial::{Races, Rival};
use std::collections::BTreeSet;

const DRAWS: u64 = 24;

fn results(caller: &Caller) -> Vec<&[Row]> {
    caller
        .ran
        .iter()
        .filter(|own| !own.bound.statement.outline().is_write())
        .map(|own| &own.output.rows[..])
        .collect()
}

fn has_written(caller: &Caller) -> bool {
    caller.commits > 0
}

/// Returns whether a caller has set a column to the value that its own condition demands, as a draw can by chance.
fn changes_nothing(caller: &Caller) -> bool {
    caller.ran.iter().any(|own| {
        let (outline, arguments) = (own.bound.statement.outline(), &own.bound.arguments);
        let is_kept = |(column, new): &(usize, Operand)| {
            let mut old = outline
                .conditions
                .iter()
                .filter(|own| own.column.column == *column)
                .flat_map(|own| &own.operands);
            matches!(new, Operand::Parameter(_))
                && old.any(|old| old != new && old.value(arguments) == new.value(arguments))
        };
        outline.verb == Verb::Update && outline.written.iter().any(is_kept)
    })
}

/// Returns whether a caller has read the constant that it then writes, as one does who books a seat that is taken.
fn has_read_its_own_value(caller: &Caller) -> bool {
    let outlines = || caller.ran.iter().map(|own| (own.bound.statement.outline(), &own.output));
    let is_written = |column: ColumnId, value: &Value| {
        let is_same =
            |(own, new): &(usize, Operand)| *own == column.column && *new == Operand::Constant(value.clone());
        outlines().any(|(own, _)| {
            own.verb == Verb::Update && own.tables[0] == column.table && own.written.iter().any(is_same)
        })
    };
    outlines().take_while(|(own, _)| !own.is_write()).any(|(own, output)| {
        let mut read = output.rows.iter().flat_map(|row| own.returned.iter().zip(row.iter()));
        read.any(|((_, item), value)| item.column().is_some_and(|column| is_written(column, value)))
    })
}

pub(super) fn run(dataset: &Dataset, request: usize, rival: &Rival) -> Races {
    let (mut races, Some(Some(own))) = (Races::default(), dataset.requests.get(request)) else {
        return Races::default();
    };
    let updates = own.templates().flat_map(|own| &own.outlines).filter(|own| own.is_write());
    let updated = BTreeSet::from_iter(updates.map(|own| own.tables[0]));
    // Two callers who compute the same value from the same old one have lost an update too.
    let is_computed = |table: usize, column: usize| {
        let mut all =
            own.templates().flat_map(|own| &own.outlines).filter(|own| own.tables.first() == Some(&table));
        all.any(|own| own.written.contains(&(column, Operand::Computed)))
    };
    for draw in 0..DRAWS {
        let invoke = |number: u64| {
            dataset.invoke(request, mix(number), number, false).expect("the request has statements")
        };
        let (first, other) = (invoke(2 * draw), invoke(2 * draw + 1));
        let argument = |(place, column): (usize, &Option<String>)| {
            if column.as_deref().is_some_and(rival.differs_in) { &other } else { &first }.arguments[place]
                .clone()
        };
        let second =
            Invocation { arguments: own.written.iter().enumerate().map(argument).collect(), ..other.clone() };
        let (mut alone, mut both) = (Local::new(dataset), Local::new(dataset));
        let (undisturbed, mut second) =
            (Caller::new(second.clone(), true).finish(&mut alone), Caller::new(second, true));
        while rival.is_concurrent && !second.would_exclude() && second.step(&mut both) {}
        let first = Caller::new(first, true).finish(&mut both);
        if first.has_stopped
            || !has_written(&first)
            || changes_nothing(&first)
            || has_read_its_own_value(&first)
        {
            continue;
        }
        let mut between = both.clone();
        let second = second.finish(&mut both);
        let is_blind = has_written(&second) && results(&second) == results(&undisturbed);
        let mut is_overwritten = |table: &usize| {
            let [initial, alone, between, both] =
                [&mut Local::new(dataset), &mut alone, &mut between, &mut both]
                    .map(|own| own.rows_of(*table));
            initial.iter().any(|(key, old)| {
                let [Some(alone), Some(between), Some(both)] =
                    [&alone, &between, &both].map(|own| own.get(key))
                else {
                    return false;
                };
                (0..old.len()).any(|column| {
                    between[column] != old[column]
                        && (between[column] != alone[column] || is_computed(*table, column))
                        && both[column] == alone[column]
                })
            })
        };
        races.count += 1;
        races.lost_update |= is_blind && !races.lost_update && updated.iter().any(&mut is_overwritten);
        races.both_wrote |= is_blind;
        races.second_wrote |= has_written(&second);
        races.can_be_torn |= first.commits > 1;
    }
    races
}
