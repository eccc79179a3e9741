//! How a query proxy buffers, releases and evicts queries whose shard has no primary.

use super::QueryProxy;
use crate::event::{Part, SqlEvent, SqlHost, SqlTimer};
use crate::settings::Buffering;
use faultline_engine::{Context, SimDuration, Ticket};
use faultline_workload::operation::{Cause, Outcome};

/// Interval at which non-empty failover buffers are checked for expired queries.
const BUFFER_LOOK_EVERY: SimDuration = SimDuration::from_ms(10);

impl QueryProxy {
    /// Buffers a query until its shard has a primary. Returns `false` if the query cannot be buffered.
    pub(super) fn keep<P: SqlHost>(&mut self, part: Part, is_write: bool, ctx: &mut Context<P>) -> bool {
        let Some(settings) = self.settings.buffering else {
            return false;
        };
        let now = ctx.monotonic();
        let shard = usize::from(part.shard);
        let is_meant = if settings.planned_only { self.map.shards[shard].switches_over } else { is_write };
        if !is_meant || !self.buffers[shard].accepts(now, &settings) {
            return false;
        }
        self.make_room(&settings, ctx);
        if let Some(query) = self.queries.get_mut(part.query)
            && let Some(drained) = query.drains.take()
        {
            self.buffers[usize::from(drained)].finish_draining();
        }
        if self.buffers[shard].keep(now, part.query) {
            ctx.output(SqlEvent::BufferingBegan { shard: part.shard as u8, node: ctx.id() });
        }
        self.set_buffer_timer(ctx);
        true
    }

    /// Evicts the oldest buffered query if the buffers are full.
    pub(super) fn make_room<P: SqlHost>(&mut self, settings: &Buffering, ctx: &mut Context<P>) {
        if self.buffered() < settings.size as usize {
            return;
        }
        let of_failover =
            self.buffers.iter_mut().filter(|buffer| !buffer.is_empty()).min_by_key(|buffer| buffer.oldest());
        let oldest = of_failover.and_then(|buffer| buffer.give_up_oldest());
        if let Some(query) = oldest.or_else(|| self.paused.pop_front().map(|(_, part)| part.query)) {
            self.give_up(query, ctx);
        }
    }

    pub(super) fn set_buffer_timer<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        if !std::mem::replace(&mut self.buffer_timer_set, true) {
            ctx.set_timer(BUFFER_LOOK_EVERY, SqlTimer::Buffer);
        }
    }

    pub(super) fn give_up<P: SqlHost>(&mut self, query: Ticket, ctx: &mut Context<P>) {
        if let Some(round) = self.queries.get_mut(query).map(|query| query.round) {
            let part = Part::first(query, 0, 0, round);
            self.part_failed(part, Outcome::Failed(Cause::BufferGivenUp), ctx);
        }
    }

    /// Fails the buffered queries that have expired, and ends buffering for failovers that take too long.
    pub(super) fn expire_buffered<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let Some(settings) = self.settings.buffering else {
            return;
        };
        let now = ctx.monotonic();
        for shard in 0..self.buffers.len() {
            while let Some(query) = self.buffers[shard].expired(now, &settings) {
                self.give_up(query, ctx);
            }
            if self.buffers[shard].is_overdue(now, &settings) {
                self.end_buffering(shard, ctx);
            } else if settings.planned_only {
                // A multi-shard read may have moved to another buffer, and freed its drain slot here.
                self.drain_buffer(shard, ctx);
            }
        }
        self.expire_paused(now, ctx);
        self.buffer_timer_set =
            !self.paused.is_empty() || self.buffers.iter().any(|buffer| buffer.is_on() || !buffer.is_empty());
        if self.buffer_timer_set {
            ctx.set_timer(BUFFER_LOOK_EVERY, SqlTimer::Buffer);
        }
    }

    pub(super) fn end_buffering<P: SqlHost>(&mut self, shard: usize, ctx: &mut Context<P>) {
        let kept = self.buffers[shard].len() as u32;
        self.buffers[shard].end(ctx.monotonic());
        ctx.output(SqlEvent::BufferingEnded { shard: shard as u8, node: ctx.id(), kept });
        self.drain_buffer(shard, ctx);
    }

    pub(super) fn drain_buffer<P: SqlHost>(&mut self, shard: usize, ctx: &mut Context<P>) {
        let Some(settings) = self.settings.buffering else {
            return;
        };
        while let Some(ticket) = self.buffers[shard].release_next(settings.drain) {
            match self.queries.get_mut(ticket).filter(|query| query.drains.is_none()) {
                Some(query) => {
                    query.drains = Some(shard as u16);
                    let round = query.round;
                    let part = Part::first(ticket, shard as u16, 0, round);
                    self.retry(part, ctx);
                }
                // The query has timed out, or another shard's buffer has released it.
                None => self.buffers[shard].finish_draining(),
            }
        }
    }

    pub(super) fn drained<P: SqlHost>(&mut self, drains: Option<u16>, ctx: &mut Context<P>) {
        if let Some(shard) = drains {
            self.buffers[usize::from(shard)].finish_draining();
            self.drain_buffer(usize::from(shard), ctx);
        }
    }
}
