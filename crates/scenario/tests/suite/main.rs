//! The tests of this crate, in one binary.

mod json_schema;
mod prices;
mod scenario_errors;
mod switches;
