//! The digest and size of some data. Both are sums, so a write updates them without visiting the other rows.

use faultline_engine::random::mix;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Summary {
    pub digest: u64,
    pub bytes: u64,
}

impl Summary {
    pub fn plus(self, other: Summary) -> Summary {
        Summary { digest: self.digest.wrapping_add(other.digest), bytes: self.bytes + other.bytes }
    }

    pub fn minus(self, other: Summary) -> Summary {
        Summary { digest: self.digest.wrapping_sub(other.digest), bytes: self.bytes - other.bytes }
    }

    /// Ties the summary to the key that the data stands under. The summary of no data stays zero.
    pub fn under(self, key_hash: u64, key_bytes: usize) -> Summary {
        if self.bytes == 0 {
            return self;
        }
        Summary { digest: mix(self.digest ^ mix(key_hash)), bytes: self.bytes + key_bytes as u64 }
    }
}
