//! The faults that people choose from: what each is called and looks like, whom it can hit, and what it asks.
//!
//! The first page draws [`Kind::face`]; [`Kind::questions`] belongs to the form, which is loaded when it opens.

use super::draft::Draft;
use faultline_engine::Distribution;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_scenario::names::{BROKER, READER};
use faultline_session::frame::Layout;
use faultline_texts::text;

/// What is seen of a fault before it is chosen.
#[derive(Clone, Copy)]
pub struct Face {
    pub shelf: Shelf,
    pub effect: Effect,
    /// Its name in scenario files.
    pub name: &'static str,
    pub icon: &'static str,
    pub title: &'static str,
}

/// Where it is offered.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Shelf {
    /// What happens to machines and processes.
    Nodes,
    /// What happens to messages and to the load.
    Traffic,
    /// What somebody does on purpose.
    Operators,
    /// Offered only where a cluster has a counting service.
    Service,
}

/// What it does by itself.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    Breaks,
    /// An operator asks for it, and nothing has to stop for it.
    Changes,
}

/// One row a fault, in the order in which they are offered.
macro_rules! kinds {
    ($($kind:ident: $shelf:ident, $effect:ident, $name:literal, $icon:literal, $title:expr;)*) => {
        /// One thing that can be done to a run.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum Kind {
            $($kind,)*
        }

        impl Kind {
            const ALL: &[Kind] = &[$(Kind::$kind),*];

            /// What it is called and looks like.
            pub fn face(self) -> Face {
                match self {
                    $(Kind::$kind => Face {
                        shelf: Shelf::$shelf, effect: Effect::$effect, name: $name, icon: $icon, title: $title,
                    },)*
                }
            }
        }
    };
}

kinds! {
    Partition: Traffic, Breaks, "partition", "partition", text!("faults.partition");
    Crash: Nodes, Breaks, "crash", "crash", text!("faults.crash");
    Kill: Nodes, Breaks, "kill", "kill", text!("faults.kill");
    Pause: Nodes, Breaks, "pause", "pause_node", text!("faults.pause");
    SlowMachine: Nodes, Breaks, "slow_machine", "slow_machine", text!("faults.slow-machine");
    Loss: Traffic, Breaks, "loss", "loss", text!("faults.loss");
    ClockSkew: Nodes, Breaks, "clock_skew", "clock_skew", text!("faults.clock-skew");
    LoadSpike: Traffic, Breaks, "load_spike", "load_spike", text!("faults.load-spike");
    HotKey: Traffic, Breaks, "hot_key", "hot_key", text!("faults.hot-key");
    Restart: Nodes, Breaks, "restart", "restart_node", text!("faults.restart");
    SlowDisk: Nodes, Breaks, "slow_disk", "slow_disk", text!("faults.slow-disk");
    Errors: Nodes, Breaks, "errors", "warning", text!("faults.errors");
    ClockDrift: Nodes, Breaks, "clock_drift", "clock_skew", text!("faults.clock-drift");
    OneWayCut: Traffic, Breaks, "one_way_cut", "one_way_cut", text!("faults.one-way-cut");
    Delay: Traffic, Breaks, "delay", "delay", text!("faults.delay");
    Duplication: Traffic, Breaks, "duplication", "duplication", text!("faults.duplication");
    Split: Operators, Changes, "split", "split", text!("faults.split");
    Merge: Operators, Changes, "merge", "merge", text!("faults.merge");
    SchemaChange: Operators, Changes, "schema_change", "schema_change", text!("faults.schema-change");
    Restore: Operators, Changes, "restore", "restore", text!("faults.restore");
    Join: Operators, Changes, "join", "split", text!("faults.join");
    Leave: Operators, Changes, "leave", "merge", text!("faults.leave");
    Replace: Operators, Changes, "replace", "restore", text!("faults.replace");
    Promote: Operators, Changes, "promote", "restore", text!("faults.promote");
    Switchover: Operators, Changes, "switchover", "restart_node", text!("faults.switchover");
    ElectionTimeout: Operators, Changes, "election_timeout", "clock_skew", text!("faults.election-timeout");
    RemoveVoter: Operators, Changes, "remove_voter", "merge", text!("faults.remove-voter");
    Rebuild: Operators, Changes, "rebuild", "restore", text!("faults.rebuild");
    LongTransaction: Operators, Changes, "long_transaction", "pause_node", text!("faults.long-transaction");
    KillWorker: Service, Breaks, "kill", "kill", text!("faults.kill-worker");
    ScaleWorkers: Service, Changes, "scale_workers", "split", text!("faults.scale-workers");
    DatabaseDown: Service, Breaks, "partition", "partition", text!("faults.database-down");
    SlowDatabase: Service, Breaks, "slow_machine", "slow_machine", text!("faults.slow-database");
    Poison: Service, Changes, "poison", "warning", text!("faults.poison");
    Rebalance: Service, Changes, "rebalance", "split", text!("faults.rebalance");
    CountingBug: Service, Changes, "counting_bug", "bad", text!("faults.counting-bug");
    Recount: Service, Changes, "recount", "restart_node", text!("faults.recount");
    Rename: Service, Changes, "rename", "file", text!("faults.rename");
    AddField: Service, Changes, "add_field", "schema_change", text!("faults.add-field");
}

/// What a fault asks before it begins, and what becomes of the answers.
pub struct Questions {
    /// What it means, in one sentence.
    pub meaning: &'static str,
    pub whom: Whom,
    pub amounts: Option<Amounts>,
    pub place: Option<Place>,
    pub lasts: Lasts,
    /// The fault, or what is still missing, in words.
    pub fault: fn(&Draft, &Layout) -> Result<FaultSpec, &'static str>,
}

/// Whom it can hit.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Whom {
    /// That is no question.
    Given,
    /// Two sides that do not reach each other.
    Sides,
    /// Some nodes.
    Nodes,
    /// Messages from somewhere to somewhere; at first from anywhere.
    Way,
    /// The same; at first from the first zone.
    WayFromZone,
    /// A node of a ring, at first one that stands by.
    Spare,
    /// A node of a ring.
    RingNode,
    /// A node of a ring, and who takes its place.
    RingNodeAndSpare,
}

/// How long it lasts, as the form proposes it.
#[derive(Clone, Copy, PartialEq)]
pub enum Lasts {
    /// As long as the fault before it.
    AsBefore,
    Ms(f64),
    /// It is over as soon as it is done.
    NotAtAll,
}

/// What else has to be chosen of a shard that changes: the question, what can be answered, which comes first.
#[derive(Clone, Copy)]
pub struct Place {
    pub question: &'static str,
    pub choices: &'static [&'static str],
    pub default: &'static str,
}

/// Amounts to choose from: their unit, the amounts, and which comes first.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Amounts {
    pub question: &'static str,
    pub choices: &'static [f64],
    pub default: f64,
    pub prefix: &'static str,
    pub unit: &'static str,
}

impl Kind {
    /// Those of a shelf.
    pub fn on(shelf: Shelf) -> impl Iterator<Item = Kind> {
        Kind::ALL.iter().copied().filter(move |kind| kind.face().shelf == shelf)
    }

    /// Those on the shelf of counting that can happen in a run whose workers count.
    pub fn of_counting(layout: &Layout) -> Vec<Kind> {
        let has = |role: &str| {
            layout.clusters.iter().flat_map(|cluster| &cluster.nodes).any(|node| node.role == role)
        };
        let applies = |kind: &Kind| match kind {
            Kind::DatabaseDown | Kind::SlowDatabase | Kind::Rename | Kind::AddField => has(READER),
            Kind::Rebalance => has(BROKER),
            _ => true,
        };
        Kind::on(Shelf::Service).filter(applies).collect()
    }

    /// The one that is meant by a name of scenario files.
    pub fn named(name: &str) -> Option<Kind> {
        Kind::ALL.iter().copied().find(|kind| kind.face().name == name)
    }

    /// What its form asks.
    pub fn questions(self) -> Questions {
        // Shards and devices are numbers without a unit.
        let numbers = |question, choices, default| amounts(question, choices, default, "", "");
        let slower = |choices, default| amounts(text!("faults.how-slow"), choices, default, "", "×");
        let percent = |question, choices, default| amounts(question, choices, default, "", " %");
        let shard = || numbers(text!("faults.which-shard"), &[1.0, 2.0, 3.0, 4.0], 1.0);
        match self {
            Kind::Partition => ask(text!("faults.partition-about"), Whom::Sides, |draft, layout| {
                Ok(FaultSpec::Partition { groups: draft.sides(layout)? })
            }),
            Kind::Crash => ask(text!("faults.crash-about"), Whom::Nodes, |draft, layout| {
                Ok(FaultSpec::Crash { nodes: draft.nodes(layout)?, disk_lost: draft.disk_lost })
            }),
            Kind::Kill => ask(text!("faults.kill-about"), Whom::Nodes, |draft, layout| {
                Ok(FaultSpec::Kill { nodes: draft.nodes(layout)? })
            }),
            Kind::Pause => ask(text!("faults.pause-about"), Whom::Nodes, |draft, layout| {
                Ok(FaultSpec::Pause { nodes: draft.nodes(layout)? })
            }),
            Kind::SlowMachine => ask(text!("faults.slow-machine-about"), Whom::Nodes, |draft, layout| {
                Ok(FaultSpec::SlowMachine { nodes: draft.nodes(layout)?, factor: draft.amount })
            })
            .with(slower(&[2.0, 5.0, 10.0, 50.0], 10.0)),
            Kind::Loss => ask(text!("faults.loss-about"), Whom::Way, |draft, layout| {
                let (from, to) = draft.way(layout)?;
                Ok(FaultSpec::Loss { from, to, probability: draft.share() })
            })
            .with(percent(text!("faults.how-many-lost"), &[1.0, 5.0, 20.0, 50.0], 20.0)),
            Kind::ClockSkew => ask(text!("faults.clock-skew-about"), Whom::Nodes, |draft, layout| {
                Ok(FaultSpec::ClockSkew { nodes: draft.nodes(layout)?, offset_ms: draft.amount })
            })
            .with(amounts(
                text!("faults.how-wrong"),
                &[-5_000.0, -500.0, 500.0, 5_000.0],
                5_000.0,
                "+",
                " ms",
            )),
            Kind::ClockDrift => ask(text!("faults.clock-drift-about"), Whom::Nodes, |draft, layout| {
                Ok(FaultSpec::ClockDrift { nodes: draft.nodes(layout)?, rate: draft.amount })
            })
            .with(amounts(text!("faults.how-fast"), &[0.1, 0.5, 2.0, 10.0], 0.1, "×", "")),
            Kind::ElectionTimeout => {
                ask(text!("faults.election-timeout-about"), Whom::Nodes, |draft, layout| {
                    Ok(FaultSpec::ElectionTimeout { nodes: draft.nodes(layout)? })
                })
                .lasting(Lasts::NotAtAll)
            }
            Kind::RemoveVoter => ask(text!("faults.remove-voter-about"), Whom::Nodes, |draft, layout| {
                let node =
                    draft.nodes(layout)?.nodes.into_iter().next().ok_or(text!("faults.choose-server"))?;
                Ok(FaultSpec::RemoveVoter { node })
            }),
            Kind::LoadSpike => ask(text!("faults.load-spike-about"), Whom::Given, |draft, _| {
                Ok(FaultSpec::LoadSpike { factor: draft.amount })
            })
            .with(amounts(text!("faults.how-much-more"), &[2.0, 4.0, 8.0, 16.0], 4.0, "×", "")),
            Kind::HotKey => ask(text!("faults.hot-key-about"), Whom::Given, |draft, _| {
                Ok(FaultSpec::HotKey { share: draft.share() })
            })
            .with(percent(text!("faults.how-hot"), &[20.0, 50.0, 90.0], 50.0)),
            Kind::Restart => ask(text!("faults.restart-about"), Whom::Nodes, |draft, layout| {
                Ok(FaultSpec::Restart { nodes: draft.nodes(layout)? })
            })
            .lasting(Lasts::NotAtAll),
            Kind::SlowDisk => ask(text!("faults.slow-disk-about"), Whom::Nodes, |draft, layout| {
                Ok(FaultSpec::SlowDisk { nodes: draft.nodes(layout)?, factor: draft.amount })
            })
            .with(slower(&[5.0, 20.0, 100.0], 20.0)),
            Kind::Errors => ask(text!("faults.errors-about"), Whom::Nodes, |draft, layout| {
                Ok(FaultSpec::Errors { nodes: draft.nodes(layout)?, share: draft.share() })
            })
            .with(percent(text!("faults.how-many"), &[5.0, 20.0, 50.0, 100.0], 20.0)),
            Kind::OneWayCut => ask(text!("faults.one-way-cut-about"), Whom::WayFromZone, |draft, layout| {
                let (from, to) = draft.way(layout)?;
                Ok(FaultSpec::OneWayCut { from, to: draft.apart_from(layout, to) })
            }),
            Kind::Delay => ask(text!("faults.delay-about"), Whom::Way, |draft, layout| {
                let (from, to) = draft.way(layout)?;
                Ok(FaultSpec::Delay { from, to, extra: Distribution::constant_ms(draft.amount) })
            })
            .with(amounts(
                text!("faults.how-late"),
                &[10.0, 50.0, 200.0, 1_000.0],
                50.0,
                "",
                " ms",
            )),
            Kind::Duplication => ask(text!("faults.duplication-about"), Whom::Way, |draft, layout| {
                let (from, to) = draft.way(layout)?;
                Ok(FaultSpec::Duplication { from, to, probability: draft.share() })
            })
            .with(percent(text!("faults.how-many-twice"), &[5.0, 20.0, 50.0], 20.0)),
            Kind::Split => ask(text!("faults.split-about"), Whom::Given, |draft, _| {
                Ok(FaultSpec::Split { shard: draft.amount as u16, at: draft.from.clone() })
            })
            .with(shard())
            .at(text!("faults.from-where"), &["D", "G", "J", "N", "Q", "T", "80"], "N"),
            Kind::Merge => ask(text!("faults.merge-about"), Whom::Given, |draft, _| {
                let into = draft.from.parse().map_err(|_| text!("faults.choose-into"))?;
                Ok(FaultSpec::Merge { shard: draft.amount as u16, into })
            })
            .with(shard())
            .at(text!("faults.into-which"), &["1", "2", "3", "4"], "2"),
            Kind::SchemaChange => ask(text!("faults.schema-change-about"), Whom::Given, |draft, _| {
                Ok(FaultSpec::SchemaChange { shard: draft.amount as u16 })
            })
            .with(shard()),
            Kind::Restore => ask(text!("faults.restore-about"), Whom::Given, |draft, _| {
                let back_ms = draft.from.parse().ok().map(|seconds: u32| f64::from(seconds) * 1e3);
                Ok(FaultSpec::Restore { shard: draft.amount as u16, back_ms })
            })
            .with(shard())
            .at(text!("faults.how-far-back"), &["newest", "1", "5", "10", "30"], "newest"),
            Kind::Join => ask(text!("faults.join-about"), Whom::Spare, |draft, _| {
                Ok(FaultSpec::Join { node: draft.ring_node()? })
            }),
            Kind::Leave => ask(text!("faults.leave-about"), Whom::RingNode, |draft, _| {
                Ok(FaultSpec::Leave { node: draft.ring_node()? })
            }),
            Kind::Replace => ask(text!("faults.replace-about"), Whom::RingNodeAndSpare, |draft, _| {
                Ok(FaultSpec::Replace { node: draft.ring_node()?, by: draft.spare()? })
            }),
            Kind::Promote => ask(text!("faults.promote-about"), Whom::Nodes, |draft, layout| {
                let mut servers = draft.nodes(layout)?.nodes.into_iter();
                let node = servers.next().ok_or(text!("faults.choose-server"))?;
                Ok(FaultSpec::Promote { node })
            })
            .lasting(Lasts::NotAtAll),
            Kind::Switchover => ask(text!("faults.switchover-about"), Whom::Given, |draft, _| {
                Ok(FaultSpec::Switchover { shard: draft.amount as u16 })
            })
            .with(shard())
            .lasting(Lasts::NotAtAll),
            Kind::Rebuild => ask(text!("faults.rebuild-about"), Whom::Given, |draft, _| {
                Ok(FaultSpec::Rebuild { shard: draft.amount as u16 })
            })
            .with(shard())
            .lasting(Lasts::NotAtAll),
            Kind::LongTransaction => ask(text!("faults.long-transaction-about"), Whom::Given, |draft, _| {
                Ok(FaultSpec::LongTransaction { shard: draft.amount as u16 })
            })
            .with(shard()),
            Kind::KillWorker => ask(text!("faults.kill-worker-about"), Whom::Given, |draft, _| {
                let nodes = Selector::node(&format!("worker-{}", draft.amount));
                Ok(FaultSpec::Kill { nodes })
            })
            .with(numbers(text!("faults.which-worker"), &[1.0, 2.0, 3.0, 4.0], 1.0)),
            Kind::ScaleWorkers => ask(text!("faults.scale-workers-about"), Whom::Given, |draft, _| {
                Ok(FaultSpec::ScaleWorkers { workers: draft.amount as u32 })
            })
            .with(numbers(text!("faults.how-many"), &[1.0, 2.0, 4.0, 6.0, 8.0], 2.0)),
            Kind::DatabaseDown => ask(text!("faults.database-down-about"), Whom::Given, |_, layout| {
                let sides = [&["worker", "reader"], &["query-proxy", "ring-node"]];
                Ok(FaultSpec::Partition { groups: sides.map(|roles| of_roles(layout, roles)).into() })
            })
            .lasting(Lasts::Ms(30_000.0)),
            Kind::SlowDatabase => ask(text!("faults.slow-database-about"), Whom::Given, |draft, layout| {
                let nodes = of_roles(layout, &["mysql", "ring-node"]);
                Ok(FaultSpec::SlowMachine { nodes, factor: draft.amount })
            })
            .with(slower(&[5.0, 20.0, 100.0], 20.0)),
            Kind::Poison => ask(text!("faults.poison-about"), Whom::Given, |draft, _| {
                Ok(FaultSpec::Poison { share: draft.share() })
            })
            .with(percent(text!("faults.how-many"), &[0.1, 1.0, 10.0, 100.0], 1.0)),
            Kind::Rebalance => {
                ask(text!("faults.rebalance-about"), Whom::Given, |_, _| Ok(FaultSpec::Rebalance {}))
                    .lasting(Lasts::NotAtAll)
            }
            Kind::CountingBug => ask(text!("faults.counting-bug-about"), Whom::Given, |draft, _| {
                Ok(FaultSpec::CountingBug { device: draft.amount as u8 })
            })
            .with(numbers(text!("faults.which-device"), &[0.0, 1.0, 2.0, 3.0], 2.0)),
            Kind::Recount => {
                ask(text!("faults.recount-about"), Whom::Given, |_, _| Ok(FaultSpec::Recount {}))
                    .lasting(Lasts::NotAtAll)
            }
            Kind::Rename => ask(text!("faults.rename-about"), Whom::Given, |draft, _| {
                Ok(FaultSpec::Rename { channel: draft.amount as u32 })
            })
            .with(numbers(text!("faults.which-channel"), &[0.0, 1.0, 2.0, 3.0], 1.0))
            .lasting(Lasts::NotAtAll),
            Kind::AddField => ask(text!("faults.add-field-about"), Whom::Given, |_, _| {
                Ok(FaultSpec::AddField { readers_after_ms: 10_000.0 })
            }),
        }
    }
}

/// Questions of a fault that lasts as long as the one before it, and has no more to choose.
fn ask(
    meaning: &'static str,
    whom: Whom,
    fault: fn(&Draft, &Layout) -> Result<FaultSpec, &'static str>,
) -> Questions {
    Questions { meaning, whom, amounts: None, place: None, lasts: Lasts::AsBefore, fault }
}

impl Questions {
    fn with(self, amounts: Amounts) -> Questions {
        Questions { amounts: Some(amounts), ..self }
    }

    fn at(
        self,
        question: &'static str,
        choices: &'static [&'static str],
        default: &'static str,
    ) -> Questions {
        Questions { place: Some(Place { question, choices, default }), ..self }
    }

    fn lasting(self, lasts: Lasts) -> Questions {
        Questions { lasts, ..self }
    }
}

fn amounts(
    question: &'static str,
    choices: &'static [f64],
    default: f64,
    prefix: &'static str,
    unit: &'static str,
) -> Amounts {
    Amounts { question, choices, default, prefix, unit }
}

/// Those of some roles that are there.
fn of_roles(layout: &Layout, roles: &[&str]) -> Selector {
    let is_there = |role: &&&str| {
        layout.clusters.iter().flat_map(|cluster| &cluster.nodes).any(|node| node.role == **role)
    };
    Selector {
        roles: roles.iter().filter(is_there).map(|role| role.to_string()).collect(),
        ..Selector::default()
    }
}

impl Amounts {
    /// One of its choices, in words.
    pub fn describe(&self, amount: f64) -> String {
        let prefix = if self.prefix == "+" && amount < 0.0 { "" } else { self.prefix };
        // A true minus sign is as wide as the plus.
        format!("{prefix}{amount}{}", self.unit).replace('-', "−")
    }
}
