//! Unit tests of each checker, on short histories that do and do not violate its rule.

use crate::sample_operations::{acknowledged, done};
use faultline_check::calls::{self, Call, Function, Value};
use faultline_check::history::Operation;
use faultline_check::sessions::{Broken, Sessions, Versions};
use faultline_check::split::{self, Store, WriteOutcome};
use faultline_check::staleness::{AcknowledgedWrites, WRITES_REMEMBERED};
use faultline_check::views::{Compared, Followed, ViewCounts};
use faultline_check::violation::{self, Violation, Witness};
use faultline_engine::{NodeId, SimDuration, SimTime};
use faultline_workload::client_event::Completed;
use faultline_workload::operation::{Cause, KeyId, OperationId, OperationKind, Outcome, ServedBy, Versioned};

#[test]
fn a_call_is_told_in_words() {
    let call = |function, value, outcome| Call {
        client: 3,
        key: None,
        function,
        value,
        outcome,
        invoked: 1,
        returned: None,
        line: 9,
    };
    let pair = Value::Many([Value::Number(1), Value::Text("b".into())].into());
    let many = Value::Many([Value::Nil, Value::Number(2), Value::Word(":x".into())].into());
    use calls::Outcome::{Failed, Ok, Refused, Unknown};
    for (function, value, outcome, expected) in [
        (Function::Read, Value::Nil, Ok, "client 3 read nothing (line 9)"),
        (Function::Write, Value::Text("a".into()), Failed, "client 3 write \"a\", failed (line 9)"),
        (Function::CompareAndSet, pair, Refused, "client 3 compared with 1 to set \"b\", refused (line 9)"),
        (Function::CompareAndSet, many, Unknown, "client 3 cas [nothing 2 :x], outcome unknown (line 9)"),
        (Function::Append, Value::Nil, Ok, "client 3 append nothing (line 9)"),
        (Function::Remove, Value::Nil, Ok, "client 3 remove nothing (line 9)"),
        (Function::Add, Value::Nil, Ok, "client 3 add nothing (line 9)"),
        (Function::Increment, Value::Nil, Ok, "client 3 increment nothing (line 9)"),
        (Function::Decrement, Value::Nil, Ok, "client 3 decrement nothing (line 9)"),
    ] {
        assert_eq!(call(function, value, outcome).to_string(), expected);
    }
}

#[test]
fn an_operation_of_a_run_is_a_call_with_the_same_outcome() {
    let operation = |kind, outcome| Operation {
        id: OperationId::new(2, 8),
        kind,
        key: 7,
        invoked: SimTime(10),
        completed: Some(SimTime(20)),
        outcome,
        result: Versioned::of(5, 1),
        endpoint: NodeId(0),
        served_by: ServedBy::Nodes,
        shard: 0,
    };
    let own = Value::Number(OperationId::new(2, 8).0.cast_signed());
    let failed = Outcome::Failed(Cause::Overloaded);
    for (kind, outcome, function, value, returned) in [
        (OperationKind::Read, Outcome::Ok, Function::Read, Value::Number(5), Some(20)),
        (OperationKind::Write, failed, Function::Write, own.clone(), Some(20)),
        (OperationKind::Delete, Outcome::Ok, Function::Write, Value::Nil, Some(20)),
        (OperationKind::Increment, Outcome::Unknown(Cause::TimedOut), Function::Increment, own.clone(), None),
        (OperationKind::Decrement, Outcome::Ok, Function::Decrement, own, Some(20)),
    ] {
        let call = operation(kind, outcome).call(4).expect("it is of one row");
        let what = (
            call.client,
            call.key.as_deref(),
            call.function,
            &call.value,
            call.invoked,
            call.returned,
            call.line,
        );
        assert_eq!(what, (3, Some("7"), function, &value, 10, returned, 5));
        let expected = match outcome {
            Outcome::Ok => calls::Outcome::Ok,
            Outcome::Failed(_) => calls::Outcome::Failed,
            Outcome::Unknown(_) => calls::Outcome::Unknown,
        };
        assert_eq!(call.outcome, expected);
    }
}

/// Runs the session checker on sequential operations, given as (client, kind, key, write number). The write
/// number is also the version; client 1's write 3 is number 13.
fn judge(operations: &[(u32, OperationKind, KeyId, u64)]) -> Broken {
    let mut sessions = Sessions::new(Versions::Order);
    for (place, (client, kind, key, write)) in operations.iter().enumerate() {
        let at = 10 * place as u64 + 10;
        let value = OperationId::new((*write / 10) as u32, *write).0;
        let done = done(*client, at, *kind, *key, value, *write % 10);
        sessions.invoked(*kind);
        match kind {
            OperationKind::Read => sessions.read(&done, true, SimTime(at + 5)),
            _ => sessions.wrote(&done, false, SimTime(at + 5)),
        }
    }
    sessions.broken
}

#[test]
fn a_client_that_reads_less_than_before_is_found() {
    use OperationKind::Read;
    assert_eq!(judge(&[(1, Read, 7, 21), (1, Read, 7, 22), (1, Read, 7, 22)]), Broken::default());
    let back = judge(&[(1, Read, 7, 22), (1, Read, 7, 21)]);
    assert_eq!(back, Broken { monotonic_reads: 1, ..Broken::default() });
    // Another client, or another row, promises nothing.
    assert_eq!(judge(&[(1, Read, 7, 22), (2, Read, 7, 21), (1, Read, 8, 21)]), Broken::default());
}

#[test]
fn a_write_that_stands_before_what_its_client_had_read_is_found() {
    use OperationKind::{Read, Write};
    assert_eq!(judge(&[(1, Read, 7, 24), (1, Write, 7, 15)]), Broken::default());
    let before = judge(&[(1, Read, 7, 24), (1, Write, 7, 13)]);
    assert_eq!(before, Broken { writes_follow_reads: 1, ..Broken::default() });
}

#[test]
fn an_answer_without_its_question_is_found() {
    use OperationKind::{Read, Write};
    // Client 1 writes row 7, client 2 reads that and writes row 8; client 3 sees row 8 and must see row 7.
    let question = [(1, Write, 7, 12), (2, Read, 7, 12), (2, Write, 8, 25), (3, Read, 8, 25)];
    let answer = |write| judge(&[&question[..], &[(3, Read, 7, write)]].concat());
    assert_eq!(answer(12), Broken::default());
    assert_eq!(answer(11), Broken { causal: 1, ..Broken::default() });
}

#[test]
fn a_write_that_stands_before_an_own_one_is_found_and_deleted_rows_are_not_judged() {
    use OperationKind::{Delete, Read, Write};
    let mut sessions = Sessions::new(Versions::Order);
    sessions.wrote(&done(1, 10, Write, 7, 11, 1), true, SimTime(15));
    assert_eq!(sessions.broken, Broken { monotonic_writes: 1, ..Broken::default() });
    // A read that finds nothing where rows are deleted: nobody knows of which delete.
    let read = |sessions: &mut Sessions| {
        sessions.read(&done(2, 20, Read, 7, 11, 2), false, SimTime(25));
        sessions.read(&done(2, 30, Read, 7, 0, 0), false, SimTime(35));
        sessions.broken.monotonic_reads
    };
    assert_eq!(read(&mut sessions.clone()), 1);
    sessions.invoked(Delete);
    assert_eq!(read(&mut sessions), 0);
    sessions.read(&done(2, 40, Read, 7, 11, 1), false, SimTime(45));
    assert_eq!(sessions.broken.monotonic_reads, 1, "a read that finds something is judged all the same");
    assert_eq!(read(&mut Sessions::new(Versions::Count)), 1);
    assert_eq!(read(&mut Sessions::new(Versions::Nothing)), 0);
}

#[test]
fn only_what_began_after_an_answer_can_go_back_behind_it() {
    use OperationKind::Read;
    let mut sessions = Sessions::new(Versions::Order);
    sessions.read(&done(1, 10, Read, 7, 12, 2), false, SimTime(30));
    // It was under way when the other one was answered.
    sessions.read(&done(1, 30, Read, 7, 11, 1), false, SimTime(40));
    assert_eq!(sessions.broken, Broken::default());
    sessions.read(&done(1, 31, Read, 7, 11, 1), false, SimTime(40));
    assert_eq!(sessions.broken.monotonic_reads, 1);
}

fn read_of(client: u32, at: u64, write: u64, version: u64) -> Completed {
    let value = if version == 0 { 0 } else { OperationId::new(1, write).0 };
    done(client, at, OperationKind::Read, 7, value, version)
}

#[test]
fn a_read_is_stale_by_what_was_acknowledged_before_it_began() {
    let writes = acknowledged(&[(10, 1), (20, 2), (30, 3)]);
    assert_eq!(writes.read(&read_of(2, 50, 30, 3), &[]), None);
    let stale = writes.read(&read_of(2, 50, 10, 1), &[]).expect("two versions are newer");
    let missed = OperationId::new(1, 20);
    assert_eq!((stale.versions, stale.age, stale.missed.operation), (2, SimDuration(25), missed));
    assert_eq!(stale.returned.map(|returned| returned.operation), Some(OperationId::new(1, 10)));
    assert!(!stale.missed_own && !stale.came_back);
    assert!(writes.read(&read_of(1, 50, 10, 1), &[]).expect("it is stale").missed_own);
    // The third was acknowledged when the read began, not before.
    assert_eq!(writes.read(&read_of(2, 35, 20, 2), &[]), None);
    assert!(writes.read(&read_of(2, 36, 20, 2), &[]).is_some());
    // Siblings that were seen as well are not missed.
    assert_eq!(writes.read(&read_of(2, 50, 20, 2), &[OperationId::new(1, 30).0]), None);
    assert_eq!(writes.read(&read_of(2, 50, 0, 0), &[]).map(|stale| stale.versions), Some(3));
    assert_eq!(writes.newest(7).map(|newest| newest.version), Some(3));
    assert_eq!(writes.newest(6), None);
}

#[test]
fn time_says_which_write_is_newer_and_where_they_overlap_the_cluster_does() {
    // The later one has the lower version: its clock is behind.
    let mut skewed = acknowledged(&[(10, 9)]);
    let late = done(2, 20, OperationKind::Write, 7, OperationId::new(1, 20).0, 3);
    let shadowed = skewed.write(&late, SimTime(25)).expect("it is lost at birth");
    assert!(!shadowed.by_own);
    assert!(
        skewed.read(&read_of(3, 50, 10, 9), &[]).is_some(),
        "what a user would call the newest is missed"
    );
    assert_eq!(skewed.read(&read_of(3, 50, 20, 3), &[]), None);
    let overlapping = acknowledged(&[(10, 9), (12, 3)]);
    assert_eq!(overlapping.read(&read_of(3, 50, 10, 9), &[]), None);
    assert!(overlapping.read(&read_of(3, 50, 12, 3), &[]).is_none(), "the write that was acknowledged last");
}

#[test]
fn a_write_is_overtaken_by_what_was_acknowledged_before_it_was_sent() {
    let shadowed = |others: &[(u64, u64)], client: u32, at: u64, version: u64| {
        let write = done(client, at, OperationKind::Write, 7, OperationId::new(client, at).0, version);
        acknowledged(others).write(&write, SimTime(at + 5))
    };
    assert_eq!(shadowed(&[(10, 1)], 2, 20, 3), None);
    assert_eq!(shadowed(&[(10, 9)], 2, 15, 3), None, "they touch");
    let by = shadowed(&[(10, 9)], 2, 16, 3).expect("it has a lower version").by;
    assert_eq!(by.operation, OperationId::new(1, 10));
    // Of two, either may be its client's own.
    let mut others = acknowledged(&[(10, 8)]);
    others.write(&done(2, 20, OperationKind::Write, 7, OperationId::new(2, 20).0, 9), SimTime(25));
    for client in [1, 2] {
        let write = done(client, 30, OperationKind::Write, 7, OperationId::new(client, 30).0, 3);
        assert!(others.clone().write(&write, SimTime(35)).expect("it has the lowest version").by_own);
    }
}

#[test]
fn what_touches_is_ordered_by_the_cluster() {
    let missed = |writes: &[(u64, u64)], at: u64, version: u64| {
        acknowledged(writes).read(&read_of(3, 50, at, version), &[]).map_or(0, |stale| stale.versions)
    };
    assert_eq!(missed(&[(10, 9), (15, 3)], 10, 9), 0);
    assert_eq!(missed(&[(10, 9), (16, 3)], 10, 9), 1);
    assert_eq!(missed(&[(10, 3), (12, 9), (13, 1)], 10, 3), 1);
    // The last one is missed in any case.
    assert_eq!(missed(&[(10, 9), (15, 3), (30, 4)], 15, 3), 2);
    assert_eq!(missed(&[(10, 9), (16, 3), (30, 4)], 16, 3), 1);
}

#[test]
fn whoever_finds_nothing_has_seen_every_delete() {
    let mut writes = acknowledged(&[(5, 2)]);
    for (at, version) in [(10, 9), (12, 3), (20, 5)] {
        let name = OperationId::new(1, at).0;
        writes.write(&done(1, at, OperationKind::Delete, 7, name, version), SimTime(at + 5));
    }
    assert_eq!(writes.read(&read_of(2, 50, 0, 0), &[]), None);
    writes.write(&done(1, 30, OperationKind::Write, 7, 30, 10), SimTime(35));
    let stale = writes.read(&read_of(2, 50, 0, 0), &[]).expect("a row was written after the deletes");
    assert_eq!((stale.versions, stale.came_back), (1, false));
}

#[test]
fn a_row_that_was_deleted_can_come_back_and_many_writes_are_forgotten() {
    let mut writes = acknowledged(&[(10, 1)]);
    let name = OperationId::new(1, 20).0;
    writes.write(&done(1, 20, OperationKind::Delete, 7, name, 2), SimTime(25));
    assert!(writes.read(&read_of(2, 50, 10, 1), &[]).expect("it is stale").came_back);
    assert_eq!(writes.read(&read_of(2, 50, 0, 0), &[]), None, "nothing is what a delete leaves");
    let many: Vec<(u64, u64)> = (1..=WRITES_REMEMBERED as u64 + 5).map(|at| (at * 10, at)).collect();
    let stale = acknowledged(&many).read(&read_of(2, 9_000, 10, 1), &[]).expect("it is stale");
    assert_eq!(stale.versions, WRITES_REMEMBERED as u32);
}

#[test]
fn a_counter_is_stale_if_it_has_fewer_changes_than_were_acknowledged() {
    let mut counts = AcknowledgedWrites::new(8, true);
    for at in [10, 20, 30] {
        let write = done(1, at, OperationKind::Increment, 7, OperationId::new(1, at).0, 1);
        assert_eq!(counts.write(&write, SimTime(at + 5)), None);
    }
    assert_eq!(counts.read(&read_of(2, 50, 1, 3), &[]), None);
    let stale = counts.read(&read_of(2, 50, 1, 1), &[]).expect("two changes are missing");
    assert_eq!((stale.versions, stale.age), (2, SimDuration(25)));
    assert_eq!(counts.read(&read_of(2, 35, 1, 2), &[]), None, "the third was not acknowledged before");
    let stale = counts.read(&read_of(2, 35, 1, 1), &[]).expect("the second is missing");
    assert_eq!((stale.versions, stale.missed.operation), (1, OperationId::new(1, 20)));
}

#[test]
fn a_counter_that_is_changed_often_while_it_is_read_is_accused_of_nothing() {
    let mut counts = AcknowledgedWrites::new(8, true);
    let mut write = |at: u64| {
        let write = done(1, at, OperationKind::Increment, 7, OperationId::new(1, at).0, 1);
        counts.write(&write, SimTime(at + 5));
    };
    // One before the read began, and more than are remembered before it ended.
    (0..=WRITES_REMEMBERED as u64 + 1).for_each(|n| write(10 + 10 * n));
    assert_eq!(counts.read(&read_of(2, 18, 1, 1), &[]), None);
    let stale = counts.read(&read_of(2, 9_000, 1, 1), &[]).expect("all but one are missing");
    assert_eq!(stale.versions, WRITES_REMEMBERED as u32 + 1);
}

#[test]
fn views_are_missing_overdue_or_too_many_by_video_and_window() {
    let mut views = ViewCounts::new(2, 3, SimDuration(10));
    let mut ask = |video, at, outcome, is_malformed| {
        views.asked(video, SimTime(at));
        let asked = done(1, at, OperationKind::Write, video, 1, 1);
        views.ended(&Completed { outcome, is_malformed, ..asked });
    };
    ask(0, 5, Outcome::Ok, false);
    ask(0, 15, Outcome::Ok, false);
    ask(1, 5, Outcome::Ok, true);
    ask(1, 5, Outcome::Failed(Cause::Overloaded), false);
    ask(1, 15, Outcome::Unknown(Cause::TimedOut), false);
    assert_eq!(views.taken(), 2);
    let unknown = Followed { uncounted: 0, distinct: u32::MAX };
    let none = views.compare_followed(SimTime(15), SimTime(10), |_, _| (0, unknown));
    assert_eq!(none, Compared { taken: 2, missing: 2, overdue: 1, ..Compared::default() });
    assert_eq!(views.compare_followed(SimTime(15), SimTime(20), |_, _| (0, unknown)).overdue, 2);
    assert_eq!(views.compare_followed(SimTime(15), SimTime(9), |_, _| (0, unknown)).overdue, 0);
    let all = views.compare_followed(SimTime(15), SimTime(20), |video, window| {
        (u64::from((video, window) != (1, 0)), unknown)
    });
    assert_eq!(
        all,
        Compared { taken: 2, counted: 3, ..Compared::default() },
        "nobody knows of the one that timed out"
    );
    let twice = views.compare_followed(SimTime(15), SimTime(20), |_, _| (2, unknown));
    assert_eq!((twice.counted, twice.excess), (8, 1 + 1 + 2 + 1));
    views.put_aside(0, SimTime(5));
    let dead = views.compare_followed(SimTime(5), SimTime(0), |_, _| (0, unknown));
    assert_eq!((dead.missing, dead.dead), (0, 1), "later windows are not looked at");
    // What comes after the last window counts in it.
    views.put_aside(1, SimTime(35));
    assert_eq!(views.compare_followed(SimTime(35), SimTime(0), |_, _| (0, unknown)).dead, 2);
}

/// Builds an acknowledged write that lasts one nanosecond.
fn accepted(number: u64, key: u32, version: u64) -> Operation {
    Operation {
        id: OperationId(number),
        kind: OperationKind::Write,
        key,
        invoked: SimTime(number),
        completed: Some(SimTime(number + 1)),
        outcome: Outcome::Ok,
        result: Versioned::of(number, version),
        endpoint: NodeId(0),
        served_by: ServedBy::Nodes,
        shard: 0,
    }
}

#[test]
fn the_next_write_in_the_order_of_the_store_decides() {
    // Of row 1 side 0 wrote twice, then side 1; of row 2 both once; the write of row 3 is alone.
    let writes = vec![
        (accepted(1, 1, 10), Some(0)),
        (accepted(2, 1, 20), Some(0)),
        (accepted(3, 1, 30), Some(1)),
        (accepted(4, 2, 50), Some(1)),
        (accepted(5, 2, 40), Some(0)),
        (accepted(6, 3, 1), None),
        (accepted(7, 1, 15), Some(1)),
    ];
    let no = |_: &Operation| false;
    let store = Store { is_lost: &no, siblings: &|_| None, counts: false };
    let outcomes = |store: &Store| -> Vec<WriteOutcome> {
        split::judge(writes.clone(), store).iter().map(|accepted| accepted.fate).collect()
    };
    use WriteOutcome::{Conflicted, Displaced, Kept, Lost, Overwritten};
    assert_eq!(outcomes(&store), [Displaced, Displaced, Kept, Kept, Displaced, Kept, Displaced]);
    // What is lost displaces nobody.
    let seventh = |operation: &Operation| operation.id.0 == 7;
    let lost = Store { is_lost: &seventh, ..store };
    assert_eq!(outcomes(&lost), [Overwritten, Displaced, Kept, Kept, Displaced, Kept, Lost]);
    let siblings = Store { siblings: &|key| Some(if key == 2 { vec![4, 5] } else { vec![3, 6] }), ..store };
    let expected = [Overwritten, Overwritten, Conflicted, Conflicted, Conflicted, Conflicted, Overwritten];
    assert_eq!(outcomes(&siblings), expected);
    let merged = Store { siblings: &|_| Some(vec![6]), ..store };
    assert_eq!(outcomes(&merged)[5], Kept, "it stands alone");
    assert!(outcomes(&Store { counts: true, ..store }).iter().all(|outcome| *outcome == Kept));
}

#[test]
fn what_a_client_saw_is_remembered_row_by_row_and_no_longer_than_there_is_room() {
    use OperationKind::{Read, Write};
    // Client 2 knows rows 0, 7 and 9 when it writes row 8, of which client 3 hears: it must see all of them.
    let heard = |rows: &[(u32, OperationKind, KeyId, u64)]| {
        judge(
            &[
                &[(2, Read, 0, 12), (2, Read, 7, 12), (2, Read, 9, 12), (2, Write, 8, 25), (3, Read, 8, 25)],
                rows,
            ]
            .concat(),
        )
    };
    for row in [0, 7, 9] {
        assert_eq!(heard(&[(3, Read, row, 11)]).causal, 1, "row {row}");
        assert_eq!(heard(&[(3, Read, row, 12)]).causal, 0, "row {row}");
    }
    // A row that is read again and again takes the place of no other.
    let again = [(2, Read, 7, 12), (2, Read, 9, 11), (2, Read, 9, 12), (2, Read, 9, 13), (2, Read, 9, 14)];
    let told = [(2, Write, 8, 25), (3, Read, 8, 25), (3, Read, 7, 11)];
    assert_eq!(judge(&[&again[..], &told[..]].concat()).causal, 1);
    // The first client and the first row are remembered as all others.
    assert_eq!(judge(&[(0, Read, 0, 12), (0, Read, 0, 11)]).monotonic_reads, 1);
    // There is room for some rows only; what is forgotten is held against nobody.
    let mut sessions = Sessions::new(Versions::Order);
    for key in 0..20_000 {
        let version = if key < 10_000 { 9 } else { 1 };
        let read = done(1, u64::from(key) * 10, Read, key, OperationId::new(2, version).0, version);
        sessions.read(&read, false, SimTime(u64::from(key) * 10 + 5));
    }
    assert_eq!(sessions.broken, Broken::default());
}

#[test]
fn only_what_was_answered_before_is_held_against_the_next_operation() {
    use OperationKind::{Read, Write};
    let (first, second) = (OperationId::new(1, 1).0, OperationId::new(1, 2).0);
    // Client 1 knew version 2 of row 7 when it wrote row 8; client 3 hears of that at 50.
    let told = |asked: u64, is_stale: bool| {
        let mut sessions = Sessions::new(Versions::Order);
        sessions.wrote(&done(1, 10, Write, 7, second, 2), false, SimTime(15));
        sessions.wrote(&done(1, 20, Write, 8, OperationId::new(1, 3).0, 3), false, SimTime(25));
        sessions.read(&done(3, 40, Read, 8, OperationId::new(1, 3).0, 3), false, SimTime(50));
        sessions.read(&done(3, asked, Read, 7, first, 1), is_stale, SimTime(60));
        sessions.broken.causal
    };
    assert_eq!((told(51, true), told(50, true), told(45, true), told(51, false)), (1, 0, 0, 0));
    // The same of a write that follows a read.
    let follows = |asked: u64| {
        let mut sessions = Sessions::new(Versions::Order);
        sessions.read(&done(3, 10, Read, 7, second, 2), false, SimTime(20));
        sessions.wrote(&done(3, asked, Write, 7, OperationId::new(3, 9).0, 1), false, SimTime(40));
        sessions.broken.writes_follow_reads
    };
    assert_eq!((follows(21), follows(20), follows(15)), (1, 0, 0));
}

#[test]
fn a_violation_lasts_from_its_first_question_to_its_last_answer() {
    let witness = |from: u64, to: u64| Witness {
        operation: OperationId(from),
        invoked: SimTime(from),
        completed: SimTime(to),
    };
    let witnesses = vec![witness(30, 35), witness(10, 40), witness(20, 25)];
    let violation = Violation { broken: violation::Broken::SplitBrain, key: 7, witnesses };
    assert_eq!(violation.span(), (SimTime(10), SimTime(40)));
    assert_eq!(violation.broken.name(), "write to a replaced primary");
}
