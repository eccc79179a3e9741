//! Charts over time, as the page and the report draw them.

use faultline_report::chart::{Chart, ChartCluster, Look, Measure, draw};
use faultline_words::frame::SeriesPoint;
use plotters::prelude::{IntoDrawingArea, SVGBackend};

const LOOK: Look = Look {
    background: (255, 255, 255),
    lines: [(0, 114, 178); 4],
    words: [(0, 98, 154); 4],
    grid: (221, 216, 206),
    ink: (27, 31, 39),
    ink_soft: (95, 104, 120),
    band: (194, 41, 63),
    bad: (194, 41, 63),
    font: "sans-serif",
    density: 1.0,
};

fn svg(measure: Measure, points: &[SeriesPoint]) -> String {
    let mut text = String::new();
    {
        let area = SVGBackend::with_string(&mut text, (240, 110)).into_drawing_area();
        let clusters =
            [ChartCluster { label: "SQL", hue: 0, points }, ChartCluster { label: "ring", hue: 1, points }];
        let chart = Chart {
            measure,
            clusters: &clusters,
            bucket_ns: 100_000_000,
            end_ns: 3_000_000_000,
            bands_ns: &[(1_000_000_000, 2_000_000_000)],
        };
        draw(&area, &chart, &LOOK).expect("drawing into a string can't fail");
        area.present().expect("drawing into a string can't fail");
    }
    text
}

#[test]
fn every_measure_is_drawn_and_its_lines_are_named() {
    let point = SeriesPoint {
        goodput: 90.0,
        throughput: 100.0,
        read_ms_p99: 3.0,
        write_ms_p99: 40.0,
        ..SeriesPoint::default()
    };
    for measure in Measure::ALL {
        let text = svg(measure, &[point; 20]);
        assert!(text.contains("SQL") && text.contains("ring"), "{measure:?} names no line: {text}");
    }
}

#[test]
fn lost_writes_rise_to_their_sum_and_stay_there() {
    let mut points = [SeriesPoint::default(); 20];
    assert!(!svg(Measure::StaleReads, &points).contains("lost"));
    (points[5].lost_writes, points[9].lost_writes) = (100.0, 13.0);
    let text = svg(Measure::StaleReads, &points);
    let labels: Vec<&str> = text.lines().map(str::trim).collect();
    assert!(labels.contains(&"113 lost"), "{text}");
    let red =
        text.lines().find(|line| line.starts_with("<polyline") && line.contains("#C2293F")).expect("a line");
    let (_, points) = red.split_once("points=\"").expect("its points");
    let down: Vec<u32> =
        points.split(' ').filter_map(|point| point.split_once(',')?.1.parse().ok()).collect();
    assert!(down.is_sorted_by(|one, next| one >= next) && down[0] > down[down.len() - 1] + 40, "{down:?}");
}

#[test]
fn a_chart_of_nothing_is_drawn_without_lines() {
    assert!(!svg(Measure::ReadLatency, &[]).contains("SQL"));
}

#[test]
fn a_line_is_interrupted_where_there_was_no_value() {
    let value = SeriesPoint { lag_ms: 5.0, ..SeriesPoint::default() };
    let none = SeriesPoint { lag_ms: f32::NAN, ..SeriesPoint::default() };
    let (whole, broken) = ([value; 7], [value, value, value, none, value, value, value]);
    let longest = |points: &[SeriesPoint]| {
        let text = svg(Measure::Lag, points);
        let lines = text.lines().filter_map(|line| line.split_once("points=\"")).map(|(_, points)| points);
        lines.map(|points| points.matches(',').count()).max()
    };
    assert_eq!(longest(&whole), Some(7), "points that are joined");
    assert_eq!(longest(&broken), Some(3), "points that are joined");
}

#[test]
fn a_value_without_neighbours_is_seen() {
    let none = SeriesPoint { lag_ms: f32::NAN, ..SeriesPoint::default() };
    let text = svg(Measure::Lag, &[none, SeriesPoint { lag_ms: 5.0, ..none }, none]);
    let line = text.lines().find(|line| line.starts_with("<polyline") && line.contains("#0072B2"));
    let (_, points) = line.and_then(|line| line.split_once("points=\"")).expect("a cluster's line");
    let across: Vec<u32> =
        points.split(' ').filter_map(|point| point.split_once(',')?.0.parse().ok()).collect();
    assert!(matches!(across[..], [from, to] if to >= from + 2), "{points}");
}

#[test]
fn axes_end_at_round_numbers() {
    for (most, top) in [(3.0, "4"), (41.0, "60"), (97.0, "100")] {
        let point = SeriesPoint { goodput: most, throughput: most, ..SeriesPoint::default() };
        let text = svg(Measure::Goodput, &[point; 5]);
        let labels: Vec<&str> = text.lines().map(str::trim).collect();
        assert!(labels.contains(&top), "{most} is under no {top}: {text}");
    }
}
