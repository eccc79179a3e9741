//! Connections of callers that have no proxy before this server.
//!
//! Each caller opens as many as it has queries under way. Opening one takes a greeting, a login and core time; it stays
//! open until it was idle for long. Each takes memory from the buffer pool, and a server takes only a bounded number:
//! that is why people put proxies before a database with many callers.

use super::{Execute, MySql};
use crate::event::{SqlHost, SqlTimer};
use crate::message::{Remaining, SqlMessage};
use crate::settings::Connections as Settings;
use faultline_engine::table::Table;
use faultline_engine::{Context, NodeId, SimDuration, SimTime, Stream, Ticket};
use faultline_workload::operation::{Cause, Request, Response};

/// Connections of one caller.
#[derive(Clone, Copy, Default)]
struct Caller {
    open: u32,
    /// Those that a query is under way on.
    busy: u32,
    used: SimTime,
}

/// Who has connections to a server.
#[derive(Clone, Default)]
pub struct Connections {
    /// By number of the caller's node.
    callers: Table<Caller>,
    open: u32,
    refused: u64,
}

/// What a query of a caller gets.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Got {
    Connection,
    /// One has to be opened first.
    New,
    Nothing,
}

impl Connections {
    pub fn open(&self) -> u32 {
        self.open
    }

    /// Those that a query is under way on.
    pub fn busy(&self) -> u32 {
        self.callers.iter().map(|(_, caller)| caller.busy).sum()
    }

    /// Queries that were refused as there was no connection left.
    pub fn refused(&self) -> u64 {
        self.refused
    }

    /// What a query would get now.
    fn offer(&self, caller: NodeId, most: u32) -> Got {
        let own = self.callers.get(caller.0.into()).copied().unwrap_or_default();
        match () {
            () if own.busy < own.open => Got::Connection,
            () if self.open < most => Got::New,
            () => Got::Nothing,
        }
    }

    fn take(&mut self, caller: NodeId, now: SimTime, settings: &Settings) -> Got {
        if self.offer(caller, settings.max) == Got::Nothing {
            self.close_idle(now, settings.idle);
        }
        let got = self.offer(caller, settings.max);
        if got == Got::Nothing {
            self.refused += 1;
            return got;
        }
        let own = self.callers.entry(caller.0.into(), Caller::default);
        own.busy += 1;
        own.used = now;
        if got == Got::New {
            own.open += 1;
            self.open += 1;
        }
        got
    }

    fn give_back(&mut self, caller: NodeId, now: SimTime) {
        if let Some(own) = self.callers.get_mut(caller.0.into()) {
            own.busy = own.busy.saturating_sub(1);
            own.used = now;
        }
    }

    fn close_idle(&mut self, now: SimTime, idle: SimDuration) {
        for own in self.callers.values_mut() {
            if own.used + idle <= now {
                self.open -= own.open - own.busy;
                own.open = own.busy;
            }
        }
    }
}

impl MySql {
    pub fn connections(&self) -> &Connections {
        &self.connections
    }

    /// Core time for a query of a caller without a proxy: little where a connection must be opened first, or none is left.
    pub fn direct_service_time(&self, from: NodeId, request: &Request, stream: &mut Stream) -> SimDuration {
        match self.connections.offer(from, self.settings.connections.max) {
            Got::Connection => self.query_time(request, stream),
            Got::New | Got::Nothing => super::CONTROL_SERVICE,
        }
    }

    /// Core time for a login, and for the query that waits for it.
    pub(super) fn login_time(&self, ticket: Ticket, stream: &mut Stream) -> SimDuration {
        match self.logins.get(ticket) {
            Some((_, request)) => self.settings.connections.login + self.query_time(request, stream),
            None => super::CONTROL_SERVICE,
        }
    }

    /// A query of a caller without a proxy.
    pub fn on_request<P: SqlHost>(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        match self.connections.take(from, now, &self.settings.connections) {
            Got::Connection => self.on_direct(from, request, ctx),
            Got::New => {
                self.make_room_for_connections();
                match self.logins.insert(now, (from, request)) {
                    Ok(ticket) => {
                        ctx.send(from, SqlMessage::Greeting { ticket });
                        if let Some(at) = self.logins.arm() {
                            ctx.set_timer_at(at, SqlTimer::Logins);
                        }
                    }
                    Err(_) => self.refuse_connection(from, &request, ctx),
                }
            }
            Got::Nothing => ctx.send(from, Response::failed(request.id, Cause::TooManyConnections)),
        }
    }

    /// A caller's process is gone: its connections are free for others.
    pub fn on_reset(&mut self, caller: NodeId) {
        if let Some(own) = self.connections.callers.remove(caller.0.into()) {
            self.connections.open -= own.open;
            self.make_room_for_connections();
        }
    }

    fn refuse_connection<P: SqlHost>(&mut self, from: NodeId, request: &Request, ctx: &mut Context<P>) {
        self.connections.give_back(from, ctx.monotonic());
        ctx.send(from, Response::failed(request.id, Cause::TooManyConnections));
    }

    /// The caller has logged in on a new connection.
    pub fn on_login<P: SqlHost>(&mut self, ticket: Ticket, ctx: &mut Context<P>) {
        if let Some((from, request)) = self.logins.remove(ticket) {
            self.on_direct(from, request, ctx);
        }
    }

    /// Logins that never came: the connections are closed.
    pub(super) fn logins_time_out<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        self.logins.timer_fired();
        while let Some((from, _)) = self.logins.pop_expired(ctx.monotonic()) {
            self.connections.give_back(from, ctx.monotonic());
        }
        if let Some(at) = self.logins.arm() {
            ctx.set_timer_at(at, SqlTimer::Logins);
        }
    }

    fn on_direct<P: SqlHost>(&mut self, from: NodeId, request: Request, ctx: &mut Context<P>) {
        let execute = Execute {
            ticket: Ticket::outside(0),
            request,
            epoch: 0,
            remaining: Remaining::UNLIMITED,
            wait: SimDuration::ZERO,
        };
        self.on_execute(from, execute, ctx);
    }

    /// Answers a caller without a proxy, whose connection is free then.
    pub(super) fn answer_directly<P: SqlHost>(
        &mut self,
        to: NodeId,
        response: Response,
        ctx: &mut Context<P>,
    ) {
        let response = self.release_connection(to, response, ctx);
        ctx.send(to, response);
    }

    /// Frees the connection of such a caller; returns its answer, which names the shard.
    pub(super) fn release_connection<P: SqlHost>(
        &mut self,
        to: NodeId,
        response: Response,
        ctx: &Context<P>,
    ) -> Response {
        self.connections.give_back(to, ctx.monotonic());
        Response { shard: self.shard as u16, ..response }
    }

    fn make_room_for_connections(&mut self) {
        let taken = self.connections.open.saturating_mul(self.settings.connections.pages);
        if let Some(pool) = &mut self.buffer_pool {
            pool.leave_to_others(taken);
        }
    }
}
