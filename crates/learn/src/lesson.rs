//! A lesson: a file that a teacher writes by hand, and that a site shows as it is.
//!
//! `static/lessons/*.md` is markdown behind a front matter in TOML. Five kinds of fenced blocks live in it, their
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
//! - A prediction, task or question is worth one point, or its `weight`.
//! - A link to a figure or task is a [claim](super::claim): true of its run.
//! - A link to `glossary` explains a word; one to `quorums.md` leads to another lesson.
//!
//! **To add a kind of block to lessons.** What it says in this file, how it looks in `crates/page/src/learn/lesson.rs` and
//! on paper in `crates/page/src/learn/sheet.rs`, what is kept of it in `crates/page/src/learn/progress.rs`. Tests:
//! `crates/learn/tests/suite/lesson_format.rs`, `tests/browser/learn.test.mjs`.

use super::fields::Fields;
use super::figure::Figure;
use super::front_matter::{FrontMatter, split};
use super::markdown::{Piece, is_name, read, read_line};
use super::mistake::{Mistake, Problem};
use super::notation::Notation;
use super::prediction::{Ask, Choice, Prediction, Tolerance};
use super::question::Question;
use super::score::WEIGHT_MAX;
use super::task::{Attempt, Task};
use super::text::{Inline, Text, lines, parts};
use faultline_engine::random::bytes_hash;
use faultline_report::expression::Expression;
use serde::{Deserialize, Serialize};

/// Longest lesson.
pub const LESSON_BYTES_MAX: usize = 256 << 10;
/// Paragraphs, figures and all else that stands in one.
pub const BLOCKS_MAX: usize = 500;
/// Lists and quotes within each other.
pub const NESTING_MAX: usize = 6;
/// Answers to choose from.
pub const CHOICES_MAX: usize = 8;

/// The kinds of fenced blocks that mean something.
pub const BLOCK_KINDS: [&str; 5] = ["figure", "predict", "task", "question", "hint"];

/// A lesson as a view walks it.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Lesson {
    pub title: String,
    /// What it answers, in a sentence.
    pub about: String,
    /// How long it takes.
    pub minutes: u32,
    /// The tag of its language, such as `de`, if it names one.
    pub language: Option<String>,
    pub notation: Notation,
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
}

/// A figure of a lesson.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct LiveFigure {
    pub id: String,
    pub figure: Figure,
    /// What it takes for granted, to stand beside it.
    pub assumes: Vec<Inline>,
    pub line: usize,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct PredictFields {
    #[serde(default)]
    id: Option<String>,
    #[serde(default)]
    figure: Option<String>,
    question: String,
    #[serde(default)]
    choices: Vec<ChoiceFields>,
    #[serde(default)]
    number: Option<String>,
    #[serde(default)]
    unit: String,
    #[serde(default)]
    factor: Option<f64>,
    #[serde(default)]
    within: Option<f64>,
    right: String,
    wrong: String,
    #[serde(default)]
    weight: Option<f64>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ChoiceFields {
    text: String,
    #[serde(default)]
    when: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct TaskFields {
    #[serde(default)]
    id: Option<String>,
    #[serde(default)]
    figure: Option<String>,
    goal: String,
    #[serde(default)]
    reached: String,
    #[serde(default)]
    survives: Option<faultline_search::Attack>,
    #[serde(default)]
    done: String,
    solution: Attempt,
    #[serde(default)]
    also: Vec<Attempt>,
    #[serde(default)]
    naive: Option<Attempt>,
    #[serde(default)]
    weight: Option<f64>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct QuestionFields {
    #[serde(default)]
    id: Option<String>,
    question: String,
    answer: String,
    #[serde(default)]
    weight: Option<f64>,
}

impl Lesson {
    /// Reads a lesson's file. All that is wrong with it comes back at once, in its order.
    pub fn parse(text: &str) -> Result<Lesson, Vec<Mistake>> {
        if text.len() > LESSON_BYTES_MAX {
            return Err(vec![Problem::TooLarge(text.len()).at(1)]);
        }
        // The same whatever editor saved it.
        let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
        let Some((front, front_line, body, body_line)) = split(&text) else {
            return Err(vec![Problem::NoFrontMatter.at(1)]);
        };
        let mut writer = Writer::default();
        let front = writer.tried(FrontMatter::parse(front, front_line));
        writer.notation = front.as_ref().map(|front| front.notation).unwrap_or_default();
        for piece in read(body, body_line, writer.notation, &mut writer.mistakes) {
            writer.add(piece);
        }
        if writer.blocks.len() > BLOCKS_MAX {
            writer.mistakes.push(Problem::TooManyBlocks.at(body_line));
        }
        writer.refer();
        let asks = super::asks::hash(&writer.blocks, &writer.figures, &writer.asked);
        let Writer { blocks, mut mistakes, .. } = writer;
        let opens = mistakes.iter().all(|mistake| matches!(mistake.problem, Problem::Flaw(_)));
        match front {
            Some(FrontMatter { title, about, minutes, language, answer_sheet, notation }) if opens => {
                Ok(Lesson {
                    title,
                    about,
                    minutes,
                    language,
                    notation,
                    has_answer_sheet: answer_sheet.unwrap_or(true),
                    flaws: mistakes,
                    blocks,
                    hash: bytes_hash(text.as_bytes()),
                    asks,
                    earlier: &[],
                    former: None,
                })
            }
            _ => {
                mistakes.sort_by_key(|mistake| mistake.line);
                Err(mistakes)
            }
        }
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

    pub fn tasks(&self) -> impl Iterator<Item = &Task> {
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

/// Puts a lesson together, and gathers what is wrong.
#[derive(Default)]
struct Writer {
    notation: Notation,
    blocks: Vec<Block>,
    /// Fields of the figures so far, by name, for those that are like them.
    figures: Vec<(String, serde_json::Value)>,
    mistakes: Vec<Mistake>,
    predictions: usize,
    tasks: usize,
    questions: usize,
    /// Fields of the predictions and tasks so far, by name.
    asked: Vec<(String, serde_json::Value)>,
}

impl Writer {
    fn tried<T>(&mut self, result: Result<T, Mistake>) -> Option<T> {
        result.map_err(|mistake| self.mistakes.push(mistake)).ok()
    }

    fn add(&mut self, piece: Piece) {
        let block = match piece {
            Piece::Text(text) => Some(Block::Text(text)),
            Piece::Block { kind: "hint", content, line } => self.hint(&content, line),
            Piece::Block { kind, content, line } => {
                let fields = self.tried(Fields::parse(&content, line));
                fields.and_then(|fields| match kind {
                    "figure" => self.figure(fields, line),
                    "predict" => self.prediction(&fields, line),
                    "question" => self.question(&fields, line),
                    _ => self.task(&fields, line),
                })
            }
        };
        self.blocks.extend(block);
    }

    fn hint(&mut self, content: &str, line: usize) -> Option<Block> {
        if self.blocks.is_empty() {
            self.mistakes.push(Problem::HintAlone.at(line));
        }
        let mut text = Vec::new();
        for piece in read(content, line, self.notation, &mut self.mistakes) {
            match piece {
                Piece::Text(part) => text.push(part),
                Piece::Block { kind, line, .. } => self.mistakes.push(Problem::Inside(kind).at(line)),
            }
        }
        Some(Block::Hint(text))
    }

    fn figure(&mut self, mut fields: Fields, line: usize) -> Option<Block> {
        let (id_line, assumes_line) = (fields.line_of("id"), fields.line_of("assumes"));
        let id = fields.take("id");
        let id = id.as_ref().and_then(|id| id.as_str()).unwrap_or_default();
        self.name(id, id_line);
        let like_line = fields.line_of("like");
        if let Some(like) = fields.take("like") {
            let like = like.as_str().unwrap_or_default();
            match self.figures.iter().find(|(other, _)| other == like) {
                Some((_, figure)) => fields.inherit(figure, "changes"),
                None => {
                    let before = self.figures.iter().map(|(id, _)| id.clone()).collect();
                    self.mistakes
                        .push(Problem::unknown("figure before this one", like, before).at(like_line));
                }
            }
        }
        self.figures.push((id.to_string(), fields.tree().clone()));
        let assumes = fields.take("assumes");
        let figure: Option<Figure> = self.tried(fields.read());
        let assumes = match assumes.as_ref().and_then(|text| text.as_str()) {
            Some(text) => read_line(text, assumes_line, self.notation, &mut self.mistakes),
            None => {
                let problem =
                    "must say in a sentence what the figure takes for granted, such as \"Three zones.\"";
                self.mistakes.push(Problem::field("assumes", problem).at(assumes_line));
                Vec::new()
            }
        };
        Some(Block::Figure(Box::new(LiveFigure { id: id.to_string(), figure: figure?, assumes, line })))
    }

    /// Of a figure, prediction or task.
    fn name(&mut self, id: &str, line: usize) {
        if !is_name(id) {
            let problem = "must be a name of lower-case letters, digits and hyphens, such as \"first-cut\"";
            self.mistakes.push(Problem::field("id", problem).at(line));
        }
    }

    fn prediction(&mut self, fields: &Fields, line: usize) -> Option<Block> {
        let read: PredictFields = self.tried(fields.read())?;
        self.predictions += 1;
        let id = read.id.unwrap_or_else(|| format!("prediction-{}", self.predictions));
        self.name(&id, fields.line_of("id"));
        let ask = match (&read.number, read.choices.is_empty()) {
            (Some(expression), true) => {
                self.expression(expression, fields.line_of("number"));
                let tolerance = match (read.factor, read.within) {
                    (Some(factor), None) if factor >= 1.0 => Some(Tolerance::Factor(factor)),
                    (None, Some(most)) if most >= 0.0 => Some(Tolerance::Within(most)),
                    _ => None,
                };
                let tolerance = tolerance.unwrap_or_else(|| {
                    let problem = "needs how far an answer may be off: factor = 2 (twice or half as much) or within = 5 (5 more or less)";
                    self.mistakes.push(Problem::field("number", problem).at(fields.line_of("number")));
                    Tolerance::Within(0.0)
                });
                Ask::Number { expression: expression.clone(), unit: read.unit, tolerance }
            }
            (None, false) => Ask::Choice(self.choices(read.choices, fields.line_of("choices"))),
            _ => {
                let problem =
                    "a prediction has either `choices`, to choose from, or a `number`, to be guessed";
                self.mistakes.push(Problem::Fields(problem.to_string()).at(line));
                return None;
            }
        };
        self.asked.push((id.clone(), fields.tree().clone()));
        Some(Block::Predict(Prediction {
            notation: self.notation,
            id,
            weight: self.weight(read.weight, fields),
            figure: read.figure.unwrap_or_default(),
            question: read_line(
                &read.question,
                fields.line_of("question"),
                self.notation,
                &mut self.mistakes,
            ),
            ask,
            right: read_line(&read.right, fields.line_of("right"), self.notation, &mut self.mistakes),
            wrong: read_line(&read.wrong, fields.line_of("wrong"), self.notation, &mut self.mistakes),
            line,
        }))
    }

    fn choices(&mut self, read: Vec<ChoiceFields>, line: usize) -> Vec<Choice> {
        let open = read.iter().filter(|choice| choice.when.is_none()).count();
        if !(2..=CHOICES_MAX).contains(&read.len()) || open > 1 {
            let problem = format!(
                "must be 2 to {CHOICES_MAX}, each with `when` it is right; one may be without, and is right if no other is"
            );
            self.mistakes.push(Problem::field("choices", problem).at(line));
        }
        let mut choices = Vec::new();
        for choice in read {
            if let Some(when) = &choice.when {
                self.expression(when, line);
            }
            choices.push(Choice {
                text: read_line(&choice.text, line, self.notation, &mut self.mistakes),
                when: choice.when,
            });
        }
        choices
    }

    fn task(&mut self, fields: &Fields, line: usize) -> Option<Block> {
        let read: TaskFields = self.tried(fields.read())?;
        self.tasks += 1;
        let id = read.id.unwrap_or_else(|| format!("task-{}", self.tasks));
        self.name(&id, fields.line_of("id"));
        match (read.reached.as_str(), &read.survives) {
            ("", Some(_)) => {}
            ("", None) => self.mistakes.push(
                Problem::field(
                    "reached",
                    "is missing; a task needs `reached`, `survives` or both".to_string(),
                )
                .at(line),
            ),
            (reached, _) => self.expression(reached, fields.line_of("reached")),
        }
        let done = match read.done.as_str() {
            "" => Vec::new(),
            done => read_line(done, fields.line_of("done"), self.notation, &mut self.mistakes),
        };
        self.asked.push((id.clone(), fields.tree().clone()));
        Some(Block::Task(Task {
            id,
            weight: self.weight(read.weight, fields),
            figure: read.figure.unwrap_or_default(),
            goal: read_line(&read.goal, fields.line_of("goal"), self.notation, &mut self.mistakes),
            reached: read.reached,
            survives: read.survives.map(Box::new),
            done,
            solution: read.solution,
            also: read.also,
            naive: read.naive,
            line,
        }))
    }

    fn question(&mut self, fields: &Fields, line: usize) -> Option<Block> {
        let read: QuestionFields = self.tried(fields.read())?;
        self.questions += 1;
        let id = read.id.unwrap_or_else(|| format!("question-{}", self.questions));
        self.name(&id, fields.line_of("id"));
        Some(Block::Question(Question {
            id,
            weight: self.weight(read.weight, fields),
            question: read_line(
                &read.question,
                fields.line_of("question"),
                self.notation,
                &mut self.mistakes,
            ),
            answer: read_line(&read.answer, fields.line_of("answer"), self.notation, &mut self.mistakes),
            line,
        }))
    }

    fn weight(&mut self, written: Option<f64>, fields: &Fields) -> f64 {
        let weight = written.unwrap_or(1.0);
        if !(0.0..=WEIGHT_MAX).contains(&weight) {
            let problem = format!("is {weight}; it must be from 0 to {WEIGHT_MAX} points");
            self.mistakes.push(Problem::field("weight", problem).at(fields.line_of("weight")));
        }
        weight
    }

    fn expression(&mut self, text: &str, line: usize) {
        if let Err(error) = Expression::parse(text) {
            self.mistakes.push(Problem::from(error).at(line));
        }
    }

    /// Finds what predictions and tasks are about, and whether all that is named is there.
    fn refer(&mut self) {
        let figures: Vec<(usize, String)> = self
            .blocks
            .iter()
            .enumerate()
            .filter_map(|(place, block)| match block {
                Block::Figure(figure) => Some((place, figure.id.clone())),
                _ => None,
            })
            .collect();
        let names = || figures.iter().map(|(_, id)| id.clone()).collect::<Vec<String>>();
        for (place, block) in self.blocks.iter_mut().enumerate() {
            let (figure, near, where_to, line) = match block {
                Block::Predict(prediction) => {
                    let next = figures.iter().find(|(other, _)| *other > place);
                    (&mut prediction.figure, next, "after", prediction.line)
                }
                Block::Task(task) => {
                    let last = figures.iter().rfind(|(other, _)| *other < place);
                    (&mut task.figure, last, "before", task.line)
                }
                _ => continue,
            };
            match near {
                Some((_, id)) if figure.is_empty() => figure.clone_from(id),
                None if figure.is_empty() => self.mistakes.push(Problem::NoFigure(where_to).at(line)),
                _ if names().contains(figure) => {}
                _ => self.mistakes.push(Problem::unknown("figure", figure, names()).at(line)),
            }
        }
        self.check_names();
    }

    /// No name twice, and claims about what there is.
    fn check_names(&mut self) {
        let mut names: Vec<&str> = Vec::new();
        let mut claimed = Vec::new();
        for block in &self.blocks {
            let named = match block {
                Block::Figure(figure) => Some((figure.id.as_str(), figure.line)),
                Block::Task(task) => Some((task.id.as_str(), task.line)),
                Block::Predict(prediction) => Some((prediction.id.as_str(), prediction.line)),
                Block::Question(question) => Some((question.id.as_str(), question.line)),
                Block::Text(_) | Block::Hint(_) => None,
            };
            if let Some((id, line)) = named {
                if names.contains(&id) {
                    self.mistakes.push(Problem::SameName(id.to_string()).at(line));
                }
                if matches!(block, Block::Figure(_) | Block::Task(_)) {
                    claimed.push(id.to_string());
                }
                names.push(id);
            }
        }
        let mistakes = &mut self.mistakes;
        let mut see = |part: &Inline| {
            if let Inline::Claim(claim) = part
                && !claimed.contains(&claim.of)
            {
                let unknown = Problem::unknown("figure or task", &claim.of, claimed.clone());
                mistakes.push(unknown.at(claim.line));
            }
        };
        self.blocks.iter().for_each(|block| inlines(block, &mut see));
    }
}
