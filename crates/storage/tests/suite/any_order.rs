//! Any order of saves and loads ends with everything.
//!
//! Each piece of work has a unique mark. The oracle is the set of marks: one leaves it only when a tab that shows it writes over it.

use crate::browser::Browser;
use faultline_storage::{Backend, Store};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug)]
enum Step {
    /// A tab does one of the kinds of work, in one of two places, to the version that it read last.
    Work {
        tab: usize,
        kind: usize,
        place: u8,
    },
    Reload {
        tab: usize,
    },
    SaveFile {
        browser: usize,
    },
    LoadFile {
        browser: usize,
        file: usize,
    },
    UseOtherVersion {
        browser: usize,
        version: usize,
    },
}

const KINDS: usize = 10;

/// Returns the key, the path and the value of a piece of work. Text competes for two places, and answers have their own.
fn work(kind: usize, place: u8, mark: &str) -> (&'static str, Vec<String>, Value) {
    let (place, own) = (place.to_string(), mark.to_string());
    let scenario = json!({"title": mark, "clusters": [{"design": {"parts": {"db": {}}}}]});
    match kind {
        0 => ("faultline-lesson-a", vec!["answers".into(), place], json!({"text": mark, "is_given": false})),
        1 => ("faultline-lesson-a", vec!["predictions".into(), own], json!({"predicted": 1})),
        2 => ("faultline-lesson-a", vec!["tasks".into(), own], json!({})),
        3 => ("faultline-plan-a", vec!["responses".into(), own], json!({"is_right": true})),
        4 => ("faultline-plan-a", vec!["exam".into(), own], json!({"is_right": null})),
        5 => ("faultline-lab-a", vec!["programs".into(), place], json!(mark)),
        6 => ("faultline-exercises", vec!["kind".into(), "tallies".into(), own], json!({"tried": 1})),
        7 => ("faultline-interview-a", vec![], json!({"phase": "draw", "exchanges": [mark]})),
        8 => ("faultline-board", vec![], scenario),
        _ => ("faultline-draft-plan", vec![], json!({"plan": {"title": mark}})),
    }
}

fn marks(text: &str) -> BTreeSet<String> {
    text.split('<').skip(1).map(|rest| format!("<{}>", rest.split('>').next().unwrap())).collect()
}

struct Tab {
    store: Store<Browser>,
    /// The entries as the tab read them last.
    shown: BTreeMap<&'static str, Option<String>>,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        8 => (0..4usize, 0..KINDS, 0..2u8).prop_map(|(tab, kind, place)| Step::Work { tab, kind, place }),
        1 => (0..4usize).prop_map(|tab| Step::Reload { tab }),
        1 => (0..2usize).prop_map(|browser| Step::SaveFile { browser }),
        2 => (0..2usize, 0..8usize).prop_map(|(browser, file)| Step::LoadFile { browser, file }),
        1 => (0..2usize, 0..8usize).prop_map(|(browser, version)| Step::UseOtherVersion { browser, version }),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn two_browsers_with_two_tabs_each_end_with_all_work(steps in prop::collection::vec(step(), 1..60)) {
        let browsers = [Browser::default(), Browser::default()];
        let mut tabs = Vec::from_iter((0..4).map(|tab| Tab { store: browsers[tab / 2].tab(), shown: BTreeMap::new() }));
        let (mut expected, mut files) = (BTreeSet::new(), Vec::new());
        for (number, step) in steps.into_iter().enumerate() {
            match step {
                Step::Work { tab: index, kind, place } => {
                    let (tab, mark) = (&mut tabs[index], format!("<{number}>"));
                    let (key, path, value) = work(kind, place, &mark);
                    let base = tab.shown.entry(key).or_insert_with(|| tab.store.get(key)).clone();
                    // Each browser draws its own exercises.
                    let seed = index / 2;
                    let new = if key == "faultline-plan-a" { json!({"seed": seed, "exam_seed": seed}) } else { Value::Null };
                    let mut entry = base.as_deref().map_or(new, |text| serde_json::from_str(text).unwrap());
                    let place = path.iter().fold(&mut entry, |place, name| &mut place[name]);
                    let overwritten = std::mem::replace(place, value);
                    expected = &expected - &marks(&overwritten.to_string());
                    expected.insert(mark);
                    prop_assert!(tab.store.save(key, base.as_deref(), &entry.to_string()));
                    tab.shown.insert(key, tab.store.get(key));
                }
                Step::Reload { tab } => tabs[tab].shown.clear(),
                Step::SaveFile { browser } => files.push(browsers[browser].tab().export()),
                Step::LoadFile { browser, file } => {
                    if let Some(file) = files.get(file) {
                        browsers[browser].tab().import(file, |_, _| true).unwrap();
                    }
                }
                Step::UseOtherVersion { browser, version } => {
                    let mut store = browsers[browser].tab();
                    if let Some((key, _)) = store.other_versions().get(version) {
                        prop_assert!(store.use_version(key));
                    }
                }
            }
        }
        browsers[0].load(&browsers[1]).unwrap();
        browsers[1].load(&browsers[0]).unwrap();
        for browser in &browsers {
            let found = marks(&String::from_iter(browser.keys().iter().filter_map(|key| browser.get(key))));
            prop_assert_eq!(&expected - &found, BTreeSet::new());
        }
        prop_assert_eq!(browsers[1].load(&browsers[0]), Ok(false), "a file adds nothing the second time");
    }
}
