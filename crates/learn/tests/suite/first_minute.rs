//! The texts of the introductory tour match its run.

use faultline_content::presets;
use faultline_engine::SimTime;
use faultline_learn::first_minute::{FirstMinute, told};
use faultline_session::Session;
use faultline_session::command::Command;
use faultline_session::sharing;
use std::fs;

fn ran(name: &str) -> Session {
    let scenario = presets::find(name).expect("a bundled scenario").scenario().expect("it is valid");
    let mut session = Session::open(scenario, None, Vec::new(), None).expect("it opens");
    session.run_until(session.end());
    session
}

/// Plays the introductory tour as the page does: the button press, its faults, and the resulting texts.
#[test]
fn the_first_minute_says_what_happened_in_it() {
    let text = fs::read_to_string(concat!(
        concat!(env!("CARGO_MANIFEST_DIR"), "/../.."),
        "/static/first-minute.json"
    ));
    let data = FirstMinute::parse(&text.expect("it is there")).expect("it is right");
    for pressed_ms in [1_000, 4_321, 30_000] {
        let scenario = presets::find(&data.scenario).expect("it is bundled").scenario().expect("it is valid");
        let mut session = Session::open(scenario, None, Vec::new(), None).expect("it opens");
        for blow in &data.faults {
            session.run_until(SimTime::from_ms(pressed_ms + blow.after_ms as u64));
            let command = Command::Begin { fault: blow.fault.clone(), for_ms: blow.for_ms };
            session.act(command).expect("it begins");
        }
        session.run_until(SimTime::from_ms(pressed_ms + data.watch_ms as u64));
        let report = faultline_report::run_report::RunReport::of(&session, None, None);
        let report = serde_json::to_string(&report).expect("JSON");
        for step in &data.steps {
            let run = session.clusters().iter().find(|run| run.name() == step.design).expect("its design");
            let said = told(&step.say, &report).expect("it can be said");
            assert!(!said.contains(['{', '–']), "{said}");
            for reason in &step.why {
                let mut names = run.world().node_ids().map(|node| run.world().body(node).name());
                assert!(names.any(|name| name == reason.at), "{} has no {}", step.design, reason.at);
            }
        }
        let lost = [0, 1].map(|at| session.clusters()[at].lost_acknowledged_writes());
        assert!(lost[0] > 20 && lost[1] == 0, "{lost:?} when pressed after {pressed_ms} ms");
        let said = told(&data.steps[0].say, &report).expect("it can be said");
        assert!(said.starts_with(&format!("**{} comments are gone", lost[0])), "{said}");
    }
    // What it ends with can be opened in the playground.
    let mut session = ran("first-minute");
    session.seek(SimTime::from_ms(5_000));
    assert!(sharing::share(&session).is_ok());
}
