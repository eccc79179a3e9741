//! Renders a run's charts as SVG, for reports and as standalone files.

use super::chart::{self, Chart, ChartCluster, Look, Measure, Rgb};
use faultline_session::Session;
use faultline_session::frames::series;
use faultline_texts::text;
use faultline_words::active::BegunFault;
use faultline_words::frame::SeriesPoint;
use plotters::prelude::{IntoDrawingArea, SVGBackend};

/// Line colours from Okabe and Ito's palette, darkened for print. The page's light theme uses them too.
const LINES: [Rgb; 4] = [(0, 114, 178), (176, 106, 0), (11, 122, 88), (168, 72, 127)];
/// Darker variants of the chart line colours, for text.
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
/// Height of the title line in a standalone chart, in pixels.
const TITLE_HEIGHT: u32 = 22;

/// A session's time series, with the labels and fault ranges needed to chart them.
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

    /// Returns the metrics that can be charted for this session.
    pub fn measures(&self) -> impl Iterator<Item = Measure> {
        Measure::ALL.into_iter().filter(|measure| self.counts_views || !measure.is_of_service())
    }

    /// Renders a chart as SVG without a title.
    pub fn svg(&self, measure: Measure) -> String {
        self.draw(measure, None)
    }

    /// Renders a chart as SVG with its title and unit.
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

/// Returns a line label for each cluster: `SQL` or `ring`, numbered if there are several of a kind.
fn labels(kinds: impl Iterator<Item = &'static str>) -> Vec<String> {
    let kinds: Vec<&str> = kinds.collect();
    let word = |kind: &str| if kind == "gossip_ring" { text!("measure.ring") } else { "SQL" };
    let label = |(at, kind): (usize, &&str)| {
        let is_unique = kinds.iter().filter(|other| *other == kind).count() == 1;
        if is_unique { word(kind).to_string() } else { format!("{} {}", word(kind), at + 1) }
    };
    kinds.iter().enumerate().map(label).collect()
}
