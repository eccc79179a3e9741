//! Lays tables out as cards on a grid, with a line for each reference.
//!
//! Text keeps its size, so the grid has as many columns as fit, and grows downwards. A table follows the one that it
//! refers to. Lines run only in the gaps between cards. With many tables, a card shows only its keys and indexed columns,
//! and only the chosen table shows all of its columns and its lines. Lengths are in CSS pixels.

use crate::columns::Columns;
use crate::lanes::Lanes;
use faultline_tables::schema::{ColumnId, Schema, Table};
use std::collections::{BTreeMap, BTreeSet};

pub const HEAD_HEIGHT: f32 = 30.0;
pub const ROW_HEIGHT: f32 = 24.0;
const PADDING: f32 = 6.0;
const CARD_WIDTHS: (f32, f32) = (210.0, 320.0);
/// The gaps between columns and between rows of cards. There is half a gap around the grid.
const GAP: (f32, f32) = (36.0, 24.0);
/// How far a line can be from the middle of a row, or of a gap between rows of cards.
const SHIFT_MAX: f32 = 9.0;
/// The least distance of a line from the border of the grid.
const MARGIN: f32 = 2.0;
/// With more references, dashed lines would merge, so only the chosen table shows those that are not declared.
const FEW_REFERENCES: usize = 10;
/// Up to this many tables, all declared references are drawn, and a card has up to this many rows.
const FEW_TABLES: usize = 12;
const ROWS_OF_FEW: usize = 9;
/// The most rows of a card among many.
const ROWS_OF_MANY: usize = 5;

/// What a column is to its table, the most important first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    ShardKey,
    PrimaryKey,
    GlobalIndex,
    Index,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    pub column: usize,
    pub role: Option<Role>,
    /// The column that it refers to.
    pub parent: Option<ColumnId>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Card {
    pub table: usize,
    pub x: f32,
    pub y: f32,
    pub height: f32,
    pub rows: Vec<Row>,
    /// The number of columns that are not shown. They take one more row.
    pub hidden: usize,
    /// Whether it refers to the chosen table, or the chosen table to it.
    pub is_related: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Line {
    pub from: ColumnId,
    pub to: ColumnId,
    /// Its corners, from the referring column to the card that it refers to.
    pub points: Vec<(f32, f32)>,
    /// Whether the schema declares the reference. Otherwise only the column's name suggests it.
    pub is_declared: bool,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Diagram {
    pub card_width: f32,
    pub height: f32,
    pub cards: Vec<Card>,
    pub lines: Vec<Line>,
}

fn role(table: &Table, column: usize) -> Option<Role> {
    let indexes = table.indexes.iter().filter(|own| own.columns.contains(&column));
    let indexes = indexes
        .map(|own| if own.is_global && own.columns[0] == column { Role::GlobalIndex } else { Role::Index });
    let keys = [(&table.shard_key, Role::ShardKey), (&table.primary_key, Role::PrimaryKey)];
    keys.into_iter().filter(|(key, _)| key.contains(&column)).map(|(_, role)| role).chain(indexes).min()
}

/// Orders tables so that each follows its most specific parent: the one that the fewest others refer to.
fn order(tables: &[usize], references: &[(ColumnId, ColumnId)]) -> Vec<usize> {
    let children = |parent: usize| references.iter().filter(|(_, to)| to.table == parent).count();
    let parent = |table: usize| {
        let parents = references.iter().filter(|(from, to)| from.table == table && to.table != table);
        parents.map(|(_, to)| to.table).min_by_key(|parent| children(*parent))
    };
    let parents = BTreeMap::from_iter(tables.iter().map(|table| (*table, parent(*table))));
    let (roots, others): (Vec<usize>, Vec<usize>) = tables.iter().partition(|table| parents[table].is_none());
    // Tables in a cycle have no root, and come last.
    let (mut open, mut seen, mut order) =
        (Vec::from_iter(roots.into_iter().chain(others).rev()), BTreeSet::new(), Vec::new());
    while let Some(table) = open.pop() {
        if seen.insert(table) {
            order.push(table);
            open.extend(tables.iter().rev().filter(|own| parents[own] == Some(table)));
        }
    }
    order
}

impl Card {
    fn new(columns: &Columns, table: usize, most: usize, shows_plain: bool) -> Card {
        let own = &columns.schema.tables[table];
        let row = |column: usize| Row {
            column,
            role: role(own, column),
            parent: columns.parent(ColumnId { table, column }),
        };
        let mut rows = Vec::from_iter((0..own.columns.len()).map(row));
        rows.retain(|row| shows_plain || row.role.is_some() || row.parent.is_some());
        rows.sort_by_key(|row| {
            (row.role.is_none_or(|own| own > Role::GlobalIndex), row.parent.is_none(), row.role.is_none())
        });
        rows.truncate(most);
        rows.sort_by_key(|row| row.column);
        let hidden = own.columns.len() - rows.len();
        let height = HEAD_HEIGHT + (rows.len() + usize::from(hidden > 0)) as f32 * ROW_HEIGHT + PADDING;
        Card { table, x: 0.0, y: 0.0, height, rows, hidden, is_related: false }
    }

    /// Returns the height at which a line meets a column, or the card's head if the column is hidden.
    fn y_of(&self, column: usize) -> f32 {
        let row = self.rows.iter().position(|own| own.column == column);
        self.y + row.map_or(HEAD_HEIGHT / 2.0, |row| HEAD_HEIGHT + (row as f32 + 0.5) * ROW_HEIGHT)
    }
}

impl Diagram {
    /// Lays out the tables of the store `part` for a width.
    pub fn new(schema: &Schema, part: usize, width: f32, chosen: Option<usize>) -> Diagram {
        let columns = Columns::new(schema, &[]);
        let tables =
            Vec::from_iter(schema.declared().filter(|(_, own)| own.part == part).map(|(table, _)| table));
        let all = tables.iter().flat_map(|&table| {
            (0..schema.tables[table].columns.len()).map(move |column| ColumnId { table, column })
        });
        let references = Vec::from_iter(
            all.filter_map(|id| Some((id, columns.parent(id).filter(|own| tables.contains(&own.table))?))),
        );
        let is_of_chosen =
            |(from, to): &&(ColumnId, ColumnId)| chosen == Some(from.table) || chosen == Some(to.table);
        let related = BTreeSet::from_iter(
            references.iter().filter(is_of_chosen).flat_map(|(from, to)| [from.table, to.table]),
        );
        let (has_few, across) =
            (tables.len() <= FEW_TABLES, ((width / (CARD_WIDTHS.0 + GAP.0)) as usize).max(1));
        let card = |table: usize| {
            let is_chosen = chosen == Some(table);
            let most = if is_chosen {
                usize::MAX
            } else if has_few {
                ROWS_OF_FEW
            } else {
                ROWS_OF_MANY
            };
            Card {
                is_related: related.contains(&table) && !is_chosen,
                ..Card::new(&columns, table, most, has_few || is_chosen)
            }
        };
        let mut cards = Vec::from_iter(order(&tables, &references).into_iter().map(card));
        let (card_width, mut height) =
            ((width / across as f32 - GAP.0).floor().clamp(GAP.0, CARD_WIDTHS.1), 0.0);
        for row in cards.chunks_mut(across) {
            for (place, card) in row.iter_mut().enumerate() {
                (card.x, card.y) = (GAP.0 / 2.0 + place as f32 * (card_width + GAP.0), height + GAP.1 / 2.0);
            }
            height += row.iter().map(|card| card.height).fold(0.0, f32::max) + GAP.1;
        }
        let mut diagram = Diagram { card_width, height, cards, lines: Vec::new() };
        let is_declared = |from: ColumnId| schema.column(from).references.is_some();
        let is_always_drawn =
            |from: ColumnId| has_few && (is_declared(from) || references.len() <= FEW_REFERENCES);
        let drawn = references.iter().filter(|own| is_always_drawn(own.0) || is_of_chosen(own));
        let mut lanes = Default::default();
        diagram.lines =
            drawn.map(|(from, to)| diagram.line(*from, *to, is_declared(*from), &mut lanes)).collect();
        diagram
    }

    fn line(
        &self,
        from: ColumnId,
        to: ColumnId,
        is_declared: bool,
        [level, upright]: &mut [Lanes; 2],
    ) -> Line {
        let place = |table: usize| {
            self.cards.iter().position(|own| own.table == table).expect("a drawn table has a card")
        };
        let (child, parent) = (&self.cards[place(from.table)], &self.cards[place(to.table)]);
        let side = |card: &Card, is_right: bool| match is_right {
            true => (card.x + self.card_width, card.x + self.card_width + GAP.0 / 2.0),
            false => (card.x, card.x - GAP.0 / 2.0),
        };
        let ((start, first_gap), (end, last_gap)) =
            (side(child, child.x <= parent.x), side(parent, parent.x <= child.x));
        // A level segment takes its gaps in their whole width, so that none seems to continue another.
        let mut level = |y: f32, one: f32, other: f32| {
            let ends = (one.min(other) - GAP.0 / 2.0, one.max(other) + GAP.0 / 2.0);
            level.take(y, (y - SHIFT_MAX).max(MARGIN)..=y + SHIFT_MAX, ends, to)
        };
        let right = self.cards.iter().map(|own| own.x).fold(0.0, f32::max) + self.card_width + GAP.0 / 2.0;
        let mut upright = |x: f32, ends: (f32, f32)| upright.take(x, MARGIN..=right - MARGIN, ends, to);
        let mut y = level(child.y_of(from.column), first_gap, first_gap);
        let (to_y, mut points) = (level(parent.y_of(to.column), last_gap, last_gap), vec![(start, y)]);
        if (first_gap - last_gap).abs() > GAP.0 {
            let above = level(child.y.max(parent.y) - GAP.1 / 2.0, first_gap, last_gap);
            let x = upright(first_gap, (y, above));
            points.extend([(x, y), (x, above)]);
            y = above;
        }
        let x = upright(last_gap, (y, to_y));
        points.extend([(x, y), (x, to_y), (end, to_y)]);
        Line { from, to, points, is_declared }
    }
}
