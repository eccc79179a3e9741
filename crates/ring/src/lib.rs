//! A Dynamo-style store: a ring of equal nodes that find each other by gossip.
//!
//! Start at [`ring_node`], which is both coordinator and replica.
//!
//! - Placement: [`token_ring`] maps keys to replicas. Each node derives its [`view`] of the ring from every
//!   node's gossiped [`ring_status`].
//! - Requests: [`consistency`] levels, [`speculation`], [`hints`] and [`paxos`].
//! - Data: a [`row`] is a register, a set of [`siblings`] or a [`counter`]. Rows are kept in memory or in
//!   log-structured [`storage`], and adjacent rows can be read as a [`slice`].
//! - CQL: a row can also hold the cells of many partitions. Statements add [`cell_message`] and [`cell_paxos`].
//! - [`membership`]: [`gossip`] spreads each [`rumour`] over an [`overlay`], and a [`failure_detector`]
//!   convicts peers.
//! - Interfaces: [`message`], [`event`], [`timer`], [`commit_log`] and [`settings`].

pub mod broadcasts;
pub mod cell_message;
pub mod cell_paxos;
pub mod commit_log;
pub mod consistency;
pub mod counter;
pub mod event;
pub mod failure_detector;
pub mod gossip;
pub mod gossip_message;
pub mod hints;
pub mod membership;
pub mod message;
pub mod overlay;
pub mod paxos;
pub mod ring_node;
pub mod ring_status;
pub mod row;
pub mod rumour;
pub mod settings;
pub mod siblings;
pub mod slice;
pub mod speculation;
pub mod storage;
pub mod timer;
pub mod token_ring;
pub mod view;
