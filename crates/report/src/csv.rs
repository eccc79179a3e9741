//! The one way in which CSV is written.
//!
//! Names come from scenarios and hand-ins that strangers wrote, and tables are opened in spreadsheets. A cell that a spreadsheet
//! would take for a formula gets an apostrophe before it; numbers stay numbers. A row is always one line, so that tables can be
//! cut and joined by lines.

/// Signs that begin a formula.
const FORMULA: [char; 4] = ['=', '+', '-', '@'];

/// Who is to read a table. The styles for spreadsheets begin with a byte-order mark, by which Excel recognises UTF-8.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Style {
    /// A program: commas and decimal points.
    Plain,
    /// A spreadsheet that expects commas and decimal points.
    Comma,
    /// A spreadsheet that expects semicolons and decimal commas, as a German one does. It would read `2.5` as a date.
    Semicolon,
}

impl Style {
    /// The cell of a number.
    pub fn number(self, number: f64) -> String {
        number.to_string().replace('.', if self == Style::Semicolon { "," } else { "." })
    }

    /// The text of a whole file.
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

/// A row of a table, with the end of its line.
pub fn line(cells: &[String]) -> String {
    cells.iter().map(|text| cell(text)).collect::<Vec<_>>().join(",") + "\n"
}

fn cell(text: &str) -> String {
    // A spreadsheet that expects semicolons begins a cell behind each of them.
    let text = text.replace(['\n', '\r', '\t'], " ").split(';').map(as_text).collect::<Vec<_>>().join(";");
    if text.contains([',', '"']) { format!("\"{}\"", text.replace('"', "\"\"")) } else { text }
}

fn between_semicolons(text: &str) -> String {
    // A spreadsheet that expects commas begins a cell behind each of them.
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
