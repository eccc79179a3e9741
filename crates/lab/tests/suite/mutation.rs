//! Mutation tests of the search: every [mutant](crate::mutants) of a lab's solutions is broken by one of the lab's steps,
//! or else `tests/labs/survivors.json` says why not.
//!
//! `FAULTLINE_MUTANTS` selects the mutants whose names contain it.

use crate::lab_file;
use crate::mutants::{Mutant, mutants};
use faultline_lab::{Check, Lab, work};
use faultline_learn::lab::solutions::expectations;
use faultline_learn::lab::{LABS, LabFile};
use faultline_test_worlds::slices::slice;
use std::collections::{BTreeMap, BTreeSet};

/// Most mutants break early in some step, so all steps first get a short search, which is a prefix of the whole one.
const BUDGETS: [u32; 3] = [20, 300, u32::MAX];

/// Returns whether the search breaks a program. The counterexample is not shrunk.
fn breaks(lab: &Lab) -> bool {
    let mut check = Check::new(lab.clone(), Vec::new());
    while !check.is_shrinking()
        && let Some((ticket, task)) = check.take()
    {
        check.hear(ticket, work(lab, task));
    }
    check.is_shrinking()
}

fn survives(steps: &[Lab], source: &str) -> bool {
    let mut tried = 0;
    BUDGETS.into_iter().all(|budget| {
        let shortened =
            |step: &Lab| Lab { schedules: step.schedules.min(budget), ..step.with_source(source).unwrap() };
        let holds =
            steps.iter().rev().filter(|step| step.schedules > tried).all(|step| !breaks(&shortened(step)));
        tried = budget;
        holds
    })
}

/// Returns the checks that each solution of a lab has to pass, by the id of its first step.
fn solutions(name: &str) -> BTreeMap<String, Vec<Lab>> {
    let lab = LabFile::parse(LABS.iter().find(|lab| lab.name == name).unwrap().text).unwrap();
    let (mut all, mut first_steps) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::new());
    for expected in expectations(&lab, &lab_file(&format!("{name}.toml"))).unwrap() {
        if expected.holds {
            let step = first_steps.entry(expected.name).or_insert(expected.step);
            all.entry(step.clone()).or_default().push(expected.check);
        }
    }
    all
}

fn check_survivors(name: &str) {
    let filter = std::env::var("FAULTLINE_MUTANTS").unwrap_or_default();
    let listed: BTreeMap<String, BTreeMap<String, String>> =
        serde_json::from_str(&lab_file("survivors.json")).unwrap();
    let solutions = solutions(name);
    let all = Vec::from_iter(solutions.iter().flat_map(|(step, steps)| {
        let named = move |mutant: Mutant| (format!("{step} {}", mutant.name), mutant.source, steps);
        mutants(&steps[0].source).into_iter().map(named)
    }));
    let mut untried = BTreeSet::from_iter(all.iter().map(|(mutant, ..)| mutant));
    let (mut count, mut survivors) = (0, BTreeSet::new());
    for (mutant, source, steps) in slice(&all).filter(|(mutant, ..)| mutant.contains(&filter)) {
        count += 1;
        untried.remove(mutant);
        let has_survived = survives(steps, source);
        println!("{name}: {mutant}: {}", if has_survived { "survives" } else { "broken" });
        survivors.extend(has_survived.then(|| mutant.clone()));
    }
    println!("{name}: {count} mutants, {} survive", survivors.len());
    let listed =
        listed.get(name).into_iter().flat_map(BTreeMap::keys).filter(|mutant| !untried.contains(mutant));
    assert_eq!(survivors, listed.cloned().collect(), "the survivors differ from tests/labs/survivors.json");
}

macro_rules! mutation_tests {
    ($($test:ident: $lab:literal,)*) => {
        $(
            #[test]
            #[ignore = "cargo xtask test --long calibration"]
            fn $test() {
                check_survivors($lab);
            }
        )*

        #[test]
        fn every_lab_has_a_mutation_test() {
            assert_eq!(BTreeSet::from([$($lab),*]), LABS.iter().map(|lab| lab.name).collect());
        }
    };
}

mutation_tests! {
    calibration_mutants_of_ids: "ids",
    calibration_mutants_of_reliable_broadcast: "reliable-broadcast",
    calibration_mutants_of_efficient_gossip: "efficient-gossip",
    calibration_mutants_of_view_counter: "view-counter",
    calibration_mutants_of_quorum_register: "quorum-register",
    calibration_mutants_of_primary_backup: "primary-backup",
    calibration_mutants_of_raft: "raft",
    calibration_mutants_of_find_the_bug: "find-the-bug",
}
