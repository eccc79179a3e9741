//! What a run is measured by: [`recorder`] counts, [`latency`] keeps histograms,
//! [`cost`] applies a sheet of [`prices`](faultline_scenario::prices), [`forecast`] says what more load would need, [`effort`] what
//! people have to do, [`summary`] is what comes of it.
//!
//! Three ledgers look into the stores: [`durability`] for lost writes of SQL, [`updates`] for lost updates of a ring, and
//! [`convergence`] for replicas that have to agree again. [`load`] says how full a node is, and [`growth`] what would help. [`transactions`] keeps their counts and their history.

pub mod cause;
pub mod convergence;
pub mod copies;
pub mod cost;
mod counts;
pub mod durability;
pub mod effort;
pub mod forecast;
pub mod growth;
pub mod latency;
pub mod limits;
pub mod load;
pub mod off_time;
mod recent;
pub mod recorder;
pub mod restores;
pub mod service;
pub mod summary;
pub mod transactions;
pub mod updates;
pub mod visibility;
pub mod written;

pub use cost::Cost;
pub use latency::LatencySummary;
pub use summary::Summary;
