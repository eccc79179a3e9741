//! Answers the page's on-demand queries: diagrams of violations and time ranges, the outcome of writes during
//! a partition, and linearizability checks.

use super::cut_ledger::{self, CutLedger};
use super::history_check::{self, CheckError, HistoryCheck};
use super::space_time::{Diagram, of_history, of_run, of_turn, svg};
use super::view_evidence;
use faultline_check::assumptions::Assumptions;
use faultline_check::import;
use faultline_check::linearizability::HistoryVerdict;
use faultline_check::linearizability::search::Limits;
use faultline_check::split::WriteOutcome;
use faultline_driver::question::{Answer, Picture, Sight};
use faultline_engine::SimTime;
use faultline_measure::written::whole;
use faultline_session::Session;
use faultline_session::layout::layout;
use faultline_session::lookback::{Stretch, Wanted};
use faultline_session::sharing;
use faultline_session::state::Mark;
use faultline_texts::text;
use faultline_words::frame::Evidence;
use faultline_words::titles::Titles;

/// Maximum number of writes listed for a network partition.
const LISTED_MAX: usize = 400;

/// Replays the requested time range of a run, and returns a picture of it. The error is a message for users.
pub fn look(session: &Session, sight: &Sight) -> Result<Picture, String> {
    let number = usize::from(sight.cluster()).min(session.clusters().len() - 1);
    let titles = Titles::of(&layout(session), Some(number as u8));
    match *sight {
        Sight::Mark { .. } => {
            let mark = mark_of(session, sight).ok_or_else(|| text!("evidence.gone").to_string())?;
            let told = titled(
                of_run::look(session, of_run::stretch_of(mark, session.end()), Some(&mark.violation)),
                &titles,
            );
            let link = sharing::share(session).ok();
            let search = link.map(|link| (link, mark.violation.broken));
            let from_ns = mark.violation.span().0.0;
            let picture = drawn(&told.diagram, told.sentence);
            Ok(Picture { steps: steps(&told.steps), from_ns, search, ..picture })
        }
        Sight::Turn { line, .. } => {
            let line = session.narration().find(|other| other.number == line);
            if let Some(line) = line.filter(|line| line.evidence == Some(Evidence::Views)) {
                let picture = view_evidence::picture(session, line, &titles);
                return picture.ok_or_else(|| text!("evidence.gone").to_string());
            }
            let told = line.and_then(|line| of_turn::look(session, line));
            let told = titled(told.ok_or_else(|| text!("evidence.gone").to_string())?, &titles);
            let from_ns = told.diagram.from_ns;
            let picture = drawn(&told.diagram, told.sentence);
            Ok(Picture { steps: steps(&told.steps), from_ns, ..picture })
        }
        Sight::Stretch { from_ns, to_ns, .. } => {
            let to = SimTime(to_ns).min(session.end());
            let from = SimTime(from_ns).min(to);
            let stretch = Stretch { cluster: number, from, to, wanted: Wanted::Everything };
            let told = titled(of_run::look(session, stretch, None), &titles);
            let note = if told.operations > told.operations_shown {
                text!("space-time.some", shown = told.operations_shown, all = whole(told.operations as u64))
            } else {
                String::new()
            };
            Ok(Picture { steps: steps(&told.steps), from_ns, note, ..drawn(&told.diagram, String::new()) })
        }
        Sight::Cut { fault, .. } => {
            let ledger = cut_ledger::of(session, fault, number);
            let picture = of_cut(&ledger.ok_or_else(|| text!("cut.lasts").to_string())?);
            Ok(Picture { sentence: titles.put_into(&picture.sentence), ..picture })
        }
    }
}

/// Returns the recorded consistency violation that the UI asks to see, or `None` if it asks for something
/// else or the run no longer has it.
pub fn mark_of<'a>(session: &'a Session, sight: &Sight) -> Option<&'a Mark> {
    let mut marks = session.state().marks().iter().map(|mark| &**mark);
    marks.find(|mark| *sight == Sight::Mark { cluster: mark.cluster, at_ns: mark.at_ns })
}

/// Replaces the internal node names in a diagram with the names that the UI shows.
fn titled(mut told: of_run::Explanation, titles: &Titles) -> of_run::Explanation {
    let Diagram { lanes, flags, bands, .. } = &mut told.diagram;
    let drawn = lanes
        .iter_mut()
        .map(|lane| &mut lane.name)
        .chain(flags.iter_mut().map(|flag| &mut flag.words))
        .chain(bands.iter_mut().map(|band| &mut band.words));
    for text in drawn.chain(told.steps.iter_mut().map(|(_, words)| words)).chain([&mut told.sentence]) {
        *text = titles.put_into(text);
    }
    told
}

fn steps(steps: &[(u64, String)]) -> Vec<(String, String)> {
    steps.iter().map(|(at, words)| (svg::seconds(*at, 6), words.clone())).collect()
}

fn drawn(diagram: &Diagram, sentence: String) -> Picture {
    let title = match sentence.as_str() {
        "" => text!("space-time.title").to_string(),
        sentence => sentence.replace("**", ""),
    };
    let (svg, file) = (svg::inline(diagram, &title), svg::file(diagram, &title));
    Picture { sentence, svg, file, ..Picture::default() }
}

/// Builds a table of the writes accepted during a network partition, with a column per side and a row per
/// outcome.
fn of_cut(ledger: &CutLedger) -> Picture {
    let sides = ledger.table();
    let mut head = vec![String::new()];
    head.extend(sides.iter().map(|(side, _)| side.to_string()));
    let mut table = vec![head];
    for (at, outcome) in WriteOutcome::ALL.into_iter().enumerate() {
        let mut row = vec![cut_ledger::words(outcome).to_string()];
        row.extend(sides.iter().map(|(_, counts)| whole(counts[at])));
        table.push(row);
    }
    // List the worst outcomes first, because the list is truncated.
    let mut lines: Vec<usize> = (0..ledger.lines.len()).collect();
    lines.sort_by_key(|at| (std::cmp::Reverse(ledger.writes[*at].fate), *at));
    let step = |at: &usize| {
        let [time, side, row, value, outcome] = &ledger.lines[*at];
        (time.clone(), text!("cut.write", side, row, value, fate = outcome))
    };
    let count = ledger.writes.len() as u64 + ledger.left_out;
    let of_outcome = |at: usize| sides.iter().map(|(_, counts)| counts[at]).sum::<u64>();
    let parts = WriteOutcome::ALL
        .iter()
        .enumerate()
        .map(|(at, outcome)| (cut_ledger::in_short(*outcome, of_outcome(at)), of_outcome(at)));
    let gone = |outcome: &WriteOutcome| matches!(outcome, WriteOutcome::Displaced | WriteOutcome::Lost);
    let gone = WriteOutcome::ALL
        .iter()
        .enumerate()
        .filter(|(_, outcome)| gone(outcome))
        .map(|(at, _)| of_outcome(at))
        .sum::<u64>();
    Picture {
        sentence: text!("cut.accepted", count = whole(count), fault = ledger.fault, gone = whole(gone)),
        parts: parts.filter(|(_, count)| *count > 0).collect(),
        file: ledger.csv(),
        table,
        steps: lines.iter().take(LISTED_MAX).map(step).collect(),
        ..Picture::default()
    }
}

/// Checks a history for linearizability, and returns the verdict with a diagram of the deciding operations.
pub fn check(
    text: &str,
    model: Option<&str>,
    initial: &str,
    failed_cas_compared: bool,
) -> Result<Answer, CheckError> {
    let initial = import::value(if initial.trim().is_empty() { "nil" } else { initial });
    let assumed = Assumptions { initial: initial.map_err(CheckError::Initial)?, failed_cas_compared };
    let (calls, format) = import::read(text, None)?;
    let object = model.and_then(history_check::model_of).unwrap_or_else(|| history_check::guess(&calls));
    let (told, calls, checked) = HistoryCheck::new(&calls, format, (object, Limits::DEFAULT), &assumed)?;
    let sentence = match told.verdict {
        _ if told.nothing_observed.is_some() => text!("space-time.nothing_observed"),
        HistoryVerdict::Ok => text!("space-time.linearizable"),
        HistoryVerdict::Violated => text!("space-time.not_linearizable"),
        HistoryVerdict::Unknown => text!("space-time.nobody_knows"),
    };
    // Strip the command-line option at the end of a note; the page has form fields for it.
    let notes = told
        .notes
        .iter()
        .map(|note| note.rsplit_once(" (").map_or(note.trim_end_matches('.'), |(head, _)| head));
    let sentence = notes.fold(sentence.to_string(), |all, note| format!("{all} {note}."));
    let steps = history_check::text(&told).lines().map(|line| (String::new(), line.to_string())).collect();
    let diagram = of_history::diagram(&calls, &checked);
    let picture = Picture { steps, ..drawn(&diagram, sentence) };
    Ok(Answer::Checked { model: <&str>::from(object).to_string(), picture })
}
