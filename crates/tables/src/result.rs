//! Joins the results of a statement's routes, and groups, sorts and limits its rows.

use crate::data::Data;
use crate::execution::{NO_ROWS, Tuple};
use crate::plan::{Item, Purpose, Statement};
use faultline_engine::order::{key_of_signed, places_by};

/// One row of a result: a tuple, or a group with one of its tuples and its totals so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Partial {
    pub tuple: Tuple,
    pub totals: Vec<i64>,
}

impl Partial {
    fn item(&self, data: &Data, item: Item) -> i64 {
        match item {
            Item::Field(field) => field.value(data, &self.tuple),
            Item::Total(total) => self.totals[total],
            Item::Constant(constant) => constant,
        }
    }
}

/// Groups, sorts and limits rows. Groups are cut off only if `is_complete`, because a group that one shard drops
/// could be among the first once all shards are added up. The offset is not yet skipped.
pub fn reduce(data: &Data, statement: &Statement, mut rows: Vec<Partial>, is_complete: bool) -> Vec<Partial> {
    let output = &statement.output;
    let sorted = |rows: Vec<Partial>, keys: &[(Item, bool)]| {
        keys.iter().rev().fold(rows, |mut rows, (item, is_descending)| {
            let rank = |place: usize| key_of_signed(rows[place].item(data, *item));
            let places =
                places_by(rows.len(), |place| if *is_descending { !rank(place) } else { rank(place) });
            let take = |place: u32| {
                let row = &mut rows[place as usize];
                Partial { tuple: row.tuple, totals: std::mem::take(&mut row.totals) }
            };
            places.into_iter().map(take).collect()
        })
    };
    if let Some(groups) = &output.groups {
        rows = sorted(rows, &Vec::from_iter(groups.iter().map(|field| (Item::Field(*field), false))));
        rows.dedup_by(|next, group| {
            let is_same =
                groups.iter().all(|field| field.value(data, &next.tuple) == field.value(data, &group.tuple));
            if is_same {
                group.totals.iter_mut().zip(&next.totals).for_each(|(total, more)| *total += more);
            }
            is_same
        });
        if !is_complete {
            return rows;
        }
    }
    let ranks = |row: &'_ Partial, (item, is_descending): &(Item, bool)| {
        if *is_descending { !row.item(data, *item) } else { row.item(data, *item) }
    };
    let is_in_order = |one: &Partial, next: &Partial| {
        output.order.iter().map(|by| ranks(one, by)).le(output.order.iter().map(|by| ranks(next, by)))
    };
    if !rows.is_sorted_by(is_in_order) {
        rows = sorted(rows, &output.order);
    }
    rows.truncate(output.wanted().unwrap_or(usize::MAX));
    rows
}

/// The caller's progress through a statement: a nested-loop join of its routes, one query at a time, as in Vitess.
#[derive(Clone, Debug)]
pub struct Join {
    /// The first route of the current stage. A lookup in a global index and the route after it are one stage.
    stage: usize,
    is_after_lookup: bool,
    /// The rows that the earlier stages found, and how many of them this stage has joined.
    outer: Vec<Partial>,
    joined: usize,
    found: Vec<Partial>,
}

impl Join {
    pub fn new(statement: &Statement) -> Join {
        let start = vec![Partial { tuple: NO_ROWS, totals: Vec::new() }];
        let stage = if statement.routes.is_empty() { usize::MAX } else { 0 };
        Join { stage, is_after_lookup: false, outer: start, joined: 0, found: Vec::new() }
    }

    /// Returns the index of the route to send next, and the rows to bind it to. `None` if the statement is done.
    pub fn next(&self, statement: &Statement) -> Option<(usize, Tuple)> {
        statement.routes.get(self.stage)?;
        Some((self.stage + usize::from(self.is_after_lookup), self.outer.get(self.joined)?.tuple))
    }

    /// Returns how many queries the current stage has yet to send.
    pub fn queries_left(&self) -> usize {
        self.outer.len() - self.joined
    }

    /// Returns the number of rows of a finished statement, before they are grouped or any is skipped.
    pub fn rows_found(&self) -> usize {
        self.outer.len()
    }

    /// Takes the rows that the query of [`next`](Self::next) returned.
    pub fn take(&mut self, statement: &Statement, rows: Vec<Partial>) {
        let has_lookup = matches!(statement.routes[self.stage].purpose, Purpose::IndexLookup(_));
        self.is_after_lookup = has_lookup && !self.is_after_lookup && !rows.is_empty();
        if self.is_after_lookup {
            return;
        }
        let last = self.stage + usize::from(has_lookup);
        self.found.extend(rows);
        self.joined += 1;
        let output = &statement.output;
        let is_in_order = output.groups.is_none() && (output.order.is_empty() || statement.routes[0].reduces);
        let is_enough = last + 1 == statement.routes.len()
            && is_in_order
            && output.wanted().is_some_and(|wanted| self.found.len() >= wanted);
        if self.joined == self.outer.len() || is_enough {
            let found = std::mem::take(&mut self.found);
            // Copies are searched for each of the written rows, which therefore stay the outer ones.
            if statement.routes[last].purpose != Purpose::Copies {
                self.outer = found;
            }
            (self.stage, self.joined) = (last + 1, 0);
        }
    }

    /// Returns the rows of a finished `SELECT`, each with the values of its columns. A sum of no rows is `None`.
    pub fn finish(self, data: &Data, statement: &Statement) -> Vec<(Tuple, Vec<Option<i64>>)> {
        let (output, mut rows) = (&statement.output, self.outer);
        for row in rows.iter_mut().filter(|row| row.totals.is_empty()) {
            row.totals = statement.totals(data, &row.tuple);
        }
        let values =
            |row: &Partial| output.columns.iter().map(|(_, item)| Some(row.item(data, *item))).collect();
        let mut result =
            Vec::from_iter(reduce(data, statement, rows, true).iter().map(|row| (row.tuple, values(row))));
        if result.is_empty() && output.groups.as_ref().is_some_and(Vec::is_empty) && output.limit != Some(0) {
            let of_nothing = |(_, item): &(String, Item)| match *item {
                Item::Total(total) => output.totals[total].is_none().then_some(0),
                Item::Constant(constant) => Some(constant),
                Item::Field(_) => None,
            };
            result.push((NO_ROWS, output.columns.iter().map(of_nothing).collect()));
        }
        result.into_iter().skip(output.offset).collect()
    }
}
