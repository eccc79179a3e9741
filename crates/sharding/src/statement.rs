//! A logged statement as tokens, with a slot for each value.
//!
//! Servers normalise statements in ways that are no longer SQL: `IN (...)`, `VALUES (?, ...)`, `INTERVAL $1`. Those are
//! repaired here. Literals in conditions and in rows become parameters, because `WHERE id = 42` stands for all ids.
//! Parsing is left to the database.

use crate::columns::id_column;
use faultline_query::print::quoted;
use faultline_rows::splitter::Syntax;
use faultline_tables::schema::Schema;
use faultline_texts::text;
use sqlparser::dialect::{Dialect, MySqlDialect, PostgreSqlDialect};
use sqlparser::keywords::Keyword;
use sqlparser::tokenizer::{Token, Tokenizer};

/// The length of the longest statement that is read.
const BYTES_MAX: usize = 1 << 20;
/// Most tokens of a statement, once its lists are shortened.
const TOKENS_MAX: usize = 10_000;
/// Lists of values and of rows are cut to this length.
const LIST_MAX: usize = 10;
/// The number of values that `IN (...)` is taken to have.
const ELIDED_VALUES: usize = 3;

/// How the log has written a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Written {
    Literal(String),
    /// `?`.
    Anonymous,
    /// `$1`, which stands for one value within its statement.
    Numbered(String),
    /// `:name`, which stands for one value within its transaction.
    Named(String),
}

#[derive(Clone, Debug)]
pub struct Slot {
    pub written: Written,
    /// Whether it is compared or stored, unlike a limit or a function's argument.
    pub is_data: bool,
    /// Its row and its place there, if it is a whole cell of an `INSERT`.
    pub cell: Option<(usize, usize)>,
}

#[derive(Clone, Debug)]
enum Part {
    Token(Token),
    Slot(Slot),
    /// `...`, for values that a digest leaves out.
    Ellipsis,
    /// Text that replaces a placeholder where no parameter can stand.
    Text(String),
}

#[derive(Clone, Debug)]
pub struct Statement {
    parts: Vec<Part>,
    /// The same with a parameter for the generated id, if this is an `INSERT` that leaves it to the server.
    with_id: Option<Vec<Part>>,
}

impl Part {
    fn slot(written: Written) -> Part {
        Part::Slot(Slot { written, is_data: false, cell: None })
    }

    fn is(&self, token: &Token) -> bool {
        matches!(self, Part::Token(own) if own == token)
    }

    fn word(&self) -> Option<&str> {
        if let Part::Token(Token::Word(word)) = self { Some(&word.value) } else { None }
    }

    fn is_keyword(&self, wanted: &[&str]) -> bool {
        matches!(self, Part::Token(Token::Word(word))
            if word.quote_style.is_none() && wanted.iter().any(|own| word.value.eq_ignore_ascii_case(own)))
    }

    /// Returns whether it can end an expression, so that a `?` or a `:` after it is an operator.
    fn ends_value(&self) -> bool {
        match self {
            Part::Token(Token::Word(word)) => word.keyword == Keyword::NoKeyword,
            Part::Token(token) => matches!(token, Token::RParen | Token::RBracket),
            _ => true,
        }
    }
}

fn parts_of(tokens: Vec<Token>) -> Vec<Part> {
    let mut tokens = tokens.into_iter().filter(|own| !matches!(own, Token::Whitespace(_))).peekable();
    let mut parts: Vec<Part> = Vec::new();
    while let Some(token) = tokens.next() {
        let follows_value = parts.last().is_some_and(Part::ends_value);
        let part = match token {
            Token::Placeholder(name) if name == "?" => Part::slot(Written::Anonymous),
            Token::Placeholder(name) => Part::slot(Written::Numbered(name)),
            Token::Question if !follows_value => Part::slot(Written::Anonymous),
            Token::Word(word)
                if word.value.strip_prefix('$').is_some_and(|own| own.parse::<u16>().is_ok()) =>
            {
                Part::slot(Written::Numbered(word.value))
            }
            Token::Colon
                if !follows_value && let Some(name) = tokens.next_if(|own| matches!(own, Token::Word(_))) =>
            {
                Part::slot(Written::Named(name.to_string().to_lowercase()))
            }
            // Python's drivers write `%s`.
            Token::Mod if !follows_value && tokens.next_if(|own| own.to_string() == "s").is_some() => {
                Part::slot(Written::Anonymous)
            }
            Token::Period if tokens.next_if_eq(&Token::Period).is_some() => {
                tokens.next_if_eq(&Token::Period);
                Part::Ellipsis
            }
            Token::Number(..)
            | Token::SingleQuotedString(_)
            | Token::DoubleQuotedString(_)
            | Token::EscapedStringLiteral(_)
            | Token::HexStringLiteral(_) => Part::slot(Written::Literal(token.to_string())),
            token => Part::Token(token),
        };
        parts.push(part);
    }
    parts
}

/// Returns the items of the list in parentheses that some parts begin with, and the parts after it.
fn list(parts: &[Part]) -> Option<(Vec<&[Part]>, &[Part])> {
    parts.first().filter(|own| own.is(&Token::LParen))?;
    let (mut items, mut start, mut depth) = (Vec::new(), 1, 0);
    for (place, part) in parts.iter().enumerate() {
        depth += i32::from(part.is(&Token::LParen)) - i32::from(part.is(&Token::RParen));
        if depth == 0 || depth == 1 && part.is(&Token::Comma) {
            items.push(&parts[start..place]);
            start = place + 1;
        }
        if depth == 0 {
            return Some((items, &parts[start..]));
        }
    }
    None
}

fn in_parentheses(items: Vec<Vec<Part>>) -> Vec<Part> {
    [
        vec![Part::Token(Token::LParen)],
        items.join(&Part::Token(Token::Comma)),
        vec![Part::Token(Token::RParen)],
    ]
    .concat()
}

fn data(written: Written, cell: Option<(usize, usize)>) -> Vec<Part> {
    vec![Part::Slot(Slot { written, is_data: true, cell })]
}

/// Fills in the `...` of a list so that it has `length` items, and marks its values as data.
fn filled(items: &[&[Part]], length: usize, row: Option<usize>) -> Vec<Vec<Part>> {
    let (mut all, mut missing) = (Vec::new(), length.saturating_sub(items.len()));
    for item in items {
        let cell = |place: usize| row.map(|row| (row, place));
        match item {
            [Part::Ellipsis] => {
                (0..=std::mem::take(&mut missing))
                    .for_each(|_| all.push(data(Written::Anonymous, cell(all.len()))));
            }
            [Part::Slot(slot)] => all.push(data(slot.written.clone(), cell(all.len()))),
            _ => all.push(item.to_vec()),
        }
    }
    all
}

/// Completes and shortens the lists after `IN`.
fn with_lists(mut rest: &[Part]) -> Vec<Part> {
    let mut parts = Vec::new();
    while let [first, after @ ..] = rest {
        parts.push(first.clone());
        rest = after;
        let is_value =
            |part: &&Part| matches!(part, Part::Slot(_) | Part::Ellipsis) || part.is(&Token::Comma);
        if first.is_keyword(&["IN"])
            && let Some(values) = rest.get(..rest.iter().skip(1).take_while(is_value).count() + 2)
            && let Some((items, _)) = list(values)
        {
            parts.extend(in_parentheses(filled(&items[..items.len().min(LIST_MAX)], ELIDED_VALUES, None)));
            rest = &rest[values.len()..];
        }
    }
    parts
}

/// Completes and shortens the rows of an `INSERT`. With `adds_id`, they also get a parameter for the table's id.
/// Returns `None` for another statement, or if there is no id to add.
fn with_rows(parts: &[Part], schema: &Schema, adds_id: bool) -> Option<Vec<Part>> {
    parts.first().filter(|own| own.is_keyword(&["INSERT", "REPLACE"]))?;
    let name_end =
        parts.iter().position(|own| own.is(&Token::LParen) || own.is_keyword(&["VALUES", "VALUE"]))?;
    let table = &schema.tables[schema.find(parts[name_end - 1].word()?)?];
    let (names, rest) =
        list(&parts[name_end..]).map_or((None, &parts[name_end..]), |(names, rest)| (Some(names), rest));
    let mut rest = rest.split_first().filter(|(first, _)| first.is_keyword(&["VALUES", "VALUE"]))?.1;
    let mut rows = Vec::new();
    while let Some((cells, after)) = list(rest) {
        if rows.len() < LIST_MAX {
            rows.push(filled(&cells, names.as_ref().map_or(table.columns.len(), Vec::len), Some(rows.len())));
        }
        rest =
            after.split_first().filter(|(first, _)| first.is(&Token::Comma)).map_or(after, |(_, more)| more);
    }
    let mut names = names.map(|names| Vec::from_iter(names.into_iter().map(<[Part]>::to_vec)));
    if adds_id {
        // An upsert has to find its row by another key.
        rest.iter().all(|own| !own.is_keyword(&["ON"])).then_some(())?;
        let id = id_column(table)?;
        let is_id =
            |name: &Vec<Part>| name.last().and_then(Part::word).and_then(|own| table.find(own)) == Some(id);
        let place = names.as_ref().map_or(Some(id), |names| names.iter().position(is_id));
        for (number, row) in rows.iter_mut().enumerate() {
            match place {
                Some(place) if matches!(&row.get(place)?[..], [only] if only.is_keyword(&["NULL", "DEFAULT"])) =>
                {
                    row[place] = data(Written::Anonymous, Some((number, place)));
                }
                Some(_) => return None,
                None => row.push(data(Written::Anonymous, Some((number, row.len())))),
            }
        }
        let name = Part::Text(quoted(&table.columns[id].name, table.syntax));
        names.iter_mut().filter(|_| place.is_none()).for_each(|names| names.push(vec![name.clone()]));
    }
    let rows = Vec::from_iter(rows.into_iter().map(in_parentheses)).join(&Part::Token(Token::Comma));
    let (names, values) =
        (names.map(in_parentheses).unwrap_or_default(), Part::Token(Token::make_keyword("VALUES")));
    Some([&parts[..name_end], &names, &[values], &rows, rest].concat())
}

/// Returns a literal for a placeholder that the grammar or a function's type does not allow.
fn stand_in(before: &[Part], after: &[Part], syntax: Syntax) -> Option<&'static str> {
    Some(match (before, after) {
        ([.., word], _) if word.is_keyword(&["INTERVAL"]) => {
            let has_unit =
                after.first().is_some_and(|own| own.is_keyword(&["DAY", "HOUR", "MINUTE", "SECOND"]));
            if syntax == Syntax::MySql {
                "1"
            } else if has_unit {
                "'1'"
            } else {
                "'1 day'"
            }
        }
        (_, [cast, name, ..]) if cast.is(&Token::DoubleColon) && name.is_keyword(&["INTERVAL"]) => "'1 day'",
        ([.., name, _], _) if name.is_keyword(&["DATE_TRUNC", "DATE_PART"]) => "'day'",
        ([.., name, _], _) if name.is_keyword(&["EXTRACT"]) => "epoch",
        ([.., at, _, zone], _) if at.is_keyword(&["AT"]) && zone.is_keyword(&["ZONE"]) => "'UTC'",
        ([.., word], _) if word.is_keyword(&["DATE", "TIMESTAMP", "TIMESTAMPTZ", "ZONE"]) => "'2025-12-01'",
        ([.., Part::Token(Token::Arrow | Token::LongArrow)], _) => {
            if syntax == Syntax::MySql {
                "'$.key'"
            } else {
                "'key'"
            }
        }
        _ => return None,
    })
}

/// Marks the values that are compared or assigned, and replaces what only a log can have.
fn repaired(parts: Vec<Part>, syntax: Syntax) -> Vec<Part> {
    let mut all: Vec<Part> = Vec::new();
    for (place, part) in parts.iter().enumerate() {
        let after = &parts[place + 1..];
        let is_compared = match &all[..] {
            [.., Part::Slot(_), Part::Token(Token::Eq)] => false,
            [.., Part::Token(Token::Eq | Token::Neq | Token::Lt | Token::LtEq | Token::Gt | Token::GtEq)] => {
                true
            }
            [.., between, _, and] if between.is_keyword(&["BETWEEN"]) && and.is_keyword(&["AND"]) => true,
            [.., Part::Token(Token::Eq), Part::Token(Token::Word(_)), Part::Token(Token::LParen)] => {
                !matches!(part, Part::Slot(Slot { written: Written::Literal(_), .. }))
            }
            [.., word] => word.is_keyword(&["BETWEEN"]),
            [] => false,
        };
        all.push(match part {
            Part::Slot(slot)
                if !matches!(slot.written, Written::Literal(_))
                    && let Some(text) = stand_in(&all, after, syntax) =>
            {
                Part::Text(text.to_string())
            }
            Part::Slot(slot) => Part::Slot(Slot { is_data: slot.is_data || is_compared, ..slot.clone() }),
            Part::Ellipsis => Part::slot(Written::Anonymous),
            // A digest quotes the names of functions too, and prints `DISTINCT` by its synonym.
            Part::Token(Token::Word(word))
                if word.quote_style == Some('`')
                    && after.first().is_some_and(|own| own.is(&Token::LParen))
                    && !all
                        .last()
                        .is_some_and(|own| own.is_keyword(&["INTO", "INSERT"]) || own.is(&Token::Period)) =>
            {
                Part::Token(Token::make_keyword(&word.value))
            }
            _ if part.is_keyword(&["DISTINCTROW"]) => Part::Token(Token::make_keyword("DISTINCT")),
            _ if part.is_keyword(&["SQL_NO_CACHE", "SQL_CACHE", "SQL_CALC_FOUND_ROWS"]) => continue,
            _ => part.clone(),
        });
    }
    all
}

impl Statement {
    /// Reads a statement, or says why it cannot be used.
    pub fn read(text: &str, syntax: Syntax, schema: &Schema) -> Result<Statement, String> {
        let dialect: &dyn Dialect =
            if syntax == Syntax::MySql { &MySqlDialect {} } else { &PostgreSqlDialect {} };
        if text.len() > BYTES_MAX {
            return Err(text!("shard.unused.long-statement").to_string());
        } else if text.trim_end().ends_with("...") && !text.trim_end().ends_with("?, ...")
            || text.contains(" ... ") && !text.contains(", ... ")
        {
            return Err(text!("shard.unused.cut-off").to_string());
        }
        let tokens = Tokenizer::new(dialect, text).with_unescape(false).tokenize();
        let parts = with_lists(&parts_of(
            tokens.map_err(|error| text!("shard.unused.syntax", problem = error.message))?,
        ));
        let with_id = with_rows(&parts, schema, true).map(|parts| repaired(parts, syntax));
        let parts = repaired(with_rows(&parts, schema, false).unwrap_or(parts), syntax);
        if parts.len() > TOKENS_MAX {
            return Err(text!("shard.unused.long-statement").to_string());
        }
        Ok(Statement { parts, with_id })
    }

    /// Returns the statement with a parameter for its generated id, so that later statements can refer to that.
    pub fn with_id(&self) -> Option<Statement> {
        Some(Statement { parts: self.with_id.clone()?, with_id: None })
    }

    /// Returns the statement with its literals fixed, and with `NULL` for placeholders whose type may be unknown: those
    /// that are no data, and with `keeps_ranges` unset, also those in inequalities.
    pub fn with_constants(&self, keeps_ranges: bool) -> Statement {
        let constant = |(place, part): (usize, &Part)| {
            let (Part::Slot(slot), before) = (part, &self.parts[place.saturating_sub(1)]) else {
                return part.clone();
            };
            let is_equal = [Token::Eq, Token::LParen, Token::Comma].iter().any(|own| before.is(own));
            match &slot.written {
                Written::Literal(text) => Part::Text(text.clone()),
                _ if slot.is_data && (keeps_ranges || is_equal)
                    || before.is_keyword(&["LIMIT", "OFFSET"]) =>
                {
                    part.clone()
                }
                _ => Part::Text("NULL".to_string()),
            }
        };
        Statement { parts: self.parts.iter().enumerate().map(constant).collect(), with_id: None }
    }

    pub fn slots(&self) -> impl Iterator<Item = &Slot> {
        self.parts.iter().filter_map(|part| if let Part::Slot(slot) = part { Some(slot) } else { None })
    }

    /// Returns the tokens, with a placeholder for each value.
    pub fn tokens(&self) -> Vec<Token> {
        let token = |part: &Part| match part {
            Part::Token(token) => token.clone(),
            _ => Token::Placeholder("?".to_string()),
        };
        self.parts.iter().map(token).collect()
    }

    /// Returns a text that is equal for statements that differ only in their values, their case and their spacing.
    pub fn fingerprint(&self) -> String {
        let of_part = |part: &Part| match part {
            Part::Slot(Slot { written: Written::Named(name), .. }) => format!(":{name} "),
            Part::Token(token) => part.word().map_or_else(|| token.to_string(), str::to_lowercase) + " ",
            _ => "? ".to_string(),
        };
        self.parts.iter().map(of_part).collect()
    }

    /// Writes the statement. `parameter` gives the text for a slot, by its place among the slots.
    pub fn text(&self, parameter: impl Fn(usize) -> String) -> String {
        let (mut text, mut slots, mut previous) = (String::new(), 0.., None::<&Part>);
        for part in &self.parts {
            let is_one_of = |part: &Part, tokens: &[Token]| tokens.iter().any(|token| part.is(token));
            let is_attached = previous.is_none_or(|previous| {
                let is_clause = previous.is_keyword(&[
                    "IN", "VALUES", "AND", "OR", "NOT", "WHERE", "FROM", "JOIN", "ON", "AS", "SELECT",
                ]);
                is_one_of(previous, &[Token::LParen, Token::Period, Token::DoubleColon, Token::LBracket])
                    || is_one_of(
                        part,
                        &[
                            Token::RParen,
                            Token::Period,
                            Token::DoubleColon,
                            Token::Comma,
                            Token::LBracket,
                            Token::RBracket,
                        ],
                    )
                    || part.is(&Token::LParen)
                        && previous.word().is_some()
                        && !is_clause
                        && !text.ends_with(['`', '"'])
                        && !is_after_into(&text)
            });
            text.extend((!is_attached).then_some(' '));
            text += &match part {
                Part::Slot(slot) => match (&slot.written, slots.next().unwrap_or_default()) {
                    (Written::Literal(literal), _) if !slot.is_data => literal.clone(),
                    (_, place) => parameter(place),
                },
                Part::Token(token) => token.to_string(),
                Part::Text(own) => own.clone(),
                Part::Ellipsis => "...".to_string(),
            };
            previous = Some(part);
        }
        text
    }
}

fn is_after_into(text: &str) -> bool {
    text.rsplit(' ').nth(1).is_some_and(|word| word.eq_ignore_ascii_case("INTO"))
}
