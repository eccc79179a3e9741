//! On the command line: shrinking a run.

use crate::command_line::{Scratch, faultline, out};

#[test]
fn what_was_not_broken_has_no_smaller_run() {
    let output = faultline(&["shrink", "quorum-partition", "--number", "9999"]);
    assert_eq!(output.status.code(), Some(1));
    assert!(out(&output).contains("There is no violation 9999"), "{}", out(&output));
    let scratch = Scratch::new("shrink");
    let file = scratch.path("small.json");
    let output = faultline(&["shrink", "quorum-partition", "--runs", "20", "--out", &file]);
    assert_eq!(output.status.code(), Some(0));
    assert!(out(&output).contains("In the page: #1."), "{}", out(&output));
    assert!(out(&faultline(&["explain", &file])).contains("stale read"));
}
