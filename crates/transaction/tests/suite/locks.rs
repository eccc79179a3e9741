//! Lock waits and deadlocks.

use crate::script::{Step::*, run};
use faultline_transaction::{Engine::*, Isolation::*};

#[test]
fn writers_of_one_row_take_turns_and_build_on_each_other() {
    // PostgreSQL restarts every waiter, so the second one waits again.
    for (engine, after_commit) in [(MySql, "T2 writes 12"), (PostgreSql, "T2 writes 12, T3 waits")] {
        run(
            engine,
            ReadCommitted,
            &[
                (1, Set(0, 11), "T1 writes 11"),
                (2, Add(0, 1), "T2 waits"),
                (3, Add(0, 1), "T3 waits"),
                (1, Commit, after_commit),
                (2, Commit, "T3 writes 13"),
            ],
        );
    }
}

#[test]
fn mysql_serializable_reads_share_a_lock_that_blocks_writers() {
    run(
        MySql,
        Serializable,
        &[
            (1, Read(0), "T1 reads 10"),
            (2, Read(0), "T2 reads 10"),
            (3, Set(0, 13), "T3 waits"),
            (1, Commit, ""),
            (2, Commit, "T3 writes 13"),
        ],
    );
}

#[test]
fn a_gap_lock_blocks_an_insert() {
    run(
        MySql,
        RepeatableRead,
        &[
            (1, ReadForUpdate(2), "T1 reads nothing"),
            (2, Set(2, 30), "T2 waits"),
            (1, Commit, "T2 writes 30"),
        ],
    );
}

#[test]
fn mysql_breaks_a_deadlock_at_once() {
    run(
        MySql,
        RepeatableRead,
        &[
            (1, Set(0, 11), "T1 writes 11"),
            (2, Set(1, 21), "T2 writes 21"),
            (1, Set(1, 12), "T1 waits"),
            (2, Set(0, 22), "T2 waits, T2 fails: Deadlock, T1 writes 12"),
        ],
    );
}

#[test]
fn postgresql_breaks_a_deadlock_after_the_timeout() {
    run(
        PostgreSql,
        ReadCommitted,
        &[
            (1, Set(0, 11), "T1 writes 11"),
            (2, Set(1, 21), "T2 writes 21"),
            (1, Set(1, 12), "T1 waits"),
            (2, Set(0, 22), "T2 waits"),
            (1, DeadlockTimeout, "T1 fails: Deadlock, T2 writes 22"),
        ],
    );
}
