//! Who calls whom. A file only says who knows whom, so workers, queues and the way in for users are worked out here.

use crate::Notes;
use crate::images::owner_of_store;
use crate::parts::Part;
use faultline_board::Kind;
use faultline_board::wire::may_call;
use faultline_scenario::meaning::Meaning;
use faultline_texts::text;

/// The most services that a store is given to by a guess.
const GUESSED_CALLERS_MAX: usize = 3;

pub struct Wire {
    pub from: usize,
    pub to: usize,
    /// None for the usual one.
    pub meaning: Option<Meaning>,
}

/// Adds users, and the parts that others cannot run without.
pub fn of(parts: &mut Vec<Part>, notes: &mut Notes) -> Vec<Wire> {
    put_services_behind_proxies(parts);
    put_cdns_first(parts);
    drop_startup_dependencies(parts);
    connect_unnamed(parts, notes);
    connect_workers(parts, notes);
    find_workers(parts, notes);
    find_backends(parts, notes);
    add_users(parts);
    let mut wires = Vec::new();
    for from in 0..parts.len() {
        let mut called = parts[from].dependencies.clone();
        // The first store answers reads, and workers read the first channel.
        called.sort_by_key(|to| (!parts[*to].kind.is_store(), parts[*to].kind == Kind::ObjectStore));
        for (place, to) in called.iter().copied().enumerate() {
            let has_store = called[..place].iter().any(|other| parts[*other].kind.is_store());
            let meaning = match (parts[from].kind, parts[to].kind) {
                (Kind::Service, Kind::EventLog | Kind::Queue) if has_store => Some(Meaning::Notifies),
                (Kind::Service, Kind::ObjectStore) if has_store => Some(Meaning::OwnData),
                _ => None,
            };
            wires.push(Wire { from, to, meaning });
        }
    }
    give_workers_a_store(parts, &mut wires, notes);
    wires
}

fn takes_requests(kind: Kind) -> bool {
    matches!(kind, Kind::Service | Kind::LoadBalancer | Kind::Cdn)
}

fn of_kind(parts: &[Part], is_wanted: impl Fn(Kind) -> bool) -> Vec<usize> {
    (0..parts.len()).filter(|place| is_wanted(parts[*place].kind)).collect()
}

fn is_called(parts: &[Part], place: usize, by: impl Fn(Kind) -> bool) -> bool {
    parts.iter().any(|part| by(part.kind) && part.dependencies.contains(&place))
}

fn names(parts: &[Part], places: &[usize]) -> String {
    places.iter().map(|place| parts[*place].name.as_str()).collect::<Vec<&str>>().join(", ")
}

/// A service that waits for a reverse proxy stands behind it, unless that proxy leads to other services only.
fn put_services_behind_proxies(parts: &mut [Part]) {
    for proxy in of_kind(parts, |kind| matches!(kind, Kind::LoadBalancer | Kind::Cdn)) {
        for service in of_kind(parts, |kind| kind == Kind::Service) {
            let is_behind = parts[service].is_routed
                || parts[proxy].dependencies.is_empty()
                || parts[proxy].dependencies.contains(&service);
            if is_behind && parts[service].dependencies.contains(&proxy) {
                parts[service].dependencies.retain(|known| *known != proxy);
                parts[service].is_routed = true;
            }
        }
    }
}

/// A simulated CDN stands before a load balancer, also where nginx ends TLS before Varnish.
fn put_cdns_first(parts: &mut [Part]) {
    for cdn in of_kind(parts, |kind| kind == Kind::Cdn) {
        if let Some(balancer) =
            parts.iter().position(|part| part.kind == Kind::LoadBalancer && part.dependencies.contains(&cdn))
        {
            let mut backends = std::mem::replace(&mut parts[cdn].dependencies, vec![balancer]);
            backends
                .retain(|backend| *backend != balancer && !parts[balancer].dependencies.contains(backend));
            parts[balancer].dependencies.extend(backends);
        }
    }
}

/// Stores and proxies wait for containers that they send no requests to.
fn drop_startup_dependencies(parts: &mut [Part]) {
    let kinds: Vec<Kind> = parts.iter().map(|part| part.kind).collect();
    for Part { kind, dependencies, .. } in parts {
        dependencies.retain(|to| {
            may_call(*kind, kinds[*to])
                && (*kind == Kind::Service || kind.is_router() && takes_requests(kinds[*to]))
        });
    }
}

/// Addresses often stand in the program or in another file. A store that nobody names goes to the service that it is called
/// after, or else to those that name nothing.
fn connect_unnamed(parts: &mut [Part], notes: &mut Notes) {
    let services = of_kind(parts, |kind| kind == Kind::Service);
    let mut silent = services.clone();
    silent.retain(|place| {
        services.len() == 1 || parts[*place].dependencies.is_empty() || parts[*place].has_hidden_addresses
    });
    for store in of_kind(parts, |kind| !takes_requests(kind)) {
        let owner = services
            .iter()
            .find(|service| owner_of_store(&parts[store].name) == Some(&parts[**service].name));
        let callers = owner.map_or_else(|| silent.clone(), |owner| vec![*owner]);
        if (1..=GUESSED_CALLERS_MAX).contains(&callers.len())
            && !is_called(parts, store, |kind| kind == Kind::Service)
        {
            notes.guessed.push(text!(
                "import.unnamed",
                part = parts[store].name,
                callers = names(parts, &callers)
            ));
            for caller in callers {
                parts[caller].dependencies.push(store);
                parts[caller].has_guessed_wires = true;
            }
        }
    }
}

/// A service that is called a worker and names no broker takes the first one that another service names, and so with a store.
fn connect_workers(parts: &mut [Part], notes: &mut Notes) {
    let used = |parts: &[Part], is_wanted: fn(Kind) -> bool| {
        of_kind(parts, is_wanted)
            .into_iter()
            .find(|place| is_called(parts, *place, |kind| kind == Kind::Service))
    };
    for worker in of_kind(parts, |kind| kind == Kind::Service) {
        let knows = |is_wanted: fn(Kind) -> bool| {
            parts[worker].dependencies.iter().any(|other| is_wanted(parts[*other].kind))
        };
        if !parts[worker].is_called_worker || knows(|kind| kind.is_channel() || kind == Kind::Cache) {
            continue;
        }
        let Some(broker) = used(parts, Kind::is_channel).or(used(parts, |kind| kind == Kind::Cache)) else {
            continue;
        };
        let store = used(parts, Kind::is_store).filter(|_| !knows(Kind::is_store));
        notes
            .guessed
            .extend(store.map(|store| {
                text!("import.results", service = parts[worker].name, part = parts[store].name)
            }));
        parts[worker].dependencies.extend([broker].into_iter().chain(store));
    }
}

/// A service that nobody can reach and that knows a broker takes its work from there.
fn find_workers(parts: &mut Vec<Part>, notes: &mut Notes) {
    let mut queues: Vec<(usize, usize)> = Vec::new();
    for place in of_kind(parts, |kind| kind == Kind::Service) {
        let part = &parts[place];
        let known = |is_wanted: &dyn Fn(usize) -> bool| {
            part.dependencies.iter().copied().find(|other| is_wanted(*other))
        };
        let is_cache = |other: usize| parts[other].kind == Kind::Cache;
        let cache = known(&|other| is_cache(other) && part.brokers.contains(&other)).or(known(&is_cache));
        let Some(source) =
            known(&|other| parts[other].kind.is_channel()).or(cache.filter(|_| part.is_called_worker))
        else {
            continue;
        };
        let is_reached = |service: usize| {
            parts[service].has_ports || parts[service].is_routed || is_called(parts, service, takes_requests)
        };
        // Of services that nobody reaches, the first one publishes.
        let publishes = |other: usize| {
            other != place
                && parts[other].dependencies.contains(&source)
                && (part.is_called_worker || other < place || is_reached(other))
        };
        let has_publisher = of_kind(parts, |kind| kind == Kind::Service).into_iter().any(publishes);
        if (is_reached(place) || part.has_guessed_wires) && !part.is_called_worker || !has_publisher {
            continue;
        }
        parts[place].kind = Kind::Workers;
        notes.guessed.push(text!("import.workers", service = parts[place].name, source = parts[source].name));
        if parts[source].kind == Kind::Cache {
            queues.push((place, source));
        }
        // Workers wait for the service whose image or tables they share. Nobody calls them.
        let is_service: Vec<bool> = parts.iter().map(|part| part.kind == Kind::Service).collect();
        parts[place].dependencies.retain(|other| !is_service[*other]);
    }
    for cache in of_kind(parts, |kind| kind == Kind::Cache) {
        let readers: Vec<usize> =
            queues.iter().filter(|(_, source)| *source == cache).map(|(workers, _)| *workers).collect();
        if !readers.is_empty() {
            split_queue_off(parts, cache, &readers, notes);
        }
    }
}

/// A Redis that holds jobs is a queue. For services that have a store, it stays a cache as well.
fn split_queue_off(parts: &mut Vec<Part>, cache: usize, readers: &[usize], notes: &mut Notes) {
    let caches = |part: &Part| {
        let has_store = part.dependencies.iter().any(|other| parts[*other].kind.is_store());
        part.kind == Kind::Service
            && part.dependencies.contains(&cache)
            && has_store
            && !part.brokers.contains(&cache)
    };
    let cached: Vec<bool> = parts.iter().map(caches).collect();
    if !cached.contains(&true) {
        parts[cache].kind = Kind::Queue;
        return notes.guessed.push(text!("import.cache-is-queue", service = parts[cache].name));
    }
    notes.guessed.push(text!("import.cache-and-queue", service = parts[cache].name));
    let queue = parts.len();
    for (place, part) in parts.iter_mut().enumerate() {
        if part.dependencies.contains(&cache) && (part.kind == Kind::Service || readers.contains(&place)) {
            part.dependencies.retain(|other| *other != cache || cached[place]);
            part.dependencies.push(queue);
        }
    }
    parts.push(Part::new(text!("import.jobs", service = parts[cache].name), Kind::Queue));
}

/// The backends of a proxy often stand in its own configuration.
fn find_backends(parts: &mut [Part], notes: &mut Notes) {
    for proxy in of_kind(parts, |kind| matches!(kind, Kind::LoadBalancer | Kind::Cdn)) {
        let mut backends = of_kind(parts, |kind| kind == Kind::Service);
        let has_backend = parts[proxy].dependencies.iter().any(|other| takes_requests(parts[*other].kind));
        let has_routes = backends.iter().any(|service| parts[*service].is_routed);
        backends.retain(|service| match &parts[*service] {
            part if part.is_routed => !is_called(parts, *service, Kind::is_router),
            // One with ports of its own needs no proxy.
            part => {
                !(has_routes || has_backend && part.has_ports || is_called(parts, *service, takes_requests))
            }
        });
        if !backends.is_empty() {
            notes.guessed.push(text!(
                "import.backends",
                service = parts[proxy].name,
                backends = names(parts, &backends)
            ));
            parts[proxy].dependencies.extend(backends);
        }
    }
}

fn add_users(parts: &mut Vec<Part>) {
    let mut entries = of_kind(parts, takes_requests);
    let mut serving = of_kind(parts, |kind| kind == Kind::Service);
    while let Some(proxy) = entries.iter().find(|place| {
        !serving.contains(place) && parts[**place].dependencies.iter().any(|to| serving.contains(to))
    }) {
        serving.push(*proxy);
    }
    entries.retain(|place| serving.contains(place));
    let all = entries.clone();
    entries.retain(|place| !is_called(parts, *place, takes_requests));
    let is_open = |place: &usize| parts[*place].has_ports || parts[*place].kind != Kind::Service;
    if entries.iter().any(is_open) {
        entries.retain(is_open);
    }
    if entries.is_empty() {
        // Services that all wait for each other, or stores alone.
        entries.extend(
            all.first()
                .copied()
                .or(of_kind(parts, |kind| kind.is_store() || kind == Kind::ObjectStore).first().copied()),
        );
    }
    if !entries.is_empty() {
        parts.push(Part { dependencies: entries, ..Part::new(String::new(), Kind::Users) });
    }
}

/// Simulated workers write their result somewhere. Those that name no place take the store of their publisher, or an outside service.
fn give_workers_a_store(parts: &mut Vec<Part>, wires: &mut Vec<Wire>, notes: &mut Notes) {
    for workers in of_kind(parts, |kind| kind == Kind::Workers) {
        let called = |from: usize| wires.iter().filter(move |wire| wire.from == from).map(|wire| wire.to);
        let [source] = called(workers).collect::<Vec<usize>>()[..] else { continue };
        let publishers =
            wires.iter().filter(|wire| wire.to == source && parts[wire.from].kind == Kind::Service);
        let store = publishers.flat_map(|wire| called(wire.from)).find(|part| parts[*part].kind.is_store());
        let to = store.unwrap_or_else(|| {
            parts.push(Part::new(text!("import.outside", service = parts[workers].name), Kind::ThirdParty));
            parts.len() - 1
        });
        notes.guessed.push(text!("import.results", service = parts[workers].name, part = parts[to].name));
        wires.push(Wire { from: workers, to, meaning: None });
    }
}
