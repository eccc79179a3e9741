//! Says whether the designs that are shown meet an outage's goal, and stores the one that does.
//!
//! Another worker runs the scenario to its end after each edit, so that the user need not wait for the playback.

use super::Outage;
use crate::icon::icon;
use crate::judging::{RESULTS, Working};
use crate::storage;
use faultline_judge::Verdict;
use faultline_judge::outage::judge;
use faultline_page_state::shared::Shared;
use faultline_scenario as scenario;
use faultline_texts::text;
use serde_json::Value;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub outage: Shared<Outage>,
    /// The scenario that is shown.
    pub scenario: Value,
    /// Whether it has only the user's own design.
    pub is_own: bool,
}

#[component]
pub fn Goal(props: &Props) -> Html {
    let (redraw, failure) = (use_force_update(), use_state_eq(|| None::<String>));
    let scenarios = use_memo(props.scenario.clone(), |shown| {
        RESULTS.with_borrow_mut(|results| results.clear());
        failure.set(None);
        let parse = |json: String| scenario::parse(&json).map_err(|error| error.to_string());
        let outage = &props.outage;
        Ok([
            parse(outage.scenario.to_string())?,
            parse(shown.to_string())?,
            parse(outage.with_checks(shown))?,
        ])
    });
    let judged = (*scenarios).as_ref().map_err(String::clone).and_then(|[original, shown, checked]| {
        let judge_all = |report: &Value| {
            Vec::from_iter(
                (0..shown.clusters.len())
                    .map(|cluster| judge(&props.outage.story, original, shown, report, cluster)),
            )
        };
        (*failure).clone().map_or_else(
            || Ok(RESULTS.with_borrow(|results| results.measurements(checked).map(judge_all))),
            Err,
        )
    });
    let is_won = props.is_own && matches!(&judged, Ok(Ok(all)) if matches!(all[..], [(Verdict::Kept, _)]));
    let key = props.outage.storage_key();
    use_effect_with(is_won.then(|| props.scenario.to_string()), move |won| {
        won.iter().for_each(|won| _ = storage::write_text(&key, won))
    });
    let on_done = move |done: Result<(), String>| {
        done.map_or_else(|why| failure.set(Some(why)), |()| redraw.force_update())
    };
    let verdict = |(outcome, said): &(Verdict, String)| {
        let sign = match outcome {
            Verdict::Kept => "ok",
            Verdict::Broken => "bad",
            Verdict::Undecided => "warning",
        };
        html! { <p class={format!("is-{sign}")}>{ icon(sign) }{ said.clone() }</p> }
    };
    let content = match judged {
        Err(why) => html! { <p class="refusal">{ why }</p> },
        Ok(Err(work)) => {
            html! { <><p>{ text!("outage.goal.checking") }</p><Working pending={vec![work]} {on_done} /></> }
        }
        Ok(Ok(all)) => all.iter().map(verdict).collect(),
    };
    html! { <div class="goal" role="status">{ content }</div> }
}
