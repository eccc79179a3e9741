//! Changes a part into a related kind, and offers a way to a wire that cannot be drawn.

use super::drawing::{Drawing, fields, inner};
use super::kind::Kind;
use super::wire::may_call;
use faultline_texts::text;
use serde_json::json;

/// Kinds of part that can stand in for each other.
const RELATED: [&[Kind]; 4] = [
    &[Kind::Database, Kind::Ring, Kind::ObjectStore, Kind::Cache, Kind::SearchIndex],
    &[Kind::Queue, Kind::EventLog],
    &[Kind::Cache, Kind::Queue],
    &[Kind::Service, Kind::LoadBalancer, Kind::Cdn],
];

impl Drawing {
    /// Returns the kinds that a part can be changed into without losing a wire.
    pub fn related_kinds(&self, key: &str) -> Vec<Kind> {
        let Some(own) = self.kind(key).filter(|_| !self.counts_views()) else { return Vec::new() };
        let keeps_wires = |kind: &Kind| {
            let kind_of = |end: &str| if end == key { Some(*kind) } else { self.kind(end) };
            let mut wires = self.wires().into_iter().filter(|(from, to)| *from == key || *to == key);
            wires
                .all(|(from, to)| kind_of(from).zip(kind_of(to)).is_some_and(|(from, to)| may_call(from, to)))
        };
        let related = RELATED.into_iter().filter(|kinds| kinds.contains(&own)).flatten().copied();
        related.filter(|kind| *kind != own).filter(keeps_wires).collect()
    }

    /// Changes the kind of a part. It keeps its key, name, place, regions and wires, and gets the new kind's settings.
    pub fn change_kind(&mut self, key: &str, kind: Kind) {
        let Some(old) = self.kind(key) else { return };
        let is_named = self.name(key) != old.name_of(key, "");
        let name = is_named.then(|| self.name(key));
        fields(self.design_mut()).remove("plain_names");
        let section = self.design()["parts"][key][old.name()].clone();
        *inner(inner(self.design_mut(), "parts"), key) = json!({kind.name(): kind.at_first()});
        for field in
            ["tables", "statements"].into_iter().filter(|_| matches!(kind, Kind::Database | Kind::Ring))
        {
            section.get(field).into_iter().for_each(|kept| self.set(key, field, kept.clone()));
        }
        name.iter().for_each(|name| self.rename(key, name));
        self.callers(key, |_| true).iter().for_each(|caller| self.set_caching((caller, key), None));
    }
}

/// An edit that makes a wire possible which the kinds of its two parts forbid.
#[derive(Clone, Debug, PartialEq)]
pub struct Detour {
    from: String,
    to: String,
    way: Way,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Way {
    /// The wire's tail becomes a queue, as Redis often is.
    TailAsQueue,
    Between(Kind),
}

impl Detour {
    /// Returns the detour for a wire that cannot be drawn, if there is one.
    pub fn of(drawing: &Drawing, from: &str, to: &str) -> Option<Detour> {
        let (tail, head) = (drawing.kind(from)?, drawing.kind(to)?);
        let fits = |between: &Kind| may_call(tail, *between) && may_call(*between, head);
        let way = match head {
            _ if from == to || may_call(tail, head) || drawing.counts_views() => return None,
            Kind::Workers if drawing.related_kinds(from).contains(&Kind::Queue) => Way::TailAsQueue,
            _ => Way::Between([Kind::Service, Kind::Queue, Kind::Workers].into_iter().find(fits)?),
        };
        Some(Detour { from: from.to_string(), to: to.to_string(), way })
    }

    /// Returns the label of the button that takes the detour.
    pub fn words(&self, drawing: &Drawing) -> String {
        match self.way {
            Way::TailAsQueue => text!("board.detour.queue", part = drawing.shown_name(&self.from)),
            Way::Between(kind) => text!("board.detour.between", part = kind.title()),
        }
    }

    /// Takes the detour. On error, the drawing may be partly changed.
    pub fn make(&self, drawing: &mut Drawing) -> Result<(), String> {
        match self.way {
            Way::TailAsQueue => {
                drawing.change_kind(&self.from, Kind::Queue);
                drawing.wire(&self.from, &self.to)
            }
            Way::Between(kind) => {
                let between = drawing.put(kind, kind.at_first())?;
                drawing.wire(&self.from, &between).and_then(|()| drawing.wire(&between, &self.to))
            }
        }
    }
}
