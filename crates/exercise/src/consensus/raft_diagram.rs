//! Raft logs as the paper draws them: a row for each server, and a box with its term for each entry.

use super::raft_cluster::Cluster;
use crate::Diagram;
use crate::diagram::{Item, Point, Tone};
use crate::notation::{SERVERS, list};
use faultline_texts::text;

/// Returns the diagram position of a log entry's centre. Index 0 is the server's name.
pub fn centre(server: usize, index: usize) -> Point {
    (18.0 + 33.0 * index as f32, 52.0 + 36.0 * server as f32)
}

/// Returns the diagram position in a server's row just to the right of the longest Raft log.
pub fn margin(cluster: &Cluster, server: usize) -> Point {
    let (x, y) = centre(server, cluster.logs.iter().map(Vec::len).max().unwrap_or(0));
    (x + 24.0, y)
}

/// Draws the Raft logs. `style` can restyle each entry's shape, given its server and log index. Index 0 is
/// the server's name.
pub fn draw(cluster: &Cluster, style: impl Fn(usize, usize, &mut Item)) -> Diagram {
    let mut diagram = Diagram::new(340.0, 40.0 + 36.0 * cluster.logs.len() as f32);
    for index in 1..=cluster.logs.iter().map(Vec::len).max().unwrap_or(0) {
        diagram.label((centre(0, index).0, 22.0), index, Tone::Plain);
    }
    for (server, log) in cluster.logs.iter().enumerate() {
        style(server, 0, diagram.circle(centre(server, 0), 14.0, SERVERS[server], Tone::Plain));
        for (term, index) in log.iter().zip(1..) {
            style(
                server,
                index,
                diagram.cell(centre(server, index), (30.0, 28.0), term, Tone::Series(*term as u8 - 1)),
            );
        }
        diagram.text.push(text!("exercise.raft.log-text", server = SERVERS[server], terms = list(log)));
    }
    diagram
}
