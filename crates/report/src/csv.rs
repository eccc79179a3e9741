//! Writes CSV that is safe to open in a spreadsheet. All CSV output goes through this module.
//!
//! Names come from untrusted scenarios and submissions. A cell that a spreadsheet would treat as a formula is
//! prefixed with an apostrophe; numbers are left alone. A row is always one line, so that tables can be split
//! and joined by line.

/// Characters that start a formula in a spreadsheet.
const FORMULA: [char; 4] = ['=', '+', '-', '@'];

/// A CSV dialect. The spreadsheet dialects start with a byte-order mark, by which Excel recognises UTF-8.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// CSV for programs: commas and decimal points.
    Plain,
    /// CSV for a spreadsheet that expects commas and decimal points.
    Comma,
    /// CSV for a spreadsheet that expects semicolons and decimal commas, such as a German one, which would
    /// read `2.5` as a date.
    Semicolon,
}

impl Style {
    /// Formats a number with this dialect's decimal separator.
    pub fn number(self, number: f64) -> String {
        number.to_string().replace('.', if self == Style::Semicolon { "," } else { "." })
    }

    /// Formats a header and rows as a complete CSV file.
    pub fn table(self, head: &[String], rows: impl Iterator<Item = Vec<String>>) -> String {
        let row = |cells: &[String]| match self {
            Style::Semicolon => {
                cells.iter().map(|text| between_semicolons(text)).collect::<Vec<_>>().join(";") + "\n"
            }
            Style::Plain | Style::Comma => line(cells),
        };
        let mark = if self == Style::Plain { "" } else { "\u{feff}" };
        [mark.to_string(), row(head)].into_iter().chain(rows.map(|cells| row(&cells))).collect()
    }
}

/// Formats one comma-separated row, including the newline.
pub fn line(cells: &[String]) -> String {
    cells.iter().map(|text| cell(text)).collect::<Vec<_>>().join(",") + "\n"
}

fn cell(text: &str) -> String {
    // A spreadsheet that expects semicolons starts a new cell after each one.
    let text = text.replace(['\n', '\r', '\t'], " ").split(';').map(as_text).collect::<Vec<_>>().join(";");
    if text.contains([',', '"']) { format!("\"{}\"", text.replace('"', "\"\"")) } else { text }
}

fn between_semicolons(text: &str) -> String {
    // A spreadsheet that expects commas starts a new cell after each one.
    let text = text.replace(['\n', '\r', '\t'], " ").split(',').map(as_text).collect::<Vec<_>>().join(",");
    // `-1,5+A1` is harmless in pieces, and a formula as a whole.
    let whole = text.replace(',', ".");
    let text = if as_text(&whole) == whole { text } else { format!("'{text}") };
    if text.contains([';', '"']) { format!("\"{}\"", text.replace('"', "\"\"")) } else { text }
}

fn as_text(text: &str) -> String {
    let is_formula = text.trim_start_matches([' ', '"']).starts_with(FORMULA)
        && serde_json::from_str::<f64>(text).is_err();
    format!("{}{text}", if is_formula { "'" } else { "" })
}
