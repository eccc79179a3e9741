//! Tests of history import: accepted formats and rejected input.

use faultline_check::calls::{Call, Function, Outcome, Value};
use faultline_check::import::edn::check_nesting;
use faultline_check::import::{Format, ImportError, LINE_BYTES_MAX, NESTING_MAX, TEXT_BYTES_MAX, read};

fn calls(text: &str) -> Vec<Call> {
    read(text, None).unwrap_or_else(|error| panic!("{error}")).0
}

#[test]
fn the_three_formats_are_told_apart_and_say_the_same() {
    let edn =
        "{:process 3, :type :invoke, :f :write, :value 7}\n{:process 3, :type :ok, :f :write, :value 7}\n";
    let log = "INFO  jepsen.core - hello\nINFO  jepsen.util - 3\t:invoke\t:write\t7\nINFO  jepsen.util - 3\t:ok\t:write\t7\n";
    let json = r#"{"cluster":"A","client":3,"op":1,"kind":"write","key":"K","value":7,"invoked_ns":1,"completed_ns":2,"outcome":"ok"}"#;
    for (text, format, name) in [
        (edn, Format::Edn, "EDN"),
        (log, Format::JepsenLog, "Jepsen log"),
        (json, Format::Jsonl, "JSON lines"),
    ] {
        let (calls, told) = read(text, None).unwrap_or_else(|error| panic!("{error}"));
        assert_eq!((told, told.to_string().as_str()), (format, name));
        let [call] = &calls[..] else { panic!("one operation") };
        assert_eq!((call.client, call.function, call.outcome), (3, Function::Write, Outcome::Ok));
        assert_eq!(call.value, Value::Number(7));
    }
}

#[test]
fn a_refused_comparison_tells_something_and_any_other_failure_nothing() {
    let history = |end: &str| calls(&format!("{{:process 1, :type :invoke, :f :cas, :value [1 2]}}\n{end}"));
    let refused = history("{:process 1, :type :fail, :f :cas, :value [1 2]}");
    assert_eq!(refused[0].outcome, Outcome::Refused);
    let failed = history("{:process 1, :type :fail, :f :cas, :value [1 2], :error :no-route}");
    assert_eq!(failed[0].outcome, Outcome::Failed);
    assert_eq!(history("")[0].outcome, Outcome::Unknown);
}

#[test]
fn pairs_are_keys_and_values_where_all_values_are() {
    let keyed = calls(
        "[{:process 1, :type :invoke, :f :cas, :value [9 [1 2]]} {:process 1, :type :ok, :f :cas, :value [9 [1 2]]}
          {:process 1, :type :invoke, :f :read, :value [9 nil]} {:process 1, :type :ok, :f :read, :value [9 2]}]",
    );
    assert!(keyed.iter().all(|call| call.key.as_deref() == Some("9")));
    assert_eq!(keyed[1].value, Value::Number(2));
    let plain = calls("{:process 1, :type :invoke, :f :cas, :value [1 2]}");
    assert_eq!(plain[0].key, None);
}

#[test]
fn what_cannot_be_read_is_refused_with_its_line_and_with_what_would_be_right() {
    let good = "{:process 1, :type :invoke, :f :read, :value nil}\n";
    for (text, parts) in [
        ("", vec!["no operation", "JSON lines", "EDN"]),
        ("{:process 1, :type :invoke, :f :read, :value [1 2}", vec!["line 2", "expected"]),
        ("{:process 1, :type :done, :f :read, :value 1}", vec!["line 2", ":type of :invoke"]),
        ("{:process 1, :type :ok, :f :jump, :value 1}", vec!["line 2", "`:jump`", ":read"]),
        ("{:process 2, :type :ok, :f :read, :value 1}", vec!["line 2", "process 2", ":invoke"]),
        (good, vec!["line 2", "asks again", "line 1"]),
        ("{:process 1, :type :ok, :f :write, :value 1}", vec!["line 2", "its read of line 1"]),
        ("(1 2 3)", vec!["line 2", "expected an event"]),
        ("{:process 1, :type", vec!["line 2", "ends here"]),
    ] {
        let text = if text.is_empty() { String::new() } else { format!("{good}{text}") };
        let message = read(&text, None).expect_err("it can't be read").to_string();
        for part in parts {
            assert!(message.contains(part), "`{part}` is missing in: {message}");
        }
    }
    let json =
        r#"{"cluster":"A","client":3,"kind":"write","key":"K","value":7,"invoked_ns":"soon","outcome":"ok"}"#;
    let message = read(json, None).expect_err("a time is a number").to_string();
    assert!(message.starts_with("line 1: ") && message.contains("faultline run --history"), "{message}");
    let log = "INFO  jepsen.util - 3\t:invoke\t:leap\t7\n";
    let message = read(log, None).expect_err("there is no leap").to_string();
    assert!(message.starts_with("line 1: found `:leap`"), "{message}");
}

#[test]
fn a_line_is_told_whatever_stands_before_it() {
    let event = "{:process 1, :type :invoke, :f :read,\n :value nil}\n";
    let message = |text: &str| read(text, Some(Format::Edn)).expect_err("it can't be read").to_string();
    for (text, start) in [
        (format!("\n\n{event}{{:process 2}}"), "line 5: found `{:process 2}`"),
        (format!("\n[{event}"), "line 4: the file ends here"),
        (format!("{event}]"), "line 3: found `]`; expected brackets in pairs"),
        (format!("{event}{{:process 1, :process 2}}"), "line 3: a key or element stands there twice"),
    ] {
        assert!(message(&text).starts_with(start), "{text}: {}", message(&text));
    }
}

#[test]
fn brackets_are_counted_where_they_are_brackets() {
    let deep = "[".repeat(NESTING_MAX);
    let line = |text: &str| match check_nesting(text, 1) {
        Err(ImportError::Nested { line }) => Some(line),
        other => other.map(|()| None).expect("nothing else is looked for"),
    };
    assert_eq!(
        (line(&deep), line(&format!("{deep}[")), line(&format!("\n\n({deep}"))),
        (None, Some(1), Some(3))
    );
    assert_eq!(line(&format!("{deep}]]{{}}()[]{{")), None);
    // Characters, comments and texts.
    for (harmless, lines) in [
        ("\\[\\[", 0),
        ("\\\n", 1),
        ("; [[ \" \n", 1),
        ("\"[[ ; \"", 0),
        ("\"\\\"[[\"", 0),
        ("\"[\n\n\"", 2),
        ("\"\\\n\"", 1),
    ] {
        assert_eq!(line(&format!("{harmless}{deep}")), None, "{harmless}");
        assert_eq!(line(&format!("\n{harmless}{deep}[")), Some(lines + 2), "{harmless}");
    }
}

#[test]
fn a_function_has_several_names_and_may_count_by_one() {
    let history = |function: &str, value: &str| {
        let text = format!("{{:process 1, :type :invoke, :f :{function}, :value {value}}}");
        let call = calls(&text).remove(0);
        (call.function, call.value)
    };
    let number = |number: i64| (Function::Add, Value::Number(number));
    for (function, value, expected) in [
        ("add", "3", number(3)),
        ("add", "nil", (Function::Add, Value::Nil)),
        ("inc", "nil", number(1)),
        ("increment", "4", number(4)),
        ("dec", "nil", number(-1)),
        ("decrement", "4", number(-4)),
        ("dec", "-9223372036854775808", number(i64::MAX)),
        ("remove", "3", (Function::Remove, Value::Number(3))),
        ("set", "3", (Function::Write, Value::Number(3))),
        ("compare-and-set", "3", (Function::CompareAndSet, Value::Number(3))),
    ] {
        assert_eq!(history(function, value), expected, "{function} {value}");
    }
}

#[test]
fn events_are_numbered_and_sets_of_two_are_no_keys_beside_sets_of_three() {
    let sets = calls(
        "{:process 1, :type :invoke, :f :read, :value [1 2]} {:process 2, :type :invoke, :f :read, :value [1 2 3]}
         {:process 2, :type :ok, :f :read, :value [1 2 3]} {:process 1, :type :ok, :f :read, :value [1 2]}",
    );
    assert!(sets.iter().all(|call| call.key.is_none()));
    let times: Vec<(u64, Option<u64>)> = sets.iter().map(|call| (call.invoked, call.returned)).collect();
    assert_eq!(times, [(1, Some(4)), (2, Some(3))]);
}

#[test]
fn a_comparison_in_a_log_is_refused_unless_an_error_follows() {
    let outcome = |end: &str| {
        calls(&format!(
            "INFO  jepsen.util - 3\t:invoke\t:cas\t[1 4]\nINFO  jepsen.util - 3\t:fail\t:cas\t[1 4]{end}"
        ))[0]
            .outcome
    };
    assert_eq!(
        (outcome(""), outcome(" "), outcome("\t:no-route")),
        (Outcome::Refused, Outcome::Refused, Outcome::Failed)
    );
}

#[test]
fn an_own_operation_ends_after_it_began_if_it_ends() {
    let line = |completed: u64, outcome: &str| {
        format!(
            r#"{{"cluster":"A","client":3,"kind":"write","key":"K","value":7,"invoked_ns":5,"completed_ns":{completed},"outcome":"{outcome}"}}"#
        )
    };
    assert_eq!(calls(&line(5, "ok"))[0].returned, Some(5));
    assert_eq!(calls(&line(9, "unknown"))[0].returned, None, "it may still be done");
    let message = read(&line(4, "failed"), None).expect_err("it ends before it began").to_string();
    assert!(message.starts_with("line 1: the operation has no end; expected a `completed_ns`"), "{message}");
}

#[test]
fn everything_that_could_grow_is_bounded() {
    let deep = format!("{{:process 1 :type :ok :f :read :value {}", "[".repeat(NESTING_MAX + 1));
    assert_eq!(read(&deep, None), Err(ImportError::Nested { line: 1 }));
    let mut large = (" ".repeat(LINE_BYTES_MAX - 1) + "\n").repeat(TEXT_BYTES_MAX / LINE_BYTES_MAX);
    assert_eq!(read(&large, Some(Format::JepsenLog)), Err(ImportError::Empty));
    large.push_str("  ");
    assert_eq!(read(&large, None), Err(ImportError::TooLarge { bytes: large.len() }));
    assert_eq!(read(&" ".repeat(LINE_BYTES_MAX), None), Err(ImportError::Empty));
    let long = "x".repeat(LINE_BYTES_MAX + 1);
    assert_eq!(read(&long, None), Err(ImportError::LongLine { line: 1, bytes: LINE_BYTES_MAX + 1 }));
}

/// Parses a history, and returns its calls without times or line numbers.
fn said(text: &str) -> Vec<(i64, Option<String>, Function, Value, Outcome)> {
    let said = |call: Call| {
        (call.client, call.key.map(|key| key.to_string()), call.function, call.value, call.outcome)
    };
    calls(text).into_iter().map(said).collect()
}

#[test]
fn what_jepsen_adds_to_its_events_changes_nothing() {
    let plain = "{:process 0, :type :invoke, :f :write, :value 3}
        {:process 1, :type :invoke, :f :read, :value nil}
        {:process 0, :type :info, :f :write, :value 3}
        {:process 1, :type :ok, :f :read, :value 3}";
    let expected = [
        (0, None, Function::Write, Value::Number(3), Outcome::Unknown),
        (1, None, Function::Read, Value::Number(3), Outcome::Ok),
    ];
    assert_eq!(said(plain), expected);
    let with_more = r#"; a comment
        {:index 0, :time 12, :type :invoke, :process 0, :f :write, :value 3}

        {:index 1, :time 13, :type :invoke, :process 1, :f :read, :value nil, :jepsen.generator/x {:a [1.5 2/3]}}
        {:index 2, :time 14, :type :info, :process :nemesis, :f :start, :value "cut off {n1 [n2]}"}
        {:index 3, :time 15, :type :info, :process 0, :f :write, :value 3, :error [:timed-out "no \"route\""]}
        #_{:this :is, :left "out"}
        {:index 4, :time 16, :type :info, :process :nemesis, :f :start, :value #{:n1 :n2}, :at #inst "2024-05-01T10:00:00Z"}
        {:index 5, :time 17, :type :ok, :process 1, :f :read, :value 3}"#;
    assert_eq!(said(with_more), expected);
    assert_eq!(said(&with_more.replace('\n', "\r\n")), expected);
    assert_eq!(said(&format!("[{with_more}\n]\n")), expected);
    let records = with_more.replace("{:index", "#jepsen.history.Op{:index");
    assert_eq!(said(&records), expected);
    assert_eq!(said(&with_more.replace("{:index", "#:jepsen.op{:index")), expected);
}

#[test]
fn logs_are_read_whatever_stands_before_the_logger() {
    let expected = [
        (0, None, Function::Read, Value::Number(1), Outcome::Ok),
        (
            3,
            None,
            Function::CompareAndSet,
            Value::Many([Value::Number(1), Value::Number(4)].into()),
            Outcome::Ok,
        ),
        (1, None, Function::Read, Value::Nil, Outcome::Failed),
        (2, None, Function::Write, Value::Number(2), Outcome::Unknown),
    ];
    let messages = [
        "0\t:invoke\t:read\tnil",
        "3\t:invoke\t:cas\t[1 4]",
        "0\t:ok\t:read\t1",
        ":nemesis\t:info\t:start\tnil",
        "1\t:invoke\t:read\tnil",
        "3\t:ok\t:cas\t[1 4]",
        "2\t:invoke\t:write\t2",
        "1\t:fail\t:read\t:timed-out",
        "2\t:info\t:write\t:timed-out",
    ];
    for before in [
        "INFO  jepsen.util - ",
        "2024-05-01 10:00:00,123{GMT}\tINFO\t[jepsen worker 3] jepsen.util: ",
        "10:00:00.123 [jepsen worker 3] INFO jepsen.util - ",
    ] {
        for end in ["\n", "\r\n", "\n\n"] {
            let text: String = messages.iter().map(|message| format!("{before}{message}{end}")).collect();
            assert_eq!(said(&text), expected, "{text}");
            assert_eq!(said(&format!("INFO  jepsen.core - Running test{end}{text}")), expected);
            let spaced = text.replace('\t', "    ");
            assert_eq!(said(&spaced), expected, "{spaced}");
        }
    }
}

#[test]
fn keys_stand_in_a_field_or_before_the_value() {
    let porcupine = r#"{:process 9, :type :invoke, :f :append, :key "0", :value "x 9 0 y"}
        {:process 1, :type :invoke, :f :get, :key "0", :value nil}
        {:process 2, :type :invoke, :f :put, :key "7", :value ""}
        {:process 9, :type :ok, :f :append, :key "0", :value "x 9 0 y"}
        {:process 1, :type :ok, :f :get, :key "0", :value "x 9 0 y"}"#;
    let key = |key: &str| Some(key.to_string());
    let text = |text: &str| Value::Text(text.into());
    let expected = [
        (9, key("0"), Function::Append, text("x 9 0 y"), Outcome::Ok),
        (1, key("0"), Function::Read, text("x 9 0 y"), Outcome::Ok),
        (2, key("7"), Function::Write, text(""), Outcome::Unknown),
    ];
    assert_eq!(said(porcupine), expected);
    let independent = r#"{:process 0, :type :invoke, :f :write, :value #jepsen.independent/tuple ["a" 3]}
        {:process 1, :type :invoke, :f :read, :value ["b" nil]}
        {:process 1, :type :ok, :f :read, :value ["b" 2]}
        {:process 0, :type :ok, :f :write, :value ["a" 3]}"#;
    let expected = [
        (0, key("a"), Function::Write, Value::Number(3), Outcome::Ok),
        (1, key("b"), Function::Read, Value::Number(2), Outcome::Ok),
    ];
    assert_eq!(said(independent), expected);
}

#[test]
fn a_message_shows_what_was_found_and_no_more_than_fits() {
    let message = |text: &str| read(text, Some(Format::Edn)).expect_err("it is no event").to_string();
    assert!(message("(1 2\t3) ").starts_with("line 1: found `1"), "{}", message("(1 2\t3) "));
    assert!(message("#{1 2} ").starts_with("line 1: found `#{1 2}`; expected an event such as {"));
    let long = format!("#{{{}}}", "7".repeat(18) + &" ".repeat(60));
    assert!(message(&long).starts_with(&format!("line 1: found `{}…`;", &long[..60])), "{}", message(&long));
}

#[test]
fn an_event_that_names_the_logger_is_still_one() {
    let text =
        "{:process 1, :type :invoke, :f :read, :value nil, :error \"jepsen.util - 1 :invoke :write 7\"}";
    let (calls, format) = read(text, None).unwrap_or_else(|error| panic!("{error}"));
    assert_eq!((format, calls[0].function), (Format::Edn, Function::Read));
}
