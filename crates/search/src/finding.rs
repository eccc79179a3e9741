//! The result of a fault search: the faults that break the promise, with evidence, or the extent of the
//! unsuccessful search.

use super::rig::moment;
use super::setup::SearchSetup;
use super::words::steps;
use super::{Schedule, SingleFaults};
use faultline_driver::question::Sight;
use faultline_engine::{SimDuration, SimTime};
use faultline_quantity::Unit;
use faultline_report::broken_promise::main_cause;
use faultline_report::coverage::Unjudged;
use faultline_report::promises::{PromiseStatus, is_shown_by};
use faultline_report::questions::look;
use faultline_report::run_report::hash_digits;
use faultline_report::verdict::Verdict;
use faultline_scenario::Scenario;
use faultline_scenario::fault_model::FaultModel;
use faultline_scenario::limits::SENTENCE_CHARS_MAX;
use faultline_scenario::promise::Promise;
use faultline_scenario::schema::{FencingMode, ReplicationMode};
use faultline_session::Session;
use faultline_session::link::ShareLink;
use faultline_texts::text;
use faultline_words::frame::Evidence as LineEvidence;
use serde::{Deserialize, Serialize};

/// Number of times that the guarantee is checked during a run, to find when it broke.
const LOOKS: u64 = 120;
/// Maximum number of narration lines reported for a violated guarantee.
const STORY_MAX: usize = 10;

/// The result of a fault search.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Finding {
    /// The design's name.
    pub design: String,
    pub promise: Promise,
    pub fault_model: FaultModel,
    pub seed: u64,
    /// The simulated duration of one full run, in ms.
    pub run_ms: f64,
    /// Number of fault schedules tried, up to the first that broke the guarantee.
    pub schedules: u32,
    /// Number of fault schedules whose runs were inconclusive.
    pub undecided: u32,
    /// The search's verdict. It is `Kept` only if schedules were tried and every run was decided, and even
    /// then it is not a proof.
    pub verdict: Verdict,
    /// For an inconclusive verdict, which operations went unchecked in the first inconclusive run, and why.
    pub unjudged: Option<Unjudged>,
    /// What the search's initial phase of single faults covered, or `None` if it was skipped. Its schedules
    /// are included in `schedules`.
    pub single_faults: Option<SingleFaults>,
    /// Number of additional runs spent on shrinking the schedule.
    pub shrink_runs: u32,
    /// Total simulated time of all runs in ms, each counted from its first fault.
    pub simulated_ms: f64,
    pub broken: Option<Break>,
    /// The damage done by the first fault schedule that broke the guarantee, before shrinking.
    pub first_harm: Option<String>,
    /// The fault schedule that came closest to breaking the guarantee, if none broke it.
    pub closest: Option<Closest>,
    /// A note on a simulator simplification that may explain why the guarantee held.
    pub doubt: Option<String>,
}

/// A counterexample: a fault schedule that breaks a guarantee, with its evidence.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Break {
    pub sentence: String,
    pub faults: Schedule,
    /// Whether the fault schedule is minimal: every schedule one step smaller was tried and kept the
    /// guarantee.
    pub is_smallest: bool,
    /// The guarantee's measured value at the end of the run (see [`PromiseStatus::amount`]), and a clause
    /// that states it.
    pub amount: f64,
    pub harm: String,
    /// The time at which the guarantee was violated, in ms.
    pub at_ms: f64,
    /// The trace hash of the whole run.
    pub trace_hash: String,
    /// The URL fragment, including `#`, that opens the run at the time of the violation. `None` if the run is
    /// too large for a URL.
    pub address: Option<String>,
    /// The last narration lines up to the violation, each with its time in ms. `**` marks emphasis.
    pub story: Vec<(f64, String)>,
    /// The evidence for the violation, if individual operations show it.
    pub evidence: Option<Evidence>,
    /// A scenario that reproduces the violation: the design with these faults, and with the guarantee as its
    /// check.
    #[serde(deserialize_with = "super::request::read_scenario")]
    pub scenario: Scenario,
}

/// A description of the operations that contradict a guarantee.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Evidence {
    /// The simulated time at which the run recorded the violation, in ns.
    pub at_ns: u64,
    pub sentence: String,
}

/// The fault schedule that came closest to breaking the guarantee.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Closest {
    pub sentence: String,
    pub faults: Schedule,
    pub address: Option<String>,
}

impl Finding {
    /// Returns whether every run was conclusive and none broke the guarantee.
    pub fn has_held(&self) -> bool {
        self.verdict == Verdict::Kept
    }

    /// Summarizes the search's result in a sentence or two.
    pub fn sentence(&self) -> String {
        let count = Unit::Count.written(f64::from(self.schedules));
        match (&self.broken, &self.unjudged) {
            (Some(broken), _) => broken.sentence.clone(),
            (None, Some(unjudged)) => {
                self.with_pass(text!("search.undecided", count, reason = unjudged.reason))
            }
            (None, None) => self.with_pass(text!(
                "search.held",
                count,
                faults = self.fault_model.in_all,
                time = Unit::Ms.written(self.simulated_ms)
            )),
        }
    }

    /// Appends to a sentence what the search's initial phase of single faults covered.
    fn with_pass(&self, sentence: String) -> String {
        match self.single_faults.as_ref().filter(|pass| !pass.sentence.is_empty()) {
            Some(pass) => format!("{sentence} {}", pass.sentence),
            None => sentence,
        }
    }

    /// Returns a caveat on how much the search's result proves.
    pub fn caveat(&self) -> String {
        match &self.broken {
            None if self.unjudged.is_some() => text!("search.undecided-why").to_string(),
            None => self
                .doubt
                .iter()
                .fold(text!("search.no-proof").to_string(), |sentence, doubt| format!("{sentence} {doubt}")),
            Some(broken) if broken.faults.is_empty() => text!("search.calm").to_string(),
            Some(broken) if broken.is_smallest => self.with_pass(text!(
                "search.smallest",
                schedules = self.schedules,
                harm = self.first_harm.as_ref().unwrap_or(&broken.harm)
            )),
            Some(_) => self.with_pass(text!("search.not-smallest", schedules = self.schedules)),
        }
    }
}

impl Break {
    /// Re-runs a fault schedule that broke the guarantee, from the start, and collects the evidence.
    pub(super) fn of(setup: &SearchSetup, faults: &Schedule) -> Break {
        let mut scenario = setup.scenario_with(faults);
        let mut session = Session::open(scenario.clone(), None, Vec::new(), None)
            .expect("the search setup allows these faults");
        let since = broken_since(setup.promise, &mut session);
        let status = PromiseStatus::of(setup.promise, &session.clusters()[0], session.script());
        assert!(status.is_broken, "a copied world and a fresh run disagree, with seed {}", scenario.seed);
        let trace_hash = hash_digits(session.trace_hash());
        let since = status.at.unwrap_or(since);
        let mark = mark_near(setup.promise, &session, since);
        let evidence = mark.and_then(|at_ns| {
            Some(Evidence {
                at_ns,
                sentence: look(&session, &Sight::Mark { cluster: 0, at_ns }).ok()?.sentence,
            })
        });
        let at = mark.map_or(since, SimTime);
        // A strict success-rate promise breaks before enough requests have failed for the narration to
        // mention them.
        let first_failures = session.narration().find(|line| line.evidence == Some(LineEvidence::Failures));
        let until = first_failures
            .filter(|_| setup.promise.is_about_answers())
            .map_or(at.0, |line| line.at_ns.max(at.0));
        // Transactions are audited once a second, so their line comes after the moment.
        let until =
            if setup.promise.is_about_transactions() || matches!(setup.promise, Promise::NoRows { .. }) {
                u64::MAX
            } else {
                until
            };
        let told = session.narration().filter(|line| line.at_ns <= until);
        let mut story: Vec<(f64, String)> =
            told.map(|line| (line.at_ns as f64 / 1e6, line.text.clone())).collect();
        let cause = main_cause(&session.clusters()[0]).filter(|_| setup.promise.is_about_answers());
        story.extend(cause.map(|cause| (until as f64 / 1e6, cause.trim_start().to_string())));
        story.drain(..story.len().saturating_sub(STORY_MAX));
        let (broken_at, statements) = match setup.promise {
            Promise::NoRows { query } => faultline_report::rules::story(&session.clusters()[0], query),
            _ => (None, Vec::new()),
        };
        let at = broken_at.map_or(at, |own| own.min(session.now()));
        story.retain(|(ms, _)| broken_at.is_none() || *ms <= at.as_ms_f64());
        story.extend(statements);
        story.sort_by(|one, other| one.0.total_cmp(&other.0));
        let harm = status.said;
        let sentence = match faults.len() {
            0 => text!("search.broken.calm", harm),
            count => text!("search.broken", count, harm, steps = steps(setup, faults)),
        };
        let sentence = setup.during_operations(sentence);
        scenario.question = shortened(&sentence);
        session.seek(at);
        let address = address(scenario.clone(), Some((at, session.trace_hash())));
        let (faults, amount, at_ms) = (faults.clone(), status.amount, at.as_ms_f64());
        Break {
            sentence,
            faults,
            is_smallest: false,
            amount,
            harm,
            at_ms,
            trace_hash,
            address,
            story,
            evidence,
            scenario,
        }
    }
}

impl Closest {
    pub(super) fn of(setup: &SearchSetup, faults: &Schedule, strain: &str) -> Closest {
        let sentence = text!("search.closest", steps = steps(setup, faults), strain);
        let scenario = Scenario { question: shortened(&sentence), ..setup.scenario_with(faults) };
        Closest { sentence, faults: faults.clone(), address: address(scenario, None) }
    }
}

/// Returns a warning if the scenario makes a design look safer than it is: nobody writes, or replication has no delay.
pub(super) fn doubt(setup: &SearchSetup) -> Option<String> {
    let is_query = |step: &String| {
        let word = step.split_whitespace().next().unwrap_or_default();
        ["select", "require"].iter().any(|own| word.eq_ignore_ascii_case(own))
    };
    let requests = &setup.scenario.workload.requests;
    let only_queries = !requests.is_empty() && requests.values().all(|own| own.steps.iter().all(is_query));
    if only_queries && setup.promise == Promise::NoAcknowledgedWriteLost {
        return Some(text!("search.doubt-queries").to_string());
    }
    let is_flattered = setup.design.databases().any(|(_, sql)| {
        sql.replicas > 0
            && sql.binlog_send_ms == 0.0
            && sql.config_nodes > 0
            && sql.replication == ReplicationMode::Asynchronous
            && sql.failover.fencing != FencingMode::SemiSync
    });
    (is_flattered && setup.promise == Promise::NoAcknowledgedWriteLost)
        .then(|| text!("search.doubt").to_string())
}

/// Returns the URL fragment for a scenario, at its start or at a given time and trace hash.
pub(super) fn address(scenario: Scenario, moment: Option<(SimTime, u64)>) -> Option<String> {
    let (seed, (at, trace_hash)) = (scenario.seed, moment.unzip());
    ShareLink { scenario, seed, commands: Vec::new(), trace_hash, at }
        .encode()
        .ok()
        .map(|link| format!("#{link}"))
}

/// Truncates a sentence to the length that a scenario file allows.
pub(super) fn shortened(sentence: &str) -> String {
    match sentence.char_indices().nth(SENTENCE_CHARS_MAX - 1) {
        Some((end, _)) => format!("{}…", &sentence[..end]),
        None => sentence.to_string(),
    }
}

/// Runs a session to its end. Returns the time from which every periodic check found the guarantee violated.
fn broken_since(promise: Promise, session: &mut Session) -> SimTime {
    // The linearizability checker is too slow to poll, and reports the time itself.
    let looked_at =
        if promise == Promise::Linearizable { Promise::NeverOlderThan { ms: 0.0 } } else { promise };
    let first_fault =
        moment(session.scenario().faults.iter().map(|fault| fault.at_ms).reduce(f64::min).unwrap_or(0.0));
    session.run_until(first_fault);
    let mut since = None;
    while !session.is_over() {
        session.run_until(session.now() + SimDuration(session.end().0.div_ceil(LOOKS)));
        let is_broken = PromiseStatus::of(looked_at, &session.clusters()[0], session.script()).is_broken;
        since = since.or(Some(session.now())).filter(|_| is_broken);
    }
    since.unwrap_or(session.end())
}

/// Returns the time of the first recorded violation of a guarantee, searching from one polling interval
/// before `since`.
fn mark_near(promise: Promise, session: &Session, since: SimTime) -> Option<u64> {
    let from_ns = since.0.saturating_sub(session.end().0.div_ceil(LOOKS));
    session
        .state()
        .marks()
        .iter()
        .find(|mark| mark.at_ns >= from_ns && is_shown_by(promise, &mark.violation))
        .map(|mark| mark.at_ns)
}
