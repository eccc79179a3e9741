//! Intercepts messages for a script, and later delivers or drops them.
//!
//! A held message has left its sender and not reached its receiver, so both continue and their timeouts run.
//! A stream keeps its order: later messages on the same connection wait behind a held message, and are lost
//! with it.

use super::cargo::RowPayload;
use super::moment::{Passage, UnderWay};
use crate::message::Message;
use crate::role::Role;
use faultline_engine::world::InFlight;
use faultline_engine::{Message as _, NodeId, Transport, World};
use faultline_workload::operation::{KeyId, Number};

/// Maximum number of messages that a script can hold back. Further messages that would queue behind them are
/// dropped.
const HELD_MAX: usize = 4_096;

/// Selects the messages that a script step applies to.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Filter {
    pub from: Option<NodeId>,
    pub to: Option<NodeId>,
    pub key: Option<KeyId>,
    pub value: Option<Number>,
}

impl Filter {
    /// Whether every message that matches `other` also matches this filter.
    fn covers(&self, other: &Filter) -> bool {
        self.from.is_none_or(|from| other.from == Some(from))
            && self.to.is_none_or(|to| other.to == Some(to))
            && self.key.is_none_or(|key| other.key == Some(key))
            && self.value.is_none_or(|value| other.value == Some(value))
    }

    pub fn fits(&self, message: &UnderWay) -> bool {
        self.from.is_none_or(|from| from == message.from)
            && self.to.is_none_or(|to| to == message.to)
            && self.key.is_none_or(|key| key == message.cargo.key)
            && self
                .value
                .is_none_or(|number| message.cargo.values.iter().any(|value| value.number == Some(number)))
    }
}

#[derive(Clone)]
struct Held {
    way: InFlight,
    message: Message,
    /// What the held-back message says about the script's rows. `None` if it concerns none of them.
    cargo: Option<RowPayload>,
    /// Whether a script step held this message directly. If not, the message only waits behind a held
    /// message.
    is_chosen: bool,
}

#[derive(Clone, Default)]
pub(super) struct Gate {
    held: Vec<Held>,
    /// Pending rules, each of which holds or drops the next message that matches its filter.
    rules: Vec<(Filter, Passage)>,
}

/// Callback that extracts what a message says about the rows that a script tracks.
pub(super) type Read<'a> = &'a dyn Fn(&World<Role>, (NodeId, NodeId), &Message) -> Option<RowPayload>;

impl Gate {
    /// Returns all held messages, each with its receiver.
    pub fn messages(&self) -> impl ExactSizeIterator<Item = (NodeId, &Message)> {
        self.held.iter().map(|held| (held.way.to, &held.message))
    }

    pub fn holds_any(&self) -> bool {
        !self.held.is_empty()
    }

    pub fn is_idle(&self) -> bool {
        self.held.is_empty() && self.rules.is_empty()
    }

    pub fn held(&self) -> impl Iterator<Item = UnderWay> + '_ {
        self.held.iter().filter_map(|held| {
            let passage = if held.is_chosen { Passage::Held } else { Passage::Queued };
            Some(UnderWay { from: held.way.from, to: held.way.to, cargo: held.cargo.clone()?, passage })
        })
    }

    pub fn await_next(&mut self, filter: Filter, passage: Passage) {
        self.rules.push((filter, passage));
    }

    /// Cancels the pending rules to hold back a future message, if their filters fall within `filter`.
    pub fn forget_holds(&mut self, filter: Filter) {
        self.rules.retain(|(rule, passage)| *passage != Passage::Held || !filter.covers(rule));
    }

    /// Queues a newly sent message behind a held message on the same stream. Returns `false` if the stream
    /// has no held message.
    pub fn queue(
        &mut self,
        world: &mut World<Role>,
        (from, to): (NodeId, NodeId),
        message: &Message,
        read: Read,
    ) -> bool {
        let is_ahead = |held: &&Held| held.is_on_stream(from, to);
        let Some(ahead) =
            self.held.iter().find(is_ahead).filter(|_| message.transport() == Transport::Stream)
        else {
            return false;
        };
        let arrives = ahead.way.arrives;
        self.take(world, read, |way, other| {
            (way.from, way.to) == (from, to)
                && way.arrives >= arrives
                && other.transport() == Transport::Stream
        });
        true
    }

    /// Applies the first matching rule to a newly sent message, and returns whether the message travels, is
    /// held or is lost.
    pub fn screen(&mut self, world: &mut World<Role>, sent: &UnderWay, read: Read) -> Passage {
        let Some(rule) = self.rules.iter().position(|(filter, _)| filter.fits(sent)) else {
            return Passage::Travels;
        };
        let (_, passage) = self.rules.remove(rule);
        self.hold(world, sent, read);
        if passage == Passage::Lost {
            self.lose(world, sent);
        }
        passage
    }

    /// Holds a message: takes it off the network, or marks it as held if it already waits behind a held
    /// message.
    pub fn hold(&mut self, world: &mut World<Role>, wanted: &UnderWay, read: Read) {
        let ends = (wanted.from, wanted.to);
        let flying = world.messages_in_flight().filter(|(way, _)| (way.from, way.to) == ends);
        let found = flying.filter(|(_, message)| read(world, ends, message).as_ref() == Some(&wanted.cargo));
        let found = found
            .map(|(way, message)| (way, message.transport() == Transport::Stream))
            .min_by_key(|(way, _)| way.arrives);
        if let Some((first, is_stream)) = found {
            self.take(world, read, |way, message| {
                let is_behind =
                    is_stream && message.transport() == Transport::Stream && way.arrives >= first.arrives;
                (way.from, way.to) == ends
                    && (is_behind || (way.arrives, way.class) == (first.arrives, first.class))
            });
        }
        if let Some(held) = self.held.iter_mut().find(|held| !held.is_chosen && held.is(wanted)) {
            held.is_chosen = true;
        }
    }

    fn take(&mut self, world: &mut World<Role>, read: Read, is_taken: impl Fn(&InFlight, &Message) -> bool) {
        for (way, message) in world.intercept(is_taken) {
            if self.held.len() < HELD_MAX {
                let payload = read(world, (way.from, way.to), &message);
                let place = self
                    .held
                    .iter()
                    .position(|held| held.is_on_stream(way.from, way.to) && held.way.arrives > way.arrives);
                self.held.insert(
                    place.unwrap_or(self.held.len()),
                    Held { way, message, cargo: payload, is_chosen: false },
                );
            } else {
                world.discard(way.to, &message);
            }
        }
    }

    /// Delivers a held message. On a stream, this also delivers the earlier messages, and the later messages
    /// up to the next explicitly held message.
    pub fn deliver(&mut self, world: &mut World<Role>, wanted: &UnderWay) {
        let Some(place) = self.held.iter().position(|held| held.is(wanted)) else { return };
        let is_stream = self.held[place].is_on_stream(wanted.from, wanted.to);
        let is_of_it = |held: &Held| is_stream && held.is_on_stream(wanted.from, wanted.to);
        let stays_from = (place + 1..self.held.len())
            .find(|later| is_of_it(&self.held[*later]) && self.held[*later].is_chosen);
        let goes = |index: usize, held: &Held| {
            index == place || is_of_it(held) && stays_from.is_none_or(|stays| index < stays)
        };
        self.remove(goes).for_each(|held| world.deliver(held.way, held.message));
    }

    pub fn deliver_all(&mut self, world: &mut World<Role>) {
        self.held.drain(..).for_each(|held| world.deliver(held.way, held.message));
    }

    /// Drops a held message, and the messages behind it on its stream.
    pub fn lose(&mut self, world: &mut World<Role>, wanted: &UnderWay) {
        let Some(place) = self.held.iter().position(|held| held.is(wanted)) else { return };
        let is_stream = self.held[place].is_on_stream(wanted.from, wanted.to);
        let goes = |index: usize, held: &Held| {
            index == place || is_stream && index > place && held.is_on_stream(wanted.from, wanted.to)
        };
        self.remove(goes).for_each(|held| world.discard(held.way.to, &held.message));
    }

    fn remove(&mut self, goes: impl Fn(usize, &Held) -> bool) -> impl Iterator<Item = Held> {
        let (gone, kept): (Vec<_>, Vec<_>) =
            self.held.drain(..).enumerate().partition(|(index, held)| goes(*index, held));
        self.held = kept.into_iter().map(|(_, held)| held).collect();
        gone.into_iter().map(|(_, held)| held)
    }
}

impl Held {
    fn is(&self, message: &UnderWay) -> bool {
        (self.way.from, self.way.to, self.cargo.as_ref()) == (message.from, message.to, Some(&message.cargo))
    }

    fn is_on_stream(&self, from: NodeId, to: NodeId) -> bool {
        (self.way.from, self.way.to) == (from, to) && self.message.transport() == Transport::Stream
    }
}
