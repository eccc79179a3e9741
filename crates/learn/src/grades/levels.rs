//! Grades the levels of a plan's submission. Each is one task, which is solved if the student's design wins when it is run again.

use super::catalog::Catalog;
use super::notes::Note;
use super::sheet::Sheet;
use crate::grading::{Given, Part, PartKind};
use crate::hand_in::printable;
use crate::plan::level_id;
use faultline_campaign::attempt::{Attempt, Refusal, Scope, Standing};
use faultline_campaign::stage::Stage;
use faultline_judge::Verdict;
use faultline_judge::rules::design_in;
use faultline_judge::work::Results;
use faultline_session::link::ShareLink;

pub(super) fn add(sheet: &mut Sheet, name: &str, design: Option<&String>, catalog: &Catalog) {
    let stage = match catalog.stage(name) {
        Ok(stage) => stage,
        Err(why) => {
            sheet.lacks_lesson = true;
            return sheet.set_problem(Some(Note::english(why)));
        }
    };
    let (id, judged) = (level_id(name), design.map(|design| judge(&stage, design)));
    let verdict = judged.as_ref().and_then(|judged| judged.as_ref().ok()?.0.verdict);
    if verdict == Some(Verdict::Undecided) {
        sheet.is_proven = false;
        sheet.add_notes([Note::english(format!(
            "{id} is undecided, and has earned nothing; look at the design yourself"
        ))]);
    } else if judged.is_some() && verdict != Some(Verdict::Kept) {
        // The page submits only designs that have won.
        sheet.add_notes([Note::english(format!(
            "the design for {id} does not win; has the level changed since it was played?"
        ))]);
    }
    let said = |judged: &Result<(Standing, _), Refusal>| match judged {
        Ok((standing, _)) => {
            let goals = standing
                .goals
                .iter()
                .chain(standing.earlier.iter().map(|own| &own.goal).filter(|own| !own.is_met));
            Vec::from_iter(goals.map(|goal| format!("{}: {}", goal.label, goal.found(", ")))).join("; ")
        }
        Err(why) => why.to_string(),
    };
    sheet.parts.push(Part {
        id,
        kind: PartKind::Task,
        asked: stage.level().title.clone(),
        weight: 1.0,
        is_right: Some(verdict == Some(Verdict::Kept)),
        answer: judged.as_ref().map(|judged| Given::Text(printable(&said(judged)))),
        expected: None,
        unit: String::new(),
        link: judged.and_then(|judged| judged.ok()?.1),
    });
}

/// Returns a design's verdict, and the link to its run.
fn judge(stage: &Stage, design: &str) -> Result<(Standing, Option<String>), Refusal> {
    let attempt = Attempt::new(stage, &design_in(design)?, Scope::Win)?;
    let scenario = attempt.runs()[0].clone();
    let link = ShareLink { seed: scenario.seed, scenario, commands: Vec::new(), trace_hash: None, at: None };
    Ok((attempt.settle(&mut Results::default())?, link.encode().ok().map(|link| format!("#{link}"))))
}
