//! The component of a level that is played. It connects a [`Play`] to the worker and to the browser's storage.

use super::{LevelPanel, OPENED, Opened, progress};
use crate::app::Message;
use crate::judging::RESULTS;
use faultline_campaign::attempt::{Refusal, Scope};
use faultline_campaign::comparison::Alternative;
use faultline_campaign::play::Play;
use faultline_driver::protocol::ToWorker;
use faultline_judge::work::Results;
use faultline_page_state::boards::Boards;
use faultline_scenario::document::parse_tree;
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
    pub(super) play: Play,
}

impl Component for Panel {
    type Message = Act;
    type Properties = LevelPanel;

    fn create(context: &Context<Self>) -> Panel {
        let opened = OPENED.with_borrow(Clone::clone).expect("a level is read before its run is opened");
        let mut panel = Panel { play: Play::new(opened.stage.clone(), opened.start()), opened, hints: 0 };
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
                if !self.play.is_own_run || self.play.has_further_designs {
                    self.show(self.opened.scenario(&self.play.design), props);
                }
                self.advance(|play, results| play.begin(Scope::Stars, results));
            }
            Act::Worked(Ok(())) => self.advance(|play, results| play.judge(results)),
            Act::Worked(Err(why)) => self.play.fail(Refusal::Said(why)),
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
    fn follow(&mut self, props: &LevelPanel) {
        if let Ok(shown) = faultline_scenario::parse(&props.running.text) {
            self.advance(|play, results| play.follow(&shown, results));
        }
    }

    /// Lets the level go on with the finished runs, and stores a win.
    fn advance(&mut self, step: impl FnOnce(&mut Play, &mut Results)) {
        RESULTS.with_borrow_mut(|results| step(&mut self.play, results));
        if self.play.standing.is_won()
            && let Ok(scenario) = self.opened.scenario(&self.play.design)
        {
            progress::keep_win(&self.opened.stage.level().name, self.play.standing.stars, &scenario);
        }
    }

    /// Returns the level's run with the player's design and the other answer, as JSON.
    fn beside_alternative(&self) -> Result<String, String> {
        let Some(Alternative { solution, design }) = &self.play.alternative else {
            return self.opened.scenario(&self.play.design);
        };
        let tree = |design| self.opened.scenario(design).map(|text| parse_tree(&text).unwrap_or_default());
        let (mut both, mut other) = (tree(&self.play.design)?, tree(design)?["clusters"][0].take());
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
