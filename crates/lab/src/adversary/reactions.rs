//! The tactics that react to an event at a node, such as a sent message or a disk sync.

use super::{Adversary, JUST_AFTER_NS, Silence};
use crate::MS;
use crate::node::NodeEvent;
use crate::simulation::MoveQueue;
use crate::tactics::{DurationRange, NodeFault, Tactic, pick};
use faultline_lab_model::{Action, Request};
use faultline_lab_runtime::Role;
use std::collections::BTreeSet;

/// Time that most programs need to replace a leader.
pub(super) const FAILOVER_NS: u64 = 1_000 * MS;
/// Time that a message and its reply need at most, including a disk sync.
const EXCHANGE_NS: u64 = 15 * MS;

impl Adversary<'_> {
    /// Lets the event-driven tactics react to an event at `node`. `unsynced` is the number of that node's writes that
    /// are not yet durable.
    pub fn observe(
        &mut self,
        now_ns: u64,
        (node, unsynced): (u16, usize),
        node_event: &NodeEvent,
        queue: &mut MoveQueue,
    ) {
        let (at_ns, clients) = (now_ns + JUST_AFTER_NS, self.lab.nodes);
        let is_unsynced = unsynced > 0;
        if now_ns < self.from_ns || at_ns >= self.until_ns {
            return;
        }
        self.race_timer(now_ns, node, node_event, queue);
        let sent = match node_event {
            NodeEvent::Received(packet)
                if node == clients && matches!(packet.envelope.role, Role::Reply(_)) =>
            {
                if &*packet.envelope.kind != "error" && self.rng.chance(self.follow_up) {
                    let (reads, node) =
                        (self.lab.workload.reads(&self.requests), self.other_node(packet.id.0));
                    let read = pick(&mut self.rng, &reads);
                    self.request(at_ns, node, read, queue);
                }
                return;
            }
            NodeEvent::Sent { to: Ok(to), packet, .. } if node != clients => {
                Some((*to, &*packet.envelope.kind))
            }
            NodeEvent::Waits { is_sync: true, .. } => None,
            _ => return,
        };
        let is_reply = sent.is_some_and(|(to, kind)| to == clients && kind == "read_ok");
        if let Some((_, read)) = self.last_reply.take_if(|(own, _)| *own == node && is_reply) {
            self.silence = Some(Silence { node, sent_ns: now_ns..=now_ns, except: None });
            self.replace_victim(NodeFault::Isolate, node, (at_ns + EXCHANGE_NS / 2, 0), queue);
            let other = self.other_node(node);
            self.request(at_ns + EXCHANGE_NS, other, read, queue);
        }
        for index in 0..self.tactics.len() {
            match (&self.tactics[index], sent) {
                (&Tactic::CrashAfterSend { ref trigger, down, with_all, if_unsynced }, Some((to, kind)))
                    if (is_unsynced || !if_unsynced) && trigger.fires((node, to), kind, &mut self.rng) =>
                {
                    for victim in (0..clients).filter(|other| with_all || *other == node) {
                        let down_ns = self.draw(down);
                        if self.inject_node_fault(NodeFault::Crash, victim, (at_ns, down_ns), queue).is_some()
                            && victim == node
                        {
                            self.swap_victim(now_ns, (node, to), at_ns, queue);
                        }
                    }
                }
                (&Tactic::LoseUnsynced { ref trigger, with_all, hide_peer, only_peer }, Some((to, kind)))
                    if is_unsynced
                        && to != node
                        && now_ns >= self.cooldown_until_ns
                        && trigger.fires((node, to), kind, &mut self.rng) =>
                {
                    if only_peer {
                        self.silence = Some(Silence { node, sent_ns: now_ns..=now_ns, except: Some(to) });
                    }
                    self.lose_unsynced(at_ns, (node, to), with_all, hide_peer, queue);
                }
                (Tactic::SilenceSender { trigger }, Some((to, kind)))
                    if to != clients
                        && now_ns >= self.cooldown_until_ns
                        && self.victim.is_none_or(|(victim, _)| victim != node && victim != to)
                        && trigger.fires((node, to), kind, &mut self.rng) =>
                {
                    self.silence_sender(at_ns, node, queue);
                }
                (Tactic::DivergentLog { trigger }, Some((to, kind)))
                    if to != clients
                        && now_ns >= self.cooldown_until_ns
                        && trigger.fires((node, to), kind, &mut self.rng) =>
                {
                    self.diverge(at_ns, node, queue);
                }
                (&Tactic::PartialWrite { ref trigger, hide_peer }, Some((to, kind)))
                    if to != node
                        && to < clients
                        && self.silence.is_none()
                        && trigger.fires((node, to), kind, &mut self.rng) =>
                {
                    self.partial_write(now_ns, (node, to), hide_peer, queue);
                }
                (&Tactic::CrashBeforeSync { node: own, chance, down }, None)
                    if own.is_none_or(|own| own == node) && self.rng.chance(chance) =>
                {
                    let down_ns = self.draw(down);
                    self.inject_node_fault(NodeFault::Crash, node, (at_ns, down_ns), queue);
                }
                (&Tactic::IsolateSender { ref trigger, wait, cooldown, node_fault }, Some((to, kind)))
                    if to != clients
                        && now_ns >= self.cooldown_until_ns
                        && self.victim.is_none_or(|(victim, _)| victim != node)
                        && trigger.fires((node, to), kind, &mut self.rng) =>
                {
                    let times = (now_ns + self.draw(wait), self.draw(cooldown));
                    self.replace_victim(node_fault, node, times, queue);
                }
                _ => {}
            }
        }
    }

    /// Crashes `node`, which has just sent `peer` a message while it had unsynced writes, and reads from it after its
    /// restart ([`Tactic::LoseUnsynced`]). `with_all` crashes the other nodes too; otherwise `hide_peer` disables
    /// `peer`.
    fn lose_unsynced(
        &mut self,
        at_ns: u64,
        (node, peer): (u16, u16),
        with_all: bool,
        hide_peer: Option<NodeFault>,
        queue: &mut MoveQueue,
    ) {
        // While the node is down, the peer can act on the message, for example acknowledge a client's write.
        let down_ns = self.draw(DurationRange(4.0, 40.0));
        let Some(crash) = self.inject_node_fault(NodeFault::Crash, node, (at_ns, down_ns), queue) else {
            return;
        };
        if let Action::Crash { keeps_percent: keeps_percent @ 100, .. } =
            &mut queue.schedule.moves[crash].action
        {
            *keeps_percent = 0;
        }
        let (up_ns, mut reads_ns) = (at_ns + down_ns, at_ns + down_ns);
        if with_all {
            let others_ns = pick(&mut self.rng, &[at_ns, up_ns]);
            for other in (0..self.lab.nodes).filter(|other| *other != node) {
                self.inject_node_fault(NodeFault::Crash, other, (others_ns, down_ns), queue);
            }
            reads_ns += down_ns;
        } else if let Some(node_fault) = hide_peer {
            (0..crash).for_each(|index| queue.end(index, up_ns));
            let peer = if peer < self.lab.nodes { peer } else { self.other_node(node) };
            self.replace_victim(node_fault, peer, (up_ns, 0), queue);
        }
        // A write or another crash could hide the loss, so they often wait for a failover and a second round of reads.
        let calm_ns = reads_ns + self.scale * pick(&mut self.rng, &[0, FAILOVER_NS, FAILOVER_NS]);
        self.cooldown_until_ns = calm_ns;
        self.next_actions.entry(None).and_modify(|next_ns| *next_ns = (*next_ns).max(calm_ns));
        for at_ns in BTreeSet::from([reads_ns, calm_ns]) {
            for read in self.lab.workload.reads(&self.requests) {
                self.request(at_ns + JUST_AFTER_NS, node, read, queue);
            }
        }
    }

    /// Sends `node` a change that it cannot pass on, and isolates it once the replies to its earlier messages have
    /// arrived ([`Tactic::SilenceSender`]).
    fn silence_sender(&mut self, at_ns: u64, node: u16, queue: &mut MoveQueue) {
        if let Some(change) = self.lab.workload.random_change(&mut self.rng, &self.requests) {
            self.request(at_ns, node, change, queue);
        }
        self.silence = Some(Silence { node, sent_ns: at_ns..=at_ns + EXCHANGE_NS, except: None });
        // By the end of the cooldown, the former victim has heard that it was replaced.
        let cooldown_ns = self.draw(DurationRange(150.0, 250.0));
        self.replace_victim(NodeFault::Isolate, node, (at_ns + EXCHANGE_NS, cooldown_ns), queue);
        // Other requests would give the next leader a newer log.
        self.next_actions.remove(&None);
    }

    /// Loses the messages that `node` is sending, if the latest request is a write ([`Tactic::PartialWrite`]). With
    /// `hide_peer`, the one to `peer` gets through.
    fn partial_write(
        &mut self,
        now_ns: u64,
        (node, peer): (u16, u16),
        hide_peer: Option<NodeFault>,
        queue: &mut MoveQueue,
    ) {
        let Some(&Request::Write { key, .. }) = self.requests.last() else { return };
        let (at_ns, later_ns) = (now_ns + JUST_AFTER_NS, now_ns + EXCHANGE_NS);
        self.silence = Some(Silence { node, sent_ns: now_ns..=now_ns, except: hide_peer.map(|_| peer) });
        // Another write of the key would repair the damage.
        self.next_actions.remove(&None);
        let Some(node_fault) = hide_peer else {
            let read = Request::Read { key: Some(key) };
            self.last_reply = Some((node, read));
            return self.request(later_ns, node, read, queue);
        };
        self.inject_node_fault(NodeFault::Crash, node, (at_ns, EXCHANGE_NS / 2), queue);
        self.replace_victim(node_fault, peer, (later_ns, 0), queue);
        if let Some(Request::Write { value, .. }) =
            self.lab.workload.random_change(&mut self.rng, &self.requests)
        {
            self.request(later_ns, node, Request::Write { key, value }, queue);
        }
    }

    /// Schedules requests to arrive just before a node's timer fires, so that periodic gossip carries
    /// unsynced writes. Other protocols send in response to a request, and need no such timing.
    fn race_timer(&mut self, now_ns: u64, node: u16, node_event: &NodeEvent, queue: &mut MoveQueue) {
        let needs_unsynced_writes =
            |tactic: &Tactic| matches!(tactic, Tactic::CrashAfterSend { if_unsynced: true, .. });
        match node_event {
            _ if !self.lab.workload.converges() || !self.tactics.iter().any(needs_unsynced_writes) => {}
            NodeEvent::Sent { packet, .. } if node == self.lab.clients() => {
                _ = self.request_sent_ns.insert(packet.id.2, now_ns)
            }
            NodeEvent::Received(packet) if packet.id.0 == self.lab.clients() => {
                self.delays_ns.extend(
                    self.request_sent_ns
                        .get(&packet.id.2)
                        .map(|request_sent_ns| (node, now_ns - request_sent_ns)),
                );
            }
            NodeEvent::Waits { for_ns, .. } => {
                let wait_ns =
                    self.delays_ns.get(&node).and_then(|delay_ns| for_ns.checked_sub(delay_ns + MS / 2));
                if let Some(wait_ns) =
                    wait_ns.filter(|wait_ns| now_ns + wait_ns < self.until_ns && self.rng.chance(0.5))
                {
                    let request = self.lab.workload.draw(&mut self.rng, self.keys, &self.requests);
                    self.request(now_ns + wait_ns + JUST_AFTER_NS, node, request, queue);
                }
            }
            _ => {}
        }
    }
}
