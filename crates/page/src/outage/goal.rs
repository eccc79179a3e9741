//! Says whether the designs that are shown meet an outage's goal, and stores the one that does.
//!
//! Another worker runs the scenario to its end after each edit, so that the user need not wait for the playback.

use super::Outage;
use crate::icon::icon;
use crate::storage;
use crate::worker_task::WorkerTask;
use faultline_judge::Verdict;
use faultline_judge::outage::judge;
use faultline_page_state::shared::Shared;
use faultline_scenario as scenario;
use faultline_scenario::document::parse_tree;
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
    let judged = use_state(|| None::<Result<Vec<(Verdict, String)>, String>>);
    use_effect_with(props.scenario.clone(), {
        let (judged, outage, is_own) = (judged.setter(), props.outage.clone(), props.is_own);
        move |shown| {
            judged.set(None);
            let (shown, checked) = (shown.to_string(), outage.with_checks(shown));
            let on_done = move |outcome: Result<String, String>| {
                let all = outcome.and_then(|json| judge_all(&outage, &shown, &json));
                if is_own && matches!(all.as_deref(), Ok([(Verdict::Kept, _)])) {
                    storage::write_text(&outage.storage_key(), &shown);
                }
                judged.set(Some(all));
            };
            let task = WorkerTask::report(checked, on_done.into());
            move || drop(task)
        }
    });
    let verdict = |(outcome, said): &(Verdict, String)| {
        let sign = match outcome {
            Verdict::Kept => "ok",
            Verdict::Broken => "bad",
            Verdict::Undecided => "warning",
        };
        html! { <p class={format!("is-{sign}")}>{ icon(sign) }{ said.clone() }</p> }
    };
    let content = match &*judged {
        None => html! { <p>{ text!("outage.goal.checking") }</p> },
        Some(Err(why)) => html! { <p class="refusal">{ why.clone() }</p> },
        Some(Ok(all)) => all.iter().map(verdict).collect(),
    };
    html! { <div class="goal" role="status">{ content }</div> }
}

fn judge_all(outage: &Outage, shown: &str, outcome: &str) -> Result<Vec<(Verdict, String)>, String> {
    let parse = |json: &str| scenario::parse(json).map_err(|error| error.to_string());
    let (original, shown) = (parse(&outage.scenario.to_string())?, parse(shown)?);
    let report = &parse_tree(outcome).unwrap_or_default()["report"];
    Ok((0..shown.clusters.len())
        .map(|cluster| judge(&outage.story, &original, &shown, report, cluster))
        .collect())
}
