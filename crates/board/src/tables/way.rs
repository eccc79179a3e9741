//! The way of one request with sample parameters: what each shard or partition does for it, in order.

use super::model::{DesignModel, RequestModel};
use faultline_query::explanation::amount;
use faultline_tables::schema::Store;
use faultline_texts::text;
use std::collections::BTreeMap;

/// Maximum number of a store's shards or partitions that are listed.
const STOPS_MAX: usize = 8;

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
        let mut visits = BTreeMap::<(usize, i64), Vec<(usize, String)>>::new();
        for call in request.trial().into_iter().flat_map(|trial| &trial.calls) {
            let words = match call.rows_written {
                0 => text!("tables.rows.way.examines", count = amount(call.rows_examined as f64)),
                count => text!("tables.rows.way.writes", count = amount(count as f64)),
            };
            visits
                .entry((call.part, call.shard.unwrap_or(WHOLE_RING)))
                .or_default()
                .push((call.round, words));
        }
        (0..self.stores.len()).flat_map(|part| self.stops(part, &visits)).collect()
    }

    /// Lists the shards of one store, or its partitions in the order of their first visit.
    fn stops(&self, part: usize, visits: &BTreeMap<(usize, i64), Vec<(usize, String)>>) -> Vec<Stop> {
        let (store, own) = (&self.stores[part], visits.range((part, i64::MIN)..=(part, i64::MAX)));
        let mut asked = Vec::from_iter(own.map(|((_, shard), visits)| (*shard, visits.clone())));
        let (is_ring, all) = (store.source.store == Store::Ring, store.source.shards.len());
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
