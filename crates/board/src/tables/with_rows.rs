//! The plans and costs of a design whose tables keep rows. They come from running each request on the initial rows.

use super::model::{Answer, COSTLY_FACTOR, DesignModel, StoreModel, Summary};
use super::way::{STOPS_MAX, Stop};
use faultline_query::cures::{Cure, CureKind};
use faultline_query::explanation::{Explanation, RouteExplanation, TableRead, amount, index_sentences};
use faultline_query::trial::Cost;
use faultline_query::{ErrorKind, QueryError};
use faultline_rows::database::{
    Database, Source, SourceError, TableScan, Trial, TrialCall, TrialRoute, UncheckedKey,
};
use faultline_rows::splitter::Syntax;
use faultline_scenario::database::{Contents, contents, has_words, link_engine, open_source};
use faultline_scenario::idle::without_idle;
use faultline_tables::data::{Data, Scale};
use faultline_tables::schema::{Schema, Store};
use faultline_texts::{separator, text};
use serde_json::Value;
use std::rc::Rc;

/// The words of SQL whose effect a table's sizes do not have. The form and the cures that rewrite the tables would drop it.
const BEYOND_SIZES: [&str; 16] = [
    "INSERT",
    "COPY",
    "UPDATE",
    "DELETE",
    "NULL",
    "DEFAULT",
    "CHECK",
    "AUTO_INCREMENT",
    "SERIAL",
    "BIGSERIAL",
    "GENERATED",
    "FOREIGN",
    "VIEW",
    "ENUM",
    "WHERE",
    "DESC",
];

fn error_of(error: SourceError) -> QueryError {
    QueryError { line: error.line, message: error.message, kind: ErrorKind::Invalid }
}

/// Makes the database of some tables with one request.
pub(super) fn with_request(source: &Source, texts: &[String]) -> Result<Rc<dyn Database>, QueryError> {
    open_source(&Source { requests: vec![(String::new(), texts.to_vec())], ..source.clone() })
        .map_err(error_of)
}

pub(super) fn simplifications(database: &dyn Database) -> Vec<String> {
    let scale =
        (database.scale() > 1).then(|| text!("tables.rows.scale", scale = amount(database.scale() as f64)));
    let always = [text!("tables.rows.start"), text!("tables.rows.parameters"), text!("tables.rows.planner")];
    scale.into_iter().chain(always.map(String::from)).collect()
}

impl DesignModel {
    /// Replaces the plans with those on rows, if the scenario's tables keep rows.
    pub(super) fn with_rows(mut self, scenario: &Value, cluster: usize) -> DesignModel {
        let mut filled = self.stores.iter().enumerate().filter(|(_, store)| !store.text.trim().is_empty());
        let (Some((part, store)), None) = (filled.next(), filled.next()) else { return self };
        link_engine();
        let has = |words: &[&str]| has_words(&store.text, words);
        let can_keep_rows = matches!(store.store, Store::Unsharded | Store::HashShards)
            && !has(&["GLOBAL", "INDEX"])
            && !has(&["copy", "of"]);
        match without_idle(scenario).map(|(valid, _)| contents(&valid)) {
            Ok(Contents::Sizes(why)) => return DesignModel { without_rows: Some(why), ..self },
            // The scenario is being edited, or the store is not wired yet.
            Err(_) | Ok(Contents::NoTables) if !can_keep_rows => return self,
            _ => {}
        }
        let engine = &scenario["clusters"][cluster]["design"]["parts"][&store.key]["database"]["engine"];
        let syntax = if engine == "postgresql" { Syntax::PostgreSql } else { Syntax::MySql };
        let source = Source { is_detailed: false, syntax, tables: store.text.clone(), requests: Vec::new() };
        let starts = [0].into_iter().chain(store.shards.0.iter().map(|end| end.saturating_add(1)));
        let ranges = Vec::from_iter(starts.zip(&store.shards.0).map(|(start, end)| start..=*end));
        let is_beyond_sizes =
            BEYOND_SIZES.iter().any(|word| has(&[word])) || !super::rules(scenario).is_empty();
        match open_source(&source) {
            Ok(database) => self.database = Some(database),
            Err(error) => self.tables = Err((part, error_of(error))),
        }
        if self.database.is_some() && (is_beyond_sizes || self.tables.is_err()) {
            self.tables = Ok(Data::new(Schema::default(), Scale::FULL));
        }
        for request in self.requests.iter_mut().filter(|request| !request.texts.is_empty()) {
            let tried = |database: Rc<dyn Database>| {
                let trial = database.trial(0, &ranges).map_err(|error| QueryError {
                    line: 1,
                    message: error.message,
                    kind: ErrorKind::Invalid,
                })?;
                Ok(Answer::Tried(trial, database.steps(0).map_or(0, <[_]>::len)))
            };
            request.answer = match &self.database {
                Some(_) => {
                    with_request(&source, &request.texts).and_then(tried).unwrap_or_else(Answer::Refused)
                }
                None => Answer::Unknown,
            };
        }
        self
    }

    fn store_with_rows(&self) -> (usize, &StoreModel) {
        self.stores
            .iter()
            .enumerate()
            .find(|(_, store)| !store.text.trim().is_empty())
            .expect("a trial has tables")
    }

    /// Returns why one of some rules cannot be used, with its query.
    pub fn rule_error(&self, rules: &[String]) -> Option<String> {
        let Some(database) = &self.database else {
            return self
                .without_rows
                .as_ref()
                .filter(|_| !rules.is_empty())
                .map(|why| text!("tables.without-rows", why));
        };
        rules.iter().find_map(|rule| Some(format!("{rule}: {}", database.rule(rule).err()?.message)))
    }

    /// Returns a sentence on each key that the shards cannot enforce, with its cure.
    pub fn unchecked_keys(&self) -> Vec<String> {
        let sentence = |UncheckedKey { table, columns, parent, .. }: UncheckedKey| {
            let columns = columns.join(separator());
            match parent {
                None => text!("tables.rows.unique-across", table, columns),
                Some(parent) => text!("tables.rows.foreign-across", table, columns, parent),
            }
        };
        let sharded = self.database.iter().filter(|_| self.store_with_rows().1.shards.0.len() > 1);
        sharded.flat_map(|database| database.unchecked_keys()).map(sentence).collect()
    }

    pub(super) fn summary_of_trial(&self, trial: &Trial) -> Summary {
        let all = self.store_with_rows().1.shards.0.len();
        let is_scatter =
            all > 1 && trial.scans.iter().any(|scan| !scan.is_routed) && trial.shards >= all as f64;
        let reach = match all {
            1 => text!("tables.reach.only").to_string(),
            _ if trial.shards >= all as f64 => text!("tables.reach.all", all),
            _ => text!("tables.reach.some", count = amount(trial.shards), all),
        };
        let (examined, wanted) =
            (amount(trial.rows_examined), trial.rows_returned.max(trial.rows_written).max(1.0));
        let rows = match (trial.writes, trial.rows_examined > wanted) {
            (true, false) => text!("tables.rows.writes", count = amount(trial.rows_written)),
            (true, true) => {
                text!("tables.rows.examines-writes", examined, count = amount(trial.rows_written))
            }
            (false, false) => text!("tables.rows.reads", count = examined),
            (false, true) => text!("tables.rows.examines", examined, count = amount(trial.rows_returned)),
        };
        Summary { reach, rows, is_costly: is_scatter || trial.rows_examined > COSTLY_FACTOR * wanted }
    }

    pub(super) fn sentences_of_trial(&self, trial: &Trial) -> Vec<String> {
        let has_shards = self.store_with_rows().1.shards.0.len() > 1;
        self.database.iter().flat_map(|database| sentences_of(&**database, trial, has_shards)).collect()
    }

    pub(super) fn indexes_for(&self, trial: &Trial) -> Vec<Cure> {
        let (part, store) = self.store_with_rows();
        let cure = |scan: &TableScan| {
            let ((statement, columns), tables) = (scan.cure.as_ref()?, store.text.trim_end());
            let title = text!("cure.index", table = scan.table, columns = columns.join(", "));
            let tables = format!("{tables}{}\n{statement}\n", if tables.ends_with(';') { "" } else { "\n;" });
            Some(Cure { kind: CureKind::Index, title, part, tables, statements: None })
        };
        let mut cures = Vec::from_iter(trial.scans.iter().filter_map(cure));
        cures.dedup();
        cures
    }

    pub(super) fn way_of_trial(&self, trial: &Trial) -> Vec<Stop> {
        let visit = |call: &TrialCall| {
            let words = match call.rows_written {
                0 => text!("tables.rows.way.examines", count = amount(call.rows_examined as f64)),
                count => text!("tables.rows.way.writes", count = amount(count as f64)),
            };
            (call.round, words)
        };
        let stop = |shard: usize| Stop {
            title: text!("tables.way.shard", number = shard + 1),
            visits: trial.calls.iter().filter(|call| call.shard == shard).map(visit).collect(),
        };
        let mut stops = Vec::from_iter((0..self.store_with_rows().1.shards.0.len()).map(stop));
        if stops.len() > STOPS_MAX {
            stops.sort_by_key(|stop| stop.visits.is_empty());
            let rest = stops.split_off(STOPS_MAX - 1);
            let visits =
                rest[0].visits.first().map(|(round, _)| (*round, text!("tables.way.likewise").to_string()));
            stops.push(Stop {
                title: text!("tables.way.more", count = rest.len(), is_ring = false),
                visits: visits.into_iter().collect(),
            });
        }
        stops
    }
}

/// Says which shards a request asks, and how it finds its rows.
pub fn sentences_of(database: &dyn Database, trial: &Trial, has_shards: bool) -> Vec<String> {
    let mut sentences = Vec::new();
    for TableScan {
        table, index, sought, filtered, is_routed, lookup, converted, is_for_foreign_key, ..
    } in &trial.scans
    {
        let summary = database.tables().iter().find(|own| own.name == *table);
        let key = summary.map(|own| own.shard_key.join(separator())).unwrap_or_default();
        sentences.extend(is_for_foreign_key.then(|| text!("query.children", table)));
        sentences.extend((has_shards && !is_for_foreign_key).then(|| {
            match (summary.is_some_and(|own| own.shard_key.is_empty()), is_routed) {
                (true, _) => text!("query.reference", table),
                _ if let Some(index) = lookup => text!("query.lookup", index, table),
                (false, true) => text!("tables.rows.routed", table, key),
                (false, false) if key.is_empty() => text!("query.no-key", table),
                (false, false) => text!("query.every", table, key),
            }
        }));
        let (columns, filtered) = (sought.join(separator()), filtered.join(separator()));
        let read = match index.as_deref() {
            None if filtered.is_empty() => text!("query.scan", table),
            None => text!("query.scan-filter", table, filtered),
            Some(index) if sought.is_empty() => text!("query.index-order", table, index),
            Some("PRIMARY") => text!("query.primary-key", table, columns),
            Some(index) => text!("query.index", table, index, columns),
        };
        sentences.push(if index.is_none() || filtered.is_empty() {
            read
        } else {
            text!("query.then-filter", read, filtered)
        });
        sentences.extend(converted.as_ref().map(|column| text!("query.converted", column)));
    }
    sentences.extend(trial.is_sorted.then(|| text!("query.sorted").to_string()));
    sentences.extend(trial.error.as_ref().map(|problem| text!("query.fails", problem)));
    sentences.dedup();
    sentences
}

/// Names the changes to the tables that would make a request cheaper.
pub fn cure_titles(trial: &Trial, has_shards: bool) -> Vec<String> {
    let mut titles = Vec::new();
    for TableScan { table, cure, selective, is_routed, .. } in &trial.scans {
        titles
            .extend(cure.iter().map(|(_, columns)| text!("cure.index", table, columns = columns.join(", "))));
        if let Some(column) = selective.as_ref().filter(|_| has_shards && !is_routed) {
            titles
                .extend([text!("cure.shard-key", table, column), text!("cure.global-index", table, column)]);
        }
    }
    titles
}

/// Returns the trial of one statement in the form that `faultline query` prints.
pub fn explanation_of(database: &dyn Database, trial: Trial, has_shards: bool) -> Explanation {
    let mut sentences = sentences_of(database, &trial, has_shards);
    sentences.extend(index_sentences(&trial.local_indexes_written, &trial.global_indexes_written));
    let only = TrialRoute {
        tables: trial.routes.iter().flat_map(|own| own.tables.clone()).collect(),
        reach: "one",
        lookup: None,
    };
    let routes = if has_shards { trial.routes } else { vec![only] };
    let route = |(place, TrialRoute { tables, reach, lookup })| RouteExplanation {
        tables,
        reach,
        lookup,
        per_row: place > 0,
    };
    Explanation {
        routes: routes.into_iter().enumerate().map(route).collect(),
        reads: trial
            .scans
            .into_iter()
            .map(|TableScan { table, index, .. }| TableRead { table, index })
            .collect(),
        sorted: trial.is_sorted,
        copies_written: Vec::new(),
        cost: Cost {
            queries: trial.mean_calls,
            shards: trial.shards,
            rows_examined: trial.rows_examined,
            rows_returned: trial.rows_returned,
            rows_written: trial.rows_written * (1 + trial.global_indexes_written.len()) as f64,
            ..Cost::default()
        },
        local_indexes_written: trial.local_indexes_written,
        global_indexes_written: trial.global_indexes_written,
        sentences,
    }
}
