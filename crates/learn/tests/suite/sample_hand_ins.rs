//! Hand-ins that were made by really running their tasks.

use faultline_content::presets;
use faultline_engine::{SimDuration, SimTime};
use faultline_learn::hand_in::{HandIn, TaskRun};
use faultline_learn::lesson::Lesson;
use faultline_learn::prediction::Predicted;
use faultline_learn::trial::Trial;
use faultline_report::run_report::hash_digits;
use std::collections::BTreeMap;

pub const LESSON: &str = r##"+++
title = "A crash"
about = "What does a crash cost?"
+++
```predict
question = "Does anything fail?"
choices = [{ text = "Yes", when = "[Sharded SQL].operations.failed > 0" }, { text = "No" }]
right = "Nothing is broken yet."
wrong = "Nothing is broken yet."
```
```figure
id = "run"
scenario = "video-views"
changes = { duration_ms = 1500, "workload.rate_per_s" = 100 }
faults = ["crash"]
assumes = "All is well."
```
```task
goal = "Let something fail."
reached = "[Sharded SQL].operations.ok < [Sharded SQL].operations.invoked - 10"
solution.faults = [{ at_ms = 200, do = { crash = { nodes = { nodes = ["mysql-1-1"] } } } }]
```
"##;

pub fn lesson() -> Lesson {
    Lesson::parse(LESSON).unwrap_or_else(|mistakes| panic!("{mistakes:#?}"))
}

/// Returns the submission that the page would export for a student who crashes the primary after `crash_ms`.
pub fn hand_in(student: &str, crash_ms: u64) -> HandIn {
    let lesson = lesson();
    let mut hand_in = HandIn::new("a-crash", &lesson, student);
    hand_in.predictions.insert("prediction-1".to_string(), Predicted::Choice(2));
    let task = lesson.tasks().next().expect("there is one");
    let mut commands = task.solution.commands();
    commands[0].at = SimTime::ZERO + SimDuration::from_ms(crash_ms);
    let scenario = presets::find("video-views").expect("it is bundled").scenario().expect("valid");
    let figure = &lesson.figures().next().expect("there is one").figure;
    let changes = BTreeMap::new();
    let trial = Trial::new(figure, &scenario, Some(hand_in.seed), &changes, commands.clone());
    let at = SimTime::from_ms(900);
    let trace_hash = hash_digits(trial.expect("it can be run").outcome(Some(at)).trace_hash);
    hand_in.tasks.insert(task.id.clone(), TaskRun { changes, commands, steps: None, at, trace_hash });
    hand_in
}

/// Serialises a submission as another simulator version would have saved it.
pub fn made_with(behaviour: u16, hand_in: &HandIn) -> String {
    HandIn { behaviour, ..hand_in.clone() }.to_text().expect("it is small")
}
