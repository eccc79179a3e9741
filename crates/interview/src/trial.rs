//! Tries one requirement on a changed drawing, and returns the fixes for what still goes wrong.

use super::brief::Brief;
use super::exam::{Examined, admitted, is_about_data, measured, searched};
use super::facts::facts;
use super::grade::Grade;
use super::metric::Metric;
use super::question::Requirement;
use faultline_cluster::causes::Effect;
use faultline_fixes::is_relevant;
use faultline_judge::work::{Results, Work};
use faultline_scenario::Scenario;
use faultline_scenario::design::Design;
use faultline_scenario::document::read;
use faultline_scenario::kind::Kind;
use faultline_scenario::names::seats;
use faultline_search::{Finding, Search, SearchRequest};
use faultline_words::explanation::Cure;
use serde_json::Value;

pub(crate) enum Trial {
    Met,
    /// The causes of the miss, the largest first. A miss such as one of the budget has none.
    Missed(Vec<Cure>),
    /// The drawing is not allowed, or the requirement's faults cannot strike it.
    Impossible,
}

/// One requirement, and the runs that are known so far.
#[derive(Clone, Copy)]
pub(crate) struct Tester<'a> {
    pub brief: &'a Brief<'a>,
    pub requirement: &'a Requirement,
    pub results: &'a Results,
}

impl Tester<'_> {
    pub fn trial(&self, drawing: &Value) -> Result<Trial, Work> {
        let Ok(scenario) = admitted(self.brief, drawing) else { return Ok(Trial::Impossible) };
        let Some(attack) = &self.requirement.survives else {
            let report = self.results.report(&scenario)?;
            let (grade, _) = measured(self.requirement, &facts(self.brief, &scenario, report));
            return Ok(if grade == Grade::Right {
                Trial::Met
            } else {
                Trial::Missed(cures(report, self.requirement))
            });
        };
        let whole = attack.on(searched(self.requirement, &scenario), 0);
        let quick = SearchRequest { shrinks: false, ..whole.clone() };
        match self.results.finding(&whole).or_else(|_| self.results.finding(&quick)) {
            Ok(finding) if finding.has_held() => Ok(Trial::Met),
            Ok(finding) => self.cures_of_break(finding).map(Trial::Missed),
            Err(work) => Search::new(quick).map_or(Ok(Trial::Impossible), |_| Err(work)),
        }
    }

    pub fn is_met(&self, drawing: &Value) -> Result<bool, Work> {
        Ok(matches!(self.trial(drawing)?, Trial::Met))
    }

    /// Returns the causes in the run that an exam has shown for a miss.
    pub fn cures_of(&self, missed: &Examined) -> Result<Vec<Cure>, Work> {
        match (&missed.search, &missed.run) {
            (Some((_, finding)), _) => self.cures_of_break(finding),
            (_, Some(run)) => Ok(cures(self.results.report(run)?, self.requirement)),
            _ => Ok(Vec::new()),
        }
    }

    fn cures_of_break(&self, finding: &Finding) -> Result<Vec<Cure>, Work> {
        let report =
            finding.broken.as_ref().map(|broken| self.results.report(&broken.scenario)).transpose()?;
        Ok(report.map(|report| cures(report, self.requirement)).unwrap_or_default())
    }
}

/// Returns the causes in a run that can make it miss a requirement, the largest first.
pub(crate) fn cures(report: &Value, requirement: &Requirement) -> Vec<Cure> {
    let mut all: Vec<Cure> = read(&report["cures"][0]).unwrap_or_default();
    all.retain(|cure| cure.has_effect(|effect| can_miss(effect, requirement)));
    // What a provider or an index lacks says nothing about a gateway's messages.
    let is_other_copy =
        |cure: &Cure| [Kind::ThirdParty, Kind::SearchIndex].iter().any(|kind| kind.name() == cure.kind);
    all.retain(|cure| !(requirement.reads(&[Metric::Delivery]) && is_other_copy(cure)));
    all
}

/// Returns the keys of the parts at which the causes of a miss lie. A run that is only too slow or too busy has no
/// cause, and gets the part that would be the first to run out of capacity.
pub(crate) fn blamed_parts(report: &Value, requirement: &Requirement, scenario: &Scenario) -> Vec<String> {
    let design = Design::of(&scenario.clusters[0]);
    let mut keys = Vec::from_iter(cures(report, requirement).into_iter().map(|cure| cure.part));
    if keys.is_empty() && requirement.reads(&[Metric::Latency, Metric::Busiest]) {
        let busiest = &report["clusters"][0]["forecast"]["first"]["node"];
        let slot =
            seats(&design, &scenario.workload).into_iter().find(|slot| *busiest == design.node_name(*slot));
        keys.extend(slot.map(|slot| design.parts[usize::from(slot.part)].key.clone()));
    }
    let parts = (0..design.parts.len()).filter(|part| design.kind_of(*part) != Kind::Users);
    parts.map(|part| design.parts[part].key.clone()).filter(|key| keys.contains(key)).collect()
}

/// Whether an effect can make a design miss a requirement.
fn can_miss(effect: Effect, requirement: &Requirement) -> bool {
    use Effect::{Backlog, Failures, LostWrites, Slowness, StaleReads, WrongData};
    let reads = |metrics: &[Metric]| requirement.reads(metrics);
    match &requirement.survives {
        Some(attack) => is_relevant(effect, attack.promise),
        None if is_about_data(requirement) => matches!(effect, LostWrites | WrongData),
        None if reads(&[Metric::Staleness, Metric::SessionGuarantees]) => {
            matches!(effect, StaleReads | Backlog)
        }
        None if reads(&[Metric::Background, Metric::FanOut, Metric::Delivery]) => effect == Backlog,
        None if reads(&[Metric::Latency, Metric::Busiest]) => matches!(effect, Slowness | Failures),
        None => reads(&[Metric::Answers]) && effect == Failures,
    }
}
