//! Runs that are to be done, and the workers that do them, one at a time each.

use super::state::Message;
use crate::worker_link::{WorkerLink, pool_size};
use faultline_session::protocol::{FromWorker, ToWorker};
use std::collections::VecDeque;
use yew::Callback;

/// Workers at most: a phone has memory for few runs at once.
const WORKERS_MAX: usize = 4;

/// A run for an experiment.
#[derive(Clone, PartialEq)]
pub struct Job {
    pub experiment: String,
    /// As JSON.
    pub scenario: String,
}

struct Place {
    /// Of its worker, which no other one ever has: what a stopped worker said last is told from what the next one says.
    number: u32,
    link: WorkerLink,
    job: Option<Job>,
}

pub struct Pool {
    places: Vec<Place>,
    started: u32,
    waiting: VecDeque<Job>,
    send: Callback<Message>,
}

impl Pool {
    pub fn new(send: Callback<Message>) -> Pool {
        Pool { places: Vec::new(), started: 0, waiting: VecDeque::new(), send }
    }

    /// Takes a run on, unless it is under way already.
    pub fn add(&mut self, job: Job) {
        if !self.jobs().any(|other| *other == job) {
            self.waiting.push_back(job);
            self.feed();
        }
    }

    /// Whether an experiment is being run, or waits for it.
    pub fn has(&self, experiment: &str) -> bool {
        self.jobs().any(|job| job.experiment == experiment)
    }

    pub fn is_idle(&self) -> bool {
        self.jobs().next().is_none()
    }

    /// A worker has done what it was asked for.
    pub fn done(&mut self, worker: u32) -> Option<Job> {
        let job = self.places.iter_mut().find(|place| place.number == worker)?.job.take();
        self.feed();
        job
    }

    /// A worker is of no use any longer. What it worked at is left.
    pub fn broke(&mut self, worker: u32) -> Option<Job> {
        let place = self.places.iter().position(|place| place.number == worker)?;
        let place = self.places.remove(place);
        place.link.stop();
        self.feed();
        place.job
    }

    /// Ends what is done for an experiment, or waits to be.
    pub fn stop(&mut self, experiment: &str) {
        self.waiting.retain(|job| job.experiment != experiment);
        let is_its = |place: &&Place| place.job.as_ref().is_some_and(|job| job.experiment == experiment);
        let workers: Vec<u32> = self.places.iter().filter(is_its).map(|place| place.number).collect();
        for worker in workers {
            self.broke(worker);
        }
    }

    /// Forgets what waits; what runs is not wanted when it comes.
    pub fn forget(&mut self) {
        self.waiting.clear();
    }

    fn jobs(&self) -> impl Iterator<Item = &Job> {
        self.places.iter().filter_map(|place| place.job.as_ref()).chain(&self.waiting)
    }

    fn feed(&mut self) {
        while !self.waiting.is_empty() {
            let free = self.places.iter().position(|place| place.job.is_none());
            if free.is_none() && self.places.len() >= pool_size(WORKERS_MAX) {
                return;
            }
            let Some(job) = self.waiting.pop_front() else { return };
            let free = free.map_or_else(|| self.start(), Ok);
            match free {
                Ok(free) => {
                    let place = &mut self.places[free];
                    place.link.send(ToWorker::Report { scenario: job.scenario.clone(), seed: None });
                    place.job = Some(job);
                }
                Err(why) => self.send.emit(Message::Failed(job.experiment, why)),
            }
        }
    }

    /// A new worker, by its place.
    fn start(&mut self) -> Result<usize, String> {
        self.started += 1;
        let number = self.started;
        let hears = self.send.reform(move |said: FromWorker| Message::Heard(number, said));
        let breaks = self.send.reform(move |why| Message::Broke(number, why));
        let link = WorkerLink::start(hears, breaks)?;
        self.places.push(Place { number, link, job: None });
        Ok(self.places.len() - 1)
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        self.places.iter().for_each(|place| place.link.stop());
    }
}
