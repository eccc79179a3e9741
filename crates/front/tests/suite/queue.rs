//! A queue with a visibility timeout of a second, and a consumer with two threads that writes to store A.

use crate::world::{A, Node, SUBJECT, Script, ms, way_to};
use faultline_engine::{Distribution, NodeId};
use faultline_front::consumer::Consumer;
use faultline_front::queue::{Queue, QueueSettings};
use faultline_front::settings::{Callee, CommitPolicy, ConsumerSettings, Delivery, Semantics, Source};
use faultline_workload::data::Carried;
use faultline_workload::sampling::Sample;
use std::rc::Rc;

/// Starts both nodes, and enqueues a write of key 1, which reaches the store.
fn start(policy: CommitPolicy, deliveries_max: Option<u32>) -> Script {
    let (all, none, service) = (Carried::of(0..1), Carried::of(0..0), Distribution::constant_ms(0.1));
    let queue = QueueSettings {
        visibility: ms(1_000),
        connection: None,
        deliveries_max,
        is_ordered: true,
        is_durable: false,
        messages_max: 8,
        taken: all,
        data: Default::default(),
        service: service.clone(),
    };
    let store = Callee {
        runs_requests: false,
        way: way_to(A),
        carried: all,
        written: all,
        is_pooled: false,
        told_by: Vec::new(),
        is_asked_at_start: false,
        semantics: Semantics::Database,
        notified_of_reads: none,
        sample: Sample::ALL,
    };
    let consumer = ConsumerSettings {
        source: Source::Queue { node: SUBJECT, threads: 2 },
        further_queues: Vec::new(),
        connections: Vec::new(),
        stores: vec![store],
        deliveries: vec![Delivery::Write { is_reported: false }],
        publishing: None,
        further_publishing: Vec::new(),
        counted: Vec::new(),
        ordered: none,
        keeps_ids: false,
        data: Default::default(),
        telling: policy,
        fetch_events: 1,
        timeout: ms(10_000),
        backoff_first: ms(100),
        backoff_max: ms(100),
        attempts: None,
        sets_aside: false,
        has_one_thread: false,
        service,
    };
    let consumer = Consumer::new(Rc::new(consumer), 1, (NodeId(SUBJECT.0 + 1), "consumer"), 0);
    let mut script = Script::new(vec![
        Node::Queue(Box::new(Queue::new(Rc::new(queue)))),
        Node::Consumer(Box::new(consumer)),
    ]);
    script.write(1, "A: write 1, client: ok");
    script
}

#[test]
fn a_message_that_outlasts_the_visibility_timeout_is_delivered_again() {
    let mut script = start(CommitPolicy::Each, None);
    script.wait(900, "");
    script.wait(300, "A: write 1");
}

#[test]
fn a_message_that_is_deleted_on_receipt_is_delivered_at_most_once() {
    start(CommitPolicy::First, None).wait(3_000, "");
}

#[test]
fn a_fifo_queue_delivers_the_messages_of_a_key_one_by_one() {
    let mut script = start(CommitPolicy::Each, None);
    script.write(1, "client: ok");
    script.answer(A, 10, "A: write 1");
    script.answer(A, 11, "");
    script.wait(3_000, "");
}

#[test]
fn a_dead_letter_is_not_delivered_again() {
    start(CommitPolicy::Each, Some(1)).wait(3_000, "");
}
