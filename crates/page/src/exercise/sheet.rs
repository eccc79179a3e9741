//! Printable exercise sheets, with or without solutions.

use super::card::{Card, Mode};
use crate::paper::Paper;
use crate::view::View;
use faultline_learn::hand_in::{STUDENT_CHARS_MAX, seed_of};
use faultline_learn::practice::Draw;
use faultline_texts::text;
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(Clone, PartialEq, Properties)]
pub struct ExerciseSheet {
    pub title: AttrValue,
    /// The URL of the sheet's Back link.
    pub back: AttrValue,
    /// Generates the exercises, each with its section heading, from the seed of a student's name (`None` for
    /// a generic sheet).
    pub draws: Callback<Option<u64>, Vec<(String, Draw)>>,
    /// The initial value of the student's name field.
    pub student: String,
    pub has_answers: bool,
    pub offers_answers: bool,
}

impl View for ExerciseSheet {
    fn view(&self) -> Html {
        html! { <Printed ..self.clone() /> }
    }
}

#[component]
fn Printed(props: &ExerciseSheet) -> Html {
    let (student, has_answers) =
        (use_state(|| props.student.trim().to_string()), use_state(|| props.has_answers));
    let draws = props.draws.emit((!student.is_empty()).then(|| seed_of(&student)));
    let (name, answers) = (student.setter(), has_answers.setter());
    let onchange = move |event: Event| {
        name.set(event.target_unchecked_into::<HtmlInputElement>().value().trim().to_string())
    };
    let toggle = move |event: Event| answers.set(event.target_unchecked_into::<HtmlInputElement>().checked());
    let toolbar = html! {
        <>
            <a href={props.back.clone()}>{ text!("exercises.sheet-back") }</a>
            <label>
                { text!("exercises.sheet-for") }{ " " }
                <input type="text" maxlength={STUDENT_CHARS_MAX.to_string()} value={(*student).clone()} {onchange} />
            </label>
            if props.offers_answers {
                <label><input type="checkbox" checked={*has_answers} onchange={toggle} />{ " " }{ text!("exercises.sheet-answers") }</label>
            }
        </>
    };
    let mode = if *has_answers { Mode::Solved } else { Mode::Exam };
    let card = |(index, (heading, draw)): (usize, &(String, Draw))| {
        let begins_section = !heading.is_empty() && (index == 0 || draws[index - 1].0 != *heading);
        html! {
            <key={draw.path()}>
                if begins_section { <h2>{ heading.clone() }</h2> }
                <Card draw={*draw} {mode} place={format!("{}. {}", index + 1, (draw.kind.title)())} />
            </>
        }
    };
    html! {
        <Paper {toolbar}>
            <article class="lesson exercise-sheet">
                <div class="lesson-head">
                    if *has_answers { <p class="for-teacher">{ text!("print.answers") }</p> }
                    <p class="blanks">{ text!("print.name") }{ " " }<b>{ (*student).clone() }</b><span />{ text!("print.date") }<span /></p>
                    <h1>{ props.title.clone() }</h1>
                </div>
                <>{ for draws.iter().enumerate().map(card) }</>
            </article>
        </Paper>
    }
}
