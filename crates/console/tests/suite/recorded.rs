//! Compares answers with those that MySQL and PostgreSQL gave, and with the model-labelled ones for a ring.

use crate::{SQL, Shell, list, shared_cases};
use faultline_console::Language;
use serde_json::{Value, json};

/// Returns what is compared of an answer: not the names of columns, nor the text of an error.
fn essence(answer: &Value, expected: &Value, is_ordered: bool) -> Value {
    let cell =
        |cell: &Value| cell.as_f64().map_or_else(|| cell.to_string(), |number| format!("{number:.11e}"));
    let rows = answer.get("rows").map(|rows| {
        let mut rows =
            Vec::from_iter(list(rows).iter().map(|row| Vec::from_iter(list(row).iter().map(cell))));
        if !is_ordered {
            rows.sort();
        }
        rows
    });
    let asked = |field: &str| expected.get(field).map(|_| &answer[field]);
    json!([rows, answer.get("error").is_some(), answer["waited"], asked("affected"), asked("sqlstate")])
}

fn wrong_answers(case: &Value, (store, language): (&str, Language), shards: u32) -> Vec<String> {
    let steps = Vec::from_iter(list(&case["steps"]).iter().filter(|step| step.get(store).is_some()));
    let line = |step: &&Value| {
        format!("\\client {}\n{};\n", step["client"].as_str().unwrap_or("a"), step["sql"].as_str().unwrap())
    };
    let answers = Shell::new(language, shards).run(&String::from_iter(steps.iter().map(line)));
    assert_eq!(answers.len(), steps.len(), "{}", case["name"]);
    let wrong = steps.iter().zip(answers).filter(|(step, answer)| {
        let [got, expected] =
            [answer, &step[store]].map(|one| essence(one, &step[store], step["ordered"] == true));
        got != expected
    });
    wrong
        .map(|(step, got)| {
            format!("{store} on {shards}, {}: {} gave {got}, not {}", case["name"], step["sql"], step[store])
        })
        .collect()
}

#[test]
fn sql_gets_the_answers_of_real_servers_on_one_shard_and_on_four() {
    let mut wrong = Vec::new();
    for case in shared_cases("sql/cases.json") {
        for store in SQL {
            wrong.extend(wrong_answers(&case, store, 1));
            if case["sharded"] == true {
                wrong.extend(wrong_answers(&case, store, 4));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn unusual_and_wrong_statements_get_the_answers_of_real_servers() {
    let file: Value = include_str!("answers.json").parse().unwrap();
    let wrong = list(&file["cases"]).iter().flat_map(|case| SQL.map(|store| wrong_answers(case, store, 1)));
    assert_eq!(Vec::from_iter(wrong.flatten()), [""; 0]);
}

#[test]
fn cql_gets_its_answers_through_a_cluster() {
    let wrong = Vec::from_iter(
        shared_cases("sql/ring.json").iter().flat_map(|case| wrong_answers(case, ("ring", Language::Cql), 1)),
    );
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
