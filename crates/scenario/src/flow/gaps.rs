//! Finds what a write leaves undone: a store that it does not reach, or a copy that misses it.

use super::graph::{Reason, Traffic};
use super::paths::{Path, Step};
use crate::design::{Content, Design, Wire};
use crate::kind::Kind;
use crate::meaning::Meaning;
use std::collections::{BTreeMap, BTreeSet};

/// Something that a write leaves undone, or does twice.
#[derive(Clone, Debug, PartialEq)]
pub enum Gap {
    /// The write reaches no store.
    NoStore,
    /// The write has no source of truth, so no checker follows it.
    Unchecked,
    /// These parts answer reads of the data, and nothing tells them of a write.
    NotUpdated(Vec<usize>),
    /// These copies and providers get the write on some of its routes, and not on others.
    Bypassed(Vec<usize>),
    /// This part gets the write both from a service and from a database's connector.
    AnnouncedTwice(usize),
}

/// The parts that some traffic is sure to reach from a part.
type Reached = BTreeMap<(usize, Traffic), BTreeSet<usize>>;

fn in_all(sets: impl Iterator<Item = BTreeSet<usize>>) -> BTreeSet<usize> {
    sets.reduce(|all, own| &all & &own).unwrap_or_default()
}

impl Design {
    /// Returns the gaps of a write. `all` has every path of the design, each for one kind of data.
    pub(super) fn gaps(&self, write: &Path, all: &[Path]) -> Vec<Gap> {
        let mut gaps = Vec::new();
        if !write.steps.iter().any(|step| step.traffic.is_write() && self.is_store(step.to)) {
            gaps.push(Gap::NoStore);
        } else if !self.is_judged(&write.data[0]) {
            gaps.push(Gap::Unchecked);
        }
        let is_written = |read: &Path| {
            let derives = |step: &Step| self.wires[step.wire].into.as_ref() == Some(&read.data[0]);
            read.data == write.data || write.steps.iter().any(derives)
        };
        let (mut stale, mut copies) = (
            BTreeSet::new(),
            BTreeSet::from_iter(write.parts().filter(|part| self.kind_of(*part).is_sink())),
        );
        for read in all.iter().filter(|path| !path.is_write) {
            for part in self.copies_read_by(read) {
                let is_updated = all.iter().any(|path| self.updates(path, read, part));
                // A store that is only read has rows of its own, although it is meant to have those of the write.
                if !is_updated && (is_written(read) || self.has_own_kinds() && self.is_store(part)) {
                    stale.insert(part);
                }
                copies.extend((is_written(read) && self.updates(write, read, part)).then_some(part));
            }
        }
        let (senders, mut known) =
            (write.steps.iter().filter(|step| self.kind_of(step.from) == Kind::Users), Reached::new());
        let sure = in_all(
            senders.map(|step| self.surely_reached(step.from, &write.data[0], Traffic::Write, &mut known)),
        );
        let bypassed = Vec::from_iter(&copies - &sure);
        gaps.extend((!stale.is_empty()).then(|| Gap::NotUpdated(stale.into_iter().collect())));
        gaps.extend((!bypassed.is_empty()).then_some(Gap::Bypassed(bypassed)));
        let by = |meaning: Meaning| {
            write.steps.iter().filter(move |step| self.wires[step.wire].meaning == meaning)
        };
        let twice =
            by(Meaning::Captures).find(|captured| by(Meaning::Notifies).any(|told| told.to == captured.to));
        gaps.extend(twice.map(|step| Gap::AnnouncedTwice(step.to)));
        gaps
    }

    /// Returns the stores, caches and indexes that can answer a read.
    fn copies_read_by<'p>(&'p self, read: &'p Path) -> impl Iterator<Item = usize> + 'p {
        let answers = |step: &&Step| {
            !step.is_later
                && !step.traffic.is_write()
                && !matches!(step.reason, Reason::RateLimit | Reason::Consult)
        };
        let is_copy = |part: &usize| match self.kind_of(*part) {
            Kind::Cdn => !read.is_step,
            kind => self.is_store(*part) || matches!(kind, Kind::Cache | Kind::SearchIndex),
        };
        read.steps.iter().filter(answers).map(|step| step.to).filter(is_copy)
    }

    /// Returns whether a path can update the rows that `read` gets from a part.
    fn updates(&self, path: &Path, read: &Path, part: usize) -> bool {
        // An index is searched for all kinds of data, and derived rows can be of any.
        let is_of_row = |step: &Step| {
            path.data == read.data || step.traffic == Traffic::Derived || self.kind_of(part).is_index()
        };
        path.steps.iter().any(|step| step.to == part && is_of_row(step) && self.is_update(step))
    }

    /// Returns whether a step brings a row to a part, or removes the part's old copy of it.
    fn is_update(&self, step: &Step) -> bool {
        let wire: &Wire = &self.wires[step.wire];
        match &self.parts[step.to].content {
            Content::Cdn(cdn) => wire.meaning == Meaning::Invalidates || cdn.purge && step.traffic.is_write(),
            _ => step.traffic.is_write() || matches!(step.reason, Reason::CacheUpdate | Reason::Archive),
        }
    }

    /// Returns the parts that traffic reaches from a part, whichever of its alternative routes it takes.
    fn surely_reached(
        &self,
        part: usize,
        data: &str,
        traffic: Traffic,
        known: &mut Reached,
    ) -> BTreeSet<usize> {
        if let Some(reached) = known.get(&(part, traffic)) {
            return reached.clone();
        }
        let mut sure = BTreeSet::from([part]);
        known.insert((part, traffic), sure.clone());
        let (mut usual, mut alternatives) = (None::<BTreeSet<usize>>, Vec::new());
        for hop in self.hops(part, data, traffic) {
            let further =
                self.surely_reached(hop.to, hop.wire.into.as_deref().unwrap_or(data), hop.traffic, known);
            match hop.reason {
                Reason::Route | Reason::DualWrite => usual.get_or_insert_default().extend(further),
                Reason::Alternative => alternatives.push(further),
                _ => sure.extend(further),
            }
        }
        sure.extend(in_all(usual.into_iter().chain(alternatives)));
        known.insert((part, traffic), sure.clone());
        sure
    }
}
