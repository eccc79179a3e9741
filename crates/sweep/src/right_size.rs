//! Searches for the cheapest configuration of a cluster that meets a target, under the scenario's own load
//! and faults.
//!
//! A configuration's machine cost is known in advance, but whether it suffices takes a run. The search starts
//! from the current configuration, and proceeds in rounds of a few runs:
//!
//! - Candidates differ from a tried configuration in one knob. Around the cheapest passing configuration they
//!   may also differ in two knobs of the same part, such as smaller machines but more of them. A candidate is
//!   dropped if its machines alone cost as much as the cheapest passing configuration.
//! - Neighbours of the configurations closest to the target go first, cheapest first. Neighbours of passing
//!   configurations are sampled across their cost range: a pass rules out everything dearer, and a failure
//!   rules out everything that is merely smaller. A configuration that ran exactly like an earlier one is not
//!   expanded.
//! - An overloaded design is first tried with two and four times everything, because no single knob helps if
//!   several parts are saturated.
//! - If the best configuration so far has the largest available node or shard count, larger counts are added.
//! - A candidate runs with one seed first. If it passes, and is the cheapest or on the frontier, it runs with
//!   the other seeds, and its worst run counts.
//!
//! Latency excludes failed operations, so a target should also bound failures ([`Target::with_success`]). A
//! space keeps the current number of data copies unless told otherwise ([`Space::with_fewer_copies`]).
//!
//! The search ends when candidates or runs are exhausted. A round is planned only after the previous one has
//! finished, so the result depends on neither parallelism nor completion order.
//!
//! Simplified: a configuration with less of everything is assumed to be no faster and no more available, as
//! `more` in `static/right_size.json` declares for each knob. Results vary by seed, and more seeds are more
//! reliable.

use super::frontier::{figures_of, frontier};
use super::space::{Candidate, Configuration, Space};
use faultline_engine::order::{key_of, places_by};
use faultline_judge::sizing::{Miss, Target};
use faultline_measure::load::Spare;
use faultline_scenario::Scenario;
use faultline_session::measured::{Measured, MeasuredViews};

/// The factor and the offset by which a candidate's stale-read fraction may exceed the current design's and
/// still count as equal.
const STALE_FACTOR: f64 = 1.25;
const STALE_MORE: f64 = 0.002;

/// Maximum number of runs in a right-sizing round, all of which can run concurrently.
pub const ROUND_RUNS: usize = 8;
/// Number of seeds with which a configuration must meet the target.
pub const SEEDS: u64 = 2;
/// The default and the maximum number of runs in a right-sizing search.
pub const RUNS: usize = 80;
pub const RUNS_MAX: usize = 10_000;

/// A pending right-sizing run: one configuration with one seed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Job {
    /// The configuration to run, as an index into [`Search::points`].
    pub point: usize,
    pub seed: u64,
}

/// A configuration that right-sizing has tried, with its results.
#[derive(Clone, Debug)]
pub struct Point {
    pub configuration: Configuration,
    pub scenario: Scenario,
    pub fixed_usd_per_month: f64,
    /// The measurements for each seed, in seed order; `None` while a run is in progress.
    pub runs: Vec<Option<Measured>>,
    /// The worst value of each metric over all seeds.
    pub worst: Option<Measured>,
    pub misses: Vec<Miss>,
    is_expanded: bool,
}

/// A candidate configuration that has not been run yet.
struct Waiting {
    configuration: Configuration,
    fixed_usd_per_month: f64,
    /// The smallest margin by which an already tried neighbouring configuration misses the target.
    parent_misses_by: f64,
}

pub struct Search {
    space: Space,
    target: Target,
    first_seed: u64,
    runs_left: usize,
    pub points: Vec<Point>,
    waiting: Vec<Waiting>,
    /// All configurations considered so far, including invalid ones.
    seen: Vec<Configuration>,
    /// The jobs of the current round that have not been handed out.
    to_hand_out: Vec<Job>,
    /// The number of its jobs that have not finished.
    under_way: usize,
    is_exhausted: bool,
    is_narrowed_by_faults: bool,
}

impl Point {
    /// Returns whether the configuration met the target with every seed.
    pub fn meets(&self) -> bool {
        self.runs.len() as u64 == SEEDS && self.misses.is_empty() && self.runs.iter().all(Option::is_some)
    }

    /// Returns whether the configuration has met the target so far, but has not run with every seed.
    pub fn is_open(&self) -> bool {
        self.misses.is_empty() && !self.meets()
    }

    /// Returns the total margin by which the configuration misses the target, over all limits.
    fn misses_by(&self) -> f64 {
        self.misses.iter().map(|miss| miss.by).sum()
    }

    pub fn usd_per_month(&self) -> f64 {
        self.worst.map_or(self.fixed_usd_per_month, |worst| worst.usd_per_month)
    }

    /// Returns the slower of the read and write p99 latencies, in ms.
    pub fn ms_p99(&self) -> f64 {
        self.worst.map_or(f64::INFINITY, |worst| figures_of(&worst)[1])
    }
}

impl Search {
    pub fn new(space: Space, target: Target, first_seed: u64, runs: usize) -> Search {
        let mut search = Search {
            space,
            target,
            first_seed,
            runs_left: runs,
            points: Vec::new(),
            waiting: Vec::new(),
            seen: Vec::new(),
            to_hand_out: Vec::new(),
            under_way: 0,
            is_exhausted: false,
            is_narrowed_by_faults: false,
        };
        search.look_at(search.space.present(), 0.0);
        search.plan_round();
        search
    }

    pub fn space(&self) -> &Space {
        &self.space
    }

    pub fn target(&self) -> &Target {
        &self.target
    }

    /// Returns a job that can start now, or `None` if the round's jobs are all assigned or the search is
    /// over.
    pub fn take(&mut self) -> Option<Job> {
        self.to_hand_out.pop()
    }

    /// Returns all jobs that can start now.
    pub fn take_all(&mut self) -> Vec<Job> {
        let mut jobs = std::mem::take(&mut self.to_hand_out);
        jobs.reverse();
        jobs
    }

    /// Returns the configurations and seeds that later rounds will probably run, likeliest first: the
    /// remaining seeds of current candidates, then up to `most` queued candidates.
    pub(super) fn likely_next(&self, most: usize) -> Vec<(Configuration, u64)> {
        let waiting = self
            .choose(most.min(self.runs_left))
            .into_iter()
            .map(|index| (&self.waiting[index].configuration, 0));
        let undecided = self.points.iter().filter(|point| point.misses.is_empty());
        let again = undecided
            .flat_map(|point| (point.runs.len() as u64..SEEDS).map(|run| (&point.configuration, run)));
        let likely = again.chain(waiting).take(self.runs_left);
        likely.map(|(configuration, run)| (configuration.clone(), self.first_seed + run)).collect()
    }

    /// Returns the number of runs scheduled so far, finished or not.
    pub fn runs(&self) -> usize {
        self.points.iter().map(|point| point.runs.len()).sum()
    }

    pub fn runs_done(&self) -> usize {
        self.runs() - self.under_way
    }

    pub fn is_over(&self) -> bool {
        self.under_way == 0
    }

    /// Returns whether the search ended because it ran out of candidates, and not because it ran out of runs.
    pub fn is_exhausted(&self) -> bool {
        self.is_exhausted
    }

    /// Returns whether a configuration was skipped because it lacks a node that one of the scenario's faults
    /// names, such as `ring-6`.
    pub fn is_narrowed_by_faults(&self) -> bool {
        self.is_narrowed_by_faults
    }

    /// Returns the stale-read percentages of the cheapest design and of the current one, if the cheapest is
    /// worse by more than one point.
    pub fn staler_percent(&self) -> Option<(f64, f64)> {
        let stale = |point: &Point| point.worst.and_then(|worst| worst.stale_share).unwrap_or(0.0) * 100.0;
        let (then, now) = (stale(&self.points[self.best()?]), stale(&self.points[0]));
        (then > now + 1.0).then_some((then, now))
    }

    /// Returns the implicit limit on the stale-read fraction: the current design's, plus a margin for noise.
    /// `None` if the target sets a limit, or if configurations may keep fewer copies of the data.
    pub fn stale_share_held(&self) -> Option<f64> {
        let runs = self.points.iter().take(1).flat_map(|point| point.runs.iter().flatten());
        let now = runs.filter_map(|run| run.stale_share).reduce(f64::max)?;
        (self.space.keeps_room && self.target.stale_share_max.is_none())
            .then_some(now * STALE_FACTOR + STALE_MORE)
    }

    /// Accepts the measurements of a finished job, and plans the next round if this one is complete.
    pub fn hear(&mut self, job: Job, measured: Measured) {
        self.points[job.point].runs[(job.seed - self.first_seed) as usize] = Some(measured);
        self.under_way -= 1;
        if self.under_way == 0 {
            self.judge();
            self.plan_round();
        }
    }

    /// Returns the index of the cheapest configuration that meets the target. Ties go to the faster one.
    pub fn best(&self) -> Option<usize> {
        let mut best: Option<usize> = None;
        for (index, point) in self.points.iter().enumerate().filter(|(_, point)| point.meets()) {
            let is_better = |other: &Point| {
                let cost = (point.usd_per_month(), other.usd_per_month());
                cost.0 < cost.1 || cost.0 <= cost.1 && point.ms_p99() < other.ms_p99()
            };
            if best.is_none_or(|best| is_better(&self.points[best])) {
                best = Some(index);
            }
        }
        best
    }

    /// Returns the failure (machine or zone) that every candidate must have spare capacity for, matching the
    /// current design.
    pub fn spare(&self) -> Spare {
        let runs = self.points.iter().take(1).flat_map(|point| point.runs.iter().flatten());
        runs.map(|run| run.spare).min().filter(|_| self.space.keeps_room).unwrap_or_default()
    }

    /// Returns the index of the configuration closest to the target. Very wide misses count as equal, and
    /// ties go to the fastest.
    pub fn closest(&self) -> Option<usize> {
        let run = self.points.iter().enumerate().filter(|(_, point)| point.worst.is_some());
        let distance = |point: &Point| (key_of(point.misses_by()), key_of(point.ms_p99()));
        run.min_by_key(|(_, point)| distance(point)).map(|(index, _)| index)
    }

    /// Returns the indexes of the configurations that are Pareto-optimal in cost, latency and staleness,
    /// ordered by cost. Those that fail too often, lose writes or miscount are excluded.
    pub fn frontier(&self) -> Vec<usize> {
        let is_sound = |point: &Point| !point.misses.iter().any(Miss::is_unsound);
        let figures = |point: &Point| point.worst.filter(|_| is_sound(point)).map(|worst| figures_of(&worst));
        frontier(&self.points.iter().map(figures).collect::<Vec<_>>())
    }

    /// Returns the indexes of the configurations to display, ordered by cost: the Pareto frontier plus the
    /// best one, which a cheaper but failing or unconfirmed configuration may dominate.
    pub fn rows(&self) -> Vec<usize> {
        let mut rows = self.frontier();
        rows.extend(self.best().filter(|best| !rows.contains(best)));
        let by_cost = places_by(rows.len(), |at| key_of(self.points[rows[at]].usd_per_month()));
        by_cost.into_iter().map(|at| rows[at as usize]).collect()
    }

    /// Evaluates all tried configurations against the target, and queues the neighbours of newly decided
    /// ones.
    fn judge(&mut self) {
        let mut decided = Vec::new();
        let spare = self.spare();
        let target = Target {
            stale_share_max: self.target.stale_share_max.or(self.stale_share_held()),
            ..self.target
        };
        for (index, point) in self.points.iter_mut().enumerate() {
            point.worst = point.runs.iter().flatten().copied().reduce(worse);
            let Some(worst) = &point.worst else { continue };
            point.misses = target.misses(worst);
            point.misses.extend(self.target.undecided(&point.scenario, self.space.cluster));
            if worst.spare < spare {
                let limit = if worst.spare == Spare::Machine {
                    "room for a lost zone"
                } else {
                    "room for a lost machine"
                };
                point.misses.push(Miss { limit, found: None, by: 0.5, is_of_load: true });
            }
            if !worst.has_writes && self.space.changes_writes(&point.configuration) {
                point.misses.push(Miss {
                    limit: "writes to test it with",
                    found: None,
                    by: 0.5,
                    is_of_load: false,
                });
            }
            if !point.is_expanded && (!point.misses.is_empty() || point.meets()) {
                point.is_expanded = true;
                decided.push(index);
            }
        }
        if decided.contains(&0) && self.points[0].misses.iter().any(|miss| miss.is_of_load) {
            for factor in [2, 4] {
                self.look_at(self.space.grown(factor), 0.0);
            }
        }
        let best = self.best();
        for index in decided {
            let point = &self.points[index];
            // Identical results mean that the changed knob has no effect here, nor would it on the
            // neighbours.
            if self.points[..index].iter().any(|other| other.worst == point.worst) {
                continue;
            }
            let (configuration, misses_by) = (point.configuration.clone(), point.misses_by());
            if best.or_else(|| self.closest()) == Some(index) {
                self.space.widen(&configuration);
            }
            self.look_around(&configuration, misses_by, best == Some(index));
        }
    }

    /// Queues the configurations that differ from `from` in one setting, and with `two_knobs` those that
    /// differ in two settings of the same component.
    fn look_around(&mut self, from: &[u8], parent_misses_by: f64, two_knobs: bool) {
        for first in 0..from.len() {
            for one in self.others(first, from[first]) {
                let mut near = from.to_vec();
                near[first] = one;
                self.look_at(near.clone(), parent_misses_by);
                let others = (first + 1..from.len())
                    .filter(|second| two_knobs && self.space.is_one_part(first, *second));
                for second in others.collect::<Vec<usize>>() {
                    for other in self.others(second, from[second]) {
                        near[second] = other;
                        self.look_at(near.clone(), parent_misses_by);
                    }
                    near[second] = from[second];
                }
            }
        }
    }

    fn others(&self, knob: usize, choice: u8) -> impl Iterator<Item = u8> + use<> {
        (0..self.space.knobs[knob].choices.len() as u8).filter(move |other| *other != choice)
    }

    fn look_at(&mut self, configuration: Configuration, parent_misses_by: f64) {
        if self.seen.contains(&configuration) {
            let same = |waiting: &&mut Waiting| waiting.configuration == configuration;
            if let Some(waiting) = self.waiting.iter_mut().find(same) {
                waiting.parent_misses_by = waiting.parent_misses_by.min(parent_misses_by);
            }
            return;
        }
        self.seen.push(configuration.clone());
        match self.space.candidate(configuration) {
            Ok(Candidate { configuration, fixed_usd_per_month, .. }) => {
                self.waiting.push(Waiting { configuration, fixed_usd_per_month, parent_misses_by });
            }
            Err(error) => {
                self.is_narrowed_by_faults |= error.field().is_some_and(|field| field.starts_with("faults["))
            }
        }
    }

    /// Plans the runs of the next round.
    fn plan_round(&mut self) {
        let limit = self.best().map(|best| self.points[best].usd_per_month());
        let frontier = self.frontier();
        let mut round = Vec::new();
        for (index, point) in self.points.iter().enumerate() {
            let is_open = point.misses.is_empty() && (point.runs.len() as u64) < SEEDS;
            let is_cheaper = limit.is_none_or(|limit| point.usd_per_month() < limit);
            if is_open && (is_cheaper || frontier.contains(&index)) {
                round.extend((point.runs.len() as u64..SEEDS).map(|run| (index, run)));
            }
        }
        let too_small: Vec<&Point> =
            self.points.iter().filter(|point| point.misses.iter().any(|miss| miss.is_of_load)).collect();
        self.waiting.retain(|waiting| {
            let Waiting { configuration, fixed_usd_per_month, .. } = waiting;
            let is_too_dear = limit.is_some_and(|limit| *fixed_usd_per_month >= limit);
            let is_too_small =
                too_small.iter().any(|point| self.space.is_no_more(configuration, &point.configuration));
            !is_too_dear && !is_too_small
        });
        // Reserve runs to confirm a passing configuration with the other seeds.
        let spare = if limit.is_none() && self.runs_left >= SEEDS as usize { SEEDS as usize - 1 } else { 0 };
        let room =
            ROUND_RUNS.saturating_sub(round.len()).min(self.runs_left.saturating_sub(round.len() + spare));
        let chosen = self.choose(room);
        self.is_exhausted = chosen.is_empty() && round.is_empty() && self.waiting.is_empty();
        let mut configurations: Vec<Configuration> = Vec::new();
        for index in &chosen {
            configurations.push(self.waiting[*index].configuration.clone());
        }
        self.waiting.retain(|waiting| !configurations.contains(&waiting.configuration));
        for configuration in configurations {
            let candidate = self.space.candidate(configuration).expect("only what can be run waits");
            let Candidate { configuration, scenario, fixed_usd_per_month } = candidate;
            round.push((self.points.len(), 0));
            self.points.push(Point {
                configuration,
                scenario,
                fixed_usd_per_month,
                runs: Vec::new(),
                worst: None,
                misses: Vec::new(),
                is_expanded: false,
            });
        }
        round.truncate(self.runs_left);
        self.runs_left -= round.len();
        for (point, run) in round.iter().rev() {
            self.to_hand_out.push(Job { point: *point, seed: self.first_seed + run });
            self.points[*point].runs.push(None);
        }
        self.under_way = self.to_hand_out.len();
    }

    /// Returns the indexes of up to `room` queued candidates to run next. Neighbours of the closest misses
    /// come first, cheapest first; neighbours of passing configurations are sampled evenly across their cost
    /// range.
    fn choose(&self, room: usize) -> Vec<usize> {
        let cost = |index: usize| self.waiting[index].fixed_usd_per_month;
        let misses_by = |index: u32| self.waiting[index as usize].parent_misses_by;
        let mut by_cost = places_by(self.waiting.len(), |index| key_of(cost(index)));
        // Dearer machines rarely save enough usage-based cost, so they wait until nothing cheaper is left.
        let best_usd = self.best().map_or(f64::MAX, |best| self.points[best].fixed_usd_per_month);
        match by_cost.partition_point(|index| cost(*index as usize) < best_usd) {
            0 => {}
            cheaper => by_cost.truncate(cheaper),
        }
        let by_miss = places_by(by_cost.len(), |at| key_of(misses_by(by_cost[at])));
        let order: Vec<u32> = by_miss.into_iter().map(|at| by_cost[at as usize]).collect();
        let mut chosen = Vec::new();
        for alike in order.chunk_by(|one, other| misses_by(*one) == misses_by(*other)) {
            let count = alike.len().min(room - chosen.len());
            let is_next_to_good = misses_by(alike[0]) <= 0.0;
            let spread = |n: usize| if is_next_to_good { (2 * n + 1) * alike.len() / (2 * count) } else { n };
            chosen.extend((0..count).map(|n| alike[spread(n)] as usize));
        }
        chosen
    }
}

/// Combines two runs, taking the worse value of each metric. The trace hash is the first run's.
fn worse(one: Measured, other: Measured) -> Measured {
    let more = |one: Option<f64>, other: Option<f64>| match (one, other) {
        (Some(one), Some(other)) => Some(one.max(other)),
        _ => None,
    };
    // A run without reads says nothing of reads.
    let of_those = |has: fn(&Measured) -> bool, figure: fn(&Measured) -> Option<f64>| {
        [one, other].iter().filter(|run| has(run)).map(figure).reduce(more).flatten()
    };
    Measured {
        trace_hash: one.trace_hash,
        events: one.events + other.events,
        usd_per_month: one.usd_per_month.max(other.usd_per_month),
        has_reads: one.has_reads || other.has_reads,
        has_writes: one.has_writes || other.has_writes,
        read_ms_p99: of_those(|run| run.has_reads, |run| run.read_ms_p99),
        write_ms_p99: of_those(|run| run.has_writes, |run| run.write_ms_p99),
        success_share: one.success_share.zip(other.success_share).map(|(one, other)| one.min(other)),
        stale_share: of_those(|run| run.has_reads, |run| run.stale_share),
        falls_behind: one.falls_behind || other.falls_behind,
        spare: one.spare.min(other.spare),
        lost_writes: one.lost_writes.max(other.lost_writes),
        views: one.views.zip(other.views).map(|(one, other)| MeasuredViews {
            shown_ms_p99: more(one.shown_ms_p99, other.shown_ms_p99),
            overdue: one.overdue.max(other.overdue),
            counted_twice: one.counted_twice.max(other.counted_twice),
        }),
    }
}
