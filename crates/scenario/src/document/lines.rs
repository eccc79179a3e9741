//! Finds the line number of a value in JSON text.

use super::Step;

/// Returns the line (from 1) on which the value at `path` begins. `text` must be valid JSON.
pub fn line_of(text: &str, path: &[Step]) -> usize {
    let mut scanner = Scanner { text: text.as_bytes(), at: 0 };
    scanner.space();
    for step in path {
        if !scanner.enter(step) {
            break;
        }
    }
    1 + scanner.text[..scanner.at.min(text.len())].iter().filter(|byte| **byte == b'\n').count()
}

/// A cursor over JSON text that is known to be valid.
struct Scanner<'a> {
    text: &'a [u8],
    at: usize,
}

impl Scanner<'_> {
    fn peek(&self) -> u8 {
        self.text.get(self.at).copied().unwrap_or(0)
    }

    fn space(&mut self) {
        while matches!(self.peek(), b' ' | b'\n' | b'\r' | b'\t' | b',' | b':') {
            self.at += 1;
        }
    }

    /// Moves the cursor to the child value that `step` names. Returns false, without moving, if there is no
    /// such child.
    fn enter(&mut self, step: &Step) -> bool {
        let begin = self.at;
        self.at += 1;
        let mut index = 0;
        loop {
            self.space();
            if matches!(self.peek(), b']' | b'}' | 0) {
                self.at = begin;
                return false;
            }
            let found = match step {
                Step::Entry(wanted) => index == *wanted,
                Step::Field(wanted) => {
                    let name = self.at;
                    self.skip();
                    let name = serde_json::from_slice::<String>(&self.text[name..self.at]);
                    self.space();
                    name.is_ok_and(|name| name == *wanted)
                }
            };
            if found {
                return true;
            }
            self.skip();
            index += 1;
        }
    }

    /// Moves the cursor past the JSON value that starts at the cursor.
    fn skip(&mut self) {
        let mut depth = 0usize;
        loop {
            match self.peek() {
                b'"' => {
                    self.at += 1;
                    while !matches!(self.peek(), b'"' | 0) {
                        self.at += if self.peek() == b'\\' { 2 } else { 1 };
                    }
                    self.at += 1;
                }
                b'[' | b'{' => {
                    depth += 1;
                    self.at += 1;
                }
                b']' | b'}' if depth > 0 => {
                    depth -= 1;
                    self.at += 1;
                }
                b']' | b'}' | 0 => return,
                _ => {
                    while !matches!(self.peek(), b',' | b']' | b'}' | b'[' | b'{' | b'"' | 0) {
                        self.at += 1;
                    }
                }
            }
            if depth == 0 {
                return;
            }
            self.space();
        }
    }
}
