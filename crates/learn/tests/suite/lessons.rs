//! The lessons that come with the program: each is won with its idea applied, lost without it, and says nothing of a
//! run that is not so.

use faultline_content::presets;
use faultline_learn::examination::{Scenarios, examine};
use faultline_learn::figure::Control;
use faultline_learn::glossary::Glossary;
use faultline_learn::lesson::{Block, Lesson};
use faultline_learn::lessons::{self, LESSONS};
use faultline_learn::text::{Address, Inline, lines, words};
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

#[test]
fn the_index_lists_them_in_order_as_they_call_themselves() {
    let index: serde_json::Value =
        serde_json::from_str(include_str!("../../../../static/lessons/index.json"))
            .expect("the index is JSON");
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
    let glossary = Glossary::parse(include_str!("../../../../static/glossary.json")).expect("it can be read");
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
    let glossary = Glossary::parse(include_str!("../../../../static/glossary.json")).expect("it can be read");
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
    let glossary = Glossary::parse(include_str!("../../../../static/glossary.json")).expect("it can be read");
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
fn all_content_every_lesson_is_won_by_its_idea_and_lost_without_and_its_numbers_are_true() {
    for (name, lesson) in every_lesson() {
        let findings: Vec<String> =
            examine(&lesson, PRESETS, 2, None).iter().map(ToString::to_string).collect();
        assert!(findings.is_empty(), "{name}:\n{}", findings.join("\n"));
    }
}
