//! Writes the meaning of every wire into a drawing, and reports the wires that an edit has changed.

use super::data::claim_kinds;
use super::drawing::{Drawing, inner};
use faultline_scenario::meaning::Meaning;
use faultline_scenario::schema::WireSection;
pub use faultline_scenario::wiring::Choice;
use faultline_scenario::wiring::Wiring;
use faultline_texts::text;
use serde_json::{Value, json};

/// What [`settle`] did.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Settled {
    /// The ends of the wires that the edit added.
    pub new_wires: Vec<(String, String)>,
    /// A sentence for each other wire that the edit has removed, or whose meaning or requests it has changed.
    pub changes: Vec<String>,
    /// The keys of the parts at the ends of the new and the changed wires.
    pub parts: Vec<String>,
}

impl Drawing {
    /// Returns the drawing in which every wire states the meaning that it has now, so that later wires cannot
    /// change it.
    pub fn with_stated_meanings(&self) -> Drawing {
        let mut stated = self.clone();
        Wiring::of(self.design()).iter().for_each(|wiring| stated.set_wires(wiring.stated().wires()));
        stated
    }

    /// Returns what a wire does, and everything that it could sensibly do.
    pub fn choices(&self, wire: (&str, &str)) -> Option<(Choice, Vec<Choice>)> {
        let wiring = Wiring::of(self.design())?.stated();
        let wire = wiring.find(wire)?;
        Some((wiring.choice(wire), wiring.choices(wire)))
    }

    /// Changes what a wire does. [`settle`] then adapts the other wires.
    pub fn choose(&mut self, wire: (&str, &str), choice: Choice) {
        let Some(wiring) = Wiring::of(self.design()).map(|wiring| wiring.stated()) else { return };
        if let Some(wire) = wiring.find(wire) {
            self.set_wires(wiring.with(wire, choice).wires());
        }
    }

    /// Returns the phrase and the help of a choice for a wire.
    pub fn words_of(&self, (from, to): (&str, &str), choice: Choice) -> (&'static str, &'static str) {
        self.kind(from).zip(self.kind(to)).map_or(("", ""), |(from, to)| choice.words(from, to))
    }

    fn set_wires(&mut self, wires: &[WireSection]) {
        *inner(self.design_mut(), "wires") = json!(wires);
    }
}

/// Completes an edit that turned the scenario `before` into `after`. Old wires state the meaning that they had, new
/// wires get their likeliest, and a wire that no longer makes sense gets another. An edit that touches no meaning
/// is left alone. With `can_add_kinds`, the workload may get further kinds of data.
pub fn settle(before: &Value, after: &mut Value, cluster: usize, can_add_kinds: bool) -> Settled {
    let mut drawing = Drawing::new(after["clusters"][cluster]["design"].clone());
    let wirings = Wiring::of(&before["clusters"][cluster]["design"]).zip(Wiring::of(drawing.design()));
    let Some((plain, edited)) = wirings.filter(|(old, new)| !old.is_like(new)) else {
        return Settled::default();
    };
    let old = plain.stated();
    let place_in = |wiring: &Wiring, wire: &WireSection| wiring.find((&wire.from, &wire.to));
    let (kept, added): (Vec<&WireSection>, Vec<&WireSection>) =
        edited.wires().iter().partition(|wire| place_in(&old, wire).is_some());
    let places = Vec::from_iter(kept.iter().filter_map(|wire| place_in(&old, wire)));
    let is_edited =
        |wire: &usize| [&plain, &old].iter().all(|old| old.wires()[places[*wire]] != *kept[*wire]);
    let pinned = Vec::from_iter((0..kept.len()).filter(is_edited));

    let stated = kept.iter().zip(&places).map(|(wire, place)| WireSection {
        meaning: wire.meaning.or(old.wires()[*place].meaning),
        ..WireSection::clone(wire)
    });
    let start = edited.with_wires(stated.collect());
    let wiring = added.iter().fold(start, |wiring, wire| wiring.adding(WireSection::clone(wire)));
    let sensible = old.sensible();
    let was_sensible =
        Vec::from_iter(places.iter().map(|place| sensible[*place]).chain(added.iter().map(|_| false)));
    let wiring = wiring.adapted(&was_sensible, &pinned);

    let carried = [old.carried(), wiring.carried()];
    let change = |wire: usize| {
        let (WireSection { from, to, .. }, before, now) =
            (kept[wire], old.choice(places[wire]), wiring.choice(wire));
        let [before, now] = [before, now].map(|choice| drawing.words_of((from, to), choice).0);
        let [from, to] = [from, to].map(|key| drawing.shown_name(key));
        if before == now {
            rerouted([&from, &to], carried[0][places[wire]], carried[1][wire])
        } else {
            Some(text!("wiring.changed", from, to, before, now))
        }
    };
    let gone = old.wires().iter().filter(|wire| !added.is_empty() && place_in(&edited, wire).is_none());
    let changes = gone
        .filter_map(|wire| removed(&drawing, wire, &added))
        .chain((0..kept.len()).filter(|wire| !pinned.contains(wire)).filter_map(change))
        .collect();
    let changed = (0..kept.len()).filter(|wire| change(*wire).is_some()).map(|wire| &kept[wire]);
    let parts = added.iter().chain(changed).flat_map(|wire| [wire.from.clone(), wire.to.clone()]).collect();
    let has_moved = |wire: usize| {
        places.get(wire).is_none_or(|place| rank(&old.wires()[*place]) != rank(&wiring.wires()[wire]))
    };
    drawing.set_wires(&in_order(wiring.wires(), has_moved));
    after["clusters"][cluster]["design"] = drawing.design().clone();
    claim_kinds(after, cluster, can_add_kinds);
    Settled {
        new_wires: added.iter().map(|wire| (wire.from.clone(), wire.to.clone())).collect(),
        changes,
        parts,
    }
}

/// Describes a wire that was removed for the sake of the `added` wires. `None` if one of its ends is gone too.
fn removed(
    drawing: &Drawing,
    WireSection { from, to, .. }: &WireSection,
    added: &[&WireSection],
) -> Option<String> {
    drawing.kind(from).and(drawing.kind(to))?;
    let leads_on = |part: &String| added.iter().any(|wire| wire.from == *part && wire.to == *to);
    let between = added.iter().find(|wire| wire.from == *from && leads_on(&wire.to));
    let [from, to] = [from, to].map(|key| drawing.shown_name(key));
    Some(match between {
        Some(wire) => text!("wiring.between", part = drawing.shown_name(&wire.to), from, to),
        None => text!("wiring.removed", from, to),
    })
}

/// Describes a wire that has kept its meaning, if its caller now sends reads or writes another way.
fn rerouted([from, to]: [&str; 2], before: [Option<bool>; 2], now: [Option<bool>; 2]) -> Option<String> {
    let differs = |(before, now): (&Option<bool>, Option<bool>)| {
        before.zip(now).is_some_and(|(one, other)| one != other)
    };
    (before.contains(&Some(true)) && before.iter().zip(now).any(differs)).then(|| {
        match now.map(|carries| carries == Some(true)) {
            [true, true] => text!("wiring.carries-both", from, to),
            [false, false] => text!("wiring.carries-nothing", from, to),
            [_, is_write] => text!("wiring.carries-one", from, to, is_write),
        }
    })
}

/// The position of a wire in the file. A part calls its stores before it tells anybody else.
fn rank(wire: &WireSection) -> (&str, bool, &str) {
    (&wire.from, wire.meaning.is_some_and(|meaning| !meaning.asks() && meaning != Meaning::Derives), &wire.to)
}

/// Sorts the wires that have moved in among the others. Calls are made in the order of the wires, and that must not
/// depend on the order of drawing.
fn in_order(wires: &[WireSection], has_moved: impl Fn(usize) -> bool) -> Vec<WireSection> {
    let (moved, staying): (Vec<usize>, Vec<usize>) = (0..wires.len()).partition(|wire| has_moved(*wire));
    let mut sorted = Vec::from_iter(staying.into_iter().map(|wire| wires[wire].clone()));
    for wire in moved.into_iter().map(|wire| &wires[wire]) {
        let is_earlier = |other: &WireSection| rank(other) < rank(wire);
        let is_sibling = |other: &WireSection| other.from == wire.from;
        let after_sibling =
            sorted.iter().rposition(|other| is_sibling(other) && is_earlier(other)).map(|last| last + 1);
        let place = after_sibling.or_else(|| sorted.iter().position(is_sibling));
        let place = place.unwrap_or_else(|| sorted.iter().rposition(is_earlier).map_or(0, |last| last + 1));
        sorted.insert(place, wire.clone());
    }
    sorted
}
