//! Tasks that are solved in SQL judge the rows that they name, and let the reader look at the result.

use faultline_learn::lessons;
use faultline_learn::task::Attempt;
use faultline_learn::trial::Trial;
use serde_json::{Value, json};

/// Returns whether some statements, each with its time and its client, solve a task.
fn solves((lesson, task): (&str, &str), statements: &[(u32, &str, &str)], faults: Value) -> bool {
    let lesson = lessons::find(lesson).unwrap().lesson().unwrap();
    let task = lesson.all_tasks().find(|own| own.id == task).unwrap();
    let statement =
        |(at_ms, client, sql): &(u32, &str, &str)| json!({"at_ms": at_ms, "client": client, "sql": sql});
    let statements = Vec::from_iter(statements.iter().map(statement));
    let attempt: Attempt =
        serde_json::from_value(json!({"statements": statements, "faults": faults})).unwrap();
    let figure = &lesson.figure(&task.figure).unwrap().figure;
    let scenario = figure.base(|_: &str| Err("it has its own design".to_string())).unwrap();
    task.is_reached(&Trial::of(figure, &scenario, None, &attempt).unwrap().outcome(None).report).unwrap()
}

#[test]
fn the_order_that_is_lost_has_to_be_the_second() {
    let task = ("failover-and-lost-writes", "lose-one-order");
    let [first, second] = [104, 105].map(|id| format!("INSERT INTO orders VALUES ({id}, 'Ada', 'Mug')"));
    let crash = json!([{"at_ms": 4100, "do": {"crash": {"nodes": {"nodes": ["db-mysql-1-1"]}}}}]);
    assert!(solves(task, &[(500, "ada", &first), (4000, "ada", &second)], crash.clone()));
    assert!(!solves(task, &[(4000, "ada", &first), (12_000, "ada", &first)], crash.clone()));
    assert!(!solves(task, &[(4000, "ada", &first), (4010, "ada", &second), (12_000, "ada", &first)], crash));
}

#[test]
fn the_write_that_loses_has_to_be_of_the_teapot() {
    for (id, is_solved) in [(2, true), (1, false)] {
        let ada = "UPDATE products SET price = 12 WHERE id = 2; UPDATE products SET price = 7 WHERE id = 1";
        let bob = format!("UPDATE products USING TIMESTAMP 5 SET price = 15 WHERE id = {id}");
        let task = ("clocks-and-last-write-wins", "earlier-write-wins");
        assert_eq!(solves(task, &[(500, "ada", ada), (1000, "bob", &bob)], json!([])), is_solved);
    }
}

#[test]
fn counting_the_doctors_again_does_not_undo_the_write_skew() {
    let count = "BEGIN; SELECT COUNT(*) FROM doctors WHERE on_call = 1";
    let [ada, bob] =
        ["Ada", "Bob"].map(|name| format!("UPDATE doctors SET on_call = 0 WHERE name = '{name}'; COMMIT"));
    let statements = [
        (500, "ada", count),
        (600, "bob", count),
        (700, "ada", &ada),
        (800, "bob", &bob),
        (900, "ada", count),
    ];
    assert!(solves(("write-skew-and-deadlock", "both-go-home"), &statements, json!([])));
}

#[test]
fn asking_for_the_ids_does_not_replace_the_index() {
    let trick = "CREATE INDEX i ON orders (seller); SELECT id, item FROM orders WHERE id IN (107, 112)";
    for more in ["", " AND seller = 'Mia' AND status = 'open'"] {
        assert!(!solves(
            ("indexes", "create-one-index"),
            &[(500, "ada", &format!("{trick}{more}"))],
            json!([])
        ));
    }
}
