//! The scenario file: what a run starts from.
//!
//! [`schema`] is the format, with `design_schema`, `sql_schema`, `ring_schema`, `membership_schema` and `service_schema` for
//! the clusters and `cost_schema` for money; [`design`] is what every cluster is made of, [`fault`] what can be done to a run. What is right for a setting
//! stands at its field, [`limits`] has what several share. [`parse::parse`] reads a file and [`validate`]
//! checks what settings have to do with each other; what is wrong is an [`error::ScenarioError`]. [`names`]
//! says what the nodes are called that faults name, [`prices`] what machines cost, [`requests`] reads what requests are made of, and [`alike`] tells a design that runs otherwise from one that is only drawn otherwise.
//! A [`script`] sends single requests. [`draft`] keeps what is drawn and does not run yet. [`meaning`] says what a wire does, and [`idle`] leaves out what has no meaning. [`file_checker`] checks the other JSON files, such as challenges.

pub mod aggregation;
pub mod alike;
mod cost_schema;
pub mod design;
mod design_schema;
pub mod document;
pub mod draft;
pub mod error;
pub mod fault;
pub mod fault_model;
pub mod file_checker;
mod flow;
pub mod idle;
#[cfg(not(target_arch = "wasm32"))]
pub mod json_schema;
pub mod kind;
pub mod limits;
pub mod meaning;
mod membership_schema;
mod moved;
pub mod names;
#[cfg(not(target_arch = "wasm32"))]
mod offered;
pub mod parse;
mod parts_schema;
mod pipelines;
pub mod prices;
pub mod promise;
mod regions;
pub mod requests;
mod ring_schema;
mod routing;
pub mod schema;
pub mod script;
mod service_schema;
pub mod service_tables;
#[cfg(not(target_arch = "wasm32"))]
pub mod settings;
pub mod simplest;
pub mod slip;
mod sql_raft_schema;
mod sql_schema;
mod sql_transaction_schema;
mod sql_upkeep_schema;
#[cfg(not(target_arch = "wasm32"))]
mod switch_parts;
#[cfg(not(target_arch = "wasm32"))]
pub mod switches;
pub mod systems;
mod traffic_schema;
mod usual_meanings;
pub mod validate;
mod work;

pub use error::ScenarioError;
pub use parse::parse;
pub use schema::Scenario;
