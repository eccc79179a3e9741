//! Concurrency control in one database server, modelled on MySQL and PostgreSQL.
//!
//! The [`Manager`] executes the statements of transactions, at once or when their locks become available. It
//! has no clock, network or disk: the server of `faultline_sql` adds those. `versions` keeps the row versions
//! that snapshots still need, and `index` the key order. `innodb` runs statements as MySQL does, using the
//! record and gap `locks`. `postgresql` runs them with first-updater-wins, plus `ssi` at the serializable
//! level. [`inspect`] exposes this state to observers.
//!
//! `programs` runs SQL statements under the same locks, on the versions of rows and index entries in `entries`.

mod entries;
mod index;
mod innodb;
pub mod inspect;
mod locks;
mod manager;
mod postgresql;
mod programs;
mod ssi;
mod versions;

pub use manager::{Engine, Event, Isolation, Manager, Reply};

/// Number of adjacent keys per page. PostgreSQL fits this many rows of two integers into an 8 KB page.
const ROWS_PER_PAGE: u32 = 226;
