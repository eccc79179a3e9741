//! The figures of a run's named requests and of its tables.

use super::ClusterRun;
use crate::building::tables::stored_gb;
use faultline_engine::SimTime;
use faultline_measure::named_requests::RequestTally;
use faultline_tables::catalog::Catalog;

impl ClusterRun {
    pub fn catalog(&self) -> Option<&Catalog> {
        self.blueprint().traffic.keys.catalog()
    }

    /// Returns the finished requests of one name, by its index in the workload.
    pub fn request_tally(&self, request: usize) -> Option<&RequestTally> {
        self.simulation.watcher.requests.as_ref()?.tallies.get(request)
    }

    /// Returns how many index entries and copies have differed from their source for longer than users wait.
    /// Those that workers have yet to write are not counted.
    pub fn wrong_copies(&self) -> u64 {
        let before = SimTime(self.world().now().0.saturating_sub(self.request_timeout().0));
        self.simulation.watcher.wrong_copies(before)
    }

    /// Returns how many index entries and copies differ from their source now, however briefly.
    /// Those that workers have yet to write are not counted.
    pub fn outdated_copies(&self) -> u64 {
        self.simulation.watcher.wrong_copies(SimTime::MAX)
    }

    /// Returns the size of all tables and indexes on all nodes, in GB.
    pub fn tables_gb(&self) -> f64 {
        let tables = self.catalog().into_iter().flat_map(|catalog| &catalog.data.schema.tables);
        tables.map(|table| stored_gb(&self.blueprint().design, table)).sum()
    }
}
