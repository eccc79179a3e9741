//! A test harness for a Raft group, with a controllable network and disks. It checks the paper's five safety
//! properties after every step of a server.

use faultline_engine::{Purpose, SimDuration, SimTime, Stream};
use faultline_raft::{Durable, Entry, Host, Members, Message, Raft, Record, Settings, StateMachine, Synced};
use faultline_test_worlds::raft_safety::Safety;
use std::collections::BTreeMap;

#[derive(Clone, Debug)]
pub struct Command {
    pub term: u32,
    pub value: u64,
    pub voters: Option<Members>,
}

impl Entry for Command {
    fn term(&self) -> u32 {
        self.term
    }

    fn size(&self) -> u32 {
        8
    }

    fn voters(&self) -> Option<Members> {
        self.voters
    }
}

/// A test state machine whose value is a hash of all applied commands, in order.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Digest(u64);

impl StateMachine for Digest {
    type Entry = Command;
    const IS_SMALL: bool = false;

    fn apply(&mut self, index: u64, command: &Command) {
        self.0 = faultline_engine::random::mix(self.0 ^ index) ^ command.value;
    }
}

pub fn ms(ms: f64) -> SimDuration {
    SimDuration::from_ms_f64(ms)
}

pub fn settings(servers: usize) -> Settings {
    Settings::new(servers, ms(150.0), ms(30.0))
}

enum Event {
    Arrives {
        from: usize,
        message: Message<Digest>,
    },
    /// An fsync has completed; it covers the `records` records written before it started.
    Synced {
        token: Synced,
        records: usize,
        life: u32,
    },
    Tick {
        life: u32,
    },
}

#[derive(Default)]
struct Disk {
    durable: Durable<Digest>,
    written: Vec<Record<Digest>>,
    synced: usize,
    /// The server's incarnation, incremented by each crash.
    life: u32,
}

pub struct Surroundings {
    pub now: SimTime,
    pub dice: Stream,
    /// The minimum and maximum message latency, in milliseconds.
    pub latency_ms: (f64, f64),
    /// The mean of the exponentially distributed fsync time, in milliseconds.
    pub sync_ms: f64,
    pub loss: f64,
    pub duplication: f64,
    /// The cut links, as (sender, receiver) pairs whose messages are dropped.
    pub cuts: Vec<(usize, usize)>,
    pub snapshots_sent: usize,
    disks: Vec<Disk>,
    events: BTreeMap<(SimTime, u64), (usize, Event)>,
    serial: u64,
    acting: usize,
}

impl Surroundings {
    fn schedule(&mut self, after: SimDuration, at: usize, event: Event) {
        self.serial += 1;
        self.events.insert((self.now + after, self.serial), (at, event));
    }

    fn between(&mut self, (low, high): (f64, f64)) -> SimDuration {
        ms(low + (high - low) * self.dice.unit())
    }
}

impl Host<Digest> for Surroundings {
    fn now(&self) -> SimTime {
        self.now
    }

    fn draw(&mut self) -> f64 {
        self.dice.unit()
    }

    fn send(&mut self, to: usize, message: Message<Digest>) {
        self.snapshots_sent +=
            usize::from(matches!(&message, Message::AppendEntries(append) if append.snapshot.is_some()));
        if self.cuts.contains(&(self.acting, to)) || self.dice.chance(self.loss) {
            return;
        }
        for _ in 0..=u8::from(self.dice.chance(self.duplication)) {
            let trip = self.between(self.latency_ms);
            self.schedule(trip, to, Event::Arrives { from: self.acting, message: message.clone() });
        }
    }

    fn write(&mut self, record: Record<Digest>) {
        self.disks[self.acting].written.push(record);
    }

    fn sync(&mut self, token: Synced) {
        let (takes, disk) = (ms(self.sync_ms * self.dice.exponential()), &self.disks[self.acting]);
        self.schedule(
            takes,
            self.acting,
            Event::Synced { token, records: disk.written.len(), life: disk.life },
        );
    }

    fn elected(&mut self, raft: &Raft<Digest>) -> Command {
        Command { term: raft.term(), value: 0, voters: None }
    }
}

pub struct Group {
    settings: Settings,
    /// Each server's Raft state; `None` while the server is down.
    servers: Vec<Option<Raft<Digest>>>,
    pub around: Surroundings,
    pub safety: Safety<Digest>,
    /// The first safety violation. Dropping a group that has one fails the test.
    pub violation: Option<String>,
    /// Whether the servers' timers fire automatically.
    pub ticks: bool,
}

impl Group {
    /// Creates a group in which server 0 leads term 1.
    pub fn new(settings: Settings, seed: u64) -> Group {
        let around = Surroundings {
            now: SimTime::ZERO,
            dice: Stream::new(seed, Purpose::Protocol, 0),
            latency_ms: (1.0, 1.0),
            sync_ms: 0.0,
            loss: 0.0,
            duplication: 0.0,
            cuts: Vec::new(),
            snapshots_sent: 0,
            disks: (0..settings.servers).map(|_| Disk::default()).collect(),
            events: BTreeMap::new(),
            serial: 0,
            acting: 0,
        };
        let servers = (0..settings.servers).map(|id| Some(Raft::new(settings, id))).collect();
        let safety = Safety::new(|command: &Command| command.value);
        let mut group = Group { settings, servers, around, safety, violation: None, ticks: true };
        for id in 0..settings.servers {
            let record = group.act(id, |raft, around| raft.bootstrap(around)).expect("it runs");
            group.around.disks[id].durable.apply(record);
            group.arm(id);
        }
        group
    }

    pub fn server(&self, id: usize) -> &Raft<Digest> {
        self.servers[id].as_ref().expect("it runs")
    }

    pub fn running(&self) -> impl Iterator<Item = &Raft<Digest>> {
        self.servers.iter().flatten()
    }

    /// Returns the running leader with the highest term.
    pub fn leader(&self) -> Option<usize> {
        self.running().filter(|raft| raft.is_leader()).max_by_key(|raft| raft.term()).map(Raft::id)
    }

    /// Calls `act` on a server and then checks safety. Returns `None` if the server is down.
    pub fn act<T>(
        &mut self,
        id: usize,
        act: impl FnOnce(&mut Raft<Digest>, &mut Surroundings) -> T,
    ) -> Option<T> {
        let raft = self.servers[id].as_mut()?;
        self.around.acting = id;
        let result = act(raft, &mut self.around);
        self.violation = self.violation.take().or(self.safety.look_at(raft).err());
        Some(result)
    }

    pub fn propose(&mut self, id: usize, value: u64, voters: Option<Members>) {
        self.act(id, |raft, around| {
            raft.is_leader().then(|| raft.propose(Command { term: raft.term(), value, voters }, around))
        });
    }

    pub fn time_out(&mut self, id: usize) {
        self.act(id, |raft, around| raft.expire_election_timer(around));
    }

    pub fn crash(&mut self, id: usize) {
        let disk = &mut self.around.disks[id];
        disk.written.truncate(disk.synced);
        disk.life += 1;
        self.servers[id] = None;
    }

    pub fn lose_disk(&mut self, id: usize) {
        self.crash(id);
        self.around.disks[id].durable = Durable::default();
    }

    pub fn restart(&mut self, id: usize) {
        if self.servers[id].is_none() {
            self.servers[id].insert(Raft::new(self.settings, id)).recover(&self.around.disks[id].durable, 0);
            self.act(id, |raft, around| raft.start(false, around));
            self.arm(id);
        }
    }

    /// Partitions the network, so that only servers listed on the same side reach each other.
    pub fn partition(&mut self, sides: &[&[usize]]) {
        let all = 0..self.servers.len();
        let pairs = all.clone().flat_map(|from| all.clone().map(move |to| (from, to)));
        self.around.cuts = pairs
            .filter(|(from, to)| !sides.iter().any(|side| side.contains(from) && side.contains(to)))
            .collect();
    }

    fn arm(&mut self, id: usize) {
        let (wait, life) = (self.server(id).next_tick(self.around.now), self.around.disks[id].life);
        self.around.schedule(wait, id, Event::Tick { life });
    }

    pub fn run_for(&mut self, time_ms: f64) {
        self.run_until(time_ms, |_| false);
    }

    /// Runs the group until `is_done` holds, for at most `time_ms`. Returns whether it came to hold.
    pub fn run_until(&mut self, time_ms: f64, is_done: impl Fn(&Group) -> bool) -> bool {
        let end = self.around.now + ms(time_ms);
        while !is_done(self) {
            let Some(first) = self.around.events.first_entry().filter(|first| first.key().0 <= end) else {
                self.around.now = end;
                return false;
            };
            let ((now, _), (id, event)) = first.remove_entry();
            self.around.now = now;
            self.handle(id, event);
        }
        true
    }

    fn handle(&mut self, id: usize, event: Event) {
        let disk = &mut self.around.disks[id];
        match event {
            Event::Arrives { from, message } => {
                self.act(id, |raft, around| raft.on_message(from, message, around));
            }
            Event::Synced { token, records, life } if life == disk.life => {
                disk.written
                    .iter()
                    .take(records)
                    .skip(disk.synced)
                    .for_each(|record| disk.durable.apply(record.clone()));
                disk.synced = disk.synced.max(records);
                self.act(id, |raft, around| raft.on_synced(token, around));
            }
            Event::Tick { life } if life == disk.life => {
                if self.ticks {
                    self.act(id, |raft, around| raft.on_tick(around));
                }
                self.arm(id);
            }
            Event::Synced { .. } | Event::Tick { .. } => {}
        }
    }

    /// Returns a server's commit index, and its state machine after applying all committed entries.
    pub fn state(&self, id: usize) -> (u64, Digest) {
        let mut log = self.server(id).entries().clone();
        log.compact(self.server(id).commit_index());
        (log.snapshot_index(), log.snapshot().state.clone())
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        assert!(std::thread::panicking() || self.violation.is_none(), "{:?}", self.violation);
    }
}
