//! Validates programs and transactions: that enough rows exist, and that the stores support the operations.

use super::{Checked, part_path};
use crate::ScenarioError;
use crate::design::{Content, Design};
use crate::promise::Promise;
use crate::requests::statement::Statement;
use crate::requests::{program, rows_by_kind};
use crate::schema::{Scenario, VersionsMode};
use crate::script::{Action, Label, Script, Verb as Scripted};
use faultline_texts_core::text;
use faultline_workload::program::{Instruction, Program, Verb};
use std::collections::BTreeMap;

/// Maximum number of rows with an initial value. Each such row is loaded into every replica.
const INITIAL_ROWS_MAX: usize = 100_000;

pub(super) fn check(scenario: &Scenario) -> Checked {
    let workload = &scenario.workload;
    let has_total = workload.data.values().any(|data| data.keeps_total)
        || scenario.script.as_ref().is_some_and(|script| script.keeps_total);
    if !has_total && scenario.checks.promised().any(|promise| promise == Promise::TotalUnchanged) {
        let problem = text!("refusal.no-total");
        return Err(ScenarioError::wrong("checks.promises", problem));
    }
    if !scenario.has_transactions()
        && workload.data.values().all(|data| data.initial.is_none() && !data.keeps_total)
    {
        return Ok(());
    }
    let (names, rows): (Vec<&str>, _) = (workload.kinds_of_data().collect(), rows_by_kind(workload));
    let initial = workload.data.values().enumerate().filter(|(_, data)| data.initial.is_some());
    let loaded: usize = initial.map(|(kind, _)| rows.of(kind).len()).sum();
    if loaded > INITIAL_ROWS_MAX {
        let problem = text!("refusal.initial-rows", loaded, most = INITIAL_ROWS_MAX);
        return Err(ScenarioError::wrong("workload.data", problem));
    }
    for (name, request) in &workload.requests {
        let path = format!("workload.requests.{name}");
        let Some(program) = program(&path, request, workload)? else { continue };
        if let Some(kind) = (0..names.len()).find(|kind| rows.of(*kind).len() < program.rows_needed(*kind)) {
            let (needed, there) = (program.rows_needed(kind), rows.of(kind).len());
            let problem = text!("refusal.different-rows", needed, data = names[kind], there);
            return Err(ScenarioError::wrong(path, problem));
        }
        for (cluster, design) in scenario.clusters.iter().map(Design::of).enumerate() {
            StoreChecker { cluster, design: &design, subject: text!("refusal.the-request", name) }
                .run(&program, &names)?;
        }
    }
    check_tokens(scenario)
}

/// Checks that if any step on a kind of data carries a fencing token, all writes to that kind do. A write
/// without a token would bypass the fence.
fn check_tokens(scenario: &Scenario) -> Checked {
    let steps = || {
        let requests = scenario.workload.requests.iter();
        requests.flat_map(|(name, request)| {
            let parsed = request.steps.iter().enumerate();
            parsed.filter_map(move |(index, words)| Some((name, index, Statement::parse(words).ok()?)))
        })
    };
    let is_fenced = |step: &Statement| matches!(step, Statement::Fenced(_));
    let data_of = |step: &Statement| step.row().map(|row| row.data.clone());
    let fenced: Vec<String> =
        steps().filter(|(.., step)| is_fenced(step)).filter_map(|(.., step)| data_of(&step)).collect();
    for (name, index, step) in steps().filter(|(.., step)| step.is_write() && !is_fenced(step)) {
        if let Some(data) = data_of(&step).filter(|data| fenced.contains(data)) {
            let problem = text!("refusal.unfenced-write", data);
            return Err(ScenarioError::wrong(format!("workload.requests.{name}.steps[{index}]"), problem));
        }
    }
    Ok(())
}

pub(super) fn check_script(scenario: &Scenario, script: &Script) -> Checked {
    let names: Vec<&str> = scenario.workload.kinds_of_data().collect();
    // By client: the step that began its open transaction, and the keys since.
    let mut open: BTreeMap<&Label, (usize, Vec<&Label>)> = BTreeMap::new();
    let mut all = Vec::new();
    for (index, step) in script.steps.iter().enumerate() {
        let Action::Send(request) = &step.action else { continue };
        match request.verb {
            _ if request.statement().is_some() && open.contains_key(&request.client) => {
                let path = format!("script.steps[{index}]");
                return Err(ScenarioError::wrong(path, text!("refusal.script-statement-in-transaction")));
            }
            Scripted::Begin => all.extend(open.insert(&request.client, (index, Vec::new()))),
            Scripted::Commit | Scripted::Abort => all.extend(open.remove(&request.client)),
            _ => open.get_mut(&request.client).into_iter().for_each(|(_, keys)| keys.extend(request.keys())),
        }
    }
    for (begin, keys) in all.into_iter().chain(open.into_values()) {
        // An empty transaction is begun at the store of the first key.
        let keys = if keys.is_empty() { script.all_keys().into_iter().take(1).collect() } else { keys };
        let data: Vec<&str> = keys.iter().map(|key| names[scenario.workload.kind_of(key)]).collect();
        for (cluster, design) in scenario.clusters.iter().map(Design::of).enumerate() {
            let stores =
                StoreChecker { cluster, design: &design, subject: text!("refusal.script-step", begin) };
            stores.transaction(&data, keys.windows(2).any(|pair| pair[0] != pair[1]))?;
        }
    }
    Ok(())
}

/// Checks one design's stores against a request or script step, which `subject` names in error messages.
struct StoreChecker<'a> {
    cluster: usize,
    design: &'a Design,
    subject: String,
}

impl StoreChecker<'_> {
    fn wrong(&self, part: usize, problem: String) -> Checked {
        Err(ScenarioError::wrong(part_path(self.cluster, self.design, part), problem))
    }

    fn run(&self, program: &Program, names: &[&str]) -> Checked {
        let (design, subject) = (self.design, &self.subject);
        for (one, data) in program.instructions.iter().filter_map(|one| Some((one, names[one.row?.data]))) {
            let (verb, Some(store)) = (one.verb, design.record_of(data)) else { continue };
            let is_conditional = one.token_of.is_some() || matches!(verb, Verb::Lock { .. });
            let is_database = matches!(design.parts[store].content, Content::Database(_));
            if is_conditional && (!is_database || design.is_written_later(data)) {
                let problem = text!("refusal.no-token-check", subject, data);
                return self.wrong(store, problem);
            }
            let versions = design.rings().find(|(part, _)| *part == store).map(|(_, ring)| ring.versions);
            let is_counter = matches!(versions, Some(VersionsMode::GCounter | VersionsMode::PnCounter));
            if is_counter && verb.is_write() && verb != Verb::Add {
                return self.wrong(store, text!("refusal.sets-counter", subject));
            }
        }
        let inside = program.instructions.iter().skip_while(|one| one.verb != Verb::Begin);
        let rows: Vec<_> = inside
            .take_while(|one| one.verb != Verb::Commit)
            .filter_map(|one: &Instruction| one.row)
            .collect();
        let data: Vec<&str> = rows.iter().map(|row| names[row.data]).collect();
        self.transaction(&data, rows.windows(2).any(|pair| pair[0] != pair[1]))
    }

    /// Checks that a single store can run a transaction over these kinds of data.
    fn transaction(&self, data: &[&str], has_several_rows: bool) -> Checked {
        let (design, subject) = (self.design, &self.subject);
        let Some(store) = data.first().and_then(|data| design.record_of(data)) else { return Ok(()) };
        let is_written_twice = |data: &str| {
            design.callers_of(store).any(|caller| {
                !design.chooses(caller)
                    && design.asked(caller, data, true).filter(|wire| design.is_store(wire.to)).count() > 1
            })
        };
        let problem = match &design.parts[store].content {
            _ if let Some(other) = data.iter().find(|other| design.record_of(other) != Some(store)) => {
                text!("refusal.two-stores", data = data[0], other, subject)
            }
            _ if data.iter().any(|data| design.is_written_later(data)) => {
                text!("refusal.writes-later", subject)
            }
            _ if let Some(cache) = design.callers_of(store).find(|cache| {
                design.reads_through(*cache)
                    && design.wires_to(*cache).any(|wire| wire.meaning.asks() && wire.applies_to(true))
            }) =>
            {
                text!("refusal.writes-through", part = design.parts[cache].key, subject)
            }
            _ if data.iter().any(|data| is_written_twice(data)) => {
                text!("refusal.second-store", subject)
            }
            Content::Database(sql)
                if has_several_rows && sql.shard_count_in_all() > 1 && sql.query_proxies == 0 =>
            {
                text!("refusal.two-shards", subject)
            }
            Content::Database(_) => return Ok(()),
            Content::Ring(ring) if ring.versions == VersionsMode::LastWriteWins => return Ok(()),
            Content::Ring(_) => text!("refusal.logged-batch", subject),
            _ => text!("refusal.no-transactions", subject),
        };
        self.wrong(store, problem)
    }
}
