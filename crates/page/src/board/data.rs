//! Which data each store of a service has, where it has several.

use super::BoardEditor;
use super::act::Act;
use super::state::Editor;
use crate::name_field::{NameField, name_field};
use faultline_board::Drawing;
use faultline_board::Kind;
use faultline_board::data::{data_as_typed, data_of, name_data, name_derived};
use faultline_texts::text;
use yew::prelude::*;

impl Editor {
    /// A line for each that a part asks; nothing where it asks one only.
    pub(super) fn data_rows(&self, props: &BoardEditor, from: &str, drawing: &Drawing) -> Html {
        let kind = drawing.kind(from);
        let keeps_rows = |to: &&str| match drawing.kind(to) {
            Some(Kind::Cache) => {
                !drawing.data_of((from, to)).is_empty()
                    || drawing.said_on((from, to), "as").is_some_and(|name| name == "store")
            }
            _ => true,
        };
        let asked = drawing.called(from).into_iter().filter(keeps_rows);
        let is_channel = |to: &str| drawing.kind(to).is_some_and(Kind::is_channel);
        let asked: Vec<&str> = asked.collect();
        let is_read = |to: &&&str| kind != Some(Kind::Workers) || !is_channel(to);
        let has_choice = match kind {
            Some(Kind::Service | Kind::LoadBalancer) => asked.len() > 1,
            // One of them is the log that they read.
            Some(Kind::Workers) => asked.len() > 2,
            _ => false,
        };
        if !has_choice {
            return Html::default();
        }
        let data = |to: &str| data_of(&self.design.draft, usize::from(props.cluster), (from, to));
        let is_split = asked.iter().any(|to| !data(to).is_empty());
        let row = |to: &&str| {
            let (caller, called) = (from.to_string(), to.to_string());
            let is_other = is_split
                && !is_channel(to)
                && !matches!(drawing.kind(to), Some(Kind::SearchIndex | Kind::ThirdParty));
            let field = NameField {
                class: "",
                label: drawing.name(to),
                hint: if is_other { text!("board.data-others") } else { text!("board.data-all") },
                text: data_as_typed(&self.design.draft, usize::from(props.cluster), (from, to)),
                done: self.act.reform(move |typed| Act::NameData(caller.clone(), called.clone(), typed)),
            };
            html! {
                <label class="board-data" key={to.to_string()}>
                    <span>{ drawing.name(to) }</span>
                    { name_field(format!("data-{from}-{to}"), field) }
                </label>
            }
        };
        html! {
            <fieldset class="board-kinds">
                <legend>{ text!("board.data") }</legend>
                <p>{ text!("board.data-about") }</p>
                { for asked.iter().filter(is_read).map(row) }
            </fieldset>
        }
    }

    pub(super) fn name_derived(&mut self, props: &BoardEditor, (from, to): (&str, &str), typed: &str) {
        let mut draft = (*self.design.draft).clone();
        name_derived(&mut draft, usize::from(props.cluster), (from, to), typed);
        let to = self.drawing(props).name(to);
        self.apply(props, draft, text!("board.data-named", part = to));
    }

    pub(super) fn name_data(&mut self, props: &BoardEditor, (from, to): (&str, &str), typed: &str) {
        let mut draft = (*self.design.draft).clone();
        name_data(&mut draft, usize::from(props.cluster), (from, to), typed);
        let to = self.drawing(props).name(to);
        self.apply(props, draft, text!("board.data-named", part = to));
    }
}
