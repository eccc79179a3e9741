//! Merges the frames of all lanes into one frame for the page.

use super::order::{Progress, lane_of};
use faultline_session::Session;
use faultline_session::bill::bars;
use faultline_session::frames::Frame;
use faultline_words::frame::Line;
use std::mem::take;

/// Merges the snapshots from the parallel workers, and tracks what was sent to the page since its last reset.
#[derive(Default)]
pub struct Merger {
    pub buckets: u32,
    /// For each narration line, indexed by its number on the page: the parallel worker that produced it, and
    /// its number there.
    lines: Vec<(usize, u32)>,
}

impl Merger {
    /// Maps a narration line's number on the page to its number in the parallel worker that produced it.
    pub fn line_in_lane(&self, line: u32) -> Option<u32> {
        self.lines.get(line as usize).map(|(_, number)| *number)
    }

    /// Fills the coordinator's snapshot, which has only the clock and the timeline branches, with the
    /// parallel workers' results.
    pub fn fill(&mut self, frame: &mut Frame, session: &Session, mut lanes: Vec<Progress>) {
        let mut parts: Vec<Frame> = lanes.iter_mut().filter_map(|lane| lane.frame.take()).collect();
        let count = parts.len();
        (frame.reset, frame.series_from) = (parts[0].reset, parts[0].series_from);
        if frame.reset {
            self.lines.clear();
        }
        frame.trace_hash = session.trace_hash();
        // Loading the first rows takes events also in a lane that does not simulate that cluster.
        frame.events = (0..frame.clusters.len()).map(|at| lanes[lane_of(at, count)].events[at]).sum();
        frame.faults = take(&mut parts[0].faults);
        for (at, cluster) in frame.clusters.iter_mut().enumerate() {
            let part = &mut parts[lane_of(at, count)];
            *cluster = take(&mut part.clusters[at]);
            for (fault, own) in frame.faults.iter_mut().zip(&part.faults) {
                fault.touched[at] = own.touched[at];
            }
        }
        self.buckets = frame.series_from
            + frame.clusters.iter().map(|cluster| cluster.series.len()).min().unwrap_or(0) as u32;
        frame.marks = parts.iter_mut().flat_map(|part| take(&mut part.marks)).collect();
        frame.marks.sort_by_key(|mark| mark.at_ns);
        frame.narration = self.story(&mut parts);
        frame.inspector = parts.iter_mut().find_map(|part| part.inspector.take());
        frame.bill = parts.iter_mut().find_map(|part| part.bill.take());
        if let Some(bill) = &mut frame.bill {
            let costs = (0..frame.clusters.len()).map(|at| take(&mut lanes[lane_of(at, count)].costs[at]));
            bill.bars = bars(session, costs.collect());
        }
    }

    /// Merges the narration lines of the parallel workers. Every worker reports the faults that apply to all
    /// clusters: those lines are taken from the first worker, and only determine the order in the others.
    fn story(&mut self, parts: &mut [Frame]) -> Vec<Line> {
        let (count, mut lines) = (parts.len(), Vec::new());
        for (lane, part) in parts.iter_mut().enumerate() {
            let (mut at_ns, mut acts_then) = (0, 0);
            for line in take(&mut part.narration) {
                if line.at_ns > at_ns {
                    (at_ns, acts_then) = (line.at_ns, 0);
                }
                acts_then += u32::from(line.cluster.is_none());
                if lane_of(line.cluster.unwrap_or(0), count) == lane {
                    lines.push(((at_ns, acts_then, line.cluster), lane, line));
                }
            }
        }
        lines.sort_by_key(|(moment, ..)| *moment);
        lines
            .into_iter()
            .map(|(_, lane, line)| Line { number: self.number((lane, line.number)), ..line })
            .collect()
    }

    fn number(&mut self, own: (usize, u32)) -> u32 {
        let known = self.lines.iter().rposition(|other| *other == own);
        known.unwrap_or_else(|| {
            self.lines.push(own);
            self.lines.len() - 1
        }) as u32
    }
}
