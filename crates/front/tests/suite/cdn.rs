//! A CDN edge in front of origin A. Its rows are fresh for a second.

use crate::world::{A, Node, SUBJECT, Script, ms, way_to};
use faultline_front::edge::{Edge, EdgeSettings};
use std::rc::Rc;

fn settings() -> EdgeSettings {
    EdgeSettings {
        origin: way_to(A),
        entries: 8,
        ttl: ms(1_000),
        stale: ms(0),
        stale_if_error: ms(0),
        purges_fetches: false,
        joins: false,
        purged: Vec::new(),
        timeout: ms(500),
        queries_from: None,
    }
}

/// Starts an edge that has fetched 10 for key 1.
fn start(settings: EdgeSettings) -> Script {
    let mut script = Script::new(vec![Node::Edge(Box::new(Edge::new(Rc::new(settings), 1, ("edge", 0))))]);
    script.read(1, "A: read 1");
    script.answer(A, 10, "client: value 10");
    script
}

#[test]
fn concurrent_misses_share_one_fetch() {
    let mut script = start(EdgeSettings { joins: true, ..settings() });
    script.read(2, "A: read 2");
    script.read(2, "");
    script.answer(A, 20, "client: value 20, client: value 20");
}

#[test]
fn a_write_leaves_a_stale_row_unless_it_purges() {
    for (purged, expected) in [(Vec::new(), "client: value 10"), (vec![SUBJECT], "A: read 1")] {
        let mut script = start(EdgeSettings { purged, ..settings() });
        script.write(1, "A: write 1");
        script.answer(A, 11, "client: value 11");
        script.read(1, expected);
    }
}

#[test]
fn a_stale_row_is_served_while_it_is_revalidated() {
    let mut script = start(EdgeSettings { stale: ms(5_000), ..settings() });
    script.wait(1_000, "");
    script.read(1, "A: read 1, client: value 10");
    script.answer(A, 11, "");
    script.read(1, "client: value 11");
}

#[test]
fn an_expired_row_is_served_when_the_origin_times_out() {
    let mut script = start(EdgeSettings { stale_if_error: ms(5_000), ..settings() });
    script.wait(1_000, "");
    script.read(1, "A: read 1");
    script.wait(500, "client: value 10");
}
