//! The acknowledged writes that wait in event logs and queues.

use crate::measuring::log_backlog::{brokers_up, done_of, logs, partitions_of};
use crate::message::Image;
use crate::run::ClusterRun;
use faultline_engine::NodeId;
use faultline_event_log::entries::Entry;
use faultline_event_log::settings::Log;
use faultline_front::settings::PublishAcks;
use faultline_scenario::design::Content;
use faultline_workload::operation::{KeyId, Request, Versioned};
use std::collections::BTreeMap;

/// Writes that are in event logs, and that no worker has done.
#[derive(Default)]
pub(super) struct Logged<'a> {
    /// By row: the last one.
    pub waiting: BTreeMap<KeyId, Versioned>,
    /// By row: the last acknowledged one that a broker has and does not know to be committed, as after a change of leader.
    pub uncommitted: BTreeMap<KeyId, Versioned>,
    /// Partitions without a leader, whose acknowledged writes may be only on a broker that is down.
    pub silent: Vec<(&'a Log, u16)>,
}

/// The writes of an entry from an offset on, with their rows.
fn writes_of(entry: &Entry, from: u64) -> impl Iterator<Item = (KeyId, Versioned)> + '_ {
    let events = entry.stored.batch.events.iter().zip(entry.stored.base..);
    let due = events.filter(move |(_, offset)| *offset >= from);
    due.map(|(event, offset)| (event.key, event.written_blindly(offset + 1)))
}

impl ClusterRun {
    pub(super) fn logged(&self) -> Logged<'_> {
        let mut logged = Logged::default();
        let is_acknowledged_early = self.blueprint().design.parts.iter().any(
            |part| matches!(&part.content, Content::Service(service) if service.acks == PublishAcks::Leader),
        );
        let design = &self.blueprint().design;
        for node in self.world().node_ids() {
            let Some(queue) = self.world().process(node).as_queue() else { continue };
            let taken = self.messages_of(node).into_iter().filter(|(_, event)| queue.takes(event.key));
            logged.waiting.extend(taken.map(|(number, event)| (event.key, event.written_blindly(number))));
        }
        for (log, workers) in logs(self.view()).filter_map(|log| Some((log, design.writers(log).next()?))) {
            for (partition, knows) in partitions_of(self.view(), log) {
                logged.silent.extend(self.waits_for_a_broker(log, partition));
                let Some(broker) = knows else { continue };
                let from = done_of(self.view(), workers, partition, broker);
                let committed = broker.committed_from(partition, from);
                logged.waiting.extend(committed.flat_map(|entry| writes_of(entry, from)));
                // What a leader has acknowledged alone waits for a worker as if it were committed.
                let kept = if is_acknowledged_early { &mut logged.waiting } else { &mut logged.uncommitted };
                let ends =
                    brokers_up(self.view(), log).flat_map(|holder| holder.uncommitted_entries(partition));
                let counts = |(key, content): &(KeyId, Versioned)| {
                    is_acknowledged_early || self.recorder().acknowledged().has(*key, content.value)
                };
                for (key, content) in ends.flat_map(|entry| writes_of(entry, from)).filter(counts) {
                    let last = kept.entry(key).or_insert(content);
                    if content.is_newer_than(last) {
                        *last = content;
                    }
                }
            }
        }
        logged
    }

    /// The partition with the settings of its log, if it has no leader and a broker that is down may bring some of it back.
    fn waits_for_a_broker(&self, log: usize, partition: u16) -> Option<(&Log, u16)> {
        let latest = brokers_up(self.view(), log).map(|broker| broker.term(partition)).max();
        let mut replicas = brokers_up(self.view(), log).filter_map(|broker| broker.replica(partition));
        if replicas.any(|replica| replica.leads() && Some(replica.term()) == latest) {
            return None;
        }
        self.view().nodes_of(log).find_map(|node| {
            let body = self.world().body(node);
            // A machine that runs also has what is not on its disk yet.
            let has_some = !body.is_machine_dead()
                || matches!(body.disk().image(), Image::Log(disk) if disk.partition(partition).is_some());
            let broker = self.world().process(node).as_broker().filter(|_| body.is_down() && has_some)?;
            Some((broker.settings(), partition))
        })
    }

    /// The messages of a queue with their numbers; of one that is down, those on its disk.
    pub(super) fn messages_of(&self, node: NodeId) -> Vec<(u64, Request)> {
        let body = self.world().body(node);
        match self.world().process(node).as_queue().filter(|_| !body.is_down()) {
            Some(queue) => queue.messages().map(|(number, event)| (number, *event)).collect(),
            None => body
                .disk()
                .image()
                .journal()
                .messages
                .iter()
                .map(|(number, event)| (*number, *event))
                .collect(),
        }
    }
}
