//! What stands in front of a database: event log, processing service, read service.
//!
//! ```text
//! viewers ─► collectors ─► event log: partitions on brokers ─► workers ─► database ◄─ readers ◄─ viewers
//!                                                                 └► object store ◄──┘
//! ```
//!
//! Read in this order: [`view`] (what happens), [`tables`] (what is stored of it), [`settings`], [`message`];
//! then the roles along the path: [`collector`], the [event log](faultline_event_log), [`worker`], [`object_store`].
//!
//! **To add a mechanism of the counting service.** Its settings go through `crates/scenario/src/service_schema.rs`,
//! `crates/cluster/src/building/service_settings.rs` and `crates/service/src/settings.rs`. Tests: on and off in
//! `crates/report/tests/suite/service_mechanisms.rs`; what it must never do to counts is drawn in
//! `crates/report/tests/suite/service.rs`.

pub mod collector;
mod describe;
mod endpoints;
pub mod hot_videos;
pub mod message;
pub mod object_store;
pub mod reader;
pub mod settings;
pub mod tables;
pub mod view;
pub mod worker;
