//! Cassandra's data model, and the interface between ring nodes and statements.
//!
//! A [`cell`] is one value with the timestamp of its write. Cells form a [`row`], rows a [`partition`], and
//! partitions a [`fragment`]. A write, a replica's data and the reply to a read are all fragments, and any two of them
//! merge. Merging is commutative, associative and idempotent, so replicas that have received the same writes hold the
//! same cells. Writes of different columns never conflict.
//!
//! A read names its rows by a [`selection`]. Checkers follow rows by their [`marks`]. Nodes know a [`statement`] only as a trait object, and link no parser.
//!
//! Source: Cassandra 4.1, `Cells.reconcile` and `DeletionTime`.

pub mod cell;
pub mod fragment;
pub mod marks;
pub mod partition;
pub mod row;
pub mod selection;
pub mod statement;
mod summary;
