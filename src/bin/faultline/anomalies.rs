//! `faultline anomalies`: which isolation level of which engine allows which anomaly.

use super::error::CommandError;
use super::output;
use faultline_by_hand::anomalies::{Anomaly, ENGINES, levels, table};
use serde_json::json;
use std::fmt::Write;
use std::process::ExitCode;

pub fn anomalies(as_json: bool) -> Result<ExitCode, CommandError> {
    if as_json {
        output::print_json(&json!(table()))?
    } else {
        output::print(&text(&table()))?
    }
    Ok(ExitCode::SUCCESS)
}

fn text(table: &[Anomaly]) -> String {
    let mut rows: Vec<Vec<String>> = Vec::new();
    for (engine, title) in ENGINES {
        rows.push([title].into_iter().chain(levels().map(|(_, level)| level)).map(String::from).collect());
        for anomaly in table {
            let cells = anomaly.cells.iter().filter(|cell| cell.engine == engine);
            let head = format!("  {}", anomaly.title.to_lowercase());
            rows.push([head].into_iter().chain(cells.map(|cell| cell.ending.words().to_string())).collect());
        }
        rows.push(Vec::new());
    }
    let width = |column: usize| {
        rows.iter().filter_map(|row| row.get(column)).map(|cell| cell.chars().count()).max().unwrap_or(0)
    };
    let mut text = String::new();
    for row in &rows {
        let cells = row.iter().enumerate().map(|(column, cell)| format!("{cell:<0$}", width(column)));
        let _ = writeln!(text, "{}", cells.collect::<Vec<String>>().join("  ").trim_end());
    }
    table.iter().fold(text, |text, Anomaly { title, about, .. }| format!("{text}{title}: {about}\n"))
}
