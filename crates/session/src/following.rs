//! Follows one key through a design's databases and rings: where it lives and why, and what each node has of it.
//!
//! Everything is read from the nodes' state between two events, so following a key changes no trace hash.

use crate::Session;
use crate::frames::message_use;
use faultline_cluster::placement::{Home, Placement};
use faultline_cluster::run::ClusterRun;
use faultline_cluster::script::holdings::{Holding, StorageState};
use faultline_engine::NodeId;
use faultline_scenario::fault::FaultSpec;
use faultline_texts::text;
use faultline_words::frame::MessageFrame;
use faultline_workload::operation::KeyId;
use serde::{Deserialize, Serialize};

/// The maximum length of a key's name, in characters.
pub const NAME_CHARS_MAX: usize = 40;
/// The maximum number of a key's messages in one frame.
const MESSAGES_MAX: usize = 8;
/// The number of popular keys among which the first followed key is chosen.
const CANDIDATES: u32 = 64;
/// One more popular key is passed over for each so many writes a second, so that the value can be read between its
/// changes.
const WRITES_PER_RANK: f64 = 30.0;
/// The size of the token space, 2^64.
const TOKENS: f64 = 18_446_744_073_709_551_616.0;

/// A key's name, and its id in each design of a run. The id is `None` where no request uses the key.
#[derive(Clone, Debug, PartialEq)]
pub struct Key {
    pub name: String,
    ids: Vec<Option<KeyId>>,
}

/// One key in one design, at one moment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FollowedKey {
    pub cluster: u8,
    pub name: String,
    pub stores: Vec<KeyInStore>,
    /// The nodes that have a value of the key, or should have one.
    pub copies: Vec<KeyCopy>,
    /// Messages in flight that name the key.
    pub messages: Vec<MessageFrame>,
    /// The latest gossip exchange of each ring node: its sender, its receiver, and a number that changes with each one.
    pub gossip: Vec<(u16, u16, u32)>,
    /// The ring nodes that have heard the current rumour, a recent heartbeat of one of them.
    pub informed: Vec<u16>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KeyInStore {
    /// The key of the store's part.
    pub part: String,
    /// In a database, the index of the key's shard.
    pub shard: Option<u8>,
    /// On a ring, the key's token, as a fraction of a turn from the top.
    pub turns: Option<f32>,
    /// Says why the key lives there.
    pub sentence: String,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct KeyCopy {
    pub node: u16,
    /// The value in the node's table, hint or cache. `None` if it has none.
    pub value: Option<String>,
    pub status: CopyStatus,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CopyStatus {
    /// The node has the latest value. If no node has a value, it is where one would be stored.
    Current,
    /// Another replica has a write that this one lacks.
    Stale,
    /// The node is a primary, and its value differs from that of another server of its shard that is or was one.
    Diverged,
    /// The node should have a value, and has none.
    Missing,
    /// The node has the row because a join, a leave, a split or a merge is moving it there or away.
    Moving,
    /// The node has kept a row that now belongs to other nodes.
    Leftover,
    /// The node keeps a write for a replica that it could not reach.
    Hint,
    Cached,
}

impl KeyCopy {
    /// Whether the node stores the key in its table, or would store it once it is written.
    pub fn is_stored(&self) -> bool {
        !matches!(self.status, CopyStatus::Missing | CopyStatus::Hint | CopyStatus::Cached)
    }
}

impl FollowedKey {
    /// Returns the nodes that store the key.
    pub fn holders(&self) -> impl Iterator<Item = u16> {
        self.copies.iter().filter(|copy| copy.is_stored()).map(|copy| copy.node)
    }
}

impl Key {
    /// Looks up the key that the user has typed. An empty name stands for a [popular key](Self::popular).
    pub fn named(session: &Session, typed: &str) -> Key {
        let name =
            String::from_iter(typed.trim().chars().filter(|sign| !sign.is_control()).take(NAME_CHARS_MAX));
        if name.is_empty() {
            return Key::popular(session);
        }
        let with_ids =
            |name: String| Key { ids: session.clusters().iter().map(|run| find(run, &name)).collect(), name };
        let is_used = |key: &Key| key.ids.iter().any(Option::is_some);
        // Generated names begin with a capital.
        let (exact, capitals) =
            (with_ids(name.clone()), || Some(with_ids(name.to_uppercase())).filter(is_used));
        if is_used(&exact) { exact } else { capitals().unwrap_or(exact) }
    }

    /// Chooses a popular key, if possible one on the first node of every store, which is the one that the page's
    /// faults strike first.
    fn popular(session: &Session) -> Key {
        let (scenario, runs) = (session.scenario(), session.clusters());
        let has_store = |run: &&ClusterRun| !run.blueprint().replicated_stores().is_empty();
        let Some(keys) = runs.iter().find(has_store).map(|run| &run.blueprint().traffic.keys) else {
            return Key { name: String::new(), ids: vec![None; runs.len()] };
        };
        let has_hot_key = scenario.faults.iter().any(|one| matches!(one.fault, FaultSpec::HotKey { .. }));
        let writes_per_s = scenario.workload.rate_per_s * (1.0 - scenario.workload.reads);
        let first = ((writes_per_s / WRITES_PER_RANK) as u32).min(keys.drawn() as u32 / 2);
        let candidates =
            if has_hot_key { 0..1 } else { first..(first + CANDIDATES).min(keys.drawn() as u32) };
        let merit = |key: &KeyId| {
            let of_run = |run: &ClusterRun| -> usize {
                let stores = run.blueprint().replicated_stores().into_iter();
                let is_known = (*key as usize) < run.blueprint().traffic.keys.subjects();
                let of_store = |part: usize| {
                    let (store, row) = (run.store(part), *run.rows_of(part, *key).first()?);
                    let Placement { home, owners, .. } = store.placement(row)?;
                    let is_first =
                        matches!(home, Home::Shard { index: 0, .. }) || owners.contains(&store.nodes[0]);
                    Some(1 + usize::from(is_first))
                };
                stores.filter(|_| is_known).filter_map(of_store).sum()
            };
            runs.iter().map(of_run).sum::<usize>()
        };
        // Of equal keys, the last one wins.
        let name = candidates.rev().max_by_key(merit).map(|key| keys.name(key)).unwrap_or_default();
        Key { ids: runs.iter().map(|run| find(run, &name)).collect(), name }
    }

    /// Returns the key's state in each design that this session simulates.
    pub fn follow(&self, session: &Session) -> Vec<FollowedKey> {
        let runs = (0..).zip(session.clusters()).zip(&self.ids);
        let own = runs.filter(|((_, run), _)| run.is_here() && !self.name.is_empty());
        own.map(|((cluster, run), id)| follow(run, cluster, &self.name, *id)).collect()
    }
}

/// Returns a token's place on the ring, as a fraction of a turn from the top.
pub fn turns_of(token: i64) -> f32 {
    ((token as u64 ^ 1 << 63) as f64 / TOKENS) as f32
}

fn find(run: &ClusterRun, name: &str) -> Option<KeyId> {
    let keys = &run.blueprint().traffic.keys;
    // Grouped keys and the rows of tables have no index by name.
    let is_composed = name.contains(['.', '/']);
    keys.find(name)
        .or_else(|| (0..keys.subjects() as KeyId).filter(|_| is_composed).find(|key| keys.name(*key) == name))
}

fn follow(run: &ClusterRun, cluster: u8, name: &str, key: Option<KeyId>) -> FollowedKey {
    let mut followed = FollowedKey { cluster, name: name.to_string(), ..FollowedKey::default() };
    for part in run.blueprint().replicated_stores() {
        let store = run.store(part);
        followed.informed.extend(store.reached_by_rumour().iter().map(|node| node.0));
        followed
            .gossip
            .extend(store.latest_gossip().iter().map(|(from, to, number)| (from.0, to.0, *number)));
        let rows = key.map(|key| run.rows_of(part, key));
        let Some(by_name) = store.placement_of_name(name) else { continue };
        let Some(placement) =
            rows.as_ref().map_or(Some(by_name.clone()), |rows| store.placement(*rows.first()?))
        else {
            continue;
        };
        followed.copies.extend(match key.zip(rows) {
            Some((key, rows)) => copies(run, part, (key, &rows), &placement.owners),
            None => Vec::from_iter(placement.owners.iter().map(|node| KeyCopy {
                node: node.0,
                value: None,
                status: CopyStatus::Current,
            })),
        });
        let why = why_there(run, part, name, &placement, placement.home != by_name.home);
        let (shard, turns) = match placement.home {
            Home::Shard { index, .. } => (Some(index as u8), None),
            Home::Token { token, .. } => (None, Some(turns_of(token))),
        };
        followed.stores.push(KeyInStore {
            part: run.blueprint().design.parts[part].key.clone(),
            shard,
            turns,
            sentence: match key {
                None => text!("follow.unused", why),
                // Said once, because a reader expects the larger of two values to be the newer one.
                Some(key) if cluster == 0 && followed.stores.is_empty() && has_random_values(run, key) => {
                    text!("follow.random", why)
                }
                Some(_) => why,
            },
        });
    }
    if followed.stores.is_empty() && key.is_some() {
        followed.stores.extend(run.blueprint().replicated_stores().into_iter().map(|part| KeyInStore {
            part: run.blueprint().design.parts[part].key.clone(),
            shard: None,
            turns: None,
            sentence: text!("follow.elsewhere", key = name),
        }));
    }
    let messages = key.map(|key| run.messages_about(key)).unwrap_or_default();
    let travelling = messages.iter().filter(|message| message.from != message.to).take(MESSAGES_MAX);
    followed.messages.extend(travelling.map(|message| MessageFrame {
        from: message.from.0,
        to: message.to.0,
        sent_ns: message.sent.0,
        arrives_ns: message.arrives.0,
        use_for: message_use(message.class),
    }));
    followed
}

/// Whether every write of a key sets a random number, which counters, scripts and transactions do not.
fn has_random_values(run: &ClusterRun, key: KeyId) -> bool {
    let (blueprint, traffic) = (run.blueprint(), &run.blueprint().traffic);
    let is_generated = (key as usize) < traffic.keys.drawn() && run.runner().is_none();
    is_generated && !traffic.counts && !traffic.has_requests() && !blueprint.is_summed(key)
}

/// Returns the sentence that says why a key lives where it does. `is_indirect` is true if a shard key or a partition key
/// has placed it, and not its name.
fn why_there(run: &ClusterRun, part: usize, key: &str, placement: &Placement, is_indirect: bool) -> String {
    match &placement.home {
        Home::Shard { .. } if run.shard_map(part).is_some_and(|map| map.serving_shards().count() == 1) => {
            text!("follow.one-shard", key)
        }
        Home::Shard { index, range, point, is_hashed: true } => {
            let hash = format!("{:02x}", point >> 24);
            text!("follow.hashed", key, is_indirect, hash, range, number = index + 1)
        }
        Home::Shard { index, range, .. } => {
            let why = text!("follow.sorted", key, is_indirect, range, number = index + 1);
            let sorts_whole = is_indirect || key.starts_with(|first: char| first.is_ascii_alphabetic());
            if sorts_whole { why } else { text!("follow.from-first-letter", why) }
        }
        Home::Token { skips_nodes, .. } => {
            let (count, zones) = (placement.owners.len(), &run.blueprint().directory.zones_of);
            let has_one_in_zone = |node: &NodeId| {
                placement.owners.iter().filter(|owner| zones[owner.index()] == zones[node.index()]).count()
                    == 1
            };
            let members = run.store(part).ring_members();
            let has_one_zone = members.iter().all(|node| zones[node.index()] == zones[members[0].index()]);
            if count > 1 && members.iter().all(has_one_in_zone) {
                text!("follow.ring-each-zone", key, is_indirect)
            } else if !skips_nodes && (count == 1 || has_one_zone) {
                text!("follow.ring", key, is_indirect, count)
            } else {
                text!("follow.ring-spread", key, is_indirect, count)
            }
        }
    }
}

/// Returns what the nodes of a store have of a key, which the store keeps in `rows`.
fn copies(run: &ClusterRun, part: usize, (key, rows): (KeyId, &[KeyId]), owners: &[NodeId]) -> Vec<KeyCopy> {
    let store = run.store(part);
    let holdings = Vec::from_iter(store.nodes.iter().map(|node| (*node, run.holdings(*node, key))));
    let value_in = |holdings: &[Holding], is_wanted: fn(StorageState) -> bool| {
        value_of(run, key, &Vec::from_iter(holdings.iter().filter(|holding| is_wanted(holding.keeping))))
    };
    let in_table = |state: StorageState| matches!(state, StorageState::Durable | StorageState::InMemory);
    let stored =
        Vec::from_iter(holdings.iter().filter_map(|(node, own)| Some((*node, value_in(own, in_table)?))));
    let holders = Vec::from_iter(stored.iter().map(|(node, _)| *node));
    let leads =
        |node: NodeId| !run.world().body(node).is_down() && run.node(node).leads(run.time_at(node).clock);
    let is_moving = run.operations().any(|operation| operation.part == part && operation.ended.is_none());
    let status = |node: NodeId, value: &String| {
        let differs = |(other, theirs): &&(NodeId, String)| owners.contains(other) && theirs != value;
        let mut differing = stored.iter().filter(differs).peekable();
        let is_outdated =
            differing.peek().is_some() && rows.iter().any(|row| store.is_outdated(node, &holders, *row));
        match owners.contains(&node) {
            false if is_moving => CopyStatus::Moving,
            false => CopyStatus::Leftover,
            true if leads(node) && (is_outdated || differing.any(|(other, _)| leads(*other))) => {
                CopyStatus::Diverged
            }
            true if is_outdated => CopyStatus::Stale,
            true => CopyStatus::Current,
        }
    };
    let copy = |(node, own): &(NodeId, Vec<Holding>)| {
        let (value, status) = if let Some((_, value)) = stored.iter().find(|(holder, _)| holder == node) {
            (Some(value.clone()), status(*node, value))
        } else if owners.contains(node) {
            (None, if stored.is_empty() { CopyStatus::Current } else { CopyStatus::Missing })
        } else if let Some(hint) = value_in(own, |state| matches!(state, StorageState::HintFor(_))) {
            (Some(hint), CopyStatus::Hint)
        } else {
            (Some(value_in(own, |state| state == StorageState::Cached)?), CopyStatus::Cached)
        };
        Some(KeyCopy { node: node.0, value, status })
    };
    holdings.iter().filter_map(copy).collect()
}

/// Formats the values that one node has of a key: the total of its sums, its siblings, or its one value. A row of a table
/// has no single number, so it is told by the write that made it.
fn value_of(run: &ClusterRun, key: KeyId, holdings: &[&Holding]) -> Option<String> {
    holdings.first()?;
    let blueprint = run.blueprint();
    if blueprint.is_summed(key) {
        let counts = holdings.iter().filter_map(|holding| holding.value.number);
        return Some(counts.map(i64::from).sum::<i64>().to_string());
    }
    let one = |holding: &&Holding| {
        holding.value.number.map_or_else(|| text!("follow.deleted").to_string(), |number| number.to_string())
    };
    let mut values = Vec::from_iter(holdings.iter().map(one));
    values.dedup();
    Some(values.join(" | "))
}
