//! The story of a run: lines of text for its turning points, in order.
//!
//! An episode lasts from one beginning or end of a fault to the next. Within an episode, a repeated event
//! updates the line that first reported it. So the story grows with the variety of events, not with their
//! number.

use crate::frame::{Evidence, Line, NARRATION_MAX, Severity};
use faultline_cluster::run::ClusterRun;
use faultline_engine::SimTime;
use faultline_ledger::loss::LossCause;
use faultline_texts::text;
use std::collections::VecDeque;
use std::rc::Rc;

/// Identical narration lines of different clusters within this interval, in nanoseconds, are merged into one
/// sentence.
const TOGETHER_NS: u64 = 500_000_000;

/// Similar narration lines about different nodes of one part within this interval, in nanoseconds, are merged
/// into one sentence.
const ALIKE_NS: u64 = 2_000_000_000;

/// A kind of repeated event that shares a single narration line until the next fault begins or ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Topic {
    StaleReads,
    LateWrites,
    OvertakenWrites,
    UpdatesLost,
    Anomalies,
    Total,
    EffectsRepeated,
    ViewsTwice,
    ViewsLost,
    ViewsWaiting,
    /// A derived copy lacks writes. The field is the index of the copy's part.
    CopyLacks(u8),
    CopyRepeats(u8),
    Conflicts,
    DeadLetters,
    LeaseOver,
    TokenRefused,
    InDoubt,
    Resolved,
    CommittedInPart,
    /// Requests fail during the outage with this number.
    Failing(u32),
    /// Ring nodes that peers believe dead: rightly (`Dead`), wrongly (`Unheard`), or no longer (`Alive`).
    Dead,
    Unheard,
    Alive,
    Suspected,
    Refuted,
    HandedOff,
    Trees,
    Tombstones,
    Stall,
    GoesOn,
    RepairComplete,
    RepairIncomplete,
    RepairOverdue,
    HintsExpired,
    PauseNoticed,
    /// Writes that were lost for one cause.
    Lost(LossCause),
    CopyOrphans(u8),
    /// The topics of the gateway with this part index.
    Disconnected(u8),
    MessagesLost(u8),
    MessagesTwice(u8),
    MessagesReordered(u8),
}

/// A sentence about an event, before it is added to the run's narration.
#[derive(Clone, Debug)]
pub struct PendingLine {
    pub at: SimTime,
    /// Index of the cluster that the sentence is about. `None` if it is about all clusters.
    pub cluster: Option<u8>,
    pub topic: Option<Topic>,
    pub severity: Severity,
    pub text: String,
    /// The evidence that shows why the reported event happened, if there is any.
    pub evidence: Option<Evidence>,
}

/// A narration line, with its topic and the number of times that its event occurred.
#[derive(Clone, Debug)]
struct Entry {
    line: Rc<Line>,
    topic: Option<Topic>,
    /// The store that the line counts events of, if each store has its own line for the topic.
    store: Option<usize>,
    times: u32,
    /// The value of the narration's change counter when this line last changed.
    change: u64,
}

/// The retained lines of a run's narration, which describes its events to the user.
#[derive(Clone, Debug, Default)]
pub struct Story {
    entries: VecDeque<Entry>,
    /// The number of the next narration line, and the number of the first line since a fault last began or
    /// ended.
    next: u32,
    episode: u32,
    changes: u64,
}

impl Story {
    /// Makes repeated events get new narration lines from now on, because a fault has begun or ended.
    pub fn begin_episode(&mut self) {
        self.episode = self.next;
    }

    pub fn tell(&mut self, told: PendingLine) {
        self.tell_counted(told, None, None);
    }

    /// Like [`tell`](Self::tell), for a sentence that can name a number of lost writes, or count the events of one
    /// store.
    pub fn tell_counted(&mut self, told: PendingLine, store: Option<usize>, lost_writes: Option<u64>) {
        self.changes += 1;
        // An outage has its own beginning and end.
        let since = if matches!(told.topic, Some(Topic::Failing(_))) { 0 } else { self.episode };
        let of_episode = self.entries.iter_mut().rev().take_while(|entry| entry.line.number >= since);
        if let Some(entry) =
            of_episode.into_iter().find(|entry| entry.store == store && entry.is_repeated_by(&told))
        {
            Rc::make_mut(&mut entry.line).lost_writes = lost_writes;
            return entry.update(told, self.changes);
        }
        // These topics count from the start of the run.
        if matches!(told.topic, Some(Topic::Lost(_) | Topic::UpdatesLost)) {
            for entry in self.entries.iter_mut().filter(|entry| entry.is_repeated_by(&told)) {
                (Rc::make_mut(&mut entry.line).lost_writes, entry.change) = (Some(0), self.changes);
            }
        }
        if self.entries.len() == NARRATION_MAX {
            self.entries.remove(least_missed(self.entries.iter().map(|entry| entry.line.severity)));
        }
        let line = Line {
            number: self.next,
            at_ns: told.at.0,
            cluster: told.cluster,
            severity: told.severity,
            text: told.text,
            evidence: told.evidence,
            lost_writes,
        };
        self.next += 1;
        let (line, topic) = (Rc::new(line), told.topic);
        self.entries.push_back(Entry { line, topic, store, times: 1, change: self.changes });
    }

    /// Returns the retained narration lines, oldest first.
    pub fn lines(&self) -> impl ExactSizeIterator<Item = &Line> {
        self.entries.iter().map(|entry| &*entry.line)
    }

    /// Returns the number of additions and updates to the narration so far.
    pub fn changes(&self) -> u64 {
        self.changes
    }

    /// Returns the narration lines that were added or updated after the change counter had the value
    /// `changes`.
    pub fn since(&self, changes: u64) -> impl Iterator<Item = &Line> {
        self.entries.iter().filter(move |entry| entry.change > changes).map(|entry| &*entry.line)
    }
}

impl Entry {
    fn is_repeated_by(&self, told: &PendingLine) -> bool {
        let is_same = match (self.topic, told.topic) {
            (None, None) => {
                let rest = self.line.text.strip_prefix(&told.text);
                rest.is_some_and(|rest| rest.is_empty() || self.times > 1)
            }
            (own, other) => own == other,
        };
        is_same && self.line.cluster == told.cluster
    }

    fn update(&mut self, told: PendingLine, change: u64) {
        self.times += 1;
        self.change = change;
        let line = Rc::make_mut(&mut self.line);
        line.severity = told.severity;
        line.evidence = line.evidence.take().or(told.evidence);
        line.text = told.text;
        if self.topic.is_none() {
            line.text += " ";
            line.text += &text!("said.times", times = self.times);
        }
    }
}

/// Returns the index of the line to drop when the narration is full: the first routine line, or else the
/// middle line, because readers look for the beginning and the end.
pub fn least_missed(mut severities: impl ExactSizeIterator<Item = Severity>) -> usize {
    let middle = severities.len() / 2;
    severities.position(|severity| severity == Severity::Plain).unwrap_or(middle)
}

/// A narration line for display, with the clusters that it applies to. `clusters` is empty if it applies to
/// all.
pub struct Sentence<'a> {
    pub line: &'a Line,
    pub clusters: Vec<u8>,
}

/// Prepares narration lines for display, merging identical lines of different clusters.
pub fn read<'a>(lines: impl Iterator<Item = &'a Line>) -> Vec<Sentence<'a>> {
    let mut read: Vec<Sentence> = Vec::new();
    for line in lines {
        let told = read
            .iter_mut()
            .rev()
            .take_while(|other| line.at_ns.saturating_sub(other.line.at_ns) <= TOGETHER_NS);
        // Each design has its own total of lost writes.
        let same = told.into_iter().filter(|_| line.lost_writes.is_none()).find(|other| {
            let is_same = other.line.text == line.text && other.line.severity == line.severity;
            is_same && line.cluster.is_some_and(|cluster| !other.clusters.contains(&cluster))
        });
        match (same, line.cluster) {
            (Some(same), Some(cluster)) if !same.clusters.is_empty() => same.clusters.push(cluster),
            _ => read.push(Sentence { line, clusters: line.cluster.into_iter().collect() }),
        }
    }
    read
}

/// Prepares narration lines for the page. Merges identical lines of different clusters, and similar lines
/// about different nodes of one part. Each sentence comes with the number of further nodes that it stands
/// for.
pub fn read_once<'a>(lines: impl Iterator<Item = &'a Line>) -> Vec<(Sentence<'a>, usize)> {
    let about = |sentence: &Sentence<'a>| {
        let (before, rest) = sentence.line.text.split_once("**")?;
        let (subject, rest) = rest.split_once("**")?;
        let stem = subject.trim_end_matches(|last: char| last.is_ascii_digit());
        // A fault is about all clusters, and a bare number is no node.
        let is_node =
            sentence.line.cluster.is_some() && stem != subject && stem.contains(char::is_alphabetic);
        is_node.then_some((before, stem, rest))
    };
    let mut once: Vec<(Sentence, usize)> = Vec::new();
    for sentence in read(lines) {
        let mut recent = once
            .iter_mut()
            .rev()
            .take_while(|(other, _)| sentence.line.at_ns.saturating_sub(other.line.at_ns) <= ALIKE_NS);
        let is_alike = |other: &Sentence<'a>| {
            other.clusters == sentence.clusters
                && other.line.text != sentence.line.text
                && about(other).is_some_and(|other| Some(other) == about(&sentence))
        };
        match recent.find(|(other, _)| is_alike(other)) {
            Some((_, others)) => *others += 1,
            None => once.push((sentence, 0)),
        }
    }
    once
}

/// Returns the names of the clusters that a sentence is about. `None` if it is about all of several clusters,
/// or names none.
pub fn names(all: &[ClusterRun], clusters: &[u8]) -> Option<String> {
    let names: Vec<&str> = clusters.iter().filter_map(|at| Some(all.get(usize::from(*at))?.name())).collect();
    (!names.is_empty() && (names.len() < all.len() || all.len() == 1)).then(|| names.join(", "))
}
