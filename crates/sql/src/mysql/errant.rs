//! Errant transactions as work for a person.
//!
//! After a failover, a server can have transactions that the new primary lacks: it has diverged. No program knows whether
//! they matter. So the server stays out, as one that VTOrc has drained (`--change-tablets-with-errant-gtid-to-drained`):
//! it follows nobody, answers no reads and is no candidate in a failover, until a person has it rebuilt.
//!
//! Simplified: the server finds out as soon as it asks its new source, and again after each restart. Real MySQL can follow
//! a new source and stay different without a word.

use super::MySql;
use crate::event::{SqlEvent, SqlHost};
use faultline_engine::Context;

/// Where a server is with its errant transactions.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Divergence {
    None,
    WaitsForPerson,
    /// A person has written them off.
    MayRebuild,
    /// They are reported as dropped, and the copy has begun.
    Rebuilds,
}

impl MySql {
    /// Whether it has errant transactions, and waits for a person.
    pub fn is_diverged(&self) -> bool {
        self.divergence == Divergence::WaitsForPerson
    }

    /// Its source offers a copy that lacks `errant` of its transactions: how many it newly gives up, or none if it stays out.
    pub(super) fn write_off<P: SqlHost>(&mut self, errant: u64, ctx: &mut Context<P>) -> Option<u64> {
        match self.divergence {
            Divergence::None if errant > 0 && self.settings.failover.rebuild_by_hand => {
                self.divergence = Divergence::WaitsForPerson;
                ctx.output(SqlEvent::Diverged { node: ctx.id(), errant });
                None
            }
            Divergence::None => Some(errant),
            Divergence::WaitsForPerson => None,
            Divergence::MayRebuild => {
                self.divergence = Divergence::Rebuilds;
                Some(errant)
            }
            Divergence::Rebuilds => Some(0),
        }
    }

    pub(super) fn rebuild_by_hand<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        if self.is_diverged() {
            self.divergence = Divergence::MayRebuild;
            self.connect(ctx);
        }
    }
}
