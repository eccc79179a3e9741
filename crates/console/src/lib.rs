//! A console on a simulated cluster: it takes SQL or CQL from several clients, and commands that break the cluster.
//!
//! ```text
//! lines ─Splitter─► statements and commands ─Console─► client nodes of a Session ─► answers, in the order of the lines
//! ```
//!
//! The console has no database of its own. Every statement is a request of a simulated client.

mod client;
mod command;
mod console;
mod inspect;
mod printed;
mod store;

pub use command::HELP;
pub use console::{Console, ConsoleError};
pub use printed::{Answered, Printed};
pub use store::{Language, SHARDS_MAX, scenario_of, scenario_on};
