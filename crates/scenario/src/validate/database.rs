//! Validates tables that keep rows: their statements, the rules about them, and that the design can run the requests.

use super::{Checked, part_path};
use crate::ScenarioError;
use crate::database::{is_sharded, open, store_with_tables};
use crate::design::Design;
use crate::kind::Kind;
use crate::promise::Promise;
use crate::schema::Scenario;
use crate::script::Script;
use crate::tables::{statements_of, stores_of};
use faultline_rows::database::SourceError;
use faultline_setting::shortened;
use faultline_texts_core::text;

pub(super) fn check(scenario: &Scenario, cluster: usize, design: &Design) -> Checked {
    let (Some((part, sql)), Some(opened)) = (store_with_tables(design), open(design, scenario)) else {
        return Ok(());
    };
    let database = opened.map_err(|error| located(scenario, cluster, design, part, &error))?;
    let wrong =
        |part: usize, problem: String| Err(ScenarioError::wrong(part_path(cluster, design, part), problem));
    for (index, (name, texts)) in database.source().requests.iter().enumerate() {
        let Some(steps) = database.steps(index) else { continue };
        let request = if name.is_empty() { format!("“{}”", shortened(&texts[0])) } else { name.clone() };
        for users in design.parts_of(Kind::Users) {
            let is_direct = design.called_by(users).all(|wire| wire.to == part);
            let is_unserved =
                |wire: &crate::design::Wire| design.kind_of(wire.from) != Kind::Service && wire.to == part;
            if design.wires.iter().any(is_unserved) && (steps.len() > 1 || !is_direct) {
                return wrong(users, text!("refusal.statements-need-service", request));
            }
        }
        if is_sharded(sql) && sql.query_proxies == 0 {
            return wrong(part, text!("refusal.statements-need-proxy", request));
        }
    }
    for promise in scenario.checks.promised() {
        let problem = match promise {
            Promise::NoRows { query } if let Err(error) = database.rule(query) => {
                text!("refusal.rule", rule = shortened(query), problem = error.message)
            }
            _ if promise.is_about_transactions()
                && database.source().requests.iter().any(|(_, texts)| !texts.is_empty()) =>
            {
                text!("refusal.statements-isolation", promise)
            }
            _ => continue,
        };
        return Err(ScenarioError::wrong("checks.promises", problem));
    }
    Ok(())
}

/// Gives an error the path of its text in the scenario.
fn located(
    scenario: &Scenario,
    cluster: usize,
    design: &Design,
    part: usize,
    error: &SourceError,
) -> ScenarioError {
    let (store, at_line) = (part_path(cluster, design, part), || {
        text!("sql.at-line", line = error.line, problem = error.message)
    });
    let Some((request, place)) = error.place else {
        return ScenarioError::wrong(store + ".tables", text!("refusal.tables", problem = at_line()));
    };
    let requests = &scenario.workload.requests;
    let (path, is_shared) = match requests.iter().nth(request) {
        Some((name, own)) => match statements_of(&stores_of(design), name, own)[place].part {
            Some(_) => (format!("{store}.statements.{name}[{place}]"), false),
            None => (format!("workload.requests.{name}.steps[{place}]"), true),
        },
        None => {
            let step = scenario.script.iter().flat_map(Script::statements).nth(request - requests.len());
            (format!("script.steps[{}]", step.map_or(0, |(step, _)| step)), true)
        }
    };
    let mut problem = if error.line > 1 { at_line() } else { error.message.clone() };
    if is_shared && scenario.clusters.len() > 1 {
        problem = text!("refusal.statement-in-design", design = design.name, problem);
    }
    ScenarioError::wrong(path, text!("refusal.statement", problem))
}
