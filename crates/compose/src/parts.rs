//! Turns containers into parts. Replicas of one service become one part, and containers that serve no
//! requests are left out.

use crate::container::Container;
use crate::images::{Omitted, Role, has_word, product};
use crate::references::Reference;
use crate::roles::{
    Evidence, is_background, is_named_replica, is_named_worker, is_sentinel, role, unknown_proxy,
};
use crate::systems::{Behaviour, behaviour, has_raft};
use crate::{Notes, capture, profiles, store_proxies};
use faultline_board::Kind;
use faultline_texts::{separator, text};

#[derive(Clone, Debug)]
pub struct Part {
    pub name: String,
    pub kind: Kind,
    /// The number of containers that this component represents.
    pub count: u64,
    pub behaviour: Behaviour,
    pub has_raft: bool,
    /// Whether the product replaces a dead primary by itself, if it has replicas.
    pub has_failover: bool,
    pub has_ports: bool,
    /// Whether some of the part's ports are published on an address other than loopback.
    pub is_public: bool,
    /// Whether the part is a service that seems to take no requests, such as a scheduler.
    pub is_background: bool,
    pub is_routed: bool,
    /// Whether this component is assumed to be behind a reverse proxy that it lists as a dependency.
    pub waits_for_proxy: bool,
    /// Whether some of the part's addresses may be set where the importer cannot see them, such as in an
    /// `env_file`.
    pub has_hidden_addresses: bool,
    pub is_named_worker: bool,
    /// Whether some of the part's dependencies were guessed.
    pub has_guessed_wires: bool,
    /// The indices of the parts that this part references.
    pub dependencies: Vec<usize>,
    /// The dependencies that this component uses only as job queue brokers.
    pub brokers: Vec<usize>,
    /// The indices of the logs and queues to which a connector copies this part's writes.
    pub captured_to: Vec<usize>,
}

impl Part {
    pub fn new(name: String, kind: Kind) -> Part {
        let (dependencies, brokers) = (Vec::new(), Vec::new());
        Part {
            name,
            kind,
            count: 1,
            behaviour: Behaviour::Unknown,
            has_raft: false,
            has_failover: false,
            has_ports: false,
            is_public: false,
            is_background: false,
            is_routed: false,
            waits_for_proxy: false,
            has_hidden_addresses: false,
            is_named_worker: false,
            has_guessed_wires: false,
            dependencies,
            brokers,
            captured_to: Vec::new(),
        }
    }
}

pub fn of(mut containers: Vec<Container>, notes: &mut Notes) -> Vec<Part> {
    let (mut roles, mut evidence): (Vec<Role>, Vec<Evidence>) =
        (0..containers.len()).map(|place| role(&containers, place)).unzip();
    profiles::activate(&mut containers, &roles, notes);
    store_proxies::resolve(&mut containers, &mut roles, notes);
    guess_unset_addresses(&mut containers, &roles, notes);
    if let Some(proxy) = unknown_proxy(&containers, &roles, &evidence) {
        (roles[proxy], evidence[proxy]) = (Role::Part(Kind::LoadBalancer), Evidence::Ports);
    }
    let (mut parts, places) = group(&containers, &roles, notes);
    explain_roles(&containers, &roles, &evidence, notes);
    for (container, at) in containers.iter().zip(&places) {
        if let Some(at) = *at {
            add_dependencies(&mut parts[at], container, (&containers, &roles, &places), at, notes);
        }
    }
    for (container, role) in containers.iter().zip(&roles) {
        if *role == Role::Connector && container.starts() {
            let named = container.references.iter().filter_map(|reference| places[reference.to]);
            capture::connect(&container.name, &named.collect::<Vec<usize>>(), &mut parts, notes);
        }
    }
    if containers.iter().zip(&places).any(|(container, at)| container.has_env_file && at.is_some()) {
        notes.left_out.push(text!("import.env-file").to_string());
    }
    parts
}

/// Guesses the target of an address variable without a host, such as `REDIS_HOST` or `DB_URL`: the first
/// store of that name or product, unless the application already references such a store.
fn guess_unset_addresses(containers: &mut [Container], roles: &[Role], notes: &mut Notes) {
    for place in (0..containers.len()).filter(|place| roles[*place] == Role::Application) {
        for variable in containers[place].unset_addresses.clone() {
            let stores =
                || (0..roles.len()).filter(|store| roles[*store].holds_data() && containers[*store].starts());
            let meant = product(&variable)
                .and_then(Role::kind)
                .or(has_word(&variable, "db database").then_some(Kind::Database));
            let by_name = stores().find(|store| {
                has_word(&variable, &containers[*store].name.to_ascii_lowercase().replace('-', "_"))
            });
            let Some(store) = by_name.or_else(|| stores().find(|store| roles[*store].kind() == meant)) else {
                continue;
            };
            let is_like = |named: &Reference| {
                roles[named.to] == Role::Proxy || roles[named.to].kind() == roles[store].kind()
            };
            if containers[place].starts() && !containers[place].references.iter().any(is_like) {
                notes.guessed.push(text!(
                    "import.unset-address",
                    service = containers[place].name,
                    part = containers[store].name
                ));
                containers[place].references.push(Reference::to(store));
            }
        }
    }
}

/// Groups containers into simulated components. Returns the components, and the index of each container's
/// component.
fn group(containers: &[Container], roles: &[Role], notes: &mut Notes) -> (Vec<Part>, Vec<Option<usize>>) {
    let (mut parts, mut places) = (Vec::<Part>::new(), vec![None::<usize>; containers.len()]);
    let mut order: Vec<usize> = (0..containers.len()).collect();
    // A part is named after its primary.
    order.sort_by_key(|place| is_named_replica(&containers[*place]));
    for place in order {
        let (container, role) = (&containers[place], roles[place]);
        let Some(kind) = kind_of(container, role, notes) else { continue };
        let is_twin = |other: &usize| {
            places[*other].is_some()
                && roles[*other] == role
                && are_copies(containers, [*other, place], role, kind)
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
                }
                parts.push(Part {
                    count: container.replicas,
                    behaviour: behaviour(container, role, kind),
                    is_background: is_background(containers, roles, place),
                    has_raft: has_raft(container, role),
                    has_failover: role == Role::ClusterDatabase,
                    ..Part::new(container.name.clone(), kind)
                });
                parts.len() - 1
            }
        };
        places[place] = Some(at);
        parts[at].has_ports |= container.has_ports;
        parts[at].is_public |= container.is_public;
        parts[at].is_routed |= container.is_routed;
        parts[at].has_hidden_addresses |= container.has_env_file || !container.unset_addresses.is_empty();
        parts[at].is_named_worker |= is_named_worker(container);
    }
    (parts, places)
}

/// Adds notes that say which evidence decided the role of each container that starts.
fn explain_roles(containers: &[Container], roles: &[Role], evidence: &[Evidence], notes: &mut Notes) {
    let (mut by_image, mut unknown, mut omitted) = (Vec::new(), Vec::new(), Vec::new());
    for ((container, role), evidence) in containers.iter().zip(roles).zip(evidence) {
        let service = container.name.as_str();
        match (evidence, role.kind().map(Kind::title)) {
            _ if !container.starts() => {}
            (Evidence::Name, Some(kind)) => notes.guessed.push(text!("import.by-name", service, kind)),
            (Evidence::Command, Some(kind)) => notes.guessed.push(text!("import.by-command", service, kind)),
            (Evidence::Image, Some(kind)) => by_image.push(format!("{service} ({kind})")),
            (Evidence::Ports, _) => notes.guessed.push(text!("import.by-ports", service)),
            (Evidence::None, _) => unknown.push(service),
            (Evidence::Name | Evidence::Command, None) => omitted.push(service),
            (Evidence::Stated | Evidence::Image, _) => {}
        }
    }
    if !by_image.is_empty() {
        notes.guessed.push(text!("import.by-image", services = by_image.join(separator())));
    }
    if !unknown.is_empty() {
        notes.guessed.push(text!("import.applications", services = unknown.join(separator())));
    }
    if !omitted.is_empty() {
        notes.guessed.push(text!("import.omitted-by-name", services = omitted.join(separator())));
    }
}

/// Adds to a part's dependencies the parts that its container references, directly or through proxies and
/// jobs.
fn add_dependencies(
    part: &mut Part,
    container: &Container,
    (containers, roles, places): (&[Container], &[Role], &[Option<usize>]),
    at: usize,
    notes: &mut Notes,
) {
    for reference in &container.references {
        // A service that waits for a migration uses the stores that the migration names.
        let is_job = roles[reference.to] == Role::Omitted(Omitted::Job);
        let mut reached = vec![reference.to];
        let mut next = 0;
        while let Some(&via) = reached.get(next) {
            if roles[via] == Role::Proxy || next == 0 && is_job {
                for further in &containers[via].references {
                    if roles[further.to] != Role::Application && !reached.contains(&further.to) {
                        reached.push(further.to);
                    }
                }
            }
            next += 1;
        }
        for named in reached {
            let Some(to) = places[named].filter(|to| *to != at && !part.dependencies.contains(to)) else {
                continue;
            };
            if is_job && container.names(named) {
                continue;
            }
            if is_job && part.kind == Kind::Service {
                let job = &containers[reference.to].name;
                notes.guessed.push(text!(
                    "import.through-job",
                    service = part.name,
                    job,
                    part = containers[named].name
                ));
            }
            part.dependencies.push(to);
            part.brokers.extend((reference.is_broker == Some(true)).then_some(to));
        }
    }
}

/// Returns the type of simulated component that a container becomes, or `None`, with an import note, if it is
/// left out. Connectors get their note from [`capture`].
fn kind_of(container: &Container, role: Role, notes: &mut Notes) -> Option<Kind> {
    let service = &container.name;
    notes.left_out.push(match role {
        _ if container.replicas == 0 => text!("import.no-replicas", service),
        _ if !container.profiles.is_empty() => text!("import.optional", service),
        Role::Omitted(Omitted::Coordination) if is_sentinel(container) => text!("import.sentinel", service),
        Role::Omitted(why) => why.sentence(service),
        Role::Proxy => text!("import.proxy", service),
        _ => return role.kind(),
    });
    None
}

/// Returns whether two containers with the same role are nodes of one component, such as replicas of one
/// database.
fn are_copies(containers: &[Container], places: [usize; 2], role: Role, kind: Kind) -> bool {
    let [one, other] = places.map(|place| &containers[place]);
    let stem = |container: &Container| {
        container
            .name
            .trim_end_matches(|letter: char| letter.is_ascii_digit() || "-_".contains(letter))
            .to_string()
    };
    let (is_alike, is_numbered) = (one.image == other.image, stem(one) == stem(other));
    let are_linked = one.names(places[1]) || other.names(places[0]);
    let have_same_callers = containers
        .iter()
        .enumerate()
        .all(|(place, caller)| places.contains(&place) || caller.names(places[0]) == caller.names(places[1]));
    let scopes = [one, other]
        .map(|node| ["PATRONI_SCOPE", "SCOPE"].into_iter().find_map(|key| node.environment.get(key).text()));
    match kind {
        _ if role == Role::ClusterDatabase => scopes[0] == scopes[1],
        _ if role == Role::RaftDatabase => is_alike && (is_numbered || are_linked),
        Kind::Service => is_numbered && is_alike && one.build == other.build && one.command == other.command,
        Kind::EventLog | Kind::Ring | Kind::SearchIndex | Kind::ObjectStore => {
            is_alike && (is_numbered || are_linked)
        }
        Kind::Database | Kind::Cache | Kind::Queue => {
            // A replica that names another container follows that one.
            are_linked && (is_alike || is_named_replica(other))
                || is_alike
                    && (is_numbered && have_same_callers
                        || is_named_replica(other) && other.references.is_empty())
        }
        _ => is_alike && is_numbered,
    }
}
