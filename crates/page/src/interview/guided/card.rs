//! The guided interview's scorecard, for screen and print.

use super::state::{Interview, Message};
use super::words::rich;
use crate::icon::icon;
use crate::route;
use faultline_guided::judge::Judged;
use faultline_guided::question::Experiment;
use faultline_guided::scorecard::{Reviewed, Scorecard, Scored};
use faultline_guided::walk::Walk;
use faultline_texts::text;
use yew::prelude::*;

impl Interview {
    pub fn scorecard(&self, walk: &Walk, last: &Experiment) -> Html {
        if !self.runs.contains_key(&last.name) {
            return html! {};
        }
        let card = Scorecard::of(walk, &self.runs);
        let met = text!("interview.met", met = card.met(), all = card.requirements.len());
        let right = |list: &[Judged]| list.iter().filter(|one| one.is_right).count().to_string();
        let predicted =
            text!("interview.predicted", right = right(&card.predictions), all = card.predictions.len());
        let estimated =
            text!("interview.estimated", right = right(&card.estimates), all = card.estimates.len());
        // After a link is opened, missing runs are still being executed.
        let is_whole = self.running.is_empty();
        html! {
            <section class="scorecard" aria-labelledby="scorecard-title">
                <h2 id="scorecard-title">{ card.title.clone() }</h2>
                <ul class="sums"><li>{ met }</li><li>{ predicted }</li><li>{ estimated }</li></ul>
                if !is_whole { <p role="status">{ text!("interview.running") }</p> }
                <p class="hint">{ card.part.clone() }</p>
                { requirements(&card.requirements) }
                { pairs(text!("interview.costs").to_string(), &card.costs) }
                { pairs(text!("interview.machines").to_string(), &card.machines) }
                { judged(text!("interview.predictions").to_string(), &card.predictions) }
                { judged(text!("interview.estimates").to_string(), &card.estimates) }
                <h3>{ text!("interview.decisions") }</h3>
                <ul class="reviewed">{ for card.decisions.iter().map(reviewed) }</ul>
                if !card.not_asked.is_empty() {
                    <h3>{ text!("interview.unasked") }</h3>
                    <ul class="unasked">{ for card.not_asked.iter().map(|ask| html! { <li>{ ask.clone() }</li> }) }</ul>
                }
                { phases(&card.phases) }
                <div class="run-foot">
                    <a class="button" download={format!("{}.md", walk.question().name)} href={document(&card.markdown(&route::address()))}>{ text!("interview.markdown") }</a>
                    <button onclick={self.send.reform(|_| Message::Print)}>{ text!("interview.print") }</button>
                </div>
            </section>
        }
    }
}

/// Returns a `data:` URL for downloading Markdown text.
fn document(text: &str) -> String {
    let text = js_sys::encode_uri_component(text).as_string().unwrap_or_default();
    format!("data:text/markdown;charset=utf-8,{text}")
}

fn sign(is_good: bool) -> Html {
    let (name, words) = if is_good { ("ok", text!("interview.yes")) } else { ("bad", text!("interview.no")) };
    html! { <span class={classes!("sign", name)}>{ icon(name) }<span class="hidden">{ words }</span></span> }
}

fn requirements(requirements: &[Scored]) -> Html {
    let row = |one: &Scored| {
        let margin = one.margin.map_or(String::new(), |margin| {
            let share = format!("{:.0} %", (margin.abs() * 100.0).min(999.0));
            if margin < 0.0 { text!("interview.over", share) } else { share }
        });
        html! {
            <tr>
                <td>{ sign(one.is_met) }</td>
                <th scope="row">{ one.label.clone() }</th>
                <td>{ one.asked.clone() }</td>
                <td><b>{ one.measured.clone().unwrap_or("–".to_string()) }</b></td>
                <td>{ margin }</td>
            </tr>
        }
    };
    html! {
        <div class="scroll"><table class="scores">
            <caption class="hidden">{ text!("interview.requirements") }</caption>
            <thead><tr><td></td><th scope="col">{ text!("interview.requirement") }</th><th scope="col">{ text!("interview.asked") }</th><th scope="col">{ text!("interview.measured") }</th><th scope="col">{ text!("interview.margin") }</th></tr></thead>
            <tbody>{ for requirements.iter().map(row) }</tbody>
        </table></div>
    }
}

fn pairs(title: String, pairs: &[(String, String)]) -> Html {
    let pair = |(name, value): &(String, String)| html! { <div><dt>{ name.clone() }</dt><dd>{ value.clone() }</dd></div> };
    html! { <><h3>{ title }</h3><dl class="pairs">{ for pairs.iter().map(pair) }</dl></> }
}

fn judged(title: String, list: &[Judged]) -> Html {
    let row = |one: &Judged| {
        html! {
            <tr>
                <td>{ sign(one.is_right) }</td>
                <th scope="row">{ rich(&one.ask) }</th>
                <td>{ one.given.clone().unwrap_or("–".to_string()) }</td>
                <td><b>{ one.right.clone() }</b></td>
            </tr>
        }
    };
    html! {
        if !list.is_empty() {
            <h3>{ title.clone() }</h3>
            <div class="scroll"><table class="scores">
                <caption class="hidden">{ title }</caption>
                <thead><tr><td></td><th scope="col">{ text!("interview.what") }</th><th scope="col">{ text!("interview.yours") }</th><th scope="col">{ text!("interview.in-fact") }</th></tr></thead>
                <tbody>{ for list.iter().map(row) }</tbody>
            </table></div>
        }
    }
}

fn reviewed(one: &Reviewed) -> Html {
    let chosen = one.chosen.clone().unwrap_or(text!("interview.undecided").to_string());
    html! {
        <li>
            <p>{ sign(one.is_strong) }<b>{ rich(&one.ask) }</b></p>
            <p>{ rich(&chosen) }</p>
            if !one.broke.is_empty() { <p class="broke">{ text!("interview.broke", requirements = one.broke.join(", ")) }</p> }
            if !one.is_strong { <p>{ rich(&text!("interview.strong", option = one.strong)) }</p> }
            { for one.because.iter().map(|because| html! { <p class="finding">{ rich(because) }</p> }) }
        </li>
    }
}

fn phases(phases: &[(String, u32, u32)]) -> Html {
    let row = |(phase, planned, taken): &(String, u32, u32)| {
        html! { <tr><td>{ sign(taken <= planned) }</td><th scope="row">{ phase.clone() }</th><td>{ planned.to_string() }</td><td><b>{ taken.to_string() }</b></td></tr> }
    };
    html! {
        if !phases.is_empty() {
            <h3>{ text!("interview.time") }</h3>
            <table class="scores">
                <caption class="hidden">{ text!("interview.time") }</caption>
                <thead><tr><td></td><th scope="col">{ text!("interview.phase-name") }</th><th scope="col">{ text!("interview.planned") }</th><th scope="col">{ text!("interview.taken") }</th></tr></thead>
                <tbody>{ for phases.iter().map(row) }</tbody>
            </table>
        }
    }
}
