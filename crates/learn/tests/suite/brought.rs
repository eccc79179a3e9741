//! Real-world input files: each is parsed correctly, or rejected with the cause.

use faultline_engine::Sparse;
use faultline_learn::lesson::Lesson;
use faultline_scenario::parse;
use faultline_workload::recorded;

#[test]
fn traffic_that_says_too_little_is_refused_by_its_name() {
    for (bytes, name) in [
        (&b"timeStamp,elapsed,label,threadName,URL\n1710238501123,9,Home,Users 1-1,http://s.test/"[..], "JMeter"),
        (b"Mar 12 10:15:00 lb haproxy[77]: 192.0.2.1:3331 [12/Mar/2024:10:15:00.655] in db/s1 0/0/5 212 -- 0/0", "httplog"),
        (b"# time, object, size, next_access_vtime\n0, 13, 737, 5", "libCacheSim"),
        (b"version,time,op,size,lbn\n1,5633898,2a,512,42932745", "libCacheSim"),
    ] {
        let message = recorded::parse(str::from_utf8(bytes).expect(name), 1.0).expect_err(name).to_string();
        assert!(message.contains(name), "{name}: {message}");
    }
}

#[test]
fn a_slip_of_the_keyboard_is_named() {
    for (field, cause) in [
        ("\"duration_ms\": 1000,5", "decimal comma"),
        ("\"title\": “Mine”", "curly quote"),
        ("\"title\": \"Mine”", "curly quote"),
        ("'title': 'Mine'", "single quote"),
        ("// mine", "comment"),
        ("\"title\": \"a “1,5” / b\" \"x\": [1,2]", "expected `,`"),
    ] {
        let message = parse(&format!("{{\"version\": 1,\n{field}\n}}")).expect_err(field).to_string();
        assert!(message.contains(cause), "{field}: {message}");
    }
    for (minutes, text, said) in [
        ("2,5", "", "line 4: not readable as TOML: a comma"),
        ("2", "[5](#run “[A].events”)", "line 6: a link has the curly quote “"),
    ] {
        let lesson = format!("+++\ntitle = \"T\"\nabout = \"A\"\nminutes = {minutes}\n+++\nSee {text}.\n");
        let mistake = Lesson::parse(&lesson).expect_err(said)[0].to_string();
        assert!(mistake.starts_with(said), "{mistake}");
    }
}

#[test]
fn a_sparse_table_holds_what_was_put_in_and_its_clone_stays_as_it_was() {
    let mut table = Sparse::<u32>::default();
    (0..300).rev().chain([999_999]).for_each(|key| *table.entry(key) = key + 1);
    let before = table.clone();
    *table.entry(7) = 0;
    assert!((0..300).all(|key| before.value(key) == key + 1), "every key has its value");
    assert_eq!((table.value(7), table.get(300), table.values().count()), (0, None, 301));
}
