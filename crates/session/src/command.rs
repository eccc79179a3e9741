//! The commands that a user gives to a run in progress.

use faultline_engine::SimTime;
use faultline_scenario::Scenario;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::validate::validate_command;
use serde::{Deserialize, Serialize};

/// Maximum number of commands in one run.
pub const COMMANDS_MAX: usize = 1_000;

/// A user's command to a run: begin or lift a fault. Faults are numbered in order, first those of the
/// scenario's schedule and then the user's.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[allow(clippy::large_enum_variant, reason = "commands are few, and most of them begin a fault")]
pub enum Command {
    /// Begins a fault now, until it is lifted or `for_ms` have passed.
    Begin { fault: FaultSpec, for_ms: Option<f64> },
    /// Lifts the fault with this number now.
    Lift { fault: u32 },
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
        };
        kept.extend(command.map(|command| LoggedCommand { at: logged.at, command }));
    }
    kept
}
