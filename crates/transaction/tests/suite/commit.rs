//! Aborts and prepared transactions.

use crate::script::{Step::*, run};
use faultline_transaction::{Engine::*, Isolation::*};

#[test]
fn an_abort_undoes_writes_and_releases_locks() {
    for engine in [MySql, PostgreSql] {
        run(
            engine,
            RepeatableRead,
            &[
                (1, Set(0, 11), "T1 writes 11"),
                (1, Set(2, 30), "T1 writes 30"),
                (2, Add(0, 5), "T2 waits"),
                (1, Abort, "T2 writes 15"),
                (3, Read(2), "T3 reads nothing"),
            ],
        );
    }
}

#[test]
fn a_prepared_write_stays_hidden_and_locked() {
    for engine in [MySql, PostgreSql] {
        run(
            engine,
            ReadCommitted,
            &[
                (1, Set(0, 11), "T1 writes 11"),
                (1, Prepare, ""),
                (2, Read(0), "T2 reads 10"),
                (2, Add(0, 1), "T2 waits"),
                (1, CommitPrepared, "T2 writes 12"),
            ],
        );
    }
}

#[test]
fn a_recovered_prepared_transaction_holds_its_locks_again() {
    for engine in [MySql, PostgreSql] {
        run(
            engine,
            ReadCommitted,
            &[
                (4, Recover(0, 40), ""),
                (1, Read(0), "T1 reads 10"),
                (1, Add(0, 1), "T1 waits"),
                (4, CommitPrepared, "T1 writes 41"),
            ],
        );
    }
}
