//! Measures the end-to-end delay of a counting pipeline: the client polls a sample of its writes until they
//! are visible.

use super::{Client, ClientHost, ClientTimer, MALFORMED_ROWS, PendingOperation};
use crate::client_event::ClientEvent;
use crate::operation::{KeyId, Request, Response, Versioned};
use faultline_engine::{Context, SimDuration, SimTime};

/// A write that the client polls for until a read includes it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Follow {
    pub key: KeyId,
    /// The time at which the write was invoked.
    pub at: SimTime,
    /// The time window and partial count to poll, packed for `Request::after`, and the minimum version that
    /// includes the write.
    pub place: u64,
    pub least: u64,
}

/// Minimum interval between polls for a write. The interval grows to the write's age divided by
/// `FOLLOW_PARTS`, which bounds polling at the cost of precision.
const FOLLOW_EVERY: SimDuration = SimDuration::from_ms(100);
const FOLLOW_PARTS: u64 = 20;
/// How long the client polls for a write before giving up.
const FOLLOW_FOR: SimDuration = SimDuration::from_ms(7_200_000);
/// Maximum number of writes that one client polls for at a time; further writes are not sampled.
const FOLLOWED_MAX: usize = 256;

impl Client {
    /// Starts polling until an acknowledged write is visible to reads, if the write is one of those sampled.
    pub(super) fn follow_if_asked<P: ClientHost>(
        &mut self,
        waiting: &PendingOperation,
        written: &Versioned,
        ctx: &mut Context<P>,
    ) {
        let request = &waiting.request;
        let (follow_every, place) = match (self.settings.service, &self.settings.events) {
            (Some(service), _) => {
                let window = ((waiting.invoked.0 / service.window.0) as u32).min(service.windows - 1);
                (service.follow_every, pack_poll_target(window, written.value as u32))
            }
            // These are ordinary reads, so caches can serve them.
            (None, Some(events)) if events.followed.has(events.data.of(request.key)) => {
                (events.follow_every, 0)
            }
            (None, _) => return,
        };
        let is_asked = request.is_write() && follow_every > 0 && written.version > 0;
        let is_sound = request.rows != MALFORMED_ROWS;
        if is_asked
            && is_sound
            && request.id.number().is_multiple_of(follow_every)
            && self.followed < FOLLOWED_MAX
        {
            self.followed += 1;
            let follow = Follow { key: request.key, at: waiting.invoked, place, least: written.version };
            ctx.set_timer(FOLLOW_EVERY, ClientTimer::Follow(follow));
        }
    }

    /// Handles the response to a poll: reports the write as visible, or schedules another poll.
    pub(super) fn on_poll_response<P: ClientHost>(
        &mut self,
        follow: Follow,
        response: &Response,
        ctx: &mut Context<P>,
    ) {
        let since = ctx.monotonic().since(follow.at);
        if response.outcome.is_ok() && response.result.version >= follow.least {
            self.followed -= 1;
            ctx.output(ClientEvent::Shown { after: since });
        } else {
            self.poll_again(follow, ctx);
        }
    }

    pub(super) fn poll_again<P: ClientHost>(&mut self, follow: Follow, ctx: &mut Context<P>) {
        let since = ctx.monotonic().since(follow.at);
        if since < FOLLOW_FOR {
            let wait = FOLLOW_EVERY.max(SimDuration(since.0 / FOLLOW_PARTS));
            ctx.set_timer(wait, ClientTimer::Follow(follow));
        } else {
            self.followed -= 1;
        }
    }
}

/// Packs a time window and the index of a partial count into the non-zero `Request::after` value that marks a
/// polling read.
fn pack_poll_target(window: u32, sub_count: u32) -> u64 {
    (u64::from(window) << 8 | u64::from(sub_count)) + 1
}

/// Returns the time window and the index of the partial count that a read polls, or `None` for an ordinary
/// read.
pub fn followed(request: &Request) -> Option<(u32, u32)> {
    let packed = request.after.checked_sub(1)?;
    Some(((packed >> 8) as u32, (packed & 0xFF) as u32))
}
