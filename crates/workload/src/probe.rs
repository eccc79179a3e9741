//! Staleness probes: reads sent after a write, to measure when the write becomes visible.
//!
//! After one of its writes is acknowledged, a client reads the key again after a delay, through any endpoint
//! like an ordinary read. There are two kinds of delay:
//!
//! - *listed*: given by the scenario. Each write is probed at one of them, round-robin.
//! - *searching*: each client searches for the delay at which one read in a thousand is stale, so that no
//!   scenario has to supply it. The estimate (the *reach*) starts at 1 ms. A stale response raises it by a
//!   step, and a fresh one lowers it by a thousandth of a step (Kaernbach 1991, weighted up-down method).
//!   Steps shrink with the number of stale responses (Robbins and Monro 1951).
//!
//! A client that crashes forgets its scheduled probes, and a paused client skips them.

use super::operation::Versioned;
use faultline_engine::{Purpose, SimDuration, Stream};

/// The fraction of stale reads, one in a thousand, at which the search for the write visibility delay aims.
pub const STALE_SHARE_SOUGHT: f64 = 0.001;
/// The shortest and longest delay between a write and its probe read that the search for the visibility delay
/// tries.
const REACH_MS_MIN: f64 = 0.001;
const REACH_MS_MAX: f64 = 60_000.0;
const REACH_MS_FIRST: f64 = 1.0;
/// Half-width of the range of probe delays around the current estimate, in log space: about a seventh either
/// way.
const SPREAD: f64 = 0.15;
/// The smallest step, in log space, of the search for the write visibility delay.
const STEP_MIN: f64 = 0.03;
/// Exponent by which the search step shrinks with the number n of stale responses: faster than 1/√n, slower
/// than 1/n.
const STEP_EXPONENT: f64 = -0.75;

/// Configures the staleness probes that follow each write.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ProbeSettings {
    /// Fixed probe delays. Each write is probed once, at the next delay in round-robin order.
    pub listed: Vec<SimDuration>,
    /// Number of additional probes per write that search for the 99.9th-percentile visibility delay.
    pub searching: u32,
}

/// A staleness probe: a read sent at a known delay after a write.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Probe {
    /// The value and version of the probed write.
    pub written: Versioned,
    /// The delay from the write's acknowledgement to the sending of the probe.
    pub after: SimDuration,
    /// Index of the probe's delay in the scenario's list; `None` if the delay was chosen by the adaptive
    /// search.
    pub listed: Option<u8>,
}

impl Probe {
    /// Returns whether the probe read something older than the probed write.
    pub fn is_stale(&self, read: &Versioned) -> bool {
        self.written.is_newer_than(read)
    }
}

/// Chooses the delays of one client's staleness probes.
#[derive(Clone)]
pub struct Prober {
    settings: ProbeSettings,
    stream: Stream,
    /// Index of the listed delay to use for the next write.
    next_listed: usize,
    reach_ms: f64,
    stale_answers: u32,
    step: f64,
    /// The factor by which an up-to-date probe read shrinks the estimate of the write visibility delay.
    shrink: f64,
}

impl Prober {
    pub fn new(settings: ProbeSettings, seed: u64, client: &str) -> Prober {
        let mut prober = Prober {
            settings,
            stream: Stream::named(seed, Purpose::Probe, client),
            next_listed: 0,
            reach_ms: REACH_MS_FIRST,
            stale_answers: 0,
            step: 0.0,
            shrink: 1.0,
        };
        prober.set_step();
        prober
    }

    /// Returns the number of probes sent after each write.
    pub fn per_write(&self) -> usize {
        usize::from(!self.settings.listed.is_empty()) + self.settings.searching as usize
    }

    /// Calls `each` with every probe to send for the write `written`.
    pub fn draw(&mut self, written: Versioned, mut each: impl FnMut(Probe)) {
        if !self.settings.listed.is_empty() {
            let place = self.next_listed;
            self.next_listed = (place + 1) % self.settings.listed.len();
            each(Probe { written, after: self.settings.listed[place], listed: Some(place as u8) });
        }
        for _ in 0..self.settings.searching {
            let around = libm::exp(SPREAD * (2.0 * self.stream.unit() - 1.0));
            let after = SimDuration::from_ms_f64(self.reach_ms * around);
            each(Probe { written, after, listed: None });
        }
    }

    /// Updates the estimate of the write visibility delay from a probe read. Ignores probes whose delay comes
    /// from the scenario's list, or is far from the current estimate.
    pub fn learn(&mut self, probe: &Probe, is_stale: bool) {
        let reach = SimDuration::from_ms_f64(self.reach_ms);
        let (least, most) = (reach.scaled(libm::exp(-2.0 * SPREAD)), reach.scaled(libm::exp(2.0 * SPREAD)));
        if probe.listed.is_some() || probe.after < least || probe.after > most {
            return;
        }
        if is_stale {
            self.reach_ms *= libm::exp(self.step);
            self.stale_answers += 1;
            self.set_step();
        } else {
            self.reach_ms *= self.shrink;
        }
        self.reach_ms = self.reach_ms.clamp(REACH_MS_MIN, REACH_MS_MAX);
    }

    fn set_step(&mut self) {
        let shrunk = libm::pow(f64::from(self.stale_answers) + 1.0, STEP_EXPONENT);
        self.step = shrunk.max(STEP_MIN);
        self.shrink = libm::exp(-self.step * STALE_SHARE_SOUGHT / (1.0 - STALE_SHARE_SOUGHT));
    }
}
