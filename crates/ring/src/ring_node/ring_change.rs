//! Ring changes: how a node joins, leaves or replaces a dead node, and how the other nodes follow.
//!
//! The moving node drives its own change. It announces its new [`ring_status`](crate::ring_status), waits
//! until all nodes have adopted it and streaming has finished, switches reads to the new ring, waits again,
//! and completes ([`view`](crate::view) explains why).
//!
//! It does not wait for nodes that are believed dead. But in every range, enough replicas must have adopted
//! the change that a write under the old ring cannot reach a quorum without one of them. That replica refuses
//! the write, and updates the coordinator. A node syncs the statuses to disk before it announces that it has
//! adopted them.

use super::RingNode;
use crate::commit_log::{Content, RingRecord};
use crate::consistency::ConsistencyLevel;
use crate::event::RingEvent;
use crate::message::RingHost;
use crate::ring_status::{Move, MoveEnd, RingAdmin, RingStatus, RingStatuses, Step, merge, number};
use crate::settings::Versions;
use crate::timer::{RingTimer, RingToken};
use crate::token_ring::{Partitioning, REPLICAS_MAX};
use crate::view::View;
use faultline_engine::custody::Report;
use faultline_engine::random::mix;
use faultline_engine::{Context, SimDuration};
use std::rc::Rc;

/// How often a node checks whether a ring change can advance.
const LOOK_EVERY: SimDuration = SimDuration::from_ms(100);
/// Maximum number of earlier ring views that a node remembers.
const FORMER_MAX: usize = 8;

impl RingNode {
    /// Handles an operator's command to join, leave, replace a dead node, or abort such a change.
    pub fn on_admin<P: RingHost>(&mut self, admin: RingAdmin, ctx: &mut Context<P>) {
        let own = self.place(self.index);
        let (what, dead) = match admin {
            RingAdmin::Join => (Move::Join, None),
            RingAdmin::Leave => (Move::Leave, None),
            RingAdmin::Replace { dead } => (Move::Replace, Some(dead)),
            RingAdmin::GiveUp => return self.give_up(MoveEnd::GivenUp, ctx),
        };
        if own.under_way() == Some(what) {
            return;
        }
        let is_member = self.view.is_member(self.index);
        let can_begin = !own.step.is_under_way()
            && self.can_change()
            && match what {
                Move::Join => !is_member,
                Move::Leave => self.settings.atlas.can_leave(&self.places, self.index),
                Move::Replace => {
                    let is_dead = |node: u16| self.view.is_member(node) && !self.gossip.believes_alive(node);
                    !is_member
                        && dead.is_some_and(|dead| {
                            is_dead(dead) && self.settings.atlas.share_region(dead, self.index)
                        })
                }
            };
        if !can_begin {
            let end = MoveEnd::Refused;
            return ctx.output(RingEvent::MoveOver { node: ctx.id(), what, end });
        }
        let order = self.places.iter().map(|place| place.order).max().unwrap_or(0) + 1;
        let tokens = match dead {
            Some(dead) => self.place(dead).tokens,
            None => mix(own.tokens ^ u64::from(order)),
        };
        ctx.output(RingEvent::MoveBegins { node: ctx.id(), what });
        self.update_own_status(
            |place| {
                place.order = order;
                place.replaces = dead;
                if what == Move::Leave {
                    place.step = Step::Leaving;
                } else {
                    (place.step, place.tokens) = (Step::Joining, tokens);
                }
            },
            ctx,
        );
    }

    /// Returns whether nodes can join or leave this ring. They cannot with equal-share partitioning or Paxos,
    /// whose state cannot be moved, or if the replica list has no room for pending replicas. (Validation
    /// already refuses such scenarios.)
    fn can_change(&self) -> bool {
        !matches!(self.settings.atlas.partitioning, Partitioning::EqualShares { .. })
            && self.settings.versions != Versions::CompareAndSet
            && self.settings.n < REPLICAS_MAX
    }

    /// Aborts this node's ring change, unless reads already use the new ring, in which case the change
    /// continues.
    fn give_up<P: RingHost>(&mut self, end: MoveEnd, ctx: &mut Context<P>) {
        let own = self.place(self.index);
        let (Some(what), false) = (own.under_way(), own.step.is_second()) else { return };
        let step = if own.step.is_member() { Step::In } else { Step::Out };
        ctx.output(RingEvent::MoveOver { node: ctx.id(), what, end });
        self.update_own_status(|place| (place.step, place.replaces) = (step, None), ctx);
    }

    /// Updates this node's own ring status, and adopts the resulting view.
    fn update_own_status<P: RingHost>(&mut self, change: impl FnOnce(&mut RingStatus), ctx: &mut Context<P>) {
        let mut places = self.places.to_vec();
        let own = &mut places[usize::from(self.index)];
        own.count += 1;
        change(own);
        self.places = places.into();
        self.adopt_statuses(ctx);
    }

    /// Updates the progress fields (`agreed`, `received`) of this node's own ring status.
    fn update_own_progress<P: RingHost>(
        &mut self,
        change: impl FnOnce(&mut RingStatus),
        ctx: &mut Context<P>,
    ) {
        let mut places = self.places.to_vec();
        let own = &mut places[usize::from(self.index)];
        own.notes += 1;
        change(own);
        self.places = places.into();
        self.advance_change(ctx);
    }

    /// Merges ring statuses received from a peer, and adopts the resulting view.
    pub(super) fn merge_statuses<P: RingHost>(&mut self, heard: &RingStatuses, ctx: &mut Context<P>) {
        let known = Rc::clone(&self.places);
        merge(&mut self.places, heard, self.index);
        if !Rc::ptr_eq(&known, &self.places) {
            self.adopt_statuses(ctx);
        }
    }

    fn adopt_statuses<P: RingHost>(&mut self, ctx: &mut Context<P>) {
        if number(&self.places) != self.view.number {
            let view = self.settings.atlas.view(&self.places);
            if self.former.len() == FORMER_MAX {
                self.former.pop_front();
            }
            self.former.push_back(std::mem::replace(&mut self.view, view));
            ctx.report(Report::Placement { version: self.view.number });
            self.sync_statuses(ctx);
        }
        self.advance_change(ctx);
    }

    /// Resumes any ring change after a restart, from the statuses on disk.
    pub(super) fn resume_ring_change<P: RingHost>(&mut self, ctx: &mut Context<P>) {
        if self.view.number > 0 {
            self.sync_statuses(ctx);
            self.arm_change_timer(ctx);
        }
    }

    fn sync_statuses<P: RingHost>(&mut self, ctx: &mut Context<P>) {
        if !self.is_syncing_statuses {
            self.is_syncing_statuses = true;
            let content = Content::Places(Rc::clone(&self.places));
            ctx.disk_append(RingRecord { key: 0, content });
            ctx.disk_sync(RingToken::PlacesStored { number: self.view.number });
        }
    }

    pub(super) fn on_statuses_synced<P: RingHost>(&mut self, number: u32, ctx: &mut Context<P>) {
        self.is_syncing_statuses = false;
        if number < self.view.number {
            self.sync_statuses(ctx);
        }
        self.update_own_progress(|place| place.agreed = number, ctx);
    }

    pub(super) fn rows_stored<P: RingHost>(&mut self, change: u64, ctx: &mut Context<P>) {
        if self.view.change.as_ref().is_some_and(|now| now.id == change && !now.is_second) {
            ctx.output(RingEvent::Received { node: ctx.id(), rows: self.streaming.received() });
            self.update_own_progress(|place| place.received = change, ctx);
        }
    }

    fn arm_change_timer<P: RingHost>(&mut self, ctx: &mut Context<P>) {
        if !self.move_armed {
            self.move_armed = true;
            ctx.set_timer(LOOK_EVERY, RingTimer::Move);
        }
    }

    pub(super) fn on_change_timer<P: RingHost>(&mut self, ctx: &mut Context<P>) {
        self.move_armed = false;
        self.advance_change(ctx);
    }

    /// Performs this node's next step in the current ring change, if that step is ready.
    fn advance_change<P: RingHost>(&mut self, ctx: &mut Context<P>) {
        let (view, own) = (Rc::clone(&self.view), self.place(self.index));
        let is_own_turn = view.change.as_ref().is_some_and(|change| change.mover == self.index);
        if own.step.is_under_way() {
            self.arm_change_timer(ctx);
            // No other change is ahead, yet this one is not active, so it has become impossible.
            if view.change.is_none() {
                return self.give_up(MoveEnd::Refused, ctx);
            }
        }
        let Some(change) = &view.change else { return };
        if change.is_second {
            if is_own_turn && self.all_have_adopted(&view) {
                self.complete_change(ctx);
            }
            return;
        }
        let has_received = |node: &u16| self.place(*node).received == change.id;
        if change.gainers.contains(&self.index) && !has_received(&self.index) {
            self.arm_change_timer(ctx);
            if self.streaming.is_of(change.id) || self.all_have_adopted(&view) {
                self.stream(&view, ctx);
            }
        } else if is_own_turn
            && change.gainers.iter().all(has_received)
            && (!change.gainers.is_empty() || self.all_have_adopted(&view))
        {
            ctx.output(RingEvent::HandsOver { node: ctx.id() });
            let step = if view.is_member(self.index) { Step::HandingOver } else { Step::TakingOver };
            self.update_own_status(|place| place.step = step, ctx);
        }
    }

    fn complete_change<P: RingHost>(&mut self, ctx: &mut Context<P>) {
        let own = self.place(self.index);
        let Some(what) = own.under_way() else { return };
        ctx.output(RingEvent::MoveOver { node: ctx.id(), what, end: MoveEnd::Done });
        self.update_own_status(
            |place| {
                place.step = if what == Move::Leave { Step::Out } else { Step::In };
                if let Some(dead) = place.replaces.take() {
                    let mut displaced = place.displaced.take().map_or_else(Vec::new, |list| list.to_vec());
                    displaced.push((dead, place.order));
                    place.displaced = Some(Rc::new(displaced));
                }
            },
            ctx,
        );
        let topology = Rc::new(self.view.topology(&self.settings.keys, self.settings.token_aware));
        for client in &self.settings.clients {
            ctx.send(*client, Rc::clone(&topology));
        }
    }

    /// Returns whether every live node has adopted the ring version `view` or a later one. In every token
    /// range, these nodes must also overlap any write quorum under an earlier version.
    fn all_have_adopted(&self, view: &View) -> bool {
        let acts = |node: u16| self.place(node).agreed >= view.number;
        let nodes = 0..self.places.len() as u16;
        let is_waited_for = |node: u16| node == self.index || self.gossip.believes_alive(node);
        let needed = self.quorum_overlap();
        nodes.filter(|node| is_waited_for(*node)).all(acts)
            && view
                .current
                .all_ranges(|replicas| replicas.iter().filter(|replica| acts(**replica)).count() >= needed)
    }

    /// Returns the number of replicas that is sure to overlap every write quorum: N - W + 1 if W is a
    /// majority. Otherwise returns 1, also for data centre levels, where W is unknown.
    pub(super) fn quorum_overlap(&self) -> usize {
        let n = self.view.current.replicas_per_key();
        let written = match self.settings.write_level {
            ConsistencyLevel::Count(count) => usize::from(count),
            ConsistencyLevel::Quorum => n / 2 + 1,
            ConsistencyLevel::All => n,
            _ => 1,
        };
        if 2 * written > n { n - written + 1 } else { 1 }
    }
}
