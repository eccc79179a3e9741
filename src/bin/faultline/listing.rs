//! Prints lists of bundled content: one line per entry, starting with its name.

use super::error::CommandError;
use super::output::{print, print_json};
use clap::Args;
use faultline_markup::{Align, columns};
use serde_json::Value;
use std::process::ExitCode;

const COLUMNS: usize = 80;

#[derive(Args)]
pub struct ListOptions {
    /// Prints each entry's whole description, however long the line becomes.
    #[arg(long)]
    long: bool,
    /// Prints a JSON array in place of text.
    #[arg(long)]
    json: bool,
}

impl ListOptions {
    /// Prints each entry's `name`, followed by the field named by `short`, or by `long` with `--long`.
    pub fn print(&self, entries: &[Value], short: &str, long: &str) -> Result<ExitCode, CommandError> {
        let field = |entry: &Value, name: &str| entry[name].as_str().unwrap_or_default().to_string();
        let text = if self.long { long } else { short };
        let lines =
            columns(entries.iter().map(|entry| [field(entry, "name"), field(entry, text)]), Align::Left);
        let line = |line: String| (if self.long { line } else { fitted(line) }) + "\n";
        if self.json {
            print_json(&entries)?
        } else {
            print(&lines.into_iter().map(line).collect::<String>())?
        }
        Ok(ExitCode::SUCCESS)
    }
}

/// Truncates a line after the last word that fits into 80 columns.
fn fitted(line: String) -> String {
    if line.chars().count() <= COLUMNS {
        return line;
    }
    let room: String = line.chars().take(COLUMNS - 3).collect();
    format!("{} ...", room.rsplit_once(' ').map_or("", |(words, _)| words))
}
