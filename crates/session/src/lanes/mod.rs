//! One run on several workers. Designs share nothing but traffic, so each can have a core of its own: a lane.
//!
//! The page's [`Driver`] keeps the clock, the commands and the futures, and simulates nothing. After each of its slices the
//! [`Leader`] tells every lane where the run stands now, and waits until all have come there: a round. Their frames are merged.
//!
//! If a lane fails, the driver replays the run from its commands and goes on alone.
//! A run that [rests](ToWorker::Rest) has no lanes.
//!
//! All designs share one lane where one needs to know of another: in a run whose files are saved, and in a run with an
//! operation such as a shard's split, which is over when it is over in all. Recorded traffic is held by one lane only, too.

mod merge;
pub(super) mod order;

use super::Session;
use super::driver::{Clock, Driver};
use super::frame::Frame;
use super::protocol::{FromWorker, ToWorker};
use super::question::{Question, Sight};
use super::run::following::{Place, Stepped};
use faultline_engine::{SimDuration, SimTime};
use merge::Merger;
use order::{Order, Progress, lane_of};

/// Wall time that a round should take while the run plays, and while it goes as fast as it can, in ms.
const ROUND_MS: f64 = 16.0;
const HURRIED_ROUND_MS: f64 = 60.0;
/// Simulated time of a round, at least and at most.
const STRIDE_MIN: SimDuration = SimDuration::from_ms(5);
const STRIDE_MAX: SimDuration = SimDuration::from_ms(4_000);
/// The events of the longest replay that is done in one round, during which the page hears nothing and cannot call it off.
const SILENT_EVENTS_MAX: f64 = 500_000.0;

/// A message that has to be sent.
pub enum Post {
    Page(FromWorker),
    /// To the lane of this number, which is started if it is not there.
    Lane(usize, ToWorker),
}

/// Leads the lanes of a driver. It stands between that driver and the page.
pub struct Leader {
    cores: usize,
    round: Option<Round>,
    run: Dealt,
    posts: Vec<Post>,
}

/// What lanes know of the open run, and what is known of them.
#[derive(Default)]
struct Dealt {
    /// The number of lanes that have opened it.
    lanes: usize,
    is_saved: bool,
    is_redrawn: bool,
    /// The number of futures and commands that they have heard of.
    logged: usize,
    place: Option<Place>,
    /// The next event of all, and its cluster.
    due: Option<(SimTime, usize)>,
    /// One event was asked for, and an act came before it.
    owes_step: bool,
    stride: SimDuration,
    /// By lane and future.
    checkpoints: Vec<Vec<Vec<SimTime>>>,
    /// Of all designs together, on average.
    events_per_ns: f64,
    merger: Merger,
}

/// Orders that are being carried out.
struct Round {
    began_ms: f64,
    went: SimDuration,
    answers: Vec<Option<Progress>>,
    /// The driver's frame, to be filled.
    frame: Option<Box<Frame>>,
}

impl Leader {
    /// For a driver that has no run open yet.
    pub fn new(cores: usize) -> Leader {
        Leader { cores: cores.max(1), round: None, run: Dealt::default(), posts: Vec::new() }
    }

    /// The number of lanes that simulate the run; none without a run, or while it rests.
    pub fn lanes(&self) -> Option<usize> {
        (self.run.lanes > 0).then_some(self.run.lanes)
    }

    /// Whether the driver has to wait: it gets no slice and no message until the round is over.
    pub fn is_waiting(&self) -> bool {
        self.round.is_some()
    }

    /// The messages that have to be sent now, in order.
    pub fn take_posts(&mut self) -> Vec<Post> {
        std::mem::take(&mut self.posts)
    }

    /// Hears the page. Gives the message back if it is the driver's to answer.
    pub fn hear_page(&mut self, driver: &mut Driver, message: ToWorker, clock: Clock) -> Option<ToWorker> {
        match &message {
            _ if driver.rests => return Some(message),
            // Lanes have the checkpoints: the driver is there at once.
            ToWorker::Seek { time_ns } if SimTime(*time_ns) < driver.session()?.now() => {
                driver.session_mut()?.seek(SimTime(*time_ns));
                return Some(message);
            }
            ToWorker::StepEvent => {
                driver.pause();
                self.step(driver, clock);
            }
            ToWorker::Standing | ToWorker::File { .. } => {
                self.run.is_saved = true;
                driver.session_mut();
                self.begin_round(driver, None, None, clock);
                self.posts.push(Post::Lane(0, message));
            }
            ToWorker::Ask(question) => {
                let Ok(Question::Look(mut sight)) = postcard::from_bytes(question) else {
                    return Some(message);
                };
                if let Sight::Turn { line, .. } = &mut sight {
                    *line = self.run.merger.line_in_lane(*line).unwrap_or(u32::MAX);
                }
                let question = ToWorker::Ask(Question::Look(sight).to_bytes());
                self.posts.push(Post::Lane(lane_of(sight.cluster(), self.run.lanes), question));
            }
            _ => return Some(message),
        }
        None
    }

    /// Hears the driver after each of its messages and slices, whether it says something or not.
    pub fn hear_driver(&mut self, driver: &mut Driver, answers: Vec<FromWorker>, clock: Clock) {
        let mut frame = None;
        for answer in answers {
            match answer {
                FromWorker::Frame(unfilled) => {
                    frame = Some(unfilled);
                    continue;
                }
                FromWorker::Opened(_) => {
                    self.run = Dealt::default();
                    if let Some(session) = driver.session_mut() {
                        session.simulate_only(&[]);
                    }
                }
                FromWorker::Redrawn(_) => self.run.is_redrawn = true,
                _ => {}
            }
            self.posts.push(Post::Page(answer));
        }
        if self.round.is_none() {
            if let Some(from) = self.start_of_long_replay(driver) {
                driver.replay_from(from);
                frame = None;
            }
            self.begin_round(driver, frame, None, clock);
        }
    }

    /// Hears a lane. False if it has failed: then it is time to [give up](Self::give_up).
    #[must_use]
    pub fn hear_lane(&mut self, driver: &mut Driver, lane: usize, said: FromWorker, clock: Clock) -> bool {
        let FromWorker::Followed(progress) = said else {
            self.posts.push(Post::Page(said));
            return true;
        };
        let (Ok(progress), Some(round)) = (postcard::from_bytes(&progress), &mut self.round) else {
            return false;
        };
        round.answers[lane] = Some(progress);
        if let Some(round) = self.round.take_if(|round| round.answers.iter().all(Option::is_some)) {
            self.end_round(driver, round, clock);
        }
        true
    }

    /// Lets the driver go on alone.
    pub fn give_up(self, driver: &mut Driver) {
        if let Some(session) = driver.session_mut() {
            session.simulate_only(&vec![true; session.clusters().len()]);
            driver.horizon = SimTime::MAX;
            driver.take_frame_back();
        }
    }

    fn step(&mut self, driver: &mut Driver, clock: Clock) {
        let stepped = driver.session_mut().map(|session| session.step_elsewhere(self.run.due));
        self.run.owes_step = matches!(stepped, Some(Stepped::Acted));
        let cluster = if let Some(Stepped::To(cluster)) = stepped { Some(cluster) } else { None };
        self.begin_round(driver, None, cluster, clock);
    }

    /// The checkpoint of the lanes, if the run has leapt to a moment that lies far behind it.
    fn start_of_long_replay(&self, driver: &Driver) -> Option<SimTime> {
        let place = driver.session()?.place();
        self.run.place.filter(|before| before.leaps != place.leaps)?;
        let nearest = |lane: &Vec<Vec<SimTime>>| {
            lane.get(place.future)?.iter().copied().rfind(|time| *time <= place.now)
        };
        let from = self.run.checkpoints.iter().filter_map(nearest).min()?;
        (place.now.since(from).0 as f64 * self.run.events_per_ns > SILENT_EVENTS_MAX).then_some(from)
    }

    fn lanes_for(&self, session: &Session) -> usize {
        let has_operation = session.script().faults().iter().any(|fault| fault.fault.operation().is_some());
        let is_together = self.run.lanes == 1 || self.run.is_saved || has_operation || session.is_recorded();
        if is_together { 1 } else { self.cores.min(session.clusters().len()) }
    }

    /// Sends orders, unless lanes are where they should be and no frame is wanted.
    fn begin_round(
        &mut self,
        driver: &Driver,
        frame: Option<Box<Frame>>,
        by_event_of: Option<usize>,
        clock: Clock,
    ) {
        let Some(session) = driver.session() else {
            self.run.lanes = 0;
            return;
        };
        let (lanes, place) = (self.lanes_for(session), session.place());
        let run = &mut self.run;
        let opens = lanes != run.lanes;
        if !(opens || run.is_redrawn || frame.is_some() || by_event_of.is_some() || run.place != Some(place))
        {
            return;
        }
        let logged = session.futures().iter().map(|future| 1 + future.commands.len()).sum();
        for lane in 0..lanes {
            let own = (0..session.clusters().len()).map(|cluster| lane_of(cluster, lanes) == lane);
            let mut order = Order {
                scenario: (opens || run.is_redrawn)
                    .then(|| serde_json::to_string(session.scenario()).expect("a scenario is JSON")),
                opening: opens.then(|| driver.opening(session, own.collect())),
                futures: if opens || logged != run.logged { session.future_logs() } else { Vec::new() },
                place,
                watched: frame.as_ref().map(|_| driver.watched(run.merger.buckets)),
            };
            order.place.by_event_of = by_event_of;
            let order = postcard::to_allocvec(&order).expect("every order can be encoded");
            self.posts.push(Post::Lane(lane, ToWorker::Follow(order)));
        }
        self.round = Some(Round {
            began_ms: clock(),
            went: SimDuration(run.place.map_or(0, |before| place.now.0.saturating_sub(before.now.0))),
            answers: (0..lanes).map(|_| None).collect(),
            frame,
        });
        (run.lanes, run.is_redrawn, run.logged, run.place) = (lanes, false, logged, Some(place));
    }

    fn end_round(&mut self, driver: &mut Driver, round: Round, clock: Clock) -> Option<()> {
        let mut answers: Vec<Progress> = round.answers.into_iter().flatten().collect();
        self.run.checkpoints = answers.iter_mut().map(|lane| std::mem::take(&mut lane.checkpoints)).collect();
        let clusters =
            (0..answers[0].trace_hashes.len()).map(|at| (at, &answers[lane_of(at, answers.len())]));
        let hashes: Vec<u64> = clusters.clone().map(|(at, lane)| lane.trace_hashes[at]).collect();
        if let now @ 1.. = driver.session()?.now().0 {
            let events: u64 = clusters.clone().map(|(at, lane)| lane.events[at]).sum();
            self.run.events_per_ns = events as f64 / now as f64;
        }
        self.run.due = clusters.filter_map(|(at, lane)| Some((lane.next_events[at]?, at))).min();
        let took_ms = clock() - round.began_ms;
        driver.hear(&hashes);
        if let Some(mut frame) = round.frame {
            self.run.merger.fill(&mut frame, driver.session()?, answers);
            self.posts.push(Post::Page(FromWorker::Frame(frame)));
        }
        // A short round says little about what a long one takes.
        let aim_ms = if driver.is_hurried() { HURRIED_ROUND_MS } else { ROUND_MS };
        if round.went >= self.run.stride || took_ms > aim_ms {
            let stride = self.run.stride.0 as f64 * (aim_ms / took_ms.max(0.1)).clamp(0.5, 4.0);
            self.run.stride = SimDuration(stride as u64).clamp(STRIDE_MIN, STRIDE_MAX);
        }
        driver.horizon = driver.session()?.now() + self.run.stride;
        if self.run.owes_step {
            self.step(driver, clock);
        }
        Some(())
    }
}
