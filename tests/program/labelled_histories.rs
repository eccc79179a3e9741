//! Histories that others labelled must get their label from the built program. They are no part of the
//! project: they stand beside it.

use crate::checkout::shared;
use crate::command_line::{error, faultline, out};
use serde_json::Value;
use std::path::Path;

#[test]
fn every_labelled_history_gets_its_label() {
    let Some(folder) = shared("validation/histories") else { return };
    let verdicts = std::fs::read_to_string(folder.join("verdicts.json")).expect("the verdicts can be read");
    let verdicts: Value = serde_json::from_str(&verdicts).expect("the verdicts are JSON");
    let (mut all, mut wrong) = (0, Vec::new());
    for (group, model) in [("etcd", "cas-register"), ("kv", "kv")] {
        for history in verdicts[group].as_array().expect("a list of histories") {
            let name = history["file"].as_str().expect("the name of a file");
            let expected = if history["linearizable"] == true { 0 } else { 1 };
            all += 1;
            if let Err(what) = judge(&folder.join(group).join(name), model, expected, &history["operations"])
            {
                wrong.push(format!("{group}/{name}: {what}"));
            }
        }
    }
    assert!(all > 0, "there are histories");
    assert!(wrong.is_empty(), "{} of {all} are wrong:\n{}", wrong.len(), wrong.join("\n"));
    println!("{all} histories have their label");
}

fn judge(file: &Path, model: &str, expected: i32, operations: &Value) -> Result<(), String> {
    let output = faultline(&["check", &file.display().to_string(), "--model", model, "--json"]);
    let code = output.status.code();
    if code != Some(expected) {
        return Err(format!("exit code {code:?}, expected {expected}: {}", error(&output)));
    }
    let check: Value = serde_json::from_str(&out(&output)).map_err(|error| error.to_string())?;
    if check["operations"] != *operations {
        return Err(format!("{} operations, expected {operations}", check["operations"]));
    }
    Ok(())
}
