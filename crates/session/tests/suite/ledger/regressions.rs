//! Runs in which the ledger was once wrong. Each is a scenario in `regressions/`, so a change of the generator cannot remove it,
//! and has its number of lost writes, so a change of the simulator cannot empty it unnoticed.

use super::{compare, lost_updates_are_what_the_counter_lacks};
use serde_json::Value;

fn scenario(name: &str) -> Value {
    let path = format!("{}/tests/suite/ledger/regressions/{name}.json", env!("CARGO_MANIFEST_DIR"));
    serde_json::from_str(&std::fs::read_to_string(&path).expect(&path)).unwrap()
}

#[test]
fn a_log_that_drops_events_without_a_leader_or_just_before_a_crash_is_counted_right() {
    assert_eq!(compare(scenario("log-drops-events-without-a-leader")), Ok(8));
    assert_eq!(compare(scenario("log-drops-events-before-a-crash")), Ok(35));
}

#[test]
fn a_loss_at_the_very_end_is_counted_also_step_by_step() {
    assert_eq!(compare(scenario("loss-at-the-very-end")), Ok(361));
}

#[test]
fn a_write_that_is_sent_after_a_loss_does_not_take_it_back() {
    assert_eq!(compare(scenario("write-after-a-lost-disk")), Ok(1));
}

#[test]
fn a_write_that_is_delivered_again_still_supersedes_what_it_superseded_the_first_time() {
    assert_eq!(compare(scenario("redelivery-overtakes-one-write")), Ok(1));
    assert_eq!(compare(scenario("redelivery-overtakes-twice")), Ok(10));
}

#[test]
fn writes_that_a_paused_ring_takes_all_at_once_are_counted_right() {
    assert_eq!(compare(scenario("paused-ring-with-skipped-writes")), Ok(24));
    assert_eq!(compare(scenario("paused-ring-takes-a-backlog")), Ok(43));
    assert_eq!(compare(scenario("paused-ring-with-three-losses")), Ok(6));
}

#[test]
fn a_merged_write_that_arrives_after_a_later_one_brings_those_that_it_includes() {
    assert_eq!(compare(scenario("merged-write-arrives-late")), Ok(25));
}

#[test]
fn a_write_that_returns_with_a_former_primary_stays_lost() {
    assert_eq!(compare(scenario("former-primary-after-a-lost-disk")), Ok(29));
    assert_eq!(compare(scenario("former-primary-after-two-failovers")), Ok(43));
}

#[test]
fn a_hint_whose_timestamp_has_lost_keeps_no_write_alive() {
    assert_eq!(compare(scenario("hint-with-an-old-timestamp-twice")), Ok(61));
    assert_eq!(compare(scenario("hint-with-an-old-timestamp")), Ok(21));
}

#[test]
fn a_write_that_is_overtaken_is_lost_only_if_no_worker_has_it_until_the_next_write() {
    assert_eq!(compare(scenario("overtaken-while-a-worker-has-it")), Ok(3));
    assert_eq!(compare(scenario("overtaken-while-workers-have-several")), Ok(7));
}

#[test]
fn a_value_that_a_client_has_read_keeps_all_updates_that_it_includes() {
    lost_updates_are_what_the_counter_lacks(
        ["read-value-includes-updates-1", "read-value-includes-updates-2"].map(scenario),
    );
}
