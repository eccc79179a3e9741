//! Describes the findings of the transaction checkers in words.

use faultline_check::dependencies::{Anomaly, Findings, Pattern};
use faultline_cluster::run::ClusterRun;
use faultline_measure::written::whole;
use faultline_scenario::names::NodeRole;
use faultline_scenario::schema::{AcrossShardsMode, SqlSection};
use faultline_scenario::script::{Action, Request, Verb};
use faultline_texts::text;
use faultline_workload::operation::{KeyId, OperationId};

/// Returns a row's display name: its label in the script, or else its kind of data and its key.
pub fn row_name(run: &ClusterRun, key: KeyId) -> String {
    let blueprint = run.blueprint();
    match (run.runner().and_then(|runner| runner.cast().label(key)), blueprint.kind_of(key)) {
        (Some(label), _) => label.to_string(),
        (None, "") => blueprint.traffic.keys.name(key),
        (None, kind) => format!("{kind}/{}", blueprint.traffic.keys.name(key)),
    }
}

/// Formats the smallest dependency cycle of an anomaly, such as `T1 ─rw(stock)→ T2 ─ww(stock)→ T1`. A
/// script's transactions also show their client's label.
pub fn describe_cycle(run: &ClusterRun, anomaly: &Anomaly) -> String {
    let client = |id: u64| {
        let is_its = |node: usize| {
            run.blueprint().directory.seats[node].post == NodeRole::Client(OperationId(id).client() + 1)
        };
        run.runner()?
            .cast()
            .clients
            .iter()
            .find(|(_, node)| is_its(node.index()))
            .map(|(label, _)| label.to_string())
    };
    let name = |id: u64| {
        let number = anomaly.involved.iter().take_while(|other| **other != id).count() + 1;
        client(id).map_or_else(|| format!("T{number}"), |client| format!("T{number}[{client}]"))
    };
    let first = anomaly.cycle.first().map(|edge| name(edge.from)).unwrap_or_default();
    anomaly.cycle.iter().fold(first, |drawn, edge| {
        format!("{drawn} ─{}({})→ {}", edge.dependency.name(), row_name(run, edge.key), name(edge.to))
    })
}

/// Whether an anomaly is a phantom: a range was read twice, and a row was inserted or deleted in between. The
/// checker treats a range as a read of every key in it.
pub fn is_phantom(run: &ClusterRun, anomaly: &Anomaly) -> bool {
    let Some(runner) = run.runner().filter(|_| anomaly.pattern == Pattern::NonRepeatableRead) else {
        return false;
    };
    let requests =
        || {
            runner.script().steps.iter().filter_map(|step| {
                if let Action::Send(request) = &step.action { Some(request) } else { None }
            })
        };
    let comes_or_goes = |request: &Request| {
        matches!(request.verb, Verb::Insert(_) | Verb::Delete)
            && request.key.as_ref() == runner.cast().label(anomaly.key)
    };
    requests().any(comes_or_goes) && requests().any(|request| matches!(request.verb, Verb::Range(_)))
}

/// Returns the textbook name of an anomaly.
pub fn anomaly_name(run: &ClusterRun, anomaly: &Anomaly) -> &'static str {
    if is_phantom(run, anomaly) { "phantom" } else { anomaly.pattern.name() }
}

/// Returns a sentence on the most frequent anomaly, with its smallest cycle. `None` without anomalies.
pub fn anomalies(run: &ClusterRun, findings: &Findings) -> Option<String> {
    let most = findings.anomalies.iter().max_by_key(|anomaly| anomaly.count)?;
    let count = whole(findings.anomalies.iter().map(|anomaly| anomaly.count).sum());
    Some(text!("said.anomalies", count, anomaly = anomaly_name(run, most), cycle = describe_cycle(run, most)))
}

pub fn total_changed(run: &ClusterRun, at_start: i64, change: i64) -> String {
    let can_tear = |sql: &SqlSection| {
        sql.shard_count_in_all() > 1 && sql.transactions.across_shards == AcrossShardsMode::BestEffort
    };
    let is_best_effort = run.blueprint().design.databases().any(|(_, sql)| can_tear(sql));
    let total = format!("{}{}", if at_start < 0 { "−" } else { "" }, whole(at_start.unsigned_abs()));
    match change {
        0 => text!("said.total_again", total),
        _ => {
            text!(
                "said.total_changed",
                total,
                amount = whole(change.unsigned_abs()),
                is_missing = change < 0,
                is_best_effort
            )
        }
    }
}
