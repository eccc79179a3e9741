//! Data flow through a design whose wires have their meanings.

mod active_parts;
mod pipelines;
mod routing;
mod stores;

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
