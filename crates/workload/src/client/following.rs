//! Writes that a client follows until it can read them: so it is found how long a counting service takes.

use super::{Client, ClientHost, ClientTimer, MALFORMED_ROWS, Waiting};
use crate::client_event::ClientEvent;
use crate::operation::{KeyId, Request, Response, Versioned};
use faultline_engine::{Context, SimDuration, SimTime};

/// A write that is followed: it is read again and again until it is in what is read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Follow {
    pub key: KeyId,
    /// When it was asked for.
    pub at: SimTime,
    /// What a read is asked with, and what it must at least answer.
    pub place: u64,
    pub least: u64,
}

/// Time between reads that follow a write: at least, and one part in so many of the time since the write. So what takes
/// long is told less exactly, and not asked for without end.
const FOLLOW_EVERY: SimDuration = SimDuration::from_ms(100);
const FOLLOW_PARTS: u64 = 20;
/// After this it is given up.
const FOLLOW_FOR: SimDuration = SimDuration::from_ms(7_200_000);
/// Writes that one client follows at a time; others are not followed.
const FOLLOWED_MAX: usize = 256;

impl Client {
    /// A service has taken a write, and said where it is.
    pub(super) fn follow_if_asked<P: ClientHost>(
        &mut self,
        waiting: &Waiting,
        written: &Versioned,
        ctx: &mut Context<P>,
    ) {
        let request = &waiting.request;
        let (follow_every, place) = match (self.settings.service, &self.settings.events) {
            (Some(service), _) => {
                let window = ((waiting.invoked.0 / service.window.0) as u32).min(service.windows - 1);
                (service.follow_every, followed_place(window, written.value as u32))
            }
            // These reads are like any other, so caches answer them too.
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

    /// A read that follows a write has ended.
    pub(super) fn looked_for<P: ClientHost>(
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
            self.look_again(follow, ctx);
        }
    }

    pub(super) fn look_again<P: ClientHost>(&mut self, follow: Follow, ctx: &mut Context<P>) {
        let since = ctx.monotonic().since(follow.at);
        if since < FOLLOW_FOR {
            let wait = FOLLOW_EVERY.max(SimDuration(since.0 / FOLLOW_PARTS));
            ctx.set_timer(wait, ClientTimer::Follow(follow));
        } else {
            self.followed -= 1;
        }
    }
}

/// How a read says that it follows a write, of a window and one of its sub-counts.
fn followed_place(window: u32, sub_count: u32) -> u64 {
    (u64::from(window) << 8 | u64::from(sub_count)) + 1
}

/// The window and the sub-count that a read follows a write to; none if it follows none.
pub fn followed(request: &Request) -> Option<(u32, u32)> {
    let packed = request.after.checked_sub(1)?;
    Some(((packed >> 8) as u32, (packed & 0xFF) as u32))
}
