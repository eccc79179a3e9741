//! What a pointer holds, and what comes of letting it go: by mouse, pen and finger alike.

use super::selection::Selected;
use super::state::Editor;
use super::{BoardEditor, BoardEditors};
use faultline_board::Kind;
use faultline_board::layout::{Pair, Placed, place_seen};
use faultline_board::wire::may_call;
use faultline_texts::text;
use wasm_bindgen::JsCast;
use web_sys::{Element, PointerEvent};

/// A pointer that has moved less than this, in pixels, was only pressed.
const MOVED_MIN: f32 = 6.0;

#[derive(Clone, PartialEq, Debug)]
pub enum Held {
    /// Of the palette.
    New(Kind),
    /// By its key. All that are selected with it move with it.
    Part(String),
    /// A wire that begins at a part.
    Wire(String),
    /// By its number.
    Note(usize),
    /// A corner of the box that selects.
    Area,
}

/// A pointer that holds something. Places are those of the picture that was touched last, in pixels.
#[derive(Clone, PartialEq, Debug)]
pub struct Hand {
    pub held: Held,
    pub from: Pair,
    pub at: Pair,
    pub is_moved: bool,
}

impl Hand {
    /// How far it has come.
    pub fn way(&self) -> Pair {
        (self.at.0 - self.from.0, self.at.1 - self.from.1)
    }

    /// The box between where it was pressed and where it is.
    pub fn area(&self) -> Placed {
        let (across, down) = self.way();
        Placed {
            at: (self.from.0 + across / 2.0, self.from.1 + down / 2.0),
            size: (across.abs(), down.abs()),
        }
    }
}

/// Whether two boxes touch. A point is a box without a size.
pub fn touches(one: &Placed, other: &Placed) -> bool {
    (one.at.0 - other.at.0).abs() * 2.0 <= one.size.0 + other.size.0
        && (one.at.1 - other.at.1).abs() * 2.0 <= one.size.1 + other.size.1
}

impl Editor {
    pub(super) fn press(&mut self, held: Held, event: &PointerEvent) {
        if event.button() != 0 || !event.is_primary() {
            return;
        }
        if let Some(pressed) = event.target().and_then(|target| target.dyn_into::<Element>().ok()) {
            let _ = pressed.set_pointer_capture(event.pointer_id());
        }
        let at = self.point(event);
        self.hand = Some(Hand { held, from: at, at, is_moved: false });
    }

    /// Whether there is something new to see.
    pub(super) fn follow_pointer(&mut self, all: &BoardEditors, event: &PointerEvent) -> bool {
        match event.type_().as_str() {
            "pointermove" => self.move_hand(event),
            "pointerup" if self.hand.is_some() => {
                self.move_hand(event);
                self.let_go(&all.one(self.touched), event.shift_key());
                true
            }
            "pointerdown" if event.is_primary() => {
                self.has_dropped = false;
                false
            }
            // A second finger pinches, or the browser has taken the pointer to scroll.
            _ => self.hand.take().is_some(),
        }
    }

    fn move_hand(&mut self, event: &PointerEvent) -> bool {
        let Some(held) = self.hand.as_ref().map(|hand| &hand.held) else { return false };
        // A new part belongs to the design above which it is held.
        if matches!(held, Held::New(_))
            && let Some(below) = self.ground_below(event)
        {
            self.touch(below);
        }
        let at = self.point(event);
        let Some(hand) = &mut self.hand else { return false };
        hand.at = at;
        hand.is_moved |= hand.way().0.hypot(hand.way().1) > MOVED_MIN;
        hand.is_moved
    }

    /// With Shift, a box selects beside what is selected already.
    fn let_go(&mut self, props: &BoardEditor, adds: bool) {
        let Some(hand) = self.hand.take() else { return };
        if hand.held == Held::Area && !adds {
            self.selected = Selected::Nothing;
        }
        if !hand.is_moved {
            return;
        }
        let is_on_board = self.ground(props.cluster).is_some_and(|ground| ground.has(hand.at));
        let onto = self.part_at(props, hand.at);
        match &hand.held {
            Held::New(kind) if is_on_board => {
                let place = onto.is_none().then(|| place_seen(hand.at, self.size(props.cluster)));
                self.add(props, *kind, onto, place);
            }
            Held::New(_) => {}
            Held::Part(key) => match (onto.filter(|onto| onto != key), self.selected.with(key).as_slice()) {
                (Some(onto), [_]) => self.join(props, key, &onto),
                (_, moved) if is_on_board => self.move_parts(props, moved, hand.way()),
                _ => {}
            },
            Held::Wire(from) => match onto {
                Some(to) => self.wire(props, from, &to),
                None => self.draw(props, from, |_| Err(text!("board.wire-to-nothing").to_string())),
            },
            Held::Note(number) => self.move_note(props, *number, hand.way()),
            Held::Area => self.select_within(props, Some(hand.area())),
        }
        // The browser takes it for a click, too.
        self.has_dropped = true;
    }

    /// A part that was let go over another is wired to it, whichever of them may call the other.
    fn join(&mut self, props: &BoardEditor, key: &str, onto: &str) {
        let drawing = self.drawing(props);
        let may = drawing.kind(key).zip(drawing.kind(onto)).is_some_and(|(key, onto)| may_call(key, onto));
        let (from, to) = if may { (key, onto) } else { (onto, key) };
        self.wire(props, from, to);
    }

    /// Whether the click that is heard is the end of a movement.
    pub(super) fn has_let_go(&mut self) -> bool {
        std::mem::take(&mut self.has_dropped)
    }

    /// The part whose box a point lies in.
    fn part_at(&self, props: &BoardEditor, at: Pair) -> Option<String> {
        let found =
            self.boxes(props).into_iter().find(|(_, place)| touches(place, &Placed { at, size: (0.0, 0.0) }));
        found.map(|(key, _)| key)
    }
}
