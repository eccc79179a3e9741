//! Isolation levels, with the names and meanings that Elle gives them.
//!
//! Repeatable read is Adya's PL-2.99, which forbids write skew. The levels of that name in MySQL and PostgreSQL allow it.
//! As in Elle, a level whose own phenomenon is not looked for (G-cursor, G-monotonic, G-update) forbids only
//! the kinds that are.

use super::{AnomalyKind, Order, Shape};
use serde::{Deserialize, Serialize};
use std::str::FromStr;

/// An isolation level. Strong session levels also preserve per-process order; strong and strict levels
/// preserve real-time order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Level {
    ReadUncommitted,
    ReadCommitted,
    MonotonicAtomicView,
    MonotonicView,
    MonotonicSnapshotRead,
    CursorStability,
    ReadAtomic,
    UpdateAtomic,
    CausalCerone,
    Prefix,
    ParallelSnapshotIsolation,
    ConsistentView,
    ForwardConsistentView,
    UpdateSerializable,
    SnapshotIsolation,
    RepeatableRead,
    Serializable,
    StrongSessionReadUncommitted,
    StrongSessionReadCommitted,
    StrongSessionSnapshotIsolation,
    StrongSessionSerializable,
    StrongReadUncommitted,
    StrongReadCommitted,
    StrongSnapshotIsolation,
    StrictSerializable,
}

/// The definition of an isolation level: variant, name, mildest forbidden cycle, ordering edges, and next
/// weaker levels.
type Definition = (Level, &'static str, Shape, Order, &'static [Level]);

/// The definitions of all isolation levels, in the order of the [`Level`] variants.
#[rustfmt::skip]
const LEVELS: [Definition; 25] = { use {Level::*, Order::*, Shape::*}; [
    (ReadUncommitted, "read-uncommitted", G0, Data, &[]),
    (ReadCommitted, "read-committed", G1c, Data, &[ReadUncommitted]),
    (MonotonicAtomicView, "monotonic-atomic-view", G1c, Data, &[ReadCommitted]),
    (MonotonicView, "monotonic-view", G1c, Data, &[ReadCommitted]),
    (MonotonicSnapshotRead, "monotonic-snapshot-read", G1c, Data, &[ReadCommitted]),
    (CursorStability, "cursor-stability", G1c, Data, &[ReadCommitted]),
    (ReadAtomic, "read-atomic", G1c, Data, &[MonotonicAtomicView]),
    (UpdateAtomic, "update-atomic", G1c, Data, &[ReadAtomic]),
    (CausalCerone, "causal-cerone", G1c, Data, &[ReadAtomic]),
    (Prefix, "prefix", G1c, Data, &[CausalCerone]),
    (ParallelSnapshotIsolation, "parallel-snapshot-isolation", G1c, Data, &[CausalCerone, UpdateAtomic]),
    (ConsistentView, "consistent-view", Single, Data, &[CursorStability, MonotonicView]),
    (ForwardConsistentView, "forward-consistent-view", Single, Data, &[ConsistentView]),
    (UpdateSerializable, "update-serializable", Single, Data, &[ForwardConsistentView]),
    (SnapshotIsolation, "snapshot-isolation", Nonadjacent, Data, &[ForwardConsistentView, MonotonicSnapshotRead, ParallelSnapshotIsolation, Prefix]),
    (RepeatableRead, "repeatable-read", G2, Data, &[CursorStability, MonotonicAtomicView]),
    (Serializable, "serializable", G2, Data, &[RepeatableRead, SnapshotIsolation, UpdateSerializable]),
    (StrongSessionReadUncommitted, "strong-session-read-uncommitted", G0, Process, &[ReadUncommitted]),
    (StrongSessionReadCommitted, "strong-session-read-committed", G1c, Process, &[ReadCommitted, StrongSessionReadUncommitted]),
    (StrongSessionSnapshotIsolation, "strong-session-snapshot-isolation", Nonadjacent, Process, &[SnapshotIsolation, StrongSessionReadCommitted]),
    (StrongSessionSerializable, "strong-session-serializable", G2, Process, &[Serializable, StrongSessionSnapshotIsolation]),
    (StrongReadUncommitted, "strong-read-uncommitted", G0, RealTime, &[StrongSessionReadUncommitted]),
    (StrongReadCommitted, "strong-read-committed", G1c, RealTime, &[StrongSessionReadCommitted, StrongReadUncommitted]),
    (StrongSnapshotIsolation, "strong-snapshot-isolation", Nonadjacent, RealTime, &[StrongSessionSnapshotIsolation, StrongReadCommitted]),
    (StrictSerializable, "strict-serializable", G2, RealTime, &[StrongSessionSerializable, StrongSnapshotIsolation]),
]};

const ALIASES: [(&str, Level); 19] = [
    ("strong-serializable", Level::StrictSerializable),
    ("conflict-serializable", Level::Serializable),
    ("rola", Level::UpdateAtomic),
    ("pl-1", Level::ReadUncommitted),
    ("pl-2", Level::ReadCommitted),
    ("pl-2l", Level::MonotonicView),
    ("pl-msr", Level::MonotonicSnapshotRead),
    ("pl-cs", Level::CursorStability),
    ("pl-2+", Level::ConsistentView),
    ("pl-fcv", Level::ForwardConsistentView),
    ("pl-3u", Level::UpdateSerializable),
    ("pl-si", Level::SnapshotIsolation),
    ("pl-2.99", Level::RepeatableRead),
    ("pl-3", Level::Serializable),
    ("pl-ss", Level::StrictSerializable),
    ("strong-session-pl-1", Level::StrongSessionReadUncommitted),
    ("strong-session-pl-2", Level::StrongSessionReadCommitted),
    ("strong-pl-1", Level::StrongReadUncommitted),
    ("strong-pl-2", Level::StrongReadCommitted),
];

impl Level {
    /// Returns every isolation level, each after the weaker levels that it implies.
    pub fn all() -> impl Iterator<Item = Level> {
        LEVELS.iter().map(|definition| definition.0)
    }

    /// Returns Elle's name for the isolation level.
    pub fn name(self) -> &'static str {
        LEVELS[self as usize].1
    }

    /// Returns the mildest class of dependency cycle that the isolation level forbids.
    pub fn shape(self) -> Shape {
        LEVELS[self as usize].2
    }

    /// Returns which ordering edges (process, real-time) the level takes into account.
    pub fn order(self) -> Order {
        LEVELS[self as usize].3
    }

    /// Returns whether every history that satisfies this level also satisfies `other`.
    pub fn implies(self, other: Level) -> bool {
        let mut implied = 1_u32 << self as u32;
        for (level, .., weaker) in LEVELS.iter().rev() {
            if implied >> *level as u32 & 1 == 1 {
                implied = weaker.iter().fold(implied, |implied, weaker| implied | 1 << *weaker as u32);
            }
        }
        implied >> other as u32 & 1 == 1
    }

    /// Whether an anomaly of this kind violates the level.
    pub fn forbids(self, kind: AnomalyKind) -> bool {
        match kind {
            AnomalyKind::Cycle(shape, order) => shape <= self.shape() && order <= self.order(),
            AnomalyKind::GarbageRead | AnomalyKind::DuplicateElements | AnomalyKind::CyclicVersions => true,
            AnomalyKind::G1a
            | AnomalyKind::G1b
            | AnomalyKind::DirtyUpdate
            | AnomalyKind::IncompatibleOrder
            | AnomalyKind::FutureRead => self.implies(Level::ReadCommitted),
            AnomalyKind::Internal => self.implies(Level::ReadAtomic),
            AnomalyKind::LostUpdate => {
                self.implies(Level::CursorStability) || self.implies(Level::UpdateAtomic)
            }
        }
    }
}

impl FromStr for Level {
    type Err = String;

    /// Parses Elle's or Adya's name for a level, in any case, with hyphens, underscores or spaces.
    fn from_str(text: &str) -> Result<Level, String> {
        let name = text.trim_start_matches(':').to_ascii_lowercase().replace(['_', ' '], "-");
        let alias = ALIASES.iter().find(|(alias, _)| *alias == name).map(|(_, level)| *level);
        Level::all().find(|level| level.name() == name).or(alias).ok_or_else(|| {
            let names: Vec<&str> = Level::all().map(Level::name).collect();
            format!("`{text}` is no isolation level; expected one of {}", names.join(", "))
        })
    }
}
