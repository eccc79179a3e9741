//! `faultline explain`: shows what broke a promise in a run, or what happened in a time range, as text and as
//! a diagram.

use super::error::CommandError;
use super::input;
use super::{ExplainOptions, output};
use faultline_engine::SimTime;
use faultline_report::broken_promise::{
    BrokenPromise, clusters, first_broken, first_failures, look_at_failures,
};
use faultline_report::promises::is_shown_by;
use faultline_report::space_time::of_run;
use faultline_report::space_time::svg;
use faultline_session::Session;
use faultline_session::lookback::{Stretch, Wanted};
use faultline_session::state::Mark;
use serde_json::{Value, json};
use std::fmt::Write;
use std::process::ExitCode;
use std::rc::Rc;

/// Maximum number of violations listed.
const LISTED_MAX: usize = 20;

pub fn explain(options: &ExplainOptions) -> Result<ExitCode, CommandError> {
    output::check_out(options.out.as_deref(), options.json)?;
    let (session, cluster) = input::finished_run(&options.run)?;
    let explanation = match options.from_ms {
        Some(from_ms) => Explanation::of_time(&session, cluster, from_ms, options.to_ms),
        None => Explanation::of(&session, cluster, options.number.map(|number| number as usize - 1)),
    };
    if let Some((path, told)) = options.out.as_ref().zip(explanation.told.as_ref()) {
        let title = if told.sentence.is_empty() { "What happened" } else { &told.sentence };
        output::check_not_input(path)?;
        output::write(path, svg::file(&told.diagram, &title.replace("**", "")))?;
    }
    if options.json {
        output::print_json(&explanation.as_json())?
    } else {
        output::print_beside(options.out.as_deref(), &explanation.text())?
    }
    Ok(ExitCode::SUCCESS)
}

/// The violations of a finished run, with a detailed account of one violation or of a time range.
pub struct Explanation<'a> {
    session: &'a Session,
    marks: Vec<Rc<Mark>>,
    /// The index in `marks` of the violation that is explained.
    explained: Option<usize>,
    /// A description of the scenario's violated guarantee and of what was found, if there is one.
    promise: Option<String>,
    /// The detailed account, or `None` if there is nothing to explain or the requested violation does not
    /// exist.
    pub told: Option<of_run::Explanation>,
}

impl<'a> Explanation<'a> {
    fn untold(session: &'a Session, cluster: Option<usize>) -> Self {
        let marks = session.state().marks().iter();
        let marks = marks.filter(|mark| cluster.is_none_or(|cluster| cluster == usize::from(mark.cluster)));
        Explanation { session, marks: marks.cloned().collect(), explained: None, promise: None, told: None }
    }

    /// Explains the violation with the given zero-based index. By default it explains what broke the
    /// scenario's guarantee, or else the first violation, or else why requests failed.
    pub fn of(session: &'a Session, cluster: Option<usize>, place: Option<usize>) -> Self {
        if let Some(place) = place {
            return Self::of_violation(session, cluster, place);
        }
        let untold = Self::untold(session, cluster);
        let Some(BrokenPromise { cluster: broken_in, promise, said: sentence }) =
            first_broken(session, cluster)
        else {
            let failures =
                || clusters(session, cluster).find_map(|cluster| look_at_failures(session, cluster));
            return if untold.marks.is_empty() {
                Explanation { told: failures(), ..untold }
            } else {
                Self::of_violation(session, cluster, 0)
            };
        };
        let shows =
            |mark: &Rc<Mark>| usize::from(mark.cluster) == broken_in && is_shown_by(promise, &mark.violation);
        let explanation = match untold.marks.iter().position(shows) {
            Some(place) => Self::of_violation(session, cluster, place),
            None if promise.is_about_answers() => {
                Explanation { told: first_failures(session, broken_in), ..untold }
            }
            None => untold,
        };
        Explanation { promise: Some(sentence), ..explanation }
    }

    fn of_violation(session: &'a Session, cluster: Option<usize>, place: usize) -> Self {
        let untold = Self::untold(session, cluster);
        let Some(mark) = untold.marks.get(place) else { return untold };
        let told = of_run::look(session, of_run::stretch_of(mark, session.end()), Some(&mark.violation));
        Explanation { explained: Some(place), told: Some(told), ..untold }
    }

    /// Explains a time range, which is 100 ms long if no end is given.
    pub fn of_time(session: &'a Session, cluster: Option<usize>, from_ms: u64, to_ms: Option<u64>) -> Self {
        let time = |ms: u64| SimTime::from_ms(ms.min(super::DURATION_MS_MAX));
        let to = time(to_ms.unwrap_or(from_ms.saturating_add(100))).min(session.end());
        let stretch = Stretch {
            cluster: cluster.unwrap_or(0),
            from: time(from_ms).min(to),
            to,
            wanted: Wanted::Everything,
        };
        Explanation { told: Some(of_run::look(session, stretch, None)), ..Self::untold(session, cluster) }
    }

    pub fn violations(&self) -> usize {
        self.marks.len()
    }

    fn text(&self) -> String {
        let mut out = self.promise.as_ref().map_or(String::new(), |promise| format!("{promise}\n\n"));
        let Some(told) = &self.told else {
            return match self.violations() {
                _ if self.promise.is_some() => out + "No single operation shows it.\n",
                0 => "Nothing promised was broken.\n".to_string(),
                count => format!("There are {count} violations; --number goes from 1 to {count}.\n"),
            };
        };
        if let Some(explained) = self.explained {
            list(&mut out, self.session, &self.marks, explained);
        }
        // The broken promise ends with the cause, which need not be said twice.
        let sentence = format!("{}\n\n", told.sentence.replace("**", ""));
        if !told.sentence.is_empty() && out.ends_with(&sentence) {
            out.truncate(out.len() - sentence.len());
        }
        write_account(&mut out, told);
        out
    }

    pub fn as_json(&self) -> Value {
        let violation = |(number, mark): (u64, &Rc<Mark>)| {
            let run = &self.session.clusters()[usize::from(mark.cluster)];
            json!({
                "number": number, "at_ms": mark.at_ns as f64 / 1e6, "cluster": run.name(),
                "kind": mark.violation.broken.name(), "key": run.blueprint().traffic.keys.name(mark.violation.key),
            })
        };
        let explained = self.told.as_ref().map(|told| {
            let steps = told.steps.iter().map(|(ns, text)| json!({"at_ms": *ns as f64 / 1e6, "text": text}));
            json!({
                "number": self.explained.map(|place| place + 1), "sentence": told.sentence.replace("**", ""),
                "operations": told.operations, "operations_shown": told.operations_shown, "steps": Value::from_iter(steps),
            })
        });
        json!({"violations": Value::from_iter((1..).zip(&self.marks).map(violation)), "explained": explained,
            "promise": self.promise})
    }
}

/// Lists the violations, and marks the one that is explained.
fn list(out: &mut String, session: &Session, marks: &[Rc<Mark>], explained: usize) {
    let first = explained.saturating_sub(LISTED_MAX / 2).min(marks.len().saturating_sub(LISTED_MAX));
    for (at, mark) in marks.iter().enumerate().skip(first).take(LISTED_MAX) {
        let run = &session.clusters()[usize::from(mark.cluster)];
        let _ = writeln!(
            out,
            "{} {:>3}  {:>10}  {}: {} (row {})",
            if at == explained { ">" } else { " " },
            at + 1,
            svg::seconds(mark.at_ns, 3),
            run.name(),
            mark.violation.broken.name(),
            run.blueprint().traffic.keys.name(mark.violation.key)
        );
    }
    if marks.len() > LISTED_MAX {
        let _ = writeln!(out, "  {} in all", marks.len());
    }
    out.push('\n');
}

fn write_account(out: &mut String, told: &of_run::Explanation) {
    if !told.sentence.is_empty() {
        let _ = writeln!(out, "{}\n", told.sentence.replace("**", ""));
    }
    if told.operations > told.operations_shown {
        let _ = writeln!(out, "{} of {} operations:\n", told.operations_shown, told.operations);
    }
    for (at, words) in &told.steps {
        let _ = writeln!(out, "{:>14}  {words}", svg::seconds(*at, 6));
    }
}
