//! Judges what keeps a request right beside other callers: transactions, locks, conditions and unique keys.
//!
//! A *guard* is a clause that makes a statement atomic or conditional, such as `FOR UPDATE`, `IF NOT EXISTS` or
//! `AND balance + :amount >= 0`. It does not change which rows a statement touches, so the simulator runs the statement
//! without it.

use super::clauses::{Clauses, split, writes_in_one_transaction};
use super::facts::{names, unique_keys};
use super::matching::Match;
use super::meaning::{Meaning, Verb, Written};
use super::{Finding, Mistake};
use faultline_tables::plan::Statement;
use faultline_tables::schema::{Store, Table};
use faultline_texts::text;

impl Match<'_> {
    /// Checks that a request is as exclusive, atomic and idempotent as the question demands. `text` has its statements.
    pub fn race(&self, text: &str) -> Option<Finding> {
        let (request, name) = (self.request, &self.request.name);
        let (own, mut clauses) = (Meaning::of(self.data, self.plan), split(text));
        let is_on_ring = self.data.schema.tables.iter().any(|table| table.store == Store::Ring);
        let is_transaction = !is_on_ring && writes_in_one_transaction(&clauses);
        clauses.retain(Clauses::touches_rows);
        let statements = Vec::from_iter(self.plan.statements.iter().zip(&clauses));
        let of_writes = statements.iter().filter(|(statement, _)| statement.write.is_some());
        let writes = Vec::from_iter(own.written.iter().zip(of_writes.map(|(_, clauses)| *clauses)));
        // Outside a transaction, a lock ends with its statement.
        let mut first_reads = statements.iter().take_while(|(statement, _)| statement.write.is_none());
        let is_read = |column: &String| own.returned.contains(column) || own.given.contains_key(column);
        let is_locked = is_transaction
            && first_reads.any(|(statement, clauses)| clauses.locks() && self.reads_contested_row(statement))
            && request.knows.iter().any(is_read);
        // Nor can a refusal undo the writes before it.
        let mut decisive = writes.iter().take(if is_transaction { writes.len() } else { 1 });
        let overwrites = |(written, clauses): &(&Written, &Clauses)| {
            written.verb == Verb::Update
                && !self.refuses(written, clauses)
                && !written.columns.iter().all(|column| clauses.adds_to(column))
        };
        let is_keyed = |(written, clauses): &(&Written, &Clauses)| {
            written.verb == Verb::Insert && self.refuses(written, clauses)
        };
        if let Some(invalid) = clauses.iter().find(|own| own.has_invalid_condition(is_on_ring)) {
            Some((
                Mistake::Incomplete,
                text!("model.invalid-condition", name, clause = invalid.guard, is_on_ring),
            ))
        } else if request.exclusive
            && !is_locked
            && !decisive.any(|(written, clauses)| self.refuses(written, clauses))
        {
            Some((Mistake::Race, text!("model.race.said", name)))
        } else if request.atomic && !is_transaction {
            Some((Mistake::NotAtomic, text!("model.not-atomic.said", name, is_on_ring)))
        } else if request.atomic && !is_locked && writes.iter().any(overwrites) {
            Some((Mistake::Race, text!("model.race.lost-update", name)))
        } else if request.idempotent && !writes.iter().any(is_keyed) {
            Some((Mistake::KeyNotUnique, text!("model.key-not-unique.retry", name)))
        } else {
            None
        }
    }

    /// Returns whether a write fails for the second of two callers who saw the same row.
    fn refuses(&self, written: &Written, clauses: &Clauses) -> bool {
        let table = self.data.table(written.rows.table);
        match written.verb {
            Verb::Update => self.request.knows.iter().any(|column| clauses.ends_its_condition_on(column)),
            // A plain insert on a ring overwrites the first caller's row, as an upsert does.
            Verb::Insert if table.store == Store::Ring => {
                clauses.guard == "IF NOT EXISTS" && self.has_natural_key(table)
            }
            Verb::Insert => !clauses.tolerates_duplicates() && self.has_natural_key(table),
            Verb::Delete => false,
        }
    }

    /// Returns whether a table has a unique key in which two callers collide. A generated key is new to every caller.
    fn has_natural_key(&self, table: &Table) -> bool {
        let natural = self.facts.grain(table).map(|fact| unique_keys(fact).split_off(1)).unwrap_or_default();
        // A shard checks a local key only among its own rows.
        let is_enforced = |columns: &[usize]| {
            table.store == Store::Unsharded || table.shard_key.iter().all(|own| columns.contains(own))
        };
        let unique = table
            .indexes
            .iter()
            .filter(|index| index.is_unique && (index.is_global || is_enforced(&index.columns)));
        let keys = unique
            .map(|index| &index.columns)
            .chain(is_enforced(&table.primary_key).then_some(&table.primary_key));
        keys.map(|key| names(table, key))
            .any(|key| natural.iter().any(|all| key.iter().all(|name| all.contains(name))))
    }

    /// Returns whether a statement reads from a table that the request updates.
    fn reads_contested_row(&self, statement: &Statement) -> bool {
        let updates = || self.wanted.written.iter().filter(|wanted| wanted.verb == Verb::Update);
        statement.sources.iter().map(|table| self.data.table(*table)).any(|table| {
            updates().any(|wanted| self.facts.grain(table) == Some(&self.facts.tables()[wanted.rows.table]))
        })
    }
}
