//! A student's programs and results in one lab, as the browser keeps them.

use crate::storage::{self, keys::LAB};
use faultline_engine::random::bytes_hash;
use faultline_learn::lab::{Programs, Step};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct LabWork {
    pub programs: Programs,
    /// The steps that were passed, each with the [`fingerprint`] of the program that did.
    pub passed: BTreeMap<String, u32>,
    pub is_done: bool,
}

pub fn fingerprint(source: &str) -> u32 {
    bytes_hash(source.as_bytes()) as u32
}

impl LabWork {
    pub fn of(lab: &str) -> LabWork {
        storage::read(&format!("{LAB}{lab}")).unwrap_or_default()
    }

    /// Saves what has changed since `base` was read. Returns `false` if storage refuses.
    pub fn keep(&self, base: &LabWork, lab: &str) -> bool {
        let is_kept = storage::save(&format!("{LAB}{lab}"), base, self);
        crate::plan::report_progress();
        is_kept
    }

    /// Returns whether the program that would be submitted has passed a step.
    pub fn passes(&self, step: &Step) -> bool {
        self.passed.get(&step.id) == Some(&fingerprint(self.source(step)))
    }

    pub fn source<'a>(&'a self, step: &'a Step) -> &'a str {
        self.programs.get(&step.program).unwrap_or(&step.check.source)
    }
}
