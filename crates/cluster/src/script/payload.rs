//! Extracts from messages what they say about the watched rows.

use super::Focus;
use crate::building::view::ClusterView;
use crate::message::Message;
use faultline_describe::focus::Watch;
use faultline_describe::payload::{Reading, RowPayload, SentRequests};
use faultline_engine::NodeId;
use faultline_engine::world::InFlight;
use faultline_node::describe::ends;
use faultline_workload::operation::KeyId;

#[derive(Clone)]
pub(super) struct PayloadReader {
    pub focus: Focus,
    questions: SentRequests,
}

impl PayloadReader {
    pub fn new(focus: Focus) -> PayloadReader {
        PayloadReader { focus, questions: SentRequests::default() }
    }

    /// Adds the operations of a statement.
    pub fn watch_statement(&mut self, ids: std::ops::Range<u64>) {
        self.focus.statements.push(ids);
    }

    /// Returns what a message says about the rows that a script tracks. `None` if it concerns none of them.
    pub fn read(
        &self,
        view: ClusterView,
        (from, to): (NodeId, NodeId),
        message: &Message,
    ) -> Option<RowPayload> {
        let payload =
            self.with_reading(view, (from, to), |reading| reading.read(message, ends(view.world, from, to)))?;
        Some(payload)
    }

    /// Decodes a message that has just been sent. If it is a request, remembers its row and operation, so
    /// that the reply can be decoded too.
    pub fn read_sent(
        &mut self,
        view: ClusterView,
        (from, to): (NodeId, NodeId),
        message: &Message,
    ) -> Option<RowPayload> {
        let payload = self.with_reading(view, (from, to), |reading| {
            reading.read_call(message, ends(view.world, from, to))
        })?;
        Some(self.questions.remember((from, to), message, payload))
    }

    fn with_reading(
        &self,
        view: ClusterView,
        (from, to): (NodeId, NodeId),
        read: impl FnOnce(Reading) -> Option<RowPayload>,
    ) -> Option<RowPayload> {
        let (blueprint, parts) = (view.blueprint, [view.part_of(from), view.part_of(to)]);
        let is_stored = &|key| blueprint.records.stores(parts[0], key);
        let is_tally =
            !self.focus.keys.is_empty() && self.focus.keys.iter().all(|key| blueprint.is_summed(*key));
        read(Reading {
            watch: Watch { focus: &self.focus, is_tally, is_stored },
            questions: &self.questions,
            client_key: &|key| blueprint.client_key(parts, key).filter(|known| is_tally || *known == key),
            is_counter: &|key| blueprint.has_counters(key),
        })
    }
}

/// Returns the messages in flight that name a row. Most replies name none.
pub(crate) fn messages_about(view: ClusterView, key: KeyId) -> Vec<InFlight> {
    let reader = PayloadReader::new(Focus { keys: vec![key], ..Focus::default() });
    let all = view.world.messages_in_flight();
    all.filter(|(way, message)| reader.read(view, (way.from, way.to), message).is_some())
        .map(|(way, _)| way)
        .collect()
}
