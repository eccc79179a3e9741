//! Scenario file sections for CDNs, queues, search indexes and third-party providers.

use super::limits::*;
use super::schema::{MachineSection, lognormal};
use faultline_engine::Distribution;
use faultline_setting::{Settings, between};
use serde::{Deserialize, Serialize};

/// A content delivery network: caches near the users.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct CdnSection {
    /// The part's display name.
    #[serde(alias = "title")]
    pub name: String,
    /// How many caches (edges) the CDN has; they are spread over the zones, and users ask the nearest one.
    #[setting(default = 3, range = 1..=16, label = "Edges")]
    pub nodes: u32,
    /// How many rows one edge can keep; when it is full, the rows that were unused for the longest time are removed (LRU).
    #[setting(default = 100_000, range = 1..=1_000_000, label = "Size", unit = "rows an edge")]
    pub entries: u32,
    /// How long an edge answers from its copy without asking the origin.
    #[setting(default = 60_000.0, range = TIMEOUT_MS, label = "Time to live", system("CloudFront", 86_400_000))]
    pub ttl_ms: f64,
    /// For this long after its time to live, a row is still served while a new copy is fetched (stale while revalidating).
    #[setting(default = 0.0, range = SPAN_MS, label = "Serve old rows for")]
    pub stale_ms: f64,
    /// For this long after its time to live, a row is served in place of an error or a time-out of the origin (stale if error).
    #[setting(default = 0.0, range = SPAN_MS, label = "If the origin fails, serve old rows for")]
    pub stale_if_error_ms: f64,
    /// A write that goes through an edge removes (purges) the cached row from all edges.
    #[setting(label = "Purge on write")]
    pub purge: bool,
    /// An edge does not cache an answer that was in flight during a purge; otherwise that answer can bring the old row
    /// back until it expires.
    #[setting(label = "A purge drops answers under way")]
    pub purge_in_flight: bool,
    /// Reads of a row that is being fetched wait for that answer, so that the origin gets only one of them (request collapsing).
    #[setting(default = true, label = "Join requests")]
    pub join_requests: bool,
    /// An edge stops waiting for the origin after this time.
    #[setting(default = 5_000.0, range = TIMEOUT_MS, label = "Time-out", system("CloudFront", 30_000))]
    pub timeout_ms: f64,
    /// After a crash, a kill or a restart, an edge needs this long until it takes connections.
    #[setting(default = 100.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
}

/// When a queue delivers a message again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
pub enum Redelivery {
    /// The queue does not know whether a worker lives, and waits for the visibility time-out.
    #[setting(choice = "after a time-out (Amazon SQS)")]
    VisibilityTimeout,
    /// A message comes again at once when its worker rejects it, or when the worker's connection closes.
    #[setting(choice = "at a reject or a closed connection (RabbitMQ)")]
    Connection,
}

/// A message queue.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct QueueSection {
    /// The part's display name.
    #[serde(alias = "title")]
    pub name: String,
    /// The queue delivers a message again either after a time-out, or when the worker rejects it or loses its
    /// connection.
    #[setting(default = Redelivery::VisibilityTimeout, label = "Deliver again")]
    pub redelivery: Redelivery,
    /// A message that a worker has taken and not deleted is delivered again after this time.
    #[setting(default = 5_000.0, range = TIMEOUT_MS, label = "Visibility time-out", when = "redelivery.visibility_timeout", system("Amazon SQS", 30_000))]
    pub visibility_ms: f64,
    /// Each thread of a worker holds up to this many messages, which no other worker can get meanwhile.
    #[setting(default = 1, range = 1..=2_000, label = "Prefetch", unit = "messages", when = "redelivery.connection")]
    pub prefetch: u32,
    /// The queue closes the connection of a worker that has been silent for two to three times this long.
    #[setting(default = 60_000.0, range = between(200.0, 3_600_000.0), label = "Heartbeat", when = "redelivery.connection", system("RabbitMQ 4", 60_000))]
    pub heartbeat_ms: f64,
    /// A message that a connected worker has not acknowledged in this time is delivered again (consumer time-out).
    #[setting(default = 1_800_000.0, range = TIMEOUT_MS, label = "Time to acknowledge", when = "redelivery.connection", system("RabbitMQ 4", 1_800_000))]
    pub ack_timeout_ms: f64,
    /// After this many deliveries, a message is set aside as a dead letter; with 0, it is delivered again for ever.
    #[setting(default = 5, range = 0..=1_000, label = "Deliveries until set aside")]
    pub deliveries_max: u32,
    /// The messages about one row are delivered one after the other; otherwise a later one can overtake an earlier one.
    #[setting(default = true, label = "Keep the order")]
    pub ordered: bool,
    /// A message is on the disk before it is acknowledged; otherwise a crash loses all messages.
    #[setting(default = true, label = "Keep messages on disk")]
    pub durable: bool,
    /// How many messages the queue holds; further ones are refused.
    #[setting(default = 100_000, range = 1..=1_000_000, label = "Size", unit = "messages")]
    pub messages_max: u32,
    /// After a crash, a kill or a restart, the queue needs this long until it takes connections.
    #[setting(default = 3_000.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// The machine that the queue runs on; a larger machine costs more.
    #[setting(
        label = "Machine of the queue", choices(super::choices::ec2_machines()), named = "{} of the queue",
        without = &["provisioned_iops", "provisioned_mb_per_s"]
    )]
    pub machine: MachineSection,
    /// How long one core works on sending, receiving or deleting one message.
    #[setting(default = lognormal(0.03, 0.3), label = "Core time per request")]
    pub service: Distribution,
}

/// A search index.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct SearchIndexSection {
    /// The part's display name.
    #[serde(alias = "title")]
    pub name: String,
    /// How many nodes the index has; each holds a part of the rows, and every search asks all of them.
    #[setting(default = 2, range = 1..=64, label = "Shards")]
    pub nodes: u32,
    /// Searches find a write only after the next refresh, which happens this often.
    #[setting(default = 1_000.0, range = between(10.0, 600_000.0), label = "Refresh interval", system("Elasticsearch", 1_000))]
    pub refresh_ms: f64,
    /// In a service that is wired to the index, this share of the reads are searches.
    #[setting(default = 0.1, range = SHARE, label = "Searches", unit = "of the reads", step = 0.05)]
    pub searches: f64,
    /// After a crash, a kill or a restart, a node needs this long until it takes connections.
    #[setting(default = 5_000.0, range = PAUSE_MS, label = "Time to start")]
    pub start_ms: f64,
    /// The machine that each node runs on; a larger machine costs more.
    #[setting(
        label = "Machine of the index", choices(super::choices::ec2_machines()), named = "{} of the index",
        without = &["provisioned_iops", "provisioned_mb_per_s"]
    )]
    pub machine: MachineSection,
    /// How long one core of each shard works on one search.
    #[setting(default = lognormal(1.0, 0.5), label = "Core time per search")]
    pub query_service: Distribution,
    /// How long one core works on one write.
    #[setting(default = lognormal(0.2, 0.3), label = "Core time per write")]
    pub write_service: Distribution,
}

/// A payment or mail provider.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Settings)]
#[cfg_attr(not(target_arch = "wasm32"), derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, default)]
pub struct ThirdPartySection {
    /// The part's display name.
    #[serde(alias = "title")]
    pub name: String,
    /// The provider recognises a repeated call for the same write, and does not carry it out again.
    #[setting(label = "Idempotency keys")]
    pub idempotency_keys: bool,
    /// How long the provider works on one call.
    #[setting(default = lognormal(80.0, 0.4), label = "Time per call")]
    pub latency: Distribution,
    /// This share of the calls fails although nothing is broken.
    #[setting(default = 0.0, range = SHARE, label = "Share of errors", step = 0.01)]
    pub errors: f64,
    /// The provider refuses calls above a rate.
    #[setting(
        range = 1..=1_000_000, label = "Rate limit", unit = "calls/s", on = 100,
        amount("Calls at most", "How many calls the provider takes in a second, from all callers together.")
    )]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub calls_per_s: Option<u32>,
    /// What the provider charges for each call that has an effect.
    #[setting(default = 0.000_1, range = between(0.0, 100.0), label = "Fee", unit = "USD a call", step = 0.000_1)]
    pub usd_per_call: f64,
}
