//! Validates the hints and the deep dives of a question's file.

use super::Checker;
use crate::brief::Brief;
use crate::exam::Exam;
use crate::grade::Grade;
use crate::question::{Case, DiveOption, Question, Requirement};
use faultline_judge::rules::merged;
use faultline_judge::work::Results;
use faultline_report::sentence::say;

const DIVES_MAX: usize = 5;
const HINTS_MAX: usize = 20;
const FAULTS_MAX: usize = 8;

impl Checker<'_> {
    pub(super) fn hints_and_dives(&mut self) {
        let Question { hints, deep_dives, data_model, .. } = self.question;
        self.found.extend(self.file.count("hints", hints.len(), 0, HINTS_MAX).err());
        for (at, hint) in hints.iter().enumerate().take(HINTS_MAX) {
            let field = format!("hints[{at}].with");
            self.found.extend(self.file.count(&field, hint.with.len(), 1, HINTS_MAX).err());
            hint.with.iter().take(HINTS_MAX).for_each(|kind| self.kind(&field, kind));
        }
        self.found.extend(self.file.count("deep_dives", deep_dives.len(), 0, DIVES_MAX).err());
        for (at, dive) in deep_dives.iter().enumerate().take(DIVES_MAX) {
            let field = format!("deep_dives[{at}]");
            self.found.extend(self.file.name(&format!("{field}.name"), &dive.name).err());
            let is_first = deep_dives[..at].iter().all(|other| other.name != dive.name);
            self.must(is_first, &field, "needs a `name` of its own");
            self.must(!dive.title.is_empty() && !dive.ask.is_empty(), &field, "needs `title` and `ask`");
            for (level, points) in [("mid", &dive.mid), ("senior", &dive.senior), ("staff", &dive.staff)] {
                self.found.extend(self.file.count(&format!("{field}.{level}"), points.len(), 1, 5).err());
            }
            if let Some(case) = &dive.case {
                self.case(&format!("{field}.case"), case);
            }
            if let Some(decision) = &dive.decision {
                self.dive_decision(&format!("{field}.decision.options"), &decision.options);
            }
        }
        if let Some(task) = data_model {
            self.data_model(task);
        }
    }

    fn dive_decision(&mut self, field: &str, options: &[DiveOption]) {
        self.found.extend(self.file.count(field, options.len(), 3, 6).err());
        let sound = options.iter().filter(|option| option.sound).count();
        self.must(
            sound > 0 && 2 * sound <= options.len(),
            field,
            "needs a `sound` option, and at most half may be",
        );
        let is_first = |at: usize| options[..at].iter().all(|other| other.name != options[at].name);
        self.must((0..options.len().min(6)).all(is_first), field, "needs a different `name` for each option");
    }

    fn case(&mut self, field: &str, case: &Case) {
        let known = self.found.len();
        self.found
            .extend(self.file.count(&format!("{field}.requirements"), case.requirements.len(), 1, 3).err());
        self.found
            .extend(self.file.count(&format!("{field}.faults"), case.faults.len(), 0, FAULTS_MAX).err());
        let is_one_sided = case.solution.is_some() != case.fails.is_some();
        let problem =
            "needs either `solution`, if the strong design does not cope with it, or `fails`, if it does";
        self.must(is_one_sided, field, problem);
        case.only_with.iter().for_each(|kind| self.kind(field, kind));
        case.set.keys().for_each(|name| self.requirement(field, name, |one| one.value.is_some()));
        if self.found.len() > known {
            return;
        }
        case.requirements.iter().for_each(|one| self.form(field, one));
        self.must(
            case.requirements.iter().all(Requirement::is_judged),
            field,
            "can have only requirements that are judged",
        );
        let (brief, strong) = (case.brief(self.question), &self.question.candidates.strong);
        for text in [&case.says, &case.held, &case.broke] {
            self.usable(field, say(text, &brief.facts()));
        }
        if let Some(error) = brief.scenario(strong).ok().and_then(|_| brief.invalid_fault(strong)) {
            self.wrong(&format!("{field}.faults"), format!("cannot be used on the strong design: {error}"));
        }
        self.world(field, brief, strong);
    }

    /// Checks that each case tells two designs apart, and that its solution meets the question's requirements too.
    pub(super) fn cases(&mut self, results: &mut Results) {
        let (question, strong) = (self.question, &self.question.candidates.strong);
        let dives = &question.deep_dives;
        for (at, case) in dives.iter().enumerate().filter_map(|(at, dive)| Some((at, dive.case.as_ref()?))) {
            let (field, brief) = (format!("deep_dives[{at}].case"), case.brief(question));
            let [copes, fails] = [&case.solution, &case.fails]
                .map(|patch| patch.as_ref().map_or(strong.clone(), |patch| merged(strong, patch)));
            self.graded(&field, &brief, &copes, Grade::Right, results);
            self.graded(
                &format!("{field}.solution"),
                &Brief::new(question, None),
                &copes,
                Grade::Right,
                results,
            );
            let exam = results.settle(|results| Exam::of(&brief, &fails, results));
            if self.usable(&format!("{field}.fails"), exam.0.as_ref()).is_some() {
                self.must(exam.grade() != Grade::Right, &field, "tells no designs apart: both cope with it");
            }
        }
    }
}
