//! The scorecard: each requirement compared with the final run, and the candidate's estimates, predictions
//! and decisions.
//!
//! It is built from the answers and the available runs. A result that was not run is reported as missing,
//! never guessed.

use super::evidence::Evidence;
use super::judge::{Judged, findings, is_near, judge};
use super::question::{Decision, Experiment, Figure, Part, Requirement};
use super::walk::{Position, Walk};
use faultline_quantity::Unit;
use faultline_report::bound::Bound;
use faultline_report::expression::Expression;
use faultline_report::sentence::say;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt::Write;
use std::rc::Rc;

/// Run results, keyed by experiment name.
pub type Runs = BTreeMap<String, Rc<Evidence>>;

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Scorecard {
    pub title: String,
    pub requirements: Vec<Scored>,
    /// The monthly cost of the full system, as (cost category, USD). `machines` has the machine count for
    /// each role.
    pub costs: Vec<(String, String)>,
    pub machines: Vec<(String, String)>,
    pub predictions: Vec<Judged>,
    /// The graded back-of-the-envelope estimates.
    pub estimates: Vec<Judged>,
    pub decisions: Vec<Reviewed>,
    /// Clarifying questions that would have revealed a requirement, but were not asked.
    pub not_asked: Vec<String>,
    /// The name, planned minutes and actual minutes of each phase. Empty unless the interview was timed.
    pub phases: Vec<(String, u32, u32)>,
    /// A sentence that explains what fraction of the required load a run simulates.
    pub part: String,
    pub runs: Vec<Shown>,
}

/// A run's metrics and findings, formatted for display.
#[derive(Clone, Debug, PartialEq)]
pub struct Shown {
    pub title: String,
    pub clusters: Vec<String>,
    /// Each metric's label, with its formatted value for each cluster.
    pub figures: Vec<(String, Vec<String>)>,
    pub findings: Vec<String>,
}

/// A requirement compared with the measured value.
#[derive(Clone, Debug, PartialEq)]
pub struct Scored {
    pub name: String,
    pub label: String,
    pub asked: String,
    /// The formatted measured value, or `None` if nothing was measured.
    pub measured: Option<String>,
    pub is_met: bool,
    /// The margin by which the design meets the requirement, as a fraction of the required value. Negative if
    /// missed.
    pub margin: Option<f64>,
}

/// A candidate's decision, compared with a strong candidate's.
#[derive(Clone, Debug, PartialEq)]
pub struct Reviewed {
    pub ask: String,
    pub chosen: Option<String>,
    pub strong: String,
    pub is_strong: bool,
    /// A strong candidate's reasons, with numbers from this interview's runs.
    pub because: Vec<String>,
    /// Labels of the missed requirements that this choice alone is known to break.
    pub broke: Vec<String>,
}

impl Scorecard {
    pub fn of(walk: &Walk, runs: &Runs) -> Scorecard {
        let question = walk.question();
        let last = question.parts().filter_map(|part| match part {
            Part::Score(experiment) => Some(&experiment.name),
            _ => None,
        });
        let last = last.last().and_then(|name| runs.get(name));
        let requirements: Vec<Scored> =
            question.requirements.iter().filter_map(|one| scored(walk, one, runs)).collect();
        let missed: Vec<&str> =
            requirements.iter().filter(|one| !one.is_met).map(|one| one.name.as_str()).collect();
        let unasked = question
            .inquiries()
            .filter(|inquiry| !inquiry.fixes.is_empty() && !walk.answers().asked.contains(&inquiry.name));
        Scorecard {
            title: question.title.clone(),
            costs: last.map_or_else(Vec::new, |last| costs(last, question.part.one_in)),
            machines: last.map_or_else(Vec::new, |last| machines(last, question.part.one_in)),
            predictions: predictions(walk, runs),
            estimates: estimates(walk),
            decisions: walk
                .places()
                .filter(|(place, part)| walk.has_part(*place, part))
                .filter_map(|(_, part)| match part {
                    Part::Decide(decision) => Some(reviewed(walk, decision, runs, last, &missed)),
                    _ => None,
                })
                .collect(),
            not_asked: unasked.map(|inquiry| inquiry.ask.clone()).collect(),
            phases: if walk.answers().timed { phases(walk) } else { Vec::new() },
            part: question.part.why.clone(),
            runs: all_shown(walk, runs),
            requirements,
        }
    }

    pub fn met(&self) -> usize {
        self.requirements.iter().filter(|one| one.is_met).count()
    }

    /// Renders the scorecard as Markdown. `link` is the URL that reopens the interview.
    pub fn markdown(&self, link: &str) -> String {
        let mut text = format!("# {}\n\n[The whole walk]({link}). {}\n", self.title, self.part);
        let mut table = |title: &str, head: [&str; 4], rows: Vec<[String; 4]>| {
            if rows.is_empty() {
                return;
            }
            let _ = write!(text, "\n## {title}\n\n| {} |\n|---|---|---|---|\n", head.join(" | "));
            for row in rows {
                let cells = row.map(|cell| cell.replace('|', "\\|").replace('\n', " "));
                let _ = writeln!(text, "| {} |", cells.join(" | "));
            }
        };
        let yes = |is: bool| if is { "yes" } else { "no" }.to_string();
        let requirements = self.requirements.iter().map(|one| {
            let measured = one.measured.clone().unwrap_or("not run".to_string());
            [one.label.clone(), one.asked.clone(), measured, yes(one.is_met)]
        });
        table("Requirements", ["Requirement", "Asked", "Measured", "Met"], requirements.collect());
        let judged = |judged: &Judged| {
            let is_right = judged.given.as_ref().map_or("–".to_string(), |_| yes(judged.is_right));
            let given = judged.given.clone().unwrap_or("–".to_string());
            [judged.ask.clone(), given, judged.right.clone(), is_right]
        };
        table(
            "Estimates",
            ["Estimate", "Yours", "Worked out", "Right"],
            self.estimates.iter().map(judged).collect(),
        );
        table(
            "Predictions",
            ["Question", "Predicted", "What the run says", "Right"],
            self.predictions.iter().map(judged).collect(),
        );
        let decisions = self.decisions.iter().map(|one| {
            let chosen = one.chosen.clone().unwrap_or("–".to_string());
            [one.ask.clone(), chosen, one.strong.clone(), one.because.join(" ")]
        });
        table("Decisions", ["Decision", "Yours", "A strong candidate's", "Because"], decisions.collect());
        let pairs = |pairs: &[(String, String)]| {
            pairs
                .iter()
                .map(|(name, value)| [name.clone(), value.clone(), String::new(), String::new()])
                .collect()
        };
        table("Cost a month", ["What for", "USD", "", ""], pairs(&self.costs));
        table("Machines", ["Role", "Machines", "", ""], pairs(&self.machines));
        let phases = self.phases.iter().map(|(phase, planned, taken)| {
            [phase.clone(), planned.to_string(), taken.to_string(), yes(taken <= planned)]
        });
        table("Time", ["Phase", "Minutes planned", "Minutes taken", "In time"], phases.collect());
        for run in &self.runs {
            let _ = write!(text, "\n## Run: {}\n\n| | {} |\n|---|", run.title, run.clusters.join(" | "));
            let _ = writeln!(text, "{}", "---|".repeat(run.clusters.len()));
            for (label, figures) in &run.figures {
                let _ = writeln!(text, "| {label} | {} |", figures.join(" | "));
            }
            let _ = write!(text, "\n{}\n", run.findings.join(" "));
        }
        if !self.not_asked.is_empty() {
            let _ = write!(text, "\n## Not asked\n\n");
            self.not_asked.iter().for_each(|ask| {
                let _ = writeln!(text, "- {ask}");
            });
        }
        text
    }
}

fn scored(walk: &Walk, one: &Requirement, runs: &Runs) -> Option<Scored> {
    let (figure, bound, words) = match &one.at_most {
        Some(figure) => (figure, Bound::AtMost(one.value), "at most"),
        None => (one.at_least.as_ref()?, Bound::AtLeast(one.value), "at least"),
    };
    let run = walk.question().run_of(one).and_then(|name| runs.get(name));
    let measured = run.and_then(|last| Expression::parse(figure).ok()?.number(last.facts(0)).ok()?);
    Some(Scored {
        name: one.name.clone(),
        label: one.label.clone(),
        asked: format!("{words} {}", one.unit.written(one.value)),
        measured: measured.map(|measured| one.unit.written(measured)),
        is_met: measured.is_some_and(|measured| bound.is_met_by(measured)),
        margin: measured.filter(|_| one.value != 0.0).map(|measured| bound.slack(measured) / one.value),
    })
}

/// Returns the index and entry of the run's forecast for the full load, or `None` if the run simulates the
/// full load.
fn of_all(last: &Evidence, one_in: f64) -> Option<(usize, &Value)> {
    let at = last.facts(0)["it"]["forecast"]["at"].as_array()?;
    at.iter().enumerate().find(|(_, at)| at["factor"].as_f64() == Some(one_in))
}

/// Returns the monthly cost in USD by cost category.
fn costs(last: &Evidence, one_in: f64) -> Vec<(String, String)> {
    let it = &last.facts(0)["it"];
    let mut kinds: BTreeMap<String, f64> = BTreeMap::new();
    let mut add = |per_hour: &Value| {
        for (kind, usd) in per_hour.as_object().into_iter().flatten() {
            *kinds.entry(kind.replace('_', " ")).or_default() += usd.as_f64().unwrap_or(0.0);
        }
    };
    let month = match of_all(last, one_in) {
        Some((_, all)) => {
            add(&all["usd_per_hour"]);
            all["usd_per_month"].as_f64()
        }
        None => {
            it["cost"]["split"].as_array().into_iter().flatten().for_each(|role| add(&role["usd_per_hour"]));
            it["cost"]["usd_per_month"].as_f64()
        }
    };
    let hour: f64 = kinds.values().sum();
    let hours = month.unwrap_or(0.0) / hour.max(f64::MIN_POSITIVE);
    let shown = kinds.into_iter().filter(|(_, usd)| usd * hours >= 1.0);
    shown.map(|(kind, usd)| (kind, Unit::Usd.written(usd * hours))).collect()
}

fn machines(last: &Evidence, one_in: f64) -> Vec<(String, String)> {
    let place = of_all(last, one_in).map(|(place, _)| place);
    let roles = last.facts(0)["it"]["forecast"]["roles"].as_array().into_iter().flatten();
    let role = |role: &Value| {
        let machines = place.map_or(&role["machines"], |place| &role["machines_at"][place]);
        (role["role"].as_str().unwrap_or_default().replace('-', " "), machines.to_string())
    };
    roles.map(role).collect()
}

/// Formats a run's metrics and findings for display.
pub fn shown(experiment: &Experiment, evidence: &Evidence) -> Shown {
    let figure = |figure: &Figure| {
        let asked = Expression::parse(&figure.figure);
        let of = |cluster: usize| {
            let number = asked.as_ref().ok().and_then(|asked| asked.number(evidence.facts(cluster)).ok()?);
            number.map_or("–".to_string(), |number| figure.unit.written(number))
        };
        (figure.label.clone(), (0..evidence.clusters.len()).map(of).collect())
    };
    Shown {
        title: experiment.title.clone(),
        clusters: evidence.clusters.clone(),
        figures: experiment.figures.iter().map(figure).collect(),
        findings: findings(&experiment.findings, evidence).unwrap_or_default(),
    }
}

fn all_shown(walk: &Walk, runs: &Runs) -> Vec<Shown> {
    let parts = walk.places().filter(|(place, part)| walk.has_part(*place, part));
    let experiments = parts.flat_map(|(_, part)| part.experiments());
    experiments.filter_map(|experiment| Some(shown(experiment, runs.get(&experiment.name)?))).collect()
}

fn predictions(walk: &Walk, runs: &Runs) -> Vec<Judged> {
    let mut all = Vec::new();
    for (_, part) in walk.places().filter(|(place, part)| walk.has_part(*place, part)) {
        for experiment in part.experiments() {
            let Some(evidence) = runs.get(&experiment.name) else { continue };
            let judged =
                experiment.predict.iter().filter_map(|one| judge(walk, experiment, one, evidence).ok());
            all.extend(judged);
        }
    }
    all
}

/// Grades each of the candidate's back-of-the-envelope estimates.
pub fn estimates(walk: &Walk) -> Vec<Judged> {
    let lines = walk.question().estimates().filter_map(|estimate| {
        let right = walk.right_estimate(estimate).ok()??;
        let given = walk.answers().estimated.get(&estimate.name).copied();
        Some(Judged {
            ask: estimate.label.clone(),
            given: given.map(|given| estimate.unit.written(given)),
            right: estimate.unit.written(right),
            is_right: given.is_some_and(|given| is_near(given, right)),
        })
    });
    lines.collect()
}

fn reviewed(
    walk: &Walk,
    decision: &Decision,
    runs: &Runs,
    last: Option<&Rc<Evidence>>,
    missed: &[&str],
) -> Reviewed {
    let chosen = walk.choice(decision);
    let seen = decision.seen_in.as_ref().map_or(last, |name| runs.get(name));
    let strong = decision.strong.iter().filter_map(|name| decision.option(name));
    let strong: Vec<&str> = strong.map(|option| option.label.as_str()).collect();
    let broke =
        chosen.into_iter().flat_map(|chosen| &chosen.breaks).filter(|name| missed.contains(&name.as_str()));
    let label = |name: &String| Some(walk.question().requirement(name)?.label.clone());
    Reviewed {
        ask: decision.ask.clone(),
        chosen: chosen.map(|choice| choice.label.clone()),
        strong: strong.join("; or: "),
        is_strong: chosen.is_some_and(|chosen| decision.strong.contains(&chosen.name)),
        because: seen.and_then(|seen| findings(&decision.because, seen).ok()).unwrap_or_default(),
        broke: broke.filter_map(label).collect(),
    }
}

/// Returns the planned and actual minutes of each phase.
pub fn phases(walk: &Walk) -> Vec<(String, u32, u32)> {
    let mut phases: Vec<(String, u32, u32)> = Vec::new();
    for step in &walk.question().steps {
        let taken = walk.answers().seconds.get(&step.name).copied().unwrap_or(0);
        match phases.last_mut().filter(|(phase, ..)| *phase == step.phase) {
            Some((_, minutes, seconds)) => {
                *minutes += step.minutes;
                *seconds += taken;
            }
            None => phases.push((step.phase.clone(), step.minutes, taken)),
        }
    }
    for (.., taken) in &mut phases {
        *taken = taken.div_ceil(60);
    }
    phases
}

/// Fills in the template of an estimate's worked calculation.
pub fn working(walk: &Walk, working: &str) -> String {
    say(working, &walk.facts()).unwrap_or_else(|error| error.to_string())
}

/// Returns the planned minutes from the start of the interview to the end of a step.
pub fn planned_until(walk: &Walk, place: Position) -> u32 {
    walk.question().steps.iter().take(place.step + 1).map(|step| step.minutes).sum()
}
