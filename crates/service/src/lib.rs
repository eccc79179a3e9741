//! The counting service: the ingest, stream processing and read services around an event log and a database.
//!
//! ```text
//! viewers ─► collectors ─► event log: partitions on brokers ─► workers ─► database ◄─ readers ◄─ viewers
//!                                                                 └► object store ◄──┘
//! ```
//!
//! Read in this order: [`view`] (the event), [`tables`] (the stored rows), [`settings`], [`message`]; then
//! the roles along the path: [`collector`], the [event log](faultline_event_log), [`worker`],
//! [`object_store`].
//!
//! **To add a mechanism of the counting service.** Pass its settings through
//! `crates/scenario/src/service_schema.rs`, `crates/cluster/src/building/service_settings.rs` and
//! `crates/service/src/settings.rs`. Test it switched on and off in
//! `crates/report/tests/suite/service_mechanisms.rs`. Add it to the random options of
//! `crates/report/tests/suite/service.rs`, which checks the invariants of the counts.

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
