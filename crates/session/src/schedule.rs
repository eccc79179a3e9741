//! The fault schedule of one future: the scenario's faults and the user's commands, in chronological order.

use crate::command::{Command, LoggedCommand};
use faultline_engine::{SimDuration, SimTime};
use faultline_scenario::fault::{FaultSpec, ScheduledFault};
use faultline_words::active::NumberedFault;
use std::rc::Rc;

/// An action of the fault schedule: begin or lift the fault with a given number, or send the statements with a given number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Act {
    Begin { number: u32 },
    Lift { number: u32 },
    Sql { number: u32 },
}

/// The fault schedule of one timeline branch. Actions are sorted by time, and simultaneous actions by the
/// order in which they were added.
#[derive(Clone, Debug, Default)]
pub struct FaultSchedule {
    faults: Vec<NumberedFault>,
    /// The texts that were typed, each with its client.
    statements: Vec<(u8, Rc<str>)>,
    acts: Vec<(SimTime, Act)>,
}

impl FaultSchedule {
    /// Builds a schedule from the scenario's faults, followed by the user's commands in their given order.
    pub fn new(schedule: &[ScheduledFault], commands: &[LoggedCommand]) -> FaultSchedule {
        let mut script = FaultSchedule::default();
        for scheduled in schedule {
            let begin = SimTime(SimDuration::from_ms_f64(scheduled.at_ms).0);
            script.add(begin, scheduled.fault.clone(), scheduled.for_ms);
        }
        for logged in commands {
            script.command(logged);
        }
        script
    }

    /// Adds a user's command to the schedule.
    pub fn command(&mut self, logged: &LoggedCommand) {
        match &logged.command {
            Command::Begin { fault, for_ms } => self.add(logged.at, fault.clone(), *for_ms),
            Command::Lift { fault } => self.act(logged.at, Act::Lift { number: *fault }),
            Command::Sql { client, text } => {
                self.act(logged.at, Act::Sql { number: self.statements.len() as u32 });
                self.statements.push((*client, text.as_str().into()));
            }
        }
    }

    fn add(&mut self, begin: SimTime, fault: FaultSpec, for_ms: Option<f64>) {
        let number = self.faults.len() as u32;
        let end = match &fault {
            _ if fault.is_instant() => Some(begin),
            _ => for_ms.map(|ms| begin + SimDuration::from_ms_f64(ms)),
        };
        self.act(begin, Act::Begin { number });
        if let Some(end) = end {
            self.act(end, Act::Lift { number });
        }
        self.faults.push(NumberedFault { number, fault, begin, end });
    }

    fn act(&mut self, at: SimTime, act: Act) {
        let place = self.acts.partition_point(|(other, _)| *other <= at);
        self.acts.insert(place, (at, act));
    }

    pub fn fault(&self, number: u32) -> Option<&NumberedFault> {
        self.faults.get(number as usize)
    }

    pub fn statements(&self, number: u32) -> &(u8, Rc<str>) {
        &self.statements[number as usize]
    }

    pub fn faults(&self) -> &[NumberedFault] {
        &self.faults
    }

    /// Returns the next action and its time, given that `done` actions have been executed.
    pub fn act_after(&self, done: usize) -> Option<(SimTime, Act)> {
        self.acts.get(done).copied()
    }
}
