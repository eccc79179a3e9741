//! An autoscaler: it starts more processes of a service when the load rises, stops them when it falls, and replaces dead ones.
//!
//! Models: target tracking of EC2 Auto Scaling. At an interval it asks the processes how many requests they have had, or how busy
//! their cores were, and works out how many processes that load needs. A new machine costs money at once, and takes requests only when
//! it has booted and the load balancers have been told of it. A sudden spike therefore meets the old number of processes.
//!
//! It stops one process at a time, after the load has been low several times in a row, and only if every process has reported. A
//! process that waits for its database leaves its cores idle. So an autoscaler that goes by the cores stops processes while the
//! database is in trouble, and they are missing when it is back.
//!
//! In each round it also opens a connection to every process. One that misses three in a row counts as dead: it is removed, and a
//! new machine is started. A frozen process is not noticed, because its machine accepts the connection. If all processes are dead,
//! they stay with the load balancers until a new one is ready.
//!
//! Simplified: the autoscaler cannot fail. A process that is stopped finishes the requests that it has. New machines come from a
//! fixed set, which has up to eight more than may run at once.
//!
//! Left out: scaling by schedule or by the length of a queue, balancing the zones.

use crate::message::{FrontEvent, FrontHost, FrontMessage, FrontTimer};
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
use std::rc::Rc;

const TICK: SimDuration = SimDuration::from_ms(250);
/// Number of consecutive missed health checks after which a process counts as dead.
const MISSES_MAX: u32 = 3;

pub struct AutoscalerSettings {
    /// All processes that the autoscaler can start. The first `least` run from the beginning.
    pub processes: Vec<NodeId>,
    pub least: usize,
    pub most: usize,
    pub balancers: Vec<NodeId>,
    pub target_per_s: f64,
    /// The target number of busy cores per process, or `None` to scale by request rate.
    pub target_cores: Option<f64>,
    /// Number of consecutive high-load rounds before scaling out. `rounds_in` is the number of low-load
    /// rounds before scaling in.
    pub rounds_out: u32,
    pub rounds_in: u32,
    pub interval: SimDuration,
    pub boot: SimDuration,
}

/// The autoscaler's record of one machine.
#[derive(Clone, Copy, Default)]
struct Machine {
    /// The time from which the machine takes requests, or `None` while it is stopped.
    ready_at: Option<SimTime>,
    /// Number of health checks sent since the machine last answered.
    unanswered: u32,
    is_dead: bool,
    /// The time when the machine was last removed as dead.
    removed_at: Option<SimTime>,
}

impl Machine {
    fn is_serving(&self, now: SimTime) -> bool {
        self.ready_at.is_some_and(|at| at <= now)
    }

    /// Returns whether the machine is booting or serving, and not dead.
    fn counts(&self) -> bool {
        self.ready_at.is_some() && !self.is_dead
    }
}

#[derive(Clone)]
pub struct Autoscaler {
    settings: Rc<AutoscalerSettings>,
    /// The state of each machine, in the order of `settings.processes`.
    machines: Vec<Machine>,
    /// The number of processes that should run.
    desired: usize,
    /// The total running time of machines beyond the minimum number, up to `billed_at`.
    billed: SimDuration,
    billed_at: SimTime,
    polled_at: SimTime,
    /// The time span and process count of the load measurement that awaits a scaling decision.
    round: Option<(SimDuration, usize)>,
    /// The load reported since the last scaling decision, in requests or nanoseconds of CPU time.
    load: u64,
    reports: usize,
    high_rounds: u32,
    low_rounds: u32,
    /// The time of the last scale-in, and the process count before scaling in began. `None` once the load
    /// needs more than that count.
    scaled_in: Option<(SimTime, usize)>,
}

impl Autoscaler {
    pub fn new(settings: Rc<AutoscalerSettings>) -> Autoscaler {
        let machine = |index: usize| Machine {
            ready_at: (index < settings.least).then_some(SimTime::ZERO),
            ..Machine::default()
        };
        Autoscaler {
            machines: (0..settings.processes.len()).map(machine).collect(),
            desired: settings.least,
            billed: SimDuration::ZERO,
            billed_at: SimTime::ZERO,
            polled_at: SimTime::ZERO,
            round: None,
            load: 0,
            reports: 0,
            high_rounds: 0,
            low_rounds: 0,
            scaled_in: None,
            settings,
        }
    }

    /// Returns the number of live processes that are booting or serving. These are billed.
    pub fn running(&self) -> usize {
        self.machines.iter().filter(|machine| machine.counts()).count()
    }

    /// Returns the number of live processes that have finished booting.
    pub fn serving(&self, now: SimTime) -> usize {
        self.machines.iter().filter(|machine| machine.counts() && machine.is_serving(now)).count()
    }

    /// Returns the machines that get no requests because they are stopped or still booting.
    pub fn out_of_service(&self, now: SimTime) -> impl Iterator<Item = NodeId> + '_ {
        let all = self.machines.iter().zip(&self.settings.processes);
        all.filter(move |(machine, _)| !machine.is_serving(now)).map(|(_, node)| *node)
    }

    /// Returns the time of the last scale-in, or `None` if there was none or the load has since outgrown the
    /// earlier capacity.
    pub fn scaled_in_at(&self) -> Option<SimTime> {
        self.scaled_in.map(|(at, _)| at)
    }

    /// Returns the total running time of machines beyond the minimum number.
    pub fn further_time(&self, now: SimTime) -> SimDuration {
        let further = self.running().saturating_sub(self.settings.least) as u64;
        self.billed + SimDuration(further * now.max(self.billed_at).since(self.billed_at).0)
    }

    pub fn on_start<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        ctx.set_timer(TICK, FrontTimer::Tick);
    }

    /// Records a process's load report. A late report counts towards the next scaling decision.
    pub fn on_polled(&mut self, load: u64) {
        (self.load, self.reports) = (self.load + load, self.reports + 1);
    }

    /// Records that a process has accepted a health check connection.
    pub fn on_healthy(&mut self, from: NodeId) {
        if let Some(index) = self.settings.processes.iter().position(|node| *node == from) {
            self.machines[index].unanswered = 0;
        }
    }

    pub fn on_tick<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        (self.billed, self.billed_at) = (self.further_time(now), now);
        if let Some(round) = self.round.take() {
            self.find_dead(ctx);
            self.decide(round, ctx);
        }
        self.reconcile(now);
        if now.since(self.polled_at) >= self.settings.interval {
            self.poll(ctx);
        }
        self.update_balancers(ctx);
        ctx.set_timer(TICK, FrontTimer::Tick);
    }

    fn poll<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        self.round = Some((now.since(std::mem::replace(&mut self.polled_at, now)), self.serving(now)));
        let question =
            if self.settings.target_cores.is_some() { FrontMessage::PollCpu } else { FrontMessage::Poll };
        for (machine, node) in self.machines.iter_mut().zip(&self.settings.processes) {
            if machine.is_serving(now) {
                machine.unanswered += 1;
                ctx.send(*node, question);
                ctx.send(*node, FrontMessage::Connect { round: 0 });
            }
        }
    }

    fn find_dead<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        for (machine, node) in self.machines.iter_mut().zip(&self.settings.processes) {
            let was_dead = std::mem::replace(&mut machine.is_dead, machine.unanswered >= MISSES_MAX);
            if machine.is_dead && !was_dead {
                ctx.output(FrontEvent::Replaces { autoscaler: ctx.id(), process: *node });
            }
        }
    }

    /// Sets the desired number of processes from the load of one polling round.
    fn decide<P: FrontHost>(&mut self, (span, asked): (SimDuration, usize), ctx: &mut Context<P>) {
        let (settings, before) = (&self.settings, self.desired);
        let per_s = std::mem::take(&mut self.load) as f64 * 1e3 / span.as_ms_f64();
        let target = settings.target_cores.map_or(settings.target_per_s, |cores| cores * 1e9);
        let needed = (libm::ceil(per_s / target) as usize).clamp(settings.least, settings.most);
        let is_complete = std::mem::take(&mut self.reports) >= asked.max(1);
        self.high_rounds = if needed > before { self.high_rounds + 1 } else { 0 };
        self.low_rounds = if needed < before && is_complete { self.low_rounds + 1 } else { 0 };
        if self.high_rounds >= settings.rounds_out {
            self.desired = needed;
            self.scaled_in = self.scaled_in.filter(|(_, most)| needed <= *most);
        } else if self.low_rounds >= settings.rounds_in {
            let most = self.scaled_in.map_or(before, |(_, most)| most.max(before));
            (self.desired, self.scaled_in) = (before - 1, Some((ctx.monotonic(), most)));
        }
        if self.desired != before {
            ctx.output(FrontEvent::Scales {
                autoscaler: ctx.id(),
                from: before as u16,
                to: self.desired as u16,
            });
        }
    }

    /// Removes dead processes, and starts or stops others until the desired number runs.
    fn reconcile(&mut self, now: SimTime) {
        if self.serving(now) > 0 {
            let removed = Machine { removed_at: Some(now), ..Machine::default() };
            self.machines.iter_mut().filter(|machine| machine.is_dead).for_each(|machine| *machine = removed);
        }
        for _ in self.running()..self.desired {
            let stopped = self.machines.iter_mut().filter(|machine| machine.ready_at.is_none());
            if let Some(machine) = stopped.min_by_key(|machine| machine.removed_at) {
                (machine.ready_at, machine.unanswered) = (Some(now + self.settings.boot), 0);
            }
        }
        for _ in self.desired..self.running() {
            // Stop a machine that has missed checks first, and otherwise the newest.
            let running = self.machines.iter_mut().filter(|machine| machine.counts());
            if let Some(machine) = running.max_by_key(|machine| (machine.unanswered, machine.ready_at)) {
                (machine.ready_at, machine.unanswered) = (None, 0);
            }
        }
    }

    /// Sends the serving processes to the load balancers. This repeats on every tick, because a restarted
    /// balancer knows only the initial processes.
    fn update_balancers<P: FrontHost>(&self, ctx: &mut Context<P>) {
        let now = ctx.monotonic();
        let mut nodes = &self.settings.processes[..];
        // Each message covers some machines in service, and the stopped ones that follow them.
        for run in self.machines.chunk_by(|one, next| one.is_serving(now) || !next.is_serving(now)) {
            let serving = run.iter().filter(|machine| machine.is_serving(now)).count() as u16;
            let scaled = FrontMessage::Scaled { first: nodes[0], last: nodes[run.len() - 1], serving };
            self.settings.balancers.iter().for_each(|balancer| ctx.send(*balancer, scaled));
            nodes = &nodes[run.len()..];
        }
    }
}
