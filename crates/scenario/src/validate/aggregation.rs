//! Workers that add events up: what they can read, and who can take their sums.

use super::{Checked, part_path};
use crate::design::{Content, Design, Wire};
use crate::error::ScenarioError;
use crate::kind::Kind;
use crate::limits::TABLE_ROWS_MAX;
use crate::meaning::Meaning;
use crate::schema::{Delivery, Scenario, VersionsMode, WorkersSection};

pub(super) fn check(index: usize, design: &Design, part: usize, scenario: &Scenario) -> Checked {
    let (Some(workers), Some(source)) = (design.aggregator(part), design.source_of(part)) else {
        return Ok(());
    };
    let path = part_path(index, design, part);
    super::service::spares(&format!("{path}.spares"), workers)?;
    if let Some((field, problem)) = wrong_setting(design, part, workers, scenario) {
        return Err(ScenarioError::wrong(format!("{path}.{field}"), problem));
    }
    let key = |part: usize| &design.parts[part].key;
    let is_queue = design.kind_of(source) == Kind::Queue;
    let problem = if design.channels_read_by(part).count() > 1 {
        "add events up, which they can do for one log or one queue: add other workers for the second"
            .to_string()
    } else if design
        .called_by(part)
        .all(|wire| matches!(wire.meaning, Meaning::Reads | Meaning::Invalidates | Meaning::Consults))
    {
        "would have nowhere to write the sums: draw a wire from there to a store".to_string()
    } else if let Some(other) = design.readers(source).find(|other| is_queue && *other != part) {
        format!(
            "would add up only some of the messages, because {} take the others out of {}: use an event log, which gives every event to both",
            key(other),
            key(source)
        )
    } else if let Some(first) = design.aggregators().find(|first| design.behind_sums(*first).contains(&part))
    {
        match first == part {
            true => "would get their own sums back as events: take a wire of that loop away".to_string(),
            false => {
                format!("would count the sums of {} as single events: let them pass events on", key(first))
            }
        }
    } else if is_queue
        && design
            .wires_to(source)
            .any(|wire| design.kind_of(wire.from) == Kind::Users && wire.meaning != Meaning::Instead)
    {
        format!(
            "add up what users send to {}, so it has to take their writes in place of a store: let that wire mean `instead`, with a store for the sums",
            key(source)
        )
    } else {
        return Ok(());
    };
    Err(ScenarioError::wrong(path, problem))
}

fn wrong_setting(
    design: &Design,
    part: usize,
    workers: &WorkersSection,
    scenario: &Scenario,
) -> Option<(&'static str, String)> {
    let unused = [
        (
            "attempts",
            workers.attempts > 0,
            "is for workers that pass events on; these try a sum until it is stored: leave it out",
        ),
        ("one_thread", workers.one_thread, "is for workers that pass events on: leave it out"),
        (
            "hot_windows",
            workers.hot_windows.is_some(),
            "needs `readers`, which know of cold storage: leave it out",
        ),
        (
            "enrichment",
            workers.enrichment.is_some(),
            "needs the titles of a counting service: leave it out, and let a wire from the workers mean `consult`",
        ),
    ];
    if let Some((field, _, problem)) = unused.into_iter().find(|(_, is_set, _)| *is_set) {
        return Some((field, problem.to_string()));
    }
    let windows = (scenario.windows_span_ms() / workers.window_ms).ceil() + 1.0;
    let rows = f64::from(scenario.workload.keys) * windows * f64::from(design.sub_counts_of(part));
    if rows > TABLE_ROWS_MAX as f64 {
        let problem = format!(
            "makes {rows:.0} rows of sums, and at most {TABLE_ROWS_MAX} are allowed: choose a longer window, fewer `workload.keys` or a shorter run"
        );
        return Some(("window_ms", problem));
    }
    let is_idempotent = workers.delivery == Delivery::EffectivelyOnce;
    design.sum_stores(part).into_iter().find_map(|store| {
        let (Content::Ring(ring), key) = (&design.parts[store].content, &design.parts[store].key) else { return None };
        let problem = match ring.versions {
            VersionsMode::LastWriteWins if is_idempotent => return None,
            VersionsMode::GCounter | VersionsMode::PnCounter if !is_idempotent => return None,
            VersionsMode::GCounter | VersionsMode::PnCounter => {
                format!("writes whole sums, and {key} has counters, which can only be added to: choose `at_least_once`, or `last_write_wins` for its `versions`")
            }
            VersionsMode::LastWriteWins => {
                format!("adds to rows, which {key} can do only with counters: choose `effectively_once`, or `g_counter` for its `versions`")
            }
            _ => format!("needs rows that can be replaced or added to: choose `last_write_wins` or `g_counter` for the `versions` of {key}"),
        };
        Some(("delivery", problem))
    })
}

/// What a wire cannot do because it carries sums, or because it carries none. Continues "leads from one to the other, ".
pub(super) fn wrong_wire(design: &Design, wire: &Wire) -> Option<&'static str> {
    let is_plain = wire.share.is_none() && wire.fan_out.is_none() && wire.into.is_none();
    Some(match wire.meaning {
        Meaning::Archives if !design.adds_up(wire.from) => {
            "and only workers that add events up archive them: let the wire mean `write`"
        }
        _ if !design.sends_sums(wire.from) => return None,
        Meaning::Deduplicates => {
            "and sums have no duplicates to drop: take the wire away, and set `deduplicate_views` of the workers that add up"
        }
        Meaning::Requeues => "and sums cannot go round a loop as events: take the wire away",
        Meaning::Instead => "and carries sums, which take the place of no write: let the wire mean `notify`",
        Meaning::Derives => {
            "and carries sums, which have rows of their own already: let the wire mean `write`"
        }
        _ if !is_plain
            || !wire.data().is_empty() && !design.has_own_kinds() && wire.meaning == Meaning::Reads =>
        {
            "and has to carry all events or all sums: leave `share`, `data`, `fan_out` and `into` out"
        }
        _ => return None,
    })
}

/// Whether the additions of `workload.counts` can get to a store as they are. Those that an aggregator adds up cannot.
pub(super) fn gets_additions(design: &Design, store: &str, scenario: &Scenario) -> bool {
    let is_added_to = |data: &str| {
        design.aggregator_of(data).is_none()
            && design
                .passed(design.parts_of(Kind::Users), data, true)
                .iter()
                .any(|part| design.parts[*part].key == store)
    };
    scenario.workload.counts
        && (design.aggregators().next().is_none() || design.kinds(&scenario.workload).any(is_added_to))
}
