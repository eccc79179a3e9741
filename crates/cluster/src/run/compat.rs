//! Deprecated methods of `ClusterRun`, kept for programs that use the library.

use super::ClusterRun;

impl ClusterRun {
    #[deprecated = "this is always zero: the write ledger needs no audits"]
    pub fn audits(&self) -> u32 {
        0
    }
}
