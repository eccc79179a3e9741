//! Which store holds each kind of data. A drawing without kinds divides its rows among its stores by itself. Once
//! requests name kinds, every wire on the way to a store has to name them too, and this module does that in one edit.

use crate::data::{kind, named, set_on_wire, sync_workload_kinds};
use crate::requests::statements;
use crate::{Drawing, Kind};
use serde_json::{Value, json};

/// Parts of names of data that people keep in an object store.
const FILES: [&str; 8] = ["photo", "image", "picture", "video", "media", "file", "blob", "attachment"];

/// The stores of one design, and the wires by which requests reach them.
pub struct Holders {
    drawing: Drawing,
    routes: Vec<(String, String)>,
    pub stores: Vec<String>,
}

impl Holders {
    /// Returns `None` if a design has only one store, or counts views, so that there is nothing to choose.
    pub fn of(scenario: &Value, cluster: usize) -> Option<Holders> {
        let drawing = Drawing::new(scenario["clusters"][cluster]["design"].clone()).with_stated_meanings();
        let means = |wire: (&str, &str), meanings: &[&str]| {
            drawing.said_on(wire, "as").is_some_and(|own| meanings.iter().any(|name| own == name))
        };
        let routes = drawing.wires().into_iter().filter(|wire| means(*wire, &["ask", "own_data", "store"]));
        let routes = Vec::from_iter(routes.map(|(from, to)| (from.to_string(), to.to_string())));
        let is_store = |key: &&str| {
            let mut callers = routes.iter().filter(|(_, to)| to == key).peekable();
            callers.peek().is_some()
                && (drawing.kind(key).is_some_and(|kind| kind.is_store() || kind == Kind::ObjectStore)
                    || callers.any(|(from, to)| means((from, to), &["store"])))
        };
        let stores = Vec::from_iter(
            drawing.parts().into_iter().map(|part| part.key).filter(is_store).map(String::from),
        );
        (stores.len() > 1 && !drawing.counts_views()).then_some(Holders { drawing, routes, stores })
    }

    fn wires_to<'h>(&'h self, store: &'h str) -> impl Iterator<Item = (&'h str, &'h str)> {
        self.routes.iter().filter(move |(_, to)| to == store).map(|(from, to)| (from.as_str(), to.as_str()))
    }

    /// Returns the store that some wire names a kind of data for.
    pub fn holder_of(&self, kind: &str) -> Option<&String> {
        self.stores
            .iter()
            .find(|store| self.wires_to(store).any(|wire| self.drawing.data_of(wire).contains(&kind)))
    }

    /// Returns the stores that requests reach from a part.
    fn behind(&self, part: &str) -> Vec<&String> {
        let mut parts = vec![part];
        while let Some((_, to)) = self
            .routes
            .iter()
            .find(|(from, to)| parts.contains(&from.as_str()) && !parts.contains(&to.as_str()))
        {
            parts.push(to);
        }
        self.stores.iter().filter(|store| parts.contains(&store.as_str())).collect()
    }

    fn is_derived(&self, store: &str) -> bool {
        self.wires_to(store).all(|wire| self.drawing.said_on(wire, "on").is_some_and(|on| on == "reads"))
    }

    /// Returns the likeliest store of a kind of data: the one that workers fill if no request writes it, an object
    /// store for files, and otherwise the first database or ring.
    fn guess(&self, kind: &str, is_written: bool) -> &String {
        let rank = |store: &&String| match self.drawing.kind(store) {
            _ if self.is_derived(store) => {
                if is_written {
                    4
                } else {
                    1
                }
            }
            Some(Kind::ObjectStore) if FILES.iter().any(|file| kind.contains(file)) => 0,
            Some(Kind::Database | Kind::Ring) => 2,
            _ => 3,
        };
        self.stores.iter().min_by_key(rank).expect("there are several stores")
    }

    /// Names on every wire the kinds of data of the stores behind it.
    fn assign<'h>(&'h self, scenario: &mut Value, cluster: usize, mut held: Vec<(String, &'h String)>) {
        // A store that holds nothing keeps a kind of its own, which no request names.
        held.retain(|(name, store)| *name != kind(store));
        let idle =
            Vec::from_iter(self.stores.iter().filter(|store| held.iter().all(|(_, own)| own != store)));
        held.extend(idle.into_iter().map(|store| (kind(store), store)));
        let kinds = |stores: &[&String]| {
            Vec::from_iter(held.iter().filter(|(_, store)| stores.contains(store)).map(|(kind, _)| kind))
        };
        let mut design = self.drawing.design().clone();
        for (from, to) in &self.routes {
            let (own, ways) =
                (self.behind(to), self.routes.iter().filter(|(caller, _)| caller == from).count());
            let is_only_way = ways == 1 && !self.stores.contains(to);
            set_on_wire(
                &mut design,
                (from, to),
                "data",
                (!is_only_way && !own.is_empty()).then(|| json!(kinds(&own))),
            );
            if self.drawing.kind(to) == Some(Kind::Cdn) && !is_only_way {
                set_on_wire(&mut design, (from, to), "on", Some("reads".into()));
            }
        }
        for wire @ (from, to) in self.drawing.wires() {
            let means = |wire: (&str, &str), name: &str| {
                self.drawing.said_on(wire, "as").is_some_and(|own| own == name)
            };
            if let Some(store) = self.stores.iter().find(|store| *store == to && means(wire, "derive")) {
                set_on_wire(&mut design, wire, "into", kinds(&[store]).first().map(|kind| json!(kind)));
            }
            // A request that writes to two stores announces itself once.
            let main =
                self.routes.iter().find(|(caller, store)| caller == from && means((caller, store), "ask"));
            if let Some((_, store)) =
                main.filter(|_| means(wire, "notify") && self.drawing.said_on(wire, "on").is_none())
            {
                set_on_wire(
                    &mut design,
                    wire,
                    "data",
                    Some(json!(kinds(&self.behind(store)))).filter(|kinds| kinds[0].is_string()),
                );
            }
        }
        scenario["clusters"][cluster]["design"] = design;
        // Otherwise a kind that stood for an idle store would stay.
        if let Some(Value::Object(known)) = scenario.pointer_mut("/workload/data") {
            known.retain(|name, _| {
                held.iter().any(|(own, _)| own == name)
                    || self.stores.iter().all(|store| kind(store) != *name)
            });
        }
        sync_workload_kinds(scenario);
    }

    /// Returns each kind of data that the requests name, with its store or the likeliest one.
    pub fn held(&self, scenario: &Value) -> Vec<(String, &String)> {
        let steps = Vec::from_iter(statements(scenario).flat_map(|(_, steps)| steps));
        let known = scenario["workload"]["data"].as_object().into_iter().flatten().map(|(name, _)| name);
        let holder = |name: &String| {
            let mut own =
                steps.iter().filter(|step| step.rows().into_iter().any(|row| row.data == *name)).peekable();
            let guess = own.peek().is_some().then(|| self.guess(name, own.any(|step| step.is_write())));
            Some((name.clone(), self.holder_of(name).or(guess)?))
        };
        known.filter_map(holder).collect()
    }
}

/// Moves a kind of data to a store.
pub fn hold(scenario: &mut Value, cluster: usize, kind: &str, store: &str) -> Option<()> {
    let holders = Holders::of(scenario, cluster)?;
    let (mut held, store) = (holders.held(scenario), holders.stores.iter().find(|own| *own == store)?);
    held.iter_mut().filter(|(name, _)| name == kind).for_each(|(_, own)| *own = store);
    holders.assign(scenario, cluster, held);
    Some(())
}

/// Gives the kinds of data that requests name to their likeliest stores, in each design that has divided its rows by
/// itself so far. Returns whether there was such a design.
pub fn place_new_kinds(scenario: &mut Value) -> bool {
    let mut has_placed = false;
    for cluster in 0..scenario["clusters"].as_array().map_or(0, Vec::len) {
        let mut wires = scenario["clusters"][cluster]["design"]["wires"].as_array().into_iter().flatten();
        let names_none = wires.all(|wire| named(wire).is_empty());
        let Some(holders) = Holders::of(scenario, cluster) else { continue };
        let divides = holders.routes.iter().any(|(from, to)| {
            holders.drawing.said_on((from, to), "as").is_some_and(|meaning| meaning == "own_data")
                || holders.is_derived(to) && holders.stores.contains(to)
        });
        let held = holders.held(scenario);
        let is_homeless = |(name, _): &(String, &String)| {
            holders.holder_of(name).is_none()
                && holders.stores.iter().all(|store| {
                    holders.wires_to(store).any(|wire| !holders.drawing.data_of(wire).is_empty())
                })
        };
        if !held.is_empty() && (names_none && divides || held.iter().any(is_homeless)) {
            holders.assign(scenario, cluster, held);
            has_placed = true;
        }
    }
    has_placed
}
