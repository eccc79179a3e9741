//! The catalogue of design changes that fix diagnosed causes of harm.
//!
//! A [`Fix`] changes one part: its `settings`, or the `structure` around it. `causes` maps a cause's
//! mechanism and part to candidate fixes. A fix that would change nothing is never proposed, so a design is
//! never advised to do what it already does. All advice, the remedies of a fault search, and hardening take
//! their changes from this crate, and [`fix_list`] is the one loop that combines and tests them.

mod catalogue;
mod causes;
pub mod fix_list;
mod gateways;
mod retarget;
mod settings;
mod statements;
mod structure;

pub use catalogue::Fix;
pub use causes::{against, against_promise, is_by_statement, is_relevant, strikes_whole_part};
pub use retarget::with_design;

use faultline_scenario::design::Design;
use faultline_scenario::schema::{ClusterSection, DesignSection, PartSection};
use serde::{Deserialize, Serialize};

/// A fix, together with the part that it is applied to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Change {
    pub fix: Fix,
    /// The part's key.
    pub part: String,
    /// How many times the fix is applied; see [`Fix::times_max`].
    pub times: u8,
    /// For [`Fix::Indexes`], each index as `table (columns)`. They follow from the workload, not from the design.
    #[serde(default)]
    indexes: Vec<String>,
    /// What a fix of a broken rule changes in the database's SQL.
    #[serde(default)]
    sql: statements::SqlChange,
}

impl Change {
    pub fn new(fix: Fix, part: &str) -> Change {
        Change { fix, part: part.to_string(), times: 1, indexes: Vec::new(), sql: Default::default() }
    }

    /// Applies the change to a copy of `design`. The result is not validated. Returns `None` if the design
    /// lacks the part, or if the fix would change nothing. `timeout_ms` is the users' request timeout.
    pub fn applied_to(&self, design: &Design, timeout_ms: f64) -> Option<Design> {
        let part = design.parts.iter().position(|part| part.key == self.part)?;
        let drawn = structure::changed(self.fix, design, part, timeout_ms).or_else(|| {
            let mut section = design.drawn().parts[&self.part].clone();
            let context = settings::Context { design, part, timeout_ms };
            (0..self.times).for_each(|_| settings::edit(self.fix, &mut section, &context));
            self.indexes.iter().for_each(|index| settings::add_index(&mut section, index));
            self.sql.apply(&mut section);
            (section != design.drawn().parts[&self.part]).then(|| {
                let mut drawn = design.drawn().clone();
                drawn.parts.insert(self.part.clone(), section);
                if self.fix == Fix::RetryWrites {
                    settings::prepare_for_write_retries(&mut drawn, &context);
                }
                drawn
            })
        })?;
        Some(Design::of(&cluster(drawn)))
    }

    /// Whether the change duplicates its part. Apply the part's other changes first, so that the duplicate
    /// inherits them.
    pub fn makes_twin(&self) -> bool {
        matches!(self.fix, Fix::SecondAddress | Fix::SecondIndex)
    }

    /// Redirects this change to the original part, if it targets a duplicate that one of the changes `made`
    /// added to `design`. Otherwise returns the change as it is.
    pub fn at_original(&self, design: &Design, made: &[Change]) -> Change {
        let is_added = !design.drawn().parts.contains_key(&self.part);
        let has_added_it = |other: &&Change| {
            other.makes_twin()
                && structure::new_keys(&other.part, structure::TWIN).any(|key| key == self.part)
        };
        let original = made.iter().find(has_added_it).filter(|_| is_added);
        Change { part: original.unwrap_or(self).part.clone(), ..self.clone() }
    }

    /// Returns the change's human-readable title. `changed` is the design with the change applied.
    pub fn title(&self, changed: &Design) -> String {
        if let Some(statement) = &self.sql.constraint {
            return faultline_texts::text!(
                "fix.this-constraint",
                statement = statement.trim_end_matches(';')
            );
        }
        if !self.indexes.is_empty() {
            let (count, indexes) = (self.indexes.len(), self.indexes.join(faultline_texts::separator()));
            return faultline_texts::text!("fix.these-indexes", count, indexes);
        }
        let count = changed.drawn().parts.get(&self.part).cloned().and_then(|mut section| match self.fix {
            Fix::LargerMachine => settings::machine(&mut section).map(|machine| machine.cores.into()),
            _ => settings::nodes(&mut section).map(|(nodes, _)| *nodes),
        });
        self.fix
            .title(changed.drawn().parts.get(&self.part).map(PartSection::kind), count.unwrap_or_default())
    }
}

/// Wraps a design section as a cluster entry of a scenario.
pub fn cluster(drawn: DesignSection) -> ClusterSection {
    ClusterSection::Design(Box::new(drawn))
}
