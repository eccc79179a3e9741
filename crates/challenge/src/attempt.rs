//! Runs a player's design in the world of a challenge.

use super::file::{Challenge, Run};
use super::rules::Rules;
use super::verdict::{AttemptResult, Judged};
use faultline_report::run_report::RunReport;
use faultline_report::waiting::count_waiting_requests;
use faultline_scenario::design::Design;
use faultline_scenario::draft::as_on_board;
use faultline_scenario::names::node_names;
use faultline_scenario::parse::tree_of;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_search::SerialSearch;
use faultline_session::Session;
use serde_json::{Value, json};

/// Extracts the design from a player's file: a scenario with one design, an object with a `design`, or a bare
/// design.
pub fn design_in(text: &str) -> Result<Value, ScenarioError> {
    let tree = tree_of(text).map_err(|error| error.in_file("design"))?;
    // If there is an unfinished draft, it is the attempt, not the last design that ran.
    let tree = as_on_board(&tree);
    let found = match &tree["clusters"] {
        Value::Array(clusters) if clusters.len() == 1 => &clusters[0]["design"],
        Value::Array(clusters) => {
            let problem = format!("has {} entries; an attempt is one design: leave one", clusters.len());
            return Err(ScenarioError::wrong("clusters", problem));
        }
        _ if tree["design"].is_object() => &tree["design"],
        _ => &tree,
    };
    if found["parts"].is_object() {
        return Ok(found.clone());
    }
    let problem =
        "holds no design; it must have `parts` and `wires`, by themselves or in a scenario's `clusters`";
    Err(ScenarioError::wrong("design", problem))
}

impl Challenge {
    /// Judges a player's design by executing all of the challenge's runs and fault searches.
    pub fn judge(&self, design: &Value) -> Result<AttemptResult, ScenarioError> {
        let mut attempt = Attempt::new(self.clone(), design)?;
        loop {
            if let Some(verdict) = attempt.run_next()? {
                return Ok(verdict);
            }
        }
    }

    /// Returns the starting design in the first run's scenario, for the player to open.
    pub fn opening(&self) -> Result<Scenario, ScenarioError> {
        let mut scenario = self.scenarios(&self.start)?.swap_remove(0);
        scenario.question = self.about.clone();
        Ok(scenario)
    }

    /// Returns the scenarios in which a design is judged, in the order of `runs`.
    pub fn scenarios(&self, design: &Value) -> Result<Vec<Scenario>, ScenarioError> {
        let Challenge { name, title, world, facts, passes, .. } = self;
        let rules = Rules { name, title, world, facts, passes: passes.as_deref() };
        let calm = rules.admit(design)?;
        let built = Design::of(&calm.clusters[0]);
        let names: Vec<String> =
            node_names(&built, &calm.workload).into_iter().map(|(name, _)| name).collect();
        let run = |(number, run): (usize, &Run)| {
            let mut faults = run.faults.clone();
            faults.iter_mut().for_each(|fault| name_nodes(fault, &names, number));
            rules.scenario(design, run.seed, &faults)
        };
        self.runs.iter().enumerate().map(run).collect()
    }
}

/// An evaluation of a player's design in progress, which advances one run at a time.
pub struct Attempt {
    challenge: Challenge,
    /// The remaining scenarios, in reverse order.
    to_run: Vec<Scenario>,
    reports: Vec<Value>,
    /// The first run's scenario, on which fault searches are based.
    first: Scenario,
    search: Option<SerialSearch>,
    searched: Vec<Judged>,
    runs: usize,
}

impl Attempt {
    pub fn new(challenge: Challenge, design: &Value) -> Result<Attempt, ScenarioError> {
        let mut to_run = challenge.scenarios(design)?;
        let first = to_run[0].clone();
        to_run.reverse();
        Ok(Attempt {
            challenge,
            to_run,
            reports: Vec::new(),
            first,
            search: None,
            searched: Vec::new(),
            runs: 0,
        })
    }

    /// Returns the number of finished runs.
    pub fn runs(&self) -> usize {
        self.runs
    }

    /// Executes one more run. Returns the verdict after the last run, and `None` before.
    pub fn run_next(&mut self) -> Result<Option<AttemptResult>, ScenarioError> {
        self.runs += 1;
        match self.to_run.pop() {
            Some(scenario) => self.reports.push(report(scenario)?),
            None => self.search_on(),
        }
        let searches = self.challenge.goals.iter().filter(|goal| goal.survives.is_some()).count();
        if !self.to_run.is_empty() || self.searched.len() < searches {
            return Ok(None);
        }
        let verdict = AttemptResult::of(&self.challenge, &self.reports, &self.searched);
        verdict.map(Some).map_err(|error| ScenarioError::wrong("goals", error.to_string()))
    }

    /// Executes one run of the first unfinished fault search.
    fn search_on(&mut self) {
        let mut attacks =
            self.challenge.goals.iter().filter_map(|goal| Some((goal, goal.survives.as_ref()?)));
        let Some((goal, attack)) = attacks.nth(self.searched.len()) else { return };
        let mut search =
            self.search.take().map_or_else(|| SerialSearch::new(attack.on(self.first.clone(), 0)), Ok);
        if search.as_mut().is_ok_and(SerialSearch::step) {
            self.search = search.ok();
        } else {
            self.searched.push(Judged::searched(
                goal,
                self.first.seed,
                search.map(|alone| alone.search.finding()),
            ));
        }
    }
}

/// Runs a scenario to its end, and returns its report as JSON.
fn report(scenario: Scenario) -> Result<Value, ScenarioError> {
    let mut session = Session::open(scenario, None, Vec::new(), None)?;
    session.without_checkpoints();
    session.run_until(session.end());
    let mut report = json!(RunReport::of(&session, None, None));
    report["clusters"].as_array_mut().into_iter().flatten().for_each(count_waiting_requests);
    Ok(report)
}

/// Replaces wildcard node names (`*-…`) in a fault with one of the player's nodes. If several match, each run
/// picks a different one, so a design must survive the loss of each. If none matches, a non-existent name
/// makes the fault a no-op.
fn name_nodes(fault: &mut Value, names: &[String], run: usize) {
    match fault {
        Value::Array(entries) => {
            let endings: Vec<String> = entries.iter().filter_map(ending).map(str::to_string).collect();
            entries.retain(|entry| ending(entry).is_none());
            if let Some(first) = endings.first() {
                let fits = |name: &&String| endings.iter().any(|ending| name.ends_with(ending));
                let fits: Vec<&String> = names.iter().filter(fits).collect();
                let hit =
                    if fits.is_empty() { format!("gone{first}") } else { fits[run % fits.len()].clone() };
                entries.push(hit.into());
            }
            entries.iter_mut().for_each(|entry| name_nodes(entry, names, run));
        }
        Value::Object(fields) => fields.values_mut().for_each(|field| name_nodes(field, names, run)),
        _ => {}
    }
}

/// Returns the suffix of a wildcard node name, or `None` if the entry has no wildcard.
fn ending(entry: &Value) -> Option<&str> {
    entry.as_str()?.strip_prefix('*')
}
