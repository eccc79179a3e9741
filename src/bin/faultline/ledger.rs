//! `faultline ledger`: shows the fate of the writes that each side of a network partition accepted.

use super::error::CommandError;
use super::input;
use super::{LedgerOptions, VIOLATED, output};
use faultline_check::split::WriteOutcome;
use faultline_markup::{Align, columns};
use faultline_report::csv::line;
use faultline_report::cut_ledger::{self, COLUMNS, CutLedger, healed_cuts};
use serde_json::{Value, json};
use std::fmt::Write;
use std::process::ExitCode;

pub fn ledger(options: &LedgerOptions) -> Result<ExitCode, CommandError> {
    output::check(options.csv.as_deref(), options.json)?;
    let (session, cluster) = input::finished_run(&options.run)?;
    let cuts = healed_cuts(&session);
    let answer = |text: &str, clusters: &[Value]| {
        if options.json {
            output::print_json(&json!({"cut": options.cut, "cuts_healed": cuts.len(), "clusters": clusters}))
        } else {
            output::print_beside(options.csv.as_deref(), text)
        }
    };
    let Some(cut) = cuts.get(options.cut as usize - 1) else {
        let count = cuts.len();
        answer(&format!("{count} network partitions were healed in this run; --cut goes from 1.\n"), &[])?;
        return Ok(ExitCode::from(VIOLATED));
    };
    let (mut out, mut clusters) = (String::new(), Vec::new());
    // The cluster comes last, so that the other columns stand where they do in the page's table.
    let mut csv = COLUMNS.join(",") + ",cluster\n";
    for number in 0..session.clusters().len() {
        if cluster.is_some_and(|cluster| cluster != number) {
            continue;
        }
        let Some(ledger) = cut_ledger::of(&session, cut.number, number) else { continue };
        let name = session.clusters()[number].name();
        table(&mut out, name, &ledger);
        clusters.push(as_json(name, &ledger));
        csv.extend(ledger.lines.iter().map(|cells| line(&[&cells[..], &[name.to_string()]].concat())));
    }
    if let Some(path) = &options.csv {
        output::check_not_input(path)?;
        output::write(path, csv)?;
    }
    answer(&out, &clusters).map(|()| ExitCode::SUCCESS)
}

fn as_json(cluster: &str, ledger: &CutLedger) -> Value {
    let names = WriteOutcome::ALL.map(|outcome| match outcome {
        WriteOutcome::Kept => "kept",
        WriteOutcome::Overwritten => "overwritten",
        WriteOutcome::Displaced => "displaced",
        WriteOutcome::Conflicted => "conflicted",
        WriteOutcome::Lost => "lost",
    });
    let sides = ledger.table().into_iter().map(
        |(side, counts)| json!({"side": side, "fates": Value::from_iter(names.into_iter().zip(counts))}),
    );
    json!({
        "name": cluster, "fault": ledger.fault, "accepted": ledger.writes.len(), "left_out": ledger.left_out,
        "sides": Value::from_iter(sides),
    })
}

fn table(out: &mut String, cluster: &str, ledger: &CutLedger) {
    let _ = writeln!(out, "{cluster}, {}: {} writes were accepted", ledger.fault, ledger.writes.len());
    let rows = ledger.table();
    let mut cells = vec![Vec::from_iter(
        [String::new()].into_iter().chain(rows.iter().map(|(side, _)| side.to_string())),
    )];
    for (at, outcome) in WriteOutcome::ALL.into_iter().enumerate() {
        let counts = rows.iter().map(|(_, counts)| counts[at].to_string());
        cells.push([cut_ledger::words(outcome).to_string()].into_iter().chain(counts).collect());
    }
    out.extend(columns(cells, Align::RightFrom(1)).iter().map(|line| format!("  {line}\n")));
    if ledger.left_out > 0 {
        let _ = writeln!(out, "  and {} more writes, which are not looked at", ledger.left_out);
    }
    out.push('\n');
}
