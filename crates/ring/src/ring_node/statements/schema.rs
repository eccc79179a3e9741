//! How the schema reaches every node.
//!
//! The replicas of the schema's key agree on each change by Paxos, as Cassandra 5.1 orders its cluster metadata. The
//! coordinator then sends the new schema to all nodes, and each stores it under that key. A node that has missed it
//! finds out when it next gossips.

use super::{Phase, send};
use crate::cell_message::{CellMessage, StatementNumber};
use crate::gossip_message::GossipMessage;
use crate::message::RingHost;
use crate::ring_node::RingNode;
use crate::row::Row;
use crate::timer::RingTimer;
use faultline_cells::fragment::Fragment;
use faultline_cells::statement::Schema;
use faultline_engine::{Context, NodeId, SimDuration};
use std::rc::Rc;

impl RingNode {
    /// Returns the newest schema that this node knows.
    pub(in crate::ring_node) fn schema(&self) -> Option<Rc<dyn Schema>> {
        let keys = Some(&self.settings.keys).filter(|keys| keys.has_token_ranges())?;
        self.row(keys.schema_key()).into_cells()?.schema().cloned()
    }

    fn schema_version(&self) -> u64 {
        self.schema().map_or(0, |schema| schema.version())
    }

    /// Stores a schema unless this node's own is as new. Returns false if there was no room.
    pub(super) fn adopt_schema<P: RingHost>(&mut self, schema: &Fragment, ctx: &mut Context<P>) -> bool {
        schema.schema_version() <= self.schema_version()
            || self.store(self.settings.keys.schema_key(), &Row::of_cells(schema.clone()), ctx)
    }

    /// Sends a chosen schema to the nodes that are believed alive. The client's answer waits for them, as a driver
    /// waits for schema agreement, but only for a quarter of the request time-out.
    pub(super) fn announce_schema<P: RingHost>(&mut self, statement: StatementNumber, ctx: &mut Context<P>) {
        let Some(running) = self.statements.running.get_mut(&statement) else { return };
        running.phase = Phase::Announcing;
        for (index, node) in self.settings.nodes.iter().enumerate() {
            if self.gossip.believes_alive(index as u16) {
                running.awaited += 1;
                let schema = running.effect.update.clone();
                send(*node, CellMessage::Schema { statement: Some(statement), schema }, ctx);
            }
        }
        ctx.set_timer(
            SimDuration(self.settings.request_timeout.0 / 4),
            RingTimer::StatementTimeOut { statement },
        );
    }

    /// Tells a peer that opens a gossip exchange which schema this node has, if it has one.
    pub(in crate::ring_node) fn gossip_schema<P: RingHost>(
        &self,
        peer: NodeId,
        message: &GossipMessage,
        ctx: &mut Context<P>,
    ) {
        let is_reply =
            matches!(message, GossipMessage::Comparison { .. } | GossipMessage::Acknowledgement { .. });
        if !is_reply && let Some(schema) = self.schema() {
            send(peer, CellMessage::SchemaVersion(schema.version()), ctx);
        }
    }

    pub(super) fn on_schema_version<P: RingHost>(&self, peer: NodeId, version: u64, ctx: &mut Context<P>) {
        let own = self.schema_version();
        if own < version {
            send(peer, CellMessage::SchemaVersion(own), ctx);
        } else if let Some(schema) = self.schema().filter(|_| own > version) {
            send(peer, CellMessage::Schema { statement: None, schema: Fragment::of_schema(schema) }, ctx);
        }
    }
}
