//! Tests of the expression language for querying reports.

use faultline_report::expression::condition::{Comparison, Relation};
use faultline_report::expression::{Answer, Expression, ExpressionError};
use serde_json::{Value, json};

fn report() -> Value {
    json!({
        "simulated_ms": 30000.0,
        "clusters": [
            { "name": "Sharded SQL", "stale_reads": 0, "latency_ms": { "read": { "p99": null, "p50": 2.5, "count": 9 } } },
            { "name": "Gossip ring", "stale_reads": 347, "causes": [{ "cause": "timeout", "count": 12 }] },
        ],
        "checks": [{ "kept": true }],
    })
}

fn ask(text: &str) -> Result<Answer, ExpressionError> {
    Expression::parse(text)?.ask(&report())
}

#[track_caller]
fn number(text: &str, expected: f64) {
    assert_eq!(ask(text), Ok(Answer::Number(expected)), "{text}");
}

#[track_caller]
fn truth(text: &str, expected: bool) {
    assert_eq!(ask(text), Ok(Answer::Truth(expected)), "{text}");
}

#[test]
fn figures_are_found_by_their_path() {
    number("simulated_ms", 30_000.0);
    number("[Gossip ring].stale_reads", 347.0);
    number("[ Sharded SQL ].latency_ms.read.p50", 2.5);
    number("[Gossip ring].causes.1.count", 12.0);
    number("[Gossip ring].causes.count", 1.0);
    truth("checks.1.kept", true);
}

#[test]
fn names_may_have_letters_of_any_script_and_in_quotes_any_signs() {
    let report = json!({"rows": {"größe": 1, "gro\u{308}sse": 2, "价格": 3, "photos/7": 4}, "notö": 5});
    let value = |text: &str| Expression::parse(text).and_then(|expression| expression.number(&report));
    for (text, expected) in [
        ("rows.größe", 1.0),
        ("rows.gro\u{308}sse", 2.0),
        ("rows.价格*rows.größe", 3.0),
        ("rows.\"photos/7\" / 2", 2.0),
        ("notö", 5.0),
    ] {
        assert_eq!(value(text), Ok(Some(expected)), "{text}");
    }
    for text in ["rows.größe≥1", "rows.\"photos/7"] {
        assert!(matches!(value(text), Err(ExpressionError::Syntax { .. })), "{text}");
    }
}

#[test]
fn operators_bind_as_in_arithmetic() {
    number("2 + 3 * 4 - 6 / 2", 11.0);
    number("10 - 3 - 2", 5.0);
    number("-(2 + 1) * -2", 6.0);
    number("1_000 * 2.5e-1", 250.0);
    number("max(1, min(7, 5), 3) + abs(-2)", 7.0);
    truth("1 + 1 == 2 and not 3 < 2 or 1 > 2", true);
    truth("1 > 2 and 1 > 2 or 2 > 1", true);
    truth("not (1 < 2 and 2 < 3)", false);
    truth("[Gossip ring].stale_reads / 2 >= 173.5 and simulated_ms != 0", true);
}

#[test]
fn what_there_was_none_of_is_nothing() {
    for text in [
        "[Sharded SQL].latency_ms.read.p99",
        "[Sharded SQL].latency_ms.read.p99 * 2",
        "[Sharded SQL].service.views.missing",
        "[Gossip ring].causes.2.count",
        "1 / 0",
        "max(1, 1 / 0)",
    ] {
        assert_eq!(ask(text), Ok(Answer::Nothing), "{text}");
    }
    truth("[Sharded SQL].latency_ms.read.p99 < 100", false);
    truth("not [Sharded SQL].latency_ms.read.p99 < 100", true);
}

#[test]
fn mistakes_are_named_with_their_place_and_remedy() {
    let message = |text: &str| ask(text).expect_err(text).to_string();
    for (text, expected) in [
        ("1 +", "character 4: expected a figure, a number or `(`"),
        ("(1 + 2", "character 7: expected `)`"),
        ("1 2", "character 3: expected an operator"),
        ("[Gossip ring", "the cluster's name has no `]`"),
        ("[Gossip ring]", "expected a figure behind the cluster"),
        ("1.2.3", "`1.2.3` is no number"),
        ("max(1)", "max() does not take 1 numbers"),
        ("[Gosip ring].stale_reads", "there is no cluster `Gosip ring`; did you mean `Gossip ring`?"),
        ("[Gossip ring].stale_read", "there is no figure `stale_read`; did you mean `stale_reads`?"),
        ("[Sharded SQL].latency_ms", "this is a group of figures"),
        ("[Gossip ring].causes.1.cause", "this is text"),
        ("[Gossip ring].causes.first", "a number from 1"),
        ("1 < 2 < 3", "a condition stands where a number is expected"),
        ("not 1", "`not` stands before a condition"),
        ("1 and 2 > 1", "there is a number"),
    ] {
        assert!(message(text).contains(expected), "{text}: {}", message(text));
    }
    let holds = |text: &str| Expression::parse(text).expect(text).holds(&report());
    assert_eq!(holds("[Gossip ring].stale_reads > 0"), Ok(true));
    assert!(holds("[Gossip ring].stale_reads").is_err());
    assert!(Expression::parse("1 > 0").expect("it is one").number(&report()).is_err());
}

#[test]
fn what_would_take_too_long_or_deep_is_refused() {
    assert!(matches!(ask(&"1 + ".repeat(400)), Err(ExpressionError::TooLong(1_600))));
    let nested = |levels| format!("{}1{}", "(".repeat(levels), ")".repeat(levels));
    number(&nested(31), 1.0);
    assert!(matches!(ask(&nested(40)), Err(ExpressionError::Syntax { .. })));
    assert!(matches!(ask(&"-".repeat(900)), Err(ExpressionError::Syntax { .. })));
    number(&format!("1{}", " + 1".repeat(249)), 250.0);
}

#[test]
fn a_condition_says_part_by_part_what_a_run_has_and_what_it_needs() {
    let conditions = |text: &str| {
        let expression = Expression::parse(text).expect(text);
        expression.conditions(&report()).expect("it can be asked")
    };
    let parts =
        conditions("[Gossip ring].stale_reads == 0 and ([Sharded SQL].latency_ms.read.p50 < 5 and 1 < 2)");
    let [stale, fast, _] = &parts[..] else { panic!("{parts:#?}") };
    assert_eq!(
        (stale.what.as_str(), stale.measured, stale.holds),
        ("stale reads of Gossip ring", Some(347.0), false)
    );
    assert_eq!(
        stale.asked,
        Some(Comparison { relation: Relation::Equal, number: Some(0.0), what: String::new() })
    );
    assert_eq!((fast.what.as_str(), fast.unit), ("read latency p50 of Sharded SQL", "ms"));
    assert!(fast.holds);
    let counted = conditions("[Sharded SQL].latency_ms.read.count > 5").remove(0);
    assert_eq!((counted.what.as_str(), counted.unit), ("successful reads of Sharded SQL", ""));
    // One of two is enough: it is one condition, and not a comparison.
    let [either] = &conditions("[Gossip ring].stale_reads == 0 or simulated_ms > 1")[..] else { panic!() };
    assert_eq!((either.measured, &either.asked, either.holds), (None, &None, true));
    let [nothing] = &conditions("[Sharded SQL].latency_ms.read.p99 < [Gossip ring].stale_reads / 2")[..]
    else {
        panic!()
    };
    assert_eq!((nothing.measured, nothing.holds), (None, false));
    assert_eq!(
        nothing.asked.as_ref().map(|asked| asked.what.as_str()),
        Some("stale reads of Gossip ring ÷ 2")
    );
    let unknown = Expression::parse("[Gossip ring].stale_read == 0").expect("it is one");
    assert!(unknown.conditions(&report()).is_err());
}
