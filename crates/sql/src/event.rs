//! What the parts of a SQL cluster report to whoever watches, and their timers and tokens.

use super::message::SqlMessage;
use super::record::SqlRecord;
use super::shard_map::KeyRange;
use faultline_engine::{DiskImage, NodeId, Process, SimDuration, SimTime, Ticket};
use faultline_raft::Synced;
use faultline_workload::operation::{KeyId, Number, Request, Response, Selected};
use faultline_workload::route::Topology;
use faultline_workload::steps::Stepped;
use faultline_workload::transaction::TransactionId;
use std::rc::Rc;

/// Something worth telling.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum SqlEvent {
    /// The configuration service missed this many answers of a node in a row.
    MissedHealthCheck {
        node: NodeId,
        missed: u32,
        threshold: u32,
    },
    /// A node that had been missed answered again.
    HealthCheckAnswered {
        node: NodeId,
    },
    /// The configuration service asks a node to become primary.
    Promoting {
        shard: u8,
        node: NodeId,
        epoch: u32,
    },
    /// The configuration service wants to promote, and no replica answers.
    NobodyToPromote {
        shard: u8,
    },
    /// A node became primary: transactions after `base` of older epochs are not part of its history.
    Promoted {
        shard: u8,
        node: NodeId,
        epoch: u32,
        base: u64,
    },
    /// A former primary learned of a later epoch and takes no more writes.
    SteppedDown {
        shard: u8,
        node: NodeId,
    },
    /// A node takes a copy of everything; it drops this many transactions that
    /// are not part of its source's history.
    SnapshotBegins {
        shard: u8,
        node: NodeId,
        errant: u64,
    },
    SnapshotEnds {
        shard: u8,
        node: NodeId,
    },
    /// One of the transactions that it drops, as far as its log reaches: the version of what it wrote, and where.
    Errant {
        shard: u8,
        node: NodeId,
        version: u64,
        key: KeyId,
    },
    /// A node of the configuration service leads it from now on.
    Leads {
        node: NodeId,
        term: u32,
    },
    /// It leads no more: no majority confirmed it.
    LeadsNoMore {
        node: NodeId,
    },
    /// A primary's lease has run out: it takes no writes until it gets another.
    LeaseRanOut {
        shard: u8,
        node: NodeId,
    },
    /// The configuration service had an old primary switched off.
    SwitchedOff {
        shard: u8,
        node: NodeId,
    },
    /// A failover is due and blocked: the last one was too short a time ago.
    FailoverBlocked {
        shard: u8,
    },
    /// A primary no longer waits for replicas (semi-synchronous replication timed out).
    Degraded {
        shard: u8,
        node: NodeId,
    },
    /// And does so again: they have caught up.
    Restored {
        shard: u8,
        node: NodeId,
    },
    /// A server has recovered from a crash: so many transactions since its last checkpoint.
    Recovered {
        shard: u8,
        node: NodeId,
        transactions: u64,
    },
    /// A query proxy's circuit breaker for a shard opened, or closed again.
    BreakerOpened {
        shard: u8,
        node: NodeId,
    },
    BreakerClosed {
        shard: u8,
        node: NodeId,
    },
    /// A query proxy begins to keep writes of a shard back, and ends it with so many kept.
    BufferingBegan {
        shard: u8,
        node: NodeId,
    },
    BufferingEnded {
        shard: u8,
        node: NodeId,
        kept: u32,
    },
    /// A range of keys is about to move from one shard to another.
    MoveBegins {
        source: u8,
        target: u8,
    },
    /// Everything is copied; the source takes no more writes in the range for a moment.
    MoveFreezes {
        source: u8,
        target: u8,
    },
    /// It took too long: the source takes writes again, and it is tried again later.
    MoveThaws {
        source: u8,
        target: u8,
    },
    /// The range belongs to the target now, after so long a write pause.
    RangeMoved {
        source: u8,
        target: u8,
        range: KeyRange,
        pause: SimDuration,
    },
    /// It can't be: no shard stands by, the place is not inside the range, or they are no neighbours.
    MoveRefused {
        source: u8,
    },
    /// It was given up; everything is as before.
    MoveAborted {
        source: u8,
        target: u8,
    },
    /// A primary begins to change the schema of a table with so many rows.
    SchemaChangeBegins {
        shard: u8,
        node: NodeId,
        online: bool,
        rows: u32,
    },
    /// It is changed; writes had to wait for so long.
    SchemaChanged {
        shard: u8,
        node: NodeId,
        locked: SimDuration,
    },
    /// The last of an online change took too long: writes go on, and it is tried again later.
    CutOverPostponed {
        shard: u8,
        node: NodeId,
    },
    /// It was given up; everything is as before.
    SchemaChangeGivenUp {
        shard: u8,
        node: NodeId,
    },
    /// A planned switchover begins: this primary is to stop.
    SwitchoverBegins {
        node: NodeId,
    },
    /// It cannot begin: a server is missing, or something else is being done to the shard.
    SwitchoverRefused {
        shard: u8,
    },
    /// The primary did not stop, or no replica caught up, in time.
    SwitchoverGivenUp {
        shard: u8,
    },
    /// Too few servers have answered to promote one without losing a confirmed write.
    FailoverUnsafe {
        shard: u8,
    },
    /// A primary has waited long for its replicas, and has no time-out.
    Stalled {
        node: NodeId,
    },
    /// A primary begins a schema change that copies no row.
    AltersInstantly {
        node: NodeId,
    },
    /// A schema change waits for a long transaction, and all queries wait behind it.
    AwaitsLock {
        node: NodeId,
    },
    /// It has waited too long: queries go on, and it begins again later.
    StopsWaiting {
        node: NodeId,
    },
    /// A server has `errant` transactions that its source lacks, and waits for a person.
    Diverged {
        node: NodeId,
        errant: u64,
    },
    /// There is no such shard.
    NoSuchShard {
        shard: u8,
    },
    /// A server stops serving and restores its shard from a backup.
    RestoreBegins {
        shard: u8,
        node: NodeId,
    },
    /// It has what was to be restored: up to what was committed at a time on wall clocks (in nanoseconds), so
    /// many transactions after the snapshot.
    PointReached {
        shard: u8,
        node: NodeId,
        reached: u64,
        transactions: u64,
    },
    /// The shard serves what was restored; when that was asked for.
    ShardRestored {
        shard: u8,
        node: NodeId,
        asked: SimTime,
    },
    /// There is no backup that is old enough.
    NothingToRestore {
        shard: u8,
    },
    /// A statement has waited for locks for so long.
    LockWaited {
        waited: SimDuration,
    },
    /// A primary with transactions has put a caller's write into its binlog.
    Logged {
        shard: u8,
        key: KeyId,
        write: u64,
        version: u64,
        number: Option<Number>,
    },
    /// A primary has prepared a transaction, has heard no decision in time, and keeps its locks.
    InDoubt {
        node: NodeId,
    },
    /// It has learnt the decision, so long after the prepare.
    Resolved {
        node: NodeId,
        commits: bool,
        after: SimDuration,
    },
    /// A query proxy has logged its decision to commit a transaction.
    Decided {
        node: NodeId,
        transaction: TransactionId,
    },
    /// A query proxy has committed a transaction on one shard, and could not on another.
    CommittedInPart {
        node: NodeId,
    },
    /// A server of a Raft shard stands for election in a term.
    Stands {
        node: NodeId,
        term: u32,
    },
    /// A server of a Raft shard has started without its disk, and does not vote.
    Abstains {
        node: NodeId,
    },
    /// It has caught up, or has waited too long for a leader.
    VotesAgain {
        node: NodeId,
        has_caught_up: bool,
    },
    /// The leader of a Raft shard has committed that a server votes from now on, or no longer does.
    VotersChanged {
        node: NodeId,
        is_voter: bool,
        voters: u8,
    },
}

/// What an operator can ask of a SQL cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Admin {
    /// Moves the part of a shard from a place on (by name, or by hash) to a shard that stands by.
    Split { shard: u16, name_point: u32, hash_point: u32 },
    /// Moves all that a shard has to a neighbour.
    Merge { shard: u16, into: u16 },
    /// Gives up the move that is under way.
    GiveUpMove,
    /// Changes the schema of a shard's table.
    ChangeSchema { shard: u16 },
    /// Gives that up.
    GiveUpSchemaChange { shard: u16 },
    /// Restores a shard as it was so long ago; without a time, as its newest backup has it.
    Restore { shard: u16, back: Option<SimDuration> },
    /// Gives that up, if it has not begun.
    GiveUpRestore { shard: u16 },
    /// Moves the role of the primary to a replica, without losing a write.
    SwitchOver { shard: u16 },
    /// Of servers: a diverged one drops its errant transactions and takes a copy.
    Rebuild { shard: u16 },
    /// Of servers: a long transaction opens at the primary, or ends.
    LongTransaction { shard: u16, is_open: bool },
    /// Of the servers of a Raft shard: the leader hands its role to this one.
    HandOver { shard: u16, to: NodeId },
}

impl Admin {
    /// The shard that it is about.
    pub fn shard(self) -> u16 {
        match self {
            Admin::Split { shard, .. }
            | Admin::Merge { shard, .. }
            | Admin::ChangeSchema { shard, .. }
            | Admin::GiveUpSchemaChange { shard }
            | Admin::Restore { shard, .. }
            | Admin::SwitchOver { shard }
            | Admin::Rebuild { shard }
            | Admin::HandOver { shard, .. }
            | Admin::LongTransaction { shard, .. }
            | Admin::GiveUpRestore { shard } => shard,
            Admin::GiveUpMove => 0,
        }
    }
}

impl SqlEvent {
    /// A word for the trace hash.
    pub fn word(&self) -> u64 {
        let word = |kind: u64, shard: u8, node: NodeId, more: u64| {
            kind << 56 ^ u64::from(shard) << 48 ^ u64::from(node.0) << 32 ^ more
        };
        const NOBODY: NodeId = NodeId(0);
        match *self {
            SqlEvent::MissedHealthCheck { node, missed, .. } => word(1, 0, node, missed.into()),
            SqlEvent::HealthCheckAnswered { node } => word(2, 0, node, 0),
            SqlEvent::Promoting { shard, node, epoch } => word(3, shard, node, epoch.into()),
            SqlEvent::NobodyToPromote { shard } => word(4, shard, NOBODY, 0),
            SqlEvent::Promoted { shard, node, epoch, base } => {
                word(5, shard, node, u64::from(epoch) ^ base << 8)
            }
            SqlEvent::SteppedDown { shard, node } => word(6, shard, node, 0),
            SqlEvent::SnapshotBegins { shard, node, errant } => word(7, shard, node, errant),
            SqlEvent::SnapshotEnds { shard, node } => word(8, shard, node, 0),
            SqlEvent::Errant { shard, node, version, key } => {
                word(36, shard, node, version ^ u64::from(key) << 8)
            }
            SqlEvent::Leads { node, term } => word(9, 0, node, term.into()),
            SqlEvent::LeadsNoMore { node } => word(10, 0, node, 0),
            SqlEvent::LeaseRanOut { shard, node } => word(11, shard, node, 0),
            SqlEvent::SwitchedOff { shard, node } => word(12, shard, node, 0),
            SqlEvent::FailoverBlocked { shard } => word(13, shard, NOBODY, 0),
            SqlEvent::Degraded { shard, node } => word(14, shard, node, 0),
            SqlEvent::Restored { shard, node } => word(15, shard, node, 0),
            SqlEvent::Recovered { shard, node, transactions } => word(16, shard, node, transactions),
            SqlEvent::BreakerOpened { shard, node } => word(17, shard, node, 0),
            SqlEvent::BreakerClosed { shard, node } => word(18, shard, node, 0),
            SqlEvent::BufferingBegan { shard, node } => word(19, shard, node, 0),
            SqlEvent::BufferingEnded { shard, node, kept } => word(20, shard, node, kept.into()),
            SqlEvent::MoveBegins { source, target } => word(21, source, NodeId(target.into()), 0),
            SqlEvent::MoveFreezes { source, target } => word(22, source, NodeId(target.into()), 0),
            SqlEvent::MoveThaws { source, target } => word(23, source, NodeId(target.into()), 0),
            SqlEvent::RangeMoved { source, target, range, pause } => {
                word(24, source, NodeId(target.into()), pause.0 ^ u64::from(range.from) << 8)
            }
            SqlEvent::MoveRefused { source } => word(26, source, NOBODY, 0),
            SqlEvent::MoveAborted { source, target } => word(25, source, NodeId(target.into()), 0),
            SqlEvent::SchemaChangeBegins { shard, node, online, rows } => {
                word(27, shard, node, u64::from(rows) << 1 | u64::from(online))
            }
            SqlEvent::SchemaChanged { shard, node, locked } => word(28, shard, node, locked.0),
            SqlEvent::CutOverPostponed { shard, node } => word(29, shard, node, 0),
            SqlEvent::SchemaChangeGivenUp { shard, node } => word(30, shard, node, 0),
            SqlEvent::NoSuchShard { shard } => word(31, shard, NOBODY, 0),
            SqlEvent::RestoreBegins { shard, node } => word(32, shard, node, 0),
            SqlEvent::PointReached { shard, node, reached, transactions } => {
                word(33, shard, node, reached ^ transactions)
            }
            SqlEvent::ShardRestored { shard, node, asked } => word(34, shard, node, asked.0),
            SqlEvent::NothingToRestore { shard } => word(35, shard, NOBODY, 0),
            SqlEvent::SwitchoverBegins { node } => word(37, 0, node, 0),
            SqlEvent::SwitchoverRefused { shard } => word(38, shard, NOBODY, 0),
            SqlEvent::SwitchoverGivenUp { shard } => word(39, shard, NOBODY, 0),
            SqlEvent::FailoverUnsafe { shard } => word(40, shard, NOBODY, 0),
            SqlEvent::Stalled { node } => word(41, 0, node, 0),
            SqlEvent::AltersInstantly { node } => word(42, 0, node, 0),
            SqlEvent::AwaitsLock { node } => word(43, 0, node, 0),
            SqlEvent::Diverged { node, errant } => word(44, 0, node, errant),
            SqlEvent::StopsWaiting { node } => word(45, 0, node, 0),
            SqlEvent::LockWaited { waited } => word(46, 0, NOBODY, waited.0),
            SqlEvent::Logged { shard, write, version, .. } => word(47, shard, NOBODY, write ^ version),
            SqlEvent::InDoubt { node } => word(48, 0, node, 0),
            SqlEvent::Resolved { node, commits, after } => word(49, commits.into(), node, after.0),
            SqlEvent::CommittedInPart { node } => word(50, 0, node, 0),
            SqlEvent::Decided { node, transaction } => word(60, 0, node, transaction.0),
            SqlEvent::Abstains { node } => word(53, 0, node, 0),
            SqlEvent::VotesAgain { node, has_caught_up } => word(54, 0, node, has_caught_up.into()),
            SqlEvent::Stands { node, term } => word(51, 0, node, term.into()),
            SqlEvent::VotersChanged { node, is_voter, voters } => word(52, voters, node, is_voter.into()),
        }
    }
}

/// What the parts set timers for.
#[derive(Clone, Copy, Debug)]
pub enum SqlTimer {
    /// The oldest pending query may have run out of time.
    TimeOut,
    /// The oldest attempt of a query proxy, the oldest row lock's waiter or the
    /// oldest waiter for a connection may have.
    AttemptTimeOut,
    /// A part of a query is tried again.
    Retry {
        part: Part,
    },
    /// What a query proxy buffers may have waited for too long.
    Buffer,
    /// A proxy asks for a newer map.
    MapRefresh,
    /// The dump thread of a primary sends the binlog up to a transaction.
    Dump {
        upto: u64,
    },
    /// A shard proxy asks replicas how far they are.
    LagProbe,
    /// The configuration service begins a round of health checks.
    HealthRound,
    /// And looks who answered.
    HealthCheck {
        round: u32,
    },
    /// A server of a Raft group sends heartbeats, or stands for election.
    Raft,
    /// A failover may go on.
    Failover,
    /// The next step of what an operator asked for.
    Operation,
    /// A target copies the next rows, or asks again.
    Import,
    /// The backup store fetches what is new.
    Backup,
    /// The next step of the schema change of a number.
    SchemaChange {
        number: u64,
    },
    /// The oldest login may be overdue.
    Logins,
    /// A primary removes rows that are not its shard's any more.
    Cleanup,
    /// A replica looks whether its source is still there.
    SourceCheck,
    /// A primary tells its replicas that it is there.
    SourceAlive,
    /// An fsync of the redo log, or of the binlog, at an interval.
    SyncRedo,
    SyncBinlog,
    Checkpoint,
    /// A primary asks for its lease.
    Lease,
    /// The oldest transaction may have waited for replicas for too long.
    Acknowledgement,
    /// The oldest read that waits for a transaction may have.
    WaitTimeOut,
    /// Idle transactions are rolled back, and deleted rows are purged.
    Sweep,
    /// A statement looks for a deadlock, or may have waited for its lock for too long.
    LockWait {
        transaction: TransactionId,
    },
    /// A prepared transaction may still have no decision.
    InDoubt {
        transaction: TransactionId,
    },
    /// A query proxy tells the shards of the decision that it has logged.
    Announce {
        transaction: TransactionId,
    },
}

/// A part of a query at a query proxy: for one shard, in one attempt.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Part {
    pub query: Ticket,
    pub shard: u16,
    pub attempt: u8,
    /// How often it was sent on because the map was old.
    pub redirects: u8,
    /// In which round of its query it was sent.
    pub round: u8,
    /// A replica has refused it, so it goes to the primary.
    pub fell_back: bool,
}

impl Part {
    /// The first attempt.
    pub fn first(query: Ticket, shard: u16, redirects: u8, round: u8) -> Part {
        Part { query, shard, attempt: 0, redirects, round, fell_back: false }
    }
}

/// What completions of disk operations and work carry.
#[derive(Clone, Copy, Debug)]
pub enum SqlToken {
    /// The redo log up to this transaction is on disk.
    RedoSynced { sequence: u64 },
    /// The binlog (a replica's relay log) up to this transaction is on disk.
    BinlogSynced { sequence: u64 },
    /// A worker has executed this transaction of the relay log.
    Applied { sequence: u64 },
    /// A page that an operation waits for is in memory.
    PageRead { operation: Ticket },
    /// Some of what the crash left is recovered.
    Recovered,
    /// Rows or transactions of a range that moves here can be written.
    Imported { id: u64 },
    /// Rows of a range that moves have been read, for a comparison.
    Compared { id: u64 },
    /// Rows are written anew, or transactions replayed on them, for the schema change of a number.
    Altered { number: u64 },
    /// What was restored for a number is on disk.
    RestoreStored { number: u64 },
    /// Transactions of a backup are executed, for the restore of a number.
    Replayed { number: u64 },
    /// The new epoch is on disk.
    EpochStored { epoch: u32 },
    /// The snapshot is on disk.
    SnapshotStored,
    /// What a server of a Raft group has written is on disk.
    Raft(Synced),
    /// A query proxy's decision to commit is on disk.
    DecisionLogged { transaction: TransactionId },
    /// The decisions that a query proxy found at its start are on disk.
    DecisionsRecovered,
}

/// A process that can contain the parts of a SQL cluster.
pub trait SqlHost:
    Process<
        Message: From<SqlMessage>
                     + From<Response>
                     + From<Request>
                     + From<Selected>
                     + From<Stepped>
                     + From<Rc<Topology>>,
        Timer: From<SqlTimer>,
        Token: From<SqlToken>,
        Output: From<SqlEvent>,
        Disk: DiskImage<Record: From<SqlRecord>>,
    >
{
}
impl<P> SqlHost for P where
    P: Process<
            Message: From<SqlMessage>
                         + From<Response>
                         + From<Request>
                         + From<Selected>
                         + From<Stepped>
                         + From<Rc<Topology>>,
            Timer: From<SqlTimer>,
            Token: From<SqlToken>,
            Output: From<SqlEvent>,
            Disk: DiskImage<Record: From<SqlRecord>>,
        >
{
}
