//! Evaluates a drawing against the requirements. Every grade comes from a run or a fault search of this very
//! drawing.

use super::brief::{Brief, at_quiet_hour};
use super::facts::facts;
use super::grade::{Grade, Point};
use super::metric::Metric;
use super::names::Names;
use super::question::Requirement;
use super::trial::{blamed_parts, cures};
use faultline_judge::Verdict;
use faultline_judge::goal::decide;
use faultline_judge::work::{Results, Work};
use faultline_quantity::Unit;
use faultline_report::expression::Expression;
use faultline_scenario::Scenario;
use faultline_scenario::names::CACHE;
use faultline_scenario::promise::Promise;
use faultline_search::words::zone_hit;
use faultline_search::{Attack, Break, Finding, Search, SearchRequest};
use faultline_texts::text;
use serde_json::Value;

/// The factor within which a measured value counts as close to its limit.
const CLOSE: f64 = 1.15;
/// Maximum shortfall in availability under faults that counts as a near miss, in percentage points. Within
/// this cap, a near miss may have 50 % more failed requests than allowed.
const NEAR_POINTS_MAX: f64 = 3.0;

/// Whether the feedback on a miss says what to try, and where to look.
#[derive(Clone, Copy, PartialEq)]
enum Advice {
    Given,
    Withheld,
}

/// The result of evaluating one requirement.
#[derive(Clone, Debug, PartialEq)]
pub struct Examined {
    pub requirement: Requirement,
    pub point: Point,
    /// The fault search and its result, for a requirement about faults.
    pub search: Option<(SearchRequest, Finding)>,
    /// The full-load scenario, if that run decided the requirement.
    pub run: Option<Scenario>,
    /// The measured result in a few words, for a table cell.
    pub found: String,
}

impl Examined {
    /// Makes the feedback readable by replacing node names with display titles. For a missed requirement,
    /// also names the components to blame and links to the walkthrough.
    fn explain(&mut self, brief: &Brief, names: &Names, advice: Advice) {
        let point = &mut self.point;
        (point.said, self.found) =
            (names.put_into(&point.said).replace("**", ""), names.put_into(&self.found));
        if !point.grade.is_miss() {
            return point.parts.clear();
        }
        if !point.parts.is_empty() && advice == Advice::Given {
            point.said = text!("exam.parts", said = point.said, parts = names.of_parts(&point.parts));
        }
        point.walkthrough = self
            .requirement
            .step
            .as_ref()
            .map(|step| format!("#/walkthrough/{}/{step}", brief.question.name));
    }

    /// Returns whether this result shows that the design loses or corrupts acknowledged data.
    pub fn loses_data(&self) -> bool {
        is_about_data(&self.requirement) && self.point.grade.is_miss()
    }
}

/// Returns whether a design that misses a requirement loses or corrupts acknowledged data.
pub(crate) fn is_about_data(requirement: &Requirement) -> bool {
    use Promise::{
        EachEffectOnce, EveryViewCountedOnce, NeverNegative, NoAcknowledgedWriteLost, Serializable,
        TotalUnchanged,
    };
    match &requirement.survives {
        Some(attack) => matches!(
            attack.promise,
            NoAcknowledgedWriteLost
                | EveryViewCountedOnce
                | EachEffectOnce
                | Serializable
                | TotalUnchanged
                | NeverNegative
                | Promise::EveryMessageDelivered
        ),
        None => requirement.reads(Metric::DAMAGE),
    }
}

/// The results for all graded requirements, or the reason why the drawing cannot run.
#[derive(Clone, Debug, PartialEq)]
pub struct Exam(pub Result<Vec<Examined>, String>);

/// A partial evaluation of a drawing: the requirements decided so far, and the work still needed.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Progress {
    pub examined: Vec<Examined>,
    /// The next run or search for each undecided requirement. May contain duplicates.
    pub pending: Vec<Work>,
}

impl Progress {
    /// Evaluates the requirements that the cached results can decide. Fails with a message if the drawing
    /// cannot run.
    pub fn of(brief: &Brief, drawing: &Value, results: &Results) -> Result<Progress, String> {
        Progress::worded(brief, drawing, results, Advice::Given)
    }

    fn worded(brief: &Brief, drawing: &Value, results: &Results, advice: Advice) -> Result<Progress, String> {
        let scenario = admitted(brief, drawing)?;
        let report = results.report(&scenario).map(|report| (report, facts(brief, &scenario, report)));
        let chosen = brief.question.chosen(drawing).unwrap_or_default();
        let applies = |one: &&Requirement| chosen.iter().all(|option| !option.drop.contains(&one.name));
        let mut progress = Progress::default();
        for requirement in brief.requirements.iter().filter(|one| one.is_judged()).filter(applies) {
            let examined = match (&requirement.survives, &report) {
                (Some(attack), _) => attacked(requirement, attack, &scenario, results, advice),
                (None, Ok((report, facts))) => {
                    Ok(at_full_load(requirement, &scenario, report, facts, advice))
                }
                (None, Err(work)) => Err(work.clone()),
            };
            match examined {
                Ok(examined) => progress.examined.push(examined),
                Err(work) => progress.pending.push(work),
            }
        }
        // The longest job starts first.
        progress.pending.sort_by_key(|work| matches!(work, Work::Search(_)));
        if !progress.examined.is_empty() {
            let names = Names::of(&scenario);
            progress.examined.iter_mut().for_each(|one| one.explain(brief, &names, advice));
        }
        Ok(progress)
    }
}

impl Exam {
    pub fn of(brief: &Brief, drawing: &Value, results: &Results) -> Result<Exam, Work> {
        Exam::worded(brief, drawing, results, Advice::Given)
    }

    /// Evaluates a drawing. The feedback says what happened, and not what to try.
    pub fn without_advice(brief: &Brief, drawing: &Value, results: &Results) -> Result<Exam, Work> {
        Exam::worded(brief, drawing, results, Advice::Withheld)
    }

    fn worded(brief: &Brief, drawing: &Value, results: &Results, advice: Advice) -> Result<Exam, Work> {
        match Progress::worded(brief, drawing, results, advice) {
            Ok(Progress { examined, pending }) => {
                pending.into_iter().next().map_or(Ok(Exam(Ok(examined))), Err)
            }
            Err(why) => Ok(Exam(Err(why))),
        }
    }

    pub fn all(&self) -> &[Examined] {
        self.0.as_deref().unwrap_or_default()
    }

    /// Returns the design's overall grade, which is that of its worst requirement.
    pub fn grade(&self) -> Grade {
        self.all().iter().map(|one| one.point.grade).min().unwrap_or(Grade::Wrong)
    }

    pub fn find(&self, requirement: &str) -> Option<&Examined> {
        self.all().iter().find(|one| one.requirement.name == requirement)
    }
}

/// Returns a drawing's full-load scenario, or a message that tells the candidate why it cannot run.
pub fn admitted(brief: &Brief, drawing: &Value) -> Result<Scenario, String> {
    let has = |kind| super::brief::has_part(drawing, kind);
    if !has("users") || !["database", "ring", "object_store", "cache"].into_iter().any(has) {
        return Err(text!("exam.empty").to_string());
    }
    if let Some(kind) = brief.question.passes.as_deref().filter(|kind| !has(kind)) {
        return Err(text!("exam.lacks", kind = kind.replace('_', " ")));
    }
    brief.scenario(drawing).map_err(|error| text!("exam.cannot-run", error))
}

fn examined(requirement: &Requirement, point: Point, found: String) -> Examined {
    Examined { requirement: requirement.clone(), point, search: None, run: None, found }
}

fn at_full_load(
    requirement: &Requirement,
    scenario: &Scenario,
    report: &Value,
    facts: &Value,
    advice: Advice,
) -> Examined {
    let (grade, mut feedback) = measured(requirement, facts);
    let figure = requirement.figure().unwrap_or_default();
    if let Some(cure) = cures(report, requirement).first().filter(|_| grade.is_miss()) {
        feedback += &text!("ending.cause", cause = cure.sentence);
    }
    let advises = grade.is_miss() && advice == Advice::Given;
    if advises && requirement.reads(&[Metric::Staleness]) {
        feedback = with_remedy(feedback, report, &["stale"]);
    } else if advises && requirement.reads(Metric::DAMAGE) {
        feedback = with_remedy(feedback, report, &["inconsistent", "lost"]);
    }
    let number = Expression::parse(figure).and_then(|figure| figure.number(facts)).ok().flatten();
    let found = number.filter(|_| requirement.holds.is_none()).map(|number| requirement.unit.written(number));
    let point = Point {
        address: report["address"].as_str().map(String::from),
        parts: blamed_parts(report, requirement, scenario),
        ..Point::new(
            grade,
            &requirement.label,
            with_weaker_form(feedback, requirement, grade == Grade::Defensible),
        )
    };
    Examined { run: Some(scenario.clone()), ..examined(requirement, point, found.unwrap_or_default()) }
}

/// Returns the scenario in which a requirement's faults are searched.
pub(crate) fn searched(requirement: &Requirement, scenario: &Scenario) -> Scenario {
    let mut quiet = at_quiet_hour(scenario);
    if let Some(rate) = requirement.search_rate_per_s {
        quiet.workload.rate_per_s = rate.min(scenario.workload.rate_per_s);
    }
    quiet
}

fn attacked(
    requirement: &Requirement,
    attack: &Attack,
    scenario: &Scenario,
    results: &Results,
    advice: Advice,
) -> Result<Examined, Work> {
    let quiet = searched(requirement, scenario);
    let request = attack.on(quiet.clone(), 0);
    let search = match Search::new(request.clone()) {
        Ok(search) => search,
        Err(error) => {
            let feedback = requirement.otherwise.clone().unwrap_or_else(|| error.to_string());
            return Ok(examined(
                requirement,
                Point::new(Grade::Wrong, &requirement.label, feedback),
                String::new(),
            ));
        }
    };
    let finding = results.finding(&request)?;
    let weaker = requirement.defensible.as_ref().and_then(|weaker| weaker.survives.as_ref());
    let holds = |attack: &Attack| {
        let request = SearchRequest { shrinks: false, ..attack.on(quiet.clone(), 0) };
        let Some(weaker) = Search::new(request.clone()).ok().filter(|_| !finding.has_held()) else {
            return Ok(false);
        };
        // A second search can miss the break that the first has found.
        let is_refuted =
            |broken: &Break| attack.promise == finding.promise && weaker.stage().allows(&broken.faults);
        Ok(!finding.broken.as_ref().is_some_and(is_refuted) && results.finding(&request)?.has_held())
    };
    let is_defensible = weaker.map_or(Ok(false), holds)?;
    // The search shrinks a fault until it only just breaks the promise, so its figure does not say how near the design came.
    let near = match nearly(attack).filter(|_| !is_defensible) {
        Some((attack, percent)) if holds(&attack)? => Some(Unit::Share.written(percent / 100.0)),
        _ => None,
    };
    let address = match &finding.broken {
        Some(broken) => broken.address.clone(),
        None => finding.closest.as_ref().and_then(|closest| closest.address.clone()),
    };
    let grade = match Grade::of(finding.has_held(), is_defensible || near.is_some()) {
        Grade::Wrong if finding.verdict == Verdict::Undecided => Grade::Undecided,
        grade => grade,
    };
    let zone = finding.broken.as_ref().and_then(|broken| zone_hit(search.stage(), &broken.faults));
    let feedback = zone.iter().fold(finding.sentence(), |feedback, zone| format!("{feedback} {zone}"));
    let feedback =
        near.iter().fold(feedback, |feedback, share| text!("exam.near-miss", said = feedback, share));
    let mut feedback = with_weaker_form(feedback, requirement, is_defensible);
    let mut parts = Vec::new();
    if let Some(broken) = &finding.broken {
        let report = results.report(&broken.scenario)?;
        parts = blamed_parts(report, requirement, scenario);
        feedback = match attack.promise {
            promise if promise.is_about_answers() => with_root_cause(feedback, report, advice),
            _ if advice == Advice::Withheld => feedback,
            Promise::NoAcknowledgedWriteLost => with_remedy(feedback, report, &["lost"]),
            Promise::Linearizable | Promise::NeverOlderThan { .. } => {
                with_remedy(feedback, report, &["lost", "stale"])
            }
            _ => with_remedy(feedback, report, &["inconsistent", "lost"]),
        };
    }
    let rate = request.scenario.workload.rate_per_s;
    if rate < scenario.workload.rate_per_s {
        feedback = text!("exam.lower-load", said = feedback, rate = Unit::Count.written(rate));
    }
    let found = finding.broken.as_ref().map(|broken| broken.harm.clone()).unwrap_or_default();
    let point = Point { address, parts, ..Point::new(grade, &requirement.label, feedback) };
    Ok(Examined { search: Some((request, finding.clone())), ..examined(requirement, point, found) })
}

/// Appends the main root cause of failed requests, and advice: a failure rate alone does not say which part
/// to change.
fn with_root_cause(feedback: String, report: &Value, advice: Advice) -> String {
    let causes = report["clusters"][0]["root_causes"].as_array().into_iter().flatten();
    let worst = causes.max_by_key(|cause| cause["failures"].as_u64());
    match worst.and_then(|cause| cause["sentence"].as_str().zip(cause["advice"].as_str())) {
        Some((cause, _)) if advice == Advice::Withheld => {
            format!("{feedback}{}", text!("ending.cause", cause))
        }
        Some((cause, advice)) => format!("{feedback}{} {advice}", text!("ending.cause", cause)),
        None => feedback,
    }
}

/// Appends the report's advice for the first of these kinds of data error that occurred.
fn with_remedy(feedback: String, report: &Value, kinds: &[&str]) -> String {
    match kinds.iter().find_map(|kind| report["remedies"][0][kind].as_str()) {
        Some(advice) => format!("{feedback} {}", text!("advice.try", advice)),
        None => feedback,
    }
}

/// Adds a note to the feedback if the design meets only the weaker form of a requirement.
fn with_weaker_form(feedback: String, requirement: &Requirement, is_kept: bool) -> String {
    match requirement.defensible.as_ref().filter(|_| is_kept) {
        Some(weaker) => text!("exam.defensible", said = feedback, condition = weaker.condition),
        None => feedback,
    }
}

/// Returns the fault search with a slightly lower availability target, and that target in percent. Returns
/// `None` for other guarantees: data loss is never a near miss.
fn nearly(attack: &Attack) -> Option<(Attack, f64)> {
    let mut near = attack.clone();
    let (Promise::Answered { percent } | Promise::Available { percent }) = &mut near.promise else {
        return None;
    };
    *percent -= ((100.0 - *percent) / 2.0).min(NEAR_POINTS_MAX);
    let percent = *percent;
    Some((near, percent))
}

/// Grades a run's metric against a requirement. The grade is `Undecided` if it depends on operations that the
/// consistency checkers could not judge.
pub(crate) fn measured(requirement: &Requirement, facts: &Value) -> (Grade, String) {
    let (grade, feedback) = graded(requirement, facts);
    match decide(facts, |worst| graded(requirement, worst).0 >= grade).1 {
        Some(reason) => (Grade::Undecided, text!("exam.undecided", reason)),
        None => (grade, feedback),
    }
}

fn graded(requirement: &Requirement, facts: &Value) -> (Grade, String) {
    let figure = Expression::parse(requirement.figure().unwrap_or_default());
    let Some(bound) = requirement.bound().filter(|_| requirement.holds.is_none()) else {
        let holds = figure.and_then(|figure| figure.holds(facts)) == Ok(true);
        let feedback = requirement.otherwise.clone().filter(|_| !holds);
        let feedback = feedback.unwrap_or_else(|| text!("exam.holds", holds));
        return (Grade::of(holds, requirement.defensible.is_some()), feedback);
    };
    let Ok(Some(found)) = figure.and_then(|figure| figure.number(facts)) else {
        return (Grade::Wrong, requirement.otherwise.as_deref().unwrap_or(text!("exam.nothing")).to_string());
    };
    let (is_most, unit, limit) = (requirement.at_most.is_some(), requirement.unit, bound.limit());
    let is_met = bound.is_met_by(found);
    let weaker = requirement.defensible.as_ref().and_then(|weaker| requirement.bound_at(weaker.value?));
    let grade = Grade::of(is_met, weaker.is_some_and(|weaker| weaker.is_met_by(found)));
    // For a share that must be high, compare the failure shares.
    let (own, asked) =
        if unit == Unit::Share && !is_most { (1.0 - found, 1.0 - limit) } else { (found, limit) };
    let margin = margin(is_met, own, asked);
    let mut feedback =
        text!("exam.measured", margin, found = unit.written(found), is_most, limit = unit.written(limit));
    let it = &facts["it"];
    if requirement.reads(&[Metric::Cost]) {
        if let Some(kept_usd) = it["kept_usd_per_month"].as_f64().filter(|usd| *usd >= 1.0) {
            feedback = text!("exam.kept", said = feedback, usd = Unit::Usd.written(kept_usd));
        }
    } else if let Some(node) = it["forecast"]["first"]["node"].as_str()
        && (requirement.reads(&[Metric::Busiest])
            || !is_met
                && !requirement.reads(Metric::DAMAGE)
                && !requirement.reads(&[Metric::Delivery])
                && it["busiest"].as_f64().is_some_and(|share| share > 0.9))
    {
        feedback = text!("exam.busiest", said = feedback, node);
        match it["forecast"]["first"]["resource"].as_str() {
            Some("pool") => feedback += text!("exam.busiest.pool"),
            Some("log_partition") => feedback += text!("exam.busiest.partition"),
            _ => {}
        }
        if it["cost"]["split"].as_array().is_some_and(|roles| roles.iter().any(|role| role["role"] == CACHE))
        {
            feedback += text!("exam.cold");
        }
    }
    (grade, feedback)
}

/// Describes in words how far a measured value is from its limit.
fn margin(is_kept: bool, found: f64, limit: f64) -> &'static str {
    let factor = (found / limit).max(limit / found);
    if is_kept {
        if limit == 0.0 {
            text!("exam.margin.met")
        } else if factor >= 2.0 {
            text!("exam.margin.room")
        } else if factor < CLOSE {
            text!("exam.margin.just")
        } else {
            text!("exam.margin.met")
        }
    } else if factor < CLOSE {
        text!("exam.margin.narrowly")
    } else if factor >= 2.0 && limit > 0.0 {
        text!("exam.margin.far")
    } else {
        text!("exam.margin.missed")
    }
}
