//! Executes the runs and searches needed to grade an interview. It shows nothing, since a search's progress
//! would reveal whether the design breaks.

use super::room::Act;
use crate::breaking::Attacked;
use crate::view::draw;
use crate::worker_task::WorkerTask;
use faultline_interview::work::Work;
use faultline_scenario::Scenario;
use std::rc::Rc;
use yew::prelude::*;

/// Maximum number of concurrent grading jobs. On two cores a fault search uses only one, so a second job can
/// use the other.
const AT_ONCE: usize = 2;

/// Renders hidden components that execute the jobs at the front of the grading queue. A job that stays at the
/// front is not restarted.
pub fn working_on(pending: &[Work], act: &Callback<Act>) -> Html {
    let mut jobs: Vec<&Work> = Vec::new();
    for work in pending {
        jobs.extend((jobs.len() < AT_ONCE && !jobs.contains(&work)).then_some(work));
    }
    let job = |work: &Work| {
        let done = work.clone();
        let worker = match work {
            Work::Search(request) => draw(Attacked {
                request: request.clone(),
                on_found: act.reform(move |found| Act::Found(done.clone(), Box::new(found))),
            }),
            Work::Run(scenario) => {
                html! { <Running scenario={scenario.clone()} on_done={act.reform(move |outcome| Act::Ran(done.clone(), outcome))} /> }
            }
        };
        html! { <div key={work.fingerprint()}>{ worker }</div> }
    };
    html! { <div hidden=true>{ for jobs.into_iter().map(job) }</div> }
}

#[derive(PartialEq, Properties)]
struct Props {
    scenario: Rc<Scenario>,
    /// Called with the run's outcome as JSON, or with an error.
    on_done: Callback<Result<String, String>>,
}

/// A component that executes one run in a worker, which stops when the component is destroyed.
struct Running {
    _worker_task: WorkerTask,
}

impl Component for Running {
    type Message = ();
    type Properties = Props;

    fn create(context: &Context<Self>) -> Running {
        let Props { scenario, on_done } = context.props();
        let scenario = serde_json::to_string(&**scenario).expect("a scenario is JSON");
        Running { _worker_task: WorkerTask::report(scenario, on_done.clone()) }
    }

    fn view(&self, _: &Context<Self>) -> Html {
        Html::default()
    }
}
