//! Observes Raft for a script: the term, the vote, the timer and the log of each server, and the state
//! transitions between two snapshots.

use super::Focus;
use crate::building::view::ClusterView;
pub use faultline_describe::consensus::{Content, ENTRIES_SHOWN, RaftSummary, Server, ServerRole, Timer};
use faultline_describe::focus::Watch;
use faultline_engine::NodeId;
use faultline_node::describe::disk_content;
pub use faultline_raft::{Election, Objection};

pub(super) fn server(view: ClusterView, node: NodeId, focus: &Focus) -> Option<Server> {
    let is_stored = &|key| view.blueprint.records.stores(view.part_of(node), key);
    let watch =
        Watch { focus, is_tally: focus.keys.iter().all(|key| view.blueprint.is_summed(*key)), is_stored };
    view.node(node).raft_server(view.is_up(node), disk_content(view.world.body(node).disk().image()), watch)
}

pub(super) fn timer(view: ClusterView, node: NodeId, focus: &Focus) -> Option<Timer> {
    let (_, voter) = view.node(node).voter(focus).filter(|_| view.is_up(node))?;
    voter.timer(node, view.clock(node))
}

/// Returns why a server will refuse the vote request that arrives next, or `None` if it will not. Raft sends
/// no answer in that case, so no message would show the refusal.
pub(super) fn refusal(
    view: ClusterView,
    (candidate, node): (NodeId, NodeId),
    says: RaftSummary,
    focus: &Focus,
) -> Option<Turn> {
    let (group, voter) = view.node(node).voter(focus)?;
    let clock = view.world.body(node).clock(view.world.next_event_time()?);
    let (term, objection) =
        voter.refusal(group.iter().position(|server| *server == candidate)?, says, clock)?;
    Some(Turn::Refuses { candidate, term, objection })
}

/// A state transition of a Raft server that gets its own snapshot in a script's playback.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Turn {
    AsksPreVotes {
        term: u32,
    },
    Stands {
        term: u32,
    },
    Elected {
        term: u32,
    },
    /// The server has seen a later term, in which it has not voted.
    EntersTerm {
        term: u32,
        has_led: bool,
    },
    /// The server refuses to vote for `candidate` in `term`.
    Refuses {
        candidate: NodeId,
        term: u32,
        objection: Objection,
    },
    /// The leader steps down within its own term.
    Resigns,
    /// The leader has committed all entries up to `index`.
    Commits {
        index: u64,
        is_empty: bool,
    },
}

/// Returns the transition between two states of a Raft server. `None` if nothing notable changed, or the
/// server was down.
pub(super) fn turn_since(now: &Server, before: &Server) -> Option<Turn> {
    let (term, has_led) = (now.term, before.office == ServerRole::Leader);
    let is_new = (now.office, term) != (before.office, before.term);
    Some(match now.office {
        _ if before.office == ServerRole::Down => return None,
        ServerRole::PreCandidate if is_new => Turn::AsksPreVotes { term: term + 1 },
        ServerRole::Candidate if is_new => Turn::Stands { term },
        ServerRole::Leader if is_new => Turn::Elected { term },
        ServerRole::Follower { .. } if term > before.term && (has_led || now.voted_for.is_none()) => {
            Turn::EntersTerm { term, has_led }
        }
        ServerRole::Follower { .. } if has_led => Turn::Resigns,
        ServerRole::Leader => {
            let indexes = now.last_index + 1 - now.entries.len() as u64..;
            let news = indexes.zip(&now.entries).filter(|(index, (_, content))| {
                (before.commit_index + 1..=now.commit_index).contains(index) && *content != Content::Other
            });
            let (index, (_, content)) = news.last()?;
            Turn::Commits { index, is_empty: *content == Content::Empty }
        }
        _ => return None,
    })
}
