//! Formats a script as text: each step with its answer, and the value in every replica after the step.

use crate::values::Subject;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::script::{Moment, Passage, ProcessState, ScriptEvent};
use faultline_engine::NodeId;
use faultline_markup::{Align, columns};
use faultline_report::script::ScriptReport;
use faultline_report::transactions::TransactionsReport;
use faultline_scenario::script::Action;
use faultline_texts::text;
use std::fmt::Write;
use std::rc::Rc;

/// Formats a cluster's script and its results for the command line. With `has_moments`, also lists every
/// snapshot with its number, for use in `next` steps. Empty without a script.
pub fn text(run: &ClusterRun, has_moments: bool) -> String {
    let (Some(subject), Some(report)) = (Subject::of(run, None), ScriptReport::of(run)) else {
        return String::new();
    };
    let (runner, mut out) = (subject.runner, format!("{}\n", run.name()));
    let steps = &runner.script().steps;
    let mut sent = 0;
    for turn in runner.moments().chunk_by(|one, next| one.steps_sent == next.steps_sent) {
        let begun = &runner.order()[std::mem::replace(&mut sent, turn[0].steps_sent)..sent];
        if begun.is_empty() {
            out.push_str("\n     at the start\n");
        }
        for index in begun {
            let gap = if Some(index) == begun.first() { "\n" } else { "" };
            let _ = writeln!(
                out,
                "{gap}{index:>3}  {}{}",
                steps[*index].action.describe(),
                answer(&subject, *index)
            );
        }
        let skipped = runner
            .results()
            .iter()
            .enumerate()
            .filter(|(_, result)| result.skipped_after.is_some_and(|failed| begun.contains(&failed)));
        for (index, _) in skipped {
            let _ = writeln!(
                out,
                "{index:>3}  {}  →  skipped, because the transaction is over",
                steps[index].action.describe()
            );
        }
        let over = turn
            .iter()
            .position(|moment| moment.is_turn && sent == runner.order().len())
            .map_or(turn.len(), |over| over + 1);
        write_moments(&mut out, &subject, &turn[..over], has_moments);
        for caption in begun.iter().map(|index| &steps[*index].say).filter(|caption| !caption.is_empty()) {
            let _ = writeln!(out, "       “{caption}”");
        }
        if over < turn.len() {
            out.push_str("\n     afterwards\n");
            write_moments(&mut out, &subject, &turn[over..], has_moments);
        }
    }
    if runner.is_cut_short() {
        out.push_str(
            "\nLater steps were run and are not shown: there are too many moments. --json has all answers.\n",
        );
    }
    let rows: Vec<String> = report.final_rows.iter().map(|(key, value)| format!("{key} = {value}")).collect();
    // The rows of tables are too many to list.
    if !rows.is_empty() || run.database().is_none() {
        let rows = if rows.is_empty() { text!("hand.value.no-rows").to_string() } else { rows.join(", ") };
        let _ = write!(out, "\nin the end: {rows}");
    }
    let _ = writeln!(
        out,
        "\nstale reads: {}, acknowledged writes that were lost: {}",
        run.recorder().counts.stale_reads,
        run.lost_writes_and_views()
    );
    for cycle in TransactionsReport::of(run).into_iter().flat_map(|transactions| transactions.cycles) {
        let _ = writeln!(out, "anomaly: {} ({}): {}", cycle.anomaly, cycle.class, cycle.cycle);
    }
    for finding in subject.findings() {
        let _ = writeln!(out, "{}", finding.replace("**", ""));
    }
    out
}

fn answer(subject: &Subject, step: usize) -> String {
    let result = &subject.runner.results()[step];
    let answer = match &result.answer {
        Some(answer) => match answer.done.outcome.cause() {
            Some(cause) => faultline_measure::cause::describe(cause).to_string(),
            None => subject.answer(answer).0,
        },
        None if matches!(subject.runner.script().steps[step].action, Action::Send(_)) => {
            text!("hand.answer.skipped").to_string()
        }
        None => return String::new(),
    };
    let blocked = result.blocked_until.map(|last| {
        if last == step {
            ", after it was blocked".to_string()
        } else {
            format!(", blocked until step {last}")
        }
    });
    let rows = result.answer.as_ref().map(|answer| subject.listed_rows(answer)).unwrap_or_default();
    format!("  →  {answer}{}{}", blocked.unwrap_or_default(), rows.replace('\n', "\n         "))
}

/// Writes the notable snapshots of one step, followed by the values that each node holds in the last
/// snapshot.
fn write_moments(out: &mut String, subject: &Subject, moments: &[Rc<Moment>], has_moments: bool) {
    let is_notable = |happening: &ScriptEvent| match happening {
        ScriptEvent::Promoted { .. }
        | ScriptEvent::Degraded { .. }
        | ScriptEvent::InDoubt { .. }
        | ScriptEvent::Decided { .. }
        | ScriptEvent::WritesLost { .. } => true,
        ScriptEvent::Step { index, messages } => subject.why_idle(*index, messages).is_some(),
        _ => false,
    };
    let is_told = |moment: &&Rc<Moment>| moment.happenings.iter().any(|one| has_moments || is_notable(one));
    for moment in moments.iter().filter(is_told) {
        let sentence = subject.sentence(moment).replace("**", "");
        let _ =
            writeln!(out, "     {:>3}  {:>10.3} ms  {sentence}", moment.since_step, moment.at.as_ms_f64());
    }
    let Some(last) = moments.last() else { return };
    let copy = |node| Some([subject.name(node).to_string(), held(subject, last, node)?]);
    for line in columns(subject.run.world().node_ids().filter_map(copy), Align::Left) {
        let _ = writeln!(out, "       {line}");
    }
    for message in last.under_way.iter().filter(|message| message.passage == Passage::Held) {
        let _ = writeln!(out, "       held: {}", subject.message(message).replace("**", ""));
    }
}

/// Describes the values and locks that a node holds. `None` if the node is running and stores none of the
/// script's rows.
fn held(subject: &Subject, moment: &Moment, node: NodeId) -> Option<String> {
    let state = &moment.nodes[node.index()];
    let rows = subject.rows(&state.holdings.iter().collect::<Vec<_>>()).into_iter().map(|row| {
        match row.note.as_str() {
            _ if row.key.is_empty() => row.note.clone(),
            "" => format!("{} = {}", row.key, row.chip.text),
            note => format!("{} = {} ({note})", row.key, row.chip.text),
        }
    });
    let down = (state.standing != ProcessState::Up).then(|| "does not run".to_string());
    let entries: Vec<String> =
        down.into_iter().chain(rows).chain(state.locks.iter().map(|lock| subject.lock(lock))).collect();
    (!entries.is_empty()).then(|| entries.join(", "))
}
