//! What a wire does, as a choice among its sensible meanings. A new wire shows it without being selected.

use super::BoardEditor;
use super::act::Act;
use super::selection::Selected;
use super::state::Editor;
use faultline_board::Drawing;
use faultline_board::meanings::{Choice, settle};
use faultline_texts::text;
use serde_json::Value;
use yew::prelude::*;

/// A wire's present choice, and all that are offered.
pub type Offered = Option<(Choice, Vec<Choice>)>;

impl Editor {
    /// Gives the wires of an edited scenario their meanings. Returns a sentence for each wire that had to change.
    pub(super) fn settle_wires(&mut self, props: &BoardEditor, draft: &mut Value) -> Vec<String> {
        let settled = settle(&self.design.draft, draft, props.cluster.into(), self.can_change_workload());
        let drawing = Drawing::new(draft["clusters"][usize::from(props.cluster)]["design"].clone());
        // Users can always be limited to reads or writes. That is no reason to ask.
        let has_choice = |(from, to): &(String, String)| {
            drawing.choices((from, to)).is_some_and(|(_, all)| all.len() > 1)
                && (drawing.kind(from) != Some(faultline_board::Kind::Users)
                    || drawing.called(from).len() > 1)
        };
        if !settled.new_wires.is_empty() {
            self.new_wire = settled.new_wires.into_iter().find(has_choice);
        }
        self.rewired = settled.parts;
        settled.changes
    }

    /// Renders the choices of the wire that was drawn last, unless its own panel has them.
    pub(super) fn new_wire_panel(&self, drawing: &Drawing) -> Html {
        let Some((from, to)) =
            self.new_wire.as_ref().filter(|_| !matches!(self.selected, Selected::Wire(..)))
        else {
            return Html::default();
        };
        if !drawing.has_wire(from, to) {
            return Html::default();
        }
        let title = text!("board.new-wire", from = drawing.shown_name(from), to = drawing.shown_name(to));
        html! {
            <section class="board-new-wire" aria-label={title.clone()}>
                <div class="section-head">
                    <h3>{ title }</h3>
                    <button class="plain close" aria-label={text!("board.new-wire.keep")} onclick={self.act.reform(|_| Act::KeepWire)}>
                        { crate::icon::icon("close") }
                    </button>
                </div>
                { self.choices((from, to), drawing) }
            </section>
        }
    }

    /// Renders the sensible meanings of a wire as radio buttons. Only the chosen one is explained.
    pub(super) fn choices(&self, wire: (&str, &str), drawing: &Drawing) -> Html {
        let offered = self
            .offered
            .get(&self.design.draft, format!("{} {wire:?}", self.touched), || drawing.choices(wire));
        let Some((chosen, all)) = &*offered else { return Html::default() };
        let option = |choice: &Choice| {
            let ((phrase, help), choice) = (drawing.words_of(wire, *choice), *choice);
            let (from, to) = (wire.0.to_string(), wire.1.to_string());
            let onchange = self.act.reform(move |_: Event| Act::Choose(from.clone(), to.clone(), choice));
            html! {
                <label key={choice.name()} title={help}>
                    <input type="radio" name="wire-choice" value={choice.name()} aria-label={phrase} checked={choice == *chosen} {onchange} />
                    <span>{ phrase }</span>
                    if choice == *chosen { <small>{ help }</small> }
                </label>
            }
        };
        html! { <div class="board-choices" role="radiogroup" aria-label={text!("board.choices")}>{ for all.iter().map(option) }</div> }
    }
}
