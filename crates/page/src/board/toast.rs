//! The message beside a board: the effect of the last edit or why it cannot run, with buttons to fix or undo
//! it.

use super::BoardEditor;
use super::act::Act;
use super::compared::{Toast, Tone};
use super::state::Editor;
use crate::app::Message;
use crate::icon::icon;
use crate::number;
use crate::playground::marked;
use faultline_board::refusal::Fix;
use faultline_driver::protocol::ToWorker;
use faultline_texts::text;
use yew::prelude::*;

/// The id of the element at the top of the side panel that shows the message. There it covers no part.
const HOST: &str = "board-message";

impl Editor {
    pub(super) fn words(&self, props: &BoardEditor) -> Html {
        let is_empty = self.cluster(props).is_some_and(|cluster| cluster.parts.is_empty());
        let host = web_sys::window().and_then(|window| window.document()?.get_element_by_id(HOST));
        html! {
            <>
                if is_empty { { self.start(&self.on(props.cluster)) } }
                if let (Some(toast), Some(host)) = (self.toast.as_ref().filter(|toast| toast.cluster == props.cluster), host) {
                    { create_portal(self.toast(props, toast), host) }
                }
                if let Some((moment_ns, percent)) = props.progress.filter(|_| props.cluster == self.touched) {
                    <label class="board-progress">
                        { text!("board.runs-up-to", moment = number::seconds(moment_ns), percent) }
                        <progress max="100" value={percent.to_string()}></progress>
                    </label>
                }
            </>
        }
    }

    fn toast(&self, props: &BoardEditor, toast: &Toast) -> Html {
        let (act, drawing) = (self.on(props.cluster), self.drawing(props));
        let fix = |fix: &Fix| {
            let words = match fix {
                Fix::Wire { from, to } => {
                    text!(
                        "board.fix-wire",
                        from = faultline_texts::name(&drawing.name(from)),
                        to = faultline_texts::name(&drawing.name(to))
                    )
                }
                Fix::Unwire { to, .. } => {
                    text!("board.unwire", part = faultline_texts::name(&drawing.name(to)))
                }
                Fix::Mean { to, meaning, .. } => {
                    text!(
                        "board.fix-mean",
                        to = faultline_texts::name(&drawing.name(to)),
                        meaning = meaning.words().0
                    )
                }
                Fix::Add { kind, .. } => text!("board.fix-add", part = kind.title()),
                Fix::QueryProxy(_) => text!("board.fix-proxy").to_string(),
                Fix::Remove(key) => {
                    text!("board.design-remove", design = faultline_texts::name(&drawing.name(key)))
                }
            };
            let fix = fix.clone();
            html! { <button onclick={act.reform(move |_| Act::Fix(fix.clone()))}>{ words }</button> }
        };
        let setting = toast.setting.and_then(|place| self.design.switch_at(place)).map(|switch| {
            let place = switch.place;
            html! { <button onclick={act.reform(move |_| Act::LeadTo(place))}>{ text!("board.fix-setting", setting = switch.text("label")) }</button> }
        });
        let can_go_back =
            self.is_edit_last && matches!(toast.tone, Tone::Changed | Tone::Stuck | Tone::Unfinished);
        let detour = toast.detour.clone().map(|detour| {
            let words = detour.words(&drawing);
            html! { <button onclick={act.reform(move |_| Act::TakeDetour(detour.clone()))}>{ words }</button> }
        });
        let changes = self.wire_changes.iter().filter(|_| self.is_edit_last);
        html! {
            <div class={classes!("board-toast", (toast.is_refusal() && toast.tone != Tone::Unfinished).then_some("refusal"))}>
                <p role={if toast.is_refusal() { "alert" } else { "status" }}>{ marked(&toast.words) }</p>
                { for changes.map(|change| html! { <p class="board-changed" role="status">{ change.clone() }</p> }) }
                { for detour }
                { for setting }
                { for toast.fixes.iter().map(fix) }
                if can_go_back { <button class="plain" onclick={props.send.reform(|_| Message::Send(ToWorker::Undo))}>{ text!("board.take-back") }</button> }
                <button class="plain dismiss" aria-label={text!("app.dismiss")} onclick={act.reform(|_| Act::Dismiss)}>{ icon("close") }</button>
            </div>
        }
    }
}
