//! `faultline plan`: ordered lists of lessons, exercises, walkthroughs, levels, challenges, interviews and labs.

use super::error::CommandError;
use super::listing::ListOptions;
use super::output::{print, print_json};
use super::pack::PackageOptions;
use super::questions::QUESTIONS;
use super::{exercise, input, pack, site};
use clap::Subcommand;
use faultline_challenge::bundled::CHALLENGES;
use faultline_exercise::Kind;
use faultline_learn::hand_in::{printable, seed_of};
use faultline_learn::lab;
use faultline_learn::lesson::{LESSON_BYTES_MAX, Lesson};
use faultline_learn::lessons::LESSONS;
use faultline_learn::plan::Work;
use faultline_learn::plan::{Assigned, Item, PLAN_BYTES_MAX, PLANS, Plan};
use faultline_learn::scorm;
use faultline_learn::walkthroughs::WALKTHROUGHS;
use faultline_scenario::error::UnknownName;
use serde_json::json;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// The URL prefix of a study plan.
const ADDRESS: &str = "#/plan/";

#[derive(Subcommand)]
pub enum PlanCommand {
    /// Lists the plans that come with the program.
    List(ListOptions),
    /// Checks a plan, and prints its items with their times, and its link.
    Show {
        /// A name from `list`, a file, or a plan's link; `-` is standard input. Lessons of your own stand beside the file.
        #[arg(value_name = "NAME|FILE|LINK")]
        plan: PathBuf,
        /// Prints the plan's file, to be saved and changed.
        #[arg(long)]
        json: bool,
    },
    /// Prints the exercises that one student gets as homework, with their solutions.
    Answers {
        /// The plan's file; `-` is standard input.
        #[arg(value_name = "FILE")]
        plan: PathBuf,
        /// The student's name, which chooses the numbers.
        #[arg(long, value_name = "NAME")]
        student: String,
        /// Prints a list in JSON, with an entry for each exercise.
        #[arg(long)]
        json: bool,
    },
    /// Makes one package of a whole plan, for Moodle, Canvas and their like.
    Pack {
        /// A name from `list`, a file, or a plan's link; `-` is standard input. Lessons of your own stand beside the file.
        #[arg(value_name = "NAME|FILE|LINK")]
        plan: PathBuf,
        #[command(flatten)]
        package: PackageOptions,
    },
}

pub fn carry_out(command: &PlanCommand) -> Result<ExitCode, CommandError> {
    match command {
        PlanCommand::List(options) => {
            let plans = PLANS
                .iter()
                .map(|bundled| Plan::parse(bundled.text).expect("every bundled plan can be read"));
            let entries =
                plans.map(|plan| json!({"name": plan.name, "title": plan.title, "about": plan.about}));
            return options.print(&Vec::from_iter(entries), "title", "about");
        }
        PlanCommand::Show { plan: path, json } => {
            let plan = read(path)?;
            let outline = outline(&plan, path)?;
            if *json { print_json(&plan)? } else { print(&outline)? }
        }
        PlanCommand::Answers { plan: path, student, json } => answers(&read(path)?, student, *json)?,
        PlanCommand::Pack { plan: path, package } => pack(path, package)?,
    }
    Ok(ExitCode::SUCCESS)
}

fn answers(plan: &Plan, student: &str, json: bool) -> Result<(), CommandError> {
    let assigned = plan.exercises(seed_of(student));
    if !plan.is_homework {
        eprintln!("note: this plan is not homework, so only a sheet printed for this name has these numbers");
    }
    if json {
        let entry = |one: &Assigned| {
            let mut entry = exercise::as_json(one.draw, &one.draw.exercise());
            entry["id"] = json!(one.id);
            entry
        };
        return print_json(&Vec::from_iter(assigned.iter().map(entry)));
    }
    let texts = (1..).zip(&assigned).map(|(number, one)| {
        format!("{number}. {}", exercise::as_text(one.draw, &one.draw.exercise(), true))
    });
    print(&if assigned.is_empty() {
        "This plan has no exercises.\n".to_string()
    } else {
        Vec::from_iter(texts).join("\n")
    })
}

/// Loads a plan from a file, from a link, or by the name of a bundled plan.
pub fn read(path: &Path) -> Result<Plan, CommandError> {
    let given = path.to_string_lossy();
    let wrong = |name: &str, error: &dyn ToString| CommandError::StudyPlan {
        name: name.to_string(),
        problem: error.to_string(),
    };
    if path.exists() || input::is_standard(path) {
        return Plan::parse(&input::text_up_to(path, PLAN_BYTES_MAX)?).map_err(|error| wrong(&given, &error));
    }
    let name =
        given.split_once(ADDRESS).map_or(&*given, |(_, rest)| rest.split('/').next().unwrap_or_default());
    match PLANS.iter().find(|bundled| bundled.name == name) {
        Some(bundled) => Ok(Plan::parse(bundled.text).expect("every bundled plan can be read")),
        None if name.starts_with("1.") => Plan::from_link(name).map_err(|error| wrong("the link", &error)),
        None => {
            let names = PLANS.iter().map(|bundled| bundled.name.to_string()).collect();
            Err(CommandError::NoSuchNameOrFile { unknown: Box::new(UnknownName::new("plan", name, names)) })
        }
    }
}

/// Looks for a teacher's own lesson, lab or level beside the plan's file, or in a neighbouring folder, as on a site.
fn near(plan: &Path, folder: &str, name: &str) -> Option<PathBuf> {
    let file = format!("{name}.{}", if folder == "campaign" { "json" } else { "md" });
    let places = [format!("../{folder}/{file}"), file].map(|file| plan.with_file_name(file));
    places.into_iter().rfind(|place| plan.is_file() && place.is_file())
}

fn lesson_near(plan: &Path, name: &str) -> Result<Option<(PathBuf, String, Lesson)>, CommandError> {
    let Some(path) = near(plan, "lessons", name) else { return Ok(None) };
    let text = input::text_up_to(&path, LESSON_BYTES_MAX)?;
    let lesson = pack::parsed(&path, &text)?;
    Ok(Some((path, text, lesson)))
}

fn outline(plan: &Plan, path: &Path) -> Result<String, CommandError> {
    let (mut text, mut total) = (format!("{}\n", printable(&plan.title)), 0);
    for section in &plan.sections {
        text += &format!("\n{}\n", printable(&section.heading));
        for item in &section.items {
            let (title, minutes) = describe(item, path)?;
            text += &format!("  {minutes:3} min  {title}\n");
            total += minutes;
        }
    }
    let link = plan
        .to_link()
        .map_err(|error| CommandError::StudyPlan { name: plan.name.clone(), problem: error.to_string() })?;
    Ok(text
        + &format!(
            "\n{} h {} min in all. Put this after the address of your site:\n{ADDRESS}{link}\n",
            total / 60,
            total % 60
        ))
}

/// Returns a plan item's label and its time in minutes. Fails if the item does not exist.
fn describe(item: &Item, plan: &Path) -> Result<(String, u32), CommandError> {
    let unknown = |what, name: &str, names: Vec<&str>| CommandError::StudyPlan {
        name: plan.display().to_string(),
        problem: UnknownName::new(what, name, names.into_iter().map(String::from).collect()).to_string(),
    };
    let listed = |what, name: &str, names: Vec<&str>| {
        if names.contains(&name) {
            Ok((format!("{what}: {name}"), item.minutes(None)))
        } else {
            Err(unknown(what, name, names))
        }
    };
    let (what, name, bundled) = match &item.work {
        Work::Lesson(name) => ("lesson", name, LESSONS),
        Work::Walkthrough(name) => ("walkthrough", name, WALKTHROUGHS),
        Work::Exercises { kind, level, count } => {
            let title = Kind::find(kind).map_or("", |kind| (kind.title)());
            return Ok((
                format!("exercises: {title} ({count} at level {})", u8::from(*level)),
                item.minutes(None),
            ));
        }
        Work::MockExam(count) => {
            return Ok((format!("mock exam: {count} exercises"), item.minutes(None)));
        }
        Work::Lab(name) => {
            let (_, lab) = super::lab::read(&near(plan, "labs", name).unwrap_or(name.into()), &[])?;
            return Ok((format!("lab: {}", printable(&lab.title)), item.minutes(Some(lab.minutes))));
        }
        Work::Level(name) => {
            let stage = super::campaign::read(&near(plan, "campaign", name).unwrap_or(name.into()))?;
            return Ok((format!("level: {}", printable(&stage.level().title)), item.minutes(None)));
        }
        Work::Challenge(name) => {
            return listed("challenge", name, CHALLENGES.iter().map(|one| one.name).collect());
        }
        Work::Interview(name) => {
            return listed("interview", name, QUESTIONS.iter().map(|(name, _)| *name).collect());
        }
    };
    let own = lesson_near(plan, name)?.map(|(.., lesson)| lesson);
    let lesson = own.or_else(|| bundled.iter().find(|one| one.name == name)?.lesson().ok());
    let lesson = lesson.ok_or_else(|| unknown(what, name, bundled.iter().map(|one| one.name).collect()))?;
    Ok((format!("{what}: {}", printable(lesson.heading())), item.minutes(Some(lesson.minutes))))
}

fn pack(path: &Path, options: &PackageOptions) -> Result<(), CommandError> {
    let plan = read(path)?;
    let out = options.out(&plan.name)?;
    let mut site = site::files(options.site.as_deref())?;
    for name in plan.lessons() {
        if let Some((path, text, lesson)) = lesson_near(path, name)? {
            site.append(&mut pack::files_near(&path, &lesson)?);
            site.insert(scorm::lesson_path(name), text.into_bytes());
        }
    }
    for name in plan.labs() {
        if let Some(path) = near(path, "labs", name) {
            site.insert(format!("{}/{name}.md", lab::FOLDER), super::lab::read(&path, &[])?.0.into_bytes());
        }
    }
    let zip = scorm::pack_plan(&plan, site, options.pass_mark)
        .map_err(|error| CommandError::StudyPlan { name: plan.name.clone(), problem: error.to_string() })?;
    options.save(&out, &zip, json!({"plan": plan.name, "title": plan.title}))
}
