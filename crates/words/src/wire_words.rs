//! The words on a wire that say which requests take it.

use faultline_scenario::Scenario;
use faultline_scenario::design::{Design, Wire};
use faultline_scenario::flow::{Reason, Step};
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::{Meaning, Operations};
use faultline_texts::{separator, text};

/// Returns a label for each wire of a design: the operations, the share and the fan-out that go with its meaning.
pub fn wire_scopes(design: &Design, scenario: &Scenario) -> Vec<String> {
    let flows = design.flows(scenario);
    let steps = flows.requests.iter().flat_map(|request| &request.paths).flat_map(|path| &path.steps);
    let scope = |(place, wire): (usize, &Wire)| {
        let operations = match wire.meaning {
            Meaning::Asks => {
                Some(carried(design, &Vec::from_iter(steps.clone().filter(|step| step.wire == place))))
            }
            // The wire's rate includes the rows that are put into the cache, and those that are evicted.
            Meaning::Caches => Some(text!("wire.carries.fills")),
            Meaning::Consults if steps.clone().all(|step| step.wire != place) => {
                Some(text!("wire.carries.nothing"))
            }
            Meaning::Notifies => wire.on.filter(|on| *on != Operations::Writes).map(Operations::words),
            _ => wire.on.filter(|on| *on != Operations::Both).map(Operations::words),
        };
        let share = wire.sampled_share();
        let percent = (share < 1.0).then(|| format!("{} %", (share * 1e4).round() / 1e2));
        let rows = wire.fan_out.filter(|rows| *rows > 1).map(|rows| format!("× {rows}"));
        Vec::from_iter(operations.map(str::to_string).into_iter().chain(percent).chain(rows))
            .join(separator())
    };
    design.wires.iter().enumerate().map(scope).collect()
}

/// Names the requests that take a wire which asks, given their steps along it.
fn carried(design: &Design, steps: &[&Step]) -> &'static str {
    let has = |is_write: bool| steps.iter().any(|step| step.traffic.is_write() == is_write);
    let is_search = |step: &&Step| design.kind_of(step.to) == Kind::Service && design.only_searches(step.to);
    match (has(false), has(true)) {
        (true, true) => text!("wire.carries.both"),
        (true, false) if steps.iter().all(is_search) => text!("wire.search"),
        (true, false) => text!("wire.on.reads"),
        (false, true) if steps.iter().all(|step| step.reason == Reason::DualWrite) => {
            text!("wire.carries.dual-write")
        }
        (false, true) => text!("wire.on.writes"),
        (false, false) => text!("wire.carries.nothing"),
    }
}
