//! What a picture takes from the frames of a run: changes of the layout, network partitions, and the nodes that sentences
//! name. The page and films share it.

use faultline_session::following::FollowedKey;
use faultline_words::explanation::Explanation;
use faultline_words::frame::{ClusterFrame, ClusterLayout, FaultFrame, Layout};

/// A fault that strikes more nodes is named by their zone or part.
const STRUCK_MAX: usize = 3;

/// An active network partition, as shown in a picture.
#[derive(Clone, PartialEq, Debug)]
pub struct CutView {
    /// The side of the partition that each node is on.
    pub groups: Vec<u8>,
    pub one_way: bool,
}

/// Returns the layout with new key ranges, tokens and primaries. `None` if the frames have none.
pub fn updated(layout: &Layout, clusters: &[ClusterFrame]) -> Option<Layout> {
    let differs = |(layout, frame): (&ClusterLayout, &ClusterFrame)| {
        layout.nodes.iter().zip(&frame.labels).any(|(node, label)| node.label != *label)
            || layout.nodes.iter().zip(&frame.arcs).any(|(node, arcs)| node.arcs != *arcs)
            || layout.nodes.iter().zip(&frame.moving_arcs).any(|(node, arcs)| node.moving_arcs != *arcs)
            || layout.nodes.iter().zip(leading(layout, frame)).any(|(node, leads)| node.leads != leads)
    };
    let mut layout = layout.clusters.iter().zip(clusters).any(differs).then(|| layout.clone())?;
    for (cluster, frame) in layout.clusters.iter_mut().zip(clusters) {
        for (node, label) in cluster.nodes.iter_mut().zip(&frame.labels) {
            node.label.clone_from(label);
        }
        for (node, arcs) in cluster.nodes.iter_mut().zip(&frame.arcs) {
            node.arcs.clone_from(arcs);
        }
        for (node, arcs) in cluster.nodes.iter_mut().zip(&frame.moving_arcs) {
            node.moving_arcs.clone_from(arcs);
        }
        let leading = leading(cluster, frame);
        cluster.nodes.iter_mut().zip(leading).for_each(|(node, leads)| node.leads = leads);
    }
    Some(layout)
}

/// Returns, for each node, whether it is drawn in its shard's position for the primary. Positions stay
/// unchanged while a shard has no primary.
fn leading(layout: &ClusterLayout, frame: &ClusterFrame) -> Vec<bool> {
    let mut leading: Vec<bool> = layout.nodes.iter().map(|node| node.leads).collect();
    let is_primary = |node: usize| {
        layout.nodes[node].role == "mysql" && frame.nodes.get(node).is_some_and(|now| now.primary)
    };
    for part in layout.parts.iter().filter(|part| part.kind == "database") {
        let nodes = || part.nodes.iter().map(|node| usize::from(*node));
        let led: Vec<Option<u8>> =
            nodes().filter(|node| is_primary(*node)).map(|node| layout.nodes[node].shard).collect();
        nodes()
            .filter(|node| led.contains(&layout.nodes[*node].shard))
            .for_each(|node| leading[node] = is_primary(node));
    }
    leading
}

/// Returns the network partitions that are active in a design.
pub fn cuts(faults: &[FaultFrame], cluster: usize) -> Vec<CutView> {
    let cuts = faults.iter().filter(|fault| fault.active).filter_map(|fault| {
        let groups = fault.groups.get(cluster).filter(|groups| !groups.is_empty())?;
        Some(CutView { groups: groups.clone(), one_way: fault.one_way })
    });
    cuts.collect()
}

/// Returns the node of a design's chief cause, with the number of its sentence. The chief causes of `explanations` are
/// numbered from 1.
pub fn numbers(explanations: &[Explanation], cluster: usize) -> Vec<(u16, u16)> {
    let causes = explanations.iter().filter_map(|own| Some((own.cluster, own.chief_cause()?)));
    let own = causes.zip(1..).filter(|((own, _), _)| usize::from(*own) == cluster);
    own.filter_map(|((_, cause), number)| Some((*cause.nodes.first()?, number))).collect()
}

/// Returns the nodes of a design that an active fault names.
pub fn struck(faults: &[FaultFrame], cluster: usize) -> Vec<u16> {
    let active = faults.iter().filter(|fault| fault.active).filter_map(|fault| fault.nodes.get(cluster));
    active.filter(|nodes| nodes.len() <= STRUCK_MAX).flatten().copied().collect()
}

/// Returns the nodes that should have a card where most are ticks, the most important first.
pub fn focus(key: &FollowedKey, numbers: &[(u16, u16)], struck: &[u16]) -> Vec<u16> {
    let named = numbers.iter().map(|(node, _)| *node).chain(struck.iter().copied());
    key.holders().take(1).chain(named).chain(key.holders()).collect()
}

/// Assigns colour indexes: the first cluster of a kind gets that kind's colour, and later clusters get a free
/// colour.
pub fn hues(layout: &Layout) -> Vec<u8> {
    let mut free = vec![0, 1, 2, 3];
    let mut hues = Vec::new();
    for cluster in &layout.clusters {
        let own = if cluster.kind == "gossip_ring" { 1 } else { 0 };
        let hue = if free.contains(&own) { own } else { free.last().copied().unwrap_or(own) };
        free.retain(|other| *other != hue);
        hues.push(hue);
    }
    hues
}
