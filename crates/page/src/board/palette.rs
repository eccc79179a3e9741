//! The palette of parts. All designs share one palette, which adds to the active design and takes its colour.

use super::BoardEditor;
use super::act::Act;
use super::drag::DragItem;
use super::state::Editor;
use faultline_board::Kind;
use faultline_texts::text;
use web_sys::{MouseEvent, PointerEvent};
use yew::prelude::*;

impl Editor {
    pub(super) fn palette(&self, props: &BoardEditor) -> Html {
        let part = |kind: Kind| {
            let name = kind.title();
            let press = self.act.reform(move |event: PointerEvent| Act::Press(DragItem::New(kind), event));
            let add = self.act.reform(move |_: MouseEvent| Act::Add(kind));
            html! {
                // The palette is a single tab stop, and the arrow keys move within it.
                <button title={(kind.spec().about)()} tabindex={if kind == Kind::Users { "0" } else { "-1" }} onpointerdown={press} onclick={add}>
                    <svg viewBox="0 0 30 24" width="30" height="24" aria-hidden="true"><path d={kind.spec().icon} /></svg><span>{ name }</span>
                </button>
            }
        };
        // Collectors and readers are only in designs that come from a file.
        let offered = Kind::ALL.into_iter().filter(|kind| !kind.counts_views());
        html! {
            <div class="board-adds">
                if props.layout.clusters.len() > 1 {
                    <p class="board-adds-to">{ text!("board.adds-to", design = faultline_texts::name(&self.name(props.cluster))) }</p>
                }
                <div class="board-palette" role="toolbar" aria-label={text!("board.palette")}
                    onkeydown={|event: KeyboardEvent| crate::menu::move_focus(&event, ".board-palette", "button")}>{ for offered.map(part) }</div>
            </div>
        }
    }
}
