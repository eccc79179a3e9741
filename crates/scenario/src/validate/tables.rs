//! Validates a design's tables, its statements, and that its parts can run them.

use super::requests::first_services;
use super::{Checked, part_path};
use crate::ScenarioError;
use crate::database::{Contents, contents, needs_rows, store_with_tables};
use crate::design::{Content, Design};
use crate::kind::Kind;
use crate::promise::Promise;
use crate::requests::statement_error;
use crate::schema::{Scenario, VersionsMode};
use crate::script::Script;
use crate::tables::{
    StoreTables, TABLES_CHARS_MAX, declared, kind_of, needs_proxy, scripted_statements, statements_of,
    stores_of,
};
use faultline_query::{QueryError, plan_request};
use faultline_setting::{entries, shortened};
use faultline_tables::data::{Data, Scale};
use faultline_tables::plan::{Change, Plan};
use faultline_texts_core::text;

/// Maximum number of tables and global indexes that a design's statements use. Each has its own keys in a run.
const SEGMENTS_MAX: usize = 48;

pub(super) fn check(scenario: &Scenario) -> Checked {
    let designs = Vec::from_iter(scenario.clusters.iter().map(Design::of));
    for (cluster, design) in designs.iter().enumerate() {
        for store in &stores_of(design) {
            let path = part_path(cluster, design, store.part);
            if let Some(found) =
                entries(0, TABLES_CHARS_MAX, "characters").violation(store.tables.chars().count())
            {
                return Err(ScenarioError::wrong(path + ".tables", crate::violation::describe(&found)));
            }
            let requests = &scenario.workload.requests;
            if let Some(name) = store.statements.keys().find(|name| !requests.contains_key(*name)) {
                return Err(ScenarioError::unknown(
                    path + ".statements",
                    "request",
                    name,
                    requests.keys().cloned().collect(),
                ));
            }
        }
    }
    let has_rule = scenario.checks.promised().any(|promise| matches!(promise, Promise::NoRows { .. }));
    match contents(scenario) {
        Contents::Rows => {
            designs
                .iter()
                .enumerate()
                .try_for_each(|(cluster, design)| super::database::check(scenario, cluster, design))?;
            check_sizes(scenario, &|design| store_with_tables(design).is_none())
        }
        Contents::Sizes(why) if needs_rows(scenario, &designs) => Err(ScenarioError::wrong(
            if has_rule { "checks.promises" } else { "clusters" },
            text!("refusal.needs-rows", why),
        )),
        Contents::NoTables if has_rule => {
            Err(ScenarioError::wrong("checks.promises", text!("refusal.rule-without-tables")))
        }
        _ => check_sizes(scenario, &|_| true),
    }
}

fn check_sizes(scenario: &Scenario, is_checked: &dyn Fn(&Design) -> bool) -> Checked {
    for (cluster, design) in
        scenario.clusters.iter().map(Design::of).enumerate().filter(|(_, design)| is_checked(design))
    {
        let stores = stores_of(&design);
        let schema = declared(&stores).map(|declared| declared.schema);
        let in_tables = |(part, error): (usize, QueryError)| {
            ScenarioError::wrong(
                part_path(cluster, &design, part) + ".tables",
                text!("refusal.tables", problem = error.to_string().trim_end_matches(['.', '。'])),
            )
        };
        // Whether a statement can be planned does not depend on the scale, so the smallest one will do.
        let data = Data::new(schema.map_err(in_tables)?, Scale(u64::MAX));
        Checker { scenario, cluster, design: &design, stores: &stores, data: &data }.check()?;
    }
    Ok(())
}

struct Checker<'a> {
    scenario: &'a Scenario,
    cluster: usize,
    design: &'a Design,
    stores: &'a [StoreTables],
    data: &'a Data,
}

impl Checker<'_> {
    fn path(&self, part: usize) -> String {
        part_path(self.cluster, self.design, part)
    }

    fn wrong(&self, part: usize, problem: String) -> Checked {
        Err(ScenarioError::wrong(self.path(part), problem))
    }

    fn check(&self) -> Checked {
        let (requests, tables) = (&self.scenario.workload.requests, &self.data.schema.tables);
        let mut is_used = vec![false; tables.len()];
        for (name, request) in requests {
            let texts = statements_of(self.stores, name, request);
            let in_statement = |(place, mut error): (usize, QueryError)| {
                let statement = &texts[place];
                let path = match statement.part {
                    Some(part) => format!("{}.statements.{name}[{}]", self.path(part), statement.index),
                    None => format!("workload.requests.{name}.steps[{}]", statement.index),
                };
                self.name_design(&mut error, statement.part.is_none());
                statement_error(path, &statement.text, &error)
            };
            if !texts.is_empty() {
                self.check_plan(name, &plan_request(self.data, &texts).map_err(in_statement)?, &mut is_used)?;
            }
        }
        for (step, text) in self.scenario.script.iter().flat_map(Script::statements) {
            let in_step = |(_, mut error): (usize, QueryError)| {
                self.name_design(&mut error, true);
                statement_error(format!("script.steps[{step}]"), text, &error)
            };
            let plan =
                plan_request(self.data, &scripted_statements(self.stores, &self.scenario.workload, text));
            self.check_plan(&format!("“{}”", shortened(text)), &plan.map_err(in_step)?, &mut is_used)?;
        }
        let used = || tables.iter().zip(&is_used).filter(|(_, is_used)| **is_used).map(|(table, _)| table);
        let segments: usize =
            used().map(|table| 1 + table.indexes.iter().filter(|index| index.is_global).count()).sum();
        match used().next() {
            Some(table) if segments > SEGMENTS_MAX => {
                self.wrong(table.part, text!("refusal.many-tables", segments, most = SEGMENTS_MAX))
            }
            Some(_)
                if let Some(promise) =
                    self.scenario.checks.promised().find(|own| own.is_about_transactions()) =>
            {
                Err(ScenarioError::wrong("checks.promises", text!("refusal.statements-isolation", promise)))
            }
            _ => Ok(()),
        }
    }

    /// Completes the error of a statement with the design in which it cannot be planned.
    fn name_design(&self, error: &mut QueryError, is_shared: bool) {
        let design = &self.design.name;
        if self.data.schema.tables.is_empty() {
            error.message = text!("refusal.no-tables", design);
        } else if is_shared && self.scenario.clusters.len() > 1 {
            error.message = text!("refusal.statement-in-design", design, problem = error.message);
        }
    }

    /// Checks that requests for a table reach its store, and only that one.
    fn check_store(&self, table: usize) -> Checked {
        let (design, workload, table) = (self.design, &self.scenario.workload, self.data.table(table));
        let kind = kind_of(design, workload, table).and_then(|kind| design.kinds(workload).nth(kind));
        let is_only_store = |kind: &str| {
            let read = design.passed(design.parts_of(Kind::Users), kind, false);
            let is_other = |part: usize| {
                part != table.part && design.is_store(part) && design.kind_of(part) != Kind::Cache
            };
            design.sources_of(kind) == [table.part]
                && design.aggregator_of(kind).is_none()
                && !read.into_iter().any(is_other)
        };
        match &design.parts[table.part].content {
            _ if !kind.is_some_and(is_only_store) => {
                self.wrong(table.part, text!("refusal.table-not-reached", table = table.name))
            }
            Content::Ring(ring) if ring.versions != VersionsMode::LastWriteWins => {
                self.wrong(table.part, text!("refusal.tables-versions").into())
            }
            _ => Ok(()),
        }
    }

    /// Checks that the design can run a plan, and marks the tables that it uses.
    fn check_plan(&self, request: &str, plan: &Plan, is_used: &mut [bool]) -> Checked {
        for (table, is_used) in is_used.iter_mut().enumerate() {
            if plan.statements.iter().any(|statement| statement.touches(table)) {
                *is_used = true;
                self.check_store(table)?;
            }
        }
        let (design, workload) = (self.design, &self.scenario.workload);
        let part_of = |table: usize| self.data.table(table).part;
        let kinds = Vec::from_iter(design.kinds(workload));
        for users in design.parts_of(Kind::Users).filter(|_| !plan.is_one_call()) {
            if first_services(design, users, &kinds)
                .into_iter()
                .any(|first| design.kind_of(first) != Kind::Service)
            {
                return self.wrong(users, text!("refusal.statements-need-service", request));
            }
        }
        for part in design.parts_of(Kind::Database).filter(|part| needs_proxy(self.data, plan, *part)) {
            if let Content::Database(sql) = &design.parts[part].content
                && sql.query_proxies == 0
                && sql.shard_count_in_all() > 1
            {
                return self.wrong(part, text!("refusal.statements-need-proxy", request));
            }
        }
        for statement in &plan.statements {
            let table = self.data.table(statement.sources[0]);
            let is_behind = |cache: &usize| design.behind(*cache).is_some_and(|wire| wire.to == table.part);
            match statement.write.as_ref().map(|write| &write.change) {
                Some(Change::Delete) if table.is_reference => {
                    return self
                        .wrong(table.part, text!("refusal.reference-delete", request, table = table.name));
                }
                Some(Change::Add(_)) if let Some(cache) = (0..design.parts.len()).find(is_behind) => {
                    return self.wrong(cache, text!("refusal.behind-adds", request));
                }
                _ => {}
            }
        }
        let writes = plan.statements.iter().filter(|statement| statement.write.is_some() && plan.is_atomic);
        let written = Vec::from_iter(writes.flat_map(|statement| {
            (0..self.data.schema.tables.len()).filter(|table| statement.touches(*table))
        }));
        let is_written_later = |table: &usize| {
            kind_of(design, workload, self.data.table(*table))
                .is_some_and(|kind| design.is_written_later(kinds[kind]))
        };
        match written.iter().find(|table| part_of(**table) != part_of(written[0]) || is_written_later(table))
        {
            Some(table) => self.wrong(part_of(*table), text!("refusal.statements-one-store", request)),
            None => Ok(()),
        }
    }
}
