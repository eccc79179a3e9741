//! The explanations of a run: for each fault, a headline and one cause for each design, and more on request.

use super::marked;
use crate::app::{Message, Popup};
use crate::view::View;
use faultline_driver::protocol::ToWorker;
use faultline_texts::text;
use faultline_words::explanation::{Explanation, Reason};
use faultline_words::frame::Severity;
use std::rc::Rc;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct Explanations {
    /// Those of the same faults stand side by side.
    pub all: Rc<Vec<Explanation>>,
    pub hues: Rc<Vec<u8>>,
    pub names: Rc<Vec<String>>,
    /// Receives clicks on a cause's button. `None` hides the buttons.
    pub send: Option<Callback<Message>>,
    /// Whether screen readers treat the titles as headings.
    pub is_in_outline: bool,
    /// Whether everything is shown without a request, as in print.
    pub is_open: bool,
}

impl View for Explanations {
    fn view(&self) -> Html {
        let sections = self.all.chunk_by(|one, other| one.began_ns == other.began_ns);
        let has_effects =
            |same: &[Explanation]| same.iter().any(|explanation| !explanation.effects.is_empty());
        let section = |(place, same): (usize, &[Explanation])| {
            // The picture has the numbers of the first section.
            let mut numbers = (1..).take_while(|_| place == 0);
            let designs = same.iter().map(|explanation| {
                let number = explanation.chief_cause().and_then(|_| numbers.next());
                self.design(explanation, number)
            });
            let heading = html! { <h4 role={self.heading_role()}>{ unbroken(&same[0].heading) }</h4> };
            let body = match has_effects(same) {
                true => designs.collect(),
                false => html! { <p class="explanation effect good">{ same[0].effect.clone() }</p> },
            };
            // The latest harm is told, and what came before it opens on request.
            let is_folded = !self.is_open && sections.clone().take(place).any(has_effects);
            html! {
                <div key={same[0].began_ns.map_or(0, |ns| ns + 1)} class={classes!("of-fault", same[0].began_ns.map(|_| "injected"))}>
                    if is_folded { <details class="earlier"><summary>{ heading }</summary>{ body }</details> } else { { heading }{ body } }
                </div>
            }
        };
        let onpointerenter =
            self.send.as_ref().map(|send| send.reform(|_| Message::Query(ToWorker::PrepareTraces)));
        html! {
            // Scrollable regions must be reachable by keyboard.
            <div class="explanations" tabindex="0" role="group" aria-label={text!("explanation.title")} {onpointerenter}>
                { for sections.clone().enumerate().map(section) }
            </div>
        }
    }
}

impl Explanations {
    fn heading_role(&self) -> Option<&'static str> {
        (!self.is_in_outline).then_some("none")
    }

    /// Returns the name of an explanation's design in its colour. `None` if the run has only one design.
    fn name(&self, explanation: &Explanation) -> Option<Html> {
        let cluster = usize::from(explanation.cluster);
        let (name, hue) =
            (self.names.get(cluster).filter(|_| self.names.len() > 1)?, self.hues.get(cluster)?);
        Some(
            html! { <span class={classes!("of-cluster", "in-sentence", format!("k{hue}"))}>{ name.clone() }</span> },
        )
    }

    /// Renders what the faults did to one design: a headline and the chief cause. The rest opens on request.
    fn design(&self, explanation: &Explanation, number: Option<u16>) -> Html {
        let class = match explanation.severity {
            Severity::Violation => "violation",
            Severity::Warning => "warning",
            Severity::Good | Severity::Plain => "good",
        };
        let chief = explanation.chief_cause();
        let others = Vec::from_iter(explanation.main_causes().filter(|cause| Some(*cause) != chief));
        // What the whole sentence adds to the brief one, such as the cause's share.
        let rest = chief.map(|cause| cause.sentence.replace(&cause.brief, "")).unwrap_or_default();
        html! {
            <div key={explanation.cluster} class={classes!("explanation", "effect", class)}>
                <p class={classes!(chief.map(|_| "headline"))}>
                    if let Some(name) = self.name(explanation) { { name }{ ": " } }
                    { marked(&unbroken(&explanation.headline())) }
                </p>
                if let Some(cause) = chief {
                    <p class="cause">
                        if let Some(number) = number { <i aria-hidden="true">{ number }</i> }
                        { marked(&unbroken(&cause.brief)) }{ self.example(explanation, cause) }
                    </p>
                }
                if !explanation.effects.is_empty() {
                    <details class="causes" open={self.is_open}>
                        <summary>{ if others.is_empty() { text!("explanation.details").to_string() } else { text!("explanation.more", count = others.len()) } }</summary>
                        if !rest.trim().is_empty() { <p>{ marked(&unbroken(rest.trim())) }</p> }
                        { for others.iter().map(|cause| html! { <p class="cause">{ marked(&unbroken(&cause.sentence)) }{ self.example(explanation, cause) }</p> }) }
                        <p class="numbers"><span>{ text!("explanation.numbers") }{ ": " }</span>{ marked(&unbroken(&explanation.effect)) }</p>
                        if !explanation.end.is_empty() {
                            <p class="end"><span>{ text!("explanation.end") }{ ": " }</span>{ marked(&unbroken(&explanation.end)) }</p>
                        }
                    </details>
                }
            </div>
        }
    }

    /// Renders the button that traces a request which a cause has harmed.
    fn example(&self, explanation: &Explanation, cause: &Reason) -> Option<Html> {
        let send = self.send.as_ref().filter(|_| cause.example.is_some())?;
        let (cluster, cause) = (explanation.cluster, Rc::new(cause.clone()));
        let onclick = send.reform(move |_| Message::OpenPopup(Popup::Cause(cluster, cause.clone()), None));
        Some(
            html! { <button class="why" aria-haspopup="dialog" {onclick}>{ text!("explanation.show") }</button> },
        )
    }
}

/// Keeps each number on one line with its unit.
fn unbroken(text: &str) -> String {
    let mut words = text.split(' ');
    let first = words.next().unwrap_or_default().to_string();
    words.fold(first, |before, word| {
        let is_unit = matches!(word.trim_end_matches(['.', ',', ':', ')']), "s" | "ms" | "%");
        let space =
            if is_unit && before.ends_with(|last: char| last.is_ascii_digit()) { '\u{a0}' } else { ' ' };
        format!("{before}{space}{word}")
    })
}
