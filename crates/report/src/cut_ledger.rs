//! Reports the outcome of the writes accepted during a network partition, as tables and text.
//!
//! The ledger of writes says which of them are lost. [`judge`] orders the others, and compares their sides.

use super::space_time::of_run::value_of;
use super::space_time::svg::seconds;
use faultline_check::history::Operation;
use faultline_check::split::{Accepted, Store, WriteOutcome, judge};
use faultline_engine::fault::GROUP_NONE;
use faultline_engine::{SimDuration, SimTime};
use faultline_ledger::loss::LossCause;
use faultline_measure::written::whole;
use faultline_ring::row::Row;
use faultline_scenario::fault::FaultSpec;
use faultline_session::Session;
use faultline_session::frames::fault_frames;
use faultline_session::lookback::{Lookback, Stretch, Wanted};
use faultline_texts::text;
use faultline_words::frame::FaultFrame;

/// Time that the two sides get to synchronize after a partition heals.
const SETTLES: SimDuration = SimDuration::from_ms(2_000);
/// Time before and after a partition within which lost writes are attributed to it.
const MARGIN: SimDuration = SimDuration::from_ms(1_000);

/// The column names of [`CutLedger::lines`].
pub const COLUMNS: [&str; 5] = ["acknowledged", "side", "row", "value", "fate"];

/// The writes that one cluster accepted during one network partition, with their outcomes.
#[derive(Clone, Debug, PartialEq)]
pub struct CutLedger {
    /// The label of the partition fault.
    pub fault: String,
    /// The names of the partition's sides. The last entry stands for nodes on neither side.
    pub sides: Vec<String>,
    /// The accepted writes, in time order.
    pub writes: Vec<Accepted>,
    /// Number of writes omitted because of the size limit.
    pub left_out: u64,
    /// One table row of text per write: time, side, key, value and outcome.
    pub lines: Vec<[String; 5]>,
}

/// Returns the run's partition faults that have ended.
pub fn healed_cuts(session: &Session) -> Vec<FaultFrame> {
    let is_healed = |fault: &FaultFrame| {
        !fault.active && !fault.groups.is_empty() && fault.end_ns.is_some_and(|end| end <= session.now().0)
    };
    fault_frames(session).into_iter().filter(is_healed).collect()
}

/// Replays a partition and classifies every write acknowledged during it. Returns `None` if the partition
/// does not exist or has not healed.
pub fn of(session: &Session, number: u32, cluster: usize) -> Option<CutLedger> {
    let fault = healed_cuts(session).into_iter().find(|fault| fault.number == number)?;
    let groups = fault.groups.get(cluster)?;
    let healed = SimTime(fault.end_ns?);
    let (from, to) = (SimTime(fault.begin_ns.saturating_sub(MARGIN.0)), (healed + MARGIN).min(session.end()));
    let stretch = Stretch { cluster, from, to, wanted: Wanted::Writes };
    let mut lookback = Lookback::new(session, stretch);
    while !lookback.run_until(SimTime::MAX) {}
    let tap = lookback.take_tap();
    lookback.go_on_until((healed + SETTLES).min(session.end()));
    let run = lookback.cluster();

    let loss = |operation: &Operation| run.loss_of(operation.key, operation.id);
    // A write that another write has beaten keeps its place in the row's order of versions.
    let is_lost = |operation: &Operation| loss(operation).is_some_and(|cause| !cause.is_by_another_write());
    // A partition also loses writes not yet replicated when it began, and writes that the old primary accepts
    // before it learns of the new one.
    let during = |operation: &&Operation| {
        let is_within = |completed: SimTime| (fault.begin_ns..=healed.0).contains(&completed.0);
        operation.completed.is_some_and(is_within) || is_lost(operation)
    };
    let side_of = |node: faultline_engine::NodeId| {
        groups.get(node.index()).copied().filter(|group| *group != GROUP_NONE)
    };
    // A ring's coordinator accepts a write itself. A proxy or a service only passes it on.
    let acceptor = |operation: &Operation| match run.token_ring(run.part_of(operation.endpoint)) {
        Some(_) => operation.endpoint,
        None => run.acceptor_of(operation.id).unwrap_or(operation.endpoint),
    };
    let writes = tap.operations.iter().filter(during);
    let writes: Vec<_> = writes.map(|operation| (*operation, side_of(acceptor(operation)))).collect();
    let keeps_siblings = |key| match run.row_left(key) {
        Some(Row::Siblings(siblings)) => {
            Some(siblings.versions().iter().map(|version| version.cell.content.value).collect())
        }
        _ => None,
    };
    let store = Store { is_lost: &is_lost, siblings: &keeps_siblings, counts: false };
    let mut writes = judge(writes, &store);
    for write in &mut writes {
        write.fate = match (loss(&write.operation), write.fate) {
            // A write that the other side replaced unseen keeps that outcome, which also gives the reason for its loss.
            (Some(_), WriteOutcome::Displaced) => WriteOutcome::Displaced,
            (Some(_), _) => WriteOutcome::Lost,
            (None, _) if run.blueprint().has_counters(write.operation.key) => WriteOutcome::Kept,
            (None, outcome) => outcome,
        };
    }
    let mut sides = match session.script().fault(number).map(|fault| &fault.fault) {
        Some(FaultSpec::Partition { groups }) => groups.iter().map(|group| group.describe()).collect(),
        Some(FaultSpec::OneWayCut { from, to }) => vec![from.describe(), to.describe()],
        _ => Vec::new(),
    };
    sides.push(text!("cut.neither").to_string());
    let names = &run.blueprint().traffic.keys;
    let line = |write: &Accepted| {
        let operation = &write.operation;
        [
            seconds(operation.completed.unwrap_or(operation.invoked).0, 6),
            side(&sides, write.side).to_string(),
            names.name(operation.key),
            value_of(run, operation.key, operation.id.0),
            match loss(operation) {
                Some(LossCause::Failover | LossCause::ReplacedPrimary) => text!("cut.lost-with-primary"),
                _ => words(write.fate),
            }
            .to_string(),
        ]
    };
    let lines = writes.iter().map(line).collect();
    Some(CutLedger { fault: fault.label, writes, left_out: tap.left_out, lines, sides })
}

fn side(sides: &[String], number: Option<u8>) -> &str {
    let last = sides.len() - 1;
    &sides[number.map_or(last, |number| usize::from(number).min(last))]
}

/// Returns the display text for what became of a write accepted during a network partition.
pub fn words(outcome: WriteOutcome) -> &'static str {
    match outcome {
        WriteOutcome::Kept => text!("cut.kept"),
        WriteOutcome::Overwritten => text!("cut.overwritten"),
        WriteOutcome::Displaced => text!("cut.displaced"),
        WriteOutcome::Conflicted => text!("cut.conflicted"),
        WriteOutcome::Lost => text!("cut.lost"),
    }
}

/// Formats a count of writes with one outcome as a short label.
pub fn in_short(outcome: WriteOutcome, count: u64) -> String {
    let count = whole(count);
    match outcome {
        WriteOutcome::Kept => text!("cut.short.kept", count),
        WriteOutcome::Overwritten => text!("cut.short.overwritten", count),
        WriteOutcome::Displaced => text!("cut.short.displaced", count),
        WriteOutcome::Conflicted => text!("cut.short.conflicted", count),
        WriteOutcome::Lost => text!("cut.short.lost", count),
    }
}

impl CutLedger {
    /// Returns the number of writes per outcome for each side. The entry for "neither side" is omitted if
    /// empty.
    pub fn table(&self) -> Vec<(&str, [u64; WriteOutcome::ALL.len()])> {
        let count = |number: usize| {
            let of_side = |write: &&Accepted| write.side.map_or(self.sides.len() - 1, usize::from) == number;
            WriteOutcome::ALL.map(|outcome| {
                self.writes.iter().filter(of_side).filter(|write| write.fate == outcome).count() as u64
            })
        };
        let rows = self.sides.iter().enumerate().map(|(number, side)| (side.as_str(), count(number)));
        let is_shown = |(number, (_, counts)): &(usize, (&str, [u64; 5]))| {
            *number + 1 < self.sides.len() || counts.iter().sum::<u64>() > 0
        };
        rows.enumerate().filter(is_shown).map(|(_, row)| row).collect()
    }

    /// Formats the ledger as CSV, with one line per write: time, side, row, value and outcome.
    pub fn csv(&self) -> String {
        let mut out = COLUMNS.join(",") + "\n";
        out.extend(self.lines.iter().map(|line| super::csv::line(line)));
        out
    }
}
