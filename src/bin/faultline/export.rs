//! `faultline export`: a design as a diagram for other programs.

use super::error::CommandError;
use super::right_size::cluster_of;
use super::{input, output};
use clap::{Args, ValueEnum};
use faultline_report::diagram::Format;
use faultline_session::Session;
use faultline_session::layout::layout;
use serde_json::json;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

#[derive(Clone, Copy, ValueEnum)]
enum Program {
    Mermaid,
    #[value(alias = "draw.io")]
    Drawio,
}

#[derive(Args)]
pub struct ExportOptions {
    /// A scenario by name, a scenario file, or a share link in quotes.
    #[arg(value_name = "NAME|FILE|LINK")]
    scenario: String,
    /// The diagram format. If not given: drawio if --out ends in .drawio, and else mermaid.
    #[arg(long, value_enum, value_name = "FORMAT", aliases = ["as", "to"])]
    format: Option<Program>,
    /// The design by its name or kind; may be left out where there is only one.
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// Writes the diagram into this file.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Prints one JSON object with `design` and `diagram`.
    #[arg(long)]
    json: bool,
}

pub fn export(options: &ExportOptions) -> Result<ExitCode, CommandError> {
    output::check_out(options.out.as_deref(), options.json)?;
    let scenario = input::scenario_with_draft(&options.scenario)?;
    let cluster = cluster_of(&scenario, options.cluster.as_deref())?;
    let session =
        Session::open(scenario, None, Vec::new(), None).map_err(|error| CommandError::Options { error })?;
    let extension = options.out.as_deref().and_then(Path::extension);
    let format = match options.format {
        Some(Program::Drawio) => Format::Drawio,
        None if extension.is_some_and(|extension| extension == Format::Drawio.extension()) => Format::Drawio,
        _ => Format::Mermaid,
    };
    let design = &layout(&session).clusters[cluster];
    let diagram = format.write(design);
    match &options.out {
        Some(out) => output::check_not_input(out).and_then(|()| output::write(out, &diagram))?,
        None if options.json => {}
        None => output::print(&diagram)?,
    }
    if options.json {
        output::print_json(&json!({"design": design.name, "diagram": diagram}))?;
    }
    Ok(ExitCode::SUCCESS)
}
