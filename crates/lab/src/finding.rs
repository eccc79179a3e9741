//! The account of one run: what went wrong, the moves and messages that led to it, and the nodes' states at its end.

use crate::history::as_jepsen;
use crate::journal::Journal;
use crate::schedule::{Action, Schedule};
use crate::simulation::{Problem, Simulation};
use crate::{Lab, node_name, words};
use faultline_engine::{DiskImage, NodeId};
use faultline_lab_runtime::Role;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};

/// The limits on the messages that are listed for one reply, and on the notes. The latest are kept.
const MESSAGES_MAX: usize = 24;
const NOTES_MAX: usize = 40;

#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Finding {
    pub schedule: Schedule,
    /// What is wrong, in a sentence. `None` if the run has kept the promise.
    pub problem: Option<String>,
    /// The problem's kind, for programs.
    pub kind: Option<&'static str>,
    /// The program's line, for an exception or a limit.
    pub line: Option<u32>,
    /// Whether only a failed compare-and-set shows the violation. `faultline check` ignores those by default.
    pub needs_refusals: bool,
    pub lines: Vec<Line>,
    pub nodes: Vec<NodeState>,
    /// The clients' calls, in Jepsen's format.
    pub history: String,
    pub trace_hash: u64,
}

/// A request, a reply, a fault, a message or a note.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Line {
    pub at_ns: u64,
    pub text: String,
    /// Whether it belongs to one of the calls that the problem names.
    pub is_at_fault: bool,
}

#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct NodeState {
    pub name: String,
    pub is_running: bool,
    /// The values of `node.show`, as JSON.
    pub shown: Option<String>,
    /// Each key's value as JSON, with the unsynced writes.
    pub disk: BTreeMap<String, String>,
    pub unsynced_writes: usize,
}

/// Runs a schedule, and gives an account of it.
pub fn replay(lab: &Lab, schedule: &Schedule) -> Finding {
    let mut run = Simulation::run(lab, schedule, None, true);
    let (journal, now) = (run.journal.take().unwrap_or_default(), run.world.now());
    let witnesses = match &run.problem {
        Some(Problem::Promise(violation)) => violation.witnesses(&run.calls),
        _ => Vec::new(),
    };
    let state = |node: u16| {
        let body = run.world.body(NodeId(node));
        let mut disk = body.disk().image().clone();
        body.disk().records().for_each(|record| disk.apply(record.clone()));
        NodeState {
            name: node_name(node),
            is_running: body.is_running(),
            shown: run.world.process(NodeId(node)).shown(now, body.wall_clock_error_ns(now)),
            disk: disk.0.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect(),
            unsynced_writes: body.disk().backlog(),
        }
    };
    Finding {
        schedule: schedule.clone(),
        problem: run.problem.as_ref().map(|problem| words::problem(problem, &run, &witnesses, lab.nodes)),
        kind: run.problem.as_ref().map(words::kind),
        line: run.problem.as_ref().and_then(words::line),
        needs_refusals: run.problem.as_ref().is_some_and(Problem::is_weak),
        lines: lines(&run, &journal, &witnesses, lab.nodes),
        history: as_jepsen(&run.calls, now.0),
        trace_hash: run.world.trace_hash(),
        nodes: (0..lab.nodes).map(state).collect(),
    }
}

/// Returns the messages that led to the replies at fault, or else to the last event.
fn relevant(run: &Simulation, journal: &Journal, witnesses: &[usize], clients: u16) -> BTreeSet<usize> {
    let mut all = BTreeSet::new();
    for (number, call) in witnesses.iter().map(|call| (*call as u64 + 1, &run.calls[*call])) {
        let reply = journal
            .messages
            .iter()
            .position(|sent| sent.to == Ok(clients) && sent.packet.envelope.role == Role::Reply(number));
        let until_ns = call.reply.as_ref().map_or(u64::MAX, |reply| reply.at.ns);
        all.extend(journal.descendants((clients, 0, number), until_ns).into_iter().take(MESSAGES_MAX / 2));
        all.extend(journal.ancestors(reply).take(MESSAGES_MAX / 2));
    }
    all.extend(journal.ancestors(journal.current.filter(|_| witnesses.is_empty())).take(MESSAGES_MAX));
    all
}

fn lines(run: &Simulation, journal: &Journal, witnesses: &[usize], clients: u16) -> Vec<Line> {
    let (end_ns, mut lines) = (run.world.now().0, Vec::new());
    let mut add = |at_ns: u64, text: String, is_at_fault: bool| {
        lines.extend((at_ns <= end_ns).then_some(Line { at_ns, text, is_at_fault }))
    };
    for (place, one) in run
        .agenda
        .schedule
        .moves
        .iter()
        .enumerate()
        .filter(|(_, one)| !matches!(one.action, Action::Request { .. }))
    {
        add(one.at_ns, words::fault(one, run.crashes.get(&place).copied().unwrap_or_default()), false);
        words::end_of(&one.action).into_iter().for_each(|text| add(one.at_ns + one.for_ns, text, false));
    }
    for (place, call) in
        run.calls.iter().enumerate().filter(|(place, call)| !call.is_last || witnesses.contains(place))
    {
        let is_at_fault = witnesses.contains(&place);
        add(call.sent.ns, words::request(place, call), is_at_fault);
        call.reply.iter().for_each(|reply| add(reply.at.ns, words::reply(place, call, reply), is_at_fault));
    }
    for sent in relevant(run, journal, witnesses, clients).into_iter().map(|place| &journal.messages[place]) {
        if sent.packet.id.0 != clients && sent.to != Ok(clients) {
            add(sent.at_ns, words::message(sent), false);
        }
    }
    for (at_ns, node, text) in &journal.notes[journal.notes.len().saturating_sub(NOTES_MAX)..] {
        add(*at_ns, words::note(*node, text), false);
    }
    lines.sort_by_key(|line| line.at_ns);
    lines
}
