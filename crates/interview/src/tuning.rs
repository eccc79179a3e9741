//! Finds out whether other durations alone let a design meet the requirements that it misses.
//!
//! The durations come from the fixes for the causes of a miss, and then from the model answer. Each proposal is run.

use super::brief::Brief;
use super::durations::{self, Durations, with_durations};
use super::exam::{Exam, Examined, admitted, is_about_data};
use super::grade::Grade;
use super::question::Requirement;
use super::repair::Repairer;
use super::trial::Tester;
use faultline_fixes::Change;
use faultline_fixes::fix_list::FixList;
use faultline_judge::work::{Results, Work};
use faultline_scenario::design::Design;
use serde_json::Value;
use std::collections::BTreeMap;

/// How often the fixes for a miss are applied, before the model answer's durations are tried.
const ROUNDS_MAX: usize = 4;
/// The time to live that is tried if the one of the fix is still too long.
const TTL_MS_MIN: f64 = 50.0;

/// The durations that each requirement needs, by its name. It lacks the requirements that no duration helps.
pub(crate) type Tuning = BTreeMap<String, Durations>;

pub(crate) struct Tuner<'a> {
    pub brief: &'a Brief<'a>,
    pub drawing: &'a Value,
    /// The results of the drawing as it is.
    pub exam: &'a Exam,
    pub results: &'a Results,
}

impl Tuner<'_> {
    pub fn tune(&self) -> Result<Tuning, Work> {
        let mut tuning = Tuning::new();
        for missed in self.exam.all().iter().filter(|one| one.point.grade.is_miss()) {
            tuning.extend(self.durations_for(missed)?.map(|found| (missed.requirement.name.clone(), found)));
        }
        if tuning.is_empty() || self.works(&tuning)? {
            return Ok(tuning);
        }
        // The fixes go far, and a short time to live can overload a store. The model answer's durations are a compromise.
        let model = self.of_model(true);
        let milder = |durations: &Durations| {
            durations
                .iter()
                .map(|(setting, ms)| (setting.clone(), *model.get(setting).unwrap_or(ms)))
                .collect()
        };
        let changes: [&dyn Fn(&Durations) -> Durations; 2] = [&milder, &|_| model.clone()];
        for change in changes {
            let other = Tuning::from_iter(tuning.iter().map(|(name, own)| (name.clone(), change(own))));
            if self.works(&other)? {
                return Ok(other);
            }
        }
        Ok(Tuning::new())
    }

    /// Whether all durations together meet their requirements, and cost none on speed, freshness or availability. The
    /// long searches for lost data are repeated only with the durations that a candidate names.
    fn works(&self, tuning: &Tuning) -> Result<bool, Work> {
        let tuned = with_durations(
            self.drawing,
            &tuning.values().flatten().map(|(key, ms)| (key.clone(), *ms)).collect(),
        );
        for one in self.exam.all() {
            let is_at_stake = one.point.grade == Grade::Right && !is_about_data(&one.requirement);
            let is_wanted = is_at_stake || tuning.contains_key(&one.requirement.name);
            if is_wanted && !self.tester(one).is_met(&tuned)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn tester<'t>(&'t self, one: &'t Examined) -> Tester<'t> {
        Tester { brief: self.brief, requirement: &one.requirement, results: self.results }
    }

    /// Returns durations with which one requirement is met. Each of them is needed.
    fn durations_for(&self, missed: &Examined) -> Result<Option<Durations>, Work> {
        let tester = self.tester(missed);
        let Ok(scenario) = admitted(self.brief, self.drawing) else { return Ok(None) };
        let (design, timeout_ms) = (Design::of(&scenario.clusters[0]), scenario.workload.timeout_ms);
        let of_fixes = |changes: &[Change]| {
            Durations::from_iter(
                changes.iter().flat_map(|change| durations::of_fix(change, &design, timeout_ms)),
            )
        };
        let repairer = Repairer {
            tester,
            drawing_with: &|changes| with_durations(self.drawing, &of_fixes(changes)),
            is_allowed: &|change| !durations::of_fix(change, &design, timeout_ms).is_empty(),
            rounds_left: if is_guarantee(&missed.requirement) { 0 } else { ROUNDS_MAX },
            missing: None,
        };
        let mut list = FixList::new(design.clone(), timeout_ms, Vec::new());
        repairer.search(&mut list, tester.cures_of(missed)?)?;
        let fixed = of_fixes(&list.changes());
        let mut shortest = fixed.clone();
        shortest
            .iter_mut()
            .filter(|(setting, _)| setting.ends_with("ttl_ms"))
            .for_each(|(_, ms)| *ms = ms.min(TTL_MS_MIN));
        let has_faults =
            missed.search.is_some() || missed.run.as_ref().is_some_and(|run| !run.faults.is_empty());
        let model = self.of_model(has_faults);
        for durations in [fixed.clone(), shortest, model.clone().into_iter().chain(fixed).collect(), model] {
            if !durations.is_empty() && tester.is_met(&with_durations(self.drawing, &durations))? {
                return self.needed(tester, durations).map(Some);
            }
        }
        Ok(None)
    }

    fn of_model(&self, has_faults: bool) -> Durations {
        let design = |drawing: &Value| Some(Design::of(&self.brief.scenario(drawing).ok()?.clusters[0]));
        let both = design(self.drawing).zip(design(&self.brief.question.candidates.strong));
        both.map(|(own, model)| durations::of_model(&own, &model, has_faults)).unwrap_or_default()
    }

    /// Takes out each duration without which the requirement is met too.
    fn needed(&self, tester: Tester, mut durations: Durations) -> Result<Durations, Work> {
        for setting in Vec::from_iter(durations.keys().cloned()) {
            let mut fewer = durations.clone();
            fewer.remove(&setting);
            if !fewer.is_empty() && tester.is_met(&with_durations(self.drawing, &fewer))? {
                durations = fewer;
            }
        }
        Ok(durations)
    }
}

/// Whether a requirement allows no exception. Shorter durations only make an exception rarer, so that a run may miss it.
fn is_guarantee(requirement: &Requirement) -> bool {
    match &requirement.survives {
        Some(attack) => attack.promise.limit().is_none(),
        None => is_about_data(requirement) || requirement.at_most.is_some() && requirement.value == Some(0.0),
    }
}
