//! Opens *Tables* over the board, and applies its edits.

use super::BoardEditors;
use super::act::Act;
use super::state::{Editor, designs};
use crate::app::Message;
use crate::later::later;
use crate::tables::TablesDialog;
use faultline_page_state::boards::Boards;
use serde_json::Value;
use yew::prelude::*;

impl Editor {
    pub(super) fn tables_dialog(&self, all: &BoardEditors) -> Html {
        let Some(store) = self.tables.clone() else { return Html::default() };
        let is_current = self.awaited == 0 && !all.running.has_draft() && all.progress.is_none();
        let figures = all.figures.iter().zip(0..).filter(|_| is_current).map(|(figures, cluster)| {
            let requests = all.requests.iter().find(|own| own.cluster == cluster);
            (requests.cloned().unwrap_or_default(), figures.usd_per_month)
        });
        later!(
            tables,
            TablesDialog {
                scenario: self.design.draft.clone(),
                store,
                figures: figures.collect(),
                hues: all.hues.clone(),
                problem: self
                    .toast
                    .as_ref()
                    .filter(|toast| toast.is_refusal())
                    .map(|toast| toast.words.clone()),
                owns_requests: self.can_change_workload(),
                change: self
                    .act
                    .reform(|(cluster, scenario)| Act::ChangeTables(cluster as u8, Box::new(scenario))),
                close: self.act.reform(|()| Act::CloseTables),
                send: all.send.clone(),
            }
        )
    }

    /// Runs a scenario in which the design `cluster` has other tables or statements, or is new.
    pub(super) fn change_tables(&mut self, all: &BoardEditors, cluster: u8, scenario: Value) {
        if designs(&scenario).len() == designs(&self.design.draft).len() {
            self.touch(cluster);
            return self.apply(&all.one(cluster), scenario, String::new());
        }
        let replace = |draft: &mut Value| {
            *draft = scenario;
            Ok(())
        };
        if self.change_designs(all, cluster, replace) {
            all.send.emit(Message::ShowBoards(Boards::open(&all.layout, cluster, None)));
        } else {
            // The dialog takes the scenario back when it gets a new copy.
            let draft = std::rc::Rc::new((*self.design.draft).clone());
            self.design = faultline_page_state::shared::Shared::new(crate::design::Design {
                draft,
                ..(*self.design).clone()
            });
        }
    }
}
