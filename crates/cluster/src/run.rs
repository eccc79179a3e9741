//! One cluster of a run: its simulation, its observers, its script and its time series.
//!
//! This file advances the cluster. `run/queries.rs` has the methods that read it.

mod causes;
mod console;
mod deliveries;
mod growth;
mod keys;
mod queries;
mod requests;
pub mod rules;
mod second_runs;
mod settled;
mod stores;
pub(crate) mod table_causes;
mod views;
pub(crate) mod waiting;
mod writes;

pub use crate::building::ledger_plan::Bypass;

use crate::building::blueprint::Blueprint;
use crate::building::ledger_plan::ledger_plan;
use crate::building::view::ClusterView;
use crate::diagnosing::blame::Causes;
use crate::diagnosing::{Diagnostics, INTERVAL_MAX};
use crate::measuring::baseline::Baseline;
use crate::measuring::bill::Bill;
use crate::measuring::events::{Event, Happening};
use crate::measuring::flows::Flows;
use crate::measuring::membership;
use crate::measuring::meter::Meter;
use crate::measuring::recorder_setup::recorder;
use crate::measuring::simulation::Simulation;
use crate::measuring::tap::{Tap, Wanted};
use crate::measuring::transactions::{self, Audit};
use crate::measuring::utilization::Utilization;
use crate::measuring::watcher::Notable;
use crate::message::Control;
use crate::role::Role;
use crate::script::{Focus, Runner};
use faultline_check::sessions::{Sessions, Versions};
use faultline_engine::{FaultId, NodeId, PagedVec, SimDuration, SimTime, Touched, World};
use faultline_measure::cost::PaidUse;
use faultline_measure::recorder::{BucketLatency, Counts};
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::prices::PriceSheet;
use faultline_scenario::schema::{ClusterSection, Scenario};
use faultline_workload::generator::Traffic;
use faultline_workload::operation::OperationId;
use second_runs::{Act, SecondRuns};
use std::cell::OnceCell;
use std::rc::Rc;
use views::ViewAudit;

/// One point of a cluster's time series of metrics.
#[derive(Clone, Copy, Debug)]
pub struct Bucket {
    pub counts: Counts,
    pub latency: BucketLatency,
    pub lag_ms: Option<f64>,
    /// For a counting service: the number of uncounted video views in the log, and the number of acknowledged
    /// views that are not in the database.
    pub views: Option<(u64, u64)>,
    pub usd_per_hour: f64,
}

/// One design's simulated cluster, together with its observers, its script and its time series.
#[derive(Clone)]
pub struct ClusterRun {
    /// The display name, which can change during the run.
    name: Rc<str>,
    simulation: Simulation,
    /// Plays the scenario's script, or records snapshots of selected rows. `None` if the run does neither.
    runner: Option<Box<Runner>>,
    has_script: bool,
    bucket: SimDuration,
    buckets: PagedVec<Bucket>,
    end: SimTime,
    counts_at_bucket: Counts,
    used_at_bucket: PaidUse,
    utilization: Utilization,
    flows: Flows,
    meter: Meter,
    /// The cost and load before any fault. Set when the first fault begins.
    baseline: OnceCell<Option<Rc<Baseline>>>,
    view_audit: ViewAudit,
    audit: Audit,
    diagnostics: Diagnostics,
    /// The end of the last interval that was diagnosed.
    diagnosed: SimTime,
    /// The causes of the harm in the closed buckets, once somebody has asked for them.
    causes: OnceCell<Rc<Causes>>,
    /// The causes as they were last judged. They stand in while the second runs exceed their budget.
    earlier_causes: Rc<Causes>,
    second_runs: SecondRuns,
    /// The times at which lasting faults are due to end, the earliest first.
    expected_lifts: Vec<(SimTime, FaultId)>,
    /// The copy in which the waiting requests have ended, once somebody has asked for it.
    drained: OnceCell<Rc<ClusterRun>>,
    /// The outcome of the messages that gateways have yet to deliver, once somebody has asked for it.
    settled_deliveries: OnceCell<Option<crate::deliveries::DeliveryFigures>>,
    /// What each rule has found in the run as it is, once somebody has asked.
    found_by_rules: std::cell::RefCell<std::collections::BTreeMap<String, Option<u64>>>,
    /// In such a copy, the time at which it was made.
    drained_from: Option<SimTime>,
    /// Set if another web worker simulates this cluster: the latest trace hash that it reported. The local
    /// cluster then does not advance.
    pub elsewhere: Option<u64>,
}

impl ClusterRun {
    /// Builds a cluster of a valid scenario, and loads its initial rows.
    pub fn new(
        scenario: &Scenario,
        section: &ClusterSection,
        traffic: &Rc<Traffic>,
        prices: &PriceSheet,
        seed: u64,
        bucket: SimDuration,
    ) -> ClusterRun {
        let (blueprint, world) = Blueprint::build(scenario, section, traffic, prices, seed);
        let runner =
            scenario.script.as_ref().map(|script| Box::new(Runner::of_script(scenario, script, &blueprint)));
        ClusterRun::start(scenario, blueprint, world, runner, bucket)
    }

    /// Like [`ClusterRun::new`], but ignores the scenario's script.
    pub fn without_script(
        scenario: &Scenario,
        section: &ClusterSection,
        traffic: &Rc<Traffic>,
        prices: &PriceSheet,
        seed: u64,
        bucket: SimDuration,
    ) -> ClusterRun {
        let (blueprint, world) = Blueprint::build(scenario, section, traffic, prices, seed);
        ClusterRun::start(scenario, blueprint, world, None, bucket)
    }

    fn start(
        scenario: &Scenario,
        blueprint: Blueprint,
        world: World<Role>,
        runner: Option<Box<Runner>>,
        bucket: SimDuration,
    ) -> ClusterRun {
        let recorder = recorder(scenario, &blueprint);
        let plan = blueprint.service.is_none().then(|| ledger_plan(scenario, &blueprint, &world));
        let mut simulation = Simulation::new(blueprint, world, recorder, plan, bucket);
        let scripted = runner.as_deref().map(Runner::conserved_rows).unwrap_or_default();
        ClusterRun {
            name: Rc::from(simulation.blueprint().design.name.as_str()),
            audit: Audit::start(&mut simulation, scenario, scripted),
            utilization: Utilization::new(simulation.world().node_count()),
            simulation,
            has_script: runner.is_some(),
            runner,
            bucket,
            buckets: PagedVec::default(),
            end: SimTime::ZERO + SimDuration::from_ms_f64(scenario.duration_ms),
            counts_at_bucket: Counts::default(),
            used_at_bucket: PaidUse::default(),
            flows: Flows::default(),
            meter: Meter::default(),
            baseline: OnceCell::new(),
            view_audit: ViewAudit::default(),
            diagnostics: Diagnostics::new(scenario),
            diagnosed: SimTime::ZERO,
            causes: OnceCell::new(),
            earlier_causes: Rc::default(),
            second_runs: SecondRuns::default(),
            expected_lifts: Vec::new(),
            drained: OnceCell::new(),
            settled_deliveries: OnceCell::new(),
            found_by_rules: Default::default(),
            drained_from: None,
            elsewhere: None,
        }
    }

    pub(crate) fn view(&self) -> ClusterView<'_> {
        self.simulation.view()
    }

    fn bill(&self) -> Bill<'_> {
        Bill {
            view: self.view(),
            recorder: self.recorder(),
            meter: &self.meter,
            baseline: self.baseline.get().and_then(Option::as_deref),
        }
    }

    pub fn rename(&mut self, name: &str) {
        self.name = Rc::from(name);
    }

    pub fn keep_history(&mut self) {
        self.simulation.watcher.recorder.keep_history();
    }

    /// Turns off the checkers that only feed the narration and the report. Guarantees such as linearizability
    /// are still checked.
    pub fn check_only_promises(&mut self) {
        self.simulation.watcher.recorder.sessions = Sessions::new(Versions::Nothing);
        self.audit.is_only_on_request = true;
        self.view_audit.is_only_on_request = true;
        self.stop_diagnosing();
    }

    /// Stops tracing requests to their causes. The amounts of harm are still counted.
    fn stop_diagnosing(&mut self) {
        self.diagnostics.stop_tracing();
        self.simulation.stop_recording_hops();
        (self.causes, self.second_runs) = Default::default();
    }

    /// Starts to capture messages and operations.
    pub fn begin_tap(&mut self, wanted: Wanted) {
        self.simulation.watcher.acceptors = (wanted == Wanted::Writes).then(Default::default);
        if let (Wanted::Writes, Some(writes)) = (&wanted, &mut self.simulation.watcher.writes) {
            writes.ledger.begin_listing();
        }
        self.simulation.tap = Some(Box::new(Tap::new(wanted)));
    }

    /// Returns the node that accepted a write after a capture of [`Wanted::Writes`] began: the first that stored
    /// it, or buffered it for its store.
    pub fn acceptor_of(&self, write: OperationId) -> Option<NodeId> {
        self.simulation.watcher.acceptors.as_ref()?.get(&write.in_attempt(0).0).copied()
    }

    /// Ends the capture, and returns it.
    pub fn end_tap(&mut self) -> Option<Tap> {
        let mut tap = self.simulation.tap.take()?;
        tap.close(self.world());
        Some(*tap)
    }

    /// Starts to trace a request that has not been sent yet, or else to list the requests that end.
    pub fn begin_tracing(&mut self, request: Option<&faultline_trace::Request>) {
        self.simulation.begin_tracing(request);
    }

    /// Ends what [`ClusterRun::begin_tracing`] began, and returns its record.
    pub fn end_tracing(&mut self) -> faultline_trace::Recorder {
        self.simulation.end_tracing()
    }

    /// Starts to record snapshots of the given rows, unless the cluster has a script.
    pub fn watch(&mut self, focus: Focus) {
        if self.runner.is_none() {
            self.runner = Some(Box::new(Runner::watching(focus, &mut self.simulation)));
        }
    }

    /// Replaces the script before its first step is sent. `scenario` may differ from the run's only in the steps.
    pub fn replace_script(&mut self, scenario: &Scenario) {
        if let (Some(runner), Some(script)) = (&mut self.runner, &scenario.script) {
            runner.replace_script(scenario, script, self.simulation.blueprint());
        }
    }

    /// Processes all events up to and including `until`.
    pub fn run_until(&mut self, until: SimTime) {
        self.forget_outcome();
        while self.is_here() {
            let stop = self.interval_ends();
            let upto = until.min(stop);
            match &mut self.runner {
                Some(runner) => runner.run_until(&mut self.simulation, upto),
                None => self.simulation.run_until(upto),
            }
            if upto == self.end {
                self.simulation.settle_writes();
            }
            if upto == self.end && upto < self.bucket_ends() && self.diagnosed < upto {
                self.diagnosed = upto;
                self.diagnostics.end_run(&mut self.simulation);
                self.forget_causes();
            }
            if upto < stop {
                return self.audit_views_at_end();
            }
            if std::mem::replace(&mut self.diagnosed, upto) < upto {
                self.diagnostics.end_interval(&mut self.simulation);
            }
            if upto == self.bucket_ends() {
                self.close_bucket()
            } else {
                self.audit_views_at_end()
            }
            if upto == until {
                return;
            }
        }
    }

    /// Overrides the scenario's end time. When the run reaches it, writes that are suspected lost are
    /// confirmed or cleared immediately.
    pub fn end_at(&mut self, end: SimTime) {
        self.end = end;
    }

    fn bucket_ends(&self) -> SimTime {
        SimTime(self.bucket.0 * (self.buckets.len() as u64 + 1))
    }

    fn interval_ends(&self) -> SimTime {
        self.bucket_ends().min(self.diagnosed + INTERVAL_MAX)
    }

    /// Processes one event, if it is not later than `limit`, and returns its time.
    pub fn step(&mut self, limit: SimTime) -> Option<SimTime> {
        let next = self.world().next_event_time().filter(|next| *next <= limit)?;
        if self.runner.is_some() {
            self.run_until(next);
            return Some(next);
        }
        while self.interval_ends() < next {
            self.run_until(self.interval_ends());
        }
        self.forget_outcome();
        self.simulation.step(None);
        Some(next)
    }

    /// Runs the observers, and appends a point to the time series.
    fn close_bucket(&mut self) {
        let (now, bucket) = (self.world().now(), self.bucket);
        self.second_runs.free_stale(now);
        let lag_ms = self.observe_lag();
        self.audit_transactions();
        self.simulation.check_convergence();
        let counts = self.recorder().counts;
        let counts = counts.since(&std::mem::replace(&mut self.counts_at_bucket, counts));

        self.audit_views();
        let recent_buckets = self.recent_buckets();
        let (view, watcher) = self.simulation.view_and_watcher();
        watcher.answers.close_bucket(recent_buckets);
        self.meter.observe(view);
        membership::observe(view, watcher, bucket);
        watcher.report_totals(now);
        self.utilization.observe(view, bucket);
        self.flows.observe(view);
        let (loads, overdue_views) = (&self.utilization.loads, self.view_audit.latest().waiting);
        self.diagnostics.end_bucket(&mut self.simulation, loads, &counts, bucket, overdue_views);
        self.forget_causes();
        let latency = self.simulation.watcher.recorder.close_bucket();

        let used = self.bill().paid_use(now);
        let used = used.since(std::mem::replace(&mut self.used_at_bucket, used));
        let cost = self.blueprint().tariff.over(bucket.0, used, self.backup_bytes(), counts.ok);
        let views =
            self.recorder().service.as_ref().map(|service| (self.log_lag(), service.compared.missing));
        self.buckets.push(Bucket { counts, latency, lag_ms, views, usd_per_hour: cost.usd_per_hour });
    }

    fn audit_transactions(&mut self) {
        let now = self.world().now();
        if !self.audit.is_due(self.recorder(), now) {
            return;
        }
        // Settling a copy is expensive, so it is done only if the total looks different.
        let known = self.audit.total_change;
        let is_different = self.audit.has_total() && self.audit.change(self.row_values()) != known;
        let total_change = if is_different { self.total_change() } else { known };
        self.audit.update(&mut self.simulation.watcher, now, total_change);
    }

    /// Returns how much the sum of the rows that must keep their total has changed. Measures a clone of the
    /// run that was simulated until no row can change.
    pub fn total_change(&self) -> i64 {
        if !self.audit.has_total() {
            return 0;
        }
        let mut copy = self.clone();
        if let Some(runner) = copy.runner.take() {
            runner.abandon(&mut copy.simulation);
        }
        transactions::settle(&mut copy.simulation);
        self.audit.change(copy.row_values())
    }

    /// Gives a node a command at the current simulated time, such as a statement for a client to send.
    pub fn control(&mut self, node: NodeId, control: Control) {
        self.forget_outcome();
        self.simulation.control(node, control, None);
    }

    /// Begins a fault at the current simulated time.
    pub fn begin_fault(&mut self, fault: &FaultSpec) -> FaultId {
        self.forget_outcome();
        self.prepare_second_runs(fault);
        self.baseline.get_or_init(|| Baseline::measure(&self.capacity(), self.world().now()).map(Rc::new));
        let id = self.simulation.begin_fault(fault);
        self.notice_fault();
        id
    }

    /// Ends a fault, and returns counts of what the fault affected. `None` if it had already ended.
    pub fn lift_fault(&mut self, id: FaultId) -> Option<Touched> {
        self.forget_outcome();
        self.expected_lifts.retain(|(_, own)| *own != id);
        if let Some(fault) = self.injected_faults().iter().rposition(|fault| fault.id == id) {
            self.second_runs.note(self.world().now(), Act::Lift(fault));
        }
        let touched = self.simulation.lift_fault(id);
        self.notice_fault();
        touched
    }

    fn notice_fault(&mut self) {
        if let Some(runner) = &mut self.runner {
            runner.notice_fault(&mut self.simulation);
        }
    }

    /// Takes the events since the last call.
    pub fn take_events(&mut self) -> Vec<Event> {
        self.simulation.watcher.take_events()
    }

    /// Takes the notable events since the last call, without their parts.
    pub fn take_notable(&mut self) -> Vec<(SimTime, Notable)> {
        let notable = |event: Event| match event.what {
            Happening::Notable(notable) => Some((event.at, notable)),
            Happening::Operation(_) | Happening::WritesOfDeposed(_) => None,
        };
        self.take_events().into_iter().filter_map(notable).collect()
    }

    /// Forgets what was computed from the run's state, which is about to change.
    fn forget_outcome(&mut self) {
        self.drained.take();
        self.settled_deliveries.take();
        self.found_by_rules.take();
    }
}
