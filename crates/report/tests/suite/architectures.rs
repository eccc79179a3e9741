//! Tests of commonly drawn architectures: each wire meaning, each part in front of and behind the stores, and
//! their known problems.

use faultline_report::run_report::{ClusterReport, RunReport};
use faultline_scenario::design::Design;
use faultline_test_runs::sketches::drawn;
use faultline_test_runs::{merge, run, scenario};
use serde_json::{Value, json};

#[derive(Clone)]
pub struct Drawn(pub Value);

pub fn draw(wires: &str) -> Drawn {
    Drawn(drawn(wires))
}

impl Drawn {
    pub fn set(mut self, key: &str, settings: Value) -> Drawn {
        let part = self.0["clusters"][0]["design"]["parts"][key].as_object_mut().unwrap();
        merge(part.values_mut().next().unwrap(), &settings);
        self
    }

    pub fn traffic(mut self, workload: Value) -> Drawn {
        merge(&mut self.0["workload"], &workload);
        self
    }

    pub fn at(mut self, pointer: &str, fields: Value) -> Drawn {
        merge(self.0.pointer_mut(pointer).unwrap(), &fields);
        self
    }

    pub fn lasting(self, duration_ms: u32) -> Drawn {
        self.at("", json!({"duration_ms": duration_ms}))
    }

    pub fn fault(mut self, at_ms: u32, for_ms: u32, fault: Value) -> Drawn {
        self.0["faults"].as_array_mut().unwrap().push(json!({"at_ms": at_ms, "for_ms": for_ms, "do": fault}));
        self
    }

    pub fn run(&self) -> ClusterReport {
        RunReport::of(&run(scenario(&self.0)), None, None).clusters.remove(0)
    }
}

pub fn kill(part: &str) -> Value {
    json!({"kill": {"nodes": {"parts": [part]}}})
}

fn errors(part: &str, share: f64) -> Value {
    json!({"errors": {"nodes": {"parts": [part]}, "share": share}})
}

pub fn unanswered(report: &ClusterReport) -> u64 {
    report.operations.invoked - report.operations.ok - report.operations.under_way
}

pub fn handled(report: &ClusterReport, part: &str) -> u64 {
    report.parts[part].handled
}

const PLAIN: [(&str, &str); 12] = [
    // As many parts of the counting service's kinds as that has.
    (
        "people>app app>db db>log workers>log workers>files workers2>log workers2>files2",
        "ask ask capture read write read write",
    ),
    (
        "people>cdn cdn>files people>balancer balancer>app app>db app>cache app>files app>queue workers>queue workers>files",
        "ask ask ask ask ask cache own_data notify read derive",
    ),
    (
        "people>app app>db db>log workers>log workers>search workers2>log workers2>mail app>search",
        "ask ask capture read notify read notify search",
    ),
    (
        "people>app app>db app>cache app>queue workers>queue workers>cache",
        "ask ask cache notify read invalidate",
    ),
    ("people>app app>queue workers>queue workers>db app>db", "ask instead read write ask"),
    ("people>app app>ring app>log workers>log workers>mail", "ask ask notify read notify"),
    ("people>app app>db app>mail app>search", "ask ask notify index"),
    ("people>app app>cache", "ask store"),
    ("people>app app>db app>app2", "ask ask consult"),
    (
        "people>app app>db app>queue workers>queue workers>queue2 workers2>queue2 workers2>files",
        "ask ask notify read notify read write",
    ),
    ("people>app app>db app>cache db>cache", "ask ask cache invalidate"),
    ("people>app app>db db>db2", "ask ask replicate"),
];

#[test]
fn plain_wires_take_their_usual_meaning_and_every_part_gets_work() {
    for (wires, meanings) in PLAIN {
        let design = Design::of(&scenario(&drawn(wires)).clusters[0]);
        let found: Vec<&str> = design.wires.iter().map(|wire| wire.meaning.name()).collect();
        assert_eq!(found.join(" "), meanings, "{wires}");
        let report = draw(wires).lasting(4_000).run();
        assert_eq!((unanswered(&report), report.lost_acknowledged_writes), (0, 0), "{wires}");
        assert!(report.parts.values().all(|part| part.handled > 20), "{wires}: {:?}", report.parts);
        assert!(report.copies.iter().all(|copies| copies.missing + copies.effects_twice == 0), "{wires}");
    }
}

#[test]
fn services_with_stores_of_their_own_divide_the_rows() {
    let report = draw("people>balancer balancer>app balancer>app2 app>db app2>db2")
        .traffic(json!({"zipf_theta": 0}))
        .run();
    let (one, other) = (handled(&report, "db"), handled(&report, "db2"));
    assert!(one.abs_diff(other) * 5 < one + other, "{one} and {other}");
    assert_eq!((report.stale_reads, report.unchecked_operations, unanswered(&report)), (0, 0, 0));
}

#[test]
fn a_service_that_only_searches_gets_searches_and_no_write() {
    let shop = "people>balancer balancer>app balancer>app2 app>db db>search app2>search";
    for wires in [shop.to_string(), format!("{shop} balancer>app3 app3>db2")] {
        let report = draw(&wires).traffic(json!({"reads": 1})).run();
        assert!(
            handled(&report, "app2") > 200 && handled(&report, "db") > 100,
            "{wires}: {:?}",
            report.parts
        );
        assert_eq!(report.unchecked_operations, handled(&report, "search"), "{wires}");
        let report = draw(&wires).traffic(json!({"reads": 0})).run();
        assert_eq!((report.unchecked_operations, unanswered(&report)), (0, 0), "{wires}");
    }
}

#[test]
fn a_feed_service_gets_the_kind_of_data_that_its_wire_names() {
    let mut feed = drawn(
        "people>balancer balancer>app balancer>app2 app>db app>queue workers>queue workers>cache app2>cache",
    );
    feed["workload"]["data"] = json!({"posts": {}, "feeds": {}});
    feed["workload"]["requests"] =
        json!({"post": {"steps": ["write posts"]}, "scroll": {"share": 4, "steps": ["read feeds"]}});
    let wires = &mut feed["clusters"][0]["design"]["wires"];
    wires[6] = json!({"from": "workers", "to": "cache", "fan_out": 5, "into": "feeds"});
    wires[7] = json!({"from": "app2", "to": "cache", "data": ["feeds"]});
    let report = Drawn(feed).run();
    let (posts, scrolls) = (handled(&report, "app"), handled(&report, "app2"));
    assert!((150..250).contains(&posts) && (700..900).contains(&scrolls), "{:?}", report.parts);
    assert!(handled(&report, "cache").abs_diff(scrolls + 5 * posts) < 20, "{:?}", report.parts);
    assert_eq!(unanswered(&report), 0);
}

#[test]
fn a_queue_takes_no_writes_of_rows_that_its_service_is_never_asked_for() {
    let posting = "people>balancer balancer>app balancer>app2 app>db app>queue workers>queue workers>db";
    let report = draw(&format!("{posting} workers>cache app2>cache")).run();
    assert!(report.parts.keys().all(|key| handled(&report, key) > 100), "{:?}", report.parts);
    assert_eq!(unanswered(&report), 0);
}

// The CDN.

/// The hit rate of an LRU cache by Che, Tung and Wang (2002), for reads whose keys follow Zipf's law.
fn che(keys: u32, theta: f64, entries: f64) -> f64 {
    let weights: Vec<f64> = (1..=keys).map(|rank| libm::pow(f64::from(rank), -theta)).collect();
    let all: f64 = weights.iter().sum();
    let cached = |weight: f64, time: f64| 1.0 - libm::exp(-weight / all * time);
    let (mut low, mut high) = (0.0, 1e7);
    for _ in 0..50 {
        let time = (low + high) / 2.0;
        let is_over = weights.iter().map(|weight| cached(*weight, time)).sum::<f64>() > entries;
        (low, high) = if is_over { (low, time) } else { (time, high) };
    }
    weights.iter().map(|weight| weight / all * cached(*weight, low)).sum()
}

#[test]
fn an_edge_hits_as_often_as_ches_approximation_says() {
    for (theta, entries) in [(0.6, 50), (0.6, 300), (0.9, 100)] {
        let traffic = json!({"rate_per_s": 1_000, "reads": 1, "keys": 1_000, "zipf_theta": theta});
        let design = draw("people>cdn cdn>app app>db").set("cdn", json!({"nodes": 1, "entries": entries}));
        let (found, expected) = (
            design.traffic(traffic).lasting(20_000).run().cdn_hit_share.unwrap(),
            che(1_000, theta, f64::from(entries)),
        );
        assert!((found - expected).abs() < 0.02, "{theta}, {entries}: {found} against {expected}");
    }
}

#[test]
fn an_edge_serves_old_rows_until_their_time_is_up_or_they_are_purged() {
    let age = |cdn: Value| {
        draw("people>cdn cdn>app app>db")
            .set("cdn", cdn)
            .traffic(json!({"keys": 10, "reads": 0.9}))
            .run()
            .stale_age_ms_max
    };
    let (long, short, purged) = (age(json!({})), age(json!({"ttl_ms": 1_000})), age(json!({"purge": true})));
    assert!(
        long > 8_000.0 && (500.0..1_050.0).contains(&short) && purged < 50.0,
        "{long}, {short}, {purged}"
    );
}

#[test]
fn old_rows_carry_reads_over_an_origin_that_is_away() {
    let failed = |stale_ms: u32| {
        let design = draw("people>cdn cdn>app app>db")
            .set("cdn", json!({"nodes": 1, "ttl_ms": 500, "stale_ms": stale_ms}));
        unanswered(&design.traffic(json!({"keys": 5, "reads": 1})).fault(3_000, 3_000, kill("app")).run())
    };
    assert!(failed(0) > 200);
    assert_eq!(failed(60_000), 0);
}

#[test]
fn joined_requests_spare_a_slow_origin() {
    let fetched = |join: bool| {
        let design = draw("people>cdn cdn>files")
            .set("cdn", json!({"nodes": 1, "ttl_ms": 1_000, "join_requests": join}));
        handled(&design.traffic(json!({"keys": 1, "reads": 1, "rate_per_s": 1_000})).run(), "files")
    };
    assert!(fetched(true) <= 11 && fetched(false) > 50, "{} and {}", fetched(true), fetched(false));
}

// Queues, logs and providers.

const MAIL: &str = "people>app app>db app>queue workers>queue workers>mail";

#[test]
fn a_task_that_outlasts_its_visibility_is_done_twice_unless_the_provider_knows_its_key() {
    let slow = draw(MAIL)
        .traffic(json!({"rate_per_s": 10, "zipf_theta": 0}))
        .set("mail", json!({"latency": {"constant_ms": 300}}));
    let twice = |design: Drawn| design.run().copies.unwrap().effects_twice;
    assert_eq!(twice(slow.clone()), 0);
    let hasty = slow.set("queue", json!({"visibility_ms": 200}));
    assert!(twice(hasty.clone()) > 20);
    assert_eq!(twice(hasty.set("mail", json!({"idempotency_keys": true}))), 0);
}

#[test]
fn messages_that_fail_too_often_become_dead_letters_and_their_effects_never_happen() {
    let with = |deliveries: u32| {
        let design = draw(MAIL).set("queue", json!({"visibility_ms": 500, "deliveries_max": deliveries}));
        design
            .traffic(json!({"rate_per_s": 20, "zipf_theta": 0}))
            .fault(1_000, 4_000, errors("mail", 1.0))
            .run()
    };
    let (few, endless) = (with(2), with(0));
    assert!(few.dead_letters > Some(10));
    assert_eq!(Some(few.copies.as_ref().unwrap().missing), few.dead_letters);
    assert_eq!((endless.dead_letters, endless.copies.unwrap().missing, unanswered(&few)), (Some(0), 0, 0));
}

#[test]
fn workers_that_delete_first_lose_a_task_where_others_repeat_it() {
    let with = |delivery: &str| {
        let design = draw(MAIL)
            .set("workers", json!({"delivery": delivery}))
            .set("queue", json!({"visibility_ms": 1_000, "deliveries_max": 0}));
        let design = design.traffic(json!({"zipf_theta": 0})).fault(1_000, 1_000, errors("mail", 0.3)).fault(
            5_000,
            100,
            kill("workers"),
        );
        let copies = design.lasting(15_000).run().copies.unwrap();
        (copies.missing > 0, copies.effects_twice > 0)
    };
    assert_eq!((with("at_most_once"), with("at_least_once")), ((true, false), (false, true)));
}

#[test]
fn poison_blocks_a_log_unless_its_workers_set_it_aside() {
    let lag = |dead_letters: bool| {
        let design = draw("people>app app>db app>log workers>log workers>search")
            .set("workers", json!({"dead_letters": dead_letters}));
        design.fault(2_000, 1_000, json!({"poison": {"share": 0.5}})).run().parts["workers"]
            .events_waiting
            .unwrap()
    };
    assert!(lag(true) < 20 && lag(false) > 200);
}

#[test]
fn the_forecast_of_a_providers_fees_grows_with_the_load() {
    let report = draw("people>app app>db app>mail").set("mail", json!({"usd_per_call": 1})).run();
    let tenfold = &report.forecast.at[0];
    let (now, then) = (50.0 * 3_600.0, tenfold.usd_per_hour.compute / tenfold.factor);
    assert!((then / now - 1.0).abs() < 0.15, "{then} USD an hour");
}

#[test]
fn a_queue_in_memory_loses_confirmed_writes_in_a_crash() {
    let lost = |durable: bool| {
        let design = draw("people>app app>queue workers>queue workers>db app>db")
            .set("queue", json!({"durable": durable}))
            .lasting(20_000);
        design
            .fault(1_000, 3_000, kill("workers"))
            .fault(3_000, 100, kill("queue"))
            .run()
            .lost_acknowledged_writes
    };
    assert!(lost(false) > 50);
    assert_eq!(lost(true), 0);
}

#[test]
fn a_second_write_by_the_service_gets_lost_where_captured_changes_do_not() {
    let missing = |wire: &str| {
        let design = draw(&format!("people>app app>db {wire} workers>queue workers>search app>search"))
            .lasting(20_000);
        design.fault(2_000, 1_000, kill("queue")).run().copies.unwrap()
    };
    assert!(missing("app>queue").missing > 50);
    let captured = missing("db>queue");
    assert!(captured.missing == 0 && captured.waiting < 100, "{captured:?}");
}

#[test]
fn each_consumer_group_has_its_own_lag() {
    let design = draw("people>app app>db db>log workers>log workers>search workers2>log workers2>files");
    let report = design.fault(5_000, 20_000, kill("workers2")).run();
    let lag = |workers: &str| report.parts[workers].events_waiting.unwrap();
    assert!(lag("workers") < 20 && lag("workers2") > 200, "{:?}", report.parts);
}

#[test]
fn one_event_fans_out_to_many_rows() {
    let mut design = draw("people>app app>db app>queue workers>queue workers>ring:derive")
        .traffic(json!({"rate_per_s": 20}));
    design = design.at("/clusters/0/design/wires/4", json!({"fan_out": 25}));
    let report = design.run();
    let (events, rows) = (handled(&report, "workers"), handled(&report, "ring"));
    assert!(events > 50 && rows.abs_diff(25 * events) <= 50, "{events} and {rows}");
}

#[test]
fn searches_find_a_write_after_the_next_refresh() {
    let age = |refresh_ms: u32| {
        draw("people>app app>db app>search")
            .set("search", json!({"refresh_ms": refresh_ms}))
            .run()
            .copies
            .unwrap()
            .age_ms_max
            .unwrap()
    };
    assert!(
        (80.0..130.0).contains(&age(100)) && (1_900.0..2_030.0).contains(&age(2_000)),
        "{} and {}",
        age(100),
        age(2_000)
    );
}

#[test]
fn a_provider_refuses_calls_above_its_rate() {
    let report = draw("people>app app>db app>mail").set("mail", json!({"calls_per_s": 10})).run();
    let applied = report.copies.unwrap().each[0].state.applied;
    assert!((90..=111).contains(&applied), "{applied}");
}

// A cache as a store.

#[test]
fn a_restart_loses_what_a_cache_has_not_written_down() {
    let lost = |cache: Value| {
        draw("people>app app>cache")
            .set("cache", cache)
            .fault(5_500, 100, json!({"crash": {"nodes": {"nodes": ["cache-cache-1"]}}}))
            .run()
            .lost_acknowledged_writes
    };
    let (none, each_second) =
        (lost(json!({"nodes": 1})), lost(json!({"nodes": 1, "persistence": {"every_ms": 1_000}})));
    assert!(none > 200 && (1..70).contains(&each_second), "{none} and {each_second}");
    assert_eq!(lost(json!({"nodes": 1, "persistence": "every_write"})), 0);
}

// Services.

#[test]
fn a_limit_that_each_node_counts_lets_a_multiple_through() {
    let excess = |wires: &str, shared: bool| {
        let limit = json!({"nodes": 3, "rate_limit": {"requests": 10, "algorithm": "sliding_window", "shared": shared}});
        draw(wires)
            .set("app", limit)
            .traffic(json!({"clients": 2, "rate_per_s": 200}))
            .run()
            .rate_limit_excess
            .unwrap()
    };
    let (own, shared) = (
        excess("people>balancer balancer>app app>db", false),
        excess("people>balancer balancer>app app>db app>cache:count", true),
    );
    assert!(own == 2.0 && shared <= 0.2, "{own} and {shared}");
}

#[test]
fn a_shared_rate_limit_waits_for_a_frozen_cache_until_the_cache_time_out() {
    for timeout_ms in [20.0, 300.0] {
        let service =
            json!({"cache_timeout_ms": timeout_ms, "rate_limit": {"requests": 1_000, "shared": true}});
        let report = draw("people>app app>db app>cache:count")
            .set("app", service)
            .lasting(4_000)
            .fault(1_000, 2_000, json!({"pause": {"nodes": {"parts": ["cache"]}}}))
            .run();
        assert_eq!(unanswered(&report), 0, "requests pass uncounted after {timeout_ms} ms");
        let p99_ms = serde_json::to_value(report.latency_ms).unwrap()["read"]["p99"].as_f64().unwrap();
        assert!((timeout_ms..timeout_ms + 20.0).contains(&p99_ms), "{p99_ms} ms, not {timeout_ms} ms");
    }
}

#[test]
fn requests_that_fail_at_a_consulted_service_earn_retries() {
    let retries = json!({"max": 1, "attempt_timeout_ms": 100, "budget": 0.5});
    let report = draw("people>app app>db app>app2:consult")
        .set("app", json!({"retries": retries}))
        .traffic(json!({"reads": 1}))
        .lasting(4_000)
        .fault(0, 4_000, json!({"delay": {"from": {"parts": ["app2"]}, "extra": {"constant_ms": 600}}}))
        .run();
    let calls_per_request = handled(&report, "app2") as f64 / handled(&report, "app") as f64;
    assert!((1.3..1.6).contains(&calls_per_request), "{calls_per_request} calls for each request");
}

#[test]
fn calls_at_once_take_as_long_as_the_slowest() {
    let slow = json!({"latency": {"constant_ms": 100}});
    let design = draw("people>app app>db app>mail app>mail2")
        .set("mail", slow.clone())
        .set("mail2", slow)
        .traffic(json!({"reads": 0, "rate_per_s": 20}));
    let median = |at_once: bool| {
        serde_json::to_value(design.clone().set("app", json!({"calls_at_once": at_once})).run().latency_ms)
            .unwrap()["write"]["p50"]
            .as_f64()
            .unwrap()
    };
    assert!((200.0..230.0).contains(&median(false)) && (100.0..130.0).contains(&median(true)));
}

#[test]
fn autoscaling_follows_the_load_after_its_time_to_boot() {
    let processes = |rate_per_s: u32| {
        let scaling = json!({"nodes": 1, "autoscaling": {"target_per_s": 100, "boot_ms": 2_000}});
        draw("people>balancer balancer>app app>db")
            .set("app", scaling)
            .traffic(json!({"rate_per_s": rate_per_s}))
            .run()
            .parts["app"]
            .processes
            .unwrap()
    };
    assert_eq!((processes(50), processes(350)), (1, 4));
}

#[test]
fn a_service_answers_its_share_of_requests_with_errors() {
    let report = draw("people>app app>db").fault(0, 10_000, errors("app", 0.3)).run();
    assert!((250..350).contains(&unanswered(&report)), "{:?}", report.causes);
}

// Traffic and regions.

#[test]
fn groups_have_their_own_load_and_mix() {
    let groups = json!({"groups": {"readers": {"share": 3, "reads": 1}, "writers": {"reads": 0}}});
    let design = draw("people>app people2>app app>db app>mail")
        .set("people", json!({"group": "readers"}))
        .set("people2", json!({"group": "writers"}));
    let report = design.traffic(groups).run();
    let (readers, writers) = (handled(&report, "people"), handled(&report, "people2"));
    assert!((680..820).contains(&readers) && (200..300).contains(&writers), "{readers} and {writers}");
    assert!(handled(&report, "mail").abs_diff(writers) <= 2);
}

#[test]
fn traffic_ramps_up_and_follows_a_day() {
    let sent = |shape: Value| {
        draw("people>db").traffic(json!({"rate_per_s": 400})).traffic(shape).run().operations.invoked
    };
    assert!((1_850..2_150).contains(&sent(json!({"ramp": {"from": 0, "over_ms": 10_000}}))));
    assert!((2_250..2_550).contains(&sent(json!({"day": {"night": 0.2, "length_ms": 10_000}}))));
}

fn two_regions(wires: &str) -> Drawn {
    let regions = json!({"regions": [{"name": "east", "parts": ["app", "db"]}, {"name": "west", "parts": ["app2", "db2"]}]});
    draw(&format!("people>app people>app2 app>db app2>db2 {wires}")).at("/clusters/0/design", regions)
}

#[test]
fn two_regions_that_both_take_writes_have_conflicts_only_where_rows_meet() {
    let conflicts =
        |traffic: Value| two_regions("db>db2 db2>db").traffic(traffic).run().copies.unwrap().conflicts;
    assert!(conflicts(json!({"keys": 5})) > 50);
    assert!(conflicts(json!({"keys": 100_000, "zipf_theta": 0})) < 3);
}

#[test]
fn users_of_a_lost_region_fail_over_after_their_delay() {
    let failed = |failover_ms: u32| {
        let lost = json!({"crash": {"nodes": {"regions": ["west"]}}});
        unanswered(
            &two_regions("db>db2 db2>db")
                .set("people", json!({"failover_ms": failover_ms}))
                .lasting(20_000)
                .fault(2_000, 30_000, lost)
                .run(),
        )
    };
    let (soon, late) = (failed(1_000), failed(8_000));
    assert!(soon < 200 && (300..420).contains(&(late - soon)), "{soon} and {late}");
}

#[test]
fn a_copy_in_another_region_agrees_again_after_a_cut() {
    let regions =
        json!({"regions": [{"name": "east", "parts": ["app", "db"]}, {"name": "west", "parts": ["db2"]}]});
    let cut = json!({"partition": {"groups": [{"parts": ["db2"]}, {"all": true}]}});
    for seed in 1..=3 {
        let design = draw("people>app app>db db>db2")
            .at("/clusters/0/design", regions.clone())
            .traffic(json!({"reads": 0.8, "keys": 300, "zipf_theta": 0}));
        let report =
            design.at("", json!({"seed": seed})).lasting(25_000).fault(2_000, 8_000, cut.clone()).run();
        assert_eq!(
            (report.diverged_rows.unwrap_or(0), report.copies.unwrap().missing),
            (0, 0),
            "seed {seed}"
        );
    }
}

#[test]
fn a_region_is_not_owed_the_writes_that_it_took_itself() {
    let report = two_regions("db>db2 db2>db")
        .lasting(20_000)
        .fault(2_000, 30_000, json!({"crash": {"nodes": {"regions": ["east"]}}}))
        .run();
    let waiting: Vec<u64> = report.copies.unwrap().each.iter().map(|copy| copy.state.waiting).collect();
    assert!(waiting[0] > 400 && waiting[1] < 20, "{waiting:?}");
}

#[test]
fn writes_go_past_a_store_that_only_repeats_another_one() {
    let report = draw("people>app people>app2 app>db app2>db2 db>db2").run();
    let copies = report.copies.as_ref().unwrap();
    assert!(
        copies.missing == 0 && copies.each[0].state.applied > 450 && handled(&report, "app2") > 100,
        "{copies:?}"
    );
}

#[test]
fn a_write_that_was_neither_stored_nor_confirmed_is_owed_to_nobody() {
    let report =
        draw("people>app app>queue workers>queue workers>mail").fault(2_000, 500, kill("queue")).run();
    assert!(unanswered(&report) > 20);
    assert_eq!(report.copies.unwrap().missing, 0);
}

#[test]
fn users_get_their_shares_of_the_load_although_clients_are_whole() {
    let report = draw("people>app people2>app people3>app app>db")
        .set("people2", json!({"share": 10}))
        .set("people3", json!({"share": 100}))
        .traffic(json!({"rate_per_s": 1_110}))
        .lasting(10_000)
        .run();
    for (users, wanted) in [("people", 100), ("people2", 1_000), ("people3", 10_000)] {
        assert!(handled(&report, users).abs_diff(wanted) * 4 < wanted, "{users}: {:?}", report.parts);
    }
}
