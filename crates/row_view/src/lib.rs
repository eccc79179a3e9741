//! Shows the same few rows of a table on every node that has them, and the answers to the statements of a console.
//!
//! ```text
//! run ─choice─► row keys ─shards, ring, caches─► a card for each node
//!     ─history─► the writes of one row          ─console─► each client's statements and answers
//! ```
//!
//! Everything is read between two events, so it changes no trace hash. Whether a write is lost is the ledger's verdict.
//! Texts have the internal names of nodes, until [`RowsView::with_titles`] replaces them.

pub mod answer;
mod caches;
pub mod cards;
mod choice;
mod console;
mod history;
mod ring;
mod shards;
mod table;
mod titles;
mod view;

pub use console::client_name;
pub use view::*;

use faultline_engine::SimTime;
use faultline_measure::written::whole;
use faultline_session::Session;
use faultline_tables::schema::Store;
use faultline_texts::{separator, text};
use table::Table;

/// Most columns of a card.
const COLUMNS_MAX: usize = 5;
const STARTED: SimTime = SimTime(20_000_000);

/// Returns the view of one design, or `None` if it has no tables.
pub fn view(session: &Session, cluster: u8, question: &Question) -> Option<RowsView> {
    let run = session.clusters().get(usize::from(cluster))?;
    // At time zero no node has read its disk, so the view shows them just after they have started.
    let started = (session.now() < STARTED && run.console().is_empty()).then(|| {
        let mut copy = run.clone();
        while copy.step(STARTED).is_some() {}
        copy
    });
    let run = started.as_ref().unwrap_or(run);
    let (database, schema) = (run.database()?, run.database()?.schema());
    let named = question.table.as_deref().and_then(|name| schema.find(name));
    let place =
        named.or_else(|| choice::last_used_table(run)).or_else(|| Some(schema.declared().next()?.0))?;
    let table = Table::new(run, place)?;
    let candidates = choice::candidates(&table);
    let is_ring = table.outline.store == Store::Ring;
    let (mut groups, shown) =
        if is_ring { ring::groups(&table, &candidates) } else { shards::groups(&table, &candidates) };
    groups.extend(caches::groups(&table, &shown));
    let history = question.row.as_ref().and_then(|id| shown.iter().find(|row| row.key.bytes() == id));
    let history = history.map(|row| {
        let mut copies = groups.iter().flat_map(|group| &group.nodes).flat_map(|card| &card.rows);
        history::of(
            &table,
            row,
            copies.any(|own| own.id == row.key.bytes() && own.state == RowState::Deleted),
        )
    });
    let columns = keep_columns(&table, &mut groups);
    let info = |(_, own): (usize, &faultline_tables::schema::Table)| TableInfo {
        name: own.name.clone(),
        columns: own.columns.iter().map(|column| column.name.clone()).collect(),
    };
    let is_scaled =
        database.scale() > 1 && !table.outline.has_given_rows && table.initial_rows() < table.outline.rows;
    let scale = is_scaled.then(|| {
        text!("rows.scaled", declared = whole(table.outline.rows), rows = whole(table.initial_rows()))
    });
    let keys = database.unchecked_keys().into_iter();
    let unique = keys.filter(|key| key.parent.is_none() && key.table == table.outline.name);
    let unique = unique.map(|key| text!("rows.unique-per-shard", columns = key.columns.join(separator())));
    Some(RowsView {
        cluster,
        time_ns: session.now().0,
        tables: schema.tables.iter().enumerate().map(info).collect(),
        table: place,
        is_ring,
        columns,
        groups,
        focus: candidates.touched.first().map(|(key, _)| key.bytes().to_vec()),
        note: scale.into_iter().chain(unique).reduce(|all, next| all + " " + &next),
        loss: history::latest_typed_loss(&table, &shown),
        history,
        clients: console::clients(run),
        examples: if question.wants_examples { database.examples(place) } else { Vec::new() },
        settles_at_ns: question.wants_settling.then(|| run.console_settles_at()).flatten().map(|time| time.0),
    })
}

/// Answers a serialized [`Question`] with a serialized `Option<RowsView>`.
pub fn answer(session: &Session, cluster: u8, question: &[u8]) -> Vec<u8> {
    let view = postcard::from_bytes(question).ok().and_then(|question| view(session, cluster, &question));
    postcard::to_vec(&view).expect("every view can be encoded")
}

/// Removes the cells of all but a few columns, and returns the names of those. The key comes first, then the columns
/// in which copies differ, and then those that the console's statements name.
fn keep_columns(table: &Table, groups: &mut [Group]) -> Vec<String> {
    let rows = || groups.iter().flat_map(|group| &group.nodes).flat_map(|node| &node.rows);
    let differs = |column: usize| {
        let cell = |row: &ShownRow| row.cells[column].text.clone().filter(|_| row.state.has_values());
        rows().any(|one| {
            rows().any(|other| one.id == other.id && cell(one).zip(cell(other)).is_some_and(|(a, b)| a != b))
        })
    };
    let mut kept = Vec::from_iter(0..table.outline.columns.len());
    if kept.len() > COLUMNS_MAX {
        let age = |column: usize| choice::statements_since_named(table, column).unwrap_or(usize::MAX);
        kept.sort_by_cached_key(|own| (!table.outline.primary_key.contains(own), !differs(*own), age(*own)));
        kept.truncate(COLUMNS_MAX);
        kept.sort_unstable();
    }
    for row in groups.iter_mut().flat_map(|group| &mut group.nodes).flat_map(|node| &mut node.rows) {
        row.cells = kept.iter().map(|column| std::mem::take(&mut row.cells[*column])).collect();
    }
    table.outline.names(&kept)
}
