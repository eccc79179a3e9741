//! The palette of parts, which can be searched by product and by role. All designs share one palette, which adds to the
//! active design and takes its colour.

use super::act::Act;
use super::drag::DragItem;
use super::state::Editor;
use super::{BoardEditor, systems};
use crate::campaign::offered::is_offered;
use faultline_board::products::{Product, find};
use faultline_board::{Kind, Position};
use faultline_scenario::systems::System;
use faultline_texts::text;
use std::rc::Rc;
use web_sys::{HtmlInputElement, MouseEvent, PointerEvent};
use yew::prelude::*;

/// A part that is about to be put on the board.
#[derive(Clone)]
pub struct NewPart {
    pub kind: Kind,
    /// The product whose name it gets, and the system whose defaults it gets.
    pub product: Option<(Product, Option<Rc<System>>)>,
    pub beside: Option<String>,
    pub at: Option<Position>,
}

impl Editor {
    pub(super) fn palette(&self, props: &BoardEditor) -> Html {
        let (products, kinds) = find(&self.sought_part);
        let kinds = Vec::from_iter(
            kinds.into_iter().filter(|kind| !self.sought_part.is_empty() || is_offered(kind.name())),
        );
        let entries = products.iter().map(|product| (product.kind, Some(*product)));
        let entries = entries.chain(kinds.iter().map(|kind| (*kind, None)));
        let entry = |(place, (kind, product)): (usize, (Kind, Option<Product>))| {
            let press =
                self.act.reform(move |event: PointerEvent| Act::Press(DragItem::New(kind, product), event));
            let add = self.act.reform(move |_: MouseEvent| Act::Add(kind, product));
            let name = product.map_or(kind.title(), |product| product.name);
            html! {
                // The palette is a single tab stop, and the arrow keys move within it.
                <button key={name} title={(kind.spec().about)()} tabindex={if place == 0 { "0" } else { "-1" }} onpointerdown={press} onclick={add}>
                    <svg viewBox="0 0 30 24" width="30" height="24" aria-hidden="true"><path d={kind.spec().icon} /></svg><span>{ name }</span>
                    { for product.map(|product| html! { <small>{ product.caption() }</small> }) }
                </button>
            }
        };
        let oninput = self.act.reform(|event: InputEvent| {
            Act::SeekPart(event.target_unchecked_into::<HtmlInputElement>().value())
        });
        html! {
            <div class="board-adds">
                if props.layout.clusters.len() > 1 {
                    <p class="board-adds-to">{ text!("board.adds-to", design = faultline_texts::name(&self.name(props.cluster))) }</p>
                }
                <input type="search" class="board-seek" maxlength="40" value={self.sought_part.clone()} {oninput}
                    placeholder={text!("board.seek.hint")} aria-label={text!("board.seek")} title={text!("board.seek")} />
                if products.is_empty() && kinds.is_empty() { <p class="board-adds-to" role="status">{ text!("board.seek.none") }</p> }
                <div class="board-palette" role="toolbar" aria-label={text!("board.palette")}
                    onkeydown={|event: KeyboardEvent| crate::menu::move_focus(&event, ".board-palette", "button")}>{ for entries.enumerate().map(entry) }</div>
            </div>
        }
    }

    /// Adds a part from the palette. A product first loads the defaults of its system.
    pub(super) fn take_from_palette(&mut self, props: &BoardEditor, part: NewPart) {
        self.sought_part.clear();
        let Some((product, _)) = part.product.clone().filter(|(product, _)| !product.system.is_empty())
        else {
            return self.add(props, part);
        };
        let act = self.act.clone();
        yew::platform::spawn_local(async move {
            let system = |all: Vec<Rc<System>>| all.into_iter().find(|system| system.name == product.system);
            let loaded = systems::load(product.kind.name()).await.map(system);
            act.emit(Act::AddLoaded(
                loaded.map(|system| NewPart { product: Some((product, system)), ..part }),
            ));
        });
    }
}
