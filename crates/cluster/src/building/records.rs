//! Which store has the last word on what is in a row.
//!
//! Usually one has it for all rows. Where rows are of several kinds, each kind can have a store of its own: then checkers
//! hold a row against the store that it belongs to.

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
    /// By kind of data: the part.
    of_kind: Vec<Option<usize>>,
    /// By kind of data: further stores that are to have the same.
    copies: Vec<Vec<usize>>,
    /// By part, if it has the last word on something: where its shards begin among those of all of them.
    first_shard: Vec<Option<u16>>,
    shards: usize,
    /// Kinds of data whose writes are taken before their store has them.
    later: Carried,
    /// Kinds of data that users can read in a store that a connector fills, and those that workers write rows into.
    replicated: Carried,
    derived_into: Carried,
    /// Kinds of data that no store keeps, and no checker judges.
    unjudged: Carried,
    /// Kinds of data that have sums in place of rows, and those of them whose sums are audited.
    counted: Carried,
    audited: Carried,
    /// By kind of data: the workers that add it up.
    aggregators: Vec<Option<usize>>,
}

impl Records {
    /// Of a design, whose kinds of data have these names.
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
        // A store in memory can lose a write after its answer, as a cache that writes behind can.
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
            Some(_) => (vec![design.record()], vec![Vec::new()]),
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

    /// Whether a key is a sum, or has sums in place of a row. The checkers of rows do not see it.
    #[inline]
    pub(crate) fn is_counted(&self, key: KeyId) -> bool {
        self.data.subject_of(key).is_some() || !self.counted.is_empty() && self.counted.has(self.data.of(key))
    }

    /// The workers that add up the writes of a key.
    pub(crate) fn aggregator_of(&self, key: KeyId) -> Option<usize> {
        self.aggregators.get(self.data.of(key)).copied().flatten()
    }

    /// Whether the writes of a key are events for the aggregator that is audited.
    pub(crate) fn is_audited(&self, key: KeyId) -> bool {
        self.audited.has(self.data.of(key))
    }

    /// Whether checkers judge a row.
    #[inline]
    pub fn is_judged(&self, key: KeyId) -> bool {
        self.unjudged.is_empty() || !self.unjudged.has(self.data.of(key))
    }

    /// Whether they judge all rows.
    pub fn is_all_judged(&self) -> bool {
        self.unjudged.is_empty()
    }

    /// Whether they judge some rows.
    pub fn is_any_judged(&self) -> bool {
        (0..self.of_kind.len()).any(|kind| !self.unjudged.has(kind))
    }

    /// Further stores that are to have the same in a row.
    pub fn copies(&self, key: KeyId) -> &[usize] {
        self.copies
            .get(self.data.of(key))
            .filter(|_| !self.is_counted(key))
            .map(Vec::as_slice)
            .unwrap_or_default()
    }

    /// Whether there are any.
    pub fn has_copies(&self) -> bool {
        self.copies.iter().any(|copies| !copies.is_empty())
    }

    /// The part that has the last word on a row.
    pub fn of(&self, key: KeyId) -> Option<usize> {
        // All views of a counting service are in one store.
        self.of_kind
            .get(self.data.of(key))
            .or(self.of_kind.first())
            .copied()
            .flatten()
            .filter(|_| !self.is_counted(key))
    }

    /// Every part that has it on some rows, once, in their order.
    pub fn parts(&self) -> impl Iterator<Item = usize> + '_ {
        self.first_shard.iter().enumerate().filter(|(_, first)| first.is_some()).map(|(part, _)| part)
    }

    /// Where a part's shards begin among those of all databases that have the last word on something; none if it has it
    /// on nothing.
    pub fn first_shard(&self, part: usize) -> Option<u16> {
        self.first_shard.get(part).copied().flatten()
    }

    /// Shards of all these databases together.
    pub fn shards(&self) -> usize {
        self.shards
    }

    /// What is taken before its store has it: by a cache that writes behind, or by an event log.
    pub fn written_later(&self, keys: usize) -> Option<WritesBehind> {
        let kinds = self.later.with(self.replicated);
        (!kinds.is_empty()).then(|| WritesBehind::new(keys, self.data.clone(), kinds))
    }

    pub(crate) fn has_replicated(&self) -> bool {
        !self.replicated.is_empty()
    }

    /// Whether the writes of a row have no common order but the time at which a source of truth stored them.
    pub(crate) fn is_ordered_by_time(&self, key: KeyId) -> bool {
        self.replicated.without(self.later).has(self.data.of(key))
    }

    /// Whether workers write values into a row that they have made of other writes.
    pub(crate) fn is_derived_into(&self, key: KeyId) -> bool {
        self.derived_into.has(self.data.of(key))
    }

    /// Whether writes to a row are taken before its store has them.
    pub fn is_taken_before(&self, key: KeyId) -> bool {
        self.later.has(self.data.of(key))
    }

    /// Whether a part is a store of a row: it has the last word on it, or is to have the same.
    pub fn stores(&self, part: usize, key: KeyId) -> bool {
        self.of(key) == Some(part) || self.copies(key).contains(&part)
    }

    /// Whether all that a part has the last word on is taken before.
    pub fn is_written_later(&self, part: usize) -> bool {
        let mut own = self.of_kind.iter().enumerate().filter(|(_, record)| **record == Some(part));
        own.all(|(kind, _)| self.later.has(kind))
    }

    /// Whether rings have it on some rows.
    pub fn has_rings(&self, design: &Design) -> bool {
        self.parts().any(|part| matches!(design.parts[part].content, Content::Ring(_)))
    }
}

/// Stores that a kind of data is written to besides the one that has the last word: whoever calls that writes there too.
fn copies(design: &Design, data: &str) -> Vec<usize> {
    let Some(record) = design.record_of(data) else { return Vec::new() };
    // Who writes to an event log writes to no store.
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
