//! Acknowledged writes that nothing which is left has, or builds upon.

use super::behind::Gone;
use super::message::Image;
use super::role::Role;
use super::run::ClusterRun;
use super::watcher::Notable;
use faultline_check::violation::{Broken, Violation};
use faultline_engine::{NodeId, SimDuration, SimTime, World};
use faultline_measure::effort::Incident;
use faultline_ring::row::Row;
use faultline_workload::operation::KeyId;

/// How often it is looked for lost updates.
const AUDIT_EVERY: SimDuration = SimDuration::from_ms(1_000);

/// What was found so far.
#[derive(Clone, Default)]
pub struct Losses {
    /// A fault may have lost acknowledged writes of a ring, or of a cache that writes behind.
    pub is_due: bool,
    /// A disk was lost, so a shard may be left without a copy.
    pub has_lost_disk: bool,
    /// Those that neither such a cache has nor its store.
    pub(super) behind: Gone,
    /// Acknowledged writes of rings that are lost, and those that were taken before their store had them.
    found: u64,
    pub(super) found_behind: u64,
    /// How many updates were told to be lost; told again when they are twice as many.
    told: u64,
    /// When it was last looked for them.
    audited: SimTime,
}

impl Losses {
    /// Acknowledged writes that are lost.
    pub fn found(&self) -> u64 {
        self.found + self.found_behind
    }
}

/// What is left of a key at a ring node: in memory or, where it is down, on disk.
pub(super) fn left_at(world: &World<Role>, node: NodeId, key: KeyId) -> Option<Row> {
    let ring = world.process(node).as_ring()?;
    let body = world.body(node);
    match body.disk().image() {
        // One that is paused when it should start has nothing in memory yet.
        _ if !body.is_down() && ring.gossip().has_started() => Some(ring.known(key)),
        Image::Ring(disk) => Some(disk.known(key, &ring.settings().keys)),
        _ => None,
    }
}

/// What is left of a key at several ring nodes together.
pub(super) fn left_of(world: &World<Role>, members: &[NodeId], key: KeyId) -> Row {
    let mut left = Row::default();
    members.iter().filter_map(|node| left_at(world, *node, key)).for_each(|row| left.merge(&row));
    left
}

/// Whether a server of a database has no transaction, in memory or on disk.
fn is_blank(world: &World<Role>, node: NodeId) -> bool {
    let body = world.body(node);
    let running = world.process(node).as_mysql().filter(|_| !body.is_down());
    running.is_none_or(|server| server.logged_to() == 0 && server.executed().sequence == 0)
        && !matches!(body.disk().image(), Image::MySql(disk) if disk.has_transactions())
}

impl ClusterRun {
    /// Counts the acknowledged writes of shards that have no copy left. A promotion would tell too, but there may be none.
    pub(super) fn audit_shards(&mut self) {
        let (world, watcher) = (&self.world, &mut self.watcher);
        for node in world.node_ids() {
            let Some(server) = world.process(node).as_mysql() else { continue };
            // What a backup has may be restored.
            let is_wiped = server.servers()[0] == node
                && server.settings().backups.is_none()
                && server.servers().iter().all(|own| is_blank(world, *own));
            let Some(first) = watcher.first_shard(node).filter(|_| is_wiped) else { continue };
            let counted = usize::from(first) + server.shard();
            let (lost, violation) = watcher.recorder.wiped(counted);
            if lost > 0 {
                watcher.incidents.count(Incident::LostWrites);
                watcher.wiped.push(counted);
                watcher.tell(world.now(), Notable::Wiped { shard: server.shard() as u8, lost });
                violation
                    .into_iter()
                    .for_each(|violation| watcher.tell(world.now(), Notable::Violated(violation)));
            }
        }
    }

    /// Tells of writes that were overwritten by whoever had not seen them.
    pub(super) fn tell_unseen(&mut self) {
        let (recorder, now) = (&self.watcher.recorder, self.world.now());
        let Some(unseen) = recorder.unseen() else { return };
        let (acknowledged, lost) = unseen.counts();
        if lost > 0 && lost >= 2 * self.losses.told {
            self.losses.told = lost;
            let violation = unseen.violation(|lost, example| recorder.lost_update(lost, example));
            self.watcher.tell(now, Notable::UpdatesLost { lost, acknowledged });
            violation.into_iter().for_each(|violation| self.watcher.tell(now, Notable::Violated(violation)));
        }
    }

    /// Once a second: counts acknowledged updates that nothing which is left builds upon.
    pub(super) fn audit_updates(&mut self) {
        // Where writes build upon each other, one ring has all rows.
        let members = self.members_of(self.watcher.blueprint.records.of(0));
        let (world, now) = (&self.world, self.world.now());
        let Some(updates) = self.watcher.recorder.updates() else {
            return;
        };
        self.losses.is_due = false;
        if now.since(self.losses.audited) >= AUDIT_EVERY {
            self.losses.audited = now;
            let lost = updates.lost(|key| left_of(world, &members, key));
            let acknowledged = updates.count();
            self.losses.found = lost;
            if lost >= 2 * self.losses.told.max(1) {
                self.losses.told = lost;
                let example = updates.example(|key| left_of(world, &members, key));
                let violation = example.and_then(|example| self.watcher.recorder.lost_update(lost, example));
                self.watcher.tell(now, Notable::UpdatesLost { lost, acknowledged });
                violation
                    .into_iter()
                    .for_each(|violation| self.watcher.tell(now, Notable::Violated(violation)));
            }
        }
    }

    /// Counts acknowledged writes of a ring of which no replica has the version or
    /// a later one, in memory or, where the node is down, on disk.
    pub(super) fn audit_ring(&mut self) {
        let (mut lost, mut example) = (0, None);
        let acknowledged = self.watcher.recorder.acknowledged();
        let blueprint = &self.watcher.blueprint;
        let rings: Vec<Vec<NodeId>> =
            (0..blueprint.design.parts.len()).map(|part| self.members_of(Some(part))).collect();
        for key in acknowledged.written_keys().filter(|key| !self.watcher.recorder.is_behind(*key)) {
            let Some(ring) = blueprint.ring_of(key) else { continue };
            let Some(newest) = acknowledged.newest(key) else { continue };
            let left = || {
                let rows = rings[ring].iter().filter_map(|node| left_at(&self.world, *node, key));
                rows.map(|row| row.shown().content)
            };
            // Of most rows the first replica has all, and no other has to be asked.
            if left().any(|content| !newest.is_newer_than(&content)) {
                continue;
            }
            let survivor = left().max_by_key(|content| (content.version, content.value)).unwrap_or_default();
            let is_gone = survivor.version == 0 && acknowledged.is_deleted(key);
            if newest.is_newer_than(&survivor) && !is_gone {
                lost += acknowledged.newer_than(key, &survivor).count() as u64;
                example = acknowledged
                    .find(key, |content| content.value == newest.value)
                    .map(|write| (key, write))
                    .or(example);
            }
        }
        let (now, writes) = (self.world.now(), lost.saturating_sub(self.losses.found));
        if writes > 0 {
            self.losses.found = lost;
            self.watcher.tell(now, Notable::Gone { lost: writes, is_of_ring: true });
            if let Some((key, write)) = example {
                self.watcher.tell(
                    now,
                    Notable::Violated(Violation {
                        broken: Broken::Gone { writes },
                        key,
                        witnesses: vec![write],
                    }),
                );
            }
        }
    }

    /// Writes that were sent after a promotion and acknowledged by an earlier primary. An answer that was only slow is not among them.
    pub fn writes_of_deposed(&self) -> u64 {
        self.watcher.writes_of_deposed
    }

    /// Acknowledged writes that are lost, as far as is known now.
    pub fn lost_acknowledged_writes(&self) -> u64 {
        self.watcher.recorder.counts.lost_writes + self.losses.found()
    }
}
