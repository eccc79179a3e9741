//! Guards: the clauses that make a statement atomic or conditional, such as `FOR UPDATE` and `IF NOT EXISTS`. They do
//! not change which rows it touches, so the simulator runs a statement without them, and this module judges them.

use super::facts::unique_keys;
use super::matching::Match;
use super::meaning::{Meaning, Verb, Written};
use super::{Finding, Mistake};
use faultline_tables::plan::Statement;
use faultline_tables::schema::{Store, Table};
use faultline_texts::text;

const GUARDS: [&str; 4] = [" FOR UPDATE", " IF ", " ON DUPLICATE KEY ", " ON CONFLICT"];

/// Splits statements without their comments into pairs of a statement and its guard, which may be empty.
fn split(statements: &str) -> Vec<(String, String)> {
    let lines = statements.lines().map(|line| line.split("--").next().unwrap_or_default());
    let code = Vec::from_iter(lines.flat_map(str::split_whitespace)).join(" ");
    let pair = |statement: &str| {
        let upper = statement.to_ascii_uppercase();
        let end = GUARDS.iter().filter_map(|guard| upper.find(guard)).min().unwrap_or(upper.len());
        (statement[..end].to_string(), upper[end..].trim().to_string())
    };
    code.split(';').map(pair).collect()
}

pub(super) fn without_guards(statements: &str) -> String {
    Vec::from_iter(split(statements).into_iter().map(|(statement, _)| statement)).join(";")
}

fn has_word(text: &str, word: &str) -> bool {
    text.split(|sign: char| !sign.is_alphanumeric() && sign != '_').any(|own| own.eq_ignore_ascii_case(word))
}

impl Match<'_> {
    /// Checks that an exclusive request can refuse its second caller: by a condition on its update, by a unique key, or
    /// by reading the row's state under a lock. `text` has the request's statements.
    pub fn race(&self, text: &str) -> Option<Finding> {
        if !self.request.exclusive {
            return None;
        }
        let (own, mut guards) = (Meaning::of(self.data, self.plan), split(text));
        let is_transaction =
            guards.iter().any(|(code, _)| has_word(code, "BEGIN") || has_word(code, "START"));
        guards.retain(|(code, _)| {
            ["SELECT", "INSERT", "UPDATE", "DELETE"].iter().any(|verb| has_word(code, verb))
        });
        let guarded = Vec::from_iter(self.plan.statements.iter().zip(guards.iter().map(|(_, guard)| guard)));
        let writes = guarded.iter().filter(|(statement, _)| statement.write.is_some());
        let is_refused = writes.zip(&own.written).any(|((_, guard), written)| self.refuses(written, guard));
        // Outside a transaction, a lock ends with its statement.
        let mut first_reads = guarded.iter().take_while(|(statement, _)| statement.write.is_none());
        let is_locked = is_transaction
            && first_reads.any(|(statement, guard)| {
                guard.starts_with("FOR UPDATE") && self.reads_contested_row(statement)
            })
            && self
                .request
                .knows
                .iter()
                .any(|column| own.returned.contains(column) || own.given.contains_key(column));
        (!is_refused && !is_locked)
            .then(|| (Mistake::Race, text!("model.race.said", name = self.request.name)))
    }

    /// Returns whether a write fails for the second caller.
    fn refuses(&self, written: &Written, guard: &str) -> bool {
        let table = self.data.table(written.rows.table);
        match written.verb {
            Verb::Update => self.request.knows.iter().any(|column| {
                written.rows.selected_by.contains(column)
                    || guard.starts_with("IF ") && has_word(guard, column)
            }),
            // A plain insert on a ring overwrites the first caller's row, as an upsert does.
            Verb::Insert if table.store == Store::Ring => {
                guard == "IF NOT EXISTS" && self.has_natural_key(table)
            }
            Verb::Insert => !has_word(guard, "UPDATE") && self.has_natural_key(table),
            Verb::Delete => false,
        }
    }

    /// Returns whether a table has a unique key in which two callers collide. A generated key is new to every caller.
    fn has_natural_key(&self, table: &Table) -> bool {
        let natural = self.facts.grain(table).map(|fact| unique_keys(fact).split_off(1)).unwrap_or_default();
        unique_keys(table)
            .iter()
            .any(|key| natural.iter().any(|all| key.iter().all(|name| all.contains(name))))
    }

    /// Returns whether a statement reads from a table that the request updates. A ring has no locks.
    fn reads_contested_row(&self, statement: &Statement) -> bool {
        let updates = || self.wanted.written.iter().filter(|wanted| wanted.verb == Verb::Update);
        statement.sources.iter().map(|table| self.data.table(*table)).any(|table| {
            table.store != Store::Ring
                && updates()
                    .any(|wanted| self.facts.grain(table) == Some(&self.facts.tables()[wanted.rows.table]))
        })
    }
}
