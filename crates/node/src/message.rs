//! The one enum of messages, and the other sums over all parts of a cluster.

use faultline_engine::{
    DiskImage, Message as EngineMessage, NodeId, Output as EngineOutput, SimDuration, Tally, Transport,
};
use faultline_event_log::message::{LogEvent, LogMessage, LogTimer, LogToken};
use faultline_event_log::record::{LogDisk, LogRecord};
use faultline_front::application::{SagaLog, SagaRecord};
use faultline_front::feed::FeedMessage;
use faultline_front::journal::{Journal, JournalRecord};
use faultline_front::message::{FrontEvent, FrontMessage, FrontTimer, FrontToken};
use faultline_ring::commit_log::{RingDisk, RingRecord};
use faultline_ring::event::RingEvent;
use faultline_ring::message::RingMessage;
use faultline_ring::place::RingAdmin;
use faultline_ring::timer::{RingTimer, RingToken};
use faultline_service::message::{ServiceEvent, ServiceMessage, ServiceTimer, ServiceToken};
use faultline_service::reader::ReaderControl;
use faultline_service::worker::WorkerControl;
use faultline_sql::event::{Admin, SqlEvent, SqlTimer, SqlToken};
use faultline_sql::message::SqlMessage;
use faultline_sql::record::{BackupDisk, ConfigDisk, MySqlDisk, SqlRecord};
use faultline_sql::two_phase::DecisionLog;
use faultline_workload::client::{ClientTimer, ScriptedRequest};
use faultline_workload::client_event::{ClientControl, ClientEvent};
use faultline_workload::heartbeat::Heartbeat;
use faultline_workload::operation::{Got, HEADER_BYTES, KeyId, Number, Put, Request, Response, Selected};
use faultline_workload::route::Topology;
use faultline_workload::steps::{Stepped, Steps};
use std::rc::Rc;

/// Anything that travels in a cluster.
#[derive(Clone, Debug)]
pub enum Message {
    /// From a client.
    Request(Request),
    /// To a client.
    Response(Response),
    /// From a client to a ring that keeps siblings, and back.
    Put(Put),
    Got(Got),
    /// To the clients of a ring that has changed.
    Topology(Rc<Topology>),
    /// From the driver of a ring to a node that it has marked down, and back.
    Heartbeat(Heartbeat),
    /// From a client to a service, and back: a request of several steps.
    Steps(Steps),
    Stepped(Stepped),
    /// To a service or a client that asked for rows.
    Selected(Selected),
    Sql(SqlMessage),
    Ring(RingMessage),
    Log(LogMessage),
    Service(ServiceMessage),
    Front(FrontMessage),
    Feed(FeedMessage),
    /// From a machine: no process listens for this message.
    Refused(Rc<Message>),
    /// From a machine: all connections to its last process are gone.
    Reset,
}

/// Classes of messages to and from clients; the others are with their clusters.
pub const CLASS_REQUEST: u8 = 1;
pub const CLASS_RESPONSE: u8 = 2;

impl EngineMessage for Message {
    fn transport(&self) -> Transport {
        match self {
            Message::Request(_)
            | Message::Response(_)
            | Message::Put(_)
            | Message::Got(_)
            | Message::Selected(_)
            | Message::Steps(_)
            | Message::Stepped(_)
            | Message::Topology(_)
            | Message::Heartbeat(_)
            | Message::Refused(_)
            | Message::Reset => Transport::Pooled,
            Message::Sql(message) => message.transport(),
            Message::Ring(message) => message.transport(),
            Message::Log(message) => message.transport(),
            Message::Service(message) => message.transport(),
            Message::Front(message) => message.transport(),
            Message::Feed(message) => message.transport(),
        }
    }

    fn class(&self) -> u8 {
        match self {
            Message::Request(_) | Message::Put(_) | Message::Steps(_) => CLASS_REQUEST,
            Message::Response(_)
            | Message::Got(_)
            | Message::Selected(_)
            | Message::Stepped(_)
            | Message::Topology(_) => CLASS_RESPONSE,
            Message::Heartbeat(_) | Message::Refused(_) | Message::Reset => {
                FrontMessage::Check { round: 0 }.class()
            }
            Message::Sql(message) => message.class(),
            Message::Ring(message) => message.class(),
            Message::Log(message) => message.class(),
            Message::Service(message) => message.class(),
            Message::Front(message) => message.class(),
            Message::Feed(message) => message.class(),
        }
    }

    fn tally(&self) -> Tally {
        let requests = |requests: usize| Tally { requests: requests as u32, failures: 0 };
        let failure = |has_failed: bool| Tally { requests: 0, failures: has_failed.into() };
        let answer = |response: &Response| failure(response.outcome.is_failure());
        match self {
            Message::Request(_)
            | Message::Put(_)
            | Message::Steps(_)
            | Message::Front(
                FrontMessage::Get { .. }
                | FrontMessage::Put { .. }
                | FrontMessage::Remove { .. }
                | FrontMessage::Count { .. }
                | FrontMessage::HasSeen { .. },
            )
            | Message::Service(ServiceMessage::Put { .. } | ServiceMessage::Get { .. }) => requests(1),
            Message::Feed(message) => requests(message.events()),
            Message::Log(LogMessage::Produce { batch, .. }) => requests(batch.events.len()),
            Message::Log(LogMessage::Fetched { outcome: Ok(fetched), .. }) => {
                requests(fetched.batches.iter().map(|stored| stored.batch.events.len()).sum())
            }
            Message::Response(response)
            | Message::Got(Got { response, .. })
            | Message::Selected(Selected { response, .. }) => answer(response),
            Message::Stepped(stepped) => answer(stepped.last()),
            Message::Refused(refused) => failure(refused.tally().requests > 0),
            Message::Topology(_)
            | Message::Heartbeat(_)
            | Message::Reset
            | Message::Sql(_)
            | Message::Ring(_)
            | Message::Log(_)
            | Message::Service(_)
            | Message::Front(_) => Tally::default(),
        }
    }

    fn bytes(&self) -> u32 {
        match self {
            Message::Request(request) => request_bytes(request),
            Message::Response(response) => response_bytes(response),
            Message::Put(put) => put_bytes(put),
            Message::Got(got) => got_bytes(got),
            Message::Steps(Steps(steps, _)) => {
                HEADER_BYTES + 20 + steps.iter().map(|step| step.bytes).sum::<u32>()
            }
            Message::Stepped(Stepped(answers)) => {
                HEADER_BYTES + 20 + answers.iter().map(|answer| answer.bytes).sum::<u32>()
            }
            Message::Heartbeat(_) | Message::Refused(_) | Message::Reset => HEADER_BYTES,
            Message::Topology(topology) => topology_bytes(topology),
            Message::Selected(selected) => {
                response_bytes(&selected.response) + 16 * selected.rows.len() as u32
            }
            Message::Sql(message) => message.bytes(),
            Message::Ring(message) => message.bytes(),
            Message::Log(message) => message.bytes(),
            Message::Service(message) => message.bytes(),
            Message::Front(message) => message.bytes(),
            Message::Feed(message) => message.bytes(),
        }
    }

    /// Only of what its sender reacts to. Servers that talk to each other go by their time-outs and failure detectors.
    fn refusal(self) -> Option<Message> {
        use FrontMessage::{Check, Connect, Count, Get, Query, Remove};
        use LogMessage::{Fetch, MemberAlive, Produce};
        let is_call = matches!(
            self,
            Message::Request(_)
                | Message::Put(_)
                | Message::Steps(_)
                | Message::Sql(SqlMessage::Query { .. } | SqlMessage::Execute { .. })
                | Message::Log(Produce { .. } | Fetch { .. } | MemberAlive { .. })
                | Message::Front(
                    Get { .. }
                        | FrontMessage::Put { .. }
                        | Remove { .. }
                        | Check { .. }
                        | Connect { .. }
                        | Count { .. }
                        | Query { .. }
                )
                | Message::Feed(
                    FeedMessage::Receive { .. }
                        | FeedMessage::Received { message: Some(_), .. }
                        | FeedMessage::Tail { .. }
                )
        );
        is_call.then(|| Message::Refused(Rc::new(self)))
    }

    #[inline]
    fn handshake(&self) -> Option<Message> {
        match self {
            Message::Front(FrontMessage::Connect { round }) => {
                Some(FrontMessage::Healthy { round: *round }.into())
            }
            _ => None,
        }
    }

    fn reset() -> Option<Message> {
        Some(Message::Reset)
    }
}

/// Any timer.
#[derive(Clone, Copy, Debug)]
pub enum Timer {
    Client(ClientTimer),
    Sql(SqlTimer),
    Ring(RingTimer),
    Log(LogTimer),
    Service(ServiceTimer),
    Front(FrontTimer),
}

/// What a node can be told from outside.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Control {
    Client(ClientControl),
    /// A script has a client send a request.
    Scripted(ScriptedRequest),
    /// A store has this row when the run begins.
    Load {
        key: KeyId,
        number: Number,
    },
    Admin(Admin),
    Ring(RingAdmin),
    Workers(WorkerControl),
    Readers(ReaderControl),
    /// Workers and readers: a version goes out that leaves the views of a device out where it counts, or one that
    /// leaves none out.
    Bug(Option<u8>),
    /// Workers and readers: rows get a field more, which readers know from then on.
    AddField {
        after: SimDuration,
    },
    /// The coordinator of the group of workers deals all partitions out anew.
    Rebalance,
    /// A person has made a server the primary of its shard, whose servers have numbers from the first to the last.
    Arranged {
        primary: NodeId,
        servers: (NodeId, NodeId),
    },
    /// A service or a provider answers this share of its requests with an error.
    Errors(f64),
    /// Nothing: what was begun is not taken back.
    Nothing,
    /// The election timers of a server of Raft groups run out.
    ElectionTimeout,
    /// An operator wants this server of a Raft shard to vote, or not to.
    Vote {
        server: NodeId,
        is_voter: bool,
    },
}

/// Any completion.
#[derive(Clone, Copy, Debug)]
pub enum Token {
    Sql(SqlToken),
    Ring(RingToken),
    Log(LogToken),
    Service(ServiceToken),
    Front(FrontToken),
}

/// Anything reported to whoever watches.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Output {
    Client(ClientEvent),
    Sql(SqlEvent),
    Ring(RingEvent),
    Service(ServiceEvent),
    Front(FrontEvent),
}

impl EngineOutput for Output {
    fn word(&self) -> u64 {
        match self {
            Output::Client(event) => event.word(),
            Output::Sql(event) => event.word() ^ 1 << 63,
            Output::Ring(event) => event.word() ^ 1 << 62,
            Output::Service(event) => event.word() ^ 3 << 62,
            Output::Front(event) => event.word() ^ 5 << 60,
        }
    }
}

/// The content of any disk; which one it is is decided by the first record.
#[derive(Clone, Default)]
pub enum Image {
    #[default]
    Empty,
    MySql(MySqlDisk),
    Config(ConfigDisk),
    Backup(BackupDisk),
    Ring(RingDisk),
    Log(LogDisk),
    Sagas(SagaLog),
    Decisions(DecisionLog),
    Journal(Journal),
}

/// A record of any disk.
#[derive(Clone)]
pub enum Record {
    Sql(SqlRecord),
    Ring(RingRecord),
    Log(LogRecord),
    Saga(SagaRecord),
    Journal(JournalRecord),
}

impl Image {
    /// An empty one, if the disk has something else or nothing.
    pub fn journal(&self) -> &Journal {
        static EMPTY: Journal = Journal::EMPTY;
        if let Image::Journal(journal) = self { journal } else { &EMPTY }
    }
}

impl DiskImage for Image {
    type Record = Record;

    fn apply(&mut self, record: Record) {
        match record {
            Record::Sql(SqlRecord::MySql(record)) => {
                if !matches!(self, Image::MySql(_)) {
                    *self = Image::MySql(MySqlDisk::default());
                }
                if let Image::MySql(disk) = self {
                    disk.apply(record);
                }
            }
            Record::Sql(SqlRecord::Config(record)) => {
                if !matches!(self, Image::Config(_)) {
                    *self = Image::Config(ConfigDisk::default());
                }
                if let Image::Config(disk) = self {
                    disk.apply(record);
                }
            }
            Record::Sql(SqlRecord::Backup(record)) => {
                if !matches!(self, Image::Backup(_)) {
                    *self = Image::Backup(BackupDisk::default());
                }
                if let Image::Backup(disk) = self {
                    disk.apply(&record);
                }
            }
            Record::Sql(SqlRecord::Decision(transaction)) => {
                if !matches!(self, Image::Decisions(_)) {
                    *self = Image::Decisions(DecisionLog::default());
                }
                if let Image::Decisions(log) = self {
                    log.push(transaction);
                }
            }
            Record::Log(record) => {
                if !matches!(self, Image::Log(_)) {
                    *self = Image::Log(LogDisk::default());
                }
                if let Image::Log(disk) = self {
                    disk.apply(record);
                }
            }
            Record::Saga(record) => {
                if !matches!(self, Image::Sagas(_)) {
                    *self = Image::Sagas(SagaLog::default());
                }
                if let Image::Sagas(log) = self {
                    log.apply(record);
                }
            }
            Record::Journal(record) => {
                if !matches!(self, Image::Journal(_)) {
                    *self = Image::Journal(Journal::default());
                }
                if let Image::Journal(journal) = self {
                    journal.apply(record);
                }
            }
            Record::Ring(record) => {
                if !matches!(self, Image::Ring(_)) {
                    *self = Image::Ring(RingDisk::default());
                }
                if let Image::Ring(disk) = self {
                    disk.apply(record);
                }
            }
        }
    }
}

macro_rules! from_variants {
    ($($sum:ident :: $variant:ident ( $part:ty )),* $(,)?) => {
        $(impl From<$part> for $sum {
            #[inline]
            fn from(part: $part) -> $sum {
                $sum::$variant(part)
            }
        })*
    };
}

from_variants! {
    Message::Request(Request),
    Message::Response(Response),
    Message::Put(Put),
    Message::Got(Got),
    Message::Topology(Rc<Topology>),
    Message::Heartbeat(Heartbeat),
    Message::Selected(Selected),
    Message::Steps(Steps),
    Message::Stepped(Stepped),
    Message::Sql(SqlMessage),
    Message::Ring(RingMessage),
    Message::Log(LogMessage),
    Message::Service(ServiceMessage),
    Message::Front(FrontMessage),
    Message::Feed(FeedMessage),
    Timer::Client(ClientTimer),
    Timer::Sql(SqlTimer),
    Timer::Ring(RingTimer),
    Timer::Log(LogTimer),
    Timer::Service(ServiceTimer),
    Timer::Front(FrontTimer),
    Token::Sql(SqlToken),
    Token::Ring(RingToken),
    Token::Log(LogToken),
    Token::Service(ServiceToken),
    Token::Front(FrontToken),
    Output::Client(ClientEvent),
    Output::Sql(SqlEvent),
    Output::Ring(RingEvent),
    Output::Service(ServiceEvent),
    Output::Front(FrontEvent),
    Record::Sql(SqlRecord),
    Record::Ring(RingRecord),
    Record::Log(LogRecord),
    Record::Saga(SagaRecord),
    Record::Journal(JournalRecord),
}

impl From<LogEvent> for Output {
    fn from(event: LogEvent) -> Output {
        Output::Service(ServiceEvent::Log(event))
    }
}

/// Bytes of a request on the wire.
fn request_bytes(request: &Request) -> u32 {
    HEADER_BYTES + 20 + request.bytes
}

/// Bytes of a write with its context on the wire.
fn put_bytes(put: &Put) -> u32 {
    request_bytes(&put.request) + put.context.bytes()
}

/// Bytes of an answer with siblings on the wire.
fn got_bytes(got: &Got) -> u32 {
    response_bytes(&got.response) + got.context.bytes()
}

/// Bytes of what a client is told of a changed cluster: a name and an address for each endpoint.
fn topology_bytes(topology: &Topology) -> u32 {
    HEADER_BYTES + 40 * topology.asked.len() as u32
}

/// Bytes of a response on the wire.
fn response_bytes(response: &Response) -> u32 {
    HEADER_BYTES + 20 + response.bytes
}
