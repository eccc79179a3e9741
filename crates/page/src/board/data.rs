//! Fields that assign kinds of data to wires: which store holds each kind, and which kinds a log or CDN
//! receives.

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
    /// Renders an input for the kinds of data sent to each component that `from` calls, or nothing if it
    /// calls only one.
    pub(super) fn data_rows(&self, props: &BoardEditor, from: &str, drawing: &Drawing) -> Html {
        self.data_fields(props, from, &chosen_among(from, drawing), text!("board.data-about"), drawing)
    }

    /// Renders the inputs for the kinds of data that a connection carries: one for each connection of its
    /// caller, or a single one if this connection can be limited to some kinds.
    pub(super) fn data_of_wire(
        &self,
        props: &BoardEditor,
        (from, to): (&str, &str),
        drawing: &Drawing,
    ) -> Html {
        if chosen_among(from, drawing).contains(&to) {
            self.data_rows(props, from, drawing)
        } else if self.kinds_of_data().len() > 1 && !is_read_by(from, to, drawing) {
            self.data_fields(props, from, &[to], text!("board.data-of-wire"), drawing)
        } else {
            Html::default()
        }
    }

    fn kinds_of_data(&self) -> Vec<&str> {
        let kinds = self.design.draft["workload"]["data"].as_object();
        kinds.into_iter().flatten().map(|(kind, _)| kind.as_str()).collect()
    }

    fn data_fields(
        &self,
        props: &BoardEditor,
        from: &str,
        asked: &[&str],
        about: &'static str,
        drawing: &Drawing,
    ) -> Html {
        if asked.is_empty() {
            return Html::default();
        }
        let data = |to: &str| data_of(&self.design.draft, usize::from(props.cluster), (from, to));
        let is_split = asked.len() > 1 && asked.iter().any(|to| !data(to).is_empty());
        let kinds = self.kinds_of_data();
        let row = |to: &&str| {
            let (caller, called) = (from.to_string(), to.to_string());
            let is_copy = |kind: Kind| kind.is_channel() || kind.is_sink();
            let is_other = is_split && !drawing.kind(to).is_some_and(is_copy);
            let field = NameField {
                class: "",
                label: drawing.shown_name(to),
                hint: if is_other { text!("board.data-others") } else { text!("board.data-all") },
                text: data_as_typed(&self.design.draft, usize::from(props.cluster), (from, to)),
                done: self.act.reform(move |typed| Act::NameData(caller.clone(), called.clone(), typed)),
            };
            let kind = |kind: &&str| {
                let (own, (caller, called)) = (data(to), (from.to_string(), to.to_string()));
                let toggled = kinds.iter().copied().filter(|other| own.contains(other) != (other == kind));
                let typed = Vec::from_iter(toggled).join(", ");
                let onchange = self
                    .act
                    .reform(move |_: Event| Act::NameData(caller.clone(), called.clone(), typed.clone()));
                html! { <label class="chip-choice"><input type="checkbox" checked={own.contains(kind)} {onchange} /><span>{ kind.to_string() }</span></label> }
            };
            html! {
                <div key={to.to_string()}>
                    <label class="board-data">
                        <span>{ drawing.shown_name(to) }</span>
                        { name_field(format!("data-{from}-{to}"), field) }
                    </label>
                    if kinds.len() > 1 { <div class="chips" role="group" aria-label={drawing.shown_name(to)}>{ for kinds.iter().map(kind) }</div> }
                </div>
            }
        };
        html! {
            <fieldset class="board-kinds">
                <legend>{ text!("board.data") }</legend>
                <p>{ about }</p>
                { for asked.iter().map(row) }
            </fieldset>
        }
    }

    pub(super) fn name_derived(&mut self, props: &BoardEditor, (from, to): (&str, &str), typed: &str) {
        let mut draft = (*self.design.draft).clone();
        name_derived(&mut draft, usize::from(props.cluster), (from, to), typed);
        let to = self.drawing(props).shown_name(to);
        self.apply(props, draft, text!("board.data-named", part = to));
    }

    pub(super) fn name_data(&mut self, props: &BoardEditor, (from, to): (&str, &str), typed: &str) {
        let mut draft = (*self.design.draft).clone();
        name_data(&mut draft, usize::from(props.cluster), (from, to), typed);
        let to = self.drawing(props).shown_name(to);
        self.apply(props, draft, text!("board.data-named", part = to));
    }
}

/// Returns whether `to` is the log or queue that the worker component `from` consumes.
fn is_read_by(from: &str, to: &str, drawing: &Drawing) -> bool {
    let is_channel = |part: &&str| drawing.kind(part).is_some_and(Kind::is_channel);
    drawing.kind(from) == Some(Kind::Workers) && drawing.called(from).into_iter().find(is_channel) == Some(to)
}

/// Returns the components among which `from` splits its data. Empty if there is no choice.
fn chosen_among<'d>(from: &str, drawing: &'d Drawing) -> Vec<&'d str> {
    let keeps_rows = |to: &&str| match drawing.kind(to) {
        Some(Kind::Cache) => {
            !drawing.data_of((from, to)).is_empty()
                || drawing.said_on((from, to), "as").is_some_and(|name| name == "store")
        }
        _ => !is_read_by(from, to, drawing),
    };
    let asked: Vec<&str> = drawing.called(from).into_iter().filter(keeps_rows).collect();
    let divides = matches!(drawing.kind(from), Some(Kind::Service | Kind::LoadBalancer | Kind::Workers));
    if divides && asked.len() > 1 { asked } else { Vec::new() }
}
