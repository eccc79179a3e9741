//! A single undo history for design edits and run commands.
//!
//! A run is a pure function of scenario, seed and commands, so each state in the history is the share link of
//! its run. The driver owns the history because it receives edits, commands and *Undo* in the order in which
//! they were made. The page only stores it.

use super::{Driver, FastForward, leads_to};
use crate::protocol::{FromWorker, Resumption, Steps};
use crate::redraw::runs_alike;
use faultline_board::History;
use faultline_scenario::Scenario;
use faultline_session::Session;
use faultline_session::link::ShareLink;

/// A move in the history: it takes the present state, and returns the new one.
type Step = fn(&mut History, String) -> Option<String>;

/// Returns a share link to the start of a run. `None` if the run is too large for a link.
fn link_of(session: &Session, scenario: Scenario) -> Option<String> {
    let commands = session.commands().to_vec();
    ShareLink { scenario, seed: session.seed(), commands, trace_hash: None, at: None }.encode().ok()
}

/// Adds the undo history to `answers`, before the scenario. The page stores each when it arrives, and can be
/// closed in between. In this order, the stored history always contains the stored board: see [`find_nearby`].
fn send_steps(steps: &Steps, answers: &mut Vec<FromWorker>) {
    let scenario = answers.iter().position(|answer| matches!(answer, FromWorker::Scenario { .. }));
    answers.insert(scenario.unwrap_or(answers.len()), FromWorker::Steps(steps.clone()));
}

/// Returns the run of `scenario` and its history, if that run is at most one step from the history's present.
fn find_nearby(steps: &Steps, scenario: &Scenario) -> Option<(ShareLink, History)> {
    let moves: [Step; 3] = [|_, now| Some(now), History::undo, History::redo];
    moves.into_iter().find_map(|step| {
        let mut history = steps.history.clone();
        let run = ShareLink::decode(&step(&mut history, steps.now.clone())?).ok()?;
        (run.scenario == *scenario).then_some((run, history))
    })
}

impl Driver {
    fn link(&self) -> Option<String> {
        let session = self.session.as_ref()?;
        link_of(session, session.scenario().clone())
    }

    /// Adds an undo step if the run has changed since the last step.
    pub(super) fn record_step(&mut self, answers: &mut Vec<FromWorker>) {
        let Some(now) = self.steps.as_ref().and_then(|_| self.link()) else { return };
        let Some(steps) = self.steps.as_mut().filter(|steps| steps.now != now) else { return };
        steps.history.keep(std::mem::replace(&mut steps.now, now));
        send_steps(steps, answers);
    }

    /// Performs one undo or redo step.
    pub(super) fn travel(&mut self, step: Step) -> Result<Vec<FromWorker>, String> {
        let Some(mut steps) = self.steps.clone() else { return Ok(Vec::new()) };
        let Some(link) = step(&mut steps.history, steps.now) else { return Ok(Vec::new()) };
        let answers = self.restore(ShareLink::decode(&link).map_err(|error| error.to_string())?)?;
        Ok(self.go_on_with(steps.history, answers))
    }

    pub(super) fn resume(
        &mut self,
        earlier: Option<Steps>,
        how: Resumption,
    ) -> Result<Vec<FromWorker>, String> {
        let Some((session, now)) = self.session.as_ref().zip(self.link()) else { return Ok(Vec::new()) };
        // A history stored by another version may not decode.
        let earlier = earlier.and_then(|steps| Some((ShareLink::decode(&steps.now).ok()?, steps)));
        let (mut history, mut answers) = (History::default(), Vec::new());
        match (earlier, how) {
            (Some((run, steps)), _) if run.encode().is_ok_and(|link| link == now) => history = steps.history,
            (Some((_, steps)), Resumption::Board) => {
                if let Some((run, found)) = find_nearby(&steps, session.scenario()) {
                    (history, answers) = (found, self.restore(run)?);
                }
            }

            (Some((_, steps)), Resumption::Next) => {
                history = steps.history;
                history.keep(steps.now);
            }
            // The recipient of a draft can undo to the design that runs. On the author's own board, that
            // single step would drop many edits.
            (_, Resumption::IfSame) if session.scenario().draft.is_some() => {
                let has_nodes = session.clusters().iter().any(|run| run.world().node_count() > 0);
                link_of(session, session.scenario().without_draft())
                    .filter(|_| has_nodes)
                    .into_iter()
                    .for_each(|link| history.keep(link));
            }
            _ => {}
        }
        Ok(self.go_on_with(history, answers))
    }

    fn go_on_with(&mut self, history: History, mut answers: Vec<FromWorker>) -> Vec<FromWorker> {
        self.steps = self.link().map(|now| Steps { now, history });
        if let Some(steps) = &self.steps {
            send_steps(steps, &mut answers);
        }

        answers
    }

    /// Replaces the run with a state from the undo history, and seeks to the same simulated time.
    fn restore(&mut self, run: ShareLink) -> Result<Vec<FromWorker>, String> {
        let Some(old) = &self.session else { return Ok(Vec::new()) };
        let (play, moment) = (self.playing, leads_to(self.fast_forward, old));
        let mut answers = if run.seed == old.seed()
            && run.commands == old.commands()
            && runs_alike(&run.scenario, old.scenario())
        {
            self.redrawn(run.scenario)
        } else {
            let session =
                self.open_session(run.scenario, Some(run.seed), run.commands, self.recording.clone());
            let session = session.map_err(|error| error.to_string())?;
            let moment = moment.min(session.end());
            let answers = self.open(session, play);
            self.fast_forward = Some(FastForward::Seek(moment));
            answers
        };
        for answer in &mut answers {
            if let FromWorker::Scenario { kept, .. } = answer {
                kept.is_restored = true;
            }
        }
        Ok(answers)
    }
}
