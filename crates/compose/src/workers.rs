//! Finds the services that are workers, and gives each a source of work and a place for its results.

use crate::Notes;
use crate::parts::Part;
use crate::systems::Behaviour;
use crate::wires::{Wire, is_called, is_captured_to, of_kind, takes_requests};
use faultline_board::Kind;
use faultline_texts::text;

/// Gives a service that is named like a worker, but references no broker, the first broker that another
/// service uses. A missing store is filled in likewise.
pub fn connect_workers(parts: &mut [Part], notes: &mut Notes) {
    let used = |parts: &[Part], is_wanted: fn(Kind) -> bool| {
        of_kind(parts, is_wanted).into_iter().find(|place| {
            is_called(parts, *place, |kind| kind == Kind::Service) || is_captured_to(parts, *place)
        })
    };
    for worker in of_kind(parts, |kind| kind == Kind::Service) {
        let knows = |is_wanted: fn(Kind) -> bool| {
            parts[worker].dependencies.iter().any(|other| is_wanted(parts[*other].kind))
        };
        if !parts[worker].is_named_worker || knows(|kind| kind.is_channel() || kind == Kind::Cache) {
            continue;
        }
        let Some(broker) = used(parts, Kind::is_channel).or(used(parts, |kind| kind == Kind::Cache)) else {
            continue;
        };
        notes.guessed.push(text!("import.broker", service = parts[worker].name, part = parts[broker].name));
        let store = used(parts, Kind::is_store).filter(|_| !knows(Kind::is_store));
        notes
            .guessed
            .extend(store.map(|store| {
                text!("import.results", service = parts[worker].name, part = parts[store].name)
            }));
        parts[worker].dependencies.extend([broker].into_iter().chain(store));
    }
}

/// Reclassifies as workers the services that receive no requests but reference a broker.
pub fn find_workers(parts: &mut Vec<Part>, notes: &mut Notes) {
    let mut queues: Vec<(usize, usize)> = Vec::new();
    for place in of_kind(parts, |kind| kind == Kind::Service) {
        let part = &parts[place];
        let known = |is_wanted: &dyn Fn(usize) -> bool| {
            part.dependencies.iter().copied().find(|other| is_wanted(*other))
        };
        let is_cache = |other: usize| parts[other].kind == Kind::Cache;
        let cache = known(&|other| is_cache(other) && part.brokers.contains(&other)).or(known(&is_cache));
        let Some(source) = known(&|other| parts[other].kind.is_channel())
            .or(cache.filter(|cache| part.is_named_worker || part.brokers.contains(cache)))
        else {
            continue;
        };
        let is_reached = |service: usize| {
            let Part { has_ports, is_routed, waits_for_proxy, .. } = parts[service];
            has_ports || is_routed || waits_for_proxy || is_called(parts, service, takes_requests)
        };
        // Of services that nobody reaches, the first one publishes.
        let publishes = |other: usize| {
            other != place
                && parts[other].dependencies.contains(&source)
                && (part.is_named_worker || other < place || is_reached(other))
        };
        // A service that names both the captured database and its log is the writer, unless it is called a worker.
        let is_captured = |other: &Part| {
            other.captured_to.contains(&source)
                && !part.dependencies.iter().any(|known| std::ptr::eq(&parts[*known], other))
        };
        let has_publisher = of_kind(parts, |kind| kind == Kind::Service).into_iter().any(publishes)
            || parts.iter().any(is_captured)
            || part.is_named_worker && is_captured_to(parts, source);
        if (is_reached(place) || part.has_guessed_wires) && !part.is_named_worker || !has_publisher {
            continue;
        }
        (parts[place].kind, parts[place].behaviour) = (Kind::Workers, Behaviour::Unknown);
        notes.guessed.push(text!("import.workers", service = parts[place].name, source = parts[source].name));
        if parts[source].kind == Kind::Cache {
            queues.push((place, source));
        }
    }
    for cache in of_kind(parts, |kind| kind == Kind::Cache) {
        let readers: Vec<usize> =
            queues.iter().filter(|(_, source)| *source == cache).map(|(workers, _)| *workers).collect();
        if !readers.is_empty() {
            split_queue_off(parts, cache, &readers, notes);
        }
    }
}

/// Adds workers to each change-data-capture log that has no consumer, because a simulated log needs one.
/// Files that only demonstrate a connector have none.
pub fn read_captured_logs(parts: &mut Vec<Part>, notes: &mut Notes) {
    for log in of_kind(parts, Kind::is_channel) {
        if is_captured_to(parts, log) && !is_called(parts, log, |kind| kind == Kind::Workers) {
            notes.guessed.push(text!("import.no-readers", service = parts[log].name));
            let name = text!("import.readers", service = parts[log].name);
            parts.push(Part { dependencies: vec![log], ..Part::new(name, Kind::Workers) });
        }
    }
}

/// Gives workers without an output their publisher's store, or else an external service, because simulated
/// workers must write their results somewhere.
pub fn give_workers_a_store(parts: &mut Vec<Part>, wires: &mut Vec<Wire>, notes: &mut Notes) {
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

/// Turns a Redis that holds jobs into a queue. If services with a store also use it, it stays a cache and a
/// separate queue is added.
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
        (parts[cache].kind, parts[cache].behaviour) = (Kind::Queue, Behaviour::Unknown);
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
