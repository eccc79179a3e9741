//! The state of a level that is played. Its own goals are judged after each edit, and all goals on request.

use super::{LevelPanel, OPENED, Opened, progress};
use crate::app::Message;
use crate::board::in_board_words;
use crate::judging::RESULTS;
use faultline_campaign::attempt::{Attempt, Refusal, Scope, Standing, without_board};
use faultline_campaign::comparison::{Alternative, alternative};
use faultline_driver::protocol::ToWorker;
use faultline_page_state::boards::Boards;
use faultline_scenario::document::parse_tree;
use serde_json::{Value, json};
use std::rc::Rc;
use yew::prelude::*;

#[derive(Clone)]
pub enum Act {
    Hint,
    Test,
    Worked(Result<(), String>),
    /// Replaces the design by the one from the level before, or by the reference design, as an undoable edit.
    StartOver {
        is_own: bool,
    },
    /// Runs the other answer beside the player's design.
    Compare,
}

pub struct Panel {
    pub(super) opened: Rc<Opened>,
    /// Number of hints revealed. The lesson counts as the last.
    pub(super) hints: usize,
    /// The first design of the run that is shown.
    design: Value,
    /// Whether that run is the level's own, apart from further designs.
    pub(super) is_own_run: bool,
    pub(super) has_further_designs: bool,
    scope: Scope,
    /// The error says why the design is not judged.
    pub(super) attempt: Result<Attempt, String>,
    pub(super) standing: Standing,
    /// Another answer, once the design has won.
    pub(super) alternative: Option<Alternative>,
}

impl Component for Panel {
    type Message = Act;
    type Properties = LevelPanel;

    fn create(context: &Context<Self>) -> Panel {
        let mut panel = Panel {
            opened: OPENED.with_borrow(Clone::clone).expect("a level is read before its run is opened"),
            hints: 0,
            design: Value::Null,
            is_own_run: true,
            has_further_designs: false,
            scope: Scope::Own,
            attempt: Err(String::new()),
            standing: Standing::default(),
            alternative: None,
        };
        panel.follow(context.props());
        panel
    }

    fn changed(&mut self, context: &Context<Self>, old: &LevelPanel) -> bool {
        if context.props().running.text != old.running.text {
            self.follow(context.props());
        }
        true
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        let props = context.props();
        match act {
            Act::Hint => self.hints += 1,
            Act::Test => {
                if !self.is_own_run || self.has_further_designs {
                    self.show(self.opened.scenario(&self.design), props);
                }
                self.begin(Scope::Stars, props);
            }
            Act::Worked(Ok(())) => self.judge(),
            Act::Worked(Err(why)) => self.fail(why),
            Act::StartOver { is_own } => {
                let design = if is_own { self.opened.start() } else { self.opened.stage.reference(0) };
                self.show(self.opened.scenario(&design), props);
            }
            Act::Compare => self.show(self.beside_alternative(), props),
        }
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        self.draw(context.props(), &context.link().callback(|act| act))
    }
}

impl Panel {
    /// Takes the design of the run that is shown, and judges it if it has changed.
    fn follow(&mut self, props: &LevelPanel) {
        let Ok(shown) = faultline_scenario::parse(&props.running.text) else { return };
        // The run before this level's is described until that has opened.
        if shown.name != self.opened.stage.level().name {
            return;
        }
        let design = json!(shown.clusters[0])["design"].take();
        self.is_own_run = self.opened.stage.is_own_run(&shown);
        self.has_further_designs = shown.clusters.len() > 1;
        let is_new = comparable(&self.opened, &design) != comparable(&self.opened, &self.design);
        self.design = design;
        if is_new {
            RESULTS.with_borrow_mut(|results| results.clear());
            // A test that is pressed right after an edit begins before the worker has described that edit.
            self.begin(if self.is_testing() { self.scope } else { Scope::Own }, props);
        }
    }

    /// Returns whether the runs that decide a win are under way.
    pub(super) fn is_testing(&self) -> bool {
        self.scope > Scope::Own && self.standing.verdict.is_none() && !self.standing.pending.is_empty()
    }

    fn begin(&mut self, scope: Scope, props: &LevelPanel) {
        (self.scope, self.standing, self.alternative) = (scope, Standing::default(), None);
        self.attempt =
            Attempt::new(&self.opened.stage, &self.design, scope).map_err(|refusal| match refusal {
                Refusal::Unusable(error) => in_board_words(&error.to_string(), &props.running.text),
                Refusal::Forbidden(sentence) => sentence,
            });
        self.judge();
    }

    /// Judges what the finished runs can decide, and stores a win.
    fn judge(&mut self) {
        let Ok(attempt) = &self.attempt else { return };
        match RESULTS.with_borrow(|results| attempt.standing(results)) {
            Ok(standing) => self.standing = standing,
            Err(error) => return self.fail(error.to_string()),
        }
        if self.standing.is_won()
            && let Ok(scenario) = self.opened.scenario(&self.design)
        {
            let stage = &self.opened.stage;
            progress::keep_win(&stage.level().name, self.standing.stars, &scenario);
            self.alternative.get_or_insert_with(|| alternative(stage, &self.opened.start(), &self.design));
        }
    }

    fn fail(&mut self, why: String) {
        (self.attempt, self.standing) = (Err(why), Standing::default());
    }

    /// Returns the level's run with the player's design and the other answer, as JSON.
    fn beside_alternative(&self) -> Result<String, String> {
        let Some(Alternative { solution, design }) = &self.alternative else {
            return self.opened.scenario(&self.design);
        };
        let tree = |design| self.opened.scenario(design).map(|text| parse_tree(&text).unwrap_or_default());
        let (mut both, mut other) = (tree(&self.design)?, tree(design)?["clusters"][0].take());
        let title = &self.opened.stage.level().solutions[*solution].title;
        other["design"]["name"] =
            String::from_iter(title.chars().take(faultline_board::NAME_CHARS_MAX)).into();
        both["clusters"].as_array_mut().into_iter().for_each(|all| all.push(other.clone()));
        Ok(both.to_string())
    }

    /// Replaces the run that is shown, and plays it from its start.
    fn show(&self, scenario: Result<String, String>, props: &LevelPanel) {
        let send = |message| props.send.emit(message);
        match scenario {
            Ok(scenario) => {
                crate::board::persistence::keep(&crate::route::current(), &scenario);
                send(Message::Send(ToWorker::Redesign { scenario }));
                send(Message::ShowBoards(Boards { are_beside: true, ..Boards::one(Some(0), None) }));
                send(Message::Send(ToWorker::Play));
            }
            Err(why) => send(Message::Refuse(why)),
        }
    }
}

/// Returns a design without what cannot change its verdict.
fn comparable(opened: &Opened, design: &Value) -> Option<faultline_scenario::Scenario> {
    opened.stage.scenario(&without_board(design)).ok()
}
