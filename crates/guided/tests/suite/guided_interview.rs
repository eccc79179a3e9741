//! Guided interviews: their files are valid, a strong candidate meets every requirement, a naive one fails as
//! the text claims, and answers survive a round trip through a link.

use faultline_guided::answers::Answers;
use faultline_guided::check::{check, check_beginnings, check_runs, strong, walked};
use faultline_guided::evidence::Evidence;
use faultline_guided::judge::is_near;
use faultline_guided::question::{Part, Question};
use faultline_guided::scorecard::{Runs, Scorecard, phases};
use faultline_guided::walk::{Position, Walk};
use faultline_quantity::Unit;
use faultline_report::outcome::outcome;
use faultline_report::sentence::say;
use faultline_scenario::Scenario;
use faultline_session::link::{LinkError, ShareLink};
use proptest::prelude::*;
use serde_json::json;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::rc::Rc;

fn folder() -> PathBuf {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../..")).join("static/interviews/guided")
}

fn text(name: &str) -> String {
    fs::read_to_string(folder().join(format!("{name}.json"))).expect(name)
}

fn question(name: &str) -> Rc<Question> {
    Rc::new(Question::parse(&text(name)).unwrap_or_else(|error| panic!("{name}: {error}")))
}

fn run(scenario: Scenario) -> Result<String, String> {
    outcome(scenario, None).map_err(|error| error.to_string())
}

/// Asserts that a question passes all checks: the static checks, the smoke runs, and the runs of strong and
/// weak choices.
fn is_good(name: &str) {
    let text = text(name);
    let (checked, problems) = check(&text);
    assert_eq!(problems, [], "{name}");
    let mut runs: BTreeMap<String, Result<String, String>> = BTreeMap::new();
    let problems = check_runs(&text, &checked.expect("it was read"), &mut |scenario| {
        let key = serde_json::to_string(&scenario).expect("a scenario is JSON");
        runs.entry(key).or_insert_with(|| run(scenario)).clone()
    });
    let problems: Vec<String> = problems.iter().map(ToString::to_string).collect();
    assert!(problems.is_empty(), "{name}:\n{}", problems.join("\n"));
}

#[test]
#[ignore = "cargo xtask test --long interviews"]
fn all_content_counting_views_is_won_by_strong_answers_and_lost_where_the_text_says() {
    is_good("count-video-views");
}

#[test]
fn the_url_shortener_is_won_by_strong_answers_and_lost_where_the_text_says() {
    is_good("url-shortener");
}

#[test]
fn the_shopping_cart_is_won_by_strong_answers_and_lost_where_the_text_says() {
    is_good("shopping-cart");
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn a_naive_candidate_who_leaves_everything_as_it_was_fails() {
    let question = question("count-video-views");
    let mut answers = Answers { question: question.name.clone(), ..Answers::default() };
    answers.asked.push("language".to_string());
    let walk = Walk::new(question.clone(), answers).expect("it begins");
    let last = question.parts().find_map(|part| if let Part::Score(last) = part { Some(last) } else { None });
    let last = last.expect("there is a final run");
    let (place, _) = walk.experiment(&last.name).expect("it has a place");
    let json = run(walk.scenario_of(place, last).expect("it can be run")).expect("it ran");
    let evidence = Evidence::read(&json, &question.asked()).expect("it can be read");
    let card = Scorecard::of(&walk, &Runs::from([(last.name.clone(), Rc::new(evidence))]));
    let missed: Vec<&str> =
        card.requirements.iter().filter(|one| !one.is_met).map(|one| one.name.as_str()).collect();
    for name in ["read_ms_p99", "missing_views", "available"] {
        assert!(missed.contains(&name), "{name} is met; missed are {missed:?}");
    }
    assert_eq!(card.not_asked.len(), 8, "{:?}", card.not_asked);
}

#[test]
fn a_walk_comes_back_from_its_link_with_the_same_designs() {
    let question = question("url-shortener");
    let (walk, runs) = walked(&question, strong(&question).remove(0), &mut run)
        .expect("a strong candidate comes to the end");
    let link = walk.answers().encode().expect("it fits into a link");
    assert!(link.len() < 2_000, "{} characters", link.len());
    let again =
        Walk::new(question.clone(), Answers::decode(&link).expect("it can be read")).expect("it goes on");
    assert_eq!(again.answers(), walk.answers());
    for step in 0..=question.steps.len() {
        let scenario = walk.scenario(Position::begin(step)).expect("each step has a scenario");
        assert_eq!(again.scenario(Position::begin(step)), Ok(scenario.clone()));
        // And opens in the playground like any other run.
        let shared = ShareLink { seed: 1, scenario, commands: Vec::new(), trace_hash: None, at: None };
        assert_eq!(ShareLink::decode(&shared.encode().expect("it fits")), Ok(shared));
    }
    let markdown = Scorecard::of(&walk, &runs).markdown("#/interview");
    for words in ["# A URL shortener", "## Requirements", "## Decisions", "## Run: The news, and a dead disk"]
    {
        assert!(markdown.contains(words), "{words} is missing in\n{markdown}");
    }
}

#[test]
fn a_decision_that_is_changed_takes_back_later_runs_and_no_earlier_ones() {
    let question = question("count-video-views");
    let mut walk = Walk::new(question.clone(), strong(&question).remove(0)).expect("it begins");
    for name in ["first-run", "store-run", "late-run", "final"] {
        walk.has_run(name);
    }
    walk.choose("store", "both");
    assert_eq!(walk.answers().ran.len(), 4, "nothing changed");
    walk.choose("store", "counts");
    assert_eq!(walk.answers().ran, ["first-run", "store-run"]);
}

#[test]
fn answers_that_the_question_does_not_know_are_dropped() {
    let question = question("url-shortener");
    let strange = json!({
        "question": "elsewhere", "asked": ["how-many", "how-many", "who"], "ran": ["first-run", "nothing"],
        "chosen": {"names": "ranges", "sql-copies": "seven", "first-run/slow": "1", "first-run/fast": "1"},
        "estimated": {"peak": 5.0, "height": 2.0, "viral/p99": 12.0}, "timed": true, "seconds": {"clarify": 9, "x": 3}
    });
    let answers: Answers = serde_json::from_value(strange).expect("they are answers");
    let walk = Walk::new(question, answers).expect("it goes on");
    let known = walk.answers();
    assert_eq!(
        (known.question.as_str(), &known.asked[..], &known.ran[..]),
        ("url-shortener", &["how-many".to_string()][..], &["first-run".to_string()][..])
    );
    assert_eq!(known.chosen.keys().collect::<Vec<_>>(), ["first-run/slow", "names"]);
    assert_eq!(known.estimated.keys().collect::<Vec<_>>(), ["peak", "viral/p99"]);
    assert_eq!(known.seconds.keys().collect::<Vec<_>>(), ["clarify"]);
}

#[test]
fn time_enters_as_a_value_and_is_counted_by_phase() {
    let question = question("url-shortener");
    let mut walk = Walk::new(question, Answers::default()).expect("it begins");
    walk.spend(0, 100);
    assert!(walk.answers().seconds.is_empty(), "the clock does not run");
    walk.set_timed(true);
    walk.spend(0, 400);
    walk.spend(1, 500);
    walk.spend(99, 1);
    let phases = phases(&walk);
    assert_eq!(phases[0], ("Requirements".to_string(), 13, 15));
    assert_eq!(phases[1].2, 0);
}

#[test]
fn estimates_are_right_within_a_factor_of_two() {
    for (given, right, expected) in [
        (50.0, 100.0, true),
        (200.0, 100.0, true),
        (49.0, 100.0, false),
        (201.0, 100.0, false),
        (0.0, 0.0, true),
        (1.0, 0.0, false),
    ] {
        assert_eq!(is_near(given, right), expected, "{given} for {right}");
    }
}

#[test]
fn numbers_are_written_with_their_unit_and_three_digits() {
    for (unit, value, expected) in [
        (Unit::Count, 1_234.0, "1,234"),
        (Unit::Count, 0.123_4, "0.123"),
        (Unit::Count, 12.0, "12"),
        (Unit::Count, 10_000_000.0, "10 million"),
        (Unit::PerSecond, 120_000.0, "120,000/s"),
        (Unit::Ms, 8.25, "8.25 ms"),
        (Unit::Ms, 20_000.0, "20 s"),
        (Unit::Ms, 60_062.0, "60.1 s"),
        (Unit::Usd, 12_400.0, "$12,400"),
        (Unit::Share, 0.999_4, "99.9 %"),
        (Unit::Megabytes, 157_680_000.0, "158 TB"),
        (Unit::Times, 2.0, "2×"),
        (Unit::Count, f64::NAN, "–"),
    ] {
        assert_eq!(unit.written(value), expected);
    }
}

#[test]
fn sentences_ask_their_facts() {
    let facts = json!({"it": {"p99": 12.5, "node": "mysql-1-1", "none": null}});
    let said = |text: &str| say(text, &facts).map_err(|error| error.to_string());
    assert_eq!(
        said("{it.node} took {it.p99 * 2 | ms}, or {it.none | ms}."),
        Ok("mysql-1-1 took 25 ms, or –.".to_string())
    );
    for (text, expected) in [
        ("{it.p99 | millis}", "there is no unit `millis`. Possible: count"),
        ("{it.p98 | ms}", "did you mean `p99`?"),
        ("{it.p99", "no closing brace"),
        ("{it.p99}", "this is no text"),
    ] {
        let error = said(text).expect_err(text);
        assert!(error.contains(expected), "{text}: {error}");
    }
}

/// Returns the problems of a question file after replacing `old` with `new`.
fn problems_with(old: &str, new: &str) -> String {
    problems_of("url-shortener", old, new)
}

fn problems_of(name: &str, old: &str, new: &str) -> String {
    let text = text(name);
    assert!(text.contains(old), "{old}");
    let (_, problems) = check(&text.replacen(old, new, 1));
    problems.iter().map(|problem| format!("{problem}\n")).collect()
}

#[test]
fn what_is_wrong_with_a_data_file_is_said_with_line_and_remedy() {
    for (old, new, expected) in [
        ("\"version\": 1,", "\"version\": 2,", "version: is 2; this program reads version 1"),
        ("\"about\":", "\"abuot\":", "there is no field `abuot`; did you mean `about`?"),
        (
            "\"strong\": [\"ranges\"]",
            "\"strong\": [\"rangs\"]",
            "there is no option `rangs`; did you mean `ranges`?",
        ),
        ("\"fixes\": [\"spike_factor\"]", "\"fixes\": [\"spike\"]", "there is no requirement `spike`"),
        ("asked.links_per_s * 86_400", "asked.link_per_s * 86_400", "did you mean `links_per_s`?"),
        ("clusters.Gossip ring.n\": 1", "clusters.Gossip ring.m\": 1", "there is no field `m`"),
        ("{\"ask\": [", "{\"asks\": [", "did you mean `ask`?"),
        ("\"charts\": [\"throughput\"", "\"charts\": [\"troughput\"", "did you mean `throughput`?"),
        ("\"name\": \"clarify\"", "\"name\": \"Clarify!\"", "lower-case words joined by hyphens"),
        ("{\"score\": {", "{\"run\": {", "hold 0 final runs"),
    ] {
        let problems = problems_with(old, new);
        assert!(problems.contains(expected), "{new}: {problems}");
        assert!(problems.contains("line "), "{new}: {problems}");
    }
}

#[test]
fn a_choice_that_leads_nowhere_is_found_though_no_strong_candidate_takes_it() {
    // As the question was once: its last choices were those of a ring alone.
    for (old, new, expected) in [
        (
            "\"name\": \"conflict-run\", \"only_with\": \"Gossip ring\",",
            "\"name\": \"conflict-run\",",
            "(run `conflict-run`): cannot be run when nothing is decided: clusters[0].sharded_sql.versions: there is no field",
        ),
        (
            "\"name\": \"sql-primary\", \"only_with\": \"Sharded SQL\",",
            "\"name\": \"sql-primary\", \"only_with\": \"Gossip ring\",",
            "steps[3]: has nothing to show when nothing is decided",
        ),
        (
            "\"clusters.Sharded SQL.replication\": \"asynchronous\"",
            "\"clusters.Sharded SQL.replication\": \"asynchron\"",
            "decide.options[0]: leads to no design when sql-confirm is primary",
        ),
    ] {
        let problems = problems_of("shopping-cart", old, new);
        assert!(problems.contains(expected), "{new}: {problems}");
    }
}

#[test]
fn a_figure_that_a_design_lacks_is_found_though_no_strong_candidate_runs_it() {
    let text = text("shopping-cart");
    let (before, after) = text.split_once("\"name\": \"sql-conflict-run\"").expect("it is there");
    let wrong = after.replacen("it.lost_acknowledged_writes", "it.lost_writes", 1);
    let text = format!("{before}\"name\": \"sql-conflict-run\"{wrong}");
    let checked = check(&text).0.expect("it can be read");
    let problems = check_beginnings(&text, &checked, &mut run);
    let problems: Vec<String> = problems.iter().map(ToString::to_string).collect();
    assert_eq!(problems.len(), 1, "{problems:?}");
    assert!(
        problems[0].contains("(run `sql-conflict-run`): prediction `gone`: `it.lost_writes`"),
        "{problems:?}"
    );
}

proptest! {
    #[test]
    fn no_text_makes_decoding_a_walk_panic(text in any::<String>(), json in "\\PC{0,200}") {
        prop_assert!(Answers::decode(&text).is_err());
        let packed = faultline_session::packed::pack(&json).expect("it is short");
        prop_assert!(matches!(Answers::decode(&packed), Err(LinkError::NotAWalk(_))));
    }
}
