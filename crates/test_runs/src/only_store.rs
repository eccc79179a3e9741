//! Reads the one ring or the one database of a test's design.

use faultline_cluster::run::ClusterRun;
use faultline_ring::token_ring::TokenRing;
use faultline_scenario::schema::{RingSection, SqlSection};
use faultline_sql::shard_map::ShardMap;

/// Each method returns `None` if the design has no such store, and panics if it has several.
pub trait OnlyStore {
    fn only_ring(&self) -> Option<&TokenRing>;
    fn only_map(&self) -> Option<&ShardMap>;
    /// The shard map at the start of the run.
    fn first_map(&self) -> Option<&ShardMap>;
    fn ring_section(&self) -> Option<&RingSection>;
    fn sql_section(&self) -> Option<&SqlSection>;
    /// The number of connected components of the ring's gossip overlay.
    fn overlay_parts(&self) -> Option<u16>;
}

fn only<T>(mut stores: impl Iterator<Item = T>) -> Option<T> {
    let first = stores.next();
    assert!(stores.next().is_none(), "the design has several stores of this kind");
    first
}

impl OnlyStore for ClusterRun {
    fn only_ring(&self) -> Option<&TokenRing> {
        self.token_ring(only(self.blueprint().design.rings())?.0)
    }

    fn only_map(&self) -> Option<&ShardMap> {
        self.shard_map(only(self.blueprint().design.databases())?.0)
    }

    fn first_map(&self) -> Option<&ShardMap> {
        only(self.blueprint().maps.iter().flatten()).map(|map| &**map)
    }

    fn ring_section(&self) -> Option<&RingSection> {
        only(self.blueprint().design.rings()).map(|(_, ring)| ring)
    }

    fn sql_section(&self) -> Option<&SqlSection> {
        only(self.blueprint().design.databases()).map(|(_, sql)| sql)
    }

    fn overlay_parts(&self) -> Option<u16> {
        Some(self.overlay_of(only(self.blueprint().design.rings())?.0).0)
    }
}
