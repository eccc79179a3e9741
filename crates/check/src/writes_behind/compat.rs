//! What only the former audit of lost writes needed. It stays for programs that use the library.

use super::{WritesBehind, remember};
use faultline_engine::SimTime;
use faultline_workload::operation::KeyId;

impl WritesBehind {
    /// A client has given up on a write, which may be taken all the same.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn given_up(&mut self, key: KeyId, value: u64, invoked: SimTime) {
        remember(&mut self.unsure, key, (value, invoked));
    }

    /// When the write of a value was sent, if its client has given up on it.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn given_up_sent_at(&self, key: KeyId, value: u64) -> Option<SimTime> {
        let unsure = self.unsure.get(key as usize)?.as_ref()?;
        unsure.iter().find(|(own, _)| *own == value).map(|(_, invoked)| *invoked)
    }
}
