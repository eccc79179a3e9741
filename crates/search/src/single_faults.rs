//! The systematic pass with which a search begins: every single fault.
//!
//! Each role that the survey found gets each kind of fault of the model, for the shortest and for the
//! longest time. A fault strikes at a quiet moment, and at the role's critical moments if timing can matter: if the promise is
//! about data, and the fault takes effect at once. Nothing here is drawn by chance.

use super::Schedule;
use super::descent::fingerprint;
use super::stage::{DRIFTS, Stage, fault_between};
use super::survey::{Duty, Role};
use faultline_engine::NodeId;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_scenario::fault_model::Kind::{self, *};
use faultline_scenario::kind::Kind as PartKind;
use faultline_scenario::names::Post;
use faultline_scenario::promise::Promise;
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The kinds in the order in which they are tried.
const KINDS: [Kind; 10] = [DiskLost, Crash, Kill, Pause, Cut, OneWayCut, Clock, Slow, Loss, Spike];
/// Half of all messages are lost, a machine is 300 times slower, and the load is 5 times as high.
const STRONG: f64 = 0.75;
/// Strengths that set a clock ahead and back by 30 s.
const CLOCK_OFFSETS: [f64; 2] = [1.0, 0.0];

/// Whether a search begins with the pass over single faults, and what [`Quest::schedules`](crate::Quest::schedules) counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Pass {
    /// The limit counts all schedules, so it can cut the pass short.
    #[default]
    WithinLimit,
    /// The whole pass runs, and the limit counts the guesses after it.
    Whole,
    /// The search begins with guesses.
    Skipped,
}

/// What the pass over single faults covered.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SingleFaults {
    /// The number of schedules in the pass, and how many of them were tried.
    pub planned: u32,
    pub tried: u32,
    /// Whether the limit on schedules ended the search during the pass. A break does not count as that.
    pub is_cut_short: bool,
    /// The kinds of faults in the pass.
    pub kinds: Vec<Kind>,
    /// The keys of the parts that it aims at.
    pub parts: Vec<String>,
    /// The same in words; empty if a break ended the pass, or while it is under way.
    pub sentence: String,
}

/// A fault and its start, before its length is chosen.
struct Strike {
    /// Lower is tried sooner.
    rank: u8,
    fault: FaultSpec,
    at_ms: f64,
}

/// All schedules of the pass. Those that most often break a design come first: long faults just after an acknowledgement.
pub(super) fn schedules(stage: &Stage, roles: &[Role]) -> Vec<Schedule> {
    let kinds = KINDS.into_iter().filter(|kind| stage.model.kinds.contains(kind));
    let mut strikes: Vec<Strike> = kinds.flat_map(|kind| strikes(stage, roles, kind)).collect();
    strikes.sort_by_key(|strike| strike.rank);
    let mut seen = BTreeSet::new();
    let mut all = Vec::new();
    for for_ms in [stage.model.longest_ms, stage.model.shortest_ms] {
        for strike in &strikes {
            // In a short run, a long fault has to begin early to fit.
            let at_ms = strike.at_ms.min(libm::floor(stage.until_ms - for_ms)).max(stage.from_ms);
            let schedule = vec![stage.timed(strike.fault.clone(), at_ms, for_ms)];
            if seen.insert(fingerprint(&schedule)) && stage.can_run(&schedule) {
                all.push(schedule);
            }
        }
    }
    all
}

/// Every fault of one kind.
fn strikes(stage: &Stage, roles: &[Role], kind: Kind) -> Vec<Strike> {
    let mut all = Vec::new();
    let mut add = |rank, fault, at_ms| all.push(Strike { rank, fault, at_ms });
    let hit = |node| stage.fault(kind, node, &[], STRONG);
    let is_about_data =
        !stage.promise.is_about_answers() && !matches!(stage.promise, Promise::P99Below { .. });
    let is_sudden = !matches!(kind, Loss | Slow | Clock | Spike);
    let any_quiet_ms = roles.first().map_or(stage.from_ms, |role| role.quiet_ms);
    if kind == Spike {
        add(4, hit(stage.targets[0]), any_quiet_ms);
        return all;
    }
    let can_be_hit = |role: &&Role| kind.has_sides() || stage.post(role.node).has_machine();
    for role in roles.iter().filter(can_be_hit) {
        let is_store = role.duty == Duty::TakesWrites && keeps_data(stage, role.node);
        for moment in role.critical.iter().filter(|_| is_about_data && is_sudden) {
            let rank = if is_store && moment.follows_acknowledgement { 0 } else { 2 };
            add(rank, hit(moment.node), if kind.has_sides() { moment.delivered_ms } else { moment.at_ms });
        }
        if !stage.model.zones {
            let rank = if role.duty == Duty::TakesWrites { 3 } else { 4 };
            variants(stage, kind, role.node).into_iter().for_each(|fault| add(rank, fault, role.quiet_ms));
            let serves_data = role.duty >= Duty::ServesReads && keeps_data(stage, role.node);
            if serves_data && matches!(kind, Cut | OneWayCut) {
                cuts_from_peers(stage, kind, role).into_iter().for_each(|fault| add(1, fault, role.quiet_ms));
            }
        }
    }
    if stage.model.zones {
        let mut zones = BTreeSet::new();
        for node in stage.targets.iter().filter(|node| zones.insert(stage.directory.zones_of[node.index()])) {
            variants(stage, kind, *node).into_iter().for_each(|fault| add(3, fault, any_quiet_ms));
        }
    } else if let Some(client) = stage.client_clocks.first().filter(|_| kind == Clock) {
        variants(stage, kind, *client).into_iter().for_each(|fault| add(3, fault, any_quiet_ms));
    }
    all
}

/// Whether a node may be the only one that has an acknowledged write.
fn keeps_data(stage: &Stage, node: NodeId) -> bool {
    let post = stage.post(node);
    matches!(post, Post::Mysql { .. } | Post::RingNode(_) | Post::Broker(_) | Post::Queue | Post::Cache(_))
        && !stage.is_plain_cache(node)
}

/// The faults of one kind at a node: both directions of a one-way fault, and both directions of a clock's error.
fn variants(stage: &Stage, kind: Kind, node: NodeId) -> Vec<FaultSpec> {
    match stage.fault(kind, node, &[], STRONG) {
        FaultSpec::OneWayCut { from, to } | FaultSpec::Loss { from, to, .. } => {
            [(from.clone(), to.clone()), (to, from)].map(|sides| fault_between(kind, sides, STRONG)).to_vec()
        }
        FaultSpec::ClockSkew { nodes, .. } => {
            let skew = |strength| fault_between(Clock, (nodes.clone(), Selector::all()), strength);
            let drift = |rate| FaultSpec::ClockDrift { nodes: nodes.clone(), rate };
            let rates = [DRIFTS[0], DRIFTS[DRIFTS.len() - 1]].into_iter();
            let drifts = rates.filter(|_| stage.directory.is_raft_server(node)).map(drift);
            CLOCK_OFFSETS.into_iter().map(skew).chain(drifts).collect()
        }
        fault => vec![fault],
    }
}

/// Cuts that separate a store's node from its replicas and from whoever could replace it, while its callers still reach it. In
/// the first, callers reach both sides. In the second, they reach only the primary, and do not learn of its successor.
fn cuts_from_peers(stage: &Stage, kind: Kind, &Role { node, duty, .. }: &Role) -> Vec<FaultSpec> {
    let post = stage.post(node);
    let is_peer = |other: &NodeId| {
        let its = stage.post(*other);
        let is_replica = its.role() == post.role() && its.numbers().0 == post.numbers().0;
        *other != node
            && stage.part(*other) == stage.part(node)
            && (is_replica || matches!(its, Post::Config(_)))
    };
    let peers: Vec<NodeId> = stage.nodes().filter(is_peer).collect();
    if peers.is_empty() {
        return Vec::new();
    }
    let mut cuts = vec![fault_between(kind, (stage.named(&[node]), stage.named(&peers)), STRONG)];
    if duty == Duty::TakesWrites && matches!(post, Post::Mysql { .. }) {
        cuts.push(fault_between(kind, (stage.named(&peers), Selector::all()), STRONG));
    }
    cuts
}

impl SingleFaults {
    /// Of a pass with these schedules, none of which has been tried.
    pub(super) fn planned(stage: &Stage, schedules: &[Schedule]) -> SingleFaults {
        let faults = || schedules.iter().flatten().map(|one| &one.fault);
        let is_in_pass = |kind: &Kind| faults().any(|fault| Kind::of(fault) == Some(*kind));
        let is_network = stage.model.kinds.iter().any(|kind| kind.has_sides()) && !stage.model.zones;
        let nodes = stage.targets.iter().chain(stage.providers.iter().filter(|_| is_network));
        let parts: BTreeSet<u8> = nodes.map(|node| stage.part(*node)).collect();
        SingleFaults {
            planned: schedules.len() as u32,
            tried: 0,
            is_cut_short: false,
            kinds: Kind::ALL.into_iter().filter(is_in_pass).collect(),
            parts: parts.into_iter().map(|part| stage.design.parts[usize::from(part)].key.clone()).collect(),
            sentence: String::new(),
        }
    }

    /// The same after `schedules` schedules of the search. `is_at_limit` says that the search may try no more.
    pub(super) fn after(&self, stage: &Stage, schedules: u32, is_at_limit: bool) -> SingleFaults {
        let (planned, tried) = (self.planned, schedules.min(self.planned));
        let is_cut_short = is_at_limit && tried < planned;
        let kinds = Vec::from_iter(self.kinds.iter().map(|kind| kind.describe())).join(", ");
        let parts =
            (0..stage.design.parts.len()).filter(|part| stage.design.kind_of(*part) != PartKind::Users);
        let has_all_parts = parts.count() == self.parts.len()
            && stage.nodes().all(|node| !stage.post(node).has_machine() || stage.targets.contains(&node));
        let sentence = match () {
            () if is_cut_short => text!("search.pass.cut-short", tried, planned),
            () if tried < planned || planned == 0 => String::new(),
            () if stage.model.zones => text!("search.pass.zones", kinds),
            () if !has_all_parts => text!("search.pass.allowed-parts", kinds),
            () if self.kinds == [Crash] => text!("search.pass.crash").to_string(),
            () => text!("search.pass.parts", kinds),
        };
        SingleFaults { tried, is_cut_short, sentence, ..self.clone() }
    }
}
