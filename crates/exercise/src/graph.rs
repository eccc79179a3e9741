//! Cycles in the small directed graphs that explanations show.

/// Returns the nodes of a shortest cycle, in order. `has_edge` is never called for an edge from a node to
/// itself.
pub fn shortest_cycle(nodes: usize, has_edge: impl Fn(usize, usize) -> bool) -> Option<Vec<usize>> {
    let successors: Vec<Vec<usize>> =
        (0..nodes).map(|from| (0..nodes).filter(|to| *to != from && has_edge(from, *to)).collect()).collect();
    (0..nodes).filter_map(|start| cycle_from(start, &successors)).min_by_key(Vec::len)
}

/// Breadth-first search for a shortest cycle whose lowest node is `start`.
fn cycle_from(start: usize, successors: &[Vec<usize>]) -> Option<Vec<usize>> {
    let (mut queue, mut parents, mut next) = (vec![start], vec![None; successors.len()], 0);
    while let Some(&node) = queue.get(next) {
        for &successor in &successors[node] {
            if successor == start {
                let mut cycle: Vec<usize> =
                    std::iter::successors(Some(node), |node| parents[*node]).collect();
                cycle.reverse();
                return Some(cycle);
            }
            if successor > start && parents[successor].is_none() {
                parents[successor] = Some(node);
                queue.push(successor);
            }
        }
        next += 1;
    }
    None
}
