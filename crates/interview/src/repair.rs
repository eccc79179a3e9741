//! Finds the fixes with which a design meets a requirement that no duration helps, and names its mistake by them.

use super::edits::changed_settings;
use super::exam::{Examined, admitted, is_about_data};
use super::metric::Metric;
use super::pattern::Pattern;
use super::question::Requirement;
use super::trial::{Tester, Trial};
use faultline_fixes::{Change, Fix};
use faultline_harden::fix_list::{Bench, FixList, apply};
use faultline_judge::work::Work;
use faultline_scenario::design::Design;
use faultline_scenario::promise::Promise;
use faultline_texts::text;
use faultline_words::explanation::{Cure, part_title};
use serde_json::{Value, json};
use std::future::pending;
use std::pin::pin;
use std::task::{Context, Poll, Waker};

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

struct Repairer<'a> {
    tester: Tester<'a>,
    drawing: &'a Value,
    design: Design,
    timeout_ms: f64,
    rounds_left: usize,
    /// The run or search that the loop waits for.
    missing: Option<Work>,
}

impl Repair {
    pub fn of(tester: Tester, drawing: &Value, missed: &Examined) -> Result<Repair, Work> {
        let Ok(scenario) = admitted(tester.brief, drawing) else { return Ok(Repair::default()) };
        let (design, timeout_ms) = (Design::of(&scenario.clusters[0]), scenario.workload.timeout_ms);
        let rounds_left = if tester.requirement.survives.is_some() { SEARCHES_MAX } else { RUNS_MAX };
        let mut repairer = Repairer { tester, drawing, design, timeout_ms, rounds_left, missing: None };
        let cures = tester.cures_of(missed)?;
        let changes = repairer.search(cures.clone())?;
        let (design, mut repair) = (&repairer.design, Repair::default());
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

fn title(design: &Design, key: &str) -> Option<String> {
    Some(part_title(design, design.parts.iter().position(|part| part.key == key)?))
}

impl Bench for Repairer<'_> {
    /// The causes of a miss.
    type Obstacle = Vec<Cure>;

    fn cures(&self, cures: &Vec<Cure>) -> Vec<Vec<Change>> {
        cures.iter().filter(|_| self.rounds_left > 0).map(|cure| cure.changes.clone()).collect()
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
    /// Returns the fixes with which the requirement is met, or none.
    fn search(&mut self, cures: Vec<Cure>) -> Result<Vec<Change>, Work> {
        let promise = |one: &Requirement| match &one.survives {
            Some(attack) => Some(attack.promise),
            None if is_about_data(one) => Some(Promise::NoAcknowledgedWriteLost),
            None => one.reads(&[Metric::Staleness]).then_some(Promise::Linearizable),
        };
        // No fix may give up what another requirement asks for.
        let promises = self.tester.brief.requirements.iter().filter_map(promise).collect();
        let mut list = FixList::new(self.design.clone(), self.timeout_ms, promises);
        let search = async {
            if !list.extend(self, vec![cures]).await || self.miss(&list.changes()).await.is_some() {
                return Vec::new();
            }
            list.take_out(self).await;
            list.changes()
        };
        let poll = pin!(search).poll(&mut Context::from_waker(Waker::noop()));
        match poll {
            Poll::Ready(changes) => Ok(changes),
            Poll::Pending => Err(self.missing.take().expect("only a missing run suspends the search")),
        }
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
        let mut drawing = json!(apply(&self.design, changes, self.timeout_ms).drawn());
        for field in ["choices", "requests"] {
            drawing[field] = self.drawing[field].clone();
        }
        self.tester.trial(&drawing)
    }
}
