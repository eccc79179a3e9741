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
            let [from, to] = <[usize; 2]>::from(wire.drawn()).map(|end| &design.parts[end].key);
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
        if design.service().is_some() && (kind == Kind::Queue || kind.is_sink()) {
            return wrong("has no work beside a counting service: give it a design of its own");
        }
        let further = |part: usize| design.downstream(part);
        if matches!(kind, Kind::Service | Kind::Workers | Kind::LoadBalancer)
            && closure(further(part), further).contains(&part)
        {
            return wrong(&format!(
                "{is} in a circle of calls, so a request would wait for itself: take one of the wires away, or put a queue and workers into the circle"
            ));
        }
        if let Some(problem) = wrong_shares(design, part, scenario) {
            return wrong(&problem);
        }
    }
    Ok(())
}

/// The routes of a part cannot have more than all of its requests.
fn wrong_shares(design: &Design, part: usize, scenario: &Scenario) -> Option<String> {
    let sum = |(data, is_write): (&str, bool)| {
        design.asked(part, data, is_write).filter_map(|wire| wire.share).sum::<f64>()
    };
    let requests = design.kinds(&scenario.workload).flat_map(|data| [(data, false), (data, true)]);
    let most = requests.filter(|_| design.chooses(part)).map(sum).fold(0.0, f64::max);
    (most > 1.0 + 1e-9).then(|| {
        format!("would send {:.0} % of the requests along wires with a `share`: lower these until they add up to at most 100 %", most * 100.0)
    })
}

/// Continues "leads from one to the other, ".
fn wrong_with(design: &Design, wire: &Wire, scenario: &Scenario) -> Option<String> {
    let (from, to) = (design.kind_of(wire.from), design.kind_of(wire.to));
    let (tail, head) = wire.drawn();
    let possible = meanings(design.kind_of(tail), design.kind_of(head));
    let earlier = || design.called_by(wire.from).take_while(|other| !std::ptr::eq(*other, wire));
    let takes_writes =
        |channel: usize| design.wires_to(channel).any(|other| other.meaning == Meaning::Instead);
    let is_only_requeued = |channel: usize| {
        design.wires_to(channel).all(|other| matches!(other.meaning, Meaning::Reads | Meaning::Requeues))
    };
    let is_restricted = wire.on.is_some() || wire.share.is_some();
    let has_own_rows = wire.fan_out.is_some() || wire.into.is_some();
    let problem = match wire.meaning {
        _ if design.service().is_some()
            && matches!((from, to), (Kind::Users, Kind::Cdn) | (Kind::Cdn, Kind::Readers))
            && !has_own_rows
            && !is_restricted
            && wire.meaning == Meaning::Asks =>
        {
            return None;
        }
        _ if design.service().is_some()
            && (!is_basic(from, to) || wire.is_stated || has_own_rows || is_restricted) =>
        {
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
        _ if let Some(problem) = super::aggregation::wrong_wire(design, wire) => problem,
        meaning if wire.on.is_some() && !meaning.takes_operations(from) => {
            "which is not for reads or writes of its own choosing; only wires that ask, and those by which a service consults or notifies, are: leave `on` out"
        }
        meaning if wire.share.is_some() && !meaning.takes_share(from) => {
            "which has to carry everything that it is for: leave `share` out"
        }
        Meaning::Writes if wire.share.is_some() && design.is_writer(wire.from) => {
            "and the writes that do not take it would never be stored: leave `share` out"
        }
        _ if wire.share.is_some()
            && design.chooses(wire.from)
            && design.is_route(wire)
            && design.called_by(wire.from).filter(|other| design.is_route(other)).count() == 1 =>
        {
            "and no other wire takes the rest of the requests: draw a second one, or leave `share` out"
        }
        Meaning::Reads
            if earlier().any(|other| {
                other.meaning == Meaning::Reads && [to, design.kind_of(other.to)].contains(&Kind::EventLog)
            }) =>
        {
            "and workers read either one event log or several queues: add other workers for it"
        }
        Meaning::Reads
            if !is_only_requeued(wire.to)
                && earlier().any(|other| {
                    other.meaning == Meaning::Reads
                        && !is_only_requeued(other.to)
                        && takes_writes(other.to) != takes_writes(wire.to)
                }) =>
        {
            "and one of their queues takes writes in place of a store while the other only hears of them: add other workers for it"
        }
        Meaning::Instead if from == Kind::Workers && !design.is_writer(wire.from) => {
            "and these workers only hear of writes that are stored already: let the wire mean `notify`"
        }
        Meaning::Asks if to == Kind::Cache && !design.reads_through(wire.to) => {
            "which has no store to fetch rows from: draw a wire from it to a store, and let that mean `read_through`"
        }
        Meaning::Consults if to == Kind::Cache && !design.is_store(wire.to) => {
            "which is nobody's store and has no rows to ask for: let the wire mean `deduplicate`"
        }
        Meaning::Stores if design.reads_through(wire.to) => {
            "which only has copies of the rows of its store: let the wire mean `ask`"
        }
        Meaning::Caches | Meaning::Invalidates | Meaning::Deduplicates if design.is_store(wire.to) => {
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
        Meaning::Notifies | Meaning::Captures if takes_writes(wire.to) => {
            "which takes the writes of others in place of their stores: add a second log or queue"
        }
        Meaning::Notifies | Meaning::Consults
            if from == Kind::Service && design.passes_writes(wire) && overwrites(design, wire) =>
        {
            "which would write the same rows to the same store again: take one of the two ways away"
        }
        Meaning::Replicates | Meaning::Derives | Meaning::Writes
            if merges(design, wire.to) && !design.sends_sums(wire.from) =>
        {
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
