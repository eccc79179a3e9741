//! A field in which people type a number. It says how it read what they typed, and asks where there are two ways to read it.
//!
//! The page is told a number only when there is no doubt about it. What was typed stays in the field.
//!
//! **To ask for a number.** this file, with a `Field` of `crates/quantity/src/typed.rs`: which unit is asked for, and in
//! which range. The page is told a number once it has one reading; until then nothing is graded, locked or run. A new unit
//! is a line in `MEASURES` there. Test: `crates/board/tests/suite/typed_numbers.rs`.

use faultline_quantity::typed::{Field, Reading, Typed, Wrong};
use faultline_texts::text;
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    /// Of the input itself, for its label.
    pub id: AttrValue,
    pub field: Field,
    /// What the page has. The typed text stays as long as that is what the page was told.
    pub value: Typed,
    pub on_typed: Callback<Typed>,
    /// Stands behind the input.
    #[prop_or_default]
    pub unit: AttrValue,
    /// Names the input where no label does.
    #[prop_or_default]
    pub label: Option<AttrValue>,
    /// The id of what explains it.
    #[prop_or_default]
    pub described_by: AttrValue,
    /// An answer that will be judged. However it was typed, the field says how it was read.
    #[prop_or_default]
    pub is_answer: bool,
    /// The page is told at each key, and not only when the field is left.
    #[prop_or_default]
    pub is_live: bool,
    /// The page could not use the number.
    #[prop_or_default]
    pub is_refused: bool,
    #[prop_or_default]
    pub disabled: bool,
    /// By how much an arrow key changes the number; without it, they don't.
    #[prop_or_default]
    pub step: Option<f64>,
}

pub enum Act {
    Type(String),
    /// The field was left, or Enter pressed.
    Leave,
    /// One of two readings was meant.
    Choose(f64),
    /// So many steps up.
    Step(f64),
}

pub struct NumberField {
    text: String,
    /// The number that the text stands for, where that did not have to be read.
    known: Option<f64>,
    /// What is wrong is said when somebody is done typing.
    is_left: bool,
    /// What the page was told last.
    told: Typed,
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
        // A page may have nothing of what is unclear.
        let is_known =
            new.value == self.told || new.value == Typed::Nothing && matches!(self.told, Typed::Unclear(_));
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
                // The button is gone that was pressed.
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
                // Without what binary fractions add.
                self.put(((number + steps) * 1e9).round() / 1e9);
            }
        }
        self.tell(context.props());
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
        let said = format!("{}-said", props.id);
        let now = if let Reading::Number(number) = reading { Some(number.to_string()) } else { None };
        html! {
            <div class="typed">
                <span class="control">
                    <input type="text" inputmode="decimal" autocomplete="off" ref={self.input.clone()} id={props.id.clone()}
                        role={props.step.map(|_| "spinbutton")} aria-valuenow={now.filter(|_| props.step.is_some())}
                        aria-label={props.label.clone()} aria-describedby={format!("{} {said}", props.described_by).trim_start().to_string()}
                        aria-invalid={(is_wrong || props.is_refused).then_some("true")} disabled={props.disabled}
                        value={self.text.clone()} {oninput} onchange={link.callback(|_: Event| Act::Leave)} {onkeydown} />
                    { props.unit.clone() }
                </span>
                <p id={said} role="status" class={matches!(reading, Reading::Wrong(_)).then_some("refusal")}>{ self.said(props, &reading) }</p>
                if let Reading::Either(readings) = &reading {
                    if self.is_left || props.is_live {
                        <span class="chips">{ for readings.iter().map(|number| {
                            let number = *number;
                            html! { <button type="button" onclick={link.callback(move |_| Act::Choose(number))}>{ props.field.written(number) }</button> }
                        }) }</span>
                    }
                }
            </div>
        }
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
            told: value.clone(),
            input: NodeRef::default(),
        }
    }

    fn reading(&self, props: &Props) -> Reading {
        self.known.map_or_else(|| props.field.read(&self.text), Reading::Number)
    }

    fn put(&mut self, number: f64) {
        (self.text, self.known, self.is_left) = (number.to_string(), Some(number), true);
    }

    fn tell(&mut self, props: &Props) {
        let typed = match self.reading(props) {
            Reading::Nothing => Typed::Nothing,
            Reading::Number(number) => Typed::Number(number),
            Reading::Either(_) | Reading::Wrong(_) => Typed::Unclear(self.text.clone()),
        };
        if typed != self.told {
            self.told = typed.clone();
            props.on_typed.emit(typed);
        }
    }

    /// How the text was read, or why it was not.
    fn said(&self, props: &Props, reading: &Reading) -> String {
        let field = &props.field;
        let typed = self.text.trim();
        match reading {
            Reading::Number(number) if props.is_answer || number.to_string() != typed => {
                field.written(*number)
            }
            Reading::Either(_) if self.is_left || props.is_live => text!("typed.which", typed),
            Reading::Wrong(wrong) if self.is_left => match wrong {
                Wrong::NoNumber => text!("typed.no-number", typed),
                Wrong::Unit(unit) if field.units().is_empty() => text!("typed.no-unit", unit),
                Wrong::Unit(unit) => text!("typed.unit", unit, units = field.units().join(", ")),
                Wrong::Range(number) => {
                    let (least, most) = field.range();
                    let (read, least) = (field.written(*number), field.written(least));
                    if most.is_finite() {
                        text!("typed.range", read, least, most = field.written(most))
                    } else {
                        text!("typed.at-least", read, least)
                    }
                }
            },
            _ => String::new(),
        }
    }
}
