//! Searches for the models with the least load on their busiest shard.
//!
//! A model has a layout for each table. Its score adds up the load of all queries, a price for uneven or copied
//! storage, a price for each global index, and a small price for related tables that are stored apart.
//!
//! The search is local: it gives one table after the other its best layout, until none changes. Tables that are joined
//! or written together gain only if they move together. So it also moves all tables with a class of keys at once, and
//! both sides of a join, and lets the others settle around them.

use crate::columns::Class;
use crate::cost::{Cost, Costs};
use crate::options::{Options, options};
use crate::workload::Workload;
use faultline_query::what_if::{Fragment, Layout};
use std::collections::{BTreeMap, BTreeSet};

/// The weight of storage against load, and the price of a global index, as shares of the least possible load.
const STORAGE_WEIGHT: f64 = 0.5;
const INDEX_PRICE: f64 = 0.005;
/// The size of a global index, as a share of its table.
const INDEX_SIZE: f64 = 0.16;
/// What a table pays if it is stored apart from all tables that it refers to, as a share of its own load and storage.
/// The shards cannot check its foreign keys, and the log may not show all of its transactions.
const SEPARATION_PRICE: f64 = 0.05;
/// A table changes its layout only for at least this gain.
const GAIN_MIN: f64 = 0.001;
/// A table that is stored with others becomes a reference table only for at least this gain.
const GROUPED_GAIN_MIN: f64 = 0.02;
/// A small table becomes a reference table if its writes add at most this much work.
const SMALL_LOSS_MAX: f64 = 0.05;
/// The numbers of classes and of joins whose tables are moved together.
const CLASS_MOVES_MAX: usize = 30;
const JOIN_MOVES_MAX: usize = 40;
/// The number of classes that are tried as alternatives, and the number of those that are kept.
const ALTERNATIVES_TRIED: usize = 4;
const ALTERNATIVES_KEPT: usize = 2;
/// After so many plans of statements, the search makes no more moves of several tables.
const PLANS_MAX: usize = 60_000;

pub type Model = Vec<Layout>;
/// The shard keys to which some tables are restricted.
type Pins = BTreeMap<usize, Vec<Vec<usize>>>;

pub struct Search<'s> {
    pub workload: &'s Workload,
    pub costs: Costs<'s>,
    pub options: Vec<Options>,
    /// For each table, those that it refers to, and those that refer to it.
    parents: Vec<Vec<usize>>,
    children: Vec<Vec<usize>>,
    /// The work of all statements if each asked one shard.
    least_work: f64,
    /// For each query, its cost by the layouts of its tables.
    known: Vec<BTreeMap<Vec<Layout>, Cost>>,
    plans: usize,
}

/// The part of the score that depends on one table.
#[derive(Clone, Copy)]
struct Share {
    score: f64,
    work: f64,
}

impl<'s> Search<'s> {
    pub fn new(workload: &'s Workload, shards: u32) -> Search<'s> {
        let costs = Costs { columns: &workload.columns, shards: f64::from(shards) };
        let options = options(workload, &costs);
        let (mut parents, mut children) = (vec![Vec::new(); options.len()], vec![Vec::new(); options.len()]);
        for (child, parent) in workload.columns.relations() {
            parents[child].push(parent);
            children[parent].push(child);
        }
        let (least_work, known) =
            (options.iter().map(|own| own.work).sum(), vec![BTreeMap::new(); workload.queries.len()]);
        Search { workload, costs, options, parents, children, least_work, known, plans: 0 }
    }

    fn tables(&self) -> impl Iterator<Item = usize> + use<'s> {
        self.workload.schema().declared().map(|(table, _)| table)
    }

    pub fn fragments(&self, query: usize, model: &Model) -> Vec<Vec<Fragment>> {
        let query = &self.workload.queries[query];
        let layouts = Vec::from_iter(query.tables.iter().map(|table| (*table, &model[*table])));
        query.what_if.plan(&layouts).expect("a layout does not change what a statement binds to")
    }

    pub fn cost(&mut self, place: usize, model: &Model) -> Cost {
        let query = &self.workload.queries[place];
        let layouts = Vec::from_iter(query.tables.iter().map(|table| model[*table].clone()));
        if let Some(cost) = self.known[place].get(&layouts) {
            return *cost;
        }
        let cost = self.costs.of(query, &self.fragments(place, model), model);
        self.plans += query.outlines.len();
        self.known[place].insert(layouts, cost);
        cost
    }

    pub fn signature(&self, table: usize, model: &Model) -> Vec<Class> {
        self.workload.columns.signature(table, &model[table].shard_key)
    }

    fn storage_price(&self, table: usize, layout: &Layout) -> f64 {
        let Options { share, is_small, .. } = self.options[table];
        let copies = match &layout.shard_key[..] {
            _ if is_small => 1.0,
            [] => self.costs.shards,
            key => self.costs.skew(table, key),
        };
        let indexes = layout.global_indexes.len() as f64;
        self.least_work
            * (STORAGE_WEIGHT * share * (copies - 1.0 + INDEX_SIZE * indexes) + INDEX_PRICE * indexes)
    }

    fn separation_price(&self, child: usize, parent: usize, model: &Model) -> f64 {
        let is_everywhere = model[parent].shard_key.is_empty();
        if is_everywhere || self.signature(child, model) == self.signature(parent, model) {
            return 0.0;
        }
        let Options { work, share, .. } = self.options[child];
        SEPARATION_PRICE * (work + STORAGE_WEIGHT * share * self.least_work)
            / self.parents[child].len() as f64
    }

    /// Returns a model's score. It is 1 if every statement asks one shard, and nothing is uneven, copied or apart.
    pub fn score(&mut self, model: &Model) -> f64 {
        let queries = self.workload.queries.iter().enumerate();
        let load: f64 = queries.map(|(place, query)| query.calls * self.cost(place, model).load).sum();
        let prices = self.tables().map(|table| {
            let apart = self.parents[table].iter().map(|parent| self.separation_price(table, *parent, model));
            self.storage_price(table, &model[table]) + apart.sum::<f64>()
        });
        (load + prices.sum::<f64>()) / self.least_work
    }

    fn share(&mut self, table: usize, model: &Model) -> Share {
        let above = self.parents[table].iter().map(|parent| self.separation_price(table, *parent, model));
        let below = self.children[table].iter().map(|child| self.separation_price(*child, table, model));
        let mut share = Share {
            score: self.storage_price(table, &model[table]) + above.chain(below).sum::<f64>(),
            work: 0.0,
        };
        for query in self.options[table].queries.clone() {
            let (calls, cost) = (self.workload.queries[query].calls, self.cost(query, model));
            share = Share { score: share.score + calls * cost.load, work: share.work + calls * cost.work };
        }
        share
    }

    /// Gives a table a shard key, with the global indexes that pay under it.
    fn set_key(&mut self, table: usize, key: &[usize], model: &mut Model) -> Share {
        let is_needed = |column: &usize| !key.is_empty() && key != [*column];
        let Options { declared_indexes, indexes, .. } = &self.options[table];
        let further = Vec::from_iter(
            indexes.iter().copied().filter(|own| is_needed(own) && !declared_indexes.contains(own)),
        );
        model[table] = Layout {
            shard_key: key.to_vec(),
            global_indexes: declared_indexes.iter().copied().filter(is_needed).collect(),
        };
        let mut best = self.share(table, model);
        for column in further {
            model[table].global_indexes.push(column);
            match self.share(table, model) {
                share if share.score < best.score => best = share,
                _ => drop(model[table].global_indexes.pop()),
            }
        }
        best
    }

    /// Returns whether a key has fewer values than there are shards, although the table has a better one.
    pub fn leaves_shards_empty(&self, table: usize, key: &[usize]) -> bool {
        let is_too_coarse = |key: &[usize]| self.workload.columns.key_values(table, key) < self.costs.shards;
        !key.is_empty()
            && is_too_coarse(key)
            && self.options[table].keys.iter().any(|(own, _)| !is_too_coarse(own))
    }

    /// Gives a table its best layout, given all others.
    fn improve(&mut self, table: usize, pins: &Pins, model: &mut Model) {
        let free = self.options[table]
            .keys
            .iter()
            .map(|(key, _)| key)
            .filter(|key| !self.leaves_shards_empty(table, key));
        let mut keys = pins.get(&table).cloned().unwrap_or_else(|| free.cloned().collect());
        // The present key comes first, and so wins ties.
        keys.sort_by_key(|key| *key != model[table].shard_key);
        let mut best: Option<(Share, Layout)> = None;
        for key in keys {
            let share = self.set_key(table, &key, model);
            if best.as_ref().is_none_or(|(best, _)| share.score < best.score * (1.0 - GAIN_MIN)) {
                best = Some((share, model[table].clone()));
            }
        }
        let (sharded, layout) = best.expect("a table has a key that fills the shards, or none that does");
        if self.options[table].can_be_reference && !pins.contains_key(&table) {
            let signature = self.workload.columns.signature(table, &layout.shard_key);
            let mut related = self.parents[table].iter().chain(&self.children[table]);
            let is_grouped = related.any(|other| self.signature(*other, model) == signature);
            let copied = self.set_key(table, &[], model);
            let is_better = copied.score < sharded.score * (1.0 - GAIN_MIN);
            let is_reference = if is_grouped {
                is_better && copied.work < sharded.work * (1.0 - GROUPED_GAIN_MIN)
            } else {
                is_better
                    || self.options[table].is_small && copied.work <= sharded.work * (1.0 + SMALL_LOSS_MAX)
            };
            if is_reference {
                return;
            }
        }
        model[table] = layout;
    }

    fn neighbours(&self, table: usize) -> impl Iterator<Item = usize> {
        let joined =
            self.options[table].queries.iter().flat_map(|query| &self.workload.queries[*query].tables);
        joined
            .chain(&self.parents[table])
            .chain(&self.children[table])
            .copied()
            .filter(move |own| *own != table)
    }

    /// Improves some tables, and then the neighbours of each table that changes. Each table gets a few turns at most.
    fn settle(&mut self, mut open: BTreeSet<usize>, pins: &Pins, model: &mut Model) {
        const ROUNDS_MAX: usize = 4;
        for _ in 0..ROUNDS_MAX {
            for table in std::mem::take(&mut open) {
                let before = model[table].clone();
                open.remove(&table);
                self.improve(table, pins, model);
                if model[table] != before {
                    open.extend(self.neighbours(table));
                }
            }
        }
    }

    /// Returns a model in which some tables have given keys, and the others have settled around them.
    fn pinned(&mut self, pins: &Pins, model: &Model) -> Model {
        let (mut model, mut open) = (model.clone(), BTreeSet::new());
        for (table, keys) in pins {
            if !keys.contains(&model[*table].shard_key) {
                model[*table] = Layout { shard_key: keys[0].clone(), global_indexes: Vec::new() };
                open.extend(self.neighbours(*table).chain([*table]));
            }
        }
        self.settle(open, pins, &mut model);
        model
    }

    /// Returns for each class of keys the tables that have it, the most used class first.
    fn classes(&self) -> Vec<Pins> {
        let mut classes: BTreeMap<Vec<Class>, (f64, Pins)> = BTreeMap::new();
        for table in self.tables() {
            for (key, calls) in &self.options[table].keys {
                let (all_calls, pins) =
                    classes.entry(self.workload.columns.signature(table, key)).or_default();
                *all_calls += calls;
                pins.entry(table).or_default().push(key.clone());
            }
        }
        let mut classes = Vec::from_iter(classes.into_values().filter(|(calls, _)| *calls > 0.0));
        classes.sort_by(|one, other| other.0.total_cmp(&one.0).then(other.1.len().cmp(&one.1.len())));
        classes.into_iter().map(|(_, pins)| pins).collect()
    }

    fn joins(&self) -> Vec<Pins> {
        let (outlines, mut seen) =
            (self.workload.queries.iter().flat_map(|own| &own.outlines), BTreeSet::new());
        let pins = outlines
            .flat_map(|own| &own.joins)
            .map(|pair| Pins::from(pair.map(|own| (own.table, vec![vec![own.column]]))));
        pins.filter(|own| own.len() == 2 && seen.insert(own.clone())).take(JOIN_MOVES_MAX).collect()
    }

    fn best(&mut self, classes: &[Pins]) -> Model {
        let layout = |own: &Options| Layout { shard_key: own.first_key.clone(), global_indexes: Vec::new() };
        let mut best = Model::from_iter(self.options.iter().map(layout));
        self.settle(self.tables().collect(), &Pins::new(), &mut best);
        let groups = classes.iter().filter(|pins| pins.len() > 1).take(CLASS_MOVES_MAX).cloned();
        let (moves, mut least) = (Vec::from_iter(groups.chain(self.joins())), self.score(&best));
        for _ in 0..2 {
            let before = least;
            for pins in &moves {
                if self.plans > PLANS_MAX {
                    return best;
                }
                let mut moved = self.pinned(pins, &best);
                let changed = self.tables().filter(|table| moved[*table] != best[*table]).collect();
                self.settle(changed, &Pins::new(), &mut moved);
                let score = self.score(&moved);
                if score < least * (1.0 - 1e-6) {
                    (best, least) = (moved, score);
                }
            }
            if least == before {
                break;
            }
        }
        best
    }

    /// Returns a model in which the tables are stored together by the key that most of them have, as a tenant's id
    /// is, and one table that moves. Reference tables stay. Returns `None` if no further table would move.
    pub fn by_tenant(&mut self, model: &Model) -> Option<(Model, usize)> {
        let mut classes = self.classes();
        for pins in &mut classes {
            pins.retain(|table, keys| {
                keys.retain(|key| key.len() == 1 && !self.leaves_shards_empty(*table, key));
                !keys.is_empty() && !model[*table].shard_key.is_empty()
            });
        }
        let pins = classes.into_iter().rev().max_by_key(Pins::len).filter(|pins| pins.len() > 1)?;
        let (&table, _) = pins.iter().find(|(table, keys)| !keys.contains(&model[**table].shard_key))?;
        Some((self.pinned(&pins, model), table))
    }

    pub fn fills_shards(&self, model: &Model) -> bool {
        !self.tables().any(|table| self.leaves_shards_empty(table, &model[table].shard_key))
    }

    /// Returns the schema's own model. A table without any key gets the one with which a search begins.
    pub fn declared(&self) -> Model {
        let layout = |(table, options): (&faultline_tables::schema::Table, &Options)| Layout {
            shard_key: if table.shard_key.is_empty() && !table.is_reference {
                options.first_key.clone()
            } else {
                table.shard_key.clone()
            },
            global_indexes: options.declared_indexes.clone(),
        };
        self.workload.schema().tables.iter().zip(&self.options).map(layout).collect()
    }

    /// Returns the best model, the best with other much-used keys, and the declared one, in the order of their merit.
    pub fn models(&mut self) -> Vec<Model> {
        let classes = self.classes();
        let best = self.best(&classes);
        let mut models = vec![best.clone()];
        let is_new = |models: &[Model], model: &Model, tables: &[usize]| {
            models
                .iter()
                .all(|own| tables.iter().any(|table| own[*table].shard_key != model[*table].shard_key))
        };
        let used = Vec::from_iter(self.tables().filter(|table| self.options[*table].work > 0.0));
        for pins in classes.iter().take(ALTERNATIVES_TRIED) {
            let model = self.pinned(pins, &best);
            if models.len() <= ALTERNATIVES_KEPT && is_new(&models, &model, &used) {
                models.push(model);
            }
        }
        let declared = self.declared();
        if models.iter().all(|own| used.iter().any(|table| own[*table] != declared[*table])) {
            models.push(declared);
        }
        let mut ranked =
            Vec::from_iter(models.into_iter().map(|own| (!self.fills_shards(&own), self.score(&own), own)));
        ranked.sort_by(|one, other| one.0.cmp(&other.0).then(one.1.total_cmp(&other.1)));
        ranked.into_iter().map(|(.., model)| model).collect()
    }
}
