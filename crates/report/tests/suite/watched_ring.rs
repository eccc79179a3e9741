//! The simulated side of the twins of Serf: when the nodes of a ring learn that one of them has died, has
//! returned or has joined. An observer inspects their beliefs every 5 ms.

use faultline_engine::SimTime;
use faultline_ring::ring_status::Step;
use faultline_scenario::Scenario;
use faultline_scenario::fault::FaultSpec;
use faultline_session::Session;
use serde_json::{Value, json};

const LOOK_EVERY_MS: usize = 5;

/// Measures the scenario's only fault, which strikes one node, or lets it join.
pub fn facts(scenario: Scenario) -> Value {
    let scheduled = scenario.faults[0].clone();
    let end_ms = scenario.duration_ms as u64;
    let mut session = Session::open(scenario, None, Vec::new(), None).expect("it is valid");
    session.without_checkpoints();
    let (subject, changes) = match &scheduled.fault {
        FaultSpec::Join { node } => (node, vec![(scheduled.at_ms, true)]),
        FaultSpec::Kill { nodes } | FaultSpec::Pause { nodes } => {
            let mut changes = vec![(scheduled.at_ms, false)];
            changes.extend(scheduled.for_ms.map(|for_ms| (scheduled.at_ms + for_ms, true)));
            (&nodes.nodes[0], changes)
        }
        other => panic!("no twin of Serf has the fault {other:?}"),
    };
    let mut facts = json!({});
    for (from_ms, is_alive) in changes {
        let state = if is_alive { "alive" } else { "dead" };
        let (first, last) = (format!("first_knows_{state}_ms"), format!("last_knows_{state}_ms"));
        for now_ms in (from_ms as u64..end_ms).step_by(LOOK_EVERY_MS) {
            session.run_until(SimTime::from_ms(now_ms));
            let (beliefs, after_ms) = (beliefs_about(&session, subject), now_ms - from_ms as u64);
            if beliefs.contains(&is_alive) && facts[first.as_str()].is_null() {
                facts[first.as_str()] = after_ms.into();
            }
            if !beliefs.contains(&!is_alive) {
                facts[last.as_str()] = after_ms.into();
                break;
            }
        }
        assert!(!facts[last.as_str()].is_null(), "a node never learned that {subject} is {state}");
    }
    facts
}

/// Returns, for each other node, whether it believes that `subject` is alive and has a place on the ring.
fn beliefs_about(session: &Session, subject: &str) -> Vec<bool> {
    let world = session.clusters()[0].world();
    let subject = world.find(subject).expect("the fault names a node");
    let index = world.process(subject).as_ring().expect("it is a ring node").index();
    let others = world.node_ids().filter(|node| *node != subject);
    others
        .filter_map(|node| world.process(node).as_ring())
        .map(|other| other.gossip().believes_alive(index) && other.place(index).step != Step::Out)
        .collect()
}
