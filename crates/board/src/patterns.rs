//! Common patterns that one action adds to a part. They consist of ordinary parts and wires.

use super::data::name_data;
use super::drawing::Drawing;
use super::kind::Kind;
use super::meanings::Choice;
use faultline_scenario::meaning::Meaning;
use faultline_texts::text;
use serde_json::{Value, json};
use strum::VariantArray as _;

/// The kind of data that an outbox table holds.
const OUTBOX: &str = "outbox";
const READ_REPLICAS: u64 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum_macros::VariantArray)]
pub enum Pattern {
    Cache,
    ReadReplicas,
    Outbox,
    QueueWithWorkers,
    FanOut,
    SearchIndex,
}

/// The parts that a pattern is attached to: a store, and the services that use it.
struct Site {
    services: Vec<String>,
    store: Option<String>,
}

impl Site {
    fn of(drawing: &Drawing, key: &str) -> Option<Site> {
        if drawing.keeps_rows(key) {
            let services = drawing.callers(key, |kind| kind == Kind::Service);
            return Some(Site { services, store: Some(key.to_string()) });
        }
        let store =
            drawing.called(key).into_iter().find(|called| drawing.keeps_rows(called)).map(str::to_string);
        (drawing.kind(key) == Some(Kind::Service)).then(|| Site { services: vec![key.to_string()], store })
    }

    /// Returns the parts of a kind that the services call.
    fn called(&self, drawing: &Drawing, is_wanted: impl Fn(Kind) -> bool) -> Vec<(String, String)> {
        let wires = drawing.wires().into_iter().filter(|(from, to)| {
            self.services.iter().any(|service| service == from) && drawing.kind(to).is_some_and(&is_wanted)
        });
        wires.map(|(from, to)| (from.to_string(), to.to_string())).collect()
    }
}

impl Pattern {
    pub const ALL: [Pattern; Pattern::VARIANTS.len()] = *Pattern::VARIANTS.first_chunk().unwrap();

    /// Returns the patterns that can be added to a part.
    pub fn offered(drawing: &Drawing, key: &str) -> Vec<Pattern> {
        let Some(site) = Site::of(drawing, key).filter(|_| !drawing.counts_views()) else {
            return Vec::new();
        };
        let database = site
            .store
            .as_deref()
            .and_then(|store| drawing.part(store))
            .filter(|part| part.kind == Kind::Database);
        let is_used = !site.services.is_empty() && site.store.is_some();
        let is_offered = |pattern: &Pattern| match pattern {
            Pattern::Cache | Pattern::FanOut | Pattern::SearchIndex => is_used,
            Pattern::ReadReplicas => database
                .is_some_and(|part| part.section["reads"].is_null() || part.section["reads"] == "primary"),
            Pattern::Outbox => database.is_some() && is_used,
            Pattern::QueueWithWorkers => !site.services.is_empty(),
        };
        Pattern::ALL.into_iter().filter(is_offered).collect()
    }

    pub fn title(self) -> &'static str {
        match self {
            Pattern::Cache => text!("board.pattern.cache"),
            Pattern::ReadReplicas => text!("board.pattern.replicas"),
            Pattern::Outbox => text!("board.pattern.outbox"),
            Pattern::QueueWithWorkers => text!("board.pattern.queue"),
            Pattern::FanOut => text!("board.pattern.fan-out"),
            Pattern::SearchIndex => text!("board.pattern.search"),
        }
    }

    /// Adds the pattern to a part, and says what it does. The workload changes only with `can_change_workload`.
    /// On error, the scenario is unchanged.
    pub fn add(
        self,
        scenario: &mut Value,
        cluster: usize,
        key: &str,
        can_change_workload: bool,
    ) -> Result<String, String> {
        let mut drawing =
            Drawing::new(scenario["clusters"][cluster]["design"].clone()).with_stated_meanings();
        let site = Site::of(&drawing, key).filter(|_| Pattern::offered(&drawing, key).contains(&self));
        let site = site.ok_or_else(|| text!("board.no-such-part").to_string())?;
        let store = site.store.clone().unwrap_or_default();
        let message = match self {
            Pattern::Cache => cache(&mut drawing, &site)?,
            Pattern::ReadReplicas => read_replicas(&mut drawing, &store),
            Pattern::QueueWithWorkers => queue_with_workers(&mut drawing, &site)?,
            Pattern::FanOut => {
                let feeds = fan_out(&mut drawing, &site)?;
                if can_change_workload {
                    read_feeds(scenario, &feeds);
                }
                text!("board.pattern.fan-out.done")
            }
            Pattern::SearchIndex => search_index(&mut drawing, &site, &store)?,
            Pattern::Outbox => {
                let was_notified = site.called(&drawing, Kind::is_channel);
                let channel = outbox(&mut drawing, &site, &store)?;
                scenario["clusters"][cluster]["design"] = drawing.design().clone();
                let has_table = outbox_table(scenario, &drawing, can_change_workload);
                if has_table {
                    name_data(scenario, cluster, (&store, &channel), OUTBOX);
                }
                let others = site.called(&drawing, |kind| kind.is_store() || kind == Kind::ObjectStore);
                let other = others.iter().find(|(service, other)| {
                    *other != store && was_notified.contains(&(service.clone(), channel.clone()))
                });
                let [database, channel] = [&store, &channel].map(|key| drawing.shown_name(key));
                return Ok(if let Some((_, other)) = other {
                    text!("board.pattern.outbox.only", database, channel, other = drawing.shown_name(other))
                } else if has_table {
                    text!("board.pattern.outbox.done", database, channel)
                } else {
                    text!("board.pattern.outbox.capture", database, channel)
                });
            }
        };
        scenario["clusters"][cluster]["design"] = drawing.design().clone();
        Ok(message.to_string())
    }
}

fn put(drawing: &mut Drawing, kind: Kind) -> Result<String, String> {
    drawing.put(kind, kind.at_first())
}

fn connect(drawing: &mut Drawing, from: &str, to: &str, meaning: Meaning) {
    drawing.push_wire(from, to);
    drawing.set_meaning((from, to), Some(meaning));
}

/// Adds a queue that the site's services tell of each write, with its workers. Returns the workers.
fn notified_workers(drawing: &mut Drawing, site: &Site, meaning: Meaning) -> Result<String, String> {
    let (queue, workers) = (put(drawing, Kind::Queue)?, put(drawing, Kind::Workers)?);
    site.services.iter().for_each(|service| connect(drawing, service, &queue, meaning));
    connect(drawing, &queue, &workers, Meaning::Reads);
    Ok(workers)
}

fn cache(drawing: &mut Drawing, site: &Site) -> Result<&'static str, String> {
    let cache = put(drawing, Kind::Cache)?;
    site.services.iter().for_each(|service| connect(drawing, service, &cache, Meaning::Caches));
    Ok(text!("board.pattern.cache.done"))
}

fn read_replicas(drawing: &mut Drawing, database: &str) -> &'static str {
    let replicas = drawing.count(database).map_or(0, |(replicas, ..)| replicas);
    drawing.set(database, "replicas", replicas.max(READ_REPLICAS).into());
    drawing.set(database, "reads", "replica".into());
    text!("board.pattern.replicas.done")
}

fn queue_with_workers(drawing: &mut Drawing, site: &Site) -> Result<&'static str, String> {
    if let Some(store) = &site.store {
        let workers = notified_workers(drawing, site, Meaning::Notifies)?;
        connect(drawing, &workers, store, Meaning::Derives);
        return Ok(text!("board.pattern.queue.jobs"));
    }
    let has_route = !site.called(drawing, |kind| !kind.is_channel() && !kind.is_sink()).is_empty();
    let workers =
        notified_workers(drawing, site, if has_route { Meaning::Notifies } else { Meaning::Instead })?;
    let database = put(drawing, Kind::Database)?;
    connect(drawing, &workers, &database, Meaning::Writes);
    if !has_route {
        site.services.iter().for_each(|service| connect(drawing, service, &database, Meaning::Asks));
    }
    Ok(text!("board.pattern.queue.writes"))
}

/// Adds workers that write feeds, and returns the cache of those feeds.
fn fan_out(drawing: &mut Drawing, site: &Site) -> Result<String, String> {
    let workers = notified_workers(drawing, site, Meaning::Notifies)?;
    let feeds = put(drawing, Kind::Cache)?;
    drawing.rename(&feeds, text!("board.pattern.feeds"));
    drawing.make_name_unique(&feeds);
    connect(drawing, &workers, &feeds, Meaning::Derives);
    drawing.choose((&workers, &feeds), Choice::FanOut);
    for service in &site.services {
        connect(drawing, service, &feeds, Meaning::Stores);
        drawing.choose((service, &feeds), Choice::Reads);
    }
    Ok(feeds)
}

/// Adds a request that reads the feeds, as frequent as the most frequent other, if the workload names its requests
/// and its kinds of data.
fn read_feeds(scenario: &mut Value, feeds: &str) {
    let requests = scenario["workload"]["requests"].as_object().into_iter().flatten();
    let share = requests.map(|(_, request)| request["share"].as_f64().unwrap_or(1.0)).reduce(f64::max);
    let wires = scenario["clusters"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(|cluster| cluster["design"]["wires"].as_array());
    if let Some(share) = share.filter(|_| wires.flatten().any(|wire| wire["data"].is_array())) {
        scenario["workload"]["data"][feeds] = json!({});
        scenario["workload"]["requests"][format!("read-{feeds}")] =
            json!({"share": share, "steps": [format!("read {feeds}")]});
    }
}

fn search_index(drawing: &mut Drawing, site: &Site, store: &str) -> Result<&'static str, String> {
    let index = put(drawing, Kind::SearchIndex)?;
    site.services.iter().for_each(|service| connect(drawing, service, &index, Meaning::Searches));
    if drawing.kind(store) == Some(Kind::Database) {
        connect(drawing, store, &index, Meaning::Captures);
        return Ok(text!("board.pattern.search.capture"));
    }
    let workers = notified_workers(drawing, site, Meaning::Notifies)?;
    connect(drawing, &workers, &index, Meaning::Notifies);
    Ok(text!("board.pattern.search.workers"))
}

/// Lets a database feed the log or queue that its services have notified so far, or else a new queue whose workers
/// call the services' providers. Returns that log or queue.
fn outbox(drawing: &mut Drawing, site: &Site, database: &str) -> Result<String, String> {
    let notifies = |(from, to): &(String, String)| {
        drawing.said_on((from, to), "as").is_some_and(|name| name == Meaning::Notifies.name())
            && drawing.said_on((from, to), "on").is_none()
    };
    let notified = site.called(drawing, Kind::is_channel).into_iter().find(notifies);
    let channel = match notified {
        Some((_, channel)) => channel,
        None => {
            let (queue, workers) = (put(drawing, Kind::Queue)?, put(drawing, Kind::Workers)?);
            connect(drawing, &queue, &workers, Meaning::Reads);
            let calls = site.called(drawing, |kind| kind == Kind::ThirdParty);
            for (service, provider) in &calls {
                drawing.unwire(service, provider);
                connect(drawing, &workers, provider, Meaning::Notifies);
            }
            if calls.is_empty() {
                let provider = put(drawing, Kind::ThirdParty)?;
                connect(drawing, &workers, &provider, Meaning::Notifies);
            }
            queue
        }
    };
    site.services.iter().for_each(|service| drawing.unwire(service, &channel));
    connect(drawing, database, &channel, Meaning::Captures);
    Ok(channel)
}

/// Makes each write add a row to an outbox table in its transaction, if the workload is a plain one that serves only
/// this design and its only store. Returns whether the workload has such a table.
fn outbox_table(scenario: &mut Value, drawing: &Drawing, can_change_workload: bool) -> bool {
    let workload = &scenario["workload"];
    let is_unset = |field: &str| workload[field].as_object().is_none_or(|entries| entries.is_empty());
    let is_zero = |field: &str| workload[field].as_f64().unwrap_or_default() == 0.0;
    let is_plain = ["data", "requests", "groups"].into_iter().all(is_unset)
        && ["scans", "tops", "joins", "deletes"].into_iter().all(is_zero)
        && workload["counts"] != true;
    let is_simple = |(from, to): (&str, &str)| {
        let meaning = drawing.said_on((from, to), "as").and_then(Value::as_str).unwrap_or_default();
        ![Meaning::OwnData, Meaning::Stores, Meaning::Instead, Meaning::WritesBehind, Meaning::ReadsThrough]
            .iter()
            .any(|other| other.name() == meaning)
            && drawing.said_on((from, to), "on").is_none()
    };
    let stores = drawing.parts().iter().filter(|part| drawing.keeps_rows(part.key)).count();
    let is_alone = scenario["clusters"].as_array().is_some_and(|clusters| clusters.len() == 1) && stores == 1;
    if can_change_workload && is_plain && is_alone && drawing.wires().into_iter().all(is_simple) {
        let reads = workload["reads"].as_f64().unwrap_or(0.5).clamp(0.01, 0.99);
        let steps =
            ["begin".to_string(), "write rows".to_string(), format!("append {OUTBOX}"), "commit".to_string()];
        scenario["workload"]["data"] = json!({"rows": {}, OUTBOX: {}});
        scenario["workload"]["requests"] = json!({
            "read": {"share": (reads * 100.0).round(), "steps": ["read rows"]},
            "write": {"share": (100.0 - reads * 100.0).round(), "steps": steps},
        });
    }
    scenario["workload"]["data"][OUTBOX].is_object()
}
