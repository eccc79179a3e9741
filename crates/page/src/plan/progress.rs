//! A student's stored progress in a study plan. Lessons, labs, levels, challenges and interviews store their own progress.

use super::OpenPlan;
use super::standing::{self, Graded};
use crate::lab::LabWork;
use crate::learn::framed;
use crate::learn::progress::Progress;
use crate::storage::{
    self,
    keys::{FOLLOWING, INTERVIEW, PLAN},
};
use crate::study::random_seed;
use crate::{campaign, challenge, walkthrough};
use faultline_learn::hand_in::seed_of;

use faultline_learn::plan::{Assigned, Plan, Work};
use faultline_learn::practice::Response;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PlanProgress {
    /// The seed of the exercises, unless the plan is homework.
    pub seed: u64,
    /// The student's name, which seeds the exercises of a homework plan.
    pub student: String,
    /// Every student name that has been used for this homework plan.
    pub names: BTreeSet<String>,
    /// The name under which won levels were first submitted.
    pub first_saved_as: Option<String>,
    /// The responses to exercises, keyed by [`Draw::path`](faultline_learn::practice::Draw::path) so that
    /// answers under other names are kept too.
    pub responses: BTreeMap<String, Response>,
    /// The seed of the latest mock exam.
    pub exam_seed: u64,
    pub exam: BTreeMap<String, Response>,
    pub has_finished_exam: bool,
    /// The [`ItemState::key`]s of the items that the student has ticked off.
    pub ticked: BTreeSet<String>,
}

/// The completion state of one plan item.
pub struct ItemState {
    pub key: String,
    /// Whether all of the item's work is done.
    pub is_finished: bool,
    pub is_ticked: bool,
    /// The numbers of correct and of answered exercises, or `None` if none was answered.
    pub right_of: Option<(usize, usize)>,
}

impl ItemState {
    pub fn is_done(&self) -> bool {
        self.is_finished || self.is_ticked
    }
}

impl PlanProgress {
    pub fn of(plan: &Plan) -> PlanProgress {
        let kept = storage::read(&format!("{PLAN}{}", plan.name));
        let new =
            || PlanProgress { seed: random_seed(), exam_seed: random_seed(), ..PlanProgress::default() };
        let stored: PlanProgress = kept.unwrap_or_else(new);
        let mut progress = stored.clone();
        progress.follow_successors(plan);
        if progress != stored {
            storage::save(&format!("{PLAN}{}", plan.name), &stored, &progress);
        }
        progress
    }

    /// Takes over the answers that were given before the plan changed to the successors of its kinds. Their cases are the same.
    fn follow_successors(&mut self, plan: &Plan) {
        for Assigned { id, draw, .. } in plan.exercises(self.seed(plan)) {
            let former = |name: &str| name.replacen(draw.kind.name, draw.kind.family(), 1);
            if draw.kind.name == draw.kind.family() {
                continue;
            }
            if self.ticked.remove(&former(&id)) {
                self.ticked.insert(id);
            }
            if let Some(mut response) = self.responses.remove(&former(&draw.path())) {
                // It is open again if a witness is now needed.
                let fields = draw.exercise().fields;
                response
                    .is_right
                    .take_if(|_| fields.iter().any(|field| field.judge(&response.answers).is_err()));
                self.responses.entry(draw.path()).or_insert(response);
            }
        }
    }

    /// Saves what has changed since `base` was read. Returns `false` if storage refuses.
    pub fn keep(&self, base: &PlanProgress, plan: &Plan) -> bool {
        let is_kept = storage::save(&format!("{PLAN}{}", plan.name), base, self);
        report_progress();
        is_kept
    }

    pub fn seed(&self, plan: &Plan) -> u64 {
        if plan.is_homework { seed_of(&self.student) } else { self.seed }
    }

    pub fn lacks_name(&self, plan: &Plan) -> bool {
        plan.is_homework && self.student.is_empty()
    }

    /// Returns the other student names under which exercises were checked.
    pub fn other_names(&self, plan: &Plan) -> Vec<String> {
        let has_answers = |seed: u64| {
            seed != self.seed(plan) && plan.exercises(seed).iter().any(|one| self.verdict(one).is_some())
        };
        self.names.iter().filter(|name| plan.is_homework && has_answers(seed_of(name))).cloned().collect()
    }

    pub fn verdict(&self, assigned: &Assigned) -> Option<bool> {
        self.responses.get(&assigned.draw.path())?.is_right
    }

    /// Returns the completion state of each of the plan's items.
    pub fn states(&self, plan: &Plan) -> Vec<ItemState> {
        let assigned = plan.exercises(self.seed(plan));
        let state = |(index, work): (usize, &Work)| {
            let own: Vec<&Assigned> = assigned.iter().filter(|one| one.item == index).collect();
            let verdicts: Vec<bool> = own.iter().filter_map(|one| self.verdict(one)).collect();
            let key = match (work.file(), own.first()) {
                (Some((folder, name)), _) => format!("{folder}/{name}"),
                (None, Some(first)) => first.id.clone(),
                (None, None) => "exam".to_string(),
            };
            let is_finished = match work {
                Work::Lesson(name) => Progress::of(name).is_done(),
                Work::Exercises { .. } => verdicts.len() == own.len(),
                Work::MockExam(_) => self.has_finished_exam,
                Work::Walkthrough(name) => walkthrough::is_read(name),
                Work::Lab(name) => LabWork::of(name).is_done,
                Work::Level(name) => campaign::progress::stars(name) > 0,
                Work::Challenge(name) => challenge::won::is_won(name),
                Work::Interview(name) => storage::read::<Value>(&format!("{INTERVIEW}{name}"))
                    .is_some_and(|kept| kept["phase"] == "verdict"),
            };
            let right_of = (!verdicts.is_empty())
                .then(|| (verdicts.iter().filter(|is_right| **is_right).count(), verdicts.len()));
            ItemState { is_ticked: self.ticked.contains(&key), key, is_finished, right_of }
        };
        plan.items().map(|item| &item.work).enumerate().map(state).collect()
    }
}

thread_local! {
    /// The plan shown in an iframe, once it has loaded.
    static FRAMED: RefCell<Option<Graded>> = const { RefCell::new(None) };
}

/// Loads an iframe's plan, and from then on reports its progress to the embedding page.
pub fn report_to_frame(id: String) {
    storage::write_text(FOLLOWING, &id);
    yew::platform::spawn_local(async move {
        // The plan's own page shows load errors.
        let Ok(open) = OpenPlan::load(id).await else { return };
        FRAMED.set(Graded::load(open).await.ok());
        report_progress();
    });
}

pub fn report_progress() {
    FRAMED.with_borrow(|framed| {
        if let Some(graded) = framed {
            framed::report("plan", &graded.open.plan.name, standing::total(&graded.rows()));
        }
    });
}
