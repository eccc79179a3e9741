//! A CDN before the readers of a counting service.

use faultline_board::{Drawing, Kind};
use faultline_report::run_report::RunReport;
use faultline_test_runs::{run, scenario};
use serde_json::{Value, json};

fn report(drawing: &Drawing) -> Value {
    let file = json!({"version": 1, "name": "views", "title": "Views", "duration_ms": 14_000,
        "workload": {"rate_per_s": 600, "reads": 0.6, "keys": 30, "clients": 3}, "clusters": [{"design": drawing.design()}]});
    json!(RunReport::of(&run(scenario(&file)), None, None))["clusters"][0].take()
}

#[test]
fn it_spares_the_readers_and_shows_views_later_and_the_board_puts_it_in_and_takes_it_out() {
    let mut drawing = Drawing::default();
    for kind in [Kind::Users, Kind::Collectors, Kind::Database] {
        drawing.add(kind, None, None).unwrap();
    }
    let without = report(&drawing);
    let cdn = drawing.add(Kind::Cdn, Some("readers"), None).unwrap();
    assert_eq!(cdn.unwired, None);
    drawing.set(&cdn.key, "ttl_ms", 4_000.into());
    let with = report(&drawing);
    let of_both =
        |pointer| [&without, &with].map(|report| report.pointer(pointer).unwrap().as_f64().unwrap());
    let ([asked, spared], [soon, late]) =
        (of_both("/parts/readers/handled"), of_both("/service/shown_after_ms/p99"));
    assert!(spared * 4.0 < asked, "{spared} of {asked}");
    assert!(late > 4_000.0 && late < soon + 5_000.0 && soon < 3_000.0, "{soon} {late}");
    assert_eq!(of_both("/operations/failed"), [0.0; 2]);
    drawing.remove(&cdn.key);
    assert_eq!(report(&drawing)["parts"], without["parts"]);
}
