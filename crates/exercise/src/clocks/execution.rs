//! A random execution of processes that exchange messages, with its logical timestamps.

use super::entries;
use crate::Dice;
use crate::notation::SERVERS;
use faultline_workload::version_vector::VersionVector;
use serde_json::{Value, json};

/// The last column of a space-time diagram. Events of one process are three columns apart.
const COLUMN_MAX: usize = 11;

pub struct Event {
    pub process: usize,
    /// The index of the previous event of the same process.
    pub previous: Option<usize>,
    /// For a receive event, the index of the matching send event.
    pub source: Option<usize>,
    pub column: usize,
    pub clock: VersionVector,
}

/// Events in an order that respects happens-before. Other events refer to them by index.
pub struct Execution {
    pub processes: usize,
    pub events: Vec<Event>,
}

impl Execution {
    /// Generates a random execution. Returns `None` if it does not have exactly `messages` messages, or does
    /// not fit a diagram.
    pub fn draw(dice: &mut Dice, processes: usize, events: usize, messages: usize) -> Option<Execution> {
        let mut execution = Execution { processes, events: Vec::new() };
        let mut unused: Vec<usize> = Vec::new();
        for index in 0..events {
            let has_room = |process: &usize| {
                execution.last(*process).is_none_or(|last| execution.events[last].column + 3 <= COLUMN_MAX)
            };
            let open: Vec<usize> = (0..processes).filter(has_room).collect();
            let process = *open.get(dice.below(open.len()))?;
            let senders: Vec<usize> =
                unused.iter().copied().filter(|send| execution.events[*send].process != process).collect();
            let receives = execution.messages().count() < messages && !senders.is_empty() && dice.percent(65);
            let source = receives.then(|| dice.pick(&senders));
            match source {
                Some(source) => unused.retain(|send| *send != source),
                None => unused.push(index),
            }
            execution.push(process, source);
        }
        (execution.messages().count() == messages && execution.is_legible()).then_some(execution)
    }

    fn push(&mut self, process: usize, source: Option<usize>) {
        let previous = self.last(process);
        let (mut clock, mut column) = (VersionVector::default(), 0);
        for (cause, distance) in [(previous, 3), (source, 1)] {
            if let Some(cause) = cause.map(|cause| &self.events[cause]) {
                clock.merge(&cause.clock);
                column = column.max(cause.column + distance);
            }
        }
        clock.see(process as u64, clock.seen(process as u64) + 1);
        self.events.push(Event { process, previous, source, column, clock });
    }

    /// Returns whether the execution makes a legible diagram: every process has two events, all fit the
    /// width, and no arrow passes through an event of the middle process.
    fn is_legible(&self) -> bool {
        let hits_event = |(send, receive): (usize, usize)| {
            let (send, receive) = (&self.events[send], &self.events[receive]);
            let is_near = |event: &Event| {
                event.process == 1 && (send.column + receive.column).abs_diff(2 * event.column) < 2
            };
            send.process.abs_diff(receive.process) == 2 && self.events.iter().any(is_near)
        };
        (0..self.processes).all(|process| self.of(process).count() >= 2)
            && self.events.iter().all(|event| event.column <= COLUMN_MAX)
            && !self.messages().any(hits_event)
    }

    pub fn of(&self, process: usize) -> impl Iterator<Item = usize> {
        (0..self.events.len()).filter(move |event| self.events[*event].process == process)
    }

    pub fn last(&self, process: usize) -> Option<usize> {
        self.events.iter().rposition(|event| event.process == process)
    }

    /// Returns all events, grouped by process.
    pub fn by_process(&self) -> impl Iterator<Item = usize> {
        (0..self.processes).flat_map(|process| self.of(process))
    }

    /// Returns each message as the indexes of its send and receive events.
    pub fn messages(&self) -> impl Iterator<Item = (usize, usize)> {
        self.events.iter().enumerate().filter_map(|(index, event)| Some((event.source?, index)))
    }

    /// Returns an event's name, such as `b2` for the second event of process B.
    pub fn name(&self, event: usize) -> String {
        let Event { process, clock, .. } = &self.events[event];
        format!("{}{}", SERVERS[*process].to_lowercase(), clock.seen(*process as u64))
    }

    pub fn vector(&self, event: usize) -> Vec<i64> {
        entries(&self.events[event].clock, self.processes)
    }

    pub fn happens_before(&self, first: usize, second: usize) -> bool {
        first != second && self.events[second].clock.covers_all(&self.events[first].clock)
    }

    /// Returns the Lamport timestamp of each event, given the initial clock of each process.
    pub fn lamport(&self, initial: &[u32]) -> Vec<u32> {
        let mut stamps: Vec<u32> = Vec::new();
        for event in &self.events {
            let own = event.previous.map_or(initial[event.process], |previous| stamps[previous]);
            stamps.push(own.max(event.source.map_or(0, |source| stamps[source])) + 1);
        }
        stamps
    }

    /// Returns a happens-before chain of events from `first` to `second`. `first` must happen before
    /// `second`.
    pub fn chain(&self, first: usize, second: usize) -> Vec<usize> {
        let back = |event: &usize| {
            let Event { previous, source, .. } = self.events[*event];
            previous
                .into_iter()
                .chain(source)
                .find(|cause| *cause == first || self.happens_before(first, *cause))
        };
        let mut chain: Vec<usize> = std::iter::successors(Some(second), back).collect();
        chain.reverse();
        chain
    }

    /// Returns the events whose timestamps the exercise asks for: each receive, and the last event of each
    /// process.
    pub fn asked(&self) -> Vec<usize> {
        let is_asked = |event: &usize| {
            self.events[*event].source.is_some() || self.last(self.events[*event].process) == Some(*event)
        };
        self.by_process().filter(is_asked).collect()
    }

    pub fn to_json(&self) -> Value {
        let names = |process| self.of(process).map(|event| self.name(event)).collect::<Vec<_>>();
        let messages: Vec<_> =
            self.messages().map(|(send, receive)| [self.name(send), self.name(receive)]).collect();
        json!({"processes": (0..self.processes).map(names).collect::<Vec<_>>(), "messages": messages})
    }
}
