//! Which keys move when a server joins or leaves?
//!
//! At level 1 a server joins with one token. At level 2 a server with two tokens joins or leaves. Level 3 has two copies of a key.

use super::ring::{self, SLOTS, Token};
use crate::answer::Choice;
use crate::diagram::Tone;
use crate::notation::{SERVERS, list, servers};
use crate::{Diagram, Dice, Exercise, Field, Kind, Level};
use faultline_texts::text;
use serde_json::json;

pub const KIND: Kind = Kind {
    name: "ring-moves",
    lesson: "consistent-hashing",
    minutes: 3,
    title: || text!("exercise.ring-moves.title"),
    rule: || text!("exercise.ring-moves.rule"),
    generate,
};

struct Case {
    /// The hash ring tokens of all servers, including the server that joins or leaves.
    tokens: Vec<Token>,
    server: usize,
    keys: Vec<usize>,
    moves: Vec<Move>,
}

struct Move {
    key: usize,
    before: Vec<usize>,
    after: Vec<usize>,
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let (copies, count) = (level.select([1, 1, 2]), level.select([4, 4, 5]));
    let (joins, wanted) = (
        level == Level::Easy || dice.percent(50),
        dice.between(level.select([1, 2, 2]), level.select([3, 4, 4])),
    );
    let case = dice.search(|dice| {
        let positions = ring::positions(dice);
        let tokens = ring::tokens(dice, &positions, count, level.select([1, 2, 2]));
        let server = if joins { count - 1 } else { dice.below(count) };
        let keys: Vec<usize> =
            dice.subset(level.select([6, 7, 7]), SLOTS).iter().map(|slot| positions[*slot]).collect();
        let others: Vec<Token> = tokens.iter().copied().filter(|token| token.server != server).collect();
        let moved = |key: &usize| {
            let with = Some(ring::replicas(&tokens, *key, copies)).filter(|with| with.contains(&server))?;
            let without = ring::replicas(&others, *key, copies);
            let (before, after) = if joins { (without, with) } else { (with, without) };
            Some(Move { key: *key, before, after })
        };
        let moves: Vec<Move> = keys.iter().filter_map(moved).collect();
        let is_first_copy = |one: &Move| one.before[0] != one.after[0];
        let is_wanted = moves.len() == wanted && (copies == 1 || !moves.iter().all(is_first_copy));
        is_wanted.then_some(Case { tokens, server, keys, moves })
    });
    let server = SERVERS[case.server];
    let task = if joins {
        text!("exercise.ring-moves.ask-join", server)
    } else {
        text!("exercise.ring-moves.ask-leave", server)
    };
    Exercise {
        question: format!("{} {task}", ring::assumptions(copies)),
        diagram: Some(draw(&case, false)),
        fields: vec![Field::many(
            "keys",
            "",
            Choice::named(&case.keys),
            case.moves.iter().map(|one| one.key),
        )],
        explanation: explain(&case),
        solved: Some(draw(&case, true).without_choices()),
        case: json!({"tokens": ring::to_json(&case.tokens), "server": server, "joins": joins, "keys": case.keys, "copies": copies}),
        run: None,
    }
}

fn has_moved(case: &Case, key: usize) -> bool {
    case.moves.iter().any(|one| one.key == key)
}

fn explain(case: &Case) -> Vec<String> {
    let server = SERVERS[case.server];
    let step = |Move { key, before, after }: &Move| {
        let tokens = ring::describe(&ring::walk(&case.tokens, *key, case.server));
        text!(
            "exercise.ring-moves.moves",
            key,
            tokens,
            before = list(servers(before)),
            after = list(servers(after))
        )
    };
    let mut steps: Vec<String> = case.moves.iter().map(step).collect();
    let keys = list(case.keys.iter().filter(|key| !has_moved(case, **key)));
    steps.push(text!("exercise.ring-moves.stay", keys, server));
    if let Some(one) = case.moves.iter().find(|one| one.before[0] == one.after[0]) {
        steps.push(text!("exercise.ring-moves.second-copy", key = one.key, first = SERVERS[one.before[0]]));
    }
    steps
}

fn draw(case: &Case, is_solved: bool) -> Diagram {
    let mut diagram = ring::outline(&case.tokens, &case.keys);
    for token in &case.tokens {
        let changes = token.server == case.server;
        ring::draw_token(&mut diagram, *token, if changes { Tone::Series(1) } else { Tone::Plain })
            .dashed(changes);
    }
    for key in &case.keys {
        let tone = match (is_solved, has_moved(case, *key)) {
            (false, _) => Tone::Series(0),
            (true, true) => Tone::Good,
            (true, false) => Tone::Faint,
        };
        ring::draw_key(&mut diagram, *key, tone).choosing("keys", key);
    }
    if is_solved {
        diagram.text.push(text!(
            "exercise.ring-moves.solved-text",
            keys = list(case.moves.iter().map(|one| one.key))
        ));
    }
    diagram
}
