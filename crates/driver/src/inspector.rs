//! Describes a node's state and beliefs for the inspector.

use faultline_cluster::run::ClusterRun;
use faultline_engine::NodeId;
use faultline_engine::disk::File;
use faultline_session::frames::fault_frames;
use faultline_session::run::Session;
use faultline_texts::text;
use faultline_words::fact_words;
use faultline_words::frame::{FaultFrame, Inspector};

/// Returns the inspector's facts about one node. `None` if there is no such node, or its cluster is not
/// simulated locally.
pub fn inspect(session: &Session, cluster: u8, node: u16) -> Option<Inspector> {
    let run = session.clusters().get(usize::from(cluster)).filter(|run| run.is_here())?;
    if usize::from(node) >= run.world().node_count() {
        return None;
    }
    let mut facts = facts(run, NodeId(node));
    // List the active faults right after the condition that they explain.
    let acts_here = |fault: &FaultFrame| {
        fault.active && fault.nodes.get(usize::from(cluster)).is_some_and(|nodes| nodes.contains(&node))
    };
    let acting = fault_frames(session).into_iter().filter(acts_here);
    let reasons = acting.map(|fault| (text!("inspector.because").to_string(), fault.label));
    facts.splice(1..1, reasons.collect::<Vec<_>>());
    Some(Inspector { cluster, node, facts })
}

fn facts(run: &ClusterRun, node: NodeId) -> Vec<(String, String)> {
    let body = run.world().body(node);
    let mut facts: Vec<(String, String)> = Vec::new();
    let mut fact = |term: &str, text: String| facts.push((term.to_string(), text));
    let condition = match (faultline_session::frames::down_words(body), body.is_paused()) {
        (Some(words), _) => words.to_string(),
        (_, true) => text!("inspector.condition.paused").to_string(),
        _ if body.slow_factor() != 1.0 => text!("inspector.condition.slow", factor = body.slow_factor()),
        _ if body.disk_slow_factor() != 1.0 => {
            text!("inspector.condition.slow_disk", factor = body.disk_slow_factor())
        }
        _ => text!("inspector.condition.up").to_string(),
    };
    fact(text!("inspector.condition"), condition);
    let has_cores = !run.node(node).profile().is_unlimited;
    if has_cores {
        let machine = body.machine();
        let (busy, waiting) = (machine.busy_cores(), machine.queue_len());
        fact(text!("inspector.cores"), text!("inspector.of", part = busy, whole = machine.cores));
        fact(text!("inspector.queue"), text!("inspector.of", part = waiting, whole = machine.queue_limit));
        fact(text!("inspector.load"), format!("{:.0} %", f64::from(run.loads()[node.index()]) * 100.0));
        fact(text!("inspector.turned_away"), machine.shed_count().to_string());
    }
    if body.wall_clock_error_ns(run.world().now()) != 0 {
        let offset = format!("{:+.1}", body.wall_clock_error_ns(run.world().now()) as f64 / 1e6);
        fact(text!("inspector.clock"), text!("inspector.clock.off", offset));
    }
    let own = run.node(node).facts(run.time_at(node)).into_iter();
    for (term, description) in own.filter_map(|own| fact_words::words(run, node, own)) {
        fact(&term, description);
    }
    if has_cores && body.disk().sync_count() > 0 {
        let disk = body.disk();
        let syncs = disk.sync_count();
        let unsynced = match run.node(node).server() {
            Some(_) => {
                let (redo, binlog) = (disk.unsynced(File::First), disk.unsynced(File::Second));
                text!("inspector.disk.unsynced_logs", redo, binlog, syncs)
            }
            None => text!("inspector.disk.unsynced", records = disk.backlog(), syncs),
        };
        fact(text!("inspector.disk"), unsynced);
    }
    facts
}
