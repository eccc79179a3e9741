//! The tactics that lose, delay or duplicate a message as it arrives.

use super::{Adversary, JUST_AFTER_NS, Silence};
use crate::simulation::MoveQueue;
use crate::tactics::{DurationRange, NodeFault, Tactic};
use faultline_engine::world::InFlight;
use faultline_lab_model::MessageFault;

/// The delay of the duplicate that `Tactic::Echo` makes of a message. It is shorter than any disk sync.
const ECHO_DELAY: DurationRange = DurationRange(0.01, 0.9);
/// `Tactic::Echo` stops duplicating messages once the schedule has this many moves, because duplicates multiply in a
/// program that answers each message with another.
const ECHO_MOVES_MAX: usize = 300;

impl Adversary<'_> {
    /// Decides whether to lose, delay or duplicate a message that is about to arrive. Returns the fault and the delay in
    /// ns.
    pub fn choose_message_fault(
        &mut self,
        way: InFlight,
        kind: &str,
        queue: &mut MoveQueue,
    ) -> Option<(MessageFault, u64)> {
        let (at_ns, link) = (way.arrives.0, (way.from.0, way.to.0));
        if at_ns <= self.from_ns || at_ns >= self.until_ns {
            return None;
        }
        let covers = |silence: &Silence| {
            silence.node == link.0 && silence.except != Some(link.1) && silence.sent_ns.contains(&way.sent.0)
        };
        if self.silence.as_ref().is_some_and(covers) {
            return Some((MessageFault::Lost, 0));
        }
        if let [Tactic::RollBack { fate, node_fault }] = self.tactics[..] {
            return self.roll_back(at_ns, link, node_fault, queue).map(|delay_ns| (fate, delay_ns));
        }
        let echoes = |tactic: &Tactic| matches!(tactic, Tactic::Echo { trigger } if trigger.fires(link, kind, &mut self.rng));
        if queue.schedule.moves.len() < ECHO_MOVES_MAX && self.tactics.iter().any(echoes) {
            return Some((MessageFault::Duplicated, ECHO_DELAY.draw(&mut self.rng)));
        }
        let isolation = self.tactics.iter().find_map(|tactic| match tactic {
            Tactic::DelayAndIsolate { trigger, node_fault }
                if at_ns >= self.cooldown_until_ns && trigger.fires(link, kind, &mut self.rng) =>
            {
                Some(*node_fault)
            }
            _ => None,
        });
        if let Some(node_fault) = isolation {
            let for_ns = self.draw(DurationRange(500.0, 1_800.0)).min(self.until_ns - at_ns);
            self.inject_node_fault(node_fault, link.1, (at_ns + JUST_AFTER_NS, for_ns), queue)?;
            self.cooldown_until_ns = at_ns + for_ns + self.draw(DurationRange(50.0, 500.0));
            return Some((MessageFault::Held, for_ns + self.draw(DurationRange(0.01, 20.0))));
        }
        let (fate, delay) = self.tactics.iter().find_map(|tactic| match tactic {
            Tactic::MessageFault { trigger, fate, delay } if trigger.fires(link, kind, &mut self.rng) => {
                Some((*fate, *delay))
            }
            _ => None,
        })?;
        let delay_ns = if fate == MessageFault::Lost { 0 } else { self.draw(delay) };
        if fate != MessageFault::Lost {
            self.swap_victim(at_ns, (link.1, link.0), at_ns + delay_ns, queue);
        }
        Some((fate, delay_ns))
    }

    /// May pick the message due at `at_ns` for late delivery ([`Tactic::RollBack`]), and returns its delay in ns if so.
    /// Schedules a write at the sender just before that delivery, and disables the sender just after it.
    fn roll_back(
        &mut self,
        at_ns: u64,
        (from, to): (u16, u16),
        node_fault: NodeFault,
        queue: &mut MoveQueue,
    ) -> Option<u64> {
        if self.victim.is_some() || from.max(to) >= self.lab.nodes || !self.rng.chance(0.5) {
            return None;
        }
        let delay_ns = self.draw(DurationRange(400.0, 1_200.0));
        let late_ns = at_ns + delay_ns;
        if let Some(change) = self.lab.workload.random_change(&mut self.rng, &self.requests) {
            let before_ns = self.draw(DurationRange(15.0, 60.0));
            self.request(late_ns - before_ns, from, change, queue);
        }
        self.replace_victim(node_fault, from, (late_ns + JUST_AFTER_NS, 0), queue);
        Some(delay_ns)
    }
}
