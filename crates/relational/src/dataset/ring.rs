//! Reads the tables of a ring. Each gets a twin in SQL, which no store has: its rows are generated there, its requests
//! draw their arguments from there, and rules read it.

use super::script::{Hints, Part, Script, comments, split};
use super::sizes::Sizes;
use super::{at_line, in_tables};
use crate::Dialect;
use crate::parse::tokenize;
use faultline_cql::{Applied, Shape, Tables};
use faultline_rows::key::IndexId;
use faultline_rows::splitter::Syntax;
use faultline_tables::database::SourceError;
use std::collections::BTreeMap;

/// A ring's tables, with the shape and the twin of each.
pub struct Ring {
    pub tables: Tables,
    pub twins: Vec<(Shape, IndexId)>,
}

fn twin_of(shape: &Shape) -> String {
    let quoted = |name: &str| Dialect::PostgreSql.quoted(name);
    let names = |columns: &[usize]| {
        Vec::from_iter(columns.iter().map(|own| quoted(&shape.columns[*own].name))).join(", ")
    };
    // As in MySQL, a `tinyint` is taken for a flag.
    let columns = shape.columns.iter().map(|own| {
        format!(
            "{} {}{}, ",
            quoted(&own.name),
            own.sql_type,
            if own.type_name == "tinyint" { " DEFAULT 0" } else { "" }
        )
    });
    let (key, partition_key) =
        (names(&[&shape.partition_key[..], &shape.clustering].concat()), names(&shape.partition_key));
    format!(
        "CREATE TABLE {} ({}PRIMARY KEY ({key}), SHARD KEY ({partition_key}))",
        quoted(&shape.name),
        String::from_iter(columns)
    )
}

/// Adds the twins of a ring's tables to a script.
pub fn read(script: &mut Script, text: &str) -> Result<Ring, SourceError> {
    // No table of a SQL database has such an id.
    let (mut tables, mut declared) = (Tables::new((script.part as u32 + 1) << 24), BTreeMap::new());
    script.dialect = Dialect::PostgreSql;
    let is_prompt = |line: &str| {
        line.split_once('>').is_some_and(|(prompt, _)| prompt.contains("cqlsh") && !prompt.contains(' '))
    };
    let text =
        String::from_iter(text.split_inclusive('\n').map(|line| if is_prompt(line) { "\n" } else { line }));
    split(&text, Syntax::Cql, |line, part| {
        let (text, around) = match part {
            Part::Statement(text, around) => (text, around),
            Part::Skipped(what) => {
                script.skip(line, &what);
                return Ok(());
            }
        };
        let Applied { created, skipped, references, unique } =
            tables.apply(text).map_err(|error| in_tables(line, error.message))?;
        skipped.iter().for_each(|what| script.skip(line, what));
        if let Some(name) = created {
            let mut hints = Hints { line, references, ..Hints::default() };
            let within =
                comments(&tokenize(&text.replace("//", "--"), Dialect::PostgreSql).unwrap_or_default());
            let within = within
                .into_iter()
                .map(|(comment, name)| (comment, name.map(|name| Dialect::PostgreSql.name(&name))));
            hints
                .read(around.into_iter().flatten().map(|own| (own, None)).chain(within))
                .map_err(|error| at_line(line, error))?;
            declared.entry(name).or_insert((hints, unique));
        }
        Ok(())
    })?;
    let mut twins = Vec::new();
    for shape in tables.shapes() {
        let (mut hints, unique) = declared.remove(&shape.name).unwrap_or_default();
        script.statement(&twin_of(&shape), hints.line, [None, None])?;
        let twin = script.schema().table(&shape.name).map_err(|error| at_line(hints.line, error))?;
        for column in &shape.columns {
            hints.type_names.insert(column.name.clone(), column.type_name.clone());
            let usual = if unique.contains(&column.name) {
                hints.rows
            } else {
                (column.type_name == "tinyint").then_some(2)
            };
            if let Some(values) = usual {
                hints
                    .columns
                    .entry(column.name.clone())
                    .or_insert_with(Sizes::default)
                    .values
                    .get_or_insert(values.max(1));
            }
        }
        script.hints.insert(twin.id, hints);
        script.add_rows(&twin, tables.written_rows(shape.id));
        twins.push((shape, twin.id));
    }
    Ok(Ring { tables, twins })
}
