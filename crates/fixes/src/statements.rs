//! The fixes that change a database's SQL: a constraint, a transaction, and locking reads.

use crate::Fix;
use faultline_rows::splitter::{Piece, Splitter};
use faultline_scenario::schema::PartSection;
use faultline_tables::database::Database;
use faultline_tables::request::Step;
use faultline_tables::schema::Store;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct SqlChange {
    /// A statement to add to the tables.
    pub constraint: Option<String>,
    /// The new statements of some requests.
    statements: BTreeMap<String, Vec<String>>,
}

impl SqlChange {
    /// Returns what a fix changes against the violations of a rule.
    pub fn of(fix: Fix, database: &dyn Database, rule: &str) -> SqlChange {
        let constraint = (fix == Fix::Constraint).then(|| database.rule(rule).ok()?.constraint()).flatten();
        let named = database.source().requests.iter().enumerate().filter(|(_, (name, _))| !name.is_empty());
        let guarded =
            named.filter_map(|(request, (name, _))| Some((name.clone(), guarded(fix, database, request)?)));
        SqlChange { constraint, statements: guarded.collect() }
    }

    pub fn apply(&self, section: &mut PartSection) {
        let PartSection::Database(sql) = section else { return };
        if let Some(constraint) = self.constraint.as_ref().filter(|own| !sql.tables.contains(*own)) {
            // The text can end in a comment, or in a statement without its semicolon.
            let separator = if sql.tables.trim_end().ends_with(';') { "\n" } else { "\n;\n" };
            sql.tables = format!("{}{separator}{constraint}\n", sql.tables.trim_end());
        }
        sql.statements.extend(self.statements.clone());
    }
}

/// Returns a request's statements as one transaction, or `None` if the fix does not change them.
fn guarded(fix: Fix, database: &dyn Database, request: usize) -> Option<Vec<String>> {
    let (source, steps) = (database.source(), database.steps(request)?);
    let parts = Vec::from_iter(steps.iter().filter_map(Step::statement).map(|own| own.target().part));
    let store = source
        .stores
        .iter()
        .find(|own| own.store != Store::Ring && parts.iter().all(|part| *part == own.part))?;
    let (mut splitter, mut texts) = (Splitter::new(store.syntax), Vec::new());
    for text in &source.requests[request].1 {
        let pieces = Vec::from_iter(text.split_inclusive('\n').flat_map(|line| splitter.push(line)));
        texts.extend(
            pieces
                .into_iter()
                .chain(splitter.finish())
                .map(|(Piece::Statement(own) | Piece::Command(own))| own.trim().to_string()),
        );
    }
    let is_write =
        |step: &Step| matches!(step, Step::Run { statement, .. } if statement.target().needs_primary);
    let last_write =
        steps.iter().rposition(is_write).filter(|last| *last > 0 && texts.len() == steps.len())?;
    let count = |is: fn(&Step) -> bool| steps.iter().filter(|step| is(step)).count();
    let is_one_already = matches!(steps, [Step::Begin(_), .., Step::Commit])
        && count(|step| matches!(step, Step::Commit)) == 1;
    let is_read = |place: usize| {
        place < last_write && matches!(steps[place], Step::Run { .. }) && !is_write(&steps[place])
    };
    let changes = match fix {
        Fix::OneTransaction => !is_one_already,
        Fix::LockReads => (0..steps.len()).any(is_read),
        _ => false,
    };
    let begin = steps
        .iter()
        .position(|step| matches!(step, Step::Begin(_)))
        .map_or("BEGIN".to_string(), |place| texts[place].clone());
    let inner =
        texts.iter().enumerate().filter(|(place, _)| !matches!(steps[*place], Step::Begin(_) | Step::Commit));
    let inner = inner.map(|(place, text)| match fix == Fix::LockReads && is_read(place) {
        true if text.contains("--") || text.contains('#') => format!("{text}\nFOR UPDATE"),
        true => format!("{text} FOR UPDATE"),
        false => text.clone(),
    });
    changes.then(|| [begin].into_iter().chain(inner).chain(["COMMIT".to_string()]).collect())
}
