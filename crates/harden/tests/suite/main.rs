//! The tests of this crate, in one binary.

mod cheapest;
mod cures;
mod generated;
mod known_results;
mod weak_spots;

use faultline_harden::{Hardening, Request};
use faultline_scenario::fault_model::FaultModel;
use faultline_test_runs::scenario;
use faultline_test_runs::sketches::drawn;
use serde_json::{Value, json};

const NO_LOSS: &str = "no-acknowledged-write-lost";
const ANSWERED: &str = "answered:95%";

/// Returns a design of default parts with light traffic.
fn design(wires: &str) -> Value {
    let mut file = drawn(wires);
    file["duration_ms"] = 30_000.into();
    file["workload"] = json!({"rate_per_s": 60, "reads": 0.7, "keys": 500, "clients": 6});
    file
}

fn request(file: &Value, promises: &[&str], model: &str) -> Request {
    let promises = promises.iter().map(|promise| promise.parse().unwrap()).collect();
    let mut request = Request::new(scenario(file), 0, promises, FaultModel::named(model).unwrap());
    request.guesses = 8;
    request
}

fn table(request: Request, threads: usize) -> Hardening {
    let mut hardening = Hardening::new(request).unwrap();
    faultline_jobs::finish(&mut hardening, threads);
    hardening
}

fn hardened(request: Request, threads: usize) -> Hardening {
    let mut hardening = table(request, threads);
    hardening.make_it_hold(Vec::new());
    faultline_jobs::finish(&mut hardening, threads);
    hardening
}
