//! Share links: a run encoded as text, for the fragment of a URL.
//!
//! Scenario, seed and commands fully reproduce a run. A link holds them together with the run's trace hash,
//! so the recipient can verify that their run is identical, provided that the simulator's
//! [`behaviour`](crate::behaviour) version is the same. [`packed`](crate::packed) describes the encoding.
//!
//! Links are untrusted input. Length, unpacked length, scenario and every command are checked before anything
//! runs. No input causes a panic or unbounded memory use.

use crate::behaviour::{BEHAVIOUR, FIRST_BEHAVIOUR};
use crate::command::{COMMANDS_MAX, Command, LoggedCommand, validate_sql};
pub use crate::packed::{LINK_CHARS_MAX, UNPACKED_BYTES_MAX};
use crate::packed::{Unpacked, VERSION, pack_as_made, unpack};
use faultline_engine::SimTime;
use faultline_scenario::document;
use faultline_scenario::schema::RaftSection;
use faultline_scenario::typos::parse_json;
use faultline_scenario::validate::validate_command;
use faultline_scenario::{self as scenario, Scenario, ScenarioError};
use faultline_texts::{quote_english, text};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use thiserror::Error;

/// The contents of a share link: everything that is needed to reproduce a run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ShareLink {
    pub scenario: Scenario,
    pub seed: u64,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub commands: Vec<LoggedCommand>,
    /// The run's trace hash at the time `at`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub trace_hash: Option<u64>,
    /// The simulated time at which the run was shared.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at: Option<SimTime>,
}

/// The reason why a share link cannot be made or opened. No state has changed.
#[derive(Clone, Debug, PartialEq, Error)]
#[error("{}", self.about("the link"))]
pub enum LinkError {
    RunTooLarge { chars: usize },
    TooLong { chars: usize },
    NotALink,
    Version(String),
    Damaged(&'static str),
    UnpacksTooLarge,
    NotARun(String),
    NotAWalk(String),
    Scenario(#[from] ScenarioError),
    TooManyCommands(usize),
    Command { number: usize, problem: String },
    After { at: SimTime, end: SimTime },
}

impl LinkError {
    /// Describes the error, and calls what was opened `subject`, such as "the saved run".
    pub fn about(&self, subject: &str) -> String {
        match self {
            LinkError::RunTooLarge { chars } => format!(
                "the run is too large for a link: {chars} characters, and at most {LINK_CHARS_MAX} are allowed; share it as a scenario file"
            ),
            LinkError::TooLong { chars } => {
                format!("{subject} has {chars} characters; at most {LINK_CHARS_MAX} are allowed")
            }
            LinkError::NotALink => format!("this is no share link: it must begin with `{VERSION}.`"),
            LinkError::Version(version) => format!(
                "{subject} is of version {version}; this program reads version {VERSION}: open it with the program that made it, or a newer one"
            ),
            // Only a link has an encoding that can be damaged, also inside a saved report.
            LinkError::Damaged(why) => text!("link.damaged", why = quote_english(why)),
            LinkError::UnpacksTooLarge => format!(
                "{subject} unpacks to more than {UNPACKED_BYTES_MAX} bytes, which no run needs; it was not opened"
            ),
            LinkError::NotARun(why) => format!("{subject} holds no run: {why}"),
            LinkError::NotAWalk(why) => format!("{subject} holds no interview: {why}"),
            LinkError::Scenario(error) => format!("{subject}'s scenario cannot be used: {error}"),
            LinkError::TooManyCommands(count) => {
                format!("{subject} holds {count} commands; at most {COMMANDS_MAX} are allowed")
            }
            LinkError::Command { number, problem } => format!("command {number} of {subject} {problem}"),
            LinkError::After { at, end } => {
                format!("{subject} points to {at}, after the end of its run at {end}")
            }
        }
    }
}

/// The fields of a share link other than its scenario.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Content {
    seed: u64,
    #[serde(default)]
    commands: Vec<LoggedCommand>,
    #[serde(default)]
    trace_hash: Option<u64>,
    #[serde(default)]
    at: Option<SimTime>,
}

impl ShareLink {
    /// Encodes the run as the text of a share link, without the `#`.
    pub fn encode(&self) -> Result<String, LinkError> {
        self.encode_as_made(BEHAVIOUR)
    }

    /// Encodes the run as a share link that records the given behaviour version of the simulator.
    pub fn encode_as_made(&self, behaviour: u16) -> Result<String, LinkError> {
        let mut tree = tree_of(self)?;
        drop_unused_raft(&mut tree, &tree_of(&RaftSection::default())?);
        pack_as_made(&tree.to_string(), behaviour)
    }

    /// Decodes and validates a share link, with or without its `#`. The result is ready to run.
    pub fn decode(link: &str) -> Result<ShareLink, LinkError> {
        ShareLink::decode_as_made(link).map(|(run, _)| run)
    }

    /// Decodes and validates a share link, and also returns the simulator's behaviour version that made it.
    pub fn decode_as_made(link: &str) -> Result<(ShareLink, u16), LinkError> {
        let Unpacked { json, behaviour } = unpack(link)?;
        Ok((ShareLink::from_tree(document::parse_tree(&json).map_err(not_a_run)?)?, behaviour))
    }

    /// Parses and validates a run that was saved as a JSON file, and also returns the simulator's behaviour
    /// version that made it.
    pub fn from_json(json: &str) -> Result<(ShareLink, u16), LinkError> {
        let mut tree = parse_json(json).map_err(not_a_run)?;
        let behaviour = match tree.as_object_mut().and_then(|fields| fields.remove("behaviour")) {
            None => FIRST_BEHAVIOUR,
            Some(number) => document::read(&number).map_err(not_a_run)?,
        };
        Ok((ShareLink::from_tree(tree)?, behaviour))
    }

    fn from_tree(mut tree: Value) -> Result<ShareLink, LinkError> {
        // The scenario has a version of its own, and is read by its own rules.
        let scenario = tree.as_object_mut().and_then(|fields| fields.remove("scenario"));
        let scenario = scenario.ok_or_else(|| LinkError::NotARun("the scenario is missing".to_string()))?;
        let content: Content = document::read(&tree).map_err(not_a_run)?;
        let link = ShareLink {
            scenario: scenario::parse::from_tree(&scenario, None)?,
            seed: content.seed,
            commands: content.commands,
            trace_hash: content.trace_hash,
            at: content.at,
        };
        link.validate()?;
        Ok(link)
    }

    /// Checks that the link's commands are valid, in order and within the run, and that they lift only
    /// existing faults.
    pub fn validate(&self) -> Result<(), LinkError> {
        let end = crate::run::latest_end(&self.scenario);
        if let Some(at) = self.at.filter(|at| *at > end) {
            return Err(LinkError::After { at, end });
        }
        if self.commands.len() > COMMANDS_MAX {
            return Err(LinkError::TooManyCommands(self.commands.len()));
        }
        let mut before = SimTime::ZERO;
        let mut faults = self.scenario.faults.len();
        for (index, logged) in self.commands.iter().enumerate() {
            let wrong = |problem| LinkError::Command { number: index + 1, problem };
            if logged.at > end {
                return Err(wrong(format!("acts at {}, after the end of the run at {end}", logged.at)));
            }
            if logged.at < before {
                return Err(wrong(format!("acts at {}, before the one ahead of it at {before}", logged.at)));
            }
            before = logged.at;
            match &logged.command {
                Command::Begin { fault, for_ms } => {
                    validate_command(&self.scenario, fault, *for_ms)
                        .map_err(|error| wrong(format!("cannot be used: {error}")))?;
                    faults += 1;
                }
                Command::Sql { client, text } => validate_sql(&self.scenario, *client, text)
                    .map_err(|error| wrong(format!("cannot be used: {error}")))?,
                Command::Lift { fault } if (*fault as usize) < faults => {}
                Command::Lift { fault } => {
                    return Err(wrong(format!("lifts fault {fault}, but there are only {faults} by then")));
                }
            }
        }
        Ok(())
    }
}

/// Removes default Raft settings from databases that do not use Raft, to shorten a link. A link otherwise
/// holds every setting, so that its run survives a change of defaults.
fn drop_unused_raft(tree: &mut Value, defaults: &Value) {
    match tree {
        Value::Object(fields) => {
            if fields.get("raft") == Some(defaults)
                && fields.get("replication").is_some_and(|mode| mode != "raft")
            {
                fields.remove("raft");
            }
            fields.values_mut().for_each(|field| drop_unused_raft(field, defaults));
        }
        Value::Array(items) => items.iter_mut().for_each(|item| drop_unused_raft(item, defaults)),
        _ => {}
    }
}

/// Goes by way of text, because `serde_json::to_value` would add a second serializer of scenarios to the page's first download.
fn tree_of(value: &impl Serialize) -> Result<Value, LinkError> {
    document::parse_tree(&serde_json::to_string(value).map_err(not_a_run)?).map_err(not_a_run)
}

fn not_a_run(error: impl std::fmt::Display) -> LinkError {
    LinkError::NotARun(error.to_string())
}
