//! The interviewer's follow-up questions about a design: the faults that break it or, if none were found,
//! those that came closest.
//!
//! The candidate cannot tell which case it is. Whether a promise *can* break comes from the whole fault search.
//! Questions of format version 2 also ask for the share of requests that fail in that one run.

use super::exam::Exam;
use super::facts::answered;
use super::grade::{Grade, Point};
use super::metric::Metric;
use super::names::Names;
use super::question::Question;
use faultline_jobs::fingerprint;
use faultline_judge::work::{Results, Work};
use faultline_quantity::Unit;
use faultline_scenario::Scenario;
use faultline_scenario::promise::Promise;
use faultline_search::Finding;
use faultline_search::setup::SearchSetup;
use faultline_search::words::{steps, zone_hit};
use faultline_texts::text;
use serde_json::Value;

/// Maximum number of follow-up questions about faults. A question about full load is added after them.
const FOLLOW_UPS_MAX: usize = 3;
/// Maximum number of all follow-up questions from format version 3 on.
const BEFORE_DEEP_DIVES_MAX: usize = 2;
/// The factor by which a measured value may miss a multiple-choice answer's interval and still count as near
/// it.
const NEAR: f64 = 1.3;

#[derive(Clone, Debug, PartialEq)]
pub struct FollowUp {
    /// A hash of the follow-up question's faults and guarantee, so that a prediction counts only for the
    /// question that it answered.
    pub key: String,
    pub says: String,
    pub probes: Vec<Probe>,
    pub address: Option<String>,
}

/// A multiple-choice question in which the candidate predicts which interval a metric will fall in.
#[derive(Clone, Debug, PartialEq)]
pub struct Probe {
    pub ask: String,
    /// The label and inclusive upper bound of each answer option.
    pub options: Vec<(&'static str, f64)>,
    found: f64,
    /// A sentence that states the measured value.
    sentence: String,
}

/// Returns the follow-up questions for a design, starting with the faults that break it.
pub fn follow_ups_on(question: &Question, exam: &Exam, results: &Results) -> Result<Vec<FollowUp>, Work> {
    if !question.is_architecture_first() {
        return follow_ups(exam, results);
    }
    let mut all = asked(exam, results, false)?;
    all.retain(|one| !one.probes.is_empty());
    all.truncate(BEFORE_DEEP_DIVES_MAX);
    Ok(all)
}

/// Returns the follow-up questions of format version 2.
pub fn follow_ups(exam: &Exam, results: &Results) -> Result<Vec<FollowUp>, Work> {
    asked(exam, results, true)
}

fn asked(exam: &Exam, results: &Results, asks_share: bool) -> Result<Vec<FollowUp>, Work> {
    let searches = exam.all().iter().filter_map(|one| one.search.as_ref());
    let searches =
        searches.filter(|(request, _)| asks_share || promised(request.promise, &Value::Null).is_some());
    let (broken, held): (Vec<_>, Vec<_>) = searches.partition(|(_, finding)| finding.broken.is_some());
    let mut all: Vec<FollowUp> = Vec::new();
    for (request, finding) in broken.into_iter().chain(held).take(FOLLOW_UPS_MAX) {
        let faults = finding
            .broken
            .as_ref()
            .map(|broken| &broken.faults)
            .or(finding.closest.as_ref().map(|closest| &closest.faults));
        let (Some(faults), Ok(stage)) = (faults, SearchSetup::new(request)) else { continue };
        let scenario = Scenario { faults: faults.clone(), ..stage.scenario.clone() };
        let report = results.report(&scenario)?;
        let rate = Unit::Count.written(scenario.workload.rate_per_s);
        let says = if faults.is_empty() {
            text!("follow-up.calm", rate)
        } else {
            text!("follow-up.faults", rate, steps = steps(&stage, faults))
        };
        let says = zone_hit(&stage, faults).iter().fold(says, |says, zone| format!("{says} {zone}"));
        let says = Names::of(&scenario).put_into(&says);
        let probes = promised(request.promise, &report["checks"][0]["found"])
            .and_then(|probe| by_search(probe, finding))
            .into_iter()
            .chain(asks_share.then(|| failing(&scenario, report)))
            .collect();
        let key = format!("{:016x}", fingerprint(&(faults, request.promise.name())));
        if all.iter().all(|other| other.key != key) {
            all.push(FollowUp { key, says, probes, address: report["address"].as_str().map(String::from) });
        }
    }
    // Many designs need no fault to fail.
    if let Some(scenario) = exam.all().iter().find_map(|one| one.run.as_ref()) {
        let report = results.report(scenario)?;
        let can_lose = exam.all().iter().any(|one| one.requirement.reads(&[Metric::LostWrites]));
        let lost =
            promised(Promise::NoAcknowledgedWriteLost, &report["clusters"][0]["lost_acknowledged_writes"])
                .filter(|_| can_lose);
        all.push(FollowUp {
            key: "busiest".to_string(),
            says: text!("follow-up.busiest").to_string(),
            probes: lost.into_iter().chain(asks_share.then(|| failing(scenario, report))).collect(),
            address: report["address"].as_str().map(String::from),
        });
    }
    Ok(all)
}

/// Turns a yes/no question about one run into one about all runs of a fault search. Returns `None` if the
/// search was inconclusive.
fn by_search(probe: Probe, finding: &Finding) -> Option<Probe> {
    if probe.options.len() > 2 {
        return Some(probe);
    }
    let ask = text!("follow-up.worst-case", model = finding.fault_model.describe(), ask = probe.ask);
    match &finding.broken {
        Some(_) => Some(Probe { ask, found: probe.found.max(1.0), ..probe }),
        None => {
            let sentence =
                text!("follow-up.never", count = Unit::Count.written(f64::from(finding.schedules)));
            finding.has_held().then_some(Probe { ask, found: 0.0, sentence, ..probe })
        }
    }
}

fn failing(scenario: &Scenario, report: &Value) -> Probe {
    let found = 1.0 - answered(&report["clusters"][0]);
    // Detects that more requests failed than were sent while the faults lasted.
    let faults_ms: f64 = scenario.faults.iter().filter_map(|fault| fault.for_ms).sum();
    let is_late = faults_ms > 0.0 && found > 2.0 * faults_ms / scenario.duration_ms;
    let mut sentence = text!("follow-up.failed", share = Unit::Share.written(found), is_late);
    let rejected = report["clusters"][0]["operations"]["rejected"].as_f64();
    if let Some(rejected) = rejected.filter(|count| *count > 0.0) {
        sentence += &text!("follow-up.rejected", count = Unit::Count.written(rejected));
    }
    Probe {
        ask: text!("follow-up.failing", time = Unit::Ms.written(scenario.duration_ms)),
        options: vec![
            (text!("follow-up.few"), 0.01),
            (text!("follow-up.some"), 0.2),
            (text!("follow-up.many"), f64::INFINITY),
        ],
        found,
        sentence,
    }
}

/// Returns the follow-up question about whether a guarantee holds. It omits the guarantee's numeric limit,
/// which the candidate may never have asked for.
fn promised(promise: Promise, found: &Value) -> Option<Probe> {
    // A check that measured nothing keeps its probe, because stored interviews refer to probes by index.
    let found = found.as_f64().unwrap_or(0.0);
    let count = Unit::Count.written(found);
    let whether = |ask: &str, sentence: String| Probe {
        ask: ask.to_string(),
        options: vec![(text!("follow-up.no"), 0.0), (text!("follow-up.yes"), f64::INFINITY)],
        found,
        sentence: text!("follow-up.in-run", said = sentence),
    };
    let how_long = |ask: &str, sentence: String| Probe {
        options: vec![
            (text!("follow-up.short"), 100.0),
            (text!("follow-up.middling"), 3_000.0),
            (text!("follow-up.long"), f64::INFINITY),
        ],
        ..whether(ask, sentence)
    };
    let time = Unit::Ms.written(found);
    Some(match promise {
        Promise::Answered { .. } | Promise::Available { .. } => return None,
        Promise::Serializable | Promise::SnapshotIsolation => {
            whether(text!("follow-up.isolated"), text!("follow-up.isolated-found", count))
        }
        Promise::TotalUnchanged => whether(text!("follow-up.total"), text!("follow-up.total-found", count)),
        Promise::NeverNegative => {
            whether(text!("follow-up.negative"), text!("follow-up.negative-found", count))
        }
        Promise::NoRows { query } => {
            whether(text!("follow-up.no-rows"), text!("follow-up.no-rows-found", count, query))
        }
        Promise::EveryMessageDelivered => {
            whether(text!("follow-up.delivered"), text!("promise.found.undelivered", count))
        }
        Promise::DeliveredOnce => {
            whether(text!("follow-up.delivered-once"), text!("promise.found.delivered-twice", count))
        }
        Promise::DeliveredInOrder => {
            whether(text!("follow-up.delivered-in-order"), text!("promise.found.out-of-order", count))
        }
        Promise::DeliveredWithin { .. } => {
            how_long(text!("follow-up.delivery-delay"), text!("promise.found.delivery-delay", time))
        }
        Promise::EachEffectOnce => whether(text!("follow-up.once"), text!("follow-up.once-found", count)),
        Promise::NoAcknowledgedWriteLost => {
            whether(text!("follow-up.lost"), text!("promise.found.lost", count))
        }
        Promise::Linearizable => whether(text!("follow-up.order"), text!("promise.found.no-order", count)),
        Promise::EveryViewCountedOnce => {
            whether(text!("follow-up.counted"), text!("promise.found.miscounted", count))
        }
        Promise::OnePrimary => whether(text!("follow-up.primaries"), text!("promise.found.late", count)),
        Promise::StoresAgree => whether(text!("follow-up.agree"), text!("promise.found.diverged", count)),
        Promise::NeverOlderThan { .. } => how_long(text!("follow-up.age"), text!("promise.found.age", time)),
        Promise::P99Below { .. } => how_long(text!("follow-up.p99"), text!("promise.found.p99", time)),
        Promise::BackWithin { .. } => how_long(text!("follow-up.back"), text!("promise.found.back", time)),
    })
}

impl Probe {
    /// Returns the index of the correct option.
    pub fn right(&self) -> usize {
        self.option_of(self.found)
    }

    fn option_of(&self, figure: f64) -> usize {
        self.options.iter().position(|(_, most)| figure <= *most).unwrap_or(0)
    }
}

impl FollowUp {
    /// Grades the candidate's predictions. A wrong option gets partial credit if the measured value is near
    /// its interval.
    pub fn judged(&self, predicted: Option<&Vec<u8>>) -> Vec<Point> {
        let point = |(place, probe): (usize, &Probe)| {
            let given =
                predicted.and_then(|predicted| predicted.get(place)).map(|option| usize::from(*option));
            let is_near =
                [1.0 / NEAR, NEAR].iter().any(|factor| given == Some(probe.option_of(probe.found * factor)));
            let grade = Grade::of(given == Some(probe.right()), is_near);
            let sentence = match given.and_then(|option| probe.options.get(option)) {
                Some((given, _)) => {
                    text!(
                        "follow-up.judged",
                        given,
                        said = probe.sentence,
                        is_near = grade == Grade::Defensible
                    )
                }
                None => text!("follow-up.not-predicted", said = probe.sentence),
            };
            Point { address: self.address.clone(), ..Point::new(grade, &probe.ask, sentence) }
        };
        self.probes.iter().enumerate().map(point).collect()
    }
}
