//! Parses a lesson's file into blocks, and collects its mistakes.

use super::{BLOCKS_MAX, Block, CHOICES_MAX, Example, LESSON_BYTES_MAX, Lesson, LiveFigure, inlines};
use crate::fields::Fields;
use crate::figure::Figure;
use crate::front_matter::{FrontMatter, split};
use crate::markdown::{Piece, is_name, read, read_line};
use crate::mistake::{Mistake, Problem};
use crate::notation::Notation;
use crate::prediction::{Ask, Choice, Prediction, Tolerance};
use crate::program;
use crate::question::Question;
use crate::score::WEIGHT_MAX;
use crate::task::{Attempt, Task};
use crate::text::{Inline, Text};
use faultline_engine::random::bytes_hash;
use faultline_exercise::{KINDS, Kind};
use faultline_report::expression::Expression;
use faultline_scenario::document::read as read_tree;
use serde::Deserialize;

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
    checklist: Vec<String>,
    #[serde(default)]
    done: String,
    solution: Attempt,
    #[serde(default)]
    also: Vec<Attempt>,
    #[serde(default)]
    naive: Option<Attempt>,
    #[serde(default)]
    practice: bool,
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
    /// Parses a lesson's file. On failure, returns all mistakes in line order.
    pub fn parse(text: &str) -> Result<Lesson, Vec<Mistake>> {
        if text.len() > LESSON_BYTES_MAX {
            return Err(vec![Problem::TooLarge(text.len()).at(1)]);
        }
        // A browser decodes a fetched lesson, and keeps the line endings. The hash must not depend on them.
        let text = text.replace("\r\n", "\n");
        let Some((front, front_line, body, body_line)) = split(&text) else {
            return Err(vec![Problem::NoFrontMatter.at(1)]);
        };
        let mut builder = LessonBuilder::default();
        let front = builder.tried(FrontMatter::parse(front, front_line));
        builder.notation = front.as_ref().map(|front| front.notation).unwrap_or_default();
        for piece in read(body, body_line, builder.notation, &mut builder.mistakes) {
            builder.add(piece);
        }
        if builder.blocks.len() > BLOCKS_MAX {
            builder.mistakes.push(Problem::TooManyBlocks.at(body_line));
        }
        builder.resolve_references();
        let asks = crate::graded_hash::hash(&builder.blocks, &builder.figures, &builder.asked);
        let LessonBuilder { blocks, mut mistakes, .. } = builder;
        let opens = mistakes.iter().all(|mistake| matches!(mistake.problem, Problem::Flaw(_)));
        match front {
            Some(front) if opens => Ok(Lesson {
                title: front.title,
                about: front.about,
                topic: front.topic,
                chapter: front.chapter,
                builds_on: front.builds_on,
                minutes: front.minutes,
                language: front.language,
                notation: front.notation,
                layout: front.layout,
                has_answer_sheet: front.answer_sheet.unwrap_or(true),
                flaws: mistakes,
                blocks,
                hash: bytes_hash(text.as_bytes()),
                asks,
                earlier: &[],
                former: None,
            }),
            _ => {
                mistakes.sort_by_key(|mistake| mistake.line);
                Err(mistakes)
            }
        }
    }
}

/// Assembles a lesson's blocks, and collects mistakes.
#[derive(Default)]
struct LessonBuilder {
    notation: Notation,
    blocks: Vec<Block>,
    /// The fields of the figures parsed so far, keyed by ID, for later figures to inherit through `like`.
    figures: Vec<(String, serde_json::Value)>,
    mistakes: Vec<Mistake>,
    predictions: usize,
    tasks: usize,
    practice: usize,
    questions: usize,
    /// The fields of the predictions and tasks parsed so far, keyed by ID.
    asked: Vec<(String, serde_json::Value)>,
}

impl LessonBuilder {
    fn tried<T>(&mut self, result: Result<T, Mistake>) -> Option<T> {
        result.map_err(|mistake| self.mistakes.push(mistake)).ok()
    }

    fn add(&mut self, piece: Piece) {
        let block = match piece {
            Piece::Text(text) => Some(Block::Text(text)),
            Piece::Block { kind: "hint", content, line } => self.hint(&content, line),
            Piece::Block { kind: program::KIND, content, line } => self.program(&content, line),
            Piece::Block { kind, content, line } => {
                let fields = self.tried(Fields::parse(&content, line));
                fields.and_then(|fields| match kind {
                    "figure" => self.figure(fields, line),
                    "predict" => self.prediction(&fields, line),
                    "question" => self.question(&fields, line),
                    "worked-example" => self.example(&fields),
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

    fn program(&mut self, content: &str, line: usize) -> Option<Block> {
        // Older lessons may have ordinary code under this name, and have to open.
        if !content.lines().any(|line| line.trim() == "+++") {
            let flaw = "readers would see this block as code: a `program` has its fields, a line +++, and then the JavaScript";
            self.mistakes.push(Problem::Flaw(flaw.to_string()).at(line));
            return Some(Block::Text(Text::Code(content.to_string())));
        }
        let mut figure = self.tried(program::parser::parse(content, line))?;
        if figure.id.is_empty() {
            let earlier = self.blocks.iter().filter_map(Block::program).count();
            figure.id = format!("{}-{}", program::KIND, earlier + 1);
        }
        Some(Block::Text(Text::Program(Box::new(figure))))
    }

    fn figure(&mut self, mut fields: Fields, line: usize) -> Option<Block> {
        let (id_line, assumes_line) = (fields.line_of("id"), fields.line_of("assumes"));
        let id = fields.take("id");
        let id = id.as_ref().and_then(|id| id.as_str()).unwrap_or_default();
        self.name(id, id_line);
        // Results are removed first, so that they are not inherited through `like`.
        let results_line = fields.line_of("results");
        let results = fields.take("results").and_then(|results| {
            let problem =
                "cannot be read; delete this line, and let `faultline walkthrough check --mend` write it";
            self.tried(read_tree(&results).map_err(|_| Problem::field("results", problem).at(results_line)))
        });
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
        Some(Block::Figure(Box::new(LiveFigure {
            id: id.to_string(),
            figure: figure?,
            assumes,
            results,
            line,
        })))
    }

    /// Checks that a block's ID is a valid name.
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
        self.check_checklist(&read, fields.line_of("checklist"));
        // Practice tasks are numbered separately, so that adding one renames no graded task.
        let (kind, count) =
            if read.practice { ("practice", &mut self.practice) } else { ("task", &mut self.tasks) };
        *count += 1;
        let id = read.id.unwrap_or_else(|| format!("{kind}-{count}"));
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
            weight: if read.practice { 0.0 } else { self.weight(read.weight, fields) },
            is_practice: read.practice,
            figure: read.figure.unwrap_or_default(),
            goal: read_line(&read.goal, fields.line_of("goal"), self.notation, &mut self.mistakes),
            reached: read.reached,
            checklist: read.checklist,
            survives: read.survives.map(Box::new),
            done,
            solution: read.solution,
            also: read.also,
            naive: read.naive,
            line,
        }))
    }

    /// Checks that a task's checklist has one sentence for each condition of `reached`.
    fn check_checklist(&mut self, task: &TaskFields, line: usize) {
        let Some(first) = task.checklist.first() else { return };
        let conditions = Expression::parse(&task.reached).map_or(0, |reached| reached.condition_count());
        let problem = match task.checklist.len() {
            sentences if sentences != conditions => format!(
                "has {sentences} entries, and `reached` joins {conditions} conditions by `and`; write one entry for each, in the same order"
            ),
            _ if first.is_empty() => {
                "begins with \"\", which joins a condition to the row before it; begin with a sentence"
                    .to_string()
            }
            _ => return,
        };
        self.mistakes.push(Problem::field("checklist", problem).at(line));
    }

    fn example(&mut self, fields: &Fields) -> Option<Block> {
        let example: Example = self.tried(fields.read())?;
        if Kind::find(&example.kind).is_none() {
            let kinds = KINDS.iter().map(|kind| kind.name.to_string()).collect();
            self.mistakes
                .push(Problem::unknown("kind of exercise", &example.kind, kinds).at(fields.line_of("kind")));
        }
        Some(Block::Example(example))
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

    /// Resolves the figure of each prediction and task, and checks all references.
    fn resolve_references(&mut self) {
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

    /// Checks that block IDs are unique, and that every claim refers to an existing figure or task.
    fn check_names(&mut self) {
        let mut names: Vec<&str> = Vec::new();
        let mut claimed = Vec::new();
        for block in &self.blocks {
            let named = match block {
                Block::Figure(figure) => Some((figure.id.as_str(), figure.line)),
                Block::Task(task) => Some((task.id.as_str(), task.line)),
                Block::Predict(prediction) => Some((prediction.id.as_str(), prediction.line)),
                Block::Question(question) => Some((question.id.as_str(), question.line)),
                Block::Text(_) | Block::Hint(_) | Block::Example(_) => None,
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
