//! Right-sizing on more cores than a round has runs.
//!
//! A [`Search`] plans a few runs at a time, so that its answer is the same on every machine. Further workers do the runs that it
//! will probably ask for next. When it does, their results are there already: a guess changes how long the search takes, never
//! what it tries or finds. As many workers as a round has runs are kept free of guesses, so that a wrong guess delays nothing.

use super::right_size::{Job, ROUND_RUNS, Search};
use super::space::Configuration;
use faultline_scenario::Scenario;
use faultline_session::measured::Measured;

/// What a worker does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Task {
    /// A run that was asked for.
    Job(Job),
    /// A run that was guessed, by its number.
    Guess(usize),
}

/// A search, and the runs that are done ahead of it.
pub struct Ahead {
    pub search: Search,
    /// The most guesses that are under way at once.
    at_once: usize,
    guesses: Vec<Guess>,
}

struct Guess {
    configuration: Configuration,
    seed: u64,
    measured: Option<Measured>,
    /// The job that the search has asked for while this run was under way.
    job: Option<Job>,
}

impl Ahead {
    pub fn new(search: Search, workers: usize) -> Ahead {
        Ahead { search, at_once: workers.saturating_sub(ROUND_RUNS), guesses: Vec::new() }
    }

    /// What a free worker should do, with the scenario and the seed to run. The search may be over after this.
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

    /// What came of a run.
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
