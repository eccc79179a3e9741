//! The tests of this crate, in one binary.

mod recorded;
mod server_logs;
