//! Fault-injection tactics, drawn at random for each run. A run uses only a few, so that each is explored in depth
//! (swarm testing). Like probabilistic concurrency testing (Burckhardt et al., ASPLOS 2010), this relies on most bugs
//! needing only a few well-placed events.
//!
//! Tactics target the message types seen in earlier runs. Half of the filters pick one type uniformly, so a rare type,
//! such as a vote, is as likely a target as a heartbeat.

use crate::{Job, Kinds, Lab, MS};
use faultline_engine::Stream;
use faultline_lab_model::{FaultKind, MessageFault, Workload};

/// A range of durations in ms, sampled log-uniformly.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DurationRange(pub f64, pub f64);

impl DurationRange {
    pub const INSTANT: DurationRange = DurationRange(0.001, 0.001);

    pub fn draw(self, rng: &mut Stream) -> u64 {
        (self.0 * libm::pow(self.1 / self.0, rng.unit()) * MS as f64) as u64
    }
}

/// Selects the messages that trigger a tactic, by type, sender and receiver. A match triggers with probability `chance`.
#[derive(Clone, Debug)]
pub(crate) struct Trigger {
    /// The message type to match. `None` matches every type.
    pub kind: Option<String>,
    pub from: Option<u16>,
    pub to: Option<u16>,
    pub chance: f64,
}

impl Trigger {
    pub fn fires(&self, (from, to): (u16, u16), kind: &str, rng: &mut Stream) -> bool {
        self.kind.as_ref().is_none_or(|own| own == kind)
            && self.from.is_none_or(|own| own == from)
            && self.to.is_none_or(|own| own == to)
            && rng.chance(self.chance)
    }
}

/// A fault that disables one node: a partition, a crash or a pause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NodeFault {
    Isolate,
    /// A one-way partition that drops the node's outgoing messages.
    DropOutgoing,
    /// A one-way partition that drops the node's incoming messages.
    DropIncoming,
    Crash,
    Pause,
}

#[derive(Clone, Debug)]
pub(crate) enum Tactic {
    /// Crashes a node just after it sends a matching message. `with_all` crashes all other nodes too. With
    /// `if_unsynced`, only a message sent while the node has unsynced writes triggers the crash.
    CrashAfterSend {
        trigger: Trigger,
        down: DurationRange,
        with_all: bool,
        if_unsynced: bool,
    },
    /// Crashes a node whenever a matching message leaves it while it has unsynced writes, and reads from it after its restart.
    /// With `hide_peer`, all other faults then end and the message's receiver is disabled, so that it cannot restore what
    /// was lost. With `only_peer`, the node's messages to the others are lost, as if it had crashed during a broadcast.
    LoseUnsynced {
        trigger: Trigger,
        with_all: bool,
        hide_peer: Option<NodeFault>,
        only_peer: bool,
    },
    /// Lets a matching message and its reply through, sends a request to its sender, and loses all that the sender says
    /// from then on. So one leader after another is left with a change that no other node has.
    SilenceSender {
        trigger: Trigger,
    },
    /// Gives the sender of a matching message a long log, isolates it with more writes that it cannot commit, and lets
    /// the others commit different ones. It then has to catch up, in several batches if its program limits their size.
    DivergentLog {
        trigger: Trigger,
    },
    /// Stops a broadcast halfway, so that a write may reach only a minority. With `hide_peer`, the sender crashes, the one
    /// receiver is disabled, and the sender gets another write of that key. Otherwise the sender gets a read, and is
    /// isolated at the moment of its reply, with all that it was about to send.
    PartialWrite {
        trigger: Trigger,
        hide_peer: Option<NodeFault>,
    },
    /// Crashes one node more than ten times in a row, and sends it a request after each restart.
    CrashLoop,
    /// Duplicates matching messages, and delivers each copy before a sync that the original started can complete.
    Echo {
        trigger: Trigger,
    },
    CrashBeforeSync {
        node: Option<u16>,
        chance: f64,
        down: DurationRange,
    },
    /// Disables the sender of a matching message after `wait` and restores the previously disabled node, then ignores
    /// messages for `cooldown`.
    IsolateSender {
        trigger: Trigger,
        wait: DurationRange,
        cooldown: DurationRange,
        node_fault: NodeFault,
    },
    /// Loses, delays or duplicates matching messages.
    MessageFault {
        trigger: Trigger,
        fate: MessageFault,
        delay: DurationRange,
    },
    /// Keeps one node disabled, so that the rest may be a bare majority. When a node crashes after sending a message, or
    /// receives a delayed one, that message's peer becomes the disabled node, and so cannot repair the damage.
    BareMajority {
        wait: DurationRange,
        node_fault: NodeFault,
    },
    /// Delays a message and disables its receiver until just before delivery. By then the other nodes have moved on.
    DelayAndIsolate {
        trigger: Trigger,
        node_fault: NodeFault,
    },
    /// Delays or duplicates one message between nodes. Writes to its sender shortly before the late delivery, which may undo
    /// that write, and disables the sender just after it.
    RollBack {
        fate: MessageFault,
        node_fault: NodeFault,
    },
    /// Disables a node for longer than a failover takes, writes elsewhere, and reads from the node the moment it is back.
    StaleNode {
        node_fault: NodeFault,
    },
    /// Partitions two groups of nodes for most of the run. A node in neither group reaches both.
    Partition {
        sides: [Vec<u16>; 2],
    },
    /// Sets a node's clock back, so that a request or a restart sees the same timestamp as an earlier one.
    RepeatTimestamp {
        every: DurationRange,
        crashes: bool,
    },
    /// Disables a random node at random intervals. If `node_fault` is `None`, shifts the node's clock instead.
    Random {
        every: DurationRange,
        lasts: DurationRange,
        node_fault: Option<NodeFault>,
    },
}

pub(crate) fn pick<T: Clone>(rng: &mut Stream, choices: &[T]) -> T {
    choices[rng.below(choices.len() as u32) as usize].clone()
}

struct Draw<'a> {
    lab: &'a Lab,
    kinds: &'a Kinds,
    rng: &'a mut Stream,
    /// The node targeted by those of the run's tactics that name a specific node.
    focus: u16,
}

/// Draws the tactics of one run, using only the fault kinds that the lab allows.
pub(crate) fn draw(lab: &Lab, job: &Job, rng: &mut Stream) -> Vec<Tactic> {
    let (focus, count) = (rng.below(lab.nodes.into()) as u16, pick(rng, &[1, 1, 1, 1, 2, 2, 2, 3]));
    let mut draw = Draw { lab, kinds: &job.kinds, rng, focus };
    if job.is_at_crash_point {
        return vec![draw.lose_unsynced(None)];
    }
    // Other tactics would interfere with these pairs, so some runs use a pair alone.
    let pair = match draw.rng.below(100) {
        0..8 => draw.stale_message(),
        8..14 => draw.crashing_bridge(),
        14..22 => draw.early_acknowledgement(),
        22..27 => draw.second_reply(),
        27..31 => draw.stale_node(),
        31..37 => draw.silenced_leaders(),
        37..41 => draw.crash_loop(),
        41..49 => draw.partial_write(),
        49..51 => draw.divergent_log(),
        _ => None,
    };
    if let Some(pair) = pair {
        return pair;
    }
    let mut tactics = Vec::from_iter((0..ATTEMPTS).filter_map(|_| draw.tactic()).take(count));
    let crashes = tactics.iter().any(|tactic| matches!(tactic, Tactic::CrashAfterSend { .. }));
    let delays = tactics.iter().any(|tactic| {
        matches!(tactic, Tactic::MessageFault { fate: MessageFault::Held | MessageFault::Duplicated, .. })
    });
    let cuts = tactics.iter().any(|tactic| {
        matches!(
            tactic,
            Tactic::IsolateSender { .. } | Tactic::DelayAndIsolate { .. } | Tactic::Partition { .. }
        )
    });
    // If one node is the only bridge between two groups, any state that it loses in a crash matters.
    if crashes && draw.rng.chance(0.3) {
        tactics.extend(draw.partition());
    } else if (crashes || delays) && !cuts && draw.rng.chance(0.6) {
        tactics.extend(
            draw.node_fault()
                .map(|node_fault| Tactic::BareMajority { wait: DurationRange(0.5, 30.0), node_fault }),
        );
    }
    tactics
}

/// Maximum number of attempts to draw a run's tactics. Many draws fail in a lab that allows few fault kinds.
const ATTEMPTS: usize = 40;

impl Draw<'_> {
    fn allowed(&self, kind: FaultKind) -> Option<()> {
        self.lab.faults.contains(&kind).then_some(())
    }

    fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        pick(self.rng, choices)
    }

    fn focus(&mut self, chance: f64) -> Option<u16> {
        self.rng.chance(chance).then_some(self.focus)
    }

    fn any_kind(&mut self) -> Option<String> {
        self.kinds.keys().nth(self.rng.below(self.kinds.len().max(1) as u32) as usize).cloned()
    }

    /// Returns the most frequent message type other than replies. Such messages come from the most active node.
    fn busiest_kind(&self) -> Option<String> {
        self.kinds
            .iter()
            .filter(|(_, (_, is_reply))| !is_reply)
            .max_by_key(|(_, (count, _))| *count)
            .map(|(kind, _)| kind.clone())
    }

    fn trigger(&mut self, chances: &[f64]) -> Trigger {
        let kind = if self.rng.chance(0.5) { self.any_kind() } else { None };
        Trigger { kind, from: None, to: None, chance: self.pick(chances) }
    }

    fn node_fault(&mut self) -> Option<NodeFault> {
        use NodeFault::*;
        let node_fault = self.pick(&[
            Isolate,
            Isolate,
            Isolate,
            Isolate,
            Isolate,
            DropOutgoing,
            DropIncoming,
            Crash,
            Crash,
            Pause,
        ]);
        let kind = match node_fault {
            Isolate | DropOutgoing | DropIncoming => FaultKind::Partition,
            Crash => FaultKind::Crash,
            Pause => FaultKind::Pause,
        };
        self.allowed(kind).map(|()| node_fault)
    }

    fn partition(&mut self) -> Option<Tactic> {
        self.allowed(FaultKind::Partition)?;
        let mut others = Vec::from_iter((0..self.lab.nodes).filter(|node| *node != self.focus));
        let turn = self.rng.below(others.len().max(1) as u32) as usize;
        others.rotate_left(turn);
        let half = others.split_off(others.len() / 2);
        (!others.is_empty()).then_some(Tactic::Partition { sides: [others, half] })
    }

    /// Returns tactics that make one node the only bridge between two partitions, and crash that node after it sends a
    /// message.
    fn crashing_bridge(&mut self) -> Option<Vec<Tactic>> {
        self.allowed(FaultKind::Crash)?;
        let trigger =
            Trigger { kind: None, from: Some(self.focus), to: None, chance: self.pick(&[1.0, 0.5]) };
        let crash = Tactic::CrashAfterSend {
            trigger,
            down: DurationRange(1.0, 20.0),
            with_all: false,
            if_unsynced: false,
        };
        Some(vec![crash, self.partition()?])
    }

    fn lose_unsynced(&mut self, kind: Option<String>) -> Tactic {
        let hide_peer = self.node_fault().unwrap_or(NodeFault::Crash);
        Tactic::LoseUnsynced {
            trigger: Trigger { kind, from: None, to: None, chance: 1.0 },
            with_all: self.rng.chance(0.2),
            hide_peer: self.rng.chance(0.6).then_some(hide_peer),
            only_peer: self.allowed(FaultKind::Loss).is_some() && self.rng.chance(0.5),
        }
    }

    /// Returns tactics that expose a node which acknowledges a message, or its duplicate, before its sync completes:
    /// they crash that node, and keep others disabled so that a quorum depends on its acknowledgement.
    fn early_acknowledgement(&mut self) -> Option<Vec<Tactic>> {
        self.allowed(FaultKind::Crash)?;
        let echo = self
            .allowed(FaultKind::Duplicate)
            .map(|()| Tactic::Echo { trigger: self.trigger(&[1.0, 1.0, 0.3]) });
        let kind = if self.rng.chance(0.6) { self.any_kind() } else { None };
        let absence = if self.rng.chance(0.3) {
            self.partition()
        } else {
            self.node_fault()
                .map(|node_fault| Tactic::BareMajority { wait: DurationRange(0.5, 30.0), node_fault })
        };
        Some([echo, Some(self.lose_unsynced(kind)), absence].into_iter().flatten().collect())
    }

    /// Returns tactics that duplicate one type of request and lose half of its replies, so that the sender often acts
    /// on the reply to the duplicate.
    fn second_reply(&mut self) -> Option<Vec<Tactic>> {
        self.allowed(FaultKind::Duplicate)?;
        self.allowed(FaultKind::Loss)?;
        let requests = Vec::from_iter(self.kinds.keys().filter_map(|kind| kind.strip_suffix("_ok")));
        let request = (!requests.is_empty()).then(|| self.pick(&requests))?;
        let trigger = |kind: String, chance| Trigger { kind: Some(kind), from: None, to: None, chance };
        let echo = Tactic::Echo { trigger: trigger(request.to_string(), 1.0) };
        let loss = Tactic::MessageFault {
            trigger: trigger(format!("{request}_ok"), 0.5),
            fate: MessageFault::Lost,
            delay: DurationRange::INSTANT,
        };
        Some([echo, loss].into_iter().chain(self.partition()).collect())
    }

    fn silenced_leaders(&mut self) -> Option<Vec<Tactic>> {
        self.allowed(FaultKind::Loss)?;
        self.allowed(FaultKind::Partition)?;
        let trigger = Trigger { kind: self.busiest_kind(), from: None, to: None, chance: 0.5 };
        (self.lab.workload == Workload::LinKv).then(|| vec![Tactic::SilenceSender { trigger }])
    }

    fn divergent_log(&mut self) -> Option<Vec<Tactic>> {
        self.allowed(FaultKind::Partition)?;
        let trigger = Trigger { kind: self.busiest_kind(), from: None, to: None, chance: 0.3 };
        (self.lab.workload == Workload::LinKv).then(|| vec![Tactic::DivergentLog { trigger }])
    }

    fn partial_write(&mut self) -> Option<Vec<Tactic>> {
        (self.lab.workload == Workload::Register).then_some(())?;
        self.allowed(FaultKind::Loss)?;
        self.allowed(FaultKind::Partition)?;
        let requests =
            Vec::from_iter(self.kinds.iter().filter(|(_, (_, is_reply))| !is_reply).map(|(kind, _)| kind));
        let kind = (!requests.is_empty()).then(|| self.pick(&requests).clone());
        let crashes = self.allowed(FaultKind::Crash).is_some() && self.rng.chance(0.5);
        let trigger = Trigger { kind, from: None, to: None, chance: 0.5 };
        Some(vec![Tactic::PartialWrite { trigger, hide_peer: crashes.then_some(NodeFault::Isolate) }])
    }

    /// Only ids depend on the number of restarts, and restarts are costly for larger programs.
    fn crash_loop(&mut self) -> Option<Vec<Tactic>> {
        self.allowed(FaultKind::Crash)?;
        (self.lab.workload == Workload::UniqueIds).then(|| vec![Tactic::CrashLoop])
    }

    fn stale_node(&mut self) -> Option<Vec<Tactic>> {
        let pause =
            self.allowed(FaultKind::Pause).filter(|()| self.rng.chance(0.6)).map(|()| NodeFault::Pause);
        Some(vec![Tactic::StaleNode { node_fault: pause.or_else(|| self.node_fault())? }])
    }

    /// Returns tactics that delay or duplicate messages while one node is kept disabled. Just after a stale
    /// delivery, the sender may replace the disabled node. Two nodes are a bare majority without one.
    fn stale_message(&mut self) -> Option<Vec<Tactic>> {
        let (fate, fault) = self.pick(&[
            (MessageFault::Held, FaultKind::Reorder),
            (MessageFault::Duplicated, FaultKind::Duplicate),
        ]);
        self.allowed(fault)?;
        if self.lab.nodes == 2 {
            return Some(vec![Tactic::RollBack { fate, node_fault: self.node_fault()? }]);
        }
        let kind = if self.rng.chance(0.6) { self.busiest_kind() } else { self.any_kind() };
        let trigger = Trigger { kind, from: None, to: None, chance: self.pick(&[0.15, 0.4]) };
        let swap_victim =
            Tactic::BareMajority { wait: DurationRange(0.1, 5.0), node_fault: self.node_fault()? };
        Some(vec![Tactic::MessageFault { trigger, fate, delay: DurationRange(150.0, 800.0) }, swap_victim])
    }

    fn tactic(&mut self) -> Option<Tactic> {
        let down =
            self.pick(&[DurationRange(1.0, 20.0), DurationRange(1.0, 20.0), DurationRange(5.0, 1_500.0)]);
        Some(match self.rng.below(25) {
            0..=3 | 20 | 21 => {
                self.allowed(FaultKind::Crash)?;
                let if_unsynced = self.rng.chance(0.4);
                let chances: &[f64] = if if_unsynced { &[1.0, 0.4] } else { &[1.0, 0.5, 0.15, 0.03] };
                let trigger = Trigger { from: self.focus(0.6), ..self.trigger(chances) };
                Tactic::CrashAfterSend { trigger, down, with_all: self.rng.chance(0.2), if_unsynced }
            }
            4 => {
                self.allowed(FaultKind::Crash)?;
                Tactic::CrashBeforeSync { node: self.focus(0.3), chance: self.pick(&[0.5, 0.15, 0.03]), down }
            }
            5..=10 => {
                let kind = if self.rng.chance(0.8) { self.busiest_kind() } else { self.any_kind() };
                Tactic::IsolateSender {
                    trigger: Trigger { kind, from: None, to: None, chance: self.pick(&[1.0, 1.0, 1.0, 0.2]) },
                    wait: self.pick(&[
                        DurationRange(0.5, 40.0),
                        DurationRange(15.0, 100.0),
                        DurationRange(15.0, 100.0),
                        DurationRange(20.0, 500.0),
                    ]),
                    cooldown: self.pick(&[
                        DurationRange(10.0, 300.0),
                        DurationRange(150.0, 300.0),
                        DurationRange(150.0, 300.0),
                    ]),
                    node_fault: self.node_fault()?,
                }
            }
            11..=15 => {
                let (fate, kind) = self.pick(&[
                    (MessageFault::Lost, FaultKind::Loss),
                    (MessageFault::Held, FaultKind::Reorder),
                    (MessageFault::Held, FaultKind::Reorder),
                    (MessageFault::Duplicated, FaultKind::Duplicate),
                ]);
                self.allowed(kind)?;
                let mut trigger = self.trigger(&[0.9, 0.5, 0.3, 0.1]);
                (trigger.from, trigger.to) = self.pick(&[
                    (None, None),
                    (None, None),
                    (None, Some(self.focus)),
                    (Some(self.focus), None),
                ]);
                Tactic::MessageFault {
                    trigger,
                    fate,
                    delay: self.pick(&[
                        DurationRange(2.0, 60.0),
                        DurationRange(20.0, 400.0),
                        DurationRange(100.0, 2_000.0),
                    ]),
                }
            }
            22 | 23 => {
                self.allowed(FaultKind::Reorder)?;
                let trigger = Trigger {
                    kind: self.any_kind(),
                    from: None,
                    to: None,
                    chance: self.pick(&[1.0, 1.0, 0.3]),
                };
                Tactic::DelayAndIsolate {
                    trigger,
                    node_fault: self
                        .node_fault()
                        .filter(|node_fault| *node_fault != NodeFault::DropOutgoing)?,
                }
            }
            16 => self.partition()?,
            24 => {
                self.allowed(FaultKind::Clock)?;
                let crashes = self.rng.chance(0.6) && self.allowed(FaultKind::Crash).is_some();
                Tactic::RepeatTimestamp { every: DurationRange(200.0, 1_500.0), crashes }
            }
            17 => {
                self.allowed(FaultKind::Clock)?;
                Tactic::Random {
                    every: DurationRange(50.0, 1_500.0),
                    lasts: DurationRange::INSTANT,
                    node_fault: None,
                }
            }
            _ => Tactic::Random {
                every: DurationRange(50.0, 1_500.0),
                lasts: DurationRange(20.0, 2_500.0),
                node_fault: Some(self.node_fault()?),
            },
        })
    }
}
