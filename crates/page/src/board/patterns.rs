//! The actions on a selected part that change more than one setting: patterns, and a change of its kind.

use super::BoardEditor;
use super::act::Act;
use super::state::Editor;
use faultline_board::patterns::Pattern;
use faultline_board::{Drawing, Kind};
use faultline_texts::text;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

impl Editor {
    pub(super) fn pattern_list(&self, key: &str, drawing: &Drawing) -> Html {
        let (part, all) = (key.to_string(), Pattern::offered(drawing, key));
        let titles = all.iter().map(|pattern| pattern.title()).collect();
        self.action_list(text!("board.pattern"), titles, move |place| {
            Act::AddPattern(part.clone(), all[place])
        })
    }

    pub(super) fn kind_list(&self, key: &str, drawing: &Drawing) -> Html {
        let (part, all) = (key.to_string(), drawing.related_kinds(key));
        let titles = all.iter().map(|kind| kind.title()).collect();
        self.action_list(text!("board.change-kind"), titles, move |place| {
            Act::ChangeKind(part.clone(), all[place])
        })
    }

    /// Renders a list whose entries act when they are chosen. `act` gets the index of the entry.
    fn action_list(
        &self,
        label: &'static str,
        entries: Vec<&'static str>,
        act: impl Fn(usize) -> Act + 'static,
    ) -> Html {
        let onchange = self.act.reform(move |event: Event| {
            let list: HtmlSelectElement = event.target_unchecked_into();
            let place = list.selected_index().max(1) as usize - 1;
            list.set_selected_index(0);
            act(place)
        });
        html! {
            if !entries.is_empty() {
                <select aria-label={label} {onchange}>
                    <option value="" selected=true disabled=true>{ label }</option>
                    { for entries.into_iter().map(|entry| html! { <option>{ entry }</option> }) }
                </select>
            }
        }
    }

    pub(super) fn add_pattern(&mut self, props: &BoardEditor, key: &str, pattern: Pattern) {
        let mut draft = (*self.design.draft).clone();
        match pattern.add(&mut draft, props.cluster.into(), key, self.can_change_workload()) {
            Ok(what) => {
                self.apply(props, draft, what);
                self.new_wire = None;
            }
            Err(why) => self.refuse(props.cluster, key, why),
        }
    }

    pub(super) fn change_kind(&mut self, props: &BoardEditor, key: &str, kind: Kind) {
        let scenario = self.design.draft.clone();
        self.draw(props, key, |drawing| {
            let part = drawing.shown_name(key);
            drawing.change_kind(key, kind);
            drawing.fit(key, &scenario);
            Ok(text!("board.kind-changed", part, kind = kind.title()))
        });
    }
}
