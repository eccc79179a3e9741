//! `faultline on-call`: incidents with hidden faults, shown as text, and checked over many seeds.

use super::error::CommandError;
use super::input;
use super::listing::ListOptions;
use super::output::{Answers, json_text};
use super::{UNUSABLE, VIOLATED, print};
use clap::Subcommand;
use faultline_on_call::bundled::{self, INCIDENTS};
use faultline_on_call::case::Case;
use faultline_on_call::difficulty::Difficulty;
use faultline_on_call::file::Incident;
use faultline_on_call::harm::Damage;
use faultline_on_call::proof::flaws;
use faultline_on_call::signal::{Dashboard, READING_MS, wall_clock};
use faultline_on_call::variant::{Variant, VariantError};
use faultline_scenario::error::UnknownName;
use serde_json::{Value, json};
use std::fmt::Write;
use std::path::Path;
use std::process::ExitCode;

const BARS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

#[derive(Subcommand)]
pub enum OnCallCommand {
    /// Lists the incidents that come with the program.
    List(ListOptions),
    /// Generates one variant of an incident, and prints what users see.
    Show {
        #[arg(value_name = "NAME|FILE")]
        name: String,
        /// The variant to generate; the same seed gives the same variant on the page
        #[arg(long, default_value_t = 1)]
        seed: u32,
        /// Also prints the signals of a machine, or of `traffic` or `data`; can be given several times
        #[arg(long, value_name = "NAME")]
        look: Vec<String>,
        /// Also prints what happened, which fixes work, and the difficulty
        #[arg(long)]
        answer: bool,
        /// Prints the data file itself, answers included; save it to change it.
        #[arg(long)]
        source: bool,
        /// Prints one JSON object in place of text.
        #[arg(long)]
        json: bool,
    },
    /// Checks that variants of incidents can be diagnosed and fixed. Exit 1 if one cannot, 2 if a file is
    /// unusable.
    Check {
        #[arg(value_name = "NAME|FILE", required = true)]
        names: Vec<String>,
        /// The number of variants to check for each incident, from seed 1 on
        #[arg(long, default_value_t = 6, value_parser = clap::value_parser!(u32).range(1..=1000))]
        seeds: u32,
        /// Prints a JSON array in place of text.
        #[arg(long)]
        json: bool,
    },
}

pub fn run(command: &OnCallCommand) -> Result<ExitCode, CommandError> {
    let text = match command {
        OnCallCommand::List(options) => return options.print(&entries(), "about", "about"),
        OnCallCommand::Show { name, source: true, .. } => source(name)?,
        OnCallCommand::Show { name, seed, look, answer, json, .. } => {
            show(name, *seed, look, *answer, *json)?
        }
        OnCallCommand::Check { names, seeds, json } => return check(names, *seeds, Answers::new(*json)),
    };
    print(&text).map(|()| ExitCode::SUCCESS)
}

fn unusable(name: &str, problem: impl ToString) -> CommandError {
    CommandError::Incident { name: name.to_string(), problem: problem.to_string() }
}

/// Returns the text of a bundled incident by name, or else of a file.
fn source(name: &str) -> Result<String, CommandError> {
    match bundled::find(name) {
        Some(text) => Ok(text.to_string()),
        None if input::exists(Path::new(name)) => input::text(Path::new(name), "incident"),
        None => {
            let names = INCIDENTS.iter().map(|(name, _)| name.to_string()).collect();
            Err(unusable(name, format!("no such file, and {}", UnknownName::new("incident", name, names))))
        }
    }
}

fn incident(name: &str) -> Result<Incident, CommandError> {
    Incident::parse(&source(name)?).map_err(|error| unusable(name, error))
}

fn entries() -> Vec<Value> {
    let entry = |(name, text): &(&str, &str)| {
        let incident = Incident::parse(text).expect("every bundled incident can be read");
        json!({"name": name, "title": incident.title, "about": incident.about})
    };
    INCIDENTS.iter().map(entry).collect()
}

fn show(name: &str, seed: u32, looks: &[String], answers: bool, json: bool) -> Result<String, CommandError> {
    let night = Variant::draw(&incident(name)?, seed).map_err(|error| unusable(name, error))?;
    let Case { title, brief, monitoring, .. } = &night.case;
    let offered = || monitoring.looks().map(|look| monitoring.shown(look));
    let names: Vec<String> = offered().map(|(name, _)| name.to_ascii_lowercase()).collect();
    let mut dashboards = vec![("What users see", &monitoring.users)];
    for look in looks {
        let found = offered().find(|(name, _)| name.eq_ignore_ascii_case(look));
        dashboards
            .push(found.ok_or_else(|| unusable(name, UnknownName::new("machine", look, names.clone())))?);
    }
    let difficulty =
        answers.then(|| Difficulty::measure(&night)).transpose().map_err(|error| unusable(name, error))?;
    if json {
        let dashboards = dashboards
            .iter()
            .map(|(title, shown)| json!({"title": title, "signals": shown.signals, "notes": shown.notes}));
        return Ok(json_text(&json!({
            "title": title, "seed": seed, "brief": brief, "looks": names, "reading_ms": READING_MS,
            "dashboards": Value::from_iter(dashboards),
            "answer": difficulty.map(|difficulty| answer_as_json(&night.case, &difficulty)),
        })));
    }
    let mut text = format!("{title}, variant {seed}\n\n{brief}\n");
    text.extend(dashboards.iter().map(|(title, dashboard)| drawn(title, dashboard)));
    text += &match difficulty {
        Some(difficulty) => answer(&night.case, &difficulty),
        None => format!("\nGo on with --answer, or with --look and one of: {}\n", names.join(", ")),
    };
    Ok(text)
}

fn answer_as_json(case: &Case, difficulty: &Difficulty) -> Value {
    let mends = case
        .mends
        .iter()
        .map(|mend| json!({"label": mend.label, "holds": mend.holds, "damage": mend.damage}));
    json!({
        "causes": causes(case), "damage": Damage::of(&case.monitoring), "account": case.account, "promise": case.promise,
        "mends": Value::from_iter(mends), "difficulty": difficulty.grade(), "idea": case.idea, "address": case.address,
    })
}

/// Renders a dashboard as one sparkline per signal, with a dot for a missing reading.
fn drawn(title: &str, dashboard: &Dashboard) -> String {
    let mut text = format!("\n{title}\n");
    for signal in &dashboard.signals {
        let bar = |reading: f32| BARS[(reading / signal.height() * (BARS.len() - 1) as f32).round() as usize];
        let bars: String = signal.readings.iter().map(|reading| reading.map_or('·', bar)).collect();
        let _ = writeln!(
            text,
            "  {:32} {bars}  up to {}",
            signal.metric.label(),
            signal.metric.written(signal.peak())
        );
    }
    for note in &dashboard.notes {
        let _ = writeln!(text, "  {} to {}  {}", wall_clock(note.from_ms), wall_clock(note.to_ms), note.text);
    }
    text
}

fn answer(case: &Case, difficulty: &Difficulty) -> String {
    let mut text = format!("\n{}. {}\n", causes(case), Damage::of(&case.monitoring).told());
    for moment in &case.account {
        let _ = writeln!(text, "  {}  {}", wall_clock(moment.at_ms), moment.text.replace("**", ""));
    }
    let _ = writeln!(text, "\nThe promise: {}", case.promise);
    for mend in &case.mends {
        let mark = if mend.holds { "kept  " } else { "broken" };
        let _ = writeln!(text, "  {mark}  {}. {}", mend.label, mend.damage.told());
    }
    let _ = writeln!(text, "\n{}. {}\n\n{}", difficulty.grade(), difficulty.told(), case.idea);
    text.extend(
        case.address.iter().map(|address| format!("\nThe run, behind the page's address: {address}\n")),
    );
    text
}

fn causes(case: &Case) -> String {
    case.hidden.iter().map(|hidden| hidden.cause().label()).collect::<Vec<_>>().join("; ")
}

fn check(names: &[String], seeds: u32, mut answers: Answers) -> Result<ExitCode, CommandError> {
    let mut worst = 0;
    for name in names {
        match incident(name) {
            Ok(incident) => {
                for seed in 1..=seeds {
                    let (is_good, summary) =
                        checked(&incident, seed).unwrap_or_else(|error| (false, error.to_string()));
                    let entry = json!({"name": name, "seed": seed, "is_good": is_good, "said": summary});
                    answers.add(&format!("{name}, seed {seed}: {summary}\n"), entry)?;
                    worst = worst.max(if is_good { 0 } else { VIOLATED });
                }
            }
            Err(error) => {
                let entry = json!({"name": name, "seed": null, "is_good": false, "said": error.to_string()});
                answers.add(&format!("{error}\n"), entry)?;
                worst = UNUSABLE;
            }
        }
    }
    answers.finish().map(|()| ExitCode::from(worst))
}

/// Checks one variant of an incident. Returns whether it is a fair puzzle (users complain only after a fault,
/// signals identify the cause, and not every fix works), and a one-line summary.
fn checked(incident: &Incident, seed: u32) -> Result<(bool, String), VariantError> {
    let night = Variant::draw(incident, seed)?;
    let difficulty = Difficulty::measure(&night)?;
    let flaws = flaws(&night, &difficulty);
    let verdict = if flaws.is_empty() { "good".to_string() } else { flaws.join("; ") };
    let (telling, signals) = (difficulty.nearest().telling.len(), difficulty.signals);
    Ok((
        flaws.is_empty(),
        format!("{verdict}. {}. Told by {telling} of {signals} signals.", causes(&night.case)),
    ))
}
