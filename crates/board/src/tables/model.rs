//! The tables of one design, and the plan and cost of each named request on them.

use super::strings;
use crate::Drawing;
use faultline_query::cures::{Cure, cures};
use faultline_query::explanation::{amount, explain, simplifications};
use faultline_query::trial::{Cost, Shards, mean_costs};
use faultline_query::{QueryError, Skipped, StoreText, plan_request, read_stores, read_tables};
use faultline_rows::database::{Database, Trial};
use faultline_scenario::design::Design;
use faultline_scenario::draft::with_defaults;
use faultline_scenario::idle::without_idle;
use faultline_scenario::schema::PartSection;
use faultline_scenario::tables::{
    are_statements, declared, shards_of, simulated, store_of, stores_of, workers_copy,
};
use faultline_tables::data::Data;
use faultline_tables::plan::{Plan, Reach, Statement};
use faultline_tables::schema::Store;
use faultline_texts::text;
use serde_json::{Value, json};
use std::rc::Rc;

/// A request is marked as costly if it examines this many times the rows that it returns or writes, and at least
/// that many. The same goes for one that makes this many calls.
pub(super) const COSTLY_FACTOR: f64 = 10.0;

pub struct DesignModel {
    pub name: String,
    /// The databases and rings. A table's `part` is an index into this list.
    pub stores: Vec<StoreModel>,
    /// The rows of all tables, or the first error with the index of its store.
    pub tables: Result<Data, (usize, QueryError)>,
    /// The database, if its tables keep rows. `tables` is then without tables, unless their sizes say everything about them.
    pub database: Option<Rc<dyn Database>>,
    /// Why the tables keep no rows, if that is so.
    pub without_rows: Option<String>,
    /// The workload's requests, in the order of their names.
    pub requests: Vec<RequestModel>,
}

pub struct StoreModel {
    pub key: String,
    pub title: String,
    pub store: Store,
    pub text: String,
    pub shards: Shards,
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
    Planned(Plan, Cost),
    /// What it does on tables that keep rows, and the number of its steps.
    Tried(Trial, usize),
}

/// A request's plan in a few words.
#[derive(Clone, Debug, PartialEq)]
pub struct Summary {
    pub reach: String,
    pub rows: String,
    pub is_costly: bool,
}

impl DesignModel {
    pub fn of(scenario: &Value, cluster: usize) -> DesignModel {
        DesignModel::of_sizes(scenario, cluster).with_rows(scenario, cluster)
    }

    /// Plans the requests on the tables' sizes, even if a run would keep their rows.
    pub fn of_sizes(scenario: &Value, cluster: usize) -> DesignModel {
        let complete = with_defaults(&json!({"clusters": [scenario["clusters"][cluster]]}));
        let design = &complete["clusters"][0]["design"];
        let drawing = Drawing::new(design.clone());
        let parts = design["parts"].as_object().into_iter().flatten();
        let parts =
            parts.filter_map(|(key, part)| Some((key, part, part.get("database").or(part.get("ring"))?)));
        let parts = Vec::from_iter(parts);
        let store = |(key, part, section): &(&String, &Value, &Value)| {
            let (store, shards, has_proxy) = match faultline_scenario::document::read(part) {
                Ok(PartSection::Database(sql)) if sql.shard_count() > 0 => {
                    (store_of(&sql), shards_of(&sql), sql.query_proxies > 0)
                }
                _ if part.get("ring").is_some() => (Store::Ring, Shards::even(1), true),
                _ => (Store::Unsharded, Shards::even(1), true),
            };
            let text = section["tables"].as_str().unwrap_or_default().to_string();
            StoreModel {
                key: key.to_string(),
                title: drawing.shown_name(key),
                store,
                text,
                shards,
                has_proxy,
            }
        };
        let stores = Vec::from_iter(parts.iter().map(store));
        let texts = stores.iter().enumerate().map(|(part, own)| StoreText {
            text: &own.text,
            store: own.store,
            part,
        });
        let tables = read_stores(&Vec::from_iter(texts)).map(simulated);
        let by_workers = copied_by_workers(scenario, cluster, design).unwrap_or_default();
        let request = |(name, request): (&String, &Value)| {
            let steps = strings(&request["steps"]);
            let mut texts =
                Vec::from_iter(parts.iter().flat_map(|(.., section)| strings(&section["statements"][name])));
            if texts.is_empty() && are_statements(&steps) {
                texts.clone_from(&steps);
            }
            let answer = match tables.as_ref().map(|data| (data, plan_request(data, &texts))) {
                _ if texts.is_empty() => Answer::Plain(steps.join(", ").replace('_', " ")),
                Err(_) => Answer::Unknown,
                Ok((_, Err((_, error)))) => Answer::Refused(error),
                Ok((data, Ok(mut plan))) => {
                    let names = |source, holder| [source, holder].map(|table| data.table(table).name.clone());
                    plan.defer(
                        data,
                        |source, holder| by_workers.contains(&names(source, holder)),
                        &mut Vec::new(),
                    );
                    let (_, cost) = mean_costs(data, &plan, &|part| stores[part].shards.clone());
                    Answer::Planned(plan, cost)
                }
            };
            RequestModel { name: name.clone(), texts, answer }
        };
        let requests =
            scenario["workload"]["requests"].as_object().into_iter().flatten().map(request).collect();
        let name = faultline_texts::name(design["name"].as_str().unwrap_or_default()).to_string();
        DesignModel { name, stores, tables, database: None, without_rows: None, requests }
    }

    pub fn data(&self) -> Option<&Data> {
        self.tables.as_ref().ok()
    }

    pub fn has_tables(&self) -> bool {
        self.database.iter().any(|own| !own.tables().is_empty())
            || self.data().is_some_and(|data| !data.schema.tables.is_empty())
    }

    /// Returns the tables if a form can edit them without losing anything.
    pub fn data_for_form(&self) -> Option<&Data> {
        self.data().filter(|data| self.database.is_none() || !data.schema.tables.is_empty())
    }

    /// Returns the divisor by which a run makes the largest tables smaller.
    pub fn scale(&self) -> u64 {
        self.database.as_ref().map(|own| own.scale()).or(self.data().map(|data| data.scale.0)).unwrap_or(1)
    }

    /// Returns what a store's text has that has no effect on the simulation.
    pub fn skipped(&self, store: &StoreModel) -> Vec<String> {
        let all = match &self.database {
            Some(database) => database
                .skipped()
                .iter()
                .map(|own| Skipped { what: own.what.clone(), line: own.line, count: own.count })
                .collect(),
            None => {
                read_tables(&store.text, store.store).map(|declared| declared.skipped).unwrap_or_default()
            }
        };
        all.iter().map(Skipped::describe).collect()
    }

    pub fn is_valid(&self) -> bool {
        self.tables.is_ok()
            && !self.requests.iter().any(|request| matches!(request.answer, Answer::Refused(_)))
    }

    pub fn request(&self, name: &str) -> Option<&RequestModel> {
        self.requests.iter().find(|request| request.name == name)
    }

    pub fn can_plan(&self, texts: &[String]) -> bool {
        match &self.database {
            Some(database) => super::with_rows::with_request(database.source(), texts).is_ok(),
            None => self.data().is_some_and(|data| plan_request(data, texts).is_ok()),
        }
    }

    /// Returns what the simulation of these tables leaves out.
    pub fn simplifications(&self) -> Vec<String> {
        if let Some(database) = &self.database {
            return super::with_rows::simplifications(&**database);
        }
        self.data().filter(|data| !data.schema.tables.is_empty()).map(simplifications).unwrap_or_default()
    }

    pub fn summary(&self, request: &RequestModel) -> Option<Summary> {
        if let Answer::Tried(trial, _) = &request.answer {
            return Some(self.summary_of_trial(trial));
        }
        let (data, Answer::Planned(plan, cost)) = (self.data()?, &request.answer) else { return None };
        let routes = || plan.statements.iter().flat_map(|statement| &statement.routes);
        let store = &self.stores[data.table(routes().next()?.steps[0].table).part];
        let (all, shards) = (store.shards.0.len(), amount(cost.shards));
        let is_scatter =
            routes().any(|route| route.reach == Reach::Every) && (all > 1 || store.store == Store::Ring);
        let mut reach = match store.store {
            Store::Ring if is_scatter => text!("tables.reach.ring").to_string(),
            Store::Ring => text!("tables.reach.partitions", count = shards),
            _ if all == 1 => text!("tables.reach.only").to_string(),
            _ if cost.shards >= all as f64 => text!("tables.reach.all", all),
            _ => text!("tables.reach.some", count = shards, all),
        };
        if cost.queries > 1.0 {
            reach += &text!("tables.calls", count = amount(cost.queries));
            if amount(cost.simulated_queries) != amount(cost.queries) {
                reach += &text!("tables.rows.scaled", count = amount(cost.simulated_queries));
            }
        }
        let (examined, wanted) =
            (amount(cost.rows_examined), cost.rows_returned.max(cost.rows_written).max(1.0));
        let mut rows = match (plan.writes(), cost.rows_examined > wanted) {
            (true, false) => text!("tables.rows.writes", count = amount(cost.rows_written)),
            (true, true) => text!("tables.rows.examines-writes", examined, count = amount(cost.rows_written)),
            (false, false) => text!("tables.rows.reads", count = examined),
            (false, true) => text!("tables.rows.examines", examined, count = amount(cost.rows_returned)),
        };
        if amount(cost.simulated_writes) != amount(cost.rows_written) {
            rows += &text!("tables.rows.scaled", count = amount(cost.simulated_writes));
        }
        let is_costly =
            is_scatter || cost.rows_examined > COSTLY_FACTOR * wanted || cost.queries > COSTLY_FACTOR;
        Some(Summary { reach, rows, is_costly })
    }

    /// Returns the sentences that explain a request's plan.
    pub fn sentences(&self, request: &RequestModel) -> Vec<String> {
        if let Answer::Tried(trial, _) = &request.answer {
            return self.sentences_of_trial(trial);
        }
        let (Some(data), Some(plan)) = (self.data(), request.plan()) else { return Vec::new() };
        let of_statement = |statement: &Statement| {
            let deferred = statement.write.as_ref().and_then(|write| write.deferred);
            let later = deferred.map(|_| text!("tables.by-workers").to_string());
            explain(data, statement, Cost::default()).sentences.into_iter().chain(later)
        };
        plan.statements.iter().flat_map(of_statement).collect()
    }

    pub fn cures(&self, request: &RequestModel) -> Vec<Cure> {
        let of_sizes = self.data_for_form().map(|data| cures(data, &request.texts)).unwrap_or_default();
        match &request.answer {
            Answer::Tried(trial, _) if of_sizes.is_empty() => self.indexes_for(trial),
            _ => of_sizes,
        }
    }
}

/// Returns the names of each source table and each table whose copies of it the design's workers write.
fn copied_by_workers(scenario: &Value, cluster: usize, drawn: &Value) -> Option<Vec<[String; 2]>> {
    drawn["parts"].as_object()?.values().find(|part| part.get("workers").is_some())?;
    let scenario = without_idle(scenario).ok()?.0;
    let design = Design::of(scenario.clusters.get(cluster)?);
    let tables = declared(&stores_of(&design)).ok()?.schema.tables;
    let pairs = tables.iter().flat_map(|source| tables.iter().map(move |holder| [source, holder]));
    let pairs = pairs.filter(|[source, holder]| workers_copy(&design, &scenario.workload, source, holder));
    Some(pairs.map(|pair| pair.map(|table| table.name.clone())).collect())
}

impl RequestModel {
    pub fn step_count(&self) -> Option<usize> {
        if let Answer::Tried(_, steps) = self.answer { Some(steps) } else { None }
    }

    pub fn plan(&self) -> Option<&Plan> {
        if let Answer::Planned(plan, _) = &self.answer { Some(plan) } else { None }
    }

    /// Returns the statements as one text.
    pub fn text(&self) -> String {
        self.texts.join(";\n")
    }
}
