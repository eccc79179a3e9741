//! `faultline import`: converts a Docker Compose file to a scenario.

use super::error::CommandError;
use super::{input, output};
use clap::Args;
use faultline_compose::{self as compose, Imported};
use faultline_texts::text;
use serde_json::json;
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(Args)]
#[command(after_help = "\
The scenario goes to standard output, and what was guessed or left out to standard error. Only the names and numbers of
services are copied. To run it at once:

  faultline import compose.yaml | faultline run -")]
pub struct ImportOptions {
    /// A Compose file of any version.
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Writes the scenario into this file.
    #[arg(long, value_name = "FILE.json")]
    out: Option<PathBuf>,
    /// Prints one JSON object with `scenario`, `guessed` and `left_out`.
    #[arg(long)]
    json: bool,
}

pub fn import(options: &ImportOptions) -> Result<ExitCode, CommandError> {
    output::check_out(options.out.as_deref(), options.json)?;
    let text = input::text_up_to(&options.file, compose::BYTES_MAX)?;
    let Imported { scenario, guessed, left_out } = compose::import(&text)
        .map_err(|error| CommandError::Compose { path: options.file.clone(), error })?;
    match &options.out {
        Some(out) => {
            output::check_not_input(out).and_then(|()| output::write(out, output::json_text(&scenario)))?
        }
        None if options.json => {}
        None => output::print_json(&scenario)?,
    }
    if options.json {
        output::print_json(&json!({"scenario": scenario, "guessed": guessed, "left_out": left_out}))?;
        return Ok(ExitCode::SUCCESS);
    }
    for (title, sentences) in [(text!("import.guessed"), guessed), (text!("import.left-out"), left_out)] {
        if !sentences.is_empty() {
            eprintln!("{title}:\n  {}", sentences.join("\n  "));
        }
    }
    Ok(ExitCode::SUCCESS)
}
