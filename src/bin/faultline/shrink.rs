//! `faultline shrink`: looks for a smaller run that still breaks the same promise.

use super::error::CommandError;
use super::input;
use super::sweep::progress;
use super::{ShrinkOptions, VIOLATED, output};
use faultline_search::shrink::{Shrink, Size, link_to};
use serde_json::{Value, json};
use std::fmt::Write;
use std::process::ExitCode;

pub fn shrink(options: &ShrinkOptions) -> Result<ExitCode, CommandError> {
    output::check_out(options.out.as_deref(), options.json)?;
    let answer = |text: &str, object: Value| {
        if options.json {
            output::print_json(&object)
        } else {
            output::print_beside(options.out.as_deref(), text)
        }
    };
    let (session, cluster) = input::finished_run(&options.run)?;
    let marks = session.state().marks().iter();
    let mut marks = marks.filter(|mark| cluster.is_none_or(|cluster| cluster == usize::from(mark.cluster)));
    let mark = marks.nth(options.number as usize - 1);
    let wanted = mark.map(|mark| (usize::from(mark.cluster), mark.violation.broken));
    let search = wanted.and_then(|wanted| {
        Shrink::new(session.scenario(), session.seed(), session.commands(), wanted, options.runs as u32)
    });
    let (Some(mut search), Some((_, broken))) = (search, wanted) else {
        let text = format!(
            "There is no violation {} in this run; `faultline explain` lists them.\n",
            options.number
        );
        answer(&text, json!({"violation": null}))?;
        return Ok(ExitCode::from(VIOLATED));
    };
    let bar = progress(&(0..options.runs));
    while search.step() {
        bar.inc(1);
    }
    bar.finish_and_clear();

    let best = search.best();
    let (before, after) = (search.sizes().0, Size::of(&best));
    let mut out = String::new();
    let _ = writeln!(out, "{}, after {} runs", broken.name(), search.runs());
    table(&mut out, before, after);
    if let Some(path) = &options.out {
        output::write(path, output::json_text(&best))?;
        let _ = writeln!(out, "\nfaultline explain {}", path.display());
    }
    let link = link_to(best.clone());
    if !link.is_empty() {
        let _ = writeln!(out, "\nIn the page: #{link}");
    }
    let object = json!({
        "violation": broken.name(), "runs": search.runs(), "before": as_json(before), "after": as_json(after),
        "scenario": best, "address": (!link.is_empty()).then(|| format!("#{link}")),
    });
    answer(&out, object).map(|()| ExitCode::SUCCESS)
}

fn as_json(Size { faults, duration_ms, clients, keys, nodes }: Size) -> Value {
    json!({"faults": faults, "duration_ms": duration_ms, "clients": clients, "keys": keys, "nodes": nodes})
}

fn table(out: &mut String, before: Size, after: Size) {
    let _ = writeln!(out, "{:<12}{:>10}{:>10}", "", "before", "now");
    let names = ["faults", "seconds", "clients", "keys", "nodes"];
    for ((name, before), after) in names.into_iter().zip(before.figures()).zip(after.figures()) {
        let _ = writeln!(out, "{name:<12}{before:>10}{after:>10}");
    }
}
