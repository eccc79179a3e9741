//! The list of the site's plans, and the page of one plan.

use super::progress::{ItemState, PlanProgress};
use super::submit::Submit;
use super::{FOLLOWING, OpenPlan, followed, own, to_plans};
use crate::learn::{Entry, duration, read_index};
use crate::markup::render_around;
use crate::study::{Head, use_loaded, waiting};
use crate::{exercise, storage};
use faultline_learn::outline;
use faultline_learn::plan::{Item, Section};
use faultline_markup::{Element, Node};
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

#[component]
pub fn PlansPage() -> Html {
    let loaded = use_loaded(|| async {
        Rc::new((read_index("static/plans").await.unwrap_or_default(), followed().await))
    });
    let Some((plans, followed)) = loaded.as_deref() else { return waiting() };
    let card = |href: String, title: &str, about: &str, forms: Vec<&Entry>| {
        let form = |entry: &&Entry| html! { <a href={format!("#/plan/{}", entry.name())}>{ entry.title.clone() }</a> };
        html! {
            <li class="card">
                <h2><a {href}>{ title.to_string() }</a></h2><p>{ about.to_string() }</p>
                if !forms.is_empty() { <p class="further">{ text!("plan.other-forms") }{ for forms.iter().map(form) }</p> }
            </li>
        }
    };
    let listed = |entry: &Entry| {
        let forms = plans.iter().filter(|other| other.form_of == entry.name()).collect();
        card(format!("#/plan/{}", entry.name()), &entry.title, &entry.about, forms)
    };
    let is_main = |entry: &&Entry| plans.iter().all(|other| other.name() != entry.form_of);
    let own = followed.as_ref().filter(|open| plans.iter().all(|entry| entry.name() != open.id));
    html! {
        <main class="gallery learn">
            <Head title={text!("plan.came-for")} back={(AttrValue::from(text!("learn.all")), AttrValue::from("#/learn"))}>
                <p>{ text!("plan.about") }</p>
            </Head>
            <ul class="cards">
                { for own.map(|open| card(open.address(), &open.plan.title, &open.plan.about, Vec::new())) }
                { for plans.iter().filter(is_main).map(listed) }
                { card("#/plan/new".to_string(), text!("plan.make"), text!("plan.make-about"), Vec::new()) }
            </ul>
        </main>
    }
}

#[derive(Properties, PartialEq)]
pub struct Props {
    pub open: Rc<OpenPlan>,
}

#[component]
pub fn Overview(Props { open }: &Props) -> Html {
    let redraw = use_force_update();
    // However a student opens the lessons of homework, they have to lead back to its submission.
    use_memo(open.id.clone(), |id| open.plan.is_homework && storage::write_text(FOLLOWING, id));
    let (plan, progress) = (&open.plan, PlanProgress::of(&open.plan));
    let tick = {
        let (open, redraw) = (open.clone(), redraw.clone());
        Callback::from(move |key: String| {
            let base = PlanProgress::of(&open.plan);
            let mut progress = base.clone();
            if !progress.ticked.remove(&key) {
                progress.ticked.insert(key);
            }
            progress.keep(&base, &open.plan);
            redraw.force_update();
        })
    };
    let leave = move |_| {
        storage::remove(FOLLOWING);
        redraw.force_update();
    };
    let mut states = progress.states(plan).into_iter().enumerate();
    let section = |section: &Section| {
        let minutes = section.items.iter().map(|item| open.catalogue.minutes(item)).sum();
        let rows = section
            .items
            .iter()
            .zip(&mut states)
            .map(|(item, (index, state))| row(open, index, item, state, &tick))
            .collect();
        render_around(outline::plan_section(&section.heading, minutes, rows))
    };
    let has_exercises = !plan.exercises(0).is_empty();
    let has_own_numbers = !plan.lessons().is_empty() || !plan.exercises(0).is_empty();
    html! {
        <main class="gallery learn plan">
            <Head title={plan.title.clone()} back={to_plans()}>
                if !plan.about.is_empty() { <p class="plan-about">{ plan.about.clone() }</p> }
                if plan.is_homework { <p>{ if has_own_numbers { text!("plan.homework-about") } else { text!("plan.homework-levels") } }</p> }
            </Head>
            <div class="way">
                <aside class="walked" aria-label={text!("learn.progress")}>
                    { open.progress_view() }
                    { exercise::repeats_due() }
                    <ul class="ways-out">
                        if !plan.kinds().is_empty() { <li><a href={format!("{}/exam", open.address())}>{ text!("plan.take-exam") }</a></li> }
                        if has_exercises { <li><a href={format!("{}/worksheet", open.address())}>{ text!("plan.print") }</a></li> }
                        if has_exercises && plan.is_homework && own::has_answers(plan) {
                            <li class="not-framed"><a href={format!("{}/answers", open.address())}>{ text!("editor.print") }</a></li>
                        }
                        if own::has_answers(plan) { <li class="not-framed"><a href={format!("{}/edit", open.address())}>{ text!("plan.change") }</a></li> }
                        if open.is_followed() { <li class="not-framed"><button class="plain" onclick={leave}>{ text!("plan.leave") }</button></li> }
                    </ul>
                </aside>
                <div class="plan-sections">
                    { for plan.sections.iter().filter(|section| !section.items.is_empty()).map(section) }
                    if has_exercises || !plan.lessons().is_empty() || !plan.labs().is_empty() || !plan.levels().is_empty() { <Submit open={open.clone()} /> }
                </div>
            </div>
        </main>
    }
}

fn row(
    open: &OpenPlan,
    index: usize,
    item: &Item,
    state: ItemState,
    tick: &Callback<String>,
) -> Element<Html> {
    let (title, key) = (open.catalogue.title(&item.work), state.key.clone());
    let status = match state.right_of {
        Some((right, tried)) if state.is_finished && right < tried => text!("plan.fully-right", right, tried),
        Some((right, tried)) if state.is_finished => text!("exercises.so-far", right, tried),
        Some((right, tried)) => text!("plan.unfinished", right, tried),
        None => duration(open.catalogue.minutes(item)),
    };
    let checkbox = html! {
        <input type="checkbox" aria-label={text!("plan.tick", title, kind = item.work.label())} checked={state.is_done()} disabled={state.is_finished}
            onchange={tick.reform(move |_| key.clone())} />
    };
    let link = html! { <a href={open.address_of(index, item)} onclick={open.follow()}>{ title }</a> };
    let about = html! { <>{ item.work.label() }if open.catalogue.lacks(&item.work) { <b class="refusal">{ " · " }{ text!("plan.not-on-site") }</b> }</> };
    outline::row(Node::Slot(checkbox), Node::Slot(link), Node::Slot(about), &status)
        .class_if(state.is_done(), "done")
}
