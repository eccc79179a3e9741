//! The charts of a run as it stands, as SVG: for reports, and as files of their own.

use super::chart::{self, Chart, ChartCluster, Look, Measure, Rgb};
use faultline_session::Session;
use faultline_session::active::BegunFault;
use faultline_session::frame::SeriesPoint;
use faultline_session::frames::series;
use faultline_texts::text;
use plotters::prelude::{IntoDrawingArea, SVGBackend};

/// Okabe and Ito's colours, dark enough for paper; the interface's light theme has the same.
const LINES: [Rgb; 4] = [(0, 114, 178), (176, 106, 0), (11, 122, 88), (168, 72, 127)];
/// The same for words.
pub const WORDS: [Rgb; 4] = [(0, 98, 154), (138, 83, 0), (8, 98, 71), (139, 55, 104)];

const LOOK: Look = Look {
    background: (255, 255, 255),
    lines: LINES,
    words: WORDS,
    grid: (221, 216, 206),
    ink: (27, 31, 39),
    ink_soft: (90, 99, 115),
    band: (185, 31, 55),
    bad: (185, 31, 55),
    font: "sans-serif",
    density: 1.0,
};

const WIDTH: u32 = 460;
const HEIGHT: u32 = 180;
/// Of the line that says what a chart shows, where it stands alone.
const TITLE_HEIGHT: u32 = 22;

/// The series of a session, with what charts of them need to know.
pub struct Plots {
    points: Vec<Vec<SeriesPoint>>,
    labels: Vec<String>,
    bucket_ns: u64,
    end_ns: u64,
    bands_ns: Vec<(u64, u64)>,
    counts_views: bool,
}

impl Plots {
    pub fn of(session: &Session) -> Plots {
        let end_ns = session.end().0;
        let band = |begun: &BegunFault| {
            let fault = session.script().fault(begun.number)?;
            Some((fault.begin.0, begun.ended.or(fault.end).map_or(end_ns, |end| end.0)))
        };
        Plots {
            points: session.clusters().iter().map(|run| series(run, session.bucket(), 0)).collect(),
            labels: labels(session.clusters().iter().map(|run| run.kind())),
            bucket_ns: session.bucket().0,
            end_ns,
            bands_ns: session.state().begun.iter().filter_map(band).collect(),
            counts_views: session.clusters().iter().any(|run| run.blueprint().counting().is_some()),
        }
    }

    /// What there is something to show of.
    pub fn measures(&self) -> impl Iterator<Item = Measure> {
        Measure::ALL.into_iter().filter(|measure| self.counts_views || !measure.is_of_service())
    }

    /// A chart whose title stands beside it.
    pub fn svg(&self, measure: Measure) -> String {
        self.draw(measure, None)
    }

    /// A chart that says itself what it shows.
    pub fn titled_svg(&self, measure: Measure) -> String {
        self.draw(measure, Some(format!("{}, {}", measure.title(), measure.unit())))
    }

    fn draw(&self, measure: Measure, title: Option<String>) -> String {
        let lines = self.points.iter().zip(&self.labels).enumerate();
        let clusters: Vec<ChartCluster> =
            lines.map(|(hue, (points, label))| ChartCluster { label, hue, points }).collect();
        let chart = Chart {
            measure,
            clusters: &clusters,
            bucket_ns: self.bucket_ns,
            end_ns: self.end_ns,
            bands_ns: &self.bands_ns,
        };
        let mut text = String::new();
        {
            let title_height = if title.is_some() { TITLE_HEIGHT } else { 0 };
            let area = SVGBackend::with_string(&mut text, (WIDTH, HEIGHT + title_height)).into_drawing_area();
            let (above, below) = area.split_vertically(title_height);
            let drawn = match title {
                Some(title) => chart::title(&above, &title, &LOOK),
                None => Ok(()),
            };
            let drawn = drawn.and_then(|()| chart::draw(&below, &chart, &LOOK));
            drawn.and_then(|()| area.present()).expect("drawing into a string cannot fail");
        }
        text
    }
}

/// `SQL` and `ring`, numbered where there are several of a kind.
fn labels(kinds: impl Iterator<Item = &'static str>) -> Vec<String> {
    let kinds: Vec<&str> = kinds.collect();
    let word = |kind: &str| if kind == "gossip_ring" { text!("measure.ring") } else { "SQL" };
    let label = |(at, kind): (usize, &&str)| {
        let is_unique = kinds.iter().filter(|other| *other == kind).count() == 1;
        if is_unique { word(kind).to_string() } else { format!("{} {}", word(kind), at + 1) }
    };
    kinds.iter().enumerate().map(label).collect()
}
