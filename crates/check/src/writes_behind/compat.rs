//! Deprecated tracking of abandoned writes, kept for library compatibility.

use super::{WritesBehind, remember};
use faultline_engine::SimTime;
use faultline_workload::operation::KeyId;

impl WritesBehind {
    /// Records that a client gave up on a write, which may still be accepted.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn given_up(&mut self, key: KeyId, value: u64, invoked: SimTime) {
        remember(&mut self.unsure, key, (value, invoked));
    }

    /// Returns the send time of the write with this value, if its client gave up on it.
    #[deprecated = "the write ledger of a run finds lost writes"]
    pub fn given_up_sent_at(&self, key: KeyId, value: u64) -> Option<SimTime> {
        let unsure = self.unsure.get(key as usize)?.as_ref()?;
        unsure.iter().find(|(own, _)| *own == value).map(|(_, invoked)| *invoked)
    }
}
