//! Where in its text a value stands.

use super::Step;

/// The line, from 1, on which the value at a path begins, in a text that parses.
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

/// Finds its way through a text that is known to parse.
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

    /// Goes to where a step leads; false, and stays, if it leads nowhere.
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

    /// Goes behind the value that begins here.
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
