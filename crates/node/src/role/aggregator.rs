//! Dispatches an aggregator's events to one of its two halves: the worker that counts, or the consumer that
//! writes.

use super::Role;
use crate::message::{Control, Message, Timer, Token};
use faultline_engine::{Context, NodeId};
use faultline_front::aggregator::Aggregator;
use faultline_front::feed::FeedMessage;
use faultline_front::message::FrontMessage;
use faultline_service::worker::WorkerControl;
use faultline_sql::message::SqlMessage;
use faultline_workload::heartbeat::Heartbeat;

pub(super) fn on_message(node: &mut Aggregator, from: NodeId, message: Message, ctx: &mut Context<Role>) {
    match message {
        Message::Log(message) if node.reads_from(from) => node.worker.on_log_message(message, ctx),
        Message::Log(message) => node.writer.on_log_message(from, message, ctx),
        Message::Service(message) => node.worker.on_message(message, ctx),
        Message::Feed(FeedMessage::Received { ticket, message }) => node.on_received(ticket, message, ctx),
        Message::Response(response) => node.writer.on_response(from, &response, ctx),
        Message::Topology(topology) => node.writer.on_topology(from, &topology),
        Message::Heartbeat(Heartbeat::Request) => ctx.send(from, Heartbeat::Reply),
        Message::Heartbeat(Heartbeat::Reply) => node.writer.on_heartbeat(from),
        Message::Sql(SqlMessage::Greeting { ticket }) => ctx.send(from, SqlMessage::Login { ticket }),
        Message::Front(FrontMessage::Done { id }) => node.writer.on_invalidated(from, id, ctx),
        Message::Front(FrontMessage::Primary { pair }) => node.writer.on_arranged(from, pair),
        Message::Front(FrontMessage::AddressClaimed { owner }) => {
            node.writer.on_arranged(from, (owner, owner))
        }
        Message::Reset | Message::Feed(FeedMessage::Closed) => node.on_disconnected(from, ctx),
        Message::Refused(refused) => match &*refused {
            Message::Request(request) => node.writer.on_refused(from, request, ctx),
            Message::Front(FrontMessage::Remove { id, .. }) => node.writer.on_invalidated(from, *id, ctx),
            Message::Log(_) | Message::Feed(_) => node.on_disconnected(from, ctx),
            _ => {}
        },
        _ => {}
    }
    node.settle(ctx);
}

pub(super) fn on_timer(node: &mut Aggregator, timer: Timer, ctx: &mut Context<Role>) {
    match timer {
        Timer::Service(timer) => node.worker.on_timer(timer, ctx),
        Timer::Front(timer) => node.writer.on_timer(timer, ctx),
        Timer::Log(timer) => node.writer.on_log_timer(timer, ctx),
        timer => unreachable!("an aggregator has set {timer:?}, and has no handler for it"),
    }
    node.settle(ctx);
}

pub(super) fn on_done(node: &mut Aggregator, token: Token, ctx: &mut Context<Role>) {
    match token {
        Token::Service(token) => node.worker.on_token(token, ctx),
        Token::Front(token) => node.writer.on_token(token, ctx),
        token => unreachable!("an aggregator has asked for {token:?}, and has no handler for it"),
    }
    node.settle(ctx);
}

pub(super) fn on_control(node: &mut Aggregator, control: Control, ctx: &mut Context<Role>) {
    match control {
        Control::Workers(control) => node.worker.on_control(control, ctx),
        Control::Bug(device) => {
            node.worker.on_control(WorkerControl::Deploy { leaves_out_device: device }, ctx)
        }
        Control::AddField { .. } => node.worker.on_control(WorkerControl::AddField, ctx),
        Control::Arranged { primary, servers } => node.writer.on_arranged(primary, servers),
        _ => {}
    }
    node.settle(ctx);
}
