//! Splits a condition into its `and` terms, each with its target and measured value, to show a user what is
//! still unmet.

use super::{Expression, ExpressionError, Figure, Function, Node, Operator};
use faultline_texts::{content, text};
use serde_json::Value;

/// The section of the translation catalogue that holds the names of metrics.
pub const FIGURES: &str = "figures";

/// One `and`-separated term of an expression over a run's report, with its measured value and its target.
#[derive(Clone, Debug, PartialEq)]
pub struct Condition {
    /// A readable name of the measured quantity, such as `stale reads of Gossip ring`.
    pub what: String,
    /// The unit shown with the quantity, such as `ms` or `$`; usually empty.
    pub unit: &'static str,
    /// The value measured in the run; `None` if it is null or the condition is not a comparison.
    pub measured: Option<f64>,
    /// The target that the value must meet; `None` if the condition is not a comparison.
    pub asked: Option<Comparison>,
    pub holds: bool,
}

/// The target of a comparison: a relation and its right-hand side.
#[derive(Clone, Debug, PartialEq)]
pub struct Comparison {
    pub relation: Relation,
    /// The value of the right-hand side, or `None` if it is null.
    pub number: Option<f64>,
    /// A readable name of the right-hand side if it is measured too; empty for a constant.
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
    /// Splits the expression at `and`, and evaluates each term against a report.
    pub fn conditions(&self, report: &Value) -> Result<Vec<Condition>, ExpressionError> {
        // Report evaluation errors up front.
        self.holds(report)?;
        Ok(self.root.terms().into_iter().map(|term| term.condition(report)).collect())
    }

    /// For each of the [conditions](Self::conditions), returns the measured percentage if it asks for a share, as
    /// `ok >= 0.9 * invoked` does.
    pub fn percentages(&self, report: &Value) -> Vec<Option<f64>> {
        self.root.terms().into_iter().map(|term| term.percentage(report)).collect()
    }

    /// Returns the number of terms that [`Expression::conditions`] yields.
    pub fn condition_count(&self) -> usize {
        self.root.terms().len()
    }
}

impl Node {
    fn terms(&self) -> Vec<&Node> {
        match self {
            Node::Both(Operator::And, sides) => sides.iter().flat_map(Node::terms).collect(),
            term => vec![term],
        }
    }

    fn percentage(&self, report: &Value) -> Option<f64> {
        let (relation, [part, Node::Both(Operator::Times, factors)]) = self.comparison()? else {
            return None;
        };
        let ([Node::Number(..=1.0), whole] | [whole, Node::Number(..=1.0)]) = &**factors else { return None };
        let whole = whole.number(report).ok()?.filter(|whole| *whole > 0.0)?;
        let tenths = 1_000.0 * part.number(report).ok()?? / whole;
        // Rounding must not carry the value across the target: 89.96 % is not yet "at least 90 %".
        let rounds_down = matches!(relation, Relation::AtLeast | Relation::Below);
        Some(if rounds_down { tenths.floor() } else { tenths.ceil() } / 10.0)
    }

    fn condition(&self, report: &Value) -> Condition {
        let holds = self.holds(report).unwrap_or(false);
        match self.comparison() {
            None => Condition { what: self.words(), unit: "", measured: None, asked: None, holds },
            Some((relation, [left, right])) => {
                let number = |side: &Node| side.number(report).ok().flatten();
                let what = if matches!(right, Node::Number(_)) { String::new() } else { right.words() };
                let asked = Comparison { relation, number: number(right), what };
                Condition {
                    what: left.words(),
                    unit: left.unit(),
                    measured: number(left),
                    asked: Some(asked),
                    holds,
                }
            }
        }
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

    /// Returns the unit of a plain metric. Computed values get no unit.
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
    /// Returns the operator's display symbol, such as `≤`.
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
    /// Returns a metric's readable name and unit: `latency_ms.read.p99` gives `read latency p99` and `ms`.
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
                // Drop the leading section name.
                "service" | "script" if words.is_empty() => {}
                _ => words.push(word),
            }
        }
        // A sample count has no time unit.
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
