//! Builds a cluster from its design, and runs it.
//!
//! [`message`] and [`role`] are the sums over everything that a node can say and
//! be; [`build`] makes a world of a design, [`resolve`] finds the nodes that a
//! fault names, [`run`] is one cluster, made from its [`blueprint`]; [`records`] says which store
//! a row belongs to, [`watcher`] listens
//! to its nodes, [`incidents`] counts what needed hands, [`tap`] keeps what travels in it
//! for a while, and [`errand`] says it in words. A [`script`] sends single requests, and watches their rows.
//!
//! What no node can see is looked at from outside: [`replicas`], which nodes are [`busy`], the [`outage`]s that users notice, what a service has
//! [`counted`], [`losses`] of a ring and of a cache that writes [`behind`], where stores have [`diverged`], what derived [`copies`] lack, what [`transactions`] have to keep, and [`truth`],
//! which holds what there is against what was promised. [`pace`] says how often. [`figures`] puts everything together, [`bill`] says what it costs
//! and would need.

mod behind;
pub mod bill;
pub mod blame;
pub mod blueprint;
pub mod build;
mod busy;
mod callers;
mod consumer_settings;
pub mod copies;
pub mod counted;
mod diverged;
pub mod errand;
mod figures;
pub mod flows;
mod front_settings;
pub mod incidents;
mod loads;
pub mod lock_waits;
mod logged;
mod losses;
mod meter;
mod outage;
mod pace;
mod part_settings;
pub mod records;
mod replicas;
pub mod resolve;
mod ring_settings;
pub mod root_cause;
pub mod run;
pub mod script;
mod service_settings;
mod sql_settings;
pub mod tap;
pub mod transactions;
mod truth;
mod unattended;
pub mod watcher;
mod ways;

pub use faultline_node::{message, role};
