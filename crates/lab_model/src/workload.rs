//! Workloads: the requests that clients send during a run, and the final requests that check convergence and liveness.

use faultline_engine::Stream;
use serde::{Deserialize, Serialize};
use strum::VariantArray as _;

/// Maximum number of keys in a run. The adversary draws a count from 1 to this.
pub const KEYS_MAX: u32 = 3;
/// The smallest value used by the final requests. All values used earlier in a run are below it.
const FINAL_VALUES_START: i64 = 1_000_000;
/// The upper bound of a random draw, before used values are skipped. It is short enough to read in a report.
const VALUE_MAX: u32 = 9_999;

#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    Serialize,
    Deserialize,
    strum_macros::IntoStaticStr,
    strum_macros::VariantArray,
)]
#[strum(serialize_all = "kebab-case")]
pub enum Workload {
    UniqueIds,
    Broadcast,
    PnCounter,
    Register,
    LinKv,
    Election,
}

/// A client's request. Its JSON is the message's body.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, strum_macros::IntoStaticStr)]
#[serde(tag = "type", rename_all = "lowercase")]
#[strum(serialize_all = "snake_case")]
pub enum Request {
    Generate,
    Leader,
    Broadcast {
        message: i64,
    },
    Add {
        delta: i64,
    },
    Read {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        key: Option<u32>,
    },
    Write {
        key: u32,
        value: i64,
    },
    Cas {
        key: u32,
        from: i64,
        to: i64,
    },
}

impl Request {
    pub fn kind(self) -> &'static str {
        self.into()
    }

    pub fn key(self) -> Option<u32> {
        match self {
            Request::Read { key } => key,
            Request::Write { key, .. } | Request::Cas { key, .. } => Some(key),
            _ => None,
        }
    }

    /// Returns the value that the request writes or broadcasts.
    fn value(self) -> Option<i64> {
        match self {
            Request::Broadcast { message: value }
            | Request::Write { value, .. }
            | Request::Cas { to: value, .. } => Some(value),
            _ => None,
        }
    }

    /// Formats the request as a function call, such as `write(key 0, 1)`.
    pub fn written(self) -> String {
        match self {
            Request::Generate | Request::Leader | Request::Read { key: None } => format!("{}()", self.kind()),
            Request::Broadcast { message: number } | Request::Add { delta: number } => {
                format!("{}({number})", self.kind())
            }
            Request::Read { key: Some(key) } => format!("read(key {key})"),
            Request::Write { key, value } => format!("write(key {key}, {value})"),
            Request::Cas { key, from, to } => format!("cas(key {key}, {from} → {to})"),
        }
    }

    pub fn json(self) -> String {
        serde_json::to_string(&self).expect("a request is JSON")
    }
}

impl Workload {
    pub const ALL: [Workload; Workload::VARIANTS.len()] = *Workload::VARIANTS.first_chunk().unwrap();

    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Returns the default number of nodes.
    pub fn nodes(self) -> u16 {
        if self == Workload::Broadcast { 5 } else { 3 }
    }

    pub fn schedules(self) -> u32 {
        match self {
            Workload::UniqueIds | Workload::Broadcast | Workload::PnCounter | Workload::Election => 1_000,
            Workload::Register => 2_000,
            Workload::LinKv => 3_000,
        }
    }

    /// Whether the workload checks eventual convergence, which a run without the final reads barely tests.
    pub fn converges(self) -> bool {
        matches!(self, Workload::Broadcast | Workload::PnCounter)
    }

    /// Returns a random request for one of the first `keys` keys. Written and broadcast values are unique within a run, and
    /// random, so that a program can neither guess them nor order writes by them.
    pub fn draw(self, rng: &mut Stream, keys: u32, earlier: &[Request]) -> Request {
        let value = unused_value(rng, earlier);
        let key = rng.below(keys);
        match (self, rng.below(10)) {
            (Workload::UniqueIds, _) => Request::Generate,
            (Workload::Election, _) => Request::Leader,
            (Workload::Broadcast | Workload::PnCounter, 0..=1) => Request::Read { key: None },
            (Workload::Broadcast, _) => Request::Broadcast { message: value },
            (Workload::PnCounter, _) => {
                Request::Add { delta: i64::from(1 + rng.below(500)) * if rng.chance(0.5) { 1 } else { -1 } }
            }
            (_, 0..=3) => Request::Read { key: Some(key) },
            (Workload::LinKv, 8..) => {
                let own = earlier.iter().rev().filter(|request| request.key() == Some(key));
                let from = own.filter_map(|request| request.value()).take(1 + rng.below(2) as usize).last();
                Request::Cas { key, from: from.unwrap_or(0), to: value }
            }
            _ => Request::Write { key, value },
        }
    }

    /// Returns an update of key 0 with a value that `earlier` has not used, if the workload has updates.
    pub fn random_change(self, rng: &mut Stream, earlier: &[Request]) -> Option<Request> {
        self.change(unused_value(rng, earlier), 1)
    }

    /// Returns an example update, if the workload has updates, and an example read. Both use key 0.
    pub fn examples(self, earlier: &[Request]) -> (Option<Request>, Request) {
        let value = earlier.iter().filter_map(|request| request.value()).max().unwrap_or(0) + 1;
        (self.change(value, 1 + earlier.len() as i64), self.reads(&[])[0])
    }

    fn change(self, value: i64, delta: i64) -> Option<Request> {
        match self {
            Workload::UniqueIds | Workload::Election => None,
            Workload::Broadcast => Some(Request::Broadcast { message: value }),
            Workload::PnCounter => Some(Request::Add { delta }),
            Workload::Register | Workload::LinKv => Some(Request::Write { key: 0, value }),
        }
    }

    /// Returns the requests that observe a node's state. Keyed workloads read key 0 and every key used in `earlier`.
    pub fn reads(self, earlier: &[Request]) -> Vec<Request> {
        match self {
            Workload::UniqueIds => vec![Request::Generate],
            Workload::Election => vec![Request::Leader],
            Workload::Broadcast | Workload::PnCounter => vec![Request::Read { key: None }],
            Workload::Register | Workload::LinKv => {
                let used = (0..KEYS_MAX)
                    .filter(|key| *key == 0 || earlier.iter().any(|request| request.key() == Some(*key)));
                used.map(|key| Request::Read { key: Some(key) }).collect()
            }
        }
    }

    /// Returns the updates sent to `node` at the end of a run, to check that it still accepts writes.
    pub fn last_changes(self, node: u16) -> Vec<Request> {
        let value = FINAL_VALUES_START + 2 * i64::from(node);
        let write = Request::Write { key: 0, value };
        match self {
            Workload::UniqueIds | Workload::Election => Vec::new(),
            Workload::Broadcast => vec![Request::Broadcast { message: value }],
            Workload::PnCounter => vec![Request::Add { delta: 1 }],
            Workload::Register => vec![write],
            Workload::LinKv => vec![write, Request::Cas { key: 0, from: value, to: value + 1 }],
        }
    }
}

/// Draws a positive value that no earlier request has written or broadcast.
fn unused_value(rng: &mut Stream, earlier: &[Request]) -> i64 {
    let mut value = i64::from(1 + rng.below(VALUE_MAX));
    while earlier.iter().any(|request| request.value() == Some(value)) {
        value += 1;
    }
    value
}
