//! A level together with the levels before it, which determine its world, its goals and its reference designs.

use crate::edit::sections;
use crate::level::{BUDGET, Level};
use crate::tables;
use faultline_judge::goal::Goal;
use faultline_judge::rules::{Rules, is_fact, merged};
use faultline_quantity::Unit;
use faultline_scenario::design::Design;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_texts::text;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::rc::Rc;

/// Maximum number of levels in a sequence. Each can add a run to every later verdict.
pub const LEVELS_MAX: usize = 60;
/// Maximum duration of a level's run, in simulated ms.
const DURATION_MS_MAX: f64 = 120_000.0;
/// The rate of a request in the run of an earlier level that did not have it yet.
const LATER_PER_S: f64 = 1.0;
/// The most requests a second in the fault search.
const SEARCH_PER_S_MAX: f64 = 40.0;
/// The largest share that a scenario allows a request.
const SHARE_MAX: f64 = 1_000.0;

/// A level and all before it, in their order.
#[derive(Clone, Debug, PartialEq)]
pub struct Stage(Vec<Rc<Level>>);

/// One of the runs that judge a design.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Run {
    /// The faults, duration, seed and rates of the level with this index.
    Of(usize),
    /// The same, with one list of that level's `other_faults` in place of its faults.
    Other(usize, usize),
    /// The last level without its faults.
    Calm,
    /// The same at a low rate, for the fault search.
    Quiet,
}

impl Stage {
    /// Collects the levels before `level`. `find` loads one by its name, and `wrong` wraps an error in their order.
    pub fn of<E>(
        level: Rc<Level>,
        mut find: impl FnMut(&str) -> Result<Rc<Level>, E>,
        wrong: impl Fn(ScenarioError) -> E,
    ) -> Result<Stage, E> {
        let mut levels = vec![level];
        while let Some(name) = levels[0].after.clone() {
            if levels.len() == LEVELS_MAX || levels.iter().any(|own| own.name == name) {
                let problem =
                    format!("must lead to a first level within {LEVELS_MAX} levels, and without a circle");
                return Err(wrong(ScenarioError::wrong("after", problem)));
            }
            levels.insert(0, find(&name)?);
        }
        Ok(Stage(levels))
    }

    pub fn level(&self) -> &Level {
        &self.0[self.index()]
    }

    pub fn levels(&self) -> &[Rc<Level>] {
        &self.0
    }

    /// The level's place in its sequence, from 0.
    pub fn index(&self) -> usize {
        self.0.len() - 1
    }

    /// Returns the stage of the level with this index.
    pub fn at(&self, index: usize) -> Stage {
        Stage(self.0[..=index].to_vec())
    }

    /// Returns the design with which the level opens, given the one that has won the level before.
    pub fn begun_with(&self, design: &Value) -> Value {
        self.sized(&self.level().begins.apply(design))
    }

    /// Returns the design with which the level opens if every earlier level was won by the solution numbered `chain`.
    pub fn reference(&self, chain: usize) -> Value {
        let (earlier, first) = (&self.0[..self.index()], self.0[0].design.clone().unwrap_or_default());
        let solved = |design: Value, level: &Rc<Level>| {
            level.solutions[chain].edit.0[chain].apply(&level.begins.apply(&design))
        };
        self.begun_with(&earlier.iter().fold(first, solved))
    }

    /// Returns a chain's reference design with one of the level's solutions.
    pub fn solved(&self, chain: usize, solution: usize) -> Value {
        self.sized(&self.level().solutions[solution].edit.0[chain].apply(&self.reference(chain)))
    }

    /// Returns the level's own run of a design, which the player watches.
    pub fn scenario(&self, design: &Value) -> Result<Scenario, ScenarioError> {
        self.run(Run::Of(self.index()), &self.sized(design))
    }

    /// Returns whether a scenario runs its first design exactly as the level does.
    pub fn is_own_run(&self, shown: &Scenario) -> bool {
        let first = Scenario { clusters: shown.clusters[..1].to_vec(), ..shown.without_draft() };
        let own = self.scenario(&json!(first.clusters[0])["design"]);
        own.is_ok_and(|own| Scenario { title: first.title.clone(), ..own } == first)
    }

    /// Returns the level's own goals, with its budget last.
    pub fn goals(&self) -> Vec<Goal> {
        let budget = Goal {
            name: BUDGET.to_string(),
            label: text!("campaign.budget").to_string(),
            figure: "it.cost.usd_per_month".to_string(),
            unit: Unit::Usd,
            at_most: Some(self.level().budget_usd),
            missed: text!("campaign.budget.missed").to_string(),
            ..Goal::default()
        };
        self.level().goals.iter().cloned().chain([budget]).collect()
    }

    /// Returns the goals that no later level has replaced, each with its level's index, once for each run that judges it.
    pub(crate) fn standing_goals(&self) -> impl Iterator<Item = (usize, Run, &Goal)> {
        self.0.iter().enumerate().flat_map(move |(index, level)| {
            let first = match (level.faults.is_empty(), self.level().faults.is_empty()) {
                (false, _) => Run::Of(index),
                (true, true) => Run::Of(self.index()),
                (true, false) => Run::Calm,
            };
            let runs = [first]
                .into_iter()
                .chain((0..level.other_faults.len()).map(move |list| Run::Other(index, list)));
            let stands = move |goal: &&Goal| !self.0[index + 1..].iter().any(|later| later.ends(&goal.name));
            runs.flat_map(move |run| level.goals.iter().filter(stands).map(move |goal| (index, run, goal)))
        })
    }

    /// Writes the level's table sizes and fixed settings into a design.
    pub(crate) fn sized(&self, design: &Value) -> Value {
        let rows = BTreeMap::from_iter(self.0.iter().flat_map(|level| level.rows.clone()));
        let (mut design, facts) = (tables::with_sizes(design, &rows), self.facts());
        for (kind, settings) in sections(&mut design) {
            facts.get(kind).into_iter().for_each(|facts| overwrite(settings, facts));
        }
        design
    }

    /// Names the first change that the level forbids, in a design that has its sizes and fixed settings.
    pub(crate) fn forbidden_change(&self, design: &Value) -> Result<Option<String>, ScenarioError> {
        let (world, facts) = (self.world(Run::Calm)?, self.facts());
        let calm = self.rules(&world, &facts).admit(design)?;
        let has_pool = |settings: &Value| !settings["buffer_pool"]["pages"].is_null();
        let mut parts = design["parts"].as_object().into_iter().flatten();
        if parts.any(|(_, part)| has_pool(&part["database"])) && !facts.get("database").is_some_and(has_pool)
        {
            return Ok(Some(text!("campaign.forbidden.pool").to_string()));
        }
        let first = self.0[0].design.clone().unwrap_or_default();
        let story = self.0.iter().fold(first, |design, level| level.begins.apply(&design));
        tables::forbidden_change(&Design::of(&calm.clusters[0]), &tables::declared(&self.sized(&story))?)
    }

    /// Returns the scenario of a run, for a design that has the level's sizes and fixed settings.
    pub(crate) fn run(&self, run: Run, design: &Value) -> Result<Scenario, ScenarioError> {
        let (world, facts) = (self.world(run)?, self.facts());
        let faults = match run {
            Run::Of(index) => &self.0[index].faults[..],
            Run::Other(index, list) => &self.0[index].other_faults[list],
            Run::Calm | Run::Quiet => &[],
        };
        let seed = world.get("seed").and_then(Value::as_u64).unwrap_or(1);
        self.rules(&world, &facts).scenario(design, seed, faults, 0)
    }

    fn rules<'a>(&'a self, world: &'a Map<String, Value>, facts: &'a BTreeMap<String, Value>) -> Rules<'a> {
        let Level { name, title, .. } = self.level();
        Rules { name, title, world, facts, passes: self.0.iter().rev().find_map(|own| own.passes.as_deref()) }
    }

    fn facts(&self) -> BTreeMap<String, Value> {
        self.patched(self.index(), |level| &level.facts).into_iter().collect()
    }

    /// Applies the merge patches of the levels up to an index.
    fn patched(&self, index: usize, patch: fn(&Level) -> &Map<String, Value>) -> Map<String, Value> {
        let all =
            self.0[..=index].iter().fold(json!({}), |all, own| merged(&all, &patch(own).clone().into()));
        all.as_object().cloned().unwrap_or_default()
    }

    /// Returns the fields of a run's scenario, apart from its design and its faults.
    fn world(&self, run: Run) -> Result<Map<String, Value>, ScenarioError> {
        let index = if let Run::Of(index) | Run::Other(index, _) = run { index } else { self.index() };
        let own = Value::from(self.patched(index, |level| &level.world));
        if !own["duration_ms"].as_f64().is_some_and(|ms| (1.0..=DURATION_MS_MAX).contains(&ms)) {
            let problem = format!("must have a `duration_ms` from 1 to {DURATION_MS_MAX}");
            return Err(ScenarioError::wrong("world", problem));
        }
        let goals = self.standing_goals().filter(|(_, own, _)| *own == run).map(|(.., goal)| goal);
        let of_run = json!({
            "seed": own["seed"], "duration_ms": own["duration_ms"],
            "workload": self.traffic(index, if run == Run::Quiet { SEARCH_PER_S_MAX } else { f64::INFINITY })?,
            "checks": {"promises": Goal::promises(goals)},
        });
        let world = merged(&self.patched(self.index(), |level| &level.world).into(), &of_run);
        Ok(world.as_object().cloned().unwrap_or_default())
    }

    /// Returns today's requests at the rates of the level with this index, as fields of a workload.
    fn traffic(&self, index: usize, per_s_max: f64) -> Result<Value, ScenarioError> {
        let (mut requests, then) =
            (self.patched(self.index(), |own| &own.requests), self.patched(index, |own| &own.requests));
        let mut rates = Vec::new();
        for (name, request) in &mut requests {
            let today = request.as_object_mut().and_then(|own| own.remove("per_s")?.as_f64());
            let today = today.filter(|rate| *rate > 0.0).ok_or_else(|| {
                ScenarioError::wrong(format!("requests.{name}"), "must have a `per_s` above 0")
            })?;
            rates
                .push(then.get(name).and_then(|own| own["per_s"].as_f64()).unwrap_or(today.min(LATER_PER_S)));
        }
        if rates.is_empty() {
            return Err(ScenarioError::wrong(
                "requests",
                "must have a request, with its `per_s` and `steps`",
            ));
        }
        let divisor = (rates.iter().copied().fold(0.0, f64::max) / SHARE_MAX).max(1.0);
        requests
            .values_mut()
            .zip(&rates)
            .for_each(|(request, rate)| request["share"] = json!(rate / divisor));
        Ok(json!({"rate_per_s": rates.iter().sum::<f64>().min(per_s_max), "requests": requests}))
    }
}

fn overwrite(settings: &mut Value, facts: &Value) {
    let (Value::Object(settings), Value::Object(facts)) = (settings, facts) else { return };
    for (name, fact) in facts {
        match settings.get_mut(name) {
            Some(section) if section.is_object() && fact.is_object() && !is_fact(name) => {
                overwrite(section, fact)
            }
            _ => drop(settings.insert(name.clone(), fact.clone())),
        }
    }
}
