//! The scenarios that come with the program, the default first.

use faultline_scenario::error::ScenarioError;
use faultline_scenario::schema::Scenario;

/// A scenario by its name, as text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Preset {
    pub name: &'static str,
    pub json: &'static str,
}

macro_rules! preset {
    ($name:literal, $json:expr) => {
        Preset { name: $name, json: $json }
    };
}

/// All of them; [`default`] is the first.
pub const PRESETS: &[Preset] = scenarios!(preset);

/// The preset with this name.
pub fn find(name: &str) -> Option<Preset> {
    PRESETS.iter().copied().find(|preset| preset.name == name)
}

/// What the page opens with.
pub fn default() -> Preset {
    PRESETS[0]
}

impl Preset {
    /// Reads and checks it like any other file.
    pub fn scenario(&self) -> Result<Scenario, ScenarioError> {
        faultline_scenario::parse(self.json)
    }
}
