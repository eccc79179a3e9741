//! How many requests of each client have ended and failed lately, so that the users of a zone can say what they get.

use faultline_engine::{NodeId, SimDuration, SimTime};

/// Counts are kept for the slot that is open and for two whole ones, which make a second.
const SLOT: SimDuration = SimDuration::from_ms(500);
const SLOTS: usize = 3;

#[derive(Clone, Copy, Default)]
struct Slot {
    number: u64,
    ended: u32,
    failed: u32,
}

/// By node.
#[derive(Clone, Default)]
pub(crate) struct ClientAnswers(Vec<[Slot; SLOTS]>);

impl ClientAnswers {
    #[inline]
    pub fn record(&mut self, client: NodeId, has_failed: bool, now: SimTime) {
        if self.0.len() <= client.index() {
            self.0.resize(client.index() + 1, Default::default());
        }
        let number = now.0 / SLOT.0;
        let slot = &mut self.0[client.index()][number as usize % SLOTS];
        if slot.number != number {
            *slot = Slot { number, ..Slot::default() };
        }
        slot.ended += 1;
        slot.failed += u32::from(has_failed);
    }

    /// The requests that ended in the last two whole slots, and those of them that failed.
    pub fn recent(&self, client: NodeId, now: SimTime) -> (u32, u32) {
        let is_recent = |slot: &&Slot| (1..SLOTS as u64).contains(&(now.0 / SLOT.0 - slot.number));
        let slots = self.0.get(client.index()).into_iter().flatten().filter(is_recent);
        slots.fold((0, 0), |(ended, failed), slot| (ended + slot.ended, failed + slot.failed))
    }
}
