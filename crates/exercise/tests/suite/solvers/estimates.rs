//! Solvers of the estimates.

use super::{int, items};
use serde_json::{Value, json};

/// Solves the exercise by brute force. With `errs`, it imitates a student who
/// takes milliseconds for seconds.
pub fn littles_law(case: &Value, errs: bool) -> Value {
    let (get, second) =
        (|name: &str| case[name].as_f64().unwrap_or(f64::NAN), if errs { 1.0 } else { 1000.0 });
    let (rate, response, service) =
        (get("rate_per_s"), get("response_ms") / second, get("service_ms") / second);
    let workers = (1..5000)
        .find(|workers| rate * service * 100.0 <= get("target_percent") * f64::from(*workers) + 1e-6);
    json!({
        "inside": rate * response, "response": second * get("inside") / rate, "rate": get("inside") / response,
        "utilisation": 100.0 * rate * service / get("workers"), "capacity": get("workers") / service,
        "waiting": rate * response - rate * service, "workers": workers,
    })
}

/// Solves the exercise by brute force. With `errs`, it imitates a student who
/// divides by 1,024.
pub fn storage_bandwidth(case: &Value, errs: bool) -> Value {
    let (get, kilo) = (
        |name: &str, default: f64| case[name].as_f64().unwrap_or(default),
        if errs { 1024.0 } else { 1000.0 },
    );
    let (uploads, kilobytes) = (get("uploads_per_day", 0.0), get("size_kb", 0.0));
    let storage = uploads * kilobytes * get("days", 0.0) * get("copies", 0.0) / (kilo * kilo * kilo);
    let bits = uploads * kilobytes * 8000.0 / 86_400.0;
    let bandwidth = match case["cdn_percent"].as_f64() {
        Some(hits) => {
            bits * get("downloads_per_upload", 0.0) * (1.0 - hits / 100.0) * get("peak_factor", 0.0) / 1e9
        }
        None => bits / 1e6,
    };
    json!({"storage": storage * 100.0 / get("fill_percent", 100.0), "rate": uploads / 86_400.0, "bandwidth": bandwidth})
}

/// Adds up the probabilities of all states of a stage that work.
/// With `errs`, it imitates a student who takes the weakest stage.
pub fn availability(case: &Value, errs: bool) -> Value {
    let stages = items(&case["stages"]).iter().map(|stage| {
        let (up, machines) = (int(&stage["permille"]) as f64 / 1000.0, int(&stage["machines"]));
        let working =
            (0_u32..1 << machines).filter(|state| i64::from(state.count_ones()) >= int(&stage["needed"]));
        working
            .map(|state| {
                (0..machines)
                    .map(|machine| if state >> machine & 1 == 1 { up } else { 1.0 - up })
                    .product::<f64>()
            })
            .sum::<f64>()
    });
    let total = if errs { stages.fold(1.0, f64::min) } else { stages.product() };
    json!({"availability": 100.0 * total, "downtime": 8760.0 * (1.0 - total)})
}
