//! Merge the states of a replicated counter.
//!
//! The states come from updates that reach only some replicas. Level 1 merges two states of a G-Counter, level 2 merges three,
//! and level 3 merges three states of a PN-Counter. One more replica is down, so that no single state decides its entry.

use crate::diagram::{Anchor, Tone};
use crate::notation::{SERVERS, joined, list, servers, vector};
use crate::script::RingScript;
use crate::{Diagram, Dice, Exercise, Field, Kind, Level};
use faultline_ring::counter::Counter;
use faultline_texts::text;
use serde_json::{Value, json};

pub const KIND: Kind = Kind {
    name: "merge-counters",
    lesson: "vector-clocks-and-counters",
    minutes: 3,
    title: || text!("exercise.counters.title"),
    rule: || text!("exercise.counters.rule"),
    generate,
};

struct Update {
    /// The replicas that receive this update. The first one originates it.
    reached: Vec<usize>,
    amount: i32,
}

struct Case {
    updates: Vec<Update>,
    replicas: usize,
    is_pn: bool,
    /// The replicas whose states are merged.
    shown: Vec<usize>,
    /// The state of each merged replica: its increments (P), followed by its decrements (N) for a PN-Counter.
    states: Vec<Vec<i64>>,
    merged: Vec<i64>,
    value: i64,
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let case = dice.search(|dice| play(level, dice));
    let (increments, decrements) = case.merged.split_at(case.replicas);
    let (order, shown) = (list(&SERVERS[..case.replicas]), list(servers(&case.shown)));
    let (question, mut fields) = if case.is_pn {
        let question = text!("exercise.counters.ask-pn", order, shown);
        (
            question,
            vec![Field::vector("p", "P", increments.into()), Field::vector("n", "N", decrements.into())],
        )
    } else {
        let question = text!("exercise.counters.ask-g", order, shown);
        (question, vec![Field::vector("p", text!("exercise.counters.merged"), increments.into())])
    };
    fields.push(Field::whole("value", text!("exercise.counters.value"), case.value as i32));
    let state = |(replica, state): (&usize, &Vec<i64>)| json!({"replica": SERVERS[*replica], "p": state[..case.replicas], "n": state[case.replicas..]});
    Exercise {
        question,
        diagram: Some(draw(&case, false)),
        fields,
        explanation: explain(&case),
        solved: Some(draw(&case, true)),
        case: json!({"states": case.shown.iter().zip(&case.states).map(state).collect::<Vec<_>>()}),
        run: Some(run(&case)),
    }
}

fn play(level: Level, dice: &mut Dice) -> Option<Case> {
    let (replicas, is_pn) = (level.select([3, 4, 4]), level == Level::Hard);
    // A counter of the simulator keeps only the net sum of an actor, so P and N are one counter each.
    let mut states = vec![[Counter::default(), Counter::default()]; replicas];
    let mut updates = Vec::new();
    for _ in 0..level.select([6, 8, 11]) {
        let (count, amount) = (dice.between(1, replicas - 1), dice.between(1, 4) as i32);
        let (reached, half) = (dice.distinct(count, replicas), usize::from(is_pn && dice.percent(45)));
        let actor = reached[0] as u64;
        states[reached[0]][half].change(actor, amount);
        let message = states[reached[0]].clone().map(|counter| counter.shard(actor));
        for replica in &reached[1..] {
            merge(&mut states[*replica], &message);
        }
        updates.push(Update { reached, amount: if half == 0 { amount } else { -amount } });
    }
    let shown = dice.subset(replicas - 1, replicas);
    let mut merged = [Counter::default(), Counter::default()];
    shown.iter().for_each(|replica| merge(&mut merged, &states[*replica]));
    let entry = |counter: &Counter, replica: usize| {
        counter.sums().find(|(actor, _)| *actor == replica as u64).map_or(0, |(_, sum)| sum)
    };
    let row = |state: &[Counter; 2]| -> Vec<i64> {
        (0..replicas * (1 + usize::from(is_pn)))
            .map(|column| entry(&state[column / replicas], column % replicas))
            .collect()
    };
    let states: Vec<Vec<i64>> = shown.iter().map(|replica| row(&states[*replica])).collect();
    let (value, merged) = (i64::from(merged[0].number() - merged[1].number()), row(&merged));
    // Neither copying one row nor adding the rows may give the answer.
    let is_wanted = !states.contains(&merged)
        && states.iter().flatten().sum::<i64>() > merged.iter().sum()
        && merged.chunks(replicas).all(|half| half.iter().filter(|entry| **entry > 0).count() >= 3);
    is_wanted.then_some(Case { updates, replicas, is_pn, shown, states, merged, value })
}

fn merge(state: &mut [Counter; 2], other: &[Counter; 2]) {
    state.iter_mut().zip(other).for_each(|(own, other)| own.merge(other));
}

fn explain(case: &Case) -> Vec<String> {
    let column = |column: usize| {
        format!("max({}) = {}", list(case.states.iter().map(|state| state[column])), case.merged[column])
    };
    let maxima = |first: usize| joined((first..first + case.replicas).map(column), "; ");
    let (increments, decrements) = case.merged.split_at(case.replicas);
    let mut steps = if case.is_pn {
        vec![
            text!("exercise.counters.merge-p", maxima = maxima(0)),
            text!("exercise.counters.merge-n", maxima = maxima(case.replicas)),
            text!(
                "exercise.counters.difference",
                p = joined(increments, " + "),
                n = joined(decrements, " + "),
                value = case.value
            ),
        ]
    } else {
        vec![
            text!("exercise.counters.merge", maxima = maxima(0)),
            text!("exercise.counters.sum", p = joined(increments, " + "), value = case.value),
        ]
    };
    steps.push(text!("exercise.counters.trap").into());
    steps
}

fn draw(case: &Case, is_solved: bool) -> Diagram {
    let y = |row: usize| 54.0 + 32.0 * row as f32;
    let mut diagram = Diagram::new(340.0, y(case.shown.len()) + 26.0);
    let x = |column: usize| {
        if case.is_pn {
            62.0 + 33.0 * column as f32 + if column < case.replicas { 0.0 } else { 18.0 }
        } else {
            110.0 + 46.0 * column as f32
        }
    };
    for (column, merged) in case.merged.iter().enumerate() {
        diagram.label((x(column), 30.0), SERVERS[column % case.replicas], Tone::Plain);
        for (row, state) in case.states.iter().enumerate() {
            let tone = if is_solved && state[column] == *merged { Tone::Good } else { Tone::Plain };
            diagram.cell((x(column), y(row)), (30.0, 26.0), state[column], tone);
        }
        if is_solved {
            diagram.cell((x(column), y(case.shown.len()) + 8.0), (30.0, 26.0), merged, Tone::Good);
        }
    }
    for (row, (replica, state)) in case.shown.iter().zip(&case.states).enumerate() {
        diagram.heading((x(0) - 24.0, y(row)), SERVERS[*replica], Anchor::End);
        let (p, n) = (vector(&state[..case.replicas]), vector(&state[case.replicas..]));
        let state = if case.is_pn { format!("P = {p}, N = {n}") } else { p };
        diagram.text.push(text!("exercise.counters.state-text", replica = SERVERS[*replica], state));
    }
    if case.is_pn {
        diagram.heading((x(1) + 16.0, 10.0), "P", Anchor::Middle);
        diagram.heading((x(case.replicas + 1) + 16.0, 10.0), "N", Anchor::Middle);
    }
    if is_solved {
        diagram.heading((x(0) - 24.0, y(case.shown.len()) + 8.0), "max", Anchor::End);
    }
    diagram
}

fn run(case: &Case) -> Value {
    let mut script = RingScript::new(case.replicas);
    for Update { reached, amount } in &case.updates {
        let say = text!(
            "exercise.counters.say-add",
            replica = SERVERS[reached[0]],
            amount,
            reached = list(servers(reached))
        );
        script.request(0, reached, json!({"send": ["ada", "add", "x", amount], "say": say}));
    }
    let say = text!("exercise.counters.say-read", shown = list(servers(&case.shown)), value = case.value);
    script.request(
        1,
        &case.shown,
        json!({"send": ["bob", "read", "x"], "expect": {"value": case.value}, "say": say}),
    );
    script.finish(
        (KIND.title)(),
        if case.is_pn { "pn_counter" } else { "g_counter" },
        (case.shown.len(), 1),
        json!([["x", 0]]),
    )
}
