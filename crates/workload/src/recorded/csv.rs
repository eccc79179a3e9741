//! Parses recorded traffic from a table with one operation per line, separated by commas, semicolons, tabs,
//! bars or spaces.
//!
//! With a header line, columns may be in any order and extra ones are ignored ([`columns`](super::columns)
//! has the names). Without a header, they must match one of [`LAYOUTS`]. Fields may be quoted and padded with
//! spaces; a quote inside a field is doubled. Every line is a separate record: a key cannot contain a line
//! break, and an unclosed quote spoils one line, not the file.

use super::columns::{Columns, unit_since_1970};
use super::jmeter::{Parents, Sample};
use super::number::{DecimalMark, Notation, is_shortened, number, shows};
use super::{Entry, LineError, quoted};

/// Maximum number of fields per line.
const FIELDS_MAX: usize = 64;

pub(super) const SEPARATORS: [char; 5] = [',', ';', '\t', '|', ' '];

/// A known column layout for tables without a header line.
pub(super) struct Layout {
    pub name: &'static str,
    /// Column indices of time, operation, key and size.
    places: [usize; 4],
    unit_ms: f64,
    fields: std::ops::RangeInclusive<usize>,
}

pub(super) const LAYOUTS: [Layout; 3] = [
    Layout { name: "", places: [0, 1, 2, 3], unit_ms: 1.0, fields: 3..=4 },
    // Twitter's cache traces: time, key, key size, value size, client, operation, time to live (Yang, Yue,
    // Rashmi: "A large scale analysis of hundreds of in-memory cache clusters", OSDI 2020).
    Layout { name: "a cache trace as Twitter's", places: [0, 5, 1, 3], unit_ms: 1e3, fields: 7..=7 },
    // Microsoft Research's block traces: time in 100 ns, server, disk, type, offset, size, response time
    // (Narayanan, Donnelly, Rowstron: "Write off-loading", FAST 2008).
    Layout {
        name: "a block trace as Microsoft Research's",
        places: [0, 3, 4, 5],
        unit_ms: 1e-4,
        fields: 7..=7,
    },
];

/// A line parser for delimited tables such as CSV.
pub(super) struct Lines {
    separator: char,
    columns: Columns,
    marks: Notation,
    /// Maximum number of non-empty fields per line, from the header or layout if known.
    most: usize,
    /// The table's header line, if it has one.
    header: Option<String>,
    reader: csv_core::Reader,
    text: Vec<u8>,
    parents: Parents,
}

impl Lines {
    fn new(separator: char, columns: Columns, most: usize) -> Lines {
        let fraction = if separator == ';' { DecimalMark::Comma } else { DecimalMark::Point };
        let reader = csv_core::ReaderBuilder::new().delimiter(separator as u8).build();
        let marks = Notation { fraction, is_shown: false };
        Lines {
            separator,
            columns,
            marks,
            most,
            header: None,
            reader,
            text: Vec::new(),
            parents: Parents::default(),
        }
    }

    /// Creates a parser from a header line. Returns `None` if a required column is missing.
    pub(super) fn with_header(separator: char, line: &str) -> Option<Lines> {
        let mut lines = Lines::new(separator, Columns::default(), FIELDS_MAX);
        let fields = lines.fields(line).ok()?;
        lines.columns = Columns::named(fields.iter().map(String::as_str));
        lines.most = fields.len();
        lines.header = Some(line.to_string());
        lines.columns.missing().is_empty().then_some(lines)
    }

    /// Creates a parser from the space-separated field names of a W3C extended log.
    pub(super) fn with_names(separator: char, names: &str) -> Lines {
        let columns = Columns::named(names.split_ascii_whitespace());
        Lines { header: Some(names.to_string()), ..Lines::new(separator, columns, FIELDS_MAX) }
    }

    /// Describes each required column that is missing. Empty if operations can be parsed.
    pub(super) fn missing(&self) -> Vec<&'static str> {
        self.columns.missing()
    }

    /// Replaces the column mapping for all following lines.
    pub(super) fn rename(&mut self, columns: Columns) {
        self.columns = columns;
    }

    pub(super) fn with_layout(separator: char, layout: &Layout) -> Lines {
        let [time, operation, key, bytes] = layout.places.map(Some);
        let columns =
            Columns { time, operation, key, bytes, unit_ms: Some(layout.unit_ms), ..Columns::default() };
        Lines::new(separator, columns, *layout.fields.end())
    }

    /// Infers the decimal mark, time unit and operation column from the sample lines. Returns notes on
    /// anything unusual.
    pub(super) fn learn(&mut self, lines: &[&str]) -> Vec<String> {
        let (mut points, mut commas) = (0u32, 0u32);
        let (mut times, mut rows) = (Vec::new(), Vec::new());
        for line in lines {
            let Ok(fields) = self.fields(line) else { continue };
            let field =
                |place: Option<usize>| place.and_then(|place| fields.get(place)).map_or("", String::as_str);
            for text in [field(self.columns.time), field(self.columns.bytes)] {
                points += u32::from(shows(text) == Some(DecimalMark::Point));
                commas += u32::from(shows(text) == Some(DecimalMark::Comma));
            }
            times.extend(number(field(self.columns.time), self.marks));
            rows.extend((!self.is_header(line)).then_some(fields));
        }
        let names = self.header.clone().and_then(|header| self.fields(&header).ok());
        let mut found = Vec::from_iter(names.and_then(|names| self.columns.choose_by_values(&names, &rows)));
        match (points, commas) {
            (0, 1..) => self.marks = Notation { fraction: DecimalMark::Comma, is_shown: true },
            (1.., 0) => self.marks = Notation { fraction: DecimalMark::Point, is_shown: true },
            _ => {}
        }
        if self.marks == (Notation { fraction: DecimalMark::Comma, is_shown: true }) {
            found.push(
                "numbers are read as 1.200,5: a comma before the fraction, points between thousands"
                    .to_string(),
            );
        }
        if let (Some(header), None) = (&self.header, self.columns.bytes) {
            found.push(format!(
                "no column says how large (call it bytes), so every size is 0; the columns are {header}"
            ));
        }
        let first = times.first().copied().unwrap_or(0.0);
        let unit_ms = unit_since_1970(first)
            .filter(|unit| times.iter().all(|time| unit_since_1970(*time) == Some(*unit)));
        let word = match unit_ms {
            Some(1e3) => "seconds",
            Some(1.0) => "milliseconds",
            Some(1e-3) => "microseconds",
            _ => "nanoseconds",
        };
        if unit_ms.is_some() && unit_ms != Some(1.0) && unit_ms != self.columns.unit_ms {
            if self.header.is_none() {
                self.columns.unit_ms = unit_ms;
            }
            found.push(match self.columns.unit_ms {
                Some(unit) if Some(unit) != unit_ms => format!(
                    "times are read in the unit that their column names; {first} would be {word} since 1970, so check it"
                ),
                _ => format!("times such as {first} are read as {word} since 1970"),
            });
        }
        found
    }

    /// Returns whether a line is the header, or a spreadsheet's `sep=` line.
    pub(super) fn is_header(&self, line: &str) -> bool {
        self.header.as_deref() == Some(line) || line.len() == 5 && line.starts_with("sep=")
    }

    /// Parses one table row, or returns why it is invalid.
    pub(super) fn read<'a>(&mut self, line: &str) -> Result<Entry<'a>, LineError> {
        let fields = self.fields(line)?;
        let Columns { time, operation, key, request, .. } = self.columns;
        let least = [time, operation, key, request].into_iter().flatten().max().unwrap_or(0) + 1;
        if fields.len() < least {
            let right = "time_ms, operation, key, bytes";
            let between = match self.separator {
                ',' => "commas",
                ';' => "semicolons",
                '\t' => "tabs",
                '|' => "bars",
                _ => "blanks",
            };
            return Err(format!("has {} of the fields {right}, separated by {between}", fields.len()).into());
        }
        if fields[self.most.min(fields.len())..].iter().any(|field| !field.is_empty()) {
            return Err(format!(
                "has {} fields; it must have {} (a field that holds the separator must be quoted)",
                fields.len(),
                self.most
            )
            .into());
        }
        let field =
            |place: Option<usize>| place.and_then(|place| fields.get(place)).cloned().unwrap_or_default();
        for (what, place) in [("time", time), ("key", key)] {
            let text = field(place);
            if is_shortened(&text) {
                let found = quoted(&text);
                return Err(format!(
                    "the {what} is {found}: a spreadsheet has rounded it; show the column as whole numbers there, and save it again"
                )
                .into());
            }
        }
        if let Some([label, thread, elapsed]) =
            self.columns.sample.map(|places| places.map(|at| field(Some(at))))
            && let (Ok((time_ms, _)), Ok(elapsed_ms)) =
                (self.columns.time(self.marks, &field), number(&elapsed, self.marks))
        {
            let follows = self.parents.check(line, thread, Sample { label, time_ms, elapsed_ms })?;
            let entry = self.columns.entry(self.marks, &field)?;
            // A method column takes precedence over the label.
            let is_by_label = operation == self.columns.sample.map(|[label, ..]| label);
            return Ok(Entry { is_write: entry.is_write && !(follows && is_by_label), ..entry });
        }
        self.columns.entry(self.marks, &field)
    }

    /// Returns whether a line's meaning depends on later lines, as in JMeter results, so that two passes are
    /// needed.
    pub(super) fn looks_ahead(&self) -> bool {
        self.columns.sample.is_some()
    }

    /// Splits a line into fields, removing quotes and surrounding spaces.
    fn fields(&mut self, line: &str) -> Result<Vec<String>, String> {
        if self.separator == ' ' && self.header.is_some() {
            return Ok(blank_separated(line));
        }
        if self.separator == ' ' {
            return Ok(line.split_ascii_whitespace().take(FIELDS_MAX).map(str::to_string).collect());
        }
        if !line.contains('"') {
            return Ok(line
                .split(self.separator)
                .take(FIELDS_MAX)
                .map(|field| field.trim().to_string())
                .collect());
        }
        let line = without_outer_blanks(line, self.separator)?;
        self.reader.reset();
        self.text.resize(line.len() + 1, 0);
        let mut ends = [0; FIELDS_MAX];
        let (mut read, mut written, mut count) = (0, 0, 0);
        // At most two iterations: one for the text, and one to signal the end of input.
        loop {
            let (result, more_read, more_written, more_ends) = self.reader.read_record(
                &line.as_bytes()[read..],
                &mut self.text[written..],
                &mut ends[count..],
            );
            read += more_read;
            written += more_written;
            count += more_ends;
            match result {
                csv_core::ReadRecordResult::InputEmpty => continue,
                csv_core::ReadRecordResult::Record | csv_core::ReadRecordResult::End => break,
                csv_core::ReadRecordResult::OutputFull | csv_core::ReadRecordResult::OutputEndsFull => {
                    return Err(format!("has more than {FIELDS_MAX} fields"));
                }
            }
        }
        let mut from = 0;
        let mut fields = Vec::with_capacity(count);
        for end in &ends[..count] {
            fields.push(String::from_utf8_lossy(&self.text[from..*end]).trim().to_string());
            from = *end;
        }
        Ok(fields)
    }
}

/// Returns an error message if a line looks like a header but lacks required columns, and `None` otherwise.
pub(super) fn unknown_header(line: &str, next: Option<&str>) -> Option<String> {
    // Skip the space separator, which would make any sentence a header.
    for separator in SEPARATORS.into_iter().filter(|separator| *separator != ' ') {
        let mut lines = Lines::new(separator, Columns::default(), FIELDS_MAX);
        let (Ok(names), Ok(next)) = (lines.fields(line), lines.fields(next.unwrap_or_default())) else {
            continue;
        };
        let is_number = |field: &String| number(field, lines.marks).is_ok();
        let columns = Columns::named(names.iter().map(String::as_str));
        let are_names = names.len() >= 3 && !names.iter().any(|name| name.is_empty() || is_number(name));
        let is_above_data = next.len() == names.len() && next.iter().any(is_number);
        if are_names && (is_above_data || columns.found() >= 2) && !columns.missing().is_empty() {
            return Some(format!(
                "its columns are {}; none of them says {}",
                names.join(", "),
                columns.missing().join(", nor ")
            ));
        }
    }
    None
}

/// Splits a line at blanks. A field in quotes may contain blanks, as the user agent of IIS Advanced Logging does.
fn blank_separated(line: &str) -> Vec<String> {
    let is_blank = |character: char| character.is_ascii_whitespace();
    let (mut fields, mut rest) = (Vec::new(), line.trim_matches(is_blank));
    while !rest.is_empty() && fields.len() < FIELDS_MAX {
        let in_quotes = rest
            .strip_prefix('"')
            .and_then(|inner| inner.split_once("\" ").or_else(|| Some((inner.strip_suffix('"')?, ""))));
        let (field, after) = in_quotes.or_else(|| rest.split_once(is_blank)).unwrap_or((rest, ""));
        fields.push(field.to_string());
        rest = after.trim_start_matches(is_blank);
    }
    fields
}

/// Strips whitespace around separators and at both ends, outside quotes. The CSV reader recognises a quote
/// only at the very start of a field.
fn without_outer_blanks(line: &str, separator: char) -> Result<String, String> {
    let is_blank = |character: char| character.is_whitespace() && character != separator;
    let mut text = String::with_capacity(line.len());
    let mut in_quotes = false;
    for character in line.trim_matches(is_blank).chars() {
        match character {
            '"' => in_quotes = !in_quotes,
            _ if character == separator && !in_quotes => text.truncate(text.trim_end_matches(is_blank).len()),
            _ if is_blank(character) && !in_quotes && text.ends_with(separator) => continue,
            _ => {}
        }
        text.push(character);
    }
    if in_quotes { Err("a quote is not closed".to_string()) } else { Ok(text) }
}
