//! On the command line: files that people bring.

use crate::command_line::{Scratch, error, faultline, out};
use faultline_file_kind::{Kind, recognise};
use faultline_report::csv::line;
use faultline_scenario::parse;
use faultline_workload::recorded;
use serde_json::json;

/// Operations one after the other, each as `function asked => type answered`.
fn history(operations: &[&str]) -> String {
    let events = |operation: &&str| {
        let (asked, ended) = operation.split_once(" => ").expect("an end");
        let (function, value) = asked.split_once(' ').expect("a value");
        let (kind, answer) = ended.split_once(' ').unwrap_or((ended, value));
        let event = |kind, value| format!("{{:process 0, :type :{kind}, :f :{function}, :value {value}}}\n");
        event("invoke", value) + &event(kind, answer)
    };
    operations.iter().map(events).collect()
}

#[test]
fn histories_get_their_verdict_and_what_it_hangs_on() {
    let failed = history(&["write 1 => ok", "cas [1 2] => fail", "read nil => ok 1"]);
    let from_zero = history(&["read nil => ok 0", "cas [0 1] => ok"]);
    let same = |written: &str, read: &str| {
        history(&[&format!("write {written} => ok"), &format!("read nil => ok {read}")])
    };
    let huge = "9".repeat(25);
    let in_json = r#"[{"process": 0, "type": "invoke", "f": "read"}, {"process": 0, "type": "ok", "f": "read", "value": 4}]"#;
    let scratch = Scratch::new("histories");
    for (text, options, code, said) in [
        (failed.clone(), "cas-register", 0, "with --failed-cas-compared"),
        (failed, "cas-register --failed-cas-compared", 1, "without --failed-cas-compared"),
        (from_zero.clone(), "cas-register", 1, "it is linearizable (--initial 0)"),
        (from_zero.clone(), "cas-register --initial 0", 0, "hangs on the start value"),
        (from_zero, "cas-register --initial [", 2, "is no value"),
        (history(&["read nil => ok"]), "register --initial 0", 1, "without --initial"),
        (history(&["add 2 => ok", "read nil => ok -3"]), "counter --initial -5", 0, "2 operations"),
        (history(&["add 2 => ok", "read nil => ok #{1 2 3}"]), "set --initial [1,3]", 0, "start value"),
        (
            history(&["read [:a nil] => ok [:a 0]", "cas [:b 0 1] => ok"]),
            "cas-register --initial 0",
            0,
            "2 keys",
        ),
        (history(&["dec [:a nil] => ok", "read [:a nil] => ok [:a -1]"]), "counter", 0, ""),
        (
            history(&["write {:key 1 :value 2} => ok", "read {:key 3 :value nil} => ok"]),
            "register",
            0,
            "2 keys",
        ),
        (history(&["add 1 => ok"]), "set", 3, "nothing was observed"),
        (history(&["write 1 => fail", "read nil => info"]), "register", 3, "no operation succeeded"),
        (history(&["write 5 => fail", "read nil => ok 5"]), "register", 1, "had failed: client 0 write 5"),
        (history(&["txn [[:append 1 2]] => ok"]), "register", 2, "transactions, as Elle"),
        (same("12N", "12"), "register", 0, ""),
        (same("[1.5M ##Inf \\; \\u00e9]", "[1.5M ##Inf \\; \\u00e9]"), "register", 0, ""),
        (same(r#""caf\u00e9; \u0022""#, r#""café; \"""#), "register", 0, ""),
        (same(&format!("{huge}N"), &huge), "register", 0, ""),
        (same(&format!("{huge}1N"), &format!("{huge}2N")), "register", 1, ""),
        (format!("; mine\n#_ x [{} ; end\n #_{{:a 1}}] ; over", same("1", "1")), "register", 0, ""),
        ("0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n".to_string(), "register", 0, "No read succeeded"),
        ("10:15 INFO [main] jepsen.core: Test crashed!".to_string(), "register", 2, "without any operation"),
        (in_json.to_string(), "register", 1, "--initial 4"),
    ] {
        let file = scratch.file("history", text.as_bytes());
        let output = faultline(&[vec!["check", &file, "--model"], options.split(' ').collect()].concat());
        let all = out(&output) + &error(&output);
        assert!(output.status.code() == Some(code) && all.contains(said), "{options}: {text}\n{all}");
        assert_eq!(recognise(text.clone().into_bytes()).kind, Kind::History, "on the page: {text}");
    }
}

#[test]
fn logs_of_proxies_and_load_tests_say_the_same() {
    let k6 = |metric: &str| {
        format!(
            r#"{{"type":"Point","metric":"{metric}","data":{{"time":"2024-03-12T10:15:0@.5+02:00","value":1,"tags":{{"method":"VERB","url":"http://s.test/a?b"}}}}}}"#
        )
    };
    for (head, each, sizes) in [
        (
            "",
            r#"Mar 12 10:15:00 lb haproxy[77]: 192.0.2.1:3331 [12/Mar/2024:10:15:0@.655] in app/s1 10/0/30/69/109 200 57 - - ---- 1/1/1/1/0 0/0 "VERB /a?b HTTP/1.1""#,
            [57, 57],
        ),
        (
            "",
            r#"https 2024-03-12T22:23:0@.186641Z app/b/5 192.0.2.1:2817 - 0.1 0.1 0.1 200 200 900 57 "VERB https://s.test:443/a?b HTTP/1.1" "curl" - -"#,
            [57, 900],
        ),
        (
            "",
            r#"79a5 photos [12/Mar/2024:10:15:0@ +0000] 192.0.2.3 - 3E57 REST.VERB.OBJECT a "VERB /a?b HTTP/1.1" 200 - 57 900 7 - "-" "curl" -"#,
            [57, 900],
        ),
        (
            "",
            r#"{"time":"2024-03-12T10:15:09Z","StartUTC":"2024-03-12T10:15:0@.5Z","RequestMethod":"VERB","RequestPath":"/a?b","DownstreamContentSize":57}"#,
            [57, 57],
        ),
        (
            "#Fields: date time cs-method cs-uri-stem cs-uri-query sc-bytes",
            "2024-03-12 10:15:0@ VERB /a b 57",
            [57, 57],
        ),
        (
            "timeStamp,elapsed,label,threadName,bytes,URL",
            "171023850@123,9,VERB home,Users 1-1,57,http://s.test/a?b",
            [57, 57],
        ),
        (
            "metric_name,timestamp,metric_value,method,url",
            "http_reqs,171023850@,1,VERB,http://s.test/a?b\nhttp_req_duration,171023850@,9,VERB,http://s.test/a?b\nvus,171023850@,1,,",
            [0, 0],
        ),
        (
            r#"{"type":"Metric","metric":"http_reqs","data":{"type":"counter"}}"#,
            &format!("{}\n{}", k6("http_reqs"), k6("http_req_waiting")),
            [0, 0],
        ),
    ] {
        let at = |second, verb| each.replace('@', second).replace("VERB", verb);
        let text = format!("{head}\n{}\n{}\n", at("1", "GET"), at("3", "PUT"));
        for (parts, key) in [("host,path", "/a"), ("path,query", "/a?b")] {
            let read = recorded::parse_keyed(&text, 1.0, parts.parse().expect("parts"));
            let read = read.unwrap_or_else(|error| panic!("{text}{error}"));
            let found: Vec<_> =
                read.operations.iter().map(|one| (one.at_ns / 1_000_000, one.is_write, one.bytes)).collect();
            assert_eq!(found, [(0, false, sizes[0]), (2_000, true, sizes[1])], "{text}");
            assert_eq!((read.keys, read.skipped), (vec![key.to_string()], 0), "{text}");
        }
        assert_eq!(recognise(text.clone().into_bytes()).kind, Kind::Traffic, "on the page: {text}");
    }
}

fn small(name: &str) -> serde_json::Value {
    json!({"version": 1, "name": "mine", "title": "Köln", "duration_ms": 4_000, "zones": [name, "b", "c"], "workload": {"rate_per_s": 50},
        "clusters": [{"sharded_sql": {"name": name}}],
        "faults": [{"at_ms": 100, "for_ms": 900, "do": {"partition": {"groups": [{"zones": [name]}, {"zones": ["b", "c"]}]}}}]})
}

#[test]
fn a_lesson_is_mended_whatever_its_quotes_and_its_scenarios_encoding() {
    let scratch = Scratch::new("mended");
    let wide: Vec<u8> = format!("\u{feff}{}", small("a")).encode_utf16().flat_map(u16::to_le_bytes).collect();
    scratch.file("mine.json", &wide);
    let text = "+++\ntitle = \"T\"\nabout = \"A\"\nminutes = 2\n+++\n```figure\nid = \"run\"\nassumes = \"Little.\"\nscenario = \"mine\"\n```\n\nIt lasts [1](#run 'simulated_ms') ms.\n";
    let lesson = scratch.file("lesson.md", text.as_bytes());
    let output = faultline(&["lesson", "check", &lesson, "--mend"]);
    let mended = std::fs::read_to_string(&lesson).expect("it is there");
    assert!(mended.contains("[4,000]"), "{mended}{}{}", out(&output), error(&output));
    scratch.file("mine.json", b"{\"title\": \"K\xf6ln\"}");
    let said = out(&faultline(&["lesson", "check", &lesson]));
    assert!(said.contains("Windows-1252"), "{said}");
}

#[test]
fn names_of_strangers_stay_text_in_every_saved_file() {
    assert_eq!(
        line(&["-1.5", "-A1", " @x", "a;=1", "a,\n\"b\""].map(String::from)),
        "-1.5,'-A1,' @x,a;'=1,\"a, \"\"b\"\"\"\n"
    );
    let scratch = Scratch::new("names");
    let name = "=SUM(1)<script>";
    let file = scratch.file("mine.json", small(name).to_string().as_bytes());
    let folder = scratch.path("saved");
    for arguments in [
        ["run", &file, "--report", &folder],
        ["sweep", &file, "--out", &format!("{folder}/sweep.csv")],
        ["ledger", &file, "--csv", &format!("{folder}/ledger.csv")],
    ] {
        let output = faultline(&arguments);
        assert!(output.status.success(), "{arguments:?}: {}", error(&output));
    }
    let mut tables = 0;
    for path in std::fs::read_dir(folder).expect("it is there").map(|entry| entry.expect("a file").path()) {
        let text = std::fs::read_to_string(&path).expect("text");
        match path.extension().and_then(|ending| ending.to_str()) {
            Some("csv") => {
                tables += u32::from(text.contains(name) || text.starts_with("acknowledged,"));
                assert!(
                    text.split([',', '\n', '"']).all(|cell| !cell.starts_with('=')),
                    "a formula in {path:?}"
                );
            }
            Some("json") => {}
            _ => assert!(!text.contains(name), "markup in {path:?}"),
        }
    }
    assert_eq!(tables, 3, "the ledger, and tables with the name");
}

#[test]
#[cfg(target_os = "linux")]
fn memory_grows_with_the_rows_that_are_held() {
    let mut large = json!({"version": 1, "name": "large", "title": "Large", "duration_ms": 1_000,
        "workload": {"rate_per_s": 10_000, "reads": 0, "keys": 1_000_000, "zipf_theta": 0},
        "clusters": [{"gossip_ring": {"nodes": 100}}, {"sharded_sql": {"hash_shards": 32, "replicas": 2}}]});
    let scratch = Scratch::new("memory");
    let file = scratch.file("large.json", large.to_string().as_bytes());
    let bounded =
        ["-c", "ulimit -v 800000 && exec \"$0\" run \"$1\"", env!("CARGO_BIN_EXE_faultline"), &file];
    let output = std::process::Command::new("sh").args(bounded).output().expect("there is a shell");
    assert!(output.status.success(), "in 800 MB: {}", error(&output));
    large["duration_ms"] = json!(600_000);
    large["clusters"] = ["a", "b", "c", "d"]
        .map(|name| json!({"sharded_sql": {"name": name, "replicas": 5, "shard_proxies": 3}}))
        .into();
    let message = parse(&large.to_string()).expect_err("too many rows").to_string();
    assert!(message.contains("36000000 rows"), "{message}");
}
