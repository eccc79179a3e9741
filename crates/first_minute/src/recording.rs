//! Runs the introduction, and keeps what each step shows.

use crate::steps::{FirstMinute, Step, TimedCommand};
use faultline_engine::SimTime;
use faultline_row_view::{Question, RowsView};
use faultline_session::command::Command;
use faultline_session::layout::layout;
use faultline_session::{Session, sharing};
use faultline_texts::{language, stamp, text};
use serde::{Deserialize, Serialize};

/// The simulated time between two views, in ms.
const EVERY_MS: usize = 100;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Recording {
    /// Identifies the files and the language that it was made from.
    stamp: u32,
    /// Never empty.
    pub steps: Vec<RecordedStep>,
    /// A link to the same run, at the end of the last step.
    pub link: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RecordedStep {
    /// The displayed name of the design.
    pub design: String,
    pub meanwhile: String,
    pub say: String,
    pub press: String,
    pub note: String,
    /// Whether the step begins with a fault.
    pub is_fault: bool,
    /// Each view that differs from the one before, with the ms since the step's start. Never empty.
    pub views: Vec<(u32, RowsView)>,
}

/// Returns the name of a site's recording in a language.
pub fn recording_file(language: &str) -> String {
    format!("static/first-minute.{language}.bin")
}

fn stamp_of(introduction: &str, scenario: &str) -> u32 {
    stamp(&format!("{} {introduction} {scenario}", language()))
}

impl Recording {
    /// Runs an introduction on its scenario, given the texts of both. The error is a message for their author.
    pub fn make(introduction: &str, scenario: &str) -> Result<Recording, String> {
        let minute = FirstMinute::parse(introduction)?;
        let open =
            faultline_scenario::parse(scenario).and_then(|own| Session::open(own, None, Vec::new(), None));
        let mut session = open.map_err(|error| format!("scenario `{}`: {error}", minute.scenario))?;
        for (command, number) in minute.commands.iter().zip(1..) {
            give(&mut session, command).map_err(|why| format!("command {number}: {why}"))?;
        }
        let steps = minute.steps.iter().zip(1..).map(|(step, number)| {
            record(&mut session, &minute, step).map_err(|why| format!("step {number}: {why}"))
        });
        let steps = steps.collect::<Result<_, _>>()?;
        Ok(Recording { stamp: stamp_of(introduction, scenario), steps, link: sharing::share(&session)? })
    }

    /// Returns the line above a step's sentence.
    pub fn tag(&self, step: usize) -> String {
        match step {
            0 => text!("first.about").to_string(),
            number => {
                text!("first.step", number, count = self.steps.len() - 1, design = self.steps[step].design)
            }
        }
    }

    /// Returns the class of a step's button, which is red if it causes a fault.
    pub fn button_class(&self, step: usize) -> &'static str {
        if self.steps.get(step + 1).is_some_and(|next| next.is_fault) { "big" } else { "go" }
    }

    pub fn encode(&self) -> Vec<u8> {
        postcard::to_vec(self).expect("every recording can be encoded")
    }

    /// Returns `None` unless the bytes are a recording of these texts in the current language.
    pub fn decode(bytes: &[u8], introduction: &str, scenario: &str) -> Option<Recording> {
        let recording: Recording = postcard::from_bytes(bytes).ok()?;
        (recording.stamp == stamp_of(introduction, scenario)).then_some(recording)
    }
}

fn give(session: &mut Session, timed: &TimedCommand) -> Result<(), String> {
    let command = match (timed.sql.clone(), timed.fault.clone()) {
        (Some(text), None) => Command::Sql { client: 0, text },
        (None, Some(fault)) if !session.state().has_target(&fault) => {
            return Err("no design has a node that this fault names".to_string());
        }
        (None, Some(fault)) => Command::Begin { fault, for_ms: None },
        _ => return Err("write either `sql` or `do`".to_string()),
    };
    session.run_until(SimTime::from_ms(timed.at_ms.into()));
    session.act(command).map_err(|error| error.to_string())
}

fn record(session: &mut Session, minute: &FirstMinute, step: &Step) -> Result<RecordedStep, String> {
    let layout = layout(session);
    let cluster = layout.clusters.iter().position(|own| own.name == step.design);
    let cluster = cluster.ok_or_else(|| format!("the scenario has no design `{}`", step.design))? as u8;
    let question = Question { table: Some(minute.table.clone()), ..Question::default() };
    let mut views = Vec::<(u32, RowsView)>::new();
    for at_ms in (step.from_ms..step.until_ms).step_by(EVERY_MS).chain([step.until_ms]) {
        session.seek(SimTime::from_ms(at_ms.into()));
        let view = faultline_row_view::view(session, cluster, &question)
            .filter(|view| view.tables[view.table].name == minute.table)
            .ok_or_else(|| format!("the design `{}` has no table `{}`", step.design, minute.table))?;
        let view = RowsView { time_ns: 0, ..view.with_titles(&layout) };
        if at_ms == step.until_ms || views.last().is_none_or(|(_, last)| *last != view) {
            views.push((at_ms - step.from_ms, view));
        }
    }
    let first =
        minute.commands.iter().find(|command| (step.from_ms..=step.until_ms).contains(&command.at_ms));
    Ok(RecordedStep {
        design: faultline_texts::name(&step.design).to_string(),
        meanwhile: step.meanwhile.as_ref().unwrap_or(&step.say).clone(),
        say: step.say.clone(),
        press: step.press.clone(),
        note: step.note.clone(),
        is_fault: first.is_some_and(|command| command.fault.is_some()),
        views,
    })
}
