//! Generates a variant of an incident from a seed. A search finds the faults, and runs provide everything
//! else.

use super::case::{Case, Drawn, Mended, Moment, Part};
use super::cause::{Hidden, Location};
use super::difficulty::Difficulty;
use super::file::{Incident, Mend};
use super::harm::Damage;
use super::monitoring::{Look, Monitoring};
use faultline_board::layout::tidy;
use faultline_cluster::directory::Directory;
use faultline_driver::question::{Answer, Sight};
use faultline_engine::SimDuration;
use faultline_engine::random::mix;
use faultline_judge::Verdict;
use faultline_judge::margin::Margin;
use faultline_report::questions;
use faultline_scenario::fault::Selector;
use faultline_scenario::promise::Promise;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_search::{self as search, Break, Pass, SearchError, SearchRequest};
use faultline_session::Session;
use faultline_session::layout::layout;
use faultline_texts::text;
use faultline_words::frame::{Evidence, Line, Severity};
use thiserror::Error;

/// Maximum number of fault schedules that one search tries.
const SCHEDULES: u32 = 40;
/// Maximum number of machines in an incident's design. Each adds a button to the UI, and a simulation of
/// wrongly blaming that machine.
const MACHINES_MAX: usize = 24;
/// Maximum number of searches for faults that a player can diagnose and fix.
const ATTEMPTS: u64 = 6;

/// The reason why no variant of an incident could be generated.
#[derive(Debug, Error)]
pub enum VariantError {
    #[error(transparent)]
    Scenario(#[from] ScenarioError),
    #[error(transparent)]
    Search(#[from] SearchError),
    #[error("the design has {0} machines; at most {MACHINES_MAX} are allowed")]
    TooLarge(usize),
    #[error("the promise held in {ATTEMPTS} searches of {SCHEDULES} schedules; allow other or longer faults")]
    Held,
    #[error("the promise must hold without any fault, but {0}")]
    BrokenAnyway(String),
    #[error("no fix keeps the promise. {0}")]
    Unmended(String),
    #[error("no answer names the fault \"{0}\"; a fault must hit one machine or one zone")]
    Unnamed(String),
}

/// An incident generated from one seed: what the player sees, and the scenario behind it.
pub struct Variant {
    pub case: Case,
    /// The scenario with the hidden faults.
    pub scenario: Scenario,
    pub(super) directory: Directory,
}

impl Variant {
    /// Generates the incident for a seed. The same seed always gives the same result.
    pub fn draw(incident: &Incident, seed: u32) -> Result<Variant, VariantError> {
        let calm = incident.scenario(seed, None)?;
        let directory =
            Session::open(calm.clone(), None, Vec::new(), None)?.clusters()[0].blueprint().directory.clone();
        let machines = directory.machines(&Selector::all()).iter().count();
        if machines > MACHINES_MAX {
            return Err(VariantError::TooLarge(machines));
        }
        let mut refusal = VariantError::Held;
        for attempt in 0..ATTEMPTS {
            let Some(found) = search::find(search_request(incident, &calm, attempt))?.broken else {
                continue;
            };
            match Variant::of(incident, seed, found, directory.clone()) {
                Err(unfair @ (VariantError::Unnamed(_) | VariantError::Unmended(_))) => refusal = unfair,
                drawn => return drawn,
            }
        }
        Err(refusal)
    }

    fn of(
        incident: &Incident,
        seed: u32,
        found: Break,
        directory: Directory,
    ) -> Result<Variant, VariantError> {
        let scenario = found.scenario;
        if scenario.faults.is_empty() {
            return Err(VariantError::BrokenAnyway(found.harm));
        }
        let faults = scenario.faults.iter().map(|scheduled| &scheduled.fault);
        let hidden = faults.map(|fault| {
            Hidden::of(fault, &directory).ok_or_else(|| VariantError::Unnamed(fault.describe()))
        });
        let hidden = hidden.collect::<Result<_, _>>()?;
        let (monitoring, session) = Monitoring::watch(scenario.clone())?;
        let mends = incident.mends.iter().map(|mend| run_with_fix(incident, seed, mend, &session));
        let mut mends = mends.collect::<Result<Vec<_>, _>>()?;
        if !mends.iter().any(|mend| mend.holds) {
            return Err(VariantError::Unmended(found.sentence));
        }
        // Rotate the fixes, so that a fix's position gives nothing away.
        mends.rotate_left((mix(seed.into()) % incident.mends.len() as u64) as usize);
        let mark = found.evidence.map(|evidence| Sight::Mark { cluster: 0, at_ns: evidence.at_ns });
        // Failed requests are no evidence of wrong data.
        let is_about_answers = matches!(
            incident.promise,
            Promise::Answered { .. }
                | Promise::Available { .. }
                | Promise::BackWithin { .. }
                | Promise::P99Below { .. }
        );
        let sight = mark.or_else(|| first_failures(&session).filter(|_| is_about_answers));
        let mut account: Vec<Moment> = session.narration().map(moment).collect();
        let (at_ms, text) = (session.end().0 / 1_000_000, text!("on_call.in_the_end", harm = found.harm));
        account.push(Moment { at_ms, severity: Severity::Violation, text });
        let case = Case {
            title: incident.title.clone(),
            brief: incident.brief.clone(),
            idea: incident.idea.clone(),
            promise: incident.promise.describe(),
            parts: parts(&session, &monitoring),
            places: Location::all(&directory),
            monitoring,
            hidden,
            mends,
            account,
            evidence: sight.and_then(|sight| questions::look(&session, &sight).ok()),
            broken_at_ns: SimDuration::from_ms_f64(found.at_ms).0,
            address: found.address,
        };
        Ok(Variant { case, scenario, directory })
    }
}

/// Generates an incident in the UI's web worker. Each call of the returned closure gives the next encoded
/// [`Answer`], and whether it is the last.
pub fn answers(incident: &str, seed: u32) -> Result<impl FnMut() -> (Vec<u8>, bool) + use<>, VariantError> {
    let night = Variant::draw(&Incident::parse(incident)?, seed)?;
    let mut has_case = false;
    Ok(move || {
        let is_last = std::mem::replace(&mut has_case, true);
        let drawn = if is_last {
            Difficulty::measure(&night)
                .map_or_else(|error| Drawn::Failed(error.to_string()), Drawn::Difficulty)
        } else {
            Drawn::Case(Box::new(night.case.clone()))
        };
        (Answer::OnCall(postcard::to_vec(&drawn).expect("every case can be encoded")).to_bytes(), is_last)
    })
}

/// Returns the fault search for one attempt at generating an incident. Each set of allowed faults gets two
/// searches, starting with the set that the seed picks.
fn search_request(incident: &Incident, calm: &Scenario, attempt: u64) -> SearchRequest {
    let model = &incident.faults[((calm.seed + attempt / 2) % incident.faults.len() as u64) as usize];
    let is_single = model.in_all == 1;
    SearchRequest {
        schedules: SCHEDULES,
        // The single-fault pass would find the same fault for every seed, and would change the variants that
        // existing links open.
        pass: Pass::Skipped,
        seed: calm.seed * ATTEMPTS + attempt,
        // Nobody should have to name a fault that played no part.
        shrinks: !is_single,
        // Random search finds a single fault quickly, and varies its time and strength between seeds.
        is_guided: !is_single || attempt % 2 == 1,
        ..SearchRequest::new(calm.clone(), 0, incident.promise, model.with_fixed_durations())
    }
}

/// Replays a run's traffic and faults on the design with a fix applied.
fn run_with_fix(
    incident: &Incident,
    seed: u32,
    mend: &Mend,
    night: &Session,
) -> Result<Mended, VariantError> {
    let scenario =
        Scenario { clusters: incident.scenario(seed, Some(mend))?.clusters, ..night.scenario().clone() };
    let (monitoring, session) = Monitoring::watch(scenario)?;
    let usd = |session: &Session| session.clusters()[0].summary(session.now()).cost.usd_per_month;
    Ok(Mended {
        label: mend.label.clone(),
        holds: Margin::of(incident.promise, &session.clusters()[0], session.script()).verdict
            == Verdict::Kept,
        damage: Damage::of(&monitoring),
        more_usd_per_month: usd(&session) - usd(night),
    })
}

fn moment(line: &Line) -> Moment {
    Moment { at_ms: line.at_ns / 1_000_000, severity: line.severity, text: line.text.clone() }
}

fn first_failures(session: &Session) -> Option<Sight> {
    let line = session.narration().find(|line| line.evidence == Some(Evidence::Failures))?;
    Some(Sight::Turn { cluster: 0, line: line.number })
}

/// Returns the design's components from left to right, as the UI lays them out.
fn parts(session: &Session, monitoring: &Monitoring) -> Vec<Part> {
    let layout = layout(session);
    let design = &layout.clusters[0];
    let machine = |node: &u16| {
        let node = &design.nodes[usize::from(*node)];
        let place = monitoring.machines.iter().position(|(name, _)| *name == node.name)?;
        Some((Look::Machine(place), Some(layout.zones[usize::from(node.zone)].clone())))
    };
    let places = tidy(&vec![(0.0, 0.0); design.parts.len()], &design.wires, (1.0, 1.0));
    let mut order: Vec<usize> = (0..design.parts.len()).collect();
    order.sort_by(|one, other| places[*one].0.total_cmp(&places[*other].0));
    let part = |at: usize| {
        let part = &design.parts[at];
        let wires = design.wires.iter().filter(|(from, _)| usize::from(*from) == at);
        let traffic = (part.kind == "users").then_some((Look::Traffic, None));
        Part {
            name: part.name.clone(),
            calls: wires.map(|(_, to)| design.parts[usize::from(*to)].name.clone()).collect(),
            looks: part.nodes.iter().filter_map(machine).chain(traffic).collect(),
        }
    };
    order.into_iter().map(part).collect()
}
