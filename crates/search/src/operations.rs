//! The operations that a scenario plans, such as a join or a shard split. They stay in every run of a search,
//! and the single-fault pass strikes their participants at each of their phases.

use super::Schedule;
use super::setup::SearchSetup;
use super::survey::{Duty, Moment, Role};
use faultline_cluster::directory::Directory;
use faultline_cluster::operations::Operation;
use faultline_cluster::rollout::Rollout;
use faultline_cluster::run::ClusterRun;
use faultline_engine::NodeId;
use faultline_scenario::Scenario;
use faultline_scenario::fault::{FaultSpec, ScheduledFault, Selector};
use faultline_scenario::names::NodeRole;
use faultline_session::state::State;
use faultline_texts::{separator, text};
use std::collections::BTreeSet;

/// How long after the beginning of a phase a fault strikes, in ms.
const AFTER_MS: f64 = 0.01;
/// Maximum number of phases of one operation that are struck.
const PHASES_MAX: usize = 6;
/// Maximum number of a ring's members that are struck, besides the node that joins or leaves.
const MEMBERS_MAX: usize = 3;

/// Whether a fault is an operation that should do no harm. A restore is not, nor is a statement that deletes rows:
/// they discard data on purpose.
fn is_operation(fault: &FaultSpec) -> bool {
    use FaultSpec::{Deploy, Join, Leave, Merge, Replace, SchemaChange, Split, Sql, Switchover};
    !fault.deletes_rows()
        && matches!(
            fault,
            Join { .. }
                | Deploy { .. }
                | Sql { .. }
                | Leave { .. }
                | Replace { .. }
                | Split { .. }
                | Merge { .. }
                | Switchover { .. }
                | SchemaChange { .. }
        )
}

/// Returns the operations of `faults` that reach a design, and the lasting failures of the nodes that they
/// replace.
pub(super) fn planned(faults: &[ScheduledFault], directory: &Directory) -> Schedule {
    let applies = |fault: &FaultSpec| is_operation(fault) && !directory.commands(fault).is_empty();
    let is_replaced = |name: &String| {
        faults.iter().any(|one| {
            applies(&one.fault) && matches!(&one.fault, FaultSpec::Replace { node, .. } if node == name)
        })
    };
    let kept = |one: &ScheduledFault| {
        let mut one = one.clone();
        if let (FaultSpec::Crash { nodes, .. } | FaultSpec::Kill { nodes }, None) =
            (&mut one.fault, one.for_ms)
        {
            let hit = directory.select(nodes);
            let names = hit.iter().map(|node| &directory.names[node.index()]);
            *nodes = Selector {
                nodes: names.filter(|name| is_replaced(name)).cloned().collect(),
                ..Selector::default()
            };
            return (!nodes.is_empty()).then_some(one);
        }
        let ends_copying =
            one.fault == FaultSpec::SkipAhead {} && faults.iter().any(|own| applies(&own.fault));
        (applies(&one.fault) || ends_copying).then_some(one)
    };
    faults.iter().filter_map(kept).collect()
}

impl SearchSetup {
    /// Returns the planned operations followed by `faults`, so that the operations have the same numbers in
    /// every run.
    pub fn with_operations(&self, faults: &Schedule) -> Schedule {
        [self.scenario.faults.as_slice(), faults].concat()
    }

    /// Returns the scenario that runs `faults` during the planned operations.
    pub fn scenario_with(&self, faults: &Schedule) -> Scenario {
        Scenario {
            faults: self.with_operations(faults),
            duration_ms: self.duration_ms(faults),
            ..self.scenario.clone()
        }
    }

    /// Appends to a sentence which operations ran, if any did.
    pub(super) fn during_operations(&self, sentence: String) -> String {
        let operations = self.scenario.faults.iter().filter(|one| is_operation(&one.fault));
        match Vec::from_iter(operations.map(|one| one.fault.describe())).as_slice() {
            [] => sentence,
            all => text!("search.during-operations", sentence, operations = all.join(separator())),
        }
    }
}

/// Returns the participants of the operations in a run without further faults, each with the beginnings of the
/// phases. `state` is that run at a time when the operations have ended.
pub(super) fn participants(setup: &SearchSetup, state: &State) -> Vec<Role> {
    let run = &state.clusters[0];
    let of_operation = |operation: &Operation| {
        let (began, ended) = (operation.began.0, operation.ended.unwrap_or(state.now).0);
        // The story has a line for each phase.
        let told = state.lines().map(|line| line.at_ns).filter(|at| (began..=ended).contains(at));
        let phases: BTreeSet<u64> = told.chain([began, began.midpoint(ended), ended]).collect();
        let step = phases.len().div_ceil(PHASES_MAX);
        let times: Vec<f64> = phases.into_iter().step_by(step).map(|ns| ns as f64 / 1e6 + AFTER_MS).collect();
        let role = move |node: NodeId| {
            let moment = |at_ms: &f64| Moment {
                node,
                at_ms: *at_ms,
                delivered_ms: *at_ms,
                follows_acknowledgement: false,
            };
            let critical = times.iter().map(moment).collect();
            Role { node, duty: Duty::Controls, quiet_ms: setup.from_ms, critical, is_in_operation: true }
        };
        nodes_in(setup, run, operation).into_iter().map(role)
    };
    // While a deploy replaces one node, the next has to carry its share.
    let of_rollout = |rollout: &Rollout| {
        let [first, next, ..] = &rollout.replacements[..] else { return None };
        let at_ms = first.began.0.midpoint(first.ended?.0) as f64 / 1e6;
        let node = next.node;
        let critical = vec![Moment { node, at_ms, delivered_ms: at_ms, follows_acknowledgement: false }];
        Some(Role { node, duty: Duty::Controls, quiet_ms: setup.from_ms, critical, is_in_operation: true })
    };
    run.operations().flat_map(of_operation).chain(run.rollouts().iter().filter_map(of_rollout)).collect()
}

/// Returns the nodes that take part in an operation, leaving out those that are like another.
fn nodes_in(setup: &SearchSetup, run: &ClusterRun, operation: &Operation) -> Vec<NodeId> {
    let of_part = || setup.nodes().filter(|node| usize::from(setup.part(*node)) == operation.part);
    let shards = match &*operation.fault {
        FaultSpec::Join { node } | FaultSpec::Leave { node } | FaultSpec::Replace { by: node, .. } => {
            let mover = setup.directory.find(node);
            let members = of_part().filter(|node| Some(*node) != mover && run.could_answer(*node));
            return mover.into_iter().chain(members.take(MEMBERS_MAX)).collect();
        }
        FaultSpec::Merge { shard, into, .. } => vec![*shard, *into],
        FaultSpec::Split { shard, .. } => {
            let shards = run.blueprint().maps[operation.part].iter().flat_map(|map| (1..).zip(&map.shards));
            let spares = shards.filter(|(_, entry)| entry.range.is_none()).map(|(number, _)| number);
            spares.chain([*shard]).collect()
        }
        FaultSpec::Switchover { shard, .. } | FaultSpec::SchemaChange { shard, .. } => vec![*shard],
        FaultSpec::Sql { .. } => vec![1],
        _ => Vec::new(),
    };
    let takes_part = |node: &NodeId| match setup.post(*node) {
        NodeRole::Mysql { shard, member } => member <= 2 && shards.contains(&(shard as u16)),
        NodeRole::Config(_) => run.node(*node).leads(run.time_at(*node).clock),
        _ => false,
    };
    of_part().filter(takes_part).collect()
}
