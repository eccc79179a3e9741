//! Files are parsed, interpolated and merged as Compose does it.

use crate::compose::{design, wires};
use faultline_compose::{ImportError, import};
use proptest::prelude::*;

const STORES: &str = "  main: {image: mysql}\n  other: {image: postgres}\n";

fn nodes_of_web(compose: &str) -> u64 {
    design(&import(compose).unwrap())["parts"]["web"]["service"]["nodes"].as_u64().unwrap()
}

#[test]
fn brackets_and_quotes_may_be_indented_less_than_yaml_requires() {
    for value in [
        "depends_on: [\n      db\n    ]",
        "depends_on: [\n    db,\n    # why\n  ]",
        "environment: {\n      DB_HOST: db\n    }",
        "command: \"serve\n    --store db:5432\"",
    ] {
        let compose = format!("services:\n  web:\n    build: .\n    {value}\n  db:\n    image: postgres\n");
        assert_eq!(wires(&compose), "people>web web>db", "{value}");
        assert!(!format!("{:?}", import(&compose)).contains("No service names"), "{value} was not read");
    }
}

#[test]
fn a_unicode_space_is_named_with_its_place_if_it_changes_the_structure() {
    for (compose, place) in [
        ("services:~\n  db:\n    image: mysql", (1, 10)),
        ("services:\n~~db:\n~~~~image: mysql", (2, 1)),
        ("services:\n  db:\n    image:~mysql", (3, 11)),
        ("services:\n  db:\n    image~: mysql", (3, 10)),
        ("services:\n  db: {scale: 1, image:~mysql}", (2, 24)),
        ("services:\n  db:\n    image: mysql\n    ports:\n      -~80", (5, 8)),
    ] {
        for character in ['\u{a0}', '\u{3000}', '\u{200b}'] {
            let expected = ImportError::UnicodeSpace { line: place.0, column: place.1, character };
            assert_eq!(import(&compose.replace('~', &character.to_string())), Err(expected), "{compose}");
        }
    }
    let message = import("services:\u{a0}\n  db: {}").unwrap_err().to_string();
    assert!(message.contains("line 1, column 10 has a no-break space (U+00A0)"), "{message}");
    let harmless = "#~note:~a\nservices:\n  db:\n    image: mysql #~b\n    labels:\n      a: Note:~b\n      c: |\n        ~d:~e\n        ~f\n      g: 'h\n        ~i'";
    assert_eq!(wires(&harmless.replace('~', "\u{a0}")), "people>db");
}

#[test]
fn every_form_of_variable_is_interpolated_in_every_field() {
    for (host, is_other) in [
        ("${A:-other}", true),
        ("${A-other}", true),
        ("${A:-${B:-${C-other}}}", true),
        ("${A:-ot}${B:+x${C:-y}}her", true),
        ("other$SUFFIX", true),
        ("other${A}${B+x}${C:?say {why}}${D?why}", true),
        ("${A:+other}", false),
        ("${A:?other}", false),
        ("$other", false),
        ("$${A:-other}", false),
    ] {
        for field in ["command: 'serve HOST:5432'", "environment: ['DB=HOST:5432']", "links: ['HOST']"] {
            let web = format!("build: ., ports: [80], depends_on: [main], {}", field.replace("HOST", host));
            let compose =
                format!("services:\n  web: {{{web}}}\n  report: {{build: r, depends_on: [other]}}\n{STORES}");
            assert_eq!(wires(&compose).contains("web>other"), is_other, "{web}");
        }
    }
    let imported =
        import("name: ${N:-shop}$X\nservices:\n  a: {image: '${R:-${S}}mysql:$TAG', scale: $N}").unwrap();
    assert_eq!(imported.scenario["title"], "shop");
    let notes = imported.guessed.join("\n");
    assert!(notes.contains("are empty, in: a.") && notes.contains("replicas of a, so it has 1"), "{notes}");
}

/// Returns two Compose files in which the service `web` inherits from a base: by `extends`, and from an
/// earlier document.
fn inheriting(own: &str) -> [String; 2] {
    let base = "build: ., ports: [80], deploy: {replicas: 3}, depends_on: [main], command: 'a', environment: ['DB_HOST=other']";
    let report = "  report: {build: r, depends_on: [main, other]}\n";
    [
        format!(
            "services:\n  web: {{extends: middle, {own}}}\n  middle: {{extends: {{service: base}}, profiles: []}}\n  base: {{{base}}}\n{report}{STORES}"
        ),
        format!("services:\n  web: {{{base}}}\n{report}{STORES}---\n---\nservices:\n  web: {{{own}}}\n"),
    ]
}

#[test]
fn maps_merge_key_by_key_and_tags_replace_or_remove() {
    for (own, nodes, stores) in [
        ("deploy: {resources: {}}", 3, [true, true]),
        ("deploy: {replicas: 2}", 2, [true, true]),
        ("deploy: !override {resources: {}}", 1, [true, true]),
        ("deploy: {replicas: !reset null}", 1, [true, true]),
        ("environment: {A: b}, depends_on: {other: {}}", 3, [true, true]),
        ("environment: {DB_HOST: main}", 3, [true, false]),
        ("environment: {DB_HOST: !reset null}", 3, [true, false]),
        ("environment: !override [A=b]", 3, [true, false]),
        ("depends_on: !reset []", 3, [false, true]),
        ("depends_on: !override [other]", 3, [false, true]),
    ] {
        for compose in inheriting(own) {
            let wires = wires(&compose);
            let found = (nodes_of_web(&compose), ["web>main", "web>other"].map(|wire| wires.contains(wire)));
            assert_eq!(found, (nodes, stores), "{compose}");
        }
    }
}

#[test]
fn a_later_document_replaces_commands_and_adds_or_removes_services() {
    let first = format!(
        "services:\n  web: {{build: ., ports: [80], command: [run, 'main:1']}}\n{STORES}---\nservices:\n"
    );
    let replaced = format!(
        "{first}  web: {{command: [run, 'new:1']}}\n  new: {{image: mysql}}\n  other: !reset null\n  b: {{build: b, links: [main]}}"
    );
    assert_eq!(wires(&replaced), "people>web web>new");
    assert!(import(&replaced).unwrap().guessed[0].contains("2 YAML documents"));
}

#[test]
fn the_last_value_of_a_repeated_key_is_used_with_a_note() {
    let compose = "services:\n  web:\n    build: .\n    scale: 2\n    scale: 4";
    assert_eq!(nodes_of_web(compose), 4);
    assert!(import(compose).unwrap().guessed[0].starts_with("Line 5 repeats"));
}

#[test]
fn broken_services_are_refused_by_name() {
    let service = "a".to_string();
    for (compose, error) in [
        (
            "services: {a: {extends: b}, b: {extends: a}}",
            ImportError::ExtendsLoop { service: service.clone() },
        ),
        ("services: {a: {extends: b}}", ImportError::NoBase { service: service.clone() }),
        ("services: {a: mysql}", ImportError::NotAService { service }),
        ("include: [a.yaml]", ImportError::OnlyIncludes),
    ] {
        assert_eq!(import(compose), Err(error));
    }
    let heirs: String = (0..100).map(|number| format!("  s{number}: {{extends: base}}\n")).collect();
    let large = format!("services:\n  base: {{command: {}}}\n{heirs}", "a".repeat(100_000));
    assert!(matches!(import(&large), Err(ImportError::MergeExpansion { .. })));
    assert!(matches!(import(&"[".repeat(100_000)), Err(ImportError::TooDeep { line: 1 })));
    assert_eq!(
        nodes_of_web(&format!("services:\n  web: {{build: ., scale: '{}2'}}", "${A:-".repeat(100_000))),
        2
    );
}

const PIECES: [&str; 24] = [
    "services:",
    "\n",
    "\n  ",
    "\n    ",
    "a: ",
    "extends: ",
    "image: ",
    "- ",
    "[",
    "]",
    "{",
    "}",
    ", ",
    "&x ",
    "*x ",
    "<<: ",
    "!reset ",
    "!override ",
    "\n---\n",
    "${",
    "A:-",
    "'",
    "\u{a0}",
    "é",
];

proptest! {
    #![proptest_config(ProptestConfig { cases: 2_000, failure_persistence: None, rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn no_text_panics(pieces in prop::collection::vec(prop::sample::select(&PIECES[..]), 0..16)) {
        let _ = import(&format!("services:\n  a:\n    {}", pieces.concat()));
    }
}
