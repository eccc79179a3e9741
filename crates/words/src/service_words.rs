//! Turns the events of event logs and of the counting service into sentences.

use crate::frame::Severity;
use crate::naming::name;
use faultline_cluster::run::ClusterRun;
use faultline_engine::NodeId;
use faultline_event_log::message::LogEvent;
use faultline_scenario::kind::Kind;
use faultline_service::message::ServiceEvent;
use faultline_texts::text;

/// Returns the severity and the sentence for an event of a log or a counting service. `None` if the event is
/// not narrated.
pub(crate) fn narrate(run: &ClusterRun, event: &ServiceEvent) -> Option<(Severity, String)> {
    use ServiceEvent as E;
    use Severity::{Plain, Violation, Warning};
    let of = |node: NodeId| name(run, node);
    Some(match *event {
        E::Log(LogEvent::Leads { node, partition, term })
            if term > 1 && partition > run.node(node).gauges().log_partitions? =>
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
        // Workers keep what they could not publish, and retry. `StoreTrouble` reports that.
        E::Log(LogEvent::BatchLost { node, .. })
            if run.blueprint().design.kind_of(run.part_of(node)) == Kind::Workers =>
        {
            return None;
        }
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
