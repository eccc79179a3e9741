//! The questions of the form for a deploy, and the fault that their answers describe.

use super::draft::Draft;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_scenario::schema::{RolloutSpec, Strategy, VersionSpec};
use faultline_texts::text;
use faultline_words::frame::Layout;
use faultline_words::titles::part_title;

/// One row of radio buttons.
pub struct Question {
    pub name: &'static str,
    pub words: &'static str,
    /// The value and the label of each choice.
    pub choices: Vec<(String, String)>,
    pub chosen: String,
    pub choose: fn(&mut Draft, String),
}

/// The answers, as the values of the chosen buttons.
#[derive(Clone, Default, PartialEq, Debug)]
pub struct Answers {
    part: String,
    strategy: String,
    draining: String,
    version: String,
}

/// Returns the questions of the form. One that has no answer yet has its first choice.
pub fn questions(draft: &Draft, layout: &Layout) -> [Question; 4] {
    let ask = |name, words, choices: Vec<(String, String)>, answer: &String, choose| {
        let chosen = choices.iter().find(|(value, _)| value == answer).or(choices.first());
        Question {
            name,
            words,
            chosen: chosen.map(|(value, _)| value.clone()).unwrap_or_default(),
            choices,
            choose,
        }
    };
    let owned = |choices: &[(&str, &str)]| {
        Vec::from_iter(choices.iter().map(|(value, words)| (value.to_string(), words.to_string())))
    };
    let strategies = [
        ("rolling", text!("faults.deploy.rolling")),
        ("canary", text!("faults.deploy.canary")),
        ("all", text!("faults.deploy.all-at-once")),
    ];
    let draining = [("drain", text!("faults.deploy.drain")), ("kill", text!("faults.deploy.kill"))];
    let versions = [
        ("good", text!("faults.deploy.good")),
        ("errors", text!("faults.deploy.errors")),
        ("slow", text!("faults.deploy.slow")),
    ];
    let Answers { part, strategy, draining: drains, version } = &draft.deploy;
    [
        ask("part", text!("faults.deploy.which"), parts(layout), part, |draft, value| {
            draft.deploy.part = value
        }),
        ask("version", text!("faults.deploy.version"), owned(&versions), version, |draft, value| {
            draft.deploy.version = value
        }),
        ask("strategy", text!("faults.deploy.how"), owned(&strategies), strategy, |draft, value| {
            draft.deploy.strategy = value
        }),
        ask("draining", text!("faults.deploy.old-nodes"), owned(&draining), drains, |draft, value| {
            draft.deploy.draining = value
        }),
    ]
}

/// Returns the key and the title of each part that can get a new version.
fn parts(layout: &Layout) -> Vec<(String, String)> {
    let mut all: Vec<(String, String)> = Vec::new();
    for part in layout.clusters.iter().flat_map(|cluster| &cluster.parts) {
        if matches!(part.kind.as_str(), "service" | "gateway") && all.iter().all(|(key, _)| *key != part.key)
        {
            all.push((part.key.clone(), part_title(part)));
        }
    }
    all
}

/// Builds the deploy that a draft describes.
pub fn fault(draft: &Draft, layout: &Layout) -> Result<FaultSpec, &'static str> {
    let [part, version, strategy, draining] = questions(draft, layout).map(|question| question.chosen);
    if part.is_empty() {
        return Err(text!("faults.no-effect"));
    }
    let usual = RolloutSpec::default();
    let rollout = RolloutSpec {
        strategy: match strategy.as_str() {
            "all" => Strategy::AllAtOnce,
            "canary" => Strategy::Canary,
            _ => Strategy::Rolling,
        },
        drain_ms: if draining == "kill" { 0.0 } else { usual.drain_ms },
        ..usual
    };
    let version = match version.as_str() {
        "errors" => VersionSpec { errors: 0.3, ..VersionSpec::default() },
        "slow" => VersionSpec { slowdown: 10.0, ..VersionSpec::default() },
        _ => VersionSpec::default(),
    };
    Ok(FaultSpec::Deploy { nodes: Selector { parts: vec![part], ..Selector::default() }, rollout, version })
}
