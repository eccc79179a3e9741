//! What lies above the page: a menu or a dialog, and a notice.

use super::{App, Clip, Message};
use crate::dialog::Anchor;
use crate::faults::Kind;
use crate::playground::Question;
use faultline_driver::question::Sight;
use faultline_page_state::stage::NodeAddress;
use faultline_session::trace_view::TraceAnswer;
use gloo::timers::callback::Timeout;
use std::cell::RefCell;
use std::rc::Rc;
use yew::{AttrValue, Html};

/// A menu or dialog above the page. At most one is open at a time.
#[derive(Clone, PartialEq, Debug)]
pub enum Popup {
    Fault(Kind),
    /// The context menu of some nodes, with their component's key if it was opened in the design editor.
    Node(NodeAddress, Option<String>),
    Menu,
    /// The list of all fault kinds.
    Faults,
    /// The playback menu: speed, single-stepping, seed and trace hash.
    Playback,
    Charts,
    /// The menu of actions on a whole design.
    Design(u8),
    /// The legend of a cluster's picture.
    Legend(u8),
    /// The list of designs saved in the browser.
    Designs,
    Futures,
    /// A cluster's bill and capacity estimates.
    Bill(u8),
    Shortcuts,
    Languages,
    /// The dialog that searches for faults that break a design.
    Breaking,
    /// The same dialog, which goes on to the fixes.
    Fixing,
    /// A summary of how many recorded requests were imported and skipped.
    Recorded {
        taken: u64,
        skipped: u64,
        first_skipped: Vec<String>,
        notes: Vec<String>,
    },
    /// Instructions and options for importing recorded traffic.
    Traffic,
    /// The menu of files that can be exported from the run.
    Files,
    /// The dialog that saves a film of the run with this share link.
    Film(AttrValue),
    /// The dialog with the evidence for a violation, a narration line, a time span or a network partition.
    Evidence(Sight),
    /// The dialog that follows a request of a design, opened from a headline question.
    Trace(u8, Question),
    /// The trace of an example of the first design's named request with this index.
    NamedRequest(faultline_words::trace_words::Example, u8),
    /// The trace of the request that shows a cause in a cluster.
    Cause(u8, Rc<faultline_words::explanation::Reason>),
    /// The explanation of a term, both in its current context and from the glossary.
    Explained {
        title: AttrValue,
        here: AttrValue,
        term: AttrValue,
    },
    /// Text that the clipboard refused, shown for manual copying.
    ByHand(Clip, AttrValue),
}

/// A short notification at the bottom of the page.
#[derive(Clone, PartialEq, Debug)]
pub struct Notice {
    pub text: String,
    /// Whether the notice is an error message.
    pub is_refusal: bool,
    /// Whether the notice has a button that copies the run's embed code.
    pub offers_embedding: bool,
}

#[derive(Default)]
pub(super) struct Overlays {
    pub popup: Option<(Popup, Anchor)>,
    /// A dialog such as the search, or the view of an opened file.
    pub panel: Option<Html>,
    /// Buffers keystrokes typed while the search dialog is still loading.
    pub sought: Option<Rc<RefCell<String>>>,
    /// The worker's latest encoded [`Answer`](faultline_driver::question::Answer), which a lazily loaded dialog decodes.
    pub worker_answer: Option<Rc<Vec<u8>>>,
    /// The worker's latest trace.
    pub trace: Option<Rc<TraceAnswer>>,
    pub notice: Option<Notice>,
    pub notice_ends: Option<Timeout>,
}

impl App {
    /// Shows a notice at the bottom of the page. An error stays until it is dismissed.
    pub(super) fn show_notice(&mut self, text: impl Into<String>, is_refusal: bool) {
        const SEEN_MS: u32 = 7_000;
        self.overlays.notice = Some(Notice { text: text.into(), is_refusal, offers_embedding: false });
        self.overlays.notice_ends = None;
        if !is_refusal {
            self.end_notice_after(SEEN_MS);
        }
    }

    pub(super) fn end_notice_after(&mut self, ms: u32) {
        let send = self.send.clone();
        self.overlays.notice_ends = Some(Timeout::new(ms, move || send.emit(Message::DismissNotice)));
    }
}
