//! The menu of actions on a whole design.

use crate::app::{Message, Popup};
use crate::board::{BoardCommand, save_drawing};
use crate::dialog::{Anchor, Dialog};
use crate::download::download;
use crate::menu::{entry, list};
use crate::name_field::{NameField, name_field};
use crate::sizing::Mode;
use crate::view::View;
use faultline_page_state::shared::Shared;
use faultline_report::diagram::Format;
use faultline_texts::text;
use faultline_words::frame::Layout;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct DesignMenu {
    pub layout: Shared<Layout>,
    pub cluster: u8,
    /// Whether the design is shown as editable parts.
    pub is_board: bool,
    pub anchor: Anchor,
    pub send: Callback<Message>,
}

impl View for DesignMenu {
    fn view(&self) -> Html {
        let (send, cluster) = (&self.send, self.cluster);
        let Some(name) = self.layout.clusters.get(usize::from(cluster)).map(|cluster| &cluster.name) else {
            return Html::default();
        };
        let order = |sign: &str, words: String, order: BoardCommand| {
            entry(send, sign, words, move || Message::BoardCommand(cluster, order.clone()))
        };
        let save = |sign: &str, words: &'static str, format: &'static str| {
            entry(send, sign, words, move || {
                save_drawing(format, cluster);
                Message::DismissNotice
            })
        };
        let export = |words: &'static str, format: Format| {
            let layout = self.layout.clone();
            entry(send, "file", words, move || {
                let name = format!("{}.{}", layout.scenario_name, format.extension());
                match download(&name, &format.write(&layout.clusters[usize::from(cluster)])) {
                    Some(()) => Message::DismissNotice,
                    None => Message::Refuse(text!("learn.not_saved").to_string()),
                }
            })
        };
        let field = NameField {
            class: "board-title",
            label: text!("board.design-name").to_string(),
            hint: "",
            text: name.clone(),
            done: send.reform(move |name| Message::BoardCommand(cluster, BoardCommand::RenameDesign(name))),
        };
        let entries = html! {
            <>
                if self.is_board {
                    { order("tidy", text!("board.tidy").to_string(), BoardCommand::Tidy) }
                    { order("note", text!("board.add-note").to_string(), BoardCommand::AddNote) }
                    { order("gallery", text!("board.select-all").to_string(), BoardCommand::SelectAll) }
                    { order("file", text!("board.paste").to_string(), BoardCommand::Paste) }
                }
                { order("gallery", text!("tables.menu").to_string(), BoardCommand::Tables(String::new())) }
                { entry(send, "step", text!("hand.send"), || Message::SendByHand) }
                { order("duplication", text!("board.design-duplicate").to_string(), BoardCommand::DuplicateDesign) }
                if self.layout.clusters.len() > 1 { { order("close", text!("board.design-remove", design = faultline_texts::name(name)), BoardCommand::RemoveDesign) } }
                { save("save", text!("board.save-svg"), "svg") }
                { save("picture", text!("board.save-png"), "png") }
                { export(text!("board.save-mermaid"), Format::Mermaid) }
                { export(text!("board.save-drawio"), Format::Drawio) }
                { entry(send, "traffic", text!("cluster.right-size"), move || Message::RightSize(cluster, Mode::Search)) }
                { entry(send, "clock_skew", text!("year.title"), move || Message::RightSize(cluster, Mode::Year)) }
                { entry(send, "predict", text!("cluster.legend"), move || Message::OpenPopup(Popup::Legend(cluster), None)) }
            </>
        };
        html! {
            <Dialog title={name.clone()} class="menu" anchor={self.anchor} on_close={send.reform(|()| Message::ClosePopup)}>
                if self.is_board { { name_field(format!("design-{cluster}"), field) } }
                { list(entries) }
            </Dialog>
        }
    }
}
