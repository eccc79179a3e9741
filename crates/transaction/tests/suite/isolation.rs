//! The reads and the anomalies that each isolation level allows.

use crate::script::{Step::*, run};
use faultline_transaction::{Engine::*, Isolation::*};

#[test]
fn mysql_read_uncommitted_sees_a_dirty_write() {
    run(
        MySql,
        ReadUncommitted,
        &[
            (1, Set(0, 11), "T1 writes 11"),
            (2, Read(0), "T2 reads 11"),
            (1, Abort, ""),
            (2, Read(0), "T2 reads 10"),
        ],
    );
}

#[test]
fn postgresql_has_no_dirty_reads() {
    run(PostgreSql, ReadUncommitted, &[(1, Set(0, 11), "T1 writes 11"), (2, Read(0), "T2 reads 10")]);
}

#[test]
fn read_committed_sees_a_write_once_it_commits() {
    for engine in [MySql, PostgreSql] {
        run(
            engine,
            ReadCommitted,
            &[
                (1, Set(0, 11), "T1 writes 11"),
                (2, Read(0), "T2 reads 10"),
                (1, Commit, ""),
                (2, Read(0), "T2 reads 11"),
            ],
        );
    }
}

#[test]
fn repeatable_read_keeps_the_snapshot_of_its_first_read() {
    for engine in [MySql, PostgreSql] {
        run(
            engine,
            RepeatableRead,
            &[
                (2, Read(1), "T2 reads 20"),
                (1, Set(0, 11), "T1 writes 11"),
                (1, Commit, ""),
                (2, Read(0), "T2 reads 10"),
                (3, Read(0), "T3 reads 11"),
            ],
        );
    }
}

#[test]
fn mysql_repeatable_read_allows_a_lost_update() {
    run(
        MySql,
        RepeatableRead,
        &[
            (2, Read(0), "T2 reads 10"),
            (1, Set(0, 11), "T1 writes 11"),
            (1, Commit, ""),
            (2, Set(0, 12), "T2 writes 12"),
            (2, Commit, ""),
        ],
    );
}

#[test]
fn the_first_committer_wins_under_snapshot_isolation() {
    run(
        PostgreSql,
        RepeatableRead,
        &[
            (1, Set(0, 11), "T1 writes 11"),
            (2, Set(0, 12), "T2 waits"),
            (1, Commit, "T2 fails: SerializationFailure"),
            (3, Read(0), "T3 reads 11"),
        ],
    );
}

#[test]
fn repeatable_read_allows_write_skew() {
    for engine in [MySql, PostgreSql] {
        run(
            engine,
            RepeatableRead,
            &[
                (1, Read(1), "T1 reads 20"),
                (2, Read(0), "T2 reads 10"),
                (1, Set(0, 11), "T1 writes 11"),
                (2, Set(1, 21), "T2 writes 21"),
                (1, Commit, ""),
                (2, Commit, ""),
            ],
        );
    }
}

#[test]
fn ssi_prevents_write_skew() {
    run(
        PostgreSql,
        Serializable,
        &[
            (1, Read(1), "T1 reads 20"),
            (2, Read(0), "T2 reads 10"),
            (1, Set(0, 11), "T1 writes 11"),
            (2, Set(1, 21), "T2 writes 21"),
            (1, Commit, ""),
            (2, Commit, "T2 fails: SerializationFailure"),
            (3, Read(1), "T3 reads 20"),
        ],
    );
}

#[test]
fn ssi_allows_a_single_antidependency() {
    run(
        PostgreSql,
        Serializable,
        &[
            (2, Read(0), "T2 reads 10"),
            (1, Set(0, 11), "T1 writes 11"),
            (1, Commit, ""),
            (2, Set(1, 21), "T2 writes 21"),
            (2, Commit, ""),
        ],
    );
}
