//! Decides when a delete is lost after its tombstone has been purged.
//!
//! A replica without the row agrees with the delete, until it meets a replica that still has an older value.
//! From then on reads return that value. While that replica is stopped, cut off or pending, nothing is lost,
//! and it may be replaced without ever returning.

use crate::book::Book;
use crate::loss::{Incident, LossCause};
use crate::nodes::{Authorities, Observed};
use crate::plan::{Home, Plan};
use faultline_engine::NodeId;
use faultline_workload::holding::Holder;
use faultline_workload::operation::{KeyId, Versioned};
use std::collections::BTreeSet;

/// Pairs of replicas that cannot reach each other: one has purged a tombstone, and the other has an older value.
#[derive(Clone, Default)]
pub(crate) struct Apart(BTreeSet<(NodeId, NodeId)>);

impl Apart {
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Removes the pairs that can reach each other again, and returns a node of one of them.
    pub fn take_reunited(&mut self, seen: Observed) -> Option<NodeId> {
        let (node, _) = *self.0.iter().find(|(one, other)| are_in_touch(seen, *one, *other))?;
        self.0.retain(|(one, other)| !are_in_touch(seen, *one, *other));
        Some(node)
    }

    /// Compares a row's history with its stores' tables and with `hints`. Values from before a purged delete
    /// count only once they have come back.
    pub fn examine(
        &mut self,
        (book, home): (&mut Book, &Home),
        (key, hints): (KeyId, &[Versioned]),
        (plan, authorities, seen): (&Plan, &Authorities, Observed),
        mut incident: Incident,
    ) {
        let mut states = authorities.tables(plan, seen, home, key);
        let Some(deleted_at) = book.purged_version(key) else {
            states.extend(hints);
            return book.examine(home, key, states, incident);
        };
        let is_older = |state: &Versioned| state.version < deleted_at;
        states.extend(hints.iter().filter(|hint| !is_older(hint)));
        // An older tombstone is as good as no row.
        let is_value = |state: &Versioned| !(is_older(state) && book.is_tombstone(key, state));
        if states
            .iter()
            .max_by_key(|state| (state.version, state.value))
            .is_some_and(|newest| !is_value(newest))
        {
            states.clear();
        }
        if !states.is_empty() && states.iter().all(is_older) {
            let (empty, stale) = readers((home, key), (plan, authorities, seen), &is_value);
            let pairs = || empty.iter().flat_map(|one| stale.iter().map(move |other| (*one, *other)));
            match pairs().find(|(one, other)| are_in_touch(seen, *one, *other)) {
                Some((node, _)) => incident = Incident { node, cause: LossCause::Resurrected, ..incident },
                None if empty.is_empty() => incident.cause = LossCause::Resurrected,
                None => {
                    self.0.extend(pairs());
                    states.clear();
                }
            }
        }
        book.examine(home, key, states, incident);
    }
}

/// Returns the replicas that answer reads of a row: those without a value of it, and those with one.
fn readers(
    (home, key): (&Home, KeyId),
    (plan, authorities, seen): (&Plan, &Authorities, Observed),
    is_value: &dyn Fn(&Versioned) -> bool,
) -> (Vec<NodeId>, Vec<NodeId>) {
    let (mut without, mut with) = (Vec::new(), Vec::new());
    for store in &home.stores {
        let placer = authorities.placer(plan, seen, *store);
        authorities.visit_replicas(plan, seen, *store, key, &mut |node| {
            if placer.is_none_or(|placer| placer.is_read(key, node)) {
                if seen.has_row(node, key, is_value) { &mut with } else { &mut without }.push(node);
            }
        });
    }
    (without, with)
}

/// Returns whether two nodes run, and a message can pass between them in at least one direction.
fn are_in_touch(seen: Observed, one: NodeId, other: NodeId) -> bool {
    let runs = |node: NodeId| seen.world.body(node).is_running() && !seen.world.body(node).is_paused();
    let is_cut =
        |from: NodeId, to: NodeId| seen.world.active_faults().iter().any(|fault| fault.kind.cuts(from, to));
    runs(one) && runs(other) && !(is_cut(one, other) && is_cut(other, one))
}
