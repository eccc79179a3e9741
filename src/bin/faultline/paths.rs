//! `faultline paths`: what each request does in a design.

use super::error::CommandError;
use super::right_size::cluster_of;
use super::{input, output};
use clap::Args;
use faultline_board::paths::PathWords;
use faultline_scenario::Scenario;
use faultline_scenario::design::{Design, Part};
use faultline_scenario::flow::{Path, Request, Step};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fmt::Write;
use std::process::ExitCode;

#[derive(Args)]
#[command(after_help = "\
For each kind of request: the parts that it passes, when a write is acknowledged, and what follows later. It also
points out a copy that nothing updates, a write that reaches no store, and a part without work. Nothing is simulated.")]
pub struct PathsOptions {
    /// A scenario by name, a scenario file, or a share link in quotes.
    #[arg(value_name = "NAME|FILE|LINK")]
    scenario: String,
    /// Only this design, by its name or kind.
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// Leaves out the parts and wires that cannot run, and describes the rest.
    #[arg(long)]
    allow_idle: bool,
    /// Prints one JSON object with `clusters`, each with its `requests` and its `idle` parts.
    #[arg(long)]
    json: bool,
}

pub fn paths(options: &PathsOptions) -> Result<ExitCode, CommandError> {
    let open = if options.allow_idle { input::run_allowing_idle } else { input::run };
    let scenario = open(&options.scenario)?.scenario;
    let only = options.cluster.as_deref().map(|name| cluster_of(&scenario, Some(name))).transpose()?;
    if options.json {
        output::print_json(&as_json(&scenario, only))?
    } else {
        output::print(&as_text(&scenario, only))?
    }
    Ok(ExitCode::SUCCESS)
}

fn designs(scenario: &Scenario, only: Option<usize>) -> impl Iterator<Item = Design> {
    let clusters = scenario.clusters.iter().enumerate();
    clusters
        .filter(move |(place, _)| only.is_none_or(|only| only == *place))
        .map(|(_, cluster)| Design::of(cluster))
}

/// Describes the requests of all designs of a scenario, or of `only` one.
pub fn as_text(scenario: &Scenario, only: Option<usize>) -> String {
    let mut out = String::new();
    for design in designs(scenario, only) {
        let name =
            |key: &str| design.parts.iter().find(|part| part.key == key).map_or(key, Part::name).to_string();
        let (flows, words) = (design.flows(scenario), PathWords::new(&design, name));
        let _ = writeln!(out, "{}{}", if out.is_empty() { "" } else { "\n" }, design.name);
        for (request, path) in
            flows.requests.iter().flat_map(|request| request.paths.iter().map(move |path| (request, path)))
        {
            let _ = writeln!(out, "\n  {}", words.title(request, path));
            for line in words.lines(path) {
                let _ = writeln!(out, "  {:>7}  {}", line.numbers, line.text);
            }
            for gap in words.gaps(path) {
                let _ = writeln!(out, "  {:>7}  {gap}", "!");
            }
        }
        out.extend(words.idle(&flows, &[]).map(|idle| format!("\n  {idle}\n")));
    }
    out
}

fn as_json(scenario: &Scenario, only: Option<usize>) -> Value {
    let cluster = |design: Design| {
        let (flows, words) = (design.flows(scenario), PathWords::new(&design, str::to_string));
        let key = |part: usize| design.parts[part].key.as_str();
        let keys = |parts: &[usize]| Vec::from_iter(parts.iter().copied().map(key));
        let step = |step: &Step| {
            let does = design.wires[step.wire].meaning;
            json!({"from": key(step.from), "to": key(step.to), "as": does, "later": step.is_later})
        };
        let path = |request: &Request, path: &Path| {
            json!({
                "title": words.title(request, path),
                "operation": if path.is_write { "write" } else { "read" },
                "data": Vec::from_iter(path.data.iter().filter(|data| !data.is_empty())),
                "steps": Value::from_iter(path.steps.iter().map(step)),
                "confirmed_by": Value::from_iter(path.holders.iter().map(|parts| keys(parts))),
                "text": Value::from_iter(words.lines(path).into_iter().map(|line| line.text)),
                "warnings": words.gaps(path),
            })
        };
        let request = |request: &Request| {
            let paths = Value::from_iter(request.paths.iter().map(|own| path(request, own)));
            json!({"name": request.name, "parts": BTreeSet::from_iter(request.parts().into_iter().map(key)), "paths": paths})
        };
        json!({"name": design.name, "requests": Value::from_iter(flows.requests.iter().map(request)), "idle": keys(&flows.idle)})
    };
    json!({"clusters": Value::from_iter(designs(scenario, only).map(cluster))})
}
