//! Asks messages what they say about the watched rows.

use super::Focus;
use crate::building::view::ClusterView;
use crate::message::Message;
use faultline_describe::focus::Watch;
use faultline_describe::payload::{Cargo, Questions, Reading};
use faultline_engine::NodeId;
use faultline_node::describe::ends;

#[derive(Clone)]
pub(super) struct PayloadReader {
    pub focus: Focus,
    questions: Questions,
}

impl PayloadReader {
    pub fn new(focus: Focus) -> PayloadReader {
        PayloadReader { focus, questions: Questions::default() }
    }

    /// `None` if the message is about nothing that is watched.
    pub fn read(&self, view: ClusterView, (from, to): (NodeId, NodeId), message: &Message) -> Option<Cargo> {
        self.with_reading(view, (from, to), |reading| reading.read(message, ends(view.world, from, to)))
    }

    /// Reads a message that has just been sent, and remembers it if an answer will refer to it.
    pub fn read_sent(
        &mut self,
        view: ClusterView,
        (from, to): (NodeId, NodeId),
        message: &Message,
    ) -> Option<Cargo> {
        let cargo = self.with_reading(view, (from, to), |reading| {
            reading.read_call(message, ends(view.world, from, to))
        })?;
        Some(self.questions.remember((from, to), message, cargo))
    }

    fn with_reading(
        &self,
        view: ClusterView,
        (from, to): (NodeId, NodeId),
        read: impl FnOnce(Reading) -> Option<Cargo>,
    ) -> Option<Cargo> {
        let (blueprint, parts) = (view.blueprint, [view.part_of(from), view.part_of(to)]);
        let is_stored = &|key| blueprint.records.stores(parts[0], key);
        let is_tally = self.focus.keys.iter().all(|key| blueprint.is_summed(*key));
        read(Reading {
            watch: Watch { focus: &self.focus, is_tally, is_stored },
            questions: &self.questions,
            client_key: &|key| blueprint.client_key(parts, key).filter(|known| is_tally || *known == key),
            is_counter: &|key| blueprint.has_counters(key),
        })
    }
}
