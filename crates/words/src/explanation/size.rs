//! Sentences on a store whose data has outgrown its memory or its disk.

use super::names::Names;
use crate::size_words::{contents, size};
use faultline_cluster::causes::Cause;
use faultline_texts::text;

pub(super) fn disk_reads(names: &Names, cause: &Cause) -> String {
    let (who, space) =
        (names.widest(&cause.nodes), names.run.node(cause.root.node).space().unwrap_or_default());
    if space.rows <= space.memory {
        return text!("explanation.why.disk-reads", who);
    }
    text!("explanation.why.outgrown-memory", who, rows = size(space.rows), memory = size(space.memory))
}

pub(super) fn disk_full(names: &Names, cause: &Cause) -> String {
    let (run, who) = (names.run, names.widest(&cause.nodes));
    let is_ring = run.blueprint().design.ring_at(run.part_of(cause.root.node)).is_some();
    match (cause.peer, run.node(cause.root.node).space()) {
        (Some(peer), _) => {
            text!("explanation.why.disk-full-for-peer", who, peer = names.widest(&[peer]), is_ring)
        }
        (None, Some(space)) if space.is_full() => {
            text!("explanation.why.disk-full-of", who, contents = contents(&space, is_ring))
        }
        _ => text!("explanation.why.disk-full", who),
    }
}
