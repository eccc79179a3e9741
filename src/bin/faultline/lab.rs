//! `faultline lab`: the labs, in which students write a node's program.

mod check;
mod report;
mod verify;

use super::error::CommandError;
use super::listing::ListOptions;
use super::{input, output};
use clap::Subcommand;
use faultline_lab::{Lab, Report, Workload, threads};
use faultline_learn::lab::{LAB_BYTES_MAX, LABS, LabFile, Step};
use faultline_scenario::error::UnknownName;
use indicatif::ProgressBar;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

#[derive(Subcommand)]
pub enum LabCommand {
    /// Lists the labs that come with the program.
    List(ListOptions),
    /// Prints a lab's file, or its starting program.
    Show {
        /// A name from `list`, or a lab's file.
        #[arg(value_name = "NAME|FILE")]
        lab: PathBuf,
        /// Prints only the starting program, to be saved and changed.
        #[arg(long)]
        start: bool,
        /// The step whose starting program is meant, in a lab that has several.
        #[arg(long, value_name = "ID", requires = "start")]
        step: Option<String>,
        /// Prints the steps as JSON.
        #[arg(long, conflicts_with = "start")]
        json: bool,
    },
    /// Runs a program on every node, and searches for requests and faults that break it.
    Check(check::CheckOptions),
    /// Checks a lab: its solutions must hold, and its starting program and usual mistakes must break.
    Verify(verify::VerifyOptions),
}

pub fn run(command: &LabCommand) -> Result<ExitCode, CommandError> {
    match command {
        LabCommand::List(options) => {
            let entries = LABS.iter().map(|bundled| {
                let lab = LabFile::parse(bundled.text).expect("every bundled lab can be read");
                json!({ "name": bundled.name, "title": lab.title, "about": lab.about })
            });
            options.print(&Vec::from_iter(entries), "title", "about")
        }
        LabCommand::Show { lab, start, step, json } => {
            let (text, lab) = read(lab, &[])?;
            match (start, json) {
                (true, _) => output::print(&steps_of_one_program(&lab, step.as_deref())?[0].check.source)?,
                (_, true) => output::print_json(&as_json(&lab))?,
                _ => output::print(&text)?,
            }
            Ok(ExitCode::SUCCESS)
        }
        LabCommand::Check(options) => check::run(options),
        LabCommand::Verify(options) => verify::run(options),
    }
}

/// Runs a check, with a progress bar.
pub fn search(lab: &Lab, jobs: Option<usize>) -> Report {
    let bar = ProgressBar::new(lab.schedules.into());
    let report =
        threads::check(lab, jobs.unwrap_or_else(super::sweep::jobs), |tried| bar.set_position(tried.into()));
    bar.finish_and_clear();
    report
}

/// Loads a bundled lab by name, or a lab file by path. If neither exists, the error suggests the bundled labs and
/// `workloads`.
pub fn read(path: &Path, workloads: &[Workload]) -> Result<(String, LabFile), CommandError> {
    let text = match LABS.iter().find(|bundled| path.as_os_str() == bundled.name) {
        Some(bundled) => bundled.text.to_string(),
        None if input::exists(path) => input::text_up_to(path, LAB_BYTES_MAX)?,
        None => {
            let names = LABS.iter().map(|bundled| bundled.name).chain(workloads.iter().map(|one| one.name()));
            let unknown = UnknownName::new("lab", &path.to_string_lossy(), names.map(String::from).collect());
            return Err(CommandError::NoSuchNameOrFile { unknown: Box::new(unknown) });
        }
    };
    match LabFile::parse(&text) {
        Ok(lab) => Ok((text, lab)),
        Err(mistake) => Err(CommandError::Lesson { path: path.to_path_buf(), mistake: Box::new(mistake) }),
    }
}

/// Returns the step named `id`, or all steps if there is no `id`. Fails on an unknown `id`, or if the steps have
/// different programs.
fn steps_of_one_program<'l>(lab: &'l LabFile, id: Option<&str>) -> Result<&'l [Step], CommandError> {
    let ids = Vec::from_iter(lab.steps.iter().map(|step| step.id.clone()));
    match id {
        Some(id) => match lab.steps.iter().find(|step| step.id == id) {
            Some(step) => Ok(std::slice::from_ref(step)),
            None => Err(CommandError::Lab(UnknownName::new("step", id, ids).to_string())),
        },
        None if lab.steps.iter().all(|step| step.program == ids[0]) => Ok(&lab.steps),
        None => Err(CommandError::Lab(format!(
            "this lab has several programs; choose with --step: {}",
            ids.join(", ")
        ))),
    }
}

fn as_json(lab: &LabFile) -> Value {
    let step = |Step { id, title, check, weight, .. }: &Step| {
        let below: Value = check.goals.iter().map(|(figure, most)| (figure.name(), *most)).collect();
        json!({
            "id": id, "title": title, "workload": check.workload.name(), "nodes": check.nodes,
            "faults": report::fault_names(check), "outage": check.has_outage, "schedules": check.schedules, "below": below,
            "weight": weight, "start": check.source,
        })
    };
    json!({ "title": lab.title, "about": lab.about, "lessons": lab.lessons, "steps": Vec::from_iter(lab.steps.iter().map(step)) })
}
