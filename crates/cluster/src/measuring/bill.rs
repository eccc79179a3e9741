//! The cost of a cluster, role by role, from the usage of its nodes.

use super::baseline::Baseline;
use super::meter::Meter;
use crate::building::view::ClusterView;
use faultline_describe::status::Usage;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_measure::cost::{Cost, ObjectRequests, PaidUse, RoleCost, RoleUse};
use faultline_measure::effort::Part;
use faultline_measure::recorder::Recorder;
use faultline_scenario::names::{CLIENT, NodeSlot, WORKER};

#[derive(Clone, Copy)]
pub(crate) struct Bill<'a> {
    pub view: ClusterView<'a>,
    pub recorder: &'a Recorder,
    pub meter: &'a Meter,
    pub baseline: Option<&'a Baseline>,
}

impl Bill<'_> {
    /// Returns the index of a node's role in the cluster's price list.
    pub(super) fn role_of(&self, node: NodeId) -> usize {
        let blueprint = self.view.blueprint;
        let role = blueprint.directory.seats[node.index()].role();
        blueprint.tariff.place_of(role).expect("the tariff has the role of every node")
    }

    /// Returns the total numbers of PUT and GET requests to all object stores.
    fn object_requests(&self) -> ObjectRequests {
        let mut sum = ObjectRequests::default();
        for (_, node) in self.view.nodes() {
            if let Usage::Objects { puts, gets } = node.usage(self.view.now()) {
                (sum.puts, sum.gets) = (sum.puts + puts, sum.gets + gets);
            }
        }
        sum
    }

    /// Returns the bytes stored in backups and object stores.
    pub fn backup_bytes(&self) -> u64 {
        self.view.world.node_ids().map(|node| self.view.node(node).billed_bytes()).sum()
    }

    /// Returns the design's cost at its stated load, measured before the first fault if possible.
    pub fn cost(&self, now: SimTime) -> Cost {
        self.baseline.map_or_else(|| self.cost_of_run(now), |baseline| baseline.cost)
    }

    fn cost_of_run(&self, now: SimTime) -> Cost {
        self.view.blueprint.tariff.since_start(
            now,
            self.paid_use(now),
            self.backup_bytes(),
            self.recorder.counts.ok,
        )
    }

    /// Returns the run's cost above the fault-free baseline, in USD. The result is negative if faults
    /// prevented billable work.
    pub fn added_by_faults(&self, now: SimTime) -> f64 {
        (self.cost_of_run(now).usd_per_hour - self.cost(now).usd_per_hour) * now.0 as f64 / 3.6e12
    }

    /// Returns the [`cost`](Self::cost) at the stated load, broken down by role.
    pub fn split(&self, now: SimTime) -> Vec<RoleCost> {
        if let Some(baseline) = self.baseline {
            return baseline.split.clone();
        }
        let tariff = &self.view.blueprint.tariff;
        let mut used = vec![RoleUse::default(); tariff.roles().len()];
        for node in self.view.world.node_ids() {
            let traffic = self.view.world.network().traffic_of(node);
            let place = &mut used[self.role_of(node)];
            place.traffic.cross_zone += traffic.cross_zone;
            place.traffic.cross_region_out += traffic.cross_region_out;
            place.metered.add(&self.meter.metered(self.view, node, now));
            place.backup_bytes += self.view.node(node).billed_bytes();
            if let Usage::Objects { puts, gets } = self.view.node(node).usage(now) {
                place.requests.puts += puts;
                place.requests.gets += gets;
            }
        }
        if let Some(workers) = tariff.place_of(WORKER) {
            used[workers].off = self.off_time(now);
        }
        tariff.split(now.0, &used)
    }

    /// Returns the processes of each role, for the estimate of operational effort. A node without a billed
    /// machine, other than a client, counts as vendor-run unless the price sheet describes owned hardware.
    pub fn parts(&self) -> Vec<Part> {
        let blueprint = self.view.blueprint;
        let is_rented = blueprint.prices.ownership.is_none();
        let run_by_vendor = |slot: NodeSlot| match blueprint.machine(slot) {
            Some(machine) => blueprint.prices.is_run_by_vendor(&machine.machine_type),
            None => is_rented && slot.role() != CLIENT,
        };
        let mut parts: Vec<Part> =
            blueprint.tariff.roles().iter().map(|cost| Part::none_of(cost.role)).collect();
        for slot in &blueprint.directory.seats {
            if let Some(part) = parts.iter_mut().find(|part| part.role == slot.role()) {
                part.processes += 1;
                part.run_by_vendor += u32::from(run_by_vendor(*slot));
            }
        }
        parts
    }

    /// Returns the billable usage since the start of the run.
    pub fn paid_use(&self, now: SimTime) -> PaidUse {
        let mut used =
            PaidUse::of(self.view.world.network().traffic(), self.off_time(now), self.object_requests());
        used.metered_usd =
            self.view.world.node_ids().map(|node| self.meter.metered(self.view, node, now).total()).sum();
        used
    }

    /// The total time for which the workers of a counting service were switched off.
    pub fn off_time(&self, now: SimTime) -> SimDuration {
        let audited =
            self.recorder.service.as_ref().map_or(SimDuration::ZERO, |service| service.off_time.until(now));
        audited + self.recorder.further_off_time.until(now)
    }
}
