//! Where each kind of data goes in a design: who is asked for it, which store has the last word on it, and who has derived copies.

use crate::design::{Content, Design, Wire};
use crate::kind::Kind;
use crate::meaning::Meaning;
use crate::requests::programs;
use crate::schema::{VersionsMode, WorkloadSection};
use faultline_workload::program::{Instruction, Verb};
use std::collections::BTreeSet;

impl Design {
    /// The names of its kinds of data: those of the workload, unless it has divided the rows itself.
    pub fn kinds<'d>(&'d self, workload: &'d WorkloadSection) -> impl Iterator<Item = &'d str> + Clone {
        self.own_kinds
            .iter()
            .map(String::as_str)
            .chain(workload.kinds_of_data().filter(|_| self.own_kinds.is_empty()))
    }

    /// Whether it has divided the rows among its stores itself.
    pub fn has_own_kinds(&self) -> bool {
        !self.own_kinds.is_empty()
    }

    /// The kinds into which it has divided the rows itself; empty if it uses those of the workload.
    #[doc(hidden)]
    pub fn own_kinds(&self) -> &[String] {
        &self.own_kinds
    }

    /// One without a name for all that no wire names, and then those that wires name.
    pub(super) fn named_kinds(&self) -> impl Iterator<Item = &str> {
        let named: Vec<&str> = self.wires.iter().flat_map(Wire::data).map(String::as_str).collect();
        let is_first = |(place, data): &(usize, &&str)| !named[..*place].contains(data);
        std::iter::once("")
            .chain(named.iter().enumerate().filter(is_first).map(|(_, data)| *data).collect::<Vec<_>>())
    }

    /// A part, and all that some wires lead to from it.
    pub(super) fn reach(&self, part: usize, follows: impl Fn(&Wire) -> bool) -> BTreeSet<usize> {
        closure([part], |part| {
            self.called_by(part).filter(|wire| follows(wire)).map(|wire| wire.to).collect()
        })
    }

    /// The parts that users' requests and the events of those can get to.
    pub fn reached(&self) -> BTreeSet<usize> {
        // Nothing is passed on of a row that is removed from a cache, or that was made of another write.
        let ends = |wire: &Wire| {
            wire.meaning == Meaning::Invalidates
                || matches!(wire.meaning, Meaning::Replicates | Meaning::Derives) && self.is_store(wire.to)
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

    /// Whether a kind of data goes along a wire.
    pub fn carries(&self, wire: &Wire, data: &str) -> bool {
        let names_it = |wire: &Wire| wire.data.iter().any(|named| named == data);
        // What a cache or an event log is for says nothing of where the data is.
        let is_elsewhere = || {
            wire.meaning.asks()
                && self.called_by(wire.from).any(|other| other.meaning.asks() && names_it(other))
        };
        names_it(wire) || wire.data.is_empty() && !is_elsewhere()
    }

    /// Those that a part asks for a kind of data, in the order of its wires.
    pub fn asked_for<'d>(&'d self, part: usize, data: &'d str) -> impl Iterator<Item = usize> + 'd {
        self.called_by(part)
            .filter(move |wire| wire.meaning.asks() && self.carries(wire, data))
            .map(|wire| wire.to)
    }

    /// The stores that a part asks for a kind of data, itself or through others; or the part, if it is one.
    pub(super) fn stores_behind(&self, part: usize, data: &str) -> Vec<usize> {
        closure([part], |part| self.asked_for(part, data).collect())
            .into_iter()
            .filter(|part| self.is_store(*part))
            .collect()
    }

    /// Whether a service has an index that others fill, and nowhere to bring a write. Every read that it gets is a search.
    pub fn only_searches(&self, service: usize) -> bool {
        let is_for_reads =
            |wire: &Wire| matches!(wire.meaning, Meaning::Searches | Meaning::Consults | Meaning::Counts);
        self.called_by(service).any(|wire| wire.meaning == Meaning::Searches)
            && self.called_by(service).all(is_for_reads)
    }

    fn leads_to_searches(&self, part: usize, data: &str) -> bool {
        let ends = self.asked_first(part, data);
        !ends.is_empty() && ends.into_iter().all(|end| self.only_searches(end))
    }

    /// Those among which users, a CDN or a load balancer choose for a read or a write. Reads go where a store or an index answers them, by
    /// way of a CDN if they can. Writes go where a log or a queue takes them, and past a CDN, a follower and a search service if they can.
    pub fn routes(&self, router: usize, data: &str, is_write: bool) -> Vec<usize> {
        let mut routes: Vec<usize> = self.asked_for(router, data).collect();
        let mut prefer = |is_better: &dyn Fn(usize) -> bool| {
            if routes.iter().any(|part| is_better(*part)) {
                routes.retain(|part| is_better(*part));
            }
        };
        let behind = |part: usize| closure([part], |part| self.asked_for(part, data).collect());
        let serves_files = |part: usize| matches!(self.kind_of(part), Kind::Cdn | Kind::ObjectStore);
        let is_for_searches = |part: usize| self.leads_to_searches(part, data);
        if is_write {
            prefer(&|part| !is_for_searches(part));
            prefer(&|part| behind(part).into_iter().any(|part| self.published_to(part, data).is_some()));
            prefer(&|part| !serves_files(part));
            prefer(&|part| {
                !self.stores_behind(part, data).into_iter().any(|store| self.is_follower(store, data))
            });
        } else {
            prefer(&|part| !self.stores_behind(part, data).is_empty() || is_for_searches(part));
            prefer(&serves_files);
        }
        prefer(&|part| (self.kind_of(part) == Kind::Cdn) != is_write);
        routes
    }

    /// The parts that a read or a write of these users can pass, up to its stores.
    pub fn passed(
        &self,
        users: impl IntoIterator<Item = usize>,
        data: &str,
        is_write: bool,
    ) -> BTreeSet<usize> {
        closure(users, |part| match self.kind_of(part) {
            kind if kind.is_router() => self.routes(part, data, is_write),
            _ if !is_write => self.asked_for(part, data).take(1).collect(),
            _ => match self.published_to(part, data) {
                Some(channel) => self.writers(channel).collect(),
                None => self.asked_for(part, data).collect(),
            },
        })
    }

    // Logs and queues.

    /// The log or the queue to which a service writes a kind of data, in place of its stores. One that nobody asks for it writes nothing.
    pub fn published_to(&self, service: usize, data: &str) -> Option<usize> {
        let taking =
            self.called_by(service).find(|wire| wire.meaning == Meaning::Instead && self.carries(wire, data));
        let is_asked = |wire: &Wire| !self.has_own_kinds() || self.carries(wire, data);
        taking.filter(|_| self.wires_to(service).any(is_asked)).map(|wire| wire.to)
    }

    /// The log or the queue that workers read.
    pub fn source_of(&self, workers: usize) -> Option<usize> {
        self.called_by(workers).find(|wire| wire.meaning == Meaning::Reads).map(|wire| wire.to)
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
            let written = self
                .reach(*workers, |wire| wire.meaning.asks())
                .into_iter()
                .filter(|part| self.is_store(*part));
            written
                .map(|store| 1 + usize::from(asked.iter().any(|asked| asked.contains(&store))))
                .max()
                .unwrap_or(0)
        };
        let best = self.readers(channel).map(|workers| rank(&workers)).max().filter(|_| !asked.is_empty());
        let all: Vec<usize> = self.readers(channel).filter(|workers| Some(rank(workers)) == best).collect();
        all.into_iter().take(if self.kind_of(channel) == Kind::Queue { usize::MAX } else { 1 })
    }

    pub fn is_writer(&self, workers: usize) -> bool {
        self.source_of(workers).is_some_and(|source| self.writers(source).any(|writer| writer == workers))
    }

    /// Whether writes of a kind of data are taken before their store has them: by a cache that writes behind, a log or a queue.
    pub fn is_written_later(&self, data: &str) -> bool {
        let writes_behind = |cache: usize| {
            self.behind(cache).is_some() && self.wires_to(cache).any(|wire| self.carries(wire, data))
        };
        let record = self.record_of(data).filter(|_| self.service().is_none());
        record.is_some_and(|record| self.callers_of(record).any(writes_behind))
            || (0..self.parts.len()).any(|part| self.published_to(part, data).is_some())
    }

    /// Whether requests add to rows of a kind in a store that cannot add. A service then reads the row and writes the sum, so
    /// that additions can overwrite each other.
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

    /// The part that has the last word on what is in the rows of a design, if there is one for all of them; else on the first
    /// kind of data.
    pub fn record(&self) -> Option<usize> {
        if self.service().is_some() {
            return (0..self.parts.len()).find(|part| self.is_store(*part));
        }
        self.named_kinds().find_map(|data| self.record_of(data))
    }

    /// The part that has the last word on what is in rows of a kind: the store that is asked first. A service writes to
    /// further ones, but reads from this one.
    pub fn record_of(&self, data: &str) -> Option<usize> {
        self.parts_of(Kind::Users)
            .flat_map(|users| self.asked_first(users, data))
            .find(|part| self.is_store(*part))
    }

    /// Where the ways end on which a part is answered: at the first store of each, or at a service that has none.
    pub fn asked_first(&self, part: usize, data: &str) -> BTreeSet<usize> {
        let further = |part: usize| -> Vec<usize> {
            let has_own = |asked: &usize| {
                self.called_by(part).any(|wire| wire.to == *asked && wire.meaning == Meaning::OwnData)
            };
            match self.kind_of(part) {
                _ if self.is_store(part) => Vec::new(),
                kind if kind.is_router() => self.asked_for(part, data).collect(),
                _ => {
                    let (own, shared): (Vec<usize>, Vec<usize>) =
                        self.answering(part, data).into_iter().partition(has_own);
                    shared.into_iter().take(1).chain(own).collect()
                }
            }
        };
        let is_end = |part: &usize| {
            self.is_store(*part) || self.kind_of(*part) == Kind::Service && further(*part).is_empty()
        };
        closure([part], further).into_iter().filter(is_end).collect()
    }

    /// Those that can answer what a part asks of a kind of data. What goes through a log or a queue is where its workers write it.
    fn answering(&self, part: usize, data: &str) -> Vec<usize> {
        let asked: Vec<usize> = self.asked_for(part, data).collect();
        let workers = self.published_to(part, data).into_iter().flat_map(|channel| self.writers(channel));
        let written: Vec<usize> = workers.flat_map(|workers| self.asked_for(workers, data)).collect();
        if written.is_empty() {
            return asked;
        }
        let stores: Vec<usize> = written.iter().flat_map(|part| self.stores_behind(*part, data)).collect();
        let is_written =
            |part: &usize| self.stores_behind(*part, data).iter().any(|store| stores.contains(store));
        let both: Vec<usize> = asked.into_iter().filter(is_written).collect();
        if both.is_empty() { written } else { both }
    }

    /// Whether a store repeats the writes of another one, and sends none back.
    fn is_follower(&self, store: usize, data: &str) -> bool {
        let repeats = |wire: &Wire| wire.meaning == Meaning::Replicates && self.carries(wire, data);
        self.wires_to(store).any(|wire| repeats(wire) && !self.reach(store, repeats).contains(&wire.from))
    }

    /// Whether two stores send each other their writes, or one sends them to the other.
    pub fn are_peers(&self, one: usize, other: usize) -> bool {
        let leads = |from: usize, to: usize| {
            self.reach(from, |wire| wire.meaning == Meaning::Replicates).contains(&to)
        };
        leads(one, other) || leads(other, one)
    }

    /// The sources of truth of a kind of data: the first stores that users' writes reach. There are several where primaries
    /// replicate to each other. A follower that only answers reads is none.
    pub fn sources_of(&self, data: &str) -> Vec<usize> {
        let users = || self.parts_of(Kind::Users);
        let (first, written) =
            (users().flat_map(|users| self.asked_first(users, data)), self.passed(users(), data, true));
        let sources: BTreeSet<usize> =
            first.filter(|part| self.is_store(*part) && written.contains(part)).collect();
        if sources.is_empty() { Vec::from_iter(self.record_of(data)) } else { Vec::from_iter(sources) }
    }

    /// Whether users can read rows of a kind in a store that a connector fills.
    pub fn is_replicated(&self, data: &str) -> bool {
        let first: BTreeSet<usize> =
            self.parts_of(Kind::Users).flat_map(|users| self.asked_first(users, data)).collect();
        self.wires.iter().any(|wire| {
            wire.meaning == Meaning::Replicates && first.contains(&wire.to) && self.carries(wire, data)
        })
    }

    /// Whether rows of a kind are kept in a store. Checkers judge no others.
    pub fn is_judged(&self, data: &str) -> bool {
        self.record_of(data).is_some()
    }

    /// A part that is asked for a kind of data, and has wires only for other kinds. What nobody reads can go to a log or a queue alone.
    pub fn dead_end(&self, part: usize, data: &str, is_read: bool) -> Option<usize> {
        let ends = |is_write: bool| {
            let passes_on = |wire: &Wire| {
                wire.meaning == Meaning::Instead && self.carries(wire, data)
                    || wire.meaning == Meaning::Notifies && wire.data.iter().any(|named| named == data)
            };
            self.passed([part], data, is_write).into_iter().find(|part| {
                let has_others =
                    self.called_by(*part).any(|wire| wire.meaning.asks()) && !self.is_store(*part);
                has_others
                    && self.asked_for(*part, data).next().is_none()
                    && !(is_write && self.called_by(*part).any(passes_on))
            })
        };
        is_read.then(|| ends(false)).flatten().or_else(|| ends(true))
    }

    /// Where the ways of a router end at different stores for a kind of data, and a wire further down one way names that kind, the
    /// router sends it there. So a feed service gets the timelines that it reads, and the service beside it gets the rest.
    pub(super) fn route_named_data(&mut self) {
        let kinds = |wire: &Wire| -> Vec<String> {
            let is_plain = self.called_by(wire.from).all(|other| other.data.is_empty());
            if !self.kind_of(wire.from).is_router() || !wire.meaning.asks() || !is_plain {
                return wire.data.clone();
            }
            let further = self.reach(wire.to, |wire| wire.meaning.asks());
            let asking =
                self.wires.iter().filter(|other| further.contains(&other.from) && other.meaning.asks());
            let named: BTreeSet<&String> = asking.flat_map(Wire::data).collect();
            let is_disputed = |part: usize, data: &str| {
                let mut ends = self.asked_first(part, data);
                ends.retain(|end| !self.only_searches(*end));
                let has_store = ends.iter().any(|end| self.is_store(*end));
                has_store && ends.iter().any(|one| ends.iter().any(|other| !self.are_peers(*one, *other)))
            };
            let parts_here =
                named.iter().any(|data| is_disputed(wire.from, data) && !is_disputed(wire.to, data));
            if parts_here { named.into_iter().cloned().collect() } else { Vec::new() }
        };
        let named: Vec<Vec<String>> = self.wires.iter().map(kinds).collect();
        self.wires.iter_mut().zip(named).for_each(|(wire, data)| wire.data = data);
    }

    /// Where no wire names data and requests end at several stores, gives each of them an equal share of the rows.
    pub(super) fn divide_data(&mut self) {
        if self.service().is_some()
            || self.wires.iter().any(|wire| !wire.data.is_empty() || wire.into.is_some())
        {
            return;
        }
        let mut ends: Vec<usize> = Vec::new();
        for end in self.parts_of(Kind::Users).flat_map(|users| self.asked_first(users, "")) {
            if !self.only_searches(end) && !ends.iter().any(|other| self.are_peers(*other, end)) {
                ends.push(end);
            }
        }
        if ends.len() < 2 {
            return;
        }
        // A service writes to another one's store only what belongs there, as it uploads the photos that a CDN serves.
        for place in 0..self.wires.len() {
            let wire = &self.wires[place];
            let is_further = wire.meaning == Meaning::Asks
                && self.kind_of(wire.from) == Kind::Service
                && !self.asked_first(wire.from, "").contains(&wire.to);
            if is_further && ends.contains(&wire.to) {
                self.wires[place].meaning = Meaning::OwnData;
            }
        }
        let kinds = |wire: &Wire| -> Vec<String> {
            let divides = self.kind_of(wire.from).is_router()
                || self.called_by(wire.from).any(|other| other.meaning == Meaning::OwnData);
            let reached =
                if divides && wire.meaning.asks() { self.asked_first(wire.to, "") } else { BTreeSet::new() };
            let is_for_all = !reached.is_empty() && self.leads_to_searches(wire.to, "");
            let own = ends
                .iter()
                .filter(|end| is_for_all || reached.iter().any(|other| self.are_peers(**end, *other)));
            own.map(|end| self.parts[*end].key.clone()).collect()
        };
        let named: Vec<Vec<String>> = self.wires.iter().map(kinds).collect();
        self.wires.iter_mut().zip(named).for_each(|(wire, data)| wire.data = data);
        self.own_kinds = ends.into_iter().map(|end| self.parts[end].key.clone()).collect();
    }

    // Derived copies.

    /// The wires along which each write of a kind of data has to reach a derived copy.
    pub fn copies_of<'d>(&'d self, data: &'d str) -> Vec<&'d Wire> {
        let sends = |wire: &&Wire| {
            self.carries(wire, data)
                && !matches!(
                    wire.meaning,
                    Meaning::Caches | Meaning::Counts | Meaning::Searches | Meaning::Reads
                )
        };
        let further = |part: usize| -> Vec<usize> {
            if self.kind_of(part).is_router() {
                return self.routes(part, data, true);
            }
            let is_replaced = |wire: &Wire| wire.meaning.asks() && self.published_to(part, data).is_some();
            // A write that was made of another one goes no further.
            let wires = self.called_by(part).filter(sends).filter(|wire| {
                !is_replaced(wire)
                    && !matches!(wire.meaning, Meaning::Derives | Meaning::Replicates | Meaning::Invalidates)
            });
            wires
                .map(|wire| wire.to)
                .chain(self.readers(part).filter(|workers| {
                    self.called_by(*workers).any(|wire| wire.to == part && self.carries(wire, data))
                }))
                .collect()
        };
        let reached = closure(self.parts_of(Kind::Users), further);
        let is_copy = |wire: &&Wire| match wire.meaning {
            Meaning::Derives | Meaning::Replicates | Meaning::Indexes => true,
            Meaning::Writes => !self.is_writer(wire.from),
            _ => matches!(self.kind_of(wire.to), Kind::SearchIndex | Kind::ThirdParty),
        };
        self.wires.iter().filter(|wire| reached.contains(&wire.from)).filter(sends).filter(is_copy).collect()
    }
}

/// Some parts, and all that can be reached from them.
pub(super) fn closure(
    first: impl IntoIterator<Item = usize>,
    further: impl Fn(usize) -> Vec<usize>,
) -> BTreeSet<usize> {
    let (mut reached, mut next) = (BTreeSet::new(), Vec::from_iter(first));
    while let Some(part) = next.pop() {
        if reached.insert(part) {
            next.extend(further(part));
        }
    }
    reached
}
