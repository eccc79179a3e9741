//! Figures that run a short program on the runtime of labs. `docs/authoring/lessons.md` has the format.
//!
//! Nothing here runs a program. [`html`] renders runs, for the live page and for plain pages.

pub mod html;
pub(crate) mod parser;

use faultline_lab_model::figure::{Fault, Run, Setup};
use faultline_scenario::document::parse_tree;
use serde::Serialize;
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// The name of the fenced block.
pub(crate) const KIND: &str = "program";

#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ProgramFigure {
    /// The figure's name in its address. Figures without one are numbered.
    pub id: String,
    pub source: String,
    pub nodes: Vec<String>,
    /// What the figure takes for granted, as plain text.
    pub assumes: String,
    /// At least one.
    #[serde(skip)]
    pub cases: Vec<Case>,
    /// The line of the lesson's file on which the block's content begins, and that on which its source begins.
    pub line: usize,
    pub source_line: usize,
}

/// One of the runs that a figure offers.
#[derive(Clone, Debug, PartialEq)]
pub struct Case {
    pub label: String,
    /// The texts before the first step and after the last.
    pub before: String,
    pub after: String,
    pub setup: Setup,
    /// For some nodes, values that `node.show` has to give at the end.
    expect: BTreeMap<u16, Map<String, Value>>,
}

impl Case {
    /// Returns where the case's run differs from what its author has written, in English.
    pub fn differences(&self, run: &Run) -> Vec<String> {
        if let Some(problem) = &run.problem {
            return vec![problem.clone()];
        }
        let mut found = Vec::new();
        for (node, expected) in &self.expect {
            let shown =
                run.shown(*node, usize::MAX).and_then(|json| parse_tree(json).ok()).unwrap_or_default();
            let name = &self.setup.nodes[usize::from(*node)];
            for (field, value) in
                expected.iter().filter(|(field, value)| !is_same(&shown[field.as_str()], value))
            {
                found.push(format!(
                    "{name} ends with {field} = {}, and `expect` says {value}",
                    shown[field.as_str()]
                ));
            }
        }
        for fault in &self.setup.faults {
            let Fault::Message { kind, from, to, nth, .. } = fault else { continue };
            let matches = run.messages.iter().filter(|one| {
                one.kind == *kind
                    && from.is_none_or(|from| from == one.from)
                    && to.is_none_or(|to| to == one.to)
            });
            let count = matches.count();
            if count < nth.unwrap_or(1) as usize {
                found.push(format!("a fault on `{kind}` has no effect: {count} such messages are sent"));
            }
        }
        found
    }
}

/// Compares numbers by value, since TOML's `2.0` is JavaScript's `2`.
fn is_same(shown: &Value, expected: &Value) -> bool {
    shown == expected || shown.is_number() && shown.as_f64() == expected.as_f64()
}
