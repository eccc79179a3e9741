//! Transactions, seen from outside: the rows that they begin with, the total that they have to keep, and their anomalies.
//!
//! A total is wrong for a moment whenever one shard has committed and the next has not. So it is added up in a copy of the cluster,
//! in which all faults are over, no new request comes, and every transaction has ended.

use super::message::{Control, Image, Output};
use super::role::Role;
use super::run::ClusterRun;
use super::script::Answer;
use super::watcher::{Notable, Watcher};
use faultline_check::dependencies::Findings;
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_front::message::FrontEvent;
use faultline_measure::transactions::Effect;
use faultline_scenario::Scenario;
use faultline_scenario::requests::rows_by_kind;
use faultline_sql::event::SqlEvent;
use faultline_workload::client_event::ClientEvent;
use faultline_workload::operation::{DERIVED, KeyId, Number, OperationId, OperationKind};
use faultline_workload::transaction::{Access, TransactionEvent};
use std::rc::Rc;

/// How often a run is audited.
const AUDIT_EVERY: SimDuration = SimDuration::from_ms(1_000);
/// The copy runs in such steps, and no longer than this.
const SETTLING_STEP: SimDuration = SimDuration::from_ms(20);
const SETTLING_MAX: SimDuration = SimDuration::from_ms(120_000);

/// What the last audit has found.
#[derive(Clone, Default)]
pub struct Audit {
    /// The rows whose sum has to stay, and that sum.
    conserved: Rc<Vec<KeyId>>,
    pub total_at_start: i64,
    pub total_change: i64,
    pub findings: Rc<Findings>,
    pub repeated_effects: u64,
    at: SimTime,
    has_told_negative: bool,
    /// Nobody listens to what the audit of each second would tell.
    pub(super) is_only_on_request: bool,
}

impl Audit {
    pub fn has_total(&self) -> bool {
        !self.conserved.is_empty()
    }

    /// Transactions that take part in an anomaly, at least.
    pub fn anomalies(&self) -> u64 {
        self.findings.anomalies.iter().map(|anomaly| anomaly.count).sum()
    }
}

impl Watcher {
    /// Tells the ledger of transactions what concerns it; true if nothing else is to be done with that output.
    pub(super) fn hear_of_transactions(&mut self, node: NodeId, output: &Output) -> bool {
        let Watcher { recorder, blueprint, .. } = self;
        let Some(ledger) = recorder.transactions.as_deref_mut() else { return false };
        match *output {
            Output::Client(ClientEvent::Transaction(event))
            | Output::Front(FrontEvent::Transaction(event)) => {
                ledger.hear(event);
                // Other stores do not report their writes, so whoever was told of one does.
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

impl ClusterRun {
    /// Puts the rows of the start into every copy, and notes the total that has to stay.
    pub(super) fn load_rows(&mut self, scenario: &Scenario) {
        let workload = &scenario.workload;
        let mut conserved: Vec<(KeyId, Number)> = Vec::new();
        if workload.data.values().any(|data| data.initial.is_some() || data.keeps_total)
            && !scenario.counts_views()
        {
            let (rows, keys) = (rows_by_kind(workload), self.blueprint().traffic.keys.drawn());
            self.run_world_until(SimTime::ZERO);
            for (kind, data) in workload.data.values().enumerate() {
                for key in rows.of(kind).iter().filter(|key| (**key as usize) < keys) {
                    data.initial.into_iter().for_each(|number| self.load(*key, number));
                    conserved.extend(data.keeps_total.then_some((*key, data.initial.unwrap_or(0))));
                }
            }
        }
        if let Some(runner) = self.runner().filter(|runner| runner.script().keeps_total) {
            let initial = |label| {
                runner.script().rows.iter().find(|(row, _)| row == label).map_or(0, |(_, number)| *number)
            };
            conserved.retain(|(key, _)| runner.cast().label(*key).is_none());
            conserved.extend(runner.cast().keys.iter().map(|(label, key)| (*key, initial(label))));
        }
        self.audit.total_at_start = conserved.iter().map(|(_, number)| i64::from(*number)).sum();
        self.audit.conserved = Rc::new(conserved.into_iter().map(|(key, _)| key).collect());
    }

    /// Gives a row its value in every store that is to have it.
    pub(super) fn load(&mut self, key: KeyId, number: Number) {
        for node in (0..self.world.node_count() as u16).map(NodeId) {
            if self.blueprint().records.stores(self.blueprint().part_of(node), key) {
                self.control(node, Control::Load { key, number });
            }
        }
    }

    /// What is known without further work. It is at most a second old, and its anomalies lag by an eighth of the history.
    pub fn last_audit(&self) -> &Audit {
        &self.audit
    }

    /// How long the oldest transaction that is still in doubt has waited for its decision.
    pub fn longest_in_doubt(&self) -> SimDuration {
        let servers = self.world.node_ids().filter_map(|node| self.world.process(node).as_mysql());
        let oldest = servers.flat_map(|server| server.undecided()).map(|(_, since)| since).min();
        let has_any = self.recorder().transactions.as_ref().is_some_and(|ledger| ledger.counts.in_doubt > 0);
        oldest.filter(|_| has_any).map(|since| self.world.now().since(since)).unwrap_or_default()
    }

    /// Whether a script's client has read another client's write that is not committed. A database gives such a write no version.
    pub fn is_dirty_read(&self, answer: &Answer) -> bool {
        let (done, seen) = (answer.done, answer.done.result);
        let is_of_other = seen.value != 0 && OperationId(seen.value).client() != done.id.client();
        let is_read = done.kind == OperationKind::Read && done.outcome.is_ok();
        is_read
            && is_of_other
            && seen.version == 0
            && self.recorder().transactions.is_some()
            && self.blueprint().is_in_database(done.key)
    }

    /// The sagas in the logs of services that are down. They stay half done until those run again.
    pub fn stranded_sagas(&self) -> u64 {
        let down = self.world.node_ids().map(|node| self.world.body(node)).filter(|body| body.is_down());
        down.map(|body| if let Image::Sagas(log) = body.disk().image() { log.unfinished() as u64 } else { 0 })
            .sum()
    }

    /// Audits the run as it stands.
    pub fn audit(&self) -> Audit {
        let findings =
            self.recorder().transactions.as_ref().map(|ledger| ledger.findings()).unwrap_or_default();
        Audit {
            findings: Rc::new(findings),
            repeated_effects: self.recorder().repeated_effects(),
            total_change: self.total_change(),
            ..self.audit.clone()
        }
    }

    /// By how much the rows that have to keep their sum differ from it, once everything has settled.
    pub fn total_change(&self) -> i64 {
        if !self.audit.has_total() {
            return 0;
        }
        let mut copy = self.clone();
        copy.let_go();
        let limit = copy.world.now() + SETTLING_MAX;
        loop {
            let until = copy.world.now() + SETTLING_STEP;
            copy.world.run_until(until, &mut |_, _, _| {});
            if until >= limit || copy.is_quiet() {
                return copy.total() - self.audit.total_at_start;
            }
        }
    }

    fn total(&self) -> i64 {
        let value = self.row_values();
        self.audit.conserved.iter().map(|key| i64::from(value(*key).unwrap_or(0))).sum()
    }

    /// Whether all nodes run, and none of them has work that could still change a row.
    fn is_quiet(&self) -> bool {
        let is_idle = |node: NodeId| match self.world.process(node) {
            Role::Client(client) => !client.is_waiting(),
            Role::Service(service) => service.in_flight() + service.queued() == 0,
            // Replicas may be far behind, and their rows do not count.
            Role::MySql(server) => {
                !server.is_primary()
                    || server.prepared().is_empty() && server.pending().next().is_none() && !server.is_held()
            }
            Role::Ring(ring) => ring.batched_writes().next().is_none(),
            _ => true,
        };
        let is_up = |node: NodeId| self.could_answer(node) && !self.world.body(node).is_starting();
        let is_led = |leader: Option<NodeId>| {
            leader
                .and_then(|node| self.world.process(node).as_mysql())
                .is_some_and(|server| server.is_primary())
        };
        self.blueprint().records.parts().flat_map(|part| self.leaders_of(part)).all(is_led)
            && self.world.node_ids().all(|node| is_up(node) && is_idle(node))
            && self.writes_waiting().unwrap_or(0) == 0
    }

    /// Once a second: tells what has gone wrong since the last audit.
    pub(super) fn audit_transactions(&mut self) {
        let now = self.world.now();
        let is_due = now.since(self.audit.at) >= AUDIT_EVERY && !self.audit.is_only_on_request;
        let Some(ledger) = self.watcher.recorder.transactions.as_deref().filter(|_| is_due) else { return };
        let mut audit = Audit { at: now, ..self.audit.clone() };
        // Checks that are spaced like this take linear time together.
        if (ledger.recorded() - audit.findings.transactions) * 8 > ledger.in_window() {
            (audit.findings, audit.repeated_effects) =
                (Rc::new(ledger.findings()), self.recorder().repeated_effects());
        }
        if audit.has_total() && self.total() - audit.total_at_start != audit.total_change {
            audit.total_change = self.total_change();
        }
        let negative = ledger.lowest.filter(|(number, _)| {
            *number < 0 && !audit.has_told_negative && self.watcher.blueprint.has_initial_rows
        });
        audit.has_told_negative |= negative.is_some();
        let news = [
            (audit.anomalies() > self.audit.anomalies())
                .then(|| Notable::Anomalies(Rc::clone(&audit.findings))),
            (audit.total_change != self.audit.total_change).then_some(Notable::TotalChanged {
                at_start: audit.total_at_start,
                change: audit.total_change,
            }),
            (audit.repeated_effects > self.audit.repeated_effects)
                .then_some(Notable::EffectsRepeated { effects: audit.repeated_effects }),
            negative.map(|(number, key)| Notable::Negative { key, number }),
        ];
        news.into_iter().flatten().for_each(|notable| self.watcher.tell(now, notable));
        self.audit = audit;
    }
}
