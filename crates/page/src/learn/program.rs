//! A lesson's figure that runs a program. The reader steps through its runs, loses or delays messages, and edits the source.

use crate::icon::icon;
use crate::lab::editor;
use crate::lab::runner::{Heard, News, Runner};
use crate::view::View;
use crate::{instance, site, storage};
use faultline_lab_model::figure::{Fault, Run, Setup};
use faultline_lab_model::{MessageFault, Outcome, SOURCE_BYTES_MAX};
use faultline_learn::program::{Case, ProgramFigure, html as markup};
use faultline_texts::{language, stamp, text};

use std::rc::Rc;
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

/// A message that the reader delays is late by this many times its link's delay.
const LATE_BY: u32 = 5;
const UNDER_WAY_MAX: usize = 20;

#[derive(Clone, PartialEq, Properties)]
pub struct Program {
    pub figure: Rc<ProgramFigure>,
    pub shown: Shown,
}

#[derive(Clone, PartialEq)]
pub enum Shown {
    /// One run at a time, to step through. Has the address of the figure's own page, unless this is that page.
    Steps(Option<String>),
    /// On paper: all runs from start to end, with room for a student's answer or with the author's.
    Questions,
    Whole,
}

impl View for Program {
    fn view(&self) -> Html {
        html! { <><Player key={format!("{} {}", self.figure.line, storage_key(&self.figure))} ..self.clone() /></> }
    }
}

/// Returns the storage key of the reader's version of a program.
fn storage_key(figure: &ProgramFigure) -> String {
    format!("{}{:08x}", storage::keys::FIGURE_PROGRAM, stamp(&figure.source))
}

enum Act {
    Heard(Heard),
    Choose(usize),
    GoTo(usize),
    ToggleHeight,
    Inject(Fault),
    TakeBack,
    ShowEditor,
    Edit(String),
    Run,
    Reset,
}

struct Player {
    figure: Rc<ProgramFigure>,
    runner: Runner,
    /// A run for each case and then the original of the chosen case, or why there is none. `None` until the first answer.
    runs: Option<Result<Vec<Run>, String>>,
    is_waiting: bool,
    case: usize,
    /// The number of steps that are shown.
    done: usize,
    /// The faults that the reader has added to the chosen case.
    injected: Vec<Fault>,
    /// The program in the editor, and the one that has run.
    source: String,
    ran: String,
    is_kept: bool,
    has_editor: bool,
    /// Whether the diagram has its full height, and does not scroll.
    is_tall: bool,
    /// Whether the next run is brought into sight, because the reader has started it from the editor below.
    reveals: bool,
    /// Counts the times that the editor's text was replaced.
    revision: u32,
    id: String,
    frame: NodeRef,
}

impl Component for Player {
    type Message = Act;
    type Properties = Program;

    fn create(context: &Context<Self>) -> Player {
        let Program { figure, shown } = context.props().clone();
        let own = storage::read_text(&storage_key(&figure)).filter(|_| matches!(shown, Shown::Steps(_)));
        let mut player = Player {
            runner: Runner::new(context.link().callback(Act::Heard)),
            runs: None,
            is_waiting: true,
            case: 0,
            done: 1,
            injected: Vec::new(),
            has_editor: own.is_some(),
            source: own.unwrap_or_else(|| figure.source.clone()),
            ran: String::new(),
            is_kept: true,
            is_tall: false,
            reveals: false,
            revision: 0,
            id: format!("program-{}", instance::next()),
            frame: NodeRef::default(),
            figure,
        };
        player.ran = player.source.clone();
        player.play();
        player
    }

    fn update(&mut self, _: &Context<Self>, act: Act) -> bool {
        match act {
            Act::Heard(heard) => {
                self.runs = Some(match self.runner.hear(heard) {
                    Some(News::Answer(outcome)) => {
                        let Outcome::Played(runs) = *outcome else { return false };
                        Ok(runs)
                    }
                    Some(News::Failed(why)) => Err(why),
                    Some(News::NoInterpreter) => Err(text!("program.no-interpreter").to_string()),
                    _ => return false,
                });
                self.is_waiting = false;
            }
            Act::Choose(case) => {
                (self.case, self.done) = (case, 1);
                if !std::mem::take(&mut self.injected).is_empty() || self.ran != self.figure.source {
                    self.play();
                }
            }
            Act::GoTo(done) => self.done = done,
            Act::ToggleHeight => {
                self.is_tall = !self.is_tall;
                self.done = if self.is_tall { usize::MAX } else { self.done };
            }
            Act::Inject(fault) => {
                self.injected.push(fault);
                self.play();
            }
            Act::TakeBack => {
                self.injected.pop();
                self.play();
            }
            Act::ShowEditor => self.has_editor = true,
            Act::Edit(source) => self.keep(source),
            Act::Run => {
                self.reveals = true;
                self.run_to_end();
            }
            Act::Reset => {
                self.keep(self.figure.source.clone());
                self.revision += 1;
                self.run_to_end();
            }
        }
        true
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        let Some(frame) = self.frame.cast::<Element>() else { return };
        frame.set_scroll_top(frame.scroll_height());
        // A mistake is shown in the editor, so the reader stays there.
        let has_mistake =
            self.runs.iter().flatten().flatten().nth(self.case).is_some_and(|run| run.line.is_some());
        if !self.is_waiting && std::mem::take(&mut self.reveals) && !has_mistake {
            frame.scroll_into_view();
        }
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let (send, shown) = (context.link().callback(|act| act), &context.props().shown);
        let is_printed = !matches!(shown, Shown::Steps(_));
        let content = match &self.runs {
            None => html! { <p class="program-waiting loading" role="status">{ text!("page.loading") }</p> },
            Some(Err(why)) => html! { <p class="program-problem" role="alert">{ why.clone() }</p> },
            Some(Ok(runs)) if *shown == Shown::Questions => raw(markup::questions(&self.figure, runs)),
            Some(Ok(runs)) if is_printed => raw(markup::whole(&self.figure, runs)),
            Some(Ok(runs)) => {
                html! { <>{ self.cases(&send) }{ for runs.get(self.case).map(|run| self.run(run, &send)) }</> }
            }
        };
        // Without the interpreter, the source is all there is to see.
        let is_fixed =
            matches!(self.runs, Some(Err(_))) && self.source == self.figure.source && !self.has_editor;
        html! {
            <figure class="program" aria-busy={self.is_waiting.to_string()}>
                <div class="program-run">{ content }</div>
                <figcaption><b lang={language()}>{ text!("program.assumes") }</b>{ " " }{ self.figure.assumes.clone() }
                    if let Shown::Steps(Some(href)) = shown { { " " }<a class="to-alone" lang={language()} href={href.clone()}>{ text!("program.alone") }</a> }
                </figcaption>
                if is_fixed {
                    <details class="program-source" open=true>
                        <summary lang={language()}>{ text!("program.source") }</summary>
                        <pre><code>{ self.figure.source.clone() }</code></pre>
                    </details>
                } else if !is_printed {
                    { self.editor(&send) }
                }
            </figure>
        }
    }
}

impl Player {
    fn play(&mut self) {
        let setup = |(index, case): (usize, &Case)| {
            let mut setup = Setup { source: self.ran.clone(), ..case.setup.clone() };
            setup.faults.extend(self.injected.iter().filter(|_| index == self.case).cloned());
            setup
        };
        self.is_waiting = true;
        let original = self.figure.cases[self.case].setup.clone();
        self.runner.play(self.figure.cases.iter().enumerate().map(setup).chain([original]).collect());
    }

    fn run_to_end(&mut self) {
        if self.source.len() > SOURCE_BYTES_MAX {
            let size = self.source.len().div_ceil(1024);
            self.runs = Some(Err(text!("lab.refusal.size", size, most = SOURCE_BYTES_MAX >> 10)));
        } else {
            (self.ran, self.done) = (self.source.clone(), usize::MAX);
            self.play();
        }
    }

    fn keep(&mut self, source: String) {
        let key = storage_key(&self.figure);
        let base = Some(self.source.as_str()).filter(|base| *base != self.figure.source);
        self.is_kept = storage::with(|store| store.save(&key, base, &source)) || source == self.figure.source;
        if storage::read_text(&key).as_ref() == Some(&self.figure.source) {
            storage::remove(&key);
        }
        self.source = source;
    }

    fn cases(&self, send: &Callback<Act>) -> Html {
        let chip = |(index, case): (usize, &Case)| {
            html! { <button class="chip" aria-pressed={(index == self.case).to_string()} onclick={send.reform(move |_| Act::Choose(index))}>{ case.label.clone() }</button> }
        };
        let (cases, case) = (&self.figure.cases, &self.figure.cases[self.case]);
        html! {
            <>
                if cases.len() > 1 { <div class="chips" role="group" aria-label={text!("program.runs")}>{ for cases.iter().enumerate().map(chip) }</div> }
                <p class="program-before">{ case.before.clone() }</p>
            </>
        }
    }

    fn run(&self, run: &Run, send: &Callback<Act>) -> Html {
        let (nodes, all) = (&self.figure.nodes, run.steps.len());
        let done = self.done.min(all);
        let go = send.clone();
        let pick = move |event: MouseEvent| {
            let row =
                event.target_dyn_into::<Element>().and_then(|target| target.closest("[data-step]").ok()?);
            row.and_then(|row| row.get_attribute("data-step")?.parse().ok())
                .into_iter()
                .for_each(|step| go.emit(Act::GoTo(step)));
        };
        let slide = send.reform(|event: InputEvent| {
            Act::GoTo(event.target_unchecked_into::<HtmlInputElement>().value_as_number() as usize)
        });
        let to = |step: usize| send.reform(move |_: MouseEvent| Act::GoTo(step.clamp(1, all.max(1))));
        let original = self.runs.iter().flatten().flatten().last();
        let is_changed = self.ran != self.figure.source || !self.injected.is_empty();
        html! {
            <div class={classes!("program-stage", self.is_tall.then_some("tall"))}>
                <div class="program-frame" lang={language()} tabindex="0" role="group" aria-label={text!("labs.diagram")} ref={self.frame.clone()} onclick={pick}>
                    { raw(markup::diagram(nodes, run, done, &self.id)) }
                </div>
                { raw(markup::cards(nodes, run, done)) }
                <div class="program-steps" lang={language()}>
                    <button data-key="back" aria-label={text!("labs.back")} title={text!("labs.back")} aria-disabled={(done <= 1).to_string()} onclick={to(done.saturating_sub(1))}>{ icon("step-back") }</button>
                    <button data-key="next" class="primary" aria-disabled={(done == all).to_string()} onclick={to(done + 1)}>{ icon("step") }{ text!("program.next") }</button>
                    <input type="range" min="1" max={all.to_string()} value={done.to_string()} aria-label={text!("labs.event")} oninput={slide} />
                    <span class="hint">{ text!("program.step-of", done, all) }</span>
                    <button class="plain" aria-pressed={self.is_tall.to_string()} onclick={send.reform(|_| Act::ToggleHeight)}>{ text!("program.whole") }</button>
                </div>
                <div class="program-said" role="status">
                    <p lang={language()}>{ run.steps[..done].last().map_or(text!("program.nothing").to_string(), |step| markup::sentence(nodes, run, step)) }</p>
                    if let Some(problem) = run.problem.as_ref().filter(|_| done == all) {
                        <p class="program-problem" lang={language()}>{ problem.clone() }</p>
                    } else if let Some(original) = original.filter(|_| is_changed && done == all && !self.is_waiting) {
                        <p class="program-after" lang={language()}>{ markup::comparison(nodes, original, run) }</p>
                    } else if is_changed {
                        <p class="hint" lang={language()}>{ text!("program.changed") }</p>
                    } else if done == all && !self.is_waiting {
                        <p class="program-after">{ markup::outcome(&self.figure.cases[self.case], run) }</p>
                    }
                </div>
                { self.under_way(run, done, send) }
            </div>
        }
    }

    fn under_way(&self, run: &Run, done: usize, send: &Callback<Act>) -> Html {
        let (nodes, all) = (&self.figure.nodes, run.under_way(done));
        let row = |place: &usize| {
            let message = &run.messages[*place];
            let (from, to) = (usize::from(message.from), usize::from(message.to));
            let by_ms = LATE_BY * self.figure.cases[self.case].setup.delays_ms[from][to];
            let act = |fate: MessageFault, label: String| {
                let fault = message.fault(fate, by_ms);
                let is_on = self.injected.iter().rfind(|other| {
                    [MessageFault::Lost, MessageFault::Held]
                        .iter()
                        .any(|fate| **other == message.fault(*fate, by_ms))
                }) == Some(&fault);
                html! { <button aria-pressed={is_on.to_string()} disabled={is_on} onclick={send.reform(move |_| Act::Inject(fault.clone()))}>{ label }</button> }
            };
            html! {
                <li>
                    <span>{ format!("{} → {} ", nodes[from], nodes[to]) }<code>{ markup::label(message) }</code></span>
                    { act(MessageFault::Lost, text!("program.lose").to_string()) }{ act(MessageFault::Held, text!("program.delay", by_ms)) }
                </li>
            }
        };
        html! {
            <div class="program-under-way" lang={language()}>
                if !all.is_empty() { <p class="hint">{ text!("labs.under-way") }</p><ul>{ for all.iter().take(UNDER_WAY_MAX).map(row) }</ul> }
                if all.len() > UNDER_WAY_MAX { <p class="hint">{ text!("labs.more", count = all.len() - UNDER_WAY_MAX) }</p> }
                if !self.injected.is_empty() { <button onclick={send.reform(|_| Act::TakeBack)}>{ icon("undo") }{ text!("labs.take-back") }</button> }
            </div>
        }
    }

    /// Renders the element of `static/lab-editor.js`, which is fetched only when the reader opens the source.
    fn editor(&self, send: &Callback<Act>) -> Html {
        let edit = send.reform(|event: Event| Act::Edit(editor::source_of(&event)));
        let run = self.runs.iter().flatten().flatten().nth(self.case).filter(|_| self.ran == self.source);
        let problem = run.and_then(|run| Some(format!("{} {}", run.line?, run.problem.as_ref()?)));
        let (source, label, is_own) =
            (AttrValue::from(self.source.clone()), text!("labs.editor"), self.source != self.figure.source);
        html! {
            <details class="program-source" lang={language()} ontoggle={send.reform(|_| Act::ShowEditor)}>
                <summary>{ text!("program.edit", is_own) }</summary>
                if self.has_editor {
                    <p class="hint">{ text!("program.about") }{ " " }<a href="manual/labs.html" target="_blank" rel="noopener">{ text!("labs.reference") }</a></p>
                    <p class="program-given"><code>{ markup::given(&self.figure.cases[self.case]) }</code></p>
                    <lab-editor source={source.clone()} revision={self.revision.to_string()} {label} {problem} onchange={edit.clone()} onsubmit={send.reform(|_| Act::Run)}>
                        <textarea aria-label={label} spellcheck="false" value={source} oninput={edit.reform(Event::from)} />
                    </lab-editor>
                    <div class="program-steps">
                        <button class="primary" onclick={send.reform(|_| Act::Run)}>{ icon("play") }{ text!("program.run") }</button>
                        <button disabled={!is_own && self.ran == self.source} onclick={send.reform(|_| Act::Reset)}>{ icon("restart") }{ text!("program.reset") }</button>
                        if !self.is_kept { <p class="program-problem" role="alert">{ text!("program.not-kept") }</p> }
                        if let Some(run) = run.filter(|_| is_own && !self.is_waiting) {
                            <p class={if run.problem.is_some() { "program-problem" } else { "hint" }}>
                                { run.problem.clone().unwrap_or_else(|| text!("program.ran", steps = run.steps.len())) }
                            </p>
                        }
                    </div>
                    <script type="module" src={site::address("lab-editor.js")}></script>
                }
            </details>
        }
    }
}

fn raw(html: String) -> Html {
    Html::from_html_unchecked(html.into())
}
