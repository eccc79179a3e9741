//! `faultline right-size`: searches for the cheapest configuration, and prints the frontier or everything
//! that was tried.

use super::error::CommandError;
use super::input;
use super::sweep::{jobs, progress};
use super::{RightSizeOptions, VIOLATED, output};
use faultline_jobs::pool;
use faultline_judge::sizing::Target;
use faultline_measure::load::Spare;
use faultline_report::run_report::hash_digits;
use faultline_scenario::Scenario;
use faultline_scenario::design::Design;
use faultline_session::measured::measure_replay;
use faultline_sweep::path::{cluster_number, tree_of};
use faultline_sweep::right_size::{Job, Point, Search};
use faultline_sweep::space::{KNOBS, Space};
use faultline_workload::recorded::Recording;
use serde_json::{Map, Value, json};
use std::fmt::Write;
use std::process::ExitCode;
use std::rc::Rc;

pub fn right_size(options: &RightSizeOptions) -> Result<ExitCode, CommandError> {
    output::check_out(options.out.as_deref(), options.json)?;
    let scenario = input::scenario(&options.scenario)?;
    let target = Target {
        read_ms_p99_max: options.read_p99_ms,
        write_ms_p99_max: options.write_p99_ms,
        success_share_min: options.success_min,
        stale_share_max: options.stale_share_max,
        lost_writes_max: options.lost_writes_max,
        shown_ms_p99_max: options.shown_p99_ms,
        views_missing_max: options.views_missing_max,
        views_twice_max: options.views_twice_max,
    };
    if target.is_empty() {
        return Err(CommandError::NoTarget);
    }
    let target = target.with_success(&scenario);
    let cluster = cluster_of(&scenario, options.cluster.as_deref())?;
    if target.is_of_views() && !Design::of(&scenario.clusters[cluster]).counts_events() {
        return Err(CommandError::NoService { cluster: scenario.clusters[cluster].name().to_string() });
    }
    let seed = options.seed.unwrap_or(scenario.seed);
    let space = if options.fewer_copies { Space::with_fewer_copies } else { Space::new };
    let space = space(&scenario, cluster, KNOBS);
    let mut search = Search::new(space, target, seed, options.runs as usize);
    let recording = input::recording(&options.traffic)?;
    if let Some((recording, path)) = recording.as_ref().zip(options.traffic.workload.as_ref()) {
        super::run::print_recording_summary(recording, path, &scenario, recording.end_ns());
        if recording.end_ns() / 1_000_000 > super::DURATION_MS_MAX {
            return Err(CommandError::LongRecording { path: path.clone() });
        }
    }
    run(&mut search, recording.as_deref(), options.jobs.unwrap_or_else(jobs), options.runs);
    if options.json {
        output::print_json(&as_json(&scenario, &search, seed))?;
    } else {
        output::print_beside(options.out.as_deref(), &as_text(&scenario, &search))?;
    }
    let Some(best) = search.best() else { return Ok(ExitCode::from(VIOLATED)) };
    if let Some(path) = &options.out {
        output::write(path, output::json_text(&search.points[best].scenario))?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns the index of the cluster with the given name or kind. Without a name, the scenario must have
/// exactly one cluster.
pub fn cluster_of(scenario: &Scenario, name: Option<&str>) -> Result<usize, CommandError> {
    match name {
        Some(name) => cluster_number(&tree_of(scenario), name)
            .map_err(|unknown| CommandError::NoSuchCluster { unknown }),
        None if scenario.clusters.len() == 1 => Ok(0),
        None => {
            let names = scenario.clusters.iter().map(|cluster| cluster.name().to_string()).collect();
            Err(CommandError::WhichCluster { names })
        }
    }
}

/// Runs the search to its end, executing each round's runs in parallel.
fn run(search: &mut Search, recording: Option<&Recording>, jobs: usize, runs: u64) {
    let bar = progress(&(0..runs));
    while !search.is_over() {
        let round: Vec<Job> = search.take_all();
        let mut measured = Vec::new();
        let work = |place: u64| {
            let Job { point, seed } = round[place as usize];
            let scenario = search.points[point].scenario.clone();
            measure_replay(scenario, seed, search.space().cluster, recording.cloned().map(Rc::new))
                .expect("only what can be run is tried")
        };
        pool::in_order(jobs, round.len(), 0..round.len() as u64, work, |_, result| {
            bar.inc(1);
            measured.push(result);
            true
        });
        for (job, measured) in round.into_iter().zip(measured) {
            search.hear(job, measured);
        }
    }
    bar.finish_and_clear();
}

fn differences(search: &Search, point: &Point) -> String {
    search.space().differences(&point.configuration)
}

/// Describes the targets that a configuration misses.
fn misses(point: &Point) -> String {
    let words = point.misses.iter().map(|miss| match miss.found {
        Some(found) => format!("{} {found:.4}", miss.limit),
        None => format!("no {}", miss.limit),
    });
    let words = words.collect::<Vec<String>>().join(", ");
    if words.is_empty() { "it kept the target once".to_string() } else { format!("it has {words}") }
}

fn as_text(scenario: &Scenario, search: &Search) -> String {
    let best = search.best();
    let mut text = format!("{}: {}\n", scenario.title, scenario.clusters[search.space().cluster].name());
    let ended = if search.is_exhausted() { "nothing cheaper is left to try" } else { "all runs are used up" };
    let _ = writeln!(text, "{} configurations, {} runs; {ended}", search.points.len(), search.runs());
    let success = (search.target().success_share_min.unwrap_or(0.0) * 1e6).round() / 1e4;
    let _ = writeln!(
        text,
        "Asked of every design: {success} % of operations succeed (--success-min sets another share)."
    );
    if !search.space().copies.is_empty() {
        let copies = search.space().copies.join(", ");
        let _ = writeln!(
            text,
            "No design holds fewer replicas of the data than now, or one node in place of several ({copies}); --fewer-copies lets it."
        );
    }
    if let Some(most) = search.stale_share_held() {
        let _ = writeln!(
            text,
            "No design shows more stale data than now (at most {:.1} % of reads); --stale-share-max sets another limit.",
            most * 100.0
        );
    }
    text.push_str(match search.spare() {
        Spare::Nothing => "",
        Spare::Machine => "Its parts have room for the work of a lost machine, and keep that.\n",
        Spare::Zone => "Its parts have room for the work of a lost machine or zone, and keep that.\n",
    });
    if search.is_narrowed_by_faults() {
        text.push_str("Some designs were not tried, because they lack a node that a fault names; name one with a lower number.\n");
    }
    let _ = writeln!(text, "Searched within: {}.\n", search.space().range());
    let _ = match best {
        None => {
            let closest = search.closest().map(|closest| &search.points[closest]);
            let closest = closest.map_or(String::new(), |point| {
                format!("\nClosest: {}; {}.", differences(search, point), misses(point))
            });
            writeln!(text, "Nothing was found that keeps the target.{closest}\n")
        }
        Some(best) => {
            let (now, best) = (&search.points[0], &search.points[best]);
            let (now_usd, best_usd) = (now.usd_per_month(), best.usd_per_month());
            if let Some((then, now)) = search.staler_percent() {
                let _ = writeln!(
                    text,
                    "In the cheapest design {then:.1} % of reads get stale data, and now {now:.1} % do; --stale-share-max limits that."
                );
            }
            let keeps = if now.meets() { "keeps" } else { "does not keep" };
            writeln!(
                text,
                "Cheapest that keeps the target: ${best_usd:.0} a month ({}).\nAs it is: ${now_usd:.0}, and {keeps} it.\n",
                differences(search, best)
            )
        }
    };
    let counts_views = Design::of(&scenario.clusters[search.space().cluster]).counts_events();
    let of_views = if counts_views {
        format!("  {:>11}  {:>7}  {:>5}", "readable", "missing", "twice")
    } else {
        String::new()
    };
    let rows = search.rows();
    let has_open = rows.iter().any(|place| search.points[*place].is_open());
    let once = if has_open { "; ? did so once, and no run was left to make sure" } else { "" };
    let _ = writeln!(
        text,
        "  {:>9}  {:>9}  {:>9}  {:>8}  {:>8}  {:>5}{of_views}  configuration (* keeps the target{once})",
        "$ a month", "read p99", "write p99", "success", "stale", "lost"
    );
    for place in rows {
        let point = &search.points[place];
        let worst = point.worst.expect("the frontier was run");
        let ms = |ms: Option<f64>| ms.map_or("–".to_string(), |ms| format!("{ms:.2} ms"));
        let share =
            |share: Option<f64>| share.map_or("–".to_string(), |share| format!("{:.3} %", share * 100.0));
        let of_views = worst.views.map_or(String::new(), |views| {
            format!("  {:>11}  {:>7}  {:>5}", ms(views.shown_ms_p99), views.overdue, views.counted_twice)
        });
        let _ = writeln!(
            text,
            "{} {:>9.0}  {:>9}  {:>9}  {:>8}  {:>8}  {:>5}{of_views}  {}",
            match (point.meets(), point.is_open()) {
                (true, _) => '*',
                (_, true) => '?',
                _ => ' ',
            },
            worst.usd_per_month,
            ms(worst.read_ms_p99),
            ms(worst.write_ms_p99),
            share(worst.success_share),
            share(worst.stale_share),
            worst.lost_writes,
            differences(search, point)
        );
    }
    text
}

fn as_json(scenario: &Scenario, search: &Search, seed: u64) -> Value {
    let space = search.space();
    let point = |point: &Point| {
        let knobs = space.knobs.iter().map(|knob| knob.label.clone());
        let words = space.words(&point.configuration).into_iter().map(Value::from);
        let mut described = json!({
            "configuration": Value::Object(knobs.zip(words).collect::<Map<String, Value>>()),
            "fixed_usd_per_month": point.fixed_usd_per_month,
            "meets": point.meets(),
            "misses": point.misses,
            "trace_hashes": point.runs.iter().flatten().map(|run| hash_digits(run.trace_hash)).collect::<Vec<_>>(),
        });
        if let Some(worst) = &point.worst {
            described["usd_per_month"] = json!(worst.usd_per_month);
            described["read_ms_p99"] = json!(worst.read_ms_p99);
            described["write_ms_p99"] = json!(worst.write_ms_p99);
            described["success_share"] = json!(worst.success_share);
            described["stale_share"] = json!(worst.stale_share);
            described["lost_writes"] = json!(worst.lost_writes);
            if let Some(views) = worst.views {
                described["shown_ms_p99"] = json!(views.shown_ms_p99);
                described["views_missing"] = json!(views.overdue);
                described["views_counted_twice"] = json!(views.counted_twice);
            }
        }
        described
    };
    json!({
        "scenario": scenario.name,
        "cluster": scenario.clusters[space.cluster].name(),
        "first_seed": seed,
        "target": search.target(),
        "runs": search.runs(),
        "exhausted": search.is_exhausted(),
        "best": search.best(),
        "copies_kept": space.copies,
        "range": space.range(),
        "narrowed_by_faults": search.is_narrowed_by_faults(),
        "frontier": search.rows(),
        "points": search.points.iter().map(point).collect::<Vec<Value>>(),
    })
}
