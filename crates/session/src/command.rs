//! The commands that a user gives to a run in progress.

use faultline_cluster::console::CLIENTS;
use faultline_engine::SimTime;
use faultline_scenario::Scenario;
use faultline_scenario::database::has_tables;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::validate::validate_command;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// Maximum number of commands in one run.
pub const COMMANDS_MAX: usize = 1_000;

/// Maximum length of the text of one [`Command::Sql`], in characters.
pub const SQL_CHARS_MAX: usize = 20_000;

/// A user's command to a run: begin or lift a fault, or send statements. Faults are numbered in order, first those of the
/// scenario's schedule and then the user's.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[allow(clippy::large_enum_variant, reason = "commands are few, and most of them begin a fault")]
pub enum Command {
    /// Begins a fault now, until it is lifted or `for_ms` have passed.
    Begin { fault: FaultSpec, for_ms: Option<f64> },
    /// Lifts the fault with this number now.
    Lift { fault: u32 },
    /// Makes a client of the console, numbered from 0, send the SQL or CQL statements of a text in every design.
    Sql { client: u8, text: String },
}

/// Checks the client and the text of a [`Command::Sql`]. The error is a sentence for the user.
pub fn validate_sql(scenario: &Scenario, client: u8, text: &str) -> Result<(), String> {
    if !has_tables(scenario) {
        Err(text!("said.refused.no_tables").to_string())
    } else if client >= CLIENTS {
        Err(text!("said.refused.no_such_client", client, last = CLIENTS - 1))
    } else if text.chars().count() > SQL_CHARS_MAX {
        Err(text!("said.refused.long_statement", length = text.chars().count(), most = SQL_CHARS_MAX))
    } else {
        Ok(())
    }
}

/// A command with its simulated time. The command takes effect after all events at that time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LoggedCommand {
    pub at: SimTime,
    pub command: Command,
}

/// Adapts a run's commands to a changed scenario: drops the commands whose targets are gone, and renumbers
/// the lifts. `scheduled` is the number of faults in the old scenario's schedule.
pub fn still_right(scenario: &Scenario, scheduled: usize, commands: &[LoggedCommand]) -> Vec<LoggedCommand> {
    let mut kept = Vec::new();
    // The new number of each of the user's faults, in their old order.
    let mut numbers: Vec<Option<u32>> = Vec::new();
    let mut next = scenario.faults.len() as u32;
    for logged in commands {
        let command = match &logged.command {
            Command::Begin { fault, for_ms } => {
                let is_right = validate_command(scenario, fault, *for_ms).is_ok();
                numbers.push(is_right.then_some(next));
                next += u32::from(is_right);
                is_right.then(|| logged.command.clone())
            }
            Command::Lift { fault } => {
                let number = match (*fault as usize).checked_sub(scheduled) {
                    Some(own) => numbers.get(own).copied().flatten(),
                    None => Some(*fault),
                };
                number.map(|fault| Command::Lift { fault })
            }
            Command::Sql { .. } => has_tables(scenario).then(|| logged.command.clone()),
        };
        kept.extend(command.map(|command| LoggedCommand { at: logged.at, command }));
    }
    kept
}

/// Serializes commands as JSON inside postcard messages. Share links already need the JSON code, and a second
/// copy for postcard would enlarge the download.
pub mod as_json {
    use faultline_scenario::document;
    use serde::de::{Deserialize, DeserializeOwned, Deserializer, Error};
    use serde::ser::{Error as _, Serialize, Serializer};

    pub fn serialize<T: Serialize, S: Serializer>(value: &T, serializer: S) -> Result<S::Ok, S::Error> {
        let json = serde_json::to_string(value).map_err(S::Error::custom)?;
        serializer.serialize_str(&json)
    }

    pub fn deserialize<'de, T: DeserializeOwned, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<T, D::Error> {
        let json = String::deserialize(deserializer)?;
        let tree = document::parse_tree(&json).map_err(D::Error::custom)?;
        document::read(&tree).map_err(D::Error::custom)
    }
}
