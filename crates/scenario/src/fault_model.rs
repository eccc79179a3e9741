//! A fault model says which faults may happen: which kinds, how many, to which nodes, and for how long.
//!
//! The search tries only schedules (lists of faults with their times) that the model allows. A design that survived the
//! search can still be broken by other faults.
//!
//! Simplified:
//! - Every fault ends. A crashed machine or a killed process comes back. This takes at most 15 seconds, or as long
//!   as the design needs to notice the fault and to fail over, unless the model sets another time.
//! - A cut is one fault, even if it cuts many links. A crash of two machines is two faults, unless the model is about
//!   zones.
//! - A slow machine is 10 to 1,000 times slower, a clock is up to 30 seconds wrong, and a spike is 2 to 5 times the load.
//! - All schedules are tried with the same traffic. Another seed gives other traffic.
//!
//! Left out:
//! - Bugs, wrong settings, mistakes of people, and attacks.
//! - Disks that are full, return wrong data, or only pretend to have written.
//! - Clocks that run too fast or too slowly, unless the design has Raft shards. There they run up to 20 times too fast or
//!   too slowly. Elsewhere a wrong clock is off by a fixed time.
//! - Crashes of the users' own machines and of the object store.
//! - People who help. Nobody promotes a replica by hand.

use super::document::read;
use super::error::UnknownName;
use super::fault::FaultSpec;
use super::kind::Kind as PartKind;
use super::roles;
use faultline_texts_core::{separator, text};
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Upper limit on the number of faults in one schedule.
pub const FAULTS_MAX: u32 = 8;
/// The longest fault that a model can allow: ten minutes.
pub const LONGEST_MS_MAX: f64 = 600_000.0;

/// The longest fault of a model that sets none, unless the design has longer timers.
pub const USUAL_LONGEST_MS: f64 = 15_000.0;

/// A kind of fault that a model can allow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    Crash,
    Kill,
    Pause,
    Cut,
    OneWayCut,
    Loss,
    Slow,
    Clock,
    Spike,
    DiskLost,
}

use Kind::*;

impl Kind {
    pub const ALL: [Kind; 10] = [Crash, Kill, Pause, Cut, OneWayCut, Loss, Slow, Clock, Spike, DiskLost];

    /// Returns the kind of a fault; `None` if no fault model covers the fault, as for operator actions.
    pub fn of(fault: &FaultSpec) -> Option<Kind> {
        Some(match fault {
            FaultSpec::Crash { disk_lost: false, .. } => Crash,
            FaultSpec::Crash { disk_lost: true, .. } => DiskLost,
            FaultSpec::Kill { .. } => Kill,
            FaultSpec::Pause { .. } => Pause,
            FaultSpec::SlowMachine { .. } | FaultSpec::SlowDisk { .. } => Slow,
            FaultSpec::Partition { .. } => Cut,
            FaultSpec::OneWayCut { .. } => OneWayCut,
            FaultSpec::Loss { .. } => Loss,
            FaultSpec::ClockSkew { .. } | FaultSpec::ClockDrift { .. } => Clock,
            FaultSpec::LoadSpike { .. } => Spike,
            _ => return None,
        })
    }

    /// Returns whether faults of this kind act on the network between two sets of nodes.
    pub fn has_sides(self) -> bool {
        matches!(self, Cut | OneWayCut | Loss)
    }

    /// Returns the fault kind's display name in the plural, such as `crashes`.
    pub fn describe(self) -> &'static str {
        match self {
            Crash => text!("model.kind.crash"),
            Kill => text!("model.kind.kill"),
            Pause => text!("model.kind.pause"),
            Cut => text!("model.kind.cut"),
            OneWayCut => text!("model.kind.one-way-cut"),
            Loss => text!("model.kind.loss"),
            Slow => text!("model.kind.slow"),
            Clock => text!("model.kind.clock"),
            Spike => text!("model.kind.spike"),
            DiskLost => text!("model.kind.disk-lost"),
        }
    }
}

/// The faults that a search may inject. A file gives either these fields or the name of a built-in model.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields, default)]
pub struct FaultModel {
    pub kinds: Vec<Kind>,
    /// Maximum number of simultaneous faults.
    pub at_a_time: u32,
    /// Maximum number of faults in one schedule.
    pub in_all: u32,
    /// Whether every fault hits a whole zone.
    pub zones: bool,
    /// Parts, roles or nodes that faults may hit; all, if the list is empty.
    pub only: Vec<String>,
    /// Parts, roles or nodes that no fault targets. They can still be on the other side of a network
    /// partition.
    pub spare: Vec<String>,
    pub shortest_ms: f64,
    /// If it is `None`, faults last up to [`USUAL_LONGEST_MS`], and some outlast the design's own timers.
    pub longest_ms: Option<f64>,
}

impl Default for FaultModel {
    fn default() -> FaultModel {
        FaultModel {
            kinds: vec![Crash, Pause, Cut],
            at_a_time: 2,
            in_all: 3,
            zones: false,
            only: Vec::new(),
            spare: Vec::new(),
            shortest_ms: 500.0,
            longest_ms: None,
        }
    }
}

impl FaultModel {
    /// Returns the built-in fault models, each with its name and title. The first is the default.
    pub fn ready_made() -> [(&'static str, &'static str, FaultModel); 8] {
        let of = |kinds: &[Kind], at_a_time, in_all| FaultModel {
            kinds: kinds.to_vec(),
            at_a_time,
            in_all,
            ..FaultModel::default()
        };
        [
            ("usual", text!("model.usual"), FaultModel::default()),
            ("one-crash", text!("model.one-crash"), of(&[Crash], 1, 1)),
            ("one-kill", text!("model.one-kill"), of(&[Kill], 1, 1)),
            ("one-machine-at-a-time", text!("model.one-machine"), of(&[Crash, Pause, Slow], 1, 3)),
            ("one-zone", text!("model.one-zone"), FaultModel { zones: true, ..of(&[Crash, Cut], 1, 1) }),
            ("any-cut", text!("model.any-cut"), of(&[Cut, OneWayCut], 2, 3)),
            ("everything-but-lost-disks", text!("model.but-disks"), of(&Kind::ALL[..9], 3, 4)),
            ("everything", text!("model.everything"), of(&Kind::ALL, 3, 4)),
        ]
    }

    /// Returns the built-in fault model with this name. `one-machine` is short for `one-machine-at-a-time`.
    pub fn named(name: &str) -> Result<FaultModel, String> {
        let all = FaultModel::ready_made();
        let found = all.iter().find(|(own, ..)| *own == name || own.strip_suffix("-at-a-time") == Some(name));
        found.map(|(.., model)| model.clone()).ok_or_else(|| {
            UnknownName::new("fault model", name, all.iter().map(|(name, ..)| name.to_string()).collect())
                .to_string()
        })
    }

    /// Parses a list of fault kinds such as `crash,cut` into a model with the default limits.
    pub fn of_kinds(list: &str) -> Result<FaultModel, String> {
        let kinds = read(&list.split(',').map(str::trim).collect()).map_err(|error| error.message)?;
        Ok(FaultModel { kinds, ..FaultModel::default() })
    }

    /// Returns how long a fault can last whatever the design's timers are.
    pub fn usual_longest_ms(&self) -> f64 {
        self.longest_ms.unwrap_or(USUAL_LONGEST_MS)
    }

    /// Returns the model without the longer faults that a design's timers would add.
    #[must_use]
    pub fn with_fixed_durations(&self) -> FaultModel {
        FaultModel { longest_ms: Some(self.usual_longest_ms()), ..self.clone() }
    }

    /// Validates the model's counts and durations. Names are checked later, against a design.
    pub fn check(&self) -> Result<(), String> {
        if self.kinds.is_empty() {
            return Err(text!("model.no-kinds").to_string());
        }
        for (name, number) in [("at_a_time", self.at_a_time), ("in_all", self.in_all)] {
            if !(1..=FAULTS_MAX).contains(&number) {
                return Err(text!("refusal.model-range", name, value = number, most = FAULTS_MAX));
            }
        }
        let spans = [
            ("longest_ms", self.usual_longest_ms(), LONGEST_MS_MAX),
            ("shortest_ms", self.shortest_ms, self.usual_longest_ms()),
        ];
        for (name, ms, most) in spans {
            if !(1.0..=most).contains(&ms) {
                return Err(text!("refusal.model-range", name, value = ms, most));
            }
        }
        Ok(())
    }

    /// Returns sentences that describe the faults which the model allows.
    pub fn describe(&self) -> String {
        let kinds: Vec<&str> = self.kinds.iter().map(|kind| kind.describe()).collect();
        let (kinds, least, seconds) =
            (kinds.join(separator()), self.shortest_ms / 1e3, self.usual_longest_ms() / 1e3);
        let mut sentences = vec![match self.in_all {
            1 => text!("model.allows-one", kinds, least, seconds),
            in_all => {
                text!("model.allows", kinds, at_a_time = self.at_a_time.min(in_all), in_all, least, seconds)
            }
        }];
        sentences.extend(self.longest_ms.is_none().then(|| text!("model.outlasts").to_string()));
        sentences.extend(self.zones.then(|| text!("model.zones").to_string()));
        sentences.extend((!self.only.is_empty()).then(|| text!("model.only", names = in_words(&self.only))));
        sentences
            .extend((!self.spare.is_empty()).then(|| text!("model.spare", names = in_words(&self.spare))));
        sentences.extend((!self.kinds.contains(&DiskLost)).then(|| text!("model.disks").to_string()));
        sentences.join(" ")
    }
}

/// Joins names of parts, nodes and roles for display. A role that stands for a kind of part gets that kind's
/// title on the board.
fn in_words(list: &[String]) -> String {
    let untitled = [roles::CLIENT, roles::COLLECTOR, roles::READER, roles::OBJECT_STORE, roles::INDEX_NODE];
    let title = |name: &str| {
        let kind = PartKind::ALL.into_iter().find(|kind| kind.spec().role == name);
        kind.filter(|_| !untitled.contains(&name)).map(PartKind::title)
    };
    list.iter().map(|name| title(name).unwrap_or(name)).collect::<Vec<&str>>().join(separator())
}

impl Serialize for FaultModel {
    fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        FaultModel::serialize(self, to)
    }
}

impl<'de> Deserialize<'de> for FaultModel {
    fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<FaultModel, D::Error> {
        #[derive(Deserialize)]
        #[serde(transparent)]
        struct Fields(#[serde(with = "FaultModel")] FaultModel);

        let model = match Value::deserialize(from)? {
            Value::String(name) => FaultModel::named(&name),
            fields => read(&fields).map(|Fields(model)| model).map_err(|error| error.message),
        };
        model.and_then(|model| model.check().map(|()| model)).map_err(serde::de::Error::custom)
    }
}
