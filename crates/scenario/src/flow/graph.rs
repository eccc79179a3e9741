//! The flow graph: where each part sends the reads, writes and events of each kind of data.
//!
//! [`Design::hops`] is the one rule by which traffic moves. The paths of requests, the parts without work and the
//! write ledger's plan are all traversals of it. `crates/report/tests/suite/paths.rs` compares it with runs.

use crate::design::{Content, Design, Wire};
use crate::kind::Kind;
use crate::meaning::Meaning;
use crate::schema::{Caching, WorkloadSection};
use std::collections::BTreeSet;

/// Shares that add up to this much leave nothing for the other wires.
const WHOLE: f64 = 1.0 - 1e-9;

/// What arrives at a part.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Traffic {
    Read,
    /// A read that is a step of a program. It is never a search.
    ProgramRead,
    /// A read that no cache answers: within a transaction, with a lock, or by a query that is not for one row.
    LockedRead,
    /// A user's write, or the event that reports a write or a read.
    Write,
    /// A write that workers have derived. It can be of any kind of data, and no connector forwards it.
    Derived,
    /// A sum of an aggregator.
    Sum,
    /// A message that the part handles without passing it on, such as a cache look-up.
    End,
}

impl Traffic {
    pub fn is_write(self) -> bool {
        matches!(self, Traffic::Write | Traffic::Derived | Traffic::Sum)
    }
}

/// Why a part makes a hop.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The part forwards the request or event.
    Route,
    /// A request takes this hop in place of the part's previous route.
    Alternative,
    RateLimit,
    Consult,
    DuplicateCheck,
    Search,
    CacheLookup,
    /// The caches did not have the row.
    CacheMiss,
    /// A further store gets the same write.
    DualWrite,
    CacheUpdate,
    Notify,
    Requeue,
    Archive,
}

/// One call, or one delivery of events, between two parts.
#[derive(Clone, Copy, Debug)]
pub struct Hop<'d> {
    pub wire: &'d Wire,
    pub to: usize,
    pub reason: Reason,
    /// What arrives at `to`.
    pub traffic: Traffic,
    /// Whether the hop happens after the sender has answered its own caller.
    pub is_later: bool,
}

fn hop(wire: &Wire, reason: Reason, traffic: Traffic) -> Hop<'_> {
    Hop { wire, to: wire.to, reason, traffic, is_later: false }
}

fn later(hop: Hop) -> Hop {
    Hop { is_later: true, ..hop }
}

/// Makes the first hop that is a route `first`, and the further ones `further`.
fn routes<'d>(wires: Vec<&'d Wire>, [first, further]: [Reason; 2], traffic: Traffic) -> Vec<Hop<'d>> {
    let reason = |place: usize| if place == 0 { first } else { further };
    wires.into_iter().enumerate().map(|(place, wire)| hop(wire, reason(place), traffic)).collect()
}

/// Splits routes into those without a share, unless the others leave them nothing, and those with one.
fn by_share<'d>(wires: impl Iterator<Item = &'d Wire>) -> (Vec<&'d Wire>, Vec<&'d Wire>) {
    let (mut plain, weighted): (Vec<&Wire>, Vec<&Wire>) = wires.partition(|wire| wire.share.is_none());
    if weighted.iter().filter_map(|wire| wire.share).sum::<f64>() >= WHOLE {
        plain.clear();
    }
    (plain, weighted)
}

impl Design {
    /// Returns the hops that `traffic` of a kind of data can cause at a part, in the order in which they happen.
    pub fn hops<'d>(&'d self, part: usize, data: &'d str, traffic: Traffic) -> Vec<Hop<'d>> {
        match self.kind_of(part) {
            _ if traffic == Traffic::End => Vec::new(),
            kind if kind.is_router() => self.hops_of_router(part, data, traffic),
            Kind::Service => self.hops_of_service(part, data, traffic),
            Kind::Collectors | Kind::Readers => {
                let call = |wire: &'d Wire| match wire.meaning {
                    Meaning::Consults => hop(wire, Reason::Consult, Traffic::End),
                    _ => hop(wire, Reason::Route, traffic),
                };
                self.called_by(part).filter(|wire| !wire.is_unused).map(call).collect()
            }
            Kind::Cache if self.reads_through(part) => {
                let is_passed = traffic.is_write() || traffic == Traffic::LockedRead;
                let reason = if is_passed { Reason::Route } else { Reason::CacheMiss };
                routes(self.asked(part, data, traffic.is_write()).collect(), [reason; 2], traffic)
            }
            _ if !traffic.is_write() => Vec::new(),
            Kind::Cache => {
                Vec::from_iter(self.behind(part).map(|wire| later(hop(wire, Reason::Route, traffic))))
            }
            Kind::Database => self.hops_of_connector(part, data, traffic),
            Kind::EventLog | Kind::Queue => self.deliveries(part, data, traffic),
            Kind::Workers => self.hops_of_workers(part, data, traffic),
            _ => Vec::new(),
        }
    }

    fn carrying<'d>(&'d self, part: usize, data: &'d str) -> impl Iterator<Item = &'d Wire> {
        self.called_by(part).filter(move |wire| self.carries(wire, data))
    }

    fn rate_limit_hop(&self, part: usize) -> Option<Hop<'_>> {
        let cache =
            self.counter_of(part).filter(|_| self.rate_limit(part).is_some_and(|limit| limit.shared))?;
        self.called_by(part)
            .find(|wire| wire.to == cache)
            .map(|wire| hop(wire, Reason::RateLimit, Traffic::End))
    }

    fn hops_of_router<'d>(&'d self, part: usize, data: &'d str, traffic: Traffic) -> Vec<Hop<'d>> {
        let targets = self.routes(part, data, traffic.is_write());
        let (plain, weighted) = by_share(self.called_by(part).filter(|wire| targets.contains(&wire.to)));
        let is_cached = self.kind_of(part) == Kind::Cdn && traffic == Traffic::Read;
        let first = if is_cached { Reason::CacheMiss } else { Reason::Route };
        let chosen = routes([plain, weighted].concat(), [first, Reason::Alternative], traffic);
        self.rate_limit_hop(part).into_iter().chain(chosen).collect()
    }

    fn hops_of_service<'d>(&'d self, part: usize, data: &'d str, traffic: Traffic) -> Vec<Hop<'d>> {
        let is_write = traffic.is_write();
        let sides = |meanings: &'static [Meaning]| {
            self.carrying(part, data)
                .filter(move |wire| meanings.contains(&wire.meaning) && wire.applies_to(is_write))
        };
        let passed_on = if is_write { traffic } else { Traffic::Read };
        let mut hops = Vec::from_iter(self.rate_limit_hop(part));
        hops.extend(sides(&[Meaning::Consults]).map(|wire| hop(wire, Reason::Consult, passed_on)));
        if is_write {
            hops.extend(self.write_hops(part, data, traffic));
            hops.extend(
                sides(&[Meaning::Notifies, Meaning::Indexes]).map(|wire| hop(wire, Reason::Notify, traffic)),
            );
        } else {
            hops.extend(self.read_hops(part, data, traffic));
            hops.extend(sides(&[Meaning::Notifies]).map(|wire| hop(wire, Reason::Notify, Traffic::Write)));
        }
        hops
    }

    fn read_hops<'d>(&'d self, service: usize, data: &'d str, traffic: Traffic) -> Vec<Hop<'d>> {
        let share = |wire: &Wire| match &self.parts[wire.to].content {
            Content::SearchIndex(_) if self.only_searches(service) => 1.0,
            Content::SearchIndex(index) => index.searches,
            _ => 0.0,
        };
        let searched =
            self.carrying(service, data).filter(|wire| traffic == Traffic::Read && share(wire) > 0.0);
        let searches = routes(searched.collect(), [Reason::Search; 2], Traffic::End);
        if searches.iter().map(|search| share(search.wire)).sum::<f64>() >= WHOLE {
            return routes(
                searches.iter().map(|hop| hop.wire).collect(),
                [Reason::Route, Reason::Alternative],
                Traffic::End,
            );
        }
        let is_looked_into = |wire: &&Wire| wire.meaning == Meaning::Caches && traffic != Traffic::LockedRead;
        let caches = self.carrying(service, data).filter(is_looked_into).collect();
        let mut hops = routes(caches, [Reason::CacheLookup, Reason::CacheMiss], Traffic::End);
        let first = if hops.is_empty() { Reason::Route } else { Reason::CacheMiss };
        let (plain, weighted) = by_share(self.asked(service, data, false));
        let asked = plain.into_iter().take(1).chain(weighted).collect();
        let passed_on = if traffic == Traffic::LockedRead { traffic } else { Traffic::Read };
        hops.extend(routes(asked, [first, Reason::Alternative], passed_on));
        for hop in &mut hops {
            if hop.reason == Reason::Alternative && self.leads_to_searches(hop.to, data) {
                hop.reason = Reason::Search;
            }
        }
        hops.extend(searches);
        hops
    }

    /// Counts the services that are wired to a search index and that call `service`, directly or through
    /// routers and other services.
    pub fn searchers_in_front_of(&self, service: usize) -> usize {
        let is_passed =
            |part: &usize| self.kind_of(*part) == Kind::Service || self.kind_of(*part).is_router();
        let callers = |part: usize| Vec::from_iter(self.callers_of(part).filter(is_passed));
        let searches =
            |part: &usize| self.called_by(*part).any(|wire| self.kind_of(wire.to) == Kind::SearchIndex);
        super::closure(callers(service), callers).into_iter().filter(searches).count()
    }

    fn write_hops<'d>(&'d self, service: usize, data: &'d str, traffic: Traffic) -> Vec<Hop<'d>> {
        let caches = || self.carrying(service, data).filter(|wire| wire.meaning == Meaning::Caches);
        let mut hops = match self.published_to(service, data) {
            Some(channel) => {
                let wires = self.called_by(service).filter(|wire| wire.to == channel);
                routes(wires.collect(), [Reason::Route; 2], traffic)
            }
            None => {
                let (mut plain, weighted) = by_share(self.asked(service, data, true));
                // The store that is read takes the write first, or else a write-behind cache in its place.
                plain.sort_by_key(|wire| !wire.applies_to(false));
                let behind = caches().find(|wire| self.caching(wire) == Caching::WriteBehind);
                plain.iter_mut().zip(behind).for_each(|(store, cache)| *store = cache);
                let first = if plain.is_empty() { Reason::Route } else { Reason::Alternative };
                let mut hops = routes(plain, [Reason::Route, Reason::DualWrite], traffic);
                hops.extend(routes(weighted, [first, Reason::Alternative], traffic));
                hops
            }
        };
        if !hops.is_empty() && self.aggregator_of(data).is_none() {
            let told = caches().filter(|wire| self.caching(wire).tells());
            hops.extend(told.map(|wire| hop(wire, Reason::CacheUpdate, Traffic::End)));
        }
        hops
    }

    fn hops_of_connector<'d>(&'d self, database: usize, data: &'d str, traffic: Traffic) -> Vec<Hop<'d>> {
        let captured = |wire: &'d Wire| match (wire.meaning, traffic) {
            (_, Traffic::Derived) => None,
            (Meaning::Invalidates, _) => Some(hop(wire, Reason::CacheUpdate, Traffic::End)),
            (Meaning::Replicates, _) => Some(hop(wire, Reason::Route, Traffic::Derived)),
            (_, Traffic::Write) => Some(hop(wire, Reason::Route, traffic)),
            _ => None,
        };
        self.carrying(database, data).filter_map(captured).map(later).collect()
    }

    /// Returns the hops from a log or queue to its workers. Workers fetch, and then skip, the kinds of data that
    /// their wires do not carry, unless nobody else would store them.
    fn deliveries<'d>(&'d self, channel: usize, data: &'d str, traffic: Traffic) -> Vec<Hop<'d>> {
        let delivery = |(place, wire): (usize, &'d Wire)| {
            let is_wanted = self.carries(wire, data) || self.is_writer(wire.from) || self.adds_up(wire.from);
            let competes = place > 0 && self.kind_of(channel) == Kind::Queue;
            let reason = if competes { Reason::Alternative } else { Reason::Route };
            later(Hop { to: wire.from, ..hop(wire, reason, if is_wanted { traffic } else { Traffic::End }) })
        };
        self.wires_to(channel)
            .filter(|wire| wire.meaning == Meaning::Reads)
            .enumerate()
            .map(delivery)
            .collect()
    }

    fn hops_of_workers<'d>(&'d self, workers: usize, data: &'d str, traffic: Traffic) -> Vec<Hop<'d>> {
        let traffic = if self.adds_up(workers) { Traffic::Sum } else { traffic };
        let call = |wire: &'d Wire| match wire.meaning {
            Meaning::Reads => None,
            _ if wire.is_unused => None,
            Meaning::Archives => Some(hop(wire, Reason::Archive, Traffic::End)),
            _ if !self.carries(wire, data) && !self.sends_sums(workers) => None,
            Meaning::Deduplicates => Some(hop(wire, Reason::DuplicateCheck, Traffic::End)),
            Meaning::Consults => Some(hop(wire, Reason::Consult, Traffic::Read)),
            Meaning::Invalidates => Some(hop(wire, Reason::CacheUpdate, Traffic::End)),
            Meaning::Derives if traffic != Traffic::Sum => Some(hop(wire, Reason::Route, Traffic::Derived)),
            Meaning::Requeues => Some(hop(wire, Reason::Requeue, traffic)),
            _ => Some(hop(wire, Reason::Route, traffic)),
        };
        let mut hops: Vec<Hop> = self.called_by(workers).filter_map(call).collect();
        hops.sort_by_key(|hop| (hop.reason != Reason::DuplicateCheck, hop.reason != Reason::Consult));
        hops
    }

    /// Returns the kinds of data that what a hop brings can belong to, if the hop is made for `data`.
    pub(super) fn kinds_after<'d>(&'d self, hop: &Hop<'d>, data: &'d str, kinds: &[&'d str]) -> Vec<&'d str> {
        match kinds.iter().find(|kind| hop.wire.into.as_deref() == Some(kind)) {
            Some(into) => vec![into],
            None if hop.wire.meaning == Meaning::Derives && hop.traffic == Traffic::Derived => kinds.to_vec(),
            None => vec![data],
        }
    }

    /// Returns the wires along which a part passes on a write unchanged, or a row derived from it. They include
    /// the wires that announce a read, because such an event is followed like a write.
    pub fn forwarding<'d>(&'d self, part: usize, data: &'d str) -> Vec<&'d Wire> {
        let hops = [Traffic::Write, Traffic::Read].map(|traffic| self.hops(part, data, traffic)).concat();
        let is_taken =
            |wire: &Wire| hops.iter().any(|hop| std::ptr::eq(hop.wire, wire) && hop.traffic.is_write());
        self.called_by(part).filter(|wire| is_taken(wire) && self.passes_writes(wire)).collect()
    }

    /// Returns the workers that take a write from a log or queue and pass it on. Aggregators do not.
    pub fn forwarding_readers(&self, channel: usize, data: &str) -> Vec<usize> {
        let hops = self.hops(channel, data, Traffic::Write).into_iter();
        let deliveries = hops.filter(|hop| hop.wire.meaning == Meaning::Reads && hop.traffic.is_write());
        deliveries.map(|hop| hop.to).filter(|workers| !self.adds_up(*workers)).collect()
    }

    /// Returns `parts`, and the parts that a write reaches from them unchanged. `is_followed` can exclude
    /// wires.
    pub fn written_from_parts(
        &self,
        parts: impl IntoIterator<Item = usize>,
        data: &str,
        is_followed: impl Fn(&Wire) -> bool,
    ) -> BTreeSet<usize> {
        super::closure(parts, |part| {
            let wires = self.forwarding(part, data).into_iter();
            let unchanged = wires.filter(|wire| wire.meaning != Meaning::Derives && is_followed(wire));
            unchanged.map(|wire| wire.to).chain(self.forwarding_readers(part, data)).collect()
        })
    }

    /// Returns the parts that are wired to users but receive no traffic, and the callers that bypass those
    /// parts.
    pub fn passed_by(&self, workload: &WorkloadSection) -> (BTreeSet<usize>, BTreeSet<usize>) {
        if self.service().is_some() {
            return Default::default();
        }
        let paths = self.paths_of_any_workload(workload);
        let working: BTreeSet<usize> =
            paths.iter().flat_map(|path| path.parts()).chain(self.parts_of(Kind::Users)).collect();
        let idle = &self.reached() - &working;
        let callers = idle.iter().flat_map(|part| self.callers_of(*part));
        let callers = callers.filter(|part| working.contains(part)).collect();
        (idle, callers)
    }
}
