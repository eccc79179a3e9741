//! `faultline walkthrough`: worked answers to interview questions. Their files are lessons, and are checked
//! like lessons.

use super::error::CommandError;
use super::lesson::{self, CheckOptions};
use super::listing::ListOptions;
use super::output::print_json;
use super::print;
use clap::Subcommand;
use faultline_learn::lessons::Bundled;
use faultline_learn::walkthroughs::WALKTHROUGHS;
use faultline_scenario::error::UnknownName;
use serde_json::json;
use std::process::ExitCode;

#[derive(Subcommand)]
pub enum WalkthroughCommand {
    /// Lists the walkthroughs that come with the program.
    List(ListOptions),
    /// Prints a walkthrough that comes with the program; save it to change it.
    Show {
        name: String,
        /// Prints one JSON object with its name and its text.
        #[arg(long)]
        json: bool,
    },
    /// Runs every figure, and says what is wrong with a walkthrough, with line and remedy.
    Check(CheckOptions),
}

pub fn carry_out(command: &WalkthroughCommand) -> Result<ExitCode, CommandError> {
    match command {
        WalkthroughCommand::List(options) => {
            return options.print(&lesson::entries(WALKTHROUGHS), "title", "about");
        }
        WalkthroughCommand::Show { name, json: false } => print(bundled(name)?.text)?,
        WalkthroughCommand::Show { name, json: true } => {
            print_json(&json!({"name": name, "text": bundled(name)?.text}))?
        }
        WalkthroughCommand::Check(options) => return lesson::check(options, WALKTHROUGHS),
    }
    Ok(ExitCode::SUCCESS)
}

fn bundled(name: &str) -> Result<&'static Bundled, CommandError> {
    WALKTHROUGHS.iter().find(|one| one.name == name).ok_or_else(|| {
        let names = WALKTHROUGHS.iter().map(|one| one.name.to_string()).collect();
        CommandError::NoSuchLesson { unknown: Box::new(UnknownName::new("walkthrough", name, names)) }
    })
}
