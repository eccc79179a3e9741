//! Client-side building blocks for remote calls: connections and failure handling.
//!
//! SQL proxies, services and load balancers all use this crate. [`pool`] bounds connections, [`retry`]
//! classifies failures and bounds retries, [`breaker`] stops calls that would fail, [`limiter`] bounds a
//! caller's rate, and [`row_cache`] caches rows.

pub mod breaker;
pub mod limiter;
pub mod pool;
pub mod retry;
pub mod row_cache;
