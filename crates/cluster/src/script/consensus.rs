//! What a script sees of Raft: the term, the vote, the timer and the log of each server, and the messages that change them.

use super::Focus;
use super::holdings::Value;
use crate::building::blueprint::Blueprint;
use crate::message::Image;
use crate::role::Role;
use faultline_engine::{NodeId, SimDuration, SimTime, World};
use faultline_event_log::entries::Dropped;
use faultline_event_log::replica::Replica;
use faultline_raft::{Durable, Entry, Log, Message, Raft, StateMachine};
pub use faultline_raft::{Election, Objection};
use faultline_sql::binlog::{Change, Stage};
use faultline_sql::mysql::MySql;
use faultline_sql::tables::Tables;
use faultline_workload::operation::KeyId;

/// The last entries of a log that are shown.
pub const ENTRIES_SHOWN: u64 = 7;

/// One server of a group that has a watched row. Of one that is down, it is what its disk has.
#[derive(Clone, Debug, PartialEq)]
pub struct Server {
    /// All servers of the group.
    pub group: Vec<NodeId>,
    pub term: u32,
    pub office: Office,
    pub voted_for: Option<NodeId>,
    pub is_voter: bool,
    pub commit_index: u64,
    pub last_index: u64,
    /// The last entries, up to `last_index`.
    pub entries: Vec<(u32, Content)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Office {
    Follower { leader: Option<NodeId> },
    PreCandidate,
    Candidate,
    Leader,
    Down,
}

/// What an entry holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Content {
    /// What a leader begins its term with.
    Empty,
    /// The first watched row that it writes.
    Write(KeyId, Value),
    Prepare,
    Voters(usize),
    /// Nothing that is watched.
    Other,
}

/// An election timer that runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timer {
    pub node: NodeId,
    pub left: SimDuration,
    /// The longest time-out that it can draw.
    pub longest: SimDuration,
}

/// What a message of Raft says beside the values that it carries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Says {
    RequestVote {
        term: u32,
        election: Election,
        /// The term and the index of the candidate's last entry.
        last: (u32, u64),
    },
    Vote {
        term: u32,
        is_pre_vote: bool,
    },
    /// The empty first entry of a term, or a change of the voters.
    Entry {
        index: u64,
    },
    Appended {
        index: u64,
    },
    Rejected {
        index: u64,
    },
    Snapshot,
    /// A leader asks whether it still leads, before it answers a read.
    Confirm,
    Confirmed,
    TimeoutNow,
}

/// A state machine whose entries people can be shown.
pub(super) trait Shown: StateMachine {
    fn content(entry: &Self::Entry, focus: &Focus, counts_views: bool) -> Content;
}

impl Shown for Tables {
    fn content(entry: &Self::Entry, focus: &Focus, counts_views: bool) -> Content {
        let stage = entry.transaction.as_ref().map(|logged| logged.stage);
        let mut watched = entry.rows().filter(|(key, _)| focus.has_key(*key) && !counts_views);
        match watched.find_map(|(key, cell)| Some((key, Value::of(&cell.content, false)?))) {
            Some((key, value)) => Content::Write(key, value),
            None if entry.change == Change::Nothing => Content::Empty,
            None if matches!(stage, Some(Stage::Prepare(_))) => Content::Prepare,
            None => entry.voters().map_or(Content::Other, |voters| Content::Voters(voters.count())),
        }
    }
}

impl Shown for Dropped {
    fn content(entry: &Self::Entry, focus: &Focus, counts_views: bool) -> Content {
        let batch = &entry.stored.batch;
        let mut watched = batch.events.iter().filter(|event| focus.has_key(event.key));
        match watched.find_map(|event| Some((event.key, Value::of_request(&event, counts_views)?))) {
            Some((key, value)) => Content::Write(key, value),
            None if entry.is_empty() && batch.done.is_none() => Content::Empty,
            None => Content::Other,
        }
    }
}

/// The first watched row that a Raft shard has.
pub(super) fn key_at(server: &MySql, blueprint: &Blueprint, node: NodeId, focus: &Focus) -> Option<KeyId> {
    let settings = server.settings();
    let is_here = |key: &KeyId| {
        blueprint.service.is_none()
            && blueprint.records.stores(blueprint.part_of(node), *key)
            && settings.first_map.shard_of(settings.point(*key)) == server.shard()
    };
    settings.consensus().and(focus.keys.iter().copied().find(is_here))
}

/// A broker's replica of the partition that has the first watched row, if the script asks for that.
pub(super) fn replica_at<'w>(
    world: &'w World<Role>,
    node: NodeId,
    focus: &Focus,
) -> Option<(u16, &'w Replica)> {
    let broker = world.process(node).as_broker().filter(|_| focus.shows_raft)?;
    let partition = broker.settings().partition_of((*focus.keys.first()?).into());
    Some((partition, broker.replica(partition)?))
}

pub(super) fn server(
    world: &World<Role>,
    blueprint: &Blueprint,
    node: NodeId,
    focus: &Focus,
) -> Option<Server> {
    let (body, counts_views) = (world.body(node), blueprint.service.is_some());
    if let Some((partition, replica)) = replica_at(world, node, focus) {
        let reader = Reader { group: replica.nodes(), focus, counts_views };
        return Some(match body.disk().image() {
            _ if !body.is_down() => reader.running(replica.raft()),
            Image::Log(disk) => reader.on_disk(disk.partition(partition), 0),
            _ => reader.on_disk::<Dropped>(None, 0),
        });
    }
    let server =
        world.process(node).as_mysql().filter(|server| key_at(server, blueprint, node, focus).is_some())?;
    let reader = Reader { group: server.servers(), focus, counts_views };
    Some(match (server.raft(), body.disk().image()) {
        (Some(raft), _) if !body.is_down() => reader.running(raft),
        (_, Image::MySql(disk)) => reader.on_disk(disk.raft.as_deref(), disk.position().sequence),
        _ => reader.on_disk::<Tables>(None, 0),
    })
}

pub(super) fn timer(world: &World<Role>, node: NodeId, focus: &Focus) -> Option<Timer> {
    fn of<S: StateMachine>(raft: &Raft<S>, node: NodeId, now: SimTime) -> Option<Timer> {
        let longest = raft.settings().election_timeout.scaled(1.0 + raft.settings().election_spread);
        Some(Timer { node, left: raft.election_deadline()?.since(now), longest })
    }
    let now = Some(world.body(node)).filter(|body| !body.is_down())?.clock(world.now());
    match replica_at(world, node, focus) {
        Some((_, replica)) => of(replica.raft(), node, now),
        None => of(world.process(node).as_mysql()?.raft()?, node, now),
    }
}

/// Why a server will give no vote for a request that reaches it now. Raft sends no answer then, so nothing else would show it.
pub(super) fn refusal(
    world: &World<Role>,
    (candidate, node): (NodeId, NodeId),
    says: Says,
    focus: &Focus,
) -> Option<Turn> {
    let Says::RequestVote { term, election, last } = says else { return None };
    let now = world.body(node).clock(world.next_event_time()?);
    let place = |group: &[NodeId]| group.iter().position(|server| *server == candidate);
    let objection = match replica_at(world, node, focus) {
        Some((_, replica)) => replica.raft().objection(place(replica.nodes())?, term, election, last, now),
        None => {
            let server = world.process(node).as_mysql()?;
            server.raft()?.objection(place(server.servers())?, term, election, last, now)
        }
    }?;
    Some(Turn::Refuses { candidate, term, objection })
}

struct Reader<'a> {
    group: &'a [NodeId],
    focus: &'a Focus,
    counts_views: bool,
}

impl Reader<'_> {
    fn running<S: Shown>(&self, raft: &Raft<S>) -> Server {
        let office = match raft.role() {
            faultline_raft::Role::Follower => {
                Office::Follower { leader: raft.leader().map(|place| self.group[place]) }
            }
            faultline_raft::Role::Candidate { election: Election::PreVote, .. } => Office::PreCandidate,
            faultline_raft::Role::Candidate { .. } => Office::Candidate,
            faultline_raft::Role::Leader => Office::Leader,
        };
        let is_voter = raft.voters().contains(raft.id());
        Server {
            office,
            is_voter,
            ..self.with_log(raft.entries(), (raft.term(), raft.voted_for()), raft.commit_index())
        }
    }

    fn on_disk<S: Shown>(&self, disk: Option<&Durable<S>>, applied: u64) -> Server {
        let empty = Durable::default();
        let Durable { current_term, voted_for, log } = disk.unwrap_or(&empty);
        self.with_log(log, (*current_term, voted_for.map(usize::from)), applied.max(log.snapshot_index()))
    }

    fn with_log<S: Shown>(
        &self,
        log: &Log<S>,
        (term, vote): (u32, Option<usize>),
        commit_index: u64,
    ) -> Server {
        let last_index = log.last_index();
        let last = log.between(last_index.saturating_sub(ENTRIES_SHOWN), last_index);
        Server {
            group: self.group.to_vec(),
            term,
            office: Office::Down,
            voted_for: vote.map(|place| self.group[place]),
            is_voter: true,
            commit_index,
            last_index,
            entries: last
                .map(|entry| (entry.term(), S::content(entry, self.focus, self.counts_views)))
                .collect(),
        }
    }
}

/// What a message says, if that matters. Heartbeats do not, and neither do their answers. `receiver` is the Raft that it goes to,
/// and `place` that of its sender. `waits_since` is when the leader of the two got the oldest watched read that it has not answered.
pub(super) fn says<S: Shown>(
    message: &Message<S>,
    (receiver, place): (Option<&Raft<S>>, usize),
    waits_since: Option<SimTime>,
    content: impl Fn(&S::Entry) -> Content,
) -> Option<Says> {
    let is_for_read = |sent: SimTime| waits_since.is_some_and(|since| since <= sent);
    Some(match *message {
        Message::RequestVote { term, election, last_log_index, last_log_term } => {
            Says::RequestVote { term, election, last: (last_log_term, last_log_index) }
        }
        Message::Vote { term, is_pre_vote } => Says::Vote { term, is_pre_vote },
        Message::TimeoutNow { .. } => Says::TimeoutNow,
        // It answers each heartbeat that a cut has held up. The moment that matters is when the first answer arrives.
        Message::NewerTerm { .. } => return None,
        Message::Rejected { prev_log_index, .. } => Says::Rejected { index: prev_log_index },
        Message::AppendEntries(ref append) => {
            let is_own = |entry: &S::Entry| matches!(content(entry), Content::Empty | Content::Voters(_));
            match append.entries.iter().rposition(is_own) {
                _ if append.snapshot.is_some() && !S::IS_SMALL => Says::Snapshot,
                Some(at) => Says::Entry { index: append.prev_log_index + 1 + at as u64 },
                None if is_for_read(append.sent) => Says::Confirm,
                None => return None,
            }
        }
        Message::Appended { term, match_index, sent } => {
            let leader = receiver.filter(|leader| leader.is_leader() && leader.term() == term)?;
            let mut news = leader.entries().between(leader.match_index(place), match_index);
            match news.any(|entry| content(entry) != Content::Other) {
                true => Says::Appended { index: match_index },
                false if is_for_read(sent) => Says::Confirmed,
                false => return None,
            }
        }
    })
}

/// A change at a server that is a moment of its own.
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
    /// It has seen a later term, in which it has not voted.
    EntersTerm {
        term: u32,
        has_led: bool,
    },
    /// It does not vote for this candidate of that term.
    Refuses {
        candidate: NodeId,
        term: u32,
        objection: Objection,
    },
    /// It stops leading within its own term.
    Resigns,
    /// A leader has committed all entries up to this one.
    Commits {
        index: u64,
        is_empty: bool,
    },
}

impl Server {
    /// What has happened to a server that has been running since it was like this.
    pub(super) fn turn_since(&self, before: &Server) -> Option<Turn> {
        let (term, has_led) = (self.term, before.office == Office::Leader);
        let is_new = (self.office, term) != (before.office, before.term);
        Some(match self.office {
            _ if before.office == Office::Down => return None,
            Office::PreCandidate if is_new => Turn::AsksPreVotes { term: term + 1 },
            Office::Candidate if is_new => Turn::Stands { term },
            Office::Leader if is_new => Turn::Elected { term },
            Office::Follower { .. } if term > before.term && (has_led || self.voted_for.is_none()) => {
                Turn::EntersTerm { term, has_led }
            }
            Office::Follower { .. } if has_led => Turn::Resigns,
            Office::Leader => {
                let indexes = self.last_index + 1 - self.entries.len() as u64..;
                let news = indexes.zip(&self.entries).filter(|(index, (_, content))| {
                    (before.commit_index + 1..=self.commit_index).contains(index)
                        && *content != Content::Other
                });
                let (index, (_, content)) = news.last()?;
                Turn::Commits { index, is_empty: *content == Content::Empty }
            }
            _ => return None,
        })
    }
}
