//! Lists the design changes that might have kept the promise, to be [tested](super::evaluation) against the
//! breaking schedule. They are the [fixes](faultline_fixes) for the causes of that run's harm.

use super::Schedule;
pub use super::evaluation::{FURTHER_SCHEDULES, Weighed};
use super::rig::finished;
use super::setup::SearchSetup;
use faultline_engine::NodeId;
use faultline_fixes::fix_list::apply;
use faultline_fixes::{Change, against, against_promise, is_relevant, with_design};
use faultline_scenario::Scenario;
use faultline_scenario::design::{Design, draw};
use faultline_scenario::parse::from_tree;
use faultline_scenario::promise::Promise;
use faultline_scenario::requests::statement::Statement;
use faultline_scenario::validate::validate;
use faultline_session::Session;
use faultline_session::frames::figures;
use faultline_texts::text;
use faultline_words::explanation::{major_causes, part_title};
use faultline_workload::steps::Act;
use serde_json::{Value, json};

/// A design with changes that might make it keep the violated guarantee.
pub struct Remedy {
    pub label: String,
    /// The change, described with the field names of a scenario file.
    pub change: String,
    pub scenario: Scenario,
}

impl Remedy {
    /// Applies changes to a scenario's drawn design. Returns `None` if the result cannot run.
    pub(super) fn of(scenario: &Scenario, changes: &[Change]) -> Option<Remedy> {
        let design = Design::of(&scenario.clusters[0]);
        let changed = apply(&design, changes, scenario.workload.timeout_ms);
        let scenario = with_design(scenario, 0, &changed);
        validate(&scenario).ok()?;
        let title = |design: &Design, key: &str| {
            Some(part_title(design, design.parts.iter().position(|part| part.key == key)?))
        };
        let labels = changes.iter().map(|change| {
            let part =
                title(&design, &change.part).or_else(|| title(&changed, &change.part)).unwrap_or_default();
            text!("search.remedy.label", part, fix = change.title(&changed))
        });
        let label = labels.reduce(|first, second| text!("search.remedy.pair", first, second));
        let label = label.unwrap_or_else(|| text!("search.remedy.none").to_string());
        Some(Remedy { label, change: difference(&design, &changed), scenario })
    }
}

/// Returns the searched design as a drawing, under some faults.
pub(super) fn drawn(setup: &SearchSetup, faults: &Schedule) -> Scenario {
    let mut scenario = setup.scenario_with(faults);
    draw(&mut scenario);
    scenario
}

/// Runs some faults, and returns the [`cures`] for that run.
pub(super) fn cures_against(setup: &SearchSetup, faults: &Schedule) -> Vec<Vec<Change>> {
    let session = finished(setup.scenario_with(faults), 0);
    session.map_or(Vec::new(), |session| cures(setup, &session, faults, setup.promise))
}

/// Returns the unchanged design, followed by every valid change that could cure what the faults do to it. This runs
/// the faults once.
pub fn remedies(setup: &SearchSetup, faults: &Schedule) -> Vec<Remedy> {
    let (scenario, changes) = (drawn(setup, faults), cures_against(setup, faults).concat());
    let singles = [&[][..]].into_iter().chain(changes.chunks(1)).filter_map(|own| Remedy::of(&scenario, own));
    let mut all: Vec<Remedy> = Vec::new();
    for remedy in singles.chain(locking(setup, &json!(scenario))) {
        if all.iter().all(|other| other.scenario != remedy.scenario) {
            all.push(remedy);
        }
    }
    all
}

/// Returns the fixes for each cause by which a finished run can have broken a promise, the worst cause first. The last
/// list has those that help to keep the promise in general.
pub fn cures(
    setup: &SearchSetup,
    session: &Session,
    faults: &Schedule,
    promise: Promise,
) -> Vec<Vec<Change>> {
    let run = &session.clusters()[0];
    let mut all = major_causes(run, &figures(session, run));
    all.retain(|cause| is_relevant(cause.effect, promise));
    let struck = faults.iter().flat_map(|one| setup.directory.acts_on(&one.fault));
    let mut parts = Vec::from_iter(struck.map(|node| usize::from(setup.part(NodeId(node)))));
    parts.dedup();
    parts.extend(
        (0..setup.design.parts.len()).filter(|_| faults.is_empty() || promise.is_about_transactions()),
    );
    let mut lists = Vec::from_iter(all.iter().map(|cause| against(run, cause)));
    let has_none = lists.iter().all(Vec::is_empty) || promise.is_about_transactions();
    lists.push(if has_none { against_promise(run, promise, &parts) } else { Vec::new() });
    lists
}

/// Describes what differs between two designs, with the keys and the field names of a scenario file.
pub fn difference(before: &Design, after: &Design) -> String {
    fn settings(path: &str, old: &Value, new: &Value, found: &mut Vec<String>) {
        match (old, new) {
            _ if old == new => {}
            (Value::Object(old), Value::Object(new)) => {
                for field in new.keys().chain(old.keys().filter(|field| !new.contains_key(*field))) {
                    let [old, new] = [old, new].map(|fields| fields.get(field).unwrap_or(&Value::Null));
                    settings(format!("{path}.{field}").trim_start_matches('.'), old, new, found);
                }
            }
            // An added setting is left out at its default.
            (Value::Bool(old), Value::Null) => found.push(format!("{path} = {}", !old)),
            _ => found.push(format!("{path} = {new}")),
        }
    }
    let mut differences = Vec::new();
    for (key, part) in &after.drawn().parts {
        let (kind, mut found) = (part.kind().name(), Vec::new());
        match before.drawn().parts.get(key).filter(|old| old.kind() == part.kind()) {
            Some(old) => settings("", &json!(old)[kind], &json!(part)[kind], &mut found),
            None => found.push(kind.to_string()),
        }
        differences.extend((!found.is_empty()).then(|| format!("{key}: {}", found.join(", "))));
    }
    let wires = |design: &Design| {
        let wire = |wire: &faultline_scenario::design::Wire| {
            let (from, to) = wire.drawn();
            let caching =
                wire.cache.map(|caching| format!(", cache = {}", json!(caching))).unwrap_or_default();
            format!(
                "{} → {} ({}{caching})",
                design.parts[from].key,
                design.parts[to].key,
                wire.meaning.name()
            )
        };
        Vec::from_iter(design.wires.iter().map(wire))
    };
    let (old, new) = (wires(before), wires(after));
    differences.extend(new.iter().filter(|wire| !old.contains(wire)).map(|wire| format!("+ {wire}")));
    differences.extend(old.iter().filter(|wire| !new.contains(wire)).map(|wire| format!("− {wire}")));
    differences.join(", ")
}

/// Returns the remedy that makes read-modify-write requests use locking reads in a transaction, if
/// applicable.
fn locking(setup: &SearchSetup, tree: &Value) -> Option<Remedy> {
    if !setup.promise.is_about_transactions() {
        return None;
    }
    let (mut changed, mut changes) = (tree.clone(), Vec::new());
    for (name, request) in &setup.scenario.workload.requests {
        let Some(steps) = with_locking_reads(&request.steps) else { continue };
        changes.push(format!("{name}: {}", steps.join(", ")));
        changed["workload"]["requests"][name]["steps"] = json!(steps);
    }
    Some(Remedy {
        label: text!("search.remedy.for-update").to_string(),
        change: Some(changes.join("; ")).filter(|change| !change.is_empty())?,
        scenario: from_tree(&changed, None).ok()?,
    })
}

/// Rewrites a request's plain reads as `for update` inside a transaction. Returns `None` for a saga, or if
/// there is no plain read or no write.
fn with_locking_reads(steps: &[String]) -> Option<Vec<String>> {
    let statements: Vec<Statement> = steps.iter().filter_map(|step| Statement::parse(step).ok()).collect();
    let place = |wanted: Statement| statements.iter().position(|statement| *statement == wanted);
    let inside = place(Statement::Begin).unwrap_or(0)..place(Statement::Commit).unwrap_or(steps.len());
    let is_plain_read = |index: &usize| {
        inside.contains(index) && matches!(statements[*index], Statement::Access(Act::Read, ..))
    };
    let reads: Vec<usize> = (0..statements.len()).filter(is_plain_read).collect();
    if reads.is_empty() || !statements.iter().any(Statement::is_write) || place(Statement::Saga).is_some() {
        return None;
    }
    let mut steps = steps.to_vec();
    reads.into_iter().for_each(|index| steps[index] = format!("{} for update", steps[index].trim_end()));
    if place(Statement::Begin).is_none() {
        steps.insert(0, "begin".to_string());
        steps.push("commit".to_string());
    }
    Some(steps)
}
