//! The rows in the caches beside a service.

use crate::table::{ChosenRow, Table};
use crate::view::{Group, NodeCard, RowState, ShownRow};
use faultline_engine::NodeId;
use faultline_rows::answer::{Changed, RowRead};
use faultline_scenario::kind::Kind;
use faultline_texts::text;
use faultline_workload::payloads::Payload;
use std::rc::Rc;

/// Returns whether a row has been written since a cache read it.
fn is_outdated(table: &Table, read: &RowRead) -> bool {
    let part = table.run.store(table.outline.part);
    let at_leaders = || {
        let stores =
            part.leaders().into_iter().flatten().filter_map(|node| table.run.rows_at(node).committed());
        stores
            .filter_map(|store| store.mark(&read.key))
            .max_by_key(|mark| mark.version)
            .map(|mark| mark.write)
    };
    let is_ring = table.database().ring_id_of(table.place).is_some();
    let last = if is_ring { crate::ring::last_write(table, &read.key) } else { at_leaders() };
    last.unwrap_or(0) != read.mark.write
}

fn cached(table: &Table, node: NodeId, row: &ChosenRow) -> Option<ShownRow> {
    let (id, new) = (table.database().id_of(table.place), Some(Rc::clone(&row.values)));
    let (_, key) =
        table.database().cache_keys(&Changed { table: id, old: None, new, assigned: Rc::default() }).pop()?;
    let handle = table.run.rows_at(node).cached(table.ids.known(&key)?.0)?;
    let Payload::Answer(answer) = table.ids.payloads.get(handle)? else { return None };
    let output = answer.result.as_ref().ok()?;
    let is_stale = output.reads.iter().flat_map(|reads| &reads.rows).any(|read| is_outdated(table, read));
    let values = output.rows.first().map(|own| &own[..]);
    let shown = table.shown(row, values, if is_stale { RowState::Stale } else { RowState::Current });
    let label = match (values, is_stale) {
        (Some(_), _) => return Some(shown),
        (None, true) => text!("rows.state.stale-absence"),
        (None, false) => text!("rows.state.cached-absence"),
    };
    Some(ShownRow { label: label.to_string(), ..shown })
}

/// Returns a group for the caches, if the table's rows are cached. A card has those of the shown rows that its node has.
pub fn groups(table: &Table, rows: &[ChosenRow]) -> Option<Group> {
    let database = table.database();
    let store = database.source().stores.iter().find(|own| own.part == table.outline.part)?;
    store
        .kinds
        .iter()
        .find(|kind| Some(kind.index) == table.outline.kind && kind.is_cached && !table.outline.is_index)?;
    let card = |node: NodeId| NodeCard {
        title: String::new(),
        node: node.0,
        state: table.trouble_of(node).unwrap_or_default(),
        is_primary: false,
        is_hurt: table.trouble_of(node).is_some(),
        rows: rows.iter().filter_map(|row| cached(table, node, row)).collect(),
        more: 0,
    };
    let nodes =
        table.run.blueprint().design.parts_of(Kind::Cache).flat_map(|part| table.run.store(part).nodes);
    Some(Group { title: text!("rows.cache").to_string(), nodes: nodes.map(card).collect() })
}
