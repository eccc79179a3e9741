//! Checks that validation errors are reworded for the board, and come with fixes that help.

use faultline_board::refusal::{Fix, fixes, in_words, with_choices};
use faultline_board::{Drawing, Kind};
use serde_json::{Value, json};

fn scenario(parts: &Value, wires: &Value) -> Value {
    json!({"version": 1, "name": "board", "title": "Board", "duration_ms": 1_000, "workload": {"rate_per_s": 10},
        "clusters": [{"design": {"parts": parts, "wires": wires}}]})
}

#[test]
fn a_message_has_labels_and_names_in_the_place_of_the_syntax_of_files() {
    let drawing = Drawing::new(json!({"parts": {"db": {"ring": {"name": "Posts"}}, "cache": {"cache": {}}}}));
    let problem = "calls db, which has a cache; choose last_write_wins for its `versions`, or name `workload.data`: {\"a\": {}}";
    let said =
        in_words(problem, &drawing, |path| (path == "versions").then(|| "Two writes at once".to_string()));
    assert_eq!(
        said,
        "calls Posts, which has a cache; choose last write wins for its “Two writes at once”, or name “data”"
    );
}

#[test]
fn a_wire_to_what_is_there_goes_before_a_new_part() {
    let apart = scenario(&json!({"users": {"users": {}}, "db": {"database": {}}}), &json!([]));
    assert_eq!(fixes(&apart, 0, "users")[0], Fix::Wire { from: "users".into(), to: "db".into() });
    let alone = scenario(&json!({"users": {"users": {}}}), &json!([]));
    assert_eq!(fixes(&alone, 0, "users")[0], Fix::Add { kind: Kind::Database, beside: "users".into() });
}

#[test]
fn users_beside_a_cache_are_offered_the_service_that_the_refusal_asks_for() {
    let mut drawn = scenario(&json!({"users": {"users": {}}, "cache": {"cache": {}}}), &json!([]));
    let first = fixes(&drawn, 0, "users").remove(0);
    assert_eq!(first, Fix::Add { kind: Kind::Service, beside: "cache".into() });
    let mut drawing = Drawing::new(drawn["clusters"][0]["design"].take());
    first.make(&mut drawing).unwrap();
    drawn["clusters"][0]["design"] = drawing.design().clone();
    let service = drawing.wires()[0].0.to_string();
    assert_eq!(fixes(&drawn, 0, "users")[0], Fix::Wire { from: "users".into(), to: service });
}

#[test]
fn a_step_towards_a_design_that_runs_is_offered_where_one_press_is_not_enough() {
    let parts = json!({"users": {"users": {}}, "lb": {"load_balancer": {}}});
    let offered = fixes(&scenario(&parts, &json!([["users", "lb"]])), 0, "lb");
    assert_eq!(offered, [Fix::Add { kind: Kind::Service, beside: "lb".into() }, Fix::Remove("lb".into())]);
}

#[test]
fn an_aside_about_fields_of_files_is_left_out() {
    let problem = "give them different data (`workload.data`, and `data` on wires), or wait (`timeout_ms`)";
    let label = |path: &str| (path == "timeout_ms").then(|| "Time-out".to_string());
    assert_eq!(
        in_words(problem, &Drawing::default(), label),
        "give them different data, or wait (“Time-out”)"
    );
}

#[test]
fn a_part_that_no_other_service_calls_is_offered_first() {
    let parts = json!({"users": {"users": {}}, "lb": {"load_balancer": {}}, "app": {"service": {}}, "db": {"database": {}},
        "finder": {"service": {}}, "search": {"search_index": {}}});
    let wires = json!([["users", "lb"], ["lb", "app"], ["lb", "finder"], ["app", "db"], ["db", "search"]]);
    let offered = fixes(&scenario(&parts, &wires), 0, "finder");
    assert!(offered.contains(&Fix::Wire { from: "finder".into(), to: "search".into() }), "{offered:?}");
}

#[test]
fn a_queue_that_cannot_hold_conditional_writes_is_offered_to_only_tell_of_them() {
    let parts = json!({"users": {"users": {}}, "app": {"service": {}}, "db": {"database": {}}, "queue": {"queue": {}},
        "workers": {"workers": {}}, "mail": {"third_party": {}}});
    let wires = json!([
        ["users", "app"],
        ["app", "db"],
        ["app", "queue"],
        ["workers", "queue"],
        ["workers", "db"],
        ["workers", "mail"]
    ]);
    let mut drawn = scenario(&parts, &wires);
    drawn["workload"]["data"] = json!({"jobs": {}});
    drawn["workload"]["requests"] = json!({"claim": {"steps": ["read jobs", "write_if_unchanged jobs"]}});
    let meaning = faultline_scenario::meaning::Meaning::Notifies;
    assert_eq!(fixes(&drawn, 0, "queue")[0], Fix::Mean { from: "app".into(), to: "queue".into(), meaning });
}

/// Activates a bundled translation on this thread.
fn speak(tag: &str, file: &str) {
    let texts: Value = serde_json::from_str(file).expect("it is JSON");
    let texts = texts.as_object().expect("it is an object").iter();
    let texts = texts.filter_map(|(key, text)| Some((key.as_str(), text.as_str()?)));
    faultline_texts::translate(texts.chain([(faultline_texts::TAG, tag)]));
}

fn reason(parts: Value, wires: Value) -> String {
    let refused = faultline_scenario::parse::from_tree(&scenario(&parts, &wires), None);
    refused.map_or_else(|error| error.to_string(), |_| String::new())
}

#[test]
fn reasons_are_german_when_german_is_spoken() {
    speak("de", include_str!("../../../../static/texts/de.json"));
    let of_database = |settings: Value| {
        reason(json!({"users": {"users": {}}, "db": {"database": settings}}), json!([["users", "db"]]))
    };
    let reasons = [
        (reason(json!({"users": {"users": {}}}), json!([])), "erreichen nichts: Ziehe"),
        (
            reason(json!({"users": {"users": {}}, "lb": {"load_balancer": {}}}), json!([["users", "lb"]])),
            "hat keinen Dienst",
        ),
        (
            reason(
                json!({"users": {"users": {}}, "db": {"ring": {"nodes": 100_000}}}),
                json!([["users", "db"]]),
            ),
            "erlaubt ist eine ganze Zahl von",
        ),
        (of_database(json!({"config_nodes": 2})), "Eine gerade Zahl von Knoten"),
        (of_database(json!({"shards": [{"from": "B", "to": "Z"}]})), "muss mit A beginnen"),
        (of_database(json!({"shards": []})), "hat 0 Bereiche"),
        (reason(json!({"Users": {"users": {}}}), json!([])), "hat einen Baustein namens"),
        // Only a file can have an unknown field.
        (of_database(json!({"colour": 1})), "there is no field `colour`"),
    ];
    faultline_texts::Translation::default().speak();
    for (said, expected) in reasons {
        assert!(said.contains(expected), "{said:?} lacks {expected:?}");
    }
}

#[test]
fn chinese_reasons_have_translated_names_and_choices_and_the_chinese_separator() {
    let problem = "把 db 设为 last_write_wins";
    let label = |name: &str| (name == "last_write_wins").then(|| "后写胜出".to_string());
    assert_eq!(with_choices(problem, label), problem, "English keeps the names of choices");

    speak("zh", include_str!("../../../../static/texts/zh.json"));
    let unknown = reason(json!({"users": {"users": {}}, "db": {"database": {}}}), json!([["users", "gone"]]));
    let drawing = Drawing::new(json!({"parts": {"db": {"ring": {"name": "Posts"}}}}));
    let said = in_words(&with_choices(problem, label), &drawing, |_| None);
    let posts = faultline_texts::name("Posts");
    faultline_texts::Translation::default().speak();
    assert!(unknown.contains("不存在") && unknown.contains('、'), "{unknown}");
    assert_ne!(posts, "Posts", "a bundled name has no translation");
    assert_eq!(said, format!("把 {posts} 设为 “后写胜出”"));
}

#[test]
fn names_of_tables_keep_their_underscores() {
    let tables = "CREATE TABLE video_views (id INT PRIMARY KEY);";
    let drawing = Drawing::new(json!({"parts": {"db": {"database": {"tables": tables}}}, "wires": []}));
    assert_eq!(
        in_words("has video_views, and needs last_write_wins", &drawing, |_| None),
        "has video_views, and needs last write wins"
    );
}
