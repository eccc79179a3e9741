//! Which orders do these deliveries of broadcasts keep: FIFO, causal, total?
//!
//! The levels have three, four and five messages. Level 3 also asks who delivers too early, and for a witness of total order.

use crate::answer::Choice;
use crate::diagram::{Anchor, Tone};
use crate::notation::{SERVERS, joined, list, servers};
use crate::witness::{Constraints, Witness};
use crate::{Diagram, Dice, Exercise, Field, Kind, Level};
use faultline_texts::text;
use serde_json::json;

pub const KIND: Kind = Kind {
    name: "broadcast-order",
    lesson: "broadcast-order",
    minutes: 4,
    title: || text!("exercise.broadcast.title"),
    rule: || text!("exercise.broadcast.rule"),
    generate,
};

const PROCESSES: usize = 3;
/// The strongest order among messages that depend on each other.
const ORDERS: [&str; 3] = ["none", "fifo", "causal"];

#[derive(Clone, Copy, PartialEq)]
enum Event {
    Broadcast(usize),
    Deliver(usize),
}

struct Run {
    /// Each message's sender, in ascending order. A sender broadcasts its messages in the order of their numbers.
    senders: Vec<usize>,
    events: [Vec<Event>; PROCESSES],
    /// For each message, the set of those that happen before it, as bits.
    causes: Vec<u32>,
}

impl Run {
    /// Lets the processes act in a random order. Each delivers all messages, in an order that was chosen for it.
    fn draw(dice: &mut Dice, messages: usize, is_total: bool) -> Run {
        let mut senders = Vec::from_iter(dice.distinct(messages, 2 * PROCESSES).iter().map(|slot| slot / 2));
        senders.sort_unstable();
        let common = dice.distinct(messages, messages);
        let mut waiting = [(); PROCESSES].map(|()| {
            let mut own = common.clone();
            for _ in 0..if is_total { 0 } else { dice.below(3) } {
                let place = dice.below(messages - 1);
                own.swap(place, place + 1);
            }
            own
        });
        let mut run = Run { senders, events: Default::default(), causes: vec![0; messages] };
        let (mut sent, mut known) = (0_u32, [0_u32; PROCESSES]);
        while waiting.iter().any(|own| !own.is_empty()) {
            let process = dice.below(PROCESSES);
            let unsent = (0..messages).find(|one| run.senders[*one] == process && sent & 1 << one == 0);
            if let Some(message) = waiting[process].pop_if(|next| sent & 1 << *next != 0 && dice.percent(80))
            {
                known[process] |= run.causes[message] | 1 << message;
                run.events[process].push(Event::Deliver(message));
            } else if let Some(message) = unsent.filter(|_| dice.percent(40)) {
                run.causes[message] = known[process];
                (sent, known[process]) = (sent | 1 << message, known[process] | 1 << message);
                run.events[process].push(Event::Broadcast(message));
            }
        }
        run
    }

    fn name(&self, message: usize) -> String {
        let number =
            self.senders[..=message].iter().filter(|sender| **sender == self.senders[message]).count();
        format!("{}{number}", SERVERS[self.senders[message]].to_lowercase())
    }

    /// Returns each process with every pair of messages that it delivers in this order.
    fn pairs(&self) -> Vec<(usize, usize, usize)> {
        let mut pairs = Vec::new();
        for (process, events) in self.events.iter().enumerate() {
            let order = Vec::from_iter(
                events
                    .iter()
                    .filter_map(|event| if let Event::Deliver(one) = event { Some(*one) } else { None }),
            );
            for (place, first) in order.iter().enumerate() {
                pairs.extend(order[place + 1..].iter().map(|second| (process, *first, *second)));
            }
        }
        pairs
    }

    /// Returns the pairs in which a message is delivered before one of its causes.
    fn too_early(&self) -> Vec<(usize, usize, usize)> {
        self.pairs().into_iter().filter(|(_, first, second)| self.causes[*first] & 1 << second != 0).collect()
    }

    /// Returns two processes, and two messages that the first delivers in this order and the second in the other.
    fn disagreement(&self) -> Option<(usize, usize, usize, usize)> {
        let pairs = self.pairs();
        pairs.iter().find_map(|(one, first, second)| {
            let (other, ..) = pairs.iter().find(|other| (other.1, other.2) == (*second, *first))?;
            Some((*one, *other, *first, *second))
        })
    }
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    // Total order and FIFO order together imply causal order.
    let order = dice.below(3);
    let is_total = order != 1 && dice.percent(75);
    let (run, early, overtaking) = dice.search(|dice| {
        let run = Run::draw(dice, level.select([3, 4, 5]), is_total);
        let early = run.too_early();
        let overtaking =
            early.iter().copied().find(|(_, first, second)| run.senders[*first] == run.senders[*second]);
        let found = usize::from(overtaking.is_none()) + usize::from(early.is_empty());
        let has_chain = run.causes.iter().any(|causes| *causes != 0);
        (found == order && has_chain && run.disagreement().is_none() == is_total)
            .then_some((run, early, overtaking))
    });
    let names = |(process, first, second): (usize, usize, usize)| {
        (SERVERS[process], run.name(first), run.name(second))
    };
    let mut explanation = vec![match overtaking.map(names) {
        Some((process, first, second)) => text!("exercise.broadcast.not-fifo", process, first, second),
        None => text!("exercise.broadcast.fifo").into(),
    }];
    explanation.extend(match early.first().filter(|_| overtaking.is_none()) {
        Some(pair) => {
            let ((process, first, second), sender) = (names(*pair), SERVERS[run.senders[pair.1]]);
            Some(text!("exercise.broadcast.not-causal", process, first, second, sender))
        }
        None => early.is_empty().then(|| text!("exercise.broadcast.causal").into()),
    });
    explanation.push(match run.disagreement() {
        Some((one, other, first, second)) => {
            text!(
                "exercise.broadcast.not-total",
                one = SERVERS[one],
                other = SERVERS[other],
                first = run.name(first),
                second = run.name(second)
            )
        }
        None => text!("exercise.broadcast.total").into(),
    });
    let labels = [
        text!("exercise.broadcast.order-none"),
        text!("exercise.broadcast.order-fifo"),
        text!("exercise.broadcast.order-causal"),
    ];
    let options = ORDERS.iter().zip(labels).map(|(id, label)| Choice::new(*id, label)).collect();
    let mut fields = vec![
        Field::one("order", text!("exercise.broadcast.order"), options, ORDERS[order]),
        Field::yes_no("total", text!("exercise.broadcast.is-total"), is_total),
    ];
    if level == Level::Hard {
        let messages = Choice::named((0..run.senders.len()).map(|message| run.name(message)));
        let before = run.pairs().into_iter().map(|(_, first, second)| (first, second)).collect();
        let mut witness = Witness::order_or_conflict(messages, Constraints { before, accesses: Vec::new() });
        // The model answer is the pair that the explanation argues with.
        if let Some((_, _, first, second)) = run.disagreement() {
            witness = witness.with_example(vec![first.min(second), first.max(second)]);
        }
        fields.push(Field::witness(text!("exercise.broadcast.witness"), witness));
        let hasty = servers(&Vec::from_iter(early.iter().map(|pair| pair.0)));
        fields.push(Field::many(
            "early",
            text!("exercise.broadcast.early"),
            Choice::named(&SERVERS[..PROCESSES]),
            hasty,
        ));
        let first_of = |process: usize| early.iter().find(|pair| pair.0 == process).copied().map(names);
        let steps = (0..PROCESSES).filter_map(first_of);
        explanation.extend(
            steps.map(|(process, first, second)| {
                text!("exercise.broadcast.why-early", process, first, second)
            }),
        );
    }
    let written = |event: &Event| match event {
        Event::Broadcast(message) => json!({"broadcast": run.name(*message)}),
        Event::Deliver(message) => json!({"deliver": run.name(*message)}),
    };
    Exercise {
        question: text!("exercise.broadcast.question").into(),
        diagram: Some(draw(&run, &[])),
        fields,
        explanation,
        solved: Some(draw(&run, &early)),
        case: json!({"processes": run.events.each_ref().map(|events| Vec::from_iter(events.iter().map(written)))}),
        run: None,
    }
}

fn draw(run: &Run, early: &[(usize, usize, usize)]) -> Diagram {
    let mut diagram = Diagram::new(340.0, 52.0 * PROCESSES as f32);
    for (process, events) in run.events.iter().enumerate() {
        let y = 26.0 + 52.0 * process as f32;
        diagram.heading((2.0, y), SERVERS[process], Anchor::Start);
        diagram.arrow((18.0, y), (338.0, y), Tone::Faint);
        let mut deeds = Vec::new();
        for (place, event) in events.iter().enumerate() {
            let at = (42.0 + 44.0 * place as f32, y);
            match *event {
                Event::Broadcast(message) => {
                    diagram.cell(at, (38.0, 26.0), format!("↑{}", run.name(message)), Tone::Series(0));
                    deeds.push(text!("exercise.broadcast.broadcasts", message = run.name(message)));
                }
                Event::Deliver(message) => {
                    let is_early = early.iter().any(|pair| (pair.0, pair.1) == (process, message));
                    diagram.circle(
                        at,
                        14.0,
                        run.name(message),
                        if is_early { Tone::Bad } else { Tone::Plain },
                    );
                    deeds.push(text!("exercise.broadcast.delivers", message = run.name(message)));
                }
            }
        }
        diagram.text.push(joined([SERVERS[process].to_string(), list(deeds)], ": "));
    }
    diagram
}
