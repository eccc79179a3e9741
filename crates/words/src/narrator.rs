//! Turns the events of a run into plain sentences.
//!
//! Captions, the screen reader's text and the transcript all use these sentences. Node names are enclosed in
//! `**`. A shard is named by the key range that it had at the time.
//!
//! **To narrate a new event.** Report it as a `Notable` in `crates/cluster/src/measuring/watcher.rs`, and add
//! its sentence here. Give a frequent event a `Topic` (`crates/words/src/story.rs`): it then has a single
//! line, which is updated until the next fault begins or ends. Test: `crates/report/tests/suite/story.rs`.

use crate::frame::Severity;
use crate::loss_words;
use crate::naming::{in_store, name};
use crate::service_words::narrate as narrate_service;
use crate::sql_words::Shards;
use crate::story::{PendingLine, Topic};
use crate::{evidence, front_words, operation_words, sql_words, transaction_words};
use faultline_check::staleness::Stale;
use faultline_cluster::events::{Event, Happening};
use faultline_cluster::run::ClusterRun;
use faultline_cluster::watcher::{Findings, Notable};
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_front::message::FrontEvent;
use faultline_measure::recorder::Finding;
use faultline_measure::written::whole;
use faultline_ring::event::RingEvent;
use faultline_ring::ring_status::MoveEnd;
use faultline_scenario::schema::RingSection;
use faultline_sql::event::SqlEvent;
use faultline_sql::shard_map::KeyRange;
use faultline_texts::text;
use faultline_workload::client_event::Completed;
use faultline_workload::operation::ServedBy;

/// Maximum number of nodes that one sentence names.
const NAMED_MAX: usize = 4;

/// Turns one cluster's events into sentences, and remembers enough to avoid repeating itself.
#[derive(Clone, Debug)]
pub struct Narrator {
    /// For each node, the number of ring peers that believe it dead.
    believed_dead_by: Vec<u16>,
    /// By part, the key range of each shard as of the latest narrated event.
    ranges: Vec<Vec<Option<KeyRange>>>,
    /// The ring nodes whose latest join or leave was narrated as complete. Several peers may report that.
    moved: Vec<NodeId>,
    /// The part and the number of each shard that is about to take over a key range.
    receiving: Vec<(usize, u8)>,
    /// The store whose events are being counted, or `None` for counts over the whole design.
    store: Option<usize>,
    /// The primary of each shard as of the latest narrated event.
    primaries: Vec<NodeId>,
    /// The most recently promoted server, if it was already its shard's primary before that promotion.
    returned: Option<NodeId>,
    /// The servers that were reported as failing their health checks, and not yet as answering again.
    silent: Vec<NodeId>,
    /// For each kind of violation, such as stale reads, the number narrated so far.
    found: [u64; Findings::KINDS],
    /// The counts of repeated events since a fault last began or ended.
    tallies: Vec<Tally>,
}

/// Accumulates repeated events of one kind, which share a single line of the narration.
#[derive(Clone, Debug)]
struct Tally {
    topic: Topic,
    store: Option<usize>,
    count: u64,
    nodes: Vec<NodeId>,
    /// A description of the first event of this topic.
    first: String,
    /// Whether any of the events broke a guarantee of the design.
    is_promised: bool,
}

/// A sentence of narration: its topic if it may update an existing line, its severity, and its text.
type Sentence = (Option<Topic>, Severity, String);

impl Narrator {
    pub fn new(run: &ClusterRun) -> Narrator {
        let maps = run.blueprint().maps.iter().flatten();
        Narrator {
            believed_dead_by: vec![0; run.world().node_count()],
            ranges: ranges(run),
            moved: Vec::new(),
            receiving: Vec::new(),
            store: None,
            silent: Vec::new(),
            returned: None,
            primaries: maps.flat_map(|map| &map.shards).map(|shard| shard.primary).collect(),
            found: [0; Findings::KINDS],
            tallies: Vec::new(),
        }
    }

    /// Refreshes the shards' key ranges after all pending events have been narrated.
    pub fn has_told_all(&mut self, run: &ClusterRun) {
        self.ranges = ranges(run);
    }

    /// Resets the counts of repeated events, because a fault has begun or ended.
    pub fn begin_episode(&mut self) {
        self.tallies.clear();
    }

    /// Returns the sentence for an event in a cluster. `None` if the event is not narrated.
    pub fn narrate(&mut self, cluster: u8, run: &ClusterRun, event: &Event) -> Option<PendingLine> {
        self.store = counted_store(event);
        let (sentence, evidence) = match &event.what {
            Happening::Notable(notable) => {
                let sentence = self.say(run, event.at, event.part, notable)?;
                // Routine events need no evidence.
                let evidence =
                    (sentence.1 != Severity::Plain).then(|| evidence::of(run, event.part, notable));
                (sentence, evidence.flatten())
            }
            Happening::Operation(operation) => {
                let (severity, text) = operation_words::narrate(run, operation)?;
                ((None, severity, text), None)
            }
            Happening::WritesOfDeposed(writes) => {
                let store = front_words::part_name(run, event.part?);
                let text = text!("said.deposed_writes", store, count = whole(*writes));
                ((Some(Topic::LateWrites), Severity::Violation, text), None)
            }
        };
        let (topic, severity, text) = sentence;
        Some(PendingLine { at: event.at, cluster: Some(cluster), topic, severity, text, evidence })
    }

    /// Returns the number of lost writes in the sentence that [`narrate`](Self::narrate) has just produced for an
    /// event. `None` for an event without losses.
    pub fn lost_writes(&mut self, notable: &Notable) -> Option<u64> {
        match *notable {
            Notable::PromotionLost { lost, .. } => (lost > 0).then_some(lost),
            Notable::UpdatesLost { lost, .. } | Notable::Lost { so_far: lost, .. } => Some(lost),
            Notable::Found { what, .. } | Notable::FoundMore { what, .. } if what != Findings::StaleReads => {
                Some(self.tally(topic_of(what)).count)
            }
            _ => None,
        }
    }

    fn shards<'a>(&'a self, run: &'a ClusterRun, database: usize) -> Shards<'a> {
        Shards { run, database, ranges: &self.ranges[database] }
    }

    fn say(
        &mut self,
        run: &ClusterRun,
        at: SimTime,
        part: Option<usize>,
        notable: &Notable,
    ) -> Option<Sentence> {
        let (severity, text) = match notable {
            Notable::Sql(SqlEvent::InDoubt { node }) => {
                let (names, one) = self.name_too(run, Topic::InDoubt, *node)?;
                return Some((Some(Topic::InDoubt), Severity::Warning, text!("said.in_doubt", names, one)));
            }
            Notable::Sql(SqlEvent::Resolved { after, .. }) => {
                let count = self.count(Topic::Resolved, 1);
                return Some((
                    Some(Topic::Resolved),
                    Severity::Good,
                    in_store(run, part, text!("said.resolved", count, after = duration(*after))),
                ));
            }
            Notable::Sql(SqlEvent::CommittedInPart { .. }) => {
                let count = self.count(Topic::CommittedInPart, 1);
                return Some((
                    Some(Topic::CommittedInPart),
                    Severity::Violation,
                    in_store(run, part, text!("said.committed_in_part", count)),
                ));
            }
            Notable::Anomalies(findings) => {
                return Some((
                    Some(Topic::Anomalies),
                    Severity::Violation,
                    transaction_words::anomalies(run, findings)?,
                ));
            }
            Notable::TotalChanged { at_start, change } => {
                let severity = if *change == 0 { Severity::Good } else { Severity::Violation };
                return Some((
                    Some(Topic::Total),
                    severity,
                    transaction_words::total_changed(run, *at_start, *change),
                ));
            }
            Notable::EffectsRepeated { effects } => {
                return Some((
                    Some(Topic::EffectsRepeated),
                    Severity::Violation,
                    text!("said.effects_repeated", count = whole(*effects)),
                ));
            }
            Notable::Negative { key, number } => (
                Severity::Violation,
                text!("said.negative", row = transaction_words::row_name(run, *key), number),
            ),
            Notable::Sql(event) => {
                if !self.is_news(event) {
                    return None;
                }
                let was_primary = self.was_primary(run, event);
                if self.is_step_of_cut_over(part?, event) && was_primary {
                    return None;
                }
                let told = sql_words::narrate(self.shards(run, part?), event, was_primary)?;
                if let SqlEvent::RangeMoved { source, target, range, .. } = *event {
                    let (ranges, source, target) =
                        (&mut self.ranges[part?], usize::from(source), usize::from(target));
                    (ranges[source], ranges[target]) =
                        range.moved(*ranges.get(source)?, *ranges.get(target)?);
                }
                told
            }
            // The ledger does not follow the rows of typed statements.
            Notable::PromotionLost { .. } if run.blueprint().traffic.has_console => return None,
            Notable::PromotionLost { lost: 0, shard } if self.receiving.contains(&(part?, *shard)) => {
                return None;
            }
            Notable::PromotionLost { lost: 0, .. } => (Severity::Good, text!("said.none_lost").to_string()),
            Notable::PromotionLost { shard, lost } => {
                let shard = self.shards(run, part?).name(*shard);
                let text = match self.returned {
                    Some(node) => {
                        text!("said.return_lost", lost = whole(*lost), shard, node = name(run, node))
                    }
                    None => text!("said.promotion_lost", lost = whole(*lost), shard),
                };
                (Severity::Violation, text)
            }
            Notable::Restored { shard, restore } => (
                Severity::Warning,
                text!(
                    "said.restored",
                    shard = self.shards(run, part?).name(*shard),
                    point = format_args!("{:.1}", restore.point.as_ms_f64() / 1e3),
                    time = format_args!("{:.1}", restore.time.as_ms_f64() / 1e3),
                ),
            ),
            Notable::OperationOver { .. } | Notable::Violated(_) | Notable::Cause(_) => return None,
            Notable::Ring(event) => return self.narrate_ring(run, at, part, event),
            Notable::Service(event) => narrate_service(run, event)?,
            Notable::Views(finding) => return crate::view_figures::narrate(run, *finding),
            Notable::Front(event) => {
                let (severity, text) = front_words::narrate(run, event)?;
                let topic = match event {
                    FrontEvent::DeadLetter { .. } => Some(Topic::DeadLetters),
                    FrontEvent::LeaseOver { .. } => Some(Topic::LeaseOver),
                    FrontEvent::TokenRefused { .. } => Some(Topic::TokenRefused),
                    _ => None,
                };
                return Some((topic, severity, text));
            }
            Notable::Rollout { part, version, event } => {
                crate::release_words::narrate(run, *part, *version, *event)
            }
            Notable::Delivery { part, news } => {
                return Some(crate::delivery_words::narrate(run, *part, *news));
            }
            Notable::CopyLacks { part, writes } => {
                let text = text!("said.copy.lacks", part = front_words::part_name(run, *part), writes);
                return Some((Some(Topic::CopyLacks(*part as u8)), Severity::Violation, text));
            }
            Notable::CopyRepeats { part, writes } => {
                return Some(front_words::narrate_repeats(run, *part, *writes));
            }
            Notable::CopyOrphans { part, writes } => {
                let text = text!("said.copy.orphans", part = front_words::part_name(run, *part), writes);
                return Some((Some(Topic::CopyOrphans(*part as u8)), Severity::Violation, text));
            }
            Notable::Conflicts { conflicts } => {
                return Some((
                    Some(Topic::Conflicts),
                    Severity::Violation,
                    text!("said.copy.conflicts", conflicts),
                ));
            }
            Notable::Overlay { parts, part_of } => {
                let (severity, text) = narrate_overlay(run, *parts, part_of);
                (severity, in_store(run, part, text))
            }
            Notable::UpdatesLost { lost, acknowledged } => {
                let text =
                    text!("said.updates_lost", lost = whole(*lost), acknowledged = whole(*acknowledged));
                return Some((Some(Topic::UpdatesLost), Severity::Violation, text));
            }
            Notable::DiskFull { node, space } => {
                let is_ring = run.blueprint().design.ring_at(run.part_of(*node)).is_some();
                let contents = crate::size_words::contents(space, is_ring);
                (Severity::Warning, text!("said.disk_full", node = name(run, *node), contents))
            }
            Notable::BulkWork { node, left } => {
                let time = crate::size_words::long_time(*left);
                (Severity::Warning, text!("said.bulk_work", node = name(run, *node), time))
            }
            Notable::Full { node } => (Severity::Warning, text!("said.full", node = name(run, *node))),
            Notable::Crowded { node, by } => {
                (Severity::Warning, text!("said.crowded", node = name(run, *node), by = name(run, *by)))
            }
            Notable::WaitsAlone { node } => {
                (Severity::Warning, text!("said.waits_alone", node = name(run, *node)))
            }
            Notable::Unattended { node, copies: 0 } => {
                (Severity::Warning, text!("said.unattended.alone", node = name(run, *node)))
            }
            Notable::Unattended { node, .. } => {
                (Severity::Warning, text!("said.unattended", node = name(run, *node)))
            }
            Notable::NoLeader { node } => {
                let server = run.node(*node).server()?;
                let shard = self.shards(run, part?).name(server.shard as u8);
                let voters = server.raft.map_or(server.servers.len(), |raft| raft.voters.count());
                let stands = |node: &&NodeId| {
                    let raft = run.node(**node).server().and_then(|server| server.raft);
                    !run.world().body(**node).is_down() && raft.is_some_and(|raft| raft.is_candidate())
                };
                let warning = match server.servers.iter().filter(stands).count() {
                    candidates if candidates > voters / 2 => text!("said.split_vote", shard, candidates),
                    _ => text!("said.no_leader", shard, majority = voters / 2 + 1, voters),
                };
                (Severity::Warning, warning)
            }
            Notable::StillAsked { node, by } => {
                (Severity::Warning, text!("said.still_asked", node = name(run, *node), by = name(run, *by)))
            }
            Notable::Lost { loss, so_far } => {
                let text = loss_words::narrate(run, loss, *so_far);
                return Some((Some(Topic::Lost(loss.cause)), Severity::Violation, text));
            }
            Notable::Failing { outage, errors, cause } => {
                let text = text!(
                    "said.failing",
                    errors = whole(*errors),
                    cause = faultline_measure::cause::describe(*cause)
                );
                return Some((Some(Topic::Failing(*outage)), Severity::Warning, text));
            }
            Notable::Succeeding { errors, after } => {
                let again = text!("said.succeeding.again");
                (
                    Severity::Good,
                    text!("said.succeeding", again, errors = whole(*errors), after = duration(*after)),
                )
            }
            Notable::Found { what, operation, finding, so_far } => {
                let tally = self.tally(topic_of(*what));
                if tally.first.is_empty() {
                    tally.first = first_of_its_kind(run, operation, finding);
                }
                tally.is_promised |= *what != Findings::StaleReads || is_fresh_by_design(run, operation);
                return self.narrate_findings(*what, *so_far);
            }
            Notable::FoundMore { what, so_far } => return self.narrate_findings(*what, *so_far),
        };
        Some((None, severity, text))
    }

    /// Follows a database's range move, and returns whether an event is the new epoch with which the receiving
    /// shard takes over. That is no failover.
    fn is_step_of_cut_over(&mut self, database: usize, event: &SqlEvent) -> bool {
        match *event {
            SqlEvent::MoveFreezes { target, .. } => self.receiving.push((database, target)),
            SqlEvent::RangeMoved { .. } | SqlEvent::MoveThaws { .. } | SqlEvent::MoveAborted { .. } => {
                self.receiving.retain(|(own, _)| *own != database);
            }
            SqlEvent::Promoted { shard, .. } => return self.receiving.contains(&(database, shard)),
            _ => {}
        }
        false
    }

    /// Whether a database event should be narrated. A server's answer to a health check is narrated only if
    /// its silence was.
    fn is_news(&mut self, event: &SqlEvent) -> bool {
        match *event {
            SqlEvent::MissedHealthCheck { node, missed, threshold, .. } if missed >= threshold => {
                self.silent.push(node);
                true
            }
            SqlEvent::HealthCheckAnswered { node } => {
                let was = self.silent.contains(&node);
                self.silent.retain(|other| *other != node);
                was
            }
            _ => true,
        }
    }

    /// Records a promotion, and returns whether the promoted server was already its shard's primary. `false`
    /// for other events.
    fn was_primary(&mut self, run: &ClusterRun, event: &SqlEvent) -> bool {
        let SqlEvent::Promoted { node, .. } = *event else { return false };
        let was = self.primaries.contains(&node);
        self.returned = was.then_some(node);
        let shards = run.blueprint().maps.iter().flatten().flat_map(|map| &map.shards);
        if let Some(own) = shards.into_iter().find(|shard| shard.nodes.contains(&node)) {
            self.primaries.retain(|other| !own.nodes.contains(other));
        }
        self.primaries.push(node);
        was
    }

    fn tally(&mut self, topic: Topic) -> &mut Tally {
        let at = self
            .tallies
            .iter()
            .position(|tally| (tally.topic, tally.store) == (topic, self.store))
            .unwrap_or_else(|| {
                self.tallies.push(Tally {
                    topic,
                    store: self.store,
                    count: 0,
                    nodes: Vec::new(),
                    first: String::new(),
                    is_promised: false,
                });
                self.tallies.len() - 1
            });
        &mut self.tallies[at]
    }

    /// Adds `more` events to a topic's count, and returns the new total.
    fn count(&mut self, topic: Topic, more: u64) -> u64 {
        let tally = self.tally(topic);
        tally.count += more;
        tally.count
    }

    /// Adds a node to those that a narration line names, and returns the formatted names and whether there is
    /// only one. `None` if the node was already listed.
    fn name_too(&mut self, run: &ClusterRun, topic: Topic, node: NodeId) -> Option<(String, bool)> {
        let nodes = &mut self.tally(topic).nodes;
        if nodes.contains(&node) {
            return None;
        }
        nodes.push(node);
        let named: Vec<String> =
            nodes.iter().take(NAMED_MAX).map(|node| format!("**{}**", name(run, *node))).collect();
        let (one, more) = (nodes.len() == 1, nodes.len() - named.len());
        let names = named.join(faultline_texts::separator());
        Some((if more > 0 { text!("said.and_more", names, more) } else { names }, one))
    }

    /// Returns the sentence with the updated count of one kind of violation. `None` unless an example was
    /// narrated since a fault last began or ended.
    fn narrate_findings(&mut self, what: Findings, so_far: u64) -> Option<Sentence> {
        let topic = topic_of(what);
        let more = so_far - self.found[what as usize];
        let tally = self.tally(topic);
        if tally.first.is_empty() {
            return None;
        }
        tally.count += more;
        let severity = if tally.is_promised { Severity::Violation } else { Severity::Warning };
        let (count, first) = (whole(tally.count), &tally.first);
        let text = match what {
            Findings::StaleReads => text!("said.stale_reads", count, first),
            Findings::LateWrites => text!("said.late_writes", count, first),
            Findings::OvertakenWrites => text!("said.overtaken_writes", count, first),
        };
        self.found[what as usize] = so_far;
        Some((Some(topic), severity, text))
    }

    fn narrate_ring(
        &mut self,
        run: &ClusterRun,
        at: SimTime,
        ring: Option<usize>,
        event: &RingEvent,
    ) -> Option<Sentence> {
        use Severity::{Good, Plain, Warning};
        let (topic, severity, text) = match event {
            RingEvent::Convicted { peer, .. } => {
                self.believed_dead_by[peer.index()] += 1;
                // The run has advanced since the event, and the node may have started in the meantime.
                let had_started = run.world().body(*peer).restarted_at().is_none_or(|started| started <= at);
                let is_up = had_started && run.could_answer(*peer);
                let topic = if is_up { Topic::Unheard } else { Topic::Dead };
                let (names, one) = self.name_too(run, topic, *peer)?;
                if is_up {
                    (topic, Warning, text!("said.unheard", names, one))
                } else {
                    (topic, Warning, text!("said.found_dead", names, one))
                }
            }
            RingEvent::Trusted { peer, .. } => {
                let believers = &mut self.believed_dead_by[peer.index()];
                *believers = believers.saturating_sub(1);
                if *believers > 0 {
                    return None;
                }
                let (names, _) = self.name_too(run, Topic::Alive, *peer)?;
                (Topic::Alive, Good, text!("said.trusted_by_all", names))
            }
            RingEvent::MoveOver { node, end: MoveEnd::Done, .. } if self.moved.contains(node) => return None,
            RingEvent::MoveBegins { node, .. }
            | RingEvent::Received { node, .. }
            | RingEvent::HandsOver { node }
            | RingEvent::MoveOver { node, .. } => {
                self.moved.retain(|other| other != node || !matches!(event, RingEvent::MoveBegins { .. }));
                self.moved
                    .extend(matches!(event, RingEvent::MoveOver { end: MoveEnd::Done, .. }).then_some(*node));
                return Some((None, Plain, operation_words::ring_change(run, event)?));
            }
            RingEvent::HandedOff { peer, .. } => {
                let (names, one) = self.name_too(run, Topic::HandedOff, *peer)?;
                (Topic::HandedOff, Plain, text!("said.handed_off", names, one))
            }
            RingEvent::TreesDiffered { leaves, .. } => {
                let leaves = self.count(Topic::Trees, u64::from(*leaves));
                (Topic::Trees, Plain, in_store(run, ring, text!("said.trees_differ", leaves)))
            }
            RingEvent::Purged { tombstones, .. } => {
                let tombstones = self.count(Topic::Tombstones, u64::from(*tombstones));
                (Topic::Tombstones, Plain, in_store(run, ring, text!("said.purged", tombstones)))
            }
            RingEvent::WritesStall { node } => {
                let (names, one) = self.name_too(run, Topic::Stall, *node)?;
                (Topic::Stall, Warning, text!("said.writes_stall", names, one))
            }
            RingEvent::WritesGoOn { writes, .. } => {
                let writes = self.count(Topic::GoesOn, u64::from(*writes));
                (Topic::GoesOn, Plain, in_store(run, ring, text!("said.writes_go_on", writes)))
            }
            RingEvent::Suspected { peer, .. } => {
                let (names, one) = self.name_too(run, Topic::Suspected, *peer)?;
                (Topic::Suspected, Plain, text!("said.suspected", names, one))
            }
            RingEvent::Refuted { node } => {
                let (names, one) = self.name_too(run, Topic::Refuted, *node)?;
                (Topic::Refuted, Plain, text!("said.refuted", names, one))
            }
            RingEvent::RepairEnded { node, is_complete: true } => {
                let (names, _) = self.name_too(run, Topic::RepairComplete, *node)?;
                (Topic::RepairComplete, Plain, text!("said.repair_complete", names))
            }
            RingEvent::RepairEnded { node, is_complete: false } => {
                let (names, _) = self.name_too(run, Topic::RepairIncomplete, *node)?;
                (Topic::RepairIncomplete, Warning, text!("said.repair_incomplete", names))
            }
            RingEvent::RepairOverdue { node } => {
                let (names, _) = self.name_too(run, Topic::RepairOverdue, *node)?;
                (Topic::RepairOverdue, Warning, text!("said.repair_overdue", names))
            }
            RingEvent::PauseNoticed { node } => {
                let (names, one) = self.name_too(run, Topic::PauseNoticed, *node)?;
                (Topic::PauseNoticed, Plain, text!("said.pause_noticed", names, one))
            }
            RingEvent::HintsExpired { hints, .. } => {
                let hints = self.count(Topic::HintsExpired, u64::from(*hints));
                (Topic::HintsExpired, Plain, in_store(run, ring, text!("said.hints_expired", hints)))
            }
            RingEvent::Repaired { .. } | RingEvent::DigestsDiffered { .. } => return None,
        };
        Some((Some(topic), severity, text))
    }

    /// Forgets that a crashing ring node believed these peers dead.
    pub fn forget_beliefs_of(&mut self, dead_in_its_view: impl Iterator<Item = NodeId>) {
        for peer in dead_in_its_view {
            let believers = &mut self.believed_dead_by[peer.index()];
            *believers = believers.saturating_sub(1);
        }
    }
}

fn topic_of(what: Findings) -> Topic {
    match what {
        Findings::StaleReads => Topic::StaleReads,
        Findings::LateWrites => Topic::LateWrites,
        Findings::OvertakenWrites => Topic::OvertakenWrites,
    }
}

/// Whether the design guarantees that this read is not stale. Caches, replicas, logs and quorums that need
/// not overlap give no such guarantee.
fn is_fresh_by_design(run: &ClusterRun, read: &Completed) -> bool {
    let quorums_overlap = |ring: &RingSection| {
        !ring.n_per_region
            && ring.quorums_overlap(run.blueprint().directory.region_count())
            && !ring.sloppy_quorum
    };
    match read.served_by {
        _ if run.recorder().is_behind(read.key) => false,
        ServedBy::Cache | ServedBy::Replica | ServedBy::Index | ServedBy::Service => false,
        ServedBy::Primary => true,
        ServedBy::Nodes => {
            let blueprint = run.blueprint();
            blueprint
                .ring_of(read.key)
                .and_then(|ring| blueprint.design.ring_at(ring))
                .is_some_and(quorums_overlap)
        }
    }
}

fn first_of_its_kind(run: &ClusterRun, operation: &Completed, finding: &Finding) -> String {
    let key = run.blueprint().traffic.keys.name(operation.key);
    match finding {
        Finding::StaleRead(Stale { age, missed, missed_own, .. }) => text!(
            "said.stale_read",
            key,
            node = name(run, operation.endpoint),
            from_cache = operation.served_by == ServedBy::Cache,
            from_replica = operation.served_by == ServedBy::Replica,
            is_later = operation.served_by != ServedBy::Cache
                && loss_words::was_on_its_way(run, operation.key, missed.operation),
            missed_own,
            age = duration(*age),
        ),
        Finding::LostWrite => text!("said.write_of", key),
    }
}

/// Formats a duration for a sentence, in milliseconds or seconds.
fn duration(time: SimDuration) -> String {
    let ms = time.as_ms_f64();
    match ms {
        ms if ms < 10.0 => format!("{ms:.1} ms"),
        ms if ms < 1_000.0 => format!("{ms:.0} ms"),
        ms => format!("{:.1} s", ms / 1e3),
    }
}

fn narrate_overlay(run: &ClusterRun, parts: u16, part_of: &[Option<u16>]) -> (Severity, String) {
    if parts == 1 {
        return (Severity::Good, text!("said.overlay_whole").to_string());
    }
    let size = |part: u16| part_of.iter().filter(|own| **own == Some(part)).count();
    let smallest = (0..parts).min_by_key(|part| size(*part)).unwrap_or(0);
    let members = part_of.iter().enumerate().filter(|(_, part)| **part == Some(smallest));
    let names: Vec<String> =
        members.take(NAMED_MAX).map(|(node, _)| format!("**{}**", name(run, NodeId(node as u16)))).collect();
    let are_more = size(smallest) > NAMED_MAX;
    (
        Severity::Warning,
        text!("said.overlay_in_parts", parts, nodes = names.join(faultline_texts::separator()), are_more),
    )
}

/// Returns the store for which an event is counted, if each store has its own count of such events.
pub fn counted_store(event: &Event) -> Option<usize> {
    use Happening::WritesOfDeposed;
    event.part.filter(|_| {
        matches!(event.what, Happening::Notable(Notable::Sql(_) | Notable::Ring(_)) | WritesOfDeposed(_))
    })
}

fn ranges(run: &ClusterRun) -> Vec<Vec<Option<KeyRange>>> {
    let of_part = |(part, map): (usize, &Option<_>)| {
        let shards = map.as_ref().and_then(|_| run.shard_map(part)).into_iter().flat_map(|map| &map.shards);
        shards.map(|shard| shard.range).collect()
    };
    run.blueprint().maps.iter().enumerate().map(of_part).collect()
}
