//! A lesson's front matter: TOML metadata between two `+++` lines at the top of the file.

use super::fields::Fields;
use super::lesson::Layout;
use super::mistake::{Mistake, Problem};
use super::notation::Notation;
use serde::Deserialize;

const FRONT_MATTER: &str = "+++";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct FrontMatter {
    pub title: String,
    pub about: String,
    #[serde(default)]
    pub topic: String,
    #[serde(default)]
    pub chapter: String,
    #[serde(default)]
    pub builds_on: Vec<String>,
    #[serde(default = "default_minutes")]
    pub minutes: u32,
    pub language: Option<String>,
    pub answer_sheet: Option<bool>,
    #[serde(default)]
    pub layout: Layout,
    #[serde(skip)]
    pub notation: Notation,
}

impl FrontMatter {
    pub fn parse(text: &str, first_line: usize) -> Result<FrontMatter, Mistake> {
        let fields = Fields::parse(text, first_line)?;
        let mut front: FrontMatter = fields.read()?;
        if let Some(language) = &front.language {
            let problem =
                Problem::field("language", r#"must be the code of a language, such as "de" or "pt-BR""#);
            front.notation = Notation::of(language).ok_or(problem.at(fields.line_of("language")))?;
        }
        Ok(front)
    }
}

/// Splits a lesson into front matter and body, each with its first line number. Returns `None` if there is no
/// front matter.
pub(super) fn split(text: &str) -> Option<(&str, usize, &str, usize)> {
    let start = text.len() - text.trim_start().len();
    let begun = text[start..].strip_prefix(FRONT_MATTER)?;
    let (rest, front) = begun.split_once('\n')?;
    if !rest.trim().is_empty() {
        return None;
    }
    let front_line = 2 + text[..start].matches('\n').count();
    let mut at = 0;
    for (number, line) in front.split_inclusive('\n').enumerate() {
        if line.trim_end() == FRONT_MATTER {
            return Some((&front[..at], front_line, &front[at + line.len()..], front_line + number + 1));
        }
        at += line.len();
    }
    None
}

fn default_minutes() -> u32 {
    10
}
