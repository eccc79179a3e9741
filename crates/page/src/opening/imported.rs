//! The summary of an imported Compose file, shown before its design is opened.

use crate::app::Message;
use crate::dialog::Dialog;
use faultline_board::Drawing;
use faultline_compose::{Imported, import};
use faultline_scenario::parse::from_tree;
use faultline_texts::{separator, text, with_readable_error};
use yew::prelude::*;

/// Imports a Compose file and builds the dialog that summarises it. The error is a message for the user.
pub fn panel(file: &str, compose: &str, send: &Callback<Message>) -> Result<Html, String> {
    let Imported { scenario, guessed, left_out } = with_readable_error(|| import(compose))?;
    let valid = from_tree(&scenario, None).map_err(|error| error.to_string())?;
    let hash = super::address_of(valid).map_err(|error| error.to_string())?;
    let kind = text!("open.a-compose-file");
    let arrival_notice = text!("open.opened", file, kind);
    let drawing = Drawing::new(scenario["clusters"][0]["design"].clone());
    let named = |part: faultline_board::Part| match (drawing.name(part.key), part.kind.title()) {
        (name, kind) if name == kind => name,
        (name, kind) => format!("{name} ({kind})"),
    };
    let parts: Vec<String> = drawing.parts().into_iter().map(named).collect();
    let list = |title: &'static str, sentences: Vec<String>| {
        html! {
            if !sentences.is_empty() {
                <h3>{ title }</h3>
                <ul>{ for sentences.into_iter().map(|sentence| html! { <li>{ sentence }</li> }) }</ul>
            }
        }
    };
    let onclick =
        send.reform(move |_| Message::GoTo { hash: hash.clone(), arrival_notice: arrival_notice.clone() });
    Ok(html! {
        <Dialog title={text!("import.panel", file)} class="imported" on_close={send.reform(|()| Message::ClosePanel)}>
            <p>{ text!("import.private") }</p>
            <p><button class="primary" {onclick}>{ text!("import.open") }</button></p>
            <h3>{ text!("import.parts") }</h3>
            <p>{ parts.join(separator()) }</p>
            { list(text!("import.guessed"), guessed) }
            { list(text!("import.left-out"), left_out) }
        </Dialog>
    })
}
