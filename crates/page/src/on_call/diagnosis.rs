//! The player's answers: the diagnosis, then its verdict and the fixes to try.

use super::desk::Desk;
use super::state::Message;
use crate::icon::icon;
use faultline_on_call::case::Mended;
use faultline_on_call::cause::{CauseKind, Location};
use faultline_on_call::harm::{Damage, Harm};
use faultline_on_call::shift::{GradedDiagnosis, PlayerAction};
use faultline_quantity::Unit;
use faultline_texts::text;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

impl Desk<'_> {
    pub fn diagnosis(&self) -> Html {
        let Some(verdict) = &self.play.verdict else { return self.questions() };
        let (right, all) = verdict.score();
        let mends = || self.case.mends.iter().enumerate();
        let is_mended = mends().any(|(at, mend)| mend.holds && self.play.shift.has(PlayerAction::Mend(at)));
        html! {
            <section key="verdict" class="oc-answers">
                <h2 tabindex="-1" ref={self.news.clone()}>{ text!("on_call.score", right, all) }</h2>
                { self.verdict(verdict) }
                <h2>{ text!("on_call.mend") }<small>{ text!("on_call.mend.costs", minutes = PlayerAction::Mend(0).minutes()) }</small></h2>
                <p class="hint">{ text!("on_call.mend.about", promise = self.case.promise) }</p>
                <ul class="oc-mends" aria-live="polite">{ for mends().map(|(at, mend)| self.mend(PlayerAction::Mend(at), mend)) }</ul>
                <button class={classes!(is_mended.then_some("primary"))} onclick={self.send.reform(|_| Message::Tell)}>{ text!("on_call.tell") }</button>
            </section>
        }
    }

    fn questions(&self) -> Html {
        let faults = self.case.hidden.len();
        let harm = |harm: Harm| {
            html! {
                <label>
                    <input type="radio" name="harm" checked={self.play.harm == Some(harm)} onchange={self.send.reform(move |_| Message::Harm(harm))} />
                    { harm.label() }
                </label>
            }
        };
        html! {
            <section key="questions" class="oc-answers">
                <h2>{ icon("note") }{ text!("on_call.diagnosis") }</h2>
                <p class="hint">{ text!("on_call.diagnosis.about", faults) }</p>
                { for (0..faults).map(|fault| self.cause(fault)) }
                <fieldset class="oc-harms"><legend>{ text!("on_call.ask.harm") }</legend>{ for Harm::ALL.map(harm) }</fieldset>
                <button class="primary" disabled={self.play.judged(self.case).is_none()} onclick={self.send.reform(|_| Message::Diagnose)}>
                    { text!("on_call.diagnose") }
                </button>
            </section>
        }
    }

    fn cause(&self, fault: usize) -> Html {
        let places = self.case.places.clone();
        let (said_place, said_kind) = &self.play.causes[fault];
        let at_place = places.iter().position(|place| Some(place) == said_place.as_ref());
        let at_kind = CauseKind::ALL.iter().position(|kind| Some(*kind) == *said_kind);
        let place = self.send.reform(move |at: usize| Message::Place(fault, places.get(at).cloned()));
        let kind = self.send.reform(move |at: usize| Message::Kind(fault, CauseKind::ALL.get(at).copied()));
        html! {
            <fieldset class="oc-cause">
                if self.case.hidden.len() > 1 { <legend>{ text!("on_call.ask.fault", number = fault + 1) }</legend> }
                { choice(text!("on_call.ask.place"), self.case.places.iter().map(Location::label).collect(), at_place, &place) }
                { choice(text!("on_call.ask.kind"), CauseKind::ALL.map(|kind| kind.label().to_string()).to_vec(), at_kind, &kind) }
            </fieldset>
        }
    }

    /// Renders the player's diagnosis, with the correct answer wherever it was wrong.
    pub fn verdict(&self, verdict: &GradedDiagnosis) -> Html {
        let line = |is_right: bool, truth: String, claimed: String| {
            let more = if is_right { String::new() } else { text!("on_call.truth", truth) };
            marked_line(is_right, claimed, more)
        };
        let causes = self.case.hidden.iter().zip(&verdict.causes).map(|(hidden, judged)| {
            line(judged.is_place_right && judged.is_kind_right, hidden.cause().label(), judged.said.label())
        });
        let damage = Damage::of(&self.case.monitoring);
        let harm = Harm::ALL.into_iter().find(|harm| damage.is(*harm)).map_or("", Harm::label);
        html! {
            <>
                { for causes }
                { line(verdict.is_harm_right, harm.to_string(), verdict.harm.label().to_string()) }
                <p class="hint">{ damage.told() }</p>
            </>
        }
    }

    fn mend(&self, deed: PlayerAction, mend: &Mended) -> Html {
        html! {
            <li>
                <button onclick={self.send.reform(move |_| Message::Do(deed))}>{ mend.label.clone() }</button>
                if self.play.shift.has(deed) { { outcome(mend) } }
            </li>
        }
    }
}

/// Renders the outcome of rerunning the incident with a fix.
pub fn outcome(mend: &Mended) -> Html {
    let (mut told, usd) = (mend.damage.told(), mend.more_usd_per_month.round());
    if usd != 0.0 {
        told = text!("on_call.mend.price", told, usd = Unit::Usd.written(usd.abs()), is_more = usd > 0.0);
    }
    marked_line(mend.holds, text!("on_call.mend.outcome", holds = mend.holds), told)
}

fn marked_line(is_good: bool, first: String, more: String) -> Html {
    let (class, mark) = if is_good { ("oc-right", "ok") } else { ("oc-wrong", "bad") };
    html! { <p {class}>{ icon(mark) }<span><b>{ first }</b>{ more }</span></p> }
}

/// Renders a dropdown. `chosen` is called with the selected option's index.
fn choice(label: &'static str, options: Vec<String>, now: Option<usize>, chosen: &Callback<usize>) -> Html {
    // The first option is a disabled placeholder.
    let onchange = chosen.reform(|event: Event| {
        (event.target_unchecked_into::<HtmlSelectElement>().selected_index() - 1) as usize
    });
    html! {
        <label>
            <span>{ label }</span>
            <select {onchange}>
                <option selected={now.is_none()} disabled=true>{ text!("on_call.choose") }</option>
                { for options.into_iter().enumerate().map(|(at, option)| html! { <option selected={now == Some(at)}>{ option }</option> }) }
            </select>
        </label>
    }
}
