//! `faultline interview try`: grades a design against a question.

use super::error::CommandError;
use super::output::print_json;
use super::{input, print, questions, sweep};
use clap::Args;
use faultline_interview::brief::{Brief, drawing_in};
use faultline_interview::comparison::Comparison;
use faultline_interview::durations::Durations;
use faultline_interview::exam::{Examined, Progress};
use faultline_interview::grade::Grade;
use faultline_interview::question::Question;
use faultline_interview::review::Review;
use faultline_judge::rules::design_in;
use faultline_judge::rules::merged;
use faultline_judge::work::Results;
use faultline_markup::{Align, columns};
use faultline_scenario::document::parse_tree;
use faultline_scenario::error::UnknownName;
use serde_json::{Value, json};
use std::fmt::Write;
use std::path::{Path, PathBuf};

#[derive(Args)]
pub struct TryOptions {
    #[arg(value_name = "NAME|FILE")]
    file: PathBuf,
    /// A file with a design, or a scenario file with one.
    design: PathBuf,
    /// Uses the requirements that apply after this twist.
    #[arg(long, value_name = "NAME")]
    twist: Option<String>,
    /// Runs the case of this deep dive, in place of the requirements.
    #[arg(long, value_name = "NAME", conflicts_with = "twist")]
    dive: Option<String>,
    /// An option of one of the question's choices, such as its shard key. Without it, the strong candidate's counts.
    #[arg(long = "choice", value_name = "CHOICE=OPTION", value_parser = choice)]
    choices: Vec<(String, String)>,
    /// Only grades, which is faster. It does not look for the fixes that a miss needs.
    #[arg(long)]
    no_fixes: bool,
    /// Prints one JSON object in place of text.
    #[arg(long)]
    json: bool,
}

fn choice(written: &str) -> Result<(String, String), &'static str> {
    let (choice, option) = written.split_once('=').ok_or("write it as CHOICE=OPTION, such as key=order")?;
    Ok((choice.to_string(), option.to_string()))
}

/// Returns a question's requirements: as they are, after a twist, or in the case of a deep dive.
pub fn brief_of<'f>(
    file: &'f Question,
    twist: Option<&str>,
    dive: Option<&str>,
) -> Result<Brief<'f>, UnknownName> {
    if let Some(name) = dive {
        let cases = || file.deep_dives.iter().filter_map(|dive| Some((&dive.name, dive.case.as_ref()?)));
        let unknown = || {
            UnknownName::new("deep dive with a case", name, cases().map(|(name, _)| name.clone()).collect())
        };
        return cases().find(|(own, _)| *own == name).map(|(_, case)| case.brief(file)).ok_or_else(unknown);
    }
    let named = |name: &str| {
        let unknown =
            || UnknownName::new("twist", name, file.twists.iter().map(|twist| twist.name.clone()).collect());
        file.twists.iter().find(|twist| twist.name == name).ok_or_else(unknown)
    };
    Ok(Brief::new(file, twist.map(named).transpose()?))
}

/// Reads a design, or the first one of a scenario.
pub fn drawing(path: &Path) -> Result<Value, CommandError> {
    let text = input::design_text(path)?;
    let in_scenario = parse_tree(&text).ok().as_ref().and_then(drawing_in);
    in_scenario
        .map_or_else(|| design_in(&text), Ok)
        .map_err(|error| CommandError::Scenario { path: path.into(), error })
}

impl TryOptions {
    /// Prints the grades, and returns whether all are right.
    pub fn run(&self) -> Result<bool, CommandError> {
        let file = questions::read(&self.file)?;
        let unusable = |error| CommandError::Scenario { path: self.design.clone(), error };
        let drawing = self.choices.iter().fold(drawing(&self.design)?, |drawing, (choice, option)| {
            merged(&drawing, &json!({"choices": {choice: option}}))
        });
        let brief =
            brief_of(&file, self.twist.as_deref(), self.dive.as_deref()).map_err(|unknown| {
                match self.dive {
                    Some(_) => CommandError::NoSuchDive { unknown: Box::new(unknown) },
                    None => CommandError::NoSuchTwist { unknown: Box::new(unknown) },
                }
            })?;
        brief.scenario(&drawing).map_err(unusable)?;
        let mut results = Results::with_threads(sweep::jobs());
        // Every requirement needs its first run or search, so these need not wait for each other.
        results.execute_all(&Progress::of(&brief, &drawing, &results).unwrap_or_default().pending);
        let review = results.settle(|results| {
            let review = Review::of(&brief, &drawing, &Durations::new(), results)?;
            if self.no_fixes { Ok(review) } else { review.with_fixes(&brief, &drawing, results) }
        });
        let comparison = Comparison::of(&brief, &drawing, &review);
        let is_right = review.exam.grade() == Grade::Right;
        if self.json {
            print_json(&as_json(&review, &comparison))?;
        } else {
            print(&grades(&review))?;
            if !is_right && !comparison.is_empty() {
                print(&differences(&comparison))?;
            }
        }
        Ok(is_right)
    }
}

pub fn as_json(review: &Review, comparison: &Comparison) -> Value {
    let requirement = |one: &Examined| {
        let (name, mut point) = (&one.requirement.name, json!(one.point));
        point["name"] = json!(name);
        if one.point.grade != Grade::Right {
            point["numbers"] = json!(review.numbers.get(name).cloned().unwrap_or_default());
            (point["pattern"], point["fixes"]) = (json!(review.pattern(name)), json!(review.fixes(name)));
        }
        point
    };
    let (exam, requirements) = (&review.exam, Value::from_iter(review.exam.all().iter().map(requirement)));
    json!({"grade": exam.grade(), "refused": exam.0.as_ref().err(), "requirements": requirements, "differences": comparison})
}

fn grades(review: &Review) -> String {
    let mut text = review.exam.0.as_ref().err().map(|why| format!("{why}\n")).unwrap_or_default();
    for Examined { requirement, point, .. } in review.exam.all() {
        let _ = writeln!(text, "{:<12}{}\n{:<12}{}", point.grade.word(), point.title, "", point.said);
        let places = match review.numbers.get(&requirement.name) {
            Some(numbers) => numbers.iter().map(|number| number.setting.clone()).collect(),
            None => point.parts.clone(),
        };
        if !places.is_empty() {
            let _ = writeln!(text, "{:<12}In the file: {}", "", places.join(", "));
        }
    }
    text
}

fn differences(comparison: &Comparison) -> String {
    let shown = |value: &Value| value.as_f64().map_or_else(|| value.to_string(), |number| number.to_string());
    let drawn = comparison
        .parts
        .iter()
        .chain(&comparison.wires)
        .map(|row| [row.what.clone(), row.own.clone(), row.model.clone()]);
    let settings = comparison
        .settings
        .iter()
        .map(|row| [format!("{}.{}", row.part, row.path), shown(&row.own), shown(&row.model)]);
    let heading = ["Differences", "your design", "the model answer"].map(String::from);
    format!("\n{}\n", columns([heading].into_iter().chain(drawn).chain(settings), Align::Left).join("\n"))
}
