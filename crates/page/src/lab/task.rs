//! Renders what a step asks for: the lab's texts, the terms of its check, its hints, and the reference.

use super::state::StepPage;
use crate::learn::part;
use faultline_lab_model::FaultKind;
use faultline_learn::text::Text;
use faultline_texts::text;
use yew::prelude::*;

impl StepPage {
    pub fn task(&self) -> Html {
        let (file, step) = (&self.lab.file, self.step());
        let hint = |(number, hint): (usize, &Vec<Text>)| {
            html! { <details class="to-think"><summary>{ text!("labs.hint", number) }</summary>{ prose(hint) }</details> }
        };
        let lessons = Vec::from_iter(
            file.lessons.iter().filter_map(|name| self.lab.lessons.iter().find(|entry| entry.name() == name)),
        );
        let faults = Vec::from_iter(
            step.check
                .faults
                .iter()
                .map(|kind| fault_name(*kind))
                .chain(step.check.has_outage.then_some(text!("labs.fault.outage"))),
        );
        html! {
            <div class="lesson lab-text">
                { prose(&file.introduction) }
                <h2>{ text!("labs.step", number = self.place + 1, title = step.title) }</h2>
                { prose(&step.text) }
                <dl class="lab-terms">
                    <dt>{ text!("labs.checked-on") }</dt><dd>{ text!("labs.budget", nodes = step.check.nodes, schedules = step.check.schedules) }</dd>
                    <dt>{ text!("labs.faults") }</dt><dd>{ if faults.is_empty() { text!("labs.fault.none").to_string() } else { faults.join(" · ") } }</dd>
                    if !step.check.goals.is_empty() {
                        <dt>{ text!("labs.below") }</dt>
                        <dd>{ for step.check.goals.iter().map(|(figure, most)| html! { <p>{ figure.written(*most) }</p> }) }</dd>
                    }
                    if !lessons.is_empty() {
                        <dt>{ text!("labs.lessons") }</dt>
                        <dd class="builds-on">{ for lessons.iter().map(|entry| html! { <a href={format!("#/learn/{}", entry.name())}>{ entry.heading().to_string() }</a> }) }</dd>
                    }
                </dl>
                <div>{ for (1..).zip(&step.hints).map(hint) }</div>
                if !self.work.programs.is_empty() { <p class="lab-row">{ self.hand_in_link() }</p> }
            </div>
        }
    }

    pub fn reference(&self) -> Html {
        html! { <div class="lesson lab-text lab-reference">{ prose(&self.lab.reference) }<p>{ text!("labs.keys") }</p></div> }
    }
}

fn prose(text: &[Text]) -> Html {
    text.iter().map(|one| part(one, &Callback::noop())).collect()
}

fn fault_name(kind: FaultKind) -> &'static str {
    match kind {
        FaultKind::Crash => text!("labs.fault.crash"),
        FaultKind::Partition => text!("labs.fault.partition"),
        FaultKind::Loss => text!("labs.fault.loss"),
        FaultKind::Duplicate => text!("labs.fault.duplicate"),
        FaultKind::Reorder => text!("labs.fault.reorder"),
        FaultKind::Pause => text!("labs.fault.pause"),
        FaultKind::Clock => text!("labs.fault.clock"),
    }
}
