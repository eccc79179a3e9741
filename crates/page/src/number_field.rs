//! A number input that shows how it parsed the text, and asks if the text is ambiguous.
//!
//! The parent receives a number only when it is unambiguous. The typed text stays in the field.
//!
//! **To ask for a number.** Use this component with a `Field` from `crates/quantity/src/typed.rs`, which sets
//! the unit and range. Nothing is graded, locked or run until the text has exactly one reading. A new unit is
//! a line in `MEASURES` there. Test: `crates/board/tests/suite/typed_numbers.rs`.

use crate::typed_text::KeepTyped;
use faultline_learn::translation::SETTINGS;
use faultline_quantity::typed::{Field, Reading, Typed, Wrong};
use faultline_texts::{content, separator, text};
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    /// DOM id of the `<input>`, for its label.
    pub id: AttrValue,
    pub field: Field,
    /// The parent's current value. The typed text is kept as long as this equals the last value emitted.
    pub value: Typed,
    pub on_typed: Callback<Typed>,
    /// The unit shown after the input.
    #[prop_or_default]
    pub unit: AttrValue,
    /// The accessible name, for an input that has no `<label>`.
    #[prop_or_default]
    pub label: Option<AttrValue>,
    /// DOM id of the element that describes the input.
    #[prop_or_default]
    pub described_by: AttrValue,
    /// Whether the number will be graded. If so, the field always shows how it was parsed.
    #[prop_or_default]
    pub is_answer: bool,
    /// Whether to emit the value on every keystroke, and not only when editing ends.
    #[prop_or_default]
    pub is_live: bool,
    /// Whether the parent rejected the number.
    #[prop_or_default]
    pub is_refused: bool,
    #[prop_or_default]
    pub disabled: bool,
    /// The amount by which the arrow keys change the number. `None` disables them.
    #[prop_or_default]
    pub step: Option<f64>,
}

pub enum Act {
    Type(String),
    /// The field lost the focus, or Enter was pressed.
    Leave,
    /// The user picked one of two readings of an ambiguous number.
    Choose(f64),
    /// Adds this amount to the number, after an arrow key.
    Step(f64),
}

pub struct NumberField {
    text: String,
    /// The number that the text represents, if the text was set by code and needs no parsing.
    known: Option<f64>,
    /// Whether editing has ended. Errors are shown only then.
    is_left: bool,
    /// The value last emitted to the parent.
    emitted: Typed,
    input: NodeRef,
}

impl Component for NumberField {
    type Message = Act;
    type Properties = Props;

    fn create(context: &Context<Self>) -> Self {
        NumberField::of(&context.props().value)
    }

    fn changed(&mut self, context: &Context<Self>, old: &Props) -> bool {
        let new = context.props();
        // A parent may store unclear input as empty.
        let is_known = new.value == self.emitted
            || new.value == Typed::Nothing && matches!(self.emitted, Typed::Unclear(_));
        if new.id != old.id || new.value != old.value && !is_known {
            *self = NumberField { input: self.input.clone(), ..NumberField::of(&new.value) };
        }
        true
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        match act {
            Act::Type(text) => {
                (self.text, self.known, self.is_left) = (text, None, false);
                if !context.props().is_live {
                    return true;
                }
            }
            Act::Leave => self.is_left = true,
            Act::Choose(number) => {
                self.put(number);
                // The pressed button has been removed, so return the focus to the input.
                if let Some(input) = self.input.cast::<HtmlInputElement>() {
                    let _ = input.focus();
                }
            }
            Act::Step(steps) => {
                let number = match self.reading(context.props()) {
                    Reading::Number(number) => number,
                    Reading::Nothing => 0.0,
                    _ => return false,
                };
                // Round away binary floating-point error.
                self.put(((number + steps) * 1e9).round() / 1e9);
            }
        }
        self.emit_value(context.props());
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let props = context.props();
        let link = context.link();
        let reading = self.reading(props);
        let is_wrong = self.is_left && matches!(reading, Reading::Either(_) | Reading::Wrong(_));
        let oninput = link.callback(|event: InputEvent| {
            Act::Type(event.target_unchecked_into::<HtmlInputElement>().value())
        });
        let onkeydown = props.step.map(|step| {
            link.batch_callback(move |event: KeyboardEvent| {
                let steps = match event.key().as_str() {
                    "ArrowUp" => step,
                    "ArrowDown" => -step,
                    _ => return None,
                };
                event.prevent_default();
                Some(Act::Step(steps))
            })
        });
        let status = format!("{}-said", props.id);
        let now = if let Reading::Number(number) = reading { Some(number.to_string()) } else { None };
        let input = html! {
            <input type="text" inputmode="decimal" autocomplete="off" ref={self.input.clone()} id={props.id.clone()}
                role={props.step.map(|_| "spinbutton")} aria-valuenow={now.filter(|_| props.step.is_some())}
                aria-label={props.label.clone()} aria-describedby={format!("{} {status}", props.described_by).trim_start().to_string()}
                aria-invalid={(is_wrong || props.is_refused).then_some("true")} disabled={props.disabled}
                value={self.text.clone()} {oninput} onchange={link.callback(|_: Event| Act::Leave)} {onkeydown} />
        };
        html! {
            <div class="typed">
                <span class="control">
                    if props.is_answer { <KeepTyped name={props.id.clone()}>{ input }</KeepTyped> } else { { input } }
                    { props.unit.clone() }
                </span>
                <p id={status} role="status" class={matches!(reading, Reading::Wrong(_)).then_some("refusal")}>{ self.status_text(props, &reading) }</p>
                if let Reading::Either(readings) = &reading {
                    if self.is_left || props.is_live {
                        <span class="chips">{ for readings.iter().map(|number| {
                            let number = *number;
                            html! { <button type="button" onclick={link.callback(move |_| Act::Choose(number))}>{ written(&props.field, number) }</button> }
                        }) }</span>
                    }
                }
            </div>
        }
    }
}

/// Formats a number with the field's unit, translated. The field keeps the English unit, because it parses by it.
fn written(field: &Field, number: f64) -> String {
    let english = field.written(number);
    match english.split_once(' ') {
        Some((digits, unit)) => format!("{digits} {}", content(SETTINGS, unit)),
        None => english,
    }
}

impl NumberField {
    fn of(value: &Typed) -> NumberField {
        let text = match value {
            Typed::Nothing => String::new(),
            Typed::Number(number) => number.to_string(),
            Typed::Unclear(text) => text.clone(),
        };
        NumberField {
            text,
            known: value.number(),
            is_left: true,
            emitted: value.clone(),
            input: NodeRef::default(),
        }
    }

    fn reading(&self, props: &Props) -> Reading {
        self.known.map_or_else(|| props.field.read(&self.text), Reading::Number)
    }

    fn put(&mut self, number: f64) {
        (self.text, self.known, self.is_left) = (number.to_string(), Some(number), true);
    }

    fn emit_value(&mut self, props: &Props) {
        let typed = match self.reading(props) {
            Reading::Nothing => Typed::Nothing,
            Reading::Number(number) => Typed::Number(number),
            Reading::Either(_) | Reading::Wrong(_) => Typed::Unclear(self.text.clone()),
        };
        if typed != self.emitted {
            self.emitted = typed.clone();
            props.on_typed.emit(typed);
        }
    }

    /// Returns the status line: how the text was parsed, or why it was rejected.
    fn status_text(&self, props: &Props, reading: &Reading) -> String {
        let field = &props.field;
        let typed = self.text.trim();
        match reading {
            Reading::Number(number) if props.is_answer || number.to_string() != typed => {
                written(field, *number)
            }
            Reading::Either(_) if self.is_left || props.is_live => text!("typed.which", typed),
            Reading::Wrong(wrong) if self.is_left => match wrong {
                Wrong::NoNumber => text!("typed.no-number", typed),
                Wrong::Unit(unit) if field.units().is_empty() => text!("typed.no-unit", unit),
                Wrong::Unit(unit) => text!("typed.unit", unit, units = field.units().join(separator())),
                Wrong::Range(number) => {
                    let (least, most) = field.range();
                    let (read, least) = (written(field, *number), written(field, least));
                    if most.is_finite() {
                        text!("typed.range", read, least, most = written(field, most))
                    } else {
                        text!("typed.at-least", read, least)
                    }
                }
            },
            _ => String::new(),
        }
    }
}
