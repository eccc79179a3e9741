//! Tests that shrinking finds smaller runs with the same violation.

use faultline_content::presets;
use faultline_scenario::validate::validate;
use faultline_search::shrink::{Shrink, Size};
use faultline_session::Session;

/// Shrinks a bundled scenario for a kind of violation. Returns the result as JSON, the sizes before and
/// after, and the number of runs.
fn shrink(name: &str, wanted: &str) -> (String, Size, Size, u32) {
    let scenario = presets::find(name).expect(name).scenario().expect("bundled scenarios are valid");
    let mut session = Session::open(scenario.clone(), None, Vec::new(), None).expect("it can be run");
    session.without_checkpoints();
    session.run_until(session.end());
    let mut marks = session.state().marks().iter();
    let mark = marks.find(|mark| mark.violation.broken.name() == wanted).expect(wanted);
    let wanted = (usize::from(mark.cluster), mark.violation.broken);
    let mut search = Shrink::new(&scenario, scenario.seed, &[], wanted, 400).expect("it goes wrong");
    while search.step() {}
    let best = search.best();
    validate(&best).expect("it can be run");
    let text = serde_json::to_string(&best).expect("a scenario is JSON");
    (text, search.sizes().0, Size::of(&best), search.runs())
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn what_is_found_goes_wrong_in_the_same_way_and_nothing_of_it_is_larger() {
    for (name, wanted) in [
        ("quorum-partition", "stale read"),
        ("primary-crash", "write lost by failover"),
        ("lost-updates", "lost update"),
        ("clock-skew", "overtaken write"),
    ] {
        let (text, before, now, _) = shrink(name, wanted);
        let sizes = before.figures().into_iter().zip(now.figures());
        assert!(sizes.clone().all(|(before, now)| now <= before), "{name}: {before:?}, {now:?}");
        assert!(now.nodes * 2 <= before.nodes && now.duration_ms < before.duration_ms, "{name}: {now:?}");
        let scenario = faultline_scenario::parse(&text).expect("it is read back");
        let mut session = Session::open(scenario, None, Vec::new(), None).expect("it can be run");
        session.run_until(session.end());
        let mut marks = session.state().marks().iter();
        assert!(marks.any(|mark| mark.violation.broken.name() == wanted), "{name}");
    }
}

#[test]
fn the_same_search_finds_the_same_run() {
    assert_eq!(shrink("quorum-partition", "stale read"), shrink("quorum-partition", "stale read"));
}
