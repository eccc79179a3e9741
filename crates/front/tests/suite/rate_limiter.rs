//! Rate limiting at a load balancer: two requests per client and second.

use crate::balancer::{settings, start};
use crate::world::{B, Script, ms};
use faultline_call::limiter::{Algorithm, Limit};
use faultline_engine::NodeId;
use faultline_front::gate::Limiting;
use faultline_front::settings::BalancerSettings;
use faultline_workload::operation::OperationKind::Read;
use std::rc::Rc;

fn limited(algorithm: Algorithm, counters: Vec<NodeId>) -> Script {
    let limiting =
        Some(Rc::new(Limiting { limit: Limit { algorithm, requests: 2, window: ms(1_000) }, counters }));
    start(BalancerSettings { limiting, timeout: ms(5_000), ..settings() })
}

#[test]
fn each_client_has_its_own_limit() {
    let mut script = limited(Algorithm::FixedWindow, Vec::new());
    script.request(1, Read, 1, "A: read 1");
    script.request(1, Read, 2, "B: read 2");
    script.request(1, Read, 3, "client: Failed(RateLimited)");
    script.request(2, Read, 4, "A: read 4");
}

#[test]
fn a_token_bucket_refills_one_token_at_a_time() {
    let mut script = limited(Algorithm::TokenBucket, Vec::new());
    script.read(1, "A: read 1");
    script.read(2, "B: read 2");
    script.wait(550, "");
    script.read(3, "A: read 3");
    script.read(4, "client: Failed(RateLimited)");
}

#[test]
fn a_limiter_fails_open_when_its_shared_counter_is_silent() {
    let mut script = limited(Algorithm::FixedWindow, vec![B]);
    script.read(1, "B: count");
    script.wait(50, "A: read 1");
}
