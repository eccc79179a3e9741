//! Describes a model: its keys, its groups of tables, what its queries do, and its weak spots.

use crate::advice::{Candidate, GlobalIndex, Group, Tenant};
use crate::changes::changes;
use crate::columns::Class;
use crate::cost::Cost;
use crate::declarations;
use crate::foreign_keys::ForeignKey;
use crate::search::{Model, Search};
use faultline_quantity::Unit;
use faultline_query::explanation::amount;
use faultline_query::what_if::Route;
use faultline_tables::schema::ColumnId;
use faultline_texts::{separator, text};
use std::collections::BTreeMap;

/// A title names one key if its tables have this share of the work. Otherwise it names two, and counts all others.
const TITLE_SHARE: f64 = 0.8;
/// A key gets a warning if it puts this many times an even share on one shard.
const IMBALANCE_WARNED: f64 = 1.3;

/// The sharded tables of a model that are stored together.
struct Tables {
    key: String,
    members: Vec<usize>,
    work: f64,
}

/// Returns the groups of a model, the busiest first.
fn groups(search: &Search, model: &Model) -> Vec<Tables> {
    let mut all: BTreeMap<Vec<Class>, Vec<usize>> = BTreeMap::new();
    for (table, _) in
        search.workload.schema().declared().filter(|(table, _)| !model[*table].shard_key.is_empty())
    {
        all.entry(search.signature(table, model)).or_default().push(table);
    }
    let group = |(signature, members): (Vec<Class>, Vec<usize>)| {
        let name = |place: usize| {
            let columns = members
                .iter()
                .map(|table| ColumnId { table: *table, column: model[*table].shard_key[place] });
            search.workload.columns.common_name(&Vec::from_iter(columns))
        };
        let key = Vec::from_iter((0..signature.len()).map(name)).join(", ");
        let key = if signature.len() > 1 { format!("({key})") } else { key };
        Tables { key, work: members.iter().map(|table| search.options[*table].work).sum(), members }
    };
    let mut groups = Vec::from_iter(all.into_iter().map(group));
    groups.sort_by(|one, other| {
        other.work.total_cmp(&one.work).then(other.members.len().cmp(&one.members.len()))
    });
    groups
}

/// Returns the keys that name a model, and the number of keys that this leaves out.
fn main_keys(search: &Search, model: &Model, groups: &[Tables]) -> (String, usize) {
    let schema = search.workload.schema();
    let has_primary_key =
        |table: &usize| schema.tables[*table].primary_key.first() == model[*table].shard_key.first();
    let all: f64 = groups.iter().map(|own| own.work).sum();
    let is_default =
        groups.iter().flat_map(|own| &own.members).all(has_primary_key) && *model == search.declared();
    match groups {
        [] => (text!("shard.title.reference").to_string(), 0),
        [first, ..] if first.work >= TITLE_SHARE * all => (first.key.clone(), 0),
        _ if is_default => (text!("shard.title.primary-keys").to_string(), 0),
        all => (
            Vec::from_iter(all.iter().take(2).map(|own| own.key.as_str())).join(" + "),
            all.len().saturating_sub(2),
        ),
    }
}

/// Adds to a title the busiest table in which a model differs from another.
fn with_difference(search: &Search, title: &str, model: &Model, other: &Model) -> String {
    let tables = search.workload.schema().declared();
    let differing = tables.filter(|(table, _)| model[*table].shard_key != other[*table].shard_key);
    let busiest =
        differing.max_by(|one, other| search.options[one.0].work.total_cmp(&search.options[other.0].work));
    match busiest.map(|(place, table)| (&table.name, table.names(&model[place].shard_key).join(", "))) {
        Some((table, key)) if key.is_empty() => text!("shard.title.but-reference", title, table),
        Some((table, key)) => text!("shard.title.but", title, table, key),
        None => text!("shard.title.as-declared", title),
    }
}

/// Names the models by their main keys. Where those are an earlier model's, a title says what differs.
fn titles(search: &Search, models: &[Model]) -> Vec<String> {
    let (mut names, mut titles) = (Vec::new(), Vec::new());
    for model in models {
        let (mut keys, mut count) = main_keys(search, model, &groups(search, model));
        while let Some(namesake) = names.iter().position(|own| *own == keys) {
            (keys, count) = (with_difference(search, &keys, model, &models[namesake]), 0);
        }
        titles.push(if count > 0 { text!("shard.title.more", keys, count) } else { keys.clone() });
        names.push(keys);
    }
    titles
}

/// Says what the query does that wastes most work on further shards.
fn worst_query(search: &Search, model: &Model, costs: &[Cost]) -> Option<String> {
    let (queries, schema) = (&search.workload.queries, search.workload.schema());
    let waste =
        |place: &usize| queries[*place].calls * costs[*place].work * (1.0 - 1.0 / costs[*place].shards);
    let place = (0..queries.len())
        .filter(|own| costs[*own].shards > 1.0)
        .max_by(|one, other| waste(one).total_cmp(&waste(other)))?;
    let (query, cost) = (&queries[place], costs[place]);
    let (name, line, count) = (&query.name, query.line, amount(cost.shards));
    let fragments = search.fragments(place, model).concat();
    let scatter = fragments.iter().find(|own| own.route == Route::Every).and_then(|own| own.tables.first());
    let index =
        fragments.iter().find_map(|own| if let Route::Index(id, _) = own.route { Some(id) } else { None });
    Some(match (scatter, index) {
        (Some(table), _) => text!("shard.worst.every", name, line, table = schema.tables[*table].name),
        _ if cost.written_shards > 1.0 => {
            text!("shard.worst.writes", name, line, count = amount(cost.written_shards))
        }
        (_, Some(id)) => text!("shard.worst.index", name, line, column = schema.column(id).name),
        _ => text!("shard.worst.several", name, line, count),
    })
}

fn warnings(search: &Search, model: &Model, groups: &[Tables]) -> Vec<String> {
    let (columns, shards, mut all) = (&search.workload.columns, search.costs.shards, Vec::new());
    for Tables { key, members, .. } in groups {
        let large = members.iter().copied().filter(|table| !search.options[*table].is_small);
        let imbalance = |table: &usize| search.costs.imbalance(*table, &model[*table].shard_key);
        let Some(table) = large.max_by(|one, other| imbalance(one).total_cmp(&imbalance(other))) else {
            continue;
        };
        let values = columns.key_values(table, &model[table].shard_key);
        if values < shards {
            all.push(text!("shard.warning.few-values", key, count = amount(values), shards));
        } else if imbalance(&table) >= IMBALANCE_WARNED {
            let is_skewed = model[table]
                .shard_key
                .iter()
                .any(|column| columns.is_skewed(ColumnId { table, column: *column }));
            all.push(text!("shard.warning.uneven", key, count = Unit::Count.written(values), is_skewed));
        }
    }
    let mut unchecked = Vec::new();
    for (place, table) in columns.schema.declared() {
        let is_checked = |key: &[usize]| {
            model[place].shard_key.iter().all(|own| key.contains(own))
                || matches!(key, [only] if model[place].global_indexes.contains(only))
        };
        let unique =
            table.indexes.iter().filter(|own| own.is_unique && !own.is_global && !is_checked(&own.columns));
        unchecked
            .extend(unique.map(|own| format!("{} ({})", table.name, table.names(&own.columns).join(", "))));
    }
    all.extend(
        (!unchecked.is_empty()).then(|| text!("shard.warning.unique", keys = unchecked.join(separator()))),
    );
    let keys = unchecked_foreign_keys(search, model).join(separator());
    all.extend((!keys.is_empty()).then(|| text!("shard.warning.foreign", keys)));
    all
}

/// Returns the foreign keys whose two rows can be on different shards.
fn unchecked_foreign_keys(search: &Search, model: &Model) -> Vec<String> {
    let is_unchecked = |key: &&ForeignKey| {
        let (own, theirs) = (&model[key.table].shard_key, &model[key.parent].shard_key);
        let referring = |column: &usize| {
            key.parent_columns.iter().position(|own| own == column).map(|place| key.columns[place])
        };
        !own.is_empty()
            && !theirs.is_empty()
            && !theirs.iter().map(referring).eq(own.iter().copied().map(Some))
    };
    let tables = &search.workload.schema().tables;
    let written = |key: &ForeignKey| {
        let table = &tables[key.table];
        format!("{} ({}) → {}", table.name, table.names(&key.columns).join(", "), tables[key.parent].name)
    };
    search.workload.foreign_keys.iter().filter(is_unchecked).map(written).collect()
}

fn statements(search: &Search, model: &Model) -> Vec<String> {
    let (schema, mut all) = (search.workload.schema(), search.workload.preparation.statements());
    all.extend(
        schema.declared().map(|(place, table)| declarations::placement(table, &model[place].shard_key)),
    );
    for (place, table) in schema.declared() {
        let new = model[place]
            .global_indexes
            .iter()
            .filter(|own| !search.options[place].declared_indexes.contains(own));
        all.extend(new.map(|column| declarations::index(schema, table, *column, true)));
    }
    all
}

fn candidate(search: &mut Search, model: &Model, title: String) -> Candidate {
    let (queries, schema) = (&search.workload.queries, search.workload.schema());
    let costs = Vec::from_iter((0..queries.len()).map(|query| search.cost(query, model)));
    let share = |is_counted: fn(&Cost) -> bool| {
        let counted = queries.iter().zip(&costs).filter(|(_, cost)| is_counted(cost));
        counted.fold(0.0, |sum, (query, _)| sum + query.calls)
            / queries.iter().map(|own| own.calls).sum::<f64>()
    };
    let groups = groups(search, model);
    let names = |own: &Tables| own.members.iter().map(|table| schema.tables[*table].name.clone()).collect();
    let indexes = schema.declared().flat_map(|(place, table)| {
        table
            .names(&model[place].global_indexes)
            .into_iter()
            .map(|column| GlobalIndex { table: table.name.clone(), column })
    });
    Candidate {
        title,
        keys: schema
            .declared()
            .map(|(place, table)| (table.name.clone(), table.names(&model[place].shard_key)))
            .collect(),
        groups: groups.iter().map(|own| Group { key: own.key.clone(), tables: names(own) }).collect(),
        global_indexes: indexes.collect(),
        score: search.score(model),
        fills_shards: search.fills_shards(model),
        single_shard_share: share(|cost| cost.shards <= 1.0),
        cross_shard_write_share: share(|cost| cost.written_shards > 1.0),
        shards_asked: costs.iter().map(|own| own.shards).collect(),
        worst_query: worst_query(search, model, &costs),
        warnings: warnings(search, model, &groups),
        changes: changes(search, model),
        statements: statements(search, model),
        run: None,
        run_error: None,
    }
}

/// Describes the way from a model to one that stores most tables by their tenant, if changes to the queries lead there.
pub fn tenant(search: &mut Search, model: &Model) -> Option<Tenant> {
    let (model, moved) = search.by_tenant(model)?;
    let Tables { key, members, .. } =
        groups(search, &model).into_iter().find(|own| own.members.contains(&moved))?;
    let tables =
        Vec::from_iter(members.iter().map(|table| search.workload.schema().tables[*table].name.clone()));
    let mut changes = changes(search, &model);
    changes.retain(|own| tables.contains(&own.table) || own.column == key);
    (!changes.is_empty()).then_some(Tenant { key, tables, changes })
}

/// Describes the best models.
pub fn candidates(search: &mut Search, models: &[Model]) -> Vec<Candidate> {
    models.iter().zip(titles(search, models)).map(|(model, title)| candidate(search, model, title)).collect()
}
