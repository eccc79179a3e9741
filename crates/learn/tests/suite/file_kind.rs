//! File type detection by content: our own formats, damaged files, and foreign files.

use faultline_check::import;
use faultline_content::presets::PRESETS;
use faultline_file_kind::{Kind, Opened, Other, recognise};
use faultline_learn::hand_in::{HandIn, seed_of};
use faultline_learn::lessons::LESSONS;
use faultline_report::files;
use faultline_report::history_file;
use faultline_report::run_report::RunReport;
use faultline_scenario::{self as scenario, ScenarioError};
use faultline_session::Session;
use faultline_session::link::ShareLink;
use faultline_test_runs as runs;
use serde_json::json;
use std::fs;
use std::path::Path;

fn kind(text: &str) -> Kind {
    recognise(text.as_bytes().to_vec()).kind
}

/// Returns a short finished run.
fn run() -> Session {
    runs::run(runs::scenario(&json!({
        "version": 1, "name": "short", "title": "Short", "duration_ms": 300,
        "workload": {"rate_per_s": 200}, "clusters": [{"gossip_ring": {"name": "Ring"}}]
    })))
}

#[test]
fn every_data_file_of_the_site_is_what_it_is_also_where_it_is_cut_off() {
    for preset in PRESETS {
        assert_eq!(kind(preset.json), Kind::Scenario, "{}", preset.name);
        let half = &preset.json[..preset.json.floor_char_boundary(preset.json.len() / 2)];
        assert_eq!(kind(half), Kind::Scenario, "half of {}", preset.name);
    }
    for lesson in LESSONS {
        assert_eq!(kind(lesson.text), Kind::Lesson, "{}", lesson.name);
        let without_front_matter = lesson.text.splitn(3, "+++").last().expect("it has one");
        assert_eq!(kind(without_front_matter), Kind::Lesson, "{} without its front matter", lesson.name);
    }
    let folder = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../..")).join("static/interviews");
    let entries = [folder.join("guided"), folder]
        .into_iter()
        .flat_map(|folder| fs::read_dir(folder).expect("it is there"));
    for path in entries.map(|entry| entry.expect("it can be read").path()).filter(|path| path.is_file()) {
        let expected = if path.ends_with("index.json") { Kind::Other(Other::Json) } else { Kind::Interview };
        assert_eq!(kind(&fs::read_to_string(&path).expect("text")), expected, "{}", path.display());
    }
}

#[test]
fn whatever_is_saved_of_a_run_leads_back_to_it() {
    let session = run();
    let report = RunReport::of(&session, None, None);
    let address = report.address.clone().expect("it fits into an address");
    let hash = address.strip_prefix('#').expect("it stands behind one");
    for name in files::names(&session) {
        let text = files::text(&session, &report, &name).expect("it has a text");
        let expected = match name.as_str() {
            files::RUN => Kind::Run,
            files::SCENARIO => Kind::Scenario,
            files::SERIES => Kind::Other(Other::Series),
            _ => Kind::Address(hash.to_string()),
        };
        assert_eq!(kind(&text), expected, "{name}");
    }
    let saved = files::text(&session, &report, files::RUN).expect("it can be saved");
    let (run, behaviour) = ShareLink::from_json(&saved).expect("it can be read");
    assert_eq!(Ok((run.clone(), behaviour)), ShareLink::decode_as_made(hash));
    assert_eq!(run.trace_hash, Some(session.trace_hash()));
    // Reports of older programs have none.
    let older = RunReport { address: None, ..report }.to_json();
    assert_eq!(kind(&older), Kind::Other(Other::Report));
}

#[test]
fn histories_traffic_and_hand_ins_are_recognised() {
    let mut history = Vec::new();
    history_file::write(&run(), &mut history).expect("it can be written");
    let Opened { kind: of_run, text } = recognise(history);
    assert_eq!(of_run, Kind::History);
    assert!(import::read(&text, None).is_ok());
    let corpus = Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../..")).join("fuzz/corpus");
    for format in ["history_edn", "history_jepsen_log", "history_jsonl"] {
        for entry in fs::read_dir(corpus.join(format)).expect("it is there") {
            let path = entry.expect("it can be read").path();
            assert_eq!(kind(&fs::read_to_string(&path).expect("text")), Kind::History, "{}", path.display());
        }
    }
    assert_eq!(kind("; saved by a test\n{:process 0, :type"), Kind::History, "cut off");
    for traffic in [
        "time_ms, operation, key, bytes\n0, get, /watch/42, 812\n",
        "\"key\",\"operation\",\"time_ms\"\nnothing that can be read",
        "0, get, /watch/42\n",
        "203.0.113.7 - - [10/Oct/2000:13:55:36 -0700] \"GET /watch/42 HTTP/1.0\" 200 2326\n",
        // Of a format that its reader does not know, and says so.
        "2026-10-10T13:55:36Z 203.0.113.7 \"GET /watch/42 HTTP/1.1\" 200\n",
    ] {
        assert_eq!(kind(traffic), Kind::Traffic, "{traffic}");
    }
    let lesson = LESSONS[0].lesson().expect("it can be read");
    let hand_in = HandIn { seed: seed_of("Ada"), ..HandIn::new(LESSONS[0].name, &lesson, "Ada") };
    assert_eq!(kind(&hand_in.to_text().expect("it can be handed in")), Kind::HandIn);
}

#[test]
fn an_address_is_found_among_other_words() {
    let link = run_link();
    for text in [
        link.clone(),
        format!("  {link}\n"),
        format!("Look at https://example.org/faultline/#{link}."),
        format!("[InternetShortcut]\r\nURL=http://10.0.0.7:8080/?x=1#{link}\r\n"),
        format!("<iframe src=\"https://example.org/embed.html#{link}\" title=\"Short\"></iframe>"),
    ] {
        assert_eq!(kind(&text), Kind::Address(link.clone()), "{text}");
    }
    let walk = format!("/interview/url-shortener/score/{link}");
    assert_eq!(
        kind(&format!("# A URL shortener\n\n[The whole walk](http://here/#{walk}). A tenth.")),
        Kind::Address(walk)
    );
    assert_eq!(
        kind("see http://here/#/s/primary-crash, please"),
        Kind::Address("/s/primary-crash".to_string())
    );
    for nothing in ["#1. the first, #2. the second", "# /s/ is a folder", "version 1.0", "issue #12.3"] {
        assert_eq!(kind(nothing), Kind::Other(Other::Text), "{nothing}");
    }
}

fn run_link() -> String {
    let address = RunReport::of(&run(), None, None).address.expect("it fits into an address");
    address[1..].to_string()
}

#[test]
fn what_cannot_be_opened_is_named() {
    let picture = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR".to_vec();
    for (bytes, expected) in [
        (picture.clone(), Other::Picture),
        (b"<svg xmlns=\"http://www.w3.org/2000/svg\"></svg>".to_vec(), Other::Picture),
        (b"%PDF-1.7\n".to_vec(), Other::Pdf),
        (b"PK\x03\x04\x14\0".to_vec(), Other::Packed),
        (b"\x1f\x8b\x08\0".to_vec(), Other::Packed),
        (b"\x7fELF\x02\x01\x01\0\0\0\0\0".to_vec(), Other::Binary),
        (b"<!DOCTYPE html><title>Hello</title>".to_vec(), Other::WebPage),
        (b"name;age\nAda;36\n".to_vec(), Other::Table),
        (b"{\"name\": \"a package\"}".to_vec(), Other::Json),
        (b"[1, 2]".to_vec(), Other::Json),
        (b"Dear diary,\nnothing broke.".to_vec(), Other::Text),
        (b" \n".to_vec(), Other::Empty),
        (Vec::new(), Other::Empty),
    ] {
        assert_eq!(
            recognise(bytes.clone()).kind,
            Kind::Other(expected),
            "{}",
            String::from_utf8_lossy(&bytes)
        );
    }
    // A picture of the page has an address among its own data.
    let link = run_link();
    let marked = [picture, format!("\0\0\0\0tEXtSource\0#{link}\0\0").into_bytes()].concat();
    assert_eq!(recognise(marked).kind, Kind::Address(link));
}

#[test]
fn a_text_is_read_whichever_program_saved_it_or_its_encoding_is_said_to_be_unknown() {
    let text = PRESETS[0].json.replace("\"title\": \"", "\"title\": \"Zoë – ");
    assert!(scenario::parse(&text).is_ok());
    let units: Vec<u16> = text.encode_utf16().collect();
    let little: Vec<u8> = units.iter().flat_map(|unit| unit.to_le_bytes()).collect();
    let big: Vec<u8> = units.iter().flat_map(|unit| unit.to_be_bytes()).collect();
    for (how, bytes) in [
        ("UTF-8", text.clone().into_bytes()),
        ("UTF-8 with a mark", [b"\xef\xbb\xbf", text.as_bytes()].concat()),
        ("UTF-16 as Windows has it", [b"\xff\xfe", &little[..]].concat()),
        ("UTF-16 the other way round", [b"\xfe\xff", &big[..]].concat()),
    ] {
        assert_eq!(recognise(bytes), Opened { kind: Kind::Scenario, text: text.clone() }, "{how}");
    }
    assert_eq!(
        [little, big].map(|unmarked| recognise(unmarked).kind),
        [const { Kind::Other(Other::Binary) }; 2]
    );
    // Latin-1, whose ë is no UTF-8.
    let line = 1 + text.find("Zoë").map_or(0, |at| text[..at].matches('\n').count());
    let latin: Vec<u8> = text.replace('–', "-").chars().map(|letter| letter as u8).collect();
    assert_eq!(recognise(latin).kind, Kind::Other(Other::Encoding { line }));
    // In a log it spoils one key.
    let log = b"203.0.113.7 - - [10/Oct/2000:13:55:36 -0700] \"GET /caf\xe9 HTTP/1.0\" 200 2326\n";
    assert_eq!(recognise(log.to_vec()).kind, Kind::Traffic);
}

#[test]
fn a_broken_scenario_is_one_so_that_its_reader_says_what_is_wrong() {
    let text = PRESETS[0].json.replacen("\"workload\"", "\"worklaod\"", 1);
    assert_eq!(kind(&text), Kind::Scenario);
    assert!(matches!(scenario::parse(&text), Err(ScenarioError::UnknownName { line: Some(_), .. })));
    let text = PRESETS[0].json.replacen(',', "", 1);
    assert_eq!(kind(&text), Kind::Scenario);
    assert!(matches!(scenario::parse(&text), Err(ScenarioError::Unreadable { line: 3, .. })));
}

#[test]
fn text_is_the_same_whichever_editor_saved_it() {
    let text = "; Müller €\n{}\n";
    for line_end in ["\n", "\r\n", "\r"] {
        let marked = format!("\u{feff}{}", text.replace('\n', line_end));
        let utf_16 = |order: fn(u16) -> [u8; 2]| Vec::from_iter(marked.encode_utf16().flat_map(order));
        let utf_8 = marked.as_bytes();
        for bytes in [&utf_8[3..], utf_8, &utf_16(u16::to_le_bytes), &utf_16(u16::to_be_bytes)] {
            assert_eq!(faultline_file_kind::decode(bytes), (text.to_string(), None), "{bytes:?}");
        }
    }
    assert_eq!(faultline_file_kind::decode(b"a\rM\xfcller\r").1, Some(2), "Windows-1252 is not guessed");
}
