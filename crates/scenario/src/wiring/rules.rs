//! Which meanings a wire can have, which is likeliest, and which make sense beside the other wires.
//!
//! The rules judge unfinished drawings: what lies behind a wire may not be drawn yet, and counts against no meaning.
//! Where two wires conflict, both are senseless, so that either can give way to the other.

use super::{Choice, Wiring};
use crate::design::Wire;
use crate::flow::closure;
use crate::kind::Kind;
use crate::meaning::{Meaning, Operations, meanings};
use crate::validate::is_consistent;
use Choice::As;
use Meaning::*;
use std::collections::BTreeSet;

impl Wiring {
    /// Returns the choices that a wire's two parts allow, likeliest first.
    pub(super) fn candidates(&self, place: usize) -> Vec<Choice> {
        let (design, wire) = (&self.design, &self.design.wires[place]);
        let (tail, head) = wire.drawn();
        let has_route = self.siblings(wire).any(|other| other.meaning.asks());
        let first =
            |is_first: bool, one: Choice, other: Choice| if is_first { [one, other] } else { [other, one] };
        match (design.kind_of(tail), design.kind_of(head)) {
            (from, to) if meanings(from, to).is_empty() => Vec::new(),
            (Kind::Users, to) if to.is_channel() => vec![As(Instead), As(Notifies)],
            (from, to) if from.is_router() && to != Kind::Cache => {
                if from == Kind::Users || has_route {
                    vec![As(Asks), Choice::Reads, Choice::Writes]
                } else {
                    vec![As(Asks)]
                }
            }
            (Kind::Service, Kind::Service | Kind::LoadBalancer) => {
                let routes = [As(OwnData), Choice::Reads, Choice::Writes, Choice::Searches];
                let mut all = [&[As(Asks)], &routes[..], &[As(Notifies)]].concat();
                all.insert(if self.leads_nowhere(head) { 1 } else { 1 + routes.len() }, As(Consults));
                all
            }
            (Kind::Service, Kind::Cache) if design.reads_through(head) => vec![As(Asks), Choice::Reads],
            (Kind::Service, Kind::Cache) => vec![As(Caches), Choice::Reads, As(Stores), As(Counts)],
            (Kind::Service, Kind::SearchIndex) => first(has_route, As(Indexes), As(Searches)).to_vec(),
            (Kind::Service, to) if to.is_channel() => {
                [&first(has_route, As(Notifies), As(Instead))[..], &[Choice::NotifiesOfReads]].concat()
            }
            (Kind::Service, to) if !to.is_sink() => {
                vec![As(Asks), As(OwnData), Choice::Reads, Choice::Writes]
            }
            (Kind::Cache, _) => vec![As(WritesBehind), As(ReadsThrough)],
            (Kind::Workers, to) if to.is_channel() => {
                vec![As(Reads), As(Requeues), As(Instead), As(Notifies)]
            }
            (Kind::Workers, Kind::Cache) => {
                let is_cached = design.wires_to(head).any(|other| matches!(other.meaning, Caches | Asks));
                let own_rows =
                    first(design.is_writer(tail) || design.sends_sums(tail), As(Writes), Choice::FanOut);
                let own_rows = if self.stores_without(wire).is_empty() {
                    own_rows
                } else {
                    [Choice::FanOut, As(Writes)]
                };
                let all = [&own_rows[..], &[As(Derives), As(Deduplicates), As(Consults)]].concat();
                if is_cached {
                    [&[As(Invalidates)], &all[..]].concat()
                } else {
                    [&all[..], &[As(Invalidates)]].concat()
                }
            }
            (Kind::Workers, Kind::Service | Kind::LoadBalancer) => {
                let has_output = self.siblings(wire).any(|other| !matches!(other.meaning, Reads | Consults));
                let is_lookup = has_output && self.stores_from(head).is_empty();
                [&[As(Requeues)], &first(is_lookup, As(Consults), As(Writes))[..], &[As(Derives)]].concat()
            }
            (Kind::Workers, to) if to.is_store() || to == Kind::ObjectStore => {
                vec![As(Writes), As(Archives), As(Derives), Choice::FanOut, As(Consults)]
            }
            (from, to) => meanings(from, to).iter().copied().map(As).collect(),
        }
    }

    /// Returns whether a choice is so likely that other wires give way to it: a service's first real store turns
    /// its cache into a cache, and a store behind a cache is the cache's store.
    pub(super) fn may_disturb(&self, place: usize, choice: Choice) -> bool {
        let (design, wire) = (&self.design, &self.design.wires[place]);
        let is_own_cache = |other: &Wire| {
            other.meaning == Stores
                && design.wires_to(other.to).all(|caller| design.kind_of(caller.from) == Kind::Service)
        };
        match (choice, design.ends(wire)) {
            (As(Asks), (Kind::Service, _)) if design.is_store(wire.to) => self.rivals(wire).all(is_own_cache),
            (As(Asks), (Kind::Service, _)) => self.rivals(wire).next().is_none(),
            (_, (Kind::Service, Kind::SearchIndex)) => true,
            (As(Writes), (Kind::Workers, _)) => {
                !design.would_overwrite(wire) && design.kind_of(wire.to) != Kind::Cache
            }
            _ => false,
        }
    }

    /// Orders the wires by how reluctantly they change. Of two wires in conflict, the less firm one gives way.
    pub(super) fn firmness(&self, place: usize) -> u8 {
        let wire = &self.design.wires[place];
        match (wire.meaning, self.design.kind_of(wire.from)) {
            (_, Kind::Workers) => 1,
            (Instead | Notifies, _) => 3,
            (Asks, Kind::Service) => 2,
            _ => 0,
        }
    }

    pub(super) fn is_sensible(&self, place: usize) -> bool {
        let (design, wire) = (&self.design, &self.design.wires[place]);
        if self.drawn.wires[place].meaning.is_some_and(|stated| stated != wire.meaning)
            || !is_consistent(design, wire)
        {
            return false;
        }
        match design.ends(wire) {
            (Kind::Workers, _) => self.suits_workers(wire),
            (Kind::Cache, _) => wire.meaning != WritesBehind || self.can_write_behind(wire),
            (Kind::Users | Kind::Service, to) if to.is_channel() => self.suits_publisher(wire),
            (Kind::Service, Kind::Cache) => self.suits_cache(wire),
            (Kind::Service, Kind::SearchIndex) => {
                let is_fed = design.callers_of(wire.to).any(|caller| design.kind_of(caller) != Kind::Service);
                wire.meaning != Indexes || !is_fed
            }
            (Kind::Service, _) => self.suits_call(wire, self.choice(place)),
            (Kind::Users, _) => !self.bypasses_channel(wire),
            _ => true,
        }
    }

    // Services.

    fn suits_call(&self, wire: &Wire, choice: Choice) -> bool {
        let design = &self.design;
        let routes =
            || self.siblings(wire).filter(|other| other.meaning.asks() && !self.only_searches(other.to));
        let (stores, has_route) = (self.stores_from(wire.to), routes().next().is_some());
        let is_to_store = design.is_store(wire.to);
        // The writes that take this wire would arrive by another as well.
        let is_covered_by = |other: &Wire| {
            !stores.is_empty() && other.applies_to(true) && stores.is_subset(&self.stores_from(other.to))
        };
        let is_fed =
            |meanings: &[Meaning]| design.wires_to(wire.to).any(|other| meanings.contains(&other.meaning));
        let is_feed = design.wires_to(wire.to).any(|other| other.into.is_some());
        match choice {
            _ if self.is_narrowed(wire) && choice != Choice::Searches => true,
            As(Asks) => {
                let gives_way = |other: &Wire| {
                    let is_wider = self.stores_from(other.to).len() > stores.len();
                    design.kind_of(other.to) != Kind::Cache
                        && is_covered_by(other)
                        && (other.on.is_some() || is_wider)
                };
                self.rivals(wire).next().is_none()
                    && !(has_route && self.only_searches(wire.to))
                    && !routes().any(gives_way)
            }
            As(OwnData) => {
                let is_copy =
                    is_to_store && (is_feed || routes().any(|other| design.are_peers(other.to, wire.to)));
                has_route && !self.only_searches(wire.to) && !is_copy && !routes().any(is_covered_by)
            }
            Choice::Searches => has_route,
            Choice::Reads => {
                let publishes = self.siblings(wire).any(|other| other.meaning == Instead);
                let is_only_for_writes = design.called_by(wire.to).any(|next| next.meaning == Instead)
                    && design.called_by(wire.to).all(|next| !next.meaning.asks());
                let is_written =
                    !is_to_store || is_fed(&[Writes, Derives, Replicates]) || routes().any(is_covered_by);
                (publishes || routes().any(|other| other.applies_to(true)))
                    && is_written
                    && !is_only_for_writes
                    && !self.only_searches(wire.to)
            }
            Choice::Writes => {
                // A store with rows of its own gets no copy of another store's, so the wire would carry nothing.
                let key = &design.parts[wire.to].key;
                let is_idle = design.own_kinds().contains(key)
                    && design
                        .parts_of(Kind::Users)
                        .all(|users| !design.passed([users], key, true).contains(&wire.from));
                routes().any(|other| other.applies_to(false)) && !self.only_searches(wire.to) && !is_idle
            }
            _ => true,
        }
    }

    fn suits_cache(&self, wire: &Wire) -> bool {
        let design = &self.design;
        let has_store = self.siblings(wire).any(|other| other.meaning.asks() || other.meaning == Instead);
        let others = || design.wires_to(wire.to).filter(|other| other.from != wire.from);
        let is_feed = others().any(|other| other.meaning == Derives);
        match wire.meaning {
            Caches => {
                !design.reads_through(wire.to) && (has_store || others().any(|other| other.meaning == Caches))
            }
            Stores
                if design.called_by(wire.to).next().is_some()
                    || others().any(|other| other.meaning == Caches) =>
            {
                false
            }
            Stores if wire.on == Some(Operations::Reads) => {
                has_store && others().any(|other| other.meaning != Stores)
            }
            Stores => self.is_narrowed(wire) || self.rivals(wire).next().is_none() && !(is_feed && has_store),
            _ => true,
        }
    }

    /// Returns whether every service that uses a cache is wired to the cache's store too.
    fn can_write_behind(&self, wire: &Wire) -> bool {
        let design = &self.design;
        let mut callers = design.callers_of(wire.from).peekable();
        callers.peek().is_some()
            && callers.all(|caller| design.called_by(caller).any(|other| other.to == wire.to))
    }

    /// Returns the caller's other wires.
    fn siblings<'w>(&'w self, wire: &'w Wire) -> impl Iterator<Item = &'w Wire> {
        self.design.called_by(wire.from).filter(move |other| !std::ptr::eq(*other, wire))
    }

    /// Returns the caller's other wires that would get the same reads and writes as this one.
    fn rivals<'w>(&'w self, wire: &'w Wire) -> impl Iterator<Item = &'w Wire> {
        let design = &self.design;
        let reads_through = |cache: usize, store: usize| {
            design.called_by(cache).any(|next| next.meaning == ReadsThrough && next.to == store)
        };
        self.siblings(wire).filter(move |other| {
            matches!(other.meaning, Asks | Stores)
                && other.on.is_none()
                && !self.is_narrowed(other)
                && !self.only_searches(other.to)
                && !reads_through(other.to, wire.to)
                && !reads_through(wire.to, other.to)
        })
    }

    /// Returns whether the file restricts a wire to a share or to kinds of data.
    fn is_narrowed(&self, wire: &Wire) -> bool {
        let place = self.design.wires.iter().position(|other| std::ptr::eq(other, wire));
        wire.share.is_some() || place.is_some_and(|place| !self.drawn.wires[place].data.is_empty())
    }

    /// Returns whether the requests to a part end at services that call nothing.
    pub(super) fn leads_nowhere(&self, part: usize) -> bool {
        let design = &self.design;
        let mut behind = design.reach(part, |wire| wire.meaning.asks()).into_iter();
        behind.all(|part| !design.is_store(part) && design.called_by(part).all(|wire| wire.meaning.asks()))
    }

    /// Returns whether all requests to a part end at services that only search.
    fn only_searches(&self, part: usize) -> bool {
        let design = &self.design;
        let mut behind = design.reach(part, |wire| wire.meaning.asks()).into_iter();
        behind.all(|part| {
            design.only_searches(part)
                || !design.is_store(part) && design.called_by(part).any(|wire| wire.meaning.asks())
        })
    }

    /// Returns the stores at which the requests to a part end, also by way of logs and queues that take writes.
    pub(super) fn stores_from(&self, part: usize) -> BTreeSet<usize> {
        let design = &self.design;
        let further = |part: usize| {
            let wires = design.called_by(part).filter(|wire| wire.meaning.asks() || wire.meaning == Instead);
            wires.map(|wire| wire.to).chain(design.writers(part)).collect()
        };
        closure([part], further).into_iter().filter(|part| design.is_store(*part)).collect()
    }

    /// Returns the stores that a wire's caller reaches by its other routes.
    fn stores_without(&self, wire: &Wire) -> BTreeSet<usize> {
        self.siblings(wire)
            .filter(|other| other.meaning.asks())
            .flat_map(|other| self.stores_from(other.to))
            .collect()
    }

    // Logs, queues and workers.

    /// Returns the wires by which the workers of a log or queue, and of its later stages, pass events on.
    fn outputs(&self, channel: usize) -> Vec<&Wire> {
        let design = &self.design;
        let outputs = |channel: usize| {
            let wires = design.readers(channel).flat_map(|workers| design.called_by(workers));
            wires.filter(|wire| matches!(wire.meaning, Writes | Derives | Notifies | Instead))
        };
        let stages = closure([channel], |channel| outputs(channel).map(|wire| wire.to).collect());
        stages.into_iter().flat_map(outputs).collect()
    }

    /// Returns the stores that the events of a log or queue reach, and whether they end without reaching one.
    fn outlook(&self, channel: usize) -> (BTreeSet<usize>, bool) {
        let outputs = self.outputs(channel);
        let stores: BTreeSet<usize> = outputs.iter().flat_map(|wire| self.stores_from(wire.to)).collect();
        let is_storeless =
            stores.is_empty() && outputs.iter().any(|wire| self.design.kind_of(wire.to).is_sink());
        (stores, is_storeless)
    }

    /// Returns whether a wire may be the one by which its caller hands over all writes.
    fn can_hand_over(&self, wire: &Wire) -> bool {
        let design = &self.design;
        let is_rival =
            |other: &Wire| other.meaning == Instead && !self.is_narrowed(other) && !self.is_narrowed(wire);
        let notifies =
            |other: &Wire| !std::ptr::eq(other, wire) && matches!(other.meaning, Notifies | Captures);
        !self.outlook(wire.to).1
            && !self.siblings(wire).any(is_rival)
            && !design.wires_to(wire.to).any(notifies)
    }

    fn suits_publisher(&self, wire: &Wire) -> bool {
        let design = &self.design;
        let is_service = design.kind_of(wire.from) == Kind::Service;
        let (written, own) = (self.outlook(wire.to).0, self.stores_without(wire));
        let has_route = self.siblings(wire).any(|other| other.meaning.asks());
        if wire.meaning == Instead {
            let is_contested = |data: &str| design.competing_writer(wire.to, data).is_some();
            let is_read_elsewhere =
                is_service && !own.is_empty() && !written.is_empty() && own.is_disjoint(&written);
            let is_checked = !written.is_empty() && design.callers_of(wire.from).next().is_some();
            return self.can_hand_over(wire)
                && !is_read_elsewhere
                && !(is_checked && design.named_kinds().any(is_contested));
        }
        let would_be_lost = is_service && !has_route && !written.is_empty() && self.can_hand_over(wire);
        let is_stored_twice = self.outputs(wire.to).into_iter().any(|output| {
            if design.sends_sums(output.from) {
                is_service && output.meaning == Writes && own.contains(&output.to)
            } else {
                output.meaning == Writes && design.would_overwrite(output)
            }
        });
        wire.on.is_some() || wire.share.is_some() || !would_be_lost && !is_stored_twice
    }

    /// Returns whether users who never reach a log or queue would write, past it, the rows that it takes.
    fn bypasses_channel(&self, wire: &Wire) -> bool {
        let design = &self.design;
        let behind = design.reach(wire.to, |next| next.meaning.asks());
        let is_bypassed = |taking: &Wire| {
            let competes = |data: &str| {
                design.competing_writer(taking.to, data).is_some_and(|part| behind.contains(&part))
            };
            taking.meaning == Instead && !behind.contains(&taking.from) && design.named_kinds().any(competes)
        };
        wire.applies_to(true) && design.wires.iter().any(is_bypassed)
    }

    fn suits_workers(&self, wire: &Wire) -> bool {
        let (design, workers) = (&self.design, wire.from);
        let has_other =
            |meanings: &[Meaning]| self.siblings(wire).any(|other| meanings.contains(&other.meaning));
        // Nobody else would store the writes that the workers' log or queue has taken.
        let must_store = design.is_writer(workers) && !has_other(&[Writes, Instead]);
        let is_cached =
            design.wires_to(wire.to).any(|other| other.meaning == Caches) || design.reads_through(wire.to);
        let is_to_channel = design.kind_of(wire.to).is_channel();
        match wire.meaning {
            Reads => wire.is_reversed || !self.siblings(wire).any(|other| other.meaning == Reads),
            Requeues => {
                let is_loop = closure([wire.to], |part| design.downstream(part)).contains(&workers);
                is_loop && has_other(&[Reads])
            }
            _ if is_to_channel && !has_other(&[Reads]) => false,
            Instead => must_store && self.can_hand_over(wire),
            Notifies if is_to_channel => {
                let is_next_stage = must_store && !design.adds_up(workers) && wire.share.is_none();
                !(is_next_stage && self.can_hand_over(wire) && !self.outlook(wire.to).0.is_empty())
            }
            Writes => !is_cached && design.to_archive(wire).is_none(),
            Derives => !is_cached && !must_store,
            Consults => !must_store || self.stores_from(wire.to).is_empty(),
            Deduplicates => design.callers_of(wire.to).all(|caller| design.kind_of(caller) == Kind::Workers),
            Archives => has_other(&[Writes, Notifies]),
            _ => true,
        }
    }
}
