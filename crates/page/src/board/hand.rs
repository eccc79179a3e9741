//! What a pointer holds, and what comes of letting it go: by mouse, pen and finger alike.

use super::BoardEditor;
use super::state::{Act, Editor};
use crate::picture::boxes;
use faultline_board::Kind;
use faultline_board::layout::{Pair, place_seen};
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
    /// By its key.
    Part(String),
    /// A wire that begins at a part.
    Wire(String),
}

/// A pointer that holds something. Places are those of the picture that was touched last, in pixels.
#[derive(Clone, PartialEq, Debug)]
pub struct Hand {
    pub held: Held,
    pub from: Pair,
    pub at: Pair,
    pub is_moved: bool,
}

impl Editor {
    pub(super) fn press(&mut self, held: Held, event: &PointerEvent) {
        if event.button() != 0 {
            return;
        }
        if let Some(pressed) = event.target().and_then(|target| target.dyn_into::<Element>().ok()) {
            let _ = pressed.set_pointer_capture(event.pointer_id());
        }
        self.has_dropped = false;
        let at = self.point(event);
        self.hand = Some(Hand { held, from: at, at, is_moved: false });
    }

    /// Whether there is something new to see.
    pub(super) fn move_hand(&mut self, event: &PointerEvent) -> bool {
        // A new part belongs to the design above which it is held.
        if matches!(&self.hand, Some(Hand { held: Held::New(_), .. }))
            && let Some(below) = self.ground_below(event)
        {
            self.touch(below);
        }
        let at = self.point(event);
        let Some(hand) = &mut self.hand else { return false };
        hand.at = at;
        let (x, y) = (at.0 - hand.from.0, at.1 - hand.from.1);
        hand.is_moved |= x * x + y * y > MOVED_MIN * MOVED_MIN;
        hand.is_moved
    }

    pub(super) fn let_go(&mut self, props: &BoardEditor) {
        let Some(hand) = self.hand.take().filter(|hand| hand.is_moved) else { return };
        let is_on_board = self.ground(props.cluster).is_some_and(|ground| ground.has(hand.at));
        let onto = self.part_at(props, hand.at);
        match hand.held {
            Held::New(kind) if is_on_board => {
                let place = onto.is_none().then(|| place_seen(hand.at, self.size(props.cluster)));
                self.add(props, kind, onto, place);
            }
            Held::Part(key) => match onto.filter(|onto| *onto != key) {
                Some(onto) => self.join(props, &key, &onto),
                None if is_on_board => self.move_part(props, &key, hand.at),
                None => {}
            },
            Held::Wire(from) => match onto {
                Some(to) => self.act.emit(Act::Wire(from, to)),
                None => self.draw(props, &from, |_| Err(text!("board.wire-to-nothing").to_string())),
            },
            Held::New(_) => {}
        }
        // The browser takes it for a click, too.
        self.has_dropped = true;
    }

    /// A part that was let go over another is wired to it, whichever of them may call the other.
    fn join(&mut self, props: &BoardEditor, key: &str, onto: &str) {
        let drawing = self.drawing(props);
        let may = drawing.kind(key).zip(drawing.kind(onto)).is_some_and(|(key, onto)| may_call(key, onto));
        let (from, to) = if may { (key, onto) } else { (onto, key) };
        self.act.emit(Act::Wire(from.to_string(), to.to_string()));
    }

    /// Whether the click that is heard is the end of a movement.
    pub(super) fn has_let_go(&mut self) -> bool {
        std::mem::take(&mut self.has_dropped)
    }

    /// The part whose box a point lies in.
    pub(super) fn part_at(&self, props: &BoardEditor, (x, y): Pair) -> Option<String> {
        let cluster = self.cluster(props)?;
        let placed = boxes(cluster, self.size(props.cluster));
        let mut parts = cluster.parts.iter().zip(&placed);
        let found = parts.find(|(_, place)| {
            (x - place.at.0).abs() <= place.size.0 / 2.0 && (y - place.at.1).abs() <= place.size.1 / 2.0
        });
        found.map(|(part, _)| part.key.clone())
    }
}
