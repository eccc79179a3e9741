//! Text notes on the board, edited in place and dragged like parts.

use super::BoardEditor;
use super::act::Act;
use super::drag::DragItem;
use super::in_place::{InPlace, Typing};
use super::layer::Layer;
use super::state::Editor;
use faultline_board::layout::{Pair, place_seen, seen};
use faultline_board::{NOTE_CHARS_MAX, Note};
use faultline_picture::lettering::wrapped;
use faultline_texts::text;
use yew::prelude::*;

/// Maximum line width of a note on the diagram, in pixels. The next two constants are its font size and line
/// height.
const WIDTH: f32 = 260.0;
const LETTERS: f32 = 13.0;
const LINE: f32 = 17.0;
/// Minimum width and height of a note that must remain inside the drawing area, in pixels.
const SEEN: Pair = (60.0, 20.0);

impl Editor {
    /// Adds a note at a position in the picture, or by default below the other notes at the top left.
    pub(super) fn add_note(&mut self, props: &BoardEditor, at: Option<Pair>) {
        let (number, size) = (self.drawing(props).notes().len(), self.size(props.cluster));
        let at = within(at.unwrap_or((20.0, 56.0 + 28.0 * number as f32)), size);
        self.draw(props, "", |drawing| {
            drawing.add_note(Note { at: place_seen(at, size), text: text!("board.new-note").to_string() })?;
            Ok(String::new())
        });
        self.typing = (self.drawing(props).notes().len() > number).then_some(Typing::NewNote(number));
    }

    pub(super) fn change_note(&mut self, props: &BoardEditor, number: usize, change: impl FnOnce(&mut Note)) {
        self.draw(props, "", |drawing| {
            drawing.change_note(number, change);
            Ok(String::new())
        });
    }

    pub(super) fn move_note(&mut self, props: &BoardEditor, number: usize, (across, down): Pair) {
        let size = self.size(props.cluster);
        self.change_note(props, number, |note| {
            let (x, y) = seen(note.at, size);
            note.at = place_seen(within((x + across, y + down), size), size);
        });
    }
}

fn within((x, y): Pair, (width, height): Pair) -> Pair {
    (x.min(width - SEEN.0).max(8.0), y.min(height - 6.0).max(SEEN.1))
}

impl Layer<'_> {
    fn note_id(&self, number: usize) -> String {
        format!("note-{}-{number}", self.props.cluster)
    }

    pub(super) fn note(&self, (number, note): (usize, &Note)) -> Html {
        let (x, y) = seen(note.at, self.surface.size);
        let (across, down) = self
            .drag()
            .filter(|drag| drag.held == DragItem::Note(number))
            .map_or((0.0, 0.0), |drag| drag.offset());
        let lines = wrapped(&note.text, WIDTH.min(self.surface.size.0 - x).max(SEEN.0), LETTERS);
        let widest = lines
            .iter()
            .map(|line| faultline_picture::lettering::width_of(line, LETTERS))
            .fold(24.0, f32::max);
        let line = |(row, line): (usize, &String)| html! { <text y={(LINE * row as f32).to_string()}>{ line.clone() }</text> };
        let is_typed =
            matches!(self.typing(), Some(Typing::Note(typed) | Typing::NewNote(typed)) if *typed == number);
        html! {
            <g id={self.note_id(number)} class={classes!("board-note", is_typed.then_some("typed"))} transform={format!("translate({:.1},{:.1})", x + across, y + down)}
                tabindex="0" role="button" aria-label={text!("board.note-says", words = note.text)}
                onclick={self.act.reform(move |_| Act::Type(Some(Typing::Note(number))))}
                onpointerdown={self.act.reform(move |event| Act::Press(DragItem::Note(number), event))}
                onkeydown={self.act.reform(move |event| Act::Key(Some(DragItem::Note(number)), event))}>
                <rect x="-6" y={(-LINE).to_string()} width={(widest + 12.0).to_string()} height={(LINE * lines.len() as f32 + 9.0).to_string()} rx="5" />
                { for lines.iter().enumerate().map(line) }
            </g>
        }
    }

    /// Renders a note's edit field. It saves at each pause too, because a note is often the last thing typed.
    pub(super) fn note_field(&self, number: usize, note: &Note) -> Html {
        let (x, y) = seen(note.at, self.surface.size);
        let paused = self.act.reform(move |text| Act::ChangeNote(number, text));
        let is_placeholder = self.typing() == Some(&Typing::NewNote(number));
        html! {
            <InPlace key={number} at={((x - 7.0).min(self.surface.size.0 - WIDTH).max(0.0), y - LINE - 2.0)} width={WIDTH} label={text!("board.note", number = (number + 1))}
                text={note.text.clone()} chars_max={NOTE_CHARS_MAX} back_to={self.note_id(number)} {is_placeholder} is_kept=true done={self.when_typed(paused.clone())} {paused} />
        }
    }
}
