//! The lists of what comes with the program: one line for each entry, with its name first.

use super::output::{print, print_json};
use super::unusable::Unusable;
use clap::Args;
use serde_json::Value;
use std::process::ExitCode;

const COLUMNS: usize = 80;

#[derive(Args)]
pub struct ListOptions {
    /// Prints the whole description of each, however long its line becomes.
    #[arg(long)]
    long: bool,
    /// Prints a JSON array in place of text.
    #[arg(long)]
    json: bool,
}

impl ListOptions {
    /// Prints objects that have a `name`. Beside it stands their field `short`, or with `--long` their field `long`.
    pub fn print(&self, entries: &[Value], short: &str, long: &str) -> Result<ExitCode, Unusable> {
        let field = |entry: &Value, name: &str| entry[name].as_str().unwrap_or_default().to_string();
        let width = entries.iter().map(|entry| field(entry, "name").len()).max().unwrap_or(0);
        let line = |entry: &Value| {
            let with = |text| format!("{:width$}  {}", field(entry, "name"), field(entry, text));
            (if self.long { with(long) } else { fitted(with(short)) }) + "\n"
        };
        match self.json {
            true => print_json(&entries)?,
            false => print(&entries.iter().map(line).collect::<String>())?,
        }
        Ok(ExitCode::SUCCESS)
    }
}

/// A line that is cut behind the last word that fits.
fn fitted(line: String) -> String {
    if line.chars().count() <= COLUMNS {
        return line;
    }
    let room: String = line.chars().take(COLUMNS - 3).collect();
    format!("{} ...", room.rsplit_once(' ').map_or("", |(words, _)| words))
}
