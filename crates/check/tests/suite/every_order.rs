//! Compares the transaction checkers with a brute-force search, on small random histories.

use faultline_check::dependencies::{
    Access, AnomalyKind, Level, Transaction, TransactionOutcome, check_versioned,
};
use faultline_check::elle::{IsolationCheck, Workload};
use faultline_check::linearizability::HistoryVerdict;

const KEYS: usize = 3;

/// Returns a seeded generator of random numbers below a given bound.
pub fn draws(mut state: u64) -> impl FnMut(u64) -> u64 {
    move |bound| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) % bound
    }
}

#[derive(Clone, Debug)]
enum Step {
    Append(usize, u64),
    Read(usize, Vec<u64>),
}

type Lists = [Vec<u64>; KEYS];

/// Generates transactions that commit in order and read each key from some earlier state. Also returns the
/// final lists.
fn drawn(seed: u64) -> (Vec<Vec<Step>>, Lists) {
    let mut draw = draws(seed);
    let (mut states, mut history, mut element) = (vec![Lists::default()], Vec::new(), 0);
    for _ in 0..2 + draw(4) {
        let mut lists = states[states.len() - 1].clone();
        let (mut steps, mut touched) = (Vec::new(), [false; KEYS]);
        for _ in 0..1 + draw(3) {
            let key = draw(KEYS as u64) as usize;
            if draw(2) == 0 {
                element += 1;
                lists[key].push(element);
                steps.push(Step::Append(key, element));
            } else if !touched[key] {
                steps.push(Step::Read(key, states[draw(states.len() as u64) as usize][key].clone()));
            }
            touched[key] = true;
        }
        states.push(lists);
        history.push(steps);
    }
    (history, states.pop().expect("there is a first state"))
}

/// Returns whether any commit order explains a history, by brute force. With snapshots, a transaction may
/// read any earlier state that includes all prior writes to the keys that it writes.
fn has_order(left: &[&Vec<Step>], states: &[Lists], end: &Lists, has_snapshots: bool) -> bool {
    let now = &states[states.len() - 1];
    if left.is_empty() {
        return now == end;
    }
    (0..left.len()).any(|next| {
        let fits = |snapshot: &Lists| {
            left[next].iter().all(|step| match step {
                Step::Append(key, _) => snapshot[*key] == now[*key],
                Step::Read(key, list) => snapshot[*key] == *list,
            })
        };
        let mut after = now.clone();
        for step in left[next] {
            if let Step::Append(key, element) = step {
                after[*key].push(*element);
            }
        }
        let rest = [&left[..next], &left[next + 1..]].concat();
        (if has_snapshots { states.iter().any(fits) } else { fits(now) })
            && has_order(&rest, &[states, &[after]].concat(), end, has_snapshots)
    })
}

/// Formats a history as EDN, adding a final transaction that reads every key.
fn edn(history: &[Vec<Step>], end: &Lists, workload: Workload) -> String {
    let last: Vec<Step> = (0..KEYS).map(|key| Step::Read(key, end[key].clone())).collect();
    let step = |step: &Step| match (step, workload) {
        (Step::Append(key, element), Workload::ListAppend) => format!("[:append {key} {element}]"),
        (Step::Append(key, element), _) => format!("[:w {key} {element}]"),
        (Step::Read(key, list), Workload::ListAppend) => format!("[:r {key} {list:?}]"),
        (Step::Read(key, list), _) => {
            format!("[:r {key} {}]", list.last().map_or("nil".into(), u64::to_string))
        }
    };
    let event = |steps: &Vec<Step>| {
        format!("{{:type :ok :value [{}]}}\n", steps.iter().map(step).collect::<String>())
    };
    history.iter().chain([&last]).map(event).collect()
}

fn versioned(history: &[Vec<Step>]) -> Vec<Transaction> {
    let access = |step: &Step| match step {
        Step::Append(key, write) => {
            Access::Write { key: *key as u32, write: *write, version: *write, overwrote: None }
        }
        Step::Read(key, list) => {
            Access::Read { key: *key as u32, write: *list.last().unwrap_or(&0), version: 0 }
        }
    };
    (1..)
        .zip(history)
        .map(|(id, steps)| Transaction {
            id,
            fate: TransactionOutcome::Committed,
            accesses: steps.iter().map(access).collect(),
        })
        .collect()
}

#[test]
fn verdicts_are_those_of_trying_every_order() {
    let mut violations = [0; 2];
    for seed in 0..1_500 {
        let (history, end) = drawn(seed);
        let findings = check_versioned(&versioned(&history));
        for anomaly in
            findings.anomalies.iter().filter(|anomaly| matches!(anomaly.kind, AnomalyKind::Cycle(..)))
        {
            let cycle = &anomaly.cycle;
            for (place, edge) in cycle.iter().enumerate() {
                assert_eq!(edge.to, cycle[(place + 1) % cycle.len()].from, "seed {seed}: the cycle is open");
                assert!(
                    cycle[..place].iter().all(|other| other.from != edge.from),
                    "seed {seed}: it is not simple"
                );
            }
        }
        for (place, level) in [Level::Serializable, Level::SnapshotIsolation].into_iter().enumerate() {
            let holds = has_order(&history.iter().collect::<Vec<_>>(), &[Lists::default()], &end, place == 1);
            violations[place] += u32::from(!holds);
            let passes = |workload| {
                let checked = IsolationCheck::new(&edn(&history, &end, workload), None, workload, level);
                checked.expect("it can be read").verdict == HistoryVerdict::Ok
            };
            let case = format!("seed {seed} at {level:?}: {history:?}");
            assert_eq!(findings.violating(level).next().is_none(), holds, "versions, {case}");
            assert_eq!(passes(Workload::ListAppend), holds, "lists, {case}");
            assert!(!holds || passes(Workload::RwRegister), "registers are accused wrongly, {case}");
        }
    }
    assert!(violations[1] > 100 && violations[0] > violations[1] && violations[0] < 1_400, "{violations:?}");
}
