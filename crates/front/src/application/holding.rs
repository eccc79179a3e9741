//! The writes that a service holds: those of its requests in flight.

use super::Application;
use faultline_workload::holding::{Custody, Holder, Medium, Visit, visit_writes};
use faultline_workload::steps::Steps;

impl Holder for Application {
    type Disk = ();

    fn pending(&self, _medium: Medium<()>, visit: Visit) {
        let tasks = self.tasks.iter().map(|(_, task)| &task.request);
        let batched = self.batches.values().flat_map(Steps::writes);
        let admitted = self.backlog.waiting.iter().chain(self.gate.iter().flat_map(|gate| gate.queued()));
        let arrivals = admitted.chain(self.consulting()).map(|(_, request, _)| request);
        visit_writes(
            tasks.chain(batched).chain(arrivals).chain(self.side_calls()),
            Custody::InTransit,
            visit,
        );
        self.publishers.pending(visit);
    }
}
