//! A healthy ring answers as Cassandra does, whichever node coordinates.

use super::world::{Failure, MEMBERS, Ring, rows_of};
use serde_json::Value as Json;
use std::io::Write;

/// Scripts with model-labelled answers. A line is a statement. `=>` and its rows in order, or `!!` and a part of its
/// error, can follow. `wait N` lets N seconds pass.
pub const SCRIPTS: [(&str, &str); 4] = [
    ("types", include_str!("types.cql")),
    ("reads", include_str!("reads.cql")),
    ("writes", include_str!("writes.cql")),
    ("schema", include_str!("schema.cql")),
];

/// Returns the statements of a script, each with what is expected of it.
pub fn steps(script: &str) -> impl Iterator<Item = (&str, &str)> {
    let lines = script.lines().filter(|line| !line.is_empty() && !line.starts_with("--"));
    lines.map(|line| line.split_at(line.find(" => ").or(line.find(" !! ")).unwrap_or(line.len())))
}

#[test]
fn scripts_get_their_answers() {
    let mut wrong = Vec::new();
    for (name, script) in SCRIPTS {
        let mut ring = Ring::new(1, |_| {});
        for (node, (text, expected)) in (0..MEMBERS).cycle().zip(steps(script)) {
            if let Some(seconds) = text.strip_prefix("wait ") {
                ring.wait(1_000 * seconds.parse::<u64>().expect("a number of seconds"));
                continue;
            }
            let got = ring.try_at(node, text);
            let is_right = match (&got, expected.split_at_checked(4)) {
                (Ok(output), None) => output.columns.is_none(),
                (Ok(output), Some((" => ", rows))) => rows_of(output) == rows.parse::<Json>().expect(rows),
                (Err(Failure::Refused(message)), Some((" !! ", part))) => message.contains(part),
                _ => false,
            };
            if !is_right {
                wrong.push(format!(
                    "{name}: {text}{expected}\n  got {:?}",
                    got.map(|own| rows_of(&own).to_string())
                ));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn the_validation_cases_get_their_answers() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../shared/validation/sql/ring.json");
    let Ok(text) = std::fs::read_to_string(path) else {
        // The test harness would swallow `eprintln!`.
        return writeln!(std::io::stderr(), "skipped: there is no ../shared/validation").expect("it is open");
    };
    let list = |json: &Json| json.as_array().expect("a list").clone();
    let cases = list(&text.parse::<Json>().expect("it is JSON")["cases"]);
    assert!(!cases.is_empty(), "the file has cases");
    for (seed, case) in (1..).zip(cases) {
        let mut ring = Ring::new(seed, |_| {});
        for (node, step) in (0..MEMBERS).cycle().zip(list(&case["steps"])) {
            let (text, expected) = (step["sql"].as_str().expect("a statement"), &step["ring"]);
            let output = match ring.try_at(node, text) {
                Err(Failure::Refused(_)) if expected.get("error").is_some() => continue,
                got => got.unwrap_or_else(|failure| panic!("{text}: {failure:?}")),
            };
            assert!(expected.get("error").is_none(), "{text} is refused");
            assert_eq!(serde_json::json!(output.columns.as_deref()), expected["columns"], "{text}");
            let arranged = |rows: &Json| {
                let mut rows = rows.as_array().cloned().unwrap_or_default();
                rows.sort_by_key(|row| step.get("ordered").is_none().then(|| row.to_string()));
                rows
            };
            assert_eq!(arranged(&rows_of(&output)), arranged(&expected["rows"]), "{text}");
        }
    }
}

#[test]
fn oversized_statements_get_an_error_that_names_the_limit() {
    let mut ring = Ring::new(1, |_| {});
    ring.at(0, "CREATE TABLE t (a int, b int, c int, PRIMARY KEY ((a, b)))");
    let numbers = Vec::from_iter((0..100).map(|number| number.to_string())).join(", ");
    let statements = [
        (format!("SELECT {} FROM t", "(".repeat(50_000)), "nested"),
        (format!("SELECT {}1 FROM t", "1 + ".repeat(50_000)), "nested"),
        (format!("SELECT a{} FROM t", ".a".repeat(50_000)), "nested"),
        (format!("CREATE TABLE u (a {})", "frozen<".repeat(50_000)), "nested"),
        (format!("SELECT '{}' FROM t", "x".repeat(1 << 20)), "longer than"),
(format!("UPDATE t SET c = 1 /*{}*/ WHERE a IN ({numbers}) AND b = 1", " ".repeat(50_000)), "Name fewer rows"),
        (format!("SELECT * FROM t WHERE a IN ({numbers}) AND b IN ({numbers})"), "more than 1000 keys"),
        ("SELECT CAST(1e300 AS decimal) * CAST(1e300 AS decimal) * CAST(1e300 AS decimal) * CAST(1e300 AS decimal) FROM t".into(), "digits"),
    ];
    for (text, part) in statements {
        let got = ring.try_at(0, &text);
        assert!(matches!(&got, Err(Failure::Refused(message)) if message.contains(part)), "{part}: {got:?}");
    }
}
