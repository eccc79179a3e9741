//! Gives the wires of a drawing explicit meanings, as the board writes them into the file.
//!
//! A new wire gets its likeliest [`Choice`]. Another wire changes only if the edit makes its meaning senseless,
//! and the board then says so. `rules.rs` says what is likely and what is sensible. A file with plain wires is not
//! read by these rules, but by `inference`.

mod choice;
mod rules;

pub use choice::Choice;

use crate::design::Design;
use crate::document::read_closed;
use crate::drawn_defaults::written_out;
use crate::kind::{Kind, kind_and_section};
use crate::meaning::{Meaning, Operations};
use crate::schema::{ClusterSection, DesignSection, WireSection};
use serde_json::{Map, Value, json};

/// The settings on which the meaning of a wire can depend.
const RELEVANT_SETTINGS: [&str; 3] = ["task", "window_ms", "rate_limit"];

/// The wires of a drawing, which need not be able to run.
#[derive(Clone, Debug)]
pub struct Wiring {
    drawn: DesignSection,
    /// The design of `drawn`. Both have the same wires in the same order.
    design: Design,
}

impl Wiring {
    /// Reads the `design` section of a cluster. `None` if its parts or wires are malformed, or if it has a counting
    /// service, whose wires cannot be given other meanings.
    pub fn of(design: &Value) -> Option<Wiring> {
        let part = |(key, part): (&String, &Value)| {
            let (kind, section) = kind_and_section(part).filter(|(kind, _)| !kind.counts_views())?;
            let mut section = section.as_object()?.clone();
            if kind == Kind::Workers && !section.contains_key("task") {
                let adds_up = crate::drawn_defaults::section_adds_up(&part[kind.name()]);
                section.insert("task".to_string(), if adds_up { "add_up" } else { "pass_on" }.into());
            }
            section.retain(|field, _| RELEVANT_SETTINGS.contains(&field.as_str()));
            Some((key.clone(), json!({kind.name(): section})))
        };
        let parts: Map<String, Value> =
            design["parts"].as_object().into_iter().flatten().map(part).collect::<Option<_>>()?;
        let wires = design["wires"].as_array().cloned().unwrap_or_default();
        let tree = written_out(&json!({"clusters": [{"design": {"parts": parts, "wires": wires}}]}))?;
        let wiring = Wiring::new(read_closed(&tree["clusters"][0]["design"]).ok()?);
        (wiring.design.wires.len() == wires.len()).then_some(wiring)
    }

    fn new(drawn: DesignSection) -> Wiring {
        Wiring { design: Design::of(&ClusterSection::Design(Box::new(drawn.clone()))), drawn }
    }

    pub fn wires(&self) -> &[WireSection] {
        &self.drawn.wires
    }

    /// Returns the index of the wire that is drawn between two parts.
    pub fn find(&self, (from, to): (&str, &str)) -> Option<usize> {
        self.wires().iter().position(|wire| wire.from == from && wire.to == to)
    }

    /// Returns whether two drawings have the same wires, and parts that give them the same meanings.
    pub fn is_like(&self, other: &Wiring) -> bool {
        self.drawn == other.drawn
    }

    /// Returns the same parts with other wires, which must join existing parts.
    pub fn with_wires(&self, wires: Vec<WireSection>) -> Wiring {
        Wiring::new(DesignSection { wires, ..self.drawn.clone() })
    }

    /// Returns the same design, in which every wire states the meaning that it has.
    pub fn stated(&self) -> Wiring {
        let stated = |(drawn, wire): (&WireSection, &crate::design::Wire)| WireSection {
            meaning: drawn.meaning.or(Some(wire.meaning)),
            ..drawn.clone()
        };
        self.with_wires(self.wires().iter().zip(&self.design.wires).map(stated).collect())
    }

    /// Returns what a wire does.
    pub fn choice(&self, wire: usize) -> Choice {
        let (drawn, wire) = (&self.drawn.wires[wire], &self.design.wires[wire]);
        match (wire.meaning, wire.on) {
            (Meaning::Asks, Some(Operations::Reads))
                if wire.share.is_some() && self.stores_from(wire.to).is_empty() =>
            {
                Choice::Searches
            }
            (Meaning::Asks | Meaning::Stores, Some(Operations::Reads)) => Choice::Reads,
            (Meaning::Asks | Meaning::Stores, Some(Operations::Writes)) => Choice::Writes,
            (Meaning::Notifies, Some(Operations::Reads)) => Choice::NotifiesOfReads,
            (Meaning::Derives, _) if drawn.into.is_some() => Choice::FanOut,
            (meaning, _) => Choice::As(meaning),
        }
    }

    /// Returns, for each wire, whether it carries reads and whether it carries writes. Each is `None` if no such
    /// request reaches the wire's caller, or if the wire is no route.
    pub fn carried(&self) -> Vec<[Option<bool>; 2]> {
        let (design, carried) = (&self.design, self.design.carried_requests());
        let of_wire = |(wire, own): (&crate::design::Wire, &[bool; 2])| {
            let arrives = |operation: usize| {
                design.kind_of(wire.from) == Kind::Users
                    || design
                        .wires
                        .iter()
                        .zip(&carried)
                        .any(|(other, has)| other.to == wire.from && has[operation])
            };
            [0, 1].map(|operation| (design.is_route(wire) && arrives(operation)).then_some(own[operation]))
        };
        design.wires.iter().zip(&carried).map(of_wire).collect()
    }

    /// Returns the choices that make sense for a wire, if other wires may change for it. They include its present one.
    pub fn choices(&self, wire: usize) -> Vec<Choice> {
        let present = self.choice(wire);
        let mut choices = self.candidates(wire);
        choices.retain(|choice| *choice == present || self.is_workable(wire, *choice));
        choices.extend((!choices.contains(&present)).then_some(present));
        choices
    }

    /// Adds a wire, with its likeliest meaning unless it states one, and adapts the others to it.
    pub fn adding(&self, wire: WireSection) -> Wiring {
        let mut wiring = self.with_likeliest(wire);
        // A second service is consulted for as long as it calls nothing. Its first wire suggests another meaning.
        for (place, wire) in self.design.wires.iter().enumerate() {
            if self.design.kind_of(wire.from) == Kind::Service
                && wire.meaning == Meaning::Consults
                && self.leads_nowhere(wire.to)
                && !wiring.leads_nowhere(wire.to)
            {
                let mut choices =
                    wiring.candidates(place).into_iter().map(|choice| wiring.with(place, choice));
                let was_sensible = wiring.sensible();
                let likeliest = choices.find(|other| other.is_as_sensible(&was_sensible));
                wiring = likeliest.unwrap_or(wiring);
            }
        }
        wiring
    }

    fn with_likeliest(&self, wire: WireSection) -> Wiring {
        let (new, is_stated) =
            (self.wires().len(), wire.meaning.is_some() || wire.on.is_some() || wire.share.is_some());
        let was_sensible = [self.sensible(), vec![true]].concat();
        let plain = self.with_wires([self.wires(), &[wire]].concat());
        if is_stated {
            return plain.stated().adapted(&was_sensible, &[new]);
        }
        let outcome = |choice: Choice| {
            let alone = plain.with(new, choice);
            let adapted = alone.adapted(&was_sensible, &[new]);
            let disturbs = !adapted.is_like(&alone) && !plain.may_disturb(new, choice);
            (adapted.choice(new) == choice && adapted.is_as_sensible(&was_sensible))
                .then_some((disturbs, adapted))
        };
        // A choice that changes no other wire is preferred, unless another is far likelier.
        let mut disturbing = None;
        for (disturbs, wiring) in plain.candidates(new).into_iter().filter_map(outcome) {
            if !disturbs {
                return wiring;
            }
            disturbing = disturbing.or(Some(wiring));
        }
        disturbing.unwrap_or_else(|| plain.stated().adapted(&was_sensible, &[new]))
    }

    /// Returns whether each wire makes sense beside the others.
    pub fn sensible(&self) -> Vec<bool> {
        (0..self.wires().len()).map(|wire| self.is_sensible(wire)).collect()
    }

    /// Gives each wire that made sense before an edit, and no longer does, its likeliest sensible meaning. The
    /// `pinned` wires stay as they are.
    pub fn adapted(&self, was_sensible: &[bool], pinned: &[usize]) -> Wiring {
        let (mut wiring, mut settled) = (self.clone(), pinned.to_vec());
        loop {
            let is_open =
                |wire: &usize| was_sensible[*wire] && !settled.contains(wire) && !wiring.is_sensible(*wire);
            let mut open: Vec<usize> = (0..wiring.wires().len()).filter(is_open).collect();
            open.sort_by_key(|wire| wiring.firmness(*wire));
            let mended = |wire: usize| {
                let mut others =
                    wiring.candidates(wire).into_iter().map(|choice| (choice, wiring.with(wire, choice)));
                let (_, other) = others
                    .find(|(choice, other)| other.choice(wire) == *choice && other.is_sensible(wire))?;
                Some((wire, other))
            };
            let Some((wire, next)) = open.into_iter().find_map(mended) else { return wiring };
            settled.push(wire);
            wiring = next;
        }
    }

    fn is_workable(&self, wire: usize, choice: Choice) -> bool {
        let mut was_sensible = self.sensible();
        was_sensible[wire] = true;
        let wiring = self.with(wire, choice).adapted(&was_sensible, &[wire]);
        wiring.choice(wire) == choice && wiring.is_as_sensible(&was_sensible)
    }

    fn is_as_sensible(&self, was_sensible: &[bool]) -> bool {
        was_sensible.iter().enumerate().all(|(wire, was)| !was || self.is_sensible(wire))
    }

    /// Returns the wiring in which one wire has another choice, and no other wire has changed.
    pub fn with(&self, wire: usize, choice: Choice) -> Wiring {
        let (mut wires, to) = (self.drawn.wires.clone(), self.design.wires[wire].to);
        choice.write(
            &mut wires[wire],
            self.design.kind_of(to) == Kind::Cache && !self.design.reads_through(to),
        );
        self.with_wires(wires)
    }
}
