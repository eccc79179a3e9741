//! Released functions that chose a few sentences of a story. The page shows an
//! [explanation](super::explanation) in their place.

use super::frame::Severity;
use super::story::Sentence;
use faultline_measure::written::whole;
use faultline_texts::text;
use std::cmp::Reverse;

pub const HEADLINES_MAX: usize = 5;

/// Returns the indexes of the most severe sentences, in chronological order.
#[deprecated = "use the `explanations` of `RunReport::detailed`"]
pub fn headlines(sentences: &[&Sentence], _designs: u8) -> Vec<usize> {
    let mut chosen = Vec::from_iter(0..sentences.len());
    chosen.sort_by_key(|at| {
        let severity = sentences[*at].line.severity;
        (severity != Severity::Violation, severity == Severity::Plain, Reverse(*at))
    });
    chosen.truncate(HEADLINES_MAX);
    chosen.sort_unstable();
    chosen
}

/// Returns a sentence of the story.
#[deprecated = "use the `explanations` of `RunReport::detailed`"]
pub fn headline(sentences: &[&Sentence], at: usize) -> String {
    sentences[at].line.text.clone()
}

/// Returns a sentence of the story, with its design's total of lost writes if it names fewer.
#[deprecated = "use the `explanations` of `RunReport::detailed`"]
pub fn headline_with_total(sentences: &[&Sentence], at: usize, lost: &[u64]) -> String {
    let line = sentences[at].line;
    let total = line.cluster.and_then(|cluster| lost.get(usize::from(cluster)));
    match line.lost_writes.zip(total).filter(|(writes, total)| writes < total) {
        Some((_, total)) => line.text.clone() + &text!("explanation.effect.in-all", total = whole(*total)),
        None => line.text.clone(),
    }
}
