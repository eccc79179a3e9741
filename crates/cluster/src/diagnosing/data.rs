//! Explains stale reads by the copy that answered them, and lost writes and wrong data by what the checkers found.

use super::Diagnosis;
use super::call_tree::{CallTree, Window};
use super::cause::{Cause, Effect, Example, Finding, Mechanism};
use super::suspects::{AFTERMATH, LONG_AFTERMATH};
use crate::measuring::harm::{Sample, WrongData};
use crate::measuring::trouble::Trouble;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_ledger::loss::{Loss, LossCause};
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_scenario::names::NodeRole;
use faultline_workload::operation::{OperationId, ServedBy};

/// A stale read needs a fault only if it is this many times as old as the oldest one without a fault.
const UNUSUAL_AGE: u64 = 2;

/// For each mechanism, the age of the oldest stale read before the first fault.
#[derive(Clone, Default)]
pub(super) struct UsualAges(Vec<(Mechanism, SimDuration)>);

impl UsualAges {
    pub fn add(&mut self, mechanism: Mechanism, age: SimDuration) {
        match self.0.iter_mut().find(|(own, _)| *own == mechanism) {
            Some((_, oldest)) => *oldest = age.max(*oldest),
            None => self.0.push((mechanism, age)),
        }
    }
}

/// The causes of lost writes, and how many writes of each of the ledger's losses they include.
#[derive(Clone, Default)]
pub(super) struct LostWrites {
    pub causes: Vec<Cause>,
    counted: Vec<u64>,
}

impl Diagnosis<'_> {
    /// Explains a stale read. `lost` is the cause of the losses that can include the write that it missed.
    pub(super) fn stale_read(
        &self,
        sample: &Sample,
        calls: &CallTree,
        lost: &[Cause],
        usual: &UsualAges,
    ) -> Finding {
        let (view, done) = (self.view, sample.done);
        let store = view.blueprint.records.of(done.key);
        let in_store = || calls.last_asked(sample, |node| Some(view.part_of(node)) == store);
        let node = match done.served_by {
            ServedBy::Cache => calls.source(sample),
            _ => in_store().or(store.and_then(|store| view.nodes_of(store).next())).unwrap_or(done.endpoint),
        };
        let (sent, age) = sample.missed.unwrap_or((done.invoked, Default::default()));
        let window = Window { from: sent, to: sample.at };
        let design = &view.blueprint.design;
        let ring = design.ring_at(view.part_of(node));
        let has_rival =
            || self.group_of(node).into_iter().any(|other| other != node && view.is_primary(other));
        let is_deferred = design.is_written_later(view.blueprint.kind_of(done.key));
        let is_deposed = done.served_by == ServedBy::Primary
            && view.server(node).is_some()
            && has_rival()
            && !self.is_mapped_primary(node);
        let has_taken_it = |loss: &&Cause| {
            let is_store = Some(view.part_of(loss.root.node)) == store || is_deferred;
            is_store
                && loss.mechanism != Mechanism::Loss(LossCause::Overwritten)
                && loss.first <= sample.at
                && sent <= loss.last
        };
        if let Some(loss) = lost.iter().rfind(has_taken_it).filter(|_| !is_deposed) {
            return Finding::new(Mechanism::ReadAfterLoss, loss.root.node, Trouble::TooSlow).by(loss.fault);
        }
        let mechanism = match (done.served_by, ring) {
            (ServedBy::Cache, _)
                if !design.is_store(view.part_of(node)) || self.database_of(node).is_some() =>
            {
                Mechanism::StaleCache
            }
            (ServedBy::Replica, _) => Mechanism::ReplicationLag,
            _ if is_deferred => Mechanism::DeferredWrite,
            (_, Some(ring)) if ring.n_per_region || !ring.quorums_overlap(1) => Mechanism::WeakQuorum,
            (_, Some(ring)) if ring.sloppy_quorum => Mechanism::SloppyQuorum,
            _ if is_deposed => Mechanism::SplitBrain,
            (ServedBy::Primary, _) if view.blueprint.records.has_replicated() => Mechanism::ReplicationLag,
            _ => Mechanism::ForgottenWrite,
        };
        let finding = Finding::new(mechanism, node, Trouble::TooSlow);
        let is_usual =
            usual.0.iter().any(|(own, oldest)| *own == mechanism && age.0 <= UNUSUAL_AGE * oldest.0);
        let mut backlogs =
            self.causes.iter().rev().filter(|cause| cause.effect == Effect::Backlog && cause.last >= sent);
        if let Some(fault) =
            backlogs.find_map(|cause| cause.fault).filter(|_| mechanism == Mechanism::DeferredWrite)
        {
            return finding.by(Some(fault));
        }
        let hit = match mechanism {
            _ if is_usual => None,
            Mechanism::StaleCache => {
                let is_told_later =
                    design.wires_to(view.part_of(node)).any(|wire| wire.meaning == Meaning::Invalidates);
                self.hit_among(
                    &[vec![node], if is_told_later { self.pipelines() } else { Vec::new() }].concat(),
                    window,
                )
            }
            Mechanism::DeferredWrite => {
                self.suspect(&[self.group_of(node), self.pipelines()].concat(), window, AFTERMATH)
            }
            Mechanism::ForgottenWrite | Mechanism::SplitBrain => {
                let nodes = self.needed_in(view.part_of(node), Some(done.key), window);
                self.suspect(&[nodes, self.pipelines()].concat(), window, LONG_AFTERMATH)
            }
            Mechanism::ReplicationLag if done.served_by == ServedBy::Primary => {
                self.suspect(&self.pipelines(), window, AFTERMATH)
            }
            _ => self
                .suspect(&self.group_of(node), window, AFTERMATH)
                .or_else(|| self.operation_in(view.part_of(node), window.earlier_by(AFTERMATH))),
        };
        let of_clocks =
            || ring.filter(|_| !is_usual).and_then(|_| self.hit_on_clocks(&self.group_of(node), window));
        let load = || match is_usual {
            true => self
                .load_in(Window { from: done.invoked, ..window })
                .filter(|load| !self.faults[*load].is_mild()),
            false => self.load_in(window),
        };
        finding.by(hit.or_else(of_clocks).map(|hit| hit.fault).or_else(load))
    }

    fn is_mapped_primary(&self, node: NodeId) -> bool {
        let map = self.view.part(self.view.part_of(node)).shard_map();
        map.is_some_and(|map| map.shards.iter().any(|shard| shard.primary == node))
    }

    /// Returns the nodes that carry writes after they are acknowledged: logs, queues, workers, connectors, and caches
    /// that write behind.
    fn pipelines(&self) -> Vec<NodeId> {
        let design = &self.view.blueprint.design;
        let carries = |node: &NodeId| match self.kind_of(*node) {
            Kind::EventLog | Kind::Queue | Kind::Workers | Kind::Collectors => true,
            Kind::Cache => design.called_by(self.view.part_of(*node)).next().is_some(),
            _ => self.role_of(*node) == NodeRole::Connector,
        };
        self.view.world.node_ids().filter(carries).collect()
    }

    /// Finds the last fault up to `at` that touched one of `nodes`, or else poisoned or multiplied the writes.
    fn last_fault(&self, nodes: &[NodeId], at: SimTime) -> Option<usize> {
        let now = Window { from: at, to: at };
        self.suspect(nodes, now, LONG_AFTERMATH).map(|hit| hit.fault).or_else(|| {
            let mut recent = self.faults_in(now.earlier_by(LONG_AFTERMATH));
            recent
                .find(|(_, fault)| fault.is_load() || matches!(fault.spec, FaultSpec::Poison { .. }))
                .map(|(fault, _)| fault)
        })
    }

    /// Returns the nodes that carry writes later, and all that they deliver to.
    fn pipelines_and_targets(&self, at: SimTime) -> Vec<NodeId> {
        let mut nodes = self.pipelines();
        let mut workers = nodes.clone();
        workers.dedup_by_key(|node| self.view.part_of(*node));
        nodes.extend(
            workers.into_iter().flat_map(|node| self.nodes_behind(node, None, Window { from: at, to: at })),
        );
        nodes
    }

    /// Adds the writes that have been lost since the last call to their causes. The counts are exact.
    pub(super) fn count_losses(&self, losses: &[Loss], LostWrites { causes, counted }: &mut LostWrites) {
        counted.resize(losses.len(), 0);
        for (loss, counted) in losses.iter().zip(counted).filter(|(loss, counted)| loss.writes > **counted) {
            let mut loss = *loss;
            loss.at = if *counted == 0 { loss.at } else { loss.until };
            loss.writes -= std::mem::replace(counted, loss.writes);
            let (mechanism, window) = (Mechanism::Loss(loss.cause), Window { from: loss.at, to: loss.at });
            let part = self.view.part_of(loss.node);
            let store =
                loss.example.and_then(|example| self.view.blueprint.records.of(example.key)).unwrap_or(part);
            let mut nodes = self.needed_in(part, loss.example.map(|example| example.key), window);
            let fault = match loss.cause {
                LossCause::Overtaken | LossCause::Tombstone | LossCause::Overwritten => {
                    let design = &self.view.blueprint.design;
                    let ring = design.ring_at(store).filter(|_| loss.cause != LossCause::Overwritten);
                    let stampers =
                        design.callers_of(store).filter(|_| ring.is_some_and(|ring| ring.client_timestamps));
                    let clocks = Vec::from_iter(
                        ring.map(|_| store)
                            .into_iter()
                            .chain(stampers)
                            .flat_map(|part| self.view.nodes_of(part)),
                    );
                    nodes = [self.view.nodes_of(store).collect(), nodes].concat();
                    // Writers can race without any fault. A timestamp from the future outlasts a wrong clock.
                    let is_usual =
                        causes.iter().any(|cause| (cause.mechanism, cause.fault) == (mechanism, None));
                    let since = Window {
                        from: loss.rival.map_or(loss.at, |rival| rival.invoked.min(loss.at)),
                        ..window
                    };
                    let earlier = || {
                        self.hit_among(&nodes, since)
                            .or_else(|| self.hit_on_clocks(&clocks, window.earlier_by(LONG_AFTERMATH)))
                    };
                    let hit = self.hit_on_clocks(&clocks, window).or_else(|| earlier().filter(|_| !is_usual));
                    hit.map(|hit| hit.fault).or(self.load_in(window))
                }
                LossCause::Retention | LossCause::Skipped | LossCause::DeadLetter => {
                    self.last_fault(&self.pipelines_and_targets(loss.at), loss.at)
                }
                LossCause::Restore => {
                    let mut faults = self.faults_in(window.earlier_by(LONG_AFTERMATH));
                    let restore = faults.find(|(_, fault)| {
                        matches!(fault.spec.without_database(), FaultSpec::Restore { .. })
                    });
                    restore.map(|(fault, _)| fault).or_else(|| self.last_fault(&nodes, loss.at))
                }
                _ => self
                    .last_fault(&nodes, loss.at)
                    .or_else(|| self.last_fault(&self.pipelines_and_targets(loss.at), loss.at)),
            };
            let place = causes.iter().position(|cause| (cause.mechanism, cause.fault) == (mechanism, fault));
            let place = place.unwrap_or_else(|| {
                let finding = Finding::new(mechanism, loss.node, Trouble::Dead).by(fault);
                causes.push(finding.into_cause(Effect::LostWrites, loss.at));
                causes.len() - 1
            });
            let cause = &mut causes[place];
            cause.nodes.extend((!cause.nodes.contains(&loss.node)).then_some(loss.node));
            if let Some(write) = loss.example.filter(|_| loss.cause == LossCause::Failover) {
                let unsent = Window { from: write.acknowledged, to: write.acknowledged };
                let mut peers =
                    self.group_of(loss.node).into_iter().filter(|peer| self.was_primary(*peer, unsent));
                let hit = peers.find_map(|primary| self.hit_on_call(primary, loss.node, unsent));
                let other = hit
                    .map(|hit| hit.fault)
                    .filter(|other| Some(*other) != fault && !self.faults[*other].is_mild());
                cause.accessory = cause.accessory.or(other);
            }

            (cause.count, cause.last) = (cause.count + loss.writes, cause.last.max(loss.until));
            let example =
                loss.example.map(|write| Example { id: OperationId(write.id), ended: write.acknowledged });
            cause.example = cause.example.or(example);
        }
    }

    /// Returns the cause of wrong data that was found at `at`, in `part` if that is known.
    pub(crate) fn wrong_data(&self, kind: WrongData, at: SimTime, part: Option<usize>) -> Cause {
        let view = self.view;
        let all = Vec::from_iter(view.world.node_ids().filter(|node| self.kind_of(*node) != Kind::Users));
        let databases = || all.iter().copied().filter(|node| view.node(*node).profile().is_database);
        let store = databases().next();
        let worker = all.iter().copied().find(|node| matches!(self.role_of(*node), NodeRole::Worker(_)));
        let pipelines = self.pipelines_and_targets(at);
        let (node, fault) = match kind {
            WrongData::Anomalies => (store, None),
            WrongData::Conflicts => {
                let mut wires = view.blueprint.design.wires.iter();
                let peer = wires.find(|wire| wire.meaning == Meaning::Replicates).map(|wire| wire.to);
                let hit = self.suspect(&pipelines, Window { from: at, to: at }, AFTERMATH);
                (peer.and_then(|part| view.nodes_of(part).next()).or(store), hit.map(|hit| hit.fault))
            }
            WrongData::ViewsTwice if let Some((_, fault)) = self.last_destructive(&all, at) => {
                (worker, Some(fault))
            }
            WrongData::TotalChanged | WrongData::RepeatedRequests => (store, self.last_fault(&all, at)),
            WrongData::CopyDiffers => (store, self.last_fault(&pipelines, at)),
            // Views are found lost only when they are overdue, which can be several faults later.
            WrongData::ViewsLost if let Some((node, fault)) = self.last_destructive(&pipelines, at) => {
                (Some(node), Some(fault))
            }
            WrongData::CopyRepeats | WrongData::CopyLacks | WrongData::CopyOrphans
                if let Some(fault) = part.and_then(|copy| self.last_fault(&self.way_to(copy), at)) =>
            {
                (worker, Some(fault))
            }
            _ => (worker, self.last_fault(&pipelines, at).or_else(|| self.last_fault(&all, at))),
        };
        let node = part.and_then(|part| view.nodes_of(part).next()).or(node).unwrap_or(NodeId(0));
        // A request that took effect in part, or twice, can have done so in any of the databases.
        let others = match kind {
            WrongData::TotalChanged | WrongData::RepeatedRequests => databases().collect(),
            _ => view.nodes_of(view.part_of(node)).collect(),
        };
        let effect = if kind == WrongData::ViewsLost { Effect::LostWrites } else { Effect::WrongData };
        Finding { others, ..Finding::new(Mechanism::Wrong(kind), node, Trouble::Conflicts) }
            .by(fault)
            .into_cause(effect, at)
    }

    /// Returns the nodes of a copy, and of the parts through which its writes come.
    fn way_to(&self, copy: usize) -> Vec<NodeId> {
        let design = &self.view.blueprint.design;
        let (mut parts, mut next) = (vec![copy], 0);
        while let Some(part) = parts.get(next).copied() {
            let senders =
                design.wires_to(part).filter(|wire| wire.meaning != Meaning::Reads).map(|wire| wire.from);
            for other in senders
                .chain(design.channels_read_by(part))
                .filter(|other| design.kind_of(*other) != Kind::Users)
            {
                parts.extend((!parts.contains(&other)).then_some(other));
            }
            next += 1;
        }
        parts.into_iter().flat_map(|part| self.view.nodes_of(part)).collect()
    }

    /// Finds the last fault up to `at` that can destroy data at one of `nodes`, with that node.
    fn last_destructive(&self, nodes: &[NodeId], at: SimTime) -> Option<(NodeId, usize)> {
        self.faults_in(Window { from: SimTime::ZERO, to: at }).find_map(|(fault, injected)| {
            let is_struck = |node: &&NodeId| {
                let is_cut = |peer: NodeId| injected.on_link(**node, peer).is_some();
                matches!(injected.on_node(self.view, **node), Some(Trouble::Dead | Trouble::Killed))
                    || self.kind_of(**node) == Kind::EventLog && self.group_of(**node).into_iter().any(is_cut)
                    || matches!(injected.spec, FaultSpec::CountingBug { .. })
                        && injected.commands(self.view, **node)
            };
            Some((*nodes.iter().find(is_struck)?, fault))
        })
    }
}
