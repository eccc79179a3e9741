//! Finds the wire that closes a loop of logs, queues and workers.

use crate::design::{Design, Wire};
use crate::flow::closure;
use crate::kind::Kind;
use crate::meaning::Meaning;
use std::collections::VecDeque;

impl Design {
    /// Returns the index of a wire that leads from workers back to their own input. If a loop has several
    /// such wires, returns the last one along an event's path.
    pub(super) fn closing_wire(&self) -> Option<usize> {
        let closes = |(_, wire): &(usize, &Wire)| {
            self.kind_of(wire.from) == Kind::Workers
                && !self.is_store(wire.to)
                && !matches!(wire.meaning, Meaning::Reads | Meaning::Requeues)
                && self.downstream(wire.from).contains(&wire.to)
                && closure([wire.to], |part| self.downstream(part)).contains(&wire.from)
        };
        let closing: Vec<(usize, &Wire)> = self.wires.iter().enumerate().filter(closes).collect();
        let hops = if closing.is_empty() { Vec::new() } else { self.hops_from_users() };
        let rank = |wire: &Wire| (hops[wire.to], usize::MAX - hops[wire.from]);
        closing.into_iter().min_by_key(|(_, wire)| rank(wire)).map(|(place, _)| place)
    }

    /// Returns, for each part, the length of the shortest path from any users; the number of parts if there
    /// is no path.
    fn hops_from_users(&self) -> Vec<usize> {
        let mut hops = vec![self.parts.len(); self.parts.len()];
        let mut next: VecDeque<(usize, usize)> = self.parts_of(Kind::Users).map(|users| (users, 0)).collect();
        while let Some((part, distance)) = next.pop_front() {
            if distance < hops[part] {
                hops[part] = distance;
                next.extend(self.downstream(part).into_iter().map(|part| (part, distance + 1)));
            }
        }
        hops
    }
}
