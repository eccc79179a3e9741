//! Data flow through a design: for each kind of data, the parts that requests pass, the source of truth, and
//! the derived copies.

use crate::design::{Content, Design, Wire};
use crate::flow::closure;
use crate::kind::Kind;
use crate::meaning::Meaning;
use crate::requests::programs;
use crate::schema::{VersionsMode, WorkloadSection};
use faultline_workload::program::{Instruction, Verb};
use std::collections::BTreeSet;

impl Design {
    /// Returns the names of the design's kinds of data: its implicit per-store kinds if it has any, or else
    /// the workload's.
    pub fn kinds<'d>(&'d self, workload: &'d WorkloadSection) -> impl Iterator<Item = &'d str> + Clone {
        self.own_kinds
            .iter()
            .map(String::as_str)
            .chain(workload.kinds_of_data().filter(|_| self.own_kinds.is_empty()))
    }

    /// Returns the share of the rows in each of the design's [implicit kinds of data](Design::own_kinds).
    pub fn own_shares(&self) -> &[f64] {
        &self.own_shares
    }

    /// Returns whether the design divides the rows among its stores automatically, because no wire says which
    /// kind of data it carries.
    pub fn has_own_kinds(&self) -> bool {
        !self.own_kinds.is_empty()
    }

    /// Returns the design's implicit kinds of data, one per store; empty if the design uses the workload's
    /// kinds.
    pub fn own_kinds(&self) -> &[String] {
        &self.own_kinds
    }

    /// Returns the names of the kinds of data that wires are restricted to, preceded by an empty name that
    /// stands for all other data.
    pub fn named_kinds(&self) -> impl Iterator<Item = &str> {
        let named: Vec<&str> = self.wires.iter().flat_map(Wire::data).map(String::as_str).collect();
        let is_first = |(place, data): &(usize, &&str)| !named[..*place].contains(data);
        std::iter::once("")
            .chain(named.iter().enumerate().filter(is_first).map(|(_, data)| *data).collect::<Vec<_>>())
    }

    /// Returns `part` and all parts reachable from it over the wires that `follows` accepts.
    pub(crate) fn reach(&self, part: usize, follows: impl Fn(&Wire) -> bool) -> BTreeSet<usize> {
        closure([part], |part| {
            self.called_by(part).filter(|wire| follows(wire)).map(|wire| wire.to).collect()
        })
    }

    /// Returns the parts that users' requests, or events caused by those requests, can reach.
    pub fn reached(&self) -> BTreeSet<usize> {
        if self.service().is_some() {
            // A counting service builds all its parts, whatever wires are missing.
            return (0..self.parts.len()).collect();
        }
        // Invalidations and derived writes are not propagated further.
        let ends = |wire: &Wire| {
            wire.meaning == Meaning::Invalidates
                || matches!(wire.meaning, Meaning::Replicates | Meaning::Derives | Meaning::Consults)
                    && self.is_store(wire.to)
        };
        let further = |part: usize| {
            self.called_by(part)
                .filter(|wire| !ends(wire))
                .map(|wire| wire.to)
                .chain(self.readers(part))
                .collect()
        };
        let passed = closure(self.parts_of(Kind::Users), further);
        passed.iter().flat_map(|part| self.called_by(*part).map(|wire| wire.to).chain([*part])).collect()
    }

    /// Returns the parts that a message in a log or queue can reach, through any number of workers, services
    /// and further channels.
    pub fn downstream_of(&self, channel: usize) -> BTreeSet<usize> {
        let further = |part: usize| {
            let called = self.called_by(part).filter(|wire| wire.meaning != Meaning::Reads);
            called.map(|wire| wire.to).chain(self.readers(part)).collect()
        };
        closure([channel], further)
    }

    /// Returns whether a wire carries a kind of data.
    pub fn carries(&self, wire: &Wire, data: &str) -> bool {
        let names_it = |wire: &Wire| wire.data.iter().any(|named| named == data);
        // Only routes claim a kind of data. Naming it on a wire to a cache or log does not take it from other
        // wires.
        let claims = |other: &Wire| match wire.meaning {
            // Rows that are only read from an in-memory store, such as feeds, are not cached again.
            Meaning::Caches => other.meaning == Meaning::Stores && !other.applies_to(true),
            _ => self.is_route(wire) && self.is_route(other),
        };
        let is_elsewhere = || self.called_by(wire.from).any(|other| claims(other) && names_it(other));
        names_it(wire) || wire.data.is_empty() && !is_elsewhere()
    }

    /// Returns the parts to which a part routes requests for a kind of data, in wire order.
    pub fn asked_for<'d>(&'d self, part: usize, data: &'d str) -> impl Iterator<Item = usize> + 'd {
        self.called_by(part)
            .filter(move |wire| self.is_route(wire) && self.carries(wire, data))
            .map(|wire| wire.to)
    }

    /// Returns the stores that a part reaches for a kind of data, directly or indirectly. Includes the part
    /// itself if it is a store.
    pub(crate) fn stores_behind(&self, part: usize, data: &str) -> Vec<usize> {
        closure([part], |part| self.asked_for(part, data).collect())
            .into_iter()
            .filter(|part| self.is_store(*part))
            .collect()
    }

    /// Returns whether a service only searches an index that others fill, and has nowhere to send writes.
    /// Every read that such a service gets is a search.
    pub fn only_searches(&self, service: usize) -> bool {
        let is_for_reads =
            |wire: &Wire| matches!(wire.meaning, Meaning::Searches | Meaning::Consults | Meaning::Counts);
        self.called_by(service).any(|wire| wire.meaning == Meaning::Searches)
            && self.called_by(service).all(is_for_reads)
    }

    pub(crate) fn leads_to_searches(&self, part: usize, data: &str) -> bool {
        let ends = self.asked_first(part, data);
        !ends.is_empty() && ends.into_iter().all(|end| self.only_searches(end))
    }

    /// Returns whether requests increment a kind of data in a store without atomic increments. A service then
    /// does a read-modify-write, so concurrent increments can be lost.
    pub fn adds_by_overwriting(&self, data: &str, workload: &WorkloadSection) -> bool {
        let overwrites = |store: usize| match &self.parts[store].content {
            Content::Ring(ring) => ring.versions == VersionsMode::LastWriteWins,
            content => matches!(content, Content::ObjectStore(_)),
        };
        let is_added_to = |instruction: &Instruction| {
            let kind = instruction.row.and_then(|row| workload.kinds_of_data().nth(row.data));
            instruction.verb == Verb::Add && (kind == Some(data) || self.has_own_kinds())
        };
        (self.is_written_later(data) || self.record_of(data).is_some_and(overwrites))
            && programs(workload).any(|program| program.instructions.iter().any(is_added_to))
    }

    // The source of truth.

    /// Returns every part that is the source of truth for some data. For a counting service, that is the store
    /// of its counts.
    pub fn records(&self) -> BTreeSet<usize> {
        if self.service().is_some() {
            return (0..self.parts.len()).find(|part| self.is_store(*part)).into_iter().collect();
        }
        self.named_kinds().filter_map(|data| self.record_of(data)).collect()
    }

    /// Returns the wires that bring replicated or derived rows to a database whose connector does not pass them
    /// on, each with the parts behind the connector that miss these rows.
    pub fn not_passed_on(&self) -> impl Iterator<Item = (&Wire, Vec<usize>)> {
        let is_made = |wire: &&Wire| {
            matches!(wire.meaning, Meaning::Replicates | Meaning::Derives) && self.has_connector(wire.to)
        };
        self.wires.iter().filter(is_made).filter_map(|made| {
            let is_fed_too =
                |part: usize| part == made.from || self.called_by(made.from).any(|wire| wire.to == part);
            let behind = self
                .called_by(made.to)
                .filter(|wire| wire.meaning != Meaning::Invalidates && !is_fed_too(wire.to));
            Some((made, Vec::from_iter(behind.map(|wire| wire.to)))).filter(|(_, behind)| !behind.is_empty())
        })
    }

    /// Returns the source of truth for a kind of data: the first store that requests reach. A service may
    /// also write to other stores, but reads from this one.
    pub fn record_of(&self, data: &str) -> Option<usize> {
        self.parts_of(Kind::Users)
            .flat_map(|users| self.asked_first(users, data))
            .find(|part| self.is_store(*part) && !self.is_read_model(*part))
    }

    /// Returns the parts at which the request paths from `part` end: the first store on each path, or a
    /// service, log or queue without a store.
    pub fn asked_first(&self, part: usize, data: &str) -> BTreeSet<usize> {
        let is_end = |part: &usize| {
            let kind = self.kind_of(*part);
            self.is_store(*part)
                || (kind == Kind::Service || kind.is_channel()) && self.asked_next(*part, data).is_empty()
        };
        closure([part], |part| self.asked_next(part, data)).into_iter().filter(is_end).collect()
    }

    /// Returns the next hops on the request paths from a part to its first stores.
    pub(crate) fn asked_next(&self, part: usize, data: &str) -> Vec<usize> {
        let wire = |to: usize| self.called_by(part).find(|wire| wire.to == to);
        let answers_some = |to: &usize| {
            wire(*to).is_some_and(|wire| {
                wire.meaning == Meaning::OwnData || wire.share.is_some() || !wire.applies_to(true)
            })
        };
        match self.kind_of(part) {
            _ if self.is_store(part) => Vec::new(),
            kind if kind.is_router() => self.asked_for(part, data).collect(),
            kind if kind.is_channel() => self.written_from(part, data).into_iter().take(1).collect(),
            _ => {
                let (further, shared): (Vec<usize>, Vec<usize>) =
                    self.answering(part, data).into_iter().partition(answers_some);
                let is_unread = |to: &usize| wire(*to).is_some_and(|wire| !wire.applies_to(false));
                shared.into_iter().min_by_key(is_unread).into_iter().chain(further).collect()
            }
        }
    }

    /// Returns the parts that can answer a part's requests for a kind of data. Data published to a log or
    /// queue is found where its workers write it.
    fn answering(&self, part: usize, data: &str) -> Vec<usize> {
        let asked: Vec<usize> = self.asked_for(part, data).collect();
        let channel = self.published_to(part, data);
        let written = channel.map_or_else(Vec::new, |channel| self.written_from(channel, data));
        if written.is_empty() {
            return asked;
        }
        let stores: Vec<usize> = written.iter().flat_map(|part| self.stores_behind(*part, data)).collect();
        let is_written =
            |part: &usize| self.stores_behind(*part, data).iter().any(|store| stores.contains(store));
        let both: Vec<usize> = asked.into_iter().filter(is_written).collect();
        if both.is_empty() { written } else { both }
    }

    /// Returns whether a store replicates the writes of another store and sends none back.
    pub(crate) fn is_follower(&self, store: usize, data: &str) -> bool {
        let repeats = |wire: &Wire| wire.meaning == Meaning::Replicates && self.carries(wire, data);
        self.wires_to(store).any(|wire| repeats(wire) && !self.reach(store, repeats).contains(&wire.from))
    }

    /// Returns whether two stores hold the same data: one replicates to the other, or one is a read model.
    pub fn are_peers(&self, one: usize, other: usize) -> bool {
        let leads = |from: usize, to: usize| {
            self.reach(from, |wire| wire.meaning == Meaning::Replicates).contains(&to)
        };
        leads(one, other) || leads(other, one) || self.is_read_model(one) || self.is_read_model(other)
    }

    /// Returns the sources of truth for a kind of data: the first stores that users' writes reach. There are
    /// several if primaries replicate to each other. Read-only followers are excluded.
    pub fn sources_of(&self, data: &str) -> Vec<usize> {
        let users = || self.parts_of(Kind::Users);
        let (first, written) =
            (users().flat_map(|users| self.asked_first(users, data)), self.passed(users(), data, true));
        let sources: BTreeSet<usize> =
            first.filter(|part| self.is_store(*part) && written.contains(part)).collect();
        if sources.is_empty() { Vec::from_iter(self.record_of(data)) } else { Vec::from_iter(sources) }
    }

    /// Returns whether users can read a kind of data from a store that a connector or workers fill with
    /// another store's writes.
    pub fn is_replicated(&self, data: &str) -> bool {
        let first: BTreeSet<usize> =
            self.parts_of(Kind::Users).flat_map(|users| self.asked_first(users, data)).collect();
        self.wires.iter().any(|wire| {
            (wire.meaning == Meaning::Replicates
                || wire.meaning == Meaning::Writes
                    && self.is_read_model(wire.to)
                    && !self.sends_sums(wire.from))
                && first.contains(&wire.to)
                && self.carries(wire, data)
        })
    }

    /// Returns whether a kind of data is kept in a store. The checkers ignore all other data.
    pub fn is_judged(&self, data: &str) -> bool {
        self.record_of(data).is_some() || self.has_audited_sums(data)
    }

    // Derived copies.

    /// Returns whether a wire's `into` names the store that the wire leads to. That stands for the store's implicit
    /// kind of data.
    pub(crate) fn derives_into_own_rows(&self, wire: &Wire) -> bool {
        wire.into.as_ref() == Some(&self.parts[wire.to].key)
    }

    /// Returns whether a write (or an event that reports a read) is still the same write after it travels
    /// along a wire, rather than a new derived one.
    pub fn passes_writes(&self, wire: &Wire) -> bool {
        match wire.meaning {
            _ if self.adds_up(wire.from) => false,
            Meaning::Counts
            | Meaning::Searches
            | Meaning::Reads
            | Meaning::Requeues
            | Meaning::Deduplicates => false,
            Meaning::Consults if self.kind_of(wire.from) == Kind::Workers => false,
            Meaning::Notifies => true,
            _ => wire.applies_to(true),
        }
    }

    /// Returns the wires over which every write to a kind of data must reach a derived copy.
    pub fn copies_of<'d>(&'d self, data: &'d str) -> Vec<&'d Wire> {
        let events = self.read_events(data);
        let starts = self.parts_of(Kind::Users).chain(events.iter().map(|wire| wire.to));
        let reached = self.written_from_parts(starts, data, |wire| wire.meaning != Meaning::Replicates);
        let taken: Vec<&Wire> =
            reached.into_iter().flat_map(|part| self.forwarding(part, data)).chain(events).collect();
        let is_copy = |wire: &&Wire| match wire.meaning {
            Meaning::Derives | Meaning::Replicates | Meaning::Indexes => true,
            Meaning::Writes => !self.is_writer(wire.from),
            _ => self.kind_of(wire.to).is_sink(),
        };
        self.wires.iter().filter(|wire| taken.contains(wire)).filter(is_copy).collect()
    }
}
