//! Finds the fixes with which a design meets a requirement that no duration helps, and names its mistake by them.
//!
//! This is a short form of what `faultline-harden` does. It has one requirement, and a candidate waits for it.

use super::edits::changed_settings;
use super::exam::{Examined, admitted, is_about_data};
use super::metric::Metric;
use super::pattern::Pattern;
use super::question::Requirement;
use super::trial::{Tester, Trial};
use super::work::Work;
use faultline_fixes::{Change, Fix};
use faultline_scenario::design::Design;
use faultline_scenario::promise::Promise;
use faultline_session::explanation::{Cure, part_title};
use faultline_texts::text;
use serde_json::{Value, json};

/// How many changed designs are tried: by a search, which ends at its first break, and by a run at full load.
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
}

impl Repair {
    pub fn of(tester: Tester, drawing: &Value, missed: &Examined) -> Result<Repair, Work> {
        let Ok(scenario) = admitted(tester.brief, drawing) else { return Ok(Repair::default()) };
        let (design, timeout_ms) = (Design::of(&scenario.clusters[0]), scenario.workload.timeout_ms);
        let (repairer, cures) = (Repairer { tester, drawing, design, timeout_ms }, tester.cures_of(missed)?);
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
        let Some(fixed) = repairer.design_with(&changes) else { return Ok(repair) };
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

impl Repairer<'_> {
    /// Adds one fix after the other. A fix stays if the miss then has another cause. Returns none unless they meet the
    /// requirement.
    fn search(&self, mut cures: Vec<Cure>) -> Result<Vec<Change>, Work> {
        let mut trials = if self.tester.requirement.survives.is_some() { SEARCHES_MAX } else { RUNS_MAX };
        let (mut made, mut tried) = (Vec::new(), Vec::new());
        let cause = |cures: &[Cure]| cures.first().map(|cure| (cure.part.clone(), cure.mechanism.clone()));
        // The first fix that has not moved the cause. It may do so together with the next one.
        let mut reserve: Option<(Change, Vec<Cure>)> = None;
        while trials > 0 {
            let mut offered = cures.iter().flat_map(|cure| &cure.changes);
            let is_new = |change: &&Change| {
                !tried.contains(*change) && !made.contains(*change) && self.is_allowed(change)
            };
            let (change, left) = match offered.find(is_new).cloned() {
                Some(change) => {
                    tried.push(change.clone());
                    let changes = [&made[..], std::slice::from_ref(&change)].concat();
                    let trial = self.trial(&changes)?;
                    trials -= usize::from(!matches!(trial, Trial::Impossible));
                    match trial {
                        Trial::Met => return self.needed(changes),
                        Trial::Missed(left) if cause(&left) != cause(&cures) => (change, left),
                        Trial::Missed(left) => {
                            reserve.get_or_insert((change, left));
                            continue;
                        }
                        Trial::Impossible => continue,
                    }
                }
                None if let Some(reserve) = reserve.take() => reserve,
                None => break,
            };
            made.push(change);
            (cures, tried, reserve) = (left, Vec::new(), None);
        }
        Ok(Vec::new())
    }

    /// Whether a fix gives up nothing that another requirement asks for.
    fn is_allowed(&self, change: &Change) -> bool {
        let promise = |one: &Requirement| match &one.survives {
            Some(attack) => Some(attack.promise),
            None if is_about_data(one) => Some(Promise::NoAcknowledgedWriteLost),
            None => one.reads(&[Metric::Staleness]).then_some(Promise::Linearizable),
        };
        !self
            .tester
            .brief
            .requirements
            .iter()
            .filter_map(promise)
            .any(|promise| change.fix.works_against(promise))
    }

    /// Takes out each fix without which the requirement is met too. The last one is known to be needed.
    fn needed(&self, mut changes: Vec<Change>) -> Result<Vec<Change>, Work> {
        for place in (0..changes.len() - 1).rev() {
            let fewer = [&changes[..place], &changes[place + 1..]].concat();
            if matches!(self.trial(&fewer)?, Trial::Met) {
                changes = fewer;
            }
        }
        Ok(changes)
    }

    fn design_with(&self, changes: &[Change]) -> Option<Design> {
        changes
            .iter()
            .try_fold(self.design.clone(), |design, change| change.applied_to(&design, self.timeout_ms))
    }

    fn trial(&self, changes: &[Change]) -> Result<Trial, Work> {
        let Some(design) = self.design_with(changes) else { return Ok(Trial::Impossible) };
        let mut drawing = json!(design.drawn());
        for field in ["choices", "requests"] {
            drawing[field] = self.drawing[field].clone();
        }
        self.tester.trial(&drawing)
    }
}
