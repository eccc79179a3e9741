//! Moves a key range from one shard to another, driven by the leader of the configuration service.
//!
//! ```text
//! copying ─all rows there─► catching up ─nearly there─► frozen ─all there, and equal─► new epoch ─► new map
//!                                ▲                         │
//!                                └──── takes too long ─────┘
//! ```
//!
//! Models VReplication and `SwitchTraffic` of Vitess (20). Rows are copied in chunks while the source serves,
//! and its binlog is replayed on top. Then the source pauses writes to the range for a bounded time, both
//! sides are compared (VDiff) at the same transaction, and the map is changed. The move is committed to the
//! configuration state before it begins, so a later leader can abort a half-done move. Aborting loses
//! nothing, because the source owns the range until the new map is committed.
//!
//! Simplified: the comparison happens within the pause (each side reads its rows and reports a digest), and
//! one range moves at a time. Rows are copied from the primary, and the source deletes them at once. Vitess
//! prefers a replica, compares before the pause, and replicates backwards afterwards, so that the switch can
//! be undone.

use super::ConfigService;
use super::failover::Phase;
use super::state::Moving;
use crate::event::{Admin, SqlEvent, SqlHost};
use crate::message::{ImportProgress, SqlMessage};
use crate::shard_map::{KeyRange, ShardEntry, Sharding};
use faultline_engine::{Context, NodeId, SimDuration, SimTime};

/// When a key range moves between shards, the source pauses writes once the target lags by at most this many
/// transactions.
const NEARLY_THERE: u64 = 1_000;
/// Delay before retrying a write pause that timed out. At most `PAUSES_MAX` pauses are tried.
const THAW_FOR: SimDuration = SimDuration::from_ms(1_000);
const PAUSES_MAX: u32 = 5;

/// The requested range move and the leader's progress with it.
#[derive(Clone, Debug, Default)]
pub(super) struct Resharding {
    /// The operator's split or merge request, kept until it is done or cancelled.
    wanted: Option<Admin>,
    stage: MovePhase,
    pauses: u32,
    not_before: SimTime,
}

impl Resharding {
    pub fn want(&mut self, wanted: Option<Admin>) {
        self.wanted = wanted;
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum MovePhase {
    #[default]
    Copying,
    /// The source shard has been told to pause writes.
    Freezing { since: SimTime },
    /// The source shard has paused writes, and has reported its last transaction and the range's digest.
    Frozen { since: SimTime, sequence: u64, digest: u64 },
    /// The digests of source and target match, and the target shard is starting a new epoch.
    CuttingOver { since: SimTime },
}

impl ConfigService {
    /// Aborts a previous leader's unfinished range move. The move restarts if it is still requested.
    pub(super) fn inherit_move<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        if self.member.newest().moving.is_some() {
            self.abort_move(ctx);
        }
        self.set_operation_timer(ctx);
    }

    /// Returns the committed range move, unless an uncommitted state is about to replace it.
    fn moving(&self) -> Option<Moving> {
        self.member.agreed().moving.filter(|moving| self.member.newest().moving == Some(*moving))
    }

    /// Returns whether a range move is requested or in progress.
    pub(super) fn moves_are_due(&self) -> bool {
        self.resharding.wanted.is_some() || self.member.newest().moving.is_some()
    }

    pub(super) fn drive_move<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let Some(moving) = self.moving() else {
            if self.member.newest().moving.is_none()
                && self.member.newest().number == self.member.agreed().number
            {
                self.begin_move(ctx);
            }
            return;
        };
        if self.resharding.wanted.is_none() && !matches!(self.resharding.stage, MovePhase::CuttingOver { .. })
        {
            self.abort_move(ctx);
            return;
        }
        let now = ctx.monotonic();
        let (source, target) = (self.primary_of(moving.source), self.primary_of(moving.target));
        let Moving { id, range, .. } = moving;
        match self.resharding.stage {
            MovePhase::Copying => ctx.send(target, SqlMessage::Import { id, source, range, upto: None }),
            MovePhase::Freezing { since } | MovePhase::Frozen { since, .. }
                if self.pause_is_over(since, now) =>
            {
                self.thaw(moving, ctx);
            }
            MovePhase::Freezing { .. } => {
                let attempt = self.resharding.pauses + 1;
                ctx.send(source, SqlMessage::Freeze { id, attempt, range });
            }
            MovePhase::Frozen { sequence, .. } => {
                ctx.send(target, SqlMessage::Import { id, source, range, upto: Some(sequence) });
            }
            MovePhase::CuttingOver { .. } => {}
        }
    }

    fn primary_of(&self, shard: u16) -> NodeId {
        self.map().shards[usize::from(shard)].primary
    }

    fn pause_is_over(&self, since: SimTime, now: SimTime) -> bool {
        now.since(since) >= self.settings.resharding.write_pause_max
    }

    fn begin_move<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let Some(wanted) = self.resharding.wanted else {
            return;
        };
        let Some((source, target, range)) = self.planned(wanted) else {
            self.resharding.wanted = None;
            ctx.output(SqlEvent::MoveRefused { source: wanted.shard() as u8 });
            return;
        };
        let is_free = |shard: u16| self.is_quiet(usize::from(shard)) && !self.is_altered(usize::from(shard));
        if !is_free(source) || !is_free(target) {
            return;
        }
        self.resharding.stage = MovePhase::Copying;
        self.resharding.pauses = 0;
        self.resharding.not_before = SimTime::ZERO;
        let id = self.member.newest().number + 1;
        let proposed =
            self.member.propose(|state| state.moving = Some(Moving { id, source, target, range }), ctx);
        if proposed.is_some() {
            ctx.output(SqlEvent::MoveBegins { source: source as u8, target: target as u8 });
        }
    }

    /// Returns the source shard, target shard and key range of a request, or `None` if the move is impossible
    /// or already done.
    fn planned(&self, wanted: Admin) -> Option<(u16, u16, KeyRange)> {
        let map = self.map();
        let range_of = |shard: u16| map.shards.get(usize::from(shard))?.range;
        match wanted {
            Admin::Split { shard, name_point, hash_point } => {
                let range = range_of(shard)?;
                let at = match map.sharding {
                    Sharding::ByName => name_point,
                    Sharding::ByHash => hash_point,
                };
                let target = map.shards.iter().position(|entry| entry.range.is_none())? as u16;
                (range.from < at && at <= range.to).then_some((
                    shard,
                    target,
                    KeyRange { from: at, to: range.to },
                ))
            }
            Admin::Merge { shard, into } => {
                let (range, other) = (range_of(shard)?, range_of(into)?);
                let adjacent = other.to.checked_add(1) == Some(range.from)
                    || range.to.checked_add(1) == Some(other.from);
                (shard != into && adjacent).then_some((shard, into, range))
            }
            Admin::GiveUpMove
            | Admin::ChangeSchema { .. }
            | Admin::GiveUpSchemaChange { .. }
            | Admin::Restore { .. }
            | Admin::SwitchOver { .. }
            | Admin::Rebuild { .. }
            | Admin::HandOver { .. }
            | Admin::LongTransaction { .. }
            | Admin::GiveUpRestore { .. } => None,
        }
    }

    /// Aborts the current range move. The source shard keeps the range.
    pub(super) fn abort_move<P: SqlHost>(&mut self, ctx: &mut Context<P>) {
        let Some(moving) = self.member.newest().moving else {
            return;
        };
        if self.member.propose(|state| state.moving = None, ctx).is_some() {
            self.resharding.stage = MovePhase::Copying;
            let Moving { source, target, .. } = moving;
            ctx.output(SqlEvent::MoveAborted { source: source as u8, target: target as u8 });
        }
    }

    /// Resumes writes at the source shard after a pause has timed out.
    fn thaw<P: SqlHost>(&mut self, moving: Moving, ctx: &mut Context<P>) {
        self.resharding.pauses += 1;
        let thaw = SqlMessage::Thaw { id: moving.id, attempt: self.resharding.pauses };
        ctx.send(self.primary_of(moving.source), thaw);
        self.resharding.not_before = ctx.monotonic() + THAW_FOR;
        self.resharding.stage = MovePhase::Copying;
        let (source, target) = (moving.source as u8, moving.target as u8);
        ctx.output(SqlEvent::MoveThaws { source, target });
        if self.resharding.pauses >= PAUSES_MAX {
            self.resharding.wanted = None;
        }
    }

    /// Aborts any range move that involves `shard`, which is about to fail over. Returns whether there was
    /// such a move.
    pub(super) fn abort_move_of<P: SqlHost>(&mut self, shard: usize, ctx: &mut Context<P>) -> bool {
        let Some(moving) = self.member.newest().moving else {
            return false;
        };
        let takes_part = moving.takes_part(shard);
        if takes_part {
            self.abort_move(ctx);
        }
        takes_part
    }

    pub(super) fn on_importing<P: SqlHost>(
        &mut self,
        from: NodeId,
        id: u64,
        progress: ImportProgress,
        ctx: &mut Context<P>,
    ) {
        let Some(moving) = self.moving().filter(|moving| moving.id == id) else {
            return;
        };
        if from != self.primary_of(moving.target) {
            return;
        }
        let now = ctx.monotonic();
        match (self.resharding.stage, progress) {
            (MovePhase::Copying, ImportProgress::CatchingUp { behind })
                if behind <= NEARLY_THERE && now >= self.resharding.not_before =>
            {
                self.resharding.stage = MovePhase::Freezing { since: now };
                let (source, target) = (moving.source as u8, moving.target as u8);
                ctx.output(SqlEvent::MoveFreezes { source, target });
                self.drive_move(ctx);
            }
            (MovePhase::Frozen { since, digest, .. }, ImportProgress::Done { digest: found }) => {
                if digest == found {
                    self.cut_over(moving, since, ctx);
                } else {
                    // // The copy differs from the source, so the move is abandoned.
                    self.resharding.wanted = None;
                    self.abort_move(ctx);
                }
            }
            _ => {}
        }
    }

    pub(super) fn on_frozen<P: SqlHost>(
        &mut self,
        from: NodeId,
        id: u64,
        attempt: u32,
        (sequence, digest): (u64, u64),
        ctx: &mut Context<P>,
    ) {
        let Some(moving) = self.moving().filter(|moving| moving.id == id) else {
            return;
        };
        if let MovePhase::Freezing { since } = self.resharding.stage
            && from == self.primary_of(moving.source)
            && attempt == self.resharding.pauses + 1
        {
            self.resharding.stage = MovePhase::Frozen { since, sequence, digest };
            self.drive_move(ctx);
        }
    }

    /// Starts an epoch on the target shard that is later than any epoch of the source, so that new writes to
    /// the range get higher versions.
    fn cut_over<P: SqlHost>(&mut self, moving: Moving, since: SimTime, ctx: &mut Context<P>) {
        let target = usize::from(moving.target);
        let epochs = &self.member.newest().epochs;
        let epoch = epochs[target].max(epochs[usize::from(moving.source)]) + 1;
        let primary = self.primary_of(moving.target);
        let number = self.member.propose(|state| state.epochs[target] = epoch, ctx);
        if let Some(number) = number {
            self.failovers[target].phase = Phase::Intent { target: primary, epoch, number };
            self.resharding.stage = MovePhase::CuttingOver { since };
        }
    }

    /// Returns the range move that completes when `shard` starts its new epoch, if any.
    pub(super) fn cut_over_ranges(&self, shard: usize) -> Option<Moving> {
        let moving = self.moving()?;
        let cutting_over = matches!(self.resharding.stage, MovePhase::CuttingOver { .. });
        (cutting_over && usize::from(moving.target) == shard).then_some(moving)
    }

    /// Reports a range move as complete, once the new shard map is committed.
    pub(super) fn conclude_move<P: SqlHost>(&mut self, moving: Moving, ctx: &mut Context<P>) {
        if let MovePhase::CuttingOver { since } = self.resharding.stage {
            let (source, target, range) = (moving.source as u8, moving.target as u8, moving.range);
            let pause = ctx.monotonic().since(since);
            ctx.output(SqlEvent::RangeMoved { source, target, range, pause });
        }
        self.resharding.stage = MovePhase::Copying;
        self.resharding.wanted = None;
    }

    /// Tells a server to forget a range move that has ended without its knowledge.
    pub(super) fn cancel_stale_move<P: SqlHost>(&mut self, node: NodeId, id: u64, ctx: &mut Context<P>) {
        if id != 0 && self.member.newest().moving.is_none_or(|moving| moving.id != id) {
            ctx.send(node, SqlMessage::Forget { id });
        }
    }
}

/// Updates the key ranges of the source and target shards after a move.
pub(super) fn moved(moving: Moving, shards: &mut [ShardEntry]) {
    let (source, target) = (usize::from(moving.source), usize::from(moving.target));
    let (kept, joined) = moving.range.moved(shards[source].range, shards[target].range);
    shards[source].range = kept;
    shards[target].range = joined;
}
