//! Puts a request's trace into words: a waterfall for the terminal, and JSON.

use faultline::cluster::run::ClusterRun;
use faultline::engine::{NodeId, SimDuration, SimTime};
use faultline::measure::cause;
use faultline::scenario::kind::Kind;
use faultline::session::frame::ClusterLayout;
use faultline::session::titles::part_title;
use faultline::session::tracing::Example;
use faultline::workload::operation::Outcome;
use faultline_trace::{Activity, Request, Span, Trace, Waiting};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fmt::Write;

/// The width of the waterfall's bars, in characters.
const BAR: u64 = 24;
/// Maximum number of lines for the messages that the answer did not wait for.
const OTHERS_MAX: usize = 12;

/// A trace, with the cluster that names its nodes.
pub struct Traced<'s> {
    pub run: &'s ClusterRun,
    pub layout: &'s ClusterLayout,
    pub example: Option<Example>,
    pub trace: Trace,
}

pub fn request_name(request: &Request) -> String {
    format!("{}#{}", request.id.client() + 1, request.id.number())
}

fn ms(duration: SimDuration) -> String {
    format!("{:.3} ms", duration.as_ms_f64())
}

impl Traced<'_> {
    /// Returns the name by which faults refer to a node.
    pub fn name(&self, node: NodeId) -> &str {
        &self.layout.nodes[node.index()].name
    }

    /// Returns the name that a node has on the page.
    pub fn title(&self, node: NodeId) -> &str {
        &self.layout.nodes[node.index()].title
    }

    pub fn part_title(&self, node: NodeId) -> String {
        part_title(&self.layout.parts[self.run.part_of(node)])
    }

    /// Returns the identifier of a span's activity, and its words.
    pub fn activity(&self, span: &Span) -> (&'static str, &'static str) {
        let kind = self.run.blueprint().design.kind_of(self.run.part_of(span.node));
        match span.activity {
            Activity::Network => ("network", "network"),
            Activity::Blocked => ("blocked", "blocked by the network"),
            Activity::Queue => ("queue", "queue for a core"),
            Activity::Core => ("core", "core"),
            Activity::Disk => ("disk", "disk"),
            Activity::Waiting(Waiting::Lock) => ("lock", "wait for a lock"),
            Activity::Waiting(Waiting::Connection) => ("connection", "wait for a connection"),
            Activity::Waiting(Waiting::Thread) => ("thread", "wait for a thread"),
            Activity::Waiting(Waiting::Backoff) => ("backoff", "pause before a retry"),
            Activity::Waiting(Waiting::Failover) => ("failover", "held until writes resume"),
            Activity::Timer if matches!(kind, Kind::ObjectStore | Kind::ThirdParty) => {
                ("remote", "remote service")
            }
            Activity::Timer => ("timer", "wait for a timer"),
            Activity::Paused => ("paused", "process paused"),
            Activity::Down => ("down", "process down"),
            Activity::NoAnswer => ("no_answer", "no answer"),
            _ => ("unattributed", "unattributed"),
        }
    }

    /// Returns the time of each activity, longest first. All that is spent at other replicas counts as one.
    fn shares(&self) -> Vec<((&'static str, &'static str), SimDuration)> {
        let mut times: BTreeMap<(&str, &str), u64> = BTreeMap::new();
        for span in &self.trace.spans {
            let activity =
                if span.is_for_replicas { ("replicas", "wait for replicas") } else { self.activity(span) };
            *times.entry(activity).or_default() += span.duration().0;
        }
        let mut shares = Vec::from_iter(times.into_iter().map(|(activity, ns)| (activity, SimDuration(ns))));
        shares.sort_by_key(|(_, time)| std::cmp::Reverse(*time));
        shares
    }

    /// Returns what the request asks, such as `write P00123`.
    pub fn operation(&self) -> String {
        let Request { kind, key, .. } = self.trace.request;
        match kind.is_of_rows() {
            true => format!("{} {}", kind.name(), self.run.blueprint().traffic.keys.name(key)),
            false => "transaction".to_string(),
        }
    }

    pub fn error(&self) -> Option<&'static str> {
        match self.trace.request.outcome {
            Outcome::Ok => None,
            Outcome::Failed(error) | Outcome::Unknown(error) => Some(cause::describe(error)),
        }
    }

    fn heading(&self) -> String {
        let request = &self.trace.request;
        let what = if request.is_write { "write" } else { "read" };
        let heading = match self.example {
            Some(Example::Typical) => format!("a typical {what} (the median)"),
            Some(Example::Slow) => format!("a slow {what} (the p99)"),
            Some(Example::Failed) => format!("a failed {what}"),
            Some(Example::OldRead) => "a read of old data".to_string(),
            Some(Example::LostWrite) => "a write that was confirmed and then lost".to_string(),
            Some(_) => format!("a typical {what} before the first fault"),
            None => format!("a {what}"),
        };
        let end = match (self.error(), request.outcome) {
            (None, _) => format!("answered after {}", ms(request.latency())),
            (Some(error), Outcome::Unknown(_)) if request.is_write => {
                format!("failed after {} ({error}), and may have taken effect", ms(request.latency()))
            }
            (Some(error), _) => format!("failed after {} ({error})", ms(request.latency())),
        };
        let (name, at) = (request_name(request), request.invoked.as_ms_f64() / 1e3);
        format!(
            "{}: {heading}\n  Request {name}, {}, sent at {at:.3} s, {end}\n",
            self.run.name(),
            self.operation()
        )
    }

    fn place(&self, span: &Span) -> String {
        match span.to.filter(|to| *to != span.node) {
            Some(to) => format!("{} → {}", self.title(span.node), self.title(to)),
            None => self.title(span.node).to_string(),
        }
    }

    fn bar(&self, span: &Span) -> String {
        let request = &self.trace.request;
        let column = |at: SimTime| at.since(request.invoked).0 * BAR / request.latency().0.max(1);
        let (first, last) = (column(span.begin).min(BAR - 1), column(span.end));
        (0..BAR)
            .map(|at| {
                if (first..last).contains(&at) {
                    '█'
                } else if at == first {
                    '▏'
                } else {
                    ' '
                }
            })
            .collect()
    }

    pub fn text(&self) -> String {
        let (mut out, Trace { request, spans, visits, others, .. }) = (self.heading(), &self.trace);
        let percent = |time: SimDuration| (time.0 as f64 * 100.0 / request.latency().0 as f64).round();
        let shares = self.shares().into_iter().filter(|(_, time)| percent(*time) > 0.0);
        let shares = Vec::from_iter(shares.map(|((_, words), time)| format!("{words} {} %", percent(time))));
        if shares.is_empty() {
            return out;
        }
        let _ = writeln!(out, "  Its time: {}\n\n{:>14}{:>14}", shares.join(", "), "from", "for");
        let line = |span: &Span, bar: String, depth: usize| {
            let (from, time, words) =
                (ms(span.begin.since(request.invoked)), ms(span.duration()), self.activity(span).1);
            format!("{from:>14}{time:>14}  {bar}  {}{}: {words}\n", " ".repeat(depth), self.place(span))
        };
        out.extend(
            spans.iter().map(|span| line(span, format!("|{}|", self.bar(span)), visits[span.visit].depth)),
        );
        if !others.is_empty() {
            out.push_str("\n  The answer did not wait for:\n");
        }
        let when =
            |span: &Span| if span.begin < request.completed { "meanwhile" } else { "after the answer" };
        out.extend(others.iter().take(OTHERS_MAX).map(|span| line(span, format!("{:<26}", when(span)), 0)));
        if others.len() > OTHERS_MAX {
            let _ = writeln!(out, "  and {} more; --json has all", others.len() - OTHERS_MAX);
        }
        out
    }

    pub fn as_json(&self, example: Option<String>) -> Value {
        let Trace { request, spans, others, .. } = &self.trace;
        let span = |span: &Span| {
            json!({
                "node": self.name(span.node), "to": span.to.map(|to| self.name(to)), "activity": self.activity(span).0,
                "at_ms": span.begin.as_ms_f64(), "duration_ms": span.duration().as_ms_f64(), "for_replicas": span.is_for_replicas,
            })
        };
        json!({
            "cluster": self.run.name(), "example": example, "request": request_name(request), "operation": self.operation(),
            "at_ms": request.invoked.as_ms_f64(), "latency_ms": request.latency().as_ms_f64(), "error": self.error(),
            "time_ms": Value::from_iter(self.shares().into_iter().map(|((name, _), time)| (name, time.as_ms_f64()))),
            "critical_path": Value::from_iter(spans.iter().map(span)), "other_messages": Value::from_iter(others.iter().map(span)),
        })
    }
}
