//! Tabs for the designs of a figure. The style sheet shows them where the pictures do not fit together, and hides the pictures of
//! the designs that are not chosen.

use faultline_texts::text;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub names: Vec<String>,
}

#[component]
pub fn DesignTabs(props: &Props) -> Html {
    let chosen = use_state(|| 0);
    let tab = |(index, name): (usize, &String)| {
        let is_chosen = index == (*chosen).min(props.names.len() - 1);
        let chosen = chosen.clone();
        html! { <button aria-pressed={is_chosen.to_string()} onclick={move |_| chosen.set(index)}>{ name.clone() }</button> }
    };
    html! {
        if props.names.len() > 1 {
            <div class="figure-tabs" role="group" aria-label={text!("question.pictures")}>{ for props.names.iter().enumerate().map(tab) }</div>
        }
    }
}
