//! Holds a drawing against a brief. Every judgement is a run or a search of this drawing, and of no other.

use super::brief::{Brief, at_quiet_hour};
use super::facts::{facts, number};
use super::grade::{Grade, Point};
use super::question::Requirement;
use super::work::{Results, Work};
use faultline_quantity::Unit;
use faultline_report::coverage::why_undecided;
use faultline_report::expression::Expression;
use faultline_scenario::Scenario;
use faultline_scenario::names::CACHE;
use faultline_scenario::promise::Promise;
use faultline_search::words::zone_hit;
use faultline_search::{Attack, Finding, Quest, Search};
use faultline_texts::text;
use serde_json::Value;

/// Figures that differ by less than this factor are close.
const CLOSE: f64 = 1.15;
/// A share of answers under faults is nearly kept with half as many failures again, and at most this many percentage points.
const NEAR_POINTS_MAX: f64 = 3.0;

/// The figures of a run that count lost or corrupted data.
const DATA_FIGURES: [&str; 5] =
    ["lost_acknowledged_writes", "providers.twice", "providers.missing", "repeated_effects", "total_change"];

/// One requirement, judged.
#[derive(Clone, Debug, PartialEq)]
pub struct Examined {
    pub requirement: Requirement,
    pub point: Point,
    /// The search behind it, if it is about faults.
    pub search: Option<(Quest, Finding)>,
    /// The run at full load, if that judges it.
    pub run: Option<Scenario>,
}

impl Examined {
    /// Whether the design loses or corrupts what it has confirmed.
    pub fn loses_data(&self) -> bool {
        use Promise::{
            EachEffectOnce, EveryViewCountedOnce, NeverNegative, NoAcknowledgedWriteLost, Serializable,
            TotalUnchanged,
        };
        let is_about_data = match &self.requirement.survives {
            Some(attack) => matches!(
                attack.promise,
                NoAcknowledgedWriteLost
                    | EveryViewCountedOnce
                    | EachEffectOnce
                    | Serializable
                    | TotalUnchanged
                    | NeverNegative
            ),
            None => {
                let figure = self.requirement.figure().unwrap_or_default();
                DATA_FIGURES.iter().any(|name| figure.contains(name))
            }
        };
        is_about_data && self.point.grade != Grade::Right
    }
}

/// Every requirement that a design is held against, or why the drawing cannot run.
#[derive(Clone, Debug, PartialEq)]
pub struct Exam(pub Result<Vec<Examined>, String>);

impl Exam {
    pub fn of(brief: &Brief, drawing: &Value, results: &Results) -> Result<Exam, Work> {
        let scenario = match admitted(brief, drawing) {
            Ok(scenario) => scenario,
            Err(why) => return Ok(Exam(Err(why))),
        };
        let report = results.report(&scenario)?;
        let facts = facts(brief, &scenario, report);
        let mut all = Vec::new();
        let chosen = brief.question.chosen(drawing).unwrap_or_default();
        let applies = |one: &&Requirement| chosen.iter().all(|option| !option.drop.contains(&one.name));
        for requirement in brief.requirements.iter().filter(|one| one.is_judged()).filter(applies) {
            let examined = match &requirement.survives {
                Some(attack) => attacked(requirement, attack, &scenario, results)?,
                None => {
                    let (grade, said) = measured(requirement, &facts);
                    let said = with_weaker_form(said, requirement, grade == Grade::Defensible);
                    Examined {
                        run: Some(scenario.clone()),
                        ..examined(requirement, grade, said, report["address"].as_str().map(String::from))
                    }
                }
            };
            all.push(examined);
        }
        Ok(Exam(Ok(all)))
    }

    pub fn all(&self) -> &[Examined] {
        self.0.as_deref().unwrap_or_default()
    }

    /// A design is as good as its worst requirement.
    pub fn grade(&self) -> Grade {
        self.all().iter().map(|one| one.point.grade).min().unwrap_or(Grade::Wrong)
    }

    pub fn find(&self, requirement: &str) -> Option<&Examined> {
        self.all().iter().find(|one| one.requirement.name == requirement)
    }
}

/// The run of a drawing at full load, or why it has none, in words for the candidate.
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

fn examined(requirement: &Requirement, grade: Grade, said: String, address: Option<String>) -> Examined {
    Examined {
        requirement: requirement.clone(),
        point: Point { grade, title: requirement.label.clone(), said, address },
        search: None,
        run: None,
    }
}

fn attacked(
    requirement: &Requirement,
    attack: &Attack,
    scenario: &Scenario,
    results: &Results,
) -> Result<Examined, Work> {
    let quest = attack.on(at_quiet_hour(scenario), 0);
    let search = match Search::new(quest.clone()) {
        Ok(search) => search,
        Err(error) => {
            let said = requirement.otherwise.clone().unwrap_or_else(|| error.to_string());
            return Ok(examined(requirement, Grade::Wrong, said, None));
        }
    };
    let finding = results.finding(&quest)?;
    let weaker = requirement.defensible.as_ref().and_then(|weaker| weaker.survives.as_ref());
    let holds = |attack: &Attack| {
        let quest = Quest { shrinks: false, ..attack.on(at_quiet_hour(scenario), 0) };
        Ok(!finding.has_held() && Search::new(quest.clone()).is_ok() && results.finding(&quest)?.has_held())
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
    let grade = Grade::of(finding.has_held(), is_defensible || near.is_some());
    let zone = finding.broken.as_ref().and_then(|broken| zone_hit(search.stage(), &broken.faults));
    let said = zone.iter().fold(finding.sentence(), |said, zone| format!("{said} {zone}"));
    let said = near.iter().fold(said, |said, share| text!("exam.near-miss", said, share));
    let mut said = with_weaker_form(said, requirement, is_defensible);
    if let Some(broken) = finding.broken.as_ref().filter(|_| attack.promise.is_about_answers()) {
        said = with_root_cause(said, results.report(&broken.scenario)?);
    }
    Ok(Examined { search: Some((quest, finding.clone())), ..examined(requirement, grade, said, address) })
}

/// Adds why most requests of a run failed, and what helps: a share alone does not say which part to change.
fn with_root_cause(said: String, report: &Value) -> String {
    let causes = report["clusters"][0]["root_causes"].as_array().into_iter().flatten();
    let worst = causes.max_by_key(|cause| cause["failures"].as_u64());
    match worst.and_then(|cause| cause["sentence"].as_str().zip(cause["advice"].as_str())) {
        Some((cause, advice)) => format!("{said}{} {advice}", text!("ending.cause", cause)),
        None => said,
    }
}

/// Adds the weaker form of a requirement, if that is what the design keeps.
fn with_weaker_form(said: String, requirement: &Requirement, is_kept: bool) -> String {
    match requirement.defensible.as_ref().filter(|_| is_kept) {
        Some(weaker) => text!("exam.defensible", said, condition = weaker.condition),
        None => said,
    }
}

/// The same attack on a slightly lower share of answers, and that share in percent. Lost data is never a near miss.
fn nearly(attack: &Attack) -> Option<(Attack, f64)> {
    let mut near = attack.clone();
    let (Promise::Answered { percent } | Promise::Available { percent }) = &mut near.promise else {
        return None;
    };
    *percent -= ((100.0 - *percent) / 2.0).min(NEAR_POINTS_MAX);
    let percent = *percent;
    Some((near, percent))
}

/// Grades a figure of the run. A grade that depends on operations which were not judged is not given.
fn measured(requirement: &Requirement, facts: &Value) -> (Grade, String) {
    let (grade, said) = graded(requirement, facts);
    match why_undecided(facts, |worst| graded(requirement, worst).0 >= grade) {
        Some(reason) => (Grade::Wrong, text!("exam.undecided", reason)),
        None => (grade, said),
    }
}

fn graded(requirement: &Requirement, facts: &Value) -> (Grade, String) {
    let written = requirement.figure().unwrap_or_default();
    let figure = Expression::parse(written);
    let Some(bound) = requirement.bound().filter(|_| requirement.holds.is_none()) else {
        let holds = figure.and_then(|figure| figure.holds(facts)) == Ok(true);
        let said = requirement.otherwise.clone().filter(|_| !holds);
        let said = said.unwrap_or_else(|| text!("exam.holds", holds));
        return (Grade::of(holds, requirement.defensible.is_some()), said);
    };
    let Ok(Some(found)) = figure.and_then(|figure| figure.number(facts)) else {
        return (Grade::Wrong, requirement.otherwise.as_deref().unwrap_or(text!("exam.nothing")).to_string());
    };
    let (is_most, unit, limit) = (requirement.at_most.is_some(), requirement.unit, bound.limit());
    let is_met = bound.is_met_by(found);
    let weaker = requirement.defensible.as_ref().and_then(|weaker| requirement.bound_at(weaker.value?));
    let grade = Grade::of(is_met, weaker.is_some_and(|weaker| weaker.is_met_by(found)));
    // Of a share that must be high, the failures count.
    let (own, asked) =
        if unit == Unit::Share && !is_most { (1.0 - found, 1.0 - limit) } else { (found, limit) };
    let margin = margin(is_met, own, asked);
    let mut said =
        text!("exam.measured", margin, found = unit.written(found), is_most, limit = unit.written(limit));
    let it = &facts["it"];
    if written.contains("it.usd_per_month") {
        said = text!("exam.kept", said, usd = Unit::Usd.written(number(&it["kept_usd_per_month"])));
    } else if let Some(node) = it["forecast"]["first"]["node"].as_str()
        && (written.contains("it.busiest") || !is_met && number(&it["busiest"]) > 0.9)
    {
        said = text!("exam.busiest", said, node);
        match it["forecast"]["first"]["resource"].as_str() {
            Some("pool") => said += text!("exam.busiest.pool"),
            Some("log_partition") => said += text!("exam.busiest.partition"),
            _ => {}
        }
        if it["cost"]["split"].as_array().is_some_and(|roles| roles.iter().any(|role| role["role"] == CACHE))
        {
            said += text!("exam.cold");
        }
    }
    (grade, said)
}

/// How far a figure is from its limit, in words.
fn margin(is_kept: bool, found: f64, limit: f64) -> &'static str {
    let factor = (found / limit).max(limit / found);
    match is_kept {
        true if limit == 0.0 => text!("exam.margin.met"),
        true if factor >= 2.0 => text!("exam.margin.room"),
        true if factor < CLOSE => text!("exam.margin.just"),
        true => text!("exam.margin.met"),
        false if factor < CLOSE => text!("exam.margin.narrowly"),
        false if factor >= 2.0 && limit > 0.0 => text!("exam.margin.far"),
        false => text!("exam.margin.missed"),
    }
}
