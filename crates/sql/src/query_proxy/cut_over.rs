//! Buffering during the cut-over of a range move, when the source shard refuses writes to the range.
//!
//! VTGate buffers these writes like those of a planned failover, and routes them again when the keyspace's
//! shards have changed (`discovery/keyspace_events.go`). A pause that is called off changes no shard map, so
//! the proxy also tries the oldest write from time to time. Each write that succeeds releases the next.

use super::QueryProxy;
use crate::event::{Part, SqlHost};
use faultline_engine::{Context, SimTime};

/// Number of redirects after which a refusal is taken for a pause, and not for an outdated shard map.
const REDIRECTS_BEFORE: u8 = 2;

impl QueryProxy {
    /// Buffers a write that its shard has refused as not its own. Returns `false` if it cannot be buffered.
    pub(super) fn keep_for_cut_over<P: SqlHost>(&mut self, part: Part, ctx: &mut Context<P>) -> bool {
        let Some(settings) = self.settings.buffering.filter(|_| part.redirects >= REDIRECTS_BEFORE) else {
            return false;
        };
        self.make_room(&settings, ctx);
        let Some(query) = self.queries.get_mut(part.query) else { return false };
        let since = *query.paused_since.get_or_insert(ctx.monotonic());
        if let Some(shard) = query.drains.take() {
            self.buffers[usize::from(shard)].finish_draining();
        }
        let place = self.paused.partition_point(|(other, _)| *other <= since);
        self.paused.insert(place, (since, part));
        self.set_buffer_timer(ctx);
        true
    }

    /// Sends up to `count` of the buffered writes again, oldest first.
    pub(super) fn resume_paused<P: SqlHost>(&mut self, count: u32, ctx: &mut Context<P>) {
        for _ in 0..count {
            let Some((_, part)) = self.paused.pop_front() else { return };
            self.retry(part, ctx);
        }
    }

    /// Fails the buffered writes that have waited for longer than the buffer's window, and tries the oldest
    /// of the others.
    pub(super) fn expire_paused<P: SqlHost>(&mut self, now: SimTime, ctx: &mut Context<P>) {
        let Some(settings) = self.settings.buffering else { return };
        while let Some((since, part)) = self.paused.front().copied()
            && (now.since(since) >= settings.window || self.queries.get(part.query).is_none())
        {
            self.paused.pop_front();
            self.give_up(part.query, ctx);
        }
        self.resume_paused(1, ctx);
    }
}
