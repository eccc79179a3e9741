//! Turns each snapshot (moment) of a watched cluster into a scene for the page.

use crate::locks::add_waits;
use crate::participants::Participants;
use crate::playback::{
    Chip, Exchange, Message, MessageState, Playback, Played, Row, RowLock, Scene, ScriptPosition, Shown, Tone,
};
use crate::stores::Stores;
use crate::values::{Subject, label};
use faultline_cluster::run::ClusterRun;
use faultline_cluster::script::holdings::{StorageState, Value};
use faultline_cluster::script::{Answer, Moment, NodeState, Passage, ProcessState, ScriptEvent, UnderWay};
use faultline_engine::NodeId;
use faultline_report::run_report::RunReport;
use faultline_scenario::script::{Action, Verb};
use faultline_scenario::{Scenario, ScenarioError};
use faultline_session::Session;
use faultline_session::layout::layout;
use faultline_session::link::ShareLink;
use faultline_session::run::ScriptPlayer;
use faultline_texts::text;
use faultline_words::titles::Titles;
use faultline_workload::operation::{Cause, KeyId, OperationKind, Outcome};

/// Maximum number of keys that are shown together. In a script with more keys, a scene shows only the key of
/// the latest request.
pub const KEYS_SHOWN_MAX: usize = 3;
/// Maximum numbers of values and of locks that one node shows.
const ROWS_MAX: usize = 6;
const LOCKS_MAX: usize = 4;

/// Plays the script of a scenario in all its designs.
///
/// # Errors
/// If the scenario is not valid, or has no script.
pub fn play(player: &mut ScriptPlayer, scenario: Scenario) -> Result<Playback, ScenarioError> {
    Ok(playback_of(player.play(scenario)?, true))
}

/// Builds the playback of a scripted run. One that is not over yet has scenes, but no report and no findings.
pub(crate) fn playback_of(session: &Session, is_over: bool) -> Playback {
    let scenario = session.scenario().clone();
    let run = ShareLink { seed: scenario.seed, scenario, commands: Vec::new(), trace_hash: None, at: None };
    let layout = layout(session);
    let design = |(number, run)| {
        let design = played(run, Titles::of(&layout, Some(number as u8)))?;
        Some(Played { stores: Stores::of(run, &layout.clusters[number], &design), ..design })
    };
    let mut playback = Playback {
        designs: session.clusters().iter().enumerate().filter_map(design).collect(),
        link: run.encode().unwrap_or_default(),
        report: String::new(),
        end_ns: session.end().0,
        trace_hash: session.trace_hash(),
    };
    if is_over {
        playback.report = serde_json::to_string(&RunReport::of(session, None, None)).unwrap_or_default();
    } else {
        playback.designs.iter_mut().for_each(|design| design.findings.clear());
    }
    playback
}

/// Builds the drawable playback of a script in one cluster. `None` if the cluster recorded no snapshots.
pub(crate) fn played(run: &ClusterRun, titles: Titles) -> Option<Played> {
    let subject = Subject::of(run, Some(titles)).filter(|subject| !subject.runner.moments().is_empty())?;
    let (participants, runner) = (Participants::of(&subject), subject.runner);
    let mut builder = SceneBuilder {
        last_answers: vec![None; participants.ids.len()],
        keys: runner.focus().keys.iter().copied().take(KEYS_SHOWN_MAX).collect(),
        requests: Vec::new(),
        request_keys: Vec::new(),
        deadlocks: Vec::new(),
        subject: &subject,
        participants: &participants,
    };
    let mut scenes: Vec<Scene> =
        runner.moments().iter().enumerate().map(|(index, moment)| builder.scene(index, moment)).collect();
    add_captions(&mut scenes, &subject);
    add_waits(&mut scenes, &builder.requests, &builder.request_keys, &builder.deadlocks);
    let requests = builder.requests;
    let Participants { mut nodes, links, targets, .. } = participants;
    for (index, node) in nodes.iter_mut().enumerate() {
        node.rows = scenes.iter().map(|scene| scene.nodes[index].rows.len() as u8).max().unwrap_or(0);
    }
    let (name, order) = (run.name().to_string(), runner.order().to_vec());
    Some(Played {
        stores: Stores::default(),
        name,
        nodes,
        links,
        targets,
        scenes,
        order,
        requests,
        is_cut_short: runner.is_cut_short(),
        findings: subject.findings(),
    })
}

/// Attaches each step's caption to the scene in which the step completes, or in which the next step
/// interrupts it.
fn add_captions(scenes: &mut [Scene], subject: &Subject) {
    let (steps, mut sent) = (&subject.runner.script().steps, 0);
    for turn in scenes.chunk_by_mut(|one, next| one.place.steps_sent == next.place.steps_sent) {
        let sent_before = std::mem::replace(&mut sent, turn[0].place.steps_sent);
        let captions = subject.runner.order()[sent_before..sent].iter().map(|step| steps[*step].say.as_str());
        let is_last = sent == subject.runner.order().len()
            && !matches!(steps.last().map(|step| &step.action), Some(Action::Next(_)));
        let over = turn.iter().position(|scene| scene.is_turn && is_last).unwrap_or(turn.len() - 1);
        turn[over].caption = captions.filter(|caption| !caption.is_empty()).collect::<Vec<_>>().join(" ");
    }
}

/// Converts a cluster's snapshots into scenes in order, and tracks the clients' requests on the way.
struct SceneBuilder<'a> {
    subject: &'a Subject<'a>,
    participants: &'a Participants,
    /// The row keys that the playback currently displays.
    keys: Vec<KeyId>,
    /// The rows that show each client's latest answer, indexed by node.
    last_answers: Vec<Option<Vec<Row>>>,
    requests: Vec<Exchange>,
    /// The key of each request, and the indexes of the requests that were deadlock victims.
    request_keys: Vec<String>,
    deadlocks: Vec<usize>,
}

impl SceneBuilder<'_> {
    fn scene(&mut self, index: usize, moment: &Moment) -> Scene {
        let (subject, participants) = (self.subject, self.participants);
        moment.happenings.iter().for_each(|happening| self.on_event(index, happening));
        let steps = &subject.runner.script().steps;
        let fault = |step: &usize| match &steps[*step].action {
            Action::Do { fault, .. } => Some((*step, subject.fault(fault))),
            _ => None,
        };
        let is_cut = |link: &usize| {
            let (one, other) = (
                participants.ids[participants.links[*link].0],
                participants.ids[participants.links[*link].1],
            );
            moment.link_faults.iter().any(|fault| fault.cuts(one, other) || fault.cuts(other, one))
        };
        Scene {
            at_ns: moment.at.0,
            sentence: subject.sentence(moment),
            caption: String::new(),
            nodes: (0..participants.ids.len()).map(|node| self.node(node, moment)).collect(),
            messages: self.messages(moment),
            groups: subject.groups(moment),
            waits: Vec::new(),
            cuts: (0..participants.links.len()).filter(is_cut).collect(),
            faults: moment.faults.iter().filter_map(fault).collect(),
            has_other_faults: moment.has_other_faults,
            place: ScriptPosition { steps_sent: moment.steps_sent, since_step: moment.since_step },
            is_turn: moment.is_turn,
        }
    }

    /// Updates the list of requests, the shown keys and the clients' latest answers for one event.
    fn on_event(&mut self, scene: usize, happening: &ScriptEvent) {
        let (subject, runner) = (self.subject, self.subject.runner);
        match happening {
            ScriptEvent::Step { index, .. }
                if let Action::Send(request) = &runner.script().steps[*index].action =>
            {
                if let Some(key) = request.key.as_ref().filter(|_| runner.focus().keys.len() > KEYS_SHOWN_MAX)
                {
                    self.keys = runner.cast().key(key).into_iter().collect();
                }
                if request.statement().is_some() {
                    self.keys = runner.focus().keys.clone();
                }
                let Some(client) = runner
                    .cast()
                    .client(&request.client)
                    .and_then(|client| self.participants.index_of(client))
                else {
                    return;
                };
                let answer = runner.results()[*index].answer.as_ref();
                let is_it = |happening: &ScriptEvent| matches!(happening, ScriptEvent::Answered { answer: other, .. } if Some(other) == answer);
                let ended = runner
                    .moments()
                    .iter()
                    .skip(scene)
                    .position(|moment| moment.happenings.iter().any(is_it));
                let (words, tone) = answer
                    .map_or((text!("hand.answer.skipped").to_string(), Tone::Bad), |answer| {
                        subject.answer(answer)
                    });
                let ended = ended.or(answer.is_none().then_some(0)).map(|later| scene + later);
                let key = request.key.as_ref().and_then(|key| runner.cast().key(key));
                self.request_keys.push(key.map(|key| subject.key(key)).unwrap_or_default());
                if answer.is_some_and(|answer| answer.done.outcome == Outcome::Failed(Cause::Deadlock)) {
                    self.deadlocks.push(self.requests.len());
                }
                self.requests.push(Exchange {
                    client,
                    step: *index,
                    request: request.describe(),
                    sent: scene,
                    ended,
                    answer: words + &answer.map(|answer| subject.listed_rows(answer)).unwrap_or_default(),
                    tone,
                    leaves_open: self.is_open_after(client, &request.verb, answer),
                });
            }
            ScriptEvent::Answered { client, answer }
                if let Some(client) = self.participants.index_of(*client) =>
            {
                self.last_answers[client] = Some(self.rows_of(answer));
            }
            _ => {}
        }
    }

    /// Whether a client has a transaction open once this request has ended.
    fn is_open_after(&self, client: usize, verb: &Verb, answer: Option<&Answer>) -> bool {
        let was_open = self
            .requests
            .iter()
            .rfind(|earlier| earlier.client == client)
            .is_some_and(|earlier| earlier.leaves_open);
        let goes_on = answer.is_some_and(|answer| {
            matches!(answer.done.outcome, Outcome::Ok | Outcome::Failed(Cause::NoSuchRow))
        });
        goes_on && (*verb == Verb::Begin || was_open && !verb.controls_transaction())
    }

    /// Converts a client's answer into the lines that are drawn at that client.
    fn rows_of(&self, answer: &Answer) -> Vec<Row> {
        let (done, subject) = (answer.done, self.subject);
        let (words, _) = subject.answer(answer);
        let is_value = done.kind == OperationKind::Read && subject.statement_summary(answer).is_none();
        if !is_value || !done.outcome.is_ok() || answer.returned.len() > 1 {
            return vec![Row { note: words, ..Row::default() }];
        }
        let is_count =
            subject.run.blueprint().is_summed(done.key) || subject.run.blueprint().has_counters(done.key);
        let write = faultline_workload::operation::OperationId(if is_count { 0 } else { done.result.value });
        let chip = subject.chip(&Value { number: done.result.number, write, ..Value::default() });
        let note = if answer.is_stale { text!("hand.kept.old") } else { "" };
        vec![Row { key: subject.key(done.key), chip, note: note.to_string(), lock: None }]
    }

    fn node(&self, node: usize, moment: &Moment) -> Shown {
        let id = self.participants.ids[node];
        let NodeState { standing: process_state, is_primary, holdings, locks, raft, ballots } =
            &*moment.nodes[id.index()];
        // With several keys, the one of the latest ballot is shown.
        let latest =
            ballots.iter().filter(|(key, _)| self.keys.contains(key)).map(|(_, ballots)| ballots.0).max();
        let promised = latest.and_then(|ballot| self.subject.ballot(ballot));
        let office = raft.as_ref().map(crate::raft::short_office);
        let office = office.or(promised.map(|ballot| text!("hand.state.promised", ballot)));
        let has_peers = self
            .participants
            .nodes
            .iter()
            .filter(|other| other.group == self.participants.nodes[node].group)
            .count()
            > 1;
        let state = match (process_state, is_primary) {
            (ProcessState::Crashed, _) => text!("hand.state.crashed"),
            (ProcessState::Killed, _) => text!("hand.state.killed"),
            (ProcessState::Starting, _) => text!("hand.state.starting"),
            (ProcessState::Paused, _) => text!("hand.state.paused"),
            (ProcessState::Up, _) if let Some(office) = &office => office,
            (ProcessState::Up, Some(true)) if has_peers => text!("hand.state.primary"),
            (ProcessState::Up, Some(false)) => text!("hand.state.replica"),
            (ProcessState::Up, _) => "",
        };
        let held = holdings.iter().filter(|holding| self.keys.contains(&holding.key)).take(ROWS_MAX);
        let mut rows = self.subject.rows_with_notes(&held.collect::<Vec<_>>(), |holding| {
            let is_proposed = holding.keeping == StorageState::Proposed;
            let (_, (_, accepted)) = ballots.iter().find(|(key, _)| is_proposed && *key == holding.key)?;
            Some(text!("hand.kept.in-ballot", ballot = self.subject.ballot(*accepted)?))
        });
        let locks = locks.iter().filter(|lock| self.keys.contains(&lock.key));
        rows.extend(locks.take(LOCKS_MAX).map(|lock| Row {
            key: self.subject.key(lock.key),
            chip: Chip { hue: self.subject.hue(lock.owner), ..Chip::default() },
            note: self.subject.lock(lock),
            lock: Some(RowLock { is_exclusive: lock.is_exclusive, is_waiting: lock.is_waiting }),
        }));
        Shown {
            state: state.to_string(),
            is_down: *process_state != ProcessState::Up,
            is_primary: *process_state == ProcessState::Up && *is_primary == Some(true) && has_peers,
            acts: moment.happenings.iter().any(|happening| actor(happening) == Some(id)),
            rows: self.last_answers[node].clone().unwrap_or(rows),
        }
    }

    fn messages(&self, moment: &Moment) -> Vec<Message> {
        let steps = &self.subject.runner.script().steps;
        let mut all: Vec<(&UnderWay, Passage)> =
            moment.under_way.iter().map(|message| (message, message.passage)).collect();
        for happening in &moment.happenings {
            let lost = match happening {
                ScriptEvent::Step { index, messages } if matches!(steps[*index].action, Action::Lose(_)) => {
                    messages.as_slice()
                }
                ScriptEvent::Sent { message, .. }
                    if matches!(message.passage, Passage::Lost | Passage::Cut)
                        && !moment.under_way.contains(message) =>
                {
                    std::slice::from_ref(message)
                }
                ScriptEvent::Undelivered(message) => std::slice::from_ref(message),
                _ => &[],
            };
            all.extend(lost.iter().map(|message| (message, Passage::Lost)));
        }
        all.into_iter().filter_map(|(message, passage)| self.message(message, passage)).collect()
    }

    fn message(
        &self,
        UnderWay { from, to, cargo: payload, .. }: &UnderWay,
        passage: Passage,
    ) -> Option<Message> {
        let subject = self.subject;
        let chips: Vec<_> = payload
            .values
            .iter()
            .filter(|value| value.number.is_some())
            .map(|value| subject.chip(value))
            .collect();
        Some(Message {
            from: self.participants.index_of(*from)?,
            to: self.participants.index_of(*to)?,
            key: subject.runner.cast().label(payload.key).map(ToString::to_string).unwrap_or_default(),
            label: match payload.ballot.and_then(|ballot| subject.ballot(ballot)) {
                Some(ballot) => format!("{} #{ballot}", label(subject, payload)),
                None => label(subject, payload).to_string(),
            },
            hue: payload.operation.and_then(|id| subject.hue(id)).or(chips.first().and_then(|chip| chip.hue)),
            chips,
            state: match passage {
                Passage::Travels => MessageState::Travels,
                Passage::Held => MessageState::Held,
                Passage::Queued => MessageState::Queued,
                Passage::Cut => MessageState::Cut,
                Passage::Lost => MessageState::Lost,
            },
        })
    }
}

fn actor(happening: &ScriptEvent) -> Option<NodeId> {
    match *happening {
        ScriptEvent::Sent { ref message, .. } => Some(message.from),
        ScriptEvent::Holds { node, .. }
        | ScriptEvent::Forgot { node, .. }
        | ScriptEvent::Became { node, .. }
        | ScriptEvent::Promoted { node }
        | ScriptEvent::Raft { node, .. }
        | ScriptEvent::Degraded { node }
        | ScriptEvent::Balanced { balancer: node, .. }
        | ScriptEvent::Answered { client: node, .. }
        | ScriptEvent::WaitsForLock { client: node, .. }
        | ScriptEvent::InDoubt { node }
        | ScriptEvent::Decided { node }
        | ScriptEvent::Blocked { client: node } => Some(node),
        ScriptEvent::Step { .. }
        | ScriptEvent::Undelivered(_)
        | ScriptEvent::Waited { .. }
        | ScriptEvent::WritesLost { .. } => None,
    }
}
