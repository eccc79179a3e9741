//! Fencing by lease: a primary renews its lease with the configuration service, and stops when that fails.
//!
//! A MySQL primary checks the lease before every query, as in the textbook. PostgreSQL knows nothing of leases. An
//! agent beside it, such as Patroni, stops it in time. If the machine was frozen, the agent is late: the server goes on
//! acknowledging writes until the agent has stopped it, although another server is primary by then. Callers send such
//! writes over the connections that hung during the freeze, and have just come back to their pools.

use super::MySql;
use crate::event::{SqlEvent, SqlHost, SqlTimer};
use crate::message::SqlMessage;
use crate::settings::{Engine, Fencing};
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
use faultline_workload::route::{Connection, Topology};
use std::collections::BTreeSet;
use std::rc::Rc;

/// A primary without a lease asks for one at least this often.
const RETRY_EVERY: SimDuration = SimDuration::from_ms(1_000);
/// How long the agent needs to stop PostgreSQL. Patroni 4.1 took 510 to 734 ms (`tests/twins/recordings/patroni-pause.json`).
const AGENT_STOPS_WITHIN: SimDuration = SimDuration::from_ms(650);

/// A primary's lease. All times are on the server's own clock.
#[derive(Clone, Default)]
pub(super) struct Lease {
    pub until: SimTime,
    is_expiry_reported: bool,
    /// When the agent has stopped the server: never, until it notices that the lease has run out.
    stopped_at: SimTime,
    /// The direct callers that have a connection on which the server answered after its lease had run out.
    connected: BTreeSet<NodeId>,
}

impl MySql {
    pub(super) fn ask_for_lease<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let asked = ctx.clock();
        for config in &self.settings.config {
            ctx.send(*config, SqlMessage::LeaseRequest { epoch: self.epoch, asked });
        }
    }

    pub(super) fn renew_lease<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let Fencing::Lease(length) = self.settings.failover.fencing else {
            return;
        };
        let mut wait = SimDuration(length.0 / 3);
        if self.is_primary() && !self.is_recovering() {
            let now = ctx.clock();
            if now < self.lease.until {
                // Wake up in time to report the expiry promptly.
                wait = wait.min(self.lease.until.since(now));
            } else {
                wait = wait.min(RETRY_EVERY);
                // An agent that was running has begun early enough to be done by now.
                let late = now.since(self.lease.until).min(AGENT_STOPS_WITHIN);
                self.lease.stopped_at = self.lease.stopped_at.min(now + late);
                if now < self.lease.stopped_at {
                    wait = wait.min(self.lease.stopped_at.since(now));
                } else {
                    self.close_connections(ctx);
                    if !std::mem::replace(&mut self.lease.is_expiry_reported, true) {
                        ctx.output(SqlEvent::LeaseRanOut { shard: self.shard as u8, node: ctx.id() });
                    }
                }
            }
            self.ask_for_lease(ctx);
        } else {
            self.close_connections(ctx);
        }
        ctx.set_clock_timer(wait, SqlTimer::Lease);
    }

    pub fn on_lease_granted(&mut self, epoch: u32, asked: SimTime, length: SimDuration) {
        if self.is_primary() && epoch == self.epoch {
            self.lease.until = self.lease.until.max(asked + length);
            self.lease.is_expiry_reported = false;
            if self.settings.transactions.is_some_and(|chosen| chosen.engine == Engine::PostgreSql) {
                self.lease.stopped_at = SimTime::MAX;
            }
        }
    }

    /// Forgets the lease of an earlier epoch.
    pub(super) fn give_up_lease<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.close_connections(ctx);
        self.lease = Lease { until: ctx.clock(), ..Lease::default() };
    }

    /// Returns whether the lease lets the primary take queries at `now`. Always true without lease fencing.
    pub fn holds_lease(&self, now: SimTime) -> bool {
        !matches!(self.settings.failover.fencing, Fencing::Lease(_))
            || now < self.lease.until.max(self.lease.stopped_at)
    }

    /// Returns whether the lease has run out, and the agent has yet to stop the server. Until then, the server also
    /// follows no order to step down.
    pub(super) fn outlives_lease(&self, now: SimTime) -> bool {
        self.is_primary() && (self.lease.until..self.lease.stopped_at).contains(&now)
    }

    /// Notes an answer to a direct caller. If the server has outlived its lease, the caller uses that connection again.
    pub(super) fn keep_connection<P: SqlHost>(&mut self, caller: NodeId, ctx: &mut Context<P>) {
        if self.outlives_lease(ctx.clock()) && self.lease.connected.insert(caller) {
            self.send_connection(caller, true, ctx);
        }
    }

    fn close_connections<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        for caller in std::mem::take(&mut self.lease.connected) {
            self.send_connection(caller, false, ctx);
        }
    }

    fn send_connection<P: SqlHost>(&self, caller: NodeId, is_open: bool, ctx: &mut Context<P>) {
        let servers = (self.servers()[0], self.servers()[self.servers().len() - 1]);
        let connection = Some(Connection { server: ctx.id(), servers, is_open });
        ctx.send(caller, Rc::new(Topology { connection, ..Topology::default() }));
    }
}
