//! Renders a step's page: the editor with its buttons, and the verdict beside it.

use super::editor;
use super::state::{Judgement, Message, Notice, StepPage, Tab};
use super::work::fingerprint;
use crate::clipboard::ToCopy;
use crate::icon::icon;
use crate::plan::ToSubmission;
use crate::site;
use faultline_lab_model::Verdict;
use faultline_learn::lab::Step;
use faultline_learn::plan::{Plan, Work};
use faultline_texts::text;

use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, HtmlInputElement};
use yew::prelude::*;

impl StepPage {
    pub fn draw(&self) -> Html {
        let tab = |tab: Tab, label: &'static str| {
            html! { <button aria-pressed={(self.tab == tab).to_string()} onclick={self.send.reform(move |_| Message::Show(tab))}>{ label }</button> }
        };
        html! {
            <main class="lab">
                <div class="lab-head">
                    <p class="where"><a href="#/lab">{ text!("labs.title") }</a></p>
                    <h1 tabindex="-1">{ self.lab.file.title.clone() }</h1>
                    <nav aria-label={text!("labs.steps")}>{ for self.lab.file.steps.iter().enumerate().map(|(place, step)| self.step_link(place, step)) }</nav>
                </div>
                <section class="lab-side">
                    <div class="lab-tabs">
                        { tab(Tab::Task, text!("labs.task")) }{ tab(Tab::Result, text!("labs.result")) }{ tab(Tab::Reference, text!("labs.reference")) }
                    </div>
                    <div class="lab-panel" hidden={self.tab != Tab::Task} tabindex="0">{ self.task() }</div>
                    <div class="lab-panel" hidden={self.tab != Tab::Result} tabindex="0">{ self.result() }</div>
                    <div class="lab-panel" hidden={self.tab != Tab::Reference} tabindex="0">{ self.reference() }</div>
                </section>
                <section class="lab-code">{ self.tools() }{ self.editor() }{ self.notices() }{ self.actions() }</section>
                <link rel="stylesheet" href={site::address("space-time.css")} />
                <script type="module" src={site::address("lab-editor.js")}></script>
            </main>
        }
    }

    fn address_of(&self, step: &Step) -> String {
        format!("#/lab/{}/{}", self.lab.name, step.id)
    }

    fn step_link(&self, place: usize, step: &Step) -> Html {
        let (class, state) = match self.work.passed.get(&step.id) {
            Some(passed) if *passed == fingerprint(self.work.source(step)) => {
                ("passed", text!("labs.passed"))
            }
            Some(_) => ("passed-before", text!("labs.passed-before")),
            None => ("", ""),
        };
        html! {
            <a {class} href={self.address_of(step)} title={state} aria-current={(place == self.place).then_some("step")}>
                if state.is_empty() { <span>{ place + 1 }</span> } else { { icon("ok") } }
                { step.title.clone() }<span class="hidden">{ state }</span>
            </a>
        }
    }

    fn tools(&self) -> Html {
        if self.shared.is_some() {
            return html! {
                <div class="lab-tools shared">
                    <p>{ text!("labs.shared") }</p>
                    <button onclick={self.send.reform(|_| Message::KeepShared)}>{ text!("labs.keep-shared") }</button>
                    <a class="button" href={self.address_of(self.step())}>{ text!("labs.to-own") }</a>
                </div>
            };
        }
        let undo = |_| _ = element("lab-editor").map(editor::undo);

        let choose =
            |_| _ = element(".lab-tools input").map(|input| input.unchecked_into::<HtmlElement>().click());
        let send = self.send.clone();
        let chosen = move |event: Event| {
            let input: HtmlInputElement = event.target_unchecked_into();
            input
                .files()
                .and_then(|files| files.get(0))
                .into_iter()
                .for_each(|file| send.emit(Message::Open(file)));
            input.set_value("");
        };
        let start = self.step().check.source.clone();
        html! {
            <div class="lab-tools">
                <button class="plain" onclick={undo}>{ icon("undo") }{ text!("board.undo") }</button>
                <button class="plain" disabled={self.source() == start} onclick={self.send.reform(move |_| Message::Replace(start.clone()))}>{ icon("restart") }{ text!("labs.reset") }</button>
                <button class="plain" onclick={choose}>{ icon("file") }{ text!("labs.open") }</button>
                <input type="file" hidden=true onchange={chosen} />
                <button class="plain" onclick={self.send.reform(|_| Message::Save)}>{ icon("save") }{ text!("labs.save") }</button>
                <button class="plain" onclick={self.send.reform(|_| Message::Share)}>{ icon("share") }{ text!("labs.share") }</button>
            </div>
        }
    }

    /// Renders the element of `static/lab-editor.js`. Its text area serves until that has loaded, and where it cannot.
    fn editor(&self) -> Html {
        let edit = self.send.reform(|event: Event| Message::Edit(editor::source_of(&event)));
        let finding = self.replay.as_ref().map(|replay| &replay.finding).filter(|_| !self.is_outdated());
        let problem =
            finding.and_then(|finding| Some(format!("{} {}", finding.line?, finding.problem.as_ref()?)));
        let (source, label) = (AttrValue::from(self.source().to_string()), text!("labs.editor"));
        html! {
            <lab-editor source={source.clone()} revision={self.revision.to_string()} {label} {problem}
                own={self.shared.as_ref().map(|_| self.work.source(self.step()).to_string())} reveal={format!("{} {}", self.revealed.0, self.revealed.1)}
                onchange={edit.clone()} onsubmit={self.send.reform(|_| Message::Check)}>
                <textarea aria-label={label} spellcheck="false" readonly={self.shared.is_some()} value={source} oninput={edit.reform(Event::from)} />
            </lab-editor>
        }
    }

    fn notices(&self) -> Html {
        html! {
            <div class="lab-notices" role="status">
                if !self.is_kept { <p class="refusal">{ text!("labs.not-kept") }</p> }
                { match &self.notice {
                    Some(Notice::Status(message)) => html! { <p>{ message.clone() }</p> },
                    Some(Notice::ToCopy(link)) => html! { <ToCopy label={text!("copy.link")} text={link.clone()} /> },
                    None => Html::default(),
                } }
            </div>
        }
    }

    fn actions(&self) -> Html {
        let is_busy = self.runner.checking().is_some() || (self.is_busy() && self.replay.is_none());
        let (label, sign) =
            if is_busy { (text!("break.stop"), "pause") } else { (text!("labs.check"), "crash") };
        let run = |is_by_hand: bool| self.send.reform(move |_| Message::Run { is_by_hand });
        html! {
            <div class="lab-actions">
                <button class="primary" onclick={self.send.reform(move |_| if is_busy { Message::Stop } else { Message::Check })}>{ icon(sign) }{ label }</button>
                <button onclick={run(false)} title={text!("labs.run-about")}>{ icon("play") }{ text!("labs.run") }</button>
                <button onclick={run(true)} title={text!("labs.by-hand-about")}>{ icon("step") }{ text!("labs.by-hand") }</button>
                if let Some(check) = self.runner.checking() {
                    <progress max={check.lab.schedules.to_string()} value={check.tried().to_string()} aria-label={text!("learn.progress")}></progress>
                }
            </div>
        }
    }

    fn is_outdated(&self) -> bool {
        self.checked.as_ref().is_some_and(|lab| lab.source != self.source())
    }

    fn result(&self) -> Html {
        let waiting = match self.runner.checking() {
            Some(check) if check.is_shrinking() => text!("labs.shrinking").to_string(),
            Some(check) => text!("labs.searching", tried = check.tried(), all = check.lab.schedules),
            None if self.is_busy() => text!("labs.running").to_string(),
            None => text!("labs.no-result").to_string(),
        };
        html! {
            <>
                <div class="lab-verdict" role="status">{ for self.judgement.iter().map(|judgement| self.verdict(judgement)) }</div>
                if self.judgement.is_none() { <p class="lab-waiting">{ waiting }</p> }
                if let (Some(replay), Some(lab)) = (&self.replay, &self.checked) { { replay.view(lab, &self.send) } }
            </>
        }
    }

    fn verdict(&self, Judgement { verdict, sentence, schedules }: &Judgement) -> Html {
        let (class, heading) = match (verdict, schedules) {
            (Some(Verdict::Held), _) => ("held", text!("labs.held").to_string()),
            (Some(Verdict::Broken), Some(0)) => ("broken", text!("labs.broken-again").to_string()),
            (Some(Verdict::Broken), Some(schedules)) => ("broken", text!("labs.broken", schedules)),
            (Some(Verdict::Broken), None) => ("broken", text!("labs.run-broken").to_string()),
            (Some(Verdict::Undecided), _) => ("undecided", text!("labs.undecided").to_string()),
            (None, _) => ("", text!("labs.one-run").to_string()),
        };
        let line = self.replay.as_ref().and_then(|replay| replay.finding.line);
        html! {
            <>
                <h2 {class} tabindex="-1">{ heading }</h2>
                <p>{ if *verdict == Some(Verdict::Undecided) { crate::playground::marked(sentence) } else { html! { sentence.clone() } } }{ " " }{ for line.map(|line| line_link(line, &self.send)) }</p>
                if self.is_outdated() { <p class="hint">{ text!("labs.outdated") }</p> }
                if *verdict == Some(Verdict::Held) && self.shared.is_none() { <p class="lab-row">{ self.ways_on() }</p> }
            </>
        }
    }

    fn ways_on(&self) -> Html {
        let (before, after) = self.lab.file.steps.split_at(self.place);
        match after.iter().chain(before).find(|step| !self.work.passed.contains_key(&step.id)) {
            Some(next) => {
                html! { <a class="button primary" href={self.address_of(next)}>{ text!("labs.next-step", title = next.title) }</a> }
            }
            None => {
                html! { <><a class="button primary" href="#/lab">{ text!("labs.all") }</a>{ self.hand_in_link() }</> }
            }
        }
    }

    /// Renders a link to the homework that has this lab, or else to a plan of only this lab. Both save a submission.
    pub fn hand_in_link(&self) -> Html {
        let mut plan = Plan::new(&format!("lab-{}", self.lab.name), &self.lab.file.title);
        plan.sections[0].items.push(Work::Lab(self.lab.name.clone()).into());
        html! { if let Ok(link) = plan.to_link() { <ToSubmission work={plan.sections[0].items[0].work.clone()} otherwise={format!("#/plan/{link}")} /> } }
    }
}

/// Renders a button that shows a line in the editor.
pub fn line_link(line: u32, send: &Callback<Message>) -> Html {
    html! { <button class="lab-line" onclick={send.reform(move |_| Message::RevealLine(line))}>{ text!("labs.line", line) }</button> }
}

pub fn element(selector: &str) -> Option<Element> {
    web_sys::window()?.document()?.query_selector(selector).ok()?
}
