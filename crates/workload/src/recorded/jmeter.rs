//! Lines of a JMeter result file that are no requests of their own.
//!
//! A sample that made several requests is followed by a sub-result for each: its own request, then redirects and embedded resources.
//! They have its thread, lie within its time, and have its label with `-0`, `-1` and so on behind it. A transaction controller also
//! writes a line that only sums up others.

use super::Refusal;
use std::collections::{BTreeMap, BTreeSet};

/// Threads whose last sample is remembered.
const THREADS_MAX: usize = 100_000;
/// How the response message of a transaction controller begins.
const TRANSACTION: &str = "Number of samples in transaction";

/// One line of the file.
pub(super) struct Sample {
    pub label: String,
    pub time_ms: f64,
    pub elapsed_ms: f64,
}

/// Which samples have sub-results. That is known only after them, so a file is read twice.
#[derive(Default)]
pub(super) struct Parents {
    /// By thread: its last sample, and before it those that it is a part of.
    open: BTreeMap<String, Vec<Sample>>,
    /// Thread, label and the bits of the time.
    known: BTreeSet<(String, String, u64)>,
}

impl Parents {
    /// Refuses a line that is no request. Otherwise says whether it follows its sampler's own request, and so is a read.
    pub(super) fn check(&mut self, line: &str, thread: String, sample: Sample) -> Result<bool, Refusal> {
        if line.contains(TRANSACTION) {
            return Err(Refusal::aside("transactions of JMeter, whose requests have lines of their own"));
        }
        if self.open.len() == THREADS_MAX {
            self.open.clear();
        }
        let name = |sample: &Sample| (thread.clone(), sample.label.clone(), sample.time_ms.to_bits());
        let open = self.open.entry(thread.clone()).or_default();
        while open.pop_if(|parent| !sample.is_part_of(parent)).is_some() {}
        self.known.extend(open.last().map(name));
        let numbers = open.first().map_or("", |outermost| &sample.label[outermost.label.len()..]);
        let follows = numbers.contains(|digit| matches!(digit, '1'..='9'));
        let is_parent = self.known.contains(&name(&sample));
        open.push(sample);
        if is_parent {
            return Err(Refusal::aside(
                "samples of JMeter that only sum up their sub-results, such as redirects",
            ));
        }
        Ok(follows)
    }
}

impl Sample {
    fn is_part_of(&self, parent: &Sample) -> bool {
        let suffix = self.label.strip_prefix(&parent.label).and_then(|rest| rest.strip_prefix('-'));
        let is_numbered =
            suffix.is_some_and(|numbers| numbers.split('-').all(|part| part.parse::<u32>().is_ok()));
        // The clock of a parent and that of its last part are rounded apart.
        let ends_within = self.time_ms + self.elapsed_ms <= parent.time_ms + parent.elapsed_ms + 1.0;
        is_numbered && self.time_ms >= parent.time_ms && ends_within
    }
}
