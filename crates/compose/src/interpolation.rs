//! Variable interpolation (Compose specification, "Interpolation").
//!
//! Every variable is unset, because the importer's environment is not that of the imported system.
//!
//! | written | result |
//! |---|---|
//! | `$X`, `${X}`, `${X:+y}`, `${X+y}` | empty |
//! | `${X:-y}`, `${X-y}` | `y`, itself interpolated |
//! | `${X:?y}`, `${X?y}` | empty, where Compose stops |
//! | `$$` | `$` |

use crate::node::Node;

/// Interpolates every value in a YAML tree, but no keys. Sets `has_variables` if a variable occurs.
pub fn interpolate(node: &Node, has_variables: &mut bool) -> Node {
    match node {
        Node::Text(text) if text.contains('$') => Node::Text(substitute(text, has_variables).into()),
        Node::List(items) => Node::List(items.iter().map(|item| interpolate(item, has_variables)).collect()),
        Node::Map(entries) => Node::Map(
            entries.iter().map(|(key, value)| (key.clone(), interpolate(value, has_variables))).collect(),
        ),
        Node::Override(value) => Node::Override(interpolate(value, has_variables).into()),
        other => other.clone(),
    }
}

/// An unclosed brace within a variable expression.
enum Brace {
    /// A brace opened by `${X:-`. The text up to the closing brace is the variable's default value, and is
    /// kept.
    Default,
    /// A brace opened by a `${X` without a default. At the closing brace, the output is truncated to this
    /// length, which discards the enclosed text.
    Discard(usize),
    /// A literal `{` within a default value, as in JSON.
    Literal,
}

/// Substitutes the variables in a string. Uses a stack instead of recursion, so nesting needs no limit.
fn substitute(mut rest: &str, has_variables: &mut bool) -> String {
    let (mut result, mut open) = (String::new(), Vec::new());
    while let Some(letter) = rest.chars().next() {
        rest = &rest[letter.len_utf8()..];
        match letter {
            '$' => {
                if let Some(after) = rest.strip_prefix('{').and_then(after_name) {
                    let default = after.strip_prefix(":-").or(after.strip_prefix('-'));
                    open.push(if default.is_some() { Brace::Default } else { Brace::Discard(result.len()) });
                    (rest, *has_variables) = (default.unwrap_or(after), true);
                } else if let Some(after) = after_name(rest) {
                    (rest, *has_variables) = (after, true);
                } else {
                    rest = rest.strip_prefix('$').unwrap_or(rest);
                    result.push('$');
                }
            }
            '{' if !open.is_empty() => {
                open.push(Brace::Literal);
                result.push('{');
            }
            '}' => match open.pop() {
                Some(Brace::Default) => {}
                Some(Brace::Discard(length)) => result.truncate(length),
                Some(Brace::Literal) | None => result.push('}'),
            },
            _ => result.push(letter),
        }
    }
    result
}

/// Strips a leading variable name from `text`; `None` if the text does not start with one.
fn after_name(text: &str) -> Option<&str> {
    text.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_')
        .then(|| text.trim_start_matches(|letter: char| letter.is_ascii_alphanumeric() || letter == '_'))
}
