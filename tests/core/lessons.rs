//! The lessons that come with the program: each is won with its idea applied, lost without it, and says nothing of a
//! run that is not so.

use crate::command_line::{Scratch, error, faultline, out, refused};
use faultline::learn::examination::{Scenarios, examine};
use faultline::learn::figure::Control;
use faultline::learn::glossary::Glossary;
use faultline::learn::lesson::{Block, Lesson};
use faultline::learn::lessons::{self, LESSONS};
use faultline::learn::text::{Address, Inline, lines, words};
use faultline::scenario::presets;
use std::collections::BTreeSet;

const PRESETS: Scenarios = &|name| {
    let preset = presets::find(name).ok_or("there is none of this name")?;
    preset.scenario().map_err(|error| error.to_string())
};

fn every_lesson() -> Vec<(&'static str, Lesson)> {
    let read = |bundled: &lessons::Bundled| match bundled.lesson() {
        Ok(lesson) => (bundled.name, lesson),
        Err(mistakes) => panic!("{}: {mistakes:#?}", bundled.name),
    };
    LESSONS.iter().map(read).collect()
}

fn holds(name: &str, lesson: &Lesson) {
    let findings: Vec<String> = examine(lesson, PRESETS, 2, None).iter().map(ToString::to_string).collect();
    assert!(findings.is_empty(), "{name}:\n{}", findings.join("\n"));
}

#[test]
fn every_lesson_is_won_by_its_idea_and_lost_without_and_its_numbers_are_true() {
    for (name, lesson) in every_lesson() {
        holds(name, &lesson);
    }
}

#[test]
fn the_index_lists_them_in_order_as_they_call_themselves() {
    let index: serde_json::Value =
        serde_json::from_str(include_str!("../../static/lessons/index.json")).expect("the index is JSON");
    let lessons = every_lesson();
    assert!(lessons.len() >= 14, "there are {}", lessons.len());
    assert_eq!(index.as_array().map(Vec::len), Some(lessons.len()));
    for ((name, lesson), entry) in lessons.iter().zip(index.as_array().into_iter().flatten()) {
        let expected = serde_json::json!({
            "file": format!("{name}.md"), "title": lesson.title, "about": lesson.about, "minutes": lesson.minutes,
        });
        assert_eq!(*entry, expected);
    }
}

#[test]
fn every_lesson_is_short_and_has_something_to_predict_to_reach_and_to_play_with() {
    for (name, lesson) in every_lesson() {
        let mut text = String::new();
        let mut add = |line: &[Inline]| text.extend([" ", &words(line)]);
        for block in &lesson.blocks {
            match block {
                Block::Text(part) => lines(std::slice::from_ref(part), &mut add),
                Block::Hint(part) => lines(part, &mut add),
                Block::Figure(figure) => add(&figure.assumes),
                Block::Question(asked) => add(&asked.question),
                Block::Task(task) => [&task.goal, &task.done].into_iter().for_each(|line| add(line)),
                Block::Predict(asked) => {
                    [&asked.question, &asked.right, &asked.wrong].into_iter().for_each(|line| add(line));
                }
            }
        }
        let count = text.split_whitespace().count();
        assert!((300..=700).contains(&count), "{name} has {count} words");
        assert!((2..=4).contains(&lesson.figures().count()), "{name}");
        assert!(lesson.predictions().count() >= 1 && lesson.tasks().count() >= 1, "{name}");
        let playground = &lesson.figures().last().expect("it has figures").figure;
        assert!(playground.faults.len() + playground.switches.len() >= 4, "{name} ends without a playground");
        assert!(playground.controls.contains(&Control::Time), "{name}: its playground has no timeline");
    }
}

#[test]
fn every_link_of_a_lesson_leads_somewhere() {
    let glossary = Glossary::parse(include_str!("../../static/glossary.json")).expect("it can be read");
    for (name, lesson) in every_lesson() {
        lesson.inlines(&mut |part| match part {
            Inline::Term { term, .. } => {
                assert!(glossary.find(term).is_some(), "{name}: the glossary has no `{term}`");
            }
            Inline::Link { to: Address::Lesson(other), .. } => {
                assert!(lessons::find(other).is_some(), "{name}: there is no lesson `{other}`");
            }
            Inline::Link { to: Address::Page(page), .. } => {
                let scenario = page.strip_prefix("#/s/").and_then(presets::find);
                assert!(scenario.is_some(), "{name}: there is no page {page}");
            }
            _ => {}
        });
    }
}

#[test]
fn the_glossary_has_every_word_once_and_in_order() {
    let glossary = Glossary::parse(include_str!("../../static/glossary.json")).expect("it can be read");
    let terms: Vec<String> = glossary.entries.iter().map(|entry| entry.term.to_ascii_lowercase()).collect();
    assert!(terms.is_sorted(), "{terms:?}");
    let mut known = BTreeSet::new();
    for entry in &glossary.entries {
        assert!(entry.means.ends_with('.'), "{}", entry.term);
        for form in entry.also.iter().chain([&entry.term]) {
            assert!(known.insert(form.to_ascii_lowercase()), "`{form}` stands twice");
        }
    }
}

#[test]
fn words_of_the_glossary_are_found_in_a_text_once_whole_and_the_longest() {
    let glossary = Glossary::parse(include_str!("../../static/glossary.json")).expect("it can be read");
    let mut known = BTreeSet::new();
    let mut met = |text: &str| -> Vec<(String, String)> {
        let pieces = glossary.pieces(text, &mut known);
        assert_eq!(pieces.iter().map(|piece| piece.text).collect::<String>(), text);
        let words =
            pieces.iter().filter_map(|piece| Some((piece.text.to_string(), piece.entry?.term.clone())));
        words.collect()
    };
    let pair = |text: &str, term: &str| (text.to_string(), term.to_string());
    assert_eq!(
        met("Retry budget: Replicas of ö-shards"),
        [pair("Retry budget", "retry budget"), pair("Replicas", "replica"), pair("shards", "shard")]
    );
    // Each was met before, stands within another word, or is a letter.
    assert_eq!(met("replica, replicated, sharded, R"), []);
    assert_eq!(met("Log partition 3 → epoch"), [pair("Log partition", "event log"), pair("epoch", "epoch")]);
}

#[test]
fn the_example_of_the_authoring_guide_holds() {
    let guide = include_str!("../../docs/authoring.md");
    let example = guide
        .split_once("````markdown\n")
        .and_then(|(_, rest)| rest.split_once("\n````"))
        .expect("an example")
        .0;
    let lesson = Lesson::parse(example).unwrap_or_else(|mistakes| panic!("{mistakes:#?}"));
    holds("docs/authoring.md", &lesson);
}

/// A lesson that is wrong in as many ways as one can be held against its runs.
const WRONG: &str = r##"+++
title = "Wrong"
about = "Does it hold?"
+++
It ran for [4](#run "simulated_ms / 1000") s, [1,999 ms](#run "simulated_ms") in all. [Nothing](#run "events == 0") happened.
There is [3](#run "[Gossip ring].latency_ms.read") of it, and [3](#run "[Gossip ring].recovery_time_ms_max") of that.

```figure
id = "run"
scenario = "video-views"
assumes = "Nothing."
changes = { duration_ms = 300, "workload.rate_per_s" = 20 }
switches = ["clusters[1].r"]
```
```task
goal = "Run."
reached = "events > 0"
solution = {}
```
```task
goal = "Run backwards."
reached = "events < 0"
solution = {}
```
```task
goal = "Do what is not offered."
reached = "events < 0"
solution.changes = { "clusters[1].w" = 2 }
```
```figure
id = "other"
scenario = "video-view"
assumes = "Nothing."
```
"##;

#[test]
fn what_does_not_hold_is_named_with_its_line_and_numbers_are_mended() {
    let scratch = Scratch::new("lesson-check");
    let file = scratch.file("wrong.md", WRONG);
    let output = faultline(&["lesson", "check", &file]);
    assert_eq!(output.status.code(), Some(2), "{}", error(&output));
    let text = out(&output);
    for part in [
        "line 5: `4` is `0` in the run of `run`",
        "line 5: `1,999 ms` is `300 ms`",
        "line 5: `Nothing` does not hold",
        "line 6: `[Gossip ring].latency_ms.read`: this is a group of figures",
        "line 6: `3`: the run of `run` has none of it",
        "line 16: `events > 0` is reached without doing anything",
        "line 21: the solution does not reach `events < 0`",
        "line 26: the figure does not offer this switch",
        "line 31: scenario: there is no scenario `video-view`; did you mean `video-views`?",
    ] {
        assert!(text.contains(part), "`{part}` is missing in:\n{text}");
    }
    let good = "+++\ntitle = \"t\"\nabout = \"a\"\n+++\nIt ran for [4 ms](#run \"simulated_ms\").\n\n```figure\nid = \"run\"\nscenario = \"video-views\"\nassumes = \"Nothing.\"\nuntil_ms = 50\n```\n";
    let file = scratch.file("good.md", good);
    assert_eq!(faultline(&["lesson", "check", &file]).status.code(), Some(1));
    let output = faultline(&["lesson", "check", "--mend", &file]);
    assert_eq!(output.status.code(), Some(0), "{}", error(&output));
    assert!(out(&output).contains(r#"{"about":"a","file":"good.md""#), "{}", out(&output));
    let mended = std::fs::read_to_string(&file).expect("it is there");
    assert_eq!(mended, good.replace("[4 ms]", "[50 ms]"));
    refused(&["lesson", "show", "quorum"], &["there is no lesson `quorum`", "did you mean `quorums`?"]);
}

/// A task that can be reached in several ways.
const WAYS: &str = r##"+++
title = "Ways"
about = "Does it hold for all?"
+++
```figure
id = "run"
scenario = "video-views"
assumes = "Nothing."
changes = { duration_ms = 300, "workload.rate_per_s" = 20 }
switches = ["workload.rate_per_s"]
```
```task
goal = "Do more."
reached = "[Gossip ring].operations.invoked > 30"
solution.changes = { "workload.rate_per_s" = 200 }
also = [{ changes = { "workload.rate_per_s" = 250 } }, { changes = { "workload.rate_per_s" = 600 } }, { changes = { "workload.rate_per_s" = 40 } }]
done = 'It did [55](#task-1 "[Gossip ring].operations.invoked"), [not too many](#task-1 "[Gossip ring].operations.invoked < 90").'
```
"##;

#[test]
fn what_is_said_in_the_end_is_true_of_every_honest_way_with_the_numbers_of_that_run() {
    let lesson = Lesson::parse(WAYS).unwrap_or_else(|mistakes| panic!("{mistakes:#?}"));
    let findings: Vec<String> = examine(&lesson, PRESETS, 2, None).iter().map(ToString::to_string).collect();
    assert_eq!(
        findings,
        [
            "line 13: way 3 of `also` does not reach `[Gossip ring].operations.invoked > 30`",
            "line 17: `not too many` is not true where the task is reached by way 2 of `also`: [Gossip ring].operations.invoked < 90",
        ]
    );
    let task = lesson.tasks().next().expect("it has one");
    let report = serde_json::json!({"clusters": [{"name": "Gossip ring", "operations": {"invoked": 71}}]});
    let numbers: Vec<String> = task.numbers_of(&report).into_values().collect();
    assert_eq!(numbers, ["71"]);
}
