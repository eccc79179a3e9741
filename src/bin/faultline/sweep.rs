//! `faultline sweep`: runs every combination of parameters, writes a row for each, and resumes after an
//! interruption.
//!
//! The sweep's plan is saved beside the table, as `FILE.csv.plan.json`. A restarted sweep keeps the existing
//! rows, drops a torn last row, and runs the rest. It refuses to continue a table with a different plan.

use super::error::CommandError;
use super::input;
use super::{SweepOptions, output, print, terminal};
use faultline_jobs::pool;
use faultline_session::behaviour::{BEHAVIOUR, FIRST_BEHAVIOUR};
use faultline_sweep::limits::WAITING_PER_JOB_MAX;
use faultline_sweep::plan::{Plan, Slice};
use faultline_sweep::row::Table;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use serde_json::{Value, json};
use std::fs::{self, File, OpenOptions};
use std::io::{BufRead, BufReader, ErrorKind, Seek, SeekFrom, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::thread;

pub fn sweep(options: &SweepOptions) -> Result<ExitCode, CommandError> {
    let out = options.out.as_ref().filter(|path| !output::is_standard(path));
    if let Some(path) = out {
        output::check_regular(path)?;
        output::check(Some(path), false)?;
    }
    let scenario = input::scenario(&options.scenario)?;
    out.map(|path| output::check_not_input(path)).transpose()?;
    let plan = Plan::new(&scenario, &options.vary, options.seeds)
        .map_err(|error| CommandError::Plan { error: Box::new(error) })?;
    let slice = options.slice.unwrap_or(Slice::WHOLE);
    let table = Table::of(&plan);
    let all = plan.slice(slice);
    let header = if slice.number == 1 { table.header() } else { String::new() };
    if plan.unusable_runs() > 0 {
        eprintln!(
            "{} of the {} runs cannot be run: the column `error` says why",
            plan.unusable_runs(),
            plan.runs()
        );
    }
    let jobs = options.jobs.unwrap_or_else(jobs);
    let bar = progress(&all);
    let Some(path) = out else {
        print(if options.json { "[" } else { &header })?;
        let row = |run| {
            if options.json {
                format!("{}\n{}", if run == all.start { "" } else { "," }, table.object(run))
            } else {
                terminal::with_one_line_names(&table.row(run))
            }
        };
        let mut result = Ok(());
        run(row, all.clone(), jobs, &bar, |row| match terminal::Stdout.write_all(row.as_bytes()) {
            Ok(()) => true,
            // A closed pipe (`| head`) is not an error.
            Err(error) if error.kind() == ErrorKind::BrokenPipe => false,
            Err(error) => {
                result = Err(CommandError::Output { error });
                false
            }
        });
        result?;
        return print(if options.json { "\n]\n" } else { "" }).map(|()| ExitCode::SUCCESS);
    };
    let unwritable = |error| CommandError::Unwritable { path: path.clone(), error };
    let (mut file, rows) = open(path, &header, &all, &description(&plan, slice, &table))?;
    let left = all.start + rows..all.end;
    if rows > 0 {
        eprintln!("{}: {rows} of {} rows are there already", path.display(), all.end - all.start);
    }
    bar.set_position(rows);
    let mut written = Ok(());
    // Each row is written immediately, so an interruption can tear only the last row.
    run(
        |run| table.row(run),
        left,
        jobs,
        &bar,
        |row| {
            written = file.write_all(row.as_bytes());
            written.is_ok()
        },
    );
    written.map_err(unwritable)?;
    eprintln!("{}: {} rows", path.display(), all.end - all.start);
    if options.json {
        output::print_json(
            &json!({"file": path.to_string_lossy(), "rows": all.end - all.start, "rows_kept": rows}),
        )?;
    }
    Ok(ExitCode::SUCCESS)
}

fn run(
    row: impl Fn(u64) -> String + Sync,
    runs: Range<u64>,
    jobs: usize,
    bar: &ProgressBar,
    mut write: impl FnMut(&str) -> bool,
) {
    pool::in_order(jobs, jobs * WAITING_PER_JOB_MAX, runs, row, |_, row| {
        bar.inc(1);
        write(&row)
    });
    bar.finish_and_clear();
}

/// Returns the default number of parallel jobs: the number of cores.
pub fn jobs() -> usize {
    thread::available_parallelism().map_or(1, usize::from)
}

/// Creates a progress bar, which is drawn only if standard error is a terminal.
pub fn progress(runs: &Range<u64>) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(Some(runs.end - runs.start), ProgressDrawTarget::stderr());
    let style = ProgressStyle::with_template("{bar:30} {pos} of {len} runs, {eta} to go");
    bar.set_style(style.expect("the template is valid"));
    bar
}

/// Returns all inputs that determine a sweep's CSV output, to be saved in the plan file beside it.
fn description(plan: &Plan, slice: Slice, table: &Table) -> Value {
    let varied = plan.varied().iter().map(|varied| json!({"path": varied.name, "values": varied.values}));
    json!({
        "faultline": env!("CARGO_PKG_VERSION"),
        "behaviour": BEHAVIOUR,
        "scenario": plan.scenario(),
        "vary": varied.collect::<Vec<Value>>(),
        "seeds": [plan.seeds().first, plan.seeds().last],
        "slice": [slice.number, slice.of],
        "columns": table.header(),
    })
}

/// Opens a sweep's CSV file for appending, removes an incomplete last row, and returns the file and its row
/// count.
fn open(
    path: &Path,
    header: &str,
    all: &Range<u64>,
    description: &Value,
) -> Result<(File, u64), CommandError> {
    let unwritable = |error| CommandError::Unwritable { path: path.to_path_buf(), error };
    let plan_path = PathBuf::from(format!("{}.plan.json", path.display()));
    output::check_regular(&plan_path)?;
    let has_rows = path.metadata().is_ok_and(|metadata| metadata.len() > 0);
    if has_rows {
        check_description(path, &plan_path, description)?;
    } else {
        fs::write(&plan_path, format!("{description:#}\n"))
            .map_err(|error| CommandError::Unwritable { path: plan_path, error })?;
    }
    let mut file = OpenOptions::new()
        .read(true)
        .write(true)
        .create(true)
        .truncate(false)
        .open(path)
        .map_err(unwritable)?;
    let (bytes, rows) = whole_rows(&file, path, header, all)?;
    file.set_len(bytes).and_then(|()| file.seek(SeekFrom::End(0))).map_err(unwritable)?;
    if bytes == 0 {
        file.write_all(header.as_bytes()).map_err(unwritable)?;
    }
    Ok((file, rows))
}

fn check_description(path: &Path, plan_path: &Path, description: &Value) -> Result<(), CommandError> {
    let other = |what: String| CommandError::OtherTable { path: path.to_path_buf(), what };
    let text = fs::read_to_string(plan_path).map_err(|_| {
        other(format!("there is no {} beside it that says which sweep made it", plan_path.display()))
    })?;
    let mut found: Value = serde_json::from_str(&text).unwrap_or_default();
    if let Some(found) = found.as_object_mut() {
        found.entry("behaviour").or_insert(FIRST_BEHAVIOUR.into());
    }
    let fields = description.as_object().expect("it is an object");
    match fields.iter().find(|(name, value)| found[name.as_str()] != **value) {
        None => Ok(()),
        Some((name, _)) if name == "scenario" => Err(other("of another scenario".to_string())),
        Some((name, value)) => {
            Err(other(format!("its {name} was {}, and now is {value}", found[name.as_str()])))
        }
    }
}

/// Returns the byte length and row count of the complete rows at the start of a sweep's CSV file.
fn whole_rows(file: &File, path: &Path, header: &str, all: &Range<u64>) -> Result<(u64, u64), CommandError> {
    let unreadable = |error| CommandError::Unreadable { path: path.to_path_buf(), error };
    let mut reader = BufReader::new(file);
    let (mut bytes, mut rows) = (0, 0);
    let mut line = Vec::new();
    loop {
        line.clear();
        reader.read_until(b'\n', &mut line).map_err(unreadable)?;
        if line.last() != Some(&b'\n') {
            return Ok((bytes, rows));
        }
        let is_header = bytes == 0 && !header.is_empty();
        let run = all.start + rows;
        let is_ours = if is_header {
            line == header.as_bytes()
        } else {
            run < all.end && line.starts_with(format!("{},", run + 1).as_bytes())
        };
        if !is_ours {
            let what = format!(
                "its line {} does not belong to this sweep",
                u64::from(!header.is_empty()) + rows + 1
            );
            return Err(CommandError::OtherTable { path: path.to_path_buf(), what });
        }
        bytes += line.len() as u64;
        rows += u64::from(!is_header);
    }
}
