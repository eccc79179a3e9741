//! Unit tests of each checker, on short histories that do and do not violate its rule.

#![expect(deprecated, reason = "released checkers keep their tests")]

use crate::sample_operations::done;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_measure::convergence::{Convergence, Goal, Mark};
use faultline_measure::durability::PromotionHistory;
use faultline_measure::transactions::{Effect, TransactionChecker};
use faultline_measure::updates::{UpdateLedger, WORDS_MAX};
use faultline_ring::counter::Counter;
use faultline_ring::row::Row;
use faultline_sql::binlog::Position;
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{Cell, KeyId, OperationId, OperationKind, Versioned};

#[test]
fn replicas_have_converged_when_the_last_goal_is_reached() {
    let goal = |replica| Goal { replica: NodeId(replica), mark: Mark::Log(Position::default()) };
    let mut convergence = Convergence::default();
    convergence.look(SimTime(5), |_| true);
    assert_eq!(convergence.longest(), None, "nothing was lifted");
    convergence.begins(SimTime(10), vec![goal(1), goal(2)]);
    convergence.look(SimTime(20), |goal| goal.replica == NodeId(1));
    assert_eq!((convergence.open(), convergence.longest()), (1, None));
    convergence.look(SimTime(40), |_| true);
    assert_eq!((convergence.open(), convergence.longest()), (0, Some(SimDuration(30))));
    convergence.begins(SimTime(50), vec![goal(1)]);
    convergence.look(SimTime(60), |_| true);
    assert_eq!(convergence.longest(), Some(SimDuration(30)), "the longest is kept");
}

#[test]
fn a_promotion_loses_what_was_acknowledged_beyond_its_base_and_only_once() {
    let version = |epoch, sequence| Position { epoch, sequence }.version();
    let mut checker = PromotionHistory::new(2);
    for sequence in 1..=5 {
        assert!(!checker.acknowledged(0, version(1, sequence), 7));
    }
    assert_eq!(checker.promoted(1, 2, 0).0, 0, "another shard's");
    assert_eq!(checker.promoted(0, 2, 3).0, 2, "4 and 5");
    assert!(checker.acknowledged(0, version(1, 4), 7), "an old primary goes on");
    assert!(!checker.acknowledged(0, version(1, 3), 7));
    assert!(!checker.acknowledged(0, version(2, 4), 8));
    assert_eq!(checker.promoted(0, 3, 3).0, 1, "that of epoch 2; those of epoch 1 are counted");
    let mut moved = PromotionHistory::new(1);
    for (sequence, key) in [(1, 7), (2, 8), (3, 7)] {
        moved.acknowledged(0, version(1, sequence), key);
    }
    moved.moved(0, |key| key == 7);
    assert_eq!(moved.promoted(0, 2, 0).0, 1, "key 7 is another shard's");
    let mut early = PromotionHistory::new(1);
    early.acknowledged(0, version(2, 9), 7);
    assert_eq!(early.promoted(0, 2, 3).0, 0, "it was written by who is promoted");
    let mut many = PromotionHistory::new(1);
    for sequence in 1..=5_000 {
        many.acknowledged(0, version(1, sequence), 7);
    }
    assert_eq!(many.promoted(0, 2, 0).0, 5_000);
}

#[test]
fn an_errant_transaction_says_whether_anybody_was_told_of_it() {
    let version = |sequence| Position { epoch: 1, sequence }.version();
    let mut checker = PromotionHistory::new(1);
    checker.acknowledged(0, version(1), 7);
    checker.errant(NodeId(3), 0, version(1), 7);
    checker.errant(NodeId(3), 0, version(2), 8);
    let told: Vec<_> = checker.errant_transactions().collect();
    let what = |place: usize| {
        (told[place].node, told[place].position.sequence, told[place].key, told[place].acknowledged)
    };
    assert_eq!((told.len(), what(0), what(1)), (2, (NodeId(3), 1, 7, true), (NodeId(3), 2, 8, false)));
    (3..=10_002).for_each(|sequence| checker.errant(NodeId(3), 0, version(sequence), 8));
    assert_eq!(checker.errant_transactions().count(), 10_000, "the first ones are kept");
}

#[test]
fn an_update_is_lost_if_nothing_that_is_left_builds_upon_it() {
    // The example of the module's doc.
    let mut checker = UpdateLedger::new(8);
    for (update, value) in [(1, 0), (2, 1), (3, 2), (4, 2), (5, 3), (6, 4)] {
        checker.basis(7, update, value, true);
        let mut done = done(1, 10, OperationKind::Write, 7, update, update);
        done.id = OperationId(update);
        checker.acknowledged(&done);
    }
    let left = |value| {
        move |key| {
            let content = Versioned::of(if key == 7 { value } else { 0 }, 1);
            Row::Register(Cell { content, ..Cell::default() })
        }
    };
    assert_eq!(
        (checker.count(), checker.lost(left(6)), checker.lost(left(5)), checker.lost(left(0))),
        (6, 2, 2, 6)
    );
    // Refused, and tried again upon another value: what it had read before does not count.
    checker.basis(7, 8, 6, true);
    checker.basis(7, 8, 5, true);
    assert_eq!(checker.lost(left(8)), 2);
    checker.basis(7, 8, 6, false);
    assert_eq!(checker.lost(left(8)), 0, "it merged both");
}

/// Builds a ledger of acknowledged updates to key 7, each given with its base values.
fn updates(all: &[(u64, &[u64])]) -> UpdateLedger {
    let mut checker = UpdateLedger::new(8);
    for (update, bases) in all {
        for (place, value) in bases.iter().enumerate() {
            checker.basis(7, *update, *value, place == 0);
        }
        let written = done(1, 10, OperationKind::Write, 7, *update, *update);
        checker.acknowledged(&Completed { id: OperationId(*update), ..written });
    }
    checker
}

/// Returns a lookup of surviving rows in which key 7 holds `value` and all other keys are empty.
fn left(value: u64) -> impl Fn(KeyId) -> Row {
    move |key| {
        let content = Versioned::of(if key == 7 { value } else { 0 }, 1);
        Row::Register(Cell { content, ..Cell::default() })
    }
}

#[test]
fn a_lost_update_is_shown_with_one_that_took_its_place() {
    let all = updates(&[(1, &[0]), (2, &[1]), (3, &[2]), (4, &[2]), (5, &[4])]);
    assert_eq!(all.example(left(5)), Some((7, 3, Some(4))), "both build upon 2");
    assert_eq!(all.example(left(3)), Some((7, 5, None)), "the latest; nobody else builds upon 4");
    let merged = updates(&[(1, &[0]), (2, &[0]), (3, &[2, 1]), (4, &[1])]);
    assert_eq!(merged.example(left(3)), Some((7, 4, Some(3))), "by the second value that 3 had read");
    assert_eq!(merged.example(left(4)), Some((7, 3, Some(4))));
    assert_eq!(updates(&[(1, &[0]), (2, &[1])]).example(left(2)), None);
}

#[test]
fn changes_that_a_counter_does_not_have_are_lost() {
    let mut checker = UpdateLedger::new(8);
    for kind in [OperationKind::Increment; 3].into_iter().chain([OperationKind::Decrement; 2]) {
        checker.acknowledged(&done(1, 10, kind, 7, 1, 1));
    }
    let counter = |added: u32, taken: u32| {
        let mut counter = Counter::default();
        counter.add(1, added);
        (0..taken).for_each(|_| counter.count(1, true));
        move |_: KeyId| Row::Counter(counter.clone().into())
    };
    let lost =
        [(3, 2), (1, 2), (3, 0), (2, 1), (9, 9)].map(|(added, taken)| checker.lost(counter(added, taken)));
    assert_eq!(lost, [0, 2, 2, 2, 0]);
}

#[test]
fn what_is_forgotten_of_updates_was_judged_before() {
    // Each builds upon the one before; every hundredth is beside the chain, and lost.
    let mut checker = UpdateLedger::new(8);
    let (mut last, mut lost) = (0, 0);
    for update in 1..=5_000 {
        checker.basis(7, update, last, true);
        let written = done(1, 10, OperationKind::Write, 7, update, update);
        checker.acknowledged(&Completed { id: OperationId(update), ..written });
        if update % 100 == 50 {
            lost += 1;
        } else {
            last = update;
        }
        if update % 500 == 0 {
            assert_eq!(checker.lost(left(last)), lost, "after {update}");
        }
    }
    assert_eq!(checker.lost(left(last)), 50);
}

#[test]
fn of_many_updates_the_older_half_is_settled_and_forgotten() {
    // What was kept then stays kept, whatever is left later: only those that are remembered can still be lost.
    let lost_later = |count: u64, bases: &[u64]| {
        let all: Vec<(u64, Vec<u64>)> =
            (1..=count).map(|update| (update, bases.iter().map(|back| update - back).collect())).collect();
        let all: Vec<(u64, &[u64])> = all.iter().map(|(update, bases)| (*update, &bases[..])).collect();
        let mut checker = updates(&all);
        assert_eq!(checker.lost(left(count)), 0);
        checker.lost(left(0))
    };
    assert_eq!(lost_later(WORDS_MAX as u64 / 2, &[1]), WORDS_MAX as u64 / 2, "there is room for so many");
    assert_eq!(lost_later(2_100, &[1]), 1_050);
    // Three words each: the half would end within an update.
    assert_eq!(lost_later(1_401, &[1, 1]), 700);
    // All but the last are lost, one change has no basis, and neither is counted twice.
    let all: Vec<(u64, &[u64])> = (1..=2_100).map(|update| (update, &[0][..])).collect();
    let mut checker = updates(&all);
    checker.acknowledged(&done(1, 10, OperationKind::Increment, 7, 1, 1));
    assert_eq!([2_100; 3].map(|last| checker.lost(left(last))), [2_100; 3]);
    // The same, but they build upon the first, which is kept.
    let all: Vec<(u64, &[u64])> =
        (1..=2_100).map(|update| (update, if update == 1 { &[0][..] } else { &[1][..] })).collect();
    let mut kept = updates(&all);
    assert_eq!([2_100; 2].map(|last| kept.lost(left(last))), [2_098; 2]);
    // Nobody was told that this one was done.
    checker.basis(7, 3_000, 0, true);
    assert_eq!(checker.lost(left(2_100)), 2_100);
}

#[test]
fn a_long_run_counts_close_repeats_once_and_says_that_it_has_dropped_effects() {
    let mut checker = TransactionChecker::new(1, true);
    assert!(!checker.has_dropped_effects());
    // Every write takes effect again 1,000 writes later.
    for write in (1_000..151_000).flat_map(|write| [write, write - 1_000]) {
        checker.took_effect(Effect { write: OperationId(write), position: None }, &|_, _| false);
    }
    assert_eq!(checker.repeated_effects(&|_, _| false), 149_000);
    assert!(checker.has_dropped_effects(), "a much later repeat would be missed");
}
