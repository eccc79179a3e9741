//! Filters out the lines of a JMeter result file that only summarise other lines.
//!
//! A sample that made several requests is followed by one sub-result for each: its own request, then
//! redirects and embedded resources. Sub-results share the parent's thread, lie within its time span, and
//! have its label with a suffix `-0`, `-1` and so on. A transaction controller also writes a summary line.

use super::LineError;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of JMeter threads whose last sample is tracked.
const THREADS_MAX: usize = 100_000;
/// The prefix of the response message of a JMeter transaction controller.
const TRANSACTION: &str = "Number of samples in transaction";

/// One line of a JMeter result file.
pub(super) struct Sample {
    pub label: String,
    pub time_ms: f64,
    pub elapsed_ms: f64,
}

/// Tracks which JMeter samples have sub-results. Sub-results follow their parent, so the file is read twice.
#[derive(Default)]
pub(super) struct Parents {
    /// For each thread, the stack of enclosing samples, ending with the latest sample.
    open: BTreeMap<String, Vec<Sample>>,
    /// The samples known to have sub-results, identified by thread, label and timestamp bits.
    known: BTreeSet<(String, String, u64)>,
}

impl Parents {
    /// Rejects a summary line. Otherwise returns whether the sample is a redirect or embedded resource, and
    /// therefore a read.
    pub(super) fn check(&mut self, line: &str, thread: String, sample: Sample) -> Result<bool, LineError> {
        if line.contains(TRANSACTION) {
            return Err(LineError::aside("transactions of JMeter, whose requests have lines of their own"));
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
            return Err(LineError::aside(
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
        // Allow 1 ms, because the times of a parent and its last sub-result are rounded separately.
        let ends_within = self.time_ms + self.elapsed_ms <= parent.time_ms + parent.elapsed_ms + 1.0;
        is_numbered && self.time_ms >= parent.time_ms && ends_within
    }
}
