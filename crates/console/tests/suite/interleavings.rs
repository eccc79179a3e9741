//! Types the interleaved transactions that were recorded on MySQL and PostgreSQL, at every isolation level.

use crate::{SQL, Shell, list, shared_cases};
use faultline_console::{Language, Printed};
use serde_json::{Value, json};
use std::collections::BTreeMap;

fn statement(step: &Value) -> String {
    let (key, other) = (&step[2], &step[3]);
    match step[1].as_str().unwrap() {
        "read" => format!("SELECT v FROM kv WHERE k = {key}"),
        "read_for_update" => format!("SELECT v FROM kv WHERE k = {key} FOR UPDATE"),
        "range" => format!("SELECT k, v FROM kv WHERE k BETWEEN {key} AND {other} ORDER BY k"),
        "write" => format!("UPDATE kv SET v = {other} WHERE k = {key}"),
        "add" => format!("UPDATE kv SET v = v + {other} WHERE k = {key}"),
        "insert" => format!("INSERT INTO kv VALUES ({key}, {other})"),
        "delete" => format!("DELETE FROM kv WHERE k = {key}"),
        "abort" => "ROLLBACK".to_string(),
        verb => verb.to_string(),
    }
}

/// Writes an answer as the recording does.
fn as_recorded(step: &Value, answer: &Value) -> Value {
    match (answer["sqlstate"].as_str(), step[1].as_str().unwrap()) {
        (Some("23505" | "23000"), _) => json!({"error": "duplicate_key"}),
        (Some(_), _) if answer["error"].as_str().unwrap().starts_with("deadlock") => {
            json!({"error": "deadlock"})
        }
        (Some("40001"), _) => json!({"error": "serialization_failure"}),
        (Some(_), _) => answer.clone(),
        (None, "read" | "read_for_update") => json!({"value": answer["rows"][0][0]}),
        (None, "range") => json!({"rows": answer["rows"]}),
        (None, "write" | "add" | "delete") => json!({"matched": answer["affected"]}),
        (None, _) => json!({}),
    }
}

/// Sends the earliest step whose transaction is not blocked, until none is left. An error rolls its transaction back.
fn play(case: &Value, language: Language, level: &str) -> Value {
    let steps = list(&case["steps"]);
    let mut shell = Shell::new(language, 1);
    let rows = Vec::from_iter(list(&case["initial"]).iter().map(|row| format!("({}, {})", row[0], row[1])));
    shell.take(&format!(
        "CREATE TABLE kv (k INT PRIMARY KEY, v INT NOT NULL); INSERT INTO kv VALUES {};",
        rows.join(", ")
    ));
    let scope = if language == Language::MYSQL { "SESSION" } else { "SESSION CHARACTERISTICS AS" };
    for step in steps.iter().filter(|step| step[1] == "begin") {
        shell.take(&format!(
            "\\client {}\nSET {scope} TRANSACTION ISOLATION LEVEL {};\n",
            step[0],
            level.replace('_', " ")
        ));
    }
    shell.0.printed_at_once();
    let (mut answers, mut order) = (vec![Value::Null; steps.len()], Vec::new());
    let mut open: BTreeMap<String, usize> = BTreeMap::new();
    while let Some(next) =
        (0..steps.len()).find(|at| answers[*at].is_null() && !open.contains_key(&steps[*at][0].to_string()))
    {
        order.push(next);
        open.insert(steps[next][0].to_string(), next);
        let mut script = format!("\\client {}\n{};\n", steps[next][0], statement(&steps[next]));
        while !script.is_empty() {
            shell.take(&std::mem::take(&mut script));
            for printed in shell.0.printed_at_once() {
                let Printed::Answer(answered) = printed else { continue };
                let Some(at) = open.remove(answered.client.as_ref().unwrap()) else { continue };
                answers[at] = as_recorded(&steps[at], &answered.as_json());
                if at != next {
                    answers[at]["blocked_until"] = next.into();
                }
                if answered.result.is_err() {
                    script += &format!("\\client {}\nROLLBACK;\n", steps[at][0]);
                    (at + 1..steps.len())
                        .filter(|later| steps[*later][0] == steps[at][0])
                        .for_each(|later| answers[later] = json!({"skipped": true}));
                }
            }
        }
    }
    shell.take("\\client a\nSELECT k, v FROM kv ORDER BY k;");
    json!({"answers": answers, "order": order, "final": crate::answers(shell.0.printed_at_once())[0]["rows"]})
}

fn compare(file: &str) {
    let mut wrong = Vec::new();
    for case in shared_cases(file) {
        for (setting, recorded) in case["results"].as_object().unwrap() {
            let (server, level) = setting.split_once('/').unwrap();
            let played = play(&case, SQL.iter().find(|(name, _)| *name == server).unwrap().1, level);
            if played != *recorded {
                wrong.push(format!(
                    "{} on {setting}: {}\n played   {played}\n recorded {recorded}",
                    case["name"], case["steps"]
                ));
            }
        }
    }
    assert!(wrong.is_empty(), "{} differ:\n{}", wrong.len(), wrong.join("\n"));
}

#[test]
fn the_named_anomalies_end_as_on_real_servers() {
    compare("transactions/named.json");
}

#[test]
fn random_interleavings_end_as_on_real_servers() {
    compare("transactions/drawn.json");
}
