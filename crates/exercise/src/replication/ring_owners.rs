//! Which servers store a key?
//!
//! Level 1 has one copy. Level 2 has two or three. Level 3 has virtual nodes, and the walk usually meets a server twice.

use super::ring::{self, SLOTS, Token};
use crate::answer::Choice;
use crate::diagram::{Shape, Tone};
use crate::notation::{SERVERS, list, servers};
use crate::{Diagram, Dice, Exercise, Field, Kind, Level};
use faultline_texts::text;
use serde_json::json;

pub const KIND: Kind = Kind {
    name: "ring-owners",
    lesson: "consistent-hashing",
    minutes: 2,
    title: || text!("exercise.ring-owners.title"),
    rule: || text!("exercise.ring-owners.rule"),
    generate,
};

struct Case {
    tokens: Vec<Token>,
    key: usize,
    owners: Vec<usize>,
    /// The tokens passed on the clockwise walk from the key to its last replica.
    walk: Vec<Token>,
}

fn generate(level: Level, dice: &mut Dice) -> Exercise {
    let copies = level.select([1, dice.between(2, 3), 3]);
    let (wraps, skips) = (dice.percent(35), level == Level::Hard && dice.percent(85));
    let (is_on_token, misleads) = (dice.percent(15), dice.percent(85));
    let case = dice.search(|dice| {
        let positions = ring::positions(dice);
        let tokens = ring::tokens(dice, &positions, 5, level.select([1, 1, 2]));
        let key = if is_on_token { dice.pick(&tokens).position } else { positions[dice.below(SLOTS)] };
        let owners = ring::replicas(&tokens, key, copies);
        let walk = ring::walk(&tokens, key, owners[copies - 1]);
        let is_wanted = (is_on_token || !misleads || nearest(&tokens, key) != walk[0])
            && (is_on_token || wraps == (walk[walk.len() - 1].position < key))
            && skips == (walk.len() > copies);
        is_wanted.then_some(Case { tokens, key, owners, walk })
    });
    let (options, right) = (Choice::named(&SERVERS[..5]), servers(&case.owners));
    let task = text!("exercise.ring-owners.question", key = case.key, copies);
    Exercise {
        question: format!("{} {task}", ring::assumptions(copies)),
        diagram: Some(draw(&case, false)),
        fields: vec![if copies == 1 {
            Field::one("servers", "", options, right[0])
        } else {
            Field::many("servers", "", options, right)
        }],
        explanation: explain(&case),
        solved: Some(draw(&case, true).without_choices()),
        case: json!({"tokens": ring::to_json(&case.tokens), "key": case.key, "copies": copies}),
        run: None,
    }
}

/// Returns the token closest to a key, in either direction around the ring.
fn nearest(tokens: &[Token], key: usize) -> Token {
    let distance = |token: &&Token| token.position.abs_diff(key).min(100 - token.position.abs_diff(key));
    *tokens.iter().min_by_key(distance).expect("a ring has tokens")
}

fn explain(case: &Case) -> Vec<String> {
    let Case { key, walk, .. } = case;
    let mut steps = vec![text!("exercise.ring-owners.walk", key, tokens = ring::describe(walk))];
    if walk[0].position == *key {
        steps.push(text!("exercise.ring-owners.inclusive", server = SERVERS[walk[0].server]));
    }
    if walk.iter().any(|token| token.position < *key) {
        steps.push(text!("exercise.ring-owners.wraps").into());
    }
    let nearest = nearest(&case.tokens, *key);
    if !case.owners.contains(&nearest.server) {
        steps.push(text!("exercise.ring-owners.nearest", token = ring::describe(&[nearest])));
    }
    for (index, token) in walk.iter().enumerate() {
        if walk[..index].iter().any(|earlier| earlier.server == token.server) {
            steps.push(text!(
                "exercise.ring-owners.skip",
                position = token.position,
                server = SERVERS[token.server]
            ));
        }
    }
    steps.push(text!("exercise.ring-owners.result", servers = list(servers(&case.owners))));
    steps
}

fn draw(case: &Case, is_solved: bool) -> Diagram {
    let mut diagram = ring::outline(&case.tokens, &[case.key]);
    let slots = (case.walk[case.walk.len() - 1].position / 5 + SLOTS - case.key / 5) % SLOTS;
    if is_solved && slots > 0 {
        let points =
            (0..=slots).map(|step| ring::point(case.key + step * 5, ring::KEY_RADIUS + 14.0)).collect();
        diagram.add(Shape::Line { points, is_arrow: true }, Tone::Good);
    }
    for token in &case.tokens {
        let is_copy = case.walk.iter().find(|first| first.server == token.server) == Some(token);
        let tone = if is_solved && is_copy { Tone::Good } else { Tone::Plain };
        ring::draw_token(&mut diagram, *token, tone).choosing("servers", SERVERS[token.server]);
    }
    ring::draw_key(&mut diagram, case.key, Tone::Series(0));
    diagram
}
