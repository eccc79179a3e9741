//! Renders the Learn section, and a lesson with its text, interactive blocks and navigation.

use super::alone;
use super::glossary::meaning;
use super::hand_in::{hand_in, to_homework};
use super::open::{FigureState, Open};
use super::prediction::prediction;
use super::program::Shown;
use super::sheet::{LessonSheet, Sheet};
use super::state::{Explained, Learn, LearnRoute, Message, Reading, TITLE};
use super::task::{task, task_in_sight};
use super::words::{line, part, program};
use crate::dialog::Dialog;
use crate::exercise::{LessonExercises, WorkedExample};
use crate::figure::LiveFigure;
use crate::gallery;
use crate::icon::icon;
use crate::later::later;
use crate::markup::render;
use crate::plan::OpenPlan;
use crate::presenter;
use crate::progress_file;
use faultline_exercise::Kind;
use faultline_learn::claim::{Claim, ClaimResult};
use faultline_learn::lesson::{Block, Example, Lesson, LiveFigure as Written};
use faultline_learn::listing::Entry;
use faultline_learn::mistake::Mistake;
use faultline_learn::outline;
use faultline_learn::plan::{Item, Work};
use faultline_learn::text::words;
use faultline_texts::{language, text};
use yew::prelude::*;

impl Learn {
    pub fn draw(&self) -> Html {
        let page = match (&self.entries, &self.place) {
            // The lesson index is still loading.
            (None, _) => html! { <main class="waiting"><p role="status">{ "…" }</p></main> },
            (Some(Ok(entries)), LearnRoute::FrontPage) => self.front_page(entries),
            (Some(Err(why)), LearnRoute::FrontPage) => failed(html! { why.clone() }),
            (_, LearnRoute::Glossary) => self.glossary_page(),
            (Some(entries), LearnRoute::Lesson(_)) => match &self.reading {
                Reading::Nothing | Reading::Loading => {
                    html! { <main class="waiting"><p role="status">{ text!("learn.loading") }</p></main> }
                }
                Reading::Failed(why) => failed(html! { why.clone() }),
                Reading::Wrong(mistakes) => failed(wrong(mistakes)),
                Reading::Open(open) => self.lesson(open, entries.as_deref().unwrap_or_default()),
            },
        };
        html! { <>{ page }{ self.card() }</> }
    }

    fn lesson(&self, open: &Open, entries: &[Entry]) -> Html {
        let lesson = &open.lesson;
        if let Some(sheet) = self.sheet {
            let is_withheld = self
                .homework(&open.name)
                .is_some_and(|homework| !crate::plan::own::has_answers(&homework.plan));
            let lesson = if is_withheld {
                Lesson { has_answer_sheet: false, ..(**lesson).clone() }.into()
            } else {
                lesson.clone()
            };
            return html! { <key={is_withheld.to_string()}>{ later!(print, LessonSheet { name: open.name.clone(), lesson, sheet }) }</> };
        }
        if let Some(id) = &self.alone {
            return self.figure_alone(open, id);
        }
        let entry = entries.iter().find(|entry| entry.name() == open.name);
        // Hide the text that explains a run until the reader has made a prediction.
        let mut waits = false;
        let mut folded = 0..0;
        let blocks = lesson.blocks.iter().enumerate().filter_map(|(place, block)| {
            let waited = waits;
            if let Block::Task(task) = block
                && open.progress.reached(task).is_none()
            {
                folded = lesson.answer_to(place);
            }
            match block {
                Block::Text(_) if folded.contains(&place) => {
                    return (place == folded.start)
                        .then(|| (place, self.folded(&lesson.blocks[folded.clone()]), false));
                }
                Block::Figure(written) => waits = open.waits(&written.id),
                Block::Text(_) if waited => return None,
                _ => waits = false,
            }
            let hint = matches!(block, Block::Figure(_)) && waits;
            Some((place, self.block(open, place, block), hint))
        });
        html! {
            <main class="lesson" lang={lesson.language.clone().unwrap_or("en".to_string())} key={format!("{} {}", open.name, self.round)}>
                <div class="lesson-head">
                    { render(outline::breadcrumbs(lesson, entry, "#/learn", &Sheet::Work.address(&open.name))) }
                    <h1 id={TITLE} tabindex="-1">{ lesson.heading().to_string() }</h1>
                    { render(outline::introduction(lesson, entries, &address_of)) }
                    if lesson.language.as_deref().is_none_or(|tag| tag.starts_with("en")) {
                        { crate::language::english_note() }
                    } else if let Some(is_by_model) = super::state::translated_by_model(&open.name) {
                        <p class="translated">{ text!("language.translated", is_by_model) }</p>
                    }
                </div>
                // A keyed list, so that figures keep running when text appears before them.
                <>{ for blocks.map(|(place, block, hint)| html! {
                    <key={place}>
                        { block }
                        if hint { <p class="kind">{ icon("predict") }{ text!("learn.first_answer") }</p> }
                    </>
                }) }</>
                <crate::outage::LessonOutages lesson={open.name.clone()} />
                if Kind::current().any(|kind| kind.lesson == open.name) {
                    <section class="lesson-exercises" lang={language()}>{ later!(study, LessonExercises { lesson: open.name.clone() }) }</section>
                }
                { self.end(open) }
                { self.neighbours(open, entries) }
            </main>
        }
    }

    /// Returns the homework that the reader is following, if it has this lesson.
    fn homework(&self, lesson: &str) -> Option<&OpenPlan> {
        self.plan.as_deref().filter(|plan| plan.collects(&Work::Lesson(lesson.to_string())))
    }

    /// Renders, collapsed, the text that discusses a task which is not solved yet.
    fn folded(&self, blocks: &[Block]) -> Html {
        let texts = blocks.iter().filter_map(|block| {
            if let Block::Text(text) = block { Some(part(text, &self.send)) } else { None }
        });
        html! { <details class="after-task"><summary>{ text!("learn.after_task") }</summary>{ for texts }</details> }
    }

    fn block(&self, open: &Open, place: usize, block: &Block) -> Html {
        let send = &self.send;
        let content = match block {
            _ if let Some(figure) = block.program() => {
                let shown = Shown::Steps(Some(alone::address(&open.name, &figure.id)));
                html! { <div class={presenter::PRESENTABLE} tabindex="-1">{ presenter::exit_button() }{ program(figure.clone(), shown) }</div> }
            }
            Block::Text(text) => return part(text, send),
            Block::Figure(written) => match open.figures.iter().position(|live| live.id == written.id) {
                Some(number) => self.figure(open, number, &open.figures[number], written),
                None => Html::default(),
            },
            Block::Predict(asked) => prediction(open, asked, send),
            Block::Task(asked) => {
                let is_below = matches!(&open.lesson.blocks[..place], [.., Block::Figure(written)] if written.id == asked.figure);
                task(open, asked, !is_below, send)
            }
            Block::Question(asked) => super::question::question(open, asked, send),
            Block::Example(example) => worked_example(example),
            Block::Hint(parts) => html! {
                <details class="to-think">
                    <summary>{ text!("learn.hint") }</summary>
                    { for parts.iter().map(|inner| part(inner, send)) }
                </details>
            },
        };
        let is_wide = matches!(block, Block::Figure(_)) || block.program().is_some();
        html! { <div key={place} class={classes!("block", is_wide.then_some("wide"))}>{ content }</div> }
    }

    fn figure(&self, open: &Open, number: usize, live: &FigureState, written: &Written) -> Html {
        let waits_for = open.waits(&live.id).then(|| AttrValue::from(text!("learn.waits")));
        let assumes = text!("learn.assumes", number = (number + 1));
        let attempt = open.progress.attempts.shown(&live.id).cloned();
        html! {
            <div id={element_id(&live.id)} class={presenter::PRESENTABLE} tabindex="-1">
                { presenter::exit_button() }
                { for task_in_sight(open, &live.id, &self.send) }
                <LiveFigure figure={live.figure.clone()} {waits_for} on_report={live.on_report.clone()} reports_on_the_way={true}
                    {attempt} on_attempt={live.on_attempt.clone()}>
                    <p class="assumes">
                        <b>{ assumes }</b>{ " " }{ line(&written.assumes, &self.send) }{ " " }
                        // Alone, the figure runs at once, and would give the prediction away.
                        if !open.waits(&live.id) {
                            <a class="to-alone" href={alone::address(&open.name, &live.id)}>{ text!("learn.figure-alone", number = (number + 1)) }</a>
                        }
                    </p>
                </LiveFigure>
            </div>
        }
    }

    /// Renders the end of a lesson: the score, links to the full scenarios, and the submission form.
    fn end(&self, open: &Open) -> Html {
        let progress = &open.progress;
        let judged = progress.predictions.values().filter_map(|answered| answered.graded);
        let right = judged.filter(|judged| judged.is_right).count();
        let unchecked = progress.predictions.values().filter(|answered| answered.graded.is_none()).count();
        let count = |number: usize| number.to_string();
        let answered = progress.answers.values().filter(|written| written.is_given).count();
        let sum = match (open.lesson.predictions().count(), open.lesson.tasks().count()) {
            (0, 0) => text!("learn.sum-questions", answered, all = open.lesson.questions().count()),
            (predictions, 0) => text!("learn.sum-predictions", right, predictions),
            _ => text!(
                "learn.sum",
                right = count(right),
                predictions = count(open.lesson.predictions().count()),
                reached = count(progress.tasks.len()),
                tasks = count(open.lesson.tasks().count())
            ),
        };
        html! {
            <>
                if progress.parts > 0 {
                    <section class="sum">
                        // A prediction whose run has not finished would look like a wrong answer.
                        if unchecked > 0 { <p>{ text!("learn.unchecked", count = unchecked) }</p> }
                        else { <p>{ sum }{ " " }{ progress.points(&open.lesson) }</p> }
                        if !open.is_kept { <p role="alert">{ text!("learn.not_kept") }</p> }
                        if self.asks_to_forget {
                            <p role="alert">{ text!("learn.really_anew") }</p>
                            <p class="form-foot">
                                <button onclick={self.send.reform(|_| Message::AskToForget(false))}>{ text!("learn.keep") }</button>
                                <button onclick={self.send.reform(|_| Message::BeginAnew)}>{ text!("learn.anew_now") }</button>
                            </p>
                        } else if progress.is_begun() {
                            <button class="plain" onclick={self.send.reform(|_| Message::AskToForget(true))}>{ text!("learn.begin_anew") }</button>
                        }
                        if open.is_kept { { progress_file::controls_if_begun(progress.is_begun()) } }
                    </section>
                }
                if !open.cards.is_empty() {
                    <section class="play-on">
                        <h2>{ text!("learn.play_on") }</h2>
                        <p>{ text!("learn.play_on_about") }</p>
                        <ul class="cards">{ for open.cards.iter().map(gallery::show) }</ul>
                    </section>
                }
                if let Some(homework) = self.homework(&open.name) { { to_homework(open, homework, &self.send) } }
                else if progress.parts > 0 { { hand_in(open, &self.send) } }
            </>
        }
    }

    /// Renders the open popup, which explains a term or the origin of a number.
    fn card(&self) -> Html {
        let Some((explained, anchor)) = &self.card else { return Html::default() };
        let (title, content) = match explained {
            Explained::Term(term) => {
                let found = self.glossary.as_ref().and_then(|glossary| glossary.as_ref().ok()?.find(term));
                match found {
                    Some(entry) => (entry.term.clone(), meaning(entry)),
                    None => (term.clone(), html! { <p>{ text!("learn.not_explained") }</p> }),
                }
            }
            Explained::Claim(claim) => (claim.text.clone(), self.origin(claim)),
        };
        html! {
            <Dialog {title} class={classes!("explains")} anchor={*anchor} on_close={self.send.reform(|()| Message::CloseCard)}>
                { content }
            </Dialog>
        }
    }

    /// Renders the origin of a number in the text: its run and the expression evaluated on it.
    fn origin(&self, claim: &Claim) -> Html {
        let Reading::Open(open) = &self.reading else { return Html::default() };
        let task = open.lesson.all_tasks().find(|task| task.id == claim.of);
        let figure = task.map_or(&claim.of, |task| &task.figure);
        let number = open.figures.iter().position(|live| live.id == *figure).unwrap_or_default();
        let number = (number + 1).to_string();
        let origin = match task {
            None => text!("learn.of_figure", number),
            Some(task) => text!("learn.of_task", number, goal = words(&task.goal)),
        };
        // Check the claim against the reader's own run, if that has finished.
        let run = open.live(figure).and_then(|live| live.run.as_ref()).filter(|run| run.is_at_end);
        let yours = match run.and_then(|run| claim.judge(&run.report).ok()) {
            Some(ClaimResult::True) => text!("learn.yours_too").to_string(),
            Some(ClaimResult::Other(measured)) => text!("learn.yours", measured),
            _ => String::new(),
        };
        let target = element_id(figure);
        html! {
            <>
                <p>{ origin }</p>
                if !yours.is_empty() { <p>{ yours }</p> }
                <p class="expression"><code>{ claim.expression.clone() }</code></p>
                <button onclick={self.send.reform(move |_: MouseEvent| Message::Show(target.clone()))}>
                    { text!("learn.show_figure", number) }
                </button>
            </>
        }
    }
}

pub fn element_id(figure: &str) -> String {
    format!("figure-{figure}")
}

impl Learn {
    /// Renders links to the previous and next lesson. The next link follows the reader's plan, if the plan
    /// contains this lesson.
    fn neighbours(&self, open: &Open, entries: &[Entry]) -> Html {
        let [before, after] = outline::neighbours(&open.name, entries, &address_of);
        let in_plan = self.plan.as_ref().and_then(|plan| {
            let is_this = |item: &Item| matches!(&item.work, Work::Lesson(name) if *name == open.name);
            Some(plan.nav_links(plan.plan.items().position(is_this)?))
        });
        html! {
            <nav class="neighbours wide" lang={language()} aria-label={text!("learn.lessons")}>
                { for before.map(render) }
                if let Some(nav_links) = in_plan { { nav_links } }
                else if let Some(after) = after { { render(after) } }
                else { <a class="after" href="#/learn"><small>{ text!("learn.end") }</small><b>{ text!("learn.all") }</b></a> }
            </nav>
        }
    }
}

pub fn address_of(lesson: &str) -> String {
    format!("#/learn/{lesson}")
}

/// Renders a generated exercise with its solution.
pub fn worked_example(example: &Example) -> Html {
    later!(study, WorkedExample { example: example.clone() })
}

fn failed(why: Html) -> Html {
    html! {
        <main class="gallery learn">
            <h1 id={TITLE} tabindex="-1">{ text!("learn.cannot") }</h1>
            <div role="alert">{ why }</div>
            <p><a href="#/learn">{ text!("learn.all") }</a></p>
        </main>
    }
}

/// Renders the errors in a lesson file, for its author.
fn wrong(mistakes: &[Mistake]) -> Html {
    html! {
        <>
            <p>{ text!("learn.mistakes") }if language() != "en" { { " " }{ text!("language.quoted") } }</p>
            <ul class="mistakes" lang="en">{ for mistakes.iter().map(|mistake| html! { <li>{ mistake.to_string() }</li> }) }</ul>
        </>
    }
}
