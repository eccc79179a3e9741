//! A lesson: a file that a teacher writes by hand, and that a site shows as it is.
//!
//! `static/lessons/*.md` is markdown behind a front matter in TOML. Several kinds of fenced blocks live in it, their
//! fields in TOML too (a hint is markdown):
//!
//! ````text
//! +++
//! title = "Quorums"
//! about = "Which reads are old, and why two numbers decide it?"
//! minutes = 10
//! +++
//! A zone is cut off. Its readers go on, and read old data: [347](#cut "[R 1, W 1].stale_reads") times.
//!
//! ```predict
//! question = "What do readers in the zone get?"
//! choices = [
//!   { text = "Errors", when = "[R 1, W 1].operations.failed > 100" },
//!   { text = "Old data" },
//! ]
//! right = "They do."
//! wrong = "They get answers, and these are old."
//! ```
//! ```figure
//! id = "cut"
//! scenario = "quorum-partition"
//! clusters = ["R 1, W 1"]
//! switches = ["clusters[0].r", "clusters[0].w"]
//! assumes = "Three zones, a copy in each."
//! ```
//! ```task
//! goal = "Read nothing old, cut or not."
//! reached = "[R 1, W 1].stale_reads == 0"
//! solution.changes = { "clusters[0].r" = 2, "clusters[0].w" = 2 }
//! ```
//! ```question
//! question = "Why is R + W > N enough?"
//! answer = "Every read asks a replica that has the newest write."
//! ```
//! ```hint
//! How many replicas have the newest write? How many does a read ask?
//! ```
//! ````
//!
//! - A figure is a [`Figure`] with a name and what it takes for granted. Its run is the one that nobody touches, to
//!   its `until_ms` or its end.
//! - A figure that is `like` one before it has all its fields, but for those that it sets; changes are added.
//! - A change to `"off"` takes a part away, such as retries: what is `null` in a scenario.
//! - A prediction is about the next figure, a task about the last one before it, unless `figure` names another.
//! - Several steps are several tasks.
//! - A `worked-example` is a generated exercise that is shown with its solution.
//! - A prediction, task or question is worth one point, or its `weight`.
//! - A link to a figure or task is a [claim](super::claim): true of its run.
//! - A link to `glossary` explains a word; one to `quorums.md` leads to another lesson.
//!
//! **To add a kind of block to lessons.** What it says in this file, how it is read in `crates/learn/src/lesson/reading.rs`, how it looks in `crates/page/src/learn/lesson.rs` and
//! on paper in `crates/page/src/learn/sheet.rs`, what is kept of it in `crates/page/src/learn/progress.rs`. Tests:
//! `crates/learn/tests/suite/lesson_format.rs`, `tests/browser/learn.test.mjs`.

mod reading;

use super::figure::Figure;
use super::mistake::Mistake;
use super::notation::Notation;
use super::prediction::{Ask, Prediction};
use super::question::Question;
use super::task::Task;
use super::text::{Inline, Text, lines, parts};
use super::walkthrough::RunResults;
use faultline_exercise::Level;
use serde::{Deserialize, Serialize};
use std::ops::Range;

/// Longest lesson.
pub const LESSON_BYTES_MAX: usize = 256 << 10;
/// Paragraphs, figures and all else that stands in one.
pub const BLOCKS_MAX: usize = 500;
/// Lists and quotes within each other.
pub const NESTING_MAX: usize = 6;
/// Answers to choose from.
pub const CHOICES_MAX: usize = 8;

/// The kinds of fenced blocks that mean something.
pub const BLOCK_KINDS: [&str; 6] = ["figure", "predict", "task", "question", "hint", "worked-example"];

/// How a lesson's file is shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Layout {
    /// As one long page.
    #[default]
    Lesson,
    /// [Step by step](super::walkthrough).
    Walkthrough,
}

/// A lesson as a view walks it.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Lesson {
    pub title: String,
    /// What it answers, in a sentence.
    pub about: String,
    /// The textbook's term for its subject, which is shown before the title. It may be empty.
    pub topic: String,
    /// The heading under which it is listed. It may be empty.
    pub chapter: String,
    /// The names of the lessons to read first.
    pub builds_on: Vec<String>,
    /// How long it takes.
    pub minutes: u32,
    /// The tag of its language, such as `de`, if it names one.
    pub language: Option<String>,
    pub notation: Notation,
    pub layout: Layout,
    /// Whether the page offers its answers for printing.
    pub has_answer_sheet: bool,
    /// Mistakes that do not keep it from opening.
    #[serde(skip)]
    pub flaws: Vec<Mistake>,
    pub blocks: Vec<Block>,
    /// Of its text: hand-ins name the lesson as it was.
    pub hash: u64,
    /// The hash of what is graded in it, whatever its prose says.
    pub asks: u64,
    /// Hashes of former texts that ask the same, 16 hexadecimal digits each: hand-ins that name them are graded all the same.
    pub earlier: &'static [&'static str],
    /// The lesson as it was while it asked something else: hand-ins of that time are graded by it. It may have a former
    /// version of its own.
    pub former: Option<Box<Lesson>>,
}

/// A part of a lesson.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Block {
    Text(Text),
    Figure(Box<LiveFigure>),
    Predict(Prediction),
    Task(Task),
    Question(Question),
    /// Folded; belongs to the block before it.
    Hint(Vec<Text>),
    Example(Example),
}

/// A generated exercise that is shown with its solution.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Example {
    pub kind: String,
    pub level: Level,
    pub seed: u64,
}

/// A figure of a lesson.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct LiveFigure {
    pub id: String,
    pub figure: Figure,
    /// What it takes for granted, to stand beside it.
    pub assumes: Vec<Inline>,
    /// In a walkthrough: the results of its run, as the file states them.
    pub results: Option<RunResults>,
    pub line: usize,
}

impl Lesson {
    /// Its first line in lists and on its page: the topic, or else the title.
    pub fn heading(&self) -> &str {
        if self.topic.is_empty() { &self.title } else { &self.topic }
    }

    pub fn figures(&self) -> impl Iterator<Item = &LiveFigure> {
        self.blocks.iter().filter_map(|block| match block {
            Block::Figure(figure) => Some(&**figure),
            _ => None,
        })
    }

    pub fn predictions(&self) -> impl Iterator<Item = &Prediction> {
        self.blocks.iter().filter_map(|block| match block {
            Block::Predict(prediction) => Some(prediction),
            _ => None,
        })
    }

    /// Those that are handed in and graded.
    pub fn tasks(&self) -> impl Iterator<Item = &Task> {
        self.all_tasks().filter(|task| !task.is_practice)
    }

    /// The same, and those for practice.
    pub fn all_tasks(&self) -> impl Iterator<Item = &Task> {
        self.blocks.iter().filter_map(|block| match block {
            Block::Task(task) => Some(task),
            _ => None,
        })
    }

    pub fn questions(&self) -> impl Iterator<Item = &Question> {
        self.blocks.iter().filter_map(|block| match block {
            Block::Question(question) => Some(question),
            _ => None,
        })
    }

    pub fn figure(&self, id: &str) -> Option<&LiveFigure> {
        self.figures().find(|figure| figure.id == id)
    }

    /// Whether a task is solved by hand, in a figure with a script.
    pub fn is_puzzle(&self, task: &Task) -> bool {
        self.figure(&task.figure).is_some_and(|live| live.figure.script.is_some())
    }

    /// The places of the text that discusses the task at a place: all of it up to the next heading. Text that another exercise or
    /// figure follows may introduce that one, and is no answer.
    pub fn answer_to(&self, task: usize) -> Range<usize> {
        let following = self.blocks[task + 1..].iter();
        let section: Vec<&Block> =
            following.take_while(|block| !matches!(block, Block::Text(Text::Heading { .. }))).collect();
        let hints = section.iter().take_while(|block| matches!(block, Block::Hint(_))).count();
        let ends_section = section.iter().all(|block| matches!(block, Block::Text(_) | Block::Hint(_)));
        task + 1 + hints..task + 1 + if ends_section { section.len() } else { hints }
    }

    /// Shows every part of every line, those in blocks included.
    pub fn inlines<'a>(&'a self, see: &mut impl FnMut(&'a Inline)) {
        self.blocks.iter().for_each(|block| inlines(block, see));
    }
}

fn inlines<'a>(block: &'a Block, see: &mut impl FnMut(&'a Inline)) {
    match block {
        Block::Text(text) => lines(std::slice::from_ref(text), &mut |line| parts(line, see)),
        Block::Hint(text) => lines(text, &mut |line| parts(line, see)),
        Block::Figure(figure) => parts(&figure.assumes, see),
        Block::Example(_) => {}
        Block::Question(asked) => {
            [&asked.question, &asked.answer].into_iter().for_each(|line| parts(line, see))
        }
        Block::Task(task) => [&task.goal, &task.done].into_iter().for_each(|line| parts(line, see)),
        Block::Predict(prediction) => {
            [&prediction.question, &prediction.right, &prediction.wrong]
                .into_iter()
                .for_each(|line| parts(line, see));
            if let Ask::Choice(choices) = &prediction.ask {
                choices.iter().for_each(|choice| parts(&choice.text, see));
            }
        }
    }
}
