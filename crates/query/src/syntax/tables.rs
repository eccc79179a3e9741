//! Parses the statements that declare tables, in the dialects of MySQL, PostgreSQL and Cassandra.

use super::tokens::{Kind, Token};
use super::{
    Input, Name, Parsed, accept, begins_with, complete, enclosed, expected, is_at_end, line, list, name,
    qualified_name, require, skip, wrong,
};
use crate::QueryError;
use faultline_setting::shortened;
use faultline_texts_core::text;

#[derive(Debug)]
pub enum Declaration {
    Table {
        name: Name,
        is_reference: bool,
        items: Vec<Item>,
    },
    /// `ALTER TABLE … ADD`, or `CREATE INDEX`.
    Addition {
        table: Name,
        items: Vec<Item>,
    },
    /// A statement that says nothing about keys or columns, by its first words.
    Skipped(String),
}

#[derive(Debug)]
pub enum Item {
    Column(ColumnItem),
    PrimaryKey(Vec<Name>),
    ShardKey(Vec<Name>),
    Index {
        name: Option<Name>,
        columns: Vec<Name>,
        is_unique: bool,
        is_global: bool,
    },
    Reference {
        column: Name,
        table: Name,
        to: Option<Name>,
    },
    /// The columns of a `FOREIGN KEY` clause, which also gives a [`Item::Reference`] for each.
    ForeignKey(Vec<Name>),
    /// `CLUSTERING ORDER BY (… DESC)`.
    Descending(Name),
    Skipped(usize, &'static str),
}

#[derive(Debug)]
pub struct ColumnItem {
    pub name: Name,
    pub type_name: String,
    /// The number of values that the type allows, for an enumeration.
    pub values: Option<u64>,
    /// The position of the column's first token, in bytes, and the line of its last one.
    pub offset: usize,
    pub last_line: usize,
}

/// The statements of dumps that are skipped.
const SKIPPED: [&str; 24] = [
    "SET",
    "DROP",
    "USE",
    "LOCK",
    "UNLOCK",
    "INSERT",
    "REPLACE",
    "COPY",
    "SELECT",
    "COMMENT",
    "GRANT",
    "REVOKE",
    "BEGIN",
    "START",
    "COMMIT",
    "END",
    "DELIMITER",
    "DECLARE",
    "RETURN",
    "DESCRIBE",
    "ANALYZE",
    "REFRESH",
    "PRAGMA",
    "ALTER",
];
/// What else dumps create, by the word after `CREATE`.
const OTHER_OBJECTS: [&str; 25] = [
    "DATABASE",
    "SCHEMA",
    "KEYSPACE",
    "SEQUENCE",
    "EXTENSION",
    "TYPE",
    "DOMAIN",
    "FUNCTION",
    "PROCEDURE",
    "AGGREGATE",
    "TRIGGER",
    "VIEW",
    "MATERIALIZED",
    "OR",
    "DEFINER",
    "ALGORITHM",
    "ROLE",
    "USER",
    "POLICY",
    "RULE",
    "STATISTICS",
    "TEXT",
    "PUBLICATION",
    "FULLTEXT",
    "SPATIAL",
];
/// The words that end a column's type.
const AFTER_TYPE: [&str; 17] = [
    "NOT",
    "NULL",
    "DEFAULT",
    "PRIMARY",
    "UNIQUE",
    "REFERENCES",
    "CONSTRAINT",
    "CHECK",
    "AUTO_INCREMENT",
    "COMMENT",
    "COLLATE",
    "CHARACTER SET",
    "GENERATED",
    "STATIC",
    "ON",
    "AS",
    "AUTOINCREMENT",
];

pub fn parse(tokens: Input) -> Result<Declaration, QueryError> {
    complete(tokens, |input| {
        let first_words = |count: usize| {
            Vec::from_iter(tokens.iter().take(count).map(|token| token.text.to_uppercase())).join(" ")
        };
        if accept(input, "ALTER TABLE") {
            return alteration(input);
        }
        if accept(input, "CREATE") {
            if begins_with(input, &OTHER_OBJECTS) {
                return Ok(Declaration::Skipped(first_words(2 + usize::from(input[0].is("MATERIALIZED")))));
            }
            let is_index =
                input.iter().take(3).any(|token| token.is("INDEX")) && !begins_with(input, &["TABLE"]);
            return if is_index { index(input) } else { table(input) };
        }
        if begins_with(input, &SKIPPED) {
            Ok(Declaration::Skipped(first_words(1)))
        } else {
            unsupported(input)
        }
    })
}

fn unsupported<T>(input: &Input) -> Parsed<T> {
    wrong(input, text!("sql.declaration-kinds", found = shortened(input[0].text)))
}

fn table(input: &mut Input) -> Parsed<Declaration> {
    let is_reference = accept(input, "REFERENCE");
    let _ = accept(input, "UNLOGGED") || accept(input, "TEMPORARY");
    if !accept(input, "TABLE") {
        return unsupported(input);
    }
    accept(input, "IF NOT EXISTS");
    let name = qualified_name(input)?;
    if begins_with(input, &["PARTITION OF"]) {
        return Ok(Declaration::Skipped("CREATE TABLE … PARTITION OF".to_string()));
    }
    let mut items = Vec::from_iter(enclosed(input, item)?.into_iter().flatten());
    while !is_at_end(input) {
        if accept(input, "CLUSTERING ORDER BY") {
            items.extend(enclosed(input, clustering_column)?.into_iter().flatten());
        } else if accept(input, "SHARD KEY") {
            items.push(Item::ShardKey(enclosed(input, self::name)?));
        } else if begins_with(input, &["CREATE"]) {
            return expected(input, "`;`");
        } else {
            items.extend(
                begins_with(input, &["PARTITION BY"]).then(|| Item::Skipped(line(input), "PARTITION BY")),
            );
            skip(input);
        }
    }
    Ok(Declaration::Table { name, is_reference, items })
}

fn clustering_column(input: &mut Input) -> Parsed<Option<Item>> {
    let column = name(input)?;
    Ok((!accept(input, "ASC") && accept(input, "DESC")).then_some(Item::Descending(column)))
}

fn index(input: &mut Input) -> Parsed<Declaration> {
    let (is_unique, is_global) = (accept(input, "UNIQUE"), accept(input, "GLOBAL"));
    let is_unique = is_unique || accept(input, "UNIQUE");
    let _ = accept(input, "CUSTOM") || accept(input, "LOCAL");
    require(input, "INDEX")?;
    let _ = (accept(input, "CONCURRENTLY"), accept(input, "IF NOT EXISTS"));
    let name = if begins_with(input, &["ON"]) { None } else { Some(qualified_name(input)?) };
    require(input, "ON")?;
    accept(input, "ONLY");
    let table = qualified_name(input)?;
    let (mut item, mut skipped) = (index_item(input, name, is_unique, is_global)?, None);
    while !is_at_end(input) {
        if begins_with(input, &["CREATE"]) {
            return expected(input, "`;`");
        }
        // A partial index is unique only among its own rows. `IS NOT NULL` holds for all of them.
        let is_of_all_rows = || {
            input.windows(3).any(|words| begins_with(words, &["IS NOT NULL"]))
                && !input.iter().any(|token| token.is("AND"))
        };
        if let (true, Item::Index { is_unique, .. }) = (input[0].is("WHERE") && !is_of_all_rows(), &mut item)
        {
            *is_unique = false;
            skipped = Some(Item::Skipped(line(input), text!("sql.skipped.condition")));
        }
        skip(input);
    }
    Ok(Declaration::Addition { table, items: [item].into_iter().chain(skipped).collect() })
}

/// Parses an index's method and columns.
fn index_item(input: &mut Input, name: Option<Name>, is_unique: bool, is_global: bool) -> Parsed<Item> {
    let (at, mut is_tree) = (line(input), true);
    if accept(input, "USING") {
        is_tree = begins_with(input, &["BTREE", "HASH"]);
        skip(input);
    }
    match enclosed(input, key_column)?.into_iter().collect::<Option<Vec<Name>>>().filter(|_| is_tree) {
        Some(columns) => Ok(Item::Index { name, columns, is_unique, is_global }),
        None => Ok(Item::Skipped(at, text!("sql.skipped.index"))),
    }
}

/// Parses a column of a key, with its length, direction or operator class. Returns `None` for an expression.
fn key_column(input: &mut Input) -> Parsed<Option<Name>> {
    let is_call = input.get(1).is_some_and(|next| next.is("("))
        && input.get(2).is_some_and(|inside| inside.kind != Kind::Number);
    let column = if input[0].is("(") || is_call { None } else { Some(name(input)?) };
    skip_item(input);
    Ok(column)
}

fn is_at_item_end(input: &Input) -> bool {
    is_at_end(input) || begins_with(input, &[",", ")"])
}

fn skip_item(input: &mut Input) {
    while !is_at_item_end(input) && skip(input) {}
}

fn alteration(input: &mut Input) -> Parsed<Declaration> {
    let _ = (accept(input, "IF EXISTS"), accept(input, "ONLY"));
    let table = qualified_name(input)?;
    let action = |input: &mut Input| {
        if begins_with(input, &["DROP", "RENAME"]) {
            return wrong(input, text!("sql.alter"));
        }
        if !accept(input, "ADD") {
            skip_item(input);
            return Ok(Vec::new());
        }
        accept(input, "COLUMN");
        item(input)
    };
    let items = Vec::from_iter(list(input, action)?.into_iter().flatten());
    Ok(if items.is_empty() {
        Declaration::Skipped("ALTER TABLE".to_string())
    } else {
        Declaration::Addition { table, items }
    })
}

/// Parses a column or a constraint.
fn item(input: &mut Input) -> Parsed<Vec<Item>> {
    let constraint = if accept(input, "CONSTRAINT") { Some(name(input)?) } else { None };
    let at = line(input);
    let items = if accept(input, "PRIMARY KEY") {
        primary_key(input)?
    } else if accept(input, "SHARD KEY") {
        vec![Item::ShardKey(enclosed(input, name)?)]
    } else if accept(input, "FOREIGN KEY") {
        let columns = enclosed(input, name)?;
        require(input, "REFERENCES")?;
        references(input, columns.clone())?.into_iter().chain([Item::ForeignKey(columns)]).collect()
    } else if begins_with(input, &["CHECK (", "EXCLUDE USING", "FULLTEXT", "SPATIAL"]) {
        vec![Item::Skipped(at, if input[0].is("CHECK") { "CHECK" } else { text!("sql.skipped.index") })]
    } else if is_index(input) {
        let (is_unique, is_global) = (accept(input, "UNIQUE"), accept(input, "GLOBAL"));
        let _ = accept(input, "KEY") || accept(input, "INDEX") || accept(input, "NULLS NOT DISTINCT");
        let own = if begins_with(input, &["(", "USING"]) { None } else { Some(name(input)?) };
        vec![index_item(input, own.or(constraint), is_unique, is_global)?]
    } else {
        return column(input);
    };
    skip_item(input);
    Ok(items)
}

/// Tells `KEY name (column)` from a column that is called `key`, such as `key varchar(40)`.
fn is_index(input: &Input) -> bool {
    let opens_columns = |place: usize| {
        input.get(place).is_some_and(|token| token.is("(") || token.is("USING"))
            && input.get(place + 1).is_some_and(|token| !matches!(token.kind, Kind::Number | Kind::Text))
    };
    begins_with(input, &["UNIQUE", "GLOBAL INDEX"])
        || begins_with(input, &["KEY", "INDEX"]) && (opens_columns(1) || opens_columns(2))
}

/// Parses `(a, b)`, or CQL's `((a, b), c)` with its partition key.
fn primary_key(input: &mut Input) -> Parsed<Vec<Item>> {
    let part = |input: &mut Input| {
        let is_nested = input[0].is("(");
        let columns = if is_nested { enclosed(input, name)? } else { vec![name(input)?] };
        skip_item(input);
        Ok((is_nested, columns))
    };
    let parts = enclosed(input, part)?;
    let partition_key = parts[0].0.then(|| Item::ShardKey(parts[0].1.clone()));
    let key = Item::PrimaryKey(parts.into_iter().flat_map(|(_, columns)| columns).collect());
    Ok([key].into_iter().chain(partition_key).collect())
}

fn references(input: &mut Input, columns: Vec<Name>) -> Parsed<Vec<Item>> {
    let table = qualified_name(input)?;
    let mut targets =
        if begins_with(input, &["("]) { enclosed(input, name)? } else { Vec::new() }.into_iter();
    Ok(columns
        .into_iter()
        .map(|column| Item::Reference { column, table: table.clone(), to: targets.next() })
        .collect())
}

fn column(input: &mut Input) -> Parsed<Vec<Item>> {
    let (start, column) = (*input, name(input)?);
    let of_type = *input;
    if !matches!(input[0].kind, Kind::Word | Kind::Quoted) || begins_with(input, &AFTER_TYPE) {
        return expected(input, &text!("sql.a-type", column = column.text));
    }
    // The commas of CQL's `map<text, int>` do not end the column.
    let mut depth = 0_usize;
    let is_on_first_line = |input: &Input| input[0].line == of_type[0].line;
    while depth > 0 || !is_at_item_end(input) && !begins_with(input, &AFTER_TYPE) && is_on_first_line(input) {
        depth = (depth + usize::from(input[0].is("<"))).saturating_sub(usize::from(input[0].is(">")));
        if !skip(input) {
            break;
        }
    }
    if !is_at_item_end(input) && !begins_with(input, &AFTER_TYPE) {
        return expected(input, text!("sql.comma-or-parenthesis"));
    }
    let of_type = &of_type[..of_type.len() - input.len()];
    let mut items = Vec::new();
    while !is_at_item_end(input) {
        if begins_with(input, &["PRIMARY KEY (", "SHARD KEY", "FOREIGN KEY"]) {
            return expected(input, "`,`");
        } else if begins_column(&start[start.len() - input.len() - 1], input) {
            return expected(input, text!("sql.comma-or-parenthesis"));
        } else if accept(input, "PRIMARY KEY") {
            items.push(Item::PrimaryKey(vec![column.clone()]));
        } else if accept(input, "UNIQUE") {
            items.push(Item::Index {
                name: None,
                columns: vec![column.clone()],
                is_unique: true,
                is_global: false,
            });
        } else if accept(input, "REFERENCES") {
            items.extend(references(input, vec![column.clone()])?);
        } else {
            skip(input);
        }
    }
    let values = of_type[0]
        .is("ENUM")
        .then(|| of_type.iter().filter(|token| token.kind == Kind::Text).count().max(1) as u64);
    let last_line = start[start.len() - input.len() - 1].line;
    let own = ColumnItem {
        name: column,
        type_name: type_name(of_type),
        values,
        offset: start[0].offset,
        last_line,
    };
    items.insert(0, Item::Column(own));
    Ok(items)
}

/// Returns whether a line among a column's options looks like the next column, so that a comma is missing.
fn begins_column(before: &Token, input: Input) -> bool {
    let is_option =
        begins_with(input, &AFTER_TYPE) || begins_with(input, &["DEFERRABLE", "INITIALLY", "MATCH"]);
    before.line < input[0].line
        && !before.is("DEFAULT")
        && !is_option
        && matches!(input[0].kind, Kind::Word | Kind::Quoted)
        && input[1].kind == Kind::Word
}

/// Writes a type's tokens as one line that parses again.
fn type_name(tokens: &[Token]) -> String {
    let mut name = String::new();
    for (place, token) in tokens.iter().enumerate() {
        let follows_word = place > 0 && (tokens[place - 1].kind != Kind::Symbol || tokens[place - 1].is(")"));
        name.extend((token.kind != Kind::Symbol && follows_word).then_some(' '));
        match token.kind {
            Kind::Text => name.push_str(&format!("'{}'", token.text.replace(['\'', '\\', '\n'], ""))),
            Kind::Quoted => name.push_str(&crate::print::quoted(token.text)),
            _ => name.push_str(token.text),
        }
    }
    name
}
