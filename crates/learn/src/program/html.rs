//! Renders the run of a program figure as HTML, for `static/program.css`. Every text of a program or an author is escaped.
//!
//! Time runs downwards, and each step has a row of its own, so that no two labels can overlap. Horizontal positions are
//! percentages: the diagram fits any width while its text keeps its size.

use super::{Case, ProgramFigure};
use faultline_lab_model::MS;
use faultline_lab_model::figure::{Event, Message, Run, Step};
use faultline_markup::escape;
use faultline_scenario::document::parse_tree;
use faultline_texts::{localised, separator, text};
use std::fmt::Write;

/// The height of a row, and the height of its event within it, in pixels. The style sheet has the same.
const ROW: usize = 40;
const EVENT_Y: usize = 32;

/// Renders the first `done` steps of a run. `id` has to be unique in the page.
pub fn diagram(nodes: &[String], run: &Run, done: usize, id: &str) -> String {
    let x = |node: u16| (f64::from(node) + 0.5) * 100.0 / nodes.len() as f64;
    let y = |row: usize| (row * ROW + EVENT_Y) as f64;
    let (steps, height) = (&run.steps[..done.min(run.steps.len())], (done + 1) * ROW);
    let names = String::from_iter(nodes.iter().map(|name| format!("<b>{}</b>", escape(name))));
    let mut out = format!(
        "<div class=\"program-diagram of-{}\"><p class=\"program-names\">{names}</p><div class=\"program-lanes\">\
         <svg height=\"{height}\" aria-hidden=\"true\"><marker id=\"{id}\" viewBox=\"0 0 8 8\" refX=\"11\" refY=\"4\" \
         markerWidth=\"6\" markerHeight=\"6\" orient=\"auto\"><path d=\"M0 0L8 4L0 8Z\"/></marker>",
        nodes.len()
    );
    let mut line = |class: &str, (x1, y1): (f64, f64), (x2, y2): (f64, f64)| {
        let head = if class == "arrived" { format!(" marker-end=\"url(#{id})\"") } else { String::new() };
        let _ = write!(
            out,
            "<line class=\"{class}\" x1=\"{x1:.1}%\" y1=\"{y1:.0}\" x2=\"{x2:.1}%\" y2=\"{y2:.0}\"{head}/>"
        );
    };
    for node in 0..nodes.len() as u16 {
        let mut top = 0.0;
        for row in 0..=steps.len() {
            let is_down = run.is_down(node, row);
            if row == steps.len() || is_down != run.is_down(node, row + 1) {
                let bottom = if row == steps.len() { height as f64 } else { y(row) };
                line(if is_down { "down" } else { "lane" }, (x(node), top), (x(node), bottom));
                top = bottom;
            }
        }
    }
    for (row, place) in
        steps.iter().enumerate().flat_map(|(row, step)| step.sent.iter().map(move |place| (row, *place)))
    {
        let Message { from, to, .. } = run.messages[place];
        let start = (x(from), y(row));
        let is_end =
            |step: &Step| matches!(step.event, Event::Receive(other) | Event::Lose(other) if other == place);
        let mut ends = steps.iter().enumerate().filter(|(_, step)| is_end(step)).peekable();
        if ends.peek().is_none() {
            line("under-way", start, ((x(from) + x(to)) / 2.0, height as f64 - 12.0));
        }
        for (end, step) in ends {
            let (is_lost, end, mut start) = (step.event == Event::Lose(place), (x(to), y(end)), start);
            // A straight arrow could pass through the event at a lane between, as if that node had sent the message on.
            if from.abs_diff(to) > 1 {
                let bend = (
                    end.0 - (x(1) - x(0)).copysign(end.0 - start.0) * 0.6,
                    start.1 + (end.1 - start.1) * 0.35,
                );
                line(if is_lost { "lost" } else { "passing" }, start, bend);
                start = bend;
            }
            line(if is_lost { "lost" } else { "arrived" }, start, end);
        }
    }
    out.push_str("</svg><ol>");
    for (index, step) in steps.iter().enumerate() {
        row(&mut out, nodes, run, step, index + 1);
    }
    out + "</ol></div></div>"
}

fn row(out: &mut String, nodes: &[String], run: &Run, step: &Step, number: usize) {
    let mut labels = Vec::from_iter(step.sent.iter().map(|place| label(&run.messages[*place])));
    labels.dedup();
    // The row in which the message was sent may be out of sight.
    if let (Event::Receive(place), true) = (&step.event, labels.is_empty()) {
        labels.push(text!("program.row.gets", message = label(&run.messages[*place])));
    }
    let fault = match &step.event {
        Event::Lose(place) => text!("program.row.lost", message = run.messages[*place].kind),
        Event::Crash | Event::Restart | Event::Cut(_) | Event::Heal(_) => cause(nodes, run, step),
        Event::Start | Event::Timer | Event::Synced | Event::Receive(_) => String::new(),
    };
    let (mark, side) = (
        if fault.is_empty() { "event" } else { "fault" },
        if 2 * usize::from(step.node) < nodes.len() { "right" } else { "left" },
    );
    let notes = Vec::from_iter([&fault].into_iter().chain(&step.notes).map(String::as_str)).join(" ");
    let _ = write!(
        out,
        "<li class=\"at-{} {mark} {side}\" data-step=\"{number}\" title=\"{sentence}\"><span class=\"hidden\">{sentence}</span>\
         <time aria-hidden=\"true\">{}</time><p aria-hidden=\"true\"><b>{}</b><code>{}</code></p></li>",
        step.node,
        time(step),
        escape(notes.trim()),
        escape(&labels.join(" ")),
        sentence = escape(&sentence(nodes, run, step)),
    );
}

fn time(step: &Step) -> String {
    localised(format!("{} ms", (step.at_ns as f64 / MS as f64 * 10.0).round() / 10.0))
}

fn cause(nodes: &[String], run: &Run, step: &Step) -> String {
    let name = |node: u16| &nodes[usize::from(node)];
    let names = |all: &[u16]| Vec::from_iter(all.iter().map(|node| name(*node).as_str())).join(separator());
    let node = name(step.node);
    match &step.event {
        Event::Start => text!("program.step.start", node),
        Event::Timer => text!("program.step.timer", node),
        Event::Synced => text!("program.step.synced", node),
        Event::Receive(place) => {
            let message = &run.messages[*place];
            text!("program.step.receive", node, message = in_full(message), from = name(message.from))
        }
        Event::Lose(place) => {
            let message = &run.messages[*place];
            text!("program.step.lose", node, message = in_full(message), from = name(message.from))
        }
        Event::Crash => text!("program.step.crash", node),
        Event::Restart => text!("program.step.restart", node),
        Event::Cut(side) => text!("program.step.cut", nodes = names(side)),
        Event::Heal(side) => text!("program.step.heal", nodes = names(side)),
    }
}

/// Describes a step in full.
pub fn sentence(nodes: &[String], run: &Run, step: &Step) -> String {
    let mut parts = vec![text!("program.step.at", time = time(step), event = cause(nodes, run, step))];
    let node = &nodes[usize::from(step.node)];
    parts.extend(step.notes.iter().map(|note| text!("program.step.note", node, note)));
    for same in step.sent.chunk_by(|one, next| run.messages[*one].body == run.messages[*next].body) {
        let to =
            Vec::from_iter(same.iter().map(|place| nodes[usize::from(run.messages[*place].to)].as_str()));
        parts.push(text!(
            "program.step.send",
            node,
            message = in_full(&run.messages[same[0]]),
            to = to.join(separator())
        ));
    }
    parts.join(" ")
}

/// Renders each node's values of `node.show` after `done` steps, and marks those that the last step has changed.
pub fn cards(nodes: &[String], run: &Run, done: usize) -> String {
    let mut out = String::from("<ul class=\"program-nodes\">");
    for (node, name) in (0..).zip(nodes) {
        let before = entries(run.shown(node, done.saturating_sub(1)).unwrap_or_default());
        let state = if run.is_down(node, done) { text!("labs.is-down") } else { "" };
        let _ = write!(out, "<li><b>{}</b> <i>{state}</i>", escape(name));
        for entry in entries(run.shown(node, done).unwrap_or_default()) {
            let tag = if before.contains(&entry) { "span" } else { "mark" };
            let _ = write!(out, " <{tag}>{}</{tag}>", escape(&written(&entry)));
        }
        out.push_str("</li>");
    }
    out + "</ul>"
}

/// Renders all runs of a figure from start to end, for readers who cannot step through them.
pub fn whole(figure: &ProgramFigure, runs: &[Run]) -> String {
    sections(figure, runs, |case, run| {
        format!("{}<p>{}</p>", cards(&figure.nodes, run, run.steps.len()), escape(&outcome(case, run)))
    })
}

/// Renders all runs of a figure for a worksheet: each has blank lines in place of its author's conclusion.
pub fn questions(figure: &ProgramFigure, runs: &[Run]) -> String {
    sections(figure, runs, |_, _| "<p class=\"blanks\"><span></span></p>".repeat(2))
}

fn sections(figure: &ProgramFigure, runs: &[Run], ending: impl Fn(&Case, &Run) -> String) -> String {
    let mut out = String::new();
    for (index, (case, run)) in figure.cases.iter().zip(runs).enumerate() {
        let (done, id) = (run.steps.len(), format!("program-{}-{index}", figure.line));
        let _ = write!(
            out,
            "<section class=\"program-whole\">{}{}{}</section>",
            heading(case),
            diagram(&figure.nodes, run, done, &id),
            ending(case, run),
        );
    }
    out
}

/// Returns the author's text about the end of a run, or else how the run differs from it.
pub fn outcome(case: &Case, run: &Run) -> String {
    let difference = case.differences(run).into_iter().next();
    difference.map_or_else(|| case.after.clone(), |difference| text!("program.differs", difference))
}

/// Says how the end of a run that the reader has changed differs from that of the original: in the nodes' values, and in
/// the notes that are now missing.
pub fn comparison(nodes: &[String], original: &Run, changed: &Run) -> String {
    const LISTED_MAX: usize = 6;
    let (mut values, mut notes) = (Vec::new(), Vec::new());
    for (node, name) in (0..).zip(nodes) {
        let [before, now] =
            [original, changed].map(|run| entries(run.shown(node, usize::MAX).unwrap_or_default()));
        for entry in now.iter().filter(|entry| !before.contains(entry)) {
            let was = before.iter().find(|other| other.0 == entry.0).map_or("–", |other| &other.1);
            values.push(text!("program.compared.value", name, value = written(entry), was));
        }
        for (field, was) in before.iter().filter(|entry| now.iter().all(|other| other.0 != entry.0)) {
            values.push(text!(
                "program.compared.value",
                name,
                value = written(&(field.clone(), "–".into())),
                was
            ));
        }
        let [before, now] = [original, changed].map(|run| {
            Vec::from_iter(run.steps.iter().filter(|step| step.node == node).flat_map(|step| &step.notes))
        });
        notes.extend(
            before
                .iter()
                .filter(|note| !now.contains(note))
                .map(|note| text!("program.compared.note", name, note)),
        );
    }
    let listed = |all: &[String]| {
        Vec::from_iter(
            all.iter().map(String::as_str).take(LISTED_MAX).chain((all.len() > LISTED_MAX).then_some("…")),
        )
        .join("; ")
    };
    let values = if values.is_empty() {
        text!("program.compared.same").to_string()
    } else {
        text!("program.compared.values", values = listed(&values))
    };
    if notes.is_empty() {
        values
    } else {
        format!("{values} {}", text!("program.compared.notes", notes = listed(&notes)))
    }
}

fn heading(case: &Case) -> String {
    format!(
        "<p><b>{}</b> {} <code>{}</code></p>",
        escape(&case.label),
        escape(&case.before),
        escape(&given(case))
    )
}

/// Writes the values that a case gives to the program. Empty if there are none.
pub fn given(case: &Case) -> String {
    let given = parse_tree(&case.setup.given).unwrap_or_default();
    let all = given.as_object().into_iter().flatten().map(|(name, value)| format!("given.{name} = {value}"));
    Vec::from_iter(all).join("; ")
}

/// Writes a message with the values of its fields, such as `pay(7, 10)`.
pub fn label(message: &Message) -> String {
    with_fields(message, |(_, value)| value.clone())
}

fn in_full(message: &Message) -> String {
    with_fields(message, written)
}

fn with_fields(message: &Message, write: fn(&(String, String)) -> String) -> String {
    let fields = Vec::from_iter(entries(&message.body).iter().filter(|(name, _)| name != "type").map(write));
    if fields.is_empty() { message.kind.clone() } else { format!("{}({})", message.kind, fields.join(", ")) }
}

fn written((name, value): &(String, String)) -> String {
    if name.is_empty() { value.clone() } else { format!("{name}: {value}") }
}

/// Splits a JSON object into its fields, in the program's order and without quotation marks. Any other text is one entry
/// without a name.
fn entries(json: &str) -> Vec<(String, String)> {
    let Some(inner) = json.strip_prefix('{') else {
        return Vec::from_iter((!json.is_empty()).then(|| (String::new(), json.to_string())));
    };
    let (mut all, mut name, mut text) = (Vec::new(), String::new(), String::new());
    let (mut depth, mut is_quoted, mut letters) = (0, false, inner.chars());
    while let Some(letter) = letters.next() {
        match letter {
            '\\' => text.extend(letters.next().map(|next| if "nrt".contains(next) { ' ' } else { next })),
            '"' => is_quoted = !is_quoted,
            _ if is_quoted => text.push(letter),
            ':' if depth == 0 => name = std::mem::take(&mut text),
            ',' | '}' if depth == 0 => all.push((std::mem::take(&mut name), std::mem::take(&mut text))),
            _ => {
                depth += i32::from("[{".contains(letter)) - i32::from("]}".contains(letter));
                text.push(letter);
            }
        }
    }
    // A long text has been cut short.
    all.push((name, text));
    all.retain(|(name, value)| !name.is_empty() || !value.is_empty());
    all
}
