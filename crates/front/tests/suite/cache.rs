//! A look-aside cache node with room for two rows, which expire after a second.

use crate::world::{CLIENT, Node, Script, ms};
use faultline_call::row_cache::CacheLimits;
use faultline_engine::Distribution;
use faultline_front::cache::CacheNode;
use faultline_front::message::FrontMessage;
use faultline_front::settings::CacheSettings;
use faultline_workload::operation::{Cell, KeyId, Number, OperationId, Versioned};
use std::rc::Rc;

const ID: OperationId = OperationId(1);

/// Starts a cache that holds 10 under key 1.
fn start() -> Script {
    let room = CacheLimits { entries: 2, bytes: None, ttl: ms(1_000) };
    let settings =
        CacheSettings { room, keys: 8, behind: None, through: None, service: Distribution::constant_ms(0.0) };
    let mut script =
        Script::new(vec![Node::Cache(Box::new(CacheNode::new(Rc::new(settings), 1, "cache", 0)))]);
    script.send(CLIENT, put(1, 10), "client: done");
    script
}

fn get(key: KeyId) -> FrontMessage {
    FrontMessage::Get { id: ID, key }
}

fn put(key: KeyId, number: Number) -> FrontMessage {
    FrontMessage::Put { id: ID, key, cell: Cell { content: Versioned::initial(number), bytes: 10, count: 0 } }
}

#[test]
fn a_row_hits_until_it_is_invalidated() {
    let mut script = start();
    script.send(CLIENT, get(1), "client: hit 10");
    script.send(CLIENT, get(2), "client: miss");
    script.send(CLIENT, FrontMessage::Remove { id: ID, key: 1 }, "client: done");
    script.send(CLIENT, get(1), "client: miss");
}

#[test]
fn a_row_expires_even_if_it_is_read() {
    let mut script = start();
    script.wait(900, "");
    script.send(CLIENT, get(1), "client: hit 10");
    script.wait(100, "");
    script.send(CLIENT, get(1), "client: miss");
}

#[test]
fn a_full_cache_evicts_the_least_recently_used_row() {
    let mut script = start();
    script.send(CLIENT, put(2, 20), "client: done");
    script.send(CLIENT, get(1), "client: hit 10");
    script.send(CLIENT, put(3, 30), "client: done");
    script.send(CLIENT, get(2), "client: miss");
    script.send(CLIENT, get(1), "client: hit 10");
}
