//! From the run to files on its user's computer, and to somebody's page.

use super::{App, Clip, Then};
use crate::download::download;
use crate::route;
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
        let address = route::address();
        let (page, link) = address.split_once('#').unwrap_or((&address, ""));
        let folder = page.rfind('/').map_or(page, |end| &page[..=end]);
        let title =
            self.player.run.as_ref().map_or(String::new(), |run| run.layout.title.replace('"', "&quot;"));
        let code = format!(
            "<iframe src=\"{folder}embed.html#{link}\" title=\"{title}\" width=\"100%\" height=\"640\" loading=\"lazy\" style=\"border: 0\"></iframe>"
        );
        self.copy(Clip::EmbedCode, code);
        false
    }
}

/// Saves a picture of the page, which says by the link of its run what it shows; without one where there is none.
pub(super) fn take_picture(link: &str) {
    PICTURE.ask(link);
}
