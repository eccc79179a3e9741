//! Checks that a rig's shortcuts do not change any result.

use crate::known_designs::known;
use faultline_engine::{SimDuration, SimTime};
use faultline_scenario::Scenario;
use faultline_search::rig::{Done, Job, Rig, Tried};
use faultline_search::{Schedule, SearchRequest, find, judge};
use faultline_session::Session;
use serde_json::{from_value, json};
use std::cell::RefCell;

fn tried(rig: &mut Rig, faults: &Schedule, look_ms: Option<f64>, is_whole: bool) -> Tried {
    match rig.work(&Job::Try { faults: faults.clone(), look_ms, is_whole }) {
        Done::Tried(tried) => *tried,
        other => panic!("{other:?}"),
    }
}

/// Builds a schedule of crashes in the first shard, from (server number, start, duration) tuples.
fn crashes(each: &[(u8, u64, u64)]) -> Schedule {
    let crash = |(server, at_ms, for_ms): &(u8, u64, u64)| {
        let nodes = json!({"nodes": [format!("db-mysql-1-{server}")]});
        from_value(json!({"at_ms": at_ms, "for_ms": for_ms, "do": {"crash": {"nodes": nodes}}}))
            .expect("a fault")
    };
    each.iter().map(crash).collect()
}

#[test]
fn a_trial_goes_on_from_an_earlier_one_as_far_as_they_are_alike() {
    let request = known("Synchronous replication with");
    let mut rig = Rig::new(&request).expect("it runs");
    let cases = [
        (crashes(&[(1, 2_000, 4_000), (2, 20_000, 1_000)]), None, 0),
        // Another second fault, a longer first one, and a look that lies before every fork.
        (crashes(&[(1, 2_000, 4_000), (1, 20_000, 1_000)]), None, 18_000),
        (crashes(&[(1, 2_000, 9_000)]), None, 4_000),
        (crashes(&[(1, 2_000, 9_000)]), Some(3_000.0), 0),
        // It is over before the fork at 20 s.
        (crashes(&[(1, 2_000, 4_000)]), None, 4_000),
        // Another server, another moment, and a shorter fault.
        (crashes(&[(2, 2_000, 4_000)]), None, 0),
        (crashes(&[(1, 2_001, 4_000)]), None, 0),
        (crashes(&[(1, 2_000, 3_000)]), None, 0),
    ];
    for (faults, look_ms, shared_ms) in cases {
        let before = rig.shared();
        let alone = tried(&mut Rig::new(&request).expect("it runs"), &faults, look_ms, false);
        assert_eq!(tried(&mut rig, &faults, look_ms, false), alone, "{faults:?}");
        assert_eq!(rig.shared(), SimDuration(before.0 + SimDuration::from_ms(shared_ms).0.saturating_sub(1)));
    }
}

#[test]
fn a_screened_run_is_the_run_of_its_scenario() {
    let mut rig = Rig::new(&known("Synchronous replication with")).expect("it runs");
    for for_ms in [1_000, 4_000, 9_000, 2_000] {
        let (faults, early) = (crashes(&[(1, 2_000, for_ms)]), SimTime::from_ms(12_000));
        let mut session = Session::open(rig.setup().scenario_with(&faults), None, Vec::new(), None).unwrap();
        let expected = [early, session.end()].map(|time| {
            session.run_until(time);
            session.clusters()[0].trace_hash()
        });
        let seen = RefCell::new(Vec::new());
        assert!(!rig.passes(&faults, early, |run, _| {
            seen.borrow_mut().push(run.trace_hash());
            false
        }));
        assert_eq!(seen.take(), expected, "{for_ms} ms");
    }
    assert!(rig.shared() > SimDuration::from_ms(5_000));
}

#[test]
fn a_trial_for_a_verdict_ends_when_writes_are_lost_and_the_whole_run_agrees() {
    let request = SearchRequest { schedules: 10, ..known("Asynchronous replication and a crash") };
    let found = find(request.clone()).expect("it can be searched");
    let scenario: Scenario = found.broken.expect("it breaks").scenario;
    let mut rig = Rig::new(&request).expect("it runs");
    let first = tried(&mut rig, &scenario.faults, None, true);
    assert!(first.standing.is_broken && judge(&scenario, 0, &request.promise).expect("it runs").is_broken);
    assert!(first.simulated_ms < (found.run_ms - scenario.faults[0].at_ms) / 2.0, "{first:?}");
    assert_eq!(tried(&mut rig, &scenario.faults, None, true), first, "with the forks of the first");
}
