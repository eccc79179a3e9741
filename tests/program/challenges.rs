//! On the command line: challenges.

use crate::command_line::{Scratch, error, faultline, json_of, out, refused};
use faultline_challenge::bundled::{self, CHALLENGES};
use faultline_challenge::file::Challenge;
use serde_json::{Value, json};

fn challenge(name: &str) -> Challenge {
    let bundled = bundled::find(name).expect("it comes with the program");
    bundled.challenge().unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// The bundled file with one field changed, as text.
fn changed(pointer: &str, value: Value) -> String {
    let mut tree: Value = serde_json::from_str(CHALLENGES[0].text).expect("it is JSON");
    *tree.pointer_mut(pointer).expect(pointer) = value;
    format!("{tree:#}")
}

#[test]
fn the_command_line_lists_shows_and_judges() {
    let listed = out(&faultline(&["challenge", "list"]));
    assert_eq!(listed.lines().count(), CHALLENGES.len());
    let shown = out(&faultline(&["challenge", "show", "one-is-too-small"]));
    let design = shown.find("\n{").map(|at| &shown[at..]).expect("the design to begin with");

    let scratch = Scratch::new("challenge");
    let start = scratch.file("start.json", design);
    let lost = faultline(&["challenge", "try", "one-is-too-small", &start]);
    assert_eq!(lost.status.code(), Some(1), "{}", error(&lost));
    assert!(out(&lost).contains("Asked: at least 99 %."), "{}", out(&lost));

    let challenge = challenge("one-is-too-small");
    let won = scratch.file("won.json", challenge.design(&challenge.wins[0].design).to_string());
    let verdict = json_of(&["challenge", "try", "one-is-too-small", &won, "--json"]);
    assert_eq!((&verdict["is_won"], &verdict["idea"]), (&json!(true), &json!(challenge.idea)));

    let nothing = scratch.file("nothing.json", "{}");
    refused(&["challenge", "try", "one-is-too-small", &nothing], &["nothing.json", "holds no design"]);
    refused(&["challenge", "try", "one-is-to-small", &won], &["did you mean `one-is-too-small`?"]);
    let broken = scratch.file("broken.json", changed("/version", json!(2)));
    let checked = faultline(&["challenge", "check", &broken]);
    assert_eq!(checked.status.code(), Some(2));
    assert!(out(&checked).contains("this program reads version 1"), "{}", out(&checked));
}
