//! Drives a session for a page: slices of work, frames, messages.
//!
//! Wall time decides how far a slice gets, never what happens in it. A frame is
//! sent when the last one was drawn, so that a slow page gets fewer frames, not
//! a longer queue. The clock is handed in: the same driver runs under test.

mod following;
mod undo;

use super::bill::bill;
use super::frame::{Frame, Line, MarkFrame};
use super::frames::{branch_frames, cluster_frame, fault_frames};
use super::inspector::inspect;
use super::layout::layout;
use super::measured::measure_replay;
use super::protocol::{FromWorker, Steps, ToWorker};
use super::redraw::{Redrawn, describe, field_and_problem, keep, redraw};
use super::replay::{note_on_idle_faults, read_traffic};
use super::run::Session;
use super::sharing;
use faultline_board::History;
use faultline_engine::{SimDuration, SimTime};
use faultline_scenario::{self as scenario, Scenario, ScenarioError, document, parse};
use faultline_texts::{text, translate};
use faultline_workload::recorded::{KeyParts, Recording};
use std::rc::Rc;

/// How long a slice works, in ms of wall time.
const SLICE_MS: f64 = 8.0;
/// How long a run that has caught up with the clock waits for it, in ms: four times in what a screen shows of it.
const REST_MS: i32 = 4;
/// Simulated time between two looks at the clock while running, at most.
const STRIDE_MAX: SimDuration = SimDuration::from_ms(5);
/// Time between two frames of a run that goes as fast as it can, in ms: drawing takes a core from simulating.
const HURRIED_FRAME_MS: f64 = 250.0;
/// A run that plays heads for where it will be after this much wall time, in ns.
const AHEAD_NS: f64 = 0.5e9;
/// Simulated seconds per real second.
pub const SPEED_MIN: f64 = 0.001;
pub const SPEED_MAX: f64 = 100.0;

/// A wall clock in milliseconds.
pub type Clock<'a> = &'a mut dyn FnMut() -> f64;

/// What the page has been told already.
#[derive(Default)]
struct Told {
    leaps: Option<u64>,
    lines: u64,
    marks: usize,
    buckets: usize,
    /// By cluster: the version of the shard map by which its nodes are called.
    labelled: Vec<Option<u32>>,
}

/// Where a run is being taken without regard to speed.
#[derive(Clone, Copy, PartialEq)]
enum Errand {
    /// To a time that was asked for.
    Seek(SimTime),
    /// To the end.
    Finish,
}

/// A session with its speed, and a page that watches it.
pub struct Driver {
    session: Option<Session>,
    /// The scenario as it was before it was redesigned.
    as_opened: Option<Scenario>,
    /// What the run replays in place of generated traffic.
    recording: Option<Rc<Recording>>,
    /// The file that it was read from.
    recorded_in: RecordedIn,
    /// The time that slices stop at, until [lanes](super::lanes) have come there too.
    pub(super) horizon: SimTime,
    /// Wall time before which an errand sends no frame.
    quiet_until_ms: f64,
    playing: bool,
    /// See [`ToWorker::Rest`].
    pub(super) rests: bool,
    speed: f64,
    /// Where playing pauses by itself.
    pause_at: Option<SimTime>,
    errand: Option<Errand>,
    inspected: Option<(u8, u16)>,
    /// The cluster whose bill is asked for.
    billed: Option<u8>,
    /// The page has drawn the last frame.
    drawn: bool,
    /// Something changed since the last frame.
    dirty: bool,
    /// Wall time of the last slice that played, and simulated time owed since then.
    last_slice_ms: Option<f64>,
    owed_ns: f64,
    speed_meter: SpeedMeter,
    told: Told,
    /// None until a page asks for a history.
    steps: Option<Steps>,
}

/// A file of recorded traffic, and how it was read.
#[derive(Default)]
struct RecordedIn {
    file_name: String,
    text: String,
    time_scale: f64,
    key: KeyParts,
}

/// How fast the last second went.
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
        Driver {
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
            errand: None,
            inspected: None,
            billed: None,
            drawn: true,
            dirty: false,
            last_slice_ms: None,
            owed_ns: 0.0,
            speed_meter: SpeedMeter::default(),
            told: Told::default(),
            steps: None,
        }
    }

    /// The run that is open, unless it [rests](ToWorker::Rest).
    pub fn session(&self) -> Option<&Session> {
        self.session.as_ref().filter(|_| !self.rests)
    }

    /// What the run replays, the name of its file, and how its times were scaled; none where traffic is generated.
    pub fn recording(&self) -> Option<(&Recording, &str, f64)> {
        let RecordedIn { file_name, time_scale, .. } = &self.recorded_in;
        self.recording.as_deref().map(|recording| (recording, file_name.as_str(), *time_scale))
    }

    /// Whether [`slice`](Self::slice) has something to do.
    pub fn wants_slice(&self) -> bool {
        self.session.is_some() && (self.playing || self.errand.is_some() || self.wants_frame())
    }

    fn wants_frame(&self) -> bool {
        self.dirty && self.drawn && !self.rests
    }

    /// How long the next slice can wait, in ms. Without that, a run that keeps up would keep a core busy all the same.
    pub fn rest_ms(&self) -> i32 {
        let has_caught_up = self.playing && self.errand.is_none() && self.owed_ns < 1.0;
        if has_caught_up { REST_MS } else { 0 }
    }

    /// Carries out what the page asks for.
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
                answers.extend(is_step.then(|| self.record_step()).flatten());
                answers.extend(self.frame_if_wanted());
                answers
            }
            Err(why) => vec![FromWorker::Refused(why)],
        }
    }

    fn carry_out(&mut self, message: ToWorker, clock: Clock) -> Result<Vec<FromWorker>, String> {
        match message {
            ToWorker::Open { scenario, seed, commands, play } => {
                let scenario = parse(&scenario).map_err(|error| error.to_string())?;
                let session =
                    Session::open(scenario, seed, commands, None).map_err(|error| error.to_string())?;
                return Ok(self.open_new(session, play));
            }
            ToWorker::Speak { texts } => {
                translate(texts.iter().map(|(key, text)| (key.as_str(), text.as_str())));
                return Ok(Vec::new());
            }
            ToWorker::OpenLink { link, play } => {
                let (session, remark) = sharing::open(&link)?;
                let mut answers = self.open_new(session, play);
                answers.extend(remark.map(FromWorker::Remark));
                return Ok(answers);
            }
            ToWorker::Record { file_name, text, time_scale, key } => {
                return self.record(&file_name, &text, time_scale, key);
            }
            ToWorker::MeasureUnder { text, key } => {
                self.recording = Some(Rc::new(read_traffic(&text, 1.0, key)?));
                return Ok(Vec::new());
            }
            ToWorker::Measure { scenario, seed, cluster } => {
                let measured = parse(&scenario)
                    .and_then(|scenario| {
                        measure_replay(scenario, seed, cluster.into(), self.recording.clone())
                    })
                    .map_err(|error| error.to_string())?;
                return Ok(vec![FromWorker::Measured(measured)]);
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
                self.errand = Some(pause_at.map_or(Errand::Finish, Errand::Seek));
                self.quiet_until_ms = clock() + HURRIED_FRAME_MS;
            }
            message => return self.handle_run(message),
        }
        Ok(Vec::new())
    }

    /// Carries out what goes beyond playing the open run.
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
                self.errand = Some(Errand::Seek(time));
            }
            ToWorker::Act(command) => {
                // A seek that is under way is finished first: the command is meant for where it leads.
                if let Some(Errand::Seek(time)) = self.errand.take() {
                    session.run_until(time);
                }
                session.act(command).map_err(|error| error.to_string())?;
            }
            ToWorker::SwitchBranch { id } => session.switch(id).map_err(|error| error.to_string())?,
            ToWorker::Restart { seed } => {
                let play = self.playing;
                let scenario = session.scenario().clone();
                let seed = seed.unwrap_or(session.seed());
                let session = Session::open(scenario, Some(seed), Vec::new(), self.recording.clone())
                    .map_err(|error| error.to_string())?;
                return Ok(self.open(session, play));
            }
            ToWorker::Redesign { scenario } => {
                let (seed, play) = (session.seed(), self.playing || session.is_over());
                return Ok(match redesigned(&scenario, seed, self.recording.clone()) {
                    Ok(session) => self.open(session, play),
                    Err(error) => vec![redesign_refused(&error)],
                });
            }
            ToWorker::Redraw { scenario } => {
                let (play, moment) = (self.playing, leads_to(self.errand, session));
                return Ok(match redraw(&scenario, session, self.recording.clone()) {
                    Ok(Redrawn::Alike(scenario)) => self.redrawn(*scenario),
                    Ok(Redrawn::Anew(session)) => {
                        let answers = self.open(*session, play);
                        self.errand = Some(Errand::Seek(moment));
                        answers
                    }
                    Err(error) => vec![redesign_refused(&error)],
                });
            }
            ToWorker::Undo => return self.travel(History::undo),
            ToWorker::Redo => return self.travel(History::redo),
            ToWorker::Resume { earlier, how } => return self.resume(earlier, how),
            ToWorker::Inspect { cluster, node } => self.inspected = Some((cluster, node)),
            ToWorker::InspectNothing => self.inspected = None,
            ToWorker::Bill { cluster } => self.billed = cluster,
            ToWorker::Share => return Ok(vec![FromWorker::Link(sharing::share(session)?)]),
            // Carried out by the caller.
            _ => {}
        }
        Ok(Vec::new())
    }

    /// Lets the run go on with a scenario that runs alike.
    fn redrawn(&mut self, scenario: Scenario) -> Vec<FromWorker> {
        let Some(session) = &mut self.session else { return Vec::new() };
        session.redraw(scenario);
        // A layout has the labels of the beginning, and the story is read with other titles.
        self.told = Told::default();
        let mut answers = vec![FromWorker::Redrawn(Box::new(layout(session)))];
        answers.extend(self.description());
        answers
    }

    pub(super) fn pause(&mut self) {
        self.playing = false;
        self.errand = None;
    }

    /// Whether it goes as fast as it can.
    pub(super) fn is_hurried(&self) -> bool {
        self.errand.is_some()
    }

    /// Opens a run of another scenario.
    fn open_new(&mut self, session: Session, play: bool) -> Vec<FromWorker> {
        self.as_opened = Some(session.scenario().clone());
        self.steps = None;
        self.recording = None;
        self.recorded_in = RecordedIn::default();
        self.open(session, play)
    }

    fn open(&mut self, session: Session, play: bool) -> Vec<FromWorker> {
        let layout = layout(&session);
        self.session = Some(session);
        self.playing = play;
        self.rests = false;
        self.errand = None;
        self.inspected = None;
        self.dirty = true;
        self.drawn = true;
        self.last_slice_ms = None;
        self.owed_ns = 0.0;
        self.speed_meter = SpeedMeter::default();
        self.told = Told::default();
        let mut answers = vec![FromWorker::Opened(Box::new(layout))];
        answers.extend(self.description());
        answers
    }

    /// The scenario of the run.
    fn description(&self) -> Option<FromWorker> {
        let session = self.session.as_ref()?;
        let as_opened = describe(self.as_opened.as_ref()?);
        Some(FromWorker::Scenario { running: describe(session.scenario()), as_opened, kept: keep(session) })
    }

    fn record(
        &mut self,
        file_name: &str,
        text: &str,
        time_scale: f64,
        key: KeyParts,
    ) -> Result<Vec<FromWorker>, String> {
        let session = self.session.as_ref().ok_or_else(|| text!("said.refused.no_run"))?;
        let recording =
            read_traffic(text, time_scale, key).map_err(|error| format!("{file_name}: {error}"))?;
        let idle = note_on_idle_faults(session.scenario());
        let said = FromWorker::Recorded {
            taken: recording.taken,
            skipped: recording.skipped,
            first_skipped: recording.account.reasons.iter().map(ToString::to_string).collect(),
            notes: recording.account.notes.iter().cloned().chain(idle).collect(),
        };
        let scenario = session.scenario().clone();
        let seed = session.seed();
        let recording = Some(Rc::new(recording));
        let session = Session::open(scenario, Some(seed), Vec::new(), recording.clone())
            .map_err(|error| error.to_string())?;
        self.recording = recording;
        self.recorded_in =
            RecordedIn { file_name: file_name.to_string(), text: text.to_string(), time_scale, key };
        let mut answers = self.open(session, true);
        answers.push(said);
        Ok(answers)
    }

    /// Works for about [`SLICE_MS`] and sends a frame if the last one was drawn.
    pub fn slice(&mut self, clock: Clock) -> Vec<FromWorker> {
        let began = clock();
        if let Some(session) = &mut self.session {
            if let Some(errand) = self.errand {
                if run_errand(session, errand, self.horizon, began + SLICE_MS, clock) {
                    self.errand = None;
                    self.playing &= !session.is_over();
                    // The result does not wait for the page to ask.
                    self.drawn |= errand == Errand::Finish;
                }
                if self.errand.is_none() || began >= self.quiet_until_ms {
                    self.dirty = true;
                    self.quiet_until_ms = began + HURRIED_FRAME_MS;
                }
                self.last_slice_ms = None;
            } else if self.playing {
                self.play(began, clock);
            }
        }
        self.frame_if_wanted().into_iter().collect()
    }

    /// Goes on by the simulated time that has come due since the last slice.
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
        // What could not be done in time is not owed for ever: the run is slower than asked.
        self.owed_ns = (self.owed_ns - went).clamp(0.0, 40e6 * self.speed);
        self.dirty |= went > 0.0;
        self.speed_meter.measure(began, session.now(), self.speed);
        if session.is_over() || session.now() == pause_at {
            self.playing = false;
            self.dirty = true;
        }
    }

    fn frame_if_wanted(&mut self) -> Option<FromWorker> {
        if !self.wants_frame() {
            return None;
        }
        let frame = self.frame()?;
        self.dirty = false;
        self.drawn = false;
        Some(FromWorker::Frame(Box::new(frame)))
    }

    fn frame(&mut self) -> Option<Frame> {
        let session = self.session.as_ref()?;
        let reset = self.told.leaps != Some(session.leaps());
        if reset {
            self.told = Told { leaps: Some(session.leaps()), ..Told::default() };
        }
        let series_from = self.told.buckets;
        let runs = session.clusters();
        self.told.labelled.resize(runs.len(), None);
        let labelled = self.told.labelled.iter_mut();
        let clusters: Vec<_> = runs
            .iter()
            .zip(labelled)
            .map(|(run, labelled)| {
                let frame = cluster_frame(session, run, series_from, *labelled);
                *labelled = run.map_version();
                frame
            })
            .collect();
        self.told.buckets += clusters.iter().map(|cluster| cluster.series.len()).min().unwrap_or(0);
        let story = session.state().story();
        let narration: Vec<Line> = story.since(self.told.lines).cloned().collect();
        self.told.lines = story.changes();
        let marks = session.state().marks();
        let new_marks = marks.iter().skip(self.told.marks);
        let new_marks = new_marks.map(|mark| MarkFrame {
            at_ns: mark.at_ns,
            cluster: mark.cluster,
            is_promised: mark.is_promised,
        });
        self.told.marks = marks.len();
        Some(Frame {
            time_ns: session.now().0,
            frontier_ns: session.frontier().0,
            playing: self.playing || self.errand.is_some(),
            leads_to_ns: self.errand.map(|errand| leads_to(Some(errand), session).0),
            finished: session.is_over(),
            speed: self.speed,
            reached_speed: self.speed_meter.reached,
            trace_hash: session.trace_hash(),
            events: session.events(),
            clusters,
            faults: fault_frames(session),
            branches: branch_frames(session),
            narration,
            marks: new_marks.collect(),
            series_from: series_from as u32,
            reset,
            inspector: self.inspected.and_then(|(cluster, node)| inspect(session, cluster, node)),
            bill: self.billed.and_then(|cluster| bill(session, cluster)).map(Box::new),
        })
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

/// Where a run will stand when its errand is done; where it stands, if it has none.
fn leads_to(errand: Option<Errand>, session: &Session) -> SimTime {
    match errand {
        Some(Errand::Seek(time)) => time,
        Some(Errand::Finish) => session.end(),
        None => session.now(),
    }
}

/// Goes on until the errand is done (true) or the time is up.
fn run_errand(session: &mut Session, errand: Errand, horizon: SimTime, deadline: f64, clock: Clock) -> bool {
    let target = leads_to(Some(errand), session);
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

fn redesigned(scenario: &str, seed: u64, recording: Option<Rc<Recording>>) -> Result<Session, ScenarioError> {
    // As a tree: nobody wrote this text, so that no message should name its lines.
    let tree = document::parse_tree(scenario).unwrap_or_default();
    let scenario = scenario::parse::from_tree(&tree, None)?;
    Session::open(scenario, Some(seed), Vec::new(), recording)
}

fn redesign_refused(error: &ScenarioError) -> FromWorker {
    let (field, problem) = field_and_problem(error);
    FromWorker::RedesignRefused { field, problem }
}
