//! `faultline anomalies`: which isolation level of which engine allows which anomaly.

use super::error::CommandError;
use super::output;
use faultline_by_hand::anomalies::{Anomaly, ENGINES, levels, table};
use faultline_markup::{Align, columns};
use serde_json::json;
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
    let text = columns(rows, Align::Left).join("\n") + "\n";
    table.iter().fold(text, |text, Anomaly { title, about, .. }| format!("{text}{title}: {about}\n"))
}
