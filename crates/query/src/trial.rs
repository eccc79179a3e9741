//! Executes a plan on the initial rows, without nodes or time. It uses the code that servers use in a run, so it
//! counts what they count.

use faultline_engine::random::mix;
use faultline_tables::data::{Data, Placement, Shard};
use faultline_tables::execution::{Arguments, Found, InitialRows, Query, Seed, Targets, Tuple};
use faultline_tables::plan::{Change, Field, Plan, Purpose, Reach, Statement, Value};
use faultline_tables::result::{Join, reduce};
use faultline_tables::schema::Store;
use faultline_tables::writes::WrittenRow;
use std::collections::{BTreeMap, BTreeSet};

/// The number of draws of the parameters over which a cost is averaged.
const DRAWS: u64 = 32;
/// A trial extrapolates from what it has done, once it has visited this many simulated rows.
const VISITS_MAX: u64 = 2_000_000;

/// The shards of one store, by the last point of each one's range.
#[derive(Clone, Debug)]
pub struct Shards(pub Vec<u32>);

impl Shards {
    /// Divides the hash values evenly.
    pub fn even(count: u32) -> Shards {
        Shards((1..=u64::from(count)).map(|shard| ((shard << 32) / u64::from(count) - 1) as u32).collect())
    }

    fn shard(&self, store: Store, shard: usize) -> Shard {
        let from = shard.checked_sub(1).map_or(0, |before| self.0[before].saturating_add(1));
        Shard { is_by_hash: store != Store::RangeShards, from, to: self.0[shard] }
    }

    pub fn of(&self, store: Store, placement: Placement) -> usize {
        let point =
            if store == Store::RangeShards { placement.range_point() } else { placement.hash_point() };
        self.0.partition_point(|end| *end < point)
    }
}

/// Identifies a partition of a ring's table. Partitions of different tables can have the same token.
pub fn partition(table: usize, placement: Placement) -> i64 {
    placement.token ^ mix(table as u64) as i64
}

/// What one request does. Rows are counted as in the declared tables.
#[derive(Clone, Copy, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct Cost {
    /// The calls to the store.
    pub queries: f64,
    /// The distinct shards that are asked. On a ring, the partitions, apart from queries that ask every node.
    pub shards: f64,
    pub rows_examined: f64,
    pub rows_returned: f64,
    /// The rows, entries of global indexes and copies that are written.
    pub rows_written: f64,
    /// The calls and the writes of a run. They can be fewer if the tables are scaled.
    #[serde(skip)]
    pub simulated_queries: f64,
    #[serde(skip)]
    pub simulated_writes: f64,
}

/// The execution of one statement.
#[derive(Clone, Debug, Default)]
pub struct Trial {
    pub cost: Cost,
    /// The shards that are asked, each with its store's part. On a ring, the [`partition`]s.
    pub asked: BTreeSet<(usize, i64)>,
    pub rows: Vec<(Tuple, Vec<Option<i64>>)>,
    pub written: Vec<WrittenRow>,
    /// What each route did on each shard that it asked, by the route's index and the shard. On a ring, the second
    /// number is a [`partition`], and the rows are counted for the first one.
    pub legs: BTreeMap<(usize, i64), Leg>,
    /// For each route, how many queries on the declared tables one of its queries stands for.
    pub weights: Vec<f64>,
    /// The partitions of the declared tables that are written beyond those in `asked`.
    further_partitions: f64,
    /// The simulated rows that were visited.
    visits: u64,
}

/// The queries of one route on one shard. Rows are counted as in the declared tables.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Leg {
    pub queries: u32,
    pub rows_examined: u64,
}

impl Trial {
    /// Executes a statement. `shards` returns those of a store's part.
    pub fn of(
        data: &Data,
        statement: &Statement,
        arguments: &Arguments,
        shards: &dyn Fn(usize) -> Shards,
    ) -> Trial {
        let (mut trial, mut join) = (Trial::default(), Join::new(statement));
        let first = statement.main_routes().next().map_or(1.0, |route| route.row_weight);
        let is_by_key = statement.write.as_ref().is_some_and(|write| write.is_by_key);
        let is_insert =
            statement.write.as_ref().is_some_and(|write| matches!(write.change, Change::Insert(_)));
        let mut weights = vec![1.0; statement.routes.len() + 1];
        trial.written = statement.written_rows(data, arguments);
        while let Some((route, outer)) = join.next(statement) {
            let query = Query {
                data,
                statement,
                route: &statement.routes[route],
                arguments: arguments.clone(),
                outer,
            };
            let shards = shards(data.table(query.route.steps[0].table).part);
            let is_sent = route > 0 || !is_by_key || trial.written.is_empty();
            let mut found =
                if is_sent { trial.send(route, &query, &shards) } else { query.evaluate(&InitialRows) };
            let is_exhausted = trial.visits > VISITS_MAX;
            let calls = weights[route] * if is_exhausted { join.queries_left() as f64 } else { 1.0 };
            trial.cost.queries += if is_sent { calls } else { 0.0 };
            trial.cost.simulated_queries += if is_sent { calls / weights[route] } else { 0.0 };
            trial.cost.rows_examined += calls * found.examined as f64;
            weights[route + 1] = weights[route]
                * if query.route.purpose == Purpose::Rows { query.route.row_weight } else { 1.0 };
            if query.route.reduces {
                found.rows = reduce(data, statement, found.rows, true);
            }
            if is_exhausted && join.queries_left() > 1 {
                trial.cost.rows_returned = calls * found.rows.len() as f64;
                break;
            }
            join.take(statement, found.rows);
        }
        // For each other table of a ring: the written copies, their partitions, and the weight of a copy.
        let mut copies: BTreeMap<usize, (f64, BTreeSet<i64>, f64)> = BTreeMap::new();
        for written in &trial.written {
            let (segment, table) = (written.segment, data.table(written.segment.table));
            let placement = data.placement(segment.table, segment.index, written.row);
            let shard = if table.store == Store::Ring {
                partition(segment.table, placement)
            } else {
                shards(table.part).of(table.store, placement) as i64
            };
            trial.asked.insert((table.part, shard));
            let of_copies = statement
                .routes
                .iter()
                .find(|route| route.purpose == Purpose::Copies && route.steps[0].table == segment.table);
            let weight =
                if is_insert { 1.0 } else { first } * of_copies.map_or(1.0, |route| route.row_weight);
            trial.cost.rows_written += weight;
            if table.store == Store::Ring && segment.table != statement.sources[0] {
                let (rows, partitions, _) =
                    copies.entry(segment.table).or_insert((0.0, BTreeSet::new(), weight));
                *rows += 1.0;
                partitions.insert(shard);
            }
        }
        for (rows, partitions, weight) in copies.into_values() {
            // The copies that the scale leaves out are in new partitions as often as the simulated ones.
            let share = if rows > 1.0 { (partitions.len() - 1) as f64 / (rows - 1.0) } else { 1.0 };
            trial.further_partitions += share * rows * (weight - 1.0).max(0.0);
        }
        trial.cost.simulated_writes = trial.written.len() as f64;
        trial.cost.queries += trial.cost.rows_written;
        trial.cost.simulated_queries += trial.cost.simulated_writes;
        if statement.write.is_none() && join.next(statement).is_none() {
            let weight: f64 = statement.main_routes().map(|route| route.row_weight_to_end).product();
            let (output, found) = (&statement.output, join.rows_found() as f64 * weight);
            trial.rows = join.finish(data, statement);
            let declared = match &output.groups {
                None => found,
                Some(_) if trial.rows.is_empty() => 0.0,
                Some(groups) => {
                    (trial.rows.len() + output.offset) as f64
                        * group_weight(data, statement, groups).min(weight.max(1.0))
                }
            };
            let returned = declared - output.offset as f64;
            trial.cost.rows_returned =
                returned.clamp(0.0, output.limit.map_or(f64::MAX, |limit| limit as f64));
        }
        trial.cost.shards = trial.asked.len() as f64 + trial.further_partitions;
        Trial { weights, ..trial }
    }

    fn count(&mut self, place: (usize, i64), examined: u64) {
        let leg = self.legs.entry(place).or_default();
        (leg.queries, leg.rows_examined) = (leg.queries + 1, leg.rows_examined + examined);
    }

    /// Executes one query on each shard that it goes to.
    fn send(&mut self, route: usize, query: &Query, shards: &Shards) -> Found {
        let table = query.data.table(query.route.steps[query.route.routed_by].table);
        let shard_of = |placement: Placement| shards.of(table.store, placement);
        let asked: BTreeSet<i64> = match query.targets() {
            Targets::Owners(placements) if query.is_on_ring() => {
                placements.iter().map(|placement| partition(query.route.steps[0].table, *placement)).collect()
            }
            Targets::Owners(placements) => {
                placements.into_iter().map(|placement| shard_of(placement) as i64).collect()
            }
            Targets::Between(first, last) => (shard_of(first) as i64..=shard_of(last) as i64).collect(),
            Targets::Every if query.is_on_ring() => BTreeSet::new(),
            Targets::Every => (0..shards.0.len() as i64).collect(),
        };
        self.asked.extend(asked.iter().map(|shard| (table.part, *shard)));
        let step = &query.route.steps[0];
        let visits = query.ranges(step, &query.outer).iter().map(|range| range.len() as u64).sum::<u64>();
        self.visits += 100
            + visits.min(
                query
                    .route
                    .stop_after
                    .filter(|_| step.filters.is_empty())
                    .map_or(u64::MAX, |limit| limit as u64),
            ) * asked.len().max(1) as u64;
        if query.is_on_ring()
            || query.global_index().is_some()
            || shards.0.len() == 1
            || query.route.reach == Reach::Reference
        {
            let found = query.evaluate(&InitialRows);
            let first = asked.first().copied().unwrap_or(0);
            self.count((route, first), found.examined);
            asked.iter().skip(1).for_each(|shard| self.count((route, *shard), 0));
            return found;
        }
        let mut all = Found::default();
        for shard in asked {
            let found = query.evaluate(&shards.shard(table.store, shard as usize));
            self.count((route, shard), found.examined);
            all.rows.extend(found.rows);
            all.examined += found.examined;
        }
        all
    }
}

/// Returns how many combinations of the grouping columns' declared values a simulated one stands for. A column whose
/// values the statement lists has the same number at every scale.
fn group_weight(data: &Data, statement: &Statement, groups: &[Field]) -> f64 {
    let steps = || statement.main_routes().flat_map(|route| &route.steps);
    let is_listed = |field: &Field| {
        steps().flat_map(|step| step.seek.iter().chain(&step.filters)).any(|condition| {
            let is_given = |values: &[Value]| !values.iter().any(|value| matches!(value, Value::Field(_)));
            condition.field == *field && condition.test.listed().is_some_and(is_given)
        })
    };
    let weight = |field: &Field| {
        data.table(field.table).columns[field.column].values as f64
            / data.domain(field.table, field.column) as f64
    };
    groups.iter().filter(|field| !is_listed(field)).map(weight).product()
}

/// Returns the mean cost of each statement of a request, and that of the whole request, over draws of its parameters.
pub fn mean_costs(data: &Data, plan: &Plan, shards: &dyn Fn(usize) -> Shards) -> (Vec<Cost>, Cost) {
    let (mut each, mut whole) = (vec![Cost::default(); plan.statements.len()], Cost::default());
    let (mut draws, mut visits) = (0, 0);
    while draws < if plan.parameters.is_empty() { 1 } else { DRAWS } && visits < VISITS_MAX / 4 {
        let (arguments, mut asked) = (plan.arguments(data, Seed::new(mix(draws), false)), BTreeSet::new());
        for (statement, sum) in plan.statements.iter().zip(&mut each) {
            let trial = Trial::of(data, statement, &arguments, shards);
            *sum = sum.plus(trial.cost, 1.0);
            whole = whole.plus(Cost { shards: trial.further_partitions, ..trial.cost }, 1.0);
            visits += trial.visits + trial.written.len() as u64;
            asked.extend(trial.asked);
        }
        whole.shards += asked.len() as f64;
        draws += 1;
    }
    let mean = |sum: Cost| Cost::default().plus(sum, 1.0 / draws as f64);
    (each.into_iter().map(mean).collect(), mean(whole))
}

impl Cost {
    fn plus(self, other: Cost, times: f64) -> Cost {
        Cost {
            queries: self.queries + other.queries * times,
            shards: self.shards + other.shards * times,
            rows_examined: self.rows_examined + other.rows_examined * times,
            rows_returned: self.rows_returned + other.rows_returned * times,
            rows_written: self.rows_written + other.rows_written * times,
            simulated_queries: self.simulated_queries + other.simulated_queries * times,
            simulated_writes: self.simulated_writes + other.simulated_writes * times,
        }
    }
}
