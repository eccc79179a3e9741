//! Tests that a report shows what a failure depends on, and says why it is one.

use crate::{MS, ask, at, reported, run};
use faultline_lab::Request::{self, Cas, Read, Write};
use faultline_lab::{Action, FaultKind, Lab, Move, Schedule, Subject, Workload, replay, threads};
use std::collections::BTreeSet;

#[test]
fn two_leaders_are_shown_with_both_votes_and_the_heartbeat_that_erased_the_first() {
    let mut lab = Lab::new(&reported("vote-forgotten"), Workload::Election, 3).unwrap();
    lab.faults.retain(|kind| ![FaultKind::Crash, FaultKind::Clock].contains(kind));
    let finding = threads::check(&lab, 2, |_| {}).finding.unwrap();
    assert_eq!(finding.kind.as_deref(), Some("two_leaders"));
    let shown = Vec::from_iter(finding.summary().filter_map(|line| match line.subject {
        Subject::Sent(index) => Some(&finding.messages[index]),
        _ => None,
    }));
    let votes = Vec::from_iter(shown.iter().filter(|message| message.kind == "give_vote"));
    let mut pairs = votes.iter().flat_map(|first| votes.iter().map(move |second| (first, second)));
    let (first, second) = pairs
        .find(|(first, second)| {
            (first.from, &first.body) == (second.from, &second.body) && first.to != second.to
        })
        .expect("both votes of one term are shown");
    let beats = shown.iter().filter(|message| message.kind == "beat" && message.to == Some(first.from));
    let mut arrivals = beats.clone().flat_map(|beat| &beat.handled_ns);
    assert!(
        arrivals.any(|at_ns| (first.sent_ns..=second.sent_ns).contains(at_ns)),
        "the heartbeat is not shown"
    );
    let distinct = BTreeSet::from_iter(beats.clone().map(|beat| (beat.from, &beat.body)));
    assert!(beats.count() <= 2 * distinct.len(), "repeated heartbeats are shown");
}

/// Sends requests 100 ms apart to a node that gives the scripted `replies`, and returns the problem. A number is an error
/// code. The node takes 150 ms for a reply that has the field `slow`, so that the next request overlaps with it.
fn problem(requests: &[Request], replies: &str) -> String {
    let source = format!(
        "const replies = [{replies}];
         for (const type of ['read', 'write', 'cas']) node.on(type, async () => {{
           const reply = replies.shift();
           if (typeof reply === 'number') throw new RpcError(reply, 'no');
           if (reply.slow) await sleep(150);
           return reply;
         }});"
    );
    let moves = (1..).zip(requests).map(|(index, request)| ask(100 * index, 0, *request)).collect();
    let lab = Lab::new(&source, Workload::LinKv, 1).unwrap();
    replay(&lab, &Schedule::new(1, moves, false)).problem.expect(replies)
}

#[test]
fn one_sentence_names_the_impossible_reply_and_the_reason() {
    let (read, write) = (Read { key: Some(0) }, |value| Write { key: 0, value });
    let cas = |from, to| Cas { key: 0, from, to };
    for (requests, replies, reply, reason) in [
        (&[write(1), read][..], "{}, {value: 5}", "read(key 0) with 5", "no request had written 5"),
        (&[read, write(5)], "{value: 5}, {}", "read(key 0) with 5", "no request had written 5"),
        (&[write(1), read], "11, {value: 1}", "read(key 0) with 1", "only write(key 0, 1) writes 1"),
        (
            &[write(1), read],
            "{}, 20",
            "read(key 0) with error 20",
            "an earlier write(key 0, 1) had succeeded before",
        ),
        (&[write(1), write(2), read], "{}, {}, {value: 1}", "read(key 0) with 1", "So 2 is the newer value"),
        (
            &[write(1), write(2), read, read],
            "{slow: true}, {}, {value: 1}, {value: 2}",
            "read(key 0) with 2",
            "So 1 is the newer value",
        ),
        (&[write(1), cas(1, 2), read], "{}, {}, {value: 1}", "read(key 0) with 1", "1 → 2) had replaced 1"),
        (
            &[write(1), cas(1, 2), cas(1, 3)],
            "{}, {slow: true}, {}",
            "cas(key 0, 1 → 2)",
            "3) also replaced 1",
        ),
        (&[write(1), cas(1, 2)], "{}, 22", "cas(key 0, 1 → 2) with error 22", "had the value 1 during"),
        (&[write(1), cas(1, 2), read], "{}, 22, {value: 2}", "read(key 0) with 2", "had no effect"),
        (
            &[write(1), write(1), write(2), read],
            "{}, {}, {}, {value: 1}",
            "read(key 0) with 1",
            "in every order",
        ),
    ] {
        let problem = problem(requests, replies);
        assert!(
            problem.contains(&format!("n0 cannot answer {reply}")) && problem.contains(reason),
            "{problem}"
        );
    }
}

#[test]
fn a_tie_between_two_writes_is_explained() {
    let report =
        threads::check(&Lab::new(&reported("no-tiebreak"), Workload::Register, 3).unwrap(), 2, |_| {});
    let sentence = report.sentence;
    assert!(sentence.contains("cannot answer read(") && !sentence.contains("in every order"), "{sentence}");
}

#[test]
fn a_reply_is_listed_before_the_crash_that_follows_it() {
    let lab = Lab::new("node.on('generate', () => ({ id: 1 }));", Workload::UniqueIds, 1).unwrap();
    let mut moves = vec![ask(100, 0, Request::Generate)];
    let replied_ns = replay(&lab, &Schedule::new(1, moves.clone(), false)).messages[1].sent_ns;
    moves.push(Move::new(replied_ns + 1_000, 20 * MS, Action::Crash { node: 0, keeps_percent: 0 }));
    let finding = replay(&lab, &Schedule::new(1, moves, false));
    assert_eq!(
        Vec::from_iter(finding.summary().map(|line| line.text.as_str())),
        ["c1 → n0  generate()", "n0 → c1  generate(): 1", "n0 crashes.", "n0 starts again."]
    );
}

#[test]
fn a_request_to_a_node_that_is_down_is_neither_called_refused_nor_received() {
    let source = "node.on('broadcast', () => {}); node.on('read', () => ({ messages: [7] }));";
    let crash = at(50, 100, Action::Crash { node: 0, keeps_percent: 0 });
    let schedule = Schedule::new(1, vec![crash, ask(100, 0, Request::Broadcast { message: 7 })], true);
    let problem = replay(&Lab::new(source, Workload::Broadcast, 1).unwrap(), &schedule).problem.unwrap();
    assert!(problem.contains("never reached it"), "{problem}");
    assert!(!problem.contains("refused") && !problem.contains("n0 got"), "{problem}");
}

#[test]
fn a_reply_without_a_usable_id_is_told_what_is_wrong_with_it() {
    let problem = |handler: &str| {
        run(&format!("node.on('generate', () => {handler});"), vec![ask(100, 0, Request::Generate)]).problem
    };
    for (handler, named) in [
        ("({ id: '\\ud800' })", "not valid Unicode"),
        ("({ id: '😀'.slice(1) })", "not valid Unicode"),
        ("({ id: JSON.parse('['.repeat(200) + ']'.repeat(200)) })", "nested too deeply"),
        ("({ id: 0 / 0 })", "is null"),
        ("({ ID: 1 })", "has no “id”"),
    ] {
        let problem = problem(handler).expect(handler);
        assert!(problem.contains(named), "{handler}: {problem}");
    }
    assert_eq!(problem("{ throw new RpcError(11, '\\ud800'); }"), None);
}
