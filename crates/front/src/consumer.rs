//! A worker: it takes events out of an event log, and writes them to stores.
//!
//! Models: a consumer such as a Spring Boot application with a listener of Spring for Apache Kafka, one thread for each
//! partition that it has. It belongs to the group of all workers of its part, which share the partitions. Events of a
//! partition are done one after the other, in their order. Each is written to every store that is wired for it; one that
//! does not take it is asked again, after a longer and longer while, and what comes behind waits. So a slow or broken store
//! costs nobody an answer: events wait in the log.
//!
//! ```text
//! log      │ 40 41 42 43 44 45 46 47 48 │
//! done              ▲                      what it has told the log
//! worker                    ▲              where it is: 42 to 44 are done again if it crashes now
//! ```
//!
//! - *At most once*: it tells the log first, and then does the events. Those that it has not done are lost in a crash.
//! - *At least once*: it tells the log now and then. After a crash the next worker does some events again, and for a moment
//!   rows are what they were before.
//! - *Effectively once*: it tells the log after each event. Only the last one can be done again, which changes nothing. Each
//!   event takes longer.
//!
//! Each event takes its core time just before it is written, so a large fetch keeps no answer and no heartbeat waiting.
//!
//! Left out: transactions over log and store, a queue for events that no store takes.

use super::message::{FrontEvent, FrontHost, FrontTimer, FrontToken};
use super::settings::{Callee, ConsumerSettings, Telling};
use faultline_engine::table::Table;
use faultline_engine::{Context, Heaviest, NodeId, PendingTable, SimDuration, SimTime, Ticket};
use faultline_event_log::batch::Batch;
use faultline_event_log::group::Assignment;
use faultline_event_log::member::{Belonging, Member};
use faultline_event_log::message::{Fetched, LogEvent, LogMessage, LogRefusal, WHERE_THE_GROUP_IS};
use faultline_event_log::settings::Acks;
use faultline_workload::operation::{Request, Response};
use faultline_workload::route::{Route, Topology};
use std::collections::VecDeque;
use std::rc::Rc;

/// A question to a broker without an answer is given up after this: longer than a fetch waits there.
const ASK_TIMEOUT: SimDuration = SimDuration::from_ms(2_000);
/// What a broker refused is asked again after this.
const AGAIN: SimDuration = SimDuration::from_ms(100);
/// Two questions for each partition are open at most.
const ASKED_MAX: usize = 1_024;
/// Failures of its stores in a row, after which that is told.
const TROUBLE_AFTER: u32 = 3;
/// Core time for any answer.
const ANSWER_SERVICE: SimDuration = SimDuration(3_000);

/// What a partition waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Stage {
    /// Nothing: it can be fetched.
    Idle,
    Fetching,
    /// That the log knows how far it is, before it goes on.
    Telling,
    /// That the first of its events has had its core time, and that its stores take it.
    Writing,
}

/// One partition at its worker.
#[derive(Clone)]
struct Part {
    partition: u16,
    generation: u64,
    stage: Stage,
    /// Who leads it, as far as is known: a place among the brokers.
    leader: usize,
    /// What is before this offset is done; none until the log has said where the group is.
    next: Option<u64>,
    /// What was last known to be written in the log.
    end: u64,
    /// Fetched and not done, from `next` on.
    events: VecDeque<Request>,
    fetched_at: SimTime,
    /// What the log knows to be done, and whether it is being told.
    told: u64,
    is_telling: bool,
    is_leaving: bool,
    /// Of the first event: the store that it goes to now, failures there, and the call that it waits for.
    store: usize,
    attempt: u8,
    call: Option<(Ticket, u16)>,
    /// The first event is on a core, or waits for one.
    is_processing: bool,
}

/// A question to a broker.
#[derive(Clone, Copy)]
struct Asked {
    partition: u16,
    generation: u64,
    /// That all before this offset is done; none: for events.
    done: Option<u64>,
}

/// One worker.
#[derive(Clone)]
pub struct Consumer {
    settings: Rc<ConsumerSettings>,
    member: Member,
    parts: Table<Part>,
    asked: PendingTable<Asked>,
    /// By store.
    routes: Vec<Route>,
    /// By partition and generation.
    calls: PendingTable<(u16, u64)>,
    /// By operation: the partition that waits for it.
    under_way: Table<u16>,
    /// Events done so far, and failures of stores since one took something.
    done: u64,
    failures: u32,
    pub keys_begun: Heaviest,
}

impl Consumer {
    /// A worker, which draws by its name.
    pub fn new(settings: Rc<ConsumerSettings>, seed: u64, name: &str, region: u8) -> Consumer {
        let route = |(place, store): (usize, &Callee)| {
            Route::new(Rc::clone(&store.way), seed, (&format!("{name} {place}"), region))
        };
        Consumer {
            member: Member::default(),
            parts: Table::default(),
            asked: PendingTable::new(ASK_TIMEOUT, ASKED_MAX),
            routes: settings.stores.iter().enumerate().map(route).collect(),
            calls: PendingTable::new(settings.timeout, ASKED_MAX),
            under_way: Table::default(),
            done: 0,
            keys_begun: Heaviest::default(),
            failures: 0,
            settings,
        }
    }

    /// Its partitions: what is before the first offset is done, and what was last known to be in the log.
    pub fn partitions(&self) -> impl Iterator<Item = (u16, u64, u64)> {
        self.parts.iter().filter_map(|(_, part)| Some((part.partition, part.next?, part.end)))
    }

    /// Partitions whose thread has an event to do.
    pub fn busy_partitions(&self) -> impl Iterator<Item = u16> {
        self.parts.iter().filter(|(_, part)| !part.events.is_empty()).map(|(_, part)| part.partition)
    }

    /// Events in its partitions that it has not done, as far as it knows.
    pub fn behind(&self) -> u64 {
        self.partitions().map(|(_, next, end)| end.saturating_sub(next)).sum()
    }

    /// Events that it has done since it started.
    pub fn done(&self) -> u64 {
        self.done
    }

    /// Whether its stores take nothing.
    pub fn is_in_trouble(&self) -> bool {
        self.failures >= TROUBLE_AFTER
    }

    /// Core time of any answer.
    pub fn answer_time() -> SimDuration {
        ANSWER_SERVICE
    }

    // What happens to it.

    pub fn on_start<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        self.asked.restarted(ctx.incarnation());
        self.calls.restarted(ctx.incarnation());
        ctx.set_timer(SimDuration::ZERO, FrontTimer::Alive);
        if let Telling::Every(interval) = self.settings.telling {
            ctx.set_timer(interval, FrontTimer::Tell);
        }
    }

    pub fn on_timer<P: FrontHost>(&mut self, timer: FrontTimer, ctx: &mut Context<P>) {
        match timer {
            FrontTimer::Alive => {
                self.say_alive(ctx);
                ctx.set_timer(self.settings.log.member_heartbeat, FrontTimer::Alive);
            }
            FrontTimer::Tell => {
                for partition in self.numbers(|part| part.next.is_some_and(|next| next > part.told)) {
                    self.tell(partition, ctx);
                }
                if let Telling::Every(interval) = self.settings.telling {
                    ctx.set_timer(interval, FrontTimer::Tell);
                }
            }
            // An answer that has arrived in time may still wait for a core. Time-outs queue up behind it.
            FrontTimer::Asked => {
                ctx.submit_work(SimDuration::ZERO, FrontToken::QuestionsExpire(ctx.monotonic()))
            }
            FrontTimer::Retry => self.try_again(ctx),
            FrontTimer::Calls => ctx.submit_work(SimDuration::ZERO, FrontToken::CallsExpire(ctx.monotonic())),
            FrontTimer::Again { id, attempt } => {
                let partition = self.under_way.get(id.0).copied();
                let is_due =
                    |part: &&Part| part.attempt == attempt && part.call.is_none() && !part.is_processing;
                let part = partition.and_then(|partition| self.parts.get(partition.into())).filter(is_due);
                if let Some(partition) = part.map(|part| part.partition) {
                    self.write(partition, ctx);
                }
            }
            _ => {}
        }
    }

    pub fn on_token<P: FrontHost>(&mut self, token: FrontToken, ctx: &mut Context<P>) {
        match token {
            FrontToken::Processed { partition, generation } => {
                let own = self.parts.get_mut(partition.into()).filter(|part| part.generation == generation);
                if own.is_some_and(|part| std::mem::take(&mut part.is_processing)) {
                    self.write(partition, ctx);
                }
            }
            FrontToken::QuestionsExpire(at) => self.questions_time_out(at, ctx),
            FrontToken::CallsExpire(at) => self.calls_time_out(at, ctx),
        }
    }

    pub fn on_log_message<P: FrontHost>(&mut self, message: LogMessage, ctx: &mut Context<P>) {
        match message {
            LogMessage::Assigned { epoch, target } => self.on_assigned(epoch, &target, ctx),
            LogMessage::NotCoordinator { hint } if self.member.is_sent_on(&self.settings.log, hint) => {
                self.say_alive(ctx);
            }
            LogMessage::Fetched { ticket, outcome } => {
                let Some(asked) = self.asked.remove(ticket) else { return };
                match outcome {
                    Ok(fetched) => self.on_fetched(&asked, &fetched, ctx),
                    Err(refusal) => self.on_refused(&asked, refusal, ctx),
                }
            }
            LogMessage::Produced { ticket, outcome } => {
                let Some(asked) = self.asked.remove(ticket) else { return };
                match outcome {
                    Ok(_) => self.on_told(&asked, ctx),
                    Err(refusal) => self.on_refused(&asked, refusal, ctx),
                }
            }
            _ => {}
        }
    }

    // The group.

    fn say_alive<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let working = self.parts.iter().filter(|(_, part)| part.stage == Stage::Writing);
        match self.member.belonging(&self.settings.log, working.map(|(_, part)| part.fetched_at).min(), ctx) {
            Belonging::Belongs => {}
            Belonging::Evicted => return,
            Belonging::Returns => self.parts.clear(),
        }
        let owned = self
            .parts
            .iter()
            .map(|(_, part)| Assignment { partition: part.partition, generation: part.generation });
        self.member.say_alive(&self.settings.log, owned.collect(), false, ctx);
    }

    fn on_assigned<P: FrontHost>(&mut self, epoch: u64, target: &[Assignment], ctx: &mut Context<P>) {
        self.member.is_answered();
        if !self.member.learns(epoch) {
            return;
        }
        let wanted = |part: &Part| target.iter().find(|assigned| assigned.partition == part.partition);
        // It had been taken for dead: what it has is somebody else's past.
        let is_past = |part: &Part| wanted(part).is_some_and(|wanted| wanted.generation != part.generation);
        for partition in self.numbers(is_past) {
            self.parts.remove(partition.into());
        }
        for part in self.parts.values_mut() {
            part.is_leaving = wanted(part).is_none();
        }
        for assigned in target {
            let brokers = self.settings.log.brokers.len();
            self.parts.entry(assigned.partition.into(), || Part::new(*assigned, brokers));
        }
        for partition in self.numbers(|_| true) {
            self.let_go(partition, ctx);
            self.fetch(partition, ctx);
        }
    }

    fn numbers(&self, is_wanted: impl Fn(&Part) -> bool) -> Vec<u16> {
        self.parts.iter().filter(|(_, part)| is_wanted(part)).map(|(_, part)| part.partition).collect()
    }

    fn part(&mut self, asked: &Asked) -> Option<&mut Part> {
        self.parts.get_mut(asked.partition.into()).filter(|part| part.generation == asked.generation)
    }

    /// Gives a partition up that is to go, as soon as the log knows how far it is.
    fn let_go<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let is_first = self.settings.telling == Telling::First;
        let Some(part) = self.parts.get_mut(partition.into()).filter(|part| part.is_leaving) else { return };
        // What the log takes for done has to be done.
        if part.call.is_some() || part.is_processing || part.is_telling || is_first && !part.events.is_empty()
        {
            return;
        }
        if part.next.is_none_or(|next| next <= part.told) {
            self.forget_event(partition);
            self.parts.remove(partition.into());
        } else {
            self.tell(partition, ctx);
        }
    }

    /// Nobody waits for the first event of a partition any more.
    fn forget_event(&mut self, partition: u16) {
        let first = self.parts.get(partition.into()).and_then(|part| part.events.front());
        first.map(|event| event.id.0).map(|id| self.under_way.remove(id));
    }

    // The log.

    fn ask<P: FrontHost>(
        &mut self,
        asked: Asked,
        message: impl FnOnce(Ticket) -> LogMessage,
        ctx: &mut Context<P>,
    ) -> bool {
        let Some(part) = self.parts.get(asked.partition.into()).filter(|_| !self.member.is_evicted()) else {
            return false;
        };
        let Ok(ticket) = self.asked.insert(ctx.monotonic(), asked) else { return false };
        ctx.send(self.settings.log.brokers[part.leader], message(ticket));
        if let Some(at) = self.asked.arm() {
            ctx.set_timer_at(at, FrontTimer::Asked);
        }
        true
    }

    /// Asks for what comes next, if nothing else is to be done.
    fn fetch<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let is_free = |part: &&Part| part.stage == Stage::Idle && !part.is_leaving;
        let Some(part) = self.parts.get(partition.into()).filter(is_free) else { return };
        let asked = Asked { partition, generation: part.generation, done: None };
        let offset = part.next.unwrap_or(WHERE_THE_GROUP_IS);
        let events_max = self.settings.fetch_events;
        let fetch = |ticket| LogMessage::Fetch { ticket, partition, offset, events_max };
        if self.ask(asked, fetch, ctx) {
            self.set_stage(partition, Stage::Fetching);
        }
    }

    fn set_stage(&mut self, partition: u16, stage: Stage) {
        if let Some(part) = self.parts.get_mut(partition.into()) {
            part.stage = stage;
        }
    }

    fn on_fetched<P: FrontHost>(&mut self, asked: &Asked, fetched: &Fetched, ctx: &mut Context<P>) {
        let is_first = self.settings.telling == Telling::First;
        let Some(part) = self.part(asked) else { return };
        part.stage = Stage::Idle;
        part.end = fetched.committed;
        part.fetched_at = ctx.monotonic();
        if part.next.is_none() {
            (part.next, part.told) = (Some(fetched.from), fetched.from);
        }
        let next = part.next.unwrap_or(fetched.from);
        for stored in fetched.batches.iter() {
            let known = (next + part.events.len() as u64).saturating_sub(stored.base) as usize;
            part.events.extend(stored.batch.events.iter().skip(known));
        }
        let partition = part.partition;
        if part.is_leaving {
            part.events.clear();
            self.let_go(partition, ctx);
        } else if part.events.is_empty() {
            self.fetch(partition, ctx);
        } else if is_first {
            part.stage = Stage::Telling;
            self.tell(partition, ctx);
        } else {
            self.begin(partition, ctx);
        }
    }

    /// Tells the log how far it is; where that comes first, what it is about to do.
    fn tell<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let is_first = self.settings.telling == Telling::First;
        let Some(part) = self.parts.get(partition.into()).filter(|part| !part.is_telling) else { return };
        let Some(next) = part.next else { return };
        let done = if is_first { next + part.events.len() as u64 } else { next };
        let asked = Asked { partition, generation: part.generation, done: Some(done) };
        let batch = Rc::new(Batch::done(done));
        let produce = |ticket| LogMessage::Produce { ticket, partition, batch, acks: Acks::All };
        let is_telling = self.ask(asked, produce, ctx);
        if let Some(part) = self.parts.get_mut(partition.into()) {
            part.is_telling = is_telling;
        }
    }

    fn on_told<P: FrontHost>(&mut self, asked: &Asked, ctx: &mut Context<P>) {
        let Some(part) = self.part(asked) else { return };
        part.is_telling = false;
        part.told = part.told.max(asked.done.unwrap_or(0));
        let waits = part.stage == Stage::Telling;
        if part.is_leaving && self.settings.telling != Telling::First {
            self.let_go(asked.partition, ctx);
        } else if waits {
            self.go_on(asked.partition, ctx);
        }
    }

    fn on_refused<P: FrontHost>(&mut self, asked: &Asked, refusal: LogRefusal, ctx: &mut Context<P>) {
        let (node, brokers) = (ctx.id(), self.settings.log.brokers.clone());
        let Some(part) = self.part(asked) else { return };
        if asked.done.is_some() {
            part.is_telling = false;
        } else {
            part.stage = Stage::Idle;
        }
        match refusal {
            LogRefusal::NotLeader { hint } => {
                let hinted = brokers.iter().position(|broker| Some(*broker) == hint);
                part.leader = hinted.unwrap_or((part.leader + 1) % brokers.len());
            }
            // It had been dropped before anybody did it, or a crash has lost what it has done.
            LogRefusal::Gone { first: next } | LogRefusal::NeverWritten { end: next } => {
                let events = next.abs_diff(part.next.unwrap_or(next));
                ctx.output(LogEvent::Overtaken { node, partition: asked.partition, events });
                (part.next, part.told) = (Some(next), next);
            }
            LogRefusal::OutOfSequence | LogRefusal::TooFewInSync | LogRefusal::Overloaded => {}
        }
        // Without a moment's wait two brokers could send it to each other for ever.
        ctx.set_timer(AGAIN, FrontTimer::Retry);
    }

    /// Asks again what was refused.
    fn try_again<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        for partition in self.numbers(|part| part.stage == Stage::Idle) {
            self.fetch(partition, ctx);
        }
        for partition in self.numbers(|part| part.stage == Stage::Telling) {
            self.tell(partition, ctx);
        }
        for partition in self.numbers(|part| part.is_leaving) {
            self.let_go(partition, ctx);
        }
    }

    fn questions_time_out<P: FrontHost>(&mut self, at: SimTime, ctx: &mut Context<P>) {
        self.asked.timer_fired();
        while let Some(asked) = self.asked.pop_expired(at) {
            self.on_refused(&asked, LogRefusal::NotLeader { hint: None }, ctx);
        }
        self.try_again(ctx);
        if let Some(at) = self.asked.arm() {
            ctx.set_timer_at(at, FrontTimer::Asked);
        }
    }

    // The stores.

    /// The first event of a partition is done next.
    fn begin<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let Some(part) = self.parts.get_mut(partition.into()) else { return };
        (part.stage, part.store, part.attempt) = (Stage::Writing, 0, 0);
        let (Some(event), Some(next)) = (part.events.front().copied(), part.next) else { return };
        ctx.output(FrontEvent::Logged { key: event.key, content: super::application::logged(&event, next) });
        self.under_way.entry(event.id.0, || partition);
        self.keys_begun.add(event.key, 1);
        part.is_processing = true;
        let core_time = self.settings.service.sample(ctx.random());
        ctx.submit_work(core_time, FrontToken::Processed { partition, generation: part.generation });
    }

    /// Writes the first event of a partition to the store whose turn it is, or to the next that is for it.
    fn write<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let Some(part) = self.parts.get_mut(partition.into()) else { return };
        let Some(event) = part.events.front().copied() else { return };
        let kind = self.settings.data.of(event.key);
        let mut stores = self.settings.stores.iter().enumerate().skip(part.store);
        let Some((place, _)) = stores.find(|(_, store)| store.written.has(kind)) else {
            return self.is_done(partition, ctx);
        };
        part.store = place;
        let endpoint = self.routes[place].pick(event.key, true, ctx.monotonic());
        // There is room for one call of each partition.
        let Ok(ticket) = self.calls.insert(ctx.monotonic(), (partition, part.generation)) else { return };
        part.call = Some((ticket, endpoint));
        self.routes[place].send(endpoint, event, ctx);
        if let Some(at) = self.calls.arm() {
            ctx.set_timer_at(at, FrontTimer::Calls);
        }
    }

    pub fn on_response<P: FrontHost>(&mut self, from: NodeId, response: &Response, ctx: &mut Context<P>) {
        let Some(partition) = self.under_way.get(response.id.0).copied() else { return };
        let Some(part) = self.parts.get_mut(partition.into()) else { return };
        let is_first = part.events.front().is_some_and(|event| event.id == response.id);
        let Some((ticket, endpoint)) = part.call.filter(|_| is_first) else { return };
        if self.routes[part.store].node(endpoint) != from || self.calls.remove(ticket).is_none() {
            return;
        }
        part.call = None;
        if !response.outcome.is_ok() {
            return self.store_failed(partition, ctx);
        }
        (part.store, part.attempt) = (part.store + 1, 0);
        if self.is_in_trouble() {
            ctx.output(FrontEvent::StoreBack { worker: ctx.id() });
        }
        self.failures = 0;
        self.write(partition, ctx);
    }

    /// It is asked again later.
    fn store_failed<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let Some(part) = self.parts.get_mut(partition.into()) else { return };
        let Some(id) = part.events.front().map(|event| event.id) else { return };
        let doublings = part.attempt.min(20);
        part.attempt = part.attempt.wrapping_add(1);
        let attempt = part.attempt;
        self.failures = self.failures.saturating_add(1);
        if self.failures == TROUBLE_AFTER {
            ctx.output(FrontEvent::StoreGone { worker: ctx.id() });
        }
        if part.is_leaving && self.settings.telling != Telling::First {
            // It gives the event up, and so does not keep an evicted worker from returning.
            if self.member.is_evicted() {
                part.stage = Stage::Idle;
            }
            return self.let_go(partition, ctx);
        }
        let full = SimDuration(self.settings.backoff_first.0.saturating_mul(1 << doublings));
        // Between half of it and all of it, so that workers do not come back together.
        let wait = full.min(self.settings.backoff_max).scaled(0.5 + 0.5 * ctx.random().unit());
        ctx.set_timer(wait, FrontTimer::Again { id, attempt });
    }

    fn calls_time_out<P: FrontHost>(&mut self, at: SimTime, ctx: &mut Context<P>) {
        self.calls.timer_fired();
        while let Some((partition, generation)) = self.calls.pop_expired(at) {
            let own = self.parts.get_mut(partition.into()).filter(|part| part.generation == generation);
            let Some(part) = own else { continue };
            if let Some((_, endpoint)) = part.call.take() {
                self.routes[part.store].avoid(endpoint, ctx.monotonic());
                self.store_failed(partition, ctx);
            }
        }
        if let Some(at) = self.calls.arm() {
            ctx.set_timer_at(at, FrontTimer::Calls);
        }
    }

    /// All stores have the first event of a partition.
    fn is_done<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        self.forget_event(partition);
        let Some(part) = self.parts.get_mut(partition.into()) else { return };
        part.events.pop_front();
        part.next = part.next.map(|next| next + 1);
        self.done += 1;
        if self.settings.telling == Telling::Each {
            part.stage = Stage::Telling;
            self.tell(partition, ctx);
        } else {
            self.go_on(partition, ctx);
        }
    }

    /// The next event of a partition, or the next fetch, or it is given up.
    fn go_on<P: FrontHost>(&mut self, partition: u16, ctx: &mut Context<P>) {
        let is_first = self.settings.telling == Telling::First;
        let Some(part) = self.parts.get_mut(partition.into()) else { return };
        if part.is_leaving && (part.events.is_empty() || !is_first) {
            (part.stage, part.store) = (Stage::Idle, 0);
            part.events.clear();
            self.let_go(partition, ctx);
        } else if part.events.is_empty() {
            part.stage = Stage::Idle;
            self.fetch(partition, ctx);
        } else {
            self.begin(partition, ctx);
        }
    }

    // Its stores change.

    /// A person has pointed callers to another primary.
    pub fn on_arranged(&mut self, primary: NodeId, servers: (NodeId, NodeId)) {
        self.routes.iter_mut().for_each(|route| route.arrange(primary, servers));
    }

    /// A node has answered a heartbeat.
    pub fn on_heartbeat(&mut self, from: NodeId) {
        self.routes.iter_mut().for_each(|route| route.mark_up(from));
    }

    pub fn on_topology(&mut self, from: NodeId, topology: &Rc<Topology>) {
        for (route, store) in self.routes.iter_mut().zip(&self.settings.stores) {
            if store.told_by.contains(&from) {
                route.learn(Rc::clone(topology));
            }
        }
    }
}

impl Part {
    fn new(assigned: Assignment, brokers: usize) -> Part {
        let Assignment { partition, generation } = assigned;
        Part {
            partition,
            generation,
            stage: Stage::Idle,
            leader: usize::from(partition) % brokers,
            next: None,
            end: 0,
            events: VecDeque::new(),
            fetched_at: SimTime::ZERO,
            told: 0,
            is_telling: false,
            is_leaving: false,
            store: 0,
            attempt: 0,
            call: None,
            is_processing: false,
        }
    }
}
