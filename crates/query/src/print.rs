//! Writes tables and queries as text that reads back the same.

use crate::syntax::statements::{ColumnName, Expression, OPERATORS, Operand, Operator, Statement};
use faultline_tables::schema::{Column, Schema, Store, Table};
use std::fmt::Write;

/// The words that would begin a constraint if they stood unquoted in a column's place.
const KEYWORDS: [&str; 12] = [
    "constraint",
    "primary",
    "shard",
    "foreign",
    "check",
    "exclude",
    "fulltext",
    "spatial",
    "unique",
    "global",
    "key",
    "index",
];

/// Puts a name in quotes if it needs them.
pub fn quoted(name: &str) -> String {
    let is_plain = name.chars().all(|letter| letter.is_alphanumeric() || letter == '_')
        && name.starts_with(|letter: char| !letter.is_ascii_digit())
        && !KEYWORDS.iter().any(|keyword| keyword.eq_ignore_ascii_case(name));
    match name {
        _ if is_plain => name.to_string(),
        _ if name.contains('"') => format!("`{name}`"),
        _ => format!("\"{name}\""),
    }
}

/// Writes the tables of one store.
pub fn tables(schema: &Schema, part: usize) -> String {
    Vec::from_iter(schema.tables.iter().filter(|own| own.part == part).map(|own| table(schema, own)))
        .join("\n")
}

/// Writes a number of rows or values as briefly as it reads back: `10M`.
pub fn size(count: u64) -> String {
    let units = [(1_000_000_000, "B"), (1_000_000, "M"), (1_000, "k")];
    let unit = units.into_iter().find(|(unit, _)| count.is_multiple_of(*unit) && count > 1_000);
    unit.map_or_else(|| count.to_string(), |(unit, suffix)| format!("{}{suffix}", count / unit))
}

fn table(schema: &Schema, table: &Table) -> String {
    let names = |columns: &[usize]| {
        Vec::from_iter(columns.iter().map(|column| quoted(&table.columns[*column].name))).join(", ")
    };
    let mut lines = Vec::from_iter(table.columns.iter().map(|own| column(schema, table, own)));
    let is_on_ring = table.store == Store::Ring;
    if is_on_ring && table.shard_key.len() > 1 {
        let clustering = if table.clustering().is_empty() {
            String::new()
        } else {
            format!(", {}", names(table.clustering()))
        };
        lines.push((format!("PRIMARY KEY (({}){clustering})", names(&table.shard_key)), String::new()));
    } else if !table.primary_key.is_empty() {
        lines.push((format!("PRIMARY KEY ({})", names(&table.primary_key)), String::new()));
    }
    if !is_on_ring && !table.shard_key.is_empty() {
        lines.push((format!("SHARD KEY ({})", names(&table.shard_key)), String::new()));
    }
    let remark = table.copy_of.map_or_else(
        || format!("{} rows", size(table.rows)),
        |source| format!("copy of {}", schema.tables[source].name),
    );
    let kind = if table.is_reference { "REFERENCE TABLE" } else { "TABLE" };
    let mut text = format!("CREATE {kind} {} ( -- {remark}\n", quoted(&table.name));
    for (place, (line, comment)) in lines.iter().enumerate() {
        let _ = writeln!(text, "  {line}{}{comment}", if place + 1 < lines.len() { "," } else { "" });
    }
    text.push(')');
    if is_on_ring && table.clustering().iter().any(|column| table.columns[*column].is_descending) {
        let directed = |column: &usize| {
            format!(
                "{} {}",
                names(&[*column]),
                if table.columns[*column].is_descending { "DESC" } else { "ASC" }
            )
        };
        let _ = write!(
            text,
            " WITH CLUSTERING ORDER BY ({})",
            Vec::from_iter(table.clustering().iter().map(directed)).join(", ")
        );
    }
    text.push_str(";\n");
    for index in &table.indexes {
        let (unique, global) =
            (if index.is_unique { "UNIQUE " } else { "" }, if index.is_global { "GLOBAL " } else { "" });
        let _ = writeln!(
            text,
            "CREATE {unique}{global}INDEX {} ON {} ({});",
            quoted(&index.name),
            quoted(&table.name),
            names(&index.columns)
        );
    }
    text
}

/// Returns a column's declaration and its comment.
fn column(schema: &Schema, table: &Table, column: &Column) -> (String, String) {
    let mut line = format!("{} {}", quoted(&column.name), column.type_name);
    if let Some(to) = column.references {
        let _ = write!(
            line,
            " REFERENCES {} ({})",
            quoted(&schema.tables[to.table].name),
            quoted(&schema.column(to).name)
        );
    }
    let copy = column.copy.map(|copy| {
        format!(
            "copy of {}.{} by {}",
            schema.tables[copy.of.table].name,
            schema.column(copy.of).name,
            table.columns[copy.by].name
        )
    });
    let values = column.is_sized.then(|| format!("{} values", size(column.values)));
    let remarks =
        Vec::from_iter([values, column.is_skewed.then(|| "skewed".to_string()), copy].into_iter().flatten());
    (line, if remarks.is_empty() { String::new() } else { format!(" -- {}", remarks.join(", ")) })
}

fn column_name(name: &ColumnName) -> String {
    let table = name.table.as_ref().map_or_else(String::new, |table| format!("{}.", quoted(&table.text)));
    table + &quoted(&name.column.text)
}

fn operand(operand: &Operand) -> String {
    match operand {
        Operand::Column(name) => column_name(name),
        Operand::Number(number) => number.to_string(),
        Operand::Text(text) => format!("'{text}'"),
        Operand::Null => "NULL".to_string(),
        Operand::Parameter(name) => name.clone(),
    }
}

pub(crate) fn expression(expression: &Expression) -> String {
    match expression {
        Expression::All(table) => {
            table.as_ref().map_or_else(|| "*".to_string(), |table| format!("{}.*", quoted(&table.text)))
        }
        Expression::Operand(own) => operand(own),
        Expression::Count(name) => {
            format!("COUNT({})", name.as_ref().map_or_else(|| "*".to_string(), column_name))
        }
        Expression::Sum(name) => format!("SUM({})", column_name(name)),
    }
}

/// Writes a `SELECT`. Its joins become a list of tables, and conditions on `NULL` are left out.
pub(crate) fn select(statement: &Statement) -> String {
    let with_alias = |text: String, alias: &Option<crate::syntax::Name>| {
        alias.iter().fold(text, |text, alias| format!("{text} AS {}", quoted(&alias.text)))
    };
    let selected = statement.selected.iter().map(|(own, alias)| with_alias(expression(own), alias));
    let sources =
        statement.sources.iter().map(|source| with_alias(quoted(&source.table.text), &source.alias));
    let predicates =
        statement.predicates.iter().filter(|predicate| predicate.operator != Operator::Is).map(|predicate| {
            let (column, operands) = (
                column_name(&predicate.column),
                Vec::from_iter(predicate.operands.iter().map(operand)).join(", "),
            );
            match OPERATORS.iter().find(|(_, operator)| *operator == predicate.operator) {
                Some((symbol, _)) => format!("{column} {symbol} {operands}"),
                None => format!("{column} IN ({operands})"),
            }
        });
    let order = statement
        .order
        .iter()
        .map(|(key, is_descending)| expression(key) + if *is_descending { " DESC" } else { "" });
    let clauses = [
        (
            if statement.is_distinct { "SELECT DISTINCT" } else { "SELECT" },
            Vec::from_iter(selected).join(", "),
        ),
        ("FROM", Vec::from_iter(sources).join(", ")),
        ("WHERE", Vec::from_iter(predicates).join(" AND ")),
        ("GROUP BY", Vec::from_iter(statement.groups.iter().map(expression)).join(", ")),
        ("ORDER BY", Vec::from_iter(order).join(", ")),
        ("LIMIT", statement.limit.iter().map(operand).collect()),
        ("OFFSET", statement.offset.iter().map(operand).collect()),
        ("ALLOW", if statement.allows_filtering { "FILTERING" } else { "" }.to_string()),
    ];
    Vec::from_iter(
        clauses.iter().filter(|(_, body)| !body.is_empty()).map(|(word, body)| format!("{word} {body}")),
    )
    .join(" ")
}
