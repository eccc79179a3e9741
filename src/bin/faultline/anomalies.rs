//! `faultline anomalies`: which isolation level of which engine allows which anomaly.

use super::error::CommandError;
use super::output;
use faultline::by_hand::anomalies::{Anomaly, ENGINES, levels, table};
use serde_json::json;
use std::fmt::Write;
use std::process::ExitCode;

pub fn anomalies(as_json: bool) -> Result<ExitCode, CommandError> {
    match as_json {
        true => output::print_json(&json!(table()))?,
        false => output::print(&text(&table()))?,
    }
    Ok(ExitCode::SUCCESS)
}

fn text(table: &[Anomaly]) -> String {
    let mut text = String::new();
    let mut line = |head: &str, cells: Vec<&str>| {
        let line = cells.iter().fold(format!("{head:<23}"), |line, cell| format!("{line}{cell:<27}"));
        let _ = writeln!(text, "{}", line.trim_end());
    };
    for (engine, title) in ENGINES {
        line(title, levels().map(|(_, level)| level).to_vec());
        for anomaly in table {
            let cells = anomaly.cells.iter().filter(|cell| cell.engine == engine);
            line(
                &format!("  {}", anomaly.title.to_lowercase()),
                cells.map(|cell| cell.ending.words()).collect(),
            );
        }
        line("", Vec::new());
    }
    table.iter().fold(text, |text, Anomaly { title, about, .. }| format!("{text}{title}: {about}\n"))
}
