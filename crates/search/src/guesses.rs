//! Schedules that take away what an operation rested on.
//!
//! This is lineage-driven fault injection (Alvaro, Rosen and Hellerstein, SIGMOD 2015): a good outcome has a few supports,
//! and only faults that hit all of them can change it. A write has one support for each copy. A copy can be kept from
//! arriving, or be taken away afterwards. The paper hands such choices to a solver; here the copies are few, and the
//! choices are listed, those with the fewest faults first.
//!
//! Nothing here reads a setting of the design. Time-outs are found by trying a short, a middling and the longest wait.

use super::Schedule;
use super::lineage::{Hop, Lineage, Support};
use super::stage::{DRIFTS, Stage, fault_between};
use faultline_engine::NodeId;
use faultline_scenario::fault::{FaultSpec, ScheduledFault};
use faultline_scenario::fault_model::Kind::{self, *};
use faultline_scenario::names::Post;
use faultline_scenario::promise::Promise;

/// The time between a message and a fault that comes just before it, or just after.
const INSTANT_MS: f64 = 0.002;
/// A short and a middling wait between two faults.
const WAITS_MS: [f64; 2] = [500.0, 5_000.0];
/// The strength of a fault that has one.
const STRONG: f64 = 0.75;

/// Guesses that the fault model allows, the likeliest first.
pub fn guesses(stage: &Stage, lineage: &Lineage) -> Vec<Schedule> {
    let guesser = Guesser { stage };
    let families: &[fn(&Guesser, &Support) -> Vec<Schedule>] = match stage.promise {
        Promise::Answered { .. }
        | Promise::Available { .. }
        | Promise::P99Below { .. }
        | Promise::BackWithin { .. } => &[],
        Promise::NoAcknowledgedWriteLost => {
            &[misdate, take_all_copies, depose, interrupt_worker, outlast_term]
        }
        Promise::EveryViewCountedOnce => &[interrupt_worker, take_all_copies],
        Promise::Linearizable | Promise::NeverOlderThan { .. } => {
            &[outlast_term, leave_behind, misdate, depose, take_all_copies, tear]
        }
        Promise::OnePrimary => &[depose, tear],
        Promise::StoresAgree => &[tear, stop_messenger, leave_behind, take_all_copies],
        Promise::TotalUnchanged => &[tear_commit, tear, take_all_copies, depose],
        Promise::EachEffectOnce => &[withhold_answer, stop_messenger, tear, take_all_copies, depose],
        Promise::Serializable | Promise::SnapshotIsolation | Promise::NeverNegative => {
            &[stretch, tear, take_all_copies, depose]
        }
    };
    let allowed = |mut list: Vec<Schedule>| {
        list.retain(|schedule| !schedule.is_empty() && stage.allows(schedule));
        list
    };
    let of_write = |write| in_turn(families.iter().map(|family| allowed(family(&guesser, write))).collect());
    let mut of_writes: Vec<Vec<Schedule>> = lineage.writes.iter().map(of_write).collect();
    // Writes are much alike: the best guesses of one come before the first of the next.
    let mut all: Vec<Schedule> =
        of_writes.first_mut().map_or(Vec::new(), |first| first.drain(..first.len().min(10)).collect());
    // Whatever the promise is, work that is half done may break it.
    let torn =
        lineage.writes.first().filter(|_| !families.is_empty()).map(|write| allowed(tear(&guesser, write)));
    all.extend(in_turn(vec![
        in_turn(of_writes),
        torn.unwrap_or_default(),
        allowed(block(&guesser, lineage)),
    ]));
    all
}

/// The first of each list, then the second of each, and so on.
fn in_turn(lists: Vec<Vec<Schedule>>) -> Vec<Schedule> {
    let longest = lists.iter().map(Vec::len).max().unwrap_or(0);
    (0..longest).flat_map(|place| lists.iter().filter_map(move |list| list.get(place).cloned())).collect()
}

struct Guesser<'a> {
    stage: &'a Stage,
}

impl Guesser<'_> {
    /// A fault at a node, or between the node and all others, for as long as it may last.
    fn hit(&self, kind: Kind, node: NodeId, at_ms: f64) -> ScheduledFault {
        self.stage.timed(self.stage.fault(kind, node, &[], STRONG), at_ms, f64::INFINITY)
    }

    /// One fault of the network that stops the messages from some nodes to others.
    fn separate(&self, kind: Kind, from: &[NodeId], to: &[NodeId], at_ms: f64) -> Schedule {
        let from: Vec<NodeId> = from.iter().copied().filter(|node| !to.contains(node)).collect();
        let fault = match (from.first(), to) {
            (None, _) | (_, []) => return Vec::new(),
            (Some(first), _) if self.stage.model.zones => self.stage.fault(kind, *first, to, STRONG),
            _ => fault_between(kind, (self.stage.named(&from), self.stage.named(to)), 1.0),
        };
        vec![self.stage.timed(fault, at_ms, f64::INFINITY)]
    }

    /// Faults that keep these messages from being taken in.
    fn prevent(&self, kind: Kind, hops: &[Hop], at_ms: f64) -> Schedule {
        let (from, to): (Vec<NodeId>, Vec<NodeId>) = hops.iter().map(|hop| (hop.from, hop.to)).unzip();
        if kind.has_sides() {
            return self.separate(kind, &from, &to, at_ms);
        }
        to.into_iter().map(|node| self.hit(kind, node, at_ms)).collect()
    }

    /// The copies of the part that answered for a write.
    fn record(&self, write: &Support) -> Vec<Hop> {
        let mut copies: Vec<Hop> =
            write.copies.iter().copied().filter(|hop| !self.stage.is_plain_cache(hop.to)).collect();
        let part = copies.first().map(|first| self.stage.part(first.to));
        copies.retain(|hop| Some(self.stage.part(hop.to)) == part);
        copies
    }

    fn for_only(&self, fault: ScheduledFault, for_ms: f64) -> ScheduledFault {
        self.stage.timed(fault.fault, fault.at_ms, for_ms)
    }
}

/// When a write left its client.
fn begun_ms(write: &Support) -> f64 {
    write.hops.first().map_or(write.acknowledged_ms, |hop| hop.sent_ms)
}

/// Whether one of these copies was confirmed before the answer left.
fn is_confirmed(write: &Support, copies: &[Hop]) -> bool {
    let answered_ms = write
        .hops
        .iter()
        .filter(|hop| hop.arrived_ms <= write.acknowledged_ms)
        .map(|hop| hop.sent_ms)
        .fold(0.0, f64::max);
    write
        .hops
        .iter()
        .any(|hop| hop.arrived_ms <= answered_ms && copies.iter().any(|copy| copy.to == hop.from))
}

/// Takes the first copies away, and keeps the others from arriving.
fn take_all_copies(guesser: &Guesser, write: &Support) -> Vec<Schedule> {
    let copies = guesser.record(write);
    let begun_ms = begun_ms(write);
    let longest_wait_ms = guesser.stage.model.longest_ms * 0.8;
    let mut lists = Vec::new();
    for taken in 1..=copies.len() {
        let (taken, others) = copies.split_at(taken);
        let take = |kind, at_ms| taken.iter().map(move |hop| guesser.hit(kind, hop.to, at_ms));
        // If another copy confirmed the write in time, the answer may wait for it: only a time-out ends that.

        let mut waits_ms = [WAITS_MS[0], longest_wait_ms, WAITS_MS[1]];
        if is_confirmed(write, others) {
            waits_ms.rotate_left(1);
        }
        let mut list = Vec::new();
        for kind in [DiskLost, Crash, Kill, Pause, Cut, OneWayCut] {
            let at_once: Schedule = take(kind, write.acknowledged_ms + INSTANT_MS).collect();
            let is_alone = others.iter().all(|copy| copy.sent_ms > write.acknowledged_ms);
            list.extend(is_alone.then(|| at_once.clone()));
            // The answer may have left before the other copies, and still be on its way to the client.
            let unsent_ms = others.iter().map(|copy| copy.sent_ms).reduce(f64::min).filter(|_| !is_alone);
            let unsent_ms = unsent_ms.filter(|_| !is_confirmed(write, others));
            list.extend(unsent_ms.map(|sent_ms| take(kind, sent_ms - INSTANT_MS).collect()));
            for way in
                [Cut, OneWayCut, Crash, Kill, Loss, Slow, Pause].into_iter().filter(|_| !others.is_empty())
            {
                for wait_ms in waits_ms {
                    // A node that was away has to be back to take over.
                    let for_ms = if way.has_sides() { wait_ms + 2_000.0 } else { wait_ms };
                    let away = guesser
                        .prevent(way, others, begun_ms)
                        .into_iter()
                        .map(|fault| guesser.for_only(fault, for_ms));
                    list.push(away.chain(take(kind, begun_ms + wait_ms + INSTANT_MS)).collect());
                }
            }
            list.push(at_once);
        }
        list.retain(|schedule| guesser.stage.allows(schedule));
        lists.push(list);
    }
    // Copies that are only in memory, or whose disks may go, need no timing.
    let wipes =
        [(Crash, write.is_unsynced), (DiskLost, true)].into_iter().filter(|(_, is_enough)| *is_enough);
    let wiped = |(kind, _)| {
        copies.iter().map(|hop| guesser.hit(kind, hop.to, write.acknowledged_ms + WAITS_MS[0])).collect()
    };
    let mut all: Vec<Schedule> = wipes.map(wiped).collect();
    all.extend(in_turn(lists));
    all
}

/// Lets the node that took a write go on, while those who can replace it no longer hear it.
fn depose(guesser: &Guesser, write: &Support) -> Vec<Schedule> {
    let (stage, copies) = (guesser.stage, guesser.record(write));
    let Some((first, others)) = copies.split_first() else { return Vec::new() };
    let promotes = |node: &NodeId| {
        matches!(stage.post(*node), Post::Config(_)) && stage.part(*node) == stage.part(first.to)
    };
    let watchers: Vec<NodeId> = stage.nodes().filter(promotes).collect();
    if watchers.is_empty() {
        return Vec::new();
    }
    let successors: Vec<NodeId> = others.iter().map(|hop| hop.to).chain(watchers.iter().copied()).collect();
    // Its callers must not hear of its successor either.
    let way_there = write.hops.iter().filter(|hop| hop.arrived_ms <= first.arrived_ms).map(|hop| hop.to);
    let way_there: Vec<NodeId> = way_there.rev().collect();
    let mut list = Vec::new();
    for kind in [Cut, OneWayCut] {
        list.push(guesser.separate(kind, &way_there, &successors, begun_ms(write)));
        list.push(guesser.separate(kind, &[first.to], &successors, begun_ms(write)));
        list.push(guesser.separate(kind, &way_there, &watchers, begun_ms(write)));
    }
    list
}

/// Cuts a Raft leader and one of its callers off from the followers, which elect another. With a slow clock, the old leader
/// believes for longer that it leads.
fn outlast_term(guesser: &Guesser, write: &Support) -> Vec<Schedule> {
    let (stage, copies, at_ms) = (guesser.stage, guesser.record(write), begun_ms(write));
    let Some((first, others)) =
        copies.split_first().filter(|(first, _)| stage.directory.is_raft_server(first.to))
    else {
        return Vec::new();
    };
    let followers: Vec<NodeId> = others.iter().map(|hop| hop.to).collect();
    let slow = FaultSpec::ClockDrift { nodes: stage.named(&[first.to]), rate: DRIFTS[0] };
    let cuts =
        [Cut, OneWayCut].map(|kind| guesser.separate(kind, &followers, &[first.to, first.from], at_ms));
    let drifting =
        cuts.iter().map(|cut| [&[stage.timed(slow.clone(), at_ms, f64::INFINITY)], &cut[..]].concat());
    drifting.chain(cuts.clone()).collect()
}

/// Stops a node that has begun with a write, just before it sends the next message about it.
fn tear(guesser: &Guesser, write: &Support) -> Vec<Schedule> {
    let first = guesser.record(write).first().copied();
    // Before the first copy exists, a stop only makes the request fail.
    let mut hops: Vec<&Hop> =
        write.hops.iter().filter(|hop| first.is_none_or(|first| hop.sent_ms >= first.arrived_ms)).collect();
    hops.dedup_by_key(|hop| (hop.from, hop.sent_ms));
    // A paused node goes on with what it knew before, and a crashed one forgets it.
    let kinds = if guesser.stage.promise == Promise::OnePrimary {
        [Pause, Cut, Crash, Kill]
    } else {
        [Crash, Kill, Pause, Cut]
    };
    let mut lists = Vec::new();
    for kind in kinds {
        // A caller must still be waiting when a paused node goes on.
        let for_ms = (guesser.stage.scenario.workload.timeout_ms * 0.9).max(WAITS_MS[1]);
        let stop = |hop: &&Hop| {
            vec![guesser.for_only(guesser.hit(kind, hop.from, hop.sent_ms - INSTANT_MS), for_ms)]
        };
        lists.push(hops.iter().map(stop).collect());
    }
    in_turn(lists)
}

/// Stops whoever tells the last store of a request to write or to commit, just before that. The other stores have done their part.
fn tear_commit(guesser: &Guesser, write: &Support) -> Vec<Schedule> {
    let is_store = |node: NodeId| write.copies.iter().any(|copy| copy.to == node);
    let last = write.hops.iter().rfind(|hop| is_store(hop.to) && !is_store(hop.from));
    let stop = |kind| {
        last.map(|hop| {
            vec![guesser.for_only(guesser.hit(kind, hop.from, hop.sent_ms - INSTANT_MS), WAITS_MS[0])]
        })
    };
    [Kill, Crash, Cut].into_iter().filter_map(stop).collect()
}

/// Keeps a store's last answer from its caller, so briefly that the caller's next attempt gets through.
fn withhold_answer(guesser: &Guesser, write: &Support) -> Vec<Schedule> {
    let is_store = |node: NodeId| write.copies.iter().any(|copy| copy.to == node);
    let last = write.hops.iter().rfind(|hop| is_store(hop.from) && !is_store(hop.to));
    let stop = |kind| {
        last.map(|hop| {
            vec![guesser.for_only(guesser.hit(kind, hop.from, hop.sent_ms - INSTANT_MS), WAITS_MS[0])]
        })
    };
    [Pause, Cut, Kill].into_iter().filter_map(stop).collect()
}

/// Makes transactions last longer or come more often, so that more of them overlap.
fn stretch(guesser: &Guesser, write: &Support) -> Vec<Schedule> {
    let mut nodes: Vec<NodeId> = Vec::new();
    for hop in &write.hops {
        nodes.extend(Some(hop.to).filter(|node| !nodes.contains(node)));
    }
    let at_each = |kind| nodes.iter().map(|node| vec![guesser.hit(kind, *node, begun_ms(write))]).collect();
    let mut list: Vec<Schedule> = in_turn([Slow, Pause, Spike, Loss].map(at_each).to_vec());
    list.dedup();
    list
}

/// Stops whoever brings a write to a derived copy, or holds it for one, while the write is on its way.
fn stop_messenger(guesser: &Guesser, write: &Support) -> Vec<Schedule> {
    let (stage, mut list) = (guesser.stage, Vec::new());
    let tells = |node: &NodeId| match stage.post(*node) {
        Post::Worker(_) | Post::Connector | Post::Queue | Post::IndexNode(_) => {
            stage.design.service().is_none()
        }
        _ => false,
    };
    for kind in [Crash, Kill, DiskLost, Pause] {
        for node in stage.nodes().filter(tells) {
            list.extend(
                [20.0, 1_100.0].map(|after_ms| vec![guesser.hit(kind, node, begun_ms(write) + after_ms)]),
            );
        }
    }
    list
}

/// Stops a worker that has fetched a write, at several times after it: work and checkpoint are two steps.
fn interrupt_worker(guesser: &Guesser, write: &Support) -> Vec<Schedule> {
    let mut list = Vec::new();
    for fetched in write.copies.iter().filter(|hop| matches!(guesser.stage.post(hop.to), Post::Worker(_))) {
        for kind in [Crash, Kill, DiskLost, Pause, Cut] {
            for after_ms in [INSTANT_MS, 1_100.0, 2_600.0] {
                list.push(vec![guesser.hit(kind, fetched.to, fetched.arrived_ms + after_ms)]);
            }
        }
    }
    list
}

/// Keeps writes from nodes that readers can ask, then or later.
fn leave_behind(guesser: &Guesser, write: &Support) -> Vec<Schedule> {
    let at_ms = begun_ms(write);
    let later = write.copies.get(1..).unwrap_or_default();
    let mut lists = Vec::new();
    // A write that waits for its copies goes on without them only when they are believed dead.
    let waits = is_confirmed(write, guesser.record(write).get(1..).unwrap_or_default());
    for kind in if waits { [Crash, Cut] } else { [Cut, Crash] }
        .into_iter()
        .chain([Kill, Pause, OneWayCut, Slow, Loss])
    {
        let mut list = vec![guesser.prevent(kind, later, at_ms)];
        list.extend(later.iter().rev().map(|hop| guesser.prevent(kind, &[*hop], at_ms)));
        // Callers that lose a node take another way, and what the node remembers gets old.
        let on_the_way = write
            .hops
            .iter()
            .rev()
            .filter(|hop| write.copies.first().is_some_and(|first| hop.sent_ms < first.sent_ms));
        list.extend(on_the_way.map(|hop| guesser.prevent(kind, &[*hop], at_ms)));
        list.retain(|schedule| !schedule.is_empty() && guesser.stage.allows(schedule));
        lists.push(list);
    }
    in_turn(lists)
}

/// Sets the clock wrong that gave a write its place among the others.
fn misdate(guesser: &Guesser, write: &Support) -> Vec<Schedule> {
    let to_ring = write.hops.iter().find(|hop| matches!(guesser.stage.post(hop.to), Post::RingNode(_)));
    let stamping = to_ring.into_iter().flat_map(|hop| [hop.to, hop.from]);
    stamping.map(|node| vec![guesser.hit(Clock, node, begun_ms(write))]).collect()
}

/// Takes the nodes away that most operations passed: each alone, then two at once.
fn block(guesser: &Guesser, lineage: &Lineage) -> Vec<Schedule> {
    let at_ms = lineage.from_ms;
    let kinds = match guesser.stage.promise {
        Promise::P99Below { .. } => [Spike, Slow, Loss, Pause, Cut, Crash, Kill, OneWayCut, DiskLost],
        _ => [Spike, Crash, Kill, DiskLost, Pause, Cut, Slow, OneWayCut, Loss],
    };
    let kinds = || kinds.into_iter().filter(|kind| guesser.stage.model.kinds.contains(kind));
    let mut list: Vec<Schedule> = Vec::new();
    for kind in kinds() {
        list.extend(lineage.busiest.iter().take(64).map(|node| vec![guesser.hit(kind, *node, at_ms)]));
    }
    let few = &lineage.busiest[..lineage.busiest.len().min(5)];
    for kind in kinds().filter(|kind| *kind != Spike).take(1) {
        for (place, one) in few.iter().enumerate() {
            list.extend(
                few[..place]
                    .iter()
                    .map(|other| [other, one].map(|node| guesser.hit(kind, *node, at_ms)).to_vec()),
            );
        }
    }
    list.dedup();
    list
}
