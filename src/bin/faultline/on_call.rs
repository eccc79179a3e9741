//! `faultline on-call`: incidents with hidden faults, shown as text, and checked over many seeds.

use super::input::{self, Unusable};
use super::{UNUSABLE, VIOLATED, print};
use clap::Subcommand;
use faultline::on_call::bundled::{self, INCIDENTS};
use faultline::on_call::case::Case;
use faultline::on_call::difficulty::Difficulty;
use faultline::on_call::file::Incident;
use faultline::on_call::harm::Damage;
use faultline::on_call::night::{Night, NightError};
use faultline::on_call::proof::flaws;
use faultline::on_call::signal::{Dashboard, wall_clock};
use faultline::scenario::error::UnknownName;
use std::fmt::Write;
use std::path::Path;
use std::process::ExitCode;

const BARS: [char; 8] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];

#[derive(Subcommand)]
pub enum OnCallCommand {
    /// Lists the incidents that come with the program.
    List,
    /// Draws one night of an incident, and prints what users see.
    Show {
        #[arg(value_name = "NAME|FILE")]
        name: String,
        /// The night to draw; the page draws the same from the same seed
        #[arg(long, default_value_t = 1)]
        seed: u32,
        /// Also prints the signals of a machine, or of `traffic` or `data`; can be given several times
        #[arg(long, value_name = "NAME")]
        look: Vec<String>,
        /// Also prints what happened, which mends hold, and the difficulty
        #[arg(long)]
        answer: bool,
    },
    /// Checks that nights of incidents can be solved and mended. Exit 1 if one cannot, 2 if a file is unusable.
    Check {
        #[arg(value_name = "NAME|FILE", required = true)]
        names: Vec<String>,
        /// Nights to draw of each, from seed 1 on
        #[arg(long, default_value_t = 6, value_parser = clap::value_parser!(u32).range(1..=1000))]
        seeds: u32,
    },
}

pub fn run(command: &OnCallCommand) -> Result<ExitCode, Unusable> {
    let text = match command {
        OnCallCommand::List => list(),
        OnCallCommand::Show { name, seed, look, answer } => show(name, *seed, look, *answer)?,
        OnCallCommand::Check { names, seeds } => return check(names, *seeds),
    };
    print(&text).map(|()| ExitCode::SUCCESS)
}

fn unusable(name: &str, problem: impl ToString) -> Unusable {
    Unusable::Incident { name: name.to_string(), problem: problem.to_string() }
}

/// An incident by name, or else from a file.
fn incident(name: &str) -> Result<Incident, Unusable> {
    let text = match bundled::find(name) {
        Some(text) => text.to_string(),
        None if Path::new(name).exists() => input::text(Path::new(name))?,
        None => {
            let names = INCIDENTS.iter().map(|(name, _)| name.to_string()).collect();
            return Err(unusable(
                name,
                format!("no such file, and {}", UnknownName::new("incident", name, names)),
            ));
        }
    };
    Incident::parse(&text).map_err(|error| unusable(name, error))
}

fn list() -> String {
    let width = INCIDENTS.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    let line = |(name, text): &(&str, &str)| {
        format!(
            "{name:width$}  {}\n",
            Incident::parse(text).expect("every bundled incident can be read").about
        )
    };
    INCIDENTS.iter().map(line).collect()
}

fn show(name: &str, seed: u32, looks: &[String], answers: bool) -> Result<String, Unusable> {
    let night = Night::draw(&incident(name)?, seed).map_err(|error| unusable(name, error))?;
    let Case { title, brief, monitoring, .. } = &night.case;
    let mut text =
        format!("{title}, night {seed}\n\n{brief}\n{}", drawn("What users see", &monitoring.users));
    let offered = || monitoring.looks().map(|look| monitoring.shown(look));
    let names: Vec<String> = offered().map(|(name, _)| name.to_ascii_lowercase()).collect();
    for look in looks {
        let found = offered().find(|(name, _)| name.eq_ignore_ascii_case(look));
        let (title, dashboard) =
            found.ok_or_else(|| unusable(name, UnknownName::new("machine", look, names.clone())))?;
        text += &drawn(title, dashboard);
    }
    if answers {
        text += &answer(&night.case, &Difficulty::measure(&night).map_err(|error| unusable(name, error))?);
    } else {
        let _ = writeln!(text, "\nGo on with --answer, or with --look and one of: {}", names.join(", "));
    }
    Ok(text)
}

/// A line of bars for each signal; a dot where there was no reading.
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

fn check(names: &[String], seeds: u32) -> Result<ExitCode, Unusable> {
    let mut worst = 0;
    for name in names {
        match incident(name) {
            Ok(incident) => {
                for seed in 1..=seeds {
                    let (is_good, said) =
                        checked(&incident, seed).unwrap_or_else(|error| (false, error.to_string()));
                    print(&format!("{name}, seed {seed}: {said}\n"))?;
                    worst = worst.max(if is_good { 0 } else { VIOLATED });
                }
            }
            Err(error) => {
                print(&format!("{error}\n"))?;
                worst = UNUSABLE;
            }
        }
    }
    Ok(ExitCode::from(worst))
}

/// Whether a night is good, and a line about it.
fn checked(incident: &Incident, seed: u32) -> Result<(bool, String), NightError> {
    let night = Night::draw(incident, seed)?;
    let difficulty = Difficulty::measure(&night)?;
    let flaws = flaws(&night, &difficulty);
    let verdict = if flaws.is_empty() { "good".to_string() } else { flaws.join("; ") };
    let (telling, signals) = (difficulty.nearest().telling.len(), difficulty.signals);
    Ok((
        flaws.is_empty(),
        format!("{verdict}. {}. Told by {telling} of {signals} signals.", causes(&night.case)),
    ))
}
