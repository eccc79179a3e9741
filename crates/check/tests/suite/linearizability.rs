//! Tests the linearizability search on histories of correct objects, and against a brute-force search.

use crate::real_object::{Clients, LIES, Lie, OBJECTS, Real, falsify, reads};
use faultline_check::calls::{Call, Function, Outcome, Value};
use faultline_check::linearizability::counter::NUMBER_MAX;
use faultline_check::linearizability::register::Register;
use faultline_check::linearizability::search::{Limits, holds};
use faultline_check::linearizability::timeline::Interval;
use faultline_check::linearizability::{Checked, HistoryVerdict, Object, check, verdict};
use faultline_engine::random::{Purpose, Stream};
use faultline_test_worlds::seeds::seeds_asked_for;
use proptest::prelude::*;
use std::collections::BTreeSet;

/// Returns whether a history is linearizable, by brute force.
fn has_order(object: Object, calls: &[Call]) -> bool {
    fn go(calls: &[Call], done: u32, real: &Real, seen: &mut BTreeSet<(u32, Real)>) -> bool {
        let is_open = |place: &usize| done >> place & 1 == 0;
        let open: Vec<usize> = (0..calls.len()).filter(is_open).collect();
        let first_end = open.iter().filter_map(|place| calls[*place].returned).min();
        let Some(first_end) = first_end else { return true };
        if !seen.insert((done, real.clone())) {
            return false;
        }
        open.into_iter().filter(|place| calls[*place].invoked <= first_end).any(|place| {
            let call = &calls[place];
            if call.outcome == Outcome::Failed {
                return go(calls, done | 1 << place, real, seen);
            }
            let mut next = real.clone();
            let (answer, is_done) = next.call(call.function, &call.value);
            let fits = match call.outcome {
                Outcome::Ok => is_done && (call.function != Function::Read || answer == call.value),
                Outcome::Refused => !is_done,
                Outcome::Failed | Outcome::Unknown => true,
            };
            fits && go(calls, done | 1 << place, &next, seen)
        })
    }
    go(calls, 0, &Real::new(object), &mut BTreeSet::new())
}

fn judged(object: Object, calls: &[Call]) -> Checked {
    check(calls, object, Limits::DEFAULT).expect("the object has these calls").remove(0)
}

/// Generates a small client workload, and a number of responses to corrupt.
fn few() -> impl Strategy<Value = (Clients, u32)> {
    let many = (1..=8_u32, 4..=14_u32, 20..=80_u32, 0..=40_u32);
    let more = (0..=20_u32, 0..=4_u32, 0..=150_u32, any::<u64>());
    (0..OBJECTS.len(), many, more, 0..=2_u32).prop_map(
        |(object, (clients, operations, reads, lost), (failed, values, pause, seed), lies)| {
            let object = OBJECTS[object];
            (Clients { object, clients, operations, reads, lost, failed, values, pause, seed }, lies)
        },
    )
}

/// Returns the clients' history with `lies` responses corrupted.
fn with_lies(clients: &Clients, lies: u32) -> Vec<Call> {
    let mut random = Stream::new(clients.seed, Purpose::Swarm, 4);
    let mut calls = clients.history();
    for _ in 0..lies {
        let lie = LIES[random.below(3) as usize];
        falsify(&mut calls, lie, &mut random);
    }
    calls
}

/// Returns a history as it stood at time `last`. Compare-and-sets that will be refused are already known to
/// fail.
fn known_by(calls: &[Call], is_known: impl Fn(u64) -> bool, last: u64) -> Vec<Call> {
    let mut calls: Vec<Call> = calls.iter().filter(|call| call.invoked <= last).cloned().collect();
    for call in &mut calls {
        if !call.returned.is_some_and(&is_known) && call.outcome != Outcome::Failed {
            call.returned = None;
            let is_refused = call.outcome == Outcome::Refused;
            call.outcome = if is_refused { Outcome::Failed } else { Outcome::Unknown };
        }
    }
    calls
}

/// Asserts that the checker's verdict matches brute force, and that it blames the first violating response.
fn is_judged_rightly(clients: &Clients, lies: u32) -> HistoryVerdict {
    let (object, calls) = (clients.object, with_lies(clients, lies));
    let checked = judged(object, &calls);
    let expected = if has_order(object, &calls) { HistoryVerdict::Ok } else { HistoryVerdict::Violated };
    assert_eq!(checked.verdict, expected, "{clients:?}, {lies} false answers");
    assert!(lies > 0 || expected == HistoryVerdict::Ok, "a real object has an order: {clients:?}");
    let in_order: BTreeSet<u32> = checked.order.iter().copied().collect();
    assert_eq!(in_order.len(), checked.order.len(), "each call takes place once: {clients:?}");
    let took_place = |place: &usize| calls[*place].outcome == Outcome::Ok;
    let mut done = (0..calls.len()).filter(took_place).map(|place| place as u32);
    assert!(expected != HistoryVerdict::Ok || done.all(|place| in_order.contains(&place)), "{clients:?}");
    if let Some(stuck) = checked.stuck {
        let last = calls[stuck as usize].returned.expect("only an answer can be false");
        let before = known_by(&calls, |returned| returned < last, last);
        assert!(
            has_order(object, &before),
            "an earlier answer is to blame: {clients:?}, {lies} false answers"
        );
        let with = known_by(&calls, |returned| returned <= last, last);
        assert!(!has_order(object, &with), "a later answer is to blame: {clients:?}, {lies} false answers");
    }
    expected
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(20_000))]

    #[test]
    fn a_verdict_is_that_of_trying_every_order((clients, lies) in few()) {
        is_judged_rightly(&clients, lies);
    }

    #[test]
    fn with_less_room_a_verdict_is_the_same_or_none((clients, lies) in few()) {
        let calls = with_lies(&clients, lies);
        let verdict = judged(clients.object, &calls).verdict;
        for (steps, bytes) in [(1, 1 << 20), (6, 1 << 20), (30, 1 << 20), (1_000, 1 << 10), (1_000, 1 << 13)] {
            let less = check(&calls, clients.object, Limits { steps, bytes }).expect("it has these calls").remove(0);
            assert!([verdict, HistoryVerdict::Unknown].contains(&less.verdict), "{clients:?}, {lies} false answers: {less:?}");
            assert!(less.verdict != HistoryVerdict::Violated || less.stuck.is_some(), "{clients:?}: who is to blame?");
        }
    }
}

/// Builds calls from (client, function, value, invoked, returned) tuples. A return time of 0 means no
/// response.
fn calls(operations: &[(i64, Function, i64, u64, u64)]) -> Vec<Call> {
    let call =
        |(line, (client, function, value, invoked, returned)): (usize, &(i64, Function, i64, u64, u64))| {
            Call {
                client: *client,
                key: None,
                function: *function,
                value: Value::Number(*value),
                outcome: if *returned == 0 { Outcome::Unknown } else { Outcome::Ok },
                invoked: *invoked,
                returned: (*returned > 0).then_some(*returned),
                line: line + 1,
            }
        };
    operations.iter().enumerate().map(call).collect()
}

#[test]
fn a_violation_comes_with_the_order_that_there_is_and_with_what_does_not_fit() {
    use Function::{Read, Write};
    // The example of the module's doc.
    let calls =
        calls(&[(1, Write, 5, 0, 10), (2, Write, 7, 5, 20), (3, Read, 7, 12, 18), (1, Read, 5, 30, 40)]);
    let checked = judged(Object::Register, &calls);
    assert_eq!(checked.verdict, HistoryVerdict::Violated);
    assert_eq!((checked.order, checked.stuck), (vec![0, 1, 2], Some(3)));
}

#[test]
fn what_nobody_answered_may_have_been_done_later_or_never() {
    use Function::{Read, Write};
    let late = calls(&[(1, Write, 1, 0, 1), (2, Write, 2, 2, 0), (3, Read, 1, 3, 4), (3, Read, 2, 5, 6)]);
    assert_eq!(judged(Object::Register, &late).verdict, HistoryVerdict::Ok);
    let never = calls(&[(1, Write, 1, 0, 1), (2, Write, 2, 2, 0), (3, Read, 1, 3, 4)]);
    assert_eq!(judged(Object::Register, &never).verdict, HistoryVerdict::Ok);
    let and_back = [&late[..], &calls(&[(3, Read, 1, 7, 8)])].concat();
    assert_eq!(judged(Object::Register, &and_back).verdict, HistoryVerdict::Violated);
}

#[test]
fn what_touches_is_concurrent() {
    use Function::{Read, Write};
    let change_ends_as_read_begins =
        calls(&[(1, Write, 5, 0, 5), (2, Write, 7, 6, 10), (3, Read, 5, 10, 20)]);
    assert_eq!(judged(Object::Register, &change_ends_as_read_begins).verdict, HistoryVerdict::Ok);
    let writes_touch = calls(&[(1, Write, 5, 0, 6), (2, Write, 7, 6, 9), (3, Read, 5, 10, 20)]);
    assert_eq!(judged(Object::Register, &writes_touch).verdict, HistoryVerdict::Ok);
    let addition_ends_as_read_begins = calls(&[(1, Function::Add, 1, 0, 10), (2, Read, 0, 10, 20)]);
    assert_eq!(judged(Object::Counter, &addition_ends_as_read_begins).verdict, HistoryVerdict::Ok);
    let nothing_touches = calls(&[(1, Write, 5, 0, 5), (2, Write, 7, 6, 9), (3, Read, 5, 10, 20)]);
    assert_eq!(judged(Object::Register, &nothing_touches).verdict, HistoryVerdict::Violated);
}

#[test]
fn the_same_text_is_not_as_good_if_something_is_still_to_be_appended() {
    use Function::{Append, Read, Write};
    // "12" may be one text that was put, or two: only then the 2 is not still to come when 123 is read.
    let calls = calls(&[
        (1, Write, 12, 0, 10),
        (2, Write, 1, 0, 15),
        (3, Append, 2, 20, 60),
        (4, Append, 3, 25, 50),
        (5, Read, 123, 70, 80),
    ]);
    assert_eq!(judged(Object::Text, &calls).verdict, HistoryVerdict::Ok);
}

#[test]
fn a_search_ends_when_its_memory_is_full() {
    for object in [Object::Counter, Object::Set, Object::Text] {
        let clients = Clients {
            object,
            clients: 50,
            operations: 1_000,
            reads: 50,
            lost: 10,
            failed: 0,
            values: 20,
            pause: 0,
            seed: 3,
        };
        let limits = Limits { bytes: 1 << 20, ..Limits::DEFAULT };
        let checked = check(&clients.history(), object, limits).expect("it has these calls").remove(0);
        assert_eq!(checked.verdict, HistoryVerdict::Unknown, "{clients:?}");
        assert!((1 << 19..1 << 20).contains(&checked.bytes), "{object:?}: {} bytes", checked.bytes);
    }
}

#[test]
fn an_order_that_does_not_hold_is_refused() {
    use Function::{Read, Write};
    let calls =
        calls(&[(1, Write, 5, 0, 10), (2, Write, 7, 5, 20), (3, Read, 7, 21, 30), (1, Write, 9, 31, 40)]);
    let calls: Vec<&Call> = calls.iter().collect();
    let mut register = Register::new(&calls, false).expect("a register has these calls");
    let intervals: Vec<Interval> =
        calls.iter().map(|call| Interval { invoked: call.invoked, returned: call.returned }).collect();
    let mut is_order = |order: &[u32]| holds(&mut register, &intervals, order);
    assert!(is_order(&[0, 1, 2, 3]) && is_order(&[0, 1]));
    assert!(!is_order(&[1, 0, 2]), "the read would have seen 5");
    assert!(!is_order(&[3, 0, 1, 2]), "the last write began when all others had ended");
}

#[test]
fn keys_are_judged_apart_and_share_the_steps() {
    use Function::{Read, Write};
    let mut two = calls(&[
        (1, Write, 1, 0, 1),
        (2, Write, 2, 2, 3),
        (3, Read, 1, 4, 5),
        (2, Write, 3, 6, 7),
        (2, Write, 4, 8, 9),
    ]);
    for (call, key) in two.iter_mut().zip(["a", "b", "a", "b", "b"]) {
        call.key = Some(key.into());
    }
    let checked = check(&two, Object::Register, Limits::DEFAULT).expect("a register has these calls");
    assert_eq!(
        checked.iter().map(|key| key.verdict).collect::<Vec<_>>(),
        [HistoryVerdict::Ok, HistoryVerdict::Ok]
    );
    let few = Limits { steps: 1, ..Limits::DEFAULT };
    let verdicts = check(&two, Object::Register, few).expect("a register has these calls");
    assert_eq!(verdicts[1].verdict, HistoryVerdict::Unknown);
    let worst = |verdicts: &[HistoryVerdict]| {
        let keys = verdicts.iter().map(|verdict| Checked { verdict: *verdict, ..checked[0].clone() });
        verdict(&keys.collect::<Vec<_>>())
    };
    let (ok, violated, unknown) = (HistoryVerdict::Ok, HistoryVerdict::Violated, HistoryVerdict::Unknown);
    let worst =
        [worst(&[ok, ok]), worst(&[ok, unknown]), worst(&[ok, unknown, violated]), worst(&[violated, ok])];
    assert_eq!(worst, [ok, unknown, violated, violated]);
}

#[test]
fn a_counter_counts_by_one_or_by_what_it_is_told() {
    use Function::{Add, Decrement, Increment, Read};
    let read = |sum: i64| {
        calls(&[
            (1, Increment, 7, 0, 1),
            (1, Increment, 7, 2, 3),
            (1, Decrement, 7, 4, 5),
            (1, Add, 4, 6, 7),
            (1, Read, sum, 8, 9),
        ])
    };
    assert_eq!(judged(Object::Counter, &read(5)).verdict, HistoryVerdict::Ok);
    assert_eq!(judged(Object::Counter, &read(12)).verdict, HistoryVerdict::Violated);
    let mut first = calls(&[(1, Read, 0, 0, 1)]);
    let mut verdict = |value: Value, outcome: Outcome| {
        (first[0].value, first[0].outcome) = (value, outcome);
        check(&first, Object::Counter, Limits::DEFAULT).map(|checked| checked[0].verdict).ok()
    };
    assert_eq!(verdict(Value::Nil, Outcome::Ok), Some(HistoryVerdict::Ok), "nothing was counted yet");
    assert_eq!(verdict(Value::Text("1".into()), Outcome::Ok), None);
    assert_eq!(
        verdict(Value::Text("1".into()), Outcome::Unknown),
        Some(HistoryVerdict::Ok),
        "nobody knows what it saw"
    );
    assert_eq!(verdict(Value::Number(NUMBER_MAX), Outcome::Ok), Some(HistoryVerdict::Violated));
    assert_eq!(verdict(Value::Number(NUMBER_MAX + 1), Outcome::Ok), None, "a sum would have no room");
}

#[test]
fn an_object_refuses_what_it_does_not_have_and_names_the_line() {
    let appended = calls(&[(1, Function::Write, 1, 0, 1), (1, Function::Append, 1, 2, 3)]);
    let error = check(&appended, Object::Register, Limits::DEFAULT).expect_err("a register has no append");
    assert!(error.to_string().starts_with("line 2: found `append 1`, expected read or write"), "{error}");
    let mut texts =
        calls(&[(1, Function::Write, 1, 0, 1), (1, Function::Append, 1, 2, 3), (2, Function::Read, 1, 4, 5)]);
    (texts[0].value, texts[1].value, texts[2].value) = (Value::Nil, Value::Text("".into()), Value::Nil);
    assert_eq!(judged(Object::Text, &texts).verdict, HistoryVerdict::Ok, "nothing is an empty text");
    texts[2].value = Value::Many([].into());
    let error = check(&texts, Object::Text, Limits::DEFAULT).expect_err("a list is no text");
    assert!(error.to_string().ends_with("expected get, put or append, with a text"), "{error}");
    texts[2].outcome = Outcome::Unknown;
    assert_eq!(judged(Object::Text, &texts).verdict, HistoryVerdict::Ok, "nobody knows what it saw");
    let mut compared = calls(&[(1, Function::CompareAndSet, 1, 0, 1)]);
    compared[0].value = Value::Many([1, 2, 3].map(Value::Number).into());
    let error = check(&compared, Object::CasRegister, Limits::DEFAULT).expect_err("it takes two values");
    assert!(error.to_string().ends_with("expected cas with two values, [expected new]"), "{error}");
}

/// Generates a random workload with a realistic number of clients and operations.
fn many(object: Object, seed: u64) -> Clients {
    let mut random = Stream::new(seed, Purpose::Swarm, 5);
    let mut one_of = |from: &[u32]| from[random.below(from.len() as u32) as usize];
    Clients {
        object,
        clients: one_of(&[5, 10, 20, 50]),
        operations: one_of(&[100, 300, 1_000, 3_000, 5_000]),
        reads: one_of(&[30, 50, 70]),
        lost: one_of(&[0, 1, 3, 10]),
        failed: one_of(&[0, 5]),
        values: one_of(&[0, 0, 5, 20]),
        pause: one_of(&[0, 50, 100, 400]),
        seed,
    }
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn fifty_clients_at_once_get_their_verdict() {
    for object in OBJECTS {
        for values in [0, 5] {
            // Fifty who append one of five letters to one text are too many.
            let clients = Clients {
                object,
                clients: if (object, values) == (Object::Text, 5) { 5 } else { 50 },
                operations: 1_000,
                reads: 50,
                lost: 3,
                failed: 5,
                values,
                pause: 50,
                seed: 1,
            };
            let mut calls = clients.history();
            assert_eq!(judged(object, &calls).verdict, HistoryVerdict::Ok, "{clients:?}");
            // The last read of all sees what the first one saw.
            let by_end = |place: &usize| calls[*place].returned;
            let (first, last) =
                (reads(&calls).into_iter().min_by_key(by_end), reads(&calls).into_iter().max_by_key(by_end));
            let (first, last) = (first.expect("somebody reads"), last.expect("somebody reads"));
            calls[last].value = if object == Object::Counter {
                Value::Number(-1_000_000)
            } else {
                calls[first].value.clone()
            };
            assert_ne!(judged(object, &calls).verdict, HistoryVerdict::Unknown, "{clients:?}");
        }
    }
}

/// Expected search steps for eighty histories per data type, with unique and with few values. Step counts are
/// machine-independent; a change that raises them needs a reason.
const STEPS: [(Object, u32, u64); 12] = [
    (Object::Register, 0, 48_288),
    (Object::Register, 5, 44_674),
    (Object::CasRegister, 0, 13_314),
    (Object::CasRegister, 5, 26_810),
    (Object::Counter, 0, 37_240),
    (Object::Counter, 1, 13_849),
    (Object::Counter, 5, 308_437),
    (Object::Set, 0, 118_098),
    (Object::Set, 1, 0),
    (Object::Set, 5, 137_694),
    (Object::Text, 0, 48_685),
    (Object::Text, 5, 167_478),
];

#[test]
fn what_cannot_help_is_not_tried() {
    for (object, values, expected) in STEPS {
        let steps = |(seed, lie): (u64, Option<Lie>)| {
            let clients = Clients {
                object,
                clients: 12,
                operations: 300,
                reads: 50,
                lost: 3,
                failed: 5,
                values,
                pause: 50,
                seed,
            };
            let mut calls = clients.history();
            if let Some(lie) = lie {
                falsify(&mut calls, lie, &mut Stream::new(seed, Purpose::Swarm, 4));
            }
            judged(object, &calls).steps
        };
        let lies = [None, None, Some(Lie::Nearby), Some(Lie::Slightly)];
        let steps: u64 = (0..80).zip(lies.into_iter().cycle()).map(steps).sum();
        assert_eq!(steps, expected, "{object:?} with {values} values");
    }
}

/// Run with `FAULTLINE_SWARM_RUNS=N cargo test --profile checked -- --ignored small_histories_many`.
#[test]
#[ignore = "cargo xtask test --long seeds"]
fn small_histories_many() {
    let mut linearizable = 0;
    for seed in seeds_asked_for() {
        let mut random = Stream::new(seed, Purpose::Swarm, 2);
        let clients = Clients {
            object: OBJECTS[random.below(5) as usize],
            clients: 1 + random.below(8),
            operations: 4 + random.below(12),
            reads: 30 + random.below(50),
            lost: 10 * random.below(4),
            failed: 10 * random.below(2),
            values: random.below(5),
            pause: random.below(150),
            seed,
        };
        linearizable += u64::from(is_judged_rightly(&clients, random.below(3)) == HistoryVerdict::Ok);
    }
    println!("{linearizable} of them are linearizable, {:?}", seeds_asked_for());
}

/// Reports how many large histories get no verdict, and the longest check time. Run with
/// `FAULTLINE_SWARM_RUNS=N cargo test --profile checked -- --ignored large_histories_many --nocapture`.
#[test]
#[ignore = "cargo xtask test --long seeds"]
fn large_histories_many() {
    for object in OBJECTS {
        let (mut counts, mut longest) = ([0; 3], 0.0_f64);
        for seed in seeds_asked_for() {
            let clients = many(object, seed);
            let mut random = Stream::new(seed, Purpose::Swarm, 6);
            let lie = [None, Some(LIES[0]), Some(LIES[1]), Some(LIES[2])][random.below(4) as usize];
            let mut calls = clients.history();
            if let Some(lie) = lie {
                falsify(&mut calls, lie, &mut random);
            }
            #[expect(clippy::disallowed_methods, reason = "how long it takes is what is asked")]
            let began = std::time::Instant::now();
            let verdict = judged(object, &calls).verdict;
            let took = began.elapsed().as_secs_f64();
            longest = longest.max(took);
            counts[verdict as usize] += 1;
            assert!(
                lie.is_some() || verdict != HistoryVerdict::Violated,
                "a real object has an order: {clients:?}"
            );
            if verdict == HistoryVerdict::Unknown || took > 5.0 {
                println!("{verdict:?} after {took:.1} s: {lie:?} {clients:?}");
            }
        }
        let [ok, violated, unknown] = counts;
        println!("{object:?}: {ok} ok, {violated} violated, {unknown} unknown; at most {longest:.1} s");
    }
}
