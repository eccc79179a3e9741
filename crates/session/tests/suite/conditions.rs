//! Trouble is marked where it is: whenever requests fail, the part that causes it is not calm.

use super::loaded_designs::{Loaded, check_all, many, one_of};
use faultline_engine::SimTime;
use faultline_session::Session;
use faultline_session::frames::cluster_frame;
use faultline_session::layout::layout;
use faultline_test_runs::scenario;
use faultline_words::answers::percent;
use faultline_words::frame::{ClusterFrame, Condition, Line, PartFrame};
use faultline_words::story::read_once;
use faultline_words::titles::Titles;
use serde_json::{Value, json};

fn frame_at(session: &mut Session, ms: u64) -> ClusterFrame {
    session.run_until(SimTime(ms * 1_000_000));
    cluster_frame(session, &session.clusters()[0], usize::MAX, None)
}

fn check(seed: u64) -> Result<bool, String> {
    let mut design = Loaded::draw(seed, 20, 60);
    let node = one_of(&mut design.dice, &design.nodes);
    let fault = design.fault_at(&node);
    design.file["faults"] = json!([{"at_ms": 5_000, "for_ms": 6_000, "do": fault}]);
    let mut session = design.open();
    let cluster = layout(&session).clusters.remove(0);
    let place = cluster.nodes.iter().position(|other| other.name == node).unwrap();
    let part = cluster.parts.iter().position(|part| part.nodes.contains(&(place as u16))).unwrap();
    let mut has_failed = false;
    for ms in (5_250..20_000).step_by(250) {
        let frame = frame_at(&mut session, ms);
        let last = session.clusters()[0].buckets().iter().next_back().unwrap().counts;
        if last.failures() == 0 {
            continue;
        }
        has_failed = true;
        let is_marked = |part: &PartFrame| part.condition != Condition::Calm;
        let is_cause = |part: &PartFrame| part.is_cause && part.is_grave && is_marked(part);
        let is_right = frame.parts.iter().any(is_cause)
            && frame.parts.iter().any(|part| part.condition == Condition::Failing)
            && (ms >= 11_000
                || is_marked(&frame.parts[part]) && frame.nodes[place].condition != Condition::Calm);
        if !is_right {
            return Err(format!("{fault}, at {ms} ms: {:?}\n{}", frame.parts, design.file));
        }
    }
    Ok(has_failed)
}

#[test]
fn whenever_requests_fail_the_part_that_causes_it_is_marked() {
    check_all(1..=16, check);
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn conditions_many() {
    check_all(many(), check);
}

fn shop(database: &Value, faults: &Value) -> Session {
    let parts = json!({"people": {"users": {}}, "app": {"service": {"name": "Feed", "nodes": 2}}, "db": {"database": database}});
    let file = json!({
        "version": 1, "name": "shop", "title": "Shop", "duration_ms": 20_000, "workload": {"rate_per_s": 400},
        "clusters": [{"design": {"parts": parts, "wires": [["people", "app"], ["app", "db"]]}}], "faults": faults,
    });
    Session::open(scenario(&file), None, Vec::new(), None).unwrap()
}

fn part<'f>(frame: &'f ClusterFrame, key: &str) -> &'f PartFrame {
    frame.parts.iter().find(|part| part.key == key).unwrap()
}

#[test]
fn a_calm_design_has_no_marks_and_its_wires_carry_the_load() {
    let frame = frame_at(&mut shop(&json!({}), &json!([])), 3_000);
    assert!(
        frame.parts.iter().all(|part| part.condition == Condition::Calm && part.waiting == 0),
        "{:?}",
        frame.parts
    );
    assert!(frame.wires.iter().all(|wire| (340.0..460.0).contains(&wire.per_second)), "{:?}", frame.wires);
    assert_eq!((frame.figures.answers.answered, frame.figures.before_fault), (Some(1.0), None));
}

#[test]
fn each_kind_of_trouble_has_its_own_condition() {
    let db = json!({"parts": ["db"]});
    for (fault, ms, condition) in [
        (json!({"crash": {"nodes": db}}), 5_900, Condition::Down),
        (json!({"crash": {"nodes": db}}), 6_200, Condition::Recovering),
        (json!({"pause": {"nodes": db}}), 5_900, Condition::Stalled),
        (json!({"partition": {"groups": [db, {"parts": ["app", "people"]}]}}), 5_900, Condition::CutOff),
    ] {
        let frame =
            frame_at(&mut shop(&json!({}), &json!([{"at_ms": 2_000, "for_ms": 4_000, "do": fault}])), ms);
        assert_eq!(part(&frame, "db").condition, condition, "{fault}");
        assert!(part(&frame, "db").is_cause, "{fault}");
        assert!(
            matches!(part(&frame, "app").condition, Condition::Waiting | Condition::Refusing),
            "{fault}: {:?}",
            frame.parts
        );
        assert_eq!(frame.figures.before_fault.unwrap().answered, Some(1.0), "what it was before");
        assert!(frame.figures.answers.answered < Some(0.5), "{fault}");
    }
}

#[test]
fn requests_pile_up_before_a_database_that_is_full() {
    let frame = frame_at(&mut shop(&json!({"read_service": {"constant_ms": 30}}), &json!([])), 8_000);
    assert_eq!(
        (part(&frame, "db").condition, part(&frame, "db").words.as_str()),
        (Condition::Full, "full: cores")
    );
    assert!(part(&frame, "db").waiting >= 10 || part(&frame, "app").waiting >= 10, "{:?}", frame.parts);
    assert_ne!(part(&frame, "app").condition, Condition::Calm);
    assert!(frame.wires.iter().all(|wire| wire.is_troubled == (wire.to == "db")));
}

#[test]
fn nodes_are_called_by_the_names_of_their_parts() {
    let said =
        |database: Value, text: &str| Titles::of(&layout(&shop(&database, &json!([]))), None).put_into(text);
    assert_eq!(
        said(json!({"name": "Posts"}), "**db-mysql-1-1** and app-service-2."),
        "**Posts** and Feed, node 2."
    );
    assert_eq!(
        said(json!({"name": "Posts", "replicas": 1}), "db-mysql-1-2, db-mysql-1-22"),
        "Posts, server 2, db-mysql-1-22"
    );
    assert_eq!(
        said(json!({"hash_shards": 2, "query_proxies": 1}), "db-mysql-2-1; db-query-proxy-1"),
        "Database, shard 2; Database, query proxy"
    );
}

#[test]
fn no_two_nodes_of_a_bundled_design_have_one_title() {
    for preset in faultline_content::presets::PRESETS {
        let session = Session::open(preset.scenario().unwrap(), None, Vec::new(), None).unwrap();
        for cluster in layout(&session).clusters {
            let titles: std::collections::BTreeSet<&str> =
                cluster.nodes.iter().map(|node| node.title.as_str()).collect();
            assert_eq!(titles.len(), cluster.nodes.len(), "{}", cluster.name);
            assert!(cluster.nodes.iter().all(|node| node.title != node.name), "{}", cluster.name);
        }
    }
}

#[test]
fn requests_wait_before_a_full_service_and_not_before_its_idle_database() {
    let parts = json!({"people": {"users": {}}, "app": {"service": {"service": {"constant_ms": 8}}}, "db": {"database": {}}});
    let file = json!({
        "version": 1, "name": "small", "title": "Small", "duration_ms": 6_000, "workload": {"rate_per_s": 400},
        "clusters": [{"design": {"parts": parts, "wires": [["people", "app"], ["app", "db"]]}}],
    });
    let frame = frame_at(&mut Session::open(scenario(&file), None, Vec::new(), None).unwrap(), 4_000);
    assert_eq!(
        (part(&frame, "app").waiting > 100, part(&frame, "db").waiting),
        (true, 0),
        "{:?}",
        frame.parts
    );
}

#[test]
fn a_fault_that_names_a_part_by_its_key_is_labelled_with_its_name() {
    let layout = layout(&shop(&json!({}), &json!([])));
    assert_eq!(Titles::with_parts(&layout).put_into("app cut from db-mysql-1-1"), "Feed cut from Database");
}

#[test]
fn a_label_names_the_part_of_several_nodes_once() {
    let titles = Titles::with_parts(&layout(&shop(&json!({"replicas": 2}), &json!([]))));
    assert_eq!(
        titles.put_briefly_into("db-mysql-1-1 cut from db-mysql-1-2, app-service-1 and app-service-2"),
        "Database, server 1 cut from server 2, Feed, node 1 and node 2"
    );
    assert_eq!(
        titles.put_into("**db-mysql-1-1**, **db-mysql-1-2** and db-mysql-1-3 wait for db-mysql-1-1"),
        "**Database, server 1**, **server 2** and server 3 wait for Database, server 1"
    );
}

#[test]
fn what_is_told_of_several_nodes_of_a_part_is_read_once() {
    let line = |(ms, text): (u64, &str)| Line {
        at_ns: ms * 1_000_000,
        cluster: Some(0),
        text: text.to_string(),
        ..shop_line()
    };
    let lines = [
        (0, "**Feed, node 1** is full."),
        (5, "**Feed, node 2** is full."),
        (6, "**Posts** is full."),
        (7, "**Feed, node 3** is full."),
        (8, "**Feed, node 3** has lost 1 write."),
        (9, "**Feed, node 2** has lost 2 writes."),
        (9_000, "**Feed, node 4** is full."),
        (9_100, "The memory of **Feed, node 1** is full."),
        (9_900, "The memory of **Feed, node 2** is full."),
        (9_910, "**11** reads got stale data."),
        (9_920, "**12** reads got stale data."),
    ]
    .map(line);
    let read: Vec<(u64, usize)> = read_once(lines.iter())
        .iter()
        .map(|(sentence, others)| (sentence.line.at_ns / 1_000_000, *others))
        .collect();
    assert_eq!(read, [(0, 2), (6, 0), (8, 0), (9, 0), (9_000, 0), (9_100, 1), (9_910, 0), (9_920, 0)]);
}

/// Returns an arbitrary story line, as a template for tests.
fn shop_line() -> Line {
    let mut session =
        shop(&json!({}), &json!([{"at_ms": 100, "do": {"crash": {"nodes": {"parts": ["db"]}}}}]));
    session.run_until(SimTime(500_000_000));
    session.narration().next().unwrap().clone()
}

#[test]
fn each_group_of_users_counts_its_failures_in_the_interval_of_the_headline() {
    let parts = json!({"people": {"users": {}}, "staff": {"users": {}}, "db": {"database": {}}});
    let file = json!({
        "version": 1, "name": "two", "title": "Two", "duration_ms": 8_000, "workload": {"rate_per_s": 200},
        "clusters": [{"design": {"parts": parts, "wires": [["people", "db"], ["staff", "db"]]}}],
        "faults": [{"at_ms": 1_300, "for_ms": 700, "do": {"kill": {"nodes": {"parts": ["db"]}}}}],
    });
    let mut session = Session::open(scenario(&file), None, Vec::new(), None).unwrap();
    let cluster = layout(&session).clusters.remove(0);
    let mut troubled = 0;
    for ms in (1_000..7_000).step_by(170) {
        let frame = frame_at(&mut session, ms);
        for users in cluster.parts.iter().filter(|part| part.key != "db") {
            let clients = || users.nodes.iter().map(|node| &frame.nodes[usize::from(*node)]);
            let ended: u32 = clients().map(|client| client.requests_ended).sum();
            let failed: u32 = clients().map(|client| client.requests_failed).sum();
            let shown = part(&frame, &users.key);
            assert_eq!(shown.condition == Condition::Failing, failed > 0, "at {ms} ms: {shown:?}");
            if failed > 0 {
                troubled += 1;
                assert_eq!(shown.words, format!("{} fail", percent(f64::from(failed) / f64::from(ended))));
            }
        }
    }
    assert!(troubled > 4, "{troubled}");
}

#[test]
fn no_part_is_said_to_refuse_while_all_requests_are_answered() {
    // Users wait for 1 s and the service for 5 s, so its errors come long after the failover.
    let crash = json!([{"at_ms": 2_000, "do": {"crash": {"nodes": {"nodes": ["db-mysql-1-1"]}}}}]);
    let service = json!({"nodes": 3, "timeout_ms": 5_000, "pool_size": 40});
    let database = json!({"replicas": 1, "config_nodes": 1});
    let parts = json!({"people": {"users": {}}, "app": {"service": service}, "db": {"database": database}});
    let file = json!({
        "version": 1, "name": "late", "title": "Late", "duration_ms": 12_000,
        "workload": {"rate_per_s": 25, "timeout_ms": 1_000}, "faults": crash,
        "clusters": [{"design": {"parts": parts, "wires": [["people", "app"], ["app", "db"]]}}],
    });
    let mut session = Session::open(scenario(&file), None, Vec::new(), None).unwrap();
    let mut has_late_errors = false;
    for ms in (2_000..11_000).step_by(250) {
        let frame = frame_at(&mut session, ms);
        let words = &part(&frame, "app").words;
        assert!(
            frame.figures.answers.answered != Some(1.0) || !words.starts_with("refuses"),
            "{ms} ms: {words}"
        );
        has_late_errors |= words.ends_with("users see none");
    }
    assert!(has_late_errors, "the service sends no errors after its users have given up");
}
