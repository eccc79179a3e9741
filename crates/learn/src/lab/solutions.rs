//! The programs by which an author verifies a lab. They have a file of their own, so that they stay off the site.

use super::{LabFile, Step};
use crate::fields::Fields;
use crate::mistake::{Mistake, Problem};
use faultline_lab_model::Lab;
use faultline_scenario::document::Step::{Entry, Field};
use serde::Deserialize;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Solutions {
    right: Vec<Program>,
    #[serde(default)]
    wrong: Vec<Program>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Program {
    name: String,
    steps: Option<Vec<String>>,
    program: Option<String>,
    /// Pairs of a text and its replacement: in the starting program for a right one, and in the step's first right program for
    /// a wrong one.
    #[serde(default)]
    replace: Vec<(String, String)>,
}

/// A check with the verdict that it has to give.
#[derive(Clone, Debug)]
pub struct Expectation {
    pub step: String,
    pub name: String,
    pub check: Lab,
    pub holds: bool,
}

/// Returns, for each step, the checks of its starting program, of its right programs, and of its wrong ones.
pub fn expectations(lab: &LabFile, solutions: &str) -> Result<Vec<Expectation>, Mistake> {
    let fields = Fields::parse(solutions, 1)?;
    let Solutions { right, wrong } = fields.read()?;
    let listed = [("right", &right), ("wrong", &wrong)].into_iter().flat_map(|(list, programs)| {
        let fields = &fields;
        programs
            .iter()
            .enumerate()
            .map(move |(place, one)| (list == "right", one, fields.line(&[Field(list.into()), Entry(place)])))
    });
    let (listed, mut all) = (Vec::from_iter(listed), Vec::new());
    let ids = Vec::from_iter(lab.steps.iter().map(|step| step.id.clone()));
    for (_, one, line) in &listed {
        if let Some(id) = one.steps.iter().flatten().find(|id| !ids.contains(id)) {
            return Err(Problem::unknown("step", id, ids).at(*line));
        }
    }
    for Step { id, check: start, .. } in &lab.steps {
        let mut expect = |name: &str, check, holds| {
            all.push(Expectation { step: id.clone(), name: name.into(), check, holds })
        };
        expect("the starting program", start.clone(), false);
        let mut solution: Option<Lab> = None;
        for (holds, one, line) in
            listed.iter().filter(|(_, one, _)| one.steps.as_ref().is_none_or(|ids| ids.contains(id)))
        {
            let base = solution.as_ref().filter(|_| !holds).unwrap_or(start);
            let check = one.check(base).map_err(|why| Problem::Fields(why).at(*line))?;
            solution = solution.or(holds.then(|| check.clone()));
            expect(&one.name, check, *holds);
        }
        if solution.is_none() {
            return Err(Problem::Fields(format!("step `{id}` needs a [[right]] program")).at(1));
        }
    }
    Ok(all)
}

impl Program {
    fn check(&self, base: &Lab) -> Result<Lab, String> {
        let mut source = self.program.as_ref().unwrap_or(&base.source).clone();
        for (old, new) in &self.replace {
            match source.matches(old.as_str()).count() {
                1 => source = source.replace(old, new),
                count => {
                    return Err(format!(
                        "`{old}` must occur once in the program that is changed, not {count} times"
                    ));
                }
            }
        }
        base.with_source(&source)
    }
}
