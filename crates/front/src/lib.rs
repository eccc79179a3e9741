//! What stands between people and the stores: load balancers, services, caches, and workers that read an event log.
//!
//! Only a cache that writes behind has data that would be missed. [`balancer`] passes requests on, [`application`] does
//! the steps of a request, [`courses`] knows how far each is, [`cache`] remembers rows for it, and [`write_behind`] brings them
//! to a store later. [`consumer`] is a worker. [`message`] is what they say to each other, [`settings`] what they are set up with.

pub mod application;
pub mod balancer;
pub mod cache;
pub mod consumer;
mod courses;
pub mod message;
pub mod settings;
pub mod write_behind;
