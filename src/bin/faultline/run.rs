//! `faultline run`: runs a scenario to its end, and prints or writes the results.

use super::error::CommandError;
use super::input;
use super::output::{self, Sink};
use super::{DURATION_MS_MAX, RunOptions, exit_code, print};
use faultline_check::history::HISTORY_MAX;
use faultline_driver::replay::note_on_idle_faults;
use faultline_engine::SimTime;
use faultline_report::run_report::{RecordingReport, RunReport, hash_digits};
use faultline_report::verdict::Verdict;
use faultline_report::{brief, files, history_file, page};
use faultline_scenario::Scenario;
use faultline_scenario::schema::MachineSection;
use faultline_session::Session;
use faultline_session::link::ShareLink;
use faultline_session::warnings;
use faultline_workload::recorded::Recording;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use std::io::IsTerminal;
use std::path::Path;
use std::process::ExitCode;

/// How often the progress bar moves, per run.
const STEPS: u64 = 2_000;
/// The seconds after which a traffic replay estimates its total running time. The estimate is printed if it
/// exceeds `LONG_S` seconds.
const TIMED_FOR_S: f64 = 1.0;
const LONG_S: f64 = 10.0;

pub fn run(options: &RunOptions) -> Result<ExitCode, CommandError> {
    output::check(options.history.as_deref(), options.json)?;
    let read = if options.allow_idle { input::run_allowing_idle } else { input::run };
    let ShareLink { mut scenario, seed, commands, trace_hash, at } = read(&options.scenario)?;
    for system in &options.defaults_of {
        scenario = super::systems::with_defaults(scenario, system, |note| eprintln!("{note}"))?;
    }
    if let Some(prices) = &options.prices {
        scenario.prices.clone_from(prices);
    }
    scenario.price_overrides.retain(|own| options.price.iter().all(|new| new.item != own.item));
    scenario.price_overrides.extend(options.price.iter().cloned());
    let recording = input::recording(&options.traffic)?;
    // A longer run is a different scenario. A shorter one is the same scenario, stopped early.
    let asked_ms = options.duration_ms.map(|ms| ms as f64);
    if recording.is_none() && asked_ms.is_some_and(|ms| ms > scenario.duration_ms) {
        scenario.duration_ms = asked_ms.unwrap_or(scenario.duration_ms);
    }
    // The link's trace hash applies only if no option changes the run.
    let is_as_shared = recording.is_none()
        && options.defaults_of.is_empty()
        && options.seed.is_none_or(|asked| asked == seed);
    let shared = at.zip(trace_hash).filter(|_| is_as_shared);
    let seed = options.seed.unwrap_or(seed);
    let mut session = Session::open(scenario, Some(seed), commands, recording.clone())
        .map_err(|error| CommandError::Options { error })?;
    let longest = SimTime::from_ms(DURATION_MS_MAX);
    match options.duration_ms {
        Some(ms) => session.set_end(SimTime::from_ms(ms)),
        None if session.end() > longest => session.set_end(longest),
        None => {}
    }
    if let (Some(recording), Some(path)) = (&recording, &options.traffic.workload) {
        print_recording_summary(recording, path, session.scenario(), session.end().0);
        if session.scenario().workload.data.len() > 1 {
            eprintln!(
                "its keys are dealt out to the kinds in `workload.data` by their shares, not by their names"
            );
        }
    }
    warnings(&session).iter().for_each(|note| eprintln!("{note}"));
    session.without_checkpoints();
    options.history.as_deref().map(output::check_not_input).transpose()?;
    // Opened before the run: nobody wants to wait for a run that then cannot be written.
    let history = options.history.as_deref().map(Sink::open).transpose()?;
    if history.is_some() {
        session.keep_history();
    }
    options.report.as_deref().map_or(Ok(()), output::make_folder)?;

    let wall_ms = run_to_end(&mut session, shared);
    let workload = recording.as_ref().zip(options.traffic.workload.as_ref()).map(|(recording, path)| {
        RecordingReport::of(
            recording,
            &path.display().to_string(),
            options.traffic.time_scale,
            session.end().0,
        )
    });
    let report = RunReport::of(&session, Some(wall_ms), workload);
    if let Some((file, path)) = history.zip(options.history.as_deref()) {
        write_history(&session, file, path, &report)?;
    }
    if let Some(directory) = &options.report {
        write_report(&session, directory, &report)?;
    }
    if options.json {
        print(&format!("{}\n", report.to_json()))?;
    } else {
        let has_tables = options.all || !std::io::stdout().is_terminal();
        let text =
            brief::explained(&session, &report, has_tables) + &faultline_report::requests::text(&session);
        output::print_beside(options.history.as_deref(), &text)?;
    }
    // The process ends now. Freeing the batches of a long log one by one would take a tenth of the time of its run.
    std::mem::forget(session);
    report.checks.iter().filter(|check| !check.kept).for_each(|check| eprintln!("{check}"));
    Ok(exit_code(report.checks.iter().map(|check| check.verdict).max().unwrap_or(Verdict::Kept)))
}

/// Returns warnings about settings that do not do what the scenario's author probably expects.
pub fn warnings(session: &Session) -> Vec<String> {
    [warnings::warnings(session), notes_on_cores(session)].concat()
}

/// Warns of nodes that have a large machine type but the default core count. The type sets only the price, so
/// they cost more and are no faster.
pub fn notes_on_cores(session: &Session) -> Vec<String> {
    let usual = MachineSection::default().cores;
    let blueprints = session.clusters().iter().map(|run| run.blueprint());
    let machines = blueprints
        .flat_map(|blueprint| blueprint.directory.seats.iter().filter_map(|slot| blueprint.machine(*slot)));
    let idle = machines.filter(|machine| machine.cores == usual && machine.machine_type.ends_with("xlarge"));
    let names: std::collections::BTreeSet<_> = idle.map(|machine| &machine.machine_type).collect();
    let note = |name| {
        format!(
            "{name} is simulated with {usual} cores: `machine_type` sets the price, and `cores` beside it the speed"
        )
    };
    names.into_iter().map(note).collect()
}

/// Prints a summary of recorded traffic: the operations read, the lines skipped, and the operations after the
/// run's end.
pub fn print_recording_summary(recording: &Recording, path: &Path, scenario: &Scenario, end_ns: u64) {
    eprintln!(
        "{}: {}, {} operations on {} keys over {:.3} s",
        path.display(),
        recording.format,
        recording.taken,
        recording.keys.len(),
        recording.end_ns() as f64 / 1e9
    );
    recording.account.notes.iter().for_each(|note| eprintln!("  {note}"));
    note_on_idle_faults(scenario).iter().for_each(|note| eprintln!("  {note}"));
    if recording.skipped > 0 {
        let share = 100.0 * recording.skipped as f64 / (recording.skipped + recording.taken) as f64;
        eprintln!("{} lines were skipped, {share:.1} % of all:", recording.skipped);
        recording.account.reasons.iter().for_each(|skipped| eprintln!("  {skipped}"));
    }
    if recording.gaps_closed > 0 {
        eprintln!("{} gaps of more than a day were closed", recording.gaps_closed);
    }
    let replayed = recording.count_until_ns(end_ns) as u64;
    if replayed < recording.taken {
        eprintln!(
            "the run ends after {:.3} s, before {} of the operations; a smaller --time-scale brings them in",
            end_ns as f64 / 1e9,
            recording.taken - replayed
        );
    }
}

/// Runs to the end with a progress bar, and returns the wall time in ms. On the way, it compares the trace
/// hash with the one that a share link recorded.
// The command line may read the wall clock, because the value never affects the run.
#[allow(clippy::disallowed_methods)]
fn run_to_end(session: &mut Session, shared: Option<(SimTime, u64)>) -> f64 {
    let began = std::time::Instant::now();
    if let Some((at, hash)) = shared.filter(|(at, _)| *at <= session.end()) {
        session.run_until(at);
        let (found, hash) = (hash_digits(session.trace_hash()), hash_digits(hash));
        if found == hash {
            eprintln!("at {at} its trace hash is {found}, as when it was shared");
        } else {
            eprintln!("at {at} its trace hash is {found}, and was {hash} when it was shared");
        }
    }
    let bar = ProgressBar::with_draw_target(Some(STEPS), ProgressDrawTarget::stderr());
    let style = ProgressStyle::with_template("{bar:30} {msg} simulated, {eta} to go");
    bar.set_style(style.expect("the template is valid"));
    let end = session.end().0;
    let mut is_told = !session.is_recorded();
    for step in 1..=STEPS {
        let until = SimTime((u128::from(end) * u128::from(step) / u128::from(STEPS)) as u64);
        session.run_until(until.max(session.now()));
        bar.set_message(session.now().to_string());
        bar.set_position(step);
        let whole = began.elapsed().mul_f64(STEPS as f64 / step as f64);
        if !is_told && began.elapsed().as_secs_f64() > TIMED_FOR_S && whole.as_secs_f64() > LONG_S {
            is_told = true;
            let whole = indicatif::HumanDuration(whole);
            bar.suspend(|| {
                eprintln!("the replay will take about {whole} on this computer; --duration-ms ends it sooner")
            });
        }
    }
    bar.finish_and_clear();
    began.elapsed().as_secs_f64() * 1_000.0
}

fn write_history(session: &Session, file: Sink, path: &Path, report: &RunReport) -> Result<(), CommandError> {
    let mut count = None;
    file.fill(|out| history_file::write(session, out).map(|written| count = Some(written)))?;
    let invoked: u64 = report.clusters.iter().map(|cluster| cluster.operations.invoked).sum();
    if session.scenario().has_transactions() && count < Some(HISTORY_MAX as u64) {
        eprintln!(
            "{}: holds single reads and writes, and leaves out those that were rolled back",
            path.display()
        );
    } else if let Some(count) = count.filter(|count| *count < invoked) {
        eprintln!("{}: holds {count} of {invoked} operations; a history keeps no more", path.display());
    }
    Ok(())
}

fn write_report(session: &Session, directory: &Path, report: &RunReport) -> Result<(), CommandError> {
    let write = |name: &str, text: String| output::write(&directory.join(name), text);
    write("index.html", page::page(session, report))?;
    for name in files::names(session) {
        write(&name, files::text(session, report, &name).unwrap_or_default())?;
    }
    Ok(())
}
