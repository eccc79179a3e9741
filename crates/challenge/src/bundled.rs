//! The challenges that come with the program, for the command line and the tests, in the order in which they are played.

use super::file::Challenge;
use faultline_scenario::ScenarioError;

/// The name and JSON text of a bundled challenge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bundled {
    pub name: &'static str,
    pub text: &'static str,
}

macro_rules! bundled {
    ($name:literal, $text:expr) => {
        Bundled { name: $name, text: $text }
    };
}

pub const CHALLENGES: &[Bundled] = faultline_content::challenges!(bundled);

/// Looks up a bundled challenge by name.
pub fn find(name: &str) -> Option<Bundled> {
    CHALLENGES.iter().copied().find(|challenge| challenge.name == name)
}

impl Bundled {
    pub fn challenge(&self) -> Result<Challenge, ScenarioError> {
        Challenge::parse(self.text)
    }
}
