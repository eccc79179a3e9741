//! On the command line: where keys are on a ring.

use faultline_ring::token_ring::coefficient_of_variation;
use serde_json::Value;
use std::process::Command;

// The report.

#[test]
fn the_report_tells_ownership() {
    let run = |json: bool| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_faultline"));
        command.args(["run", "zone-partition", "--duration-ms", "200"]).args(json.then_some("--json"));
        String::from_utf8(command.output().expect("it runs").stdout).expect("text")
    };
    let report: Value = serde_json::from_str(&run(true)).expect("JSON");
    let clusters = report["clusters"].as_array().expect("a list");
    let owned =
        &clusters.iter().find(|cluster| cluster["kind"] == "gossip_ring").expect("a ring")["ownership"];
    let shares: Vec<f64> = owned["nodes"]
        .as_array()
        .expect("a list")
        .iter()
        .map(|node| node["share"].as_f64().unwrap())
        .collect();
    assert_eq!(owned["nodes"][0]["node"], "ring-1");
    assert!((shares.iter().sum::<f64>() - 1.0).abs() < 1e-9);
    let told = owned["coefficient_of_variation"].as_f64().expect("a number");
    assert!((told - coefficient_of_variation(&shares)).abs() < 1e-9);
    assert!(run(false).contains("ownership of the ring"));
}
