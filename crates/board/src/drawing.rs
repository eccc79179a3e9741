//! The `design` section of a scenario, and what people do to its parts and wires.

use super::PARTS_MAX;
use super::kind::{Kind, is_basic};
use super::wire::{go_together, is_way_of_events, leads, may_call, why_not};
use faultline_scenario::meaning::Meaning;
use faultline_texts::text;
use serde_json::{Map, Value};

/// Where the middle of a part stands, from the left and from the top of a [`BOARD`](super::BOARD).
pub type Place = (f32, f32);

/// Longest name of a part, in characters.
pub const NAME_CHARS_MAX: usize = 64;
/// From a part to the one that is put beside it.
const BESIDE: f32 = 170.0;

/// A design that is being drawn.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Drawing {
    design: Value,
}

/// One part of a drawing.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Part<'d> {
    pub key: &'d str,
    pub kind: Kind,
    /// Its settings; what is not there is the simplest.
    pub section: &'d Value,
}

impl Part<'_> {
    /// A name that only repeats the key is no name that somebody gave, and must not become one under another key.
    pub(super) fn section_of_copy(&self) -> Value {
        let mut section = self.section.clone();
        if section["name"] == self.key {
            fields(&mut section).remove("name");
        }
        section
    }
}

/// What came of putting a part on the board.
#[derive(Clone, PartialEq, Debug)]
pub struct Added {
    pub key: String,
    /// Why no wire joins it to the part that it was put beside.
    pub unwired: Option<String>,
}

impl Drawing {
    /// Of the `design` section of a cluster.
    pub fn new(design: Value) -> Drawing {
        Drawing { design }
    }

    pub fn design(&self) -> &Value {
        &self.design
    }

    pub(super) fn design_mut(&mut self) -> &mut Value {
        &mut self.design
    }

    /// In the order of their keys.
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

    /// What people call a part: by the name that it was given, else by its kind.
    pub fn name(&self, key: &str) -> String {
        let Some(part) = self.part(key) else { return key.to_string() };
        let given = part.section["title"].as_str().or(part.section["name"].as_str());
        part.kind.name_of(key, given.unwrap_or_default())
    }

    /// Who calls whom, in order.
    pub fn wires(&self) -> Vec<(&str, &str)> {
        let wires = self.design["wires"].as_array().map_or(&[][..], Vec::as_slice);
        wires.iter().filter_map(ends).collect()
    }

    pub fn has_wire(&self, from: &str, to: &str) -> bool {
        self.wires().contains(&(from, to))
    }

    /// Puts a part on the board. Beside another one it is joined to it, as far as the two can be.
    /// The error says why there can be no other part; nothing has changed then.
    pub fn add(&mut self, kind: Kind, beside: Option<&str>, at: Option<Place>) -> Result<Added, String> {
        if kind.counts_views() {
            return self.add_counting(kind, beside);
        }
        if kind.is_counting() && self.counts_views() {
            return Err(text!("board.has-its-own", part = kind.title()));
        }
        let key = self.put(kind, kind.at_first())?;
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

    /// The whole counting service, in front of the store that it is put beside, or of any.
    fn add_counting(&mut self, wanted: Kind, beside: Option<&str>) -> Result<Added, String> {
        if self.counts_views() {
            return Err(text!("board.one-counting-service").to_string());
        }
        if let Some(part) = self.parts().into_iter().find(|part| part.kind.is_counting()) {
            return Err(text!("board.counting-brings-all", part = self.name(part.key)));
        }
        if self.parts().len() + Kind::COUNTING.len() > PARTS_MAX {
            return Err(text!("board.too-many-parts", most = PARTS_MAX));
        }
        for kind in Kind::COUNTING {
            self.put(kind, Value::Object(Map::new()))?;
        }
        let key = |kind: Kind| kind.key().to_string();
        let is_store = |part: &&Part| part.kind.is_store();
        let store = beside.and_then(|beside| self.part(beside)).filter(|part| is_store(&part));
        let store = store.or_else(|| self.parts().into_iter().find(|part| is_store(&part)));
        let store = store.map(|part| part.key.to_string());
        let mut wires = vec![
            (key(Kind::Collectors), key(Kind::EventLog)),
            (key(Kind::Workers), key(Kind::EventLog)),
            (key(Kind::Workers), key(Kind::ObjectStore)),
            (key(Kind::Readers), key(Kind::ObjectStore)),
        ];
        for caller in [Kind::Workers, Kind::Readers] {
            wires.extend(store.iter().map(|store| (key(caller), store.clone())));
        }
        let users = self.parts().into_iter().filter(|part| part.kind == Kind::Users);
        let users: Vec<String> = users.map(|part| part.key.to_string()).collect();
        for users in users {
            self.keep_wires(|from, _| from != users);
            wires.push((users.clone(), key(Kind::Collectors)));
            wires.push((users, key(Kind::Readers)));
        }
        wires.iter().for_each(|(from, to)| self.push_wire(from, to));
        Ok(Added { key: key(wanted), unwired: None })
    }

    /// Takes a part away, with its wires. Whoever called nobody else calls the first that this part called, if it may.
    /// The parts of the counting service go together.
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

    /// Puts a part like this one on the board. It calls whom this one calls, and load balancers share requests with it.
    /// The error says why there can be no other part; nothing has changed then.
    pub fn duplicate(&mut self, key: &str) -> Result<String, String> {
        let part = self.part(key).ok_or_else(|| text!("board.no-such-part").to_string())?;
        if part.kind.is_counting() && self.counts_views() {
            return Err(text!("board.one-counting-service").to_string());
        }
        let (kind, section) = (part.kind, part.section_of_copy());
        let copy = self.put(kind, section)?;
        self.name_apart(&copy);
        self.set_regions(&copy, &self.regions_of(key));
        if let Some((x, y)) = self.place(key) {
            self.move_to(&copy, (x, y + BESIDE / 2.0));
        }
        let is_shared = |from: &str| self.kind(from) == Some(Kind::LoadBalancer);
        let wires = self.wires().into_iter().filter_map(|(from, to)| match () {
            () if from == key => Some((copy.clone(), to.to_string())),
            () if to == key && is_shared(from) => Some((from.to_string(), copy.clone())),
            () => None,
        });
        let wires: Vec<(String, String)> = wires.collect();
        wires.iter().for_each(|(from, to)| self.push_wire(from, to));
        Ok(copy)
    }

    /// Whether there is a counting service.
    pub fn counts_views(&self) -> bool {
        self.parts().iter().any(|part| part.kind.counts_views())
    }

    /// Lets one part call another. The error says why it can't; nothing has changed then. Workers fetch events from a log, also
    /// for whoever draws the way that events go.
    pub fn wire(&mut self, from: &str, to: &str) -> Result<(), String> {
        let (from, to) = if is_way_of_events(self, from, to) { (to, from) } else { (from, to) };
        if let Some(why) = why_not(self, from, to) {
            return Err(why);
        }
        if self.kind(from) == Some(Kind::Users) && !self.is_further_entry(from, to) {
            self.lead_users(from, to);
        } else {
            self.push_wire(from, to);
        }
        Ok(())
    }

    /// Whether users are to choose between a part and those that they ask already. A part that calls nobody yet, or that leads to
    /// those or from them, takes their place instead.
    fn is_further_entry(&self, users: &str, to: &str) -> bool {
        let can_be_chosen =
            |key: &str| matches!(self.kind(key), Some(Kind::Cdn | Kind::LoadBalancer | Kind::Service));
        let is_beside =
            |asked: &&str| can_be_chosen(asked) && !leads(self, to, asked) && !leads(self, asked, to);
        can_be_chosen(to) && !self.called(to).is_empty() && self.called(users).iter().all(is_beside)
    }

    pub fn unwire(&mut self, from: &str, to: &str) {
        self.keep_wires(|caller, called| (caller, called) != (from, to));
    }

    /// One more of what a part has several of, or one fewer. The error says why not; nothing has changed then.
    pub fn count_by(&mut self, key: &str, step: i64) -> Result<(), String> {
        let (number, least, most) = self.count(key).ok_or_else(|| text!("board.no-count").to_string())?;
        let wanted = number.saturating_add_signed(step);
        let part = self.name(key);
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

    /// Whether a database has copies, and nobody but a person who could make one the primary.
    pub fn waits_for_person(&self, key: &str) -> bool {
        let number = |part: &Part, field: &str| part.section[field].as_u64().unwrap_or_default();
        self.part(key).is_some_and(|part| {
            part.kind == Kind::Database
                && number(&part, "replicas") > 0
                && number(&part, "config_nodes") == 0
                && part.section["replication"] != "raft"
        })
    }

    /// How many a part has of what its buttons + and − change, and the least and the most that it can have.
    pub fn count(&self, key: &str) -> Option<(u64, u64, u64)> {
        let part = self.part(key)?;
        let count = part.kind.count()?;
        let number = |field: &str, usual| part.section[field].as_u64().unwrap_or(usual);
        let is_alone = part.kind == Kind::Workers && !self.counts_views();
        let usual = if is_alone { 1 } else { count.usual };
        let least = count.copies.map_or(count.least, |(field, usual)| number(field, usual).max(count.least));
        Some((number(count.field, usual), least, count.most))
    }

    /// Writes a value into the section of a part: `retries.attempts` is the field of an object.
    pub fn set(&mut self, key: &str, path: &str, value: Value) {
        let Some(kind) = self.kind(key) else { return };
        let section = inner(inner(inner(&mut self.design, "parts"), key), kind.name());
        *path.split('.').fold(section, inner) = value;
    }

    /// Calls a part otherwise; without a name it is called after its kind.
    pub fn rename(&mut self, key: &str, name: &str) {
        let Some(kind) = self.kind(key) else { return };
        let name: String = name.trim().chars().take(NAME_CHARS_MAX).collect();
        let section = fields(inner(inner(inner(&mut self.design, "parts"), key), kind.name()));
        section.remove("title");
        if name.is_empty() {
            section.remove("name");
        } else {
            section.insert("name".to_string(), Value::String(name));
        }
    }

    /// The nodes that have a name of their own on the board, each with that name.
    pub fn node_names(&self) -> Vec<(&str, &str)> {
        let names = self.design["board"]["names"].as_array().into_iter().flatten();
        names.filter_map(|given| given["node"].as_str().zip(given["name"].as_str())).collect()
    }

    /// Where somebody put a part; none if the tidy layout decides.
    pub fn place(&self, key: &str) -> Option<Place> {
        place_of(&self.design["board"]["places"][key])
    }

    pub fn move_to(&mut self, key: &str, place: Place) {
        let places = inner(inner(&mut self.design, "board"), "places");
        fields(places).insert(key.to_string(), written(place));
    }

    /// Lets the tidy layout decide where every part stands.
    pub fn tidy(&mut self) {
        fields(inner(&mut self.design, "board")).remove("places");
    }

    /// Whether a part shows its nodes.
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

    // -----------------------------------------------------------------------

    /// Joins a new part to one that is there: between that and its callers or whom it calls, where this can be.
    fn join(&mut self, new: &str, there: &str) -> Result<(), String> {
        let (Some(kind), Some(other)) = (self.kind(new), self.kind(there)) else { return Ok(()) };
        if matches!(kind, Kind::Cdn | Kind::Queue | Kind::SearchIndex | Kind::ThirdParty) {
            return self.join_further(new, there);
        }
        if other == Kind::Users
            && let Some(asked) = self.called(there).first().map(|asked| asked.to_string())
        {
            return self.join_users(new, there, &asked);
        }
        // A cache writes to a store only if somebody draws that wire.
        let keeps = |kind: Kind| kind.is_store() || kind == Kind::ObjectStore;
        let is_pair = kind == Kind::Cache && keeps(other) || keeps(kind) && other == Kind::Cache;
        if other == Kind::Workers && keeps(kind) {
            self.push_wire(there, new);
            self.lead_readers(there, new);
            return Ok(());
        }
        if other == Kind::Workers && kind == Kind::Cache {
            return self.wire(there, new);
        }
        if (is_basic(other, kind)
            || other == Kind::Cdn && may_call(other, kind) && self.called(there).is_empty())
            && !is_pair
        {
            return self.wire(there, new);
        }
        if kind == Kind::Workers {
            self.join_workers(new, there);
            return Ok(());
        }
        if is_basic(kind, other) && !is_pair {
            let callers = self.callers(there, |caller| match caller {
                Kind::Cdn => may_call(caller, kind),
                _ => caller.is_router() && is_basic(caller, kind),
            });
            self.push_wire(new, there);
            if callers.is_empty() && kind == Kind::Service && self.callers(there, |_| true).len() > 1 {
                return Err(text!("board.second-service", service = self.name(new)));
            }
            for caller in callers {
                self.unwire(&caller, there);
                self.push_wire(&caller, new);
            }
            return Ok(());
        }
        // A cache stands beside the store that it spares: whoever calls one of them calls the other. So does an event log, which
        // takes the writes. A second store is a decision of its own.
        let has_store = |caller: &String| {
            self.called(caller).iter().filter_map(|called| self.kind(called)).any(Kind::is_store)
        };
        let takes_writes = kind == Kind::EventLog && keeps(other);
        let mut callers = self.callers(there, |_| is_pair || takes_writes);
        callers.retain(|caller| {
            self.kind(caller).is_some_and(|caller| is_basic(caller, kind))
                && why_not(self, caller, new).is_none()
                && (!kind.is_store() || !has_store(caller))
        });
        if callers.is_empty() {
            if keeps(kind) && keeps(other) {
                return Err(text!("board.second-store", store = self.name(new)));
            }
            let why = why_not(self, there, new).filter(|_| !is_pair);
            return Err(why.unwrap_or_else(|| text!("board.cache-alone").to_string()));
        }
        callers.iter().for_each(|caller| self.push_wire(caller, new));
        Ok(())
    }

    /// A CDN goes between users and whom they ask. A queue, an index and a provider are called by the part that they are put beside, or else
    /// by the service that is nearest to it.
    fn join_further(&mut self, new: &str, there: &str) -> Result<(), String> {
        let first = |kind: Kind| {
            self.parts().into_iter().find(|part| part.kind == kind).map(|part| part.key.to_string())
        };
        if self.kind(new) == Some(Kind::Cdn) {
            let users = Some(there.to_string())
                .filter(|_| self.kind(there) == Some(Kind::Users))
                .or_else(|| first(Kind::Users));
            if self.kind(there) == Some(Kind::ObjectStore)
                && users.as_ref().is_some_and(|users| !self.has_wire(users, there))
            {
                self.push_wire(new, there);
            }
            let users = users.ok_or_else(|| text!("board.cdn-alone").to_string())?;
            let can_be_origin = |asked: &&str| {
                self.kind(asked)
                    .is_some_and(|asked| may_call(Kind::Cdn, asked) || go_together(asked, Kind::Cdn))
            };
            return if self.called(&users).iter().all(can_be_origin) {
                self.wire(&users, new)
            } else {
                Err(text!("board.cdn-alone").to_string())
            };
        }
        let is_caller = |kind: Kind| matches!(kind, Kind::Service | Kind::Workers);
        let beside = Some(there.to_string()).filter(|_| self.kind(there).is_some_and(is_caller));
        let caller = beside
            .or_else(|| self.callers(there, is_caller).into_iter().next())
            .or_else(|| first(Kind::Service));
        let caller = caller.ok_or_else(|| text!("board.no-caller", part = self.name(new)))?;
        // Workers read their first queue, so somebody else has to fill it.
        let is_channel = |key: &str| self.kind(key).is_some_and(Kind::is_channel);
        let is_read = is_channel(new)
            && self.kind(&caller) == Some(Kind::Workers)
            && !self.called(&caller).into_iter().any(is_channel);
        if let Some(service) = first(Kind::Service).filter(|_| is_read) {
            self.push_wire(&service, new);
        }
        self.wire(&caller, new)
    }

    /// Workers read the log or the queue that they are put beside, or one that nobody reads. They write to the store that they are put beside,
    /// and where those read who write to the log.
    fn join_workers(&mut self, workers: &str, there: &str) {
        let is_store = |key: &&str| self.keeps_rows(key);
        let is_unread = |part: &Part| {
            part.kind.is_channel() && self.callers(part.key, |caller| caller == Kind::Workers).is_empty()
        };
        let log = Some(there).filter(|there| self.kind(there).is_some_and(Kind::is_channel));
        let log = log.or_else(|| self.parts().into_iter().find(is_unread).map(|part| part.key));
        let writers = log.map_or_else(Vec::new, |log| self.callers(log, |caller| caller == Kind::Service));
        // A second group would write the same rows again.
        let is_first = log.is_none_or(|log| self.callers(log, |caller| caller == Kind::Workers).is_empty());
        let stores =
            writers.iter().filter(|_| is_first).flat_map(|writer| self.called(writer)).filter(is_store);
        let is_written = |key: &&str| {
            is_store(key) || matches!(self.kind(key), Some(Kind::SearchIndex | Kind::ThirdParty))
        };
        let stores = stores.chain(Some(there).filter(is_written));
        let called: Vec<String> = log.into_iter().chain(stores).map(str::to_string).collect();
        called.iter().for_each(|called| self.push_wire(workers, called));
    }

    /// Whoever writes to the log of some workers, and has no store to read from, reads where they write.
    fn lead_readers(&mut self, workers: &str, store: &str) {
        let logs: Vec<String> = self.called(workers).into_iter().map(str::to_string).collect();
        let writers = logs.iter().flat_map(|log| self.callers(log, |caller| caller == Kind::Service));
        let has_store =
            |writer: &String| self.called(writer).into_iter().any(|called| self.keeps_rows(called));
        let readers: Vec<String> = writers.filter(|writer| !has_store(writer)).collect();
        readers.iter().for_each(|reader| self.push_wire(reader, store));
    }

    fn keeps_rows(&self, key: &str) -> bool {
        self.kind(key).is_some_and(|kind| kind.is_store() || kind == Kind::ObjectStore)
    }

    /// The same beside users who ask somebody already: between the two, or behind whom they ask.
    fn join_users(&mut self, new: &str, users: &str, asked: &str) -> Result<(), String> {
        let (Some(kind), Some(other)) = (self.kind(new), self.kind(asked)) else { return Ok(()) };
        if kind == Kind::Users {
            self.push_wire(new, asked);
        } else if is_basic(Kind::Users, kind) && is_basic(kind, other) {
            self.lead_users(users, new);
        } else if is_basic(other, kind) {
            self.push_wire(asked, new);
        } else {
            return Err(text!("board.one-place", users = self.name(users), asked = self.name(asked)));
        }
        Ok(())
    }

    /// Lets users ask another part. It calls whom they asked before, if it calls nobody yet; so a service is put between
    /// users and a database.
    fn lead_users(&mut self, users: &str, to: &str) {
        let Some(kind) = self.kind(to) else { return };
        let is_left = |asked: &str| !self.kind(asked).is_some_and(|asked| go_together(asked, kind));
        let before: Vec<String> =
            self.called(users).into_iter().filter(|asked| is_left(asked)).map(str::to_string).collect();
        let calls_nobody = self.called(to).is_empty();
        self.keep_wires(|from, called| from != users || !before.iter().any(|before| before == called));
        self.push_wire(users, to);
        for before in before.iter().filter(|_| calls_nobody) {
            if why_not(self, to, before).is_none() {
                self.push_wire(to, before);
            }
        }
    }

    /// Lets those that call nobody but parts that go call the first whom these call, if they may.
    fn bridge(&mut self, gone: &[String]) {
        let stays = |key: &&str| !gone.iter().any(|gone| gone == key);
        let mut wires: Vec<(String, String)> = Vec::new();
        for key in gone {
            for caller in self.callers(key, |_| true).into_iter().filter(|caller| stays(&caller.as_str())) {
                let serves_instead =
                    |other: &&str| stays(other) && self.kind(other) != Some(Kind::Collectors);
                let is_left = !self.called(&caller).iter().any(serves_instead);
                let may = |next: &&str| {
                    self.kind(&caller).zip(self.kind(next)).is_some_and(|(caller, next)| {
                        is_basic(caller, next) || caller == Kind::Cdn && may_call(caller, next)
                    })
                };
                let next = self.called(key).into_iter().filter(stays).find(may);
                if let Some(next) = next.filter(|_| is_left && !wires.iter().any(|(from, _)| *from == caller))
                {
                    wires.push((caller.clone(), next.to_string()));
                }
            }
        }
        wires.iter().for_each(|(from, to)| self.push_wire(from, to));
    }

    /// Whom a part calls, in the order of its wires.
    pub fn called(&self, key: &str) -> Vec<&str> {
        self.wires().into_iter().filter(|(from, _)| *from == key).map(|(_, to)| to).collect()
    }

    /// Those of some kinds that call a part.
    fn callers(&self, key: &str, is_wanted: impl Fn(Kind) -> bool) -> Vec<String> {
        let callers = self.wires().into_iter().filter(|(_, to)| *to == key).map(|(from, _)| from);
        callers.filter(|from| self.kind(from).is_some_and(&is_wanted)).map(str::to_string).collect()
    }

    /// Puts a part where there is room for one more, under a key of its own: `db`, `db-2` …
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

    fn push_wire(&mut self, from: &str, to: &str) {
        // A counting service reaches a database through a query proxy.
        if self.kind(from) == Some(Kind::Readers)
            && self.part(to).is_some_and(|part| {
                part.kind == Kind::Database && part.section["query_proxies"].as_u64().unwrap_or(0) == 0
            })
        {
            self.set(to, "query_proxies", 1.into());
        }
        if self.has_wire(from, to) {
            return;
        }
        // In a file, a service writes every row to each service that it calls. People who draw a second one mean it to have its own.
        let is_service = |key: &str| self.kind(key) == Some(Kind::Service);
        let has_store =
            |key: &str| is_service(key) && self.called(key).into_iter().any(|called| self.keeps_rows(called));
        let gateways = if self.keeps_rows(to) && is_service(from) && !has_store(from) {
            self.callers(from, |kind| kind == Kind::Service)
        } else {
            Vec::new()
        };
        let gateway = Some((from.to_string(), to)).filter(|_| is_service(from) && has_store(to));
        let mut owners: Vec<(String, &str)> =
            gateways.into_iter().map(|gateway| (gateway, from)).chain(gateway).collect();
        owners.retain(|(gateway, own)| {
            self.called(gateway)
                .into_iter()
                .any(|other| other != *own && (has_store(other) || self.keeps_rows(other)))
        });
        let names_data = self.wires().into_iter().any(|wire| !self.data_of(wire).is_empty());
        let wire = [from, to].map(|end| Value::String(end.to_string())).to_vec();
        list(inner(&mut self.design, "wires")).push(Value::Array(wire));
        for (gateway, own) in owners.iter().filter(|_| !names_data) {
            self.set_meaning((gateway, own), Some(Meaning::OwnData));
        }
    }

    fn keep_wires(&mut self, is_kept: impl Fn(&str, &str) -> bool) {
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

/// `["app", "db"]`, or `{"from": "app", "to": "db"}`.
pub(super) fn ends(wire: &Value) -> Option<(&str, &str)> {
    let (from, to) = match wire {
        Value::Array(ends) => (ends.first()?, ends.get(1)?),
        _ => (&wire["from"], &wire["to"]),
    };
    Some((from.as_str()?, to.as_str()?))
}

pub(super) fn place_of(place: &Value) -> Option<Place> {
    Some((place[0].as_f64()? as f32, place[1].as_f64()? as f32))
}

/// In whole units: nobody sees less.
pub(super) fn written((x, y): Place) -> Value {
    Value::Array(vec![Value::from(x as i64), Value::from(y as i64)])
}

/// The fields of an object; whatever else stood there gives way to one.
pub(super) fn fields(value: &mut Value) -> &mut Map<String, Value> {
    if !value.is_object() {
        *value = Value::Object(Map::new());
    }
    value.as_object_mut().expect("it was made an object")
}

/// A field, made if it is missing.
pub(super) fn inner<'v>(around: &'v mut Value, field: &str) -> &'v mut Value {
    fields(around).entry(field).or_insert(Value::Null)
}

pub(super) fn list(value: &mut Value) -> &mut Vec<Value> {
    if !value.is_array() {
        *value = Value::Array(Vec::new());
    }
    value.as_array_mut().expect("it was made a list")
}
