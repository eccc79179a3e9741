//! Replication at the source: serves the log from a position on, or a copy of everything.

use super::MySql;
use crate::binlog::{Entry, Position, is_prefix};
use crate::event::{SqlHost, SqlTimer};
use crate::message::SqlMessage;
use crate::tables::Tables;
use faultline_engine::order::ascending;
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
use std::rc::Rc;

/// Transactions in one batch of catching up, and batches sent for one pull.
pub(super) const BATCH_ENTRIES: u64 = 256;
pub(super) const BATCHES_PER_PULL: u64 = 16;
/// A pull that repeats another within this time was sent before the answer to that one could arrive.
const REPEATED_WITHIN: SimDuration = SimDuration::from_ms(100);

/// A replica that follows this source.
#[derive(Clone)]
pub(super) struct Subscriber {
    node: NodeId,
    /// The last transaction that was sent to it.
    sent: u64,
    /// The last one that it said is on its disk.
    acknowledged: u64,
    /// The copy it is taking.
    snapshot: Option<Tables>,
    /// Its last pull of more than a batch, and when that was answered.
    long_pull: Option<(Position, SimTime)>,
    /// When the answer to its last pull has left, if it had to wait for the wire.
    sending_until: Option<SimTime>,
}

impl Subscriber {
    pub fn node(&self) -> NodeId {
        self.node
    }
}

impl MySql {
    /// For each commit or read that waits for confirmations, the servers that have not confirmed it.
    pub fn awaited(&self, own: NodeId) -> impl Iterator<Item = NodeId> + '_ {
        let waits = self.settings.confirmations() > 0 && !self.pipeline.degraded;
        let (first, commits) = (self.executed.sequence + 1, if waits { self.uncommitted() } else { 0 });
        let has_confirmed = move |place: usize, node: NodeId| match self.raft() {
            Some(raft) => raft.match_index(place) >= first,
            None => self
                .subscribers
                .iter()
                .any(|subscriber| subscriber.node == node && subscriber.acknowledged >= first),
        };
        let reads = self.unconfirmed().count();
        let others = self.servers().iter().copied().enumerate().filter(move |(_, node)| *node != own);
        others.flat_map(move |(place, node)| {
            std::iter::repeat_n(node, reads + if has_confirmed(place, node) { 0 } else { commits })
        })
    }

    /// Writes that wait for the lock of a row.
    pub fn lock_waiters(&self) -> usize {
        self.lock_waiters.len() + self.waiting_requests().count()
    }

    pub fn on_pull<P: SqlHost>(&mut self, replica: NodeId, position: Position, ctx: &mut Context<P>) {
        if !self.is_primary() || self.is_recovering() {
            return;
        }
        let at =
            self.subscribers.iter().position(|subscriber| subscriber.node == replica).unwrap_or_else(|| {
                let subscriber = Subscriber {
                    node: replica,
                    sent: 0,
                    acknowledged: 0,
                    snapshot: None,
                    long_pull: None,
                    sending_until: None,
                };
                self.subscribers.push(subscriber);
                self.subscribers.len() - 1
            });
        let end = self.pipeline.shippable(self.settings.storage.binlog_sync, self.logged_to());
        let in_log = position.sequence + 1 >= self.log.first();
        if !is_prefix(position, &self.epochs, end) || !in_log {
            self.subscribers[at].snapshot = Some(self.tables.clone());
            self.subscribers[at].acknowledged = 0;
            let offer = SqlMessage::SnapshotOffer {
                position: self.executed,
                taken: ctx.local_time(),
                epochs: self.epochs.as_slice().into(),
                outline: self.tables.outline(),
            };
            ctx.send(replica, offer);
            return;
        }
        self.subscribers[at].snapshot = None;
        // On a thin wire a replica hears nothing for as long as a batch takes, and asks again for what is on its way.
        let Subscriber { sent, sending_until, .. } = self.subscribers[at];
        if position.sequence < sent
            && sending_until.is_some_and(|until| ctx.monotonic() < until + REPEATED_WITHIN)
        {
            return;
        }
        // Heartbeats and pulls that a cut or a pause has held back come all at once.
        if end > position.sequence + BATCH_ENTRIES {
            let (now, last) = (ctx.monotonic(), &mut self.subscribers[at].long_pull);
            if last.is_some_and(|(from, then)| from == position && now.since(then) < REPEATED_WITHIN) {
                return;
            }
            *last = Some((position, now));
        }
        let mut sent = position.sequence;
        for _ in 0..BATCHES_PER_PULL {
            let upto = end.min(sent + BATCH_ENTRIES);
            let entries = self.logged_between(sent + 1, upto);
            sent = upto;
            ctx.send(replica, SqlMessage::Batch { epoch: self.epoch, entries, source_sequence: end });
            if sent == end {
                break;
            }
        }
        self.subscribers[at].sent = sent;
        self.subscribers[at].sending_until = ctx.sending_until(replica);
    }

    /// Transactions from one to another, as far as the log has them.
    pub(super) fn logged_between(&self, first: u64, last: u64) -> Rc<[Entry]> {
        (first..=last).filter_map(|sequence| self.log.get(sequence).cloned()).collect()
    }

    /// Where no commit waits for a replica, the answer leaves first, and the transaction a moment later.
    pub(super) fn wake_dump_thread<P: SqlHost>(&mut self, upto: u64, ctx: &mut Context<P>) {
        if self.subscribers.is_empty() || self.settings.binlog_send == SimDuration::ZERO {
            self.dump(upto, ctx);
        } else if upto > self.pipeline.dump_woken {
            ctx.set_timer(self.settings.binlog_send, SqlTimer::Dump { upto });
        }
        self.pipeline.dump_woken = upto;
    }

    /// Sends everything up to a transaction to those who have all before it; others pull.
    pub(super) fn dump<P: SqlHost>(&mut self, upto: u64, ctx: &mut Context<P>) {
        if !self.is_primary() {
            return;
        }
        // It may have been woken in an earlier term as primary.
        let upto = upto.min(self.pipeline.shippable(self.settings.storage.binlog_sync, self.logged_to()));
        self.pipeline.dumped = self.pipeline.dumped.max(upto);
        for at in 0..self.subscribers.len() {
            let subscriber = &mut self.subscribers[at];
            if subscriber.snapshot.is_some() || subscriber.sent >= upto {
                continue;
            }
            let (node, first) = (subscriber.node, subscriber.sent + 1);
            // One that is far behind has been sent as much as it can take, and pulls the rest.
            if upto - first >= BATCH_ENTRIES {
                continue;
            }
            subscriber.sent = upto;
            let epoch = self.epoch;
            let message = if first == upto {
                let Some(entry) = self.log.get(upto).cloned() else { continue };
                SqlMessage::Replicate { epoch, entry, source_sequence: upto }
            } else {
                let entries = self.logged_between(first, upto);
                SqlMessage::Batch { epoch, entries, source_sequence: upto }
            };
            ctx.send(node, message);
        }
    }

    pub(super) fn tell_subscribers<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        if !self.is_primary() {
            return;
        }
        let (epoch, sequence) = (self.epoch, self.pipeline.dumped);
        // A replica that has all that was sent is as old as the first commit that was not.
        let unsent = self.log.get(sequence + 1).filter(|_| sequence < self.pipeline.dump_woken);
        let local_time = unsent.map_or(ctx.local_time(), |entry| entry.committed_at);
        for subscriber in &self.subscribers {
            ctx.send(subscriber.node, SqlMessage::SourceAlive { epoch, sequence, local_time });
        }
    }

    /// How far so many replicas are at least, by what they have on disk.
    pub(super) fn acknowledged_by(&self, replicas: usize) -> u64 {
        if replicas == 0 {
            return u64::MAX;
        }
        let each = ascending(self.subscribers.iter().map(|subscriber| subscriber.acknowledged));
        each.len().checked_sub(replicas).map_or(0, |at| each[at])
    }

    pub fn on_acknowledge<P: SqlHost>(
        &mut self,
        replica: NodeId,
        epoch: u32,
        sequence: u64,
        ctx: &mut Context<P>,
    ) {
        if !self.is_primary_of(epoch) {
            return;
        }
        let subscriber = self.subscribers.iter_mut().find(|subscriber| subscriber.node == replica);
        if let Some(subscriber) = subscriber.filter(|subscriber| subscriber.snapshot.is_none()) {
            subscriber.acknowledged = subscriber.acknowledged.max(sequence.min(subscriber.sent));
            self.acknowledgement_came(ctx);
        }
    }

    pub fn on_snapshot_pull<P: SqlHost>(&mut self, replica: NodeId, page: u32, ctx: &mut Context<P>) {
        let is_backup = self.settings.backup_store == Some(replica);
        let copied = if is_backup {
            self.backup.as_ref()
        } else {
            let subscriber = self.subscribers.iter().find(|subscriber| subscriber.node == replica);
            subscriber.filter(|_| self.is_primary()).and_then(|subscriber| subscriber.snapshot.as_ref())
        };
        if let Some(rows) = copied.and_then(|tables| tables.page(page as usize)) {
            if is_backup
                && self.backup.as_ref().is_some_and(|tables| page as usize + 1 == tables.page_count())
            {
                self.backup = None;
            }
            ctx.send(replica, SqlMessage::SnapshotPage { page, rows });
        }
    }
}
