//! The `twins` part of the long tests: records experiments on real servers, and compares them with the
//! simulator.

use std::process::Command;

use anyhow::Result;

use crate::quick_tests::native_tests;
use crate::{checkout, node, process};

/// Records experiments on real servers, and compares them with the simulator. The servers must be on `PATH`,
/// and the recorder says how to get a missing one.
pub fn test() -> Result<()> {
    // Nothing may be compiled while servers are timed.
    process::run(native_tests().arg("--no-run"))?;
    node::set_up()?;
    let (twins, recordings) = (checkout::root().join("tests/twins"), checkout::target().join("twins"));
    process::empty(&recordings)?;
    process::run(node::npm().arg("ci").current_dir(&twins))?;
    process::run(Command::new("node").arg(twins.join("record.mjs")).arg("--out").arg(&recordings))?;
    process::run(
        native_tests()
            .args(["twins_agree", "--", "--include-ignored"])
            .env("FAULTLINE_RECORDINGS", &recordings),
    )?;
    let interleavings = recordings.join("transactions.json");
    process::run(Command::new("node").arg(twins.join("transactions.mjs")).arg("--out").arg(&interleavings))?;
    process::run(native_tests().arg("recorded_interleavings").env("FAULTLINE_INTERLEAVINGS", interleavings))
}
