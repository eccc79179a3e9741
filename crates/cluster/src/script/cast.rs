//! Resolves a script's labels to the keys and clients of one cluster, and its steps to requests.

use crate::building::blueprint::Blueprint;
use faultline_engine::NodeId;
use faultline_scenario::design::Content;
use faultline_scenario::names::NodeRole;
use faultline_scenario::schema::{PayloadBytes, Scenario};
use faultline_scenario::script::{Label, Request as Asked, Script, Verb};
use faultline_workload::client::ScriptedRequest;
use faultline_workload::operation::{KeyId, Operand, OperationId, OperationKind, Precondition, Request};

/// Maximum number of rows that a scripted range query returns.
const RANGE_ROWS_MAX: u32 = 1_000;

#[derive(Clone, Debug, Default)]
pub struct Cast {
    /// The script's keys with their labels, in the order in which a range query returns them.
    pub keys: Vec<(Label, KeyId)>,
    pub clients: Vec<(Label, NodeId)>,
    payload_bytes: u32,
}

/// Which side checks a write's precondition and performs additions: the store or the client.
#[derive(Clone, Copy, PartialEq)]
enum Checking {
    /// The database checks the precondition and performs additions.
    Store,
    /// The store performs additions, and their precondition is not checked. Applies to counters, and to a
    /// database behind a log.
    StoreAdds,
    /// The client reads the row before it writes.
    Client,
}

impl Cast {
    /// Resolves the key and client labels of a script. The scenario must be valid.
    pub(super) fn new(scenario: &Scenario, script: &Script, blueprint: &Blueprint) -> Cast {
        let (space, counts_views) = (&blueprint.traffic.keys, scenario.counts_views());
        let id = |label: &Label| match label {
            Label::Number(video) if counts_views => {
                KeyId::try_from(*video).ok().filter(|video| (*video as usize) < space.len())
            }
            label => space.find(&label.to_string()),
        };
        let mut keys: Vec<(Label, KeyId)> =
            script.all_keys().into_iter().filter_map(|label| Some((label.clone(), id(label)?))).collect();
        keys.sort_by_key(|(_, key)| space.rank(*key));
        let node = |number: u32| {
            blueprint.directory.seats.iter().position(|slot| slot.post == NodeRole::Client(number))
        };
        let players = script.players(&blueprint.design, &scenario.workload).into_iter();
        let clients =
            players.filter_map(|player| Some((player.label.clone(), NodeId(node(player.number)? as u16))));
        let (PayloadBytes::Constant(payload_bytes) | PayloadBytes::Uniform([payload_bytes, _])) =
            scenario.workload.payload_bytes;
        Cast { keys, clients: clients.collect(), payload_bytes }
    }

    pub fn key(&self, label: &Label) -> Option<KeyId> {
        self.keys.iter().find(|(own, _)| own == label).map(|(_, key)| *key)
    }

    pub fn label(&self, key: KeyId) -> Option<&Label> {
        self.keys.iter().find(|(_, own)| *own == key).map(|(label, _)| label)
    }

    pub fn client(&self, label: &Label) -> Option<NodeId> {
        self.clients.iter().find(|(own, _)| own == label).map(|(_, node)| *node)
    }

    /// Resolves a label to a client of the script, or else to the node with that name.
    pub(super) fn node(&self, label: &Label, blueprint: &Blueprint) -> Option<NodeId> {
        self.client(label).or_else(|| blueprint.directory.find(&label.to_string()))
    }

    /// Builds the request that a client sends for a script step. For begin, commit and abort, `key` is a row
    /// that the transaction uses.
    pub(super) fn request(
        &self,
        (asked, key): (&Asked, &Label),
        id: OperationId,
        blueprint: &Blueprint,
    ) -> Option<ScriptedRequest> {
        let key = self.key(key)?;
        let write = |kind, operand, precondition| Request {
            operand,
            precondition,
            ..Request::point(id, kind, key, self.payload_bytes)
        };
        let mut request = match &asked.verb {
            // A statement has no key.
            Verb::Sql(_) => return None,
            Verb::Read => Request::point(id, OperationKind::Read, key, 0),
            Verb::ReadForUpdate if checking(blueprint, key) != Checking::Store => {
                Request::point(id, OperationKind::Read, key, 0)
            }
            Verb::ReadForUpdate => Request::point(id, OperationKind::ReadForUpdate, key, 0),
            Verb::Begin => Request::point(id, OperationKind::Begin, key, 0),
            Verb::Commit => Request::point(id, OperationKind::Commit, key, 0),
            Verb::Abort => Request::point(id, OperationKind::Abort, key, 0),
            Verb::Range(last) => {
                let (end, keys) = (self.key(last)?, &blueprint.traffic.keys);
                let rows = (keys.rank(end).saturating_sub(keys.rank(key)) + 1).min(RANGE_ROWS_MAX);
                let end = keys.order()[(keys.rank(key) + rows - 1) as usize];
                Request { end, rows: rows as u16, ..Request::point(id, OperationKind::Range, key, 0) }
            }
            Verb::Write(number) => {
                write(OperationKind::Write, Operand::Set(*number), Precondition::RowExists)
            }
            Verb::Insert(number) => {
                write(OperationKind::Write, Operand::Set(*number), Precondition::RowIsAbsent)
            }
            Verb::Add(amount) if *amount < 0 => {
                write(OperationKind::Decrement, Operand::Add(*amount), Precondition::RowExists)
            }
            Verb::Add(amount) => {
                write(OperationKind::Increment, Operand::Add(*amount), Precondition::RowExists)
            }
            Verb::Delete => {
                Request { bytes: 0, ..write(OperationKind::Delete, Operand::None, Precondition::RowExists) }
            }
        };
        match (checking(blueprint, key), &asked.verb) {
            (Checking::Store, _) => {
                return Some(ScriptedRequest { request, reads_first: false, asks: None, is_batch: false });
            }
            (_, Verb::Write(_)) | (Checking::StoreAdds, Verb::Add(_)) => {
                request.precondition = Precondition::None
            }
            _ => {}
        }
        let reads_first = request.precondition != Precondition::None;
        Some(ScriptedRequest { request, reads_first, asks: None, is_batch: blueprint.ring_of(key).is_some() })
    }
}

fn checking(blueprint: &Blueprint, key: KeyId) -> Checking {
    let Blueprint { design, records, .. } = blueprint;
    let store = records.of(key).filter(|_| records.copies(key).is_empty());
    let writes_behind =
        (0..design.parts.len()).any(|cache| design.behind(cache).is_some_and(|wire| Some(wire.to) == store));
    match store.map(|part| &design.parts[part].content) {
        _ if blueprint.is_summed(key) => Checking::StoreAdds,
        _ if writes_behind => Checking::Client,
        Some(Content::Database(_)) if records.is_taken_before(key) => Checking::StoreAdds,
        Some(Content::Database(_)) => Checking::Store,
        Some(_) if blueprint.has_counters(key) => Checking::StoreAdds,
        _ => Checking::Client,
    }
}
