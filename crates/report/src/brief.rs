//! A run in a few lines, for a terminal: the verdict, four answers for each design, and what went wrong.

use super::explanations;
use super::run_report::{ClusterReport, Latencies, RunReport};
use super::table::{self, fault_line, ran};
use super::verdict::Verdict;
use faultline_markup::{Align, columns};
use faultline_measure::cause::{describe, is_rejection};
use faultline_measure::written::{decimals, whole};
use faultline_session::Session;
use faultline_session::frames::ending_of;
use faultline_texts::text;
use faultline_words::ending::{DesignResult, Ending};
use faultline_workload::operation::Cause;

/// Formats the four answers of each design and the explanations, followed by all `tables` or else a short footer.
pub fn explained(session: &Session, report: &RunReport, tables: bool) -> String {
    let ending = ending_of(session);
    let next = vec![String::new(), format!("{} {}", text!("ending.next"), plain(&ending.next))];
    // As on the page, the answer on speed includes the requests that were still waiting at the end.
    let mut answers = report.clone();
    for (cluster, run) in answers.clusters.iter_mut().zip(session.clusters()) {
        cluster.latency_ms =
            Latencies::of(run.worse_when_drained().unwrap_or(run), &session.scenario().workload);
        // Those of them that were answered later count as answered.
        let (at_end, waiting) = (describe(Cause::RunEnded), run.waiting());
        for cause in cluster.causes.iter_mut().filter(|cause| cause.cause == at_end) {
            cause.count = cause.count.saturating_sub(waiting.answered());
            if waiting.unfinished == 0 {
                cause.cause = text!("report.brief.failed-after-end").to_string();
            }
        }
        cluster.causes.retain(|cause| cause.count > 0);
    }
    let head = [summary(&answers, &ending, session), explanations::lines(session), next].concat();
    if tables {
        format!("{}\n\n{}", head.join("\n"), table::text(report))
    } else {
        [head, footer(report)].concat().join("\n") + "\n"
    }
}

fn summary(report: &RunReport, ending: &Ending, session: &Session) -> Vec<String> {
    let mut lines = vec![format!("{} ({}), seed {}", report.title, report.scenario, report.seed)];
    let count = |verdict| report.checks.iter().filter(|check| check.verdict == verdict).count();
    match (report.checks.len(), count(Verdict::Broken), count(Verdict::Undecided)) {
        (0, ..) => {}
        (checks, 0, 0) => lines.push(text!("report.brief.kept", checks)),
        (checks, 0, undecided) => lines.push(text!("report.brief.undecided", undecided, checks)),
        (checks, violated, _) => lines.push(text!("report.brief.violated", violated, checks)),
    }
    for ((cluster, came), run) in report.clusters.iter().zip(&ending.designs).zip(session.clusters()) {
        lines.extend([String::new(), format!("{}: {}", came.name, plain(&came.sentence))]);
        let rows = answers(cluster, came, run.worse_when_drained().is_some())
            .map(|(question, answer)| [question.to_string(), answer]);
        lines.extend(columns(rows, Align::Left).iter().map(|line| format!("  {line}")));
    }
    lines
}

fn footer(report: &RunReport) -> Vec<String> {
    let mut lines = Vec::new();
    if !(report.faults.is_empty() && report.checks.is_empty()) {
        lines.push(String::new());
    }
    lines.extend(report.faults.iter().map(fault_line));
    lines.extend(report.checks.iter().map(|check| format!("check: {check}")));
    lines.extend([String::new(), ran(report), text!("report.brief.all").to_string()]);
    lines
}

fn answers(cluster: &ClusterReport, came: &DesignResult, is_drained: bool) -> [(&'static str, String); 4] {
    let [share, lost, old, usd] = &came.cells;
    let mut answered = text!("report.brief.answered", share, requests = whole(cluster.operations.invoked));
    let failures = cluster.causes.iter().filter(|cause| !is_rejection(&cause.cause));
    let causes = failures.map(|cause| format!("{} {}", whole(cause.count), cause.cause));
    if let Some(causes) = causes.reduce(|all, next| format!("{all}, {next}")) {
        answered += &text!("report.brief.not_ok", causes);
    }
    let p99 = |ms: Option<f64>| ms.map(|ms| decimals(ms, if ms < 10.0 { 2 } else { 1 }));
    let mut fast = match (p99(cluster.latency_ms.read.p99), p99(cluster.latency_ms.write.p99)) {
        (Some(reads), Some(writes)) => text!("report.brief.both", reads, writes),
        (Some(reads), None) => text!("report.brief.reads", reads),
        (None, Some(writes)) => text!("report.brief.writes", writes),
        (None, None) => text!("report.brief.no_time").to_string(),
    };
    let mut right = text!("report.brief.right", lost, old);
    if let Some(of) = cluster.delivery {
        let [lost, twice, unordered] = [of.lost + of.unpublished, of.twice, of.out_of_order].map(whole);
        if of.disconnected > 0 {
            answered += &text!("report.brief.disconnected", users = whole(of.disconnected));
        }
        right = text!("report.brief.with-deliveries", right, lost, twice, unordered);
        if of.overdue > 0 {
            fast = text!("report.brief.with-overdue", fast, count = whole(of.overdue));
        } else if let Some(delay) = p99(of.delay_ms.p99) {
            fast = text!("report.brief.with-delay", fast, delay);
        }
    }
    [
        (text!("report.brief.does_it_answer"), answered),
        (text!("report.brief.is_it_right"), right),
        (
            text!("report.brief.is_it_fast"),
            if is_drained { text!("report.brief.with-waiting", fast) } else { fast },
        ),
        (text!("report.brief.what_does_it_cost"), text!("report.brief.cost", usd)),
    ]
}

/// Removes the `**` bold markers from a sentence.
fn plain(sentence: &str) -> String {
    sentence.replace("**", "")
}
