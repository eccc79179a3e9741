//! Gives each plain wire its usual meaning, from the kinds of its two parts and from their other wires.

use crate::design::{Content, Design, Wire};
use crate::flow::closure;
use crate::kind::{Kind, is_basic};
use crate::meaning::{Meaning, Operations, meanings};
use crate::schema::{ClusterSection, Scenario};
use crate::validate::validate;
use std::collections::BTreeSet;

/// Returns another meaning for a wire, or `None` to leave it.
type Rule = fn(&Design, &Wire) -> Option<Meaning>;

impl Design {
    /// Decides what each wire means, and which data it carries. A correction settles some wires, and the others are then decided again.
    pub(super) fn interpret_wires(&mut self) {
        let mut drawn = self.wires.clone();
        loop {
            self.find_meanings();
            self.route_named_data();
            self.divide_data();
            if let Some(users) = self.readers_of_sums() {
                drawn
                    .iter_mut()
                    .filter(|wire| wire.from == users)
                    .for_each(|wire| wire.on = Some(Operations::Reads));
            } else if let Some((places, meaning)) = self.correction() {
                places
                    .into_iter()
                    .for_each(|place| (drawn[place].meaning, drawn[place].is_fixed) = (meaning, true));
            } else {
                return;
            }
            self.wires.clone_from(&drawn);
            self.own_kinds.clear();
        }
    }

    /// Wires whose usual meaning would keep the design from running, and the meaning that lets it run.
    fn correction(&self) -> Option<(Vec<usize>, Meaning)> {
        let is_contested = |wire: &Wire| {
            let competes = |data: &str| {
                self.publishers(data).any(|publisher| publisher == (wire.from, wire.to))
                    && self
                        .competing_writer(wire.to, data)
                        .is_some_and(|writer| self.behind(writer).is_none())
            };
            // Users cannot write the same rows to two logs or queues, which would have two orders.
            let is_second = || {
                self.kind_of(wire.from) == Kind::Users
                    && self.named_kinds().all(|data| self.published_to(wire.from, data) != Some(wire.to))
            };
            wire.meaning == Meaning::Instead
                && !wire.is_fixed
                && (is_second() || self.named_kinds().any(competes))
        };
        if self.service().is_some() {
            return None;
        }
        if let Some(place) = self.closing_wire() {
            return Some((vec![place], Meaning::Requeues));
        }
        // Services that write the same rows by way of different logs are treated alike, or users would send all writes to one of them.
        let first = self.wires.iter().position(is_contested)?;
        let is_of_service = |wire: &Wire| self.kind_of(wire.from) == Kind::Service;
        let is_rival = |wire: &Wire| {
            let publishes = |data: &str| {
                [wire, &self.wires[first]]
                    .iter()
                    .all(|own| self.publishers(data).any(|publisher| publisher == (own.from, own.to)))
            };
            is_of_service(wire)
                && is_of_service(&self.wires[first])
                && is_contested(wire)
                && self.named_kinds().any(publishes)
        };
        let places = (0..self.wires.len()).filter(|place| *place == first || is_rival(&self.wires[*place]));
        Some((places.collect(), Meaning::Notifies))
    }

    /// Gives every wire that says nothing its usual meaning. Each rule builds on those before it.
    fn find_meanings(&mut self) {
        let rules: [Rule; 8] = [
            Design::by_kinds,
            Design::to_cache,
            Design::to_cache_of_sums,
            Design::to_archive,
            Design::to_service,
            Design::of_lookups,
            Design::to_channel,
            Design::of_whole_channel,
        ];
        for rule in rules {
            self.apply(rule);
        }
        while self.apply(Design::to_next_stage) {}
        self.apply(Design::of_workers);
        self.write_around_caches();
    }

    /// Returns whether a meaning has changed.
    fn apply(&mut self, rule: Rule) -> bool {
        let other =
            |wire: &Wire| rule(self, wire).filter(|meaning| !wire.is_fixed && *meaning != wire.meaning);
        let found: Vec<Option<Meaning>> = self.wires.iter().map(other).collect();
        for (wire, meaning) in self.wires.iter_mut().zip(&found) {
            wire.meaning = meaning.unwrap_or(wire.meaning);
        }
        found.iter().any(Option::is_some)
    }

    /// A service with wires to a read-through cache and to its store reads from the cache, and writes to the store.
    fn write_around_caches(&mut self) {
        for place in 0..self.wires.len() {
            let Wire { from, to, meaning, on, .. } = self.wires[place];
            let is_called_too = |store: &Wire| self.called_by(from).any(|other| other.to == store.to);
            if meaning == Meaning::Asks
                && on.is_none()
                && self.reads_through(to)
                && self.called_by(to).any(is_called_too)
            {
                self.wires[place].on = Some(Operations::Reads);
            }
        }
    }

    fn ends(&self, wire: &Wire) -> (Kind, Kind) {
        (self.kind_of(wire.from), self.kind_of(wire.to))
    }

    fn by_kinds(&self, wire: &Wire) -> Option<Meaning> {
        let is_fed = || {
            self.callers_of(wire.to)
                .any(|other| matches!(self.kind_of(other), Kind::Workers | Kind::Database))
        };
        let source = || {
            let fixed =
                self.called_by(wire.from).find(|other| other.is_fixed && other.meaning == Meaning::Reads);
            fixed.or_else(|| {
                self.called_by(wire.from).find(|other| !other.is_fixed && self.kind_of(other.to).is_channel())
            })
        };
        let lacks_store = |caller: &Wire| {
            self.kind_of(caller.from) == Kind::Service
                && caller.cache.is_none()
                && !caller.is_stated
                && self.called_by(caller.from).all(|other| other.to != wire.to)
        };
        match self.ends(wire) {
            (Kind::Workers, to)
                if to.is_channel() && source().is_some_and(|source| !std::ptr::eq(source, wire)) =>
            {
                Some(Meaning::Notifies)
            }
            (Kind::Service, to)
                if to.is_channel()
                    && (wire.share.is_some() || wire.on.is_some_and(|on| on != Operations::Writes)) =>
            {
                Some(Meaning::Notifies)
            }
            (Kind::Cache, _) if self.wires_to(wire.from).any(lacks_store) => Some(Meaning::ReadsThrough),
            (Kind::Workers, _) if wire.fan_out.is_some() || wire.into.is_some() => Some(Meaning::Derives),
            (Kind::Service, Kind::SearchIndex) if !is_fed() => Some(Meaning::Indexes),
            (from, to) => meanings(from, to).first().copied(),
        }
    }

    /// A cache is the store of a service that has no other.
    fn to_cache(&self, wire: &Wire) -> Option<Meaning> {
        let has_no_other = |service: usize| {
            let mut called = self.called_by(service);
            !called.any(|other| {
                self.may_keep(other.to)
                    && (self.kind_of(other.to) != Kind::Cache || self.reads_through(other.to))
                    || self.workers_keep(other.to)
            })
        };
        let makes_store = |other: &Wire| match other.meaning {
            Meaning::Caches => !other.is_stated && other.cache.is_none() && has_no_other(other.from),
            meaning => meaning.asks() || meaning == Meaning::Derives,
        };
        let is_store = || self.called_by(wire.to).next().is_none() && self.wires_to(wire.to).any(makes_store);
        let is_second = || {
            self.called_by(wire.from)
                .find(|other| other.meaning == Meaning::Caches)
                .is_some_and(|first| first.to != wire.to)
        };
        match wire.meaning {
            Meaning::Caches if self.reads_through(wire.to) => Some(Meaning::Asks),
            Meaning::Caches if is_store() => Some(Meaning::Stores),
            Meaning::Caches
                if is_second() && self.rate_limit(wire.from).is_some_and(|limit| limit.shared) =>
            {
                Some(Meaning::Counts)
            }
            Meaning::Invalidates if self.ends(wire) == (Kind::Workers, Kind::Cache) && is_store() => {
                Some(Meaning::Writes)
            }
            _ => None,
        }
    }

    /// A cache that only workers call keeps their sums.
    fn to_cache_of_sums(&self, wire: &Wire) -> Option<Meaning> {
        let is_private = || self.callers_of(wire.to).all(|caller| self.kind_of(caller) == Kind::Workers);
        let is_to_cache = wire.meaning == Meaning::Invalidates && self.kind_of(wire.to) == Kind::Cache;
        (is_to_cache && self.sends_sums(wire.from) && is_private()).then_some(Meaning::Writes)
    }

    /// The first object store of an aggregator gets the single events. It gets the sums too if they have nowhere else to go.
    fn to_archive(&self, wire: &Wire) -> Option<Meaning> {
        let mut stores =
            self.called_by(wire.from).filter(|other| self.kind_of(other.to) == Kind::ObjectStore);
        let takes_sums = |other: &Wire| {
            other.to != wire.to && matches!(other.meaning, Meaning::Writes | Meaning::Notifies)
        };
        let is_archive = self.adds_up(wire.from)
            && stores.next().is_some_and(|first| first.to == wire.to)
            && stores.all(|other| other.meaning != Meaning::Archives)
            && self.called_by(wire.from).any(takes_sums);
        is_archive.then_some(Meaning::Archives)
    }

    /// Whether rows can end up at a part or behind it.
    fn may_keep(&self, part: usize) -> bool {
        let behind =
            self.reach(part, |wire| wire.meaning.asks() && self.kind_of(wire.from) != Kind::Database);
        let keeps = |part: usize| {
            self.called_by(part).any(|wire| self.workers_keep(wire.to) || wire.meaning == Meaning::Caches)
        };
        behind.into_iter().any(|part| self.is_store(part) || keeps(part))
    }

    /// Whether a part is a log or a queue whose workers write rows.
    fn workers_keep(&self, channel: usize) -> bool {
        self.readers(channel).any(|workers| {
            self.reach(workers, |wire| wire.meaning.asks()).into_iter().any(|part| self.is_store(part))
                || self.adds_up(workers) && !self.sum_stores(workers).is_empty()
        })
    }

    /// A service without any data is consulted.
    fn to_service(&self, wire: &Wire) -> Option<Meaning> {
        let is_call = matches!(self.ends(wire), (Kind::Service, Kind::Service | Kind::LoadBalancer));
        (is_call && !self.may_keep(wire.to)).then_some(Meaning::Consults)
    }

    /// Workers consult a service that has no data, and look for duplicates in a cache that nobody else uses. Files that could be
    /// written before these meanings existed keep `write` and `invalidate`.
    fn of_lookups(&self, wire: &Wire) -> Option<Meaning> {
        let is_recent = |other: &Wire| {
            other.is_reversed
                || other.meaning == Meaning::Requeues
                || self.adds_up(other.from)
                || self.kind_of(other.from) == Kind::Users && self.kind_of(other.to).is_channel()
        };
        if self.kind_of(wire.from) != Kind::Workers || !self.wires.iter().any(is_recent) {
            return None;
        }
        let only_computes = |part: usize| {
            let behind = self.reach(part, |_| true);
            behind.into_iter().all(|part| matches!(self.kind_of(part), Kind::Service | Kind::LoadBalancer))
        };
        let is_private =
            |cache: usize| self.callers_of(cache).all(|caller| self.kind_of(caller) == Kind::Workers);
        match (wire.meaning, self.kind_of(wire.to)) {
            (Meaning::Invalidates, Kind::Cache) if is_private(wire.to) => Some(Meaning::Deduplicates),
            (Meaning::Writes, _) if only_computes(wire.to) => Some(Meaning::Consults),
            _ => None,
        }
    }

    /// Whether the workers of a log or a queue, or those of a further stage, write rows.
    fn pipeline_keeps(&self, channel: usize) -> bool {
        self.stages(channel).into_iter().any(|channel| self.workers_keep(channel))
    }

    /// The aggregator that the events of a log or a queue reach by way of workers that store nothing themselves. Each
    /// further stage has one publisher, so that it gets each event once.
    fn later_aggregator(&self, channel: usize) -> Option<usize> {
        let stages = self.stages(channel);
        let publishers = |stage: usize| {
            self.wires_to(stage)
                .filter(|wire| !matches!(wire.meaning, Meaning::Reads | Meaning::Requeues))
                .count()
        };
        let is_chain = !self.workers_keep(channel)
            && stages.iter().all(|stage| *stage == channel || publishers(*stage) == 1);
        let stages = stages.into_iter().filter(|_| is_chain);
        stages.flat_map(|stage| self.readers(stage)).find(|workers| self.adds_up(*workers))
    }

    /// A log or a queue, and all that its workers pass every event on to.
    fn stages(&self, channel: usize) -> BTreeSet<usize> {
        let next_stage = |channel: usize| {
            let written = self.readers(channel).flat_map(|workers| self.called_by(workers));
            let passes_on = |wire: &&Wire| {
                matches!(wire.meaning, Meaning::Notifies | Meaning::Instead) && wire.share.is_none()
            };
            written.filter(passes_on).map(|wire| wire.to).collect()
        };
        closure([channel], next_stage)
    }

    /// Where users write to a pipeline of several stages, each stage takes the writes on their way to the store at its end.
    fn to_next_stage(&self, wire: &Wire) -> Option<Meaning> {
        let source = self
            .source_of(wire.from)
            .filter(|_| wire.meaning == Meaning::Notifies && !self.adds_up(wire.from))?;
        let takes_writes = self.wires_to(source).any(|other| {
            other.meaning == Meaning::Instead
                && (self.kind_of(other.from) != Kind::Service || self.later_aggregator(source).is_some())
        });
        let is_next_stage = |other: &&Wire| {
            let mut writers = self
                .wires_to(other.to)
                .filter(|wire| !matches!(wire.meaning, Meaning::Reads | Meaning::Requeues));
            matches!(other.meaning, Meaning::Notifies | Meaning::Instead)
                && other.share.is_none()
                && self.pipeline_keeps(other.to)
                && writers.all(|writer| writer.from == other.from)
        };
        let mut written = self.readers(source).flat_map(|workers| self.called_by(workers));
        let is_first = written.find(is_next_stage).is_some_and(|first| std::ptr::eq(first, wire));
        (takes_writes && is_first && !self.workers_keep(source)).then_some(Meaning::Instead)
    }

    /// A log or a queue takes the writes if its workers bring them to where the service reads. A queue does so only if that leaves
    /// no store of the service without work.
    fn to_channel(&self, wire: &Wire) -> Option<Meaning> {
        if self.kind_of(wire.from) == Kind::Users && wire.meaning == Meaning::Instead {
            return (!self.pipeline_keeps(wire.to)).then_some(Meaning::Notifies);
        }
        if wire.meaning != Meaning::Instead || self.callers_of(wire.from).next().is_none() {
            return None;
        }
        let has_no_store = !self.called_by(wire.from).any(|other| other.meaning.asks());
        let takes = |data: &str| {
            let stores = |workers: usize| match self.adds_up(workers) {
                true => self.sum_stores(workers),
                false => self.stores_behind(workers, data),
            };
            let written: BTreeSet<usize> =
                self.readers(wire.to).chain(self.later_aggregator(wire.to)).flat_map(stores).collect();
            let is_written =
                |asked: usize| self.stores_behind(asked, data).iter().any(|store| written.contains(store));
            let asked: Vec<usize> = self.asked_for(wire.from, data).collect();
            let needed = if self.kind_of(wire.to) == Kind::Queue { asked.len() } else { 1 };
            !written.is_empty()
                && (has_no_store || !asked.is_empty() && asked.into_iter().take(needed).all(is_written))
        };
        let mut carried = self.named_kinds().filter(|data| self.carries(wire, data));
        (!carried.any(takes)).then_some(Meaning::Notifies)
    }

    /// All who write to one log or queue mean the same by it, and a service has one that takes its writes.
    fn of_whole_channel(&self, wire: &Wire) -> Option<Meaning> {
        if !matches!(self.kind_of(wire.from), Kind::Users | Kind::Service)
            || !self.kind_of(wire.to).is_channel()
        {
            return None;
        }
        let mut writers = self
            .wires_to(wire.to)
            .filter(|other| !matches!(other.meaning, Meaning::Reads | Meaning::Requeues));
        let before = self.called_by(wire.from).take_while(|other| other.to != wire.to);
        let is_second = self.kind_of(wire.from) == Kind::Service
            && wire.data().is_empty()
            && before.into_iter().any(|other| other.meaning == Meaning::Instead && other.data().is_empty());
        if self.wires_to(wire.to).any(|other| other.is_stated && other.meaning == Meaning::Instead) {
            return Some(Meaning::Instead);
        }
        (is_second || writers.any(|other| other.meaning != Meaning::Instead)).then_some(Meaning::Notifies)
    }

    /// Workers that only hear of a write must not write its row again where others have the last word on it.
    fn of_workers(&self, wire: &Wire) -> Option<Meaning> {
        (wire.meaning == Meaning::Writes && self.would_overwrite(wire)).then_some(Meaning::Derives)
    }

    /// Whether workers would write a row along a wire that users' requests write as well.
    pub(super) fn would_overwrite(&self, wire: &Wire) -> bool {
        let is_fed = self
            .source_of(wire.from)
            .is_some_and(|source| self.wires_to(source).any(|other| other.meaning != Meaning::Reads));
        if !is_fed || self.is_writer(wire.from) || self.sends_sums(wire.from) {
            return false;
        }
        let owners =
            (0..self.parts.len()).filter(|part| self.kind_of(*part) == Kind::Users || self.is_writer(*part));
        let owned: BTreeSet<usize> = owners
            .flat_map(|owner| self.reach(owner, |wire| wire.meaning.asks() && wire.applies_to(true)))
            .collect();
        self.reach(wire.to, |wire| wire.meaning.asks())
            .into_iter()
            .any(|part| self.is_store(part) && owned.contains(&part))
    }
}

/// Before a log could be told of writes, it always took them. A design of that time in which nobody reads what the log takes would now
/// have the other meaning, so its wire says the old one.
pub(super) fn keep_former(scenario: &mut Scenario) {
    if scenario.workload.requests.is_empty() {
        return;
    }
    for index in 0..scenario.clusters.len() {
        let design = Design::of(&scenario.clusters[index]);
        let is_former = design.wires.iter().all(|wire| {
            let (from, to) = design.ends(wire);
            is_basic(from, to)
                && !wire.is_fixed
                && wire.fan_out.is_none()
                && wire.into.is_none()
                && wire.on.is_none()
                && wire.share.is_none()
        });
        let is_log = |part: usize| matches!(design.parts[part].content, Content::EventLog(_));
        let told = design
            .wires
            .iter()
            .filter(|wire| is_former && wire.meaning == Meaning::Notifies && is_log(wire.to));
        let told: Vec<[&str; 2]> =
            told.map(|wire| [wire.from, wire.to].map(|end| design.parts[end].key.as_str())).collect();
        if told.is_empty() {
            continue;
        }
        let mut former = scenario.clone();
        if let ClusterSection::Design(drawn) = &mut former.clusters[index] {
            let wires = drawn.wires.iter_mut().filter(|wire| told.contains(&[&wire.from, &wire.to]));
            wires.for_each(|wire| wire.meaning = Some(Meaning::Instead));
        }
        if validate(&Scenario {
            clusters: vec![former.clusters[index].clone()],
            faults: Vec::new(),
            script: None,
            ..former.clone()
        })
        .is_ok()
        {
            *scenario = former;
        }
    }
}
