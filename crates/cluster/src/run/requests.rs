//! The figures of a run's named requests and of its tables.

use super::ClusterRun;
use crate::building::tables::{database_gb, stored_gb};
use crate::script::{Runner, StatementResult};
use faultline_engine::SimTime;
use faultline_measure::named_requests::RequestTally;
use faultline_rows::database::Database;
use faultline_tables::catalog::Catalog;

impl ClusterRun {
    pub fn catalog(&self) -> Option<&Catalog> {
        self.blueprint().traffic.keys.catalog()
    }

    /// Returns the design's database, if its tables keep rows.
    pub fn database(&self) -> Option<&dyn Database> {
        self.blueprint().traffic.keys.database()
    }

    /// Returns what a script's `sql` step has returned or written, or the error with which the server has refused it.
    pub fn statement_result(&self, runner: &Runner, step: usize) -> Option<StatementResult> {
        let Some(history) = &self.simulation.watcher.sql else { return runner.planned_result(step) };
        let done = runner.results()[step].answer.as_ref()?.done;
        let last = history.results.as_ref()?.get(&done.id)?;
        (done.outcome.is_ok() || last.result.is_err()).then(|| StatementResult::of_answer(last))
    }

    /// Returns whether so many rows were read and written that the checkers have left some writes out.
    pub fn has_unfollowed_rows(&self) -> bool {
        self.simulation.watcher.sql.as_ref().is_some_and(|sql| sql.has_unfollowed_rows)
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
        tables.map(|table| stored_gb(&self.blueprint().design, table)).sum::<f64>()
            + database_gb(&self.blueprint().design, &self.blueprint().traffic)
    }
}
