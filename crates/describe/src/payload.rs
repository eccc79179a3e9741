//! What a message says about a watched row.

use crate::consensus::Says;
use crate::focus::Watch;
use crate::message::{DescribeMessage, Ends};
use faultline_engine::{NodeId, Ticket};
use faultline_workload::holding::Value;
use faultline_workload::operation::{
    KeyId, Number, OperationId, OperationKind, Outcome, Request, Response, Versioned,
};
use faultline_workload::steps::Steps;
use std::collections::BTreeMap;

/// Maximum number of requests of each kind that are remembered. Beyond it, answers to some are not recognized.
const REMEMBERED_MAX: usize = 4_096;

/// The payload of a message, as far as it concerns one row.
#[derive(Clone, Debug, PartialEq)]
pub struct Cargo {
    pub purpose: Purpose,
    pub key: KeyId,
    pub operation: Option<OperationId>,
    pub values: Vec<Value>,
    /// The ballot of a Paxos message. In a refusal, it is the higher ballot that the sender has promised.
    pub ballot: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Purpose {
    Request(OperationKind),
    Response(OperationKind, Outcome),
    /// A primary sends its binlog, a coordinator a write, the leader of a log its entries.
    Replicate,
    /// A write that the receiver keeps for this replica.
    ReplicateFor(NodeId),
    Acknowledge,
    ReadReplica,
    ReplicaReply {
        is_digest: bool,
    },
    ReadRepair,
    Hint,
    /// Rows that anti-entropy found to differ, or that move to another node.
    Sync,
    Prepare,
    Promise {
        is_granted: bool,
    },
    Propose,
    Accept {
        is_granted: bool,
    },
    /// A prepared shard asks what was decided, and is told.
    Inquire,
    Verdict {
        commits: bool,
    },
    StoreBatch,
    BatchStored,
    CacheGet,
    CacheReply,
    CachePut,
    CacheRemove,
    CacheDone,
    Publish,
    Published {
        is_taken: bool,
    },
    Fetched,
    /// A worker tells the log that it is done with an event.
    CommitOffset,
    ConnectionRefused,
    Raft(Says),
}

/// The numbering that a ticket belongs to.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Series {
    Quorum,
    Paxos,
    Log,
}

impl Cargo {
    /// The same without its values, for a message that only refers to writes.
    #[doc(hidden)]
    pub fn without_values(self) -> Cargo {
        Cargo { values: Vec::new(), ..self }
    }

    /// Names the user's operation in place of the call that is made for it.
    fn of_trunk(self) -> Cargo {
        Cargo { operation: self.operation.map(OperationId::trunk), ..self }
    }
}

/// The requests that were sent about watched rows. An answer names no row, so it is read with their help.
#[derive(Clone, Default)]
pub struct Questions {
    /// The key and the kind of each operation's latest request.
    requests: BTreeMap<OperationId, (KeyId, OperationKind)>,
    /// The same for requests about a whole transaction, by receiver: one operation sends a different request to each shard.
    endings: BTreeMap<(NodeId, OperationId), (KeyId, OperationKind)>,
    /// The key and the operation behind each ticket of a sender.
    tickets: BTreeMap<(NodeId, Series, Ticket), (KeyId, Option<OperationId>)>,
}

impl Questions {
    /// Remembers a message that has just been sent, given the result of [`Reading::read_call`]. Returns that of [`Reading::read`].
    pub fn remember(
        &mut self,
        (from, to): (NodeId, NodeId),
        message: &impl DescribeMessage,
        cargo: Cargo,
    ) -> Cargo {
        if let (Purpose::Request(kind), Some(id)) = (cargo.purpose, cargo.operation) {
            match kind.is_of_rows() {
                true => remember(&mut self.requests, id, (cargo.key, kind)),
                false => remember(&mut self.endings, (to, id), (cargo.key, kind)),
            }
        }
        if let Some((series, ticket)) = message.ticket() {
            remember(&mut self.tickets, (from, series, ticket), (cargo.key, cargo.operation));
        }
        cargo.of_trunk()
    }

    pub fn request(&self, id: OperationId) -> Option<(KeyId, OperationKind)> {
        self.requests.get(&id).copied()
    }

    pub fn ending(&self, receiver: NodeId, id: OperationId) -> Option<(KeyId, OperationKind)> {
        self.endings.get(&(receiver, id)).copied()
    }

    /// The key and the operation behind a ticket.
    pub fn ticket(
        &self,
        sender: NodeId,
        series: Series,
        ticket: Ticket,
    ) -> Option<(KeyId, Option<OperationId>)> {
        self.tickets.get(&(sender, series, ticket)).copied()
    }
}

/// The context in which one message is read, with the parts of the reading that protocols share.
#[derive(Clone, Copy)]
pub struct Reading<'a> {
    pub watch: Watch<'a>,
    pub questions: &'a Questions,
    /// Maps a key in the message to the key that clients use. The store of a counting service has several rows for each video.
    pub client_key: &'a dyn Fn(KeyId) -> Option<KeyId>,
    /// Whether a row is a replicated counter, which has no single writer.
    pub is_counter: &'a dyn Fn(KeyId) -> bool,
}

impl Reading<'_> {
    /// `None` if the message is about nothing that is watched.
    pub fn read<M: DescribeMessage>(self, message: &M, ends: Ends<M::Node>) -> Option<Cargo> {
        self.read_call(message, ends).map(Cargo::of_trunk)
    }

    /// The same, but it names the call and not the user's operation.
    pub fn read_call<M: DescribeMessage>(self, message: &M, ends: Ends<M::Node>) -> Option<Cargo> {
        message.payload(ends, self).filter(|cargo| self.is_watched(cargo))
    }

    pub fn is_watched(self, cargo: &Cargo) -> bool {
        // The answer to another client's read can carry a watched write, but is not part of that write's path.
        let is_copy = !matches!(
            cargo.purpose,
            Purpose::Response(..)
                | Purpose::ReplicaReply { .. }
                | Purpose::CacheReply
                | Purpose::Promise { .. }
        );
        let writes = cargo.values.iter().filter(|_| is_copy).map(|value| value.write);
        let mut operations = cargo.operation.into_iter().chain(writes);
        self.watch.focus.has_key(cargo.key)
            && (self.watch.focus.operations.is_none()
                || operations.any(|id| self.watch.focus.has_operation(id.trunk())))
    }

    pub fn request(self, request: &Request) -> Option<Cargo> {
        let key = (self.client_key)(request.key).filter(|key| self.watch.focus.has_key(*key))?;
        let values = Value::of_request(request, self.watch.is_tally).into_iter().collect();
        Some(Cargo {
            purpose: Purpose::Request(request.kind),
            key,
            operation: Some(request.id),
            values,
            ballot: None,
        })
    }

    /// A logged batch, by the first of its rows that is watched.
    pub fn batch(self, batch: &Steps, purpose: Purpose) -> Option<Cargo> {
        let first = batch.writes().find_map(|write| self.request(write))?;
        Some(Cargo { purpose, operation: Some(batch.id()), values: Vec::new(), ..first })
    }

    /// A response that `from` sends.
    pub fn response(self, from: NodeId, response: &Response) -> Option<Cargo> {
        let (key, kind) = self.questions.ending(from, response.id).or(self.questions.request(response.id))?;
        // A caller sends a read of sums on as a query of their rows, and answers with their total.
        let is_total = self.watch.is_tally && !kind.is_write() && response.result.number.is_some();
        let kind = if is_total { OperationKind::Read } else { kind };
        let is_read = matches!(kind, OperationKind::Read | OperationKind::ReadForUpdate);
        let read = Some(&response.result).filter(|_| is_read && response.outcome.is_ok());
        let is_count = self.watch.is_tally || (self.is_counter)(key);
        let value = read
            .and_then(|content| Value::of(content, false))
            .map(|value| if is_count { Value { write: OperationId::default(), ..value } } else { value });
        Some(Cargo {
            purpose: Purpose::Response(kind, response.outcome),
            key,
            operation: Some(response.id),
            values: value.into_iter().collect(),
            ballot: None,
        })
    }

    /// A response with the rows of a query, each as the identity of its write and its number.
    pub fn rows(
        self,
        from: NodeId,
        response: &Response,
        rows: impl Iterator<Item = (u64, Option<Number>)>,
    ) -> Option<Cargo> {
        let value =
            |(value, number)| Value::of(&Versioned { value, version: 1, number }, self.watch.is_tally);
        Some(Cargo { values: rows.filter_map(value).collect(), ..self.response(from, response)? })
    }

    /// An answer that refers to a ticket of its receiver `to`.
    pub fn answer(
        self,
        purpose: Purpose,
        (to, series, ticket): (NodeId, Series, Ticket),
        values: Vec<Value>,
    ) -> Option<Cargo> {
        let (key, operation) = self.questions.ticket(to, series, ticket)?;
        Some(Cargo { purpose, key, operation, values, ballot: None })
    }

    /// The values of the first watched row among some.
    pub fn carried(self, purpose: Purpose, values: impl Iterator<Item = (KeyId, Value)>) -> Option<Cargo> {
        let mut watched = values.filter(|(key, value)| {
            self.watch.focus.has_key(*key) && self.watch.focus.has_operation(value.write)
        });
        let (key, first) = watched.next()?;
        let values = [first]
            .into_iter()
            .chain(watched.filter(|(other, _)| *other == key).map(|(_, value)| value))
            .collect();
        Some(Cargo { purpose, key, operation: Some(first.write), values, ballot: None })
    }
}

fn remember<K: Ord, V>(map: &mut BTreeMap<K, V>, key: K, value: V) {
    if map.len() == REMEMBERED_MAX {
        map.pop_first();
    }
    map.insert(key, value);
}
