//! The tests of this crate, in one binary.

mod clipping;
mod load;
mod meanings;
mod palette;
mod refusal;
mod replication;
mod requests;
mod routes;
mod sheet;
mod tables;
mod typed_numbers;
mod user_groups;
