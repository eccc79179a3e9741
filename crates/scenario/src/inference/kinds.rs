//! Infers which kinds of data and which operations the wires carry, where a file does not say.

use crate::design::{Design, Wire};
use crate::kind::Kind;
use crate::meaning::Meaning;
use std::collections::BTreeSet;

impl Design {
    /// Infers which kinds of data the wires of a router, such as a load balancer, carry. If its paths end at
    /// different stores, and a later wire on one path names a kind, that kind takes that path. For example,
    /// timelines go to the feed service that reads them, and other data to its sibling service.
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

    /// Divides the rows among the stores if requests end at several stores and no wire names a kind of data.
    /// The shares are equal unless wires state them.
    pub(super) fn divide_data(&mut self) {
        if self.service().is_some()
            || self
                .wires
                .iter()
                .any(|wire| !wire.data.is_empty() || wire.into.is_some() && !self.derives_into_own_rows(wire))
        {
            return;
        }
        let mut ends: Vec<usize> = Vec::new();
        for end in self.parts_of(Kind::Users).flat_map(|users| self.asked_first(users, "")) {
            if !self.only_searches(end)
                && !self.is_read_model(end)
                && !ends.iter().any(|other| self.are_peers(*other, end))
            {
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
                && wire.on.is_none()
                && self.kind_of(wire.from) == Kind::Service
                && !self.asked_first(wire.from, "").contains(&wire.to);
            if is_further && ends.contains(&wire.to) {
                self.wires[place].meaning = Meaning::OwnData;
            }
        }
        let kinds = |wire: &Wire| -> Vec<String> {
            let divides = self.chooses(wire.from)
                || self.called_by(wire.from).any(|other| {
                    other.meaning == Meaning::OwnData || other.meaning.asks() && other.on.is_some()
                });
            let mut reached =
                if divides && self.is_route(wire) { self.asked_first(wire.to, "") } else { BTreeSet::new() };
            // The second store of a dual write gets the rows of the store that is read.
            let is_second = self.kind_of(wire.from) == Kind::Service
                && !wire.applies_to(false)
                && !reached.is_empty()
                && !ends.iter().any(|end| reached.iter().any(|other| self.are_peers(*end, *other)));
            if is_second && let Some(first) = self.asked_next(wire.from, "").first() {
                reached = self.asked_first(*first, "");
            }
            let is_for_all = !reached.is_empty() && self.leads_to_searches(wire.to, "");
            let own = ends
                .iter()
                .filter(|end| is_for_all || reached.iter().any(|other| self.are_peers(**end, *other)));
            own.map(|end| self.parts[*end].key.clone()).collect()
        };
        let named: Vec<Vec<String>> = self.wires.iter().map(kinds).collect();
        let has_shares = self.wires.iter().any(|wire| self.is_route(wire) && wire.share.is_some());
        let arriving = if has_shares { self.arriving_shares() } else { vec![1.0; self.parts.len()] };
        self.own_shares = ends.iter().map(|end| arriving[*end]).collect();
        self.wires.iter_mut().zip(named).for_each(|(wire, data)| wire.data = data);
        self.own_kinds = ends.into_iter().map(|end| self.parts[end].key.clone()).collect();
    }

    /// Returns, for each part, the share of users' requests that arrives there. Plain wires split equally
    /// what the wires with a `share` leave over.
    fn arriving_shares(&self) -> Vec<f64> {
        let mut arrived = vec![0.0; self.parts.len()];
        let mut moving: Vec<f64> = (0..self.parts.len())
            .map(|part| f64::from(u8::from(self.kind_of(part) == Kind::Users)))
            .collect();
        // A valid design has no longer path than it has parts.
        for _ in 0..self.parts.len() {
            let mut next = vec![0.0; self.parts.len()];
            for (part, share) in moving.into_iter().enumerate().filter(|(_, share)| *share > 0.0) {
                arrived[part] += share;
                let stated = |to: usize| self.called_by(part).find(|wire| wire.to == to)?.share;
                let further = self.asked_next(part, "");
                let rest = (1.0 - further.iter().filter_map(|to| stated(*to)).sum::<f64>()).max(0.0);
                let plain = further.iter().filter(|to| stated(**to).is_none()).count() as f64;
                further.iter().for_each(|to| next[*to] += share * stated(*to).unwrap_or(rest / plain));
            }
            moving = next;
        }
        arrived
    }

    /// Returns a group of users whose requests reach only aggregated sums of other users' events, as on a
    /// dashboard. Such users only read.
    pub(super) fn readers_of_sums(&self) -> Option<usize> {
        let takes_writes = |workers: &usize| {
            let mut wires = self.channels_read_by(*workers).flat_map(|channel| self.wires_to(channel));
            wires.any(|wire| wire.meaning == Meaning::Instead)
        };
        let with_sums: Vec<usize> =
            self.aggregators().filter(takes_writes).flat_map(|workers| self.sum_stores(workers)).collect();
        self.parts_of(Kind::Users).filter(|_| !with_sums.is_empty()).find(|users| {
            let reached = self.reach(*users, |_| true);
            let mut stores = reached.iter().filter(|part| self.is_store(**part)).peekable();
            self.called_by(*users).all(|wire| wire.on.is_none() && wire.meaning == Meaning::Asks)
                && !reached.iter().any(|part| self.kind_of(*part).is_channel())
                && stores.peek().is_some()
                && stores.all(|store| with_sums.contains(store))
        })
    }
}
