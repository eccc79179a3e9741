//! The evidence that "Why?" shows for a narration line about lost, waiting or double-counted views.

use super::space_time::svg::seconds;
use faultline_driver::question::Picture;
use faultline_measure::written::whole;
use faultline_session::Session;
use faultline_texts::text;
use faultline_words::frame::{Line, Severity};
use faultline_words::titles::Titles;

/// Builds a picture of what became of the video views, as a bar and a table, with the notable narrated events
/// up to `line`.
pub(crate) fn picture(session: &Session, line: &Line, titles: &Titles) -> Option<Picture> {
    let run = session.clusters().get(usize::from(line.cluster?))?;
    let outcome = run.audited_views(session.now())?;
    let taken = run.recorder().service.as_ref()?.compared.taken;
    let wrong = outcome.lost + outcome.waiting + outcome.counted_twice;
    let figures = [
        (text!("evidence.views.right"), taken.saturating_sub(wrong)),
        (text!("report.figure.views_counted_twice"), outcome.counted_twice),
        (text!("report.figure.views_waiting"), outcome.waiting),
        (text!("report.figure.views_lost"), outcome.lost),
    ];
    let head = vec![String::new(), text!("evidence.views.so-far").to_string()];
    let rows = figures.iter().map(|(name, views)| vec![name.to_string(), whole(*views)]);
    let is_cause = |other: &&Line| {
        let is_here = other.cluster.is_none() || other.cluster == line.cluster;
        is_here && other.number <= line.number && other.severity != Severity::Plain
    };
    let causes = session.narration().filter(is_cause);
    let step = |cause: &Line| (seconds(cause.at_ns, 3), titles.put_into(&cause.text).replace("**", ""));
    Some(Picture {
        sentence: titles.put_into(&line.text),
        parts: figures
            .iter()
            .filter(|(_, views)| *views > 0)
            .map(|(name, views)| (name.to_string(), *views))
            .collect(),
        table: std::iter::once(head).chain(rows).collect(),
        file: figures.iter().fold(String::new(), |csv, (name, views)| csv + &format!("\"{name}\",{views}\n")),
        steps: causes.map(step).collect(),
        from_ns: line.at_ns,
        ..Picture::default()
    })
}
