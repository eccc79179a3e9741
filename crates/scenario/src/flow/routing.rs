//! Decides which wires a read or write takes from a part whose wires differ in operations and shares.

use crate::design::{Design, Wire};
use crate::flow::closure;
use crate::kind::Kind;
use crate::meaning::{Meaning, Operations};
use std::collections::BTreeSet;

impl Design {
    /// Returns whether a wire is a route, which carries the requests themselves. Every wire from users is a
    /// route, even to a log or queue.
    pub fn is_route(&self, wire: &Wire) -> bool {
        wire.meaning.asks() || self.kind_of(wire.from) == Kind::Users
    }

    /// Returns whether a part sends each request along one of its routes, rather than along all that apply.
    pub fn chooses(&self, part: usize) -> bool {
        self.kind_of(part).is_router()
            || self.kind_of(part) == Kind::Service
                && self.called_by(part).any(|wire| wire.meaning.asks() && wire.share.is_some())
    }

    /// Returns a part's routes for reads, or for writes, of a kind of data.
    ///
    /// A wire restricted to these operations takes precedence over plain wires. The exception is a service's
    /// writes, which go to all its stores.
    pub fn asked<'d>(
        &'d self,
        part: usize,
        data: &'d str,
        is_write: bool,
    ) -> impl Iterator<Item = &'d Wire> + 'd {
        let all = move || {
            self.called_by(part).filter(move |wire| {
                self.is_route(wire)
                    && self.carries(wire, data)
                    && wire.applies_to(is_write)
                    && (is_write || !self.kind_of(wire.to).is_channel())
            })
        };
        let only = Some(if is_write { Operations::Writes } else { Operations::Reads });
        let is_taken = (!is_write || self.kind_of(part).is_router())
            && all().any(|wire| wire.on == only && wire.share.is_none());
        all().filter(move |wire| !is_taken || wire.on.is_some() || wire.share.is_some())
    }

    /// Returns the parts among which users, a CDN or a load balancer choose for a read or write. Reads go
    /// where a store or index answers them, through a CDN if possible. Writes prefer a path to a log or
    /// queue, and avoid CDNs, followers and search services. A wire with a share is always included.
    pub fn routes(&self, router: usize, data: &str, is_write: bool) -> Vec<usize> {
        let (weighted, plain): (Vec<&Wire>, Vec<&Wire>) =
            self.asked(router, data, is_write).partition(|wire| wire.share.is_some());
        let mut routes: Vec<usize> = plain.iter().map(|wire| wire.to).collect();
        let mut prefer = |is_better: &dyn Fn(usize) -> bool| {
            if routes.iter().any(|part| is_better(*part)) {
                routes.retain(|part| is_better(*part));
            }
        };
        let behind = |part: usize| closure([part], |part| self.asked_for(part, data).collect());
        let serves_files = |part: usize| matches!(self.kind_of(part), Kind::Cdn | Kind::ObjectStore);
        let is_for_searches = |part: usize| self.leads_to_searches(part, data);
        if is_write {
            prefer(&|part| self.kind_of(part) == Kind::Collectors);
            prefer(&|part| !is_for_searches(part));
            prefer(&|part| {
                self.published_to(router, data) == Some(part)
                    || behind(part).into_iter().any(|part| self.published_to(part, data).is_some())
            });
            prefer(&|part| !serves_files(part));
            prefer(&|part| {
                !self.stores_behind(part, data).into_iter().any(|store| self.is_follower(store, data))
            });
        } else {
            prefer(&|part| self.kind_of(part) != Kind::Collectors);
            prefer(&|part| !self.stores_behind(part, data).is_empty() || is_for_searches(part));
            prefer(&serves_files);
        }
        prefer(&|part| (self.kind_of(part) == Kind::Cdn) != is_write);
        routes.extend(weighted.iter().map(|wire| wire.to));
        routes
    }

    /// Returns the parts that a read or write from the given users can pass, up to and including the stores.
    pub fn passed(
        &self,
        users: impl IntoIterator<Item = usize>,
        data: &str,
        is_write: bool,
    ) -> BTreeSet<usize> {
        closure(users, |part| self.passed_from(part, data, is_write))
    }

    /// Returns the next hops of a read or write from a part. For a service that publishes writes, the next
    /// hop is the workers rather than the log or queue.
    pub(crate) fn passed_from(&self, part: usize, data: &str, is_write: bool) -> Vec<usize> {
        match self.kind_of(part) {
            kind if kind.is_router() => self.routes(part, data, is_write),
            kind if kind.is_channel() => self.writers(part).collect(),
            _ if !is_write => {
                let (weighted, plain): (Vec<&Wire>, Vec<&Wire>) =
                    self.asked(part, data, false).partition(|wire| wire.share.is_some());
                plain.into_iter().take(1).chain(weighted).map(|wire| wire.to).collect()
            }
            _ => match self.published_to(part, data) {
                Some(channel) => self.writers(channel).collect(),
                None => self.asked(part, data, true).map(|wire| wire.to).collect(),
            },
        }
    }

    /// Returns whether a users part sends reads, or writes, of a kind of data. Users send no operations that
    /// their own wires exclude. Of implicit kinds of data, they also send none that would reach a dead end, and
    /// neither such writes of rows that workers derive.
    pub fn sends(&self, users: usize, data: &str, is_write: bool) -> bool {
        let is_derived = || is_write && self.wires.iter().any(|wire| wire.into.as_deref() == Some(data));
        self.asked(users, data, is_write).next().is_some()
            && !((self.has_own_kinds() || is_derived()) && self.stops_at(users, data, is_write).is_some())
    }

    /// Returns whether users only read, or only write, and a kind of data is reached only by the other requests.
    pub(crate) fn is_out_of_reach(&self, users: usize, data: &str) -> bool {
        let has_wire = |is_write: bool| self.asked(users, data, is_write).next().is_some();
        let is_write = has_wire(true);
        has_wire(false) != is_write
            && !self.sends(users, data, is_write)
            && self.named_kinds().any(|other| self.sends(users, other, is_write))
    }

    /// Returns a part that receives requests for a kind of data but has wires only for other kinds. Data that
    /// is never read may end at a log or queue.
    pub fn dead_end(&self, part: usize, data: &str, is_read: bool) -> Option<usize> {
        let is_one_way = self.kind_of(part) == Kind::Users
            && self.sends(part, data, false) != self.sends(part, data, true);
        let stops = |is_write: bool| {
            self.stops_at(part, data, is_write).filter(|_| !is_one_way || self.sends(part, data, is_write))
        };
        is_read.then(|| stops(false)).flatten().or_else(|| stops(true))
    }

    /// Returns the part at which a read or write finds no wire, although that part has routes for other
    /// requests.
    pub(crate) fn stops_at(&self, start: usize, data: &str, is_write: bool) -> Option<usize> {
        let passes_on = |wire: &Wire| {
            wire.meaning == Meaning::Instead && self.carries(wire, data)
                || wire.meaning == Meaning::Notifies && wire.data.iter().any(|named| named == data)
        };
        self.passed([start], data, is_write).into_iter().find(|part| {
            let has_others = self.called_by(*part).any(|wire| self.is_route(wire)) && !self.is_store(*part);
            has_others
                && self.asked(*part, data, is_write).next().is_none()
                && !(is_write && self.called_by(*part).any(passes_on))
        })
    }

    /// Returns whether a store is a CQRS read model: users only read it, and workers update it from another
    /// store's writes.
    pub fn is_read_model(&self, store: usize) -> bool {
        let is_asked = |is_write: bool| {
            let follows = |wire: &Wire| wire.meaning.asks() && wire.applies_to(is_write);
            self.parts_of(Kind::Users).any(|users| self.reach(users, follows).contains(&store))
        };
        self.wires.iter().any(|wire| wire.on.is_some())
            && self.wires_to(store).any(|wire| wire.meaning == Meaning::Writes && !self.is_writer(wire.from))
            && is_asked(false)
            && !is_asked(true)
    }
}
