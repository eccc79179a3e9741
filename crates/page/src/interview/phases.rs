//! Renders each phase of an interview.

use super::judging::GradingState;
use super::room::{Act, Room};
use super::talk::says;
use super::verdict::points;
use crate::number_field::NumberField;
use faultline_interview::attempt::{Attempt, REASON_CHARS_MAX, SECONDS};
use faultline_interview::brief::Brief;
use faultline_interview::follow_up::{FollowUp, Probe};
use faultline_interview::phase::Phase;
use faultline_interview::question::{Decision, Estimate, named_in};
use faultline_interview::verdict::{estimated, gives_away};
use faultline_quantity::typed::Field;
use faultline_texts::text;
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

impl Room {
    pub fn page(&self, is_beside_board: bool) -> Html {
        let attempt = self.sitting.as_ref().filter(|_| !self.begins_anew);
        if is_beside_board {
            let class = classes!(
                "room",
                "beside",
                self.sitting.as_ref().is_some_and(|attempt| attempt.is_mock).then_some("mock")
            );
            return html! { <section {class} aria-label={text!("interview.title")}>{ attempt.map_or_else(|| self.door(), |attempt| self.at_board(attempt)) }</section> };
        }
        let Some(attempt) = attempt else {
            return html! { <main class="room"><article>{ self.door() }</article></main> };
        };
        let phase = |phase: Phase| html! { <li aria-current={(phase == attempt.phase).then_some("step")}>{ phase.title() }</li> };
        let is_over = attempt.phase == Phase::Verdict;
        html! {
            <main class={classes!("room", (!is_over).then_some("with-notes"))}>
                if !is_over { <div class="room-head"><ol aria-label={text!("interview.steps")}>{ for attempt.phases().into_iter().map(phase) }</ol>{ self.clock(attempt) }</div> }
                <article lang="en">
                    <h1 tabindex="-1" ref={self.heading.clone()}>{ self.question.title.clone() }{ ": " }<span lang={faultline_texts::language()}>{ attempt.phase.title() }</span></h1>
                    { crate::language::english_note() }
                    { match attempt.phase {
                        Phase::Ask => html! { <>{ says(self.question.opening.clone()) }if self.question.cells > 1.0 { { says(Brief::new(&self.question, None).share()) } }{ self.talk(attempt, usize::MAX) }{ self.help(attempt) }</> },
                        Phase::Estimate => self.sheet(attempt),
                        Phase::Model => self.model(attempt),
                        Phase::Explain => html! { <>{ self.tables(attempt) }{ self.reasons(attempt) }</> },
                        _ => self.judgement(attempt),
                    } }
                    if !is_over { { self.nav_links(attempt) } }
                </article>
                if !is_over {
                    <section class="notebook" aria-label={text!("room.notes")} lang="en">
                        { self.design() }
                        <h2 lang={faultline_texts::language()}>{ text!("room.notes") }</h2>{ self.notes(attempt) }
                        { self.button(text!("room.anew"), "more", Act::Anew(true)) }
                    </section>
                }
            </main>
        }
    }

    pub fn button(&self, words: impl Into<AttrValue>, class: &'static str, act: Act) -> Html {
        html! { <button {class} lang={faultline_texts::language()} onclick={self.act.reform(move |_| act.clone())}>{ words.into() }</button> }
    }

    /// Renders the start screen, with the choice between practice and a mock interview.
    fn door(&self) -> Html {
        html! {
            <>
                <a href="#/interview">{ text!("interview.all") }</a>
                <h1 tabindex="-1" ref={self.heading.clone()} lang="en">{ self.question.title.clone() }</h1>
                { crate::language::english_note() }
                <p>{ text!("room.how") }</p>
                { self.to_walkthrough() }
                <div class="modes">
                    <div class="box"><p>{ text!("room.practice-about") }</p>{ self.button(text!("room.begin-practice"), "primary", Act::Begin { is_mock: false }) }</div>
                    <div class="box"><p>{ text!("room.mock-about") }</p>{ self.button(text!("room.begin-mock"), "primary", Act::Begin { is_mock: true }) }</div>
                </div>
                if self.sitting.is_some() { <p>{ text!("room.replaces") }</p><div>{ self.button(text!("room.return"), "", Act::Anew(false)) }</div> }
                else { <p class="hint">{ text!("room.kept") }</p> }
            </>
        }
    }

    fn clock(&self, attempt: &Attempt) -> Html {
        let shown = |seconds: u32| format!("{}:{:02}", seconds / 60, seconds % 60);
        let mode = if attempt.is_mock { text!("room.mock") } else { text!("room.practice") };
        html! {
            <>
                <p class="room-clock">{ mode }{ " " }<b role="timer">{ shown(attempt.spent()) }</b>{ " / " }{ shown(SECONDS) }</p>
                if attempt.is_mock && attempt.runs_over(&self.question) {
                    <div class="hurry" role="alert">{ says(text!("room.hurry", minutes = SECONDS.saturating_sub(attempt.spent()).div_ceil(60))) }</div>
                }
                if !self.is_kept { <p class="refusal hurry" role="alert">{ text!("room.not-kept") }</p> }
            </>
        }
    }

    fn nav_links(&self, attempt: &Attempt) -> Html {
        let hands_in = !attempt.is_mock && !attempt.is_handed_in;
        if attempt.withholds_options(&self.question) {
            return html! { <div class="form-foot">{ self.button(text!("room.to-options"), "primary", Act::ShowOptions) }</div> };
        }
        let words = match attempt.phase {
            _ if attempt.is_at_board() => text!("room.hand-in-design"),
            Phase::Ask => text!("room.to-estimate"),
            Phase::Estimate | Phase::Model | Phase::Explain if hands_in => text!("room.hand-in"),
            Phase::Estimate if attempt.has_model => text!("room.to-model"),
            Phase::Estimate | Phase::Model => text!("room.to-draw"),
            Phase::Explain => text!("room.to-defend"),
            _ if self.judging.is_defended => text!("room.to-react"),
            _ => return Html::default(),
        };
        html! {
            <>
                if let Some(why) = &self.refusal { <p class="refusal" role="alert">{ why.clone() }</p> }
                <div class="form-foot">
                    { self.button(words, "primary", Act::GoOn) }
                    if attempt.phase.is_at_board() && !attempt.is_mock { { self.button(text!("room.check"), "", Act::Check) } }
                </div>
            </>
        }
    }

    fn sheet(&self, attempt: &Attempt) -> Html {
        let brief = Brief::new(&self.question, None);
        let line = |estimate: &Estimate| {
            if attempt.is_handed_in && !gives_away(&self.question, attempt, estimate) {
                return points(&[estimated(&brief, attempt, estimate)]);
            }
            let (id, name, unit) =
                (format!("estimate-{}", estimate.name), estimate.name.clone(), estimate.unit.of_field());
            let is_needed = |name: &str| {
                named_in(&estimate.formula).chain(named_in(&estimate.working)).any(|named| named == name)
            };
            let lacking = brief
                .requirements
                .iter()
                .filter(|one| is_needed(&one.name) && !attempt.knows(&self.question, &one.name));
            let lacking: Vec<&str> = lacking.map(|one| one.label.as_str()).collect();
            let value = self
                .typed
                .get(&name)
                .cloned()
                .unwrap_or_else(|| attempt.estimates.get(&name).copied().into());
            html! {
                <div class="estimate">
                    <label for={id.clone()}>{ estimate.label.clone() }</label>
                    <NumberField {id} {value} {unit} field={Field::of(estimate.unit, &estimate.label)} is_answer=true is_live=true
                        disabled={attempt.is_handed_in} on_typed={self.act.reform(move |typed| Act::Estimate(name.clone(), typed))} />
                    if attempt.is_handed_in { <p class="hint">{ text!("room.lacks-number", labels = lacking.join("”, “")) }</p> }
                </div>
            }
        };
        html! {
            <>
                { says(text!("room.estimate")) }
                <div class="box">{ for self.question.estimates.iter().map(line) }</div>
                <details><summary>{ text!("room.ask-more") }</summary>{ self.talk(attempt, 1) }</details>
            </>
        }
    }

    fn at_board(&self, attempt: &Attempt) -> Html {
        let question = &*self.question;
        let (brief, case) =
            (attempt.brief(question), attempt.changing(question).and_then(|dive| dive.case.as_ref()));
        let task = case.map(|case| text!("dive.at-board", case = brief.say(&case.says)));
        let task =
            task.or((attempt.phase == Phase::Defend).then(|| text!("room.repair-at-board").to_string()));
        let twist = task.or(attempt.twist(question).map(|twist| brief.say(&twist.says)));
        let hints = question.hints_for(&attempt.last_drawing(), attempt.is_mock);
        let assumes = case.is_none()
            && question
                .requirements
                .iter()
                .any(|one| one.assumed.is_some() && !attempt.knows(question, &one.name));
        html! {
            <>
                <div class="room-head"><h2 class={twist.is_some().then_some("has-task")} tabindex="-1" ref={self.heading.clone()}>{ attempt.phase.title() }</h2>{ self.clock(attempt) }</div>
                <div class="briefing">
                    { says(twist.unwrap_or_else(|| text!("room.draw").to_string())) }
                    if brief.cells > 1.0 { <p class="hint">{ brief.share() }</p> }
                    if assumes { <p class="hint">{ text!("room.assumes") }</p> }
                    <details class="stands-for" open={attempt.phase == Phase::Draw}>
                        <summary>{ text!("room.model") }</summary>
                        <p>{ question.model.clone() }</p>
                        { for hints.into_iter().map(|hint| html! { <p>{ hint.to_string() }</p> }) }
                        if let Some(prices) = &self.prices { <p>{ prices.clone() }</p> }
                        <p>{ text!("room.rules") }</p>
                    </details>
                    if !question.choices.is_empty() { <details><summary>{ text!("room.choices") }</summary>{ self.choices(attempt) }</details> }
                    <details><summary>{ text!("room.notes") }</summary>{ self.notes(attempt) }{ self.button(text!("room.anew"), "more", Act::Anew(true)) }</details>
                    if attempt.may_ask() { <details><summary>{ text!("room.ask-more") }</summary>{ self.talk(attempt, 1) }</details> }
                </div>
                { self.nav_links(attempt) }
                { self.judgement(attempt) }
            </>
        }
    }

    /// Renders the list of parts in the submitted design.
    fn design(&self) -> Html {
        let part = |(title, nodes): &(String, usize)| html! { <li><span>{ title.clone() }</span><small>{ text!("room.nodes", nodes) }</small></li> };
        html! { if !self.judging.parts.is_empty() { <h2>{ text!("room.design") }</h2><ul class="told-notes">{ for self.judging.parts.iter().map(part) }</ul> } }
    }

    /// Renders a link to the question's walkthrough, if there is one.
    pub fn to_walkthrough(&self) -> Html {
        html! { if self.has_walkthrough { <p><a href={format!("#/walkthrough/{}", self.question.name)}>{ text!("room.walkthrough") }</a></p> } }
    }

    pub fn reasons(&self, attempt: &Attempt) -> Html {
        let field = |decision: &&Decision| {
            if attempt.is_handed_in {
                return self.compared(attempt, decision, None);
            }
            let name = decision.name.clone();
            let value = attempt.reasons.get(&name).cloned().unwrap_or_default();
            let oninput = self.act.reform(move |event: InputEvent| {
                Act::Explain(name.clone(), event.target_unchecked_into::<HtmlTextAreaElement>().value())
            });
            html! { <label class="reason"><b>{ decision.ask.clone() }</b><textarea rows="3" maxlength={REASON_CHARS_MAX.to_string()} {value} {oninput} readonly={!attempt.may_explain()} /></label> }
        };
        let opening =
            if attempt.phase == Phase::Model { text!("room.model-opening") } else { text!("room.explain") };
        html! { <>if !attempt.is_handed_in { { says(opening) } }{ for attempt.decisions_now(&self.question).iter().map(field) }</> }
    }

    /// Renders the grading results, or the progress while grading.
    fn judgement(&self, attempt: &Attempt) -> Html {
        match &self.judging.judged {
            GradingState::Nothing => Html::default(),
            GradingState::Waiting { done, all, findings } => html! {
                <>
                    <p class="progress" role="status">
                        // One extra step, for the work that follows from the exams.
                        <progress max={(all + 1).to_string()} value={done.to_string()} aria-label={text!("room.thinks")} />
                        { text!("room.judged-so-far", done, all) }
                    </p>
                    <p class="hint">{ text!("room.thinks") }</p>
                    { points(findings) }
                </>
            },
            GradingState::Failed(why) => {
                html! { <><p class="refusal" role="alert">{ why.clone() }</p><div>{ self.button(text!("page.try-again"), "", Act::TryAgain) }</div></> }
            }
            GradingState::Checked(exam) => match &exam.0 {
                Err(why) => html! { <p class="refusal" role="alert">{ why.clone() }</p> },
                Ok(all) if all.is_empty() => {
                    html! { <p role="status">{ text!("room.nothing-to-check") }</p> }
                }
                Ok(all) => html! {
                    <div role="status">
                        { points(&all.iter().map(|one| one.point.clone()).collect::<Vec<_>>()) }
                        <p class="hint">{ text!("room.checked", is_first = attempt.phase == Phase::Draw) }</p>
                    </div>
                },
            },
            GradingState::FollowUps(all)
                if all.is_empty()
                    && self.judging.is_defended
                    && self.judging.dives.is_empty()
                    && self.judging.to_repair.is_none()
                    && self.judging.numbers.is_none() =>
            {
                says(text!("room.no-follow-up"))
            }
            GradingState::FollowUps(all) => {
                let open = all.iter().position(|one| !attempt.predictions.contains_key(&one.key));
                let asked = all.iter().take(open.map_or(all.len(), |open| open + 1));
                html! {
                    <>
                        <>{ for asked.map(|one| self.follow_up(attempt, one)) }</>
                        { self.numbers(attempt) }
                        { self.repair(attempt) }
                        { self.deep_dives(attempt) }
                        { self.alternatives(attempt) }
                    </>
                }
            }
            GradingState::LastNumbers => self.numbers(attempt),
            GradingState::Verdict(verdict, comparison) => self.verdict(attempt, verdict, comparison),
        }
    }

    fn follow_up(&self, attempt: &Attempt, follow_up: &FollowUp) -> Html {
        let probe = |(place, probe): (usize, &Probe)| {
            let option = |(number, (words, _)): (u8, &(&'static str, f64))| {
                let (checked, onchange) = (
                    self.chosen.get(&place) == Some(&number),
                    self.act.reform(move |_| Act::Choose(place, number)),
                );
                html! { <label class="chip-choice"><input type="radio" name={format!("probe-{place}")} {checked} {onchange} /><span>{ *words }</span></label> }
            };
            html! { <fieldset><legend>{ probe.ask.clone() }</legend><div class="chips">{ for (0..).zip(&probe.options).map(option) }</div></fieldset> }
        };
        let key = follow_up.key.clone();
        let answer = match attempt.predictions.get(&key) {
            Some(_) if attempt.is_mock => html! { <p class="hint">{ text!("room.noted") }</p> },
            Some(predicted) => {
                html! { <div class="box" role="status">{ points(&follow_up.judged(Some(predicted))) }</div> }
            }
            None => html! {
                <div class="box">
                    { for follow_up.probes.iter().enumerate().map(probe) }
                    <div><button class="primary" disabled={self.chosen.len() < follow_up.probes.len()}
                        onclick={self.act.reform(move |_| Act::Predict(key.clone()))}>{ text!("room.predict") }</button></div>
                </div>
            },
        };
        html! { <div key={follow_up.key.clone()} class="follow-up">{ says(follow_up.says.clone()) }{ answer }</div> }
    }
}
