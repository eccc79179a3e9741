//! Selects the evidence that explains an event of the story, such as the messages that nodes received or
//! missed.

use crate::frame::Evidence;
use faultline_cluster::run::ClusterRun;
use faultline_cluster::view_counts::ViewFinding;
use faultline_cluster::watcher::Notable;
use faultline_engine::NodeId;
use faultline_event_log::message::LogEvent;
use faultline_front::message::FrontEvent;
use faultline_ring::event::RingEvent;
use faultline_service::message::ServiceEvent;
use faultline_sql::event::SqlEvent;

/// Returns the evidence that shows why an event happened. `None` if no messages explain it, as for an
/// operator's command or a node's own decision.
pub fn of(run: &ClusterRun, part: Option<usize>, notable: &Notable) -> Option<Evidence> {
    let about =
        |nodes: Vec<NodeId>| Some(Evidence::Messages { nodes: nodes.iter().map(|node| node.0).collect() });
    match notable {
        Notable::Sql(event) => match *event {
            SqlEvent::MissedHealthCheck { node, .. } | SqlEvent::HealthCheckAnswered { node } => {
                about(vec![node])
            }
            SqlEvent::Promoted { node, .. }
            | SqlEvent::SteppedDown { node, .. }
            | SqlEvent::LeaseRanOut { node, .. }
            | SqlEvent::SwitchedOff { node, .. } => about(servers_beside(run, node)),
            SqlEvent::NobodyToPromote { shard }
            | SqlEvent::FailoverBlocked { shard }
            | SqlEvent::FailoverUnsafe { shard } => {
                about(run.blueprint().maps[part?].as_ref()?.shards.get(usize::from(shard))?.nodes.clone())
            }
            SqlEvent::Degraded { node, .. } | SqlEvent::Stalled { node } => {
                Some(Evidence::Copies { nodes: vec![node.0] })
            }
            SqlEvent::Leads { node, .. } | SqlEvent::LeadsNoMore { node } => about(vec![node]),
            SqlEvent::BreakerOpened { .. } => Some(Evidence::Failures),
            _ => None,
        },
        Notable::Ring(RingEvent::Convicted { peer, .. } | RingEvent::Trusted { peer, .. }) => {
            about(vec![*peer])
        }
        Notable::Service(ServiceEvent::Log(LogEvent::MemberLost { node } | LogEvent::Evicted { node })) => {
            about(vec![*node])
        }
        Notable::Front(FrontEvent::Out { backend, by_check: true, .. }) => about(vec![*backend]),
        Notable::Front(FrontEvent::Out { .. } | FrontEvent::BreakerOpened { .. })
        | Notable::Failing { .. } => Some(Evidence::Failures),
        Notable::Views(
            ViewFinding::CountedTwice(1..) | ViewFinding::Lost(1..) | ViewFinding::Waiting(1.., _),
        ) => Some(Evidence::Views),
        _ => None,
    }
}

/// Returns all servers of the shard that `node` belongs to, including `node`.
fn servers_beside(run: &ClusterRun, node: NodeId) -> Vec<NodeId> {
    let mut shards = run.blueprint().maps.iter().flatten().flat_map(|map| &map.shards);
    shards.find(|shard| shard.nodes.contains(&node)).map_or_else(|| vec![node], |shard| shard.nodes.clone())
}
