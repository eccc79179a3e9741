//! Runs scripts against one transaction manager. Each step stands beside the events that it must cause.
//!
//! Transactions 1 to 3 are open. Rows 0 and 1 hold 10 and 20, and row 2 does not exist.

use faultline_transaction::{Engine, Event, Isolation, Manager, Reply};
use faultline_workload::keys::KeySpace;
use faultline_workload::operation::{
    Cell, KeyId, Number, Operand, OperationId, OperationKind, Request, Versioned,
};
use faultline_workload::transaction::TransactionId;

#[derive(Clone, Copy, Debug)]
pub enum Step {
    Read(KeyId),
    ReadForUpdate(KeyId),
    Set(KeyId, Number),
    Add(KeyId, Number),
    Prepare,
    CommitPrepared,
    /// Prepares, and commits if that succeeds.
    Commit,
    Abort,
    /// Recovers a write that an earlier primary prepared.
    Recover(KeyId, Number),
    DeadlockTimeout,
}

fn row(number: Number) -> Cell {
    Cell { content: Versioned::initial(number), ..Cell::default() }
}

/// Runs steps of the form (transaction, step, expected events).
#[track_caller]
pub fn run(engine: Engine, isolation: Isolation, script: &[(u64, Step, &str)]) {
    let initial = |key| [row(10), row(20), Cell::default()][key as usize];
    let mut manager = Manager::new(engine, isolation, KeySpace::generated(3), &initial);
    (1..=3).for_each(|id| manager.begin(TransactionId(id), false));
    for (number, &(transaction, step, expected)) in (1..).zip(script) {
        let id = TransactionId(transaction);
        let request =
            |kind, key, operand| Request { operand, ..Request::point(OperationId(number), kind, key, 0) };
        let mut events = Vec::new();
        match step {
            Step::Read(key) => manager.execute(id, request(OperationKind::Read, key, Operand::None)),
            Step::ReadForUpdate(key) => {
                manager.execute(id, request(OperationKind::ReadForUpdate, key, Operand::None))
            }
            Step::Set(key, to) => manager.execute(id, request(OperationKind::Write, key, Operand::Set(to))),
            Step::Add(key, by) => {
                manager.execute(id, request(OperationKind::Increment, key, Operand::Add(by)))
            }
            Step::Prepare | Step::Commit => match manager.prepare(id) {
                Ok(_) if matches!(step, Step::Commit) => manager.commit(id, number + 1),
                Ok(_) => {}
                Err(cause) => events.push(Event::Answered(id, Err(cause))),
            },
            Step::CommitPrepared => manager.commit(id, number + 1),
            Step::Abort => manager.roll_back(id),
            Step::Recover(key, to) => manager.recover_prepared(id, &[(key, row(to))]),
            Step::DeadlockTimeout => manager.check_for_deadlock(id),
        }
        events.extend(std::iter::from_fn(|| manager.next_event()));
        let actual = Vec::from_iter(events.iter().map(describe)).join(", ");
        assert_eq!(actual, expected, "{engine:?} at {isolation:?}, step {number}: T{transaction} {step:?}");
    }
}

fn describe(event: &Event) -> String {
    let show = |row: &Versioned| row.number.map_or("nothing".to_string(), |number| number.to_string());
    match event {
        Event::Waits(id) => format!("T{} waits", id.0),
        Event::Answered(id, Ok(Reply::Row(cell))) => format!("T{} reads {}", id.0, show(&cell.content)),
        Event::Answered(id, Ok(Reply::Written { after, .. })) => format!("T{} writes {}", id.0, show(after)),
        Event::Answered(id, Ok(other)) => format!("T{} gets {other:?}", id.0),
        Event::Answered(id, Err(cause)) => format!("T{} fails: {cause:?}", id.0),
    }
}
