//! Estimates of load, size and availability.

pub mod availability;
pub mod littles_law;
pub mod storage_bandwidth;

use crate::{Exercise, Field};
use serde_json::Value;

/// Creates a text-only exercise, with no diagram and no simulation.
fn word_problem(question: String, fields: Vec<Field>, explanation: Vec<String>, case: Value) -> Exercise {
    Exercise { question, diagram: None, fields, explanation, solved: None, case, run: None }
}
