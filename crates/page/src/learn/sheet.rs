//! A lesson on paper: a worksheet for students (`#/learn/quorums/worksheet`), and the same with its answers (`…/answers`).
//!
//! On the worksheet, a run that is to be predicted is drawn before it begins. The text that discusses such a run, or a task, is left out.

use super::answers::{solution, truth};
use super::program::Shown;
use super::words::{line, measured, part};
use crate::design::{Change, Design, read_switches};
use crate::figure::{FigureOutcome, LiveFigure};
use crate::language;
use crate::paper::Paper;
use crate::view::View;
use faultline_learn::figure::{Figure, Part};
use faultline_learn::lesson::{Block, Lesson, LiveFigure as Written};
use faultline_learn::prediction::{Ask, Choice, Predicted, Prediction};
use faultline_learn::text::{Inline, Text};
use faultline_scenario::document::parse_tree;
use faultline_texts::text;
use serde_json::Value;
use std::collections::BTreeMap;
use std::rc::Rc;
use yew::prelude::*;

/// Maximum number of figures that run concurrently, each in its own worker.
const AT_ONCE: usize = 2;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Sheet {
    Work,
    Answers,
}

impl Sheet {
    fn ending(self) -> &'static str {
        match self {
            Sheet::Work => "/worksheet",
            Sheet::Answers => "/answers",
        }
    }

    /// Splits a URL path into a lesson's name and the requested printable sheet, if any.
    pub fn split(path: &str) -> (&str, Option<Sheet>) {
        let named = |sheet: Sheet| Some((path.strip_suffix(sheet.ending())?, Some(sheet)));
        named(Sheet::Work).or(named(Sheet::Answers)).unwrap_or((path, None))
    }

    pub fn address(self, lesson: &str) -> String {
        format!("#/learn/{lesson}{}", self.ending())
    }
}

#[derive(Clone, PartialEq, Properties)]
pub struct LessonSheet {
    pub name: String,
    pub lesson: Rc<Lesson>,
    pub sheet: Sheet,
}

impl View for LessonSheet {
    fn view(&self) -> Html {
        html! { <Printed key={self.sheet.address(&self.name)} ..self.clone() /> }
    }
}

enum SheetMessage {
    Drawn(String, Option<Rc<FigureOutcome>>),
    Switches(Change),
}

struct Printed {
    lesson: Rc<Lesson>,
    has_answers: bool,
    /// The outcome of each finished figure, by id. `None` for a figure that failed.
    runs: BTreeMap<String, Option<Rc<FigureOutcome>>>,
    /// The settings' definitions, for their labels.
    design: Design,
    sender: Callback<SheetMessage>,
}

impl Component for Printed {
    type Message = SheetMessage;
    type Properties = LessonSheet;

    fn create(context: &Context<Self>) -> Printed {
        let LessonSheet { lesson, sheet, .. } = context.props().clone();
        let has_answers = sheet == Sheet::Answers && lesson.has_answer_sheet;
        if has_answers {
            context
                .link()
                .send_future(async { SheetMessage::Switches(Change::Loaded(read_switches().await)) });
        }
        Printed {
            lesson,
            has_answers,
            runs: BTreeMap::new(),
            design: Design::default(),
            sender: context.link().callback(|message| message),
        }
    }

    fn update(&mut self, _: &Context<Self>, message: SheetMessage) -> bool {
        match message {
            SheetMessage::Drawn(figure, run) => drop(self.runs.insert(figure, run)),
            SheetMessage::Switches(change) => self.design.change(change),
        }
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let (lesson, name) = (&self.lesson, &context.props().name);
        let (done, figures) = (self.runs.len(), lesson.figures().count());
        let waits = (done < figures).then(|| text!("print.drawing", number = (done + 1), figures));
        let hash = format!("#/learn/{name}");
        let address = language::link_to(&hash);
        let toolbar = html! {
            <>
                <a href={hash}>{ text!("print.to_lesson") }</a>
                if self.has_answers { <a href={Sheet::Work.address(name)}>{ text!("print.worksheet") }</a> }
                else if lesson.has_answer_sheet { <a href={Sheet::Answers.address(name)}>{ text!("print.answers") }</a> }
                else if context.props().sheet == Sheet::Answers { <p>{ text!("print.no_answers") }</p> }
                if !self.has_answers { <p class="hint">{ text!("print.left_out") }</p> }
            </>
        };
        html! {
            <Paper {toolbar} {waits}>
                <article class="lesson" lang={lesson.language.clone().unwrap_or("en".to_string())}>
                    <div class="lesson-head">
                        if self.has_answers { <p class="for-teacher">{ text!("print.answers") }</p> }
                        else { <p class="blanks">{ text!("print.name") }<span />{ text!("print.date") }<span /></p> }
                        <h1>{ lesson.heading().to_string() }</h1>
                        <p class="about">if !lesson.topic.is_empty() { <b>{ lesson.title.clone() }</b> }{ lesson.about.clone() }</p>
                        <p class="where">{ text!("print.address", address) }</p>
                    </div>
                    { self.blocks() }
                </article>
            </Paper>
        }
    }
}

impl Printed {
    fn blocks(&self) -> Html {
        let (mut hides, mut number) = (false, 0);
        let block = |(place, block): (usize, &Block)| {
            hides = match block {
                Block::Figure(written) => self.is_to_predict(written),
                Block::Text(text) => hides && !matches!(text, Text::Heading { .. }),
                Block::Task(_) => !self.has_answers && !self.lesson.answer_to(place).is_empty(),
                Block::Hint(_) => hides,
                _ => false,
            };
            let (kind, weight, question, content) = match block {
                Block::Text(_) if hides => return Html::default(),
                _ if let Some(figure) = block.program() => {
                    return super::words::program(
                        figure.clone(),
                        if self.has_answers { Shown::Whole } else { Shown::Questions },
                    );
                }

                Block::Text(text) => return part(text, &Callback::noop()),
                Block::Figure(written) => return self.figure(written),
                Block::Example(example) => return super::lesson::worked_example(example),
                Block::Hint(parts) => {
                    let parts = parts.iter().map(|text| part(text, &Callback::noop()));
                    return html! { if self.has_answers { <div class="to-think"><b>{ text!("learn.hint") }</b>{ for parts }</div> } };
                }
                Block::Predict(asked) => (
                    text!("print.predict", figure = self.number_of(&asked.figure)),
                    asked.weight,
                    &asked.question,
                    self.prediction(asked),
                ),
                Block::Task(task) => {
                    let content = html! {
                        if self.has_answers { { solution(task, &self.design, self.run(&task.figure)) }<p>{ words(&task.done) }</p> }
                        else { { room(text!("print.what_you_did"), 4) } }
                    };
                    (
                        text!("print.task", figure = self.number_of(&task.figure)),
                        task.weight,
                        &task.goal,
                        content,
                    )
                }
                Block::Question(asked) => {
                    let content = html! {
                        if self.has_answers { <p><b>{ text!("learn.model_answer") }</b><br />{ words(&asked.answer) }</p> } else { { room("", 5) } }
                    };
                    (text!("learn.own_words").to_string(), asked.weight, &asked.question, content)
                }
            };
            number += 1;
            let points = weight.to_string().replace('.', &self.lesson.notation.decimal.to_string());
            html! {
                <div class="exercise">
                    <p class="kind"><b>{ number.to_string() }</b>{ kind }if !matches!(block, Block::Task(task) if task.is_practice) { <span>{ text!("print.points", points) }</span> }</p>
                    <p class="goal">{ words(question) }</p>
                    { content }
                </div>
            }
        };
        self.lesson.blocks.iter().enumerate().map(block).collect()
    }

    fn is_to_predict(&self, written: &Written) -> bool {
        !self.has_answers && self.lesson.predictions().any(|asked| asked.figure == written.id)
    }

    /// Returns whether printing a figure would give away the answer to a prediction. Later figures often
    /// repeat an earlier run with more controls or a longer duration.
    fn shows_predicted_run(&self, figure: &Figure) -> bool {
        let matters = |(path, _): &(&String, &Value)| *path != "duration_ms";
        self.lesson.figures().filter(|other| self.is_to_predict(other)).any(|other| {
            (&other.figure.scenario, &other.figure.design, &other.figure.script)
                == (&figure.scenario, &figure.design, &figure.script)
                && other.figure.changes.iter().filter(matters).eq(figure.changes.iter().filter(matters))
        })
    }

    fn number_of(&self, figure: &str) -> usize {
        self.lesson.figures().take_while(|written| written.id != figure).count() + 1
    }

    fn run(&self, figure: &str) -> Option<&FigureOutcome> {
        self.runs.get(figure)?.as_deref()
    }

    fn figure(&self, written: &Written) -> Html {
        let number = self.number_of(&written.id);
        if number > self.runs.len() + AT_ONCE {
            return html! { <div class="live-waiting" /> };
        }
        let mut figure =
            Figure { controls: Vec::new(), switches: Vec::new(), plays: false, ..written.figure.clone() };
        let moment_ms = figure
            .print_at_ms
            .filter(|_| !self.has_answers)
            .or(self.shows_predicted_run(&figure).then_some(0.0));
        figure.until_ms = moment_ms.or(figure.until_ms);
        // There are no metrics before the run starts.
        if moment_ms == Some(0.0) {
            figure.show = vec![Part::Picture];
        }
        let id = written.id.clone();
        html! {
            <LiveFigure figure={Rc::new(figure)} on_still={self.sender.reform(move |run| SheetMessage::Drawn(id.clone(), run))}>
                <p class="assumes"><b>{ text!("learn.assumes", number) }</b>{ " " }{ words(&written.assumes) }</p>
            </LiveFigure>
        }
    }

    fn prediction(&self, asked: &Prediction) -> Html {
        let run = self.run(&asked.figure).filter(|_| self.has_answers);
        let right = run.and_then(|run| asked.truth(&parse_tree(&run.standing.report).ok()?).ok()?);
        let choice = |(place, choice): (u32, &Choice)| {
            let sign = if right == Some(Predicted::Choice(place)) { "✓" } else { "" };
            html! { <li><span class="to-tick">{ sign }</span><span>{ words(&choice.text) }</span></li> }
        };
        let answer = match (&asked.ask, right) {
            (Ask::Choice(choices), _) => html! { <ul>{ for (1..).zip(choices).map(choice) }</ul> },
            (Ask::Number { unit, tolerance, .. }, Some(Predicted::Number(right))) => {
                truth(right, *tolerance, |number| measured(number, unit, asked.notation))
            }
            (Ask::Number { unit, .. }, _) => {
                html! { <p class="blanks short">{ text!("learn.your_number") }<span />{ unit.clone() }</p> }
            }
        };
        html! {
            <>
                { answer }
                if self.has_answers {
                    <p><b>{ text!("print.if_right") }</b>{ " " }{ words(&asked.right) }</p>
                    <p><b>{ text!("print.if_wrong") }</b>{ " " }{ words(&asked.wrong) }</p>
                } else { { room(text!("print.why"), 2) }{ room(text!("print.what_happened"), 1) } }
            </>
        }
    }
}

/// Renders inline text for print, where terms open no popups.
fn words(parts: &[Inline]) -> Html {
    line(parts, &Callback::noop())
}

/// Renders blank lines for a handwritten answer.
fn room(prompt: &'static str, lines: usize) -> Html {
    html! { <div>{ for (0..lines).map(|line| html! { <p class="blanks">if line == 0 { { prompt } }<span /></p> }) }</div> }
}
