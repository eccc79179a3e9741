//! Says whether a design meets an outage's goal, which is the scenario's `checks`.
//!
//! Another worker runs the scenario to its end after each edit, so that the user need not wait for the playback.

use crate::icon::icon;
use crate::worker_task::WorkerTask;
use faultline_scenario::document::parse_tree;
use faultline_texts::{name, text};
use serde_json::Value;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    /// The scenario to judge, as JSON. It has one design.
    pub scenario: String,
}

#[component]
pub fn Goal(props: &Props) -> Html {
    let outcome = use_state(|| None::<Result<String, String>>);
    use_effect_with(props.scenario.clone(), {
        let outcome = outcome.setter();
        move |scenario| {
            outcome.set(None);
            let task =
                WorkerTask::report(scenario.clone(), Callback::from(move |result| outcome.set(Some(result))));
            move || drop(task)
        }
    });
    let content = match &*outcome {
        None => html! { <p>{ text!("outage.goal.checking") }</p> },
        Some(Err(why)) => html! { <p class="refusal">{ why.clone() }</p> },
        Some(Ok(json)) => verdict(&parse_tree(json).unwrap_or_default()["report"]),
    };
    html! { <div class="goal" role="status">{ content }</div> }
}

fn verdict(report: &Value) -> Html {
    let design = name(report["clusters"][0]["name"].as_str().unwrap_or_default());
    let all = |list: &str| report[list].as_array().into_iter().flatten();
    let (sign, said) = if let Some(check) = all("checks").find(|check| check["verdict"] == "broken") {
        let answered = check["found"].as_f64().filter(|_| check["check"] == "answered");
        let with_figure =
            answered.map(|share| text!("outage.goal.missed-by", design, found = share.floor() as u32));
        ("bad", with_figure.unwrap_or_else(|| text!("outage.goal.missed", design)))
    } else if all("faults").any(|fault| fault["has_target"] == false) {
        ("warning", text!("outage.goal.no-target", design))
    } else if all("checks").next().is_some() && all("checks").all(|check| check["verdict"] == "kept") {
        ("ok", text!("outage.goal.met", design))
    } else {
        ("warning", text!("outage.goal.undecided", design))
    };
    html! { <p class={format!("is-{sign}")}>{ icon(sign) }{ said }</p> }
}
