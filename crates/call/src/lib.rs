//! What everybody needs who calls somebody else: connections, and what to do when no answer comes.
//!
//! Proxies of a SQL cluster, services and load balancers all build on it. [`pool`] bounds
//! connections, [`retry`] judges failures and bounds second attempts, [`breaker`] stops calls that would fail,
//! [`limiter`] bounds the rate of a caller, [`row_cache`] remembers rows.

pub mod breaker;
pub mod limiter;
pub mod pool;
pub mod retry;
pub mod row_cache;
