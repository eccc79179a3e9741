//! Which writes are still on their way to a derived copy, and so which are missing there: looked at from outside, as no node could.

use crate::measuring::log_backlog::{logs, partitions_of};
use crate::measuring::watcher::Notable;
use crate::role::Role;
use crate::run::ClusterRun;
use faultline_engine::order::ascending;
use faultline_engine::{NodeId, SimDuration};
use faultline_event_log::entries::Offsets;
use faultline_measure::copies::{CopyLedger, DerivedCopy};
use faultline_scenario::design::Design;
use faultline_scenario::kind::Kind;
use faultline_scenario::names::Post;
use faultline_scenario::schema::WorkloadSection;
use faultline_workload::data::{Carried, Kinds};
use faultline_workload::operation::{DERIVED, KeyId};
use std::collections::{BTreeMap, BTreeSet};

const AUDIT_EVERY: SimDuration = SimDuration::from_ms(1_000);

/// How a derived copy stands.
#[derive(Clone, Debug, PartialEq)]
pub struct CopyNow {
    pub part: usize,
    /// Who writes there, unless the copy is a search index or a provider.
    pub via: Option<usize>,
    /// Writes that have taken effect, that are on their way, that never will, and second effects of one write.
    pub applied: u64,
    pub waiting: u64,
    pub missing: u64,
    pub twice: u64,
    /// From a write until it took effect; the longest includes those that still wait.
    pub age_ms_p50: Option<f64>,
    pub age_ms_p99: Option<f64>,
    pub age_ms_max: Option<f64>,
}

/// None if a design has no derived copies.
pub(crate) fn ledger(design: &Design, workload: &WorkloadSection, data: &Kinds) -> Option<Box<CopyLedger>> {
    let mut copies: BTreeMap<(usize, Option<usize>), Carried> = BTreeMap::new();
    for (kind, name) in design.kinds(workload).enumerate().filter(|_| design.service().is_none()) {
        for wire in design.copies_of(name) {
            let reports_itself = matches!(design.kind_of(wire.to), Kind::SearchIndex | Kind::ThirdParty);
            let kinds = copies.entry((wire.to, Some(wire.from).filter(|_| !reports_itself))).or_default();
            *kinds = kinds.with(Carried::of([kind].into_iter()));
        }
    }
    let copies: Vec<DerivedCopy> =
        copies.into_iter().map(|((part, via), kinds)| DerivedCopy::new(part, via, kinds)).collect();
    (!copies.is_empty()).then(|| Box::new(CopyLedger::new(data.clone(), copies)))
}

impl ClusterRun {
    /// Every derived copy as it stands now.
    pub fn copies(&self) -> Vec<CopyNow> {
        let Some(mut ledger) = self.recorder().copies.clone() else { return Vec::new() };
        self.settle(&mut ledger);
        let now = self.simulation.world.now();
        let stands = |copy: &DerivedCopy| {
            let longest_wait = copy.owed().map(|(_, at, _)| now.since(at).as_ms_f64());
            CopyNow {
                part: copy.part,
                via: copy.via,
                applied: copy.applied,
                waiting: copy.owed().len() as u64,
                missing: copy.missing + self.rows_gone_from(copy),
                twice: copy.twice,
                age_ms_p50: copy.ages.quantile_ms(0.5),
                age_ms_p99: copy.ages.quantile_ms(0.99),
                age_ms_max: longest_wait.chain(copy.ages.quantile_ms(1.0)).reduce(f64::max),
            }
        };
        ledger.copies.iter().map(stands).collect()
    }

    /// Rows of two primaries that were written on both sides at once; none without derived copies.
    pub fn conflicts(&self) -> u64 {
        self.recorder().copies.as_ref().map_or(0, |ledger| ledger.conflicts)
    }

    /// Rows that a search index had, and has lost with a disk.
    fn rows_gone_from(&self, copy: &DerivedCopy) -> u64 {
        let gone = |node: NodeId| match self.simulation.world.process(node) {
            Role::Index(index) if self.view().could_answer(node) => {
                let waiting: BTreeSet<KeyId> = index.unrefreshed().map(|write| write.key).collect();
                let lacks = |key: &&KeyId| {
                    !index.rows().contains_key(key) && !waiting.contains(key) && index.shard_of(**key) == node
                };
                copy.rows.iter().filter(lacks).count() as u64
            }
            _ => 0,
        };
        self.view().nodes_of(copy.part).map(gone).sum()
    }

    /// Rows with a write that some node still has for a derived copy.
    pub(super) fn rows_on_their_way(&self) -> Vec<KeyId> {
        let Some(mut ledger) = self.recorder().copies.clone() else { return Vec::new() };
        self.settle(&mut ledger);
        ledger.copies.iter().flat_map(DerivedCopy::owed).map(|(.., key)| key).collect()
    }

    /// Tells of copies that lack more writes than before, or have had more twice. Returns how many owed writes it has gone through.
    pub(crate) fn audit_copies(&mut self) -> usize {
        let now = self.simulation.world.now();
        if self.recorder().copies.is_none() || now.since(self.copies_told.0) < AUDIT_EVERY {
            return 0;
        }
        let Some(mut ledger) = self.simulation.watcher.recorder.copies.take() else { return 0 };
        self.settle(&mut ledger);
        let counts: Vec<[u64; 2]> = ledger.copies.iter().map(|copy| [copy.missing, copy.twice]).collect();
        let (_, told, conflicts) = std::mem::replace(&mut self.copies_told, (now, counts, ledger.conflicts));
        for (place, copy) in ledger.copies.iter().enumerate() {
            let (part, [missing, twice]) = (copy.part, told.get(place).copied().unwrap_or_default());
            if copy.missing > missing {
                self.simulation.watcher.tell(now, Notable::CopyLacks { part, writes: copy.missing });
            }
            if copy.twice > twice {
                self.simulation.watcher.tell(now, Notable::CopyRepeats { part, writes: copy.twice });
            }
        }
        if ledger.conflicts > conflicts {
            self.simulation.watcher.tell(now, Notable::Conflicts { conflicts: ledger.conflicts });
        }
        let owed = ledger.copies.iter().map(|copy| copy.owed().len()).sum();
        self.simulation.watcher.recorder.copies = Some(ledger);
        owed
    }

    /// Finds the writes in doubt that their store has, and the owed ones that nobody has.
    fn settle(&self, ledger: &mut CopyLedger) {
        let (records, now) = (&self.blueprint().records, self.simulation.world.now());
        let nodes: BTreeMap<usize, Vec<NodeId>> =
            records.parts().map(|part| (part, self.view().nodes_of(part).collect())).collect();
        let is_stored = |(write, _, key): &(u64, _, KeyId)| {
            records.of(*key).is_some_and(|store| self.value_at(&nodes[&store], *key) == *write)
        };
        for (write, at, key) in ledger.doubts().filter(is_stored).collect::<Vec<_>>() {
            ledger.written(key, write, at);
        }
        self.find_own_writes(ledger);
        let is_needed = ledger.copies.iter().any(|copy| copy.overdue(now).next().is_some());
        let Some(on_their_way) = is_needed.then(|| self.on_their_way()).flatten() else { return };
        for copy in &mut ledger.copies {
            // Both are in ascending order.
            let mut left = on_their_way.iter().copied().peekable();
            let is_lacking = |write: &u64| {
                while left.next_if(|other| other < write).is_some() {}
                left.peek() != Some(write)
            };
            let lacking: Vec<u64> = copy.overdue(now).filter(is_lacking).collect();
            lacking.into_iter().for_each(|write| copy.lacks(write));
        }
    }

    /// A database that is a copy of another one is not owed the writes that it took itself, even while its connector is behind.
    fn find_own_writes(&self, ledger: &mut CopyLedger) {
        let is_connector =
            |node: &NodeId| self.blueprint().directory.seats[node.index()].post == Post::Connector;
        for connector in self.simulation.world.node_ids().filter(is_connector) {
            let (part, journal) = (
                self.view().part_of(connector),
                self.simulation.world.body(connector).disk().image().journal(),
            );
            if ledger.copies.iter().all(|copy| copy.part != part) {
                continue;
            }
            for (leader, shard) in self.view().leaders(part).into_iter().zip(0..) {
                let Some(server) = leader.and_then(|leader| self.simulation.world.process(leader).as_mysql())
                else {
                    continue;
                };
                let unread = server.entries_after(journal.positions.get(&shard).copied().unwrap_or(0));
                for (key, cell) in unread.flat_map(|entry| entry.writes()) {
                    if ledger.is_owed(part, cell.content.value) {
                        ledger.captured(part, key, cell.content.value, self.simulation.world.now());
                    }
                }
            }
        }
    }

    /// The identities of all writes that some node has for somebody else, in ascending order; none while a node is away that may have more.
    fn on_their_way(&self) -> Option<Vec<u64>> {
        let mut writes = Vec::new();
        for log in logs(self.view()) {
            for (partition, broker) in partitions_of(self.view(), log) {
                let (done, entries) = (broker?.done_offset(partition), broker?.replica(partition)?.entries());
                for entry in entries.range(entries.number_of(done), entries.end()) {
                    writes.extend(entry.stored.batch.events.iter().map(|event| event.value));
                }
            }
        }
        for node in self.simulation.world.node_ids() {
            let journal = self.simulation.world.body(node).disk().image().journal();
            match self.simulation.world.process(node) {
                Role::Queue(_) => writes.extend(self.messages_of(node).iter().map(|(_, event)| event.value)),
                Role::Index(index) => writes
                    .extend(index.unrefreshed().chain(journal.messages.values()).map(|write| write.value)),
                Role::Service(service) => writes.extend(service.side_calls().map(|call| call.value)),
                Role::ThirdParty(provider) => writes.extend(provider.calls().map(|call| call.value)),
                Role::Consumer(consumer) => writes.extend(consumer.events().map(|event| event.value)),
                _ => {}
            }
            if self.blueprint().directory.seats[node.index()].post == Post::Connector {
                // A connector that crashes now goes on from what it has saved.
                for (leader, shard) in self.view().leaders(self.view().part_of(node)).into_iter().zip(0..) {
                    let server = self
                        .simulation
                        .world
                        .process(leader.filter(|leader| self.view().could_answer(*leader))?)
                        .as_mysql()?;
                    let unread = server.entries_after(journal.positions.get(&shard).copied().unwrap_or(0));
                    writes
                        .extend(unread.flat_map(|entry| entry.writes()).map(|(_, cell)| cell.content.value));
                }
            }
        }
        Some(ascending(writes.into_iter().map(|write| write & !DERIVED)))
    }
}
