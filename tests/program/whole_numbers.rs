//! Many programs write 3 as `3.0`. Wherever a whole number stands, in any file of ours, both are 3.

use crate::sample_links::{link, packed};
use faultline_content::presets::{self, PRESETS};
use faultline_guided::question::Question;
use faultline_learn::lesson::Lesson;
use faultline_scenario::parse;
use faultline_session::link::ShareLink;
use serde_json::{Map, Value, json};
use std::fs;
use std::path::Path;

/// The same JSON with a point in every number.
fn with_points(value: &Value) -> Value {
    match value {
        Value::Number(number) => json!(number.as_f64().expect("a number")),
        Value::Array(list) => list.iter().map(with_points).collect(),
        Value::Object(fields) => fields
            .iter()
            .map(|(name, field)| (name.clone(), with_points(field)))
            .collect::<Map<_, _>>()
            .into(),
        other => other.clone(),
    }
}

fn text_with_points(json: &str) -> String {
    let text = with_points(&serde_json::from_str(json).expect("JSON")).to_string();
    assert!(text.contains("\"version\":1.0"), "{text}");
    text
}

#[test]
fn every_scenario_is_the_same_with_a_point_in_every_number() {
    for preset in PRESETS {
        let with_points = parse(&text_with_points(preset.json));
        assert_eq!(with_points, preset.scenario(), "{}", preset.name);
    }
}

#[test]
fn a_number_or_a_list_of_two_may_have_points_too() {
    let with = |bytes: Value| {
        let scenario = json!({
            "version": 1, "name": "a", "title": "A", "duration_ms": 1_000,
            "workload": {"rate_per_s": 10, "payload_bytes": bytes}, "clusters": [{"gossip_ring": {}}],
        });
        parse(&scenario.to_string()).map(|scenario| scenario.workload.payload_bytes)
    };
    assert_eq!(with(json!(300.0)), with(json!(300)));
    assert_eq!(with(json!([1.0, 2e3])), with(json!([1, 2000])));
    assert!(with(json!(300)).is_ok());
    let error = with(json!(300.5)).expect_err("half a byte").to_string();
    assert!(error.contains("payload_bytes: is 300.5; it must be a whole number"), "{error}");
}

#[test]
fn what_is_not_whole_or_cannot_be_told_from_its_neighbours_is_refused() {
    let error = |field: &str, value: &str| {
        let text = format!(
            r#"{{"version": 1, "name": "a", "title": "A", "duration_ms": 1000, "workload": {{"rate_per_s": 10}},
                "clusters": [{{"gossip_ring": {{}}}}], "{field}": {value}}}"#
        );
        let text = if field == "version" { text.replace("\"version\": 1,", "") } else { text };
        parse(&text).expect_err("refused").to_string()
    };
    assert_eq!(error("version", "1.5"), "version is 1.5; this program reads version 1");
    assert_eq!(error("version", "2.0"), "version is 2; this program reads version 1");
    assert!(error("seed", "1.5").contains("seed: is 1.5; it must be a whole number from 0"));
    assert!(error("seed", "-3.0").contains("seed: is -3"), "{}", error("seed", "-3.0"));
    // 2^53 + 1, which a float cannot hold.
    let large = error("seed", "9007199254740993.0");
    assert!(large.contains("must be a whole number") && large.contains("in digits alone"), "{large}");
}

#[test]
fn links_and_interviews_may_have_points() {
    let link = ShareLink { seed: 7, trace_hash: None, ..link() };
    let json = serde_json::to_value(&link).expect("JSON");
    assert_eq!(ShareLink::decode(&packed(&with_points(&json).to_string())), Ok(link));

    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("static/interviews/guided");
    for name in ["url-shortener", "count-video-views", "shopping-cart"] {
        let text = fs::read_to_string(folder.join(format!("{name}.json"))).expect(name);
        let question = Question::parse(&text_with_points(&text));
        assert_eq!(question.map(|question| question.version), Ok(1), "{name}");
    }
}

#[test]
fn a_lesson_and_its_figures_may_have_points() {
    let scenario = presets::find("cache-and-staleness").expect("bundled").scenario().expect("valid");
    let run = |text: &str| {
        let lesson = Lesson::parse(text).unwrap_or_else(|mistakes| panic!("{mistakes:#?}"));
        let figure = &lesson.figures().next().expect("there is one").figure;
        (lesson.minutes, figure.applied_to(&scenario).expect("it can be run"))
    };
    let text = include_str!("../../static/lessons/caching-and-staleness.md");
    let with_points = text.replace("minutes = 7", "minutes = 7.0").replace("_shards = 1,", "_shards = 1.0,");
    assert_eq!(with_points.len(), text.len() + 4, "both were found");
    assert_eq!(run(&with_points), run(text));
}
