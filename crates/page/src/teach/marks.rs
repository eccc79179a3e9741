//! The teacher's points for free-text answers, stored in the browser for when the same files are dropped
//! again.

use super::state::{Message, Teach};
use crate::language;
use crate::storage::{self, keys::MARKS};
use faultline_learn::grades::book::Book;
use faultline_learn::grades::sheet::Sheet;
use faultline_learn::grading::Part;
use faultline_texts::text;
use std::collections::BTreeMap;
use web_sys::HtmlInputElement;
use yew::prelude::*;

/// Returns the teacher's points. They are keyed by [`Sheet::answer_key`], which contains neither a name nor an answer.
fn kept() -> BTreeMap<String, f64> {
    storage::read(MARKS).unwrap_or_default()
}

/// Restores each answer's stored points, unless they exceed the question's current weight.
pub fn recall(book: &mut Book) {
    let kept = kept();
    for sheet in &mut book.sheets {
        let points = |part: &Part| Some((part.id.clone(), *kept.get(&sheet.answer_key(part))?));
        for (question, points) in Vec::from_iter(sheet.written_answers().filter_map(points)) {
            sheet.mark(&question, Some(points));
        }
    }
}

impl Teach {
    /// Sets and stores the points typed for an answer. Empty text clears them. The error is a message for the
    /// teacher.
    pub fn mark(&mut self, place: usize, question: &str, typed: &str) -> Result<(), String> {
        let Some(sheet) = self.book.as_mut().and_then(|book| book.sheets.get_mut(place)) else {
            return Ok(());
        };
        let Some(part) = sheet.written_answers().find(|part| part.id == question) else { return Ok(()) };
        let (key, wrong) = (sheet.answer_key(part), text!("teach.mark-wrong", most = part.weight));
        let typed = typed.trim().replace(',', ".");
        let points = (!typed.is_empty()).then(|| typed.parse().unwrap_or(f64::NAN));
        if !sheet.mark(question, points) {
            return Err(wrong);
        }
        let is_kept = storage::update(MARKS, |all: &mut BTreeMap<String, f64>| {
            all.remove(&key);
            all.extend(points.map(|points| (key, points)));
        });
        if is_kept { Ok(()) } else { Err(text!("teach.mark-not-kept").to_string()) }
    }

    /// Renders the input for the points of one free-text answer.
    pub fn mark_field(&self, place: usize, sheet: &Sheet, part: &Part) -> Html {
        let question = part.id.clone();
        let onchange = self.send.reform(move |event: Event| {
            Message::Mark(place, question.clone(), event.target_unchecked_into::<HtmlInputElement>().value())
        });
        let written = |points: &f64| points.to_string().replace('.', &language::decimal_mark().to_string());
        let value = sheet.marks.get(&part.id).map(written).unwrap_or_default();
        let wrong =
            self.wrong_mark.as_ref().filter(|(sheet, question, _)| *sheet == place && *question == part.id);
        html! {
            <>
                <label class="in-a-row">
                    { text!("teach.mark", student = sheet.student) }
                    <input type="text" inputmode="decimal" size="4" {value} {onchange} />
                    { text!("teach.mark-of", most = part.weight) }
                </label>
                if let Some((.., why)) = wrong { <p class="refusal" role="alert">{ why.clone() }</p> }
            </>
        }
    }
}
