//! Brings coordinators and clients up to date that have missed a ring change, because they were down, paused
//! or cut off.
//!
//! Such a coordinator would read from nodes that no longer get a range's writes. A replica knows from gossip
//! which view each peer has adopted, and refuses the reads of one that is more than a phase behind. The
//! coordinator adopts the replica's view, and reads again. Writes carry their view, and are refused by
//! [`replica`](super::replica).
//!
//! Clients are told of each change when it completes, and again from time to time by the nodes that they ask.
//! A node that has left still coordinates for 30 s, as a decommissioned Cassandra node does
//! (`StorageService.leaveRing`). Then it refuses its clients.

use super::RingNode;
use super::coordinator::Subrequest;
use crate::gossip_message::GossipMessage;
use crate::message::{RingHost, RingMessage};
use crate::view::View;
use faultline_engine::{Context, NodeId, SimDuration, SimTime, Ticket};
use faultline_workload::operation::{Cause, OperationId, OperationKind, Outcome, Request, Response};
use faultline_workload::route::Topology;
use std::collections::BTreeMap;
use std::rc::Rc;

const SERVES_AFTER_LEAVING: SimDuration = SimDuration::from_ms(30_000);
/// Minimum time between two topologies that a node sends to a client in answer to its requests.
const TELL_EVERY: SimDuration = SimDuration::from_ms(10_000);

/// A node's state for correcting outdated views of the ring: those of other coordinators, of clients, and its own.
#[derive(Clone, Default)]
pub(super) struct Outdated {
    /// The oldest view that a coordinator must have adopted for this replica to answer its reads.
    oldest_view: u32,
    /// The reads that a replica has refused, which wait until this coordinator has synced its new view.
    refused_reads: Vec<(Ticket, NodeId)>,
    /// The time until which a node that has left coordinates requests.
    serves_until: SimTime,
    /// The clients' routing table under the current view, and when each client last got one.
    topology: Option<Rc<Topology>>,
    told: BTreeMap<NodeId, SimTime>,
}

impl RingNode {
    /// Prepares for `view`, which is about to replace this node's view.
    pub(super) fn before_adopting(&mut self, view: &View, now: SimTime) {
        let moves_reads = |node: u16| {
            let (old, new) = (self.view.place(node), view.place(node));
            old.count != new.count
                && (new.step.is_second()
                    || view.is_member(node) != self.view.is_member(node)
                    || view.is_member(node) && old.tokens != new.tokens)
        };
        if (0..self.places.len() as u16).any(moves_reads) {
            self.outdated.oldest_view = view.number - 1;
        }
        if self.view.is_member(self.index) {
            self.outdated.serves_until = now + SERVES_AFTER_LEAVING;
        }
        self.outdated.topology = None;
    }

    /// After a restart, assumes that the last step that this node has adopted moved reads.
    pub(super) fn distrust_older_views(&mut self) {
        self.outdated.oldest_view = self.view.number.saturating_sub(1);
    }

    // As a replica.

    /// Refuses a read if its coordinator may have chosen the replicas by an outdated view. Returns whether it
    /// did.
    #[inline]
    pub(super) fn refuses_read<P: RingHost>(
        &self,
        coordinator: NodeId,
        ticket: Ticket,
        ctx: &mut Context<P>,
    ) -> bool {
        let oldest = self.outdated.oldest_view;
        let is_behind = |node: u16| node != self.index && self.place(node).agreed < oldest;
        let refuses = oldest > 0 && self.member(coordinator).is_some_and(is_behind);
        if refuses {
            ctx.send(coordinator, RingMessage::Refused { ticket, places: Rc::clone(&self.places) });
        }
        refuses
    }

    // As a coordinator.

    /// Handles a read that `replica` has refused. The replica's statuses are already merged.
    pub(super) fn on_read_refused<P: RingHost>(
        &mut self,
        replica: NodeId,
        ticket: Ticket,
        ctx: &mut Context<P>,
    ) {
        self.outdated.refused_reads.push((ticket, replica));
        self.repeat_refused_reads(ctx);
    }

    /// Repeats the refused reads, once this node can tell the replicas that it has adopted their view.
    pub(super) fn repeat_refused_reads<P: RingHost>(&mut self, ctx: &mut Context<P>) {
        if self.is_syncing_statuses {
            return;
        }
        for (ticket, replica) in std::mem::take(&mut self.outdated.refused_reads) {
            let Some(read) = self.pending.get(ticket).filter(|read| !read.responded) else { continue };
            let message = GossipMessage::Deltas { deltas: Rc::new([]), asks_back: false };
            let places = Some(Rc::clone(&self.places));
            ctx.send(
                replica,
                RingMessage::Gossip { message, state_bytes: self.settings.state_bytes, places },
            );
            if read.cells().is_none()
                && read.replicas == self.view.readers(self.settings.keys.token(read.key))
            {
                ctx.send(replica, read.read_message(ticket, false));
            } else {
                self.restart_read(ticket, ctx);
            }
        }
    }

    /// Starts a read again at the replicas of the current view.
    fn restart_read<P: RingHost>(&mut self, ticket: Ticket, ctx: &mut Context<P>) {
        let Some(read) = self.pending.remove(ticket) else { return };
        let request = Request::point(read.id, OperationKind::Read, read.key, 0);
        let slice = match read.part.map(|part| *part) {
            Some(Subrequest::Cells(cells)) => return self.restart_cell_read(cells, ctx),
            Some(Subrequest::Slice(slice)) => Some(slice.unanswered()),
            None => None,
        };
        let scan = slice.as_ref().map(|slice| slice.scan);
        let part = slice.map(|slice| Box::new(Subrequest::Slice(slice)));
        match (self.coordinate(read.client, request, (None, part), ctx), scan) {
            (Ok(()), _) => {}
            (Err(cause), Some(scan)) => self.scan_failed(scan, Outcome::Failed(cause), ctx),
            (Err(cause), None) => ctx.send(read.client, Response::failed(read.id, cause)),
        }
    }

    // Clients.

    pub(super) fn tell_all_clients<P: RingHost>(&mut self, ctx: &mut Context<P>) {
        for client in &Rc::clone(&self.settings).clients {
            self.tell_client(*client, ctx);
        }
    }

    fn tell_client<P: RingHost>(&mut self, client: NodeId, ctx: &mut Context<P>) {
        let Self { outdated, view, settings, .. } = self;
        let build = || Rc::new(view.topology(&settings.keys, settings.token_aware));
        ctx.send(client, Rc::clone(outdated.topology.get_or_insert_with(build)));
        outdated.told.insert(client, ctx.monotonic());
    }

    /// Returns whether this node coordinates a client's request, and refuses the request otherwise. Once the
    /// ring has changed, it also keeps the client's routing table up to date.
    #[inline]
    pub(super) fn admits<P: RingHost>(
        &mut self,
        client: NodeId,
        id: OperationId,
        ctx: &mut Context<P>,
    ) -> bool {
        if self.view.number == 0 || !self.settings.clients.contains(&client) {
            return true;
        }
        let now = ctx.monotonic();
        let has_left = now >= self.outdated.serves_until
            && !self.place(self.index).step.is_under_way()
            && !self.view.is_member(self.index);
        if has_left || self.outdated.told.get(&client).is_none_or(|told| now.since(*told) >= TELL_EVERY) {
            self.tell_client(client, ctx);
        }
        if has_left {
            ctx.send(client, Response::failed(id, Cause::ConnectionRefused));
        }
        !has_left
    }
}
