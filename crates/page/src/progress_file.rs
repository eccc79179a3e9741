//! Warns that browser storage can be lost, and exports and imports progress as a [file](progress_file).

use super::download::download;
use faultline_learn::progress_file::{self, Entries, PROGRESS_FILE_BYTES_MAX};
use faultline_texts::text;
use wasm_bindgen_futures::JsFuture;
use web_sys::{File, HtmlInputElement, Storage};
use yew::prelude::*;

const FILE: &str = "faultline-progress.json";

/// Imports a progress file into the browser's storage. The error is a message for the user.
pub fn restore(text: &str) -> Result<(), String> {
    let refused = || text!("progress.not-kept").to_string();
    let storage = storage().ok_or_else(refused)?;
    let news = progress_file::news(text, &entries(&storage))?;
    if news.is_empty() {
        return Err(text!("progress.nothing-new").to_string());
    }
    news.iter().try_for_each(|(key, value)| storage.set_item(key, value).map_err(|_| refused()))
}

#[derive(Properties, PartialEq)]
pub struct Props {
    /// Whether there is progress to be saved.
    pub is_begun: bool,
}

pub struct ProgressFile {
    chooser: NodeRef,
    /// The reason why the last file was rejected.
    refusal: Option<String>,
}

impl Component for ProgressFile {
    type Message = String;
    type Properties = Props;

    fn create(_: &Context<Self>) -> ProgressFile {
        ProgressFile { chooser: NodeRef::default(), refusal: None }
    }

    fn update(&mut self, _: &Context<Self>, refusal: String) -> bool {
        self.refusal = Some(refusal);
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let Some(storage) = storage() else { return Html::default() };
        let save = move |_| {
            download(FILE, &progress_file::write(entries(&storage)));
        };
        let chooser = self.chooser.clone();
        let choose = move |_| chooser.cast::<HtmlInputElement>().iter().for_each(|input| input.click());
        let link = context.link().clone();
        let onchange = move |event: Event| {
            let input: HtmlInputElement = event.target_unchecked_into();
            let Some(file) = input.files().and_then(|files| files.get(0)) else { return };
            // Clear the input, so that the same file can be chosen again.
            input.set_value("");
            link.send_future_batch(async move { open(file).await.err() });
        };
        html! {
            <div class="progress-file">
                if context.props().is_begun {
                    <p>{ text!("progress.forgets") }</p>
                    <button onclick={save}>{ text!("progress.save") }</button>
                }
                <button onclick={choose}>{ text!("progress.open") }</button>
                <input ref={self.chooser.clone()} type="file" hidden=true {onchange} />
                if let Some(why) = &self.refusal { <p role="alert">{ why.clone() }</p> }
            </div>
        }
    }
}

/// Imports a progress file and reloads the page, so that every view reads the new progress.
async fn open(file: File) -> Result<(), String> {
    if file.size() > PROGRESS_FILE_BYTES_MAX as f64 {
        return Err(text!("progress.wrong-file").to_string());
    }
    let text = JsFuture::from(file.text()).await.ok().and_then(|text| text.as_string());
    restore(&text.ok_or_else(|| text!("open.not-read", file = file.name()))?)?;
    if let Some(window) = web_sys::window() {
        let _ = window.location().reload();
    }
    Ok(())
}

fn entries(storage: &Storage) -> Entries {
    let entry = |place| {
        let key = storage.key(place).ok()??;
        let value = storage.get_item(&key).ok()??;
        Some((key, value))
    };
    (0..storage.length().unwrap_or(0)).filter_map(entry).collect()
}

/// Returns local storage, or `None` if the browser blocks it.
fn storage() -> Option<Storage> {
    web_sys::window()?.local_storage().ok().flatten()
}
