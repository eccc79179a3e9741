//! Exports a run as files, as a screenshot, as a film or as embed code.

use super::{App, Clip, Deferred, Popup};
use crate::download::download;
use crate::script::Script;
use faultline_texts::text;

const PICTURE: Script = Script { name: "picture.js", event: "faultline-picture", attribute: "data-run" };

impl App {
    /// Downloads a file that the worker has generated.
    pub(super) fn save_file(&mut self, name: &str, text: &str) -> bool {
        self.overlays.notice = None;
        let Some(run) = &self.player.run else { return false };
        if download(&format!("{}-{name}", run.layout.scenario_name), text).is_none() {
            self.show_notice(text!("files.not-saved"), true);
        } else if self.edits.running.has_draft() {
            self.show_notice(text!("files.saved-with-draft"), true);
        }
        true
    }

    /// Requests an export file from the worker. The first file of a run that is spread over several workers
    /// takes seconds.
    pub(super) fn ask_for_file(&mut self, name: String) -> bool {
        self.send_to_worker(faultline_driver::protocol::ToWorker::File { name });
        self.show_notice(text!("files.preparing"), false);
        self.overlays.notice_ends = None;
        true
    }

    pub(super) fn save_picture(&mut self) -> bool {
        // Keep the menu out of the screenshot.
        self.close_popup();
        self.leave_for(Deferred::TakePicture);
        true
    }

    /// Opens the dialog for a film, which replays the run from its share link.
    pub(super) fn open_film(&mut self, link: Option<String>) -> bool {
        self.overlays.popup = link.map(|link| (Popup::Film(link.into()), None));
        if self.overlays.popup.is_none() {
            self.show_notice(text!("film.no-link"), true);
        }
        true
    }

    /// Copies an `<iframe>` snippet that embeds the shared run.
    pub(super) fn copy_embed_code(&mut self) -> bool {
        let title = self.player.run.as_ref().map_or("", |run| &run.layout.title);
        self.copy(Clip::EmbedCode, crate::presenter::iframe(title, 640));
        false
    }
}

/// Saves a screenshot of the page, tagged with the run's share link unless `link` is empty.
pub(super) fn take_picture(link: &str) {
    PICTURE.ask(link);
}
