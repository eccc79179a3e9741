//! Drafts query-first tables for a ring, and rewrites the queries in CQL.
//!
//! Each SQL table keeps its primary key. A query with other conditions gets a copy of the table, whose partition key
//! is its equalities, and whose clustering columns are its order or its range ([`tables`]). A join becomes several
//! statements, or copied columns ([`statements`]). The ring's own planner then checks every statement.

mod statements;
mod tables;

use crate::advice::{Ring, RingQuery, Unanswerable, excerpt};
use crate::workload::{Query, Workload};
use faultline_query::open;
use faultline_tables::database::{Detail, Place, Source, StoreSource};
use faultline_texts::text;
use statements::Draft;
use tables::Tables;

fn unanswerable(query: &Query, reason: String) -> Unanswerable {
    Unanswerable { name: query.name.clone(), line: query.line, text: excerpt(&query.text), reason }
}

/// Returns the place of the first draft that a ring with some tables refuses, and why.
fn first_refusal(tables: &str, drafts: &[(&Query, Draft)]) -> Option<(usize, String)> {
    drafts.first()?;
    let requests =
        drafts.iter().map(|(query, draft)| (query.name.clone(), draft.statements.clone())).collect();
    let error =
        open(&Source { stores: vec![StoreSource::ring(tables)], requests, detail: Detail::Least }).err()?;
    Some((if let Place::Request(place, _) = error.place { place } else { 0 }, error.message))
}

pub fn draft(workload: &Workload) -> Ring {
    let (mut tables, mut ring, mut drafts) = (Tables::new(&workload.columns), Ring::default(), Vec::new());
    for query in &workload.queries {
        // A query that cannot be answered must leave no tables behind.
        let (mut draft, before) = (Draft::default(), tables.clone());
        let mut statements = query.outlines.iter().zip(&query.mentions);
        match statements.try_for_each(|(outline, mentions)| draft.add(outline, mentions, &mut tables)) {
            Ok(()) => drafts.push((query, draft)),
            Err(reason) => {
                ring.unanswerable.push(unanswerable(query, reason));
                tables = before;
            }
        }
    }
    (ring.tables, ring.table_count) = tables.declarations();
    while let Some((place, reason)) = first_refusal(&ring.tables, &drafts) {
        ring.unanswerable.push(unanswerable(drafts.remove(place).0, reason));
    }
    let all_calls: f64 = workload.queries.iter().map(|own| own.calls).sum();
    for (query, Draft { statements, writes, mut notes, has_several_partitions }) in drafts {
        let upkeep = Vec::from_iter(writes.iter().flat_map(|write| tables.upkeep(write)));
        notes.extend(query.is_transaction().then(|| text!("shard.ring.note.transaction").to_string()));
        if statements.len() + upkeep.len() == 1 && !has_several_partitions {
            ring.single_partition_share += query.calls / all_calls;
        } else if writes.len() + upkeep.len() > 1 {
            ring.cross_partition_write_share += query.calls / all_calls;
        }
        ring.queries.push(RingQuery { name: query.name.clone(), statements, upkeep, notes });
    }
    ring.unanswerable.sort_by_key(|own| own.line);
    ring
}
