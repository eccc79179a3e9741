//! Chooses example requests of a run, and traces a request by replaying its time from a checkpoint.

use crate::run::Session;
use crate::state::State;
use faultline_check::violation::Broken;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_scenario::names::NodeRole;
use faultline_trace::{Recorder, Request, Trace};
use faultline_words::trace_words::Example;
use faultline_workload::operation::OperationId;
use std::ops::RangeInclusive;

/// How long a trace goes on after the answer, for replication, workers and answers that come too late.
const AFTERMATH: SimDuration = SimDuration::from_ms(2_000);

/// The times before a moment among whose requests an example is chosen. The longer one serves a light load.
pub(crate) const WINDOWS: [SimDuration; 2] = [SimDuration::from_ms(1_000), SimDuration::from_ms(20_000)];

/// How many violations are looked up, each by a replay. One of a worker or a probe belongs to no user's request.
const WITNESSES_TRIED: usize = 4;

/// Returns a copy of the run just before `time`, which simulates only one cluster, and explains nothing.
fn just_before(session: &Session, cluster: usize, time: SimTime) -> State {
    let mut state = session.state_before(SimTime(time.0.saturating_sub(1)));
    for (_, other) in state.clusters.iter_mut().enumerate().filter(|(at, _)| *at != cluster) {
        other.elsewhere = Some(other.trace_hash());
    }
    state.clusters[cluster].check_only_promises();
    if time > SimTime::ZERO {
        state.run_until(SimTime(time.0 - 1), session.script());
    }
    state
}

/// Returns a cluster's requests that end from `from` to `to`, and whether later ones were left out as too many.
pub fn requests(session: &Session, cluster: usize, from: SimTime, to: SimTime) -> (Vec<Request>, bool) {
    listed(session, cluster, from, to).into_requests()
}

fn listed(session: &Session, cluster: usize, from: SimTime, to: SimTime) -> Recorder {
    let mut state = just_before(session, cluster, from);
    state.clusters[cluster].begin_tracing(None);
    state.run_until(to.min(session.end()).max(state.now), session.script());
    state.clusters[cluster].end_tracing()
}

/// Traces a request. `None` if too many events happen while it lasts.
pub fn trace(session: &Session, cluster: usize, request: &Request) -> Option<Trace> {
    let mut state = just_before(session, cluster, request.invoked);
    state.clusters[cluster].begin_tracing(Some(request));
    state.run_until((request.completed + AFTERMATH).min(session.end()), session.script());
    let recorder = state.clusters[cluster].end_tracing();
    let run = &state.clusters[cluster];
    let are_replicas = |one: NodeId, other: NodeId| {
        let [one, other] = [one, other].map(|node| run.blueprint().directory.seats[node.index()]);
        one.part == other.part
            && one.role() == other.role()
            && matches!(one.post, NodeRole::Mysql { .. } | NodeRole::RingNode(_) | NodeRole::Broker(_))
    };
    let mut trace = recorder.into_trace(run.world(), &are_replicas)?;
    trace.request = *request;
    Some(trace)
}

/// Returns the successful read or write at a percentile of the latencies.
fn at_percentile<'r>(
    requests: impl Iterator<Item = &'r Request>,
    is_write: bool,
    percent: usize,
) -> Option<Request> {
    let mut own =
        Vec::from_iter(requests.filter(|request| request.is_write == is_write && request.outcome.is_ok()));
    let rank = (own.len() * percent).div_ceil(100).checked_sub(1)?;
    Some(**own.select_nth_unstable_by_key(rank, |request| (request.latency(), request.id)).1)
}

/// Returns the middle one of the requests that ended with the most frequent error.
fn failed(requests: &[Request]) -> Option<Request> {
    let mut failures = Vec::from_iter(requests.iter().filter(|request| request.outcome.is_failure()));
    failures.sort_by_key(|request| request.outcome.word());
    let most = failures.chunk_by(|one, other| one.outcome == other.outcome).max_by_key(|same| same.len())?;
    Some(*most[most.len() / 2])
}

/// Finds the request of an operation that ended at `ended`.
pub fn find(session: &Session, cluster: usize, operation: OperationId, ended: SimTime) -> Option<Request> {
    [ended, ended + session.clusters()[cluster].request_timeout()]
        .into_iter()
        .find_map(|until| listed(session, cluster, ended, until).request_of(operation))
}

/// Finds a request that got old data, or else one whose write was lost, among those that ended in a time range.
pub fn with_wrong_data(
    session: &Session,
    cluster: usize,
    is_read: bool,
    during: RangeInclusive<SimTime>,
) -> Option<Request> {
    let marks = session.state().marks().iter().filter(|mark| {
        usize::from(mark.cluster) == cluster
            && matches!(mark.violation.broken, Broken::StaleRead { .. }) == is_read
    });
    let witnesses = marks.filter_map(|mark| mark.violation.witnesses.first());
    let mut own = witnesses.filter(|witness| during.contains(&witness.completed)).rev().take(WITNESSES_TRIED);
    own.find_map(|witness| find(session, cluster, witness.operation, witness.completed))
}

/// Finds the [`Example::EarlierWrite`] of a read.
pub fn earlier_write(session: &Session, cluster: usize, read: &Request) -> Option<Request> {
    WINDOWS.into_iter().filter(|_| read.kind.is_of_rows()).find_map(|window| {
        let from = SimTime(read.invoked.0.saturating_sub(window.0));
        last_write_before(read, &requests(session, cluster, from, read.invoked).0)
    })
}

/// Returns the last of `requests` that wrote a read's row before the read began.
fn last_write_before(read: &Request, requests: &[Request]) -> Option<Request> {
    let is_of_row =
        |other: &Request| read.kind.is_of_rows() && other.kind.is_of_rows() && other.key == read.key;
    let earlier = &requests[..requests.partition_point(|other| other.completed <= read.invoked)];
    earlier.iter().rfind(|other| other.is_write && other.outcome.is_ok() && is_of_row(other)).copied()
}

/// Chooses the examples among a cluster's requests. The session must have run up to the last of them.
pub fn examples(session: &Session, cluster: usize, requests: &[Request]) -> Vec<(Example, Request)> {
    let during = requests.first().zip(requests.last()).map(|(first, last)| first.completed..=last.completed);
    let wrong = [(Example::LostWrite, false), (Example::OldRead, true)].into_iter().filter_map(
        |(example, is_read)| Some((example, with_wrong_data(session, cluster, is_read, during.clone()?)?)),
    );
    let mut examples = Vec::from_iter(wrong);
    let read = examples.last().filter(|(example, _)| *example == Example::OldRead);
    let write = read.and_then(|(_, read)| {
        last_write_before(read, requests).or_else(|| earlier_write(session, cluster, read))
    });
    examples.extend(write.map(|write| (Example::EarlierWrite, write)));
    examples.extend(by_outcome(session, requests));
    examples
}

/// Chooses a failed request, and the slow, typical and healthy reads and writes.
pub(crate) fn by_outcome(session: &Session, requests: &[Request]) -> Vec<(Example, Request)> {
    let both = |example: Example, percent: usize, until: SimTime| {
        let own = requests.iter().filter(move |request| request.completed < until);
        [false, true].map(|is_write| (example, at_percentile(own.clone(), is_write, percent)))
    };
    let first_fault = session.script().act_after(0).map(|(at, _)| at).filter(|at| *at <= session.now());
    std::iter::once((Example::Failed, failed(requests)))
        .chain(both(Example::Slow, 99, SimTime::MAX))
        .chain(both(Example::Typical, 50, SimTime::MAX))
        .chain(both(Example::Healthy, 50, first_fault.unwrap_or_default()))
        .filter_map(|(example, request)| Some((example, request?)))
        .collect()
}
