//! Requests of several steps: what they have to do with data, with the rest of the workload, and with who does the steps.

use super::{Checked, design, part_path};
use crate::ScenarioError;
use crate::design::{Content, Design};
use crate::flow::closure;
use crate::meaning::Meaning;
use crate::requests::{program, steps};
use crate::schema::{Scenario, VersionsMode};
use faultline_workload::data::Kinds;
use faultline_workload::operation::KeyId;
use faultline_workload::steps::{Act, Step};
use std::collections::BTreeSet;

/// Kinds of requests at most.
const REQUESTS_MAX: usize = 16;

pub(super) fn check(scenario: &Scenario) -> Checked {
    let workload = &scenario.workload;
    if workload.requests.is_empty() {
        return Ok(());
    }
    let wrong = |path: &str, problem: String| Err(ScenarioError::wrong(path, problem));
    if workload.requests.len() > REQUESTS_MAX {
        let problem = format!("has {} kinds; at most {REQUESTS_MAX} are allowed", workload.requests.len());
        return wrong("workload.requests", problem);
    }
    let others = [
        ("counts", f64::from(u8::from(workload.counts))),
        ("deletes", workload.deletes),
        ("scans", workload.scans),
        ("tops", workload.tops),
        ("joins", workload.joins),
    ];
    if let Some((field, _)) = others.iter().find(|(_, value)| *value > 0.0) {
        let problem = format!("says what is done, and so does `workload.{field}`; leave one of them out");
        return wrong("workload.requests", problem);
    }
    let names: Vec<&str> = workload.kinds_of_data().collect();
    let mut every: Vec<Vec<Step>> = Vec::new();
    for (name, request) in &workload.requests {
        design::name("workload.requests", "a kind of request", "book-a-seat", name)?;
        let path = format!("workload.requests.{name}");
        let mut steps = steps(&path, request, workload)?;
        let is_program = program(&path, request, workload)?.is_some();
        for (place, step) in steps.iter().enumerate().filter(|_| !is_program) {
            let has_read = |other: &Step| other.act == Act::Read && other.data == step.data;
            if step.act == Act::WriteIfUnchanged && !steps[..place].iter().any(has_read) {
                let data = names[step.data];
                let read = format!("read {data}");
                let problem =
                    format!("does not know what was there; a step before it must be \"{}\"", read.trim_end());
                return wrong(&format!("{path}.steps[{place}]"), problem);
            }
        }
        // A program needs a service even if it has only one row, as a request of two steps does.
        if is_program && steps.len() == 1 {
            steps.push(steps[0]);
        }
        every.push(steps);
    }
    let shares: Vec<f64> = workload.data.values().map(|data| data.share).collect();
    let kinds = Kinds::new(&shares);
    let touched: BTreeSet<usize> = every.iter().flatten().map(|step| step.data).collect();
    let is_empty = |data: &usize| !(0..workload.keys as KeyId).any(|key| kinds.of(key) == *data);
    if let Some(data) = touched.into_iter().find(is_empty) {
        let problem = format!(
            "has no row of {0} among {1} keys; give {0} a larger `share`, or raise `workload.keys`",
            names[data], workload.keys
        );
        return wrong("workload.data", problem);
    }
    for (index, cluster) in scenario.clusters.iter().enumerate() {
        served(index, &Design::of(cluster), &names, &every)?;
    }
    Ok(())
}

/// Whether a design has somebody who does the steps, and whom that can ask for all of them.
fn served(cluster: usize, design: &Design, names: &[&str], every: &[Vec<Step>]) -> Checked {
    let wrong =
        |part: usize, problem: String| Err(ScenarioError::wrong(part_path(cluster, design, part), problem));
    let parts = 0..design.parts.len();
    let is_users = |part: &usize| matches!(design.parts[*part].content, Content::Users(_));
    for users in parts.clone().filter(is_users) {
        if design.service().is_some() {
            let problem = "call a counting service, which takes views alone; leave `workload.requests` out";
            return wrong(users, problem.to_string());
        }
        let several = || every.iter().filter(|steps| steps.len() > 1);
        for first in first_services(design, users, names) {
            if !matches!(design.parts[first].content, Content::Service(_)) && several().next().is_some() {
                let problem = format!(
                    "ask {} themselves, and their requests have several steps, which a service does; put one between them",
                    design.parts[first].key
                );
                return wrong(users, problem);
            }
            for data in several().flatten().map(|step| names[step.data]) {
                let is_told = design
                    .called_by(first)
                    .any(|wire| wire.meaning == Meaning::Notifies && design.carries(wire, data));
                let is_kept = is_told || design.asked_for(first, data).next().is_some();
                if !design.is_store(first) && !is_kept && design.published_to(first, data).is_none() {
                    let problem = format!(
                        "does requests that also need {data}, and has no wire for that: draw one, or name {data} on one"
                    );
                    return wrong(first, problem);
                }
            }
        }
    }
    let conditional = every.iter().flatten().filter(|step| step.act == Act::WriteIfUnchanged);
    for data in conditional.map(|step| names[step.data]) {
        let store = design.record_of(data);
        let cannot = |store: &usize| matches!(&design.parts[*store].content, Content::Ring(ring) if ring.versions != VersionsMode::CompareAndSet);
        if let Some(ring) = store.filter(cannot) {
            let problem = "keeps the last write, whatever was there, and a request writes there only if nothing has changed; \
                           give such data to a database, or choose the `versions` compare_and_set";
            return wrong(ring, problem.to_string());
        }
    }
    let mut conditional = every.iter().flatten().filter(|step| step.act == Act::WriteIfUnchanged);
    let behind = parts.clone().find(|part| design.behind(*part).is_some());
    match behind.filter(|_| conditional.any(|step| design.is_written_later(names[step.data]))) {
        Some(cache) => {
            let problem = "writes behind, and a request writes there only if nothing has changed, which nobody knows by then: leave \
                           its wire to the store out";
            wrong(cache, problem.to_string())
        }
        None => Ok(()),
    }
}

/// Whom people reach first that does more than to pass requests on. Steps take the way of writes.
fn first_services(design: &Design, users: usize, names: &[&str]) -> Vec<usize> {
    let is_router = |part: &usize| design.kind_of(*part).is_router();
    let further = |part: usize| {
        names.iter().filter(|_| is_router(&part)).flat_map(|data| design.routes(part, data, true)).collect()
    };
    closure([users], further).into_iter().filter(|part| !is_router(part)).collect()
}
