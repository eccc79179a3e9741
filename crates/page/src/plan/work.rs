//! The exercises of a plan item, the mock exam, and the printable versions of both.

use super::progress::PlanProgress;
use super::{OpenPlan, own};
use crate::exercise::{self, Card, ExerciseSheet, Mode, level_name};
use crate::later::later;
use crate::learn::duration;
use crate::learn::progress::{keep_student, student, student_id};
use crate::study::{Head, failed, random_seed};
use faultline_exercise::Kind;
use faultline_learn::hand_in::{STUDENT_CHARS_MAX, seed_of};
use faultline_learn::plan::{Item, Work};
use faultline_learn::practice::{Draw, Response};
use faultline_learn::score::Score;
use faultline_texts::text;
use std::rc::Rc;
use web_sys::{HtmlElement, HtmlInputElement};
use yew::prelude::*;

/// Number of exercises in a mock exam, if the plan does not specify one.
const EXAM_USUAL: u32 = 8;

/// Renders the sub-page of a plan that `path` names.
pub fn page(open: Rc<OpenPlan>, path: &str) -> Html {
    let (place, sheet) = match path.rsplit_once('/').unwrap_or(("", path)) {
        (place, sheet @ ("worksheet" | "answers")) => (place, Some(sheet == "answers")),
        _ => (path, None),
    };
    let index = place.parse::<usize>().ok().and_then(|number| number.checked_sub(1));
    let work = index.and_then(|index| open.plan.items().nth(index)).map(|item| item.work.clone());
    let exam = match (&work, place) {
        (Some(Work::MockExam(count)), _) => Some(*count),
        (_, "exam") => Some(exam_length(&open)),
        _ => None,
    };
    match (exam, index, sheet) {
        (Some(_), ..) if open.plan.kinds().is_empty() => {
            failed(text!("plan.no-kinds").to_string(), to_plan(&open))
        }
        (None, None, Some(true)) if !own::has_answers(&open.plan) => {
            failed(text!("plan.no-answers").to_string(), to_plan(&open))
        }
        (None, None, Some(has_answers)) if place.is_empty() => print(open, None, has_answers),
        (Some(count), _, Some(has_answers)) => print(open, Some(count), has_answers),
        (Some(count), index, None) => html! { <Exam {open} {count} {index} /> },
        (None, Some(index), None) if matches!(work, Some(Work::Exercises { .. })) => {
            html! { <Set {open} {index} /> }
        }
        _ => failed(text!("plan.no-item").to_string(), to_plan(&open)),
    }
}

fn exam_length(open: &OpenPlan) -> u32 {
    let own = open
        .plan
        .items()
        .find_map(|item| if let Work::MockExam(count) = item.work { Some(count) } else { None });
    own.unwrap_or(EXAM_USUAL)
}

fn to_plan(open: &OpenPlan) -> (AttrValue, AttrValue) {
    (open.plan.title.clone().into(), open.address().into())
}

/// Renders a printable sheet with all of a plan's exercises, or with a mock exam of `exam` exercises.
fn print(open: Rc<OpenPlan>, exam: Option<u32>, has_answers: bool) -> Html {
    let (plan, progress) = (open.plan.clone(), PlanProgress::of(&open.plan));
    // Store the seeds, so that the sheet and its answers match on the next visit.
    progress.keep(&progress, &plan);
    let student = if exam.is_none() && plan.is_homework && !has_answers {
        progress.student.clone()
    } else {
        String::new()
    };
    let title =
        if exam.is_some() { format!("{}: {}", plan.title, text!("plan.exam")) } else { plan.title.clone() };
    let offers_answers = has_answers || exam.is_some() || !plan.is_homework;
    let draws = move |of_name: Option<u64>| match exam {
        Some(count) => {
            let draws = plan.mock_exam(count, progress.exam_seed ^ of_name.unwrap_or(0));
            draws.into_iter().map(|draw| (String::new(), draw)).collect()
        }
        None => {
            let own = if plan.is_homework { seed_of("") } else { progress.seed };
            let heading =
                |item| plan.section_of(item).map(|section| section.heading.clone()).unwrap_or_default();
            plan.exercises(of_name.unwrap_or(own))
                .into_iter()
                .map(|one| (heading(one.item), one.draw))
                .collect()
        }
    };
    later!(
        print,
        ExerciseSheet {
            title: title.into(),
            back: open.address().into(),
            draws: draws.into(),
            student,
            has_answers,
            offers_answers,
        }
    )
}

/// A hook that returns a plan's progress, a callback that updates and saves it, and whether saving failed.
#[hook]
fn use_progress(open: &Rc<OpenPlan>) -> (PlanProgress, Callback<PlanProgress>, bool) {
    let state = use_state(|| {
        let progress = PlanProgress::of(&open.plan);
        let is_kept = progress.keep(&progress, &open.plan);
        (progress, is_kept)
    });
    let (open, base, setter) = (open.clone(), state.0.clone(), state.setter());
    let keep = Callback::from(move |progress: PlanProgress| {
        let is_kept = progress.keep(&base, &open.plan);
        setter.set((PlanProgress::of(&open.plan), is_kept));
    });
    (state.0.clone(), keep, !state.1)
}

#[derive(Properties, PartialEq)]
struct SetProps {
    open: Rc<OpenPlan>,
    index: usize,
}

#[component]
fn Set(SetProps { open, index }: &SetProps) -> Html {
    let (progress, keep, is_refused) = use_progress(open);
    let plan = &open.plan;
    let assigned = plan.exercises(progress.seed(plan));
    let draws: Vec<Draw> = assigned.iter().filter(|one| one.item == *index).map(|one| one.draw).collect();
    let Some(first) = draws.first() else { return Html::default() };
    let card = |(number, draw): (usize, &Draw)| {
        let (progress, path) = (progress.clone(), draw.path());
        let response = progress.responses.get(&path).cloned().unwrap_or_default();
        let on_change = keep.reform(move |response| {
            let mut progress = progress.clone();
            progress.responses.insert(path.clone(), response);
            progress
        });
        let place =
            format!("{} · {}", text!("exercises.place", number, all = draws.len()), level_name(draw.level));
        html! { <Card key={draw.path()} draw={*draw} mode={Mode::Practice} {place} {response} {on_change} /> }
    };
    let rename = {
        let progress = progress.clone();
        keep.reform(move |student: String| {
            let names =
                progress.names.iter().chain([&student]).filter(|name| !name.is_empty()).cloned().collect();
            PlanProgress { student, names, ..progress.clone() }
        })
    };
    html! {
        <main class="gallery learn">
            <Head title={(first.kind.title)()} back={to_plan(open)}>
                if is_refused { <p role="alert">{ text!("learn.not_kept") }</p> }
                if plan.is_homework && !progress.lacks_name(plan) {
                    <p>
                        { text!("plan.numbers-for", student = progress.student) }{ " " }
                        <button class="plain" onclick={rename.reform(|_| String::new())}>{ text!("plan.change-name") }</button>
                    </p>
                }
            </Head>
            if progress.lacks_name(plan) { <AskName on_name={rename} /> } else {
                <div class="exercise-set">{ for (1..).zip(&draws).map(card) }</div>
                <nav class="neighbours" aria-label={text!("plan.next")}>
                    <a class="before" href={format!("#/exercise/{}/{}", first.kind.name, u8::from(first.level))}>
                        <small>{ text!("plan.practise-more") }</small><b>{ (first.kind.title)() }</b>
                    </a>
                    { open.nav_links(*index) }
                </nav>
            }
        </main>
    }
}

#[derive(Properties, PartialEq)]
struct NameProps {
    on_name: Callback<String>,
}

#[component]
fn AskName(props: &NameProps) -> Html {
    let field = use_node_ref();
    let first = use_memo((), |()| student());
    let (input, on_name) = (field.clone(), props.on_name.clone());
    let onsubmit = move |event: SubmitEvent| {
        event.prevent_default();
        let name = input
            .cast::<HtmlInputElement>()
            .map(|input| input.value().trim().to_string())
            .unwrap_or_default();
        if seed_of(&name) != seed_of("") {
            keep_student(&name, &student_id());
            on_name.emit(name);
        }
    };
    html! {
        <section class="hand-in ask-name">
            <p>{ text!("plan.ask-name") }</p>
            <form {onsubmit}>
                <label>
                    <span>{ text!("learn.name") }</span>
                    <input ref={field} type="text" autocomplete="name" required=true pattern=".*\\S.*" maxlength={STUDENT_CHARS_MAX.to_string()} value={(*first).clone()} />
                </label>
                <button class="primary" type="submit">{ text!("plan.show-exercises") }</button>
            </form>
        </section>
    }
}

#[derive(Properties, PartialEq)]
struct ExamProps {
    open: Rc<OpenPlan>,
    count: u32,
    /// The mock exam's index in the plan, if it is one of the plan's items.
    index: Option<usize>,
}

#[component]
fn Exam(ExamProps { open, count, index }: &ExamProps) -> Html {
    let (progress, keep, is_refused) = use_progress(open);
    let top = use_node_ref();
    let is_asking = use_state(|| false);
    let draws = open.plan.mock_exam(*count, progress.exam_seed);
    let response = |draw: &Draw| progress.exam.get(&draw.path()).cloned().unwrap_or_default();
    let card = |(number, draw): (usize, &Draw)| {
        let (progress, path) = (progress.clone(), draw.path());
        let on_change = keep.reform(move |response| {
            let mut progress = progress.clone();
            progress.exam.insert(path.clone(), response);
            progress
        });
        let place = format!("{number}. {}", (draw.kind.title)());
        html! { <Card key={draw.path()} draw={*draw} mode={Mode::Exam} {place} response={response(draw)} {on_change} /> }
    };
    let to_top = {
        let top = top.clone();
        keep.reform(move |progress| {
            let _ = top.cast::<HtmlElement>().map(|top| top.focus());
            progress
        })
    };
    let finish = {
        let (progress, draws) = (progress.clone(), draws.clone());
        to_top.reform(move |_| finished(progress.clone(), &draws))
    };
    let anew = {
        let progress = progress.clone();
        to_top.reform(move |_| PlanProgress {
            exam_seed: random_seed(),
            exam: Default::default(),
            ..progress.clone()
        })
    };
    let verdicts: Option<Vec<bool>> = draws.iter().map(|draw| response(draw).is_right).collect();
    let answered = draws.iter().filter(|draw| progress.exam.contains_key(&draw.path())).count();
    let ask = {
        let is_asking = is_asking.setter();
        move |_| is_asking.set(true)
    };
    let mut weak: Vec<&Kind> =
        draws.iter().filter(|draw| response(draw).is_right == Some(false)).map(|draw| draw.kind).collect();
    weak.sort_by_key(|kind| kind.name);
    let points = |draw: &Draw| Score {
        points: draw.kind.points(&draw.exercise(), &response(draw).answers),
        ..Score::default()
    };
    weak.dedup_by_key(|kind| kind.name);
    let topic = |kind: &&Kind| {
        html! {
            <li>
                <a href={format!("#/exercise/{}", kind.name)}>{ (kind.title)() }</a>{ " · " }
                <a href={format!("#/learn/{}", kind.lesson)}>{ text!("plan.its-lesson") }</a>
            </li>
        }
    };
    let time = duration(Item::from(Work::MockExam(*count)).minutes(None));
    html! {
        <main class="gallery learn">
            <Head title={text!("plan.exam")} back={to_plan(open)}>
                if is_refused { <p role="alert">{ text!("learn.not_kept") }</p> }
                <div class="exam-state" ref={top} tabindex="-1" role="status">
                    if let Some(verdicts) = &verdicts {
                        <p class="so-many"><b>{ verdicts.iter().filter(|is_right| **is_right).count() }</b>{ text!("plan.right-of", all = count) }</p>
                        <p>{ text!("plan.exam-points", points = draws.iter().map(points).sum::<Score>().points, most = count) }</p>
                        <button onclick={anew}>{ text!("plan.new-exam") }</button>
                    } else {
                        <p>{ text!("plan.exam-about", count, time) }</p>
                    }
                    <a href={format!("{}/{}/worksheet", open.address(), index.map_or("exam".to_string(), |index| (index + 1).to_string()))}>{ text!("exercises.print") }</a>
                </div>
                if !weak.is_empty() { <h2>{ text!("plan.weak-topics") }</h2><ul class="weak-topics">{ for weak.iter().map(topic) }</ul> }
            </Head>
            <div class="exercise-set">{ for (1..).zip(&draws).map(card) }</div>
            if verdicts.is_none() {
                <p class="exam-end">
                    if answered == draws.len() || *is_asking {
                        <button class="primary" onclick={finish}>{ text!("plan.finish-exam") }</button>
                    } else {
                        <button class="primary" disabled={answered == 0} onclick={ask}>{ text!("plan.finish-early") }</button>
                    }
                    <span role="status">
                        { text!("plan.answered", answered, all = count) }
                        if *is_asking && answered < draws.len() { { " " }<b>{ text!("plan.rest-is-wrong") }</b> }
                    </span>
                </p>
            } else if let Some(index) = index {
                <nav class="neighbours" aria-label={text!("plan.next")}>{ open.nav_links(*index) }</nav>
            }
        </main>
    }
}

/// Grades the mock exam. An unanswered exercise counts as wrong, but is not scheduled for repetition.
fn finished(mut progress: PlanProgress, draws: &[Draw]) -> PlanProgress {
    for draw in draws {
        let given = progress.exam.remove(&draw.path());
        let is_right = given.as_ref().is_some_and(|given| draw.exercise().is_solved_by(&given.answers));
        if given.is_some() {
            exercise::note(*draw, is_right);
        }
        progress.exam.insert(draw.path(), Response { is_right: Some(is_right), ..given.unwrap_or_default() });
    }
    PlanProgress { has_finished_exam: true, ..progress }
}
