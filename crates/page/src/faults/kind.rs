//! The catalogue of faults: each fault's name, icon, possible targets and parameters.
//!
//! The initial download includes [`Kind::appearance`]; [`Kind::questions`] belongs to the form, which is loaded
//! when it opens.

use super::draft::Draft;
use faultline_engine::Distribution;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_scenario::names::{BROKER, READER};
use faultline_texts::text;
use faultline_words::frame::Layout;

/// How a fault appears in menus: its category, icon and title.
#[derive(Clone, Copy)]
pub struct Appearance {
    pub category: Category,
    pub effect: Effect,
    /// The fault's name in scenario files.
    pub name: &'static str,
    pub icon: &'static str,
    pub title: &'static str,
}

/// The menu category in which a fault is listed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Category {
    /// Faults of machines and processes.
    Nodes,
    /// Faults of the network and changes in load.
    Traffic,
    /// Deliberate operator actions.
    Operators,
    /// Faults offered only for a cluster with a counting service.
    Service,
}

/// Whether a fault is a failure or a planned change.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Effect {
    Breaks,
    /// A planned change that need not interrupt anything.
    Changes,
}

/// Defines the fault kinds from a table with one row per fault, in menu order.
macro_rules! kinds {
    ($($kind:ident: $category:ident, $effect:ident, $name:literal, $icon:literal, $title:expr;)*) => {
        /// A kind of fault or operator action that the user can inject into a run.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum Kind {
            $($kind,)*
        }

        impl Kind {
            const ALL: &[Kind] = &[$(Kind::$kind),*];

            /// Returns the fault's category, name, icon and title.
            pub fn appearance(self) -> Appearance {
                match self {
                    $(Kind::$kind => Appearance {
                        category: Category::$category, effect: Effect::$effect, name: $name, icon: $icon, title: $title,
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
    Deploy: Operators, Changes, "deploy", "restart_node", text!("faults.deploy");
    Split: Operators, Changes, "split", "split", text!("faults.split");
    Merge: Operators, Changes, "merge", "merge", text!("faults.merge");
    SchemaChange: Operators, Changes, "schema_change", "schema_change", text!("faults.schema-change");
    Sql: Operators, Changes, "sql", "file", text!("faults.sql");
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
    SkipAhead: Operators, Changes, "skip_ahead", "clock_skew", text!("faults.skip-ahead");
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

/// The inputs of a fault's form, and the function that builds the fault from them.
pub struct Questions {
    /// A one-sentence explanation of the fault.
    pub meaning: &'static str,
    pub target_kind: TargetKind,
    pub amounts: Option<Amounts>,
    pub place: Option<ExtraChoice>,
    pub default_duration: DefaultDuration,
    /// Builds the fault, or returns a message that says which input is missing.
    pub fault: fn(&Draft, &Layout) -> Result<FaultSpec, &'static str>,
}

/// The kind of target that a fault's form asks for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum TargetKind {
    /// The form asks for no target.
    Given,
    /// The two sides of a network partition.
    Sides,
    /// A set of nodes.
    Nodes,
    /// The fault targets messages between chosen senders and receivers, by default any node.
    Link,
    /// The fault targets messages between chosen senders and receivers, with the first zone as the default
    /// sender.
    LinkFromZone,
    /// The fault targets a node of a hash ring, by default a spare.
    Spare,
    /// The fault targets a node of a hash ring.
    RingNode,
    /// A ring node and the spare that replaces it.
    RingNodeAndSpare,
}

/// The default duration in a fault's form.
#[derive(Clone, Copy, PartialEq)]
pub enum DefaultDuration {
    /// The duration chosen for the previous fault.
    AsBefore,
    Ms(f64),
    UntilLifted,
    /// The fault is instantaneous and has no duration.
    NotAtAll,
}

/// An extra choice for a shard operation, such as the split key: its prompt, options and default.
#[derive(Clone, Copy)]
pub struct ExtraChoice {
    pub question: &'static str,
    pub choices: &'static [&'static str],
    pub default: &'static str,
}

/// A fault's numeric parameter: its prompt, options, default and unit.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Amounts {
    pub question: &'static str,
    pub choices: &'static [f64],
    pub default: f64,
    pub prefix: &'static str,
    pub unit: &'static str,
}

impl Kind {
    /// Returns the fault kinds in a menu category.
    pub fn on(category: Category) -> impl Iterator<Item = Kind> {
        Kind::ALL.iter().copied().filter(move |kind| kind.appearance().category == category)
    }

    /// Returns the counting-service faults that apply to a run. Empty if it has no counting workers.
    pub fn of_counting(run: &faultline_page_state::run::Run) -> Vec<Kind> {
        let (layout, counts) =
            (&run.layout, run.clusters.iter().any(|cluster| !cluster.partitions.is_empty()));
        let has = |role: &str| {
            layout.clusters.iter().flat_map(|cluster| &cluster.nodes).any(|node| node.role == role)
        };
        let applies = |kind: &Kind| match kind {
            _ if !counts => false,
            Kind::DatabaseDown | Kind::SlowDatabase | Kind::Rename | Kind::AddField => has(READER),
            Kind::Rebalance => has(BROKER),
            _ => true,
        };
        Kind::on(Category::Service).filter(applies).collect()
    }

    /// Returns the first fault kind with this name in scenario files.
    pub fn named(name: &str) -> Option<Kind> {
        Kind::ALL.iter().copied().find(|kind| kind.appearance().name == name)
    }

    /// Returns the definition of the fault's form.
    pub fn questions(self) -> Questions {
        // Shards and devices are numbers without a unit. The form lists the shards that the design has.
        let numbers = |question, choices, default| amounts(question, choices, default, "", "");
        let slower = |choices, default| amounts(text!("faults.how-slow"), choices, default, "", "×");
        let percent = |question, choices, default| amounts(question, choices, default, "", " %");
        let shard = || numbers(text!("faults.which-shard"), &[], 1.0);
        match self {
            Kind::Partition => ask(text!("faults.partition-about"), TargetKind::Sides, |draft, layout| {
                Ok(FaultSpec::Partition { groups: draft.sides(layout)? })
            }),
            Kind::Crash => ask(text!("faults.crash-about"), TargetKind::Nodes, |draft, layout| {
                Ok(FaultSpec::Crash { nodes: draft.nodes(layout)?, disk_lost: draft.disk_lost })
            }),
            Kind::Kill => ask(text!("faults.kill-about"), TargetKind::Nodes, |draft, layout| {
                Ok(FaultSpec::Kill { nodes: draft.nodes(layout)? })
            }),
            Kind::Pause => ask(text!("faults.pause-about"), TargetKind::Nodes, |draft, layout| {
                Ok(FaultSpec::Pause { nodes: draft.nodes(layout)? })
            }),
            Kind::SlowMachine => {
                ask(text!("faults.slow-machine-about"), TargetKind::Nodes, |draft, layout| {
                    Ok(FaultSpec::SlowMachine { nodes: draft.nodes(layout)?, factor: draft.amount })
                })
                .with(slower(&[2.0, 5.0, 10.0, 50.0], 10.0))
            }
            Kind::Loss => ask(text!("faults.loss-about"), TargetKind::Link, |draft, layout| {
                let (from, to) = draft.way(layout)?;
                Ok(FaultSpec::Loss { from, to, probability: draft.share() })
            })
            .with(percent(text!("faults.how-many-lost"), &[1.0, 5.0, 20.0, 50.0], 20.0)),
            Kind::ClockSkew => ask(text!("faults.clock-skew-about"), TargetKind::Nodes, |draft, layout| {
                Ok(FaultSpec::ClockSkew { nodes: draft.nodes(layout)?, offset_ms: draft.amount })
            })
            .with(amounts(
                text!("faults.how-wrong"),
                &[-5_000.0, -500.0, 500.0, 5_000.0],
                5_000.0,
                "+",
                " ms",
            )),
            Kind::ClockDrift => ask(text!("faults.clock-drift-about"), TargetKind::Nodes, |draft, layout| {
                Ok(FaultSpec::ClockDrift { nodes: draft.nodes(layout)?, rate: draft.amount })
            })
            .with(amounts(text!("faults.how-fast"), &[0.1, 0.5, 2.0, 10.0], 0.1, "×", "")),
            Kind::ElectionTimeout => {
                ask(text!("faults.election-timeout-about"), TargetKind::Nodes, |draft, layout| {
                    Ok(FaultSpec::ElectionTimeout { nodes: draft.nodes(layout)? })
                })
                .lasting(DefaultDuration::NotAtAll)
            }
            Kind::RemoveVoter => {
                ask(text!("faults.remove-voter-about"), TargetKind::Nodes, |draft, layout| {
                    let node =
                        draft.nodes(layout)?.nodes.into_iter().next().ok_or(text!("faults.choose-server"))?;
                    Ok(FaultSpec::RemoveVoter { node })
                })
            }
            Kind::Deploy => ask(text!("faults.deploy-about"), TargetKind::Given, super::deploy::fault)
                .lasting(DefaultDuration::UntilLifted),
            Kind::LoadSpike => ask(text!("faults.load-spike-about"), TargetKind::Given, |draft, _| {
                Ok(FaultSpec::LoadSpike { factor: draft.amount })
            })
            .with(amounts(text!("faults.how-much-more"), &[2.0, 4.0, 8.0, 16.0], 4.0, "×", "")),
            Kind::HotKey => ask(text!("faults.hot-key-about"), TargetKind::Given, |draft, _| {
                Ok(FaultSpec::HotKey { share: draft.share() })
            })
            .with(percent(text!("faults.how-hot"), &[20.0, 50.0, 90.0], 50.0)),
            Kind::Restart => ask(text!("faults.restart-about"), TargetKind::Nodes, |draft, layout| {
                Ok(FaultSpec::Restart { nodes: draft.nodes(layout)? })
            })
            .lasting(DefaultDuration::NotAtAll),
            Kind::SlowDisk => ask(text!("faults.slow-disk-about"), TargetKind::Nodes, |draft, layout| {
                Ok(FaultSpec::SlowDisk { nodes: draft.nodes(layout)?, factor: draft.amount })
            })
            .with(slower(&[5.0, 20.0, 100.0], 20.0)),
            Kind::Errors => ask(text!("faults.errors-about"), TargetKind::Nodes, |draft, layout| {
                Ok(FaultSpec::Errors { nodes: draft.nodes(layout)?, share: draft.share() })
            })
            .with(percent(text!("faults.how-many"), &[5.0, 20.0, 50.0, 100.0], 20.0)),
            Kind::OneWayCut => {
                ask(text!("faults.one-way-cut-about"), TargetKind::LinkFromZone, |draft, layout| {
                    let (from, to) = draft.way(layout)?;
                    Ok(FaultSpec::OneWayCut { from, to: draft.apart_from(layout, to) })
                })
            }
            Kind::Delay => ask(text!("faults.delay-about"), TargetKind::Link, |draft, layout| {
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
            Kind::Duplication => ask(text!("faults.duplication-about"), TargetKind::Link, |draft, layout| {
                let (from, to) = draft.way(layout)?;
                Ok(FaultSpec::Duplication { from, to, probability: draft.share() })
            })
            .with(percent(text!("faults.how-many-twice"), &[5.0, 20.0, 50.0], 20.0)),
            Kind::Split => ask(text!("faults.split-about"), TargetKind::Given, |draft, _| {
                Ok(FaultSpec::Split { shard: draft.amount as u16, at: draft.from.clone(), database: None })
            })
            .with(shard())
            .at(text!("faults.from-where"), &["D", "G", "J", "N", "Q", "T", "80"], "N"),
            Kind::Merge => ask(text!("faults.merge-about"), TargetKind::Given, |draft, _| {
                let into = draft.from.parse().map_err(|_| text!("faults.choose-into"))?;
                Ok(FaultSpec::Merge { shard: draft.amount as u16, into, database: None })
            })
            .with(shard())
            .at(text!("faults.into-which"), &[], "2"),
            Kind::SchemaChange => ask(text!("faults.schema-change-about"), TargetKind::Given, |draft, _| {
                Ok(FaultSpec::SchemaChange { shard: draft.amount as u16, database: None })
            })
            .with(shard()),
            Kind::Sql => ask(text!("faults.sql-about"), TargetKind::Given, |draft, _| {
                let statement = Some(draft.statement.trim()).filter(|own| !own.is_empty());
                Ok(FaultSpec::Sql {
                    statement: statement.ok_or(text!("faults.type-statement"))?.to_string(),
                    database: None,
                })
            })
            .lasting(DefaultDuration::NotAtAll),
            Kind::SkipAhead => {
                ask(text!("faults.skip-ahead-about"), TargetKind::Given, |_, _| Ok(FaultSpec::SkipAhead {}))
                    .lasting(DefaultDuration::NotAtAll)
            }
            Kind::Restore => ask(text!("faults.restore-about"), TargetKind::Given, |draft, _| {
                let back_ms = draft.from.parse().ok().map(|seconds: u32| f64::from(seconds) * 1e3);
                Ok(FaultSpec::Restore { shard: draft.amount as u16, back_ms, database: None })
            })
            .with(shard())
            .at(text!("faults.how-far-back"), &["newest", "1", "5", "10", "30"], "newest"),
            Kind::Join => ask(text!("faults.join-about"), TargetKind::Spare, |draft, _| {
                Ok(FaultSpec::Join { node: draft.ring_node()? })
            }),
            Kind::Leave => ask(text!("faults.leave-about"), TargetKind::RingNode, |draft, _| {
                Ok(FaultSpec::Leave { node: draft.ring_node()? })
            }),
            Kind::Replace => ask(text!("faults.replace-about"), TargetKind::RingNodeAndSpare, |draft, _| {
                Ok(FaultSpec::Replace { node: draft.ring_node()?, by: draft.spare()? })
            }),
            Kind::Promote => ask(text!("faults.promote-about"), TargetKind::Nodes, |draft, layout| {
                let mut servers = draft.nodes(layout)?.nodes.into_iter();
                let node = servers.next().ok_or(text!("faults.choose-server"))?;
                Ok(FaultSpec::Promote { node })
            })
            .lasting(DefaultDuration::NotAtAll),
            Kind::Switchover => ask(text!("faults.switchover-about"), TargetKind::Given, |draft, _| {
                Ok(FaultSpec::Switchover { shard: draft.amount as u16, database: None })
            })
            .with(shard())
            .lasting(DefaultDuration::NotAtAll),
            Kind::Rebuild => ask(text!("faults.rebuild-about"), TargetKind::Given, |draft, _| {
                Ok(FaultSpec::Rebuild { shard: draft.amount as u16, database: None })
            })
            .with(shard())
            .lasting(DefaultDuration::NotAtAll),
            Kind::LongTransaction => {
                ask(text!("faults.long-transaction-about"), TargetKind::Given, |draft, _| {
                    Ok(FaultSpec::LongTransaction { shard: draft.amount as u16, database: None })
                })
                .with(shard())
            }
            Kind::KillWorker => ask(text!("faults.kill-worker-about"), TargetKind::Given, |draft, _| {
                let nodes = Selector::node(&format!("worker-{}", draft.amount));
                Ok(FaultSpec::Kill { nodes })
            })
            .with(numbers(text!("faults.which-worker"), &[1.0, 2.0, 3.0, 4.0], 1.0)),
            Kind::ScaleWorkers => ask(text!("faults.scale-workers-about"), TargetKind::Given, |draft, _| {
                Ok(FaultSpec::ScaleWorkers { workers: draft.amount as u32 })
            })
            .with(numbers(text!("faults.how-many"), &[1.0, 2.0, 4.0, 6.0, 8.0], 2.0)),
            Kind::DatabaseDown => ask(text!("faults.database-down-about"), TargetKind::Given, |_, layout| {
                let sides = [&["worker", "reader"], &["query-proxy", "ring-node"]];
                Ok(FaultSpec::Partition { groups: sides.map(|roles| of_roles(layout, roles)).into() })
            })
            .lasting(DefaultDuration::Ms(30_000.0)),
            Kind::SlowDatabase => {
                ask(text!("faults.slow-database-about"), TargetKind::Given, |draft, layout| {
                    let nodes = of_roles(layout, &["mysql", "ring-node"]);
                    Ok(FaultSpec::SlowMachine { nodes, factor: draft.amount })
                })
                .with(slower(&[5.0, 20.0, 100.0], 20.0))
            }
            Kind::Poison => ask(text!("faults.poison-about"), TargetKind::Given, |draft, _| {
                Ok(FaultSpec::Poison { share: draft.share() })
            })
            .with(percent(text!("faults.how-many"), &[0.1, 1.0, 10.0, 100.0], 1.0)),
            Kind::Rebalance => {
                ask(text!("faults.rebalance-about"), TargetKind::Given, |_, _| Ok(FaultSpec::Rebalance {}))
                    .lasting(DefaultDuration::NotAtAll)
            }
            Kind::CountingBug => ask(text!("faults.counting-bug-about"), TargetKind::Given, |draft, _| {
                Ok(FaultSpec::CountingBug { device: draft.amount as u8 })
            })
            .with(numbers(text!("faults.which-device"), &[0.0, 1.0, 2.0, 3.0], 2.0)),
            Kind::Recount => {
                ask(text!("faults.recount-about"), TargetKind::Given, |_, _| Ok(FaultSpec::Recount {}))
                    .lasting(DefaultDuration::NotAtAll)
            }
            Kind::Rename => ask(text!("faults.rename-about"), TargetKind::Given, |draft, _| {
                Ok(FaultSpec::Rename { channel: draft.amount as u32 })
            })
            .with(numbers(text!("faults.which-channel"), &[0.0, 1.0, 2.0, 3.0], 1.0))
            .lasting(DefaultDuration::NotAtAll),
            Kind::AddField => ask(text!("faults.add-field-about"), TargetKind::Given, |_, _| {
                Ok(FaultSpec::AddField { readers_after_ms: 10_000.0 })
            }),
        }
    }
}

/// Creates a fault form with no extra parameters, whose duration defaults to the previous fault's.
fn ask(
    meaning: &'static str,
    target_kind: TargetKind,
    fault: fn(&Draft, &Layout) -> Result<FaultSpec, &'static str>,
) -> Questions {
    Questions {
        meaning,
        target_kind,
        amounts: None,
        place: None,
        default_duration: DefaultDuration::AsBefore,
        fault,
    }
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
        Questions { place: Some(ExtraChoice { question, choices, default }), ..self }
    }

    fn lasting(self, default_duration: DefaultDuration) -> Questions {
        Questions { default_duration, ..self }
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

/// Returns a selector for those of `roles` that exist in the layout.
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
    /// Formats an amount with its prefix and unit.
    pub fn describe(&self, amount: f64) -> String {
        let prefix = if self.prefix == "+" && amount < 0.0 { "" } else { self.prefix };
        // A true minus sign is as wide as the plus.
        format!("{prefix}{amount}{}", self.unit).replace('-', "−")
    }
}
