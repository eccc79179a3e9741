//! Workers that are added and taken away while the service runs.
//!
//! Those that stand by are switched off. One that is added says that it is there, and the coordinator deals the
//! partitions out anew. One that is to go says so: it gets no more partitions and gives its own up as always, with a
//! last checkpoint of each. When it has none it leaves its group, and is switched off. So nobody waits for a session
//! to run out, and nothing is counted again.
//!
//! Left out: who decides. An operator does, or the scenario; nothing scales by itself.

use super::Worker;
use crate::message::{ServiceEvent, ServiceHost};
use crate::settings::Trigger;
use faultline_engine::Context;
use faultline_event_log::message::LogMessage;

/// Whether a worker is wanted.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Standing {
    Runs,
    /// It gives up what it has.
    Leaves,
    /// It is switched off.
    StandsBy,
}

impl Worker {
    pub fn standing(&self) -> Standing {
        self.standing
    }

    /// So many are to run, the first ones; or as many as in the beginning.
    pub(super) fn scale<P: ServiceHost>(&mut self, workers: Option<usize>, ctx: &mut Context<P>) {
        let is_wanted = self.index < workers.unwrap_or(self.settings.processing.workers);
        match self.standing {
            Standing::StandsBy if is_wanted => {
                self.standing = Standing::Runs;
                self.is_working = self.settings.processing.trigger == Trigger::Stream;
                ctx.output(ServiceEvent::Added { node: ctx.id(), is_on: self.is_working });
                self.say_alive(ctx);
            }
            Standing::Leaves if is_wanted => self.standing = Standing::Runs,
            Standing::Runs if !is_wanted => {
                self.standing = Standing::Leaves;
                self.say_alive(ctx);
            }
            _ => {}
        }
    }

    /// It has nothing any more, and leaves.
    pub(super) fn leave<P: ServiceHost>(&mut self, ctx: &mut Context<P>) {
        self.standing = Standing::StandsBy;
        self.is_working = false;
        ctx.send(self.fetcher.member.coordinator(&self.settings.log), LogMessage::MemberLeaves);
        ctx.output(ServiceEvent::TakenAway { node: ctx.id() });
    }
}
