//! The requests that lazily loaded parts of the page send to the worker, and their replies.
//!
//! The [protocol](crate::protocol) carries them as opaque bytes, so the initial download needs no code to
//! serialize them.

use faultline_check::violation::Broken;
use serde::{Deserialize, Serialize};

/// A request from a lazily loaded part of the page to its worker.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Question {
    /// Requests the evidence for a violated guarantee, or a diagram of an interval of the run.
    Look(Sight),
    /// Checks whether an imported history of any store is linearizable. The open run is unaffected.
    CheckHistory {
        file_name: String,
        text: String,
        /// The data model to check against, by its command-line name. `None` infers the model from the
        /// operations.
        model: Option<String>,
        /// The initial value of every key, as the user typed it. Empty for no value.
        initial: String,
        failed_cas_compared: bool,
    },
    /// Shrinks the run of a share link to a smaller run that violates the same guarantee in a cluster.
    /// Continues until it has a [result](Answer::Shrinking), or the worker is terminated.
    Shrink { link: String, cluster: u8, broken: Broken },
    /// Runs one job of a fault search. The search request and the job are both JSON.
    Work { quest: String, job: String },
    /// Generates a variant of an on-call incident from the incident file's text and a seed.
    OnCall { incident: String, seed: u32 },
    /// Runs a scenario, which is JSON, to its end. The reply is its `report::outcome::measurements` instead of an [`Answer`].
    Measure { scenario: String },
    /// Runs a serialized `learn::grades::job::Job` for the teacher's page. The reply is the job's `Done`
    /// instead of an [`Answer`].
    Teach(Vec<u8>),
    /// Plays the script of a scenario, which is JSON.
    Play { scenario: String },
    /// Computes the table of isolation anomalies. The reply is the table's rows instead of an [`Answer`].
    Anomalies,
    /// Looks for shard keys, given a `sharding::Problem` as JSON. Each reply is the advice so far as JSON, instead of an
    /// [`Answer`].
    Shard(String),
}

/// The worker's reply to a request from a lazily loaded part of the page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Answer {
    Seen(Picture),
    /// The result of a fault search job, as JSON.
    Worked(String),
    /// The result of a linearizability check: the model that was used, and a diagram of the history.
    Checked {
        model: String,
        picture: Picture,
    },
    /// A serialized `on_call::case::Drawn`. Only the on-call page has the code to read it.
    OnCall(Vec<u8>),
    /// The progress of a search for a smaller run.
    Shrinking(Shrinking),
    /// The result of playing a script, as a serialized `by_hand::playback::Playback`.
    Played(Vec<u8>),
}

/// Selects the part of a run that the page wants explained with a diagram or a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Sight {
    /// Selects the evidence for the violation that was found in a cluster at a given time.
    Mark { cluster: u8, at_ns: u64 },
    /// Selects the events that led to the narration line with this number.
    Turn { cluster: u8, line: u32 },
    /// All activity of a cluster in a time interval.
    Stretch { cluster: u8, from_ns: u64, to_ns: u64 },
    /// Selects what became of the writes that both sides of a network partition accepted. `fault` is the
    /// partition's fault number.
    Cut { cluster: u8, fault: u32 },
}

impl Sight {
    pub fn cluster(&self) -> u8 {
        match self {
            Sight::Mark { cluster, .. }
            | Sight::Turn { cluster, .. }
            | Sight::Stretch { cluster, .. }
            | Sight::Cut { cluster, .. } => *cluster,
        }
    }
}

/// An explanation of part of a run or a history, as a diagram, a table and text.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Picture {
    /// A sentence on what went wrong, if anything did. Names are enclosed in `**`.
    pub sentence: String,
    /// A note on what the diagram leaves out.
    pub note: String,
    /// A space-time diagram as SVG, once for embedding in the page and once as a standalone file.
    pub svg: String,
    pub file: String,
    /// A table, with the heading row first. The first cell of each row is the row's label.
    pub table: Vec<Vec<String>>,
    /// A summary of the table, as labelled counts that add up to one total.
    pub parts: Vec<(String, u64)>,
    /// The diagram as text: the time and the description of each step.
    pub steps: Vec<(String, String)>,
    /// The simulated time at which the diagram begins, in nanoseconds.
    pub from_ns: u64,
    /// The input for shrinking the run to a smaller counterexample: its share link, and the guarantee that it
    /// violates.
    pub search: Option<(String, Broken)>,
    /// A message-by-message playback of the row that the violation concerns, as a serialized
    /// `by_hand::playback::Playback`. Empty if there is none.
    pub followed: Vec<u8>,
}

/// The progress of a search for a smaller run that violates the same guarantee.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Shrinking {
    pub runs: u32,
    pub runs_max: u32,
    /// The size of the original run and of the smallest run so far, as numbers of faults, seconds, clients,
    /// keys and nodes.
    pub before: [f64; 5],
    pub now: [f64; 5],
    /// A share link to the smallest run. `None` until the search has finished.
    pub link: Option<String>,
}

impl Question {
    pub fn to_bytes(&self) -> Vec<u8> {
        postcard::to_vec(self).expect("every question can be encoded")
    }
}

impl Answer {
    pub fn to_bytes(&self) -> Vec<u8> {
        postcard::to_vec(self).expect("every answer can be encoded")
    }
}
