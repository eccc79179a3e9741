//! Renders the table of weak spots: for each part, what its single faults do.

use super::answer::opens;
use crate::app::Message;
use crate::icon::icon;
use crate::playground::marked;
use faultline_harden::{Progress, Row, Step, Trial};
use faultline_report::verdict::Verdict;
use faultline_texts::text;
use yew::prelude::*;

/// `is_outdone` says that a search has broken the design, although the table has not.
pub fn weak_spots(progress: &Progress, is_outdone: bool, send: &Callback<Message>) -> Html {
    let mark = mark_of(progress.verdict());
    let table = html! { <>{ rows(&progress.table(), send) }if let Some(untried) = progress.untried() { <p class="hint">{ untried }</p> }</> };
    html! {
        <section class="weak-spots" aria-label={text!("harden.weak-spots")}>
            // Once there are fixes, they take the room.
                        if is_outdone {
                <details><summary>{ text!("harden.first-faults") }</summary>{ table }</details>
            } else if matches!(progress.step, Step::Table | Step::TableDone) {
                if progress.step == Step::TableDone { <div role="status"><h3 data-mark={mark}>{ icon(mark) }{ progress.headline() }</h3></div> }
                { table }
            } else {
                <details><summary>{ text!("harden.as-drawn", headline = progress.headline()) }</summary>{ table }</details>
            }
        </section>
    }
}

pub fn mark_of(verdict: Verdict) -> &'static str {
    match verdict {
        Verdict::Kept => "ok",
        Verdict::Undecided => "warning",
        Verdict::Broken => "bad",
    }
}

pub fn rows(rows: &[&Row], send: &Callback<Message>) -> Html {
    let row = |row: &&Row| {
        let mark =
            if row.is_complete || row.verdict == Verdict::Broken { mark_of(row.verdict) } else { "open" };
        html! {
            <tr key={format!("{:?}", row.spot)} data-mark={mark}>
                <th scope="row"><span>{ icon(mark) }{ row.title.clone() }</span></th>
                <td>{ for row.trials.iter().map(|trial| explained(trial, &row.title, send)) }</td>
            </tr>
        }
    };
    html! {
        if !rows.is_empty() {
            <table class="spots">
                <thead><tr><th scope="col">{ text!("harden.column.where") }</th><th scope="col">{ text!("harden.column.what") }</th></tr></thead>
                <tbody>{ for rows.iter().map(row) }</tbody>
            </table>
        }
    }
}

/// Renders what a run did. It opens into the run's explanation.
fn explained(trial: &Trial, title: &str, send: &Callback<Message>) -> Html {
    let effect = Some(&trial.effect).filter(|effect| **effect != trial.outcome());
    html! {
        <div class="trial">
            <details>
                <summary>{ marked(&trial.outcome()) }</summary>
                if !trial.heading.is_empty() { <p>{ marked(&trial.heading) }</p> }
                if let Some(effect) = effect { <p>{ marked(effect) }</p> }
                { for trial.why.iter().map(|why| html! { <p><i>{ text!("explanation.why") }{ ": " }</i>{ marked(why) }</p> }) }
                if !trial.end.is_empty() { <p><i>{ text!("explanation.end") }{ ": " }</i>{ marked(&trial.end) }</p> }
            </details>
            if let Some(address) = &trial.address {
                <button aria-label={text!("break.open-remedy-named", label = title)} onclick={opens(address, send)}>{ text!("break.open-remedy") }</button>
            }
        </div>
    }
}
