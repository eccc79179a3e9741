//! Grades the labs of a plan's submission. Each step is a task, which is solved if the student's program holds.
//!
//! This crate has no interpreter. So a sheet lists the checks that are still to run, and counts as not graded until its owner
//! has entered all their results.

use super::catalog::Catalog;
use super::notes::Note;
use super::sheet::{Fingerprints, Sheet};
use crate::grading::{Given, Part, PartKind};
use crate::hand_in::{printable, seed_of};
use crate::lab::{Programs, link_to};
use crate::plan::lab_id;
use faultline_lab_model::{Lab, Report, Verdict};

const NOT_RUN: &str = "the programs of its labs have not been run";
/// A program that has grown by fewer bytes may equal another student's by chance.
const OWN_BYTES_MIN: usize = 400;

pub(super) fn add(
    sheet: &mut Sheet,
    fingerprints: &mut Fingerprints,
    name: &str,
    programs: &Programs,
    catalog: &Catalog,
) {
    let lab = match catalog.lab(name, programs) {
        Some(Ok(lab)) => lab,
        Some(Err(mistake)) => {
            return sheet.set_problem(Some(Note::english(format_args!("lab {name}: {mistake}"))));
        }
        None => {
            sheet.lacks_lesson = true;
            return sheet.set_problem(Some(Note::english(format_args!("its lab `{name}` is not known"))));
        }
    };
    if let Some(step) = lab.unknown(programs).next() {
        sheet.is_proven = false;
        sheet.add_notes([Note::english(format_args!(
            "lab {name} has no step `{step:.60}`, for which there is a program; add the version that has it"
        ))]);
    }
    for step in &lab.steps {
        let id = format!("{}/{}", lab_id(name), step.id);
        let source = programs.get(&step.program).filter(|own| **own != step.check.source);
        let mut answer = None;
        match source.map(|source| step.check.with_source(source)) {
            Some(Ok(check)) => fingerprints.lab_checks.push((id.clone(), check)),
            Some(Err(why)) => answer = Some(Given::Text(why)),
            None => {}
        }
        let own = source.filter(|source| source.len() >= step.check.source.len() + OWN_BYTES_MIN);
        fingerprints.written.extend(own.map(|source| seed_of(source)));
        sheet.parts.push(Part {
            id,
            kind: PartKind::Task,
            asked: format!("{}: {}", lab.title, step.title),
            weight: step.weight,
            is_right: Some(false),
            answer,
            expected: None,
            unit: String::new(),
            link: source.and_then(|source| link_to(name, &step.id, source).ok()),
        });
    }
}

impl Sheet {
    pub(super) fn waiting_for_labs(mut self) -> Sheet {
        if self.is_graded() && self.next_lab_check().is_some() {
            self.set_problem(Some(Note::english(NOT_RUN)));
        }
        self
    }

    /// Returns a check that has to be run before the sheet is graded.
    pub fn next_lab_check(&self) -> Option<&Lab> {
        self.fingerprints.as_ref()?.lab_checks.first().map(|(_, check)| check)
    }

    /// Enters the result of [`Sheet::next_lab_check`].
    pub fn enter_lab_result(&mut self, report: &Report) {
        let Some(fingerprints) =
            self.fingerprints.as_mut().filter(|fingerprints| !fingerprints.lab_checks.is_empty())
        else {
            return;
        };
        let (id, _) = fingerprints.lab_checks.remove(0);
        if let Some(part) = self.parts.iter_mut().find(|part| part.id == id) {
            part.is_right = Some(report.verdict == Verdict::Held);
            part.answer = Some(Given::Text(printable(&report.sentence)));
        }
        let was_last = fingerprints.lab_checks.is_empty();
        if report.verdict == Verdict::Undecided {
            self.is_proven = false;
            let note = format!("{id} is undecided, and has earned nothing; look at the program yourself");
            self.add_notes([Note::english(note)]);
        }
        if was_last {
            self.set_problem(None);
            self.total_sections();
        }
    }
}
