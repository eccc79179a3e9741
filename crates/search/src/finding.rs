//! The answer of a search: the faults that break the promise with their evidence, or how hard it was tried.

use super::rig::moment;
use super::stage::Stage;
use super::words::steps;
use super::{Schedule, SingleFaults};
use faultline_engine::{SimDuration, SimTime};
use faultline_quantity::Unit;
use faultline_report::coverage::Unjudged;
use faultline_report::promises::{Standing, is_shown_by};
use faultline_report::questions::look;
use faultline_report::run_report::hash_digits;
use faultline_report::verdict::Verdict;
use faultline_scenario::Scenario;
use faultline_scenario::fault_model::FaultModel;
use faultline_scenario::limits::SENTENCE_CHARS_MAX;
use faultline_scenario::promise::Promise;
use faultline_scenario::schema::{FencingMode, ReplicationMode};
use faultline_session::Session;
use faultline_session::frame::Evidence as LineEvidence;
use faultline_session::link::ShareLink;
use faultline_session::question::Sight;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// How often a run is asked on its way whether the promise is broken.
const LOOKS: u64 = 120;
/// Turning points that are told of a break.
const STORY_MAX: usize = 10;

/// What a search found.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Finding {
    /// The design's name.
    pub design: String,
    pub promise: Promise,
    pub fault_model: FaultModel,
    pub seed: u64,
    /// The length of a whole run.
    pub run_ms: f64,
    /// Schedules that were tried, up to the first that broke the promise.
    pub schedules: u32,
    /// Schedules whose runs could not be judged.
    pub undecided: u32,
    /// Kept only if schedules were tried, and every run was judged. Kept is no proof.
    pub verdict: Verdict,
    /// If the verdict is undecided: what was not judged in the first such run.
    pub unjudged: Option<Unjudged>,
    /// What the pass over single faults covered; none if the search had none. Its schedules count among `schedules`.
    pub single_faults: Option<SingleFaults>,
    /// Further runs that made the schedule smaller.
    pub shrink_runs: u32,
    /// The simulated time of all runs, each from its first fault.
    pub simulated_ms: f64,
    pub broken: Option<Break>,
    /// What the first breaking schedule did, before it was made smaller.
    pub first_harm: Option<String>,
    /// The schedule that came closest, if none broke the promise.
    pub closest: Option<Closest>,
    /// A simplification of the simulator that may be why the promise held.
    pub doubt: Option<String>,
}

/// Faults that break a promise.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Break {
    pub sentence: String,
    pub faults: Schedule,
    /// Whether every step to a smaller schedule was tried, and kept the promise.
    pub is_smallest: bool,
    /// The measured figure at the end of the run, see [`Standing::amount`], and the same as a clause.
    pub amount: f64,
    pub harm: String,
    /// The moment at which the promise broke.
    pub at_ms: f64,
    /// The hash of the whole run.
    pub trace_hash: String,
    /// The page's address from `#` on, which opens the run at that moment; none if the run is too large for an address.
    pub address: Option<String>,
    /// The last turning points up to that moment: milliseconds, and words in which `**` marks what stands out.
    pub story: Vec<(f64, String)>,
    /// The operations that show it, if single operations do.
    pub evidence: Option<Evidence>,
    /// The design with these faults, and with the promise as its check.
    #[serde(deserialize_with = "super::quest::read_scenario")]
    pub scenario: Scenario,
}

/// Operations that contradict a promise.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Evidence {
    /// The time of the run's mark.
    pub at_ns: u64,
    pub sentence: String,
}

/// The schedule that came closest.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Closest {
    pub sentence: String,
    pub faults: Schedule,
    pub address: Option<String>,
}

impl Finding {
    /// Whether every run was judged, and none broke the promise.
    pub fn has_held(&self) -> bool {
        self.verdict == Verdict::Kept
    }

    /// The answer in a sentence or two.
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

    /// Appends what the pass over single faults covered.
    fn with_pass(&self, said: String) -> String {
        match self.single_faults.as_ref().filter(|pass| !pass.sentence.is_empty()) {
            Some(pass) => format!("{said} {}", pass.sentence),
            None => said,
        }
    }

    /// What the answer is worth.
    pub fn caveat(&self) -> String {
        match &self.broken {
            None if self.unjudged.is_some() => text!("search.undecided-why").to_string(),
            None => self
                .doubt
                .iter()
                .fold(text!("search.no-proof").to_string(), |said, doubt| format!("{said} {doubt}")),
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
    /// Runs a schedule that has broken the promise once more, from the start.
    pub(super) fn of(stage: &Stage, faults: &Schedule) -> Break {
        let mut scenario = Scenario { faults: faults.clone(), ..stage.scenario.clone() };
        let mut session =
            Session::open(scenario.clone(), None, Vec::new(), None).expect("the stage allows these faults");
        let since = broken_since(stage.promise, &mut session);
        let standing = Standing::of(stage.promise, &session.clusters()[0], session.script());
        assert!(standing.is_broken, "a copied world and a fresh run disagree, with seed {}", scenario.seed);
        let trace_hash = hash_digits(session.trace_hash());
        let since = standing.at.unwrap_or(since);
        let mark = mark_near(stage.promise, &session, since);
        let evidence = mark.and_then(|at_ns| {
            Some(Evidence {
                at_ns,
                sentence: look(&session, &Sight::Mark { cluster: 0, at_ns }).ok()?.sentence,
            })
        });
        let at = mark.map_or(since, SimTime);
        // A strict promise about answers breaks before enough requests have failed to be worth a line.
        let first_failures = session.narration().find(|line| line.evidence == Some(LineEvidence::Failures));
        let until = first_failures
            .filter(|_| stage.promise.is_about_answers())
            .map_or(at.0, |line| line.at_ns.max(at.0));
        // Transactions are audited once a second, so their line comes after the moment.
        let until = if stage.promise.is_about_transactions() { u64::MAX } else { until };
        let told = session.narration().filter(|line| line.at_ns <= until);
        let mut story: Vec<(f64, String)> =
            told.map(|line| (line.at_ns as f64 / 1e6, line.text.clone())).collect();
        story.drain(..story.len().saturating_sub(STORY_MAX));
        let harm = standing.said;
        let sentence = match faults.len() {
            0 => text!("search.broken.calm", harm),
            count => text!("search.broken", count, harm, steps = steps(stage, faults)),
        };
        scenario.question = shortened(&sentence);
        session.seek(at);
        let address = address(scenario.clone(), Some((at, session.trace_hash())));
        let (faults, amount, at_ms) = (faults.clone(), standing.amount, at.as_ms_f64());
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
    pub(super) fn of(stage: &Stage, faults: &Schedule, strain: &str) -> Closest {
        let sentence = text!("search.closest", steps = steps(stage, faults), strain);
        let scenario =
            Scenario { faults: faults.clone(), question: shortened(&sentence), ..stage.scenario.clone() };
        Closest { sentence, faults: faults.clone(), address: address(scenario, None) }
    }
}

/// A binlog that is sent without any delay flatters replicas that nobody waits for.
pub(super) fn doubt(stage: &Stage) -> Option<String> {
    let is_flattered = stage.design.databases().any(|(_, sql)| {
        sql.replicas > 0
            && sql.binlog_send_ms == 0.0
            && sql.config_nodes > 0
            && sql.replication == ReplicationMode::Asynchronous
            && sql.failover.fencing != FencingMode::SemiSync
    });
    (is_flattered && stage.promise == Promise::NoAcknowledgedWriteLost)
        .then(|| text!("search.doubt").to_string())
}

/// The address of a scenario: at its start, or at a moment with the trace hash there.
pub(super) fn address(scenario: Scenario, moment: Option<(SimTime, u64)>) -> Option<String> {
    let (seed, (at, trace_hash)) = (scenario.seed, moment.unzip());
    ShareLink { scenario, seed, commands: Vec::new(), trace_hash, at }
        .encode()
        .ok()
        .map(|link| format!("#{link}"))
}

/// A sentence that fits into a scenario.
pub(super) fn shortened(sentence: &str) -> String {
    match sentence.char_indices().nth(SENTENCE_CHARS_MAX - 1) {
        Some((end, _)) => format!("{}…", &sentence[..end]),
        None => sentence.to_string(),
    }
}

/// Runs to the end. Returns the moment from which on the promise was broken at every look.
fn broken_since(promise: Promise, session: &mut Session) -> SimTime {
    // That checker is too slow to be asked often, and names the moment itself.
    let looked_at =
        if promise == Promise::Linearizable { Promise::NeverOlderThan { ms: 0.0 } } else { promise };
    let first_fault = moment(session.scenario().faults.first().map_or(0.0, |first| first.at_ms));
    session.run_until(first_fault);
    let mut since = None;
    while !session.is_over() {
        session.run_until(session.now() + SimDuration(session.end().0.div_ceil(LOOKS)));
        let is_broken = Standing::of(looked_at, &session.clusters()[0], session.script()).is_broken;
        since = since.or(Some(session.now())).filter(|_| is_broken);
    }
    since.unwrap_or(session.end())
}

/// The time of the first mark about this promise, from the look before `since` on.
fn mark_near(promise: Promise, session: &Session, since: SimTime) -> Option<u64> {
    let from_ns = since.0.saturating_sub(session.end().0.div_ceil(LOOKS));
    session
        .state()
        .marks()
        .iter()
        .find(|mark| mark.at_ns >= from_ns && is_shown_by(promise, &mark.violation))
        .map(|mark| mark.at_ns)
}
