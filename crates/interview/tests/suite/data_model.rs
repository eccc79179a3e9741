//! Data models are judged by what they do, and not by their likeness to the model answer.

use super::interview::text;
use super::model::all;
use faultline_interview::attempt::{Attempt, DiveMove, ModelEdit};
use faultline_interview::check::disproved_model;
use faultline_interview::data_model::{Mistake, ModelAnswer, ModelReview};
use faultline_interview::deep_dive::DiveProgress;
use faultline_interview::grade::Grade;
use faultline_interview::phase::Phase;
use faultline_interview::question::Question;
use faultline_interview::verdict::Assessment;
use faultline_judge::work::Results;
use serde_json::{Value, json};
use std::collections::BTreeSet;

const QUESTION: &str = include_str!("../../../../tests/released/question-with-data-model.json");
const INTERVIEW: &str = include_str!("../../../../tests/released/interview-with-data-model.json");

const LISTS: &str = "CREATE TABLE lists (list_id BIGINT PRIMARY KEY, list_name TEXT);";
const COLUMNS: &str = "member_id BIGINT, list_id BIGINT, day DATE, address TEXT";
const BY_LIST: &str = "PRIMARY KEY (member_id), SHARD KEY (list_id), KEY (list_id, member_id)";
const TWO_READS: &str = "SELECT list_name FROM lists WHERE list_id = :list;
    SELECT address FROM members WHERE list_id = :list ORDER BY member_id DESC LIMIT 5";
const ONE_READ: &str =
    "SELECT address, list_name FROM members WHERE list_id = ? ORDER BY member_id DESC LIMIT 5";

fn sample() -> Question {
    Question::parse(QUESTION).unwrap()
}

fn sharded() -> Value {
    json!({"database": {"hash_shards": 4}})
}

fn ring() -> Value {
    json!({"ring": {}})
}

/// Returns the tables `lists` and `members`, the latter with further columns and keys.
fn tables(rest: &str) -> String {
    format!("{LISTS}\nCREATE TABLE members ({COLUMNS},\n{rest}\n);")
}

/// Judges tables on a store. Requests that are not listed have their statements on the facts.
fn mistakes(store: &Value, tables: &str, statements: &[(&str, &str)]) -> Vec<(Mistake, String)> {
    let task = sample().data_model.unwrap();
    let mut answer = task.samples[0].answer(&task);
    answer.tables = tables.to_string();
    answer.statements.extend(statements.iter().map(|(name, text)| (name.to_string(), text.to_string())));
    let review = ModelReview::of(&task, &answer, &json!({"parts": {"store": store}}));
    Results::default().settle(|results| review.mistakes(&task, results))
}

#[track_caller]
fn assert_only(found: &[(Mistake, String)], mistake: Mistake, words: &str) {
    assert!(found.iter().all(|(own, _)| *own == mistake), "{found:?}");
    assert!(found.iter().any(|(_, said)| said.contains(words)), "{found:?}");
}

#[test]
fn different_sound_models_are_all_right() {
    let copied = "list_name TEXT, -- copy of lists.list_name";
    let surrogate = format!(
        "{LISTS} CREATE TABLE members (id INT PRIMARY KEY, {COLUMNS}, SHARD KEY (list_id), KEY (list_id, member_id));"
    );
    let renames_both = "UPDATE lists SET list_name = :name WHERE list_id = :list; UPDATE members SET list_name = :name WHERE list_id = :list";
    let stored_order = format!(
        "{LISTS} CREATE TABLE members ({COLUMNS}, PRIMARY KEY (list_id, member_id)) WITH CLUSTERING ORDER BY (member_id DESC);"
    );
    let guarded = "BEGIN; SELECT list_name FROM lists WHERE list_id = :list FOR UPDATE; -- lock it
        UPDATE lists SET list_name = ? WHERE list_id = :list; COMMIT";
    let unordered = TWO_READS.replace("ORDER BY member_id DESC", "");
    for (store, tables, statements) in [
        (sharded(), tables(BY_LIST), vec![]),
        (sharded(), tables(BY_LIST).to_uppercase(), vec![("newest", TWO_READS)]),
        (sharded(), surrogate, vec![]),
        (
            sharded(),
            tables(BY_LIST) + "CREATE TABLE admins (id INT PRIMARY KEY, mail TEXT);",
            vec![("rename", guarded)],
        ),
        (sharded(), tables(&format!("{copied}\n{BY_LIST}")), vec![("newest", ONE_READ)]),
        (
            sharded(),
            tables(&format!("list_name TEXT, {BY_LIST}")),
            vec![("newest", ONE_READ), ("rename", renames_both)],
        ),
        (json!({"database": {}}), tables("PRIMARY KEY (member_id), KEY (list_id, member_id)"), vec![]),
        (ring(), stored_order, vec![("newest", &unordered)]),
    ] {
        assert_eq!(mistakes(&store, &tables, &statements), [], "{tables}");
    }
}

#[test]
fn each_classic_mistake_is_named() {
    let by_day = TWO_READS.replace(":list ORDER BY", ":list AND day = ? ORDER BY");
    let cases = [
        (
            sharded(),
            "PRIMARY KEY (member_id), KEY (list_id, member_id)",
            None,
            Mistake::Scatter,
            "(member_id)",
        ),
        (sharded(), "PRIMARY KEY (member_id), SHARD KEY (list_id)", None, Mistake::TableScan, "“newest”"),
        (
            sharded(),
            "PRIMARY KEY (member_id), SHARD KEY (day), KEY (list_id, member_id)",
            Some(&*by_day),
            Mistake::HotPartition,
            "100",
        ),
        (
            sharded(),
            &format!("list_name TEXT, {BY_LIST}"),
            Some(ONE_READ),
            Mistake::CopyNotUpdated,
            "-- copy of lists.list_name",
        ),
        (
            sharded(),
            &format!("{BY_LIST}, UNIQUE KEY (list_id, day)"),
            None,
            Mistake::KeyNotUnique,
            "list_id, day",
        ),
    ];
    for (store, rest, newest, mistake, words) in cases {
        let statements = Vec::from_iter(newest.map(|text| ("newest", text)));
        assert_only(&mistakes(&store, &tables(rest), &statements), mistake, words);
    }
    let found = mistakes(&ring(), &tables("PRIMARY KEY (day, list_id, member_id)"), &[("newest", &by_day)]);
    assert_eq!(
        Vec::from_iter(found.iter().map(|(mistake, _)| *mistake)),
        [Mistake::HotPartition, Mistake::UnboundedPartition]
    );
}

#[test]
fn sizes_come_from_the_question_whatever_the_comments_say() {
    let tiny = tables("PRIMARY KEY (member_id), SHARD KEY (list_id)") + " -- 10 rows";
    assert_only(&mistakes(&sharded(), &tiny, &[]), Mistake::TableScan, "members");
}

#[test]
fn a_statement_that_does_something_else_earns_nothing() {
    for (name, statement, words) in [
        ("newest", "", "no statement"),
        ("newest", "banana", "cannot run"),
        ("newest", "SELECT address FROM members WHERE member_id = ?", "does not know member_id"),
        ("newest", "SELECT address FROM members LIMIT 5", "by list_id"),
        (
            "newest",
            "SELECT address FROM members WHERE list_id = ? ORDER BY member_id DESC LIMIT 5",
            "return list_name",
        ),
        ("newest", &TWO_READS.replace(" DESC", ""), "ORDER BY member_id DESC LIMIT 5"),
        ("newest", &TWO_READS.replace("LIMIT 5", "LIMIT 1"), "LIMIT 5"),
        (
            "newest",
            "SELECT address, list_name FROM members m JOIN lists l ON l.list_id = m.member_id WHERE m.list_id = ?",
            "joins",
        ),
        ("newest", &TWO_READS.replace("list_id = :list", "list_id = 7"), "Write ? for that value"),
        ("newest", &TWO_READS.replace("list_id = :list", "list_id > :list"), "by ="),
        (
            "newest",
            &TWO_READS.replace("members WHERE list_id = :list", "members"),
            "rows of members that it selects by list_id",
        ),
        ("newest", &format!("{TWO_READS}; DELETE FROM lists WHERE list_id = :list"), "changes lists"),
        ("join", "INSERT INTO members (member_id, list_id, day) VALUES (?, ?, ?)", "store address"),
        ("join", "SELECT list_name FROM lists LIMIT 1", "insert a row of members"),
        ("rename", "SELECT list_name FROM lists WHERE list_id = ?", "update list_name"),
    ] {
        assert_only(
            &mistakes(&sharded(), &tables(BY_LIST), &[(name, statement)]),
            Mistake::Incomplete,
            words,
        );
    }
    for (tables, words) in [
        ("", "no tables"),
        ("CREATE TABLE t (a INT PRIMARY KEY);", "cannot run"),
        ("\nCREATE TABLE (", "line 2"),
    ] {
        assert_only(&mistakes(&sharded(), tables, &[]), Mistake::Incomplete, words);
    }
}

#[test]
fn a_bucket_of_the_candidates_own_is_answered_with_the_column_to_use() {
    let bucketed = tables("bucket INT, PRIMARY KEY ((list_id, bucket), member_id)");
    assert_only(&mistakes(&ring(), &bucketed, &[]), Mistake::Incomplete, "bucket of time, use day");
}

#[test]
fn only_a_guard_that_refuses_the_second_buyer_ends_the_race() {
    let question = include_str!("../../../../static/interviews/booking-seats.json");
    let task = Question::parse(question).unwrap().data_model.unwrap();
    let seat = "WHERE concert_id = :concert AND seat = :seat";
    let update = format!("UPDATE seats SET state = 1, holder_id = :buyer {seat}");
    let insert =
        "INSERT INTO tickets (ticket_id, concert_id, seat, buyer_id) VALUES (?, :concert, :seat, :buyer)";
    let lock = format!("SELECT state FROM seats {seat} FOR UPDATE");
    // The samples with a unique seat in `tickets`, on a ring, and without either.
    let [unique, on_ring, plain] = [0, 1, 2].map(|index| &task.samples[index]);
    for (sample, book, is_race) in [
        (plain, format!("BEGIN; {lock}; {update}; {insert}; COMMIT"), false),
        (plain, format!("{lock}; {update}; {insert}"), true),
        (plain, format!("BEGIN; {update}; {lock}; {insert}; COMMIT"), true),
        (plain, format!("BEGIN; {}; {update}; {insert}; COMMIT", lock.replace("state", "seat")), true),
        (plain, format!("{update} AND state < 1; {insert}"), false),
        (plain, format!("{update} AND state >= 0; {insert}"), true),
        (plain, format!("{update} AND state = 1; {insert}"), true),
        (plain, format!("{update} AND version = :version; {insert}"), true),
        (plain, format!("{insert}; {update} AND state = 0"), true),
        (plain, format!("BEGIN; {insert}; {update} AND state = 0; COMMIT"), false),
        (on_ring, format!("{update} IF state = 0; {insert}"), false),
        (on_ring, format!("{update} IF EXISTS; {insert}"), true),
        (on_ring, format!("{update}; {insert} IF NOT EXISTS"), true),
        (unique, format!("BEGIN; {insert}; {update}; COMMIT"), false),
        (
            unique,
            format!("BEGIN; {insert} ON DUPLICATE KEY UPDATE buyer_id = :buyer; {update}; COMMIT"),
            true,
        ),
    ] {
        let mut answer = sample.answer(&task);
        answer.statements.insert("book".into(), book.clone());
        let review = ModelReview::of(
            &task,
            &answer,
            &json!({"parts": {"store": sample.store.clone().unwrap_or(sharded())}}),
        );
        let found = Results::default().settle(|results| review.mistakes(&task, results));
        let kinds = Vec::from_iter(found.iter().map(|(mistake, _)| *mistake));
        assert_eq!(kinds, Vec::from_iter(is_race.then_some(Mistake::Race)), "{book}: {found:?}");
    }
}

#[test]
fn a_wallet_needs_a_transaction_a_relative_update_and_a_unique_transfer() {
    let question = include_str!("../../../../static/interviews/wallet.json");
    let task = Question::parse(question).unwrap().data_model.unwrap();
    let sound = task.samples[0].answer(&task);
    let lock = "BEGIN; SELECT balance FROM accounts WHERE account_id = :account FOR UPDATE;";
    let early_lock = lock.replace("BEGIN;", "") + " BEGIN;";
    let absolute = ("balance + :amount", ":balance + :amount");
    for (edits, expected) in [
        (vec![("= :account;", "= :account AND balance+:amount >= 0;")], None),
        (vec![absolute, ("BEGIN;", lock)], None),
        (vec![absolute], Some(Mistake::Race)),
        (vec![("BEGIN;", ""), ("; COMMIT", "")], Some(Mistake::NotAtomic)),
        (vec![absolute, ("BEGIN;", &early_lock)], Some(Mistake::Race)),
        (vec![("UNIQUE (", "KEY (")], Some(Mistake::KeyNotUnique)),
        (
            vec![(":amount); COMMIT", ":amount) ON DUPLICATE KEY UPDATE amount = amount; COMMIT")],
            Some(Mistake::KeyNotUnique),
        ),
        (vec![("INSERT INTO", "INSERT IGNORE INTO")], Some(Mistake::KeyNotUnique)),
        (vec![("= :account; INSERT", "= :account IF banana banana; INSERT")], Some(Mistake::Incomplete)),
        (
            vec![("accounts WHERE account_id = ?", "accounts WHERE account_id = ? LIMIT 0")],
            Some(Mistake::Incomplete),
        ),
        (vec![("BEGIN;", "BEGIN TRANSACTION;")], None),
    ] {
        let edited = edits.iter().fold(sound.as_sql(), |text, (old, new)| text.replace(old, new));
        assert_ne!(edited, sound.as_sql());
        let review = ModelReview::of(
            &task,
            &ModelAnswer::from_sql(&edited),
            &json!({"parts": {"store": {"database": {}}}}),
        );
        let found = Results::default().settle(|results| review.mistakes(&task, results));
        assert_eq!(
            Vec::from_iter(found.iter().map(|(mistake, _)| *mistake)),
            Vec::from_iter(expected),
            "{edits:?}: {found:?}"
        );
    }
}

#[test]
fn a_period_has_to_be_stored_only_in_a_table_that_has_it() {
    let without_day = tables(BY_LIST).replace("day DATE, ", "");
    let join = "INSERT INTO members (member_id, list_id, address) VALUES (?, ?, ?)";
    assert_eq!(mistakes(&sharded(), &without_day, &[("join", join)]), []);
    assert_only(&mistakes(&sharded(), &tables(BY_LIST), &[("join", join)]), Mistake::Incomplete, "store day");
}

#[test]
fn a_sound_model_on_a_slow_store_fails_in_the_run() {
    let slow = json!({"database": {"hash_shards": 4, "read_service": {"constant_ms": 150}}});
    assert_only(&mistakes(&slow, &tables(BY_LIST), &[]), Mistake::TooSlow, "“newest”");
}

#[test]
fn a_stored_interview_keeps_its_model_and_an_older_one_gets_no_row() {
    let (file, mut results) = (sample(), Results::default());
    let stored = Attempt::from_json(INTERVIEW).unwrap();
    assert_eq!(Attempt::from_json(&stored.to_json()).unwrap(), stored);
    let skill = results.settle(|results| stored.model_skill(&file, results)).unwrap();
    assert_eq!((skill.grade, skill.said.as_str()), (Some(Grade::Defensible), "A scatter on the hot path."));
    let older = Attempt { data_model: None, ..stored.clone() };
    assert_eq!(results.settle(|results| older.model_skill(&file, results)), None);
    let answer = stored.data_model().unwrap();
    assert_eq!(ModelAnswer::from_sql(&answer.as_sql()).as_sql(), answer.as_sql());
}

#[test]
fn the_model_is_final_once_it_is_submitted() {
    let file = sample();
    let mut attempt = Attempt::begin(&file, true, 0);
    (attempt.drawn, attempt.phase) = (Some(file.candidates.strong.clone()), Phase::Explain);
    assert!(attempt.data_model().unwrap().tables.starts_with("CREATE TABLE lists"));
    attempt.edit_model(ModelEdit::Tables("mine".into()));
    attempt.go_on();
    attempt.edit_model(ModelEdit::Tables("later".into()));
    assert_eq!(attempt.data_model().unwrap().tables, "mine");
}

#[test]
fn a_dive_without_a_run_ends_with_a_decision_and_one_answer_is_not_strong() {
    let (file, mut results) = (sample(), Results::default());
    let mut attempt = Attempt::begin(&file, true, 0);
    (attempt.drawn, attempt.phase) = (Some(file.candidates.strong.clone()), Phase::Defend);
    attempt.dive("bounces", DiveMove::Answer("banana".into()));
    assert!(!DiveProgress::of(&file, &file.deep_dives[1], &attempt, &results).unwrap().is_done);
    let mut rated = |moves: &[(&str, DiveMove)]| {
        let mut attempt = attempt.clone();
        moves.iter().for_each(|(dive, step)| attempt.dive(dive, step.clone()));
        results.settle(|results| Assessment::of(&file, &attempt, results)).defending.grade
    };
    let decide = |option: &str| ("bounces", DiveMove::Decide(option.into()));
    assert_eq!(rated(&[decide("retry"), decide("stop")]), Some(Grade::Wrong), "the first choice counts");
    assert_eq!(rated(&[decide("stop")]), Some(Grade::Defensible));
    assert_eq!(
        rated(&[decide("stop"), ("slow-provider", DiveMove::Answer(String::new()))]),
        Some(Grade::Right)
    );
}

#[test]
fn a_miss_that_is_repaired_during_the_defence_is_defensible() {
    let (file, mut results) = (sample(), Results::default());
    let mut attempt = Attempt::begin(&file, true, 0);
    let mut lossy = file.candidates.strong.clone();
    lossy["parts"]["db"]["database"] =
        json!({"redo_log_sync": {"every_ms": 1000}, "binlog_sync": {"every_ms": 1000}});
    (attempt.drawn, attempt.phase) = (Some(lossy), Phase::Defend);
    let mut grade =
        |attempt: &Attempt| results.settle(|results| Assessment::of(&file, attempt, results)).designing.grade;
    assert_eq!(grade(&attempt), Some(Grade::Wrong));
    attempt.repair();
    assert!(attempt.is_at_board());
    attempt.redrawn = Some(file.candidates.strong.clone());
    attempt.go_on();
    assert_eq!((attempt.phase, grade(&attempt)), (Phase::Defend, Some(Grade::Defensible)));
    assert_eq!(attempt.drawing_for(&file, &file.deep_dives[0]), file.candidates.strong);
    attempt.dive("slow-provider", DiveMove::Answer(String::new()));
    assert!(!attempt.may_repair());
}

#[test]
fn bundled_questions_have_samples_and_every_dive_ends_with_a_check() {
    let files = Vec::from_iter(all().iter().map(|question| Question::parse(&text(&question.name)).unwrap()));
    assert!(files.iter().filter(|file| file.data_model.is_some()).count() >= 12);
    for file in files {
        for dive in &file.deep_dives {
            let always_runs = dive.case.as_ref().is_some_and(|case| case.only_with.is_none());
            assert!(always_runs || dive.decision.is_some(), "{}: {}", file.name, dive.name);
        }
        let Some(task) = &file.data_model else { continue };
        let kinds = BTreeSet::from_iter(task.samples.iter().filter_map(|sample| sample.mistake));
        let sound = task.samples.iter().filter(|sample| sample.mistake.is_none()).count();
        assert!(sound >= 2 && kinds.len() >= 3, "{}", file.name);
    }
}

#[test]
#[ignore = "cargo xtask test --long interviews"]
fn all_content_samples_of_data_models_are_judged_as_stated() {
    for question in all() {
        assert_eq!(
            disproved_model(&question, &text(&question.name), &mut Results::default()),
            [],
            "{}",
            question.name
        );
    }
}

#[test]
fn a_unique_key_guards_a_seat_only_if_one_shard_sees_both_buyers() {
    let task = Question::parse(include_str!("../../../../static/interviews/booking-seats.json"))
        .unwrap()
        .data_model
        .unwrap();
    let sound = task.samples[0].answer(&task).as_sql().replace(" AND version = ?", "");
    let (head, tail) = sound.rsplit_once("SHARD KEY (concert_id)").unwrap();
    for (shard_key, is_race) in [("concert_id", false), ("buyer_id", true)] {
        let answer = ModelAnswer::from_sql(&format!("{head}SHARD KEY ({shard_key}){tail}"));
        let review =
            ModelReview::of(&task, &answer, &json!({"parts": {"store": {"database": {"hash_shards": 4}}}}));
        let found = Results::default().settle(|results| review.mistakes(&task, results));
        assert_eq!(found.iter().any(|(mistake, _)| *mistake == Mistake::Race), is_race, "{found:?}");
    }
}

#[test]
fn pointing_a_reference_at_another_row_writes_no_copy() {
    let mut file: Value = serde_json::from_str(QUESTION).unwrap();
    let statement = "UPDATE members SET list_id = ? WHERE member_id = ?";
    file["data_model"]["requests"] =
        json!([{"name": "move", "ask": "Move a member.", "share": 1, "statement": statement}]);
    let task: faultline_interview::data_model::ModelTask =
        serde_json::from_value(file["data_model"].take()).unwrap();
    let mut answer = task.samples[0].answer(&task);
    (answer.tables, answer.statements) =
        (tables("PRIMARY KEY (member_id)"), [("move".to_string(), statement.to_string())].into());
    let review = ModelReview::of(&task, &answer, &json!({"parts": {"store": sharded()}}));
    assert_eq!(Results::default().settle(|results| review.mistakes(&task, results)), []);
}

#[test]
fn a_batch_writes_each_of_its_tables() {
    let mut file: Value = serde_json::from_str(QUESTION).unwrap();
    let insert = |table: &str| format!("INSERT INTO {table} (list_id, list_name) VALUES (:list, :name)");
    file["data_model"]["requests"] =
        json!([{"name": "add", "ask": "Add a list.", "share": 1, "statement": insert("lists")}]);
    let task: faultline_interview::data_model::ModelTask =
        serde_json::from_value(file["data_model"].take()).unwrap();
    let is_copy_missed = |statement: String| {
        let mut answer = task.samples[0].answer(&task);
        answer.tables = format!(
            "{LISTS} CREATE TABLE by_name (list_id BIGINT, list_name TEXT, PRIMARY KEY (list_name, list_id));"
        );
        answer.statements = [("add".to_string(), statement)].into();
        let review = ModelReview::of(&task, &answer, &json!({"parts": {"store": ring()}}));
        let found = Results::default().settle(|results| review.mistakes(&task, results));
        found.iter().any(|(mistake, _)| *mistake == Mistake::CopyNotUpdated)
    };
    assert!(is_copy_missed(insert("lists")));
    assert!(!is_copy_missed(format!("BEGIN BATCH {}; {}; APPLY BATCH", insert("lists"), insert("by_name"))));
}
