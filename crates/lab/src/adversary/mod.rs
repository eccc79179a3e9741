//! The adaptive adversary: observes a run and injects requests and faults according to the run's
//! [tactics](crate::tactics). This module acts at planned times, `reactions` on the nodes' events, and `message_faults` on
//! arriving messages.

mod divergence;
mod message_faults;
mod reactions;

use crate::simulation::MoveQueue;
use crate::tactics::{self, DurationRange, NodeFault, Tactic, pick};
use crate::{Job, Lab, MS};
use faultline_engine::{Purpose, Stream};
use faultline_lab_model::{Action, Move};
use faultline_lab_model::{KEYS_MAX, Request, Workload};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// Delay between an observed event and the adversary's reaction.
const JUST_AFTER_NS: u64 = 1_000;
/// The range from which the length of the adversary's active period is drawn.
const LENGTH: DurationRange = DurationRange(900.0, 4_000.0);
/// Factor by which one run in sixteen stretches the adversary's durations, for programs with long timeouts.
const SLOWER: u64 = 3;
/// Time that nodes get to recover, from the end of the adversary's active period until it reads from every node.
/// Applies only to runs that skip the quiet period and the final requests.
const RECOVERY_NS: u64 = 700 * MS;
/// Time between the end of all other faults and a permanent crash, so that the cluster can recover first.
const BEFORE_OUTAGE_NS: u64 = 4_000 * MS;
/// Maximum number of requests that the adversary sends in an ordinary run.
const REQUESTS_MAX: usize = 40;
/// Maximum number of temporary crashes per run. Crashes are costly because each restart recompiles the program.
const CRASHES_MAX: usize = 7;
/// The fraction of runs that are busy: they send many requests, which fill batches and let nodes fall far behind.
const BUSY: f64 = 0.06;
/// Maximum number of requests that the adversary sends in a busy run.
const BUSY_REQUESTS_MAX: usize = 200;
/// The number of ids that a busy run requests from one node: enough to exhaust a reserved block of a thousand.
const BUSY_IDS_MAX: usize = 1_200;
/// The number of restarts in a crash loop, and of the requests before it. Both counts reach two digits.
const CRASH_LOOP_LENGTH: u64 = 12;
/// Time between two crashes of a crash loop.
const CRASH_LOOP_GAP_NS: u64 = 40 * MS;

/// The messages that are lost: those that `node` sends during `sent_ns`, unless they go to `except`.
struct Silence {
    node: u16,
    sent_ns: RangeInclusive<u64>,
    except: Option<u16>,
}

pub(crate) struct Adversary<'l> {
    lab: &'l Lab,
    rng: Stream,
    tactics: Vec<Tactic>,
    from_ns: u64,
    until_ns: u64,
    /// The multiplier applied to the adversary's durations.
    scale: u64,
    /// When the adversary next acts: key `None` is the next request, and `Some(index)` is the tactic with that index.
    next_actions: BTreeMap<Option<usize>, u64>,
    is_over: bool,
    gap: DurationRange,
    requests_left: usize,
    /// The target of all requests, if the run concentrates on one node.
    only_node: Option<u16>,
    keys: u32,
    /// The probability that a request goes to the node that is currently disabled.
    to_victim: f64,
    /// The probability that a successful reply triggers a read at another node.
    follow_up: f64,
    /// The probability that a request is closely followed by a concurrent one.
    concurrent_chance: f64,
    requests: Vec<Request>,
    /// The number of crashes injected so far.
    crashes: usize,
    /// The node that a tactic most recently disabled, with the index of that fault in the schedule.
    victim: Option<(u16, usize)>,
    /// The node that was disabled before `victim`.
    former_victim: Option<u16>,
    silence: Option<Silence>,
    /// The node that is isolated at its next reply to a client, and the read that the other nodes then get.
    last_reply: Option<(u16, Request)>,
    cooldown_until_ns: u64,
    outage: Option<u16>,
    /// The send time of each client request, by call number.
    request_sent_ns: BTreeMap<u64, u64>,
    /// The observed delay from the clients to each node.
    delays_ns: BTreeMap<u16, u64>,
}

impl<'l> Adversary<'l> {
    /// Creates an adversary that extends the job's schedule from `job.from_ns` on.
    pub fn new(lab: &'l Lab, job: &Job, seed: u64) -> Adversary<'l> {
        let Job { ref before, from_ns, has_faults, outage, .. } = *job;
        let mut rng = Stream::new(seed, Purpose::Search, 0);
        let tactics = if has_faults { tactics::draw(lab, job, &mut rng) } else { Vec::new() };
        let scale = if rng.chance(0.0625) { SLOWER } else { 1 };
        let begin_ns = from_ns
            + scale * pick(&mut rng, &[DurationRange(1.0, 50.0), DurationRange(300.0, 800.0)]).draw(&mut rng);
        let mut next_actions = BTreeMap::from([(None, begin_ns)]);
        for (index, tactic) in tactics.iter().enumerate() {
            match tactic {
                Tactic::Partition { .. } | Tactic::BareMajority { .. } => next_actions.insert(
                    Some(index),
                    from_ns
                        + pick(&mut rng, &[DurationRange::INSTANT, DurationRange(1.0, 1_000.0)])
                            .draw(&mut rng),
                ),
                Tactic::CrashLoop => next_actions.insert(Some(index), begin_ns),
                Tactic::StaleNode { .. } => next_actions
                    .insert(Some(index), from_ns + scale * DurationRange(400.0, 1_200.0).draw(&mut rng)),
                Tactic::Random { every, .. } | Tactic::RepeatTimestamp { every, .. } => {
                    next_actions.insert(Some(index), from_ns + scale * every.draw(&mut rng))
                }
                _ => None,
            };
        }
        let isolates_senders = tactics.iter().any(|tactic| matches!(tactic, Tactic::IsolateSender { .. }));
        let is_long = isolates_senders
            || tactics.iter().any(|tactic| {
                matches!(
                    tactic,
                    Tactic::BareMajority { .. }
                        | Tactic::DelayAndIsolate { .. }
                        | Tactic::LoseUnsynced { .. }
                        | Tactic::StaleNode { .. }
                        | Tactic::RollBack { .. }
                        | Tactic::SilenceSender { .. }
                        | Tactic::DivergentLog { .. }
                )
            });
        let is_busy = rng.chance(BUSY);
        let drains_ids = is_busy && lab.workload == Workload::UniqueIds;
        Adversary {
            lab,
            tactics,
            from_ns,
            until_ns: from_ns
                + scale
                    * if is_long { DurationRange(2.0 * LENGTH.0, LENGTH.1) } else { LENGTH }.draw(&mut rng),
            scale,
            next_actions,
            is_over: false,
            gap: if drains_ids {
                DurationRange(0.2, 2.0)
            } else if is_busy {
                DurationRange(3.0, 40.0)
            } else {
                pick(
                    &mut rng,
                    &[
                        DurationRange(4.0, 100.0),
                        DurationRange(20.0, 300.0),
                        DurationRange(80.0, 400.0),
                        DurationRange(80.0, 400.0),
                    ],
                )
            },
            requests_left: match (is_busy, drains_ids) {
                (_, true) => BUSY_IDS_MAX,
                (true, _) => BUSY_REQUESTS_MAX,
                _ => REQUESTS_MAX,
            },
            only_node: drains_ids.then(|| rng.below(lab.nodes.into()) as u16),
            keys: 1 + rng.below(KEYS_MAX),
            to_victim: if isolates_senders { pick(&mut rng, &[0.0, 0.5, 1.0, 1.0]) } else { 0.0 },
            follow_up: pick(&mut rng, &[0.0, 0.0, 0.5]),
            concurrent_chance: pick(&mut rng, &[0.0, 0.0, 0.0, 0.5]),
            requests: before.requests(),
            crashes: 0,
            victim: None,
            former_victim: None,
            silence: None,
            last_reply: None,
            cooldown_until_ns: 0,
            outage,
            request_sent_ns: BTreeMap::new(),
            delays_ns: BTreeMap::new(),
            rng,
        }
    }

    pub fn next_action_ns(&self) -> Option<u64> {
        (!self.is_over).then(|| self.next_actions.values().copied().fold(self.until_ns, u64::min))
    }

    /// Injects the next time-driven request or fault that is due at `now_ns`. Stops the adversary if its time is up.
    pub fn inject_due(&mut self, now_ns: u64, queue: &mut MoveQueue) {
        let at_ns = now_ns + JUST_AFTER_NS;
        if now_ns >= self.until_ns {
            return self.finish(queue);
        }
        // A reaction may have postponed the action that was due.
        let Some((&turn, _)) = self.next_actions.iter().find(|(_, due_ns)| **due_ns == now_ns) else {
            return;
        };
        self.next_actions.remove(&turn);
        let (node, mut again) = (self.any_node(), None);
        match turn.map(|index| self.tactics[index].clone()) {
            None => {
                let node = if self.rng.chance(self.to_victim) {
                    self.current_victim(now_ns, queue)
                } else {
                    self.only_node.or(Some(node))
                };
                let request = self.lab.workload.draw(&mut self.rng, self.keys, &self.requests);
                node.into_iter().for_each(|node| self.request(at_ns, node, request, queue));
                let concurrent = node.filter(|_| self.rng.chance(self.concurrent_chance));
                if let (Some(node), Request::Write { key, .. }, Workload::Register) =
                    (concurrent, request, self.lab.workload)
                    && self.rng.chance(0.5)
                {
                    // Two writes of a key at one node in the same instant get equal versions, unless the node counts them.
                    if let Some(Request::Write { value, .. }) =
                        Workload::Register.random_change(&mut self.rng, &self.requests)
                    {
                        self.request(at_ns + JUST_AFTER_NS, node, Request::Write { key, value }, queue);
                    }
                } else if let Some(node) = concurrent {
                    let node = if self.rng.chance(0.6) { node } else { self.any_node() };
                    let request = self.lab.workload.draw(&mut self.rng, self.keys, &self.requests);
                    let at_ns = at_ns + DurationRange(0.01, 3.0).draw(&mut self.rng);
                    self.request(at_ns, node, request, queue);
                }
                again = Some(self.gap);
            }
            Some(Tactic::Partition { sides: [from, to] }) => {
                _ = queue.add(self.clamped_fault(at_ns, u64::MAX, Action::Cut { from, to, both_ways: true }))
            }
            Some(Tactic::Random { every, lasts, node_fault }) => {
                let (lasts_ns, by_ms) =
                    (self.draw(lasts), (DurationRange(5.0, 20_000.0).draw(&mut self.rng) / MS) as i32);
                match node_fault {
                    Some(node_fault) => {
                        _ = self.inject_node_fault(node_fault, node, (at_ns, lasts_ns), queue)
                    }
                    None => {
                        _ = queue.add(Move::new(
                            at_ns,
                            0,
                            Action::Clock { node, by_ms: by_ms * pick(&mut self.rng, &[-1, 1]) },
                        ))
                    }
                }
                again = Some(every);
            }
            Some(Tactic::BareMajority { node_fault, .. }) => {
                self.replace_victim(node_fault, node, (at_ns, 0), queue)
            }
            Some(Tactic::RepeatTimestamp { every, crashes }) => {
                self.repeat_timestamp(node, at_ns, crashes, queue);
                again = Some(every);
            }
            Some(Tactic::StaleNode { node_fault }) => self.leave_behind(node_fault, node, at_ns, queue),
            Some(Tactic::CrashLoop) => self.crash_loop(node, at_ns, queue),
            Some(_) => {}
        }
        if let Some(again) = again {
            let next_ns = now_ns + self.draw(again);
            self.next_actions.insert(turn, next_ns);
        }
    }

    /// Provokes a stale read ([`Tactic::StaleNode`]): disables `node` for the rest of the active period, sends a write
    /// to another node shortly before the end, and reads from `node` as soon as it is back.
    fn leave_behind(&mut self, node_fault: NodeFault, node: u16, at_ns: u64, queue: &mut MoveQueue) {
        let Some(fault) = self.inject_node_fault(node_fault, node, (at_ns, u64::MAX), queue) else { return };
        let for_ns = queue.schedule.moves[fault].for_ns;
        if let Some(change) = self.lab.workload.random_change(&mut self.rng, &self.requests) {
            let other = self.other_node(node);
            self.request(at_ns + for_ns / 10 * 9, other, change, queue);
        }
        self.request(at_ns + for_ns, node, self.lab.workload.reads(&[])[0], queue);
    }

    /// Sends `node` a burst of requests, and then restarts it again and again ([`Tactic::CrashLoop`]).
    fn crash_loop(&mut self, node: u16, at_ns: u64, queue: &mut MoveQueue) {
        let request = self.lab.workload.draw(&mut self.rng, self.keys, &self.requests);
        for turn in 0..CRASH_LOOP_LENGTH {
            let crash_ns = at_ns + (turn + 1) * CRASH_LOOP_GAP_NS;
            queue.add(Move::new(crash_ns, MS, Action::Crash { node, keeps_percent: 0 }));
            self.request(at_ns + turn * MS, node, request, queue);
            self.request(crash_ns + 2 * MS, node, request, queue);
        }
        self.until_ns = self.until_ns.max(at_ns + (CRASH_LOOP_LENGTH + 1) * CRASH_LOOP_GAP_NS);
    }

    /// Sets a node's clock back to the value it had at an earlier request or at first startup, then sends the node a
    /// request.
    fn repeat_timestamp(&mut self, node: u16, at_ns: u64, crashes: bool, queue: &mut MoveQueue) {
        let moves = &queue.schedule.moves;
        let is_earlier = |one: &&Move| {
            one.at_ns < at_ns && matches!(one.action, Action::Request { node: to, .. } if to == node)
        };
        let request_ns = moves.iter().rfind(is_earlier).map(|one| one.at_ns);
        let Some(then_ns) = (if crashes && self.rng.chance(0.5) { Some(0) } else { request_ns }) else {
            return;
        };
        let jumps =
            moves.iter().filter(|one| (then_ns..=at_ns).contains(&one.at_ns)).map(|one| match one.action {
                Action::Clock { node: own, by_ms } if own == node => by_ms,
                _ => 0,
            });
        // Clocks jump by whole milliseconds, so the two times must be a whole number of milliseconds apart.
        let since_ms = (at_ns - then_ns) / MS + 2;
        let (again_ns, by_ms) = (then_ns + since_ms * MS, -(since_ms as i32) - jumps.sum::<i32>());
        if crashes {
            self.inject_node_fault(NodeFault::Crash, node, (at_ns, again_ns - at_ns), queue);
        }
        queue.add(Move::new(at_ns, 0, Action::Clock { node, by_ms }));
        let request = self.lab.workload.draw(&mut self.rng, self.keys, &self.requests);
        self.request(again_ns, node, request, queue);
    }

    /// Stops the adversary and schedules the permanent crash, if any. A run without a quiet period also gets reads at
    /// all nodes, after time to recover.
    fn finish(&mut self, queue: &mut MoveQueue) {
        self.is_over = true;
        if let Some(node) = self.outage {
            let at_ns = queue.schedule.calm_ns().max(self.until_ns) + BEFORE_OUTAGE_NS;
            queue.add(Move::new(at_ns, 0, Action::Outage { node }));
        }
        let at_ns = self.until_ns + self.scale * RECOVERY_NS;
        for node in (0..self.lab.nodes).filter(|_| !queue.schedule.is_whole).collect::<Vec<_>>() {
            for body in self.lab.workload.reads(&self.requests) {
                queue.add(Move::new(at_ns, 0, Action::Request { node, body }));
            }
        }
    }

    /// Implements [`Tactic::BareMajority`]: after `damaged` crashes or gets a stale message at `at_ns`, may disable
    /// `peer` and restore the current victim.
    fn swap_victim(&mut self, now_ns: u64, (damaged, peer): (u16, u16), at_ns: u64, queue: &mut MoveQueue) {
        let Some(&Tactic::BareMajority { wait, node_fault }) =
            self.tactics.iter().find(|tactic| matches!(tactic, Tactic::BareMajority { .. }))
        else {
            return;
        };
        let are_present = self.victim.is_some_and(|(absent, _)| absent != damaged && absent != peer);
        if are_present
            && peer != damaged
            && peer != self.lab.nodes
            && now_ns >= self.cooldown_until_ns
            && self.rng.chance(0.5)
        {
            let times = (at_ns + self.draw(wait), self.draw(DurationRange(400.0, 900.0)));
            self.replace_victim(node_fault, peer, times, queue);
        }
    }

    /// Disables `node` at `at_ns`, restores the previous victim at the same time, and picks no new victim for `cooldown_ns`.
    fn replace_victim(
        &mut self,
        node_fault: NodeFault,
        node: u16,
        (at_ns, cooldown_ns): (u64, u64),
        queue: &mut MoveQueue,
    ) {
        let Some(new) = self.inject_node_fault(node_fault, node, (at_ns, u64::MAX), queue) else { return };
        self.cooldown_until_ns = at_ns + cooldown_ns;
        if let Some((former, old)) = self.victim.replace((node, new)) {
            queue.end(old, at_ns);
            self.former_victim = Some(former);
        }
    }

    fn draw(&mut self, span: DurationRange) -> u64 {
        self.scale * span.draw(&mut self.rng)
    }

    fn any_node(&mut self) -> u16 {
        self.rng.below(self.lab.nodes.into()) as u16
    }

    /// Returns a random node other than `node`, unless the cluster has only one.
    fn other_node(&mut self, node: u16) -> u16 {
        (node + 1 + self.rng.below(u32::from(self.lab.nodes - 1).max(1)) as u16) % self.lab.nodes
    }

    /// Returns the victim whose fault is in effect at `now_ns`.
    fn current_victim(&self, now_ns: u64, queue: &MoveQueue) -> Option<u16> {
        let (victim, index) = self.victim?;
        if queue.schedule.moves[index].at_ns <= now_ns { Some(victim) } else { self.former_victim }
    }

    fn request(&mut self, at_ns: u64, node: u16, body: Request, queue: &mut MoveQueue) {
        if self.requests_left > 0 {
            self.requests_left -= 1;
            self.requests.push(body);
            queue.add(Move::new(at_ns, 0, Action::Request { node, body }));
        }
    }

    /// Builds a fault whose duration is clamped to the adversary's active period.
    fn clamped_fault(&self, at_ns: u64, for_ns: u64, action: Action) -> Move {
        Move::new(at_ns, for_ns.min(self.until_ns.saturating_sub(at_ns)).max(1), action)
    }

    /// Schedules a crash, pause or partition of `node`, and returns the move's index. Returns `None` if the fault is not
    /// possible, for example after the active period or beyond the crash limit.
    fn inject_node_fault(
        &mut self,
        node_fault: NodeFault,
        node: u16,
        (at_ns, for_ns): (u64, u64),
        queue: &mut MoveQueue,
    ) -> Option<usize> {
        if Some(node) == self.lab.store() {
            return None;
        }
        // In a larger cluster, other nodes may share the minority side of the partition.
        let mut own = vec![node];
        for _ in 0..self.rng.below(u32::from(self.lab.nodes.saturating_sub(1) / 2).max(1)) {
            own.push(self.any_node());
        }
        let (own, mut others): (Vec<u16>, Vec<u16>) =
            (0..self.lab.nodes).partition(|other| own.contains(other));
        others.extend(self.lab.store().filter(|_| self.rng.chance(0.6)));
        let is_down = queue.schedule.moves.iter().any(|one| {
            matches!(one.action, Action::Crash { node: down, .. } if down == node)
                && at_ns <= one.at_ns + one.for_ns
                && one.at_ns <= at_ns.saturating_add(for_ns)
        });
        let action = match node_fault {
            _ if at_ns >= self.until_ns => return None,
            NodeFault::Crash if is_down || self.crashes == CRASHES_MAX => return None,
            NodeFault::Crash => {
                self.crashes += 1;
                let some = self.rng.below(101) as u8;
                Action::Crash { node, keeps_percent: pick(&mut self.rng, &[0, 0, 0, 100, some]) }
            }
            NodeFault::Pause => Action::Pause { node },
            _ if others.is_empty() => return None,
            NodeFault::Isolate | NodeFault::DropOutgoing => {
                Action::Cut { from: own, to: others, both_ways: node_fault == NodeFault::Isolate }
            }
            NodeFault::DropIncoming => Action::Cut { from: others, to: own, both_ways: false },
        };
        Some(queue.add(self.clamped_fault(at_ns, for_ns, action)))
    }
}
