//! The study plan editor: a catalogue of items to select, beside the plan in which to order them.

use super::catalogue::Catalogue;
use super::share::Share;
use super::{OpenPlan, own, to_plans};
use crate::dropdown::dropdown;
use crate::exercise::level_name;
use crate::icon::icon;
use crate::learn::{Entry, chapters, duration};
use crate::storage::keys::DRAFT_PLAN;
use crate::study::{Head, use_loaded, waiting};
use crate::{gallery, route, storage};
use faultline_exercise::{Kind, Level};
use faultline_learn::plan::draft::{Draft, Edit, ItemPosition};
use faultline_learn::plan::{ABOUT_CHARS_MAX, COUNT_MAX, EXAM_MAX, Item, Section, TITLE_CHARS_MAX, Work};
use faultline_texts::text;
use std::rc::Rc;
use web_sys::{HtmlElement, HtmlInputElement, HtmlTextAreaElement};
use yew::prelude::*;

const UNDO_MAX: usize = 100;

#[derive(Properties, PartialEq)]
pub struct Props {
    /// The plan to start from, instead of the saved draft.
    #[prop_or_default]
    pub from: Option<Rc<OpenPlan>>,
}

/// The plan being edited, with its undo stack.
struct History {
    draft: Draft,
    earlier: Vec<Draft>,
    /// The item that was just moved, and whether it moved up, so that its button keeps the focus.
    moved: Option<(Work, bool)>,
    is_kept: bool,
}

enum Act {
    Edit(Edit),
    Undo,
    Clear,
}

impl Reducible for History {
    type Action = Act;

    fn reduce(self: Rc<Self>, act: Act) -> Rc<Self> {
        let (mut draft, mut earlier, mut moved) = (self.draft.clone(), self.earlier.clone(), None);
        match act {
            Act::Undo => draft = earlier.pop().unwrap_or(draft),
            Act::Clear => earlier.push(std::mem::take(&mut draft)),
            Act::Edit(edit) => {
                // Text fields have the browser's own undo.
                if !matches!(
                    edit,
                    Edit::Title(_) | Edit::About(_) | Edit::Heading(..) | Edit::Target(_) | Edit::Shared
                ) {
                    earlier.push(draft.clone());
                }
                if let Edit::Move { place: (section, index), is_up } = edit {
                    moved = draft
                        .plan
                        .sections
                        .get(section)
                        .and_then(|one| Some((one.items.get(index)?.work.clone(), is_up)));
                }
                // The name follows the title until the plan is shared.
                let former = (!draft.keeps_name).then_some(self.draft.plan.name.as_str());
                draft.edit(edit);
                if draft.plan.is_homework && own::has_answers(&self.draft.plan) {
                    own::adopt(&draft.plan, former);
                }
            }
        }
        earlier.drain(..earlier.len().saturating_sub(UNDO_MAX));
        let is_kept = storage::save(DRAFT_PLAN, &self.draft, &draft);
        route::keep("/plan/new");
        Rc::new(History { draft, earlier, moved, is_kept })
    }
}

#[component]
pub fn Editor(props: &Props) -> Html {
    let catalogue = use_loaded(|| async { Rc::new(Catalogue::load().await) });
    let history = use_reducer(|| {
        let kept: Option<Draft> = storage::read(DRAFT_PLAN);
        let opened = props.from.as_ref().map(|open| Draft::of(open.plan.clone(), gallery::is_name(&open.id)));
        let earlier = kept.clone().filter(|_| opened.is_some()).into_iter().collect();
        History { draft: opened.or(kept).unwrap_or_default(), earlier, moved: None, is_kept: true }
    });
    let moved_button = use_node_ref();
    let share = use_node_ref();
    {
        let (button, has_moved) = (moved_button.clone(), history.moved.is_some());
        use_effect(move || {
            drop(button.cast::<HtmlElement>().filter(|_| has_moved).map(|button| button.focus()))
        });
    }
    let Some(catalogue) = catalogue else { return waiting() };
    let act = history.dispatcher();
    let act = Callback::from(move |action| act.dispatch(action));
    let view =
        Editing { history: &history, catalogue: &catalogue, edit: act.reform(Act::Edit), moved_button };
    let (plan, edit) = (&history.draft.plan, &view.edit);
    let to_share = {
        let share = share.clone();
        move |_| share.cast::<HtmlElement>().iter().for_each(|share| _ = share.focus())
    };
    let open_link = |event: Event| {
        let typed = event.target_unchecked_into::<HtmlInputElement>().value();
        if let Some(id) = typed
            .trim()
            .rsplit("#/plan/")
            .next()
            .and_then(|rest| rest.split('/').next())
            .filter(|id| !id.is_empty())
        {
            route::go_to(&format!("/plan/{id}/edit"));
        }
    };
    let minutes = plan.items().map(|item| catalogue.minutes(item)).sum();
    html! {
        <main class="gallery learn plan-editor">
            <Head title={text!("plan.make")} back={to_plans()}>
                <p>{ text!("editor.about") }</p>
                if !history.is_kept { <p role="alert">{ text!("editor.not-kept") }</p> }
            </Head>
            <div class="editor-sides">
                <section class="editor-catalogue"><h2>{ text!("editor.tick") }</h2>{ view.catalogue() }
                    <label class="editor-text editor-open">{ text!("editor.open") }<input type="text" onchange={open_link} /></label>
                </section>
                <section class="editor-plan">
                    <div class="editor-row">
                        <h2>{ text!("editor.order") }</h2>
                        <span class="hint">{ duration(minutes) }</span>
                        <button disabled={history.earlier.is_empty()} onclick={act.reform(|_| Act::Undo)}>{ icon("undo") }{ text!("board.undo") }</button>
                        <button onclick={act.reform(|_| Act::Clear)}>{ text!("editor.clear") }</button>
                        <button onclick={to_share}>{ icon("share") }{ text!("editor.to-share") }</button>
                    </div>
                    <label class="editor-text">
                        { text!("editor.title") }
                        <input type="text" maxlength={TITLE_CHARS_MAX.to_string()} value={plan.title.clone()} oninput={edit.reform(|event| Edit::Title(typed(event)))} />
                    </label>
                    <p class="hint editor-shared">
                        { text!("editor.is-version", name = plan.name) }{ " " }
                        <button disabled={!history.draft.keeps_name} onclick={edit.reform(|_| Edit::Detach)}>{ text!("editor.detach") }</button>
                    </p>
                    <label class="editor-text">
                        { text!("editor.description") }
                        <textarea rows="2" maxlength={ABOUT_CHARS_MAX.to_string()} value={plan.about.clone()}
                            oninput={edit.reform(|event: InputEvent| Edit::About(event.target_unchecked_into::<HtmlTextAreaElement>().value()))} />
                    </label>
                    <label class="editor-tick">
                        <input type="checkbox" checked={plan.is_homework}
                            onchange={edit.reform(|event: Event| Edit::Homework(event.target_unchecked_into::<HtmlInputElement>().checked()))} />
                        { text!("editor.homework") }
                    </label>
                    if plan.is_homework { <p class="hint">{ text!("editor.cannot-hide") }</p> }
                    <>{ for plan.sections.iter().enumerate().map(|(index, section)| view.section(index, section)) }</>
                    <p><button onclick={edit.reform(|_| Edit::AddSection)}>{ icon("add") }{ text!("editor.add-section") }</button></p>
                    <div ref={share} tabindex="-1"><Share plan={plan.clone()} on_share={edit.reform(|()| Edit::Shared)} /></div>
                </section>
            </div>
        </main>
    }
}

fn typed(event: InputEvent) -> String {
    event.target_unchecked_into::<HtmlInputElement>().value()
}

struct Editing<'a> {
    history: &'a History,
    catalogue: &'a Catalogue,
    edit: Callback<Edit>,
    moved_button: NodeRef,
}

impl Editing<'_> {
    fn catalogue(&self) -> Html {
        let lesson = |entry: &&Entry| {
            let kinds = Kind::current().filter(|kind| kind.lesson == entry.name());
            let exercises = kinds.map(|kind| Work::Exercises {
                kind: kind.name.to_string(),
                level: Level::Exam,
                count: 2,
            });
            Vec::from_iter([Work::Lesson(entry.name().to_string())].into_iter().chain(exercises))
        };
        let named = |list: &[Entry], work: fn(String) -> Work| {
            Vec::from_iter(list.iter().map(|entry| work(entry.name().to_string())))
        };
        let Catalogue { lessons, walkthroughs, levels, challenges, interviews, labs } = self.catalogue;
        let groups = chapters(lessons)
            .into_iter()
            .map(|(title, entries)| (title, entries.iter().flat_map(lesson).collect()));
        let groups = groups.chain([
            (text!("campaign.title"), named(levels, Work::Level)),
            (text!("labs.title"), named(labs, Work::Lab)),
            (text!("walk.title"), named(walkthroughs, Work::Walkthrough)),
            (text!("gallery.challenges"), named(challenges, Work::Challenge)),
            (text!("header.interview"), named(interviews, Work::Interview)),
            (text!("plan.exam"), vec![Work::MockExam(8)]),
        ]);
        let tick = |work: &Work| {
            let (ticked, title) = (work.clone(), self.catalogue.title(work));
            let level = levels.iter().position(|entry| *work == Work::Level(entry.name().to_string()));
            let title = level
                .map_or(title.clone(), |place| format!("{}. {title}: {}", place + 1, levels[place].about));
            let is_exercise = matches!(work, Work::Exercises { .. });
            html! {
                <label class={classes!("editor-tick", is_exercise.then_some("of-lesson"))}>
                    <input type="checkbox" checked={self.history.draft.has(work)} onchange={self.edit.reform(move |_| Edit::Tick(ticked.clone()))} />
                    { if is_exercise { text!("editor.exercises-of", title) } else { title } }
                </label>
            }
        };
        let group = |(title, works): (&str, Vec<Work>)| {
            html! {
                if !works.is_empty() {
                    <details>
                        <summary>
                            { title.to_string() }{ " " }
                            <span class="hint">{ text!("teach.of", some = works.iter().filter(|work| self.history.draft.has(work)).count(), all = works.len()) }</span>
                        </summary>
                        { for works.iter().map(tick) }
                    </details>
                }
            }
        };
        groups.map(group).collect()
    }

    fn section(&self, index: usize, section: &Section) -> Html {
        let (draft, number) = (&self.history.draft, index + 1);
        let is_several = draft.plan.sections.len() > 1;
        html! {
            <div class={classes!("editor-section", (is_several && draft.target == index).then_some("target"))}>
                <div class="editor-row">
                    <input type="text" maxlength={TITLE_CHARS_MAX.to_string()} value={section.heading.clone()} aria-label={text!("editor.heading", number)}
                        placeholder={text!("editor.heading-example", number)} oninput={self.edit.reform(move |event| Edit::Heading(index, typed(event)))} />
                    if index > 0 { { self.button(html! { "↑" }, text!("editor.raise-section", number), move || Edit::RaiseSection(index), NodeRef::default()) } }
                    if is_several { { self.button(icon("close"), text!("editor.remove-section", number), move || Edit::RemoveSection(index), NodeRef::default()) } }
                </div>
                <ol>{ for section.items.iter().enumerate().map(|(place, item)| self.item((index, place), item)) }</ol>
                if is_several {
                    <label class="editor-tick hint">
                        <input type="radio" name="target" checked={draft.target == index} onchange={self.edit.reform(move |_| Edit::Target(index))} />
                        { text!("editor.target", number) }
                    </label>
                } else if section.items.is_empty() { <p class="hint">{ text!("editor.empty") }</p> }
            </div>
        }
    }

    fn item(&self, place: ItemPosition, Item { work, .. }: &Item) -> Html {
        let title = self.catalogue.title(work);
        let mover = |sign: &'static str, label: String, is_up: bool| {
            let has_moved =
                self.history.moved.as_ref().is_some_and(|(moved, up)| moved == work && *up == is_up);
            let button = if has_moved { self.moved_button.clone() } else { NodeRef::default() };
            self.button(html! { sign }, label, move || Edit::Move { place, is_up }, button)
        };
        let counts = |most: u32| Vec::from_iter((1..=most).map(|count| text!("plan.exercises", count)));
        let settings = match work.clone() {
            Work::Exercises { kind, level, count } => {
                let (same, levels) =
                    (kind.clone(), Level::ALL.map(|level| level_name(level).to_string()).to_vec());
                html! {
                    <>
                        { dropdown(text!("editor.count-of", title), counts(COUNT_MAX), count as usize - 1, self.edit.reform(move |index: usize| {
                            Edit::Replace(place, Work::Exercises { kind: same.clone(), level, count: index as u32 + 1 })
                        })) }
                        { dropdown(text!("editor.level-of", title), levels, level as usize - 1, self.edit.reform(move |index: usize| {
                            Edit::Replace(place, Work::Exercises { kind: kind.clone(), level: Level::ALL[index], count })
                        })) }
                    </>
                }
            }
            Work::MockExam(count) => dropdown(
                text!("editor.count-of", title),
                counts(EXAM_MAX),
                count as usize - 1,
                self.edit.reform(move |index| Edit::Replace(place, Work::MockExam(index as u32 + 1))),
            ),
            _ => html! { <span class="hint">{ work.label() }</span> },
        };
        html! {
            <li class="editor-row">
                <span class="editor-item">{ title.clone() }</span>
                { settings }
                <span class="editor-moves">
                    { mover("↑", text!("editor.up", title), true) }
                    { mover("↓", text!("editor.down", title), false) }
                    { self.button(icon("close"), text!("editor.remove", title), move || Edit::Remove(place), NodeRef::default()) }
                </span>
            </li>
        }
    }

    fn button(&self, sign: Html, label: String, edit: impl Fn() -> Edit + 'static, button: NodeRef) -> Html {
        html! { <button ref={button} class="plain" aria-label={label.clone()} title={label} onclick={self.edit.reform(move |_| edit())}>{ sign }</button> }
    }
}
