//! Playback of a run: its worker, the state built from frames, the animation layer and the playback controls.
//!
//! The playground and every live figure each own a [`Player`]. The owner receives the worker's messages and
//! forwards layouts and frames to it.

use crate::motion::FastLayer;
use crate::playground::ChartData;
use crate::theme::Colours;
use crate::worker_link::WorkerLink;
use faultline_driver::driver::{SPEED_MAX, SPEED_MIN};
use faultline_driver::protocol::FromWorker;
use faultline_driver::protocol::ToWorker;
use faultline_page_state::run::{self, Run};
use faultline_page_state::shared::Shared;
use faultline_session::frames::Frame;
use faultline_words::frame::Layout;
use std::rc::Rc;
use yew::Callback;

/// Simulated duration of one step back at 1× speed, in ns. It scales with the speed.
const STEP_BACK_NS: f64 = 100e6;
/// Minimum interval between chart updates, in wall-clock ms.
const CHARTS_MS: f64 = 300.0;

pub struct Player {
    worker: Option<WorkerLink>,
    pub fast: FastLayer,
    pub run: Option<Run>,
    /// The names of the run's clusters.
    pub names: Rc<Vec<String>>,
    short_names: Rc<Vec<String>>,
    pub charts: Option<Shared<ChartData>>,
    charts_ms: f64,
    /// The most recently requested playback speed, until the worker confirms it.
    asked_speed: Option<f64>,
    colours: Rc<Colours>,
    /// Indexes of the clusters omitted from the charts.
    pub hidden: Rc<Vec<u8>>,
    /// The worker's latest answer about rows, which lazily loaded code decodes.
    pub rows: Option<Rc<Vec<u8>>>,
}

impl Player {
    /// Creates a player without a worker. The owner must forward `on_drawn` to the worker, to request its
    /// next update.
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
            rows: None,
        }
    }

    /// Starts the simulation worker. The error comes from the browser.
    pub fn start(
        &mut self,
        on_message: Callback<FromWorker>,
        on_failure: Callback<String>,
    ) -> Result<(), String> {
        self.worker = Some(WorkerLink::start(on_message, on_failure)?);
        Ok(())
    }

    /// Terminates the worker. The last received state stays on screen.
    pub fn stop(&mut self) {
        if let Some(worker) = self.worker.take() {
            worker.stop();
        }
    }

    pub fn has_worker(&self) -> bool {
        self.worker.is_some()
    }

    /// Sends a message to the worker, if there is one.
    pub fn send_to_worker(&self, message: ToWorker) {
        if let Some(worker) = &self.worker {
            worker.send(message);
        }
    }

    /// Resets the player for a run that the worker has just opened.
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

    /// Applies a state update from the worker. Returns `false` if no run is open.
    pub fn show(&mut self, frame: Frame) -> bool {
        let now_ms = now_ms();
        self.fast.show(&frame);
        let Some(run) = &mut self.run else { return false };
        let redraws_charts = frame.reset || !frame.playing;
        if self.asked_speed == Some(frame.speed) {
            self.asked_speed = None;
        }
        run.apply_frame(frame, now_ms);
        if redraws_charts || now_ms - self.charts_ms >= CHARTS_MS {
            self.draw_charts();
        }
        true
    }

    /// Rebuilds the chart data from the current run.
    fn draw_charts(&mut self) {
        self.charts_ms = now_ms();
        if let Some(run) = &self.run {
            let data = ChartData::new(run, &self.short_names, self.colours.clone(), self.hidden.clone());
            self.charts = Some(Shared::new(data));
        }
    }

    /// Rereads the colours after a theme change.
    pub fn change_colours(&mut self) {
        self.colours = Rc::new(Colours::read());
        self.fast.set_colours((*self.colours).clone());
        self.draw_charts();
    }

    /// Plays, pauses, or plays again from the start.
    pub fn play_or_pause(&self) {
        let Some(run) = &self.run else { return };
        match (run.moment.is_playing, run.moment.is_finished) {
            (true, _) => self.send_to_worker(ToWorker::Pause),
            (false, true) => {
                self.send_to_worker(ToWorker::Seek { time_ns: 0 });
                self.send_to_worker(ToWorker::Play);
            }
            (false, false) => self.send_to_worker(ToWorker::Play),
        }
    }

    pub fn step_back(&self) {
        let Some(run) = &self.run else { return };
        let span_ns = (STEP_BACK_NS * self.speed()).clamp(1e3, 1e10) as u64;
        let time_ns = run.moment.time_ns.saturating_sub(span_ns);
        self.send_to_worker(ToWorker::Pause);
        self.send_to_worker(ToWorker::Seek { time_ns });
    }

    pub fn step_event(&self) {
        self.send_to_worker(ToWorker::Pause);
        self.send_to_worker(ToWorker::StepEvent);
    }

    pub fn set_speed(&mut self, speed: f64) {
        let speed = speed.clamp(SPEED_MIN, SPEED_MAX);
        self.asked_speed = Some(speed);
        self.send_to_worker(ToWorker::Speed(speed));
    }

    /// Returns the requested playback speed, in simulated seconds per real second.
    pub fn speed(&self) -> f64 {
        let of_run = self.run.as_ref().map(|run| run.moment.speed).filter(|speed| *speed > 0.0);
        self.asked_speed.or(of_run).unwrap_or(1.0)
    }

    /// Plays the same scenario with the next seed.
    pub fn new_seed(&self) {
        let Some(run) = &self.run else { return };
        let seed = run.layout.seed.wrapping_add(1);
        self.send_to_worker(ToWorker::Restart { seed: Some(seed) });
        self.send_to_worker(ToWorker::Play);
    }
}

/// Real milliseconds since the page was opened.
pub fn now_ms() -> f64 {
    web_sys::window().and_then(|window| window.performance()).map_or(0.0, |performance| performance.now())
}
