//! The messages between the page and its workers, which travel as postcard bytes. None is ever stored.

use crate::lanes::order::lane_of;
use faultline_board::History;
use faultline_session::command::as_json;
use faultline_session::command::{Command, LoggedCommand};
use faultline_session::forecast::Forecast;
use faultline_session::frames::Frame;
use faultline_session::measured::Measured;
use faultline_session::request_figures::DesignRequests;
use faultline_session::trace_view::{TraceAnswer, TraceQuestion};
use faultline_words::frame::Layout;
use faultline_workload::recorded::KeyParts;
use serde::{Deserialize, Serialize};
use std::ops::Range;

/// A message from the page to its worker.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[allow(clippy::large_enum_variant, reason = "the page sends few of them, one at a time")]
pub enum ToWorker {
    /// Switches the worker's language, given pairs of text key and translation (see [`faultline_texts`]).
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
    /// Opens the run in a share link (the part of the URL after `#`).
    OpenLink {
        link: String,
        play: bool,
    },
    /// Restarts the open scenario with recorded traffic. `text` is the file's content, and `file_name` is
    /// used only in messages.
    Record {
        file_name: String,
        text: String,
        time_scale: f64,
        key: KeyParts,
    },
    /// Replaces the open scenario (JSON) and restarts, with the same seed and recorded traffic but without
    /// the user's commands. Keeps playing unless the run was paused.
    Redesign {
        scenario: String,
    },
    /// Replaces the open scenario (JSON) while the user edits the board. Commands that still have a target
    /// are replayed, and the new run seeks to the old run's time. The old run continues if only the drawing
    /// changed, or if the new design cannot run; that design then becomes the
    /// [draft](faultline_scenario::draft).
    Redraw {
        scenario: String,
    },
    Play,
    Pause,
    /// Sets the playback speed in simulated seconds per real second, from 0.001 to 100.
    Speed(f64),
    /// Processes one event (of the cluster whose next event is earliest).
    StepEvent,
    /// Seeks to a simulated time: backwards by checkpoint and replay, forwards by running.
    Seek {
        time_ns: u64,
    },
    Act(#[serde(with = "as_json")] Command),
    SwitchBranch {
        id: u32,
    },
    /// Restarts the run without the user's commands. The seed stays the same unless another is given.
    Restart {
        seed: Option<u64>,
    },
    /// Fast-forwards to the end of the run, or to the time of an automatic pause.
    RunToEnd,
    /// Asks the worker to include a node's detailed state in each update of the page.
    Inspect {
        cluster: u8,
        node: u16,
    },
    InspectNothing,
    /// Asks the worker to include a cluster's bill in each update of the page. `None` turns the bill off.
    Bill {
        cluster: Option<u8>,
    },
    /// The page has drawn the last frame; the next may be sent.
    Drawn,
    /// Asks for a share link of the run as it is.
    Share,
    /// Runs one cluster of a scenario (JSON) to its end, and replies with its key figures. The call blocks
    /// the worker, and can be cancelled only by terminating it. The open run is unaffected.
    Measure {
        scenario: String,
        seed: u64,
        cluster: u8,
    },
    /// Adds one run to a forecast for one cluster of a scenario (JSON). It blocks as [`Measure`](ToWorker::Measure) does.
    Forecast {
        scenario: String,
        seed: u64,
        cluster: u8,
        so_far: Box<Forecast>,
    },
    /// Sets recorded traffic as the workload for all later [`Measure`](ToWorker::Measure) requests.
    MeasureUnder {
        text: String,
        key: KeyParts,
    },
    /// Runs a scenario (JSON) to its end in one blocking call, and replies with its full results. The open
    /// run is unaffected.
    Report {
        scenario: String,
        /// Overrides the scenario's seed.
        seed: Option<u64>,
    },
    /// Sets the simulated time at which playback pauses automatically, in this run and in later runs. `None`
    /// clears it.
    PauseAt {
        time_ns: Option<u64>,
    },
    /// Requests the report of the run so far. The `report` crate handles this message: see
    /// `report::for_page`.
    Standing,
    /// A serialized [`Question`](crate::question::Question). Only lazily loaded code can write and answer it.
    Ask(Vec<u8>),
    /// Requests one export file for the current state of the run, by its name in `report::files`.
    File {
        name: String,
    },
    /// A serialized instruction from the coordinating worker to a [parallel worker](crate::lanes).
    Follow(Vec<u8>),
    /// Retires a run that the page will not show again, so that its parallel workers release their memory.
    /// The run can still be shared and described; other messages are ignored until another run is opened.
    Rest,
    /// Undoes or redoes the last edit or command. The run seeks back to the same simulated time.
    Undo,
    Redo,
    /// Starts an undo history for the run that was just opened, continuing the `earlier` history if `how`
    /// allows it.
    Resume {
        earlier: Option<Steps>,
        how: Resumption,
    },
    /// Loads the code for traces in the background. It has no reply.
    PrepareTraces,
    Trace(TraceQuestion),
    /// Asks for the figures of the named requests in the design with this index.
    NamedRequests(u8),
    /// Asks for the rows and the console of the design with this index. The question is serialized, because only lazily
    /// loaded code writes and answers it.
    Rows(u8, Vec<u8>),
    /// Records the first minute, given the texts of its file and of its scenario. The open run is unaffected.
    RecordFirstMinute {
        introduction: String,
        scenario: String,
    },
    /// Runs one job of hardening (JSON). The reply is an [`Answer::Worked`](crate::question::Answer::Worked).
    Harden(String),
    /// Follows the key of this name from the next frame on. An empty name stands for a popular key.
    FollowKey(String),
}

impl ToWorker {
    /// Returns which of a run's [`lanes`](crate::lanes) get this message directly, bypassing their leader.
    pub fn direct_lanes(&self, lanes: usize) -> Range<usize> {
        match self {
            ToWorker::PrepareTraces => 0..lanes,
            ToWorker::Trace(TraceQuestion { cluster, .. })
            | ToWorker::NamedRequests(cluster)
            | ToWorker::Rows(cluster, _) => {
                let lane = lane_of(*cluster, lanes);
                lane..lane + 1
            }
            _ => 0..0,
        }
    }
}

/// A run's undo history and its current state, with each state stored as a share link.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Steps {
    pub now: String,
    pub history: History,
}

/// The rule by which a newly opened run continues an earlier undo history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Resumption {
    /// The run adopts the undo history only if it equals the history's current state.
    IfSame,
    /// The opened run is a saved drawing without the user's commands. If its scenario matches the undo
    /// history's, or is one step from it, the run adopts that history and its commands.
    Board,
    /// The run is appended to the undo history as its next step.
    Next,
}

/// A message from the worker to the page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum FromWorker {
    /// The worker has started, and accepts messages.
    Ready,
    Opened(Box<Layout>),
    /// The run continues with a new layout, because only the drawing of its designs changed.
    Redrawn(Box<Layout>),
    /// The run's scenario as JSON, with every field except the draft. Sent after
    /// [`Opened`](FromWorker::Opened).
    Scenario {
        running: String,
        /// The scenario as it was opened, before any redesign.
        as_opened: String,
        kept: Kept,
    },
    Frame(Box<Frame>),
    /// A notice for the user about the run that was just [opened](FromWorker::Opened).
    Remark(String),
    /// The requested share link: the part of the URL after `#`.
    Link(String),
    /// Recorded traffic was loaded. Gives the numbers of lines read and skipped, the first skipped line for
    /// each reason, and notes on how the file was interpreted.
    Recorded {
        taken: u64,
        skipped: u64,
        first_skipped: Vec<String>,
        notes: Vec<String>,
    },
    /// The request was refused, and nothing changed. The text explains why to the user.
    Refused(String),
    /// The scenario of a [`Redesign`](ToWorker::Redesign) can't be run; the old run goes on.
    RedesignRefused {
        /// The path of the invalid field, such as `clusters[0].sharded_sql.replicas`. Empty if no single
        /// field is at fault.
        field: String,
        /// The problem with the field, phrased to follow the field's name.
        problem: String,
    },
    /// The result of a [`Measure`](ToWorker::Measure) request.
    Measured(Measured),
    /// The result of a [`Forecast`](ToWorker::Forecast) request.
    Forecast(Box<Forecast>),
    /// The result of a [`Report`](ToWorker::Report) request, as JSON in the format of `report::outcome`.
    Reported(String),
    Standing(Box<RunStatus>),
    /// The serialized [`Answer`](crate::question::Answer) to an [`Ask`](ToWorker::Ask) request.
    Told(Vec<u8>),
    /// The export file that a [`File`](ToWorker::File) request asked for.
    File {
        name: String,
        text: String,
    },
    /// A parallel worker's serialized reply to [`Follow`](ToWorker::Follow). Empty if that worker failed.
    Followed(Vec<u8>),
    /// The undo history has changed. Sent only after [`Resume`](ToWorker::Resume).
    Steps(Steps),
    Trace(Box<TraceAnswer>),
    NamedRequests(DesignRequests),
    /// The serialized answer to [`Rows`](ToWorker::Rows).
    Rows(Vec<u8>),
    /// The encoded recording of the first minute.
    FirstMinute(Vec<u8>),
}

/// The data that is needed to restore the design editor's drawing, including the parts that cannot run yet.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Kept {
    /// The scenario with its [draft](faultline_scenario::draft), as JSON.
    pub scenario: String,
    /// The reason why the draft cannot run, as the field and the problem of
    /// [`RedesignRefused`](FromWorker::RedesignRefused). `None` if it can.
    pub refusal: Option<(String, String)>,
    /// Whether the running design is the user's drawing minus its invalid parts and wires.
    pub rest_runs: bool,
    /// Whether this drawing was restored from the undo history, rather than being the reply to an edit.
    pub is_restored: bool,
}

/// The report of a run so far, with the seed and the commands that reproduce the run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RunStatus {
    /// The report, as `faultline run --json` prints it.
    pub report: String,
    pub seed: u64,
    /// The user's commands, in chronological order.
    #[serde(with = "as_json")]
    pub commands: Vec<LoggedCommand>,
    /// The run's current simulated time, in nanoseconds.
    pub time_ns: u64,
    pub trace_hash: u64,
    /// Whether the run has reached its end.
    pub is_over: bool,
}
