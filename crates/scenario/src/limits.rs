//! What several settings have to keep to, by name. What is right for one alone stands at its field.
//!
//! What is outside is refused with a message that names the field and the
//! bound; nothing is clipped silently.

use faultline_setting::{Numbers, above_zero, between};

/// Longest scenario text, in bytes.
pub const TEXT_BYTES_MAX: usize = 1 << 20;
/// Longest name of a scenario, a cluster or a zone, in characters.
pub const NAME_CHARS_MAX: usize = 64;
/// Longest title, question or sentence of what to try, in characters.
pub const SENTENCE_CHARS_MAX: usize = 400;

/// Longest run: four simulated hours.
pub const DURATION_MS_MAX: f64 = 14_400_000.0;
/// Longest time-out, time to live or clock offset: one simulated day.
pub const SPAN_MS_MAX: f64 = 86_400_000.0;
/// Longest interval at which something repeats: ten simulated minutes.
const INTERVAL_MS_MAX: f64 = 600_000.0;

/// A time-out, or how long something takes at most.
pub const TIMEOUT_MS: Numbers = between(1.0, SPAN_MS_MAX);
/// A time that can be none at all.
pub const SPAN_MS: Numbers = between(0.0, SPAN_MS_MAX);
/// From one time to the next that something happens.
pub const INTERVAL_MS: Numbers = between(1.0, INTERVAL_MS_MAX);
/// The same, of what can go on without a pause.
pub const PAUSE_MS: Numbers = between(0.0, INTERVAL_MS_MAX);
/// A lease: shorter ones would run out on their way.
pub const LEASE_MS: Numbers = between(10.0, INTERVAL_MS_MAX);
/// A window of time, or from one large piece of work to the next.
pub const WINDOW_MS: Numbers = between(100.0, SPAN_MS_MAX);
/// Core time that one message, page or view may cost.
pub const CORE_MS: Numbers = between(0.0, 1_000.0);

/// A part of a whole, or a probability.
pub const SHARE: Numbers = between(0.0, 1.0);
/// What a link or a node sends, in megabits per second.
pub const BANDWIDTH_MBIT_PER_S: Numbers = between(0.001, 1_000_000.0);
/// What a disk or a store does in sequence.
pub const DISK_MB_PER_S: Numbers = between(0.01, 100_000.0);
/// Memtable, commit log and table of a store.
pub const STORAGE_MB: Numbers = between(0.01, 1_000.0);
/// Results, answers or videos that a cache holds; 0 is no cache.
pub const CACHE_ENTRIES: Numbers = between(0.0, 1_000_000.0);
/// What one node holds in memory of views or rows.
pub const HELD: Numbers = between(1.0, 10_000_000.0);
/// What one node has under way.
pub const IN_FLIGHT: Numbers = between(1.0, 1_000_000.0);
/// Hours, and USD an hour, by which work is weighed.
pub const EFFORT: Numbers = between(0.0, 10_000.0);
/// How much slower a machine or disk may get.
pub const SLOWNESS: Numbers = above_zero(10_000.0);

/// Parts of one design, notes on its board, and wires between its parts.
pub const PARTS_MAX: usize = 32;
pub const NOTES_MAX: usize = 50;
pub const WIRES_MAX: usize = 128;
/// Kinds of data in a workload.
pub const DATA_MAX: usize = 16;
/// Longest name of a part, by which its nodes are called.
pub const PART_CHARS_MAX: usize = 24;

pub const ZONES_MAX: usize = 8;
/// Nodes of all clusters together, clients included.
pub const NODES_MAX: usize = 1_024;
pub const KEYS_MAX: u32 = 1_000_000;
/// Rows that all nodes of a run hold together, copies included. At some 100 bytes each, in memory and on the simulated disk, they
/// are most of the 4 GB that WebAssembly can address.
pub const ROWS_HELD_MAX: u64 = 30_000_000;
pub const SHARDS_MAX: u32 = 64;
/// The number of a shard, or how many there are.
pub const SHARD: Numbers = between(1.0, SHARDS_MAX as f64);
/// Characters by which a range of names is given.
pub const RANGE_END_CHARS_MAX: usize = 4;
/// The same for a JSON Schema.
#[cfg(not(target_arch = "wasm32"))]
pub const RANGE_END: &str = "^[A-Z][A-Z0-9]{0,3}$";

/// Nodes of a ring, with those that stand by.
pub const RING_NODES_MAX: u32 = 1_000;
/// Replicas of one key.
pub const KEY_REPLICAS_MAX: u32 = faultline_ring::token_ring::REPLICAS_MAX as u32;
/// Multipliers of SWIM.
pub const MULTIPLIER: Numbers = between(1.0, 100.0);

/// Collectors, workers and readers of one service, each.
pub const SERVICE_NODES_MAX: u32 = 64;
pub const SERVICE_NODES: Numbers = between(1.0, SERVICE_NODES_MAX as f64);
/// Rows of all tables of one service together.
pub const TABLE_ROWS_MAX: u64 = 2_000_000;

/// Names in one selector.
pub const SELECTED_MAX: usize = 512;
/// Rows that workers write for one event.
pub const FAN_OUT_MAX: u32 = 1_000;

/// The clients of a workload that does not say how many it has.
#[doc(hidden)]
pub const CLIENTS_USUAL: u32 = 12;
