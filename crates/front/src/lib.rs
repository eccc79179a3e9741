//! What stands between people and the stores, and what the stores' data is copied to.
//!
//! An [`edge`] of a CDN and a [`balancer`] pass requests on, the latter through a [`gate`] if it limits rates. [`application`] does
//! the steps of a request, and the [`autoscaler`] starts more of its processes. [`cache`] remembers rows for it, [`write_behind`] brings
//! them to a store later, and a [`memory_store`] is a cache that is the store itself. A [`consumer`] takes events out of a log, a
//! [`queue`] or a binlog, and brings them to stores, to a [`search_index`] or to a [`third_party`].
//!
//! [`message`] and [`feed`] are what they say to each other, [`journal`] what they keep on disk, [`settings`] what they are set up with.

pub mod application;
pub mod autoscaler;
pub mod balancer;
pub mod cache;
pub mod consumer;
mod courses;
mod describe;
pub mod edge;
pub mod feed;
pub mod gate;
pub mod journal;
pub mod memory_store;
pub mod message;
pub mod queue;
pub mod search_index;
pub mod settings;
pub mod third_party;
pub mod write_behind;
