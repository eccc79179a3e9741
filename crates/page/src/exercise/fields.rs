//! An exercise's answer controls, and their right or wrong marks once the answers are final.

use crate::icon::icon;
use crate::typed_text::KeepTyped;
use faultline_exercise::answer::{Choice, Input};
use faultline_exercise::diagram::Shape;
use faultline_exercise::witness::Witness;
use faultline_exercise::{Answers, Exercise, Field};
use faultline_texts::text;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// Maximum length of a typed answer, in characters.
const TYPED_CHARS_MAX: &str = "40";

/// An exercise with the answers so far.
pub struct Form<'a> {
    pub exercise: &'a Exercise,
    pub answers: &'a Answers,
    /// The answers as they were typed, before [`Field::normalised`].
    pub typed: &'a Answers,
    /// Whether the right answers are shown.
    pub is_final: bool,
    /// A unique number that separates this card's radio buttons from those of other cards.
    pub id: u32,
    /// The exercise's path, under which unchecked text is kept.
    pub path: String,
    /// Called with a field's id and its new answer.
    pub on_answer: Callback<(String, String)>,
}

impl Form<'_> {
    fn answer(&self, field: &str) -> &str {
        self.answers.get(field).map_or("", String::as_str)
    }

    /// Returns an answer as it was typed, so that normalising does not change the text under the cursor.
    fn as_typed(&self, field: &Field) -> &str {
        let stored = self.answer(&field.id);
        self.typed
            .get(&field.id)
            .filter(|typed| field.normalised(typed) == stored)
            .map_or(stored, String::as_str)
    }

    fn field(&self, id: &str) -> Option<&Field> {
        self.exercise.fields.iter().find(|field| field.id == id)
    }

    pub fn is_chosen(&self, field: &str, option: &str) -> bool {
        self.answer(field).split(',').any(|chosen| chosen == option)
    }

    /// Returns a callback that selects an option, or toggles it in a multiple-choice field.
    pub fn toggle(&self, field: &str, option: &str) -> Callback<()> {
        let answer = match self.field(field).map(|field| &field.input) {
            Some(Input::Many { options, .. }) => {
                let ids = options.iter().map(|one| one.id.as_str());
                Vec::from_iter(ids.filter(|id| self.is_chosen(field, id) != (*id == option))).join(",")
            }
            _ => option.to_string(),
        };
        let field = field.to_string();
        self.on_answer.reform(move |()| (field.clone(), answer.clone()))
    }

    /// Renders the text box of the field with this id.
    pub fn entry(&self, id: &str) -> Html {
        let Some(field) = self.field(id) else { return Html::default() };
        let id = id.to_string();
        let oninput = self.on_answer.reform(move |event: InputEvent| {
            (id.clone(), event.target_unchecked_into::<HtmlInputElement>().value())
        });
        let label = if field.label.is_empty() {
            text!("exercises.your-answer").to_string()
        } else {
            field.label.clone()
        };
        // A phone's keyboard for numbers has no minus sign, which a difference of times may need.
        let inputmode =
            matches!(&field.input, Input::Number { unit, .. } if unit != "ms").then_some("decimal");
        let class =
            self.is_final.then(|| if field.judge(self.answers) == Ok(true) { "true" } else { "untrue" });
        let input = html! {
            <input type="text" {class} {inputmode} autocomplete="off" spellcheck="false" maxlength={TYPED_CHARS_MAX} aria-label={label}
                readonly={self.is_final} value={self.as_typed(field).to_string()} {oninput} />
        };
        html! { if self.is_final { { input } } else { <KeepTyped name={format!("{} {}", self.path, field.id)}>{ input }</KeepTyped> } }
    }

    /// Renders all answer fields. A field inside the diagram appears here only to correct a wrong answer.
    pub fn fields(&self) -> Html {
        let field = |field: &Field| match &field.input {
            Input::One { options, .. } | Input::Many { options, .. } => self.options(field, options),
            Input::Witness(witness) => self.witness(field, witness),
            _ if self.is_in_picture(field) => self.correction(field),
            input => html! {
                <div class="exercise-typed">
                    <label>
                        if !field.label.is_empty() { <span>{ field.label.clone() }</span> }
                        { self.entry(&field.id) }
                        if let Input::Number { unit, .. } = input { <span>{ unit.clone() }</span> }
                    </label>
                    { self.correction(field) }
                </div>
            },
        };
        self.exercise.fields.iter().map(field).collect()
    }

    fn is_in_picture(&self, field: &Field) -> bool {
        let mut items = self.exercise.diagram.iter().flat_map(|diagram| &diagram.items);
        items.any(|item| matches!(&item.shape, Shape::Entry { field: id, .. } if *id == field.id))
    }

    fn correction(&self, field: &Field) -> Html {
        if !self.is_final || field.judge(self.answers) == Ok(true) {
            return Html::default();
        }
        let (right, given) = (field.describe(&field.solution()), self.as_typed(field).trim());
        let label = if self.is_in_picture(field) { format!("{}: ", field.label) } else { String::new() };
        let words = if given.is_empty() {
            text!("exercises.right-is", right)
        } else {
            text!("exercises.right-is-not", right, given)
        };
        html! { <p class="correction">{ label }{ words }</p> }
    }

    /// Renders options that are numbered in the order in which they are chosen.
    fn witness(&self, field: &Field, witness: &Witness) -> Html {
        let chosen = Vec::from_iter(self.answer(&field.id).split(',').filter(|id| !id.is_empty()));
        let option = |option: &Choice| {
            let place = chosen.iter().position(|id| *id == option.id);
            let others = chosen.iter().copied().filter(|id| *id != option.id);
            let answer = (
                field.id.clone(),
                Vec::from_iter(others.chain(place.is_none().then_some(option.id.as_str()))).join(","),
            );
            html! {
                <label class={classes!("guess", place.map(|_| "chosen"))}>
                    <input type="checkbox" name={format!("{}-{}", self.id, field.id)} value={option.id.clone()} checked={place.is_some()}
                        onchange={self.on_answer.reform(move |_| answer.clone())} />
                    <b class="exercise-rank">{ for place.map(|place| place + 1) }</b>
                    <span>{ option.label.clone() }</span>
                </label>
            }
        };
        html! {
            <fieldset class="exercise-witness" disabled={self.is_final}>
                <legend>{ field.label.clone() }</legend>
                <div class="exercise-options">{ for witness.options.iter().map(option) }</div>
                if self.is_final && field.is_right(self.answers) {
                    <p>{ text!("exercises.proves", witness = field.describe(self.answer(&field.id))) }</p>
                } else if self.is_final {
                    <p class="correction">{ text!("exercises.one-witness", witness = field.describe(&field.solution())) }</p>
                }
            </fieldset>
        }
    }

    fn options(&self, field: &Field, options: &[Choice]) -> Html {
        let (is_many, solution) = (matches!(field.input, Input::Many { .. }), field.solution());
        let option = |option: &Choice| {
            let is_chosen = self.is_chosen(&field.id, &option.id);
            let is_true = self.is_final && solution.split(',').any(|right| right == option.id);
            let is_untrue = self.is_final && is_chosen && !is_true;
            let onchange = self.toggle(&field.id, &option.id).reform(|_: Event| ());
            html! {
                <label class={classes!("guess", is_chosen.then_some("chosen"), is_true.then_some("true"), is_untrue.then_some("untrue"))}>
                    <input type={if is_many { "checkbox" } else { "radio" }} name={format!("{}-{}", self.id, field.id)}
                        value={option.id.clone()} checked={is_chosen} {onchange} />
                    <span>{ option.label.clone() }</span>
                    if is_true && is_chosen { { icon("ok") }<span class="hidden">{ text!("exercises.is-right") }</span> }
                    if is_true && !is_chosen { <small>{ text!("exercises.is-missed") }</small> }
                    if is_untrue { { icon("close") }<span class="hidden">{ text!("exercises.is-wrong") }</span> }
                </label>
            }
        };
        let label = (!field.label.is_empty()).then(|| field.label.clone());
        html! {
            <fieldset disabled={self.is_final} aria-label={label.is_none().then_some(text!("exercises.your-answer"))}>
                if let Some(label) = label { <legend>{ label }</legend> }
                <div class="exercise-options">{ for options.iter().map(option) }</div>
                if is_many && !self.is_final { <p class="hint">{ text!("exercises.choose-all") }</p> }
                else if is_many && solution.is_empty() { <p>{ text!("exercises.none-applies") }</p> }
                else if is_many && field.judge(self.answers) != Ok(true) {
                    <p class="correction">{ text!("exercises.right-is", right = field.describe(&solution)) }</p>
                }
            </fieldset>
        }
    }
}
