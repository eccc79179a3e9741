//! Real outages (`#/outage/slack-2022`): the user watches one, tries to prevent it, and compares with the team's fix.
//!
//! An outage is a bundled scenario whose first design is the system as it was, and whose second has the fix. Its story
//! is in `static/outages.json`. The user's [`Step`] follows from the designs that run, so a reload, a link and undo
//! keep it.

mod goal;

use crate::app::Message;
use crate::icon::icon;
use crate::view::View;
use crate::{gallery, in_later_part, site, storage};
use faultline_driver::protocol::ToWorker;
use faultline_page_state::boards::Boards;
use faultline_page_state::running::Running;
use faultline_page_state::shared::Shared;
use faultline_scenario::document::parse_tree;
use faultline_texts::text;
use serde_json::Value;
use std::rc::Rc;
use wasm_split_helpers::SplitLoaderError;
use yew::prelude::*;

const STORIES: &str = "static/outages.json";

/// Returns whether a scenario is named like an outage, `company-year`. Others need not fetch the stories.
pub fn is_name(name: &str) -> bool {
    name.rsplit_once('-').is_some_and(|(_, year)| year.len() == 4 && year.parse::<u16>().is_ok())
}

in_later_part! {
    board,
    /// Removes all designs but the first from a scenario (JSON). That leaves room to show its rings from inside.
    pub fn without_fixes(scenario: String) -> Result<String, SplitLoaderError> {
        let Ok(mut tree) = parse_tree(&scenario) else { return Ok(scenario) };
        if let Some(Value::Array(designs)) = tree.get_mut("clusters") {
            designs.truncate(1);
        }
        if let Some(design) = tree.pointer_mut("/clusters/0/design") {
            let parts = design["parts"].as_object().into_iter().flatten();
            let rings = parts.filter(|(_, part)| part["ring"].is_object()).map(|(key, _)| key.clone());
            design["board"]["open"] = Vec::from_iter(rings).into();
        }
        Ok(tree.to_string())
    }
}

/// Loads the stories of all outages. A site without them has none.
async fn stories() -> Vec<Value> {
    match parse_tree(&site::read(STORIES).await.unwrap_or_default()) {
        Ok(Value::Array(stories)) => stories,
        _ => Vec::new(),
    }
}

#[derive(Properties, PartialEq)]
pub struct LessonProps {
    pub lesson: String,
}

/// Links to the outages that illustrate a lesson.
#[component]
pub fn LessonOutages(props: &LessonProps) -> Html {
    let all = use_state(Vec::new);
    use_effect_with((), {
        let all = all.clone();
        move |()| yew::platform::spawn_local(async move { all.set(stories().await) })
    });
    let illustrates =
        |story: &&Value| story["lessons"].as_array().into_iter().flatten().any(|name| *name == props.lesson);
    let link = |story: &Value| {
        let (name, title) = (story["name"].as_str()?, story["title"].as_str()?);
        Some(html! { <li><a href={format!("#/outage/{name}")}>{ title.to_string() }</a></li> })
    };
    let links = Vec::from_iter(all.iter().filter(illustrates).filter_map(link));
    html! {
        if !links.is_empty() {
            <section class="lesson-outages" lang={faultline_texts::language()}><h2>{ text!("gallery.outages") }</h2><ul>{ for links }</ul></section>
        }
    }
}

/// The panel beside an outage's picture. It shows only the `question` if the scenario has no story.
#[derive(Properties, PartialEq, Clone)]
pub struct OutagePanel {
    pub name: String,
    pub question: String,
    pub running: Shared<Running>,
    pub send: Callback<Message>,
}

impl View for OutagePanel {
    fn view(&self) -> Html {
        html! { <Panel key={self.name.clone()} ..self.clone() /> }
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Step {
    Watch,
    Prevent,
    Compare,
}

pub struct Outage {
    story: Value,
    /// The bundled scenario, with all its designs.
    scenario: Value,
}

/// Returns the name of an entry of `clusters`, whatever its kind.
fn name_of(design: &Value) -> Option<&str> {
    design.as_object()?.values().next()?["name"].as_str()
}

impl Outage {
    async fn read(name: &str) -> Option<Outage> {
        let story = stories().await.into_iter().find(|story| story["name"] == name)?;
        let scenario = parse_tree(&site::read(&gallery::file_of(name)).await.ok()?).ok()?;
        scenario["clusters"].get(1).is_some().then_some(Outage { story, scenario })
    }

    fn step(&self, designs: &[Value]) -> Step {
        if designs.iter().any(|design| name_of(design) == name_of(&self.scenario["clusters"][1])) {
            Step::Compare
        } else if designs.iter().all(|design| name_of(design) == name_of(&self.scenario["clusters"][0])) {
            Step::Watch
        } else {
            Step::Prevent
        }
    }

    /// Returns the scenario of the step that follows `step`.
    fn advance(&self, step: Step, mut scenario: Value) -> Option<String> {
        let designs = scenario.get_mut("clusters")?.as_array_mut()?;
        if step == Step::Watch {
            let design = designs.first_mut()?.as_object_mut()?.values_mut().next()?;
            design["name"] = text!("outage.your-design").into();
        } else {
            // Opened parts do not fit into half of the screen.
            if let Some(open) = designs.first_mut()?.pointer_mut("/design/board/open") {
                *open = Value::Array(Vec::new());
            }
            designs.push(self.scenario["clusters"][1].clone());
        }
        Some(scenario.to_string())
    }

    /// Returns a scenario with the checks of the goal. The story has them where they would change the exit code of `faultline run`.
    fn with_checks(&self, shown: &Value) -> String {
        let mut scenario = shown.clone();
        scenario["checks"] = self.story.get("checks").unwrap_or(&self.scenario["checks"]).clone();
        scenario.to_string()
    }

    /// Returns the storage key of the scenario with which the user has prevented the outage.
    fn storage_key(&self) -> String {
        format!("{}{}", storage::keys::OUTAGE, self.text("name"))
    }

    fn text(&self, field: &str) -> String {
        self.story[field].as_str().unwrap_or_default().to_string()
    }

    fn story_view(&self) -> Html {
        let paragraphs = self.story["story"].as_array().into_iter().flatten().filter_map(Value::as_str);
        html! {
            <details>
                <summary>{ text!("outage.story") }</summary>
                { for paragraphs.map(|paragraph| html! { <p>{ paragraph.to_string() }</p> }) }
                <p>
                    { text!("outage.source") }{ " " }
                    <a href={self.text("source")} target="_blank" rel="noreferrer" lang="en">{ self.text("source_name") }</a>
                </p>
                <p><b>{ text!("outage.left-out") }</b><br />{ self.text("left_out") }</p>
            </details>
        }
    }
}

#[component]
fn Panel(props: &OutagePanel) -> Html {
    let loaded = use_state(|| None::<Shared<Outage>>);
    use_effect_with(props.name.clone(), {
        let loaded = loaded.clone();
        move |name| {
            let name = name.clone();
            yew::platform::spawn_local(async move { loaded.set(Outage::read(&name).await.map(Shared::new)) });
        }
    });
    let scenario = use_memo(Rc::clone(&props.running.text), |text| parse_tree(text).unwrap_or_default());
    let (Some(outage), Some(designs)) = (&*loaded, scenario["clusters"].as_array()) else {
        return html! { if !props.question.is_empty() { <p class="about">{ props.question.clone() }</p> } };
    };
    let step = outage.step(designs);
    let send = props.send.clone();
    let show = Callback::from(move |scenario: Option<String>| {
        let Some(scenario) = scenario else { return };
        send.emit(Message::Send(ToWorker::Redesign { scenario }));
        send.emit(Message::ShowBoards(Boards { are_beside: true, ..Boards::one(Some(0), None) }));
    });
    let onclick = {
        let (outage, scenario) = (outage.clone(), Rc::clone(&scenario));
        show.reform(move |_| outage.advance(step, (*scenario).clone()))
    };
    let prevented = storage::read_text(&outage.storage_key()).filter(|_| step == Step::Watch);
    let (said, next) = match step {
        Step::Watch => (props.question.clone(), Some(text!("outage.prevent"))),
        Step::Prevent => (outage.text("task"), Some(text!("outage.compare"))),
        Step::Compare => (outage.text("fix"), None),
    };
    html! {
        <section class={classes!("outage", (step == Step::Watch).then_some("watching"))} aria-label={text!("outage.title")}>
            <p aria-live="polite">{ said }</p>
            if step != Step::Watch { <goal::Goal outage={outage.clone()} scenario={(*scenario).clone()} is_own={step == Step::Prevent} /> }
            if prevented.is_some() {
                <div class="goal"><p class="is-ok">{ icon("ok") }{ text!("outage.prevented") }</p></div>
                <button onclick={show.reform(move |_| prevented.clone())}>{ text!("outage.open-own") }</button>
            }
            { outage.story_view() }
            if let Some(next) = next {
                <button class="primary" {onclick} disabled={props.running.has_draft()}>{ next }</button>
            }
        </section>
    }
}
