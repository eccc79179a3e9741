//! The sharded SQL cluster.
//!
//! In the order in which a query meets them: [`query_proxy`], or a caller's own [`driver`]; [`shard_proxy`];
//! [`mysql`] with its [`tables`], [`binlog`] and [`two_phase`] records; beside them the
//! [`config_service`], which holds the [`shard_map`], and a [`backup_store`] with its [`backup_archive`]. [`message`], [`event`],
//! [`record`] and [`settings`] are what they share.

mod abandoned;
pub mod backup_archive;
pub mod backup_store;
pub mod binlog;
pub mod config_service;
mod describe;
pub mod driver;
pub mod event;
mod holding;
mod map_requests;
pub mod message;
pub mod mysql;
pub mod query_proxy;
pub mod record;
pub mod settings;
pub mod shard_map;
pub mod shard_proxy;
pub mod tables;
pub mod two_phase;
