//! The tests of this crate, in one binary.

mod clipping;
mod load;
mod refusal;
mod replication;
mod requests;
mod routes;
mod typed_numbers;
mod user_groups;
