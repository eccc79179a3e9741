//! The selected wire: what goes along it, and how a cache at its end is used.

use super::act::Act;
use super::state::Editor;
use super::{BoardEditor, Order};
use faultline_board::{Drawing, Kind};
use faultline_texts::text;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

impl Editor {
    pub(super) fn wire_panel(
        &self,
        props: &BoardEditor,
        (from, to): (&str, &str),
        drawing: &Drawing,
    ) -> Html {
        let title = text!("board.wire-title", from = drawing.name(from), to = drawing.name(to));
        html! {
            <section key={format!("{from} {to}")} class="board-part" aria-label={title.clone()}>
                <div class="section-head"><h3>{ title }</h3>{ self.closes() }</div>
                if drawing.kind(to) == Some(Kind::Cache) { { self.caching((from, to), drawing) } } else { { self.data_rows(props, from, drawing) } }
                <div class="board-ways">
                    { self.order(text!("board.remove-wire"), Order::Remove) }
                    { self.order(text!("board.settings-of", part = drawing.name(from)), Order::Settings(from.to_string())) }
                </div>
            </section>
        }
    }

    fn caching(&self, wire: (&str, &str), drawing: &Drawing) -> Html {
        let ways = [
            ("aside", text!("board.caching.aside")),
            ("write_through", text!("board.caching.write-through")),
            ("write_behind", text!("board.caching.write-behind")),
            ("expire", text!("board.caching.expire")),
        ];
        // A cache that calls a store writes to it later.
        let chosen = drawing.caching(wire).unwrap_or(if drawing.called(wire.1).is_empty() {
            "aside"
        } else {
            "write_behind"
        });
        let (from, to) = (wire.0.to_string(), wire.1.to_string());
        let onchange = self.act.reform(move |event: Event| {
            Act::SetCaching(
                from.clone(),
                to.clone(),
                event.target_unchecked_into::<HtmlSelectElement>().value(),
            )
        });
        html! {
            <label class="board-field">
                <span>{ text!("board.caching") }</span>
                <select {onchange}>{ for ways.map(|(value, words)| html! { <option {value} selected={value == chosen}>{ words }</option> }) }</select>
            </label>
        }
    }
}
