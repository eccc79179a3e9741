//! What a condition asks for, part by part, with what a run has of each: for whoever wants to reach it.

use super::{Expression, ExpressionError, Figure, Function, Node, Operator};
use faultline_texts::{content, text};
use serde_json::Value;

/// The area of translations that has the names of figures.
pub const FIGURES: &str = "figures";

/// One of several conditions that must hold together.
#[derive(Clone, Debug, PartialEq)]
pub struct Condition {
    /// What it is about, in the report's words: `stale reads of Gossip ring`.
    pub what: String,
    /// Behind a number of it: `ms`, `$`; mostly nothing.
    pub unit: &'static str,
    /// What the run has; none where there was none of it, or where it is no comparison.
    pub measured: Option<f64>,
    /// What it has to be; none where it is no comparison.
    pub asked: Option<Asked>,
    pub holds: bool,
}

/// How a number has to be to another.
#[derive(Clone, Debug, PartialEq)]
pub struct Asked {
    pub relation: Relation,
    /// None where there was none of it.
    pub number: Option<f64>,
    /// What that is, if it is measured too; else empty.
    pub what: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Relation {
    Below,
    AtMost,
    Above,
    AtLeast,
    Equal,
    Different,
}

impl Expression {
    /// The conditions that it joins by `and`, with what a run has of each.
    pub fn conditions(&self, report: &Value) -> Result<Vec<Condition>, ExpressionError> {
        // Whatever cannot be asked is said here.
        self.holds(report)?;
        let mut conditions = Vec::new();
        self.root.conditions(report, &mut conditions);
        Ok(conditions)
    }

    /// The number of [`Expression::conditions`].
    pub fn condition_count(&self) -> usize {
        fn count(node: &Node) -> usize {
            if let Node::Both(Operator::And, sides) = node { sides.iter().map(count).sum() } else { 1 }
        }
        count(&self.root)
    }

    /// The English names of its figures, for translators.
    pub fn figure_names(&self) -> Vec<String> {
        let (mut names, mut left) = (Vec::new(), vec![&self.root]);
        while let Some(node) = left.pop() {
            match node {
                Node::Number(_) => {}
                Node::Figure(figure) => names.push(figure.words().0),
                Node::Not(of) | Node::Minus(of) => left.push(of),
                Node::Both(_, sides) => left.extend(sides.iter()),
                Node::Call(_, of) => left.extend(of),
            }
        }
        names
    }
}

impl Node {
    fn conditions(&self, report: &Value, conditions: &mut Vec<Condition>) {
        if let Node::Both(Operator::And, sides) = self {
            return sides.iter().for_each(|side| side.conditions(report, conditions));
        }
        let holds = self.holds(report).unwrap_or(false);
        conditions.push(match self.comparison() {
            None => Condition { what: self.words(), unit: "", measured: None, asked: None, holds },
            Some((relation, [left, right])) => {
                let number = |side: &Node| side.number(report).ok().flatten();
                let what = if matches!(right, Node::Number(_)) { String::new() } else { right.words() };
                let asked = Asked { relation, number: number(right), what };
                Condition {
                    what: left.words(),
                    unit: left.unit(),
                    measured: number(left),
                    asked: Some(asked),
                    holds,
                }
            }
        });
    }

    fn comparison(&self) -> Option<(Relation, &[Node; 2])> {
        let Node::Both(operator, sides) = self else { return None };
        let relation = match operator {
            Operator::Less => Relation::Below,
            Operator::AtMost => Relation::AtMost,
            Operator::More => Relation::Above,
            Operator::AtLeast => Relation::AtLeast,
            Operator::Same => Relation::Equal,
            Operator::Different => Relation::Different,
            _ => return None,
        };
        Some((relation, sides))
    }

    /// Of a figure itself; what is calculated may have any.
    fn unit(&self) -> &'static str {
        match self {
            Node::Figure(figure) => figure.words().1,
            _ => "",
        }
    }

    fn words(&self) -> String {
        match self {
            Node::Number(number) => number.to_string(),
            Node::Figure(figure) => {
                match (&figure.cluster, content(FIGURES, &figure.words().0).to_string()) {
                    (_, words) if figure.path.first().is_some_and(|group| group == "script") => words,
                    (Some(design), figure) => text!("condition.of", figure, design),
                    (None, words) => words,
                }
            }
            Node::Not(of) => text!("condition.not", condition = of.words()),
            Node::Minus(of) => format!("−{}", of.words()),
            Node::Both(operator, sides) => {
                format!("{} {} {}", sides[0].words(), operator.sign(), sides[1].words())
            }
            Node::Call(function, of) => {
                let of: Vec<String> = of.iter().map(Node::words).collect();
                let name = match function {
                    Function::Abs => text!("condition.abs"),
                    Function::Min => text!("condition.min"),
                    Function::Max => text!("condition.max"),
                };
                format!("{name} ({})", of.join(", "))
            }
        }
    }
}

impl Operator {
    /// As people write it.
    fn sign(self) -> &'static str {
        match self {
            Operator::Or => text!("condition.or"),
            Operator::And => text!("condition.and"),
            Operator::Less => "<",
            Operator::AtMost => "≤",
            Operator::More => ">",
            Operator::AtLeast => "≥",
            Operator::Same => "=",
            Operator::Different => "≠",
            Operator::Plus => "+",
            Operator::Minus => "−",
            Operator::Times => "×",
            Operator::By => "÷",
        }
    }
}

impl Figure {
    /// `latency_ms.read.p99` is `read latency p99`, in ms.
    fn words(&self) -> (String, &'static str) {
        let mut unit = "";
        let path: Vec<&str> = self.path.iter().map(String::as_str).collect();
        match path[..] {
            ["script", "clients", client, figure] => {
                return (format!("{} by {client}", figure.replace('_', " ")), unit);
            }
            ["transactions", "anomalies", "all"] => return ("transactions in an anomaly".to_string(), unit),
            ["transactions", "anomalies", kind] => {
                let kind = kind.replace("non_", "non-").replace('_', " ");
                return (format!("transactions in a {kind}"), unit);
            }
            ["transactions", end @ ("committed" | "aborted")] => {
                return (format!("{end} transactions"), unit);
            }
            ["transactions", "unknown"] => return ("transactions of unknown outcome".to_string(), unit),
            ["transactions", figure] if !figure.contains("_ms") => return (figure.replace('_', " "), unit),
            ["script", "rows", key] => return (format!("{key} in the end"), unit),
            _ => {}
        }
        let mut words: Vec<&str> = Vec::new();
        for word in self.path.iter().flat_map(|step| step.split('_')) {
            match word {
                "ms" => unit = "ms",
                "usd" => unit = "$",
                // The group that it stands in; what is missing there are views.
                "service" | "script" if words.is_empty() => {}
                _ => words.push(word),
            }
        }
        // How many times were taken is no time.
        if words.last() == Some(&"count") {
            unit = "";
        }
        if let ["latency", kind @ ("read" | "write"), "count"] = words[..] {
            return (format!("successful {kind}s"), unit);
        }
        if words.len() > 1 && words[0] == "latency" {
            words.swap(0, 1);
        }
        (words.join(" "), unit)
    }
}
