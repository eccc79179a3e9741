//! Executes a schedule on the simulator's transaction manager, and generates a scenario that replays it.

use super::schedule::{Action, Step};
use crate::notation::{CLIENTS, KEYS, TRANSACTIONS};
use crate::script;
use faultline_texts::text;
use faultline_transaction::{Engine, Event, Isolation, Manager, Reply};
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::{
    Cell, Operand, OperationId, OperationKind, Precondition, Request, Versioned,
};
use faultline_workload::transaction::TransactionId;
use serde_json::{Value, json};

#[derive(Clone, Copy, PartialEq)]
pub struct Server {
    pub engine: Engine,
    pub isolation: Isolation,
}

/// The result of executing a transaction schedule.
pub struct Played {
    /// For each step, the value that it read, if it is a read.
    pub results: Vec<Option<i32>>,

    /// The first transaction that the server rolled back, at which point execution stopped.
    pub victim: Option<usize>,
}

impl Server {
    pub const fn mysql(isolation: Isolation) -> Server {
        Server { engine: Engine::MySql, isolation }
    }

    /// Executes a transaction schedule step by step. A transaction that waits for a lock must have no further
    /// step.
    pub fn play(self, initial: &[i32], steps: &[Step]) -> Played {
        let row = |key: u32| Cell { content: Versioned::initial(initial[key as usize]), ..Cell::default() };
        let mut manager =
            Manager::new(self.engine, self.isolation, KeySpace::generated(initial.len() as u32), &row);
        let mut played = Played { results: vec![None; steps.len()], victim: None };
        for (index, step) in steps.iter().enumerate() {
            let id = TransactionId(step.transaction as u64 + 1);
            if is_first(steps, index) {
                manager.begin(id, false);
            }
            match step.action {
                Action::Commit if manager.prepare(id).is_ok() => manager.commit(id, index as u64 + 2),
                Action::Commit => played.victim = Some(step.transaction),
                Action::Rollback => manager.roll_back(id),
                _ => manager.execute(id, request(step, index)),
            }
            while let Some(event) = manager.next_event() {
                match event {
                    Event::Answered(of, Ok(Reply::Row(cell))) if of == id => {
                        played.results[index] = cell.content.number
                    }
                    Event::Answered(of, Err(_)) => played.victim = played.victim.or(Some(of.0 as usize - 1)),
                    _ => {}
                }
            }
            if played.victim.is_some() {
                break;
            }
        }
        played
    }

    /// Returns the names of the engine and the isolation level, as scenario files spell them.
    pub fn ids(self) -> (&'static str, &'static str) {
        let levels = ["read_uncommitted", "read_committed", "repeatable_read", "serializable"];
        (if self.engine == Engine::MySql { "mysql" } else { "postgresql" }, levels[self.isolation as usize])
    }

    /// Returns a scenario that replays the steps. `annotate` can add an expectation and a caption to each
    /// script step.
    pub fn run(
        self,
        title: &str,
        initial: &[i32],
        steps: &[Step],
        annotate: impl Fn(usize, &mut Value),
    ) -> Value {
        let mut script = Vec::new();
        for (index, step) in steps.iter().enumerate() {
            let (client, key) = (script::client(step.transaction), KEYS[step.key]);
            if is_first(steps, index) {
                let say = text!(
                    "exercise.schedule.say-begin",
                    client = CLIENTS[step.transaction],
                    transaction = TRANSACTIONS[step.transaction]
                );
                script.push(json!({"send": [client, "begin"], "say": say}));
            }
            let mut send = json!({"send": match step.action {
                Action::Read => json!([client, "read", key]),
                Action::Write => json!([client, "write", key, step.value]),
                Action::Add => json!([client, "add", key, step.value]),
                Action::Commit => json!([client, "commit"]),
                Action::Rollback => json!([client, "abort"]),
            }});
            annotate(index, &mut send);
            script.push(send);
        }
        let (engine, isolation) = self.ids();
        let rows = KEYS.iter().zip(initial).map(|(key, value)| json!([key, value])).collect();
        let names = [("db-mysql-1-1".into(), text!("exercise.schedule.database"))];
        script::scenario(
            title,
            json!({"database": {"engine": engine, "isolation": isolation}}),
            &names,
            rows,
            script,
        )
    }

    /// Returns a scenario that replays the steps, expects the result of every read, and ends with a caption.
    pub fn run_reads(
        self,
        title: &str,
        initial: &[i32],
        steps: &[Step],
        results: &[Option<i32>],
        ending: &str,
    ) -> Value {
        self.run(title, initial, steps, |index, send| {
            if let Some(value) = results[index] {
                let Step { transaction, key, .. } = steps[index];
                send["expect"] = json!({"value": value});
                send["say"] = json!(text!(
                    "exercise.schedule.say-read",
                    transaction = TRANSACTIONS[transaction],
                    key = KEYS[key],
                    value
                ));
            } else if index + 1 == steps.len() {
                send["say"] = json!(ending);
            }
        })
    }
}

fn is_first(steps: &[Step], index: usize) -> bool {
    steps[..index].iter().all(|earlier| earlier.transaction != steps[index].transaction)
}

fn request(step: &Step, index: usize) -> Request {
    let point = |kind| Request::point(OperationId(index as u64 + 1), kind, step.key as u32, 0);
    let update =
        |operand| Request { operand, precondition: Precondition::RowExists, ..point(OperationKind::Write) };
    match step.action {
        Action::Write => update(Operand::Set(step.value)),
        Action::Add => update(Operand::Add(step.value)),
        _ => point(OperationKind::Read),
    }
}
