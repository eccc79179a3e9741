//! A counting service in front of a cluster.

use super::Checked;
use super::clusters::{machine, up_to_another};
use crate::design::Design;
use crate::error::ScenarioError;
use crate::limits::{SERVICE_NODES_MAX, TABLE_ROWS_MAX};
use crate::prices::PriceSheet;
use crate::schema::{
    ClusterSection, Delivery, DesignSection, LogSection, ModelMode, Scenario, ServiceSection, Stored,
    VersionsMode, WorkersSection, WorkloadSection,
};

pub(super) fn check(
    path: &str,
    scenario: &Scenario,
    cluster: &ClusterSection,
    design: &Design,
    prices: &PriceSheet,
) -> Checked {
    let Some(service) = design.service() else { return Ok(()) };
    let ClusterSection::Design(drawn) = cluster else {
        return whole(&format!("{path}.service"), scenario, design, service, prices);
    };
    whole("", scenario, design, service, prices).map_err(|error| in_parts(path, drawn, error))
}

/// An error of a counting service whose parts were drawn: there each setting stands in the part that it belongs to.
fn in_parts(path: &str, drawn: &DesignSection, error: ScenarioError) -> ScenarioError {
    error.moved(|field| {
        let field = field.trim_start_matches('.');
        let (part, rest) = field.split_once('.').unwrap_or((field, ""));
        let kind = if part == "log" { "event_log" } else { part };
        match drawn.parts.iter().find(|(_, part)| part.kind().is_counting() && part.kind().name() == kind) {
            Some((key, _)) => format!("{path}.parts.{key}.{kind}.{rest}"),
            None => format!("{path}.counting.{field}"),
        }
    })
}

fn whole(
    path: &str,
    scenario: &Scenario,
    design: &Design,
    service: &ServiceSection,
    prices: &PriceSheet,
) -> Checked {
    let at = |field: &str| format!("{path}.{field}");
    log(&at("log"), &service.log)?;
    spares(&at("workers.spares"), &service.workers)?;
    let is_set = [service.workers.attempts > 0, service.workers.one_thread];
    if let Some((field, _)) = crate::kind::OF_PLAIN_WORKERS.iter().zip(is_set).find(|(_, is_set)| *is_set) {
        let problem = "is for workers that write events to a store, and these count views; leave it out";
        return Err(ScenarioError::wrong(at(&format!("workers.{field}")), problem));
    }
    for (field, part) in [
        ("collectors.machine", &service.collectors.machine),
        ("log.machine", &service.log.machine),
        ("workers.machine", &service.workers.machine),
        ("readers.machine", &service.readers.machine),
    ] {
        machine(&at(field), part, prices)?;
    }
    if let Some(sql) = &service.metadata {
        if design.ring().is_none() {
            let problem = "is a second SQL cluster beside the first one; it belongs to a gossip ring";
            return Err(ScenarioError::wrong(at("metadata"), problem));
        }
        if sql.service.is_some() {
            let problem = "is a service in front of titles and names; only the ring itself has one";
            return Err(ScenarioError::wrong(at("metadata.service"), problem));
        }
        super::sharded_sql::check(&at("metadata"), sql, prices)?;
    }
    modes(path, service, design)?;
    workload(path, &scenario.workload)?;
    rows(path, scenario, design, service)
}

fn log(path: &str, log: &LogSection) -> Checked {
    let at = |field: &str| format!("{path}.{field}");
    up_to_another(&at("replication"), log.replication, "brokers", log.brokers)?;
    let (least, session_ms) =
        log.in_sync.as_ref().map_or((1, f64::MAX), |set| (set.min_replicas, set.broker_session_ms));
    up_to_another(&at("in_sync.min_replicas"), least, "replication", log.replication)?;
    for (field, often, longest, ms) in [
        ("heartbeat_ms", log.heartbeat_ms, "in_sync.broker_session_ms", session_ms),
        ("heartbeat_ms", log.heartbeat_ms, "election_timeout_ms", log.election_timeout_ms),
        ("member_heartbeat_ms", log.member_heartbeat_ms, "session_timeout_ms", log.session_timeout_ms),
    ] {
        if often >= ms {
            let problem = format!("is {often}; it must be less than `{longest}`, which is {ms}");
            return Err(ScenarioError::wrong(at(field), problem));
        }
    }
    Ok(())
}

pub(super) fn spares(field: &str, workers: &WorkersSection) -> Checked {
    if workers.nodes + workers.spares <= SERVICE_NODES_MAX {
        return Ok(());
    }
    let problem = format!(
        "is {}; with `nodes`, which is {}, it must be at most {SERVICE_NODES_MAX}",
        workers.spares, workers.nodes
    );
    Err(ScenarioError::wrong(field, problem))
}

/// What a database can do of what the service asks for.
fn modes(path: &str, service: &ServiceSection, design: &Design) -> Checked {
    let wrong = |field: &str, problem: &str| Err(ScenarioError::wrong(format!("{path}.{field}"), problem));
    let exactly = service.workers.delivery == Delivery::EffectivelyOnce;
    if let Some(ring) = design.ring() {
        let is_counter = design.has_counters();
        if ring.versions != VersionsMode::LastWriteWins && !is_counter {
            return wrong(
                "workers.delivery",
                "needs rows that can be added to or raised; `versions` of the ring must be last_write_wins, g_counter or pn_counter",
            );
        }
        if is_counter && exactly {
            return wrong(
                "workers.delivery",
                "is effectively_once, and the ring has counters: what is added twice counts twice; set `versions` to last_write_wins",
            );
        }
        if !is_counter && !exactly && service.store != Stored::Events {
            return wrong(
                "workers.delivery",
                "adds to rows, which a ring does with counters only; set `versions` to g_counter, or `delivery` to effectively_once",
            );
        }
        if is_counter && service.store == Stored::Events {
            return wrong("store", "is events, and the ring has counters; set `versions` to last_write_wins");
        }
        if is_counter && service.metadata.is_none() && service.workers.enrichment.is_some() {
            return wrong(
                "workers.enrichment",
                "looks up titles, and every row of the ring is a counter; give `metadata`",
            );
        }
        if service.model == ModelMode::Normalized {
            return wrong(
                "model",
                "is normalized, and a ring joins nothing; use denormalized, or a SQL cluster",
            );
        }
    }
    if service.workers.hot_windows.is_some() && (service.store == Stored::Events || design.has_counters()) {
        return wrong(
            "workers.hot_windows",
            "moves counts to cold storage, and the rows are views or counters; leave it out",
        );
    }
    if service.store == Stored::Events && service.collectors.sub_counts > 1 {
        return wrong(
            "collectors.sub_counts",
            "spreads counts, and `store` is events: there are none; set it to 1",
        );
    }
    Ok(())
}

/// A service takes views and answers three questions.
fn workload(path: &str, workload: &WorkloadSection) -> Checked {
    for (field, share) in
        [("deletes", workload.deletes), ("decrements", workload.decrements), ("scans", workload.scans)]
    {
        if share > 0.0 {
            let problem = format!(
                "is a service that counts views, and `workload.{field}` is {share}; it must be 0 then"
            );
            return Err(ScenarioError::wrong(path, problem));
        }
    }
    Ok(())
}

fn rows(path: &str, scenario: &Scenario, design: &Design, service: &ServiceSection) -> Checked {
    let windows = scenario.duration_ms / service.workers.window_ms + 1.0;
    let rows = f64::from(scenario.workload.keys) * windows * f64::from(service.collectors.sub_counts);
    let of = |rows: f64, what: &str| {
        if rows <= TABLE_ROWS_MAX as f64 {
            return Ok(());
        }
        let problem = format!(
            "makes {rows:.0} rows of {what}; at most {TABLE_ROWS_MAX} are allowed: fewer `workload.keys`, longer \
             `workers.window_ms`, or a shorter run"
        );
        Err(ScenarioError::wrong(path, problem))
    };
    of(rows, "counts")?;
    if service.store == Stored::Events {
        let (sizes, _) = crate::service_tables::sizes(scenario, design, service);
        of(f64::from(scenario.workload.keys) * windows * f64::from(sizes.raw_slots), "views")?;
    }
    Ok(())
}
