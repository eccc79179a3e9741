//! Results arrive in order, however many threads compute them.

use faultline_jobs::pool;
use std::sync::Mutex;

#[test]
fn results_that_are_early_wait_and_not_too_many_do() {
    let started = Mutex::new(0);
    let mut taken = 0;
    pool::in_order(
        4,
        6,
        0..200,
        |number| {
            let mut started = started.lock().expect("nobody panicked");
            *started = number.max(*started);
            number * 10
        },
        |number, result| {
            assert_eq!((number, result), (taken, taken * 10));
            taken += 1;
            assert!(*started.lock().expect("nobody panicked") < taken + 6, "too far ahead");
            true
        },
    );
    assert_eq!(taken, 200);
    let mut taken = 0;
    pool::in_order(
        3,
        8,
        0..1_000_000,
        |number| number,
        |_, _| {
            taken += 1;
            taken < 5
        },
    );
    assert_eq!(taken, 5, "it ends as soon as nobody wants more");
}

#[test]
#[should_panic(expected = "piece 7 fails")]
fn a_piece_of_work_that_panics_ends_all() {
    pool::in_order(2, 4, 0..100, |number| assert_ne!(number, 7, "piece 7 fails"), |_, ()| true);
}
