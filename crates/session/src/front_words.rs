//! What the parts between users and stores are now, and what they report, in words.

use super::frame::Severity;
use super::story::Topic;
use faultline_cluster::role::Role;
use faultline_cluster::run::ClusterRun;
use faultline_engine::{NodeId, SimTime};
use faultline_front::message::FrontEvent;
use faultline_scenario::kind::Kind;
use faultline_texts::text;

/// A few words beside a node; nothing where it is what it always is.
pub(super) fn state_words(role: &Role, now: SimTime) -> String {
    match role {
        Role::LoadBalancer(balancer) => match balancer.out(now).count() {
            0 => String::new(),
            out => text!("said.state.leaves_out", backends = out),
        },
        Role::Service(service) if service.is_breaker_open() => text!("said.state.calls_nobody").to_string(),
        Role::Service(service) if service.queued() > 0 => {
            text!("said.state.wait_for_thread", waiting = service.queued())
        }
        Role::Service(service) => match service.waiting() {
            0 => String::new(),
            waiting => text!("said.state.wait_for_connection", waiting),
        },
        Role::Cache(cache) => {
            let rows = cache.rows();
            let asked = rows.hits + rows.misses;
            if asked == 0 {
                return String::new();
            }
            let share = format_args!("{:.0}", 100.0 * rows.hits as f64 / asked as f64).to_string();
            text!("said.state.answers", share)
        }
        Role::Queue(queue) if queue.messages().len() > 0 => {
            text!("said.state.events_wait", events = queue.messages().len())
        }
        Role::MemoryStore(store) if store.primary_since().is_none() => {
            text!("said.state.memory_replica").to_string()
        }
        Role::Autoscaler(autoscaler) => {
            text!("said.state.scales", serving = autoscaler.serving(now), running = autoscaler.running())
        }
        Role::Consumer(worker) => match worker.behind() {
            events if worker.is_in_trouble() => text!("said.state.store_gone", events),
            0 => String::new(),
            events => text!("said.state.events_wait", events),
        },
        _ => String::new(),
    }
}

/// Term and description, in reading order.
pub(super) fn facts(run: &ClusterRun, node: NodeId, fact: &mut impl FnMut(&str, String)) {
    let now = run.world().now();
    match run.world().process(node) {
        Role::LoadBalancer(balancer) => {
            fact(text!("inspector.under_way"), balancer.in_flight().to_string());
            let names: Vec<&str> = balancer.out(now).map(|node| run.world().body(node).name()).collect();
            let out = if names.is_empty() { text!("inspector.nobody").to_string() } else { names.join(", ") };
            fact(text!("inspector.left_out"), out);
        }
        Role::Service(service) => {
            fact(text!("inspector.under_way"), service.in_flight().to_string());
            fact(text!("inspector.waits_for_thread"), service.queued().to_string());
            fact(text!("inspector.waits_for_connection"), service.waiting().to_string());
            fact(text!("inspector.retries"), service.retries().to_string());
            let (hits, misses) = service.hits_and_misses();
            if hits + misses > 0 {
                let whole = hits + misses;
                fact(text!("inspector.from_cache"), text!("inspector.of", part = hits, whole));
            }
        }
        Role::Cache(cache) => {
            let rows = cache.rows();
            fact(text!("inspector.rows"), rows.len().to_string());
            let whole = rows.hits + rows.misses;
            fact(text!("inspector.answered"), text!("inspector.of", part = rows.hits, whole));
            if let Some(behind) = cache.behind() {
                fact(text!("inspector.not_in_store"), behind.len().to_string());
                fact(text!("inspector.writes_wait"), behind.in_line().to_string());
                let (writes, rows) = behind.taken_and_written();
                fact(text!("inspector.written"), text!("inspector.written.behind", rows, writes));
            }
        }
        Role::Consumer(worker) => {
            fact(text!("inspector.events_done"), worker.done().to_string());
            fact(text!("inspector.events_wait"), worker.behind().to_string());
            for (partition, next, end) in worker.partitions() {
                let behind = end.saturating_sub(next);
                fact(
                    &text!("inspector.partition", partition),
                    text!("inspector.partition.read", next, behind),
                );
            }
        }
        Role::Edge(edge) => {
            let counts = edge.counts;
            fact(text!("inspector.rows"), edge.rows().len().to_string());
            fact(
                text!("inspector.answered"),
                text!(
                    "inspector.of",
                    part = counts.hits,
                    whole = counts.hits + counts.joined + counts.misses
                ),
            );
            fact(text!("inspector.joined"), counts.joined.to_string());
        }
        Role::Queue(queue) => {
            fact(text!("inspector.events_wait"), queue.messages().len().to_string());
            fact(text!("inspector.redelivered"), queue.redelivered().to_string());
            fact(text!("inspector.set_aside"), queue.dead_letters().to_string());
        }
        Role::Index(index) => {
            fact(text!("inspector.rows"), index.rows().len().to_string());
            fact(text!("inspector.unrefreshed"), index.unrefreshed().count().to_string());
        }
        Role::ThirdParty(provider) => {
            fact(text!("inspector.under_way"), provider.calls().count().to_string());
            fact(text!("inspector.effects"), provider.effects().to_string());
        }
        Role::MemoryStore(store) => fact(text!("inspector.rows"), store.row_count().to_string()),
        _ => {}
    }
}

/// What people call a part.
pub(super) fn part_name(run: &ClusterRun, part: usize) -> String {
    let part = &run.blueprint().design.parts[part];
    part.content.kind().name_of(&part.key, part.name())
}

/// A second write of the same row does no harm, and a second mail does.
pub(super) fn tell_repeats(run: &ClusterRun, part: usize, writes: u64) -> (Option<Topic>, Severity, String) {
    let (topic, name) = (Some(Topic::CopyRepeats(part as u8)), part_name(run, part));
    match run.blueprint().design.kind_of(part) {
        Kind::ThirdParty => {
            (topic, Severity::Violation, text!("said.copy.effects_twice", part = name, writes))
        }
        _ => (topic, Severity::Plain, text!("said.copy.twice", part = name, writes)),
    }
}

/// What is told of an event; none if it is not worth a sentence.
pub(super) fn tell(run: &ClusterRun, event: &FrontEvent) -> Option<(Severity, String)> {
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
            let messages =
                run.world().process(*queue).as_queue().map_or(0, |queue| queue.dead_letters()).max(1);
            (Severity::Warning, text!("said.queue.dead_letters", node = name(queue), messages))
        }
        FrontEvent::Promoted { node } => {
            (Severity::Warning, text!("said.memory.promoted", node = name(node)))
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
        | FrontEvent::Taken { .. }
        | FrontEvent::BuildsUpon { .. }
        | FrontEvent::Logged { .. }
        | FrontEvent::Transaction(_) => return None,
    })
}
