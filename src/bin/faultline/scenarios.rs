//! `faultline list`, `show` and `schema`: the scenarios that come with the program, and their format.

use super::error::CommandError;
use super::input;
use super::output::{self, json_text};
use clap::Args;
use faultline_content::presets::{PRESETS, Preset};
use faultline_scenario::design::draw;
use faultline_scenario::json_schema::json_schema;
use faultline_scenario::settings::{Setting, fault_settings, settings, settings_table};
use faultline_scenario::switches::switches_file;
use serde_json::{Value, json};
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(Args)]
pub struct ShowOptions {
    /// A name that `faultline list` prints, or a file.
    name: String,
    /// Prints the clusters as parts and wires; the result runs with the same trace hash.
    #[arg(long)]
    as_design: bool,
    /// Changes nothing: a scenario is always printed as JSON.
    #[arg(long)]
    json: bool,
}

#[derive(Args)]
pub struct SchemaOptions {
    /// Prints every setting with its path for `sweep --vary`, its range, its default and its meaning. Then
    /// every fault.
    #[arg(long)]
    settings: bool,
    /// Prints the settings as the page's panel offers them.
    #[arg(long, conflicts_with = "settings")]
    switches: bool,
    /// Prints --settings as a JSON array; the others are always JSON.
    #[arg(long)]
    json: bool,
    /// Writes the output into this file, once it is complete.
    #[arg(long, value_name = "FILE", default_value = "-")]
    out: PathBuf,
}

/// The name, title and question of every scenario that comes with the program.
pub fn entries() -> Vec<Value> {
    let entry = |preset: &Preset| {
        let scenario = preset.scenario().expect("every bundled scenario is valid");
        json!({"name": preset.name, "title": scenario.title, "question": scenario.question})
    };
    PRESETS.iter().map(entry).collect()
}

pub fn show(options: &ShowOptions) -> Result<ExitCode, CommandError> {
    if options.as_design {
        let mut scenario = input::scenario_with_draft(&options.name)?;
        draw(&mut scenario);
        output::print_json(&scenario)?;
    } else {
        match input::preset(&options.name) {
            Err(_) if input::exists(options.name.as_ref()) => {
                output::print_json(&input::scenario_with_draft(&options.name)?)?
            }
            preset => output::print(preset?.json)?,
        }
    }
    Ok(ExitCode::SUCCESS)
}

pub fn schema(options: &SchemaOptions) -> Result<ExitCode, CommandError> {
    output::check_out(Some(&options.out), false)?;
    let text = match options {
        SchemaOptions { settings: true, json: true, .. } => {
            json_text(&Value::from_iter(settings().iter().chain(&fault_settings()).map(described)))
        }
        SchemaOptions { settings: true, .. } => settings_table(),
        SchemaOptions { switches: true, .. } => switches_file(),
        _ => json_text(&json_schema()),
    };
    output::write(&options.out, text).map(|()| ExitCode::SUCCESS)
}

fn described(setting: &Setting) -> Value {
    let Setting { path, field } = setting;
    json!({
        "path": path, "range": setting.right(), "is_required": field.default.is_none(),
        "default": field.default, "help": field.words.help,
    })
}
