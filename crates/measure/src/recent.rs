//! The latencies of the last second.

use faultline_engine::order::ascending;
use faultline_engine::{SimDuration, SimTime};
use std::collections::VecDeque;
use std::rc::Rc;

/// Maximum latency samples kept for the last second's percentiles, per operation type.
const RECENT_MAX: usize = 4_096;
const RECENT_SPAN: SimDuration = SimDuration::from_ms(1_000);

/// A bounded buffer of recent latencies, in completion order.
#[derive(Clone, Default)]
pub struct Recent(Rc<VecDeque<(SimTime, u32)>>);

impl Recent {
    pub fn push(&mut self, now: SimTime, latency: SimDuration) {
        let recent = Rc::make_mut(&mut self.0);
        // Old entries would only make checkpoints larger.
        while recent.len() == RECENT_MAX
            || recent.front().is_some_and(|(at, _)| now.since(*at) >= RECENT_SPAN)
        {
            recent.pop_front();
        }
        recent.push_back((now, u32::try_from(latency.0 / 1_000).unwrap_or(u32::MAX)));
    }

    /// Returns latency quantiles in ms for operations completed in the last second, or zeros if there were
    /// none.
    pub fn quantiles_ms<const N: usize>(&self, now: SimTime, quantiles: [f64; N]) -> [f64; N] {
        let recent = self.0.iter().rev().take_while(|(at, _)| now.since(*at) < RECENT_SPAN);
        let micros = ascending(recent.map(|(_, micros)| u64::from(*micros)));
        quantiles.map(|quantile| {
            let rank = ((micros.len() as f64 * quantile).ceil() as usize).saturating_sub(1);
            micros.get(rank).map_or(0.0, |micros| *micros as f64 / 1e3)
        })
    }
}
