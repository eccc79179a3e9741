//! The way of one request with sample parameters: what each shard or partition does for it, in order.

use super::model::{Answer, DesignModel, RequestModel};
use faultline_engine::random::mix;
use faultline_query::explanation::amount;
use faultline_query::trial::{Trial, partition};
use faultline_tables::execution::Seed;
use faultline_tables::plan::{Purpose, Reach};
use faultline_tables::schema::Store;
use faultline_texts::text;
use std::collections::BTreeMap;

/// Maximum number of a store's shards or partitions that are listed.
pub(super) const STOPS_MAX: usize = 8;

/// A shard, a partition, or several of them.
#[derive(Clone, Debug, PartialEq)]
pub struct Stop {
    pub title: String,
    /// What is done there, each with the number of the request's step. Empty for a shard that is not asked.
    pub visits: Vec<(usize, String)>,
}

/// Stands for all nodes of a ring, in the place of a partition.
const WHOLE_RING: i64 = i64::MIN;

impl DesignModel {
    pub fn way(&self, request: &RequestModel) -> Vec<Stop> {
        if let Answer::Tried(trial, _) = &request.answer {
            return self.way_of_trial(trial);
        }
        let (Some(data), Some(plan)) = (self.data(), request.plan()) else { return Vec::new() };
        let arguments = plan.arguments(data, Seed::new(mix(1), false));
        let (mut visits, mut step) = (BTreeMap::<(usize, i64), Vec<(usize, String)>>::new(), 0);
        for statement in &plan.statements {
            let trial = Trial::of(data, statement, &arguments, &|part| self.stores[part].shards.clone());
            let mut last = None;
            for ((index, shard), leg) in &trial.legs {
                step += usize::from(last.replace(index) != Some(index));
                let (route, table) =
                    (&statement.routes[*index], data.table(statement.routes[*index].steps[0].table));
                let names = match route.purpose {
                    Purpose::IndexLookup(index) => table.indexes[index].name.clone(),
                    _ => Vec::from_iter(route.steps.iter().map(|step| data.table(step.table).name.as_str()))
                        .join(" + "),
                };
                let declared = |simulated: f64| (simulated * trial.weights[*index]).round().max(1.0);
                let mut words = match leg.rows_examined {
                    0 => text!("tables.way.asks", names),
                    rows => text!("tables.way.examines", count = amount(declared(rows as f64)), names),
                };
                let queries = declared(leg.queries.into());
                words.extend((queries > 1.0).then(|| text!("tables.way.queries", count = amount(queries))));
                let is_everywhere = table.store == Store::Ring && route.reach == Reach::Every;
                visits
                    .entry((table.part, if is_everywhere { WHOLE_RING } else { *shard }))
                    .or_default()
                    .push((step, words));
            }
            for rows in trial.written.chunk_by(|one, other| one.segment == other.segment) {
                let (segment, table) = (rows[0].segment, data.table(rows[0].segment.table));
                let names = segment.index.map_or(&table.name, |index| &table.indexes[index].name);
                let mut counts = BTreeMap::<i64, usize>::new();
                for row in rows {
                    let placement = data.placement(segment.table, segment.index, row.row);
                    let shard = self.stores[table.part].shards.of(table.store, placement) as i64;
                    *counts
                        .entry(if table.store == Store::Ring {
                            partition(segment.table, placement)
                        } else {
                            shard
                        })
                        .or_default() += 1;
                }
                step += 1;
                for (shard, count) in counts {
                    visits
                        .entry((table.part, shard))
                        .or_default()
                        .push((step, text!("tables.way.writes", count, names)));
                }
            }
        }
        (0..self.stores.len()).flat_map(|part| self.stops(part, &visits)).collect()
    }

    /// Lists the shards of one store, or its partitions in the order of their first visit.
    fn stops(&self, part: usize, visits: &BTreeMap<(usize, i64), Vec<(usize, String)>>) -> Vec<Stop> {
        let (store, own) = (&self.stores[part], visits.range((part, i64::MIN)..=(part, i64::MAX)));
        let mut asked = Vec::from_iter(own.map(|((_, shard), visits)| (*shard, visits.clone())));
        let (is_ring, all) = (store.store == Store::Ring, store.shards.0.len());
        if is_ring {
            asked.sort_by_key(|(_, visits)| visits[0].0);
        } else if all <= STOPS_MAX && !asked.is_empty() {
            let of_shard = |shard: i64| (shard, visits.get(&(part, shard)).cloned().unwrap_or_default());
            asked = (0..all as i64).map(of_shard).collect();
        }
        let more = asked.split_off(if asked.len() > STOPS_MAX { STOPS_MAX - 2 } else { asked.len() });
        let is_one_of_several = visits.keys().any(|(other, _)| *other != part);
        let stop = |title: String, visits| Stop {
            title: if is_one_of_several { format!("{}, {title}", store.title) } else { title },
            visits,
        };
        let first = usize::from(!is_ring || asked.iter().all(|(shard, _)| *shard != WHOLE_RING));
        asked.sort_by_key(|(shard, _)| !is_ring || *shard != WHOLE_RING);
        let mut stops =
            Vec::from_iter(asked.into_iter().zip(first..).map(|((shard, visits), number)| match shard {
                WHOLE_RING if is_ring => stop(text!("tables.way.ring").to_string(), visits),
                _ if is_ring => stop(text!("tables.way.partition", number), visits),
                _ => stop(text!("tables.way.shard", number = shard + 1), visits),
            }));
        if let Some((_, visits)) = more.last() {
            let title = text!("tables.way.more", count = more.len(), is_ring);
            stops.push(stop(title, vec![(visits[0].0, text!("tables.way.likewise").to_string())]));
        }
        stops
    }
}
