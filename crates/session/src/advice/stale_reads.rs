//! Advice against stale reads.

use super::propose;
use faultline_cluster::run::ClusterRun;
use faultline_front::settings::Caching;
use faultline_scenario::design::Content;
use faultline_scenario::kind::Kind;
use faultline_scenario::schema::{FencingMode, ReadFrom};
use faultline_texts::text;

/// Returns advice for the parts that can serve stale data. `None` if no read was stale.
pub(crate) fn against_stale_reads(run: &ClusterRun) -> Option<String> {
    let design = &run.blueprint().design;
    let regions = design.regions.len().max(1);
    let has = |kind: Kind| design.parts_of(kind).any(|part| !design.is_store(part));
    let is_left_alone = |wire| design.caching(wire) == Caching::Expire;
    let is_unfenced = design.databases().any(|(_, sql)| {
        !sql.has_raft() && sql.config_nodes > 0 && sql.fencing_in_effect() == FencingMode::None
    });
    let changes = [
        (design.rings().any(|(_, ring)| !ring.quorums_overlap(regions)), text!("advice.do.overlap")),
        (design.rings().any(|(_, ring)| ring.sloppy_quorum), text!("advice.do.strict-quorum")),
        (run.writes_waiting().is_some() && has(Kind::Workers), text!("advice.do.skip-log")),
        (
            design.databases().any(|(_, sql)| sql.replicas > 0 && sql.reads != ReadFrom::Primary),
            text!("advice.do.primary-reads"),
        ),
        (design.wires.iter().any(is_left_alone), text!("advice.do.invalidate")),
        (
            design.parts.iter().any(|part| matches!(&part.content, Content::Cdn(cdn) if !cdn.purge)),
            text!("advice.do.purge"),
        ),
        (
            has(Kind::Cache)
                || has(Kind::Cdn)
                || design.databases().any(|(_, sql)| sql.shard_proxies > 0 && sql.cache.entries > 0),
            text!("advice.do.shorter-ttl"),
        ),
        (has(Kind::SearchIndex), text!("advice.do.refresh")),
        (is_unfenced, text!("advice.do.fence")),
    ];
    (run.recorder().counts.stale_reads > 0).then(|| propose(text!("advice.old"), &changes))
}
