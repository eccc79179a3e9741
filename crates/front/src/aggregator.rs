//! A worker that aggregates events, in a design of ordinary parts.
//!
//! It combines two mechanisms. A [`Worker`] reads the log, keeps the sums and checkpoints them. A
//! [`Consumer`] writes each flushed sum to every part that the workers are wired to, as it would write an
//! event.
//!
//! ```text
//! log or queue ─► Worker: sums by key and window ─flush─► Consumer ─► stores, logs, queues, services, providers
//!                   └─► object store: checkpoints and single events
//! ```

use crate::consumer::Consumer;
use crate::feed::FeedMessage;
use crate::journal::Journal;
use crate::message::FrontHost;
use faultline_engine::{Context, NodeId, PendingTable, SimDuration, SimTime, Ticket};
use faultline_service::message::ServiceHost;
use faultline_service::worker::Worker;
use faultline_workload::operation::{Operand, OperationKind, Request, Response};
use faultline_workload::tally::Tally;

/// Time-out of a receive request to a queue, longer than the queue's long-polling wait.
const RECEIVE_TIMEOUT: SimDuration = SimDuration::from_ms(2_000);
/// Minimum delay before contacting a queue again after it refused or reset the connection.
const RECONNECT_AFTER: SimDuration = SimDuration::from_ms(100);

/// An aggregator's outstanding receive requests to a queue.
#[derive(Clone)]
struct Receiver {
    queue: NodeId,
    open: PendingTable<()>,
    threads: usize,
    paused_until: SimTime,
}

/// An aggregating worker process. Its host must call [`settle`](Self::settle) after passing anything to
/// `worker` or `writer`.
#[derive(Clone)]
pub struct Aggregator {
    pub worker: Worker,
    pub writer: Consumer,
    /// The nodes of the log or queue that this aggregator reads.
    source: Vec<NodeId>,
    receiver: Option<Receiver>,
}

impl Aggregator {
    pub fn of_log(worker: Worker, writer: Consumer, brokers: Vec<NodeId>) -> Aggregator {
        Aggregator { worker, writer, source: brokers, receiver: None }
    }

    /// Creates an aggregator that reads a queue with up to `threads` concurrent receive requests.
    pub fn of_queue(worker: Worker, writer: Consumer, queue: NodeId, threads: usize) -> Aggregator {
        let open = PendingTable::new(RECEIVE_TIMEOUT, threads);
        let receiver = Some(Receiver { queue, open, threads, paused_until: SimTime::ZERO });
        Aggregator { worker, writer, source: vec![queue], receiver }
    }

    pub fn reads_from(&self, node: NodeId) -> bool {
        self.source.contains(&node)
    }

    pub fn on_start<P: FrontHost + ServiceHost>(&mut self, ctx: &mut Context<P>) {
        self.receiver.iter_mut().for_each(|receiver| receiver.open.restarted(ctx.incarnation()));
        self.worker.on_start(ctx);
        self.writer.on_start(&Journal::default(), ctx);
    }

    pub fn on_received<P: FrontHost + ServiceHost>(
        &mut self,
        ticket: Ticket,
        message: Option<(u64, Request)>,
        ctx: &mut Context<P>,
    ) {
        self.writer.on_answer(self.source[0]);
        let is_open = self.receiver.as_mut().is_some_and(|receiver| receiver.open.remove(ticket).is_some());
        match message {
            _ if is_open && self.worker.takes_messages() => self.worker.on_queue_message(message, ctx),
            // Return the message, or it would stay hidden until its time-out. In SQS, this sets its
            // visibility time-out to zero.
            Some((number, _)) => ctx.send(self.source[0], FeedMessage::Reject { number, was_begun: false }),
            None => {}
        }
    }

    /// Handles a refused or reset connection to a source or a store.
    pub fn on_disconnected<P: FrontHost + ServiceHost>(&mut self, from: NodeId, ctx: &mut Context<P>) {
        match &mut self.receiver {
            _ if !self.source.contains(&from) => self.writer.on_disconnected(from, ctx),
            None => self.worker.on_disconnected(from, ctx),
            Some(receiver) => {
                receiver.open.remove_where(|()| true);
                receiver.paused_until = ctx.monotonic() + RECONNECT_AFTER;
            }
        }
    }

    /// Passes aggregated counts to the store writer and the write outcomes back, and deletes and requests
    /// queue messages. The worker's heartbeat triggers it regularly.
    pub fn settle<P: FrontHost + ServiceHost>(&mut self, ctx: &mut Context<P>) {
        for (id, outcome) in self.writer.take_ended() {
            self.worker.on_response(&Response::ended(id, outcome), ctx);
        }
        for write in self.worker.take_writes() {
            let count = Tally(write.value).count() as i32;
            let operand =
                if write.kind == OperationKind::Add { Operand::Add(count) } else { Operand::Set(count) };
            // Workers of other parts use the same operation IDs, so make this one unique.
            self.writer.offer(Request { id: write.id.branch(ctx.id().0.into()), operand, ..write }, ctx);
        }
        let Some(Receiver { queue, open, threads, paused_until }) = &mut self.receiver else { return };
        let covered = Vec::from_iter(std::iter::from_fn(|| self.worker.pop_deletable()));
        if !covered.is_empty() {
            ctx.send(*queue, FeedMessage::DeleteAll { numbers: covered.into() });
        }
        let now = ctx.monotonic();
        if std::iter::from_fn(|| open.pop_expired(now)).count() > 0 {
            self.writer.on_silence(*queue, ctx);
        }
        while open.len() < *threads && now >= *paused_until && self.worker.wants_messages() {
            let Ok(ticket) = open.insert(now, ()) else { break };
            ctx.send(*queue, FeedMessage::Receive { ticket });
        }
    }
}
