//! Executes the steps of a script on its cluster.

use super::gate::Filter;
use super::moment::{Passage, ScriptEvent, UnderWay};
use super::runner::{Open, Runner};
use super::statements::OpenStatement;
use crate::measuring::simulation::Simulation;
use crate::message::Control;
use faultline_engine::SimDuration;
use faultline_engine::fault::ACTIVE_FAULTS_MAX;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::script::{Action, Label, Lifted, Messages, Request, Step, Verb};
use faultline_workload::client::ScriptedRequest;
use std::rc::Rc;

impl Runner {
    /// Executes a script step. If a `next` step follows directly, also applies it, which sets when this step
    /// is interrupted.
    pub(super) fn send(&mut self, simulation: &mut Simulation, index: usize) {
        let script = Rc::clone(&self.script);
        self.interruption = match script.steps.get(index + 1).map(|step| &step.action) {
            Some(Action::Next(moments)) => Some(*moments),
            _ => None,
        };
        for step in index..=index + usize::from(self.interruption.is_some()) {
            self.results[step].is_sent = true;
            self.order.push(step);
        }
        let mut messages = Vec::new();
        let action = &script.steps[index].action;
        match action {
            Action::Send(request) => drop(self.request(simulation, index, request)),
            Action::Do { fault, for_ms } => self.begin_fault(simulation, index, fault, *for_ms),
            Action::Lift(Lifted::All) => {
                self.faults.clear();
                for fault in self.all_faults(simulation) {
                    simulation.lift_fault(fault);
                }
            }
            Action::Lift(Lifted::Step(lifted)) => {
                for (_, fault, _) in self.faults.extract_if(.., |(step, ..)| step == lifted) {
                    simulation.lift_fault(fault);
                }
            }
            Action::Wait { ms } => {
                self.wait = Some((simulation.world().now() + SimDuration::from_ms_f64(*ms), *ms))
            }
            Action::Hold(named) => messages = self.decide(simulation, named, Passage::Held),
            Action::Lose(named) => messages = self.decide(simulation, named, Passage::Lost),
            Action::Deliver(named) => messages = self.decide(simulation, named, Passage::Travels),
            Action::Ask { client, node } => drop(self.ask(simulation, client, node.as_deref())),
            Action::Next(_) | Action::Nothing => {}
        }
        if matches!(action, Action::Do { .. } | Action::Lift(_) | Action::Lose(_) | Action::Deliver(_)) {
            self.open.iter_mut().for_each(|open| open.is_blocked = false);
        }
        self.observer.see_consequences(simulation, None);
        self.observer.happenings.insert(0, ScriptEvent::Step { index, messages });
    }

    /// Makes a client send a step's request. Returns `None` if the client is down or paused.
    fn request(&mut self, simulation: &mut Simulation, step: usize, asked: &Request) -> Option<()> {
        let client =
            self.cast.client(&asked.client).filter(|client| simulation.view().could_answer(*client))?;
        let process = simulation.view().node(client).client()?;
        let id = process.next_id;
        let traffic = std::rc::Rc::clone(&simulation.blueprint().traffic);
        let request = match traffic.keys.database().zip(asked.statement()) {
            Some((database, _)) => {
                let later = self.script.statements().filter(|(own, _)| *own >= step).count();
                let index = database.source().requests.len() - later;
                let (open, request) =
                    OpenStatement::of_request(index, database.steps(index)?.len(), (client, id));
                simulation.watcher.sql.as_mut()?.results.get_or_insert_default();
                self.observer.follow(open);
                request
            }
            None => {
                self.results[step].is_statement = process.is_in_transaction && asked.key.is_some();
                self.cast.request((asked, self.key_of(step, asked)?), id, simulation.blueprint())?
            }
        };
        let request = ScriptedRequest { asks: self.asks.get(&client).copied(), ..request };
        self.open.push(Open { step, client, id, is_blocked: false, is_locked: false, was_blocked: false });
        self.observer.send_control(simulation, client, Control::Scripted(request));
        Some(())
    }

    /// Returns the key label of a request. Begin, commit and abort use the key of the client's nearest
    /// statement.
    fn key_of<'a>(&'a self, step: usize, asked: &'a Request) -> Option<&'a Label> {
        let own = |step: &'a Step| match &step.action {
            Action::Send(request) if request.client == asked.client => Some(request),
            _ => None,
        };
        let (before, after) = self.script.steps.split_at(step);
        let nearest = match asked.verb {
            Verb::Begin => after.iter().filter_map(own).nth(1),
            Verb::Commit | Verb::Abort => before.iter().rev().find_map(own),
            _ => Some(asked),
        };
        nearest.and_then(|request| request.key.as_ref()).or_else(|| self.script.all_keys().first().copied())
    }

    /// Skips the remaining steps of a transaction after the step `failed`, up to and including its commit or
    /// abort.
    pub(super) fn skip_rest(&mut self, failed: usize) {
        let client = self.script.steps[failed].client();
        let own =
            self.script.steps.iter().enumerate().skip(failed + 1).filter_map(|(index, step)| {
                match &step.action {
                    Action::Send(request) if Some(&request.client) == client => Some((index, &request.verb)),
                    _ => None,
                }
            });
        let own: Vec<(usize, &Verb)> = own.collect();
        let end = own
            .iter()
            .position(|(_, verb)| verb.controls_transaction())
            .filter(|end| *own[*end].1 != Verb::Begin);
        for (index, _) in &own[..end.map_or(0, |end| end + 1)] {
            self.results[*index].skipped_after = Some(failed);
        }
    }

    fn ask(&mut self, simulation: &Simulation, client: &Label, node: Option<&str>) -> Option<()> {
        let client = self.cast.client(client)?;
        self.asks.remove(&client);
        self.asks.insert(client, simulation.blueprint().directory.find(node?)?);
        Some(())
    }

    fn begin_fault(
        &mut self,
        simulation: &mut Simulation,
        step: usize,
        fault: &FaultSpec,
        for_ms: Option<f64>,
    ) {
        if simulation.world().active_faults().len() >= ACTIVE_FAULTS_MAX {
            return;
        }
        let id = simulation.begin_fault(fault);
        if fault.is_instant() {
            simulation.lift_fault(id);
        } else {
            self.faults.push((
                step,
                id,
                for_ms.map(|ms| simulation.world().now() + SimDuration::from_ms_f64(ms)),
            ));
        }
    }

    /// Holds back, drops or delivers the messages that a script step selects, and returns them.
    fn decide(&mut self, simulation: &mut Simulation, named: &Messages, passage: Passage) -> Vec<UnderWay> {
        let Some(filter) = self.filter(simulation, named) else { return Vec::new() };
        let mut found: Vec<UnderWay> =
            self.observer.under_way(simulation).into_iter().filter(|message| filter.fits(message)).collect();
        if let Some(nth) = named.nth {
            found = found.into_iter().nth(nth as usize).into_iter().collect();
        }
        found.retain(|message| match message.passage {
            Passage::Travels => passage != Passage::Travels,
            Passage::Held => passage != Passage::Held,
            Passage::Queued => true,
            Passage::Cut | Passage::Lost => false,
        });
        self.observer.at_gate(simulation, |gate, world, read| {
            match (found.is_empty(), passage) {
                (true, Passage::Travels) => gate.forget_holds(filter),
                (true, _) if named.nth.is_none() => gate.await_next(filter, passage),
                _ => {}
            }
            for message in &found {
                if passage == Passage::Travels {
                    gate.deliver(world, message);
                    continue;
                }
                if message.passage != Passage::Held {
                    gate.hold(world, message, read);
                }
                if passage == Passage::Lost {
                    gate.lose(world, message);
                }
            }
        });
        found
    }

    /// Resolves a step's selection of messages to a filter. `None` if the step names a node that this cluster
    /// does not have.
    fn filter(&self, simulation: &Simulation, named: &Messages) -> Option<Filter> {
        let node = |end: &Option<Label>| match end {
            Some(label) => self.cast.node(label, simulation.blueprint()).map(Some),
            None => Some(None),
        };
        let key = named.key.as_ref().and_then(|key| self.cast.key(key));
        Some(Filter { from: node(&named.from)?, to: node(&named.to)?, key, value: named.value })
    }
}
