//! The files that can be saved from a run, by `--report` or by the page.
//!
//! Opening one of them in the page restores the run ([`file_kind`](faultline_file_kind)): [`RUN`] is the run
//! itself, and reports and charts embed its share link. The exceptions are [`SERIES`], which has no room for
//! a link, and [`SCENARIO`], which is the run without the user's commands.
//!
//! **To add a file to what is saved of a run.** Add it here, and its menu text in
//! `crates/page/src/playground/file_menu.rs`. Write tables with `crates/report/src/csv.rs`. Embed the run's
//! share link, so that opening the file restores the run. Tests:
//! `a_page_gets_the_report_and_every_file_of_its_run`, `whatever_is_saved_of_a_run_leads_back_to_it`.

use super::chart::Measure;
use super::plots::Plots;
use super::run_report::RunReport;
use super::{markdown, series_file};
use faultline_session::Session;
use faultline_session::behaviour::BEHAVIOUR;
use faultline_session::link::ShareLink;
use faultline_session::sharing::run_of;
use serde::Serialize;

pub const RUN: &str = "run.json";
pub const REPORT: &str = "report.json";
pub const MARKDOWN: &str = "report.md";
pub const SERIES: &str = "series.csv";
pub const SCENARIO: &str = "scenario.json";

/// Returns the file name of a metric's chart.
pub fn name_of_chart(measure: Measure) -> String {
    format!("{}.svg", measure.name())
}

/// Returns the names of all files that can be saved from a session.
pub fn names(session: &Session) -> Vec<String> {
    let of_run = (!session.is_recorded()).then_some(RUN);
    let mut names: Vec<String> =
        of_run.into_iter().chain([REPORT, MARKDOWN, SERIES, SCENARIO]).map(str::to_string).collect();
    names.extend(Plots::of(session).measures().map(name_of_chart));
    names
}

/// Returns the content of a named file for the session's current state, or `None` if there is no such file.
pub fn text(session: &Session, report: &RunReport, name: &str) -> Option<String> {
    Some(match name {
        RUN => json(&SavedRun { behaviour: BEHAVIOUR, run: run_of(session).ok()? }),
        REPORT => report.to_json() + "\n",
        MARKDOWN => markdown::text(session, report),
        SERIES => series_file::csv(session),
        SCENARIO => json(session.scenario()),
        _ => {
            let plots = Plots::of(session);
            let measure = plots.measures().find(|measure| name_of_chart(*measure) == name)?;
            let chart = plots.titled_svg(measure);
            match (&report.address, chart.rfind("</svg>")) {
                (Some(address), Some(end)) => {
                    format!("{}<metadata>{address}</metadata>\n{}", &chart[..end], &chart[end..])
                }
                _ => chart,
            }
        }
    })
}

/// The content of the [`RUN`] file: the behaviour version and the data needed to replay the run.
#[derive(Serialize)]
struct SavedRun {
    /// The version number of the simulator's behaviour.
    behaviour: u16,
    #[serde(flatten)]
    run: ShareLink,
}

fn json(value: &impl Serialize) -> String {
    serde_json::to_string_pretty(value).expect("runs have text keys and finite numbers") + "\n"
}
