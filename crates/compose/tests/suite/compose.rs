//! Checks that realistic Compose files become valid designs, and that none of their values leak into the
//! result.

use faultline_board::Drawing;
use faultline_compose::{ImportError, Imported, import};
use faultline_scenario::design::Design;
use faultline_scenario::parse::from_tree;
use proptest::prelude::*;
use serde_json::Value;

pub fn design(imported: &Imported) -> &Value {
    &imported.scenario["clusters"][0]["design"]
}

/// Imports a Compose file, and returns its wires as sorted `from>to` pairs.
#[track_caller]
pub fn wires(compose: &str) -> String {
    let drawing = Drawing::new(design(&import(compose).unwrap()).clone());
    let mut wires: Vec<String> =
        drawing.wires().into_iter().map(|(from, to)| format!("{from}>{to}")).collect();
    wires.sort();
    wires.join(" ")
}

#[test]
fn addresses_are_found_in_every_place_and_users_and_schemes_are_none() {
    let with = |said: &str| {
        wires(&format!(
            "services:\n  web: {{build: ., ports: [80], depends_on: [main], {said}}}\n  admin: {{build: a, ports: [81], depends_on: [postgres]}}\n  main: {{image: mysql}}\n  postgres: {{image: postgres, container_name: pg, networks: {{inner: {{aliases: [store]}}}}}}"
        ))
        .contains("web>postgres")
    };
    for said in [
        "links: ['postgres:db']",
        "environment: {DB_HOST: postgres}",
        "environment: ['URL=postgres://me:pw@pg/shop']",
        "environment: {X: 'store:5432'}",
        "environment: {X: 'Server=pg;Database=shop'}",
        "environment: {DB_HOST: '${DB_HOST:-postgres}'}",
        "command: [serve, --db, 'postgres:5432']",
    ] {
        assert!(with(said), "{said}");
    }
    for said in [
        "environment: {DB_USER: postgres}",
        "environment: {URL: 'postgres://postgres:123@main/postgres'}",
        "environment: {ALLOWED_HOSTS: pg}",
    ] {
        assert!(!with(said), "{said}");
    }
}

#[test]
fn anchors_merge_keys_and_extends_are_followed() {
    let compose = "
x-env: &env {DATABASE_HOST: db, CELERY_BROKER_URL: 'redis://redis/0'}
x-app: &app {build: ., environment: *env, deploy: {replicas: 2}}
services:
  web: {<<: *app, ports: ['80:80'], command: gunicorn --workers 4, deploy: {replicas: '${WEB:-5}'}}
  tasks: {extends: {service: base}, command: celery -A shop worker, deploy: {replicas: 3}}
  base: {<<: [*app], deploy: {replicas: 0}}
  db: {image: 'docker.io/bitnami/postgresql:17@sha256:00'}
  redis: {image: redis}";
    assert_eq!(wires(compose), "people>web tasks>db tasks>redis web>db web>redis");
    let imported = import(compose).unwrap();
    let parts = &design(&imported)["parts"];
    assert_eq!(
        (&parts["web"]["service"]["nodes"], &parts["tasks"]["workers"]["nodes"]),
        (&5.into(), &3.into())
    );
    assert!(parts["redis"]["queue"].is_object(), "{parts}");
}

#[test]
fn copies_become_nodes_and_tools_are_named_as_left_out() {
    let compose = "
services:
  lb: {image: haproxy}
  app1: {build: ., depends_on: [pool, kafka1]}
  app2: {build: ., depends_on: [pool, kafka2]}
  pool: {image: edoburu/pgbouncer, environment: {DB_HOST: db}}
  db-replica: {image: postgres, depends_on: [db]}
  db: {image: postgres}
  kafka1: {image: confluentinc/cp-kafka, depends_on: [zk]}
  kafka2: {image: confluentinc/cp-kafka}
  zk: {image: confluentinc/cp-zookeeper}
  ui: {image: provectuslabs/kafka-ui}
  stats: {image: prometheuscommunity/postgres-exporter}
  indexer: {build: i, depends_on: [kafka1, es]}
  es: {image: docker.elastic.co/elasticsearch/elasticsearch:9.0.0}";
    assert_eq!(wires(compose), "app1>db app1>kafka1 indexer>es indexer>kafka1 lb>app1 people>lb");
    let imported = import(compose).unwrap();
    let parts = &design(&imported)["parts"];
    let counts = [
        &parts["app1"]["service"]["nodes"],
        &parts["db"]["database"]["replicas"],
        &parts["kafka1"]["event_log"]["brokers"],
    ];
    assert_eq!(counts.map(|count| count.as_u64().unwrap()), [2, 1, 2]);
    let named: Vec<&str> =
        imported.left_out.iter().filter_map(|sentence| sentence.split(':').next()).collect();
    assert_eq!(named, ["pool", "zk", "ui", "stats"]);
}

#[test]
fn the_first_version_of_the_format_and_json_are_read() {
    assert_eq!(
        wires("web:\r\n  build: .\r\n  links:\r\n   - db\r\ndb:\r\n  image: mysql\r\n"),
        "people>web web>db"
    );
    assert_eq!(wires(r#"{"services": {"db": {"image": "mysql"}}}"#), "people>db");
}

#[test]
fn no_value_of_the_file_is_copied() {
    let compose = "
name: ${hunter2}
services:
  web: {image: 'hunter2.example/web:hunter2', command: --token hunter2, labels: [a=hunter2], environment: {URL: 'mysql://root:hunter2@db', hunter2: x}}
  db: {image: mysql, environment: [MYSQL_ROOT_PASSWORD=hunter2], deploy: {replicas: hunter2}}
  lost: {build: hunter2, depends_on: [hunter2], extends: {file: hunter2, service: hunter2}}";
    assert!(!format!("{:?}", import(compose).unwrap()).contains("hunter2"));
    assert!(!import("services:\n  db: [hunter2\n  x: 'hunter2").unwrap_err().to_string().contains("hunter2"));
}

#[test]
fn size_depth_and_the_expansion_of_aliases_have_limits() {
    let levels =
        (1..12).map(|level| format!("a{level}: &a{level} [{}]\n", format!("*a{},", level - 1).repeat(9)));
    let laughs = format!("a0: &a0 lol\n{}", levels.collect::<String>());
    assert!(matches!(import(&laughs), Err(ImportError::Expansion { line: 7 })), "{:?}", import(&laughs));
    let chain: String = (1..200).map(|level| format!("a{level}: &a{level} [*a{}]\n", level - 1)).collect();
    assert!(matches!(import(&format!("a0: &a0 x\n{chain}")), Err(ImportError::TooDeep { .. })));
    assert!(matches!(import(&"- ".repeat(100_000)), Err(ImportError::TooDeep { line: 1 })));
    assert_eq!(import(&"#".repeat(2 << 20)), Err(ImportError::TooLarge));
    let many: String = (0..201).map(|number| format!("  s{number}: {{image: x}}\n")).collect();
    assert_eq!(import(&format!("services:\n{many}")), Err(ImportError::TooMany { count: 201 }));
    assert_eq!(import("apiVersion: v1\nkind: Pod"), Err(ImportError::Kubernetes));
    assert_eq!(import(""), Err(ImportError::NoServices));
    assert!(
        import("services: {g: {image: grafana/grafana}}").unwrap_err().to_string().contains("g: it monitors")
    );
}

/// A generated service: its image, whether it is named like a worker and has ports, its replicas, and its
/// dependencies.
type Service = (usize, [bool; 2], u8, Vec<usize>);

const IMAGES: [&str; 16] = [
    "shop",
    "shop",
    "shop",
    "shop",
    "shop",
    "nginx",
    "varnish",
    "redis",
    "postgres",
    "cassandra",
    "kafka",
    "rabbitmq",
    "minio",
    "solr",
    "mailhog",
    "pgbouncer",
];

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, failure_persistence: None, rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn any_graph_of_services_gives_a_design_that_runs_and_no_service_vanishes_in_silence(
        services in prop::collection::vec((0..IMAGES.len(), any::<[bool; 2]>(), 0..5_u8, prop::collection::vec(0..10_usize, 0..4)), 1..10),
    ) {
        let name = |place: usize| format!("{}-{}x", if services[place].1[0] { "worker" } else { "s" }, place);
        let line = |(place, (image, [_, has_ports], replicas, knows)): (usize, &Service)| {
            let knows: Vec<String> = knows.iter().map(|other| name(other % services.len())).collect();
            let ports = if *has_ports { "80" } else { "" };
            format!("  {}: {{image: {}, ports: [{ports}], scale: {replicas}, depends_on: {knows:?}}}\n", name(place), IMAGES[*image])
        };
        let compose = format!("services:\n  front: {{image: shop, ports: [80], depends_on: [{}]}}\n{}", name(0), services.iter().enumerate().map(line).collect::<String>());
        let imported = import(&compose).map_err(|error| TestCaseError::fail(format!("{error}\n{compose}")))?;
        let design = Design::of(&from_tree(&imported.scenario, None).unwrap().clusters[0]);
        prop_assert_eq!(design.reached().len(), design.parts.len(), "{}", compose);
        let said = format!("{} {:?} {:?}", imported.scenario, imported.left_out, imported.guessed).to_ascii_lowercase();
        prop_assert!((0..services.len()).all(|place| said.contains(&name(place))), "{}\n{}", compose, said);
    }
}

#[test]
fn files_that_name_few_addresses_still_give_their_usual_design() {
    for (services, expected) in [
        (
            "vote: {build: v, ports: [80], depends_on: [redis]}, result: {build: r, ports: [81], depends_on: [db]}, worker: {build: w}, redis: {image: redis}, db: {image: postgres}",
            "people>result people>vote result>db vote>redis worker>db worker>redis",
        ),
        (
            "gateway: {image: a/edge}, carts: {image: a/carts}, carts-db: {image: mongo}, users: {image: a/users}, users-db: {image: a/users-db}",
            "carts>carts-db gateway>carts gateway>users people>gateway users>users-db",
        ),
        (
            "app: {build: ., depends_on: [init]}, init: {build: ., depends_on: [db]}, db: {image: mysql}, loader: {image: mysql, links: [db]}, debug: {build: d, ports: [1], profiles: [x]}, ui: {build: ., ports: [2], command: celery flower}",
            "app>db people>app",
        ),
        (
            "traefik: {image: traefik}, hello: {build: ., labels: [traefik.enable=true], depends_on: [traefik]}",
            "hello>db people>traefik traefik>hello",
        ),
    ] {
        assert_eq!(wires(&format!("services: {{{services}}}")), expected, "{services}");
    }
}
