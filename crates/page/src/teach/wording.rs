//! Looks up a graded lesson's questions and choices in the reader's language, with their formulas. Submissions are graded
//! against the original lesson, so a sheet quotes the original as plain text.

use crate::learn::words::line;
use faultline_learn::lesson::Lesson;
use faultline_learn::prediction::Ask;
use faultline_learn::text::{Inline, words};
use std::collections::BTreeMap;
use yew::prelude::*;

/// The wording to show, keyed by the original question and the original text.
#[derive(Default)]
pub struct Wording(BTreeMap<(String, String), Quoted>);

/// A text that a sheet quotes, and its language tag.
#[derive(Clone)]
pub struct Quoted {
    pub line: Vec<Inline>,
    pub language: String,
}

impl Quoted {
    pub fn plain(text: &str, language: &str) -> Quoted {
        Quoted { line: vec![Inline::Plain(text.to_string())], language: language.to_string() }
    }

    pub fn view(&self) -> Html {
        line(&with_formulas_only(&self.line), &Callback::noop())
    }
}

/// Returns a line whose links, terms and claims are plain text, because they work only inside their lesson.
fn with_formulas_only(line: &[Inline]) -> Vec<Inline> {
    let flat = |part: &Inline| match part {
        Inline::Formula(_) => vec![part.clone()],
        Inline::Emphasis(inner)
        | Inline::Strong(inner)
        | Inline::Link { text: inner, .. }
        | Inline::Term { text: inner, .. }
        | Inline::Coloured { text: inner, .. } => with_formulas_only(inner),
        _ => vec![Inline::Plain(words(std::slice::from_ref(part)))],
    };
    line.iter().flat_map(flat).collect()
}

impl Wording {
    /// Adds a lesson. `shown` is its translation, which has the same blocks, or else the lesson itself.
    pub fn add(&mut self, original: &Lesson, shown: &Lesson) {
        let language = shown.language.as_deref().unwrap_or("en");
        for (original, shown) in quoted(original).into_iter().zip(quoted(shown)) {
            for (text, line) in original.iter().zip(shown) {
                self.0.insert(
                    (words(&original[0]), words(text)),
                    Quoted { line, language: language.to_string() },
                );
            }
        }
    }

    /// Returns the wording of `text`, which belongs to the question `asked`.
    pub fn of(&self, asked: &str, text: &str) -> Quoted {
        self.0
            .get(&(asked.to_string(), text.to_string()))
            .cloned()
            .unwrap_or_else(|| Quoted::plain(text, "en"))
    }
}

/// Returns the texts that a sheet can quote of each prediction, task and question. The question comes first.
fn quoted(lesson: &Lesson) -> Vec<Vec<Vec<Inline>>> {
    let predictions = lesson.predictions().map(|asked| {
        let mut texts = vec![asked.question.clone()];
        match &asked.ask {
            Ask::Choice(choices) => texts.extend(choices.iter().map(|choice| choice.text.clone())),
            Ask::Number { unit, .. } => texts.push(vec![Inline::Plain(unit.clone())]),
        }
        texts
    });
    let tasks = lesson.tasks().map(|task| vec![task.goal.clone()]);
    let questions = lesson.questions().map(|asked| vec![asked.question.clone(), asked.answer.clone()]);
    predictions.chain(tasks).chain(questions).collect()
}
