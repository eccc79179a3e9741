//! Checks the request editor and the request templates.

use faultline_board::data::name_derived;
use faultline_board::ready_made::ReadyMade;
use faultline_board::refusal::{Fix, fixes};
use faultline_board::requests::{sql_of, write_requests};
use faultline_scenario::parse::from_tree;
use serde_json::{Value, json};

fn drawn() -> Value {
    json!({
        "version": 1, "name": "drawn", "title": "Drawn", "duration_ms": 1_000, "workload": {"rate_per_s": 10, "keys": 1_000},
        "clusters": [{"design": {"parts": {"people": {"users": {}}, "app": {"service": {}}, "db": {"database": {}}},
            "wires": [["people", "app"], ["app", "db"]]}}],
    })
}

#[test]
fn every_ready_made_request_is_valid_alone_and_with_all_others_and_a_second_press_adds_nothing() {
    let mut with_all = drawn();
    for request in ReadyMade::ALL {
        let mut alone = drawn();
        for scenario in [&mut alone, &mut with_all] {
            request.add_to(scenario);
            let once = scenario.clone();
            request.add_to(scenario);
            assert_eq!(*scenario, once, "{request:?}");
            assert!(
                from_tree(scenario, None)
                    .unwrap_or_else(|error| panic!("{request:?}: {error}"))
                    .has_transactions()
            );
        }
    }
}

#[test]
fn a_step_is_read_as_it_is_meant_or_refused_and_names_no_new_kind_of_data() {
    let mut scenario = drawn();
    write_requests(&mut scenario, "pay: Begin, read Payments for update, subtract 5 from wallets, commit");
    let sql = "-- pay\nBEGIN\nSELECT v FROM payments WHERE id = :id FOR UPDATE\nUPDATE wallets SET v = v - 5 WHERE id = :id\nCOMMIT";
    assert_eq!(sql_of(&scenario), sql);
    let mut scenario = drawn();
    write_requests(&mut scenario, "pay: read payments, read payments with care");
    assert_eq!(scenario["workload"]["data"], json!({"payments": {}}));
    assert!(from_tree(&scenario, None).expect_err("it is refused").to_string().contains("not understood"));
}

#[test]
fn a_transfer_on_two_shards_is_offered_a_query_proxy() {
    let mut scenario = drawn();
    scenario["clusters"][0]["design"]["parts"]["db"]["database"]["hash_shards"] = json!(2);
    ReadyMade::Transfer.add_to(&mut scenario);
    assert_eq!(fixes(&scenario, 0, "db")[0], Fix::QueryProxy("db".to_string()));
}

#[test]
fn naming_what_workers_derive_lets_the_service_read_it_there() {
    let mut scenario = drawn();
    let design = &mut scenario["clusters"][0]["design"];
    for (key, kind) in [("queue", "queue"), ("workers", "workers"), ("posts", "cache"), ("feeds", "cache")] {
        design["parts"][key] = json!({kind: {}});
    }
    design["wires"] = json!([
        ["people", "app"], ["app", "posts"], ["app", "db"], ["app", "queue"], ["workers", "queue"], ["app", "feeds"],
        {"from": "workers", "to": "feeds", "as": "derive", "fan_out": 5},
    ]);
    let unnamed = scenario.clone();
    name_derived(&mut scenario, 0, ("workers", "feeds"), "News feeds");
    let design =
        faultline_scenario::design::Design::of(&from_tree(&scenario, None).expect("it runs").clusters[0]);
    let store_of = |data| design.record_of(data).map(|part| design.parts[part].key.as_str());
    assert_eq!((store_of("news-feeds"), store_of("")), (Some("feeds"), Some("db")));
    name_derived(&mut scenario, 0, ("workers", "feeds"), "");
    assert_eq!(scenario, unnamed);
}
