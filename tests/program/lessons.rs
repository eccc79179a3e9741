//! On the command line: checking and showing lessons.

use crate::command_line::{Scratch, error, faultline, out, refused};
use faultline_content::presets;
use faultline_learn::lesson::Lesson;
use faultline_learn::verification::{Scenarios, examine};

const PRESETS: Scenarios = &|name| {
    let preset = presets::find(name).ok_or("there is none of this name")?;
    preset.scenario().map_err(|error| error.to_string())
};

fn holds(name: &str, lesson: &Lesson) {
    let findings: Vec<String> = examine(lesson, PRESETS, 2, None).iter().map(ToString::to_string).collect();
    assert!(findings.is_empty(), "{name}:\n{}", findings.join("\n"));
}

#[test]
fn the_example_of_the_authoring_guide_holds() {
    let guide = include_str!("../../docs/authoring/lessons.md");
    let example = guide
        .split_once("````markdown file=slow-disk.md\n")
        .and_then(|(_, rest)| rest.split_once("\n````"))
        .expect("an example")
        .0;
    let lesson = Lesson::parse(example).unwrap_or_else(|mistakes| panic!("{mistakes:#?}"));
    holds("docs/authoring/lessons.md", &lesson);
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
