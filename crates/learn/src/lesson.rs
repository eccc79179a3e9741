//! Lessons: hand-written files that a site shows without a build step.
//!
//! `static/lessons/*.md` is Markdown after a front matter in TOML. Several kinds of fenced blocks have a special
//! meaning. Their fields are TOML too, except that a hint is Markdown:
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
//! - A figure is a [`Figure`] with an ID and stated assumptions. Its reference run has no reader input, and lasts
//!   until its `until_ms` or its end.
//! - A figure that is `like` an earlier one inherits the fields that it does not set. Their `changes` are merged.
//! - A change to `"off"` disables a feature, such as retries. It stands for `null` in a scenario.
//! - A prediction refers to the next figure and a task to the previous one, unless `figure` names another.
//! - A problem with several steps is written as several tasks.
//! - A `worked-example` is a generated exercise that is shown with its solution.
//! - A `program` is a figure that runs [JavaScript](super::program).
//! - A prediction, task or question is worth one point, or its `weight`.
//! - A link to a figure or task is a [claim](super::claim), which is checked against that run.
//! - A link to `glossary` explains a term, and a link to `quorums.md` leads to another lesson.
//!
//! **To add a kind of block to lessons.** Define it in this file, parse it in `crates/learn/src/lesson/parser.rs`,
//! render it in `crates/page/src/learn/lesson.rs`, for print in `crates/page/src/learn/sheet.rs` and for its plain page in
//! `crates/plain/src/lesson.rs`, and store its
//! progress in `crates/page/src/learn/progress.rs`. Tests: `crates/learn/tests/suite/lesson_format.rs`,
//! `tests/browser/learn.test.mjs`.

mod parser;

use super::figure::Figure;
use super::mistake::Mistake;
use super::notation::Notation;
use super::prediction::{Ask, Prediction};
use super::program::{self, ProgramFigure};
use super::question::Question;
use super::task::Task;
use super::text::{Inline, Text, lines, parts};
use super::walkthrough::RunResults;
use faultline_exercise::Level;
use serde::{Deserialize, Serialize};
use std::ops::Range;

/// Maximum size of a lesson file, in bytes.
pub const LESSON_BYTES_MAX: usize = 256 << 10;
/// Maximum number of top-level blocks in a lesson, such as paragraphs and figures.
pub const BLOCKS_MAX: usize = 500;
/// Maximum nesting depth of lists and quotes.
pub const NESTING_MAX: usize = 6;
/// Maximum number of options in a multiple-choice prediction.
pub const CHOICES_MAX: usize = 8;

/// The kinds of fenced blocks that have a special meaning in lessons.
pub const BLOCK_KINDS: [&str; 7] =
    ["figure", "predict", "task", "question", "hint", "worked-example", program::KIND];

/// The page layout of a lesson.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Layout {
    /// One long page.
    #[default]
    Lesson,
    /// One step at a time, as a [walkthrough](super::walkthrough).
    Walkthrough,
}

/// A parsed lesson.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Lesson {
    pub title: String,
    /// The question that the lesson answers, in one sentence.
    pub about: String,
    /// The textbook term for the lesson's subject, shown before the title. May be empty.
    pub topic: String,
    /// The chapter under which the lesson is listed. May be empty.
    pub chapter: String,
    /// The names of the lessons to read first.
    pub builds_on: Vec<String>,
    /// The estimated time to complete the lesson, in minutes.
    pub minutes: u32,
    /// The lesson's language tag, such as `de`, if it declares one.
    pub language: Option<String>,
    pub notation: Notation,
    pub layout: Layout,
    /// Whether the page offers a printable answer sheet.
    pub has_answer_sheet: bool,
    /// Non-fatal mistakes in the lesson's file. The lesson opens despite them.
    #[serde(skip)]
    pub flaws: Vec<Mistake>,
    pub blocks: Vec<Block>,
    /// The hash of the lesson's source text, by which a submission identifies the exact version.
    pub hash: u64,
    /// The hash of the lesson's graded content, excluding prose.
    pub asks: u64,
    /// Hashes of former texts with the same graded content, as 16 hex digits each. Submissions made with
    /// those texts are still graded.
    pub earlier: &'static [&'static str],
    /// The previous version of the lesson with different graded content, which grades the submissions made
    /// with it. It may have a former version itself.
    pub former: Option<Box<Lesson>>,
}

/// A top-level block of a lesson.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Block {
    Text(Text),
    Figure(Box<LiveFigure>),
    Predict(Prediction),
    Task(Task),
    Question(Question),
    /// A collapsed hint for the preceding block.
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

/// A live figure in a lesson, with its ID and stated assumptions.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct LiveFigure {
    pub id: String,
    pub figure: Figure,
    /// The figure's assumptions, displayed beside it.
    pub assumes: Vec<Inline>,
    /// The run's results as recorded in the file. Only walkthroughs have them.
    pub results: Option<RunResults>,
    pub line: usize,
}

impl Block {
    pub fn program(&self) -> Option<&ProgramFigure> {
        if let Block::Text(Text::Program(figure)) = self { Some(figure) } else { None }
    }
}

impl Lesson {
    pub fn programs(&self) -> impl Iterator<Item = &ProgramFigure> {
        self.blocks.iter().filter_map(Block::program)
    }

    /// Returns the heading for lists and for the lesson's page: the topic if there is one, otherwise the
    /// title.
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

    /// Returns the graded tasks, without practice tasks.
    pub fn tasks(&self) -> impl Iterator<Item = &Task> {
        self.all_tasks().filter(|task| !task.is_practice)
    }

    /// Returns all tasks, including practice tasks.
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

    /// Returns whether a task is solved by hand in a scripted figure.
    pub fn is_puzzle(&self, task: &Task) -> bool {
        self.figure(&task.figure).is_some_and(|live| live.figure.script.is_some())
    }

    /// Returns the range of blocks that discuss the solution of the task at block index `task`: the text up
    /// to the next heading. The range is empty if another exercise or figure follows in the section, because
    /// the text may introduce that instead.
    pub fn answer_to(&self, task: usize) -> Range<usize> {
        let following = self.blocks[task + 1..].iter();
        let section: Vec<&Block> =
            following.take_while(|block| !matches!(block, Block::Text(Text::Heading { .. }))).collect();
        let hints = section.iter().take_while(|block| matches!(block, Block::Hint(_))).count();
        let is_prose =
            |block: &&Block| matches!(block, Block::Text(_) | Block::Hint(_)) && block.program().is_none();
        let ends_section = section.iter().all(is_prose);
        task + 1 + hints..task + 1 + if ends_section { section.len() } else { hints }
    }

    /// Calls `see` for every inline element of the lesson, including those in tasks, predictions and figures.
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
