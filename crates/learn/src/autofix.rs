//! Rewrites outdated numbers in a lesson's file with measured values, and changes nothing else.
//!
//! A claim has many spellings: Markdown has several kinds of links, and TOML has four kinds of strings to put
//! them in. The same text in a code block is no claim at all. So the parser decides: each occurrence of the
//! number is replaced in turn, until the reparsed lesson has the claim with the new number.

use super::claim::Claim;
use super::lesson::Lesson;
use super::text::Inline;
use super::walkthrough::RunResults;

/// Maximum number of places in a lesson's file that are tried when correcting one outdated number, nearest to
/// its line first.
const OCCURRENCES_MAX: usize = 200;

/// Replaces an outdated number in a lesson with `measured`. `text` is the lesson's file, including earlier
/// fixes. Returns `false` if the number was not found.
pub(super) fn fix_claim(text: &mut String, lesson: &Lesson, claim: &Claim, measured: &str) -> bool {
    let right = Claim { text: measured.to_string(), ..claim.clone() };
    // 0,125 can become 1,125, which an English lesson reads as a thousand times as much.
    if right.decimals() != claim.decimals() {
        return false;
    }
    let (Some(old), Some(new)) = (claim.number(), right.number()) else { return false };
    // One line can make the same claim twice.
    claims(lesson).into_iter().enumerate().filter(|(_, other)| *other == claim).all(|(index, _)| {
        let is_right =
            |text: &String| Lesson::parse(text).is_ok_and(|read| claims(&read).get(index) == Some(&&right));
        if is_right(text) {
            return true;
        }
        let replaced = |at: usize| format!("{}{new}{}", &text[..at], &text[at + old.len()..]);
        let mended = occurrences(text, old, claim.line).into_iter().map(replaced).find(is_right);
        mended.map(|mended| *text = mended).is_some()
    })
}

/// Writes the `results` field of the figure whose fields begin at `first_line`. Returns `false` if the edited
/// file would not parse to these results.
pub(super) fn fix_results(text: &mut String, first_line: usize, measured: &RunResults) -> bool {
    let mut lines: Vec<&str> = text.split_inclusive('\n').collect();
    let written =
        format!("results = {}{}", measured.written(), if text.contains("\r\n") { "\r\n" } else { "\n" });
    let fields = lines.iter().skip(first_line - 1).map(|line| line.trim_start());
    // A field after a TOML table header would belong to that table.
    let own = Vec::from_iter(fields.take_while(|line| !line.starts_with("```") && !is_table_heading(line)));
    match own
        .iter()
        .position(|line| line.strip_prefix("results").is_some_and(|rest| rest.trim_start().starts_with('=')))
    {
        Some(old) => lines[first_line - 1 + old] = &written,
        None => lines.insert(first_line - 1 + own.len(), &written),
    }
    let mended = lines.concat();
    let has_them = |lesson: Lesson| {
        lesson.figures().any(|live| live.line == first_line && live.results.as_ref() == Some(measured))
    };
    Lesson::parse(&mended).is_ok_and(has_them).then(|| *text = mended).is_some()
}

fn is_table_heading(line: &str) -> bool {
    line.starts_with('[') && line.trim_end().ends_with(']') && !line.contains([',', '{'])
}

fn claims(lesson: &Lesson) -> Vec<&Claim> {
    let mut claims = Vec::new();
    lesson.inlines(&mut |part| {
        if let Inline::Claim(claim) = part {
            claims.push(claim);
        }
    });
    claims
}

/// Returns the byte offsets at which `number` occurs in `text`, nearest to `near_line` first.
fn occurrences(text: &str, number: &str, near_line: usize) -> Vec<usize> {
    let (mut occurrences, mut begin) = (Vec::new(), 0);
    for (line, words) in (1..).zip(text.split_inclusive('\n')) {
        occurrences.extend(words.match_indices(number).map(|(at, _)| (near_line.abs_diff(line), begin + at)));
        begin += words.len();
    }
    occurrences.sort_unstable();
    occurrences.into_iter().take(OCCURRENCES_MAX).map(|(_, at)| at).collect()
}
