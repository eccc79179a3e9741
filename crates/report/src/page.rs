//! Renders a report as one HTML page: metrics, plots, faults and narration.
//!
//! The page is self-contained, with no scripts, other files or network access. Its plots are SVG, drawn by
//! the same code as the interactive charts. All text is escaped.

use super::plots::{Plots, WORDS};
use super::run_report::{FaultReport, RunReport};
use super::table;
use faultline_markup::escape;
use faultline_measure::written::whole;
use faultline_session::Session;
use faultline_session::frames::ending_of;
use faultline_texts::text;
use faultline_words::frame::Severity;
use faultline_words::story::{Sentence, names, read};
use std::fmt::Write;

pub const STYLE: &str = "
:root { color-scheme: light; }
body { margin: 2rem auto; max-width: 62rem; padding: 0 1rem; background: #f6f4ef; color: #1b1f27;
  font: 1rem/1.5 system-ui, sans-serif; font-variant-numeric: tabular-nums; }
h1 { margin: 0; font-size: 1.6rem; } h2 { margin: 2rem 0 .5rem; font-size: 1.1rem; }
p { margin: .3rem 0; } .soft { color: #5a6373; }
.scroll { overflow-x: auto; }
table { border-collapse: collapse; } th, td { padding: .15rem .8rem .15rem 0; text-align: right; }
th:first-child, td:first-child { text-align: left; white-space: pre; font-weight: normal; }
thead th { border-bottom: 2px solid currentcolor; } td.words { text-align: left; } tbody tr:nth-child(even) { background: #efece5; }
.plots { display: grid; grid-template-columns: repeat(auto-fill, minmax(20rem, 1fr)); gap: 1rem; }
figure { margin: 0; padding: .6rem; background: #fff; border-radius: 8px; }
figcaption { display: flex; justify-content: space-between; } svg { width: 100%; height: auto; display: block; }
ol { list-style: none; padding: 0; } li { margin: .2rem 0; } time { display: inline-block; min-width: 5.5rem; color: #5a6373; }
.warning { color: #7d6000; } .violation { color: #b91f37; }
code { font-family: ui-monospace, monospace; overflow-wrap: anywhere; }
";

/// Renders a session's current state and its report as an HTML page.
pub fn page(session: &Session, report: &RunReport) -> String {
    let mut out = String::new();
    let title = escape(&report.title);
    let _ = write!(
        out,
        "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src 'unsafe-inline'\">\n\
         <title>{title} – Faultline</title>\n<style>{STYLE}</style>\n</head>\n<body>\n\
         <h1>{title}</h1>\n<p>{}</p>\n<p class=\"soft\">Seed {}; {}.</p>\n",
        escape(&session.scenario().question),
        report.seed,
        escape(&table::ran(report))
    );
    outcomes(&mut out, session);
    checks(&mut out, report);
    figures(&mut out, report);
    bills(&mut out, report);
    plots(&mut out, session);
    faults(&mut out, &report.faults);
    recording(&mut out, report);
    narration(&mut out, session);
    let _ = write!(
        out,
        "<h2>What was assumed</h2>\n<p>Prices: {}, {}. {}</p>\n<p>The scenario in full, with every default, \
         and all figures are in <code>report.json</code> and <code>scenario.json</code> beside this page.</p>\n\
         </body>\n</html>\n",
        escape(&session.prices().title),
        escape(&session.prices().date),
        escape(&session.prices().note)
    );
    out
}

fn checks(out: &mut String, report: &RunReport) {
    if report.checks.is_empty() {
        return;
    }
    out.push_str("<h2>Checks</h2>\n<ol>\n");
    for check in &report.checks {
        let class = if check.kept { "" } else { " class=\"violation\"" };
        let _ = writeln!(out, "<li{class}>{}</li>", escape(&check.to_string()));
    }
    out.push_str("</ol>\n");
}

fn figures(out: &mut String, report: &RunReport) {
    out.push_str("<h2>Figures</h2>\n<div class=\"scroll\"><table>\n<thead><tr><th></th>");
    for (at, cluster) in report.clusters.iter().enumerate() {
        let (red, green, blue) = WORDS[at % WORDS.len()];
        let name = escape(&cluster.name);
        let _ = write!(out, "<th scope=\"col\" style=\"color:rgb({red},{green},{blue})\">{name}</th>");
    }
    out.push_str("</tr></thead>\n<tbody>\n");
    for row in table::rows(report) {
        let _ = write!(out, "<tr><th scope=\"row\">{}</th>", escape(&row.indented()));
        for value in &row.values {
            let _ = write!(out, "<td>{}</td>", escape(value));
        }
        out.push_str("</tr>\n");
    }
    out.push_str("</tbody>\n</table></div>\n");
    for cluster in report.clusters.iter().filter(|cluster| !cluster.causes.is_empty()) {
        let causes: Vec<String> =
            cluster.causes.iter().map(|cause| format!("{} {}", whole(cause.count), cause.cause)).collect();
        let _ = writeln!(out, "<p>{}, not ok: {}.</p>", escape(&cluster.name), escape(&causes.join(", ")));
    }
}

fn bills(out: &mut String, report: &RunReport) {
    for cluster in &report.clusters {
        for table in &cluster.bill {
            let _ = write!(
                out,
                "<h2>{}: {}</h2>\n<div class=\"scroll\"><table>\n",
                escape(&cluster.name),
                escape(&table.title)
            );
            if !table.head.is_empty() {
                let cells: String = table
                    .head
                    .iter()
                    .map(|cell| format!("<th scope=\"col\">{}</th>", escape(cell)))
                    .collect();
                let _ = writeln!(out, "<thead><tr>{cells}</tr></thead>");
            }
            out.push_str("<tbody>\n");
            for row in &table.rows {
                let _ = write!(out, "<tr><th scope=\"row\">{}</th>", escape(&row[0]));
                let class = if table.head.is_empty() { " class=\"words\"" } else { "" };
                for cell in &row[1..] {
                    let _ = write!(out, "<td{class}>{}</td>", escape(cell));
                }
                out.push_str("</tr>\n");
            }
            let _ = write!(
                out,
                "</tbody>\n</table></div>\n<p>{}</p>\n<p class=\"soft\">{}</p>\n",
                escape(&table.note),
                escape(&table.assumes)
            );
        }
    }
}

fn plots(out: &mut String, session: &Session) {
    out.push_str("<h2>Over time</h2>\n<p class=\"soft\">Red bands: faults.</p>\n<div class=\"plots\">\n");
    let plots = Plots::of(session);
    for measure in plots.measures() {
        let _ = writeln!(
            out,
            "<figure><figcaption><span>{}</span><span class=\"soft\">{}</span></figcaption>{}</figure>",
            escape(measure.title()),
            escape(measure.unit()),
            plots.svg(measure)
        );
    }
    out.push_str("</div>\n");
}

fn faults(out: &mut String, faults: &[FaultReport]) {
    out.push_str("<h2>Faults, and what they touched</h2>\n");
    if faults.is_empty() {
        out.push_str("<p>None.</p>\n");
        return;
    }
    out.push_str("<ol>\n");
    for fault in faults {
        let _ = writeln!(out, "<li>{}</li>", escape(&table::fault_line(fault)));
    }
    out.push_str("</ol>\n");
}

fn recording(out: &mut String, report: &RunReport) {
    let Some(recording) = &report.workload else { return };
    let _ = writeln!(
        out,
        "<h2>Recorded traffic</h2>\n<p>{}: {}, times scaled by {}. {} operations on {} keys were taken, {} of them \
         replayed; {} lines could not be read.</p>",
        escape(&recording.file),
        recording.format,
        recording.time_scale,
        whole(recording.taken),
        whole(recording.keys),
        whole(recording.replayed),
        whole(recording.skipped)
    );
    if !recording.skipped_for.is_empty() {
        out.push_str("<ol>\n");
        for skipped in &recording.skipped_for {
            let _ = writeln!(out, "<li><code>{}</code></li>", escape(&skipped.to_string()));
        }
        out.push_str("</ol>\n");
    }
    for note in &recording.notes {
        let _ = writeln!(out, "<p>How it was read: {}.</p>", escape(note));
    }
}

/// Writes the HTML section that summarizes each design's outcome.
fn outcomes(out: &mut String, session: &Session) {
    let ending = ending_of(session);
    let _ = writeln!(out, "<h2>{}</h2>\n<ul>", text!("ending.title"));
    for came in &ending.designs {
        let _ = writeln!(out, "<li><b>{}</b>: {}</li>", escape(&came.name), strong(&came.sentence));
    }
    let _ = writeln!(out, "</ul>\n<p><b>{}</b> {}</p>", text!("ending.next"), strong(&ending.next));
    for section in super::explanations::sections(session) {
        let _ = writeln!(out, "<h3>{}</h3>", escape(&section.heading));
        for (name, rows) in &section.designs {
            let _ = writeln!(out, "<p><b>{}</b></p>\n<ul>", escape(name));
            for (label, sentence) in rows {
                let _ = writeln!(out, "<li>{label}: {}</li>", strong(sentence));
            }
            out.push_str("</ul>\n");
        }
    }
}

fn narration(out: &mut String, session: &Session) {
    out.push_str("<h2>What happened</h2>\n<ol>\n");
    for Sentence { line, clusters } in read(session.narration()) {
        let class = match line.severity {
            Severity::Plain | Severity::Good => "",
            Severity::Warning => " class=\"warning\"",
            Severity::Violation => " class=\"violation\"",
        };
        let cluster = names(session.clusters(), &clusters)
            .map_or(String::new(), |names| format!("{}: ", escape(&names)));
        let seconds = line.at_ns as f64 / 1e9;
        let _ = writeln!(out, "<li{class}><time>{seconds:.3} s</time> {cluster}{}</li>", strong(&line.text));
    }
    out.push_str("</ol>\n");
}

/// Escapes a narration line for HTML, and turns `**` pairs into `<strong>`.
fn strong(text: &str) -> String {
    let parts: Vec<String> = text.split("**").map(escape).collect();
    let mut out = String::new();
    for (at, part) in parts.iter().enumerate() {
        // Odd parts stand between two marks, except after a mark that is never closed.
        if at % 2 == 1 && at + 1 < parts.len() {
            let _ = write!(out, "<strong>{part}</strong>");
        } else {
            out.push_str(part);
        }
    }
    out
}
