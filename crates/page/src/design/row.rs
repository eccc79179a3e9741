//! Renders a setting as a row: label, control, help text and reference values.

use super::state::{Change, Design, differs};
use super::switch::Switch;
use crate::number_field::NumberField;
use crate::playground::marked;
use faultline_page_state::shared::Shared;
use faultline_quantity::typed::{Field, Typed};
use faultline_texts::text;
use gloo::timers::callback::Timeout;
use serde_json::Value;
use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, HtmlInputElement};
use yew::prelude::*;

/// Renders the setting rows of one design.
pub struct SettingRows {
    pub design: Shared<Design>,
    pub send: Callback<Change>,
}

impl SettingRows {
    /// Renders settings in groups by purpose. The groups are collapsed unless a search is active.
    pub fn rows(&self, switches: &[Switch]) -> Html {
        let mut purposes: Vec<&str> = Vec::new();
        for purpose in switches.iter().map(|switch| switch.text("part")) {
            if !purposes.contains(&purpose) {
                purposes.push(purpose);
            }
        }
        let is_searched = !self.design.search.is_empty();
        let group = |purpose: &str| {
            let rows: Vec<Html> = switches
                .iter()
                .filter(|switch| switch.text("part") == purpose)
                .map(|switch| self.row(switch))
                .collect();
            // Keyed, so that a row keeps its position and focus when others appear or disappear.
            html! {
                <details key={format!("{purpose} {is_searched}")} class="setting-group" open={is_searched}>
                    <summary>{ purpose.to_string() }<span aria-hidden="true">{ rows.len() }</span></summary>
                    <>{ for rows }</>
                </details>
            }
        };
        purposes.into_iter().map(group).collect()
    }

    /// Renders one setting with its help text.
    pub fn row(&self, switch: &Switch) -> Html {
        let Design { as_opened, running, draft, refusal, .. } = &*self.design;
        let id = self.design.element_id(switch.place);
        let is_pending = differs(switch, draft, running);
        let can_reset = differs(switch, draft, as_opened);
        let refusal = refusal.as_ref().filter(|refusal| refusal.place == Some(switch.place));
        let class = match (refusal, is_pending) {
            (Some(_), _) => "setting pending refused",
            (None, true) => "setting pending",
            (None, false) => "setting",
        };
        let place = switch.place;
        let label = switch.text("label").to_string();
        let reset = self.send.reform(move |_: MouseEvent| Change::Reset(place));
        html! {
            <div key={id.clone()} {class}>
                <label for={id.clone()}>{ label.clone() }</label>
                { self.control(switch, &id, refusal.is_some()) }
                <p id={format!("{id}-help")}>{ switch.text("help").to_string() }</p>
                if let Some(refusal) = refusal { <p class="refusal" role="alert">{ marked(&refusal.words) }</p> }
                <p class="notes">
                    { self.notes(switch, is_pending) }
                    if can_reset { <button class="plain" aria-label={text!("design.reset-it", setting = label)} onclick={reset}>{ text!("design.reset") }</button> }
                </p>
            </div>
        }
    }

    /// Lists a setting's values in the run, the original scenario, the defaults and a real system, where they
    /// differ from the draft.
    fn notes(&self, switch: &Switch, is_pending: bool) -> String {
        let Design { as_opened, running, draft, .. } = &*self.design;
        let mut notes = String::new();
        let mut known = vec![switch.words(switch.value(draft))];
        let mut note = |describe: fn(&str) -> String, value: &Value| {
            let words = switch.words(value);
            if !known.contains(&words) {
                notes = format!("{notes}{} ", describe(words.trim_end()));
                known.push(words);
            }
        };
        if is_pending {
            note(|value| text!("design.in-run", value), switch.value(running));
        }
        if switch.is_shown(as_opened) {
            note(|value| text!("design.in-scenario", value), switch.value(as_opened));
        }
        if let Some(default) = switch.entry.get("default").filter(|_| !switch.scope.is_drawn()) {
            note(|value| text!("design.by-default", value), default);
        }
        let real = &switch.entry["real"];
        let times = real[1].as_f64().zip(switch.value(draft).as_f64()).map(|(real, own)| real / own);
        if let Some((times, system)) =
            times.filter(|times| *times >= 2.0 && times.is_finite()).zip(real[0].as_str())
        {
            let times =
                faultline_measure::written::decimals(times, usize::from(times < 10.0 && times.fract() > 0.0));
            notes += &text!("design.shorter", times, system);
        }
        notes
    }

    fn control(&self, switch: &Switch, id: &str, is_refused: bool) -> Html {
        let value = switch.value(&self.design.draft);
        let place = switch.place;
        // A `<select>` has `value` just like an `<input>`; `checked` matters only for a checkbox.
        let onchange = self.send.reform(move |event: Event| {
            let control = event.target_unchecked_into::<HtmlInputElement>();
            Change::Set(place, control.value(), control.checked())
        });
        let id = id.to_string();
        let described_by = format!("{id}-help");
        let is_invalid = is_refused.then_some("true");
        if switch.text("control") == "choice" {
            let chosen = switch.choice_of(value);
            let option = |(index, choice): (usize, &Value)| {
                html! { <option value={index.to_string()} selected={chosen == Some(index)}>{ switch.label_of(choice, &self.design.draft) }</option> }
            };
            return html! {
                <select {id} aria-describedby={described_by} aria-invalid={is_invalid} {onchange}>
                    if chosen.is_none() { <option selected=true disabled=true>{ switch.words(value) }</option> }
                    { for switch.choices().iter().enumerate().map(option) }
                </select>
            };
        }
        if switch.text("control") == "toggle" {
            return html! {
                <span class="control">
                    <input type="checkbox" role="switch" {id} aria-describedby={described_by} aria-invalid={is_invalid}
                        value="on" checked={switch.is_on(value)} {onchange} />
                </span>
            };
        }
        let typed = match value {
            Value::String(text) => Typed::Unclear(text.clone()),
            value => value.as_f64().into(),
        };
        let unit = switch.text("unit");
        // The worker serialises integer settings as 5, and float settings as 5.0.
        let is_whole = switch.value(&self.design.running).is_i64();
        let on_typed = self.send.reform(move |typed| Change::Type(place, typed));
        html! {
            <NumberField {id} field={Field::called(unit).whole(is_whole)} value={typed} {on_typed} {described_by} {is_refused}
                unit={switch.unit().to_string()} step={switch.entry["step"].as_f64().unwrap_or(1.0)} />
        }
    }
}

/// Focuses the control with this id once it is rendered, expanding any collapsed group around it. The first
/// try is delayed, since the control may still move.
pub fn focus(id: String) {
    const TRIES: u32 = 500;
    try_to_focus(id, TRIES);
}

fn try_to_focus(id: String, tries_left: u32) {
    const AFTER_MS: u32 = 20;
    let look = move || {
        let element = web_sys::window().and_then(|window| window.document()?.get_element_by_id(&id));
        let folded = |inner: &web_sys::Element| inner.parent_element()?.closest("details").ok()?;
        for around in std::iter::successors(element.as_ref().and_then(folded), folded) {
            let _ = around.set_attribute("open", "");
        }
        match element.as_ref().and_then(|element| element.dyn_ref::<HtmlElement>()) {
            Some(element) if element.offset_parent().is_some() => drop(element.focus()),
            _ if tries_left > 0 => try_to_focus(id, tries_left - 1),
            _ => {}
        }
    };
    Timeout::new(AFTER_MS, look).forget();
}
