//! Makes a looping GIF of a stretch of a run: each design's picture, with the explanation as its caption. A run with
//! typed statements shows its rows instead.
//!
//! A [`Film`] simulates nothing and draws no pixels. Its owner advances a run to [`Film::next_time_ns`], turns the SVG of
//! [`Film::draw`] into pixels, and hands them to [`Film::add`]. The page does that with a worker and a canvas, and the
//! command line with resvg.

mod encoder;
mod rows;
mod sheet;
pub mod svg;

pub use sheet::Moment;

use encoder::Encoder;
use faultline_measure::written::decimals;
use faultline_texts::text;
use faultline_words::frame::{ClusterFrame, FaultFrame, Layout};
use sheet::Sheet;

const SECOND_NS: u64 = 1_000_000_000;
/// How long a frame is shown, in hundredths of a second. The last one stays longer, so that its caption can be read.
const FRAME_CS: u16 = 20;
const LAST_FRAME_CS: u16 = 300;
/// The simulated time between two frames at real speed. A longer stretch than [`FRAMES_MAX`] of them is sped up.
const STEP_NS: u64 = FRAME_CS as u64 * SECOND_NS / 100;
const FRAMES_MAX: u64 = 100;
/// The earliest moment that is drawn. At time zero, no server knows yet that it is the primary.
const STARTED_NS: u64 = 20_000_000;
/// By default, a film begins this long before the fault, and lasts this long if there is no fault or the fault has no end.
const LEAD_NS: u64 = 2 * SECOND_NS;
const LENGTH_NS: u64 = 10 * SECOND_NS;

/// The part of a run that a film shows.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Stretch {
    pub from_ns: u64,
    pub to_ns: u64,
}

impl Stretch {
    /// Returns the time from just before a run's first fault until that ends.
    pub fn of_fault(faults: &[FaultFrame], end_ns: u64) -> Stretch {
        Stretch::around(
            faults.iter().filter(|own| own.begin_ns < end_ns).min_by_key(|own| own.begin_ns),
            end_ns,
        )
    }

    /// Returns the same for the last fault that has begun by `now_ns`.
    pub fn of_latest_fault(faults: &[FaultFrame], now_ns: u64, end_ns: u64) -> Option<Stretch> {
        let latest = faults
            .iter()
            .filter(|own| own.begin_ns <= now_ns && own.begin_ns < end_ns)
            .max_by_key(|own| own.begin_ns);
        latest.map(|fault| Stretch::around(Some(fault), end_ns))
    }

    fn around(fault: Option<&FaultFrame>, end_ns: u64) -> Stretch {
        let from_ns = fault.map_or(0, |fault| fault.begin_ns.saturating_sub(LEAD_NS));
        // The effect of a brief fault, such as a restart, comes after its end.
        let to_ns = fault.and_then(|fault| fault.end_ns).unwrap_or(0).max(from_ns + LENGTH_NS);
        Stretch { from_ns, to_ns: to_ns.min(end_ns) }
    }

    /// Returns the stretch between two times in seconds, or says what is wrong with them.
    pub fn between(from_s: f64, to_s: f64, end_ns: u64) -> Result<Stretch, String> {
        let end_s = end_ns as f64 / SECOND_NS as f64;
        if 0.0 <= from_s && from_s < to_s && to_s <= end_s {
            let [from_ns, to_ns] = [from_s, to_s].map(|seconds| (seconds * SECOND_NS as f64).round() as u64);
            Ok(Stretch { from_ns, to_ns: to_ns.min(end_ns) })
        } else {
            Err(text!("film.wrong-stretch", end = decimals(end_s, 1)))
        }
    }

    fn times_ns(self) -> Vec<u64> {
        let from_ns = self.from_ns.max(STARTED_NS).min(self.to_ns);
        let span_ns = self.to_ns - from_ns;
        let steps = span_ns.div_ceil(STEP_NS).clamp(1, FRAMES_MAX);
        Vec::from_iter((0..=steps).map(|step| from_ns + span_ns * step / steps))
    }
}

pub struct Film {
    sheet: Sheet,
    times_ns: Vec<u64>,
    added: usize,
    encoder: Encoder,
}

impl Film {
    /// Begins a film of a run. `faults` are all faults of the run, including those to come.
    pub fn new(mut layout: Layout, faults: &[FaultFrame], stretch: Stretch) -> Film {
        layout.is_about_zones |= faults.iter().any(|fault| fault.is_about_zones);
        let sheet = Sheet::new(layout, stretch);
        Film { encoder: Encoder::new(sheet.size()), sheet, times_ns: stretch.times_ns(), added: 0 }
    }

    /// Returns the width and the height of every frame, in pixels.
    pub fn size(&self) -> (u16, u16) {
        self.sheet.size()
    }

    /// Returns the designs of which each [`Moment`] needs the rows.
    pub fn designs_with_rows(&self) -> Vec<u8> {
        self.sheet.designs_with_rows()
    }

    /// Returns the number of frames that have been added, and that of all frames.
    pub fn progress(&self) -> (usize, usize) {
        (self.added, self.times_ns.len())
    }

    /// Returns the simulated time of the next frame. `None` once the film is complete.
    pub fn next_time_ns(&self) -> Option<u64> {
        self.times_ns.get(self.added).copied()
    }

    /// Takes over changed key ranges, tokens and primaries. A driver reports each change only once, so every frame of
    /// the run has to pass through here, also one that is not drawn.
    pub fn update(&mut self, clusters: &[ClusterFrame]) {
        self.sheet.update(clusters);
    }

    /// Returns one frame as an SVG document.
    pub fn draw(&self, moment: &Moment) -> String {
        svg::document(self.sheet.draw(moment), self.size())
    }

    /// Appends the next frame, given as red, green, blue and alpha bytes, row by row.
    pub fn add(&mut self, rgba: &[u8]) {
        self.added += 1;
        self.encoder.add(rgba, if self.next_time_ns().is_some() { FRAME_CS } else { LAST_FRAME_CS });
    }

    /// Returns the GIF file.
    pub fn finish(self) -> Vec<u8> {
        self.encoder.finish()
    }
}
