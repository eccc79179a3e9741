//! `faultline harden`: lists a design's weak spots, and finds fixes that make it hold.

use super::breaking::{choices, model_of};
use super::error::CommandError;
use super::right_size::cluster_of;
use super::{exit_code, input, jobs_parser, output};
use clap::Args;
use faultline_harden::{Hardening, Repair, Request, Row, Spot, Trial, default_promises};
use faultline_jobs::JobSource;
use faultline_markup::{Align, columns};
use faultline_report::verdict::Verdict;
use faultline_scenario::Scenario;
use faultline_scenario::promise::Promise;
use serde_json::{Value, json};
use std::fmt::Write;
use std::io::IsTerminal;
use std::path::PathBuf;
use std::process::ExitCode;

#[derive(Args)]
#[command(after_help = help())]
pub struct HardenOptions {
    /// A scenario by name, a file, or a share link in quotes. The result has to survive its own faults too.
    #[arg(value_name = "NAME|FILE|LINK")]
    scenario: String,
    /// A promise to keep; may be repeated. If not given: those among the scenario's checks, or for a drawing without checks
    /// no-acknowledged-write-lost and answered:95%.
    #[arg(long)]
    promise: Vec<Promise>,
    /// The allowed faults: a fault model by name, a list of kinds such as crash,cut, or a JSON file.
    #[arg(long, value_name = "MODEL", default_value = "one-crash")]
    faults: String,
    /// The design to change; needed only if the scenario has several.
    #[arg(long, value_name = "NAME")]
    cluster: Option<String>,
    /// Only lists the weak spots, and looks for no fixes.
    #[arg(long, conflicts_with = "out")]
    no_fixes: bool,
    /// The number of parallel runs; as many as there are cores if not given. It does not affect the result.
    #[arg(long, value_name = "N", allow_negative_numbers = true, value_parser = jobs_parser())]
    jobs: Option<usize>,
    /// Prints one JSON object in place of text.
    #[arg(long)]
    json: bool,
    /// Writes the scenario with the fixes. Nothing is written unless the result held.
    #[arg(long, value_name = "FILE.json")]
    out: Option<PathBuf>,
}

fn help() -> String {
    choices()
        + "\n\nExit codes: 0 the result held, 1 no design was found that holds, 2 unusable input, 3 undecided: some runs could not be judged."
}

pub fn run(options: &HardenOptions) -> Result<ExitCode, CommandError> {
    let link = input::run(&options.scenario)?;
    output::check_out(options.out.as_deref(), options.json)?;
    let scenario = Scenario { seed: link.seed, ..link.scenario };
    let cluster = cluster_of(&scenario, options.cluster.as_deref())?;
    let promises = if options.promise.is_empty() {
        default_promises(&scenario, cluster)
    } else {
        options.promise.clone()
    };
    let mut hardening =
        Hardening::new(Request::new(scenario, cluster, promises, model_of(&options.faults)?))?;
    let jobs = options.jobs.unwrap_or_else(super::sweep::jobs);
    let (mut doing, is_watched) = (String::new(), std::io::stderr().is_terminal());
    let mut follow = |hardening: &Hardening| {
        let now = hardening.progress().doing();
        if is_watched && !now.is_empty() && std::mem::replace(&mut doing, now) != doing {
            eprintln!("{doing}");
        }
    };
    faultline_jobs::finish_with(&mut hardening, jobs, &mut follow);
    if !options.no_fixes {
        hardening.make_it_hold(Vec::new());
        faultline_jobs::finish_with(&mut hardening, jobs, &mut follow);
    }
    if options.json {
        output::print_json(&as_json(&hardening))?
    } else {
        output::print_beside(options.out.as_deref(), &as_text(&hardening))?
    }
    if let (Some(path), Some(fixed)) = (&options.out, fixed(&hardening)) {
        output::write(path, output::json_text(&fixed))?;
    }
    Ok(exit_code(verdict(&hardening)))
}

/// Returns the verdict on the repaired design, or on the table if no fixes were asked for.
fn verdict(hardening: &Hardening) -> Verdict {
    let progress = hardening.progress();
    match progress.repairs.first() {
        Some(repair) => repair.verdict.unwrap_or(Verdict::Undecided),
        None if hardening.is_over() => progress.verdict(),
        None => Verdict::Undecided,
    }
}

/// Returns the scenario with the fixes, if it has held.
pub fn fixed(hardening: &Hardening) -> Option<Scenario> {
    let changes = hardening.progress().repairs.first()?.changes();
    (verdict(hardening) == Verdict::Kept).then(|| hardening.request().scenario_with(&changes))
}

fn described(promises: &[Promise]) -> String {
    Vec::from_iter(promises.iter().map(|promise| format!("{}.", promise.describe()))).join(" ")
}

fn as_text(hardening: &Hardening) -> String {
    let (Request { scenario, cluster, promises, faults, .. }, progress) =
        (hardening.request(), hardening.progress());
    let mut out = format!("{}, seed {}\n", scenario.clusters[*cluster].name(), scenario.seed);
    let _ = writeln!(
        out,
        "Promised: {}\n{} {}\n\n{}",
        described(promises),
        faults.describe(),
        progress.lengths,
        progress.headline()
    );
    write_rows(&mut out, &progress.table());
    out.extend(progress.untried().map(|untried| format!("{untried}\n")));

    for (place, repair) in progress.repairs.iter().enumerate() {
        let alone = if place == 0 {
            String::new()
        } else {
            format!("For one promise alone: {} ", described(&repair.promises))
        };
        let _ = writeln!(out, "\n{alone}{}", repair.headline());
        for (place, made) in repair.fixes.iter().enumerate() {
            let _ = writeln!(out, "  {:>2}. {}: {}", place + 1, made.part, made.title);
            let _ = writeln!(out, "      price    {}", repair.price_of(place).unwrap_or_default());
            let _ = writeln!(out, "      sets     {}", made.settings);
            let _ = writeln!(out, "      without  {}", made.need);
        }
        out.extend(repair.total().map(|total| format!("{total}\n")));
        if !repair.left.is_empty() {
            out += "What still breaks:\n";
            write_rows(&mut out, &Vec::from_iter(&repair.left));
        }
        out.extend(
            repair.searches.iter().map(|(promise, summary)| format!("{}: {summary}\n", promise.describe())),
        );
    }
    out.replace("**", "")
}

fn write_rows(out: &mut String, rows: &[&Row]) {
    let mut cells = Vec::new();
    for row in rows {
        let lines = row.trials.iter().flat_map(|trial| {
            let mut lines = vec![trial.outcome()];
            if let Some(why) = trial.why.first().filter(|_| row.verdict == Verdict::Broken) {
                lines.extend((!trial.heading.is_empty()).then(|| format!("  {}", trial.heading)));
                lines.push(format!("  Why: {why}"));
            }
            lines
        });
        let titles = [row.title.clone()].into_iter().chain(std::iter::repeat(String::new()));
        cells.extend(titles.zip(lines).map(<[String; 2]>::from));
    }
    out.extend(columns(cells, Align::Left).iter().map(|line| format!("  {line}\n")));
}

fn verdict_name(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Kept => "held",
        Verdict::Broken => "broken",
        Verdict::Undecided => "unknown",
    }
}

pub fn as_json(hardening: &Hardening) -> Value {
    let (request, progress) = (hardening.request(), hardening.progress());
    let plain = |text: &str| text.replace("**", "");
    let trial = |trial: &Trial| {
        let promises = trial.promises.iter().map(
            |one| json!({"promise": one.promise, "verdict": verdict_name(one.verdict), "found": one.said}),
        );
        json!({
            "faults": trial.faults, "seed": trial.seed, "promises": Vec::from_iter(promises), "effect": plain(&trial.effect),
            "why": Vec::from_iter(trial.why.iter().map(|why| plain(why))), "end": plain(&trial.end), "address": trial.address,
        })
    };
    let row = |row: &Row| {
        let (part, zone) = match &row.spot {
            Spot::Part(key) => (Some(key), None),
            Spot::Zone(zone) => (None, Some(zone)),
            _ => (None, None),
        };
        json!({
            "title": row.title, "part": part, "zone": zone, "verdict": verdict_name(row.verdict),
            "runs": Vec::from_iter(row.trials.iter().map(trial)),
        })
    };
    let repair = |repair: &Repair| {
        let fixes = repair.fixes.iter().enumerate().map(|(place, made)| {
            json!({
                "fix": made.change.fix, "part": made.change.part, "title": format!("{}: {}", made.part, made.title),
                "sets": made.settings, "price": repair.price_of(place), "with_it": repair.prices.get(place + 1),
                "without_it": trial(&made.without),
            })
        });
        json!({
            "promises": repair.promises, "verdict": verdict_name(repair.verdict.unwrap_or(Verdict::Undecided)),
            "sentence": repair.headline(), "fixes": Vec::from_iter(fixes), "before": repair.prices.first(),
            "after": repair.prices.get(repair.fixes.len()), "left": Vec::from_iter(repair.left.iter().map(row)),
        })
    };
    json!({
        "scenario": request.scenario.name, "design": request.scenario.clusters[request.cluster].name(),
        "promises": request.promises, "fault_model": request.faults, "verdict": verdict_name(verdict(hardening)),
        "weak_spots": Vec::from_iter(progress.table().into_iter().map(row)),
        "repairs": Vec::from_iter(progress.repairs.iter().map(repair)),
    })
}
