//! `faultline lesson`: lists, prints, checks and packages lessons.

use super::error::CommandError;
use super::input;
use super::output;
use super::sweep::jobs;
use super::{UNUSABLE, VIOLATED, jobs_parser, print};
use clap::{Args, Subcommand};
use faultline_content::presets::{self, PRESETS};
use faultline_learn::hand_in::printable;
use faultline_learn::lesson::{LESSON_BYTES_MAX, Lesson};
use faultline_learn::lessons::{self, Bundled, LESSONS};
use faultline_learn::program::html;
use faultline_learn::review::{Remark, Review, Reviewer};
use faultline_scenario::error::UnknownName;
use faultline_scenario::{self as scenario, Scenario};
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
    /// Runs the programs in a lesson's figures, and prints their steps.
    Runs {
        /// A file, or a name from `list`; `-` is standard input.
        #[arg(value_name = "FILE")]
        file: PathBuf,
        /// Prints a list in JSON, with an entry for each run.
        #[arg(long)]
        json: bool,
    },
    /// Makes a package of a lesson, for Moodle, Canvas and their like.
    Pack(super::pack::PackOptions),
}

#[derive(Args)]
#[command(after_help = "\
Every figure is run: numbers in the text must be those of its run, tasks must be reached by their solution
and not without it, predictions must have an answer, and programs must end as their `expect` says. Scenarios are found by name among those that come with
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
        LessonCommand::Runs { file, json } => print_runs(file, *json)?,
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
        // On a site, a translated lesson lies one folder deeper.
        let glossary = ["../glossary.json", "../../glossary.json"].map(|file| path.with_file_name(file));
        let glossary = glossary
            .iter()
            .find(|file| file.is_file())
            .map(|file| input::text(file, "glossary"))
            .transpose()?;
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
        review.remarks.extend(check_programs(&text));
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

/// Runs a lesson's program figures, which the review in `faultline_learn` cannot do without the interpreter.
fn check_programs(text: &str) -> Vec<Remark> {
    let mut remarks = Vec::new();
    for figure in Lesson::parse(text).iter().flat_map(Lesson::programs) {
        for (number, case) in (1..).zip(&figure.cases) {
            let run = faultline_lab::play(&case.setup);
            remarks.extend(case.differences(&run).into_iter().map(|difference| Remark {
                line: run.line.map_or(figure.line, |line| figure.source_line + line as usize - 1),
                text: format!("run {number} of the program: {difference}"),
                is_unusable: run.problem.is_some(),
                is_mended: false,
            }));
            // The other runs would fail at the same line.
            if run.line.is_some() {
                break;
            }
        }
    }
    remarks
}

/// Prints every step of every run of a lesson's program figures.
fn print_runs(path: &Path, json: bool) -> Result<(), CommandError> {
    let text = match lessons::find(&path.to_string_lossy()).filter(|_| !path.exists()) {
        Some(bundled) => bundled.text.to_string(),
        None => input::text_up_to(path, LESSON_BYTES_MAX)?,
    };
    let (mut out, mut all) = (String::new(), Vec::new());
    for figure in super::pack::parsed(path, &text)?.programs() {
        for (number, case) in (1..).zip(&figure.cases) {
            let run = faultline_lab::play(&case.setup);
            let steps =
                Vec::from_iter(run.steps.iter().map(|step| html::sentence(&figure.nodes, &run, step)));
            let shown = (0..)
                .zip(&figure.nodes)
                .filter_map(|(node, name)| Some((name, run.shown(node, usize::MAX)?)));
            out += &format!("Line {}, run {number}: {}\n", figure.line, printable(&case.label));
            out.extend((1..).zip(&steps).map(|(number, step)| format!("{number:4}  {}\n", printable(step))));
            out.extend(
                shown.clone().map(|(name, json)| {
                    format!("      {}\n", printable(&format!("{name} ends with {json}")))
                }),
            );
            out.extend(run.problem.iter().map(|problem| format!("      {problem}\n")));
            let shown: Value = shown
                .map(|(name, json)| (name, serde_json::from_str(json).unwrap_or_else(|_| json!(json))))
                .collect();
            all.push(json!({"line": figure.line, "label": case.label, "steps": steps, "shown": shown, "problem": run.problem}));
        }
    }
    if json {
        output::print_json(&all)
    } else if all.is_empty() {
        print("This lesson has no `program` figure.\n")
    } else {
        print(&out)
    }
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
    let text = input::text(place, "scenario").map_err(|error| error.to_string())?;
    scenario::parse(&text).map_err(|error| format!("{file}: {error}"))
}
