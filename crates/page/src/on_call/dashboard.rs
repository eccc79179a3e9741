//! Monitoring signals as small charts, and timestamped notes. Hovering over one chart marks the same time in
//! all of them.

use super::desk::Desk;
use super::state::Message;
use faultline_on_call::signal::{Note, READING_MS, Signal, wall_clock};
use faultline_texts::text;
use std::fmt::Write;
use web_sys::Element;
use yew::prelude::*;

/// Height of a metric's chart on the incident dashboard, in SVG units. Each reading is one unit wide.
const HEIGHT: f32 = 100.0;

impl Desk<'_> {
    pub fn chart(&self, signal: &Signal) -> Html {
        let (metric, count) = (signal.metric, signal.readings.len());
        let (line, area, gaps) = paths(signal);
        let pointed = self.play.pointed.filter(|at| *at < count);
        let value = match pointed.map(|at| signal.readings[at]) {
            None => text!("on_call.chart.peak", value = metric.written(signal.peak())),
            Some(None) => text!("on_call.chart.none").to_string(),
            Some(Some(reading)) => metric.written(reading),
        };
        let onpointermove = self.send.reform(move |event: PointerEvent| {
            let frame = event.target_unchecked_into::<Element>().get_bounding_client_rect();
            Message::Point(Some(
                ((f64::from(event.client_x()) - frame.left()) / frame.width() * count as f64) as usize,
            ))
        });
        html! {
            <figure class="oc-chart">
                <figcaption>{ metric.label() }</figcaption>
                <svg viewBox={format!("0 0 {count} {HEIGHT}")} preserveAspectRatio="none" role="img" aria-label={in_words(signal)}
                    {onpointermove} onpointerleave={self.send.reform(|_| Message::Point(None))}>
                    <path class="oc-gap" d={gaps} /><path class="oc-area" d={area} /><path class="oc-line" d={line} />
                    if let Some(at) = pointed { <path class="oc-pointer" d={format!("M{at}.5 0V{HEIGHT}")} /> }
                </svg>
                <p><b>{ value }</b>if let Some(at) = pointed { <time>{ time_of(at) }</time> }</p>
            </figure>
        }
    }
}

pub fn notes(notes: &[Note]) -> Html {
    let note = |note: &Note| {
        let until = (note.to_ms > note.from_ms).then(|| format!(" – {}", wall_clock(note.to_ms)));
        html! { <li><time>{ wall_clock(note.from_ms) }{ until }</time><span>{ note.text.clone() }</span></li> }
    };
    html! { <ul class="oc-notes">{ for notes.iter().map(note) }</ul> }
}

fn time_of(reading: usize) -> String {
    wall_clock((reading as u64 + 1) * READING_MS)
}

/// Returns a signal's SVG paths: the step line, the area below it, and stripes where readings are missing.
fn paths(signal: &Signal) -> (String, String, String) {
    let (mut line, mut area, mut gaps) = (String::new(), String::new(), String::new());
    let (height, mut pen) = (signal.height(), 'M');
    for (at, reading) in signal.readings.iter().enumerate() {
        if let Some(reading) = reading {
            let top = (HEIGHT * (1.0 - reading / height)) as u32;
            let _ = write!(line, "{pen}{at} {top}h1");
            let _ = write!(area, "M{at} {top}h1V{HEIGHT}h-1Z");
        } else {
            let _ = write!(gaps, "M{at} {HEIGHT}l1 -{HEIGHT}");
        }
        pen = if reading.is_some() { 'L' } else { 'M' };
    }
    (line, area, gaps)
}

/// Describes a signal's chart in text, for screen readers.
fn in_words(signal: &Signal) -> String {
    let written = |reading: Option<&f32>| signal.metric.written(reading.copied().unwrap_or(0.0));
    let readings = || signal.readings.iter().flatten();
    let (first, last, peak) = (written(readings().next()), written(readings().next_back()), signal.peak());
    let time = time_of(signal.readings.iter().position(|reading| *reading == Some(peak)).unwrap_or(0));
    let course = text!("on_call.chart.course", first, last, peak = signal.metric.written(peak), time);
    match signal
        .readings
        .iter()
        .position(Option::is_none)
        .zip(signal.readings.iter().rposition(Option::is_none))
    {
        Some((from, to)) => text!("on_call.chart.gap", course, from = time_of(from), to = time_of(to)),
        None => course,
    }
}
