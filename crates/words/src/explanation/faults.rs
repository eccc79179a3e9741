//! Describes faults in plain words, using the display names from the diagram.

use super::names::{Names, bold, list, shortened};
use super::seconds;
use crate::titles::capitalised;
use crate::titles::role_title;
use faultline_cluster::causes::{Cause, InjectedFault, Mechanism, Role};
use faultline_ledger::loss::LossCause;
use faultline_measure::written::whole;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_scenario::schema::Strategy;
use faultline_texts::text;
use std::rc::Rc;

/// Maximum number of faults that a heading names.
const NAMED_MAX: usize = 4;

/// Returns an explanation's heading, which lists its faults and their times. `faults` is `None` for harm
/// without a fault.
pub(super) fn heading(designs: &[Names], faults: Option<&[Rc<InjectedFault>]>) -> String {
    let Some(faults) = faults else { return text!("explanation.without-fault").to_string() };
    let timed = |fault: &Rc<InjectedFault>| {
        let (event, begin) = (capitalised(&event(designs, &fault.spec)), seconds(fault.began));
        let is_event =
            fault.is_operation() || matches!(fault.spec, FaultSpec::Crash { .. } | FaultSpec::Kill { .. });
        match fault.ended.map(seconds) {
            Some(end) if end != begin && !fault.is_operation() => {
                text!("explanation.fault.from-to", event, begin, end)
            }
            None if !is_event => text!("explanation.fault.from", event, begin),
            _ => text!("explanation.fault.at", event, begin),
        }
    };
    let more =
        (faults.len() > NAMED_MAX).then(|| text!("explanation.fault.more", count = faults.len() - NAMED_MAX));
    Vec::from_iter(faults.iter().take(NAMED_MAX).map(timed).chain(more)).join(" ").replace("**", "")
}

pub(super) fn sentence(designs: &[Names], fault: &FaultSpec) -> String {
    text!("explanation.fault.sentence", event = capitalised(&event(designs, fault)))
}

/// Returns a sentence on an additional fault that is also necessary or sufficient for a cause.
pub(super) fn other(names: &Names, cause: &Cause, (fault, role): (usize, Role)) -> String {
    let other = sentence(std::slice::from_ref(names), &names.run.injected_faults()[fault].spec);
    match role {
        Role::Sufficient => text!("explanation.why.also-enough", other),
        _ if cause.mechanism == Mechanism::Loss(LossCause::Failover) && Some(fault) < cause.fault => {
            text!("explanation.why.held-back", other)
        }
        _ => text!("explanation.why.also-needed", other),
    }
}

/// Returns the display names of a selector's targets, looked up in all designs, and whether they take a
/// singular verb.
fn selected(designs: &[Names], selector: &Selector) -> (String, bool) {
    let find = |find: &dyn Fn(&Names) -> Option<String>| designs.iter().find_map(find);
    let zones = selector.zones.iter().map(|zone| text!("said.fault.zone", zone));
    let regions = selector
        .regions
        .iter()
        .map(|region| text!("said.fault.region", region = faultline_texts::name(region)));
    let roles =
        selector.roles.iter().map(|role| text!("said.fault.every", role = role_title(role).unwrap_or(role)));
    let parts = selector.parts.iter().filter_map(|key| find(&|names| names.find_part(key)));
    let nodes = selector.nodes.iter().filter_map(|name| find(&|names| names.find_node(name)));
    let names = Vec::from_iter(
        zones.chain(regions).chain(roles).chain(parts).chain(shortened(nodes.collect())).map(bold),
    );
    match names.len() {
        _ if selector.all => (text!("said.fault.everything").to_string(), true),
        0 => (selector.describe(), true),
        count => {
            let is_plural = selector.parts.iter().any(|key| designs.iter().any(|names| names.is_plural(key)));
            (list(names), count == 1 && !is_plural)
        }
    }
}

/// Returns a clause that describes a fault as an event, without its time.
fn event(designs: &[Names], fault: &FaultSpec) -> String {
    let percent = |share: f64| (share * 1e7).round() / 1e5;
    let (nodes, one) =
        fault.selectors().first().map(|selector| selected(designs, selector)).unwrap_or_default();
    let with_direction = |fault: String, from: &Selector, to: &Selector| {
        let (sender, receiver) = (selected(designs, from).0, selected(designs, to).0);
        match (from.all, to.all) {
            (true, true) => fault,
            (false, true) => text!("said.fault.way.from", fault, from = sender),
            (true, false) => text!("said.fault.way.to", fault, to = receiver),
            (false, false) => text!("said.fault.way.from_to", fault, from = sender, to = receiver),
        }
    };
    match fault {
        FaultSpec::Crash { disk_lost, .. } => {
            text!("explanation.fault.crash", nodes, one, is_disk_lost = disk_lost)
        }
        FaultSpec::Kill { .. } => text!("explanation.fault.kill", nodes, one = one && !fault.names_places()),
        FaultSpec::Restart { .. } => text!("explanation.fault.restart", nodes, one),
        FaultSpec::Pause { .. } => text!("explanation.fault.pause", nodes, one),
        FaultSpec::SlowMachine { factor, .. } => text!("explanation.fault.slow-machine", nodes, one, factor),
        FaultSpec::SlowDisk { factor, .. } => text!("explanation.fault.slow-disk", nodes, one, factor),
        FaultSpec::Errors { share, .. } => {
            text!("explanation.fault.errors", nodes, one, share = percent(*share))
        }
        FaultSpec::ClockSkew { offset_ms, .. } => {
            text!(
                "explanation.fault.clock-skew",
                nodes,
                ms = whole(offset_ms.abs() as u64),
                is_ahead = *offset_ms > 0.0
            )
        }
        FaultSpec::ClockDrift { rate, .. } => text!("explanation.fault.clock-drift", nodes, rate),
        FaultSpec::Partition { groups } => {
            let name = |group: &Selector| {
                if group.all {
                    text!("explanation.fault.the-rest").to_string()
                } else {
                    selected(designs, group).0
                }
            };
            let others = list(groups.iter().skip(1).map(name).collect());
            text!("explanation.fault.partition", nodes, one, others, are_all_parted = groups.len() > 2)
        }
        FaultSpec::OneWayCut { to, .. } => {
            text!("explanation.fault.one-way-cut", from = nodes, to = selected(designs, to).0)
        }
        FaultSpec::Loss { from, to, probability } => {
            with_direction(text!("explanation.fault.loss", share = percent(*probability)), from, to)
        }
        FaultSpec::Delay { from, to, extra } => {
            let delay = match extra.mean_ms() {
                Some(ms) if ms < 10.0 => {
                    text!("explanation.fault.delay-by", ms = (ms * 100.0).round() / 100.0)
                }
                Some(ms) => text!("explanation.fault.delay-by", ms = whole(ms.round() as u64)),
                None => text!("explanation.fault.delay").to_string(),
            };
            with_direction(delay, from, to)
        }
        FaultSpec::Deploy { rollout, .. } => match rollout.strategy {
            Strategy::AllAtOnce => text!("explanation.fault.deploy.all-at-once", nodes),
            Strategy::Rolling => text!("explanation.fault.deploy.rolling", nodes),
            Strategy::Canary => text!("explanation.fault.deploy.canary", nodes),
        },
        FaultSpec::LoadSpike { factor } => text!("explanation.fault.load", factor),
        FaultSpec::HotKey { share } => text!("explanation.fault.hot-key", share = percent(*share)),
        FaultSpec::ScaleWorkers { workers } => text!("explanation.fault.workers", workers),
        FaultSpec::Poison { share } => text!("explanation.fault.poison", share = percent(*share)),
        _ if let Some(database) = fault.database() => {
            let database = designs
                .iter()
                .find_map(|names| names.find_part(database))
                .unwrap_or_else(|| database.to_string());
            text!("said.fault.on_database", fault = fault.describe_action(), database = bold(database))
        }
        _ => designs.iter().fold(fault.describe(), |label, names| names.put_into(&label)),
    }
}
