//! Implements `Describe` for the client. It lives here because `workload` cannot depend on this crate.

use crate::Describe;
use crate::fact::{Count, Fact};
use crate::faults::{Fault, Faults};
use crate::status::{ClientStatus, Gauges, Need, Profile, Time};
use faultline_engine::NodeId;
use faultline_workload::client::Client;
use faultline_workload::client_event::Completed;
use faultline_workload::operation::OperationId;

impl Describe for Client {
    fn profile(&self) -> Profile {
        Profile { need: Need::Never, is_client: true, is_unlimited: true, ..Profile::default() }
    }

    fn facts(&self, _time: Time) -> Vec<Fact> {
        let load = (self.load_factor() != 1.0).then(|| Fact::LoadFactor(self.load_factor()));
        [Count::InFlight.is(self.in_flight())].into_iter().chain(load).collect()
    }

    fn awaited(&self, _own: NodeId) -> Vec<NodeId> {
        self.awaited().collect()
    }

    fn has_unfinished_work(&self) -> bool {
        self.is_waiting()
    }

    fn gauges(&self) -> Gauges {
        Gauges { in_flight: Some(self.in_flight()), ..Gauges::default() }
    }

    fn client(&self) -> Option<ClientStatus<'_>> {
        Some(ClientStatus {
            endpoints: self.endpoints(),
            next_id: self.next_id(),
            is_in_transaction: self.is_in_transaction(),
        })
    }

    fn open_operations(&self) -> Vec<Completed> {
        self.open_operations().collect()
    }

    fn awaits(&self, operation: OperationId) -> bool {
        self.awaits(operation)
    }
}

impl Faults for Client {
    const FAULTS: &[Fault] = &[Fault::Traffic];
}
