//! `faultline lesson`: lists, prints, checks and packages lessons.

use super::error::CommandError;
use super::input;
use super::output;
use super::sweep::jobs;
use super::{UNUSABLE, VIOLATED, jobs_parser, print};
use clap::{Args, Subcommand};
use faultline::learn::lesson::LESSON_BYTES_MAX;
use faultline::learn::lessons::{self, Bundled, LESSONS};
use faultline::learn::review::{Remark, Review, Reviewer};
use faultline::scenario::error::UnknownName;
use faultline::scenario::presets::{self, PRESETS};
use faultline::scenario::{self, Scenario};
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

#[derive(Subcommand)]
pub enum LessonCommand {
    /// Lists the lessons that come with the program.
    List(super::listing::ListOptions),
    /// Prints a lesson that comes with the program; save it to change it.
    Show {
        name: String,
        /// Prints one JSON object with its name and its text.
        #[arg(long)]
        json: bool,
    },
    /// Says what is wrong with lessons, with line and remedy.
    Check(CheckOptions),
    /// Makes a package of a lesson, for Moodle, Canvas and their like.
    Pack(super::pack::PackOptions),
}

#[derive(Args)]
#[command(after_help = "\
Every figure is run: numbers in the text must be those of its run, tasks must be reached by their solution
and not without it, predictions must have an answer. Scenarios are found by name among those that come with
the program, beside the lesson, and in a folder `scenarios` beside the lesson's folder.
Exit codes: 0 good, 1 something does not hold, 2 a lesson cannot be read or run.")]
pub struct CheckOptions {
    /// Files, or names from `list`; `-` is standard input.
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Also runs the tasks with the seeds of this many sample students.
    #[arg(long, value_name = "N", default_value_t = 0, allow_negative_numbers = true, value_parser = clap::value_parser!(u64).range(0..=1000))]
    students: u64,
    /// Replaces outdated numbers in the files with the measured ones. A lesson from standard input goes to
    /// standard output.
    #[arg(long)]
    mend: bool,
    /// Prints a list in JSON, with an entry for each file.
    #[arg(long)]
    json: bool,
    /// The number of parallel runs; as many as there are cores if not given.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = jobs_parser())]
    jobs: Option<usize>,
}

pub fn carry_out(command: &LessonCommand) -> Result<ExitCode, CommandError> {
    match command {
        LessonCommand::List(options) => return options.print(&entries(LESSONS), "topic", "about"),
        LessonCommand::Show { name, json: false } => print(bundled(name)?.text)?,
        LessonCommand::Show { name, json: true } => {
            output::print_json(&json!({"name": name, "text": bundled(name)?.text}))?
        }
        LessonCommand::Check(options) => return check(options, LESSONS),
        LessonCommand::Pack(options) => super::pack::pack(options)?,
    }
    Ok(ExitCode::SUCCESS)
}

/// Looks up a bundled lesson by name.
pub fn bundled(name: &str) -> Result<Bundled, CommandError> {
    lessons::find(name).ok_or_else(|| {
        let names = LESSONS.iter().map(|lesson| lesson.name.to_string()).collect();
        CommandError::NoSuchLesson { unknown: Box::new(UnknownName::new("lesson", name, names)) }
    })
}

/// Returns the listing entries of bundled lessons or walkthroughs.
pub fn entries(all: &[Bundled]) -> Vec<Value> {
    let entry = |bundled: &Bundled| {
        let lesson = bundled.lesson().expect("every bundled lesson can be read");
        json!({
            "name": bundled.name, "title": lesson.title, "about": lesson.about, "minutes": lesson.minutes,
            "topic": lesson.heading(), "chapter": lesson.chapter, "builds_on": lesson.builds_on,
        })
    };
    all.iter().map(entry).collect()
}

/// Checks lesson files. A name from `bundled` stands for that bundled text, unless a file of that name
/// exists.
pub fn check(options: &CheckOptions, bundled: &[Bundled]) -> Result<ExitCode, CommandError> {
    let (mut worst, mut answers) = (0, Vec::new());
    for path in &options.files {
        let is_piped = input::is_standard(path);
        let named = bundled.iter().find(|one| path.as_os_str() == one.name && !path.exists());
        let text = match named {
            Some(named) => named.text.to_string(),
            None => input::text_up_to(path, LESSON_BYTES_MAX)?,
        };
        let glossary = path.with_file_name("../glossary.json");
        let glossary = glossary.is_file().then(|| input::text(&glossary)).transpose()?;
        let reviewer = Reviewer {
            glossary: glossary.as_deref(),
            scenarios: &|name| scenario_near(path, name),
            has_file: &|file| path.with_file_name(file).is_file(),
            jobs: options.jobs.unwrap_or_else(jobs),
            students: options.students,
        };
        let file = if is_piped {
            "lesson.md".into()
        } else {
            path.file_name().unwrap_or_default().to_string_lossy()
        };
        let mut review = reviewer.review(&file, &text);
        if let Some(mended) = review.mended.as_ref().filter(|_| options.mend && named.is_none()) {
            if !is_piped {
                output::write(path, mended)?;
            }
            for remark in review.remarks.extract_if(.., |remark| remark.is_mended) {
                eprintln!("{}: fixed {remark}", path.display());
            }
        }
        let code = |remark: &Remark| if remark.is_unusable { UNUSABLE } else { VIOLATED };
        worst = review.remarks.iter().map(code).fold(worst, u8::max);
        if options.json {
            let Review { remarks, mended, entry } = review;
            let file = path.to_string_lossy();
            answers.push(json!({ "file": file, "holds": remarks.is_empty(), "remarks": remarks, "mended": mended, "entry": entry }));
        } else if is_piped && options.mend {
            eprint!("{}", format_review(path, &review));
            print(review.mended.as_ref().unwrap_or(&text))?;
        } else {
            print(&format_review(path, &review))?;
        }
    }
    if options.json {
        output::print_json(&answers)?;
    }
    Ok(ExitCode::from(worst))
}

fn format_review(path: &Path, review: &Review) -> String {
    let path = path.display();
    match (review.remarks.as_slice(), &review.entry) {
        ([], Some(entry)) => {
            format!("{path}: the lesson passes all checks. Its line in index.json:\n  {entry}\n")
        }
        (remarks, _) => remarks.iter().map(|remark| format!("{path}: {remark}\n")).collect(),
    }
}

/// Loads a scenario that a lesson names: a bundled one, a file beside the lesson, or a file in
/// `../scenarios`, as on a site.
pub fn scenario_near(lesson: &Path, name: &str) -> Result<Scenario, String> {
    if let Some(preset) = presets::find(name) {
        return preset.scenario().map_err(|error| error.to_string());
    }
    let folder = lesson.parent().unwrap_or(Path::new(""));
    let file = format!("{name}.json");
    let places: [PathBuf; 2] = [folder.join(&file), folder.join("../scenarios").join(&file)];
    let Some(place) = places.iter().find(|place| place.exists()) else {
        let names = PRESETS.iter().map(|preset| preset.name.to_string()).collect();
        return Err(format!(
            "{}; nor is there a file {file} beside the lesson",
            UnknownName::new("scenario", name, names)
        ));
    };
    let text = input::text(place).map_err(|error| error.to_string())?;
    scenario::parse(&text).map_err(|error| format!("{file}: {error}"))
}
