//! The standalone page's toolbar: background traffic, a second design, more clients and rows, all settings,
//! and saving.

use super::{Act, ByHand, Open};
use crate::design::{Change, Design, SettingRows};
use crate::download::download;
use crate::view::{View, draw};
use faultline_by_hand::edit::{self, Second};
use faultline_page_state::shared::Shared;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_texts::text;
use yew::prelude::*;

impl ByHand {
    pub(super) fn tools(&self, open: &Open) -> Html {
        let Some((scenario, script)) =
            open.scenario.as_ref().and_then(|scenario| Some((scenario, scenario.script.as_ref()?)))
        else {
            return Html::default();
        };
        let changed = |change: fn(&Scenario) -> Result<Scenario, ScenarioError>| {
            let scenario = scenario.clone();
            self.send.reform(move |event: Event| {
                close_menu(&event);
                Act::Change(Box::new(change(&scenario)))
            })
        };
        let entry = |words: &'static str, change| html! { <button onclick={changed(change).reform(Event::from)}>{ words }</button> };
        let has_log = open
            .playback
            .designs
            .iter()
            .flat_map(|design| &design.nodes)
            .any(|node| node.kind == "event_log");
        let saved = scenario.clone();
        let save = move |_: MouseEvent| {
            // The browser shows its own error if the download fails.
            let _ = download(
                &format!("{}-script.json", saved.name),
                &serde_json::to_string_pretty(&*saved).unwrap_or_default(),
            );
        };
        // In a scenario with a workload, the question is about the workload and not the script.
        let is_about_script = !scenario.question.is_empty()
            && self.first.as_deref().is_some_and(|first| !super::steps_of(first).is_empty());
        let about = if is_about_script { scenario.question.clone() } else { text!("hand.about").to_string() };
        html! {
            <div class="hand-tools">
                <div class="hand-title"><h1>{ text!("hand.title", title = scenario.title) }</h1><p>{ about }</p></div>
                <label><input type="checkbox" role="switch" checked={script.traffic} onchange={changed(edit::with_other_traffic)} />{ text!("hand.traffic") }</label>
                <details class="hand-menu">
                    <summary class="button">{ text!("hand.change") }</summary>
                    <div>
                        if scenario.clusters.len() > 1 {
                            { entry(text!("hand.only-first"), |scenario| edit::with_only(scenario, 0)) }
                            { entry(text!("hand.only-second"), |scenario| edit::with_only(scenario, 1)) }
                        } else {
                            { entry(text!("hand.beside-copy"), |scenario| edit::with_second(scenario, Second::Copy)) }
                            { entry(text!("hand.beside-database"), |scenario| edit::with_second(scenario, Second::Database)) }
                            { entry(text!("hand.beside-ring"), |scenario| edit::with_second(scenario, Second::Ring)) }
                            { entry(text!("hand.beside-raft"), |scenario| edit::with_second(scenario, Second::Raft)) }
                        }
                        if has_log { { entry(if script.shows_raft { text!("hand.hide-raft") } else { text!("hand.show-raft") }, edit::with_other_raft_view) } }
                        if script.all_clients().len() < edit::CLIENTS.len() { { entry(text!("hand.add-client"), edit::with_another_client) } }
                        if script.all_keys().len() < edit::ROWS.len() { { entry(text!("hand.add-row"), edit::with_another_row) } }
                    </div>
                </details>
                <button aria-expanded={self.shows_settings.to_string()} onclick={self.send.reform(|_| Act::ShowSettings)}>{ text!("design.title") }</button>
                { self.undo_and_start_over() }
                { crate::presenter::button() }
                <button onclick={save}>{ text!("hand.save") }</button>
            </div>
        }
    }

    pub(super) fn settings(&self) -> Html {
        draw(AllSettings { design: self.design.clone(), send: self.change.clone() })
    }
}

fn close_menu(event: &Event) {
    if let Ok(Some(menu)) = event.target_unchecked_into::<web_sys::Element>().closest("details") {
        let _ = menu.remove_attribute("open");
    }
}

/// The list of all settings. It is a separate view so that stepping through the playback does not re-render
/// it.
#[derive(PartialEq)]
struct AllSettings {
    design: Shared<Design>,
    send: Callback<Change>,
}

impl View for AllSettings {
    fn view(&self) -> Html {
        let rows = SettingRows { design: self.design.clone(), send: self.send.clone() };
        let clusters = self.design.running["clusters"].as_array().map_or(&[][..], Vec::as_slice);
        let scope = |(number, scope): (usize, &crate::design::Scope)| {
            let switches = self.design.found(number);
            let design = clusters
                .get(scope.number)
                .and_then(|cluster| cluster["design"]["name"].as_str())
                .map(faultline_texts::name)
                .filter(|_| clusters.len() > 1);
            let title =
                design.map_or_else(|| scope.name.clone(), |design| format!("{design}: {}", scope.name));
            html! { if !switches.is_empty() { <section><h2>{ title }</h2>{ rows.rows(&switches) }</section> } }
        };
        html! { <div class="hand-settings" role="group" aria-label={text!("design.title")}>{ for self.design.scopes.iter().enumerate().map(scope) }</div> }
    }
}
