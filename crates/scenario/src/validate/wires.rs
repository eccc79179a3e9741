//! What the wires of a design mean together.

use super::{Checked, part_path};
use crate::design::{Content, Design, Wire};
use crate::error::ScenarioError;
use crate::flow::closure;
use crate::kind::{Kind, is_basic};
use crate::meaning::{Meaning, meanings};
use crate::requests::rows_by_kind;
use crate::schema::{Scenario, VersionsMode};

pub(super) fn check(index: usize, design: &Design, scenario: &Scenario) -> Checked {
    for (place, wire) in design.wires.iter().enumerate() {
        if let Some(problem) = wrong_with(design, wire, scenario) {
            let [from, to] = [wire.from, wire.to].map(|end| &design.parts[end].key);
            return Err(ScenarioError::wrong(
                format!("clusters[{index}].design.wires[{place}]"),
                format!("leads from {from} to {to}, {problem}"),
            ));
        }
    }
    for part in 0..design.parts.len() {
        let wrong = |problem: &str| Err(ScenarioError::wrong(part_path(index, design, part), problem));
        let kind = design.kind_of(part);
        let is = if matches!(kind, Kind::Workers | Kind::Users) { "are" } else { "is" };
        if design.service().is_some() && matches!(kind, Kind::Queue | Kind::SearchIndex | Kind::ThirdParty) {
            return wrong("has no work beside a counting service: give it a design of its own");
        }
        let further = |part: usize| -> Vec<usize> {
            let goes_on = |wire: &&Wire| {
                !matches!(wire.meaning, Meaning::Reads | Meaning::Replicates | Meaning::Invalidates)
            };
            // A connector does not send on what was made of another write.
            let ends = |wire: &&Wire| wire.meaning == Meaning::Derives && design.is_store(wire.to);
            design
                .called_by(part)
                .filter(goes_on)
                .filter(|wire| !ends(wire))
                .map(|wire| wire.to)
                .chain(design.readers(part))
                .collect()
        };
        if matches!(kind, Kind::Service | Kind::Workers | Kind::LoadBalancer)
            && closure(further(part), further).contains(&part)
        {
            return wrong(&format!(
                "{is} in a circle of wires, so a request would go round without end: take one of them away"
            ));
        }
    }
    Ok(())
}

/// Continues "leads from one to the other, ".
fn wrong_with(design: &Design, wire: &Wire, scenario: &Scenario) -> Option<String> {
    let (from, to) = (design.kind_of(wire.from), design.kind_of(wire.to));
    let possible = meanings(from, to);
    let is_before = |other: &&Wire| other.to != wire.to;
    let has_earlier =
        |is_meant: &dyn Fn(&Wire) -> bool| design.called_by(wire.from).take_while(is_before).any(is_meant);
    let writes_to_log =
        |wire: &Wire| design.kind_of(wire.to) == Kind::EventLog && wire.meaning != Meaning::Reads;
    let has_own_rows = wire.fan_out.is_some() || wire.into.is_some();
    let problem = match wire.meaning {
        _ if design.service().is_some()
            && matches!((from, to), (Kind::Users, Kind::Cdn) | (Kind::Cdn, Kind::Readers))
            && !has_own_rows
            && wire.meaning == Meaning::Asks =>
        {
            return None;
        }
        _ if design.service().is_some() && (!is_basic(from, to) || wire.is_stated || has_own_rows) => {
            "which has no meaning beside a counting service: take it away"
        }
        _ if design.service().is_some() => return None,
        _ if has_own_rows && (wire.meaning != Meaning::Derives || !possible.contains(&Meaning::Derives)) => {
            "and only workers that write rows of their own have `fan_out` or `into`: leave that out"
        }
        meaning if !possible.contains(&meaning) => {
            let names: Vec<&str> = possible.iter().map(|meaning| meaning.name()).collect();
            return Some(format!(
                "which cannot mean {}; `as` must be one of: {}",
                meaning.name(),
                names.join(", ")
            ));
        }
        _ if writes_to_log(wire) && has_earlier(&writes_to_log) => {
            "a second event log to write to; one is enough, and several groups of workers can read it"
        }
        Meaning::Reads if has_earlier(&|other| other.meaning == Meaning::Reads) => {
            "and workers read only one log or queue: add other workers for it"
        }
        Meaning::Caches if has_earlier(&|other| other.meaning == Meaning::Caches) => {
            "a second cache to look into; one is enough, and it can have more nodes. For data of its own, such as feeds, let the wire mean `store`"
        }
        Meaning::Searches | Meaning::Indexes
            if has_earlier(&|other| design.kind_of(other.to) == Kind::SearchIndex) =>
        {
            "a second index to search; one is enough, and it can have more shards"
        }
        Meaning::Caches | Meaning::Invalidates if design.is_store(wire.to) => {
            "which is the store of others and so cannot be a cache too: add a second cache"
        }
        Meaning::Invalidates if design.behind(wire.to).is_some() => {
            "which has the newest writes itself, so nothing is to be removed there: take the wire away"
        }
        Meaning::Counts if !design.rate_limit(wire.from).is_some_and(|limit| limit.shared) => {
            "where it has nothing to count: turn on its `rate_limit` and `rate_limit.shared`"
        }
        Meaning::Writes if design.would_overwrite(wire) => {
            "where the rows are written already, and old events would overwrite newer writes: let the workers write rows of their own"
        }
        Meaning::Notifies | Meaning::Captures
            if design.wires_to(wire.to).any(|other| other.meaning == Meaning::Instead) =>
        {
            "which takes the writes of others in place of their stores: add a second log or queue"
        }
        Meaning::Notifies | Meaning::Consults if from == Kind::Service && overwrites(design, wire) => {
            "which would write the same rows to the same store again: take one of the two ways away"
        }
        Meaning::Replicates | Meaning::Derives | Meaning::Writes if merges(design, wire.to) => {
            "a ring that must keep the last write then: choose `last_write_wins` for its `versions`"
        }
        Meaning::Derives if let Some(data) = &wire.into => return wrong_kind(data, scenario),
        _ => return None,
    };
    Some(problem.to_string())
}

/// Whether a service that is called beside the stores writes to a store that has the last word on something.
fn overwrites(design: &Design, wire: &Wire) -> bool {
    let carried = design.named_kinds().filter(|data| design.carries(wire, data));
    let mut records = carried.filter_map(|data| Some((data, design.record_of(data)?)));
    records.any(|(data, record)| design.stores_behind(wire.to, data).contains(&record))
}

fn merges(design: &Design, part: usize) -> bool {
    matches!(&design.parts[part].content, Content::Ring(ring) if ring.versions != VersionsMode::LastWriteWins)
}

fn wrong_kind(data: &str, scenario: &Scenario) -> Option<String> {
    let workload = &scenario.workload;
    match workload.data.keys().position(|kind| kind == data) {
        None => Some(format!(
            "and writes {}, which is no kind of `workload.data`: add it there",
            crate::error::shortened(data)
        )),
        Some(kind) if rows_by_kind(workload).of(kind).is_empty() => {
            Some(format!("and writes {data}, which has no rows: raise `workload.keys`"))
        }
        Some(_) => None,
    }
}
