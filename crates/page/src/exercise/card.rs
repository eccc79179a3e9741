//! One exercise: its question, diagram and answer fields, and then the verdict with the worked solution.

use super::diagram::diagram;
use super::fields::Form;
use crate::icon::icon;
use crate::instance;
use crate::view::View;
use faultline_exercise::{Answers, Exercise, Kind};
use faultline_learn::lesson::Example;
use faultline_learn::practice::{Draw, Response};
use faultline_scenario::limits::SENTENCE_CHARS_MAX;
use faultline_scenario::parse::from_tree;
use faultline_session::link::ShareLink;
use faultline_session::packed::BY_HAND;
use faultline_texts::{language, text};
use web_sys::HtmlElement;
use yew::prelude::*;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// The exercise card has a Check button and grades its own answers.
    Practice,
    /// The card only collects answers. The exam grades them later, and a printed sheet is not graded.
    Exam,
    /// The card shows the solution.
    Solved,
}

#[derive(Properties, PartialEq)]
pub struct Props {
    pub draw: Draw,
    pub mode: Mode,
    /// The small label above the question.
    pub place: AttrValue,
    #[prop_or_default]
    pub response: Response,
    #[prop_or_default]
    pub on_change: Callback<Response>,
    /// Buttons shown after the verdict.
    #[prop_or_default]
    pub children: Html,
}

#[component]
pub fn Card(props: &Props) -> Html {
    let Props { draw, mode, response, .. } = props;
    let exercise = use_memo(*draw, Draw::exercise);
    let id = *use_memo((), |()| instance::next());
    let problem = use_state(|| None::<String>);
    let outcome = use_node_ref();
    let was_checked = use_mut_ref(|| false);
    {
        // The Check button has been removed, so move the focus to the outcome.
        let (outcome, was_checked) = (outcome.clone(), was_checked.clone());
        use_effect(move || {
            if let Some(outcome) = outcome.cast::<HtmlElement>().filter(|_| was_checked.replace(false)) {
                let _ = outcome.focus();
            }
        });
    }
    let is_final = *mode == Mode::Solved || response.is_right.is_some();
    let solution: Answers =
        exercise.fields.iter().map(|field| (field.id.clone(), field.solution())).collect();
    let typed = use_mut_ref(Answers::new);
    let on_answer = {
        let (exercise, typed) = (exercise.clone(), typed.clone());
        let (response, problem) = (response.clone(), problem.setter());
        props.on_change.reform(move |(id, answer): (String, String)| {
            let mut response = response.clone();
            let field = exercise.fields.iter().find(|field| field.id == id);
            response
                .answers
                .insert(id.clone(), field.map_or(answer.clone(), |field| field.normalised(&answer)));
            typed.borrow_mut().insert(id, answer);
            problem.set(None);
            response
        })
    };
    let onsubmit = {
        let (exercise, draw, answers) = (exercise.clone(), *draw, response.answers.clone());
        let (on_change, problem, can_check) =
            (props.on_change.clone(), problem.setter(), *mode == Mode::Practice && !is_final);
        move |event: SubmitEvent| {
            event.prevent_default();
            match unreadable(&exercise, &answers) {
                _ if !can_check => {}
                Some(why) => problem.set(Some(why)),
                None => {
                    let is_right = exercise.is_solved_by(&answers);
                    super::note(draw, is_right);
                    answers
                        .keys()
                        .for_each(|field| crate::typed_text::forget(&format!("{} {field}", draw.path())));
                    was_checked.replace(true);
                    on_change.emit(Response { answers: answers.clone(), is_right: Some(is_right) });
                }
            }
        }
    };
    let answers = if *mode == Mode::Solved { &solution } else { &response.answers };
    let typed = typed.borrow().clone();
    let form =
        Form { exercise: &exercise, answers, typed: &typed, is_final, id, path: draw.path(), on_answer };
    let picture = exercise.solved.as_ref().filter(|_| is_final).or(exercise.diagram.as_ref());
    html! {
        <form class="exercise-card" lang={language()} aria-label={props.place.clone()} {onsubmit}>
            <p class="kind">{ props.place.clone() }</p>
            <p class="asked">{ exercise.question.clone() }</p>
            <div class="exercise-work">
                if let Some(picture) = picture { { diagram(picture, &form) } }
                <div class="exercise-fields">
                    { form.fields() }
                    if let Some(why) = &*problem { <p class="refusal" role="alert">{ why.clone() }</p> }
                    if *mode == Mode::Practice && !is_final {
                        <button type="submit" class="primary">{ text!("exercises.check") }</button>
                    }
                </div>
            </div>
            if is_final {
                <div class="outcome" ref={outcome} tabindex="-1">
                    if let Some(is_right) = response.is_right {
                        <p class={classes!("verdict", is_right.then_some("right"))}>
                            { icon(if is_right { "ok" } else { "close" }) }
                            <b>{ verdict(is_right, draw.kind.points(&exercise, &response.answers)) }</b>
                            if !is_right && (*mode == Mode::Practice || !response.answers.is_empty()) { <span>{ text!("exercises.comes-back") }</span> }
                        </p>
                    }
                    { for exercise.explanation.iter().map(|paragraph| html! { <p>{ paragraph.clone() }</p> }) }
                    <div class="exercise-ways">
                        { props.children.clone() }
                        if let Some(href) = address_of_run(&exercise) {
                            <a class="button" {href} target="_blank" rel="noopener">{ icon("play") }{ text!("exercises.watch") }</a>
                        }
                    </div>
                </div>
            } else if *mode == Mode::Practice {
                <details class="to-think"><summary>{ text!("exercises.rule") }</summary><p>{ (draw.kind.rule)() }</p></details>
            }
        </form>
    }
}

fn verdict(is_right: bool, points: f64) -> String {
    if is_right {
        text!("exercises.right").to_string()
    } else if points > 0.0 {
        text!("exercises.partly", points)
    } else {
        text!("exercises.wrong").to_string()
    }
}

/// Returns an error message for the first field whose answer cannot be parsed.
fn unreadable(exercise: &Exercise, answers: &Answers) -> Option<String> {
    exercise.fields.iter().find_map(|field| {
        let why = field.judge(answers).err()?;
        Some(if field.label.is_empty() { why } else { format!("{} – {why}", field.label) })
    })
}

fn address_of_run(exercise: &Exercise) -> Option<String> {
    let mut scenario = from_tree(exercise.run.as_ref()?, None).ok()?;
    // The run opens in another tab, so it repeats the question, with the diagram's text if that fits.
    let asked = exercise.question.rsplit('\n').next().unwrap_or_default();
    let case = exercise.diagram.iter().flat_map(|diagram| diagram.text.iter().map(String::as_str));
    let texts = [Vec::from_iter(case.chain([asked])).join(" "), asked.to_string()];
    scenario.question =
        texts.into_iter().find(|text| text.chars().count() <= SENTENCE_CHARS_MAX).unwrap_or_default();
    let link = ShareLink { seed: scenario.seed, scenario, commands: Vec::new(), trace_hash: None, at: None };
    Some(format!("./#{BY_HAND}{}", link.encode().ok()?))
}

/// An exercise within a lesson's text, with its solution.
#[derive(PartialEq)]
pub struct WorkedExample {
    pub example: Example,
}

impl View for WorkedExample {
    fn view(&self) -> Html {
        let Example { kind, level, seed } = &self.example;
        let draw = Kind::find(kind).map(|kind| Draw { kind, level: *level, seed: *seed });
        html! { if let Some(draw) = draw { <Card {draw} mode={Mode::Solved} place={text!("exercises.example")} /> } }
    }
}
