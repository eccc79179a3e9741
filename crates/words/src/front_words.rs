//! Turns the events of the parts between users and stores into sentences.

use crate::frame::Severity;
use crate::story::Topic;
use faultline_cluster::run::ClusterRun;
use faultline_engine::NodeId;
use faultline_front::message::FrontEvent;
use faultline_scenario::kind::Kind;
use faultline_texts::text;

/// Returns a part's display name, or its key if another part has the same name.
pub fn part_name(run: &ClusterRun, part: usize) -> String {
    let parts = &run.blueprint().design.parts;
    let name = |part: usize| parts[part].content.kind().name_of(&parts[part].key, parts[part].name());
    if (0..parts.len()).any(|other| other != part && name(other) == name(part)) {
        parts[part].key.clone()
    } else {
        faultline_texts::name(&name(part)).to_string()
    }
}

/// Returns the narration line for writes that a derived copy applied twice. That is a violation only at a
/// third-party provider: rewriting a row is harmless, but a second e-mail is not.
pub(super) fn narrate_repeats(
    run: &ClusterRun,
    part: usize,
    writes: u64,
) -> (Option<Topic>, Severity, String) {
    let (topic, name) = (Some(Topic::CopyRepeats(part as u8)), part_name(run, part));
    match run.blueprint().design.kind_of(part) {
        Kind::ThirdParty => {
            (topic, Severity::Violation, text!("said.copy.effects_twice", part = name, writes))
        }
        _ => (topic, Severity::Plain, text!("said.copy.twice", part = name, writes)),
    }
}

/// Returns the severity and the sentence for an event of a load balancer, service, worker, queue or cache.
/// `None` if the event is not narrated.
pub(crate) fn narrate(run: &ClusterRun, event: &FrontEvent) -> Option<(Severity, String)> {
    let name = |node: &NodeId| run.world().body(*node).name().to_string();
    Some(match event {
        FrontEvent::Out { balancer, backend, by_check: true } => (
            Severity::Warning,
            text!("said.balancer.out_by_check", balancer = name(balancer), backend = name(backend)),
        ),
        FrontEvent::Out { balancer, backend, by_check: false } => (
            Severity::Warning,
            text!("said.balancer.out", balancer = name(balancer), backend = name(backend)),
        ),
        FrontEvent::Back { balancer, backend } => {
            (Severity::Plain, text!("said.balancer.back", balancer = name(balancer), backend = name(backend)))
        }
        FrontEvent::BreakerOpened { service } => {
            (Severity::Warning, text!("said.service.breaker_opened", service = name(service)))
        }
        FrontEvent::BreakerClosed { service } => {
            (Severity::Plain, text!("said.service.breaker_closed", service = name(service)))
        }
        FrontEvent::StoreGone { worker } => {
            (Severity::Warning, text!("said.worker.no_answer", node = name(worker)))
        }
        FrontEvent::StoreBack { worker } => {
            (Severity::Plain, text!("said.worker.answered", node = name(worker)))
        }
        FrontEvent::Skipped { worker } => {
            (Severity::Warning, text!("said.worker.skipped", node = name(worker)))
        }
        FrontEvent::LeaseOver { service, late_ms } => {
            (Severity::Warning, text!("said.lease_over", node = name(service), late_ms))
        }
        FrontEvent::TokenRefused { service, token } => {
            (Severity::Good, text!("said.token_refused", node = name(service), token))
        }
        FrontEvent::DeadLetter { queue } => {
            let messages = run.node(*queue).gauges().dead_letters.unwrap_or(0).max(1);
            (Severity::Warning, text!("said.queue.dead_letters", node = name(queue), messages))
        }
        FrontEvent::Promoted { node }
            if run.blueprint().design.kind_of(run.part_of(*node)) == Kind::LoadBalancer =>
        {
            (Severity::Warning, text!("said.balancer.takes_over", balancer = name(node)))
        }
        FrontEvent::Promoted { node } => {
            (Severity::Warning, text!("said.memory.promoted", node = name(node)))
        }
        FrontEvent::Replaces { process, .. } => {
            (Severity::Warning, text!("said.autoscaler.replaces", node = name(process)))
        }
        FrontEvent::Scales { autoscaler, from, to } => (
            Severity::Plain,
            text!(
                "said.autoscaler",
                part = part_name(run, run.part_of(*autoscaler)),
                is_more = to > from,
                from,
                to
            ),
        ),
        FrontEvent::Stored { .. }
        | FrontEvent::Captured { .. }
        | FrontEvent::Applied { .. }
        | FrontEvent::Admitted { .. }
        | FrontEvent::Offered { .. }
        | FrontEvent::Published { .. }
        | FrontEvent::Taken { .. }
        | FrontEvent::BuildsUpon { .. }
        | FrontEvent::Logged { .. }
        | FrontEvent::Transaction(_) => return None,
    })
}
