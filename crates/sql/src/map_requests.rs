//! How proxies ask for a newer shard map.

use super::event::SqlHost;
use super::message::SqlMessage;
use super::settings::SqlSettings;
use faultline_engine::{Context, SimDuration, SimTime};

/// Interval at which a proxy polls for a newer shard map. Refusals trigger extra requests, at least
/// `REQUESTS_APART` apart.
pub const MAP_REFRESH: SimDuration = SimDuration::from_ms(1_000);
const REQUESTS_APART: SimDuration = SimDuration::from_ms(10);

/// Sends rate-limited shard map requests to the configuration nodes in round-robin order.
#[derive(Clone, Copy, Debug, Default)]
pub struct MapRequests {
    last: SimTime,
    next: usize,
}

impl MapRequests {
    /// Requests a shard map newer than `version`.
    pub fn ask<P: SqlHost>(&mut self, settings: &SqlSettings, version: u32, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        // Without a configuration service, only an operator changes the map.
        if !settings.config.is_empty() && now.since(self.last) >= REQUESTS_APART {
            self.last = now;
            self.next = (self.next + 1) % settings.config.len();
            ctx.send(settings.config[self.next], SqlMessage::MapRequest { version });
        }
    }
}
