//! What the usual images are.

use crate::container::Container;
use faultline_board::Kind;
use faultline_texts::text;

/// What a container is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Part(Kind),
    /// A database that is no SQL server with a primary. It is simulated as one.
    OtherDatabase,
    /// A database whose nodes agree by Raft.
    RaftDatabase,
    /// A pool or a router: its callers reach the stores behind it.
    Proxy,
    Omitted(Omitted),
    /// A program of the project's own.
    Application,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Omitted {
    Monitoring,
    Tool,
    Coordination,
    Job,
}

impl Omitted {
    pub fn sentence(self, service: &str) -> String {
        match self {
            Omitted::Monitoring => text!("import.monitoring", service),
            Omitted::Tool => text!("import.tool", service),
            Omitted::Coordination => text!("import.coordination", service),
            Omitted::Job => text!("import.job", service),
        }
    }
}

/// Words of the names of images. The first row that has one decides, so `postgres-exporter` and `kafka-ui` are no stores.
const IMAGES: [(Role, &str); 16] = [
    (
        Role::Omitted(Omitted::Monitoring),
        "grafana prometheus alertmanager exporter cadvisor loki promtail tempo jaeger jaegertracing zipkin otel opentelemetry kibana \
         dashboards logstash filebeat metricbeat fluentd fluent telegraf datadog netdata dozzle seq graylog statsd flower apm",
    ),
    (
        Role::Omitted(Omitted::Tool),
        "adminer phpmyadmin pgadmin pgadmin4 pgweb mongo-express redis-commander redisinsight kafka-ui kafdrop akhq kcat kafkacat \
         control-center console schema-registry kafka-connect server-connect kafka-rest ksqldb debezium portainer watchtower certbot \
         acme letsencrypt swagger-ui visualizer selenium cypress k6 locust ngrok cloudflared backup autoheal docker-gen mc admin-server load-test",
    ),
    (
        Role::Omitted(Omitted::Coordination),
        "zookeeper etcd consul vault sentinel eureka config-server configserver discovery-server",
    ),
    (Role::Omitted(Omitted::Job), "flyway liquibase migrate"),
    (Role::Proxy, "pgbouncer pgpool pgcat proxysql maxscale mysql-router twemproxy"),
    (Role::Part(Kind::LoadBalancer), "nginx openresty haproxy traefik caddy envoy kong apisix httpd"),
    (Role::Part(Kind::Cdn), "varnish"),
    (Role::Part(Kind::Cache), "redis valkey keydb dragonfly memcached"),
    (Role::RaftDatabase, "cockroach yugabyte tidb rqlite"),
    (
        Role::Part(Kind::Database),
        "postgres postgresql postgis pgvector pgvecto timescaledb citus mysql mariadb percona mssql sql-edge oracle",
    ),
    (Role::OtherDatabase, "mongo mongodb couchdb couchbase clickhouse influxdb neo4j rethinkdb arangodb"),
    (Role::Part(Kind::Ring), "cassandra scylla riak dynamodb"),
    (Role::Part(Kind::EventLog), "kafka cp-server redpanda pulsar"),
    (Role::Part(Kind::Queue), "rabbitmq activemq artemis nats nsq beanstalkd elasticmq mosquitto emqx"),
    (
        Role::Part(Kind::SearchIndex),
        "elasticsearch opensearch solr meilisearch typesense manticore qdrant weaviate",
    ),
    (Role::Part(Kind::ObjectStore), "minio seaweedfs azurite s3mock fake-s3 fake-gcs localstack"),
];
const MAIL: &str =
    "mailhog mailpit maildev mailcatcher mailcrab smtp smtp4dev postfix inbucket exim stripe-mock";
/// Words in the name or the command of a service of the project's own.
const WORKERS: &str = "worker workers consumer consumers sidekiq celery celeryworker resque horizon queue:work processor subscriber";
const JOBS: &str = "migrate migration migrations migrator seed seeder loader init setup bootstrap test tests e2e cron beat celerybeat scheduler backup";
/// A name with one of these is a program that uses the product in its name, as `kafka-consumer` does.
const CLIENTS: &str = "api app service client consumer producer worker demo example web backend frontend";

/// Whether a text has one of some words, with no letter beside it.
pub fn has_word(text: &str, words: &str) -> bool {
    words.split_whitespace().any(|word| {
        text.match_indices(word).any(|(at, _)| {
            let is_letter = |letter: char| letter.is_ascii_alphabetic();
            !text[..at].ends_with(is_letter) && !text[at + word.len()..].starts_with(is_letter)
        })
    })
}

fn product(name: &str) -> Option<Role> {
    let found = IMAGES.iter().find(|(_, words)| has_word(name, words)).map(|(role, _)| *role);
    found.or(has_word(name, MAIL).then_some(Role::Part(Kind::ThirdParty)))
}

/// The role, and whether only the service's name says so.
pub fn role(container: &Container) -> (Role, bool) {
    let name = container.name.to_ascii_lowercase();
    let is_setup = !container.has_ports && has_word(&name, JOBS);
    if container.runs_once || is_setup {
        return (Role::Omitted(Omitted::Job), false);
    }
    if has_word(&container.command, "flower") {
        return (Role::Omitted(Omitted::Monitoring), false);
    }
    let (owner, image) = container.image.rsplit_once('/').unwrap_or(("", &container.image));
    let unless_client = |name: &str| product(name).filter(|_| !has_word(name, CLIENTS));
    // In `mcr.microsoft.com/mssql/server` and `jaegertracing/all-in-one`, the product stands before the last name.
    let of_owner =
        || product(owner.rsplit('/').next()?).filter(|_| has_word(image, "server all-in-one agent"));
    if let Some(role) = unless_client(image).or_else(of_owner) {
        let is_sentinel = role == Role::Part(Kind::Cache)
            && (name.contains("sentinel") || container.command.contains("sentinel"));
        return (if is_sentinel { Role::Omitted(Omitted::Coordination) } else { role }, false);
    }
    if owner_of_store(&name).is_some() {
        return (Role::Part(Kind::Database), true);
    }
    if has_word(&name, "gateway router") && !has_word(&name, "payment sms mail") {
        return (Role::Part(Kind::LoadBalancer), true);
    }
    if container.build.is_none() && !container.image.is_empty() {
        return (Role::Application, false);
    }
    let folder = container
        .build
        .as_deref()
        .unwrap_or_default()
        .trim_end_matches('/')
        .rsplit('/')
        .next()
        .unwrap_or_default();
    let by_name = match &*name {
        "db" | "database" => Some(Role::Part(Kind::Database)),
        "proxy" | "lb" | "loadbalancer" | "load-balancer" | "reverse-proxy" => {
            Some(Role::Part(Kind::LoadBalancer))
        }
        _ => unless_client(&name).or_else(|| unless_client(&folder.to_ascii_lowercase())),
    };
    by_name.map_or((Role::Application, false), |role| (role, true))
}

pub fn is_called_worker(container: &Container) -> bool {
    // Servers have workers too: `gunicorn --workers 4`.
    let words =
        container.command.split(' ').filter(|word| !word.starts_with('-') && !word.contains("uvicorn"));
    has_word(&container.name.to_ascii_lowercase(), WORKERS)
        || words.into_iter().any(|word| has_word(word, WORKERS))
}

pub fn is_called_replica(container: &Container) -> bool {
    has_word(&container.name.to_ascii_lowercase(), "replica replicas slave standby secondary follower read")
}

/// `orders` of `orders-db`.
pub fn owner_of_store(name: &str) -> Option<&str> {
    ["-db", "_db", "-database", "_database"].iter().find_map(|ending| name.strip_suffix(ending))
}
