//! Unit tests of each checker, on short histories that do and do not violate its rule.

use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_measure::convergence::{Convergence, Goal, Mark};
use faultline_measure::durability::{ErrantList, PromotionHistory};
use faultline_measure::transactions::{Effect, TransactionChecker};
use faultline_sql::binlog::Position;
use faultline_workload::operation::OperationId;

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
fn a_promotion_loses_what_lies_beyond_its_base() {
    let version = |epoch, sequence| Position { epoch, sequence }.version();
    let mut history = PromotionHistory::new(2);
    assert!(!history.acknowledged(0, version(1, 5), 7));
    history.began_epoch(1, 2, 0);
    assert!(!history.is_lost(0, version(1, 5)), "another shard's");
    history.began_epoch(0, 2, 3);
    assert_eq!([3, 4, 5].map(|sequence| history.is_lost(0, version(1, sequence))), [false, true, true]);
    assert!(history.acknowledged(0, version(1, 4), 7), "an old primary goes on");
    assert!(!history.acknowledged(0, version(2, 4), 8));
    history.began_epoch(0, 3, 3);
    assert!(history.is_lost(0, version(2, 4)));
}

#[test]
fn an_errant_transaction_says_whether_anybody_was_told_of_it() {
    let version = |sequence| Position { epoch: 1, sequence }.version();
    let (mut history, mut errant) = (PromotionHistory::new(1), ErrantList::default());
    history.acknowledged(0, version(1), 7);
    errant.push(Some(0), (NodeId(3), 0, version(1), 7));
    errant.push(Some(0), (NodeId(3), 0, version(2), 8));
    let told: Vec<_> = errant.list(Some(&history)).collect();
    let what = |place: usize| {
        (told[place].node, told[place].position.sequence, told[place].key, told[place].acknowledged)
    };
    assert_eq!((told.len(), what(0), what(1)), (2, (NodeId(3), 1, 7, true), (NodeId(3), 2, 8, false)));
    (3..=10_002).for_each(|sequence| errant.push(Some(0), (NodeId(3), 0, version(sequence), 8)));
    assert_eq!(errant.list(Some(&history)).count(), 10_000, "the first ones are kept");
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
