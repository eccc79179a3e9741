//! The lesson file format: parsing and error messages.

use faultline_learn::claim::{Claim, ClaimResult};
use faultline_learn::lesson::{Block, Lesson};
use faultline_learn::notation::Notation;
use faultline_learn::prediction::{Ask, Predicted};
use faultline_learn::text::{Address, Inline, Text, words};
use serde_json::json;

const FRONT: &str = "+++\ntitle = \"A cut\"\nabout = \"Who answers?\"\n+++\n";

const WHOLE: &str = r##"+++
title = "A cut"
about = "Who answers?"
minutes = 5
+++

A zone is *cut off*: [347](#cut "[Ring].stale_reads") reads are **old**. See [quorums](quorums.md),
[hints](glossary "hinted handoff"), [a paper](https://example.org/paper) and [the scenario](#/s/split-brain).

```predict
question = "What do readers get?"
choices = [
  { text = "Errors", when = "[Ring].operations.failed > 100" },
  { text = "Old data" },
]
right = "They do."
wrong = "They get `old` data."
```
```figure
id = "cut"
scenario = "quorum-partition"
assumes = "Three zones."
changes = { "workload.rate_per_s" = 300, "clusters[0].r" = 2 }
```
```task
goal = "Read nothing old."
reached = "[Ring].stale_reads == 0"

[solution]
changes = { "clusters[0].w" = 2 }
faults = [{ at_ms = 1_000, for_ms = 2000.5, do = { crash = { nodes = { nodes = ["ring-1"] } } } }]
```
```hint
Count:

- replicas that have it,
- replicas that are asked.
```

| R | W |
|---|---|
| 1 | 2 |
"##;

fn mistakes(text: &str) -> Vec<String> {
    let mistakes = Lesson::parse(text).expect_err("it has mistakes");
    mistakes.iter().map(ToString::to_string).collect()
}

#[track_caller]
fn says(text: &str, line: usize, expected: &str) {
    let mistakes = mistakes(&format!("{FRONT}{text}"));
    let found = mistakes
        .iter()
        .any(|mistake| mistake.starts_with(&format!("line {}: ", line + 4)) && mistake.contains(expected));
    assert!(found, "expected line {}: {expected}\nfound {mistakes:#?}", line + 4);
}

#[test]
fn a_lesson_becomes_a_tree_of_blocks() {
    let lesson = Lesson::parse(WHOLE).unwrap_or_else(|mistakes| panic!("{mistakes:#?}"));
    assert_eq!((lesson.title.as_str(), lesson.minutes), ("A cut", 5));
    let Block::Text(Text::Paragraph(line)) = &lesson.blocks[0] else { panic!("{:?}", lesson.blocks[0]) };
    let claim = Claim {
        text: "347".to_string(),
        of: "cut".to_string(),
        expression: "[Ring].stale_reads".to_string(),
        line: 7,
        notation: Notation::ENGLISH,
    };
    assert!(line.contains(&Inline::Claim(claim)), "{line:?}");
    assert!(words(line).starts_with("A zone is cut off: 347 reads are old. See quorums, hints, a paper"));
    let mut links = Vec::new();
    lesson.inlines(&mut |part| match part {
        Inline::Link { to, .. } => links.push(to.clone()),
        Inline::Term { term, .. } => assert_eq!(term, "hinted handoff"),
        _ => {}
    });
    let expected = [
        Address::Lesson("quorums".to_string()),
        Address::Web("https://example.org/paper".to_string()),
        Address::Page("#/s/split-brain".to_string()),
    ];
    assert_eq!(links, expected);
    let figure = lesson.figure("cut").expect("it is there");
    assert_eq!(figure.figure.changes["clusters[0].r"], json!(2));
    let prediction = lesson.predictions().next().expect("there is one");
    assert_eq!((prediction.id.as_str(), prediction.figure.as_str()), ("prediction-1", "cut"));
    let task = lesson.tasks().next().expect("there is one");
    assert_eq!((task.id.as_str(), task.figure.as_str()), ("task-1", "cut"));
    assert_eq!(task.solution.commands()[0].at.0, 1_000_000_000);
    assert!(matches!(lesson.blocks[5], Block::Text(Text::Table { .. })), "{:?}", lesson.blocks[5]);
    assert!(matches!(&lesson.blocks[4], Block::Hint(text) if text.len() == 2));
}

#[test]
fn a_lesson_is_the_same_whatever_editor_saved_it() {
    let other = WHOLE.replace('\n', "\r\n");
    assert_eq!(Lesson::parse(&other), Lesson::parse(WHOLE));
}

#[test]
fn a_figure_that_is_like_another_says_only_what_differs() {
    let figure = |fields: &str| format!("```figure\n{fields}\n```\n");
    let first = figure(
        "id = \"a\"\nscenario = \"s\"\nassumes = \"Three zones.\"\nspeed = 2\nchanges = { seed = 1, zones = [\"a\"] }",
    );
    let second = figure("id = \"b\"\nlike = \"a\"\ncaption = \"Look.\"\nchanges = { seed = 2 }");
    let lesson =
        Lesson::parse(&format!("{FRONT}{first}{second}")).unwrap_or_else(|mistakes| panic!("{mistakes:#?}"));
    let [a, b] = ["a", "b"].map(|id| lesson.figure(id).expect("it is there"));
    assert_eq!((b.figure.speed, b.figure.caption.as_str(), &b.assumes), (2.0, "Look.", &a.assumes));
    assert_eq!(b.figure.changes["seed"], json!(2));
    assert_eq!(b.figure.changes["zones"], json!(["a"]));
    says(&second, 3, "there is no figure before this one `a`");
}

#[test]
fn every_mistake_is_named_with_its_line_and_what_would_be_right() {
    assert!(mistakes("# A cut\n")[0].contains("begins with a line `+++`"));
    assert!(
        mistakes("+++\ntitel = \"A\"\n+++\n")[0]
            .starts_with("line 2: there is no field `titel`; did you mean `title`?")
    );
    assert!(mistakes("+++\ntitle = \"A\"\n+++\n")[0].contains("the field `about` is missing"));
    says("Some <b>bold</b> text.", 1, "HTML cannot be shown; write markdown");
    says("\n<div>\nno\n</div>\n\nText", 2, "HTML cannot be shown");
    says("![](cat.png)", 1, "needs a description");
    says("![a cat](cat.tiff)", 1, "must end in one of: png");
    for address in ["../cat.png", "/cat.png", "https://example.org/cat.png", "%2e%2e/cat.png"] {
        says(&format!("![a cat]({address})"), 1, "must be a file in the lesson's folder");
    }
    says(&format!("{0}a{0}", "*".repeat(50_000)), 1, "nested emphasis");
    says("Text\n\n---\n", 3, "a rule cannot be shown");
    says("[x](http://example.org)", 1, "must begin with https://");
    says("[x](javascript:alert(1))", 1, "leads nowhere");
    says("[3](#cut)", 1, "says nothing about its run");
    says("[3](#cut \"1 +\")", 1, "expected a figure, a number or `(`");
    says("[3](#cut \"1\")", 1, "there is no figure or task `cut`");
    says("```figur\nid = \"a\"\n```", 1, "there is no block `figur`; did you mean `figure`?");
    says("```hint\nNo.\n```", 2, "a hint must follow the text or task");
    says("- a\n\n  ```hint\n  No.\n  ```", 3, "a hint stands by itself");
    says("```figure\nid = \"a\nscenario = 1\n```", 2, "not readable as TOML");
    says("```figure\nid = \"a\"\nscenario = 1\n```", 3, "scenario: is 1; it must be a text in quotes");
    says("```figure\nid = \"a\"\nscenario = \"b\"\nsped = 2\n```", 4, "did you mean `speed`?");
    says(
        "```figure\nid = \"a\"\nscenario = \"b\"\n```",
        2,
        "must say in a sentence what the figure takes for granted",
    );
    says("```figure\nid = \"A b\"\nscenario = \"b\"\nassumes = \"c\"\n```", 2, "lower-case letters");
    says("```figure\nid = \"a\"\nscenario = \"b\"\nassumes = \"- c\"\n```", 4, "must be one paragraph");
    let task = "```task\ngoal = \"g\"\nreached = \"1 > 0\"\nsolution = {}\n```\n";
    says(task, 2, "there is no figure before it");
    says("```predict\nquestion = \"q\"\nright = \"\"\n```", 2, "the field `wrong` is missing");
    let prediction =
        |fields: &str| format!("```predict\nquestion = \"q\"\nright = \"r\"\nwrong = \"w\"\n{fields}\n```");
    says(&prediction("number = \"1\""), 5, "how far an answer may be off");
    says(&prediction("choices = [{ text = \"a\" }, { text = \"b\" }]"), 5, "one may be without");
    says(&prediction(""), 2, "either `choices`, to choose from, or a `number`");
    says(&">".repeat(50_000), 1, "levels deep");
}

#[test]
fn all_mistakes_come_at_once_in_their_order() {
    let found = mistakes("+++\ntitle = 1\n+++\n\n---\n\n![a](b)\n");
    assert_eq!(found.len(), 3, "{found:#?}");
    assert!(
        found[0].starts_with("line 2") && found[1].starts_with("line 5") && found[2].starts_with("line 7")
    );
}

#[test]
fn a_claim_is_held_as_finely_as_it_is_printed() {
    let report = json!({ "reads": 1234.56, "few": 0.04, "none": null, "below": -2.6 });
    let judge = |text: &str, expression: &str| {
        let claim = Claim {
            text: text.into(),
            of: String::new(),
            expression: expression.into(),
            line: 1,
            notation: Notation::ENGLISH,
        };
        claim.judge(&report).expect("it can be asked")
    };
    for text in ["1,235", "1235 reads", "1,234.6", "some 1,234.56", "~1,200", "about 1,000 reads"] {
        assert_eq!(judge(text, "reads"), ClaimResult::True, "{text}");
    }
    let other = |text: &str| ClaimResult::Other(text.to_string());
    assert_eq!(judge("1,234", "reads"), other("1,235"));
    assert_eq!(judge("1,234.5 reads", "reads"), other("1,234.6 reads"));
    assert_eq!(judge("~1,300 of them", "reads"), other("~1,200 of them"));
    assert_eq!(judge("0.1 %", "few"), other("0.0 %"));
    assert_eq!(judge("-3 ms", "below"), ClaimResult::True);
    assert_eq!(judge("3 ms", "below"), other("-3 ms"));
    assert_eq!(judge("0", "few"), ClaimResult::True);
    assert_eq!(judge("most", "reads > 1000"), ClaimResult::True);
    assert_eq!(judge("most", "reads > 2000"), ClaimResult::DoesNotHold);
    assert_eq!(judge("most", "reads"), ClaimResult::NoNumber);
    assert_eq!(judge("3", "none"), ClaimResult::Nothing);
}

#[test]
fn predictions_are_graded_by_the_run() {
    let ask = |fields: &str| {
        let text = format!(
            "{FRONT}```predict\nquestion = \"q\"\nright = \"r\"\nwrong = \"w\"\n{fields}\n```\n```figure\nid = \"a\"\nscenario = \"b\"\nassumes = \"c\"\n```\n"
        );
        let lesson = Lesson::parse(&text).unwrap_or_else(|mistakes| panic!("{mistakes:#?}"));
        lesson.predictions().next().expect("there is one").clone()
    };
    let report = json!({ "share": 0.03, "none": null });
    let choice = ask(
        "choices = [{ text = \"none\", when = \"share == 0\" }, { text = \"most\" }, { text = \"few\", when = \"share < 0.1\" }]",
    );
    assert!(matches!(&choice.ask, Ask::Choice(choices) if choices.len() == 3));
    assert_eq!(choice.truth(&report), Ok(Some(Predicted::Choice(3))));
    assert_eq!(choice.truth(&json!({ "share": 0.5 })), Ok(Some(Predicted::Choice(2))));
    let is_right = |fields: &str, number: f64| {
        ask(fields).grade(Predicted::Number(number), &report).expect("it can be asked").is_right
    };
    assert!(is_right("number = \"100 * share\"\nfactor = 2", 6.0));
    assert!(is_right("number = \"100 * share\"\nfactor = 2", 1.5));
    assert!(!is_right("number = \"100 * share\"\nfactor = 2", 6.1));
    assert!(is_right("number = \"100 * share\"\nwithin = 1", 2.0));
    assert!(!is_right("number = \"100 * share\"\nwithin = 1", 4.5));
    assert!(!is_right("number = \"none\"\nwithin = 1", 0.0));
}
