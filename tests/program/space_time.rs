//! On the command line: explaining a run.

use crate::command_line::{Scratch, error, faultline, out, refused};

#[test]
fn what_went_on_is_explained_and_drawn() {
    let scratch = Scratch::new("explain");
    let file = scratch.path("evidence.svg");
    let output = faultline(&["explain", "primary-crash", "--out", &file]);
    assert_eq!(output.status.code(), Some(0), "{}", error(&output));
    assert!(out(&output).contains("did not have it"), "{}", out(&output));
    let drawing = std::fs::read_to_string(&file).expect("it was written");
    assert!(drawing.starts_with("<svg ") && drawing.ends_with("</svg>") && drawing.contains("<style>"));
    let output = faultline(&["explain", "primary-crash", "--from-ms", "100", "--to-ms", "103"]);
    assert!(out(&output).contains("asks: "), "{}", out(&output));
    let output = faultline(&["explain", "primary-crash", "--number", "9999"]);
    assert!(out(&output).contains("--number goes from 1 to"), "{}", out(&output));
    refused(&["explain", "primary-crash", "--cluster", "none"], &["there is no cluster `none`"]);
    refused(&["explain", "primary-crash", "--to-ms", "5"], &["--from-ms"]);
}
