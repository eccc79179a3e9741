//! The page's cache of the runs and searches that verdicts need, and a component that executes the missing ones.

use crate::icon::icon;
use crate::job_workers::{JobWorkers, Remote, done_in, json_of, search_message};
use crate::worker_pool::WorkerEvent;
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_driver::question::Question;
use faultline_judge::Verdict;
use faultline_judge::work::{Detail, Done, Job, Results, Work};
use std::cell::RefCell;
use yew::prelude::*;

thread_local! {
    /// It outlives a page's components, because an interview moves between its own page and the board.
    pub static RESULTS: RefCell<Results> = RefCell::default();
}

impl Remote for Results {
    fn message(&self, job: Job) -> ToWorker {
        match job {
            Job::Run(scenario, Detail::Measured) => {
                ToWorker::Ask(Question::Measure { scenario: json_of(&scenario) }.to_bytes())
            }
            Job::Run(scenario, Detail::Explained) => {
                ToWorker::Report { scenario: json_of(&scenario), seed: None }
            }
            Job::Search(request, job) => search_message(&request, &job),
        }
    }

    fn done(reply: &FromWorker) -> Option<Done> {
        match reply {
            FromWorker::Reported(outcome) => Some(Done::Ran(outcome.clone())),
            _ => done_in(reply).map(Done::Searched),
        }
    }
}

/// Returns a verdict's CSS class and icon.
pub fn mark(verdict: Verdict) -> (&'static str, Html) {
    match verdict {
        Verdict::Kept => ("met", icon("ok")),
        Verdict::Broken => ("missed", icon("bad")),
        Verdict::Undecided => ("undecided", icon("warning")),
    }
}

#[derive(PartialEq, Properties)]
pub struct Props {
    pub pending: Vec<Work>,
    /// Called when a run or a search has entered [`RESULTS`], or with the reason why the work has stopped.
    pub on_done: Callback<Result<(), String>>,
}

/// Executes work on web workers for as long as it is rendered. It shows nothing.
pub struct Working(JobWorkers);

impl Working {
    fn want(&mut self, context: &Context<Self>) {
        let known = RESULTS.with_borrow_mut(|results| {
            if results.want(&context.props().pending) {
                self.0.stop(results);
            }
            self.0.feed(results, &context.link().callback(|event| event));
            results.runs()
        });
        self.report(context, known);
    }

    /// Tells the parent of a failure, or of results beyond the `known` runs.
    fn report(&mut self, context: &Context<Self>, known: usize) {
        if let Some(why) = self.0.failure.take() {
            context.props().on_done.emit(Err(why));
        } else if RESULTS.with_borrow(Results::runs) != known {
            context.props().on_done.emit(Ok(()));
        }
    }
}

impl Component for Working {
    type Message = WorkerEvent;
    type Properties = Props;

    fn create(context: &Context<Self>) -> Working {
        let mut working = Working(JobWorkers::new());
        // The component before this one may not have been destroyed yet.
        RESULTS.with_borrow_mut(|results| working.0.stop(results));
        working.want(context);
        working
    }

    fn changed(&mut self, context: &Context<Self>, _: &Props) -> bool {
        self.want(context);
        false
    }

    fn update(&mut self, context: &Context<Self>, event: WorkerEvent) -> bool {
        let known = RESULTS.with_borrow(Results::runs);
        RESULTS.with_borrow_mut(|results| {
            self.0.receive(results, &event, &context.link().callback(|event| event))
        });
        self.report(context, known);
        false
    }

    fn view(&self, _: &Context<Self>) -> Html {
        Html::default()
    }
}
