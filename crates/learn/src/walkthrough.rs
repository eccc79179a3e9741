//! A walkthrough: the worked answer to an interview question, as a lesson with `layout = "walkthrough"`.
//!
//! Each heading of level 2 begins a [`Step`]. Its first quote is the interviewer's question, and its last quote is what the candidate
//! says. Its figures are alternatives, of which the last is the one that the answer goes on with. The last step is the summary to print.
//!
//! Each figure states the [`RunResults`] of its run, so that a page can show them before it has run anything. They are checked like
//! the numbers in a lesson's text.

use super::figure::Figure;
use super::lesson::{Block, Lesson, LiveFigure};
use super::mistake::{Mistake, Problem};
use super::text::{Inline, Text, words};
use super::trial::Outcome;
use faultline_report::expression::Expression;
use faultline_words::answers::{Correctness, correctness};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// One screen of a walkthrough.
#[derive(Clone, Debug, PartialEq)]
pub struct Step<'a> {
    /// The step's URL slug: its title in lower-case words joined by hyphens.
    pub id: String,
    pub title: &'a [Inline],
    /// The interviewer's question.
    pub asks: Option<&'a [Text]>,
    pub reasoning: Vec<&'a Text>,
    /// What the candidate says aloud.
    pub says: Option<&'a [Text]>,
    pub figures: Vec<&'a LiveFigure>,
}

/// The headline results of a run (availability, correctness, latency and cost), and the values of its
/// figure's `measures`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RunResults {
    /// The share of the requests that got an answer, 0 to 1.
    pub answered: Option<f64>,
    pub right: Correctness,
    /// The 99th-percentile latency of reads or of writes, whichever is higher.
    pub p99_ms: Option<f64>,
    pub usd_per_month: f64,
    /// The label and value of each custom measure. Measures without a value in the run are omitted.
    #[serde(default)]
    pub measures: Vec<(String, f64)>,
}

/// Splits a walkthrough into steps. Text before the first heading belongs to no step.
pub fn steps(lesson: &Lesson) -> Vec<Step<'_>> {
    let mut steps: Vec<Step> = Vec::new();
    for block in &lesson.blocks {
        match (block, steps.last_mut()) {
            (Block::Text(Text::Heading { level: 2, text }), _) => steps.push(Step::new(text)),
            (Block::Text(Text::Quote(quote)), Some(step)) if step.asks.is_none() => step.asks = Some(quote),
            (Block::Text(text), Some(step)) => step.reasoning.push(text),
            (Block::Figure(figure), Some(step)) => step.figures.push(figure),
            _ => {}
        }
    }
    for step in &mut steps {
        let last_quote = step.reasoning.iter().rposition(|text| matches!(text, Text::Quote(_)));
        if let Some(Text::Quote(quote)) = last_quote.map(|place| step.reasoning.remove(place)) {
            step.says = Some(quote);
        }
    }
    steps
}

impl<'a> Step<'a> {
    fn new(title: &'a [Inline]) -> Step<'a> {
        let plain = words(title).to_lowercase().replace(['\'', '’'], "");
        let id = Vec::from_iter(
            plain.split(|sign: char| !sign.is_ascii_alphanumeric()).filter(|word| !word.is_empty()),
        )
        .join("-");
        Step { id, title, asks: None, reasoning: Vec::new(), says: None, figures: Vec::new() }
    }
}

/// Returns the problems that prevent a lesson from being shown as a walkthrough.
pub(super) fn flaws(lesson: &Lesson) -> Vec<Mistake> {
    let (steps, mut found) = (steps(lesson), Vec::new());
    let mut note =
        |is_so: bool, line: usize, flaw: String| found.extend(is_so.then(|| Problem::Flaw(flaw).at(line)));
    let begins_with_step = matches!(lesson.blocks.first(), Some(Block::Text(Text::Heading { level: 2, .. })));
    note(
        !begins_with_step,
        1,
        "a walkthrough begins with the heading of a step, such as `## Requirements`".to_string(),
    );
    let has_exercise = lesson.blocks.iter().any(|block| !matches!(block, Block::Text(_) | Block::Figure(_)));
    note(
        has_exercise,
        1,
        "a walkthrough shows only text and figures; move predictions, tasks, questions and hints to a lesson"
            .to_string(),
    );
    for (place, step) in steps.iter().enumerate() {
        let (title, line) = (words(step.title), step.figures.first().map_or(1, |live| live.line));
        let is_own = !step.id.is_empty() && steps[..place].iter().all(|other| other.id != step.id);
        note(
            !is_own,
            line,
            format!(
                "the step `{title}` needs a heading of its own with Latin letters or digits: its address is made of them"
            ),
        );
        let needs_quotes = place + 1 < steps.len() && step.says.is_none();
        note(
            needs_quotes,
            line,
            format!(
                "the step `{title}` needs two quotes: the interviewer's question first, and what to say last"
            ),
        );
    }
    for LiveFigure { figure, line, .. } in lesson.figures() {
        let is_one_design = figure.design.as_ref().is_some_and(Value::is_object)
            && figure.script.is_none()
            && figure.until_ms.is_none();
        note(
            !is_one_design,
            *line,
            "a figure of a walkthrough runs one `design` to its end; write a figure for each alternative"
                .to_string(),
        );
        note(
            figure.caption.is_empty(),
            *line,
            "a figure of a walkthrough needs a `caption`, which names its run".to_string(),
        );
    }
    found
}

impl RunResults {
    /// Extracts the results of the first design from a figure's run.
    pub(super) fn of(figure: &Figure, outcome: &Outcome) -> RunResults {
        let figures = &outcome.figures[0];
        let rounded = |value: f64, scale: f64| (value * scale).round() / scale;
        let measures = figure.measures.iter().filter_map(|measure| {
            let value = Expression::parse(&measure.value).ok()?.number(&outcome.report).ok()??;
            value.is_finite().then(|| (measure.label.clone(), rounded(value, 1e3)))
        });
        RunResults {
            answered: figures.answers.answered.map(|share| rounded(share, 1e7)),
            right: correctness(figures),
            p99_ms: figures.answers.p99_ms.map(|ms| rounded(ms, 1e3)),
            usd_per_month: figures.usd_per_month.round(),
            measures: measures.collect(),
        }
    }

    pub fn measure(&self, label: &str) -> Option<f64> {
        self.measures.iter().find(|(own, _)| own == label).map(|(_, value)| *value)
    }

    /// Formats the results as an inline TOML table.
    pub(super) fn written(&self) -> String {
        toml_of(&serde_json::to_value(self).expect("it has text keys"))
    }
}

/// Formats JSON as inline TOML. Strings and numbers look alike in both, and null fields are omitted because
/// TOML has no null.
fn toml_of(value: &Value) -> String {
    match value {
        Value::Object(fields) => {
            let stated = fields.iter().filter(|(_, value)| {
                !value.is_null() && value.as_array().is_none_or(|list| !list.is_empty())
            });
            let fields = Vec::from_iter(stated.map(|(name, value)| format!("{name} = {}", toml_of(value))));
            format!("{{ {} }}", fields.join(", "))
        }
        Value::Array(entries) => format!("[{}]", Vec::from_iter(entries.iter().map(toml_of)).join(", ")),
        plain => plain.to_string(),
    }
}
