//! Finds the fixes with which a design meets a requirement that no duration helps, and names its mistake by them.

use super::edits::changed_settings;
use super::exam::{Examined, admitted, is_about_data};
use super::metric::Metric;
use super::pattern::Pattern;
use super::question::Requirement;
use super::trial::{Tester, Trial};
use faultline_fixes::fix_list::{Bench, FixList, apply, without_waiting};
use faultline_fixes::{Change, Fix};
use faultline_judge::work::Work;
use faultline_scenario::design::Design;
use faultline_scenario::promise::Promise;
use faultline_texts::text;
use faultline_words::explanation::{Cure, part_title};
use serde_json::{Value, json};
use std::future::pending;

/// How often fixes are added while a candidate waits: if a search tests them, which ends at its first break, and if a
/// run at full load does.
const SEARCHES_MAX: usize = 16;
const RUNS_MAX: usize = 2;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Repair {
    /// The mistake, and a sentence that names it.
    pub pattern: Option<(Pattern, String)>,
    /// Whether the mistake shows only once the cause of the first miss is cured.
    pub is_hidden: bool,
    /// The fixes with which the requirement was met, each with its title. Empty if none were found.
    pub fixes: Vec<(Change, String)>,
    /// The settings that they change: the part's key, and the path.
    pub settings: Vec<(String, String)>,
}

/// The bench on which fixes for one requirement are tried.
pub(crate) struct Repairer<'a> {
    pub tester: Tester<'a>,
    /// Returns the drawing with some changes.
    pub drawing_with: &'a dyn Fn(&[Change]) -> Value,
    /// Whether a change may be tried.
    pub is_allowed: &'a dyn Fn(&Change) -> bool,
    pub rounds_left: usize,
    /// The run or search that the loop waits for.
    pub missing: Option<Work>,
}

impl Repair {
    pub fn of(tester: Tester, drawing: &Value, missed: &Examined) -> Result<Repair, Work> {
        let Ok(scenario) = admitted(tester.brief, drawing) else { return Ok(Repair::default()) };
        let (design, timeout_ms) = (Design::of(&scenario.clusters[0]), scenario.workload.timeout_ms);
        let rounds_left = if tester.requirement.survives.is_some() { SEARCHES_MAX } else { RUNS_MAX };
        let drawing_with = &|changes: &[Change]| {
            let mut changed = json!(apply(&design, changes, timeout_ms).drawn());
            for field in ["choices", "requests"] {
                changed[field] = drawing[field].clone();
            }
            changed
        };
        // No fix may give up what another requirement asks for.
        let promises = tester.brief.requirements.iter().filter_map(promise).collect();
        let (mut list, cures) =
            (FixList::new(design.clone(), timeout_ms, promises), tester.cures_of(missed)?);
        let repairer = Repairer { tester, drawing_with, is_allowed: &|_| true, rounds_left, missing: None };
        let changes = if repairer.search(&mut list, cures.clone())? { list.changes() } else { Vec::new() };
        let (design, mut repair) = (&design, Repair::default());
        let named = |pattern: Pattern, key: &str| Some((pattern, pattern.sentence(&title(design, key)?)));
        // A traced cause needs no fix to prove it.
        let traced = cures.first().filter(|cure| cure.mechanism == "single_point_of_failure");
        let is_loss = is_about_data(tester.requirement);
        let pattern = |change: &Change| named(Pattern::cured_by(change, design, is_loss)?, &change.part);
        let (shown, further): (Vec<_>, Vec<_>) =
            changes.iter().partition(|change| cures.iter().any(|cure| cure.changes.contains(change)));
        repair.pattern = shown
            .into_iter()
            .find_map(pattern)
            .or_else(|| named(Pattern::SinglePointOfFailure, &traced?.part));
        if repair.pattern.is_none() {
            (repair.pattern, repair.is_hidden) = (further.into_iter().find_map(pattern), true);
        }
        let fixed = apply(design, &changes, timeout_ms);
        for change in changes {
            let settings = changed_settings(design, &fixed, &change.part).into_iter();
            repair.settings.extend(settings.map(|(path, ..)| (change.part.clone(), path)));
            // This fix sets the fencing, which implies the mode of replication.
            repair.settings.extend(
                (change.fix == Fix::SyncReplica).then(|| (change.part.clone(), "replication".to_string())),
            );
            let part = title(design, &change.part).or(title(&fixed, &change.part)).unwrap_or_default();
            let title = text!("review.fix", part, fix = change.title(&fixed));
            repair.fixes.push((change, title));
        }
        Ok(repair)
    }
}

fn promise(requirement: &Requirement) -> Option<Promise> {
    match &requirement.survives {
        Some(attack) => Some(attack.promise),
        None if is_about_data(requirement) => Some(Promise::NoAcknowledgedWriteLost),
        None => requirement.reads(&[Metric::Staleness]).then_some(Promise::Linearizable),
    }
}

fn title(design: &Design, key: &str) -> Option<String> {
    Some(part_title(design, design.parts.iter().position(|part| part.key == key)?))
}

impl Bench for Repairer<'_> {
    /// The causes of a miss.
    type Obstacle = Vec<Cure>;

    fn cures(&self, cures: &Vec<Cure>) -> Vec<Vec<Change>> {
        let allowed =
            |cure: &Cure| cure.changes.iter().filter(|own| (self.is_allowed)(own)).cloned().collect();
        cures.iter().filter(|_| self.rounds_left > 0).map(allowed).collect()
    }

    fn is_valid(&self, changes: &[Change]) -> bool {
        !matches!(self.trial(changes), Ok(Trial::Impossible))
    }

    async fn retest(&mut self, _: &[Change], changes: &[Change], _: &[Vec<Cure>]) -> Vec<Vec<Cure>> {
        self.rounds_left -= 1;
        Vec::from_iter(self.miss(changes).await)
    }

    async fn obstacle_without(&mut self, fewer: &[Change], _: &(Change, Vec<Cure>)) -> Option<Vec<Cure>> {
        self.miss(fewer).await
    }
}

impl Repairer<'_> {
    /// Adds fixes to `list`, and returns whether they meet the requirement. If so, each of them is needed.
    pub fn search(mut self, list: &mut FixList<Vec<Cure>>, cures: Vec<Cure>) -> Result<bool, Work> {
        let is_met = without_waiting(async {
            let is_met =
                list.extend(&mut self, vec![cures]).await && self.miss(&list.changes()).await.is_none();
            if is_met {
                list.take_out(&mut self).await;
            }
            is_met
        });
        is_met.ok_or_else(|| self.missing.expect("only a missing run suspends the search"))
    }

    /// Returns the causes by which the design misses the requirement, if it does. A run that is not cached suspends
    /// the search for good; grading starts it again when that run is done.
    async fn miss(&mut self, changes: &[Change]) -> Option<Vec<Cure>> {
        match self.trial(changes) {
            Ok(Trial::Met) => None,
            Ok(Trial::Missed(cures)) => Some(cures),
            Ok(Trial::Impossible) => Some(Vec::new()),
            Err(work) => {
                self.missing = Some(work);
                pending().await
            }
        }
    }

    fn trial(&self, changes: &[Change]) -> Result<Trial, Work> {
        self.tester.trial(&(self.drawing_with)(changes))
    }
}
