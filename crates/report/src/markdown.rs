//! Renders a report as Markdown, for a wiki, an issue or a submission: metrics, costs, faults and narration.
//!
//! Tables use GitHub's syntax. All text is escaped, because scenarios are untrusted.

use super::run_report::RunReport;
use super::table;
use faultline_session::Session;
use faultline_session::frames::ending_of;
use faultline_texts::text;
use faultline_words::frame::Severity;
use faultline_words::story::{Sentence, names, read};
use std::fmt::Write;

/// Renders a session's current state and its report as Markdown.
pub fn text(session: &Session, report: &RunReport) -> String {
    let mut out = format!(
        "# {}\n\n{}\n\n{}\n",
        escape(&report.title),
        escape(&session.scenario().question),
        escape(&text!("report.seed", seed = report.seed, ran = table::ran(report)))
    );
    list(&mut out, text!("report.checks"), report.checks.iter().map(|check| escape(&check.to_string())));
    let names = report.clusters.iter().map(|cluster| cluster.name.as_str());
    let head: Vec<&str> = std::iter::once("").chain(names).collect();
    let ending = ending_of(session);
    let came = ending
        .designs
        .iter()
        .map(|came| format!("**{}**: {}", escape(&came.name), emphasised(&came.sentence)));
    list(&mut out, text!("ending.title"), came);
    let _ = write!(out, "\n{} {}\n", text!("ending.next"), emphasised(&ending.next));
    for section in super::explanations::sections(session) {
        let design = |(name, rows): &(String, Vec<(&str, String)>)| {
            let rows =
                rows.iter().map(|(label, sentence)| format!("\n  - {label}: {}", emphasised(sentence)));
            format!("**{}**{}", escape(name), String::from_iter(rows))
        };
        list(&mut out, &escape(&section.heading), section.designs.iter().map(design));
    }
    let _ = write!(out, "\n## {}\n\n", text!("report.figures"));
    row(&mut out, &head);
    rule(&mut out, head.len(), true);
    for figures in table::rows(report) {
        let label = format!("{}{}", if figures.is_part { "– " } else { "" }, figures.label);
        let cells: Vec<&str> =
            std::iter::once(label.as_str()).chain(figures.values.iter().map(String::as_str)).collect();
        row(&mut out, &cells);
    }
    bills(&mut out, report);
    list(
        &mut out,
        text!("report.faults"),
        report.faults.iter().map(|fault| escape(&table::fault_line(fault))),
    );
    narration(&mut out, session);
    let prices = session.prices();
    let _ = write!(
        out,
        "\n## {}\n\n{}\n",
        text!("report.assumed"),
        escape(&text!("report.prices", title = prices.title, date = prices.date, note = prices.note))
    );
    if let Some(address) = &report.address {
        // Invisible to readers. Opening the file in Faultline restores the run.
        let _ = write!(out, "\n<!-- {address} -->\n");
    }
    out
}

/// Escapes a sentence, and keeps its emphasis.
fn emphasised(sentence: &str) -> String {
    Vec::from_iter(sentence.split("**").map(escape)).join("**")
}

fn bills(out: &mut String, report: &RunReport) {
    for cluster in &report.clusters {
        for table in &cluster.bill {
            let _ = write!(out, "\n## {}: {}\n\n", escape(&cluster.name), escape(&table.title));
            let columns = table.rows.iter().map(Vec::len).max().unwrap_or(0).max(table.head.len());
            let cells = |line: &[String]| -> Vec<String> {
                (0..columns).map(|column| line.get(column).cloned().unwrap_or_default()).collect()
            };
            row(out, &cells(&table.head));
            // Text is left-aligned, and numbers are right-aligned.
            rule(out, columns, !table.head.is_empty());
            table.rows.iter().for_each(|line| row(out, &cells(line)));
            for text in [&table.note, &table.assumes].into_iter().filter(|text| !text.is_empty()) {
                let _ = write!(out, "\n{}\n", escape(text));
            }
        }
    }
}

fn narration(out: &mut String, session: &Session) {
    let line = |Sentence { line, clusters }: Sentence| {
        let what = match line.severity {
            Severity::Plain | Severity::Good => line.text.clone(),
            Severity::Warning => text!("report.watch", what = line.text),
            Severity::Violation => text!("report.violation", what = line.text),
        };
        let cluster = names(session.clusters(), &clusters)
            .map_or(String::new(), |names| format!("{}: ", escape(&names)));
        format!("{:.3} s {cluster}{}", line.at_ns as f64 / 1e9, emphasised(&what))
    };
    list(out, text!("report.happened"), read(session.narration()).into_iter().map(line));
}

/// Writes a heading and a bullet list, or nothing if the list is empty.
fn list(out: &mut String, heading: &str, entries: impl Iterator<Item = String>) {
    for (number, entry) in entries.enumerate() {
        if number == 0 {
            let _ = write!(out, "\n## {heading}\n\n");
        }
        let _ = writeln!(out, "- {entry}");
    }
}

fn row(out: &mut String, cells: &[impl AsRef<str>]) {
    for cell in cells {
        let _ = write!(out, "| {} ", escape(cell.as_ref()));
    }
    out.push_str("|\n");
}

/// Writes the separator line between a Markdown table's header and its rows.
fn rule(out: &mut String, columns: usize, ends_aligned: bool) {
    for column in 0..columns {
        out.push_str(if column > 0 && ends_aligned { "| ---: " } else { "| --- " });
    }
    out.push_str("|\n");
}

/// Escapes Markdown syntax in a text, and replaces line breaks with spaces.
pub fn escape(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '\n' | '\r' => out.push(' '),
            '\\' | '`' | '*' | '_' | '[' | ']' | '<' | '>' | '|' | '#' | '&' | '~' => {
                out.push('\\');
                out.push(character);
            }
            _ => out.push(character),
        }
    }
    out
}
