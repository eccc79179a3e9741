//! The `draft` section of a scenario file, which keeps a drawing that cannot run yet.

use faultline_setting::{Check, Settings};
#[cfg(not(target_arch = "wasm32"))]
use faultline_setting::{Shape, Type};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// Fields that replace the scenario's own fields on the board; null marks a field that is left out.
/// `clusters` is always present, with a `design` for each cluster of the scenario.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(transparent)]
pub struct Draft(pub(super) Map<String, Value>);

/// A drawing has no ranges to check.
impl Settings for Draft {
    fn check(&self, _: &mut Check) {}

    #[cfg(not(target_arch = "wasm32"))]
    fn described() -> Type {
        Type::plain(Shape::Section(Vec::new()))
    }
}
