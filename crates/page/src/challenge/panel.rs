//! Shows a challenge's goals and the worker's verdict on the current design.

use super::{ChallengePanel, opening, read, won};
use crate::app::Message;
use crate::icon::icon;
use crate::judging::{RESULTS, Working, mark};
use faultline_challenge::attempt::AttemptResult;
use faultline_challenge::file::Challenge;
use faultline_judge::goal::{Goal, Judged, word};
use faultline_judge::rules::design_in;
use faultline_judge::work::{Results, Work};
use faultline_page_state::boards::Boards;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

pub enum Act {
    Loaded(Result<Challenge, String>),
    Hint,
    /// Restores the challenge's starting design, as an undoable edit.
    StartOver,
    Judge,
    Cancel,
    Worked(Result<(), String>),
}

#[derive(Default)]
pub struct Panel {
    /// `None` while loading.
    challenge: Option<Challenge>,
    /// Number of hints revealed.
    hints: usize,
    /// The runs of the current attempt, and the work that its verdict still needs.
    scenarios: Vec<Scenario>,
    pending: Vec<Work>,
    verdict: Option<AttemptResult>,
    /// The scenario that the verdict is about.
    judged: Rc<String>,
    failure: Option<String>,
}

impl Component for Panel {
    type Message = Act;
    type Properties = ChallengePanel;

    fn create(context: &Context<Self>) -> Panel {
        let loaded = context.link().callback(Act::Loaded);
        let name = context.props().name.clone();
        yew::platform::spawn_local(async move { loaded.emit(read(&name).await) });
        Panel::default()
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        let judged = match (act, &self.challenge) {
            (Act::Loaded(Ok(challenge)), _) => return self.challenge.replace(challenge).is_none(),
            (Act::Loaded(Err(why)) | Act::Worked(Err(why)), _) => Err(why),
            (_, None) => return false,
            (Act::Hint, _) => {
                self.hints += 1;
                Ok(())
            }
            (Act::StartOver, Some(challenge)) => opening(challenge).map(|scenario| {
                let boards = Boards {
                    proposed: Some(scenario.into()),
                    are_beside: true,
                    ..Boards::one(Some(0), None)
                };
                context.props().send.emit(Message::ShowBoards(boards));
            }),
            (Act::Judge, Some(challenge)) => {
                self.judged = Rc::clone(&context.props().running.text);
                (self.verdict, self.failure) = (None, None);
                RESULTS.with_borrow_mut(|results| results.clear());
                let scenarios = design_in(&self.judged).and_then(|design| challenge.scenarios(&design));
                let begun = scenarios.map(|scenarios| self.scenarios = scenarios).and_then(|()| self.judge());
                begun.map_err(|error| crate::board::in_board_words(&error.to_string(), &self.judged))
            }
            (Act::Cancel, _) => {
                self.pending.clear();
                Ok(())
            }
            (Act::Worked(Ok(())), _) => self.judge().map_err(|error| error.to_string()),
        };
        if let Err(why) = judged {
            (self.pending, self.failure) = (Vec::new(), Some(why));
        }
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let Some(challenge) = &self.challenge else {
            return match &self.failure {
                Some(why) => html! { <p class="refusal" role="alert">{ why.clone() }</p> },
                None => html! { <p role="status">{ text!("page.loading") }</p> },
            };
        };
        let (hint, judge, cancel) = (
            context.link().callback(|_: MouseEvent| Act::Hint),
            context.link().callback(|_: MouseEvent| Act::Judge),
            context.link().callback(|_: MouseEvent| Act::Cancel),
        );
        let start_over = context.link().callback(|_: MouseEvent| Act::StartOver);
        let running = &context.props().running;
        let has_changed = self.verdict.is_some() && self.judged != running.kept;
        html! {
            <section class="challenge" aria-label={text!("challenge.one")}>
                <div class="section-head"><h2 lang="en">{ challenge.title.clone() }</h2><a href="#/challenges">{ text!("challenge.all") }</a></div>
                { crate::language::english_note() }
                <details open={true}>
                    <summary>{ text!("challenge.brief") }</summary>
                    { for challenge.brief.iter().map(|paragraph| html! { <p lang="en">{ paragraph.clone() }</p> }) }
                </details>
                <ul class="goals">{ for challenge.goals.iter().map(|goal| self.goal(goal)) }</ul>
                { for challenge.hints.iter().take(self.hints).map(|hint| html! { <p class="hint" lang="en">{ hint.clone() }</p> }) }
                <div class="chips">
                    if !self.pending.is_empty() {
                        <Working pending={self.pending.clone()} on_done={context.link().callback(Act::Worked)} />
                        <p role="status">{ match RESULTS.with_borrow(Results::runs) {
                            done if done < challenge.runs.len() => text!("challenge.runs", run = done + 1, runs = challenge.runs.len()),
                            _ => text!("challenge.searching").to_string(),
                        } }</p>
                        <button onclick={cancel}>{ text!("challenge.cancel") }</button>
                    } else {
                        <button class="primary" onclick={judge} disabled={running.text.is_empty() || running.has_draft()}>{ icon("task") }{ text!("challenge.judge") }</button>
                    }
                    if self.hints < challenge.hints.len() {
                        <button onclick={hint}>{ if self.hints == 0 { text!("challenge.hint") } else { text!("challenge.next-hint") } }</button>
                    }
                    <button onclick={start_over}>{ text!("challenge.start-over") }</button>
                </div>
                <div role="status">
                    if running.has_draft() { <p class="hint">{ text!("room.board-refused") }</p> }
                    if let Some(verdict) = &self.verdict { { outcome_view(verdict) } }
                    if has_changed { <p class="hint">{ text!("challenge.changed-since") }</p> }
                </div>
                if let Some(why) = &self.failure { <p class="refusal" role="alert">{ why.clone() }</p> }
            </section>
        }
    }
}

impl Panel {
    /// Gives the verdict if all runs and searches have ended, and otherwise lists the missing ones.
    fn judge(&mut self) -> Result<(), ScenarioError> {
        let Some(challenge) = &self.challenge else { return Ok(()) };
        (self.verdict, self.pending) =
            match RESULTS.with_borrow(|results| challenge.verdict(&self.scenarios, results))? {
                Ok(verdict) => (Some(verdict), Vec::new()),
                Err(pending) => (None, pending),
            };
        self.verdict
            .iter()
            .filter(|verdict| verdict.is_won)
            .for_each(|verdict| won::keep(&verdict.challenge));
        Ok(())
    }

    /// Renders a goal, with its result if the design has been judged.
    fn goal(&self, goal: &Goal) -> Html {
        let judged = self
            .verdict
            .as_ref()
            .and_then(|verdict| verdict.goals.iter().find(|judged| judged.name == goal.name));
        let state = judged.map(|judged| mark(judged.verdict).0);
        html! {
            <li class={classes!(state)}>
                <span lang="en">{ goal.label.clone() }</span><b>{ goal.asked() }</b>
                if let Some(judged) = judged { { measured(judged) } }
            </li>
        }
    }
}

/// Renders whether a goal was met, with each run's measurement.
fn measured(judged: &Judged) -> Html {
    html! {
        <>
            <p>{ mark(judged.verdict).1 }{ text!("challenge.measured", word = word(judged.verdict), runs = judged.found(" · ")) }</p>
            if let Some(address) = &judged.address { <p><a href={address.clone()} target="_blank">{ text!("break.watch") }</a></p> }
        </>
    }
}

/// Renders the verdict on a challenge attempt: the key idea if it was won, or else the missed goals.
fn outcome_view(verdict: &AttemptResult) -> Html {
    if let Some(idea) = &verdict.idea {
        return html! { <><p><b>{ text!("challenge.is-won") }</b></p><p>{ idea.clone() }</p></> };
    }
    let missed = verdict.goals.iter().filter_map(|goal| goal.missed.clone());
    html! {
        <>
            <p><b>{ text!("challenge.is-lost") }</b></p>
            { for missed.map(|missed| html! { <p>{ missed }</p> }) }
        </>
    }
}
