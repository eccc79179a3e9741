//! `faultline interview model`: prints the task for a data model, or judges an answer to it.

use super::error::CommandError;
use super::output::print_json;
use super::{input, interview_try, print, questions};
use clap::Args;
use faultline_interview::data_model::{ModelAnswer, ModelReview, ModelTask, stores_in};
use faultline_interview::grade::Grade;
use faultline_judge::work::Results;
use faultline_scenario::error::UnknownName;
use serde_json::json;
use std::fmt::Write;
use std::path::PathBuf;

#[derive(Args)]
pub struct ModelOptions {
    #[arg(value_name = "NAME|FILE")]
    file: PathBuf,
    /// A file with tables, and each request's statements under a line `-- request: NAME`. Without it, prints one to fill in.
    #[arg(value_name = "MODEL.sql")]
    model: Option<PathBuf>,
    /// The design whose store gets the tables. Without it, the model answer's counts.
    #[arg(long, value_name = "FILE", requires = "model")]
    design: Option<PathBuf>,
    /// The key of that store, if the design has several.
    #[arg(long, value_name = "KEY", requires = "model")]
    store: Option<String>,
    /// Prints one JSON object in place of text.
    #[arg(long)]
    json: bool,
}

impl ModelOptions {
    /// Prints the task or the rating, and returns whether the model is sound.
    pub fn run(&self) -> Result<bool, CommandError> {
        let file = questions::read(&self.file)?;
        let task =
            file.data_model.as_ref().ok_or_else(|| CommandError::NoDataModel { path: self.file.clone() })?;
        let Some(model) = &self.model else {
            let text = to_fill_in(task);
            return if self.json { print_json(&json!({"sql": text})) } else { print(&text) }.map(|()| true);
        };
        let drawing =
            self.design.as_deref().map_or(Ok(file.candidates.strong.clone()), interview_try::drawing)?;
        let mut answer = ModelAnswer::from_sql(&input::text(model, "data model")?);
        answer.store.clone_from(&self.store);
        let stores = Vec::from_iter(stores_in(&drawing).into_iter().map(|(key, _)| key));
        let requests = Vec::from_iter(task.requests.iter().map(|request| request.name.clone()));
        for (what, given, known) in [
            ("store", Vec::from_iter(&self.store), stores),
            ("request", answer.statements.keys().collect(), requests),
        ] {
            if let Some(name) = given.into_iter().find(|name| !known.contains(name)) {
                return Err(CommandError::NotInModel {
                    unknown: Box::new(UnknownName::new(what, name, known)),
                });
            }
        }
        let (review, mut results) = (ModelReview::of(task, &answer, &drawing), Results::default());
        let skill = results.settle(|results| review.skill(&file.name, task, results));
        if self.json {
            let mistakes = results.settle(|results| review.mistakes(task, results));
            let mistakes = Vec::from_iter(mistakes.into_iter().map(|(mistake, _)| mistake));
            print_json(
                &json!({"grade": skill.grade, "said": skill.said, "mistakes": mistakes, "points": skill.points}),
            )?;
        } else {
            let mut text = format!("{}\n", skill.said);
            for point in &skill.points {
                let _ = writeln!(text, "{:<12}{}\n{:<12}{}", point.grade.word(), point.title, "", point.said);
            }
            print(&text)?;
        }
        Ok(skill.grade == Some(Grade::Right))
    }
}

/// Returns the facts and the requirements as comments, the tables without keys, and a place for each request.
fn to_fill_in(task: &ModelTask) -> String {
    let mut text = String::from("/*\n");
    for line in task.described_facts().into_iter().chain(task.requirements()) {
        let _ = writeln!(text, "{line}");
    }
    let _ = write!(text, "*/\n\n{}", task.starter());
    for (request, columns) in task.described_requests() {
        let frequency = if request.frequent { "Frequent" } else { "Rare" };
        let _ = writeln!(text, "\n-- request: {}\n-- {frequency}. {} {columns}", request.name, request.ask);
    }
    text
}
