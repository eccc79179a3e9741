//! The trace hash: a running hash over all events of a run.
//!
//! The hash covers, with their times, every event that a node handles, every message that arrives or is lost,
//! blocked or shed, every fault and every output. A message contributes its class and its nodes, not its
//! payload. Two runs with the same hash did the same things in the same order. The hash is a fingerprint for
//! reproduction, not a defence against forgery.

use super::time::SimTime;

/// The type of an event recorded in the trace hash.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u64)]
pub enum TraceKind {
    Start = 1,
    Arrive,
    Serve,
    Timer,
    Work,
    Disk,
    Shed,
    Lost,
    Stopped,
    Duplicated,
    Broken,
    Output,
    FaultBegins,
    FaultLifts,
    Control,
    PowerOff,
    PowerOn,
}

/// The running trace hash and the number of events folded into it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Trace {
    hash: u64,
    entries: u64,
}

impl Default for Trace {
    fn default() -> Self {
        Trace { hash: 0xcbf2_9ce4_8422_2325, entries: 0 }
    }
}

impl Trace {
    /// Folds an event into the trace hash: its time, kind, node and one word of detail.
    #[inline(always)]
    pub fn fold(&mut self, now: SimTime, kind: TraceKind, node: u32, word: u64) {
        self.entries += 1;
        self.word(now.0);
        self.word((kind as u64) << 32 | u64::from(node));
        self.word(word);
    }

    /// Folds an additional word of the current event into the trace hash.
    #[inline(always)]
    pub fn word(&mut self, word: u64) {
        // Multiply and xor-shift, with FxHash's odd multiplier. It uses only 64-bit arithmetic, because
        // WebAssembly has no 128-bit products.
        let mixed = (self.hash ^ word).wrapping_mul(0x517c_c1b7_2722_0a95);
        self.hash = mixed ^ (mixed >> 29);
    }

    pub fn hash(&self) -> u64 {
        self.hash
    }
}
