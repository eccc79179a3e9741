//! The load balancer's choice of backend, and its health checks.

use crate::world::{A, B, Node, Script, ms};
use faultline_engine::Distribution;
use faultline_front::balancer::Balancer;
use faultline_front::message::FrontMessage::Healthy;
use faultline_front::settings::{BalancerSettings, Balancing, HealthCheck};
use faultline_workload::data::Carried;
use std::rc::Rc;

/// Returns settings for round robin over A and B, with a timeout of 500 ms and no health checks.
pub fn settings() -> BalancerSettings {
    BalancerSettings {
        backends: vec![A, B],
        carried: vec![[Carried::of(0..1); 2]; 2],
        split: Default::default(),
        standing_by: Vec::new(),
        limiting: None,
        data: Default::default(),
        balancing: Balancing::InTurn,
        check: None,
        timeout: ms(500),
        patience: ms(10_000),
        max_fails: 0,
        fail_timeout: ms(10_000),
        next_if_failed: false,
        connect_retries: 0,
        redispatch: false,
        in_flight_max: 64,
        service: Distribution::constant_ms(0.0),
    }
}

pub fn start(settings: BalancerSettings) -> Script {
    Script::new(vec![Node::Balancer(Box::new(Balancer::new(Rc::new(settings))))])
}

#[test]
fn round_robin_alternates_and_relays_answers() {
    let mut script = start(settings());
    script.read(1, "A: read 1");
    script.read(2, "B: read 2");
    script.answer(B, 20, "client: value 20");
    script.read(3, "A: read 3");
}

#[test]
fn least_busy_avoids_a_backend_with_an_open_request() {
    let mut script = start(BalancerSettings { balancing: Balancing::LeastBusy, ..settings() });
    script.read(1, "A: read 1");
    script.read(2, "B: read 2");
    script.answer(B, 20, "client: value 20");
    script.read(3, "B: read 3");
}

#[test]
fn a_timed_out_read_is_retried_elsewhere_but_a_write_is_not() {
    let mut script = start(BalancerSettings { next_if_failed: true, ..settings() });
    script.read(1, "A: read 1");
    script.wait(500, "B: read 1");
    script.answer(B, 10, "client: value 10");
    script.write(2, "A: write 2");
    script.wait(500, "client: Unknown(TimedOut)");
}

#[test]
fn a_failed_health_check_removes_a_backend_until_it_passes_enough_checks() {
    let check = Some(HealthCheck { interval: ms(1_000), fall: 1, rise: 2, is_http: true });
    let mut script = start(BalancerSettings { backends: vec![A], check, ..settings() });
    script.wait(1_010, "A: check 1");
    script.wait(1_000, ""); // The check expires.
    script.read(1, "client: Failed(NoBackend)");
    script.wait(1_000, "A: check 3");
    script.send(A, Healthy { round: 3 }, "");
    script.read(1, "client: Failed(NoBackend)");
    script.wait(1_000, "A: check 4");
    script.send(A, Healthy { round: 4 }, "");
    script.read(1, "A: read 1");
}
