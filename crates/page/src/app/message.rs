//! The messages by which components change the page.

use super::Popup;
use crate::board::BoardCommand;
use crate::dialog::Anchor;
use crate::playground::Question;
use crate::sizing::{Act, AnySizing};
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_driver::question::Sight;
use faultline_page_state::boards::Boards;
use faultline_page_state::route::Route;
use faultline_page_state::shared::Shared;
use faultline_page_state::stage::NodeAddress;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_words::frame::Layout;
use faultline_workload::recorded::KeyParts;
use std::pin::Pin;
use std::rc::Rc;
use web_sys::{File, KeyboardEvent};
use yew::Html;

/// An event or command for the page's root component.
pub enum Message {
    /// A message from the simulation worker.
    WorkerEvent(FromWorker),
    WorkerFailed(String),
    /// The last state update from the worker has been drawn, so the worker may send the next.
    Drawn,
    /// The URL changed: the user followed a link or pressed Back.
    RouteChanged,
    /// The list of bundled scenario names has loaded.
    NamesLoaded(Result<Vec<String>, String>),
    /// A bundled scenario's JSON has loaded.
    ScenarioLoaded {
        name: String,
        text: Result<String, String>,
    },
    /// The page is about to reload, so the run must be written to the URL.
    Leave,
    /// A key press that reached the window.
    Key(KeyboardEvent),
    SystemThemeChanged,
    /// The UI language changed to that of a lesson.
    LanguageChanged,
    /// Reloads the page in the language with this tag.
    ChooseLanguage(String),

    /// The scenario (JSON) of the challenge or level at this route has loaded.
    OpenTask(Route, String),
    /// Continues the interview beside a design editor that holds this scenario (JSON).
    OpenInterviewBoard(String),
    /// Forwards a message to the simulation worker.
    Send(ToWorker),
    /// Forwards a request that does not change the run, such as one for a trace.
    Query(ToWorker),
    PlayOrPause,
    StepBack,
    StepEvent,
    SetSpeed(f64),
    NewSeed,
    Share,
    CopyTrace,
    /// Copies the HTML that embeds the shared run in another site.
    CopyEmbedCode,
    /// Downloads one of the run's export files, named as in `report::files`.
    SaveFile(String),
    SavePicture,
    SaveFilm,
    /// The result of a clipboard write. `refused` holds the text if the write failed.
    Copied {
        what: Clip,
        refused: Option<String>,
    },

    /// Opens the file picker.
    ChooseFiles,
    /// Detects the type of each file and opens it in the matching view.
    OpenFiles(Vec<File>),
    /// Navigates to `hash` and shows `arrival_notice` there.
    GoTo {
        hash: String,
        arrival_notice: String,
    },
    /// Replays recorded traffic in place of the open run's generated workload.
    Replay(Replay),
    /// Shows the rows and the console in place of the pictures, or the pictures again.
    ShowRows(bool),
    /// Opens the console if a design has tables, and otherwise the page where requests are sent by hand.
    SendByHand,
    /// Opens the global search.
    Find,
    /// Turns presentation mode, for a projector, on or off.
    Present(bool),
    /// Shows a dialog above the current page.
    ShowPanel(Html),
    ClosePanel,
    /// Shows an error notice for an action that was rejected.
    Refuse(String),
    /// Reports why the run at a route could not be opened.
    NotOpened(Route, String),

    /// Injects a fault for a duration in simulated ms, or until it is lifted if `None`.
    Begin(FaultSpec, Option<f64>),
    /// Partitions the network between two sets of nodes, after the user has drawn a line between them.
    CutBetween([Selector; 2]),
    StartDrawing,
    StopDrawing,
    Inspect(Option<NodeAddress>),

    /// Opens the evidence for a violation, a narration line, a time span or a network partition.
    Look(Sight),
    /// Makes the next opened link seek to `time_ns`, pause there, and show the diagram `sight`, if any.
    OpenNextAt {
        time_ns: u64,
        sight: Option<Sight>,
    },
    /// Opens the space-time diagram of the most recent operations.
    LookCloser,

    /// Applies an edit of the designs. Holds the layout to show and the scenario (JSON) to run.
    Redraw {
        layout: Shared<Layout>,
        scenario: String,
    },
    /// Toggles the palette of parts.
    SwitchPalette,
    /// Toggles the scenario's settings panel.
    SwitchSettings,
    /// Sends a command to the editor of the design with this index, opening the editor if necessary.
    BoardCommand(u8, BoardCommand),
    /// Zooms every picture to fit its panel.
    Fit,
    /// Follows the key of this name, or a popular one if the name is empty.
    FollowKey(String),
    /// Selects the chart of a headline result, such as latency or cost, and expands or collapses its detailed
    /// metrics.
    Ask(Question),
    /// Selects the design to show on screens that fit only one picture.
    ShowDesign(u8),
    /// Reopens the design editor after the design in browser storage was replaced.
    OpenBoard,
    /// Sets which designs are editable.
    ShowBoards(Boards),
    /// Marks the parts of a design with these keys as single points of failure, until the design changes.
    MarkWeakSpots(usize, Vec<String>),

    /// Reports the number of settings that differ from the scenario as opened.
    Changed(usize),
    /// Overrides the USD price of an item on the price sheet. `None` restores the default.
    SetPrice(String, Option<f64>),
    /// Starts the search for a cheaper design of the cluster with this index.
    RightSize(u8, crate::sizing::Mode),
    /// The code that searches for a cheaper design has loaded, or failed to load (`None`).
    SizingOpened(Option<Box<dyn AnySizing>>),
    Sizing(Act),

    OpenPopup(Popup, Anchor),
    ClosePopup,
    KeyBy(KeyParts),
    SwitchTheme,
    DismissNotice,
}

/// Loads the challenge or level of this name, and returns its scenario (JSON) as the user left it, or as it begins.
pub type Begin = fn(String) -> Pin<Box<dyn Future<Output = Result<String, String>>>>;

/// A file of recorded traffic that the user opened.
pub struct Replay {
    pub file_name: String,
    pub text: Rc<str>,
    /// Share link of the run in which to replay the traffic if no run is open.
    pub link: String,
}

/// The kind of text being copied to the clipboard.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Clip {
    Link,
    /// The URL of a page that has no run.
    Address,
    EmbedCode,
    TraceHash,
}
