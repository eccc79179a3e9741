//! Selects the few sentences of a story that stay visible: the latest fault, its effect and cause in each
//! design, and the recovery.

use super::frame::{Evidence, Severity};
use super::story::Sentence;
use faultline_measure::written::whole;
use faultline_texts::text;
use std::cmp::Reverse;

pub const HEADLINES_MAX: usize = 5;

/// Returns the indexes of the narration's sentences to show as headlines, in chronological order. A short
/// narration is shown whole.
pub fn headlines(sentences: &[&Sentence], designs: u8) -> Vec<usize> {
    let all = || 0..sentences.len();
    let (severity, is_of_all) =
        (|at: usize| sentences[at].line.severity, |at: usize| sentences[at].clusters.is_empty());
    let faults = || all().filter(|at| is_of_all(*at) && severity(*at) == Severity::Warning);
    let has_ended = |at: &usize| {
        let end =
            text!("said.lifted", fault = sentences[*at].line.text.split("**").nth(1).unwrap_or_default());
        sentences[*at..].iter().any(|later| later.line.text == end)
    };
    // An active fault takes precedence over a later fault that has ended.
    let fault = faults().rfind(|at| !has_ended(at)).or(faults().next_back());
    let since = fault.unwrap_or(0);
    let lifted = all().rfind(|at| *at > since && is_of_all(*at) && severity(*at) == Severity::Good);
    // "No confirmed write is lost by that" means nothing without the sentence before it.
    let stands_alone = |at: usize| sentences[at].line.text != text!("said.none_lost");
    let recovery = lifted
        .or_else(|| all().rfind(|at| *at > since && severity(*at) == Severity::Good && stands_alone(*at)));
    // One sentence stands for all lost writes of a design: the sentence of its largest loss.
    let is_smaller_loss = |at: usize| {
        let size = |at: usize| sentences[at].line.lost_writes.map(|writes| (writes, at));
        size(at).is_some()
            && all().any(|other| covers(sentences[other], sentences[at]) && size(other) > size(at))
    };
    let is_replaced = |at: usize| {
        is_smaller_loss(at)
            || is_cause(sentences[at])
                && all().any(|later| {
                    later > at && is_cause(sentences[later]) && covers(sentences[later], sentences[at])
                })
    };
    // Damage stays visible when the next fault begins. For failures, the latest sentence has the current
    // cause.
    let rank = |at: &usize| match (severity(*at), &sentences[*at].line.evidence) {
        (Severity::Violation, _) => {
            (u8::from(*at < since), Reverse(usize::from(sentences[*at].line.lost_writes.is_some())), *at)
        }
        (Severity::Warning, _) if *at >= since && is_cause(sentences[*at]) => (2, Reverse(usize::MAX), *at),
        _ if *at < since || !stands_alone(*at) => (6, Reverse(*at), 0),
        (Severity::Warning, Some(Evidence::Failures)) => (2, Reverse(*at), 0),
        (Severity::Warning, _) => (3, Reverse(0), *at),
        (Severity::Good, _) => (4, Reverse(*at), 0),
        (Severity::Plain, _) => (5, Reverse(*at), 0),
    };
    let mut chosen = Vec::from_iter(fault);
    for round in 0..HEADLINES_MAX {
        let mut picks: Vec<usize> = Vec::new();
        for design in 0..designs {
            if chosen.iter().filter(|at| sentences[**at].clusters.contains(&design)).count() > round {
                continue;
            }
            let is_own = |at: &usize| sentences[*at].clusters.contains(&design) || is_of_all(*at);
            let is_aside =
                |at: usize| sentences.len() > HEADLINES_MAX && at < since && severity(at) == Severity::Plain;
            let candidates =
                all().filter(|at| is_own(at) && !chosen.contains(at) && !is_replaced(*at) && !is_aside(*at));
            // A design's second headline gives the cause, however much damage there is to report.
            let pick = candidates.min_by_key(|at| {
                (round == 1 && severity(*at) == Severity::Violation && *at >= since, rank(at))
            });
            picks.extend(pick.filter(|pick| !picks.contains(pick)));
        }
        picks.sort_by_key(rank);
        chosen.extend(picks);
        if round == 0 {
            chosen.extend(recovery.filter(|recovery| !chosen.contains(recovery)));
        }
    }
    chosen.truncate(HEADLINES_MAX);
    chosen.sort_unstable();
    chosen
}

/// Shortens a narration line to its first sentence. A root cause that no longer holds is put in the past
/// tense.
pub fn headline(sentences: &[&Sentence], at: usize) -> String {
    let (own, text) = (sentences[at], sentences[at].line.text.as_str());
    let end_of = |mark: &str| Some(text.find(mark)? + mark.trim_end().len());
    let is_outside_bold = |end: &usize| text[..*end].matches("**").count().is_multiple_of(2);
    let end = [". ", ".** ", "。", "。**"].into_iter().filter_map(end_of).filter(is_outside_bold).min();
    let first = &text[..end.unwrap_or(text.len())];
    let has_recovered = |later: &&Sentence| later.line.text.starts_with(recovered()) && covers(later, own);
    match first.strip_prefix(&text!("said.root", cause = "")) {
        Some(cause) if sentences[at + 1..].iter().any(has_recovered) => text!("said.root.past", cause),
        _ => first.to_string(),
    }
}

/// Returns a [headline] whose count of lost writes matches the metrics above the diagram. `lost` has each
/// design's total so far.
pub fn headline_with_total(sentences: &[&Sentence], at: usize, lost: &[u64]) -> String {
    let (own, words) = (sentences[at].line, headline(sentences, at));
    let total = own.cluster.and_then(|cluster| lost.get(usize::from(cluster)));
    let Some((writes, &total)) = own.lost_writes.zip(total).filter(|(writes, total)| writes < total) else {
        return words;
    };
    let losses = sentences
        .iter()
        .filter(|other| other.line.cluster == own.cluster && other.line.lost_writes > Some(0));
    match losses.count() {
        // The story counts only at the end of each bucket.
        1 if writes > 1 => {
            words.replacen(&format!("**{}**", whole(writes)), &format!("**{}**", whole(total)), 1)
        }
        _ => format!("{words} {}", text!("story.lost-in-all", lost = whole(total))),
    }
}

fn is_cause(sentence: &Sentence) -> bool {
    sentence.line.text.starts_with(&text!("said.root", cause = ""))
}

/// Returns the opening words of the sentence that reports the end of an outage.
fn recovered() -> &'static str {
    text!("said.succeeding.again")
}

/// Whether the first narration sentence applies to every design that the second applies to.
fn covers(one: &Sentence, other: &Sentence) -> bool {
    other.clusters.iter().all(|cluster| one.clusters.contains(cluster))
}
