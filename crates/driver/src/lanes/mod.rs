//! Spreads one run over several workers. Designs share nothing but traffic, so each can have its own worker,
//! called a lane.
//!
//! The page's [`Driver`] keeps the clock, the commands and the futures, and simulates nothing. After each of
//! its slices, the [`Leader`] sends every lane the run's current position, and waits until all have reached
//! it. That is one round. The lanes' frames are then merged.
//!
//! If a lane fails, the driver replays the run from its commands and continues alone. A
//! [retired](ToWorker::Rest) run has no lanes.
//!
//! All designs share one lane if they depend on each other: in a run whose files are saved, and in a run with
//! an operator's procedure such as a shard split, which ends only when it has ended in all designs. Recorded
//! traffic is also held by a single lane.

mod merge;
pub(super) mod order;

use crate::driver::{Clock, Driver};
use crate::protocol::{FromWorker, ToWorker};
use crate::question::{Question, Sight};
use faultline_engine::{SimDuration, SimTime};
use faultline_session::Session;
use faultline_session::frames::Frame;
use faultline_session::run::lane_support::{SessionPosition, Stepped};
use merge::Merger;
use order::{Order, Progress, lane_of};

/// Target wall time between two synchronizations of the parallel workers, during playback and during a
/// fast-forward, in milliseconds.
const ROUND_MS: f64 = 16.0;
const HURRIED_ROUND_MS: f64 = 60.0;
/// Minimum and maximum simulated time that the parallel workers advance between two synchronizations.
const STRIDE_MIN: SimDuration = SimDuration::from_ms(5);
const STRIDE_MAX: SimDuration = SimDuration::from_ms(4_000);
/// Maximum number of events that the parallel workers replay in one go, during which the page gets no updates
/// and cannot cancel.
const SILENT_EVENTS_MAX: f64 = 500_000.0;

/// A message from the coordinating worker to the page or to a parallel worker.
pub enum Outgoing {
    Page(FromWorker),
    /// A message to the parallel worker with this index, which is started if necessary.
    Lane(usize, ToWorker),
}

/// Coordinates the parallel workers (lanes) that simulate a run's designs. It sits between the playback
/// driver and the page.
pub struct Leader {
    cores: usize,
    round: Option<Round>,
    run: LaneState,
    outbox: Vec<Outgoing>,
}

/// The coordinator's record of the open run: what it has sent to the parallel workers, and what they have
/// reported.
#[derive(Default)]
struct LaneState {
    /// Number of parallel workers that have opened the run.
    lanes: usize,
    is_saved: bool,
    is_redrawn: bool,
    /// Total number of timeline branches and user commands that the parallel workers have received.
    logged: usize,
    place: Option<SessionPosition>,
    /// The time and the cluster of the earliest pending event in any parallel worker.
    due: Option<(SimTime, usize)>,
    /// Whether the user's request to process one event is still outstanding, because a fault began or ended
    /// first.
    owes_step: bool,
    stride: SimDuration,
    /// The times of the checkpoints, indexed by parallel worker and timeline branch.
    checkpoints: Vec<Vec<Vec<SimTime>>>,
    /// Average number of events per simulated nanosecond, over all designs.
    events_per_ns: f64,
    merger: Merger,
}

/// A round of parallel simulation in progress: the coordinator has instructed all workers, and collects their
/// replies.
struct Round {
    began_ms: f64,
    went: SimDuration,
    answers: Vec<Option<Progress>>,
    /// The snapshot for the page, which the parallel workers' results will fill.
    frame: Option<Box<Frame>>,
}

impl Leader {
    /// Creates a coordinator that uses up to `cores` parallel workers. Its driver must have no open run yet.
    pub fn new(cores: usize) -> Leader {
        Leader { cores: cores.max(1), round: None, run: LaneState::default(), outbox: Vec::new() }
    }

    /// Returns the number of parallel workers that simulate the run. `None` if no run is open, or the page
    /// has retired it.
    pub fn lanes(&self) -> Option<usize> {
        (self.run.lanes > 0).then_some(self.run.lanes)
    }

    /// Whether the coordinator is waiting for replies from the parallel workers. Until they arrive, the
    /// driver must not simulate or handle messages.
    pub fn is_waiting(&self) -> bool {
        self.round.is_some()
    }

    /// Takes the outgoing messages, in the order in which they must be sent.
    pub fn take_posts(&mut self) -> Vec<Outgoing> {
        std::mem::take(&mut self.outbox)
    }

    /// Handles a message from the page. Returns the message if the driver should handle it.
    pub fn hear_page(&mut self, driver: &mut Driver, message: ToWorker, clock: Clock) -> Option<ToWorker> {
        match &message {
            _ if driver.rests => return Some(message),
            // The lanes have the checkpoints, and the driver simulates nothing, so its seek is instant.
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
                self.outbox.push(Outgoing::Lane(0, message));
            }
            ToWorker::Ask(question) => {
                let Ok(Question::Look(mut sight)) = postcard::from_bytes(question) else {
                    return Some(message);
                };
                if let Sight::Turn { line, .. } = &mut sight {
                    *line = self.run.merger.line_in_lane(*line).unwrap_or(u32::MAX);
                }
                let question = ToWorker::Ask(Question::Look(sight).to_bytes());
                self.outbox.push(Outgoing::Lane(lane_of(sight.cluster(), self.run.lanes), question));
            }
            _ => return Some(message),
        }
        None
    }

    /// Handles the playback driver's output. Call this whenever the driver has handled a message or simulated
    /// a time slice, even if `answers` is empty.
    pub fn hear_driver(&mut self, driver: &mut Driver, answers: Vec<FromWorker>, clock: Clock) {
        let mut frame = None;
        for answer in answers {
            match answer {
                FromWorker::Frame(unfilled) => {
                    frame = Some(unfilled);
                    continue;
                }
                FromWorker::Opened(_) => {
                    self.run = LaneState::default();
                    if let Some(session) = driver.session_mut() {
                        session.simulate_only(&[]);
                    }
                }
                FromWorker::Redrawn(_) => self.run.is_redrawn = true,
                _ => {}
            }
            self.outbox.push(Outgoing::Page(answer));
        }
        if self.round.is_none() {
            if let Some(from) = self.start_of_long_replay(driver) {
                driver.replay_from(from);
                frame = None;
            }
            self.begin_round(driver, frame, None, clock);
        }
    }

    /// Handles a message from a parallel worker. Returns `false` if that worker has failed; the caller must
    /// then [give up](Self::give_up).
    #[must_use]
    pub fn hear_lane(&mut self, driver: &mut Driver, lane: usize, message: FromWorker, clock: Clock) -> bool {
        let FromWorker::Followed(progress) = message else {
            self.outbox.push(Outgoing::Page(message));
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

    /// Abandons the parallel workers, and makes the driver simulate all clusters itself.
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

    /// Returns the time of the parallel workers' nearest checkpoint, if the run has jumped to a time that
    /// needs a long replay from it.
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
        let has_operation =
            session.script().faults().iter().any(|fault| faultline_words::active::is_operation(&fault.fault));
        let is_together = self.run.lanes == 1 || self.run.is_saved || has_operation || session.is_recorded();
        if is_together { 1 } else { self.cores.min(session.clusters().len()) }
    }

    /// Sends instructions to all parallel workers, unless they are up to date and the page needs no update.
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
            let order = postcard::to_vec(&order).expect("every order can be encoded");
            self.outbox.push(Outgoing::Lane(lane, ToWorker::Follow(order)));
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
        driver.set_trace_hashes(&hashes);
        if let Some(mut frame) = round.frame {
            for own in answers.iter_mut().filter_map(|lane| lane.frame.as_mut()) {
                frame.explanations.append(&mut own.explanations);
                frame.keys.append(&mut own.keys);
            }
            frame.explanations.sort_by_key(|explanation| explanation.cluster);
            frame.keys.sort_by_key(|key| key.cluster);
            self.run.merger.fill(&mut frame, driver.session()?, answers);
            self.outbox.push(Outgoing::Page(FromWorker::Frame(frame)));
        }
        // A short round says little about what a long one takes.
        let aim_ms = if driver.is_fast_forwarding() { HURRIED_ROUND_MS } else { ROUND_MS };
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
