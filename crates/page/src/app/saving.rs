//! From the run to files on its user's computer, and to somebody's page.

use super::{App, Clip, Then};
use crate::download::download;
use crate::script::Script;
use faultline_texts::text;

const PICTURE: Script = Script { name: "picture.js", event: "faultline-picture", attribute: "data-run" };

impl App {
    /// The worker has made a file: it goes where the browser puts downloads.
    pub(super) fn save_file(&mut self, name: &str, text: &str) -> bool {
        self.notice = None;
        let Some(run) = &self.player.run else { return false };
        if download(&format!("{}-{name}", run.layout.scenario_name), text).is_none() {
            self.say(text!("files.not-saved"), true);
        }
        true
    }

    /// The first file of a run that is spread over several workers takes seconds.
    pub(super) fn ask_for_file(&mut self, name: String) -> bool {
        self.tell(faultline_session::protocol::ToWorker::File { name });
        self.say(text!("files.preparing"), false);
        self.notice_ends = None;
        true
    }

    pub(super) fn save_picture(&mut self) -> bool {
        // It is a picture of the page, not of the menu.
        self.close_popup();
        self.leave_for(Then::TakePicture);
        true
    }

    /// The shared run, as code for the HTML of another page.
    pub(super) fn copy_embed_code(&mut self) -> bool {
        let title = self.player.run.as_ref().map_or("", |run| &run.layout.title);
        self.copy(Clip::EmbedCode, crate::presenter::iframe(title, 640));
        false
    }
}

/// Saves a picture of the page, which says by the link of its run what it shows; without one where there is none.
pub(super) fn take_picture(link: &str) {
    PICTURE.ask(link);
}
