//! `faultline exercise`: generated exam exercises.

use super::error::CommandError;
use super::listing::ListOptions;
use super::output::{print, print_json};
use clap::{Args, Subcommand};
use faultline_exercise::answer::Input;
use faultline_exercise::{Exercise, Field, KINDS, Kind, Level};
use faultline_learn::lessons;
use faultline_learn::practice::Draw;
use faultline_scenario::error::UnknownName;
use serde_json::{Value, json};
use std::process::ExitCode;

#[derive(Subcommand)]
pub enum ExerciseCommand {
    /// Lists the kinds of exercises. One that ends in -v2 succeeds the kind before it, and gives part marks.
    List(ListOptions),
    /// Prints one exercise, with its answer and a worked explanation.
    Show(ShowOptions),
}

#[derive(Args)]
#[command(
    after_help = "The same kind, level and seed always give the same exercise, also on the page: #/exercise/KIND/LEVEL/SEED"
)]
pub struct ShowOptions {
    /// A name from `list`.
    kind: String,
    /// The seed that chooses the exercise's numbers.
    #[arg(long, value_name = "N", default_value_t = 1, allow_negative_numbers = true)]
    seed: u64,
    /// The difficulty: 1 is easy, 2 is as in an exam, 3 is hard.
    #[arg(long, value_name = "N", default_value_t = 2, allow_negative_numbers = true, value_parser = clap::value_parser!(u8).range(1..=3))]
    level: u8,
    /// Leaves out the answer and the explanation.
    #[arg(long, conflicts_with = "json")]
    no_answer: bool,
    /// Prints one JSON object with `question`, `answer`, `explanation` and the case as data.
    #[arg(long)]
    json: bool,
}

pub fn carry_out(command: &ExerciseCommand) -> Result<ExitCode, CommandError> {
    match command {
        ExerciseCommand::List(options) => {
            options.print(&Vec::from_iter(KINDS.iter().map(entry)), "title", "rule")
        }
        ExerciseCommand::Show(options) => show(options).map(|()| ExitCode::SUCCESS),
    }
}

fn entry(kind: &Kind) -> Value {
    let lesson = lessons::find(kind.lesson).and_then(|bundled| bundled.lesson().ok());
    json!({
        "name": kind.name, "title": (kind.title)(),
    "chapter": lesson.map(|lesson| lesson.chapter), "lesson": kind.lesson,
        "minutes": kind.minutes, "levels": Level::ALL, "rule": (kind.rule)(),
    "successor": kind.successor().map(|successor| successor.name),
    })
}

fn show(options: &ShowOptions) -> Result<(), CommandError> {
    let kind = Kind::find(&options.kind).ok_or_else(|| {
        let names = KINDS.iter().map(|kind| kind.name.to_string()).collect();
        CommandError::NoSuchLesson { unknown: Box::new(UnknownName::new("exercise", &options.kind, names)) }
    })?;
    let level = Level::try_from(options.level).expect("clap has checked the range");
    let draw = Draw { kind, level, seed: options.seed };
    let exercise = draw.exercise();
    if options.json {
        return print_json(&as_json(draw, &exercise));
    }
    print(&as_text(draw, &exercise, !options.no_answer))
}

pub fn as_text(draw: Draw, exercise: &Exercise, has_answer: bool) -> String {
    let mut text = format!(
        "{} (level {}, seed {})\n\n{}\n",
        (draw.kind.title)(),
        u8::from(draw.level),
        draw.seed,
        question(exercise)
    );
    if has_answer {
        let answers: String = exercise
            .fields
            .iter()
            .map(|field| labelled(field, &field.describe(&field.solution())) + "\n")
            .collect();
        text += &format!("\nAnswer\n{answers}\nExplanation\n{}\n", exercise.explanation.join("\n"));
    }
    text
}

/// Formats an exercise for solving: the question, its diagram as text, and the answer fields.
fn question(exercise: &Exercise) -> String {
    let picture = exercise.diagram.iter().flat_map(|diagram| &diagram.text).map(|line| format!("  {line}"));
    let field = |field: &Field| {
        let labels = |options: &[faultline_exercise::answer::Choice]| {
            Vec::from_iter(options.iter().map(|option| option.label.as_str())).join(" | ")
        };
        let blank = match &field.input {
            Input::One { options, .. } => format!("one of {}", labels(options)),
            Input::Many { options, .. } => format!("any of {}", labels(options)),
            Input::Witness(witness) => format!("from {}", labels(&witness.options)),
            Input::Number { unit, .. } => format!("____ {unit}"),
            Input::Vector { right } => format!("[{}]", vec!["_"; right.len()].join(", ")),
        };
        labelled(field, blank.trim_end())
    };
    let parts =
        [vec![exercise.question.clone()], picture.collect(), exercise.fields.iter().map(field).collect()];
    let parts = parts.iter().filter(|lines| !lines.is_empty()).map(|lines| lines.join("\n"));
    Vec::from_iter(parts).join("\n\n")
}

fn labelled(field: &Field, text: &str) -> String {
    match field.label.as_str() {
        "" => format!("  {text}"),
        label if label.ends_with(['?', ':', '.']) => format!("  {label} {text}"),
        label => format!("  {label}: {text}"),
    }
}

pub fn as_json(draw: Draw, exercise: &Exercise) -> Value {
    let field = |field: &Field| {
        let mut json = json!({"id": field.id, "label": field.label});
        json["input"] = match &field.input {
            Input::One { options, .. } | Input::Many { options, .. } => {
                json["options"] =
                    options.iter().map(|option| json!({"id": option.id, "label": option.label})).collect();
                if matches!(field.input, Input::One { .. }) { "one" } else { "many" }
            }
            Input::Number { unit, tolerance, .. } => {
                (json["unit"], json["tolerance"]) = (json!(unit), json!(tolerance));
                "number"
            }
            Input::Vector { .. } => "vector",
            Input::Witness(witness) => {
                json["options"] = witness
                    .options
                    .iter()
                    .map(|option| json!({"id": option.id, "label": option.label}))
                    .collect();
                "witness"
            }
        }
        .into();
        json
    };
    json!({
        "kind": draw.kind.name, "level": draw.level, "seed": draw.seed, "title": (draw.kind.title)(),
        "question": question(exercise),
        "case": exercise.case,
        "fields": exercise.fields.iter().map(field).collect::<Value>(),
        "answer": exercise.fields.iter().map(|field| (&field.id, field.solution_json())).collect::<Value>(),
        "explanation": exercise.explanation.join("\n"),
        "run": exercise.run,
    })
}
