//! The search for the cheapest configuration of a cluster that keeps a target, under the scenario's own
//! load and faults.
//!
//! What machines cost is known before anything runs; whether they will do is not. The search starts with
//! the cluster as it is, and goes on in rounds of a few runs each:
//!
//! - Candidates are what differs from something tried in one knob, and from the cheapest so far that keeps the
//!   target in one, or in two of the same part: smaller machines, but more of them. One whose machines alone cost as much as the
//!   cheapest that is known to do is left out.
//! - Those go first that are next to what came closest to the target, the cheapest first. Next to what keeps
//!   it they are spread over what they cost: what keeps it too leaves out all that is dearer, what does not
//!   all that has less of everything and no other difference. Next to what ran exactly as something else,
//!   nothing is looked for.
//! - An overloaded design is first tried with two and four times of everything: where several parts are full, no one knob helps.
//! - Where the best so far has the most nodes or shards that are on offer, more are offered.
//! - A candidate runs with one seed first; one that keeps the target, and is the cheapest or on the frontier,
//!   then runs with the others. It is judged by the worst of its runs.
//!
//! What fails is in no latency, so a target should say how much may fail ([`Target::with_success`]); and a space keeps as
//! many copies of the data as there are, unless it is asked for more ([`Space::with_fewer_copies`]).
//!
//! It ends when no candidate is left, or no run. A round is planned when all runs of the last one are over,
//! so that what is tried does not depend on how many run at once, nor on which is over first.
//!
//! Simplified: "has less of everything" is taken to be no faster and no more available, which `more` in
//! `static/right_size.json` claims of a knob. A seed has its luck; more seeds are surer.

use super::frontier::{figures_of, frontier};
use super::space::{Candidate, Configuration, Space};
use super::target::{Miss, Target};
use faultline_engine::order::{key_of, places_by};
use faultline_measure::load::Spare;
use faultline_scenario::Scenario;
use faultline_session::measured::{Measured, MeasuredViews};

/// By so much the share of stale reads may differ from that of the design as it is, and is the same.
const STALE_FACTOR: f64 = 1.25;
const STALE_MORE: f64 = 0.002;

/// Runs of a round, at most: as many can be under way at once.
pub const ROUND_RUNS: usize = 8;
/// Seeds that a configuration is tried with.
pub const SEEDS: u64 = 2;
/// Runs of a search, unless another number is asked for, and the largest.
pub const RUNS: usize = 80;
pub const RUNS_MAX: usize = 10_000;

/// A run that is to be done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Job {
    /// Of the point that it belongs to.
    pub point: usize,
    pub seed: u64,
}

/// A configuration that was tried.
#[derive(Clone, Debug)]
pub struct Point {
    pub configuration: Configuration,
    pub scenario: Scenario,
    pub fixed_usd_per_month: f64,
    /// Of each seed, in their order, what came of it.
    pub runs: Vec<Option<Measured>>,
    /// The worst of them.
    pub worst: Option<Measured>,
    pub misses: Vec<Miss>,
    is_expanded: bool,
}

/// A configuration that may be tried.
struct Waiting {
    configuration: Configuration,
    fixed_usd_per_month: f64,
    /// By how much the best that is next to it misses the target.
    parent_misses_by: f64,
}

pub struct Search {
    space: Space,
    target: Target,
    first_seed: u64,
    runs_left: usize,
    pub points: Vec<Point>,
    waiting: Vec<Waiting>,
    /// Configurations that were looked at, whether or not they can be run.
    seen: Vec<Configuration>,
    /// Of this round: those that nobody has taken, and how many are not over.
    to_hand_out: Vec<Job>,
    under_way: usize,
    is_exhausted: bool,
    is_narrowed_by_faults: bool,
}

impl Point {
    /// Whether it ran with every seed and kept the target.
    pub fn meets(&self) -> bool {
        self.runs.len() as u64 == SEEDS && self.misses.is_empty() && self.runs.iter().all(Option::is_some)
    }

    /// Whether it kept the target in all runs that it had, but has not run with every seed.
    pub fn is_open(&self) -> bool {
        self.misses.is_empty() && !self.meets()
    }

    /// By how much it misses the target, all limits together.
    fn misses_by(&self) -> f64 {
        self.misses.iter().map(|miss| miss.by).sum()
    }

    pub fn usd_per_month(&self) -> f64 {
        self.worst.map_or(self.fixed_usd_per_month, |worst| worst.usd_per_month)
    }

    /// The slower of reads and writes.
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

    /// A run that may begin now. None while those of this round are under way, or when all is over.
    pub fn take(&mut self) -> Option<Job> {
        self.to_hand_out.pop()
    }

    /// All runs that may begin now.
    pub fn take_all(&mut self) -> Vec<Job> {
        let mut jobs = std::mem::take(&mut self.to_hand_out);
        jobs.reverse();
        jobs
    }

    /// Configurations and seeds that the next rounds will probably run, the likeliest first: what is being tried, with
    /// its other seeds, then `most` of those that wait.
    pub(super) fn likely_next(&self, most: usize) -> Vec<(Configuration, u64)> {
        let waiting = self
            .choose(most.min(self.runs_left))
            .into_iter()
            .map(|place| (&self.waiting[place].configuration, 0));
        let undecided = self.points.iter().filter(|point| point.misses.is_empty());
        let again = undecided
            .flat_map(|point| (point.runs.len() as u64..SEEDS).map(|run| (&point.configuration, run)));
        let likely = again.chain(waiting).take(self.runs_left);
        likely.map(|(configuration, run)| (configuration.clone(), self.first_seed + run)).collect()
    }

    /// Runs that are begun or may begin, over the whole search so far.
    pub fn runs(&self) -> usize {
        self.points.iter().map(|point| point.runs.len()).sum()
    }

    pub fn runs_done(&self) -> usize {
        self.runs() - self.under_way
    }

    pub fn is_over(&self) -> bool {
        self.under_way == 0
    }

    /// Whether it ended because nothing was left to be tried, not because the runs were used up.
    pub fn is_exhausted(&self) -> bool {
        self.is_exhausted
    }

    /// Whether a configuration was left out because it lacks what one of the scenario's faults names, such as `ring-6`.
    pub fn is_narrowed_by_faults(&self) -> bool {
        self.is_narrowed_by_faults
    }

    /// Percent of reads that get old data with the cheapest design and with the present one, if the first is clearly more.
    pub fn staler_percent(&self) -> Option<(f64, f64)> {
        let stale = |point: &Point| point.worst.and_then(|worst| worst.stale_share).unwrap_or(0.0) * 100.0;
        let (then, now) = (stale(&self.points[self.best()?]), stale(&self.points[0]));
        (then > now + 1.0).then_some((then, now))
    }

    /// The share of stale reads that no design may exceed, unless a limit is given or fewer copies are allowed: that of the design
    /// as it is, and what another seed could add.
    pub fn stale_share_held(&self) -> Option<f64> {
        let runs = self.points.iter().take(1).flat_map(|point| point.runs.iter().flatten());
        let now = runs.filter_map(|run| run.stale_share).reduce(f64::max)?;
        (self.space.keeps_room && self.target.stale_share_max.is_none())
            .then_some(now * STALE_FACTOR + STALE_MORE)
    }

    /// What came of a run.
    pub fn hear(&mut self, job: Job, measured: Measured) {
        self.points[job.point].runs[(job.seed - self.first_seed) as usize] = Some(measured);
        self.under_way -= 1;
        if self.under_way == 0 {
            self.judge();
            self.plan_round();
        }
    }

    /// The cheapest that keeps the target; of equally cheap ones the faster one.
    pub fn best(&self) -> Option<usize> {
        let mut best: Option<usize> = None;
        for (place, point) in self.points.iter().enumerate().filter(|(_, point)| point.meets()) {
            let is_better = |other: &Point| {
                let cost = (point.usd_per_month(), other.usd_per_month());
                cost.0 < cost.1 || cost.0 <= cost.1 && point.ms_p99() < other.ms_p99()
            };
            if best.is_none_or(|best| is_better(&self.points[best])) {
                best = Some(place);
            }
        }
        best
    }

    /// The loss that every design must have room for: that of the design as it is.
    pub fn spare(&self) -> Spare {
        let runs = self.points.iter().take(1).flat_map(|point| point.runs.iter().flatten());
        runs.map(|run| run.spare).min().filter(|_| self.space.keeps_room).unwrap_or_default()
    }

    /// What came closest to the target. Very wide misses count alike: of those, the fastest.
    pub fn closest(&self) -> Option<usize> {
        let run = self.points.iter().enumerate().filter(|(_, point)| point.worst.is_some());
        let distance = |point: &Point| (key_of(point.misses_by()), key_of(point.ms_p99()));
        run.min_by_key(|(_, point)| distance(point)).map(|(place, _)| place)
    }

    /// Points than which none is better in one of cost, latency and staleness and no worse in the others,
    /// by cost. What fails too often, loses writes or counts wrongly is none.
    pub fn frontier(&self) -> Vec<usize> {
        let is_sound = |point: &Point| !point.misses.iter().any(Miss::is_unsound);
        let figures = |point: &Point| point.worst.filter(|_| is_sound(point)).map(|worst| figures_of(&worst));
        frontier(&self.points.iter().map(figures).collect::<Vec<_>>())
    }

    /// What is worth a row of a table, by cost: the frontier, and the best, which something cheaper may beat that did not
    /// keep the target, or did so only once.
    pub fn rows(&self) -> Vec<usize> {
        let mut rows = self.frontier();
        rows.extend(self.best().filter(|best| !rows.contains(best)));
        let by_cost = places_by(rows.len(), |at| key_of(self.points[rows[at]].usd_per_month()));
        by_cost.into_iter().map(|at| rows[at as usize]).collect()
    }

    /// Looks at every point that is decided, and at what is next to it.
    fn judge(&mut self) {
        let mut decided = Vec::new();
        let spare = self.spare();
        let target = Target {
            stale_share_max: self.target.stale_share_max.or(self.stale_share_held()),
            ..self.target
        };
        for (place, point) in self.points.iter_mut().enumerate() {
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
                decided.push(place);
            }
        }
        if decided.contains(&0) && self.points[0].misses.iter().any(|miss| miss.is_of_load) {
            for factor in [2, 4] {
                self.look_at(self.space.grown(factor), 0.0);
            }
        }
        let best = self.best();
        for place in decided {
            let point = &self.points[place];
            // The very same run: what it has otherwise does nothing here, and would do nothing next to it.
            if self.points[..place].iter().any(|other| other.worst == point.worst) {
                continue;
            }
            let (configuration, misses_by) = (point.configuration.clone(), point.misses_by());
            if best.or_else(|| self.closest()) == Some(place) {
                self.space.widen(&configuration);
            }
            self.look_around(&configuration, misses_by, best == Some(place));
        }
    }

    /// At what differs in one knob, or in two of the same part.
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

    /// The runs that come next.
    fn plan_round(&mut self) {
        let limit = self.best().map(|best| self.points[best].usd_per_month());
        let frontier = self.frontier();
        let mut round = Vec::new();
        for (place, point) in self.points.iter().enumerate() {
            let is_open = point.misses.is_empty() && (point.runs.len() as u64) < SEEDS;
            let is_cheaper = limit.is_none_or(|limit| point.usd_per_month() < limit);
            if is_open && (is_cheaper || frontier.contains(&place)) {
                round.extend((point.runs.len() as u64..SEEDS).map(|run| (place, run)));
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
        // Something that keeps the target once has to be able to do so again.
        let spare = if limit.is_none() && self.runs_left >= SEEDS as usize { SEEDS as usize - 1 } else { 0 };
        let room =
            ROUND_RUNS.saturating_sub(round.len()).min(self.runs_left.saturating_sub(round.len() + spare));
        let chosen = self.choose(room);
        self.is_exhausted = chosen.is_empty() && round.is_empty() && self.waiting.is_empty();
        let mut configurations: Vec<Configuration> = Vec::new();
        for place in &chosen {
            configurations.push(self.waiting[*place].configuration.clone());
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

    /// Which of those that wait are tried next: places among them. Those next to what came closest first, the
    /// cheapest of them; next to what keeps the target, where they are too many, spread over what they cost.
    fn choose(&self, room: usize) -> Vec<usize> {
        let cost = |place: usize| self.waiting[place].fixed_usd_per_month;
        let misses_by = |place: u32| self.waiting[place as usize].parent_misses_by;
        let mut by_cost = places_by(self.waiting.len(), |place| key_of(cost(place)));
        // Dearer machines seldom save as much of what is paid by use: they wait until nothing cheaper is left.
        let best_usd = self.best().map_or(f64::MAX, |best| self.points[best].fixed_usd_per_month);
        match by_cost.partition_point(|place| cost(*place as usize) < best_usd) {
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

/// The worse of two runs, figure by figure; the hash is that of the first.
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
