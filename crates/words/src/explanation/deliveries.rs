//! Describes why a gateway's messages were late, lost, repeated or out of order.

use super::names::{Names, bold};
use faultline_cluster::causes::{Cause, PushDelay, WrongData};
use faultline_scenario::design::Content;
use faultline_scenario::schema::{GatewaySection, PushRouting};
use faultline_texts::text;

/// Whether a gateway's apps ask for the messages that they have missed.
pub(super) fn asks_again(gateway: &GatewaySection) -> bool {
    gateway.resume || gateway.delivery == PushRouting::Polling
}

/// Returns the report identifier of a delay's mechanism, and a description of it.
pub(super) fn describe_delay(names: &Names, cause: &Cause, delay: PushDelay) -> (&'static str, String) {
    let (who, part) = (names.widest(&cause.nodes), bold(names.part(names.run.part_of(cause.root.node))));
    match delay {
        PushDelay::Reconnecting => ("reconnecting", text!("explanation.why.reconnecting", part)),
        PushDelay::ReconnectStorm => ("reconnect_storm", text!("explanation.why.reconnect-storm", who)),
        PushDelay::HubStorm => ("hub_storm", text!("explanation.why.hub-storm", who)),
        PushDelay::HotFanOut => ("hot_fan_out", text!("explanation.why.hot-fan-out", who)),
        PushDelay::Polling => ("polling_load", text!("explanation.why.polling-load", who)),
        PushDelay::OutOfMemory => ("connection_memory", text!("explanation.why.connection-memory", part)),
    }
}

/// Returns the report identifier of the mechanism behind wrong deliveries, and a description of it.
pub(super) fn describe_wrong(names: &Names, cause: &Cause, kind: WrongData) -> (&'static str, String) {
    let index = names.run.part_of(cause.root.node);
    let part = bold(names.part(index));
    let asks_again = matches!(&names.run.blueprint().design.parts[index].content, Content::Gateway(own) if asks_again(own));
    match kind {
        WrongData::MessagesLost if asks_again => {
            ("history_gone", text!("explanation.why.history-gone", part))
        }
        WrongData::MessagesLost => ("no_resume", text!("explanation.why.no-resume", part)),
        WrongData::MessagesTwice => ("redelivery", text!("explanation.why.message-twice", part)),
        _ => ("reordered_messages", text!("explanation.why.message-overtaken", part)),
    }
}
