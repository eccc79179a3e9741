//! *In a year*: runs a design again with the rows that its own requests will have added, to find what gives out first.
//!
//! The first run counts the new rows. Every later one declares larger tables, and is otherwise the same. After some
//! fixed days, further runs narrow down the day of the first failure.

use crate::link::ShareLink;
use crate::run::Session;
use faultline_cluster::run::ClusterRun;
use faultline_describe::status::Space;
use faultline_quantity::Unit;
use faultline_scenario::Scenario;
use faultline_scenario::design::{Design, as_drawn};
use faultline_scenario::parse::parse;
use faultline_scenario::schema::{ClusterSection, PartSection};
use faultline_scenario::tables::has_tables;
use faultline_texts::text;
use faultline_words::explanation::{Names, part_title, sentence};
use serde::{Deserialize, Serialize};

const DAY_S: u64 = 86_400;
const YEAR: u32 = 365;
/// The days that are always run.
const DAYS: [u32; 5] = [0, 30, 91, 182, YEAR];
/// The share of requests that has to succeed, unless the scenario's checks name one.
const SUCCESS_MIN: f64 = 0.999;
/// From this share of pages read from disk on, the data has outgrown the memory.
const OUTGROWN: f64 = 0.01;
/// The largest size that a table can declare.
const ROWS_MAX: f64 = 1e12;

/// The runs so far. [`Forecast::advance`] adds one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Forecast {
    /// The tables that grow or shrink.
    pub tables: Vec<Growth>,
    /// Sorted by day.
    pub points: Vec<Point>,
    /// The day and the scenario (JSON) of the next run.
    next: Option<(u32, String)>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Growth {
    pub name: String,
    pub rows: u64,
    /// For growing ages in seconds, the rows gained in each second that live until then.
    rates: Vec<(u64, f64)>,
}

/// One run, with the tables as they will be on a day.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Point {
    pub day: u32,
    pub stored_gb: f64,
    /// How full the fullest disk of a fixed size is.
    pub disk_share: Option<f64>,
    /// The share of all uses of a page that had to read the disk, in the store where it is largest, and that store.
    pub page_miss_share: f64,
    pub store_missing_most: String,
    pub read_ms_p99: Option<f64>,
    pub write_ms_p99: Option<f64>,
    pub success_share: Option<f64>,
    pub usd_per_month: f64,
    /// What has given out, as sentences.
    pub failure: Option<String>,
    pub trace_hash: u64,
    pub link: Option<String>,
}

impl Growth {
    pub fn rows_on(&self, day: u32) -> u64 {
        let until = |age_s: u64| age_s.min(u64::from(day) * DAY_S);
        let gained = self.rates.array_windows().map(|[from, to]| (until(to.0) - until(from.0)) as f64 * to.1);
        (self.rows as f64 + gained.sum::<f64>()).clamp(0.0, ROWS_MAX).round() as u64
    }
}

impl Forecast {
    pub fn is_complete(&self) -> bool {
        self.next.is_none() && !self.points.is_empty()
    }

    /// Makes the next run of one of a scenario's designs, without its faults. The error is a message for the user.
    pub fn advance(&mut self, scenario: &Scenario, seed: u64, cluster: usize) -> Result<(), String> {
        let design = &scenario.clusters[cluster];
        if !has_tables(&Design::of(design)) {
            return Err(text!("year.no-tables").to_string());
        }
        let clusters = vec![ClusterSection::Design(Box::new(as_drawn(design)))];
        let today = Scenario { clusters, faults: Vec::new(), script: None, ..scenario.clone() };
        let (day, own) = match self.next.take() {
            Some((day, own)) => (day, parse(&own).map_err(|error| error.to_string())?),
            None => (0, today.clone()),
        };
        let mut session =
            Session::open(own, Some(seed), Vec::new(), None).map_err(|error| error.to_string())?;
        session.without_checkpoints();
        session.run_until(session.end());
        let run = &session.clusters()[0];
        if day == 0 {
            self.tables = growth(run, session.now().0 as f64 / 1e9).ok_or(text!("year.unsettled"))?;
        }
        self.points.insert(self.points.partition_point(|own| own.day < day), point(&session, day, seed));
        if let Some(day) = self.next_day() {
            let grown = self.grown(today, run, day)?;
            self.next = Some((day, serde_json::to_string(&grown).expect("a scenario is JSON")));
        }
        Ok(())
    }

    fn next_day(&self) -> Option<u32> {
        let fixed = DAYS.into_iter().find(|day| self.points.iter().all(|own| own.day != *day));
        let between = || {
            let (holds, fails) = self.around(|own| own.failure.is_some())?;
            (fails.day - holds.day > (fails.day / 20).max(1)).then(|| holds.day.midpoint(fails.day))
        };
        fixed.or_else(between).filter(|_| !self.tables.is_empty())
    }

    /// Returns the first point at which something is true, after the point before it.
    fn around(&self, is_true: impl Fn(&Point) -> bool) -> Option<(&Point, &Point)> {
        let first = self.points.iter().position(is_true)?;
        Some((&self.points[first.checked_sub(1)?], &self.points[first]))
    }

    /// Returns a scenario with the sizes of a day.
    fn grown(&self, mut scenario: Scenario, run: &ClusterRun, day: u32) -> Result<Scenario, String> {
        let database = run.database().expect("the design has tables");
        let ClusterSection::Design(drawn) = &mut scenario.clusters[0] else { unreachable!("it was drawn") };
        for growth in &self.tables {
            let table = database.schema().find(&growth.name).expect("all runs have the same tables");
            let key = &run.blueprint().design.parts[database.schema().tables[table].part].key;
            let text = match drawn.parts.get_mut(key) {
                Some(PartSection::Database(sql)) => &mut sql.tables,
                Some(PartSection::Ring(ring)) => &mut ring.tables,
                _ => unreachable!("only stores have tables"),
            };
            let comment = format!("On day {day}: {} rows", growth.rows_on(day));
            *text = database
                .with_comment(text, table, &comment)
                .ok_or_else(|| text!("year.renamed", table = growth.name))?;
        }
        Ok(scenario)
    }

    /// Says how the tables grow, what gives out first, and when.
    pub fn summary(&self) -> Vec<String> {
        let count = |rows: u64| Unit::Count.written(rows as f64);
        let grows = |own: &Growth| {
            text!("year.grows", table = own.name, rows = count(own.rows), then = count(own.rows_on(YEAR)))
        };
        let mut sentences = Vec::from_iter(self.tables.iter().map(grows));
        let Some(today) = self.points.first().filter(|_| self.is_complete()) else { return sentences };
        if let Some((before, after)) = self.around(|own| own.page_miss_share >= OUTGROWN) {
            let (store, from, until) = (&after.store_missing_most, before.day, after.day);
            sentences.push(text!("year.memory", store, from, until));
        }
        sentences.push(match (&today.failure, self.around(|own| own.failure.is_some())) {
            (Some(why), _) => text!("year.fails-today", why),
            (None, Some((holds, Point { day, failure: Some(why), .. }))) => {
                text!("year.fails", from = holds.day, until = day, why)
            }
            _ if self.tables.is_empty() => text!("year.no-growth").to_string(),
            _ => text!("year.holds").to_string(),
        });
        sentences
    }

    /// Returns the headings of the table of runs.
    pub fn headings() -> [&'static str; 8] {
        [
            text!("year.day"),
            text!("year.stored"),
            text!("year.disk"),
            text!("year.from-disk"),
            text!("sizing.read"),
            text!("sizing.write"),
            text!("year.succeed"),
            text!("year.cost"),
        ]
    }
}

impl Point {
    /// Returns the cells of its row, under [`Forecast::headings`].
    pub fn cells(&self) -> [String; 8] {
        let written =
            |unit: Unit, value: Option<f64>| value.map_or("–".to_string(), |value| unit.written(value));
        [
            self.day.to_string(),
            Unit::Megabytes.written(self.stored_gb * 1e3),
            written(Unit::Share, self.disk_share.map(|share| share.min(1.0))),
            Unit::Share.written(self.page_miss_share),
            written(Unit::Ms, self.read_ms_p99),
            written(Unit::Ms, self.write_ms_p99),
            self.success_share
                .map_or("–".to_string(), |share| format!("{} %", (share * 1e4).floor() / 100.0)),
            Unit::Usd.written(self.usd_per_month),
        ]
    }
}

/// Returns the tables whose size a run of some seconds has changed. Copies of tables follow their originals.
fn growth(run: &ClusterRun, seconds: f64) -> Option<Vec<Growth>> {
    let gains = run.row_gains(u64::from(YEAR) * DAY_S)?;
    let tables = run.database()?.schema().tables.iter().enumerate();
    let all = tables.filter(|(_, own)| !own.is_index && own.copy_of.is_none()).map(|(place, own)| Growth {
        name: own.name.clone(),
        rows: own.rows,
        rates: gains.iter().map(|(age_s, gains)| (*age_s, gains[place] as f64 / seconds)).collect(),
    });
    Some(all.filter(|own| own.rows_on(YEAR) != own.rows).collect())
}

fn point(session: &Session, day: u32, seed: u64) -> Point {
    let (run, checks) = (&session.clusters()[0], &session.scenario().checks);
    let design = &run.blueprint().design;
    let stores = Vec::from_iter((0..design.parts.len()).filter(|part| run.spaces(*part).next().is_some()));
    let spaces = |part: usize| run.spaces(part).map(|(_, space)| space);
    let miss_share = |part: usize| {
        let sum = |of: fn(&Space) -> u64| spaces(part).map(|own| of(&own) as f64).sum::<f64>();
        sum(|own| own.misses) / (sum(|own| own.misses) + sum(|own| own.hits)).max(1.0)
    };
    let missing_most =
        stores.iter().copied().max_by(|one, other| miss_share(*one).total_cmp(&miss_share(*other)));
    let fills = stores
        .iter()
        .flat_map(|part| spaces(*part))
        .filter_map(|own| Some(own.used() as f64 / own.capacity? as f64));

    // Requests that fail or are slow only after the end of the run count too.
    let answering = run.worse_when_drained().unwrap_or(run);
    let recorder = answering.recorder();
    let ended = recorder.counts.invoked - answering.open_operations();
    let success_share = (ended > 0).then(|| recorder.counts.ok as f64 / ended as f64);
    let latencies = [recorder.reads.summary(), recorder.writes.summary()];
    let [read_ms_p99, write_ms_p99] = latencies.map(|own| (own.count > 0).then_some(own.p99_ms));

    let failure = if let Some(full) = stores.iter().find(|part| spaces(**part).any(|own| own.is_full())) {
        Some(text!("year.disk-full", store = part_title(design, *full)))
    } else if success_share.is_some_and(|share| share < checks.success_share_min.unwrap_or(SUCCESS_MIN)) {
        let cause = answering.causes().iter().min_by_key(|cause| cause.effect);
        let why = cause.map(|cause| sentence(&Names::of(answering), cause).replace("**", ""));
        Some([text!("year.requests-fail").to_string()].into_iter().chain(why).collect::<Vec<_>>().join(" "))
    } else if let Some(limit) =
        checks.latency_ms_p99_max.filter(|limit| read_ms_p99 > Some(*limit) || write_ms_p99 > Some(*limit))
    {
        Some(text!("year.too-slow", limit = Unit::Ms.written(limit)))
    } else {
        run.falls_behind(session.now()).then(|| text!("year.falls-behind").to_string())
    };
    let link = ShareLink {
        scenario: session.scenario().clone(),
        seed,
        commands: Vec::new(),
        trace_hash: None,
        at: None,
    };
    Point {
        day,
        stored_gb: run.tables_gb(),
        disk_share: fills.reduce(f64::max),
        page_miss_share: missing_most.map_or(0.0, miss_share),
        store_missing_most: missing_most.map(|part| part_title(design, part)).unwrap_or_default(),
        read_ms_p99,
        write_ms_p99,
        success_share,
        usd_per_month: run.summary(session.now()).cost.usd_per_month,
        failure,
        trace_hash: run.trace_hash(),
        link: link.encode().ok(),
    }
}
