//! Describes each snapshot of a script in sentences. They state only what the snapshot contains: messages
//! sent, values held and answers received.

use crate::values::{Subject, label, list, value_text};
use faultline_cluster::script::NodeState;
use faultline_cluster::script::cargo::{Purpose, RowPayload};
use faultline_cluster::script::consensus::ServerRole;
use faultline_cluster::script::holdings::{Holding, StorageState, Value, Version};
use faultline_cluster::script::{Answer, Moment, Passage, ProcessState, ScriptEvent, UnderWay};
use faultline_engine::NodeId;
use faultline_measure::cause::describe;
use faultline_quantity::Unit;
use faultline_scenario::script::{Action, Label, Lifted, Messages, Request};
use faultline_texts::text;
use faultline_workload::operation::{Cause, OperationKind, Outcome};
use std::rc::Rc;

/// Maximum number of sentences for one snapshot. The crash of a whole zone would otherwise produce dozens.
const SENTENCES_MAX: usize = 5;

impl Subject<'_> {
    /// Describes the events of one snapshot in sentences. Names are enclosed in `**`.
    pub fn sentence(&self, moment: &Moment) -> String {
        if moment.happenings.is_empty() {
            return self.beginning(moment);
        }
        let mut sentences: Vec<String> = Vec::new();
        let sent: Vec<&UnderWay> =
            moment
                .happenings
                .iter()
                .filter_map(|happening| {
                    if let ScriptEvent::Sent { message, .. } = happening { Some(message) } else { None }
                })
                .collect();
        // The victim's rollback is what lets the other transaction go on.
        let ends_deadlock = |happening: &&ScriptEvent| {
            matches!(happening, ScriptEvent::Sent { message, .. }
                if matches!(message.cargo.purpose, Purpose::Response(_, Outcome::Failed(Cause::Deadlock))))
        };
        let (first, rest): (Vec<_>, Vec<_>) = moment.happenings.iter().partition(ends_deadlock);
        for happening in first.into_iter().chain(rest) {
            let sentence = match happening {
                ScriptEvent::Sent { message, heard } => self.sent(message, heard, &sent, moment),
                ScriptEvent::Step { index, messages } => self.step(*index, messages, &sent),
                ScriptEvent::Answered { client, answer } => self.answered(*client, answer, moment),
                // The step has said it.
                ScriptEvent::Became {
                    standing: ProcessState::Killed | ProcessState::Crashed | ProcessState::Paused,
                    ..
                } if moment.since_step == 0 => continue,
                other => self.other(other, moment),
            };
            if !sentence.is_empty() && !sentences.contains(&sentence) {
                sentences.push(sentence);
            }
        }
        sentences.truncate(SENTENCES_MAX);
        sentences.join(" ")
    }

    fn named(&self, node: NodeId) -> String {
        format!("**{}**", self.name(node))
    }

    fn beginning(&self, moment: &Moment) -> String {
        let holdings = moment.nodes.iter().flat_map(|node| &node.holdings);
        let held: Vec<&Holding> =
            holdings.filter(|holding| holding.keeping != StorageState::Absent).collect();
        match held.first() {
            None if self.run.database().is_some() => text!("hand.said.tables").to_string(),
            None => text!("hand.said.empty").to_string(),
            Some(first)
                if held
                    .iter()
                    .all(|other| (other.key, other.value.number) == (first.key, first.value.number)) =>
            {
                text!(
                    "hand.said.start",
                    key = self.key(first.key),
                    value = value_text(&first.value),
                    copies = held.len()
                )
            }
            Some(_) => text!("hand.said.start-several").to_string(),
        }
    }

    fn node(&self, label: &Label) -> Option<NodeId> {
        self.runner.cast().client(label).or_else(|| self.run.blueprint().directory.find(&label.to_string()))
    }

    /// Explains why a script step has no effect, given the messages that it matched. `None` if the step has
    /// an effect.
    pub fn why_idle(&self, index: usize, messages: &[UnderWay]) -> Option<&'static str> {
        let directory = &self.run.blueprint().directory;
        match &self.runner.script().steps[index].action {
            Action::Do { fault, .. }
                if !fault.selectors().is_empty() && directory.acts_on(fault).is_empty() =>
            {
                Some(text!("hand.said.no-such-node"))
            }
            Action::Hold(named) | Action::Lose(named) | Action::Deliver(named)
                if named.from.iter().chain(&named.to).any(|end| self.node(end).is_none()) =>
            {
                Some(text!("hand.said.no-such-node"))
            }
            Action::Deliver(_) if messages.is_empty() => Some(text!("hand.said.nothing-held")),
            _ => None,
        }
    }

    fn step(&self, index: usize, messages: &[UnderWay], sent: &[&UnderWay]) -> String {
        let (steps, cast) = (&self.runner.script().steps, self.runner.cast());
        let client = |label: &Label| cast.client(label).map(|node| self.named(node)).unwrap_or_default();
        let found = || list(messages.iter().map(|message| self.message(message)));
        let count = messages.len();
        let node = |label: &Label| self.node(label);
        let way = |named: &Messages| {
            let from = named
                .from
                .as_ref()
                .and_then(node)
                .map(|node| text!("hand.said.from", node = self.named(node)));
            let to =
                named.to.as_ref().and_then(node).map(|node| text!("hand.said.to", node = self.named(node)));
            from.unwrap_or_default() + &to.unwrap_or_default()
        };
        match &steps[index].action {
            _ if let Some(why) = self.why_idle(index, messages) => why.to_string(),
            Action::Send(request) => {
                self.request((index, request), sent.first().copied(), &client(&request.client))
            }
            Action::Do { fault, .. } => text!("hand.said.fault", fault = self.fault(fault)),
            Action::Lift(Lifted::Step(step)) if let Action::Do { fault, .. } = &steps[*step].action => {
                text!("hand.said.lifted", fault = self.fault(fault))
            }
            Action::Lift(_) => text!("hand.said.all-lifted").to_string(),
            Action::Wait { .. } => text!("hand.said.waits").to_string(),
            Action::Hold(named) if messages.is_empty() => text!("hand.said.holds-next", way = way(named)),
            Action::Lose(named) if messages.is_empty() => text!("hand.said.loses-next", way = way(named)),
            Action::Hold(_) => text!("hand.said.holds", messages = found(), count),
            Action::Lose(_) => text!("hand.said.loses", messages = found(), count),
            Action::Deliver(_) => text!("hand.said.delivers", messages = found()),
            Action::Ask { client: label, node } => {
                match node.as_ref().and_then(|node| self.run.blueprint().directory.find(node)) {
                    Some(node) => text!("hand.said.asks", client = client(label), node = self.named(node)),
                    None => text!("hand.said.asks-any", client = client(label)),
                }
            }
            Action::Next(_) | Action::Nothing => String::new(),
        }
    }

    /// Returns the sentence for a request step. Empty if the request's first message already describes it.
    fn request(&self, (index, request): (usize, &Request), first: Option<&UnderWay>, client: &str) -> String {
        let is_read = request.verb.is_read() || request.statement().is_some();
        match first.map(|message| message.cargo.purpose) {
            // The answer describes what the client has done locally.
            None if self.runner.results()[index].answer.is_some()
                && (request.verb.controls_transaction() || self.runner.results()[index].is_statement) =>
            {
                String::new()
            }
            None => text!("hand.said.cannot-send", client, request = request.describe()),
            Some(Purpose::Request(OperationKind::Read)) if !is_read => {
                text!("hand.said.reads-first", client, request = request.describe())
            }
            Some(_) => String::new(),
        }
    }

    /// Returns a phrase that identifies a message, such as `the 12 from A to C`.
    pub fn message(&self, message: &UnderWay) -> String {
        let (from, to) = (self.named(message.from), self.named(message.to));
        match message.cargo.values.as_slice() {
            _ if crate::statements::is_of_statement(&message.cargo) => {
                text!("hand.said.message", label = label(self, &message.cargo), from, to)
            }
            [] => text!("hand.said.message", label = label(self, &message.cargo), from, to),
            [Value { number: None, .. }] => text!("hand.said.message-deletion", from, to),
            values => text!("hand.said.message-with", value = values_text(values), from, to),
        }
    }

    /// Describes a sent message: one sentence for all receivers of the same payload, and further sentences
    /// for copies that are held back, blocked by a network fault or lost.
    fn sent(&self, message: &UnderWay, heard: &[UnderWay], all: &[&UnderWay], moment: &Moment) -> String {
        let is_alike = |other: &&&UnderWay| (other.from, &other.cargo) == (message.from, &message.cargo);
        let alike: Vec<&&UnderWay> = all.iter().filter(is_alike).collect();
        let receivers = |wanted: &dyn Fn(Passage) -> bool| {
            list(alike.iter().filter(|other| wanted(other.passage)).map(|other| self.named(other.to)))
        };
        let from = self.named(message.from);
        let mut sentences = Vec::from_iter(self.kept_instead(message, moment));
        let heard =
            if matches!(message.cargo.purpose, Purpose::Response(_, Outcome::Ok)) { heard } else { &[] };
        if matches!(heard, [only] if only.from == message.from) {
            sentences.push(text!("hand.said.own-copy", from));
        } else if !heard.is_empty() {
            let own = heard
                .iter()
                .any(|reply| reply.from == message.from)
                .then(|| text!("hand.said.itself").to_string());
            let others =
                heard.iter().filter(|reply| reply.from != message.from).map(|reply| self.named(reply.from));
            sentences.push(text!(
                "hand.said.heard",
                from,
                others = list(own.into_iter().chain(others)),
                count = heard.len()
            ));
        }
        sentences.push(self.cargo(&message.cargo, &from, &receivers(&|_| true)));
        sentences.extend(
            self.reported_ballot(message, moment).map(|ballot| text!("hand.said.reported-ballot", ballot)),
        );
        sentences
            .extend(self.completes_majority(message, moment).then(|| text!("hand.said.chosen").to_string()));
        for stopped in [Passage::Held, Passage::Queued, Passage::Cut, Passage::Lost] {
            let to = receivers(&|passage| passage == stopped);
            sentences.extend((!to.is_empty()).then(|| match stopped {
                Passage::Held => text!("hand.said.is-held", to),
                Passage::Queued => text!("hand.said.is-queued", to),
                Passage::Cut => text!("hand.said.is-cut", to),
                _ => text!("hand.said.is-lost", to),
            }));
        }
        sentences.join(" ")
    }

    /// Whether a message is the first reply after a majority of the row's replicas has accepted a Paxos
    /// ballot. The proposer sends no reply to itself.
    fn completes_majority(&self, message: &UnderWay, moment: &Moment) -> bool {
        let RowPayload { purpose: Purpose::Accept { is_granted: true }, ballot: Some(ballot), key, .. } =
            message.cargo
        else {
            return false;
        };
        let has_majority = |moment: &Moment| {
            let replicas =
                moment.nodes.iter().filter(|node| node.holdings.iter().any(|held| held.key == key));
            let has_accepted = |node: &&Rc<NodeState>| {
                node.ballots.iter().any(|(of, (_, accepted))| (*of, *accepted) == (key, ballot))
            };
            2 * replicas.clone().filter(has_accepted).count() > replicas.count()
        };
        let is_reply = |happening: &ScriptEvent| matches!(happening, ScriptEvent::Sent { message: other, .. } if other.cargo == message.cargo);
        let mut earlier = self.runner.moments().iter().take_while(|other| other.at < moment.at);
        has_majority(moment)
            && !earlier.any(|other| other.happenings.iter().any(is_reply) && has_majority(other))
    }

    /// For a Paxos promise that reports an accepted value, returns the display number (1, 2, …) of the ballot
    /// in which that value was accepted.
    fn reported_ballot(
        &self,
        UnderWay { from, cargo: payload, .. }: &UnderWay,
        moment: &Moment,
    ) -> Option<usize> {
        let reports = payload.purpose == Purpose::Promise { is_granted: true } && !payload.values.is_empty();
        let (_, (_, accepted)) =
            moment.nodes[from.index()].ballots.iter().find(|(key, _)| reports && *key == payload.key)?;
        self.ballot(*accepted)
    }

    /// Returns a sentence for a replica that acknowledges a write but keeps a value with a later timestamp.
    /// `None` in all other cases.
    fn kept_instead(&self, message: &UnderWay, moment: &Moment) -> Option<String> {
        let write = message.cargo.operation.filter(|_| message.cargo.purpose == Purpose::Acknowledge)?;
        let mut holdings = moment.nodes[message.from.index()]
            .holdings
            .iter()
            .filter(|holding| holding.key == message.cargo.key);
        let kept = holdings
            .next()
            .filter(|kept| matches!(kept.version, Version::Timestamp { .. }) && kept.value.write != write)?;
        let is_the_write = |sent: &UnderWay| {
            (sent.to, sent.cargo.purpose, sent.cargo.operation)
                == (message.from, Purpose::Replicate, Some(write))
        };
        let was_sent = self.runner.moments().iter().any(|earlier| earlier.under_way.iter().any(is_the_write));
        was_sent.then(|| {
            text!("hand.said.keeps-later", node = self.named(message.from), value = value_text(&kept.value))
        })
    }

    fn cargo(&self, payload: &RowPayload, from: &str, to: &str) -> String {
        let (key, value) = (self.key(payload.key), values_text(&payload.values));
        let first = payload.values.first().copied().unwrap_or_default();
        let ballot = payload.ballot.and_then(|ballot| self.ballot(ballot)).unwrap_or_default();
        let is_statement = payload.operation.is_some_and(|id| self.is_statement(id));
        match payload.purpose {
            _ if let Some(sentence) = crate::statements::statement_sent(payload, from, to) => sentence,
            Purpose::Request(kind) if !kind.is_of_rows() => ending_asked(kind, from, to),
            Purpose::Response(kind, Outcome::Ok) if !kind.is_of_rows() => ending_confirmed(kind, from, to),
            Purpose::Raft(says) => crate::raft::sent(says, from, to),
            Purpose::Inquire => text!("hand.sent.inquire", from, to),
            Purpose::Verdict { commits } => text!("hand.sent.verdict", from, to, commits),
            Purpose::StoreBatch => text!("hand.sent.store-batch", from, to),
            Purpose::Request(OperationKind::ReadForUpdate) => {
                text!("hand.sent.read-for-update", from, to, key)
            }
            Purpose::Response(kind, Outcome::Ok) if kind.is_write() && is_statement => {
                text!("hand.sent.done", from, to)
            }
            Purpose::Request(OperationKind::Delete) => text!("hand.sent.delete", from, to, key),
            Purpose::Request(OperationKind::Raise) => text!("hand.sent.sum", from, to, key, value),
            Purpose::Response(kind, Outcome::Ok)
                if !kind.is_write()
                    && payload.values.len() > 1
                    && self.run.blueprint().is_summed(payload.key) =>
            {
                text!("hand.sent.sums", from, to, value)
            }
            Purpose::Request(OperationKind::Range) => text!("hand.sent.range", from, to, key),
            Purpose::Request(_) if first.is_addend => {
                text!("hand.sent.add", from, to, key, value = first.number.unwrap_or(0))
            }
            Purpose::Request(_)
                if payload.operation.is_some_and(|id| self.is_insert(id)) && first.number.is_some() =>
            {
                text!("hand.sent.insert", from, to, key, value)
            }
            Purpose::Request(kind) if kind.is_write() => text!("hand.sent.write", from, to, key, value),
            Purpose::Request(_) | Purpose::ReadReplica | Purpose::CacheGet => {
                text!("hand.sent.read", from, to, key)
            }
            Purpose::Response(kind, Outcome::Ok) if kind.is_write() => text!("hand.sent.saved", from, to),
            Purpose::ReplicaReply { is_digest: true } => text!("hand.sent.digest", from, to),
            Purpose::CacheReply if payload.values.is_empty() => text!("hand.sent.miss", from, to, key),
            Purpose::Response(_, Outcome::Ok) | Purpose::ReplicaReply { .. } | Purpose::CacheReply => {
                match first.number {
                    None if payload.values.len() < 2 => text!("hand.sent.no-row", from, to),
                    _ => text!("hand.sent.answer", from, to, value),
                }
            }
            Purpose::Response(_, Outcome::Failed(Cause::Deadlock)) => text!("hand.sent.deadlock", from, to),
            Purpose::Response(_, Outcome::Unknown(Cause::NotPrimary)) => text!("hand.sent.deposed", from, to),
            Purpose::Response(_, Outcome::Failed(cause) | Outcome::Unknown(cause)) => {
                text!("hand.sent.error", from, to, cause = describe(cause))
            }
            Purpose::Replicate if first.is_share => text!("hand.sent.share", from, to),
            Purpose::Replicate | Purpose::ReadRepair | Purpose::Hint | Purpose::Sync
                if first.number.is_none() && payload.values.len() < 2 =>
            {
                text!("hand.sent.deletion", from, to, key)
            }
            Purpose::Replicate => text!("hand.sent.copy", from, to, value),
            Purpose::ReplicateFor(owner) => {
                text!("hand.sent.copy-for", from, to, value, owner = self.named(owner))
            }
            Purpose::Acknowledge
            | Purpose::CacheDone
            | Purpose::BatchStored
            | Purpose::Published { is_taken: true } => {
                text!("hand.sent.done", from, to)
            }
            Purpose::ReadRepair => text!("hand.sent.repair", from, to, value),
            Purpose::Hint => text!("hand.sent.hint", from, to, value),
            Purpose::Sync => text!("hand.sent.sync", from, to, value),
            Purpose::Prepare => text!("hand.sent.prepare", from, to, key, ballot),
            Purpose::Promise { is_granted: true } if first.number.is_some() => {
                text!("hand.sent.promise-with", from, to, ballot, value)
            }
            Purpose::Promise { is_granted: true } => text!("hand.sent.promise", from, to, ballot),
            Purpose::Propose => text!("hand.sent.propose", from, to, value, ballot),
            Purpose::Accept { is_granted: true } => text!("hand.sent.accept", from, to, ballot),
            Purpose::Promise { .. } | Purpose::Accept { .. } => {
                text!("hand.sent.later-ballot", from, to, ballot)
            }
            Purpose::CachePut if first.number.is_none() => text!("hand.sent.no-row", from, to),
            Purpose::CachePut => text!("hand.sent.cache-put", from, to, value),
            Purpose::CacheRemove => text!("hand.sent.cache-remove", from, to, key),
            Purpose::Publish => text!("hand.sent.publish", from, to, value),
            Purpose::Published { is_taken: false } => text!("hand.sent.not-published", from, to),
            Purpose::Fetched => text!("hand.sent.fetched", from, to, value),
            Purpose::CommitOffset => text!("hand.sent.commit-offset", from, to),
            Purpose::ConnectionRefused => text!("hand.sent.refused", from, to),
        }
    }

    fn answered(&self, client: NodeId, answer: &Answer, moment: &Moment) -> String {
        let (client, is_write) = (self.named(client), answer.done.kind.is_write());
        let (kind, is_statement) = (answer.done.kind, self.is_statement(answer.done.id));
        match answer.done.outcome {
            _ if let Some(result) = self.statement_summary(answer) => {
                text!("hand.said.result", client, result, is_stale = answer.is_stale)
            }
            Outcome::Ok if kind == OperationKind::Begin => text!(
                "hand.said.begun",
                client,
                is_batch = self.run.blueprint().ring_of(answer.done.key).is_some()
            ),
            Outcome::Ok if kind == OperationKind::Commit => text!("hand.said.committed", client),
            Outcome::Ok if kind == OperationKind::Abort => text!("hand.said.aborted", client),
            Outcome::Ok if is_write && is_statement => text!("hand.said.written", client),
            Outcome::Failed(Cause::Deadlock) => text!("hand.said.deadlock", client),
            Outcome::Failed(Cause::SerializationFailure) => text!("hand.said.serialization-failure", client),
            Outcome::Unknown(cause) if kind == OperationKind::Commit => {
                text!("hand.said.commit-unknown", client, cause = describe(cause))
            }
            Outcome::Failed(cause) | Outcome::Unknown(cause) if is_statement && cause != Cause::NoSuchRow => {
                text!("hand.said.rolled-back", client, cause = describe(cause))
            }
            Outcome::Ok if is_write => {
                let behind = self.behind(answer, moment);
                let nodes = list(behind.iter().map(|node| self.named(*node)));
                match behind.len() {
                    0 => text!("hand.said.saved", client),
                    count => text!("hand.said.saved-behind", client, nodes, count),
                }
            }
            Outcome::Ok if self.run.is_dirty_read(answer) => {
                text!("hand.said.dirty", client, value = self.returned(answer))
            }
            Outcome::Ok if answer.is_stale => text!("hand.said.stale", client, value = self.returned(answer)),
            Outcome::Ok if answer.done.kind == OperationKind::Read && answer.returned.len() > 1 => {
                text!("hand.said.siblings", client, value = self.returned(answer))
            }
            Outcome::Ok if answer.returned.is_empty() && answer.done.result.number.is_none() => {
                text!("hand.said.reads-nothing", client)
            }
            Outcome::Ok => text!("hand.said.reads", client, value = self.returned(answer)),
            Outcome::Unknown(Cause::TimedOut) => text!("hand.said.timed-out", client, is_write),
            Outcome::Unknown(cause) => text!("hand.said.unknown", client, cause = describe(cause), is_write),
            Outcome::Failed(cause) => text!("hand.said.failed", client, cause = describe(cause)),
        }
    }

    /// Returns the replicas that still hold the value that they held before a write was sent.
    fn behind(&self, answer: &Answer, moment: &Moment) -> Vec<NodeId> {
        let (key, blueprint) = (answer.done.key, self.run.blueprint());
        let before = self.runner.moments().iter().rfind(|earlier| earlier.at <= answer.done.invoked);
        let values = |moment: &Moment, node: NodeId| -> Vec<Value> {
            let holdings = moment.nodes[node.index()].holdings.iter();
            holdings.filter(|holding| holding.key == key).map(|holding| holding.value).collect()
        };
        let is_behind = |node: &NodeId| {
            let now = values(moment, *node);
            blueprint.records.stores(blueprint.part_of(*node), key)
                && !now.is_empty()
                && before.is_some_and(|before| values(before, *node) == now)
        };
        self.run.world().node_ids().filter(is_behind).collect()
    }

    fn other(&self, happening: &ScriptEvent, moment: &Moment) -> String {
        match *happening {
            ScriptEvent::Undelivered(ref message) => {
                text!("hand.said.undelivered", message = self.message(message))
            }
            ScriptEvent::Holds { node, ref holding }
                if let Some(sentences) = self.logs(node, holding, moment) =>
            {
                sentences
            }
            ScriptEvent::Holds { node, ref holding } => {
                self.holds(&self.named(node), holding, &moment.nodes[node.index()].holdings)
            }
            ScriptEvent::Forgot { node, ref holding } => {
                let follows = moment.nodes[node.index()]
                    .raft
                    .as_ref()
                    .is_some_and(|own| matches!(own.office, ServerRole::Follower { .. }));
                let state = &moment.nodes[node.index()];
                let is_lost_in_crash =
                    state.standing != ProcessState::Up && !self.is_statement(holding.value.write);
                let (node, value) = (self.named(node), value_text(&holding.value));
                match holding.keeping {
                    StorageState::Uncommitted if follows && !self.is_statement(holding.value.write) => {
                        text!("hand.said.truncated", node, value)
                    }
                    StorageState::Uncommitted if is_lost_in_crash => {
                        text!("hand.said.unsaved", node, key = self.key(holding.key))
                    }
                    StorageState::HintFor(_) => text!("hand.said.forgot-hint", node),
                    StorageState::Uncommitted | StorageState::Prepared => {
                        text!("hand.said.undone", node, key = self.key(holding.key))
                    }
                    _ if holding.value.number.is_none() => {
                        text!("hand.said.forgot-deletion", node, key = self.key(holding.key))
                    }
                    _ => text!("hand.said.forgot", node, value),
                }
            }
            ScriptEvent::Blocked { client } => text!("hand.said.blocked", client = self.named(client)),
            ScriptEvent::WaitsForLock { client, holder } => {
                text!(
                    "hand.said.waits-for-lock",
                    client = self.named(client),
                    holder = format!("**{}**", self.owner(holder))
                )
            }
            ScriptEvent::InDoubt { node } => text!("hand.said.in-doubt", node = self.named(node)),
            ScriptEvent::Decided { node } => text!("hand.said.decided", node = self.named(node)),
            ScriptEvent::Waited { ms } => text!("hand.said.waited", time = Unit::Ms.written(ms)),
            ScriptEvent::Became { node, standing: process_state } => {
                let node = self.named(node);
                match process_state {
                    ProcessState::Up => text!("hand.said.up", node),
                    ProcessState::Paused => text!("hand.said.paused", node),
                    ProcessState::Starting => text!("hand.said.starting", node),
                    ProcessState::Killed | ProcessState::Crashed => text!("hand.said.down", node),
                }
            }
            ScriptEvent::Raft { node, turn } => {
                crate::raft::turn(turn, &self.named(node), |other| self.named(other))
            }
            ScriptEvent::Promoted { node } if moment.nodes[node.index()].raft.is_some() => {
                text!("hand.said.takes-office", node = self.named(node))
            }
            ScriptEvent::Promoted { node } if self.was_last_primary(node, moment) => {
                text!("hand.said.resumes", node = self.named(node))
            }
            ScriptEvent::Promoted { node } => text!("hand.said.promoted", node = self.named(node)),
            ScriptEvent::Degraded { node } => text!("hand.said.degraded", node = self.named(node)),
            ScriptEvent::Balanced { balancer, backend, is_in } => {
                text!(
                    "hand.said.balanced",
                    balancer = self.named(balancer),
                    backend = self.named(backend),
                    is_in
                )
            }
            ScriptEvent::WritesLost { writes } => text!("hand.said.writes-lost", writes),
            ScriptEvent::Step { .. } | ScriptEvent::Sent { .. } | ScriptEvent::Answered { .. } => {
                String::new()
            }
        }
    }

    /// Whether a node was a primary at the start, and no other node has been promoted before this moment.
    fn was_last_primary(&self, node: NodeId, moment: &Moment) -> bool {
        let moments = self.runner.moments();
        let mut earlier =
            moments.iter().take_while(|other| other.at < moment.at).flat_map(|other| &other.happenings);
        moments.first().is_some_and(|first| first.nodes[node.index()].is_primary == Some(true))
            && !earlier
                .any(|happening| matches!(happening, ScriptEvent::Promoted { node: other } if *other != node))
    }

    /// Returns the sentence for a Raft server that holds an uncommitted or unapplied value. `None` in all
    /// other cases.
    fn logs(&self, node: NodeId, holding: &Holding, moment: &Moment) -> Option<String> {
        let server = moment.nodes[node.index()].raft.as_ref()?;
        let is_open = server.office == ServerRole::Leader && self.is_statement(holding.value.write);
        let (node, value) = (self.named(node), values_text(&[holding.value]));
        match holding.keeping {
            StorageState::Uncommitted if !is_open => Some(text!("hand.holds.appended", node, value)),
            StorageState::Unapplied => Some(text!("hand.holds.learnt", node, value)),
            _ => None,
        }
    }

    fn holds(&self, node: &str, holding: &Holding, all: &[Holding]) -> String {
        let is_sibling = |other: &&Holding| (other.key, other.keeping) == (holding.key, holding.keeping);
        let value = match holding.version {
            Version::Vector(_) | Version::Sibling { .. } => {
                list(all.iter().filter(is_sibling).map(|sibling| value_text(&sibling.value)))
            }
            _ if holding.value.number.is_none() => text!("hand.value.deletion").to_string(),
            _ => value_text(&holding.value),
        };
        let key = self.key(holding.key);
        match holding.keeping {
            StorageState::Durable | StorageState::InMemory if holding.value.number.is_none() => {
                text!("hand.holds.deleted", node, key)
            }
            StorageState::Durable | StorageState::InMemory if self.runner.focus().keys.len() > 1 => {
                text!("hand.holds.stored-row", node, key, value)
            }
            StorageState::Durable | StorageState::InMemory | StorageState::Absent => {
                text!("hand.holds.stored", node, value)
            }
            StorageState::Uncommitted if self.is_statement(holding.value.write) => {
                text!("hand.holds.open", node, value, key)
            }
            StorageState::Uncommitted => text!("hand.holds.uncommitted", node, value),
            StorageState::Prepared => text!("hand.holds.prepared", node, key, value),
            StorageState::SnapshotOf(reader) => {
                text!("hand.holds.snapshot", node, value, client = format!("**{}**", self.owner(reader)))
            }
            StorageState::Batched => text!("hand.holds.batched", node, value),
            StorageState::Unapplied => text!("hand.holds.unapplied", node, value),
            StorageState::Cached if holding.value.number.is_none() => {
                text!("hand.holds.cached-absence", node, key)
            }
            StorageState::Cached => text!("hand.holds.cached", node, value),
            StorageState::Unwritten => text!("hand.holds.unwritten", node, value),
            StorageState::HintFor(owner) => text!("hand.holds.hint", node, value, owner = self.named(owner)),
            StorageState::Proposed => text!("hand.holds.proposed", node, value),
            StorageState::Logged { .. } => text!("hand.holds.logged", node, value),
        }
    }
}

/// Returns the sentence for a request about a whole transaction, such as prepare, commit or abort.
fn ending_asked(kind: OperationKind, from: &str, to: &str) -> String {
    match kind {
        OperationKind::Prepare => text!("hand.sent.prepare-commit", from, to),
        OperationKind::Decide => text!("hand.sent.decide", from, to),
        OperationKind::CommitPrepared => text!("hand.sent.commit-prepared", from, to),
        OperationKind::Abort | OperationKind::AbortPrepared => text!("hand.sent.abort", from, to),
        OperationKind::Status => text!("hand.sent.inquire", from, to),
        _ => text!("hand.sent.commit", from, to),
    }
}

fn ending_confirmed(kind: OperationKind, from: &str, to: &str) -> String {
    match kind {
        OperationKind::Prepare => text!("hand.sent.prepared", from, to),
        OperationKind::Abort | OperationKind::AbortPrepared => text!("hand.sent.aborted", from, to),
        _ => text!("hand.sent.committed", from, to),
    }
}

fn values_text(values: &[Value]) -> String {
    let text = |value: &Value| match value.number {
        None => text!("hand.value.deletion").to_string(),
        Some(_) => value_text(value),
    };
    list(values.iter().map(text))
}
