//! Finds the parts that receive any traffic, given the routes of reads and writes.

use crate::design::{Design, Wire};
use crate::kind::Kind;
use crate::meaning::Meaning;
use crate::schema::WorkloadSection;
use std::collections::BTreeSet;

/// The kind of traffic that arrives at a part.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Arrival {
    Read,
    Write,
    /// A write derived by workers. It can be of any kind of data, and a connector does not forward it.
    Derived,
    /// A message that the part handles without forwarding it, such as a cache look-up.
    Final,
}

impl Design {
    /// Returns the parts that receive at least some requests or events. Unlike [`Design::reached`], this
    /// excludes parts whose callers route everything elsewhere.
    fn working_parts(&self, workload: &WorkloadSection) -> BTreeSet<usize> {
        let kinds = self.kinds(workload);
        let mut next: Vec<(usize, &str, Arrival)> = Vec::new();
        for (users, data) in
            self.parts_of(Kind::Users).flat_map(|users| kinds.clone().map(move |data| (users, data)))
        {
            next.extend(self.sends(users, data, false).then_some((users, data, Arrival::Read)));
            next.extend(self.sends(users, data, true).then_some((users, data, Arrival::Write)));
        }
        let mut seen = BTreeSet::new();
        while let Some((part, data, arrival)) = next.pop() {
            if arrival == Arrival::Derived && seen.insert((part, "", Arrival::Final)) {
                next.extend(kinds.clone().map(|data| (part, data, arrival)));
            }
            if seen.insert((part, data, arrival)) && arrival != Arrival::Final {
                next.extend(
                    self.called_by(part)
                        .filter_map(|wire| Some((wire.to, data, self.sent_along(wire, data, arrival)?))),
                );
                next.extend(self.readers(part).map(|workers| (workers, data, arrival)));
            }
        }
        seen.into_iter().map(|(part, ..)| part).collect()
    }

    /// Returns the parts that are wired to users but receive no traffic, and the callers that bypass those
    /// parts.
    #[doc(hidden)]
    pub fn passed_by(&self, workload: &WorkloadSection) -> (BTreeSet<usize>, BTreeSet<usize>) {
        if self.service().is_some() {
            return Default::default();
        }
        let working = self.working_parts(workload);
        let idle = &self.reached() - &working;
        let callers = idle.iter().flat_map(|part| self.callers_of(*part));
        let callers = callers.filter(|part| working.contains(part)).collect();
        (idle, callers)
    }

    fn sent_along(&self, wire: &Wire, data: &str, arrival: Arrival) -> Option<Arrival> {
        let (from, is_write) = (wire.from, arrival != Arrival::Read);
        if wire.meaning == Meaning::Counts {
            return Some(Arrival::Final);
        }
        if !self.carries(wire, data) || self.has_connector(from) && arrival != Arrival::Write {
            return None;
        }
        match wire.meaning {
            Meaning::Reads => None,
            Meaning::Writes if self.is_store(wire.to) && self.sends_sums(from) => Some(Arrival::Derived),
            _ if self.is_route(wire) => {
                self.passed_from(from, data, is_write).contains(&wire.to).then_some(arrival)
            }
            Meaning::Instead => is_write.then_some(arrival),
            Meaning::Caches if is_write && self.behind(wire.to).is_some() => Some(arrival),
            Meaning::Consults if self.kind_of(from) == Kind::Workers => Some(Arrival::Read),
            Meaning::Consults => wire.applies_to(is_write).then_some(arrival),
            Meaning::Notifies | Meaning::Captures => {
                wire.applies_to(is_write).then_some(arrival.max(Arrival::Write))
            }
            Meaning::Derives | Meaning::Replicates | Meaning::Requeues => Some(Arrival::Derived),
            _ => Some(Arrival::Final),
        }
    }
}
