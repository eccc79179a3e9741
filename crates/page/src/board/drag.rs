//! Drag and drop on the board, for mouse, pen and touch.

use super::palette::NewPart;
use super::selection::Selected;
use super::state::Editor;
use super::{BoardEditor, BoardEditors};
use faultline_board::Kind;
use faultline_board::layout::{Pair, Placed, place_seen};
use faultline_board::products::Product;
use faultline_board::wire::may_call;
use faultline_texts::text;
use wasm_bindgen::JsCast;
use web_sys::{Element, PointerEvent};

/// Minimum pointer movement, in pixels, for a press to become a drag.
const MOVED_MIN: f32 = 6.0;

#[derive(Clone, PartialEq, Debug)]
pub enum DragItem {
    /// A new part dragged from the palette.
    New(Kind, Option<Product>),
    /// The part with this key. Parts selected with it move too.
    Part(String),
    /// A new wire that starts at the part with this key.
    Wire(String),
    /// The note with this index.
    Note(usize),
    /// The dragged corner of a selection rectangle.
    Area,
}

/// A drag in progress. Positions are in pixels of the active board's picture.
#[derive(Clone, PartialEq, Debug)]
pub struct Drag {
    pub held: DragItem,
    pub from: Pair,
    pub at: Pair,
    pub is_moved: bool,
}

impl Drag {
    /// Returns the pointer's offset from the start of the drag.
    pub fn offset(&self) -> Pair {
        (self.at.0 - self.from.0, self.at.1 - self.from.1)
    }

    /// Returns the rectangle between the drag's start and the current pointer position.
    pub fn area(&self) -> Placed {
        let (across, down) = self.offset();
        Placed {
            at: (self.from.0 + across / 2.0, self.from.1 + down / 2.0),
            size: (across.abs(), down.abs()),
        }
    }
}

/// Returns whether two rectangles touch. A point counts as a rectangle of size zero.
pub fn touches(one: &Placed, other: &Placed) -> bool {
    (one.at.0 - other.at.0).abs() * 2.0 <= one.size.0 + other.size.0
        && (one.at.1 - other.at.1).abs() * 2.0 <= one.size.1 + other.size.1
}

impl Editor {
    pub(super) fn press(&mut self, held: DragItem, event: &PointerEvent) {
        if event.button() != 0 || !event.is_primary() {
            return;
        }
        if let Some(pressed) = event.target().and_then(|target| target.dyn_into::<Element>().ok()) {
            let _ = pressed.set_pointer_capture(event.pointer_id());
        }
        let at = self.point(event);
        self.drag = Some(Drag { held, from: at, at, is_moved: false });
    }

    /// Updates the drag from a pointer event. Returns whether the view must be redrawn.
    pub(super) fn follow_pointer(&mut self, all: &BoardEditors, event: &PointerEvent) -> bool {
        match event.type_().as_str() {
            "pointermove" => self.move_drag(event),
            "pointerup" if self.drag.is_some() => {
                self.move_drag(event);
                self.end_drag(&all.one(self.touched), event.shift_key());
                true
            }
            "pointerdown" if event.is_primary() => {
                self.has_dropped = false;
                false
            }
            // A second finger pinches, or the browser has taken the pointer to scroll.
            _ => self.drag.take().is_some(),
        }
    }

    fn move_drag(&mut self, event: &PointerEvent) -> bool {
        let Some(held) = self.drag.as_ref().map(|drag| &drag.held) else { return false };
        // A new part goes to the design that it is dragged over.
        if matches!(held, DragItem::New(..))
            && let Some(below) = self.surface_below(event)
        {
            self.touch(below);
        }
        let at = self.point(event);
        let Some(drag) = &mut self.drag else { return false };
        drag.at = at;
        drag.is_moved |= drag.offset().0.hypot(drag.offset().1) > MOVED_MIN;
        drag.is_moved
    }

    /// Ends a drag. With `adds` (Shift), a selection rectangle extends the current selection.
    fn end_drag(&mut self, props: &BoardEditor, adds: bool) {
        let Some(drag) = self.drag.take() else { return };
        if drag.held == DragItem::Area && !adds {
            self.selected = Selected::Nothing;
        }
        if !drag.is_moved {
            return;
        }
        let is_on_board = self.surface(props.cluster).is_some_and(|surface| surface.has(drag.at));
        let onto = self.part_at(props, drag.at);
        match &drag.held {
            DragItem::New(kind, product) if is_on_board => {
                let place = onto.is_none().then(|| place_seen(drag.at, self.size(props.cluster)));
                let product = product.map(|product| (product, None));
                self.take_from_palette(props, NewPart { kind: *kind, product, beside: onto, at: place });
            }
            DragItem::New(..) => {}
            DragItem::Part(key) => {
                match (onto.filter(|onto| onto != key), self.selected.with(key).as_slice()) {
                    (Some(onto), [_]) => self.join(props, key, &onto),
                    (_, moved) if is_on_board => self.move_parts(props, moved, drag.offset()),
                    _ => {}
                }
            }
            DragItem::Wire(from) => match onto {
                Some(to) => self.wire(props, from, &to),
                None => self.draw(props, from, |_| Err(text!("board.wire-to-nothing").to_string())),
            },
            DragItem::Note(number) => self.move_note(props, *number, drag.offset()),
            DragItem::Area => self.select_within(props, Some(drag.area())),
        }
        // The browser also fires a click after a drag.
        self.has_dropped = true;
    }

    /// Wires a dropped part to the part under it, in whichever direction is allowed.
    fn join(&mut self, props: &BoardEditor, key: &str, onto: &str) {
        let drawing = self.drawing(props);
        let may = drawing.kind(key).zip(drawing.kind(onto)).is_some_and(|(key, onto)| may_call(key, onto));
        let (from, to) = if may { (key, onto) } else { (onto, key) };
        self.wire(props, from, to);
    }

    /// Returns whether the current click is only the end of a drag, and clears that flag.
    pub(super) fn take_drag_click(&mut self) -> bool {
        std::mem::take(&mut self.has_dropped)
    }

    /// Returns the key of the part whose box contains the point.
    fn part_at(&self, props: &BoardEditor, at: Pair) -> Option<String> {
        let found =
            self.boxes(props).into_iter().find(|(_, place)| touches(place, &Placed { at, size: (0.0, 0.0) }));
        found.map(|(key, _)| key)
    }
}
