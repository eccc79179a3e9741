//! The challenges that come with the program, for the command line and the tests, in the order in which they are played.
//!
//! The page reads the same files from its site, where `index.json` beside them lists them; a test holds the two together.

use super::file::Challenge;
use crate::scenario::ScenarioError;

/// A challenge by its name, as text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bundled {
    pub name: &'static str,
    pub text: &'static str,
}

macro_rules! challenges {
    ($($name:literal),+ $(,)?) => {
        &[$(Bundled { name: $name, text: include_str!(concat!("../../static/challenges/", $name, ".json")) }),+]
    };
}

pub const CHALLENGES: &[Bundled] = challenges![
    "one-is-too-small",
    "many-readers",
    "old-prices",
    "one-process-dies",
    "too-many-connections",
    "half-the-money",
    "nobody-takes-over",
    "writes-that-vanish",
    "any-one-crash",
    "retry-storm",
    "a-region-is-lost",
];

/// The challenge with this name.
pub fn find(name: &str) -> Option<Bundled> {
    CHALLENGES.iter().copied().find(|challenge| challenge.name == name)
}

impl Bundled {
    pub fn challenge(&self) -> Result<Challenge, ScenarioError> {
        Challenge::parse(self.text)
    }
}
