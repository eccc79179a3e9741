//! Causes as a player names them: a location and a kind of fault. Converts between causes and a scenario's
//! faults.

use faultline_cluster::directory::Directory;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_texts::text;
use serde::{Deserialize, Serialize};
use strum::VariantArray as _;

/// Default fault magnitudes, such as a slowdown factor, for simulating a wrong diagnosis of another kind than
/// the real fault.
const SLOW_FACTOR: f64 = 20.0;
const CLOCK_OFFSET_MS: f64 = 2_000.0;
const SPIKE_FACTOR: f64 = 3.0;

/// The location of a fault: a machine, a zone or the users.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Location {
    Machine(String),
    Zone(String),
    Users,
}

/// The kind of fault that a player can diagnose.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, strum_macros::VariantArray)]
pub enum CauseKind {
    /// The machine crashed, with or without losing its disk.
    Crash,
    /// The process was killed, and its machine stayed up.
    Kill,
    Pause,
    Slow,
    /// The network was cut, in one direction or both.
    Cut,
    Clock,
    Spike,
}

/// A player's diagnosis of one fault: its location and kind.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cause {
    pub place: Location,
    pub kind: CauseKind,
}

/// An injected fault, described by the diagnoses that count as correct.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hidden {
    /// The locations accepted as correct, at least one. A network partition between two machines has two, as
    /// does a machine that is alone in its zone.
    pub places: Vec<Location>,
    pub kind: CauseKind,
}

impl Location {
    /// Returns all locations of a design that a diagnosis can name.
    pub fn all(directory: &Directory) -> Vec<Location> {
        let machines = directory.machines(&Selector::all());
        let machines = machines.iter().map(|node| Location::Machine(directory.names[node.index()].clone()));
        let zones =
            directory.zone_names.iter().filter(|zone| !directory.machines(&Selector::zone(zone)).is_empty());
        machines.chain(zones.cloned().map(Location::Zone)).chain([Location::Users]).collect()
    }

    pub fn label(&self) -> String {
        match self {
            Location::Machine(name) => name.clone(),
            Location::Zone(zone) => text!("on_call.place.zone", zone),
            Location::Users => text!("on_call.place.users").to_string(),
        }
    }

    fn selector(&self) -> Selector {
        match self {
            Location::Machine(name) => Selector::node(name),
            Location::Zone(name) => Selector::zone(name),
            Location::Users => Selector::default(),
        }
    }
}

impl CauseKind {
    pub const ALL: [CauseKind; CauseKind::VARIANTS.len()] = *CauseKind::VARIANTS.first_chunk().unwrap();

    pub fn label(self) -> &'static str {
        match self {
            CauseKind::Crash => text!("on_call.kind.crash"),
            CauseKind::Kill => text!("on_call.kind.kill"),
            CauseKind::Pause => text!("on_call.kind.pause"),
            CauseKind::Slow => text!("on_call.kind.slow"),
            CauseKind::Cut => text!("on_call.kind.cut"),
            CauseKind::Clock => text!("on_call.kind.clock"),
            CauseKind::Spike => text!("on_call.kind.spike"),
        }
    }
}

impl Cause {
    pub fn label(&self) -> String {
        text!("on_call.cause", place = self.place.label(), kind = self.kind.label())
    }

    /// Converts the diagnosis to a fault. It copies the strength of the `real` fault if that is of the same
    /// kind.
    pub fn fault(&self, real: &FaultSpec, directory: &Directory) -> FaultSpec {
        let nodes = self.place.selector();
        match (self.kind, real) {
            (CauseKind::Crash, _) => FaultSpec::Crash {
                nodes,
                disk_lost: matches!(real, FaultSpec::Crash { disk_lost: true, .. }),
            },
            (CauseKind::Kill, _) => FaultSpec::Kill { nodes },
            (CauseKind::Pause, _) => FaultSpec::Pause { nodes },
            (CauseKind::Slow, &FaultSpec::SlowMachine { factor, .. }) => {
                FaultSpec::SlowMachine { nodes, factor }
            }
            (CauseKind::Slow, _) => FaultSpec::SlowMachine { nodes, factor: SLOW_FACTOR },
            (CauseKind::Clock, &FaultSpec::ClockSkew { offset_ms, .. }) => {
                FaultSpec::ClockSkew { nodes, offset_ms }
            }
            (CauseKind::Clock, _) => FaultSpec::ClockSkew { nodes, offset_ms: CLOCK_OFFSET_MS },
            (CauseKind::Spike, _) => FaultSpec::LoadSpike { factor: SPIKE_FACTOR },
            (CauseKind::Cut, _) => {
                let (inside, all) = (directory.select(&nodes), directory.select(&Selector::all()));
                let others = all.iter().filter(|node| !inside.contains(*node));
                let others = others.map(|node| directory.names[node.index()].clone()).collect();
                FaultSpec::Partition {
                    groups: vec![nodes, Selector { nodes: others, ..Selector::default() }],
                }
            }
        }
    }
}

impl Hidden {
    /// Describes a scenario's fault, or returns `None` if no diagnosis can name it.
    pub fn of(fault: &FaultSpec, directory: &Directory) -> Option<Hidden> {
        let kind = match fault {
            FaultSpec::Crash { .. } => CauseKind::Crash,
            FaultSpec::Kill { .. } | FaultSpec::Restart { .. } => CauseKind::Kill,
            FaultSpec::Pause { .. } => CauseKind::Pause,
            FaultSpec::SlowMachine { .. } => CauseKind::Slow,
            FaultSpec::Partition { .. } | FaultSpec::OneWayCut { .. } => CauseKind::Cut,
            FaultSpec::ClockSkew { .. } => CauseKind::Clock,
            FaultSpec::LoadSpike { .. } => {
                return Some(Hidden { places: vec![Location::Users], kind: CauseKind::Spike });
            }
            _ => return None,
        };
        let sides = fault.selectors().into_iter().map(|side| directory.machines(side));
        let mut places = Vec::new();
        for side in sides.filter(|side| !side.is_empty()) {
            places.extend(
                Location::all(directory)
                    .into_iter()
                    .filter(|place| directory.machines(&place.selector()) == side),
            );
        }
        (!places.is_empty()).then_some(Hidden { places, kind })
    }

    /// Returns the first correct diagnosis of this fault.
    pub fn cause(&self) -> Cause {
        Cause { place: self.places[0].clone(), kind: self.kind }
    }

    /// Returns the closest wrong diagnoses: another kind at this location, this kind at another location, and
    /// a load spike.
    pub fn neighbours(&self, places: &[Location]) -> Vec<Cause> {
        let elsewhere =
            places.iter().filter(|place| !self.places.contains(place) && **place != Location::Users);
        // Only users cause load spikes. At a machine, the closest lookalike is slowness.
        let kind = if self.kind == CauseKind::Spike { CauseKind::Slow } else { self.kind };
        let mut causes: Vec<Cause> = elsewhere.map(|place| Cause { place: place.clone(), kind }).collect();
        for kind in
            CauseKind::ALL.into_iter().filter(|kind| *kind != self.kind && self.kind != CauseKind::Spike)
        {
            let place = if kind == CauseKind::Spike { Location::Users } else { self.places[0].clone() };
            causes.push(Cause { place, kind });
        }
        causes
    }
}
