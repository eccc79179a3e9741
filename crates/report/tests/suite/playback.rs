//! Checks that explanations do not hold up the playback.

use faultline_content::presets;
use faultline_driver::driver::Driver;
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_session::frames::explanations;
use faultline_words::frame::Severity;

#[test]
fn a_frame_of_a_playing_run_waits_for_few_events_of_second_runs_and_a_pause_has_the_whole_explanation() {
    let scenario = presets::find("primary-crash").unwrap().scenario().unwrap();
    let (scenario, mut driver) = (serde_json::to_string(&scenario).unwrap(), Driver::new());
    driver.explain_frames();
    driver.handle(ToWorker::Open { scenario, seed: None, commands: Vec::new(), play: true }, &mut || 0.0);
    driver.handle(ToWorker::Speed(20.0), &mut || 0.0);
    let (mut wall_ms, mut events, mut has_harm) = (0.0, 0, false);
    while driver.session().unwrap().now().as_ms_f64() < 14_000.0 {
        wall_ms += 16.0;
        driver.handle(ToWorker::Drawn, &mut || wall_ms);
        let answers = driver.slice(&mut || wall_ms);
        let run = &driver.session().unwrap().clusters()[0];
        let before = std::mem::replace(&mut events, run.second_run_events());
        assert!(events < before + 12_000, "{} events at {wall_ms} ms", events - before);
        let [FromWorker::Frame(frame)] = &answers[..] else { continue };
        let Some(shown) = frame.explanations.iter().find(|own| own.cluster == 0 && own.began_ns.is_some())
        else {
            continue;
        };
        assert!(!has_harm || !shown.effects.is_empty(), "the harm has vanished: {shown:?}");
        has_harm = !shown.effects.is_empty();
        assert!(shown.severity != Severity::Good || frame.time_ns < 9_000_000_000, "{shown:?}");
    }
    assert!(events > 50_000, "{events} events");

    driver.handle(ToWorker::Pause, &mut || wall_ms);
    let [FromWorker::Frame(frame)] = &driver.handle(ToWorker::Drawn, &mut || wall_ms)[..] else {
        panic!("no frame")
    };
    let session = driver.session().unwrap();
    assert_eq!(frame.explanations, [explanations(session, 0), explanations(session, 1)].concat());
}
