//! Normalizes EDN and Clojure syntax that the EDN parser does not support.
//!
//! ```text
//! 12N  1.5M             12  1.5
//! 99999999999999999999  a name that is equal to the same digits only
//! ##Inf  ##NaN          Inf  NaN
//! "caf\u00e9"           "café"
//! #"a\d+"               "ad+", a pattern in a test's own events
//! ; a comment           nothing
//! ```
//!
//! Line numbers are preserved.

use std::iter::Peekable;
use std::str::Chars;

/// Rewrites a text in the subset of EDN that the parser supports.
pub fn plain(text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    let mut letters = text.chars().peekable();
    let mut word = String::new();
    while let Some(letter) = letters.next() {
        if letter == '\\' {
            word.push(letter);
            word.extend(letters.next());
            continue;
        }
        if !letter.is_whitespace() && !"[](){},;\"".contains(letter) {
            word.push(letter);
            continue;
        }
        if letter != '"' || word != "#" {
            push_word(&word, &mut plain);
        }
        word.clear();
        match letter {
            ';' => while letters.next_if(|letter| *letter != '\n').is_some() {},
            '"' => push_string(&mut letters, &mut plain),
            _ => plain.push(letter),
        }
    }
    push_word(&word, &mut plain);
    plain
}

fn push_word(word: &str, plain: &mut String) {
    if !word.trim_start_matches(['+', '-']).starts_with(|letter: char| letter.is_ascii_digit()) {
        return plain.push_str(if word.starts_with("\\u") {
            &word[1..]
        } else {
            word.trim_start_matches("##")
        });
    }
    let number = word.strip_suffix(['N', 'M']).unwrap_or(word);
    if number.bytes().skip(1).all(|byte| byte.is_ascii_digit()) && number.parse::<i64>().is_err() {
        plain.push('N');
    }
    plain.push_str(number);
}

/// Copies a string literal and normalizes its escapes. Starts after the opening quote, and consumes the
/// closing quote.
fn push_string(letters: &mut Peekable<Chars>, plain: &mut String) {
    plain.push('"');
    while let Some(letter) = letters.next() {
        if letter != '\\' {
            plain.push(letter);
            if letter == '"' {
                return;
            }
            continue;
        }
        match letters.next() {
            Some(known @ ('t' | 'r' | 'n' | '\\' | '"')) => plain.extend(['\\', known]),
            Some('b') => plain.push('\u{8}'),
            Some('f') => plain.push('\u{c}'),
            Some('u') => {
                let digits: String = (0..4).map_while(|_| letters.next_if(char::is_ascii_hexdigit)).collect();
                match u32::from_str_radix(&digits, 16).ok().and_then(char::from_u32) {
                    Some(special @ ('\n' | '\\' | '"')) => plain.extend(special.escape_default()),
                    Some(letter) => plain.push(letter),
                    // A surrogate half: keep its escape, so that it stays distinct from other halves.
                    None => plain.extend(["\\\\u", &digits]),
                }
            }
            other => plain.extend(other),
        }
    }
}
