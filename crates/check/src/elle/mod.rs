//! Checks histories whose store tells no versions, in the manner of Elle (Kingsbury and Alvaro, VLDB 2020).
//!
//! Every value is written to its key only once, so a read names its writer. The order of a key's writes is inferred:
//! `list_append` takes it from the longest read, `register` from the little that registers show. `timing` adds the
//! order of processes and of real time, and [`crate::dependencies`] finds the cycles.
//!
//! A transaction of unknown fate takes part by its writes alone. Unless one of them was read, no edge leaves it, so
//! it lies on no cycle.

mod keys;
mod list_append;
mod register;
mod report;
mod text;
mod timing;

pub use crate::import::transactions::Workload;
pub use report::{Finding, IsolationCheck, Participant, Step};

use crate::calls::Value;
use crate::dependencies::graph::Links;
use crate::dependencies::{Findings, Level, Tally, find_cycles};
use crate::import::ImportError;
use crate::import::transactions::Recorded;

/// The state of dependency inference: the input history, and the graph and anomalies found so far.
struct Inference<'a> {
    history: &'a [Recorded],
    links: Links,
    tally: Tally,
}

/// Returns a history's anomalies, with history indexes as transaction ids, and its keys indexed by key
/// number.
fn analyse(
    history: &[Recorded],
    workload: Workload,
    level: Level,
) -> Result<(Findings, Vec<&Value>), ImportError> {
    let keys = keys::split(history)?;
    let mut inference =
        Inference { history, links: Links::new(history.len()), tally: Tally::new(history.len()) };
    for key in &keys {
        inference.lost_updates(key);
        match workload {
            Workload::ListAppend => inference.list(key),
            Workload::RwRegister => inference.register(key, level),
        }
    }
    inference.timing(level.order());
    find_cycles(&inference.links.finish(), level.order(), &mut inference.tally);
    Ok((inference.tally.finish(&|index| index as u64), keys.iter().map(|key| key.name).collect()))
}
