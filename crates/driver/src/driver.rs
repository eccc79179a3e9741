//! Drives a session for the page: handles the page's messages, simulates in time slices, and sends frames.
//!
//! Wall time decides how far a slice gets, never what happens in it. A frame is sent only after the previous
//! frame was drawn, so a slow page gets fewer frames instead of a longer queue. The clock is passed in, so
//! that tests run the same driver.

pub mod extensions;
mod frame_updates;
mod lane_support;
mod recorded_traffic;
mod reruns;
mod undo;

pub use recorded_traffic::TrafficReader;

use crate::protocol::{FromWorker, Steps, ToWorker};
use crate::redraw::{describe, keep};
use crate::replay::read_traffic;
use extensions::Extensions;
use faultline_board::History;
use faultline_engine::{SimDuration, SimTime};
use faultline_scenario::{Scenario, parse};
use faultline_session::layout::layout;
use faultline_session::run::Session;
use faultline_session::sharing;
use faultline_texts::{text, translate, with_readable_error};
use faultline_workload::recorded::Recording;
use frame_updates::SentToPage;
use recorded_traffic::RecordedIn;
use std::rc::Rc;

/// Wall time budget of one slice of simulation, in milliseconds.
const SLICE_MS: f64 = 8.0;
/// Sleep between slices once a run has caught up with the wall clock, in milliseconds. This is about a
/// quarter of a display frame.
const REST_MS: i32 = 4;
/// Maximum simulated time between two checks of the wall clock.
const STRIDE_MAX: SimDuration = SimDuration::from_ms(5);
/// Wall time between two frames while fast-forwarding, in milliseconds. Drawing takes a core away from
/// simulating.
const HURRIED_FRAME_MS: f64 = 250.0;
/// How far ahead playback looks when it decides where to place checkpoints, in nanoseconds of wall time.
const AHEAD_NS: f64 = 0.5e9;
/// Minimum and maximum playback speed, in simulated seconds per real second.
pub const SPEED_MIN: f64 = 0.001;
pub const SPEED_MAX: f64 = 100.0;

/// A wall clock in milliseconds.
pub type Clock<'a> = &'a mut dyn FnMut() -> f64;

/// The target of a fast-forward, which runs at full speed instead of the playback speed.
#[derive(Clone, Copy, PartialEq)]
enum FastForward {
    /// Fast-forward to a given simulated time.
    Seek(SimTime),
    /// Fast-forward to the end of the run.
    Finish,
}

/// Plays a session at a chosen speed, handles the page's messages, and produces the snapshots (frames) that
/// the page draws.
pub struct Driver {
    session: Option<Session>,
    /// The scenario as it was opened, before any redesign.
    as_opened: Option<Scenario>,
    /// The recorded traffic that the run replays instead of generated traffic, if any.
    recording: Option<Rc<Recording>>,
    /// The file from which the recorded traffic was read.
    recorded_in: RecordedIn,
    read_traffic: TrafficReader,
    /// `None` until the page has loaded their code.
    extensions: Option<Extensions>,
    /// The simulated time at which this driver waits for the [parallel workers](crate::lanes) to catch up.
    pub(super) horizon: SimTime,
    /// Wall time before which a fast-forward sends no frame, in milliseconds.
    quiet_until_ms: f64,
    playing: bool,
    /// Whether the page has declared with [`ToWorker::Rest`] that it will not show this run again.
    pub(super) rests: bool,
    speed: f64,
    /// The simulated time at which playback pauses automatically.
    pause_at: Option<SimTime>,
    fast_forward: Option<FastForward>,
    inspected: Option<(u8, u16)>,
    /// Index of the cluster whose bill the page has requested.
    billed: Option<u8>,
    /// Whether the page has drawn the last frame.
    drawn: bool,
    /// Whether anything has changed since the last frame.
    dirty: bool,
    /// The wall time at which playback last advanced, and the simulated time that is due but not yet
    /// simulated.
    last_slice_ms: Option<f64>,
    owed_ns: f64,
    speed_meter: SpeedMeter,
    sent: SentToPage,
    /// Whether explanations accompany each frame.
    pub(super) explains: bool,
    /// The key that the user has typed. Empty for the run's popular key.
    pub(super) typed_key: String,
    /// The undo history. `None` until the page asks for it.
    steps: Option<Steps>,
}

/// Measures the playback speed that was actually achieved.
#[derive(Default)]
struct SpeedMeter {
    since_ms: f64,
    since: SimTime,
    reached: f64,
}

impl Default for Driver {
    fn default() -> Self {
        Driver::new()
    }
}

impl Driver {
    pub fn new() -> Driver {
        Driver { extensions: Some(Extensions::ALL), ..Driver::without_extensions(read_traffic) }
    }

    /// Creates a driver that only plays, until it [gets](Self::set_extensions) the rest.
    pub fn without_extensions(read_traffic: TrafficReader) -> Driver {
        Driver {
            read_traffic,
            extensions: None,
            session: None,
            as_opened: None,
            recording: None,
            recorded_in: RecordedIn::default(),
            horizon: SimTime::MAX,
            quiet_until_ms: 0.0,
            playing: false,
            rests: false,
            speed: 1.0,
            pause_at: None,
            fast_forward: None,
            inspected: None,
            billed: None,
            drawn: true,
            dirty: false,
            last_slice_ms: None,
            owed_ns: 0.0,
            speed_meter: SpeedMeter::default(),
            sent: SentToPage::default(),
            explains: false,
            typed_key: String::new(),
            steps: None,
        }
    }

    /// Returns the open session. `None` if there is none, or the page has [retired](ToWorker::Rest) it.
    pub fn session(&self) -> Option<&Session> {
        self.session.as_ref().filter(|_| !self.rests)
    }

    /// Whether [`slice`](Self::slice) has something to do.
    pub fn wants_slice(&self) -> bool {
        self.session.is_some() && (self.is_moving() || self.wants_frame())
    }

    fn wants_frame(&self) -> bool {
        self.dirty && self.drawn && !self.rests
    }

    /// Returns how long to sleep before the next slice, in milliseconds. Without the sleep, a run that keeps
    /// up would still occupy a core.
    pub fn rest_ms(&self) -> i32 {
        let has_caught_up = self.playing && self.fast_forward.is_none() && self.owed_ns < 1.0;
        if has_caught_up { REST_MS } else { 0 }
    }

    /// Handles a message from the page, and returns the replies.
    pub fn handle(&mut self, message: ToWorker, clock: Clock) -> Vec<FromWorker> {
        let is_step = matches!(
            message,
            ToWorker::Act(_)
                | ToWorker::Redraw { .. }
                | ToWorker::Redesign { .. }
                | ToWorker::Restart { .. }
                | ToWorker::SwitchBranch { .. }
        );
        match self.carry_out(message, clock) {
            Ok(mut answers) => {
                if is_step {
                    self.record_step(&mut answers);
                }

                answers.extend(self.frame_if_wanted());
                answers
            }
            Err(why) => vec![FromWorker::Refused(why)],
        }
    }

    fn carry_out(&mut self, message: ToWorker, clock: Clock) -> Result<Vec<FromWorker>, String> {
        match message {
            ToWorker::Open { scenario, seed, commands, play } => {
                let scenario = with_readable_error(|| parse(&scenario))?;
                let session =
                    self.open_session(scenario, seed, commands, None).map_err(|error| error.to_string())?;
                return Ok(self.open_new(session, play));
            }
            ToWorker::Speak { texts } => {
                translate(texts.iter().map(|(key, text)| (key.as_str(), text.as_str())));
                return Ok(Vec::new());
            }
            ToWorker::OpenLink { link, play } => {
                let (session, remark) = sharing::open_with(&link, |run| {
                    self.open_session(run.scenario, Some(run.seed), run.commands, None)
                })?;
                let mut answers = self.open_new(session, play);
                answers.extend(remark.map(FromWorker::Remark));
                return Ok(answers);
            }
            ToWorker::Record { .. }
            | ToWorker::MeasureUnder { .. }
            | ToWorker::Measure { .. }
            | ToWorker::Forecast { .. }
            | ToWorker::Redesign { .. }
            | ToWorker::Redraw { .. } => {
                let extensions = self.extensions.ok_or_else(|| text!("worker.part-not-loaded"))?;
                return (extensions.rerun)(self, message);
            }
            ToWorker::Drawn => {
                self.drawn = true;
                return Ok(Vec::new());
            }
            ToWorker::PauseAt { time_ns } => {
                self.pause_at = time_ns.map(SimTime);
                return Ok(Vec::new());
            }
            ToWorker::Speed(speed) => {
                if !(SPEED_MIN..=SPEED_MAX).contains(&speed) {
                    return Err(text!("said.refused.speed", speed, least = SPEED_MIN, most = SPEED_MAX));
                }
                self.speed = speed;
                self.owed_ns = 0.0;
                self.dirty = true;
                return Ok(Vec::new());
            }
            ToWorker::FollowKey(name) => {
                self.follow_key(name);
                return Ok(Vec::new());
            }
            _ => {}
        }
        let session = self.session.as_mut().ok_or_else(|| text!("said.refused.no_run"))?;
        self.dirty = true;
        self.rests |= matches!(message, ToWorker::Rest);
        match message {
            ToWorker::Share => return self.handle_run(message),
            _ if self.rests => self.pause(),
            ToWorker::Play => {
                self.playing = !session.is_over();
                self.last_slice_ms = None;
                self.speed_meter =
                    SpeedMeter { since_ms: clock(), since: session.now(), reached: self.speed };
            }
            ToWorker::Pause => self.pause(),
            ToWorker::RunToEnd => {
                let pause_at = self.pause_at.filter(|pause_at| *pause_at > session.now());
                self.fast_forward = Some(pause_at.map_or(FastForward::Finish, FastForward::Seek));
                self.quiet_until_ms = clock() + HURRIED_FRAME_MS;
            }
            message => return self.handle_run(message),
        }
        Ok(Vec::new())
    }

    /// Handles the messages other than playback controls, such as seeks, commands, edits and undo.
    fn handle_run(&mut self, message: ToWorker) -> Result<Vec<FromWorker>, String> {
        let session = self.session.as_mut().ok_or_else(|| text!("said.refused.no_run"))?;
        match message {
            ToWorker::StepEvent => {
                session.step();
                self.pause();
            }
            ToWorker::Seek { time_ns } => {
                let time = SimTime(time_ns).min(session.end());
                if time < session.now() {
                    session.rewind(time);
                }
                self.fast_forward = Some(FastForward::Seek(time));
            }
            ToWorker::Act(command) => {
                // A seek in progress is finished first, because the command is meant for its target time.
                if let Some(FastForward::Seek(time)) = self.fast_forward.take() {
                    session.run_until(time);
                }
                session.act(command).map_err(|error| error.to_string())?;
            }
            ToWorker::SwitchBranch { id } => session.switch(id).map_err(|error| error.to_string())?,
            ToWorker::Restart { seed } => {
                let play = self.playing;
                let scenario = session.scenario().clone();
                let seed = seed.unwrap_or(session.seed());
                let session = self
                    .open_session(scenario, Some(seed), Vec::new(), self.recording.clone())
                    .map_err(|error| error.to_string())?;
                return Ok(self.open(session, play));
            }
            ToWorker::Undo => return self.travel(History::undo),
            ToWorker::Redo => return self.travel(History::redo),
            ToWorker::Resume { earlier, how } => return self.resume(earlier, how),
            ToWorker::Inspect { cluster, node } => self.inspected = Some((cluster, node)),
            ToWorker::InspectNothing => self.inspected = None,
            ToWorker::Bill { cluster } => self.billed = cluster,
            ToWorker::Share => return Ok(vec![FromWorker::Link(sharing::share(session)?)]),
            // Handled by the caller.
            _ => {}
        }
        Ok(Vec::new())
    }

    /// Continues the run with a scenario that differs only in how it is drawn.
    fn redrawn(&mut self, scenario: Scenario) -> Vec<FromWorker> {
        let Some(session) = &mut self.session else { return Vec::new() };
        session.redraw(scenario);
        // The new layout has the initial labels and new titles, so resend everything.
        self.sent = SentToPage::default();
        let mut answers = vec![FromWorker::Redrawn(Box::new(layout(session)))];
        answers.extend(self.description());
        answers
    }

    pub(super) fn pause(&mut self) {
        self.playing = false;
        self.fast_forward = None;
    }

    /// Whether the run is playing or fast-forwarding.
    fn is_moving(&self) -> bool {
        self.playing || self.fast_forward.is_some()
    }

    /// Whether the run is fast-forwarding.
    pub(super) fn is_fast_forwarding(&self) -> bool {
        self.fast_forward.is_some()
    }

    /// Opens a run of a different scenario, and discards the undo history and the recorded traffic.
    fn open_new(&mut self, session: Session, play: bool) -> Vec<FromWorker> {
        self.as_opened = Some(session.scenario().clone());
        self.steps = None;
        self.typed_key.clear();
        self.recording = None;
        self.recorded_in = RecordedIn::default();
        self.open(session, play)
    }

    fn open(&mut self, session: Session, play: bool) -> Vec<FromWorker> {
        let layout = layout(&session);
        self.session = Some(session);
        self.playing = play;
        self.rests = false;
        self.fast_forward = None;
        self.inspected = None;
        self.dirty = true;
        self.drawn = true;
        self.last_slice_ms = None;
        self.owed_ns = 0.0;
        self.speed_meter = SpeedMeter::default();
        self.sent = SentToPage::default();
        let mut answers = vec![FromWorker::Opened(Box::new(layout))];
        answers.extend(self.description());
        answers
    }

    /// Builds the message that sends the run's scenario to the page.
    fn description(&self) -> Option<FromWorker> {
        let session = self.session.as_ref()?;
        let as_opened = describe(self.as_opened.as_ref()?);
        Some(FromWorker::Scenario { running: describe(session.scenario()), as_opened, kept: keep(session) })
    }

    /// Simulates for about [`SLICE_MS`] of wall time, and returns a frame if the previous frame was drawn.
    pub fn slice(&mut self, clock: Clock) -> Vec<FromWorker> {
        let began = clock();
        if let Some(session) = &mut self.session {
            if let Some(fast_forward) = self.fast_forward {
                if run_fast_forward(session, fast_forward, self.horizon, began + SLICE_MS, clock) {
                    self.fast_forward = None;
                    self.playing &= !session.is_over();
                    // The final frame is sent without waiting for the page.
                    self.drawn |= fast_forward == FastForward::Finish;
                }
                if self.fast_forward.is_none() || began >= self.quiet_until_ms {
                    self.dirty = true;
                    self.quiet_until_ms = began + HURRIED_FRAME_MS;
                }
                self.last_slice_ms = None;
            } else if self.playing {
                self.play(began, clock);
            }
        }
        self.frame_if_wanted()
    }

    /// Advances the run by the simulated time that has become due since playback last advanced.
    fn play(&mut self, began: f64, clock: Clock) {
        let Some(session) = &mut self.session else {
            return;
        };
        let passed_ms = self.last_slice_ms.map_or(0.0, |last| (began - last).clamp(0.0, 100.0));
        self.last_slice_ms = Some(began);
        self.owed_ns += passed_ms * 1e6 * self.speed;
        let before = session.now();
        session.head_for(before + SimDuration((AHEAD_NS * self.speed) as u64));
        let pause_at = self.pause_at.filter(|pause_at| *pause_at > before).unwrap_or(SimTime::MAX);
        let target = (before + SimDuration(self.owed_ns as u64)).min(pause_at).min(self.horizon);
        let deadline = began + SLICE_MS;
        while session.now() < target && !session.is_over() {
            let stride = target.min(session.now() + STRIDE_MAX);
            session.run_until(stride);
            if clock() >= deadline {
                break;
            }
        }
        let went = session.now().since(before).0 as f64;
        // Cap the deficit: a run that cannot keep up just plays slower than requested.
        self.owed_ns = (self.owed_ns - went).clamp(0.0, 40e6 * self.speed);
        self.dirty |= went > 0.0;
        self.speed_meter.measure(began, session.now(), self.speed);
        if session.is_over() || session.now() == pause_at {
            self.playing = false;
            self.dirty = true;
        }
    }
}

impl SpeedMeter {
    fn measure(&mut self, now_ms: f64, now: SimTime, asked: f64) {
        let passed = now_ms - self.since_ms;
        if passed >= 500.0 {
            let went_ms = now.since(self.since).as_ms_f64();
            self.reached = (went_ms / passed).min(asked);
            self.since_ms = now_ms;
            self.since = now;
        }
    }
}

/// Returns the target time of a fast-forward, or the current time if there is none.
fn leads_to(fast_forward: Option<FastForward>, session: &Session) -> SimTime {
    match fast_forward {
        Some(FastForward::Seek(time)) => time,
        Some(FastForward::Finish) => session.end(),
        None => session.now(),
    }
}

/// Fast-forwards until the target time, the wall-clock deadline, or the time at which parallel workers must
/// catch up. Returns whether the target was reached.
fn run_fast_forward(
    session: &mut Session,
    fast_forward: FastForward,
    horizon: SimTime,
    deadline: f64,
    clock: Clock,
) -> bool {
    let target = leads_to(Some(fast_forward), session);
    session.head_for(target);
    while session.now() < target {
        let stride = target.min(session.now() + STRIDE_MAX);
        session.run_until(stride);
        if session.now() >= horizon || clock() >= deadline {
            return session.now() >= target;
        }
    }
    true
}
