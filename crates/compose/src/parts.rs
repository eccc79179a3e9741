//! From containers to parts: copies of one thing become one part, and what serves no request is left out.

use crate::Notes;
use crate::container::Container;
use crate::images::{Omitted, Role, is_called_replica, is_called_worker, role};
use faultline_board::Kind;
use faultline_texts::text;

/// Words of a variable's name which say that a cache holds jobs.
const BROKER_WORDS: [&str; 5] = ["broker", "queue", "celery", "sidekiq", "stream"];

#[derive(Clone, Debug)]
pub struct Part {
    pub name: String,
    pub kind: Kind,
    /// Its containers.
    pub count: u64,
    pub has_raft: bool,
    pub has_ports: bool,
    pub is_routed: bool,
    /// Whether its addresses may stand where they cannot be read.
    pub has_hidden_addresses: bool,
    pub is_called_worker: bool,
    /// Whether some of what it knows is a guess.
    pub has_guessed_wires: bool,
    /// The parts that it names, by their places.
    pub dependencies: Vec<usize>,
    /// Those of them that it names only as brokers of jobs.
    pub brokers: Vec<usize>,
}

impl Part {
    pub fn new(name: String, kind: Kind) -> Part {
        let (dependencies, brokers) = (Vec::new(), Vec::new());
        Part {
            name,
            kind,
            count: 1,
            has_raft: false,
            has_ports: false,
            is_routed: false,
            has_hidden_addresses: false,
            is_called_worker: false,
            has_guessed_wires: false,
            dependencies,
            brokers,
        }
    }
}

pub fn of(containers: &[Container], notes: &mut Notes) -> Vec<Part> {
    let roles: Vec<(Role, bool)> = containers.iter().map(role).collect();
    let (mut parts, mut places) = (Vec::<Part>::new(), vec![None::<usize>; containers.len()]);
    let mut order: Vec<usize> = (0..containers.len()).collect();
    // A part is called after its primary.
    order.sort_by_key(|place| is_called_replica(&containers[*place]));
    for place in order {
        let (container, (role, is_by_name)) = (&containers[place], roles[place]);
        let Some(kind) = kind_of(container, role, notes) else { continue };
        let is_twin = |other: &usize| {
            places[*other].is_some()
                && roles[*other].0 == role
                && are_copies(containers, [*other, place], kind)
        };
        let at = match (0..containers.len()).find(is_twin).and_then(|twin| places[twin]) {
            Some(at) => {
                notes.guessed.push(text!("import.copy", service = container.name, part = parts[at].name));
                parts[at].count = parts[at].count.saturating_add(container.replicas);
                at
            }
            None => {
                if role == Role::OtherDatabase {
                    notes.guessed.push(text!("import.other-database", service = container.name));
                } else if is_by_name {
                    notes.guessed.push(text!(
                        "import.by-name",
                        service = container.name,
                        kind = kind.title()
                    ));
                }
                let has_raft = role == Role::RaftDatabase;
                parts.push(Part {
                    count: container.replicas,
                    has_raft,
                    ..Part::new(container.name.clone(), kind)
                });
                parts.len() - 1
            }
        };
        places[place] = Some(at);
        parts[at].has_ports |= container.has_ports;
        parts[at].is_routed |= container.is_routed;
        parts[at].has_hidden_addresses |= container.has_env_file;
        parts[at].is_called_worker |= is_called_worker(container);
    }
    for (container, at) in
        containers.iter().zip(&places).filter_map(|(container, at)| Some((container, (*at)?)))
    {
        for reference in &container.references {
            // Who waits for a migration uses the stores that the migration names.
            let leads_on = matches!(roles[reference.to].0, Role::Proxy | Role::Omitted(Omitted::Job));
            let behind = containers[reference.to]
                .references
                .iter()
                .filter(|further| leads_on && roles[further.to].0 != Role::Application);
            let reached = behind.map(|further| further.to).chain([reference.to]).filter_map(|to| places[to]);
            for to in reached.filter(|to| *to != at) {
                let variables = container
                    .references
                    .iter()
                    .filter(|other| other.to == reference.to && !other.variable.is_empty());
                let mut are_brokers = variables
                    .map(|other| BROKER_WORDS.iter().any(|word| other.variable.contains(word)))
                    .peekable();
                if !parts[at].dependencies.contains(&to) {
                    parts[at].dependencies.push(to);
                    parts[at]
                        .brokers
                        .extend((are_brokers.peek().is_some() && are_brokers.all(|is| is)).then_some(to));
                }
            }
        }
    }
    if parts.iter().any(|part| part.has_hidden_addresses) {
        notes.left_out.push(text!("import.env-file").to_string());
    }
    parts
}

/// None, with a note, for a container that is no part.
fn kind_of(container: &Container, role: Role, notes: &mut Notes) -> Option<Kind> {
    let service = &container.name;
    notes.left_out.push(match role {
        _ if container.replicas == 0 => text!("import.no-replicas", service),
        _ if container.is_optional => text!("import.optional", service),
        Role::Omitted(why) => why.sentence(service),
        Role::Proxy => text!("import.proxy", service),
        Role::Part(kind) => return Some(kind),
        Role::OtherDatabase | Role::RaftDatabase => return Some(Kind::Database),
        Role::Application => return Some(Kind::Service),
    });
    None
}

/// Whether two containers with the same role are nodes of one part.
fn are_copies(containers: &[Container], places: [usize; 2], kind: Kind) -> bool {
    let [one, other] = places.map(|place| &containers[place]);
    let stem = |container: &Container| {
        container
            .name
            .trim_end_matches(|letter: char| letter.is_ascii_digit() || "-_".contains(letter))
            .to_string()
    };
    let names = |container: &Container, place: usize| {
        container.references.iter().any(|reference| reference.to == place)
    };
    let (is_alike, is_numbered) = (one.image == other.image, stem(one) == stem(other));
    let are_linked = names(one, places[1]) || names(other, places[0]);
    let have_same_callers = containers.iter().enumerate().all(|(place, caller)| {
        places.contains(&place) || names(caller, places[0]) == names(caller, places[1])
    });
    match kind {
        Kind::Service => is_numbered && is_alike && one.build == other.build && one.command == other.command,
        Kind::EventLog | Kind::Ring | Kind::SearchIndex | Kind::ObjectStore => {
            is_alike && (is_numbered || are_linked)
        }
        Kind::Database | Kind::Cache | Kind::Queue => {
            // A replica that names another container follows that one.
            are_linked && (is_alike || is_called_replica(other))
                || is_alike
                    && (is_numbered && have_same_callers
                        || is_called_replica(other) && other.references.is_empty())
        }
        _ => is_alike && is_numbered,
    }
}
