//! Writes traces in the JSON encoding of OpenTelemetry's protocol (OTLP), as an `ExportTraceServiceRequest`.
//!
//! A part is a service, and a node an instance of it. Each visit to a node is a span, with a child for each activity.

use faultline_engine::{NodeId, SimTime};
use faultline_trace::{Span, Visit};
use faultline_words::titles::part_title;
use faultline_words::trace_words::{Traced, request_name};
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The wall-clock time that stands for the start of a run: 2025-01-01T00:00:00Z. Viewers reject times near zero.
const START_UNIX_NS: u64 = 1_735_689_600_000_000_000;
/// Values of the protocol's `SpanKind` and `StatusCode`.
const INTERNAL: u8 = 1;
const SERVER: u8 = 2;
const CLIENT: u8 = 3;
const PRODUCER: u8 = 4;
const ERROR: u8 = 2;

fn attributes(pairs: &[(&str, &str)]) -> Value {
    pairs.iter().map(|(key, value)| json!({"key": key, "value": {"stringValue": value}})).collect()
}

pub fn export(traces: &[Traced]) -> Value {
    json!({"resourceSpans": Value::from_iter(traces.iter().enumerate().flat_map(resources))})
}

/// Returns the spans of one trace, grouped by node. `place` makes its id unique in the file.
fn resources((place, traced): (usize, &Traced)) -> Vec<Value> {
    let (trace, mut by_node) = (&traced.trace, BTreeMap::<NodeId, Vec<Value>>::new());
    let trace_id = format!("{:016x}{:016x}", traced.run.trace_hash() ^ trace.request.id.0, place + 1);
    let span_id = |index: usize| format!("{:016x}", index + 1);
    let span = |index: usize, parent: Option<usize>, name: String, kind: u8, [begin, end]: [SimTime; 2]| {
        let [begin, end] = [begin, end].map(|time| (START_UNIX_NS + time.0).to_string());
        json!({
            "traceId": trace_id, "spanId": span_id(index), "parentSpanId": parent.map(span_id).unwrap_or_default(),
            "name": name, "kind": kind, "startTimeUnixNano": begin, "endTimeUnixNano": end,
        })
    };
    for (index, Visit { node, parent, begin, end, .. }) in trace.visits.iter().copied().enumerate() {
        let mut visit = span(
            index,
            parent,
            traced.operation(),
            if parent.is_some() { SERVER } else { CLIENT },
            [begin, end],
        );
        if parent.is_none() {
            visit["attributes"] = attributes(&[("faultline.request", &request_name(&trace.request))]);
            traced
                .error()
                .into_iter()
                .for_each(|error| visit["status"] = json!({"code": ERROR, "message": error}));
        }
        by_node.entry(node).or_default().push(visit);
    }
    let critical = trace.spans.iter().map(|span| (span, INTERNAL));
    for (index, (own, kind)) in
        (trace.visits.len()..).zip(critical.chain(trace.others.iter().map(|span| (span, PRODUCER))))
    {
        let (Span { node, to, visit, begin, end, .. }, (activity, words)) = (*own, traced.activity(own));
        let name = to.map_or(words.to_string(), |to| format!("{words} → {}", traced.title(to)));
        let mut own = span(index, Some(visit), name, kind, [begin, end]);
        own["attributes"] = attributes(&[("faultline.activity", activity)]);
        by_node.entry(node).or_default().push(own);
    }
    let resource = |(node, spans): (NodeId, Vec<Value>)| {
        let part = part_title(&traced.layout.parts[traced.run.part_of(node)]);
        let names = [
            ("service.namespace", traced.run.name()),
            ("service.name", &part),
            ("service.instance.id", traced.name(node)),
        ];
        json!({"resource": {"attributes": attributes(&names)}, "scopeSpans": [{"scope": {"name": "faultline"}, "spans": spans}]})
    };
    by_node.into_iter().map(resource).collect()
}
