//! Maps each row to its source of truth.
//!
//! Usually one store is the source of truth for all rows. If there are several kinds of data, each kind can
//! have its own store, and checkers judge a row against the store of its kind.

use faultline_check::writes_behind::WritesBehind;
use faultline_scenario::design::{Content, Design};
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_sql::shard_map::ShardMap;
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::operation::KeyId;
use std::rc::Rc;

pub struct Records {
    data: Kinds,
    /// Part index of the source of truth, for each kind of data.
    of_kind: Vec<Option<usize>>,
    /// For each kind of data, the other stores that should hold the same rows as the source of truth.
    copies: Vec<Vec<usize>>,
    /// Shards are numbered consecutively across all sources of truth. This holds the first shard number of
    /// each such part.
    first_shard: Vec<Option<u16>>,
    shards: usize,
    /// Kinds of data whose writes are acknowledged before their source of truth stores them.
    later: Carried,
    /// Two sets of data kinds: those that users can read from a store filled by change data capture, and
    /// those into which workers write derived rows.
    replicated: Carried,
    derived_into: Carried,
    /// Kinds of data that no store keeps, and no checker judges.
    unjudged: Carried,
    /// Kinds of data that are stored as aggregated sums instead of rows, and the subset whose sums are
    /// checked for correctness.
    counted: Carried,
    audited: Carried,
    /// Part index of the aggregator that sums each kind of data, if any.
    aggregators: Vec<Option<usize>>,
}

impl Records {
    /// Finds the source of truth for each of a design's kinds of data, which `names` lists.
    pub fn new<'d>(
        design: &Design,
        names: impl Iterator<Item = &'d str> + Clone,
        data: Kinds,
        maps: &[Option<Rc<ShardMap>>],
    ) -> Records {
        let kinds = names.clone().enumerate();
        let kinds_where = |is_meant: &dyn Fn(&str) -> bool| {
            Carried::of(kinds.clone().filter(|(_, name)| is_meant(name)).map(|(kind, _)| kind))
        };
        // An in-memory store can lose an acknowledged write, as a write-behind cache can.
        let is_in_memory =
            |name: &str| design.record_of(name).is_some_and(|store| design.kind_of(store) == Kind::Cache);
        let counted = kinds_where(&|name| design.aggregator_of(name).is_some());
        let aggregators = names.clone().map(|name| design.aggregator_of(name)).collect();
        let audited = kinds_where(&|name| design.has_audited_sums(name));
        let later = kinds_where(&|name| design.is_written_later(name) || is_in_memory(name)).without(counted);
        let unjudged = kinds_where(&|name| design.service().is_none() && !design.is_judged(name));
        let replicated =
            kinds_where(&|name| design.service().is_none() && design.is_replicated(name)).without(counted);
        let derived_into =
            kinds_where(&|name| design.wires.iter().any(|wire| wire.into.as_deref() == Some(name)));
        let (of_kind, copies): (Vec<_>, Vec<_>) = match design.service() {
            Some(_) => (vec![design.records().first().copied()], vec![Vec::new()]),
            None => names
                .map(|name| match design.aggregator_of(name) {
                    Some(_) => (None, Vec::new()),
                    None => (design.record_of(name), copies(design, name)),
                })
                .unzip(),
        };
        let mut shards = 0;
        let first = |(part, map): (usize, &Option<Rc<ShardMap>>)| {
            of_kind.contains(&Some(part)).then(|| {
                let first = shards;
                let is_object_store = matches!(design.parts[part].content, Content::ObjectStore(_));
                shards += map.as_ref().map_or(usize::from(is_object_store), |map| map.shards.len());
                first as u16
            })
        };
        let first_shard = maps.iter().enumerate().map(first).collect();
        Records {
            data,
            of_kind,
            copies,
            first_shard,
            shards,
            later,
            replicated,
            derived_into,
            unjudged,
            counted,
            audited,
            aggregators,
        }
    }

    /// Whether a key is a sum, or is stored as sums instead of a row. Row checkers ignore such keys.
    #[inline]
    pub(crate) fn is_counted(&self, key: KeyId) -> bool {
        self.data.subject_of(key).is_some() || !self.counted.is_empty() && self.counted.has(self.data.of(key))
    }

    /// Returns the part index of the aggregator that sums a key's writes, if any.
    pub(crate) fn aggregator_of(&self, key: KeyId) -> Option<usize> {
        self.aggregators.get(self.data.of(key)).copied().flatten()
    }

    /// Whether a key's writes are input events of the aggregator whose sums are checked.
    pub(crate) fn is_audited(&self, key: KeyId) -> bool {
        self.audited.has(self.data.of(key))
    }

    /// Whether the consistency checkers cover a row.
    #[inline]
    pub fn is_judged(&self, key: KeyId) -> bool {
        self.unjudged.is_empty() || !self.unjudged.has(self.data.of(key))
    }

    /// Whether the consistency checkers cover all rows.
    pub fn is_all_judged(&self) -> bool {
        self.unjudged.is_empty()
    }

    /// Whether the consistency checkers cover at least one kind of data.
    pub fn is_any_judged(&self) -> bool {
        (0..self.of_kind.len()).any(|kind| !self.unjudged.has(kind))
    }

    /// Returns the other stores that should hold the same value for a row as its source of truth.
    pub fn copies(&self, key: KeyId) -> &[usize] {
        self.copies
            .get(self.data.of(key))
            .filter(|_| !self.is_counted(key))
            .map(Vec::as_slice)
            .unwrap_or_default()
    }

    /// Returns the part index of a row's source of truth. `None` if the row has none, or is stored as sums.
    pub fn of(&self, key: KeyId) -> Option<usize> {
        // All views of a counting service are in one store.
        self.of_kind
            .get(self.data.of(key))
            .or(self.of_kind.first())
            .copied()
            .flatten()
            .filter(|_| !self.is_counted(key))
    }

    /// Returns the part index of the source of truth of each kind of data.
    pub(crate) fn of_kinds(&self) -> &[Option<usize>] {
        &self.of_kind
    }

    /// Returns the index of every part that is the source of truth for some rows, in ascending order.
    pub fn parts(&self) -> impl Iterator<Item = usize> + '_ {
        self.first_shard.iter().enumerate().filter(|(_, first)| first.is_some()).map(|(part, _)| part)
    }

    /// Returns a part's first shard number, with shards numbered consecutively across all sources of truth.
    /// `None` if the part is not a source of truth.
    pub fn first_shard(&self, part: usize) -> Option<u16> {
        self.first_shard.get(part).copied().flatten()
    }

    /// Returns the total number of shards of all sources of truth.
    pub fn shards(&self) -> usize {
        self.shards
    }

    /// Returns a tracker for writes that a write-behind cache or an event log acknowledges before the store
    /// has them. `None` if the design has no such writes and no replicated rows.
    pub fn written_later(&self, keys: usize) -> Option<WritesBehind> {
        let kinds = self.later.with(self.replicated);
        (!kinds.is_empty()).then(|| WritesBehind::new(keys, self.data.clone(), kinds))
    }

    pub(crate) fn has_replicated(&self) -> bool {
        !self.replicated.is_empty()
    }

    /// Whether the writes of a row can only be ordered by the time at which a source of truth stored them.
    pub(crate) fn is_ordered_by_time(&self, key: KeyId) -> bool {
        self.replicated.without(self.later).has(self.data.of(key))
    }

    /// Whether workers write values into this row that they derived from other writes.
    pub(crate) fn is_derived_into(&self, key: KeyId) -> bool {
        self.derived_into.has(self.data.of(key))
    }

    /// Whether writes to a row are acknowledged before its source of truth stores them.
    pub fn is_taken_before(&self, key: KeyId) -> bool {
        self.later.has(self.data.of(key))
    }

    /// Whether a part stores a row, as its source of truth or as a copy.
    pub fn stores(&self, part: usize, key: KeyId) -> bool {
        self.of(key) == Some(part) || self.copies(key).contains(&part)
    }

    /// Whether all writes for which `part` is the source of truth are acknowledged before the part stores
    /// them.
    pub fn is_written_later(&self, part: usize) -> bool {
        let mut own = self.of_kind.iter().enumerate().filter(|(_, record)| **record == Some(part));
        own.all(|(kind, _)| self.later.has(kind))
    }

    /// Whether a ring is the source of truth for any rows.
    pub fn has_rings(&self, design: &Design) -> bool {
        self.parts().any(|part| matches!(design.parts[part].content, Content::Ring(_)))
    }
}

/// Returns the stores that receive a kind of data in addition to its source of truth, through dual writes or
/// replication.
fn copies(design: &Design, data: &str) -> Vec<usize> {
    let Some(record) = design.record_of(data) else { return Vec::new() };
    // A caller that publishes the data to an event log writes it to no store.
    let writes = |caller: &usize| {
        design.published_to(*caller, data).is_none() && design.asked_for(*caller, data).any(|to| to == record)
    };
    let writers = design.callers_of(record).filter(|caller| !design.chooses(*caller)).filter(writes);
    let mirrors = design
        .copies_of(data)
        .into_iter()
        .filter(|wire| matches!(wire.meaning, Meaning::Writes | Meaning::Replicates));
    let written =
        writers.flat_map(|writer| design.asked(writer, data, true)).chain(mirrors).map(|wire| wire.to);
    let mut copies = Vec::new();
    for part in written.filter(|part| *part != record && design.is_store(*part)) {
        if !copies.contains(&part) {
            copies.push(part);
        }
    }
    copies
}
