//! A run's explanations, for `--json` and as text.

use faultline_markup::{Align, columns};
use faultline_session::Session;
use faultline_session::frames::explanations;
use faultline_texts::text;
use faultline_words::explanation::{Explanation, Reason};
use serde::Serialize;

/// What one fault, or several that overlap, did to one design.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct ExplanationReport {
    heading: String,
    /// When the first fault began. `None` for the harm that no fault is to blame for.
    begin_ms: Option<f64>,
    effects: Vec<EffectReport>,
    causes: Vec<CauseReport>,
    end: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
struct EffectReport {
    effect: String,
    count: Option<u64>,
    sentence: String,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
struct CauseReport {
    effect: String,
    mechanism: String,
    fault: Option<BlamedFault>,
    /// Further faults without which the harm does not come.
    also_needs: Vec<BlamedFault>,
    /// Further faults that would each do the harm alone.
    also_caused_by: Vec<BlamedFault>,
    /// The setting that decided the outcome, such as `db.failover.block_ms`.
    setting: Option<String>,
    share: f64,
    nodes: Vec<String>,
    sentence: String,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
struct BlamedFault {
    name: &'static str,
    label: String,
    begin_ms: f64,
}

fn plain(text: &str) -> String {
    text.replace("**", "")
}

pub(crate) fn reports(session: &Session, cluster: usize) -> Vec<ExplanationReport> {
    let run = &session.clusters()[cluster];
    let blamed = |fault: u32| {
        let fault = &run.injected_faults()[fault as usize];
        BlamedFault {
            name: fault.spec.name(),
            label: fault.spec.describe(),
            begin_ms: fault.began.as_ms_f64(),
        }
    };
    let others = |reason: &Reason, is_sufficient: bool| {
        let wanted = reason.other_faults.iter().filter(|(_, suffices)| *suffices == is_sufficient);
        wanted.map(|(fault, _)| blamed(*fault)).collect()
    };
    let cause = |reason: Reason| CauseReport {
        fault: reason.fault.map(blamed),
        also_needs: others(&reason, false),
        also_caused_by: others(&reason, true),
        share: (reason.share * 100.0).round() / 100.0,
        nodes: reason
            .nodes
            .iter()
            .map(|node| run.blueprint().directory.names[usize::from(*node)].clone())
            .collect(),
        sentence: plain(&reason.sentence),
        setting: reason.setting,
        effect: reason.effect,
        mechanism: reason.mechanism,
    };
    let report = |Explanation { heading, began_ns, effects, causes, end, .. }| ExplanationReport {
        heading,
        begin_ms: began_ns.map(|ns| ns as f64 / 1e6),
        effects: Vec::from_iter(effects.into_iter().map(|suffered| EffectReport {
            sentence: plain(&suffered.sentence),
            effect: suffered.effect,
            count: suffered.count,
        })),
        causes: causes.into_iter().map(cause).collect(),
        end: Some(plain(&end)).filter(|end| !end.is_empty()),
    };
    explanations(session, cluster).into_iter().map(report).collect()
}

/// The explanations of all designs under one heading. Each design has its name, and its labelled sentences.
pub(crate) struct Section {
    pub heading: String,
    pub designs: Vec<(String, Vec<(&'static str, String)>)>,
}

/// Returns a run's explanations side by side, in the order of their faults.
pub(crate) fn sections(session: &Session) -> Vec<Section> {
    let mut all =
        Vec::from_iter((0..session.clusters().len()).flat_map(|cluster| explanations(session, cluster)));
    all.sort_by_key(|explanation| explanation.began_ns.unwrap_or(u64::MAX));
    let design = |explanation: &Explanation| {
        let causes =
            explanation.main_causes().map(|cause| (text!("explanation.why"), cause.sentence.clone()));
        let end = (!explanation.end.is_empty()).then(|| (text!("explanation.end"), explanation.end.clone()));
        let rows =
            [(text!("explanation.effect"), explanation.effect.clone())].into_iter().chain(causes).chain(end);
        (session.clusters()[usize::from(explanation.cluster)].name().to_string(), rows.collect())
    };
    let section = |same: &[Explanation]| Section {
        heading: same[0].heading.clone(),
        designs: same.iter().map(design).collect(),
    };
    all.chunk_by(|one, other| one.began_ns == other.began_ns).map(section).collect()
}

/// Formats a run's explanations for a terminal. Each section begins with an empty line.
pub fn lines(session: &Session) -> Vec<String> {
    let mut lines = Vec::new();
    for Section { heading, designs } in sections(session) {
        lines.extend([String::new(), heading]);
        let cells = designs
            .iter()
            .flat_map(|(_, rows)| rows)
            .map(|(label, sentence)| [label.to_string(), plain(sentence)]);
        let mut aligned = columns(cells, Align::Left).into_iter();
        let indent = if session.clusters().len() > 1 { "    " } else { "  " };
        for (name, rows) in designs {
            lines.extend((session.clusters().len() > 1).then(|| format!("  {name}")));
            lines.extend(aligned.by_ref().take(rows.len()).map(|line| format!("{indent}{line}")));
        }
    }
    lines
}
