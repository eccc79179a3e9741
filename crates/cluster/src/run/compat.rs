//! What steered the former audits of lost writes. It stays for programs that use the library.

use super::ClusterRun;

impl ClusterRun {
    #[deprecated = "this is always zero: the write ledger needs no audits"]
    pub fn audits(&self) -> u32 {
        0
    }
}
