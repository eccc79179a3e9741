//! Renders a card with a few rows for each node, and the history of the chosen row.

use super::{Act, Rows};
use crate::icon::icon;
use crate::playground::marked;
use crate::{markup, number};
use faultline_row_view::cards::{self, Choice, ROW_ID};
use faultline_row_view::{History, HistoryEvent, RowsView};
use faultline_texts::text;
use web_sys::Element;
use yew::prelude::*;

impl Rows {
    pub(super) fn cards(&self, view: &RowsView) -> Html {
        let chosen = self.row.clone();
        let choose = self.act.filter_reform(move |event: MouseEvent| {
            let row = event.target_dyn_into::<Element>()?.closest("tr").ok()??;
            let id = cards::id_of(&row.get_attribute(ROW_ID)?);
            Some(Act::ChooseRow(id.filter(|id| chosen.as_ref() != Some(id))))
        });
        html! {
            <div class="rows-cards" ref={self.room.clone()} role="group" tabindex="0" aria-label={text!("rows.cards", table = view.tables[view.table].name)}
                onclick={move |event| { choose.emit(event); }}>
                if let Some(history) = &view.history { { self.history(history) } }
                else if let Some(loss) = &view.loss {
                    <p class="rows-loss" role="status"><b>{ text!("rows.your-write-is-lost") }</b>{ " " }{ marked(loss) }</p>
                }
                { markup::render(cards::draw(view, Choice::On(self.row.as_deref()))) }
            </div>
        }
    }

    /// Brings the first card with a newly touched row into sight. Only the cards scroll, so the editor stays where it is.
    pub(super) fn scroll_to_focus(&mut self) -> Option<()> {
        let focus =
            self.view.as_ref()?.focus.as_ref().filter(|own| self.scrolled_to.as_ref() != Some(own))?;
        let room = self.room.cast::<Element>()?;
        let row = room.query_selector(&format!("[{ROW_ID}='{}']", cards::attribute_of(focus))).ok()??;
        self.scrolled_to = Some(focus.clone());
        let [own, card, visible] =
            [&row, &row.closest(".rows-node").ok()??, &room].map(Element::get_bounding_client_rect);
        if own.top() < visible.top() || own.bottom() > visible.bottom() {
            let distance = (card.top() - visible.top()).max(own.bottom() - visible.bottom());
            room.scroll_by_with_x_and_y(0.0, distance);
        }
        Some(())
    }

    fn history(&self, history: &History) -> Html {
        let event = |event: &HistoryEvent| {
            html! {
                <li class={classes!(event.is_lost.then_some("lost"))}>
                    <span>{ event.at_ns.map(number::clock).unwrap_or_default() }</span>
                    <p>
                        { marked(&event.text) }
                        { for event.statements.iter().map(|own| html! { <code lang="en">{ own.clone() }</code> }) }
                    </p>
                </li>
            }
        };
        html! {
            <div class="rows-history" role="group" aria-label={text!("rows.history-of", row = history.title)}>
                <p class="rows-name">
                    <b>{ history.title.clone() }</b>
                    <button class="plain" aria-label={text!("rows.close-history")} onclick={self.act.reform(|_| Act::ChooseRow(None))}>{ icon("close") }</button>
                </p>
                <dl>{ for history.values.iter().map(|(name, value)| html! { <div><dt>{ name.clone() }</dt><dd>{ value.clone() }</dd></div> }) }</dl>
                <ol>{ for history.events.iter().map(event) }</ol>
            </div>
        }
    }
}
