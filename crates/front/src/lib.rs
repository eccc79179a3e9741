//! What stands between people and the stores, and what the stores' data is copied to.
//!
//! An [`edge`] of a CDN and a [`balancer`] pass requests on, the latter through a [`gate`] if it limits rates. [`application`] does
//! the steps of a request, and the [`autoscaler`] starts more of its processes. [`cache`] remembers rows for it, [`write_behind`] brings
//! them to a store later, and a [`memory_store`] is a cache that is the store itself. A [`consumer`] takes events out of a log, a
//! [`queue`] or a binlog, and brings them to stores, to a [`search_index`] or to a [`third_party`]. An [`aggregator`] adds the
//! events of a [`counted`] log or queue up, and brings the sums there.
//!
//! [`message`] and [`feed`] are what they say to each other, [`journal`] what they keep on disk, [`settings`] what they are set up with.

pub mod aggregator;
pub mod application;
pub mod autoscaler;
pub mod balancer;
pub mod cache;
pub mod consumer;
pub mod counted;
mod courses;
mod describe;
pub mod edge;
pub mod feed;
pub mod gate;
pub mod journal;
pub mod memory_store;
pub mod message;
mod publishers;
pub mod queue;
mod read_through;
pub mod search_index;
mod seen_events;
#[doc(hidden)]
pub mod server;
pub mod settings;
pub mod third_party;
pub mod write_behind;
