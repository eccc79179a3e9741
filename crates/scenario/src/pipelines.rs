//! Event logs and queues: who publishes to them, which workers read them, and which wires close a loop.

use crate::design::{Design, Wire};
use crate::flow::closure;
use crate::kind::Kind;
use crate::meaning::Meaning;
use std::collections::{BTreeSet, VecDeque};

impl Design {
    /// The log or the queue to which a part writes a kind of data in place of any store. A service that is never asked for that
    /// data publishes nothing.
    pub fn published_to(&self, part: usize, data: &str) -> Option<usize> {
        let taking =
            self.called_by(part).find(|wire| wire.meaning == Meaning::Instead && self.carries(wire, data))?;
        let is_asked = |wire: &Wire| !self.has_own_kinds() || self.carries(wire, data);
        (self.kind_of(part) != Kind::Service || self.wires_to(part).any(is_asked)).then_some(taking.to)
    }

    /// The first log or queue that workers read.
    pub fn source_of(&self, workers: usize) -> Option<usize> {
        self.channels_read_by(workers).next()
    }

    /// The log, or the queues, that workers read.
    pub fn channels_read_by(&self, workers: usize) -> impl Iterator<Item = usize> + '_ {
        self.called_by(workers).filter(|wire| wire.meaning == Meaning::Reads).map(|wire| wire.to)
    }

    /// The workers that read a log or a queue, in the order of their wires. Of a log, each is a consumer group.
    pub fn readers(&self, channel: usize) -> impl Iterator<Item = usize> + '_ {
        self.wires_to(channel).filter(|wire| wire.meaning == Meaning::Reads).map(|wire| wire.from)
    }

    /// Those of them that bring the writes to the stores, if it takes writes in place of those. Of a log that is one group.
    pub fn writers(&self, channel: usize) -> impl Iterator<Item = usize> + '_ {
        let publishers = self.wires_to(channel).filter(|wire| wire.meaning == Meaning::Instead);
        let asked: Vec<BTreeSet<usize>> =
            publishers.map(|wire| self.reach(wire.from, |wire| wire.meaning.asks())).collect();
        let rank = |workers: &usize| {
            let mut written = match self.adds_up(*workers) {
                true => self.sum_stores(*workers),
                false => Vec::from_iter(self.reach(*workers, |wire| wire.meaning.asks())),
            };
            written.retain(|part| self.is_store(*part));
            let passes_on = self.called_by(*workers).any(|wire| wire.meaning == Meaning::Instead);
            let rank =
                written.iter().map(|store| 1 + usize::from(asked.iter().any(|asked| asked.contains(store))));
            // Beside workers that add events up, others only keep a copy of those.
            (rank.max().unwrap_or(usize::from(passes_on)), self.adds_up(*workers))
        };
        let best = self.readers(channel).map(|workers| rank(&workers)).max().filter(|_| !asked.is_empty());
        let all: Vec<usize> = self.readers(channel).filter(|workers| Some(rank(workers)) == best).collect();
        all.into_iter().take(if self.kind_of(channel) == Kind::Queue { usize::MAX } else { 1 })
    }

    pub fn is_writer(&self, workers: usize) -> bool {
        self.channels_read_by(workers).any(|source| self.writers(source).any(|writer| writer == workers))
    }

    /// The workers that bring the writes of a log or a queue to the stores, including those of further stages.
    pub(super) fn pipeline(&self, channel: usize, data: &str) -> Vec<usize> {
        let next_stage = |channel: usize| {
            self.writers(channel).filter_map(|workers| self.published_to(workers, data)).collect()
        };
        closure([channel], next_stage).into_iter().flat_map(|channel| self.writers(channel)).collect()
    }

    /// The parts to which those workers write.
    pub(super) fn written_from(&self, channel: usize, data: &str) -> Vec<usize> {
        let written = |workers: usize| match self.adds_up(workers) {
            true => self.sum_stores(workers),
            false => self.asked_for(workers, data).collect(),
        };
        self.pipeline(channel, data).into_iter().flat_map(written).collect()
    }

    /// The services and users that publish a kind of data in place of its source of truth, each with its log or queue. The order
    /// there is the order of the writes.
    pub fn publishers<'d>(&'d self, data: &'d str) -> impl Iterator<Item = (usize, usize)> + 'd {
        let leads_to_record = move |(_, channel): &(usize, usize)| {
            let mut written = self.written_from(*channel, data).into_iter().peekable();
            let (is_unwritten, record) = (written.peek().is_none(), self.record_of(data));
            let mut stores = written.flat_map(|part| self.stores_behind(part, data));
            is_unwritten || record.is_none_or(|record| stores.any(|store| self.are_peers(store, record)))
        };
        (0..self.parts.len())
            .filter(|part| self.kind_of(*part) != Kind::Workers)
            .filter_map(move |part| Some((part, self.published_to(part, data)?)))
            .filter(leads_to_record)
    }

    /// Whether writes of a kind of data are taken before their store has them: by a cache that writes behind, a log or a queue.
    pub fn is_written_later(&self, data: &str) -> bool {
        let writes_behind = |cache: usize| {
            self.behind(cache).is_some() && self.wires_to(cache).any(|wire| self.carries(wire, data))
        };
        let record = self.record_of(data).filter(|_| self.service().is_none());
        record.is_some_and(|record| self.callers_of(record).any(writes_behind))
            || self.publishers(data).next().is_some()
    }

    /// A part that writes a kind of data to its source of truth, past the log or queue that takes such writes. No order of the
    /// writes would then be the right one.
    pub(super) fn competing_writer(&self, channel: usize, data: &str) -> Option<usize> {
        let record = self.record_of(data)?;
        let written_later =
            closure(self.pipeline(channel, data), |part| self.asked_for(part, data).collect());
        let passed = self.passed(self.parts_of(Kind::Users), data, true);
        self.callers_of(record).find(|part| {
            let writes = match self.kind_of(*part) {
                Kind::Users => self.routes(*part, data, true).contains(&record),
                _ => self.asked(*part, data, true).any(|wire| wire.to == record),
            };
            let is_reached = passed.contains(part) || self.behind(*part).is_some();
            !written_later.contains(part) && writes && is_reached && self.published_to(*part, data).is_none()
        })
    }

    /// The wires along which services publish an event for each read of a kind of data.
    pub fn read_events<'d>(&'d self, data: &'d str) -> Vec<&'d Wire> {
        let publishes = |wire: &&Wire| {
            wire.meaning == Meaning::Notifies && wire.applies_to(false) && self.carries(wire, data)
        };
        let mut wires: Vec<&Wire> = self.wires.iter().filter(publishes).collect();
        if !wires.is_empty() {
            let passed = self.passed(self.parts_of(Kind::Users), data, false);
            wires.retain(|wire| passed.contains(&wire.from));
        }
        wires
    }

    /// The parts that get a request or an event next.
    pub(super) fn downstream(&self, part: usize) -> Vec<usize> {
        let goes_on = |wire: &&Wire| match wire.meaning {
            Meaning::Reads | Meaning::Replicates | Meaning::Invalidates | Meaning::Requeues => false,
            // A connector does not send on what was made of another write, and a read leaves nothing to send.
            Meaning::Derives => !self.is_store(wire.to),
            Meaning::Writes => !(self.is_store(wire.to) && self.sends_sums(wire.from)),
            Meaning::Consults => self.kind_of(wire.from) != Kind::Workers,
            _ => true,
        };
        self.called_by(part).filter(goes_on).map(|wire| wire.to).chain(self.readers(part)).collect()
    }

    /// A wire of workers that leads back to their own source. Of a loop with several such wires, it is the last that an event passes.
    pub(super) fn closing_wire(&self) -> Option<usize> {
        let closes = |(_, wire): &(usize, &Wire)| {
            self.kind_of(wire.from) == Kind::Workers
                && !self.is_store(wire.to)
                && !matches!(wire.meaning, Meaning::Reads | Meaning::Requeues)
                && self.downstream(wire.from).contains(&wire.to)
                && closure([wire.to], |part| self.downstream(part)).contains(&wire.from)
        };
        let closing: Vec<(usize, &Wire)> = self.wires.iter().enumerate().filter(closes).collect();
        let hops = if closing.is_empty() { Vec::new() } else { self.hops_from_users() };
        let rank = |wire: &Wire| (hops[wire.to], usize::MAX - hops[wire.from]);
        closing.into_iter().min_by_key(|(_, wire)| rank(wire)).map(|(place, _)| place)
    }

    /// By part: the length of the shortest path from any users, or the number of parts if there is none.
    fn hops_from_users(&self) -> Vec<usize> {
        let mut hops = vec![self.parts.len(); self.parts.len()];
        let mut next: VecDeque<(usize, usize)> = self.parts_of(Kind::Users).map(|users| (users, 0)).collect();
        while let Some((part, distance)) = next.pop_front() {
            if distance < hops[part] {
                hops[part] = distance;
                next.extend(self.downstream(part).into_iter().map(|part| (part, distance + 1)));
            }
        }
        hops
    }
}
