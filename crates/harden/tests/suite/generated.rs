//! Tests that hardening makes generated and published designs keep their promises, as an independent search
//! confirms, and that every fix is necessary.

use crate::{ANSWERED, NO_LOSS, design, hardened, request};
use faultline_board::Drawing;
use faultline_board::meanings::settle;
use faultline_harden::{Request, Spot};
use faultline_report::verdict::Verdict;
use faultline_scenario::Scenario;
use faultline_scenario::idle::without_idle;
use faultline_search::{Search, SearchRequest, judge};
use faultline_test_runs::sketches::sketch;
use faultline_test_worlds::slices::slice;
use serde_json::{Value, json};

/// Maximum number of parts in a generated design. Larger designs only repeat the same parts.
const PARTS_MAX: usize = 8;
const OTHER_SEEDS: [u64; 3] = [77, 78, 79];
/// The generated designs for which hardening reports that it has found no repair.
const NOT_REPAIRED: [&str; 1] = [
    "people0>app1 app1>app2 app2>files3 app1>app4 app4>cache5 cache5>files3 app4>app6 app6>files3 app6>search7",
];

pub fn cores() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

/// Hardens a design, and returns a description of the failure if no repair was found. Panics if a fix is
/// unnecessary, or if another seed breaks the repaired design.
fn failure(request: Request) -> Option<String> {
    let hardening = hardened(request, cores());
    let (asked, progress) = (hardening.request(), hardening.progress());
    let (repair, changes) = (&progress.repairs[0], progress.repairs[0].changes());
    println!(
        "  {}",
        Vec::from_iter(changes.iter().map(|one| format!("{}:{:?}x{}", one.part, one.fix, one.times)))
            .join(" ")
    );
    // No fix adds a store to a design that has none, so its writes cannot be checked and the verdict stays
    // undecided.
    let is_unchecked =
        progress.rows.iter().any(|row| row.spot == Spot::Nothing && row.verdict == Verdict::Undecided);
    let best = if is_unchecked { Verdict::Undecided } else { Verdict::Kept };
    if repair.verdict != Some(best) {
        let left = repair
            .left
            .iter()
            .flat_map(|row| &row.trials)
            .map(|run| format!("{} {} {:?}", run.heading, run.outcome(), run.why));
        return Some(format!("{:?} {:?}", Vec::from_iter(left), repair.searches));
    }
    // A fix can also be needed for a margin, which no single run shows.
    for (index, made) in
        repair.fixes.iter().enumerate().filter(|(_, made)| made.without.verdict() == Verdict::Broken)
    {
        let mut without = asked.scenario_with(&[&changes[..index], &changes[index + 1..]].concat());
        let promise = made.without.promises[0].promise;
        without.seed = made.without.seed;
        let run =
            Search::new(asked.search(&without, promise)).unwrap().stage().scenario_with(&made.without.faults);
        assert!(judge(&run, 0, &promise).unwrap().is_broken, "{:?} is not needed", made.change);
    }
    for (seed, promise) in
        OTHER_SEEDS.into_iter().flat_map(|seed| asked.promises.iter().map(move |one| (seed, *one)))
    {
        let fixed = Scenario { seed, ..asked.scenario_with(&changes) };
        let mut search =
            Search::new(SearchRequest { shrinks: false, ..asked.search(&fixed, promise) }).unwrap();
        faultline_jobs::finish(&mut search, cores());
        assert!(
            search.finding().verdict <= best,
            "it held, but seed {seed} breaks it: {}",
            search.finding().sentence()
        );
    }
    None
}

/// Returns an endless sequence of distinct generated designs that are valid, small and have no idle part.
pub fn runnable_sketches() -> impl Iterator<Item = String> {
    let mut seen = std::collections::BTreeSet::new();
    (0..).map(sketch).filter(move |wires| {
        let runs = without_idle(&design(wires)).is_ok_and(|(_, idle)| idle.is_empty());
        runs && design(wires)["clusters"][0]["design"]["parts"].as_object().unwrap().len() <= PARTS_MAX
            && seen.insert(wires.clone())
    })
}

fn failures(designs: impl Iterator<Item = (String, Value)>, promises: &[&str], model: &str) -> Vec<String> {
    let failed = |(name, file): (String, Value)| {
        println!("{name}");
        let mut asked = request(&file, promises, model);
        if model == "one-zone" {
            // A loss under a partition can depend on its timing, so this takes the effort of `faultline harden`.
            asked = Request::new(asked.scenario, 0, asked.promises, asked.faults);
        }
        let failure = failure(asked)?;
        println!("  FAILED {failure}");
        Some(format!("{name}: {failure}"))
    };
    slice(designs).filter_map(failed).collect()
}

fn named(wires: String) -> (String, Value) {
    (wires.clone(), design(&wires))
}

#[test]
#[ignore = "cargo xtask test --long hardening"]
fn a_hundred_generated_designs_hold_against_one_crash_apart_from_the_listed_ones() {
    let failed = failures(runnable_sketches().take(100).map(named), &[NO_LOSS, ANSWERED], "one-crash");
    let is_known =
        |failure: &&String| NOT_REPAIRED.iter().any(|wires| failure.starts_with(&format!("{wires}: ")));
    let new = Vec::from_iter(failed.iter().filter(|failure| !is_known(failure)));
    assert!(new.is_empty(), "{new:#?}");
}

/// The availability target is low because a third of the users are in the partitioned zone. No lossless
/// design can accept their writes during the partition, which lasts more than half of the run. Designs with
/// an object store are skipped: it lives in one zone, and no fix makes it reachable across a partition.
#[test]
#[ignore = "cargo xtask test --long hardening"]
fn a_sample_of_generated_designs_holds_against_one_zone() {
    let busier = |wires: String| {
        let (name, mut file) = named(wires);
        // With fewer requests, a third of them failing is within the statistical margin of the promise.
        file["workload"]["rate_per_s"] = 150.into();
        (name, file)
    };
    let designs = runnable_sketches().filter(|wires| !wires.contains("files")).take(5).map(busier);
    let failed = failures(designs, &[NO_LOSS, "answered:60%"], "one-zone");
    assert!(failed.is_empty(), "{failed:#?}");
}

const FAST: &str = "p99-below:600ms";

fn one_pause(file: &Value, promises: &[&str]) -> Request {
    let mut asked = request(file, promises, "one-crash");
    asked.faults.kinds = vec![faultline_scenario::fault_model::Kind::Pause];
    asked
}

#[test]
fn a_pause_that_ends_just_before_a_time_out_is_found_though_few_requests_meet_it() {
    let asked = one_pause(&faultline_test_runs::input("verdicts/28-held-and-then-broken"), &[FAST]);
    let left = failure(asked).expect("a paused load balancer holds requests back");
    assert!(left.contains("Load balancer") && left.contains("Breaks a promise"), "{left}");
}

#[test]
#[ignore = "cargo xtask test --long hardening"]
fn a_design_with_a_cdn_gets_the_fix_that_gives_it_a_margin() {
    let file = faultline_test_runs::input("verdicts/29-undecided-too-early");
    assert_eq!(failure(request(&file, &[NO_LOSS, ANSWERED], "one-crash")), None);
}

/// Hardening need not find a repair here. [`failure`] panics if it calls a design held that another seed breaks.
#[test]
#[ignore = "cargo xtask test --long hardening"]
fn whatever_held_survives_other_seeds_for_data_answers_and_latency() {
    let mut held = 0;
    for (index, wires) in runnable_sketches().skip(100).take(18).enumerate() {
        let promises = [[NO_LOSS, ANSWERED, FAST][index % 3]];
        println!("{wires} {promises:?}");
        let mut asked = one_pause(&design(&wires), &promises);
        asked.faults.kinds.extend([faultline_scenario::fault_model::Kind::Crash].repeat(index % 2));
        held += usize::from(
            asked.promises.iter().all(|promise| Search::new(asked.search(&asked.scenario, *promise)).is_ok())
                && failure(asked).is_none(),
        );
    }
    assert!(held >= 12, "only {held} designs held, so little was tested");
}

/// Draws an architecture on the board, as `crates/board/tests/suite/meanings.rs` does.
fn published(architecture: &Value) -> (String, Value) {
    let key = |name: &Value| name.as_str().unwrap().to_lowercase().replace(' ', "-");
    let mut file = design("people>app");
    let parts = architecture["parts"].as_object().unwrap().iter();
    let parts =
        Value::from_iter(parts.map(|(name, kind)| (key(&json!(name)), json!({kind.as_str().unwrap(): {}}))));
    file["clusters"][0]["design"] = json!({"parts": parts, "wires": []});
    let mut edit = |change: &dyn Fn(&mut Drawing)| {
        let (before, mut drawing) = (file.clone(), Drawing::new(file["clusters"][0]["design"].clone()));
        change(&mut drawing);
        file["clusters"][0]["design"] = drawing.design().clone();
        settle(&before, &mut file, 0, true);
    };
    for wire in architecture["wires"].as_array().unwrap() {
        let (from, to) = (key(&wire[0]), key(&wire[1]));
        edit(&|drawing| drawing.wire(&from, &to).unwrap());
        edit(&|drawing| {
            let chosen =
                drawing.choices((&from, &to)).unwrap().1.into_iter().find(|choice| wire[2] == choice.name());
            chosen.into_iter().for_each(|choice| drawing.choose((&from, &to), choice));
        });
    }
    (architecture["name"].to_string(), file)
}

#[test]
#[ignore = "cargo xtask test --long hardening"]
fn the_published_architectures_hold_against_one_crash() {
    let all: Vec<Value> =
        serde_json::from_str(include_str!("../../../../tests/architectures/published.json")).unwrap();
    let failed = failures(all.iter().map(published), &[NO_LOSS, ANSWERED], "one-crash");
    assert!(failed.is_empty(), "{failed:#?}");
}
