//! Tables, their rows, and the plans by which nodes answer statements about them.
//!
//! A [`schema`] declares tables, keys and sizes. A row's columns are functions of its number ([`data`]), so a
//! node stores only what was written to it. A [`plan`] says which shards a statement asks and which index each of
//! them reads. An [`execution`] binds a plan's parameters and finds the rows, and [`result`] merges them. The
//! [`catalog`] has the rows and plans of one design, which every node holds like prepared statements.
//!
//! The crate `query` parses SQL and makes the plans. This one has no texts, so that protocols can use it.

pub mod catalog;
pub mod data;
pub mod execution;
pub mod plan;
pub mod result;
pub mod schema;
pub mod writes;
