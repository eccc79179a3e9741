//! The state of the fault form, and its conversion to a fault.

use super::kind::{DefaultDuration, Kind, TargetKind};
use super::target::{self, Target};
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_texts::text;
use faultline_words::frame::Layout;

/// The fault durations on offer, in simulated ms. `None` means until the fault is lifted.
pub const DURATIONS_MS: [Option<f64>; 5] =
    [None, Some(2_000.0), Some(5_000.0), Some(10_000.0), Some(30_000.0)];

#[derive(Clone, PartialEq, Debug)]
pub struct Draft {
    pub kind: Kind,
    /// The value selected in the list of fault targets.
    pub target: String,
    /// The sender of the messages that a network fault affects. Other faults reuse this field for a split
    /// key, merge target, restore point or replacement node.
    pub from: String,
    pub to: String,
    pub amount: f64,
    pub statement: String,
    /// The key of the database that a fault on a shard acts on, if a design has several.
    pub database: Option<String>,
    pub disk_lost: bool,
    pub deploy: super::deploy::Answers,
    /// The zones on one side of a partition by zone.
    pub zones: Vec<String>,
    /// The nodes on one side of a partition by node.
    pub cut_nodes: Vec<String>,
    /// The regions on one side of a partition by region.
    pub regions: Vec<String>,
    pub line: Granularity,
    pub for_ms: Option<f64>,
}

/// The granularity of a network partition: regions, zones or nodes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Granularity {
    Regions,
    Zones,
    Nodes,
}

impl Draft {
    /// Creates a fault draft with the most common choices.
    pub fn new(kind: Kind, layout: &Layout, for_ms: Option<f64>) -> Draft {
        let questions = kind.questions();
        let first_zone = layout.zones.first().cloned().unwrap_or_default();
        let first_of_ring = target::ring_nodes(layout, "").next().unwrap_or_default();
        let spare = target::spare_beside(layout, &first_of_ring);
        let target = match questions.target_kind {
            TargetKind::Spare => spare.clone(),
            TargetKind::RingNode | TargetKind::RingNodeAndSpare => first_of_ring,
            TargetKind::Given
            | TargetKind::Sides
            | TargetKind::Nodes
            | TargetKind::Link
            | TargetKind::LinkFromZone => {
                let any = || target::groups(layout, false).into_iter().flat_map(|group| group.targets).next();
                let first = target::first(layout).or_else(any);
                first.map(|target| target.value).unwrap_or_default()
            }
        };
        let from = match (questions.target_kind, questions.place) {
            (_, Some(place)) => place.default.to_string(),
            (TargetKind::RingNodeAndSpare, None) => spare,
            (TargetKind::LinkFromZone, None) => format!("zone:{first_zone}"),
            _ => "all".to_string(),
        };
        Draft {
            kind,
            target,
            from,
            to: "all".to_string(),
            statement: String::new(),
            amount: questions.amounts.map_or(0.0, |amounts| amounts.default),
            database: target::databases(layout).into_iter().next().map(|(key, _)| key),
            disk_lost: false,
            deploy: Default::default(),
            zones: vec![first_zone],
            cut_nodes: Vec::new(),
            regions: layout.regions.iter().take(1).map(|(name, _)| name.clone()).collect(),
            line: Granularity::Zones,
            for_ms: match questions.default_duration {
                DefaultDuration::AsBefore => for_ms,
                DefaultDuration::Ms(ms) => Some(ms),
                DefaultDuration::UntilLifted => None,
                DefaultDuration::NotAtAll => None,
            },
        }
    }

    /// Builds the fault, or returns a message that says which input is missing.
    pub fn fault(&self, layout: &Layout) -> Result<FaultSpec, &'static str> {
        let fault = (self.kind.questions().fault)(self, layout)?;
        Ok(self.database.iter().fold(fault, |fault, database| fault.on_database(database)))
    }

    /// Returns the nodes that the fault targets.
    pub fn nodes(&self, layout: &Layout) -> Result<Selector, &'static str> {
        if layout.clusters.iter().all(|cluster| cluster.nodes.is_empty()) {
            return Err(text!("faults.no-effect"));
        }
        find(layout, false, &self.target).ok_or(text!("faults.choose-target"))
    }

    /// Returns the senders and receivers of the messages that the fault affects.
    pub fn way(&self, layout: &Layout) -> Result<(Selector, Selector), &'static str> {
        let from = find(layout, true, &self.from).ok_or(text!("faults.choose-from"))?;
        let to = find(layout, true, &self.to).ok_or(text!("faults.choose-to"))?;
        Ok((from, to))
    }

    /// Returns the name of the targeted ring node.
    pub fn ring_node(&self) -> Result<String, &'static str> {
        node_named(&self.target)
    }

    /// Returns the name of the spare node that replaces the target.
    pub fn spare(&self) -> Result<String, &'static str> {
        node_named(&self.from)
    }

    /// Returns the chosen percentage as a fraction from 0 to 1.
    pub fn share(&self) -> f64 {
        self.amount / 100.0
    }

    /// Narrows a network fault's destination from "anywhere" to the zones other than the sender's, so that
    /// messages within that zone still pass.
    pub fn apart_from(&self, layout: &Layout, to: Selector) -> Selector {
        match self.from.strip_prefix("zone:") {
            Some(zone) if to.all => target::other_zones(layout, &[zone.to_string()]),
            _ => to,
        }
    }

    /// Returns the two sides of a network partition.
    pub fn sides(&self, layout: &Layout) -> Result<Vec<Selector>, &'static str> {
        if self.line == Granularity::Regions {
            let all = layout.regions.iter().map(|(name, _)| name.clone());
            let (own, others): (Vec<String>, Vec<String>) = all.partition(|name| self.regions.contains(name));
            if own.is_empty() || others.is_empty() {
                return Err(text!("faults.choose-region"));
            }
            return Ok([own, others].map(|regions| Selector { regions, ..Selector::default() }).into());
        }
        if self.line == Granularity::Nodes {
            let mut others: Vec<String> = node_names(layout);
            others.retain(|name| !self.cut_nodes.contains(name));
            if self.cut_nodes.is_empty() || others.is_empty() {
                return Err(text!("faults.choose-node"));
            }
            let side = |nodes| Selector { nodes, ..Selector::default() };
            return Ok(vec![side(self.cut_nodes.clone()), side(others)]);
        }
        let others = target::other_zones(layout, &self.zones);
        if self.zones.is_empty() || others.zones.is_empty() {
            return Err(text!("faults.choose-zone"));
        }
        Ok(vec![Selector { zones: self.zones.clone(), ..Selector::default() }, others])
    }
}

fn find(layout: &Layout, with_everything: bool, value: &str) -> Option<Selector> {
    let groups = target::groups(layout, with_everything);
    let mut targets = groups.into_iter().flat_map(|group| group.targets);
    targets.find(|target: &Target| target.value == value).map(|target| target.selector)
}

/// Extracts the node name from a target value such as `node:db-1`.
fn node_named(value: &str) -> Result<String, &'static str> {
    value.strip_prefix("node:").map(str::to_string).ok_or(text!("faults.choose-ring-node"))
}

/// Returns the distinct node names of all clusters.
fn node_names(layout: &Layout) -> Vec<String> {
    let mut names: Vec<String> = Vec::new();
    for node in layout.clusters.iter().flat_map(|cluster| &cluster.nodes) {
        if !names.contains(&node.name) {
            names.push(node.name.clone());
        }
    }
    names
}
