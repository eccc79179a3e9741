//! Draws charts of a run's time series.
//!
//! The code is generic over the drawing backend, so it serves both the page's canvas and a report's SVG
//! files. The caller supplies colours and pixel density.
//!
//! Clusters differ by colour and dash pattern, and are labelled at the right end of their lines. There is no
//! minor grid. Text is never measured, because backends would disagree and the page's would need inline
//! styles.

use faultline_engine::order::{key_of_signed, places_by};
use faultline_texts::text;
use faultline_words::frame::SeriesPoint;
use plotters::coord::Shift;
use plotters::coord::types::RangedCoordf64;
use plotters::prelude::*;
use plotters::style::text_anchor::{HPos, Pos, VPos};
use strum::VariantArray as _;

/// The metric that a chart shows.
#[derive(Clone, Copy, PartialEq, Eq, Debug, strum_macros::VariantArray)]
pub enum Measure {
    /// Operations invoked and operations that succeeded, per second.
    Goodput,
    ReadLatency,
    WriteLatency,
    StaleReads,
    /// Replication lag of the replica that is farthest behind.
    Lag,
    /// The video views in the event log that no worker has counted. `Missing` is the acknowledged views not
    /// yet stored.
    LogLag,
    Missing,
    Cost,
}

impl Measure {
    /// All chart metrics, in report order.
    pub const ALL: [Measure; Measure::VARIANTS.len()] = *Measure::VARIANTS.first_chunk().unwrap();

    /// Returns whether the metric exists only for a service that counts video views.
    pub fn is_of_service(self) -> bool {
        matches!(self, Measure::LogLag | Measure::Missing)
    }

    /// Returns the chart's file name, without the extension.
    pub fn name(self) -> &'static str {
        match self {
            Measure::Goodput => "goodput",
            Measure::ReadLatency => "read-latency",
            Measure::WriteLatency => "write-latency",
            Measure::StaleReads => "stale-reads-and-lost-writes",
            Measure::Lag => "replication-lag",
            Measure::LogLag => "views-in-log",
            Measure::Missing => "views-not-stored",
            Measure::Cost => "cost",
        }
    }

    /// Returns the language-independent name by which embedded figures (`learn::figure`) select the chart.
    pub fn asked_as(self) -> &'static str {
        match self {
            Measure::Goodput => "Goodput",
            Measure::ReadLatency => "Read latency",
            Measure::WriteLatency => "Write latency",
            Measure::StaleReads => "Stale reads, lost writes",
            Measure::Lag => "Replication lag",
            Measure::LogLag => "In the log, not counted",
            Measure::Missing => "Taken, not stored",
            Measure::Cost => "Cost",
        }
    }

    pub fn title(self) -> &'static str {
        match self {
            Measure::Goodput => text!("measure.goodput"),
            Measure::ReadLatency => text!("measure.read_latency"),
            Measure::WriteLatency => text!("measure.write_latency"),
            Measure::StaleReads => text!("measure.stale_reads"),
            Measure::Lag => text!("measure.lag"),
            Measure::LogLag => text!("measure.log_lag"),
            Measure::Missing => text!("measure.missing"),
            Measure::Cost => text!("measure.cost"),
        }
    }

    /// Returns the caption for the chart's vertical axis, including its unit.
    pub fn unit(self) -> &'static str {
        match self {
            Measure::Goodput => text!("measure.unit.operations"),
            Measure::ReadLatency | Measure::WriteLatency => text!("measure.unit.quantiles"),
            Measure::StaleReads => text!("measure.unit.a_second"),
            Measure::Lag => text!("measure.unit.log_scale"),
            Measure::LogLag | Measure::Missing => text!("measure.unit.views"),
            Measure::Cost => text!("measure.unit.dollars"),
        }
    }

    fn is_logarithmic(self) -> bool {
        matches!(self, Measure::ReadLatency | Measure::WriteLatency | Measure::Lag)
    }

    /// Returns the metric's main value in one time bucket, or NaN if there is no data.
    pub fn value(self, point: &SeriesPoint) -> f32 {
        match self {
            Measure::Goodput => point.goodput,
            Measure::ReadLatency => point.read_ms_p99,
            Measure::WriteLatency => point.write_ms_p99,
            Measure::StaleReads => point.stale_reads,
            Measure::Lag => point.lag_ms,
            Measure::LogLag => point.log_lag,
            Measure::Missing => point.views_missing,
            Measure::Cost => point.usd_per_hour,
        }
    }

    /// Returns the secondary value that is drawn faintly: the median, for latency charts.
    fn faint_value(self, point: &SeriesPoint) -> Option<f32> {
        match self {
            Measure::ReadLatency => Some(point.read_ms_p50),
            Measure::WriteLatency => Some(point.write_ms_p50),
            _ => None,
        }
    }
}

/// One cluster's line in a chart.
#[derive(Clone, Copy)]
pub struct ChartCluster<'a> {
    /// A short label for the line, a few characters long.
    pub label: &'a str,
    /// The line's colour, as an index into [`Look::lines`].
    pub hue: usize,
    pub points: &'a [SeriesPoint],
}

/// The input data for drawing one chart.
pub struct Chart<'a> {
    pub measure: Measure,
    pub clusters: &'a [ChartCluster<'a>],
    /// The simulated time that one data point covers, in ns.
    pub bucket_ns: u64,
    /// The end of the time axis in ns. The axis starts at 0.
    pub end_ns: u64,
    /// The time ranges during which faults were active, in ns.
    pub bands_ns: &'a [(u64, u64)],
}

/// An opaque RGB colour.
pub type Rgb = (u8, u8, u8);

/// A chart's visual style: colours, font and pixel density.
pub struct Look {
    pub background: Rgb,
    pub lines: [Rgb; 4],
    pub words: [Rgb; 4],
    pub grid: Rgb,
    pub ink: Rgb,
    pub ink_soft: Rgb,
    pub band: Rgb,
    pub bad: Rgb,
    pub font: &'static str,
    /// Pixels of the drawing surface per displayed pixel.
    pub density: f64,
}

/// The result of drawing a chart. Errors come from the drawing backend.
pub type DrawResult<DB> = Result<(), DrawingAreaErrorKind<<DB as DrawingBackend>::ErrorType>>;

type Plane<'a, DB> = ChartContext<'a, DB, Cartesian2d<RangedCoordf64, RangedCoordf64>>;

/// The dash length and gap of each cluster's line; `None` is a solid line.
const DASHES: [Option<(i32, i32)>; 4] = [None, Some((6, 3)), Some((2, 3)), Some((10, 4))];
/// The fraction of the time axis over which an isolated data point is drawn.
const LONE_POINT_SHARE: f64 = 0.015;
const TEXT_SIZE: f64 = 10.5;
/// Widths reserved for the axis numbers and the cluster labels, so that no line crosses them.
const NUMBERS_WIDTH: f64 = 36.0;
const NAMES_WIDTH: f64 = 46.0;

/// Draws a chart over the whole area.
pub fn draw<DB: DrawingBackend>(
    area: &DrawingArea<DB, Shift>,
    chart: &Chart<'_>,
    look: &Look,
) -> DrawResult<DB> {
    let pixels = |value: f64| (value * look.density + 0.5) as i32;
    let axis = Axis::new(chart);
    let end_s = seconds(chart.end_ns).max(1e-9);
    let mut plane: Plane<'_, DB> = ChartBuilder::on(area)
        .margin_top(pixels(13.0))
        .margin_bottom(pixels(4.0))
        .margin_left(pixels(NUMBERS_WIDTH))
        .margin_right(pixels(NAMES_WIDTH))
        .build_cartesian_2d(0.0..end_s, axis.low..axis.high)?;

    for (from_ns, to_ns) in chart.bands_ns {
        let (from, to) = (seconds(*from_ns).min(end_s), seconds(*to_ns).min(end_s));
        let style = RGBColor(look.band.0, look.band.1, look.band.2).mix(0.11).filled();
        plane.draw_series([Rectangle::new([(from, axis.high), (to, axis.low)], style)])?;
    }
    for (value, _) in &axis.ticks {
        let style = colour(look.grid).stroke_width(pixels(1.0).max(1) as u32);
        plane.draw_series([PathElement::new(vec![(0.0, *value), (end_s, *value)], style)])?;
    }
    let mut ends = Vec::new();
    if chart.measure == Measure::Goodput {
        // Every cluster gets the same arrivals: one line shows them.
        if let Some(cluster) = chart.clusters.first() {
            let asked = runs(chart, cluster.points, &axis, |point| point.throughput);
            line(
                &mut plane,
                &asked,
                None,
                colour(look.ink_soft).mix(0.8).stroke_width(pixels(1.0).max(1) as u32),
                look,
            )?;
        }
    }
    for (index, cluster) in chart.clusters.iter().enumerate() {
        let dash = DASHES[index % DASHES.len()];
        let base = colour(look.lines[cluster.hue % 4]);
        if chart.measure.faint_value(&SeriesPoint::default()).is_some() {
            let faint = runs(chart, cluster.points, &axis, |point| {
                chart.measure.faint_value(point).unwrap_or(f32::NAN)
            });
            line(&mut plane, &faint, dash, base.mix(0.5).stroke_width(pixels(1.0).max(1) as u32), look)?;
        }
        let main = runs(chart, cluster.points, &axis, |point| chart.measure.value(point));
        line(&mut plane, &main, dash, base.mix(1.0).stroke_width(pixels(1.7).max(1) as u32), look)?;
        if let Some(last) = main.last().and_then(|run| run.last()) {
            let (_, y) = plane.backend_coord(last);
            ends.push((y, (cluster.label.to_string(), look.words[cluster.hue % 4])));
        }
        if chart.measure == Measure::StaleReads {
            let lost = lost_so_far(chart, cluster.points, &axis);
            line(&mut plane, &lost, dash, colour(look.bad).stroke_width(pixels(1.7).max(1) as u32), look)?;
            if let Some(last) = lost.last().and_then(|run| run.last()) {
                let words = text!("measure.lost", writes = short(lost_in(cluster.points) as f64));
                ends.push((plane.backend_coord(last).1, (words, look.bad)));
            }
        }
    }
    for (value, label) in &axis.ticks {
        let (_, y) = plane.backend_coord(&(0.0, *value));
        write(area, look, label, (pixels(1.0), y), look.ink_soft, VPos::Center)?;
    }
    let (_, height) = area.dim_in_pixel();
    spread(&mut ends, pixels(11.0), height as i32 - pixels(6.0));
    let (right, _) = plane.backend_coord(&(end_s, axis.low));
    for (y, (words, paint)) in ends {
        write(area, look, &words, (right + pixels(4.0), y), paint, VPos::Center)?;
    }
    Ok(())
}

/// Draws a chart's title in a separate area above the chart.
pub fn title<DB: DrawingBackend>(area: &DrawingArea<DB, Shift>, text: &str, look: &Look) -> DrawResult<DB> {
    area.fill(&colour(look.background))?;
    let at = (2.0 * look.density) as i32;
    write(area, look, text, (at, at * 2), look.ink, VPos::Top)
}

/// A chart's vertical axis. On a logarithmic axis, coordinates are base-10 exponents.
struct Axis {
    is_logarithmic: bool,
    low: f64,
    high: f64,
    ticks: Vec<(f64, String)>,
}

impl Axis {
    fn new(chart: &Chart<'_>) -> Axis {
        let measure = chart.measure;
        let points = || chart.clusters.iter().flat_map(|cluster| cluster.points);
        let main = points().map(|point| f64::from(measure.value(point)));
        let faint = points().filter_map(|point| measure.faint_value(point)).map(f64::from);
        let asked = points().map(|point| f64::from(point.throughput)).filter(|_| measure == Measure::Goodput);
        let lost = chart.clusters.iter().filter(|_| measure == Measure::StaleReads);
        let lost = lost.map(|cluster| lost_in(cluster.points) as f64);
        let finite = main.chain(faint).chain(asked).chain(lost).filter(|value| value.is_finite());
        if measure.is_logarithmic() {
            let (low, high) = finite
                .filter(|value| *value > 0.0)
                .fold((f64::MAX, 0.0_f64), |(low, high), value| (low.min(value), high.max(value)));
            // Lag below a millisecond counts as none; latencies have a lower floor.
            let floor = if measure == Measure::Lag { 1.0 } else { 0.01 };
            let low = if high > 0.0 { libm::floor(libm::log10(low.max(floor))) } else { 0.0 };
            let high = if high > 0.0 { libm::ceil(libm::log10(high)) } else { 2.0 }.max(low + 1.0);
            // Labels of at most four powers of ten fit.
            let step = (((high - low) / 4.0) + 0.999) as i32;
            let powers = (low as i32..=high as i32).step_by(step.max(1) as usize);
            let ticks =
                powers.map(|power| (f64::from(power), milliseconds(libm::pow(10.0, f64::from(power)))));
            Axis { is_logarithmic: true, low, high, ticks: ticks.collect() }
        } else {
            let most = finite.fold(0.0, f64::max);
            let high = nice_above(if measure == Measure::Cost { most * 1.15 } else { most * 1.02 });
            let label = |value: f64| {
                if measure == Measure::Cost { format!("${}", short(value)) } else { short(value) }
            };
            let ticks = [0.0, high / 2.0, high].map(|value| (value, label(value)));
            Axis { is_logarithmic: false, low: 0.0, high, ticks: ticks.to_vec() }
        }
    }

    fn place(&self, value: f64) -> f64 {
        let value = if self.is_logarithmic { libm::log10(value.max(1e-9)) } else { value };
        value.clamp(self.low, self.high)
    }
}

/// Splits a series into contiguous line segments, breaking wherever a bucket has no value.
fn runs(
    chart: &Chart<'_>,
    points: &[SeriesPoint],
    axis: &Axis,
    mut value: impl FnMut(&SeriesPoint) -> f32,
) -> Vec<Vec<(f64, f64)>> {
    let mut runs: Vec<Vec<(f64, f64)>> = Vec::new();
    let mut is_open = false;
    for (index, point) in points.iter().enumerate() {
        let value = f64::from(value(point));
        if !value.is_finite() {
            is_open = false;
            continue;
        }
        if !is_open {
            runs.push(Vec::new());
            is_open = true;
        }
        let middle_ns = chart.bucket_ns as f64 * (index as f64 + 0.5);
        let at = ((middle_ns / 1e9).min(seconds(chart.end_ns)), axis.place(value));
        if let Some(run) = runs.last_mut() {
            run.push(at);
        }
    }
    // A line through one point would not be seen, and sparse traffic has no others.
    let end_s = seconds(chart.end_ns);
    for run in &mut runs {
        if let [(at_s, value)] = run[..] {
            let half_s = end_s * LONE_POINT_SHARE / 2.0;
            *run = vec![((at_s - half_s).max(0.0), value), ((at_s + half_s).min(end_s), value)];
        }
    }
    runs
}

fn line<DB: DrawingBackend>(
    plane: &mut Plane<'_, DB>,
    runs: &[Vec<(f64, f64)>],
    dash: Option<(i32, i32)>,
    style: ShapeStyle,
    look: &Look,
) -> DrawResult<DB> {
    for run in runs {
        match dash {
            None => plane.draw_series(LineSeries::new(run.iter().copied(), style))?,
            Some((length, gap)) => {
                let pixels = |value: i32| (f64::from(value) * look.density) as i32;
                plane.draw_series(DashedLineSeries::new(
                    run.iter().copied(),
                    pixels(length),
                    pixels(gap),
                    style,
                ))?
            }
        };
    }
    Ok(())
}

/// Returns the total number of acknowledged writes lost in the given time buckets.
pub fn lost_in(points: &[SeriesPoint]) -> u64 {
    points.iter().map(|point| point.lost_writes as u64).sum()
}

/// Returns the line of cumulative lost writes, starting at the first loss. It never falls, because a loss is
/// permanent.
fn lost_so_far(chart: &Chart<'_>, points: &[SeriesPoint], axis: &Axis) -> Vec<Vec<(f64, f64)>> {
    let mut sum = 0.0;
    let mut sums = runs(chart, points, axis, |point| {
        sum += point.lost_writes;
        if sum > 0.0 { sum } else { f32::NAN }
    });
    if let Some(run) = sums.first_mut() {
        run.insert(0, (run[0].0, 0.0));
    }
    sums
}

/// Moves overlapping labels apart vertically, keeping all of them above `lowest`.
fn spread<T>(ends: &mut [(i32, T)], gap: i32, lowest: i32) {
    let order = places_by(ends.len(), |at| key_of_signed(ends[at].0.into()));
    let mut highest = i32::MIN;
    for at in &order {
        let end = &mut ends[*at as usize];
        end.0 = end.0.max(highest);
        highest = end.0 + gap;
    }
    let mut limit = lowest;
    for at in order.iter().rev() {
        let end = &mut ends[*at as usize];
        end.0 = end.0.min(limit);
        limit = end.0 - gap;
    }
}

fn write<DB: DrawingBackend>(
    area: &DrawingArea<DB, Shift>,
    look: &Look,
    text: &str,
    at: (i32, i32),
    paint: Rgb,
    vertical: VPos,
) -> DrawResult<DB> {
    // Select the font by name: parsing a plain string would pull in plotters' Unicode-aware matching of font
    // families.
    let font = FontDesc::new(FontFamily::Name(look.font), TEXT_SIZE * look.density, FontStyle::Normal);
    let style = font.color(&colour(paint)).pos(Pos::new(HPos::Left, vertical));
    area.draw_text(text, &style, at)
}

fn colour(rgb: Rgb) -> RGBColor {
    RGBColor(rgb.0, rgb.1, rgb.2)
}

fn seconds(ns: u64) -> f64 {
    ns as f64 / 1e9
}

/// Rounds up to 1, 2, 4, 6 or 10 times a power of ten, so that half of the result is also a short number.
fn nice_above(value: f64) -> f64 {
    if value <= 0.0 || !value.is_finite() {
        return 1.0;
    }
    let power = libm::pow(10.0, libm::floor(libm::log10(value)));
    let factor = [1.0, 2.0, 4.0, 6.0, 10.0].into_iter().find(|factor| factor * power >= value);
    factor.unwrap_or(10.0) * power
}

/// Formats a number compactly for an axis, such as `6k`, `300` or `0.5`.
fn short(value: f64) -> String {
    if value >= 1_000.0 {
        format!("{}k", value / 1_000.0)
    } else {
        format!("{}", (value * 1_000.0 + 0.5) as u64 as f64 / 1_000.0)
    }
}

fn milliseconds(value: f64) -> String {
    if value >= 1_000.0 { format!("{} s", value / 1_000.0) } else { format!("{value} ms") }
}
