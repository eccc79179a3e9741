//! The UI for generated exercises. It is generic over the kinds, which are in [`faultline_exercise`].
//!
//! A [`card`] shows one exercise with its [`diagram`] and [`fields`]. [`endless`] shows one card after
//! another, [`pages`] has the pages under `#/exercise`, and [`sheet`] prints. This file stores the student's
//! results.

mod card;
mod diagram;
mod endless;
mod fields;
mod pages;
mod sheet;

pub use card::{Card, Mode, WorkedExample};
pub use endless::{LessonExercises, level_name};
pub use pages::{KindPage, KindsPage, RepeatPage};
pub use sheet::ExerciseSheet;

use crate::storage::{
    self,
    keys::{EXERCISES, TALLY},
};
use crate::study::random_seed;
use faultline_learn::practice::{Draw, PracticeLog};
use faultline_texts::text;
use yew::prelude::*;

fn log() -> PracticeLog {
    storage::read(EXERCISES).unwrap_or_default()
}

fn now_s() -> u64 {
    (js_sys::Date::now() / 1e3) as u64
}

/// Records the result of an exercise in the practice log.
pub fn note(draw: Draw, is_right: bool) {
    let browser = storage::read_text(TALLY).unwrap_or_else(|| random_seed().to_string());
    storage::write_text(TALLY, &browser);
    storage::update(EXERCISES, |log: &mut PracticeLog| log.note(&browser, draw, is_right, now_s()));
}

pub fn is_begun() -> bool {
    storage::read_text(EXERCISES).is_some()
}

/// Renders a link to the missed exercises that are due for repetition, if there are any.
pub fn repeats_due() -> Html {
    let count = log().repeats().iter().filter(|(_, repeat)| repeat.due_s <= now_s()).count();
    html! { if count > 0 { <a class="button repeat" href="#/exercise/repeat">{ text!("exercises.repeat-due", count) }</a> } }
}
