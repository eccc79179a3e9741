//! The right-sizing page's state: the form, the workers and the results.

use super::view::SizingPage;
use super::work::{Row, SWEEP_RUNS_MAX, Work};
use super::{AnySizing, Mode};
use crate::number::{count, dollars};
use crate::route;
use crate::view::draw;
use crate::worker_pool::{WorkerEvent, WorkerPool, pool_size};
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_judge::sizing::Target;
use faultline_page_state::shared::Shared;
use faultline_quantity::typed::Typed;
use faultline_scenario::Scenario;
use faultline_scenario::design::Design;
use faultline_scenario::parse::from_tree;
use faultline_session::forecast::Forecast;
use faultline_sweep::ahead::{Ahead, Task};
use faultline_sweep::plan::{Plan, Seeds};
use faultline_sweep::right_size::Search;
use faultline_sweep::space::{KNOBS, Space};
use faultline_texts::text;
use serde_json::Value;
use yew::{Callback, Html};

/// Maximum number of workers. Each holds a simulation in memory.
const WORKERS_MAX: usize = 32;
/// Default number of runs in a search.
const RUNS: f64 = 60.0;
pub const RUNS_MAX: f64 = 1_000.0;

/// Number of limits, such as p99 latency, that a cost search can require. The last `OF_VIEWS` apply only to a
/// counting service.
const LIMITS: usize = 8;
const OF_VIEWS: usize = 3;

/// Returns the label and unit of each limit that a cost search can require, in form order.
pub fn limits() -> [(&'static str, &'static str); LIMITS] {
    [
        (text!("sizing.read-limit"), "ms"),
        (text!("sizing.write-limit"), "ms"),
        (text!("sizing.succeed-limit"), "%"),
        (text!("sizing.stale-limit"), "%"),
        (text!("sizing.lost-limit"), ""),
        (text!("sizing.readable-limit"), "ms"),
        (text!("sizing.missing-limit"), ""),
        (text!("sizing.twice-limit"), ""),
    ]
}

/// A message for the right-sizing page.
pub enum Act {
    Mode(Mode),
    Cluster(u8),
    Limit(usize, Typed),
    Runs(Typed),
    Vary(String),
    Seeds(String),
    Start,
    Cancel,
    WorkerEvent(WorkerEvent),
}

/// The values in the right-sizing form.
#[derive(Clone, PartialEq)]
pub struct Form {
    pub mode: Mode,
    pub cluster: u8,
    pub limits: [Typed; LIMITS],
    pub runs: Typed,
    /// The parameters to sweep: one setting path with its values per line.
    pub vary: String,
    pub seeds: String,
}

/// A snapshot of everything that the right-sizing page displays.
#[derive(Clone, PartialEq)]
pub struct Snapshot {
    pub title: String,
    pub clusters: Vec<String>,
    /// Whether each cluster has a counting service.
    pub count_views: Vec<bool>,
    /// The URL fragment of the page to go back to.
    pub back: String,
    pub form: Form,
    pub is_running: bool,
    pub done: usize,
    pub runs: usize,
    pub status: String,
    /// A description of the search space, or `None` for a sweep.
    pub range: Option<String>,
    pub refusal: Option<String>,
    pub rows: Vec<Row>,
    pub forecast: Forecast,
}

/// A right-sizing search or parameter sweep of one scenario.
pub struct Sizing {
    traffic: Option<super::Traffic>,
    scenario: Scenario,
    seed: u64,
    send: Callback<Act>,
    work: Option<Work>,
    /// A run of a forecast has no task.
    workers: WorkerPool<Option<Task>>,
    runs_max: usize,
    links: Vec<Option<String>>,
    now: Shared<Snapshot>,
}

impl Sizing {
    /// Creates the right-sizing state for the playground's running scenario. Returns `None` if the scenario
    /// is invalid.
    pub fn new(
        running: &Value,
        traffic: Option<super::Traffic>,
        seed: u64,
        (cluster, mode): (u8, Mode),
        send: Callback<Act>,
    ) -> Option<Sizing> {
        let scenario = from_tree(running, None).ok()?;
        let checks = &scenario.checks;
        let limits = [
            Typed::Number(checks.latency_ms_p99_max.unwrap_or(20.0)),
            Typed::Number(checks.latency_ms_p99_max.unwrap_or(50.0)),
            Typed::Number(checks.success_share_min.map_or(99.9, |share| share * 100.0)),
            Typed::Nothing,
            Typed::Number(checks.lost_acknowledged_writes_max.map_or(0.0, |lost| lost as f64)),
            Typed::Number(5_000.0),
            Typed::Number(0.0),
            Typed::Number(0.0),
        ];
        let vary = "workload.rate_per_s=500,1000,2000".to_string();
        let form = Form { mode, cluster, limits, runs: Typed::Number(RUNS), vary, seeds: format!("{seed}") };
        let now = Snapshot {
            title: scenario.title.clone(),
            clusters: scenario.clusters.iter().map(|cluster| cluster.name().to_string()).collect(),
            count_views: scenario
                .clusters
                .iter()
                .map(|cluster| Design::of(cluster).counts_events())
                .collect(),
            back: route::hash(),
            form,
            is_running: false,
            done: 0,
            runs: 0,
            status: String::new(),
            range: None,
            refusal: None,
            rows: Vec::new(),
            forecast: Forecast::default(),
        };
        let mut sizing = Sizing {
            scenario,
            seed,
            send,
            work: None,
            traffic,
            workers: WorkerPool::new(),
            runs_max: 0,
            links: Vec::new(),
            now: Shared::new(now),
        };
        // The forecast has nothing to fill in.
        if mode == Mode::Year {
            sizing.act(Act::Start);
        }
        Some(sizing)
    }

    fn broke(&mut self, why: String, now: &mut Snapshot) {
        self.workers.stop_all();
        now.is_running = false;
        now.refusal = Some(text!("sizing.broke", why));
    }

    /// Starts the search or sweep that the form describes. The error is a message for the user.
    fn begin(&mut self, form: &Form) -> Result<(), String> {
        if form.mode == Mode::Year {
            self.workers.start(&self.send.reform(Act::WorkerEvent))?;
            self.continue_forecast(Forecast::default(), form.cluster);
            return Ok(());
        }
        let asked = target(form, self.now.limits_shown())?;
        let target = asked.with_success(&self.scenario);
        let work = if form.mode == Mode::Sweep {
            let lines: Vec<String> =
                form.vary.lines().filter(|line| !line.trim().is_empty()).map(str::to_string).collect();
            let seeds = form.seeds.parse::<Seeds>().map_err(|error| error.to_string())?;
            let plan = Plan::new(&self.scenario, &lines, Some(seeds)).map_err(|error| error.to_string())?;
            if plan.runs() > SWEEP_RUNS_MAX {
                return Err(text!("sizing.too-many", runs = count(plan.runs()), most = SWEEP_RUNS_MAX));
            }
            let runs = plan.runs() as usize;
            Work::Sweep {
                results: vec![None; runs],
                undecided: vec![Vec::new(); runs],
                plan: Box::new(plan),
                target,
                cluster: usize::from(form.cluster),
                next: 0,
            }
        } else {
            if asked.is_empty() {
                return Err(text!("sizing.no-target").to_string());
            }
            let runs = form.runs.number().filter(|runs| (1.0..=RUNS_MAX).contains(runs));
            self.runs_max = runs.ok_or_else(|| text!("sizing.no-runs", most = RUNS_MAX))? as usize;
            let space = Space::new(&self.scenario, usize::from(form.cluster), KNOBS);
            Work::Search(Box::new(Ahead::new(
                Search::new(space, target, self.seed, self.runs_max),
                pool_size(WORKERS_MAX),
            )))
        };
        self.work = Some(work);
        self.links.clear();

        let heard = self.send.reform(Act::WorkerEvent);
        for _ in 0..pool_size(WORKERS_MAX) {
            let link = self.workers.start(&heard)?;
            if let Some((text, key)) = &self.traffic {
                link.send(ToWorker::MeasureUnder { text: text.to_string(), key: *key });
            }
        }
        self.feed();
        Ok(())
    }

    fn continue_forecast(&mut self, so_far: Forecast, cluster: u8) {
        let scenario = serde_json::to_string(&self.scenario).expect("a scenario is JSON");
        self.workers.submit(
            None,
            ToWorker::Forecast { scenario, seed: self.seed, cluster, so_far: Box::new(so_far) },
        );
    }

    /// Assigns runs to all idle workers.
    fn feed(&mut self) {
        let Some(work) = &mut self.work else { return };
        let cluster = self.now.form.cluster;
        while self.workers.has_idle()
            && let Some((task, scenario, seed)) = work.take()
        {
            self.workers.submit(Some(task), ToWorker::Measure { scenario, seed, cluster });
        }
        work.add_links(&mut self.links, self.seed);
    }
}

impl AnySizing for Sizing {
    fn act(&mut self, act: Act) -> bool {
        let mut now = (*self.now).clone();
        let form = &mut now.form;
        match act {
            Act::Mode(mode) => (form.mode, now.refusal) = (mode, None),
            Act::Cluster(cluster) => form.cluster = cluster,
            Act::Limit(place, typed) => form.limits[place] = typed,
            Act::Runs(typed) => form.runs = typed,
            Act::Vary(text) => form.vary = text,
            Act::Seeds(text) => form.seeds = text,
            Act::Start => {
                self.workers.stop_all();
                if now.form.mode == Mode::Year {
                    now.forecast = Forecast::default();
                }
                now.refusal = self.begin(&now.form).err();
                now.is_running = now.refusal.is_none();
            }
            Act::Cancel => {
                self.workers.stop_all();
                now.is_running = false;
                now.status = text!("sizing.cancelled").to_string();
                self.now = Shared::new(now);
                return true;
            }
            Act::WorkerEvent(WorkerEvent(worker, _)) if !self.workers.contains(worker) => return false,
            Act::WorkerEvent(WorkerEvent(worker, reply)) => match reply {
                Ok(FromWorker::Measured(measured)) => {
                    let (Some(work), Some(Some(task))) = (&mut self.work, self.workers.finish(worker)) else {
                        return false;
                    };
                    work.receive(task, measured);
                    self.feed();
                    now.is_running = self.work.as_ref().is_some_and(|work| !work.is_over());
                    if !now.is_running {
                        self.workers.stop_all();
                    }
                }
                Ok(FromWorker::Forecast(forecast)) => {
                    self.workers.finish(worker);
                    (now.is_running, now.forecast) = (!forecast.is_complete(), *forecast);
                    if now.is_running {
                        self.continue_forecast(now.forecast.clone(), now.form.cluster);
                    } else {
                        self.workers.stop_all();
                    }
                }
                Ok(FromWorker::Refused(why)) if now.form.mode == Mode::Year => {
                    self.workers.stop_all();
                    (now.is_running, now.refusal) = (false, Some(why));
                }
                Ok(FromWorker::Refused(why)) | Err(why) => self.broke(why, &mut now),
                _ => return false,
            },
        }
        if let Some(work) = &self.work {
            (now.done, now.runs) = work.progress(self.runs_max);
            now.rows = work.rows(&self.links);
            // A share link cannot hold recorded traffic, so link to the route that replays the page's copy.
            for link in
                now.rows.iter_mut().filter_map(|row| row.link.as_mut()).filter(|_| self.traffic.is_some())
            {
                *link = route::traffic_over(link).trim_start_matches('#').to_string();
            }
            now.status = status(work, &now);
            now.range =
                if let Work::Search(ahead) = work { Some(ahead.search.space().range()) } else { None };
        }
        self.now = Shared::new(now);
        true
    }

    fn view(&self) -> Html {
        draw(SizingPage { now: self.now.clone(), send: self.send.clone() })
    }
}

impl Snapshot {
    /// Returns how many of the cost search's limits apply to the selected cluster.
    pub fn limits_shown(&self) -> usize {
        let counts_views = self.count_views.get(usize::from(self.form.cluster)) == Some(&true);
        if counts_views { LIMITS } else { LIMITS - OF_VIEWS }
    }
}

/// Builds the requirements of the cost search from the form's first `shown` limits.
fn target(form: &Form, shown: usize) -> Result<Target, String> {
    let mut numbers = [None; LIMITS];
    for (place, (limit, _)) in limits().into_iter().enumerate().take(shown) {
        let typed = &form.limits[place];
        if matches!(typed, Typed::Unclear(_)) {
            return Err(text!("sizing.no-number", limit));
        }
        numbers[place] = typed.number();
    }
    let [read_ms_p99_max, write_ms_p99_max, success, stale, lost, shown_ms_p99_max, missing, twice] = numbers;
    Ok(Target {
        read_ms_p99_max,
        write_ms_p99_max,
        success_share_min: success.map(|percent| percent / 100.0),
        stale_share_max: stale.map(|percent| percent / 100.0),
        lost_writes_max: lost.map(|lost| lost as u64),
        shown_ms_p99_max,
        views_missing_max: missing.map(|missing| missing as u64),
        views_twice_max: twice.map(|twice| twice as u64),
    })
}

fn status(work: &Work, now: &Snapshot) -> String {
    let Work::Search(ahead) = work else {
        let ended = if now.is_running { text!("sizing.sweeps") } else { text!("sizing.swept") };
        return match work {
            Work::Sweep { plan, .. } if plan.unusable_runs() > 0 => {
                format!("{ended} {}", text!("sizing.unusable", count = count(plan.unusable_runs())))
            }
            _ => ended.to_string(),
        };
    };
    let search = &ahead.search;
    let ended = match (now.is_running, search.is_exhausted()) {
        (true, _) => text!("sizing.searches"),
        (false, true) => text!("sizing.exhausted"),
        (false, false) => text!("sizing.used-up"),
    };
    let found = match (search.best(), search.closest()) {
        (Some(best), _) => {
            let (best, first) = (&search.points[best], &search.points[0]);
            let (usd, usd_now) = (dollars(best.usd_per_month()), dollars(first.usd_per_month()));
            let cheapest =
                if now.is_running { text!("sizing.best-so-far", usd) } else { text!("sizing.best", usd) };
            let as_it_is = if first.meets() {
                text!("sizing.as-it-is", usd = usd_now)
            } else {
                text!("sizing.as-it-is-misses", usd = usd_now)
            };
            let staler = search.staler_percent().map_or(String::new(), |(then, now)| {
                text!("sizing.staler", then = format_args!("{then:.1}"), now = format_args!("{now:.1}"))
            });
            format!("{cheapest} {as_it_is} {staler}").trim_end().to_string()
        }
        (None, Some(closest)) if !now.is_running => {
            text!(
                "sizing.nothing",
                closest = search.space().differences(&search.points[closest].configuration)
            )
        }
        _ => String::new(),
    };
    let left_out = if search.is_narrowed_by_faults() { text!("sizing.narrowed") } else { "" };
    format!("{ended} {found} {left_out}").trim_end().to_string()
}
