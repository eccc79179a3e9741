//! Beside the name of each design: what can be done to all of it. Designs run beside each other, to be compared.

use super::compared::Said;
use super::state::{Act, Editor};
use super::{BoardEditor, BoardEditors, Boards};
use crate::app::Message;
use crate::icon::icon;
use crate::name_field::{NameField, name_field};
use faultline_board::{duplicate_design, remove_design, rename_design};
use faultline_scenario as scenario;
use faultline_texts::text;
use serde_json::Value;
use web_sys::MouseEvent;
use yew::prelude::*;

impl Editor {
    pub(super) fn board_head(&self, props: &BoardEditor) -> Html {
        let act = self.on(props.cluster);
        // The run knows it before the whole scenario is here.
        let running = props.layout.clusters.get(usize::from(props.cluster));
        let name = match self.name(props.cluster) {
            name if name.is_empty() => running.map_or_else(String::new, |cluster| cluster.name.clone()),
            name => name,
        };
        let rename = act.reform(Act::RenameDesign);
        let tool = |sign: &str, words: &str, act_of: fn() -> Act| {
            let words = words.to_string();
            let onclick = act.reform(move |_: MouseEvent| act_of());
            html! { <button class="plain" aria-label={words.clone()} title={words} {onclick}>{ icon(sign) }</button> }
        };
        let title = NameField {
            class: "board-title",
            label: text!("board.design-name").to_string(),
            hint: "",
            text: name.clone(),
            done: rename,
        };
        let has_others = props.layout.clusters.len() > 1;
        html! {
            <>
                { name_field(format!("design-{}", props.cluster), title) }
                <div class="board-tools" role="group" aria-label={text!("board.tools")}>
                    { tool("tidy", text!("board.tidy"), || Act::Tidy) }
                    { tool("note", text!("board.add-note"), || Act::AddNote) }
                    { tool("save", text!("board.save-svg"), || Act::Save("svg")) }
                    { tool("picture", text!("board.save-png"), || Act::Save("png")) }
                    { tool("duplication", text!("board.design-duplicate"), || Act::DuplicateDesign) }
                    if has_others { { tool("close", &text!("board.design-remove", design = name), || Act::RemoveDesign) } }
                </div>
            </>
        }
    }

    /// What a design is called.
    pub(super) fn name(&self, cluster: u8) -> String {
        let design = &self.design.draft["clusters"][usize::from(cluster)]["design"];
        design["name"].as_str().unwrap_or_default().to_string()
    }

    /// Puts a copy beside a design. The next part that is added belongs to the copy.
    pub(super) fn duplicate_design(&mut self, all: &BoardEditors) {
        let (of, copy) = (self.touched, self.touched + 1);
        if self.change_designs(all, copy, |scenario| duplicate_design(scenario, usize::from(of))) {
            self.said = Some(Said::change(copy, text!("board.design-duplicated").to_string()));
            all.send.emit(Message::ShowBoards(Boards::open(&all.layout, copy, None)));
        }
    }

    pub(super) fn remove_design(&mut self, all: &BoardEditors) {
        let (gone, name) = (self.touched, self.name(self.touched));
        let left = self.touched.saturating_sub(1);
        if self.change_designs(all, left, |scenario| remove_design(scenario, usize::from(gone))) {
            self.said = Some(Said::change(left, text!("board.removed", part = name)));
        }
    }

    pub(super) fn rename_design(&mut self, props: &BoardEditor, name: &str) {
        let mut draft = (*self.design.draft).clone();
        match rename_design(&mut draft, usize::from(props.cluster), name) {
            Ok(()) => self.apply(props, draft, String::new()),
            Err(why) => self.said = Some(Said::refusal(props.cluster, "", why)),
        }
    }

    /// Other designs run from now on, and one of them is touched next. All of them must be able to: it is the run that says
    /// how a design is laid out that was not there before. False if nothing has changed.
    fn change_designs(
        &mut self,
        all: &BoardEditors,
        next: u8,
        change: impl FnOnce(&mut Value) -> Result<(), String>,
    ) -> bool {
        let mut draft = (*self.design.draft).clone();
        let changed = change(&mut draft).and_then(|()| match scenario::parse(&draft.to_string()) {
            Ok(_) => Ok(()),
            Err(_) => Err(text!("board.designs-must-run").to_string()),
        });
        if let Err(why) = changed {
            self.said = Some(Said::refusal(self.touched, "", why));
            return false;
        }
        self.show(all, next);
        self.apply(&all.one(next), draft, String::new());
        true
    }
}
