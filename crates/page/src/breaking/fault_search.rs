//! A fault search that runs on web workers. It can be stopped and resumed.

use crate::job_workers::JobWorkers;
use crate::worker_pool::WorkerEvent;
use faultline_jobs::JobSource;
use faultline_search::{Finding, Search, SearchRequest};
use faultline_words::titles::Titles;
use yew::Callback;

pub struct FaultSearch {
    pub search: Search,
    /// Display names for the nodes mentioned in the search's messages.
    pub titles: Titles,
    /// The search result, or `None` while the search is unfinished.
    pub finding: Option<Finding>,
    pub workers: JobWorkers,
}

impl FaultSearch {
    pub fn new(request: SearchRequest) -> Result<FaultSearch, String> {
        let search = Search::new(request).map_err(|error| error.to_string())?;
        Ok(FaultSearch { search, titles: Titles::default(), finding: None, workers: JobWorkers::new() })
    }

    pub fn is_under_way(&self) -> bool {
        self.workers.is_under_way()
    }

    pub fn has_held(&self) -> bool {
        self.finding.as_ref().is_some_and(Finding::has_held)
    }

    /// Returns whether any jobs remain, running or not.
    pub fn has_work(&self) -> bool {
        !self.search.is_over()
    }

    /// Starts the workers. Forward `heard`'s messages to [`FaultSearch::receive`].
    pub fn resume(&mut self, heard: &Callback<WorkerEvent>) {
        self.workers.feed(&mut self.search, heard);
        self.conclude();
    }

    pub fn stop(&mut self) {
        self.workers.stop(&mut self.search);
    }

    pub fn receive(&mut self, event: &WorkerEvent, heard: &Callback<WorkerEvent>) {
        self.workers.receive(&mut self.search, event, heard);
        self.conclude();
    }

    fn conclude(&mut self) {
        self.finding = self.search.is_over().then(|| self.search.finding());
    }
}
