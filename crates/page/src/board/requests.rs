//! The text editor for request definitions, one line per kind of request.

use super::BoardEditor;
use super::act::Act;
use super::state::Editor;
use crate::route::Route;
use crate::view::{View, draw};
use faultline_board::ready_made::ReadyMade;
use faultline_board::requests::{requests_of, sql_of, write_requests};
use faultline_texts::text;
use serde_json::Value;
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

struct Requests {
    written: String,
    sql: String,
    is_open: bool,
    act: Callback<Act>,
}

/// Renders the request definitions and their SQL. Re-renders only when the text changes, so that typing is
/// not interrupted.
pub(super) fn requests(scenario: &Value, is_open: bool, act: &Callback<Act>) -> Html {
    draw(Requests { written: requests_of(scenario), sql: sql_of(scenario), is_open, act: act.clone() })
}

impl PartialEq for Requests {
    fn eq(&self, other: &Requests) -> bool {
        self.written == other.written
    }
}

impl View for Requests {
    fn view(&self) -> Html {
        // Long lines wrap onto extra rows.
        let rows = (self.written.lines().map(|line| 1 + line.len() / 34).sum::<usize>()).max(3);
        let typed = |event: Event| event.target_unchecked_into::<HtmlTextAreaElement>().value();
        let ready = |ready: ReadyMade| html! { <button onclick={self.act.reform(move |_| Act::AddRequest(ready))}>{ ready.title() }</button> };
        html! {
            <details class="board-asked" open={self.is_open || !self.written.is_empty()}>
                <summary>{ text!("board.steps") }</summary>
                // An interview accepts only its own kinds of request.
                if !matches!(Route::current(), Route::Interview(_)) {
                    <div class="board-ways" role="group" aria-label={text!("board.ready")}>{ for ReadyMade::ALL.map(ready) }</div>
                }
                <p id="asked-about">{ text!("board.steps-about") }</p>
                <textarea rows={rows.to_string()} spellcheck="false" aria-label={text!("board.steps")} aria-describedby="asked-about"
                    placeholder={text!("board.steps-such-as")} value={self.written.clone()} onchange={self.act.reform(move |event| Act::WriteRequests(typed(event)))} />
                if !self.sql.is_empty() { <pre tabindex="0" role="region" aria-label={text!("board.steps-sql")}>{ self.sql.clone() }</pre> }
            </details>
        }
    }
}

impl Editor {
    pub(super) fn add_request(&mut self, props: &BoardEditor, ready: ReadyMade) {
        let mut draft = (*self.design.draft).clone();
        ready.add_to(&mut draft);
        self.apply(props, draft, text!("board.steps-changed").to_string());
    }

    pub(super) fn write_requests(&mut self, props: &BoardEditor, written: &str) {
        let mut draft = (*self.design.draft).clone();
        write_requests(&mut draft, written);
        self.apply(props, draft, text!("board.steps-changed").to_string());
    }
}
