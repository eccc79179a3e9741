//! Situations from the paper and the thesis, step by step.

use crate::group::{Group, settings};
use faultline_raft::{Members, Settings};

/// Creates a five-server group whose timers fire only on request, and whose messages carry one entry each.
fn by_hand(counts_old_terms: bool) -> Group {
    let plain =
        Settings { pre_vote: false, check_quorum: false, entries_max: 1, counts_old_terms, ..settings(5) };
    let mut group = Group::new(plain, 1);
    group.ticks = false;
    group
}

/// Triggers elections on a server until it becomes leader.
fn elect(group: &mut Group, id: usize) {
    for _ in 0..3 {
        group.time_out(id);
        if group.run_until(10.0, |group| group.server(id).is_leader()) {
            return;
        }
    }
    panic!("server {id} is not elected");
}

/// Plays figure 8 of the Raft paper up to step (d). Returns the first server's commit index in step (c).
fn figure_8(group: &mut Group) -> u64 {
    // (a) The first server's entry reaches one follower.
    group.partition(&[&[0, 1]]);
    group.propose(0, 2, None);
    group.run_for(10.0);
    group.crash(0);
    // (b) The last one is elected, and its entry reaches nobody.
    group.partition(&[&[2, 3, 4]]);
    group.time_out(4);
    group.run_for(1.5);
    group.around.cuts.extend([(4, 2), (4, 3)]);
    group.run_for(10.0);
    assert!(group.server(4).is_leader());
    group.crash(4);
    // (c) The first one leads again, and brings its old entry to a majority.
    group.restart(0);
    group.partition(&[&[0, 1, 2]]);
    elect(group, 0);
    assert!(group.run_until(20.0, |group| group.server(2).entries().last_index() == 1));
    group.around.cuts.push((0, 2));
    group.run_for(10.0);
    assert_eq!([1, 2].map(|id| group.server(0).match_index(id)), [2, 1]);
    let committed = group.server(0).commit_index();
    group.crash(0);
    // (d) The last one has a later term in its log, is elected, and overwrites the entry.
    group.restart(4);
    group.partition(&[&[2, 3, 4]]);
    elect(group, 4);
    group.run_for(20.0);
    assert_eq!(group.server(2).entries().term(1), Some(2));
    committed
}

#[test]
fn figure_8_an_entry_of_an_earlier_term_is_not_committed_by_counting() {
    let mut group = by_hand(false);
    assert_eq!(figure_8(&mut group), 0);
    assert_eq!(group.violation, None);
}

#[test]
fn figure_8_counting_it_would_be_caught() {
    let mut group = by_hand(true);
    assert_eq!(figure_8(&mut group), 1);
    let violation = group.violation.take().expect("a committed entry was overwritten");
    assert!(violation.starts_with("leader completeness"), "{violation}");
}

#[test]
fn a_candidate_that_lacks_a_committed_entry_gets_no_majority() {
    let mut group = by_hand(false);
    group.partition(&[&[0, 1, 2]]);
    group.propose(0, 7, None);
    group.run_for(10.0);
    group.crash(0);
    group.around.cuts.clear();
    group.time_out(4);
    group.run_for(10.0);
    assert_eq!(group.leader(), None);
    elect(&mut group, 1);
}

#[test]
fn without_pre_vote_a_server_that_returns_unseats_the_leader() {
    for pre_vote in [true, false] {
        let mut group = Group::new(Settings { pre_vote, ..settings(3) }, 1);
        group.partition(&[&[0, 1]]);
        group.run_for(2_000.0);
        assert_eq!(group.server(2).term() == 1, pre_vote);
        group.around.cuts.clear();
        group.run_for(2_000.0);
        assert_eq!(group.safety.elections() == 1, pre_vote);
    }
}

#[test]
fn without_check_quorum_a_leader_that_hears_nobody_blocks_the_group() {
    for check_quorum in [true, false] {
        let mut group = Group::new(Settings { check_quorum, ..settings(3) }, 1);
        group.around.cuts = vec![(1, 0), (2, 0)];
        group.run_for(3_000.0);
        let leader = group.leader().expect("somebody leads");
        group.propose(leader, 7, None);
        group.run_for(100.0);
        assert_eq!((leader != 0, group.safety.commit_index() > 0), (check_quorum, check_quorum));
    }
}

#[test]
fn a_follower_behind_the_snapshot_gets_it_once() {
    let mut group = Group::new(settings(3), 1);
    group.crash(2);
    (1..=200).for_each(|value| group.propose(0, value, None));
    group.run_for(100.0);
    group.act(0, |raft, around| raft.compact(190, around));
    group.run_for(1_000.0);
    assert_eq!(group.around.snapshots_sent, 0, "a server that is down gets none");
    group.restart(2);
    group.run_for(100.0);
    assert_eq!((group.around.snapshots_sent, group.server(2).entries().snapshot_index()), (1, 190));
    assert_eq!(group.state(2), group.state(0));
}

#[test]
fn voters_change_one_at_a_time_and_a_removed_leader_steps_down() {
    let mut group = Group::new(settings(5), 1);
    let wanted = Members(0b11100);
    let mut steps = Vec::new();
    while steps.len() < 2 {
        assert!(group.run_until(2_000.0, |group| {
            group.leader().is_some_and(|id| group.server(id).next_voters(wanted).is_some())
        }));
        let leader = group.leader().expect("it has just been found");
        steps.extend(group.server(leader).next_voters(wanted));
        group.propose(leader, 1, steps.last().copied());
        assert_eq!(group.server(leader).next_voters(wanted), None, "not before the last change is committed");
    }
    assert_eq!(steps, [Members(0b11110), wanted]);
    group.run_for(2_000.0);
    // Two of five servers are a majority now.
    [0, 1, 2].into_iter().for_each(|id| group.crash(id));
    group.run_for(2_000.0);
    let leader = group.leader().expect("two of three voters elect one");
    group.propose(leader, 7, None);
    group.run_for(20.0);
    assert_eq!(group.server(leader).commit_index(), group.server(leader).entries().last_index());
}

#[test]
fn a_server_without_its_disk_does_not_help_a_short_log_to_win() {
    let mut group = Group::new(settings(3), 1);
    group.partition(&[&[0, 1]]);
    group.propose(0, 7, None);
    group.run_for(20.0);
    group.crash(0);
    group.lose_disk(1);
    group.restart(1);
    group.around.cuts.clear();
    group.run_for(2_000.0);
    assert_eq!(group.leader(), None);
    group.restart(0);
    group.run_for(800.0);
    assert_eq!(group.leader(), Some(0));
    assert_eq!(group.state(1), group.state(0));
}

#[test]
fn a_leader_that_hands_over_gives_up_its_lease() {
    let mut group = Group::new(Settings { leases: true, ..settings(3) }, 1);
    assert!(group.server(0).holds_lease(group.around.now));
    group.act(0, |raft, around| raft.transfer_leadership(2, around));
    assert!(!group.server(0).holds_lease(group.around.now));
    group.run_for(10.0);
    assert_eq!(group.leader(), Some(2));
}
