//! Free-standing text notes on the board.

use super::NOTES_MAX;
use super::drawing::{Drawing, Position, fields, inner, place_of, written};
use faultline_texts::text;
use serde_json::Value;

/// Longest note, in characters.
pub const NOTE_CHARS_MAX: usize = 400;

#[derive(Clone, PartialEq, Debug)]
pub struct Note {
    pub at: Position,
    pub text: String,
}

impl Drawing {
    pub fn notes(&self) -> Vec<Note> {
        let notes = self.design()["board"]["notes"].as_array().map_or(&[][..], Vec::as_slice);
        let note = |note: &Value| {
            Some(Note {
                at: place_of(&note["at"])?,
                text: note["text"].as_str().unwrap_or_default().to_string(),
            })
        };
        notes.iter().filter_map(note).collect()
    }

    /// Adds a note to the board. Fails if the board already has the maximum number of notes.
    pub fn add_note(&mut self, note: Note) -> Result<(), String> {
        let mut notes = self.notes();
        if notes.len() >= NOTES_MAX {
            return Err(text!("board.too-many-notes", most = NOTES_MAX));
        }
        notes.push(note);
        self.write_notes(&notes);
        Ok(())
    }

    /// Edits the note with this index. A note whose text becomes blank is removed.
    pub fn change_note(&mut self, number: usize, change: impl FnOnce(&mut Note)) {
        let mut notes = self.notes();
        if let Some(note) = notes.get_mut(number) {
            change(note);
        }
        notes.retain(|note| !note.text.trim().is_empty());
        self.write_notes(&notes);
    }

    fn write_notes(&mut self, notes: &[Note]) {
        let note = |note: &Note| {
            let text: String = note.text.chars().take(NOTE_CHARS_MAX).collect();
            let mut value = Value::Null;
            fields(&mut value).insert("at".to_string(), written(note.at));
            fields(&mut value).insert("text".to_string(), Value::String(text));
            value
        };
        let notes = notes.iter().map(note).collect();
        *inner(inner(self.design_mut(), "board"), "notes") = Value::Array(notes);
    }
}
