//! The hash of a lesson's graded content. Two lessons with the same hash grade every submission alike.
//!
//! The hash covers the IDs of predictions, tasks and questions, their success conditions, their runs, and the
//! controls that a task's figure offers. It excludes prose, solutions, weights and a figure's appearance, so
//! a teacher can correct those.
//!
//! Submissions carry this hash, so it must never change. It is therefore computed from the fields as the
//! author wrote them, and not from our types, which gain fields over time.

use super::lesson::Block;
use faultline_engine::random::bytes_hash;
use serde_json::Value;

/// The fields of a lesson's fenced blocks as the author wrote them, keyed by block ID.
type Written = [(String, Value)];

pub(super) fn hash(blocks: &[Block], figures: &Written, asked: &Written) -> u64 {
    let part = |block: &Block| match block {
        Block::Predict(prediction) => {
            let (own, figure) = (named(asked, &prediction.id), named(figures, &prediction.figure));
            let choices: String = entries(own, "choices").map(|choice| fields(choice, &["when"])).collect();
            let number = fields(own, &["number", "factor", "within"]);
            let seed = figure.get("seed").map(Value::to_string).unwrap_or_default();
            Some(format!("predict:{}:{choices}{number}{}{seed}", prediction.id, run(figure)))
        }
        Block::Task(task) if !task.is_practice => {
            let (own, figure) = (named(asked, &task.id), named(figures, &task.figure));
            let goal = fields(own, &["reached", "survives"]);
            Some(format!("task:{}:{goal}{}{}", task.id, run(figure), offers(figure)))
        }
        Block::Question(question) => Some(format!("question:{}", question.id)),
        _ => None,
    };
    in_any_order(blocks.iter().filter_map(part))
}

fn run(figure: &Value) -> String {
    let (script, named) = (&figure["script"], fields(figure, &["scenario", "changes", "until_ms"]));
    if figure["design"].is_null() && script.is_null() {
        return named;
    }
    // A caption is prose.
    let step = |step: &Value| match step.as_object() {
        Some(step) => step
            .iter()
            .filter(|(field, _)| *field != "say")
            .map(|(field, value)| format!("{field}{value}"))
            .collect(),
        None => step.to_string(),
    };
    let steps: String = entries(script, "steps").map(step).collect();
    named
        + &figure.get("world").map(Value::to_string).unwrap_or_default()
        + &fields(figure, &["design", "requests"])
        + &fields(script, &["rows", "clients", "watch", "start_ms", "traffic"])
        + &steps
}

fn offers(figure: &Value) -> u64 {
    let names = ["switches", "formerly_offered", "faults"].into_iter().flat_map(|list| entries(figure, list));
    let actions = entries(figure, "actions").map(|action| fields(action, &["do", "for_ms"]));
    in_any_order(names.map(Value::to_string).chain(actions))
}

/// Hashes a set of texts regardless of order and spaces: `a>1` hashes like `a > 1`.
fn in_any_order(texts: impl Iterator<Item = String>) -> u64 {
    texts.map(|text| bytes_hash(text.replace(' ', "").as_bytes())).fold(0, u64::wrapping_add)
}

fn named<'a>(written: &'a Written, id: &str) -> &'a Value {
    written.iter().find(|(other, _)| other == id).map_or(&Value::Null, |(_, tree)| tree)
}

fn entries<'a>(tree: &'a Value, list: &'static str) -> impl Iterator<Item = &'a Value> {
    tree[list].as_array().into_iter().flatten()
}

fn fields(tree: &Value, names: &[&str]) -> String {
    names.iter().map(|name| tree[name].to_string() + ";").collect()
}
