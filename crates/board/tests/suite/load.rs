//! Checks the parsing of load phrases, such as `5,000 reads and 200 writes a second`.

use faultline_board::load::{load_as_typed, type_load};
use serde_json::{Value, json};

fn typed(words: &str) -> Result<Value, String> {
    let mut scenario = json!({"workload": {"rate_per_s": 200, "reads": 0.5}});
    type_load(&mut scenario, words).map(|()| scenario)
}

#[test]
fn reads_and_writes_become_a_rate_and_a_share() {
    for (words, rate, reads) in [
        ("5,000 reads and 200 writes a second", 5_200.0, 5_000.0 / 5_200.0),
        ("5.000 Reads, 200 Writes", 5_200.0, 5_000.0 / 5_200.0),
        ("3k reads/s + 1k writes/s", 4_000.0, 0.75),
        ("1 500 requests per second.", 1_500.0, 0.5),
        ("~250 rps", 250.0, 0.5),
        ("300", 300.0, 0.5),
        ("8.64 million writes a day", 100.0, 0.0),
        ("5400 reads and 600 writes a minute", 100.0, 0.9),
        ("90 reads a second and 600 writes a minute", 100.0, 0.9),
        ("0.5 reads and 1.5 writes a second", 2.0, 0.25),
    ] {
        let workload = &typed(words).unwrap_or_else(|why| panic!("{words}: {why}"))["workload"];
        assert!((workload["rate_per_s"].as_f64().unwrap() - rate).abs() < 1e-6, "{words}: {workload}");
        assert!((workload["reads"].as_f64().unwrap() - reads).abs() < 1e-6, "{words}: {workload}");
    }
}

#[test]
fn what_is_shown_is_read_back_as_it_was() {
    let words = "5,000 reads and 200 writes a second";
    assert_eq!(load_as_typed(&typed(words).unwrap()), words);
}

#[test]
fn what_cannot_be_read_is_named_with_an_example() {
    for (words, why) in [
        ("", "no number above zero"),
        ("0 reads", "no number above zero"),
        ("many reads", "“many” is not a number"),
        ("5 likes a second", "“5 likes” is not a number"),
        ("-5 reads", "“-5” is not a number"),
        ("5 reads and 9 requests", "either reads and writes"),
        (&"9".repeat(300), "at most 200 characters"),
    ] {
        let said = typed(words).unwrap_err();
        assert!(said.contains(why) && said.contains("Write it like this"), "{words}: {said}");
    }
    let mut of_steps = json!({"workload": {"rate_per_s": 200, "requests": {}}});
    assert!(type_load(&mut of_steps, "5 reads").unwrap_err().contains("what each request does"));
}

#[test]
fn the_share_of_reads_is_said_in_percent_or_as_a_ratio() {
    for (typed, expected) in [
        ("5k rps, 99% reads", "4,950 reads and 50 writes a second"),
        ("1,000 requests a second, 25 % writes", "750 reads and 250 writes a second"),
        ("200 writes a second, 10:1 read to write", "2,000 reads and 200 writes a second"),
        ("900 reads a second; 1:3 writes to reads", "900 reads and 300 writes a second"),
    ] {
        let mut scenario = json!({"workload": {}});
        type_load(&mut scenario, typed).unwrap();
        assert_eq!(load_as_typed(&scenario), expected, "{typed}");
    }
    for typed in ["5k rps, 120 % reads", "5k rps, 0:0", "5 reads and 5 writes, 90 % reads"] {
        assert!(type_load(&mut json!({"workload": {}}), typed).is_err(), "{typed}");
    }
}
