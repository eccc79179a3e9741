//! The declared foreign keys, each with what a delete of its parent does.

use faultline_tables::database::Database;
use faultline_tables::schema::Schema;

/// What happens to the rows that refer to a deleted row.
#[derive(Clone, Copy, PartialEq)]
pub enum OnDelete {
    Cascade,
    SetNull,
    Other,
}

#[derive(Clone)]
pub struct ForeignKey {
    pub table: usize,
    pub columns: Vec<usize>,
    pub parent: usize,
    pub parent_columns: Vec<usize>,
    pub on_delete: OnDelete,
}

/// Reads a declaration such as `items: key [1] Some("orders") [0] CASCADE NO ACTION`.
fn declared(line: &str, schema: &Schema) -> Option<ForeignKey> {
    let places = |list: &str| list.split(", ").map(|own| own.parse().ok()).collect::<Option<Vec<usize>>>();
    let (table, rest) = line.split_once(": key [")?;
    let (columns, rest) = rest.split_once("] Some(")?;
    let (parent, rest) = rest.rsplit_once(") [")?;
    let (parent_columns, actions) = rest.split_once("] ")?;
    Some(ForeignKey {
        table: schema.tables.iter().position(|own| own.name == table)?,
        columns: places(columns)?,
        parent: schema.tables.iter().position(|own| format!("{:?}", own.name) == parent)?,
        parent_columns: places(parent_columns)?,
        on_delete: match actions {
            _ if actions.starts_with("CASCADE") => OnDelete::Cascade,
            _ if actions.starts_with("SET NULL") => OnDelete::SetNull,
            _ => OnDelete::Other,
        },
    })
}

pub fn of(database: &dyn Database) -> Vec<ForeignKey> {
    database.declarations().iter().filter_map(|line| declared(line, database.schema())).collect()
}
