//! The space-time diagram of a run: a lane for each node, and the clients' calls above them.

use super::replay::shortened;
use super::view::element;
use faultline_lab_model::{Action, Finding, Lab, Line, MS, Subject};
use faultline_report::space_time::{Arrow, Band, Bar, Diagram, Flag, Lane, Tone, Use, by_events};
use faultline_texts::text;
use std::collections::BTreeMap;

/// A long run is drawn in pieces of this many steps.
const STEPS_MAX: usize = 120;
const BANDS_MAX: usize = 5;
/// Calls that find no room in this many lanes are only in the list of events. Those at fault come first.
const CALL_LANES_MAX: usize = 4;
/// The width of a letter of a call's label, in pixels.
const LETTER: f64 = 7.0;

/// Returns the SVG of the piece of the run that has the time `now_ns`.
pub fn draw(lab: &Lab, finding: &Finding, steps: &[Vec<&Line>], now_ns: u64) -> String {
    let piece = steps.chunks(STEPS_MAX).rfind(|piece| piece[0][0].at_ns <= now_ns);
    let Some(piece) = piece.or(steps.chunks(STEPS_MAX).next()) else { return String::new() };
    let moments = Vec::from_iter(piece.iter().map(|step| step[0].at_ns));
    let mut diagram =
        Diagram { from_ns: moments[0], to_ns: moments[moments.len() - 1], ..Diagram::default() };
    let places = piece.iter().flatten().filter_map(|line| match line.subject {
        Subject::Sent(place) | Subject::Arrived(place) => Some((place, &finding.messages[place])),
        _ => None,
    });
    let messages = BTreeMap::from_iter(places);
    let callers =
        add_calls(&mut diagram, finding, messages.values().filter_map(|message| message.operation), &moments);
    let first = diagram.lanes.len();
    let processes = (0..lab.nodes).chain(lab.store());
    diagram.lanes.extend(processes.map(|process| Lane {
        name: lab.name(process),
        note: String::new(),
        is_node: true,
    }));
    let lane = |process: u16| first + usize::from(process.min(lab.nodes));
    let mut labels = Vec::new();
    for (place, message) in messages.iter().filter(|(_, message)| message.to != Some(message.from)) {
        let caller = message.operation.and_then(|operation| callers.get(&operation).copied());
        if caller.is_none() && message.operation.is_some() {
            continue;
        }
        let lane = |process: u16| caller.filter(|_| process == lab.clients()).unwrap_or(lane(process));
        let Some(to_lane) = message.to.map(lane) else { continue };
        let lost =
            message.handled_ns.is_empty().then(|| message.due.map_or(message.sent_ns, |(due_ns, _)| due_ns));
        // The run may have ended while it was on its way.
        let delay_ns = u64::from(message.to.and_then(|to| lab.delay_ms(message.from, to)).unwrap_or(5)) * MS;
        let lost = lost.filter(|_| {
            message.due.is_some()
                || finding.lines.last().is_some_and(|last| last.at_ns > message.sent_ns + delay_ns)
        });
        for ended_ns in message.handled_ns.iter().copied().chain(lost) {
            labels.push((caller.is_none().then(|| shortened(&message.kind, 20)), *place));
            diagram.arrows.push(Arrow {
                from_lane: lane(message.from),
                to_lane,
                sent_ns: message.sent_ns,
                ended_ns,
                is_for: match (caller, message.is_reply) {
                    (Some(_), _) => Use::Other,
                    (None, true) => Use::Answer,
                    (None, false) => Use::Request,
                },
                is_stopped: lost.is_some(),
                words: shortened(&message.body, 200),
                label: None,
            });
        }
    }
    for line in steps.iter().flatten().take_while(|line| line.at_ns <= moments[moments.len() - 1]) {
        add_mark(&mut diagram, lab, finding, line, &lane);
    }
    by_events::inline(&diagram, text!("labs.diagram"), &moments, now_ns, &labels)
}

/// Adds a bar for each call, in the first lane that has room for it and its label. Returns each call's lane.
fn add_calls(
    diagram: &mut Diagram,
    finding: &Finding,
    calls: impl Iterator<Item = usize>,
    moments: &[u64],
) -> BTreeMap<usize, usize> {
    let x = |at_ns: u64| {
        moments.partition_point(|other| *other < at_ns) as f64 * by_events::distance(moments.len())
    };
    let (mut lanes, mut taken) = (BTreeMap::new(), Vec::<Vec<(f64, f64)>>::new());
    let mut calls = Vec::from_iter(calls.map(|number| (!finding.operations[number].is_at_fault, number)));
    calls.sort_unstable();
    calls.dedup();
    for (_, number) in calls {
        let call = &finding.operations[number];
        let (words, begin) = (format!("c{} {}", number + 1, shortened(&call.text, 38)), x(call.sent_ns));
        let end = x(call.replied_ns.unwrap_or(u64::MAX)).max(begin + LETTER * words.chars().count() as f64);
        let is_free = |spans: &Vec<(f64, f64)>| spans.iter().all(|(from, to)| *to < begin || end < *from);
        let lane = taken.iter().position(is_free).unwrap_or(taken.len());
        if lane == CALL_LANES_MAX {
            continue;
        }
        taken.resize(taken.len().max(lane + 1), Vec::new());
        taken[lane].push((begin, end));
        lanes.insert(number, lane);
        let tone = match (call.is_at_fault, call.is_answered) {
            (true, _) => Tone::Culprit,
            (_, true) => Tone::Plain,
            _ => Tone::Failed,
        };
        diagram.bars.push(Bar { lane, from_ns: call.sent_ns, to_ns: call.replied_ns, tone, words });
    }
    let name = |lane: usize| if lane == 0 { text!("labs.clients").to_string() } else { String::new() };
    diagram.lanes.extend((0..taken.len()).map(|lane| Lane {
        name: name(lane),
        note: String::new(),
        is_node: false,
    }));
    lanes
}

/// Adds a fault or a note, if it reaches into the diagram.
fn add_mark(diagram: &mut Diagram, lab: &Lab, finding: &Finding, line: &Line, lane: &dyn Fn(u16) -> usize) {
    let from_ns = line.at_ns;
    let flag =
        |node: u16, words: &str| Flag { lane: lane(node), at_ns: from_ns, words: shortened(words, 24) };
    let one = match line.subject {
        Subject::Note(node) if from_ns >= diagram.from_ns => {
            return diagram.flags.push(flag(node, &line.text));
        }
        Subject::Fault(place) => &finding.schedule.moves[place],
        _ => return,
    };
    let to_ns = from_ns + one.for_ns;
    let bar = |node: u16, to_ns, words: &str| Bar {
        lane: lane(node),
        from_ns,
        to_ns,
        tone: Tone::Failed,
        words: words.to_string(),
    };
    match one.action {
        Action::Outage { node } => diagram.bars.push(bar(node, None, text!("labs.is-down"))),
        _ if to_ns < diagram.from_ns => {}
        Action::Crash { node, .. } => diagram.bars.push(bar(node, Some(to_ns), text!("labs.is-down"))),
        Action::Pause { node } => diagram.bars.push(bar(node, Some(to_ns), text!("labs.is-paused"))),
        Action::Clock { node, .. } => diagram.flags.push(flag(node, text!("labs.clock-jumps"))),
        Action::Cut { ref from, ref to, both_ways } if diagram.bands.len() < BANDS_MAX => {
            let [from, to] = [from, to].map(|side| {
                shortened(&Vec::from_iter(side.iter().map(|node| lab.name(*node))).join(" "), 14)
            });
            let words = text!("labs.cut", from, sign = if both_ways { "↔" } else { "→" }, to);
            diagram.bands.push(Band { from_ns, to_ns, words });
        }
        Action::Cut { .. } | Action::Message { .. } | Action::Request { .. } => {}
    }
}

/// Scrolls the diagram sideways, if the time that is shown is out of sight.
pub fn scroll_to_now() -> Option<()> {
    let frame = element(".lab-diagram")?;
    let (window, now) =
        (frame.get_bounding_client_rect(), element(".lab-diagram .st-now")?.get_bounding_client_rect());
    let share = (now.left() - window.left()) / window.width();
    if !(0.2..0.9).contains(&share) {
        frame.scroll_by_with_x_and_y((share - 0.75) * window.width(), 0.0);
    }
    Some(())
}
