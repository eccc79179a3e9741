//! Checks that a random graph of parts and wires either runs, or explains what is idle and offers a fix.

use faultline_board::refusal::{fixes, in_words};
use faultline_board::{Drawing, Kind};
use faultline_engine::{Purpose, Stream};
use faultline_report::run_report::RunReport;
use faultline_scenario::design::Design;
use faultline_scenario::idle::without_idle;
use faultline_scenario::meaning::meanings;
use faultline_scenario::{Scenario, ScenarioError};
use faultline_session::layout::layout;
use faultline_test_runs::run;
use faultline_test_runs::sketches::{KINDS, drawn};

/// Generates random wires that grow outward from the users. A few are invalid, or connect existing parts.
fn graph(seed: u64) -> String {
    let mut dice = Stream::new(seed, Purpose::Swarm, 0);
    let (mut parts, mut wires) = (vec![("people".to_string(), Kind::Users)], Vec::<String>::new());
    let wanted = 2 + dice.below(9) as usize;
    while wires.len() < wanted {
        let any = |dice: &mut Stream| parts[dice.below(parts.len() as u32) as usize].clone();
        let (old, (key, kind)) = (any(&mut dice), KINDS[1 + dice.below(KINDS.len() as u32 - 1) as usize]);
        let new = if dice.chance(0.25) {
            any(&mut dice)
        } else {
            (format!("{key}{}", parts.len()), Kind::of(kind).unwrap())
        };
        let (from, to) = if new.1 == Kind::Workers { (&new, &old) } else { (&old, &new) };
        let wire = format!("{}>{}", from.0, to.0);
        if from.0 != to.0
            && !wires.contains(&wire)
            && (!meanings(from.1, to.1).is_empty() || dice.chance(0.01))
        {
            wires.push(wire);
            parts.extend((!parts.contains(&new)).then_some(new));
        }
    }
    wires.join(" ")
}

/// Returns what is wrong with an error message as the board shows it, if anything.
fn flaw(error: &ScenarioError, drawing: &Drawing) -> Option<String> {
    let said = error.to_string();
    let words = in_words(said.split_once(": ").map_or("", |(_, problem)| problem), drawing, |_| None);
    let is_key = |word: &str| word.ends_with(char::is_numeric) && drawing.kind(word).is_some();
    let has_key = words.split([' ', ',', ';', ':']).any(is_key);
    let is_flawed = words.is_empty()
        || words.len() > 240
        || words.contains(['`', '{', '[', '_'])
        || words.contains("others out of")
        || has_key;
    is_flawed.then_some(words)
}

#[test]
fn a_thousand_graphs_run_or_say_in_plain_words_what_is_idle() {
    let (mut flaws, mut running) = (Vec::new(), 0);
    for seed in 0..1_000 {
        let (wires, mut found) = (graph(seed), Vec::new());
        let tree = drawn(&wires);
        let drawing = Drawing::new(tree["clusters"][0]["design"].clone());
        match without_idle(&tree) {
            Ok((_, idle)) => {
                running += 1;
                found.extend(idle.iter().filter_map(|idle| flaw(&idle.why, &drawing)));
                let first = idle.first().filter(|idle| idle.to.is_none() && seed % 20 == 0);
                found.extend(
                    first
                        .filter(|idle| fixes(&tree, 0, &idle.part).is_empty())
                        .map(|idle| format!("no fix for {}", idle.part)),
                );
            }
            Err(error) => found.extend(flaw(&error, &drawing)),
        }
        flaws.extend(found.into_iter().map(|flaw| format!("{wires}: {flaw}")));
    }
    assert!(flaws.is_empty(), "{}", flaws.join("\n"));
    assert!(running > 850, "only {running} run");
}

/// Runs a scenario briefly without faults, and describes any problem.
fn trouble(scenario: Scenario) -> Option<String> {
    let design = Design::of(&scenario.clusters[0]);
    let session = run(scenario);
    let report = RunReport::of(&session, None, None).clusters.remove(0);
    let (operations, reached) = (&report.operations, design.reached());
    // The page says why these get no work.
    let explained =
        layout(&session).clusters.remove(0).parts.into_iter().filter(|part| !part.why_idle.is_empty());
    let explained: Vec<String> = explained.map(|part| part.key).collect();
    let keys = reached.iter().map(|part| &design.parts[*part].key).filter(|key| !explained.contains(key));
    let without_work: Vec<&String> = keys.filter(|key| report.parts[*key].handled == 0).collect();
    // Where two ways lead to a provider, it is drawn to act twice.
    let is_tree = design.wires.iter().filter(|wire| reached.contains(&wire.from)).count() < reached.len();
    // Where users choose among ways to one store, those writes are rightly missing that pass by the service which tells a copy.
    let has_bypass =
        !is_tree && design.parts_of(Kind::Users).any(|users| design.called_by(users).count() > 1);
    let wrong = report.copies.as_ref().map_or(0, |copies| {
        copies.missing * u64::from(!has_bypass) + copies.effects_twice * u64::from(is_tree)
    }) + report.lost_acknowledged_writes;
    (operations.ok + operations.under_way < operations.invoked || wrong > 0 || !without_work.is_empty()).then(
        || format!("{:?}, {wrong} writes lost or doubled, without work: {without_work:?}", report.causes),
    )
}

#[test]
#[ignore = "cargo xtask test --long seeds"]
fn whatever_runs_answers_everything_and_gives_every_part_work() {
    let of_seed = |seed: u64| {
        let wires = graph(seed);
        let mut tree = drawn(&wires);
        tree["duration_ms"] = 4_000.into();
        tree["workload"]["rate_per_s"] = 50.into();
        let (scenario, idle) = without_idle(&tree).ok()?;
        Some(format!("{wires} ({} idle): {}", idle.len(), trouble(scenario)?))
    };
    let troubles: Vec<String> = (0..1_000).filter_map(of_seed).collect();
    assert!(troubles.is_empty(), "{}", troubles.join("\n"));
}
