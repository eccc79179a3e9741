//! Derives each interview phase's results from the runs so far, and lists the runs still needed.

use faultline_interview::alternatives::{Alternative, alternatives};
use faultline_interview::brief::Brief;
use faultline_interview::exam::{Exam, Progress};
use faultline_interview::follow_up::{FollowUp, follow_ups};
use faultline_interview::grade::Point;
use faultline_interview::names::Names;
use faultline_interview::question::Question;
use faultline_interview::state::{InterviewState, Phase};
use faultline_interview::verdict::Assessment;
use faultline_interview::work::{Results, Work};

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
    Verdict(Box<Assessment>),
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
    /// The title and node count of each part, shown while the candidate explains and defends the design.
    pub parts: Vec<(String, usize)>,
    /// The runs and searches still needed, most urgent first.
    pub pending: Vec<Work>,
}

impl Judging {
    /// Grades the interview from the available results. `is_checking` is whether the candidate asked for a
    /// check of the board.
    pub fn of(
        question: &Question,
        sitting: &InterviewState,
        is_checking: bool,
        results: &Results,
    ) -> Judging {
        let mut judging = Judging::default();
        let (brief, first) = (Brief::new(question, None), sitting.first_drawing());
        let progress = |brief: &Brief, drawing| Progress::of(brief, drawing, results).unwrap_or_default();
        match sitting.phase {
            Phase::Draw | Phase::React if is_checking => {
                let (mut told, drawing) = (sitting.told(question), sitting.last_drawing());
                // Skip fault tolerance: breaking the design is the interviewer's next question.
                told.requirements.retain(|one| one.survives.is_none() || sitting.phase == Phase::React);
                judging.wait_for(vec![progress(&told, &drawing)], true, || {
                    Exam::of(&told, &drawing, results).map(GradingState::Checked)
                });
            }
            // The interviewer runs the design while the candidate writes.
            Phase::Explain => judging.pending = progress(&brief, &first).pending,
            Phase::Defend => judging.wait_for(vec![progress(&brief, &first)], false, || {
                follow_ups(&Exam::of(&brief, &first, results)?, results).map(GradingState::FollowUps)
            }),
            Phase::Verdict => {
                let last = sitting.last_drawing();
                let changed =
                    sitting.twist(question).map(|twist| progress(&Brief::new(question, Some(twist)), &last));
                let exams = [progress(&brief, &first)].into_iter().chain(changed).collect();
                judging.wait_for(exams, true, || {
                    Assessment::of(question, sitting, results)
                        .map(|verdict| GradingState::Verdict(Box::new(verdict)))
                });
            }
            _ => {}
        }
        if matches!(sitting.phase, Phase::Explain | Phase::Defend) {
            judging.parts =
                brief.scenario(&first).map(|run| Names::of(&run).parts().collect()).unwrap_or_default();
        }
        if matches!(judging.judged, GradingState::FollowUps(_) | GradingState::Verdict(_)) {
            judging.compare(&brief, sitting, results);
        }
        judging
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
    fn compare(&mut self, brief: &Brief, sitting: &InterviewState, results: &Results) {
        let own = sitting.first_drawing();
        for alternative in alternatives(brief, &own) {
            let is_due = sitting.phase == Phase::Verdict
                || !sitting.is_mock && sitting.reasons.contains_key(&alternative.key);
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
