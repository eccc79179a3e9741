//! The rows and plans of one design, and the keys that nodes store its rows under.

use crate::data::{Data, Placement, RowNumber};
use crate::execution::{Query, Seed, Tuple};
use crate::plan::{Plan, Route};
use crate::writes::Segment;
use std::fmt;
use std::ops::Range;

/// Identifies a route among all plans of a catalog.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RouteId(pub u16);

/// A route's position in a catalog.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RoutePlace {
    pub plan: usize,
    pub statement: usize,
    pub route: usize,
}

/// What every node of a design knows about its tables, as if all statements had been prepared before the run.
pub struct Catalog {
    pub data: Data,
    /// The plan of each named request, then those of a script's statements, then those that are
    /// [deferred](Plan::defer) to workers. `None` for a request of plain steps.
    pub plans: Vec<Option<Plan>>,
    /// The indexes of the deferred plans.
    pub deferred: Range<usize>,
    /// The names of the requests, one for each of the first plans.
    pub requests: Vec<String>,
    /// Whether `UPDATE` and `DELETE` skip a deleted row. Workers would retry such a write for ever.
    pub checks_existence: bool,
    /// Each segment with its first key, in ascending order.
    segments: Vec<(u32, Segment)>,
    end: u32,
    routes: Vec<RoutePlace>,
}

impl fmt::Debug for Catalog {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "a catalog of {} tables", self.data.schema.tables.len())
    }
}

impl PartialEq for Catalog {
    fn eq(&self, other: &Catalog) -> bool {
        std::ptr::eq(self, other)
    }
}

impl Catalog {
    /// Creates a catalog whose keys begin at `first_key`. Only the tables that a statement names get keys.
    pub fn new(data: Data, mut plans: Vec<Option<Plan>>, later: Vec<Plan>, first_key: u32) -> Catalog {
        let deferred = plans.len()..plans.len() + later.len();
        plans.extend(later.into_iter().map(Some));
        let (mut segments, mut routes, mut end) = (Vec::new(), Vec::new(), first_key);
        let statements = || plans.iter().flatten().flat_map(|plan| &plan.statements);
        for (table, declared) in data.schema.tables.iter().enumerate() {
            if statements().any(|statement| statement.touches(table)) {
                let global = (0..declared.indexes.len()).filter(|index| declared.indexes[*index].is_global);
                for index in [None].into_iter().chain(global.map(Some)) {
                    segments.push((end, Segment { table, index }));
                    end += data.rows(table);
                }
            }
        }
        for (plan, own) in plans.iter().enumerate() {
            for (statement, own) in own.iter().flat_map(|plan| &plan.statements).enumerate() {
                routes.extend((0..own.routes.len()).map(|route| RoutePlace { plan, statement, route }));
            }
        }
        Catalog { data, plans, deferred, requests: Vec::new(), checks_existence: true, segments, end, routes }
    }

    /// Returns the keys of all rows and index entries.
    #[inline]
    pub fn keys(&self) -> Range<u32> {
        self.segments.first().map_or(self.end, |(first, _)| *first)..self.end
    }

    /// Returns the key of a segment's row 0. Panics if no statement names its table.
    pub fn first_key(&self, segment: Segment) -> u32 {
        self.segments.iter().find(|(_, own)| *own == segment).expect("a statement names the table").0
    }

    /// Returns the segment and the row that a key stands for, or `None` if it belongs to no table.
    #[inline]
    pub fn row_of(&self, key: u32) -> Option<(Segment, RowNumber)> {
        let (first, segment) = self.segments.iter().rfind(|(first, _)| *first <= key && key < self.end)?;
        Some((*segment, key - first))
    }

    /// Returns the number of local indexes on the table whose row a key stands for.
    pub fn local_indexes(&self, key: u32) -> u64 {
        let indexes =
            self.row_of(key).map_or(&[][..], |(segment, _)| &self.data.table(segment.table).indexes);
        indexes.iter().filter(|index| !index.is_global).count() as u64
    }

    /// Returns the placement of every key, in order.
    pub fn placements(&self) -> impl Iterator<Item = Placement> {
        self.segments.iter().flat_map(|(_, Segment { table, index })| {
            (0..self.data.rows(*table)).map(|row| self.data.placement(*table, *index, row))
        })
    }

    /// Returns a name such as `videos/17`, or `videos_by_title/17` for the row's entry in an index.
    pub fn name(&self, key: u32) -> Option<String> {
        let (segment, row) = self.row_of(key)?;
        let table = self.data.table(segment.table);
        let name = segment.index.map_or(&table.name, |index| &table.indexes[index].name);
        let values = table.primary_key.iter().map(|column| self.data.value(segment.table, *column, row));
        let values = values.chain(table.primary_key.is_empty().then_some(i64::from(row) + 1));
        Some(values.fold(name.clone(), |name, value| format!("{name}/{value}")))
    }

    pub fn route_id(&self, place: RoutePlace) -> RouteId {
        RouteId(self.routes.iter().position(|own| *own == place).expect("the catalog has the route") as u16)
    }

    pub fn place_of(&self, route: RouteId) -> RoutePlace {
        self.routes[usize::from(route.0)]
    }

    pub fn plan(&self, plan: usize) -> &Plan {
        self.plans[plan].as_ref().expect("the request consists of statements")
    }

    /// Returns whether a plan is that of a script's step, whose client wants to see the values of its rows.
    pub fn is_scripted(&self, plan: usize) -> bool {
        plan >= self.requests.len()
    }

    /// Returns each named request that consists of statements, with its index and its plan.
    pub fn named_plans(&self) -> impl Iterator<Item = (usize, &str, &Plan)> {
        let all = self.requests.iter().zip(&self.plans).enumerate();
        all.filter_map(|(index, (name, plan))| Some((index, name.as_str(), plan.as_ref()?)))
    }

    pub fn route(&self, route: RouteId) -> &Route {
        let place = self.place_of(route);
        &self.plan(place.plan).statements[place.statement].routes[place.route]
    }

    pub fn query(&self, route: RouteId, seed: Seed, outer: Tuple) -> Query<'_> {
        let place = self.place_of(route);
        let (plan, data) = (self.plan(place.plan), &self.data);
        let statement = &plan.statements[place.statement];
        Query {
            data,
            statement,
            route: &statement.routes[place.route],
            arguments: plan.arguments(data, seed),
            outer,
        }
    }

    /// Returns the key of row 0 of each source that a query reads.
    pub fn first_keys(&self, query: &Query) -> Tuple {
        let mut keys = Tuple::default();
        for step in &query.route.steps {
            keys[step.source] = self.first_key(Segment { table: step.table, index: query.global_index() });
        }
        keys
    }
}
