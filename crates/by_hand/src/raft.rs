//! Shows Raft in a script: each group's logs as a table, and the texts for its servers and messages.

use crate::playback::{Chip, Group, LogEntry, ServerLog};
use crate::values::{Subject, value_text};
use faultline_cluster::script::Moment;
use faultline_cluster::script::consensus::{
    Content, ENTRIES_SHOWN, Election, Objection, RaftSummary, Server, ServerRole, Turn,
};
use faultline_engine::NodeId;
use faultline_texts::text;

impl Subject<'_> {
    /// Builds the table of log entries for each displayed Raft group. Each table extends to the end of the
    /// group's longest log.
    pub fn groups(&self, moment: &Moment) -> Vec<Group> {
        let server = |node: NodeId| Some((node, moment.nodes[node.index()].raft.as_ref()?));
        let firsts =
            self.run.world().node_ids().filter_map(server).filter(|(node, own)| own.group[0] == *node);
        let group = |(_, first): (NodeId, &Server)| {
            let servers = || first.group.iter().copied().filter_map(server);
            let last = servers().map(|(_, own)| own.last_index).max().unwrap_or(0);
            let first_index = last.saturating_sub(ENTRIES_SHOWN) + 1;
            let log = |(node, own): (NodeId, &Server)| ServerLog {
                name: self.run.blueprint().directory.names[node.index()].clone(),
                title: self.name(node).to_string(),
                state: self.office(own),
                is_leader: own.office == ServerRole::Leader,
                is_down: own.office == ServerRole::Down,
                timer: moment.timers.iter().find(|timer| timer.node == node).map(|timer| {
                    ((timer.left.0 / 1_000_000) as u32, (timer.longest.0 / 1_000_000).max(1) as u32)
                }),
                entries: (first_index..=last).map(|index| self.entry(own, index)).collect(),
            };
            Group { first_index, servers: servers().map(log).collect() }
        };
        firsts.map(group).collect()
    }

    fn entry(&self, server: &Server, index: u64) -> Option<LogEntry> {
        let from_end = usize::try_from(server.last_index.checked_sub(index)?).ok()?;
        let (term, content) = server.entries.iter().rev().nth(from_end)?;
        let (text, hue) = match content {
            Content::Write(key, value) if self.runner.focus().keys.len() > 1 => {
                (format!("{} {}", self.key(*key), value_text(value)), self.hue(value.write))
            }
            Content::Write(_, value) => (value_text(value), self.hue(value.write)),
            Content::Empty => (text!("hand.raft.empty").to_string(), None),
            Content::Prepare => (text!("hand.label.prepare").to_string(), None),
            Content::Voters(voters) => (text!("hand.raft.voters", voters), None),
            Content::Other => (text!("hand.raft.other").to_string(), None),
        };
        Some(LogEntry { term: *term, chip: Chip { text, hue, is_outline: index > server.commit_index } })
    }

    /// Describes a Raft server's role, term and vote, such as `follower in term 2, voted for B`.
    fn office(&self, server: &Server) -> String {
        let office = short_office(server);
        match (server.office, server.voted_for) {
            (ServerRole::Follower { .. } | ServerRole::Down, Some(node)) if server.term > 1 => {
                text!("hand.raft.voted", office, node = self.name(node))
            }
            _ => office,
        }
    }
}

pub(crate) fn short_office(server: &Server) -> String {
    let term = server.term;
    match server.office {
        ServerRole::Leader => text!("said.state.raft.leader", term),
        ServerRole::Candidate => text!("said.state.raft.candidate", term),
        ServerRole::PreCandidate => text!("said.state.raft.seeks", term),
        ServerRole::Follower { .. } if !server.is_voter => text!("said.state.raft.learner", term),
        ServerRole::Follower { .. } => text!("said.state.raft.follower", term),
        ServerRole::Down => text!("hand.raft.down", term),
    }
}

/// Returns the label that is drawn on a Raft message.
pub(crate) fn label(says: RaftSummary) -> &'static str {
    match says {
        RaftSummary::RequestVote { election: Election::PreVote, .. } => text!("hand.label.pre-vote"),
        RaftSummary::RequestVote { .. } => text!("hand.label.request-vote"),
        RaftSummary::Vote { is_pre_vote: true, .. } | RaftSummary::Confirmed => text!("hand.label.yes"),
        RaftSummary::Vote { .. } => text!("hand.label.vote"),
        RaftSummary::Entry { .. } => text!("hand.label.entry"),
        RaftSummary::Appended { .. } => text!("hand.label.appended"),
        RaftSummary::Rejected { .. } => text!("hand.label.rejected"),
        RaftSummary::Snapshot => text!("hand.label.snapshot"),
        RaftSummary::Confirm => text!("hand.label.confirm"),
        RaftSummary::TimeoutNow => text!("hand.label.timeout-now"),
    }
}

pub(crate) fn sent(says: RaftSummary, from: &str, to: &str) -> String {
    match says {
        RaftSummary::RequestVote { term, election, .. } => {
            text!("hand.sent.request-vote", from, to, term, is_pre_vote = election == Election::PreVote)
        }
        RaftSummary::Vote { term, is_pre_vote: true } => text!("hand.sent.pre-vote", from, to, term),
        RaftSummary::Vote { term, .. } => text!("hand.sent.vote", from, to, term),
        RaftSummary::Entry { index } => text!("hand.sent.entry", from, to, index),
        RaftSummary::Appended { index } => text!("hand.sent.appended", from, to, index),
        RaftSummary::Rejected { index } => text!("hand.sent.rejected", from, to, index),
        RaftSummary::Snapshot => text!("hand.sent.snapshot", from, to),
        RaftSummary::Confirm => text!("hand.sent.confirm", from, to),
        RaftSummary::Confirmed => text!("hand.sent.confirmed", from, to),
        RaftSummary::TimeoutNow => text!("hand.sent.timeout-now", from, to),
    }
}

pub(crate) fn turn(turn: Turn, node: &str, name: impl Fn(NodeId) -> String) -> String {
    match turn {
        Turn::Refuses { candidate, term, objection } => {
            let candidate = name(candidate);
            match objection {
                Objection::HearsLeader => text!("hand.said.no-vote.leader", node, candidate),
                Objection::OldTerm => text!("hand.said.no-vote.old-term", node, candidate, term),
                Objection::Abstains => text!("hand.said.no-vote.disk", node, candidate),
                Objection::HasVoted => text!("hand.said.no-vote.given", node, candidate, term),
                Objection::LogBehind => text!("hand.said.no-vote.log", node, candidate),
            }
        }
        Turn::AsksPreVotes { .. } => text!("hand.said.timer-ran-out", node),
        Turn::Stands { term } => text!("hand.said.stands", node, term),
        Turn::Elected { term } => text!("hand.said.elected", node, term),
        Turn::EntersTerm { term, has_led } => text!("hand.said.enters-term", node, term, has_led),
        Turn::Resigns => text!("hand.said.resigns", node),
        Turn::Commits { index, is_empty } => text!("hand.said.commits", node, index, is_empty),
    }
}
