//! What the stores did for a request. It travels in the request's last response.

use crate::operation::{Response, Versioned};

/// Tells the work from the version of a row.
const IS_WORK: u64 = 1 << 63;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Work {
    /// The queries and writes that reached a shard or a partition. A scatter counts once for each.
    pub shard_queries: u32,
    pub rows_written: u32,
    pub rows_examined: u64,
}

impl Work {
    pub(crate) fn into_result(self) -> Versioned {
        Versioned::of(
            self.rows_examined,
            IS_WORK | u64::from(self.shard_queries) << 32 | u64::from(self.rows_written),
        )
    }

    pub(crate) fn of(last: &Response) -> Work {
        let Versioned { value, version, .. } = last.result;
        if version & IS_WORK == 0 {
            return Work::default();
        }
        Work {
            shard_queries: ((version & !IS_WORK) >> 32) as u32,
            rows_written: version as u32,
            rows_examined: value,
        }
    }
}
