//! Manual handling of errant transactions.
//!
//! After a failover, a server can have transactions that the new primary lacks: it has diverged. No program
//! knows whether they matter. So the server is taken out of service, like one that VTOrc has drained
//! (`--change-tablets-with-errant-gtid-to-drained`). It does not replicate, serve reads or stand in a
//! failover until an operator rebuilds it.
//!
//! Simplified: the server detects the divergence as soon as it contacts its new source, and again after each
//! restart. Real MySQL can follow a new source and stay silently different.

use super::MySql;
use crate::event::{SqlEvent, SqlHost};
use faultline_engine::Context;

/// The state of a server with respect to errant transactions.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Divergence {
    None,
    WaitsForPerson,
    /// An operator has approved dropping the errant transactions.
    MayRebuild,
    /// The errant transactions are reported as dropped, and the full copy has begun.
    Rebuilds,
}

impl MySql {
    /// Returns whether the server has errant transactions and waits for an operator.
    pub fn is_diverged(&self) -> bool {
        self.divergence == Divergence::WaitsForPerson
    }

    /// Decides whether to accept a snapshot that lacks `errant` of this server's transactions. Returns how
    /// many are newly dropped, or `None` if the server must wait for an operator.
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
