//! A run that plays: its worker, what the frames brought, the fast layer, and the clock's controls.
//!
//! The playground has one, and so has every live figure. Whoever has one hears the worker, and hands on what is the player's.

use super::motion::FastLayer;
use super::playground::ChartData;
use super::run::{self, Run};
use super::shared::Shared;
use super::theme::Colours;
use super::worker_link::WorkerLink;
use faultline_session::driver::{SPEED_MAX, SPEED_MIN};
use faultline_session::frame::{Frame, Layout};
use faultline_session::protocol::{FromWorker, ToWorker};
use std::rc::Rc;
use yew::Callback;

/// Simulated time that a step back takes at real-time speed; slower speeds take shorter steps.
const STEP_BACK_NS: f64 = 100e6;
/// Charts are given new data no more often than this, in real milliseconds.
const CHARTS_MS: f64 = 300.0;

pub struct Player {
    worker: Option<WorkerLink>,
    pub fast: FastLayer,
    pub run: Option<Run>,
    /// Names of the run's clusters, and short ones for its charts.
    pub names: Rc<Vec<String>>,
    short_names: Rc<Vec<String>>,
    pub charts: Option<Shared<ChartData>>,
    charts_ms: f64,
    /// The speed that was asked for last, until a frame says so too.
    asked_speed: Option<f64>,
    colours: Rc<Colours>,
    /// Clusters that the charts leave out, by number.
    pub hidden: Rc<Vec<u8>>,
}

impl Player {
    /// Without a worker. `on_drawn` hears when the next frame may come: the worker has to be told.
    pub fn new(on_drawn: Callback<()>) -> Player {
        Player {
            worker: None,
            fast: FastLayer::new(on_drawn),
            run: None,
            names: Rc::default(),
            short_names: Rc::default(),
            charts: None,
            charts_ms: f64::MIN,
            asked_speed: None,
            colours: Rc::new(Colours::read()),
            hidden: Rc::default(),
        }
    }

    /// Starts the worker. The error is the browser's.
    pub fn start(
        &mut self,
        on_message: Callback<FromWorker>,
        on_failure: Callback<String>,
    ) -> Result<(), String> {
        self.worker = Some(WorkerLink::start(on_message, on_failure)?);
        Ok(())
    }

    /// Ends the worker, and whatever it was doing. What it said last stays.
    pub fn stop(&mut self) {
        if let Some(worker) = self.worker.take() {
            worker.stop();
        }
    }

    pub fn has_worker(&self) -> bool {
        self.worker.is_some()
    }

    /// Tells the worker something.
    pub fn tell(&self, said: ToWorker) {
        if let Some(worker) = &self.worker {
            worker.send(said);
        }
    }

    /// The worker has opened a run.
    pub fn opened(&mut self, layout: Layout) {
        self.asked_speed = None;
        self.names = Rc::new(run::names(&layout));
        self.short_names = Rc::new(run::short_names(&layout));
        let run = Run::new(layout);
        self.fast.set_hues(&run.hues);
        self.run = Some(run);
        self.charts = None;
        self.charts_ms = f64::MIN;
    }

    /// The worker has sent a frame. False where there is no run that it can be of.
    pub fn show(&mut self, frame: Frame) -> bool {
        let now_ms = now_ms();
        self.fast.show(&frame);
        let Some(run) = &mut self.run else { return false };
        let redraws_charts = frame.reset || !frame.playing;
        if self.asked_speed == Some(frame.speed) {
            self.asked_speed = None;
        }
        run.hear(frame, now_ms);
        if redraws_charts || now_ms - self.charts_ms >= CHARTS_MS {
            self.draw_charts();
        }
        true
    }

    /// Gives the charts what is known now.
    fn draw_charts(&mut self) {
        self.charts_ms = now_ms();
        if let Some(run) = &self.run {
            let data = ChartData::new(run, &self.short_names, self.colours.clone(), self.hidden.clone());
            self.charts = Some(Shared::new(data));
        }
    }

    /// The theme is another one now.
    pub fn change_colours(&mut self) {
        self.colours = Rc::new(Colours::read());
        self.fast.set_colours((*self.colours).clone());
        self.draw_charts();
    }

    /// Plays, pauses, or plays again from the start.
    pub fn play_or_pause(&self) {
        let Some(run) = &self.run else { return };
        match (run.moment.is_playing, run.moment.is_finished) {
            (true, _) => self.tell(ToWorker::Pause),
            (false, true) => {
                self.tell(ToWorker::Seek { time_ns: 0 });
                self.tell(ToWorker::Play);
            }
            (false, false) => self.tell(ToWorker::Play),
        }
    }

    pub fn step_back(&self) {
        let Some(run) = &self.run else { return };
        let span_ns = (STEP_BACK_NS * self.speed()).clamp(1e3, 1e10) as u64;
        let time_ns = run.moment.time_ns.saturating_sub(span_ns);
        self.tell(ToWorker::Pause);
        self.tell(ToWorker::Seek { time_ns });
    }

    pub fn step_event(&self) {
        self.tell(ToWorker::Pause);
        self.tell(ToWorker::StepEvent);
    }

    pub fn set_speed(&mut self, speed: f64) {
        let speed = speed.clamp(SPEED_MIN, SPEED_MAX);
        self.asked_speed = Some(speed);
        self.tell(ToWorker::Speed(speed));
    }

    /// The speed asked for.
    pub fn speed(&self) -> f64 {
        let of_run = self.run.as_ref().map(|run| run.moment.speed).filter(|speed| *speed > 0.0);
        self.asked_speed.or(of_run).unwrap_or(1.0)
    }

    /// Plays the same scenario with the next seed.
    pub fn new_seed(&self) {
        let Some(run) = &self.run else { return };
        let seed = run.layout.seed.wrapping_add(1);
        self.tell(ToWorker::Restart { seed: Some(seed) });
        self.tell(ToWorker::Play);
    }
}

/// Real milliseconds since the page was opened.
pub fn now_ms() -> f64 {
    web_sys::window().and_then(|window| window.performance()).map_or(0.0, |performance| performance.now())
}
