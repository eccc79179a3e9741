//! The dropdown of fault targets: regions, zones, nodes and clients.

use super::kind::Kind;
use crate::view::View;
use faultline_scenario::fault::Selector;
use faultline_texts::text;
use faultline_words::frame::{ClusterLayout, Layout, NodeLayout, PartLayout};
use faultline_words::titles::{Titles, part_title};
use yew::prelude::*;

/// One fault target: its dropdown value, label and node selector.
#[derive(Clone, PartialEq, Debug)]
pub struct Target {
    pub value: String,
    pub words: String,
    pub selector: Selector,
}

/// A group of fault targets under one heading.
pub struct Group {
    pub heading: String,
    pub targets: Vec<Target>,
}

/// Returns all possible fault targets, grouped and in display order.
pub fn groups(layout: &Layout, with_everything: bool) -> Vec<Group> {
    let mut groups = Vec::new();
    let mut together = Vec::new();
    if with_everything {
        together.push(Target {
            value: "all".to_string(),
            words: text!("faults.anywhere").to_string(),
            selector: Selector::all(),
        });
    } else if let Some(target) = one_of_each(layout) {
        together.push(target);
    }
    if !together.is_empty() {
        groups.push(Group { heading: text!("faults.every-cluster").to_string(), targets: together });
    }
    let mut regions: Vec<&String> =
        layout.clusters.iter().flat_map(|cluster| &cluster.regions).map(|(name, _)| name).collect();
    regions.sort();
    regions.dedup();
    if !regions.is_empty() {
        groups.push(Group {
            heading: text!("faults.regions").to_string(),
            targets: regions.into_iter().map(|name| of_region(name)).collect(),
        });
    }
    groups.push(Group {
        heading: text!("faults.zones").to_string(),
        targets: layout.zones.iter().map(|zone| of_zone(zone)).collect(),
    });
    for cluster in &layout.clusters {
        // An object store has no machine that can fail, but its messages can be affected.
        let is_there = |role: &str| role != "client" && (with_everything || role != "object-store");
        let nodes = cluster.nodes.iter().filter(|node| is_there(&node.role));
        groups.push(Group {
            heading: faultline_texts::name(&cluster.name).to_string(),
            targets: nodes.map(|node| of_one(cluster, node)).collect(),
        });
    }
    // Every cluster has the same clients.
    let clients: Vec<&str> = layout
        .clusters
        .iter()
        .take(1)
        .flat_map(|cluster| cluster.nodes.iter().filter(|node| node.role == "client"))
        .map(|node| node.name.as_str())
        .collect();
    if !clients.is_empty() {
        let all = Target {
            value: "role:client".to_string(),
            words: text!("faults.all-clients").to_string(),
            selector: Selector { roles: vec!["client".to_string()], ..Selector::default() },
        };
        groups.push(Group { heading: text!("faults.clients").to_string(), targets: vec![all] });
    }
    groups
}

/// Returns a copy of the layout in which the current primaries, rather than the initial ones, come before
/// their replicas.
pub fn at_present(layout: &Layout, primaries: &[String]) -> Layout {
    let mut layout = layout.clone();
    for cluster in &mut layout.clusters {
        if !cluster.nodes.iter().any(|node| primaries.contains(&node.name)) {
            continue;
        }
        for node in cluster.nodes.iter_mut().filter(|node| node.role == "mysql") {
            node.ordinal = u16::from(!primaries.contains(&node.name));
        }
        cluster.nodes.sort_by_key(|node| node.role == "mysql" && node.ordinal > 0);
    }
    layout
}

/// Removes from the layout the nodes on which a node fault of this kind would have no effect.
pub fn affected_by(kind: Kind, mut layout: Layout) -> Layout {
    use Kind::{ClockDrift, ClockSkew, Crash, Errors, Kill, Pause, Restart, SlowDisk, SlowMachine};
    if matches!(
        kind,
        Crash | Kill | Pause | Restart | SlowMachine | SlowDisk | ClockSkew | ClockDrift | Errors
    ) {
        for cluster in &mut layout.clusters {
            cluster.nodes.retain(|node| node.faults.iter().any(|name| name == kind.appearance().name));
        }
    }
    layout
}

/// Groups the distinct node names by the clusters that contain them. A fault hits every node of that name.
pub fn by_clusters(layout: &Layout) -> Vec<(Vec<&str>, Vec<String>)> {
    let mut parts: Vec<(Vec<&str>, Vec<String>)> = Vec::new();
    for node in layout.clusters.iter().flat_map(|cluster| &cluster.nodes) {
        let has_it = |cluster: &&ClusterLayout| cluster.nodes.iter().any(|other| other.name == node.name);
        let clusters: Vec<&str> =
            layout.clusters.iter().filter(has_it).map(|cluster| cluster.name.as_str()).collect();
        match parts.iter_mut().find(|(of, _)| *of == clusters) {
            Some((_, names)) if names.contains(&node.name) => {}
            Some((_, names)) => names.push(node.name.clone()),
            None => parts.push((clusters, vec![node.name.clone()])),
        }
    }
    parts
}

/// Returns the key and the title of each database, if a design has several. Otherwise a fault needs to name
/// none.
pub fn databases(layout: &Layout) -> Vec<(String, String)> {
    let is_database = |part: &&PartLayout| part.kind == "database";
    let mut all: Vec<(String, String)> = Vec::new();
    if layout.clusters.iter().any(|cluster| cluster.parts.iter().filter(is_database).count() > 1) {
        for part in layout.clusters.iter().flat_map(|cluster| &cluster.parts).filter(is_database) {
            if all.iter().all(|(key, _)| *key != part.key) {
                all.push((part.key.clone(), part_title(part)));
            }
        }
    }
    all
}

/// Returns the numbers of the shards of a database, or of any database if `database` is `None`. They include spare shards.
pub fn shards(layout: &Layout, database: Option<&str>) -> Vec<String> {
    let mut all = std::collections::BTreeSet::new();
    for cluster in &layout.clusters {
        let parts = cluster
            .parts
            .iter()
            .filter(|part| part.kind == "database" && database.is_none_or(|key| key == part.key));
        all.extend(
            parts.flat_map(|part| &part.nodes).filter_map(|node| cluster.nodes[usize::from(*node)].shard),
        );
    }
    all.into_iter().map(|shard| (u16::from(shard) + 1).to_string()).collect()
}

/// Returns the target values of the ring nodes whose values begin with `prefix`.
pub fn ring_nodes<'a>(layout: &'a Layout, prefix: &'a str) -> impl Iterator<Item = String> + 'a {
    let nodes =
        layout.clusters.iter().flat_map(|cluster| &cluster.nodes).filter(|node| node.role == "ring-node");
    nodes.map(|node| of_node(&node.name).value).filter(move |value| value.starts_with(prefix))
}

/// Returns the target value of the last node in the ring of the target `node`. Spare nodes are listed last.
pub fn spare_beside(layout: &Layout, node: &str) -> String {
    let ring = node.trim_end_matches(|last: char| last.is_ascii_digit());
    ring_nodes(layout, ring).last().unwrap_or_default()
}

/// Returns the default fault target: the first storage node of each cluster.
pub fn first(layout: &Layout) -> Option<Target> {
    match chiefs(layout)?.as_slice() {
        [only] => Some(of_node(only)),
        _ => one_of_each(layout),
    }
}

/// Returns a target with one storage node per cluster, such as a primary and a ring node, for a fair
/// comparison.
fn one_of_each(layout: &Layout) -> Option<Target> {
    let selector = Selector { nodes: chiefs(layout)?, ..Selector::default() };
    (selector.nodes.len() > 1).then(|| Target {
        value: "each".to_string(),
        words: Titles::with_parts(layout).put_into(&selector.describe()),
        selector,
    })
}

/// Returns the distinct names of each cluster's first storage node, or `None` if a cluster has none.
fn chiefs(layout: &Layout) -> Option<Vec<String>> {
    let mut names: Vec<String> = Vec::new();
    for cluster in &layout.clusters {
        let is_chief = |role: &str| role == "mysql" || role == "ring-node";
        let chief = cluster.nodes.iter().find(|node| is_chief(&node.role))?;
        if !names.contains(&chief.name) {
            names.push(chief.name.clone());
        }
    }
    Some(names)
}

/// Describes what runs in the given zones. Each component appears as its node's title if it has one node
/// there, and otherwise with its node count.
pub fn in_zones(layout: &Layout, zones: &[u8]) -> String {
    let mut all: Vec<String> = Vec::new();
    for (cluster, part) in
        layout.clusters.iter().flat_map(|cluster| cluster.parts.iter().map(move |part| (cluster, part)))
    {
        let nodes = part.nodes.iter().map(|node| &cluster.nodes[usize::from(*node)]);
        let words = match Vec::from_iter(nodes.filter(|node| zones.contains(&node.zone))).as_slice() {
            [] => continue,
            [first, ..] if first.role == "client" => part_title(part),
            [only] => only.title.clone(),
            several => format!("{} ({})", part_title(part), text!("part.nodes", count = several.len())),
        };
        all.extend((!all.contains(&words)).then_some(words));
    }
    all.join(" · ")
}

pub fn of_zone(zone: &str) -> Target {
    Target {
        value: format!("zone:{zone}"),
        words: text!("faults.zone", zone),
        selector: Selector::zone(zone),
    }
}

fn of_region(region: &str) -> Target {
    Target {
        value: format!("region:{region}"),
        words: text!("said.fault.region", region = faultline_texts::name(region)),
        selector: Selector { regions: vec![region.to_string()], ..Selector::default() },
    }
}

/// Returns the target for one node, labelled as the primary if it is a database with replicas.
fn of_one(cluster: &ClusterLayout, node: &NodeLayout) -> Target {
    let target = Target { words: node.title.clone(), ..of_node(&node.name) };
    let is_copied =
        |other: &NodeLayout| other.role == "mysql" && other.shard == node.shard && other.ordinal > 0;
    if node.role == "mysql" && node.ordinal == 0 && cluster.nodes.iter().any(is_copied) {
        return Target { words: text!("faults.primary", node = node.title), ..target };
    }
    target
}

pub fn of_node(name: &str) -> Target {
    Target { value: format!("node:{name}"), words: name.to_string(), selector: Selector::node(name) }
}

/// Returns a selector for all zones except `zones`.
pub fn other_zones(layout: &Layout, zones: &[String]) -> Selector {
    let others = layout.zones.iter().filter(|zone| !zones.contains(zone)).cloned();
    Selector { zones: others.collect(), ..Selector::default() }
}

#[derive(PartialEq)]
pub struct TargetList {
    pub label: AttrValue,
    pub layout: faultline_page_state::shared::Shared<Layout>,
    pub with_everything: bool,
    pub value: AttrValue,
    pub on_choose: Callback<String>,
}

impl View for TargetList {
    fn view(&self) -> Html {
        let onchange = {
            let on_choose = self.on_choose.clone();
            Callback::from(move |event: Event| {
                if let Some(list) = event.target_dyn_into::<web_sys::HtmlSelectElement>() {
                    on_choose.emit(list.value());
                }
            })
        };
        let option = |target: Target| {
            let selected = target.value == *self.value;
            html! { <option value={target.value} {selected}>{ target.words }</option> }
        };
        let group = |group: Group| {
            html! { <optgroup label={group.heading}>{ for group.targets.into_iter().map(option) }</optgroup> }
        };
        html! {
            <label class="field">
                <span>{ self.label.clone() }</span>
                <select {onchange}>{ for groups(&self.layout, self.with_everything).into_iter().map(group) }</select>
            </label>
        }
    }
}
