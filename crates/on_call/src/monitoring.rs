//! Monitors a run by polling every process for its metrics twice a second.
//!
//! Neither a crashed nor a paused process reports metrics. Only its uptime afterwards, and pings from other
//! machines, tell the two apart.
//!
//! Simplified:
//! - Monitoring has its own network, which is never cut, and it puts no load on the machines.
//! - Pings are not simulated messages. A ping succeeds if the other machine is on, and the network is open in
//!   both directions.
//! - A complaint reflects what the checkers found at that moment. Real users notice later, or never.

use super::signal::{Dashboard, Metric, READING_MS};
use faultline_cluster::run::ClusterRun;
use faultline_describe::status::Belief;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_measure::recorder::Counts;
use faultline_scenario::fault::Selector;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_session::Session;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

const READINGS_PER_S: f64 = 1_000.0 / READING_MS as f64;
/// The latency, and the age of stale data, at which users begin to complain, in ms.
const PATIENCE_MS: f64 = 500.0;

/// All monitoring dashboards of one run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Monitoring {
    /// The metrics and complaints that users see. Viewing them costs the player no time.
    pub users: Dashboard,
    pub traffic: Dashboard,
    /// The audit dashboard, which compares acknowledged writes with stored data.
    pub audit: Dashboard,
    /// The name and dashboard of each machine.
    pub machines: Vec<(String, Dashboard)>,
}

/// A dashboard that the player can open.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Look {
    Traffic,
    Audit,
    /// A machine's dashboard, by index in [`Monitoring::machines`].
    Machine(usize),
}

/// A machine's counters at its previous reading.
#[derive(Clone, Copy, Default)]
struct Counters {
    incarnation: u32,
    started_ms: u64,
    jobs: u64,
    busy_ns: u64,
    retries: u64,
}

impl Monitoring {
    /// Runs a scenario to its end, and records all monitoring metrics.
    pub fn watch(scenario: Scenario) -> Result<(Monitoring, Session), ScenarioError> {
        let mut session = Session::open(scenario, None, Vec::new(), None)?;
        let directory = &session.clusters()[0].blueprint().directory;
        let nodes: Vec<NodeId> = directory.machines(&Selector::all()).iter().collect();
        let machines = nodes.iter().map(|node| (directory.names[node.index()].clone(), Dashboard::default()));
        let mut monitoring = Monitoring { machines: machines.collect(), ..Monitoring::default() };
        let mut counters = vec![Counters::default(); nodes.len()];
        let (mut counts, mut differing) = (Counts::default(), 0);
        for reading in 1..=session.end().0 / SimDuration::from_ms(READING_MS).0 {
            session.run_until(SimTime::ZERO + SimDuration::from_ms(reading * READING_MS));
            let run = &session.clusters()[0];
            monitoring.read_users(run, &mut counts);
            monitoring.read_stores(run, &mut differing);
            for ((node, counters), (_, dashboard)) in
                nodes.iter().zip(&mut counters).zip(&mut monitoring.machines)
            {
                read_machine(run, *node, &nodes, counters, dashboard);
            }
        }
        session.run_until(session.end());
        Ok((monitoring, session))
    }

    pub fn looks(&self) -> impl Iterator<Item = Look> + use<> {
        (0..self.machines.len()).map(Look::Machine).chain([Look::Traffic, Look::Audit])
    }

    /// Returns the title and content of a dashboard.
    pub fn shown(&self, look: Look) -> (&str, &Dashboard) {
        match look {
            Look::Traffic => (text!("on_call.traffic"), &self.traffic),
            Look::Audit => (text!("on_call.audit"), &self.audit),
            Look::Machine(place) => (&self.machines[place].0, &self.machines[place].1),
        }
    }

    fn complain(&mut self, run: &ClusterRun, has_reason: bool, complaint: &str) {
        if has_reason {
            self.users.note(now_ms(run), u64::MAX, complaint.to_string());
        }
    }

    fn read_users(&mut self, run: &ClusterRun, before: &mut Counts) {
        let counts = run.recorder().counts;
        let since = counts.since(&std::mem::replace(before, counts));
        let rate = |count: u64| Some(count as f64 * READINGS_PER_S);
        let [_, read_ms_p99, _, write_ms_p99] = run.recorder().recent_quantiles_ms(run.world().now());
        let latency_ms = read_ms_p99.max(write_ms_p99);
        self.users.read(Metric::Failed, rate(since.failures()));
        self.users.read(Metric::Latency, (latency_ms > 0.0).then_some(latency_ms));
        // View counts always lag a little, and no checker reports that as stale.
        if run.blueprint().service.is_none() {
            self.users.read(Metric::OldAnswers, rate(since.stale_reads));
        }
        self.traffic.read(Metric::Requests, rate(since.invoked));
        self.traffic.read(Metric::Answered, rate(since.ok));
        self.complain(run, since.failures() > 0, text!("on_call.complaint.failed"));
        self.complain(run, latency_ms >= PATIENCE_MS, text!("on_call.complaint.slow"));
        let is_old = since.stale_reads > 0 && run.recorder().stale_age_max.as_ms_f64() >= PATIENCE_MS;
        self.complain(run, is_old, text!("on_call.complaint.not_there"));
    }

    fn read_stores(&mut self, run: &ClusterRun, differing_before: &mut u64) {
        let mut audit = |metric: Metric, count: u64, complaint: &str| {
            let peak = self.audit.signal(metric).map_or(0.0, |signal| signal.peak());
            self.audit.read(metric, Some(count as f64));
            self.complain(run, count as f32 > peak, complaint);
        };
        if let Some(views) = run.compared_views() {
            let lost = run.audited_views(run.world().now()).map_or(0, |audited| audited.lost);
            audit(
                Metric::WritesMissing,
                lost + run.lost_acknowledged_writes(),
                text!("on_call.complaint.count"),
            );
            audit(Metric::CountedTwice, views.excess, text!("on_call.complaint.count"));
            // Waiting views are no damage, but users see counts that are too low.
            self.complain(run, views.overdue > lost, text!("on_call.complaint.count"));
            return;
        }
        // Users cannot tell a lost write from a late one, so the complaint is the same.
        audit(Metric::WritesMissing, run.lost_acknowledged_writes(), text!("on_call.complaint.not_there"));
        if run.recorder().transactions.is_some() {
            let found = run.last_audit();
            audit(Metric::DoneTwice, found.repeated_effects, text!("on_call.complaint.twice"));
            if found.has_total() {
                audit(Metric::TotalOff, found.total_change.unsigned_abs(), text!("on_call.complaint.total"));
            }
        }
        if let Some(differing) = run.diverged_rows() {
            // A write in flight between two stores arrives by the next reading.
            let lasting = differing.min(std::mem::replace(differing_before, differing));
            audit(Metric::RowsDiffer, lasting, text!("on_call.complaint.differ"));
            self.complain(run, lasting > 0, text!("on_call.complaint.differ"));
        }
    }
}

fn now_ms(run: &ClusterRun) -> u64 {
    run.world().now().0 / 1_000_000
}

/// Returns a counter's increase since `before`, and updates `before`. Returns 0 if a crash reset the counter.
fn grown(before: &mut u64, now: u64) -> f64 {
    now.saturating_sub(std::mem::replace(before, now)) as f64
}

fn read_machine(
    run: &ClusterRun,
    node: NodeId,
    all: &[NodeId],
    counters: &mut Counters,
    dashboard: &mut Dashboard,
) {
    let (body, now_ms) = (run.world().body(node), now_ms(run));
    let is_new = std::mem::replace(&mut counters.incarnation, body.incarnation()) != body.incarnation();
    if is_new || body.is_down() {
        counters.started_ms = now_ms;
    }
    let jobs = grown(&mut counters.jobs, body.machine().served_count());
    let busy_ms = grown(&mut counters.busy_ns, body.machine().busy_time().0) / 1e6;
    let unreached: Vec<NodeId> =
        all.iter().copied().filter(|other| !answers_ping(run, node, *other)).collect();
    let mut readings = vec![
        (Metric::Jobs, jobs * READINGS_PER_S),
        (Metric::JobTime, busy_ms / jobs.max(1.0)),
        (Metric::Busy, (busy_ms / READING_MS as f64 / f64::from(body.machine().cores)).min(1.0)),
        (Metric::Uptime, (now_ms - counters.started_ms) as f64),
        (Metric::Unreached, unreached.len() as f64),
        (Metric::ClockError, body.wall_clock_error_ns(run.world().now()).unsigned_abs() as f64 / 1e6),
    ];
    readings.extend(readings_of_role(run, node, &mut counters.retries));

    let answers = !body.is_down() && !body.is_paused();
    for (metric, reading) in readings {
        dashboard.read(metric, (answers && !reading.is_nan()).then_some(reading));
    }
    if answers {
        let pings = listed(run, unreached).map(|machines| text!("on_call.log.no_ping", machines));
        for note in pings.into_iter().chain(note_of_role(run, node)) {
            dashboard.note(now_ms, READING_MS, note);
        }
    }
}

/// Returns whether a ping succeeds. The operating system answers even if the process is paused or dead.
fn answers_ping(run: &ClusterRun, from: NodeId, to: NodeId) -> bool {
    let mut faults = run.world().active_faults().iter();
    let is_cut = from != to && faults.any(|fault| fault.kind.cuts(from, to) || fault.kind.cuts(to, from));
    !is_cut && !run.world().body(to).is_machine_dead()
}

/// Returns the role-specific metrics of a node. A node reports the same set of metrics at every reading.
fn readings_of_role(run: &ClusterRun, node: NodeId, retries: &mut u64) -> Vec<(Metric, f64)> {
    let described = run.node(node);
    let mut readings = Vec::new();
    if let Some(server) = described.server() {
        // Without its primary, a replica cannot know how far it is behind.
        let lag = run.lag_of(node).unwrap_or(if server.is_primary { 0.0 } else { f64::NAN });
        readings.extend([
            (Metric::Transactions, server.executed as f64),
            (Metric::Lag, lag),
            (Metric::GivenUp, server.errant as f64),
        ]);
        if run.recorder().transactions.is_some() {
            readings.push((Metric::LockWaits, described.blocked_statements().len() as f64));
            readings.push((Metric::Prepared, server.prepared as f64));
        }
    }
    let gauges = described.gauges();
    let count = |count: Option<usize>| count.map(|count| count as f64);
    let gauges = [
        (Metric::UnderWay, count(gauges.in_flight)),
        (Metric::Hints, count(gauges.hints)),
        (Metric::Retries, gauges.call_retries.map(|now| grown(retries, now) * READINGS_PER_S)),
        (Metric::Rows, count(gauges.cached_rows)),
        (Metric::Unwritten, count(gauges.unwritten_rows)),
        (Metric::Partitions, count(gauges.assigned_partitions)),
        (Metric::Waiting, gauges.consumer_lag.map(|events| events as f64)),
    ];
    readings.extend(gauges.into_iter().filter_map(|(metric, reading)| Some((metric, reading?))));
    readings
}

/// Returns a log line with a process's own view of the cluster, if its role has one.
fn note_of_role(run: &ClusterRun, node: NodeId) -> Option<String> {
    if let Some(server) = run.node(node).server() {
        return Some(match server.raft {
            Some(raft) => faultline_words::sql_words::raft_words(raft),
            None if server.is_primary => text!("on_call.log.primary", is_alone = server.is_degraded),
            None => text!("on_call.log.replica", takes_copy = server.is_restoring),
        });
    }
    match run.node(node).belief(run.time_at(node))? {
        Belief::Dead(dead) => listed(run, dead).map(|machines| text!("on_call.log.dead", machines)),
        Belief::MissedChecks(servers) => {
            let silent = servers.into_iter().filter(|(_, missed)| *missed > 0.0).map(|(server, _)| server);
            listed(run, silent).map(|machines| text!("on_call.log.unhealthy", machines))
        }
        Belief::Backends { left_out, .. } => {
            listed(run, left_out).map(|machines| text!("on_call.log.left_out", machines))
        }
        Belief::Primary(primary) => {
            listed(run, [primary]).map(|machine| text!("on_call.log.writes_to", machine))
        }
    }
}

/// Joins the names of nodes with commas. Returns `None` if there are no nodes.
fn listed(run: &ClusterRun, nodes: impl IntoIterator<Item = NodeId>) -> Option<String> {
    let names: Vec<&str> = nodes.into_iter().map(|node| run.world().body(node).name()).collect();
    (!names.is_empty()).then(|| names.join(", "))
}
