//! Audits transactions: their anomalies, repeated effects, and the total that their rows have to conserve.
//!
//! The total is wrong for a moment whenever one shard has committed and the next has not. So it is computed in a copy of the cluster
//! that has [settled](settle).

use super::log_backlog::writes_waiting;
use super::simulation::Simulation;
use super::watcher::{Notable, Watcher};
use crate::building::view::ClusterView;
use crate::message::Output;
use faultline_check::dependencies::Findings;
use faultline_engine::{FaultId, NodeId, SimDuration, SimTime};
use faultline_front::message::FrontEvent;
use faultline_measure::recorder::Recorder;
use faultline_measure::transactions::Effect;
use faultline_scenario::Scenario;
use faultline_scenario::requests::rows_by_kind;
use faultline_sql::event::SqlEvent;
use faultline_workload::client_event::ClientEvent;
use faultline_workload::operation::{DERIVED, KeyId, Number, OperationId};
use faultline_workload::transaction::{Access, TransactionEvent};
use std::rc::Rc;

/// Interval between two audits of a run's transactions.
const AUDIT_EVERY: SimDuration = SimDuration::from_ms(1_000);
/// A clone of the run is simulated until no row can change. These are its time step and its time limit.
const SETTLING_STEP: SimDuration = SimDuration::from_ms(20);
const SETTLING_MAX: SimDuration = SimDuration::from_ms(120_000);

/// The results of the latest audit of transactions.
#[derive(Clone, Default)]
pub struct Audit {
    /// The rows whose sum must stay constant, such as account balances, and their initial sum.
    conserved: Rc<Vec<KeyId>>,
    pub total_at_start: i64,
    pub total_change: i64,
    pub findings: Rc<Findings>,
    pub repeated_effects: u64,
    at: SimTime,
    has_reported_negative: bool,
    /// Whether transactions are checked for anomalies only on request, instead of periodically.
    pub(crate) is_only_on_request: bool,
}

impl Audit {
    pub fn has_total(&self) -> bool {
        !self.conserved.is_empty()
    }

    /// Returns a lower bound on the number of transactions that take part in an anomaly.
    pub fn anomalies(&self) -> u64 {
        self.findings.anomalies.iter().map(|anomaly| anomaly.count).sum()
    }
}

impl Watcher {
    /// Passes an output to the ledger of transactions. Returns true if the output needs no further handling.
    pub(super) fn on_transaction_output(&mut self, node: NodeId, output: &Output) -> bool {
        let Watcher { recorder, blueprint, .. } = self;
        let Some(ledger) = recorder.transactions.as_deref_mut() else { return false };
        match *output {
            Output::Client(ClientEvent::Transaction(event))
            | Output::Front(FrontEvent::Transaction(event)) => {
                ledger.hear(event);
                // Other stores do not report their writes, so the caller that got the acknowledgement does.
                if let TransactionEvent::Access(Access::Write { key, written, .. }) = event
                    && written.version != 0
                    && !blueprint.is_in_database(key)
                {
                    ledger.saw_value(key, written.number);
                    recorder.took_effect(Effect {
                        write: OperationId(written.value).in_attempt(0),
                        position: None,
                    });
                }
            }
            Output::Client(ClientEvent::Step(done) | ClientEvent::Completed(done)) => {
                ledger.step(&done, matches!(output, Output::Client(ClientEvent::Completed(_))));
                ledger.saw_value(done.key, done.result.number.filter(|_| done.result.version != 0));
                return false;
            }
            Output::Client(ClientEvent::Concluded { .. }) => {
                ledger.forget_steps();
                return false;
            }
            Output::Sql(SqlEvent::LockWaited { waited }) => ledger.waited_for_lock(waited),
            Output::Sql(SqlEvent::Logged { shard, key, write, version, number }) => {
                let part = blueprint.part_of(node);
                let Some(first) =
                    blueprint.records.first_shard(part).filter(|_| blueprint.records.of(key) == Some(part))
                else {
                    return true;
                };
                ledger.saw_value(key, number);
                let position = Some((usize::from(first) + usize::from(shard), version));
                // Workers write the same derived row again after a redelivery, which changes nothing.
                if write & DERIVED == 0 {
                    recorder.took_effect(Effect { write: OperationId(write).in_attempt(0), position });
                }
            }
            Output::Sql(SqlEvent::InDoubt { .. }) => {
                ledger.counts.in_doubt += 1;
                return false;
            }
            Output::Sql(SqlEvent::Resolved { after, .. }) => {
                ledger.counts.in_doubt_max = ledger.counts.in_doubt_max.max(after);
                return false;
            }
            _ => return false,
        }
        true
    }
}

impl Audit {
    /// Loads the initial rows into every store, and notes the total that has to be conserved. `scripted` has the rows of a script
    /// that conserves their total, with their initial values.
    pub(crate) fn start(
        simulation: &mut Simulation,
        scenario: &Scenario,
        scripted: Vec<(KeyId, Number)>,
    ) -> Audit {
        let workload = &scenario.workload;
        let mut conserved: Vec<(KeyId, Number)> = Vec::new();
        if workload.data.values().any(|data| data.initial.is_some() || data.keeps_total)
            && !scenario.counts_views()
        {
            let (rows, keys) = (rows_by_kind(workload), simulation.blueprint().traffic.keys.drawn());
            simulation.run_until(SimTime::ZERO);
            for (kind, data) in workload.data.values().enumerate() {
                for key in rows.of(kind).iter().filter(|key| (**key as usize) < keys) {
                    data.initial.into_iter().for_each(|number| simulation.load(*key, number));
                    conserved.extend(data.keeps_total.then_some((*key, data.initial.unwrap_or(0))));
                }
            }
        }
        conserved.retain(|(key, _)| scripted.iter().all(|(other, _)| other != key));
        conserved.extend(scripted);
        // An unfinished design may store no rows yet, and then it has no total to lose.
        let records = &simulation.blueprint().records;
        conserved.retain(|(key, _)| records.of(*key).is_some() || !records.copies(*key).is_empty());
        Audit {
            total_at_start: conserved.iter().map(|(_, number)| i64::from(*number)).sum(),
            conserved: Rc::new(conserved.into_iter().map(|(key, _)| key).collect()),
            ..Audit::default()
        }
    }

    /// Returns how far the sum of the rows that must keep their total has drifted from its initial value.
    /// `value` reads a row.
    pub(crate) fn change(&self, value: impl Fn(KeyId) -> Option<Number>) -> i64 {
        self.conserved.iter().map(|key| i64::from(value(*key).unwrap_or(0))).sum::<i64>()
            - self.total_at_start
    }

    /// Returns a copy of this audit that covers the whole history up to now.
    pub(crate) fn completed(&self, recorder: &Recorder, total_change: i64) -> Audit {
        let findings = recorder.transactions.as_ref().map(|ledger| ledger.findings()).unwrap_or_default();
        Audit {
            findings: Rc::new(findings),
            repeated_effects: recorder.repeated_effects(),
            total_change,
            ..self.clone()
        }
    }

    /// Whether it is time for the periodic [`update`](Self::update).
    pub(crate) fn is_due(&self, recorder: &Recorder, now: SimTime) -> bool {
        recorder.transactions.is_some() && now.since(self.at) >= AUDIT_EVERY && !self.is_only_on_request
    }

    /// Updates the audit, and reports new anomalies, repeated effects, negative balances and changes of the
    /// conserved total.
    pub(crate) fn update(&mut self, watcher: &mut Watcher, now: SimTime, total_change: i64) {
        let Some(ledger) = watcher.recorder.transactions.as_deref() else { return };
        let mut audit = Audit { at: now, total_change, ..self.clone() };
        // This spacing keeps the total cost of the checks linear in the history.
        if (ledger.recorded() - audit.findings.transactions) * 8 > ledger.in_window() {
            (audit.findings, audit.repeated_effects) =
                (Rc::new(ledger.findings()), watcher.recorder.repeated_effects());
        }
        let negative = ledger.lowest.filter(|(number, _)| {
            *number < 0 && !audit.has_reported_negative && watcher.blueprint.has_initial_rows
        });
        audit.has_reported_negative |= negative.is_some();
        let news = [
            (audit.anomalies() > self.anomalies()).then(|| Notable::Anomalies(Rc::clone(&audit.findings))),
            (audit.total_change != self.total_change).then_some(Notable::TotalChanged {
                at_start: audit.total_at_start,
                change: audit.total_change,
            }),
            (audit.repeated_effects > self.repeated_effects)
                .then_some(Notable::EffectsRepeated { effects: audit.repeated_effects }),
            negative.map(|(number, key)| Notable::Negative { key, number }),
        ];
        news.into_iter().flatten().for_each(|notable| watcher.report(now, notable));
        *self = audit;
    }
}

/// Lifts all faults of a copy of a run, stops its traffic, and runs it until no row can change. Its outputs are discarded.
pub(crate) fn settle(copy: &mut Simulation) {
    copy.record_sends(false);
    copy.world.record_hops(false);
    let faults: Vec<FaultId> = copy.world.active_faults().iter().map(|fault| fault.id).collect();
    for fault in faults {
        copy.world.lift_fault(fault, &mut |_, _, _| {});
    }
    copy.stop_traffic();
    let limit = copy.world.now() + SETTLING_MAX;
    loop {
        let until = copy.world.now() + SETTLING_STEP;
        copy.world.run_until(until, &mut |_, _, _| {});
        if until >= limit || is_quiet(copy.view()) {
            return;
        }
    }
}

/// Whether all nodes run, and none of them has work that could still change a row.
fn is_quiet(view: ClusterView<'_>) -> bool {
    let is_up = |node: NodeId| view.could_answer(node) && !view.world.body(node).is_starting();
    let is_led = |leader: Option<NodeId>| leader.is_some_and(|node| view.is_primary(node));
    view.blueprint.records.parts().flat_map(|part| view.part(part).leaders()).all(is_led)
        && view.world.node_ids().all(|node| is_up(node) && !view.node(node).has_unfinished_work())
        && writes_waiting(view).unwrap_or(0) == 0
}

/// How long the oldest transaction that is still in doubt has waited for its decision.
pub(crate) fn longest_in_doubt(view: ClusterView<'_>, recorder: &Recorder) -> SimDuration {
    let oldest = view.nodes().filter_map(|(_, node)| node.in_doubt_since()).min();
    let has_any = recorder.transactions.as_ref().is_some_and(|ledger| ledger.counts.in_doubt > 0);
    oldest.filter(|_| has_any).map(|since| view.world.now().since(since)).unwrap_or_default()
}

/// Returns the number of unfinished sagas in the logs of services that are down. These sagas resume only when
/// their service does.
pub(crate) fn stranded_sagas(view: ClusterView<'_>) -> u64 {
    let down = view.world.node_ids().filter(|node| !view.is_up(*node));
    down.map(|node| view.disk(node).unfinished_sagas as u64).sum()
}
