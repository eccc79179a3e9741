//! The message above a board: the effect of the last edit or why it cannot run, with buttons to fix or undo
//! it.

use super::BoardEditor;
use super::act::Act;
use super::compared::{Toast, Tone};
use super::state::Editor;
use crate::app::Message;
use crate::icon::icon;
use crate::number;
use crate::playground::marked;
use faultline_board::PARTS_MAX;
use faultline_board::layout::Placed;
use faultline_board::refusal::Fix;
use faultline_session::protocol::ToWorker;
use faultline_texts::text;
use yew::prelude::*;

/// The greatest width of a message, the height of its lines, and the mean width of a letter, in pixels.
const WIDTH: f32 = 736.0;
const LINE: f32 = 26.0;
const LETTER: f32 = 7.0;

/// Returns the area that two boxes share.
fn overlap(one: &Placed, other: &Placed) -> f32 {
    let shared =
        |apart: f32, one: f32, other: f32| ((one + other) / 2.0 - apart.abs()).clamp(0.0, one.min(other));
    shared(one.at.0 - other.at.0, one.size.0, other.size.0)
        * shared(one.at.1 - other.at.1, one.size.1, other.size.1)
}

impl Editor {
    pub(super) fn words(&self, props: &BoardEditor) -> Html {
        let is_empty = self.cluster(props).is_some_and(|cluster| cluster.parts.is_empty());
        html! {
            <>
                if is_empty { { self.start(&self.on(props.cluster)) } }
                { for self.toast.iter().filter(|toast| toast.cluster == props.cluster).map(|toast| self.toast(props, toast)) }
                if let Some((moment_ns, percent)) = props.progress.filter(|_| props.cluster == self.touched) {
                    <label class="board-progress">
                        { text!("board.runs-up-to", moment = number::seconds(moment_ns), percent) }
                        <progress max="100" value={percent.to_string()}></progress>
                    </label>
                }
            </>
        }
    }

    /// Returns whether a message hides less at the bottom of the board than at its top. Names count most, and so
    /// do the parts that the message is about, and the selected part.
    fn is_better_below(&self, props: &BoardEditor, toast: &Toast) -> bool {
        let (width, height) = self.size(props.cluster);
        let wide = WIDTH.min(width);
        let lines = |words: &str, more: f32| ((words.chars().count() as f32 * LETTER + more) / wide).ceil();
        let buttons = if toast.fixes.is_empty() { 150.0 } else { 400.0 };
        let changes: f32 = self.wire_changes.iter().map(|change| lines(change, 150.0)).sum();
        let high = 14.0 + LINE * (lines(&toast.words, buttons) + changes);
        let hidden = |y: f32| -> f32 {
            let message = Placed { at: (width / 2.0, y), size: (wide, high) };
            let of_part = |key: &str, card: &Placed| {
                let name = Placed {
                    at: (card.at.0, card.at.1 - (card.size.1 - LINE) / 2.0),
                    size: (card.size.0, LINE),
                };
                let is_named =
                    key == toast.at || self.selected.has(key) || self.rewired.iter().any(|own| own == key);
                let weight = if is_named { PARTS_MAX as f32 } else { 1.0 };
                weight * (overlap(card, &message) + 4.0 * overlap(&name, &message))
            };
            self.boxes(props).iter().map(|(key, card)| of_part(key, card)).sum()
        };
        hidden(height - high / 2.0) < hidden(high / 2.0)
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
            <div class={classes!("board-toast", self.is_better_below(props, toast).then_some("below"), (toast.is_refusal() && toast.tone != Tone::Unfinished).then_some("refusal"))}>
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
