//! Gives a part the behaviour of the product that its containers run.

use crate::Notes;
use crate::container::Container;
use crate::images::{Role, has_word, product};
use crate::parts::Part;
use crate::roles::program;
use faultline_board::Kind;
use faultline_scenario::document::parse_tree;
use faultline_scenario::systems::System;
use faultline_texts::{separator, text};
use serde_json::Value;

/// The defaults of each system in `static/systems/`, keyed by its name.
const DEFAULTS: &str = include_str!(concat!(env!("OUT_DIR"), "/defaults.json"));

/// What is known about a product's behaviour.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Behaviour {
    /// The product is this system of `static/systems/`, or a fork or distribution of it. The name has no version.
    Of(&'static str),
    /// The product has no entry there, but this value of a setting is nearer to it than the default.
    Nearest(&'static str, &'static str),
    Unknown,
}

const POSTGRESQL: Behaviour = Behaviour::Of("PostgreSQL");
const PATRONI: Behaviour = Behaviour::Of("Patroni");

/// The keywords of products, each with the kind of part that the behaviour is for. The first matching row wins.
const PRODUCTS: [(Kind, &str, Behaviour); 19] = [
    (Kind::Database, "postgres postgresql pg postgis pgvector pgvecto timescaledb citus", POSTGRESQL),
    // Percona distributes MongoDB too.
    (Kind::Database, "mongodb", Behaviour::Unknown),
    (Kind::Database, "mysql mysqld mariadb percona", Behaviour::Of("MySQL")),
    // Their serializable transactions read from a snapshot, and fail on a conflict.
    (
        Kind::Database,
        "cockroach cockroachdb yugabyte yugabytedb oracle",
        Behaviour::Nearest("engine", "postgresql"),
    ),
    (Kind::Ring, "cassandra", Behaviour::Of("Cassandra")),
    (Kind::Ring, "scylla scylladb", Behaviour::Of("ScyllaDB")),
    (Kind::Ring, "riak", Behaviour::Of("Riak")),
    (Kind::EventLog, "redpanda", Behaviour::Of("Redpanda")),
    (Kind::EventLog, "kafka cp-server", Behaviour::Of("Kafka")),
    (Kind::Queue, "rabbitmq", Behaviour::Of("RabbitMQ")),
    (Kind::Queue, "elasticmq", Behaviour::Of("Amazon SQS")),
    // They deliver a message again when its consumer's connection ends.
    (Kind::Queue, "activemq artemis mosquitto emqx", Behaviour::Nearest("redelivery", "connection")),
    (Kind::Cache, "redis valkey keydb dragonfly dragonflydb redict", Behaviour::Of("Redis")),
    (Kind::Cache, "memcached memcache", Behaviour::Of("Memcached")),
    (Kind::LoadBalancer, "nginx openresty", Behaviour::Of("nginx")),
    (Kind::LoadBalancer, "haproxy", Behaviour::Of("HAProxy")),
    (Kind::SearchIndex, "elasticsearch opensearch", Behaviour::Of("Elasticsearch")),
    (Kind::Service, "tomcat", Behaviour::Of("Tomcat")),
    (Kind::ThirdParty, "stripe-mock", Behaviour::Of("Stripe")),
];

/// Databases that send a commit to every node of their majority before they acknowledge it. Raft is the nearest model.
const GALERA: &str = "galera xtradb";
/// Databases that elect a primary and confirm a write once a majority has it, besides those of
/// [`Role::RaftDatabase`].
const WITH_MAJORITY: &str = "mongo mongod mongodb dynamodb";

/// Returns the text that names a container's product. As for its role, the program counts first, then the image,
/// and then the names.
fn product_name(container: &Container, kind: Kind) -> String {
    let image = if container.build.is_none() { container.image.as_str() } else { "" };
    let names_product = |text: &&str| product(text).and_then(Role::kind) == Some(kind);
    let last = image.rsplit('/').next().unwrap_or_default();
    match [program(container), last, image].into_iter().find(names_product) {
        Some(text) => text.to_string(),
        None if kind == Kind::Service => last.to_string(),
        None => {
            let build = container.build.as_deref().unwrap_or_default();
            format!("{} {build} {}", container.name, container.image).to_ascii_lowercase()
        }
    }
}

/// Returns the behaviour of a container that becomes a part of this kind.
pub fn behaviour(container: &Container, role: Role, kind: Kind) -> Behaviour {
    let name = product_name(container, kind);
    let row = PRODUCTS.iter().find(|(of, words, _)| *of == kind && has_word(&name, words));
    // The official images of both databases require such variables, whatever an image built on them is called.
    let has_variable =
        |prefix: &str| container.environment.entries().iter().any(|(name, _)| name.starts_with(prefix));
    match row {
        _ if role == Role::ClusterDatabase
            && (has_word(&name, "patroni spilo") || has_variable("PATRONI_")) =>
        {
            PATRONI
        }
        _ if role == Role::ClusterDatabase => POSTGRESQL,
        Some((.., behaviour)) => *behaviour,
        None if role == Role::Part(Kind::Database) && has_variable("POSTGRES_") => POSTGRESQL,
        None if role == Role::Part(Kind::Database) && has_variable("MYSQL_") => Behaviour::Of("MySQL"),
        None => Behaviour::Unknown,
    }
}

/// Returns whether Raft is the nearest model of how several nodes of this database replicate.
pub fn has_raft(container: &Container, role: Role) -> bool {
    role == Role::RaftDatabase
        || [WITH_MAJORITY, GALERA].iter().any(|words| has_word(&container.image, words))
}

/// Returns the system that a name without a version refers to.
fn system(name: &str) -> System {
    let Ok(Value::Object(all)) = parse_tree(DEFAULTS) else {
        unreachable!("the build script writes an object")
    };
    let is_meant =
        |full: &str| full.trim_end_matches(|last: char| last.is_ascii_digit() || ". ".contains(last)) == name;
    let Some((name, Value::Object(defaults))) = all.into_iter().find(|(full, _)| is_meant(full)) else {
        unreachable!("static/systems has no {name}")
    };
    let (date, sources, modelled, differs, missing) = Default::default();
    System { name, defaults, date, sources, modelled, differs, missing }
}

/// Writes a product's behaviour into its part's section.
pub fn apply(behaviour: Behaviour, section: &mut Value) {
    if behaviour == PATRONI {
        apply(POSTGRESQL, section);
    }
    match behaviour {
        Behaviour::Of(name) => system(name).set(section),
        Behaviour::Nearest(setting, value) => section[setting] = value.into(),
        Behaviour::Unknown => {}
    }
}

/// Adds notes that say whose behaviour each of the design's parts has.
pub fn explain<'p>(parts: impl Iterator<Item = &'p Part>, notes: &mut Notes) {
    let (mut known, mut unknown) = (Vec::new(), Vec::new());
    for part in parts {
        match part.behaviour {
            Behaviour::Of(name) => known.push(format!("{} ({})", part.name, system(name).name)),
            _ if PRODUCTS.iter().any(|(kind, ..)| *kind == part.kind)
                && !matches!(part.kind, Kind::Service | Kind::ThirdParty) =>
            {
                unknown.push(part.name.as_str());
            }
            _ => {}
        }
    }
    if !known.is_empty() {
        notes.guessed.push(text!("import.systems", services = known.join(separator())));
    }
    if !unknown.is_empty() {
        notes.guessed.push(text!("import.no-system", services = unknown.join(separator())));
    }
}
