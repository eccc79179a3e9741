//! Separates a statement from its [guards](super::guards), and reads its assignments and conditions.

use std::cmp::Ordering;

const GUARDS: [&str; 4] = [" FOR UPDATE", " IF ", " ON DUPLICATE KEY ", " ON CONFLICT"];
/// Longer operators come before their prefixes.
const COMPARISONS: [&str; 8] = ["<>", "!=", "<=", ">=", "=", "<", ">", " IS "];

/// One statement. All but `plain` is in upper case.
pub(super) struct Clauses {
    /// The statement as the simulator runs it.
    plain: String,
    /// Its last clause, if that is a guard.
    pub guard: String,
    /// The items of an update's `SET`, and the conditions of its `WHERE` and `IF`.
    assignments: Vec<String>,
    conditions: Vec<String>,
}

/// Splits statements at their semicolons, and drops their comments.
pub(super) fn split(statements: &str) -> Vec<Clauses> {
    let lines = statements.lines().map(|line| line.split("--").next().unwrap_or_default());
    let code = Vec::from_iter(lines.flat_map(str::split_whitespace)).join(" ");
    code.split(';').map(Clauses::of).collect()
}

pub(super) fn without_guards(statements: &str) -> String {
    Vec::from_iter(split(statements).into_iter().map(|clauses| clauses.plain)).join(";")
}

/// Returns whether all writes and locks stand between the first `BEGIN` and the `COMMIT` that follows it.
pub(super) fn writes_in_one_transaction(statements: &[Clauses]) -> bool {
    let position = |words: &[&str]| {
        statements
            .iter()
            .position(|own| !own.touches_rows() && words.iter().any(|word| has_word(&own.plain, word)))
    };
    let Some(begin) = position(&["BEGIN", "START"]) else { return false };
    let inside = begin..position(&["COMMIT"]).unwrap_or(statements.len());
    let may_be_outside =
        |own: &Clauses| !own.touches_rows() || has_word(&own.plain, "SELECT") && !own.locks();
    statements.iter().enumerate().all(|(index, own)| inside.contains(&index) || may_be_outside(own))
}

pub(super) fn has_word(text: &str, word: &str) -> bool {
    text.split(|sign: char| !sign.is_alphanumeric() && sign != '_').any(|own| own.eq_ignore_ascii_case(word))
}

/// Splits a comparison or an assignment into its left side, its operator and its right side.
fn sides(text: &str) -> Option<(&str, &str, &str)> {
    let (at, operator) =
        COMPARISONS.iter().filter_map(|own| Some((text.find(own)?, own))).min_by_key(|(at, _)| *at)?;
    Some((text[..at].trim(), operator.trim(), text[at + operator.len()..].trim()))
}

impl Clauses {
    fn of(statement: &str) -> Clauses {
        let upper = statement.to_ascii_uppercase();
        let end = GUARDS.iter().filter_map(|guard| upper.find(guard)).min().unwrap_or(upper.len());
        let (plain, guard) = (statement[..end].to_string(), upper[end..].trim().to_string());
        let mut clauses = Clauses { plain, guard, assignments: Vec::new(), conditions: Vec::new() };
        let parts = upper[..end].split_once(" SET ").and_then(|(_, rest)| rest.split_once(" WHERE "));
        let Some((assignments, conditions)) = parts else { return clauses };
        clauses.assignments = assignments.split(',').map(String::from).collect();
        let of_guard = clauses.guard.strip_prefix("IF ").into_iter();
        clauses.conditions = [conditions]
            .into_iter()
            .chain(of_guard)
            .flat_map(|all| all.split(" AND "))
            .map(String::from)
            .collect();
        // A condition that computes with a column cannot find rows, so it is a guard.
        let (mut kept, mut from) = (Vec::new(), end - conditions.len());
        clauses.plain.truncate(from);
        for condition in conditions.split(" AND ") {
            if !sides(condition).is_some_and(|(left, ..)| left.contains(['+', '-'])) {
                kept.push(&statement[from..from + condition.len()]);
            }
            from += condition.len() + " AND ".len();
        }
        clauses.plain += &kept.join(" AND ");
        clauses
    }

    pub fn touches_rows(&self) -> bool {
        ["SELECT", "INSERT", "UPDATE", "DELETE"].iter().any(|verb| has_word(&self.plain, verb))
    }

    /// Returns whether an insert goes on without an error when its key is taken.
    pub fn tolerates_duplicates(&self) -> bool {
        self.guard.starts_with("ON ") || has_word(&self.plain, "IGNORE")
    }

    /// Returns whether it ends with an `IF` that no store takes: a SQL database has none, and a ring needs conditions.
    pub fn has_invalid_condition(&self, is_on_ring: bool) -> bool {
        let is_valid =
            |own: &str| matches!(own, "EXISTS" | "NOT EXISTS") || sides(own).is_some() || has_word(own, "IN");
        self.guard.strip_prefix("IF ").is_some_and(|all| !is_on_ring || !all.split(" AND ").all(is_valid))
    }

    pub fn locks(&self) -> bool {
        self.guard.starts_with("FOR UPDATE")
    }

    fn assigned(&self, column: &str) -> Option<&str> {
        let mut all = self.assignments.iter().filter_map(|text| sides(text));
        all.find(|(left, ..)| has_word(left, column)).map(|(.., value)| value)
    }

    /// Returns whether an update computes a column's new value from its old one.
    pub fn adds_to(&self, column: &str) -> bool {
        self.assigned(column)
            .is_some_and(|value| value.contains(['+', '-']) && has_word(&value.replace(':', ":_"), column))
    }

    /// Returns whether an update has a condition on a column that no longer holds after it. Two different parameters are
    /// taken to have different values.
    pub fn ends_its_condition_on(&self, column: &str) -> bool {
        let Some(new) = self.assigned(column) else { return false };
        let conditions = self.conditions.iter().filter_map(|text| sides(text));
        conditions.filter(|(left, ..)| has_word(left, column)).any(|(_, operator, old)| {
            let numbers = new.parse::<i64>().ok().zip(old.parse::<i64>().ok());
            match (operator, numbers.map(|(new, old)| new.cmp(&old))) {
                ("=" | "IS", _) => new != old || new == "?",
                ("<>" | "!=", _) => new == old,
                ("<", Some(order)) => order != Ordering::Less,
                ("<=", Some(order)) => order == Ordering::Greater,
                (">", Some(order)) => order != Ordering::Greater,
                (">=", Some(order)) => order == Ordering::Less,
                ("<" | ">", None) => new == old,
                _ => false,
            }
        })
    }
}
