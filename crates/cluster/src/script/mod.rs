//! Plays a script in one cluster, and watches a few rows message by message.
//!
//! A script uses the same nodes, protocols and checkers as generated traffic: it tells a client to send a request, begins a fault,
//! or takes a message off the network. The `runner` sends the steps. The `observer` goes through the run event by event, and keeps
//! a [`Moment`] whenever something happens to a watched row: which [`cargo`] travels, and each node's [`holdings`]. The `gate`
//! holds messages back. Following one write of a large run uses the observer without any steps.

pub mod cargo;
mod cast;
pub mod consensus;
mod final_rows;
mod gate;
pub mod holdings;
mod moment;
mod observer;
mod runner;
mod steps;

pub use cast::Cast;
pub(crate) use cast::with_keys_of;
pub use moment::{Answer, Happening, Lock, Moment, NodeState, Passage, Standing, UnderWay};
pub use runner::{Runner, StepResult};

use crate::message::Control;
use crate::run::ClusterRun;
use faultline_engine::{FaultId, FaultKind, NodeId, NodeSet};
use faultline_scenario::Scenario;
use faultline_workload::client_event::ClientControl;
use faultline_workload::operation::{KeyId, OperationId};

/// What is watched.
#[derive(Clone, Debug, Default)]
pub struct Focus {
    pub keys: Vec<KeyId>,
    /// Only these operations on them, and the values that they wrote; all if there is no list.
    pub operations: Option<Vec<OperationId>>,
    /// Whether the Raft of an event log is watched too.
    pub shows_raft: bool,
}

impl Focus {
    fn has_key(&self, key: KeyId) -> bool {
        self.keys.contains(&key)
    }

    fn has_operation(&self, id: OperationId) -> bool {
        self.operations.as_ref().is_none_or(|operations| operations.contains(&id))
    }
}

impl ClusterRun {
    /// Its script as far as it has been played, or what has been watched.
    pub fn runner(&self) -> Option<&Runner> {
        self.runner.as_deref()
    }

    /// Watches some rows from now on, unless it has a script.
    pub fn watch(&mut self, focus: Focus) {
        if self.runner.is_none() {
            self.runner = Some(Box::new(Runner::watching(focus, self)));
        }
    }

    /// Takes the script of a scenario that differs from its own in the steps alone, before the first of them is sent.
    pub fn replace_script(&mut self, scenario: &Scenario) {
        if let (Some(runner), Some(script)) = (&mut self.runner, &scenario.script) {
            runner.replace_script(scenario, script, &self.watcher.blueprint);
        }
    }

    /// False if there is no runner, or it is the one that acts.
    pub(crate) fn with_runner(&mut self, act: impl FnOnce(&mut Runner, &mut ClusterRun)) -> bool {
        let Some(mut runner) = self.runner.take() else { return false };
        act(&mut runner, self);
        self.runner = Some(runner);
        true
    }

    /// Tells a node something from outside.
    pub(crate) fn control(&mut self, node: NodeId, control: Control) {
        let ClusterRun { world, watcher, .. } = self;
        world.control(node, control, &mut |now, node, output| watcher.output(now, node, output));
    }

    /// Ends everything that keeps a cluster from settling: its script, held messages, faults and traffic.
    pub(crate) fn let_go(&mut self) {
        if let Some(mut runner) = self.runner.take() {
            runner.observer.gate.deliver_all(&mut self.world);
        }
        self.world.record_sends(false);
        let faults: Vec<FaultId> = self.world.active_faults().iter().map(|fault| fault.id).collect();
        for fault in faults {
            self.world.lift_fault(fault, &mut |_, _, _| {});
        }
        self.stop_traffic();
    }

    /// Clients send no more generated requests, also after a restart.
    fn stop_traffic(&mut self) -> FaultId {
        let ClusterRun { world, watcher, .. } = self;
        let clients = world.node_ids().filter(|node| world.process(*node).as_client().is_some());
        let nodes = NodeSet::new(world.node_count(), clients);
        let begin = Control::Client(ClientControl::LoadFactorBegins(0.0));
        world.begin_fault(
            FaultKind::Control { nodes, begin, lift: Control::Nothing },
            &mut |now, node, output| watcher.output(now, node, output),
        )
    }
}
