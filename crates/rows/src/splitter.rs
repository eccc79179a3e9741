//! Cuts lines into statements and commands. It knows only what can hide a `;`: quotes, comments and CQL's batches.

/// The size of the longest statement, in bytes.
pub const STATEMENT_BYTES_MAX: usize = 4 << 20;

/// The server whose quotes and comments a text has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Syntax {
    MySql,
    PostgreSql,
    Cql,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Piece {
    Statement(String),
    /// A line that begins with a backslash, without it.
    Command(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Within {
    Code,
    Quotes { end: String, has_escapes: bool },
    Comment { depth: u32 },
}

#[derive(Clone, Debug)]
pub struct Splitter {
    syntax: Syntax,
    within: Within,
    /// The statement so far. It is empty while there are only comments, and stops growing just past the parsers' limit.
    text: String,
    /// The first two words of the statement, and the last two, in capitals.
    first_words: Vec<String>,
    last_words: [String; 2],
    /// The comment at the end of the last line, if it is outside any statement.
    pub free_comment: Option<String>,
}

impl Splitter {
    pub fn new(syntax: Syntax) -> Splitter {
        Splitter {
            syntax,
            within: Within::Code,
            text: String::new(),
            first_words: Vec::new(),
            last_words: Default::default(),
            free_comment: None,
        }
    }

    pub fn is_within_statement(&self) -> bool {
        !self.text.is_empty() || self.within != Within::Code
    }

    /// Takes one line, with its line break if it has one, and returns what it completes.
    pub fn push(&mut self, line: &str) -> Vec<Piece> {
        self.free_comment = None;
        if let Some(command) = line.trim().strip_prefix('\\').filter(|_| self.within == Within::Code) {
            return self.finish().into_iter().chain([Piece::Command(command.to_string())]).collect();
        }
        let (mut pieces, mut rest) = (Vec::new(), line);
        while !rest.is_empty() {
            if rest.starts_with(';') && self.within == Within::Code && !self.is_within_batch() {
                pieces.extend(self.finish());
                rest = &rest[1..];
                continue;
            }
            let (length, is_code) = self.scan(rest);
            if (is_code || !self.text.is_empty()) && self.text.len() <= STATEMENT_BYTES_MAX {
                self.text.push_str(&rest[..length]);
            }
            rest = &rest[length..];
        }
        pieces
    }

    /// Returns the statement that has not ended with a `;`, if there is one.
    pub fn finish(&mut self) -> Option<Piece> {
        let Splitter { text, within, .. } = std::mem::replace(self, Splitter::new(self.syntax));
        match within {
            // The parser reports it. Otherwise the rest of a script would vanish without a word.
            Within::Comment { .. } if text.is_empty() => Some(Piece::Statement("/*".to_string())),
            _ => (!text.is_empty()).then_some(Piece::Statement(text)),
        }
    }

    fn is_within_batch(&self) -> bool {
        self.syntax == Syntax::Cql
            && self.first_words.first().is_some_and(|word| word == "BEGIN")
            && self
                .first_words
                .get(1)
                .is_some_and(|word| ["BATCH", "UNLOGGED", "LOGGED", "COUNTER"].contains(&word.as_str()))
            && self.last_words != ["APPLY", "BATCH"]
    }

    /// Passes over the next token. Returns its length, and whether it is more than a comment or white space.
    fn scan(&mut self, rest: &str) -> (usize, bool) {
        let letters = |count: usize| rest.chars().take(count).map(char::len_utf8).sum();
        match &mut self.within {
            Within::Code => self.scan_code(rest),
            Within::Quotes { has_escapes: true, .. } if rest.starts_with('\\') => (letters(2), true),
            Within::Quotes { end, .. } if end.len() == 1 && rest.starts_with(&end.repeat(2)) => (2, true),
            Within::Quotes { end, .. } if rest.starts_with(end.as_str()) => {
                let length = end.len();
                self.within = Within::Code;
                (length, true)
            }
            Within::Quotes { .. } => (letters(1), true),
            Within::Comment { depth } if rest.starts_with("/*") && self.syntax == Syntax::PostgreSql => {
                *depth = depth.saturating_add(1);
                (2, false)
            }
            Within::Comment { depth } if rest.starts_with("*/") => {
                *depth -= 1;
                if *depth == 0 {
                    self.within = Within::Code;
                }
                (2, false)
            }
            Within::Comment { .. } => (letters(1), false),
        }
    }

    fn scan_code(&mut self, rest: &str) -> (usize, bool) {
        let is_mysql = self.syntax == Syntax::MySql;
        let is_of_word = |letter: char| letter.is_alphanumeric() || letter == '_';
        let is_line_comment = match rest.strip_prefix("--") {
            // To MySQL, `1--1` is a subtraction.
            Some(after) => !is_mysql || after.chars().next().is_none_or(char::is_whitespace),
            None => is_mysql && rest.starts_with('#') || self.syntax == Syntax::Cql && rest.starts_with("//"),
        };
        if is_line_comment && self.text.is_empty() {
            self.free_comment = Some(rest.trim_start_matches(['-', '#', '/']).to_string());
        }
        let mut quote = |opening: usize, end: &str, has_escapes: bool| {
            self.within = Within::Quotes { end: end.to_string(), has_escapes };
            (opening, true)
        };
        let first = rest.chars().next().expect("there is something to scan");
        match first {
            _ if is_line_comment => (rest.len(), false),
            '/' if rest.starts_with("/*") => {
                self.within = Within::Comment { depth: 1 };
                (2, false)
            }
            '\'' | '"' => quote(1, &rest[..1], is_mysql),
            '`' if is_mysql => quote(1, "`", false),
            'e' | 'E' if self.syntax == Syntax::PostgreSql && rest[1..].starts_with('\'') => {
                quote(2, "'", true)
            }
            '$' if !is_mysql => {
                let tag =
                    rest[1..].find(|letter| !is_of_word(letter)).map_or(rest.len(), |length| length + 1);
                if rest[tag..].starts_with('$') { quote(tag + 1, &rest[..=tag], false) } else { (tag, true) }
            }
            _ if is_of_word(first) => {
                let length = rest.find(|letter| !is_of_word(letter) && letter != '$').unwrap_or(rest.len());
                if self.syntax == Syntax::Cql {
                    self.note_word(rest[..length].to_ascii_uppercase());
                }
                (length, true)
            }
            _ => (first.len_utf8(), !first.is_whitespace()),
        }
    }

    fn note_word(&mut self, word: String) {
        if self.first_words.len() < 2 {
            self.first_words.push(word.clone());
        }
        self.last_words = [std::mem::take(&mut self.last_words[1]), word];
    }
}
