//! Plans a candidate's model on the store that they have drawn, runs it, and rates it.

use super::facts::Facts;
use super::matching::Match;
use super::{Finding, Mistake, ModelAnswer, ModelTask, costs, count};
use crate::grade::{Grade, Point};
use crate::verdict::Skill;
use faultline_board::Drawing;
use faultline_board::tables::model::{Answer, DesignModel, StoreModel, Summary};
use faultline_judge::rules::merged;
use faultline_judge::work::{Results, Work};
use faultline_quantity::Unit;
use faultline_query::{print, read_tables};
use faultline_scenario::Scenario;
use faultline_scenario::parse::from_tree;
use faultline_scenario::schema::{RingSection, SqlSection};
use faultline_tables::database::StoreSource;
use faultline_tables::schema::Store;
use faultline_texts::text;
use serde_json::{Value, json};

const RUN_MS: f64 = 6_000.0;
/// The share of each request that may fail.
const FAILURES_MAX: f64 = 0.01;
/// The settings that decide where a store places rows. They are kept if its others do not go with tables.
const PLACEMENT: [&str; 5] = ["name", "hash_shards", "shards", "nodes", "n"];

/// What can be said of a model without a run.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ModelReview {
    /// Why the tables cannot be used.
    pub refusal: Option<String>,
    /// One for each of the task's requests, unless the tables are refused.
    pub requests: Vec<PlannedRequest>,
    findings: Vec<Finding>,
    store: String,
    /// Whether the store has one shard, so that shard keys have no effect.
    is_unsharded: bool,
    run: Option<Scenario>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct PlannedRequest {
    pub plan: Option<Summary>,
    /// Why the statements cannot run, or do not do what the request asks.
    pub refusal: Option<String>,
}

/// Returns the key and the title of each database and ring of a drawing.
pub fn stores_in(drawing: &Value) -> Vec<(String, String)> {
    let (names, parts) = (Drawing::new(drawing.clone()), drawing["parts"].as_object().into_iter().flatten());
    let stores = parts.filter(|(_, part)| part.get("database").or(part.get("ring")).is_some());
    stores.map(|(key, _)| (key.clone(), names.shown_name(key))).collect()
}

/// Returns a scenario in which users send the task's requests through a service to a store.
fn scenario(task: &ModelTask, answer: &ModelAnswer, store: &Value, tables: &str) -> Value {
    let (mut store, mut requests, mut statements) = (store.clone(), json!({}), json!({}));
    for request in &task.requests {
        let steps = json!([answer.statements.get(&request.name).map_or("", |text| text.trim())]);
        requests[&request.name] = json!({"share": request.share, "steps": steps});
        statements[&request.name] = steps;
    }
    let kind = if store.get("ring").is_some() { "ring" } else { "database" };
    if !store[kind].is_object() {
        store[kind] = json!({});
    }
    (store[kind]["tables"], store[kind]["statements"]) = (tables.into(), statements);
    // The model is judged by its keys, and not by the disks that the drawing has for it.
    let (field, usual) = match kind {
        "ring" => ("machine", RingSection::default().machine),
        _ => ("mysql_machine", SqlSection::default().mysql_machine),
    };
    store[kind][field] = merged(store[kind].get(field).unwrap_or(&json!(usual)), &json!({"storage_gb": 0}));
    store[kind]["disk"]["read"] = json!({"constant_ms": 0});
    if kind == "database" && store[kind]["query_proxies"].as_u64().unwrap_or(0) == 0 {
        store[kind]["query_proxies"] = 1.into();
    }
    let parts =
        json!({"people": {"users": {}}, "app": {"service": {"nodes": 4, "pool_size": 100}}, "store": store});
    json!({
        "version": 1, "name": "data-model", "title": text!("model.title"), "duration_ms": RUN_MS,
        "workload": {"rate_per_s": task.rate_per_s, "keys": 1, "requests": requests},
        "clusters": [{"design": {"name": text!("board.mine"), "parts": parts, "wires": [["people", "app"], ["app", "store"]]}}],
    })
}

impl ModelReview {
    pub fn of(task: &ModelTask, answer: &ModelAnswer, drawing: &Value) -> ModelReview {
        let mut review = ModelReview::default();
        if let Err(why) = review.plan(task, answer, drawing) {
            review.findings.push((Mistake::Incomplete, why.clone()));
            review.refusal = Some(why);
        }
        review.findings.sort_by_key(|(mistake, _)| *mistake);
        review
    }

    fn plan(&mut self, task: &ModelTask, answer: &ModelAnswer, drawing: &Value) -> Result<(), String> {
        let facts = Facts::of(task).map_err(|(_, problem)| problem)?;
        let stores = stores_in(drawing);
        let chosen = stores.iter().find(|(key, _)| Some(key) == answer.store.as_ref());
        let (key, title) = chosen.or(stores.first()).ok_or(text!("model.no-store"))?;
        let store = &drawing["parts"][key];
        let complete = faultline_scenario::draft::with_defaults(&scenario(task, answer, store, ""));
        let source = StoreModel::all_of(&complete["clusters"][0]["design"]).swap_remove(0).source;
        (self.store, self.is_unsharded) = (title.clone(), source.store == Store::Unsharded);
        let declared = read_tables(StoreSource { tables: answer.tables.clone(), ..source })
            .map_err(|error| error.to_string())?;
        let mut schema = declared.schema().clone();
        if schema.tables.is_empty() {
            return Err(text!("model.no-tables").into());
        }
        let (unusable, findings): (Vec<Finding>, _) = facts
            .impose_sizes(&mut schema)
            .into_iter()
            .partition(|(mistake, _)| *mistake == Mistake::Incomplete);
        if let Some((_, why)) = unusable.into_iter().next() {
            return Err(why);
        }
        let tables = print::tables(&schema, 0);
        let model = DesignModel::of(&scenario(task, answer, store, &tables), 0);
        let database = model.tables.as_ref().map_err(|(_, error)| error.message.clone())?;
        let schema = database.as_ref().ok_or(text!("model.no-tables"))?.schema();
        let has_wrong_key = !findings.is_empty();
        self.findings = findings;
        self.findings
            .extend(schema.declared().filter_map(|(_, table)| costs::unbounded_partition(&facts, table)));
        for (request, wanted) in task.requests.iter().zip(&facts.meanings) {
            let (name, own) =
                (&request.name, model.request(&request.name).expect("the scenario has every request"));
            let finding = match &own.answer {
                // A wrong key also changes which rows a statement finds.
                Answer::Tried(..) if has_wrong_key => None,
                Answer::Tried(trial, database) => {
                    let pair = Match {
                        facts: &facts,
                        request,
                        wanted,
                        schema,
                        steps: own.steps().unwrap_or_default(),
                        trial,
                    };
                    pair.difference()
                        .or_else(|| pair.race(database.source(), &own.texts))
                        .or_else(|| costs::of_request(&pair))
                }
                Answer::Refused(error) if !own.text().is_empty() => {
                    Some((Mistake::Incomplete, text!("model.refused", name, why = error.message)))
                }
                _ => Some((Mistake::Incomplete, text!("model.no-statement", name))),
            };
            let refusal = finding.as_ref().filter(|(mistake, _)| *mistake == Mistake::Incomplete);
            self.requests.push(PlannedRequest {
                plan: model.summary(own),
                refusal: refusal.map(|(_, why)| why.clone()),
            });
            self.findings.extend(finding);
        }
        if self.requests.iter().all(|request| request.refusal.is_none()) {
            let mut plain = store.clone();
            let sections = plain.as_object_mut().into_iter().flat_map(|part| part.values_mut());
            sections
                .filter_map(Value::as_object_mut)
                .for_each(|all| all.retain(|name, _| PLACEMENT.contains(&name.as_str())));
            let runs = |store: &Value| from_tree(&scenario(task, answer, store, &tables), None);
            self.run = Some(runs(store).or_else(|_| runs(&plain)).map_err(|error| error.to_string())?);
        }
        Ok(())
    }

    /// Returns all mistakes, the gravest first. The run is judged only if the plans show none.
    pub fn mistakes(&self, task: &ModelTask, results: &Results) -> Result<Vec<(Mistake, String)>, Work> {
        let Some(run) = self.run.as_ref().filter(|_| self.findings.is_empty()) else {
            return Ok(self.findings.clone());
        };
        let requests = &results.report(run)?["clusters"][0]["requests"];
        let missed = task.requests.iter().filter_map(|request| {
            let (name, figures) = (&request.name, &requests[&request.name]);
            let (failures, all) = (figures["failures"].as_f64()?, figures["requests"].as_f64()?);
            if failures > FAILURES_MAX * all {
                return Some(text!(
                    "model.too-slow.failures",
                    name,
                    failures = count(failures),
                    all = count(all)
                ));
            }
            let p99 =
                figures["latency_ms"]["p99"].as_f64().filter(|p99| request.frequent && *p99 > task.p99_ms)?;
            Some(text!(
                "model.too-slow.said",
                name,
                p99 = Unit::Ms.written(p99),
                most = Unit::Ms.written(task.p99_ms)
            ))
        });
        Ok(missed.map(|said| (Mistake::TooSlow, said)).collect())
    }

    /// Rates the model. One mistake that costs only speed is defensible.
    pub fn skill(&self, question: &str, task: &ModelTask, results: &Results) -> Result<Skill, Work> {
        let mistakes = self.mistakes(task, results)?;
        let report = self.run.as_ref().map(|run| results.report(run)).transpose()?;
        let address = report.and_then(|report| report["address"].as_str()).map(String::from);
        let walkthrough = task.step.as_ref().map(|step| format!("#/walkthrough/{question}/{step}"));
        let mut kinds = Vec::from_iter(mistakes.iter().map(|(mistake, _)| *mistake));
        kinds.dedup();
        let grade =
            Grade::of(kinds.is_empty(), matches!(kinds[..], [only] if only > Mistake::CopyNotUpdated));
        let wrong = |(mistake, said): &Finding| Point {
            address: address.clone(),
            walkthrough: walkthrough.clone(),
            ..Point::new(grade, mistake.title(), said.clone())
        };
        let mut points = Vec::from_iter(mistakes.iter().map(wrong));
        let said = if kinds.is_empty() {
            for (request, planned) in task.requests.iter().zip(&self.requests) {
                let p99 = report.and_then(|report| {
                    report["clusters"][0]["requests"][&request.name]["latency_ms"]["p99"].as_f64()
                });
                let plan = planned
                    .plan
                    .as_ref()
                    .map(|plan| format!("{}, {}.", plan.reach, plan.rows))
                    .unwrap_or_default();
                let said = p99.map_or(plan.clone(), |p99| {
                    text!("model.request-said", plan, p99 = Unit::Ms.written(p99))
                });
                points.push(Point {
                    address: address.clone(),
                    ..Point::new(Grade::Right, &request.name, said)
                });
            }
            text!("model.sound", store = self.store, is_unsharded = self.is_unsharded)
        } else {
            Vec::from_iter(kinds.iter().map(|mistake| format!("{}.", mistake.title()))).join(" ")
        };
        Ok(Skill { title: text!("model.title"), grade: Some(grade), said, points })
    }
}
