//! Formats nodes, keys, values and answers in a few words, for the labels of the picture and for sentences.

use crate::playback::{Chip, Row, Tone};
use faultline_cluster::run::ClusterRun;
use faultline_cluster::script::cargo::{Purpose, RowPayload};
use faultline_cluster::script::holdings::{Holding, StorageState, Value, Version};
use faultline_cluster::script::{Answer, Lock, Runner, ScriptEvent};
use faultline_engine::NodeId;
use faultline_measure::cause::describe;
use faultline_measure::written::decimals;
use faultline_report::script::rows_of;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::names::NodeRole;
use faultline_scenario::script::{Action, Label, Verb};
use faultline_texts::{separator, text};
use faultline_words::titles::Titles;
use faultline_workload::operation::{Cause, KeyId, Number, OperationId, OperationKind, Outcome};

/// The cluster whose script is being displayed, together with the display names of its nodes.
pub(crate) struct Subject<'a> {
    pub run: &'a ClusterRun,
    pub runner: &'a Runner,
    /// The clients that have a colour, in the order of their colours.
    pub clients: Vec<NodeId>,
    /// The display name of each node, indexed by node.
    names: Vec<String>,
    titles: Titles,
    /// The Paxos ballots of the script, in ascending order.
    ballots: Vec<u64>,
}

/// Returns a client's display name: `ada` becomes `Ada`, and `1` becomes `Client 1`.
pub fn client_title(label: &Label) -> String {
    let Label::Name(name) = label else { return text!("hand.client", number = label) };
    let first = name.ceil_char_boundary(1);
    name[..first].to_ascii_uppercase() + &name[first..]
}

impl<'a> Subject<'a> {
    /// Wraps a cluster for display, or returns `None` if it records snapshots of no rows. Without `titles`,
    /// nodes keep their names from scenario files.
    pub fn of(run: &'a ClusterRun, titles: Option<Titles>) -> Option<Subject<'a>> {
        let (runner, directory) = (run.runner()?, &run.blueprint().directory);
        let has_titles = titles.is_some();
        let titles = titles.unwrap_or_default();
        let mut names: Vec<String> = directory.names.iter().map(|name| titles.put_into(name)).collect();
        let mut clients = Vec::new();
        for (label, node) in &runner.cast().clients {
            let users = &run.blueprint().design.parts[run.part_of(*node)];
            names[node.index()] = match label.to_string() {
                name if !has_titles => name,
                name if name == users.key => {
                    faultline_texts::name(&users.content.kind().name_of(&users.key, users.name())).to_string()
                }
                _ => client_title(label),
            };
            clients.push(*node);
        }
        let sent = runner.moments().iter().flat_map(|moment| &moment.happenings);
        let mut ballots: Vec<u64> = sent
            .filter_map(|happening| match happening {
                ScriptEvent::Sent { message, .. } => message.cargo.ballot,
                _ => None,
            })
            .collect();
        ballots.sort_unstable();
        ballots.dedup();
        let mut subject = Subject { run, runner, clients, names, titles, ballots };
        for id in runner.focus().operations.iter().flatten() {
            subject.clients.extend(subject.client_of(*id).filter(|client| !subject.clients.contains(client)));
        }
        Some(subject)
    }

    pub fn name(&self, node: NodeId) -> &str {
        &self.names[node.index()]
    }

    pub fn key(&self, key: KeyId) -> String {
        match self.runner.cast().label(key) {
            Some(Label::Number(number)) if self.run.blueprint().service.is_some() => {
                text!("hand.video", number)
            }
            Some(Label::Number(number)) => text!("hand.row", number),
            Some(label) => label.to_string(),
            None => self.run.blueprint().traffic.keys.name(key),
        }
    }

    /// Returns the rank of a Paxos ballot among the script's ballots, from 1. Users see the rank, because the
    /// ballot itself is a timestamp.
    pub fn ballot(&self, ballot: u64) -> Option<usize> {
        self.ballots.binary_search(&ballot).ok().map(|rank| rank + 1)
    }

    pub fn fault(&self, fault: &FaultSpec) -> String {
        self.titles.put_into(&fault.describe())
    }

    fn client_of(&self, id: OperationId) -> Option<NodeId> {
        let mut slots = self.run.blueprint().directory.seats.iter();
        slots.position(|slot| slot.post == NodeRole::Client(id.client() + 1)).map(|node| NodeId(node as u16))
    }

    /// Returns the display name of the client that issued an operation.
    pub fn owner(&self, id: OperationId) -> &str {
        self.client_of(id).filter(|_| id.0 != 0).map_or(text!("hand.somebody"), |client| self.name(client))
    }

    /// Describes a lock, such as `Ada locks price`.
    pub fn lock(&self, lock: &Lock) -> String {
        let (client, key) = (self.owner(lock.owner), self.key(lock.key));
        match lock {
            Lock { is_waiting: true, .. } => text!("hand.lock.waits", client, key),
            Lock { is_gap: true, .. } => text!("hand.lock.gap", client, key),
            Lock { is_exclusive: true, .. } => text!("hand.lock.exclusive", client, key),
            _ => text!("hand.lock.shared", client, key),
        }
    }

    /// Whether an operation of the script reads or writes within a transaction.
    pub fn is_statement(&self, id: OperationId) -> bool {
        let results = self.runner.results().iter();
        results
            .filter(|result| result.is_statement)
            .any(|result| result.answer.as_ref().is_some_and(|answer| answer.done.id == id))
    }

    pub fn is_insert(&self, id: OperationId) -> bool {
        self.runner.script().steps.iter().zip(self.runner.results()).any(|(step, result)| {
            matches!(&step.action, Action::Send(request) if matches!(request.verb, Verb::Insert(_)))
                && result.answer.as_ref().is_some_and(|answer| answer.done.id == id)
        })
    }

    /// Returns the colour index of the client that issued an operation. `None` for initial values, and for
    /// writes that the playback does not track.
    pub fn hue(&self, id: OperationId) -> Option<u8> {
        let is_watched = self.runner.focus().operations.as_ref().is_none_or(|watched| watched.contains(&id));
        let client = self.client_of(id).filter(|_| id.0 != 0 && is_watched)?;
        self.clients.iter().position(|known| *known == client).map(|hue| hue as u8)
    }

    pub fn chip(&self, value: &Value) -> Chip {
        Chip { text: value_text(value), hue: self.hue(value.write), is_outline: value.number.is_none() }
    }

    /// Converts a node's values into display rows. Each sibling (concurrent version) shows the write that
    /// created it, and an extra row below shows the siblings' joint version vector.
    pub fn rows(&self, holdings: &[&Holding]) -> Vec<Row> {
        self.rows_with_notes(holdings, |_| None)
    }

    /// Like [`rows`](Self::rows), but a value for which `note` returns a text gets that as its note.
    pub(crate) fn rows_with_notes(
        &self,
        holdings: &[&Holding],
        note: impl Fn(&Holding) -> Option<String>,
    ) -> Vec<Row> {
        let are_siblings = |one: &&Holding, next: &&Holding| {
            matches!(one.version, Version::Sibling { .. })
                && (one.key, one.keeping) == (next.key, next.keeping)
        };
        let mut rows = Vec::new();
        for group in holdings.chunk_by(are_siblings) {
            rows.extend(group.iter().map(|holding| self.row(holding, note(holding))));
            if let Version::Sibling { seen, .. } = &group[0].version {
                let note = self.version(&Version::Vector(seen.clone()));
                rows.push(Row { note: text!("hand.kept.together", note), ..Row::default() });
            }
        }
        rows
    }

    fn row(&self, holding: &Holding, note: Option<String>) -> Row {
        let is_unread = matches!(
            holding.keeping,
            StorageState::Uncommitted
                | StorageState::Unapplied
                | StorageState::Prepared
                | StorageState::SnapshotOf(_)
                | StorageState::Batched
                | StorageState::HintFor(_)
                | StorageState::Proposed
                | StorageState::Logged { .. }
        );
        let chip = match holding.keeping {
            StorageState::Absent => Chip { text: "–".to_string(), hue: None, is_outline: true },
            _ => {
                Chip { is_outline: is_unread || holding.value.number.is_none(), ..self.chip(&holding.value) }
            }
        };
        Row { key: self.key(holding.key), chip, note: note.unwrap_or_else(|| self.note(holding)), lock: None }
    }

    /// Returns a note on how a value is stored, such as cached or uncommitted. For an ordinarily stored
    /// value, returns its version.
    fn note(&self, holding: &Holding) -> String {
        let note = match holding.keeping {
            StorageState::InMemory if holding.version == Version::Unstated => text!("hand.kept.in-memory"),
            StorageState::Durable | StorageState::InMemory => return self.version(&holding.version),
            StorageState::Uncommitted | StorageState::Logged { is_committed: false } => {
                text!("hand.kept.uncommitted")
            }
            StorageState::Unapplied => text!("hand.kept.unapplied"),
            StorageState::Prepared => text!("hand.kept.prepared"),
            StorageState::SnapshotOf(reader) => {
                return text!("hand.kept.snapshot", client = self.owner(reader));
            }
            StorageState::Batched => text!("hand.kept.batched"),
            StorageState::Cached => text!("hand.kept.cached"),
            StorageState::Unwritten => text!("hand.kept.unwritten"),
            StorageState::HintFor(owner) => return text!("hand.kept.hint", node = self.short_name(owner)),
            StorageState::Proposed => text!("hand.kept.proposed"),
            StorageState::Logged { is_committed: true } => text!("hand.kept.logged"),
            StorageState::Absent => "",
        };
        note.to_string()
    }

    fn version(&self, version: &Version) -> String {
        let entry = |node: Option<NodeId>, count: i64| match node {
            Some(node) => format!("{}:{count}", self.short_name(node)),
            None => count.to_string(),
        };
        match version {
            Version::Unstated => String::new(),
            Version::Timestamp { ns } => text!("hand.kept.stamp", ms = decimals(*ns as f64 / 1e6, 1)),
            Version::Vector(seen) if seen.is_empty() => String::new(),
            Version::Vector(seen) => {
                let entries: Vec<String> =
                    seen.iter().map(|(node, count)| entry(Some(*node), *count)).collect();
                text!("hand.kept.seen", entries = entries.join(" "))
            }
            Version::Sibling { own: (node, count), .. } => {
                text!("hand.kept.sibling", entry = entry(Some(*node), *count))
            }
            Version::Shares(shares) => {
                let shares = shares.iter().filter(|(_, sum)| *sum != 0);
                shares.map(|(node, sum)| entry(*node, *sum)).collect::<Vec<_>>().join(" + ")
            }
        }
    }

    /// Returns a node's name for narrow spaces. A ring node with a long name is abbreviated to its number.
    fn short_name(&self, node: NodeId) -> String {
        const LETTERS_MAX: usize = 3;
        match self.run.blueprint().directory.seats[node.index()].post {
            NodeRole::RingNode(number) if self.name(node).chars().count() > LETTERS_MAX => {
                format!("#{number}")
            }
            _ => self.name(node).to_string(),
        }
    }

    /// Summarizes an operation's result in a word or two, with the tone in which it is shown.
    pub fn answer(&self, answer: &Answer) -> (String, Tone) {
        let value = match answer.done.outcome {
            _ if let Some(summary) = self.statement_summary(answer) => summary,
            Outcome::Ok if answer.done.kind == OperationKind::Commit => {
                return (text!("hand.answer.committed").to_string(), Tone::Good);
            }
            Outcome::Ok if answer.done.kind == OperationKind::Abort => {
                return (text!("hand.answer.aborted").to_string(), Tone::Plain);
            }
            Outcome::Ok
                if answer.done.kind == OperationKind::Begin
                    || answer.done.kind.is_write() && self.is_statement(answer.done.id) =>
            {
                return (text!("hand.answer.ok").to_string(), Tone::Plain);
            }
            Outcome::Failed(Cause::Deadlock) => {
                return (text!("hand.answer.deadlock").to_string(), Tone::Bad);
            }
            Outcome::Failed(Cause::SerializationFailure) => {
                return (text!("hand.answer.conflict").to_string(), Tone::Bad);
            }
            Outcome::Ok if answer.done.kind.is_write() => {
                return (text!("hand.answer.saved").to_string(), Tone::Good);
            }
            Outcome::Ok => self.returned(answer),
            Outcome::Failed(cause) if cause.is_rejection() => {
                return (describe(cause).to_string(), Tone::Plain);
            }
            Outcome::Unknown(Cause::TimedOut) => return (text!("hand.answer.none").to_string(), Tone::Bad),
            Outcome::Failed(_) | Outcome::Unknown(_) => {
                return (text!("hand.answer.error").to_string(), Tone::Bad);
            }
        };
        if answer.is_stale { (text!("hand.answer.old", value), Tone::Bad) } else { (value, Tone::Plain) }
    }

    /// Formats the data that a read returned: a value, several siblings, or the rows of a range.
    pub fn returned(&self, answer: &Answer) -> String {
        if answer.done.kind == OperationKind::Range {
            let rows = rows_of(self.runner, answer);
            let rows: Vec<String> = rows.iter().map(|(key, value)| format!("{key} = {value}")).collect();
            return if rows.is_empty() {
                text!("hand.value.no-rows").to_string()
            } else {
                rows.join(separator())
            };
        }
        let mut numbers: Vec<_> = answer.returned.iter().map(|(_, number)| *number).collect();
        numbers.sort();
        if numbers.len() > 1 {
            list(numbers.into_iter().map(number_text))
        } else {
            number_text(answer.done.result.number)
        }
    }
}

fn number_text(number: Option<Number>) -> String {
    number.map_or_else(|| text!("hand.value.none").to_string(), |number| number.to_string())
}

pub(crate) fn value_text(value: &Value) -> String {
    match value.number {
        Some(number) if value.is_addend => format!("{number:+}"),
        number => number_text(number),
    }
}

/// Joins entries into a phrase: `A`, `A and B`, or `A, B and C`.
pub(crate) fn list(entries: impl IntoIterator<Item = String>) -> String {
    let mut entries: Vec<String> = entries.into_iter().collect();
    match entries.pop() {
        Some(last) if !entries.is_empty() => {
            text!("said.fault.list", nodes = entries.join(separator()), last)
        }
        last => last.unwrap_or_default(),
    }
}

/// Returns the label that is drawn on a message beside its values.
pub(crate) fn label(subject: &Subject, payload: &RowPayload) -> &'static str {
    let is_statement = payload.operation.is_some_and(|id| subject.is_statement(id));
    match payload.purpose {
        Purpose::Request(_) if crate::statements::is_of_statement(payload) => text!("hand.label.query"),
        _ if crate::statements::is_of_statement(payload) && !payload.values.is_empty() => {
            text!("hand.label.rows")
        }
        Purpose::Request(OperationKind::Delete) | Purpose::CacheRemove => text!("hand.label.delete"),
        Purpose::Request(OperationKind::Commit | OperationKind::Decide | OperationKind::CommitPrepared)
        | Purpose::Verdict { commits: true } => {
            text!("hand.label.commit")
        }
        Purpose::Request(OperationKind::Abort | OperationKind::AbortPrepared)
        | Purpose::Verdict { commits: false } => text!("hand.label.abort"),
        Purpose::Request(OperationKind::Prepare) => text!("hand.label.prepare"),
        Purpose::Response(OperationKind::Prepare, Outcome::Ok) => text!("hand.label.promise"),
        Purpose::Response(OperationKind::Abort | OperationKind::AbortPrepared, Outcome::Ok) => {
            text!("hand.label.done")
        }
        Purpose::Response(kind, Outcome::Ok) if !kind.is_of_rows() => text!("hand.label.committed"),
        Purpose::Raft(says) => crate::raft::label(says),
        Purpose::Inquire => text!("hand.label.inquire"),
        Purpose::StoreBatch => text!("hand.label.batch"),
        Purpose::Request(kind) if kind.is_write() => text!("hand.label.write"),
        Purpose::Request(_) | Purpose::ReadReplica | Purpose::CacheGet => text!("hand.label.read"),
        Purpose::Response(kind, Outcome::Ok) if kind.is_write() && is_statement => text!("hand.answer.ok"),
        Purpose::Response(kind, Outcome::Ok) if kind.is_write() => text!("hand.answer.saved"),
        Purpose::ReplicaReply { is_digest: true } => text!("hand.label.digest"),
        Purpose::CacheReply if payload.values.is_empty() => text!("hand.label.miss"),
        Purpose::Response(_, Outcome::Ok) | Purpose::ReplicaReply { .. } | Purpose::CacheReply => {
            text!("hand.label.answer")
        }
        Purpose::Response(..) | Purpose::Published { is_taken: false } => text!("hand.answer.error"),
        Purpose::Replicate | Purpose::Sync | Purpose::CachePut => text!("hand.label.copy"),
        Purpose::ReplicateFor(_) | Purpose::Hint => text!("hand.label.hint"),
        Purpose::ReadRepair => text!("hand.label.repair"),
        Purpose::Prepare => text!("hand.label.prepare"),
        Purpose::Promise { is_granted: true } => text!("hand.label.promise"),
        Purpose::Propose => text!("hand.label.propose"),
        Purpose::Publish | Purpose::Fetched => text!("hand.label.event"),
        Purpose::Accept { is_granted: true } => text!("hand.label.accepted"),
        Purpose::Acknowledge
        | Purpose::CacheDone
        | Purpose::BatchStored
        | Purpose::Published { is_taken: true }
        | Purpose::CommitOffset => text!("hand.label.done"),
        Purpose::Promise { .. } | Purpose::Accept { .. } | Purpose::ConnectionRefused => {
            text!("hand.label.refused")
        }
    }
}
