//! What a service has in its log, has counted, and stores: looked at from outside, as none of its nodes could.

use super::losses::left_of;
use super::role::Role;
use super::run::ClusterRun;
use faultline_check::views::Compared;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_event_log::broker::BrokerRole;
use faultline_ring::row::Row;
use faultline_service::object_store::ObjectStore;
use faultline_service::settings::Trigger;
use faultline_service::view::DEVICES;
use faultline_service::worker::counting::raw_views;
use faultline_workload::operation::KeyId;
use faultline_workload::tally::Tally;

/// How often it is looked at what a service has counted.
const COMPARE_EVERY: SimDuration = SimDuration::from_ms(1_000);

/// A view that is not counted so long after its window has ended is overdue; where workers work in jobs, one job later.
const OVERDUE_AFTER: SimDuration = SimDuration::from_ms(10_000);

/// What the database of a service stores.
#[derive(Clone, Debug, Default)]
pub struct StoredOfService {
    /// Of all rows, each once.
    pub database_bytes: u64,
    /// Views by kind of device, wherever they are; none where only counts are stored.
    pub by_device: Option<Vec<u64>>,
}

/// A partition of the log of a service.
#[derive(Clone, Copy, Debug)]
pub struct PartitionNow {
    pub leader: Option<NodeId>,
    pub worker: Option<NodeId>,
    /// Offset up to which it is written for good, and up to which it is counted.
    pub end: u64,
    pub counted: u64,
    /// Offset that whoever takes it over goes on from.
    pub put_aside: u64,
}

impl ClusterRun {
    /// Now and then: what the database has of the views that were taken.
    pub(super) fn compare_views(&mut self) {
        let now = self.world.now();
        if now.since(self.views_compared) >= COMPARE_EVERY {
            self.views_compared = now;
            if let Some(compared) = self.compared_views()
                && let Some(service) = &mut self.watcher.recorder.service
            {
                service.compared = compared;
            }
        }
    }

    /// What the database has of the views that were taken, looked at now; none without a service.
    pub fn compared_views(&self) -> Option<Compared> {
        let service = self.watcher.blueprint.service.as_ref()?;
        let views = &self.watcher.recorder.service.as_ref()?.views;
        let (tables, sizes) = (&service.tables, &service.tables.sizes);
        let rows = self.counting_rows();
        let value = |key: KeyId| rows(key).0;
        let store = self.object_store();
        let cold = |key: KeyId| store.map_or(0, |store| store.cold(key).count());
        let between_jobs = match service.processing.trigger {
            Trigger::Stream => SimDuration::ZERO,
            Trigger::Every(every) => every,
        };
        let now = self.world.now();
        let due = SimTime(now.0.saturating_sub((OVERDUE_AFTER + between_jobs).0));
        Some(views.compare(now, due, |video, window| {
            if sizes.raw_slots > 0 {
                let slot = |slot: u32| raw_views(value(tables.raw(video, window, slot)), None);
                let own = sizes.own_raw_slots();
                let first: u64 = (0..own).map(slot).take_while(|views| *views > 0).sum();
                first + (own..sizes.raw_slots).map(slot).sum::<u64>()
            } else {
                let rows = (0..sizes.sub_counts).map(|sub| tables.count(video, window, sub));
                let count = |key: KeyId| match Tally(value(key)) {
                    tally if tally.is_archived() => tally.count() + cold(key),
                    tally => tally.count(),
                };
                rows.map(count).sum()
            }
        }))
    }

    fn object_store(&self) -> Option<&ObjectStore> {
        self.world.node_ids().find_map(|node| match self.world.process(node) {
            Role::ObjectStore(store) => Some(store.as_ref()),
            _ => None,
        })
    }

    /// What the database of a service has in a row, and its bytes: that of the primary, or of all replicas merged.
    fn counting_rows(&self) -> impl Fn(KeyId) -> (u64, u32) + '_ {
        let members = self.ring_members();
        let leaders = self.leaders();
        let map = self.map();
        move |key| {
            if members.is_empty() {
                let Some(map) = map else { return (0, 0) };
                let Some(service) = &self.watcher.blueprint.service else { return (0, 0) };
                let shard = map.shard_of(map.sharding.point(service.tables.keys(), key));
                let server = leaders[shard].and_then(|node| self.world.process(node).as_mysql());
                return server.map_or((0, 0), |server| {
                    let row = server.row(key);
                    (row.content.value, row.bytes)
                });
            }
            let left = left_of(&self.world, &members, key);
            let value = match &left {
                Row::Counter(counter) => Tally::new(0, counter.value().max(0) as u64, 0).0,
                row => row.shown().content.value,
            };
            (value, left.bytes())
        }
    }

    /// What the database of a service stores.
    pub fn stored_of_service(&self) -> StoredOfService {
        let Some(service) = &self.watcher.blueprint.service else { return StoredOfService::default() };
        let tables = &service.tables;
        let rows = self.counting_rows();
        let is_raw = tables.sizes.raw_slots > 0;
        let mut stored =
            StoredOfService { by_device: is_raw.then(|| vec![0; DEVICES]), ..Default::default() };
        for key in 0..tables.keys().len() as KeyId {
            let (value, bytes) = rows(key);
            if value > 0 {
                stored.database_bytes += u64::from(bytes);
            }
            if let Some(by_device) = stored.by_device.as_mut().filter(|_| tables.is_raw(key)) {
                for (device, sum) in by_device.iter_mut().enumerate() {
                    *sum += raw_views(value, Some(device as u8));
                }
            }
        }
        stored.by_device = stored.by_device.or_else(|| self.object_store()?.views_by_device());
        stored
    }

    /// For how long workers of a service were switched off, all together.
    pub fn off_time(&self, now: SimTime) -> SimDuration {
        let service = self.watcher.recorder.service.as_ref();
        service.map_or(SimDuration::ZERO, |service| service.off_time.until(now))
    }

    /// Views in the log that no worker has counted yet.
    pub fn log_lag(&self) -> u64 {
        self.partitions().iter().map(|partition| partition.end.saturating_sub(partition.counted)).sum()
    }

    /// The partitions of the log of a service, as its brokers and workers have them.
    pub fn partitions(&self) -> Vec<PartitionNow> {
        let Some(service) = &self.watcher.blueprint.service else { return Vec::new() };
        let empty = PartitionNow { leader: None, worker: None, end: 0, counted: 0, put_aside: 0 };
        let mut partitions = vec![empty; usize::from(service.log.partitions)];
        for node in self.world.node_ids().filter(|node| !self.world.body(*node).is_down()) {
            if let Some(broker) = self.world.process(node).as_broker() {
                for (number, partition) in (0..).zip(&mut partitions) {
                    partition.end = partition.end.max(broker.committed_offset(number));
                    if broker.role(number) == BrokerRole::Leader {
                        partition.leader = Some(node);
                    }
                }
            }
            if let Some(worker) = self.world.process(node).as_worker() {
                for (number, next, _) in worker.partitions() {
                    if let Some(partition) = partitions.get_mut(usize::from(number)) {
                        (partition.worker, partition.counted) = (Some(node), partition.counted.max(next));
                    }
                }
            }
        }
        let store = self.object_store();
        for (number, partition) in (0..).zip(&mut partitions) {
            partition.put_aside = store.map_or(0, |store| store.checkpointed(number));
            if partition.worker.is_none() {
                partition.counted = partition.put_aside;
            }
        }
        partitions
    }
}
