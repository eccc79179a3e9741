//! The chart in the timeline: how the answer to one question has changed, for each design.

use super::charts::ChartData;
use super::questions::Question;
use crate::number;
use crate::view::View;
use faultline_page_state::shared::Shared;
use faultline_texts::text;
use faultline_words::frame::SeriesPoint;
use std::fmt::Write;
use yew::prelude::*;

/// So many requests without a single answer count as an outage. Fewer may just be on their way.
const HANGING_MIN: f32 = 10.0;

/// Maximum number of chart points for a whole run. Each aggregates several buckets, to smooth the line.
const POINTS: usize = 120;
/// The chart's width in SVG units. The chart is stretched to fit the timeline.
const WIDTH: f32 = 1_000.0;
const HEIGHT: f32 = 100.0;
const HOURS_A_MONTH: f32 = 730.0;
/// The latency at the bottom of the logarithmic axis, in ms.
const LATENCY_MS_MIN: f32 = 0.5;

#[derive(PartialEq)]
pub struct TimeChart {
    pub question: Question,
    pub data: Shared<ChartData>,
}

/// One design's value at each chart point, or NaN where there is no value.
type Values = Vec<f32>;

impl TimeChart {
    fn buckets_a_point(&self) -> usize {
        ((self.data.end_ns / self.data.bucket_ns.max(1)) as usize).div_ceil(POINTS).max(1)
    }

    /// Returns each design's chart points, using `value` to aggregate the buckets of a point.
    fn values(&self, value: impl Fn(&[SeriesPoint]) -> f32) -> Vec<Values> {
        self.data
            .series
            .iter()
            .map(|series| series.chunks(self.buckets_a_point()).map(&value).collect())
            .collect()
    }

    /// Returns the chart lines and caption for the worst error in counting video views (lost, counted twice
    /// or delayed), or `None` if there is none.
    fn wrong_views(&self) -> Option<(Vec<Values>, String)> {
        let found = |of: fn(&SeriesPoint) -> f32| {
            let most = self.data.series.iter().flatten().map(of).fold(0.0, f32::max);
            let lines = self.values(|points| points.iter().map(of).fold(0.0, f32::max));
            (most > 0.0).then(|| (lines, number::count(most as u64)))
        };
        if let Some((lines, count)) = found(|point| point.views_lost) {
            return Some((lines, text!("time.views-lost", count)));
        }
        if let Some((lines, count)) = found(|point| point.views_counted_twice) {
            return Some((lines, text!("time.views-twice", count)));
        }
        let (lines, count) = found(|point| point.views_waiting)?;
        Some((lines, text!("time.views-waiting", count)))
    }

    /// Returns each design's line as fractions of the chart's height, and the caption for the chart's top.
    fn lines(&self) -> (Vec<Values>, String) {
        let sum = |points: &[SeriesPoint], of: fn(&SeriesPoint) -> f32| {
            points.iter().map(of).filter(|value| value.is_finite()).sum::<f32>()
        };
        let top = |lines: &[Values]| lines.iter().flatten().copied().fold(0.0, f32::max);
        let scaled = |lines: Vec<Values>, scale: &dyn Fn(f32) -> f32| {
            lines.into_iter().map(|line| line.into_iter().map(scale).collect()).collect()
        };
        match self.question {
            Question::Answers => {
                let answered =
                    |points: &[SeriesPoint]| match sum(points, |point| point.goodput + point.errors) {
                        ended if ended > 0.0 => sum(points, |point| point.goodput + point.rejected) / ended,
                        // Either requests are hanging, or there is no traffic.
                        _ => {
                            if sum(points, |point| point.throughput) * self.data.bucket_ns as f32 / 1e9
                                >= HANGING_MIN
                            {
                                0.0
                            } else {
                                f32::NAN
                            }
                        }
                    };
                (self.values(answered), text!("time.answered").to_string())
            }
            Question::Right => {
                let seconds = self.data.bucket_ns as f32 / 1e9;
                let mut lines = self.values(|points| sum(points, |point| point.lost_writes));
                let is_lost = top(&lines) > 0.0;
                if !is_lost {
                    lines = self.values(|points| sum(points, |point| point.stale_reads) * seconds);
                }
                for line in &mut lines {
                    (1..line.len()).for_each(|point| line[point] += line[point - 1]);
                }
                if !is_lost && let Some((lines, words)) = self.wrong_views() {
                    let most = top(&lines);
                    return (scaled(lines, &|value| value / most.max(1.0)), words);
                }
                let most = top(&lines);
                (
                    scaled(lines, &|value| value / most.max(1.0)),
                    text!("time.wrong", count = number::count(most.round() as u64), is_lost),
                )
            }
            Question::Fast => {
                let slowest = |points: &[SeriesPoint]| {
                    points
                        .iter()
                        .map(|point| point.read_ms_p99.max(point.write_ms_p99))
                        .fold(f32::NAN, f32::max)
                };
                let lines = self.values(slowest);
                let (most, above) = (top(&lines), |ms: f32| libm::log10f(ms / LATENCY_MS_MIN));
                (
                    scaled(lines, &|ms| above(ms) / above(most).max(0.1)),
                    text!("time.slowest", time = number::milliseconds(most.into())),
                )
            }
            Question::Cost => {
                let lines = self.values(|points| {
                    sum(points, |point| point.usd_per_hour) / points.len() as f32 * HOURS_A_MONTH
                });
                let most = top(&lines);
                (
                    scaled(lines, &|usd| usd / most.max(0.01)),
                    text!("time.dearest", usd = number::dollars(most.into())),
                )
            }
        }
    }

    /// Returns the SVG path data of a line, or of the area between the line and `level`.
    fn path(&self, values: &Values, level: Option<f32>) -> String {
        let step = WIDTH * (self.buckets_a_point() as u64 * self.data.bucket_ns) as f32
            / self.data.end_ns.max(1) as f32;
        let place = |point: usize, value: f32| {
            ((step * (point as f32 + 0.5)).min(WIDTH), HEIGHT * (1.0 - value.clamp(0.0, 1.0)))
        };
        let points: Vec<(usize, f32)> =
            values.iter().copied().enumerate().filter(|(_, value)| value.is_finite()).collect();
        let ends = points
            .last()
            .zip(points.first())
            .zip(level)
            .map(|((last, first), level)| [(last.0, level), (first.0, level)]);
        let mut path = String::new();
        for (point, value) in points.iter().copied().chain(ends.into_iter().flatten()) {
            let (x, y) = place(point, value);
            // Writing to a string can't fail.
            let _ = write!(path, "{}{x:.0} {y:.1}", if path.is_empty() { 'M' } else { 'L' });
        }
        path
    }
}

impl View for TimeChart {
    fn view(&self) -> Html {
        let (lines, top) = self.lines();
        let is_alone = lines.len() == 1;
        let line = |((number, values), hue): ((usize, &Values), &u8)| {
            html! {
                <g class={classes!(format!("k{hue}"), format!("dashes-{number}"))}>
                    if is_alone { <path class="area" d={self.path(values, Some(0.0))} /> }
                    if self.question == Question::Answers { <path class="missing" d={self.path(values, Some(1.0))} /> }
                    <path class="course" d={self.path(values, None)} />
                </g>
            }
        };
        html! {
            <div class="time-chart">
                <svg viewBox={format!("0 0 {WIDTH} {HEIGHT}")} preserveAspectRatio="none">{ for lines.iter().enumerate().zip(self.data.hues.iter()).map(line) }</svg>
                <span>{ top }</span>
            </div>
        }
    }
}
