//! What a cluster costs, role by role, from what its nodes did.

use super::blueprint::Blueprint;
use super::role::Role;
use super::run::ClusterRun;
use faultline_engine::{NodeId, SimTime};
use faultline_measure::cost::{ObjectRequests, RoleCost, RoleUse};
use faultline_measure::effort::{Incident, Incidents, Part};

use faultline_scenario::names::{CLIENT, Seat, WORKER};
use faultline_service::object_store::ObjectStore;

impl ClusterRun {
    /// The place of each node's role among those of the tariff.
    pub(super) fn role_of(&self, node: NodeId) -> usize {
        let blueprint = self.blueprint();
        let role = blueprint.directory.seats[node.index()].role();
        blueprint.tariff.place_of(role).expect("the tariff has the role of every node")
    }

    /// Bytes that a store keeps which is paid by them.
    fn stored_bytes_of(&self, node: NodeId) -> u64 {
        match self.world().process(node) {
            Role::BackupStore(store) => store.bytes(),
            Role::ObjectStore(store) => store.stored_bytes(),
            _ => 0,
        }
    }

    /// What was asked of the object stores that keep rows.
    pub(super) fn object_requests(&self) -> ObjectRequests {
        let stores = self.world().node_ids().filter_map(|node| self.world().process(node).as_object_store());
        stores.map(ObjectStore::puts_and_gets).fold(ObjectRequests::default(), |sum, (puts, gets)| {
            ObjectRequests { puts: sum.puts + puts, gets: sum.gets + gets }
        })
    }

    /// Bytes of all backups, and of all that an object store keeps.
    pub fn backup_bytes(&self) -> u64 {
        self.world().node_ids().map(|node| self.stored_bytes_of(node)).sum()
    }

    /// What each role costs, of the whole run until now.
    pub fn split(&self, now: SimTime) -> Vec<RoleCost> {
        let tariff = &self.blueprint().tariff;
        let mut used = vec![RoleUse::default(); tariff.roles().len()];
        for node in self.world().node_ids() {
            let traffic = self.world().network().traffic_of(node);
            let place = &mut used[self.role_of(node)];
            place.traffic.cross_zone += traffic.cross_zone;
            place.traffic.cross_region_out += traffic.cross_region_out;
            place.metered.add(&self.metered(node, now));
            place.backup_bytes += self.stored_bytes_of(node);
            if let Some(store) = self.world().process(node).as_object_store() {
                let (puts, gets) = store.puts_and_gets();
                place.requests.puts += puts;
                place.requests.gets += gets;
            }
        }
        if let Some(workers) = tariff.place_of(WORKER) {
            used[workers].off = self.off_time(now);
        }
        tariff.split(now.0, &used)
    }

    /// The processes of each role. What has no machine that is paid for, and is no client, is a vendor's service
    /// unless everything is one's own.
    pub fn parts(&self) -> Vec<Part> {
        let blueprint = self.blueprint();
        let is_rented = blueprint.prices.ownership.is_none();
        let run_by_vendor = |seat: Seat| match blueprint.machine(seat) {
            Some(machine) => blueprint.prices.is_run_by_vendor(&machine.machine_type),
            None => is_rented && seat.role() != CLIENT,
        };
        let mut parts: Vec<Part> =
            blueprint.tariff.roles().iter().map(|cost| Part::none_of(cost.role)).collect();
        for seat in &blueprint.directory.seats {
            if let Some(part) = parts.iter_mut().find(|part| part.role == seat.role()) {
                part.processes += 1;
                part.run_by_vendor += u32::from(run_by_vendor(*seat));
            }
        }
        parts
    }

    /// What needed somebody's hands, as far as the nodes reported it.
    pub fn incidents(&self) -> Incidents {
        let mut incidents = self.reported_incidents();
        // A ring reports no lost writes: they are looked for. So are those that are taken before their store has them, which are
        // counted when they are found.
        let Blueprint { records, design, .. } = self.blueprint();
        let lost = self.lost_acknowledged_writes() - self.losses.found_behind;
        if records.has_rings(design) && lost > 0 {
            incidents.count(Incident::LostWrites, 1);
        }
        let compared = self.recorder().service.as_ref().map(|service| service.compared);
        if compared.is_some_and(|compared| compared.overdue + compared.excess > 0) {
            incidents.count(Incident::CountsWrong, 1);
        }
        incidents
    }
}
