//! A drawn design: what its parts are called, who may call whom, and that everybody who asks can get an answer.

use super::aggregation::gets_additions;
use super::clusters::machine;
use super::events::asks_for;
use super::{Checked, gossip_ring, sharded_sql};
use crate::design::{Content, Design};
use crate::error::{ScenarioError, shortened};
use crate::kind::Kind;
use crate::kind::may_call;
use crate::limits::{DATA_MAX, PART_CHARS_MAX, PARTS_MAX};
use crate::prices::PriceSheet;
use crate::schema::{Caching, DesignSection, PartSection, ReadFrom, Scenario, SqlSection, VersionsMode};
use faultline_workload::steps::Act;
use std::collections::BTreeSet;

/// Checks a design by itself; `path` is where it stands.
pub(super) fn check(path: &str, scenario: &Scenario, design: &DesignSection, prices: &PriceSheet) -> Checked {
    if design.parts.len() > PARTS_MAX {
        let problem = format!("has {} parts; at most {PARTS_MAX} are allowed", design.parts.len());
        return Err(ScenarioError::wrong(format!("{path}.parts"), problem));
    }
    for (key, part) in &design.parts {
        name(&format!("{path}.parts"), "a part", "db-2", key)?;
        let at = format!("{path}.parts.{key}.{}", part.kind());
        match part {
            PartSection::Database(sql) => database(&at, sql, prices)?,
            PartSection::Ring(ring) => gossip_ring::check(&at, scenario, ring, prices)?,
            // `service.rs` checks their machines.
            _ if part.kind().is_counting() => {}
            _ => {
                if let Some(own) = part.section().host().machine {
                    machine(&format!("{at}.machine"), own, prices)?;
                }
            }
        }
    }
    counting(path, design)?;
    wires(path, scenario, design)
}

/// Checks that every part that asks gets somewhere. `built` is the same design with the meanings of its wires.
pub(super) fn reach(path: &str, scenario: &Scenario, design: &DesignSection, built: &Design) -> Checked {
    let known = Known { path, design, built };
    design.parts.iter().try_for_each(|(key, part)| known.reaches(key, part, scenario))
}

/// Lower-case letters, digits and hyphens, a letter first.
pub(super) fn name(path: &str, what: &str, such_as: &str, key: &str) -> Checked {
    let is_right = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    let begins = key.bytes().next().is_some_and(|first| first.is_ascii_lowercase());
    if begins && key.len() <= PART_CHARS_MAX && key.bytes().all(is_right) && !key.ends_with('-') {
        return Ok(());
    }
    let problem = format!(
        "has {what} called \"{}\"; its name must be lower-case letters, digits and hyphens, a letter first, at most \
         {PART_CHARS_MAX} characters, such as {such_as}",
        shortened(key)
    );
    Err(ScenarioError::wrong(path, problem))
}

/// What only proxies of a database can do.
fn database(at: &str, sql: &SqlSection, prices: &PriceSheet) -> Checked {
    sharded_sql::check(at, sql, prices)?;
    let wrong = |field: &str, problem: &str| Err(ScenarioError::wrong(format!("{at}.{field}"), problem));
    if sql.service.is_some() {
        return wrong("service", "is a counting service inside of a database; draw its parts beside it");
    }
    if !sql.placement.is_empty() {
        return wrong("placement", "stands inside of a part; it must stand beside `parts`, in the design");
    }
    if sql.config_nodes == 0 && sql.spare_shards > 0 {
        return wrong("spare_shards", "needs somebody who moves keys there; give `config_nodes` 1 or 3");
    }
    Ok(())
}

/// The parts of a counting service come together, each once.
fn counting(path: &str, design: &DesignSection) -> Checked {
    let mut kinds = Vec::new();
    let is_there = |kind: Kind| design.parts.values().any(|part| part.kind() == kind);
    // Without these, the others are parts on their own.
    if !is_there(Kind::Collectors) && !is_there(Kind::Readers) {
        return Ok(());
    }
    for (key, part) in design.parts.iter().filter(|(_, part)| part.kind().is_counting()) {
        if kinds.contains(&part.kind()) {
            let problem =
                format!("is another {}; a counting service has each of its parts once", part.kind());
            return Err(ScenarioError::wrong(format!("{path}.parts.{key}"), problem));
        }
        kinds.push(part.kind());
    }
    if kinds.is_empty() || kinds.len() == Kind::COUNTING.len() {
        return Ok(());
    }
    let missing = Kind::COUNTING.into_iter().filter(|kind| !kinds.contains(kind));
    let missing: Vec<&str> = missing.map(Kind::name).collect();
    let problem = format!(
        "have a part of a counting service, which also needs {}; add what is missing, or take the others out",
        missing.join(", ")
    );
    Err(ScenarioError::wrong(format!("{path}.parts"), problem))
}

/// Every wire leads from a part to another, and one may call the other.
fn wires(path: &str, scenario: &Scenario, design: &DesignSection) -> Checked {
    for (index, wire) in design.wires.iter().enumerate() {
        let at = format!("{path}.wires[{index}]");
        let part = |field: &str, key: &str| {
            design.parts.get(key).ok_or_else(|| {
                let possible = design.parts.keys().cloned().collect();
                ScenarioError::unknown(format!("{at}.{field}"), "part", key, possible)
            })
        };
        let (from, to) = (part("from", &wire.from)?, part("to", &wire.to)?);
        let wrong = |problem: String| Err(ScenarioError::wrong(&at, problem));
        let (caller, called) = (&wire.from, &wire.to);
        if caller == called {
            return wrong(format!("leads from {caller} to itself; it must lead to another part"));
        }
        if design.wires[..index].iter().any(|other| (&other.from, &other.to) == (caller, called)) {
            return wrong(format!("is a second wire from {caller} to {called}; one is enough"));
        }
        if let Some(right) = who_is_called(from, to) {
            return wrong(format!("leads from {caller} to {called}, which has no meaning: {right}"));
        }
        let data = &scenario.workload.data;
        if let Some(kind) = wire.data.iter().find(|kind| !data.contains_key(*kind)) {
            if data.is_empty() {
                return wrong(format!(
                    "is for {}, and `workload.data` has no kinds of data; name them there: {{\"{}\": {{}}, \"others\": {{}}}}",
                    shortened(kind),
                    shortened(kind)
                ));
            }
            let possible = data.keys().cloned().collect();
            return Err(ScenarioError::unknown(format!("{at}.data"), "kind of data", kind, possible));
        }
        if wire.cache.is_some() && !matches!(to, PartSection::Cache(_)) {
            return wrong(format!("says what is done with a cache, and {called} is none; leave `cache` out"));
        }
    }
    Ok(())
}

/// What would be right, if one part may not call another.
fn who_is_called(from: &PartSection, to: &PartSection) -> Option<&'static str> {
    let right = match from.kind() {
        Kind::Database if may_call(to.kind(), Kind::Database) => {
            "a database calls nobody; draw the wire the other way"
        }
        Kind::Queue if to.kind() == Kind::Queue => {
            "a queue keeps its dead letters itself, after `deliveries_max`; to pass messages on, put workers between the two"
        }
        kind if kind.is_channel() && to.kind().is_channel() => {
            "to pass events on, put workers between the two"
        }
        kind => kind.spec().wire_hint,
    };
    let is_turned = may_call(to.kind(), from.kind());
    let right = if right.ends_with("the other way") && !is_turned {
        "neither calls the other; let a service or workers call both"
    } else {
        right
    };
    (!may_call(from.kind(), to.kind())).then_some(right)
}

struct Known<'a> {
    path: &'a str,
    design: &'a DesignSection,
    built: &'a Design,
}

impl<'a> Known<'a> {
    fn called_by(&self, key: &str) -> impl Iterator<Item = (&'a String, &'a PartSection)> {
        let (parts, key) = (&self.design.parts, key.to_string());
        let own = self.design.wires.iter().filter(move |wire| wire.from == key);
        own.filter_map(|wire| parts.get_key_value(&wire.to))
    }

    fn wrong(&self, key: &str, problem: String) -> Checked {
        Err(ScenarioError::wrong(format!("{}.parts.{key}", self.path), problem))
    }

    /// Whether a part that asks gets somewhere.
    fn reaches(&self, key: &str, part: &PartSection, scenario: &Scenario) -> Checked {
        match part {
            PartSection::Users(_) => self.users(key, scenario),
            PartSection::LoadBalancer(_) | PartSection::Cdn(_)
                if self.called_by(key).all(|(_, called)| called.kind() == Kind::Cache) =>
            {
                self.wrong(key, "passes requests on to nobody: draw a wire from it to a service".to_string())
            }
            PartSection::Service(_) => self.service(key, scenario),
            PartSection::Cache(_) => self.cache(key, scenario),
            _ => Ok(()),
        }
    }

    fn users(&self, key: &str, scenario: &Scenario) -> Checked {
        // A CDN before the readers stands for them.
        let origin = |(key, part): (&'a String, &'a PartSection)| {
            let mut behind = self.called_by(key).filter(|_| part.kind() == Kind::Cdn);
            behind.find(|(_, origin)| origin.kind() == Kind::Readers).unwrap_or((key, part))
        };
        let called: Vec<_> = self.called_by(key).map(origin).collect();
        let counts = |part: &PartSection| part.kind().counts_views();
        match called.as_slice() {
            [] => {
                let right = "draw a wire from them to a service or a store";
                self.wrong(key, format!("reach nothing: {right}"))
            }
            [(_, one)] if !counts(one) => Ok(()),
            _ if called.iter().all(|(_, part)| !counts(part)) => {
                called.iter().try_for_each(|(store, part)| self.one_of_several(key, store, part, scenario))
            }
            [(_, one), (_, other)] if counts(one) && counts(other) && one.kind() != other.kind() => Ok(()),
            [(only, _)] => self.wrong(
                key,
                format!(
                    "reach {only} alone; views go to collectors, and counts come from readers: wire both"
                ),
            ),
            [(one, _), (other, _), ..] => self.wrong(
                key,
                format!("reach {one} and {other}; views go to collectors, and counts come from readers: wire them to these two alone"),
            ),
        }
    }

    /// Users with several wires have no driver for a store: any node that they call has to be able to answer.
    fn one_of_several(&self, users: &str, key: &str, part: &PartSection, scenario: &Scenario) -> Checked {
        let problem = match part {
            PartSection::Database(sql)
                if sql.query_proxies == 0
                    && (sql.shard_count_in_all() > 1 || sql.replicas > 0 || sql.shard_proxies > 0) =>
            {
                "is one of several parts that {users} call, so they cannot know which of its servers to ask: set `query_proxies` to 1"
            }
            PartSection::Ring(ring)
                if matches!(ring.versions, VersionsMode::Siblings | VersionsMode::CompareAndSet)
                    || ring.versions == VersionsMode::LastWriteWins
                        && gets_additions(self.built, key, scenario) =>
            {
                "is one of several parts that {users} call, and with its `versions` they would have to read before they write: let them call only this part"
            }
            _ => return Ok(()),
        };
        self.wrong(key, problem.replace("{users}", users))
    }

    fn service(&self, key: &str, scenario: &Scenario) -> Checked {
        let called: Vec<_> = self.called_by(key).collect();
        let callers = self.design.wires.iter().filter(|wire| wire.to == key);
        // For another service or for workers, it can be enough that it computes.
        let mut callers = callers.filter_map(|wire| self.design.parts.get(&wire.from)).map(PartSection::kind);
        let is_balanced_for_others = |kind: Kind| kind == Kind::LoadBalancer && !self.serves_users(key);
        if called.is_empty()
            && !callers
                .any(|kind| matches!(kind, Kind::Service | Kind::Workers) || is_balanced_for_others(kind))
        {
            let problem = "has nowhere to keep data: draw a wire from it to a store, or to another service";
            return self.wrong(key, problem.to_string());
        }
        called.into_iter().try_for_each(|(store, part)| self.can_call(key, (store, part), scenario))
    }

    /// Whether a service or a cache can use a ring with its kind of versions.
    fn can_call(&self, key: &str, (store, part): (&str, &PartSection), scenario: &Scenario) -> Checked {
        let PartSection::Ring(ring) = part else { return Ok(()) };
        let problem = match ring.versions {
            VersionsMode::Siblings => {
                "keeps siblings, and a service cannot tell which of them is right (users who call a ring directly merge them)"
            }
            VersionsMode::CompareAndSet if scenario.workload.requests.is_empty() => {
                "sets on a condition, which a service does only as a step of `workload.requests`"
            }
            VersionsMode::LastWriteWins if gets_additions(self.built, store, scenario) => {
                "keeps the last write, and `workload.counts` adds to rows: two services would overwrite each other (to see \
                     that, leave `counts` out and let `workload.requests` read a row and then write it)"
            }
            _ => return Ok(()),
        };
        let problem = format!("calls {store}, which {problem}; choose other `versions` for {store}");
        self.wrong(key, problem)
    }

    /// A cache that writes behind has one store, and every write to that comes through it.
    fn cache(&self, key: &str, scenario: &Scenario) -> Checked {
        let stores: Vec<_> = self.called_by(key).collect();
        let callers: Vec<_> = self.design.wires.iter().filter(|wire| wire.to == key).collect();
        let (store, kind) = match stores.as_slice() {
            [] if callers.iter().any(|wire| wire.cache == Some(Caching::WriteBehind)) => {
                let problem = "writes behind to nobody: draw a wire from it to a store";
                return self.wrong(key, problem.to_string());
            }
            [] => return Ok(()),
            _ if callers.is_empty() => return Ok(()),
            [store] => *store,
            [(one, _), (other, _), ..] => {
                let problem =
                    format!("has wires to {one} and {other}; it can have one store: leave a wire out");
                return self.wrong(key, problem);
            }
        };
        if self
            .built
            .parts
            .iter()
            .position(|part| part.key == key)
            .is_some_and(|cache| self.built.reads_through(cache))
        {
            return self.reading_through(key, (store, kind), scenario);
        }
        let is_other =
            |caching: Option<Caching>| caching.is_some_and(|caching| caching != Caching::WriteBehind);
        if let Some(wire) = callers.iter().find(|wire| is_other(wire.cache)) {
            let problem = format!(
                "has a wire to {store}, so it writes behind, and {} wants something else of it; set `cache` of that wire to \
                 write_behind, or leave the wire to {store} out",
                wire.from
            );
            return self.wrong(key, problem);
        }
        if let Some(other) = self.writes_past(key, store) {
            if self.called_by(other).all(|(called, _)| called != store) {
                return self.wrong(
                    key,
                    format!(
                        "does not fetch rows from {store} itself: draw a wire from {other} to {store} too"
                    ),
                );
            }
            let problem = format!(
                "writes behind to {store}, and {other} writes to {store} without it; whoever writes there must be a service with \
                 wires to {key} and to {store}, and {store} must be its first store"
            );
            return self.wrong(key, problem);
        }
        if !scenario.workload.data.is_empty() {
            let problem = "has a wire to a store, so it writes there later (write behind); it can do that only where all rows are of one kind: \
                           take its wire away, or leave `workload.data` out";
            return self.wrong(key, problem.to_string());
        }
        let counts = matches!(kind, PartSection::Ring(ring) if ring.versions != VersionsMode::LastWriteWins);
        if counts || scenario.workload.counts {
            let problem = "writes behind, and rows are counters here; a cache only knows the last write: leave its wire out";
            return self.wrong(key, problem.to_string());
        }
        Ok(())
    }

    /// A read-through cache calls its store as a service does, one row at a time.
    fn reading_through(
        &self,
        key: &str,
        (store, part): (&str, &PartSection),
        scenario: &Scenario,
    ) -> Checked {
        if let Some(wire) =
            self.design.wires.iter().find(|wire| wire.to == key && wire.cache == Some(Caching::WriteBehind))
        {
            let problem = format!(
                "reads through to {store}, and {} wants it to write behind: draw a wire from each service that calls it to {store} too",
                wire.from
            );
            return self.wrong(key, problem);
        }
        self.can_call(key, (store, part), scenario)
    }

    /// Who writes to the store of a cache that writes behind, but not through that cache; or reads elsewhere first.
    fn writes_past(&self, cache: &str, store: &str) -> Option<&'a str> {
        let calls = |key: &str, called: &str| self.called_by(key).any(|(other, _)| other == called);
        let is_cache = |part: &PartSection| matches!(part, PartSection::Cache(_));
        let is_asked = |part: &PartSection| {
            part.kind().is_store() || matches!(part.kind(), Kind::Service | Kind::ObjectStore)
        };
        let first = |key: &str| self.called_by(key).find(|(_, part)| is_asked(part)).map(|(first, _)| first);
        let is_idle = |key: &str| {
            is_cache(&self.design.parts[key]) && !self.design.wires.iter().any(|wire| wire.to == key)
        };
        let callers = self.design.wires.iter().filter(|wire| wire.to == store || wire.to == cache);
        let mut callers = callers.map(|wire| wire.from.as_str()).filter(|caller| *caller != cache);
        callers.find(|&caller| {
            let writes_there = calls(caller, cache) && first(caller).is_some_and(|first| first == store);
            !is_idle(caller) && !writes_there
        })
    }

    /// Whether users reach a part through nothing but CDNs and load balancers.
    fn serves_users(&self, key: &str) -> bool {
        let (mut next, mut seen) = (vec![key], BTreeSet::new());
        while let Some(key) = next.pop() {
            for from in self.design.wires.iter().filter(|wire| wire.to == key).map(|wire| wire.from.as_str())
            {
                match self.design.parts[from].kind() {
                    Kind::Users => return true,
                    kind if kind.is_router() && seen.insert(from) => next.push(from),
                    _ => {}
                }
            }
        }
        false
    }
}

/// What a client reads is held against what all clients wrote: so all of them must ask the same store first, for each kind
/// of data.
pub(super) fn one_record(path: &str, design: &Design, scenario: &Scenario) -> Checked {
    if design.service().is_some() {
        return Ok(());
    }
    let wrong = |part: usize, problem: String| {
        Err(ScenarioError::wrong(format!("{path}.parts.{}", design.parts[part].key), problem))
    };
    let users =
        (0..design.parts.len()).filter(|part| matches!(design.parts[*part].content, Content::Users(_)));
    let mut records = BTreeSet::new();
    let has_steps = scenario.workload.requests.values().any(|request| request.steps.len() > 1)
        || scenario.has_transactions();
    let behind = (0..design.parts.len()).find(|part| design.behind(*part).is_some());
    if design.has_own_kinds()
        && let Some(part) = behind.or(users.clone().next().filter(|_| has_steps))
    {
        let problem = match behind {
            Some(_) => {
                "writes behind, which it can only where all rows have one store: take its wire to the store away"
            }
            None => {
                "reach several stores, and their requests have several steps: name on the wires which data each store has"
            }
        };
        return wrong(part, problem.to_string());
    }
    for data in design.kinds(&scenario.workload) {
        let is_read = scenario.workload.requests.is_empty()
            || design.has_own_kinds()
            || asks_for(scenario, Act::Read, data);
        // Where the design has divided the rows itself, users ask only for those that they reach.
        let mut asking = users
            .clone()
            .filter(|users| !design.has_own_kinds() || design.asked_for(*users, data).next().is_some());
        if let Some(part) = asking.find_map(|users| design.dead_end(users, data, is_read)) {
            let lacks = |is_write: bool| design.asked(part, data, is_write).next().is_none();
            let problem = match data {
                _ if lacks(false) != lacks(true) && design.called_by(part).any(|wire| wire.on.is_some()) => {
                    let (missing, only) = if lacks(true) { ("writes", "reads") } else { ("reads", "writes") };
                    format!(
                        "gets {missing}, and has wires only for {only}: draw one for {missing}, or let one apply to both"
                    )
                }
                _ if design.has_own_kinds() => {
                    format!("is asked for the rows of {data}, and has no way there: draw a wire to it")
                }
                _ => {
                    format!("is asked for {data}, and has no wire for that: draw one, or name {data} on one")
                }
            };
            return wrong(part, problem);
        }
        let Some(record) = design.record_of(data) else { continue };
        records.insert(record);
        for users in users.clone() {
            if let Some(other) = design
                .asked_first(users, data)
                .into_iter()
                .find(|end| !design.are_peers(*end, record) && !design.only_searches(*end))
            {
                let [record, other] = [record, other].map(|store| &design.parts[store].key);
                let problem = format!(
                    "ask {other}, and others ask {record}; people must ask the same store first for the same data: give \
                     the two stores different data (`workload.data`, and `data` on wires), or draw a design for each"
                );
                return wrong(users, problem);
            }
        }
    }
    let merges = |part: &usize| match &design.parts[*part].content {
        Content::Ring(ring) => ring.versions != VersionsMode::LastWriteWins,
        _ => false,
    };
    match records.iter().copied().find(merges).filter(|_| records.len() > 1) {
        None => Ok(()),
        Some(ring) => {
            let problem = "shares the rows with other stores, and must keep the last write then: choose \
                           `last_write_wins` for its `versions`";
            wrong(ring, problem.to_string())
        }
    }
}

/// Kinds of data, and what wires say of them.
pub(super) fn data(scenario: &Scenario) -> Checked {
    let kinds = &scenario.workload.data;
    if kinds.len() > DATA_MAX {
        let problem = format!("has {} kinds; at most {DATA_MAX} are allowed", kinds.len());
        return Err(ScenarioError::wrong("workload.data", problem));
    }
    kinds.keys().try_for_each(|kind| name("workload.data", "a kind of data", "photos", kind))
}

/// Queries over many rows need somebody who asks every shard, and freshness somebody who asks replicas.
pub(super) fn queries(path: &str, sql: &SqlSection, asks_many_rows: bool) -> Checked {
    let wrong = |field: &str, problem: String| Err(ScenarioError::wrong(format!("{path}.{field}"), problem));
    if asks_many_rows && sql.query_proxies == 0 && sql.shard_count_in_all() > 1 {
        let problem = "is 0, and the workload asks for rows of several shards at once; give at least 1: somebody has \
                       to put their answers together";
        return wrong("query_proxies", problem.to_string());
    }
    let needs_proxies = matches!(sql.reads, ReadFrom::WithinLagMs(_) | ReadFrom::ReadYourWritesWaitMs(_));
    if needs_proxies && sql.shard_proxies == 0 {
        let problem = "needs to know how far replicas are, which shard proxies ask them; give `shard_proxies` at least \
                       1, or choose primary or replica";
        return wrong("reads", problem.to_string());
    }
    Ok(())
}
