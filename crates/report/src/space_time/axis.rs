//! The time axis of a diagram, which leaves out stretches in which nothing happens.

/// A gap is left out if it would take more than this share of what is left without it.
const CUT_SHARE: f64 = 0.33;
/// Width of what stands in its place.
const CUT_WIDTH: f64 = 34.0;
/// Gaps that are left out at most.
const CUTS_MAX: usize = 4;
/// Least distance between two ticks.
const TICK_WIDTH: f64 = 96.0;

/// A stretch of time that is drawn to scale.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Stretch {
    pub from: u64,
    pub to: u64,
    /// Where it begins.
    pub x: f64,
}

/// From times to places.
#[derive(Clone, Debug, PartialEq)]
pub struct Axis {
    stretches: Vec<Stretch>,
    per_ns: f64,
}

/// A time that stands at the axis.
#[derive(Clone, Debug, PartialEq)]
pub struct Tick {
    pub x: f64,
    pub at: u64,
    /// Digits after the point that tell it from its neighbours, in seconds.
    pub digits: usize,
}

impl Axis {
    /// From `from` to `to` over a width that begins at `x`; something happens at each of the moments.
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
        // A little of each stays on both sides, so that nothing seems to touch.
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

    /// Where a time is; what lies in a part that is left out is in the middle of its place.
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

    /// The parts that are left out, from where to where.
    pub fn cuts(&self) -> impl Iterator<Item = (f64, f64, u64)> + '_ {
        self.stretches.windows(2).map(|pair| {
            let end = pair[0].x + (pair[0].to - pair[0].from) as f64 * self.per_ns;
            (end, pair[1].x, pair[1].from - pair[0].to)
        })
    }

    /// Round times, far enough from each other; every stretch has one at least.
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
