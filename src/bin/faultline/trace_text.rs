//! Prints a request's trace: as a waterfall for the terminal, and as JSON.

use faultline_engine::{SimDuration, SimTime};
use faultline_trace::{Request, Span, Trace};
use faultline_words::trace_words::{Traced, request_name};
use serde_json::{Value, json};
use std::fmt::Write;

/// The width of the waterfall's bars, in characters.
const BAR: u64 = 24;
/// Maximum number of lines for the messages that the answer did not wait for.
const OTHERS_MAX: usize = 12;

fn ms(duration: SimDuration) -> String {
    format!("{:.3} ms", duration.as_ms_f64())
}

fn bar(request: &Request, span: &Span) -> String {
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

pub fn as_text(traced: &Traced) -> String {
    let Trace { request, spans, visits, others, .. } = &traced.trace;
    let (name, operation) = (request_name(request), traced.operation());
    let mut out = format!(
        "{}: {}\n  Request {name}, {operation}. {}\n",
        traced.run.name(),
        traced.heading(),
        traced.summary()
    );
    if spans.is_empty() {
        return out;
    }
    let shares =
        Some(traced.shares()).filter(|shares| !shares.is_empty()).map(|shares| format!("  {shares}\n"));
    let _ = writeln!(out, "{}\n{:>14}{:>14}", shares.unwrap_or_default(), "from", "for");
    let line = |span: &Span, bar: String, depth: usize| {
        let (from, time, words) =
            (ms(span.begin.since(request.invoked)), ms(span.duration()), traced.activity(span).1);
        format!("{from:>14}{time:>14}  {bar}  {}{}: {words}\n", " ".repeat(depth), traced.place(span))
    };
    out.extend(
        spans.iter().map(|span| line(span, format!("|{}|", bar(request, span)), visits[span.visit].depth)),
    );
    if !others.is_empty() {
        out.push_str("\n  The answer did not wait for:\n");
    }
    let when = |span: &Span| if span.begin < request.completed { "meanwhile" } else { "after the answer" };
    out.extend(others.iter().take(OTHERS_MAX).map(|span| line(span, format!("{:<26}", when(span)), 0)));
    if others.len() > OTHERS_MAX {
        let _ = writeln!(out, "  and {} more; --json has all", others.len() - OTHERS_MAX);
    }
    out
}

pub fn as_json(traced: &Traced, example: Option<String>) -> Value {
    let Trace { request, spans, others, .. } = &traced.trace;
    let span = |span: &Span| {
        json!({
            "node": traced.name(span.node), "to": span.to.map(|to| traced.name(to)), "activity": traced.activity(span).0,
            "at_ms": span.begin.as_ms_f64(), "duration_ms": span.duration().as_ms_f64(), "for_replicas": span.is_for_replicas,
        })
    };
    json!({
        "cluster": traced.run.name(), "example": example, "request": request_name(request), "operation": traced.operation(),
        "at_ms": request.invoked.as_ms_f64(), "latency_ms": request.latency().as_ms_f64(), "error": traced.error(),
        "time_ms": Value::from_iter(traced.times().into_iter().map(|((name, _), time)| (name, time.as_ms_f64()))),
        "critical_path": Value::from_iter(spans.iter().map(span)), "other_messages": Value::from_iter(others.iter().map(span)),
    })
}
