//! Puts a request's trace into words, for the page and the command line.

use crate::answers::milliseconds;
use crate::explanation::part_title;
use crate::frame::ClusterLayout;
use faultline_cluster::run::ClusterRun;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_measure::cause;
use faultline_measure::written::decimals;
use faultline_query::explanation::sentences;
use faultline_scenario::kind::Kind;
use faultline_texts::text;
use faultline_trace::{Activity, Request, Span, Trace, Waiting};
use faultline_workload::operation::{Cause as Error, Outcome};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A trace, with the cluster that names its nodes.
pub struct Traced<'s> {
    pub run: &'s ClusterRun,
    pub layout: &'s ClusterLayout,
    pub example: Option<Example>,
    pub trace: Trace,
    /// For [`Example::EarlierWrite`], the trace of the stale read.
    pub read: Option<Trace>,
}

/// The identifier of an activity, and its words.
pub type Named = (&'static str, &'static str);

/// Returns a request's name: its client and its number, such as `2#711`.
pub fn request_name(request: &Request) -> String {
    format!("{}#{}", request.id.client() + 1, request.id.number())
}

impl Traced<'_> {
    /// Returns the name by which faults refer to a node.
    pub fn name(&self, node: NodeId) -> &str {
        &self.layout.nodes[node.index()].name
    }

    /// Returns the name that a node has in the picture.
    pub fn title(&self, node: NodeId) -> &str {
        &self.layout.nodes[node.index()].title
    }

    /// Returns where a span's time is spent: at a node, or between two.
    pub fn place(&self, span: &Span) -> String {
        if let Activity::Waiting(Waiting::Log(broker)) = span.activity {
            let log = part_title(&self.run.blueprint().design, self.run.part_of(broker));
            return format!("{} → {log}", self.title(span.node));
        }
        match span.to.filter(|to| *to != span.node) {
            Some(to) => format!("{} → {}", self.title(span.node), self.title(to)),
            None => self.title(span.node).to_string(),
        }
    }

    pub fn activity(&self, span: &Span) -> Named {
        let kind = self.run.blueprint().design.kind_of(self.run.part_of(span.node));
        match span.activity {
            Activity::Network => ("network", text!("trace.network")),
            Activity::Blocked => ("blocked", text!("trace.blocked")),
            Activity::Queue => ("queue", text!("trace.queue")),
            Activity::Core => ("core", text!("trace.core")),
            Activity::Disk => ("disk", text!("trace.disk")),
            Activity::Waiting(Waiting::Lock) => ("lock", text!("trace.lock")),
            Activity::Waiting(Waiting::Connection) => ("connection", text!("trace.connection")),
            Activity::Waiting(Waiting::Thread) => ("thread", text!("trace.thread")),
            Activity::Waiting(Waiting::Backoff) => ("backoff", text!("trace.backoff")),
            Activity::Waiting(Waiting::Failover) => ("failover", text!("trace.failover")),
            Activity::Waiting(Waiting::Log(_)) => ("batch", text!("trace.batch")),
            Activity::Timer if matches!(kind, Kind::ObjectStore | Kind::ThirdParty) => {
                ("remote", text!("trace.remote"))
            }
            Activity::Timer => ("timer", text!("trace.timer")),
            Activity::Paused => ("paused", text!("trace.paused")),
            Activity::Down => ("down", text!("trace.down")),
            Activity::NoAnswer => ("no_answer", text!("trace.no-answer")),
            _ => ("unattributed", text!("trace.unattributed")),
        }
    }

    /// Returns the time of each activity, longest first. All that is spent at other replicas counts as one.
    pub fn times(&self) -> Vec<(Named, SimDuration)> {
        self.times_by(|span| {
            if span.is_for_replicas { ("replicas", text!("trace.replicas")) } else { self.activity(span) }
        })
    }

    fn times_by(&self, activity: impl Fn(&Span) -> Named) -> Vec<(Named, SimDuration)> {
        let mut times: BTreeMap<Named, u64> = BTreeMap::new();
        for span in &self.trace.spans {
            *times.entry(activity(span)).or_default() += span.duration().0;
        }
        let mut times = Vec::from_iter(times.into_iter().map(|(activity, ns)| (activity, SimDuration(ns))));
        times.sort_by_key(|(_, time)| std::cmp::Reverse(*time));
        times
    }

    /// Says where the request's time went, in whole percent. Empty if it took no time, or if it was turned away: its time
    /// then says nothing about the cause. The shares are the sums of the waterfall's rows, so the wait for replicas, which
    /// consists of such rows, is stated apart.
    pub fn shares(&self) -> String {
        let percent =
            |time: SimDuration| (time.0 as f64 * 100.0 / self.trace.request.latency().0 as f64).round();
        let times =
            self.times_by(|span| self.activity(span)).into_iter().filter(|(_, time)| percent(*time) > 0.0);
        let shares = Vec::from_iter(times.map(|((_, words), time)| format!("{words} {} %", percent(time))));
        if shares.is_empty() || self.trace.request.outcome == Outcome::Failed(Error::Overloaded) {
            return String::new();
        }
        let sentence = text!("trace.shares", shares = shares.join(faultline_texts::separator()));
        let for_replicas = percent(self.trace.time_in(|span| span.is_for_replicas));
        if for_replicas > 0.0 {
            sentence + &text!("trace.for-replicas", percent = for_replicas)
        } else {
            sentence
        }
    }

    /// Returns what the request asks, such as `write P00123`.
    pub fn operation(&self) -> String {
        let Request { kind, key, .. } = self.trace.request;
        if let Some((name, _)) = self.plan() {
            name.to_string()
        } else if kind.is_of_rows() {
            format!("{} {}", kind.name(), self.run.blueprint().traffic.keys.name(key))
        } else {
            text!("trace.transaction").to_string()
        }
    }

    /// Returns the name of a request that consists of statements, and sentences on its plan.
    fn plan(&self) -> Option<(&str, Vec<String>)> {
        let index = usize::from(self.trace.request.plan?);
        let database = self.run.database()?;
        let (name, _) = database.source().requests.get(index).filter(|(name, _)| !name.is_empty())?;
        Some((name, sentences(database, &database.plan(index).ok()?)))
    }

    pub fn error(&self) -> Option<&'static str> {
        match self.trace.request.outcome {
            Outcome::Ok => None,
            Outcome::Failed(error) | Outcome::Unknown(error) => Some(cause::describe(error)),
        }
    }

    /// Says why the request is shown.
    pub fn heading(&self) -> String {
        let is_write = self.trace.request.is_write;
        match self.example {
            Some(Example::Typical) => text!("trace.typical", is_write),
            Some(Example::Slow) => text!("trace.slow", is_write),
            Some(Example::Failed) => text!("trace.failed", is_write),
            Some(Example::Delayed) => text!("trace.delayed", is_write),
            Some(Example::OldRead) => text!("trace.old-read").to_string(),
            Some(Example::EarlierWrite) => text!("trace.earlier-write").to_string(),
            Some(Example::LostWrite) => text!("trace.lost-write").to_string(),
            Some(Example::Healthy) => text!("trace.healthy", is_write),
            None => text!("paths.title", is_write),
        }
    }

    /// Says when the request was sent, and how it ended.
    pub fn summary(&self) -> String {
        let request = &self.trace.request;
        let (at, time) =
            (decimals(request.invoked.as_ms_f64() / 1e3, 3), milliseconds(request.latency().as_ms_f64()));
        let is_unknown = request.is_write && matches!(request.outcome, Outcome::Unknown(_));
        let ended = match self.error() {
            None => text!("trace.answered", at, time),
            Some(error) => text!("trace.ended", at, time, error, is_unknown),
        };
        let row = || self.run.blueprint().traffic.keys.name(request.key);
        let harm = match (self.example, request.outcome) {
            (_, Outcome::Failed(Error::Overloaded)) => {
                let deepest = self.trace.spans.iter().max_by_key(|span| self.trace.visits[span.visit].depth);
                deepest
                    .map(|span| text!("trace.turned-away", node = self.title(span.node)))
                    .unwrap_or_default()
            }
            (Some(Example::OldRead), _) if request.kind.is_of_rows() => text!("trace.replaced", row = row()),
            (Some(Example::LostWrite), _) if request.kind.is_of_rows() => {
                text!("trace.lost-later", row = row())
            }
            _ => self.read.as_ref().map(|read| self.relative_to(read)).unwrap_or_default(),
        };
        let planned =
            self.plan().map(|(name, sentences)| text!("trace.plan", name, plan = sentences.join(" ")));
        ended + &harm + &planned.unwrap_or_default()
    }

    /// Says how long before a read the write was confirmed, and whether it came too late to a node that the read asked.
    fn relative_to(&self, read: &Trace) -> String {
        let time = |from: SimTime, to: SimTime| milliseconds(to.since(from).as_ms_f64());
        let messages = || self.trace.spans.iter().chain(&self.trace.others);
        let late = read.visits.iter().skip(1).rev().find_map(|visit| {
            let sent = Vec::from_iter(messages().filter(|span| span.to == Some(visit.node)));
            let arrivals = sent.iter().filter(|span| span.begin < span.end).map(|span| span.end);
            let node = self.title(visit.node);
            match arrivals.min() {
                Some(at) if at > visit.end => {
                    Some(text!("trace.came-late", node, time = time(visit.end, at)))
                }
                None if !sent.is_empty() => Some(text!("trace.never-came", node)),
                _ => None,
            }
        });
        let before = time(self.trace.request.completed, read.request.invoked);
        text!("trace.before-read", time = before) + &late.unwrap_or_default()
    }
}

/// The reason why a request is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Example {
    /// The successful read or write with the median latency.
    Typical,
    /// The successful read or write at the 99th percentile.
    Slow,
    /// A request with the most frequent error.
    Failed,
    OldRead,
    LostWrite,
    /// The typical read or write before the first fault.
    Healthy,
    /// A request that a fault has delayed.
    Delayed,
    /// The last write to the row of an old read that was confirmed before that read.
    EarlierWrite,
}
