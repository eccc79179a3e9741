//! A hash ring with the positions 0 to 99, and its diagram.
//!
//! Tokens and keys lie on 20 evenly spaced slots, so that their labels never overlap.

use crate::diagram::{Item, Point, Shape, Tone};
use crate::notation::{SERVERS, list};
use crate::{Diagram, Dice};
use faultline_ring::token_ring::TokenRing;
use faultline_texts::text;
use serde_json::{Value, json};

pub const SLOTS: usize = 20;
pub const TOKEN_RADIUS: f32 = 116.0;
pub const KEY_RADIUS: f32 = 80.0;
pub const CENTRE: Point = (170.0, 158.0);

#[derive(Clone, Copy, PartialEq)]
pub struct Token {
    pub position: usize,
    pub server: usize,
}

/// Picks a random position in each of the [`SLOTS`] equal arcs of the hash ring.
pub fn positions(dice: &mut Dice) -> Vec<usize> {
    (0..SLOTS).map(|slot| slot * 5 + dice.below(4)).collect()
}

/// Gives each server `each` tokens on the hash ring. Returns them sorted by position.
pub fn tokens(dice: &mut Dice, positions: &[usize], servers: usize, each: usize) -> Vec<Token> {
    let slots = dice.subset(servers * each, SLOTS);
    let owners = dice.distinct(slots.len(), slots.len());
    slots
        .iter()
        .zip(owners)
        .map(|(slot, owner)| Token { position: positions[*slot], server: owner % servers })
        .collect()
}

/// Returns the servers that store a key, in clockwise order on the hash ring.
pub fn replicas(tokens: &[Token], key: usize, copies: usize) -> Vec<usize> {
    let tokens: Vec<(i64, u16)> =
        tokens.iter().map(|token| (token.position as i64, token.server as u16)).collect();
    TokenRing::with_tokens(&tokens, copies)
        .replicas(key as i64)
        .iter()
        .map(|server| usize::from(*server))
        .collect()
}

/// Returns the tokens passed going clockwise from a key on the hash ring, up to the first token of the server
/// `last`.
pub fn walk(tokens: &[Token], key: usize, last: usize) -> Vec<Token> {
    let mut passed = tokens.to_vec();
    passed.rotate_left(tokens.partition_point(|token| token.position < key));
    passed.truncate(passed.iter().take_while(|token| token.server != last).count() + 1);
    passed
}

pub fn describe(tokens: &[Token]) -> String {
    list(
        tokens.iter().map(|token| {
            text!("exercise.ring.token", server = SERVERS[token.server], position = token.position)
        }),
    )
}

pub fn to_json(tokens: &[Token]) -> Value {
    tokens.iter().map(|token| json!({"server": SERVERS[token.server], "position": token.position})).collect()
}

/// Returns the text that states the placement rules of both hash ring exercises.
pub fn assumptions(copies: usize) -> String {
    let owner = text!("exercise.ring.owner-rule");
    let copies = match copies {
        1 => text!("exercise.ring.one-copy").into(),
        _ => text!("exercise.ring.copies", copies),
    };
    format!("{owner} {copies}")
}

/// Returns the diagram coordinates for a position on the hash ring, at `radius` from the centre.
pub fn point(position: usize, radius: f32) -> Point {
    // The sines of 0°, 18°, … 90°.
    const SINES: [f32; 6] = [0.0, 0.309, 0.5878, 0.809, 0.9511, 1.0];
    let sine =
        |slot: usize| SINES[(slot % 10).min(10 - slot % 10)] * if slot % SLOTS < 10 { 1.0 } else { -1.0 };
    let slot = position / 5;
    (CENTRE.0 + radius * sine(slot), CENTRE.1 - radius * sine(slot + 5))
}

/// Draws the hash ring, with a tick at each position in `keys`.
pub fn outline(tokens: &[Token], keys: &[usize]) -> Diagram {
    let mut diagram = Diagram::new(340.0, 316.0);
    diagram.add(Shape::Ring { x: CENTRE.0, y: CENTRE.1, radius: TOKEN_RADIUS }, Tone::Faint);
    let points = [17, 18, 19, 0, 1, 2, 3].map(|slot| point(slot * 5, 30.0)).into();
    diagram.add(Shape::Line { points, is_arrow: true }, Tone::Faint);
    for key in keys {
        diagram.line(point(*key, KEY_RADIUS), point(*key, TOKEN_RADIUS), Tone::Faint);
    }
    diagram.text.push(text!("exercise.ring.tokens-text", tokens = describe(tokens)));
    diagram.text.push(text!("exercise.ring.keys-text", keys = list(keys)));
    diagram
}

pub fn draw_token(diagram: &mut Diagram, token: Token, tone: Tone) -> &mut Item {
    diagram.label(point(token.position, TOKEN_RADIUS + 30.0), token.position, Tone::Plain);
    diagram.cell(point(token.position, TOKEN_RADIUS), (24.0, 24.0), SERVERS[token.server], tone)
}

pub fn draw_key(diagram: &mut Diagram, key: usize, tone: Tone) -> &mut Item {
    diagram.circle(point(key, KEY_RADIUS), 12.0, key, tone)
}
