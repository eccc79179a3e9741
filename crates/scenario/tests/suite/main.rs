//! The tests of this crate, in one binary.

mod json_schema;
mod kinds;
mod prices;
mod scenario_errors;
mod switches;
