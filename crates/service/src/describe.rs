//! Describes the roles of the counting service to observers.

use crate::collector::Collector;
use crate::object_store::ObjectStore;
use crate::reader::Reader;
use crate::worker::Worker;
use crate::worker::scaling::ScalingState;
use faultline_describe::Describe;
use faultline_describe::activity::Activity;
use faultline_describe::fact::{Count, Fact, hit_share};
use faultline_describe::faults::Faults;
use faultline_describe::status::{Gauges, Need, Profile, Time, Usage, ViewArchive, Work, WorkKind};
use faultline_describe::trace::Waiting;
use faultline_engine::{NodeId, SimTime};
use faultline_workload::operation::{KeyId, OperationId};

impl Describe for Collector {
    fn activity(&self, _time: Time) -> Option<Activity> {
        let views = self.held_views();
        (views > 0).then_some(Activity::BufferingViews { views })
    }

    fn facts(&self, _time: Time) -> Vec<Fact> {
        vec![Count::HeldViews.is(self.held_views())]
    }

    fn awaited(&self, _own: NodeId) -> Vec<NodeId> {
        self.awaited().collect()
    }

    fn visit_waiting(&self, visit: &mut dyn FnMut(OperationId, Waiting)) {
        self.producer().visit_waiting(visit);
    }
}

impl Describe for Worker {
    fn profile(&self) -> Profile {
        Profile { need: Need::Never, ..Profile::default() }
    }

    fn activity(&self, _time: Time) -> Option<Activity> {
        let (memory, disk) = self.waiting_rows();
        Some(match self.standing() {
            ScalingState::StandsBy => Activity::StandingBy,
            ScalingState::Leaves => Activity::ReleasingPartitions,
            ScalingState::Runs if !self.is_working() => Activity::Idle,
            ScalingState::Runs if self.is_stuck() => Activity::Stuck,
            ScalingState::Runs if self.holds_back() => Activity::Backpressure { rows: memory + disk },
            ScalingState::Runs if disk > 0 => Activity::Spilling { rows: disk },
            ScalingState::Runs if self.is_in_trouble() => Activity::CannotWriteRows { rows: memory },
            ScalingState::Runs if self.partitions().next().is_none() => Activity::WithoutPartition,
            ScalingState::Runs if self.open_rows() > 0 => Activity::Counting { counts: self.open_rows() },
            ScalingState::Runs => return None,
        })
    }

    fn facts(&self, _time: Time) -> Vec<Fact> {
        let (memory, disk) = self.waiting_rows();
        let partitions =
            self.partitions().map(|(partition, next, end)| Fact::Consuming { partition, next, end });
        partitions
            .chain([
                Fact::ViewsCounted(self.counted()),
                Count::OpenRows.is(self.open_rows()),
                Fact::RowsToWrite { memory, disk },
                Fact::ViewsSinceCheckpoint(self.since_checkpoint()),
            ])
            .collect()
    }

    fn gauges(&self) -> Gauges {
        let (memory, disk) = self.waiting_rows();
        Gauges {
            assigned_partitions: Some(self.partitions().count()),
            own_queue: Some((memory + disk, self.room_for_rows())),
            ..Gauges::default()
        }
    }

    fn work(&self) -> Work<'_> {
        Work { keys: Some(&self.videos_counted), kind: WorkKind::Partitions(Some(&self.partitions_worked)) }
    }

    fn offsets(&self) -> Vec<(u16, u64)> {
        self.partitions().map(|(partition, next, _)| (partition, next)).collect()
    }

    fn checkpoint_share(&self, now: SimTime) -> Option<f64> {
        self.checkpoint_share(now)
    }
}

impl Describe for Reader {
    fn activity(&self, _time: Time) -> Option<Activity> {
        let rows = self.rows_to_rename();
        (rows > 0).then_some(Activity::Renaming { rows })
    }

    fn facts(&self, _time: Time) -> Vec<Fact> {
        let (hits, misses) = self.hits_and_misses();
        vec![Fact::HitShare(hit_share(hits, misses))]
    }

    fn awaited(&self, _own: NodeId) -> Vec<NodeId> {
        self.awaited().collect()
    }
}

impl Describe for ObjectStore {
    fn profile(&self) -> Profile {
        Profile { is_unlimited: true, ..Profile::default() }
    }

    fn facts(&self, _time: Time) -> Vec<Fact> {
        vec![Fact::ViewsStored { bytes: self.stored_bytes() }]
    }

    fn usage(&self, _now: SimTime) -> Usage {
        let (puts, gets) = self.puts_and_gets();
        Usage::Objects { puts, gets }
    }

    fn billed_bytes(&self) -> u64 {
        self.stored_bytes()
    }

    fn archive(&self) -> Option<&dyn ViewArchive> {
        Some(self)
    }
}

impl ViewArchive for ObjectStore {
    fn cold_views(&self, key: KeyId) -> u64 {
        self.cold(key).count()
    }

    fn views_by_device(&self) -> Option<Vec<u64>> {
        self.views_by_device()
    }

    fn checkpoint(&self, partition: u16) -> u64 {
        self.checkpointed(partition)
    }
}

impl Faults for Collector {}

impl Faults for Reader {}

impl Faults for ObjectStore {}
