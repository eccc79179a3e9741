//! The systematic pass with which a search begins: every single fault.
//!
//! Each role that the survey found gets each kind of fault in the model, for the shortest and the longest
//! duration. At a quiet moment it also lasts a time between them, and just under and just over each timer that it starts
//! (`durations`). A fault is also injected at the role's critical moments if
//! timing can matter, that is, if the promise is about data and the fault takes effect at once. Such faults
//! also strike the participants of a planned operation at each of its phases. The pass uses no randomness.

use super::Schedule;
use super::durations;
use super::setup::{DRIFTS, SearchSetup, fault_between};
use super::survey::{Duty, Role};
use faultline_engine::NodeId;
use faultline_jobs::fingerprint;
use faultline_scenario::fault::{FaultSpec, ScheduledFault, Selector};
use faultline_scenario::fault_model::Kind::{self, *};
use faultline_scenario::kind::Kind as PartKind;
use faultline_scenario::names::NodeRole;
use faultline_scenario::promise::Promise;
use faultline_texts::{separator, text};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The fault kinds, in the order in which the single-fault pass tries them.
const KINDS: [Kind; 10] = [DiskLost, Crash, Kill, Pause, Cut, OneWayCut, Clock, Slow, Loss, Spike];
/// The fault strength in the single-fault pass: half of all messages lost, a machine 300 times slower, or 5
/// times the load.
const STRONG: f64 = 0.75;
/// The duration between the shortest and the longest, as a share of the longest. By default that is 3 s: longer than
/// most time-outs and failovers, and short enough for the recovery to be part of the run.
const MIDDLE: f64 = 0.2;
/// The first [rank](Strike::rank) of the faults that strike a node at a quiet moment.
const QUIET: u8 = 3;
/// The fault severity values that stand for setting a clock 30 s ahead and 30 s back.
const CLOCK_OFFSETS: [f64; 2] = [1.0, 0.0];

/// Whether a search begins with the single-fault pass, and whether
/// [`SearchRequest::schedules`](crate::SearchRequest::schedules) includes that pass.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Pass {
    /// The schedule limit includes the single-fault pass, and can cut it short.
    #[default]
    WithinLimit,
    /// All single faults are tried, and the limit on schedules counts only those that follow.
    Whole,
    /// The search skips the phase of single faults, and begins with heuristically chosen schedules.
    Skipped,
}

/// What a fault search covered in its initial phase, which tries one fault at a time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct SingleFaults {
    /// Number of single-fault schedules planned.
    pub planned: u32,
    /// Number of those that were run.
    pub tried: u32,
    /// Whether the limit on schedules ended the search before all single faults were tried. Ending on a
    /// violation does not count.
    pub is_cut_short: bool,
    /// The kinds of fault that the single-fault pass injects.
    pub kinds: Vec<Kind>,
    /// The ids of the components at which single faults are injected.
    pub parts: Vec<String>,
    /// A sentence describing which single faults were tried; empty while that phase is running, or if a
    /// violation ended it.
    pub sentence: String,
}

/// A fault and its start time, before its duration is chosen.
struct Strike {
    /// The fault's priority; lower values are tried first.
    rank: u8,
    fault: FaultSpec,
    at_ms: f64,
}

/// Returns all single-fault schedules. Those that most often find a violation come first: long faults just
/// after an acknowledgement.
pub(super) fn schedules(setup: &SearchSetup, roles: &[Role]) -> Vec<Schedule> {
    let kinds = KINDS.into_iter().filter(|kind| setup.model.kinds.contains(kind));
    let mut strikes: Vec<Strike> = kinds.flat_map(|kind| strikes(setup, roles, kind)).collect();
    strikes.retain(|strike| setup.is_valid(&strike.fault));
    strikes.sort_by_key(|strike| strike.rank);
    let (usual_ms, shortest_ms) = (setup.usual_ms, setup.model.shortest_ms);
    let middle_ms = Some(libm::floor(usual_ms * MIDDLE)).filter(|ms| *ms > 2.0 * shortest_ms);
    let quiet = || strikes.iter().filter(|strike| strike.rank >= QUIET);
    let longest = strikes.iter().map(|strike| (strike, setup.longest_ms(&strike.fault)));
    let shortest = strikes.iter().map(|strike| (strike, shortest_ms));
    let between =
        quiet().flat_map(|strike| [usual_ms].into_iter().chain(middle_ms).map(move |ms| (strike, ms)));
    let at_timers =
        quiet().filter(|strike| Kind::of(&strike.fault).is_some_and(is_sudden)).flat_map(|strike| {
            durations::around(&setup.timers_of(&strike.fault)).into_iter().map(move |ms| (strike, ms))
        });
    let schedule = |(strike, for_ms): (&Strike, f64)| {
        // In a short run, a long fault has to begin early to fit.
        let at_ms = strike.at_ms.min(libm::floor(setup.until_ms - for_ms.min(usual_ms))).max(setup.from_ms);
        let at_ms = libm::round(at_ms * 1e3) / 1e3;
        vec![ScheduledFault { at_ms, for_ms: Some(for_ms), fault: strike.fault.clone() }]
    };
    let mut seen = BTreeSet::new();
    let all = longest.chain(shortest).chain(between).chain(at_timers).map(schedule);
    all.filter(|schedule| seen.insert(fingerprint(schedule)) && setup.allows(schedule)).collect()
}

/// Whether a kind of fault takes effect at once, and so starts the timers that watch a node.
pub(super) fn is_sudden(kind: Kind) -> bool {
    !matches!(kind, Loss | Slow | Clock | Spike)
}

/// Returns all faults of one kind that the single-fault pass tries.
fn strikes(setup: &SearchSetup, roles: &[Role], kind: Kind) -> Vec<Strike> {
    let mut all = Vec::new();
    let mut add = |rank, fault, at_ms| all.push(Strike { rank, fault, at_ms });
    let hit = |node| setup.fault(kind, node, &[], STRONG);
    let is_about_data = !setup.promise.is_about_answers()
        && !matches!(setup.promise, Promise::P99Below { .. } | Promise::DeliveredWithin { .. });
    let is_sudden = is_sudden(kind);
    let any_quiet_ms = roles.first().map_or(setup.from_ms, |role| role.quiet_ms);
    if kind == Spike {
        add(4, hit(setup.targets[0]), any_quiet_ms);
        return all;
    }
    let can_be_hit = |role: &&Role| kind.has_sides() || setup.post(role.node).has_machine();
    for role in roles.iter().filter(can_be_hit) {
        if role.is_in_operation {
            let phases = role.critical.iter().filter(|_| is_sudden);
            phases.for_each(|phase| add(1, hit(phase.node), phase.at_ms));
            continue;
        }
        let is_store = role.duty == Duty::TakesWrites && keeps_data(setup, role.node);
        for moment in role.critical.iter().filter(|_| is_about_data && is_sudden) {
            let rank = if is_store && moment.follows_acknowledgement { 0 } else { 2 };
            add(rank, hit(moment.node), if kind.has_sides() { moment.delivered_ms } else { moment.at_ms });
        }
        if !setup.model.zones {
            let rank = if role.duty == Duty::TakesWrites { 3 } else { 4 };
            variants(setup, kind, role.node).into_iter().for_each(|fault| add(rank, fault, role.quiet_ms));
            let serves_data = role.duty >= Duty::ServesReads && keeps_data(setup, role.node);
            if serves_data && matches!(kind, Cut | OneWayCut) {
                cuts_from_peers(setup, kind, role).into_iter().for_each(|fault| add(1, fault, role.quiet_ms));
            }
        }
    }
    if setup.model.zones {
        let mut zones = BTreeSet::new();
        for node in setup.targets.iter().filter(|node| zones.insert(setup.directory.zones_of[node.index()])) {
            variants(setup, kind, *node).into_iter().for_each(|fault| add(3, fault, any_quiet_ms));
        }
    } else if let Some(client) = setup.client_clocks.first().filter(|_| kind == Clock) {
        variants(setup, kind, *client).into_iter().for_each(|fault| add(3, fault, any_quiet_ms));
    }
    all
}

/// Returns whether a node can be the only holder of an acknowledged write.
fn keeps_data(setup: &SearchSetup, node: NodeId) -> bool {
    let role = setup.post(node);
    matches!(
        role,
        NodeRole::Mysql { .. }
            | NodeRole::RingNode(_)
            | NodeRole::Broker(_)
            | NodeRole::Queue
            | NodeRole::Cache(_)
    ) && !setup.is_plain_cache(node)
}

/// Returns the variants of a fault kind at a node, such as both directions of a one-way fault or of a clock
/// error.
fn variants(setup: &SearchSetup, kind: Kind, node: NodeId) -> Vec<FaultSpec> {
    match setup.fault(kind, node, &[], STRONG) {
        FaultSpec::OneWayCut { from, to } | FaultSpec::Loss { from, to, .. } => {
            [(from.clone(), to.clone()), (to, from)].map(|sides| fault_between(kind, sides, STRONG)).to_vec()
        }
        FaultSpec::ClockSkew { nodes, .. } => {
            let skew = |strength| fault_between(Clock, (nodes.clone(), Selector::all()), strength);
            let drift = |rate| FaultSpec::ClockDrift { nodes: nodes.clone(), rate };
            let rates = [DRIFTS[0], DRIFTS[DRIFTS.len() - 1]].into_iter();
            let drifts = rates.filter(|_| setup.directory.is_raft_server(node)).map(drift);
            CLOCK_OFFSETS.into_iter().map(skew).chain(drifts).collect()
        }
        fault => vec![fault],
    }
}

/// Returns partitions that separate a storage node from its replicas and failover controllers while callers
/// still reach it. In the first, callers reach both sides. In the second, they reach only the primary and
/// never learn of its successor.
fn cuts_from_peers(setup: &SearchSetup, kind: Kind, &Role { node, duty, .. }: &Role) -> Vec<FaultSpec> {
    let role = setup.post(node);
    let is_peer = |other: &NodeId| {
        let its = setup.post(*other);
        let is_replica = its.role() == role.role() && its.numbers().0 == role.numbers().0;
        *other != node
            && setup.part(*other) == setup.part(node)
            && (is_replica || matches!(its, NodeRole::Config(_)))
    };
    let peers: Vec<NodeId> = setup.nodes().filter(is_peer).collect();
    if peers.is_empty() {
        return Vec::new();
    }
    let mut cuts = vec![fault_between(kind, (setup.named(&[node]), setup.named(&peers)), STRONG)];
    if duty == Duty::TakesWrites && matches!(role, NodeRole::Mysql { .. }) {
        cuts.push(fault_between(kind, (setup.named(&peers), Selector::all()), STRONG));
    }
    cuts
}

impl SingleFaults {
    /// Returns the progress record for the given single-fault schedules, none of which has been tried.
    pub(super) fn planned(setup: &SearchSetup, schedules: &[Schedule]) -> SingleFaults {
        let faults = || schedules.iter().flatten().map(|one| &one.fault);
        let is_in_pass = |kind: &Kind| faults().any(|fault| Kind::of(fault) == Some(*kind));
        let is_network = setup.model.kinds.iter().any(|kind| kind.has_sides()) && !setup.model.zones;
        let nodes = setup.targets.iter().chain(setup.providers.iter().filter(|_| is_network));
        let parts: BTreeSet<u8> = nodes.map(|node| setup.part(*node)).collect();
        SingleFaults {
            planned: schedules.len() as u32,
            tried: 0,
            is_cut_short: false,
            kinds: Kind::ALL.into_iter().filter(is_in_pass).collect(),
            parts: parts.into_iter().map(|part| setup.design.parts[usize::from(part)].key.clone()).collect(),
            sentence: String::new(),
        }
    }

    /// Returns the progress through the single faults after the search has tried `schedules` schedules.
    /// `is_at_limit` means that the search may try no more.
    pub(super) fn after(&self, setup: &SearchSetup, schedules: u32, is_at_limit: bool) -> SingleFaults {
        let (planned, tried) = (self.planned, schedules.min(self.planned));
        let is_cut_short = is_at_limit && tried < planned;
        let kinds = Vec::from_iter(self.kinds.iter().map(|kind| kind.describe())).join(separator());
        let parts =
            (0..setup.design.parts.len()).filter(|part| setup.design.kind_of(*part) != PartKind::Users);
        let has_all_parts = parts.count() == self.parts.len()
            && setup.nodes().all(|node| !setup.post(node).has_machine() || setup.targets.contains(&node));
        let sentence = if is_cut_short {
            text!("search.pass.cut-short", tried, planned)
        } else if tried < planned || planned == 0 {
            String::new()
        } else if setup.model.zones {
            text!("search.pass.zones", kinds)
        } else if !has_all_parts {
            text!("search.pass.allowed-parts", kinds)
        } else if self.kinds == [Crash] {
            text!("search.pass.crash").to_string()
        } else {
            text!("search.pass.parts", kinds)
        };
        let sentence = if sentence.is_empty() { sentence } else { setup.during_operations(sentence) };
        SingleFaults { tried, is_cut_short, sentence, ..self.clone() }
    }
}
