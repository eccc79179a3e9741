//! An embedded fault search that starts when shown, displays its progress and passes the result to its
//! parent.

use super::answer::progress;
use super::fault_search::FaultSearch;
use crate::worker_pool::WorkerEvent;
use faultline_search::{Finding, SearchRequest};
use std::rc::Rc;
use yew::prelude::*;

#[derive(Clone, PartialEq, Properties)]
pub struct Attacked {
    pub request: Rc<SearchRequest>,
    pub on_found: Callback<Result<Finding, String>>,
}

impl crate::view::View for Attacked {
    fn view(&self) -> Html {
        html! { <Attacking ..self.clone() /> }
    }
}

/// The component that runs an embedded fault search. Holds `None` once the result has been delivered.
struct Attacking(Option<FaultSearch>);

impl Component for Attacking {
    type Message = WorkerEvent;
    type Properties = Attacked;

    fn create(context: &Context<Self>) -> Attacking {
        let Attacked { request, on_found } = context.props();
        let mut attacked = Attacking(
            FaultSearch::new(SearchRequest::clone(request)).map_err(|why| on_found.emit(Err(why))).ok(),
        );
        attacked
            .0
            .iter_mut()
            .for_each(|fault_search| fault_search.resume(&context.link().callback(|heard| heard)));
        attacked.hand_over(on_found);
        attacked
    }

    fn changed(&mut self, context: &Context<Self>, old: &Attacked) -> bool {
        if context.props().request != old.request {
            *self = Component::create(context);
        }
        true
    }

    fn update(&mut self, context: &Context<Self>, heard: WorkerEvent) -> bool {
        let Some(fault_search) = &mut self.0 else { return false };
        fault_search.receive(&heard, &context.link().callback(|heard| heard));
        self.hand_over(&context.props().on_found);
        true
    }

    fn view(&self, _: &Context<Self>) -> Html {
        self.0.as_ref().map(progress).unwrap_or_default()
    }
}

impl Attacking {
    fn hand_over(&mut self, on_found: &Callback<Result<Finding, String>>) {
        if let Some(fault_search) = self.0.take_if(|fault_search| !fault_search.is_under_way()) {
            on_found.emit(fault_search.finding.ok_or(fault_search.workers.failure.unwrap_or_default()));
        }
    }
}
