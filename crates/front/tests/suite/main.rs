//! The tests of this crate, in one binary.

mod balancer;
mod cache;
mod cdn;
mod queue;
mod rate_limiter;
mod world;
