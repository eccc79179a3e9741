//! Runs a student's program on every node of a cluster, and searches for a schedule of requests and faults that breaks it.
//!
//! | module | job |
//! |---|---|
//! | `workload`, `schedule` | what clients ask, and the list of requests and faults that determines a run |
//! | `node`, `simulation`, `journal` | a program as a process of the engine, one run, and what happened in it |
//! | `history`, `checks` | the clients' calls, and whether they keep the workload's promise |
//! | `adversary`, `tactics` | makes up a schedule while it watches the run |
//! | `novelty`, `search`, `shrink` | many runs, and the smallest schedule that still breaks the program |
//! | `finding`, `words` | the explanation of that run |
//!
//! Nothing here knows a protocol. A search depends only on its [`Lab`], and not on the number of threads.

mod adversary;
mod checks;
mod finding;
mod history;
mod journal;
mod node;
mod novelty;
mod schedule;
mod search;
mod shrink;
mod simulation;
mod tactics;
#[cfg(not(target_arch = "wasm32"))]
pub mod threads;
mod words;
mod workload;

pub use finding::{Finding, Line, NodeState, replay};
pub use schedule::{Action, Fate, FaultKind, Move, Schedule};
pub use search::{Report, Verdict};
pub use words::quoted;
pub use workload::{Request, Workload};

use faultline_texts::text;

/// The limits on a cluster's nodes, and on a program's size in bytes.
pub const NODES_MAX: u16 = 25;
pub const SOURCE_BYTES_MAX: usize = 256 << 10;

/// A program, and how it is to be checked.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Lab {
    source: String,
    workload: Workload,
    nodes: u16,
    pub faults: Vec<FaultKind>,
    pub seed: u64,
    /// The number of schedules that a search tries.
    pub schedules: u32,
}

impl Lab {
    /// Returns a check with all kinds of faults and the workload's default budget, or says why there can be none.
    pub fn new(source: &str, workload: Workload, nodes: u16) -> Result<Lab, String> {
        if !(1..=NODES_MAX).contains(&nodes) {
            return Err(text!("lab.refusal.nodes", nodes, most = NODES_MAX));
        }
        if source.len() > SOURCE_BYTES_MAX {
            return Err(text!(
                "lab.refusal.size",
                size = source.len().div_ceil(1024),
                most = SOURCE_BYTES_MAX >> 10
            ));
        }
        let (source, faults) = (source.to_string(), FaultKind::ALL.to_vec());
        Ok(Lab { source, workload, nodes, faults, seed: 1, schedules: workload.schedules() })
    }

    pub fn workload(&self) -> Workload {
        self.workload
    }

    pub fn nodes(&self) -> u16 {
        self.nodes
    }
}

/// One millisecond, in the nanoseconds of schedules.
const MS: u64 = 1_000_000;

fn node_name(node: u16) -> String {
    format!("n{node}")
}
