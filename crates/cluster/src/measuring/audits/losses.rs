//! Acknowledged writes that nothing which is left has, or builds upon.

use super::behind::Gone;
use crate::measuring::rows::{left_at, left_of};
use crate::measuring::watcher::Notable;
use crate::message::Image;
use crate::role::Role;
use crate::run::ClusterRun;
use faultline_check::violation::{Broken, Violation};
use faultline_engine::{NodeId, SimDuration, SimTime, World};
use faultline_measure::effort::Incident;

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
    pub found_behind: u64,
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

/// Whether a server of a database has no transaction, in memory or on disk.
fn is_blank(world: &World<Role>, node: NodeId) -> bool {
    let body = world.body(node);
    let running = world.process(node).as_mysql().filter(|_| !body.is_down());
    running.is_none_or(|server| server.logged_to() == 0 && server.executed().sequence == 0)
        && !matches!(body.disk().image(), Image::MySql(disk) if disk.has_transactions())
}

impl ClusterRun {
    /// Counts the acknowledged writes of shards that have no copy left. A promotion would tell too, but there may be none.
    pub(crate) fn audit_shards(&mut self) {
        let (world, watcher) = (&self.simulation.world, &mut self.simulation.watcher);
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
    pub(crate) fn tell_unseen(&mut self) {
        let (recorder, now) = (&self.simulation.watcher.recorder, self.simulation.world.now());
        let Some(unseen) = recorder.unseen() else { return };
        let (acknowledged, lost) = unseen.counts();
        if lost > 0 && lost >= 2 * self.simulation.losses.told {
            self.simulation.losses.told = lost;
            let violation = unseen.violation(|lost, example| recorder.lost_update(lost, example));
            self.simulation.watcher.tell(now, Notable::UpdatesLost { lost, acknowledged });
            violation
                .into_iter()
                .for_each(|violation| self.simulation.watcher.tell(now, Notable::Violated(violation)));
        }
    }

    /// Once a second: counts acknowledged updates that nothing which is left builds upon.
    pub(crate) fn audit_updates(&mut self) {
        // Where writes build upon each other, one ring has all rows.
        let members =
            self.blueprint().records.of(0).map(|ring| self.view().ring_members(ring)).unwrap_or_default();
        let (world, now) = (&self.simulation.world, self.simulation.world.now());
        let Some(updates) = self.simulation.watcher.recorder.updates() else {
            return;
        };
        self.simulation.losses.is_due = false;
        if now.since(self.simulation.losses.audited) >= AUDIT_EVERY {
            self.simulation.losses.audited = now;
            let lost = updates.lost(|key| left_of(world, &members, key));
            let acknowledged = updates.count();
            self.simulation.losses.found = lost;
            if lost >= 2 * self.simulation.losses.told.max(1) {
                self.simulation.losses.told = lost;
                let example = updates.example(|key| left_of(world, &members, key));
                let violation =
                    example.and_then(|example| self.simulation.watcher.recorder.lost_update(lost, example));
                self.simulation.watcher.tell(now, Notable::UpdatesLost { lost, acknowledged });
                violation
                    .into_iter()
                    .for_each(|violation| self.simulation.watcher.tell(now, Notable::Violated(violation)));
            }
        }
    }

    /// Counts acknowledged writes of a ring of which no replica has the version or
    /// a later one, in memory or, where the node is down, on disk.
    pub(crate) fn audit_ring(&mut self) {
        let (mut lost, mut example) = (0, None);
        let acknowledged = self.simulation.watcher.recorder.acknowledged();
        let blueprint = &self.simulation.watcher.blueprint;
        let rings: Vec<Vec<NodeId>> =
            (0..blueprint.design.parts.len()).map(|part| self.view().ring_members(part)).collect();
        for key in acknowledged.written_keys().filter(|key| !self.simulation.watcher.recorder.is_behind(*key))
        {
            let Some(ring) = blueprint.ring_of(key) else { continue };
            let Some(newest) = acknowledged.newest(key) else { continue };
            let left = || {
                let rows = rings[ring].iter().filter_map(|node| left_at(&self.simulation.world, *node, key));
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
        let (now, writes) = (self.simulation.world.now(), lost.saturating_sub(self.simulation.losses.found));
        if writes > 0 {
            self.simulation.losses.found = lost;
            self.simulation.watcher.tell(now, Notable::Gone { lost: writes, is_of_ring: true });
            if let Some((key, write)) = example {
                self.simulation.watcher.tell(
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
}
