//! Hands each message of a protocol to the handler of the node that receives it.

use super::Role;
use crate::message::Message;
use faultline_engine::{Context, NodeId};
use faultline_front::application::Application;
use faultline_front::balancer::Balancer;
use faultline_front::cache::CacheNode;
use faultline_front::message::FrontMessage;
use faultline_ring::message::RingMessage;
use faultline_ring::ring_node::RingNode;
use faultline_sql::backup_store::BackupStore;
use faultline_sql::message::SqlMessage;
use faultline_sql::mysql::{CopiedRows, Execute, MySql, Replayed};

pub(super) fn on_ring_message(
    node: &mut RingNode,
    from: NodeId,
    message: RingMessage,
    ctx: &mut Context<Role>,
) {
    match message {
        RingMessage::Write { ticket, key, row, owner, view } => {
            node.on_write(from, ticket, (key, &row), (owner, view), ctx);
        }
        RingMessage::Refused { ticket, places } => node.on_refused(from, ticket, &places, ctx),
        RingMessage::StreamPull(pull) => node.on_stream_pull(pull, ctx),
        RingMessage::StreamChunk { pull, rows, next } => {
            node.on_stream_chunk(from, pull, &rows, next, ctx);
        }
        RingMessage::WriteAcknowledged { ticket } => node.on_write_acknowledged(from, ticket, ctx),
        RingMessage::Read { ticket, key, is_digest } => node.on_read(from, ticket, key, is_digest, ctx),
        RingMessage::ReadReply { ticket, row, is_digest } => {
            node.on_read_reply(from, ticket, &row, is_digest, ctx);
        }
        RingMessage::Repair { key, row, ticket } => node.on_repair(from, (key, &row), ticket, ctx),
        RingMessage::ReadSlice { ticket, slice, is_digest } => {
            node.on_read_slice(from, ticket, slice, is_digest, ctx);
        }
        RingMessage::Slice { ticket, rows, stamp } => node.on_slice(from, ticket, rows, stamp, ctx),
        RingMessage::RepairSlice { rows, ticket } => node.on_repair_slice(from, &rows, ticket, ctx),
        RingMessage::RepairAcknowledged { ticket } => node.on_repaired(from, ticket, ctx),
        RingMessage::Hint { key, row } => node.on_hint(from, key, &row, ctx),
        RingMessage::HintStored { key, stamp } => node.on_hint_stored(from, key, stamp, ctx),
        RingMessage::TreeRequest { segment } => node.on_tree_request(from, segment, ctx),
        RingMessage::Tree { segment, leaves } => node.on_tree(from, segment, leaves, ctx),
        RingMessage::Sync { segment, leaves, rows } => node.on_sync(from, segment, leaves, &rows, ctx),
        RingMessage::Forward { client, request, context } => node.serve(client, request, context, ctx),
        RingMessage::Prepare { ticket, key, ballot } => node.on_prepare(from, ticket, key, ballot, ctx),
        RingMessage::Promise { ticket, ballot, promised, row, is_committed } => {
            node.on_promise(from, ticket, (ballot, promised), (&row, is_committed), ctx);
        }
        RingMessage::Propose { ticket, key, ballot, row } => {
            node.on_propose(from, ticket, (key, ballot), row, ctx);
        }
        RingMessage::Accepted { ticket, ballot, promised } => {
            node.on_accepted(from, ticket, (ballot, promised), ctx);
        }
        RingMessage::Gossip { message, places, .. } => {
            node.on_gossip(from, &message, places.as_ref(), ctx);
        }
    }
}

pub(super) fn on_mysql_message(
    server: &mut MySql,
    from: NodeId,
    message: SqlMessage,
    ctx: &mut Context<Role>,
) {
    match message {
        SqlMessage::Login { ticket } => server.on_login(ticket, ctx),
        SqlMessage::Execute { ticket, request, epoch, remaining, wait } => {
            server.on_execute(from, Execute { ticket, request, epoch, remaining, wait }, ctx);
        }
        SqlMessage::LagProbe => server.on_lag_probe(from, ctx),
        SqlMessage::Lag { lag, .. } => server.on_lag(from, lag),
        SqlMessage::Alter { number } => server.on_alter(from, number, ctx),
        SqlMessage::BackupPull { after } => server.on_backup_pull(from, after, ctx),
        SqlMessage::Restore { number, epoch, to } => server.on_restore(from, number, epoch, to, ctx),
        SqlMessage::BackupLog { after, entries, is_last } => {
            server.on_backup_log(after, entries, is_last, ctx);
        }
        SqlMessage::NoBackup => server.on_no_backup(ctx),
        SqlMessage::GiveUpAlter { number } => server.on_give_up_alter(number, ctx),
        SqlMessage::Replicate { epoch, entry, source_sequence } => {
            server.on_replicate(from, epoch, &[entry], source_sequence, ctx);
        }
        SqlMessage::Batch { epoch, entries, source_sequence } => {
            server.on_replicate(from, epoch, &entries, source_sequence, ctx);
        }
        SqlMessage::Acknowledge { epoch, sequence } => server.on_acknowledge(from, epoch, sequence, ctx),
        SqlMessage::SourceAlive { epoch, sequence, local_time } => {
            server.on_source_alive(from, epoch, sequence, local_time, ctx);
        }
        SqlMessage::Pull { position } => server.on_pull(from, position, ctx),
        SqlMessage::SnapshotOffer { position, taken, epochs, outline } => {
            server.on_snapshot_offer(from, (position, taken), epochs, outline, ctx);
        }
        SqlMessage::SnapshotPull { page } => server.on_snapshot_pull(from, page, ctx),
        SqlMessage::SnapshotPage { page, rows } => server.on_snapshot_page(from, page, rows, ctx),
        SqlMessage::Ping { round } => {
            if let Some(pong) = server.pong(round) {
                ctx.send(from, SqlMessage::Pong(pong));
            }
        }
        SqlMessage::Hold { epoch, is_planned } => server.on_hold(from, epoch, is_planned, ctx),
        SqlMessage::Promote { epoch, at_least } => server.on_promote(from, epoch, at_least, ctx),
        SqlMessage::Shard { version, entry } => server.on_shard(version, &entry, ctx),
        SqlMessage::LeaseGranted { epoch, asked, length } => server.on_lease_granted(epoch, asked, length),
        SqlMessage::Import { id, source, range, upto } => {
            server.on_import(from, id, source, range, upto, ctx)
        }
        SqlMessage::Freeze { id, attempt, range } => server.on_freeze(from, id, attempt, range, ctx),
        SqlMessage::Thaw { id, attempt } => server.on_thaw(id, attempt),
        SqlMessage::Forget { id } => server.on_forget(id, ctx),
        SqlMessage::CopyPull { id, range, from: place } => server.on_copy_pull(from, id, range, place, ctx),
        SqlMessage::CopyRows { id, from: place, rows, next, sequence } => {
            server.on_copy_rows(from, id, CopiedRows { from: place, rows: &rows, next, sequence }, ctx);
        }
        SqlMessage::ReplayPull { id, range, after } => server.on_replay_pull(from, id, range, after, ctx),
        SqlMessage::Replay { id, after, entries, upto, end } => {
            server.on_replay(from, id, Replayed { after, entries: entries.as_deref(), upto, end }, ctx);
        }
        _ => {}
    }
}

pub(super) fn on_backup_message(
    store: &mut BackupStore,
    from: NodeId,
    message: SqlMessage,
    ctx: &mut Context<Role>,
) {
    match message {
        SqlMessage::BackupEntries { entries, end } => store.on_entries(from, entries, end, ctx),
        SqlMessage::SnapshotOffer { position, taken, epochs, outline } => {
            store.on_snapshot_offer(from, (position, taken), epochs, outline, ctx);
        }
        SqlMessage::SnapshotPage { page, rows } => store.on_snapshot_page(from, page, rows, ctx),
        SqlMessage::Fetch { shard, taken, to, fetch } => store.on_fetch(from, shard, (taken, to), fetch, ctx),
        _ => {}
    }
}

pub(super) fn on_balancer_message(
    balancer: &mut Balancer,
    from: NodeId,
    message: Message,
    ctx: &mut Context<Role>,
) {
    match message {
        Message::Request(request) => balancer.on_request(from, request, ctx),
        Message::Steps(steps) => balancer.on_steps(from, steps, ctx),
        Message::Response(response) => balancer.on_response(from, response, ctx),
        Message::Stepped(stepped) => balancer.on_stepped(from, stepped, ctx),
        Message::Front(FrontMessage::Healthy { round }) => balancer.on_healthy(from, round, ctx),
        _ => {}
    }
}

pub(super) fn on_service_message(
    service: &mut Application,
    from: NodeId,
    message: Message,
    ctx: &mut Context<Role>,
) {
    match message {
        Message::Request(request) => service.on_request(from, request, ctx),
        Message::Steps(steps) => service.on_steps(from, steps, ctx),
        Message::Response(response) => service.on_response(from, response, ctx),
        Message::Front(message) => service.on_message(from, message, ctx),
        Message::Log(message) => service.on_log_message(message, ctx),
        Message::Topology(topology) => service.on_topology(from, &topology),
        _ => {}
    }
}

pub(super) fn on_cache_message(
    cache: &mut CacheNode,
    from: NodeId,
    message: Message,
    ctx: &mut Context<Role>,
) {
    match message {
        Message::Request(request) => cache.on_request(from, request, ctx),
        Message::Response(response) => cache.on_response(from, response, ctx),
        Message::Front(message) => cache.on_message(from, message, ctx),
        Message::Topology(topology) => cache.on_topology(topology),
        _ => {}
    }
}
