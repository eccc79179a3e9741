//! Data flow through a design whose wires have their meanings.
//!
//! `graph.rs` says where each part sends what arrives at it, and `paths.rs` follows requests along that. The other
//! modules answer what the graph needs to know: the routes among which a part chooses, the workers behind a log or
//! queue, and the source of truth of each kind of data.

mod gaps;
mod graph;
mod paths;
mod pipelines;
mod routing;
mod stores;

pub use gaps::Gap;
pub use graph::{Hop, Reason, Traffic};
pub use paths::{Flows, Path, Request, Step};

use std::collections::BTreeSet;

/// Returns the transitive closure of the parts in `first` under the successor function `further`.
pub(crate) fn closure(
    first: impl IntoIterator<Item = usize>,
    further: impl Fn(usize) -> Vec<usize>,
) -> BTreeSet<usize> {
    let (mut reached, mut next) = (BTreeSet::new(), Vec::from_iter(first));
    while let Some(part) = next.pop() {
        if reached.insert(part) {
            next.extend(further(part));
        }
    }
    reached
}
