//! Dispatches the nodes' custody reports to the books and to the deliveries of derived copies.

use super::WriteLedger;
use crate::book::Applied;
use crate::loss::{Incident, LossCause};
use crate::nodes::Observed;
use crate::plan::{Copying, DerivedCopy, HolderSet, NodeLocation, Order, place_of_feed, place_of_part};
use crate::survey::Survey;
use faultline_engine::custody::{Release, Report, Write};
use faultline_engine::{NodeId, SimTime};
use faultline_workload::holding::Holder;
use faultline_workload::operation::{DERIVED, KeyId};

impl WriteLedger {
    /// Processes one event's or fault's reports on held writes, leaders and stopped processes, and searches
    /// for lost writes if that is due. `seen` is the world after that event.
    pub fn observe(&mut self, reports: &[(NodeId, Report)], seen: Observed) {
        let now = seen.world.now();
        // A fault can end several processes at once.
        for (node, _) in reports.iter().filter(|(_, report)| matches!(report, Report::Stopped { .. })) {
            self.authorities.depose(*node, None);
        }
        let mut examined = 0;
        for (node, report) in reports {
            self.handle_report(*node, *report, seen, &mut examined);
            self.pass_on_changes(now);
        }
        if !self.apart.is_empty() {
            self.examine_reunited(seen);
        }
        self.schedule_doubts(now);
        self.survey_if_due(seen);
    }

    /// Updates the ledger with one report from a node, such as that it stored a write or crashed. A crash can
    /// make the ledger scan all rows of the node's store for lost writes. `examined` holds the stores already
    /// scanned during this event, so that several simultaneous crashes cause only one scan per store.
    #[inline]
    fn handle_report(&mut self, node: NodeId, report: Report, seen: Observed, examined: &mut HolderSet) {
        let (now, location) = (seen.world.now(), self.plan.seats[node.index()]);
        let incident = |cause: LossCause| Incident { at: now, node, cause };
        let applied = |write: Write, shard: u16, version: u64| Applied {
            write,
            version,
            store: location.part,
            shard,
            node,
            at: now,
        };
        match report {
            Report::Stored { write: Write { key, .. }, .. }
            | Report::Counted { write: Write { key, .. }, .. }
            | Report::Buffered { write: Write { key, .. }, .. }
            | Report::Handles { write: Write { key, .. }, .. }
            | Report::Released { key, .. }
            | Report::Discarded { key: Some(key), .. }
            | Report::Purged { key: Some(key) }
                if !self.plan.follows(key) => {}
            Report::Stored { write, .. } if write.id == 0 => {}
            Report::Stored { shard, write, version } => self.stored(applied(write, shard, version), seen),
            Report::Counted { write, actor, count } => {
                for (book, home) in
                    Self::books_of(&self.plan, &mut self.sources, &mut self.mirrors, write.key)
                {
                    if home.stores.contains(&location.part) {
                        book.count(actor, applied(write, 0, count));
                    }
                }
                self.dual_write(location.part, write, now);
            }
            Report::Buffered { shard, write, merges } => self.buffered(node, shard, write, merges, now),
            Report::Released { reading: Some((_, partition)), .. }
                if !self.authorities.counts(location.part, Some(partition), node) => {}
            Report::Released { key, id, reading, why } => {
                let places = match reading {
                    Some((group, _)) => self.plan.feeds_from(location.part, Some(group)),
                    None => self.places_of(location),
                };
                for (book, home) in Self::books_of(&self.plan, &mut self.sources, &mut self.mirrors, key) {
                    if home.route & places != 0 {
                        book.release(home, (key, id & !DERIVED), places, incident(LossCause::of(why)));
                    }
                }
                self.deliveries
                    .iter_mut()
                    .for_each(|deliveries| deliveries.release(&self.plan, id & !DERIVED, places));
            }
            Report::Adds { key, id, basis } if self.plan.home_of(key).order.builds_upon_reads() => {
                self.sources.builds_upon(key, id, basis, true, now);
            }
            Report::Adds { .. } | Report::Added { .. } | Report::Summing(_) | Report::Noted => {}
            Report::WinsTie { id, is_delete } => {
                self.sources.wins_tie(
                    id,
                    if is_delete { LossCause::Tombstone } else { LossCause::Overtaken },
                    now,
                );
            }
            Report::Handles { request, write } => {
                if let Some(deliveries) = &mut self.deliveries {
                    deliveries.handle(node, request, write.id & !DERIVED);
                    self.passed(location.part, location.place, write, now);
                }
            }
            Report::Answered { request, is_refused } => {
                self.deliveries
                    .iter_mut()
                    .for_each(|deliveries| deliveries.answer(&self.plan, node, request, is_refused));
            }
            Report::Stopped { is_disk_lost } => {
                let incident = incident(if is_disk_lost { LossCause::DiskLost } else { LossCause::Crash });
                self.deliveries
                    .iter_mut()
                    .for_each(|deliveries| deliveries.discard(&self.plan, 0, Some(node)));
                let is_led = seen
                    .role(node)
                    .shard()
                    .is_some_and(|shard| self.authorities.leader(location.part, shard).is_some());
                let has_rows = !is_led && *examined & location.place == 0;
                *examined |= if has_rows { location.place } else { 0 };
                self.changed(location, has_rows, incident, seen);
            }
            Report::Leads { shard, epoch, is_restore } => {
                let has_upto =
                    seen.role(node).spans(seen.medium(node)).first().map_or(0, |span| span.position);
                let cause = if is_restore {
                    LossCause::Restore
                } else if self.authorities.was_leader(location.part, shard, (node, epoch)) {
                    LossCause::Restart
                } else {
                    LossCause::Failover
                };
                let is_successor = !self.authorities.speaks_for(location.part, shard, node);
                if self.authorities.elect(location.part, shard, (node, epoch), has_upto, now) {
                    if is_successor && self.plan.has_indirect_writes(location.part) {
                        let survey = Survey::take(&self.plan, &self.authorities, seen, &|_| true);
                        self.deposed.replace(location.part, shard, &survey);
                    }
                    self.changed(location, true, incident(cause), seen);
                }
            }
            Report::Resigns { shard } => self.authorities.depose(node, Some(shard)),
            Report::Placement { version } => {
                if self.authorities.place(location.part, version, node) {
                    self.changed(location, true, incident(LossCause::Moved), seen);
                }
            }
            Report::Discarded { key: None, why } => {
                self.changed(location, why == Release::Moved, incident(LossCause::of(why)), seen)
            }
            Report::Discarded { key: Some(key), why } => {
                self.row_changed(location, key, incident(LossCause::of(why)), seen)
            }
            Report::Purged { key } => {
                let keys: Vec<KeyId> = key.map_or_else(|| self.written_rows(), |key| vec![key]);
                keys.into_iter().for_each(|key| self.purged(key, incident(LossCause::Resurrected), seen));
            }
            Report::Finished { .. } => {}
        }
    }

    /// Returns the places where a node holds writes: its own buffer, and the unread events of the log that it
    /// consumes. A consumer that releases an event has also moved past it in the log.
    fn places_of(&self, location: NodeLocation) -> HolderSet {
        let reads =
            self.plan.feeds.iter().any(|feed| feed.reader == location.part && feed.log != location.part);
        location.place | if reads { place_of_feed(location.part) } else { 0 }
    }

    #[inline]
    fn stored(&mut self, applied: Applied, seen: Observed) {
        let Applied { write, store, shard, node, at, .. } = applied;
        let (plan, key) = (&*self.plan, write.key);
        let is_leader = self.authorities.speaks_for(store, shard, node);
        let moved = Incident { at, node, cause: LossCause::Moved };
        let home = plan.home_of(key);
        if !is_leader && !self.authorities.is_inherited(store, shard, node, applied.version) {
            // A client's own write is counted when the client gets its acknowledgement.
            let is_direct = home.stores.contains(&store)
                && write.id & DERIVED == 0
                && !self.sources.was_buffered(key, write.id);
            if !is_direct {
                self.deposed.commit(store, shard, write.id & !DERIVED);
            }
        }
        if home.stores.contains(&store) {
            let original = write.id & !DERIVED;
            let is_from_peer =
                home.stores.len() > 1 && write.id != original && self.sources.knows(key, original);
            let is_unclear = if is_from_peer {
                self.sources.is_unsettled(key)
            } else if is_leader {
                self.sources.store(home, applied);
                // A hint or a stream can bring an older value to a replica that has purged the delete.
                home.order != Order::Applied
                    && self.sources.purged_version(key).is_some_and(|deleted_at| applied.version < deleted_at)
                    || self.authorities.is_misplaced(plan, seen, (store, node), key)
            } else if self.authorities.is_inherited(store, shard, node, applied.version) {
                self.sources.inherit(applied);
                true
            } else {
                self.sources.stray(write, node, self.authorities.led_since(store, shard), at);
                false
            };
            if is_unclear {
                self.apart.examine(
                    (&mut self.sources, home),
                    (key, &[]),
                    (plan, &self.authorities, seen),
                    moved,
                );
            }
            match self.deliveries.as_mut().filter(|_| home.stores.len() > 1 && is_leader) {
                Some(deliveries) if write.id == original => {
                    deliveries.originate(
                        (key, original),
                        store,
                        home.stores.iter().copied().filter(|peer| *peer != store),
                    );
                }
                Some(deliveries) => deliveries.replicate((key, original), store),
                None => {}
            }
        }
        for (index, book) in self.mirrors.iter_mut().filter(|_| is_leader) {
            let copy = &plan.copies[*index];
            let write = match copy.copying {
                _ if copy.part != store => continue,
                Copying::DerivedRows if write.id & DERIVED != 0 => write,
                Copying::Rows | Copying::DualWrite if copy.kinds.has(plan.kind_of(key)) => {
                    Write { id: write.id & !DERIVED, ..write }
                }
                _ => continue,
            };
            let Some(home) = &copy.home else { continue };
            book.store(home, Applied { write, ..applied });
        }
        if is_leader {
            self.dual_write(store, write, at);
        }
    }

    /// Records an applied write as delivered if its store is the second target of dual writes, for which no
    /// other component reports deliveries.
    #[inline]
    fn dual_write(&mut self, store: usize, Write { key, id, .. }: Write, now: SimTime) {
        let (Some(deliveries), plan) = (&self.deliveries, &*self.plan) else { return };
        let is_meant = |copy: &DerivedCopy| {
            copy.part == store && copy.copying == Copying::DualWrite && copy.kinds.has(plan.kind_of(key))
        };
        let Some(copy) = plan.copies.iter().position(is_meant).filter(|_| id & DERIVED == 0) else { return };
        // Every replica of a ring reports the same write.
        let has_primary = plan.copies[copy].home.as_ref().is_some_and(|home| home.order == Order::Applied);
        if has_primary || deliveries.applied_at(id) >> copy & 1 == 0 {
            self.deliver(copy, key, id, now);
        }
    }

    fn buffered(&mut self, node: NodeId, shard: u16, write: Write, merges: bool, now: SimTime) {
        let (plan, location) = (&*self.plan, self.plan.seats[node.index()]);
        let feeds = plan.feeds.iter().filter(|feed| feed.log == location.part && feed.group.is_some());
        let places = feeds.map(|feed| place_of_feed(feed.reader)).reduce(|all, feed| all | feed);
        let is_leader = places.is_none() || self.authorities.speaks_for(location.part, shard, node);
        let (places, home) = (places.unwrap_or(location.place), plan.home_of(write.key));
        if home.route & places != 0 && write.id & DERIVED == 0 {
            if is_leader {
                self.sources.buffer(write, places, merges, now)
            } else {
                self.sources.stray(write, node, self.authorities.led_since(location.part, shard), now)
            }
        }
        self.passed(location.part, if is_leader { places } else { 0 }, write, now);
    }

    /// Records that a write has reached a component, and so must reach the derived stores downstream of it.
    fn passed(&mut self, part: usize, places: HolderSet, write: Write, now: SimTime) {
        let Some(deliveries) = &mut self.deliveries else { return };
        let (key, id) = (write.key, write.id & !DERIVED);
        // A derived row is owed to no copy, and a database passes on only what its connector has read.
        let is_own = write.id == id && places != place_of_feed(part);
        let reach = if is_own { self.plan.owed[part][self.plan.kind_of(key)].of(id) } else { 0 };
        let is_new = reach & !deliveries.reach_of(id) != 0;
        deliveries.hold((key, id), places, reach, now);
        if is_new && self.sources.is_committed(key, id) && !self.sources.has_lost(key, id) {
            deliveries.commit(&self.plan, id, now);
            self.sources.mark_copies(key, id, reach, 0);
        }
    }

    fn written_rows(&self) -> Vec<KeyId> {
        let mut keys: Vec<KeyId> =
            self.sources.written().chain(self.mirrors.iter().flat_map(|(_, book)| book.written())).collect();
        if !self.mirrors.is_empty() {
            keys.sort_unstable();
            keys.dedup();
        }
        keys
    }

    /// Handles an incident in which a node may have lost any buffered write and, with `has_rows`, any stored
    /// row.
    fn changed(&mut self, location: NodeLocation, has_rows: bool, incident: Incident, seen: Observed) {
        let places = location.place | self.plan.feeds_of(location.part);
        let has_rows = has_rows && location.place == place_of_part(location.part);
        for key in self.written_rows() {
            for (book, home) in Self::books_of(&self.plan, &mut self.sources, &mut self.mirrors, key) {
                if has_rows && home.stores.contains(&location.part) {
                    self.apart.examine(
                        (book, home),
                        (key, &[]),
                        (&self.plan, &self.authorities, seen),
                        incident,
                    );
                }
                book.discard(home, key, places, incident);
            }
        }
        self.deliveries.iter_mut().for_each(|deliveries| deliveries.discard(&self.plan, places, None));
        self.schedule.hurry();
    }

    fn row_changed(&mut self, location: NodeLocation, key: KeyId, incident: Incident, seen: Observed) {
        for (book, home) in Self::books_of(&self.plan, &mut self.sources, &mut self.mirrors, key) {
            if home.stores.contains(&location.part) {
                self.apart.examine((book, home), (key, &[]), (&self.plan, &self.authorities, seen), incident);
                book.discard(home, key, location.place, incident);
            }
        }
    }

    /// Examines the purged rows again if a replica with older values has come back.
    fn examine_reunited(&mut self, seen: Observed) {
        if let Some(node) = self.apart.take_reunited(seen) {
            let incident = Incident { at: seen.world.now(), node, cause: LossCause::Resurrected };
            for key in self.written_rows() {
                for (book, home) in Self::books_of(&self.plan, &mut self.sources, &mut self.mirrors, key) {
                    if book.purged_version(key).is_some() {
                        self.apart.examine(
                            (book, home),
                            (key, &[]),
                            (&self.plan, &self.authorities, seen),
                            incident,
                        );
                    }
                }
            }
        }
        self.pass_on_changes(seen.world.now());
    }

    fn purged(&mut self, key: KeyId, incident: Incident, seen: Observed) {
        let location = self.plan.seats[incident.node.index()];
        for (book, home) in Self::books_of(&self.plan, &mut self.sources, &mut self.mirrors, key) {
            if home.stores.contains(&location.part) && book.has_delete(key) {
                if !seen.has_row(incident.node, key, &|_| true) {
                    book.purge(key);
                }
                self.apart.examine((book, home), (key, &[]), (&self.plan, &self.authorities, seen), incident);
            }
        }
    }
}
