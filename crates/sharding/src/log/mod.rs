//! Reads a query log into its distinct statements and transactions, each with its number of calls.
//!
//! The format is recognised by content: [`statistics`] reads CSV exports, [`slow`] reads slow-query logs, and all else
//! is a SQL [`script`]. Each passes its statements to a [`Collector`], which groups and counts them.

mod collector;
mod script;
mod slow;
mod statistics;

use crate::advice::{Format, Unused};
use crate::statement::Statement;
use collector::Collector;
use faultline_rows::splitter::{Piece, Splitter, Syntax};
use faultline_tables::schema::Schema;
use faultline_texts::text;

/// The length of a log that is read. The rest is listed as unused.
pub const BYTES_MAX: usize = 64 << 20;

/// A statement, or the statements of one transaction.
pub struct Entry {
    /// The name that a comment gives it.
    pub name: Option<String>,
    pub calls: f64,
    /// Each statement with the line where it first occurs.
    pub statements: Vec<(usize, Statement)>,
}

pub struct Log {
    pub format: Format,
    pub entries: Vec<Entry>,
    pub unused: Vec<Unused>,
}

fn format_of(text: &str) -> Format {
    slow::format_of(text).or_else(|| statistics::format_of(text)).unwrap_or(Format::Sql)
}

/// Returns the server that a log is from, if its format or its quoting shows that.
pub fn syntax_of(text: &str) -> Option<Syntax> {
    match format_of(text) {
        Format::MysqlSlowLog | Format::MysqlDigests => Some(Syntax::MySql),
        Format::PostgresqlLog => Some(Syntax::PostgreSql),
        _ if text.contains("$1") || text.contains("FROM \"") => Some(Syntax::PostgreSql),
        _ => text.contains('`').then_some(Syntax::MySql),
    }
}

pub fn read(text: &str, syntax: Syntax, schema: &Schema) -> Log {
    let (text, rest) = text.split_at(text.floor_char_boundary(BYTES_MAX));
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n");
    let (format, mut collector) = (format_of(&text), Collector::new(syntax, schema));
    match format {
        Format::Sql => script::read(&text, &mut collector),
        Format::Statistics | Format::MysqlDigests => statistics::read(&text, &mut collector),
        Format::MysqlSlowLog => slow::read_mysql(&text, &mut collector),
        Format::PostgresqlLog => slow::read_postgresql(&text, &mut collector),
    }
    if !rest.is_empty() {
        collector.refuse(
            text.lines().count(),
            rest,
            0.0,
            text!("shard.unused.long-log", most = BYTES_MAX >> 20),
        );
    }
    let (entries, unused) = collector.finish();
    Log { format, entries, unused }
}

/// Writes a scenario's requests as a log. Each has its name, its share and its texts. The shares are multiplied by ten
/// until whole numbers of calls are within 0.5 % of them. `REQUIRE` steps are no SQL, and are left out.
pub fn logged(requests: &[(&str, f64, &[String])], syntax: Syntax) -> String {
    let is_whole = |calls: f64| (calls.round() - calls).abs() <= calls / 200.0;
    let mut factors = (0..=12).map(|power| 10_u64.pow(power) as f64);
    let factor =
        factors.find(|factor| requests.iter().all(|(_, share, _)| is_whole(share * factor))).unwrap_or(1e12);
    let entry = |(name, share, texts): &(&str, f64, &[String])| {
        let all =
            texts.iter().flat_map(|text| statements(text, syntax)).filter(|own| first_word(own) != "REQUIRE");
        let calls = (share * factor).round();
        String::from_iter(all.map(|own| format!("-- name: {name}\n-- {calls} calls\n{};\n", own.trim_end())))
    };
    Vec::from_iter(requests.iter().map(entry)).join("\n")
}

/// Splits the text of one log record into statements.
fn statements(text: &str, syntax: Syntax) -> Vec<String> {
    let mut splitter = Splitter::new(syntax);
    let mut pieces = Vec::from_iter(text.split_inclusive('\n').flat_map(|line| splitter.push(line)));
    pieces.extend(splitter.finish());
    pieces.into_iter().map(text_of).collect()
}

fn text_of(piece: Piece) -> String {
    match piece {
        Piece::Statement(text) => text,
        Piece::Command(command) => format!("\\{command}"),
    }
}

/// Returns a text's first word in capitals.
fn first_word(text: &str) -> String {
    let word =
        text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').find(|word| !word.is_empty());
    word.unwrap_or_default().to_ascii_uppercase()
}

fn is_about_rows(text: &str) -> bool {
    ["SELECT", "INSERT", "UPDATE", "DELETE", "REPLACE", "WITH"].contains(&first_word(text).as_str())
}

/// Reads a number of calls, such as `900`, `1,200`, `2.5M` or `1e6`.
fn count(typed: &str) -> Option<f64> {
    /// More calls than any server has had. Sums of such numbers stay finite.
    const CALLS_MAX: f64 = 1e19;
    let number =
        typed.trim().parse().ok().or_else(|| faultline_query::read_size(typed).map(|own| own as f64));
    number.filter(|number| (0.0..=CALLS_MAX).contains(number))
}
