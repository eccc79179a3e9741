//! Saves and loads progress as a file, and lists the versions that a merge has set aside.

use crate::download::download;
use crate::lab::LabWork;
use crate::learn::progress::Progress;
use crate::opening;
use crate::plan::PlanProgress;
use crate::storage::{self, keys, parse};
use faultline_file_kind::recognise;
use faultline_learn::practice::PracticeLog;
use faultline_storage::OtherVersion;
use faultline_texts::text;
use web_sys::{File, HtmlInputElement};
use yew::prelude::*;

const FILE: &str = "faultline-progress.json";

/// Merges a progress file into the browser's storage. The error is a message for the user.
pub fn restore(text: &str) -> Result<(), String> {
    let has_news = storage::with(|store| store.import(text, can_open))?;
    if has_news { Ok(()) } else { Err(text!("progress.nothing-new").to_string()) }
}

/// Returns whether an entry has the right shape. These kinds are merged row by row, so one wrong row would spoil all.
fn can_open(key: &str, text: &str) -> bool {
    match key {
        _ if key.starts_with(keys::LESSON) => parse::<Progress>(text).is_some(),
        _ if key.starts_with(keys::PLAN) => parse::<PlanProgress>(text).is_some(),
        _ if key.starts_with(keys::LAB) && !key.starts_with(keys::FIGURE_PROGRAM) => {
            parse::<LabWork>(text).is_some()
        }
        keys::EXERCISES => parse::<PracticeLog>(text).is_some(),
        _ => true,
    }
}

/// Renders the controls for a page that is about all of the user's work.
pub fn controls() -> Html {
    controls_if_begun(storage::with(|store| store.has_work()))
}

/// Renders the controls. Saving is offered only if `is_begun`.
pub fn controls_if_begun(is_begun: bool) -> Html {
    html! { <ProgressFile {is_begun} others={storage::with(|store| store.other_versions())} /> }
}

#[derive(Properties, PartialEq)]
struct Props {
    is_begun: bool,
    /// The other versions, each with its storage key.
    others: Vec<(String, OtherVersion)>,
}

#[component]
fn ProgressFile(props: &Props) -> Html {
    let (chooser, refusal) = (use_node_ref(), use_state(|| None::<String>));
    let save = |_| _ = download(FILE, &storage::with(|store| store.export()));
    let choose = {
        let chooser = chooser.clone();
        move |_| chooser.cast::<HtmlInputElement>().iter().for_each(|input| input.click())
    };
    let refuse = {
        let refusal = refusal.setter();
        Callback::from(move |why: Option<String>| refusal.set(why))
    };
    let onchange = {
        let refuse = refuse.clone();
        move |event: Event| {
            let input: HtmlInputElement = event.target_unchecked_into();
            let Some(file) = input.files().and_then(|files| files.get(0)) else { return };
            // Clear the input, so that the same file can be chosen again.
            input.set_value("");
            let refuse = refuse.clone();
            yew::platform::spawn_local(async move { refuse.emit(open(file).await.err()) });
        }
    };
    let others = Vec::from_iter(props.others.iter().filter(|(key, _)| storage::read_text(key).is_some()));
    html! {
        <div class="progress-file">
            if props.is_begun {
                <p>{ text!("progress.forgets") }</p>
                <button onclick={save}>{ text!("progress.save") }</button>
            }
            if storage::local().is_some() { <button onclick={choose}>{ text!("progress.open") }</button> }
            <input ref={chooser} type="file" hidden=true {onchange} />
            if let Some(why) = &*refusal { <p role="alert">{ why.clone() }</p> }
            if !others.is_empty() {
                <details class="other-versions">
                    <summary>{ text!("progress.others", count = others.len()) }</summary>
                    <p>{ text!("progress.others-about") }</p>
                    <ul>{ for others.into_iter().map(|(key, other)| other_version(key, other, &refuse)) }</ul>
                </details>
            }
        </div>
    }
}

fn other_version(key: &str, other: &OtherVersion, refuse: &Callback<Option<String>>) -> Html {
    let (used, deleted) = (key.to_string(), key.to_string());
    let use_it = refuse.reform(move |_| {
        let is_used = storage::with(|store| store.use_version(&used));
        if is_used {
            reload();
        }
        (!is_used).then(|| text!("progress.not-kept").to_string())
    });
    let delete = refuse.reform(move |_| {
        storage::remove(&deleted);
        None
    });
    html! {
        <li {key}>
            <b>{ other.title() }</b>
            if let Some(text) = other.text() { <pre dir="auto" tabindex="0">{ text.to_string() }</pre> }
            if storage::with(|store| store.can_use(other)) { <button onclick={use_it}>{ text!("progress.other.use") }</button> }
            <button class="plain" onclick={delete}>{ text!("progress.other.delete") }</button>
        </li>
    }
}

async fn open(file: File) -> Result<(), String> {
    restore(&recognise(opening::read(&file).await?).text).map(|()| reload())
}

/// Reloads the page, so that every view reads the changed storage.
fn reload() {
    let _ = web_sys::window().map(|window| window.location().reload());
}
