//! Derives each interview phase's results from the runs so far, and lists the runs still needed.

use super::tables::ModelView;
use faultline_interview::alternatives::{Alternative, alternatives};
use faultline_interview::attempt::Attempt;
use faultline_interview::brief::Brief;
use faultline_interview::comparison::Comparison;
use faultline_interview::data_model::ModelReview;
use faultline_interview::deep_dive::DiveProgress;
use faultline_interview::exam::{Exam, Progress, admitted};
use faultline_interview::follow_up::{FollowUp, follow_ups_on};
use faultline_interview::grade::{Grade, Point};
use faultline_interview::names::Names;
use faultline_interview::phase::Phase;
use faultline_interview::question::Question;
use faultline_interview::review::Review;
use faultline_interview::verdict::Assessment;
use faultline_judge::work::{Results, Work};

/// The grading result to show in the current interview phase.
#[derive(Default)]
pub enum GradingState {
    #[default]
    Nothing,
    /// Grading is in progress: `done` of `all` requirements are judged, and `findings` can already be shown.
    Waiting {
        done: usize,
        all: usize,
        findings: Vec<Point>,
    },
    Failed(String),
    Checked(Exam),
    FollowUps(Vec<FollowUp>),
    /// The last design needs other durations, which are asked for before the verdict.
    LastNumbers,
    Verdict(Box<Assessment>, Comparison),
}

/// An interviewer's question that compares the candidate's design with an alternative.
pub struct Compared {
    pub alternative: Alternative,
    /// The results of the candidate's design and of the alternative, once they are complete and may be shown.
    pub exams: Option<(Exam, Exam)>,
}

#[derive(Default)]
pub struct Judging {
    pub judged: GradingState,
    pub compared: Vec<Compared>,
    /// The review of the design whose durations the interviewer asks for.
    pub numbers: Option<Review>,
    /// Whether that review waits for a run.
    pub awaits_numbers: bool,
    /// The deep dives that have begun. Only the last can be unfinished, and is `None` while its case runs.
    pub dives: Vec<Option<DiveProgress>>,
    pub model: Option<ModelView>,
    /// The results of the first design or of its repair, if it missed a requirement and can be repaired.
    pub to_repair: Option<Exam>,
    /// Whether the candidate waits for a run in the middle of their defence.
    pub is_running: bool,
    /// Whether all predictions, durations and deep dives are done.
    pub is_defended: bool,
    /// The title and node count of each part, shown while the candidate explains and defends the design.
    pub parts: Vec<(String, usize)>,
    /// The runs and searches still needed, most urgent first.
    pub pending: Vec<Work>,
}

impl Judging {
    /// Grades the interview from the available results. `is_checking` is whether the candidate asked for a
    /// check of the board.
    pub fn of(question: &Question, attempt: &Attempt, is_checking: bool, results: &Results) -> Judging {
        let mut judging = Judging::default();
        let (brief, first) = (Brief::new(question, None), attempt.first_drawing());
        let progress = |brief: &Brief, drawing| Progress::of(brief, drawing, results).unwrap_or_default();
        match attempt.phase {
            Phase::Draw | Phase::React if is_checking => {
                let (mut told, drawing) = (attempt.told(question), attempt.last_drawing());
                // Skip fault tolerance: breaking the design is the interviewer's next question.
                told.requirements.retain(|one| one.survives.is_none() || attempt.phase == Phase::React);
                judging.wait_for(vec![progress(&told, &drawing)], true, || {
                    Ok(GradingState::Checked(Review::of(&told, &drawing, &Default::default(), results)?.exam))
                });
            }
            // The interviewer runs the design while the candidate writes.
            Phase::Explain => judging.pending = progress(&brief, &first).pending,
            Phase::Defend if !attempt.is_at_board() => {
                judging.wait_for(vec![progress(&brief, &first)], false, || {
                    follow_ups_on(question, &Exam::of(&brief, &first, results)?, results)
                        .map(GradingState::FollowUps)
                });
                judging.defend(question, attempt, results);
            }
            Phase::Verdict => judging.conclude(question, attempt, results),
            _ => {}
        }
        if attempt.phase == Phase::Explain || matches!(judging.judged, GradingState::Verdict(..)) {
            judging.review_model(question, attempt, results);
        }
        if matches!(attempt.phase, Phase::Explain | Phase::Defend) {
            judging.parts = brief
                .scenario(attempt.repaired().unwrap_or(&first))
                .map(|run| Names::of(&run).parts().collect())
                .unwrap_or_default();
        }
        if judging.is_defended || matches!(judging.judged, GradingState::Verdict(..)) {
            judging.compare(&brief, attempt, results);
        }
        // The fixes for the verdict are searched while nothing else has to run.
        let is_thinking =
            attempt.phase == Phase::Explain || attempt.phase == Phase::Defend && !attempt.is_at_board();
        if is_thinking && judging.pending.is_empty() {
            judging.pending.extend(attempt.review(question, false, results).err());
        }
        judging
    }

    /// Plans the data model, and rates it once it has been submitted.
    fn review_model(&mut self, question: &Question, attempt: &Attempt, results: &Results) {
        let Some((task, answer)) = question.data_model.as_ref().zip(attempt.data_model()) else { return };
        let mut model = ModelView::new(task, ModelReview::of(task, answer, &attempt.first_drawing()));
        if attempt.is_handed_in || attempt.phase == Phase::Verdict {
            match attempt.model_skill(question, results) {
                Ok(skill) => model.skill = skill,
                Err(work) => self.pending.insert(0, work),
            }
        }
        self.model = Some(model);
    }

    /// Follows the defence after its predictions: the question for durations, and then the deep dives.
    fn defend(&mut self, question: &Question, attempt: &Attempt, results: &Results) {
        let GradingState::FollowUps(all) = &self.judged else { return };
        if all.iter().any(|one| !attempt.predictions.contains_key(&one.key)) {
            return;
        }
        let (brief, first) = attempt.submitted(question, false);
        if admitted(&brief, &first).is_ok() && self.ask_numbers(question, attempt, false, results) {
            return self.is_running = self.awaits_numbers;
        }
        if question.is_architecture_first() && attempt.may_repair() {
            let drawing = attempt.repaired().cloned().unwrap_or_else(|| attempt.with_named());
            match Exam::without_advice(&brief, &drawing, results) {
                Ok(exam) => {
                    let has_misses = exam.all().iter().any(|one| one.point.grade == Grade::Wrong);
                    self.to_repair = (has_misses || attempt.repaired().is_some()).then_some(exam);
                }
                Err(work) => {
                    self.pending.push(work);
                    return self.is_running = true;
                }
            }
        }
        for dive in &question.deep_dives {
            let progress = DiveProgress::of(question, dive, attempt, results)
                .map_err(|work| self.pending.push(work))
                .ok();
            // The case runs while the candidate writes their answer.
            if let Some(case) = dive.case.as_ref().filter(|_| attempt.answers_to(dive).is_none()) {
                self.pending.extend(case.run(question, &attempt.drawing_for(question, dive), results).err());
            }
            let is_done = progress.as_ref().is_some_and(|progress| progress.is_done);
            self.is_running = progress.is_none();
            self.dives.push(progress);
            if !is_done {
                return;
            }
        }
        self.is_defended = true;
    }

    /// Reviews a submitted design. Returns whether the interview has to wait, for runs or for durations.
    fn ask_numbers(
        &mut self,
        question: &Question,
        attempt: &Attempt,
        is_after_twist: bool,
        results: &Results,
    ) -> bool {
        let ((brief, drawing), named) =
            (attempt.submitted(question, is_after_twist), attempt.named(is_after_twist));
        match Review::of(&brief, &drawing, &named.durations, results) {
            Ok(review) => self.numbers = Some(review).filter(|review| !review.numbers.is_empty()),
            Err(work) => {
                self.pending.push(work);
                self.awaits_numbers = true;
            }
        }
        self.awaits_numbers || self.numbers.is_some() && !named.is_closed
    }

    fn conclude(&mut self, question: &Question, attempt: &Attempt, results: &Results) {
        let progress = |is_after_twist: bool| {
            let (brief, drawing) = attempt.submitted(question, is_after_twist);
            Progress::of(&brief, &drawing, results).unwrap_or_default()
        };
        let exams = Vec::from_iter(
            [progress(false)].into_iter().chain(attempt.twist(question).map(|_| progress(true))),
        );
        let named = attempt.named(true);
        let may_ask = exams.len() > 1 && attempt.cut_off_in.is_none() && !named.is_closed;
        if may_ask && exams[1].pending.is_empty() && self.ask_numbers(question, attempt, true, results) {
            // Before the first answer it is not known whether there is a question.
            if self.numbers.is_some() || !named.durations.is_empty() {
                return self.judged = GradingState::LastNumbers;
            }
        }
        // The grade of a miss can still change, so only what is met is shown early.
        let shows_misses = !question.is_architecture_first();
        self.wait_for(exams, true, || {
            let brief = Brief::new(question, None);
            if may_ask {
                let (brief, last) = attempt.submitted(question, true);
                Review::of(&brief, &last, &named.durations, results)?;
            }
            let comparison =
                Comparison::of(&brief, &attempt.with_named(), &attempt.review(question, false, results)?);
            Ok(GradingState::Verdict(Box::new(Assessment::of(question, attempt, results)?), comparison))
        });
        if let GradingState::Waiting { findings, .. } = &mut self.judged {
            findings.retain(|point| shows_misses || point.grade == Grade::Right);
        }
        if matches!(self.judged, GradingState::Verdict(..)) {
            self.dives = question
                .deep_dives
                .iter()
                .map(|dive| DiveProgress::of(question, dive, attempt, results).ok())
                .collect();
        }
    }

    /// Calls `judge` if all designs have been fully evaluated. Otherwise records the progress, optionally
    /// with the first design's results so far.
    fn wait_for(
        &mut self,
        exams: Vec<Progress>,
        shows_findings: bool,
        judge: impl FnOnce() -> Result<GradingState, Work>,
    ) {
        let done = exams.iter().map(|exam| exam.examined.len()).sum();
        self.pending = exams.iter().flat_map(|exam| exam.pending.iter().cloned()).collect();
        let all = done + self.pending.len();
        if self.pending.is_empty() {
            match judge() {
                Ok(judged) => return self.judged = judged,
                Err(work) => self.pending.push(work),
            }
        }
        let shown = exams.into_iter().take(usize::from(shows_findings)).flat_map(|exam| exam.examined);
        self.judged = GradingState::Waiting { done, all, findings: shown.map(|one| one.point).collect() };
    }

    /// Compares the design with its alternatives. Each runs after the candidate has answered, or with the
    /// verdict in a mock interview.
    fn compare(&mut self, brief: &Brief, attempt: &Attempt, results: &Results) {
        let own = attempt.with_named();
        for alternative in alternatives(brief, &own) {
            let is_due = attempt.phase == Phase::Verdict
                || !attempt.is_mock && attempt.reasons.contains_key(&alternative.key);
            let mut exams = None;
            if is_due {
                self.pending
                    .extend(Progress::of(brief, &alternative.drawing, results).unwrap_or_default().pending);
                exams = Exam::of(brief, &own, results)
                    .ok()
                    .zip(Exam::of(brief, &alternative.drawing, results).ok());
            }
            self.compared.push(Compared { alternative, exams });
        }
    }
}
