//! Randomised Raft groups under random faults: crashes, cuts, and lost, duplicated and reordered messages.

use crate::group::{Group, settings};
use faultline_engine::{Purpose, SimTime, Stream};
use faultline_raft::{Members, Raft, Settings};
use faultline_test_worlds::seeds::{Dice, seeds_asked_for};

/// Coverage counters, summed over all randomised runs.
#[derive(Debug, Default)]
struct Covered {
    elections: usize,
    snapshots: usize,
    changes: usize,
    reads: usize,
    lease_reads: usize,
}

/// A read that a leader started at time `at`, and whether that leader's state was current then.
struct Read {
    server: usize,
    term: u32,
    at: SimTime,
    is_current: bool,
}

fn drawn_run(seed: u64, covered: &mut Covered) {
    let mut dice = Dice(Stream::new(seed, Purpose::Protocol, 1));
    let servers = 1 + dice.below(6) as usize;
    let (pre_vote, check_quorum, leases) = (dice.one_in(2), dice.one_in(2), dice.one_in(2));
    let entries_max = [1, 3, 64][dice.below(3) as usize];
    let mut group =
        Group::new(Settings { pre_vote, check_quorum, leases, entries_max, ..settings(servers) }, seed);
    (group.around.latency_ms, group.around.sync_ms) =
        ((0.5, dice.between(1.0, 40.0)), dice.between(0.1, 5.0));
    (group.around.loss, group.around.duplication) = (dice.between(0.0, 0.1), dice.between(0.0, 0.1));
    let (mut wanted, mut reads) = (Members::all(servers), Vec::new());
    for value in 1..=600 {
        let (one, other) = (dice.below(servers as u32) as usize, dice.below(servers as u32) as usize);
        let target = group.leader().filter(|_| dice.one_in(2)).unwrap_or(one);
        match dice.below(60) {
            0 => group.crash(target),
            1..=4 => group.restart(one),
            5 => group.around.cuts.extend((0..servers).flat_map(|peer| [(target, peer), (peer, target)])),
            6 => group.around.cuts.push((one, other)),
            7..=8 => group.around.cuts.clear(),
            9 => group.time_out(one),
            10 => drop(group.act(target, |raft, around| raft.transfer_leadership(other, around))),
            11..=14 => drop(group.act(one, |raft, around| raft.compact(raft.commit_index(), around))),
            15 => wanted = wanted.without(one),
            16..=17 => wanted = wanted.with(one),
            _ => (0..servers).for_each(|id| group.propose(id, value, None)),
        }
        for id in 0..servers {
            if let Some(voters) = group.act(id, |raft, _| raft.next_voters(wanted)).flatten() {
                group.propose(id, value, Some(voters));
                covered.changes += 1;
            }
        }
        check_reads(&mut group, &mut reads, covered, seed);
        group.run_for(dice.between(0.0, 40.0));
        assert_eq!(group.violation, None, "seed {seed}");
    }
    heals(&mut group, servers, seed);
    covered.elections += group.safety.elections();
    covered.snapshots += group.around.snapshots_sent;
}

/// Starts a read on every server that believes it is leader, and asserts that no confirmed or lease-based
/// read saw stale state.
fn check_reads(group: &mut Group, reads: &mut Vec<Read>, covered: &mut Covered, seed: u64) {
    let now = group.around.now;
    let is_confirmed = |read: &mut Read| {
        let mut own = group.running().filter(|raft| (raft.id(), raft.term()) == (read.server, read.term));
        own.any(|raft| raft.confirmed_at(now) >= Some(read.at))
    };
    for read in reads.extract_if(.., is_confirmed) {
        assert!(read.is_current, "seed {seed}: a confirmed read of server {} is old", read.server);
        covered.reads += 1;
    }
    for raft in group.running().filter(|raft| raft.is_settled()) {
        let is_current = raft.commit_index() >= group.safety.commit_index();
        assert!(is_current || !raft.holds_lease(now), "seed {seed}: a read under a lease is old");
        covered.lease_reads += usize::from(raft.holds_lease(now));
        reads.push(Read { server: raft.id(), term: raft.term(), at: now, is_current });
    }
}

/// Removes all faults, and asserts that a new command commits and all servers converge.
fn heals(group: &mut Group, servers: usize, seed: u64) {
    group.around.cuts.clear();
    (group.around.loss, group.around.latency_ms) = (0.0, (1.0, 2.0));
    (0..servers).for_each(|id| group.restart(id));
    group.run_for(5_000.0);
    let leader = group.leader().unwrap_or_else(|| panic!("seed {seed}: nobody leads"));
    group.propose(leader, 9_999, None);
    let last = group.server(leader).entries().last_index();
    let has_all = |raft: &Raft<_>| raft.commit_index() == last;
    assert!(
        group.run_until(10_000.0, |group| group.running().all(has_all)),
        "seed {seed}: some server stays behind"
    );
    (0..servers).for_each(|id| assert_eq!(group.state(id), group.state(leader), "seed {seed}"));
}

#[test]
fn drawn_groups_are_safe_and_heal_many() {
    let (mut covered, runs) = (Covered::default(), seeds_asked_for().count());
    seeds_asked_for().for_each(|seed| drawn_run(seed, &mut covered));
    let least = [covered.elections, covered.snapshots, covered.changes, covered.reads, covered.lease_reads];
    assert!(runs < 100 || least.iter().all(|count| *count > 2 * runs), "{covered:?}");
}
