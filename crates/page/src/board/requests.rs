//! The text editor for request definitions, one line per kind of request.

use super::BoardEditor;
use super::act::Act;
use super::state::Editor;
use crate::typed_text::KeepTyped;
use crate::view::{View, draw};
use faultline_board::Drawing;
use faultline_board::holders::{Holders, hold, place_new_kinds};
use faultline_board::ready_made::ReadyMade;
use faultline_board::requests::{requests_of, sql_of, warnings, write_requests};
use faultline_page_state::route::Route;
use faultline_texts::text;
use serde_json::Value;
use web_sys::{HtmlSelectElement, HtmlTextAreaElement};
use yew::prelude::*;

struct Requests {
    written: String,
    sql: String,
    warnings: Vec<String>,
    is_open: bool,
    act: Callback<Act>,
}

/// Renders the request definitions and their SQL. Re-renders only when the text changes, so that typing is
/// not interrupted.
pub(super) fn requests(scenario: &Value, is_open: bool, act: &Callback<Act>) -> Html {
    draw(Requests {
        written: requests_of(scenario),
        sql: sql_of(scenario),
        warnings: warnings(scenario),
        is_open,
        act: act.clone(),
    })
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
                if !matches!(crate::route::current(), Route::Interview(_)) {
                    <div class="board-ways" role="group" aria-label={text!("board.ready")}>{ for ReadyMade::ALL.map(ready) }</div>
                }
                <p id="asked-about">{ text!("board.steps-about") }</p>
                <KeepTyped name="requests" is_applied=true>
                    <textarea rows={rows.to_string()} spellcheck="false" aria-label={text!("board.steps")} aria-describedby="asked-about"
                        placeholder={text!("board.steps-such-as")} value={self.written.clone()} onchange={self.act.reform(move |event| Act::WriteRequests(typed(event)))} />
                </KeepTyped>
                <>{ for self.warnings.iter().map(|warning| html! { <p class="board-gap">{ warning.clone() }</p> }) }</>
                if !self.sql.is_empty() { <pre tabindex="0" role="region" aria-label={text!("board.steps-sql")}>{ self.sql.clone() }</pre> }
            </details>
        }
    }
}

impl Editor {
    pub(super) fn add_request(&mut self, props: &BoardEditor, ready: ReadyMade) {
        let mut draft = (*self.design.draft).clone();
        ready.add_to(&mut draft);
        self.apply_requests(props, draft);
    }

    pub(super) fn write_requests(&mut self, props: &BoardEditor, written: &str) {
        let mut draft = (*self.design.draft).clone();
        write_requests(&mut draft, written);
        self.apply_requests(props, draft);
    }

    fn apply_requests(&mut self, props: &BoardEditor, mut draft: Value) {
        let has_placed = place_new_kinds(&mut draft);
        let what = if has_placed { text!("board.holders.placed") } else { text!("board.steps-changed") };
        self.apply(props, draft, what.to_string());
    }

    pub(super) fn hold(&mut self, props: &BoardEditor, kind: &str, store: &str) {
        let mut draft = (*self.design.draft).clone();
        hold(&mut draft, props.cluster.into(), kind, store);
        self.apply(props, draft, text!("board.data-named", part = self.drawing(props).shown_name(store)));
    }

    /// Asks which store holds each kind of data, if requests name some and there are several stores.
    pub(super) fn holders(&self, props: &BoardEditor, drawing: &Drawing) -> Html {
        let scenario = &*self.design.draft;
        let has_requests = scenario["workload"]["requests"].as_object().is_some_and(|all| !all.is_empty());
        let Some(holders) = has_requests.then(|| Holders::of(scenario, props.cluster.into())).flatten()
        else {
            return Html::default();
        };
        let row = |(kind, holder): (String, &String)| {
            let option = |store: &String| html! { <option key={format!("{store} {}", store == holder)} value={store.clone()} selected={store == holder}>{ drawing.shown_name(store) }</option> };
            let own = kind.clone();
            let onchange = self.act.reform(move |event: Event| {
                Act::Hold(own.clone(), event.target_unchecked_into::<HtmlSelectElement>().value())
            });
            html! { <label class="board-data"><span>{ kind }</span><select {onchange}>{ for holders.stores.iter().map(option) }</select></label> }
        };
        let rows = Vec::from_iter(
            holders
                .held(scenario)
                .into_iter()
                .filter(|(kind, store)| kind != *store && holders.holder_of(kind).is_some())
                .map(row),
        );
        html! { if !rows.is_empty() { <fieldset class="board-kinds"><legend>{ text!("board.holders") }</legend>{ for rows }</fieldset> } }
    }
}
