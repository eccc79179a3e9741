//! The page's request for an example trace, and the waterfall that answers it.

use crate::layout::layout;
use crate::run::Session;
use crate::tracing::{self, WINDOWS};
use faultline_engine::SimTime;
use faultline_trace::{Request, Span};
use faultline_words::answers::milliseconds;
use faultline_words::trace_words::Example;
use faultline_words::trace_words::Traced;
use faultline_workload::operation::OperationId;
use serde::{Deserialize, Serialize};

/// Maximum number of rows for the messages that the answer did not wait for.
const OTHERS_MAX: usize = 24;

/// Selects an example request. `is_write` matters only for a typical or a slow one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TraceQuestion {
    pub cluster: u8,
    pub example: Example,
    pub is_write: bool,
    /// Restricts the choice to the workload's named request with this index. One that was rejected then counts as failed.
    pub plan: Option<u8>,
    /// The [example](faultline_words::explanation::Reason::example) of a cause, in place of a chosen request.
    pub request: Option<(u64, u64)>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TraceAnswer {
    pub question: TraceQuestion,
    /// The example, the write before an old read, and a healthy request if a fault came first. Empty if the run has no such example.
    pub waterfalls: Vec<Waterfall>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Waterfall {
    pub heading: String,
    pub summary: String,
    pub shares: String,
    pub rows: Vec<Row>,
    /// The first messages that the answer did not wait for, and the number of further ones.
    pub others: Vec<Row>,
    pub left_out: u32,
    /// The nodes of the critical path, in the order of their first visit.
    pub path: Vec<u16>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Row {
    /// The number of callers of the node.
    pub depth: u8,
    pub place: String,
    /// The identifier of the activity, and its words.
    pub activity: String,
    pub words: String,
    pub time: String,
    /// The row's begin and end, as fractions of the request's latency. They exceed 1 after the answer.
    pub from: f32,
    pub to: f32,
}

impl TraceQuestion {
    /// Chooses the example from the run so far, and traces it.
    pub fn answer(self, session: &Session) -> TraceAnswer {
        let (cluster, layout) =
            (usize::from(self.cluster).min(session.clusters().len() - 1), layout(session));
        let request = match self.request {
            Some((id, ended_ns)) => tracing::find(session, cluster, OperationId(id), SimTime(ended_ns)),
            None if matches!(self.example, Example::OldRead | Example::LostWrite) => {
                let is_read = self.example == Example::OldRead;
                tracing::with_wrong_data(session, cluster, is_read, SimTime::ZERO..=session.now())
            }
            None => self.moment(session, cluster).and_then(|moment| self.choose(session, cluster, moment)),
        };
        let healthy = request.and_then(|request| {
            let (fault, _) = session.script().act_after(0).filter(|(at, _)| *at < request.completed)?;
            TraceQuestion { example: Example::Healthy, is_write: request.is_write, ..self }
                .choose(session, cluster, fault)
        });
        let Some(trace) = request.and_then(|request| tracing::trace(session, cluster, &request)) else {
            return TraceAnswer { question: self, waterfalls: Vec::new() };
        };
        let read = (self.example == Example::OldRead).then(|| trace.clone());
        let write = read.as_ref().and_then(|read| tracing::earlier_write(session, cluster, &read.request));
        let (run, layout) = (&session.clusters()[cluster], &layout.clusters[cluster]);
        let traced = |example, trace, read| Traced { run, layout, example: Some(example), trace, read };
        let further = [(Example::EarlierWrite, write, read), (Example::Healthy, healthy, None)];
        let further = further.into_iter().filter_map(|(example, request, read)| {
            Some(traced(example, tracing::trace(session, cluster, &request?)?, read))
        });
        let all = std::iter::once(traced(self.example, trace, None)).chain(further);
        TraceAnswer { question: self, waterfalls: all.map(|traced| Waterfall::of(&traced)).collect() }
    }

    /// Returns the time just before which the run has the wanted example.
    fn moment(self, session: &Session, cluster: usize) -> Option<SimTime> {
        match self.example {
            Example::Failed => {
                let failures = (1..)
                    .zip(session.clusters()[cluster].buckets().iter().map(|bucket| bucket.counts.failures()));
                let worst =
                    failures.filter(|(_, failures)| *failures > 0).max_by_key(|(_, failures)| *failures);
                worst
                    .map(|(bucket, _)| SimTime(session.bucket().0 * bucket))
                    .or(self.plan.map(|_| session.now()))
            }
            _ => Some(session.now()),
        }
    }

    fn choose(self, session: &Session, cluster: usize, moment: SimTime) -> Option<Request> {
        let has_both = self.plan.is_none()
            && matches!(self.example, Example::Typical | Example::Slow | Example::Healthy);
        // The latest answers of an overloaded design can all be fast ones.
        let is_of_whole_run = self.plan.is_some() && self.example == Example::Slow;
        WINDOWS.into_iter().skip(is_of_whole_run.into()).find_map(|window| {
            let (mut requests, _) =
                tracing::requests(session, cluster, SimTime(moment.0.saturating_sub(window.0)), moment);
            requests.retain(|request| self.plan.is_none() || request.plan == self.plan);
            let found = tracing::by_outcome(session, &requests).into_iter().find(|(example, request)| {
                *example == self.example && (!has_both || request.is_write == self.is_write)
            });
            let rejected = || requests.iter().rfind(|request| !request.outcome.is_ok()).copied();
            found
                .map(|(_, request)| request)
                .or_else(|| rejected().filter(|_| self.plan.is_some() && self.example == Example::Failed))
        })
    }
}

impl Waterfall {
    fn of(traced: &Traced) -> Waterfall {
        let trace = &traced.trace;
        let fraction =
            |at: SimTime| at.since(trace.request.invoked).0 as f32 / trace.request.latency().0.max(1) as f32;
        let row = |span: &Span| {
            let (activity, words) = traced.activity(span);
            Row {
                depth: trace.visits[span.visit].depth as u8,
                place: traced.place(span),
                activity: activity.to_string(),
                words: words.to_string(),
                time: if span.begin < span.end {
                    milliseconds(span.duration().as_ms_f64())
                } else {
                    String::new()
                },
                from: fraction(span.begin),
                to: fraction(span.end),
            }
        };
        let mut path: Vec<u16> = Vec::new();
        for node in trace.spans.iter().flat_map(|span| [Some(span.node), span.to]).flatten() {
            path.extend((!path.contains(&node.0)).then_some(node.0));
        }
        Waterfall {
            path,
            heading: traced.heading(),
            summary: traced.summary(),
            shares: traced.shares().replace(" %", "\u{a0}%"),
            rows: trace.spans.iter().map(row).collect(),
            others: trace.others.iter().take(OTHERS_MAX).map(row).collect(),
            left_out: trace.others.len().saturating_sub(OTHERS_MAX) as u32,
        }
    }
}
