//! Each product gets its own system's behaviour, or a note that it has none.

use crate::compose::design;
use faultline_compose::{Imported, import};
use faultline_scenario::systems::bundled;

/// Imports a shop in which `service` has the name `it`, and returns the result with all its notes.
fn shop_with(service: &str) -> (Imported, String) {
    let compose = format!(
        "services:
  web: {{build: w, ports: [80], links: [main, it]}}
  main: {{image: mariadb}}
  worker: {{build: w, links: [main, jobs]}}
  it: {{{service}}}"
    );
    let is_channel = ["kafka", "redpanda", "mq", "nats"].iter().any(|word| service.contains(word));
    let imported = import(&compose.replace(", jobs", if is_channel { ", it" } else { "" })).unwrap();
    let notes = [imported.guessed.join("\n"), imported.left_out.join("\n")].join("\n");
    (imported, notes)
}

#[test]
fn an_image_gets_the_defaults_of_its_system() {
    for (service, name) in [
        ("image: 'postgres:16-alpine'", "PostgreSQL"),
        ("image: timescale/timescaledb", "PostgreSQL"),
        ("image: percona/percona-distribution-postgresql", "PostgreSQL"),
        ("image: zalando/spilo-16", "Patroni"),
        ("build: ./postgres", "PostgreSQL"),
        ("image: vendor/all, command: postgres -c fsync=on", "PostgreSQL"),
        ("image: mysql", "MySQL"),
        ("image: percona", "MySQL"),
        ("image: cassandra", "Cassandra"),
        ("image: scylladb/scylla", "ScyllaDB"),
        ("image: basho/riak-kv", "Riak"),
        ("image: confluentinc/cp-kafka", "Kafka"),
        ("image: redpandadata/redpanda", "Redpanda"),
        ("image: 'rabbitmq:4-management'", "RabbitMQ"),
        ("image: softwaremill/elasticmq", "Amazon SQS"),
        ("image: valkey/valkey", "Redis"),
        ("image: memcached", "Memcached"),
        ("image: nginx, ports: [81], links: [web]", "nginx"),
        ("image: haproxy, ports: [81], links: [web]", "HAProxy"),
        ("image: opensearchproject/opensearch", "Elasticsearch"),
        ("image: tomcat, links: [main]", "Tomcat"),
        ("image: stripe/stripe-mock", "Stripe"),
    ] {
        let (imported, notes) = shop_with(service);
        let is_meant = |full: &str| full.starts_with(name) && !full.contains("proxy cache");
        let (kind, system) = bundled().into_iter().find(|(_, system)| is_meant(&system.name)).unwrap();
        let section = &design(&imported)["parts"]["it"][kind];
        assert!(section.is_object() && system.is_set(section), "{service} is not {name}: {imported:?}");
        assert!(notes.contains(&format!("it ({})", system.name)), "{service}: {notes}");
    }
}

#[test]
fn a_product_without_defaults_is_named_and_gets_the_nearest_behaviour() {
    for (image, kind, setting, value) in [
        ("cockroachdb/cockroach", "database", "engine", Some("postgresql")),
        ("percona/percona-server-mongodb", "database", "engine", None),
        ("mcr.microsoft.com/mssql/server", "database", "engine", None),
        ("apache/activemq-classic", "queue", "redelivery", Some("connection")),
        ("nats", "queue", "redelivery", None),
    ] {
        let (imported, notes) = shop_with(&format!("image: {image}"));
        assert_eq!(design(&imported)["parts"]["it"][kind][setting].as_str(), value, "{image}");
        assert!(notes.contains("may behave differently: it."), "{image}: {notes}");
    }
}

#[test]
fn replicas_have_a_failover_or_a_note() {
    for (node, has_failover) in [
        ("image: bitnami/postgresql-repmgr", true),
        ("image: vendor/rows, environment: [REPMGR_NODE_NAME=a]", true),
        ("image: postgres", false),
    ] {
        let compose =
            format!("services: {{web: {{build: ., links: [db1, db2]}}, db1: {{{node}}}, db2: {{{node}}}}}");
        let imported = import(&compose).unwrap();
        let database = &design(&imported)["parts"]["db1"]["database"];
        assert_eq!(
            (&database["replicas"], database["config_nodes"] == 1),
            (&1.into(), has_failover),
            "{node}"
        );
        let note =
            if has_failover { "db1 fails over" } else { "db1 has replicas, but no automatic failover" };
        assert!(imported.guessed.iter().any(|said| said.starts_with(note)), "{node}: {imported:?}");
    }
    assert!(
        shop_with("image: bitnami/redis-sentinel").1.contains("failover of Redis Sentinel is not imported")
    );
}

#[test]
fn patroni_has_its_lease_and_galera_acknowledges_no_write_that_one_node_alone_has() {
    let database = |node: &str| {
        let nodes = format!("db1: {{{node}}}, db2: {{{node}}}, db3: {{{node}}}");
        let imported = import(&format!("services: {{web: {{build: ., links: [db1, db2, db3]}}, {nodes}}}"));
        design(&imported.unwrap())["parts"]["db1"]["database"].clone()
    };
    for node in
        ["image: patroni", "image: zalando/spilo-16", "image: vendor/rows, environment: [PATRONI_NAME=a]"]
    {
        let patroni = database(node);
        assert_eq!(patroni["failover"]["fencing"]["lease_ms"].as_f64(), Some(30_000.0), "{node}");
        assert_eq!(patroni["health_check"]["threshold"], 20, "{node}");
        assert_eq!((&patroni["engine"], &patroni["replicas"]), (&"postgresql".into(), &2.into()), "{node}");
    }
    for node in ["image: bitnami/mariadb-galera", "image: percona/percona-xtradb-cluster"] {
        assert_eq!(database(node)["replication"], "raft", "{node}");
    }
}

#[test]
fn mongodb_waits_for_a_majority_and_dynamodb_is_no_ring() {
    let compose = "services: {web: {build: ., links: [db1, db2, db3, items]}, items: {image: amazon/dynamodb-local}, \
                   db1: {image: mongo}, db2: {image: mongo}, db3: {image: mongo}}";
    let imported = import(compose).unwrap();
    let parts = &design(&imported)["parts"];
    assert_eq!(parts["db1"]["database"]["replication"], "raft", "{parts}");
    assert!(parts["items"]["database"].is_object(), "{parts}");
}
