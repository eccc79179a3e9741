//! Extracts from messages what they say about the watched rows.

use super::Focus;
use crate::building::view::ClusterView;
use crate::message::Message;
use faultline_describe::focus::Watch;
use faultline_describe::payload::{Purpose, Reading, RowPayload, SentRequests};
use faultline_engine::NodeId;
use faultline_engine::world::InFlight;
use faultline_node::describe::ends;
use faultline_workload::holding::Value;
use faultline_workload::operation::{KeyId, Number, OperationKind};

#[derive(Clone)]
pub(super) struct PayloadReader {
    pub focus: Focus,
    /// The focus, and the keys of all calls of statements. Messages about them are shown, but not who stores them.
    of_messages: Focus,
    questions: SentRequests,
}

impl PayloadReader {
    pub fn new(focus: Focus) -> PayloadReader {
        PayloadReader { of_messages: focus.clone(), focus, questions: SentRequests::default() }
    }

    /// Adds a key that a statement uses.
    pub fn watch(&mut self, key: KeyId, with_holdings: bool) {
        for focus in
            [Some(&mut self.of_messages), with_holdings.then_some(&mut self.focus)].into_iter().flatten()
        {
            focus.keys.extend((!focus.has_key(key)).then_some(key));
        }
    }

    /// Adds the operations of a statement on rows.
    pub fn watch_statement(&mut self, ids: std::ops::Range<u64>) {
        self.of_messages.statements.push(ids);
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
        Some(with_row_count(view, message, payload))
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
        Some(with_row_count(view, message, self.questions.remember((from, to), message, payload)))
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
            watch: Watch { focus: &self.of_messages, is_tally, is_stored },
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

pub(super) fn is_of_table(view: ClusterView, key: KeyId) -> bool {
    view.blueprint.traffic.keys.catalog().is_some_and(|catalog| catalog.keys().contains(&key))
}

/// Replaces the values in the reply to a query by the number of its rows.
fn with_row_count(view: ClusterView, message: &Message, payload: RowPayload) -> RowPayload {
    match (message.as_selected(), payload.purpose) {
        _ if !is_of_table(view, payload.key) => payload,
        (Some(selected), _) => {
            let rows = selected.rows.iter().filter(|record| record.bytes > 0).count();
            RowPayload { values: vec![Value { number: Some(rows as Number), ..Value::default() }], ..payload }
        }
        (_, Purpose::Request(OperationKind::Select) | Purpose::Response(OperationKind::Select, _)) => {
            payload.without_values()
        }
        _ => payload,
    }
}
