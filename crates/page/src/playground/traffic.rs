//! The dialogs for importing recorded traffic and for the import's summary.

use crate::app::Message;
use crate::dialog::{Anchor, Dialog};
use crate::number;
use crate::opening::all_of;
use crate::view::View;
use faultline_texts::text;
use faultline_workload::recorded::KeyParts;
use web_sys::{HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

#[derive(PartialEq)]
pub struct TrafficForm {
    pub key_parts: KeyParts,
    pub anchor: Anchor,
    pub send: Callback<Message>,
}

impl View for TrafficForm {
    fn view(&self) -> Html {
        let onchange = {
            let send = self.send.clone();
            Callback::from(move |event: Event| {
                let input = event.target_dyn_into::<HtmlInputElement>();
                send.emit(Message::OpenFiles(all_of(input.and_then(|input| input.files()))));
            })
        };
        let keyed = self.send.reform(|event: Event| {
            Message::KeyBy(
                event.target_unchecked_into::<HtmlSelectElement>().value().parse().unwrap_or_default(),
            )
        });
        let keys = [
            ("host,path", text!("traffic.key.host-path")),
            ("host,path,query", text!("traffic.key.all")),
            ("path", text!("traffic.key.path")),
            ("path,query", text!("traffic.key.path-query")),
        ];
        let keys = keys.map(|(value, words)| html! { <option {value} selected={value.parse() == Ok(self.key_parts)}>{ words }</option> });
        // Split the sentence at its placeholder, to insert the column names as a `<code>` element.
        let files = text!("traffic.files", columns = "{columns}");
        let (before, after) = files.split_once("{columns}").unwrap_or((&files, ""));
        html! {
            <Dialog title={text!("header.traffic")} anchor={self.anchor} on_close={self.send.reform(|()| Message::ClosePopup)}>
                <p>{ text!("traffic.about") }</p>
                <p>{ before.to_string() }<code>{ "time_ms, operation, key, bytes" }</code>{ after.to_string() }</p>
                <label class="file-choice"><span>{ text!("traffic.key") }</span><select onchange={keyed}>{ for keys }</select></label>
                <label class="file-choice">
                    <span>{ text!("traffic.choose") }</span>
                    <input type="file" accept=".csv,.tsv,.log,.txt,.json,.jsonl,text/csv,text/plain" {onchange} />
                </label>
            </Dialog>
        }
    }
}

#[derive(PartialEq)]
pub struct RecordedReport {
    pub taken: u64,
    pub skipped: u64,
    /// For each reason why lines of recorded traffic were skipped, the first such line.
    pub first_skipped: Vec<String>,
    pub notes: Vec<String>,
    pub send: Callback<Message>,
}

impl View for RecordedReport {
    fn view(&self) -> Html {
        html! {
            <Dialog title={text!("traffic.title")} on_close={self.send.reform(|()| Message::ClosePopup)}>
                <p>{ text!("traffic.taken", lines = number::count(self.taken), skipped = number::count(self.skipped)) }</p>
                <p>{ text!("traffic.decides") }</p>
                if !self.notes.is_empty() {
                    <h3>{ text!("traffic.notes") }</h3>
                    <ul>{ for self.notes.iter().map(|note| html! { <li>{ note.clone() }</li> }) }</ul>
                }
                if !self.first_skipped.is_empty() {
                    <h3>{ text!("traffic.skipped") }</h3>
                    <ul class="skipped">{ for self.first_skipped.iter().map(|line| html! { <li>{ line.clone() }</li> }) }</ul>
                }
                <div class="form-foot">
                    <button class="primary" autofocus=true onclick={self.send.reform(|_| Message::ClosePopup)}>{ text!("traffic.watch") }</button>
                </div>
            </Dialog>
        }
    }
}
