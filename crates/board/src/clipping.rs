//! Copying parts, and pasting them into the same design or another.

use super::BOARD;
use super::drawing::{Drawing, Position, ends, inner, list};
use super::kind::Kind;
use faultline_texts::text;
use serde_json::{Value, json};

/// The vertical gap on the design board between copied components and their pasted copies.
const ROW_GAP: f32 = 110.0;

/// The clipboard's contents: copied parts with their settings and positions, and the wires between them.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Clipping {
    parts: Vec<(String, Kind, Value, Option<Position>)>,
    /// The regions of each copied part, as a comma-separated list.
    regions: Vec<String>,
    wires: Vec<Value>,
}

impl Drawing {
    pub fn copy(&self, keys: &[String]) -> Clipping {
        let parts = keys.iter().filter_map(|key| self.part(key));
        let is_copied = |key: &str| keys.iter().any(|copied| copied == key);
        let is_between =
            |wire: &&Value| ends(wire).is_some_and(|(from, to)| is_copied(from) && is_copied(to));
        Clipping {
            regions: parts.clone().map(|part| self.regions_of(part.key)).collect(),
            parts: parts
                .map(|part| (part.key.to_string(), part.kind, part.section_of_copy(), self.place(part.key)))
                .collect(),
            wires: self.with_stated_meanings().design()["wires"]
                .as_array()
                .into_iter()
                .flatten()
                .filter(is_between)
                .cloned()
                .collect(),
        }
    }

    /// Pastes copied parts, and returns the keys of the new parts. On error, the drawing is unchanged.
    pub fn paste(&mut self, clipping: &Clipping) -> Result<Vec<String>, String> {
        let mut pasted = self.clone();
        let mut keys = Vec::new();
        let shift = self.shift_for(clipping);
        for ((_, kind, section, place), regions) in clipping.parts.iter().zip(&clipping.regions) {
            if kind.is_counting() && self.counts_views() {
                return Err(text!("board.one-counting-service").to_string());
            }
            let key = pasted.put(*kind, section.clone())?;
            pasted.make_name_unique(&key);
            pasted.set_regions(&key, regions);
            if let Some((x, y)) = *place {
                pasted.move_to(&key, (x, y + shift));
            }
            keys.push(key);
        }
        let new_key = |old: &str| {
            clipping.parts.iter().position(|(key, ..)| key == old).map(|place| keys[place].as_str())
        };
        for wire in &clipping.wires {
            let Some((from, to)) = ends(wire).and_then(|(from, to)| new_key(from).zip(new_key(to))) else {
                continue;
            };
            let mut wire = wire.clone();
            if wire.is_object() {
                (wire["from"], wire["to"]) = (from.into(), to.into());
            } else {
                wire = json!([from, to]);
            }
            list(inner(pasted.design_mut(), "wires")).push(wire);
        }
        *self = pasted;
        Ok(keys)
    }

    /// Returns the vertical offset that keeps pasted components from overlapping their originals. The offset
    /// is upward if there is more room there.
    fn shift_for(&self, clipping: &Clipping) -> f32 {
        if clipping.parts.iter().all(|(key, .., place)| self.place(key) != *place) {
            return 0.0;
        }
        let heights = || clipping.parts.iter().filter_map(|(.., place)| *place).map(|(_, y)| y);
        let (top, bottom) = (heights().fold(BOARD.1, f32::min), heights().fold(0.0, f32::max));
        let distance = bottom - top + ROW_GAP;
        if BOARD.1 - bottom >= top.min(distance) { distance } else { -distance }
    }

    /// Appends a number to a part's name if another part has the same name, so that the run's narration can
    /// tell them apart.
    pub(super) fn make_name_unique(&mut self, key: &str) {
        let is_taken =
            |name: &String| self.parts().iter().any(|part| part.key != key && self.name(part.key) == *name);
        let name = self.name(key);
        if is_taken(&name) {
            let free = (2..).map(|number| format!("{name} {number}")).find(|name| !is_taken(name));
            self.rename(key, &free.unwrap_or_default());
        }
    }
}
