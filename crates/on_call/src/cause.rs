//! A cause as a player names it: a place and a kind of fault. Faults of a run become causes, and causes become faults again.

use faultline_cluster::resolve::Directory;
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_texts::text;
use serde::{Deserialize, Serialize};

/// Strengths of faults that a wrong answer is run with, where the real fault is of another kind.
const SLOW_FACTOR: f64 = 20.0;
const CLOCK_OFFSET_MS: f64 = 2_000.0;
const SPIKE_FACTOR: f64 = 3.0;

/// Where something went wrong.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Place {
    Machine(String),
    Zone(String),
    Users,
}

/// What went wrong there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Kind {
    /// The machine, with its disk or without.
    Crash,
    /// The process alone.
    Kill,
    Pause,
    Slow,
    /// In one direction or in both.
    Cut,
    Clock,
    Spike,
}

/// An answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cause {
    pub place: Place,
    pub kind: Kind,
}

/// A fault that happened, and the answers that name it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hidden {
    /// Right places, at least one. A cut between two machines has two, and so has a machine that is alone in its zone.
    pub places: Vec<Place>,
    pub kind: Kind,
}

impl Place {
    /// All that can be named in a design.
    pub fn all(directory: &Directory) -> Vec<Place> {
        let machines = directory.machines(&Selector::all());
        let machines = machines.iter().map(|node| Place::Machine(directory.names[node.index()].clone()));
        let zones =
            directory.zone_names.iter().filter(|zone| !directory.machines(&Selector::zone(zone)).is_empty());
        machines.chain(zones.cloned().map(Place::Zone)).chain([Place::Users]).collect()
    }

    pub fn label(&self) -> String {
        match self {
            Place::Machine(name) => name.clone(),
            Place::Zone(zone) => text!("on_call.place.zone", zone),
            Place::Users => text!("on_call.place.users").to_string(),
        }
    }

    fn selector(&self) -> Selector {
        match self {
            Place::Machine(name) => Selector::node(name),
            Place::Zone(name) => Selector::zone(name),
            Place::Users => Selector::default(),
        }
    }
}

impl Kind {
    pub const ALL: [Kind; 7] =
        [Kind::Crash, Kind::Kill, Kind::Pause, Kind::Slow, Kind::Cut, Kind::Clock, Kind::Spike];

    pub fn label(self) -> &'static str {
        match self {
            Kind::Crash => text!("on_call.kind.crash"),
            Kind::Kill => text!("on_call.kind.kill"),
            Kind::Pause => text!("on_call.kind.pause"),
            Kind::Slow => text!("on_call.kind.slow"),
            Kind::Cut => text!("on_call.kind.cut"),
            Kind::Clock => text!("on_call.kind.clock"),
            Kind::Spike => text!("on_call.kind.spike"),
        }
    }
}

impl Cause {
    pub fn label(&self) -> String {
        text!("on_call.cause", place = self.place.label(), kind = self.kind.label())
    }

    /// The fault that this answer means. It is as strong as the `real` one, if that is of its kind.
    pub fn fault(&self, real: &FaultSpec, directory: &Directory) -> FaultSpec {
        let nodes = self.place.selector();
        match (self.kind, real) {
            (Kind::Crash, _) => FaultSpec::Crash {
                nodes,
                disk_lost: matches!(real, FaultSpec::Crash { disk_lost: true, .. }),
            },
            (Kind::Kill, _) => FaultSpec::Kill { nodes },
            (Kind::Pause, _) => FaultSpec::Pause { nodes },
            (Kind::Slow, &FaultSpec::SlowMachine { factor, .. }) => FaultSpec::SlowMachine { nodes, factor },
            (Kind::Slow, _) => FaultSpec::SlowMachine { nodes, factor: SLOW_FACTOR },
            (Kind::Clock, &FaultSpec::ClockSkew { offset_ms, .. }) => {
                FaultSpec::ClockSkew { nodes, offset_ms }
            }
            (Kind::Clock, _) => FaultSpec::ClockSkew { nodes, offset_ms: CLOCK_OFFSET_MS },
            (Kind::Spike, _) => FaultSpec::LoadSpike { factor: SPIKE_FACTOR },
            (Kind::Cut, _) => {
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
    /// None if no answer names the fault.
    pub fn of(fault: &FaultSpec, directory: &Directory) -> Option<Hidden> {
        let kind = match fault {
            FaultSpec::Crash { .. } => Kind::Crash,
            FaultSpec::Kill { .. } | FaultSpec::Restart { .. } => Kind::Kill,
            FaultSpec::Pause { .. } => Kind::Pause,
            FaultSpec::SlowMachine { .. } => Kind::Slow,
            FaultSpec::Partition { .. } | FaultSpec::OneWayCut { .. } => Kind::Cut,
            FaultSpec::ClockSkew { .. } => Kind::Clock,
            FaultSpec::LoadSpike { .. } => {
                return Some(Hidden { places: vec![Place::Users], kind: Kind::Spike });
            }
            _ => return None,
        };
        let sides = fault.selectors().into_iter().map(|side| directory.machines(side));
        let mut places = Vec::new();
        for side in sides.filter(|side| !side.is_empty()) {
            places.extend(
                Place::all(directory)
                    .into_iter()
                    .filter(|place| directory.machines(&place.selector()) == side),
            );
        }
        (!places.is_empty()).then_some(Hidden { places, kind })
    }

    /// The first of its right answers.
    pub fn cause(&self) -> Cause {
        Cause { place: self.places[0].clone(), kind: self.kind }
    }

    /// The wrong answers next to it: another kind in its place, its kind in another place, and too many requests.
    pub fn neighbours(&self, places: &[Place]) -> Vec<Cause> {
        let elsewhere = places.iter().filter(|place| !self.places.contains(place) && **place != Place::Users);
        // Only users send too much. At a machine, that looks most like being slow.
        let kind = if self.kind == Kind::Spike { Kind::Slow } else { self.kind };
        let mut causes: Vec<Cause> = elsewhere.map(|place| Cause { place: place.clone(), kind }).collect();
        for kind in Kind::ALL.into_iter().filter(|kind| *kind != self.kind && self.kind != Kind::Spike) {
            let place = if kind == Kind::Spike { Place::Users } else { self.places[0].clone() };
            causes.push(Cause { place, kind });
        }
        causes
    }
}
