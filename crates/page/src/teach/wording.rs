//! Looks up a graded lesson's questions and choices in the reader's language. Submissions are graded against
//! the original lesson, so a sheet quotes the original.

use faultline_learn::lesson::Lesson;
use faultline_learn::prediction::Ask;
use faultline_learn::text::words;
use std::collections::BTreeMap;

/// The wording to show and its language tag, keyed by the original question and the original text.
#[derive(Default)]
pub struct Wording(BTreeMap<(String, String), (String, String)>);

impl Wording {
    /// Adds a lesson. `shown` is its translation, which has the same blocks, or else the lesson itself.
    pub fn add(&mut self, original: &Lesson, shown: &Lesson) {
        let language = shown.language.as_deref().unwrap_or("en");
        for (original, shown) in quoted(original).into_iter().zip(quoted(shown)) {
            for (text, shown) in original.iter().zip(shown) {
                self.0.insert((original[0].clone(), text.clone()), (shown, language.to_string()));
            }
        }
    }

    /// Returns the wording and language tag of `text`, which belongs to the question `asked`.
    pub fn of(&self, asked: &str, text: &str) -> (String, String) {
        let found = self.0.get(&(asked.to_string(), text.to_string())).cloned();
        found.unwrap_or_else(|| (text.to_string(), "en".to_string()))
    }
}

/// Returns the texts that a sheet can quote of each prediction, task and question. The question comes first.
fn quoted(lesson: &Lesson) -> Vec<Vec<String>> {
    let predictions = lesson.predictions().map(|asked| {
        let mut texts = vec![words(&asked.question)];
        match &asked.ask {
            Ask::Choice(choices) => texts.extend(choices.iter().map(|choice| words(&choice.text))),
            Ask::Number { unit, .. } => texts.push(unit.clone()),
        }
        texts
    });
    let tasks = lesson.tasks().map(|task| vec![words(&task.goal)]);
    let questions = lesson.questions().map(|asked| vec![words(&asked.question), words(&asked.answer)]);
    predictions.chain(tasks).chain(questions).collect()
}
