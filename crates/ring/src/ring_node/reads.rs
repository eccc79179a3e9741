//! The coordinator's read path: collecting data and digests from replicas, resolving mismatches, and read
//! repair.
//!
//! ```text
//! all replicas, or as many as needed (one with data, others a digest)
//!   ─too slow─► one more   ─digests differ─► all again, with data   ─versions differ─► repair ─► client
//! ```

use super::RingNode;
use super::coordinator::{Coordinated, Subrequest, bits, data_centres};
use super::statements::CellRequest;
use crate::event::RingEvent;
use crate::message::RingHost;
use crate::row::Row;
use crate::settings::ReadRepair;
use crate::timer::RingTimer;
use faultline_engine::{Context, NodeId, Ticket};
use faultline_workload::operation::{Got, Response};
use std::rc::Rc;

impl RingNode {
    pub fn on_read_reply<P: RingHost>(
        &mut self,
        from: NodeId,
        ticket: Ticket,
        row: &Row,
        is_digest: bool,
        ctx: &mut Context<P>,
    ) {
        let node = self.member(from);
        let Some(read) = self.pending.get_mut(ticket).filter(|coordinated| !coordinated.is_write) else {
            return;
        };
        let Some(position) = node.and_then(|node| read.position_of(node)) else {
            return;
        };
        // A digest that arrives during the second round belongs to the first.
        if read.asks_again && is_digest || read.answered >> position & 1 == 1 {
            return;
        }
        read.stamps[position] = row.stamp();
        read.answered |= 1 << position;
        if read.row.lacks(row) {
            read.row.merge(row);
            read.is_digest = is_digest;
        } else if !is_digest && row.stamp() == read.row.stamp() {
            read.is_digest = false;
        }
        self.answered(ticket, ctx);
    }

    /// Handles a replica's reply to a read of a row range. A digest reply has a fingerprint but no rows.
    pub fn on_slice<P: RingHost>(
        &mut self,
        from: NodeId,
        ticket: Ticket,
        rows: Option<Rc<Vec<Row>>>,
        stamp: u64,
        ctx: &mut Context<P>,
    ) {
        let node = self.member(from);
        let Some(read) = self.pending.get_mut(ticket) else { return };
        let Some(position) = node.and_then(|node| read.position_of(node)) else { return };
        if read.asks_again && rows.is_none() || read.answered >> position & 1 == 1 {
            return;
        }
        read.stamps[position] = stamp;
        read.answered |= 1 << position;
        if let (Some(Subrequest::Slice(slice)), Some(rows)) = (read.part.as_deref_mut(), rows) {
            slice.take_in(position, rows);
        }
        self.answered(ticket, ctx);
    }

    /// Advances a read after a replica's reply.
    fn answered<P: RingHost>(&mut self, ticket: Ticket, ctx: &mut Context<P>) {
        let settings = Rc::clone(&self.settings);
        let Some(read) = self.pending.get(ticket) else { return };
        let is_enough = read.requirement.is_met(read.answered, data_centres(&settings, &read.replicas));
        if is_enough && !read.responded && read.repairing == 0 {
            self.conclude_read(ticket, ctx);
        }
        self.finish_read(ticket, ctx);
    }

    /// Resolves a read that has enough replies: retries on a digest mismatch, starts a blocking read repair,
    /// or answers the client.
    fn conclude_read<P: RingHost>(&mut self, ticket: Ticket, ctx: &mut Context<P>) {
        let mode = self.settings.read_repair;
        let Some(read) = self.pending.get_mut(ticket) else {
            return;
        };
        let whole = read.whole();
        let behind: u16 = bits(read.answered)
            .filter(|position| read.stamps[*position] != whole)
            .map(|position| 1 << position)
            .sum();
        if self.settings.digest_reads && !read.asks_again && (behind != 0 || read.is_digest) {
            self.ask_again(ticket, ctx);
            return;
        }
        // Cassandra's protection against short reads and against filtering at replicas.
        if behind != 0
            && let Some(cells) = read.cells()
            && let Some(selection) = &cells.selection
            && selection
                .filter()
                .is_some_and(|filter| !filter.suffices(&read.row.clone().into_cells().unwrap_or_default()))
        {
            let again = CellRequest { selection: Some(selection.clone().unfiltered()), ..cells.clone() };
            self.pending.remove(ticket);
            return self.restart_cell_read(again, ctx);
        }
        if mode == ReadRepair::Blocking && behind != 0 {
            read.repairing = behind;
            let (key, replicas) = (read.key, behind.count_ones() as u8);
            for position in bits(behind) {
                let to = self.settings.nodes[usize::from(read.nodes[position])];
                ctx.send(to, read.repair_message(position, Some(ticket)));
            }
            ctx.output(RingEvent::Repaired { node: ctx.id(), key, replicas });
            return;
        }
        self.respond_to_read(ticket, ctx);
    }

    /// Repeats a read after a digest mismatch, asking every contacted replica for full data.
    fn ask_again<P: RingHost>(&mut self, ticket: Ticket, ctx: &mut Context<P>) {
        let Some(read) = self.pending.get_mut(ticket) else { return };
        read.asks_again = true;
        read.answered = 0;
        // Build the result from data replies only: no single replica may have the merged row.
        read.row = Row::default();
        read.is_digest = false;
        for position in bits(read.asked) {
            let to = self.settings.nodes[usize::from(read.nodes[position])];
            ctx.send(to, read.read_message(ticket, false));
        }
        let key = read.key;
        ctx.output(RingEvent::DigestsDiffered { node: ctx.id(), key });
    }

    fn respond_to_read<P: RingHost>(&mut self, ticket: Ticket, ctx: &mut Context<P>) {
        let Some(read) = self.pending.get_mut(ticket).filter(|read| !read.responded) else {
            return;
        };
        read.responded = true;
        let took = ctx.monotonic().0.saturating_sub(read.begun);
        match read.part.as_deref() {
            Some(Subrequest::Cells(cells)) => {
                let (statement, row) = (cells.statement, read.row.clone());
                self.cells_read(statement, &row, ctx);
            }
            Some(Subrequest::Slice(slice)) => {
                let part = slice.part();
                self.slice_done(part, ctx);
            }
            None => {
                let response = Response::ok(read.id, read.row.shown().content, read.row.bytes());
                match &read.row {
                    Row::Siblings(siblings) => {
                        let versions = siblings.versions().iter();
                        let context = Rc::new(siblings.seen().clone());
                        let siblings = Rc::new(versions.map(|version| version.cell.content).collect());
                        ctx.send(read.client, Got { response, siblings, context });
                    }
                    _ => ctx.send(read.client, response),
                }
            }
        }
        self.speculation.took(took);
    }

    /// Handles the acknowledgement of a blocking read repair.
    pub fn on_repaired<P: RingHost>(&mut self, from: NodeId, ticket: Ticket, ctx: &mut Context<P>) {
        let node = self.member(from);
        let Some(read) = self.pending.get_mut(ticket) else {
            return;
        };
        let Some(position) = node.and_then(|node| read.position_of(node)) else {
            return;
        };
        let was_repairing = read.repairing != 0;
        read.repairing &= !(1 << position);
        read.stamps[position] = read.whole();
        if was_repairing && read.repairing == 0 {
            self.respond_to_read(ticket, ctx);
            self.finish_read(ticket, ctx);
        }
    }

    /// Completes a read after its last reply, unless a late digest differs from the result and needs a second
    /// round.
    fn finish_read<P: RingHost>(&mut self, ticket: Ticket, ctx: &mut Context<P>) {
        let over = self.pending.get(ticket).filter(|read| read.responded && read.answered == read.asked);
        let Some(read) = over else { return };
        let (settings, whole) = (&self.settings, read.whole());
        let differs = bits(read.answered).any(|position| read.stamps[position] != whole);
        let may_ask = settings.digest_reads && !read.asks_again && settings.read_repair != ReadRepair::None;
        if may_ask && (read.is_digest || differs && read.part.is_some()) {
            self.ask_again(ticket, ctx);
            return;
        }
        let finished = self.pending.remove(ticket).expect("it was just there");
        self.repair(&finished, ctx);
    }

    /// Sends a background read repair to each replica whose reply was stale.
    pub(super) fn repair<P: RingHost>(&self, read: &Coordinated, ctx: &mut Context<P>) {
        if self.settings.read_repair == ReadRepair::None || read.is_write || read.is_digest {
            return;
        }
        let whole = read.whole();
        let mut behind = 0;
        for position in bits(read.answered).filter(|position| read.stamps[*position] != whole) {
            behind += 1;
            let to = self.settings.nodes[usize::from(read.nodes[position])];
            ctx.send(to, read.repair_message(position, None));
        }
        if behind > 0 {
            ctx.output(RingEvent::Repaired { node: ctx.id(), key: read.key, replicas: behind });
        }
    }

    // Speculative retry.

    pub(super) fn arm_speculation<P: RingHost>(&mut self, ticket: Ticket, ctx: &mut Context<P>) {
        if let Some(after) = self.speculation.after(&self.settings) {
            ctx.set_timer(after, RingTimer::Speculate { ticket });
        }
    }
}
