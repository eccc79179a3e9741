//! An autoscaler: it starts more processes of a service when the load rises, and stops them when it falls.
//!
//! Models: target tracking of EC2 Auto Scaling, by requests for each process. At an interval it asks the processes how many requests
//! they have had, and works out how many processes that load needs. A new machine costs money at once, and takes requests only when it has
//! booted and the load balancers have been told of it. A sudden spike therefore meets the old number of processes.
//!
//! It stops one process at a time, and only after the load has been low three times in a row.
//!
//! Simplified: the autoscaler cannot fail. A process that is stopped finishes the requests that it has.
//!
//! Left out: replacing dead processes, scaling by schedule or by the length of a queue.

use crate::message::{FrontEvent, FrontHost, FrontMessage, FrontTimer};
use faultline_engine::{Context, NodeId, SimDuration, SimTime};
use std::rc::Rc;

const TICK: SimDuration = SimDuration::from_ms(250);
/// Rounds in a row that need fewer processes, until one is stopped.
const LOW_ROUNDS: u32 = 3;

pub struct AutoscalerSettings {
    /// All processes; the first `least` always run.
    pub processes: Vec<NodeId>,
    pub least: usize,
    pub balancers: Vec<NodeId>,
    pub target_per_s: f64,
    pub interval: SimDuration,
    pub boot: SimDuration,
}

#[derive(Clone)]
pub struct Autoscaler {
    settings: Rc<AutoscalerSettings>,
    /// When each further machine that runs was started.
    started: Vec<SimTime>,
    /// The time that further machines have run which are stopped now.
    stopped_after: SimDuration,
    polled_at: SimTime,
    /// The requests that processes have reported since the last decision, and over how long; none before the first round.
    round: Option<(u64, SimDuration)>,
    low_rounds: u32,
}

impl Autoscaler {
    pub fn new(settings: Rc<AutoscalerSettings>) -> Autoscaler {
        Autoscaler {
            settings,
            started: Vec::new(),
            stopped_after: SimDuration::ZERO,
            polled_at: SimTime::ZERO,
            round: None,
            low_rounds: 0,
        }
    }

    /// Processes that are paid for now.
    pub fn running(&self) -> usize {
        self.settings.least + self.started.len()
    }

    /// Those of them that have booted.
    pub fn serving(&self, now: SimTime) -> usize {
        self.settings.least + self.started.iter().filter(|at| now.since(**at) >= self.settings.boot).count()
    }

    /// The time that further machines have run, all together.
    pub fn further_time(&self, now: SimTime) -> SimDuration {
        self.started.iter().fold(self.stopped_after, |sum, at| sum + now.max(*at).since(*at))
    }

    pub fn on_start<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        ctx.set_timer(TICK, FrontTimer::Tick);
    }

    pub fn on_polled(&mut self, requests: u64) {
        self.round.iter_mut().for_each(|(sum, _)| *sum += requests);
    }

    pub fn on_tick<P: FrontHost>(&mut self, ctx: &mut Context<P>) {
        let (now, settings) = (ctx.monotonic(), Rc::clone(&self.settings));
        if let Some((requests, span)) = self.round.take() {
            let needed =
                libm::ceil(requests as f64 * 1e3 / span.as_ms_f64() / settings.target_per_s) as usize;
            self.scale(needed.clamp(settings.least, settings.processes.len()), ctx);
        }
        let serving = self.serving(now);
        if now.since(self.polled_at) >= settings.interval {
            self.round = Some((0, now.since(std::mem::replace(&mut self.polled_at, now))));
            settings.processes[..serving].iter().for_each(|process| ctx.send(*process, FrontMessage::Poll));
        }
        // Again and again, because a load balancer that starts again knows only the first processes.
        let (first, last) = (settings.processes[0], settings.processes[settings.processes.len() - 1]);
        for balancer in &settings.balancers {
            ctx.send(*balancer, FrontMessage::Scaled { first, last, serving: serving as u16 });
        }
        ctx.set_timer(TICK, FrontTimer::Tick);
    }

    fn scale<P: FrontHost>(&mut self, needed: usize, ctx: &mut Context<P>) {
        let (before, now) = (self.running(), ctx.monotonic());
        self.low_rounds = if needed < before { self.low_rounds + 1 } else { 0 };
        if needed > before {
            self.started.resize(needed - self.settings.least, now);
        } else if self.low_rounds >= LOW_ROUNDS
            && let Some(at) = self.started.pop()
        {
            self.stopped_after = self.stopped_after + now.since(at);
        }
        if self.running() != before {
            ctx.output(FrontEvent::Scales {
                autoscaler: ctx.id(),
                from: before as u16,
                to: self.running() as u16,
            });
        }
    }
}
