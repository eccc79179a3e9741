//! A script that is played in stages shows its results early, and ends as one that is played at once.

use crate::designs::ring;
use faultline_by_hand::stages::Stage;
use faultline_scenario::Scenario;
use faultline_session::run::ScriptPlayer;
use serde_json::json;

fn scenario(has_traffic: bool, value: u32) -> Scenario {
    let steps = json!([["ada", "write", "price", value]]);
    let script = json!({"start_ms": 100, "traffic": has_traffic, "rows": [["price", 10]], "clients": ["ada"], "steps": steps});
    faultline_test_runs::scenario(&json!({
        "version": 1, "name": "busy", "title": "Busy", "duration_ms": 5_000, "script": script,
        "workload": {"rate_per_s": 8_000, "keys": 10_000}, "clusters": [{"design": ring(json!({}))}],
    }))
}

fn stages(player: &mut ScriptPlayer, scenario: Scenario) -> Vec<Stage> {
    player.begin(scenario).unwrap();
    let mut stages = vec![Stage::next(player, true).unwrap()];
    while !stages.last().unwrap().is_last() {
        stages.push(Stage::next(player, false).unwrap());
    }
    stages
}

fn at_once(scenario: Scenario) -> faultline_by_hand::playback::Playback {
    faultline_by_hand::play(&mut ScriptPlayer::default(), scenario).unwrap()
}

#[test]
fn a_script_without_other_traffic_takes_one_stage() {
    assert_eq!(
        stages(&mut ScriptPlayer::default(), scenario(false, 1)),
        [Stage::Whole(at_once(scenario(false, 1)))]
    );
}

#[test]
fn a_busy_design_gives_the_answer_first_and_the_report_later() {
    // A run that was left unfinished has no effect on the next.
    let mut player = ScriptPlayer::default();
    player.begin(scenario(true, 1)).unwrap();
    assert!(!Stage::next(&mut player, true).unwrap().is_last());

    let stages = stages(&mut player, scenario(true, 2));
    let [Stage::Results(early), .., Stage::Settled(whole)] = &stages[..] else {
        panic!("{} stages", stages.len())
    };
    assert_eq!(*whole, at_once(scenario(true, 2)));
    assert!(
        early.report.is_empty() && early.end_ns < whole.end_ns / 2,
        "{} of {} ns",
        early.end_ns,
        whole.end_ns
    );
    let answers = |playback: &faultline_by_hand::playback::Playback| playback.designs[0].requests.clone();
    assert!(answers(early)[0].ended.is_some());
    assert_eq!(answers(early), answers(whole));
}
