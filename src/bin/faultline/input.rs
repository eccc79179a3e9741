//! Reads what a command names: scenarios, shared runs and recorded traffic.

use super::right_size::cluster_of;
use super::unusable::Unusable;
use super::{Traffic, WhichRun};
use faultline::board::Drawing;
use faultline::board::Kind;
use faultline::check::calls::Call;
use faultline::check::import::{self, Format, ImportError, json_lines};
use faultline::file_kind::{Content, Kind as FileKind, Opened, content, recognise};
use faultline::scenario::design::as_drawn;
use faultline::scenario::error::UnknownName;
use faultline::scenario::idle::Idle;
use faultline::scenario::limits::TEXT_BYTES_MAX;
use faultline::scenario::presets::{self, PRESETS, Preset};
use faultline::scenario::schema::DesignSection;
use faultline::scenario::{self, Scenario, ScenarioError};
use faultline::session::Session;
use faultline::session::behaviour::remark_on;
use faultline::session::link::{LinkError, ShareLink};
use faultline::session::packed::BY_HAND;
use faultline::session::unknown_names;
use faultline::workload::recorded::{self, Recording, SkippedFor, SkippedLine};
use std::cell::RefCell;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::atomic::{AtomicBool, Ordering};

/// The most that is read of a file that the page has saved. Pictures are the largest.
const SAVED_BYTES_MAX: u64 = 16 << 20;

/// Whether a path means standard input.
pub fn is_standard(path: &Path) -> bool {
    path.as_os_str() == "-"
}

/// Whether there is something to read at a path.
pub fn exists(path: &Path) -> bool {
    is_standard(path) || path.exists()
}

thread_local! {
    static READ: RefCell<Vec<PathBuf>> = const { RefCell::new(Vec::new()) };
}

/// Whether the command has read this regular file, under whatever name.
pub fn was_read(path: &Path) -> bool {
    path.is_file() && path.canonicalize().is_ok_and(|path| READ.with_borrow(|read| read.contains(&path)))
}

/// Opens a file, or standard input for `-`. Every function here that takes a path reads through this one.
pub fn open(path: &Path) -> io::Result<Box<dyn Read>> {
    static IS_TAKEN: AtomicBool = AtomicBool::new(false);
    if !is_standard(path) {
        READ.with_borrow_mut(|read| read.extend(path.canonicalize()));
        return Ok(Box::new(File::open(path)?));
    }
    if IS_TAKEN.swap(true, Ordering::Relaxed) {
        return Err(io::Error::other("standard input can be read only once; give - for one file at most"));
    }
    Ok(Box::new(io::stdin()))
}

/// A scenario that comes with the program.
pub fn preset(name: &str) -> Result<Preset, Unusable> {
    presets::find(name).ok_or_else(|| Unusable::NoSuchScenario { unknown: unknown(name) })
}

fn unknown(name: &str) -> Box<UnknownName> {
    Box::new(UnknownName::new(
        "scenario",
        name,
        PRESETS.iter().map(|preset| preset.name.to_string()).collect(),
    ))
}

/// What runs of a scenario by name, or else from a file.
pub fn scenario(name_or_file: &str) -> Result<Scenario, Unusable> {
    what_runs(scenario_with_draft(name_or_file)?)
}

/// All of it. What was done by hand in a saved run or a link is no part of a scenario; that is said.
pub fn scenario_with_draft(asked: &str) -> Result<Scenario, Unusable> {
    let (ShareLink { scenario, seed, commands, .. }, _) = run_with_draft(asked, scenario::parse)?;
    if !commands.is_empty() {
        eprintln!("the faults that were caused by hand in this run are left out; only its scenario is taken");
    }
    Ok(Scenario { seed, ..scenario })
}

/// A run, and the behaviour of the simulator that it was made with, if it says so.
fn run_with_draft(asked: &str, parse: Parse) -> Result<(ShareLink, Option<u16>), Unusable> {
    let path = PathBuf::from(asked);
    let made = |(run, behaviour)| (run, Some(behaviour));
    let parsed = match (presets::find(asked), asked.split_once('#')) {
        (Some(preset), _) => preset.scenario(),
        (None, Some((_, link))) if !path.exists() => {
            return ShareLink::decode_as_made(link).map(made).map_err(|error| Unusable::Link { error });
        }
        _ if !exists(&path) => return Err(Unusable::NoSuchNameOrFile { unknown: unknown(asked) }),
        _ => match saved(&path)? {
            Saved::Scenario(text) => parse(&text),
            Saved::Run(opened) => return opened.map(made).map_err(|error| Unusable::Saved { path, error }),
        },
    };
    let scenario = parsed.map_err(|error| Unusable::Scenario { path, error })?;
    Ok((ShareLink { seed: scenario.seed, scenario, commands: Vec::new(), trace_hash: None, at: None }, None))
}

enum Saved {
    /// Or what is meant to be one.
    Scenario(String),
    Run(Box<Result<(ShareLink, u16), LinkError>>),
}

/// Reads a scenario, or anything else that the page saves of a run: the run itself, and the reports and pictures that hold its link.
fn saved(path: &Path) -> Result<Saved, Unusable> {
    let unreadable = |error| Unusable::Unreadable { path: path.to_path_buf(), error };
    let mut bytes = Vec::new();
    open(path).and_then(|file| file.take(SAVED_BYTES_MAX).read_to_end(&mut bytes)).map_err(unreadable)?;
    let Opened { kind, text } = recognise(bytes.clone());
    match kind {
        FileKind::Run => Ok(Saved::Run(Box::new(ShareLink::from_json(&text)))),
        FileKind::Address(link) if !link.starts_with('/') || link.starts_with(BY_HAND) => {
            Ok(Saved::Run(Box::new(ShareLink::decode_as_made(&link))))
        }
        FileKind::Compose => Err(Unusable::NotImported { path: path.to_path_buf() }),
        _ if bytes.len() > TEXT_BYTES_MAX => {
            let bytes = path.metadata().map_or(bytes.len(), |metadata| metadata.len() as usize);
            Err(Unusable::Scenario { path: path.to_path_buf(), error: ScenarioError::TooLarge { bytes } })
        }
        _ => decoded(path, bytes).map(Saved::Scenario),
    }
}

/// The text of a file with a design. Of anything that the page saves of a run, it is the run's scenario.
pub fn design_text(path: &Path) -> Result<String, Unusable> {
    match saved(path)? {
        Saved::Scenario(text) => Ok(text),
        Saved::Run(opened) => match *opened {
            Ok((run, _)) => Ok(super::output::json_text(&run.scenario)),
            Err(error) => Err(Unusable::Saved { path: path.to_path_buf(), error }),
        },
    }
}

/// A scenario without its draft. Says on standard error what is left idle.
fn what_runs(scenario: Scenario) -> Result<Scenario, Unusable> {
    if let Some(note) = note_on_draft(&scenario)? {
        eprintln!("{note}");
    }
    Ok(scenario.without_draft())
}

/// What of a scenario's board does not run, and why; none if all of it does. It is an error if nothing does.
pub fn note_on_draft(scenario: &Scenario) -> Result<Option<String>, Unusable> {
    let Some(draft) = &scenario.draft else { return Ok(None) };
    let why = scenario.draft_error().map_or_else(
        || "it stands in `draft`; open it on the page, or move its fields into the scenario".to_string(),
        |error| error.to_string(),
    );
    let designs: Vec<DesignSection> = scenario.clusters.iter().map(as_drawn).collect();
    if !designs.iter().flat_map(|design| design.parts.values()).any(|part| part.kind() == Kind::Users) {
        return Err(Unusable::NothingRuns { why });
    }
    let mut note = format!("the drawing does not run yet: {why}\nwhat could run of it last takes its place");
    for (design, drawing) in designs.iter().zip(draft.designs().cloned().map(Drawing::new)) {
        let idle = drawing.parts().into_iter().filter(|part| !design.parts.contains_key(part.key));
        let idle: Vec<String> =
            idle.map(|part| format!("{} ({})", drawing.name(part.key), part.key)).collect();
        if !idle.is_empty() {
            note.push_str(&format!("\nleft idle in {}: {}", design.name, idle.join(", ")));
        }
    }
    Ok(Some(note))
}

/// A run that is asked for: a scenario by name or from a file, a saved run, or what a share link holds, with or without the address
/// of the page before its `#`. Says so if the link was made with another behaviour of the simulator.
pub fn run(asked: &str) -> Result<ShareLink, Unusable> {
    run_parsed_by(asked, scenario::parse)
}

/// The same, where a file may have parts and wires that have no meaning. Says on standard error what is left idle.
pub fn run_allowing_idle(asked: &str) -> Result<ShareLink, Unusable> {
    run_parsed_by(asked, |text| {
        let (scenario, idle) = scenario::idle::parse_without_idle(text)?;
        for Idle { part, to, why, .. } in idle {
            let what = to.map_or_else(|| part.clone(), |to| format!("the wire from {part} to {to}"));
            eprintln!("left idle: {what}\n  {why}");
        }
        Ok(scenario)
    })
}

type Parse = fn(&str) -> Result<Scenario, ScenarioError>;

fn run_parsed_by(asked: &str, parse: Parse) -> Result<ShareLink, Unusable> {
    let (run, behaviour) = run_with_draft(asked, parse)?;
    if let Some(remark) = behaviour.and_then(remark_on) {
        eprintln!("{remark}");
    }
    Ok(ShareLink { scenario: what_runs(run.scenario)?, ..run })
}

/// A run that is over, and the one cluster of it that is asked for, if one is.
pub fn finished_run(which: &WhichRun) -> Result<(Session, Option<usize>), Unusable> {
    let (mut session, cluster) = opened_run(which)?;
    session.run_until(session.end());
    Ok((session, cluster))
}

/// The same before it has run.
pub fn opened_run(which: &WhichRun) -> Result<(Session, Option<usize>), Unusable> {
    let ShareLink { scenario, seed, commands, .. } = run(&which.scenario)?;
    let cluster = which.cluster.as_deref().map(|name| cluster_of(&scenario, Some(name))).transpose()?;
    let session = Session::open(scenario, Some(which.seed.unwrap_or(seed)), commands, None)
        .map_err(|error| Unusable::Options { error })?;
    unknown_names::warnings(&session).iter().for_each(|warning| eprintln!("{warning}"));
    Ok((session, cluster))
}

/// The calls of a history of any store. One that a run has written is read line by line if it is too large for a text.
pub fn history(path: &Path, format: Option<Format>) -> Result<(Vec<Call>, Format), Unusable> {
    let unreadable = |error| Unusable::Unreadable { path: path.to_path_buf(), error };
    let refused = |error: ImportError| Unusable::History { path: path.to_path_buf(), error: error.into() };
    let (mut file, mut bytes) = (open(path).map_err(unreadable)?, Vec::new());
    (&mut file).take(import::TEXT_BYTES_MAX as u64 + 1).read_to_end(&mut bytes).map_err(unreadable)?;
    if bytes.len() <= import::TEXT_BYTES_MAX {
        return import::read(&decoded(path, bytes)?, format).map_err(refused);
    }
    let is_of_run = String::from_utf8_lossy(&bytes[..1 << 10]).contains("\"invoked_ns\"");
    if !is_of_run || format.is_some_and(|format| format != Format::Jsonl) {
        let bytes = path.metadata().map_or(bytes.len(), |metadata| metadata.len() as usize);
        return Err(refused(ImportError::TooLarge { bytes }));
    }
    let (mut all, mut reader) =
        (BufReader::new(Cursor::new(bytes).chain(file)), json_lines::Reader::default());
    let mut line = Vec::new();
    while (&mut all)
        .take(import::LINE_BYTES_MAX as u64 + 1)
        .read_until(b'\n', &mut line)
        .map_err(unreadable)?
        > 0
    {
        reader.take(String::from_utf8_lossy(&line).trim_start_matches('\u{feff}')).map_err(refused)?;
        line.clear();
    }
    Ok((reader.calls, Format::Jsonl))
}

/// The text of a history that has to be read as a whole.
pub fn history_text(path: &Path) -> Result<String, Unusable> {
    let text = text_up_to(path, import::TEXT_BYTES_MAX)?;
    if text.len() > import::TEXT_BYTES_MAX {
        let bytes = path.metadata().map_or(text.len(), |metadata| metadata.len() as usize);
        return Err(Unusable::History {
            path: path.to_path_buf(),
            error: ImportError::TooLarge { bytes }.into(),
        });
    }
    Ok(text)
}

/// The text of a file of at most the size that scenarios may have.
pub fn text(path: &Path) -> Result<String, Unusable> {
    let text = text_up_to(path, TEXT_BYTES_MAX)?;
    if text.len() > TEXT_BYTES_MAX {
        let length = path.metadata().map_or(text.len(), |metadata| metadata.len() as usize);
        let error = ScenarioError::TooLarge { bytes: length };
        return Err(Unusable::Scenario { path: path.to_path_buf(), error });
    }
    Ok(text)
}

/// The text of a file; a longer one than allowed is cut, and still too long for its parser to take it.
pub fn text_up_to(path: &Path, bytes_max: usize) -> Result<String, Unusable> {
    let unreadable = |error| Unusable::Unreadable { path: path.to_path_buf(), error };
    let file = open(path).map_err(unreadable)?;
    let mut bytes = Vec::new();
    file.take(bytes_max as u64 + 4).read_to_end(&mut bytes).map_err(unreadable)?;
    if bytes.len() > bytes_max {
        return Ok(String::from_utf8_lossy(&bytes).into_owned());
    }
    decoded(path, bytes)
}

fn decoded(path: &Path, bytes: Vec<u8>) -> Result<String, Unusable> {
    let problem = match content(bytes) {
        Content::Text { text, damaged_at: None } => return Ok(text),
        Content::Text { damaged_at: Some(line), .. } => format!(
            "line {line} is not UTF-8, but probably in an encoding of Windows (ANSI, Windows-1252); save it as UTF-8 and try again"
        ),
        Content::Other { .. } => {
            "it is no text; if it is packed, or a document of an office program, save it as plain text"
                .to_string()
        }
    };
    Err(Unusable::Unreadable {
        path: path.to_path_buf(),
        error: io::Error::new(io::ErrorKind::InvalidData, problem),
    })
}

/// Recorded traffic from a file. What lies beyond the bound of its size is not kept, only counted.
pub fn recording(traffic: &Traffic) -> Result<Option<Rc<Recording>>, Unusable> {
    let Some(path) = &traffic.workload else { return Ok(None) };
    let unreadable = |error| Unusable::Unreadable { path: path.to_path_buf(), error };
    let mut file = open(path).map_err(unreadable)?;
    let mut bytes = Vec::new();
    (&mut file).take(recorded::TEXT_BYTES_MAX as u64).read_to_end(&mut bytes).map_err(unreadable)?;
    let left = lines_left(&mut file).map_err(unreadable)?;
    // The line that the bound cuts through is one of those that are left.
    if let (true, Some(end)) = (left > 0, bytes.iter().rposition(|byte| *byte == b'\n')) {
        bytes.truncate(end);
    }
    let mut recording = recorded::parse_keyed(&bytes, traffic.time_scale, traffic.key)
        .and_then(Recording::representative)
        .map_err(|error| Unusable::Recording { path: path.to_path_buf(), error })?;
    recording.skipped += left;
    if left > 0 {
        let line = bytes.iter().filter(|byte| **byte == b'\n').count() as u64 + 2;
        let reason = format!("beyond the first {} MiB, like all that follow", recorded::TEXT_BYTES_MAX >> 20);
        let first = SkippedLine { line, reason, excerpt: String::new() };
        if recording.first_skipped.len() < recorded::SKIPPED_SHOWN_MAX {
            recording.first_skipped.push(first.clone());
        }
        recording.account.reasons.push(SkippedFor { lines: left, first });
    }
    Ok(Some(Rc::new(recording)))
}

/// Lines from here to the end of a file.
fn lines_left(file: &mut impl Read) -> io::Result<u64> {
    let mut buffer = [0; 64 << 10];
    let (mut lines, mut is_open) = (0, false);
    loop {
        let count = file.read(&mut buffer)?;
        if count == 0 {
            return Ok(lines + u64::from(is_open));
        }
        lines += buffer[..count].iter().filter(|byte| **byte == b'\n').count() as u64;
        is_open = buffer[count - 1] != b'\n';
    }
}
