//! Tests of recorded traffic: which lines become operations, their times, and how other lines are reported.

use faultline_workload::recorded::{
    EXCERPT_CHARS_MAX, Format, LINE_BYTES_MAX, OPERATIONS_MAX, RecordedOperation, Recording, RecordingError,
    SKIPPED_SHOWN_MAX, parse,
};
use proptest::prelude::*;

const MS: u64 = 1_000_000;

fn read(text: &str) -> Recording {
    parse(text, 1.0).unwrap_or_else(|error| panic!("{error}"))
}

/// Returns each recorded operation as (time in ms, is write, key, size).
fn rows(recording: &Recording) -> Vec<(u64, bool, &str, u32)> {
    let row = |operation: &RecordedOperation| {
        (
            operation.at_ns / MS,
            operation.is_write,
            recording.keys[operation.key as usize].as_str(),
            operation.bytes,
        )
    };
    recording.operations.iter().map(row).collect()
}

fn reasons(recording: &Recording) -> Vec<(u64, &str)> {
    recording.first_skipped.iter().map(|line| (line.line, line.reason.as_str())).collect()
}

fn log_line(clock: &str, request: &str) -> String {
    format!("203.0.113.7 - - [10/Oct/2000:{clock} -0700] \"{request}\" 200 2326\n")
}

// ---- CSV ----

#[test]
fn csv_is_read_with_or_without_its_header() {
    let lines = "100,get,alpha,10\n150,PUT,beta,20\n250,Read,alpha,30\n";
    for text in [lines.to_string(), format!("time_ms, operation, key, bytes\n{lines}")] {
        let recording = read(&text);
        assert_eq!(recording.format, Format::Csv);
        assert_eq!(
            rows(&recording),
            [(0, false, "alpha", 10), (50, true, "beta", 20), (150, false, "alpha", 30)]
        );
        assert_eq!(recording.keys, ["alpha", "beta"]);
        assert_eq!((recording.taken, recording.skipped), (3, 0));
    }
}

#[test]
fn a_header_may_order_the_columns_and_add_others() {
    let recording = read("Key,host,Bytes,Operation,Time_MS\r\nalpha,h1,7,get,5\r\nbeta,h2,,set,6\r\n");
    assert_eq!(rows(&recording), [(0, false, "alpha", 7), (1, true, "beta", 0)]);
}

#[test]
fn csv_may_have_quotes_blanks_windows_line_ends_and_a_byte_order_mark() {
    let text = "time_ms , \"operation\" ,key,bytes\r\n 0 , \"get\" , \"a, b\" , 1 \r\n\r\n\
                1.5,\"set\",\"say \"\"hi\"\"\",\"2\"\r\n2,get, plain key ,3,\r\n";
    let recording = read(text);
    assert_eq!(recording.first_skipped, []);
    assert_eq!(
        rows(&recording),
        [(0, false, "a, b", 1), (1, true, "say \"hi\"", 2), (2, false, "plain key", 3)]
    );
    assert_eq!(recording.operations[1].at_ns, 1_500_000);
}

#[test]
fn a_size_may_be_missing_and_the_last_line_may_lack_its_end() {
    let recording = read("0,get,a\n1,get,b,\n2,get,c,-\n3,get,d,9");
    assert_eq!(rows(&recording).iter().map(|row| row.3).collect::<Vec<_>>(), [0, 0, 0, 9]);
}

#[test]
fn every_usual_word_for_reading_and_writing_is_known() {
    for (word, writes) in [
        ("get", false),
        ("READ", false),
        ("Select", false),
        ("HEAD", false),
        ("put", true),
        ("SET", true),
        ("Update", true),
        ("write", true),
        ("delete", true),
        ("insert", true),
        ("POST", true),
        ("incr", true),
    ] {
        assert_eq!(rows(&read(&format!("0,{word},k,1")))[0].1, writes, "{word}");
    }
}

#[test]
fn a_csv_line_that_cannot_be_read_says_why_and_the_rest_still_counts() {
    let text = "time_ms,operation,key,bytes\n\
                0,get,a,1\n\
                oops\n\
                soon,get,a,1\n\
                2,fly,a,1\n\
                3,get,,1\n\
                4,get,a,big\n\
                5,get,a,-3\n\
                inf,get,a,1\n\
                NaN,get,a,1\n\
                6,get,\"a,1\n\
                7,get,b,5000000000\n\
                8,put,b,2\n";
    let recording = read(text);
    assert_eq!(rows(&recording), [(0, false, "a", 1), (8, true, "b", 2)]);
    assert_eq!((recording.taken, recording.skipped), (2, 10));
    let reasons = reasons(&recording);
    let expected = [
        (3, "has 1 of the fields"),
        (4, "the time is \"soon\""),
        (5, "the operation is \"fly\""),
        (6, "the key is empty"),
        (7, "the size is \"big\""),
        (8, "the size is \"-3\""),
        (9, "the time is \"inf\""),
        (10, "the time is \"NaN\""),
        (11, "a quote is not closed"),
        (12, "the size is \"5000000000\""),
    ];
    for ((line, reason), (expected_line, part)) in reasons.iter().zip(expected) {
        assert_eq!(*line, expected_line);
        assert!(reason.contains(part), "{reason}");
    }
    assert_eq!(reasons.len(), expected.len());
}

#[test]
fn a_comma_too_many_is_told_with_the_remedy() {
    let recording = read("0,get,a,1\n1,get,a,b,2\n");
    assert!(recording.first_skipped[0].reason.contains("has 5 fields"), "{:?}", recording.first_skipped);
    assert!(recording.first_skipped[0].reason.contains("must be quoted"));
}

// ---- access logs ----

#[test]
fn common_and_combined_logs_are_read() {
    let text = "127.0.0.1 - frank [10/Oct/2000:13:55:36 -0700] \"GET /apache_pb.gif HTTP/1.0\" 200 2326\n\
                127.0.0.1 - frank [10/Oct/2000:13:55:38 -0700] \"POST /watch?v=42&t=9 HTTP/1.1\" 201 - \"http://example.org/\" \"Mozilla/4.08 [en] (Win98; I ;Nav)\"\n\
                ::1 - - [10/Oct/2000:13:55:39 -0700] \"HEAD /apache_pb.gif HTTP/2.0\" 304 0\n";
    let recording = read(text);
    assert_eq!(recording.format, Format::AccessLog);
    assert_eq!(
        rows(&recording),
        [(0, false, "/apache_pb.gif", 2326), (2000, true, "/watch", 0), (3000, false, "/apache_pb.gif", 0)]
    );
    assert_eq!(recording.skipped, 0);
}

#[test]
fn odd_hosts_users_and_requests_are_read() {
    for (line, key, writes) in [
        ("2001:db8::1 - - [01/Jan/2024:00:00:00 +0000] \"GET / HTTP/1.1\" 200 5", "/", false),
        ("fe80::1%eth0 ident John Smith [01/Jan/2024:00:00:00 +0000] \"GET /a HTTP/1.1\" 200 5", "/a", false),
        ("h - o[dd] [01/Jan/2024:00:00:00 +0000] \"GET /b HTTP/1.1\" 200 5", "/b", false),
        (
            "example.org:443 h - - [01/Jan/2024:00:00:00 +0000] \"DELETE /c HTTP/1.1\" 204 0 \"-\" \"-\"",
            "/c",
            true,
        ),
        (
            "h - - [01/Jan/2024:00:00:00 +0000] \"GET /say/\\\"hi\\\" HTTP/1.1\" 200 5",
            "/say/\\\"hi\\\"",
            false,
        ),
        (
            "h - - [01/Jan/2024:00:00:00 +0000] \"GET /with blanks in it HTTP/1.1\" 200 5",
            "/with blanks in it",
            false,
        ),
        ("h - - [01/Jan/2024:00:00:00 +0000] \"GET /old\" 200 5", "/old", false),
        ("h - - [01/Jan/2024:00:00:00 +0000] \"get /lower?x=? HTTP/1.1\" 200 5", "/lower", false),
        (
            "h - - [01/Jan/2024:00:00:00 +0000] \"GET http://example.org/abs?q#f HTTP/1.1\" 200 5",
            "/abs",
            false,
        ),
        ("h - - [01/Jan/2024:00:00:00 +0000] \"GET http://example.org HTTP/1.1\" 200 5", "/", false),
        ("h - - [01/Jan/2024:00:00:00 +0000] \"OPTIONS * HTTP/1.1\" 200 5", "*", false),
        ("h - - [01/Jan/2024:00:00:00 +0000] \"PROPFIND /dav/ HTTP/1.1\" 207 5", "/dav/", true),
        ("h - - [1/Jan/2024:00:00:60] \"GET /leap HTTP/1.1\" - -", "/leap", false),
    ] {
        let recording = read(line);
        assert_eq!((recording.keys[0].as_str(), recording.operations[0].is_write), (key, writes), "{line}");
    }
}

#[test]
fn garbage_in_a_log_is_skipped_with_its_reason() {
    let good = log_line("13:55:36", "GET /a HTTP/1.0");
    let bad = [
        (log_line("13:55:37", "-"), "the request is \"-\""),
        (log_line("13:55:37", "\\x16\\x03\\x01\\x02"), "the request is"),
        (log_line("13:55:37", "\\x16\\x03 \\x01 HTTP/1.0"), "the request is"),
        (log_line("13:55:37", "hello there"), "the request is \"hello there\""),
        (log_line("13:55:37", ""), "the request is \"\""),
        (log_line("25:55:37", "GET / HTTP/1.0"), "the time is"),
        ("h - - [31/Feb/2000:13:55:36 -0700] \"GET / HTTP/1.0\" 200 1\n".into(), "the time is"),
        ("h - - [10/Xyz/2000:13:55:36 -0700] \"GET / HTTP/1.0\" 200 1\n".into(), "the time is"),
        ("h - - [10/Oct/2000:13:55:36 -0700] \"GET / HTTP/1.0\" 20 1\n".into(), "the status is \"20\""),
        ("h - - [10/Oct/2000:13:55:36 -0700] \"GET / HTTP/1.0\" 200\n".into(), "has no size"),
    ];
    let text: String =
        std::iter::once(good.clone()).chain(bad.iter().map(|(line, _)| line.clone())).collect();
    let recording = read(&text);
    assert_eq!((recording.taken, recording.skipped), (1, bad.len() as u64));
    for (skipped, (line, part)) in recording.first_skipped.iter().zip(&bad) {
        assert!(skipped.reason.contains(part), "{line}: {}", skipped.reason);
    }
    let more = format!(
        "{good}{}{}{}",
        "h - - [10/Oct/2000:13:55:36 -0700] GET / 200 1\n",
        "h - - [10/Oct/2000:13:55:36 -0700] \"GET / HTTP/1.0 200 1\n",
        "[10/Oct/2000:13:55:36 -0700] \"GET / HTTP/1.0\" 200 1\nno time at all\n"
    );
    let recording = read(&more);
    let parts = ["no request in quotes", "is not closed", "no host", "no time in brackets"];
    for ((_, reason), part) in reasons(&recording).iter().zip(parts) {
        assert!(reason.contains(part), "{reason}");
    }
    assert_eq!(recording.skipped, 4);
}

#[test]
fn operations_of_one_second_are_spread_evenly_over_it_in_their_order() {
    let text: String = ["36", "36", "36", "36", "38", "38"]
        .iter()
        .enumerate()
        .map(|(place, second)| log_line(&format!("13:55:{second}"), &format!("GET /{place} HTTP/1.0")))
        .collect();
    let recording = read(&text);
    let times: Vec<u64> = rows(&recording).iter().map(|row| row.0).collect();
    assert_eq!(times, [0, 250, 500, 750, 2000, 2500]);
    assert_eq!(recording.keys, ["/0", "/1", "/2", "/3", "/4", "/5"]);
}

#[test]
fn time_zones_and_days_are_counted() {
    let at =
        |time: &str| format!("h - - [{time}] \"GET /{} HTTP/1.1\" 200 1\n", time.replace(['/', ' '], "."));
    // The same moment three times, then a second across new year, leap day and a change of zone.
    let text = [
        at("31/Dec/1999:23:59:59 +0000"),
        at("31/Dec/1999:15:59:59 -0800"),
        at("01/Jan/2000:05:29:59 +0530"),
        at("01/Jan/2000:00:00:00 +0000"),
    ]
    .concat();
    let times: Vec<u64> = rows(&read(&text)).iter().map(|row| row.0).collect();
    assert_eq!(times, [0, 333, 666, 1000]);
    let leap = [
        at("28/Feb/2024:23:59:59 +0000"),
        at("29/Feb/2024:00:00:00 +0000"),
        at("29/Feb/2024:23:59:59 +0000"),
        at("01/Mar/2024:00:00:00 +0000"),
    ]
    .concat();
    let times: Vec<u64> = rows(&read(&leap)).iter().map(|row| row.0).collect();
    assert_eq!(times, [0, 1000, 86_400_000, 86_401_000]);
    assert!(parse(&at("29/Feb/2023:00:00:00 +0000"), 1.0).is_err(), "no such day");
}

#[test]
fn fields_before_and_after_the_request_are_passed_over() {
    let time = "[01/Jan/2024:00:00:00 +0000]";
    for line in [
        format!("h - - {time} 18590 \"PUT /a HTTP/1.1\" 200 512 \"-\" \"agent\""),
        format!("h - - {time} \"198.51.100.7\" \"PUT /a HTTP/1.1\" 200 512"),
        format!("h - - {time} \"PUT /a HTTP/1.1\" 0.018 200 512 \"-\" \"agent\" 0.018"),
        format!("\"10.0.0.1, 10.0.0.2\" h - - {time} \"PUT /a HTTP/1.1\" 200 512"),
        format!("{time} 203.0.113.7 \"PUT /a HTTP/1.1\" 200 512"),
        "2024-01-01T00:00:00.250Z 203.0.113.7 \"PUT /a HTTP/1.1\" 200 512".to_string(),
    ] {
        assert_eq!(rows(&read(&line)), [(0, true, "/a", 512)], "{line}");
    }
}

#[test]
fn a_duration_that_looks_like_a_status_is_none() {
    // 200, 204 … µs before the status, as most lines have it.
    let line = |n: u32| {
        let duration = 200 + 4 * n;
        format!("h - - [01/Jan/2024:00:00:0{n} +0000] \"GET /a HTTP/1.1\" {duration} 200 7{n}\n")
    };
    let sizes: Vec<u32> =
        rows(&read(&(0..9).map(line).collect::<String>())).iter().map(|row| row.3).collect();
    assert_eq!(sizes, [70, 71, 72, 73, 74, 75, 76, 77, 78]);
}

#[test]
fn sites_of_one_log_have_keys_of_their_own_and_one_site_is_left_out() {
    let log = |line: fn(&str) -> String| {
        let lines: String = ["a.example", "b.example", "a.example"].map(line).join("\n");
        read(&lines)
    };
    let site_lines: [fn(&str) -> String; 6] = [
        |site| format!("{site}:443 ::1 - - [01/Jan/2024:00:00:00 +0000] \"GET /x HTTP/1.1\" 200 5"),
        |site| format!("{site} 203.0.113.7 - - [01/Jan/2024:00:00:00 +0000] \"GET /x HTTP/1.1\" 200 5"),
        |site| format!("h - - [01/Jan/2024:00:00:00 +0000] {site} \"GET /x HTTP/1.1\" 200 5"),
        |site| {
            format!("h - - [01/Jan/2024:00:00:00 +0000] \"GET /x HTTP/1.1\" 200 5 \"-\" \"agent\" \"{site}\"")
        },
        |site| format!("h - - [01/Jan/2024:00:00:00 +0000] \"GET http://{site}/x HTTP/1.1\" 200 5"),
        |site| {
            format!(
                r#"{{"ts": 1.7e9, "request": {{"host": "{site}", "method": "GET", "uri": "/x"}}, "size": 5}}"#
            )
        },
    ];
    for line in site_lines {
        let recording = log(line);
        assert_eq!(recording.keys, ["a.example/x", "b.example/x"], "{}", line("SITE"));
        assert!(recording.account.notes[0].contains("several sites"), "{:?}", recording.account.notes);
        let alone = read(&format!("{}\n{}", line("a.example"), line("a.example").replace("/x", "/y?z=1")));
        assert_eq!(alone.keys, ["/x", "/y"]);
        let notes = alone.account.notes.join("; ");
        assert!(notes.contains("of a.example, which is left out") && notes.contains("follows ?"), "{notes}");
    }
}

// ---- other formats ----

#[test]
fn what_servers_and_caches_write_is_read() {
    for (text, format, expected) in [
        (
            r#"{"level":"info","ts":1710238500.25,"request":{"method":"GET","host":"x.example","uri":"/a?b=1","headers":{"Accept":["*/*"]}},"duration":0.01,"size":512,"status":200}
{"level":"info","ts":1710238501.5,"request":{"method":"POST","host":"x.example","uri":"/a"},"duration":0.01,"size":7,"status":200}"#,
            Format::JsonLines,
            [(0, false, "/a", 512), (1250, true, "/a", 7)],
        ),
        (
            r#"{"time":"2024-03-12T10:15:00+00:00","request":"GET /a HTTP/1.1","body_bytes_sent":"512"}
{"time":"2024-03-12T10:15:01.5+00:00","request":"PUT /b HTTP/1.1","body_bytes_sent":"7"}"#,
            Format::JsonLines,
            [(0, false, "/a", 512), (1500, true, "/b", 7)],
        ),
        (
            "#Version: 1.0\n#Fields: date time x-edge-location sc-bytes c-ip cs-method cs(Host) cs-uri-stem\n\
             2024-03-12\t10:15:00\tFRA50\t512\t203.0.113.7\tGET\td.example\t/a\n\
             2024-03-12\t10:16:00\tFRA50\t7\t203.0.113.7\tPUT\td.example\t/b\n",
            Format::W3cLog,
            [(0, false, "/a", 512), (60_000, true, "/b", 7)],
        ),
        (
            "#Fields: date time cs-method cs-uri-stem cs-uri-query sc-status sc-bytes time-taken\n\
             2024-03-12 10:15:00 GET /a - 200 512 15\n#Date: 2024-03-12\n2024-03-12 10:15:09 DELETE /b - 200 7 15\n",
            Format::W3cLog,
            [(0, false, "/a", 512), (9_000, true, "/b", 7)],
        ),
        (
            "0,k1,17,512,4,get,0\n3,k2,17,7,5,set,90\n",
            Format::Csv,
            [(0, false, "k1", 512), (3_000, true, "k2", 7)],
        ),
        (
            "op_time,key,key_size,op,op_count,size,cache_hits,ttl\n0,k1,5,GET,1,512,1,0\n3,k2,5,SET,1,7,1,0\n",
            Format::Csv,
            [(0, false, "k1", 512), (3_000, true, "k2", 7)],
        ),
        (
            "timestamp,anonymized key,key size,value size,client id,operation,TTL\n0,k1,2,512,4,gets,0\n3,k2,2,7,4,cas,0\n",
            Format::Csv,
            [(0, false, "k1", 512), (3_000, true, "k2", 7)],
        ),
        (
            "128166372000000000,hm,1,Read,k1,512,1331\n128166372030000000,hm,1,Write,k2,7,1331\n",
            Format::Csv,
            [(0, false, "k1", 512), (3_000, true, "k2", 7)],
        ),
        (
            r#"{"EdgeStartTimestamp":1710238500000000000,"ClientRequestMethod":"GET","ClientRequestURI":"/a","EdgeResponseBytes":512}
{"EdgeStartTimestamp":1710238505000000000,"ClientRequestMethod":"PUT","ClientRequestURI":"/b","EdgeResponseBytes":7}"#,
            Format::JsonLines,
            [(0, false, "/a", 512), (5_000, true, "/b", 7)],
        ),
        (
            "5 REST.GET.OBJECT k1 512\n9 REST.PUT.OBJECT k2 7\n",
            Format::Csv,
            [(0, false, "k1", 512), (4, true, "k2", 7)],
        ),
    ] {
        let recording = read(text);
        assert_eq!((rows(&recording).as_slice(), recording.format), (&expected[..], format), "{text}");
        assert_eq!(recording.skipped, 0, "{text}");
    }
}

#[test]
fn what_is_known_and_not_read_is_refused_by_its_name() {
    for (text, parts) in [
        ("[{\"time_ms\": 0}]", ["list in JSON", "one object a line"]),
        ("{\n  \"time_ms\": 0\n}", ["JSON over several lines", "one object a line"]),
        ("{\"when\": 5, \"op\": \"get\", \"key\": \"a\"}", ["its fields are key, op, when", "time_ms"]),
        (
            "#Fields: date time sc-bytes\n2024-03-12 10:15:00 5",
            ["date time sc-bytes", "call the column operation"],
        ),
    ] {
        let message = parse(text, 1.0).expect_err("refused").to_string();
        assert!(parts.iter().all(|part| message.contains(part)), "{text}: {message}");
    }
}

// ---- names of columns, numbers and units ----

#[test]
fn columns_are_found_by_name_and_times_by_unit() {
    for (header, times) in [
        ("time_ms,op,key,size", [0, 1, 61]),
        ("Time (s),Method,URL,Size (bytes)", [0, 1_000, 61_000]),
        ("seconds;verb;path;value_size", [0, 1_000, 61_000]),
        ("timestampNs\tcommand\tobject\tlength", [0, 0, 0]),
    ] {
        let separator =
            header.chars().find(|character| ",;\t".contains(*character)).expect("there is one").to_string();
        let lines = "0,get,a,5\n1,get,b,5\n61,set,c,5\n".replace(',', &separator);
        let recording = read(&format!("{header}\n{lines}"));
        assert_eq!(rows(&recording).iter().map(|row| row.0).collect::<Vec<_>>(), times, "{header}");
        assert_eq!(
            (recording.keys.len(), recording.operations[2].bytes, recording.skipped),
            (3, 5, 0),
            "{header}"
        );
    }
}

#[test]
fn seconds_since_1970_are_known_by_their_size_and_others_need_a_unit() {
    for header in ["time,op,key,size\n", ""] {
        for (zeros, unit) in [("", "s"), ("000", "ms"), ("000000", "µs"), ("000000000", "ns")] {
            let text = format!("{header}1710238500{zeros},get,a,1\n1710238561{zeros},set,b,1\n");
            // A float holds nanoseconds since 1970 to a quarter of a microsecond.
            let wrong_by_ns = read(&text).operations[1].at_ns.abs_diff(61_000 * MS);
            assert!(wrong_by_ns < 1_000, "{wrong_by_ns} ns, from {unit} below {header:?}");
        }
    }
    let error =
        parse("time,op,key,size\n0,get,a,1\n61,set,b,1\n", 1.0).expect_err("of what unit?").to_string();
    assert!(error.contains("in which unit") && error.contains("time_ms or time_s"), "{error}");
    let recording = read("time_ms,op,key\n1710238500,get,a\n1710238561,set,b\n");
    assert_eq!(rows(&recording)[1].0, 61, "the column says so");
    assert!(recording.account.notes.join("; ").contains("seconds since 1970, so check it"));
}

#[test]
fn a_header_that_is_not_known_is_no_line_of_data() {
    let error = parse("when,what,who,amount\n1710238500,get,a,100\n", 1.0).expect_err("refused").to_string();
    for part in ["its columns are when, what, who, amount", "time_ms", "operation", "key"] {
        assert!(error.contains(part), "{error}");
    }
    let recording = read("time_ms,operation,key,size_kb\n0,set,a,1\n");
    assert!(recording.account.notes[0].contains("every size is 0"), "{:?}", recording.account.notes);
}

#[test]
fn numbers_are_read_as_people_programs_and_spreadsheets_write_them() {
    let size =
        |size: &str| read(&format!("time_ms,operation,key,bytes\n0.5,set,a,{size}\n")).operations[0].bytes;
    for (text, bytes) in [
        ("882.0", 882),
        ("882.", 882),
        ("1.2E+03", 1_200),
        ("+7", 7),
        ("007", 7),
        ("\"1,024\"", 1_024),
        ("\"1,024,000.0\"", 1_024_000),
        ("1 024", 1_024),
        ("1'024", 1_024),
        ("882 B", 882),
        ("882 bytes", 882),
        ("NaN", 0),
    ] {
        assert_eq!(size(text), bytes, "{text}");
    }
    let german =
        read("time_ms;operation;key;bytes\r\n0,5;read;a;\r\n12,5;write;b;1.200\r\n1.012,25;write;b;7,0\r\n");
    assert_eq!(rows(&german), [(0, false, "a", 0), (12, true, "b", 1_200), (1_011, true, "b", 7)]);
    assert_eq!(german.operations[2].at_ns, 1_011_750_000);
    let of_a_program = read("0.5;read;a;\n1.250;write;b;882.0\n");
    assert_eq!(of_a_program.operations[1].at_ns, 750_000);
}

#[test]
fn a_number_that_can_be_read_two_ways_is_named() {
    for text in ["0;write;a;5\n1;write;b;1.200\n", "0,write,a,5\n1,write,b,\"1,200\"\n"] {
        let recording = read(text);
        let (_, reason) = reasons(&recording)[0];
        assert!(reason.contains("which can be 1.200 or 1200"), "{reason}");
        assert_eq!(recording.taken, 1);
    }
}

// ---- what is lost ----

#[test]
fn reasons_are_counted_with_an_example_each() {
    let text: String = (0..40)
        .map(|n| match n % 10 {
            3 => format!("{n},set,k{n},big-{n}\n"),
            7 if n > 20 => format!("{n},fly,k{n},1\n"),
            _ => format!("{n},set,k{n},1\n"),
        })
        .collect();
    let recording = read(&format!("{text}99,get,a,1\n"));
    let reasons = &recording.account.reasons;
    assert_eq!(
        reasons.iter().map(|reason| (reason.lines, reason.first.line)).collect::<Vec<_>>(),
        [(4, 4), (2, 28)]
    );
    assert!(
        reasons[0].to_string().starts_with("4 lines, first line 4: the size is \"big-3\""),
        "{}",
        reasons[0]
    );
    assert!(recording.representative().is_ok(), "six of forty-one");
}

#[test]
fn a_recording_that_lost_a_kind_of_operation_or_most_lines_is_not_representative() {
    let line = |n: u32, operation: &str, size: &str| format!("{n},{operation},k{n},{size}\n");
    let good: String = (0..9).map(|n| line(n, "get", "1")).collect();
    for (more, part) in [
        (line(10, "set", "5.5"), "every write is lost: 1 of 10 lines (10.0 %)"),
        (line(10, "frobnicate", "5"), "every write is lost"),
        (line(10, "set", "5") + &line(11, "set", "5.5").repeat(2), "most writes are lost: 2 of 12 lines"),
        (line(10, "set", "5") + &"nonsense\n".repeat(11), "most of it is lost: 11 of 21 lines (52.4 %)"),
    ] {
        let recording = read(&format!("{good}{more}"));
        let error = recording.representative().expect_err("refused").to_string();
        assert!(error.contains(part) && error.contains("\n  "), "{error}");
    }
    let odd = format!("{good}this is odd\n");
    assert!(read(&odd).representative().is_ok(), "a line that is no operation is no kind of them");
    assert!(read(&line(1, "set", "1").repeat(9)).representative().is_ok(), "there were no reads to lose");
}

#[test]
fn numbers_that_a_spreadsheet_has_rounded_are_refused_and_others_with_exponents_are_read() {
    let saved =
        "time_ms;operation;key;bytes\n1,71024E+12;put;4,91511E+11;300\n1,71024E+12;get;4,91511E+11;300\n";
    let error = parse(saved, 1.0).expect_err("all times would be one").to_string();
    assert!(error.contains("1,71024E+12") && error.contains("a spreadsheet has rounded it"), "{error}");
    let keys = read("0,get,4.91511E+11,1\n1,get,k2,1\n2,get,k3,1\n");
    assert_eq!((keys.taken, keys.skipped), (2, 1), "a key that was many keys");
    assert_eq!(read("0,get,1e3,1\n8.82e2,get,b,1\n").operations[1].at_ns, 882 * MS);
}

// ---- times ----

#[test]
fn times_are_scaled_and_counted_from_the_earliest() {
    let text = "1700000000000.5,get,a,1\n1700000000010.5,get,b,1\n";
    for (scale, expected) in [(1.0, 10 * MS), (0.1, MS), (10.0, 100 * MS)] {
        let recording = parse(text, scale).expect("readable");
        assert_eq!((recording.operations[0].at_ns, recording.operations[1].at_ns), (0, expected));
    }
}

#[test]
fn lines_out_of_order_are_sorted_and_those_of_one_time_keep_their_order() {
    let recording = read("30,get,c,1\n10,get,a1,1\n20,get,b,1\n10,get,a2,1\n-5,get,first,1\n");
    let keys: Vec<&str> = rows(&recording).iter().map(|row| row.2).collect();
    assert_eq!(keys, ["first", "a1", "a2", "b", "c"]);
    assert_eq!(rows(&recording)[4].0, 35);
    assert_eq!(recording.keys, ["c", "a1", "b", "a2", "first"], "keys stand in the order of the lines");
}

#[test]
fn a_gap_of_more_than_a_day_is_closed_to_a_second_and_counted() {
    let recording =
        read("0,get,a,1\n86400000,get,b,1\n172800001,get,c,1\n172800501,get,d,1\n900000000000000,get,e,1\n");
    let times: Vec<u64> = rows(&recording).iter().map(|row| row.0).collect();
    assert_eq!(times, [0, 86_400_000, 86_401_000, 86_401_500, 86_402_500]);
    assert_eq!(recording.gaps_closed, 2);
}

#[test]
fn a_time_scale_that_makes_no_sense_is_refused() {
    for scale in [0.0, -1.0, f64::NAN, f64::INFINITY, 1e7] {
        let error = parse("0,get,a,1", scale).expect_err("refused");
        assert!(matches!(error, RecordingError::TimeScale(_)));
        assert!(error.to_string().contains("0.1 replays ten times as fast"));
    }
}

// ---- files that are no recording ----

#[test]
fn a_file_without_a_single_operation_is_an_error_that_shows_the_first_lines() {
    for empty in ["", "\n\r\n  \n", "time_ms,operation,key,bytes\n"] {
        assert_eq!(parse(empty, 1.0), Err(RecordingError::Empty), "{empty:?}");
    }
    let error = parse("Dear Sir or Madam,\n\nplease find enclosed\n", 1.0).expect_err("no recording");
    let message = error.to_string();
    assert!(message.contains("none of the 2 lines"), "{message}");
    assert!(message.contains("line 1: ") && message.contains("Dear Sir"), "{message}");
    assert!(message.contains("line 3: ") && message.contains("please find"), "{message}");
    let many = parse(&"nonsense\n".repeat(1_000), 1.0).expect_err("no recording").to_string();
    assert_eq!(many.lines().count(), 1 + SKIPPED_SHOWN_MAX);
    let log = parse("h - - [oops] \"GET / HTTP/1.0\" 200 1\n", 1.0).expect_err("no recording").to_string();
    assert!(log.contains("the time is \"oops\""), "{log}");
}

#[test]
fn a_line_that_was_not_utf_8_is_skipped_and_not_taken_for_another_key() {
    let recording = read("0,get,M\u{fffd}ller,1\n2,get,b,1\n");
    assert_eq!(recording.keys, ["b"]);
    assert_eq!(recording.first_skipped[0].reason, "not UTF-8; save the file as UTF-8");
}

#[test]
fn an_excerpt_is_short_and_safe_to_print() {
    let line = format!("\u{1b}[2Jevil{}", "é".repeat(1_000));
    let recording = read(&format!("0,get,a,1\n{line}\n"));
    let excerpt = &recording.first_skipped[0].excerpt;
    assert_eq!(excerpt.chars().count(), EXCERPT_CHARS_MAX);
    assert!(!excerpt.contains('\u{1b}') && excerpt.ends_with('…'), "{excerpt}");
    assert!(!recording.first_skipped[0].reason.contains('\u{1b}'));
}

// ---- bounds ----

#[test]
fn a_line_that_is_too_long_is_skipped() {
    let recording = read(&format!("0,get,a,1\n1,get,{},1\n2,get,b,1\n", "x".repeat(LINE_BYTES_MAX)));
    assert_eq!((recording.taken, recording.skipped), (2, 1));
    assert_eq!(recording.first_skipped[0].reason, "longer than 64 KiB");
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn operations_beyond_the_bound_are_skipped_and_counted() {
    let text = "0,r,a,1\n".repeat(OPERATIONS_MAX + 3);
    let recording = read(&text);
    assert_eq!((recording.taken, recording.skipped), (OPERATIONS_MAX as u64, 3));
    assert_eq!(recording.first_skipped[0].reason, "beyond the first 2000000 operations");
    assert_eq!(recording.first_skipped[0].line, OPERATIONS_MAX as u64 + 1);
}

#[test]
fn a_log_of_fifty_thousand_lines_with_odd_ones_in_it_is_replayed() {
    let mut text = Vec::new();
    let mut odd = 0;
    for place in 0..50_000u32 {
        let (minute, second) = (place / 600 % 60, place / 10 % 60);
        let hour = place / 36_000;
        match place % 1_000 {
            500 => {
                odd += 1;
                text.extend_from_slice(b"\x16\x03\x01 [broken \"line\n");
            }
            501 => {
                odd += 1;
                text.extend_from_slice(log_line("13:55:36", "-").as_bytes());
            }
            502 => text.extend_from_slice(b"\r\n"),
            _ => text.extend_from_slice(
                format!(
                    "2001:db8::{place:x} - - [29/Feb/2024:{hour:02}:{minute:02}:{second:02} +0100] \
                     \"GET /watch/{} HTTP/1.1\" 200 {} \"-\" \"agent \\\"quoted\\\"\"\r\n",
                    place % 777,
                    place % 5_000
                )
                .as_bytes(),
            ),
        }
    }
    let recording = parse(&String::from_utf8_lossy(&text), 0.01).expect("readable");
    assert_eq!((recording.taken, recording.skipped), (50_000 - 150, odd));
    assert_eq!(recording.keys.len(), 777);
    assert_eq!(recording.first_skipped.len(), SKIPPED_SHOWN_MAX);
    assert!(recording.operations.windows(2).all(|pair| pair[0].at_ns <= pair[1].at_ns));
    let end_s = recording.end_ns() as f64 / 1e9;
    assert!((end_s - 49.999).abs() < 0.01, "5,000 s, a hundred times as fast: {end_s}");
    assert_eq!(recording.count_until_ns(recording.end_ns()), 50_000 - 150);
    assert_eq!(recording.count_until_ns(recording.end_ns() - 1), 50_000 - 151);
}

proptest! {
    #[test]
    fn no_bytes_make_reading_panic_and_every_line_is_accounted_for(
        lines in prop::collection::vec(prop_oneof![
            prop::collection::vec(any::<u8>(), 0..60),
            "[0-9\",. getpu\\[\\]/:-]{0,40}".prop_map(String::into_bytes),
            "-?[0-9]{1,3}, (get|put), [a-z\"]{0,3}, [0-9-]{0,3}".prop_map(String::into_bytes),
            "h - - \\[[0-3][0-9]/(Jan|Feb)/2024:[0-2][0-9]:[0-5][0-9]:00 [+-]0[0-9]00\\] \"[A-Z]{0,3} [a-z/? ]{0,9}\" [0-9]{3} [0-9-]{1,3}"
                .prop_map(String::into_bytes),
        ], 0..30),
        scale in 1e-6..1e6f64,
    ) {
        let clean: Vec<Vec<u8>> = lines
            .iter()
            .map(|line| line.iter().copied().filter(|byte| *byte != b'\n').collect())
            .collect();
        let bytes = clean.join(&b'\n');
        match parse(&String::from_utf8_lossy(&bytes), scale) {
            Ok(recording) => {
                let blank = |line: &&Vec<u8>| line.iter().all(u8::is_ascii_whitespace);
                let filled = clean.len() as u64 - clean.iter().filter(blank).count() as u64;
                prop_assert_eq!(recording.taken + recording.skipped, filled);
                prop_assert_eq!(recording.operations[0].at_ns, 0);
                prop_assert!(recording.operations.windows(2).all(|pair| pair[0].at_ns <= pair[1].at_ns));
                let keys = recording.keys.len();
                prop_assert!(recording.operations.iter().all(|operation| (operation.key as usize) < keys));
            }
            Err(error) => prop_assert!(!error.to_string().is_empty()),
        }
    }
}

// ---- Proxies, containers, and names that mislead ----

#[test]
fn istio_gives_a_write_the_size_that_was_sent() {
    let line = |time: &str, request: &str, site: &str| {
        format!(
            "[2026-03-02T10:00:{time}Z] \"{request} HTTP/1.1\" 200 - via_upstream - \"-\" 900 77 5 4 \"-\" \"curl/8 (x)\" \"id\" \"{site}\" \"10.0.0.1:80\" outbound|80||shop 10.0.0.2:1 10.0.0.3:80 10.0.0.2:2 - default\n"
        )
    };
    let recording =
        read(&(line("00.000", "POST /a", "shop.example") + &line("00.250", "GET /a", "blog.example")));
    assert_eq!(rows(&recording), [(0, true, "shop.example/a", 900), (250, false, "blog.example/a", 77)]);
}

#[test]
fn a_container_log_is_read_by_what_its_program_printed() {
    let printed = [
        ("36.100", "stderr", "2000/10/10 20:55:36 [notice] 1#1: start worker processes".to_string()),
        ("36.200", "stdout", log_line("13:55:36", "GET /a HTTP/1.1")),
        ("36.900", "stdout", log_line("13:55:36", "PUT /b HTTP/1.1")),
    ];
    let docker = printed.iter().map(|(time, stream, log)| {
        format!(
            "{}\n",
            serde_json::json!({"log": log, "stream": stream, "time": format!("2000-10-10T20:55:{time}Z")})
        )
    });
    let kubernetes = printed
        .iter()
        .map(|(time, stream, log)| format!("2000-10-10T20:55:{time}Z {stream} F {}\n", log.trim_end()));
    for text in [docker.collect::<String>(), kubernetes.collect()] {
        let recording = read(&text);
        assert_eq!(rows(&recording), [(0, false, "/a", 2326), (700, true, "/b", 2326)]);
        assert_eq!(recording.skipped, 0);
    }
    let silent = r#"{"log": "ready\n", "stream": "stdout", "time": "2000-10-10T20:55:36Z"}"#;
    assert!(parse(silent, 1.0).is_err_and(|error| error.to_string().contains("prints no requests")));
}

#[test]
fn a_sampler_that_is_only_named_like_a_sub_result_counts() {
    let recording = read(
        "timeStamp,elapsed,label,responseMessage,threadName,URL\n\
         1772445600000,30,GET item,OK,T 1,http://s.test/a\n\
         1772445600000,10,GET item-0,Found,T 1,http://s.test/old\n\
         1772445600005,10,GET item-1,OK,T 2,http://s.test/b\n\
         1772445600030,10,GET item-1,OK,T 1,http://s.test/c\n\
         1772445600000,40,Checkout,\"Number of samples in transaction : 2, number of failing samples : 0\",T 1,null\n",
    );
    assert_eq!(recording.keys, ["/old", "/b", "/c"]);
    assert_eq!(recording.skipped, 0);
}

#[test]
fn the_column_of_the_operation_is_chosen_by_its_values_too() {
    let table = read("time_ms,action,kind,key\n0,ALLOW,get,a\n5,BLOCK,put,b\n");
    assert_eq!(rows(&table), [(0, false, "a", 0), (5, true, "b", 0)]);
    let line = |ms: u64, request: &str| {
        format!(r#"{{"time_ms": {ms}, "type": "access", "request": "{request} HTTP/1.1"}}"#)
    };
    let objects = read(&[line(0, "GET /a"), line(5, "POST /b")].join("\n"));
    assert_eq!(rows(&objects), [(0, false, "/a", 0), (5, true, "/b", 0)]);
}
