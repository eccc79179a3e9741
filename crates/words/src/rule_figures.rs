//! The state of a scenario's rules, for the headline and the closing sentence.

use faultline_cluster::run::ClusterRun;
use faultline_measure::written::whole;
use faultline_scenario::Scenario;
use faultline_scenario::promise::Promise;
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// The worst state of any rule. Greater is worse.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Rules {
    Kept,
    /// The run is not over.
    Pending,
    Undecided,
    /// A request has failed before it had written its copies. Comparing all copies takes too long for each frame.
    CopiesMayDiffer,
    /// This many index entries and copies differ from their source.
    CopiesDiffer(u64),
    /// The rule finds this many rows.
    Broken(u64),
    /// With the number of rows that an operator's statement has deleted, and that have not been restored.
    RowsMissing(u64),
}

impl Rules {
    /// Returns `None` if the scenario has no rule about a design's tables, and no request has left copies behind.
    pub fn of(scenario: &Scenario, run: &ClusterRun, is_over: bool) -> Option<Rules> {
        run.database()?;
        let state = |promise| match promise {
            Promise::NoRows { .. } if !is_over => Some(Rules::Pending),
            Promise::NoRows { query } => Some(match run.rows_found_by(query) {
                None => Rules::Undecided,
                Some(0) => Rules::Kept,
                Some(count) => Rules::Broken(count),
            }),
            Promise::StoresAgree if is_over => [run.wrong_copies(), run.differing_reference_rows()]
                .into_iter()
                .flatten()
                .find(|count| *count > 0)
                .map(Rules::CopiesDiffer),
            _ => None,
        };
        let copies = run.has_failed_upkeep().then(|| match is_over.then(|| run.wrong_copies()).flatten() {
            None => Some(Rules::CopiesMayDiffer),
            Some(count) => (count > 0).then_some(Rules::CopiesDiffer(count)),
        });
        let missing = Some(run.missing_rows()).filter(|count| *count > 0).map(Rules::RowsMissing);
        scenario.checks.promised().filter_map(state).chain(copies.flatten()).chain(missing).max()
    }

    /// Returns a headline, a sentence and a remedy, if a rule is broken.
    pub fn wrong(self) -> Option<(String, String, &'static str)> {
        if let Rules::RowsMissing(count) = self {
            let (rows, remedy) = (whole(count), text!("ending.rows-missing-remedy"));
            return Some((
                text!("question.rows-missing", count, rows),
                text!("ending.rows-missing", count, rows),
                remedy,
            ));
        }
        if let Rules::CopiesDiffer(count) = self {
            let sentence = text!("ending.copies-differ", count, rows = whole(count));
            return Some((
                text!("question.copies-differ").to_string(),
                sentence,
                text!("ending.copies-remedy"),
            ));
        }
        let Rules::Broken(count) = self else { return None };
        let sentence = text!("ending.rule-broken", count, rows = whole(count));
        Some((text!("question.rule-broken").to_string(), sentence, text!("ending.rule-remedy")))
    }
}
