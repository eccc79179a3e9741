//! What the page and its worker say to each other, as postcard bytes.

use super::command::{Command, LoggedCommand};
use super::frame::{Frame, Layout};
use super::measured::Measured;
use faultline_board::History;
use faultline_workload::recorded::KeyParts;
use serde::{Deserialize, Serialize};

/// From the page to the worker.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[allow(clippy::large_enum_variant, reason = "the page sends few of them, one at a time")]
pub enum ToWorker {
    /// Says everything in another language from now on: pairs of key and text (see [`faultline_texts`]).
    Speak {
        texts: Vec<(String, String)>,
    },
    /// Opens a scenario (JSON), paused at time zero or playing.
    Open {
        scenario: String,
        seed: Option<u64>,
        #[serde(with = "as_json")]
        commands: Vec<LoggedCommand>,
        play: bool,
    },
    /// Opens what a share link holds (the part after `#`).
    OpenLink {
        link: String,
        play: bool,
    },
    /// Replays recorded traffic in the open scenario, from the start. The text
    /// of the file; its name is for messages only.
    Record {
        file_name: String,
        text: String,
        time_scale: f64,
        key: KeyParts,
    },
    /// Puts a changed scenario (JSON) in the place of the open one and begins anew: same seed, same
    /// recorded traffic, without live commands. Plays on unless it was paused.
    Redesign {
        scenario: String,
    },
    /// The same while a design is drawn: what was done to the run is done again, where it still hits something, and the
    /// new one goes to the moment where the old one was. Where only the drawing differs, the run goes on. So it does
    /// where the drawing cannot run: that becomes its [draft](faultline_scenario::draft).
    Redraw {
        scenario: String,
    },
    Play,
    Pause,
    /// Simulated seconds per real second, 0.001 to 100.
    Speed(f64),
    /// Processes one event (of the cluster whose next event is earliest).
    StepEvent,
    /// Goes to a time; back by checkpoint and replay, forward by running.
    Seek {
        time_ns: u64,
    },
    Act(#[serde(with = "as_json")] Command),
    SwitchBranch {
        id: u32,
    },
    /// From the start, same seed unless another is given, without live commands.
    Restart {
        seed: Option<u64>,
    },
    /// Runs to the end as fast as it goes, or to where it pauses by itself.
    RunToEnd,
    /// Fills the inspector in each frame.
    Inspect {
        cluster: u8,
        node: u16,
    },
    InspectNothing,
    /// Fills the bill of a cluster in each frame, or of none.
    Bill {
        cluster: Option<u8>,
    },
    /// The page has drawn the last frame; the next may be sent.
    Drawn,
    /// Asks for a share link of the run as it is.
    Share,
    /// Runs a scenario (JSON) to its end for the sake of one of its clusters, all at once: whoever does not
    /// want to wait ends the worker. What is open stays as it is.
    Measure {
        scenario: String,
        seed: u64,
        cluster: u8,
    },
    /// Takes recorded traffic as the load of all that is [measured](ToWorker::Measure) from now on.
    MeasureUnder {
        text: String,
        key: KeyParts,
    },
    /// Runs a scenario (JSON) to its end, all at once, and answers with all that came of it. What is open stays as it is.
    Report {
        scenario: String,
        /// In place of the scenario's.
        seed: Option<u64>,
    },
    /// Where playing pauses by itself from now on, in whatever run is opened next too; nowhere without a time.
    PauseAt {
        time_ns: Option<u64>,
    },
    /// Asks what came of the run so far. Reports stand above sessions: see `report::for_page`.
    Standing,
    /// A [`Question`](super::question::Question), which only later parts of the page know how to ask and to answer.
    Ask(Vec<u8>),
    /// Asks for one file of the run as it stands, by its name in `report::files`.
    File {
        name: String,
    },
    /// An order to a [lane](super::lanes), from the worker that leads it.
    Follow(Vec<u8>),
    /// Ends a run that the page will not show again, so that its lanes give their memory back. It can still be shared and
    /// described; nothing else is heard until another one is opened.
    Rest,
    /// Takes back the last edit or command, or makes it again. The run goes to the moment where it was.
    Undo,
    Redo,
    /// Keeps a history for the run that was just opened, and goes on with an earlier one where that belongs to it.
    Resume {
        earlier: Option<Steps>,
        how: Resumption,
    },
}

/// A run and its history, each state as a share link.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Steps {
    pub now: String,
    pub history: History,
}

/// What a run that was just opened has to do with an earlier history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Resumption {
    /// It takes the history if it is the very run that the history has come to.
    IfSame,
    /// It is a board that was kept without its commands. With the same scenario, it takes them and the history.
    Board,
    /// It is the next step of that history.
    Next,
}

/// From the worker to the page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum FromWorker {
    /// The worker has started and can be talked to.
    Ready,
    Opened(Box<Layout>),
    /// The run goes on, and its designs are drawn otherwise.
    Redrawn(Box<Layout>),
    /// Follows [`Opened`](FromWorker::Opened): the scenario of the run, every field of it but its draft, as JSON.
    Scenario {
        running: String,
        /// As it was before it was redesigned.
        as_opened: String,
        kept: Kept,
    },
    Frame(Box<Frame>),
    /// Follows [`Opened`](FromWorker::Opened) where there is something to know about that run. In words for the user.
    Remark(String),
    /// The part after `#`.
    Link(String),
    /// Traffic was recorded: lines taken, lines that could not be read, the first of those for each reason, and how
    /// the file was read.
    Recorded {
        taken: u64,
        skipped: u64,
        first_skipped: Vec<String>,
        notes: Vec<String>,
    },
    /// What was asked for can't be done; nothing changed. In words for the user.
    Refused(String),
    /// The scenario of a [`Redesign`](ToWorker::Redesign) can't be run; the old run goes on.
    RedesignRefused {
        /// Such as `clusters[0].sharded_sql.replicas`; empty where no field is to blame.
        field: String,
        /// Continues the field's name.
        problem: String,
    },
    /// What came of a [`Measure`](ToWorker::Measure).
    Measured(Measured),
    /// What came of a [`Report`](ToWorker::Report), as JSON: `report::outcome` says what stands in it.
    Reported(String),
    Standing(Box<Standing>),
    /// The [`Answer`](super::question::Answer) to what was [asked](ToWorker::Ask).
    Told(Vec<u8>),
    /// What a [`File`](ToWorker::File) holds.
    File {
        name: String,
        text: String,
    },
    /// A lane's answer to [`Follow`](ToWorker::Follow); empty if it could not.
    Followed(Vec<u8>),
    /// The history has changed. It is told only after [`Resume`](ToWorker::Resume).
    Steps(Steps),
}

/// What it takes to have a board again, with all that does not run yet.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Kept {
    /// The scenario with its [draft](faultline_scenario::draft), as JSON.
    pub scenario: String,
    /// Why the draft can't be run: field and problem, as in [`RedesignRefused`](FromWorker::RedesignRefused).
    pub refusal: Option<(String, String)>,
    /// Whether the run is that of the draft without its idle parts and wires.
    pub rest_runs: bool,
    /// Whether it comes from the history, and answers no change of the page.
    pub is_restored: bool,
}

/// What came of a run so far, and what it takes to have the very same run again.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Standing {
    /// As `faultline run --json` prints it.
    pub report: String,
    pub seed: u64,
    /// What was done to it, in order of time.
    #[serde(with = "as_json")]
    pub commands: Vec<LoggedCommand>,
    /// Where the run stands.
    pub time_ns: u64,
    pub trace_hash: u64,
    /// Whether that is its end.
    pub is_over: bool,
}

/// Commands travel as JSON: the code that writes and reads them so is there for
/// share links, and another copy for postcard would be downloaded too.
pub(super) mod as_json {
    use faultline_scenario::document;
    use serde::de::{Deserialize, DeserializeOwned, Deserializer, Error};
    use serde::ser::{Error as _, Serialize, Serializer};

    pub fn serialize<T: Serialize, S: Serializer>(value: &T, serializer: S) -> Result<S::Ok, S::Error> {
        let json = serde_json::to_string(value).map_err(S::Error::custom)?;
        serializer.serialize_str(&json)
    }

    pub fn deserialize<'de, T: DeserializeOwned, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<T, D::Error> {
        let json = String::deserialize(deserializer)?;
        let tree = document::parse_tree(&json).map_err(D::Error::custom)?;
        document::read(&tree).map_err(D::Error::custom)
    }
}
