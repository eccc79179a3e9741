//! Speculative execution for right-sizing, to use more cores than a round has runs.
//!
//! A [`Search`] plans a few runs at a time, so that its answer is the same on every machine. Additional
//! workers run the configurations that it will probably request next. Speculation changes how long the search
//! takes, never what it tries or finds. As many workers as a round has runs stay free of speculation, so a
//! wrong guess delays nothing.

use super::right_size::{Job, ROUND_RUNS, Search};
use super::space::Configuration;
use faultline_scenario::Scenario;
use faultline_session::measured::Measured;

/// A run assigned to a right-sizing worker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Task {
    /// A run that the search has requested.
    Job(Job),
    /// A speculative run, identified by its index.
    Guess(usize),
}

/// A right-sizing search together with its speculative runs.
pub struct Ahead {
    pub search: Search,
    /// Maximum number of concurrent speculative runs.
    at_once: usize,
    guesses: Vec<Guess>,
}

struct Guess {
    configuration: Configuration,
    seed: u64,
    measured: Option<Measured>,
    /// The search's job for this run, if the search requested it while it was in progress.
    job: Option<Job>,
}

impl Ahead {
    pub fn new(search: Search, workers: usize) -> Ahead {
        Ahead { search, at_once: workers.saturating_sub(ROUND_RUNS), guesses: Vec::new() }
    }

    /// Returns the next task for an idle worker, with the scenario and seed to run. Cached results may
    /// complete the search during this call.
    pub fn take(&mut self) -> Option<(Task, Scenario, u64)> {
        while let Some(job) = self.search.take() {
            let point = &self.search.points[job.point];
            match self.guesses.iter_mut().find(|guess| guess.is(&point.configuration, job.seed)) {
                None => return Some((Task::Job(job), point.scenario.clone(), job.seed)),
                Some(Guess { measured: Some(measured), .. }) => self.search.hear(job, *measured),
                Some(guess) => guess.job = Some(job),
            }
        }
        self.guess()
    }

    fn guess(&mut self) -> Option<(Task, Scenario, u64)> {
        let under_way = self.guesses.iter().filter(|guess| guess.measured.is_none() && guess.job.is_none());
        if self.search.is_over() || under_way.count() >= self.at_once {
            return None;
        }
        let mut likely = self.search.likely_next(self.at_once).into_iter();
        let (configuration, seed) = likely
            .find(|(configuration, seed)| !self.guesses.iter().any(|guess| guess.is(configuration, *seed)))?;
        let scenario = self.search.space().candidate(configuration.clone()).ok()?.scenario;
        self.guesses.push(Guess { configuration, seed, measured: None, job: None });
        Some((Task::Guess(self.guesses.len() - 1), scenario, seed))
    }

    /// Accepts the measurements of a finished task.
    pub fn hear(&mut self, task: Task, measured: Measured) {
        let job = match task {
            Task::Job(job) => Some(job),
            Task::Guess(number) => {
                self.guesses[number].measured = Some(measured);
                self.guesses[number].job
            }
        };
        if let Some(job) = job {
            self.search.hear(job, measured);
        }
    }
}

impl Guess {
    fn is(&self, configuration: &Configuration, seed: u64) -> bool {
        self.configuration == *configuration && self.seed == seed
    }
}
