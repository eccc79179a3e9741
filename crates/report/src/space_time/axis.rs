//! The time axis of a space-time diagram, which collapses idle periods.

/// An idle gap is collapsed if it would take up more than this fraction of the remaining time axis.
const CUT_SHARE: f64 = 0.33;
/// Width of the marker that replaces a collapsed gap in the time axis.
const CUT_WIDTH: f64 = 34.0;
/// Maximum number of gaps that the time axis collapses.
const CUTS_MAX: usize = 4;
/// Minimum distance between two axis ticks, in pixels.
const TICK_WIDTH: f64 = 96.0;

/// A time range that the axis draws to scale.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Stretch {
    pub from: u64,
    pub to: u64,
    /// The x coordinate at which the range begins.
    pub x: f64,
}

/// A mapping from simulated times to x coordinates.
#[derive(Clone, Debug, PartialEq)]
pub struct Axis {
    stretches: Vec<Stretch>,
    per_ns: f64,
}

/// A labelled tick on the time axis.
#[derive(Clone, Debug, PartialEq)]
pub struct Tick {
    pub x: f64,
    pub at: u64,
    /// Decimal places, in seconds, needed to distinguish the tick from its neighbours.
    pub digits: usize,
}

impl Axis {
    /// Lays out the time range `from..to` over `width` pixels starting at `x`. Long gaps between the
    /// `moments` are collapsed.
    pub fn new((from, to): (u64, u64), mut moments: Vec<u64>, x: f64, width: f64) -> Axis {
        let to = to.max(from + 1);
        moments.push(from);
        moments.push(to);
        moments.sort_unstable();
        moments.dedup();
        let mut gaps: Vec<(u64, u64)> = moments.windows(2).map(|pair| (pair[0], pair[1])).collect();
        gaps.sort_by_key(|(begin, end)| (std::cmp::Reverse(end - begin), *begin));
        let mut left = to - from;
        let mut cuts = Vec::new();
        for (begin, end) in gaps.into_iter().take(CUTS_MAX) {
            let rest = left - (end - begin);
            if (end - begin) as f64 <= CUT_SHARE / (1.0 - CUT_SHARE) * rest as f64 {
                break;
            }
            left = rest;
            cuts.push((begin, end));
        }
        cuts.sort_unstable();
        // Keep a margin on both sides of each collapsed gap, so that events do not seem to touch it.
        let around = left.max(1) / 16 + 1;
        for (begin, end) in &mut cuts {
            let margin = around.min((*end - *begin) / 3);
            (*begin, *end) = (*begin + margin, *end - margin);
            left += 2 * margin;
        }
        let per_ns = (width - CUT_WIDTH * cuts.len() as f64) / left.max(1) as f64;
        let (mut stretches, mut x, mut begin) = (Vec::new(), x, from);
        for (end, next) in cuts.into_iter().chain([(to, to)]) {
            stretches.push(Stretch { from: begin, to: end, x });
            x += (end - begin) as f64 * per_ns + CUT_WIDTH;
            begin = next;
        }
        Axis { stretches, per_ns }
    }

    /// Lays out ascending `moments` at equal distances, whatever time lies between them.
    pub(super) fn even(moments: &[u64], x: f64, distance: f64) -> Axis {
        let stretch =
            |(rank, at): (usize, &u64)| Stretch { from: *at, to: *at, x: x + distance * rank as f64 };
        Axis { stretches: moments.iter().enumerate().map(stretch).collect(), per_ns: 0.0 }
    }

    /// Returns the x coordinate of a time. A time inside a collapsed gap maps to the middle of the gap's
    /// marker.
    pub fn x(&self, at: u64) -> f64 {
        let mut last = 0.0;
        for stretch in &self.stretches {
            if at < stretch.from {
                return if last == 0.0 { stretch.x } else { (last + stretch.x) / 2.0 };
            }
            last = stretch.x + (stretch.to - stretch.from) as f64 * self.per_ns;
            if at <= stretch.to {
                return stretch.x + (at - stretch.from) as f64 * self.per_ns;
            }
        }
        last
    }

    pub fn stretches(&self) -> &[Stretch] {
        &self.stretches
    }

    /// Returns each collapsed gap as its start x, end x and duration in ns.
    pub fn cuts(&self) -> impl Iterator<Item = (f64, f64, u64)> + '_ {
        self.stretches.windows(2).map(|pair| {
            let end = pair[0].x + (pair[0].to - pair[0].from) as f64 * self.per_ns;
            (end, pair[1].x, pair[1].from - pair[0].to)
        })
    }

    /// Returns well-spaced axis ticks at round times. Each time range gets a tick unless it would crowd the
    /// previous one.
    pub fn ticks(&self) -> Vec<Tick> {
        let mut step = 1;
        let mut power = 0;
        'found: while step < u64::MAX / 10 {
            for factor in [1, 2, 5] {
                if (step * factor) as f64 * self.per_ns >= TICK_WIDTH {
                    step *= factor;
                    break 'found;
                }
            }
            step *= 10;
            power += 1;
        }
        let digits = 9_usize.saturating_sub(power).min(6);
        let mut ticks: Vec<Tick> = Vec::new();
        for stretch in &self.stretches {
            let first = stretch.from.div_ceil(step) * step;
            let round = (0..).map(|number| first + number * step).take_while(|at| *at <= stretch.to);
            let mut round: Vec<u64> = round.collect();
            if round.is_empty() {
                round.push(stretch.from);
            }
            for at in round {
                let x = self.x(at);
                if ticks.last().is_none_or(|last| x - last.x >= TICK_WIDTH * 0.8) {
                    ticks.push(Tick { x, at, digits });
                }
            }
        }
        ticks
    }
}
