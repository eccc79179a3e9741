//! Warnings about a run that looks better than it should: faults without effect, such as those that name an
//! unknown node, and parts that requests or writes never reach.

use crate::Session;
use faultline_cluster::directory::Directory;
use faultline_cluster::run::Bypass;
use faultline_engine::FaultKind;
use faultline_scenario::design::{Design, Wire};
use faultline_scenario::error::UnknownName;
use faultline_scenario::fault::FaultSpec;
use faultline_scenario::kind::Kind;
use faultline_scenario::meaning::Meaning;
use faultline_scenario::names::NodeRole;
use faultline_scenario::schema::WorkloadSection;
use faultline_scenario::script::Action;
use faultline_texts::{separator, text};
use std::collections::BTreeSet;

/// Returns warnings about unknown node names in faults (with the nearest known name), faults that cannot
/// apply to their targets, and parts that get no traffic.
pub fn warnings(session: &Session) -> Vec<String> {
    let directories = || session.clusters().iter().map(|run| &run.blueprint().directory);
    let known: BTreeSet<&String> = directories().flat_map(|directory| &directory.names).collect();
    let nodes = directories().flat_map(|directory| directory.seats.iter().zip(&directory.names));
    let servers: BTreeSet<&String> =
        nodes.filter(|(slot, _)| !matches!(slot.post, NodeRole::Client(_))).map(|(_, name)| name).collect();
    let requests = session.scenario().workload.requests.values();
    let labels = requests.filter_map(|request| {
        faultline_scenario::requests::idle_label(request.steps.iter().map(String::as_str))
    });
    let mut warnings = Vec::from_iter(labels.map(|problem| text!("said.warning", problem)));
    let steps = session.scenario().script.iter().flat_map(|script| &script.steps);
    let scripted = steps
        .filter_map(|step| if let Action::Do { fault, .. } = &step.action { Some(&**fault) } else { None });
    for fault in session.script().faults().iter().map(|scheduled| &scheduled.fault).chain(scripted) {
        let is_about_raft = matches!(fault, FaultSpec::ElectionTimeout { .. });
        let has_no_target = |directory: &Directory| match directory.resolve(fault) {
            FaultKind::Control { nodes, .. } => {
                (matches!(fault, FaultSpec::Errors { .. }) || is_about_raft) && nodes.iter().next().is_none()
            }
            FaultKind::Crash { nodes, .. }
            | FaultKind::Kill { nodes }
            | FaultKind::Pause { nodes }
            | FaultKind::SlowMachine { nodes, .. }
            | FaultKind::SlowDisk { nodes, .. } => nodes.iter().next().is_none(),
            _ => false,
        };
        let names_some = |directory: &Directory| {
            fault.selectors().iter().any(|named| directory.select(named).iter().next().is_some())
        };
        if directories().all(has_no_target) && directories().any(names_some) {
            let is_errors = matches!(fault, FaultSpec::Errors { .. });
            warnings.push(if is_about_raft {
                text!("said.useless_fault.raft", fault = fault.describe())
            } else {
                text!("said.useless_fault", fault = fault.describe(), is_errors)
            });
        }
        if let Some(unknown) = unknown_database(session, fault) {
            warnings.push(text!("said.unknown_node", fault = fault.describe(), unknown));
        } else if fault.shard().is_some()
            && directories().any(|directory| directory.commands(fault).len() > 1)
        {
            warnings.push(text!("said.every_database", fault = fault.describe()));
        } else if directories().all(|directory| directory.is_order_to_nobody(fault)) {
            let is_of_raft = matches!(fault, FaultSpec::RemoveVoter { .. });
            let mut designs = session.clusters().iter().map(|run| &run.blueprint().design);
            let has_raft =
                !is_of_raft && designs.any(|design| design.databases().any(|(_, sql)| sql.has_raft()));
            warnings.push(text!("said.useless_fault.order", fault = fault.describe(), is_of_raft, has_raft));
        }
        let mut designs = session.clusters().iter().map(|run| &run.blueprint().design);
        if matches!(fault, FaultSpec::Poison { .. }) && designs.all(has_only_captured_events) {
            warnings.push(text!("said.useless_fault.poison", fault = fault.describe()));
        }
        let designs = || session.clusters().iter().map(|run| &run.blueprint().design);
        let parts = BTreeSet::from_iter(designs().flat_map(|design| &design.parts).map(|part| &part.key));
        let named = fault.selectors().into_iter().flat_map(|selector| &selector.parts);
        for name in named.filter(|name| !parts.contains(name)) {
            let unknown = UnknownName::new("part", name, parts.iter().copied().cloned().collect());
            warnings.push(text!("said.unknown_node", fault = fault.describe(), unknown));
        }
        let shards = designs().flat_map(Design::databases).map(|(_, sql)| sql.shard_count_in_all()).max();
        if let Some((shard, shards)) =
            fault.shard().zip(shards).filter(|(shard, all)| u32::from(*shard) > *all)
        {
            let unknown = text!("said.unknown_shard", shard, shards);
            warnings.push(text!("said.unknown_node", fault = fault.describe(), unknown));
        }
        let named = fault.selectors().into_iter().flat_map(|selector| &selector.nodes);
        for name in named.filter(|name| !known.contains(name)) {
            let mut unknown = UnknownName::new("node", name, servers.iter().copied().cloned().collect());
            // People leave out the role: `app-2` for `app-service-2`.
            let alike = servers.iter().chain(&known).find(|own| has_words(own, name));
            unknown.nearest = alike.copied().cloned().or(unknown.nearest);
            warnings.push(text!("said.unknown_node", fault = fault.describe(), unknown));
        }
    }
    let workload = &session.scenario().workload;
    for design in session.clusters().iter().map(|run| &run.blueprint().design) {
        warnings.extend(
            unreached(design)
                .into_iter()
                .chain(passed_by(design, workload))
                .chain(unwritten(design, workload)),
        );
    }
    for run in session.clusters().iter().filter(|_| workload.reads < 1.0 || !workload.requests.is_empty()) {
        let design = &run.blueprint().design;
        for Bypass { copy, takers, is_complete, .. } in run.bypasses(workload) {
            let is_shared = |queue: usize| design.readers(queue).count() > 1;
            let competes = design.parts_of(Kind::Queue).any(is_shared);
            let takers: Vec<&str> = takers.iter().map(|part| design.parts[*part].key.as_str()).collect();
            let (copy, takers) = (&design.parts[copy].key, takers.join(separator()));
            warnings.push(if competes && !is_complete {
                text!("said.bypassed.queue", design = faultline_texts::name(&design.name), copy, takers)
            } else {
                text!(
                    "said.bypassed",
                    design = faultline_texts::name(&design.name),
                    copy,
                    takers,
                    is_complete
                )
            });
        }
        warnings.extend(not_passed_on(design));
    }
    warnings
}

/// Warns of parts behind a connector that miss writes, because the connector does not forward the rows that
/// its database gets from another database or from workers.
fn not_passed_on(design: &Design) -> Vec<String> {
    let warning = |(made, behind): (&Wire, Vec<usize>)| {
        let key = |part: usize| design.parts[part].key.as_str();
        text!(
            "said.not-passed-on",
            design = faultline_texts::name(&design.name),
            parts = Vec::from_iter(behind.into_iter().map(key)).join(separator()),
            store = key(made.to),
            writer = key(made.from)
        )
    };
    design.not_passed_on().map(warning).collect()
}

/// Returns the database that a fault names, if no design has it.
fn unknown_database(session: &Session, fault: &FaultSpec) -> Option<UnknownName> {
    let designs = session.clusters().iter().map(|run| &run.blueprint().design);
    let known: BTreeSet<&String> =
        designs.flat_map(|design| design.databases().map(|(part, _)| &design.parts[part].key)).collect();
    let name = fault.database().filter(|name| known.iter().all(|key| key != name))?;
    Some(UnknownName::new("database", name, known.into_iter().cloned().collect()))
}

/// Whether all events of a design derive from committed rows, so that no user can send a malformed event.
fn has_only_captured_events(design: &Design) -> bool {
    let mut writers = design.wires.iter().filter(|wire| design.kind_of(wire.to).is_channel());
    writers.all(|wire| matches!(design.kind_of(wire.from), Kind::Database | Kind::Workers))
}

/// Warns of parts that are wired, but that no request can reach.
fn unreached(design: &Design) -> Option<String> {
    let mut reached = design.reached();
    // What a connector does not pass on has a warning of its own.
    let behind_connectors: Vec<usize> = design
        .wires
        .iter()
        .filter(|wire| {
            design.has_connector(wire.from)
                && reached.contains(&wire.from)
                && wire.meaning != Meaning::Invalidates
        })
        .map(|wire| wire.to)
        .collect();
    reached.extend(behind_connectors);
    let is_wired = |part: &usize| design.wires.iter().any(|wire| wire.from == *part || wire.to == *part);
    let idle = (0..design.parts.len()).filter(|part| !reached.contains(part)).filter(is_wired);
    let parts: Vec<&str> = idle.map(|part| design.parts[part].key.as_str()).collect();
    (!parts.is_empty()).then(|| {
        text!("said.unreached", design = faultline_texts::name(&design.name), parts = parts.join(separator()))
    })
}

/// Warns of parts that are reachable from the users, but whose callers send all reads and writes elsewhere.
fn passed_by(design: &Design, workload: &WorkloadSection) -> Option<String> {
    let (idle, callers) = design.passed_by(workload);
    let keys = |parts: &BTreeSet<usize>| {
        Vec::from_iter(parts.iter().map(|part| design.parts[*part].key.as_str())).join(separator())
    };
    let has_connector = callers.iter().any(|caller| design.has_connector(*caller));
    (!callers.is_empty()).then(|| {
        if has_connector {
            text!(
                "said.passed-by.connector",
                design = faultline_texts::name(&design.name),
                parts = keys(&idle),
                callers = keys(&callers)
            )
        } else {
            text!(
                "said.passed-by",
                design = faultline_texts::name(&design.name),
                parts = keys(&idle),
                callers = keys(&callers)
            )
        }
    })
}

/// Warns of stores that are wired for reads, but receive no writes.
fn unwritten(design: &Design, workload: &WorkloadSection) -> Option<String> {
    let passed = |is_write: bool| -> BTreeSet<usize> {
        design
            .kinds(workload)
            .flat_map(|data| design.passed(design.parts_of(Kind::Users), data, is_write))
            .collect()
    };
    let is_filled = |store: usize| {
        design
            .callers_of(store)
            .any(|caller| matches!(design.kind_of(caller), Kind::Workers | Kind::Database))
    };
    let only_read =
        design.wires.iter().any(|wire| wire.on.is_some()).then(|| &passed(false) - &passed(true))?;
    let stores = only_read.into_iter().filter(|part| design.is_store(*part) && !is_filled(*part));
    let parts = Vec::from_iter(stores.map(|part| design.parts[part].key.as_str())).join(separator());
    (!parts.is_empty()).then(|| text!("said.unwritten", design = faultline_texts::name(&design.name), parts))
}

/// Whether all words of `part` occur in `name`, in the same order.
fn has_words(name: &str, part: &str) -> bool {
    let mut words = name.split('-');
    part.split('-').all(|wanted| words.any(|word| word == wanted))
}
