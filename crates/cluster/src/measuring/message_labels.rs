//! What messages say by which a cluster holds together, as people would say it.

use crate::message::Message;
use faultline_event_log::message::LogMessage;
use faultline_front::message::FrontMessage;
use faultline_raft::{Message as RaftMessage, StateMachine};
use faultline_ring::gossip_message::GossipMessage;
use faultline_ring::message::RingMessage;
use faultline_sql::message::SqlMessage;
use faultline_texts::text;
use faultline_workload::heartbeat::Heartbeat;

/// None of a message that is about users' operations only.
pub fn words(message: &Message) -> Option<&'static str> {
    match message {
        Message::Sql(message) => of_sql(message),
        Message::Ring(RingMessage::Gossip { message, .. }) => Some(match message {
            GossipMessage::Ping { .. } => text!("errand.ping"),
            GossipMessage::PingRequest { .. } => text!("errand.ping_for_me"),
            GossipMessage::Acknowledgement { .. } => text!("errand.alive"),
            GossipMessage::NegativeAcknowledgement { .. } => text!("errand.no_answer_yet"),
            GossipMessage::Digests(_) | GossipMessage::Comparison { .. } | GossipMessage::Deltas { .. } => {
                text!("errand.gossip")
            }
        }),
        Message::Front(FrontMessage::Check { .. } | FrontMessage::Connect { .. })
        | Message::Heartbeat(Heartbeat::Request) => Some(text!("errand.ping")),
        Message::Front(FrontMessage::Healthy { .. }) | Message::Heartbeat(Heartbeat::Reply) => {
            Some(text!("errand.alive"))
        }
        Message::Refused(refused) => words(refused).map(|_| text!("errand.refused")),
        Message::Log(LogMessage::MemberAlive { .. }) => Some(text!("errand.member")),
        Message::Log(LogMessage::MemberLeaves) => Some(text!("errand.member_leaves")),
        Message::Log(LogMessage::Assigned { .. }) => Some(text!("errand.assigned")),
        _ => None,
    }
}

fn of_sql(message: &SqlMessage) -> Option<&'static str> {
    Some(match message {
        SqlMessage::Ping { .. } => text!("errand.ping"),
        SqlMessage::Pong(_) => text!("errand.alive"),
        SqlMessage::Hold { .. } => text!("errand.hold"),
        SqlMessage::Held { .. } => text!("errand.held"),
        SqlMessage::Promote { .. } => text!("errand.promote"),
        SqlMessage::Promoted { .. } => text!("errand.promoted"),
        SqlMessage::Shard { .. } => text!("errand.shard"),
        SqlMessage::LeaseRequest { .. } => text!("errand.lease"),
        SqlMessage::LeaseGranted { .. } => text!("errand.lease_granted"),
        SqlMessage::Replicate { .. } | SqlMessage::Batch { .. } => text!("errand.copy"),
        SqlMessage::Acknowledge { .. } => text!("errand.has_copy"),
        SqlMessage::SourceAlive { .. } => text!("errand.source_alive"),
        SqlMessage::Agreement(message) => of_raft(message, text!("errand.propose")),
        SqlMessage::Raft(message) => of_raft(message, text!("errand.copy")),
        SqlMessage::Leader { .. } => text!("errand.leader"),
        _ => return None,
    })
}

fn of_raft<S: StateMachine>(message: &RaftMessage<S>, with_entries: &'static str) -> &'static str {
    match message {
        RaftMessage::RequestVote { .. } => text!("errand.ask_vote"),
        RaftMessage::Vote { .. } => text!("errand.vote"),
        RaftMessage::AppendEntries(append) if append.entries.is_empty() => text!("errand.heartbeat"),
        RaftMessage::AppendEntries(_) => with_entries,
        RaftMessage::Appended { .. } => text!("errand.stored"),
        RaftMessage::Rejected { .. } => text!("errand.rejected"),
        RaftMessage::TimeoutNow { .. } => text!("errand.promote"),
        RaftMessage::NewerTerm { .. } => text!("errand.newer"),
    }
}
