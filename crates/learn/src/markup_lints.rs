//! Lints for markup that the Markdown parser leaves as plain text, although the author meant it as markup.
//!
//! Each check returns the message for a [`Problem::Flaw`](super::mistake::Problem::Flaw).

use super::lesson::BLOCK_KINDS;
use faultline_scenario::typos::CURLY_QUOTES;

/// Language names that mark a fenced block as ordinary code.
const LANGUAGES: &str = "text txt plain plaintext code pseudo pseudocode console output log sh bash zsh shell powershell bat sql mysql \
    postgresql cql json jsonc yaml yml toml ini conf properties csv xml html css markdown md diff http graphql proto protobuf \
    dockerfile makefile nginx hcl c cpp c++ cs csharp clojure dart edn elixir erlang go haskell java javascript js julia kotlin lisp \
    lua matlab ocaml perl php py python r ruby rs rust scala swift tla ts typescript zig tex latex";

/// Unsupported markup from other Markdown dialects, each with advice on what to write instead.
const FOREIGN: [(&str, &str); 6] = [
    (":::", "a block stands between two lines of ```"),
    ("```", "the ``` of a block must begin a line"),
    ("!!! ", "write a quote (>) or a hint"),
    ("[!", "write a plain quote (>) or a hint"),
    ("[^", "there are no footnotes; write it in brackets"),
    ("~~", "text cannot be struck out"),
];

const EXCERPT_CHARS: usize = 60;

/// Returns the start of a text, short enough to quote in a message.
pub(super) fn excerpt(text: &str) -> String {
    let start: String = text.trim().chars().take_while(|sign| *sign != '\n').take(EXCERPT_CHARS).collect();
    if start.len() < text.trim().len() { start + "…" } else { start }
}

pub(super) fn is_language(name: &str) -> bool {
    LANGUAGES.split(' ').any(|language| language.eq_ignore_ascii_case(name))
}

/// Lints a code block whose name is not a known language. Returns a warning if it looks like a mistyped
/// lesson block.
pub(super) fn in_code(name: &str, content: &str) -> Option<String> {
    let kinds = BLOCK_KINDS.join(", ");
    if !name.is_empty() {
        return Some(format!(
            "there is no block `{name}`, so readers would see it as code; there are: {kinds}, math. For code, write ```text"
        ));
    }
    let is_field = |line: &str| {
        line.split_once('=')
            .is_some_and(|(field, _)| ["assumes", "question", "reached"].contains(&field.trim()))
    };
    content.lines().any(is_field).then(|| format!("readers would see this block as code; begin it with ``` and one of: {kinds}, and do not indent it. For code, write ```text"))
}

/// Lints a piece of plain text for unparsed markup. `source` is the file's content from the start of that
/// piece.
pub(super) fn in_text(piece: &str, source: &str, is_escaped: bool) -> Option<String> {
    let line = source.lines().next().unwrap_or_default();
    let is_tex = |text: &str| {
        text.contains(['^', '_'])
            || text.split('\\').skip(1).any(|rest| rest.starts_with(|sign: char| sign.is_ascii_alphabetic()))
    };
    let is_math = |text: &str| is_tex(text) || text.contains(['=', '+', '>', '<', '/']);
    let advice = if is_escaped {
        let is_formula = match piece.chars().next()? {
            '(' => line.contains("\\)"),
            '[' => line.trim() == "[" || line.split_once("\\]").is_some_and(|(inner, _)| is_math(inner)),
            _ => false,
        };
        is_formula.then_some("write a formula between dollar signs: $R + W > N$")?.to_string()
    } else if ["](", "] (#", "] (glossary", "] (https:"].iter().any(|start| line.starts_with(start)) {
        match line.split(')').next()?.chars().find(|sign| CURLY_QUOTES.contains(sign)) {
            Some(quote) => format!("the link has the curly quote {quote}; write a straight one (\")"),
            None => "a link is written [347](#figure \"expression\"), with one plain space and no further quotes; a space in a file name is %20".to_string(),
        }
    } else if let Some(rest) = line.strip_prefix('$') {
        let inner = rest.split(['$', '`', '[', ']']).next()?;
        let is_price = inner.trim_start().starts_with(|sign: char| sign.is_ascii_digit());
        let is_padded = inner.starts_with(' ')
            && inner.ends_with(' ')
            && rest[inner.len()..].starts_with('$')
            && inner.contains(['=', '<', '>']);
        (!is_price && (is_tex(inner) || is_padded))
            .then_some("a formula needs matching braces, and a $ at each end with no space on its inner side; write \\$ for a dollar sign")?
            .to_string()
    } else {
        let is_there = |markup: &str| {
            line.starts_with(markup) || (markup.starts_with(['`', '~']) && piece.contains(markup))
        };
        FOREIGN.iter().find(|(markup, _)| is_there(markup))?.1.to_string()
    };
    Some(format!("readers would see `{}` as it is written: {advice}", excerpt(line)))
}

/// The warning that TOML's double-quoted strings corrupt TeX backslashes, with the workaround.
pub(super) const BACKSLASH: &str = "between double quotes, TOML takes a backslash for an escape; put a text with formulas between single quotes: '$\\frac{n}{2}$'";

/// Lints a TOML string for formulas damaged by escapes, such as `\times` turned into a tab and `imes`.
pub(super) fn in_field(text: &str) -> Option<String> {
    let is_damaged = |tex: &str| {
        tex.contains(|sign: char| sign.is_ascii_control() && sign != '\n')
            || ["\neq", "\ne ", "\nu ", "\not\\"].iter().any(|rest| tex.contains(rest))
    };
    text.rsplit_once('$')?.0.split('$').skip(1).step_by(2).any(is_damaged).then(|| BACKSLASH.to_string())
}
