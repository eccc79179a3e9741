//! Finds where a missing tenant column keeps a query from one shard: in a table, in a join, or in a condition.

use crate::advice::{Change, ChangeKind};
use crate::columns::id_column;
use crate::search::{Model, Search};
use faultline_query::what_if::{Fragment, Route};
use faultline_tables::outline::Outline;
use faultline_tables::schema::ColumnId;
use faultline_texts::{separator, text};
use std::collections::{BTreeMap, BTreeSet};

/// Most queries that a sentence names.
const NAMED_MAX: usize = 4;

/// A change to a table, after the example of a shard key: its own for a lookup by id, and else that of its partner.
type Need = (ChangeKind, usize, ColumnId);

struct Finder<'f> {
    search: &'f Search<'f>,
    model: &'f Model,
}

impl Finder<'_> {
    fn key(&self, table: usize) -> Option<ColumnId> {
        let &[column] = &self.model[table].shard_key[..] else { return None };
        Some(ColumnId { table, column })
    }

    /// Returns a table's column of the same class as `key`, preferably its shard key.
    fn counterpart(&self, table: usize, key: ColumnId) -> Option<ColumnId> {
        let columns = &self.search.workload.columns;
        self.key(table)
            .into_iter()
            .chain(self.columns_of(table))
            .find(|own| columns.class(*own) == columns.class(key))
    }

    fn columns_of(&self, table: usize) -> impl Iterator<Item = ColumnId> {
        (0..self.search.workload.schema().tables[table].columns.len())
            .map(move |column| ColumnId { table, column })
    }

    /// Returns a table's shard key if it groups the rows, as a tenant's id does.
    fn tenant_key(&self, table: usize) -> Option<ColumnId> {
        self.key(table).filter(|key| !self.search.workload.schema().tables[table].is_unique(key.column))
    }

    /// Returns the column that a child table needs to be stored with its parent.
    fn missing_column(&self, child: usize, parent: usize) -> Option<Need> {
        let (columns, key) = (&self.search.workload.columns, self.tenant_key(parent)?);
        let is_child =
            self.columns_of(child).any(|own| columns.parent(own).is_some_and(|own| own.table == parent));
        (is_child && self.counterpart(child, key).is_none() && self.key(child).is_some()).then_some((
            ChangeKind::AddColumn,
            child,
            key,
        ))
    }

    fn of_join(
        &self,
        outline: &Outline,
        fragments: &[Fragment],
        [one, other]: [ColumnId; 2],
    ) -> Option<Need> {
        let columns = &self.search.workload.columns;
        let (child, parent) = if columns.parent(other).is_some_and(|own| own.table == one.table) {
            (other, one)
        } else {
            (one, other)
        };
        let is_local = fragments
            .iter()
            .any(|own| own.tables.contains(&child.table) && own.tables.contains(&parent.table));
        let key = self.tenant_key(parent.table).filter(|_| !is_local && self.key(child.table).is_some())?;
        let Some(child_key) = self.counterpart(child.table, key) else {
            return self.missing_column(child.table, parent.table);
        };
        let is_compared = outline.joins.iter().any(|pair| pair.contains(&child_key) && pair.contains(&key));
        let is_given = outline.listed(child_key).is_some() && outline.listed(key).is_some();
        // A column that the join itself uses, such as the recipient of a message, is no tenant.
        (!is_compared && !is_given && child_key != child && key != parent).then_some((
            ChangeKind::AddToJoin,
            child.table,
            key,
        ))
    }

    /// Returns whether a statement finds a table's rows by their ids. A condition on the shard key then drops none.
    fn is_by_id(&self, outline: &Outline, table: usize) -> bool {
        let (columns, own) = (&self.search.workload.columns, &self.search.workload.schema().tables[table]);
        let is_fixed = |column: &usize| outline.listed(ColumnId { table, column: *column }).is_some();
        let is_own_id = |column: &usize| columns.parent(ColumnId { table, column: *column }).is_none();
        own.unique_keys().any(|key| key.iter().all(is_fixed))
            || id_column(own).filter(is_own_id).is_some_and(|id| is_fixed(&id))
    }

    /// Returns the tenant column of the row whose children a statement finds. They are likely to have the same tenant.
    fn tenant_of_parent(&self, outline: &Outline, key: ColumnId) -> Option<ColumnId> {
        let (columns, schema) = (&self.search.workload.columns, self.search.workload.schema());
        self.columns_of(key.table).filter(|own| *own != key && outline.listed(*own).is_some()).find_map(
            |own| {
                let parent = columns.parent(own).filter(|own| own.table != key.table)?;
                // A table that links two others, such as the likes of a post, has several tenants for one parent.
                let is_link = (schema.tables[key.table].unique_keys())
                    .any(|all| all.len() == 2 && all.contains(&key.column) && all.contains(&own.column));
                let is_row = id_column(&schema.tables[parent.table]) == Some(parent.column);
                self.counterpart(parent.table, key).filter(|tenant| is_row && !is_link && *tenant != parent)
            },
        )
    }

    fn of_lookup(&self, outline: &Outline, fragment: &Fragment) -> Option<Need> {
        let is_spread = matches!(fragment.route, Route::Every | Route::Index(..));
        fragment.tables.iter().filter(|_| is_spread).find_map(|&table| {
            let key = self.tenant_key(table).filter(|key| outline.listed(*key).is_none())?;
            let key = if self.is_by_id(outline, table) { key } else { self.tenant_of_parent(outline, key)? };
            Some((ChangeKind::AddCondition, table, key))
        })
    }

    fn needs(&self, query: usize) -> Vec<Need> {
        let (outlines, mut needs) = (&self.search.workload.queries[query].outlines, Vec::new());
        for (outline, fragments) in outlines.iter().zip(self.search.fragments(query, self.model)) {
            needs.extend(outline.joins.iter().filter_map(|pair| self.of_join(outline, &fragments, *pair)));
            needs.extend(fragments.iter().filter_map(|fragment| self.of_lookup(outline, fragment)));
        }
        let tables =
            || outlines.iter().filter(|_| outlines.len() > 1).flat_map(|own| own.tables.first()).copied();
        needs.extend(
            tables().flat_map(|child| tables().filter_map(move |parent| self.missing_column(child, parent))),
        );
        needs
    }

    fn change(&self, (kind, table, key): Need, queries: &[usize]) -> Change {
        let (schema, all) = (self.search.workload.schema(), &self.search.workload.queries);
        let named = queries
            .iter()
            .take(NAMED_MAX)
            .map(|own| text!("shard.query-at", name = all[*own].name, line = all[*own].line));
        let names = Vec::from_iter(named.chain((queries.len() > NAMED_MAX).then(|| "…".to_string())))
            .join(separator());
        let own_key = self.counterpart(table, key).unwrap_or(key);
        let (moves, is_of_parent) = (self.key(table) != Some(own_key), key.table != table);
        let (table, column) = (&schema.tables[table].name, &schema.column(own_key).name);
        let (parent, key) = (&schema.tables[key.table].name, &schema.column(key).name);
        let sentence = match kind {
            ChangeKind::AddColumn => text!("shard.change.column", table, column, parent, names),
            ChangeKind::AddToJoin if moves => {
                text!("shard.change.join-and-key", table, column, parent, key, names)
            }
            ChangeKind::AddToJoin => text!("shard.change.join", table, column, parent, key, names),
            ChangeKind::AddCondition if is_of_parent => {
                text!("shard.change.condition-of-parent", table, column, parent, names)
            }
            ChangeKind::AddCondition => text!("shard.change.condition", table, column, names),
        };
        let queries = queries.iter().map(|own| all[*own].name.clone()).collect();
        Change { kind, table: table.clone(), column: column.clone(), queries, sentence }
    }
}

/// Returns the changes that would keep more queries of a model on one shard, those for the most calls first.
pub fn changes(search: &Search, model: &Model) -> Vec<Change> {
    let (finder, queries) = (Finder { search, model }, &search.workload.queries);
    let mut needs: BTreeMap<Need, Vec<usize>> = BTreeMap::new();
    for query in 0..queries.len() {
        for need in finder.needs(query) {
            let all = needs.entry(need).or_default();
            all.extend((all.last() != Some(&query)).then_some(query));
        }
    }
    let mut needs = Vec::from_iter(needs);
    let calls = |all: &[usize]| all.iter().map(|own| queries[*own].calls).sum::<f64>();
    needs.sort_by(|one, other| calls(&other.1).total_cmp(&calls(&one.1)));
    // A table needs a column once, whichever of its parents has it.
    let mut added = BTreeSet::new();
    needs.retain(|((kind, table, key), _)| {
        *kind != ChangeKind::AddColumn || added.insert((*table, search.workload.columns.class(*key)))
    });
    needs.into_iter().map(|(need, queries)| finder.change(need, &queries)).collect()
}
