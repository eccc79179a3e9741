//! Evaluates a rule on a run's committed rows, and finds the requests that have broken it. The run does not change.
//!
//! A rule about single rows is tested on every version that a primary has committed. Any other rule needs a consistent state of
//! all shards, and is tested on a copy of the run that has settled.

use super::ClusterRun;
use crate::measuring::sql_history::{Entry, SqlHistory, StoredRows};
use faultline_cells::statement::wall_clock_us;
use faultline_engine::{SimDuration, SimTime};
use faultline_rows::answer::SqlError;
use faultline_rows::key::IndexId;
use faultline_tables::database::{Found, Rule, Written};
use faultline_tables::schema::Store;
use faultline_workload::operation::OperationId;
use std::collections::{BTreeMap, BTreeSet};

/// How long a copy of the run may take to settle after its requests have ended, and how often it is looked at.
const SETTLING_MAX: SimDuration = SimDuration::from_ms(60_000);
const SETTLING_STEP: SimDuration = SimDuration::from_ms(100);
/// Most requests that are shown for one violation.
const REQUESTS_MAX: usize = 4;

pub enum RuleState {
    Kept,
    /// The shards have no consistent state: a primary is missing, or a transaction has not ended.
    Unsettled,
    /// The run has more commits than its history keeps.
    TooLong,
    Broken(Found),
}

/// How a rule was broken.
#[derive(Default)]
pub struct Evidence {
    /// The time of the commit from which on it was broken. Zero if the initial rows break it, and `None` if unknown.
    pub at: Option<SimTime>,
    /// What the requests involved have done, in order. Each entry has the number of its request, from 0.
    pub entries: Vec<(usize, SimTime, Entry)>,
}

/// A commit, with the id of its request.
struct Commit<'h> {
    at: SimTime,
    request: OperationId,
    rows: &'h StoredRows,
}

/// The history, with each call and commit assigned to its request.
struct Requests<'h> {
    history: &'h SqlHistory,
    invoked: BTreeMap<OperationId, SimTime>,
}

impl<'h> Requests<'h> {
    fn of(history: &'h SqlHistory) -> Requests<'h> {
        let invoked = history
            .entries()
            .filter_map(|(at, entry)| if let Entry::Invoked(id) = entry { Some((*id, *at)) } else { None });
        Requests { history, invoked: invoked.collect() }
    }

    fn request_of(&self, entry: &Entry) -> OperationId {
        let call = match entry {
            Entry::Invoked(call)
            | Entry::Sent { call, .. }
            | Entry::Answered { call, .. }
            | Entry::Ended(call, _) => *call,
            Entry::Committed { rows, .. } => OperationId(rows[0].1.write),
        };
        self.invoked.range(..=call.trunk().in_attempt(0)).next_back().map_or(call, |(id, _)| *id)
    }

    /// Returns the commits that a rule can see, in order. `is_kept` gets each one's shard and version.
    fn commits(&self, rule: &dyn Rule, is_kept: impl Fn(u16, u64) -> bool) -> Vec<Commit<'h>> {
        let commit = |(at, entry): &'h (SimTime, Entry)| match entry {
            Entry::Committed { shard, rows }
                if is_kept(*shard, rows[0].1.version) && rows.iter().any(|(key, ..)| rule.reads(key)) =>
            {
                Some(Commit { at: *at, request: self.request_of(entry), rows })
            }
            _ => None,
        };
        self.history.entries().filter_map(commit).collect()
    }
}

/// Returns the rows after some commits.
fn after(commits: &[Commit]) -> Vec<Written> {
    let rows =
        commits.iter().flat_map(|commit| commit.rows.iter()).map(|(key, _, row)| (key.clone(), row.clone()));
    BTreeMap::from_iter(rows).into_iter().collect()
}

/// Returns every version of the rows that some commits have written, as if each were a row of its own.
fn versions(commits: &[Commit]) -> Vec<Written> {
    let rows = commits.iter().flat_map(|commit| commit.rows.iter());
    (0..).zip(rows).map(|(number, (key, _, row))| (key.marked().0.mark(Some(number)), row.clone())).collect()
}

impl ClusterRun {
    fn has_ring_tables(&self) -> bool {
        self.database()
            .is_some_and(|database| database.source().stores.iter().any(|own| own.store == Store::Ring))
    }

    /// Returns the written rows of all stores that a rule reads, or `None` unless they are a consistent state.
    fn settled_rows(&self, rule: &dyn Rule) -> Option<Vec<Written>> {
        let (view, design) = (self.view(), &self.blueprint().design);
        if self.open_operations() > 0
            || self.simulation.watcher.awaits_workers()
            || (0..design.parts.len()).any(|part| view.part(part).has_open_requests())
        {
            return None;
        }
        let mut rows = Vec::new();
        for store in &self.database()?.source().stores {
            rows.extend(if store.store == Store::Ring {
                self.rows_of_ring(store.part, rule)?
            } else {
                self.rows_of_shards(store.part, rule)?
            });
        }
        Some(rows)
    }

    /// Returns the rows on which a ring's nodes will agree: the merge of all their cells and hints.
    fn rows_of_ring(&self, part: usize, rule: &dyn Rule) -> Option<Vec<Written>> {
        let (ring, keys) = (self.view().part(part), self.blueprint().traffic.keys.token_range_keys());
        let ranges: Vec<_> = keys
            .map(|key| Some(ring.merged_row(key)?.into_cells().unwrap_or_default()))
            .collect::<Option<_>>()?;
        let rows = self.database()?.written_cells(part, &ranges, wall_clock_us(self.world().now().0));
        Some(rows.into_iter().filter(|(key, _)| rule.reads(key)).collect())
    }

    fn rows_of_shards(&self, part: usize, rule: &dyn Rule) -> Option<Vec<Written>> {
        let shards = self.view().part(part).settled_tables()?;
        // The marks tell only how a shard differs from the initial rows, which a lost disk takes with it.
        if shards.iter().any(|(_, store)| store.schema().is_none()) {
            return None;
        }
        let of_shard =
            |(range, store): &(_, &faultline_rows::store::Store)| {
                let marks = store
                    .entries_of(IndexId::MARKS)
                    .filter(|(key, stored)| stored.is_within(range) && rule.reads(key));
                let exists = |key: &_| store.mark(key).is_some_and(|mark| !mark.is_delete);
                Vec::from_iter(marks.map(|(key, _)| {
                    (key.clone(), store.row(&key.marked().0).filter(|_| exists(key)).cloned())
                }))
            };
        Some(shards.iter().flat_map(of_shard).collect())
    }

    /// Calls `inspect` with this run, or with a copy without further requests that has gone on until it has settled.
    fn when_settled<T>(
        &self,
        rule: &dyn Rule,
        inspect: impl FnOnce(&ClusterRun, Option<Vec<Written>>) -> T,
    ) -> T {
        let can_stop_traffic =
            self.world().active_faults().len() < faultline_engine::fault::ACTIVE_FAULTS_MAX;
        let rows = self.settled_rows(rule);
        if rows.is_some() || !can_stop_traffic {
            return inspect(self, rows);
        }
        let mut copy = self.drained().idle_after(SimDuration::ZERO);
        let limit = copy.world().now() + SETTLING_MAX;
        loop {
            match copy.settled_rows(rule) {
                None if copy.world().now() < limit => copy.run_with_lifts(copy.world().now() + SETTLING_STEP),
                rows => return inspect(&copy, rows),
            }
        }
    }

    pub fn evaluate_rule(&self, rule: &dyn Rule) -> Result<RuleState, SqlError> {
        // The writes to a ring have no order, so only the cells that remain of them count.
        let is_single = rule.is_about_single_rows() && !self.has_ring_tables();
        self.when_settled(rule, |run, rows| {
            let history = run.simulation.watcher.sql.as_deref();
            let found = match (history, rows) {
                (Some(history), _) if is_single => {
                    let mut found = rule.find(&[], true)?;
                    let commits = Requests::of(history).commits(rule, |_, _| true);
                    found.rows.extend(rule.find(&versions(&commits), false)?.rows);
                    let mut seen = BTreeSet::new();
                    found.rows.retain(|row| seen.insert(format!("{row:?}")));
                    if found.rows.is_empty() && !history.is_complete() {
                        return Ok(RuleState::TooLong);
                    }
                    found
                }
                (_, Some(rows)) => rule.find(&rows, true)?,
                (_, None) => return Ok(RuleState::Unsettled),
            };
            Ok(if found.rows.is_empty() { RuleState::Kept } else { RuleState::Broken(found) })
        })
    }

    /// Returns the number of rows that a rule finds, or `None` if it is undecided.
    pub fn rows_found_by(&self, query: &str) -> Option<u64> {
        let evaluate = || match self.evaluate_rule(&*self.database()?.rule(query).ok()?).ok()? {
            RuleState::Kept => Some(0),
            RuleState::Broken(found) => Some(found.rows.len() as u64),
            RuleState::Unsettled | RuleState::TooLong => None,
        };
        let known = self.found_by_rules.borrow().get(query).copied();
        let found = known.unwrap_or_else(evaluate);
        self.found_by_rules.borrow_mut().insert(query.to_string(), found);
        found
    }

    /// Finds the requests that have broken a rule, by running it on earlier states.
    pub fn rule_evidence(&self, rule: &dyn Rule) -> Evidence {
        self.when_settled(rule, |run, _| run.evidence_in_history(rule)).unwrap_or_default()
    }

    /// Returns whether any commit has written to a table that a rule reads.
    pub fn has_written_to(&self, rule: &dyn Rule) -> bool {
        let mut entries = self.simulation.watcher.sql.iter().flat_map(|history| history.entries());
        entries.any(|(_, entry)| matches!(entry, Entry::Committed { rows, .. } if rows.iter().any(|(key, ..)| rule.reads(key))))
    }

    /// Returns whether a failover has removed a commit.
    pub fn has_lost_commit(&self, shard: u16, version: u64) -> bool {
        self.recorder().is_lost(shard.into(), version)
    }

    fn evidence_in_history(&self, rule: &dyn Rule) -> Option<Evidence> {
        let (requests, is_single) =
            (Requests::of(self.simulation.watcher.sql.as_deref()?), rule.is_about_single_rows());
        let finds = |rows: &[Written], has_initial| {
            rule.find(rows, has_initial).is_ok_and(|found| !found.rows.is_empty())
        };
        if finds(&[], true) {
            return Some(Evidence { at: Some(SimTime::ZERO), entries: Vec::new() });
        }
        if self.has_ring_tables() {
            return None;
        }
        let commits =
            requests.commits(rule, |shard, version| is_single || !self.has_lost_commit(shard, version));
        let is_broken = |end: usize| {
            if is_single {
                finds(&versions(&commits[..end]), false)
            } else {
                finds(&after(&commits[..end]), true)
            }
        };
        // A state counts only if no request is between its first commit and its last.
        let last =
            BTreeMap::from_iter(commits.iter().enumerate().map(|(place, commit)| (commit.request, place)));
        let reached = commits.iter().scan(0, |reached, commit| {
            *reached = last[&commit.request].max(*reached);
            Some(*reached)
        });
        let ends = reached
            .enumerate()
            .filter(|(place, reached)| is_single || place == reached)
            .map(|(place, _)| place + 1);
        let ends = Vec::from_iter([0].into_iter().chain(ends));
        let turn = ends.partition_point(|end| !is_broken(*end));
        let (mut start, end) = (*ends.get(turn.checked_sub(1)?)?, *ends.get(turn)?);
        let mut involved =
            Vec::from_iter(BTreeSet::from_iter(commits[start..end].iter().map(|commit| commit.request)));
        // Of several requests in between, one may break the rule by itself: the one that has not succeeded.
        let has_failed = |id: &OperationId| {
            requests.history.entries().any(
                |(_, entry)| matches!(entry, Entry::Ended(own, outcome) if own == id && !outcome.is_ok()),
            )
        };
        if involved.len() > 1 && involved.iter().any(has_failed) {
            involved.retain(has_failed);
            start += commits[start..end].iter().position(|commit| involved.contains(&commit.request))?;
        }
        let culprits =
            Vec::from_iter(commits[start..end].iter().filter(|commit| involved.contains(&commit.request)));
        let keys =
            BTreeSet::from_iter(culprits.iter().flat_map(|commit| commit.rows.iter()).map(|(key, ..)| key));
        // The requests that have written the same rows while these were under way.
        let since = involved.iter().filter_map(|id| requests.invoked.get(id)).min().copied()?;
        let recent = commits[..start].iter().rev().take_while(|commit| commit.at >= since);
        involved.extend(
            recent
                .filter(|commit| commit.rows.iter().any(|(key, ..)| keys.contains(key)))
                .map(|commit| commit.request),
        );
        // The requests whose rows the rule needs beside those. A binary search finds one such row after the other.
        let (mut needed, mut others): (Vec<Written>, Vec<Written>) =
            after(&commits[..end]).into_iter().partition(|(key, _)| keys.contains(key));
        while !is_single && involved.len() < REQUESTS_MAX && !finds(&needed, true) {
            let count = Vec::from_iter(0..others.len())
                .partition_point(|last| !finds(&[&needed[..], &others[..=*last]].concat(), true));
            let Some(row) = others.get(count).cloned() else { break };
            let writes_it = |commit: &&Commit| commit.rows.iter().any(|(key, ..)| *key == row.0);
            involved.extend(commits[..end].iter().rfind(writes_it).map(|commit| commit.request));
            others.truncate(count);
            needed.push(row);
        }
        involved.truncate(REQUESTS_MAX);
        let mut involved = Vec::from_iter(BTreeSet::from_iter(involved));
        involved.sort_by_key(|id| requests.invoked.get(id));
        let numbered = |(at, entry): &(SimTime, Entry)| {
            Some((involved.iter().position(|id| *id == requests.request_of(entry))?, *at, entry.clone()))
        };
        let mut entries = Vec::from_iter(requests.history.entries().filter_map(numbered));
        entries.sort_by_key(|(_, at, _)| *at);
        Some(Evidence { at: Some(culprits.last()?.at), entries })
    }
}
