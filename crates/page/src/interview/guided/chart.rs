//! Small bar and line charts beside an experiment's metrics.

use faultline_guided::evidence::Evidence;
use faultline_quantity::Unit;
use faultline_texts::text;
use yew::prelude::*;

/// Width of a line chart, in SVG units.
const WIDTH: f64 = 300.0;
const HEIGHT: f64 = 84.0;

/// Renders a bar whose length is `value` as a share of `most`.
pub fn bar(value: f64, most: f64) -> Html {
    let width = if most > 0.0 { (value / most * 100.0).clamp(0.0, 100.0) } else { 0.0 };
    html! {
        <svg class="measure" viewBox="0 0 100 4" preserveAspectRatio="none" aria-hidden="true"><rect width={format!("{width:.1}")} height="4" /></svg>
    }
}

/// Renders one metric over time, with a line per cluster. The adjacent table gives the numbers.
pub fn lines(name: &str, evidence: &Evidence) -> Html {
    let clusters: Vec<Vec<Option<f64>>> =
        (0..evidence.clusters.len()).map(|cluster| evidence.series(cluster, name)).collect();
    let most = clusters.iter().flatten().flatten().fold(0.0_f64, |most, value| most.max(*value));
    let points = clusters.iter().map(Vec::len).max().unwrap_or(0);
    let (title, unit) = named(name);
    let line = |(cluster, series): (usize, &Vec<Option<f64>>)| {
        html! { <path class={format!("k{cluster}")} d={path(series, most)} /> }
    };
    let seconds = evidence.step_ms * points as f64 / 1_000.0;
    html! {
        <figure>
            <figcaption>{ title }<small>{ unit.written(most) }</small></figcaption>
            <svg viewBox={format!("0 0 {WIDTH} {HEIGHT}")} preserveAspectRatio="none" aria-hidden="true">
                <path class="grid" d={format!("M0 0.5H{WIDTH}M0 {}H{WIDTH}", HEIGHT - 0.5)} />
                { for clusters.iter().enumerate().map(line) }
            </svg>
            <p class="axis" aria-hidden="true"><span>{ "0 s" }</span><span>{ format!("{seconds:.0} s") }</span></p>
        </figure>
    }
}

/// Returns a metric's chart title and unit.
fn named(name: &str) -> (String, Unit) {
    match name {
        "throughput" => (text!("interview.chart.throughput").to_string(), Unit::PerSecond),
        "goodput" => (text!("interview.chart.goodput").to_string(), Unit::PerSecond),
        "errors" => (text!("interview.chart.errors").to_string(), Unit::PerSecond),
        "stale_reads" => (text!("interview.chart.stale").to_string(), Unit::PerSecond),
        "read_ms_p99" => (text!("interview.chart.reads").to_string(), Unit::Ms),
        "write_ms_p99" => (text!("interview.chart.writes").to_string(), Unit::Ms),
        "lag_ms" => (text!("interview.chart.lag").to_string(), Unit::Ms),
        "log_lag" => (text!("interview.chart.log").to_string(), Unit::Count),
        _ => (text!("interview.chart.missing").to_string(), Unit::Count),
    }
}

/// Returns the SVG path of a series, with gaps at missing values.
fn path(series: &[Option<f64>], most: f64) -> String {
    let mut path = String::new();
    let mut is_down = false;
    let step = WIDTH / (series.len().max(2) - 1) as f64;
    for (place, value) in series.iter().enumerate() {
        match value {
            Some(value) => {
                let y = HEIGHT - 2.0 - (HEIGHT - 4.0) * value / most.max(f64::MIN_POSITIVE);
                let letter = if is_down { 'L' } else { 'M' };
                path.push_str(&format!("{letter}{:.1} {y:.1}", place as f64 * step));
                is_down = true;
            }
            None => is_down = false,
        }
    }
    path
}
