//! A search that begins as soon as it is shown, says how far it is, and hands its answer to its owner.

use super::answer::progress;
use super::hunt::Hunt;
use crate::worker_pool::Heard;
use faultline_search::{Finding, Quest};
use std::rc::Rc;
use yew::prelude::*;

#[derive(Clone, PartialEq, Properties)]
pub struct Attacked {
    pub quest: Rc<Quest>,
    pub on_found: Callback<Result<Finding, String>>,
}

impl crate::view::View for Attacked {
    fn view(&self) -> Html {
        html! { <Attacking ..self.clone() /> }
    }
}

/// None once the owner has the answer.
struct Attacking(Option<Hunt>);

impl Component for Attacking {
    type Message = Heard;
    type Properties = Attacked;

    fn create(context: &Context<Self>) -> Attacking {
        let Attacked { quest, on_found } = context.props();
        let mut attacked =
            Attacking(Hunt::new(Quest::clone(quest)).map_err(|why| on_found.emit(Err(why))).ok());
        attacked.0.iter_mut().for_each(|hunt| hunt.go_on(&context.link().callback(|heard| heard)));
        attacked.hand_over(on_found);
        attacked
    }

    fn changed(&mut self, context: &Context<Self>, old: &Attacked) -> bool {
        if context.props().quest != old.quest {
            *self = Component::create(context);
        }
        true
    }

    fn update(&mut self, context: &Context<Self>, heard: Heard) -> bool {
        let Some(hunt) = &mut self.0 else { return false };
        hunt.hear(heard);
        self.hand_over(&context.props().on_found);
        true
    }

    fn view(&self, _: &Context<Self>) -> Html {
        self.0.as_ref().map(progress).unwrap_or_default()
    }
}

impl Attacking {
    fn hand_over(&mut self, on_found: &Callback<Result<Finding, String>>) {
        if let Some(hunt) = self.0.take_if(|hunt| !hunt.is_under_way()) {
            on_found.emit(hunt.finding.ok_or(hunt.failure.unwrap_or_default()));
        }
    }
}
