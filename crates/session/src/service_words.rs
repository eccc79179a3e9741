//! What the parts of a counting service are and do, in words: for the picture, the inspector and the narrator.

use super::frame::Severity;
use super::narrator::name;
use faultline_cluster::role::Role;
use faultline_cluster::run::ClusterRun;
use faultline_engine::NodeId;
use faultline_event_log::broker::{Broker, BrokerRole};
use faultline_event_log::message::LogEvent;
use faultline_service::message::ServiceEvent;
use faultline_service::worker::Worker;
use faultline_service::worker::scaling::Standing;
use faultline_texts::text;

/// In a few words.
pub fn state_words(run: &ClusterRun, node: NodeId) -> String {
    match run.world().process(node) {
        Role::Broker(broker) => {
            let leads = led(broker).count();
            if leads == 0 {
                text!("said.state.follows").to_string()
            } else {
                text!("said.state.leads_partitions", partitions = numbers(led(broker)))
            }
        }
        Role::Worker(worker) => worker_words(worker),
        Role::Collector(collector) => match collector.held_views() {
            0 => String::new(),
            views => text!("said.state.views_wait", views),
        },
        Role::Reader(reader) => match reader.rows_to_rename() {
            0 => String::new(),
            rows => text!("said.state.renames", rows),
        },
        _ => String::new(),
    }
}

fn worker_words(worker: &Worker) -> String {
    match worker.standing() {
        Standing::StandsBy => return text!("said.state.stands_by").to_string(),
        Standing::Leaves => return text!("said.state.gives_partitions_up").to_string(),
        Standing::Runs => {}
    }
    if !worker.is_working() {
        return text!("said.state.idle").to_string();
    }
    let (memory, disk) = worker.waiting_rows();
    match () {
        () if worker.holds_back() => text!("said.state.holds_back", rows = memory + disk),
        () if disk > 0 => text!("said.state.rows_on_disk", rows = disk),
        () if worker.is_in_trouble() => text!("said.state.no_database", rows = memory),
        () if worker.partitions().next().is_none() => text!("said.state.no_partition").to_string(),
        () => match worker.open_rows() {
            0 => String::new(),
            counts => text!("said.state.counts_in_memory", counts),
        },
    }
}

fn led(broker: &Broker) -> impl Iterator<Item = u16> + '_ {
    let partitions = broker.settings().partitions;
    (0..partitions).filter(|partition| broker.role(*partition) == BrokerRole::Leader)
}

/// The first few numbers.
fn numbers(numbers: impl Iterator<Item = u16>) -> String {
    const SHOWN_MAX: usize = 6;
    let mut text = String::new();
    for (place, number) in numbers.enumerate() {
        if place == SHOWN_MAX {
            text += " …";
            break;
        }
        text = text + if place == 0 { "" } else { ", " } + &number.to_string();
    }
    text
}

/// What a part is and knows, term by term.
pub fn facts(run: &ClusterRun, node: NodeId, fact: &mut impl FnMut(&str, String)) {
    match run.world().process(node) {
        Role::Broker(broker) => {
            let partitions = broker.settings().partitions;
            for partition in 0..=partitions {
                let leads = match broker.role(partition) {
                    BrokerRole::Leader => true,
                    BrokerRole::Follower => false,
                    BrokerRole::None => continue,
                };
                let replica = text!(
                    "inspector.partition.replica",
                    leads,
                    term = broker.term(partition),
                    first = broker.first_offset(partition),
                    end = broker.end_offset(partition),
                    committed = broker.committed_offset(partition),
                );
                let in_sync = broker.replica(partition).and_then(|own| own.in_sync());
                let replica = in_sync
                    .map(|copies| text!("inspector.in_sync", told = replica, copies))
                    .unwrap_or(replica);
                if partition == partitions {
                    fact(text!("inspector.dead_letters"), replica);
                } else {
                    fact(&text!("inspector.partition", partition), replica);
                }
            }
        }
        Role::Worker(worker) => {
            for (partition, next, end) in worker.partitions() {
                let behind = end.saturating_sub(next);
                fact(
                    &text!("inspector.partition", partition),
                    text!("inspector.partition.read", next, behind),
                );
            }
            let (memory, disk) = worker.waiting_rows();
            fact(text!("inspector.counted"), text!("inspector.counted.views", views = worker.counted()));
            fact(text!("inspector.rows_in_memory"), worker.open_rows().to_string());
            fact(text!("inspector.rows_to_write"), text!("inspector.rows_to_write.where", memory, disk));
            fact(
                text!("inspector.since_checkpoint"),
                text!("inspector.since_checkpoint.views", views = worker.since_checkpoint()),
            );
        }
        Role::Collector(collector) => fact(text!("inspector.views_held"), collector.held_views().to_string()),
        Role::Reader(reader) => {
            let (hits, misses) = reader.hits_and_misses();
            let share = hits as f64 / (hits + misses).max(1) as f64 * 100.0;
            fact(text!("inspector.cache"), text!("inspector.cache.hits", share = format!("{share:.0}")));
        }
        Role::ObjectStore(store) => {
            fact(text!("inspector.views_stored"), format!("{:.1} MB", store.stored_bytes() as f64 / 1e6));
        }
        _ => {}
    }
}

/// The sentence for an event; none if it is not worth one.
pub fn tell(run: &ClusterRun, event: &ServiceEvent) -> Option<(Severity, String)> {
    use ServiceEvent as E;
    use Severity::{Plain, Violation, Warning};
    let of = |node: NodeId| name(run, node);
    Some(match *event {
        E::Log(LogEvent::Leads { node, partition, term })
            if term > 1 && partition > run.world().process(node).as_broker()?.settings().partitions =>
        {
            (Plain, text!("said.controller", node = of(node)))
        }
        E::Log(LogEvent::InSync { node, is_in: true }) => (Plain, text!("said.in_sync", node = of(node))),
        E::Log(LogEvent::InSync { node, .. }) => (Warning, text!("said.out_of_sync", node = of(node))),
        E::Log(LogEvent::UncleanLeader { node }) => (Warning, text!("said.unclean_leader", node = of(node))),
        E::Log(LogEvent::TooFewInSync { partitions }) => (Warning, text!("said.too_few_in_sync", partitions)),
        E::Log(LogEvent::Evicted { node }) => (Warning, text!("said.worker_evicted", node = of(node))),
        E::Log(LogEvent::WorldStops) => (Warning, text!("said.world_stops").to_string()),
        E::Log(LogEvent::Leads { node, partition, term }) if term > 1 => {
            (Plain, text!("said.leads_partition", node = of(node), partition, term))
        }
        E::Log(LogEvent::MemberLost { node }) => (Warning, text!("said.worker_lost", node = of(node))),
        E::Resumed { node, partition, offset } if offset > 0 => {
            (Plain, text!("said.resumes_partition", node = of(node), partition, offset))
        }
        E::Fenced { node, partition } => {
            (Warning, text!("said.checkpoint_refused", node = of(node), partition))
        }
        E::Log(LogEvent::Overtaken { node, partition, events }) => {
            (Violation, text!("said.views_dropped", node = of(node), partition, views = events))
        }
        E::Stuck { node, partition } => (Warning, text!("said.partition_stuck", node = of(node), partition)),
        E::Spills { node } => (Warning, text!("said.spills", node = of(node))),
        E::SpillEmpty { node } => (Plain, text!("said.spill_empty", node = of(node))),
        E::HoldsBack { node } => (Warning, text!("said.holds_back", node = of(node))),
        E::GoesOn { node } => (Plain, text!("said.fetches_again", node = of(node))),
        E::StoreTrouble { node } => (Warning, text!("said.database_gone", node = of(node))),
        E::StoreBack { node } => (Plain, text!("said.database_back", node = of(node))),
        E::Log(LogEvent::BatchLost { node, events }) => {
            (Warning, text!("said.batch_lost", node = of(node), views = events))
        }
        E::Recounted { node, partition } => (Plain, text!("said.recounted", node = of(node), partition)),
        E::NothingToRecount { node } => (Violation, text!("said.nothing_to_recount", node = of(node))),
        E::Added { node, .. } => (Plain, text!("said.worker_added", node = of(node))),
        E::TakenAway { node } => (Plain, text!("said.worker_taken_away", node = of(node))),
        E::Renamed { channel, rows, .. } => (Plain, text!("said.channel_renamed", channel, rows)),
        _ => return None,
    })
}
