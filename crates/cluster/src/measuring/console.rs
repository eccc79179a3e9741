//! The clients of a console, whose statements somebody types while the run goes on.
//!
//! Each client has a [connection](faultline_tables::connection), and sends that connection's requests from one of the
//! design's client nodes. They pass through the same services, caches and proxies as the users' requests, and count like
//! those. A client sends its next statement once the last one has been answered.

use super::simulation::Simulation;
use super::sql_history::TypedEnd;
use crate::message::Control;
use faultline_cells::statement::{refusal, wall_clock_us};
use faultline_engine::random::mix;
use faultline_engine::{NodeId, SimTime};
use faultline_measure::cause::describe;
use faultline_node::table_rows::NodeRows;
use faultline_rows::answer::{Output, Refusal, Reply, SqlError, Work};
use faultline_rows::key::Key;
use faultline_rows::value::Row;
use faultline_tables::connection::{Connection, Next};
use faultline_tables::outline::Outline;
use faultline_workload::operation::{Cause, OperationId, OperationKind, Outcome};
use faultline_workload::steps::Steps;
use faultline_workload::transaction::{Open, TransactionId};
use faultline_workload::typed;
use std::rc::Rc;

/// The number of a console's clients.
pub const CLIENTS: u8 = 2;
/// Most statements of one client in a run. The next one fails, and says that further ones are not sent.
pub const STATEMENTS_MAX: usize = 5_000;

/// One typed statement, and what has become of it.
#[derive(Clone, Default)]
pub struct Exchange {
    pub text: String,
    /// When the client began it. `None` while an earlier statement is under way.
    pub began: Option<SimTime>,
    pub result: Option<(SimTime, Result<Output, SqlError>)>,
    /// The ids of its requests, and the node that has got the last one.
    pub requests: Vec<OperationId>,
    pub asked: Option<NodeId>,
    pub work: Work,
    /// The table by whose wires it has travelled.
    pub table: Option<usize>,
    pub outline: Outline,
    /// The marks of the rows that it has committed.
    pub written: Vec<Key>,
    /// On a ring, the row whose primary key it names.
    pub named_row: Option<(Key, Row)>,
    /// The number of copies that a service has written after it.
    pub copies: u64,
    /// Whether a queue or a log has taken it, for workers to run.
    pub is_queued: bool,
    /// Whether the checkers have found that it missed an acknowledged write.
    pub is_stale: bool,
}

#[derive(Clone)]
pub struct ConsoleClient {
    pub node: NodeId,
    connection: Box<dyn Connection>,
    pub exchanges: Vec<Rc<Exchange>>,
    /// The index of the first statement that has no result.
    current: usize,
    /// `Some(None)` for a transaction that has sent nothing yet.
    transaction: Option<Option<Transaction>>,
    awaited: Option<Awaited>,
}

#[derive(Clone)]
struct Transaction {
    open: Open,
    /// The node that has got its first statement, and gets all others.
    endpoint: Option<NodeId>,
}

#[derive(Clone)]
struct Awaited {
    id: OperationId,
    kind: OperationKind,
    /// Set if the request rolls back after this failure, of which the connection has yet to learn.
    failure: Option<Refusal>,
}

/// Returns why a request has not run, unless it has. `can_change` says whether it commits anything.
pub fn refusal_of(outcome: Outcome, can_change: bool, describe: impl Fn(Cause) -> String) -> Option<Refusal> {
    Some(match outcome {
        Outcome::Ok => return None,
        Outcome::Failed(Cause::Deadlock) => Refusal::Deadlock,
        Outcome::Failed(Cause::SerializationFailure) => Refusal::SerializationFailure,
        Outcome::Failed(Cause::RowLocked) => Refusal::LockTimeOut,
        Outcome::Failed(Cause::StatementCancelled) => Refusal::StatementTimeOut,
        Outcome::Unknown(cause) if can_change => {
            Refusal::Unknown(format!("{}; the statement may or may not have taken effect", describe(cause)))
        }
        Outcome::Failed(cause) | Outcome::Unknown(cause) => Refusal::Failed(describe(cause)),
    })
}

impl ConsoleClient {
    pub fn is_in_transaction(&self) -> bool {
        self.connection.is_in_transaction()
    }

    pub fn has_failed_transaction(&self) -> bool {
        self.connection.has_failed()
    }

    /// Returns the id of its open transaction, once that has sent a statement.
    pub fn transaction(&self) -> Option<TransactionId> {
        Some(self.transaction.as_ref()?.as_ref()?.open.id)
    }

    /// Returns the request that has not been answered yet.
    pub fn awaited(&self) -> Option<OperationId> {
        self.awaited.as_ref().map(|own| own.id)
    }

    fn exchange(&mut self) -> &mut Exchange {
        Rc::make_mut(&mut self.exchanges[self.current])
    }

    /// Takes the end of the awaited request, and returns what comes next. A failure ends the transaction, and a rollback
    /// frees its locks.
    fn on_end(&mut self, outcome: Outcome, end: Option<TypedEnd>) -> Option<Result<Next, Refusal>> {
        let Awaited { kind, failure, .. } = self.awaited.take()?;
        let mut reply: Reply = Ok(Ok(Output::default()));
        if let Some(TypedEnd { done, answer, written, copies, is_queued, is_stale }) = end {
            self.transaction
                .iter_mut()
                .flatten()
                .for_each(|own| _ = own.endpoint.get_or_insert(done.endpoint));
            let exchange = self.exchange();
            exchange.written.extend(written);
            (exchange.asked, exchange.is_queued, exchange.is_stale) =
                (Some(done.endpoint), is_queued, is_stale);
            exchange.copies += copies.0;
            if let Some(answer) = answer {
                exchange.work.add(answer.work);
                let mut result = answer.result.clone();
                result.iter_mut().for_each(|output| output.changed.extend_from_slice(&copies.1));
                reply = Ok(result);
            }
        }
        let can_change =
            kind == OperationKind::Commit || kind == OperationKind::Execute && self.transaction.is_none();
        let refusal = refusal_of(outcome, can_change, |cause| match self.transaction {
            Some(_) => format!("{}, so the client has rolled back its transaction", describe(cause)),
            None => describe(cause).to_string(),
        });
        Some(match failure.or(refusal.filter(|_| kind != OperationKind::Abort)) {
            Some(refusal) if self.transaction.is_some() => Err(refusal),
            refusal => Ok(self.connection.on_reply(refusal.map_or(reply, Err))),
        })
    }
}

impl Simulation {
    /// Gives a client the statements of a text. A design without tables ignores them.
    pub fn type_statements(&mut self, client: u8, text: &str) {
        let Some(database) = self.blueprint.traffic.keys.database() else { return };
        if self.console.is_empty() {
            let mut nodes = Vec::from_iter(self.view().clients());
            let is_able =
                |node: &NodeId| self.rows_at(*node).client().is_some_and(|own| own.reaches_all_data());
            if nodes.iter().any(is_able) {
                nodes.retain(is_able);
            }
            let connect = |node: &NodeId| ConsoleClient {
                node: *node,
                connection: database.connect(),
                exchanges: Vec::new(),
                current: 0,
                transaction: None,
                awaited: None,
            };
            self.console = nodes.iter().cycle().take(CLIENTS.into()).map(connect).collect();
        }
        let Some(own) = self.console.get_mut(usize::from(client)) else { return };
        let texts = own.connection.split(text).into_iter().take(STATEMENTS_MAX + 1 - own.exchanges.len());
        own.exchanges.extend(texts.map(|text| Rc::new(Exchange { text, ..Exchange::default() })));
        self.advance_console();
    }

    fn rows_at(&self, node: NodeId) -> NodeRows<'_> {
        NodeRows { world: &self.world, node }
    }

    /// Lets each client take its answers, and send what it can.
    pub(super) fn advance_console(&mut self) {
        let mut clients = std::mem::take(&mut self.console);
        for (number, client) in (0..).zip(&mut clients) {
            while let Some(next) = self.next_of(number, client) {
                self.follow(client, next);
            }
        }
        self.console = clients;
    }

    /// Returns what a client has to do now, or the failure after which it has to roll back.
    fn next_of(&mut self, number: u64, client: &mut ConsoleClient) -> Option<Result<Next, Refusal>> {
        if let Some(id) = client.awaited() {
            let ends = &mut self.watcher.sql.as_mut()?.typed_ends;
            if let Some(end) = ends.extract_if(.., |end| end.done.id == id).next() {
                return client.on_end(end.done.outcome, Some(end));
            }
            // The client's own machine has crashed.
            let is_lost = self.rows_at(client.node).client().is_none_or(|own| !own.awaits(id));
            return is_lost.then(|| client.on_end(Outcome::RESET, None))?;
        }
        client.exchanges.get(client.current)?;
        let (now, seed) = (self.world.now(), mix(number << 32 | client.current as u64));
        client.exchange().began = Some(now);
        if client.current == STATEMENTS_MAX {
            let message = format!(
                "a client sends at most {STATEMENTS_MAX} statements in a run, so this one and all later ones are not sent; rewind or restart the run"
            );
            return Some(Ok(Next::Done(Err(refusal(message)))));
        }
        let now_us = wall_clock_us(self.world.body(client.node).local_time(now));
        Some(Ok(client.connection.start(&client.exchanges[client.current].text, now_us, seed)))
    }

    /// Goes on until the client has sent a request, or its statement has a result.
    fn follow(&mut self, client: &mut ConsoleClient, mut next: Result<Next, Refusal>) {
        let blueprint = Rc::clone(&self.blueprint);
        let Some(tables) = blueprint.traffic.keys.row_ids() else { return };
        loop {
            let is_paused = self.world.body(client.node).is_paused();
            let id = self.rows_at(client.node).client().filter(|_| !is_paused).map(|own| own.next_id());
            let (mut failure, mut endpoint) = (None, None);
            let mut end = |writes| {
                let transaction = client.transaction.take().flatten()?;
                endpoint = transaction.endpoint;
                typed::ending(&transaction.open, id?, writes)
            };
            let steps = match next {
                Ok(Next::Done(result)) => {
                    client.exchange().result = Some((self.world.now(), result));
                    return client.current += 1;
                }
                Ok(Next::Begin) => {
                    client.transaction = Some(None);
                    next = Ok(client.connection.on_reply(Ok(Ok(Output::default()))));
                    continue;
                }
                Ok(Next::Commit(tables, changes)) => end(Some((tables, changes))),
                Ok(Next::Abort) => end(None),
                Err(refusal) => {
                    failure = Some(refusal);
                    end(None)
                }
                Ok(Next::Run(statement)) => {
                    let exchange = client.exchange();
                    exchange.table = Some(statement.bound.statement.target().table);
                    exchange.outline = statement.bound.statement.outline().clone();
                    exchange.named_row.clone_from(&statement.named_row);
                    self.watcher
                        .sql
                        .iter_mut()
                        .for_each(|own| own.has_unfollowed_cells |= !statement.is_followed);
                    id.map(|id| {
                        let begin = || Transaction { open: Open::new(TransactionId(id.0)), endpoint: None };
                        let transaction =
                            client.transaction.as_mut().map(|own| own.get_or_insert_with(begin));
                        endpoint = transaction.as_ref().and_then(|own| own.endpoint);
                        typed::statement(
                            &statement,
                            (id, mix(id.0)),
                            transaction.map(|own| &mut own.open),
                            tables,
                        )
                    })
                }
            };
            if let Some(steps) = steps {
                return self.send_typed(client, (steps, endpoint), failure);
            }
            if id.is_none() {
                client.transaction = None;
                failure.get_or_insert(Refusal::Failed("the client's own machine is not running".to_string()));
            }
            next = Ok(client.connection.on_reply(failure.map_or(Ok(Ok(Output::default())), Err)));
        }
    }

    fn send_typed(
        &mut self,
        client: &mut ConsoleClient,
        (steps, endpoint): (Steps, Option<NodeId>),
        failure: Option<Refusal>,
    ) {
        let (request, node) = (steps.0[0], client.node);
        let first = request.transaction_id().map_or(request.id, |own| OperationId(own.0));
        let goes_on = client.transaction.is_some();
        self.watcher.sql.iter_mut().for_each(|history| history.expect_typed(request.id, first, goes_on));
        client.exchange().requests.push(request.id);
        client.awaited = Some(Awaited { id: request.id, kind: request.kind, failure });
        self.change_world(None, |world, mut outputs| {
            world.control(node, Control::Typed(steps, endpoint), &mut outputs)
        });
    }
}
