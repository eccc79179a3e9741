//! The tables of one design, and what each named request does on their initial rows.

use super::strings;
use crate::Drawing;
use faultline_query::cures::{Cure, cures};
use faultline_query::explanation::{amount, sentences, simplifications, skipped_sentence, table_named};
use faultline_query::{QueryError, open, print, with_request};
use faultline_rows::splitter::Syntax;
use faultline_scenario::database::{kinds_in, link_engine};
use faultline_scenario::design::Design;
use faultline_scenario::draft::with_defaults;
use faultline_scenario::idle::without_idle;
use faultline_scenario::schema::PartSection;
use faultline_scenario::tables::{are_statements, database_source};
use faultline_tables::database::{
    DataKind, Database, Detail, Place, Source, StoreSource, UncheckedKey, even_shards,
};
use faultline_tables::schema::{Schema, Store};
use faultline_tables::trial::{Reach, Trial};
use faultline_texts::{separator, text};
use serde_json::{Value, json};
use std::cell::OnceCell;
use std::rc::Rc;

/// A request is marked as costly if it examines this many times the rows that it returns or writes, and at least
/// that many. The same goes for one that makes this many calls.
const COSTLY_FACTOR: f64 = 10.0;

pub struct DesignModel {
    pub name: String,
    /// The databases and rings. A table's `part` is an index into this list.
    pub stores: Vec<StoreModel>,
    /// The tables of all stores if there are any, or the first error with the index of its store.
    pub tables: Result<Option<Rc<dyn Database>>, (usize, QueryError)>,
    /// The workload's requests, in the order of their names.
    pub requests: Vec<RequestModel>,
    can_rewrite: OnceCell<bool>,
}

pub struct StoreModel {
    pub key: String,
    pub title: String,
    pub source: StoreSource,
    pub(super) has_proxy: bool,
}

pub struct RequestModel {
    pub name: String,
    /// The statements with which the design answers the request. Empty if it has plain steps.
    pub texts: Vec<String>,
    pub answer: Answer,
}

pub enum Answer {
    /// The request's plain steps, which know no tables.
    Plain(String),
    /// The tables have an error, so nothing can be planned.
    Unknown,
    Refused(QueryError),
    /// What it does, and a database whose only request it is.
    Tried(Box<Trial>, Rc<dyn Database>),
}

/// A request's plan in a few words.
#[derive(Clone, Debug, PartialEq)]
pub struct Summary {
    pub reach: String,
    pub rows: String,
    pub is_costly: bool,
}

fn answer(
    tables: &Result<Option<Rc<dyn Database>>, (usize, QueryError)>,
    design: &str,
    texts: &[String],
) -> Answer {
    let tried = |database: Rc<dyn Database>| {
        let trial = database.trial(0).map_err(|error| QueryError::invalid(error.message))?;
        Ok(Answer::Tried(Box::new(trial), database))
    };
    match tables {
        Ok(Some(database)) => {
            with_request(database.source(), texts).and_then(tried).unwrap_or_else(Answer::Refused)
        }
        Ok(None) => Answer::Refused(QueryError::invalid(text!("refusal.no-tables", design))),
        Err(_) => Answer::Unknown,
    }
}

/// Tells the stores which copies the design's workers write, if the scenario is valid.
fn add_workers(stores: &mut [StoreModel], scenario: &Value, cluster: usize) -> Option<()> {
    let scenario = without_idle(scenario).ok()?.0;
    let design = Design::of(scenario.clusters.get(cluster)?);
    let parts =
        Vec::from_iter(stores.iter().map(|store| design.parts.iter().position(|part| part.key == store.key)));
    for (store, part) in stores.iter_mut().zip(&parts) {
        let kind = |kind: DataKind| {
            let places = kind
                .copied_by_workers_in
                .iter()
                .filter_map(|own| parts.iter().position(|part| *part == Some(*own)));
            DataKind { copied_by_workers_in: places.collect(), is_queued: false, is_cached: false, ..kind }
        };
        store.source.kinds =
            part.iter().flat_map(|part| kinds_in(&design, &scenario.workload, *part)).map(kind).collect();
    }
    Some(())
}

impl StoreModel {
    pub fn is_postgresql(&self) -> bool {
        self.source.syntax == Syntax::PostgreSql
    }

    /// Returns the databases and rings of a drawn design.
    pub fn all_of(design: &Value) -> Vec<StoreModel> {
        let (drawing, parts) =
            (Drawing::new(design.clone()), design["parts"].as_object().into_iter().flatten());
        let parts =
            parts.filter_map(|(key, part)| Some((key, part, part.get("database").or(part.get("ring"))?)));
        let store = |(place, (key, part, section)): (usize, (&String, &Value, &Value))| {
            let tables = section["tables"].as_str().unwrap_or_default();
            let (source, has_proxy) = match faultline_scenario::document::read(part) {
                Ok(PartSection::Database(sql)) if sql.shard_count() > 0 => {
                    (database_source(0, &sql), sql.query_proxies > 0)
                }
                _ if part.get("ring").is_some() => (StoreSource::ring(tables), true),
                _ => (StoreSource::alone(Store::Unsharded, Syntax::MySql, tables, even_shards(1)), true),
            };
            StoreModel {
                key: key.clone(),
                title: drawing.shown_name(key),
                source: StoreSource { part: place, ..source },
                has_proxy,
            }
        };
        parts.enumerate().map(store).collect()
    }
}

impl DesignModel {
    pub fn of(scenario: &Value, cluster: usize) -> DesignModel {
        link_engine();
        let complete = with_defaults(&json!({"clusters": [scenario["clusters"][cluster]]}));
        let design = &complete["clusters"][0]["design"];
        let (mut stores, parts) =
            (StoreModel::all_of(design), || design["parts"].as_object().into_iter().flatten());
        if parts().any(|(_, part)| part.get("workers").is_some()) {
            add_workers(&mut stores, scenario, cluster);
        }
        let filled = Vec::from_iter(
            stores.iter().map(|own| own.source.clone()).filter(|own| !own.tables.trim().is_empty()),
        );
        let sample =
            scenario["workload"]["sample_rows"].as_u64().map(|rows| rows.clamp(1_000, 20_000) as u32);
        let detail = sample.map_or(Detail::Run, Detail::AtMost);
        let tables = (!filled.is_empty())
            .then(|| open(&Source { stores: filled, detail, ..Source::default() }))
            .transpose();
        let tables = tables
            .map_err(|error| (if let Place::Tables(part) = error.place { part } else { 0 }, error.into()));
        let name = faultline_texts::name(design["name"].as_str().unwrap_or_default()).to_string();
        let request = |(request, section): (&String, &Value)| {
            let steps = strings(&section["steps"]);
            let own = parts().flat_map(|(_, part)| {
                ["database", "ring"].map(|kind| strings(&part[kind]["statements"][request]))
            });
            let mut texts = Vec::from_iter(own.flatten());
            if texts.is_empty() && are_statements(&steps) {
                texts.clone_from(&steps);
            }
            let answer = if texts.is_empty() {
                Answer::Plain(steps.join(", ").replace('_', " "))
            } else {
                answer(&tables, &name, &texts)
            };
            RequestModel { name: request.clone(), texts, answer }
        };
        let requests =
            scenario["workload"]["requests"].as_object().into_iter().flatten().map(request).collect();
        DesignModel { name, stores, tables, requests, can_rewrite: OnceCell::new() }
    }

    pub fn database(&self) -> Option<&dyn Database> {
        self.tables.as_ref().ok()?.as_deref()
    }

    pub fn has_tables(&self) -> bool {
        self.database().is_some_and(|own| !own.schema().tables.is_empty())
    }

    /// Returns whether the tables can be written anew from their schema without losing anything.
    pub fn can_rewrite(&self) -> bool {
        let reads_back = |database: &dyn Database| {
            let printed = |own: &StoreSource| StoreSource {
                tables: print::tables(database.schema(), own.part),
                ..own.clone()
            };
            let stores = database.source().stores.iter().map(printed).collect();
            open(&Source { stores, detail: Detail::Schema, ..Source::default() })
                .is_ok_and(|again| again.declarations() == database.declarations())
        };
        *self.can_rewrite.get_or_init(|| self.database().is_none_or(reads_back))
    }

    /// Returns the tables if a form can edit them.
    pub fn schema_for_form(&self) -> Option<&Schema> {
        static EMPTY: Schema = Schema { tables: Vec::new() };
        self.tables
            .as_ref()
            .ok()
            .filter(|_| self.can_rewrite())
            .map(|own| own.as_ref().map_or(&EMPTY, |own| own.schema()))
    }

    /// Returns the divisor by which a run makes the largest tables smaller.
    pub fn scale(&self) -> u64 {
        self.database().map_or(1, Database::scale)
    }

    /// Returns what a store's text has that has no effect on the simulation.
    pub fn skipped(&self, store: &StoreModel) -> Vec<String> {
        let all = self.database().into_iter().flat_map(Database::skipped);
        all.filter(|own| own.part == store.source.part).map(skipped_sentence).collect()
    }

    pub fn is_valid(&self) -> bool {
        self.tables.is_ok()
            && !self.requests.iter().any(|request| matches!(request.answer, Answer::Refused(_)))
    }

    pub fn request(&self, name: &str) -> Option<&RequestModel> {
        self.requests.iter().find(|request| request.name == name)
    }

    pub fn can_plan(&self, texts: &[String]) -> bool {
        self.database().is_some_and(|database| with_request(database.source(), texts).is_ok())
    }

    /// Returns what the simulation of these tables leaves out.
    pub fn simplifications(&self) -> Vec<String> {
        self.database().map(simplifications).unwrap_or_default()
    }

    /// Returns why one of some rules cannot be used, with its query.
    pub fn rule_error(&self, rules: &[String]) -> Option<String> {
        rules.iter().find_map(|rule| Some(format!("{rule}: {}", self.database()?.rule(rule).err()?.message)))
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
        self.database().into_iter().flat_map(Database::unchecked_keys).map(sentence).collect()
    }

    pub fn summary(&self, request: &RequestModel) -> Option<Summary> {
        let (database, trial) = (self.database()?, request.trial()?);
        let first =
            trial.routes.iter().flat_map(|route| &route.tables).find_map(|name| table_named(database, name));
        let store = &self.stores[first.map_or(database.source().stores[0].part, |table| table.part)].source;
        let (all, count) = (store.shards.len(), amount(trial.shards));
        let is_scatter = trial.routes.iter().any(|route| route.reach == Reach::Every)
            && (all > 1 || store.store == Store::Ring);
        let mut reach = match store.store {
            Store::Ring if is_scatter => text!("tables.reach.ring").to_string(),
            Store::Ring => text!("tables.reach.partitions", count),
            _ if all == 1 => text!("tables.reach.only").to_string(),
            _ if trial.shards >= all as f64 => text!("tables.reach.all", all),
            _ => text!("tables.reach.some", count, all),
        };
        let has_many_calls = trial.mean_calls > COSTLY_FACTOR * trial.shards.clamp(1.0, all as f64);
        reach.extend(has_many_calls.then(|| text!("tables.calls", count = amount(trial.mean_calls))));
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
        Some(Summary {
            reach,
            rows,
            is_costly: is_scatter || has_many_calls || trial.rows_examined > COSTLY_FACTOR * wanted,
        })
    }

    /// Returns the sentences that explain a request's plan.
    pub fn sentences(&self, request: &RequestModel) -> Vec<String> {
        self.database()
            .zip(request.trial())
            .map(|(database, trial)| sentences(database, trial))
            .unwrap_or_default()
    }

    pub fn cures(&self, request: &RequestModel) -> Vec<Cure> {
        let all =
            self.database().into_iter().flat_map(|database| cures(database, &request.texts, request.trial()));
        all.filter(|cure| !cure.is_rewritten || self.can_rewrite()).collect()
    }
}

impl RequestModel {
    pub fn trial(&self) -> Option<&Trial> {
        if let Answer::Tried(trial, _) = &self.answer { Some(trial) } else { None }
    }

    pub fn steps(&self) -> Option<&[faultline_tables::request::Step]> {
        if let Answer::Tried(_, database) = &self.answer { database.steps(0) } else { None }
    }

    /// Returns the statements as one text.
    pub fn text(&self) -> String {
        self.texts.join(";\n")
    }
}
