//! Deprecated methods of `ClusterRun`, kept for programs that use the library.
#![allow(deprecated)]

use super::ClusterRun;
use faultline_ring::token_ring::TokenRing;
use faultline_ring::view::View;
use faultline_sql::shard_map::ShardMap;

impl ClusterRun {
    #[deprecated = "this is always zero: the write ledger needs no audits"]
    pub fn audits(&self) -> u32 {
        0
    }

    #[deprecated = "a design can have several databases: use `shard_map`"]
    pub fn map(&self) -> Option<&ShardMap> {
        self.shard_map(self.blueprint().database?)
    }

    #[deprecated = "a design can have several rings: use `token_ring`"]
    pub fn ring(&self) -> Option<&TokenRing> {
        self.token_ring(self.blueprint().ring_part?)
    }

    #[doc(hidden)]
    #[deprecated = "a design can have several rings: use `token_ring`"]
    pub fn ring_view(&self) -> Option<&View> {
        self.membership_of(self.blueprint().ring_part?)
    }

    #[deprecated = "this describes only one of the design's rings"]
    pub fn overlay(&self) -> (u16, Vec<Option<u16>>) {
        self.overlay_of(self.blueprint().ring_part.unwrap_or(usize::MAX))
    }
}
