//! Tells who has written a row and with which statements, and why a write is lost.

use crate::console::client_name;
use crate::table::{ChosenRow, Table, shortened};
use crate::view::{History, HistoryEvent};
use faultline_cluster::console::Exchange;
use faultline_cluster::sql_history::RowWrite;
use faultline_ledger::loss::LossCause;
use faultline_measure::written::whole;
use faultline_texts::text;
use faultline_words::loss_words;
use faultline_workload::operation::OperationId;

/// The number of a row's latest writes that are told.
const WRITES_MAX: usize = 6;
const VALUE_CHARS_MAX: usize = 400;

/// Returns the sentence on why a write is lost.
fn why_lost(table: &Table, write: &RowWrite, cause: LossCause) -> String {
    let (run, part) = (table.run, table.run.store(table.outline.part));
    let mut shards = part.shard_map().into_iter().flat_map(|map| &map.shards);
    let shard =
        shards.find(|shard| shard.range.is_some_and(|own| own.points().contains(&write.key.marked().1)));
    let losses = run.losses().iter().filter(|loss| loss.cause == cause && loss.until >= write.at);
    let loss = losses.min_by_key(|loss| (!shard.is_some_and(|own| own.nodes.contains(&loss.node)), loss.at));
    let node = loss.map_or("", |own| table.name_of(own.node));
    let sentence = text!("rows.history.lost", why = loss_words::at(node, cause, 1));
    match cause {
        LossCause::Failover => text!("rows.history.lost-in-failover", node),
        LossCause::Overtaken | LossCause::Tombstone => {
            format!("{sentence} {}", text!("rows.history.lost-by-timestamp"))
        }
        _ => sentence,
    }
}

/// Returns why the latest typed write that is still lost was lost.
pub fn latest_typed_loss(table: &Table, rows: &[ChosenRow]) -> Option<String> {
    let history = table.run.sql_history()?;
    let lost = rows.iter().filter_map(|row| table.lost_write(row));
    let write = lost
        .filter(|own| history.typed_request_of(OperationId(own.mark.write)).is_some())
        .max_by_key(|own| own.at)?;
    Some(why_lost(table, write, table.loss_of(write)?))
}

/// Returns the console's writes to a ring's row that the checkers do not follow, the oldest first.
fn unfollowed_writes(table: &Table, row: &ChosenRow) -> Vec<HistoryEvent> {
    let event = |client: usize, exchange: &Exchange| {
        let (Some((at, Ok(output))), Some((key, _))) = (&exchange.result, &exchange.named_row) else {
            return None;
        };
        let is_known = exchange.written.iter().any(|mark| table.has(mark));
        (output.columns.is_none() && !is_known && table.row_key(key) == row.key).then(|| HistoryEvent {
            at_ns: Some(at.0),
            text: text!("rows.history.written", client = client_name(client)),
            statements: vec![exchange.text.clone()],
            is_lost: false,
        })
    };
    let clients = table.run.console().iter().enumerate();
    let mut all = Vec::from_iter(
        clients.flat_map(|(client, own)| own.exchanges.iter().filter_map(move |own| event(client, own))),
    );
    all.sort_by_key(|own| own.at_ns);
    all
}

pub fn of(table: &Table, row: &ChosenRow, is_deleted: bool) -> History {
    // A write comes once for each column on a ring, and twice in a two-phase commit.
    let mut writes: Vec<(&RowWrite, Option<(&RowWrite, LossCause)>)> = Vec::new();
    for write in &row.writes {
        let loss = table.loss_of(write).map(|cause| (write, cause));
        match writes.iter_mut().rev().take(WRITES_MAX).find(|(own, _)| own.mark.write == write.mark.write) {
            Some(known) => *known = (write, loss.or(known.1)),
            None => writes.push((write, loss)),
        }
    }
    let note = |text: String, is_lost| HistoryEvent { at_ns: None, text, statements: Vec::new(), is_lost };
    let earlier = writes.len().saturating_sub(WRITES_MAX);
    let mut events = Vec::from_iter(
        (earlier > 0).then(|| note(text!("rows.history.earlier", count = whole(earlier as u64)), false)),
    );
    let is_ring = table.database().ring_id_of(table.place).is_some();
    for (write, loss) in &writes[earlier..] {
        let client = table.sender_of(OperationId(write.mark.write));
        let text = match write.mark {
            mark if mark.version == 0 && !is_ring => text!("rows.history.prepared", client),
            mark if mark.is_delete && !is_ring => text!("rows.history.deleted", client),
            _ => text!("rows.history.written", client),
        };
        let statements = table.run.statements_of(write.mark.write, table.place);
        events.push(HistoryEvent { at_ns: Some(write.at.0), text, statements, is_lost: false });
        events.extend(loss.map(|(write, cause)| note(why_lost(table, write, cause), true)));
    }
    let unfollowed = unfollowed_writes(table, row);
    let is_all_followed = unfollowed.is_empty();
    for event in unfollowed.into_iter().rev().take(WRITES_MAX).rev() {
        let place = events.iter().position(|own| own.at_ns > event.at_ns).unwrap_or(events.len());
        events.insert(place, event);
    }
    events.extend((!is_all_followed).then(|| note(text!("rows.history.unchecked").to_string(), false)));
    if is_deleted && is_ring {
        events.push(note(text!("rows.history.tombstone").to_string(), false));
    } else if events.is_empty() {
        let text = if is_ring && table.run.has_unfollowed_cells() {
            text!("rows.history.unfollowed")
        } else {
            text!("rows.history.none")
        };
        events.push(note(text.to_string(), false));
    }
    let value = |column: usize| shortened(&row.values[column], VALUE_CHARS_MAX);
    let key = table
        .outline
        .primary_key
        .iter()
        .map(|own| format!("{} = {}", table.outline.columns[*own].name, value(*own)));
    History {
        title: format!("{}: {}", table.outline.name, Vec::from_iter(key).join(", "))
            .trim_end_matches(": ")
            .to_string(),
        values: table
            .outline
            .columns
            .iter()
            .enumerate()
            .filter(|(place, _)| !is_deleted || table.outline.primary_key.contains(place))
            .map(|(place, own)| (own.name.clone(), value(place)))
            .collect(),
        events,
    }
}
