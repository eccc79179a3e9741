//! `faultline script`, and puzzles by hand in hand-ins.

use crate::checkout::root;
use crate::command_line::{Scratch, error, faultline, json_of, out, refused};
use faultline_engine::SimTime;
use faultline_learn::grades::catalog::Catalog;
use faultline_learn::hand_in::{HandIn, TaskRun};
use faultline_learn::lessons;
use faultline_learn::trial::Trial;
use faultline_report::run_report::hash_digits;
use faultline_scenario::script::Step;
use serde_json::json;

fn released() -> String {
    root().join("tests/released/3/script.json").display().to_string()
}

#[test]
fn a_kept_script_gets_its_answers_also_from_the_address_of_its_page() {
    let played = json_of(&["script", &released(), "--json"]);
    let cluster = &played["clusters"][0];
    assert_eq!((&cluster["answers"][5], &cluster["answers"][7]), (&json!({"value": 10}), &json!({})));
    assert_eq!((&cluster["final"], &played["unmet"]), (&json!([["price", 14]]), &json!([])));
    let report = json_of(&["run", &released(), "--json"]);
    let address =
        report["address"].as_str().expect("it fits a link").replace('#', "https://example.org/#/by-hand/");
    assert_eq!(json_of(&["script", &address, "--json"]), played);
}

#[test]
fn each_step_is_printed_with_its_answer_and_with_every_copy() {
    let text = out(&faultline(&["script", &released()]));
    let step = text.split("\n\n").find(|step| step.starts_with("  5 ")).expect("step 5 is there");
    for part in [
        "bob: read price  →  10 (stale)",
        "db-ring-1  price = 12",
        "db-ring-3  price = 10",
        "held: the 12 from db-ring-1 to db-ring-3",
    ] {
        assert!(step.contains(part), "{part} is not in\n{step}");
    }
}

#[test]
fn the_exit_code_tells_an_unexpected_answer_from_a_file_without_a_script() {
    let scratch = Scratch::new("scripts");
    let text = std::fs::read_to_string(released()).expect("it is there").replace("\"r\": 1", "\"r\": 2");
    let output = faultline(&["script", &scratch.file("quorum.json", text)]);
    assert_eq!(output.status.code(), Some(1));
    assert!(
        error(&output).contains(r#"Ring: step 5 expects {"stale":true,"value":10}"#),
        "{}",
        error(&output)
    );
    refused(&["script", "split-brain"], &["has no `script`"]);
}

#[test]
fn a_puzzle_is_graded_by_its_steps_and_a_step_that_was_not_offered_is_refused() {
    let name = "consistency-models";
    let lesson = lessons::find(name).expect("it is bundled").lesson().expect("it can be read");
    let task = lesson.tasks().next().expect("it has a puzzle");
    let figure = &lesson.figure(&task.figure).expect("it has its figure").figure;
    let base = figure.base(|_| Err("it has a design".to_string())).expect("it is valid");
    let grade = |run_with: &[Step], handed_in: &[Step]| {
        let trial = Trial::new(figure, &base, None, &Default::default(), Vec::new())
            .and_then(|trial| trial.with_steps(figure, Some(run_with)));
        let at = SimTime::from_ms(500);
        let trace_hash = hash_digits(trial.expect("it is offered").outcome(Some(at)).trace_hash);
        let mut hand_in = HandIn::new(name, &lesson, "Ada Lovelace");
        let run = TaskRun {
            changes: Default::default(),
            commands: Vec::new(),
            steps: Some(handed_in.to_vec()),
            at,
            trace_hash,
        };
        hand_in.tasks.insert(task.id.clone(), run);
        let hand_in = HandIn::parse(&hand_in.to_text().expect("it can be written")).expect("it can be read");
        let catalog = Catalog::new(Vec::new());
        let marked = catalog.grade(&hand_in).map_err(|refusal| refusal.to_string())?;
        Ok::<_, String>(
            marked.grade.parts.iter().find(|part| part.id == task.id).and_then(|part| part.is_right),
        )
    };
    let solution = task.solution.steps.as_deref().expect("it is solved by hand");
    assert_eq!(grade(solution, solution), Ok(Some(true)));
    assert_eq!(grade(&[], &[]), Ok(Some(false)));
    let forged: Vec<Step> = serde_json::from_value(json!([["bob", "delete", "price"]])).expect("a step");
    assert!(grade(solution, &forged).is_err_and(|why| why.contains("does not offer this step")));
}
