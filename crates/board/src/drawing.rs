//! The editable `design` section of a scenario, with the operations on its parts and wires.

use super::PARTS_MAX;
use super::kind::Kind;
use super::wire::why_not;
use faultline_texts::text;
use serde_json::{Map, Value, json};

/// The position of a part's centre, measured from the top left of the [`BOARD`](super::BOARD).
pub type Position = (f32, f32);

/// Longest name of a part, in characters.
pub const NAME_CHARS_MAX: usize = 64;
/// The distance between a part and a new part that is added beside it.
const BESIDE: f32 = 170.0;

/// A design that is being edited on the board, held as JSON.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Drawing {
    design: Value,
}

/// One component of the design being edited, such as a database or a cache.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Part<'d> {
    pub key: &'d str,
    pub kind: Kind,
    /// The part's settings as JSON. Omitted fields default to the simplest setup.
    pub section: &'d Value,
}

impl Part<'_> {
    /// Returns the settings for a copy of this component. A display name that only repeats the key is
    /// dropped, because it would look user-chosen under the copy's key.
    pub(super) fn section_of_copy(&self) -> Value {
        let mut section = self.section.clone();
        if section["name"] == self.key {
            fields(&mut section).remove("name");
        }
        section
    }
}

/// The result of adding a part to the board.
#[derive(Clone, PartialEq, Debug)]
pub struct Added {
    pub key: String,
    /// Why the new part could not be wired to the part that it was added beside; `None` if there was no
    /// problem.
    pub unwired: Option<String>,
}

/// Returns the display name of a part whose `name` another part has too: *Orders* for an unnamed part with
/// the key `orders`, or *Posts (db-2)* for a named one.
pub fn distinct_name(kind: Kind, key: &str, name: &str) -> String {
    match key.split_at_checked(1) {
        _ if name != kind.title() => format!("{} ({key})", faultline_texts::name(name)),
        Some((first, rest)) if key != kind.key() => first.to_uppercase() + rest,
        _ => name.to_string(),
    }
}

impl Drawing {
    /// Creates a drawing from the `design` section of a cluster.
    pub fn new(design: Value) -> Drawing {
        Drawing { design }
    }

    pub fn design(&self) -> &Value {
        &self.design
    }

    pub(super) fn design_mut(&mut self) -> &mut Value {
        &mut self.design
    }

    /// Returns the drawing's parts, ordered by key.
    pub fn parts(&self) -> Vec<Part<'_>> {
        let Some(parts) = self.design["parts"].as_object() else { return Vec::new() };
        parts.iter().filter_map(|(key, part)| part_of(key, part)).collect()
    }

    pub fn part(&self, key: &str) -> Option<Part<'_>> {
        let (key, part) = self.design["parts"].as_object()?.get_key_value(key)?;
        part_of(key, part)
    }

    pub fn kind(&self, key: &str) -> Option<Kind> {
        Some(part_of(key, &self.design["parts"][key])?.kind)
    }

    /// Returns a part's display name: its given name, or else a name made from its kind.
    pub fn name(&self, key: &str) -> String {
        let Some(part) = self.part(key) else { return key.to_string() };
        let given = part.section["title"].as_str().or(part.section["name"].as_str());
        part.kind.name_of(key, given.unwrap_or_default())
    }

    /// Returns a part's [`name`](Self::name) in the current language, made distinct if another part has
    /// the same. Text fields and files keep the name itself.
    pub fn shown_name(&self, key: &str) -> String {
        let name = self.name(key);
        let is_shared = self.parts().iter().any(|other| other.key != key && self.name(other.key) == name);
        match self.kind(key).filter(|_| is_shared) {
            Some(kind) => distinct_name(kind, key, &name),
            None => faultline_texts::name(&name).to_string(),
        }
    }

    /// Returns the drawing's wires as pairs of part keys (from, to), in file order.
    pub fn wires(&self) -> Vec<(&str, &str)> {
        let wires = self.design["wires"].as_array().map_or(&[][..], Vec::as_slice);
        wires.iter().filter_map(ends).collect()
    }

    pub fn has_wire(&self, from: &str, to: &str) -> bool {
        self.wires().contains(&(from, to))
    }

    /// Adds a part to the board, and wires it to the part `beside` if possible. On error, the drawing is
    /// unchanged.
    pub fn add(&mut self, kind: Kind, beside: Option<&str>, at: Option<Position>) -> Result<Added, String> {
        self.add_prepared(kind, beside, at, |_, _| {})
    }

    /// Adds a part like [`Drawing::add`]. `prepare` gets its key, and sets it up before it is wired.
    pub fn add_prepared(
        &mut self,
        kind: Kind,
        beside: Option<&str>,
        at: Option<Position>,
        prepare: impl FnOnce(&mut Drawing, &str),
    ) -> Result<Added, String> {
        if kind.counts_views() {
            return self.add_counting(kind, beside);
        }
        if kind.is_counting() && self.counts_views() {
            return Err(text!("board.has-its-own", part = kind.title()));
        }
        let key = self.put(kind, kind.at_first())?;
        prepare(self, &key);
        let place = at.or_else(|| beside.and_then(|beside| self.place(beside)).map(|(x, y)| (x + BESIDE, y)));
        if let Some(place) = place {
            self.move_to(&key, place);
        }
        // The first store is the one that a counting service has waited for.
        if kind.is_store()
            && self.counts_views()
            && self.parts().iter().filter(|part| part.kind.is_store()).count() == 1
        {
            let callers =
                self.parts().into_iter().filter(|part| matches!(part.kind, Kind::Workers | Kind::Readers));
            let callers: Vec<String> = callers.map(|part| part.key.to_string()).collect();
            callers.iter().for_each(|caller| self.push_wire(caller, &key));
            return Ok(Added { key, unwired: None });
        }
        let unwired = beside.and_then(|beside| self.join(&key, beside).err());
        Ok(Added { key, unwired })
    }

    /// Removes a component and its wires. A caller left without a target is wired to the first suitable
    /// component that the removed one called. A view-counting service is removed as a whole.
    pub fn remove(&mut self, key: &str) {
        let Some(kind) = self.kind(key) else { return };
        let go_together = kind.is_counting() && self.counts_views();
        let goes = |part: &Part| part.key == key || go_together && part.kind.is_counting();
        let gone: Vec<String> =
            self.parts().into_iter().filter(goes).map(|part| part.key.to_string()).collect();
        self.bridge(&gone);
        for key in &gone {
            fields(inner(&mut self.design, "parts")).remove(key);
            fields(inner(inner(&mut self.design, "board"), "places")).remove(key);
            self.set_regions(key, "");
        }
        let is_gone = |key: &str| gone.iter().any(|gone| gone == key);
        self.keep_wires(|from, to| !is_gone(from) && !is_gone(to));
        self.list_open(|open| open.retain(|key| !is_gone(key)));
    }

    /// Duplicates a part, and returns the copy's key. The copy calls and consumes the same parts as the
    /// original, and load balancers route to both. On error, the drawing is unchanged.
    pub fn duplicate(&mut self, key: &str) -> Result<String, String> {
        let part = self.part(key).ok_or_else(|| text!("board.no-such-part").to_string())?;
        if part.kind.is_counting() && self.counts_views() {
            return Err(text!("board.one-counting-service").to_string());
        }
        let (kind, section) = (part.kind, part.section_of_copy());
        let copy = self.put(kind, section)?;
        self.make_name_unique(&copy);
        self.set_regions(&copy, &self.regions_of(key));
        if let Some((x, y)) = self.place(key) {
            self.move_to(&copy, (x, y + BESIDE / 2.0));
        }
        let is_shared = |from: Kind| from == Kind::LoadBalancer || from.is_channel();
        let stated = self.with_stated_meanings();
        for (from, to) in self.clone().wires() {
            let model = stated.written_wire((from, to));
            if from == key {
                self.push_wire_like((&copy, to), model);
            } else if to == key && self.kind(from).is_some_and(is_shared) {
                self.push_wire_like((from, &copy), model);
            }
        }
        Ok(copy)
    }

    /// Returns whether the design includes a service that counts video views.
    pub fn counts_views(&self) -> bool {
        self.parts().iter().any(|part| part.kind.counts_views())
    }

    /// Adds a wire between two parts. If the wire is not allowed, returns the reason and leaves the drawing
    /// unchanged.
    pub fn wire(&mut self, from: &str, to: &str) -> Result<(), String> {
        if let Some(why) = why_not(self, from, to) {
            return Err(why);
        }
        self.push_wire(from, to);
        Ok(())
    }

    /// Returns the logs and queues that a group of workers consumes: those with a wire to the workers, or
    /// else the first that the workers have a wire to.
    pub fn sources_of(&self, workers: &str) -> Vec<String> {
        let drawn = self.callers(workers, Kind::is_channel);
        let called = self.called(workers).into_iter().find(|to| self.kind(to).is_some_and(Kind::is_channel));
        if drawn.is_empty() { called.into_iter().map(str::to_string).collect() } else { drawn }
    }

    pub fn unwire(&mut self, from: &str, to: &str) {
        self.keep_wires(|caller, called| (caller, called) != (from, to));
    }

    /// Changes a part's number of nodes or replicas by `step`. Fails, without changes, if the result is out
    /// of range.
    pub fn count_by(&mut self, key: &str, step: i64) -> Result<(), String> {
        let (number, least, most) = self.count(key).ok_or_else(|| text!("board.no-count").to_string())?;
        let wanted = number.saturating_add_signed(step);
        let part = self.shown_name(key);
        if wanted > most {
            return Err(text!("board.at-most", part, most));
        }
        let Some(count) = self.kind(key).and_then(Kind::count) else { return Ok(()) };
        if step < 0 && (wanted < least || number == 0) {
            return Err(match count.copies {
                Some(_) if least > 1 => text!("board.as-many-as-copies", part, least),
                _ if least == 0 => text!("board.no-copy-left", part),
                _ => text!("board.only-one", part),
            });
        }
        self.set(key, count.field, Value::from(wanted));
        Ok(())
    }

    /// Sets a part's number of nodes or replicas from typed text. On error, the drawing is unchanged.
    pub fn count_as_typed(&mut self, key: &str, typed: &str) -> Result<(), String> {
        let (number, least, most) = self.count(key).ok_or_else(|| text!("board.no-count").to_string())?;
        let wanted = typed.trim().parse::<u32>().map_err(|_| text!("board.count-refused", least, most))?;
        self.count_by(key, i64::from(wanted) - number as i64)
    }

    /// Returns whether a database has replicas but no automatic failover, so that an operator must promote a
    /// replica.
    pub fn waits_for_person(&self, key: &str) -> bool {
        let number = |part: &Part, field: &str| part.section[field].as_u64().unwrap_or_default();
        self.part(key).is_some_and(|part| {
            part.kind == Kind::Database
                && number(&part, "replicas") > 0
                && number(&part, "config_nodes") == 0
                && part.section["replication"] != "raft"
        })
    }

    /// Returns the current, minimum and maximum value of the count that a part's + and − buttons change.
    pub fn count(&self, key: &str) -> Option<(u64, u64, u64)> {
        let part = self.part(key)?;
        let count = part.kind.count()?;
        let number = |field: &str, usual| part.section[field].as_u64().unwrap_or(usual);
        let is_alone = part.kind == Kind::Workers && !self.counts_views();
        let usual = if is_alone { 1 } else { count.usual };
        let least = count.copies.map_or(count.least, |(field, usual)| number(field, usual).max(count.least));
        Some((number(count.field, usual), least, count.most))
    }

    /// Sets a value in a part's settings. `path` is dotted for nested fields, such as `retries.attempts`.
    pub fn set(&mut self, key: &str, path: &str, value: Value) {
        let Some(kind) = self.kind(key) else { return };
        let section = inner(inner(inner(&mut self.design, "parts"), key), kind.name());
        *path.split('.').fold(section, inner) = value;
    }

    /// Renames a part. An empty name restores the default, which is made from the part's kind.
    pub fn rename(&mut self, key: &str, name: &str) {
        let Some(kind) = self.kind(key) else { return };
        let mut name: String = name.trim().chars().take(NAME_CHARS_MAX).collect();
        // In a file, a name that equals the key stands for no name. The space is not shown.
        if name == key {
            name.push(' ');
        }
        let section = fields(inner(inner(inner(&mut self.design, "parts"), key), kind.name()));
        section.remove("title");
        if name.is_empty() {
            section.remove("name");
        } else {
            section.insert("name".to_string(), Value::String(name));
        }
    }

    /// Returns the nodes that have a custom display name on the board, each with that name.
    pub fn node_names(&self) -> Vec<(&str, &str)> {
        let names = self.design["board"]["names"].as_array().into_iter().flatten();
        names.filter_map(|given| given["node"].as_str().zip(given["name"].as_str())).collect()
    }

    /// Returns the position at which the user placed a part; `None` if automatic layout decides.
    pub fn place(&self, key: &str) -> Option<Position> {
        place_of(&self.design["board"]["places"][key])
    }

    pub fn move_to(&mut self, key: &str, place: Position) {
        let places = inner(inner(&mut self.design, "board"), "places");
        fields(places).insert(key.to_string(), written(place));
    }

    /// Clears all manual positions, so that every part is laid out automatically.
    pub fn tidy(&mut self) {
        fields(inner(&mut self.design, "board")).remove("places");
    }

    /// Returns whether a part is expanded to show its nodes.
    pub fn is_open(&self, key: &str) -> bool {
        let open = self.design["board"]["open"].as_array();
        open.is_some_and(|open| open.iter().any(|open| open == key))
    }

    pub fn open(&mut self, key: &str, is_open: bool) {
        self.list_open(|open| {
            open.retain(|other| other != key);
            if is_open {
                open.push(key.to_string());
            }
        });
    }

    /// Returns the keys of the parts that a part calls, in wire order.
    pub fn called(&self, key: &str) -> Vec<&str> {
        self.wires().into_iter().filter(|(from, _)| *from == key).map(|(_, to)| to).collect()
    }

    /// Returns the keys of a part's callers whose kind `is_wanted` accepts.
    pub(super) fn callers(&self, key: &str, is_wanted: impl Fn(Kind) -> bool) -> Vec<String> {
        let callers = self.wires().into_iter().filter(|(_, to)| *to == key).map(|(from, _)| from);
        callers.filter(|from| self.kind(from).is_some_and(&is_wanted)).map(str::to_string).collect()
    }

    /// Inserts an unwired part under a fresh key (`db`, `db-2` …), and returns the key. Fails if the design
    /// is full.
    pub(super) fn put(&mut self, kind: Kind, section: Value) -> Result<String, String> {
        if self.parts().iter().any(|part| part.kind == kind) {
            // Nodes of two parts cannot be called the same.
            fields(&mut self.design).remove("plain_names");
        }
        let parts = fields(inner(&mut self.design, "parts"));
        if parts.len() >= PARTS_MAX {
            return Err(text!("board.too-many-parts", most = PARTS_MAX));
        }
        let mut key = kind.key().to_string();
        let mut number = 1;
        while parts.contains_key(&key) {
            number += 1;
            key = format!("{}-{number}", kind.key());
        }
        let mut part = Map::new();
        part.insert(kind.name().to_string(), section);
        parts.insert(key.clone(), Value::Object(part));
        Ok(key)
    }

    pub(super) fn push_wire(&mut self, from: &str, to: &str) {
        // A counting service reaches a database through a query proxy.
        if self.kind(from) == Some(Kind::Readers)
            && self.part(to).is_some_and(|part| {
                part.kind == Kind::Database && part.section["query_proxies"].as_u64().unwrap_or(0) == 0
            })
        {
            self.set(to, "query_proxies", 1.into());
        }
        if !self.has_wire(from, to) {
            list(inner(&mut self.design, "wires")).push(json!([from, to]));
        }
    }

    /// Adds a wire that has the meaning and the options of another.
    pub(super) fn push_wire_like(&mut self, (from, to): (&str, &str), model: &Value) {
        self.push_wire(from, to);
        let added =
            list(inner(&mut self.design, "wires")).last_mut().filter(|wire| ends(wire) == Some((from, to)));
        if let Some(added) = added.filter(|_| model.is_object()) {
            *added = model.clone();
            (added["from"], added["to"]) = (from.into(), to.into());
        }
    }

    /// Returns a wire as the file has it; null if there is no such wire.
    pub(super) fn written_wire(&self, wire: (&str, &str)) -> &Value {
        let mut wires = self.design["wires"].as_array().into_iter().flatten();
        wires.find(|other| ends(other) == Some(wire)).unwrap_or(&Value::Null)
    }

    pub(super) fn keep_wires(&mut self, is_kept: impl Fn(&str, &str) -> bool) {
        let wires = list(inner(&mut self.design, "wires"));
        wires.retain(|wire| ends(wire).is_some_and(|(from, to)| is_kept(from, to)));
    }

    fn list_open(&mut self, change: impl FnOnce(&mut Vec<String>)) {
        let open = inner(inner(&mut self.design, "board"), "open");
        let mut keys: Vec<String> =
            list(open).iter().filter_map(|key| key.as_str().map(str::to_string)).collect();
        change(&mut keys);
        *open = Value::Array(keys.into_iter().map(Value::String).collect());
    }
}

fn part_of<'d>(key: &'d str, part: &'d Value) -> Option<Part<'d>> {
    let (kind, section) = super::kind::kind_and_section(part)?;
    Some(Part { key, kind, section })
}

/// Returns the two part keys of a wire, which is written as `["app", "db"]` or `{"from": "app", "to": "db"}`.
pub(super) fn ends(wire: &Value) -> Option<(&str, &str)> {
    let (from, to) = match wire {
        Value::Array(ends) => (ends.first()?, ends.get(1)?),
        _ => (&wire["from"], &wire["to"]),
    };
    Some((from.as_str()?, to.as_str()?))
}

pub(super) fn place_of(place: &Value) -> Option<Position> {
    Some((place[0].as_f64()? as f32, place[1].as_f64()? as f32))
}

/// Converts a position to JSON, truncated to whole units because smaller differences are invisible.
pub(super) fn written((x, y): Position) -> Value {
    Value::Array(vec![Value::from(x as i64), Value::from(y as i64)])
}

/// Returns a JSON value's fields, first replacing the value with an empty object if it is not an object.
pub(super) fn fields(value: &mut Value) -> &mut Map<String, Value> {
    if !value.is_object() {
        *value = Value::Object(Map::new());
    }
    value.as_object_mut().expect("it was made an object")
}

/// Returns a field of a JSON object, inserting null if the field is missing.
pub(super) fn inner<'v>(around: &'v mut Value, field: &str) -> &'v mut Value {
    fields(around).entry(field).or_insert(Value::Null)
}

pub(super) fn list(value: &mut Value) -> &mut Vec<Value> {
    if !value.is_array() {
        *value = Value::Array(Vec::new());
    }
    value.as_array_mut().expect("it was made a list")
}
